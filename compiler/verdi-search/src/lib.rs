//! The searches of `verdi-explore`, with the engines of `verdic`.
//!
//! The reference search is generic. Here it is compiled with optimizations, which its callers do without.

mod fast;
mod metered;
pub mod recording;

pub use fast::jit;
pub use metered::MeteredEngine;

use clap::ValueEnum;
use std::cell::LazyCell;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use verdi_core::{Program, PropertyId};
use verdi_explore::{
    Among, CachedModel, CheckpointError, Checkpoints, Forgotten, Go, Hang, HangQuestion, HangsUnknown,
    IfEndless, LevelFiles, LivenessOutcome, LivenessQuestion, Options, Outcome, Peers, RefinementModel,
    Rival, Run, SamplingOptions, Stats, StopReason, SwarmCoverage, SwarmOptions, explore, explore_if_small,
    explore_indexed, explore_liveness, explore_to_end, explore_with_checkpoints, explore_with_peers,
    explore_with_rivals, find_hang, find_standstill, nearest_worlds, sample_indexed, shrink_within,
    swarm_indexed,
};
use verdi_interp::Interp;
use verdi_machine::{Component, IndexedMachine, IndexedRefinement, Machine, Milestones, RefinementMachine};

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

/// Shortens the run that answers a property, within some limits.
pub type Shrink<'a> = &'a dyn Fn(PropertyId, &Run, &Options, Progress<'_>) -> Run;

/// The searches of a program.
pub struct Searcher<'p> {
    program: &'p Arc<Program>,
    /// The program with the reference engine. Every model is built on it.
    machine: Machine,
}

impl<'p> Searcher<'p> {
    /// Builds the machine of a program.
    #[must_use]
    pub fn new(program: &'p Arc<Program>) -> Self {
        Self { program, machine: Machine::new(Interp::new(Arc::clone(program))) }
    }

    /// Builds the machine of the program of some milestones. Its searches record those that they pass.
    #[must_use]
    pub fn recording(milestones: &'p Arc<Milestones>) -> Self {
        Self { program: milestones.program(), machine: Machine::new(Interp::recording(milestones)) }
    }

    /// The fast engine, which records what the reference engine does.
    fn jit(&self) -> fast::Engine {
        match self.machine.engine().milestones() {
            Some(milestones) => fast::recording(milestones),
            None => jit(self.program),
        }
    }

