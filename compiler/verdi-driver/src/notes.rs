//! What the reader of a check's verdicts should know. Notes are values; `text` has their words.

mod line;
mod never;
mod text;

pub use line::Line;
pub use never::{Cause, Gap, WaitGap};
pub(crate) use text::{feature_name, stop_reason};

use std::path::PathBuf;
use verdi_explore::{Asymmetry, Feature, StopReason, SwarmCoverage};

/// A note of a check. Strings are the names of things in the program, unless a variant says otherwise.
#[derive(Clone, Debug, PartialEq)]
#[expect(missing_docs, reason = "the text of a note says what it means")]
pub enum Note {
    // The check and its flags. Lowering words its own notes.
    Lowering(String),
    BeganAfterTest {
        title: String,
        is_quiet: bool,
    },
    ClauseReduceOverridden,
    PorHasNoEffect,
    IdleBound {
        rule: String,
    },
    LeftOut {
        features: Vec<Feature>,
        obstacle: Feature,
        reason: &'static str,
    },
    Replayed {
        steps: usize,
    },

    // What a pass does not cover.
    NeverHappened {
        gaps: Vec<Gap>,
        cause: Option<Cause>,
    },
    SkippedRow {
        kind: String,
    },
    Unsettled {
        limits: Vec<String>,
    },
    DeadlockLimit,
    HangsBeyond {
        limits: Vec<String>,
    },
    HangsUndecided(StopReason),
    RestartsUndecided {
        property: String,
        timers: String,
    },
    ShorterTickUndecided {
        tick: String,
    },

    // Reductions that were used.
    CountedAsOne(Swapped),
    SymmetryGivenUp(Swapped),
    FaultsTestedInSomeOrders,
    SymmetricHasNoEffect,
    VisitedSome {
        visited: u128,
        swapped: Swapped,
    },
    DropsLeftOut {
        rules: Vec<String>,
    },
    DuplicatesLeftOut {
        rules: Vec<String>,
    },
    NoRuleToLeaveOut {
        faults: &'static str,
    },
    DeadPackets(u64),
    FutileSteps,
    /// The search of a system that waits has left out worlds.
    ReducedWaits,
    /// It could have taken steps lazily, but for a line or a bound.
    NotLazy {
        line: Option<Line>,
        reason: String,
    },
    Symbolic {
        sets: u64,
    },
    SymbolicNotApplied,
    Piles,
    Renumbered {
        name: String,
    },
    Unconfirmed {
        lines: Vec<Line>,
    },
    Collisions {
        expected: f64,
    },

    // Other searches, and where worlds were stored.
    Bitstate {
        coverage: SwarmCoverage,
        hash_factor: f64,
    },
    BitstateOverflowed {
        searches: u64,
    },
    BitstateCouldCoverMore,
    OnDisk {
        worlds: u64,
    },
    CheckpointFailed {
        file: PathBuf,
        error: String,
    },
    Resumable(PathBuf),
    #[cfg(not(target_family = "wasm"))]
    Workers(verdi_cluster::Incident),

    // Searches that began again.
    RestartedWithoutSymmetry(Asymmetry),
    RestartedWithoutReductions,
    RestartedWithReduce,
    ReducedBecauseEndless,
    ReduceDidNotEnd(StopReason),
    ResumeWithoutSymmetry {
        had_reduce: bool,
    },
    ResumeWithoutReductions,

    // What makes a search large, and what would help.
    Growth {
        before: u64,
        last: u64,
    },
    /// A part of the world grew throughout a random run, and had this size at the end.
    KeepsGrowing {
        part: String,
        line: Option<Line>,
        quantity: Quantity,
        size: u64,
        steps: usize,
    },
    Multiplier {
        percent: usize,
        worlds: usize,
        component: String,
    },
    Unbounded {
        rules: Vec<String>,
        /// Whether a bound counts some of their firings.
        has_partial_bound: bool,
    },
    NotSwapped {
        kind: String,
        line: Line,
        reason: String,
        /// Whether the check would also have to declare the kind `symmetric`.
        needs_clause: bool,
    },
    ReduceWouldEnd {
        worlds: u64,
    },
    ReduceWouldShrink {
        factor: f64,
        depth: u64,
    },
    ReductionWouldShrink {
        clause: String,
        factor: f64,
        depth: u64,
    },
    BoundsWouldEnd {
        bounds: Vec<String>,
    },
    BoundWouldShrink {
        bound: String,
        factor: f64,
        depth: u64,
    },

    // Time and liveness.
    NoZones {
        line: Line,
        reason: verdi_zones::Reason,
    },
    DecidedByZones {
        verdicts: Vec<String>,
    },
    ZonesDidNotEnd,
    RunsOfZones,
    OnlyTicksDecide,
    BoundStopsTime {
        bound: String,
        limit: &'static str,
    },
    LivenessNotBegun,
    NeedsFairInputs {
        property: String,
        network: String,
        inputs: Option<String>,
    },
    NeedsDisconnect {
        property: String,
    },
    CrashesHideDeadlocks,
    Vacuous {
        property: String,
    },
    TimeoutsUnlimited,

    // Refinements and proofs.
    Refines {
        steps: u128,
        steps_max: usize,
        system: String,
        subject: String,
        network: String,
        is_machine: bool,
    },
    SubjectTooLarge {
        subject: String,
        network: String,
        worlds: u64,
    },
    InvariantsFound {
        count: usize,
        file: String,
    },
    Unvalidated {
        places: String,
    },
    ProofBasis {
        scope: &'static str,
        basis: String,
    },
}

/// What is measured of a part of the world.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Quantity {
    /// The number of elements in its collections.
    Elements,
    /// The number of its packets in flight.
    InFlight,
    /// The greatest absolute value of its integers.
    Magnitude,
}

/// The nodes that symmetry reduction swaps: those of some kinds, with exceptions.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Swapped {
    pub(crate) kinds: Vec<String>,
    /// The fields of inputs whose values are swapped, such as `Pay.id`.
    pub(crate) domains: Vec<String>,
    pub(crate) except: Vec<String>,
}

impl Note {
    /// Whether it advises the user to try `reduce`.
    pub(crate) fn advises_reduce(&self) -> bool {
        matches!(self, Self::ReduceWouldEnd { .. } | Self::ReduceWouldShrink { .. })
    }
}

/// The text of each note.
pub(crate) fn texts(notes: &[Note]) -> Vec<String> {
    notes.iter().map(Note::to_string).collect()
}
