//! The steps of world rules.
//!
//! Most of them are made of local parts, although they may change much of a world: a handler that chooses has several outcomes, the end of
//! a wait changes the packets with its ticket, and a tick ages every part. Each thread caches these parts by their ids, and puts steps
//! together without running code. The machine takes the remaining steps on a world of values.
//!
//! Both ways give the same moves in the same order.

mod cache;
mod listing;
mod outcomes;
mod packets;
mod prompt;
mod time;

use super::classes::{Class, ClassifiedRule};
use super::{IndexedMachine, IndexedWorld, WorldMoves};
use crate::machine::event::sends_output;
use crate::{Fault, World};
use cache::Cache;
pub(super) use cache::MoveCaches;
use listing::Listed;
use std::cell::LazyCell;
use verdi_core::RuleId;

/// The ids of a world do not suffice for a rule.
#[derive(Clone, Copy)]
struct NeedsValues;

/// Finds the moves of one world.
struct Expansion<'a> {
    model: &'a IndexedMachine<'a>,
    cache: &'a mut Cache,
    world: &'a IndexedWorld,
    found: WorldMoves,
}

impl IndexedMachine<'_> {
    pub(super) fn find_world_moves(&self, world: &IndexedWorld) -> WorldMoves {
        if self.machine.engine().counts_calls() {
            return self.world_moves_by_values(world);
        }
        self.move_caches
            .with(|cache| Expansion { model: self, cache, world, found: WorldMoves::default() }.finish())
    }

    /// The same as [`super::IndexedModel::world_moves`], without caches.
    pub fn world_moves_by_values(&self, world: &IndexedWorld) -> WorldMoves {
        let mut found = WorldMoves::default();
        self.add_moves(&self.ids_to_world(world), self.world_rules().map(|rule| rule.id), &mut found);
        found
    }

    fn world_rules(&self) -> impl Iterator<Item = &ClassifiedRule> {
        self.rules.iter().filter(|rule| rule.class == Class::World)
    }

    fn add_moves(&self, world: &World, rules: impl Iterator<Item = RuleId>, found: &mut WorldMoves) {
        let choices = self.machine.choices_of(world, rules);
        found.held_back.extend(choices.held_back.into_iter().map(|bound| bound as u32));
        found.faults.extend(choices.faults);
        for choice in choices.enabled {
            let mut after = world.clone();
            let (_, ran, result) = self.machine.run_rule(&mut after, &choice);
            found.outputs |= sends_output(&ran) && result.is_ok();
            found.moves.push((self.choices.id(choice), result.map(|()| self.world_to_ids(&after))));
        }
    }
}

impl Expansion<'_> {
    fn finish(mut self) -> WorldMoves {
        let (model, world) = (self.model, self.world);
        if !self.has_started() || self.add_prompt_answers().is_err() {
            return model.world_moves_by_values(world);
        }
        if !self.found.moves.is_empty() {
            return self.found;
        }
        let values = LazyCell::new(|| model.ids_to_world(world));
        for rule in model.world_rules().filter(|rule| model.machine.program().start != Some(rule.id)) {
            if self.add_rule(rule).is_err() {
                model.add_moves(&values, [rule.id].into_iter(), &mut self.found);
            }
        }
        self.found.held_back.sort_unstable();
        self.found.held_back.dedup();
        self.found
    }

    fn has_started(&mut self) -> bool {
        let (model, vars) = (self.model, self.world.vars);
        let find = || model.machine.has_started_with(&model.vars.get(vars));
        *self.cache.has_started.entry(vars).or_insert_with(find)
    }

    /// Adds all moves of a rule, or none.
    fn add_rule(&mut self, rule: &ClassifiedRule) -> Result<(), NeedsValues> {
        let passes_time = self.model.machine.program().passes_time(rule.id);
        if passes_time && self.is_time_held()? {
            return Ok(());
        }
        let listing = self.list(rule)?;
        self.found.faults.extend(listing.faults.into_iter().map(|fault| (rule.id, fault)));
        for firing in &listing.firings {
            if !passes_time {
                self.add_firing(firing);
            } else if !self.is_held_back(firing) {
                let after = self.after_time(firing);
                self.found.moves.push((firing.choice_id, after));
            }
        }
        Ok(())
    }

    fn add_firing(&mut self, firing: &Listed) {
        // Only a handler that chooses has to run before it is known whether its step is enabled.
        if self.overtakes(firing) || !self.model.machine.tables.chooses && self.is_held_back(firing) {
            return;
        }
        match self.outcomes(firing) {
            Err(fault) => self.found.faults.push((firing.choice.rule, Fault::clone(&fault))),
            Ok(outcomes) if outcomes.is_empty() || self.is_held_back(firing) => {}
            Ok(outcomes) => {
                for outcome in outcomes.iter() {
                    let after = self.after(firing, outcome);
                    self.found.outputs |= outcome.outputs && after.is_ok();
                    self.found.moves.push((outcome.choice, after));
                }
            }
        }
    }

    /// Whether bounds hold a firing back. Each of them is recorded.
    fn is_held_back(&mut self, firing: &Listed) -> bool {
        let known = self.found.held_back.len();
        let used_up = firing.counters.iter().filter(|(_, counter)| self.world.remaining[*counter] == 0);
        self.found.held_back.extend(used_up.map(|(bound, _)| *bound as u32));
        self.found.held_back.len() > known
    }

    /// Ends a step: notifies the observers, and decrements the counters of its bounds.
    fn end_step(&self, firing: &Listed, mut after: IndexedWorld, events: &[u32]) -> IndexedWorld {
        after.trace = match self.model.shape.observer_reads {
            Some(_) => self.model.after_step(&after, events),
            None => events.iter().fold(after.trace, |trace, event| self.model.after_event(trace, *event)),
        };
        for (_, counter) in &firing.counters {
            after.remaining[*counter] = after.remaining[*counter].saturating_sub(1);
        }
        after
    }
}
