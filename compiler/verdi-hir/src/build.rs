//! Constructors for pieces of code that the compiler adds.

use crate::hir::{
    Code, Condition, CtorRef, Expr, ExprKind, Local, LocalId, Pattern, PatternKind, Place, PlaceRoot, Stmt,
    StmtKind, Ty,
};
use cranelift_entity::PrimaryMap;
use verdi_core::{Op, Span};

pub(crate) fn variable(name: &str, span: Span, ty: Ty, mutable: bool) -> Local {
    Local { name: name.into(), span, ty, mutable }
}

/// Code without parameters and variables.
pub(crate) fn code(body: Expr) -> Code {
    Code { params: Vec::new(), locals: PrimaryMap::new(), body }
}

pub(crate) fn int(span: Span, value: i64) -> Expr {
    Expr { span, ty: Ty::Int, kind: ExprKind::Int(value) }
}

pub(crate) fn boolean(span: Span, value: bool) -> Expr {
    Expr { span, ty: Ty::Bool, kind: ExprKind::Bool(value) }
}

/// `()`.
pub(crate) fn nothing(span: Span) -> Expr {
    tuple(span, Vec::new())
}

/// The value of a variable.
pub(crate) fn read(span: Span, local: LocalId, ty: Ty) -> Expr {
    Expr { span, ty, kind: ExprKind::Local(local) }
}

/// `value.field`, by the position of the field.
pub(crate) fn get(value: &Expr, ctor: CtorRef, field: u32, ty: Ty) -> Expr {
    Expr { span: value.span, ty, kind: ExprKind::Get(Box::new(value.clone()), ctor, field) }
}

pub(crate) fn tuple(span: Span, parts: Vec<Expr>) -> Expr {
    let ty = Ty::Tuple(parts.iter().map(|part| part.ty.clone()).collect());
    Expr { span, ty, kind: ExprKind::Tuple(parts) }
}

/// Statements without a value.
pub(crate) fn block(span: Span, stmts: Vec<Stmt>) -> Expr {
    Expr { span, ty: Ty::Tuple(Vec::new()), kind: ExprKind::Block(stmts, None) }
}

/// Statements, and the value that they end with.
pub(crate) fn block_with(span: Span, stmts: Vec<Stmt>, value: Expr) -> Expr {
    Expr { span, ty: value.ty.clone(), kind: ExprKind::Block(stmts, Some(Box::new(value))) }
}

pub(crate) fn and(left: Expr, right: Expr) -> Expr {
    Expr { span: left.span, ty: Ty::Bool, kind: ExprKind::And(Box::new(left), Box::new(right)) }
}

pub(crate) fn is(value: Expr, pattern: Pattern) -> Expr {
    Expr { span: value.span, ty: Ty::Bool, kind: ExprKind::Is(Box::new(value), pattern) }
}

/// `let local = value`.
pub(crate) fn define(span: Span, local: LocalId, value: Expr) -> Stmt {
    Stmt { span, kind: StmtKind::Let(bind(span, local, value.ty.clone()), value) }
}

/// `let (a, b) = value`, for variables of these types.
pub(crate) fn unpack(span: Span, locals: &[LocalId], tys: Vec<Ty>, value: ExprKind) -> Stmt {
    let parts = locals.iter().zip(&tys).map(|(local, ty)| bind(span, *local, ty.clone())).collect();
    let ty = Ty::Tuple(tys);
    let pattern = Pattern { span, ty: ty.clone(), kind: PatternKind::Tuple(parts) };
    Stmt { span, kind: StmtKind::Let(pattern, Expr { span, ty, kind: value }) }
}

/// `list.op(value)`, for a variable that holds a list.
pub(crate) fn update(list: LocalId, ty: Ty, op: Op, value: Expr) -> StmtKind {
    StmtKind::Update(Place { root: PlaceRoot::Local(list), ty, path: Vec::new() }, op, vec![value])
}

/// A pattern that binds a variable.
pub(crate) fn bind(span: Span, local: LocalId, ty: Ty) -> Pattern {
    Pattern { span, ty, kind: PatternKind::Bind(local) }
}

