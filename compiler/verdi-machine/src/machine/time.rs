//! Clocks: how they are set, when time may pass, and what events do to countdowns. See [`verdi_core::Clocks`].

use super::Machine;
use super::chooser::{Chooser, outcomes};
use super::draw::draw;
use crate::env::NodeEnv;
use crate::{Choice, Event, Fault, NodeState, World};
use std::sync::Arc;
use verdi_core::{
    ActsOn, COUNTDOWNS, Countdown, DEADLINES, Durability, FaultKind, Field, Fire, Kind, Micros, NOW, PAUSES,
    Program, Value,
};

/// The countdowns in a field of a node, if it has that field.
fn countdowns<'s>(kind: &Kind, state: &'s NodeState, name: &str) -> &'s [(Value, Value)] {
    kind.field_named(name).map_or(&[], |field| state.field(field).as_map())
}

/// Changes the countdowns in a field of a node, if it has that field.
fn change_countdowns(
    kind: &Kind,
    state: &mut NodeState,
    name: &str,
    change: impl FnOnce(&mut Vec<(Value, Value)>),
) {
    if let Some(field) = kind.field_named(name) {
        let mut entries = state.field(field).as_map().to_vec();
        change(&mut entries);
        state.fields[field.as_u32() as usize] = Value::map(entries);
    }
}

/// Lets a timer be due after its own duration, if the program has clocks.
pub(super) fn begin_countdown(program: &Program, kind: &Kind, state: &mut NodeState, timer: u32) {
    if let Some(clocks) = &program.clocks {
        let entry = (Value::unit(timer), clocks.countdown(&program.timers[timer as usize]).into());
        change_countdowns(kind, state, COUNTDOWNS, |entries| entries.push(entry));
    }
}

/// A delivery, timeout or `resume` that is enabled, whatever the bounds are.
struct Pending {
    node: u32,
    /// The age of its packet.
    age: Option<i64>,
    /// Its timer, or the ticket of the wait that it ends.
    key: Option<Value>,
}

impl Machine {
    /// The clock of a node, if it has one.
    pub fn clock(&self, world: &World, node: u32) -> Option<i64> {
        Some(Micros::of(world.node(node).field(self.program().kind_of(node).field_named(NOW)?)).us)
    }

    /// Sets the clock of a node to what a deployed one has read, if it has one.
    pub fn set_clock(&self, world: &mut World, node: u32, us: i64) {
        if let Some(now) = self.program().kind_of(node).field_named(NOW)
            && self.clock(world, node) != Some(us)
        {
            let mut state = world.node(node).clone();
            state.fields[now.as_u32() as usize] = Micros::exact(us).into();
            world.nodes[node as usize] = self.tables.interner.state(state);
        }
    }

    /// The same before a node starts, so that its initial values read this time.
    pub(super) fn set_first_clock(&self, world: &mut World, node: u32, us: i64) -> Result<(), Fault> {
        self.set_clock(world, node, us);
        let mut state = Arc::clone(&world.nodes[node as usize].value);
        self.read_clock_anew(node, &mut state, |_| true)?;
        world.nodes[node as usize] = self.tables.interner.state(state);
        Ok(())
    }

    /// Chooses how far each clock is ahead of the slowest.
    pub(super) fn set_clocks(&self, world: &mut World, chooser: &mut Chooser<'_>) -> Result<(), Fault> {
        let Some(clocks) = self.program().clocks.as_ref().filter(|clocks| clocks.skew > 0) else {
            return Ok(());
        };
        let mut has_slowest = false;
        for node in 0..world.node_count() {
            let kind = self.program().kind_of(node);
            let Some(now) = kind.field_named(NOW) else { continue };
            let most =
                if has_slowest || node + 1 < world.node_count() { clocks.skew / clocks.step } else { 0 };
            let among: Vec<Value> =
                (0..=most).map(|steps| Micros::exact(steps * clocks.step).into()).collect();
            let Some(offset) = chooser.choose(kind.fields[now].ty, &among) else {
                return Err(Fault { kind: FaultKind::NothingToChoose, span: clocks.span, detail: "".into() });
            };
            has_slowest |= offset == among[0];
            let mut state = Arc::clone(&world.nodes[node as usize].value);
            Arc::make_mut(&mut state).fields[now.as_u32() as usize] = offset;
            self.read_clock_anew(node, &mut state, |_| true)?;
            world.nodes[node as usize] = self.tables.interner.state(state);
        }
        chooser.positions.clear();
        Ok(())
    }

