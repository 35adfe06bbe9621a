//! What must happen in the code of a claim for a pass to mean something.

use super::Points;
use crate::coverage::index::covers;
use crate::coverage::source::CountSource;
use crate::coverage::witnesses::Need;
use std::collections::BTreeSet;
use verdi_core::Span;
use verdi_hir::hir::{self, Clauses, Expr, ExprKind, PropertyKind, Stmt, StmtKind};
use verdi_hir::visit::{TreeNode, preorder};

/// A place in a claim that needs a witness.
#[derive(Clone, Debug)]
pub(in crate::coverage) struct ClaimPoint {
    pub(in crate::coverage) need: Need,
    /// The name of the property or monitor.
    pub(in crate::coverage) property: Span,
    /// What a warning points at.
    pub(in crate::coverage) source: Span,
    /// Without this, the lack of a witness only follows from that of another.
    pub(in crate::coverage) evaluated: CountSource,
    pub(in crate::coverage) witness: CountSource,
}

impl Points {
    /// Adds the points of the user's properties and monitors in a system.
    pub(super) fn add_claims(&mut self, program: &hir::Program, members: &hir::Members) {
        for property in &members.properties {
            ClaimWalk { points: self, members, property: property.span }.property(program, &property.kind);
        }
        for monitor in &members.monitors {
            for handler in &monitor.handlers {
                ClaimWalk { points: self, members, property: monitor.span }.assertions(&handler.code.body);
            }
        }
    }
}

struct ClaimWalk<'a> {
    points: &'a mut Points,
    members: &'a hir::Members,
    property: Span,
}

impl ClaimWalk<'_> {
    fn add(&mut self, need: Need, source: Span, evaluated: CountSource, witness: CountSource) {
        if self.points.is_own(source) {
            self.points.claims.push(ClaimPoint { need, property: self.property, source, evaluated, witness });
        }
    }

    fn property(&mut self, program: &hir::Program, kind: &PropertyKind) {
        let (binders, premise, goal) = match kind {
            PropertyKind::Invariant { code, .. } => return self.invariant(program, &code.body, &[]),
            PropertyKind::Settled { code, words } => {
                self.points.settled.insert(self.property, words[0]);
                return self.invariant(program, &code.body, words);
            }
            PropertyKind::LeadsTo(binders, premise, goal) => (binders, Some(premise), goal),
            PropertyKind::Eventually(_, binders, goal) => (binders, None, goal),
        };

        for domain in &binders.domains {
            self.kind(&domain.body, Need::Binder);
        }
        self.points.filters.extend(binders.filter.as_ref().map(|filter| (self.property, filter.body.span)));
        for code in premise.into_iter().chain([goal]) {
            self.kinds(&code.body);
        }
    }

    /// `settled` has the places at which the invariant says that word.
    fn invariant(&mut self, program: &hir::Program, body: &Expr, settled: &[Span]) {
        for part in with_claimed_functions(program, body) {
            preorder(part, |node| {
                let TreeNode::Expr(expr) = node else { return };
                match &expr.kind {
                    ExprKind::Quantifier(true, clauses, claim) => self.forall(expr.span, clauses, claim),
                    // `a ==> false` claims that `a` is never true.
                    ExprKind::Implies(_, right) if is_false(right) => {}
                    ExprKind::Implies(left, _)
                        if !is_fixed(left) || settled.iter().any(|word| covers(left.span, *word)) =>
                    {
                        // Lowering assigns `true` to the result, and then the value of the right side.
                        let [evaluated, applied] = [0, 1].map(|nth| CountSource::Assign(expr.span, nth));
                        self.add(Need::Premise, left.span, evaluated, applied);
                    }
                    _ => {}
                }
            });
        }
        self.kinds(body);
    }

    /// For `forall x in xs, y in ys if p`: one point for each collection, and one for the filter.
    fn forall(&mut self, span: Span, clauses: &Clauses, claim: &Expr) {
        if is_false(claim) {
            return;
        }
        let mut evaluated = CountSource::Within(span);
        for (_, source) in &clauses.binders {
            let drawn = CountSource::Elements(source.span);
            self.add(Need::Element, source.span, evaluated, drawn.clone());
            evaluated = drawn;
        }
        if let Some(filter) = &clauses.filter {
            self.add(Need::Filter, filter.span, evaluated, CountSource::Within(claim.span));
        }
    }

    /// The places at which an expression goes through the nodes of a kind.
    fn kinds(&mut self, body: &Expr) {
        preorder(body, |node| {
            let TreeNode::Expr(expr) = node else { return };
            let (clauses, need) = match &expr.kind {
                ExprKind::Quantifier(true, clauses, _) => (clauses, Need::Element),
                ExprKind::Quantifier(false, clauses, _)
                | ExprKind::Comprehension(_, clauses)
                | ExprKind::MapComprehension(_, _, clauses)
                | ExprKind::Fold(_, _, clauses)
                | ExprKind::Count(clauses) => (clauses, Need::Node),
                _ => return,
            };
            for (_, source) in &clauses.binders {
                self.kind(source, need);
            }
        });
    }

    /// Adds a point if `source` is a kind. The number of its nodes is known even where code is not watched.
    fn kind(&mut self, source: &Expr, need: Need) {
        if let ExprKind::Nodes(Some(id)) = source.kind
            && let Some(declared) = self.members.kinds.get(id)
        {
            let claimed = CountSource::Claimed(self.property);
            // In a transformed system, the kind may have another name. Then it does not count as empty.
            let nodes = CountSource::First(vec![CountSource::Nodes(declared.name.clone()), claimed.clone()]);
            self.add(need, source.span, claimed, nodes);
        }
    }

    /// The `assert`s of a monitor's handler. `assert false` claims that it never runs, so it needs only the
    /// conditions around it to be tested.
    fn assertions(&mut self, body: &Expr) {
        let is_unconditional = |span: Span| matches!(&body.kind, ExprKind::Block(stmts, _) if stmts.iter().any(|it| it.span == span));
        let mut tests = Vec::new();
        let mut has_denial = false;
        preorder(body, |node| {
            let TreeNode::Stmt(Stmt { kind: StmtKind::Assert(condition, _), span }) = node else { return };
            tests.extend((!is_fixed(condition)).then_some(*span));
            has_denial |= is_false(condition) && !is_unconditional(*span);
        });

        if tests.is_empty() && has_denial {
            // The code that selects the handler has the span of the whole body.
            let inside = CountSource::Within(Span { start: body.span.start + 1, ..body.span });
            self.add(Need::MonitorHandler, body.span, CountSource::Claimed(self.property), inside);
        }
        for span in tests {
            self.add(Need::Assertion, span, CountSource::Claimed(self.property), CountSource::Within(span));
        }
    }
}

