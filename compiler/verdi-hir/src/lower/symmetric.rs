//! `symmetric K`: whether the nodes of a kind are really interchangeable.

use verdi_core::{Program, reduce};
use verdi_diagnostics::{Diagnostic, codes};

/// The most places that a report shows.
const SHOWN_MAX: usize = 4;

/// Refuses a program that can distinguish `symmetric` nodes.
pub(super) fn refuse(program: &Program) -> Result<(), Vec<Diagnostic>> {
    if program.symmetric.is_empty() {
        return Ok(());
    }
    let symmetry = reduce::symmetry(program);
    let refusals: Vec<_> = symmetry
        .unsound(program)
        .into_iter()
        .map(|(refused, span)| {
            let name = &program.kinds[refused.kind].name;
            let message = format!("the nodes of `{name}` are not interchangeable here");
            let mut error =
                Diagnostic::error(codes::V0727, span, message).label("declared as interchangeable here");
            for why in refused.reasons.iter().take(SHOWN_MAX) {
                error = error.also(why.span, why.text.clone());
            }
            error
        })
        .collect();
    if refusals.is_empty() { Ok(()) } else { Err(refusals) }
}
