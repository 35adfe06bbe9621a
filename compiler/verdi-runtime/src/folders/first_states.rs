//! Tells apart programs that apply inputs alike, but to machines that begin or run their timers differently.

use crate::process::Process;
use serde::{Deserialize, Serialize};

/// What programs with conflicting [`FirstStates`] differ in, for messages.
pub(crate) const DIFFERENCE: &str = "whose machine has another first state or other handlers of timers";

/// For each generation of a program: its entries of [`Process::LOGIC`] and [`Process::FIRST_STATES`]. Empty
/// for the programs, folders and backups of earlier releases.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct FirstStates(pub(super) Vec<(u64, u64)>);

impl FirstStates {
    pub(crate) fn of<P: Process>() -> Self {
        Self(P::LOGIC.iter().copied().zip(P::FIRST_STATES.iter().copied()).collect())
    }

    /// Whether two programs are known to differ within a number of generations. Generations from the first
    /// with another logic on are left to the rules for logics.
    pub(crate) fn conflict(&self, other: &Self, generations: usize) -> bool {
        let pairs = self.0.iter().zip(&other.0).take(generations);
        let mut shared = pairs.take_while(|((own, _), (theirs, _))| own == theirs);
        shared.any(|(&(_, own), &(_, theirs))| own != 0 && theirs != 0 && own != theirs)
    }
}
