//! The reductions for systems that wait: what a search of one uses, and how it gets back the runs of the model.
//!
//! [`verdi_machine::Threads`] says which steps are quiet. The [eager](super::eager) ones are taken at once,
//! and `bfs::records::lazy` puts off the others. [`verdi_machine::Renumberer`] makes tickets canonical.

use super::eager::{Claims, EagerRules};
use crate::ReducedWaits;
use crate::bfs::setups::Setup;
use crate::random::reached_bounds;
use indexmap::IndexSet;
use rustc_hash::FxBuildHasher;
use std::collections::BTreeSet;
use std::sync::atomic::{AtomicBool, Ordering};
use verdi_core::PropertyKind;
use verdi_machine::{Choice, IndexedModel};

/// What a search of a system that waits leaves out.
pub(crate) struct Waits<'a> {
    /// Given if some steps are taken at once.
    pub(crate) eager: Option<EagerRules<'a>>,
    /// Given if quiet steps are taken only together with a step that depends on them.
    pub(crate) lazy: Option<Lazy>,
    /// Given if tickets are renumbered: by node, the number of its group if it is interchangeable.
    pub(crate) renumbering: Option<Vec<Option<u32>>>,
    swaps_nodes: bool,
}

/// What decides which steps are put off or left out, besides the steps themselves.
#[derive(Debug)]
pub(crate) struct Lazy {
    /// Bounds that are known to hold back some step. A verdict names those that do, so only the steps of these may
    /// be left out, or be put off beyond the end of a run.
    pub(crate) reached: BTreeSet<u32>,
    /// See [`verdi_machine::Threads::sees_emptiness`].
    pub(crate) sees_emptiness: bool,
    /// See [`verdi_machine::Threads::has_step_monitor`].
    pub(crate) has_step_monitor: bool,
    is_refuted: AtomicBool,
}

impl Lazy {
    /// `None` if no step can be quiet, or if that needs an assumption and the search must make none.
    fn of(model: &dyn IndexedModel, may_assume: bool) -> Option<Self> {
        let threads = model.tickets().threads();
        let has_step_monitor = threads.has_step_monitor();
        let assumes = has_step_monitor || model.shape().packets_max.is_some();
        (threads.allows_lazy_steps() && (may_assume || !assumes)).then(|| Self {
            reached: reached_bounds(model),
            sees_emptiness: threads.sees_emptiness(),
            has_step_monitor,
            is_refuted: AtomicBool::new(false),
        })
    }

    /// Records that an assumption of `bfs::records::assumptions` is false.
    pub(crate) fn refute(&self) {
        self.is_refuted.store(true, Ordering::Relaxed);
    }

    /// Whether the search has to begin again without lazy steps.
    pub(crate) fn is_refuted(&self) -> bool {
        self.is_refuted.load(Ordering::Relaxed)
    }
}

impl<'a> Waits<'a> {
    /// Whether anything can be left out of the search of a model.
    pub(crate) fn can_be_reduced(model: &dyn IndexedModel) -> bool {
        let tickets = model.tickets();
        model.shape().has_tickets
            && (tickets.numbers().allows_renumbering()
                || tickets.threads().allows_lazy_steps()
                || tickets.threads().eager(false).is_some())
    }

    /// The reductions of a setup.
    pub(crate) fn of(model: &'a dyn IndexedModel, setup: &Setup) -> Self {
        let lazy = Lazy::of(model, setup.may_assume);
        let claims = || match model.shape().properties.contains(&PropertyKind::NoDeadlock) {
            true => Claims::Deadlocks,
            false => Claims::Worlds(lazy.as_ref().map(|lazy| lazy.reached.clone()).unwrap_or_default()),
        };

        let groups = &setup.symmetry.groups;
        let nodes = 0..model.shape().kinds.len() as u32;
        let group_of = |node: u32| groups.iter().position(|group| group.contains(&node)).map(|at| at as u32);
        Self {
            eager: setup.is_eager.then(|| EagerRules::of(model, claims())).flatten(),
            lazy,
            renumbering: model
                .tickets()
                .numbers()
                .allows_renumbering()
                .then(|| nodes.map(group_of).collect()),
            swaps_nodes: !groups.is_empty(),
        }
    }

    pub(crate) fn summary(&self) -> ReducedWaits {
        ReducedWaits {
            swaps_nodes: self.swaps_nodes,
            is_lazy: self.lazy.is_some(),
            is_eager: self.eager.is_some(),
        }
    }
}

/// What the choices mean that a search records with the parents of its worlds.
#[derive(Debug, Default)]
pub(crate) struct Trail {
    /// Several steps as one: the earlier ones, and the last. Their ids begin at [`Self::FUSED`].
    fused: IndexSet<(u32, u32), FxBuildHasher>,
    /// See [`Waits::renumbering`].
    pub(crate) renumbering: Option<Vec<Option<u32>>>,
}

impl Trail {
    /// No model has so many choices.
    const FUSED: u32 = 1 << 31;

    /// The id of some steps, followed by another.
    #[inline]
    pub(crate) fn fuse(&mut self, earlier: u32, last: u32) -> u32 {
        Self::FUSED | self.fused.insert_full((earlier, last)).0 as u32
    }

    /// The run of the model for the ids that lead from each world to the next.
    pub(crate) fn run(&self, model: &dyn IndexedModel, ids: &[u32]) -> Vec<Choice> {
        let steps = |id: &u32| {
            let (mut earlier, mut steps) = (*id, Vec::new());
            while let Some(at) = earlier.checked_sub(Self::FUSED) {
                steps.push(model.choice(self.fused[at as usize].1));
                earlier = self.fused[at as usize].0;
            }
            steps.push(model.choice(earlier));
            steps.reverse();
            steps
        };
        let steps: Vec<Vec<Choice>> = ids.iter().map(steps).collect();
        match &self.renumbering {
            Some(groups) => model.tickets().numbers().real_run(&steps, groups),
            None => steps.concat(),
        }
    }
}
