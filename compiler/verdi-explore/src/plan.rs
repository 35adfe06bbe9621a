//! What goes with what. A caller lists the [`Feature`]s of a model and those that are wanted of its search, and [`Plan::new`] says which of
//! them are used. Every exclusion is a row of [`EXCLUSIONS`]: a new search or reduction, or a new construct
//! that one cannot handle, adds a row there.
//!
//! Properties of the model, flags, searches and reductions are all features. Each row keeps some features
//! apart and gives the reason. It also says whether the combination is an error, or one feature is left out.
//! `Plan::new` applies the rows in order, and has no effects.
//!
//! The table is applied twice:
//!
//! 1. `verdi-driver/src/check/plan.rs` applies it to the request and the program, and turns each `LeftOut`
//!    into an error or a note.
//! 2. `bfs/setups.rs` applies it to the indexed model and to the reductions that were found to be sound. The
//!    result is a list of `Setup`s, each with its symmetry and its encodings of worlds.
//!
//! `bfs/encodings.rs` tries the setups in order until one finishes. A `RestartReason` says why an encoding
//! was given up.

use Feature::*;

/// A property of a model, or something that is wanted of its search.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Feature {
    /// The model has a liveness property, or one of settled worlds.
    Liveness,
    /// Its worlds have the history of inputs and outputs.
    History,
    /// A rule or a restriction reads more than its packet, its node and the network's variables.
    WorldRules,
    /// Handlers wait, choose or declare their fairness, or messages keep their order.
    Waits,
    /// Waits have tickets, which are released when they end.
    Tickets,
    /// Time passes.
    Clocks,
    /// It does so without a bound, so instants are forgotten.
    EndlessTime,
    /// A liveness property or one of settled worlds has a bound on ticks as its horizon.
    TimeHorizon,
    /// The clocks of nodes may differ.
    Skew,
    /// Runs have a bound on their length.
    DepthBound,
    /// The first world is the last of a test.
    Beginning,
    /// Some messages keep their order.
    Ordered,
    /// A system that waits is searched with lazy steps and canonical tickets, as far as nothing sees the difference.
    ReducedWaits,
    /// Each claim says that some run exists.
    OnlyRuns,
    /// Something depends on several packets at once, other than on their number.
    PacketContents,
    /// The check claims that there is no deadlock.
    Deadlocks,
    /// A node has very many inputs or other firings that a bound counts.
    ManyInputs,
    /// The search decides a refinement claim.
    Refinement,

    /// The reference search, with the interpreter.
    Interpreter,
    /// The reference search, depth first.
    DepthFirst,
    /// Random runs.
    RandomRuns,
    /// Bitstate searches.
    Swarm,
    /// Zones take turns with the fast search.
    Zones,
    /// Only zones search.
    ZonesOnly,
    /// The abstract search takes over if the fast one is endless.
    Abstract,
    /// Searches under rising bounds, and for early loops, take turns with the fast one.
    Rounds,

    /// Every world is to be visited and counted.
    AllWorlds,
    /// The search measures which code it runs.
    Coverage,
    /// The search continues on a disk when the memory is full.
    Disk,
    /// It is saved, or resumed.
    Checkpoint,
    /// Several processes share it.
    Hosts,
    /// It stops after a number of worlds.
    WorldLimit,

    /// Rules that drop or duplicate packets are left out, by name.
    Collapse,
    /// The same, as far as it is sound.
    CollapseIfSound,
    /// Packets that have no effect any more are taken out of flight, by name.
    DeadPackets,
    /// The same, if it makes the search much smaller.
    DeadPacketsIfWorthwhile,
    /// Steps that only use up a packet or a bound are left out.
    FutileSteps,
    /// The fast search takes quiet steps and reboots at once, and removes abandoned reads.
    EagerSteps,
    /// Code that the arguments of a service rule out is removed.
    Pruning,
    /// Data that nothing reads is left out of worlds.
    Slicing,
    /// Worlds that differ only by swapping interchangeable nodes count as one.
    Symmetry,
    /// A large search visits one of these worlds, and counts all.
    AutomaticSymmetry,
    /// Symmetry extends to numbers that only name nodes.
    Ids,
    /// It extends to the values of a domain.
    DomainValues,
    /// Such worlds are recognized without trying all renamings.
    Columns,
    /// The symbolic search takes over where it is faster.
    Symbolic,
    /// Worlds are packed into words as long as they fit.
    Words,
    /// It records the parents of worlds until it has found the runs that are expected.
    MoreParents,
    /// A search that runs out of memory begins again with more reductions.
    SecondTry,
}

