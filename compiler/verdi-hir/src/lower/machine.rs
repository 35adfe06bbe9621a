//! Machines: systems of one node that sends nothing, which are functions from state to state.

use super::inputs::Inputs;
use super::{Evaluate, Lowering};
use crate::hir::{self, Subject};
use smol_str::SmolStr;
use verdi_core::reduce::not_a_machine;
use verdi_core::{self as core, Span};
use verdi_diagnostics::{Diagnostic, codes};

/// Lowers a machine. The program has no network, rules, properties and inputs. `name` is the text of the subject, at
/// `span`.
///
/// # Errors
/// If an argument is not allowed, or the system is not a machine.
///
/// # Panics
/// If the program has errors.
pub fn lower_machine(
    program: &hir::Program,
    subject: &Subject,
    name: &SmolStr,
    span: Span,
    evaluate: Evaluate<'_>,
) -> Result<core::Program, Vec<Diagnostic>> {
    let mut lowering = Lowering::new(program, subject, name, evaluate)?;
    if lowering.core.nodes.len() != 1 {
        let (kinds, nodes) = (lowering.core.kinds.len(), lowering.core.nodes.len());
        let also = lowering.members().kinds.values().map(|kind| kind.span);
        let mut report = not_a_machine_error(span, name).label(match kinds {
            1 => format!("it has {nodes} nodes"),
            _ => format!("it has {kinds} kinds of nodes"),
        });
        for place in also {
            report = report.also(place, "declared here");
        }
        return Err(vec![report]);
    }
    let inputs = Inputs::new(vec![Vec::new(); lowering.members().inputs.len()], 0);
    lowering.define_kinds(&inputs);
    if let Some(place) = lowering.time.without_clocks {
        let report = not_a_machine_error(span, name).label("its answers depend on the time");
        return Err(vec![report.also(place, "this reads a clock")]);
    }
    let core = lowering.finish()?;
    let reasons = not_a_machine(&core);
    if reasons.is_empty() {
        return Ok(core);
    }
    let report = not_a_machine_error(span, name).label("it is not a pure function of its state and an input");
    Err(vec![reasons.into_iter().fold(report, |report, reason| report.also(reason.span, reason.text))])
}

fn not_a_machine_error(span: Span, name: &str) -> Diagnostic {
    Diagnostic::error(codes::V0740, span, format!("`{name}` is not a machine"))
        .note("a machine is a system of one node that sends nothing and uses no timers")
}
