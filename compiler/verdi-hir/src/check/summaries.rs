//! What each body calls, reads and changes, for the checks across bodies.

use super::owner::Owner;
use crate::hir::{FnId, KindId, NetworkId, ProcId, Ty};
use indexmap::IndexMap;
use smol_str::SmolStr;
use verdi_diagnostics::Span;

/// A call of a function.
#[derive(Clone, Copy, Debug)]
pub(super) struct FnCall {
    pub(super) span: Span,
    pub(super) callee: FnId,
}

/// A read of a network's variable by code that runs under several networks.
#[derive(Clone, Debug)]
pub(super) struct NetVarRead {
    pub(super) name: SmolStr,
    /// The type that it is assumed to have.
    pub(super) ty: Ty,
    pub(super) span: Span,
}

/// The effects of a body. Spans are those of the first occurrence.
#[derive(Clone, Debug, Default)]
pub(super) struct Effects {
    /// It has a real effect.
    pub(super) real: Option<Span>,
    /// The value that it returns depends on ghost state.
    pub(super) ghost_result: Option<Span>,
    /// It waits.
    pub(super) waits: Option<Span>,
    /// Of a proc: it cannot end in the step in which it begins.
    pub(super) always_waits: bool,
    /// It reads the world.
    pub(super) world: Option<Span>,
    pub(super) calls: Vec<FnCall>,
    pub(super) proc_calls: Vec<(Span, ProcId)>,
    pub(super) net_vars: Vec<NetVarRead>,
    /// It reads `packets.heads()`.
    pub(super) heads: Option<Span>,
}

/// A body, as a vertex of the call graph.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum BodyId {
    Fn(FnId),
    Proc(Owner, KindId, ProcId),
    /// A property, by its owner and position.
    Property(Owner, u32),
    /// Code of a check or test under a network.
    CheckCode(NetworkId),
    /// Any other body, of this class of contexts.
    Other(ContextClass),
}

/// Classes of contexts that differ in whether they may read the world.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum ContextClass {
    World,
    Node,
    Rule,
    Const,
    Requirement,
}

/// The effects of all bodies, for checks across bodies.
#[derive(Default)]
pub(super) struct EffectSummaries {
    pub(super) bodies: Vec<(BodyId, Effects)>,
    pub(super) procs: IndexMap<(Owner, KindId, ProcId), Effects>,
}
