//! Functions, procs and their parameters.

use super::{Block, Doc, Expr, Name, Pattern, Type};
use verdi_diagnostics::Span;

/// `name: T = default`, a parameter of a system, transformer, function or proc. The checker rejects defaults of
/// functions and procs.
#[derive(Clone, Debug)]
pub struct Param {
    /// The whole parameter.
    pub span: Span,
    /// Its name.
    pub name: Name,
    /// Its type; `None` only after a reported error.
    pub ty: Option<Type>,
    /// Its value if no argument is given.
    pub default: Option<Expr>,
}

/// `fn name<T>(x: T): T { … }`.
#[derive(Clone, Debug)]
pub struct FnDecl {
    /// The whole declaration.
    pub span: Span,
    /// Its documentation.
    pub doc: Doc,
    /// Its name.
    pub name: Name,
    /// Its type parameters.
    pub type_params: Vec<Name>,
    /// Its parameters.
    pub params: Vec<Param>,
    /// The type of its result.
    pub result: Option<Type>,
    /// Its body. It ends in an expression, or returns on every path.
    pub body: Block,
}

/// `proc name(x: T) { … }`.
#[derive(Clone, Debug)]
pub struct ProcDecl {
    /// The whole declaration.
    pub span: Span,
    /// Its documentation.
    pub doc: Doc,
    /// Its name.
    pub name: Name,
    /// Its parameters.
    pub params: Vec<Param>,
    /// `: T`, if it returns a value.
    pub result: Option<Type>,
    /// Its body.
    pub body: Block,
}

/// A constant.
#[derive(Clone, Debug)]
pub struct ConstantDecl {
    /// The whole declaration.
    pub span: Span,
    /// Its documentation.
    pub doc: Doc,
    /// Its name.
    pub name: Name,
    /// Its type, if that is stated.
    pub ty: Option<Type>,
    /// Its value.
    pub value: Expr,
}

/// `fn(x, y: T) { … }` or `fn Name(x) { … }`, as an expression.
#[derive(Clone, Debug)]
pub struct FunctionLiteral {
    /// The name under which runs show it. It starts with a capital letter.
    pub name: Option<Name>,
    /// Its parameters, each with its type if that is written.
    pub params: Vec<(Pattern, Option<Type>)>,
    /// Its body.
    pub body: Block,
}