/// The body of an invariant, and those of the functions that it claims to be true. A function in another
/// place, such as the left side of `==>`, claims nothing.
fn with_claimed_functions<'p>(program: &'p hir::Program, body: &'p Expr) -> Vec<&'p Expr> {
    let mut called = BTreeSet::new();
    let mut claimed = vec![body];
    while let Some(expr) = claimed.pop() {
        match &expr.kind {
            ExprKind::And(left, right) => claimed.extend([&**left, &**right]),
            ExprKind::Implies(_, inner)
            | ExprKind::Quantifier(true, _, inner)
            | ExprKind::Block(_, Some(inner)) => claimed.push(inner),
            ExprKind::Call(function, ..) if called.insert(*function) => {
                claimed.push(&program.fns[*function].code.body)
            }
            _ => {}
        }
    }
    std::iter::once(body).chain(called.into_iter().map(|function| &program.fns[function].code.body)).collect()
}

fn is_false(expr: &Expr) -> bool {
    matches!(expr.kind, ExprKind::Bool(false))
}

/// Whether an expression depends only on literals and the parameters of the system.
fn is_fixed(expr: &Expr) -> bool {
    match &expr.kind {
        ExprKind::Int(_) | ExprKind::Bool(_) | ExprKind::Str(_) | ExprKind::Param(_) | ExprKind::Nodes(_) => {
            true
        }
        ExprKind::Op(_, args) | ExprKind::Tuple(args) | ExprKind::List(args) => args.iter().all(is_fixed),
        ExprKind::And(a, b) | ExprKind::Or(a, b) => is_fixed(a) && is_fixed(b),
        _ => false,
    }
}
