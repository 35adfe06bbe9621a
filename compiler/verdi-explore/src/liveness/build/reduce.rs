//! Applies the reductions to the successors of a world, before these get their numbers.

use super::{Builder, Origin, Successor};
use crate::liveness::fingerprint::Fingerprint;
use crate::liveness::graph::{Edge, IDENTITY, NOWHERE};
use crate::liveness::record::{Record, append};
use crate::liveness::reduced::reductions::Reductions;
use crate::reduce::eager::{Branch, EagerRules, EagerSteps};
use verdi_machine::IndexedWorld;

impl Builder<'_> {
    /// Reduces the steps of the world that is being expanded. Its successors are the pending ones from
    /// `first` on.
    pub(super) fn reduce(&mut self, world: Record<'_>, first: usize) {
        let Some(mut reductions) = self.reductions.take() else { return };
        if let Some((rules, steps)) = &mut reductions.eager {
            self.take_eager_steps(rules, steps, world, first);
        }
        if reductions.renumberer.is_some() || reductions.normalizer.is_some() {
            self.normalize(&mut reductions, world, first);
        }
        self.reductions = Some(reductions);
    }

    /// Replaces each successor by the worlds in which its eager steps end.
    fn take_eager_steps(
        &mut self,
        rules: &EagerRules<'_>,
        steps: &mut EagerSteps,
        stored: Record<'_>,
        first: usize,
    ) {
        steps.begin(rules, |world| self.layout.decode_into(stored.words, world));
        let mut branches = vec![Branch::default()];
        for at in first..self.pending.len() {
            let Successor { edge, origin, .. } = self.pending[at];
            let before = self.staged.len();
            let (start, end) = self.stage(stored, origin);
            branches.truncate(1);
            self.layout.decode_into(&self.staged[start..end], &mut branches[0].world);
            self.staged.truncate(before);
            (branches[0].label, branches[0].steps) = (self.evaluated.graph.label_at(edge), 0);

            let labels = &mut self.evaluated.graph.labels;
            if rules.loses_requests() {
                let losable = steps.losable_by(rules, labels.choice(branches[0].label), stored.packets());
                add_losses(&mut branches, &losable, |label| self.labeller.with_loss(labels, label));
            }
            steps.follow(rules, &mut branches, stored.nodes(), |branch, taken| {
                let own = self.labeller.label_in(labels, &branch.world, taken.choice, Some(taken.update));
                branch.label = self.labeller.with_eager(labels, branch.label, own);
            });

            self.evaluated.graph.set_label(edge, branches[0].label);
            self.pending[at] = self.successor(&branches[0].world, edge);
            for branch in &branches[1..] {
                let edge = self.evaluated.graph.push_edge(Edge { label: branch.label, to: NOWHERE });
                let successor = self.successor(&branch.world, edge);
                self.pending.push(successor);
            }
        }
    }

    fn successor(&mut self, world: &IndexedWorld, edge: usize) -> Successor {
        let start = self.staged.len();
        append(world, &mut self.staged);
        let fingerprint = Fingerprint::of(self.shape, Record::first_of(self.layout, &self.staged[start..]));
        self.numbers.prefetch(fingerprint);
        Successor { fingerprint, edge, origin: Origin::Staged(start, self.staged.len()) }
    }

    /// Stages the words of a successor of a world, unless they are staged. Returns where they are.
    fn stage(&mut self, world: Record<'_>, origin: Origin) -> (usize, usize) {
        match origin {
            Origin::Staged(start, end) => (start, end),
            Origin::Delta { step, .. } => {
                let start = self.staged.len();
                let (delta, added) = self.deltas.get(step);
                self.layout.append_after(world.words, delta, added, &mut self.staged);
                (start, self.staged.len())
            }
        }
    }

    /// Replaces each successor by the world that stands for its renamings, and for other numbers of tickets.
    fn normalize(&mut self, reductions: &mut Reductions<'_>, world: Record<'_>, first: usize) {
        let model = self.model;
        let layout = self.layout;
        for at in first..self.pending.len() {
            let Successor { edge, origin, .. } = self.pending[at];
            let before = self.staged.len();
            let (start, end) = self.stage(world, origin);
            let words = &mut self.staged[start..end];

            let mut is_renumbered = false;
            if let Some(renumberer) = &mut reductions.renumberer {
                let (header, packets) = words.split_at_mut(layout.header_len());
                let states = &mut header[layout.node(0)..layout.vars()];
                is_renumbered = renumberer.has_numbers(model, states);
                renumberer.renumber(model, states, packets);
            }
            let renaming = reductions.normalizer.as_mut().map_or(IDENTITY, |it| it.normalize(words));
            if renaming == IDENTITY && !is_renumbered {
                self.staged.truncate(before);
                continue;
            }

            let fingerprint = Fingerprint::of(self.shape, Record { layout, words });
            self.pending[at] = Successor { fingerprint, edge, origin: Origin::Staged(start, end) };
            self.numbers.prefetch(fingerprint);
            self.evaluated.graph.set_renaming(edge, renaming);
        }
    }
}

/// After a crash, adds a branch for each set of requests that eager steps may have sent too early.
fn add_losses(branches: &mut Vec<Branch>, losable: &[u32], mut with_loss: impl FnMut(u32) -> u32) {
    for request in losable {
        let label = with_loss(branches[0].label);
        for mut lossy in branches.clone() {
            let Ok(at) = lossy.world.packets.binary_search(request) else { continue };
            lossy.world.packets.remove(at);
            if branches.iter().all(|known| known.world != lossy.world) {
                branches.push(Branch { label, ..lossy });
            }
        }
    }
}
