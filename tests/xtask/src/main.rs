//! Runs the tests of the workspace, and checks the style of new code.
//!
//! A *job* is one test and one shard, in a process of its own. [`catalog`] builds and lists the tests,
//! [`suites`] turns them into jobs, and [`runner`] runs these.

mod catalog;
mod mutants;
mod repository;
mod runner;
mod suites;
mod tidy;

use anyhow::Result;
use clap::Parser;

#[derive(Parser)]
#[command(bin_name = "cargo xtask")]
enum Task {
    /// Run the tests of CI, or some of them
    Test(suites::selected::Options),
    /// Run the long suite, except for the jobs that have already passed on this tree
    Long,
    /// Run all mutants, and then the tests on new seeds until one fails or you stop it
    Soak(suites::soak::Options),
    /// Show that the tests catch each planted mistake
    Mutants {
        /// Only the mistakes whose file or description contains one of these texts
        filters: Vec<String>,
    },
    /// Check that no crate has more style problems than are recorded for it
    Tidy {
        /// Lower the recorded counts to today's
        #[arg(long)]
        record: bool,
    },
}

fn main() -> Result<()> {
    match Task::parse() {
        Task::Test(options) => suites::selected::run(&options),
        Task::Long => suites::long::run(),
        Task::Soak(options) => suites::soak::run(&options),
        Task::Mutants { filters } => suites::mutants::run(&filters),
        Task::Tidy { record } => tidy::run(record),
    }
}
