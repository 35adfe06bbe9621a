//! Random runs. They take the steps of the machine, find the bugs of the examples, and do not depend on the number of
//! workers.

use super::{Subject, Tally};
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Instant;
use verdi_core::{Expect, Program, PropertyId, PropertyKind};
use verdi_explore::{
    Answer, Coverage, Go, Options, Outcome, Sampler, SamplingOptions, StepOutcome, StopReason, Strategy,
    replay,
};
use verdi_interp::Interp;
use verdi_machine::{Budget, Choice, Fired, IndexedMachine, IndexedModel, Machine, Model, Refusal};
use verdi_search::{EngineKind, Searcher};
use verdi_tests::{models, programs, shard_by, shown};

pub(super) const STEPS: &str = "sampled beyond the first worlds";

const STRATEGIES: [Strategy; 2] = [Strategy::Bursts, Strategy::Uniform];

fn machine(program: Program) -> Machine {
    Machine::new(Interp::new(program))
}

fn sample(machine: &Machine, sampling: &SamplingOptions, options: &Options) -> Outcome {
    Searcher::new(&Arc::new(machine.program().clone())).sample(
        EngineKind::Interp,
        sampling,
        options,
        &mut |_| Go::On,
    )
}

/// Whether all parts of a property hold in the sampler's world.
fn holds(model: &IndexedMachine<'_>, property: PropertyId, sampler: &Sampler<'_>) -> Result<bool, ()> {
    let predicates = model.shape().predicates.iter().zip(0..);
    for (_, id) in predicates.filter(|(predicate, _)| predicate.property == Some(property)) {
        match model.evaluate(id, sampler.world()) {
            Ok(true) => {}
            Ok(false) => return Ok(false),
            Err(_) => return Err(()),
        }
    }
    Ok(true)
}

/// Takes the same random steps with the sampler and the machine, and compares both in every world. Returns the number of
/// worlds.
fn compare_steps(place: &str, machine: &Machine, runs: u64, steps: usize) -> usize {
    let model = IndexedMachine::new(machine);
    let Ok(mut sampler) = Sampler::new(&model) else { return 0 };
    let mut worlds = 0;
    for run in 0..runs {
        sampler.restart();
        let mut world = machine.initial().expect("the sampler has an initial world");
        let mut draws = run.wrapping_mul(0x9e37_79b9_7f4a_7c15) | 1;
        for _ in 0..steps {
            worlds += 1;
            assert_eq!(*sampler.world(), model.world_to_ids(&world), "{place}: the world");
            for (property, kind) in machine.properties().into_iter().enumerate() {
                let property = PropertyId::from_u32(property as u32);
                if matches!(kind, PropertyKind::Invariant | PropertyKind::Reach) {
                    let expected = machine.holds(property, &world).map_err(|_| ());
                    assert_eq!(holds(&model, property, &sampler), expected, "{place}: {property:?}");
                }
            }
            sampler.find_enabled();
            let choices = machine.choices(&world);
            assert_eq!(sampler.faults().len(), choices.faults.len(), "{place}: faults");
            let mut enabled: Vec<Choice> =
                sampler.enabled().iter().map(|candidate| model.choice(candidate.choice)).collect();
            let mut expected = choices.enabled;
            enabled.sort();
            expected.sort();
            assert_eq!(enabled, expected, "{place}: enabled choices");
            if expected.is_empty() {
                break;
            }
            draws = draws.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
            let choice = &expected[(draws >> 33) as usize % expected.len()];
            let at = sampler.enabled().iter().position(|candidate| model.choice(candidate.choice) == *choice);
            match (sampler.take(at.expect("it is enabled")), machine.fire(&world, choice)) {
                (StepOutcome::Moved(_), Fired::World(next)) => world = next,
                (StepOutcome::TooManyPackets, Fired::TooManyPackets) => {}
                (StepOutcome::Fault(one), Fired::Fault(other)) => assert_eq!(one, other, "{place}"),
                (sampled, fired) => {
                    panic!("{place}: {choice:?} leads to {sampled:?}, but in the machine to {fired:?}")
                }
            }
        }
    }
    worlds
}

