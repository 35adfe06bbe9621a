//! Core: the intermediate representation of one closed model. It is typed, small, and knows nothing of syntax.
//!
//! A [`Program`] is one system with its parameters filled in, under one network, with the properties of one check or
//! test. Generics are instantiated, and patterns are compiled to tests and projections. Kinds of nodes are lists of
//! nodes, and methods and operators are rows of the [`Op`] table. There are no names to resolve, no type inference, no
//! nested expressions (every operand is a local or a constant), no recursion and no unbounded loops.
//!
//! Control flow is structured: [`StmtKind::If`], [`StmtKind::For`], and [`StmtKind::Scope`] with [`StmtKind::Leave`].
//! So every backend can map it to its own.

mod build;
mod calls;
mod candidates;
mod ir;
mod memory;
mod observers;
mod ops;
mod print;
mod program;
pub mod reduce;
mod refinement;
mod roles;
mod show;
mod time;
mod transformed;
mod types;
mod verify;
mod walk;

pub use build::FunctionBuilder;
pub use calls::{Calls, FAIRNESS, HIDDEN, PROCESS, TICKET_PLACE, is_hidden};
pub use ir::*;

pub use memory::{Holder, Memory, Part, Site};
pub use observers::*;
pub use ops::*;
pub use program::*;
pub use refinement::{FieldMapping, Lift, MappingSource, RefinementMapping};
pub use roles::{CtorRole, DataRole, FieldRole, FunctionRole, PlaceNames, TimerRole};
pub use show::{Shorthand, ValueNames, show, show_short};
pub use time::{Clocks, Countdown, Micros, SLIP, TICK, UNDECIDED};
pub use transformed::{InnerHandler, TransformedSystem};
pub use types::*;
pub use verdi_diagnostics::{FileId, Span};
pub use verdi_values::{COLLECTION_MAX, FaultKind, Value};
pub use verify::{VerifyError, verify};

/// The most statements of a function that is compiled to machine code, because the time for that grows faster than its size. Larger functions
/// are interpreted, so lowering splits those that it makes itself.
pub const COMPILED_STMTS_MAX: usize = 20_000;
