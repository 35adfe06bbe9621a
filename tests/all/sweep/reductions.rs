//! Every reduction that is shown to be sound, alone and together with others, gives the answers of the reference search.

use super::{Subject, Tally};
use verdi_core::Program;
use verdi_core::reduce::{self, Collapse, collapse};
use verdi_explore::{Answer, Coverage, DeadPacketUse, Go, Limits, Options, Outcome, explore_indexed};
use verdi_interp::Interp;
use verdi_machine::{IndexedMachine, Machine, what_sees_dead_packets};
use verdi_tests::agree;

// What has made a search smaller.
pub(super) const DEAD: &str = "without dead packets";
pub(super) const FUTILE: &str = "without futile steps";
pub(super) const SYMMETRY: &str = "with symmetry";
pub(super) const AUTOMATIC: &str = "with automatic symmetry";

/// The groups of up to four interchangeable nodes.
pub(super) fn groups(program: &Program) -> Vec<Vec<u32>> {
    let groups = reduce::symmetry(program).into_all_groups(program).into_iter();
    groups
        .filter(|group| group.provisos.is_empty() && group.nodes.len() < 5)
        .map(|group| group.nodes)
        .collect()
}

/// The reductions that are sound for a program, each with how it changes the options.
fn reductions(program: &Program) -> Vec<(&'static str, Options)> {
    let options = Options { count_all: true, large_from: 100, ..Options::default() };
    let mut found = Vec::new();
    if what_sees_dead_packets(program).is_empty() {
        found.push((DEAD, Options { dead_packets: DeadPacketUse::TakeOut, ..options.clone() }));
        found.push((FUTILE, Options { skips_futile: true, ..options.clone() }));
    }
    let symmetric = groups(program);
    if !symmetric.is_empty() {
        found.push((SYMMETRY, Options { symmetric, ..options }));
    }
    found
}

/// All combinations of some reductions.
fn combinations(reductions: &[(&'static str, Options)]) -> Vec<(Vec<&'static str>, Options)> {
    let all = 1..1_usize << reductions.len();
    all.map(|chosen| {
        let chosen = reductions.iter().enumerate().filter(|(at, _)| chosen >> at & 1 == 1);
        let (mut names, mut options) =
            (Vec::new(), Options { count_all: true, large_from: 100, ..Options::default() });
        for (_, (name, with)) in chosen {
            names.push(*name);
            if with.dead_packets != DeadPacketUse::Keep {
                options.dead_packets = with.dead_packets;
            }
            options.skips_futile |= with.skips_futile;
            options.symmetric.extend(with.symmetric.iter().cloned());
        }
        (names, options)
    })
    .collect()
}

/// The answered and the undecided properties, and whether there is a fault.
fn results(outcome: &Outcome) -> (Vec<bool>, Vec<bool>, bool) {
    let found = outcome.answers.iter().map(|answer| matches!(answer, Answer::Found(_))).collect();
    let undecided = outcome.answers.iter().map(|answer| *answer == Answer::FAULTS).collect();
    (found, undecided, outcome.fault.is_some())
}

fn lengths(outcome: &Outcome) -> Vec<Option<usize>> {
    let length = |answer: &Answer| match answer {
        Answer::NotFound | Answer::Untraced | Answer::Lasso(_) | Answer::Unknown(_) => None,
        Answer::Found(run) => Some(run.choices.len()),
    };
    outcome.answers.iter().map(length).collect()
}

fn limits(outcome: &Outcome) -> Limits {
    match &outcome.coverage {
        Coverage::Complete(limits) => limits.clone(),
        other => panic!("{other:?}"),
    }
}

/// Searches a program with all combinations of its reductions. `collapsed`: the rules that it lacks. Copies of packets are steps of
/// the runs that the reference search finds.
fn compare_with(
    place: &str,
    program: &Program,
    full: &Outcome,
    collapsed: Option<Collapse>,
    gains: &mut Tally,
) {
    let machine = Machine::new(Interp::new(program.clone()));
    for (names, options) in combinations(&reductions(program)) {
        let place = format!("{place} {}", names.join(" "));
        let mut counts = Vec::new();
        // `--reduce` takes dead packets out only if that is worthwhile.
        let uses = match options.dead_packets {
            DeadPacketUse::Keep => vec![DeadPacketUse::Keep],
            _ => vec![DeadPacketUse::TakeOutIfWorthwhile, DeadPacketUse::TakeOut],
        };
        for (workers, dead_packets) in uses.into_iter().flat_map(|how| [(1, how), (2, how)]) {
            let options = Options { workers, dead_packets, ..options.clone() };
            let reduced = explore_indexed(|| IndexedMachine::new(&machine), &options, &mut |_| Go::On);
            assert_eq!(results(&reduced), results(full), "{place}");
            if collapsed != Some(Collapse::Duplicates) {
                assert_eq!(lengths(&reduced), lengths(full), "{place}: shortest runs");
            }
            let (of_reduced, of_full) = (limits(&reduced), limits(full));
            assert!(of_reduced.held_back.iter().all(|bound| of_full.held_back.contains(bound)), "{place}");
            if names == [FUTILE] && collapsed.is_none() && program.depth_max.is_none() {
                assert_eq!(of_reduced, of_full, "{place}");
            }
            assert!(!of_reduced.depth || of_full.depth, "{place}");
            agree::assert_runs_replay(&place, &machine, &reduced);
            counts.push((reduced.stats.distinct, reduced.stats.transitions, reduced.stats.dead_packets));
        }
        assert!(counts.chunks(2).all(|pair| pair[0] == pair[1]), "{place}: two workers: {counts:?}");
        if names == [DEAD] {
            let options = Options { small_groups: groups(program), ..options };
            let automatic = explore_indexed(|| IndexedMachine::new(&machine), &options, &mut |_| Go::On);
            assert_eq!(results(&automatic), results(full), "{place}, and with nodes swapped automatically");
            agree::assert_runs_replay(&place, &machine, &automatic);
            gains.count(AUTOMATIC, automatic.stats.omitted > 0);
        }
        if let [name] = names[..] {
            gains.count(name, counts[counts.len() - 1].0 < full.stats.distinct);
        }
    }
}

pub(super) fn compare(subject: &Subject, gains: &mut Tally) {
    let Subject { place, reference, .. } = subject;
    // The driver uses no reduction but symmetry with clocks, and none with liveness.
    if subject.has_liveness() || subject.whole.clocks.is_some() {
        return;
    }
    compare_with(place, subject.program(), reference, None, gains);
    for which in [Collapse::Drops, Collapse::Duplicates] {
        if let Ok(collapsed) = collapse(subject.program(), which) {
            compare_with(
                &format!("{place} without {which:?}"),
                &collapsed.program,
                reference,
                Some(which),
                gains,
            );
        }
    }
}
