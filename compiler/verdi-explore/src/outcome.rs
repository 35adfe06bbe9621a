//! The result of a search: one `Answer` for each property, and what the search has covered.
//!
//! A runtime error hides the worlds behind it, which `ErrorHorizon` records.
//! `verdi-driver/src/check/verdict.rs` decides what that does to a pass.

use std::time::Duration;
use verdi_core::{FaultKind, Program, PropertyId, PropertyKind};
use verdi_machine::{Choice, Exhausted, Fault};

/// The result of a search.
#[derive(Clone, Debug)]
pub struct Outcome {
    /// One answer for each property, by id.
    pub answers: Vec<Answer>,
    /// The first fault, if no property is a [`verdi_core::PropertyKind::NoFault`].
    pub fault: Option<Run>,
    /// What was covered.
    pub coverage: Coverage,
    /// The amount of work.
    pub stats: Stats,
}

impl Outcome {
    /// That of a search that has found nothing about a number of properties.
    pub fn stopped(properties: usize, reason: StopReason, stats: Stats) -> Self {
        Self {
            answers: vec![Answer::NotFound; properties],
            fault: None,
            coverage: Coverage::Stopped(reason),
            stats,
        }
    }

    /// Whether a limit has stopped the search.
    pub fn is_stopped(&self) -> bool {
        matches!(self.coverage, Coverage::Stopped(_))
    }

    /// Whether anything has faulted in the search of a program.
    pub fn has_fault(&self, program: &Program) -> bool {
        let mut answers = program.properties.values().zip(&self.answers);
        self.fault.is_some()
            || self.answers.contains(&Answer::FAULTS)
            || answers.any(|(property, answer)| property.kind == PropertyKind::NoFault && answer.is_found())
    }
}

/// What a search found about a property.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Answer {
    /// No violation of an invariant, or no world that satisfies a [`verdi_core::PropertyKind::Reach`], in
    /// everything that was covered.
    NotFound,
    /// A run to a world that violates an invariant, or satisfies a `Reach`.
    Found(Run),
    /// A fair infinite run that violates a property of runs.
    Lasso(Lasso),
    /// There is such a run, but a limit stopped the search before it was rebuilt.
    Untraced,
    /// The truth of the property is unknown, whatever was covered.
    Unknown(Unknown),
}

impl Answer {
    /// The answer for a property that has no run, and whose evaluation faults in some world.
    pub const FAULTS: Self = Self::Unknown(Unknown::Faults);

    /// The finite run, if there is one.
    pub fn run(&self) -> Option<&Run> {
        if let Self::Found(run) = self { Some(run) } else { None }
    }

    /// Whether some run is known to answer the property.
    pub fn is_found(&self) -> bool {
        matches!(self, Self::Found(_) | Self::Lasso(_) | Self::Untraced)
    }
}

/// An infinite run that repeats its last steps forever.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Lasso {
    /// The firings, in order, up to the end of the first repetition.
    pub choices: Vec<Choice>,
    /// The number of firings before the repeated ones. If nothing happens any more, it is the number of all
    /// firings.
    pub back: usize,
    /// Which case of the property is violated.
    pub case: usize,
}

/// Why the truth of a property is unknown.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Unknown {
    /// Not all worlds were visited.
    Stopped(StopReason),
    /// On some run, the property could still come true beyond the limits of the check or a runtime error.
    Leaves,
    /// Its evaluation faults in some world.
    Faults,
}

/// A run from the initial world.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Run {
    /// The firings, in order.
    pub choices: Vec<Choice>,
    /// The fault, if the last step or an evaluation in the last world faulted. If a step faulted, its choice
    /// is the last one. If there are no choices, there is no initial world.
    pub fault: Option<(Fault, FaultSite)>,
}

/// Where a fault happened.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FaultSite {
    /// In the step of the last choice, or in the initial world.
    Step,
    /// The guard or a domain of a rule, in the last world.
    Rule(verdi_core::RuleId),
    /// A property, in the last world.
    Property(PropertyId),
    /// The check's constraint, in the last world.
    Constraint,
}

/// What a search covered.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Coverage {
    /// Every reachable world, if no limit of the check forbade a step. Otherwise every world *within the
    /// bounds*.
    Complete(Limits),
    /// Everything that was needed to answer the properties.
    Decided,
    /// The worlds of random runs.
    Sampled,
    /// Less, because a limit of the search stopped it.
    Stopped(StopReason),
}

/// The limits of a check that forbade steps.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Limits {
    /// Bounds on rules: positions in `Program::bounds`, ascending.
    pub held_back: Vec<usize>,
    /// `bound packets`.
    pub packets: bool,
    /// `bound depth`.
    pub depth: bool,
    /// `constraint`.
    pub constraint: bool,
    /// Whether `late` or `delay` [may forbid](verdi_machine::Model::may_stand_still) every further tick in some world.
    /// [`find_standstill`](crate::find_standstill) decides whether they do.
    pub time_may_stop: bool,
    /// The most serious runtime error at which a run ended.
    pub error: Option<ErrorHorizon>,
}

/// A runtime error that hides the worlds behind it. Later variants are more serious.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ErrorHorizon {
    /// An error of the program.
    Program,
    /// The checker's limit on the size of a value, or on the outcomes of a step.
    SizeLimit,
    /// The checker's limit on the work of a step.
    WorkLimit,
}

impl ErrorHorizon {
    /// All variants. Checkpoints and other processes refer to their positions.
    pub(crate) const ALL: [Self; 3] = [Self::Program, Self::SizeLimit, Self::WorkLimit];

