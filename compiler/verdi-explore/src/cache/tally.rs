use crate::{ErrorHorizon, FaultSite, Limits};
use verdi_core::PropertyKind;
use verdi_machine::{Fault, Shape};

/// Where something was found: in a world, or in a step from it.
#[derive(Clone, Debug)]
pub(crate) struct Finding {
    /// The number of the world, in the order of discovery. It has a meaning only in a sequential search.
    pub(crate) world: u32,
    /// The choice of the step, if it was found in a step.
    pub(crate) choice: Option<u32>,
    /// The fault, if one was found.
    pub(crate) fault: Option<(Fault, FaultSite)>,
}

/// The counts and findings of a worker.
#[derive(Clone, Debug, Default)]
pub(crate) struct Tally {
    /// Steps that led to a world.
    pub(crate) transitions: u128,
    /// See [`Stats::dead_packets`](crate::Stats::dead_packets).
    pub(crate) dead_packets: u64,
    /// See [`Stats::omitted`](crate::Stats::omitted).
    pub(crate) omitted: u128,
    /// For each property, the first finding that answers it.
    pub(crate) answers: Vec<Option<Finding>>,
    /// For each property, whether its evaluation faulted somewhere.
    pub(crate) undecided: Vec<bool>,
    /// The first fault.
    pub(crate) fault: Option<Finding>,
    /// For each bound, whether it held back an enabled firing.
    pub(crate) held_back: Vec<bool>,
    /// Whether the bound on packets forbade a step.
    pub(crate) packets: bool,
    /// Whether the bound on depth did.
    pub(crate) depth: bool,
    /// Whether the constraint did.
    pub(crate) constraint: bool,
    /// See [`Limits::time_may_stop`].
    pub(crate) time_may_stop: bool,
    /// See [`Limits::error`].
    pub(crate) error: Option<ErrorHorizon>,
}

impl Tally {
    pub(crate) fn new(shape: &Shape) -> Self {
        let count = shape.properties.len();
        Self { answers: vec![None; count], undecided: vec![false; count], ..Self::default() }
    }

    #[inline]
    pub(crate) fn note_held_back(&mut self, bound: u32) {
        let bound = bound as usize;
        if bound >= self.held_back.len() {
            self.held_back.resize(bound + 1, false);
        }
        self.held_back[bound] = true;
    }

    pub(crate) fn answer(&mut self, property: usize, finding: impl FnOnce() -> Finding) {
        self.answers[property].get_or_insert_with(finding);
    }

    /// Records a fault. It answers every [`PropertyKind::NoFault`].
    pub(crate) fn fault(&mut self, kinds: &[PropertyKind], finding: &Finding) {
        for (property, kind) in kinds.iter().enumerate() {
            if *kind == PropertyKind::NoFault {
                self.answer(property, || finding.clone());
            }
        }
        self.fault.get_or_insert_with(|| finding.clone());
        self.error =
            self.error.max(finding.fault.as_ref().and_then(|(fault, site)| ErrorHorizon::of(fault, *site)));
    }

    /// The faults as a number, for checkpoints and other processes. Releases up to 0.2.0 wrote 1 for any
    /// fault.
    pub(crate) fn fault_code(&self) -> u32 {
        match (&self.fault, self.error) {
            (None, _) => 0,
            (Some(_), Some(error)) => 1 + error as u32,
            (Some(_), None) => u32::MAX,
        }
    }

    /// The inverse of [`Self::fault_code`]. Where the fault happened remains unknown.
    pub(crate) fn with_fault_code(self, code: u32) -> Self {
        Self {
            fault: (code != 0).then_some(Finding { world: 0, choice: None, fault: None }),
            error: code.checked_sub(1).and_then(|position| ErrorHorizon::ALL.get(position as usize).copied()),
            ..self
        }
    }

    /// Records a deadlock.
    pub(crate) fn deadlock(&mut self, kinds: &[PropertyKind], finding: &Finding) {
        for (property, kind) in kinds.iter().enumerate() {
            if *kind == PropertyKind::NoDeadlock {
                self.answer(property, || finding.clone());
            }
        }
    }

    /// Adds what another worker counted and found since the last time.
    pub(crate) fn absorb(&mut self, other: &mut Self) {
        self.transitions += std::mem::take(&mut other.transitions);
        self.dead_packets += std::mem::take(&mut other.dead_packets);
        self.omitted += std::mem::take(&mut other.omitted);
        for (mine, theirs) in self.answers.iter_mut().zip(&other.answers) {
            if mine.is_none() {
                mine.clone_from(theirs);
            }
        }
        for (mine, theirs) in self.undecided.iter_mut().zip(&other.undecided) {
            *mine |= theirs;
        }
        if self.fault.is_none() {
            self.fault.clone_from(&other.fault);
        }
        for (bound, held) in other.held_back.iter().enumerate() {
            if *held {
                self.note_held_back(bound as u32);
            }
        }
        self.packets |= other.packets;
        self.depth |= other.depth;
        self.constraint |= other.constraint;
        self.time_may_stop |= other.time_may_stop;
        self.error = self.error.max(other.error);
    }

    /// Whether anything was found.
    pub(crate) fn has_findings(&self) -> bool {
        self.fault.is_some() || self.answers.iter().any(Option::is_some)
    }

    /// Removes all findings.
    pub(crate) fn forget_findings(&mut self) {
        self.answers.fill(None);
        self.fault = None;
    }

    /// Whether there is a finding wherever another tally has one.
    pub(crate) fn covers(&self, other: &Self) -> bool {
        let mut answers = self.answers.iter().zip(&other.answers);
        answers.all(|(mine, theirs)| mine.is_some() || theirs.is_none())
            && (self.fault.is_some() || other.fault.is_none())
    }

    /// Renumbers the worlds of all findings.
    pub(crate) fn renumber(&mut self, number: impl Fn(u32) -> u32) {
        for finding in self.answers.iter_mut().flatten().chain(&mut self.fault) {
            finding.world = number(finding.world);
        }
    }

    /// The limits of the check that forbade steps.
    pub(crate) fn limits(&self) -> Limits {
        let held_back = self.held_back.iter().enumerate().filter(|(_, held)| **held).map(|(bound, _)| bound);
        Limits {
            held_back: held_back.collect(),
            packets: self.packets,
            depth: self.depth,
            constraint: self.constraint,
            time_may_stop: self.time_may_stop,
            error: self.error,
        }
    }
}
