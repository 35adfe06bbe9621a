//! WebAssembly cannot run the code of Cranelift, so a model uses the interpreter of its machine.

use std::sync::Arc;
use verdi_core::Program;
use verdi_machine::{BadSave, IndexedMachine, Machine, Milestones};

pub(crate) use verdi_interp::Interp as Engine;
pub(crate) use verdi_machine::IndexedMachine as Model;

/// The fast engine for a program.
#[must_use]
pub fn jit(program: &Arc<Program>) -> Engine {
    Engine::new(Arc::clone(program))
}

pub(crate) fn recording(milestones: &Arc<Milestones>) -> Engine {
    Engine::recording(milestones)
}

pub(crate) fn sharing(engine: &Engine, _: &Machine) -> Engine {
    engine.clone()
}

pub(crate) fn model(machine: &Machine, _: Engine) -> Model<'_> {
    Model::new(machine)
}

pub(crate) fn load<'m>(machine: &'m Machine, _: Engine, ids: &[u8]) -> Result<Model<'m>, BadSave> {
    Model::load(machine, ids)
}

pub(crate) fn indexed<'a, 'm>(model: &'a Model<'m>) -> &'a IndexedMachine<'m> {
    model
}
