//! Chooses the search that the options request and runs it.

pub(crate) mod checkpoint;
pub(crate) mod disk;
pub(crate) mod hosts;
mod liveness;
mod order;
mod shrinking;
mod swarm;

use super::budget::within_limits;
use super::plan;
use super::prepare::bound_options;
use super::reductions::Reductions;
use super::size::Adviser;
use crate::memory;
use crate::numbers::grouped;
use crate::options::{CheckOptions, SearchOrder, SymbolicChoice};
use crate::reporter::Reporter;
use order::answer_calls_early;
use shrinking::shrink_runs;
use std::cell::Cell;
use std::sync::Arc;
use std::time::Instant;
use verdi_core::{Expect, Program, Property, PropertyId, PropertyKind};
use verdi_explore::{
    Checkpoints, Coverage, Go, Options, Order, Outcome, Phase, SamplingOptions, Stats, SymbolicUse,
};
use verdi_hir::hir;
use verdi_interp::Interp;
use verdi_machine::Machine;

/// What a search is for.
pub(crate) struct SearchTarget<'a> {
    pub(crate) check: &'a hir::Check,
    /// The title for progress reports.
    pub(crate) title: &'a str,
    pub(crate) network: &'a str,
    /// The limit on worlds if the options have none.
    pub(crate) worlds_max: Option<u64>,
}

/// The result of a search.
pub(crate) struct SearchResult {
    /// The reference engine for the program without reductions.
    pub(crate) machine: Machine,
    /// The same for the program that was searched instead, if that forgets instants. Lassos are runs of this one.
    pub(crate) forgetful: Option<Machine>,
    /// The answers. Their runs are runs of that program.
    pub(crate) outcome: Outcome,
    /// The `no_fault` that the check does not name.
    pub(crate) implicit: Option<PropertyId>,
    /// Notes for the reader of the verdicts.
    pub(crate) notes: Vec<String>,
}

/// Searches a program with the given reductions.
///
/// # Errors
/// A checkpoint or the folder of `--disk` cannot be used.
pub(crate) fn run(
    program: Arc<Program>,
    reductions: &Reductions,
    target: &SearchTarget<'_>,
    options: &CheckOptions,
    reporter: &mut dyn Reporter,
) -> anyhow::Result<SearchResult> {
    let implicit = implicit_no_fault(&program, target.check);
    let forgets =
        program.clocks.as_ref().is_some_and(|clocks| clocks.memory.is_some()) && program.keeps_instants();
    let general = explore_options(options);
    let explore_with = reductions.applied_to(Options {
        // The search ends when all properties that the check names are decided.
        background: implicit.into_iter().collect(),
        expected: program.properties.iter().filter(|(_, it)| is_expected_run(it)).map(|(id, _)| id).collect(),
        symbolic: match options.symbolic {
            SymbolicChoice::Off => SymbolicUse::Never,
            SymbolicChoice::On => SymbolicUse::Always,
            SymbolicChoice::Auto => SymbolicUse::IfFaster,
        },
        // Other machines would not know that it ends.
        ends_at_fault: (reductions.without_strict_properties().is_some() || forgets)
            && options.hosts.is_none(),
        disk: disk::open(options)?,
        worlds_max: general.worlds_max.or(target.worlds_max),
        ..general
    });
    let reduced = Arc::clone(reductions.searched(&program));
    let mut checkpoints = checkpoint::open(options, &explore_with, target.title, target.network, &reduced)?;
    let properties = Arc::clone(&reduced);
    let mut adviser = Adviser::new((&program, reductions), (options, &explore_with), target.check.span);
    let (interrupted, started, reported) =
        (reporter.stop_flag(), Instant::now(), Cell::new(Stats::default()));
    let mut progress = |stats: &Stats| {
        reported.set(*stats);
        reporter.progress(&phase_title(target.title, &properties, stats.phase), stats);
        if reporter.takes_advice() {
            for text in adviser.while_running(stats, &|| reporter.stop()) {
                reporter.advise(&text);
            }
        }
        if reporter.stop() { Go::Stop } else { Go::On }
    };
    let mut run = || search(target.title, &reduced, options, &explore_with, &mut checkpoints, &mut progress);
    // Other hosts would wait for one that abandons its part, and a checkpoint needs all steps of a world or none.
    let searched = match options.hosts.is_some() || options.checkpoint.is_some() {
        true => Ok(run()),
        false => within_limits(&explore_with, interrupted.clone(), run),
    };
    let (mut outcome, swarm_notes) = searched.unwrap_or_else(|reason| {
        let stats = Stats { elapsed: started.elapsed(), ..reported.get() };
        Ok((Outcome::stopped(program.properties.len(), reason, stats), Vec::new()))
    })?;
    let machine = Machine::new(Interp::new(Arc::clone(&program)));
    let liveness_notes = match super::time::undecided(&machine, &outcome) {
        Some(_) => Vec::new(),
        None => liveness::check(&reduced, options, (&explore_with, interrupted), &mut outcome, &mut progress),
    };
    reporter.done();
    let finds_shortest = options.search == SearchOrder::Bfs;
    if reductions.restore_runs(&mut outcome) || !finds_shortest {
        shrink_runs(&program, options.engine, &mut outcome, &explore_with, reporter);
    } else {
        answer_calls_early(&machine, &mut outcome);
    }
    let is_stopped = matches!(outcome.coverage, Coverage::Stopped(_));
    let mut notes = reductions.notes(&program, &outcome.stats);
    notes.extend(idle_bounds(&program, options));
    notes.extend(super::time::standstill::notes(&machine, &outcome.coverage));
    notes.extend(symbolic_note(options.symbolic, &outcome.stats));
    notes.extend(swarm_notes);
    notes.extend(liveness_notes);
    notes.extend(adviser.notes(&outcome, &|| reporter.stop()));
    notes.extend(disk::note(&outcome.stats));
    notes.extend(checkpoint::note(options, &checkpoints, is_stopped));
    Ok(SearchResult { machine, forgetful: None, outcome, implicit, notes })
}

