//! `verdic emit` on replicated systems, earlier crates and the code of users. These tests compile no crate.

mod extern_kinds;
mod raft_copies;
mod second_versions;
mod upgrades;
mod waits;
