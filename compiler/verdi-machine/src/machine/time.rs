//! Clocks: how they are set, when time may pass, and what events do to countdowns. See [`verdi_core::Clocks`].

use super::Machine;
use super::aging::Slip;
use super::chooser::Chooser;
use super::draw::draw;
use super::event::handler;
use crate::env::NodeEnv;
use crate::{Choice, Env, Event, Fault, NodeState, World};
use std::sync::{Arc, OnceLock};
use verdi_core::{
    ActsOn, Clocks, Countdown, Durability, FaultKind, Field, FieldRole, Fire, Kind, Micros, Operand, Program,
    Rule, RuleId, TimerRole, Value,
};

/// The fields of a node that hold countdowns.
pub(super) const COUNTDOWN_ROLES: [FieldRole; 4] =
    [FieldRole::Countdowns, FieldRole::Deadlines, FieldRole::Pauses, FieldRole::Notices];

/// The tables for the passing of time.
#[derive(Debug)]
pub(crate) struct TimeTables {
    /// By type: whether its values may contain instants.
    pub(super) has_instants: Vec<bool>,
    /// By rule: the packet that it delivers or the node whose timer it fires, if that can keep time from passing.
    subjects: Vec<Option<ActsOn>>,
    /// How far a clock may be ahead of the slowest at the start, ascending. The list is made when it is first needed.
    offsets: OnceLock<Vec<Value>>,
}

impl TimeTables {
    pub(super) fn of(program: &Program) -> Option<Self> {
        program.clocks.as_ref()?;
        let subject = |rule: &Rule| {
            let subject = program.functions[rule.body].body.fires().find_map(|fire| match fire {
                Fire::Deliver(Operand::Local(packet)) => Some(ActsOn::PacketDst(packet.as_u32() as usize)),
                Fire::Timeout { at: Operand::Local(node), .. } => Some(ActsOn::Node(node.as_u32() as usize)),
                _ => None,
            });
            subject.filter(|it| matches!(it, ActsOn::Node(_)) || program.has_packet_ages())
        };
        Some(Self {
            has_instants: program.types.all().map(|ty| program.types.has_instants(ty)).collect(),
            subjects: program.network.rules.values().map(subject).collect(),
            offsets: OnceLock::new(),
        })
    }
}

/// The countdowns in a field of a node, if it has that field.
pub(super) fn countdowns<'s>(kind: &Kind, state: &'s NodeState, role: FieldRole) -> &'s [(Value, Value)] {
    kind.own_field(role).map_or(&[], |field| state.field(field).as_map())
}

/// Changes the countdowns in a field of a node, if it has that field.
fn change_countdowns(
    kind: &Kind,
    state: &mut NodeState,
    role: FieldRole,
    change: impl FnOnce(&mut Vec<(Value, Value)>),
) {
    if let Some(field) = kind.own_field(role) {
        let mut entries = state.field(field).as_map().to_vec();
        change(&mut entries);
        state.fields[field.as_u32() as usize] = Value::map(entries);
    }
}

/// Lets a timer be due after its own duration, if the program has clocks.
pub(super) fn begin_countdown(program: &Program, kind: &Kind, state: &mut NodeState, timer: u32) {
    if let Some(clocks) = &program.clocks {
        let entry = (Value::unit(timer), clocks.countdown(kind, &program.timers, timer).into());
        change_countdowns(kind, state, FieldRole::Countdowns, |entries| entries.push(entry));
    }
}

/// The fault of a start that sets a clock in a way that `skew` does not allow.
pub(super) fn invalid_offset(clocks: &Clocks) -> Fault {
    Fault { kind: FaultKind::NothingToChoose, span: clocks.span, detail: "".into() }
}

/// A delivery, timeout or `resume` that is enabled, whatever the bounds are.
pub(crate) struct Pending {
    node: u32,
    /// Whether it delivers a packet that is as old as it may be.
    is_old: bool,
    /// Its timer, the ticket of the wait that it ends, or the crash that it notices.
    pub(super) key: Option<Value>,
}

impl Machine {
    /// The clock of a node, if it has one.
    pub fn clock(&self, world: &World, node: u32) -> Option<i64> {
        self.clock_in(node, world.node(node))
    }

    pub(crate) fn clock_in(&self, node: u32, state: &NodeState) -> Option<i64> {
        Some(Micros::of(state.field(self.program().kind_of(node).own_field(FieldRole::Clock)?)).us)
    }

    /// Sets the clock of a node to what a deployed one has read, if it has one.
    pub fn set_clock(&self, world: &mut World, node: u32, us: i64) {
        if let Some(now) = self.program().kind_of(node).own_field(FieldRole::Clock)
            && self.clock(world, node) != Some(us)
        {
            let mut state = world.node(node).clone();
            state.fields[now.as_u32() as usize] = Micros::exact(us).into();
            world.nodes[node as usize] = self.tables.interner.state(state);
        }
    }

