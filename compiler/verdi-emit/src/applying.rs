//! The function through which nodes apply inputs to their machine. It tells the runtime what came of each, and keeps a fault of the machine
//! from stopping the node.

use crate::Emitter;
use crate::signature::Signature;
use verdi_hir::Replicated;
use verdi_hir::hir::{FnId, MachineOp, SystemId};

impl Emitter<'_> {
    /// The signature of what a call of a function calls. For `S.apply` of the outermost machine, which only nodes call, this is the function
    /// around it.
    pub(crate) fn callee(&mut self, id: FnId) -> Signature {
        let called = self.function(id);
        let Some((MachineOp::Apply, machine)) = self.program.fns[id].machine_op else { return called };
        if Replicated::outermost(self.program, self.applied.system).is_none_or(|it| it.machine != machine) {
            return called;
        }
        if let Some((signature, _)) = self.functions.on_nodes.get(&id) {
            return signature.clone();
        }
        let (signature, text) = self.applying(id, &called, called.faults && self.may_fault(machine));
        self.functions.on_nodes.insert(id, (signature.clone(), text));
        signature
    }

    /// Whether an input can make a machine fault. The faults in the code of the library's `sessions` cannot happen. Nothing is known of the
    /// user's code, nor of an earlier program, whose inputs may still be in a log.
    fn may_fault(&self, mut machine: SystemId) -> bool {
        while let Some(("sessions", subject)) = self.library_transformer(machine) {
            machine = subject;
        }
        let faults = |(id, signature): (&FnId, &Signature)| {
            signature.faults && self.program.fns[*id].machine_op == Some((MachineOp::Apply, machine))
        };
        self.machine.is_some()
            || self.upgrade.is_some()
            || self.succession.is_some()
            || self.functions.signatures.iter().any(faults)
    }

    /// The signature and the text of the function around `apply`.
    fn applying(&mut self, id: FnId, apply: &Signature, may_fault: bool) -> (Signature, String) {
        let def = &self.program.fns[id];
        let mut signature = Signature {
            name: self.functions.names.unique("s_apply_on_node".to_owned()),
            borrows: apply.borrows.clone(),
            faults: apply.faults && !may_fault,
        };
        signature.borrows[0] &= !may_fault;
        let args = [("state", signature.borrows[0]), ("input", signature.borrows[1]), ("caller", false)];
        let params = args.iter().zip(&def.code.params).map(|((name, is_reference), param)| {
            format!(
                "{name}: {}{}",
                if *is_reference { "&" } else { "" },
                self.ty(&def.code.locals[*param].ty)
            )
        });
        let params = params.collect::<Vec<_>>().join(", ");
        let result = self.ty(&def.result);
        let result = if signature.faults { format!("Result<{result}, Fault>") } else { result };
        let call = apply.call(&apply.name, args);
        let (doc, code) = match may_fault {
            true => (
                " If the machine faults, the request fails and the state stays as it was.",
                format!("attempting(state, caller, |state| {call})"),
            ),
            false => ("", format!("applying(caller, || {call})")),
        };
        let text = format!(
            "/// Applies an input to the machine of a node.{doc}\npub fn {}({params}) -> {result} {{ verdi_runtime::machine::{code} }}\n\n",
            signature.name
        );
        (signature, text)
    }
}
