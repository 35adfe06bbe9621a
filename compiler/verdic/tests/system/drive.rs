//! `verdic drive`.
//!
//! `programs/` has small programs in Python, each with its model. The variable `VARIANT` selects what a
//! program does differently, such as a mistake. `packages/` has servers around other people's packages, for
//! the long and soak tests.

mod apps;
mod commits;
mod databases;
mod examples;
mod failures;
mod http;
#[cfg(target_os = "linux")]
mod leftovers;
mod lines;
mod losses;
mod maps;
mod misleading;
mod observed;
mod packages;
mod postgres;
mod recording;
mod redis;
mod reports;
mod restoring;
mod secrets;
mod silence;
mod stage;
mod subtle;
mod transparency;
mod verdicts;
