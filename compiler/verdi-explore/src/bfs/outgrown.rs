//! A search whose worlds outgrow their words continues in records.

use super::levels::PausedSearch;
use super::memo::Memo;
use super::records::{self, Records};
use super::setups::{Symmetry, SymmetryStrategy};
use super::space::StateSpace;
use super::words::Words;
use crate::Stats;
use crate::progress::Progress;

/// After so many keys were moved, the clock is read.
const KEYS_PER_CHECK: usize = 1 << 14;

/// Moves a search from words into records. `None` if there is no room for both at once, or if the disk fails. `is_saved` is whether
/// it writes a checkpoint when it is stopped.
pub(super) fn into_records<'a>(
    search: PausedSearch<Words<'_>>,
    memo: &'a Memo<'a>,
    memory_max: u64,
    is_saved: bool,
    progress: &mut Progress<'_>,
) -> Option<PausedSearch<Records<'a>>> {
    let PausedSearch { space, search, disk, worlds, parents } = search;
    let mut to = Records::new(memo, (&Symmetry::default(), SymmetryStrategy::None), memory_max).ok()?;
    let key = |key: u64| records::key_of(memo, &space.world_of(key));
    let chunk = |chunk| records::chunk_of(memo, space.worlds_of(chunk));

    let count = space.table().keys().count() as u64;
    let bytes = to.table().peak_bytes(to.table().homes_to_reserve(count)?);
    if space.table().bytes() + bytes > memory_max || progress.room_for(bytes) < bytes {
        return None;
    }
    to.table_mut().reserve(count)?;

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
    Some(PausedSearch { search, space: to, disk, worlds, parents })
}
