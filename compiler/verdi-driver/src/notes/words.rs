//! Words that several notes and errors share.

use verdi_explore::{Feature, StopReason};

/// Names in backticks.
pub(super) fn names(names: &[String], separator: &str) -> String {
    names.iter().map(|name| format!("`{name}`")).collect::<Vec<_>>().join(separator)
}

/// `a`, `b` and `c`.
pub(super) fn enumerated(all: &[String]) -> String {
    match all {
        [first @ .., last] if !first.is_empty() => format!("{} and `{last}`", names(first, ", ")),
        _ => names(all, ""),
    }
}

/// Why a search stopped early.
pub(crate) fn stop_reason(reason: StopReason) -> String {
    let text = match reason {
        StopReason::Worlds => "the search reached the limit on worlds",
        StopReason::Memory => "the search reached the memory limit",
        StopReason::Time => "the search reached the time limit",
        StopReason::Interrupted => "the search was interrupted",
        StopReason::Endless => "it cannot be checked while packets or numbers grow without end",
        StopReason::Uncovered => "a random run found a world that the search had missed",
        StopReason::NeedsTicks => "zones cannot decide this",
        StopReason::PeerLost => "the connection to a worker was lost",
        StopReason::Asymmetry(_) => "the search found that its nodes are not interchangeable",
        StopReason::Disk(why) => {
            return format!("the search could no longer use the folder of `--disk` ({why})");
        }
    };
    text.to_owned()
}

/// What the user knows a feature as.
pub(crate) fn feature_name(feature: Feature) -> &'static str {
    match feature {
        Feature::Liveness => "a liveness property or `settled`",
        Feature::History => "a property that reads `trace`",
        Feature::WorldRules => "a rule that reads the world",
        Feature::Waits => "`await`, `choose`, `ordered` or a fair handler",
        Feature::ReducedWaits => "lazy steps",
        Feature::EagerSteps => "eager steps",
        Feature::Pruning => "leaving out dead code",
        Feature::Slicing => "leaving out unread data",
        Feature::ManyInputs => "a node with very many inputs",
        Feature::Deadlocks => "`deadlock free`",
        Feature::OnlyRuns => "a check that claims only violations and goals",
        Feature::Clocks => "`clocks`",
        Feature::EndlessTime => "`clocks` without `bound tick`",
        Feature::TimeHorizon => "liveness or `settled` with `bound tick`",
        Feature::Skew => "`skew`",
        Feature::DepthBound => "`bound depth`",
        Feature::Zones => "zones",
        Feature::ZonesOnly => "`--zones only`",
        Feature::Abstract => "the abstract search",
        Feature::Rounds => "rounds under rising bounds",
        Feature::AllWorlds => "`--no-reduce` or `--count-all`",
        Feature::Coverage => "`--coverage`",
        Feature::Ids => "swapping node ids",
        Feature::DomainValues => "swapping input values",
        Feature::Ordered => "`ordered`",
        Feature::Beginning => "`from`",
        Feature::PacketContents => "a property that reads the packets",
        Feature::Refinement => "`refines`",
        Feature::Interpreter => "`--engine interp`",
        Feature::DepthFirst => "`--search dfs`",
        Feature::RandomRuns => "random runs",
        Feature::Swarm => "`--swarm`",
        Feature::Disk => "`--disk`",
        Feature::Checkpoint => "`--checkpoint` or `--resume`",
        Feature::Hosts => "`--hosts`",
        Feature::WorldLimit => "`--max-worlds`",
        Feature::Collapse => "`--collapse`",
        Feature::CollapseIfSound => "leaving out drops and duplicates",
        Feature::DeadPackets => "`--collapse dead`",
        Feature::DeadPacketsIfWorthwhile => "removing dead packets",
        Feature::FutileSteps => "skipping futile steps",
        Feature::Symmetry | Feature::AutomaticSymmetry | Feature::Columns => "symmetry",
        Feature::Symbolic => "`--symbolic`",
        Feature::SecondTry => "a second try",
        Feature::Words => "packed worlds",
        Feature::MoreParents => "recording the paths of expected runs",
        Feature::Tickets => "calls",
    }
}
