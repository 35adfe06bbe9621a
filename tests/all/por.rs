//! Partial-order reduction gives the same verdicts as the full search, with no more worlds. Its counts do not
//! depend on the number of workers.

use std::collections::BTreeMap;
use std::sync::Arc;
use verdi_core::reduce::{Collapse, collapse};
use verdi_core::{Program, PropertyId, PropertyKind, reduce};
use verdi_driver::commands::check_all;
use verdi_driver::fs::Memory;
use verdi_driver::options::{CheckOptions, EngineKind, PorUse, SearchOrder};
use verdi_driver::report::{CheckReport, Verdict};
use verdi_driver::{Session, SilentReporter};
use verdi_explore::{Answer, Coverage, FaultSite, Go, Options, Outcome, Run, StopReason, explore_indexed};
use verdi_interp::Interp;
use verdi_jit::{CompiledMachine, Jit};
use verdi_machine::{IndexedMachine, Influences, Machine, Model, Refusal};
use verdi_tests::run::check_text;
use verdi_tests::{effort, models, shown, some_programs};

/// The results that both searches must agree on: the answered and the undecided properties, faults, and
/// coverage.
fn results(outcome: &Outcome) -> (Vec<bool>, Vec<PropertyId>, bool, Coverage) {
    let found = outcome.answers.iter().map(|answer| matches!(answer, Answer::Found(_))).collect();
    (found, outcome.undecided.clone(), outcome.fault.is_some(), outcome.coverage.clone())
}

/// Whether a run can be replayed and answers the property.
fn shows(machine: &Machine, id: PropertyId, run: &Run) -> bool {
    let steps = machine.replay(&run.choices);
    if let Some((_, FaultSite::Step)) = run.fault {
        return matches!(steps.map_err(|stop| stop.why), Err(Refusal::Faulted(_)));
    }
    let Ok(steps) = steps else { return false };
    let first = machine.initial();
    let last = steps.last().map_or(first, |step| step.after.clone());
    let Ok(world) = last else { return false };
    match machine.properties()[id.as_u32() as usize] {
        PropertyKind::Invariant => machine.holds(id, &world) == Ok(false),
        PropertyKind::Reach => machine.holds(id, &world) == Ok(true),
        PropertyKind::NoDeadlock => machine.is_dead(&world, &machine.choices(&world)),
        PropertyKind::NoFault => run.fault.is_some(),
        PropertyKind::LeadsTo | PropertyKind::Eventually(_) => false,
    }
}

#[derive(Default, Debug)]
struct Totals {
    checks: usize,
    smaller: usize,
    full_worlds: u128,
    reduced_worlds: u128,
    found: usize,
}

