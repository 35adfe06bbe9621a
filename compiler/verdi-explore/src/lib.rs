//! Searches over worlds. They know no language and no engine.
//!
//! | module | search |
//! | --- | --- |
//! | `reference` | every world of a [`verdi_machine::Model`], one by one: the definition that all others are tested against |
//! | `fast` | every world of a [`verdi_machine::IndexedModel`], breadth-first on all cores, in memory or on disk |
//! | `symbolic` | the same worlds, in sets that differ only in their packets; it takes over from `fast` where it is faster |
//! | `random` | seeded random runs, and the walk behind `verdic run` |
//! | `bitstate` | several incomplete searches that store three bits for each world |
//! | `liveness` | fair cycles, for properties of infinite runs |
//! | `refinement` | whether every step of a system is a step of another system |
//! | `linearize` | whether a history of calls is linearizable |
//! | `shrink` | a shorter run that shows the same |
//!
//! `plan` says what goes with what, and `tuning` has the thresholds. Searches over an indexed model share `cache` and `conditions`.

mod bitstate;
mod cache;
mod conditions;
mod fast;
mod findings;
mod hash;
mod jobs;
mod linearize;
mod liveness;
mod memory;
mod options;
mod outcome;
mod peers;
mod plan;
mod progress;
mod random;
mod recent_results;
mod reference;
mod refinement;
mod reorder;
mod replay;
mod shrink;
mod symbolic;
mod tuning;
mod vec_map;

pub use bitstate::{SwarmCoverage, SwarmOptions, swarm_indexed};
pub use fast::{
    CheckpointError, Checkpoints, DiskFolder, FolderError, LevelFiles, SavedLevel, SearchIdentity, digest,
    expected_collisions, explore_if_small, explore_indexed, explore_with_checkpoints, explore_with_peers,
    renaming_count,
};
pub use linearize::{Call, DeadEnd, Effect, GivenUp, LinearizeBudget, Linearized, Specification, linearize};
pub use liveness::{FairRules, LivenessOutcome, explore_liveness};
pub use options::{DeadPacketUse, Options, Order, SymbolicUse};
pub use outcome::*;
pub use peers::{PeerLost, Peers, Received};
pub use plan::{Feature, LeftOut, Plan};
pub use progress::{GRACE, Go};
pub use random::{
    Candidate, Changes, Sampler, SamplingOptions, StepOutcome, Strategy, Walk, WalkEnd, nearest_worlds,
    sample_indexed,
};
pub use reference::explore;
pub use refinement::RefinementModel;
pub use reorder::reorder;
pub use replay::{ReplayError, ReplayFailure, replay, step};
pub use shrink::{CachedModel, shrink, shrink_within};
pub use tuning::{ORDERS_MIN, SHARED_FROM};