/// The sampler takes the steps of the machine, and the results of runs do not depend on the number of workers.
pub(super) fn compare(subject: &Subject, tally: &mut Tally) {
    let Subject { place, whole, reference, .. } = subject;
    let machine = machine(whole.clone());
    tally.count(STEPS, compare_steps(place, &machine, 4, 30) > 4);
    let strategy = STRATEGIES[reference.stats.visited() as usize % STRATEGIES.len()];
    let sampling = SamplingOptions { strategy, runs: 40, steps: 40 };
    let [alone, together] = [1, 2].map(|workers| {
        let Outcome { answers, coverage, stats, fault } =
            sample(&machine, &sampling, &Options { seed: 3, workers, ..Options::default() });
        (answers, coverage, fault, stats.runs, stats.transitions, stats.levels)
    });
    assert_eq!(alone, together, "{place}: {strategy:?}");
}

/// The checks of the examples that expect violated invariants, with these invariants. Those with clocks are left out, because
/// a random run may use up their bound on ticks before anything else happens.
fn bugs() -> Vec<(String, Machine, Vec<PropertyId>)> {
    let mut found = Vec::new();
    for path in programs("examples").into_iter().filter(|path| shown(path).ends_with("_bug.verdi")) {
        for (title, program) in models::of(&path) {
            let violated = program.properties.iter().filter(|(_, property)| {
                property.kind == PropertyKind::Invariant && property.expect == Expect::Violates
            });
            let violated: Vec<PropertyId> = violated.map(|(id, _)| id).collect();
            if !violated.is_empty() && program.clocks.is_none() {
                found.push((format!("{}: {title}", shown(&path)), machine(program), violated));
            }
        }
    }
    found
}

/// All other properties.
fn others(machine: &Machine, properties: &[PropertyId]) -> Vec<PropertyId> {
    machine.program().properties.keys().filter(|property| !properties.contains(property)).collect()
}

#[test]
fn every_strategy_finds_the_bugs_of_the_examples() {
    let bugs = bugs();
    assert!(bugs.len() >= 5, "only {} bugs", bugs.len());
    let mut missed = Vec::new();
    for (place, machine, violated) in &bugs {
        for strategy in STRATEGIES {
            let sampling = SamplingOptions { strategy, runs: 40_000, steps: 60 };
            let options = Options { seed: 1, background: others(machine, violated), ..Options::default() };
            let outcome = sample(machine, &sampling, &options);
            assert!(outcome.stats.runs < 20_000, "{place}: {strategy:?}: {:?}", outcome.stats);
            for property in violated {
                let Answer::Found(run) = &outcome.answers[property.as_u32() as usize] else {
                    missed.push(format!("{place}: {strategy:?}, {:?}", outcome.stats));
                    continue;
                };
                let worlds = replay(machine, &run.choices).expect("it can be replayed");
                let last = worlds.last().expect("there is a last world");
                assert_eq!(machine.holds(*property, last), Ok(false), "{place}: {strategy:?}");
            }
        }
    }
    assert!(missed.is_empty(), "not found: {missed:#?}");
}

fn lock_server() -> Machine {
    let path = verdi_tests::root().join("examples/lock_server.verdi");
    machine(models::of(&path).into_iter().next().expect("it has a check").1)
}

/// The machine of the only check in a text.
fn check(text: &str) -> Machine {
    machine(models::of_text(text).remove(0).1)
}

/// A system that accepts every input in every world, with a check of it.
fn counter(check_items: &str) -> Machine {
    check(&format!(
        "system Count {{
  node Counter {{
    input Up
    state n: int = 0
    on input Up {{ n := n + 1 }}
  }}
}}
check \"it\" Count {{
  under async
  {check_items}
}}
"
    ))
}

fn is_found(answer: &Answer) -> bool {
    matches!(answer, Answer::Found(_))
}

#[test]
fn all_runs_are_made_and_counted() {
    let machine = counter("reaches never: Counter.n < 0");
    for strategy in STRATEGIES {
        let outcome =
            sample(&machine, &SamplingOptions { strategy, runs: 7, steps: 20 }, &Options::default());
        assert_eq!(outcome.coverage, Coverage::Sampled);
        assert!(!outcome.answers.iter().any(is_found), "{:?}", outcome.answers);
        let stats = outcome.stats;
        let steps = if strategy == Strategy::Uniform { 7 * 20..=7 * 20 } else { 7 * 6..=7 * 20 };
        assert!(stats.runs == 7 && steps.contains(&stats.transitions) && stats.levels <= 21, "{stats:?}");
        assert_eq!((stats.distinct, stats.queue), (0, 0));
    }
}

