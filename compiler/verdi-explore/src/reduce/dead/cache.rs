//! What a worker knows of dead packets.

use super::DeadPackets;
use super::taken::{InFlight, TakenStep, TakenSteps};
use crate::bfs::records::record::RecordLayout;
use crate::bfs::records::steps::{Delta, NONE, StepTable};
use crate::vec_map::entry;
use rustc_hash::{FxHashMap, FxHashSet};

/// The bit that all packets to a node share which come after the first ones.
const OTHERS: u64 = 1 << 63;

/// The packets to a node that are known to be live or dead in a state, a bit for each.
#[derive(Clone, Copy, Debug, Default)]
struct Answers {
    live: u64,
    dead: u64,
}

/// What a worker remembers of dead packets, and the steps that it took in this level.
#[derive(Debug, Default)]
pub(crate) struct DeadCache {
    /// By node and state.
    answers: Vec<Vec<Answers>>,
    /// For packets that have no bit of their own: by state of the destination and packet.
    more_answers: FxHashMap<(u32, u32), bool>,
    /// The destination of each packet, and its bit among those to this node.
    destinations: Vec<Option<(u32, u64)>>,
    /// By node: the packets to it that are known, in the order of their bits.
    packets_to: Vec<Vec<u32>>,
    /// By node. An empty entry for no node follows.
    current: Vec<InFlight>,
    /// The deltas that this worker has taken. The local step of each is added to `steps` only once.
    taken: TakenSteps,
    /// New local steps: the node and its states before and after.
    pub(super) steps: FxHashSet<(u32, u32, u32)>,
    pub(super) vars: FxHashSet<u32>,
    /// Given while a search only goes on to learn local steps: by node, state and variables, the packets that were in flight with them.
    /// Packets may share a bit.
    pub(super) met: Option<FxHashMap<(u32, u32, u32), u128>>,
    /// The packets that the present step makes dead.
    pub(crate) dying: Vec<u32>,
}

impl DeadCache {
    /// The approximate size in bytes.
    pub(crate) fn bytes(&self) -> u64 {
        let answers = self.answers.iter().map(Vec::capacity).sum::<usize>() + self.more_answers.capacity();
        (answers * 16 + self.taken.bytes()) as u64
    }

    /// Forgets which packets seemed to be dead.
    pub(super) fn forget_dead(&mut self) {
        self.answers.iter_mut().flatten().for_each(|answers| answers.dead = 0);
        self.more_answers.retain(|_, is_dead| !*is_dead);
    }

    #[inline(always)]
    fn answers(&self, node: u32, state: u32) -> Answers {
        self.answers
            .get(node as usize)
            .and_then(|states| states.get(state as usize))
            .copied()
            .unwrap_or_default()
    }

    /// Whether a packet is dead.
    #[inline(always)]
    fn is_dead(&mut self, dead: &DeadPackets<'_>, packet: u32, state_of: impl Fn(u32) -> u32) -> bool {
        let (node, bit) = self.destination(dead, packet);
        let state = state_of(node);
        let answers = self.answers(node, state);
        match (answers.live | answers.dead) & bit {
            0 => self.ask(dead, (node, state), (packet, bit)),
            _ => answers.dead & bit != 0,
        }
    }

    #[inline(never)]
    fn ask(&mut self, dead: &DeadPackets<'_>, (node, state): (u32, u32), (packet, bit): (u32, u64)) -> bool {
        if bit == OTHERS {
            return *self
                .more_answers
                .entry((state, packet))
                .or_insert_with(|| dead.known().is_dead(dead.memo, node, state, packet));
        }
        let is_dead = dead.known().is_dead(dead.memo, node, state, packet);
        let answers = entry(entry(&mut self.answers, node as usize), state as usize);
        *(if is_dead { &mut answers.dead } else { &mut answers.live }) |= bit;
        is_dead
    }

    #[inline(always)]
    fn destination(&mut self, dead: &DeadPackets<'_>, packet: u32) -> (u32, u64) {
        match self.destinations.get(packet as usize) {
            Some(Some(known)) => *known,
            _ => self.add_packet(dead, packet),
        }
    }

    #[cold]
    fn add_packet(&mut self, dead: &DeadPackets<'_>, packet: u32) -> (u32, u64) {
        let (_, node) = dead.memo.model.ends(packet);
        let known = entry(&mut self.packets_to, node as usize);
        let bit = 1_u64.checked_shl(known.len() as u32).unwrap_or(OTHERS);
        known.push(packet);
        *entry(&mut self.destinations, packet as usize).insert((node, bit))
    }

    /// Whether the search only goes on to learn, and has met each packet of a world together with each of its states. Such a world
    /// seldom leads to new local steps.
    #[inline]
    pub(crate) fn has_nothing_to_teach(&mut self, layout: RecordLayout, record: &[u32]) -> bool {
        let Some(met) = &mut self.met else { return false };
        let packets = record[layout.header_len()..].iter().fold(1, |all, packet| all | 2 << (packet % 127));
        let mut new = 0;
        for (node, state) in (0..).zip(&record[layout.node(0)..layout.vars()]) {
            let known = met.entry((node, *state, record[layout.vars()])).or_default();
            new |= packets & !std::mem::replace(known, *known | packets);
        }
        new == 0
    }

