//! What a thread is doing at each place at which it can wait.

use super::acquiring::acquiring_calls;
use crate::session::Session;
use std::collections::{BTreeMap, BTreeSet};
use verdi_core::{Program, Span};
use verdi_hir::hir::{self, Condition, Event, Expr, ExprKind, Stmt, StmtKind};
use verdi_hir::visit::{TreeNode, Visitor, preorder};

/// A place at which a thread can wait.
pub(super) struct Place {
    /// The wait.
    pub(super) span: Span,
    /// If the thread is that of an input, and so has to end: a number for its handler.
    pub(super) input_handler: Option<usize>,
    /// Whether the thread is neither idle nor serves a call. It is *idle* at the first wait of a `loop` or of
    /// a timer's handler, outside any `for`, unless it acquires something there or handles an input or
    /// message.
    pub(super) is_busy: bool,
    pub(super) serves_call: bool,
    /// The `loop` of a worker that the thread is in, if nothing would begin that again after a crash.
    pub(super) unrestarted_loop: Option<Span>,
}

/// What begins some code.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Origin {
    /// `on start`, `on reboot`, or the call of a proc.
    Node,
    Timer,
    Call,
    Input,
    Message,
}

/// Where a wait is in its own handler or proc.
#[derive(Clone, Copy)]
struct Position {
    /// The number of the handler or proc.
    code: usize,
    origin: Origin,
    has_reboot_handler: bool,
    /// Whether its code is `on start`, or a proc that `on start` spawns.
    begins_with_node: bool,
    /// The outermost `loop` around the wait, and the outermost one without an exit.
    in_loop: Option<Span>,
    in_endless_loop: Option<Span>,
    /// Whether no other wait must come before it in its code, or in a round of a `loop`.
    is_first_of_code: bool,
    is_first_of_loop: bool,
    /// Whether it is a call that takes what its code gives back later, such as a lock or a connection.
    acquires: bool,
}

/// The places of a program, by their constructors. The first wait of a spawned thread is left out.
pub(super) fn places(session: &Session, program: &Program) -> BTreeMap<u32, Place> {
    let positions = positions(&session.program);
    let place = |spans: &[Span]| {
        let levels: Vec<&Position> = spans.iter().rev().filter_map(|span| positions.get(span)).collect();
        let root = levels.first()?;
        let is_idle = levels.iter().fold(root.origin == Origin::Timer, |is_idle, level| {
            (is_idle && level.is_first_of_code || level.is_first_of_loop) && !level.acquires
        });
        let is_lost = root.origin == Origin::Node && !root.has_reboot_handler;
        // A loop with an exit that an event has begun may only retry that one event.
        let worker_loop =
            |level: &&Position| if root.begins_with_node { level.in_loop } else { level.in_endless_loop };

        Some(Place {
            span: spans[0],
            input_handler: (root.origin == Origin::Input).then_some(root.code),
            is_busy: matches!(root.origin, Origin::Input | Origin::Message)
                || root.origin != Origin::Call && !is_idle,
            serves_call: root.origin == Origin::Call,
            unrestarted_loop: levels.iter().find_map(worker_loop).filter(|_| is_lost),
        })
    };
    program.wait_spans.iter().filter_map(|(ctor, spans)| Some((*ctor, place(spans)?))).collect()
}

/// The positions of all waits in the source.
fn positions(program: &hir::Program) -> BTreeMap<Span, Position> {
    let mut codes: Vec<(&hir::Code, Origin, bool)> = Vec::new();
    let mut acquiring = BTreeSet::new();
    let mut initial = BTreeSet::new();
    for written in program.systems.values().filter_map(|system| system.written.as_deref()) {
        let known = codes.len();
        codes.extend(written.members.calls.iter().map(|call| (&call.code, Origin::Call, false)));
        for kind in written.members.kinds.values() {
            initial.extend(initial_bodies(kind));
            let reboots = kind.handlers.iter().any(|handler| matches!(handler.event, Event::Reboot));
            codes
                .extend(kind.handlers.iter().map(|handler| (&handler.code, origin(&handler.event), reboots)));
            codes.extend(kind.procs.values().map(|proc| (&proc.code, Origin::Node, reboots)));
        }
        for (code, ..) in &codes[known..] {
            acquiring.extend(acquiring_calls(program, &written.members, &code.body));
        }
    }

    let mut found = BTreeMap::new();
    for (number, (code, origin, has_reboot_handler)) in codes.into_iter().enumerate() {
        let here = Position {
            code: number,
            origin,
            has_reboot_handler,
            begins_with_node: initial.contains(&code.body.span),
            in_loop: None,
            in_endless_loop: None,
            is_first_of_code: true,
            is_first_of_loop: false,
            acquires: false,
        };
        Walk { here, found: &mut found }.visit_expr(&code.body);
    }
    for (span, position) in &mut found {
        position.acquires = acquiring.contains(span);
    }
    found
}