/// Compares the reduced search of a program with the full one. Skips programs that cannot be reduced, and
/// those with more than `worlds_max` worlds.
fn compare(name: &str, program: &Program, worlds_max: u64, totals: &mut Totals) {
    let Ok(influences) = Influences::of(program) else { return };
    let machine = Machine::new(Interp::new(program.clone()));
    let options = Options { count_all: true, worlds_max: Some(worlds_max), ..Options::default() };
    let full = explore_indexed(|| IndexedMachine::new(&machine), &options, &mut |_| Go::On);
    if full.coverage == Coverage::Stopped(StopReason::Worlds) {
        return;
    }
    let influences = Some(Arc::new(influences));
    let mut counts = Vec::new();
    for workers in [1, 2] {
        let options =
            Options { count_all: true, workers, influences: influences.clone(), ..Options::default() };
        let interpreted = explore_indexed(|| IndexedMachine::new(&machine), &options, &mut |_| Go::On);
        let native = || CompiledMachine::new(&machine, Jit::new(program.clone()));
        let native = explore_indexed(native, &options, &mut |_| Go::On);
        for outcome in [&interpreted, &native] {
            assert_eq!(results(outcome), results(&full), "{name}");
            assert!(outcome.stats.distinct <= full.stats.distinct, "{name}");
            counts.push((outcome.stats.distinct, outcome.stats.transitions, outcome.stats.reduced));
        }
        for (at, answer) in interpreted.answers.iter().enumerate() {
            if let Answer::Found(run) = answer {
                totals.found += 1;
                assert!(shows(&machine, PropertyId::from_u32(at as u32), run), "{name}: {run:?}");
            }
        }
    }
    assert!(counts.windows(2).all(|pair| pair[0] == pair[1]), "{name}: {counts:?}");
    let symmetric: Vec<Vec<u32>> = reduce::symmetry(program)
        .groups
        .into_iter()
        .map(|group| group.nodes)
        .filter(|nodes| nodes.len() < 5)
        .collect();
    if !symmetric.is_empty() {
        let combined = Options {
            count_all: true,
            workers: 2,
            influences,
            symmetric: symmetric.clone(),
            ..Options::default()
        };
        let symmetry_only = Options { count_all: true, symmetric, ..Options::default() };
        let combined = explore_indexed(|| IndexedMachine::new(&machine), &combined, &mut |_| Go::On);
        let symmetry_only =
            explore_indexed(|| IndexedMachine::new(&machine), &symmetry_only, &mut |_| Go::On);
        assert_eq!(results(&combined), results(&full), "{name}: with symmetry");
        assert!(combined.stats.distinct <= symmetry_only.stats.distinct, "{name}: with symmetry");
    }
    totals.checks += 1;
    totals.smaller += usize::from(counts[0].0 < full.stats.distinct);
    totals.full_worlds += full.stats.distinct;
    totals.reduced_worlds += counts[0].0;
}

fn compare_all(folders: &[&str], worlds_max: u64) -> BTreeMap<&'static str, Totals> {
    let mut all: BTreeMap<&str, Totals> = BTreeMap::new();
    for path in folders.iter().copied().flat_map(some_programs) {
        let bounds = [("input", 1), ("timeout", 1), ("drop", 1), ("duplicate", 1), ("deliver", 6)];
        let kinds = [
            ("as they stand", None, &[][..]),
            ("sync", Some("sync"), &bounds[..1]),
            ("async", Some("async"), &bounds[..1]),
            ("flaky", Some("flaky"), &bounds[..3]),
            ("busy", Some("busy"), &bounds[..]),
        ];
        for (name, network, bounds) in kinds {
            for (title, program) in models::under(&path, network, bounds) {
                let check = format!("{}: {title} ({name})", shown(&path));
                compare(&check, &program, worlds_max, all.entry(name).or_default());
                if let Ok(less) = collapse(&program, Collapse::Drops) {
                    let totals = all.entry("without drops").or_default();
                    compare(&format!("{check} without drops"), &less.program, worlds_max, totals);
                }
            }
        }
    }
    all
}

#[test]
fn examples_have_the_same_verdicts() {
    let all = compare_all(&["examples"], effort(1_500, 6_000));
    println!("{all:#?}");
    assert!(all.values().map(|totals| totals.checks).sum::<usize>() >= effort(7, 20), "{all:?}");
    assert!(all.values().map(|totals| totals.found).sum::<usize>() >= effort(7, 20), "{all:?}");
}

#[test]
fn the_suite_has_the_same_verdicts() {
    let all =
        compare_all(&["tests/suite/lang", "tests/suite/net", "tests/suite/peers"], effort(1_000, 3_000));
    println!("{all:#?}");
    assert!(all.values().map(|totals| totals.checks).sum::<usize>() >= effort(30, 100), "{all:?}");
    assert!(all.values().any(|totals| totals.reduced_worlds < totals.full_worlds), "{all:?}");
}

