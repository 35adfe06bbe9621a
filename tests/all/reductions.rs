//! Every reduction that is shown to be sound, alone and together with others, gives the answers of the reference search.

use std::collections::BTreeMap;
use std::ops::Range;
use std::panic::catch_unwind;
use std::sync::Arc;
use verdi_core::reduce::{self, Collapse, collapse};
use verdi_core::{Program, PropertyId};
use verdi_explore::{
    Answer, Coverage, DeadPacketUse, Go, Limits, Options, Outcome, explore, explore_indexed,
};
use verdi_interp::Interp;
use verdi_machine::{IndexedMachine, Influences, Machine, what_sees_dead_packets};
use verdi_tests::systems::System;
use verdi_tests::{agree, effort, models, on_all_cores, programs, shown, systems};

/// The maximum number of worlds. The depth of larger systems is limited.
const WORLDS_MAX: u64 = 1_500;

/// How many searches a reduction made smaller, by its name.
type Gains = BTreeMap<&'static str, usize>;

const DEAD: &str = "without dead packets";
const FUTILE: &str = "without futile steps";
const SYMBOLIC: &str = "symbolic";
const SYMMETRY: &str = "with symmetry";
const AUTOMATIC: &str = "with automatic symmetry";
const PARTIAL_ORDER: &str = "with partial order";

/// The groups of up to four interchangeable nodes.
fn groups(program: &Program) -> Vec<Vec<u32>> {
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
        found.push((SYMMETRY, Options { symmetric, ..options.clone() }));
    }
    if let Ok(influences) = Influences::of(program) {
        found.push((PARTIAL_ORDER, Options { influences: Some(Arc::new(influences)), ..options }));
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
            options.influences = options.influences.or_else(|| with.influences.clone());
        }
        (names, options)
    })
    .collect()
}

/// The answered and the undecided properties, and whether there is a fault.
fn results(outcome: &Outcome) -> (Vec<bool>, &[PropertyId], bool) {
    let found = outcome.answers.iter().map(|answer| matches!(answer, Answer::Found(_))).collect();
    (found, &outcome.undecided, outcome.fault.is_some())
}

fn lengths(outcome: &Outcome) -> Vec<Option<usize>> {
    let length = |answer: &Answer| match answer {
        Answer::NotFound | Answer::Lasso(_) | Answer::Unknown(_) => None,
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
    gains: &mut Gains,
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
            if !names.contains(&PARTIAL_ORDER) && collapsed != Some(Collapse::Duplicates) {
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
            *gains.entry(AUTOMATIC).or_default() += usize::from(automatic.stats.omitted > 0);
        }
        if let [name] = names[..] {
            *gains.entry(name).or_default() += usize::from(counts[counts.len() - 1].0 < full.stats.distinct);
        }
    }
}

/// Compares the searches of a program with the reference search. `None` if it is not worth it.
fn compare(place: &str, mut program: Program) -> Option<Gains> {
    let mut gains = Gains::new();
    if program.properties.values().any(|property| property.kind.is_live()) {
        return None;
    }
    let options = Options { count_all: true, worlds_max: Some(WORLDS_MAX), ..Options::default() };
    let search =
        |program: &Program| explore(&Machine::new(Interp::new(program.clone())), &options, &mut |_| Go::On);
    let mut full = search(&program);
    if matches!(full.coverage, Coverage::Stopped(_)) {
        // The last level is incomplete, and the one before it may not have been expanded completely.
        program.depth_max = Some(full.stats.levels.saturating_sub(3));
        full = search(&program);
    }
    gains.insert(SYMBOLIC, agree::assert_symbolic_search(place, &program, &full).into());
    compare_with(place, &program, &full, None, &mut gains);
    for which in [Collapse::Drops, Collapse::Duplicates] {
        if let Ok(collapsed) = collapse(&program, which) {
            let place = format!("{place} without {which:?}");
            compare_with(&place, &collapsed.program, &full, Some(which), &mut gains);
        }
    }
    Some(gains)
}

fn sum(all: impl IntoIterator<Item = Gains>) -> Gains {
    let mut sum = Gains::new();
    all.into_iter().flatten().for_each(|(name, count)| *sum.entry(name).or_default() += count);
    sum
}

#[test]
fn programs_have_the_same_answers() {
    let paths: Vec<_> = ["examples", "tests/suite/lang", "tests/suite/net", "tests/suite/peers"]
        .into_iter()
        .flat_map(programs)
        .step_by(effort(4, 1))
        .collect();
    let gains = sum(on_all_cores(&paths, |path| {
        let bounds = [("input", 1), ("timeout", 1), ("drop", 1), ("duplicate", 1), ("crash", 1)];
        let networks = [(None, &[][..]), (Some("flaky"), &bounds[..3]), (Some("crash"), &bounds[..])];
        let programs = networks.into_iter().flat_map(|(network, bounds)| {
            models::under(path, network, bounds)
                .into_iter()
                .map(move |(title, program)| (network, title, program))
        });
        let gains = programs.filter_map(|(network, title, program)| {
            compare(&format!("{}: {title} under {network:?}", shown(path)), program)
        });
        sum(gains)
    }));
    assert!(gains.len() == 6 && gains.values().all(|searches| *searches > effort(5, 50)), "{gains:?}");
}

/// `gaining` are the reductions that have to make more than one in ten searches smaller.
fn compare_systems(seeds: Range<u64>, write: fn(u64) -> System, gaining: &[&str]) {
    let seeds: Vec<u64> = seeds.collect();
    let gains = sum(on_all_cores(&seeds, |seed| {
        let text = write(*seed).text;
        let gains = catch_unwind(|| {
            let (_, program) = models::of_text(&text).pop().expect("there is a check");
            compare(&format!("seed {seed}"), program)
        });
        assert!(gains.is_ok(), "seed {seed}:\n{text}");
        gains.ok().flatten().unwrap_or_default()
    }));
    assert!(gaining.iter().all(|name| gains[name] * 10 > seeds.len()), "{gains:?}");
}

#[test]
fn random_systems_have_the_same_answers() {
    compare_systems(0..200, systems::write_reducible, &[DEAD, FUTILE, SYMBOLIC]);
}

#[test]
fn random_systems_with_requests_have_the_same_answers() {
    compare_systems(0..100, systems::write_with_requests, &[]);
}

#[test]
#[ignore = "takes minutes: tests/long runs it"]
fn thousands_of_random_systems_have_the_same_answers() {
    compare_systems(200..3_000, systems::write_reducible, &[DEAD, FUTILE, SYMBOLIC]);
    compare_systems(100..2_000, systems::write_with_requests, &[]);
}
