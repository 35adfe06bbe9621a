//! The words of notes.

use super::{Note, Quantity, Swapped};
use crate::numbers::{amount, grouped, show_size};
use crate::options::quote;
use std::fmt::{self, Display};
use std::path::Path;
#[cfg(not(target_family = "wasm"))]
use verdi_cluster::Incident;
use verdi_explore::{Asymmetry, Feature, StopReason, SwarmCoverage};

const PLEASE_REPORT: &str =
    "This is a bug in verdic, not in your program: please report it, with the file that was checked";
const WITHOUT_SYMMETRY: &str = "so the search began again with `--symmetry off`";

impl Display for Note {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&text(self))
    }
}

fn text(note: &Note) -> String {
    match note {
        Note::Lowering(text) => text.clone(),
        Note::BeganAfterTest { title, is_quiet } => {
            let packets = if *is_quiet { ", without the packets that it leaves in flight" } else { "" };
            format!(
                "the search began at the end of the test \"{title}\"{packets}; other worlds were not explored"
            )
        }
        Note::ClauseReduceOverridden => {
            "the clause `reduce` is overridden by `--symmetry` and `--collapse`".into()
        }
        Note::PorHasNoEffect => {
            "`--por` has no effect: it is deprecated; use `--reduce` instead"
                .into()
        }
        Note::IdleBound { rule } => {
            let what = if rule.contains(' ') { "bound" } else { "rule" };
            format!("`--bound` has no effect on `{rule}`: this check has no such {what}")
        }
        Note::LeftOut { features, obstacle, reason } => {
            let features: Vec<&str> = features.iter().copied().map(feature_name).collect();
            format!(
                "with {}, the search runs without {}: {reason}",
                feature_name(*obstacle),
                features.join(" or ")
            )
        }
        Note::Replayed { steps } => format!("replayed {}", amount(*steps as u64, "step")),

        Note::NeverHappened { gaps, cause } => super::never::text(gaps, cause.as_ref()),

        Note::CountedAsOne(swapped) => {
            format!("worlds that differ only by swapping {swapped} are counted as one")
        }
        Note::SymmetryGivenUp(swapped) => format!(
            "the search turned symmetry reduction off: there are too many ways to swap {swapped}; try \
             fewer nodes"
        ),
        Note::FaultsTestedInSomeOrders => {
            "properties were tested for runtime errors in several orders of these nodes, not in all".into()
        }
        Note::SymmetricHasNoEffect => {
            "`symmetric` has no effect on this search: every world is counted".into()
        }
        Note::VisitedSome { visited, swapped } => format!(
            "{} of these worlds were visited: the others differ only by swapping {swapped}",
            grouped(*visited)
        ),
        Note::DropsLeftOut { rules } => format!(
            "steps of {} were not explored: a packet that is never delivered has the same effect",
            names(rules, " and ")
        ),
        Note::DuplicatesLeftOut { rules } => format!(
            "steps of {} were not explored: instead, everything that was ever sent stays in flight",
            names(rules, " and ")
        ),
        Note::NoRuleToLeaveOut { faults } => format!(
            "`--collapse {faults}` has no effect: no rule only {faults} packets, or a bound prevents it from firing"
        ),
        Note::DeadPackets(0) => "`--collapse dead` had no effect: it took no packet out of flight".into(),
        Note::DeadPackets(1) => "1 packet was taken out of flight, because it had no effect any more".into(),
        Note::DeadPackets(count) => format!(
            "{} packets were taken out of flight, because they had no effect any more",
            grouped(*count)
        ),
        Note::FutileSteps => "steps that only use up a packet or a bound were not explored".into(),
        Note::NotLazy { line, reason } => {
            let place = line.as_ref().map(|line| format!("of {line}: ")).unwrap_or_default();
            format!("the search stores a world after every step, because {place}{reason}")
        }
        Note::ReducedWaits => "worlds that make no difference to any claim were skipped (`--no-reduce` counts all)".into(),
        Note::Symbolic { sets } => format!(
            "worlds that differ only in their packets were explored together, in {}",
            amount(*sets, "set")
        ),
        Note::SymbolicNotApplied => {
            "`--symbolic on` was not applied: something has a runtime error or depends on several packets, \
             or another option needs to visit worlds one by one"
                .into()
        }
        Note::Collisions { expected } => format!(
            "worlds were distinguished by 64-bit fingerprints: {expected:.1e} pairs are expected to share one \
             (`--engine interp` stores whole worlds)"
        ),

        Note::Bitstate { coverage, hash_factor } => bitstate(coverage, *hash_factor),
        Note::BitstateOverflowed { searches } => format!(
            "in {searches} of them, the frontier was full, so that some worlds were not explored further"
        ),
        Note::BitstateCouldCoverMore => {
            "more memory (`--memory`) or more searches (`--swarm=N`) would cover more".into()
        }
        Note::OnDisk { worlds } => {
            format!("the memory was full: {} of the worlds were stored on disk", grouped(*worlds))
        }
        Note::CheckpointFailed { file, error } => {
            format!("the last checkpoint could not be written to {}: {error}", path(file))
        }
        Note::Resumable(file) => format!("`--resume {}` continues this search", path(file)),
        #[cfg(not(target_family = "wasm"))]
        Note::Workers(incident) => match incident {
            Incident::NotSaved(why) => format!("a checkpoint could not be written: {why}"),
            Incident::WorkerReturned => "a worker was lost, and the search continued when it was back".into(),
            Incident::WorkerLostRepeatedly => {
                "a worker was lost repeatedly: it may have too little memory".into()
            }
            Incident::WorkerUnreachable(why) => why.clone(),
        },

        Note::RestartedWithoutSymmetry(Asymmetry::Faults) => {
            format!("whether there is a runtime error depends on the order of the nodes, {WITHOUT_SYMMETRY}")
        }
        Note::RestartedWithoutSymmetry(Asymmetry::Distinguished) => {
            format!("nodes that seemed interchangeable are not, {WITHOUT_SYMMETRY}. {PLEASE_REPORT}")
        }
        Note::RestartedWithoutReductions => format!(
            "a random run found what the reduced search had missed, so the search began again without \
             reductions. {PLEASE_REPORT}"
        ),
        Note::Piles => "equal packets pile up without end, so each pile stood for any number of copies".into(),
        Note::Renumbered { name } => {
            format!("`{name}` keeps rising, so its values were renumbered; an overflow would go unnoticed")
        }
        Note::Unconfirmed { lines } => {
            let lines = Vec::from_iter(lines.iter().map(ToString::to_string)).join(", ");
            format!("no run was found that tests the code on {lines}, although one may exist")
        }
        Note::ReducedBecauseEndless => {
            "packets pile up without end, so the search began again with `--reduce`: the clause `reduce` \
             would skip the first attempt"
                .into()
        }
        Note::RestartedWithReduce => {
            "the memory was full, so the search began again with `--reduce`: the clause `reduce` \
             would skip the first attempt"
                .into()
        }
        Note::ReduceDidNotEnd(reason) => {
            format!("a second try with `--reduce` did not end either: {}", stop_reason(*reason))
        }
        Note::ResumeWithoutSymmetry { had_reduce: false } => "to resume it, use `--symmetry off`".into(),
        Note::ResumeWithoutSymmetry { had_reduce: true } => {
            "to resume it, use `--symmetry off`, and `--collapse auto` in place of `--reduce`".into()
        }
        Note::ResumeWithoutReductions => "to resume it, use `--symmetry off`, and no other reduction".into(),

        Note::Growth { before, last } => {
            let trend = if last > before { "still grow" } else { "no longer grow" };
            format!(
                "the levels {trend}: the last two added {} and {} visited worlds",
                grouped(*before),
                grouped(*last)
            )
        }
        Note::KeepsGrowing { part, line, quantity, size, steps } => {
            let place = line.as_ref().map(|line| format!(" ({line})")).unwrap_or_default();
            let (what, unit) = match quantity {
                Quantity::Elements => ("the size of", " elements"),
                Quantity::InFlight => ("the number of", " in flight"),
                Quantity::Magnitude => ("an integer in", " in absolute value"),
            };
            format!("{what} {part}{place} grows: {}{unit} after a random run of {steps} steps", grouped(*size))
        }
        Note::Multiplier { percent, worlds, component } => format!(
            "{percent} % of the first {} worlds differ from an earlier one only in {component}",
            grouped(*worlds as u64)
        ),
        Note::Unbounded { rules, has_partial_bound } => {
            let whole = if *has_partial_bound { " as a whole" } else { "" };
            format!("there is no bound on {}{whole}", names(rules, ", "))
        }
        Note::NotSwapped { kind, line, reason, needs_clause } => {
            let also =
                if *needs_clause { format!(". It also needs `symmetric {kind}`") } else { String::new() };
            format!("symmetry reduction does not apply to `{kind}`, because of {line}: {reason}{also}")
        }
        Note::ReduceWouldEnd { worlds } => {
            format!("with `reduce`, this search would visit only {} worlds", grouped(*worlds))
        }
        Note::ReduceWouldShrink { factor, depth } => smaller("reduce", *factor, *depth),
        Note::ReductionWouldShrink { clause, factor, depth } => smaller(clause, *factor, *depth),
        Note::BoundsWouldEnd { bounds } => {
            format!("with {}, this search would end. It would cover fewer runs", names(bounds, " and "))
        }
        Note::BoundWouldShrink { bound, factor, depth } => {
            smaller(&format!("bound {bound}"), *factor, *depth) + ". It would cover fewer runs"
        }

        Note::BoundStopsTime { bound, limit } => format!(
            "`bound {bound}` can stop time, because `{limit}` waits for the step that it forbids: \
             use `reaches` to confirm that the check gets far enough"
        ),
        Note::LivenessNotBegun => {
            "liveness is decided after the search: with `--max-worlds 100000`, verdic looks for a violation in the first 100,000 worlds"
                .into()
        }
        Note::NeedsFairInputs { property, network, inputs } => format!(
            "`{property}` depends on the fairness of inputs under `{network}`: it fails if clients may stop \
             sending {}",
            inputs.as_deref().unwrap_or("them")
        ),
        Note::NeedsDisconnect { property } => format!(
            "`{property}` depends on the timer `disconnect`, which rolls back every transaction that stays \
             open: a real database does so if the client has crashed, but waits forever for a client that is still running"
        ),
        Note::Unsettled { limits } => format!("`settled` says nothing about the runs that are cut short by {}", limits.join(", ")),
        Note::HangsBeyond { limits } => format!("individual threads may hang in the runs that are cut short by {}", limits.join(", ")),
        Note::SkippedRow { kind } => format!(
            "an update of `{kind}` can leave a row unchanged, because its map has no entry for the row's \
             value; `UpdateWhere` and `ModifyWhere` take functions instead"
        ),
        Note::DeadlockLimit => format!(
            "some worlds were assumed not to be deadlocks, because more than {} worlds follow them",
            grouped(verdi_machine::Machine::DEADLOCK_WORLDS_MAX as u64)
        ),
        Note::HangsUndecided(StopReason::Worlds) => {
            "this check is too large to tell whether individual threads hang; try it with smaller bounds".into()
        }
        Note::HangsUndecided(reason) => {
            format!("{} before it could tell whether individual threads hang", stop_reason(*reason))
        }
        Note::RestartsUndecided { property, timers } => format!(
            "`{property}` assumes that {timers} fires even if it is restarted again and again; a short search \
             with `clocks` could not tell whether that matters"
        ),
        Note::ShorterTickUndecided { tick } => {
            format!("a short search could not tell whether this also holds with `tick: {tick}`")
        }
        Note::NoZones { line, reason } => format!("zones do not apply because of {line}: {reason}"),
        Note::DecidedByZones { verdicts } => format!(
            "zones have found that {}. The rest is searched tick by tick, which may take long. For a report \
             now, stop the search (Ctrl-C) or use `--zones only`",
            verdicts.join(", ")
        ),
        Note::ZonesDidNotEnd => "a search with zones did not end either; `--zones only` lets it run longer".into(),
        Note::RunsOfZones => "runs found with zones may not be the shortest".into(),
        Note::OnlyTicksDecide => {
            "liveness, `settled` and `deadlock free` are searched tick by tick: claim them in another check, \
             whose durations are a few ticks"
                .into()
        }
        Note::CrashesHideDeadlocks => {
            "`deadlock_free` holds wherever a node could crash or reboot, even if a bound forbids that: check \
             it under a network without crashes"
                .into()
        }
        Note::Vacuous { property } => {
            format!("`{property}` claims nothing: the left side of its `~>` is true in no world")
        }
        Note::TimeoutsUnlimited => "timeouts are not limited for liveness properties".into(),

        Note::Refines { steps, steps_max, system, subject, network, is_machine } => {
            let same = match is_machine {
                true => "(`linearizable as` compares the answers)",
                false => "with the same inputs and outputs",
            };
            format!(
                "each of the {} steps of {system} corresponds to at most {steps_max} steps of {subject} under \
                 {network} {same}: whatever holds in every world of {subject} under {network}, regardless of \
                 the order and number of its packets, also holds in the lifted worlds here",
                grouped(*steps)
            )
        }
        Note::SubjectTooLarge { subject, network, worlds } => format!(
            "{subject} under {network} has more than {worlds} worlds without bounds, so nothing follows from \
             the refinement: its invariants were checked in the lifted worlds"
        ),
        Note::InvariantsFound { count, file } => format!(
            "proofs use {}, which `verdic prove {file} --write` adds to the file",
            amount(*count as u64, "more invariant")
        ),
        Note::Unvalidated { places } => {
            format!("the translation for proofs is not validated for code that no small world has run: {places}")
        }
        Note::ProofBasis { scope, basis } => format!("proofs hold {scope}, {basis}"),
    }
}

