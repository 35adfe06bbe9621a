//! A formula as a tree of parts that can be evaluated one by one.
//!
//! Each part is a *probe*: code whose parameters are the variables that the quantifiers and patterns around it have
//! bound. Probes are lowered with the check, so a part means exactly what it means in a property.
//!
//! A page that was saved with `--out run.html` has no server. It evaluates a subset of the expressions
//! itself, in `verdi-page/web/src/saved/`.

use verdi_core::ColdSort;
use verdi_diagnostics::{Files, Span};
use verdi_hir::hir::{Clauses, Code, Expr, ExprKind, LocalId, Ty};
use verdi_hir::visit::{TreeNode, Visitor, preorder};

/// An expression in a formula.
pub(super) struct Part {
    pub(super) span: Span,
    /// The position of the probe that computes it.
    pub(super) probe: usize,
    pub(super) children: Vec<Child>,
}

/// What the value of a part depends on.
pub(super) enum Child {
    /// An operand that is always evaluated.
    Operand(Part),
    /// The right side of `||`, which is evaluated if the left side is false.
    Alternative(Part),
    /// An expression that is evaluated once for each way to bind some further variables: the body of a quantifier or
    /// sum, or the right side of `&&` and `==>`, for which there is at most one way.
    Cases(Cases),
}

/// See [`Child::Cases`].
pub(super) struct Cases {
    /// The position of the probe that lists the values of the variables, as tuples.
    pub(super) probe: usize,
    /// The names of the variables.
    pub(super) names: Vec<String>,
    /// The value of the body that settles a quantifier.
    pub(super) decisive: Option<bool>,
    pub(super) body: Part,
}

/// The places of the word `settled` in a claim. Its code has `true` there.
pub(super) fn settled_words(code: &Code, files: &Files) -> Vec<Span> {
    let mut words: Vec<Span> = Vec::new();
    preorder(&code.body, |node| {
        if let TreeNode::Expr(Expr { span, kind: ExprKind::Bool(true), .. }) = node
            && files.slice(*span) == "settled"
        {
            words.push(*span);
        }
    });
    words
}

/// Splits code without parameters. Returns the part that is the whole, and the probes of all parts.
pub(super) fn split(code: &Code, files: &Files) -> (Part, Vec<Code>) {
    let mut splitter = Splitter { code, settled: settled_words(code, files), probes: Vec::new() };
    (splitter.part(&code.body, &[]), splitter.probes)
}

struct Splitter<'c> {
    code: &'c Code,
    /// See [`settled_words`].
    settled: Vec<Span>,
    probes: Vec<Code>,
}

