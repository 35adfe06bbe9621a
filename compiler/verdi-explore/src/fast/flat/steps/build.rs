//! Turns firings into deltas.

use super::super::fingerprints;
use super::super::step_cache::CachedStep;
use super::{Batch, Delta, Driven, DrivenFiring, NONE, Row, StepKind, StepTable};
use crate::fast::memo::Memo;
use crate::fast::slow::SlowStep;
use crate::firings::undriven;
use crate::vec_map::entry;
use std::sync::Arc;
use verdi_core::PacketStore;
use verdi_machine::{Firing, Firings, PacketOp, Shape, Update};

/// Adds steps to a table.
pub(in crate::fast::flat) struct StepBuilder<'a> {
    pub(in crate::fast::flat) memo: &'a Memo<'a>,
    pub(in crate::fast::flat) shape: &'a Shape,
}

impl StepBuilder<'_> {
    /// Adds the steps of a node in a state that no packet drives.
    #[cold]
    pub(in crate::fast::flat) fn row(
        &self,
        steps: &mut StepTable,
        vars: u32,
        node: usize,
        state: u32,
    ) -> Row {
        let firings = undriven(self.memo.model, vars, node, state);
        let from = steps.undriven.len() as u32;
        for firing in firings.firings {
            let delta = self.step(steps, vars, state, firing, None);
            steps.undriven.push(delta);
        }
        for (rule, fault) in firings.faults {
            let delta = slow(steps, SlowStep::Fault(rule, fault), None);
            steps.undriven.push(delta);
        }
        let row = row_from(steps, from);
        *entry(entry(entry(&mut steps.rows, vars as usize), node), state as usize) = Some(row);
        row
    }

    /// Adds the firings that a packet drives. It is the first of its queue, or in none.
    #[cold]
    pub(in crate::fast::flat) fn driven<'s>(
        &self,
        steps: &'s mut StepTable,
        vars: u32,
        packet: u32,
    ) -> &'s Driven {
        let (mut firings, mut held_back) = (Firings::clone(&self.memo.driven(vars, packet, true)), 0);
        firings.firings.retain(|firing| match firing.counters[..] {
            [(bound @ ..u64::BITS, counter)]
                if self.shape.counters[counter as usize] == 0 && firing.waits_for == 0 =>
            {
                held_back |= 1 << bound;
                false
            }
            _ => true,
        });
        let firings = Arc::new(firings);
        let from = steps.driven_firings.len() as u32;
        let driven =
            |firing: &Firing| DrivenFiring { firing: firing.id, target: firing.target.unwrap_or(NONE) };
        steps.driven_firings.extend(firings.firings.iter().map(driven));
        let faults = !firings.faults.is_empty();
        let driven = Driven { firings, range: (from, steps.driven_firings.len() as u32), held_back, faults };
        entry(entry(&mut steps.driven, vars as usize), packet as usize).insert(driven)
    }

    /// The firings that a packet drives which is not the first of its queue.
    pub(in crate::fast::flat) fn behind_head(
        &self,
        steps: &mut StepTable,
        vars: u32,
        packet: u32,
    ) -> Arc<Firings> {
        let firings = steps.behind_head.entry((vars, packet));
        Arc::clone(firings.or_insert_with(|| self.memo.driven(vars, packet, false)))
    }

    /// Adds the step of a firing that a packet drives, in a state of its target.
    #[cold]
    pub(in crate::fast::flat) fn learn(
        &self,
        steps: &mut StepTable,
        (vars, state, packet): (u32, u32, u32),
        firing: &Firing,
    ) -> u32 {
        let at = self.step(steps, vars, state, firing.clone(), Some(packet));
        let delta = &steps.deltas[at as usize];
        // The fingerprint of a successor then depends on which packets are in flight.
        let adds_to_set = self.shape.packets == PacketStore::Set && delta.added.0 != delta.added.1;
        let simple = matches!(delta.kind, StepKind::Plain | StepKind::SelfLoop)
            && delta.counter == NONE
            && !adds_to_set;
        steps.cache.insert(
            firing.id,
            state,
            CachedStep { fingerprint: delta.fingerprint, delta: at, simple },
        );
        at
    }

    fn step(&self, steps: &mut StepTable, vars: u32, state: u32, firing: Firing, driver: Option<u32>) -> u32 {
        let target_state = if firing.target.is_some() { state } else { 0 };
        let is_never_enabled =
            firing.counters.iter().any(|(_, counter)| self.shape.counters[*counter as usize] == 0);
        let reaction = match is_never_enabled {
            true => Ok(Update::default()),
            false => self.memo.update(&firing, target_state),
        };
        let delta = reaction.as_ref().ok().and_then(|update| {
            if !is_never_enabled && let Some(bound) = self.memo.wasted_bound(&firing, update) {
                return Some(Delta { kind: StepKind::HeldBack, bound, ..NO_CHANGE });
            }
            let added = steps.added.len();
            let delta = self.delta(&mut steps.added, vars, state, &firing, update, driver);
            if delta.is_none() {
                steps.added.truncate(added);
            }
            delta
        });
        let at = delta.map(|delta| {
            steps.deltas.push(delta);
            steps.deltas.len() as u32 - 1
        });
        // Observers may read the world that the step leads to.
        let is_observed = self.shape.observer_reads.is_some()
            || firing.waits_for != 0
            || reaction.as_ref().is_ok_and(|update| !update.events.is_empty());
        match at {
            Some(at) if !is_observed || steps.deltas[at as usize].kind == StepKind::HeldBack => at,
            _ => slow(steps, SlowStep::Firing(firing, Arc::new(reaction)), at),
        }
    }

    /// A step as a delta, apart from what it does to the trace; `None` if it needs the slow path.
    fn delta(
        &self,
        added: &mut Vec<u32>,
        vars: u32,
        state: u32,
        firing: &Firing,
        update: &Update,
        driver: Option<u32>,
    ) -> Option<Delta> {
        let mut delta = Delta { choice: firing.choice, kind: StepKind::Plain, ..NO_CHANGE };
        match firing.counters[..] {
            [] => {}
            [(bound, counter)] => {
                (delta.bound, delta.counter) = (bound, counter);
                delta.fingerprint = delta.fingerprint.wrapping_sub(fingerprints::counter(counter as usize));
            }
            _ => return None,
        }
        if self.memo.is_crowded {
            return None;
        }
        if let Some(after) = update.vars.filter(|after| *after != vars) {
            delta.vars = after;
            delta.fingerprint = delta
                .fingerprint
                .wrapping_add(fingerprints::vars(after))
                .wrapping_sub(fingerprints::vars(vars));
        }
        if let (Some(node), Some(after)) = (firing.target, update.state.filter(|after| *after != state)) {
            (delta.node, delta.state) = (node, after);
            let fingerprint = |state| fingerprints::state(node as usize, state);
            delta.fingerprint =
                delta.fingerprint.wrapping_add(fingerprint(after)).wrapping_sub(fingerprint(state));
        }
        self.packets(&mut delta, added, update, driver)?;
        let ids = [delta.node, delta.vars, delta.removed, delta.counter];
        if ids.iter().all(|part| *part == NONE) && delta.added.0 == delta.added.1 {
            delta.kind = StepKind::SelfLoop;
        }
        Some(delta)
    }

    /// Adds what a step does to the packets; `None` if that depends on the packets in flight, or if a bound may forbid it.
    fn packets(
        &self,
        delta: &mut Delta,
        added: &mut Vec<u32>,
        update: &Update,
        driver: Option<u32>,
    ) -> Option<()> {
        if self.shape.packets == PacketStore::Fifo {
            return update.packets.is_empty().then_some(());
        }
        let mut arriving: Vec<u32> = Vec::new();
        let mut leaving = NONE;
        for op in &update.packets {
            match *op {
                PacketOp::Add(packet) if leaving == packet => leaving = NONE,
                PacketOp::Add(packet) => arriving.push(packet),
                PacketOp::Remove(packet) => match arriving.iter().position(|known| *known == packet) {
                    Some(at) if self.shape.packets == PacketStore::Bag => drop(arriving.swap_remove(at)),
                    None if driver == Some(packet) && leaving == NONE => leaving = packet,
                    _ => return None,
                },
            }
        }
        if self.shape.packets_max.is_some() && arriving.len() > usize::from(leaving != NONE) {
            return None;
        }
        arriving.sort_unstable();
        if self.shape.packets == PacketStore::Set {
            // The driver is in flight already.
            arriving.retain(|packet| Some(*packet) != driver || leaving == *packet);
            arriving.dedup();
        } else {
            for packet in &arriving {
                delta.fingerprint = delta.fingerprint.wrapping_add(fingerprints::packet(*packet));
            }
        }
        if leaving != NONE {
            delta.fingerprint = delta.fingerprint.wrapping_sub(fingerprints::packet(leaving));
        }
        delta.removed = leaving;
        delta.added.0 = added.len() as u32;
        added.extend(arriving);
        delta.added.1 = added.len() as u32;
        Some(())
    }
}

