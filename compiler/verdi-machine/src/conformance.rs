//! Conformance of recorded runs: finds the firing of a rule that explains a logged event.

use crate::env::{RuleEnv, WorldEnv, delivery, input};
use crate::machine::chooser::Chooser;
use crate::machine::result;
use crate::{Choice, Effect, Event, Fault, Machine, NodeEvent, World};
use std::sync::Arc;
use verdi_core::{Block, FieldRole, Fire, FuncId, Operand, RuleAction, RuleId, Stmt, StmtKind, Value};

/// An event of a recorded run.
#[derive(Clone, Debug)]
pub enum LoggedEvent {
    /// An event at a node.
    Event(u32, Event),
    /// The network put one more copy of a packet in flight.
    Copied(Value),
    /// The network dropped a copy of a packet.
    Lost(Value),
}

/// A fault in a step, by the code that has it.
#[derive(Clone, Debug)]
pub enum StepFault {
    /// The network's rule has the fault.
    InRule(Fault),
    /// The handler of the event has the fault.
    InHandler(Fault),
}

/// Operands of a rule's statements, with the values that the logged event requires for them.
type Pins = Vec<(Operand, Value)>;

impl LoggedEvent {
    /// The packet that carries a message.
    pub fn packet(source: u32, node: u32, body: Value) -> Value {
        Value::data(0, vec![Value::Node(source), Value::Node(node), body])
    }

    /// The operands that a `fire` statement must have to cause this event; `None` if it causes another one.
    fn fired_by(&self, fire: &Fire) -> Option<Pins> {
        let Self::Event(node, event) = self else { return None };
        let at = |operand: &Operand| (*operand, Value::Node(*node));
        match (fire, event) {
            (Fire::Input { invocation: sent, at: place }, Event::Input { caller, body }) => {
                Some(vec![(*sent, invocation(*caller, body)), at(place)])
            }
            (Fire::Deliver(packet), Event::Message { src, body }) => {
                Some(vec![(*packet, Self::packet(*src, *node, body.clone()))])
            }
            (Fire::Timeout { timer, at: place }, Event::Timeout(which)) => {
                Some(vec![(*timer, Value::unit(*which)), at(place)])
            }
            (Fire::Crash(place), Event::Crash) | (Fire::Reboot(place), Event::Reboot) => {
                Some(vec![at(place)])
            }
            (Fire::Input { .. } | Fire::Deliver(_) | Fire::Timeout { .. }, _) => None,
            (Fire::Crash(_) | Fire::Reboot(_), _) => None,
        }
    }

    /// The same for each statement of a rule's body that can cause this event.
    fn matched_by(&self, body: &Block) -> Vec<Pins> {
        let fires: Vec<&Fire> = body.fires().collect();
        let (mut adds, mut removes) = (Vec::new(), Vec::new());
        for stmt in body.walk() {
            let StmtKind::Rule(action) = &stmt.kind else { continue };
            match action {
                RuleAction::AddPacket(packet) => adds.push(*packet),
                RuleAction::RemovePacket(packet) => removes.push(*packet),
                RuleAction::StoreVar(..) | RuleAction::Fire(_) => {}
            }
        }
        match (self, fires.as_slice(), adds.as_slice(), removes.as_slice()) {
            (Self::Event(..), fires, ..) => fires.iter().filter_map(|fire| self.fired_by(fire)).collect(),
            (Self::Copied(packet), [], [moved], []) | (Self::Lost(packet), [], [], [moved]) => {
                vec![vec![(*moved, packet.clone())]]
            }
            _ => Vec::new(),
        }
    }
}

/// An input with its caller, as `inputs(n)` has it.
fn invocation(caller: u32, body: &Value) -> Value {
    Value::data(0, vec![Value::Caller(caller), body.clone()])
}

impl Machine {
    /// The rules that can cause such an event in some world.
    pub fn rules_for(&self, logged: &LoggedEvent) -> impl Iterator<Item = RuleId> {
        let program = self.program();
        let rules = program.network.rules.iter();
        rules
            .filter(|(_, rule)| !logged.matched_by(&program.functions[rule.body].body).is_empty())
            .map(|(id, _)| id)
    }

    /// A firing that causes the event in this world, if there is one. Bounds are ignored, and so are the
    /// domains of inputs: both only keep searches small.
    ///
    /// # Errors
    /// The fault of a domain or a guard.
    pub fn firing_for(&self, world: &World, logged: &LoggedEvent) -> Result<Option<Choice>, Fault> {
        Ok(self.first_firings(world, logged, 1)?.pop())
    }

