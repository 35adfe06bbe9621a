//! Makes one attempt at the search of a check, with the method that was requested.

mod checkpoint;
mod disk;
pub(crate) mod endless;
#[cfg_attr(target_family = "wasm", path = "search/no_hosts.rs")]
mod hosts;
mod liveness;
mod order;
mod recording;
mod shrinking;
mod swarm;
mod zones;

pub(crate) use liveness::{GraphFindings, is_disconnect};
pub(crate) use recording::Recording;
pub(super) use zones::{ZoneOutcome, ZoneSearch};

use super::advice::size::{Adviser, Subject};
use super::reductions::Reductions;
use super::request::{Method, Request};
use super::rounds::RoundResults;
use super::rules::bound_name;
use super::time::standstill::Standstill;
use super::{plan, time};
use crate::notes::{Note, SetupNote, StorageNote};
use crate::reporter::Reporter;
use order::answer_calls_early;
use shrinking::shrink_runs;
use std::sync::Arc;
use verdi_core::{Expect, Program, Property, PropertyId, PropertyKind};
use verdi_diagnostics::Files;
use verdi_explore::{
    Checkpoints, Coverage, Feature, Go, Options, Order, Outcome, Phase, Rival, Stats, StopReason, answered_by,
};
use verdi_hir::hir;
use verdi_interp::Interp;
use verdi_machine::Machine;
use verdi_machine::platform::Instant;
use verdi_search::Searcher;

/// A search, and what it is for.
#[derive(Clone, Copy)]
pub(crate) struct Search<'a> {
    pub(crate) request: &'a Request,
    pub(crate) check: &'a hir::Check,
    /// The sources, at which notes point.
    pub(crate) files: &'a Files,
    /// The title for progress reports.
    pub(crate) title: &'a str,
    pub(crate) network: &'a str,
}

/// What the jobs of one attempt share.
#[derive(Clone, Copy)]
struct Setup<'a> {
    /// The program without reductions.
    program: &'a Arc<Program>,
    reductions: &'a Reductions,
    options: &'a Options,
    recording: Option<&'a Recording>,
}

/// The result of a search.
pub(crate) struct SearchResult {
    /// The reference engine for the program without reductions.
    pub(crate) machine: Machine,
    /// The engine for the program that was searched instead, if that forgets instants. Lassos are runs of this one.
    pub(crate) forgetful: Option<Machine>,
    /// What the graph of all steps has shown besides answers.
    pub(crate) graph: GraphFindings,
    /// Whether a runtime error has replaced an initial world.
    pub(crate) lacks_initial_world: bool,
    /// Why no property can be said to hold, although the search found nothing. Its run is one of `machine`.
    pub(crate) standstill: Option<Standstill>,
    /// The answers. Their runs are runs of `machine`.
    pub(crate) outcome: Outcome,
    pub(crate) notes: Vec<Note>,
    /// What the search has come to, if it can tell.
    pub(crate) recording: Option<Recording>,
    pub(crate) rounds: RoundResults,
}

impl SearchResult {
    /// A result that has nothing but an outcome.
    fn new(program: &Arc<Program>, outcome: Outcome) -> Self {
        Self {
            machine: Machine::new(Interp::new(Arc::clone(program))),
            forgetful: None,
            graph: GraphFindings::default(),
            lacks_initial_world: false,
            standstill: None,
            outcome,
            notes: Vec::new(),
            recording: None,
            rounds: RoundResults::default(),
        }
    }

    /// The most worlds of a further search of the same check, if that might not end by itself.
    pub(crate) fn worlds_of_next_search(&self) -> Option<u64> {
        let stats = &self.outcome.stats;
        endless::exact_worlds_max(stats).or(self.rounds.has_runs.then(|| stats.visited()))
    }

    /// The engine in which the cycles of the search's own lassos close.
    pub(super) fn machine_of_lassos(&self) -> &Machine {
        self.graph.looping.as_ref().or(self.forgetful.as_ref()).unwrap_or(&self.machine)
    }
}

