//! A leap is exactly its ticks, and a given start is checked without listing the others.

use verdi_core::{Memory, Micros, Program, Value};
use verdi_interp::Interp;
use verdi_machine::{Choice, Machine, Model, Refusal, World};
use verdi_tests::mutate::Random;
use verdi_tests::{models, seeds, timed};

/// One thread is blocked forever, and another holds time after an hour and a second.
const SLEEPER: &str = "system S {
  node A {
    state is_done: bool = false
    state since: Time = now
    on start {
      sleep 1h
      is_done := true
    }
  }
  node B {
    state is_open: bool = false
    on start { await until is_open }
  }
  monitor Steps {
    state count: int = 0
    on step { if count < 7 { count := count + 1 } }
  }
}
";

fn program_of(text: &str) -> Program {
    models::of_text(text).pop().expect("there is a check").1
}

fn sleeper(clauses: &str) -> (Machine, World) {
    let program = program_of(&format!("{SLEEPER}check \"c\" S {{\nunder async\n{clauses}\nholds Steps\n}}"));
    let machine = Machine::new(Interp::new(program));
    let world = machine.initial().expect("it has no fault");
    (machine, world)
}

/// Compares the leaps from a world with single ticks. Returns the length of the longest that is possible.
fn compare_leaps(machine: &Machine, world: &World, place: &str) -> u64 {
    let tick = Choice::ticks(machine.program(), 1);
    let mut ticked = Some(world.clone());
    let mut longest = 0;
    for count in 1..=14 {
        ticked = ticked.and_then(|it| verdi_explore::step(machine, &it, &tick).ok());
        let leapt = verdi_explore::step(machine, world, &Choice::ticks(machine.program(), count)).ok();

        let key = |it: &World| machine.key(it);
        assert_eq!(leapt.as_ref().map(key), ticked.as_ref().map(key), "{place}, {count} ticks");
        longest += u64::from(ticked.is_some());
    }
    longest
}

#[test]
fn a_leap_equals_its_ticks() {
    let mut longest = 0;
    for seed in seeds(60) {
        let mut random = Random::new(seed);
        let mut program = program_of(&timed::write(seed).text);
        let clocks = program.clocks.as_mut().expect("it has clocks");
        // With a finer tick, there are ticks to skip between two limits.
        clocks.step /= 5;
        if random.below(4) == 0 {
            clocks.memory = Some(Memory { us: 8 * clocks.step, longer: Default::default() });
        }

        let machine = Machine::new(Interp::new(program));
        let mut world = machine.initial().expect("it has no fault");
        for depth in 0..16 {
            let ticks = compare_leaps(&machine, &world, &format!("seed {seed}, depth {depth}"));
            longest = longest.max(ticks);

            let mut choices = machine.choices(&world).enabled;
            choices.extend((ticks > 0).then(|| Choice::ticks(machine.program(), ticks)));
            let Some(choice) = random.of(&choices) else { break };
            assert!(machine.is_enabled(&world, choice), "seed {seed}, depth {depth}");
            let Ok(after) = verdi_explore::step(&machine, &world, choice) else { break };
            world = after;
        }
    }
    assert!(longest >= 5);
}

#[test]
fn monitors_bounds_and_constraints_see_each_tick() {
    for (clause, longest) in [("", 14), ("bound tick <= 11", 11), ("constraint A.now - A.since != 10s", 10)] {
        let (machine, world) = sleeper(&format!("clocks(late: 1s)\n{clause}"));
        assert_eq!(compare_leaps(&machine, &world, clause), longest);
    }

    let (machine, world) = sleeper("clocks(late: 1s)\nbound tick <= 11");
    let refusal = machine.try_step(&world, &Choice::ticks(machine.program(), 12)).err();
    assert!(matches!(refusal, Some(Refusal::HeldBack(bounds)) if bounds.len() == 1));
}

#[test]
fn billions_of_ticks_and_starts_are_not_listed() {
    let (machine, world) = sleeper("clocks(tick: 2us, skew: 1h, late: 1s)");
    let program = machine.program();
    let rule = program.start.expect("the start sets the clocks");
    let first = machine.enabled_like(&world, &Choice { rule, args: Vec::new() }).remove(0);
    let (time, _) = first.chosen(program).next().expect("it has offsets");
    let start = |offsets: &[i64]| Choice {
        rule,
        args: offsets.iter().map(|us| Choice::typed(time, Micros::exact(*us).into())).collect(),
    };

    let invalid: [&[i64]; 6] = [&[0], &[0, 0, 0], &[0, 1], &[0, -2], &[2, 2], &[3_600_000_002, 0]];
    for offsets in invalid {
        assert_eq!(machine.try_step(&world, &start(offsets)).err(), Some(Refusal::Disabled), "{offsets:?}");
    }

    let (_, world) = machine.try_step(&world, &start(&[0, 3_600_000_000])).expect("the skew allows it");
    let (_, after) = machine.try_step(&world, &Choice::ticks(program, 1_800_500_000)).expect("time passes");
    assert_eq!(machine.clock(&after, 1), Some(7_201_000_000));
    assert!(!machine.is_enabled(&world, &Choice::ticks(program, 1_800_500_001)));
}

#[test]
fn malformed_leaps_are_refused() {
    let (machine, world) = sleeper("clocks");
    let program = machine.program();
    let int = |count: i64| Choice::typed(program.special.int, Value::Int(count));
    let truth = Choice::typed(program.special.bool, Value::Bool(true));

    for args in [vec![int(0)], vec![int(-3)], vec![int(i64::MAX)], vec![int(2), int(2)], vec![truth]] {
        let leap = Choice { args, ..Choice::ticks(program, 1) };
        assert_eq!(machine.try_step(&world, &leap).err(), Some(Refusal::Disabled), "{leap:?}");
        assert!(machine.step(&world, &leap).after.is_err(), "{leap:?}");
    }
}

#[test]
fn a_leap_finds_the_one_tick_in_which_a_comparison_differs() {
    let (machine, world) = sleeper("clocks(tick: 1us, late: 1s)\nconstraint A.now - A.since != 10min");
    let is_enabled = |count| machine.is_enabled(&world, &Choice::ticks(machine.program(), count));
    assert_eq!([600_000_000, 600_000_001, 2_000_000_000].map(is_enabled), [true, false, false]);
}

#[test]
fn a_leap_skips_the_ticks_in_which_a_sort_has_the_same_order() {
    let median = "[A.since + 20min, A.now, A.since + 10min].sorted()[1]";
    let (machine, world) =
        sleeper(&format!("clocks(tick: 1us, late: 1s)\nconstraint {median} - A.since != 15min"));
    let is_enabled = |count| machine.is_enabled(&world, &Choice::ticks(machine.program(), count));
    assert_eq!([900_000_000, 900_000_001, 2_000_000_000].map(is_enabled), [true, false, false]);
}