#[test]
fn without_runs_only_the_initial_world_is_checked() {
    let machine = counter("reaches start: Counter.n == 0\n  reaches next: Counter.n == 1");
    for strategy in STRATEGIES {
        let outcome =
            sample(&machine, &SamplingOptions { strategy, runs: 0, steps: 20 }, &Options::default());
        assert_eq!(
            (outcome.coverage, outcome.stats.runs, outcome.stats.transitions),
            (Coverage::Sampled, 0, 0)
        );
        let kinds = machine.properties().into_iter().zip(&outcome.answers);
        let reached: Vec<bool> = kinds
            .filter(|(kind, _)| *kind == PropertyKind::Reach)
            .map(|(_, answer)| is_found(answer))
            .collect();
        assert_eq!(reached, [true, false]);
    }
}

#[test]
fn a_bound_on_depth_ends_runs() {
    let machine = counter("bound depth <= 5\n  reaches never: Counter.n < 0");
    for strategy in STRATEGIES {
        let sampling = SamplingOptions { strategy, runs: 4, steps: 1000 };
        assert_eq!(sample(&machine, &sampling, &Options::default()).stats.transitions, 4 * 5);
    }
}

#[test]
fn runs_end_when_all_properties_are_answered_unless_all_are_counted() {
    let machine = counter("reaches three: Counter.n == 3");
    let reached = machine.program().properties.iter().filter(|(_, it)| it.kind == PropertyKind::Reach);
    let background = others(&machine, &reached.map(|(id, _)| id).collect::<Vec<_>>());
    for strategy in STRATEGIES {
        let sampling = SamplingOptions { strategy, runs: 1000, steps: 18 };
        let options = Options { background: background.clone(), ..Options::default() };
        let outcome = sample(&machine, &sampling, &options);
        assert_eq!((outcome.coverage, outcome.stats.runs), (Coverage::Decided, 1));
        let outcome = sample(&machine, &sampling, &Options { count_all: true, ..options });
        assert_eq!((outcome.coverage, outcome.stats.runs), (Coverage::Sampled, 1000));
    }
}

#[test]
fn a_step_that_leads_nowhere_is_replaced_by_another() {
    let machine = check(
        "system Traps {
  message Note
  node Sink { on message Note {} }
  node One {
    input Stay | Flip | Fill | Fail
    state is_up: bool = false
    on input Stay {}
    on input Flip { is_up := !is_up }
    on input Fill { send Note to Sink }
    on input Fail { assert false }
  }
}
check \"it\" Traps {
  under async
  bound packets <= 0
  holds no_fault
}
",
    );
    let no_fault = machine.properties().iter().position(|kind| *kind == PropertyKind::NoFault);
    for strategy in STRATEGIES {
        let sampling = SamplingOptions { strategy, runs: 10, steps: 5 };
        let outcome = sample(&machine, &sampling, &Options { count_all: true, ..Options::default() });
        assert_eq!(outcome.stats.transitions, 10 * 5, "{strategy:?}");
        let Answer::Found(run) = &outcome.answers[no_fault.expect("the check has the property")] else {
            panic!("{strategy:?}: no fault is found");
        };
        let stopped = machine.replay(&run.choices).expect_err("the last step faults");
        assert!(matches!(stopped.why, Refusal::Faulted(_)) && stopped.at + 1 == run.choices.len());
    }
}

#[test]
fn runs_differ_from_each_other() {
    let goals: String = (0..100).map(|n| format!("  reaches at_{n}: One.at == {n}\n")).collect();
    let machine = check(&format!(
        "system Jumps {{
  node One {{
    input Jump(n: int)
    state at: int = 0
    on input Jump(n) {{ at := n }}
  }}
}}
check \"it\" Jumps {{
  under async
  domain Jump.n = 0..100
{goals}}}
"
    ));
    for strategy in STRATEGIES {
        let reached = |runs| {
            let outcome =
                sample(&machine, &SamplingOptions { strategy, runs, steps: 50 }, &Options::default());
            outcome.answers.iter().filter(|answer| is_found(answer)).count()
        };
        assert!(reached(1) <= 51, "{strategy:?}: 50 steps reach more than 51 worlds");
        assert!(reached(50) > 90, "{strategy:?}: only {} worlds are reached", reached(50));
    }
}