/// Checks that a request can be carried out for a number of checks.
///
/// # Errors
/// Its parts do not go together, or a file that it names cannot be used.
pub(crate) fn validate(request: &Request, checks: usize) -> anyhow::Result<()> {
    plan::validate(request)?;
    checkpoint::validate(&request.storage, checks)?;
    disk::validate(request)?;
    hosts::validate(&request.storage)
}

impl Search<'_> {
    /// Searches a program with the given reductions, decides its liveness properties, and makes its runs readable.
    ///
    /// # Errors
    /// A checkpoint, the folder of `--disk` or the workers cannot be used.
    pub(super) fn run_attempt(
        self,
        program: &Arc<Program>,
        reductions: &Reductions,
        rivals: &mut [&mut dyn Rival],
        reporter: &mut dyn Reporter,
    ) -> anyhow::Result<SearchResult> {
        let request = self.request;
        let options = &self.options(program, reductions)?;
        let reduced = reductions.searched(program);
        let mut checkpoints =
            checkpoint::open(request, options, self.title, self.network, reduced, self.files)?;
        let recording = Recording::of(reduced, request, options);
        let setup = Setup { program, reductions, options, recording: recording.as_ref() };

        let mut adviser =
            Adviser::new(Subject { program, reductions, request, files: self.files, span: self.check.span });
        let mut progress = |stats: &Stats| {
            reporter.progress(&phase_title(self.title, reduced, stats.phase), stats);
            if reporter.takes_advice() && !stats.counts_zones {
                adviser.while_running(stats).iter().for_each(|note| reporter.advise(&note.to_string()));
            }
            Go::On
        };

        let (outcome, method_notes) = self.explore(setup, rivals, &mut checkpoints, &mut progress)?;
        let mut result = SearchResult::new(program, outcome);
        if result.outcome.coverage == Coverage::Stopped(StopReason::Overtaken) {
            reporter.done();
            return Ok(result);
        }

        if !has_all_infinite_runs(program, &result.outcome, rivals) {
            self.decide_infinite_runs(setup, &mut result, &method_notes, &mut progress);
        }
        reporter.done();
        self.make_runs_readable(setup, &mut result);

        self.add_notes(setup, &mut result, method_notes);
        let SearchResult { outcome, notes, machine, .. } = &mut result;
        if request.wants_advice {
            notes.extend(adviser.notes(outcome));
        }
        notes.extend(
            (outcome.stats.on_disk > 0)
                .then_some(Note::Storage(StorageNote::OnDisk { worlds: outcome.stats.on_disk })),
        );
        notes.extend(checkpoint::note(&request.storage, &checkpoints, outcome.is_stopped()));

        let has_error = || machine.initial_worlds().any(|world| world.is_err());
        let lacks_initial_world = outcome.has_fault(program) && !outcome.is_stopped() && has_error();
        Ok(SearchResult { lacks_initial_world, recording, ..result })
    }

    /// Explores the worlds within the budget. Some methods also return notes.
    fn explore(
        self,
        setup: Setup<'_>,
        rivals: &mut [&mut dyn Rival],
        checkpoints: &mut Checkpoints,
        progress: &mut dyn FnMut(&Stats) -> Go,
    ) -> anyhow::Result<(Outcome, Vec<Note>)> {
        let started = Instant::now();
        let mut reported = Stats::default();
        let mut progress = |stats: &Stats| {
            if stats.phase == Phase::Round {
                return progress(&Stats { elapsed: stats.elapsed, phase: stats.phase, ..reported });
            }
            if !stats.counts_zones {
                reported = *stats;
            }
            progress(stats)
        };

        // Other hosts would wait for one that abandons its part, and a checkpoint needs all steps of a world
        // or none.
        let storage = &self.request.storage;
        let may_be_abandoned = storage.hosts.is_none() && storage.save_to.is_none();
        let mut run = || self.run_method(setup, rivals, checkpoints, &mut progress);
        let searched = if may_be_abandoned { setup.options.budget.spend(run) } else { Ok(run()) };

        let (mut outcome, notes) = searched.unwrap_or_else(|limit| {
            let stats = Stats { elapsed: started.elapsed(), ..reported };
            Ok((Outcome::stopped(setup.program.properties.len(), limit.into(), stats), Vec::new()))
        })?;
        setup.reductions.restore_numbers(outcome.answers.iter_mut(), outcome.fault.as_mut());
        Ok((outcome, notes))
    }

    /// Decides liveness, and whether time can stop, unless the search has needed a forgotten instant.
    fn decide_infinite_runs(
        self,
        Setup { program, reductions, options, .. }: Setup<'_>,
        result: &mut SearchResult,
        method_notes: &[Note],
        progress: &mut dyn FnMut(&Stats) -> Go,
    ) {
        let request = self.request;
        let outcome = &mut result.outcome;
        if time::undecided(&result.machine, outcome).is_some() {
            return;
        }

        let reduced = reductions.searched(program);
        result.graph =
            liveness::decide(reduced, reductions, request, options, outcome, method_notes, progress);
        result.standstill = Standstill::find(program, outcome, request.engine, options, progress);
    }

    /// Turns the runs into runs of the program itself, and shortens those that may have detours.
    fn make_runs_readable(self, setup: Setup<'_>, result: &mut SearchResult) {
        let Setup { program, reductions, options, recording } = setup;
        let engine = self.request.engine;
        let outcome = &mut result.outcome;
        let has_new_steps = reductions.restore_runs(outcome);
        if has_new_steps || !self.request.is_exhaustive() || options.search != Order::BreadthFirst {
            return shrink_runs(program, engine, outcome, options);
        }

        let has_rival = recording.is_some_and(|it| it.of_abstract_worlds.get().is_some());
        if outcome.stats.is_abstract || outcome.stats.has_detours || has_rival && outcome.is_stopped() {
            shrink_runs(program, engine, outcome, options);
        }
        answer_calls_early(&result.machine, outcome);
    }

    /// Adds the notes on what the verdicts mean.
    fn add_notes(self, setup: Setup<'_>, result: &mut SearchResult, method_notes: Vec<Note>) {
        let SearchResult { outcome, notes, graph, standstill, .. } = result;
        let program = setup.program;
        notes.extend(setup.reductions.notes(program, &outcome.stats));
        notes.extend(idle_bounds(program, self.request));
        notes.extend(time::standstill::notes(program, &outcome.coverage));
        notes.extend(method_notes);
        notes.extend(graph.notes.drain(..).filter(|_| standstill.is_none()));
    }

    fn options(self, program: &Program, reductions: &Reductions) -> anyhow::Result<Options> {
        let storage = &self.request.storage;
        let forgets =
            program.clocks.as_ref().is_some_and(|clocks| clocks.memory.is_some()) && program.keeps_instants();
        Ok(reductions.applied_to(Options {
            // The search ends when all properties that the check names are decided.
            background: implicit_no_fault(program, self.check).into_iter().collect(),
            expected: program
                .properties
                .iter()
                .filter(|(_, it)| is_expected_run(it))
                .map(|(id, _)| id)
                .collect(),
            // Other machines would not know that it ends.
            ends_at_fault: (reductions.has_strict_properties() || forgets) && storage.hosts.is_none(),
            disk: storage.disk.as_deref().map(disk::open).transpose()?,
            ..self.request.base.clone()
        }))
    }

    /// Runs the search that was requested. Only the fast search in memory has rivals.
    fn run_method(
        self,
        setup: Setup<'_>,
        rivals: &mut [&mut dyn Rival],
        checkpoints: &mut Checkpoints,
        progress: &mut dyn FnMut(&Stats) -> Go,
    ) -> anyhow::Result<(Outcome, Vec<Note>)> {
        let Setup { reductions, options, recording, .. } = setup;
        if let Some(recording) = recording.filter(|_| reductions.plan.uses(Feature::Abstract)) {
            return Ok(self.run_to_end(setup.program, reductions, recording, rivals, options, progress));
        }

        let Request { method, engine, ref storage, .. } = *self.request;
        let program = reductions.searched(setup.program);
        let searcher = || match recording {
            Some(recording) => Searcher::recording(&recording.milestones),
            None => Searcher::new(program),
        };
        let outcome = match (method, &storage.hosts) {
            (Method::Fast, Some(file)) => {
                return hosts::share(file, storage, self.title, program, options, progress);
            }
            (Method::Fast, None) if storage.is_in_memory() => {
                searcher().fast_with_rivals(rivals, options, progress)
            }
            (Method::Fast, None) => searcher()
                .fast_with_checkpoints(options, checkpoints, progress)
                .map_err(|why| checkpoint::cannot_resume(storage, &why))?,
            (Method::Reference, _) => searcher().reference(options, progress),
            (Method::Random(sampling), _) => searcher().sample(engine, &sampling, options, progress),
            (Method::Bitstate { searches, bytes }, _) => {
                let options = Options { memory_max: Some(bytes), ..options.clone() };
                return Ok(swarm::run(program, engine, searches, &options, progress));
            }
        };
        Ok((outcome, Vec::new()))
    }
}

