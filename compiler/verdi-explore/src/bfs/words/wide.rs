//! Reads checkpoints whose worlds are words of 128 bits. Earlier releases wrote them.

use super::layout::{Census, Field};
use crate::bfs::queues::Queues;
use crate::bfs::word::{SPREAD, mix};
use crate::storage::checkpoint::{self, CheckpointError, RestoredSearch, WordReader};
use verdi_machine::{IndexedWorld, Shape};

/// The number of this representation in checkpoints.
pub(crate) const KIND: u64 = 128;

/// The fields of the nodes, of the variables and the trace, of the counters, of the queues and of the packets.
pub(crate) struct WideLayout([Vec<Field>; 5]);

/// Reads a search up to its visited worlds, which follow as one [`word`] each.
pub(crate) fn restore(
    shape: &Shape,
    from: &mut WordReader,
) -> Result<(RestoredSearch<Vec<u128>>, WideLayout), CheckpointError> {
    let search = checkpoint::restore(shape, from, |from| (0..from.count(1)?).map(|_| word(from)).collect())?;
    Census::new(shape).load(from)?;
    let mut fields = || Field::load_all(from, u128::BITS);
    let layout = WideLayout([fields()?, fields()?, fields()?, fields()?, fields()?]);
    let (_end, _repacked) = (from.numbers()?, from.word()?);
    let fits = layout.0.iter().map(Vec::len).take(3).eq([shape.kinds.len(), 2, shape.counters.len()]);
    fits.then_some((search, layout)).ok_or(CheckpointError::Damaged)
}

/// Reads a world, which three rounds of a Feistel network have mixed.
pub(crate) fn word(from: &mut WordReader) -> Result<u128, CheckpointError> {
    let (low, high) = (from.word()?, from.word()?);
    let low = low ^ mix(high ^ SPREAD[1]);
    let high = high ^ mix(low ^ SPREAD[0]);
    Ok(u128::from(high) << 64 | u128::from(low ^ mix(high)))
}

impl WideLayout {
    pub(crate) fn unpack(&self, word: u128, queues: &Queues) -> IndexedWorld {
        let get = |field: &Field| {
            (0..).zip(field.positions()).map(|(to, at)| ((word >> at) as u32 & 1) << to).sum()
        };
        let [nodes, shared, remaining, contents, copies] =
            self.0.each_ref().map(|fields| fields.iter().map(get).collect::<Vec<u32>>());
        let counted =
            (0..).zip(copies).flat_map(|(packet, copies)| std::iter::repeat_n(packet, copies as usize));
        let packets = if contents.is_empty() { counted.collect() } else { queues.join(&contents) };
        IndexedWorld { nodes, vars: shared[0], trace: shared[1], remaining, packets }
    }
}
