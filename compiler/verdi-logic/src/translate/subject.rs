//! A transformer around any subject: where its handlers call those of the subject, and where they take the effects.

use super::Translator;
use super::loops::Writes;
use super::statement::Slot;
use crate::logic::{Term, give_up};
use crate::transformer::{Loop, outer_variables, preorder_with_procs, promised_call};
use crate::value::{Part, Value};
use std::collections::BTreeSet;
use verdi_core::{PacketStore, Span};
use verdi_hir::hir::{EventClass, Expr, ExprKind, FiredEvent, Pattern};
use verdi_hir::visit::TreeNode;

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
    /// The loops whose bodies are handlers of their own, with their node and then their outer variables.
    pub(crate) loops: Vec<Noted<Cut>>,
    /// When it gives an output of the subject, and which. `None` if the output is redirected or may repeat.
    pub(crate) outputs: Vec<(Term, Option<Value>)>,
}

/// A loop at which a step is cut into pieces.
#[derive(Clone)]
pub(crate) struct Cut {
    pub(crate) kind: Loop,
    /// The place of its pattern.
    pub(super) pattern: Span,
    /// The parts of the node's state that its rounds may read, and those that they may assign.
    reads: BTreeSet<usize>,
    pub(super) writes: BTreeSet<usize>,
    sends: bool,
    /// The lifted packets that its rounds are certain to deliver.
    pub(crate) promised: Vec<Part>,
}

/// What code does with its node. The numbers are positions in the node's state.
#[derive(Clone, Copy)]
pub(super) enum Use {
    Read(usize),
    Write(usize),
    Send,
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
            give_up(
                "a handler of the subject or its effects in a loop\n\
                 Move it out of the loop. To deliver several messages, write `inner.message` in the loop itself.",
            );
        }
        if self.earlier_loops().any(|it| it.kind == Loop::Deliveries) {
            give_up(
                "a handler of the subject or its effects after a loop that calls `inner.message`\n\
                 Move it before the loop, or into another handler.",
            );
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

    /// A loop whose body is a handler of its own.
    pub(super) fn cut_at_loop(&mut self, kind: Loop, pattern: &Pattern, source: &Expr, body: &Expr) {
        let place = self.place.get();
        let mut promised = Vec::new();
        match (&source.kind, promised_call(body)) {
            (ExprKind::EffectsField(effects, _), _) => _ = self.expr(effects),
            (_, Some(call)) => promised = self.promised(pattern, source, call),
            (_, None) => _ = self.expr(source),
        }
        self.place.set(place);

        let Some(running) = &self.node else { give_up("this use of a transformer's subject") };
        let mut values = vec![running.node.clone()];
        for local in outer_variables(pattern, body) {
            let value = self.frame.locals[local.as_u32() as usize].clone();
            values.push(value.unwrap_or_else(|| give_up("a name that has no value here")));
        }

        let mut reads = BTreeSet::new();
        preorder_with_procs(&self.problem.system.members.kinds[running.kind], body, |it| {
            if let TreeNode::Expr(Expr { kind: ExprKind::Field(field), .. }) = it {
                reads.insert(field.as_u32() as usize);
            }
        });
        let Writes { slots, sends, .. } = Writes::of(self, body);
        let writes =
            slots.keys().filter_map(|slot| if let Slot::State(at) = slot { Some(*at) } else { None });

        let cut = Cut { kind, pattern: pattern.span, reads, writes: writes.collect(), sends, promised };
        let noted = self.noted(cut, values);
        self.cases.notes.loops.push(noted);
    }

    /// The rounds of a loop run after the whole piece, so the code that follows the loop overtakes them. The
    /// step ends in the same world if neither assigns what the other uses, and if their packets have no order.
    pub(super) fn use_node(&self, usage: Use) {
        for cut in self.earlier_loops() {
            match usage {
                Use::Read(at) if cut.writes.contains(&at) => give_up(
                    "this use of a field after a loop that changes it for the subject\n\
                     Move it into the loop, or before the loop.",
                ),
                Use::Write(at) if cut.writes.contains(&at) || cut.reads.contains(&at) => give_up(
                    "this change of a field or timer after a loop that uses it for the subject\n\
                     Move it before the loop. If the loop needs the old value of a field, keep that in a `let`.",
                ),
                Use::Send if cut.sends && self.problem.network.packets == PacketStore::Fifo => give_up(
                    "a message after those of the subject, under a network with queues,\n\
                     Send it before the loop over the effects.",
                ),
                Use::Read(_) | Use::Write(_) | Use::Send => {}
            }
        }
    }

    /// The loops that may have been reached before the current code.
    fn earlier_loops(&self) -> impl Iterator<Item = &Cut> {
        let loops = self.cases.notes.loops.iter();
        loops.filter(|it| it.when & self.path != Term::FALSE).map(|it| &it.what)
    }
}
