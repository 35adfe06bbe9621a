//! Requests and answers, and the waits that they belong to.

use smol_str::SmolStr;
use verdi_syntax::ast::{Arg, Event, Expr, ExprKind, Handler, NodeItem, VariantDecl};

use super::constructors::{is_capital, is_name};
use super::evaluator::{Evaluator, Frame};
use super::system::System;
use super::time::{age, with_age};
use super::value::{ConstructorType, Data, Outcome, Stop, Value, unsupported};
use super::waits::{Answers, End};
use super::world::{World, add_packet};

/// The last field of a request or answer that belongs to a wait. It has the number of the wait.
const WAIT: &str = "#wait";

fn message(
    ty: ConstructorType,
    name: &SmolStr,
    mut fields: Vec<(SmolStr, Value)>,
    wait: Option<usize>,
) -> Value {
    fields.extend(wait.map(|number| (WAIT.into(), Value::Int(number as i64))));
    Value::Data(Box::new(Data { ty, rank: 0, name: name.clone(), fields }))
}

/// The number of the wait that a message belongs to.
pub(super) fn wait_of(body: &Value) -> Option<usize> {
    Some(body.field(WAIT)?.as_int().ok()? as usize)
}

impl<'a> Evaluator<'a> {
    /// Evaluates `await quorum of call within …`.
    pub(super) fn awaited(
        &mut self,
        quorum: Option<&'a Expr>,
        call: &'a Expr,
        within: Option<&'a Expr>,
    ) -> Outcome {
        let (callee, args) = match &call.kind {
            ExprKind::Call(callee, args) => (&**callee, args.as_slice()),
            _ => (call, &[][..]),
        };
        let (nodes, name) = match &callee.kind {
            ExprKind::Field(nodes, name) if is_capital(&name.text) => (nodes, &name.text),
            _ => return self.value(call),
        };
        let answers = self.asked(quorum, nodes)?;
        let fields = self.request_fields(answers.open.first().copied(), name, args)?;
        let deadline = within.map(|e| self.deadline_after(e, None)).transpose()?;
        let request =
            message(ConstructorType::Request, name, fields, (answers.needed > 0).then_some(self.waits_made));
        self.effects.sends.extend(answers.open.iter().map(|node| (request.clone(), *node)));
        let received = match answers.needed > 0 {
            true => self.wait(deadline.map(|it| (End::Within, it)), Some(answers))?,
            false => Some(answers.received),
        };
        let value = received.and_then(|all| match quorum {
            Some(_) => Some(Value::Map(all)),
            None => all.into_values().next(),
        });
        if within.is_some() {
            Ok(Value::option(value))
        } else {
            value.map_or_else(|| unsupported("no answer"), Ok)
        }
    }

    /// Who is asked, and how many answers are needed.
    fn asked(&mut self, quorum: Option<&'a Expr>, nodes: &'a Expr) -> Outcome<Answers> {
        let is_word = |e: &Expr| is_name(e, "majority") || is_name(e, "all");
        let count = match quorum.map(|e| (e, self.value(e))) {
            // The word is not the name of a value.
            Some((e, Err(Stop::Unsupported(_)))) if is_word(e) => None,
            Some((_, count)) => Some(count?.as_int()?),
            None => Some(1),
        };
        let nodes = self.value(nodes)?;
        let nodes = if quorum.is_some() { nodes.elements()? } else { vec![nodes] };
        let open = nodes.iter().map(Value::as_node).collect::<Outcome<std::collections::BTreeSet<_>>>()?;
        let all = open.len() as i64;
        let needed =
            count.unwrap_or(if quorum.is_some_and(|e| is_name(e, "all")) { all } else { all / 2 + 1 });
        Ok(Answers { open, received: Default::default(), needed })
    }

    /// Evaluates the arguments of a call in the order in which they are written. Without a node to ask, nothing needs their values.
    fn request_fields(
        &mut self,
        peer: Option<usize>,
        name: &str,
        args: &'a [Arg],
    ) -> Outcome<Vec<(SmolStr, Value)>> {
        let declared =
            peer.and_then(|peer| self.system.call(peer, name)).map_or(&[][..], |call| &call.fields);
        let mut fields = Vec::new();
        for (at, arg) in args.iter().enumerate() {
            let field = match &arg.label {
                Some(label) => declared.iter().find(|field| field.name.text == label.text),
                None => declared.get(at),
            };
            let types = self.types_in_frame(Frame { node: peer, ..self.frame }, field.map(|field| &field.ty));
            let value = self.value_as(&arg.value, &types)?;
            fields.extend(field.map(|field| (field.name.text.clone(), value)));
        }
        fields.sort();
        Ok(fields)
    }

