//! A graph with piles proves only liveness properties that hold.

use verdi_core::{Expect, Program};
use verdi_explore::{
    Answer, Go, LivenessOutcome, LivenessQuestion, Options, explore_liveness, prove_with_piles,
};
use verdi_interp::Interp;
use verdi_machine::{IndexedMachine, Machine};
use verdi_tests::{assert_reached, liveness, models, on_all_cores, root, seeds};

/// Searches with piles after a few exact worlds. The outcome has only passes.
fn search_with_piles(program: &Program, exact_worlds: u64) -> LivenessOutcome {
    let machine = Machine::new(Interp::new(program.clone()));
    let model = IndexedMachine::new(&machine);
    let question = (LivenessQuestion::default(), exact_worlds);
    prove_with_piles(&model, program, question, &Options::default(), &mut |_| Go::On).unwrap_or_default()
}

fn passes(outcome: &LivenessOutcome) -> bool {
    outcome.answers.values().eq([&Answer::NotFound])
}

#[test]
fn piles_hide_no_loop() {
    for (title, program) in models::as_written(&root().join("tests/suite/endless/conditions/loops.verdi")) {
        let answers = search_with_piles(&program, 1).answers;
        for (id, property) in program.properties.iter().filter(|(_, property)| property.kind.is_live()) {
            assert_eq!(answers.contains_key(&id), property.expect == Expect::Holds, "{title}");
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
    assert!(passes(&counter(ENDS, "Counter(9) { under timed }")));
    assert!(passes(&counter("Main.count == 0 ~> 6 / (Main.count - 3) == -6", "Counter(9) { under timed }")));

    for (property, check) in [
        (ENDS, "Counter(2) { under timed }"),
        (ENDS, "Counter(9) { under dividing }"),
        (ENDS, "Counter(9) { under timed; constraint Main.count < 2 }"),
        (ENDS, "Counter(9) { under timed; bound depth <= 2 }"),
        (ENDS, "Counter(9) { under timed; clocks(delay: 1s); bound deliver <= 2 }"),
        ("eventually 6 / (Main.count - 2) == 6", "Counter(9) { under timed }"),
        ("Main.count == 0 ~> 6 / (Main.count - 2) == 6", "Counter(9) { under timed }"),
    ] {
        assert!(!passes(&counter(property, check)), "{property} in {check}");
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
    assert!(passes(&real) && real.vacuous.is_empty() && real.awaited.len() == 1);

    let vacuous = gifts(12);
    assert!(passes(&vacuous) && vacuous.vacuous.len() == 1);

    // Only a pile has an eleventh gift.
    assert!(!passes(&gifts(11)));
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
        let machine = Machine::new(Interp::new(program.clone()));
        let options = Options { worlds_max: Some(WORLDS_MAX), ..Options::default() };
        let exact = explore_liveness(
            &IndexedMachine::new(&machine),
            LivenessQuestion::default(),
            &options,
            &mut |_| Go::On,
        );
        if exact.stats.distinct > u128::from(WORLDS_MAX) {
            return 0;
        }

        let passes = search_with_piles(&program, 8).answers;
        assert!(passes.iter().all(|(id, pass)| exact.answers.get(id) == Some(pass)), "{text}");
        passes.len()
    });
    assert_reached("passes", passes.iter().sum(), 1);
}
