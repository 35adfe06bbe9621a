//! Shortens the runs of a search that does not find shortest ones.

use verdi_core::PropertyId;
use verdi_explore::{Answer, GRACE, Go, Options};
use verdi_machine::platform::Instant;
use verdi_search::{EngineKind, Searcher};

/// Shrinks all runs within the limits of their search. If that has used up its time or was interrupted, they get a moment more.
pub(super) fn shrink_runs(
    searcher: &Searcher<'_>,
    engine: EngineKind,
    answers: &mut [Answer],
    options: &Options,
) {
    let soon = Instant::now() + GRACE;
    let mut limits = options.clone();
    limits.budget.until = options.budget.until.map(|until| until.max(soon));
    searcher.shrinking(engine, &mut |shrink| {
        for (property, answer) in (0..).zip(&mut *answers) {
            let Answer::Found(run) = answer else { continue };
            if limits.budget.is_interrupted() {
                limits.budget.until = Some(soon);
            }
            *run = shrink(PropertyId::from_u32(property), run, &limits, &mut |_| Go::On);
        }
    });
}
