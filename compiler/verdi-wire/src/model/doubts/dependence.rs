//! The doubts that no single mutation proves, because they take a rare value or several values together.
//!
//! If a mutation goes unnoticed, its value is unknown. The code that decides the violation must then take the
//! same branches and compare the same operands with it. Otherwise, another value might avoid the violation.
//! A value is also unknown if only an ambiguous observation contradicts its mutation.

use super::Site;
use super::decisions::{Comparison, Decisions};
use super::mutator::{Mutation, Probe, Target};
use super::replay::{Replay, Trial};
use crate::model::Graph;
use crate::uncompared::Uncompared;
use crate::watch::Halt;
use std::collections::{BTreeMap, BTreeSet};
use verdi_core::PropertyKind;
use verdi_machine::{Explanation, Source};

pub(super) struct Dependence<'d, 'g, 'a, 'w> {
    pub(super) graph: &'g Graph<'a, 'w>,
    pub(super) replay: &'d Replay<'g, 'a, 'w>,
    /// The step of the violation.
    pub(super) violation: usize,
    pub(super) explanation: Option<Explanation>,
    pub(super) sites: &'d [Site],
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

        let mut doubts: BTreeSet<Uncompared> = BTreeSet::new();
        let mut ambiguous_steps: BTreeMap<u32, Option<usize>> = BTreeMap::new();
        for site in &self.others {
            self.graph.watch.tick(|| "finding what the violation depends on".to_owned())?;
            let holder = site.write.holder();
            let find = || self.graph.first_ambiguous_step(holder, self.replay, self.sites, self.violation);
            let ambiguous_from = if self.is_unread_input(site, &nodes) {
                *ambiguous_steps.entry(holder).or_insert_with(find)
            } else {
                None
            };

            let is_ambiguous = |step: usize| ambiguous_from.is_some_and(|first| step >= first);
            let mut possible: Vec<&Trial> = site.trials.iter().collect();
            possible.retain(|it| it.is_unnoticed || site.indirect_refutation(it).is_some_and(is_ambiguous));
            if possible.is_empty() || doubts.contains(&site.name) {
                continue;
            }

            let original = decisions(site.step, None);
            let is_harmless = |trial: &Trial| {
                let mutated = decisions(site.step, Some(trial.mutation.clone()));
                let (Some(old), Some(new)) = (&original, &mutated) else { return false };
                let mut pairs = old.comparisons.iter().zip(&new.comparisons);
                old.branches == new.branches
                    && pairs.all(|(one, other)| one == other || self.shows_result(site, trial, other))
            };
            if self.is_monitored(site) || !possible.into_iter().all(is_harmless) {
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
                && !self.replay.has_read(node, Target::Field(field), self.violation)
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
    fn shows_result(&self, site: &Site, trial: &Trial, comparison: &Comparison) -> bool {
        let probe = Probe {
            traced: self.graph.translator.rules.ids().map(|id| id as u32).collect(),
            decisions: Decisions { negated: Some(comparison.clone()), ..Decisions::default() },
        };
        let run = || self.replay.trial(site.step, trial.mutation.clone(), 0);
        trial.is_unnoticed && self.replay.mutator.probing(probe, run).0.refuted_at.is_some()
    }

    /// Whether the property or a deciding node uses the value directly, and no `state` rule has read it.
    fn is_unread_input(&self, site: &Site, deciding: &BTreeSet<u32>) -> bool {
        let write = &site.write;
        let is_in_property = self.sources().into_iter().any(|source| match source {
            Source::Field(node, _, field) => node == write.node && write.target == Target::Field(field),
            _ => false,
        });
        (is_in_property || deciding.contains(&write.holder()))
            && !self.replay.has_read(write.node, write.target, self.violation)
    }
}
