//! The tests that compare engines, searches, proofs and emitted code with each other. As one executable, they are linked once and run side
//! by side.

#![expect(clippy::unwrap_used, clippy::expect_used, reason = "what fails here fails the test")]

mod ast_interpreter;
mod by_hand;
mod checkpoints;
mod collapse;
mod counts;
mod disk;
mod emitted;
mod engines;
mod formatting;
mod mutations;
mod proofs;
mod random_systems;
mod reductions;
mod shared;
mod shortcuts;
mod simulate;
mod soundness;
mod swarm;
mod symmetry;
mod time;
mod translation;
mod tree_sitter;
