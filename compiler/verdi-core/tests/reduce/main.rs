//! Compares the results of analyses and rewrites with searches of all worlds.

#![expect(clippy::expect_used, reason = "a test that cannot continue fails")]

mod collapsed;
mod generated;
mod interchangeable;
mod packets;
mod programs;
mod renamed;
mod symmetry;
mod worlds;
