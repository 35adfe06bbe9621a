//! Applies the reductions to the successors of a world, before these get their numbers.

use super::{Builder, Origin};
use crate::liveness::fingerprint::Fingerprint;
use crate::liveness::graph::{IDENTITY, NOWHERE};
use crate::liveness::record::Record;

impl Builder<'_> {
    /// Reduces the steps of the world that is being expanded. Its successors are the pending ones from
    /// `first` on.
    pub(super) fn reduce(&mut self, world: Record<'_>, first: usize) {
        self.fuse(first);
        self.normalize(world, first);
    }

    /// If an answer may come before all other steps, these lead nowhere. They keep their edges, because a
    /// cycle through the world is fair only if it keeps their promises.
    fn fuse(&mut self, first: usize) {
        let Some(fused) = self.reductions.as_mut().and_then(|it| it.fused.as_mut()) else { return };
        let (edges, labels, first_edge) = self.evaluated.graph.open_edges();
        let Some(answer) = fused.answer_among(edges, labels) else { return };
        let mut kept = first;
        for at in first..self.pending.len() {
            let successor = self.pending[at];
            if fused.delivers(labels, edges[successor.edge - first_edge].label, answer) {
                self.pending[kept] = successor;
                kept += 1;
            }
        }
        self.pending.truncate(kept);
        // The targets of those that are still pending are set later.
        edges.iter_mut().for_each(|edge| edge.to = NOWHERE);
    }

    /// Replaces each successor by the world that stands for its renamings.
    fn normalize(&mut self, world: Record<'_>, first: usize) {
        let Some(normalizer) = self.reductions.as_mut().and_then(|it| it.normalizer.as_mut()) else { return };
        for successor in &mut self.pending[first..] {
            let before = self.staged.len();
            let (start, end) = match successor.origin {
                Origin::Staged(start, end) => (start, end),
                Origin::Delta { step, .. } => {
                    let (delta, added) = self.deltas.get(step);
                    self.layout.append_after(world.words, delta, added, &mut self.staged);
                    (before, self.staged.len())
                }
            };
            let renaming = normalizer.normalize(&mut self.staged[start..end]);
            if renaming == IDENTITY {
                self.staged.truncate(before);
                continue;
            }
            let words = &self.staged[start..end];
            successor.fingerprint = Fingerprint::of(self.shape, Record { layout: self.layout, words });
            successor.origin = Origin::Staged(start, end);
            self.numbers.prefetch(successor.fingerprint);
            self.evaluated.graph.set_renaming(successor.edge, renaming);
        }
    }
}