/// The bodies of `on start` and of the procs that it spawns.
fn initial_bodies(kind: &hir::Kind) -> Vec<Span> {
    let mut found = Vec::new();
    for handler in kind.handlers.iter().filter(|handler| matches!(handler.event, Event::Start)) {
        found.push(handler.code.body.span);
        preorder(&handler.code.body, |node| {
            if let TreeNode::Stmt(Stmt { kind: StmtKind::Spawn { proc, .. }, .. }) = node {
                found.push(kind.procs[*proc].code.body.span);
            }
        });
    }
    found
}

fn origin(event: &Event) -> Origin {
    match event {
        Event::Start | Event::Reboot | Event::Down(_) => Origin::Node,
        Event::Timeout(_) => Origin::Timer,
        Event::Input(_) => Origin::Input,
        Event::Message(..) => Origin::Message,
    }
}

struct Walk<'a> {
    /// The position that the next wait would have.
    here: Position,
    found: &'a mut BTreeMap<Span, Position>,
}

impl Walk<'_> {
    /// Visits code that not every path runs.
    fn branch(&mut self, here: Position, code: &Expr) {
        Walk { here, found: self.found }.visit_expr(code);
    }

    fn after_wait(&self) -> Position {
        Position { is_first_of_code: false, is_first_of_loop: false, ..self.here }
    }
}

impl Visitor for Walk<'_> {
    fn visit_expr(&mut self, expr: &Expr) {
        match &expr.kind {
            ExprKind::Wait(..) => {
                self.walk_expr(expr);
                self.found.insert(expr.span, self.here);
                self.here = self.after_wait();
            }
            ExprKind::If(Condition::Expr(tested) | Condition::Let(_, tested), then, otherwise) => {
                self.visit_expr(tested);
                for branch in std::iter::once(then).chain(otherwise) {
                    self.branch(self.here, branch);
                }
            }
            ExprKind::Match(tested, arms) => {
                self.visit_expr(tested);
                for arm in arms {
                    self.branch(self.here, &arm.body);
                }
            }
            _ => self.walk_expr(expr),
        }
    }

    fn visit_stmt(&mut self, stmt: &Stmt) {
        match &stmt.kind {
            StmtKind::For(_, source, body) => {
                self.visit_expr(source);
                self.branch(self.after_wait(), body);
            }
            StmtKind::Loop(round) if has_condition(round) => self.branch(self.here, round),
            StmtKind::Loop(round) => {
                let in_loop = self.here.in_loop.or(Some(stmt.span));
                let in_endless_loop = self.here.in_endless_loop.or((!has_exit(round)).then_some(stmt.span));
                self.branch(
                    Position { in_loop, in_endless_loop, is_first_of_loop: true, ..self.here },
                    round,
                );
            }
            _ => self.walk_stmt(stmt),
        }
    }
}

/// Whether a round is that of a `while` other than `while true`. That of a `loop` is a block.
fn has_condition(round: &Expr) -> bool {
    match &round.kind {
        ExprKind::Scope(_, inner) => has_condition(inner),
        ExprKind::If(..) => true,
        _ => false,
    }
}

/// Whether a round has a `return`, or leaves a scope around it.
fn has_exit(round: &Expr) -> bool {
    let mut own_scopes = Vec::new();
    let mut found = false;
    preorder(round, |node| match node {
        TreeNode::Expr(Expr { kind: ExprKind::Scope(label, _), .. }) => own_scopes.push(*label),
        TreeNode::Stmt(Stmt { kind: StmtKind::Leave(label), .. }) => found |= !own_scopes.contains(label),
        TreeNode::Stmt(Stmt { kind: StmtKind::Return(_), .. }) => found = true,
        _ => {}
    });
    found
}
