//! The limit on the number of initial worlds.

use crate::Error;
use crate::numbers::grouped;
use std::sync::Arc;
use verdi_core::Program;
use verdi_diagnostics::{Diagnostic, codes};
use verdi_hir::hir;
use verdi_interp::Interp;
use verdi_machine::{Budget, Machine, TooManyFirstWorlds};

/// Refuses a program whose first worlds are too many to list.
pub(super) fn limit_first_worlds(
    program: &Arc<Program>,
    check: &hir::Check,
    budget: &Budget,
) -> Result<(), Error> {
    match budget.spend(|| Machine::new(Interp::new(Arc::clone(program))).limit_first_worlds()) {
        Ok(Err(found)) => Err(too_many_first_worlds(found, check).into()),
        Ok(Ok(())) | Err(_) => Ok(()),
    }
}

fn too_many_first_worlds(found: TooManyFirstWorlds, check: &hir::Check) -> Diagnostic {
    let message = format!("this check has at least {} initial worlds", grouped(found.count));
    Diagnostic::error(codes::V0708, found.span, message)
        .label(found.cause)
        .also(check.span, "in this check")
        .note(format!("there must be fewer than {}", grouped(TooManyFirstWorlds::LIMIT as u64)))
        .note("choose among fewer values, or use fewer nodes; with `clocks`, make `tick` longer or `skew` shorter")
}
