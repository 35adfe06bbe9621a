//! Tests of `verdic` with servers, solvers, emitted crates, signals and resource limits, and of the book.
//!
//! A test that needs another tool names it in its `#[ignore]`, and panics if the tool is missing. Only tests
//! that are marked `long` or `soak` measure time or memory.

#![expect(clippy::expect_used, reason = "a failed expectation fails the test")]

#[path = "../common/mod.rs"]
mod common;

#[cfg(unix)]
mod book;
mod deployed;
#[cfg(unix)]
mod drive;
mod emit;
mod generic;
#[cfg(target_os = "linux")]
mod history_limits;
#[cfg(target_os = "linux")]
mod hosts;
#[cfg(unix)]
mod interrupts;
mod large_models;
mod large_programs;
#[cfg(target_os = "linux")]
mod limits;
#[cfg(target_os = "linux")]
mod lost_files;
#[cfg(target_os = "linux")]
mod lost_output;
#[cfg(unix)]
mod ports;
#[cfg(unix)]
mod prove_limits;
#[cfg(unix)]
mod servers;
#[cfg(unix)]
mod services;
#[cfg(unix)]
mod solvers;

use common::{Ended, Folder, verdic};
#[cfg(unix)]
use common::{interrupt, verdic_in};
