//! Deadlocks in which something seems to be left to do: a request that is never taken could be lost, an idle
//! timer counts down, a partition comes and goes, or an input could start one more thread that waits in vain.
//!
//! The *runs ahead* of a world have no inputs. With `late`, they include the restarts of timers by inputs
//! that change no field. A world is *still* if these runs change only countdowns and packet ages, or take
//! [background steps](background). A still world is a deadlock if no input changes it, whatever values the
//! network can give to its variables. Where a thread waits, inputs are tried beyond their bounds,
//! and may also be *in vain*. That is so if, in all runs ahead of the world after the input,
//!
//! - no field or declared timer changes, only background steps change variables of the network, and there is
//!   no output or runtime error;
//! - there are always more threads than before, not counting those that serve calls;
//!
//! and if one of these runs reaches a still world. One input suffices, because threads that change no field
//! cannot affect each other. The exception is a network that relates packets to each other, so there an input
//! that sends is never in vain.

mod background;
mod lookahead;

use super::Machine;
use super::event::sends_output;
use crate::{Choice, Choices, Footprint, NodeState, World};
use background::BackgroundRules;
use lookahead::StillnessCache;
use std::sync::Arc;
use verdi_core::{
    CtorRole, Fairness, FieldRole, Fire, FuncId, Operand, PacketStore, Program, Rule, RuleAction, RuleId,
    Stmt, StmtKind, Ty, Value,
};

/// What the test for deadlocks keeps between worlds.
pub(super) struct DeadlockTables {
    input_rules: Vec<RuleId>,
    other_rules: Vec<RuleId>,
    /// Whether some rule looks at packets other than the one that it draws.
    relates_packets: bool,
    background: BackgroundRules,
    stillness: StillnessCache,
}

impl Machine {
    /// The most worlds that the test for deadlocks searches ahead. A larger search counts as progress.
    pub const DEADLOCK_WORLDS_MAX: usize = 20_000;

    /// Whether a program can have [stuck](crate::Model::is_stuck) worlds.
    pub(crate) fn may_get_stuck(&self) -> bool {
        self.tables.chooses
            || self.tables.time.is_some()
            || self.program().waits()
            || self.deadlock_tables().background.may_hide_deadlocks
    }

    /// Whether a world is still, and each input changes nothing or is in vain in every state of the network.
    pub(super) fn is_frozen(&self, world: &World) -> bool {
        // A bound must not keep the network from a state in which the system would go on.
        let world = self.without_bounds_on(world, &self.deadlock_tables().background.of_variables);
        !self.takes_input_after_repair(&world)
            && self.is_frozen_with_own_variables(&world)
            && self.with_other_variables(&world).iter().all(|other| self.is_frozen_with_own_variables(other))
    }

    /// Whether an input makes progress after one fair step of the network, such as the end of a pause. That
    /// spares the search of all its states, which may have no end.
    fn takes_input_after_repair(&self, world: &World) -> bool {
        let rules = self.deadlock_tables().background.of_variables.iter().copied();
        let repairs = rules.filter(|rule| self.program().network.rules[*rule].fairness != Fairness::None);
        let steps = self.choices_of(world, repairs).enabled;
        steps
            .iter()
            .filter_map(|step| self.after_quiet_step(world, step))
            .any(|it| self.inputs_in_doubt(&it).is_none())
    }

    fn is_frozen_with_own_variables(&self, world: &World) -> bool {
        // Most worlds are decided by the first step of an input, so all searches come afterwards.
        let Some(started) = self.inputs_in_doubt(world) else { return false };
        let unbounded = self.without_bounds_on(world, &self.deadlock_tables().input_rules);
        self.is_still(&unbounded) && started.into_iter().all(|after| self.ends_blocked(world, after))
    }

    /// The worlds after the inputs that only start threads. `None` if the first step of an input is progress.
    fn inputs_in_doubt(&self, world: &World) -> Option<Vec<World>> {
        let has_threads = self.places_of_threads(world).next().is_some();
        let unbounded = self.without_bounds_on(world, &self.deadlock_tables().input_rules);
        let rules = self.deadlock_tables().input_rules.iter().copied();
        let inputs = self.choices_of(if has_threads { &unbounded } else { world }, rules);
        if self.hides_progress(&inputs) {
            return None;
        }

        let mut started = Vec::new();
        for (done, input) in inputs.enabled.iter().enumerate() {
            self.budget().poll(done);
            let after = self.after_quiet_step(&unbounded, input)?;
            if self.differ_only_in_time(world, &after) {
                continue;
            }
            if !has_threads || !self.step_only_adds_threads(world, &after) {
                return None;
            }
            started.push(after);
        }
        Some(started)
    }

