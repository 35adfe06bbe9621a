//! Runs the commands of `verdic` and checks their output and exit codes.
//!
//! These tests are quick and need only Rust. Tests that need a server, a solver or a compiled crate are in
//! `system`.

#![expect(clippy::expect_used, reason = "a failed expectation fails the test")]

#[path = "../common/mod.rs"]
mod common;

mod check;
mod docs;
#[cfg(unix)]
mod drive;
mod emit;
mod fmt;
mod history;
mod input;
mod lsp;
mod moved_lines;
mod new;
mod prove;
mod run;
mod trace_check;
mod workbench;
mod worker;

#[cfg(unix)]
use common::interrupt;
use common::{Ended, Folder, counter, verdic, verdic_with};
