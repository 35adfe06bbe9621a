//! The numbers of processes, by which crashes are noticed where tickets are numbered.
//!
//! A watched node takes a higher number at each restart, and announces it to its watchers. Its requests have
//! the number too, so the announcement may be lost. A watcher that sees a higher number knows that all lower
//! ones are dead.
//!
//! That is all that a deployed node can know. In a check, a crash is known at once. So that a proof covers
//! those runs too, a rule may deliver the announcement at any time after the crash.

use super::{Rewriter, not};
use crate::build::{self, and, block, boolean, fresh, int, op, when};
use crate::hir::{
    Clauses, Code, CtorRef, Durability, Event, Expr, ExprKind, Fire, Handler, KindId, Members, Rule, Span,
    Stmt, StmtKind, System, Ty, Variant,
};
use crate::waits::rest::Locals;
use crate::waits::{assign, nodes_of, send, update};
use verdi_core::{CtorRole, Fairness, FieldRole, Op};

/// The message by which a node says that all its processes below a number have crashed.
pub(crate) fn crash_message(span: Span) -> Variant {
    let fields = vec![("process".into(), Ty::Int)];
    Variant { name: "Crashed#".into(), role: CtorRole::Restart, span, fields }
}

impl Rewriter<'_> {
    pub(super) fn add_process_numbers(&mut self) {
        let watchers = self.system.watchers.iter().filter(|(_, watched)| watched.contains(&self.id));
        let watchers: Vec<KindId> = watchers.map(|(watcher, _)| *watcher).collect();
        if !watchers.is_empty() {
            self.add_own_process(&watchers);
        }
        if self.watches() {
            self.add_announcement_handler();
        }
    }

    /// The highest number that this watcher has seen of a caller, which may be the node itself.
    pub(super) fn latest_process(&mut self, caller: &Expr) -> Expr {
        let span = caller.span;
        let seen = op(Ty::Int, Op::MapGetOr, vec![self.processes(span), caller.clone(), int(span, 0)]);
        if !self.system.watchers[&self.id].contains(&self.id) {
            return seen;
        }
        let is_own =
            op(Ty::Bool, Op::Eq, vec![caller.clone(), Expr { span, ty: Ty::Node, kind: ExprKind::SelfNode }]);
        build::either(Ty::Int, is_own, self.process(span), seen)
    }

    fn process(&mut self, span: Span) -> Expr {
        self.field("#process", FieldRole::Process, Durability::Durable, int(span, 0))
    }

    fn processes(&mut self, span: Span) -> Expr {
        let ty = Ty::Map(Box::new(Ty::Node), Box::new(Ty::Int));
        let none = Expr { span, ty, kind: ExprKind::Map(Vec::new()) };
        self.field("#processes", FieldRole::Processes, Durability::Durable, none)
    }

    /// Takes note of a number of a caller.
    pub(super) fn learn_process(&mut self, caller: &Expr, process: &Expr) -> Stmt {
        let is_new = op(Ty::Bool, Op::Gt, vec![process.clone(), self.latest_process(caller)]);
        let stmts = vec![
            update(&self.processes(caller.span), Op::MapInsert, vec![caller.clone(), process.clone()]),
            self.note_crash(caller),
        ];
        when(and(self.is_watched(caller), is_new), stmts, Vec::new())
    }

    fn add_announcement_handler(&mut self) {
        let span = self.kind.span;
        let mut locals = Locals::new();
        let source = fresh(&mut locals, "#source", span, Ty::Node).0;
        fresh(&mut locals, "", span, Ty::Message);
        let params = locals.keys().collect();
        let (process, binds) = fresh(&mut locals, "process", span, Ty::Int);

        let pattern = build::ctor_pattern(span, Ty::Message, self.announcement(), vec![binds]);
        let code = Code { params, locals, body: block(span, vec![self.learn_process(&source, &process)]) };
        let event = Event::Message(pattern, None);
        let name = "#restarted".into();
        self.kind.handlers.push(Handler { name, span, fairness: None, event, guard: None, code });
    }

    fn announcement(&self) -> CtorRef {
        CtorRef::Message(self.system.first - 1)
    }

    /// A process gets its number when it reboots. Under a network without reboots, its first call does that.
    fn add_own_process(&mut self, watchers: &[KindId]) {
        let span = self.kind.span;
        let process = self.process(span);
        let is_running = self.is_running(span);

        // A node that has lost its disk begins with a high number of tickets.
        let tickets = self.field("#tickets", FieldRole::Tickets, Durability::Durable, int(span, 0));
        let mut begins =
            vec![assign(&is_running, boolean(span, true)), assign(&process, next_process(&process, tickets))];

        let mut locals = Locals::new();
        for watcher in watchers {
            let (node, binds) = fresh(&mut locals, "watcher", span, Ty::Node);
            let announces = block(span, vec![send(self.announcement(), vec![process.clone()], node)]);
            let nodes = nodes_of(span, *watcher, &self.system.written.kinds[*watcher]);
            begins.push(Stmt { span, kind: StmtKind::For(binds, nodes, announces) });
        }

        let body = build::block_with(span, vec![when(not(is_running), begins, Vec::new())], process);
        let code = Code { params: Vec::new(), locals, body };
        self.down.own_process = Some(self.add_proc("own_process", span, Some(Ty::Int), code));
    }
}

