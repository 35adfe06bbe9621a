//! The statements of proofs: ghost code, `keeps` and contracts, whether they stand in a handler or in an annotation.

use super::proof::{contains, on_one_line};
use crate::check::body::build::make;
use crate::check::body::effects::EffectFree;
use crate::check::body::{BodyChecker, Context, Scope};
use crate::check::resolve::owner::Owner;
use crate::hir::{
    Annotations, Contract, Expr, ExprKind, FieldId, Keeps, KindId, LocalId, Stmt, StmtKind, Ty,
};
use crate::visit::{TreeNode, preorder};
use rustc_hash::FxHashSet;
use verdi_diagnostics::{Diagnostic, Span, codes};
use verdi_syntax::ast::{self, Position, ProofClause, ProofStmt};

pub(crate) const GHOST_NOTE: &str = "ghost code can only change its own variables and the `ghost state` of a proof, so that the system does the same without it";

/// What is known of the ghost code of a body.
#[derive(Default)]
pub(crate) struct GhostCode {
    /// Whether the current code is ghost code.
    pub(crate) is_current: bool,
    pub(crate) annotations: Annotations,
    /// The clauses that a loop or a proc has taken.
    taken: FxHashSet<Span>,
    /// Within what is to be proved: the number of locals before it. It is evaluated more than once, so it changes nothing but its own.
    pub(crate) claim_from: Option<usize>,
    /// Within `keeps` or `ensures`: the number of scopes around it, and the values of `old(…)` so far.
    olds: Option<(usize, Vec<(LocalId, Expr)>)>,
}

/// A `keeps`, `requires` or `ensures`, with the module whose names it has.
struct Clause {
    module: usize,
    span: Span,
    kind: ProofClause,
    condition: ast::Expr,
    uses: Vec<ast::Name>,
}

impl Clause {
    fn is_of_invariants(&self) -> bool {
        matches!(&self.condition.kind, ast::ExprKind::Name(name) if name.text == "invariants")
    }
}

/// The ghost statements of a block, each with the number of other statements before it.
pub(crate) type GhostStmts = Vec<(usize, Stmt)>;

