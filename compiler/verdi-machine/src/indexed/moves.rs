//! The steps of world rules.
//!
//! Most of them run no code, although they depend on a whole world: a rule whose domains read the world has
//! ordinary firings, a [filter](super::filters) keeps or drops each packet by itself, and a tick ages each
//! part by itself. Each thread caches these by their ids. The machine takes the remaining steps on a world of
//! values.
//!
//! Both ways give the same moves in the same order.

mod cache;
mod filter;
mod time;

use super::classes::{Class, ClassifiedRule, Listing};
use super::env::IndexedWorldEnv;
use super::filters::Filter;
use super::{
    Firing, Firings, IndexedMachine, IndexedModel, IndexedWorld, PacketOp, RuleSet, Update, WorldMoves,
};
use crate::machine::draw::{Drawn, draw};
use crate::machine::event::sends_output;
use crate::machine::result;
use crate::machine::starts::Starts;
use crate::{Fault, TimeFlow, World};
pub(super) use cache::MoveCaches;
use cache::{Cache, Outcomes};
use std::borrow::Cow;
use std::cell::{LazyCell, RefCell};
use std::sync::Arc;
use verdi_core::RuleId;

/// The ids of a world do not suffice for a rule.
#[derive(Clone, Copy)]
struct NeedsValues;

/// Finds the moves of one world.
struct Expansion<'a> {
    indexed: &'a IndexedMachine<'a>,
    /// Answers what `indexed` could too, and may do so faster.
    model: &'a dyn IndexedModel,
    cache: &'a mut Cache,
    world: &'a IndexedWorld,
    found: WorldMoves,
    /// Whether `found` says how time flows.
    knows_time: bool,
}

impl IndexedMachine<'_> {
    /// [`IndexedModel::unspent_moves`] for a model that has the same ids, and runs the handlers and guards.
    pub fn world_moves_with(
        &self,
        model: &dyn IndexedModel,
        world: &IndexedWorld,
        spent: RuleSet,
    ) -> WorldMoves {
        if self.machine.engine().counts_calls() {
            return self.world_moves_by_values(world);
        }
        self.move_caches.with(|cache| {
            let found = WorldMoves::default();
            let mut expansion = Expansion { indexed: self, model, cache, world, found, knows_time: false };
            expansion.add_world_rules(spent);
            expansion.found
        })
    }

    /// The same as [`IndexedModel::world_moves`], without caches.
    pub fn world_moves_by_values(&self, world: &IndexedWorld) -> WorldMoves {
        let (mut found, rules) = (WorldMoves::default(), self.rules.iter());
        let rules = rules.filter(|rule| rule.class == Class::World).map(|rule| rule.id);
        self.add_moves(&self.ids_to_world(world), rules, &mut found);
        found
    }

    /// The moves of a world that has not started.
    fn start_moves(&self, world: &IndexedWorld) -> WorldMoves {
        let Some(starts) = Starts::of(self.machine, &self.ids_to_world(world)) else {
            return self.world_moves_by_values(world);
        };

        let mut found = WorldMoves::default();
        for position in 0..starts.count {
            self.machine.budget().poll(position);
            let (choice, events, first) = starts.firing(position);
            found.outputs |= sends_output(&events);
            found.moves.push((self.choices.id(choice), Ok(self.world_to_ids(&first))));
        }
        found
    }

    fn add_moves(&self, world: &World, rules: impl Iterator<Item = RuleId>, found: &mut WorldMoves) {
        let rules: Vec<RuleId> = rules.collect();
        let choices = self.machine.choices_of(world, rules.iter().copied());
        if let Some(tick) = self.shape.tick.filter(|tick| rules.contains(tick))
            && choices.enabled.iter().all(|choice| choice.rule != tick)
        {
            found.time = self.machine.time_flow(world);
        }
        found.held_back.extend(choices.held_back.into_iter().map(|bound| bound as u32));
        found.faults.extend(choices.faults);
        for (done, choice) in choices.enabled.into_iter().enumerate() {
            self.machine.budget().poll(done);
            let mut after = world.clone();
            let (_, ran, result) = self.machine.run_rule(&mut after, &choice);
            found.outputs |= sends_output(&ran) && result.is_ok();
            found.moves.push((self.choices.id(choice), result.map(|()| self.world_to_ids(&after))));
        }
    }
}

