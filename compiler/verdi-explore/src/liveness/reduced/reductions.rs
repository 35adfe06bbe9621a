//! Which reductions apply to the graph of a check.

use super::fused::FusedSteps;
use super::normal::Normalizer;
use crate::Options;
use crate::liveness::LivenessQuestion;
use verdi_machine::IndexedModel;

/// What makes a graph smaller. There is at least one of the two.
pub(in crate::liveness) struct Reductions<'a> {
    pub(in crate::liveness) fused: Option<FusedSteps<'a>>,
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
    /// Those that apply to a search which turns out to be large.
    pub(in crate::liveness) fn of(
        model: &'a dyn IndexedModel,
        groups: &[Vec<u32>],
        question: LivenessQuestion<'a>,
        options: &Options,
    ) -> Option<Self> {
        // These horizons depend on the run by which a world is first reached.
        let has_horizon = question.ticks_max.is_some() || model.shape().depth_max.is_some();
        if options.visits_all
            || has_horizon
            || question.keeps_worlds
            || options.worlds_max.is_some_and(|max| max <= options.large_from)
        {
            return None;
        }
        let fused = FusedSteps::of(model, question.doubts);
        let normalizer = (!groups.is_empty()).then(|| Normalizer::new(model, groups));
        (fused.is_some() || normalizer.is_some()).then_some(Self { fused, normalizer })
    }

    /// The approximate size in bytes.
    pub(in crate::liveness) fn bytes(&self) -> u64 {
        self.normalizer.as_ref().map_or(0, Normalizer::bytes)
    }
}
