//! The searches of `verdi-explore`, with the engines of `verdic`.
//!
//! The reference search is generic. Here it is compiled with optimizations, which its callers do without.

pub mod recording;

use clap::ValueEnum;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use verdi_core::{Program, PropertyId};
use verdi_explore::{
    CachedModel, CheckpointError, Checkpoints, FairRules, Go, LevelFiles, LivenessOutcome, Options, Outcome,
    Peers, RefinementModel, Run, SamplingOptions, Stats, SwarmCoverage, SwarmOptions, explore,
    explore_if_small, explore_indexed, explore_liveness, explore_with_checkpoints, explore_with_peers,
    nearest_worlds, sample_indexed, shrink_within, swarm_indexed,
};
use verdi_interp::Interp;
use verdi_jit::{CompiledMachine, Jit};
use verdi_machine::{Component, IndexedMachine, IndexedRefinement, Machine, RefinementMachine};

/// What runs the functions of a program, and which search explores its worlds.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub enum EngineKind {
    /// Compiled code and, where it applies, the fast search.
    #[default]
    Jit,
    /// The interpreter and the reference search, which are much slower.
    Interp,
}

/// Is called with the statistics of a search while it runs, and says whether it goes on.
pub type Progress<'a> = &'a mut dyn FnMut(&Stats) -> Go;

/// The number of calls after which a small function is compiled. Small checks end before compiling pays off.
const CALLS_BEFORE_CODE: u32 = 64;

/// The fast engine for a program.
#[must_use]
pub fn jit(program: &Arc<Program>) -> Jit {
    Jit::compiling_after(CALLS_BEFORE_CODE, Arc::clone(program))
}

fn compiled<'m>(machine: &'m Machine, program: &Arc<Program>) -> CompiledMachine<'m> {
    CompiledMachine::new(machine, jit(program))
}

/// Makes models without ids, which share their compiled code.
fn models<'m>(machine: &'m Machine, program: &Arc<Program>) -> impl Fn() -> CompiledMachine<'m> {
    let jit = Arc::new(jit(program));
    move || CompiledMachine::new(machine, Arc::clone(&jit))
}

/// The fast search.
#[must_use]
pub fn fast(program: &Arc<Program>, options: &Options, progress: Progress<'_>) -> Outcome {
    let machine = Machine::new(Interp::new(Arc::clone(program)));
    explore_indexed(models(&machine, program), options, progress)
}

/// The same, with checkpoints.
///
/// # Errors
/// The search cannot be resumed from its checkpoint.
pub fn fast_with_checkpoints(
    program: &Arc<Program>,
    options: &Options,
    checkpoints: &mut Checkpoints,
    progress: Progress<'_>,
) -> Result<Outcome, CheckpointError> {
    let machine = Machine::new(Interp::new(Arc::clone(program)));
    let load = |ids: &[u8]| CompiledMachine::load(&machine, jit(program), ids);
    explore_with_checkpoints(models(&machine, program), load, options, checkpoints, progress)
}

/// The fast search, if it is small; see [`explore_if_small`].
///
/// # Errors
/// The search is too large.
pub fn fast_if_small(
    program: &Arc<Program>,
    options: &Options,
    progress: Progress<'_>,
) -> Result<Outcome, Vec<u32>> {
    let machine = Machine::new(Interp::new(Arc::clone(program)));
    explore_if_small(models(&machine, program), options, progress)
}

/// The part of the fast search that this process has; see [`explore_with_peers`].
#[must_use]
pub fn fast_with_peers(
    program: &Arc<Program>,
    options: &Options,
    anchors: &[u32],
    peers: impl Peers,
    files: &LevelFiles,
    progress: Progress<'_>,
) -> Outcome {
    let machine = Machine::new(Interp::new(Arc::clone(program)));
    let load = |ids: &[u8]| CompiledMachine::load(&machine, jit(program), ids);
    explore_with_peers(models(&machine, program), load, options, anchors, peers, files, progress)
}

/// The number of the first worlds of a search, and how many of them differ in more than each component. `None` if it is stopped.
#[must_use]
pub fn census(
    program: &Arc<Program>,
    options: &Options,
    progress: Progress<'_>,
) -> Option<(usize, Vec<(Component, usize)>)> {
    let machine = Machine::new(Interp::new(Arc::clone(program)));
    let model = compiled(&machine, program);
    let worlds = nearest_worlds(&model, options, progress)?;
    Some((worlds.len(), model.indexed().census(&worlds)))
}

