//! Makes operands run in the order in which they are written.
//!
//! HIR has labelled arguments in the order of their declaration and `x in xs` as `xs.contains(x)`, and every later pass evaluates
//! operands in that order. An operand that would then run too late is put into a variable first. This is done only where the order can be
//! observed, because such a variable is part of the node's state during a wait.

use crate::build::{block, block_with, named, run, unit};
use crate::hir::{
    Effect, Expr, ExprKind, FieldId, Local, LocalId, PlaceRoot, Proc, ProcId, Stmt, StmtKind, Wait, WaitFor,
};
use crate::visit::{TreeNode, VisitorMut, preorder};
use cranelift_entity::PrimaryMap;
use smol_str::SmolStr;
use std::collections::BTreeSet;
use verdi_core::ColdSort;

type Procs = PrimaryMap<ProcId, Proc>;

/// Rewrites the expressions that it visits. Their spans must be those of the source.
pub(crate) struct WrittenOrder<'c> {
    pub(crate) locals: &'c mut PrimaryMap<LocalId, Local>,
    /// The procs that the code can call.
    pub(crate) procs: &'c Procs,
}

impl WrittenOrder<'_> {
    /// Replaces by variables the operands that have to run earlier than their position says. Returns the statements that bind these.
    fn hoist(&mut self, operands: Vec<&mut Expr>) -> Vec<Stmt> {
        if operands.is_sorted_by_key(|operand| operand.span.start) {
            return Vec::new();
        }
        let mut written: Vec<(usize, &mut Expr)> = operands.into_iter().enumerate().collect();
        written.cold_sort_by_key(|(_, operand)| operand.span.start);
        let footprints: Vec<Footprint> =
            written.iter().map(|(_, operand)| Footprint::of(operand, self.procs)).collect();
        if footprints.iter().all(|footprint| footprint.writes.is_empty()) {
            return Vec::new();
        }
        let mut is_hoisted = vec![false; written.len()];
        for at in (0..written.len()).rev() {
            is_hoisted[at] = (at + 1..written.len()).any(|later| {
                let overtakes = is_hoisted[later] || written[later].0 < written[at].0;
                overtakes && footprints[at].conflicts_with(&footprints[later])
            });
        }
        let mut stmts = Vec::new();
        for ((_, operand), is_hoisted) in written.into_iter().zip(is_hoisted) {
            if is_hoisted {
                self.name(operand, &mut stmts);
            }
        }
        stmts
    }

    /// Puts an operand into a variable. No variable holds a function, so a closure gets one for each capture.
    fn name(&mut self, operand: &mut Expr, stmts: &mut Vec<Stmt>) {
        if !operand.ty.is_function() {
            *operand = named(self.locals, stmts, "#operand", operand.clone());
        } else if let ExprKind::Call(_, _, captures) = &mut operand.kind {
            for capture in captures {
                self.name(capture, stmts);
            }
        }
    }
}

impl VisitorMut for WrittenOrder<'_> {
    fn visit_expr(&mut self, expr: &mut Expr) {
        self.walk_expr(expr);
        let mut stmts = self.hoist(reorderable_operands(&mut expr.kind));
        if stmts.is_empty() {
            return;
        }
        *expr = if expr.ty == unit() {
            stmts.push(run(expr.clone()));
            block(expr.span, stmts)
        } else {
            block_with(expr.span, stmts, expr.clone())
        };
    }
}

/// The operands of an expression that can have them in another order than the source.
fn reorderable_operands(kind: &mut ExprKind) -> Vec<&mut Expr> {
    match kind {
        ExprKind::Op(_, operands)
        | ExprKind::Make(_, operands)
        | ExprKind::Call(_, _, operands)
        | ExprKind::CallProc(_, operands)
        | ExprKind::Wait(_, operands)
        | ExprKind::InnerHandler(_, operands)
        | ExprKind::Machine(_, operands) => operands.iter_mut().collect(),
        ExprKind::Copy(_, base, changes) => {
            std::iter::once(&mut **base).chain(changes.iter_mut().map(|(_, value)| value)).collect()
        }
        _ => Vec::new(),
    }
}

/// Whether an expression may change a field or timer of its node, itself or in a proc.
pub(crate) fn changes_node(expr: &Expr, procs: &Procs) -> bool {
    Footprint::of(expr, procs).writes.iter().any(|it| matches!(it, Resource::Field(_) | Resource::Timers))
}

/// Whether it can be observed which of two expressions runs first.
pub(crate) fn depend_on_order(first: &Expr, second: &Expr, procs: &Procs) -> bool {
    Footprint::of(first, procs).conflicts_with(&Footprint::of(second, procs))
}

/// Something that code reads or changes.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Resource {
    Local(LocalId),
    Field(FieldId),
    NetVar(SmolStr),
    Clock,
    Timers,
    /// The state of the node that a transformer wraps.
    Inner,
    /// The packets and the history, and the course of the step: what it chooses, and where it ends.
    Surroundings,
}

/// An over-approximation of what an expression does.
#[derive(Default)]
struct Footprint {
    reads: BTreeSet<Resource>,
    writes: BTreeSet<Resource>,
    /// Whether it may wait. Anything but variables can change meanwhile.
    waits: bool,
    /// Whether the code after it may run in a later step, or not at all.
    interrupts: bool,
    may_fault: bool,
}

