//! Core: the intermediate representation of one closed model. It is typed, small, and knows nothing of syntax.
//!
//! A [`Program`] is one system with its parameters filled in, under one network, with the properties of one check or
//! test. Generics are instantiated, and patterns are compiled to tests and projections. Kinds of nodes are lists of
//! nodes, and methods and operators are rows of the [`Op`] table. There are no names to resolve, no type inference, no
//! nested expressions (every operand is a local or a constant), no recursion and no unbounded loops.
//!
//! Control flow is structured: [`StmtKind::If`], [`StmtKind::For`], and [`StmtKind::Scope`] with [`StmtKind::Leave`].
//! So every backend can map it to its own.
//!
//! A `Leave` continues after the scope with its label, as in WebAssembly. Quantifiers, comprehensions and
//! folds become loops.
//!
//! # Functions
//!
//! A function is a list of typed locals and a block, and `Block::walk` visits all its statements. Its
//! `Context` limits what it can read and do:
//!
//! | context | access |
//! | --- | --- |
//! | `Pure` | nothing |
//! | `Node` | the state, messages, outputs and timers of its own node |
//! | `Rule` | the network's variables, the packets, and one event |
//! | `World` | it reads everything and changes nothing |
//!
//! What a function does is a `NodeAction` or a `RuleAction`. What it reads of its surroundings is an
//! `Ambient`. An action assigns no local and does not fault, so most passes treat a whole group of actions
//! alike. `ir.rs` says which operands each of them has, and which contexts allow it. The verifier enforces
//! contexts, so engines can rely on them.
//!
//! Each kind of node has a dispatch function for each class of event. It tries the handlers in order, and
//! returns the position of the handler that ran, or -1.
//!
//! # Rules
//!
//! A rule has binders, a guard and a body. Each binder takes a value from a list, which a `World` function
//! computes from the earlier binders. A *choice* is a rule with the values of its binders, followed by the
//! values that its handler chooses. Traces are lists of choices, so every engine can replay them.
//!
//! # Limits
//!
//! A call has *fuel*. An instruction costs one unit, and an operation that walks through a collection costs
//! one more for every 128 elements. Adding an element to a comprehension walks nothing. A call that runs out
//! of fuel faults, so a search never hangs in a handler. All engines charge the same.
//!
//! `COLLECTION_MAX` and `NESTING_MAX` in `verdi-values` limit the size of collections and the nesting of
//! values.

mod build;
mod calls;
mod candidates;
mod cold_sort;
mod conversion;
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
pub use calls::{Calls, FAIRNESS, HANDLE_TICKET, HIDDEN, PROCESS, TICKET_PLACE, TICKET_TAG, is_hidden};
pub use ir::*;

pub use cold_sort::ColdSort;
pub use conversion::{Conversion, CtorConversion, TypeConversion};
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
