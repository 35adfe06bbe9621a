//! Events at nodes and the handlers that they run, initial worlds, and monitors.

use smol_str::SmolStr;
use verdi_syntax::ast::{
    Arg, Binder, Durability, Event, Handler, MonitorDecl, MonitorEvent, NetworkItem, NodeItem, Schedule,
    StmtKind,
};

use super::calls::wait_of;
use super::constructors::constructor_name;
use super::evaluator::{Access, Effects, Evaluator, Frame, Namespace};
use super::system::System;
use super::value::{ConstructorType, Outcome, Stop, Value, fault, unsupported};
use super::waits::{End, Run, UNDECLARED};
use super::world::{NodeState, World, add_packet, event};
use crate::oracle::picks::Picks;

/// An event at a node.
#[derive(Clone, Debug)]
pub(super) enum NodeEvent {
    Start,
    Reboot,
    /// An input with its caller.
    Input(Value, usize),
    /// A message with its source.
    Message(Value, usize),
    /// The layer and name of a timer.
    Timeout(usize, SmolStr),
    /// A caller that has crashed.
    Down(usize),
    /// A proc that is spawned, its arguments, and the caller of the handler that spawns it.
    Thread(SmolStr, Vec<Value>, Option<usize>),
}

impl<'a> Evaluator<'a> {
    // ---- handlers ----

    /// Runs the first handler of a layer that accepts an event.
    pub(super) fn dispatch(&mut self, layer: usize, node: usize, node_event: &NodeEvent) -> Outcome<Effects> {
        let Some(decl) = self.system.declaration(layer, node) else {
            return unsupported("a node without a declaration");
        };
        let caller = match node_event {
            NodeEvent::Input(_, caller) => Some(*caller),
            NodeEvent::Thread(_, _, caller) => *caller,
            _ => None,
        };
        let frame =
            Frame { namespace: Namespace::Layer(layer), access: Access::Node, node: Some(node), caller };
        let before = std::mem::take(&mut self.effects);
        let result = self.in_frame(frame, Vec::new(), |evaluator| {
            if let NodeEvent::Thread(proc, args, _) = node_event {
                return evaluator.run_thread(proc, args);
            }
            for item in &decl.items {
                let NodeItem::Handler(handler) = item else { continue };
                if evaluator.accepts(handler, node_event)? {
                    match (&handler.event, node_event) {
                        (Event::Call { .. }, NodeEvent::Message(_, src)) => {
                            evaluator.answer(handler, *src)?
                        }
                        _ => evaluator.run(&handler.body)?,
                    }
                    return Ok(Value::unit());
                }
                evaluator.locals.clear();
            }
            match node_event {
                NodeEvent::Message(Value::Data(data), _) if data.ty == ConstructorType::Request => {
                    Err(Stop::Disabled)
                }
                _ => Ok(Value::unit()),
            }
        });
        let effects = std::mem::replace(&mut self.effects, before);
        match result {
            Ok(_) | Err(Stop::Waits) => Ok(effects),
            Err(other) => Err(other),
        }
    }

    fn accepts(&mut self, handler: &'a Handler, node_event: &NodeEvent) -> Outcome<bool> {
        let layer = self.layer();
        let fits = match (&handler.event, node_event) {
            (Event::Start(_), NodeEvent::Start) | (Event::Reboot(_), NodeEvent::Reboot) => true,
            (Event::Input { pattern, from }, NodeEvent::Input(input, caller)) => {
                let [_, own, _] = self.system.events_of(layer);
                let names_own = constructor_name(pattern)
                    .is_some_and(|name| own.iter().any(|input| input.name.text == name));
                let is_own = matches!(input, Value::Data(data) if data.ty == ConstructorType::Input(layer));
                let is_innermost = layer + 1 == self.system.layers.len();
                self.bind(from.as_ref(), Value::Caller(*caller));
                (is_own == names_own || is_innermost) && self.matches(pattern, input)
            }
            (Event::Message { pattern, from }, NodeEvent::Message(message, src)) => {
                let kind = from.as_ref().and_then(|from| from.ty.as_ref());
                let from_there = kind.is_none_or(|kind| self.is_of_kind(*src, kind));
                self.bind(from.as_ref(), Value::Node(*src));
                let is_of_call = matches!(message, Value::Data(data) if data.ty == ConstructorType::Request);
                from_there && !is_of_call && self.matches(pattern, message)
            }
            (Event::Call { call, from, .. }, NodeEvent::Message(message, src)) => {
                self.bind(from.as_ref(), Value::Node(*src));
                self.is_request(call, message)
            }
            (Event::Down { caller, .. }, NodeEvent::Down(crashed)) => {
                self.bind(Some(caller), Value::Node(*crashed));
                self.frame.node.is_some_and(|node| self.system.is_for(handler, node, *crashed))
            }
            (Event::Timeout { inner: false, timer }, NodeEvent::Timeout(home, name)) => {
                *home == layer && *name == timer.text
            }
            (Event::Timeout { inner: true, timer }, NodeEvent::Timeout(home, name)) => {
                self.locals.push((timer.text.clone(), Value::Timer(*home, name.clone())));
                *home > layer
            }
            _ => false,
        };
        Ok(fits && handler.guard.as_ref().map_or(Ok(true), |guard| self.test(guard))?)
    }

