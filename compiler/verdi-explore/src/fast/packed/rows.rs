//! What can happen at a node in a state, as steps on packed worlds.

mod build;
mod compile;

pub(super) use build::RowBuilder;

use crate::fast::prefetch::prefetch;
use crate::fast::slow::SlowStep;
use crate::fast::word::Word;
use rustc_hash::FxHashMap;
use std::sync::Arc;
use verdi_machine::Firings;

/// A step. From a bag, it leads to `world + add`; from a set, to `((world + add) & !guard) | set`.
#[derive(Clone, Copy, Debug)]
pub(super) struct Delta<W> {
    pub(super) add: W,
    /// The position of the [`Effect`] in [`Rows::effects`]; [`SLOW`] for a step on the slow path.
    pub(super) effect: u32,
    /// The choice; for a slow step, its position in [`Rows::slow`].
    pub(super) choice: u32,
}

/// The effect of slow steps.
pub(super) const SLOW: u32 = u32::MAX;

/// The masks of a step. Many steps share them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) struct Effect<W> {
    /// For a set, the packets that are removed. For a bag, the packets whose count goes up: the step overflows if one of
    /// these counts is full.
    pub(super) guard: W,
    /// For a set, the packets that are added.
    pub(super) set: W,
    /// If it is not 0, the step is enabled only if one of these bits is set.
    pub(super) cond: W,
    /// The bound to which the condition belongs.
    pub(super) bound: u16,
}

/// What can happen at a node in a state, or at no node. Packets are represented by their lowest bits.
#[derive(Clone, Copy, Debug)]
#[repr(align(64))]
pub(super) struct Row<W> {
    /// The packets that the row covers.
    pub(super) known: W,
    /// The covered packets that drive a step here which changes something.
    pub(super) drives: W,
    /// The covered packets that drive a self-loop here.
    pub(super) idles: W,
    /// The guards of all steps together, extra steps aside.
    pub(super) guards: W,
    /// The position of the first step: those that no packet drives, then the first step of each packet in `drives`, in the
    /// order of their bits.
    pub(super) first: u32,
    /// The number of steps that no packet drives; [`UNKNOWN`] for a row that is not learned yet.
    pub(super) undriven: u32,
    /// The number of self-loops that no packet drives.
    pub(super) self_loops: u32,
    /// The position of the [`ExtraSteps`]; 0 if there are none.
    pub(super) extra: u32,
    /// Whether no step is slow or has a condition, extra steps aside.
    pub(super) plain: bool,
}

/// See [`Row::undriven`].
const UNKNOWN: u32 = u32::MAX;

impl<W: Word> Default for Row<W> {
    fn default() -> Self {
        Self {
            known: W::ZERO,
            drives: W::ZERO,
            idles: W::ZERO,
            guards: W::ZERO,
            first: 0,
            undriven: UNKNOWN,
            self_loops: 0,
            extra: 0,
            plain: true,
        }
    }
}

impl<W: Word> Row<W> {
    /// Of some packets in `drives`: the position of the lowest one's step among the driven steps, and the other packets.
    #[inline(always)]
    pub(super) fn step_of_lowest(&self, packets: W) -> (usize, W) {
        let below = packets.minus(W::from_u32(1));
        ((self.drives & below & !packets).ones() as usize, packets & below)
    }
}

/// A firing that a bound of 0 holds back in every world.
#[derive(Clone, Copy, Debug)]
pub(super) struct HeldBack<W> {
    pub(super) bound: u32,
    /// The packets that would drive it.
    pub(super) packets: W,
    /// Whether it needs no packet.
    pub(super) always: bool,
}

/// Further steps of packets that drive more than one, and firings that are always held back.
#[derive(Clone, Debug, Default)]
pub(super) struct ExtraSteps<W> {
    pub(super) held_back: Vec<HeldBack<W>>,
    /// The packets that drive a further self-loop, once for each.
    pub(super) idles: Vec<W>,
    pub(super) steps: Vec<(W, Delta<W>)>,
}

/// The rows that a worker knows, for one layout.
#[derive(Debug)]
pub(super) struct Rows<W> {
    /// The position of each row plus one, by variables, node (one past the last for no node) and state.
    index: Vec<Vec<Vec<u32>>>,
    /// The rows of groups, by variables, group and the joint state of its nodes.
    groups: Vec<Vec<Vec<Row<W>>>>,
    rows: Vec<Row<W>>,
    pub(super) steps: Vec<Delta<W>>,
    /// The first element stands for no extra steps.
    extra: Vec<ExtraSteps<W>>,
    pub(super) slow: Vec<SlowStep>,
    pub(super) effects: Vec<Effect<W>>,
    effect_ids: FxHashMap<Effect<W>, u32>,
    /// What packets drive, by variables and the lowest bit of the packet.
    drivers: Vec<Vec<Option<Arc<Firings>>>>,
    /// The packets that are known to drive nothing at a node in any state, by variables and node.
    not_driving: Vec<Vec<W>>,
    /// Variables and packets with which nothing can happen at no node. Many networks have no such steps at all.
    only_at_nodes: Option<(u32, W)>,
    pub(super) id_counts: IdCounts,
}

/// For each sort of id, the largest one that a step led to, plus one.
#[derive(Clone, Debug)]
pub(super) struct IdCounts {
    /// The states, by kind of node.
    pub(super) states: Vec<u32>,
    pub(super) vars: u32,
    pub(super) packets: u32,
}

