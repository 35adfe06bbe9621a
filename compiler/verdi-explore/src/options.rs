use crate::DiskFolder;
use crate::cache::Tally;
use crate::progress::REPORT_INTERVAL;
use crate::tuning::{FEW_RENAMINGS, LARGE_FROM, PARENTS_MAX};
use std::sync::Arc;
use std::time::Duration;
use verdi_core::PropertyId;
use verdi_machine::{Budget, Shape};

/// In which order worlds are visited.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Order {
    /// Level by level: counterexamples are as short as possible.
    BreadthFirst,
    /// Deep first: less memory for the frontier, long counterexamples.
    DepthFirst,
}

/// What a search does with packets that have no effect any more. Before they are taken out of flight, the caller has to know that nothing
/// sees them ([`verdi_machine::what_sees_dead_packets`]).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DeadPacketUse {
    /// Visit all worlds.
    Keep,
    /// Take them out of flight.
    TakeOut,
    /// Take them out of flight if this makes the search much smaller.
    TakeOutIfWorthwhile,
}

/// When the fast search of a system that waits takes steps lazily, renumbers tickets, and counts only the worlds that
/// it then stores.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum WaitReduction {
    /// It visits and counts all worlds.
    Never,
    /// It begins again in this way once it is no longer small.
    IfLarge,
    /// From the beginning.
    Always,
}

/// How to search, and when to stop.
#[derive(Clone, Debug)]
pub struct Options {
    /// The order.
    pub search: Order,
    /// The seed of random runs. Other searches do not depend on it.
    pub seed: u64,
    /// The maximum number of distinct worlds.
    pub worlds_max: Option<u64>,
    /// The maximum size of the visited set, the frontier and the caches together, in bytes, as estimated.
    pub memory_max: Option<u64>,
    /// When to stop. Searches that answer one question together share it.
    pub budget: Budget,
    /// The least time between two reports of the reference search's progress.
    pub report_interval: Duration,
    /// The number of threads, if the search can be divided.
    pub workers: usize,
    /// Groups of interchangeable nodes: the fast search treats worlds that differ only by swapping them as one. If it
    /// notices that they are not, it stops with [`StopReason::Asymmetry`](crate::StopReason::Asymmetry).
    pub symmetric: Vec<Vec<u32>>,
    /// Whether a property may fault in only some orders of these nodes. Then each of its evaluations is repeated under renamings.
    pub has_provisos: bool,
    /// Groups of interchangeable nodes that a large search may use in this way without being asked. It counts all worlds and steps, also
    /// those that it leaves out.
    pub interchangeable: Vec<Vec<u32>>,
    /// Groups of interchangeable nodes that are too small for that: worlds could not be packed any more. A search that takes dead packets out of
    /// flight, or whose waits have tickets, packs none anyway, and uses them in the same way.
    pub small_groups: Vec<Vec<u32>>,
    /// The number of worlds from which on a search is large. It then begins again.
    pub large_from: u64,
    /// If interchangeable nodes mention each other, the fast search tries up to this many renamings of each world. If there are more, it
    /// compares how nodes are linked instead.
    pub few_renamings: u64,
    /// The fast search records the parents of this many worlds. If there are more, another search finds the runs to what it found.
    pub parents_max: u64,
    /// The properties that will probably be answered with a run. Until they are, the fast search may record many more parents, so that it
    /// need not be repeated.
    pub expected: Vec<PropertyId>,
    /// What the fast search does with packets that have no effect any more.
    pub dead_packets: DeadPacketUse,
    /// Whether the fast search leaves out steps that only use up a packet or a firing of a bounded rule. As with dead packets, the caller has to
    /// know that nothing sees the difference.
    pub skips_futile: bool,
    /// When the search of a system that waits is reduced.
    pub reduces_waits: WaitReduction,
    /// Whether such a reduced search also takes eager steps.
    pub takes_eager_steps: bool,
    /// Whether to continue after every property that can be decided early has been, to count all worlds.
    pub count_all: bool,
    /// Whether the search for liveness does without its reductions.
    pub visits_all: bool,
    /// Properties that are checked as long as the search runs, but for which it does not continue: it stops once all
    /// others are answered.
    pub background: Vec<PropertyId>,
    /// Whether the fast search ends at its first fault.
    pub ends_at_fault: bool,
    /// Where a breadth-first search of an indexed model continues when memory is full.
    pub disk: Option<Arc<DiskFolder>>,
}

impl Default for Options {
    fn default() -> Self {
        Self {
            search: Order::BreadthFirst,
            seed: 0,
            worlds_max: None,
            memory_max: None,
            budget: Budget::default(),
            report_interval: REPORT_INTERVAL,
            workers: 1,
            symmetric: Vec::new(),
            has_provisos: false,
            interchangeable: Vec::new(),
            small_groups: Vec::new(),
            large_from: LARGE_FROM,
            few_renamings: FEW_RENAMINGS,
            parents_max: PARENTS_MAX,
            expected: Vec::new(),
            dead_packets: DeadPacketUse::Keep,
            skips_futile: false,
            reduces_waits: WaitReduction::Never,
            takes_eager_steps: true,
            count_all: false,
            visits_all: false,
            background: Vec::new(),
            ends_at_fault: false,
            disk: None,
        }
    }
}

impl Options {
    /// The groups of nodes that are, or may be, treated as interchangeable.
    pub(crate) fn groups(&self) -> &[Vec<u32>] {
        if self.symmetric.is_empty() { &self.interchangeable } else { &self.symmetric }
    }

    /// The groups that a search may use without being asked, if it packs no worlds.
    pub(crate) fn groups_for_records(&self) -> &[Vec<u32>] {
        if self.interchangeable.is_empty() { &self.small_groups } else { &self.interchangeable }
    }

    /// The properties that end the search once all of them are answered, by position. None if it counts all worlds.
    pub fn awaited(&self, properties: usize) -> impl Iterator<Item = usize> {
        let is_background =
            |property: usize| self.background.contains(&PropertyId::from_u32(property as u32));
        (0..properties).filter(move |property| !self.count_all && !is_background(*property))
    }

    /// Whether a search that has found this can end.
    pub(crate) fn is_done(&self, shape: &Shape, found: &Tally) -> bool {
        self.ends_at_fault && found.fault.is_some()
            || self.is_decided(shape.properties.len(), |property| found.answers[property].is_some())
    }

    /// Whether the search can end: some properties are awaited, and all of these are answered.
    pub fn is_decided(&self, properties: usize, is_answered: impl Fn(usize) -> bool) -> bool {
        let mut awaited = self.awaited(properties).peekable();
        awaited.peek().is_some() && awaited.all(is_answered)
    }
}
