//! Machines as functions of a state and an input.

use super::common::{Checked, check_text};
use verdi_core::reduce::distinguishes_callers;
use verdi_core::{FaultKind, FuncId, Program, Span, Value, verify};
use verdi_diagnostics::{Diagnostic, render};
use verdi_hir::lower::lower_machine;
use verdi_interp::Interp;
use verdi_machine::{Engine, Env, Sequential};

struct NoEnv;
impl Env for NoEnv {}

fn evaluate(program: &Program, func: FuncId) -> Result<Value, (FaultKind, Span, smol_str::SmolStr)> {
    match Interp::new(program.clone()).call(func, &[], &mut NoEnv) {
        Ok(value) => Ok(value.expect("a constant has a value")),
        Err(fault) => Err((fault.kind, fault.span, fault.detail)),
    }
}

/// Lowers the subject of the first check.
fn lower(checked: &Checked) -> Result<Program, Vec<Diagnostic>> {
    let errors: Vec<_> = checked.diagnostics.iter().filter(|found| found.is_error()).cloned().collect();
    assert!(errors.is_empty(), "{}", render::human(&checked.files, &errors, false));
    let check = &checked.program.checks[0];
    lower_machine(&checked.program, &check.subject, &check.subject_text, check.span, &evaluate)
}

fn machine(text: &str) -> Sequential {
    let program = lower(&check_text(text)).expect("a machine");
    verify(&program).expect("verified Core");
    Sequential::new(Interp::new(program)).expect("a first state")
}

const COUNTER: &str = r#"
system Counter(step: int) {
  node Store {
    input Add | Get | Fail
    output Now(n: int)
    state n: int = 0
    on start { n := step }
    on input Add from c { n := n + step; output Now(n) to c }
    on input Get { output Now(n) }
    on input Fail { assert n < 0 }
  }
}
check "it" Counter(step: 2) { under async }
"#;

fn input(tag: u32) -> Value {
    Value::unit(tag)
}

#[test]
fn a_machine_is_a_function() {
    let counter = machine(COUNTER);
    assert!(!distinguishes_callers(counter.program()));
    let after = counter.apply(counter.initial(), 3, input(0)).expect("an answer");
    assert_eq!(after.outputs, [Value::data(0, vec![Value::Int(4)])]);
    assert_eq!(counter.apply(after.state.clone(), 0, input(1)), Ok(after.clone()));
    assert_eq!(counter.apply(counter.initial(), 0, input(0)), Ok(after), "the first state is not changed");
    let fault = counter.apply(counter.initial(), 0, input(2)).expect_err("a fault");
    assert_eq!(fault.kind, FaultKind::Assert);
}

const LOCK: &str = r#"
system Lock {
  node Store {
    input Take | Give
    output Taken | Busy | Given
    state holder: Option<Caller> = None
    state waiting: List<Caller> = []
    on input Take from c {
      if holder is Some(h) { waiting.push(c); output Busy to h } else { holder := Some(c); output Taken to c }
    }
    on input Give from c when holder == Some(c) { holder := None; output Given to c }
  }
}
check "it" Lock { under async }
"#;

#[test]
fn callers_that_make_a_difference_are_told_apart() {
    let lock = machine(LOCK);
    assert!(distinguishes_callers(lock.program()));
    let taken = lock.apply(lock.initial(), 1, input(0)).expect("an answer");
    assert_eq!(taken.outputs, [Value::unit(0)]);
    let given = lock.apply(taken.state.clone(), 2, input(1)).expect("an answer");
    assert_eq!((&given.state, given.outputs.len()), (&taken.state, 0), "no handler takes it");
    let fault = lock.apply(taken.state, 2, input(0)).expect_err("it answers another caller");
    assert_eq!(fault.detail, "an input of caller 2 is answered to caller 1");
}

#[test]
fn a_constructor_for_timed_machines_is_dropped_even_if_no_other_mentions_the_machine() {
    let checked = check_text(
        r#"
transformer solo(S: machine) from async to async {
  type Job = Idle | Busy | Timed(input: S.Input)
  node Server {
    state job: Job = Idle
    on input i {
      if S.timed { job := Timed(i) }
      match job {
        Idle => { job := Busy }
        Busy => { job := Idle }
        Timed(_) => { job := Idle }
      }
    }
  }
}
system Bell { node Door { input Ring; on input Ring { } } }
check "it" solo(Bell) { under async }
"#,
    );
    let program = &checked.program;
    let system = program.system_of(&program.checks[0].subject).expect("the transformer is applied");
    let server = program.systems[system].members.kinds.values().next().expect("a kind");
    let job = server.fields.values().next().expect("a field");
    let verdi_hir::hir::Ty::Data(job, _) = job.ty else { panic!("a job is of a data type") };
    let names: Vec<&str> = program.types[job].ctors.iter().map(|ctor| ctor.name.as_str()).collect();
    assert_eq!(names, ["Idle", "Busy"]);
}
