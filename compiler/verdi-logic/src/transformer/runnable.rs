//! A transformer around any subject, in a form that an engine can run. No proof rests on it: its runs suggest
//! invariants, and confirm counterexamples to induction.
//!
//! The subject does nothing. Its effects are inputs, as in the proof, and a message for it is an output.

use super::any_subject::{AnySubject, Input, NODE};
use super::loops::{Loop, promised_call};
use super::packet_rules::PacketRule;
use super::refinement::SENDS;
use verdi_core::{ColdSort, CtorRole, Op, Value};
use verdi_hir::hir::{
    Code, CtorRef, Event, EventClass, Expr, ExprKind, KindId, Pattern, PatternKind, Program, Stmt, StmtKind,
    Ty, Variant,
};
use verdi_hir::visit::VisitorMut;

/// An [`AnySubject`] for an engine. Its system and its network have the same ids.
pub struct Runnable<'a> {
    /// The original.
    pub any: &'a AnySubject,
    /// The program.
    pub program: Program,
    /// The packets of the subject: a list of their sources, destinations and messages.
    pub lift: Code,
    /// The position of the output that stands for `inner.message`.
    delivery: u32,
}

/// What an input of a [`Runnable`] stands for.
pub enum Happening<'v> {
    /// An input of the transformer itself.
    Own,
    /// The subject is to get this input.
    Input(&'v Value),
    /// This timer of the subject fires.
    Timeout(&'v Value),
    /// The subject has sent a message to a node.
    Send(&'v Value, &'v Value),
    /// The subject has given an output.
    Output,
    /// A loop that delivers messages makes a round.
    Round,
}

/// What a step does to the packets of the subject. Each is a source, a destination and a message.
pub struct PacketChange {
    /// Those in flight before the step.
    pub before: Vec<Value>,
    /// Those in flight after it.
    pub after: Vec<Value>,
    /// The one that it delivers to the subject.
    pub taken: Option<Value>,
    /// The one that the subject has sent.
    pub sent: Option<Value>,
}

/// Something that the subject's network cannot do to a packet.
pub enum Misfit {
    /// It is delivered although it is not in flight.
    NotInFlight(Value),
    /// It is lost.
    Lost(Value),
    /// It is added.
    Added(Value),
    /// It changes its place in its queue.
    Reordered(Value),
}

impl<'a> Runnable<'a> {
    /// Removes the subject from a transformer.
    pub fn new(any: &'a AnySubject) -> Self {
        let mut program = any.program.clone();
        let members = &mut program.systems[any.system].members;
        let node = Ty::Kind(any.system, KindId::from_u32(NODE));
        let value = Ty::Kind(any.system, KindId::from_u32(super::VALUE));

        let delivery = members.outputs.len() as u32;
        members.outputs.push(Variant {
            name: "inner.message".into(),
            role: CtorRole::Plain,
            span: any.packets.body.span,
            fields: vec![("body".into(), value.clone()), ("src".into(), node.clone())],
        });
        let kind = &mut members.kinds[KindId::from_u32(NODE)];
        kind.outputs.push(delivery);
        kind.wraps_subject = false;
        for handler in &mut kind.handlers {
            // The piece that reaches a loop delivers all that this has promised.
            let is_promised = matches!(
                handler.event,
                Event::Input(Pattern { kind: PatternKind::Ctor(CtorRef::Input(tag), _), .. })
                    if any.inputs[tag as usize] == Input::Round { is_promised: true }
            );
            RemoveSubject { delivery: (!is_promised).then_some(delivery) }.visit_code(&mut handler.code);
        }
        for procedure in kind.procs.values_mut() {
            RemoveSubject { delivery: Some(delivery) }.visit_code(&mut procedure.code);
        }

        let mut lift = any.packets.clone();
        packets_to_tuples(&mut lift.body, &Ty::Tuple(vec![node.clone(), node, value]));
        Self { any, program, lift, delivery }
    }

    /// What an input stands for.
    pub fn happening<'v>(&self, input: &'v Value) -> Happening<'v> {
        match (self.any.inputs[input.tag() as usize], input.fields()) {
            (Input::OfSubject, [input]) => Happening::Input(input),
            (Input::Timeout, [timer]) => Happening::Timeout(timer),
            (Input::Effect(SENDS), [sent, ..]) => Happening::Send(&sent.fields()[0], &sent.fields()[1]),
            (Input::Effect(_), _) => Happening::Output,
            (Input::Round { .. }, _) => Happening::Round,
            (Input::Own | Input::OfSubject | Input::Timeout, _) => Happening::Own,
        }
    }

    /// The packet that a node delivers to the subject, if an output of that node stands for one.
    pub fn delivered(&self, node: u32, output: &Value) -> Option<Value> {
        let [body, source] = output.fields() else { return None };
        let packet = vec![source.clone(), Value::Node(node), body.clone()];
        (output.tag() == self.delivery).then(|| Value::tuple(packet))
    }

    /// Why the subject's network cannot follow a step that fires a rule. The proof asks for more, because it
    /// tells equal packets apart.
    pub fn misfit(&self, rule: &str, change: &PacketChange) -> Option<Misfit> {
        let allowed = &self.any.allowed;
        let is_shared = |kind: PacketRule| allowed.packet_rules.contains(&(rule.into(), kind));

        let mut expected = change.before.clone();
        if let Some(taken) = &change.taken {
            let Some(place) = expected.iter().position(|it| it == taken) else {
                return Some(Misfit::NotInFlight(taken.clone()));
            };
            if allowed.has_queues && expected[..place].iter().any(|it| share_queue(it, taken)) {
                return Some(Misfit::Reordered(taken.clone()));
            }
            expected.remove(place);
        }
        expected.extend(change.sent.clone());

        let mut missing = expected.clone();
        let has_copies = allowed.copies || is_shared(PacketRule::Repeat);
        for packet in &change.after {
            match missing.iter().position(|it| it == packet) {
                Some(place) => _ = missing.remove(place),
                None if has_copies && change.before.iter().chain(&change.sent).any(|it| it == packet) => {}
                None => return Some(Misfit::Added(packet.clone())),
            }
        }
        if !allowed.losses && !is_shared(PacketRule::Lose) && !missing.is_empty() {
            return Some(Misfit::Lost(missing.remove(0)));
        }

        // The sort is stable, so it keeps the order within each queue.
        expected.cold_sort_by(|one, other| one.fields()[..2].cmp(&other.fields()[..2]));
        let mut pairs = expected.iter().zip(&change.after).filter(|_| allowed.has_queues);
        pairs.find(|(expected, found)| expected != found).map(|it| Misfit::Reordered(it.1.clone()))
    }
}

