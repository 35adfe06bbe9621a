//! The trait `Model`: a transition system as a search sees it.
//!
//! `Model::is_dead` defines a deadlock, and `machine/deadlock.rs` extends the definition to programs with
//! waits or clocks. The fast search has its own test in `verdi-explore/src/cache/deadlock_check.rs`.
//!
//! `Model::may_stand_still` selects the worlds in which time might stop. `verdi-explore/src/standstill.rs`
//! searches from these worlds to decide whether it does.

use crate::{Effect, Fault, Milestones};
use std::hash::Hash;
use verdi_core::{Fairness, Fire, Micros, Program, PropertyId, PropertyKind, RuleId, Ty, TyId, Value};

/// A firing of a rule. A run is stored as its choices alone: the same choice in the same world leads to the
/// same successor in every engine.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Choice {
    /// The rule.
    pub rule: RuleId,
    /// The values of its binders, and then what its handler chooses: each value with its type.
    pub args: Vec<Value>,
}

impl Choice {
    /// A *leap*: so many ticks in a row, as one step. A single tick is the ordinary firing.
    pub fn ticks(program: &Program, count: u64) -> Self {
        let Some(clocks) = &program.clocks else { unreachable!("ticks need clocks") };
        let length = (count > 1).then(|| Self::typed(program.special.int, Value::Int(count as i64)));
        Self { rule: clocks.tick, args: length.into_iter().collect() }
    }

    /// Whether it is a [leap](Self::ticks), which may be malformed.
    #[inline]
    pub fn is_leap(&self, program: &Program) -> bool {
        program.clocks.as_ref().is_some_and(|clocks| clocks.tick == self.rule) && !self.args.is_empty()
    }

    /// Whether it has to be looked up with [`Model::enabled_like`]: [`Model::choices`] lists no leaps, and
    /// the starts may be too many.
    pub fn is_start_or_leap(&self, program: &Program) -> bool {
        program.start == Some(self.rule) || self.is_leap(program)
    }

    /// How many ticks it stands for: 1 for a tick or a slip, and 0 for an event or a malformed leap.
    pub fn tick_count(&self, program: &Program) -> u64 {
        if !self.is_leap(program) {
            return u64::from(program.passes_time(self.rule));
        }

        let [arg @ Value::Data(_, fields)] = &self.args[..] else { return 0 };
        match fields.last() {
            Some(&Value::Int(count)) if *arg == Self::typed(program.special.int, Value::Int(count)) => {
                u64::try_from(count).unwrap_or(0)
            }
            _ => 0,
        }
    }

    /// The values of its binders.
    pub fn drawn(&self, program: &Program) -> &[Value] {
        &self.args[..program.network.rules[self.rule].binders.len()]
    }

    /// What its handler chooses, in order.
    pub fn chosen(&self, program: &Program) -> impl Iterator<Item = (TyId, &Value)> {
        self.args[self.drawn(program).len()..].iter().map(Self::untyped)
    }

    /// The [time that it names](Program::time_of_steps), in microseconds.
    pub fn logged_time(&self, program: &Program) -> Option<i64> {
        let instant = program.time_of_steps?;
        let (ty, value) = self.chosen(program).last()?;
        (ty == instant).then(|| Micros::of(value).us)
    }

    /// Names its time, if the [steps of the program](Program::time_of_steps) do.
    pub fn at_logged_time(mut self, program: &Program, us: i64) -> Self {
        self.args.extend(program.time_of_steps.map(|ty| Self::typed(ty, Micros::exact(us).into())));
        self
    }

    /// The fairness that its handler declares, if it does.
    pub fn own_fairness(&self, program: &Program) -> Option<Fairness> {
        self.chosen(program).next().and_then(|(ty, chosen)| program.fairness_in(ty, chosen))
    }

    /// That, or the fairness of its rule.
    pub fn fairness(&self, program: &Program) -> Fairness {
        self.own_fairness(program).unwrap_or(program.network.rules[self.rule].fairness)
    }

