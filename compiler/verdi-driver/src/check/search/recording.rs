//! Where a search records which code it has run.

use crate::check::advice::never::skipped_rows;
use crate::check::request::Request;
use crate::coverage;
use std::collections::BTreeSet;
use std::sync::{Arc, OnceLock};
use verdi_core::{FuncId, Program};
use verdi_explore::{DeadPacketUse, Options};
use verdi_machine::{Milestone, Milestones};

/// What a search records for its notes.
pub(crate) struct Recording {
    pub(crate) milestones: Arc<Milestones>,
    /// Those of real runs of the same program with compacted logs, if an abstract search would need that.
    pub(super) of_compacted: OnceLock<Arc<Milestones>>,
    /// Those of an abstract search or of joined zones, if there are any. They may be in no real run.
    pub(super) of_abstract_worlds: OnceLock<Arc<Milestones>>,
    /// Whether the search may ask which packets are dead. It then delivers them in states that they never
    /// meet, and which ones depends on its threads.
    pub(crate) tries_packets: bool,
}

/// The milestones of a program, with those of the witnesses that a request asks for.
pub(super) fn milestones_of(program: &Arc<Program>, request: &Request) -> Arc<Milestones> {
    Arc::new(match &request.watched {
        Some(points) => coverage::milestones(program, points),
        None => Milestones::new(Arc::clone(program), &skipped_rows::watched(program)),
    })
}

impl Recording {
    /// `None` unless all code that the search needs runs in this process, from the first world on.
    pub(super) fn of(program: &Arc<Program>, request: &Request, options: &Options) -> Option<Self> {
        let is_whole = request.storage.hosts.is_none() && request.storage.resume_from.is_none();
        (is_whole && request.is_exhaustive()).then(|| Self {
            milestones: milestones_of(program, request),
            of_compacted: OnceLock::new(),
            of_abstract_worlds: OnceLock::new(),
            tries_packets: request.is_fast() && options.dead_packets != DeadPacketUse::Keep,
        })
    }

    pub(super) fn for_zones(program: &Arc<Program>, request: &Request) -> Self {
        Self {
            milestones: milestones_of(program, request),
            of_compacted: OnceLock::new(),
            of_abstract_worlds: OnceLock::from(milestones_of(program, request)),
            tries_packets: false,
        }
    }

    /// What `read` finds in the milestones of all real runs.
    pub(crate) fn real(&self, read: fn(&Milestones) -> BTreeSet<Milestone>) -> BTreeSet<Milestone> {
        let mut found = read(&self.milestones);
        found.extend(self.of_compacted.get().into_iter().flat_map(|it| self.shared(it, read)));
        found
    }

    /// What `read` finds in other milestones, without the statements of functions that were rewritten.
    fn shared(
        &self,
        other: &Milestones,
        read: fn(&Milestones) -> BTreeSet<Milestone>,
    ) -> BTreeSet<Milestone> {
        let own = self.milestones.program();
        let is_kept = |func: FuncId| {
            Arc::ptr_eq(own, other.program())
                || own.functions.get(func).is_some_and(|it| it.body == other.program().functions[func].body)
        };
        let mut found = read(other);
        found.retain(|milestone| !matches!(milestone, Milestone::Ran(stmt) if !is_kept(stmt.func)));
        found
    }

    /// The milestones that abstract worlds have passed, and no real one so far.
    pub(crate) fn unconfirmed(&self) -> BTreeSet<Milestone> {
        let Some(possible) = self.of_abstract_worlds.get() else { return BTreeSet::new() };
        let lacking = |read| &self.shared(possible, read) - &self.real(read);
        &lacking(Milestones::passed) | &lacking(Milestones::passed_after_change)
    }
}
