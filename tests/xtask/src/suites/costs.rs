//! What each group of the long suite costs.

use std::time::Instant;

use anyhow::Result;

use crate::runner::Runner;

#[derive(Default)]
pub(super) struct Costs {
    rows: Vec<String>,
}

impl Costs {
    /// Does the work of a group. Its cost is printed at once, because the suite may be stopped.
    pub(super) fn measure<T>(
        &mut self,
        group: &str,
        runner: &mut Runner,
        work: impl FnOnce(&mut Runner) -> Result<T>,
    ) -> Result<T> {
        let start = Instant::now();
        let earlier_seconds = runner.processor_seconds();
        let result = work(runner)?;

        let elapsed_seconds = start.elapsed().as_secs();
        let job_seconds = runner.processor_seconds() - earlier_seconds;
        let row = format!("{elapsed_seconds:6} s elapsed {job_seconds:8.0} s in jobs  {group}");
        println!("{row}");
        self.rows.push(row);
        Ok(result)
    }

    pub(super) fn print(&self) {
        println!("\nThe groups, with the time of this run and the processor time of all their passed jobs:");
        println!("{}", self.rows.join("\n"));
    }
}