    /// Who causes its step.
    pub fn class(&self, program: &Program) -> StepClass {
        if program.fires(self.rule, |fire| matches!(fire, Fire::Input { .. })) {
            StepClass::Input
        } else if self.fairness(program) == Fairness::None {
            StepClass::Fault
        } else {
            StepClass::Own
        }
    }

    /// A chosen value as an element of [`Self::args`].
    pub fn typed(ty: TyId, value: Value) -> Value {
        Value::data(0, vec![Value::Int(i64::from(ty.as_u32())), value])
    }

    pub(crate) fn untyped(arg: &Value) -> (TyId, &Value) {
        (TyId::from_u32(arg.fields()[0].as_int() as u32), &arg.fields()[1])
    }

    pub(crate) fn choosing(&self, chosen: &[Value]) -> Self {
        Self { rule: self.rule, args: [&self.args, chosen].concat() }
    }

    /// The firing that this is an outcome of: its rule and what that draws, and the wait that it ends or the
    /// handler that declares its fairness. What the program itself chooses is left out.
    pub fn firing(&self, program: &Program) -> Self {
        let hidden = self.chosen(program).filter(|(ty, _)| program.is_hidden_ty(*ty));
        let hidden = hidden.map(|(ty, it)| Self::typed(ty, it.clone()));
        Self { rule: self.rule, args: self.drawn(program).iter().cloned().chain(hidden).collect() }
    }

    /// The packets that it draws, also those inside other values.
    pub fn packets<'a>(&'a self, program: &Program) -> impl Iterator<Item = &'a Value> + use<'a> {
        let mut found = Vec::new();
        for (binder, value) in program.network.rules[self.rule].binders.iter().zip(&self.args) {
            add_packets(program, binder.ty, value, &mut found);
        }
        found.into_iter()
    }

    /// The ticket of the wait that it ends by a timeout or a `resume`.
    pub fn ticket<'a>(&'a self, program: &Program) -> Option<&'a Value> {
        self.chosen(program).find(|(ty, _)| program.is_ticket(*ty)).map(|(_, ticket)| ticket)
    }

    /// The node for whose crash it runs `on down`.
    pub fn noticed(&self, program: &Program) -> Option<u32> {
        let (_, notice) = self.chosen(program).find(|(ty, _)| program.is_notice(*ty))?;
        Some(notice.fields()[0].as_node())
    }

    /// Its [firing](Self::firing) with the [stream](Program::stream_of) of each packet. That is only a name: it
    /// can be neither taken nor shown.
    pub fn for_streams(&self, program: &Program) -> Self {
        let (mut firing, special) = (self.firing(program), &program.special);
        for (binder, value) in program.network.rules[self.rule].binders.iter().zip(&mut firing.args) {
            if binder.ty == special.packet || program.types.contains(binder.ty, |ty| ty == special.message) {
                *value = program.without_identity(binder.ty, value);
            }
        }
        firing
    }

    /// Its [firing](Self::firing) with packets that have no age and belong to no wait.
    pub fn without_tickets(&self, program: &Program) -> Self {
        let mut firing = self.firing(program);
        let drawn = program.network.rules[self.rule].binders.iter().zip(&mut firing.args);
        for (_, packet) in drawn.filter(|(binder, _)| binder.ty == program.special.packet) {
            let [src, dst, body] = [0, 1, 2].map(|at| &packet.fields()[at]);
            let new = program.new_packet(src.as_node(), dst.as_node(), body.clone());
            *packet = program.calls.iter().fold(new, |packet, calls| calls.without_ticket(&packet));
        }
        firing
    }
}

/// Who causes a step.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StepClass {
    /// The system: the step is fair, and no input.
    Own,
    /// A client.
    Input,
    /// Neither of them: the step may never happen.
    Fault,
}

