//! A process compiles the functions of a program.

use std::sync::Arc;
use verdi_core::Program;
use verdi_machine::{BadSave, IndexedMachine, Machine, Milestones};

pub(crate) use verdi_jit::{CompiledMachine as Model, Jit as Engine};

/// The number of calls after which a small function is compiled. Small checks end before compiling pays off.
const CALLS_BEFORE_CODE: u32 = 64;

/// The fast engine for a program.
#[must_use]
pub fn jit(program: &Arc<Program>) -> Engine {
    Engine::compiling_after(CALLS_BEFORE_CODE, Arc::clone(program))
}

pub(crate) fn recording(milestones: &Arc<Milestones>) -> Engine {
    Engine::recording(CALLS_BEFORE_CODE, milestones)
}

/// An engine with the code of another, which records what a machine does.
pub(crate) fn sharing(engine: &Engine, machine: &Machine) -> Engine {
    engine.recording_to(machine.engine().milestones())
}

pub(crate) fn model(machine: &Machine, engine: Engine) -> Model<'_> {
    Model::new(machine, engine)
}

pub(crate) fn load<'m>(machine: &'m Machine, engine: Engine, ids: &[u8]) -> Result<Model<'m>, BadSave> {
    Model::load(machine, engine, ids)
}

pub(crate) fn indexed<'a, 'm>(model: &'a Model<'m>) -> &'a IndexedMachine<'m> {
    model.indexed()
}
