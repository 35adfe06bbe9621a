//! Systems without a network, for code that runs on real ones.

use super::inputs::Inputs;
use super::{Evaluate, Lowering};
use crate::hir::{self, Subject};
use smol_str::SmolStr;
use verdi_core::{self as core, ColdSort, Value};
use verdi_diagnostics::Diagnostic;

/// A system with its arguments.
#[derive(Clone, Debug)]
pub struct LoweredSystem {
    /// The system, with transformers applied and aliases followed.
    pub system: hir::SystemId,
    /// Its type arguments.
    pub ty_args: Vec<(hir::TyParamId, hir::Ty)>,
    /// Its arguments.
    pub params: Vec<Value>,
    /// Its nodes, types and handlers. The program has no rules, properties and inputs.
    pub core: core::Program,
}

/// Lowers a system and its handlers.
///
/// # Errors
/// If an argument is not allowed.
///
/// # Panics
/// If the program has errors.
pub fn lower_system(
    program: &hir::Program,
    subject: &Subject,
    name: &SmolStr,
    evaluate: Evaluate<'_>,
) -> Result<LoweredSystem, Vec<Diagnostic>> {
    let mut lowering = Lowering::new(program, subject, name, evaluate)?;
    let inputs = Inputs::new(vec![Vec::new(); lowering.members().inputs.len()], 0);
    lowering.time.is_real = true;
    // A type that only the disabled step needs would change the number that identifies the protocol.
    lowering.keeps_requests = true;
    lowering.tests_all_conditions = true;
    lowering.define_kinds(&inputs);
    let system = lowering.system;
    let mut ty_args: Vec<_> = lowering.ty_args.iter().map(|(param, ty)| (*param, ty.clone())).collect();
    ty_args.cold_sort_by_key(|(param, _)| *param);
    let params = lowering.params.iter().map(|id| lowering.core.consts[*id].value.clone()).collect();
    Ok(LoweredSystem { system, ty_args, params, core: lowering.finish()? })
}
