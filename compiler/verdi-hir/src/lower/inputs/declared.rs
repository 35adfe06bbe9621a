//! The nodes that an input of a transformed system can name.
//!
//! Elaboration gives the subject's `Node` and the kinds of a transformer the one type `Node`. So only
//! the declaration of an input says that, for example, the subject never hears of a transformer's nodes.

use crate::hir::{self, KindId, SystemId, Ty, Variant};
use crate::lower::{Lowering, substitute};
use verdi_core::Value;

/// Where an input is declared.
struct Declaration<'a> {
    hir: &'a hir::Program,
    variant: &'a Variant,
    /// The system that has the input first.
    system: SystemId,
    /// For each node, its kind in that system. The nodes of transformers further out have none.
    kinds: Vec<Option<KindId>>,
}

impl Lowering<'_> {
    /// Removes the values of a field of an input that name nodes which its declaration does not allow.
    pub(super) fn retain_declared(&self, input: u32, field: usize, values: &mut Vec<Value>) {
        if let Some(declaration) = self.declaration_of(input as usize) {
            values.retain(|value| declaration.allows(&declaration.variant.fields[field].1, value));
        }
    }

    /// `None` if the type of the input is exact already, or is that of a machine, which has no nodes here.
    fn declaration_of(&self, input: usize) -> Option<Declaration<'_>> {
        let hir = self.hir;
        hir.systems[self.system].transformed?;
        let mut system = self.system;
        let mut kinds = Vec::from_iter(self.core.nodes.values().map(|node| Some(node.kind)));

        // The inputs of a subject come before those of its transformer.
        while let Some((transformer, subject)) = hir.systems[system].transformed {
            let transformer = &hir.transformers[transformer];
            if let Some(own) = input.checked_sub(hir.systems[subject].members.inputs.len()) {
                return Some(Declaration { hir, variant: &transformer.members.inputs[own], system, kinds });
            }
            if transformer.machine {
                return None;
            }
            for kind in &mut kinds {
                *kind = kind.and_then(|kind| hir.origin_of_kind(system, kind)?.1);
            }
            system = subject;
        }
        Some(Declaration { hir, variant: &hir.systems[system].members.inputs[input], system, kinds })
    }
}

impl Declaration<'_> {
    fn allows(&self, ty: &Ty, value: &Value) -> bool {
        match (ty, value) {
            (_, Value::Node(node)) => {
                self.kinds[*node as usize].is_some_and(|kind| self.allows_kind(ty, kind))
            }
            (Ty::Set(element), Value::Set(values)) => values.iter().all(|it| self.allows(element, it)),
            (Ty::Tuple(types), Value::Data(_, fields)) => {
                types.iter().zip(fields.iter()).all(|(ty, it)| self.allows(ty, it))
            }
            (Ty::Data(id, args), Value::Data(tag, fields)) => {
                let declared = &self.hir.types[*id];
                let args = declared.params.iter().copied().zip(args.iter().cloned()).collect();
                let types = declared.ctors[*tag as usize].fields.iter().map(|(_, ty)| substitute(ty, &args));
                types.zip(fields.iter()).all(|(ty, it)| self.allows(&ty, it))
            }
            _ => true,
        }
    }

    fn allows_kind(&self, ty: &Ty, kind: KindId) -> bool {
        match (ty, self.hir.origin_of_kind(self.system, kind)) {
            (Ty::Wrapper(_, declared), Some((own, _))) => own == *declared,
            _ => true,
        }
    }
}
