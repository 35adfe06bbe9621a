//! Ticks and slips, which run no code: each part of a world ages by itself.

use super::cache::cached;
use super::listing::Listed;
use super::{Expansion, NeedsValues};
use crate::Fault;
use crate::indexed::{IndexedWorld, PacketOp};

/// What the passing of time needs to know of the state of a node.
#[derive(Clone, Copy)]
pub(super) struct NodeTime {
    clock: Option<i64>,
    /// Whether a timer or a wait is as late as it may be.
    is_pressed: bool,
    /// Whether it counts how late an `await until` is. That depends on which steps are enabled.
    has_pauses: bool,
}

impl Expansion<'_> {
    fn time_at(&mut self, node: u32) -> NodeTime {
        let (model, machine, state) = (self.model, self.model.machine, self.world.nodes[node as usize]);
        *self.cache.times.entry((node, state)).or_insert_with(|| {
            let state = model.state(node, state);
            NodeTime {
                clock: machine.clock_in(node, &state),
                is_pressed: machine.is_pressed(node, &state),
                has_pauses: machine.has_pauses(node, &state),
            }
        })
    }

    /// Whether an enabled delivery, timeout or `resume` is at its limit, so that no time may pass.
    pub(super) fn is_time_held(&mut self) -> Result<bool, NeedsValues> {
        let (model, world) = (self.model, self.world);
        let values = self.packet_values(&world.packets);
        let mut may_be_held = world.packets.iter().any(|it| model.machine.is_old(&values[*it as usize]));
        for node in 0..world.nodes.len() as u32 {
            let time = self.time_at(node);
            if time.has_pauses {
                return Err(NeedsValues);
            }
            may_be_held |= time.is_pressed;
        }
        for rule in model.rules.iter().filter(|rule| may_be_held && model.machine.may_hold_time(rule.id)) {
            for firing in self.list(rule)?.firings {
                if !self.overtakes(&firing)
                    && self.outcomes(&firing).is_ok_and(|all| all.iter().any(|it| it.holds_time))
                {
                    return Ok(true);
                }
            }
        }
        Ok(false)
    }

    /// The world after a tick or a slip.
    pub(super) fn after_time(&mut self, firing: &Listed) -> Result<IndexedWorld, Fault> {
        let (model, world) = (self.model, self.world);
        let mut after = world.clone();
        let Some(aging) = model.machine.aging(&firing.choice, |node| self.time_at(node).clock) else {
            return Ok(after);
        };
        for (state, node) in after.nodes.iter_mut().zip(0..) {
            *state = cached(
                &mut self.cache.aged_states,
                (node, *state, aging.advance(node), aging.shift),
                || Ok(model.state_id(node, aging.state(node, &model.state(node, *state))?)),
            )?;
        }
        if aging.changes_packets() {
            after.packets.clear();
            for packet in &world.packets {
                let older = cached(&mut self.cache.aged_packets, (*packet, aging.shift), || {
                    Ok(model.packets.id(aging.packet(&model.packets.get(*packet))?))
                })?;
                self.move_packet(&mut after.packets, PacketOp::Add(older));
            }
        }
        (after.vars, after.trace) =
            cached(&mut self.cache.aged_records, (world.vars, world.trace, aging.shift), || {
                let mut values = model.ids_to_world(world);
                aging.records(&mut values)?;
                let IndexedWorld { vars, trace, .. } = model.world_to_ids(&values);
                Ok((vars, trace))
            })?;
        Ok(self.end_step(firing, after, &[]))
    }
}