    /// Computes the initial values of some fields again, if they read the clock. Those that choose are computed by their event.
    pub(super) fn read_clock_anew(
        &self,
        node: u32,
        state: &mut Arc<NodeState>,
        is_due: fn(&Field) -> bool,
    ) -> Result<(), Fault> {
        let fields = self.program().kind_of(node).fields.iter();
        let is_computed =
            |field: &Field| is_due(field) && !field.is_chosen && self.program().starts_from_clock(field);
        for (id, field) in fields.filter(|(_, field)| is_computed(field)) {
            let mut chooser = Chooser::first();
            let mut env = NodeEnv::new(node, 0, Arc::clone(state), &mut chooser);
            let value = super::result(self.engine(), field.init, &[], &mut env)?;
            Arc::make_mut(state).fields[id.as_u32() as usize] = value;
        }
        Ok(())
    }

    /// What an event does because there are clocks, before any handler runs.
    pub(super) fn on_timed_event(
        &self,
        node: u32,
        event: &Event,
        state: &mut Arc<NodeState>,
    ) -> Result<(), Fault> {
        let (program, kind) = (self.program(), self.program().kind_of(node));
        match event {
            Event::Start | Event::Input { .. } | Event::Message { .. } => {}
            Event::Timeout(timer) if program.timers[*timer as usize].every => {
                begin_countdown(program, kind, Arc::make_mut(state), *timer);
            }
            Event::Timeout(timer) => change_countdowns(kind, Arc::make_mut(state), COUNTDOWNS, |entries| {
                entries.retain(|(key, _)| key.tag() != *timer);
            }),
            Event::Crash => {
                change_countdowns(kind, Arc::make_mut(state), COUNTDOWNS, Vec::clear);
                self.read_clock_anew(node, state, |field| field.durability == Durability::Volatile)?;
            }
            Event::Reboot => {
                self.read_clock_anew(node, state, |field| field.durability == Durability::Volatile)?;
                for timer in &self.tables.initial_states[node as usize].armed {
                    if countdowns(kind, state, COUNTDOWNS).iter().all(|(key, _)| key.tag() != *timer) {
                        begin_countdown(program, kind, Arc::make_mut(state), *timer);
                    }
                }
            }
        }
        Ok(())
    }

    /// Whether an enabled delivery, timeout or `resume` is at its limit, so that no time may pass.
    pub(super) fn is_time_held(&self, world: &World) -> bool {
        let Some(clocks) = &self.program().clocks else { return false };
        let is_old = |packet: &Value| {
            packet.fields().get(3).map(Value::as_int) >= clocks.delay && clocks.delay.is_some()
        };
        let at_limit = |node: u32| {
            let (kind, state) = (self.program().kind_of(node), world.node(node));
            let fields = [COUNTDOWNS, DEADLINES, PAUSES].into_iter().filter(|_| clocks.late.is_some());
            let entries = fields.flat_map(move |name| countdowns(kind, state, name));
            let is_at_limit =
                |countdown: Countdown| countdown.is_over() && Some(countdown.over) == clocks.late;
            entries.filter(move |(_, countdown)| is_at_limit(Countdown::of(countdown))).map(|(key, _)| key)
        };
        let mut has_old_packet = false;
        world.packets.each(&mut |packet, _| has_old_packet |= is_old(packet));
        let is_pressed = |node: u32| at_limit(node).next().is_some();
        if !has_old_packet && !(0..world.node_count()).any(is_pressed) {
            return false;
        }
        let holds = |it: Pending| {
            it.age.is_some() && it.age >= clocks.delay
                || at_limit(it.node).any(|key| Some(key) == it.key.as_ref())
        };
        self.pending(world, &is_old, &is_pressed).any(holds)
    }

