//! The state of an agenda: its jobs, and what is known in each scope.

use super::clock::Clock;
use super::tuning::{LARGE_FROM_NS, LENGTHY_FROM_NS, PROTRACTED_FROM_NS, QUICK_NS};
use super::zone_pace::{self, ZonePace};
use crate::check::job::{Job, Method, Scope};
use crate::check::ledger::Ledger;
use crate::check::refinement::RefinementResult;
use crate::check::rounds::Rounds;
use crate::check::search::bursts;
use crate::check::search::setup::Setup;
use crate::check::search::target::Target;
use std::rc::Rc;
use verdi_core::PropertyId;
use verdi_diagnostics::Diagnostic;
use verdi_explore::{Coverage, Growth, Headway, StopReason};

/// A job on the agenda.
pub(super) struct Entry {
    pub(super) job: Job,
    /// What it has reported at its last pause. `None` before its first turn.
    pub(super) headway: Option<Headway>,
}

impl Entry {
    pub(super) fn work(&self) -> u64 {
        self.headway.as_ref().map_or(0, |headway| headway.work)
    }
}

/// How far the search of the worlds of a scope has come.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Stage {
    Unbegun,
    Exploring,
    /// A search has visited all worlds.
    Finite,
    /// An abstract search has covered them.
    Endless,
    /// The searches have ended without that.
    Partial,
}

/// What is known in one scope.
pub(super) struct Book {
    pub(super) target: Rc<Target>,
    /// The current attempt, if ticks take part.
    pub(super) setup: Option<Rc<Setup>>,
    pub(super) ledger: Ledger,
    pub(super) stage: Stage,
    pub(super) clock: Clock,
    pub(super) zone_pace: ZonePace,
    /// Whether the attempt has been announced as large.
    pub(super) is_large: bool,
    /// What the scout of the attempt has seen.
    pub(super) growth: Option<Rc<Growth>>,
    /// Why ticks cannot search the program, although zones may.
    pub(super) refusal: Option<Vec<Diagnostic>>,
    /// Why the budget is used up, as it was last read.
    pub(super) overdue: Option<StopReason>,
}

impl Book {
    pub(super) fn new(target: Target) -> Self {
        let program = &target.program;
        let foreseen = if target.defers_first_worlds() { zone_pace::steps_of_start(program) } else { 0 };
        Self {
            setup: None,
            ledger: Ledger::new(program),
            stage: Stage::Unbegun,
            clock: Clock::new(program, foreseen),
            zone_pace: ZonePace::of(program, target.request.zones),
            is_large: false,
            growth: None,
            refusal: None,
            overdue: None,
            target: Rc::new(target),
        }
    }

    pub(super) fn is_explored(&self) -> bool {
        !matches!(self.stage, Stage::Unbegun | Stage::Exploring)
    }

    pub(super) fn has_taken_long(&self) -> bool {
        self.clock.elapsed_ns() >= LARGE_FROM_NS || self.clock.likely_ns() >= QUICK_NS
    }

    pub(super) fn is_lengthy(&self) -> bool {
        self.clock.likely_ns() >= LENGTHY_FROM_NS
    }

    pub(super) fn is_protracted(&self) -> bool {
        self.clock.elapsed_ns() >= PROTRACTED_FROM_NS
    }

    /// What the searches with ticks have covered in this attempt, once one of them has ended.
    pub(super) fn coverage(&self) -> Option<&Coverage> {
        self.ledger.ticks().map(|ticks| &ticks.outcome.coverage)
    }
}

/// All that decides which job goes on.
pub(super) struct Board {
    /// In the order of their ranks.
    pub(super) entries: Vec<Entry>,
    pub(super) check: Book,
    pub(super) round: Option<Book>,
    pub(super) rounds: Rounds,
    /// By position. `None` until the job of the claim has ended.
    pub(super) refinements: Vec<Option<RefinementResult>>,
    /// Whether the refinements may carry all other claims.
    pub(super) may_carry_all: bool,
    /// Whether the other jobs wait until the refinements have ended, because the memory is too small for
    /// both.
    pub(super) is_postponed: bool,
}

impl Board {
    pub(super) fn book(&self, scope: Scope) -> &Book {
        self.round.as_ref().filter(|_| scope == Scope::Round).unwrap_or(&self.check)
    }

    pub(super) fn book_mut(&mut self, scope: Scope) -> &mut Book {
        self.round.as_mut().filter(|_| scope == Scope::Round).unwrap_or(&mut self.check)
    }

    pub(super) fn entry(&self, scope: Scope, method: Method) -> Option<&Entry> {
        self.entries.iter().find(|entry| entry.job.scope == scope && entry.job.method == method)
    }

    /// What a job has reported, if it has had a turn.
    pub(super) fn headway(&self, scope: Scope, method: Method) -> Option<&Headway> {
        self.entry(scope, method)?.headway.as_ref()
    }

    /// Whether a search of worlds that has not ended has found a run for a property.
    pub(super) fn is_found(&self, scope: Scope, property: usize) -> bool {
        let mut searches = [Method::Worlds, Method::Symbolic].into_iter();
        searches
            .any(|method| self.headway(scope, method).is_some_and(|it| it.found.get(property) == Some(&true)))
    }

    /// Whether the check has a run for a property that needs no bound, or will have.
    pub(super) fn has_real_run(&self, scope: Scope, id: PropertyId) -> bool {
        self.book(scope).ledger.has_real_run(id) || self.is_found(scope, id.as_u32() as usize)
    }

    /// The properties that the check waits for, and for which rounds could find a better run.
    pub(super) fn open_claims(&self) -> impl Iterator<Item = PropertyId> {
        let Target { program, implicit, .. } = &*self.check.target;
        let implicit = implicit.filter(|_| program.properties.len() > 1);
        program
            .properties
            .keys()
            .filter(move |id| Some(*id) != implicit && !self.has_real_run(Scope::Check, *id))
    }

    /// Whether runs in bursts could answer an open claim.
    pub(super) fn has_claim_for_bursts(&self) -> bool {
        self.open_claims().any(|id| bursts::can_answer(&self.check.target.program, id))
    }

    /// Whether another round could add anything.
    pub(super) fn has_next_round(&self) -> bool {
        self.rounds.has_next() && !self.check.ledger.has_whole_round() && self.open_claims().next().is_some()
    }

    pub(super) fn is_refining(&self) -> bool {
        self.entries.iter().any(|entry| entry.job.method.refines())
    }

    /// Whether a refinement has decided all other claims.
    pub(super) fn is_all_carried(&self) -> bool {
        let Target { program, implicit, .. } = &*self.check.target;
        self.refinements.iter().flatten().any(|refinement| refinement.decides_all(program, *implicit))
    }
}
