//! Steps of the machine in the driver's terms: what it has to do, and what must then be seen.

use crate::rules::{NodeId, Rules};
use anyhow::bail;
use smol_str::SmolStr;
use verdi_core::{CtorRole, Program, TimerRole, Value};
use verdi_hir::hir::{Hole, Piece, Protocol};
use verdi_lines::term::Term;
use verdi_machine::{self as machine, Choice, Event, Machine, NodeEvent, PacketMove, Step, World};

/// A request in the model.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct Call {
    pub(crate) asker: NodeId,
    pub(crate) service: NodeId,
    pub(crate) request: Term,
    /// The name of the wait for its answer. `None` once that has ended.
    pub(crate) ticket: Option<Value>,
}

/// An answer in the model.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct Reply {
    pub(crate) asker: NodeId,
    pub(crate) service: NodeId,
    pub(crate) call: SmolStr,
    pub(crate) value: Term,
    pub(crate) ticket: Value,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Action {
    Start,
    Input {
        node: NodeId,
        caller: u32,
        input: Term,
    },
    Deliver(Call),
    /// Lets a request go whose guard is false.
    Probe(Call),
    Answer(Reply),
    /// The time of a `within` is over.
    Expire {
        node: NodeId,
        ticket: Value,
    },
    /// `chosen` is there if the driver can force it.
    Timeout {
        node: NodeId,
        timer: SmolStr,
        role: TimerRole,
        chosen: Option<Term>,
    },
    /// PostgreSQL aborts a transaction.
    Abort {
        node: NodeId,
        timer: SmolStr,
        transaction: Term,
    },
    Crash(NodeId),
    Reboot(NodeId),
    /// Only the network changes, by a rule with these values. It may lose packets.
    Network {
        rule: SmolStr,
        drawn: Vec<Value>,
    },
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) enum Effect {
    Request(Call),
    Answer(Reply),
    Output {
        node: NodeId,
        caller: Option<u32>,
        output: Term,
    },
    /// A request leaves the network. It is lost, unless it `arrives`.
    TakeRequest {
        call: Call,
        arrives: bool,
    },
    TakeAnswer {
        reply: Reply,
        arrives: bool,
    },
    /// A node ceases to wait for a service: with one ticket, or with all.
    Release {
        asker: NodeId,
        service: NodeId,
        ticket: Option<Value>,
    },
}

/// A packet.
pub(super) enum Message {
    Request(Call),
    Answer(Reply),
}

impl Reply {
    pub(super) fn answers(&self, call: &Call) -> bool {
        (call.asker, call.service, call.ticket.as_ref()) == (self.asker, self.service, Some(&self.ticket))
    }
}

impl Action {
    /// The node whose handler it runs.
    pub(crate) fn node(&self) -> Option<NodeId> {
        match self {
            Self::Input { node, .. }
            | Self::Expire { node, .. }
            | Self::Timeout { node, .. }
            | Self::Abort { node, .. }
            | Self::Reboot(node) => Some(*node),
            Self::Deliver(call) | Self::Probe(call) => Some(call.service),
            Self::Answer(reply) => Some(reply.asker),
            Self::Start | Self::Crash(_) | Self::Network { .. } => None,
        }
    }
}

impl Effect {
    /// Whether a real node has to show it on the wire.
    pub(crate) fn is_visible(&self, rules: &Rules) -> bool {
        self.sender().is_some_and(|node| !matches!(self, Self::Answer(_)) || !rules.nodes[node].is_played())
    }

    /// An effect that is visible, in words.
    pub(crate) fn describe(&self, rules: &Rules) -> String {
        match self {
            Self::Request(call) => {
                format!("{} calls {}.{}", rules.name(call.asker), rules.name(call.service), call.request)
            }
            Self::Answer(reply) => {
                let value = if reply.value == Term::unit() {
                    String::new()
                } else {
                    format!(" with {}", reply.value)
                };
                format!(
                    "{} answers {} of {}{value}",
                    rules.name(reply.service),
                    reply.call,
                    rules.name(reply.asker)
                )
            }
            Self::Output { node, caller, output } => {
                format!("{} outputs {output}{}", rules.name(*node), later_caller(" to", *caller))
            }
            Self::TakeRequest { .. } | Self::TakeAnswer { .. } | Self::Release { .. } => {
                unreachable!("nobody sends it")
            }
        }
    }

