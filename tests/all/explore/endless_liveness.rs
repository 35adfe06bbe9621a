//! A graph with piles proves only liveness properties that hold.

use super::reduced_liveness::first_answer;
use verdi_core::{Expect, Program};
use verdi_explore::{Answer, EndlessGraph, Go, LivenessOutcome, LivenessQuestion, Options, explore_liveness};
use verdi_interp::Interp;
use verdi_machine::{IndexedMachine, Machine};
use verdi_tests::{assert_reached, liveness, models, on_all_cores, root, seeds};

fn search(program: &Program, endless: Option<EndlessGraph<'_>>, worlds_max: Option<u64>) -> LivenessOutcome {
    let machine = Machine::new(Interp::new(program.clone()));
    let question = LivenessQuestion { endless, ..LivenessQuestion::default() };
    let options = Options { worlds_max, visits_all: true, ..Options::default() };
    explore_liveness(&IndexedMachine::new(&machine), question, &options, &mut |_| Go::On)
}

/// Searches with piles after a few exact worlds. No run is claimed, so no larger exact graph follows.
fn search_with_piles(program: &Program, exact_worlds: u64) -> LivenessOutcome {
    let mut program = program.clone();
    for property in program.properties.values_mut() {
        property.expect = Expect::Holds;
    }
    search(&program, Some(EndlessGraph { program: &program, exact_worlds, has_only_piles: true }), None)
}

#[test]
fn piles_hide_no_loop() {
    for (title, program) in models::as_written(&root().join("tests/suite/endless/conditions/loops.verdi")) {
        for (id, answer) in search_with_piles(&program, 1).answers {
            let holds = program.properties[id].expect == Expect::Holds;
            assert_eq!(answer == Answer::NotFound, holds, "{title}: {answer:?}");
        }
    }
}

const COUNTER: &str = "
network dividing extends timed {
  var left: int = 2
  rule lower(n in nodes) when left > 0 { left -= 1 }
  rule divide(n in nodes) when 6 / left == 100 { left := 2 }
}

system Counter(fatal: int) {
  message Step(n: int) | Gift
  node Main {
    input Divide
    state count: int = 0
    state gifts: int = 0
    on start { send Step(1) to self; for _ in 0..10 { send Gift to self } }
    on message Step(n) { count := n; if n < 3 { send Step(n + 1) to self } }
    on message Gift { gifts := min(gifts + 1, 11) }
    on input Divide { assert count != fatal }
  }
  liveness it: PROPERTY
}
";

const ENDS: &str = "eventually Main.count == 3";

fn counter(property: &str, check: &str) -> LivenessOutcome {
    let text = format!("{}check \"it\" {check}", COUNTER.replace("PROPERTY", property));
    search_with_piles(&models::of_text(&text)[0].1, 1)
}

#[test]
fn nothing_is_proved_beyond_a_horizon() {
    assert_eq!(*first_answer(&counter(ENDS, "Counter(9) { under timed }")), Answer::NotFound);

    for (property, check) in [
        (ENDS, "Counter(2) { under timed }"),
        (ENDS, "Counter(9) { under dividing }"),
        (ENDS, "Counter(9) { under timed; constraint Main.count < 2 }"),
        (ENDS, "Counter(9) { under timed; bound depth <= 2 }"),
        (ENDS, "Counter(9) { under timed; clocks(delay: 1s); bound deliver <= 2 }"),
        ("eventually 6 / (Main.count - 2) == 6", "Counter(9) { under timed }"),
    ] {
        assert_ne!(*first_answer(&counter(property, check)), Answer::NotFound, "{property} in {check}");
    }
}

#[test]
fn a_pass_names_its_bounds() {
    assert_eq!(counter(ENDS, "Counter(9) { under timed; bound input <= 1 }").held_back, [0]);
}

#[test]
fn a_pass_knows_whether_it_is_vacuous() {
    let gifts = |count: u32| {
        counter(&format!("Main.gifts == {count} ~> Main.count == 3"), "Counter(9) { under timed }")
    };
    let real = gifts(0);
    assert!(*first_answer(&real) == Answer::NotFound && real.vacuous.is_empty() && real.awaited.len() == 1);

    let vacuous = gifts(12);
    assert!(*first_answer(&vacuous) == Answer::NotFound && vacuous.vacuous.len() == 1);

    // Only a pile has an eleventh gift.
    assert_ne!(*first_answer(&gifts(11)), Answer::NotFound);
}

#[test]
#[ignore = "long"]
fn generated_systems_get_no_wrong_pass() {
    const WORLDS_MAX: u64 = 500;

    let passes = on_all_cores(&seeds(160), |seed| {
        let text = liveness::with_clients(*seed, 2);
        let (_, mut program) = models::of_text(&text).swap_remove(0);
        if let Some(clocks) = program.clocks.as_mut().filter(|it| it.needs_all_instants.is_none()) {
            clocks.memory = Some(verdi_core::Memory { us: 3 * clocks.step, longer: Default::default() });
        }
        let exact = search(&program, None, Some(WORLDS_MAX));
        if exact.stats.distinct > u128::from(WORLDS_MAX) {
            return 0;
        }

        let mut passes = search_with_piles(&program, 8).answers;
        passes.retain(|_, answer| *answer == Answer::NotFound);
        assert!(passes.iter().all(|(id, pass)| exact.answers.get(id) == Some(pass)), "{text}");
        passes.len()
    });
    assert_reached("passes", passes.iter().sum(), 1);
}
