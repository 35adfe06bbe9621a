//! Which events the rules of a network cause, and what their bounds are called.

use smol_str::{SmolStr, format_smolstr};
use verdi_core::{Bound, Fire, Program, RuleId};

/// Whether the body of a rule causes an event for which `is_match` is true.
pub(crate) fn fires(program: &Program, rule: RuleId, is_match: fn(&Fire) -> bool) -> bool {
    program.functions[program.network.rules[rule].body].body.fires().any(is_match)
}

/// The name by which `--bound` replaces a bound, such as `drop` or `crash Db`.
pub(crate) fn bound_name(program: &Program, bound: &Bound) -> SmolStr {
    let rule = &program.network.rules[bound.rule].name;
    bound.only.as_ref().map_or_else(|| rule.clone(), |only| format_smolstr!("{rule} {}", only.name))
}
