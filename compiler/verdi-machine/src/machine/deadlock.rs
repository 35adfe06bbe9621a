//! Deadlocks in which something seems to be left to do: a request that is never taken could be lost, an idle
//! timer counts down, or an input could start one more handler that waits in vain.

use super::Machine;
use super::event::sends_output;
use crate::{Choice, Model, NodeState, World};
use verdi_core::{FieldRole, Fire, Operand, PacketStore, RuleAction, RuleId, Stmt, StmtKind};

/// A handler that an input has started counts as able to go on if time still changes it after so many ticks.
const TICKS_MAX: usize = 1 << 12;

/// Likewise if it starts more handlers than this, by requests.
const CALLS_MAX: usize = 4;

/// How often an input that sends packets is repeated.
const INPUTS_MAX: usize = 32;

impl Machine {
    /// Whether a program can have such deadlocks.
    pub(crate) fn may_get_stuck(&self) -> bool {
        self.tables.chooses || self.tables.time.is_some() || self.program().waits()
    }

    /// Whether nothing but countdowns changes in a world, even if all timers are due. Where a handler waits,
    /// inputs may also start others that cannot go on. Handlers cannot read waits, so what is true of one
    /// input is true of any number.
    pub(super) fn is_frozen(&self, world: &World) -> bool {
        let world = self.with_timers_due(world.clone());
        if self.after_tick(&world).is_none_or(|after| !after.has_same_system_state(&world)) {
            return false;
        }
        if self.waits(&world) == 0 {
            return self.is_still(&world, &|choice| self.changes_nothing(&world, choice));
        }
        let world = self.without_bounds_on_inputs(world);
        self.is_still(&world, &|choice| match self.is_input(choice.rule) {
            true => self.after_only_waits(&world, choice).is_some_and(|after| {
                let sends = after.packet_count() > world.packet_count();
                self.stays_still(after.clone(), CALLS_MAX) && (!sends || self.piles_up_in_vain(after, choice))
            }),
            false => self.changes_nothing(&world, choice),
        })
    }

    /// Whether only inputs can change a world, however much time passes. So many requests in a row may start
    /// handlers that wait as well.
    fn stays_still(&self, world: World, calls: usize) -> bool {
        let mut world = self.without_bounds_on_inputs(world);
        for _ in 0..TICKS_MAX {
            let goes_on = |after: World| calls > 0 && self.stays_still(after, calls - 1);
            let is_still = self.is_still(&world, &|choice| self.is_in_vain(&world, choice, &goes_on));
            let Some(after) = self.after_tick(&world).filter(|_| is_still) else { break };
            if after.has_same_system_state(&world) {
                return true;
            }
            world = after;
        }
        false
    }

    /// Whether it does not help to repeat an input. A rule may wait for a number of packets.
    fn piles_up_in_vain(&self, mut world: World, input: &Choice) -> bool {
        for _ in 0..INPUTS_MAX {
            let is_enabled = self.choices(&world).enabled.contains(input);
            let Some(after) = self.after_only_waits(&world, input).filter(|_| is_enabled) else { break };
            world = after;
            if !self.is_still(&world, &|choice| self.is_in_vain(&world, choice, &|_| true)) {
                return false;
            }
        }
        true
    }

    /// Whether a step is an input, changes nothing, or only starts a handler that waits and leads to a world that
    /// `is_blocked` accepts.
    fn is_in_vain(&self, world: &World, choice: &Choice, is_blocked: &dyn Fn(World) -> bool) -> bool {
        self.is_input(choice.rule)
            || self.after_only_waits(world, choice).is_some_and(|after| {
                after.has_same_system_state(world)
                    || self.waits(&after) > self.waits(world) && is_blocked(after)
            })
    }

