//! A search whose worlds outgrow their words continues in wider ones, and then in records.

use super::levels::PausedSearch;
use super::memo::Memo;
use super::records::{self, Records};
use super::setups::{Symmetry, SymmetryStrategy};
use super::space::StateSpace;
use super::word::Word;
use super::words::{Census, Words, widen_chunk};
use crate::Stats;
use crate::progress::Progress;

/// After so many keys were moved, the clock is read.
const KEYS_PER_CHECK: usize = 1 << 14;

/// Moves a search from words of 64 bits into words of 128. `None` if there is no room for both at once, or if the disk fails.
pub(super) fn widen<'a>(
    search: PausedSearch<Words<'_, u64>>,
    memo: &'a Memo<'a>,
    census: &'a mut Census,
    memory_max: u64,
    progress: &mut Progress<'_>,
) -> Option<PausedSearch<Words<'a, u128>>> {
    census.clone_from(search.space.census());
    let wider = Words::<u128>::new(memo, census, memory_max).ok().flatten()?;
    let moves = search.space.moves_to(&wider);
    let key = |_: &_, key: u64| moves.apply(u128::from(u64::unmix(key))).mix();
    convert(search, wider, key, |_, chunk| widen_chunk(&moves, chunk), memory_max, progress)
}

/// Moves a search from words into records. `None` as for [`widen`].
pub(super) fn into_records<'a>(
    search: PausedSearch<Words<'_, u128>>,
    memo: &'a Memo<'a>,
    memory_max: u64,
    progress: &mut Progress<'_>,
) -> Option<PausedSearch<Records<'a>>> {
    let records = Records::new(memo, (&Symmetry::default(), SymmetryStrategy::None), memory_max).ok()?;
    let key = |packed: &Words<'_, u128>, key| records::key_of(memo, &packed.world_of(key));
    let chunk = |packed: &Words<'_, u128>, chunk| records::chunk_of(memo, packed.worlds_of(chunk));
    convert(search, records, key, chunk, memory_max, progress)
}

/// Moves a search into an empty space.
fn convert<S: StateSpace, T: StateSpace>(
    search: PausedSearch<S>,
    mut to: T,
    key: impl Fn(&S, S::Key) -> T::Key,
    chunk: impl Fn(&S, S::Chunk) -> T::Chunk,
    memory_max: u64,
    progress: &mut Progress<'_>,
) -> Option<PausedSearch<T>> {
    let PausedSearch { space, search, disk, worlds, parents, is_saved } = search;
    let (key, chunk) = (|old| key(&space, old), |old| chunk(&space, old));
    to.table_mut().reserve(space.table().keys().count() as u64)?;
    let bytes = to.table().bytes();
    if space.table().bytes() + bytes > memory_max || progress.room_for(bytes) < bytes {
        return None;
    }
    // A search that is out of time looks up no more worlds, so it needs the other keys only for a checkpoint.
    let is_needed =
        |at: usize| !at.is_multiple_of(KEYS_PER_CHECK) || is_saved || progress.check_time().is_none();
    let keys =
        space.table().keys().zip((1..).map(is_needed)).map_while(|(key, is_needed)| is_needed.then_some(key));
    if !to.table().slots().insert_new(keys.fuse().map(key)) {
        return None;
    }
    let disk = match disk {
        None => None,
        Some(disk) => {
            let mut poll = || progress.check(Stats::default).map_or(Ok(()), Err);
            Some(disk.convert(memory_max / 16, chunk, key, &mut poll).ok()?)
        }
    };
    // Worlds may take several times as much memory as before.
    let search = search.try_map(|old| (progress.room_for(1) > 0).then(|| chunk(old)))?;
    Some(PausedSearch { search, space: to, disk, worlds, parents, is_saved })
}
