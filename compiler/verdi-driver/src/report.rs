//! The results of a whole command, which the renderers show.

use crate::coverage::CoverageReport;

pub use crate::ladder::{Breach, Cell, Ladder, LadderRow, Repair, Strain, Tolerance};
pub use crate::results::{CheckReport, Exit, Limit, Row, TestOutcome, TestReport, Verdict, Work};

/// The results of a command.
#[derive(Clone, Debug, Default)]
pub struct Report {
    /// The results of the checks, in order.
    pub checks: Vec<CheckReport>,
    /// The results of the tests, in order.
    pub tests: Vec<TestReport>,
    /// The fault ladders, if requested.
    pub ladders: Vec<Ladder>,
    /// The coverage of the checks, if requested.
    pub coverage: Option<CoverageReport>,
}

impl Report {
    /// The exit code for these results. A failure takes precedence over what could not be decided.
    pub fn exit(&self) -> Exit {
        let rows = || self.checks.iter().flat_map(|check| &check.rows);
        let failed = self.checks.iter().any(CheckReport::has_failed)
            || self.tests.iter().any(|test| matches!(test.outcome, TestOutcome::Failed { .. }));
        let undecided = rows().any(|row| row.verdict == Verdict::Inconclusive)
            || self.ladders.iter().any(Ladder::is_undecided);
        match (failed, undecided) {
            (true, _) => Exit::Failed,
            (false, true) => Exit::Inconclusive,
            (false, false) => Exit::AsExpected,
        }
    }
}
