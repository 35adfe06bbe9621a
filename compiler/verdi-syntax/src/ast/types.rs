//! Types, as declared and as written.

use super::{Doc, Expr, Name};
use verdi_diagnostics::Span;

/// `type Name<A, B> = …` / `type Name<A>(field: T)`.
#[derive(Clone, Debug)]
pub struct TypeDecl {
    /// The whole declaration.
    pub span: Span,
    /// Its documentation.
    pub doc: Doc,
    /// Its name.
    pub name: Name,
    /// Its type parameters.
    pub params: Vec<Name>,
    /// What it is.
    pub body: TypeBody,
}

/// The right-hand side of a type declaration. `type X = Y` with one bare name is an [`Alias`](Self::Alias); with `(`
/// or `|` it is [`Variants`](Self::Variants).
#[derive(Clone, Debug)]
pub enum TypeBody {
    /// `= int`.
    Alias(Type),
    /// `(term: int, command: string)`.
    Record(Vec<FieldDecl>),
    /// `= Follower | Candidate(votes: Set<Node>) | Leader`; a leading `|` is allowed.
    Variants(Vec<VariantDecl>),
}

/// A constructor, a message, an input or an output: `Name` or `Name(field: T, …)`.
#[derive(Clone, Debug)]
pub struct VariantDecl {
    /// The whole declaration.
    pub span: Span,
    /// Its documentation; for messages, inputs and outputs, that of their line.
    pub doc: Doc,
    /// Its name.
    pub name: Name,
    /// Its fields.
    pub fields: Vec<FieldDecl>,
}

/// `name: T`, or `name: T = default`. Fields always have a name.
#[derive(Clone, Debug)]
pub struct FieldDecl {
    /// The field's name.
    pub name: Name,
    /// Its type.
    pub ty: Type,
    /// Its value where none is given. The checker rejects the default of a call's parameter.
    pub default: Option<Expr>,
}

/// A type as written.
#[derive(Clone, Debug)]
pub struct Type {
    /// The whole type.
    pub span: Span,
    /// What it is.
    pub kind: TypeKind,
}

/// See [`Type`].
#[derive(Clone, Debug)]
pub enum TypeKind {
    /// `int`, `List<T>`, `Client`, `Pair<A, B>`.
    Named(Name, Vec<Type>),
    /// `S.Message`.
    Member(Name, Name),
    /// `(A, B)`; `()` is the empty tuple.
    Tuple(Vec<Type>),
    /// `fn(A, B): R`.
    Function(Vec<Type>, Box<Type>),
    /// Could not be parsed.
    Error,
}