    /// The process or service that has to send something for it.
    pub(crate) fn sender(&self) -> Option<NodeId> {
        match self {
            Self::Request(Call { asker: node, .. })
            | Self::Answer(Reply { service: node, .. })
            | Self::Output { node, .. } => Some(*node),
            Self::TakeRequest { .. } | Self::TakeAnswer { .. } | Self::Release { .. } => None,
        }
    }
}

/// A caller in words, unless it is the first, which most checks have alone.
fn later_caller(preposition: &str, caller: Option<u32>) -> String {
    caller
        .filter(|caller| *caller > 0)
        .map(|caller| format!("{preposition} caller {caller}"))
        .unwrap_or_default()
}

impl super::Edge {
    /// Its action and what that shows, in words that are the same for all nodes of a kind.
    pub(crate) fn reaction(&self, rules: &Rules) -> String {
        let effects = self
            .effects
            .iter()
            .filter(|effect| effect.is_visible(rules))
            .map(|effect| effect.describe(rules));
        let text = std::iter::once(self.describe(rules)).chain(effects).collect::<Vec<_>>().join("; ");
        rules
            .ids()
            .fold(text, |text, node| text.replace(rules.name(node), rules.name(rules.first_of_kind(node))))
    }

    /// The transition in one line: `deliver Find  Web[0] → Db`.
    pub(crate) fn describe(&self, rules: &Rules) -> String {
        let request = |call: &Call| {
            format!("{}  {} → {}", call.request, rules.name(call.asker), rules.name(call.service))
        };
        let answer = |reply: &Reply| {
            let value =
                if reply.value == Term::unit() { String::new() } else { format!(": {}", reply.value) };
            format!(
                "answer {}{value}  {} → {}",
                reply.call,
                rules.name(reply.service),
                rules.name(reply.asker)
            )
        };
        let lost = |effect: &Effect| match effect {
            Effect::TakeRequest { call, arrives: false } => Some(format!(" {}", request(call))),
            Effect::TakeAnswer { reply, arrives: false } => Some(format!(" {}", answer(reply))),
            _ => None,
        };
        match &self.action {
            Action::Start => "start".to_owned(),
            Action::Input { node, caller, input } => {
                format!("input {input} at {}{}", rules.name(*node), later_caller(" from", Some(*caller)))
            }
            Action::Deliver(call) => format!("deliver {}", request(call)),
            Action::Probe(call) => format!("try early {}", request(call)),
            Action::Answer(reply) => format!("deliver {}", answer(reply)),
            Action::Expire { node, .. } => format!("timeout within at {}", rules.name(*node)),
            Action::Timeout { node, role: TimerRole::Resume, .. } => {
                format!("resume {}", rules.name(*node))
            }
            Action::Timeout { node, timer, chosen: Some(chosen), .. } => {
                format!("timeout {timer} at {} choosing {chosen}", rules.name(*node))
            }
            Action::Timeout { node, timer, .. } | Action::Abort { node, timer, .. } => {
                format!("timeout {timer} at {}", rules.name(*node))
            }
            Action::Crash(node) => format!("crash {}", rules.name(*node)),
            Action::Reboot(node) => format!("reboot {}", rules.name(*node)),
            Action::Network { rule, .. } => {
                format!("{rule}{}", self.effects.iter().filter_map(lost).collect::<Vec<_>>().join(","))
            }
        }
    }
}

pub(super) struct Translator<'a> {
    pub(super) program: &'a Program,
    pub(super) rules: &'a Rules,
    /// See [`super::Graph::new`].
    pub(super) guarded: Vec<(NodeId, SmolStr)>,
}