/// A row of the table: some features are not used together with any of some others.
#[derive(Debug)]
struct Exclusion {
    features: &'static [Feature],
    obstacles: &'static [Feature],
    /// Whether it is an error to ask for both. Otherwise the feature is left out.
    is_error: bool,
    reason: &'static str,
}

const fn refuse(
    features: &'static [Feature],
    obstacles: &'static [Feature],
    reason: &'static str,
) -> Exclusion {
    Exclusion { features, obstacles, is_error: true, reason }
}

const fn leave_out(
    features: &'static [Feature],
    obstacles: &'static [Feature],
    reason: &'static str,
) -> Exclusion {
    Exclusion { features, obstacles, is_error: false, reason }
}

/// The searches besides the fast one.
const OTHER_SEARCHES: &[Feature] = &[Interpreter, DepthFirst, RandomRuns, Swarm];
const ALL_SYMMETRY: &[Feature] = &[Symmetry, AutomaticSymmetry, Ids, DomainValues];
const FEWER_PACKETS: &[Feature] = &[DeadPacketsIfWorthwhile, FutileSteps];

const ONLY_FAST: &str = "that requires a breadth-first search with `--engine jit`";
const ALL_STEPS: &str = "a claim about whole runs needs every world and every step";
const NOT_SAVED: &str = "a checkpoint does not record which packets still have an effect";
const NOT_SHARED: &str = "hosts that share a search keep all packets in flight";
const ONE_RESULT: &str = "it assumes that an event has one result, and leaves other packets alone";
const ALL_AGE: &str = "a tick changes every node and packet, and any packet may keep time from passing";
const FROM_START: &str = "it assumes that runs begin in the initial world";
const IN_MEMORY: &str = "it keeps its worlds in the memory of one process";
const NO_COUNTS: &str = "zones do not count how often code runs";
const EACH_STEP: &str = "a refinement has to match every step";

