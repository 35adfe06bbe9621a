//! The searches of `verdi-explore`, with the engines of `verdic`.
//!
//! The reference search is generic. Here it is compiled with optimizations, which its callers do without.

mod fast;
mod metered;
pub mod recording;

pub use fast::jit;
pub use metered::MeteredEngine;

use clap::ValueEnum;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, OnceLock};
use verdi_core::{Program, PropertyId};
use verdi_explore::{
    Among, CachedModel, CheckpointError, Checkpoints, Go, Hang, HangQuestion, HangsUnknown, InTurns,
    LevelFiles, Options, Outcome, Peers, RandomSearch, RefinementModel, Run, SamplingOptions, Stats,
    StopReason, SwarmCoverage, SwarmOptions, Turn, explore, explore_if_small, explore_in_turns,
    explore_indexed, explore_with_peers, find_hang, find_standstill, nearest_worlds, run_alone,
    shrink_within, swarm_indexed,
};
use verdi_interp::Interp;
use verdi_machine::{
    Component, IndexedMachine, IndexedModel, IndexedRefinement, Machine, Milestones, RefinementMachine,
};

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

/// The compiled functions of a program, which several searches can share. Bounds play no part in them.
#[derive(Clone, Default)]
pub struct SharedCode {
    /// It can record these, and any others with the same flags.
    milestones: Option<Arc<Milestones>>,
    engine: Arc<OnceLock<fast::Engine>>,
}

impl SharedCode {
    /// The code of searches that record milestones like these, or none.
    #[must_use]
    pub fn new(milestones: Option<Arc<Milestones>>) -> Self {
        Self { milestones, engine: Arc::default() }
    }
}

/// The searches of a program.
pub struct Searcher<'p> {
    program: &'p Arc<Program>,
    /// The program with the reference engine. Every model is built on it.
    machine: Machine,
    code: SharedCode,
}

impl<'p> Searcher<'p> {
    /// Builds the machine of a program.
    #[must_use]
    pub fn new(program: &'p Arc<Program>) -> Self {
        Self { program, machine: Machine::new(Interp::new(Arc::clone(program))), code: SharedCode::default() }
    }

    /// Builds the machine of the program of some milestones. Its searches record those that they pass.
    #[must_use]
    pub fn recording(milestones: &'p Arc<Milestones>) -> Self {
        Self {
            program: milestones.program(),
            machine: Machine::new(Interp::recording(milestones)),
            code: SharedCode::new(Some(Arc::clone(milestones))),
        }
    }

    /// Uses the code of other searches, whose programs differ at most in their bounds, unless it cannot
    /// record the milestones of this one.
    #[must_use]
    pub fn sharing(self, code: &SharedCode) -> Self {
        let fits = |own: &Arc<Milestones>| code.milestones.as_ref().is_some_and(|it| it.is_like(own));
        if self.machine.engine().milestones().is_none_or(fits) {
            Self { code: code.clone(), ..self }
        } else {
            self
        }
    }

    /// The fast engine, which records what the reference engine does.
    fn jit(&self) -> fast::Engine {
        match self.machine.engine().milestones() {
            Some(milestones) => fast::recording(milestones),
            None => jit(self.program),
        }
    }

    /// A model without ids. All such models share their compiled code.
    fn compiled(&self) -> fast::Model<'_> {
        let SharedCode { milestones, engine } = &self.code;
        let first =
            engine.get_or_init(|| milestones.as_ref().map_or_else(|| jit(self.program), fast::recording));
        fast::model(&self.machine, fast::sharing(first, &self.machine))
    }

    /// A model without ids, for the searches of `verdi-explore` that take one.
    #[must_use]
    pub fn model(&self, engine: EngineKind) -> Box<dyn IndexedModel + '_> {
        match engine {
            EngineKind::Jit => Box::new(self.compiled()),
            EngineKind::Interp => Box::new(IndexedMachine::new(&self.machine)),
        }
    }

    /// The fast search.
    #[must_use]
    pub fn fast(&self, options: &Options, progress: Progress<'_>) -> Outcome {
        explore_indexed(|| self.compiled(), options, progress)
    }

    /// The fast search, which pauses between levels and may have checkpoints.
    ///
    /// # Errors
    /// The search cannot be resumed from its checkpoint.
    pub async fn fast_in_turns(
        &self,
        checkpoints: &mut Checkpoints,
        turn: &Turn,
        options: &Options,
        progress: Progress<'_>,
    ) -> Result<Outcome, CheckpointError> {
        let make = || self.model(EngineKind::Jit);
        let load =
            |ids: &[u8]| Ok(Box::new(fast::load(&self.machine, self.jit(), ids)?) as Box<dyn IndexedModel>);
        explore_in_turns(&make, &load, checkpoints, turn, options, progress).await
    }

    /// The fast search, if it is small; see [`explore_if_small`].
    ///
    /// # Errors
    /// The search is too large.
    pub fn fast_if_small(&self, options: &Options, progress: Progress<'_>) -> Result<Outcome, Vec<u32>> {
        explore_if_small(|| self.compiled(), options, progress)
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
        explore_with_peers(|| self.compiled(), load, options, anchors, peers, files, progress)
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
        let options = (sampling, options);
        run_alone(async |turn| self.sample_in_turns(engine, options, turn, &mut drop, progress).await)
    }

    /// Random runs that pause; see [`RandomSearch`].
    #[inline(never)]
    pub fn sample_in_turns<'a>(
        &'a self,
        engine: EngineKind,
        options: (&'a SamplingOptions, &'a Options),
        turn: &'a Turn,
        before_pause: &'a mut dyn FnMut(Outcome),
        progress: Progress<'a>,
    ) -> InTurns<'a, Outcome> {
        Box::pin(async move {
            let mut search = RandomSearch::new(self.program, options, turn, progress);
            // Code that is new would outlive its searcher in `self`.
            let mut searcher = Self::new(self.program);
            if self.code.engine.get().is_some() {
                searcher = searcher.sharing(&self.code);
            }
            loop {
                if let Some(outcome) = search.go_on(&*searcher.model(engine), before_pause).await {
                    return outcome;
                }
                // A machine and compiled code keep values too.
                searcher = Self::new(self.program);
            }
        })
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
}

/// The reference search with any engine.
#[must_use]
pub fn reference_with(machine: &Machine, options: &Options, progress: Progress<'_>) -> Outcome {
    explore(machine, options, progress)
}

/// The fast search for a step of a system that is no step of its subject. `refines` is the property that such a step
/// violates.
#[inline(never)]
pub fn fast_refinement<'a>(
    (refining, machine): (&'a RefinementMachine<'a>, &'a Machine),
    (program, refines): (&'a Arc<Program>, PropertyId),
    turn: &'a Turn,
    options: &'a Options,
    progress: Progress<'a>,
) -> InTurns<'a, Outcome> {
    Box::pin(async move {
        // The search that reconstructs a run needs a model without ids from the first search.
        let models = [(); 2].map(|()| fast::model(machine, jit(program)));
        let made = AtomicUsize::new(0);
        let make = || {
            let model = &models[made.fetch_add(1, Ordering::Relaxed) % models.len()];
            let refinement = IndexedRefinement::new(refining, fast::indexed(model));
            Box::new(RefinementModel::new(model, refinement, refines)) as Box<dyn IndexedModel>
        };

        let mut unsaved = Checkpoints::new(Vec::new());
        let outcome = explore_in_turns(&make, &|_| Ok(make()), &mut unsaved, turn, options, progress).await;
        outcome.unwrap_or_else(|error| unreachable!("no checkpoint was given: {error}"))
    })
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
