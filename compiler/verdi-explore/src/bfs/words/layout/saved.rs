//! Layouts in checkpoints.

use super::{Census, Field, Layout};
use crate::bfs::word::low_bits;
use crate::storage::checkpoint::{CheckpointError, WordReader, WordWriter};
use std::io;
use verdi_machine::Shape;

impl Field {
    fn numbers(self) -> [u32; 7] {
        let [second, third] = self.extra_runs;
        [self.at, self.run, second.0, second.1, third.0, third.1, self.bits]
    }

    /// Reads some fields of a word.
    fn load_all(from: &mut WordReader) -> Result<Vec<Self>, CheckpointError> {
        let field = |numbers: &[u32]| {
            let [at, run, second, second_bits, third, third_bits, bits] = *numbers else { return None };
            let runs = [(at, run), (second, second_bits), (third, third_bits)];
            // A field without bits may lie one past the last bit.
            let is_inside = runs.iter().all(|(at, bits)| *bits <= u64::BITS && *at <= u64::BITS - *bits);
            (is_inside && run + second_bits + third_bits == bits && bits <= u32::BITS).then_some(Self {
                at,
                run,
                extra_runs: [runs[1], runs[2]],
                bits,
            })
        };
        from.numbers()?.chunks(7).map(field).collect::<Option<_>>().ok_or(CheckpointError::Damaged)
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

impl Layout {
    pub(in crate::bfs) fn save(&self, out: &mut WordWriter) -> io::Result<()> {
        let parts: [&[Field]; 5] =
            [&self.nodes, &[self.vars, self.trace], &self.remaining, &self.queues, &self.packets];
        for fields in parts {
            out.numbers(&fields.iter().flat_map(|field| field.numbers()).collect::<Vec<u32>>())?;
        }
        out.numbers(&[self.end])
    }

    /// Reads a layout. It is rejected if two fields overlap.
    pub(in crate::bfs) fn load(shape: &Shape, from: &mut WordReader) -> Result<Self, CheckpointError> {
        let mut fields = || Field::load_all(from);
        let nodes = fields()?;
        let [vars, trace] = fields()?[..] else { return Err(CheckpointError::Damaged) };
        let (remaining, queues, packets) = (fields()?, fields()?, fields()?);
        let [end] = from.numbers()?[..] else { return Err(CheckpointError::Damaged) };
        let fits = nodes.len() == shape.kinds.len() && remaining.len() == shape.counters.len();
        let layout = Self {
            nodes,
            kinds: shape.kinds.clone(),
            vars,
            trace,
            remaining,
            queues,
            packets,
            end,
            ..Self::default()
        };
        let mut used = 0;
        let mut is_free = |field: &Field| {
            let free = field.mask() & !used;
            used |= free;
            free.count_ones() == field.bits
        };
        let are_apart = layout.fields().iter().chain(&layout.packets).all(&mut is_free);
        if !fits || !are_apart || used & !low_bits(end.min(u64::BITS)) != 0 {
            return Err(CheckpointError::Damaged);
        }
        layout.indexed().ok_or(CheckpointError::Damaged)
    }
}