    /// Whether every step of a world is harmless, apart from the tick.
    fn is_still(&self, world: &World, is_harmless: &dyn Fn(&Choice) -> bool) -> bool {
        let (program, mut choices) = (self.program(), self.choices(world));
        choices.enabled.retain(|choice| program.clocks.as_ref().is_none_or(|it| it.tick != choice.rule));
        // Inputs take longest.
        choices.enabled.sort_by_cached_key(|choice| self.is_input(choice.rule));
        choices.faults.is_empty()
            && choices.held_back.iter().all(|bound| self.only_loses_or_copies(program.bounds[*bound].rule))
            && choices.enabled.iter().all(is_harmless)
    }

    /// The world after a step, if that changes nothing but waits, countdowns and packets.
    fn after_only_waits(&self, world: &World, choice: &Choice) -> Option<World> {
        self.after_quiet_step(world, choice).filter(|after| {
            let mut nodes = 0..world.node_count();
            after.vars.value == world.vars.value
                && nodes.all(|node| self.differ_only_in_waits(node, world.node(node), after.node(node)))
        })
    }

    fn changes_nothing(&self, world: &World, choice: &Choice) -> bool {
        self.after_quiet_step(world, choice).is_some_and(|after| after.has_same_system_state(world))
    }

    /// The world after a tick, even if a timer that is due keeps that from being among the choices.
    fn after_tick(&self, world: &World) -> Option<World> {
        match &self.program().clocks {
            Some(clocks) => self.after_quiet_step(world, &Choice { rule: clocks.tick, args: Vec::new() }),
            None => Some(world.clone()),
        }
    }

    /// The world after a step, with all timers due. `None` if the step faults or has an output.
    fn after_quiet_step(&self, world: &World, choice: &Choice) -> Option<World> {
        let mut after = world.clone();
        let (_, ran, result) = self.run_rule(&mut after, choice);
        (result.is_ok() && !sends_output(&ran)).then(|| self.with_timers_due(after))
    }

    pub(crate) fn is_input(&self, rule: RuleId) -> bool {
        self.program().fires(rule, |fire| matches!(fire, Fire::Input { .. }))
    }

    fn without_bounds_on_inputs(&self, mut world: World) -> World {
        let remaining = std::sync::Arc::make_mut(&mut world.remaining);
        self.tables.bounds.lift(remaining, |rule| self.is_input(rule));
        world
    }

    /// The number of handlers that wait.
    fn waits(&self, world: &World) -> usize {
        let at = |node: u32| -> usize {
            let fields =
                self.program().kind_of(node).fields.iter().filter(|(_, it)| it.role == FieldRole::Waits);
            fields.map(|(id, _)| world.node(node).field(id).as_map().len()).sum()
        };
        (0..world.node_count()).map(at).sum()
    }

    /// Whether two states of a node are equal apart from its handlers that wait, and its countdowns.
    pub(crate) fn differ_only_in_waits(&self, node: u32, one: &NodeState, other: &NodeState) -> bool {
        let program = self.program();
        let is_of_waits =
            |role: FieldRole| role.holds_threads() || role.holds_countdowns() || role == FieldRole::Tickets;
        let is_declared = |timer: &&u32| !program.timers[**timer as usize].ends_waits();
        let mut fields = program.kind_of(node).fields.iter();
        fields.all(|(id, field)| is_of_waits(field.role) || one.field(id) == other.field(id))
            && one.armed().iter().filter(is_declared).eq(other.armed().iter().filter(is_declared))
    }

    /// Whether a rule only loses packets or copies those that it draws, and no packet waits behind another.
    fn only_loses_or_copies(&self, id: RuleId) -> bool {
        let (program, rule) = (self.program(), &self.program().network.rules[id]);
        let store = program.ordered.as_ref().map_or(program.network.packets, |ordered| ordered.declared);
        let is_harmless = |stmt: &Stmt| match &stmt.kind {
            StmtKind::Rule(RuleAction::AddPacket(Operand::Local(it))) => {
                (it.as_u32() as usize) < rule.binders.len()
            }
            StmtKind::Rule(action) => matches!(action, RuleAction::RemovePacket(_)),
            _ => true,
        };
        store != PacketStore::Fifo
            && !program.passes_time(id)
            && program.functions[rule.body].body.walk().all(is_harmless)
    }
}