/// Whether a search that has not visited all worlds needs no graph, because rivals have the runs that it
/// would look for.
fn has_all_infinite_runs(program: &Program, outcome: &Outcome, rivals: &[&mut dyn Rival]) -> bool {
    let answered = answered_by(rivals);
    matches!(outcome.coverage, Coverage::Decided | Coverage::Stopped(_))
        && program.properties.iter().all(|(id, it)| !it.kind.needs_graph() || answered.contains(&id))
}

/// Whether a check claims that there is a finite run that answers a property.
fn is_expected_run(property: &Property) -> bool {
    !property.kind.needs_graph()
        && (property.kind == PropertyKind::Reach) == (property.expect == Expect::Holds)
}

/// A note for each `--bound` on a rule that the check lacks. It is no error, because the flag is for all checks and networks.
fn idle_bounds(program: &Program, request: &Request) -> Vec<Note> {
    let is_rule = |name: &str| program.network.rules.values().any(|rule| rule.name == name);
    let idle = request.bounds.iter().filter(|bound| match bound.is_selective() {
        true => program.bounds.iter().all(|own| bound_name(program, own) != bound.rule),
        false => bound.is_on_rule() && bound.limit > 0 && !is_rule(&bound.rule),
    });
    idle.map(|bound| Note::Setup(SetupNote::IdleBound { rule: bound.rule.to_string() })).collect()
}

