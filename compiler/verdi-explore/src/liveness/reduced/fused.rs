//! Finds an answer that a world may deliver before all its other steps. [`Fusion`] has the conditions and the
//! argument.

use crate::liveness::Doubt;
use crate::liveness::graph::Edge;
use crate::liveness::labels::Labels;
use crate::vec_map::entry;
use verdi_core::Fairness;
use verdi_machine::{Fusion, IndexedModel};

/// A step that delivers an answer to a silent place.
#[derive(Clone, Copy)]
struct Delivery {
    packet: u32,
    /// Whether it is fair under every doubt.
    is_fair: bool,
}

pub(in crate::liveness) struct FusedSteps<'a> {
    fusion: Fusion<'a>,
    doubts: &'a [Doubt<'a>],
    /// By label, once it is known.
    deliveries: Vec<Option<Option<Delivery>>>,
}

impl<'a> FusedSteps<'a> {
    /// `None` if the model has no such answers.
    pub(super) fn of(model: &'a dyn IndexedModel, doubts: &'a [Doubt<'a>]) -> Option<Self> {
        Some(Self { fusion: model.promises().fusion()?, doubts, deliveries: Vec::new() })
    }

    /// The packet of such an answer in a world with these edges.
    pub(in crate::liveness) fn answer_among(&mut self, edges: &[Edge], labels: &Labels) -> Option<u32> {
        for edge in edges {
            let Some(Delivery { packet, .. }) = self.delivery(labels, edge.label) else { continue };
            // A run need not take a step that is not fair, and the verdict may depend on that.
            let is_fair = edges.iter().all(|edge| {
                self.delivery(labels, edge.label).is_none_or(|it| it.packet != packet || it.is_fair)
            });
            if is_fair {
                return Some(packet);
            }
        }
        None
    }

    /// Whether the step of a label delivers an answer.
    pub(in crate::liveness) fn delivers(&mut self, labels: &Labels, label: u32, answer: u32) -> bool {
        self.delivery(labels, label).is_some_and(|it| it.packet == answer)
    }

    #[inline]
    fn delivery(&mut self, labels: &Labels, label: u32) -> Option<Delivery> {
        let choice = labels.labels.get(label as usize)?.choice;
        *entry(&mut self.deliveries, label as usize).get_or_insert_with(|| {
            let packet = self.fusion.answer_of(choice)?;
            let is_doubted =
                |it: u32| self.doubts.iter().any(|doubt| (doubt.covers)(&labels.firings[it as usize]));
            let is_fair = labels
                .enabled_by(label)
                .all(|it| labels.fairness_of(it) != Fairness::None && !is_doubted(it));
            Some(Delivery { packet, is_fair })
        })
    }
}
