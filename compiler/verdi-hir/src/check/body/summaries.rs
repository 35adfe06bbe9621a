//! What each body calls, reads and changes, for the checks across bodies.

use super::taint::Taint;
use crate::check::resolve::owner::Owner;
use crate::hir::{FnId, KindId, NetworkId, ProcId, Ty};
use indexmap::IndexMap;
use smol_str::SmolStr;
use verdi_diagnostics::Span;

/// A call of a function.
#[derive(Clone, Copy, Debug)]
pub(crate) struct FnCall {
    pub(crate) span: Span,
    pub(crate) callee: FnId,
}

/// A read of a network's variable by code that runs under several networks.
#[derive(Clone, Debug)]
pub(crate) struct NetVarRead {
    pub(crate) name: SmolStr,
    /// The type that it is assumed to have.
    pub(crate) ty: Ty,
    pub(crate) span: Span,
}

/// The effects of a body. Spans are those of the first occurrence.
#[derive(Clone, Debug, Default)]
pub(crate) struct Effects {
    /// It has a real effect.
    pub(crate) real: Option<Span>,
    /// Where ghost state is read for the value that it returns.
    pub(crate) ghost_result: Taint,
    /// It waits.
    pub(crate) waits: Option<Span>,
    /// Of a proc: it cannot end in the step in which it begins.
    pub(crate) always_waits: bool,
    /// It reads the world.
    pub(crate) world: Option<Span>,
    pub(crate) calls: Vec<FnCall>,
    pub(crate) proc_calls: Vec<(Span, ProcId)>,
    pub(crate) net_vars: Vec<NetVarRead>,
    /// It reads `packets.heads()`.
    pub(crate) heads: Option<Span>,
}

/// A body, as a vertex of the call graph.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum BodyId {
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
pub(crate) enum ContextClass {
    World,
    Node,
    Rule,
    Const,
    Requirement,
}

/// The effects of all bodies, for checks across bodies.
#[derive(Default)]
pub(crate) struct EffectSummaries {
    pub(crate) bodies: Vec<(BodyId, Effects)>,
    pub(crate) procs: IndexMap<(Owner, KindId, ProcId), Effects>,
}
