//! Conformance of recorded runs: finds the firing of a rule that explains a logged event.

use crate::machine::chooser::Chooser;
use crate::{Choice, Effect, Event, Fault, Machine, NodeEvent, World};
use std::sync::Arc;
use verdi_core::{Block, FieldRole, Fire, FuncId, Operand, Rule, RuleAction, RuleId, StmtKind, Value};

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
            (Fire::Input { invocation, at: place }, Event::Input { caller, body }) => {
                let sent = Value::data(0, vec![Value::Caller(*caller), body.clone()]);
                Some(vec![(*invocation, sent), at(place)])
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

impl Machine {
    /// The rules that can cause such an event in some world.
    pub fn rules_for(&self, logged: &LoggedEvent) -> impl Iterator<Item = RuleId> {
        let program = self.program();
        let rules = program.network.rules.iter();
        rules
            .filter(|(_, rule)| !logged.matched_by(&program.functions[rule.body].body).is_empty())
            .map(|(id, _)| id)
    }

    /// A firing that causes the event in this world, if there is one. Bounds are ignored, and every input is
    /// allowed: both only keep searches small.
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

    fn first_firings(&self, world: &World, logged: &LoggedEvent, count: usize) -> Result<Vec<Choice>, Fault> {
        let program = self.program();
        let is_other = |(operand, value): &(Operand, Value)| matches!(operand, Operand::Const(id) if program.consts[*id].value != *value);
        let mut found = Vec::new();
        for (id, rule) in &program.network.rules {
            let wanted = count - found.len();
            let mut draw = Draw {
                machine: self,
                world,
                rule,
                pins: Vec::new(),
                args: Vec::new(),
                found: Vec::new(),
                wanted,
            };
            for pins in logged.matched_by(&program.functions[rule.body].body) {
                if draw.found.len() < wanted && !pins.iter().any(is_other) {
                    draw.pins = pins;
                    draw.next()?;
                }
            }
            found.extend(draw.found.into_iter().map(|args| Choice { rule: id, args }));
            if found.len() == count {
                break;
            }
        }
        Ok(found)
    }

    /// Whether the values that a rule draws determine its event. A firing of another rule may turn out to
    /// have another event than the logged one, or none.
    pub fn has_drawn_event(&self, rule: RuleId) -> bool {
        let rule = &self.program().network.rules[rule];
        let is_drawn = |operand: &Operand| match operand {
            Operand::Local(local) => (local.as_u32() as usize) < rule.binders.len(),
            Operand::Const(_) => true,
        };

        self.program().functions[rule.body].body.stmts.iter().any(|stmt| {
            let StmtKind::Rule(RuleAction::Fire(fire)) = &stmt.kind else { return false };
            match fire {
                Fire::Deliver(only) | Fire::Crash(only) | Fire::Reboot(only) => is_drawn(only),
                Fire::Input { invocation: what, at } | Fire::Timeout { timer: what, at } => {
                    is_drawn(what) && is_drawn(at)
                }
            }
        })
    }

    /// Takes a step in place. Parts that no other world shares are changed without a copy, so the cost does
    /// not depend on the size of the state. The handler chooses the elements at the positions `chosen`.
    ///
    /// # Errors
    /// The fault of the handler. The state of its node is then the initial one.
    pub fn advance(
        &self,
        world: &mut World,
        choice: &Choice,
        chosen: &[u32],
    ) -> Result<Vec<NodeEvent>, Fault> {
        let (_, ran, result) = self.run_choosing(world, choice, &mut Chooser::logged(chosen));
        result.map(|()| ran)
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
    rule: &'a Rule,
    pins: Pins,
    args: Vec<Value>,
    /// The values of the firings so far, and how many are wanted.
    found: Vec<Vec<Value>>,
    wanted: usize,
}

impl Draw<'_> {
    /// Tries the values of the remaining binders, and returns whether enough firings are found. The recursion
    /// is as deep as the rule has binders.
    fn next(&mut self) -> Result<bool, Fault> {
        let at = self.args.len();
        let Some(binder) = self.rule.binders.get(at) else {
            let is_allowed = self.rule.guard.map_or(Ok(true), |guard| Ok(self.evaluate(guard)?.as_bool()))?;
            if is_allowed && !self.found.contains(&self.args) {
                self.found.push(self.args.clone());
            }
            return Ok(self.found.len() == self.wanted);
        };
        let is_this =
            |operand: &Operand| matches!(operand, Operand::Local(local) if local.as_u32() as usize == at);
        let pinned = self.pins.iter().find(|(operand, _)| is_this(operand)).map(|(_, value)| value.clone());
        if let Some(input) = pinned.clone().filter(|_| binder.ty == self.machine.program().special.invocation)
        {
            return self.with(input);
        }
        let domain = self.evaluate(binder.domain)?;
        for value in domain.as_list().iter().filter(|value| pinned.as_ref().is_none_or(|pin| *value == pin)) {
            if self.with(value.clone())? {
                return Ok(true);
            }
        }
        Ok(false)
    }

    fn with(&mut self, value: Value) -> Result<bool, Fault> {
        self.args.push(value);
        let is_done = self.next()?;
        self.args.pop();
        Ok(is_done)
    }

    fn evaluate(&self, func: FuncId) -> Result<Value, Fault> {
        self.machine.evaluate(self.world, func, &self.args)
    }
}