/// Lets a `lift` make tuples of this type instead of packets.
fn packets_to_tuples(list: &mut Expr, ty: &Ty) {
    list.ty = Ty::List(Box::new(ty.clone()));
    match &mut list.kind {
        ExprKind::Op(Op::ListConcat, operands) => {
            operands.iter_mut().for_each(|it| packets_to_tuples(it, ty))
        }
        ExprKind::Comprehension(element, _) => {
            if let ExprKind::Make(CtorRef::SubjectPacket, fields) = &mut element.kind {
                element.kind = ExprKind::Tuple(std::mem::take(fields));
                element.ty = ty.clone();
            }
        }
        _ => {}
    }
}

fn share_queue(one: &Value, other: &Value) -> bool {
    one.fields()[..2] == other.fields()[..2]
}

/// Replaces the calls of the subject, and the loops that have become handlers of their own.
struct RemoveSubject {
    /// The output that stands for `inner.message`, if any does.
    delivery: Option<u32>,
}

impl VisitorMut for RemoveSubject {
    fn visit_stmt(&mut self, stmt: &mut Stmt) {
        let nothing = Expr { span: stmt.span, ty: Ty::Tuple(Vec::new()), kind: ExprKind::Tuple(Vec::new()) };
        match &mut stmt.kind {
            StmtKind::For(_, Expr { kind: ExprKind::EffectsField(effects, _), .. }, _) => {
                stmt.kind = StmtKind::Expr(Expr::clone(effects));
            }
            StmtKind::For(_, source, body) if Loop::of(source, body).is_some() => match promised_call(body) {
                Some(call) => {
                    let call = Stmt { span: call.span, kind: StmtKind::Expr(call.clone()) };
                    body.kind = ExprKind::Block(vec![call], None);
                }
                None => stmt.kind = StmtKind::Expr(source.clone()),
            },
            StmtKind::Output(..) => stmt.kind = StmtKind::Expr(nothing),
            _ => {}
        }
        self.walk_stmt(stmt);
    }

    fn visit_expr(&mut self, expr: &mut Expr) {
        self.walk_expr(expr);
        let ExprKind::InnerHandler(class, args) = &mut expr.kind else { return };

        let span = expr.span;
        let mut statements = Vec::new();
        if let (EventClass::Message, Some(delivery)) = (*class, self.delivery) {
            let kind = ExprKind::Make(CtorRef::Output(delivery), std::mem::take(args));
            statements.push(Stmt { span, kind: StmtKind::Output(Expr { span, ty: Ty::Output, kind }, None) });
        }
        let effects = Expr { span, ty: Ty::Bool, kind: ExprKind::Bool(true) };
        expr.kind = ExprKind::Block(statements, Some(Box::new(effects)));
    }
}