impl Splitter<'_> {
    fn probe(&mut self, body: Expr, scope: &[LocalId]) -> usize {
        self.probes.push(Code { params: scope.to_vec(), locals: self.code.locals.clone(), body });
        self.probes.len() - 1
    }

    fn part(&mut self, expr: &Expr, scope: &[LocalId]) -> Part {
        Part { span: expr.span, probe: self.probe(expr.clone(), scope), children: self.children(expr, scope) }
    }

    fn children(&mut self, expr: &Expr, scope: &[LocalId]) -> Vec<Child> {
        match &expr.kind {
            ExprKind::Quantifier(is_forall, clauses, body) => {
                vec![self.cases(clauses.clone(), body, Some(!is_forall), scope)]
            }
            ExprKind::Fold(_, term, clauses) => vec![self.cases(clauses.clone(), term, None, scope)],
            ExprKind::Count(Clauses { binders, filter: Some(filter) }) => {
                vec![self.cases(Clauses { binders: binders.clone(), filter: None }, filter, None, scope)]
            }
            ExprKind::And(left, right) | ExprKind::Implies(left, right) => {
                let mut children = self.operands(expr, [&**left], scope);
                let if_left = Clauses { binders: Vec::new(), filter: Some(left.clone()) };
                children.push(self.cases(if_left, right, None, scope));
                children
            }
            ExprKind::Or(left, right) => {
                vec![Child::Operand(self.part(left, scope)), Child::Alternative(self.part(right, scope))]
            }
            ExprKind::Op(_, operands)
            | ExprKind::Call(_, _, operands)
            | ExprKind::Make(_, operands)
            | ExprKind::Tuple(operands)
            | ExprKind::List(operands)
            | ExprKind::Set(operands) => self.operands(expr, operands, scope),
            ExprKind::Is(operand, _) | ExprKind::Get(operand, ..) => self.operands(expr, [&**operand], scope),
            _ => Vec::new(),
        }
    }

    /// The operands that tell a reader something. One that has no text of its own was made by the type checker, and
    /// stands for its own operands. So does each `&&` of a chain but the last, and one with `settled`, whose
    /// value no probe knows.
    fn operands<'e>(
        &mut self,
        parent: &Expr,
        operands: impl IntoIterator<Item = &'e Expr>,
        scope: &[LocalId],
    ) -> Vec<Child> {
        let mut operands: Vec<&Expr> = operands.into_iter().filter(|operand| !is_obvious(operand)).collect();
        // `x in xs` is an operation on `xs`.
        operands.cold_sort_by_key(|operand| operand.span.start);
        let mut children = Vec::new();
        for operand in operands {
            let Span { start, end, .. } = operand.span;
            let has_settled: bool = self.settled.iter().any(|word| start <= word.start && word.end <= end);
            match (&parent.kind, &operand.kind) {
                (ExprKind::And(..), ExprKind::And(..)) => children.extend(self.children(operand, scope)),
                _ if operand.span == parent.span || has_settled => {
                    children.extend(self.children(operand, scope))
                }
                _ => children.push(Child::Operand(self.part(operand, scope))),
            }
        }
        children
    }

    fn cases(&mut self, clauses: Clauses, body: &Expr, decisive: Option<bool>, scope: &[LocalId]) -> Child {
        let mut bound = Bound::default();
        clauses.binders.iter().for_each(|(pattern, _)| bound.visit_pattern(pattern));
        clauses.filter.iter().for_each(|filter| bound.condition(filter));
        let (locals, span) = (&self.code.locals, body.span);
        let read =
            |local: &LocalId| Expr { span, ty: locals[*local].ty.clone(), kind: ExprKind::Local(*local) };
        let fields: Vec<Expr> = bound.0.iter().map(read).collect();
        let ty = Ty::Tuple(fields.iter().map(|field| field.ty.clone()).collect());
        let tuple = Expr { span, ty: ty.clone(), kind: ExprKind::Tuple(fields) };
        let kind = ExprKind::Comprehension(Box::new(tuple), clauses);
        Child::Cases(Cases {
            names: bound.0.iter().map(|local| locals[*local].name.to_string()).collect(),
            probe: self.probe(Expr { span, ty: Ty::List(Box::new(ty)), kind }, scope),
            decisive,
            body: self.part(body, &[scope, &bound.0].concat()),
        })
    }
}

/// Whether the value of an expression can be read from its text and the values of the variables.
fn is_obvious(expr: &Expr) -> bool {
    match &expr.kind {
        ExprKind::Int(_) | ExprKind::Bool(_) | ExprKind::Str(_) | ExprKind::Local(_) => true,
        ExprKind::Make(_, parts) | ExprKind::Tuple(parts) | ExprKind::List(parts) => {
            parts.iter().all(is_obvious)
        }
        _ => false,
    }
}

/// The variables that patterns bind, each once.
#[derive(Default)]
struct Bound(Vec<LocalId>);

impl Bound {
    /// Adds what a condition binds for the code after it.
    fn condition(&mut self, expr: &Expr) {
        match &expr.kind {
            ExprKind::Is(_, pattern) => self.visit_pattern(pattern),
            ExprKind::And(left, right) => {
                self.condition(left);
                self.condition(right);
            }
            _ => {}
        }
    }
}

impl Visitor for Bound {
    fn visit_local(&mut self, local: &LocalId) {
        if !self.0.contains(local) {
            self.0.push(*local);
        }
    }
}
