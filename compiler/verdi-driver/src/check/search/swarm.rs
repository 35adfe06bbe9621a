//! `--swarm`: several bitstate searches, and notes about how much they covered.

use crate::notes::{Note, StorageNote};
use std::sync::Arc;
use verdi_core::Program;
use verdi_explore::{Coverage, Go, Options, Outcome, Stats, SwarmOptions};
use verdi_search::{EngineKind, Searcher};

/// With fewer bits for each world, many worlds are missed.
const HASH_FACTOR_MIN: f64 = 10.0;

/// Runs the searches. The notes say how full the bit arrays were, and how many worlds were missed for that.
pub(super) fn run(
    program: &Arc<Program>,
    engine: EngineKind,
    searches: u64,
    options: &Options,
    progress: &mut dyn FnMut(&Stats) -> Go,
) -> (Outcome, Vec<Note>) {
    let swarm = SwarmOptions { rounds: searches, bytes_max: u64::MAX };
    let (outcome, coverage) = Searcher::new(program).swarm(engine, &swarm, options, progress);
    if outcome.stats.distinct == 0 {
        return (outcome, Vec::new());
    }
    let hash_factor = coverage.bits as f64 / outcome.stats.distinct as f64;
    let mut notes = vec![Note::Storage(StorageNote::Bitstate { coverage, hash_factor })];
    if coverage.overflowed > 0 {
        notes.push(Note::Storage(StorageNote::BitstateOverflowed { searches: coverage.overflowed }));
    }
    if outcome.coverage == Coverage::Sampled && hash_factor < HASH_FACTOR_MIN {
        notes.push(Note::Storage(StorageNote::BitstateCouldCoverMore));
    }
    (outcome, notes)
}