fn add_packets<'a>(program: &Program, ty: TyId, value: &'a Value, found: &mut Vec<&'a Value>) {
    match (program.types.get(ty), value) {
        _ if ty == program.special.packet => found.push(value),
        (Ty::List(item) | Ty::Set(item), Value::List(items) | Value::Set(items)) => {
            items.iter().for_each(|it| add_packets(program, *item, it, found));
        }
        (Ty::Map(key, item), Value::Map(entries)) => {
            for (at, it) in entries.iter() {
                add_packets(program, *key, at, found);
                add_packets(program, *item, it, found);
            }
        }
        (Ty::Data(id), Value::Data(tag, fields)) => {
            let fields = program.types.data(*id).ctors[*tag as usize].fields.iter().zip(fields.iter());
            fields.for_each(|((_, ty), it)| add_packets(program, *ty, it, found));
        }
        _ => {}
    }
}

/// The enabled firings of a world.
#[derive(Clone, Debug, Default)]
pub struct Choices {
    /// The firings that are enabled and within the bounds, sorted by rule, then in the order of the domains.
    pub enabled: Vec<Choice>,
    /// The bounds that hold back an enabled firing, by their positions in `Program::bounds`.
    pub held_back: Vec<usize>,
    /// The faults of domains and guards.
    pub faults: Vec<(RuleId, Fault)>,
}

/// Whether time can pass in a world. It waits while a delivery, timeout or `resume` is at its limit.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum TimeFlow {
    /// No such step is enabled, or there are no clocks.
    #[default]
    Passes,
    /// It waits, and it is not known that one of these steps lowers the number of packets and countdowns that
    /// are at their limit. [`Model::may_stand_still`] looks further.
    MayStop,
    /// It waits, but one of them does.
    Waits,
    /// It waits for a step that a bound forbids. That is a limit of the check, and no stop of time.
    Horizon,
}

/// The result of a firing.
#[derive(Clone, Debug)]
pub enum Fired<W> {
    /// The successor.
    World(W),
    /// No successor: it would exceed the bound on packets.
    TooManyPackets,
    /// No successor: the firing faulted.
    Fault(Fault),
}

/// A transition system with properties, as a search sees it.
pub trait Model {
    /// A world; cheap to clone.
    type World: Clone;
    /// The identity of a world: two worlds of this model have equal keys exactly if they are equal.
    type Key: Clone + Eq + Hash;

    /// The initial world: the initial states, after every `on start` handler in order.
    ///
    /// # Errors
    /// The fault of an initial value or of a start handler.
    fn initial(&self) -> Result<Self::World, Fault>;

    /// The key of a world.
    fn key(&self, world: &Self::World) -> Self::Key;

    /// An estimate of the bytes that a key and its data structures take, for the memory limit.
    fn key_bytes(&self, key: &Self::Key) -> usize;

    /// The enabled firings of a world.
    fn choices(&self, world: &Self::World) -> Choices;

    /// Some of the enabled firings of a world, which include `choice` if that is enabled. A model may leave
    /// out the others, so that it need not try their handlers.
    fn enabled_like(&self, world: &Self::World, _choice: &Choice) -> Vec<Choice> {
        self.choices(world).enabled
    }

    /// Whether a firing is enabled in a world.
    fn is_enabled(&self, world: &Self::World, choice: &Choice) -> bool {
        self.enabled_like(world, choice).contains(choice)
    }

    /// Whether anything is enabled in a world that is not expanded, or would be without the bounds.
    fn has_steps(&self, world: &Self::World) -> bool {
        let Choices { enabled, held_back, faults } = Milestones::unrecorded(|| self.choices(world));
        !(enabled.is_empty() && held_back.is_empty() && faults.is_empty())
    }

    /// The result of a firing.
    fn fire(&self, world: &Self::World, choice: &Choice) -> Fired<Self::World>;

