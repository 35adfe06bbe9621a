//! The handlers of requests that nobody sends are not compiled.

use verdi_core::Value;
use verdi_jit::Jit;
use verdi_machine::Env;
use verdi_tests::models;

const DOOR: &str = "system House {
  node Door { on call Knock: int { 1 }; on call Ring: int { 2 } }
  node Guest { state got: int = 0; on start { got := await Door.Knock } }
  invariant small: Guest.got < 2
}
check \"visit\" House { under async; holds small }";

struct Nothing;

impl Env for Nothing {}

#[test]
fn an_unused_request_is_left_to_the_interpreter() {
    let (_, program) = models::of_text(DOOR).remove(0);
    let handler = program.kind_of(0).on_message.unwrap();
    let (_, messages) = program.types.as_data(program.special.message).unwrap();
    let jit = Jit::new(program.clone());

    let runs_natively = |name: &str| {
        let tag = messages.ctors.iter().position(|ctor| ctor.name == name).unwrap();
        let args = [Value::Node(1), Value::data(tag as u32, vec![Value::none()])];
        jit.call_natively(handler, &args, &mut Nothing).is_some()
    };
    assert_eq!(["Knock", "Ring"].map(runs_natively), [true, false]);
}
