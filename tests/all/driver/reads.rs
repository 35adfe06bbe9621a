//! `S.reads`, `S.defers` and `may_answer`, compared with what generated machines do.

use std::collections::{BTreeSet, HashSet};
use verdi_diagnostics::render::human;
use verdi_driver::commands::check_all;
use verdi_driver::fs::Memory;
use verdi_driver::options::CheckOptions;
use verdi_driver::prepare::prepare;
use verdi_driver::report::Verdict;
use verdi_driver::{Session, SilentReporter};
use verdi_hir::{Replicated, lower, may_answer};
use verdi_interp::Interp;
use verdi_machine::{Effect, Event, Machine, Model};
use verdi_tests::mutate::Random;
use verdi_tests::{assert_reached, seeds};

/// The patterns and guards of handlers. `c` is the caller.
const HEADS: &[&str] = &[
    "Put(None) from c",
    "Put(Some(_)) from c",
    "Put(Some(true)) from c",
    "Put(None | Some(false)) from c",
    "Put(_) from c when flag",
    "Put(_) from c",
    "Do(Read) from c",
    "Do(Write(_)) from c",
    "Do(Write((true, _))) from c",
    "Do(Read) | Put(None) from c",
    "Do(_) from c when false",
    "Wrap(Boxed(_)) from c",
    "Wrap(Boxed(Read)) from c",
    "i from c when i is Put(None)",
    "i from c when i is Do(_) && !flag",
    "i from c when i is Wrap(Boxed(Write(_)))",
    "i from c when i is Put(Some(_))",
    "_ from c",
];

const BODIES: &[&str] = &[
    "",
    "output Done",
    "output Done to c",
    "if flag { output Done }",
    "flag := !flag",
    "flag := true; output Done",
    "toggle()",
    "answer(c)",
    "waiter := Some(c)",
    "if waiter is Some(other) && other != c { output Done to other }",
];

/// A machine with some handlers: alone in the first check, and replicated in the second.
fn load(handlers: &str) -> Session {
    let text = format!(
        "type Command = Read | Write(pair: (bool, bool))
type Boxed(command: Command)
system M {{
  node Cell {{
    input Put(value: Option<bool>) | Do(command: Command) | Wrap(boxed: Boxed)
    output Done
    state flag: bool = false
    state waiter: Option<Caller> = None
    proc toggle() {{ flag := !flag }}
    proc answer(caller: Caller) {{ output Done to caller }}
    {handlers}
  }}
}}
check \"alone\" M {{ under async; clients 2 }}
check \"replicated\" sessions(M) {{ under async; only Put, Do, Wrap }}"
    );
    let session = Session::load(&Memory::new().with("m.verdi", text), &["m.verdi".into()]);
    assert!(!session.has_errors(), "{}", human(&session.files, &session.diagnostics, false));
    session
}

fn replicated(session: &Session) -> Replicated {
    let system =
        session.program.system_of(&session.program.checks[1].subject).expect("the check has a system");
    Replicated::outermost(&session.program, system).expect("`sessions` runs a machine")
}

/// The positions of the inputs that do something in some reachable state.
#[derive(Default)]
struct Observed {
    changing: BTreeSet<u32>,
    answering: BTreeSet<u32>,
    deferring: BTreeSet<u32>,
}

/// Gives every input to the machine alone, in every reachable state.
fn observe(session: &Session) -> Observed {
    let prepared =
        prepare(session, &session.program.checks[0], &lower::Options::default()).expect("it is lowered");
    let machine = Machine::new(Interp::new(prepared.lowered.program));

    let mut observed = Observed::default();
    let mut seen = HashSet::new();
    let mut worlds = vec![machine.initial().expect("it starts")];
    while let Some(world) = worlds.pop() {
        for choice in machine.choices(&world).enabled {
            let step = machine.step(&world, &choice);
            let Event::Input { caller, body } = &step.ran[0].event else {
                panic!("a machine has only inputs")
            };
            for effect in &step.ran[0].effects {
                let Effect::Output { to, .. } = effect else { continue };
                let is_answer = to.is_none_or(|to| to == *caller);
                let inputs = if is_answer { &mut observed.answering } else { &mut observed.deferring };
                inputs.insert(body.tag());
            }

            let after = step.after.expect("no handler fails");
            if machine.key(&after) != machine.key(&world) {
                observed.changing.insert(body.tag());
            }
            if seen.insert(machine.key(&after)) {
                worlds.push(after);
            }
        }
    }
    observed
}

#[test]
fn generated_machines_do_no_more_than_their_analysis_says() {
    let mut answered_reads = 0;
    let mut deferring_machines = 0;
    for seed in seeds(1_600) {
        let mut random = Random::new(seed);
        let handler = |_| format!("on input {} {{ {} }}\n", random.pick(HEADS), random.pick(BODIES));
        let handlers: String = (0..2 + seed % 6).map(handler).collect();
        let session = load(&handlers);
        let observed = observe(&session);

        let Replicated { machine, apply, defers, .. } = replicated(&session);
        let program = &session.program;
        for read in &program.fns[apply].read_inputs {
            assert!(!observed.changing.contains(read), "input {read} is no read:\n{handlers}");
            assert!(!observed.deferring.contains(read), "input {read} defers:\n{handlers}");
            answered_reads += usize::from(observed.answering.contains(read));
        }
        for &input in &observed.answering {
            assert!(
                may_answer(program, &program.systems[machine].members, input),
                "input {input} answers:\n{handlers}"
            );
        }
        assert!(defers || observed.deferring.is_empty(), "the machine defers:\n{handlers}");
        deferring_machines += usize::from(!observed.deferring.is_empty());
    }
    assert_reached("reads that are answered", answered_reads, 20);
    assert_reached("machines that defer", deferring_machines, 2);
}

#[test]
fn handlers_that_cover_an_input_together_hide_later_ones() {
    let session = load(
        "on input i when i is Put(None) {}\non input Put(Some(_)) | Wrap(Boxed(_)) | Do(Read) {}\non input _ { toggle() }",
    );
    assert_eq!(session.program.fns[replicated(&session).apply].read_inputs, [0, 2]);
}

#[test]
fn a_guard_can_give_the_caller_another_name() {
    let session = load("on input Put(_) from c when Some(c) is Some(same) { output Done to same }");
    let members = &session.program.systems[replicated(&session).machine].members;
    assert_eq!([0, 1].map(|input| may_answer(&session.program, members, input)), [true, false]);
}

#[test]
fn a_check_notices_a_write_that_is_taken_for_a_read() {
    let options = CheckOptions { check: Some("replicated".into()), ..CheckOptions::default() };
    let verdict = |session: &Session| {
        check_all(session, &options, &mut SilentReporter).expect("it is checked").report.checks[0].rows[0]
            .verdict
    };
    let mut session = load("on input Put(Some(true)) { flag := true }");
    assert_ne!(verdict(&session), Verdict::Violated);

    let apply = replicated(&session).apply;
    session.program.fns[apply].read_inputs.push(0);
    assert_eq!(verdict(&session), Verdict::Violated);
}
