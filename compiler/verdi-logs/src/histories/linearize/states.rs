//! Numbers the states of a machine: equal states, and only these, get equal numbers.
//!
//! A history may lead through many large states that differ little. Of those, only some are kept. The others are
//! computed again from the state before them when they are needed.

use crate::histories::calls::RecordedCall;
use rustc_hash::{FxHashMap, FxHasher};
use std::collections::VecDeque;
use std::hash::{Hash, Hasher};
use std::sync::Arc;
use verdi_machine::{NodeState, Sequential};

/// A state is kept for good if it has at most so many bytes for each call since the last state that was.
const BYTES_PER_CALL: usize = 512;

/// The size of the other states that are kept for a while, the most recent ones.
const RECENT_BYTES_MAX: usize = 4 << 20;

/// The number of hash tables. A single one would need as much memory again at the moment when it grows.
const SHARDS: u64 = 61;

/// The number of the first state.
pub(super) const INITIAL: u32 = 0;

struct Stored<'a> {
    state: Option<Arc<NodeState>>,
    /// How to compute it again; `None` if it is kept for good.
    origin: Option<&'a RecordedCall>,
    parent: u32,
    /// The number of calls since the last state that is kept for good.
    distance: u32,
    bytes: u32,
}

/// See the module documentation.
pub(super) struct States<'a> {
    machine: &'a Sequential,
    all: Vec<Stored<'a>>,
    /// The states by their hashes. A state whose hash is taken has the next free one.
    by_hash: Vec<FxHashMap<u64, u32>>,
    recent: VecDeque<u32>,
    recent_bytes: usize,
}

impl<'a> States<'a> {
    pub(super) fn new(machine: &'a Sequential) -> Self {
        let by_hash = vec![FxHashMap::default(); SHARDS as usize];
        let mut states = Self { machine, all: Vec::new(), by_hash, recent: VecDeque::new(), recent_bytes: 0 };
        states.number(machine.initial(), INITIAL, None);
        states
    }

    /// The state with a number.
    pub(super) fn get(&mut self, number: u32) -> Arc<NodeState> {
        let (mut missing, mut at) = (Vec::new(), number);
        let mut state = loop {
            let stored = &self.all[at as usize];
            match &stored.state {
                Some(state) => break Arc::clone(state),
                None => missing.extend(stored.origin.map(|call| (at, call))),
            }
            at = stored.parent;
        };
        for (at, call) in missing.into_iter().rev() {
            #[expect(clippy::expect_used, reason = "handlers are deterministic")]
            let applied =
                self.machine.apply(state, call.caller, call.input.clone()).expect("it had no fault before");
            state = applied.state;
            self.keep_for_a_while(at, Arc::clone(&state));
        }
        state
    }

    /// The number of a state. `origin` is the call that has led to it from `parent`, if a single one has.
    pub(super) fn number(
        &mut self,
        state: Arc<NodeState>,
        parent: u32,
        origin: Option<&'a RecordedCall>,
    ) -> u32 {
        let mut measure = Measure::default();
        state.hash(&mut measure);
        let mut hash = measure.finish();
        while let Some(&known) = self.by_hash[(hash % SHARDS) as usize].get(&hash) {
            if self.get(known) == state {
                return known;
            }
            hash = hash.wrapping_add(1);
        }
        let (number, bytes) = (self.all.len() as u32, measure.bytes as u32);
        self.by_hash[(hash % SHARDS) as usize].insert(hash, number);
        let distance = self.all.get(parent as usize).map_or(0, |parent| parent.distance + 1);
        if origin.is_none() || measure.bytes <= distance as usize * BYTES_PER_CALL {
            self.all.push(Stored { state: Some(state), origin: None, parent, distance: 0, bytes });
        } else {
            self.all.push(Stored { state: None, origin, parent, distance, bytes });
            self.keep_for_a_while(number, state);
        }
        number
    }

    fn keep_for_a_while(&mut self, number: u32, state: Arc<NodeState>) {
        while self.recent_bytes > RECENT_BYTES_MAX
            && let Some(oldest) = self.recent.pop_front()
        {
            self.all[oldest as usize].state = None;
            self.recent_bytes -= self.all[oldest as usize].bytes as usize;
        }
        self.all[number as usize].state = Some(state);
        self.recent_bytes += self.all[number as usize].bytes as usize;
        self.recent.push_back(number);
    }
}

/// Hashes a value, and estimates its size from the number of bytes that are hashed.
#[derive(Default)]
struct Measure {
    hasher: FxHasher,
    bytes: usize,
}

impl Hasher for Measure {
    fn write(&mut self, bytes: &[u8]) {
        self.bytes += bytes.len();
        self.hasher.write(bytes);
    }

    fn write_u64(&mut self, n: u64) {
        self.bytes += size_of::<u64>();
        self.hasher.write_u64(n);
    }

    fn write_usize(&mut self, n: usize) {
        self.write_u64(n as u64);
    }

    fn finish(&self) -> u64 {
        self.hasher.finish()
    }
}