    fn bind(&mut self, binder: Option<&Binder>, value: Value) {
        self.locals.extend(binder.map(|binder| (binder.name.text.clone(), value)));
    }

    /// Evaluates `inner.start()`, `inner.input(…)` and so on: runs a handler of the wrapped node and returns its effects.
    pub(super) fn inner(&mut self, name: &str, args: &'a [Arg]) -> Outcome {
        let values: Vec<Value> = args.iter().map(|arg| self.value(&arg.value)).collect::<Outcome<_>>()?;
        let node_event = match (name, values.as_slice()) {
            ("start", []) => NodeEvent::Start,
            ("reboot", []) => NodeEvent::Reboot,
            ("input", [input, caller]) => NodeEvent::Input(input.clone(), caller.as_caller()?),
            ("message", [message, src]) => NodeEvent::Message(message.clone(), src.as_node()?),
            ("timeout", [Value::Timer(layer, name)]) => NodeEvent::Timeout(*layer, name.clone()),
            _ => return unsupported(format!("inner.{name}")),
        };
        let Some(node) = self.frame.node else { return unsupported("`inner` outside of a node") };
        let effects = self.dispatch(self.layer() + 1, node, &node_event)?;
        let sends = effects.sends.into_iter().map(|(body, to)| Value::Tuple(vec![body, Value::Node(to)]));
        let outputs = effects.outputs.into_iter().map(|(body, to)| {
            let to = Value::option(to.map(Value::Caller));
            Value::builtin("S.Output", (0, "Output"), vec![("body", body), ("to", to)])
        });
        let fields =
            vec![("sends", Value::List(sends.collect())), ("outputs", Value::List(outputs.collect()))];
        Ok(Value::builtin("S.Effects", (0, "Effects"), fields))
    }

    /// Records an output. Without a caller, it goes to the one that the wrapped node stated, or to the caller of the current
    /// input.
    pub(super) fn output(&mut self, body: Value, to: Option<usize>) -> Outcome<()> {
        let of_inner = match &body {
            Value::Data(data) if data.ty == ConstructorType::Type("S.Output".into()) => {
                let to = match body.field("to") {
                    Some(Value::Data(option)) => {
                        option.fields.first().map(|(_, to)| to.as_caller()).transpose()?
                    }
                    _ => None,
                };
                body.field("body").cloned().map(|body| (body, to))
            }
            _ => None,
        };
        let (body, inner_to) = of_inner.unwrap_or((body, None));
        self.effects.outputs.push((body, to.or(inner_to).or(self.frame.caller)));
        Ok(())
    }

    // ---- events of rules ----

    /// Lets an event happen at a node.
    pub(super) fn handle(&mut self, node: usize, node_event: &NodeEvent) -> Outcome<()> {
        let serves = match node_event {
            NodeEvent::Message(body @ Value::Data(data), src) if data.ty == ConstructorType::Answer => {
                return self.take_answer(node, *src, body);
            }
            NodeEvent::Timeout(UNDECLARED, name) => {
                return self.end_a_wait(node, if name == "within" { End::Within } else { End::Sleep });
            }
            NodeEvent::Message(body, _) => wait_of(body),
            _ => None,
        };

        let mut run = Run::new(node, &self.world.nodes[node], node_event.clone(), serves);
        if let NodeEvent::Message(body, src) = node_event {
            run.sender = self.admit(node, *src, body)?;
        }
        self.run_handler(node, node_event, run)
    }

    /// Runs the handlers for an event up to a new wait, and puts their messages in flight.
    pub(super) fn run_handler(&mut self, node: usize, node_event: &NodeEvent, run: Run) -> Outcome<()> {
        self.run = Some(run);
        let effects = self.dispatch(0, node, node_event);
        self.run = None;
        let effects = effects?;
        let kind = self.system.network.packets();
        for (body, to) in effects.sends {
            add_packet(kind, &mut self.world.packets, Value::packet(node, to, body));
        }
        let outputs = effects.outputs.into_iter().map(|(body, to)| event(body, node, to.unwrap_or(0)));
        self.events.extend(outputs);
        Ok(())
    }

