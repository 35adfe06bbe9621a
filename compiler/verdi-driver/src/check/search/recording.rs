//! Where a search records which code it has run.

use crate::check::request::Request;
use crate::coverage;
use std::collections::BTreeSet;
use std::sync::{Arc, OnceLock};
use verdi_core::Program;
use verdi_explore::{DeadPacketUse, Options};
use verdi_machine::{Milestone, Milestones};

/// What a search records for its notes.
pub(crate) struct Recording {
    pub(crate) milestones: Arc<Milestones>,
    /// Those of an abstract search, if one has begun. They may be in no real run.
    pub(super) of_abstract_worlds: OnceLock<Arc<Milestones>>,
    /// Whether the search may ask which packets are dead. It then delivers them in states that they never
    /// meet, and which ones depends on its threads.
    pub(crate) tries_packets: bool,
}

/// The milestones of a program, with those of the witnesses that a request asks for.
pub(super) fn milestones_of(program: &Arc<Program>, request: &Request) -> Arc<Milestones> {
    Arc::new(match &request.watched {
        Some(points) => coverage::milestones(program, points),
        None => Milestones::new(Arc::clone(program), &Default::default()),
    })
}

impl Recording {
    /// `None` unless all code that the search needs runs in this process, from the first world on.
    pub(super) fn of(program: &Arc<Program>, request: &Request, options: &Options) -> Option<Self> {
        let is_whole = request.storage.hosts.is_none() && request.storage.resume_from.is_none();
        (is_whole && request.is_exhaustive()).then(|| Self {
            milestones: milestones_of(program, request),
            of_abstract_worlds: OnceLock::new(),
            tries_packets: request.is_fast() && options.dead_packets != DeadPacketUse::Keep,
        })
    }

    /// The milestones that abstract worlds have passed, and no real one so far.
    pub(crate) fn unconfirmed(&self) -> BTreeSet<Milestone> {
        let Some(possible) = self.of_abstract_worlds.get() else { return BTreeSet::new() };
        let anywhere = &possible.passed() - &self.milestones.passed();
        let after_change = &possible.passed_after_change() - &self.milestones.passed_after_change();
        &anywhere | &after_change
    }
}
