//! The steps that can be put off beyond a tick or a slip.
//!
//! A tick is a loud step that depends on no other. It advances clocks and countdowns, so a step can change
//! places with it if the step reads no clock and starts no countdown. To end the countdown of a wait has the
//! same effect before and after a tick.
//!
//! With clocks, no timeout is quiet, because the guard of its rule reads the countdowns of its node.

use super::touches::{Touches, field_bit};
use verdi_core::reduce::Reason;
use verdi_core::{FieldRole, Kind, Program};

/// Checks that no step has to be taken before time can pass.
///
/// # Errors
/// The clocks have deadlines. A tick then depends on the steps of many threads, and even on drops.
pub(super) fn check_no_deadlines(program: &Program) -> Result<(), Reason> {
    let Some(clocks) = &program.clocks else { return Ok(()) };
    let refuse = |text: &str| Err(Reason { span: clocks.span, text: text.to_owned() });
    if clocks.delay.is_some() {
        return refuse("`delay` limits how long a delivery can be put off");
    }
    if clocks.late.is_some() {
        return refuse("`late` limits how long a thread can be put off");
    }
    Ok(())
}

/// Whether some code may read the clock, or set the countdown of a declared timer.
///
/// The state after a step does not tell: to restart a timer changes nothing until a tick has come between.
pub(super) fn uses_time(kind: &Kind, code: Touches) -> bool {
    let bit = |role: FieldRole| kind.own_field(role).map_or(0, field_bit);
    let reads_clock = code.reads & bit(FieldRole::Clock) != 0;
    let sets_countdown = code.writes & bit(FieldRole::Countdowns) != 0;
    reads_clock || sets_countdown
}
