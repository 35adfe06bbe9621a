//! What editors ask about a program: what a name refers to, and what can be written at a place.
//!
//! The checker records the uses of names in `check/editor/uses.rs`, and the completions in
//! `check/editor/offers.rs`. `verdi-lsp/src/lib.rs` lists the editor features that are built on them.

use crate::hir::Local;
use smol_str::SmolStr;
use verdi_core::Op;
use verdi_diagnostics::Span;

/// What the names of a program refer to.
#[derive(Clone, Debug, Default)]
pub struct Names {
    /// Uses of declared names, in order: the place of the use, and the name in its declaration. A name may refer to
    /// several declarations.
    pub uses: Vec<(Span, Span)>,
    /// Uses of operations by name, such as `push`.
    pub operations: Vec<(Span, Op)>,
    /// Variables and parameters of bodies.
    pub locals: Vec<KnownLocal>,
}

/// A variable or parameter of a body.
#[derive(Clone, Debug)]
pub struct KnownLocal {
    /// Its name and type.
    pub local: Local,
    /// Whether a statement binds it without stating its type.
    pub inferred: bool,
}

/// What can be written at a place.
#[derive(Clone, Debug, Default)]
pub struct Completion {
    /// The names that can stand there. Those of the expected type come first.
    pub offers: Vec<Offer>,
    /// The innermost call around the place.
    pub signature: Option<Signature>,
    /// Whether the place is that of a system, a transformer or a network.
    pub names_subject: bool,
}

/// A name that can be written at a place.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Offer {
    /// The name.
    pub name: SmolStr,
    /// What it names.
    pub kind: OfferKind,
    /// Its type, or another short description.
    pub detail: String,
    /// What has to be written in parentheses after it; `None` if there are none.
    pub arguments: Option<Vec<SmolStr>>,
    /// The name in its declaration, if a file declares it.
    pub declaration: Option<Span>,
    /// Whether it is what the place needs, as far as that is known.
    pub fits: bool,
}

/// What a name stands for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[allow(missing_docs, reason = "each is the thing of its name")]
pub enum OfferKind {
    Variable,
    Parameter,
    Field,
    Label,
    Constructor,
    Message,
    Call,
    Input,
    Output,
    Method,
    Function,
    Proc,
    NodeKind,
    Timer,
    Property,
    Rule,
    Network,
    System,
    Transformer,
    Type,
    Word,
}

/// A call, and the argument that is being written.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Signature {
    /// What is called, such as `insert`.
    pub callee: String,
    /// The parameters, such as `key: int`.
    pub parameters: Vec<String>,
    /// The type of the result, if it has one and is known.
    pub result: Option<String>,
    /// The parameter that is being written.
    pub active: usize,
}