    /// Begins to expand a world.
    pub(crate) fn begin_world(&mut self, dead: &DeadPackets<'_>, layout: RecordLayout, record: &[u32]) {
        self.current.resize(layout.nodes + 1, InFlight::default());
        for (node, state) in (0..).zip(&record[layout.node(0)..layout.vars()]) {
            self.current[node as usize] =
                InFlight { any: 0, several: 0, live: self.answers(node, *state).live };
        }
        for packet in &record[layout.header_len()..] {
            let (node, bit) = self.destination(dead, *packet);
            let InFlight { any, several, .. } = &mut self.current[node as usize];
            *several |= *any & bit;
            *any |= bit;
        }
    }

    /// Whether the delta at a position was taken before, and is known to make no packet dead in the current world.
    #[inline(always)]
    pub(crate) fn leaves_all_live(&self, at: u32) -> bool {
        self.taken.leaves_all_live(at, &self.current)
    }

    #[inline(always)]
    pub(crate) fn prefetch(&self, at: u32) {
        self.taken.prefetch(at);
    }

    /// Notes the plain step at a position, and lists the packets that it makes dead. `added` are those that are more in flight afterwards.
    #[inline(always)]
    pub(crate) fn take_step(
        &mut self,
        dead: &DeadPackets<'_>,
        (layout, record): (RecordLayout, &[u32]),
        (steps, at): (&StepTable, u32),
        added: impl Iterator<Item = u32>,
    ) {
        let delta = &steps.deltas[at as usize];
        let answers = self.answers(delta.node, delta.state);
        let step = match self.taken.get_mut(at) {
            Some(step) => step,
            None => self.note(dead, (layout, record), (steps, at)),
        };
        step.live = answers.live;
        let TakenStep { node, removed, .. } = *step;
        let InFlight { any, several, .. } = self.current[node as usize];
        self.dying.clear();
        // The packets to this node that stay in flight, and are not known to be live afterwards.
        let mut endangered = (any & !removed | several) & !answers.live;
        if endangered & (several | !answers.dead) != 0 {
            self.list_dying(dead, delta, &record[layout.header_len()..], std::mem::take(&mut endangered));
        }
        while endangered != 0 {
            self.dying.push(self.packets_to[delta.node as usize][endangered.trailing_zeros() as usize]);
            endangered &= endangered - 1;
        }
        let state_of =
            |node: u32| if node == delta.node { delta.state } else { record[layout.node(node as usize)] };
        for packet in added {
            if self.is_dead(dead, packet, state_of) {
                self.dying.push(packet);
            }
        }
    }

    /// Lists each copy that is dead after a step, among some packets to the node that it changes.
    #[inline(never)]
    fn list_dying(&mut self, dead: &DeadPackets<'_>, delta: &Delta, in_flight: &[u32], among: u64) {
        let mut removed = delta.removed;
        for &packet in in_flight {
            let (node, bit) = self.destination(dead, packet);
            if packet == removed {
                removed = NONE;
            } else if (node == delta.node) & (bit & among != 0) && self.is_dead(dead, packet, |_| delta.state)
            {
                self.dying.push(packet);
            }
        }
    }

    #[cold]
    fn note(
        &mut self,
        dead: &DeadPackets<'_>,
        (layout, record): (RecordLayout, &[u32]),
        (steps, at): (&StepTable, u32),
    ) -> &mut TakenStep {
        let delta = &steps.deltas[at as usize];
        if delta.node != NONE {
            self.steps.insert((delta.node, record[layout.node(delta.node as usize)], delta.state));
        }
        if delta.vars != NONE {
            self.vars.insert(delta.vars);
        }
        let removed = (delta.removed != NONE).then(|| self.destination(dead, delta.removed));
        let added: Vec<_> =
            steps.added_by(delta).iter().map(|packet| self.destination(dead, *packet)).collect();
        self.taken.add((at, delta.node.min(layout.nodes as u32)), removed, &added)
    }

    /// Notes a step that is no delta, between two records.
    pub(crate) fn note_slow(&mut self, layout: RecordLayout, before: &[u32], after: &[u32]) {
        for node in 0..layout.nodes {
            let (from, to) = (before[layout.node(node)], after[layout.node(node)]);
            if from != to {
                self.steps.insert((node as u32, from, to));
            }
        }
        if before[layout.vars()] != after[layout.vars()] {
            self.vars.insert(after[layout.vars()]);
        }
    }

    /// Takes dead packets out of the record that begins at `start` and ends the words. Returns how many there were.
    pub(crate) fn strip(
        &mut self,
        dead: &DeadPackets<'_>,
        layout: RecordLayout,
        words: &mut Vec<u32>,
        start: usize,
    ) -> u64 {
        let first = start + layout.header_len();
        let mut to = first;
        for from in first..words.len() {
            let packet = words[from];
            words[to] = packet;
            to += usize::from(!self.is_dead(dead, packet, |node| words[start + layout.node(node as usize)]));
        }
        let stripped = words.len() - to;
        words.truncate(to);
        words[start] -= stripped as u32;
        stripped as u64
    }
}