    /// Whether a message is a request of this call. If it is, its fields are in scope.
    pub(super) fn is_request(&mut self, call: &VariantDecl, body: &Value) -> bool {
        let Value::Data(data) = body else { return false };
        self.locals.extend(data.fields.iter().filter(|(label, _)| label != WAIT).cloned());
        data.ty == ConstructorType::Request && data.name == call.name.text
    }

    /// Runs the body of `on call`, and sends its value if the asker still waits.
    pub(super) fn answer(&mut self, handler: &'a Handler, asker: usize) -> Outcome<()> {
        let Event::Call { call, result, .. } = &handler.event else { return unsupported("another handler") };
        let types = self.types_in_frame(self.frame, result.as_ref());
        let value = match result {
            Some(_) => self.block(&handler.body, &types),
            None => self.run(&handler.body).map(|()| Value::unit()),
        };
        let value = match value {
            Err(Stop::Return(value)) => value,
            other => other?,
        };
        if let Some(wait) = self.run.as_ref().and_then(|run| run.serves) {
            let fields = vec![("value".into(), value)];
            self.effects
                .sends
                .push((message(ConstructorType::Answer, &call.name.text, fields, Some(wait)), asker));
        }
        Ok(())
    }

    /// Gives an answer to its wait, which ends if it has enough.
    pub(super) fn take_answer(&mut self, node: usize, src: usize, body: &Value) -> Outcome<()> {
        let mut waits = self.world.nodes[node].waits.iter_mut().enumerate();
        let Some((at, wait)) = waits.find(|(_, wait)| Some(wait.number) == wait_of(body)) else {
            return Ok(());
        };
        let (Some(answers), Some(value)) = (&mut wait.answers, body.field("value")) else { return Ok(()) };
        if answers.open.remove(&src) {
            answers.received.insert(Value::Node(src), value.clone());
        }
        if (answers.received.len() as i64) < answers.needed {
            return Ok(());
        }
        let received = answers.received.clone();
        self.go_on(node, at, Some(received))
    }
}

impl<'a> System<'a> {
    /// The call of a node with this name.
    fn call(&self, node: usize, name: &str) -> Option<&'a VariantDecl> {
        self.declaration(self.nodes[node].home, node)?.items.iter().find_map(|item| match item {
            NodeItem::Handler(Handler { event: Event::Call { call, .. }, .. }) if call.name.text == name => {
                Some(call)
            }
            _ => None,
        })
    }

    /// Ends a step: answers that nobody waits for leave the network, and such requests no longer belong to a wait. The waits are sorted
    /// and numbered from 0, so that calls in an endless loop have finitely many worlds.
    pub(super) fn forget_ended_waits(&self, world: &mut World) -> Outcome<()> {
        let is_of_call =
            |ty: &ConstructorType| matches!(ty, ConstructorType::Request | ConstructorType::Answer);
        if world.vars.values().any(|var| var.constructor_types().iter().any(is_of_call)) {
            return unsupported("a network that keeps requests in its variables");
        }
        world.nodes.iter_mut().for_each(|node| node.waits.sort());
        let before: Vec<_> = world.nodes.iter().flat_map(|node| node.waits.iter().cloned()).collect();
        // The new number of a wait that still waits for a peer.
        let renumbered = |number: Option<usize>, peer: usize| {
            before.iter().position(|wait| {
                Some(wait.number) == number && wait.answers.iter().any(|it| it.open.contains(&peer))
            })
        };
        let waits = world
            .nodes
            .iter_mut()
            .enumerate()
            .flat_map(|(at, node)| node.waits.iter_mut().map(move |wait| (at, wait)));
        for (number, (node, wait)) in waits.enumerate() {
            (wait.number, wait.serves) = (number, renumbered(wait.serves, node));
        }
        for mut packet in std::mem::take(&mut world.packets) {
            if let (Some(Value::Node(src)), Some(Value::Node(dst)), Some(body @ Value::Data(data))) =
                (packet.field("src"), packet.field("dst"), packet.field("body"))
                && is_of_call(&data.ty)
            {
                let is_answer = data.ty == ConstructorType::Answer;
                let wait = renumbered(wait_of(body), if is_answer { *src } else { *dst });
                if is_answer && wait.is_none() {
                    continue;
                }
                let fields = data.fields.iter().filter(|(label, _)| label != WAIT).cloned().collect();
                let body = message(data.ty.clone(), &data.name, fields, wait);
                packet = with_age(Value::packet(*src, *dst, body), age(&packet));
            }
            add_packet(self.network.packets(), &mut world.packets, packet);
        }
        Ok(())
    }
}
