//! Networks: what happens to packets, and which events there are.

use super::{Code, FnId, Span, Ty};
use smol_str::SmolStr;
use verdi_core::{Fairness, PacketStore};

/// A network.
#[derive(Clone, Debug)]
pub struct Network {
    /// Its name, with its arguments if it has any.
    pub name: SmolStr,
    /// The name in its declaration.
    pub span: Span,
    /// Its documentation.
    pub doc: String,
    /// Whether a parameter has no default, so that it cannot be used as it is.
    pub needs_arguments: bool,
    /// Its parameters, and then the functions that may read them or inherited ones.
    pub fns: Vec<FnId>,
    /// How packets in flight are stored.
    pub packets: PacketStore,
    /// Its variables, inherited ones first.
    pub vars: Vec<NetVar>,
    /// Its rules, inherited ones first.
    pub rules: Vec<Rule>,
    /// Its restrictions of the rule [`resume`](super::System::resume), each with the node as its parameter.
    pub resume_guards: Vec<Code>,
}

/// A variable of a network.
#[derive(Clone, Debug)]
pub struct NetVar {
    /// Its name.
    pub name: SmolStr,
    /// The name in its declaration.
    pub span: Span,
    /// Its type.
    pub ty: Ty,
    /// Its initial value.
    pub init: Code,
}

/// A rule: a possible step of the world for each combination of values of its binders that passes the guards.
#[derive(Clone, Debug)]
pub struct Rule {
    /// Its name.
    pub name: SmolStr,
    /// The name in its declaration.
    pub span: Span,
    /// Its documentation.
    pub doc: String,
    /// Its fairness assumption.
    pub fairness: Fairness,
    /// Names and types of its binders.
    pub binders: Vec<(SmolStr, Ty)>,
    /// The domain of each binder: a list or set, with the binders before it as parameters.
    pub domains: Vec<Code>,
    /// Its own guard and all restrictions, each with all binders as parameters.
    pub guards: Vec<Code>,
    /// What it does, with all binders as parameters.
    pub body: Code,
}