    /// Sets the clocks of all nodes.
    pub fn set_all_clocks(&self, world: &mut World, us: i64) {
        for node in 0..world.node_count() {
            self.set_clock(world, node, us);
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

    /// How many of the values that the start chooses are offsets of clocks. They come first.
    pub fn offset_count(&self) -> usize {
        let has_skew = self.program().clocks.as_ref().is_some_and(|clocks| clocks.skew > 0);
        if has_skew { self.program().nodes.len() } else { 0 }
    }

    /// Chooses how far each clock is ahead of the slowest.
    pub(super) fn set_clocks(&self, world: &mut World, chooser: &mut Chooser<'_>) -> Result<(), Fault> {
        let Some(clocks) = self.program().clocks.as_ref().filter(|clocks| clocks.skew > 0) else {
            return Ok(());
        };
        let mut has_slowest = false;
        for node in 0..world.node_count() {
            let kind = self.program().kind_of(node);
            let Some(now) = kind.own_field(FieldRole::Clock) else { continue };
            let is_free = has_slowest || node + 1 < world.node_count();
            let zero = Value::from(Micros::exact(0));
            let ty = kind.fields[now].ty;
            let offset = match is_free && chooser.is_enumerating() {
                true => chooser.choose(ty, self.clock_offsets(), 0),
                false => chooser.choose_unlisted(ty, &zero),
            };

            let allowed = 0..=if is_free { clocks.skew } else { 0 };
            let is_valid = |it: Micros| it.is_exact() && allowed.contains(&it.us) && it.us % clocks.step == 0;
            let offset =
                offset.filter(|it| is_valid(Micros::of(it))).ok_or_else(|| invalid_offset(clocks))?;
            has_slowest |= offset == zero;
            let state = self.with_first_clock(node, &world.nodes[node as usize].value, offset)?;
            world.nodes[node as usize] = self.tables.interner.state(state);
        }
        chooser.positions.clear();
        Ok(())
    }

    /// How far a clock may be ahead of the slowest at the start, ascending.
    pub(super) fn clock_offsets(&self) -> &[Value] {
        let (Some(time), Some(clocks)) = (&self.tables.time, &self.program().clocks) else { return &[] };
        let offset = |steps: i64| Micros::exact(steps * clocks.step).into();
        time.offsets.get_or_init(|| (0..=clocks.skew / clocks.step).map(offset).collect())
    }

    /// The state of a node that has not started, if its clock has this offset.
    pub(super) fn with_first_clock(
        &self,
        node: u32,
        state: &Arc<NodeState>,
        offset: Value,
    ) -> Result<Arc<NodeState>, Fault> {
        let mut state = Arc::clone(state);
        if let Some(now) = self.program().kind_of(node).own_field(FieldRole::Clock) {
            Arc::make_mut(&mut state).fields[now.as_u32() as usize] = offset;
            self.read_clock_anew(node, &mut state, |_| true)?;
        }
        Ok(state)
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
            Event::Timeout(timer) => {
                change_countdowns(kind, Arc::make_mut(state), FieldRole::Countdowns, |entries| {
                    entries.retain(|(key, _)| key.tag() != *timer);
                })
            }
            Event::Crash => {
                let is_kept = |timer: u32| kind.fields.values().any(|it| it.role == FieldRole::Armed(timer));
                change_countdowns(kind, Arc::make_mut(state), FieldRole::Countdowns, |entries| {
                    entries.retain(|(key, _)| is_kept(key.tag()));
                });
                self.read_clock_anew(node, state, |field| field.durability == Durability::Volatile)?;
            }
            Event::Reboot => {
                self.read_clock_anew(node, state, |field| field.durability == Durability::Volatile)?;
                for timer in &self.tables.initial_states[node as usize].armed {
                    if countdowns(kind, state, FieldRole::Countdowns)
                        .iter()
                        .all(|(key, _)| key.tag() != *timer)
                    {
                        begin_countdown(program, kind, Arc::make_mut(state), *timer);
                    }
                }
            }
        }
        Ok(())
    }

    /// A copy of a world in which all countdowns are due. They are past their limit, so none holds time.
    pub(super) fn with_countdowns_due(&self, world: &World) -> World {
        let late = self.program().clocks.as_ref().and_then(|clocks| clocks.late);
        let over = late.map_or(0, |late| late.saturating_add(1));
        let due = Value::from(Countdown { left: 0, slack: 0, over });

        let mut world = world.clone();
        for node in 0..world.node_count() {
            let mut state = world.node(node).clone();
            for role in COUNTDOWN_ROLES {
                change_countdowns(self.program().kind_of(node), &mut state, role, |entries| {
                    entries.iter_mut().for_each(|(_, countdown)| countdown.clone_from(&due));
                });
            }
            world.nodes[node as usize] = self.tables.interner.state(state);
        }
        world
    }

    /// A copy of a world whose declared timers have the countdowns that they have in `other`.
    pub(super) fn with_timers_of(&self, world: &World, other: &World) -> World {
        let mut world = world.clone();
        for node in 0..world.node_count() {
            let kind = self.program().kind_of(node);
            let mut state = world.node(node).clone();
            change_countdowns(kind, &mut state, FieldRole::Countdowns, |entries| {
                *entries = countdowns(kind, other.node(node), FieldRole::Countdowns).to_vec();
            });
            world.nodes[node as usize] = self.tables.interner.state(state);
        }
        world
    }

    /// Whether a packet is as old as it may be.
    pub(crate) fn is_old(&self, packet: &Value) -> bool {
        let delay = self.program().clocks.as_ref().and_then(|clocks| clocks.delay);
        delay.is_some_and(|delay| packet.fields()[3].as_int() >= delay)
    }

    /// The timers and the tickets of waits that are as late as they may be.
    pub(crate) fn at_limit<'a>(&'a self, node: u32, state: &'a NodeState) -> impl Iterator<Item = &'a Value> {
        let clocks = self.program().clocks.as_ref();
        let kind = self.program().kind_of(node);
        COUNTDOWN_ROLES.into_iter().flat_map(move |role| {
            countdowns(kind, state, role).iter().filter_map(move |(key, countdown)| {
                let late = clocks?.late_in(kind, role, key)?;
                let countdown = Countdown::of(countdown);
                (countdown.is_over() && countdown.over == late).then_some(key)
            })
        })
    }

    /// Whether a timer or a wait of a node is as late as it may be.
    pub(crate) fn is_pressed(&self, node: u32, state: &NodeState) -> bool {
        self.at_limit(node, state).next().is_some()
    }

    /// The packet that a rule delivers or the node whose timer it fires, if its firings can keep time from passing.
    pub fn timed_subject(&self, rule: RuleId) -> Option<ActsOn> {
        self.tables.time.as_ref()?.subjects[rule.as_u32() as usize]
    }

    /// Whether a step keeps time from passing, given the state of its node.
    pub(crate) fn holds_time(&self, step: &Pending, state: &NodeState) -> bool {
        step.is_old || self.at_limit(step.node, state).any(|key| Some(key) == step.key.as_ref())
    }

    /// Whether an enabled delivery, timeout or `resume` is at its limit, so that no time may pass.
    pub(super) fn is_time_held(&self, world: &World) -> bool {
        self.urgent_steps(world, |steps| steps.next().is_some())
    }

    /// Gives `read` the steps that are at their limit, whatever the bounds are.
    pub(super) fn urgent_steps<T>(
        &self,
        world: &World,
        read: impl FnOnce(&mut dyn Iterator<Item = Choice>) -> T,
    ) -> T {
        let mut has_old_packet = false;
        world.packets.each(&mut |packet, _| has_old_packet |= self.is_old(packet));
        let is_pressed = |node: u32| self.is_pressed(node, world.node(node));
        if !has_old_packet && !(0..world.node_count()).any(is_pressed) {
            return read(&mut std::iter::empty());
        }
        let is_old = |packet: &Value| self.is_old(packet);
        let pending = self.pending(world, &is_old, &is_pressed);
        read(&mut pending.filter(|(_, it)| self.holds_time(it, world.node(it.node))).map(|(step, _)| step))
    }

    /// The enabled deliveries of some packets, and the timeouts at some nodes.
    fn pending<'a>(
        &'a self,
        world: &'a World,
        is_packet_meant: &'a dyn Fn(&Value) -> bool,
        is_node_meant: &'a dyn Fn(u32) -> bool,
    ) -> impl Iterator<Item = (Choice, Pending)> + 'a {
        let rules = self.program().network.rules.iter();
        let rules = rules.filter_map(|(id, rule)| Some((id, rule, self.timed_subject(id)?)));
        let firings = rules.flat_map(move |(id, rule, subject)| {
            let drawn = draw(rule, &[], &|func, args| self.evaluate(world, func, args)).enabled;
            let meant = drawn.into_iter().filter(move |args| match subject {
                ActsOn::PacketDst(at) => is_packet_meant(&args[at]),
                ActsOn::Node(at) => is_node_meant(args[at].as_node()),
            });
            meant.map(move |args| Choice { rule: id, args })
        });
        firings.filter(|firing| !self.overtakes(world, firing)).flat_map(move |firing| {
            let found = self.outcomes(|chooser| self.run_body(&mut world.clone(), &firing, chooser));
            found.into_iter().flatten().filter_map(move |(chosen, (_, ran, result))| {
                let ran = ran.first()?;
                if result.is_err() && self.keeps_waiting(ran.node, world.node(ran.node), &ran.event, &chosen)
                {
                    return None;
                }
                Some((firing.choosing(&chosen), self.as_pending(&firing, &chosen, ran.node, &ran.event)?))
            })
        })
    }

    /// Whether an event that faults is a `resume` whose condition faults, so that its wait does not end. Its
    /// thread is then not ready, and time does not wait for it.
    pub(crate) fn keeps_waiting(
        &self,
        node: u32,
        state: &NodeState,
        event: &Event,
        chosen: &[Value],
    ) -> bool {
        let program = self.program();
        let kind = program.kind_of(node);
        let is_resume =
            matches!(*event, Event::Timeout(it) if program.timers[it as usize].role == TimerRole::Resume);
        let Some(pauses) = kind.own_field(FieldRole::Pauses).filter(|_| is_resume) else { return false };
        let (Some(func), args) = handler(kind, event) else { return false };

        // A new thread may get the ticket of this one, so the countdowns get a value that no new one has.
        let mut state = state.clone();
        let marked = Value::from(Countdown { left: 0, slack: 0, over: 1 });
        change_countdowns(kind, &mut state, FieldRole::Pauses, |entries| {
            entries.iter_mut().for_each(|(_, countdown)| countdown.clone_from(&marked));
        });

        // The span of the fault does not tell, because a condition may share functions with other code.
        let mut chooser = Chooser::new(chosen);
        chooser.is_trial = true;
        let mut env = NodeEnv::new(node, 0, Arc::new(state.clone()), &mut chooser);
        self.engine().call(func, &args, &mut env).is_err() && env.field(pauses) == *state.field(pauses)
    }

    /// The step of a firing with this event and these chosen values, if its rule can keep time from passing.
    pub(crate) fn as_pending(
        &self,
        firing: &Choice,
        chosen: &[Value],
        node: u32,
        event: &Event,
    ) -> Option<Pending> {
        let (program, subject) = (self.program(), self.timed_subject(firing.rule)?);
        let is_key = |ty| program.is_ticket(ty) || program.is_notice(ty);
        let mut keys = chosen.iter().map(Choice::untyped).filter(|(ty, _)| is_key(*ty));
        let key = match *event {
            Event::Timeout(timer) if program.timers[timer as usize].ends_waits() => {
                keys.next().map(|(_, key)| key.clone())
            }
            Event::Timeout(timer) => Some(Value::unit(timer)),
            _ => None,
        };
        let is_old = matches!(subject, ActsOn::PacketDst(at) if self.is_old(&firing.args[at]));
        Some(Pending { node, is_old, key })
    }

    /// A slip or some ticks. Unless it `may_shift`, instants keep their values whatever the memory is.
    pub(super) fn pass_time(
        &self,
        world: &mut World,
        choice: &Choice,
        ticks: u64,
        may_shift: bool,
    ) -> Result<(), Fault> {
        let aging = self.aging(Slip::of(choice), ticks, |node| self.clock(world, node).filter(|_| may_shift));
        let (Some(clocks), Some(aging)) = (&self.program().clocks, aging) else { return Ok(()) };
        self.record(crate::Milestone::Tick);
        self.count_pauses(world, aging.passes_us, clocks.late.unwrap_or(0));
        aging.world(world)
    }

    /// Whether a node counts how late an `await until` is.
    pub(crate) fn has_pauses(&self, node: u32, state: &NodeState) -> bool {
        let may_be_late = self.program().clocks.as_ref().is_some_and(|clocks| clocks.late > Some(0));
        may_be_late && !countdowns(self.program().kind_of(node), state, FieldRole::Pauses).is_empty()
    }

    /// An `await until` is late for as long as it has been able to go on.
    fn count_pauses(&self, world: &mut World, passes_us: i64, late: i64) {
        let paused: Vec<u32> =
            (0..world.node_count()).filter(|node| self.has_pauses(*node, world.node(*node))).collect();
        if paused.is_empty() {
            return;
        }
        let ready: Vec<Pending> =
            self.pending(world, &|_| false, &|node| paused.contains(&node)).map(|(_, it)| it).collect();
        for node in paused {
            let mut state = world.node(node).clone();
            change_countdowns(self.program().kind_of(node), &mut state, FieldRole::Pauses, |entries| {
                for (ticket, countdown) in entries {
                    let is_ready = ready.iter().any(|it| it.node == node && it.key.as_ref() == Some(ticket));
                    let over = if is_ready { late.min(Countdown::of(countdown).over + passes_us) } else { 0 };
                    *countdown = Countdown { left: 0, slack: 0, over }.into();
                }
            });
            world.nodes[node as usize] = self.tables.interner.state(state);
        }
    }
}
