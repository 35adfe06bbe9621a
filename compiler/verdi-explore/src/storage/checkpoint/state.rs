//! The search in a checkpoint: all ids, the progress, the frontier and the visited set.

use super::{CheckpointError, WordReader, WordWriter};
use crate::bfs::setups::SavedKind;
use crate::bfs::space::{LevelChunk, StateSpace};
use crate::cache::{Finding, Tally};
use std::io;
use std::time::Duration;
use verdi_machine::Shape;

/// The progress of a search.
pub(crate) struct SearchState<'a, C> {
    /// The time it took so far.
    pub(crate) elapsed: Duration,
    /// The number of levels that were begun.
    pub(crate) levels: u64,
    /// The number of visited worlds.
    pub(crate) visited: u64,
    pub(crate) tally: &'a Tally,
    /// The rest of the current level.
    pub(crate) level: &'a [C],
    /// The next level, as far as it is known.
    pub(crate) next: Vec<&'a C>,
}

impl<C: LevelChunk> SearchState<'_, C> {
    pub(crate) fn save<S: StateSpace<Chunk = C>>(&self, space: &S, out: &mut WordWriter) -> io::Result<()> {
        out.word(
            SavedKind { encoding: space.encoding(), reduces_waits: space.memo().waits.is_some() }.to_word(),
        )?;
        space.memo().save_ids(out)?;
        out.word(u64::try_from(self.elapsed.as_micros()).unwrap_or(u64::MAX))?;
        out.word(self.levels)?;
        out.word(self.visited)?;
        save_tally(self.tally, out)?;
        let level: Vec<&C> = self.level.iter().collect();
        for chunks in [&level, &self.next] {
            out.word(chunks.len() as u64)?;
            chunks.iter().try_for_each(|chunk| chunk.save(out))?;
        }
        space.save(self.visited, out)
    }
}

/// The progress of a search that is resumed.
pub(crate) struct RestoredSearch<C> {
    pub(crate) elapsed: Duration,
    pub(crate) levels: u64,
    pub(crate) visited: u64,
    pub(crate) tally: Tally,
    pub(crate) level: Vec<C>,
    pub(crate) next: Vec<C>,
}

impl<C> RestoredSearch<C> {
    /// The same search with other chunks, if there is one for each.
    pub(crate) fn try_map<D>(self, mut chunk: impl FnMut(C) -> Option<D>) -> Option<RestoredSearch<D>> {
        let Self { elapsed, levels, visited, tally, level, next } = self;
        let level = level.into_iter().map(&mut chunk).collect::<Option<_>>()?;
        let next = next.into_iter().map(chunk).collect::<Option<_>>()?;
        Some(RestoredSearch { elapsed, levels, visited, tally, level, next })
    }
}

/// Reads what [`SearchState::save`] wrote between the ids and the space.
pub(crate) fn restore<C>(
    shape: &Shape,
    from: &mut WordReader,
    chunk: impl Fn(&mut WordReader) -> Result<C, CheckpointError>,
) -> Result<RestoredSearch<C>, CheckpointError> {
    let elapsed = Duration::from_micros(from.word()?);
    let (levels, visited) = (from.word()?, from.word()?);
    let tally = load_tally(shape, from)?;
    let mut chunks = || (0..from.count(1)?).map(|_| chunk(from)).collect::<Result<Vec<_>, _>>();
    let (level, next) = (chunks()?, chunks()?);
    Ok(RestoredSearch { elapsed, levels, visited, tally, level, next })
}

/// Only the existence of findings is saved: the search that rebuilds counterexamples finds them again.
fn save_tally(tally: &Tally, out: &mut WordWriter) -> io::Result<()> {
    for count in [tally.transitions, tally.omitted] {
        out.word(count as u64)?;
        out.word((count >> 64) as u64)?;
    }
    out.word(tally.time_may_stop.into())?;
    out.flags(&tally.answers.iter().map(Option::is_some).collect::<Vec<_>>())?;
    out.flags(&tally.undecided)?;
    out.word(tally.held_back.len() as u64)?;
    out.flags(&tally.held_back)?;
    out.numbers(&[tally.fault_code(), tally.packets.into(), tally.depth.into(), tally.constraint.into()])
}

fn load_tally(shape: &Shape, from: &mut WordReader) -> Result<Tally, CheckpointError> {
    let found = |saved: bool| saved.then_some(Finding { world: 0, choice: None, fault: None });
    let properties = shape.properties.len();
    let mut count = || Ok::<_, CheckpointError>(u128::from(from.word()?) | u128::from(from.word()?) << 64);
    let transitions = count()?;
    let omitted = count()?;
    let time_may_stop = from.word()? != 0;
    let answers = from.flags(properties)?.into_iter().map(found).collect();
    let undecided = from.flags(properties)?;
    let bounds = from.count(2)?;
    let held_back = from.flags(bounds)?;
    let [faults, packets, depth, constraint] = from.numbers()?[..] else {
        return Err(CheckpointError::Damaged);
    };

    let tally = Tally {
        transitions,
        omitted,
        // A search with a checkpoint keeps all packets.
        dead_packets: 0,
        answers,
        undecided,
        fault: None,
        error: None,
        held_back,
        packets: packets != 0,
        depth: depth != 0,
        constraint: constraint != 0,
        time_may_stop,
    };
    Ok(tally.with_fault_code(faults))
}
