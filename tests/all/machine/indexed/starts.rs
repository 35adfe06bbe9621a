//! The first worlds, which the indexed model lists as a product where it can.

use super::walk::Walk;
use verdi_interp::Interp;
use verdi_machine::Machine;
use verdi_tests::models;

const DICE: &str = r#"
  system Dice(limit: int) {
    message Roll(n: int)
    node Player[2] {
      state began: Time = now
      on start {
        choose sides in 1..3
        choose roll in 0..sides
        assert roll < limit
        send Roll(roll) to Table
      }
    }
    node Table { on message Roll(_) {} }
    invariant fine: true
  }
  check "product" Dice(limit: 2) { under async; clocks(tick: 1s); holds fine }
  check "fault" Dice(limit: 1) { under async; clocks(tick: 1s); holds fine }
  check "skew" Dice(limit: 2) { under async; clocks(tick: 1s, skew: 1s); holds fine }"#;

#[test]
fn first_worlds_are_those_of_the_machine() {
    for (title, program) in models::of_text(DICE) {
        let machine = Machine::new(Interp::new(program));
        assert_eq!(Walk::new(&machine, title).visit(1), 1);
    }
}
