//! The operational semantics of Core programs: their worlds, and the steps between them.
//!
//! An [`Engine`] runs one Core function; an [`Env`] is the state that its ambient instructions read and
//! change. [`Machine`] combines an engine with a program into a transition system, which a search sees
//! through the trait [`Model`]: initial world, choices, successors, properties.
//!
//! [`IndexedModel`] is the same transition system for fast searches. It numbers the states of nodes, the
//! packets and the other parts of a world, so that a world is a few small ids and every answer can be cached
//! by the ids that it depends on. [`IndexedMachine`] implements it for a machine.
//!
//! Steps are firings of the rules of the program's network. Nothing here treats a rule specially because of
//! its name.

mod alternatives;
mod bounds;
mod budget;
mod conformance;
mod diff;
mod engine;
mod env;
mod explain;
mod hash;
mod indexed;
mod intern;
mod machine;
mod milestones;
mod model;
mod packets;
pub mod platform;
mod refinement;
mod replay;
mod sequential;
mod settled;
mod world;

pub use alternatives::{Alternatives, TooManyAlternatives};
pub use budget::{Budget, Exhausted, MemoryLimit, Meter, Spending, Stall};
pub use conformance::{LoggedEvent, StepFault};
pub use diff::Change;
pub use engine::{Effect, Engine, Env, Fault};
pub use explain::{Binding, Explanation, Read, Source};
pub use hash::{Encoding, hash_words, splitmix64};
pub use indexed::{
    BadSave, Cause, Component, EagerAnalysis, Ending, Firing, Firings, Footprint, Guard, IndexedMachine,
    IndexedModel, IndexedWorld, Inspection, Mentions, Mover, Needs, NodeRef, NumberedWait, Numbers, Outcome,
    PacketOp, Predicate, Promise, Promises, Quiet, Release, Renaming, Renumberer, RuleSet, Script, Shape,
    StatePart, States, Storage, Threads, Ticket, Tickets, Update, WaitingThread, WorldMoves, WorldPart,
    WorldRuleBounds, is_plain_filter, renamed, what_prevents_lazy_steps, what_sees_dead_packets,
};
pub use machine::{Machine, TimedSubject, TooManyFirstWorlds, WorldParts};
pub use milestones::{Milestone, Milestones, PartPremises, PremiseStatus, StmtId};
pub use model::{Choice, Choices, Event, Fired, Model, NodeEvent, PacketMove, Step, StepClass, TimeFlow};
pub use platform::resident_bytes;
pub use refinement::{
    IndexedRefinement, LIFTED_STEPS_MAX, Mismatch, NearestStep, Obstacle, RefinementMachine, RefinementWorld,
    StepRelation, SubjectCalls,
};
pub use replay::{NotEnabled, Refusal};
pub use sequential::{Applied, Sequential};
pub use world::{NodeState, World};
