//! The outlines of rows, which say with a few masks which steps are enabled in a world.

use super::{Effect, Row, Rows};
use crate::bfs::word::each_bit;
use rustc_hash::FxBuildHasher;
use std::hash::BuildHasher;
use std::hint::select_unpredictable;

/// Which steps a row has. Most rows of a node with many states share a few outlines, which stay in the processor's cache. Packets are
/// represented by their lowest bits.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub(in crate::bfs::words) struct Outline {
    /// The packets that the row covers.
    pub(in crate::bfs::words) known: u64,
    /// The packets with which [`expand_plain`](crate::bfs::words::context::ExpansionContext::expand_plain) can take its steps, and the lowest
    /// bit if it can at all.
    pub(in crate::bfs::words) plain_with: u64,
    /// The covered packets that drive a step here which changes something.
    pub(in crate::bfs::words) drives: u64,
    /// The covered packets that drive a self-loop here.
    pub(in crate::bfs::words) idles: u64,
    /// The guards of all steps together, extra steps aside.
    pub(in crate::bfs::words) guards: u64,
    /// A bit for each step of a plain row, extra steps aside: `drives`, and the lowest bits for the steps that no packet drives.
    pub(in crate::bfs::words) steps: u64,
    /// Those of them that may sleep: all, or none if one of them does not commute with the steps of other nodes.
    pub(in crate::bfs::words) may_sleep: u64,
    /// The number of steps that no packet drives.
    pub(in crate::bfs::words) undriven: u32,
    /// The number of self-loops that no packet drives.
    pub(in crate::bfs::words) self_loops: u32,
    /// The position of the [`ExtraSteps`](super::ExtraSteps); 0 if there are none.
    pub(in crate::bfs::words) extra: u32,
    /// The id of its [`Limit`]s; 0 if there are none.
    pub(super) limits: u32,
    /// Whether each step has a bit and none is slow, extra steps aside.
    pub(in crate::bfs::words) plain: bool,
    /// Whether all steps commute with those of other nodes, extra steps aside.
    pub(super) commutes: bool,
}

/// Steps of a plain row that a bound holds back unless one of the bits of a counter is set.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) struct Limit {
    counter: u64,
    steps: u64,
    /// The bit of the bound.
    bound: u64,
}

/// Of some of the bits of `all`: how many bits of `all` are below the lowest one, and the others.
#[inline(always)]
pub(in crate::bfs::words) fn rank_of_lowest(some: u64, all: u64) -> (usize, u64) {
    let below = some.wrapping_sub(1);
    ((all & below & !some).count_ones() as usize, some & below)
}

impl Rows {
    /// The steps of a plain row that are enabled in a world, and the bounds that hold back others, a bit for each. `active` has the bits of
    /// the packets in flight, and those below.
    #[inline(always)]
    pub(in crate::bfs::words) fn enabled(&self, outline: &Outline, world: u64, active: u64) -> (u64, u64) {
        let (mut enabled, mut bounds) = (active & outline.steps, 0);
        if outline.limits > 0 {
            for limit in &self.limits[outline.limits as usize] {
                let held_back = select_unpredictable(world & limit.counter == 0, enabled & limit.steps, 0);
                enabled ^= held_back;
                bounds |= select_unpredictable(held_back == 0, 0, limit.bound);
            }
        }
        (enabled, bounds)
    }

    /// The id of the limits of a row that has these bits for its steps.
    pub(super) fn limits_id(&mut self, bits: u64, first: usize) -> u32 {
        let mut limits: Vec<Limit> = Vec::new();
        for (steps, step) in each_bit(bits).zip(&self.steps[first..]) {
            let Effect { cond: counter, bound, .. } = self.effects[step.effect as usize].0;
            match limits.iter_mut().find(|limit| (limit.counter, limit.bound) == (counter, 1 << bound)) {
                Some(limit) => limit.steps |= steps,
                None if counter != 0 => limits.push(Limit { counter, steps, bound: 1 << bound }),
                None => {}
            }
        }
        if limits.is_empty() { 0 } else { self.limits.insert_full(limits).0 as u32 }
    }

    /// Whether one of some steps of a plain row adds a copy to a count that is `full`.
    #[inline(always)]
    pub(in crate::bfs::words) fn overflows(
        &self,
        row: Row,
        outline: &Outline,
        steps: u64,
        full: u64,
    ) -> bool {
        let guard = |bit: u64| {
            let step = &self.steps[row.first as usize + rank_of_lowest(bit, outline.steps).0];
            self.effects[step.effect as usize].0.guard
        };
        full & outline.guards != 0 && each_bit(steps).any(|bit| full & guard(bit) != 0)
    }

    /// The position of an outline, which is added if it is new.
    pub(super) fn outline_id(&mut self, outline: &Outline) -> u32 {
        let Self { outlines, outline_ids, .. } = self;
        let found = outline_ids.entry(
            FxBuildHasher.hash_one(outline),
            |id| outlines[*id as usize] == *outline,
            |id| FxBuildHasher.hash_one(outlines[*id as usize]),
        );
        let id = *found.or_insert(outlines.len() as u32).get();
        if id as usize == outlines.len() {
            outlines.push(*outline);
        }
        id
    }
}