/// Whether a check claims that there is a finite run that answers a property.
fn is_expected_run(property: &Property) -> bool {
    !property.kind.is_live() && (property.kind == PropertyKind::Reach) == (property.expect == Expect::Holds)
}

/// A note for each `--bound` on a rule that the check lacks. It is no error, because the flag is for all checks and networks.
fn idle_bounds(program: &Program, options: &CheckOptions) -> Vec<String> {
    let is_rule = |name: &str| program.network.rules.values().any(|rule| rule.name == name);
    let bounds = bound_options(options).bounds.into_iter();
    let idle = bounds.filter(|bound| bound.limit > 0 && !is_rule(&bound.rule));
    idle.map(|bound| format!("`--bound` has no effect on `{}`: this check has no such rule", bound.rule))
        .collect()
}

/// The title for progress reports: that of the check, and what the search does at the moment.
fn phase_title(title: &str, program: &Program, phase: Phase) -> String {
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
        Phase::Reconnect => format!("{title}: waiting for a worker that was lost"),
    }
}

/// Runs the search that the options request. Some searches also return notes.
fn search(
    title: &str,
    program: &Arc<Program>,
    options: &CheckOptions,
    explore_with: &Options,
    checkpoints: &mut Checkpoints,
    progress: &mut dyn FnMut(&Stats) -> Go,
) -> anyhow::Result<(Outcome, Vec<String>)> {
    if let Some(found) = hosts::search(title, program, options, explore_with, progress)? {
        return Ok(found);
    }
    if plan::is_fast(options) {
        let outcome = verdi_search::fast_with_checkpoints(program, explore_with, checkpoints, progress);
        return Ok((outcome.map_err(|why| checkpoint::cannot_resume(options, &why))?, Vec::new()));
    }
    if let SearchOrder::Swarm(searches) = options.search {
        return Ok(swarm::search(program, searches, options, explore_with, progress));
    }
    let outcome = match sampling(options) {
        None => verdi_search::reference(program, explore_with, progress),
        Some(sampling) => verdi_search::sample(program, options.engine, &sampling, explore_with, progress),
    };
    Ok((outcome, Vec::new()))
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

/// The options of an exhaustive search, without reductions.
pub(crate) fn explore_options(options: &CheckOptions) -> Options {
    let workers = options.workers.unwrap_or_else(cores);
    Options {
        search: match options.search {
            SearchOrder::Bfs | SearchOrder::Random(_) | SearchOrder::Swarm(_) => Order::BreadthFirst,
            SearchOrder::Dfs => Order::DepthFirst,
        },
        seed: options.seed,
        worlds_max: options.worlds_max,
        memory_max: Some(options.memory.unwrap_or_else(memory::default_limit)),
        resident: memory::resident_limit(options.memory, workers),
        until: options.begin().until,
        workers,
        count_all: options.count_all,
        ..Options::default()
    }
}

/// The options of random runs, if they are requested.
fn sampling(options: &CheckOptions) -> Option<SamplingOptions> {
    let CheckOptions { search: SearchOrder::Random(strategy), runs, steps, .. } = *options else {
        return None;
    };
    Some(SamplingOptions { strategy, runs, steps })
}

fn cores() -> usize {
    std::thread::available_parallelism().map_or(1, std::num::NonZero::get)
}

/// A note on a search that was symbolic, or was asked to be.
fn symbolic_note(choice: SymbolicChoice, stats: &Stats) -> Option<String> {
    match (stats.sets, choice) {
        (0, SymbolicChoice::On) => Some(
            "`--symbolic on` was not applied: something has a runtime error or depends on several packets, or another option needs single worlds".to_owned(),
        ),
        (0, _) => None,
        (sets, _) => Some(format!("worlds that differ only in their packets were explored together, in {} sets", grouped(sets))),
    }
}