/// The reference search.
#[must_use]
pub fn reference(program: &Arc<Program>, options: &Options, progress: Progress<'_>) -> Outcome {
    reference_with(&Machine::new(Interp::new(Arc::clone(program))), options, progress)
}

/// The reference search with any engine.
#[must_use]
pub fn reference_with(machine: &Machine, options: &Options, progress: Progress<'_>) -> Outcome {
    explore(machine, options, progress)
}

/// Random runs.
#[must_use]
pub fn sample(
    program: &Arc<Program>,
    engine: EngineKind,
    sampling: &SamplingOptions,
    options: &Options,
    progress: Progress<'_>,
) -> Outcome {
    let machine = Machine::new(Interp::new(Arc::clone(program)));
    match engine {
        EngineKind::Jit => sample_indexed(&compiled(&machine, program), sampling, options, progress),
        EngineKind::Interp => sample_indexed(&IndexedMachine::new(&machine), sampling, options, progress),
    }
}

/// Calls `shrink` with a function that shortens runs of a program; see [`shrink_within`].
pub fn shrinking(program: &Arc<Program>, engine: EngineKind, shrink: &mut dyn FnMut(Shrink<'_>)) {
    let machine = Machine::new(Interp::new(Arc::clone(program)));
    match engine {
        EngineKind::Jit => {
            let indexed = compiled(&machine, program);
            let model = CachedModel::new(&indexed);
            shrink(&|property, run, limits, progress| shrink_within(&model, property, run, limits, progress));
        }
        EngineKind::Interp => {
            shrink(&|property, run, limits, progress| {
                shrink_within(&machine, property, run, limits, progress)
            });
        }
    }
}

/// Shortens the run that answers a property, within some limits.
pub type Shrink<'a> = &'a dyn Fn(PropertyId, &Run, &Options, Progress<'_>) -> Run;

/// Bitstate searches.
#[must_use]
pub fn swarm(
    program: &Arc<Program>,
    engine: EngineKind,
    swarm: &SwarmOptions,
    options: &Options,
    progress: Progress<'_>,
) -> (Outcome, SwarmCoverage) {
    let machine = Machine::new(Interp::new(Arc::clone(program)));
    match engine {
        EngineKind::Jit => swarm_indexed(|| compiled(&machine, program), swarm, options, progress),
        EngineKind::Interp => swarm_indexed(|| IndexedMachine::new(&machine), swarm, options, progress),
    }
}

/// The search for fair cycles that violate liveness properties; see [`explore_liveness`].
#[must_use]
pub fn liveness(
    program: &Arc<Program>,
    engine: EngineKind,
    fairness: FairRules<'_>,
    expected: u64,
    options: &Options,
    progress: Progress<'_>,
) -> LivenessOutcome {
    let machine = Machine::new(Interp::new(Arc::clone(program)));
    match engine {
        EngineKind::Jit => {
            explore_liveness(&compiled(&machine, program), fairness, expected, options, progress)
        }
        EngineKind::Interp => {
            explore_liveness(&IndexedMachine::new(&machine), fairness, expected, options, progress)
        }
    }
}

/// The fast search for a step of a system that is no step of its subject. `refines` is the property that such a step
/// violates.
#[must_use]
pub fn fast_refinement(
    refining: &RefinementMachine<'_>,
    machine: &Machine,
    program: &Arc<Program>,
    refines: PropertyId,
    options: &Options,
    progress: Progress<'_>,
) -> Outcome {
    // The search that reconstructs a run needs a model without ids from the first search.
    let models = [(); 2].map(|()| CompiledMachine::new(machine, jit(program)));
    let made = AtomicUsize::new(0);
    let make = || {
        let model = &models[made.fetch_add(1, Ordering::Relaxed) % models.len()];
        RefinementModel::new(model, IndexedRefinement::new(refining, model.indexed()), refines)
    };
    explore_indexed(make, options, progress)
}

/// The reference search for the same.
#[must_use]
pub fn reference_refinement(
    refining: &RefinementMachine<'_>,
    options: &Options,
    progress: Progress<'_>,
) -> Outcome {
    explore(refining, options, progress)
}