impl<W: Word> Rows<W> {
    pub(super) fn new(kinds: usize) -> Self {
        Self::with(IdCounts { states: vec![1; kinds], vars: 1, packets: 0 })
    }

    fn with(id_counts: IdCounts) -> Self {
        Self {
            index: Vec::new(),
            groups: Vec::new(),
            rows: Vec::new(),
            steps: Vec::new(),
            extra: vec![ExtraSteps::default()],
            slow: Vec::new(),
            effects: Vec::new(),
            effect_ids: FxHashMap::default(),
            drivers: Vec::new(),
            not_driving: Vec::new(),
            only_at_nodes: None,
            id_counts,
        }
    }

    /// Removes all rows.
    pub(super) fn clear(&mut self) {
        *self = Self::with(self.id_counts.clone());
    }

    fn find(&self, vars: u32, node: usize, state: u32) -> Option<u32> {
        let row = *self.index.get(vars as usize)?.get(node)?.get(state as usize)?;
        row.checked_sub(1)
    }

    /// Whether it is known that the row for steps at no node is empty.
    #[inline(always)]
    pub(super) fn is_only_at_nodes(&self, vars: u32, present: W) -> bool {
        self.only_at_nodes
            .is_some_and(|(known_vars, known)| known_vars == vars && present & !known == W::ZERO)
    }

    /// The row of a group of nodes, if it is known.
    #[inline]
    pub(super) fn find_group(&self, vars: u32, group: usize, joint: u32) -> Option<&Row<W>> {
        let row = self.groups.get(vars as usize)?.get(group)?.get(joint as usize)?;
        (row.undriven != UNKNOWN).then_some(row)
    }

    /// The steps of a row that no packet drives, and those that packets drive.
    #[inline]
    pub(super) fn steps_of(&self, row: &Row<W>) -> (&[Delta<W>], &[Delta<W>]) {
        self.steps[row.first as usize..].split_at(row.undriven as usize)
    }

    /// The world after a step that is not slow.
    #[inline(always)]
    pub(super) fn after(&self, world: W, delta: &Delta<W>, is_set: bool) -> W {
        let sum = world.plus(delta.add);
        if !is_set {
            return sum;
        }
        let effect = &self.effects[delta.effect as usize];
        (sum & !effect.guard) | effect.set
    }

    /// Prefetches what [`Self::find_group`] will read, one indirection at a time: each needs the one before.
    #[inline]
    pub(super) fn prefetch(&self, vars: u32, group: usize, joint: u32, depth: Depth) {
        let Some(rows) = self.groups.get(vars as usize).and_then(|groups| groups.get(group)) else { return };
        let Some(row) = rows.get(joint as usize) else { return };
        if depth == Depth::Row {
            return prefetch(row);
        }
        for ahead in [0, 64 / size_of::<Delta<W>>()] {
            self.steps.get(row.first as usize + ahead).into_iter().for_each(prefetch);
        }
    }

    /// The extra steps of a row, which may not have any yet.
    fn extra_of(&mut self, row: &mut Row<W>) -> &mut ExtraSteps<W> {
        if row.extra == 0 {
            row.extra = self.extra.len() as u32;
            self.extra.push(ExtraSteps::default());
        }
        &mut self.extra[row.extra as usize]
    }

    /// Records that bounds hold back a firing that one of these packets drives; that no packet drives if there are none.
    fn note_held_back(&mut self, row: &mut Row<W>, bounds: &[u32], packets: W) {
        let held = &mut self.extra_of(row).held_back;
        for bound in bounds {
            let always = packets == W::ZERO;
            match held.iter_mut().find(|held| held.bound == *bound) {
                Some(held) => (held.packets, held.always) = (held.packets | packets, held.always || always),
                None => held.push(HeldBack { bound: *bound, packets, always }),
            }
        }
    }

    /// Notes in a row what one of its steps needs.
    fn note_step(&self, row: &mut Row<W>, delta: &Delta<W>) {
        match self.effects.get(delta.effect as usize) {
            Some(effect) if effect.cond == W::ZERO => row.guards = row.guards | effect.guard,
            _ => row.plain = false,
        }
    }

    fn effect(&mut self, effect: Effect<W>) -> u32 {
        *self.effect_ids.entry(effect).or_insert_with(|| {
            self.effects.push(effect);
            self.effects.len() as u32 - 1
        })
    }

    pub(super) fn extra(&self, at: u32) -> &ExtraSteps<W> {
        &self.extra[at as usize]
    }

    /// The driven steps of a row, each with its packet.
    fn driven(&self, row: &Row<W>) -> Vec<(W, Delta<W>)> {
        let mut bits = row.drives;
        let steps = self.steps_of(row).1[..bits.ones() as usize].iter();
        let each = steps.map(|step| {
            let bit = W::bit(bits.lowest());
            bits = bits & !bit;
            (bit, *step)
        });
        each.collect()
    }

    /// The approximate size in bytes.
    pub(super) fn bytes(&self) -> u64 {
        let index = self.index.iter().flatten().map(|rows| rows.capacity() * 4).sum::<usize>();
        let groups = self.groups.iter().flatten().map(Vec::capacity).sum::<usize>();
        let bytes = index
            + (groups + self.rows.capacity()) * size_of::<Row<W>>()
            + self.steps.capacity() * size_of::<Delta<W>>()
            + self.extra.len() * size_of::<ExtraSteps<W>>()
            + self.slow.len() * 2 * size_of::<SlowStep>();
        bytes as u64
    }
}

/// What to prefetch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Depth {
    Row,
    Steps,
}