    /// Whether a firing is a self-loop: it does not fault, and leads back to the same world except for the
    /// counters of the bounds and the states of the observers.
    fn is_idle(&self, world: &Self::World, choice: &Choice) -> bool {
        matches!(self.fire(world, choice), Fired::World(after) if self.key(&after) == self.key(world))
    }

    /// Whether a world is a deadlock, given its choices: nothing is enabled, or only self-loops. A firing
    /// that a bound holds back might lead on, so such a world is not one.
    fn is_dead(&self, world: &Self::World, choices: &Choices) -> bool {
        choices.held_back.is_empty()
            && choices.faults.is_empty()
            && choices.enabled.iter().all(|choice| self.is_idle(world, choice))
            || self.is_stuck(world)
    }

    /// Whether a world is a deadlock although a timer counts down, the network changes its variables, a
    /// blocked packet is lost or sent again, or an input could start one more handler that cannot go on.
    fn is_stuck(&self, _world: &Self::World) -> bool {
        false
    }

    /// Whether time waits in a world, and no short run lowers the number of packets and countdowns that are at
    /// their limit.
    ///
    /// If time stops forever in some world, it does so in all that follow, and one of these has the least
    /// such number. So a search that meets no such world has shown that time never stops.
    fn may_stand_still(&self, _world: &Self::World) -> bool {
        false
    }

    /// Whether the successors of a world are explored: the check's `constraint`.
    ///
    /// # Errors
    /// The fault of the constraint.
    fn expandable(&self, world: &Self::World) -> Result<bool, Fault>;

    /// The kinds of the properties, by id.
    fn properties(&self) -> Vec<PropertyKind>;

    /// Whether an [`PropertyKind::Invariant`] or [`PropertyKind::Reach`] holds in a world.
    ///
    /// # Errors
    /// The fault of the property.
    fn holds(&self, property: PropertyId, world: &Self::World) -> Result<bool, Fault>;

    /// The maximum length of a run: the check's `bound depth`.
    fn depth_max(&self) -> Option<u64>;
}

/// A step with the details that reports show.
#[derive(Clone, Debug)]
pub struct Step<W> {
    /// The choice.
    pub choice: Choice,
    /// The packets that the rule itself put in flight or removed, in order.
    pub moved: Vec<PacketMove>,
    /// The events at nodes, in order. A step has at most one, except for the start handlers of the initial
    /// world.
    pub ran: Vec<NodeEvent>,
    /// The successor, or the fault.
    pub after: Result<W, Fault>,
}

/// A packet that a rule itself moved. Messages of nodes are among their effects.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum PacketMove {
    /// It was put in flight. Not reported if packets are a set that contains it already.
    Added(Value),
    /// One copy was removed.
    Removed(Value),
}

/// Something that happens at a node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Event {
    /// The node starts.
    Start,
    /// An input arrives from outside.
    Input {
        /// The sender.
        caller: u32,
        /// A value of the program's input type.
        body: Value,
    },
    /// A message arrives.
    Message {
        /// The sender.
        src: u32,
        /// A value of the program's message type.
        body: Value,
    },
    /// A timer expires, given by its position among the program's timers.
    Timeout(u32),
    /// The node loses its volatile state and its timers.
    Crash,
    /// The node restarts after a crash.
    Reboot,
}

impl Event {
    /// Whether it happens even if its handler has nothing to choose from, which is then a fault.
    pub fn is_forced(&self) -> bool {
        matches!(self, Self::Start | Self::Crash | Self::Reboot)
    }
}

/// An event at a node, with the reaction of the node.
#[derive(Clone, Debug)]
pub struct NodeEvent {
    /// The node.
    pub node: u32,
    /// The event.
    pub event: Event,
    /// The position of the handler in its kind, if the function that ran returns one; `None` if the event has
    /// no handler.
    pub handler: Option<usize>,
    /// The effects of the handler, in order.
    pub effects: Vec<Effect>,
    /// For each `choose`, the position of the element that it took.
    pub chosen: Vec<u32>,
}