    pub(super) fn event(&mut self, stmt: &'a StmtKind) -> Outcome<()> {
        match stmt {
            StmtKind::FireInput(input, at) => {
                let (input, node) = (self.value(input)?, self.value(at)?.as_node()?);
                let Value::Tuple(parts) = input else { return unsupported("an input without a caller") };
                self.take_input(node, parts[1].clone(), parts[0].as_caller()?)
            }
            StmtKind::FireDeliver(packet) => {
                let packet = self.value(packet)?;
                self.is_urgent |= self.system.clocks.is_some_and(|clocks| clocks.is_oldest(&packet));
                match (packet.field("src"), packet.field("dst"), packet.field("body")) {
                    (Some(src), Some(dst), Some(body)) => {
                        self.handle(dst.as_node()?, &NodeEvent::Message(body.clone(), src.as_node()?))
                    }
                    _ => unsupported("a packet of another form"),
                }
            }
            StmtKind::FireTimeout(timer, at) => {
                let (timer, node) = (self.value(timer)?, self.value(at)?.as_node()?);
                let Value::Timer(layer, name) = timer else { return unsupported("a timer of another form") };
                let timer = (layer, name.clone());
                if let Some(deadline) = self.world.nodes[node].timers.remove(&timer)
                    && !self.is_unfair(node, &timer)
                {
                    self.meet(node, deadline);
                }
                if self.periodic_timers(node).contains(&timer) {
                    self.arm(node, [timer])?;
                }
                self.handle(node, &NodeEvent::Timeout(layer, name))
            }
            StmtKind::FireCrash(at) => {
                let node = self.value(at)?.as_node()?;
                if self.system.keeps_waits(node) && !self.world.nodes[node].waits.is_empty() {
                    return unsupported("waits that survive a crash");
                }
                self.world.nodes[node].timers.clear();
                self.world.nodes[node].waits.clear();
                self.report_crash(node)?;
                inevitable(self.initialise(node, |field| field.durability == Durability::Volatile))
            }
            StmtKind::FireReboot(at) => {
                let node = self.value(at)?.as_node()?;
                self.world.nodes[node].is_halted = false;
                let System { program, clocks, .. } = self.system;
                inevitable(self.initialise(node, |field| {
                    let reads_clock = verdi_syntax::names(program.text(field.span)).any(|name| name == "now");
                    field.durability == Durability::Volatile && clocks.is_some() && reads_clock
                }))?;
                self.arm(node, self.periodic_timers(node))?;
                inevitable(self.handle(node, &NodeEvent::Reboot))
            }
            _ => unsupported("another event"),
        }
    }

    /// Records an input and runs the handlers for it.
    pub(super) fn take_input(&mut self, node: usize, input: Value, caller: usize) -> Outcome<()> {
        self.events.push(event(input.clone(), node, caller));
        self.handle(node, &NodeEvent::Input(input, caller))
    }

    fn periodic_timers(&self, node: usize) -> Vec<(usize, SmolStr)> {
        let layers = 0..=self.system.nodes[node].home;
        let decls = layers.filter_map(|layer| Some((layer, self.system.declaration(layer, node)?)));
        let timers = decls.flat_map(|(layer, decl)| decl.items.iter().map(move |item| (layer, item)));
        timers
            .filter_map(|(layer, item)| match item {
                NodeItem::Timer(timer) if matches!(timer.schedule, Schedule::Every(_)) => {
                    Some((layer, timer.name.text.clone()))
                }
                _ => None,
            })
            .collect()
    }

    // ---- monitors ----

    /// Runs the first handler of a monitor that matches an event, or a step if there is no event.
    fn notify(&mut self, decl: &'a MonitorDecl, event: Option<&Value>) -> Outcome<()> {
        for handler in &decl.handlers {
            let taken = self.scoped(|evaluator| {
                let fits = match (&handler.event, event) {
                    (MonitorEvent::Step(_), None) => true,
                    (MonitorEvent::Input(pattern, at), Some(event)) => {
                        event.field("from").is_some() && evaluator.matches_event(pattern, at.as_ref(), event)
                    }
                    (MonitorEvent::Output(pattern, at), Some(event)) => {
                        event.field("to").is_some() && evaluator.matches_event(pattern, at.as_ref(), event)
                    }
                    _ => false,
                };
                let fits = fits && handler.guard.as_ref().map_or(Ok(true), |guard| evaluator.test(guard))?;
                if fits {
                    let (frame, locals) = (evaluator.frame, evaluator.locals.clone());
                    evaluator.in_frame(frame, locals, |evaluator| {
                        evaluator.run(&handler.body).map(|()| Value::unit())
                    })?;
                }
                Ok(fits)
            })?;
            if taken {
                break;
            }
        }
        Ok(())
    }

