//! A directed search for the branches that random worlds have missed.
//!
//! In a large system, a random change rarely hits the few values that a condition depends on, and a random
//! step rarely leads to that condition again. So a step that has reached the condition is repeated, with
//! changes only to its packet or input and to the fields that it has read, above all the last ones.

use super::{Draft, Invalid, Trials};
use crate::instance::next;
use std::collections::{BTreeSet, VecDeque};
use verdi_core::FieldId;
use verdi_machine::{Choice, Model, Step, World};

/// The most variants of a step that are tried for one edge.
const VARIANTS_MAX: usize = 100;

/// The search in an instance ends after so many statements of the interpreter.
const STATEMENTS_MAX: usize = 3_000_000;

/// The most changes that lead to a variant.
const CHANGES_MAX: usize = 3;

/// The edges of an instance that steps have come close to.
#[derive(Default)]
pub(super) struct NearMisses {
    queue: VecDeque<NearMiss>,
    /// The edges that have ever been in the queue.
    seen: BTreeSet<usize>,
}

/// A step that has reached the condition of a wanted edge.
struct NearMiss {
    edge: usize,
    /// The world before the step, without the packets that the step does not draw.
    draft: Draft,
    choice: Choice,
    node: u32,
    /// The fields of `node` that the step has read on its way, the last one first.
    fields: Vec<FieldId>,
}

impl Trials<'_> {
    /// Remembers a step for each wanted edge that it is the first to pass by.
    pub(super) fn note_near_misses(&mut self, world: &World, step: &Step<World>, edges: &[usize]) {
        for edge in edges {
            if let Some(other) = self.instance.recorder.other_edge(*edge)
                && self.is_wanted(other)
                && self.near_misses.seen.insert(other)
            {
                let near_miss = self.near_miss(other, world, step, edges);
                self.near_misses.queue.extend(near_miss);
            }
        }
    }

    /// Varies the remembered steps, and those that their variants add.
    pub(super) fn pursue_near_misses(&mut self) -> Result<(), Invalid> {
        let statements_max = self.statements + STATEMENTS_MAX;
        while let Some(mut near_miss) = self.near_misses.queue.pop_front() {
            for _ in 0..VARIANTS_MAX {
                if self.statements > statements_max || self.work.is_exhausted() {
                    return Ok(());
                }
                if !self.is_wanted(near_miss.edge) {
                    break;
                }

                // Changes add up, because a condition may need several.
                if let Some(variant) = self.try_variant(&near_miss)? {
                    near_miss = variant;
                }
            }
        }
        Ok(())
    }

    /// An edge that another instance has compared is wanted, too: with these arguments, it may lead further.
    fn is_wanted(&self, edge: usize) -> bool {
        !self.taken[edge] || self.history.is_open(edge)
    }

    /// Takes a changed step. Returns it if it still reaches the condition.
    fn try_variant(&mut self, near_miss: &NearMiss) -> Result<Option<NearMiss>, Invalid> {
        let mut draft = near_miss.draft.clone();
        let mut choice = near_miss.choice.clone();
        let numbers = draft.numbers();
        for _ in 0..=next(self.random, CHANGES_MAX) {
            let recent = 1 + next(self.random, near_miss.fields.len());
            let field = near_miss.fields.get(next(self.random, recent));
            if let Some(field) = field.filter(|_| next(self.random, 3) > 0) {
                let place = (near_miss.node, *field);
                self.instance.generator.change_field(&mut draft, place, &numbers, self.random);
            } else {
                self.instance.generator.change_packets(&mut draft, &numbers, self.random);
                self.vary_input(&mut choice, &numbers);
            }
        }

        let Some(world) = draft.world(&self.instance.machine) else { return Ok(None) };
        let Some(choice) = self.enabled_like(&world, choice) else { return Ok(None) };
        let Some((step, edges)) = self.try_step(&world, &choice)? else { return Ok(None) };
        let is_closer = step.after.is_ok() || edges.contains(&near_miss.edge);
        Ok(if is_closer { self.near_miss(near_miss.edge, &world, &step, &edges) } else { None })
    }

    /// `choice` if it is enabled, whatever the fields of its input are, or else another choice of its rule.
    fn enabled_like(&mut self, world: &World, choice: Choice) -> Option<Choice> {
        let mut enabled = self.instance.machine.choices(world).enabled;
        enabled.retain(|it| it.rule == choice.rule);

        let input = self.variable_input(&choice);
        let is_alike = |other: &Choice| match input {
            Some((at, _)) => self.variable_input(other) == input && other.args[..at] == choice.args[..at],
            None => *other == choice,
        };
        if enabled.iter().any(is_alike) {
            return Some(choice);
        }
        enabled.get(next(self.random, enabled.len())).cloned()
    }

    /// `None` if the step with these `edges` runs no handler, or does not reach the condition of `edge`.
    fn near_miss(&self, edge: usize, world: &World, step: &Step<World>, edges: &[usize]) -> Option<NearMiss> {
        let node = step.ran.first()?.node;
        let recorder = &self.instance.recorder;

        // If the step has taken the edge in vain, the obstacle is behind it: a runtime error, for example.
        let obstacle = match edges.contains(&edge) {
            true => edges.len(),
            false => edges.iter().position(|it| recorder.other_edge(*it) == Some(edge))?,
        };
        let mut seen = BTreeSet::new();
        let read = edges[..obstacle].iter().rev().filter_map(|it| recorder.field_read_at(*it));
        let fields = read.filter(|it| seen.insert(*it)).collect();

        let draft = Draft::of(&self.instance.machine, world).with_packets_among(&step.choice.args);
        Some(NearMiss { edge, draft, choice: step.choice.clone(), node, fields })
    }
}