    /// Like [`Self::firing_for`], but all such firings.
    ///
    /// # Errors
    /// The fault of a domain or a guard.
    pub fn firings_for(&self, world: &World, logged: &LoggedEvent) -> Result<Vec<Choice>, Fault> {
        self.first_firings(world, logged, usize::MAX)
    }

    fn first_firings(
        &self,
        world: &World,
        logged: &LoggedEvent,
        wanted: usize,
    ) -> Result<Vec<Choice>, Fault> {
        let program = self.program();
        let is_other = |(operand, value): &(Operand, Value)| matches!(operand, Operand::Const(id) if program.consts[*id].value != *value);
        let mut found = Vec::new();
        for (rule, source) in &program.network.rules {
            for pins in logged.matched_by(&program.functions[source.body].body) {
                let firing = Choice { rule, args: Vec::new() };
                let mut draw = Draw { machine: self, world, logged, pins, firing, found: &mut found, wanted };
                if !draw.pins.iter().any(is_other) && draw.next()? {
                    return Ok(found);
                }
            }
        }
        Ok(found)
    }

    /// The event of a firing and its node, if it has one. No handler runs.
    ///
    /// # Errors
    /// The fault of the rule before its event.
    pub fn event_of(&self, world: &World, firing: &Choice) -> Result<Option<(u32, Event)>, Fault> {
        if let Some(event) = self.drawn_event(firing.rule, firing.drawn(self.program())) {
            return Ok(Some(event));
        }

        let program = self.program();
        let mut scratch = world.clone();
        let mut chooser = Chooser::logged(&[]);
        let mut env = RuleEnv::new(self, &mut scratch, &mut chooser, false).without_handlers();
        let result =
            self.engine().call(program.network.rules[firing.rule].body, firing.drawn(program), &mut env);
        match env.finish().1.pop() {
            Some(ran) => Ok(Some((ran.node, ran.event))),
            None => result.map(|_| None),
        }
    }

    /// The event of a rule that has drawn these values, if it always happens and has no other operands.
    pub fn drawn_event(&self, rule: RuleId, values: &[Value]) -> Option<(u32, Event)> {
        let program = self.program();
        let drawn = |operand: &Operand| match operand {
            Operand::Local(local) => values.get(local.as_u32() as usize),
            Operand::Const(id) => Some(&program.consts[*id].value),
        };

        let body = &program.functions[program.network.rules[rule].body].body;
        let may_return = |stmt: &Stmt| {
            stmt.blocks().flat_map(Block::walk).any(|inner| matches!(inner.kind, StmtKind::Return(_)))
        };
        body.stmts.iter().take_while(|stmt| !may_return(stmt)).find_map(|stmt| {
            let StmtKind::Rule(RuleAction::Fire(fire)) = &stmt.kind else { return None };
            Some(match fire {
                Fire::Deliver(packet) => delivery(drawn(packet)?),
                Fire::Input { invocation, at } => (drawn(at)?.as_node(), input(drawn(invocation)?)),
                Fire::Timeout { timer, at } => (drawn(at)?.as_node(), Event::Timeout(drawn(timer)?.tag())),
                Fire::Crash(at) => (drawn(at)?.as_node(), Event::Crash),
                Fire::Reboot(at) => (drawn(at)?.as_node(), Event::Reboot),
            })
        })
    }

    /// Takes a step in place. Parts that no other world shares are changed without a copy, so the cost does
    /// not depend on the size of the state. The handler chooses the elements at the positions `chosen`. A
    /// timer ends the wait whose ticket has the number `wait`, if that is given.
    ///
    /// # Errors
    /// The fault of the rule or the handler. The step is then half done, and the node of a failed handler has
    /// its initial state.
    pub fn advance(
        &self,
        world: &mut World,
        choice: &Choice,
        chosen: &[u32],
        wait: Option<i64>,
    ) -> Result<Vec<NodeEvent>, StepFault> {
        let mut chooser = Chooser::logged(chosen).ending_wait(self.program(), wait);
        let (_, ran, result) = self.run_choosing(world, choice, &mut chooser);
        match result {
            Ok(()) => Ok(ran),
            Err(fault) if chooser.has_handler_failed => Err(StepFault::InHandler(fault)),
            Err(fault) => Err(StepFault::InRule(fault)),
        }
    }