impl Expansion<'_> {
    fn add_world_rules(&mut self, spent: RuleSet) {
        let (indexed, world) = (self.indexed, self.world);
        if !self.has_started() {
            self.found = self.cache.first_moves(world, || indexed.start_moves(world));
            return;
        }
        let values = LazyCell::new(|| indexed.ids_to_world(world));
        for (position, rule) in indexed.rules.iter().enumerate() {
            if rule.class != Class::World || indexed.shape.start == Some(rule.id) || spent.contains(rule.id) {
                continue;
            }

            let move_count = self.found.moves.len();
            let fault_count = self.found.faults.len();
            if self.add_rule(position).is_err() {
                self.found.moves.truncate(move_count);
                self.found.faults.truncate(fault_count);
                indexed.add_moves(&values, [rule.id].into_iter(), &mut self.found);
            }
        }
        self.found.held_back.sort_unstable();
        self.found.held_back.dedup();
    }

    fn has_started(&mut self) -> bool {
        let (indexed, vars) = (self.indexed, self.world.vars);
        let find = || indexed.machine.has_started_with(&indexed.vars.get(vars));
        indexed.shape.start.is_none() || *self.cache.has_started.entry(vars).or_insert_with(find)
    }

    /// Adds the moves of the rule at a position. After an error, only some of them have been added.
    fn add_rule(&mut self, position: usize) -> Result<(), NeedsValues> {
        let rule = self.indexed.rules[position].id;
        let passes_time = self.indexed.machine.program().passes_time(rule);
        if passes_time && self.time_flow()? != TimeFlow::Passes {
            return Ok(());
        }
        if passes_time && self.counts_pauses() {
            return Err(NeedsValues);
        }
        let listed = self.list(position)?;
        self.found.faults.extend_from_slice(&listed.faults);
        for firing in &listed.firings {
            match self.guard_holds(firing).map(|holds| (holds, passes_time)) {
                Err(fault) => self.add_fault(rule, fault),
                Ok((false, _)) => {}
                Ok((true, false)) => self.add_firing(position, firing)?,
                Ok((true, true)) if self.is_held_back(firing) => {}
                Ok((true, true)) => {
                    if !std::mem::replace(&mut self.cache.has_ticked, true) {
                        self.indexed.machine.record(crate::Milestone::Tick);
                    }
                    let after = self.after_time(firing);
                    self.found.moves.push((firing.choice, after));
                }
            }
        }
        Ok(())
    }

    /// The firings of the world rule at a position.
    fn list(&mut self, position: usize) -> Result<Arc<Firings>, NeedsValues> {
        let (indexed, world, machine) = (self.indexed, self.world, self.indexed.machine);
        let rule = &indexed.rules[position];
        let firings = |drawn: Drawn| {
            Arc::new(indexed.firings_of(position, world.vars, &indexed.vars.get(world.vars), drawn))
        };
        match rule.listing {
            Listing::OnValues => Err(NeedsValues),
            Listing::Cached => {
                let find = || firings(indexed.draw(position, &[], &indexed.vars.get(world.vars), None));
                Ok(Arc::clone(self.cache.by_vars.entry((rule.id, world.vars)).or_insert_with(find)))
            }
            Listing::InEachWorld => {
                let env = RefCell::new(IndexedWorldEnv::new(indexed, world));
                Ok(firings(draw(&machine.program().network.rules[rule.id], &[], &|func, args| {
                    result(machine.engine(), func, args, &mut *env.borrow_mut())
                })))
            }
        }
    }

    fn guard_holds(&self, firing: &Firing) -> Result<bool, Fault> {
        firing.needs.guard.map_or(Ok(true), |guard| self.model.guard_holds(guard, self.world))
    }

    fn add_fault(&mut self, rule: RuleId, fault: Fault) {
        let fault = (rule, fault);
        if !self.found.faults.contains(&fault) {
            self.found.faults.push(fault);
        }
    }

    fn add_firing(&mut self, position: usize, firing: &Firing) -> Result<(), NeedsValues> {
        // Only a handler that chooses has to run before it is known whether its step is enabled.
        if !self.indexed.shape.chooses && self.is_held_back(firing) {
            return Ok(());
        }

        // A filter that comes first can fault even if the handler has no outcome.
        let ClassifiedRule { id, filter, .. } = self.indexed.rules[position];
        let world = self.world;
        let mut packets: Cow<'_, [u32]> = match filter {
            Some(Filter::First) => Cow::Owned(self.kept_packets(firing, &world.packets)?),
            Some(Filter::Last) | None => Cow::Borrowed(world.packets.as_slice()),
        };

        match self.outcomes(firing) {
            Err(fault) => self.found.faults.push((id, *fault)),
            Ok(outcomes) if outcomes.is_empty() || self.is_held_back(firing) => {}
            Ok(outcomes) => {
                for outcome in outcomes.iter() {
                    let own =
                        if outcomes.len() == 1 { std::mem::take(&mut packets) } else { packets.clone() };
                    let after = match &outcome.update {
                        Ok(update) => Ok(self.after(firing, update, own.into_owned(), filter)?),
                        // The filter may fault before the rest of the body does.
                        Err(_) if filter.is_some() => return Err(NeedsValues),
                        Err(fault) => Err(fault.clone()),
                    };
                    self.found.moves.push((outcome.choice, after));
                }
            }
        }
        Ok(())
    }

    fn target_state(&self, firing: &Firing) -> u32 {
        firing.target.map_or(0, |node| self.world.nodes[node as usize])
    }

    fn outcomes(&mut self, firing: &Firing) -> Outcomes {
        self.cache.outcomes(self.model, firing.id, self.target_state(firing))
    }

    /// The world after an update of a firing, which finds `packets` in flight. Its outputs are noted.
    fn after(
        &mut self,
        firing: &Firing,
        update: &Update,
        packets: Vec<u32>,
        filter: Option<Filter>,
    ) -> Result<IndexedWorld, NeedsValues> {
        let world = self.world;
        let mut after = IndexedWorld {
            nodes: world.nodes.clone(),
            remaining: world.remaining.clone(),
            packets,
            ..*world
        };
        self.cache.mover.apply(self.model, &mut after, firing.target, update);
        if filter == Some(Filter::Last) {
            // The filter may have looked at a packet that the rule removes afterwards, and faulted.
            if update.packets.iter().any(|op| matches!(op, PacketOp::Remove(_))) {
                return Err(NeedsValues);
            }
            after.packets = self.kept_packets(firing, &after.packets)?;
        }

        self.found.outputs |= update.outputs;
        Ok(self.end_step(firing, after, &update.events))
    }

    /// Whether bounds hold a firing back. Each of them is recorded.
    fn is_held_back(&mut self, firing: &Firing) -> bool {
        let (known, remaining) = (self.found.held_back.len(), &self.world.remaining);
        let used_up = firing.counters.iter().filter(|(_, counter)| remaining[*counter as usize] == 0);
        self.found.held_back.extend(used_up.map(|(bound, _)| *bound));
        self.found.held_back.len() > known
    }

    /// Ends a step: notifies the observers, and decrements the counters of its bounds.
    fn end_step(&self, firing: &Firing, mut after: IndexedWorld, events: &[u32]) -> IndexedWorld {
        after.trace = match self.indexed.shape.observer_reads {
            Some(_) => self.model.observe(&after, events),
            None => events.iter().fold(after.trace, |trace, event| self.model.history(trace, *event)),
        };
        for (_, counter) in &firing.counters {
            let remaining = &mut after.remaining[*counter as usize];
            *remaining = remaining.saturating_sub(1);
        }
        after
    }
}
