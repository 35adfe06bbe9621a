//! Deltas that end waits.
//!
//! A release changes the packets and the states that still have its ticket. Usually none has: the step has just taken the only answer. Then
//! the delta is the whole step. Otherwise the successor is built.

use super::record::RecordLayout;
use super::steps::{Delta, StepTable};
use verdi_machine::{IndexedModel, Mover, Ticket};

/// Applies the releases of deltas to records whose packets are in a bag.
pub(super) struct Releaser<'a> {
    pub(super) model: &'a dyn IndexedModel,
    /// See [`verdi_machine::Shape::holders`].
    pub(super) holders: &'a [u32],
    pub(super) layout: RecordLayout,
    pub(super) steps: &'a StepTable,
    pub(super) mover: &'a mut Mover,
}

impl Releaser<'_> {
    /// Whether the releases of a delta change anything in a world. The delta must have some.
    #[inline]
    pub(super) fn has_effect(&mut self, record: &[u32], delta: &Delta) -> bool {
        let releases = &*self.steps.releases[delta.releases as usize];
        let is_released = |ticket: &Ticket| releases.iter().any(|release| release.covers(*ticket));
        let mut removed = Some(delta.removed);
        let mut left = record[self.layout.header_len()..]
            .iter()
            .filter(|it| removed.take_if(|gone| gone == *it).is_none());
        left.any(|packet| self.mover.ticket(self.model, *packet).as_ref().is_some_and(is_released))
            || self.holders.iter().any(|&node| {
                let state =
                    if node == delta.node { delta.state } else { record[self.layout.node(node as usize)] };
                self.mover.held(self.model, node, state).iter().any(is_released)
            })
    }

    /// Appends the record that such a delta leads to from another one.
    pub(super) fn append_after(&mut self, from: &[u32], delta: &Delta, to: &mut Vec<u32>) {
        let (layout, start, releases) =
            (self.layout, to.len(), &*self.steps.releases[delta.releases as usize]);
        layout.append_after(from, delta, &[], to);
        self.mover.release_packets(self.model, releases, to, start + layout.header_len());
        self.mover.release_states(self.model, releases, &mut to[start..][layout.node(0)..layout.vars()]);
        layout.add_to_last(start, self.steps.added_by(delta), to);
    }
}
