//! What the bounds on the rules of a network are called, and what they do to time.

use smol_str::{SmolStr, format_smolstr};
use verdi_core::{Bound, Fire, Program};

/// The name by which `--bound` replaces a bound, such as `drop` or `crash Db`.
pub(crate) fn bound_name(program: &Program, bound: &Bound) -> SmolStr {
    let rule = &program.network.rules[bound.rule].name;
    bound.only.as_ref().map_or_else(|| rule.clone(), |only| format_smolstr!("{rule} {}", only.name))
}

/// The argument of `clocks` that makes time wait for the steps that a bound forbids, if there is one.
pub(super) fn limit_that_waits_for(program: &Program, bound: &Bound) -> Option<&'static str> {
    let clocks = program.clocks.as_ref()?;
    let late = clocks.late.is_some() && program.fires(bound.rule, |it| matches!(it, Fire::Timeout { .. }));
    let delay = clocks.delay.is_some() && program.fires(bound.rule, |it| matches!(it, Fire::Deliver(_)));
    late.then_some("late").or(delay.then_some("delay"))
}