/// The number of the process that follows the last one. A crash announces it, and the restart takes it.
fn next_process(last: &Expr, tickets: Expr) -> Expr {
    let highest = op(Ty::Int, Op::Max, vec![last.clone(), tickets]);
    op(Ty::Int, Op::Add, vec![highest, int(last.span, 1)])
}

impl System {
    /// The rule that announces a crash before the restart. `None` if no process has a number.
    pub(crate) fn announcing_rule(&self) -> Option<Rule> {
        let span = self.span;
        let members = &self.members;
        let pairs = members
            .watchers
            .iter()
            .flat_map(|(watcher, watched)| watched.iter().map(move |it| (watcher, it)));

        let mut locals = Locals::new();
        let lists = pairs
            .filter_map(|(watcher, caller)| announcements(span, members, *watcher, *caller, &mut locals));
        let all = lists.reduce(|all, more| op(all.ty.clone(), Op::ListConcat, vec![all, more]))?;
        let domain = Code { params: Vec::new(), locals, body: all };

        let mut locals = Locals::new();
        let packet = fresh(&mut locals, "p", span, Ty::Packet).0;
        let body = block(span, vec![Stmt { span, kind: StmtKind::Fire(Fire::Deliver(packet)) }]);
        Some(Rule {
            name: "#announce".into(),
            span,
            doc: String::new(),
            fairness: Fairness::Weak,
            binders: vec![("p".into(), Ty::Packet)],
            domains: vec![domain],
            guards: Vec::new(),
            body: Code { params: locals.keys().collect(), locals, body },
        })
    }
}

/// A packet for each crash of a node of one kind that a watcher of another does not know of.
fn announcements(
    span: Span,
    members: &Members,
    watcher_kind: KindId,
    caller_kind: KindId,
    locals: &mut Locals,
) -> Option<Expr> {
    let field = |node: &Expr, kind: KindId, role: FieldRole| {
        let (id, field) = members.kinds[kind].fields.iter().find(|(_, field)| field.role == role)?;
        Some(Expr { span, ty: field.ty.clone(), kind: ExprKind::NodeField(Box::new(node.clone()), kind, id) })
    };
    let (watcher, binds_watcher) = fresh(locals, "watcher", span, Ty::Node);
    let (caller, binds_caller) = fresh(locals, "caller", span, Ty::Node);

    let last = field(&caller, caller_kind, FieldRole::Process)?;
    let next = next_process(&last, field(&caller, caller_kind, FieldRole::Tickets)?);
    let process = build::either(Ty::Int, field(&caller, caller_kind, FieldRole::Running)?, last, next);
    let processes = field(&watcher, watcher_kind, FieldRole::Processes)?;
    let known = op(Ty::Int, Op::MapGetOr, vec![processes, caller.clone(), int(span, 0)]);
    let is_other = op(Ty::Bool, Op::Ne, vec![caller.clone(), watcher.clone()]);
    let is_news = and(is_other, op(Ty::Bool, Op::Gt, vec![process.clone(), known]));

    let ctor = CtorRef::Message(members.first_request() - 1);
    let body = Expr { span, ty: Ty::Message, kind: ExprKind::Make(ctor, vec![process]) };
    let packet =
        Expr { span, ty: Ty::Packet, kind: ExprKind::Make(CtorRef::Packet, vec![caller, watcher, body]) };
    let binders = [(binds_watcher, watcher_kind), (binds_caller, caller_kind)]
        .map(|(binds, kind)| (binds, nodes_of(span, kind, &members.kinds[kind])));
    let clauses = Clauses { binders: binders.into(), filter: Some(Box::new(is_news)) };
    let ty = Ty::List(Box::new(Ty::Packet));
    Some(Expr { span, ty, kind: ExprKind::Comprehension(Box::new(packet), clauses) })
}
