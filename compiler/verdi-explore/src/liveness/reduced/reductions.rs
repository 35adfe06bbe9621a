//! Which reductions apply to the graph of a check.

use super::normal::Normalizer;
use crate::Options;
use crate::liveness::LivenessQuestion;
use crate::liveness::labeller::Owed;
use crate::reduce::eager::{Claims, EagerRules, EagerSteps};
use verdi_machine::{Choice, IndexedModel, Renumberer};

/// What makes a graph smaller. There is at least one of the three.
pub(in crate::liveness) struct Reductions<'a> {
    pub(in crate::liveness) eager: Option<(EagerRules<'a>, EagerSteps)>,
    /// Promises are named by tickets, so a graph for liveness has none.
    pub(in crate::liveness) renumberer: Option<Renumberer>,
    pub(in crate::liveness) normalizer: Option<Normalizer<'a>>,
}

/// The groups of nodes that may be swapped. With provisos, a fault of a property could be missed.
pub(in crate::liveness) fn groups(options: &Options) -> &[Vec<u32>] {
    match options.symmetric.as_slice() {
        _ if options.has_provisos => &[],
        [] => options.groups_for_records(),
        groups => groups,
    }
}

impl<'a> Reductions<'a> {
    /// Those that apply to a model.
    pub(in crate::liveness) fn of(
        model: &'a dyn IndexedModel,
        groups: &[Vec<u32>],
        question: LivenessQuestion<'a>,
        options: &Options,
    ) -> Option<Self> {
        // These horizons depend on the run by which a world is first reached.
        let shape = model.shape();
        let has_horizon = question.ticks_max.is_some() || shape.depth_max.is_some();
        if options.visits_all || has_horizon {
            return None;
        }

        let doubts = if shape.properties.iter().any(|kind| kind.is_live()) { question.doubts } else { &[] };
        let is_doubted = move |choice: &Choice| doubts.iter().any(|doubt| (doubt.covers)(choice));
        let reductions = Self {
            eager: EagerRules::of(model, Claims::FairRuns(Box::new(is_doubted)))
                .map(|it| (it, EagerSteps::default())),
            renumberer: renumberer(model, groups),
            normalizer: (!groups.is_empty()).then(|| Normalizer::new(model, groups)),
        };
        let Self { eager, renumberer, normalizer } = &reductions;
        (eager.is_some() || renumberer.is_some() || normalizer.is_some()).then_some(reductions)
    }

    /// Eager steps and the symmetry of some groups. `None` if there is neither.
    pub(in crate::liveness) fn for_hangs(
        model: &'a dyn IndexedModel,
        eager: Option<EagerRules<'a>>,
        groups: &[Vec<u32>],
    ) -> Option<Self> {
        let eager = eager.map(|rules| (rules, EagerSteps::default()));
        let normalizer = (!groups.is_empty()).then(|| Normalizer::new(model, groups));
        (eager.is_some() || normalizer.is_some()).then_some(Self { eager, renumberer: None, normalizer })
    }

    /// The promises that a run of the graph has to keep.
    pub(in crate::liveness) fn owed(&self) -> Owed {
        match &self.eager {
            None => Owed::All,
            Some((rules, _)) if rules.may_crash() => Owed::NoStreamsAndOnlyWeak,
            Some(_) => Owed::NoStreams,
        }
    }

    /// The approximate size in bytes.
    pub(in crate::liveness) fn bytes(&self) -> u64 {
        self.normalizer.as_ref().map_or(0, Normalizer::bytes)
            + self.eager.as_ref().map_or(0, |(_, steps)| steps.bytes())
    }
}

fn renumberer(model: &dyn IndexedModel, groups: &[Vec<u32>]) -> Option<Renumberer> {
    let shape = model.shape();
    if shape.properties.iter().any(|kind| kind.is_live()) || !model.tickets().numbers().allows_renumbering() {
        return None;
    }
    let group_of = |node: u32| groups.iter().position(|group| group.contains(&node)).map(|at| at as u32);
    Some(Renumberer::new((0..shape.kinds.len() as u32).map(group_of).collect()))
}
