//! The doubts that no single mutation proves, because they take a rare value or several values together.
//!
//! If a mutation goes unnoticed, its value is unknown. The code that decides the violation must then take the
//! same branches and compare the same operands with it. Otherwise, another value might avoid the violation.

use super::Site;
use super::decisions::{Comparison, Decisions};
use super::mutator::{Mutation, Probe, Target};
use super::replay::Replay;
use crate::model::Graph;
use crate::uncompared::{Uncompared, Unread};
use crate::watch::Halt;
use std::collections::BTreeSet;
use verdi_core::PropertyKind;
use verdi_machine::{Explanation, Source};

pub(super) struct Dependence<'d, 'g, 'a, 'w> {
    pub(super) graph: &'g Graph<'a, 'w>,
    pub(super) replay: &'d Replay<'g, 'a, 'w>,
    /// The step of the violation.
    pub(super) violation: usize,
    pub(super) explanation: Option<Explanation>,
    /// The sites that need no rule, because they follow from the traffic of their node.
    pub(super) derived: Vec<&'d Site>,
    pub(super) others: Vec<&'d Site>,
}

impl Dependence<'_, '_, '_, '_> {
    pub(super) fn doubts(&self) -> Result<BTreeSet<Uncompared>, Halt> {
        let nodes = self.deciding_nodes();
        let part = self.explanation.as_ref().map(|it| it.part);
        let decisions = |first: usize, mutation: Option<Mutation>| {
            self.replay.decisions(first..=self.violation, mutation, &nodes, part)
        };

        let mut doubts = self.offsetting_fields();
        for site in &self.others {
            self.graph.watch.tick(|| "finding what the violation depends on".to_owned())?;
            let unnoticed: Vec<&Mutation> =
                site.trials.iter().filter_map(|it| it.unnoticed.as_ref()).collect();
            if unnoticed.is_empty() || doubts.contains(&site.name) {
                continue;
            }

            let original = decisions(site.step, None);
            let is_harmless = |mutation: &Mutation| {
                let mutated = decisions(site.step, Some(mutation.clone()));
                let (Some(old), Some(new)) = (&original, &mutated) else { return false };
                let mut pairs = old.comparisons.iter().zip(&new.comparisons);
                old.branches == new.branches
                    && pairs.all(|(one, other)| one == other || self.shows_result(site, mutation, other))
            };
            if self.is_monitored(site) || !unnoticed.into_iter().all(is_harmless) {
                doubts.insert(site.name.clone());
            }
        }
        Ok(doubts)
    }

    fn sources(&self) -> Vec<Source> {
        self.explanation.iter().flat_map(|it| &it.reads).map(|read| read.source).collect()
    }

    fn is_derived(&self, node: u32, target: Target) -> bool {
        self.derived.iter().any(|site| site.write.node == node && site.write.target == target)
    }

    /// The nodes whose handlers are a part of the property: they fail, or compute a field for it.
    fn deciding_nodes(&self) -> BTreeSet<u32> {
        let translator = &self.graph.translator;
        let step = self.replay.steps.get(self.violation);
        let mut nodes = BTreeSet::from_iter(step.filter(|it| it.after.is_err()).and_then(|it| it.node));
        for source in self.sources() {
            if let Source::Field(node, _, field) = source
                && (translator.real_field(node as usize, field).is_none()
                    || self.is_derived(node, Target::Field(field)))
            {
                nodes.insert(node);
            }
        }

        // No rule compares what played nodes tell each other.
        let rules = translator.rules;
        if nodes.iter().any(|node| rules.nodes[*node as usize].is_played()) {
            nodes.extend(rules.ids().filter(|id| rules.nodes[*id].is_played()).map(|id| id as u32));
        }
        nodes
    }

    /// Whether it is an output, and an observer of the history decides the property.
    fn is_monitored(&self, site: &Site) -> bool {
        let property = &self.graph.machine.program().properties[self.replay.property];
        let has_observer = property.kind == PropertyKind::Invariant && property.parts.is_empty();
        site.write.target == Target::Output
            && (has_observer || self.sources().iter().any(|it| matches!(it, Source::Monitor(_))))
    }

    /// Whether the rules would notice the opposite result of a comparison, as with the answer `stock > 0`.
    fn shows_result(&self, site: &Site, mutation: &Mutation, comparison: &Comparison) -> bool {
        let probe = Probe {
            traced: self.graph.translator.rules.ids().map(|id| id as u32).collect(),
            decisions: Decisions { negated: Some(comparison.clone()), ..Decisions::default() },
            ..Probe::default()
        };
        let run = || self.replay.trial(site.step, Some(mutation.clone()), 0);
        self.replay.mutator.probing(probe, run).0.refuted_at.is_some()
    }

    /// The unread fields whose changes cancel out in the traffic, such as two balances in their total.
    fn offsetting_fields(&self) -> BTreeSet<Uncompared> {
        let mut unread = self.others.clone();
        unread.retain(|it| {
            matches!(it.name, Uncompared::Field(_, Unread::NoRule))
                && !self.is_derived(it.write.node, it.write.target)
        });
        let frozen: Vec<(u32, Target)> = unread.iter().map(|it| (it.write.node, it.write.target)).collect();

        unread.retain(|it| it.position.is_some());
        let steps: BTreeSet<usize> = unread.iter().map(|it| it.step).collect();
        let step = steps.into_iter().rfind(|step| {
            let probe = Probe { frozen: frozen.clone(), ..Probe::default() };
            self.replay.mutator.probing(probe, || self.replay.trial(*step, None, 0)).0.avoids_violation
        });
        unread.iter().filter(|it| Some(it.step) == step).map(|it| it.name.clone()).collect()
    }
}
