//! What a proof is about.

use crate::arguments::Arguments;
use crate::external::ExternalSolvers;
use crate::work::Work;
use verdi_hir::hir;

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
    /// How much was done to prove it: a proof ends at a limit that does not depend on the speed of the machine.
    pub work: &'a Work<'a>,
    /// Whether formulas are recorded for certificates.
    pub certifies: bool,
    /// Who is asked about what the built-in solver leaves undecided.
    pub external: &'a ExternalSolvers,
}

impl Subject<'_> {
    /// The same system in a program that declares the same things.
    pub(crate) fn system_in<'p>(&self, program: &'p hir::Program) -> Option<&'p hir::System> {
        let mut systems = self.program.systems.iter();
        let (id, _) = systems.find(|(_, system)| std::ptr::eq(*system, self.system))?;
        program.systems.get(id).filter(|system| system.name == self.system.name)
    }
}
