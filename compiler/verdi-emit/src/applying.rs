//! The functions through which nodes apply inputs to their machine and fire its timers. They tell the runtime what came of each, and keep
//! a fault of the machine from stopping the node.

use crate::Emitter;
use crate::names::labels;
use crate::signature::Signature;
use verdi_hir::Replicated;
use verdi_hir::hir::{FnDef, FnId, FnRole, MachineOp, SystemId, Ty};
use verdi_hir::known;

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
        while let Some((known::SESSIONS, subject)) = self.library_transformer(machine) {
            machine = subject;
        }
        let faults = |(id, signature): (&FnId, &Signature)| {
            signature.faults && self.program.fns[*id].machine_op == Some((MachineOp::Apply, machine))
        };
        self.machine.is_some() || self.takeover.is_some() || self.functions.signatures.iter().any(faults)
    }

    /// Whether a function applies inputs to the innermost machine, and an input that it does not take has no
    /// effect. Nothing is known of the user's transformers.
    pub(crate) fn reports_unhandled(&self, def: &FnDef) -> bool {
        let mut layer = self.applied.system;
        while let Some((_, subject)) = self.library_transformer(layer) {
            layer = subject;
        }
        self.program.systems[layer].transformed.is_none() && def.machine_op == Some((MachineOp::Apply, layer))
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

    /// If a function fires the timers of a machine and may fault: its text under another name, and a function in its place that does not.
    pub(crate) fn firing(&mut self, def: &FnDef, signature: &Signature, text: &str) -> Option<String> {
        let state = &def.code.locals[*def.code.params.first()?].ty;
        let (Ty::Data(id, _), FnRole::Timeout, true) = (state, def.role, signature.faults) else {
            return None;
        };
        let (clock, timers) = self.time_fields(*id)?;
        let timers: Vec<String> = timers.iter().map(|due| format!("&mut state.{due}")).collect();
        let (name, inner) =
            (&signature.name, self.functions.names.unique(format!("{}_handlers", signature.name)));
        let (reference, owned) = if signature.borrows[0] { ("&", "state.clone()") } else { ("", "state") };
        Some(format!(
            "/// Fires the earliest timer. If its handler faults, the state stays as it was, and the timer fires again later.\n\
             pub fn {name}(state: {reference}{}) -> Result<{}, Fault> {{ Ok(verdi_runtime::machine::firing({owned}, |state| {}, \
             |state| verdi_runtime::machine::postpone([{}], state.{clock}))) }}\n\n{}",
            self.ty(state),
            self.ty(&def.result),
            signature.call(&inner, [("state", false)]),
            timers.join(", "),
            text.replacen(&format!("pub fn {name}("), &format!("fn {inner}("), 1)
        ))
    }

    /// In the state of a timed machine: the field with its clock, and those that say when its timers are due. They come last, around one
    /// that says whether it has started.
    pub(crate) fn time_fields(&self, state: verdi_hir::hir::TypeId) -> Option<(String, Vec<String>)> {
        let fields = &self.program.types[state].ctors.first()?.fields;
        let mut names = labels(fields);
        let timers = names.split_off(fields.iter().rposition(|(_, ty)| *ty == Ty::Bool)? + 1);
        Some((names.into_iter().nth_back(1)?, timers))
    }

    /// What follows a call of a function in a handler. An input may start a timer with any duration, and the time until the instant at
    /// which that is due must not overflow.
    pub(crate) fn after_call(&self, id: FnId) -> String {
        let is_due = self.program.fns[id].role == FnRole::Due;
        if is_due { format!(".map(|due| due.max({}::default()))", self.names.time) } else { String::new() }
    }
}
