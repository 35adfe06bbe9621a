//! The steps that a worker knows, as deltas on records.
//!
//! The steps of a world are those of its *sources*, which are its nodes and packets (`sources`). Those of a source in a state are a list
//! (`lists`) of deltas (`build`).

mod build;
mod lists;
mod roles;
mod sources;

pub(crate) use build::StepBuilder;
pub(crate) use lists::{ListKey, ListedStep, StepList};
pub(super) use roles::{Class, Role, Roles};
pub(crate) use sources::Source;

use crate::bfs::prefetch::prefetch;
use crate::bfs::slow::SlowStep;
use crate::vec_map::entry;
use indexmap::IndexSet;
use lists::StepLists;
use rustc_hash::{FxBuildHasher, FxHashMap};
use sources::{Origin, Sources};
use verdi_core::RuleId;
use verdi_machine::{Fault, Needs, Predicate, Release};

/// The absence of an id.
pub(crate) const NONE: u32 = u32::MAX;

/// The changes that a step makes to a record.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Delta {
    /// The change of the fingerprint. If packets are a set, it leaves out the added ones, which may be in flight
    /// already.
    pub(crate) fingerprint: u64,
    pub(crate) choice: u32,
    /// The node whose state changes, and its new state.
    pub(crate) node: u32,
    pub(crate) state: u32,
    /// The new variables of the network.
    pub(crate) vars: u32,
    /// The packet that is taken out of flight.
    pub(crate) removed: u32,
    /// Where the added packets are in [`StepTable::added`], ascending.
    pub(crate) added: (u32, u32),
    /// The counter that must not be 0 and goes down by one, and the bound it belongs to.
    pub(crate) counter: u32,
    pub(crate) bound: u16,
    /// The position in [`StepTable::releases`] of the waits that end after `removed` has left, and before the added packets arrive. All other
    /// fields are those of a world in which that changes nothing.
    pub(crate) releases: u32,
    pub(crate) kind: StepKind,
    /// Whether tickets are made canonical, and one of its new state has another number than 0.
    pub(crate) makes_numbers: bool,
    /// Whether there are observers that see the end of each step, but nothing that this step changes. They
    /// may still change their own states, which the other fields leave out.
    pub(crate) is_invisible: bool,
    /// Whether a packet drives it, and it changes nothing but the copies of this packet, and counters.
    is_idle: bool,
}

impl Delta {
    /// A delta that changes nothing.
    const NO_CHANGE: Self = Self {
        fingerprint: 0,
        choice: NONE,
        node: NONE,
        state: NONE,
        vars: NONE,
        removed: NONE,
        added: (0, 0),
        counter: NONE,
        bound: u16::MAX,
        releases: NONE,
        kind: StepKind::SelfLoop,
        makes_numbers: false,
        is_invisible: false,
        is_idle: false,
    };

    /// Whether it changes anything that a predicate reads.
    #[inline]
    pub(crate) fn may_change(&self, predicate: &Predicate) -> bool {
        let moves_packets = self.removed != NONE || self.added.0 != self.added.1;
        self.node != NONE && predicate.nodes.contains(&self.node)
            || self.vars != NONE && predicate.vars
            || moves_packets && predicate.packets
    }
}

/// How a step is taken.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum StepKind {
    /// It changes nothing in any world.
    SelfLoop,
    /// By applying the delta.
    Plain,
    /// Its bound holds it back in every world.
    HeldBack,
    /// On the slow path: `choice` is the position in [`StepTable::slow`].
    Slow,
}

