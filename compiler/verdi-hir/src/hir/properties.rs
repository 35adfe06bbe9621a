//! Properties and monitors.

use super::{Code, Expr, Field, FieldId, KindId, Pattern, Span, Ty};
use cranelift_entity::PrimaryMap;
use smol_str::SmolStr;

/// A property.
#[derive(Clone, Debug)]
pub struct Property {
    /// Its name.
    pub name: SmolStr,
    /// The name in its declaration.
    pub span: Span,
    /// Its documentation.
    pub doc: String,
    /// What it claims.
    pub kind: PropertyKind,
}

impl Property {
    /// Whether it is about settled worlds only.
    pub fn is_settled(&self) -> bool {
        matches!(self.kind, PropertyKind::Settled { .. })
    }
}

/// See [`Property`].
#[derive(Clone, Debug)]
#[allow(clippy::large_enum_variant, reason = "a program has few properties")]
pub enum PropertyKind {
    /// Holds in every world.
    Invariant {
        /// Whether it is claimed to be preserved by every step.
        inductive: bool,
        /// A `bool`.
        code: Code,
    },
    /// An invariant with `settled` on its left side.
    Settled {
        /// Where that word is.
        words: Vec<Span>,
        /// What holds in every settled world: the invariant, with `true` for the word.
        code: Code,
    },
    /// `p ~> q`.
    LeadsTo(Binders, Code, Code),
    /// `eventually p`.
    Eventually(super::Eventuality, Binders, Code),
}

/// The binders of a liveness property, `liveness name(n in Kind): …`: parameters of its code, in order. It is claimed
/// for each combination of their values.
#[derive(Clone, Debug, Default)]
pub struct Binders {
    /// Names and types.
    pub names: Vec<(SmolStr, Ty)>,
    /// The domain of each: a list, computed without parameters.
    pub domains: Vec<Code>,
    /// Which combinations are claimed: a `bool` with the binders as its parameters.
    pub filter: Option<Code>,
}

impl Binders {
    /// The domains and the filter.
    pub fn codes(&self) -> impl Iterator<Item = &Code> {
        self.domains.iter().chain(&self.filter)
    }

    /// The domains and the filter, to change them.
    pub fn codes_mut(&mut self) -> impl Iterator<Item = &mut Code> {
        self.domains.iter_mut().chain(&mut self.filter)
    }
}

/// A monitor: a state machine that observes a run.
#[derive(Clone, Debug)]
pub struct Monitor {
    /// Its name.
    pub name: SmolStr,
    /// The name in its declaration.
    pub span: Span,
    /// Its state.
    pub fields: PrimaryMap<FieldId, Field>,
    /// Its handlers, in order.
    pub handlers: Vec<MonitorHandler>,
    /// The invariant that it has not failed.
    pub holds: Code,
}

/// A handler of a monitor. The parameters of its code are `(node, body)` for an input or output, and none for `on
/// step`.
#[derive(Clone, Debug)]
pub struct MonitorHandler {
    /// What it runs on.
    pub event: MonitorEvent,
    /// `when e`.
    pub guard: Option<Expr>,
    /// What it does.
    pub code: Code,
}

/// What a handler of a monitor runs on.
#[derive(Clone, Debug)]
pub enum MonitorEvent {
    /// An input, at a node of this kind if one is given.
    Input(Pattern, Option<KindId>),
    /// An output, at a node of this kind if one is given.
    Output(Pattern, Option<KindId>),
    /// Any step.
    Step,
}

impl MonitorEvent {
    /// The pattern that the input or output must match.
    pub fn pattern_mut(&mut self) -> Option<&mut Pattern> {
        match self {
            Self::Input(pattern, _) | Self::Output(pattern, _) => Some(pattern),
            Self::Step => None,
        }
    }
}
