//! One attempt at the search of a target: its reductions, its memory of instants, and the way back from these
//! to runs of the target.

use super::disk;
use super::order::answer_calls_early;
use super::recording::{Code, Recording};
use super::shrinking::shrink_runs;
use super::target::{Target, is_expected_run};
use crate::Error;
use crate::check::advice::never::skipped_rows;
use crate::check::advice::size::{Adviser, Subject};
use crate::check::advice::unbounded::unbounded_rules;
use crate::check::attempt::{Attempt, GivenUp, Restart};
use crate::check::reductions::Reductions;
use crate::check::request::{Method, Request};
use crate::check::time::standstill::Standstill;
use crate::check::time::{self, Schedule};
use crate::coverage;
use std::cell::{OnceCell, RefCell};
use std::rc::Rc;
use std::sync::Arc;
use verdi_core::Program;
use verdi_diagnostics::Files;
use verdi_explore::{
    Answer, DeadPacketUse, DiskFolder, FaultSite, Feature, Options, Order, Outcome, StopReason,
};
use verdi_interp::Interp;
use verdi_machine::{Machine, Milestones};
use verdi_search::Searcher;

/// Why an attempt is given up, and so what the next one does differently.
pub(in crate::check) enum Retry {
    Restart(Restart),
    /// It searches with the next memory of instants of this schedule.
    Memory(Box<Schedule>),
    /// It does the same, when there is more room.
    Later,
}

pub(in crate::check) struct Setup {
    target: Rc<Target>,
    pub(in crate::check) attempt: Attempt,
    /// With endless time, a search forgets instants.
    schedule: Option<Schedule>,
    /// Whether it continues from the checkpoint that was given.
    pub(super) resumes: bool,
    /// The program with the memory of the schedule, and without reductions.
    pub(in crate::check) program: Arc<Program>,
    pub(in crate::check) reductions: Reductions,
    pub(in crate::check) options: Options,
    pub(in crate::check) recording: Option<Arc<Recording>>,
    pub(super) code: Code,
    pub(in crate::check) adviser: RefCell<Adviser>,
    /// The reference engines of `program`, and of the target if that is another. No budget abandons their
    /// work.
    machine: Machine,
    exact: Option<Machine>,
    is_likely_endless: OnceCell<bool>,
    may_add_reduce: OnceCell<bool>,
}

/// The milestones of a program, with those of the witnesses that a request asks for.
pub(super) fn milestones_of(program: &Arc<Program>, request: &Request) -> Milestones {
    match &request.watched {
        Some(points) => coverage::milestones(program, points),
        None => Milestones::new(Arc::clone(program), &skipped_rows::watched(program)),
    }
}

impl Setup {
    /// The search as it was requested.
    ///
    /// # Errors
    /// The program needs all its instants, or the folder of `--disk` cannot be used.
    pub(in crate::check) fn first(target: &Rc<Target>) -> Result<Self, Error> {
        let Target { program, request, span, .. } = &**target;
        // Random runs need not forget.
        let forgets = time::is_endless(program) && !matches!(request.method, Method::Random(_));
        let schedule = if forgets { Schedule::new(program) } else { None };
        if forgets && schedule.is_none() {
            return Err(time::needs_bound(program, *span, None).into());
        }
        let disk = request.storage.disk.as_deref().map(disk::open).transpose()?;
        Self::new(target, Attempt::default(), schedule, true, disk)
    }

    /// The attempt that follows this one.
    ///
    /// # Errors
    /// See [`Self::first`].
    pub(in crate::check) fn after(&self, retry: Retry) -> Result<Self, Error> {
        let (attempt, schedule, resumes) = match retry {
            Retry::Restart(restart) => {
                let attempt = self.attempt.after(restart).unwrap_or_else(|| {
                    unreachable!("{:?} has no reduction that causes {restart:?}", self.attempt)
                });
                let resumes =
                    matches!(restart, Restart::SavedWithAllData | Restart::SavedWithoutStrictProperties);
                (attempt, self.schedule.clone(), resumes)
            }
            Retry::Later => (self.attempt, self.schedule.clone(), self.resumes),
            // With another memory, it is another program.
            Retry::Memory(schedule) => (Attempt::default(), Some(*schedule), false),
        };

        // This attempt still has the lock of the folder, so it cannot be opened again.
        Self::new(&self.target, attempt, schedule, resumes, self.options.disk.clone())
    }

