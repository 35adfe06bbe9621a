//! The steps of worlds as deltas, for a search that needs every step and has a visited set of its own.

use super::ahead::LARGE;
use super::record::RecordLayout;
use super::steps::{Delta, NONE, StepBuilder, StepKind, StepTable};
use crate::Options;
use crate::fast::memo::Memo;
use std::sync::Arc;
use verdi_core::PacketStore;
use verdi_machine::IndexedModel;

/// Finds the steps of records whose packets are in a bag or set.
pub(crate) struct Deltas<'m> {
    memo: Memo<'m>,
    layout: RecordLayout,
    steps: StepTable,
}

impl<'m> Deltas<'m> {
    pub(crate) fn new(model: &'m dyn IndexedModel) -> Self {
        let memo = Memo::new(model, &Options::default());
        Self { memo, layout: RecordLayout::new(model.shape()), steps: StepTable::default() }
    }

    /// Lists the positions of the steps that are enabled in a world: by node, then by packet. `false` if one of them is no delta.
    pub(crate) fn find(&mut self, record: &[u32], enabled: &mut Vec<u32>) -> bool {
        let Self { memo, layout, steps } = self;
        let builder = StepBuilder { memo, shape: memo.model.shape() };
        if layout.store == PacketStore::Fifo || builder.shape.has_world_rules {
            return false;
        }
        let vars = record[layout.vars()];
        enabled.clear();
        for node in 0..=layout.nodes {
            let state = if node < layout.nodes { record[layout.node(node)] } else { 0 };
            let row = steps.row(vars, node, state).unwrap_or_else(|| builder.row(steps, vars, node, state));
            enabled.extend(steps.undriven[row.all.0 as usize..row.all.1 as usize].iter().copied());
        }
        for packet in record[layout.header_len()..].chunk_by(u32::eq).map(|copies| copies[0]) {
            let driven = match steps.driven(vars, packet) {
                Some(driven) => driven,
                None => builder.driven(steps, vars, packet),
            };
            let (from, to) = driven.range;
            if driven.faults {
                return false;
            }
            for at in from..to {
                let driven = steps.driven_firings[at as usize];
                let state = layout.target_state(record, driven.target);
                enabled.push(match steps.cache.get(driven.firing, state) {
                    Some(step) => step.delta,
                    None => {
                        let Some(firings) =
                            steps.driven(vars, packet).map(|driven| Arc::clone(&driven.firings))
                        else {
                            return false;
                        };
                        builder.learn(steps, (vars, state, packet), &firings.firings[(at - from) as usize])
                    }
                });
            }
        }
        let mut are_deltas = true;
        enabled.retain(|at| {
            let Delta { kind, counter, .. } = steps.deltas[*at as usize];
            are_deltas &= kind != StepKind::Slow;
            counter == NONE || record[layout.counter(counter as usize)] > 0
        });
        are_deltas
    }

    /// Prepares the calls of [`Self::find`] for the next records, which these words begin with.
    #[inline]
    pub(crate) fn prefetch(&self, words: &[u32]) {
        let (steps, mut later) = (&self.steps, self.layout.records(words));
        if steps.cache.len() < LARGE {
            return;
        }
        if let Some(first) = later.next() {
            steps.for_each_delta(self.layout, first, |at| steps.prefetch_delta(at));
        }
        if let Some(second) = later.next() {
            steps.prefetch_rows(self.layout, second);
            steps.prefetch_driven(self.layout, second);
        }
    }

    /// The step at a position, and the packets that it adds.
    #[inline]
    pub(crate) fn get(&self, at: u32) -> (&Delta, &[u32]) {
        let delta = &self.steps.deltas[at as usize];
        (delta, self.steps.added_by(delta))
    }

    /// The approximate size in bytes.
    pub(crate) fn bytes(&self) -> u64 {
        self.steps.bytes()
    }
}