    fn compiled(&self) -> fast::Model<'_> {
        fast::model(&self.machine, self.jit())
    }

    /// Makes models without ids, which share their compiled code.
    fn models<'m>(&'m self) -> impl Fn() -> fast::Model<'m> {
        let machine = &self.machine;
        let jit = Arc::new(self.jit());
        move || fast::model(machine, Arc::clone(&jit))
    }

    /// The fast search.
    #[must_use]
    pub fn fast(&self, options: &Options, progress: Progress<'_>) -> Outcome {
        explore_indexed(self.models(), options, progress)
    }

    /// The fast search, which takes turns with some rivals.
    #[must_use]
    pub fn fast_with_rivals(
        &self,
        rivals: &mut [&mut dyn Rival],
        options: &Options,
        progress: Progress<'_>,
    ) -> Outcome {
        let make = self.models();
        explore_with_rivals(&|| Box::new(make()), rivals, options, progress)
    }

    /// The fast search, or an abstract one if it is endless. That one records the milestones of `scratch`. If
    /// its program is another one with the same runs, the real runs of that program record those of
    /// `rewritten`.
    #[must_use]
    pub fn fast_to_end<'s>(
        &self,
        question: IfEndless<'_>,
        rivals: &mut [&mut dyn Rival],
        rewritten: Option<&Arc<Milestones>>,
        scratch: &dyn Fn() -> &'s Arc<Milestones>,
        options: &Options,
        progress: Progress<'_>,
    ) -> (Outcome, Option<Forgotten>) {
        let scratch = LazyCell::new(|| Searcher::recording(scratch()));
        let rewritten = rewritten.map(Searcher::recording);
        let make = self.models();
        let make_real = || rewritten.as_ref().map_or_else(&make, Searcher::compiled);
        explore_to_end(&make, make_real, || scratch.compiled(), question, rivals, options, progress)
    }

    /// The fast search, with checkpoints.
    ///
    /// # Errors
    /// The search cannot be resumed from its checkpoint.
    pub fn fast_with_checkpoints(
        &self,
        options: &Options,
        checkpoints: &mut Checkpoints,
        progress: Progress<'_>,
    ) -> Result<Outcome, CheckpointError> {
        let load = |ids: &[u8]| fast::load(&self.machine, self.jit(), ids);
        explore_with_checkpoints(self.models(), load, options, checkpoints, progress)
    }

    /// The fast search, if it is small; see [`explore_if_small`].
    ///
    /// # Errors
    /// The search is too large.
    pub fn fast_if_small(&self, options: &Options, progress: Progress<'_>) -> Result<Outcome, Vec<u32>> {
        explore_if_small(self.models(), options, progress)
    }

    /// The part of the fast search that this process has; see [`explore_with_peers`].
    #[must_use]
    pub fn fast_with_peers(
        &self,
        options: &Options,
        anchors: &[u32],
        peers: impl Peers,
        files: &LevelFiles,
        progress: Progress<'_>,
    ) -> Outcome {
        let load = |ids: &[u8]| fast::load(&self.machine, self.jit(), ids);
        explore_with_peers(self.models(), load, options, anchors, peers, files, progress)
    }

    /// The number of the first worlds of a search, and how many of them differ in more than each component. `None` if it is stopped.
    #[must_use]
    pub fn census(
        &self,
        options: &Options,
        progress: Progress<'_>,
    ) -> Option<(usize, Vec<(Component, usize)>)> {
        let model = self.compiled();
        let worlds = nearest_worlds(&model, options, progress)?;
        Some((worlds.len(), fast::indexed(&model).census(&worlds)))
    }

    /// The reference search.
    #[must_use]
    pub fn reference(&self, options: &Options, progress: Progress<'_>) -> Outcome {
        reference_with(&self.machine, options, progress)
    }

    /// Random runs.
    #[must_use]
    pub fn sample(
        &self,
        engine: EngineKind,
        sampling: &SamplingOptions,
        options: &Options,
        progress: Progress<'_>,
    ) -> Outcome {
        match engine {
            EngineKind::Jit => sample_indexed(&self.compiled(), sampling, options, progress),
            EngineKind::Interp => {
                sample_indexed(&IndexedMachine::new(&self.machine), sampling, options, progress)
            }
        }
    }

    /// Calls `shrink` with a function that shortens runs of a program; see [`shrink_within`].
    pub fn shrinking(&self, engine: EngineKind, shrink: &mut dyn FnMut(Shrink<'_>)) {
        match engine {
            EngineKind::Jit => {
                let indexed = self.compiled();
                let model = CachedModel::new(&indexed);
                shrink(&|property, run, limits, progress| {
                    shrink_within(&model, property, run, limits, progress)
                });
            }
            EngineKind::Interp => {
                shrink(&|property, run, limits, progress| {
                    shrink_within(&self.machine, property, run, limits, progress)
                });
            }
        }
    }

    /// Bitstate searches.
    #[must_use]
    pub fn swarm(
        &self,
        engine: EngineKind,
        swarm: &SwarmOptions,
        options: &Options,
        progress: Progress<'_>,
    ) -> (Outcome, SwarmCoverage) {
        match engine {
            EngineKind::Jit => swarm_indexed(|| self.compiled(), swarm, options, progress),
            EngineKind::Interp => {
                swarm_indexed(|| IndexedMachine::new(&self.machine), swarm, options, progress)
            }
        }
    }

    /// A run to a world in which time stops; see [`find_standstill`].
    ///
    /// # Errors
    /// A limit of the search came first.
    pub fn standstill(
        &self,
        engine: EngineKind,
        among: Among,
        options: &Options,
        progress: Progress<'_>,
    ) -> Result<Option<Vec<verdi_machine::Choice>>, StopReason> {
        match engine {
            EngineKind::Jit => find_standstill(&self.compiled(), among, options, progress),
            EngineKind::Interp => {
                find_standstill(&IndexedMachine::new(&self.machine), among, options, progress)
            }
        }
    }

    /// A thread that hangs; see [`find_hang`].
    ///
    /// # Errors
    /// See [`HangsUnknown`].
    pub fn hang(
        &self,
        question: HangQuestion<'_>,
        options: &Options,
        progress: Progress<'_>,
    ) -> Result<Option<Hang>, HangsUnknown> {
        find_hang(&self.compiled(), question, options, progress)
    }

    /// The search for fair cycles that violate liveness properties; see [`explore_liveness`].
    #[must_use]
    pub fn liveness(
        &self,
        engine: EngineKind,
        question: LivenessQuestion<'_>,
        options: &Options,
        progress: Progress<'_>,
    ) -> LivenessOutcome {
        match engine {
            EngineKind::Jit => explore_liveness(&self.compiled(), question, options, progress),
            EngineKind::Interp => {
                explore_liveness(&IndexedMachine::new(&self.machine), question, options, progress)
            }
        }
    }
}

/// The reference search with any engine.
#[must_use]
pub fn reference_with(machine: &Machine, options: &Options, progress: Progress<'_>) -> Outcome {
    explore(machine, options, progress)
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
    let models = [(); 2].map(|()| fast::model(machine, jit(program)));
    let made = AtomicUsize::new(0);
    let make = || {
        let model = &models[made.fetch_add(1, Ordering::Relaxed) % models.len()];
        RefinementModel::new(model, IndexedRefinement::new(refining, fast::indexed(model)), refines)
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
