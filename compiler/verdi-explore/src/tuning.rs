//! Every threshold that selects a reduction or an encoding. None of them changes a count with `--no-reduce`.
//! Only those for endless searches can leave a property undecided, or change the length of a run. How the
//! searches of a check share its work is in the driver's `check/shares.rs`.
//!
//! To measure what a mechanism gains, switch it off, and compare the two builds with `verdi-bench slow --against`.

// ---- symmetry ----

/// A search with more worlds is large: it begins again with automatic symmetry. Up to here, it takes a few milliseconds.
pub(crate) const LARGE_FROM: u64 = 20_000;

/// The most eager steps between two stored worlds.
pub(crate) const EAGER_STEPS_MAX: usize = 32;

/// The most worlds in which the eager steps after one step may end.
pub(crate) const EAGER_BRANCHES_MAX: usize = 64;

/// With fewer orders of interchangeable nodes, a search that recognizes them takes as long as one that visits all worlds: its steps take
/// `SYMMETRIC_STEP` times as long.
pub const ORDERS_MIN: u64 = 6;

/// So many times as long takes a step of the fast search if it recognizes interchangeable nodes.
pub(crate) const SYMMETRIC_STEP: u64 = 3;

/// Up to the 24 orders of four nodes, trying all renamings is faster than comparing how nodes are linked.
pub(crate) const FEW_RENAMINGS: u64 = 24;

/// Automatic symmetry is given up if a worker needs more bytes for what parts of worlds contribute to their classes.
pub(crate) const CONTRIBUTIONS_MAX: u64 = 1 << 30;

/// Up to so many firings of a node run although their bounds are used up, since other worlds can share their
/// steps.
pub(crate) const SPENT_RUN_MAX: usize = 16;

/// With more bounded firings at one node, worlds are not packed into words, which runs all firings in each
/// state.
pub(crate) const PACKED_FIRINGS_MAX: usize = 256;

// ---- systems that wait ----

/// A search with more worlds begins again with lazy steps and canonical tickets. Smaller ones count every world.
pub(crate) const WAITS_REDUCED_FROM: u64 = 5_000;

/// The chains of quiet steps from a stored world may have so many steps for each first one, and so many more. Then their
/// worlds are stored: each stored world has its own chains, so wide ones would take longer than a search of all worlds.
pub(crate) const CHAIN_STEPS: (usize, usize) = (8, 32);

/// The same for all chains that lead up to crashes. These combine the threads of a node, and so would stored worlds.
pub(crate) const CRASH_STEPS: usize = 1 << 13;

/// A longer chain ends in a stored world. It is probably a retry loop, whose requests pile up.
pub(crate) const CHAIN_LENGTH_MAX: u32 = 48;

/// No step of a world is quiet if more than so many could be.
pub(crate) const FIRST_STEPS_MAX: usize = 512;

/// No step of a world is quiet if more than so many [branch](verdi_machine::Quiet::branches). Their chains
/// would be too wide, and it takes longer to find that out than to store their worlds.
pub(crate) const BRANCHING_STEPS_MAX: usize = 24;

/// So many random runs of so many steps look for bounds that are reached.
pub(crate) const BOUND_RUNS: (u64, u64) = (12, 48);

// ---- dead packets ----

/// It is worthwhile to take dead packets out of flight if there are at least this many times fewer worlds, as a fraction. Such a search cannot
/// pack worlds into words.
pub(crate) const WORTHWHILE_FROM: (u64, u64) = (5, 2);

/// That is tried when a search has visited this many times as many worlds as make it large.
pub(crate) const TRIAL_FROM: u64 = 5;

/// The trial is lost if fewer than one in so many steps make a packet dead.
pub(crate) const STEPS_PER_PACKET_MAX: u64 = 64;

/// How many steps random runs may look at for each world that a search has visited, before it first begins again in its middle.
pub(crate) const SCOUTING: u64 = 8;

/// After so many searches that were incomplete at their end, the next one keeps all packets.
pub(crate) const ENDS_MAX: u32 = 12;

// ---- the symbolic search ----

/// What it earns with a world. The fast search would need about twice as much.
pub(crate) const WORK_PER_WORLD: u64 = 3;

// ---- endless searches ----

/// Random runs look for growth. Every second one has so many steps, every fourth twice as many, and so on.
pub(crate) const GROWTH_RUN_STEPS: usize = 48;

/// A loop is taken to be endless if a world has grown in so many rounds.
pub(crate) const GROWING_ROUNDS: u32 = 6;

/// The abstract search also renumbers a family that has risen by so many strides.
pub(crate) const RISING_FROM: i64 = 8;

/// It begins again with more precision after so many findings about a property without a real run.
pub(crate) const SPURIOUS_MAX: u32 = 8;

/// After so much work on refinements, it leaves the properties that called for them undecided if others
/// remain.
pub(crate) const REFINEMENT_WORK: u64 = 1 << 21;

/// The least work for finding real worlds that pass its milestones.
pub(crate) const WITNESS_WORK: u64 = 200_000;

// ---- words and records ----

/// A search moves to wider words or to records once more than this many worlds were repacked, and each of them several times: the ids of such a
/// model keep growing.
pub(crate) const REPACKED_MIN: u64 = 1 << 19;

/// For fewer worlds than this, repacking is preferred to a field in several pieces, which is slower to read.
pub(crate) const SPLIT_MIN: u64 = 1 << 17;

/// The bytes that a worker's steps may take however small the visited set is.
pub(crate) const STEPS_BYTES: u64 = 128 << 20;

/// The same while most worlds have steps that no other one has. That much stays in the caches of a processor.
pub(crate) const UNUSED_STEPS_BYTES: u64 = 4 << 20;

/// The outcomes of a bounded firing are not cached if it leads from one state of a node to so many.
pub(crate) const WIDE_FROM: usize = 1 << 11;

// ---- runs and machines ----

/// The parents of so many worlds are recorded, by one thread. A larger search uses all, and leaves the runs to a second one.
pub(crate) const PARENTS_MAX: u64 = 1 << 16;

/// Until it has found the runs that its check claims to exist, a search records the parents of so many worlds, if these take no more than
/// one in so many bytes of the memory. That one thread is faster than all of them and a second search.
pub(crate) const EXPECTED_PARENTS_MAX: u64 = 1 << 24;
pub(crate) const PARENTS_SHARE_OF_MEMORY: u64 = 16;

/// A search with more worlds is worth the help of other machines. One machine needs about a second for them.
pub const SHARED_FROM: u64 = 1 << 20;
