//! Linearizability of a transformer of machines.
//!
//! A proof records *operations* and *answers* in ghost state, and claims `S.explains(operations, answers, history)`. The obligations here
//! make the records true:
//!
//! 1. An operation is recorded in the step of its input, with that input and caller. No input is recorded twice, and nothing is changed
//!    or removed. Its `since` is not below the place of any answer so far.
//! 2. Each output of the machine's type is one of two things. It is in a loop that gives the caller of an operation all that `S.apply` outputs in
//!    the state of an answer, which was recorded just before, and is the first for that operation. Or it is among `S.deferred` of an answer
//!    that is marked as deferred.
//!
//! The claim says that `history` is a run of the machine, in which each operation occurs at most once, above its `since`. The *place* of an
//! answer is that of its operation in this run, from 1 on, and its state is the one before. An input that only reads may instead have any
//! state of the run from its `since` on, and then has the place of that state.
//!
//! Take the last world of any run of the system. Order the operations as in `history`, and put each of those reads behind its place, in the order
//! of their answers. Reads change no state, so this is a run of the machine, and by 2 it has the outputs that were given. If A was answered
//! before B was requested, the place of A is at most the `since` of B, by 1. So B is later in `history`, or is a read behind A.
//!
//! `verdi-hir/src/check/proofs/explains.rs` checks the form of the claim. `translate/errors.rs` finds the
//! lines that may have runtime errors.

use super::Translator;
use super::loops::Writes;
use super::machine::{OF_MACHINE, machine_type};
use super::statement::Slot;
use crate::logic::{Sort, Term, all, any, exists, forall, give_up};
use crate::transformer::claim_of_linearizability;
use crate::value::{List, Part, Table, Value, contains};
use std::rc::Rc;
use verdi_core::{Op, Span};
use verdi_hir::hir::{Expr, ExprKind, MachineOp, Pattern, PatternKind, Stmt, StmtKind, SubjectTy, Ty};

/// The positions of the two records among the variables of a world.
#[derive(Clone, Copy)]
pub(super) struct Records {
    operations: usize,
    answers: usize,
}

/// What is known of operations within a step.
#[derive(Clone, Default)]
pub(super) struct Operations {
    /// When there is an input of the machine that is not recorded yet, its caller, and the input.
    unrecorded: Option<(Term, Value, Value)>,
    /// The answers before the ghost code that has just run.
    earlier_answers: Option<Value>,
    /// The first statement of the loop that runs, and when that loop gives a new answer.
    answering: Option<(Span, Term)>,
    is_in_loop: bool,
}

struct Operation {
    is_known: Term,
    caller: Value,
    input: Value,
    since: Term,
}

impl Operation {
    fn of(operations: &Table, key: &Value) -> Self {
        let (is_known, value) = operations.entry(key);
        Self { is_known, caller: value.field(0), input: value.field(1), since: value.field(2).term() }
    }
}

struct Answer {
    operation: Value,
    place: Term,
    state: Value,
    is_deferred: Term,
}

impl Answer {
    fn of(value: &Value) -> Self {
        let (place, is_deferred) = (value.field(1).term(), value.field(3).term());
        Self { operation: value.field(0), place, state: value.field(2), is_deferred }
    }
}

/// That something is true of every element of a set.
fn each(set: &Value, holds: impl Fn(&Value) -> Term) -> Term {
    let parts = set.table().keys();
    all(parts.iter().map(Part::opened).map(|it| forall(&it.variables, it.guard.implies(holds(&it.element)))))
}

/// That it is true of one.
fn one(set: &Value, holds: impl Fn(&Value) -> Term) -> Term {
    let parts = set.table().keys();
    any(parts.iter().map(Part::opened).map(|it| exists(&it.variables, it.guard & holds(&it.element))))
}

