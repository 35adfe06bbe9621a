//! The symbolic search in turns.
//!
//! Its work is what it has spent, less what it has earned with the worlds that it has found. Where its sets
//! are large, it earns more than it spends, and so runs to its end. Elsewhere it soon has to wait.

use super::search::SymbolicSearch;
use crate::bfs::pacer::symmetry_gain;
use crate::bfs::setups::{Storage, plan};
use crate::plan::Feature;
use crate::progress::{Go, Progress};
use crate::reduce::symmetry::FACTORIAL_MAX;
use crate::tuning::WORK_PER_WORLD;
use crate::turn::{Headway, InTurns, Stride, Turn};
use crate::{Coverage, Options, Outcome, Stats, StopReason};
use std::ops::ControlFlow;
use verdi_machine::IndexedModel;

/// It pauses whenever it has spent so much, because an endless search may earn its work forever.
const SPENT_PER_PAUSE: u64 = 1 << 14;

/// What the fast search would do in that time.
const STRIDE: Stride = Stride {
    steps: 2 * SPENT_PER_PAUSE,
    foreseen: 2 * SPENT_PER_PAUSE,
    levels: 1,
    worlds: SPENT_PER_PAUSE / WORK_PER_WORLD,
};

/// How many times less a world is worth, because the fast search would use symmetry. With many nodes, that
/// search may have to give it up.
pub fn symbolic_gain(options: &Options) -> u64 {
    let keeps_symmetry = options.interchangeable.iter().flatten().count() <= FACTORIAL_MAX;
    if keeps_symmetry { symmetry_gain(options) } else { 1 }
}

/// Searches a model that has no ids yet, so that its runs depend on no other search. `None` if the model or
/// the options rule that out.
#[inline(never)]
pub fn explore_symbolic<'a, 'm: 'a>(
    model: Box<dyn IndexedModel + 'm>,
    turn: &'a Turn,
    options: &'a Options,
    progress: &'a mut dyn FnMut(&Stats) -> Go,
) -> InTurns<'a, Option<Outcome>> {
    Box::pin(async move {
        if !plan(&*model, options, Storage::Memory).uses(Feature::Symbolic) {
            return None;
        }
        let mut search = SymbolicSearch::new(model).ok()?;
        let mut progress = Progress::new(options, progress);

        let coverage = loop {
            let until = turn.grant().until;
            match advance(&mut search, until, options, &mut progress) {
                ControlFlow::Break(coverage) => break coverage,
                ControlFlow::Continue(headway) => {
                    if let Some(coverage) = turn.pause(headway).await {
                        break coverage;
                    }
                }
            }
        };
        Some(search.into_outcome(coverage))
    })
}

/// Searches up to the next pause, or breaks with what was covered.
fn advance(
    search: &mut SymbolicSearch<'_>,
    until: u64,
    options: &Options,
    progress: &mut Progress<'_>,
) -> ControlFlow<Coverage, Headway> {
    let gain = symbolic_gain(options);
    let work = |search: &SymbolicSearch<'_>| {
        search.work().saturating_sub(search.distinct.saturating_mul(WORK_PER_WORLD) / gain)
    };

    let next_pause = (search.work() + 1).next_multiple_of(SPENT_PER_PAUSE);
    while search.is_forming() || work(search) < until && search.work() < next_pause {
        match search.advance(options) {
            Ok(None) => {}
            Ok(Some(coverage)) => return ControlFlow::Break(coverage),
            Err(_) => return ControlFlow::Break(Coverage::Stopped(StopReason::Interrupted)),
        }
        progress.tick(|| search.stats()).map_break(Coverage::Stopped)?;
    }

    let bytes = search.stats().bytes;
    if options.memory_max.is_some_and(|max| bytes > max) {
        return ControlFlow::Break(Coverage::Stopped(StopReason::Memory));
    }
    ControlFlow::Continue(Headway {
        work: work(search),
        bytes,
        found: search.tally.answers.iter().map(Option::is_some).collect(),
        stride: if search.work() >= next_pause { STRIDE } else { Stride::default() },
        ..Headway::default()
    })
}