#[test]
fn deadlocks_are_found_after_different_numbers_of_steps() {
    let machine = check(
        "system Stairs {
  node Walker {
    input Up | Back
    state at: int = 0
    on input Up when at < 4 { at := at + 1 }
    on input Back when at < 4 { at := 0 }
  }
}
check \"it\" Stairs {
  under async
  deadlock free
}
",
    );
    let deadlock = machine.properties().iter().position(|kind| *kind == PropertyKind::NoDeadlock);
    for strategy in shard_by(STRATEGIES, |strategy| format!("{strategy:?}")) {
        let mut lengths = BTreeSet::new();
        for seed in 0..20 {
            let sampling = SamplingOptions { strategy, runs: 1000, steps: 200 };
            let outcome = sample(&machine, &sampling, &Options { seed, ..Options::default() });
            let Answer::Found(run) = &outcome.answers[deadlock.expect("the check has the property")] else {
                panic!("{strategy:?}: seed {seed} finds no deadlock");
            };
            let worlds = replay(&machine, &run.choices).expect("it can be replayed");
            let last = worlds.last().expect("there is a last world");
            assert!(machine.is_dead(last, &machine.choices(last)), "{strategy:?}: seed {seed}");
            lengths.insert(run.choices.len());
        }
        assert!(lengths.len() > 3, "{strategy:?}: {lengths:?}");
    }
}

#[test]
fn seeds_lead_to_different_runs() {
    let (_, machine, violated) = bugs().remove(0);
    let property = violated[0].as_u32() as usize;
    for strategy in STRATEGIES {
        let sampling = SamplingOptions { strategy, runs: 40_000, steps: 60 };
        let answers = (0..6).map(|seed| {
            let background = others(&machine, &violated);
            let outcome = sample(&machine, &sampling, &Options { seed, background, ..Options::default() });
            outcome.answers[property].clone()
        });
        let mut answers: Vec<Answer> = answers.collect();
        answers.dedup();
        assert!(answers.len() > 1, "{strategy:?}: {answers:?}");
    }
}

#[test]
fn time_and_stop_requests_end_the_runs() {
    let machine = lock_server();
    let program = Arc::new(machine.program().clone());
    let sampling = SamplingOptions { strategy: Strategy::Bursts, runs: u64::MAX, steps: u64::MAX };
    for workers in [1, 2] {
        let options = Options { workers, count_all: true, ..Options::default() };
        let short = Options {
            budget: Budget { until: Some(Instant::now()), ..Budget::default() },
            ..options.clone()
        };
        assert_eq!(sample(&machine, &sampling, &short).coverage, Coverage::Stopped(StopReason::Time));
        let stopped = Searcher::new(&program).sample(EngineKind::Interp, &sampling, &options, &mut |stats| {
            assert!(stats.transitions > 0 || stats.runs == 0);
            Go::Stop
        });
        assert_eq!(stopped.coverage, Coverage::Stopped(StopReason::Interrupted));
    }
}

#[test]
fn emptying_the_caches_changes_nothing() {
    let (_, machine, violated) = bugs().remove(0);
    let sampling = SamplingOptions { strategy: Strategy::Bursts, runs: 200, steps: 60 };
    let [ample, little, shared] =
        [(None, 1), (Some(1), 1), (Some(100_000), 2)].map(|(memory_max, workers)| {
            let background = others(&machine, &violated);
            let options = Options { memory_max, workers, background, count_all: true, ..Options::default() };
            let Outcome { answers, coverage, stats, .. } = sample(&machine, &sampling, &options);
            (answers, coverage, stats.runs, stats.transitions)
        });

    assert_eq!((&ample.1, ample.2), (&Coverage::Sampled, 200));
    assert_eq!([&little, &shared], [&ample; 2]);
}
