//! Finds the runs to what a search found that recorded no parents.

use super::encodings::try_encodings;
use super::levels::Settings;
use super::pacer::Pacer;
use super::search_result::SearchResult;
use crate::cache::Tally;
use crate::progress::Progress;
use crate::storage::checkpoint::{CheckpointError, Checkpoints};
use crate::{Coverage, DeadPacketUse, Options, Phase, StopReason};
use verdi_core::PropertyId;
use verdi_machine::IndexedModel;

/// Searches again for the `wanted` findings, sequentially, and records parents. `make` returns the model
/// without ids; the runs are those of the model that is returned.
pub(super) async fn retrace<'m>(
    first: &SearchResult,
    wanted: &Tally,
    make: &dyn Fn() -> Box<dyn IndexedModel + 'm>,
    options: &Options,
    pacer: Option<&Pacer<'_>>,
    progress: &mut Progress<'_>,
) -> Result<(Box<dyn IndexedModel + 'm>, SearchResult), CheckpointError> {
    let property = wanted.answers.iter().position(Option::is_some);
    progress.begin_phase(Phase::Retrace(property.map(|property| PropertyId::from_u32(property as u32))));
    // Most runs are short, and are found again at once.
    if first.coverage == Coverage::Stopped(StopReason::Time) {
        progress.grant_grace(Some(StopReason::Time));
    }

    let dead_packets = match first.stats.dead_packets {
        0 => DeadPacketUse::Keep,
        _ => DeadPacketUse::TakeOut,
    };
    let options = Options { dead_packets, takes_eager_steps: false, ..options.clone() };
    let done = |tally: &Tally| tally.covers(wanted);
    let mut search = async |options: &Options| {
        let model = make();
        let shape = model.shape();
        let sequential = Settings { shape, options, workers: 1, parents_max: u64::MAX, done: &done, pacer };
        let result =
            try_encodings(&*model, &sequential, progress, &mut Checkpoints::new(Vec::new()), None).await;
        result.map(|result| (model, result))
    };
    // A search on the disk cannot leave out interchangeable nodes, so it may come upon another run first.
    let in_memory = search(&Options { disk: None, ..options.clone() }).await?;
    if options.disk.is_none()
        || in_memory.1.coverage != Coverage::Stopped(StopReason::Memory)
        || in_memory.1.tally.covers(wanted)
    {
        return Ok(in_memory);
    }
    drop(in_memory);
    search(&options).await
}
