//! What keeps a check from forgetting instants, apart from the comparisons that [`super::time`] guards: places where packets or operations
//! are compared or ordered without any code of the program.

use super::Lowering;
use crate::hir::{Effect, Expr, ExprKind, FnRole, Program, Stmt, StmtKind, Ty};
use crate::visit::{TreeNode, preorder};
use rustc_hash::FxHashSet;
use verdi_core::{self as core, Op, PacketStore, RuleAction, Span, TyId};

/// How code reads `packets`, by the places of the expressions. Parents are lowered before their children.
#[derive(Default)]
pub(super) struct PacketUses {
    /// The lists whose order does not matter.
    unordered: FxHashSet<Span>,
    /// The first read, other than by a binder of a rule.
    first: Option<Span>,
    /// The first read whose result may depend on the order.
    ordered: Option<Span>,
}

impl PacketUses {
    /// Notes the domain of a rule's binder.
    pub(super) fn domain(&mut self, domain: &Expr) {
        self.unordered.insert(domain.span);
    }

    pub(super) fn stmt(&mut self, stmt: &Stmt) {
        let StmtKind::For(_, source, body) = &stmt.kind else { return };
        let mut only_moves_packets = true;
        preorder(body, |node| match node {
            TreeNode::Stmt(Stmt { kind: StmtKind::Return(_) | StmtKind::Leave(_), .. })
            | TreeNode::Place(_)
            | TreeNode::Expr(Expr { kind: ExprKind::Packets, .. }) => only_moves_packets = false,
            TreeNode::Stmt(inner) => {
                only_moves_packets &= matches!(inner.kind.effect(), Effect::None | Effect::Packets)
            }
            TreeNode::Expr(_) | TreeNode::Pattern(_) => {}
        });
        self.unordered.extend(only_moves_packets.then_some(source.span));
    }

    pub(super) fn expr(&mut self, expr: &Expr, program: &Program) {
        let is_unordered = self.unordered.contains(&expr.span);
        let sources = match &expr.kind {
            ExprKind::Packets | ExprKind::DistinctPackets | ExprKind::Heads => {
                self.first = self.first.or(matches!(expr.kind, ExprKind::Packets).then_some(expr.span));
                self.ordered = self.ordered.or((!is_unordered).then_some(expr.span));
                return;
            }
            // All of its code has the place of the function.
            ExprKind::Call(id, ..) if program.fns[*id].role == FnRole::ThreadPackets => {
                self.unordered.insert(program.fns[*id].span);
                self.ordered = self.ordered.or((!is_unordered).then_some(expr.span));
                return;
            }
            ExprKind::Op(Op::ListLen | Op::ListIsEmpty | Op::ListContains, args) => {
                self.unordered.insert(args[0].span);
                return;
            }
            ExprKind::Quantifier(_, clauses, _)
            | ExprKind::Count(clauses)
            | ExprKind::Fold(_, _, clauses) => clauses,
            ExprKind::Comprehension(_, clauses) if is_unordered || matches!(expr.ty, Ty::Set(_)) => clauses,
            _ => return,
        };
        self.unordered.extend(sources.binders.iter().map(|(_, source)| source.span));
    }
}

impl Lowering<'_> {
    /// Why no instant may be forgotten, if that is so.
    pub(super) fn obstacle_to_forgetting(&self) -> Option<(Span, String)> {
        let core::Program { types, special, network, functions, observers, .. } = &self.core;
        // A duration that is computed from a forgotten instant is only a bound, too.
        let has_time =
            |ty: TyId| self.core.keeps_instants() && types.contains(ty, |part| types.is_time(part));
        let compares_operations = observers.values().find(|it| it.specification().is_some());
        let compares_operations = compares_operations.filter(|_| has_time(special.output)).map(|it| it.span);
        let removes = |rule: &&core::Rule| {
            let mut stmts = functions[rule.body].body.walk();
            stmts.any(|it| matches!(it.kind, core::StmtKind::Rule(RuleAction::RemovePacket(_))))
        };
        let removal = network.rules.values().find(removes).map(|rule| rule.span);
        let (declared, uses) = (&self.hir.networks[self.network], &self.time.packet_uses);
        let is_set = declared.packets == PacketStore::Set;
        let of_packets = [
            (
                removal.or(uses.first).filter(|_| is_set),
                "this distinguishes packets that are in a set and contain instants",
            ),
            (
                removal.filter(|_| crate::waits::hides_packets(self.hir, declared)),
                "this removes packets with instants, in a network that keeps or makes packets",
            ),
            (
                uses.ordered.filter(|_| declared.packets != PacketStore::Fifo),
                "this may depend on the order of packets, which follows their instants",
            ),
        ];
        let of_packets = of_packets.into_iter().filter(|_| has_time(special.message));
        let mut all = [(compares_operations, "this compares answers that have instants or durations")]
            .into_iter()
            .chain(of_packets);
        all.find_map(|(place, why)| Some((place?, why.to_owned())))
    }
}
