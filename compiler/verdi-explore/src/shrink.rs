//! Shortens a run without losing what it shows.

mod cached;
mod causes;
mod evidence;
mod reduce;
mod shortest;

use crate::progress::Progress;
use crate::{Go, Options, Run, Stats};
pub use cached::CachedModel;
use evidence::Evidence;
use verdi_core::PropertyId;
use verdi_machine::{Choice, Model};

/// A run that shows the same about a property, and is no longer.
///
/// If the steps of the given run reach few worlds, the result is a shortest run of these. Otherwise steps are
/// removed in ever smaller pieces, together with those that they enabled, until no single one can be removed.
/// Later steps may then have other data. On very long runs, that stops after a fixed amount of work.
///
/// "The same" is a violation of the same invariant, a deadlock, or a fault of the same kind at the same place
/// of the source. A run that shows nothing about the property is returned as it is.
pub fn shrink<M: Model>(model: &M, property: PropertyId, run: &Run) -> Run {
    shrink_within(model, property, run, &Options::default(), &mut |_| Go::On)
}

/// The same within the time and the memory of some options. If these run out, or `progress` stops it, the run is the shortest one so far.
pub fn shrink_within<M: Model>(
    model: &M,
    property: PropertyId,
    run: &Run,
    limits: &Options,
    progress: &mut dyn FnMut(&Stats) -> Go,
) -> Run {
    let Some((evidence, choices)) = Evidence::of(model, property, run) else { return run.clone() };
    let Some(found) = shorten(model, &evidence, choices, limits, progress) else { return run.clone() };
    evidence.run(model, found)
}

fn shorten<M: Model>(
    model: &M,
    evidence: &Evidence,
    choices: &[Choice],
    limits: &Options,
    progress: &mut dyn FnMut(&Stats) -> Go,
) -> Option<Vec<Choice>> {
    if let Some(found) = shortest::shortest(model, evidence, choices, limits, progress) {
        return Some(found);
    }
    let reduced = reduce::reduce(model, evidence, choices, Progress::new(limits, progress))?;
    Some(shortest::shortest(model, evidence, &reduced, limits, progress).unwrap_or(reduced))
}
