//! Watches a run for errors that its history would not show, or only by chance.

use crate::machine::Applied;
use crate::process::{Caller, Process};
use crate::status::Status;
use crate::{Fault, FaultKind};
use std::collections::BTreeMap;

#[derive(Debug, Default)]
pub(super) struct Referee {
    /// The logic by which each input was first applied.
    logics: BTreeMap<Caller, u64>,
    /// By call: the number of attempts that a node has taken, and that have not failed. One may fail before it is counted.
    attempts: BTreeMap<u64, i32>,
    /// The index and the term of the last entry that is known to be committed.
    committed: Option<(i64, i64)>,
    /// The generation of the backup that the cluster was restored from.
    least_generation: usize,
    /// Whether the only member has had a wrong date. It had nobody to ask.
    has_lost_time: bool,
    /// The first error.
    pub(super) wrong: Option<String>,
}

impl Referee {
    pub(super) fn object(&mut self, what: String) {
        self.wrong.get_or_insert(what);
    }

    /// Replicas must apply an input by the same logic.
    pub(super) fn applied(&mut self, node: &str, program: &[u64], inputs: &[Applied]) {
        for input in inputs {
            let Some(logic) = program.get(input.caller.generation()) else { continue };
            if self.logics.entry(input.caller).or_insert(*logic) != logic {
                self.object(format!(
                    "{node} has applied an input with different handlers than were used for it before"
                ));
            }
        }
    }

    /// A node has survived a fault that no client hears of. Only overflows are expected, from extreme inputs.
    pub(super) fn survived<P: Process>(&mut self, node: &str, fault: &Fault) {
        if fault.kind != FaultKind::Overflow {
            self.wrong.get_or_insert_with(|| format!("{node}: {}", fault.describe::<P>()));
        }
    }

    pub(super) fn observe<P: Process>(&mut self, state: &P) {
        let committed = state.replicated_log().and_then(|end| Some((end.commit, state.term_at(end.commit)?)));
        self.committed = self.committed.max(committed);
    }

    /// The clock of a node is far ahead. As a leader, it would end all leases at once.
    pub(super) fn is_ahead<P: Process>(&mut self, node: &str, state: &P, status: &Status) {
        self.has_lost_time |= crate::engine::all::<P>().filter(|it| state.is_member(*it)).count() == 1;
        if status.leads().is_some() && !self.has_lost_time {
            self.object(format!("{node} leads with a clock that is far ahead"));
        }
    }

    /// Whether a node has everything that was committed.
    pub(super) fn is_complete<P: Process>(&self, state: &P) -> bool {
        self.committed.is_none_or(|(index, term)| state.term_at(index).is_none_or(|found| found == term))
    }

    pub(super) fn restored(&mut self, generation: usize) {
        (self.committed, self.least_generation) = (None, generation);
    }

    /// A node has taken an attempt of a call, to apply it by this generation.
    pub(super) fn taken(&mut self, call: u64, generation: usize) {
        *self.attempts.entry(call).or_default() += 1;
        if generation < self.least_generation {
            self.object("a restore has undone an upgrade".into());
        }
    }

    /// An attempt of a call has ended without effect.
    pub(super) fn failed(&mut self, call: u64) {
        *self.attempts.entry(call).or_default() -= 1;
    }

    /// A call has ended. If its client was told that it had no effect, that must be true.
    pub(super) fn ended(&mut self, call: u64, had_no_effect: bool) {
        if self.attempts.remove(&call).is_some_and(|attempts| attempts > 0) && had_no_effect {
            self.object("a client was told that an input had no effect, but a node has taken it".into());
        }
    }
}
