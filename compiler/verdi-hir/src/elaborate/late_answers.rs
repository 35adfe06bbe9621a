//! Hides late answers from the subject's properties.
//!
//! In a check of the subject alone, an answer leaves the network when nobody waits for it any more. Under a
//! transformer, tickets are [numbered](crate::Tickets::Numbered), and the answer stays in flight. Properties
//! must not see that difference. A refinement does see late answers, because its subject is numbered too.

use super::{Elaboration, GeneratedFn, Origin};
use crate::build::{and, boolean, ctor_pattern, either, fresh, get, op, wildcard};
use crate::hir::{
    Arm, Clauses, Code, CtorRef, Expr, ExprKind, FnId, Local, LocalId, Members, Pattern, Span, Ty, TypeDef,
    Variant, WaitPlace, Written,
};
use cranelift_entity::PrimaryMap;
use verdi_core::Op;

impl Elaboration<'_> {
    /// What `packets` becomes in the code of the subject.
    pub(super) fn subject_packets(&mut self, span: Span) -> ExprKind {
        let lifted = self.call(GeneratedFn::LiftedPackets, Vec::new());
        if self.subject.written.as_ref().is_none_or(|written| written.members.calls.is_empty()) {
            return lifted;
        }

        let ty = self.ty(Origin::Subject, &packet_list());
        self.call(GeneratedFn::WithoutLateAnswers, vec![Expr { span, ty, kind: lifted }])
    }

    /// See [`GeneratedFn::WithoutLateAnswers`].
    pub(super) fn add_without_late_answers(&mut self) -> FnId {
        let Some(written) = self.subject.written.as_deref() else { unreachable!("the subject has calls") };
        let span = self.transformer.span;
        let filter = AnswerFilter {
            span,
            members: &self.subject.members,
            written,
            wait_def: &self.program.types[written.wait],
            locals: PrimaryMap::new(),
        };

        let mut code = filter.into_code();
        self.world_code(Origin::Subject, &mut code);
        let result = self.ty(Origin::Subject, &packet_list());
        self.add_fn("without late answers", span, result, true, code)
    }
}

fn packet_list() -> Ty {
    Ty::List(Box::new(Ty::Packet))
}

/// Writes the filter as code of the subject.
struct AnswerFilter<'p> {
    span: Span,
    members: &'p Members,
    written: &'p Written,
    /// The type with a constructor for each place.
    wait_def: &'p TypeDef,
    locals: PrimaryMap<LocalId, Local>,
}

impl AnswerFilter<'_> {
    /// `fn(all) = [packet for packet in all if …]`.
    fn into_code(mut self) -> Code {
        let span = self.span;
        let all = fresh(&mut self.locals, "", span, packet_list()).0;
        let params = self.locals.keys().collect();
        let (packet, binds) = fresh(&mut self.locals, "", span, Ty::Packet);

        let mut arms = Vec::new();
        for call in 0..self.written.members.calls.len() as u32 {
            let tag = self.members.first_request() + 2 * call + 1;
            let answer = &self.members.messages[tag as usize];
            let (ticket, fields) = self.bind_field(answer, answer.fields.len() - 1);
            let pattern = ctor_pattern(span, Ty::Message, CtorRef::Message(tag), fields);
            arms.push(Arm { pattern, body: self.is_awaited(&packet, call, &ticket) });
        }
        let is_kept = match_or_true(get(&packet, CtorRef::Packet, 2, Ty::Message), arms);

        let clauses = Clauses { binders: vec![(binds, all)], filter: Some(Box::new(is_kept)) };
        let kind = ExprKind::Comprehension(Box::new(packet), clauses);
        Code { params, locals: self.locals, body: Expr { span, ty: packet_list(), kind } }
    }

    /// Whether the destination of an answer to `call` still waits for it.
    fn is_awaited(&mut self, packet: &Expr, call: u32, ticket: &Expr) -> Expr {
        let Self { span, members, written, .. } = *self;
        let [peer, asker] = [0, 1].map(|field| get(packet, CtorRef::Packet, field, Ty::Node));

        let mut is_awaited = boolean(span, false);
        for (id, kind) in &members.kinds {
            let Some(field) = kind.waits() else { continue };
            let waits = ExprKind::NodeField(Box::new(asker.clone()), id, field);
            let waits = Expr { span, ty: kind.fields[field].ty.clone(), kind: waits };
            let has_wait = op(Ty::Bool, Op::MapContains, vec![waits.clone(), ticket.clone()]);

            let wait = op(Ty::Data(written.wait, Vec::new()), Op::MapIndex, vec![waits, ticket.clone()]);
            let places = written.places.0.iter().filter(|it| it.kind == id && it.call() == Some(call));
            let arms = places.filter_map(|place| self.quorum_arm(place, &peer)).collect();
            let needs_peer = match_or_true(wait, arms);

            let is_of_kind = Expr { span, ty: Ty::Bool, kind: ExprKind::NodeIs(Box::new(asker.clone()), id) };
            is_awaited = either(Ty::Bool, is_of_kind, and(has_wait, needs_peer), is_awaited);
        }
        is_awaited
    }

    /// For a place that asks several nodes: an arm that says whether the answer of `peer` is still missing.
    fn quorum_arm(&mut self, place: &WaitPlace, peer: &Expr) -> Option<Arm> {
        // The set of nodes that have not answered is the field before the answers.
        let variant = &self.wait_def.ctors[place.ctor as usize];
        let (missing, fields) = self.bind_field(variant, place.answers? - 1);

        let wait = self.written.wait;
        let pattern =
            ctor_pattern(self.span, Ty::Data(wait, Vec::new()), CtorRef::Data(wait, place.ctor), fields);
        Some(Arm { pattern, body: op(Ty::Bool, Op::SetContains, vec![missing, peer.clone()]) })
    }

    /// A variable for one field of a constructor, and patterns for all fields that bind only this variable.
    fn bind_field(&mut self, variant: &Variant, field: usize) -> (Expr, Vec<Pattern>) {
        let (value, binds) = fresh(&mut self.locals, "", self.span, variant.fields[field].1.clone());
        let mut patterns: Vec<Pattern> =
            variant.fields.iter().map(|(_, ty)| wildcard(self.span, ty.clone())).collect();
        patterns[field] = binds;
        (value, patterns)
    }
}

/// `match value { arms, _ => true }`.
fn match_or_true(value: Expr, mut arms: Vec<Arm>) -> Expr {
    let span = value.span;
    if arms.is_empty() {
        return boolean(span, true);
    }

    arms.push(Arm { pattern: wildcard(span, value.ty.clone()), body: boolean(span, true) });
    Expr { span, ty: Ty::Bool, kind: ExprKind::Match(Box::new(value), arms) }
}