    fn new(
        target: &Rc<Target>,
        attempt: Attempt,
        schedule: Option<Schedule>,
        resumes: bool,
        disk: Option<Arc<DiskFolder>>,
    ) -> Result<Self, Error> {
        let request = &target.request;
        let program = match &schedule {
            Some(schedule) => Arc::new(schedule.applied_to(&target.program)),
            None => Arc::clone(&target.program),
        };

        let wanted = attempt.wanted(request.reductions);
        let reductions = match schedule.is_none() && wanted == request.reductions {
            true => target.requested.clone(),
            false => Reductions::of(&program, request, wanted, target.span)?,
        };
        let plain = reductions.without_strict_properties().filter(|_| attempt.given_up > GivenUp::Slice);
        let reductions = plain.unwrap_or(reductions);
        let options = options_of(target, &program, &reductions, disk);

        // Only a search that runs all code in this process, from the first world on, can tell what has run.
        let is_resumed = resumes && request.storage.resume_from.is_some();
        let records = request.storage.hosts.is_none() && !is_resumed && request.is_exhaustive();
        let searched = reductions.searched(&program);
        let milestones = records.then(|| milestones_of(searched, request));
        let code = match target.added_bounds {
            0 => Code::new(milestones),
            _ => Code::shared(searched, milestones, &mut target.code_of_rounds.borrow_mut()),
        };
        let tries_packets = request.is_fast() && options.dead_packets != DeadPacketUse::Keep;

        let machine_of = |program: &Arc<Program>| Machine::new(Interp::new(Arc::clone(program)));
        Ok(Self {
            target: Rc::clone(target),
            recording: code
                .milestones
                .clone()
                .map(|milestones| Arc::new(Recording::new(milestones, tries_packets))),
            machine: machine_of(&program),
            exact: schedule.as_ref().map(|_| machine_of(&target.program)),
            adviser: RefCell::default(),
            is_likely_endless: OnceCell::new(),
            may_add_reduce: OnceCell::new(),
            attempt,
            schedule,
            resumes,
            program,
            reductions,
            options,
            code,
        })
    }

    pub(in crate::check) fn request(&self) -> &Request {
        &self.target.request
    }

    /// The program with the reductions.
    pub(super) fn searched(&self) -> &Arc<Program> {
        self.reductions.searched(&self.program)
    }

