//! Searches over worlds. They know no language and no engine.
//!
//! | module | search |
//! | --- | --- |
//! | `reference` | every world of a [`verdi_machine::Model`], one by one: the definition that all others are tested against |
//! | `bfs` | the fast search: every world of a [`verdi_machine::IndexedModel`], breadth-first on all cores; `reduce` makes it smaller, and `storage` gives it more room |
//! | `symbolic` | the same worlds, in sets that differ only in their packets |
//! | `endless` | abstract worlds, where packets pile up or serials keep rising |
//! | `random` | seeded random runs, the walk behind `verdic run`, and the runs that test approximations |
//! | `bitstate` | several incomplete searches that store three bits for each world |
//! | `liveness` | fair cycles, for properties of infinite runs; settled worlds; threads that hang |
//! | `standstill` | a world in which time stops forever |
//! | `refinement` | whether every step of a system is a step of another system |
//! | `shrink` | a shorter run that shows the same |
//!
//! `plan` says what goes with what, `turn` how a search pauses for others, and `tuning` has the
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
mod turn;
mod vec_map;

pub use bfs::{expected_collisions, explore_in_turns, explore_indexed, renaming_count};
pub use bitstate::{SwarmCoverage, SwarmOptions, swarm_indexed};
pub use endless::{Forgotten, Growth, IfEndless, explore_abstract, explore_endless, find_growth};
pub use liveness::{
    Doubt, Doubted, GrowingGraph, Hang, HangQuestion, HangsUnknown, LivenessOutcome, LivenessQuestion,
    Settling, explore_liveness, find_hang, prove_reduced, prove_with_piles,
};
pub use options::{DeadPacketUse, Options, Order, WaitReduction};
pub use outcome::*;
pub use plan::{Feature, LeftOut, Plan};
pub use progress::{GRACE, Go};
pub use random::{
    Candidate, Changes, RandomSearch, RealRun, Sampler, SamplingOptions, StepOutcome, Strategy, Walk,
    WalkEnd, nearest_worlds, real_runs,
};
pub use reference::explore;
pub use refinement::RefinementModel;
pub use reorder::reorder;
pub use replay::{ReplayError, ReplayFailure, replay, step};
pub use shrink::{CachedModel, shrink, shrink_within};
pub use standstill::{Among, find_standstill, find_standstill_in_run};
pub use storage::checkpoint::{CheckpointError, Checkpoints, LevelFiles, SavedLevel, SearchIdentity, digest};
pub use storage::disk::{DiskFolder, FolderError};
pub use storage::hosts::{explore_if_small, explore_with_peers};
pub use storage::peers::{PeerLost, Peers, Received};
pub use symbolic::{explore_symbolic, symbolic_gain};
pub use tuning::{ORDERS_MIN, SHARED_FROM};
pub use turn::{Grant, Headway, InTurns, Level, Prospect, Prospects, Stride, Turn, run_alone};