/// The title for progress reports: that of the check, and what the search does at the moment.
pub(super) fn phase_title(title: &str, program: &Program, phase: Phase) -> String {
    let retrace = |id: PropertyId| {
        let property = &program.properties[id];
        let found = if property.kind == PropertyKind::Reach { "reached" } else { "violated" };
        format!("{title}: `{}` is {found}; reconstructing the run", property.name)
    };
    match phase {
        Phase::Search => title.to_owned(),
        Phase::Retrace(property) => property
            .map_or_else(|| format!("{title}: a step has a runtime error; reconstructing the run"), retrace),
        Phase::Liveness => format!("{title}: liveness"),
        Phase::Round => format!("{title}: trying small runs"),
        Phase::Standstill => format!("{title}: can time stop?"),
        Phase::Hangs => format!("{title}: does a thread hang?"),
        Phase::Reconnect => format!("{title}: waiting for a worker that was lost"),
    }
}

/// The `no_fault` that lowering adds to a check that does not name it.
pub(crate) fn implicit_no_fault(program: &Program, check: &hir::Check) -> Option<PropertyId> {
    let mut properties = program.properties.iter();
    let implicit = properties.find(|(_, property)| {
        property.kind == PropertyKind::NoFault
            && property.expect == Expect::Holds
            && property.span == check.span
    });
    implicit.map(|(id, _)| id)
}
