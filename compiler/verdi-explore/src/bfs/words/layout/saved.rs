//! Layouts in checkpoints.

use super::super::super::word::Word;
use super::{Census, Field, Layout};
use crate::storage::checkpoint::{CheckpointError, WordReader, WordWriter};
use std::io;
use verdi_machine::Shape;

impl Field {
    fn numbers(self) -> [u32; 7] {
        let [second, third] = self.extra_runs;
        [self.at, self.run, second.0, second.1, third.0, third.1, self.bits]
    }
}

impl Census {
    pub(in crate::bfs) fn save(&self, out: &mut WordWriter) -> io::Result<()> {
        out.numbers(&[self.vars, self.traces])?;
        [&self.states, &self.queues, &self.copies].into_iter().try_for_each(|counts| out.numbers(counts))
    }

    pub(in crate::bfs) fn load(&mut self, from: &mut WordReader) -> Result<(), CheckpointError> {
        let numbers = from.numbers()?;
        let [vars, traces] = numbers[..] else { return Err(CheckpointError::Damaged) };
        let (states, queues, copies) = (from.numbers()?, from.numbers()?, from.numbers()?);
        if states.len() != self.states.len() || queues.len() != self.queues.len() {
            return Err(CheckpointError::Damaged);
        }
        *self = Self { states, vars, traces, queues, copies };
        Ok(())
    }
}

impl<W: Word> Layout<W> {
    pub(in crate::bfs) fn save(&self, out: &mut WordWriter) -> io::Result<()> {
        let fields = |fields: &[Field]| fields.iter().flat_map(|field| field.numbers()).collect::<Vec<u32>>();
        for fields in [
            fields(&self.nodes),
            fields(&[self.vars, self.trace]),
            fields(&self.remaining),
            fields(&self.queues),
            fields(&self.packets),
            vec![self.end],
        ] {
            out.numbers(&fields)?;
        }
        Ok(())
    }

    /// Reads a layout. It is rejected if two fields overlap.
    pub(in crate::bfs) fn load(shape: &Shape, from: &mut WordReader) -> Result<Self, CheckpointError> {
        let mut used = W::ZERO;
        let mut fields = || -> Result<Vec<Field>, CheckpointError> {
            let numbers = from.numbers()?;
            let fields = numbers.chunks(7).map(|numbers| field(numbers, &mut used));
            fields.collect::<Option<_>>().ok_or(CheckpointError::Damaged)
        };
        let nodes = fields()?;
        let (vars, trace) = match fields()?[..] {
            [vars, trace] => (vars, trace),
            _ => return Err(CheckpointError::Damaged),
        };
        let (remaining, queues, packets) = (fields()?, fields()?, fields()?);
        let end = from.numbers()?;
        let fits = nodes.len() == shape.kinds.len() && remaining.len() == shape.counters.len();
        let [end] = end[..] else { return Err(CheckpointError::Damaged) };
        if !fits || end > W::BITS || used & !W::mask(end) != W::ZERO {
            return Err(CheckpointError::Damaged);
        }
        let (kinds, groups, bit_planes, packet_at) =
            (shape.kinds.clone(), Vec::new(), Vec::new(), Vec::new());
        let mut layout = Self {
            nodes,
            kinds,
            groups,
            large: Vec::new(),
            vars,
            vars_mask: W::ZERO,
            trace,
            remaining,
            queues,
            packets,
            bit_planes,
            low_planes: [W::ZERO; 2],
            packet_at,
            below_packets: W::ZERO,
            end,
        };
        layout.index();
        Ok(layout)
    }
}

/// A field whose bits no other field uses.
fn field<W: Word>(numbers: &[u32], used: &mut W) -> Option<Field> {
    let [at, run, second, second_bits, third, third_bits, bits] = *numbers else { return None };
    let field = Field { at, run, extra_runs: [(second, second_bits), (third, third_bits)], bits };
    let runs = [(at, run), (second, second_bits), (third, third_bits)];
    let inside = runs.iter().all(|(at, bits)| *bits <= W::BITS && *at <= W::BITS - *bits);
    // A field without bits may lie one past the last bit.
    if !inside || runs.iter().map(|(_, bits)| bits).sum::<u32>() != bits || bits > u32::BITS {
        return None;
    }
    let mask = field.mask::<W>();
    let free = mask & *used == W::ZERO && mask.ones() == bits;
    *used = *used | mask;
    free.then_some(field)
}
