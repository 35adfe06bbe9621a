//! Searches over worlds. They know no language and no engine.
//!
//! | module | search |
//! | --- | --- |
//! | `reference` | every world of a [`verdi_machine::Model`], one by one: the definition that all others are tested against |
//! | `bfs` | the fast search: every world of a [`verdi_machine::IndexedModel`], breadth-first on all cores; `reduce` makes it smaller, and `storage` gives it more room |
//! | `symbolic` | the same worlds, in sets that differ only in their packets; it takes over from `bfs` where it is faster |
//! | `endless` | abstract worlds; it takes over from `bfs` where packets pile up or serials keep rising |
//! | `random` | seeded random runs, the walk behind `verdic run`, and the runs that test approximations |
//! | `bitstate` | several incomplete searches that store three bits for each world |
//! | `liveness` | fair cycles, for properties of infinite runs; settled worlds; threads that hang |
//! | `standstill` | a world in which time stops forever |
//! | `refinement` | whether every step of a system is a step of another system |
//! | `shrink` | a shorter run that shows the same |
//!
//! `plan` says what goes with what, `turns` how searches run beside the fast one, and `tuning` has the
//! thresholds. Searches over an indexed model share `cache` and `conditions`.

mod bfs;
mod bitstate;
mod cache;
mod conditions;
mod endless;
mod findings;
mod hash;
mod jobs;
mod liveness;
mod memory;
mod options;
mod outcome;
mod plan;
mod progress;
mod random;
mod recent_results;
mod reduce;
mod reference;
mod refinement;
mod reorder;
mod replay;
mod shrink;
mod standstill;
mod storage;
mod symbolic;
mod tuning;
mod turns;
mod vec_map;

pub use bfs::{
    expected_collisions, explore_indexed, explore_with_checkpoints, explore_with_rivals, renaming_count,
};
pub use bitstate::{SwarmCoverage, SwarmOptions, swarm_indexed};
pub use endless::{Forgotten, IfEndless, explore_abstract, explore_to_end};
pub use liveness::{
    Doubt, Doubted, EndlessGraph, Hang, HangQuestion, HangsUnknown, LivenessOutcome, LivenessQuestion,
    Settling, explore_liveness, find_hang,
};
pub use options::{DeadPacketUse, Options, Order, SymbolicUse, WaitReduction};
pub use outcome::*;
pub use plan::{Feature, LeftOut, Plan};
pub use progress::{GRACE, Go, Progress};
pub use random::{
    Candidate, Changes, RealRun, Sampler, SamplingOptions, StepOutcome, Strategy, Walk, WalkEnd,
    nearest_worlds, real_runs, sample_indexed,
};
pub use reference::explore;
pub use refinement::RefinementModel;
pub use reorder::reorder;
pub use replay::{ReplayError, ReplayFailure, replay, step};
pub use shrink::{CachedModel, shrink, shrink_within};
pub use standstill::{Among, find_standstill, find_standstill_in_run};
pub use storage::checkpoint::{
    CheckpointError, Checkpoints, LevelFiles, OLDEST_VERSION, SavedLevel, SearchIdentity, digest,
};
pub use storage::disk::{DiskFolder, FolderError};
pub use storage::hosts::{explore_if_small, explore_with_peers};
pub use storage::peers::{PeerLost, Peers, Received};
pub use tuning::{ORDERS_MIN, SHARED_FROM};
pub use turns::{Lead, Level, Rival, Standing, answered_by, followed_by};
