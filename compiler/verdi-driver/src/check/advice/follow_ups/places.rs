//! What a thread is doing at each place at which it can wait.

use crate::session::Session;
use std::collections::BTreeMap;
use verdi_core::{Program, Span};
use verdi_hir::hir::{self, Condition, Event, Expr, ExprKind, Stmt, StmtKind};
use verdi_hir::visit::Visitor;

/// A place at which a thread can wait.
pub(super) struct Place {
    /// The wait.
    pub(super) span: Span,
    /// Places have the same number if they belong to the same handler or spawned proc.
    pub(super) root: usize,
    /// Whether the thread is neither idle nor serves a call. It is *idle* at the first wait of a `loop` or of
    /// a timer's handler, outside any `for`, unless it is the handler of an input or message.
    pub(super) is_busy: bool,
    /// The `loop` that the thread is in, if nothing would begin that again after a crash.
    pub(super) unrestarted_loop: Option<Span>,
}

/// What begins some code.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Origin {
    /// `on start`, `on reboot`, or the call of a proc.
    Node,
    Timer,
    Call,
    /// An input or a message.
    Event,
}

/// Where a wait is in its own handler or proc.
#[derive(Clone, Copy)]
struct Position {
    /// The number of the handler or proc.
    code: usize,
    origin: Origin,
    has_reboot_handler: bool,
    /// The outermost `loop` around the wait.
    in_loop: Option<Span>,
    /// Whether no other wait must come before it in its code, or in a round of a `loop`.
    is_first_of_code: bool,
    is_first_of_loop: bool,
}

/// The places of a program, by their constructors. The first wait of a spawned thread is left out.
pub(super) fn places(session: &Session, program: &Program) -> BTreeMap<u32, Place> {
    let positions = positions(&session.program);
    let place = |spans: &[Span]| {
        let levels: Vec<&Position> = spans.iter().rev().filter_map(|span| positions.get(span)).collect();
        let root = levels.first()?;
        let is_idle = levels.iter().fold(root.origin == Origin::Timer, |is_idle, level| {
            is_idle && level.is_first_of_code || level.is_first_of_loop
        });
        let is_lost = root.origin == Origin::Node && !root.has_reboot_handler;

        Some(Place {
            span: spans[0],
            root: root.code,
            is_busy: root.origin == Origin::Event || root.origin != Origin::Call && !is_idle,
            unrestarted_loop: levels.iter().find_map(|level| level.in_loop).filter(|_| is_lost),
        })
    };
    program.wait_spans.iter().filter_map(|(ctor, spans)| Some((*ctor, place(spans)?))).collect()
}

/// The positions of all waits in the source.
fn positions(program: &hir::Program) -> BTreeMap<Span, Position> {
    let mut codes: Vec<(&hir::Code, Origin, bool)> = Vec::new();
    for written in program.systems.values().filter_map(|system| system.written.as_deref()) {
        codes.extend(written.members.calls.iter().map(|call| (&call.code, Origin::Call, false)));
        for kind in written.members.kinds.values() {
            let reboots = kind.handlers.iter().any(|handler| matches!(handler.event, Event::Reboot));
            codes
                .extend(kind.handlers.iter().map(|handler| (&handler.code, origin(&handler.event), reboots)));
            codes.extend(kind.procs.values().map(|proc| (&proc.code, Origin::Node, reboots)));
        }
    }

    let mut found = BTreeMap::new();
    for (number, (code, origin, has_reboot_handler)) in codes.into_iter().enumerate() {
        let here = Position {
            code: number,
            origin,
            has_reboot_handler,
            in_loop: None,
            is_first_of_code: true,
            is_first_of_loop: false,
        };
        Walk { here, found: &mut found }.visit_expr(&code.body);
    }
    found
}

fn origin(event: &Event) -> Origin {
    match event {
        Event::Start | Event::Reboot => Origin::Node,
        Event::Timeout(_) => Origin::Timer,
        Event::Input(_) | Event::Message(..) => Origin::Event,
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
                self.branch(Position { in_loop, is_first_of_loop: true, ..self.here }, round);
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
