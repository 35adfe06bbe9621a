//! What a search found, as runs.

use crate::cache::Tally;
use crate::{Answer, Coverage, FaultSite, Outcome, Run, Stats};
use verdi_core::PropertyKind;
use verdi_machine::Fault;

/// The runs that a search found so far.
#[derive(Clone, Debug)]
pub(crate) struct Findings {
    kinds: Vec<PropertyKind>,
    /// For each property, the run that answers it.
    pub(crate) answers: Vec<Option<Run>>,
    /// For each property, whether its evaluation faulted in some world.
    pub(crate) undecided: Vec<bool>,
    /// The first fault.
    pub(crate) fault: Option<Run>,
}

impl Findings {
    /// Nothing found yet about properties of these kinds.
    pub(crate) fn new(kinds: &[PropertyKind]) -> Self {
        let count = kinds.len();
        Self { kinds: kinds.to_vec(), answers: vec![None; count], undecided: vec![false; count], fault: None }
    }

    /// Records that there is no initial world.
    pub(crate) fn add_initial_fault(&mut self, fault: Fault) {
        let run = Run { choices: Vec::new(), fault: Some((fault, FaultSite::Step)) };
        for (answer, kind) in self.answers.iter_mut().zip(&self.kinds) {
            if *kind == PropertyKind::NoFault {
                answer.get_or_insert_with(|| run.clone());
            }
        }
        self.fault.get_or_insert(run);
    }

    /// The findings of a tally that have no run here.
    pub(crate) fn untraced(&self, found: &Tally) -> Tally {
        let mut missing = found.clone();
        for (finding, run) in missing.answers.iter_mut().zip(&self.answers) {
            finding.take_if(|_| run.is_some());
        }
        missing.fault.take_if(|_| self.fault.is_some());
        missing
    }

    /// Adds what a later search found.
    pub(crate) fn absorb(&mut self, later: Self) {
        for (answer, run) in self.answers.iter_mut().zip(later.answers) {
            *answer = answer.take().or(run);
        }
        for (mine, theirs) in self.undecided.iter_mut().zip(later.undecided) {
            *mine |= theirs;
        }
        self.fault = self.fault.take().or(later.fault);
    }

    pub(crate) fn into_outcome(self, coverage: Coverage, stats: Stats) -> Outcome {
        let mut answers = Vec::new();
        for (run, has_faulted) in self.answers.into_iter().zip(self.undecided) {
            answers.push(match run {
                Some(run) => Answer::Found(run),
                None if has_faulted => Answer::FAULTS,
                None => Answer::NotFound,
            });
        }

        let answers_faults = self.kinds.contains(&PropertyKind::NoFault);
        Outcome { answers, fault: self.fault.filter(|_| !answers_faults), coverage, stats }
    }
}
