//! Shortens the runs of a search that does not find shortest ones.

use crate::reporter::Reporter;
use std::sync::Arc;
use std::time::Instant;
use verdi_core::{Program, PropertyId};
use verdi_explore::{Answer, GRACE, Go, Options, Outcome, Stats};
use verdi_search::EngineKind;

/// Shrinks all runs within the limits of their search. If that has used up its time or was interrupted, they get a moment more.
pub(super) fn shrink_runs(
    program: &Arc<Program>,
    engine: EngineKind,
    outcome: &mut Outcome,
    options: &Options,
    reporter: &dyn Reporter,
) {
    let soon = Instant::now() + GRACE;
    let mut limits = Options { until: options.until.map(|until| until.max(soon)), ..options.clone() };
    verdi_search::shrinking(program, engine, &mut |shrink| {
        for (property, answer) in (0..).zip(&mut outcome.answers) {
            let Answer::Found(run) = answer else { continue };
            if reporter.stop() {
                limits.until = Some(soon);
            }
            let mut progress = |_: &Stats| if reporter.stop() { Go::Stop } else { Go::On };
            *run = shrink(PropertyId::from_u32(property), run, &limits, &mut progress);
        }
    });
}
