//! Procs with contracts.
//!
//! Such a proc is proved once, at any node and for any arguments: from a world in which its `requires` hold, it leads to one in which its
//! `ensures` do. A call then has to meet the `requires`, may change whatever the text of the proc may change, and leaves the `ensures`. No
//! proc calls itself, so no contract rests on itself.
//!
//! With `keeps invariants`, the invariants are among both. The call is then a [cut](super::ghost), and the proc is like a step of its own.
//! Where there can be no cut, the call runs the code of the proc, which is always right.

use super::loops::{ASSIGNED, Writes};
use super::statement::Slot;
use super::step::Cases;
use super::{Running, Translator, World};
use crate::logic::Term;
use crate::value::Value;
use verdi_core::Span;
use verdi_hir::hir::{Contract, KindId, Proc, Ty};

impl<'p> Translator<'p> {
    fn contract_of(&self, called: &Proc) -> Option<&'p Contract> {
        self.proof()?.annotations.contracts.get(&called.code.body.span)
    }

    /// The call of a proc at a place.
    pub(super) fn call_proc(&mut self, called: &Proc, args: Vec<Value>, place: Span) -> Value {
        let contract = self
            .contract_of(called)
            .filter(|it| !it.keeps_invariants || self.may_cut() || self.known.is_trial);
        let Some(contract) = contract.filter(|_| self.path != Term::FALSE) else {
            return self.invoke(&called.code, args, Vec::new());
        };
        let writes = Writes::of(self, &called.code.body);
        let slots = Vec::from_iter(writes.slots.keys().copied().filter(|it| !matches!(it, Slot::Local(_))));
        let result_type = self.ty(called.result.as_ref().unwrap_or(&Ty::Tuple(Vec::new())));
        // The run after a trial may follow the code without a proof of `requires`, so the trial cannot rely on `ensures`.
        if contract.keeps_invariants && self.known.is_trial {
            self.forget_writes(&writes, &slots);
            return self.unknown(&result_type, ASSIGNED);
        }
        let result = self.in_frame(&called.code, args, Vec::new(), |this| {
            for required in &contract.requires {
                let holds = this.demand(required, &format!(", at a call of `{}`", called.name));
                this.known.facts.push(this.path.implies(holds));
            }
            this.note_olds(contract);
            match contract.keeps_invariants {
                true => _ = this.pass_cut(&writes, &format!(", up to `{}`", called.name)),
                false => this.forget_writes(&writes, &slots),
            }
            let result = this.unknown(&result_type, ASSIGNED);
            this.note_result(contract, &result);
            let before = Vec::from_iter(slots.iter().map(|slot| this.stored(*slot).cloned()));
            this.assume_conditions(&contract.ensures, &slots);
            // A value that an `ensures` defines is only right where the call runs.
            for (slot, before) in slots.iter().zip(before) {
                let path = this.path;
                this.stored(*slot)
                    .into_iter()
                    .zip(before)
                    .for_each(|(now, before)| *now = Value::select(path, now, &before));
            }
            result
        });
        self.place.set(place);
        result
    }

    /// Nothing is known any more of some fields and variables, and any packets and outputs may have been added.
    fn forget_writes(&mut self, writes: &Writes, slots: &[Slot]) {
        for slot in slots {
            let declared = &writes.slots[slot].0;
            let ty = self.stored(*slot).map_or(declared.clone(), |it| it.ty().join(declared));
            self.assign(*slot, &self.unknown(&ty, ASSIGNED));
        }
        if writes.sends {
            self.world.packets.extend(self.any_packets().iter().map(|it| it.opened().only_if(self.path)));
        }
        if writes.outputs {
            self.forget_trace();
        }
        self.note_any_events(writes);
    }

    fn note_olds(&mut self, contract: &Contract) {
        for (local, value) in &contract.olds {
            self.frame.locals[local.as_u32() as usize] = Some(self.without_faults(value));
        }
    }

    fn note_result(&mut self, contract: &Contract, result: &Value) {
        if let Some(local) = contract.result {
            self.frame.locals[local.as_u32() as usize] = Some(result.clone());
        }
    }

    /// Adds the obligations that the procs meet their contracts. The invariants are assumed of the world `before`.
    pub(crate) fn demand_contracts(&mut self, before: &World) {
        for (id, kind) in &self.problem.system.members.kinds {
            for called in kind.procs.values() {
                if let Some(contract) = self.contract_of(called) {
                    self.begin_contract(contract, before);
                    self.cases = Cases::titled(format!("after a call of `{}`", called.name));
                    self.demand_contract(id, called, contract);
                }
            }
        }
        self.cases = Cases::default();
    }

    /// A call can come in the middle of a step, where the invariants need not hold.
    fn begin_contract(&mut self, contract: &Contract, before: &World) {
        self.begin(&if contract.keeps_invariants { before.clone() } else { self.unknown_world() });
        self.known.assumes_nothing = !contract.keeps_invariants;
    }

    fn demand_contract(&mut self, kind: KindId, called: &Proc, contract: &Contract) {
        let (node, caller) = (self.any_node(kind).any(), self.unknown(&self.ty(&Ty::Caller), "caller"));
        self.assume(node.guard);
        self.node = Some(Running { kind, node: node.element, caller, state: Vec::new() });
        self.load_node();
        let params = called.code.params.iter().map(|it| &called.code.locals[*it]);
        let args = Vec::from_iter(params.map(|it| self.unknown(&self.ty(&it.ty), &it.name)));
        self.in_frame(&called.code, args.clone(), Vec::new(), |this| {
            for required in &contract.requires {
                let holds = this.is_true(required);
                this.assume(holds);
            }
            this.note_olds(contract);
            let result = this.invoke(&called.code, args, Vec::new());
            this.note_result(contract, &result);
            if this.path != Term::FALSE {
                contract.ensures.iter().for_each(|ensured| _ = this.demand(ensured, ""));
            }
        });
        self.store_node();
        if contract.keeps_invariants {
            self.obligations.parts.extend(self.steps_so_far(""));
        }
        self.node = None;
    }
}