impl Footprint {
    fn of(expr: &Expr, procs: &Procs) -> Self {
        let mut footprint = Self::default();
        let mut called = BTreeSet::new();
        // Each body, and whether it is that of a proc.
        let mut open = vec![(expr, false)];
        while let Some((body, is_in_proc)) = open.pop() {
            preorder(body, |node| {
                if let TreeNode::Expr(expr) = node
                    && let ExprKind::CallProc(id, _)
                    | ExprKind::Wait(Wait { until: WaitFor::Proc(id), .. }, _) = expr.kind
                    && called.insert(id)
                {
                    open.extend(procs.get(id).map(|proc| (&proc.code.body, true)));
                }
                footprint.add(node, is_in_proc);
            });
        }
        footprint
    }

    /// The variables of a proc and its `return` do not concern its caller.
    fn add(&mut self, node: TreeNode<'_>, is_in_proc: bool) {
        match node {
            TreeNode::Expr(Expr { kind: ExprKind::Local(_), .. }) if is_in_proc => {}
            TreeNode::Expr(expr) => self.add_expr(&expr.kind),
            TreeNode::Stmt(Stmt { kind: StmtKind::Return(_) | StmtKind::Leave(_), .. }) if !is_in_proc => {
                self.interrupt()
            }
            TreeNode::Stmt(Stmt { kind: StmtKind::Spawn { .. }, .. }) => {
                self.writes.insert(Resource::Surroundings);
            }
            TreeNode::Stmt(Stmt { kind: StmtKind::Assert(..), .. }) => self.may_fault = true,
            TreeNode::Stmt(stmt) => {
                if let StmtKind::Update(_, op, _) = stmt.kind {
                    self.may_fault |= !op.info().faults.is_empty();
                }
                self.writes.extend(match stmt.kind.effect() {
                    Effect::None | Effect::State => None,
                    Effect::Timer => Some(Resource::Timers),
                    Effect::Send(..) | Effect::Output | Effect::Packets | Effect::Fire(_) => {
                        Some(Resource::Surroundings)
                    }
                });
            }
            TreeNode::Place(place) => {
                self.may_fault |= !place.path.is_empty();
                self.writes.extend(match &place.root {
                    PlaceRoot::Local(local) => (!is_in_proc).then_some(Resource::Local(*local)),
                    PlaceRoot::Field(field) => Some(Resource::Field(*field)),
                    PlaceRoot::NetVar(name) => Some(Resource::NetVar(name.clone())),
                });
            }
            TreeNode::Pattern(_) => {}
        }
    }

    fn add_expr(&mut self, kind: &ExprKind) {
        match kind {
            ExprKind::Local(local) => _ = self.reads.insert(Resource::Local(*local)),
            ExprKind::Field(field) => _ = self.reads.insert(Resource::Field(*field)),
            ExprKind::NetVar(name) => _ = self.reads.insert(Resource::NetVar(name.clone())),
            ExprKind::Now(_) => _ = self.reads.insert(Resource::Clock),
            ExprKind::InnerState(_) => _ = self.reads.insert(Resource::Inner),
            ExprKind::NodeField(..)
            | ExprKind::Packets
            | ExprKind::DistinctPackets
            | ExprKind::Heads
            | ExprKind::Timers(_)
            | ExprKind::Inputs(_)
            | ExprKind::Trace
            | ExprKind::Monitor(..)
            | ExprKind::Waiting(_) => _ = self.reads.insert(Resource::Surroundings),
            ExprKind::Op(op, _) => self.may_fault |= !op.info().faults.is_empty(),
            ExprKind::Call(..) | ExprKind::Apply(..) | ExprKind::Machine(..) | ExprKind::Fold(..) => {
                self.may_fault = true
            }
            ExprKind::InnerHandler(..) => {
                self.writes.insert(Resource::Inner);
                self.may_fault = true;
            }
            ExprKind::Choose(_) => self.interrupt(),
            ExprKind::Wait(..) => {
                self.waits = true;
                self.interrupt();
            }
            ExprKind::Int(_)
            | ExprKind::Queued(_)
            | ExprKind::Bool(_)
            | ExprKind::Str(_)
            | ExprKind::Duration(_)
            | ExprKind::Param(_)
            | ExprKind::SelfNode
            | ExprKind::FirstCaller
            | ExprKind::NodeIs(..)
            | ExprKind::Nodes(_)
            | ExprKind::SingleNode(_)
            | ExprKind::Tuple(_)
            | ExprKind::List(_)
            | ExprKind::Set(_)
            | ExprKind::Map(_)
            | ExprKind::Comprehension(..)
            | ExprKind::MapComprehension(..)
            | ExprKind::Count(_)
            | ExprKind::Quantifier(..)
            | ExprKind::Make(..)
            | ExprKind::Copy(..)
            | ExprKind::Get(..)
            | ExprKind::EffectsField(..)
            | ExprKind::And(..)
            | ExprKind::Or(..)
            | ExprKind::Implies(..)
            | ExprKind::Is(..)
            | ExprKind::If(..)
            | ExprKind::Match(..)
            | ExprKind::Block(..)
            | ExprKind::Scope(..)
            | ExprKind::CallProc(..)
            | ExprKind::Error => {}
        }
    }

    fn interrupt(&mut self) {
        self.interrupts = true;
        self.writes.insert(Resource::Surroundings);
    }

    /// Whether it can be observed which of two expressions runs first. If both fault, either fault may be reported.
    fn conflicts_with(&self, other: &Self) -> bool {
        self.affects(other) || other.affects(self)
    }

    fn affects(&self, other: &Self) -> bool {
        let is_changed =
            |used: &Resource| self.writes.contains(used) || self.waits && !matches!(used, Resource::Local(_));
        other.reads.iter().chain(&other.writes).any(is_changed)
            || self.interrupts && (other.may_fault || !other.writes.is_empty())
    }
}
