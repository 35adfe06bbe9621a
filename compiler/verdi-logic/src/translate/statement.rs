//! Statements, and the variables that they change.

use super::Translator;
use super::machine::OF_MACHINE;
use super::operations::Change;
use super::queues::PartOrder;
use super::subject::Use;
use crate::logic::{Term, give_up};
use crate::transformer::Loop;
use crate::value::{Part, Value};
use verdi_core::{Op, Span};
use verdi_hir::hir::{Expr, Label, Place, PlaceRoot, PlaceStepKind, Stmt, StmtKind, Ty};

/// Something that can be assigned as a whole.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Slot {
    Local(usize),
    /// A field or timer of the node that runs.
    State(usize),
    NetVar(usize),
}

/// A step into a value.
enum Access {
    Field(usize),
    Index(Value),
    Key(Value),
}

impl Translator<'_> {
    pub(super) fn statement(&mut self, statement: &Stmt) {
        if self.path == Term::FALSE {
            return;
        }
        self.enter(statement.span);
        match &statement.kind {
            StmtKind::Let(pattern, value) => {
                let value = self.expr(value);
                self.bind(pattern, &value);
            }
            StmtKind::Assign(place, value) => {
                let (accesses, value) = (self.accesses(place), self.expr(value));
                self.change(statement.span, place, &accesses, None, &[value]);
            }
            StmtKind::Update(place, op, args) => {
                let (accesses, args) = (self.accesses(place), self.exprs(args));
                self.change(statement.span, place, &accesses, Some(*op), &args);
            }
            StmtKind::Expr(choice) if statement.is_not_enabled() => {
                self.expr(choice);
                self.path = Term::FALSE;
            }
            StmtKind::Expr(expr) => _ = self.expr(expr),
            StmtKind::Send(message, to) => {
                let (message, to) = (self.expr(message), self.expr(to));
                self.send(&message, &Part::single(Term::TRUE, to), true);
            }
            StmtKind::Broadcast(message, to) => {
                let (message, nodes) = (self.expr(message), self.elements(to, true));
                nodes.iter().for_each(|nodes| self.send(&message, &nodes.opened(), false));
            }
            StmtKind::Output(output, to) => {
                let (mut body, mut to) = (self.expr(output), to.as_ref().map(|to| self.expr(to)));
                let Some(running) = &self.node else { give_up("an output outside a handler") };
                let (node, caller) = (running.node.clone(), running.caller.clone());
                self.check_output(statement.span, &body, to.as_ref().unwrap_or(&caller));
                if self.has_subject() && output.ty != Ty::Output {
                    self.note_output(&body, to.is_some());
                }
                // An output of the machine is a body with the caller that it names.
                if let Ty::Subject(_) = output.ty {
                    body = Value::data(OF_MACHINE, vec![self.unknown(&body.ty(), "body")]);
                    to = to.or_else(|| Some(self.unknown(&self.ty(&Ty::Caller), "caller")));
                }
                self.add_to_trace(Value::data(1, vec![node, to.unwrap_or(caller), body]));
            }
            // A timer that is armed may fire at any time.
            StmtKind::Countdown(_, change) => {
                change.operands().into_iter().for_each(|it| drop(self.expr(it)))
            }
            StmtKind::Start(timer) => self.assign(self.timer_slot(*timer), &Term::TRUE.into()),
            StmtKind::Stop(timer) => self.assign(self.timer_slot(*timer), &Term::FALSE.into()),
            StmtKind::For(pattern, source, body)
                if self.has_subject()
                    && self.is_in_handler
                    && let Some(kind) = Loop::of(source, body) =>
            {
                self.cut_at_loop(kind, pattern, source, body);
            }
            StmtKind::For(pattern, source, body) => self.answering_loop(pattern, source, body),
            StmtKind::Assert(claim, _) if self.is_ghost => self.ghost_assert(claim),
            StmtKind::Assert(test, _) => {
                let holds = self.test(test);
                self.fault_if(!holds);
            }
            StmtKind::Return(value) => {
                let value = value.as_ref().map(|value| self.expr(value));
                self.return_with(value);
            }
            StmtKind::Leave(label) => self.leave(*label),
            StmtKind::Loop(_) | StmtKind::Spawn { .. } => give_up("a wait that is not rewritten"),
            StmtKind::AddPacket(packet) => {
                let packet = self.expr(packet);
                self.world.packets.push(Part::single(self.path, packet));
                // With `ordered`, a copy is queued next to its original.
                self.world.order = PartOrder::Unknown;
            }
            StmtKind::RemovePacket(packet) => {
                let packet = self.expr(packet);
                self.remove_packet(&packet);
            }
            StmtKind::Fire(event) => self.fire(event),
        }
    }

    pub(super) fn return_with(&mut self, value: Option<Value>) {
        if let Some(value) = value.filter(|_| self.path != Term::FALSE) {
            let earlier = self.frame.result.take().unwrap_or_else(|| value.clone());
            self.frame.result = Some(Value::select(self.frame.returned, &earlier, &value));
        }
        self.frame.returned = self.frame.returned | std::mem::replace(&mut self.path, Term::FALSE);
    }

    /// Runs code that can be left early. What follows it runs on those paths too.
    pub(super) fn in_scope(&mut self, label: Label, body: &Expr) {
        self.when(Term::TRUE, |this| {
            this.frame.left.push((label, Term::FALSE));
            this.expr(body);
            this.frame.left.pop();
        });
    }

    pub(super) fn leave(&mut self, label: Label) {
        let path = std::mem::replace(&mut self.path, Term::FALSE);
        let left = self.left(label);
        *left = *left | path;
    }

    /// When the innermost scope with a label has been left.
    pub(super) fn left(&mut self, label: Label) -> &mut Term {
        let scope = self.frame.left.iter_mut().rfind(|(open, _)| *open == label);
        &mut scope.unwrap_or_else(|| give_up("`break` or `continue` without its loop")).1
    }

    fn send(&mut self, message: &Value, to: &Part, may_be_own: bool) {
        let Some(running) = &self.node else { give_up("a message outside a handler") };
        self.use_node(Use::Send);
        let is_allowed = if may_be_own { Term::TRUE } else { !to.element.equals(&running.node) };
        let element = Value::tuple([running.node.clone(), to.element.clone(), message.clone()]);
        self.world.packets.push(Part { element, ..to.only_if(self.path & is_allowed) });
    }

    pub(super) fn net_var(&self, name: &str) -> Option<usize> {
        self.variables.iter().position(|var| var.name == name)
    }

    pub(super) fn slot(&self, root: &PlaceRoot) -> Slot {
        match root {
            PlaceRoot::Local(local) => Slot::Local(local.as_u32() as usize),
            PlaceRoot::Field(field) if let Some(monitor) = self.monitor => {
                self.monitor_slot(monitor, Some(*field))
            }
            PlaceRoot::Field(field) => Slot::State(field.as_u32() as usize),
            PlaceRoot::NetVar(name) => Slot::NetVar(self.net_var(name).unwrap_or(usize::MAX)),
        }
    }

    pub(super) fn timer_slot(&self, timer: u32) -> Slot {
        let fields =
            self.node.as_ref().map_or(0, |it| self.problem.system.members.kinds[it.kind].fields.len());
        Slot::State(fields + timer as usize)
    }

    /// `None` if it has no value yet.
    pub(super) fn stored(&mut self, slot: Slot) -> Option<&mut Value> {
        match slot {
            Slot::Local(at) => self.frame.locals.get_mut(at)?.as_mut(),
            Slot::State(at) => self.node.as_mut()?.state.get_mut(at),
            Slot::NetVar(at) => self.world.vars.get_mut(at),
        }
    }

    pub(super) fn assign(&mut self, slot: Slot, value: &Value) {
        let path = self.path;
        if let Slot::State(at) = slot {
            self.use_node(Use::Write(at));
        }
        match self.stored(slot) {
            Some(stored) => *stored = Value::select(path, value, stored),
            None => give_up("a name that has no value here"),
        }
    }

    fn accesses(&mut self, place: &Place) -> Vec<Access> {
        let access = |step: &verdi_hir::hir::PlaceStep| match &step.kind {
            PlaceStepKind::Field(_, at) => Access::Field(*at as usize),
            PlaceStepKind::ListIndex(index) => Access::Index(self.expr(index)),
            PlaceStepKind::MapKey(key) => Access::Key(self.expr(key)),
        };
        place.path.iter().map(access).collect()
    }

    /// Applies an operation to a place. Without one, the only argument is the new value.
    fn change(&mut self, span: Span, place: &Place, accesses: &[Access], op: Option<Op>, args: &[Value]) {
        let slot = self.slot(&place.root);
        let change = match (accesses, op) {
            ([], op) => Change::Whole(op),
            ([Access::Key(key)], None) => Change::Entry(key, &args[0]),
            _ => Change::Other,
        };
        self.check_record(span, slot, change);
        self.place.set(span);
        if let (Slot::Local(at), [], None) = (slot, accesses, op) {
            // Elaboration makes variables that have no `let`.
            self.frame.locals[at].get_or_insert_with(|| args[0].clone());
        }
        let Some(root) = self.stored(slot).cloned() else { give_up("a name that has no value here") };
        let changed = self.changed(root, accesses, op, args);
        self.assign(slot, &changed);
    }

    fn changed(&mut self, old: Value, accesses: &[Access], op: Option<Op>, args: &[Value]) -> Value {
        let (index, read, write) = match accesses.first() {
            None => {
                return op.map_or_else(|| args[0].clone(), |op| self.operation(op, &[&[old], args].concat()));
            }
            Some(Access::Field(at)) => {
                let (inner, mut case) =
                    (self.changed(old.field(*at), &accesses[1..], op, args), old.cases()[0].clone());
                case.fields[*at] = inner;
                return Value::data(case.tag, case.fields);
            }
            Some(Access::Index(index)) => (index, Op::ListIndex, Op::ListSet),
            Some(Access::Key(key)) => (key, Op::MapIndex, Op::MapInsert),
        };
        // `m[k] := v` does not need the key.
        let inner = match (accesses.len(), op) {
            (1, None) => args[0].clone(),
            _ => {
                let inner = self.operation(read, &[old.clone(), index.clone()]);
                self.changed(inner, &accesses[1..], op, args)
            }
        };
        self.operation(write, &[old, index.clone(), inner])
    }
}
