//! Finds the conjunct that makes a condition false.
//!
//! Core has no connectives, so the structure of the condition comes from its source. A traced evaluation says
//! which operands ran. `&&`, `==>` and `forall` stop as soon as they are false, so the operand that ran last
//! is the false one. No single operand is the cause of a false `||`, `!` or `exists`.

use std::collections::BTreeMap;
use verdi_core::{FuncId, Program, Span, Value};
use verdi_diagnostics::Files;
use verdi_interp::{Interp, Tracer};
use verdi_machine::{Env, Machine, World};
use verdi_syntax::ast::{ArmBody, BinaryOp, ElseBranch, Expr, ExprKind, QuantifierKind, TestStepKind};

/// An operand of `&&` that is false.
pub(super) struct Conjunct {
    pub(super) span: Span,
    /// The call of the function that contains the conjunct. `None` if the condition itself contains it.
    pub(super) call: Option<Call>,
}

/// A call that has run.
#[derive(Clone)]
pub(super) struct Call {
    pub(super) span: Span,
    pub(super) func: FuncId,
    pub(super) args: Vec<Value>,
}

/// The innermost false conjunct of a World function that is false in a world. `None` if no conjunction is the
/// cause, or if the function faults.
pub(super) fn false_conjunct(
    machine: &Machine,
    files: &Files,
    func: FuncId,
    world: &World,
) -> Option<Conjunct> {
    let program = machine.program();
    let interp = Interp::new(program.clone());
    let mut evaluation = Evaluation::new(program);
    machine.with_env(world, |env| interp.call_traced(func, &[], env, &mut evaluation)).ok()?;

    let mut found = None;
    let mut call: Option<Call> = None;
    let mut next = Snippet::parse(files, program.functions[func].span);
    while let Some(snippet) = next {
        let mut expr = &snippet.expr;
        while let Some(operand) = evaluation.false_operand(&snippet, expr) {
            if matches!(expr.kind, ExprKind::Binary(BinaryOp::And, ..)) {
                found = Some(Conjunct { span: snippet.in_file(operand.span), call: call.clone() });
            }
            expr = operand;
        }

        // The search continues in a called function. Operators may call generated functions.
        let is_call = matches!(expr.kind, ExprKind::Call(..));
        call = evaluation.calls.remove(&snippet.in_file(expr.span)).filter(|_| is_call);
        next = call.as_ref().and_then(|call| Snippet::parse(files, *evaluation.returns.get(&call.func)?));
    }
    found
}

/// An expression that is parsed apart from its file.
struct Snippet {
    expr: Expr,
    /// The position of its text in the file.
    start: u32,
}

impl Snippet {
    /// Turns an expression into a step of a script, which the parser accepts by itself.
    const OPENING: &'static str = "expect (";

    /// The expression at a span, or the value of the `return` there. `None` for generated code.
    fn parse(files: &Files, span: Span) -> Option<Self> {
        let text = files.slice(span);
        let continues_name = |c: char| c.is_alphanumeric() || c == '_';
        let text =
            text.strip_prefix("return").filter(|rest| !rest.starts_with(continues_name)).unwrap_or(text);

        let (mut steps, errors) =
            verdi_syntax::parse_steps(span.file, &format!("{}{text})\n", Self::OPENING));
        let TestStepKind::Expect(expr) = steps.pop()?.kind else { return None };
        errors.is_empty().then_some(Self { expr, start: span.end - text.len() as u32 })
    }

    /// The place in the file of a part of the expression.
    fn in_file(&self, span: Span) -> Span {
        let shifted = |offset: u32| self.start + offset.saturating_sub(Self::OPENING.len() as u32);
        Span::new(span.file, shifted(span.start), shifted(span.end))
    }
}

/// What an evaluation did last at each place of the source.
struct Evaluation<'a> {
    program: &'a Program,
    /// The spans of the statements of each function that has run.
    spans: BTreeMap<FuncId, Vec<Span>>,
    /// The span of the latest statement.
    current: Span,
    /// The number of statements that have run.
    count: u64,
    /// For each span, the value of `count` when a statement last ran there.
    last_run: BTreeMap<Span, u64>,
    calls: BTreeMap<Span, Call>,
    /// Where each function returned: at a `return`, or else with the value of its whole body.
    returns: BTreeMap<FuncId, Span>,
}

impl<'a> Evaluation<'a> {
    fn new(program: &'a Program) -> Self {
        Self {
            program,
            spans: BTreeMap::new(),
            current: Span::default(),
            count: 0,
            last_run: BTreeMap::new(),
            calls: BTreeMap::new(),
            returns: BTreeMap::new(),
        }
    }

    /// The operand or branch that has made an expression false.
    fn false_operand<'e>(&self, snippet: &Snippet, expr: &'e Expr) -> Option<&'e Expr> {
        let last_run = |span: Span| self.last_run_within(snippet.in_file(span));
        match &expr.kind {
            ExprKind::Binary(BinaryOp::And, _, left, right) => {
                let operand: &Expr = if last_run(right.span) > last_run(left.span) { right } else { left };
                last_run(operand.span).and(Some(operand))
            }
            ExprKind::Binary(BinaryOp::Implies, _, _, operand)
            | ExprKind::Quantifier(QuantifierKind::Forall, _, operand) => Some(operand.as_ref()),
            ExprKind::Block(block) => block.result.as_deref(),
            ExprKind::If(_, then, Some(otherwise)) => {
                let (span, result) = match otherwise.as_ref() {
                    ElseBranch::Block(block) => (block.span, block.result.as_deref()),
                    ElseBranch::If(chained) => (chained.span, Some(chained)),
                };
                if last_run(span) > last_run(then.span) { result } else { then.result.as_deref() }
            }
            ExprKind::Match(_, arms) => match &arms.iter().max_by_key(|arm| last_run(arm.span))?.body {
                ArmBody::Expr(result) => Some(result),
                ArmBody::Block(block) => block.result.as_deref(),
            },
            _ => None,
        }
    }

    /// When a statement within a span last ran.
    fn last_run_within(&self, outer: Span) -> Option<u64> {
        let starting_within = self.last_run.range(Span { end: outer.start, ..outer }..=outer.after());
        starting_within.filter(|(span, _)| span.end <= outer.end).map(|(_, count)| *count).max()
    }
}

impl Tracer for Evaluation<'_> {
    fn ran(&mut self, func: FuncId, stmt: u32) {
        let body = &self.program.functions[func].body;
        let spans = self.spans.entry(func).or_insert_with(|| body.walk().map(|stmt| stmt.span).collect());
        self.current = spans[stmt as usize];
        self.count += 1;
        self.last_run.insert(self.current, self.count);
    }

    fn entered(&mut self, _func: FuncId, _stmt: u32) {}

    fn called(&mut self, func: FuncId, args: &[Value], _env: &dyn Env) {
        self.calls.insert(self.current, Call { span: self.current, func, args: args.to_vec() });
    }

    fn returned(&mut self, func: FuncId, _value: Option<&Value>, _env: &dyn Env) {
        self.returns.insert(func, self.current);
    }
}
