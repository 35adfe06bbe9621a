//! Ticks and slips, which run no code: each part of a world ages by itself.

use super::cache::cached;
use super::{Expansion, NeedsValues};
use crate::indexed::classes::Class;
use crate::indexed::mover::slot;
use crate::indexed::{Firing, IndexedMachine, IndexedWorld, PacketOp, Update};
use crate::machine::aging::{Aging, Slip};
use crate::{Fault, TimeFlow};
use std::sync::Arc;
use verdi_core::{ActsOn, PacketStore};

/// What the firings of ordinary rules are listed for.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(super) enum Source {
    Node { node: u32, state: u32 },
    Packet { packet: u32, is_head: bool },
}

/// What the passing of time needs to know of the state of a node.
#[derive(Clone, Copy)]
pub(super) struct NodeTime {
    clock: Option<i64>,
    /// Whether a timer or a wait is as late as it may be.
    is_pressed: bool,
    /// Whether it counts how late an `await until` is. That depends on which steps are enabled.
    has_pauses: bool,
    /// The last advance of the clock and shift with which the state has aged, and its id after that. Most states age in only one way.
    aged: Option<(i64, i64, u32)>,
}

impl NodeTime {
    #[cold]
    fn of(indexed: &IndexedMachine<'_>, node: u32, state: u32) -> Self {
        let (machine, state) = (indexed.machine, indexed.state(node, state));
        Self {
            clock: machine.clock_in(node, &state),
            is_pressed: machine.is_pressed(node, &state),
            has_pauses: machine.has_pauses(node, &state),
            aged: None,
        }
    }
}

/// Whether an update leaves fewer packets and countdowns at their limit, in every world.
fn relieves(indexed: &IndexedMachine<'_>, node: u32, state: u32, update: &Update) -> bool {
    let countdowns = |state: u32| indexed.machine.at_limit(node, &indexed.state(node, state)).count();
    let is_old = |packet: &u32| indexed.machine.is_old(&indexed.packets.get(*packet));
    let removes = update.packets.iter().any(|op| matches!(op, PacketOp::Remove(it) if is_old(it)));
    let added = update.packets.iter().filter(|op| matches!(op, PacketOp::Add(it) if is_old(it))).count();
    countdowns(update.state.unwrap_or(state)) + added < countdowns(state) + usize::from(removes)
}