    fn matches_event(
        &mut self,
        pattern: &verdi_syntax::ast::Pattern,
        at: Option<&Binder>,
        event: &Value,
    ) -> bool {
        let (Some(Value::Node(node)), Some(body)) = (event.field("at"), event.field("body")) else {
            return false;
        };
        let kind = at.and_then(|at| at.ty.as_ref());
        let there = kind.is_none_or(|kind| self.is_of_kind(*node, kind));
        self.bind(at, Value::Node(*node));
        there && self.matches(pattern, body)
    }
}

impl System<'_> {
    /// The initial worlds, after all `on start` handlers: one for each way in which the nodes can choose.
    pub(super) fn first_worlds(&self) -> Vec<Outcome<World>> {
        let states = self.nodes.iter().map(|node| NodeState {
            layers: vec![Default::default(); node.home + 1],
            ..NodeState::default()
        });
        let world = World { nodes: states.collect(), ..World::default() };
        Picks::all(|picks| {
            let mut evaluator = Evaluator {
                picks,
                ..Evaluator::new(self, world.clone(), Namespace::File(0), Access::Nothing)
            };
            let first = inevitable(self.start(&mut evaluator));
            (evaluator.picks, first)
        })
    }

    fn start<'s>(&'s self, evaluator: &mut Evaluator<'s>) -> Outcome<World> {
        for (at, item) in self.network.items() {
            if let NetworkItem::Var(var) = item
                && let Some(init) = &var.init
            {
                let frame = Frame {
                    namespace: Namespace::Network(at),
                    access: Access::Rule,
                    node: None,
                    caller: None,
                };
                let value = evaluator.in_frame(frame, Vec::new(), |evaluator| evaluator.value(init))?;
                evaluator.world.vars.insert(var.name.text.clone(), value);
            }
        }
        evaluator.set_clocks()?;
        for node in 0..self.nodes.len() {
            evaluator.initialise(node, |_| true)?;
            evaluator.arm(node, evaluator.periodic_timers(node))?;
        }
        for node in 0..self.nodes.len() {
            evaluator.handle(node, &NodeEvent::Start)?;
        }
        for (layer, decl) in &self.monitors {
            evaluator.frame.namespace = Namespace::Layer(*layer);
            let known = unless_faulted(evaluator.initial_monitor_state(decl))?;
            evaluator.world.monitors.push(known);
        }
        self.observe(std::mem::take(&mut evaluator.world), &evaluator.events, false)
    }

    /// Updates the waits, histories and monitors of a world after a step.
    pub(super) fn observe(&self, mut world: World, events: &[Value], is_step: bool) -> Outcome<World> {
        self.forget_ended_waits(&mut world)?;
        if self.records_trace {
            world.trace.extend(events.iter().cloned());
        }
        self.record_operations(&mut world, events);
        for (at, (layer, decl)) in self.monitors.iter().enumerate() {
            if world.monitors[at].is_none() {
                continue;
            }
            let lifted = self.lifted(&world, *layer)?;
            let mut evaluator = Evaluator::new(self, lifted, Namespace::Layer(*layer), Access::Monitor(at));
            let of_layer = events.iter().filter(|event| super::world::is_within(event, *layer));
            let mut notices = of_layer.map(Some).chain(is_step.then_some(None));
            let result = notices.try_for_each(|event| evaluator.notify(decl, event));
            world.monitors[at] = unless_faulted(result)?.and_then(|()| evaluator.world.monitors[at].take());
        }
        Ok(world)
    }
}

/// The result of an event that cannot be put off. It faults if it has nothing to choose from.
fn inevitable<T>(result: Outcome<T>) -> Outcome<T> {
    match result {
        Err(Stop::Disabled) => fault("nothing to choose from"),
        other => other,
    }
}

/// The result, or `None` after a fault.
fn unless_faulted<T>(result: Outcome<T>) -> Outcome<Option<T>> {
    match result {
        Ok(known) => Ok(Some(known)),
        Err(Stop::Fault(_)) => Ok(None),
        Err(other) => Err(other),
    }
}
