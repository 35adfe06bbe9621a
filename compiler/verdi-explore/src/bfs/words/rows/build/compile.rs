//! Compiles firings into deltas on packed worlds.

use super::RowBuilder;
use crate::bfs::overflow::Overflow;
use crate::bfs::slow::SlowStep;
use crate::bfs::steps::{Step, is_observed};
use crate::bfs::words::layout::Layout;
use crate::bfs::words::rows::{Delta, Effect, Rows, SLOW};
use crate::bfs::words::sleep::SleepSet;
use std::sync::Arc;
use verdi_core::PacketStore;
use verdi_machine::{Firing, PacketOp, Update};

/// A firing as a row needs it.
#[derive(Debug)]
pub(super) enum CompiledFiring {
    /// It changes nothing in any world.
    SelfLoop,
    Step(Delta),
    /// These bounds hold it back in every world.
    HeldBack(Vec<u32>),
}

impl RowBuilder<'_> {
    /// Compiles a firing. `driver` is the packet that drives it.
    pub(super) fn compile(
        &self,
        rows: &mut Rows,
        (vars, state): (u32, u32),
        firing: &Firing,
        step: Step,
        driver: Option<u32>,
    ) -> Result<CompiledFiring, Overflow> {
        let reaction = match step {
            Step::SelfLoop => return Ok(CompiledFiring::SelfLoop),
            Step::Futile(bound) => return Ok(CompiledFiring::HeldBack(vec![bound])),
            Step::Disabled if firing.needs.are_none() => {
                let zero =
                    firing.counters.iter().filter(|(_, counter)| self.shape.counters[*counter as usize] == 0);
                return Ok(CompiledFiring::HeldBack(zero.map(|(bound, _)| *bound).collect()));
            }
            Step::Disabled => Ok(Update::default()),
            Step::Change(update) => Ok(update),
            Step::Fault(fault) => Err(fault),
            Step::TooMany(_) | Step::Deferred(_) => {
                let step = SlowStep::of(self.memo.model, firing, step);
                return Ok(CompiledFiring::Step(rows.add_slow(step, None)));
            }
        };
        let mut unobserved = None;
        if let Ok(update) = &reaction {
            count_ids(self.layout, rows, firing, update);
            if let Some((add, effect)) = self.delta((vars, state), firing, update, driver)? {
                let is_observed = is_observed(firing, update);
                let changes_nothing = add | effect.guard | effect.clear | effect.set == 0;
                // Observers may change their states at any step.
                if changes_nothing && !is_observed && self.shape.observer_reads.is_none() {
                    return Ok(CompiledFiring::SelfLoop);
                }
                let delta =
                    Delta { add, effect: rows.effect(effect, self.sleep_sets), choice: firing.choice };
                if !is_observed {
                    return Ok(CompiledFiring::Step(delta));
                }
                unobserved = Some(delta);
            }
        }
        let step = SlowStep::Firing(firing.clone(), Arc::new(reaction));
        Ok(CompiledFiring::Step(rows.add_slow(step, unobserved)))
    }

    /// What a firing adds to a word, and its masks, apart from what it does to the trace; `None` if it needs the slow path.
    fn delta(
        &self,
        (vars, state): (u32, u32),
        firing: &Firing,
        update: &Update,
        driver: Option<u32>,
    ) -> Result<Option<(u64, Effect)>, Overflow> {
        let layout = self.layout;
        let mut add = 0_u64;
        let mut effect = Effect { guard: 0, clear: 0, set: 0, cond: 0, bound: 0, sleep_set: None };
        match firing.counters[..] {
            [] => {}
            [(bound, counter)] if layout.remaining[counter as usize].bits > 0 => {
                let field = layout.remaining[counter as usize];
                effect.cond = field.mask();
                effect.bound = bound as u16;
                add = add.wrapping_sub(1 << field.at);
            }
            _ => return Ok(None),
        }
        if self.memo.is_crowded || !update.releases.is_empty() {
            return Ok(None);
        }
        if let Some(after) = update.vars {
            let (before, after) = (layout.put_vars(0, vars)?, layout.put_vars(0, after)?);
            add = add.wrapping_add(after.wrapping_sub(before));
        }
        if let (Some(node), Some(after)) = (firing.target, update.state) {
            let (field, after) = (layout.nodes[node as usize], layout.put_state(0, node as usize, after)?);
            add = add.wrapping_add(after.wrapping_sub(field.put(0, state)));
        }
        let is_delta = match self.shape.packets {
            PacketStore::Fifo => update.packets.is_empty(),
            PacketStore::Bag => self.count_packets(&mut add, &mut effect, update, driver)?,
            PacketStore::Set => self.set_packets(&mut effect, update)?,
        };
        if !is_delta {
            return Ok(None);
        }
        effect.sleep_set = self.sleep_set(firing, update, &effect, driver);
        Ok(Some((add, effect)))
    }

    /// The steps that sleep after a firing; `None` if it does not commute with those of other nodes.
    fn sleep_set(
        &self,
        firing: &Firing,
        update: &Update,
        effect: &Effect,
        driver: Option<u32>,
    ) -> Option<SleepSet> {
        // Any step may change what a guard reads.
        if update.vars.is_some() || effect.clear != 0 || firing.needs.guard.is_some() {
            return None;
        }
        let layout = self.layout;
        let needed = driver.map_or(0, |packet| 1_u64 << layout.packets[packet as usize].at);
        let in_earlier_groups = !(needed | effect.guard | effect.set);
        // Steps at no node commute with each other, too, such as the losses of two packets.
        let in_group = match (firing.target, driver) {
            (None, Some(_)) => needed.wrapping_sub(1) & !layout.below_packets & in_earlier_groups,
            _ => 0,
        };
        Some(SleepSet { group: self.group.number as u32, in_earlier_groups, in_group })
    }

    /// Adds what a step does to the counts of a bag; `false` if that depends on the packets in flight, or if a bound may
    /// forbid it.
    fn count_packets(
        &self,
        add: &mut u64,
        effect: &mut Effect,
        update: &Update,
        driver: Option<u32>,
    ) -> Result<bool, Overflow> {
        let ops = &update.packets;
        if self.shape.packets_max.is_some() && ops.iter().map(|op| change(*op).1).sum::<i32>() > 0 {
            return Ok(false);
        }
        for (at, op) in ops.iter().enumerate() {
            let (packet, _) = change(*op);
            if ops[..at].iter().any(|op| change(*op).0 == packet) {
                continue;
            }
            // The copies that are in flight for certain, and the change of their number.
            let (mut certain, mut change_of_count) = (i32::from(driver == Some(packet)), 0);
            for (_, by) in ops[at..].iter().map(|op| change(*op)).filter(|(of, _)| *of == packet) {
                if by < 0 && certain == 0 {
                    return Ok(false);
                }
                certain += by;
                change_of_count += by;
            }
            // The packet needs a field even if its count does not change.
            self.layout.copies(0, packet)?;
            let one = 1_u64 << self.layout.packets[packet as usize].at;
            match change_of_count {
                0 => {}
                1 => {
                    *add = add.wrapping_add(one);
                    effect.guard |= one;
                }
                -1 => *add = add.wrapping_sub(one),
                _ => return Ok(false),
            }
        }
        Ok(true)
    }

    /// Adds what a step does to the members of a set; `false` if a bound may forbid it.
    fn set_packets(&self, effect: &mut Effect, update: &Update) -> Result<bool, Overflow> {
        for op in &update.packets {
            let (PacketOp::Add(packet) | PacketOp::Remove(packet)) = *op;
            self.layout.copies(0, packet)?;
            let bit = 1_u64 << self.layout.packets[packet as usize].at;
            if matches!(op, PacketOp::Add(_)) {
                (effect.set, effect.clear) = (effect.set | bit, effect.clear & !bit);
            } else {
                (effect.set, effect.clear) = (effect.set & !bit, effect.clear | bit);
            }
        }
        Ok(self.shape.packets_max.is_none() || effect.set == 0)
    }
}

impl Rows {
    /// Adds a step that is taken on the slow path.
    pub(in crate::bfs::words) fn add_slow(&mut self, step: SlowStep, unobserved: Option<Delta>) -> Delta {
        self.slow.push((step, unobserved));
        Delta { add: 0, effect: SLOW, choice: self.slow.len() as u32 - 1 }
    }
}

/// Updates the largest ids with those that a firing leads to.
fn count_ids(layout: &Layout, rows: &mut Rows, firing: &Firing, update: &Update) {
    let counts = &mut rows.id_counts;
    if let (Some(node), Some(state)) = (firing.target, update.state) {
        let states = &mut counts.states[layout.kinds[node as usize] as usize];
        *states = (*states).max(state + 1);
    }
    counts.vars = counts.vars.max(update.vars.unwrap_or(0) + 1);
    for op in &update.packets {
        if let PacketOp::Add(packet) = op {
            counts.packets = counts.packets.max(packet + 1);
        }
    }
}

/// The packet of an operation, and by how much its count changes.
fn change(op: PacketOp) -> (u32, i32) {
    match op {
        PacketOp::Add(packet) => (packet, 1),
        PacketOp::Remove(packet) => (packet, -1),
    }
}