/// The row of the last steps in [`StepTable::undriven`].
fn row_from(steps: &mut StepTable, from: u32) -> Row {
    let (to, first) = (steps.undriven.len() as u32, steps.batches.len());
    let (mut self_loops, mut held_back) = (0, 0);
    for at in from..to {
        let Delta { kind, counter, bound, .. } = steps.deltas[steps.undriven[at as usize] as usize];
        match (kind, steps.batches[first..].last_mut()) {
            (StepKind::SelfLoop, _) => self_loops += 1,
            (StepKind::HeldBack, _) if bound < u64::BITS => held_back |= 1 << bound,
            (_, Some(last)) if last.counter == counter && last.steps.1 == at => last.steps.1 += 1,
            _ => steps.batches.push(Batch { counter, bound, steps: (at, at + 1) }),
        }
    }
    Row { all: (from, to), batches: (first as u32, steps.batches.len() as u32), self_loops, held_back }
}

/// A delta that changes nothing.
const NO_CHANGE: Delta = Delta {
    fingerprint: 0,
    choice: NONE,
    node: NONE,
    state: NONE,
    vars: NONE,
    removed: NONE,
    added: (0, 0),
    counter: NONE,
    bound: NONE,
    kind: StepKind::SelfLoop,
};

/// Adds a step that is taken on the slow path.
fn slow(steps: &mut StepTable, step: SlowStep, unobserved: Option<u32>) -> u32 {
    steps.slow.push(step);
    steps.unobserved.push(unobserved);
    steps.deltas.push(Delta { choice: steps.slow.len() as u32 - 1, kind: StepKind::Slow, ..NO_CHANGE });
    steps.deltas.len() as u32 - 1
}
