//! What the bounds on the rules of a network are called.

use smol_str::{SmolStr, format_smolstr};
use verdi_core::{Bound, Program};

/// The name by which `--bound` replaces a bound, such as `drop` or `crash Db`.
pub(crate) fn bound_name(program: &Program, bound: &Bound) -> SmolStr {
    let rule = &program.network.rules[bound.rule].name;
    bound.only.as_ref().map_or_else(|| rule.clone(), |only| format_smolstr!("{rule} {}", only.name))
}