    /// The searches of that program, which record what they run if they can.
    pub(super) fn searcher(&self) -> Searcher<'_> {
        let searcher =
            self.code.milestones.as_ref().map_or_else(|| Searcher::new(self.searched()), Searcher::recording);
        searcher.sharing(&self.code.compiled)
    }

    /// The searches of the program without the reductions, which record nothing.
    pub(super) fn plain_searcher(&self) -> Searcher<'_> {
        let searcher = Searcher::new(&self.program);
        if Arc::ptr_eq(&self.program, self.searched()) {
            searcher.sharing(&self.code.compiled)
        } else {
            searcher
        }
    }

    pub(in crate::check) fn forgets(&self) -> bool {
        self.schedule.is_some()
    }

    pub(in crate::check) fn subject<'a>(&'a self, files: &'a Files) -> Subject<'a> {
        let Self { program, reductions, target, .. } = self;
        Subject { program, reductions, request: &target.request, files, span: target.span }
    }

    /// Whether a rule without a bound adds packets.
    pub(in crate::check) fn is_likely_endless(&self) -> bool {
        *self.is_likely_endless.get_or_init(|| !unbounded_rules(self.searched()).is_empty())
    }

    /// Whether a second try with `reduce` would have more reductions.
    pub(super) fn has_second_try(&self) -> bool {
        *self.may_add_reduce.get_or_init(|| {
            self.reductions.plan.uses(Feature::SecondTry)
                && self.reductions.with_reduce(&self.program, self.request(), self.target.span).is_some()
        })
    }

    /// Whether such a try may end a search whose packets pile up.
    pub(in crate::check) fn may_add_reduce(&self) -> bool {
        self.target.graph_claims().next().is_none() && self.has_second_try()
    }

    /// The next memory of instants after a search that a limit has cut, if one with a memory for each site
    /// may be smaller.
    pub(in crate::check) fn retry_if_too_large(&self, cut_by: Option<StopReason>) -> Option<Retry> {
        let schedule =
            self.schedule.clone().filter(|_| matches!(cut_by, Some(StopReason::Worlds | StopReason::Memory)));
        Some(Retry::Memory(Box::new(schedule?.after_too_large()?)))
    }

    /// Turns the runs of a search into runs of the target that are easy to read. If the search has had a
    /// runtime error that may be one of the attempt, returns the retry, and keeps only the runs that are
    /// real.
    ///
    /// # Errors
    /// No memory of instants is long enough.
    pub(super) fn restore(
        &self,
        outcome: &mut Outcome,
        may_have_detours: bool,
    ) -> Result<Option<Retry>, Error> {
        self.reductions.restore_numbers(outcome.answers.iter_mut(), outcome.fault.as_mut());
        let needs_all_data = !self.reductions.restore_data(outcome);
        let is_strict_fault = self.reductions.has_strict_properties() && outcome.has_fault(&self.program);
        let undecided = time::undecided(&self.machine, outcome);

        let retry = match (&self.schedule, &undecided) {
            _ if needs_all_data => Some(Retry::Restart(Restart::NeedsAllData)),
            _ if is_strict_fault => Some(Retry::Restart(Restart::StrictPropertyFaulted)),
            (Some(tried), Some(undecided)) => {
                let Target { program, span, request, .. } = &*self.target;
                let longer = tried.clone().after(&self.machine, outcome, undecided, &request.base.budget);
                let longer =
                    longer.ok_or_else(|| time::needs_bound(program, *span, Some(undecided.place)))?;
                Some(Retry::Memory(Box::new(longer)))
            }
            _ => None,
        };
        if retry.is_some() {
            let is_real = |answer: &Answer| {
                let site = answer.run().map(|run| run.fault.as_ref().map(|(_, site)| site));
                undecided.is_none() && site.is_some_and(|site| !matches!(site, Some(FaultSite::Property(_))))
            };
            outcome
                .answers
                .iter_mut()
                .filter(|answer| !is_real(answer))
                .for_each(|it| *it = Answer::NotFound);
            outcome.fault = None;
        }

        let has_new_steps = self.reductions.restore_runs(outcome);
        let is_shortest =
            !has_new_steps && self.request().is_exhaustive() && self.options.search == Order::BreadthFirst;
        if (!is_shortest || may_have_detours) && outcome.answers.iter().any(|answer| answer.run().is_some()) {
            shrink_runs(&self.plain_searcher(), self.request().engine, &mut outcome.answers, &self.options);
        }
        if is_shortest {
            answer_calls_early(&self.machine, outcome);
        }
        if let Some(exact) = &self.exact {
            time::restore_instants(&self.machine, exact, outcome);
        }
        Ok(retry)
    }

    /// Turns the run to a stop of time into one of the target.
    pub(in crate::check) fn restore_standstill(&self, standstill: Standstill) -> Standstill {
        let (Standstill::After(run), Some(exact)) = (&standstill, &self.exact) else { return standstill };
        let restored = time::translate((&self.machine, run), exact, &|_| true);
        Standstill::After(
            restored.unwrap_or_else(|| unreachable!("this is no run if no instant is forgotten: {run:?}")),
        )
    }
}

fn options_of(
    target: &Target,
    program: &Program,
    reductions: &Reductions,
    disk: Option<Arc<DiskFolder>>,
) -> Options {
    let storage = &target.request.storage;
    let forgets =
        program.clocks.as_ref().is_some_and(|clocks| clocks.memory.is_some()) && program.keeps_instants();
    reductions.applied_to(Options {
        // The search ends when all properties that the check names are decided.
        background: target.implicit.into_iter().collect(),
        expected: program.properties.iter().filter(|(_, it)| is_expected_run(it)).map(|(id, _)| id).collect(),
        // Other machines would not know that it ends.
        ends_at_fault: (reductions.has_strict_properties() || reductions.is_sliced() || forgets)
            && storage.hosts.is_none(),
        disk,
        ..target.request.base.clone()
    })
}
