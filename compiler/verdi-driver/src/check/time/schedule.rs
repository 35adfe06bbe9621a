//! The memories with which a check searches, one after another.
//!
//! A memory for each site may save most worlds, but finding it takes replays, and perhaps a search for each
//! site. One memory for all sites is found in a few searches. So both sequences take turns, and cost about
//! the same, until a search of either decides everything. Costs count steps, so that the turns do not depend
//! on the speed of the computer.

use super::memory::Memory;
use super::witness::{Replays, Undecided};
use verdi_core::Program;
use verdi_explore::Outcome;
use verdi_machine::{Budget, Machine};

/// How many steps of a search cost as much as one of a replay.
const REPLAY_COST: u128 = 8;

/// How much more the memories for each site may cost. Most checks need no more than this.
const HEAD_START: u128 = 100_000;

/// The next memory of each sequence, and what the earlier ones have cost.
#[derive(Clone)]
pub(in crate::check) struct Schedule {
    per_site: Memory,
    /// `None` if its searches have become too large.
    uniform: Option<Memory>,
    /// The steps of the searches in which some site had its own memory.
    per_site_steps: u128,
    /// The steps of the other searches.
    uniform_steps: u128,
    replayed_steps: u128,
}

impl Schedule {
    /// `None` if the program needs all instants, or has a bound on time.
    pub(in crate::check) fn new(program: &Program) -> Option<Self> {
        let per_site = Memory::shortest(program)?;
        let uniform = per_site.longer_everywhere();
        Some(Self { per_site, uniform, per_site_steps: 0, uniform_steps: 0, replayed_steps: 0 })
    }

    /// The program to search now.
    pub(in crate::check) fn applied_to(&self, program: &Program) -> Program {
        self.uniform_in_turn().unwrap_or(&self.per_site).applied_to(program)
    }

    fn uniform_in_turn(&self) -> Option<&Memory> {
        let cost = self.per_site_steps + REPLAY_COST * self.replayed_steps;
        self.uniform.as_ref().filter(|_| cost > HEAD_START + self.uniform_steps)
    }

    /// Goes on after a search that has needed a forgotten instant. `None` if no memory is longer.
    pub(in crate::check) fn after(
        mut self,
        forgetful: &Machine,
        outcome: &Outcome,
        undecided: &Undecided,
        budget: &Budget,
    ) -> Option<Self> {
        let steps = outcome.stats.transitions;
        if let Some(uniform) = self.uniform_in_turn() {
            self.uniform = Some(uniform.longer_everywhere()?);
            self.uniform_steps += steps;
            return Some(self);
        }
        if self.per_site.is_same_everywhere() {
            self.uniform_steps += steps;
        } else {
            self.per_site_steps += steps;
        }
        let earned = (HEAD_START + self.uniform_steps + self.per_site_steps) / REPLAY_COST;
        let replays = Replays::new(earned.saturating_sub(self.replayed_steps));
        self.per_site = self.per_site.after(forgetful, undecided, &replays, budget)?;
        self.replayed_steps += replays.steps();
        Some(self)
    }

    /// Goes on after a search that was too large. `None` unless one with a memory for each site may be
    /// smaller.
    pub(in crate::check) fn after_too_large(self) -> Option<Self> {
        self.uniform_in_turn().is_some().then_some(Self { uniform: None, ..self })
    }
}