impl Display for Swapped {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let but = if self.except.is_empty() { "" } else { " other than " };
        let parts: Vec<String> = [(&self.kinds, "nodes"), (&self.domains, "values")]
            .into_iter()
            .filter(|(all, _)| !all.is_empty())
            .map(|(all, noun)| format!("{} {noun}", names(all, ", ")))
            .collect();
        write!(f, "{}{but}{}", parts.join(" and "), names(&self.except, ", "))
    }
}

fn names(names: &[String], separator: &str) -> String {
    names.iter().map(|name| format!("`{name}`")).collect::<Vec<_>>().join(separator)
}

fn path(file: &Path) -> String {
    quote(&file.display().to_string())
}

fn smaller(clause: &str, factor: f64, depth: u64) -> String {
    format!("`{clause}` would make this search smaller: {factor:.1} times for runs of up to {depth} steps")
}

fn bitstate(coverage: &SwarmCoverage, hash_factor: f64) -> String {
    let SwarmCoverage { rounds, bits, set, .. } = *coverage;
    let one_in = 1.0 / coverage.omitted();
    let searches = match rounds {
        0 => "unfinished bitstate searches".to_owned(),
        1 => "1 bitstate search".to_owned(),
        _ => format!("{rounds} bitstate searches"),
    };
    format!(
        "{searches} with {} each: the fullest array had {:.2} % of its bits set (hash factor \
         {hash_factor:.1}), so about one new world in {} was mistaken for a visited one",
        show_size(bits / 8),
        set as f64 / bits.max(1) as f64 * 100.0,
        if one_in < 1e6 { format!("{one_in:.0}") } else { format!("{one_in:.1e}") },
    )
}

/// Why a search stopped early.
pub(crate) fn stop_reason(reason: StopReason) -> String {
    let text = match reason {
        StopReason::Worlds => "the search reached the limit on worlds",
        StopReason::Memory => "the search reached the memory limit",
        StopReason::Time => "the search reached the time limit",
        StopReason::Interrupted => "the search was interrupted",
        StopReason::Endless => "packets or numbers grow without end, and this property needs exact worlds",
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
        Feature::Clocks => "`clocks`",
        Feature::EndlessTime => "`clocks` without `bound tick`",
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
        Feature::WiderSymmetry => "part of its symmetry reduction",
        Feature::Symbolic | Feature::SymbolicRuns => "`--symbolic`",
        Feature::SecondTry => "a second try",
        Feature::Words => "packed worlds",
        Feature::MoreParents => "recording the paths of expected runs",
        Feature::Tickets => "calls",
    }
}
