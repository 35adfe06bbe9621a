//! The layers of a transformed system, for reports of its runs.

use super::Lowering;
use super::types::DataKey;
use crate::Replicated;
use crate::hir::{EventClass, MachineOp, ProcRole};
use verdi_core::{FuncId, InnerHandler, TransformedSystem};

impl Lowering<'_> {
    /// The layers of a transformed system, once everything is lowered. Functions and types that the program does not
    /// use are left out.
    pub(super) fn wrapped_layers(&self) -> Option<TransformedSystem> {
        let outermost = &self.hir.systems[self.system];
        outermost.transformed?;
        let (mut layers, mut innermost) = (Vec::new(), outermost);
        while let Some((transformer, subject)) = innermost.transformed {
            layers.push(self.hir.transformers[transformer].name.clone());
            innermost = &self.hir.systems[subject];
        }
        let named = |id| self.data.get(&DataKey::Named(id, Vec::new())).copied();
        let special = [self.core.special.input, self.core.special.output];
        Some(TransformedSystem {
            handlers: self.inner_handler_functions(layers.len()).collect(),
            layers,
            carried: outermost.subject_types.iter().copied().filter_map(named).chain(special).collect(),
            external: Replicated::external(self.hir, self.system).and_then(|machine| named(machine.state)),
            timers_from: (outermost.members.timers.len() - innermost.members.timers.len()) as u32,
        })
    }

    /// The functions that run the handlers `depth` layers further in.
    pub(super) fn inner_handler_functions(
        &self,
        depth: usize,
    ) -> impl Iterator<Item = (FuncId, InnerHandler)> {
        let kinds = self.members().kinds.iter();
        let procs =
            kinds.flat_map(|(kind, owner)| owner.procs.iter().map(move |(id, proc)| (kind, id, proc)));
        let wrapped = procs.filter_map(move |(kind, id, proc)| {
            let ProcRole::Handlers(class) = proc.role else { return None };
            let func = *self.procs.get(&(kind, id))?;
            (proc.depth as usize == depth).then_some((func, handled(class)))
        });
        let applied =
            self.hir.fns.iter().filter(|(_, def)| {
                def.machine_op.is_some_and(|(operation, _)| operation == MachineOp::Apply)
            });
        let applied = applied.filter_map(|(id, _)| self.fns.get(&(id, Vec::new())).copied());
        wrapped.chain(applied.map(|func| (func, InnerHandler::Apply)))
    }
}

fn handled(class: EventClass) -> InnerHandler {
    match class {
        EventClass::Start => InnerHandler::Start,
        EventClass::Input => InnerHandler::Input,
        EventClass::Message => InnerHandler::Message,
        EventClass::Timeout => InnerHandler::Timeout,
        EventClass::Reboot => InnerHandler::Reboot,
    }
}