/// The rows apply in order: a feature that one has taken away is no obstacle in later ones.
const EXCLUSIONS: &[Exclusion] = &[
    refuse(&[ZonesOnly], &[RandomRuns, Swarm], "zones cover all worlds"),
    refuse(&[ZonesOnly], &[Disk, Checkpoint, Hosts], IN_MEMORY),
    leave_out(&[Zones, Abstract, Rounds], OTHER_SEARCHES, ONLY_FAST),
    leave_out(&[Zones, Abstract, Rounds], &[Disk, Checkpoint, Hosts], IN_MEMORY),
    leave_out(&[Rounds], &[ZonesOnly, AllWorlds], "the option asks for one particular search"),
    leave_out(&[Zones, Abstract], &[AllWorlds], "it does not visit single worlds"),
    refuse(&[ZonesOnly], &[Coverage], NO_COUNTS),
    leave_out(&[Zones], &[Coverage], NO_COUNTS),
    leave_out(&[Abstract], &[DepthBound], "an abstract world has no depth"),
    leave_out(&[Zones, Abstract, Rounds, Ids, DomainValues], &[Refinement], EACH_STEP),
    refuse(&[DeadPackets, Checkpoint, Disk, Hosts], OTHER_SEARCHES, ONLY_FAST),
    refuse(&[DeadPackets], &[Checkpoint], NOT_SAVED),
    refuse(&[DeadPackets], &[Hosts], NOT_SHARED),
    refuse(&[Checkpoint], &[EndlessTime], "the search may have to begin again, to remember more instants"),
    refuse(&[Disk], &[Checkpoint], "a checkpoint contains only what is in memory"),
    refuse(&[RandomRuns, Swarm, Disk, Collapse], &[Liveness], ALL_STEPS),
    leave_out(&[CollapseIfSound], &[Liveness], ALL_STEPS),
    leave_out(&[DeadPackets, DeadPacketsIfWorthwhile, FutileSteps], &[Liveness], ALL_STEPS),
    leave_out(&[Collapse, CollapseIfSound], &[Clocks], ALL_AGE),
    leave_out(&[DeadPackets, DeadPacketsIfWorthwhile, FutileSteps], &[Clocks], ALL_AGE),
    leave_out(&[Collapse, CollapseIfSound], &[Waits], ONE_RESULT),
    leave_out(&[DeadPackets, DeadPacketsIfWorthwhile, FutileSteps], &[Waits], ONE_RESULT),
    leave_out(&[Collapse, CollapseIfSound], &[Refinement], EACH_STEP),
    leave_out(&[DeadPackets, DeadPacketsIfWorthwhile, FutileSteps, ReducedWaits], &[Refinement], EACH_STEP),
    leave_out(
        &[Symmetry, AutomaticSymmetry, Ids, DomainValues, DeadPacketsIfWorthwhile, FutileSteps, ReducedWaits],
        OTHER_SEARCHES,
        ONLY_FAST,
    ),
    leave_out(&[Ids, DomainValues, Columns], &[Ordered], "the other packets of a queue are sorted by value"),
    leave_out(ALL_SYMMETRY, &[Beginning], "a test tells the nodes apart"),
    leave_out(&[Collapse, CollapseIfSound], &[Beginning], FROM_START),
    leave_out(&[DeadPackets, DeadPacketsIfWorthwhile, FutileSteps, ReducedWaits], &[Beginning], FROM_START),
    leave_out(ALL_SYMMETRY, &[History], "the nodes in a history are not renamed"),
    leave_out(
        &[Disk],
        &[Hosts],
        "each host keeps its part in memory; only the search for a run goes on disk",
    ),
    leave_out(FEWER_PACKETS, &[Checkpoint], NOT_SAVED),
    leave_out(FEWER_PACKETS, &[Hosts], NOT_SHARED),
    leave_out(&[Ids, DomainValues], &[TimeHorizon], "reports replay loops on the program that was searched"),
    leave_out(
        &[DomainValues],
        &[Liveness, Skew],
        "the nodes that stand for values have no fairness and no clocks",
    ),
    leave_out(&[SecondTry], OTHER_SEARCHES, ONLY_FAST),
    leave_out(&[SecondTry], &[Checkpoint, Disk, Hosts], "an option specifies where the search continues"),
    leave_out(
        &[MoreParents],
        &[Disk, Checkpoint, Hosts, DeadPackets, DeadPacketsIfWorthwhile],
        "a second search finds the runs, so that they do not depend on how the first one was made",
    ),
    leave_out(&[EagerSteps], &[Coverage], "an abandoned read may run code that no other step does"),
    leave_out(&[EagerSteps], &[OnlyRuns], "a search without them has to find the shortest runs anyway"),
    leave_out(&[Pruning, Slicing], OTHER_SEARCHES, ONLY_FAST),
    leave_out(
        &[Pruning, Slicing],
        &[AllWorlds, Coverage],
        "the option asks for the worlds and the code as they are",
    ),
    leave_out(&[Slicing], &[Refinement], EACH_STEP),
    leave_out(&[Slicing], &[Beginning], FROM_START),
    leave_out(&[Slicing], &[Clocks], "instants are forgotten and restored in the program as it is"),
    leave_out(&[Slicing], &[Deadlocks], "a step that changes only unread data is no deadlock"),
    leave_out(&[AutomaticSymmetry], &[Symmetry], "not all worlds are counted"),
    leave_out(&[AutomaticSymmetry], &[WorldLimit, Disk], "the search cannot begin again"),
    leave_out(&[Words], &[Symmetry], "this reduction needs records"),
    leave_out(&[Words], &[Tickets], "a release has to look at every packet in flight"),
    leave_out(&[Words], &[ManyInputs], "it runs each input in each state, even if its bound is used up"),
    leave_out(&[Symbolic], &[Waits], ONE_RESULT),
    leave_out(&[Symbolic], &[WorldRules, PacketContents], "it takes a step in many bags of packets at once"),
    leave_out(&[Symbolic], &[Symmetry, DeadPackets, WorldLimit], "it counts all worlds"),
    leave_out(&[Symbolic], &[Disk, Checkpoint, Hosts], "its sets stay in the memory of one process"),
];