    /// The enabled deliveries of some packets, and the timeouts at some nodes.
    fn pending<'a>(
        &'a self,
        world: &'a World,
        is_packet_meant: &'a dyn Fn(&Value) -> bool,
        is_node_meant: &'a dyn Fn(u32) -> bool,
    ) -> impl Iterator<Item = Pending> + 'a {
        let program = self.program();
        let firings = program.network.rules.iter().flat_map(move |(id, rule)| {
            let mut fires = program.functions[rule.body].body.fires();
            let subject = fires.find_map(|fire| match fire {
                Fire::Deliver(verdi_core::Operand::Local(packet)) => {
                    Some(ActsOn::PacketDst(packet.as_u32() as usize))
                }
                Fire::Timeout { at: verdi_core::Operand::Local(node), .. } => {
                    Some(ActsOn::Node(node.as_u32() as usize))
                }
                _ => None,
            });
            let subject = subject.filter(|it| matches!(it, ActsOn::Node(_)) || program.has_packet_ages());
            let drawn =
                subject.map(|_| draw(rule, &[], &|func, args| self.evaluate(world, func, args)).enabled);
            drawn.into_iter().flatten().filter_map(move |args| {
                let (is_meant, age) = match subject? {
                    ActsOn::PacketDst(at) => {
                        (is_packet_meant(&args[at]), Some(args[at].fields()[3].as_int()))
                    }
                    ActsOn::Node(at) => (is_node_meant(args[at].as_node()), None),
                };
                Some((Choice { rule: id, args }, age))
                    .filter(|(firing, _)| is_meant && !self.overtakes(world, firing))
            })
        });
        firings.flat_map(move |(firing, age)| {
            let found = outcomes(|chooser| self.run_body(&mut world.clone(), &firing, chooser).1);
            found.into_iter().flatten().filter_map(move |(chosen, ran)| {
                let ran = ran.first()?;
                let mut tickets = chosen.iter().map(Choice::untyped).filter(|(ty, _)| program.is_ticket(*ty));
                let key = match ran.event {
                    Event::Timeout(timer) if program.timers[timer as usize].ends_waits => {
                        tickets.next().map(|(_, ticket)| ticket.clone())
                    }
                    Event::Timeout(timer) => Some(Value::unit(timer)),
                    _ => None,
                };
                Some(Pending { node: ran.node, age, key })
            })
        })
    }

    /// A step of `tick` or `slip`. Unless it `may_shift`, instants keep their values whatever the memory is.
    pub(super) fn pass_time(&self, world: &mut World, choice: &Choice, may_shift: bool) -> Result<(), Fault> {
        let (Some(clocks), Some(aging)) = (&self.program().clocks, &self.tables.aging) else { return Ok(()) };
        self.count_pauses(world, clocks.step, clocks.late.unwrap_or(0));
        let advance = |node: u32| match &choice.args[..] {
            [slips, steps] if slips.as_node() == node => steps.as_int() * clocks.step,
            _ => clocks.step,
        };
        let after = (0..world.node_count()).filter_map(|node| Some(self.clock(world, node)? + advance(node)));
        let shift = clocks.memory.and(after.min()).filter(|_| may_shift).unwrap_or(0);
        aging.age(self, world, advance, shift)
    }

    /// An `await until` is late for as long as it has been able to go on.
    fn count_pauses(&self, world: &mut World, step: i64, late: i64) {
        let pauses =
            |node: u32| !countdowns(self.program().kind_of(node), world.node(node), PAUSES).is_empty();
        let paused: Vec<u32> = (0..world.node_count()).filter(|node| pauses(*node)).collect();
        if paused.is_empty() {
            return;
        }
        let ready: Vec<Pending> = self.pending(world, &|_| false, &|node| paused.contains(&node)).collect();
        for node in paused {
            let mut state = world.node(node).clone();
            change_countdowns(self.program().kind_of(node), &mut state, PAUSES, |entries| {
                for (ticket, countdown) in entries {
                    let is_ready = ready.iter().any(|it| it.node == node && it.key.as_ref() == Some(ticket));
                    let over = if is_ready { late.min(Countdown::of(countdown).over + step) } else { 0 };
                    *countdown = Countdown { left: 0, slack: 0, over }.into();
                }
            });
            world.nodes[node as usize] = self.tables.interner.state(state);
        }
    }
}
