//! HIR: a resolved and typed program, as the type checker hands it to elaboration, lowering and the Rust emitter.
//!
//! What it guarantees: every name is an id, every method is an [`Op`](verdi_core::Op) or a form of its own, arguments
//! are positional, and every expression has a type without inference variables.
//!
//! What it still has, unlike Core: generic types and functions, parameters of systems, networks that know no system,
//! patterns, and nested statements.
//!
//! What it does not have: anything that could not be resolved. An item with errors may contain [`Ty::Error`] and
//! [`ExprKind::Error`]; a program with errors is never lowered.
//!
//! To read or change a tree of expressions, use [`crate::visit`].

mod checks;
mod copy_on_write;
mod expressions;
mod functions;
mod ids;
mod mappings;
mod networks;
mod patterns;
mod proofs;
mod properties;
mod statements;
mod systems;
mod threads;
mod types;

pub use checks::{
    Beginning, Bound, Check, CheckOrigin, Claim, ClaimKind, Clocks, Counted, Domain, PropertyRef,
    StateMapping, Subject, TableRow, Test, TestStep, TestStepKind, declared_name,
};
pub use copy_on_write::CopyOnWrite;
pub use expressions::{
    Arm, Clauses, Condition, Expr, ExprKind, FoldKind, Label, MachineOp, Quorum, Wait, WaitFor,
};
pub use functions::{Code, FnDef, FnRole, Local};
pub use ids::{FnId, LocalId, NetworkId, ProcId, SystemId, TransformerId, TyParamId, TypeId};
pub use mappings::{
    Hole, LineRule, LogRole, LoggedKind, MappedKind, Mapping, Piece, Protocol, Role, Template,
};
pub use networks::{NetVar, Network, Rule};
pub use patterns::{Pattern, PatternKind};
pub use proofs::{Annotations, Contract, Keeps, Proof, ProofClaim};
pub use properties::{Binders, Monitor, MonitorEvent, MonitorHandler, Property, PropertyKind};
pub use statements::{
    Countdown, Effect, FiredEvent, Place, PlaceRoot, PlaceStep, PlaceStepKind, Stmt, StmtKind,
};
pub use systems::{
    Call, Delay, Event, EventClass, Field, Handler, Kind, Lifting, Members, Param, Proc, ProcRole, System,
    Timer, Transformer, Watch, Watchers, Written,
};
pub use threads::{Kept, ThreadOrigin, ThreadView, WaitLevel, WaitName, WaitPlace, WaitPlaces};
pub use types::{CtorRef, FnTy, SubjectTy, Ty, TypeDef, Variant};
pub use verdi_core::{Durability, Eventuality, Expect, Fairness, FieldId, Fire, KindId, Span};

use cranelift_entity::PrimaryMap;
use rustc_hash::FxHashMap;
use smol_str::SmolStr;

/// All modules of a session together.
#[derive(Clone, Debug, Default)]
pub struct Program {
    /// Data types, declared and built in.
    pub types: PrimaryMap<TypeId, TypeDef>,
    /// The names of type parameters.
    pub ty_params: PrimaryMap<TyParamId, SmolStr>,
    /// Pure functions.
    pub fns: PrimaryMap<FnId, FnDef>,
    /// Systems, declared and made by elaboration.
    pub systems: PrimaryMap<SystemId, CopyOnWrite<System>>,
    /// Networks, with `extends` and `restrict` already applied. A network with arguments is one of its own.
    pub networks: PrimaryMap<NetworkId, Network>,
    /// Transformers.
    pub transformers: PrimaryMap<TransformerId, Transformer>,
    /// The result of each application of a transformer to a system with type arguments.
    pub applied: FxHashMap<(TransformerId, SystemId, Vec<Ty>), SystemId>,
    /// Checks, in source order. One with `for` is there once for each combination of values.
    pub checks: Vec<Check>,
    /// Tests, in source order.
    pub tests: Vec<Test>,
    /// `program` items, in source order.
    pub mappings: Vec<Mapping>,
    /// The built-in types.
    pub builtin: Builtin,
    /// Where the library and the nodes at the top of files read `now`. Without `clocks`, it stands still.
    pub library_clocks: Vec<Span>,
    /// The declarations of `Watched` and of its unchanged copies. The session finds them, by their text.
    pub watched_stores: Vec<Span>,
    /// The files of the library.
    pub library_files: Vec<verdi_diagnostics::FileId>,
    /// For each transformed system whose machine has no time: the statements and arms of its transformer that it lacks for this reason.
    pub left_out: FxHashMap<SystemId, Vec<Span>>,
    /// The defaults of fields, by the [span](Variant::span) of their constructor and their label.
    pub field_defaults: FxHashMap<(Span, SmolStr), verdi_core::Value>,
    /// What its properties read of waiting threads.
    pub thread_views: Vec<ThreadView>,
}

impl Program {
    /// The system of a subject, with transformers applied and aliases followed.
    pub fn system_of(&self, subject: &Subject) -> Option<SystemId> {
        match subject {
            Subject::System(system, ..) => match &self.systems[*system].alias {
                Some(alias) => self.system_of(alias),
                None => Some(*system),
            },
            Subject::Transformed(transformer, inner, _) => {
                let inner = self.system_of(inner)?;
                let mut applied = self.applied.iter();
                let found = applied
                    .find(|((by, to, types), _)| by == transformer && *to == inner && types.is_empty());
                found.map(|(_, system)| *system)
            }
            Subject::Error => None,
        }
    }
}

/// Built-in data types: entries of [`Program::types`].
#[derive(Clone, Copy, Debug, Default)]
pub struct Builtin {
    /// `Option<T>`: constructors `None` (0) and `Some` (1).
    pub option: Option<TypeId>,
}
