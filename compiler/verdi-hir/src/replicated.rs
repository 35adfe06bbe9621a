//! Machines that transformers run on the nodes of a system.

use crate::hir::{FnDef, FnId, FnRole, MachineOp, Program, SystemId, Ty, TypeId};

/// A machine in a transformed system.
#[derive(Clone, Debug)]
pub struct Replicated {
    /// The machine.
    pub machine: SystemId,
    /// `S.State`.
    pub state: TypeId,
    /// `S.init`.
    pub init: FnId,
    /// `S.apply`.
    pub apply: FnId,
    /// `S.defers`. Then the function `apply` returns pairs: the caller that an output names, if any, and the output.
    pub defers: bool,
    /// `S.advance` and `S.due`, if the machine is timed and they are used.
    pub advance: Option<FnId>,
    /// See [`Self::advance`].
    pub due: Option<FnId>,
}

impl Replicated {
    /// The machine that is declared `extern`: in a deployment, code of the user takes its place. `None` if the innermost
    /// subject of the system is not extern, or is not replicated as a machine: then its handlers are part of the nodes.
    pub fn external(program: &Program, system: SystemId) -> Option<Self> {
        let machine = innermost(program, system);
        Self::find(program, system, machine).filter(|_| program.systems[machine].external)
    }

    /// The machine that contains all others, such as `sessions(KV)` in `raft(sessions(KV))`.
    pub fn outermost(program: &Program, system: SystemId) -> Option<Self> {
        Self::all(program, system).next()
    }

    /// The machines in a system, from the outermost one.
    pub fn all(program: &Program, system: SystemId) -> impl Iterator<Item = Self> {
        let subject = |of: SystemId| program.systems[of].transformed.map(|(_, subject)| subject);
        std::iter::successors(subject(system), move |of| subject(*of))
            .filter_map(move |machine| Self::find(program, system, machine))
    }

    fn find(program: &Program, system: SystemId, machine: SystemId) -> Option<Self> {
        let function = |op: MachineOp| {
            let is_it = |def: &FnDef| def.system == Some(system) && def.machine_op == Some((op, machine));
            program.fns.iter().find(|(_, def)| is_it(def))
        };
        let ((init, def), (apply, _)) = (function(MachineOp::Init)?, function(MachineOp::Apply)?);
        let Ty::Data(state, _) = def.result else { return None };
        let of_state = |role: FnRole| {
            let is_it = |def: &FnDef| {
                let first = def.code.params.first().map(|param| &def.code.locals[*param].ty);
                def.role == role
                    && def.system == Some(system)
                    && matches!(first, Some(Ty::Data(id, _)) if *id == state)
            };
            program.fns.iter().find_map(|(id, def)| is_it(def).then_some(id))
        };
        Some(Self {
            advance: of_state(FnRole::Advance),
            due: of_state(FnRole::Due),
            machine,
            state,
            init,
            apply,
            defers: crate::elaborate::defers(&program.systems[machine]),
        })
    }
}

/// The innermost subject of a transformed system. Of any other system, the system itself.
pub fn innermost(program: &Program, mut system: SystemId) -> SystemId {
    while let Some((_, subject)) = program.systems[system].transformed {
        system = subject;
    }
    system
}
