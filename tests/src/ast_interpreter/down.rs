//! `on down` and `is_down`.

use verdi_syntax::ast::{Event, Handler, NodeItem, SystemItem, Type, TypeKind};

use super::evaluator::Evaluator;
use super::steps::NodeEvent;
use super::system::System;
use super::value::{ConstructorType, Outcome, Stop, Value, unsupported};

/// The field that a request to a watcher gets when its sender crashes.
const DEAD: &str = "#dead";

/// The process that has sent the request which a handler serves.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Sender {
    node: usize,
    is_dead: bool,
}

impl<'a> System<'a> {
    fn handlers(&self, node: usize) -> impl Iterator<Item = &'a Handler> {
        let items = self.declaration(self.nodes[node].home, node).map_or(&[][..], |decl| &decl.items);
        items
            .iter()
            .filter_map(|item| if let NodeItem::Handler(handler) = item { Some(handler) } else { None })
    }

    /// Whether a handler of `watcher` is for the crashes of `caller`. Without types, the text of the caller
    /// says which calls it makes.
    pub(super) fn is_for(&self, handler: &Handler, watcher: usize, caller: usize) -> bool {
        let Event::Down { caller: binder, calls } = &handler.event else { return false };
        let has_kind = binder.ty.as_ref().is_none_or(|ty| names_kind(ty, self.nodes[caller].kind));
        let text =
            self.declaration(self.nodes[caller].home, caller).map_or("", |decl| self.program.text(decl.span));

        let mut declared = self.handlers(watcher).filter_map(|handler| match &handler.event {
            Event::Call { call, .. } => Some(&call.name.text),
            _ => None,
        });
        let is_listed = |name: &str| calls.is_empty() || calls.iter().any(|call| call.text == name);
        has_kind && declared.any(|name| is_listed(name) && places_of(text, name).next().is_some())
    }

    pub(super) fn keeps_waits(&self, node: usize) -> bool {
        let items = self.declaration(self.nodes[node].home, node).map_or(&[][..], |decl| &decl.items);
        items.iter().any(|item| matches!(item, NodeItem::Fn(decl) if decl.name.text == "_keeps_waits"))
    }

    fn watches(&self, watcher: usize, caller: usize) -> bool {
        self.handlers(watcher).any(|handler| self.is_for(handler, watcher, caller))
    }

    /// Whether some line of the system makes a call with `within`, or without waiting for all answers.
    pub(super) fn has_timeout(&self, node: usize, call: &str) -> bool {
        self.layers[self.nodes[node].home].items.iter().any(|item| {
            let SystemItem::Node(decl) = item else { return false };
            let is_impatient = |(before, after): (&str, &str)| {
                let own = after.split("await").next().unwrap_or_default();
                let quorum = before.rsplit("await").next().unwrap_or_default();
                own.contains(" within ") || quorum.contains(" of ") && !quorum.starts_with(" all ")
            };
            self.program.text(decl.span).lines().any(|line| places_of(line, call).any(is_impatient))
        })
    }
}

fn names_kind(ty: &Type, kind: &str) -> bool {
    matches!(&ty.kind, TypeKind::Named(name, _) if name.text == kind || name.text == "Node")
}

/// The text before and after each `.Name`.
fn places_of<'t>(text: &'t str, name: &'t str) -> impl Iterator<Item = (&'t str, &'t str)> {
    text.match_indices('.').filter_map(move |(at, _)| {
        let after = text[at + 1..].strip_prefix(name)?;
        (!after.starts_with(char::is_alphanumeric)).then_some((&text[..at], after))
    })
}

impl Evaluator<'_> {
    /// Tells the watchers of a node that it has crashed, and marks its requests to them.
    pub(super) fn report_crash(&mut self, node: usize) -> Outcome<()> {
        let all = 0..self.world.nodes.len();
        // A network without variables cannot keep a node down.
        self.world.nodes[node].is_halted =
            !self.world.vars.is_empty() && all.clone().any(|caller| self.system.watches(node, caller));

        for watcher in all.filter(|watcher| self.system.watches(*watcher, node)) {
            if self.system.layers.len() > 1 {
                return unsupported("a transformer of a system that waits");
            }
            let state = &mut self.world.nodes[watcher];
            if watcher != node {
                state.crashed_callers.entry(node).or_insert(0);
            }
            for sender in state.waits.iter_mut().flat_map(|wait| &mut wait.sender) {
                sender.is_dead |= sender.node == node;
            }
            self.world.packets.iter_mut().for_each(|packet| mark(packet, node, watcher));
        }
        Ok(())
    }

    /// The sender of a request that arrives. That of a new process has to wait for `on down`.
    pub(super) fn admit(&mut self, node: usize, src: usize, body: &Value) -> Outcome<Option<Sender>> {
        let is_request = matches!(body, Value::Data(data) if data.ty == ConstructorType::Request);
        let sender = Sender { node: src, is_dead: body.field(DEAD).is_some() };
        let state = &self.world.nodes[node];
        if is_request && !sender.is_dead && state.crashed_callers.contains_key(&src) {
            return if state.is_halted {
                unsupported("a node that runs after a crash")
            } else {
                Err(Stop::Disabled)
            };
        }

        self.world.nodes[node].is_halted &= !is_request;
        Ok((is_request && self.system.watches(node, src)).then_some(sender))
    }

    /// A step of the rule `down`.
    pub(super) fn notice_a_crash(&mut self, node: usize) -> Outcome<()> {
        let pending = Vec::from_iter(self.world.nodes[node].crashed_callers.clone());
        let (caller, age) = *self.picks.one_of(&pending).ok_or(Stop::Disabled)?;
        self.is_urgent |= self.system.clocks.is_some_and(|clocks| clocks.delay == Some(age));
        self.world.nodes[node].crashed_callers.remove(&caller);
        self.handle(node, &NodeEvent::Down(caller))
    }

    /// It is recorded like a choice, so that a segment which runs again gets the same value.
    pub(super) fn is_down(&mut self, node: usize) -> Outcome {
        let sender = self.run.as_ref().and_then(|run| run.sender);
        let is_down = sender
            .is_some_and(|it| it.is_dead && !self.world.nodes[node].crashed_callers.contains_key(&it.node));
        self.choose(&[Value::Bool(is_down)])
    }
}

/// Adds [`DEAD`] to a packet, if it is a request between these nodes.
fn mark(packet: &mut Value, src: usize, dst: usize) {
    let is_between =
        packet.field("src") == Some(&Value::Node(src)) && packet.field("dst") == Some(&Value::Node(dst));
    let Value::Data(packet) = packet else { return };
    for (_, part) in packet.fields.iter_mut().filter(|_| is_between) {
        if let Value::Data(body) = part
            && body.ty == ConstructorType::Request
            && body.fields.iter().all(|(label, _)| label != DEAD)
        {
            body.fields.insert(0, (DEAD.into(), Value::Bool(true)));
        }
    }
}
