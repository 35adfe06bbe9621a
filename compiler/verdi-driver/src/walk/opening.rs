//! The world on which the page opens: the end of the counterexample that `verdic check` shows.

use super::{Variant, Walkable};
use crate::commands::check_all;
use crate::options::CheckOptions;
use crate::report::{CheckReport, Row, Verdict};
use crate::reporter::SilentReporter;
use crate::session::Session;
use crate::trace::steps_json;
use std::sync::Arc;
use std::time::Duration;
use verdi_machine::platform::Instant;

/// The longest search for one check. Someone waits for the page meanwhile.
const CHECK_TIME: Duration = Duration::from_secs(3);

/// After this time, no further check is searched.
const TOTAL_TIME: Duration = Duration::from_secs(6);

/// What a short search for a counterexample has found.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Opening {
    /// A counterexample: the position of its check in the session, and its path.
    Found(usize, Vec<usize>),
    /// There is none.
    Nothing,
    /// None was found in time.
    Undecided,
}

/// Searches one check, or all, for a counterexample. One that contradicts the claim of its check is preferred.
pub fn opening(session: &Arc<Session>, only: Option<usize>) -> Opening {
    let started = Instant::now();
    let (mut expected, mut decided) = (None, true);
    for (at, check) in session.checks().enumerate().filter(|(at, _)| only.is_none_or(|only| only == *at)) {
        if started.elapsed() > TOTAL_TIME {
            decided = false;
            break;
        }
        let (title, time) = (Some(check.title.to_string()), Some(CHECK_TIME));
        let options = CheckOptions { check: title, tests: false, time, ..CheckOptions::default() };
        let reports = check_all(session, &options, &mut SilentReporter).map(|result| result.report.checks);
        // The page reports why a check cannot run when it shows that check.
        let Some(report) = reports.into_iter().flatten().find(|report| report.span == check.span) else {
            continue;
        };
        decided &= report
            .rows
            .iter()
            .all(|row| row.verdict != Verdict::Inconclusive && row.shorter_tick().is_none());
        for row in report.rows.iter().filter(|row| row.verdict == Verdict::Violated) {
            let Some(path) = path_of_row(session, &report, row) else { continue };
            if !row.expected {
                return Opening::Found(at, path);
            }
            expected.get_or_insert(Opening::Found(at, path));
        }
    }
    expected.unwrap_or(if decided { Opening::Nothing } else { Opening::Undecided })
}

/// The run of a property as a path through the worlds of its check. A run with a shorter tick has none.
pub fn path_of_row(session: &Arc<Session>, report: &CheckReport, row: &Row) -> Option<Vec<usize>> {
    run_of_row(session, report, row).filter(|_| row.shorter_tick().is_none()).map(|(_, path)| path)
}

/// The run of a property, with the network, bounds and clocks under which the run was found.
pub fn run_of_row(session: &Arc<Session>, report: &CheckReport, row: &Row) -> Option<(Variant, Vec<usize>)> {
    let steps = steps_json(row.trace.as_ref()?);
    let check = session.checks().position(|check| check.span == report.span && check.title == report.name)?;
    let CheckOptions { under, bounds, clocks, .. } = report.options_of(row);
    let variant = Variant { check, under, bounds, clocks };
    let model = Walkable::new(Arc::clone(session), variant.clone()).ok()?;
    let steps = steps.as_array()?;
    Some((variant, model.path_of(steps))).filter(|(_, path)| path.len() == steps.len())
}