    /// The answer that a step would have sent at once, if the caller of its request had still waited.
    /// `before` is the world before the step.
    pub fn unsent_answer(&self, before: &World, ran: &NodeEvent) -> Option<Value> {
        let Event::Message { src, body } = &ran.event else { return None };

        // A handler only passes its ticket on, so any value will do.
        let mut fields = body.fields().to_vec();
        *fields.last_mut()? = Value::data(1, vec![Value::unit(0)]);
        let event = Event::Message { src: *src, body: Value::data(body.tag(), fields) };

        let state = Arc::new(before.node(ran.node).clone());
        let reaction = self.react(ran.node, &event, state, &mut Chooser::logged(&ran.chosen)).ok()?;

        // The step may answer other calls too. The constructor of an answer follows that of its request.
        let mut added = reaction.effects.into_iter().filter(|effect| !ran.effects.contains(effect));
        added.find_map(|effect| match effect {
            Effect::Send { body: answer, .. } if answer.tag() == body.tag() + 1 => Some(answer),
            _ => None,
        })
    }

    /// Sets the ticket counter of a node, if it has one. A deployed node skips tickets when it reboots.
    pub fn set_tickets(&self, world: &mut World, node: u32, count: i64) {
        let fields = &self.program().kind_of(node).fields;
        let Some(at) = fields.values().position(|field| field.role == FieldRole::Tickets) else { return };

        let mut state = world.node(node).clone();
        state.fields[at] = Value::Int(count);
        world.nodes[node as usize] = self.tables.interner.state(state);
    }

    /// The number of callers that give inputs.
    pub fn caller_count(&self) -> u32 {
        self.tables.callers
    }

    /// Puts a packet in flight whose origin was not recorded.
    pub fn add_packet(&self, world: &mut World, packet: Value) {
        self.put(world, packet);
    }
}

/// A search for the values of a rule's binders, given the values that the event requires for some of them.
struct Draw<'a> {
    machine: &'a Machine,
    world: &'a World,
    logged: &'a LoggedEvent,
    pins: Pins,
    /// The rule, and the values of its first binders.
    firing: Choice,
    /// The firings so far, and how many are wanted.
    found: &'a mut Vec<Choice>,
    wanted: usize,
}

impl Draw<'_> {
    /// Tries the values of the remaining binders, and returns whether enough firings are found. The recursion
    /// is as deep as the rule has binders.
    fn next(&mut self) -> Result<bool, Fault> {
        let rule = &self.machine.program().network.rules[self.firing.rule];
        let at = self.firing.args.len();
        let Some(binder) = rule.binders.get(at) else {
            let is_allowed = rule.guard.map_or(Ok(true), |guard| Ok(self.evaluate(guard)?.as_bool()))?;
            if is_allowed && self.may_have_event() && !self.found.contains(&self.firing) {
                self.found.push(self.firing.clone());
            }
            return Ok(self.found.len() == self.wanted);
        };
        let is_this =
            |operand: &Operand| matches!(operand, Operand::Local(local) if local.as_u32() as usize == at);
        let pinned = self.pins.iter().find(|(operand, _)| is_this(operand)).map(|(_, value)| value.clone());
        let domain = self.evaluate(binder.domain)?;
        for value in domain.as_list().iter().filter(|value| pinned.as_ref().is_none_or(|pin| *value == pin)) {
            if self.with(value.clone())? {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Whether the firing has the logged event. One with a fault counts, so that its step reports the fault.
    fn may_have_event(&self) -> bool {
        let LoggedEvent::Event(node, event) = self.logged else { return true };
        match self.machine.event_of(self.world, &self.firing) {
            Ok(own) => own.is_some_and(|(at, own)| at == *node && own == *event),
            Err(_) => true,
        }
    }

    fn with(&mut self, value: Value) -> Result<bool, Fault> {
        self.firing.args.push(value);
        let is_done = self.next()?;
        self.firing.args.pop();
        Ok(is_done)
    }

    fn evaluate(&self, func: FuncId) -> Result<Value, Fault> {
        let mut env = WorldEnv::new(&self.machine.tables, self.world);
        if let LoggedEvent::Event(node, Event::Input { caller, body }) = self.logged {
            env = env.with_input(*node, invocation(*caller, body));
        }
        result(self.machine.engine(), func, &self.firing.args, &mut env)
    }
}
