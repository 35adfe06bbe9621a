//! A transformer around any subject: where its handlers call those of the subject, and where they take the effects.

use super::statement::Slot;
use super::{Translator, World};
use crate::logic::{Term, give_up};
use crate::value::{Part, Value};
use verdi_core::PacketStore;
use verdi_hir::hir::{Clauses, Code, CtorRef, EventClass, Expr, ExprKind, FiredEvent, Pattern, Ty};

/// What is noted of a step.
#[derive(Clone, Default)]
pub(crate) struct Notes {
    /// The position of its rule, and what that has drawn.
    pub(crate) rule: Option<(usize, Vec<Value>)>,
    /// For each binder, the values of the variables of the part that it draws from.
    pub(crate) drawn: Vec<Vec<Term>>,
    /// The events that it fires, with their operands.
    pub(crate) events: Vec<Noted<FiredEvent>>,
    /// The calls of the subject's handlers, with their arguments and then their node.
    pub(crate) calls: Vec<Noted<EventClass>>,
    /// The loops whose bodies are handlers of their own.
    pub(crate) loops: Vec<Noted<Loop>>,
    /// When it gives an output of the subject, and which. `None` if the output is redirected or may repeat.
    pub(crate) outputs: Vec<(Term, Option<Value>)>,
}

/// A loop at which a step is cut into pieces.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Loop {
    /// It is over this field of `S.Effects`.
    Effects(u32),
    /// It delivers messages to the subject.
    Rounds,
}

/// Something that happens under a condition. At the start, that has a variable for the node.
#[derive(Clone)]
pub(crate) struct Noted<T> {
    pub(crate) when: Term,
    pub(crate) what: T,
    pub(crate) values: Vec<Value>,
}

impl Translator<'_> {
    pub(crate) fn has_subject(&self) -> bool {
        self.problem.has_subject()
    }

    fn noted<T>(&self, what: T, values: Vec<Value>) -> Noted<T> {
        if self.is_in_unordered_loop() {
            give_up("a handler of the subject or its effects in a loop");
        }
        if self.is_after(|it| it == Loop::Rounds) {
            give_up("a handler of the subject or its effects after a loop that calls `inner.message`");
        }
        Noted { when: self.path, what, values }
    }

    pub(super) fn note_event(&mut self, event: FiredEvent, operands: &[&Value]) {
        let noted = self.noted(event, operands.iter().copied().cloned().collect());
        self.cases.notes.events.push(noted);
    }

    /// `output body` or `output body to …`, for an output of the subject.
    pub(super) fn note_output(&mut self, body: &Value, has_receiver: bool) {
        let noted = match self.is_in_unordered_loop() {
            true => (Term::TRUE, None),
            false => (self.path, (!has_receiver).then(|| body.clone())),
        };
        self.cases.notes.outputs.push(noted);
    }

    /// `inner.message(…)` and the like. The effects are a bool that means nothing.
    pub(super) fn call_subject(&mut self, class: EventClass, args: &[Expr]) -> Value {
        let mut args = self.exprs(args);
        args.extend(self.node.as_ref().map(|running| running.node.clone()));
        let noted = self.noted(class, args);
        self.cases.notes.calls.push(noted);
        Term::TRUE.into()
    }

    /// A loop whose body is a handler of its own. `source` is what it runs over.
    pub(super) fn cut_at_loop(&mut self, source: &Expr, what: Loop) {
        self.expr(source);
        let noted = self.noted(what, Vec::new());
        self.cases.notes.loops.push(noted);
    }

    /// That handler runs later, so this one must not use the state or send anything after such a loop.
    pub(super) fn use_node(&self) {
        if self.is_after(|it| it == Loop::Rounds) {
            give_up("the state after a loop that calls `inner.message`");
        }
        if self.is_after(|_| true) {
            give_up("the state after a loop over effects of the subject");
        }
    }

    fn is_after(&self, is_meant: fn(Loop) -> bool) -> bool {
        self.cases.notes.loops.iter().any(|it| is_meant(it.what) && it.when & self.path != Term::FALSE)
    }

    pub(super) fn use_slot(&self, slot: Slot) {
        if matches!(slot, Slot::State(_)) {
            self.use_node();
        }
    }

    /// The packets of the subject in a world, and when the `lift` may fault. Each element is a pair: what the packet is made of, which tells
    /// it from all others, and its source, destination and message.
    pub(crate) fn lifted(&mut self, lift: &Code, world: &World) -> (Vec<Part>, Term) {
        let ExprKind::Comprehension(element, Clauses { binders, filter }) = &lift.body.kind else {
            give_up("a `lift` whose packets are not one comprehension");
        };
        let ExprKind::Make(CtorRef::SubjectPacket, fields) = &element.kind else {
            give_up("this packet of a `lift`")
        };
        if !super::loops::Writes::of(self, &lift.body).are_none() {
            give_up("effects in a `lift`");
        }
        self.begin(world);
        let parts = self.in_frame(lift, Vec::new(), Vec::new(), |this| {
            this.lift(binders, filter.as_deref(), fields, &[])
        });
        (parts, self.faults.possible)
    }

    fn lift(
        &mut self,
        binders: &[(Pattern, Expr)],
        filter: Option<&Expr>,
        fields: &[Expr],
        drawn: &[Value],
    ) -> Vec<Part> {
        let Some(((pattern, source), others)) = binders.split_first() else {
            let packet =
                |this: &mut Self| Value::tuple([Value::tuple(drawn), Value::tuple(this.exprs(fields))]);
            return self.draw_binders(&[], filter, true, &packet);
        };
        let is_bag =
            matches!(source.kind, ExprKind::Packets) && self.problem.network.packets != PacketStore::Set;
        let parts = match &source.kind {
            _ if is_bag => self.world.packets.clone(),
            ExprKind::Comprehension(element, clauses) => {
                self.draw(clauses, false, &|this| this.expr(element))
            }
            _ => self.elements(source, true),
        };
        let mut lifted = Vec::new();
        for (at, part) in (0..).zip(parts.iter().map(|it| it.opened())) {
            let identity = match (&source.kind, &source.ty) {
                // A step leaves the parts of the packets where they are, and adds others behind them.
                _ if is_bag => Value::data(at, part.variables.iter().copied().map(Value::from).collect()),
                (_, Ty::Map(..)) => part.element.field(0),
                (_, Ty::Set(_)) | (ExprKind::Nodes(_) | ExprKind::Packets | ExprKind::DistinctPackets, _) => {
                    part.element.clone()
                }
                _ => give_up("a `lift` that draws from a list"),
            };
            let drawn = [drawn, &[identity]].concat();
            lifted.extend(self.draw_part(pattern, &part, |this| this.lift(others, filter, fields, &drawn)));
        }
        lifted
    }
}