impl Translator<'_> {
    /// `None` if the proof does not claim linearizability.
    pub(super) fn find_records(&self) -> Option<Records> {
        let proof = self.proof().filter(|_| self.has_machine())?;
        let (_, [operations, answers]) = claim_of_linearizability(proof)?;
        Some(Records { operations: self.net_var(operations)?, answers: self.net_var(answers)? })
    }

    fn operations(&self, records: Records) -> Rc<Table> {
        self.on_path(self.world.vars[records.operations].clone()).table()
    }

    fn answers(&self, records: Records) -> Value {
        self.on_path(self.world.vars[records.answers].clone())
    }

    /// `S.apply` or `S.deferred` of an operation.
    fn applied(&self, op: MachineOp, state: &Value, operation: &Operation) -> Value {
        let (output, list) = (Ty::Subject(SubjectTy::Output), |ty| Ty::List(Box::new(ty)));
        let result = match op {
            MachineOp::Deferred => list(Ty::Tuple(vec![Ty::Caller, output])),
            _ => Ty::Tuple(vec![Ty::Subject(SubjectTy::State), list(output)]),
        };
        let args = [state.clone(), operation.input.clone(), operation.caller.clone()];
        self.machine_operation(op, &args, &result)
    }

    /// `S.explains(operations, answers, history)`.
    pub(super) fn explains(&self, operations: &Table, answers: &Value, history: &List) -> Term {
        let first = self.machine_operation(MachineOp::Init, &[], &Ty::Subject(SubjectTy::State));
        let state = |place: Term| {
            Value::select(place.equals(Term::ZERO), &first, &history.nth(place - Term::ONE).field(1))
        };
        let is_at = |index: Term, key: &Value| {
            history.nth(index).field(0).equals(&Value::option(Term::TRUE, key.clone()))
        };
        let [index, other] = [(); 2].map(|()| Term::variable(Sort::Int));
        let step = history.nth(index).field(0).by_case(|case| {
            let (before, after) = (state(index), state(index + Term::ONE));
            let Some(key) = case.fields.first() else { return after.equals(&before).into() };
            let operation = Operation::of(operations, key);
            let is_first = forall(&[other], other.is_within(Term::ZERO, index).implies(!is_at(other, key)));
            let is_applied = after.equals(&self.applied(MachineOp::Apply, &before, &operation).field(0));
            (operation.is_known & operation.since.at_most(index) & is_first & is_applied).into()
        });
        let is_run = forall(&[index], index.is_within(Term::ZERO, history.len()).implies(step.term()));
        let is_placed = |answer: &Value| {
            let Answer { operation: key, place, state: own, is_deferred } = Answer::of(answer);
            let (operation, index) = (Operation::of(operations, &key), place - Term::ONE);
            let is_in_run = Term::ONE.at_most(place) & is_at(index, &key) & own.equals(&state(index));
            let reads = self.machine_operation(MachineOp::Reads, &[operation.input], &Ty::Bool).term();
            let is_read = reads & !is_deferred & operation.since.at_most(place) & own.equals(&state(place));
            operation.is_known
                & Term::ZERO.at_most(place)
                & place.at_most(history.len())
                & (is_in_run | is_read)
        };
        is_run & each(answers, is_placed)
    }

    /// Notes the input with which a step begins.
    pub(super) fn note_input(&mut self, caller: &Value, input: &Value) {
        let of_machine = input.case(OF_MACHINE).filter(|_| self.records.is_some());
        self.known.operations.unrecorded =
            of_machine.map(|it| (self.path & it.when, caller.clone(), it.fields[0].clone()));
    }

    /// Checks a statement that changes a variable, which may be one of the records.
    pub(super) fn check_record(&mut self, span: Span, slot: Slot, change: Change<'_>) {
        let Some(records) = self.records else { return };
        if slot == Slot::NetVar(records.answers) && !matches!(change, Change::Whole(Some(Op::SetInsert))) {
            give_up("a change of the answers other than `insert`");
        }
        if slot != Slot::NetVar(records.operations) {
            return;
        }
        let is_once = self.scope.is_empty() && !self.known.operations.is_in_loop;
        let (Change::Entry(key, value), true) = (change, is_once) else {
            give_up("a change of the operations in a loop, or other than `operations[key] := …`");
        };
        let is_of_input =
            self.known.operations.unrecorded.as_mut().map_or(Term::FALSE, |(is_new, caller, input)| {
                let was_new = std::mem::replace(is_new, *is_new & !self.path);
                was_new & value.field(0).equals(caller) & value.field(1).equals(input)
            });
        let is_late = each(&self.answers(records), |it| Answer::of(it).place.at_most(value.field(2).term()));
        let goal = is_of_input & !self.operations(records).has(key) & is_late;
        self.oblige(span, format!("to record a new input above all answers {}", self.cases.title()), goal);
    }

    /// Runs the ghost code before a statement.
    pub(super) fn noting_answers(&mut self, run: impl FnOnce(&mut Self)) {
        // An initial value is computed before there are any answers.
        let earlier = self.records.and_then(|it| self.world.vars.get(it.answers).cloned());
        run(self);
        self.known.operations.earlier_answers = earlier;
    }

    /// Runs a loop, which may give an answer.
    pub(super) fn answering_loop(&mut self, pattern: &Pattern, source: &Expr, body: &Expr) {
        let answering = self.new_answer(pattern, source, body);
        let outer = std::mem::replace(&mut self.known.operations.answering, answering);
        let was_in_loop = std::mem::replace(&mut self.known.operations.is_in_loop, true);
        self.for_loop(pattern, source, body);
        (self.known.operations.answering, self.known.operations.is_in_loop) = (outer, was_in_loop);
    }

    /// For a loop `for o in outputs { output o to caller; … }` that has no other output and runs to its end: its first statement, and
    /// whether it gives an answer that the ghost code before it has recorded.
    fn new_answer(&mut self, pattern: &Pattern, source: &Expr, body: &Expr) -> Option<(Span, Term)> {
        let (records, earlier) = (self.records?, self.known.operations.earlier_answers.take()?);
        let (PatternKind::Bind(round), ExprKind::Block(statements, last)) = (&pattern.kind, &body.kind)
        else {
            return None;
        };
        let (Stmt { span, kind: StmtKind::Output(output, to) }, others) = statements.split_first()? else {
            return None;
        };
        let rest = Expr { kind: ExprKind::Block(others.to_vec(), last.clone()), ..body.clone() };
        let writes = Writes::of(self, &rest);
        let variable = |it: &Expr| match it.kind {
            ExprKind::Local(local) if !writes.slots.contains_key(&Slot::Local(local.as_u32() as usize)) => {
                self.frame.locals[local.as_u32() as usize].clone()
            }
            _ => None,
        };
        let is_plain = matches!(output.kind, ExprKind::Local(it) if it == *round)
            && output.ty == Ty::Subject(SubjectTy::Output)
            && matches!(source.ty, Ty::List(_));
        if !is_plain || writes.outputs || writes.jumps() {
            return None;
        }
        let caller = to.as_ref().map_or_else(|| Some(self.node.as_ref()?.caller.clone()), variable)?;
        let (outputs, earlier, operations) =
            (variable(source)?, self.on_path(earlier), self.operations(records));
        let is_given = |answer: &Value| {
            let Answer { operation: key, state, is_deferred, .. } = Answer::of(answer);
            let operation = Operation::of(&operations, &key);
            let is_other = |it: Answer| it.is_deferred | !it.operation.equals(&key);
            let is_first = !earlier.table().has(answer) & each(&earlier, |it| is_other(Answer::of(it)));
            let is_right = outputs.equals(&self.applied(MachineOp::Apply, &state, &operation).field(1));
            !is_deferred & is_first & operation.is_known & operation.caller.equals(&caller) & is_right
        };
        Some((*span, one(&self.answers(records), is_given)))
    }

    /// Adds the obligation that an output is one that the machine gives.
    pub(super) fn check_output(&mut self, span: Span, output: &Value, to: &Value) {
        let Some(records) = self.records else { return };
        let goal = if output.ty() == machine_type(SubjectTy::Output) {
            let (operations, addressed) =
                (self.operations(records), Value::tuple([to.clone(), output.clone()]));
            let is_deferred = one(&self.answers(records), |answer| {
                let Answer { operation: key, state, is_deferred, .. } = Answer::of(answer);
                let operation = Operation::of(&operations, &key);
                let deferred = self.applied(MachineOp::Deferred, &state, &operation).list();
                is_deferred & operation.is_known & contains(&deferred.parts(), &addressed)
            });
            let answering = self.known.operations.answering.filter(|it| it.0 == span);
            answering.map_or(Term::FALSE, |it| it.1) | is_deferred
        } else {
            output.case(OF_MACHINE).map_or(Term::TRUE, |it| !it.when)
        };
        self.oblige(span, format!("to give a recorded answer {}", self.cases.title()), goal);
    }
}

/// How a statement changes a variable.
#[derive(Clone, Copy)]
pub(super) enum Change<'c> {
    /// By an operation, or else by an assignment.
    Whole(Option<Op>),
    /// `variable[key] := value`.
    Entry(&'c Value, &'c Value),
    Other,
}