    fn deadlock_tables(&self) -> &DeadlockTables {
        self.deadlock_tables.get_or_init(|| {
            let rules = &self.program().network.rules;
            let (input_rules, other_rules): (Vec<RuleId>, Vec<RuleId>) =
                rules.keys().partition(|rule| self.is_input(*rule));
            let relates_packets = rules.values().any(|rule| reads_other_packets(self.program(), rule));
            let background = BackgroundRules::of(self.program());
            let stillness = StillnessCache::default();
            DeadlockTables { input_rules, other_rules, relates_packets, background, stillness }
        })
    }

    /// Whether a runtime error or a bound keeps a step that might be progress from being listed.
    fn hides_progress(&self, choices: &Choices) -> bool {
        let is_harmless = |at: &usize| {
            let bound = &self.program().bounds[*at];
            self.program().leaves_out_fault(bound) || self.only_loses_or_copies(bound.rule)
        };
        !choices.faults.is_empty() || !choices.held_back.iter().all(is_harmless)
    }

    /// The world after a step. `None` if the step faults or has an output.
    fn after_quiet_step(&self, world: &World, choice: &Choice) -> Option<World> {
        let mut after = world.clone();
        let (_, ran, result) = self.run_rule(&mut after, choice);
        (result.is_ok() && !sends_output(&ran)).then_some(after)
    }

    pub(crate) fn is_input(&self, rule: RuleId) -> bool {
        self.program().fires(rule, |fire| matches!(fire, Fire::Input { .. }))
    }

    /// Lifts the bounds on some rules, except those that leave out a fault.
    fn without_bounds_on(&self, world: &World, rules: &[RuleId]) -> World {
        let program = self.program();
        let mut world = world.clone();
        self.tables.bounds.lift(Arc::make_mut(&mut world.remaining), |at| {
            rules.contains(&program.bounds[at].rule) && !program.leaves_out_fault(&program.bounds[at])
        });
        world
    }

    /// For each thread, the role of the place at which it waits.
    fn places_of_threads<'a>(&'a self, world: &'a World) -> impl Iterator<Item = &'a CtorRole> {
        let program = self.program();
        let maps = (0..world.node_count()).flat_map(move |node| {
            let fields = program.kind_of(node).fields.iter().filter(|(_, it)| it.role == FieldRole::Waits);
            fields.filter_map(move |(id, field)| {
                let Ty::Map(_, wait_ty) = *program.types.get(field.ty) else { return None };
                Some((program.types.as_data(wait_ty)?.1, world.node(node).field(id).as_map()))
            })
        });
        maps.flat_map(|(places, waits)| {
            waits.iter().map(move |(_, it)| &places.ctors[it.tag() as usize].role)
        })
    }

    /// Whether a step adds threads, and changes nothing that a thread could notice.
    fn step_only_adds_threads(&self, before: &World, after: &World) -> bool {
        before.vars.value == after.vars.value && self.only_adds_threads(before, after)
    }

    /// Whether `after` has more threads than `before`, and its nodes differ in nothing else.
    fn only_adds_threads(&self, before: &World, after: &World) -> bool {
        let threads = |world: &World| {
            self.places_of_threads(world).filter(|it| !matches!(it, CtorRole::PlaceInCall(_))).count()
        };
        let keeps_fields = |node: u32| self.differ_only_in_waits(node, before.node(node), after.node(node));
        (0..before.node_count()).all(keeps_fields)
            && threads(after) > threads(before)
            && (!self.deadlock_tables().relates_packets || after.packet_count() <= before.packet_count())
    }

    /// Whether the nodes, packets and variables of two worlds are equal apart from countdowns and ages.
    fn differ_only_in_time(&self, one: &World, other: &World) -> bool {
        one.packet_count() == other.packet_count()
            && one.vars.value == other.vars.value
            && self.have_equal_nodes(one, other)
            && have_equal_packets(one, other)
    }

    /// Whether the nodes of two worlds are equal apart from countdowns.
    fn have_equal_nodes(&self, one: &World, other: &World) -> bool {
        (0..one.node_count()).all(|node| {
            let [one, other] = [one, other].map(|world| world.node(node));
            let mut fields = self.program().kind_of(node).fields.iter();
            one.armed() == other.armed()
                && fields.all(|(id, field)| field.role.holds_countdowns() || one.field(id) == other.field(id))
        })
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

/// Whether the packets of two worlds are equal apart from their ages.
fn have_equal_packets(one: &World, other: &World) -> bool {
    one.packets().iter().map(without_age).eq(other.packets().iter().map(without_age))
}

/// The source, destination and body of a packet.
fn without_age(packet: &Value) -> &[Value] {
    &packet.fields()[..3]
}

/// Whether a rule reads the packets in flight for anything but to draw one of them.
fn reads_other_packets(program: &Program, rule: &Rule) -> bool {
    let domains = rule.binders.iter().map(|binder| binder.domain);
    let functions = domains.chain(rule.guard).chain([rule.body]);
    let readers: Vec<FuncId> = functions.filter(|func| Footprint::of(program, *func).reads_packets).collect();
    match readers[..] {
        [] => false,
        [reader] => !program.functions[reader].lists_packets(),
        _ => true,
    }
}
