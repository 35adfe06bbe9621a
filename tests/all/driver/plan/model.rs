//! One small model, in which each feature can be switched on. `alone` holds, and `idle` has a counterexample.

use std::collections::BTreeSet;
use std::path::Path;
use verdi_driver::options::{
    CheckOptions, CollapseUse, EngineKind, SearchOrder, SymbolicChoice, SymmetryUse, ZoneUse,
};
use verdi_explore::Feature::{self, *};
use verdi_explore::{Plan, Strategy};

/// `Hosts` needs other processes and `Refinement` another system, so they have tests of their own. The search
/// adds the remaining features by itself.
pub(super) const FEATURES: [Feature; 31] = [
    Liveness,
    History,
    WorldRules,
    PacketContents,
    Waits,
    Ordered,
    Clocks,
    EndlessTime,
    Skew,
    DepthBound,
    Beginning,
    Interpreter,
    DepthFirst,
    RandomRuns,
    Swarm,
    Zones,
    ZonesOnly,
    Abstract,
    AllWorlds,
    Coverage,
    Disk,
    Checkpoint,
    WorldLimit,
    Collapse,
    CollapseIfSound,
    DeadPackets,
    Slicing,
    Symmetry,
    Ids,
    DomainValues,
    Symbolic,
];

/// No two features of one set are tried together.
const APART: [&[Feature]; 8] = [
    // They are values of one flag.
    &[DepthFirst, RandomRuns, Swarm],
    &[Collapse, CollapseIfSound, DeadPackets],
    // Zones need finitely many worlds apart from time, and cannot count ticks as steps.
    &[Abstract, Zones, ZonesOnly],
    &[ZonesOnly, DepthBound],
    // A test begins with clocks that agree.
    &[Skew, Beginning],
    // The analysis of the code refuses these with V0705.
    &[DeadPackets, WorldRules],
    &[DeadPackets, PacketContents],
    // The fast search goes on for seconds, in case dead packets make it finite.
    &[DeadPackets, Abstract],
];

/// Some features, and those without which they would have no effect.
fn with_needed(features: &[Feature]) -> BTreeSet<Feature> {
    let mut all = BTreeSet::from_iter(features.iter().copied());
    for (feature, needed) in [
        (Zones, EndlessTime),
        (ZonesOnly, EndlessTime),
        (EndlessTime, Clocks),
        (Skew, Clocks),
        (Ids, Symmetry),
        (DomainValues, Symmetry),
        (DomainValues, Waits),
        (ReducedWaits, Waits),
        (Slicing, Waits),
    ] {
        if all.contains(&feature) {
            all.insert(needed);
        }
    }

    if all.contains(&Liveness) && all.contains(&Clocks) && !all.contains(&EndlessTime) {
        all.insert(TimeHorizon);
    }
    all
}

pub(super) fn is_allowed(pair: &[Feature; 2]) -> bool {
    let features = with_needed(pair).into_iter().map(|feature| (feature, true));
    let plan = Plan::new(features.chain([(Waits, pair.contains(&Ordered))]));
    plan.left_out.is_empty() && !APART.iter().any(|set| pair.iter().all(|it| set.contains(it)))
}

pub(super) struct Case {
    features: BTreeSet<Feature>,
    pub(super) options: CheckOptions,
}

impl Case {
    /// A search may write its files into `folder`.
    pub(super) fn new(features: &[Feature], folder: &Path) -> Self {
        let features = with_needed(features);
        let mut options = CheckOptions { workers: Some(1), runs: 200, ..CheckOptions::default() };
        for feature in &features {
            match feature {
                Interpreter => options.engine = EngineKind::Interp,
                DepthFirst => options.search = SearchOrder::Dfs,
                RandomRuns => options.search = SearchOrder::Random(Strategy::Uniform),
                Swarm => (options.search, options.memory) = (SearchOrder::Swarm(1), Some(64 << 20)),
                ZonesOnly => options.zones = ZoneUse::Only,
                AllWorlds => options.count_all = true,
                Coverage => options.coverage = true,
                Disk => options.disk = Some(folder.to_owned()),
                Checkpoint => options.checkpoint = Some(folder.join("checkpoint")),
                WorldLimit => options.worlds_max = Some(1_000_000),
                Collapse => options.collapse = CollapseUse::Drops,
                CollapseIfSound => options.collapse = CollapseUse::Auto,
                DeadPackets => options.collapse = CollapseUse::Dead,
                ReducedWaits => options.reduce = true,
                Symmetry => options.symmetry = SymmetryUse::Auto,
                Symbolic => options.symbolic = SymbolicChoice::On,
                _ => {}
            }
        }
        Self { features, options }
    }

    pub(super) fn has(&self, feature: Feature) -> bool {
        self.features.contains(&feature)
    }

    /// The lines of the model that apply. A line may begin with a feature that it needs, or must not have.
    pub(super) fn text(&self) -> String {
        let names = Vec::from_iter(self.features.iter().map(|feature| format!("{feature:?}")));
        let mut text = String::new();
        for line in include_str!("model.txt").lines() {
            let (conditions, code) = line.split_once(" ? ").unwrap_or(("", line));
            let holds =
                |it: &str| names.iter().any(|name| name == it.trim_start_matches('!')) != it.starts_with('!');
            if conditions.split_whitespace().all(holds) {
                text += code;
                text.push('\n');
            }
        }
        text
    }
}