impl<'a> BodyChecker<'_, 'a> {
    /// Takes a statement out of its block if it is for a proof. Returns whether it has.
    pub(crate) fn takes_for_proof(&mut self, stmt: &ast::Stmt, at: usize, into: &mut GhostStmts) -> bool {
        let ast::StmtKind::Proof(kind) = &stmt.kind else { return false };
        self.checker.proofs.text.push(stmt.span);
        match kind {
            _ if !self.checker.proofs.are_checked || self.ghost.taken.contains(&stmt.span) => {}
            ProofStmt::Ghost(inner) if !self.ghost.is_current => {
                if self.allows_ghost_code(stmt.span) {
                    into.push((at, self.as_ghost(self.env.module, |this| this.stmt(inner))));
                }
            }
            ProofStmt::Ghost(_) | ProofStmt::Assert(..) | ProofStmt::Clause(..) => return false,
        }
        true
    }

    /// A statement that [`Self::takes_for_proof`] has left.
    pub(crate) fn proof_stmt(&mut self, span: Span, stmt: &ProofStmt) -> StmtKind {
        let message = match stmt {
            ProofStmt::Ghost(inner) => return self.stmt(inner).kind,
            ProofStmt::Assert(e, uses) if self.ghost.is_current && !self.is_in_literal() => {
                return StmtKind::Assert(self.obligation(e, uses), self.checker.text_of(e.span));
            }
            ProofStmt::Assert(..) => "only a `ghost assert` is proved, and can say what its proof uses",
            ProofStmt::Clause(ProofClause::Keeps, ..) => {
                "`keeps` can only appear directly in the body of a `for` or a proc"
            }
            ProofStmt::Clause(..) => {
                "`requires` and `ensures` can only appear directly in the body of a proc"
            }
        };
        self.error(codes::V0418, span, message);
        crate::check::body::place::error_stmt(span)
    }

    fn obligation(&mut self, e: &ast::Expr, uses: &[ast::Name]) -> Expr {
        let uses = self.checker.uses_of(self.env.owner, uses, None);
        self.checker
            .proof_mut(self.env.owner)
            .into_iter()
            .for_each(|it| _ = it.uses.insert(e.span, uses.clone()));
        let outer = self.ghost.claim_from.replace(self.locals.len());
        let expr = self.scoped(|this| this.cond(e));
        self.ghost.claim_from = outer;
        self.expect(&expr, &Ty::Bool, format_args!("a claim of a proof"));
        expr
    }

    /// Reports if it is not.
    fn allows_ghost_code(&mut self, span: Span) -> bool {
        if self.is_in_literal() {
            self.error(codes::V0418, span, "ghost code is not allowed in a function literal");
            return false;
        }
        if self.ghost.claim_from.is_some() {
            self.error(codes::V0418, span, "a claim of a proof cannot contain `keeps`");
            return false;
        }
        let is_allowed = self.ghost.is_current
            || matches!(self.env.context, Context::Handler | Context::Proc(_)) && self.effect_free.is_empty();
        if !is_allowed {
            let message =
                "ghost code is only allowed in a handler or proc, outside guards and comprehensions";
            self.error(codes::V0418, span, message);
        }
        is_allowed
    }

    /// Checks ghost code that has the names of a module.
    fn as_ghost<R>(&mut self, module: usize, check: impl FnOnce(&mut Self) -> R) -> R {
        let control = std::mem::take(&mut self.ghost_control);
        let outer = (self.env.module, self.ghost.is_current, self.taint, control);
        (self.env.module, self.ghost.is_current) = (module, true);
        let result = self.without_effects(EffectFree::GhostCode, check);
        (self.env.module, self.ghost.is_current, self.taint, self.ghost_control) = outer;
        result
    }

    /// The code of the annotations that fit a statement, each with its module.
    fn annotations_of(&mut self, statement: Span, position: Position) -> Vec<(usize, &'a ast::Block)> {
        if self.ghost.is_current || self.checker.proofs.anchors.is_empty() {
            return Vec::new();
        }
        let text = self.checker.text_of(statement);
        let text = match position {
            Position::Loop => text.trim_start_matches("for "),
            Position::Proc => text.trim_start_matches("proc "),
            Position::Before | Position::After => &text,
        };
        let fitting = self.checker.proofs.anchors.iter_mut().filter(|it| {
            it.decl.position == position
                && it.bodies.iter().any(|body| contains(*body, statement))
                && text.starts_with(&on_one_line(&it.decl.statement.0))
        });
        // A second statement is reported, and does not get the code.
        let first = fitting.filter_map(|it| {
            it.found.insert(statement);
            (it.found.len() == 1).then_some((it.module, &it.decl.body))
        });
        first.collect()
    }

    /// Adds the ghost code that annotations have for one side of a statement.
    pub(crate) fn annotate(&mut self, statement: Span, side: Position, at: usize, into: &mut GhostStmts) {
        for (module, code) in self.annotations_of(statement, side) {
            if self.allows_ghost_code(code.span) {
                self.as_ghost(module, |this| {
                    into.extend(code.stmts.iter().map(|stmt| (at, this.stmt(stmt))));
                    into.extend(
                        code.result.iter().map(|e| (at, Stmt { span: e.span, kind: this.expr_stmt(e) })),
                    );
                });
            }
        }
    }

    /// The clauses of a loop or a proc, in its body and in its annotations. There are none in the run that checks no proofs.
    fn clauses_of(&mut self, span: Span, position: Position, body: &ast::Block) -> Vec<Clause> {
        let clause = |module: usize, stmt: &ast::Stmt| match &stmt.kind {
            ast::StmtKind::Proof(ProofStmt::Clause(kind, e, uses))
                if position == Position::Proc || *kind == ProofClause::Keeps =>
            {
                Some(Clause {
                    module,
                    span: stmt.span,
                    kind: *kind,
                    condition: e.clone(),
                    uses: uses.clone(),
                })
            }
            _ => None,
        };
        let mut clauses = Vec::from_iter(body.stmts.iter().filter_map(|it| clause(self.env.module, it)));
        for (module, code) in self.annotations_of(span, position) {
            clauses.extend(code.stmts.iter().filter_map(|it| clause(module, it)));
            let other = code.stmts.iter().find(|it| clause(module, it).is_none()).map(|it| it.span);
            if let Some(other) = other.or(code.result.as_ref().map(|it| it.span)) {
                let message = match position {
                    Position::Proc => {
                        "the annotation of a proc only has `requires`, `ensures` and `keeps invariants`"
                    }
                    _ => "the annotation of a loop only has `keeps`",
                };
                let report = Diagnostic::error(codes::V0418, other, message);
                self.report(report.note("put other ghost code `before` or `after` a statement"));
            }
        }
        self.ghost.taken.extend(clauses.iter().map(|it| it.span));
        let is_checked = self.checker.proofs.are_checked
            && clauses.first().is_some_and(|it| self.allows_ghost_code(it.span));
        if is_checked { clauses } else { Vec::new() }
    }

    fn condition_of(&mut self, clause: &Clause) -> Expr {
        self.as_ghost(clause.module, |this| this.obligation(&clause.condition, &clause.uses))
    }

    /// Checks the contract of a proc, whose parameters are declared. Returns its place, if it has one.
    pub(crate) fn contract(&mut self, decl: &ast::ProcDecl, result: Option<&Ty>) -> Option<Span> {
        let clauses = self.clauses_of(decl.span, Position::Proc, &decl.body);
        let (place, of_kind) =
            (clauses.first()?.span, |kind| clauses.iter().filter(move |it| it.kind == kind));
        let has_no_proof = match self.env.owner {
            Owner::System(id) => self.checker.is_library_node(id).then_some("a library node"),
            Owner::Transformer(id) if !self.checker.program.transformers[id].machine => {
                Some("a transformer of systems")
            }
            Owner::Transformer(_) | Owner::Module | Owner::Network(_) => None,
        };
        if let Some(owner) = has_no_proof {
            let report =
                Diagnostic::error(codes::V0418, place, format!("a proc of {owner} cannot have a contract"));
            self.report(report.note("the prover inlines the proc at each call"));
        }
        let requires = of_kind(ProofClause::Requires).map(|it| self.condition_of(it)).collect();
        let result = result.map(|ty| self.new_local("result", Span::default(), ty.clone(), false));
        result.iter().for_each(|it| self.info[*it].exempt = true);
        self.ghost.olds = Some((self.scopes.len(), Vec::new()));
        self.scopes.push(Scope::from_iter(result.map(|it| ("result".into(), it))));
        let ensures = of_kind(ProofClause::Ensures).map(|it| self.condition_of(it)).collect();
        self.scopes.pop();
        let olds = self.ghost.olds.take().map(|it| it.1).unwrap_or_default();
        for other in of_kind(ProofClause::Keeps).filter(|it| !it.is_of_invariants() || !it.uses.is_empty()) {
            let report = Diagnostic::error(
                codes::V0418,
                other.span,
                "a proc can only say `keeps invariants`, without `uses`",
            );
            self.report(
                report.note("write another condition after `requires`, after `ensures`, or after both"),
            );
        }
        let keeps_invariants = of_kind(ProofClause::Keeps).next().is_some();
        let contract = Contract { requires, ensures, keeps_invariants, olds, result };
        self.ghost.annotations.contracts.insert(decl.body.span, contract);
        Some(place)
    }

    /// Checks what a loop keeps. This does not see the variables of a round.
    pub(crate) fn keeps(&mut self, span: Span, source: &Expr, body: &ast::Block) {
        let clauses = self.clauses_of(span, Position::Loop, body);
        if clauses.is_empty() {
            return;
        }
        let (name, ty) = match self.infer.shallow(&source.ty) {
            Ty::Set(key) | Ty::Map(key, _) => ("visited", Ty::Set(key)),
            _ => ("rounds", Ty::Int),
        };
        let progress = self.new_local(name, Span::default(), ty, false);
        self.info[progress].exempt = true;
        self.ghost.olds = Some((self.scopes.len(), Vec::new()));
        self.scopes.push(Scope::from_iter([(name.into(), progress)]));
        let mut conditions = Vec::new();
        for clause in &clauses {
            if !clause.is_of_invariants() {
                conditions.push(self.condition_of(clause));
            } else if clauses.len() > 1 || !clause.uses.is_empty() || self.ghost.is_current {
                let message = "`keeps invariants` must appear alone in a loop of the system, without `uses`";
                self.error(codes::V0418, clause.span, message);
            }
        }
        self.scopes.pop();
        let olds = self.ghost.olds.take().map(|it| it.1).unwrap_or_default();
        self.ghost.annotations.loops.insert(body.span, Keeps { conditions, olds, progress });
    }

    /// `old(e)`, if this is one.
    pub(crate) fn old(&mut self, span: Span, name: &ast::Name, args: &[ast::Arg]) -> Option<Expr> {
        let ("old", [arg]) = (name.text.as_str(), args) else { return None };
        let (depth, mut olds) = self.ghost.olds.take()?;
        // The scope at `depth` has `result` or the progress of the loop. Later ones have the variables of quantifiers and patterns.
        let (own, bound) = (self.scopes.remove(depth), self.scopes[depth..].to_vec());
        let value = self.positional(arg, None);
        self.scopes.insert(depth, own);
        preorder(&value, |it| {
            if let TreeNode::Expr(Expr { kind: ExprKind::Local(local), span, .. }) = it
                && let Some((name, _)) = bound.iter().flatten().find(|it| it.1 == local)
            {
                let report = Diagnostic::error(codes::V0418, *span, format!("`{name}` has no old value"));
                self.report(report.note("write `old` around the field alone, as in `old(items)[i]`"));
            }
        });
        let (local, ty) = (self.new_local("", span, value.ty.clone(), false), value.ty.clone());
        olds.push((local, value));
        self.ghost.olds = Some((depth, olds));
        Some(make(span, ty, ExprKind::Local(local)))
    }

    /// The ghost state of a proof that a name means here.
    pub(crate) fn ghost_state(&mut self, name: &ast::Name) -> Option<(smol_str::SmolStr, Ty)> {
        let sees = self.ghost.is_current || matches!(self.env.context, Context::World | Context::Fn);
        let state = self.checker.ghost_state(self.env.owner, &name.text).filter(|_| sees)?;
        let (found, declaration) = ((state.name.clone(), state.ty.clone()), state.span);
        self.checker.refer(name.span, declaration);
        Some(found)
    }

    /// In a claim of a proof: `n.timer`, whether a timer of a node is armed. It is read as a field after all others.
    pub(crate) fn timer_as_field(&mut self, kind: KindId, name: &ast::Name) -> Option<FieldId> {
        let is_in_claim = self.env.context == Context::World && self.checker.is_in_proof(name.span);
        let timer = self.checker.uses.timer(self.env.owner, kind, &name.text).filter(|_| is_in_claim)?;
        self.checker.refer_to_timer(name.span, self.env.owner, Some(kind), &name.text);
        Some(FieldId::from_u32(self.checker.members(self.env.owner)?.kinds[kind].fields.len() as u32 + timer))
    }

    /// Gives the ghost code of this body to the proof, once it has its final types.
    pub(crate) fn hand_over_ghost_code(&mut self) {
        let Annotations { statements, loops, contracts, .. } = std::mem::take(&mut self.ghost.annotations);
        if !(statements.is_empty() && loops.is_empty() && contracts.is_empty())
            && let Some(proof) = self.checker.proof_mut(self.env.owner)
        {
            proof.annotations.statements.extend(statements);
            proof.annotations.loops.extend(loops);
            proof.annotations.contracts.extend(contracts);
        }
    }
}