    /// What a fault hides. A run goes on after that of a property.
    pub fn of(fault: &Fault, site: FaultSite) -> Option<Self> {
        match (site, fault.kind) {
            (FaultSite::Property(_), _) => None,
            (_, FaultKind::TooLarge) => Some(Self::SizeLimit),
            (_, FaultKind::OutOfFuel) => Some(Self::WorkLimit),
            _ => Some(Self::Program),
        }
    }
}

impl Limits {
    /// Whether no limit forbade a step.
    pub fn none(&self) -> bool {
        self.held_back.is_empty() && self.error.is_none() && !(self.packets || self.depth || self.constraint)
    }
}

impl From<Exhausted> for StopReason {
    fn from(limit: Exhausted) -> Self {
        match limit {
            Exhausted::Time => Self::Time,
            Exhausted::Memory => Self::Memory,
            Exhausted::Interrupted => Self::Interrupted,
        }
    }
}

/// Why a search was stopped early.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StopReason {
    /// [`worlds_max`](crate::Options::worlds_max).
    Worlds,
    /// [`memory_max`](crate::Options::memory_max) or the memory of the [`budget`](crate::Options::budget).
    Memory,
    /// The time of the budget.
    Time,
    /// The user or the progress callback requested it.
    Interrupted,
    /// Packets pile up or serials keep rising, so the search would not end.
    Endless,
    /// A real run has a world that the abstract search does not cover, so that search has a bug.
    Uncovered,
    /// Only zones have searched, and they cannot decide this.
    NeedsTicks,
    /// Another process of a shared search cannot be reached any more.
    PeerLost,
    /// The folder of [`disk`](crate::Options::disk) is full, or cannot be read or written.
    Disk(std::io::ErrorKind),
    /// The nodes that the search treated as interchangeable are not. What it has found is real, but it may have missed more.
    Asymmetry(Asymmetry),
}

/// How a renaming of nodes has changed an answer of the model.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Asymmetry {
    /// A step or a property distinguishes them. The analysis of symmetry should have noticed.
    Distinguished,
    /// A property faults in only one order of the nodes, or a step exceeds a limit on work or size. The analysis does not rule this out.
    Faults,
}

/// The amount of work of a search.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Stats {
    /// Distinct worlds; 0 for random runs. With [`Self::omitted`], 64 bits would not be enough.
    pub distinct: u128,
    /// Steps that led to a world, new or visited.
    pub transitions: u128,
    /// The number of levels of a breadth-first search, including that of the initial world. For other
    /// searches, the number of worlds on the longest run.
    pub levels: u64,
    /// How many visited worlds the last two complete levels of the fast search have added; 0 if that is unknown.
    pub last_levels: [u64; 2],
    /// The size of the frontier; at the end, the worlds that were not expanded.
    pub queue: u64,
    /// Finished runs of a random search.
    pub runs: u64,
    /// The estimated size of visited set and frontier, in bytes. Progress reports have the resident size, if it is measured and larger.
    pub bytes: u64,
    /// The number of visited worlds that are on the disk.
    pub on_disk: u64,
    /// Whether worlds are distinguished by 64-bit fingerprints, of which two worlds may share one.
    pub fingerprints: bool,
    /// How many packets were taken out of flight because they had no effect any more.
    pub dead_packets: u64,
    /// How many of the distinct worlds were not visited, because they differ from others only by swapping interchangeable nodes. 0 if the
    /// caller asked for this with [`Options::symmetric`](crate::Options::symmetric): then they do not count.
    pub omitted: u128,
    /// Whether the fast search has given up recognizing interchangeable nodes.
    pub lost_symmetry: bool,
    /// Whether steps were left out that only use up a packet or a firing of a bounded rule.
    pub skipped_futile: bool,
    /// Given if the search of a system that waits was [reduced](crate::Options::reduces_waits).
    pub reduced_waits: Option<ReducedWaits>,
    /// Whether some expected run has eager steps, and so may not be a shortest one.
    pub has_detours: bool,
    /// In how many sets a symbolic search has explored the worlds; 0 for other searches.
    pub sets: u64,
    /// Whether the worlds are those of an [abstract search](crate::explore_endless).
    pub is_abstract: bool,
    /// Whether zones are counted in place of worlds. There are no levels then.
    pub counts_zones: bool,
    /// The counted work of a search with zones that has ended. A unit takes about a nanosecond.
    pub zone_work: u64,
    /// The time since the start.
    pub elapsed: Duration,
    /// What the search is doing.
    pub phase: Phase,
}

/// How the search of a system that waits was reduced.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ReducedWaits {
    /// Whether worlds that differ only by swapping interchangeable nodes counted as one, unless the search
    /// has [lost its symmetry](Stats::lost_symmetry).
    pub swaps_nodes: bool,
    /// Whether quiet steps were taken lazily.
    pub is_lazy: bool,
    /// Whether quiet steps were taken at once.
    pub is_eager: bool,
}

impl Stats {
    /// The distinct worlds that were not omitted.
    pub fn visited(&self) -> u64 {
        u64::try_from(self.distinct - self.omitted).unwrap_or(u64::MAX)
    }
}

/// What a search is doing.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Phase {
    /// Visiting worlds to answer the properties.
    #[default]
    Search,
    /// Searching again, to rebuild the run that answers this property, and perhaps others.
    Retrace(Option<PropertyId>),
    /// Exploring worlds and steps for the properties of runs.
    Liveness,
    /// Another search of the same check has its turn: one under added bounds, or for early loops.
    Round,
    /// Random runs in bursts have their turn.
    Bursts,
    /// Looking for a world in which time stops.
    Standstill,
    /// Looking for threads that hang.
    Hangs,
    /// Waiting until another process can be reached again.
    Reconnect,
}