/// The value of one variable, or the tuple of the values of several.
pub(crate) fn read_all(span: Span, variables: &[LocalId], locals: &PrimaryMap<LocalId, Local>) -> Expr {
    let value = |local: &LocalId| read(span, *local, locals[*local].ty.clone());
    match variables {
        [only] => value(only),
        _ => tuple(span, variables.iter().map(value).collect()),
    }
}

/// The pattern that binds variables to a value of [`read_all`].
pub(crate) fn bind_all(span: Span, variables: &[LocalId], locals: &PrimaryMap<LocalId, Local>) -> Pattern {
    let part = |local: &LocalId| bind(locals[*local].span, *local, locals[*local].ty.clone());
    if let [only] = variables {
        return part(only);
    }
    let parts: Vec<Pattern> = variables.iter().map(part).collect();
    let ty = Ty::Tuple(parts.iter().map(|part| part.ty.clone()).collect());
    Pattern { span, ty, kind: PatternKind::Tuple(parts) }
}

/// The pattern `(first, second)`.
pub(crate) fn pair(first: Pattern, second: Pattern) -> Pattern {
    let ty = Ty::Tuple(vec![first.ty.clone(), second.ty.clone()]);
    Pattern { span: first.span, ty, kind: PatternKind::Tuple(vec![first, second]) }
}

/// The pattern `C(fields)`.
pub(crate) fn ctor_pattern(span: Span, ty: Ty, ctor: CtorRef, fields: Vec<Pattern>) -> Pattern {
    Pattern { span, ty, kind: PatternKind::Ctor(ctor, fields) }
}

/// `C(..)`: a pattern for any value of a constructor.
pub(crate) fn any_of(span: Span, ctor: CtorRef, fields: usize, ty: Ty) -> Pattern {
    ctor_pattern(span, ty, ctor, vec![wildcard(span, Ty::Error); fields])
}

pub(crate) fn unit() -> Ty {
    Ty::Tuple(Vec::new())
}

pub(crate) fn op(ty: Ty, op: Op, args: Vec<Expr>) -> Expr {
    Expr { span: args[0].span, ty, kind: ExprKind::Op(op, args) }
}

/// An expression as a statement.
pub(crate) fn run(expr: Expr) -> Stmt {
    Stmt { span: expr.span, kind: StmtKind::Expr(expr) }
}

/// `if test { … } else { … }` as a statement, without an `else` that is empty.
pub(crate) fn when(test: Expr, then: Vec<Stmt>, otherwise: Vec<Stmt>) -> Stmt {
    let span = test.span;
    let otherwise = (!otherwise.is_empty()).then(|| Box::new(block(span, otherwise)));
    let kind = ExprKind::If(Condition::Expr(Box::new(test)), Box::new(block(span, then)), otherwise);
    run(Expr { span, ty: unit(), kind })
}

/// `if test { then } else { otherwise }` as a value.
pub(crate) fn either(ty: Ty, test: Expr, then: Expr, otherwise: Expr) -> Expr {
    let span = test.span;
    Expr {
        span,
        ty,
        kind: ExprKind::If(Condition::Expr(Box::new(test)), Box::new(then), Some(Box::new(otherwise))),
    }
}

pub(crate) fn wildcard(span: Span, ty: Ty) -> Pattern {
    Pattern { span, ty, kind: PatternKind::Wildcard }
}

/// Adds a variable that cannot change. Returns its value, and the pattern that binds it.
pub(crate) fn fresh(
    locals: &mut PrimaryMap<LocalId, Local>,
    name: &str,
    span: Span,
    ty: Ty,
) -> (Expr, Pattern) {
    let local = locals.push(variable(name, span, ty.clone(), false));
    (read(span, local, ty.clone()), bind(span, local, ty))
}

/// Adds `let name = value` to some statements. Returns the value of the variable.
pub(crate) fn named(
    locals: &mut PrimaryMap<LocalId, Local>,
    stmts: &mut Vec<Stmt>,
    name: &str,
    value: Expr,
) -> Expr {
    let (variable, pattern) = fresh(locals, name, value.span, value.ty.clone());
    stmts.push(Stmt { span: value.span, kind: StmtKind::Let(pattern, value) });
    variable
}