/// A feature that is not used, and why.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LeftOut {
    /// What was wanted.
    pub feature: Feature,
    /// What it does not go with.
    pub obstacle: Feature,
    /// Whether it is an error to ask for both.
    pub is_error: bool,
    /// Why, as a clause that can follow "because".
    pub reason: &'static str,
}

/// The features that a search uses.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Plan {
    used: Vec<Feature>,
    /// The others, in the order of the table.
    pub left_out: Vec<LeftOut>,
}

impl Plan {
    /// The plan for some features. Each comes with whether it is there or wanted.
    pub fn new(features: impl IntoIterator<Item = (Feature, bool)>) -> Self {
        let mut used: Vec<Feature> = features.into_iter().filter(|it| it.1).map(|it| it.0).collect();
        let mut left_out = Vec::new();
        for &Exclusion { features, obstacles, is_error, reason } in EXCLUSIONS {
            let Some(&obstacle) = obstacles.iter().find(|obstacle| used.contains(obstacle)) else { continue };
            let excluded = features.iter().filter(|feature| used.contains(feature));
            left_out.extend(excluded.map(|&feature| LeftOut { feature, obstacle, is_error, reason }));
            used.retain(|feature| !features.contains(feature));
        }
        Self { used, left_out }
    }

    /// Every pair of a feature and an obstacle to it, in the order of the table.
    pub fn exclusions() -> Vec<LeftOut> {
        let mut pairs = Vec::new();
        for &Exclusion { features, obstacles, is_error, reason } in EXCLUSIONS {
            for &feature in features {
                pairs.extend(obstacles.iter().map(|&obstacle| LeftOut {
                    feature,
                    obstacle,
                    is_error,
                    reason,
                }));
            }
        }
        pairs
    }

    /// Whether a feature is there, or is wanted and used.
    pub fn uses(&self, feature: Feature) -> bool {
        self.used.contains(&feature)
    }

    /// The first two features that must not be asked for together.
    pub fn conflict(&self) -> Option<LeftOut> {
        self.left_out.iter().copied().find(|left_out| left_out.is_error)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeSet;

    #[test]
    fn no_plan_has_two_features_that_a_row_keeps_apart() {
        let all = EXCLUSIONS.iter().flat_map(|row| row.features.iter().chain(row.obstacles));
        let all: Vec<Feature> = all.copied().collect::<BTreeSet<_>>().into_iter().collect();
        for seed in 0..20_000 {
            let chosen = verdi_machine::splitmix64(seed) & verdi_machine::splitmix64(!seed);
            let plan = Plan::new(all.iter().zip(0..).map(|(feature, at)| (*feature, chosen >> at & 1 == 1)));
            let has = |features: &[Feature]| features.iter().any(|feature| plan.uses(*feature));
            assert!(EXCLUSIONS.iter().all(|row| !has(row.features) || !has(row.obstacles)), "{plan:?}");
            let wanted = (chosen & !(!0 << all.len())).count_ones() as usize;
            assert_eq!(plan.used.len() + plan.left_out.len(), wanted, "nothing is dropped without a reason");
        }
    }

    #[test]
    fn what_is_left_out_is_no_obstacle() {
        let plan = Plan::new([Symmetry, History, Words].map(|feature| (feature, true)));
        assert!(plan.uses(Words) && !plan.uses(Symmetry) && plan.conflict().is_none(), "{plan:?}");
    }
}