/// Independent pairs of nodes, each with a speaker and a listener.
fn pairs(count: usize) -> String {
    let mut text = String::from("system Pairs {\n  message Word | Echo\n");
    for pair in 0..count {
        text += &format!(
            "  node Speaker{pair} {{
    input Say{pair}
    state said: int = 0
    state heard: int = 0
    on input Say{pair} {{
      said := said + 1
      send Word to Listener{pair}
    }}
    on message Echo {{ heard := heard + 1 }}
  }}
  node Listener{pair} {{
    state heard: int = 0
    on message Word from s: Speaker{pair} {{
      heard := heard + 1
      send Echo to s
    }}
  }}
"
        );
    }
    text + "  invariant at_most: Listener0.heard <= Speaker0.said\n  invariant never: Listener0.heard < 2\n}\n"
}

fn of_pairs(check: &str, por: PorUse) -> CheckReport {
    let options = CheckOptions { por, tests: false, count_all: true, ..CheckOptions::default() };
    let text = format!("{}check \"it\" Pairs {{\n{check}\n}}\n", pairs(3));
    let mut checked = check_text(&text, &options);
    assert!(
        checked.diagnostics.iter().all(|diagnostic| diagnostic.severity != "error"),
        "{:?}",
        checked.diagnostics
    );
    checked.report.checks.remove(0)
}

#[test]
fn steps_of_independent_pairs_are_not_interleaved() {
    for (network, property, verdict) in [
        ("sync", "holds", Verdict::Bounded),
        ("async", "holds", Verdict::Bounded),
        ("async", "violates", Verdict::Violated),
    ] {
        let name = if property == "holds" { "at_most" } else { "never" };
        let check = format!("under {network}\nbound input <= 2 per node\n{property} {name}");
        let (full, reduced) = (of_pairs(&check, PorUse::Off), of_pairs(&check, PorUse::On));
        for report in [&full, &reduced] {
            assert_eq!(report.rows[0].verdict, verdict, "{check}");
            assert_eq!(report.limits, full.limits, "{check}");
        }
        assert!(
            reduced.work.distinct * 10 < full.work.distinct,
            "{check}: {:?} of {:?}",
            reduced.work,
            full.work
        );
        assert!(
            reduced.notes.iter().any(|note| note.contains("the steps of some nodes were postponed")),
            "{:?}",
            reduced.notes
        );
        assert!(reduced.again.contains("--por on"), "{}", reduced.again);
    }
}

#[test]
fn unsound_reductions_are_rejected_with_all_reasons() {
    let check = "under async\nbound input <= 1 per node\nbound packets <= 3\nbound depth <= 9\nholds at_most";
    let text = format!("{}check \"it\" Pairs {{\n{check}\n}}\n", pairs(2));
    let options = CheckOptions { por: PorUse::On, tests: false, ..CheckOptions::default() };
    let refused = check_text(&text, &options).diagnostics;
    assert_eq!(refused.len(), 1, "{refused:?}");
    assert_eq!(refused[0].code, "V0705");
    for reason in ["`bound packets`", "`bound depth`"] {
        assert!(refused[0].message.contains(reason), "{}", refused[0].message);
    }
    let report = of_pairs(check, PorUse::Auto);
    assert!(
        report.notes.iter().any(|note| note.contains("cannot be shown to be sound")),
        "{:?}",
        report.notes
    );
    let crash = text.replace(check, "under crash\nbound crash <= 1\nbound duplicate <= 0\nholds at_most");
    let refused = check_text(&crash, &options).diagnostics;
    assert!(
        refused.iter().any(|diagnostic| diagnostic.message.contains("the rule `crash` changes `down`")),
        "{refused:?}"
    );
}

#[test]
fn other_searches_reject_the_reduction() {
    let fs = Memory::new().with("a.verdi", pairs(2));
    let session = Session::load(&fs, &["a.verdi".into()]);
    for (engine, search) in [
        (EngineKind::Interp, SearchOrder::Bfs),
        (EngineKind::Jit, SearchOrder::Dfs),
        (EngineKind::Jit, SearchOrder::RANDOM),
    ] {
        let options = CheckOptions { por: PorUse::Auto, engine, search, ..CheckOptions::default() };
        let refused = check_all(&session, &options, &mut SilentReporter).expect_err("it cannot be had");
        assert!(refused.to_string().contains("breadth-first search"), "{refused}");
    }
}
