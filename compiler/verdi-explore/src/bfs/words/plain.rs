//! The loop in which a large search spends most of its time. It expands worlds for which there is nothing to learn or to ask.

use super::chunk::Chunk;
use super::context::ExpansionContext;
use super::expand::{ROWS_AHEAD, Worker};
use super::queued::EnabledSteps;
use crate::bfs::prefetch::prefetch;
use crate::bfs::visited::LOOKUP_BATCH;
use std::hint::select_unpredictable;
use verdi_core::PacketStore;

impl ExpansionContext<'_> {
    /// Whether a world needs nothing but the steps of its rows.
    pub(super) fn has_plain_worlds(&self, worker: &Worker) -> bool {
        // A rule that is spent in the initial world never fires, so it is spent in every world.
        let bounds = &self.shape.world_rule_bounds;
        let spent =
            bounds.spent(|counter| self.shape.counters[counter as usize], &worker.sink.local.tally.held_back);

        !(self.has_observers
            || self.layout.below_packets == 0
            || !bounds.are_all_in(spent)
            || self.shape.packets == PacketStore::Fifo
            || self.shared.skips_successors
            || worker.sink.local.predicates.asks_when_expanded())
    }

    /// Queues the steps of the next worlds of a chunk, up to a position, until a row is not plain or there are enough steps. Returns
    /// the position that it has come to.
    #[inline(always)]
    pub(super) fn expand_plain(&self, worker: &mut Worker, chunk: &Chunk, until: usize) -> usize {
        let (layout, Worker { rows, sink, .. }) = (self.layout, worker);
        let steps_max = LOOKUP_BATCH.saturating_sub(sink.pending_len());
        let (queue, saved_end) = sink.queued.parts();
        let (outlines, steps) = (rows.outlines.as_slice(), rows.steps.as_slice());
        let (mut end, mut transitions, mut held_back, mut at) = (*saved_end, 0, 0, chunk.done);
        let first = chunk.worlds[at];
        let (vars, tables) = (layout.vars.get(first), rows.with_vars(layout.vars.get(first)));
        let (masks, all_groups) = (rows.sleep_masks.view(layout.groups.len()), layout.groups.as_slice());
        let large =
            layout.large.first().and_then(|group| Some((group.reader, tables.get(group.number)?.as_ptr())));
        // As long as nothing can happen at no node, the last group is left out.
        let (groups, uncovered) = match rows.only_at_nodes(vars) {
            Some(known) => (&all_groups[..all_groups.len() - 1], !known),
            None => (all_groups, 0),
        };
        let Some(tables @ [_, ..]) = tables.get(..groups.len()) else { return at };
        'worlds: for (&world, &asleep) in chunk.worlds[at..until].iter().zip(&chunk.asleep[at..until]) {
            let (present, full) = layout.present_and_full(world);
            if end.steps >= steps_max || ((world ^ first) & layout.vars_mask) | (present & uncovered) != 0 {
                break;
            }
            if let (Some((reader, table)), Some(later)) = (large, chunk.worlds.get(at + ROWS_AHEAD)) {
                prefetch(table.wrapping_add(reader.get(*later) as usize));
            }
            let (mut end_after, mut count) = (end, 0);
            let (number, active) = (chunk.first.wrapping_add(at as u32), present | layout.below_packets);
            let (needed, asleep) = (present | 1, &masks(asleep)[..groups.len()]);
            let mut is_queued = inlined(
                #[inline(always)]
                |group: usize| {
                    let Some(row) = tables[group].get(groups[group].reader.get(world) as usize) else {
                        return false;
                    };
                    let outline = &outlines[row.outline as usize];
                    if needed & !outline.plain_with != 0 {
                        return false;
                    }
                    let (enabled, bounds) = rows.enabled(outline, world, active);
                    count +=
                        outline.self_loops + (present & outline.idles).count_ones() + enabled.count_ones();
                    held_back |= bounds;
                    let enabled = enabled & !(asleep[group] & outline.may_sleep);
                    if rows.overflows(*row, outline, enabled, full) {
                        return false;
                    }
                    let first = row.first;
                    prefetch(steps.as_ptr().wrapping_add(select_unpredictable(
                        enabled == 0,
                        0,
                        first as usize,
                    )));
                    end_after.push(queue, EnabledSteps { world, enabled, all: outline.steps, first, number });
                    true
                },
            );
            // Most layouts have few groups, and are spared a loop.
            let count_of_groups = groups.len();
            if !is_queued(0) || count_of_groups > 1 && !is_queued(1) || count_of_groups > 2 && !is_queued(2) {
                break;
            }
            for group in 3..count_of_groups {
                if !is_queued(group) {
                    break 'worlds;
                }
            }
            (end, transitions, at) = (end_after, transitions + u64::from(count), at + 1);
        }
        sink.local.tally.transitions += u128::from(transitions);
        sink.local.note_all_held_back(held_back);
        *saved_end = end;
        at
    }
}

/// A closure as it is. Only an argument can have an attribute.
#[inline(always)]
fn inlined<F>(closure: F) -> F {
    closure
}
