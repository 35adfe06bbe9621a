//! What a proof is about.

use crate::arguments::Arguments;
use crate::{ExternalSolvers, Work};
use verdi_hir::hir;
use verdi_logic::transformer::Runnable;
use verdi_logic::{Problem, Time};

/// A system under a network.
#[derive(Clone, Copy, Debug)]
pub struct Subject<'a> {
    /// The program that they are of.
    pub program: &'a hir::Program,
    /// The system, with the members that transformers gave it.
    pub system: &'a hir::System,
    /// The network.
    pub network: &'a hir::Network,
    /// The arguments that the proof is for.
    pub arguments: &'a Arguments,
    /// How time passes.
    pub time: Time<'a>,
    /// How much was done to prove it: a proof ends at a limit that does not depend on the speed of the machine.
    pub work: &'a Work<'a>,
    /// Who is asked about what the built-in solver leaves undecided.
    pub external: &'a ExternalSolvers,
}

impl<'a> Subject<'a> {
    /// This transformer around any subject, as an engine runs it.
    pub(crate) fn running(self, runnable: &'a Runnable<'_>) -> Self {
        let Runnable { any, program, .. } = runnable;
        Self {
            program,
            system: &program.systems[any.system],
            network: &program.networks[any.network],
            ..self
        }
    }

    /// Runs a function with the same as a problem of logic.
    pub(crate) fn with_problem<T>(self, run: impl FnOnce(Problem<'_>) -> T) -> T {
        let Self { program, system, network, time, work, external, .. } = self;
        let arguments: Vec<_> = (0..system.params.len()).map(|at| self.arguments.get(at)).collect();
        run(Problem { program, system, network, arguments: &arguments, time, work, external })
    }

    /// The same system in a program that declares the same things.
    pub(crate) fn system_in<'p>(&self, program: &'p hir::Program) -> Option<&'p hir::System> {
        let mut systems = self.program.systems.iter();
        let (id, _) = systems.find(|(_, system)| system.is(self.system))?;
        let system = program.systems.get(id)?;
        (system.name == self.system.name).then_some(system)
    }
}
