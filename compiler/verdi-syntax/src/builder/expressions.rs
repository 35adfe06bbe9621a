//! Expressions.

use verdi_diagnostics::codes::{V0110, V0118, V0119};
use verdi_diagnostics::{Diagnostic, Span};

use super::{Builder, WithDepth, unnest};
use crate::ast::{
    Arg, Arm, ArmBody, BinaryOp, Block, Clauses, CollectionKind, Condition, ElseBranch, Expr, ExprKind,
    FoldKind, FunctionLiteral, Name, Pattern, PatternKind, QuantifierKind, Stmt, Type, UnaryOp,
};
use crate::literal;

impl Builder<'_> {
    fn expr(&mut self, l: u32, r: u32, deepest: u16, kind: ExprKind) -> Expr {
        let span = self.span(l, r);
        match self.deeper(span, deepest) {
            Some(depth) => Expr { span, depth, kind },
            None => Expr { span, depth: 1, kind: ExprKind::Error },
        }
    }

    pub(crate) fn leaf(&mut self, l: u32, r: u32, kind: ExprKind) -> Expr {
        self.expr(l, r, 0, kind)
    }

    pub(crate) fn int(&mut self, l: u32, r: u32) -> Expr {
        let value = literal::int(self.slice(l, r)).unwrap_or(0);
        self.leaf(l, r, ExprKind::Int(value))
    }

    pub(crate) fn str(&mut self, l: u32, r: u32) -> Expr {
        let text = self.string(l, r);
        self.leaf(l, r, ExprKind::Str(text))
    }

    pub(crate) fn name_expr(&mut self, l: u32, r: u32) -> Expr {
        let name = self.name(l, r);
        self.leaf(l, r, ExprKind::Name(name))
    }

    pub(crate) fn tuple(&mut self, l: u32, r: u32, parts: Vec<Expr>) -> Expr {
        self.expr(l, r, deepest(&parts), ExprKind::Tuple(parts))
    }

    pub(crate) fn list(&mut self, l: u32, r: u32, kind: CollectionKind, parts: Vec<Expr>) -> Expr {
        let depth = deepest(&parts);
        let kind = match kind {
            CollectionKind::List => ExprKind::List(parts),
            CollectionKind::Set => ExprKind::Set(parts),
        };
        self.expr(l, r, depth, kind)
    }

    pub(crate) fn map(&mut self, l: u32, r: u32, entries: Vec<(Expr, Expr)>) -> Expr {
        let depth = entries.iter().map(|(k, v)| k.depth.max(v.depth)).max().unwrap_or(0);
        self.expr(l, r, depth, ExprKind::Map(entries))
    }

    pub(crate) fn comprehension(
        &mut self,
        l: u32,
        r: u32,
        kind: CollectionKind,
        e: Expr,
        clauses: Clauses,
    ) -> Expr {
        let depth = e.depth.max(clauses_depth(&clauses));
        self.expr(l, r, depth, ExprKind::Comprehension(kind, Box::new(e), clauses))
    }

    pub(crate) fn map_comprehension(
        &mut self,
        l: u32,
        r: u32,
        (key, value): (Expr, Expr),
        clauses: Clauses,
    ) -> Expr {
        let depth = key.depth.max(value.depth).max(clauses_depth(&clauses));
        self.expr(l, r, depth, ExprKind::MapComprehension(Box::new(key), Box::new(value), clauses))
    }

    pub(crate) fn count(&mut self, l: u32, r: u32, clauses: Clauses) -> Expr {
        self.expr(l, r, clauses_depth(&clauses), ExprKind::Count(clauses))
    }

    pub(crate) fn fold(&mut self, l: u32, r: u32, callee: Expr, e: Expr, clauses: Clauses) -> Expr {
        let name = if let ExprKind::Name(name) = &callee.kind { name.text.as_str() } else { "" };
        let all = match name {
            "all" => Some((QuantifierKind::Forall, "forall")),
            "any" => Some((QuantifierKind::Exists, "exists")),
            _ => None,
        };
        if let Some((quantifier, word)) = all {
            let drawn = self.slice(clauses.binders.first().map_or(l, |(p, _)| p.span.start), r - 1);
            let fixed = format!("({word} {drawn}: {})", self.slice(e.span.start, e.span.end));
            let error = Diagnostic::error(
                V0119,
                callee.span,
                format!("a claim about elements is written with `{word}`"),
            );
            self.report(error.fix(format!("write `{fixed}`"), self.span(l, r), fixed));
            return self.quantifier(l, r, quantifier, clauses, e);
        }
        let kind = match name {
            "sum" => Some(FoldKind::Sum),
            "max" => Some(FoldKind::Max),
            "min" => Some(FoldKind::Min),
            _ => None,
        };
        let Some(kind) = kind else {
            self.report(
                Diagnostic::error(V0118, callee.span, "a comprehension needs brackets to be an argument")
                    .label("only `sum`, `max` and `min` accept one without brackets")
                    .note("write `[e for x in xs]` for a list, `set[e for x in xs]` for a set"),
            );
            return self.leaf(l, r, ExprKind::Error);
        };
        let depth = e.depth.max(clauses_depth(&clauses));
        self.expr(l, r, depth, ExprKind::Fold(kind, Box::new(e), clauses))
    }

    pub(crate) fn quantifier(
        &mut self,
        l: u32,
        r: u32,
        kind: QuantifierKind,
        clauses: Clauses,
        e: Expr,
    ) -> Expr {
        let depth = e.depth.max(clauses_depth(&clauses));
        self.expr(l, r, depth, ExprKind::Quantifier(kind, clauses, Box::new(e)))
    }

    pub(crate) fn unary(&mut self, l: u32, r: u32, op: UnaryOp, e: Expr) -> Expr {
        self.expr(l, r, e.depth, ExprKind::Unary(op, Box::new(e)))
    }

    pub(crate) fn await_expr(
        &mut self,
        l: u32,
        r: u32,
        quorum: Option<Expr>,
        call: Expr,
        within: Option<Expr>,
    ) -> Expr {
        let depth = quorum.iter().chain(&within).fold(call.depth, |depth, part| depth.max(part.depth));
        let within = within.map(Box::new);
        self.expr(l, r, depth, ExprKind::Await { quorum: quorum.map(Box::new), call: Box::new(call), within })
    }

    pub(crate) fn binary(&mut self, l: u32, r: u32, op: BinaryOp, at: Span, x: Expr, y: Expr) -> Expr {
        self.expr(l, r, x.depth.max(y.depth), ExprKind::Binary(op, at, Box::new(x), Box::new(y)))
    }

    /// Reports the second operator of `a < b < c`.
    pub(crate) fn comparison_chain(&mut self, at: Span, left: &Expr) {
        let operator = self.slice(at.start, at.end);
        let mut error =
            Diagnostic::error(V0110, at, format!("`{operator}` cannot follow another comparison"))
                .label("this compares a `bool`")
                .also(left.span, "this is already a comparison");
        if let ExprKind::Binary(op, _, x, y) = &left.kind {
            let (x, y) = (self.slice(x.span.start, x.span.end), self.slice(y.span.start, y.span.end));
            if x.len() + y.len() < 60 {
                error = error.note(format!(
                    "to compare all of them, write `{x} {} {y} && {y} {operator} …`; to compare with the result, put parentheses around it",
                    op.symbol()
                ));
            }
        }
        self.report(error);
    }

    /// `a <=> b`.
    pub(crate) fn iff(&mut self, l: u32, r: u32, at: Span, x: Expr, y: Expr) -> Expr {
        let side = |e: &Expr| match e.kind {
            ExprKind::Binary(..) | ExprKind::Is(..) => format!("({})", self.slice(e.span.start, e.span.end)),
            _ => self.slice(e.span.start, e.span.end).to_owned(),
        };
        let fixed = format!("{} == {}", side(&x), side(&y));
        let error = Diagnostic::error(V0119, at, "equivalence is written `==`");
        self.report(error.fix(format!("write `{fixed}`"), self.span(l, r), fixed));
        self.binary(l, r, BinaryOp::Eq, at, x, y)
    }

    /// `c ? x : y`.
    pub(crate) fn ternary(&mut self, l: u32, r: u32, at: Span, c: Expr, x: Expr, y: Expr) -> Expr {
        let [c_text, x_text, y_text] = [&c, &x, &y].map(|e| self.slice(e.span.start, e.span.end));
        let fixed = format!("if {c_text} {{ {x_text} }} else {{ {y_text} }}");
        let error =
            Diagnostic::error(V0119, at, "a conditional expression is written `if c { a } else { b }`");
        self.report(error.fix(format!("write `{fixed}`"), self.span(l, r), fixed));
        let block = |e: Expr| WithDepth {
            depth: e.depth,
            node: Block { span: e.span, stmts: Vec::new(), result: Some(Box::new(e)) },
        };
        let other = self.else_block(block(y));
        self.if_expr(l, r, Condition::Expr(c), block(x), Some(other))
    }

    pub(crate) fn function(
        &mut self,
        l: u32,
        r: u32,
        name: Option<Name>,
        params: Vec<(Pattern, Option<Type>)>,
        body: WithDepth<Block>,
    ) -> Expr {
        let name = name.map(|name| self.capital(name, "a function literal"));
        let literal = FunctionLiteral { name, params, body: body.node };
        self.expr(l, r, body.depth, ExprKind::Function(Box::new(literal)))
    }

    /// A lambda of another language, as an argument. Checking reports it, since the fix depends on types.
    pub(crate) fn lambda(&mut self, l: u32, r: u32, params: Expr, body: Expr) -> Arg {
        let name = |e: &Expr| match &e.kind {
            ExprKind::Name(name) => Some(name.clone()),
            _ => None,
        };
        let names = match &params.kind {
            ExprKind::Tuple(parts) => parts.iter().filter_map(name).collect(),
            _ => name(&params).into_iter().collect(),
        };
        let value = self.expr(l, r, body.depth, ExprKind::Lambda(params.span, names, Box::new(body)));
        Arg { span: value.span, label: None, spread: false, value }
    }

    pub(crate) fn is(&mut self, l: u32, r: u32, e: Expr, p: Pattern) -> Expr {
        self.expr(l, r, e.depth, ExprKind::Is(Box::new(e), Box::new(p)))
    }

    pub(crate) fn field(&mut self, l: u32, r: u32, e: Expr, name: Name) -> Expr {
        self.expr(l, r, e.depth, ExprKind::Field(Box::new(e), name))
    }

    pub(crate) fn index(&mut self, l: u32, r: u32, e: Expr, i: Expr) -> Expr {
        self.expr(l, r, e.depth.max(i.depth), ExprKind::Index(Box::new(e), Box::new(i)))
    }

    pub(crate) fn call(&mut self, l: u32, r: u32, callee: Expr, args: Vec<Arg>) -> Expr {
        let depth = args.iter().map(|a| a.value.depth).max().unwrap_or(0).max(callee.depth);
        self.expr(l, r, depth, ExprKind::Call(Box::new(callee), args))
    }

    pub(crate) fn if_expr(
        &mut self,
        l: u32,
        r: u32,
        condition: Condition,
        then: WithDepth<Block>,
        branch: Option<WithDepth<ElseBranch>>,
    ) -> Expr {
        let (Condition::Expr(tested) | Condition::Let(_, tested)) = &condition;
        let depth = tested.depth.max(then.depth).max(branch.as_ref().map_or(0, |b| b.depth));
        let branch = branch.map(|b| Box::new(b.node));
        self.expr(l, r, depth, ExprKind::If(Box::new(condition), then.node, branch))
    }

    pub(crate) fn else_block(&mut self, block: WithDepth<Block>) -> WithDepth<ElseBranch> {
        WithDepth { node: ElseBranch::Block(block.node), depth: block.depth }
    }

    pub(crate) fn match_expr(&mut self, l: u32, r: u32, e: Expr, arms: Vec<WithDepth<Arm>>) -> Expr {
        let (arms, deepest) = unnest(arms);
        self.expr(l, r, deepest.max(e.depth), ExprKind::Match(Box::new(e), arms))
    }

    pub(crate) fn block_expr(&mut self, l: u32, r: u32, block: WithDepth<Block>) -> Expr {
        self.expr(l, r, block.depth, ExprKind::Block(block.node))
    }

    pub(crate) fn expr_arm(&mut self, l: u32, r: u32, pattern: Pattern, e: Expr) -> WithDepth<Arm> {
        let depth = e.depth;
        let body = match e.kind {
            ExprKind::Block(block) => ArmBody::Block(block),
            _ => ArmBody::Expr(e),
        };
        WithDepth { node: Arm { span: self.span(l, r), pattern, body }, depth }
    }

    pub(crate) fn stmt_arm(
        &mut self,
        l: u32,
        r: u32,
        pattern: Pattern,
        stmt: WithDepth<Stmt>,
    ) -> WithDepth<Arm> {
        let block = Block { span: stmt.node.span, stmts: vec![stmt.node], result: None };
        WithDepth {
            node: Arm { span: self.span(l, r), pattern, body: ArmBody::Block(block) },
            depth: stmt.depth,
        }
    }

    pub(crate) fn error_arm(&mut self, l: u32, r: u32) -> WithDepth<Arm> {
        let pattern = self.pattern(l, r, PatternKind::Error);
        let e = self.leaf(l, r, ExprKind::Error);
        self.expr_arm(l, r, pattern, e)
    }
}

fn deepest(parts: &[Expr]) -> u16 {
    parts.iter().map(|e| e.depth).max().unwrap_or(0)
}

fn clauses_depth(clauses: &Clauses) -> u16 {
    let drawn = clauses.binders.iter().map(|(_, e)| e.depth).max().unwrap_or(0);
    drawn.max(clauses.filter.as_ref().map_or(0, |e| e.depth))
}
