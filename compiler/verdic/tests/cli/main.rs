//! Runs the commands of `verdic` and checks their output and exit codes.
//!
//! These tests are quick and need only Rust. Tests that need a server, a solver or a compiled crate are in
//! `system`.

#![expect(clippy::expect_used, reason = "a failed expectation fails the test")]

#[path = "../common/mod.rs"]
mod common;

mod advice;
#[cfg(unix)]
mod book;
mod check;
mod checkpoint;
mod codes;
mod coverage;
mod disk;
#[cfg(unix)]
mod drive;
mod emit;
mod endless;
mod endless_procs;
mod evidence;
mod explain;
mod extern_machines;
mod files;
mod fmt;
mod foreign_logs;
mod ghost_control;
mod guide;
mod halting;
mod help;
mod histories;
mod ladder;
mod large_searches;
mod layer;
mod leaps;
mod literals;
mod liveness;
mod long_runs;
mod lsp;
mod malformed_input;
mod many_waits;
mod moved_lines;
mod never;
mod new;
mod overrides;
mod passes;
mod prove;
mod prove_arguments;
mod reasons;
mod replays;
mod requirements;
mod rounds;
mod run;
mod service_copies;
mod shortcuts;
mod swarm;
mod symbolic;
mod symmetry;
mod time;
mod trace_check;
mod traces;
mod users_text;
mod verdicts;
mod waiting;
mod wide_choices;
mod workbench;
mod worker;
mod zones;

#[cfg(unix)]
use common::interrupt;
use common::{COUNTER, Ended, Folder, counter, verdic, verdic_with};
