//! The *lenient* services of a system: the instances with `strict: false`, which lack some rare faults.

use super::{Evaluate, Lowering};
use crate::hir::{self, Subject};
use smol_str::SmolStr;
use verdi_core::Value;

/// The names of the services that are lenient with the arguments of a subject, whatever the values of its
/// open parameters are. `is_open` takes the position of a parameter.
pub fn lenient_services(
    program: &hir::Program,
    subject: &Subject,
    is_open: &dyn Fn(usize) -> bool,
    evaluate: Evaluate<'_>,
) -> Vec<SmolStr> {
    let lowering = Lowering::new(program, subject, &SmolStr::default(), evaluate);
    lowering.map(|mut lowering| lowering.lenient_services(is_open)).unwrap_or_default()
}

impl Lowering<'_> {
    /// See [`lenient_services`].
    pub(super) fn lenient_services(&mut self, is_open: &dyn Fn(usize) -> bool) -> Vec<SmolStr> {
        let mut names = Vec::new();
        for kind in self.members().kinds.values() {
            let Some(strict) = kind.strict else { continue };
            let code = &self.hir.fns[strict].code;
            if self.params_read(code).into_iter().any(is_open) {
                continue;
            }

            let value = self.constant_value(code, self.core.special.bool);
            if value == Some(Value::Bool(false)) {
                names.push(kind.name.clone());
            }
        }
        names
    }
}
