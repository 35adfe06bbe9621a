//! The observations that determine no value, because the errors of several values could cancel out in them.
//!
//! A total contradicts each single mutation of two balances, although both balances may be wrong.

use super::Site;
use super::mutator::{Mutation, Target};
use super::replay::{Replay, Trial};
use crate::model::Graph;
use std::collections::BTreeMap;
use verdi_core::Value;

/// The part of a site that a mutation changes.
struct Part<'s> {
    site: &'s Site,
    /// The keys and positions that lead to it.
    path: Vec<Value>,
}

impl Graph<'_, '_> {
    /// The step from which the behavior of a node no longer determines the values that it has.
    pub(super) fn first_ambiguous_step(
        &self,
        node: u32,
        replay: &Replay<'_, '_, '_>,
        sites: &[Site],
        violation: usize,
    ) -> Option<usize> {
        // Its answers come from the model, whatever the real arguments were.
        if self.translator.rules.nodes[node as usize].is_played() {
            return Some(0);
        }

        let mut noticed: BTreeMap<usize, Vec<Part<'_>>> = BTreeMap::new();
        for site in sites.iter().filter(|it| it.write.node == node || it.write.holder() == node) {
            for trial in &site.trials {
                if let Some(step) = site.indirect_refutation(trial)
                    && let Mutation::Initial { value, .. } | Mutation::Write { value: Some(value), .. } =
                        &trial.mutation
                {
                    let path = path_to_difference(&site.write.value, value);
                    noticed.entry(step).or_default().push(Part { site, path });
                }
            }
        }

        (0..replay.steps.len()).find(|step| {
            let parts = noticed.get(step).map(Vec::as_slice).unwrap_or_default();
            let is_shared = parts.iter().any(|one| parts.iter().any(|other| !one.overlaps(other)));

            // A write after the violation has no trials, and could make up for an earlier error.
            let mut changes = replay.steps[*step].writes.iter().filter(|it| it.changes_field());
            is_shared
                || *step > violation && changes.any(|it| it.node == node && self.site_name(it).is_some())
        })
    }
}

impl Site {
    /// The step that refutes a trial, unless the pattern of the mutated message itself does that.
    pub(super) fn indirect_refutation(&self, trial: &Trial) -> Option<usize> {
        trial.refuted_at.filter(|step| *step > self.step || matches!(self.write.target, Target::Field(_)))
    }
}

impl Part<'_> {
    /// Whether one contains the other. The successive values of a field count as one value.
    fn overlaps(&self, other: &Self) -> bool {
        let is_same_value = match self.site.write.target {
            Target::Field(_) => self.site.write.has_same_target(&other.site.write),
            Target::Message { .. } | Target::Output => std::ptr::eq(self.site, other.site),
        };
        is_same_value && self.path.iter().zip(&other.path).all(|(left, right)| left == right)
    }
}

/// The keys and positions that lead to the first difference of two values.
fn path_to_difference(old: &Value, new: &Value) -> Vec<Value> {
    if matches!((old, new), (Value::Data(one, _), Value::Data(other, _)) if one != other) {
        return Vec::new();
    }

    let before = children(old);
    let after = children(new);
    let Some(key) = before.keys().chain(after.keys()).find(|key| before.get(*key) != after.get(*key)) else {
        return Vec::new();
    };

    let mut path = vec![key.clone()];
    if let (Some(one), Some(other)) = (before.get(key), after.get(key)) {
        path.extend(path_to_difference(one, other));
    }
    path
}

fn children(value: &Value) -> BTreeMap<Value, &Value> {
    let positions = (0..).map(Value::Int);
    match value {
        Value::Data(..) => positions.zip(value.fields()).collect(),
        Value::List(items) => positions.zip(items.iter()).collect(),
        Value::Set(items) => items.iter().map(|item| (item.clone(), item)).collect(),
        Value::Map(entries) => entries.iter().map(|(key, item)| (key.clone(), item)).collect(),
        Value::Bool(_) | Value::Int(_) | Value::Str(_) | Value::Node(_) | Value::Caller(_) => BTreeMap::new(),
    }
}