impl Expansion<'_> {
    #[inline]
    fn time_at(&mut self, node: u32) -> &mut NodeTime {
        let (indexed, state) = (self.indexed, self.world.nodes[node as usize]);
        let times = slot(&mut self.cache.times, indexed.shape.kinds[node as usize], Vec::new());
        slot(times, state, None).get_or_insert_with(|| NodeTime::of(indexed, node, state))
    }

    /// Whether time can pass. The answer is also stored with the moves.
    pub(super) fn time_flow(&mut self) -> Result<TimeFlow, NeedsValues> {
        if !self.knows_time {
            self.found.time = self.flow_by_single_steps()?;
            self.knows_time = true;
        }
        Ok(self.found.time)
    }

    /// What the steps that are at their limit say, each by itself.
    fn flow_by_single_steps(&mut self) -> Result<TimeFlow, NeedsValues> {
        let (indexed, world) = (self.indexed, self.world);
        let mut may_be_held = indexed.machine.program().has_packet_ages()
            && world.packets.iter().any(|packet| self.is_old(*packet));
        for node in 0..world.nodes.len() as u32 {
            may_be_held |= self.time_at(node).is_pressed;
        }
        if !may_be_held {
            return Ok(TimeFlow::Passes);
        }
        let enough = if indexed.bounds_urgent_steps { TimeFlow::Horizon } else { TimeFlow::Waits };
        let flow = self.flow_by_ordinary_rules(enough);
        Ok(if flow >= enough { flow } else { flow.max(self.flow_by_world_rules()?) })
    }

    /// Whether a tick depends on which `await until` can go on.
    pub(super) fn counts_pauses(&mut self) -> bool {
        (0..self.world.nodes.len() as u32).any(|node| self.time_at(node).has_pauses)
    }

    fn is_old(&mut self, packet: u32) -> bool {
        let indexed = self.indexed;
        let find = || indexed.machine.is_old(&indexed.packets.get(packet));
        *self.cache.is_old.entry(packet).or_insert_with(find)
    }

    /// The greatest flow that a firing of an ordinary rule gives, or one that is enough.
    fn flow_by_ordinary_rules(&mut self, enough: TimeFlow) -> TimeFlow {
        let (model, world) = (self.model, self.world);
        let is_queued = self.indexed.shape.packets == PacketStore::Fifo;
        let (mut last_ends, mut flow) = (None, TimeFlow::Passes);
        for &packet in &world.packets {
            let ends = is_queued.then(|| self.cache.mover.ends(model, packet));
            let is_head = !is_queued || std::mem::replace(&mut last_ends, ends) != ends;
            flow = flow.max(self.flow_by_source(Source::Packet { packet, is_head }));
            if flow >= enough {
                return flow;
            }
        }
        for (node, &state) in (0..).zip(&world.nodes) {
            flow = flow.max(self.flow_by_source(Source::Node { node, state }));
            if flow >= enough {
                break;
            }
        }
        flow
    }

    fn flow_by_source(&mut self, source: Source) -> TimeFlow {
        let (indexed, model, vars) = (self.indexed, self.model, self.world.vars);
        let may_hold_time = |firing: &Firing| {
            let choice = indexed.choices.get(firing.choice);
            indexed.machine.timed_subject(choice.rule).is_some_and(|subject| match subject {
                ActsOn::PacketDst(at) => indexed.machine.is_old(&choice.args[at]),
                ActsOn::Node(_) => true,
            })
        };
        let firings = self.cache.timed.entry((vars, source)).or_insert_with(|| {
            let all = match source {
                Source::Node { node, state } => model.anchored(vars, node, state).firings.clone(),
                Source::Packet { packet, is_head } => model.driven(vars, packet, is_head).firings,
            };
            all.into_iter().filter(may_hold_time).collect()
        });
        if firings.is_empty() {
            return TimeFlow::Passes;
        }
        let firings = Arc::clone(firings);
        self.flow_by_firings(&firings)
    }

    fn flow_by_world_rules(&mut self) -> Result<TimeFlow, NeedsValues> {
        let (indexed, mut flow) = (self.indexed, TimeFlow::Passes);
        for (position, rule) in indexed.rules.iter().enumerate() {
            if rule.class == Class::World && indexed.machine.timed_subject(rule.id).is_some() {
                // The outcomes of a filter's firing are not its whole step.
                if rule.filter.is_some() {
                    return Err(NeedsValues);
                }
                let listed = self.list(position)?;
                flow = flow.max(self.flow_by_firings(&listed.firings));
            }
        }
        Ok(flow)
    }

    fn flow_by_firings(&mut self, firings: &[Firing]) -> TimeFlow {
        firings.iter().map(|firing| self.flow_by_firing(firing)).max().unwrap_or_default()
    }

    /// How time would flow if this were the only firing of a world, and no other could follow it.
    fn flow_by_firing(&mut self, firing: &Firing) -> TimeFlow {
        let (indexed, model, state) = (self.indexed, self.model, self.target_state(firing));
        let find = || {
            let (script, machine) = (indexed.id_to_script(firing.id), indexed.machine);
            let Some((node, event)) = &script.event else { return TimeFlow::Passes };
            let (drawn, values) = (indexed.choices.get(firing.choice), indexed.state(*node, state));
            let urgent = model.outcomes(firing.id, state).into_iter().flatten().filter(|outcome| {
                let chosen = &indexed.choices.get(outcome.choice).args[drawn.args.len()..];
                let pending = machine.as_pending(&drawn, chosen, *node, event);
                pending.is_some_and(|pending| machine.holds_time(&pending, &values))
                    && (outcome.update.is_ok() || !machine.keeps_waiting(*node, &values, event, chosen))
            });
            let flows = urgent.map(|outcome| match outcome.update {
                Ok(update) if !relieves(indexed, *node, state, &update) => TimeFlow::MayStop,
                Ok(_) | Err(_) => TimeFlow::Waits,
            });
            flows.max().unwrap_or_default()
        };
        let flow = *self.cache.flows.entry((firing.id, state)).or_insert_with(find);
        if flow == TimeFlow::Passes || self.guard_holds(firing) != Ok(true) {
            return TimeFlow::Passes;
        }
        let is_used_up = |(_, counter): &(u32, u32)| self.world.remaining[*counter as usize] == 0;
        if firing.counters.iter().any(is_used_up) { TimeFlow::Horizon } else { flow }
    }

    /// The world after a tick or a slip.
    pub(super) fn after_time(&mut self, firing: &Firing) -> Result<IndexedWorld, Fault> {
        let (indexed, world) = (self.indexed, self.world);
        let find = || Slip::of(&indexed.choices.get(firing.choice));
        let (slip, mut after) = (*self.cache.slips.entry(firing.choice).or_insert_with(find), world.clone());
        let Some(aging) = indexed.machine.aging(slip, 1, |node| self.time_at(node).clock) else {
            return Ok(after);
        };
        for (state, node) in after.nodes.iter_mut().zip(0..) {
            *state = self.aged_state(&aging, node)?;
        }
        if aging.changes_packets() {
            for packet in &mut after.packets {
                *packet = cached(&mut self.cache.aged_packets, (*packet, aging.shift), || {
                    Ok(indexed.packets.id(aging.packet(&indexed.packets.get(*packet))?))
                })?;
            }
            self.cache.mover.restore_order(self.model, &mut after.packets, 0);
        }
        if indexed.shape.has_vars || indexed.shape.has_trace {
            (after.vars, after.trace) =
                cached(&mut self.cache.aged_records, (world.vars, world.trace, aging.shift), || {
                    let mut values = indexed.ids_to_world(world);
                    aging.records(&mut values)?;
                    let IndexedWorld { vars, trace, .. } = indexed.world_to_ids(&values);
                    Ok((vars, trace))
                })?;
        }
        Ok(self.end_step(firing, after, &[]))
    }

    #[inline]
    fn aged_state(&mut self, aging: &Aging<'_>, node: u32) -> Result<u32, Fault> {
        let (indexed, state, advance) = (self.indexed, self.world.nodes[node as usize], aging.advance(node));
        if let Some((by, shift, after)) = self.time_at(node).aged
            && (by, shift) == (advance, aging.shift)
        {
            return Ok(after);
        }
        let key = (indexed.shape.kinds[node as usize], state, advance, aging.shift);
        let after = cached(&mut self.cache.aged_states, key, || {
            Ok(indexed.state_id(node, aging.state(node, &indexed.state(node, state))?))
        })?;
        self.time_at(node).aged = Some((advance, aging.shift, after));
        Ok(after)
    }
}