/// The steps that a worker knows.
#[derive(Debug, Default)]
pub(crate) struct StepTable {
    /// By variables.
    sources: Vec<Option<Sources>>,
    /// By the id of a source.
    origins: Vec<Origin>,
    pub(crate) lists: StepLists,
    /// The steps of all lists.
    pub(crate) listed: Vec<ListedStep>,
    /// Positions in `deltas`: all steps of some sources in some states.
    pub(crate) all: Vec<u32>,
    /// By source and state: where they are in `all`, if they may be needed again. Those up to `kept_len` may be.
    kept: FxHashMap<(u32, u32), (u32, u32)>,
    kept_len: usize,
    pub(crate) deltas: Vec<Delta>,
    /// By choice: the position of the delta that it is wherever it changes nothing.
    self_loops: Vec<Option<u32>>,
    /// The packets that deltas add.
    pub(crate) added: Vec<u32>,
    /// The releases of deltas.
    pub(crate) releases: IndexSet<Box<[Release]>, FxBuildHasher>,
    /// What deltas are to a search that takes steps lazily.
    pub(super) roles: Roles,
    pub(super) slow: Vec<SlowStep>,
    /// For each of these: the position of the delta that it would be without observers, history and open operations.
    pub(crate) unobserved: Vec<Option<u32>>,
    /// Whether a packet reaches a node in some state, and none of its steps has an effect there.
    pub(crate) has_ignored_packet: bool,
}

impl StepTable {
    /// The sources under some variables, if they are known.
    #[inline(always)]
    pub(crate) fn sources(&self, vars: u32) -> Option<&Sources> {
        self.sources.get(vars as usize)?.as_ref()
    }

    /// The next source of the same packet.
    pub(crate) fn source_after(&self, source: Source) -> Option<Source> {
        source.has_next.then(|| self.origins[source.id as usize + 1].source)
    }

    #[inline]
    pub(crate) fn prefetch_delta(&self, at: u32) {
        let delta = &self.deltas[at as usize];
        prefetch(&raw const delta.fingerprint);
        prefetch(&raw const delta.kind);
    }

    #[inline]
    pub(crate) fn added_by(&self, delta: &Delta) -> &[u32] {
        &self.added[delta.added.0 as usize..delta.added.1 as usize]
    }

    /// The position of some releases.
    fn releases_id(&mut self, releases: &[Release]) -> u32 {
        let known = self.releases.get_index_of(releases);
        known.unwrap_or_else(|| self.releases.insert_full(releases.into()).0) as u32
    }

    /// Adds a delta, and returns its position.
    fn add(&mut self, delta: Delta) -> u32 {
        self.deltas.push(delta);
        self.deltas.len() as u32 - 1
    }

    /// The position of a delta that changes nothing. `is_driven` is whether a packet drives the choice.
    #[inline]
    fn self_loop(&mut self, choice: u32, is_driven: bool) -> u32 {
        *entry(&mut self.self_loops, choice as usize).get_or_insert_with(|| {
            self.deltas.push(Delta { choice, is_idle: is_driven, ..Delta::NO_CHANGE });
            self.deltas.len() as u32 - 1
        })
    }

    /// Adds a step that is taken on the slow path.
    fn add_slow(&mut self, step: SlowStep, unobserved: Option<u32>) -> u32 {
        self.slow.push(step);
        self.unobserved.push(unobserved);
        self.add(Delta { choice: self.slow.len() as u32 - 1, kind: StepKind::Slow, ..Delta::NO_CHANGE })
    }

    /// Adds a step that reports the fault of a guard or a domain.
    fn add_fault(&mut self, rule: RuleId, fault: Fault) -> u32 {
        self.add_slow(SlowStep::Fault(Needs::default(), rule, fault), None)
    }

    /// The approximate size in bytes.
    pub(crate) fn bytes(&self) -> u64 {
        let deltas = size_of_val(self.deltas.as_slice()) + size_of_val(self.slow.as_slice());
        let lists = self.lists.bytes() + size_of_val(self.listed.as_slice());
        let sources =
            4 * size_of_val(self.origins.as_slice()) + 17 * self.kept.capacity() + 64 * self.releases.len();
        (deltas + lists + sources + self.roles.bytes() + 4 * (self.all.len() + self.added.len())) as u64
    }
}