impl Translator<'_> {
    /// `None` for a declared message.
    pub(super) fn message(&self, source: u32, destination: u32, body: &Value) -> Option<Message> {
        let calls = self.program.calls.as_ref().filter(|calls| body.tag() >= calls.first)?;
        let (source, destination, ticket) =
            (source as usize, destination as usize, calls.ticket(body).cloned());
        let term = Term::of(self.program, self.program.special.message, body);
        let (_, messages) = self.program.types.as_data(self.program.special.message)?;
        Some(if let CtorRole::Answer(call) = messages.ctors[body.tag() as usize].role.clone() {
            let value = term.fields().first().cloned().unwrap_or_else(Term::unit);
            Message::Answer(Reply { asker: destination, service: source, call, value, ticket: ticket? })
        } else {
            Message::Request(Call { asker: source, service: destination, request: term, ticket })
        })
    }

    fn packet(&self, packet: &Value) -> Option<Message> {
        let fields = packet.fields();
        self.message(fields[0].as_node(), fields[1].as_node(), &fields[2])
    }

    /// The request in a packet, if it has one.
    pub(super) fn request(&self, packet: &Value) -> Option<Call> {
        if let Message::Request(call) = self.packet(packet)? { Some(call) } else { None }
    }

    /// The answer in a packet, if it has one.
    pub(super) fn reply(&self, packet: &Value) -> Option<Reply> {
        if let Message::Answer(reply) = self.packet(packet)? { Some(reply) } else { None }
    }

    /// Whether a server has to keep a request waiting while its guard is false.
    pub(super) fn is_lock(&self, call: &Call) -> bool {
        self.guarded.iter().any(|(node, name)| *node == call.service && name == call.request.name())
    }

    /// The step of a choice, if it happens by itself. `early` has the requests that wait in their servers.
    pub(super) fn eager_step(
        &self,
        machine: &Machine,
        world: &World,
        early: &[Value],
        choice: &Choice,
    ) -> Option<Step<World>> {
        let is_forced = self.program.start == Some(choice.rule)
            || choice.packets(self.program).any(|packet| early.contains(packet));
        let step =
            (is_forced || choice.ticket(self.program).is_some()).then(|| machine.step(world, choice))?;
        (is_forced && !step.ran.is_empty() || self.is_unstoppable(&step)).then_some(step)
    }

    /// Whether a step is a `resume` or the end of a `sleep` in a real node.
    fn is_unstoppable(&self, step: &Step<World>) -> bool {
        step.ran.first().is_some_and(|ran| match ran.event {
            Event::Timeout(timer) => {
                let timer = &self.program.timers[timer as usize];
                matches!(timer.role, TimerRole::Resume | TimerRole::Sleep)
                    && !self.rules.nodes[ran.node as usize].is_played()
            }
            _ => false,
        })
    }

    /// Whether a thread of a real node sleeps.
    pub(super) fn sleeps(&self, world: &World) -> bool {
        let real = self.rules.ids().filter(|node| !self.rules.nodes[*node].is_played());
        let mut armed = real
            .flat_map(|node| world.node(node as u32).armed())
            .map(|timer| &self.program.timers[*timer as usize]);
        armed.any(|timer| timer.role == TimerRole::Sleep)
    }

    /// What the nodes that the model plays choose in a step.
    pub(super) fn played_choices(&self, step: &Step<World>) -> Vec<Value> {
        let mut chosen = step.choice.chosen(self.program).map(|(_, value)| value.clone());
        let mut played = Vec::new();
        for ran in &step.ran {
            let own: Vec<Value> = chosen.by_ref().take(ran.chosen.len()).collect();
            played.extend(own.into_iter().filter(|_| self.rules.nodes[ran.node as usize].is_played()));
        }
        played
    }

    /// What the driver does for a step; `None` if the step is an input that its node ignores.
    ///
    /// # Errors
    /// Why it cannot be forced, and how to leave it out.
    pub(super) fn action(&self, step: &Step<World>) -> Result<Option<Action>, String> {
        let rule = &self.program.network.rules[step.choice.rule].name;
        let keeps_packet =
            step.moved.is_empty() && step.ran.iter().any(|ran| matches!(ran.event, Event::Message { .. }));
        if keeps_packet {
            return Err(
                "the network delivers a packet again and again, which no connection does: use `under flaky`"
                    .to_owned(),
            );
        }
        if step.moved.iter().any(|moved| matches!(moved, PacketMove::Added(_))) {
            return Err(format!("no connection repeats a request or an answer: add `without {rule}`"));
        }
        let Some(ran) = step.ran.first() else {
            let drawn =
                step.choice.drawn(self.program).iter().filter(|_| step.moved.is_empty()).cloned().collect();
            return Ok(Some(Action::Network { rule: rule.clone(), drawn }));
        };
        let id = ran.node as usize;
        let (node, kind) = (&self.rules.nodes[id], &self.program.kind_of(ran.node).name);
        Ok(Some(match &ran.event {
            Event::Start => Action::Start,
            Event::Input { .. } if ran.handler.is_none() && step.after.is_ok() => return Ok(None),
            Event::Input { caller, body } => {
                let input = Term::of(self.program, self.program.special.input, body);
                if !node.is_played() && self.rules.first_for(id, &node.mapped.inputs, &input).is_none() {
                    let name = input.name();
                    return Err(format!(
                        "no rule of `{kind}` maps the input {input}: add `input {name} = \"…\"`, or leave it out with `only`"
                    ));
                }
                Action::Input { node: id, caller: *caller, input }
            }
            Event::Message { src, body } => match self.message(*src, ran.node, body) {
                Some(Message::Request(call)) => Action::Deliver(call),
                Some(Message::Answer(reply)) => Action::Answer(reply),
                None => unreachable!("a step that sends a declared message is refused"),
            },
            Event::Timeout(timer) => self.timeout(step, id, *timer)?,
            Event::Crash | Event::Reboot if !node.is_process() && !node.is_played() => {
                return Err(format!("`drive` does not crash servers: add `bound {rule} {kind} <= 0`"));
            }
            Event::Crash => Action::Crash(id),
            Event::Reboot => Action::Reboot(id),
        }))
    }

    fn timeout(&self, step: &Step<World>, id: NodeId, timer: u32) -> Result<Action, String> {
        let (node, timer) = (&self.rules.nodes[id], &self.program.timers[timer as usize]);
        let name = timer.name.clone();
        // A real server notices a closed connection by itself, and there is nothing to force.
        if let Some(caller) = step.choice.noticed(self.program) {
            let rule = self.program.network.rules[step.choice.rule].name.clone();
            return Ok(Action::Network { rule, drawn: vec![Value::Node(id as u32), Value::Node(caller)] });
        }
        if let Some(ticket) = step.choice.ticket(self.program).filter(|_| timer.role == TimerRole::Within) {
            return Ok(Action::Expire { node: id, ticket: ticket.clone() });
        }
        let mut declared = step.choice.chosen(self.program).filter(|(ty, _)| !self.program.is_hidden_ty(*ty));
        let chosen = declared.next().map(|(ty, value)| Term::of(self.program, ty, value));
        if let Some(command) = node.command_of(&name) {
            return Ok(Action::Timeout {
                node: id,
                timer: name,
                role: timer.role,
                chosen: chosen.filter(|_| command.contains(&Piece::Hole(Hole::Chosen))),
            });
        }
        match chosen {
            _ if node.is_played() || node.mapped.polls.iter().any(|(polled, _)| *polled == name) => {
                Ok(Action::Timeout { node: id, timer: name, role: timer.role, chosen: None })
            }
            Some(transaction)
                if node.protocol() == Protocol::Postgres && transaction.transactions() == [&transaction] =>
            {
                Ok(Action::Abort { node: id, timer: name, transaction })
            }
            _ => {
                let kind = &self.program.kind_of(id as u32).name;
                Err(format!(
                    "no rule of `{kind}` fires the timer `{name}`: add `timeout {name} = …`, or `bound timeout {name} <= 0`"
                ))
            }
        }
    }

    /// The packets that the rule of a step takes out of the network.
    pub(super) fn removals(&self, step: &Step<World>) -> Vec<Effect> {
        let mut delivered = step.ran.first().and_then(|ran| match &ran.event {
            Event::Message { src, body } => Some(self.program.new_packet(*src, ran.node, body.clone())),
            _ => None,
        });
        let removal = |moved: &PacketMove| {
            let PacketMove::Removed(packet) = moved else { return None };
            let arrives = delivered.take_if(|delivered| delivered == packet).is_some();
            Some(match self.packet(packet)? {
                Message::Request(call) => Effect::TakeRequest { call, arrives },
                Message::Answer(reply) => Effect::TakeAnswer { reply, arrives },
            })
        };
        step.moved.iter().filter_map(removal).collect()
    }

    /// What the handlers of a step do, in order. Outputs count only at nodes with rules for them.
    pub(super) fn effects(&self, ran: &[NodeEvent]) -> anyhow::Result<Vec<Effect>> {
        let mut effects = Vec::new();
        for (node, effect) in ran.iter().flat_map(|ran| ran.effects.iter().map(|effect| (ran.node, effect))) {
            let id = node as usize;
            match effect {
                machine::Effect::Send { to, body } => match self.message(node, *to, body) {
                    Some(Message::Request(call)) => effects.push(Effect::Request(call)),
                    Some(Message::Answer(reply)) => effects.push(Effect::Answer(reply)),
                    None => {
                        let message = Term::of(self.program, self.program.special.message, body);
                        bail!(
                            "`{}` sends the message {message}, but only calls have a request and an answer to map; write it with `on call` and `await`",
                            self.rules.name(id)
                        );
                    }
                },
                machine::Effect::Output { to, body } if !self.rules.nodes[id].outputs.is_empty() => {
                    effects.push(Effect::Output {
                        caller: *to,
                        node: id,
                        output: Term::of(self.program, self.program.special.output, body),
                    });
                }
                machine::Effect::Release { peer, ticket } => {
                    effects.push(Effect::Release {
                        asker: id,
                        service: *peer as usize,
                        ticket: ticket.clone(),
                    });
                }
                machine::Effect::Output { .. }
                | machine::Effect::StartTimer(_)
                | machine::Effect::StopTimer(_) => {}
            }
        }
        Ok(effects)
    }

    /// What the mapping lacks to show an effect, if anything.
    pub(super) fn missing_rule(&self, effect: &Effect) -> Option<String> {
        let kind = |node: NodeId| &self.program.kind_of(node as u32).name;
        let nodes = &self.rules.nodes;
        match effect {
            Effect::Request(Call { asker, service, request, .. }) => {
                let Some((rule, scope)) =
                    self.rules.first_for(*service, &nodes[*service].mapped.calls, request)
                else {
                    return Some(format!("no rule of `{}` maps the call {request}", kind(*service)));
                };
                let line = scope.fill(&nodes[*service].mapped.calls[rule].line).plain();
                let is_writable = nodes[*service].protocol() == Protocol::Http
                    && !line.split(' ').any(|word| word == "...");
                match &nodes[*asker] {
                    node if node.is_process() || node.is_played() && is_writable => None,
                    node if node.is_played() => Some(format!(
                        "the model plays `{}`, so the rule for its call {} must be an HTTP request without `...`",
                        kind(*asker),
                        request.name()
                    )),
                    _ => Some(format!(
                        "the server `{}` calls {}, but only processes and played nodes can",
                        kind(*asker),
                        request.name()
                    )),
                }
            }
            Effect::Answer(Reply { service, call, value, .. }) if nodes[*service].is_played() => {
                let mut rules =
                    nodes[*service].calls.iter().filter(|rule| rule.source.name == *call).peekable();
                rules.peek()?;
                let is_known = rules.any(|rule| rule.response(&self.rules.scope(*service), value).is_some());
                (!is_known).then(|| {
                    format!(
                        "the rule for `{call}` of `{}` has no response for the answer {value}",
                        kind(*service)
                    )
                })
            }
            Effect::Output { node, output, .. }
                if self.rules.first_for(*node, &nodes[*node].mapped.outputs, output).is_none() =>
            {
                Some(format!("no rule of `{}` maps the output {output}", kind(*node)))
            }
            _ => None,
        }
    }
}
