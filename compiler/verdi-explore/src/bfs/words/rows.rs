//! What can happen at a node in a state, as steps on packed worlds.

mod build;
mod outline;

use build::Buffers;
pub(super) use build::RowBuilder;
use outline::Limit;
pub(super) use outline::{Outline, rank_of_lowest};

use super::sleep::{SleepId, SleepMasks, SleepSet, SleepSets};
use crate::bfs::slow::SlowStep;
use crate::bfs::word::each_bit;
use hashbrown::HashTable;
use indexmap::IndexSet;
use rustc_hash::{FxBuildHasher, FxHashMap};
use std::sync::Arc;
use verdi_machine::Firings;

/// A step; see [`Delta::apply`].
#[derive(Clone, Copy, Debug)]
pub(super) struct Delta {
    pub(super) add: u64,
    /// The position of the [`Effect`] in [`Rows::effects`]; [`SLOW`] for a step on the slow path.
    pub(super) effect: u32,
    /// The choice; for a slow step, its position in [`Rows::slow`].
    pub(super) choice: u32,
}

/// The effect of slow steps.
pub(super) const SLOW: u32 = u32::MAX;

/// The masks of a step. Many steps share them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) struct Effect {
    /// For a bag, the packets whose count goes up: the step overflows if one of these counts is full.
    pub(super) guard: u64,
    /// For a set, the packets that are removed.
    pub(super) clear: u64,
    /// For a set, the packets that are added.
    pub(super) set: u64,
    /// If it is not 0, the step is enabled only if one of these bits is set.
    pub(super) cond: u64,
    /// The bound to which the condition belongs.
    pub(super) bound: u16,
    /// Given if the step commutes with those of other nodes.
    pub(super) sleep_set: Option<SleepSet>,
}

impl Delta {
    /// The world after a step that is not slow.
    #[inline(always)]
    pub(super) fn apply(&self, effect: &Effect, world: u64) -> u64 {
        (world.wrapping_add(self.add) & !effect.clear) | effect.set
    }
}

/// What can happen at a node in a state, or at no node.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Row {
    /// The position of its [`Outline`]; 0 for a row that is not learned yet.
    pub(super) outline: u32,
    /// The position of its first step: those that no packet drives, then the first step of each packet in [`Outline::drives`], in the
    /// order of their bits.
    pub(super) first: u32,
}

/// A firing that a bound of 0 holds back in every world.
#[derive(Clone, Copy, Debug)]
pub(super) struct HeldBack {
    pub(super) bound: u32,
    /// The packets that would drive it.
    pub(super) packets: u64,
    /// Whether it needs no packet.
    pub(super) always: bool,
}

/// Further steps of packets that drive more than one, and firings that are always held back.
#[derive(Clone, Debug, Default)]
pub(super) struct ExtraSteps {
    pub(super) held_back: Vec<HeldBack>,
    /// The packets that drive a further self-loop, once for each.
    pub(super) idles: Vec<u64>,
    pub(super) steps: Vec<(u64, Delta)>,
}

/// The rows that a worker knows, for one layout.
#[derive(Debug)]
pub(super) struct Rows {
    /// The rows of groups, by variables, group and the joint state of its nodes.
    groups: Vec<Vec<Vec<Row>>>,
    /// The rows of nodes that share their group with others, by variables, node and state.
    members: Vec<Vec<Vec<Row>>>,
    /// The first one is that of rows that are not learned yet. It is not plain.
    pub(super) outlines: Vec<Outline>,
    outline_ids: HashTable<u32>,
    limits: IndexSet<Vec<Limit>, FxBuildHasher>,
    pub(super) steps: Vec<Delta>,
    /// The first element stands for no extra steps.
    extra: Vec<ExtraSteps>,
    /// Each with the delta that it would be without events and open operations, if any.
    pub(super) slow: Vec<(SlowStep, Option<Delta>)>,
    /// Each with the id of its sleep set.
    pub(super) effects: Vec<(Effect, SleepId)>,
    pub(super) sleep_masks: SleepMasks,
    effect_ids: FxHashMap<Effect, u32>,
    /// What packets drive, by variables and the lowest bit of the packet.
    drivers: Vec<Vec<Option<Arc<Firings>>>>,
    /// The packets that are known to drive nothing at a node in any state, by variables and node.
    not_driving: Vec<Vec<u64>>,
    /// Variables and packets with which nothing can happen at no node. Many networks have no such steps at all.
    only_at_nodes: Option<(u32, u64)>,
    pub(super) id_counts: IdCounts,
    buffers: Buffers,
}

/// For each sort of id, the largest one that a step led to, plus one.
#[derive(Clone, Debug)]
pub(super) struct IdCounts {
    /// The states, by kind of node.
    pub(super) states: Vec<u32>,
    pub(super) vars: u32,
    pub(super) packets: u32,
}

impl Rows {
    pub(super) fn new(kinds: usize) -> Self {
        Self::with(IdCounts { states: vec![1; kinds], vars: 1, packets: 0 })
    }

    fn with(id_counts: IdCounts) -> Self {
        Self {
            groups: Vec::new(),
            members: Vec::new(),
            outlines: vec![Outline::default()],
            outline_ids: HashTable::new(),
            limits: IndexSet::from_iter([Vec::new()]),
            steps: Vec::new(),
            extra: vec![ExtraSteps::default()],
            slow: Vec::new(),
            effects: Vec::new(),
            sleep_masks: SleepMasks::default(),
            effect_ids: FxHashMap::default(),
            drivers: Vec::new(),
            not_driving: Vec::new(),
            only_at_nodes: None,
            id_counts,
            buffers: Buffers::default(),
        }
    }

    /// Removes all rows.
    pub(super) fn clear(&mut self) {
        *self = Self::with(self.id_counts.clone());
    }

    /// Packets with which nothing can happen at no node, if any are known.
    #[inline(always)]
    pub(super) fn only_at_nodes(&self, vars: u32) -> Option<u64> {
        self.only_at_nodes.filter(|(known_vars, _)| *known_vars == vars).map(|(_, known)| known)
    }

    /// The rows for some variables, by group and the joint state of its nodes.
    #[inline(always)]
    pub(super) fn with_vars(&self, vars: u32) -> &[Vec<Row>] {
        self.groups.get(vars as usize).map_or(&[], Vec::as_slice)
    }

    /// The row of a group of nodes, if it is learned.
    #[inline(always)]
    pub(super) fn find_group(&self, vars: u32, group: usize, joint: u32) -> Option<Row> {
        find(&self.groups, vars, group, joint)
    }

    #[inline(always)]
    pub(super) fn outline(&self, row: Row) -> &Outline {
        &self.outlines[row.outline as usize]
    }

    /// The steps of a row that no packet drives, and those that packets drive.
    #[inline(always)]
    pub(super) fn steps_of(&self, row: Row) -> (&[Delta], &[Delta]) {
        self.steps[row.first as usize..].split_at(self.outline(row).undriven as usize)
    }

    /// The extra steps of a row, which may not have any yet.
    fn extra_of(&mut self, row: &mut Outline) -> &mut ExtraSteps {
        if row.extra == 0 {
            row.extra = self.extra.len() as u32;
            self.extra.push(ExtraSteps::default());
        }
        &mut self.extra[row.extra as usize]
    }

    /// Records that bounds hold back a firing that one of these packets drives; that no packet drives if there are none.
    fn note_held_back(&mut self, row: &mut Outline, bounds: &[u32], packets: u64) {
        let held = &mut self.extra_of(row).held_back;
        for bound in bounds {
            let always = packets == 0;
            match held.iter_mut().find(|held| held.bound == *bound) {
                Some(held) => (held.packets, held.always) = (held.packets | packets, held.always || always),
                None => held.push(HeldBack { bound: *bound, packets, always }),
            }
        }
    }

    /// Notes in a row what one of its steps needs.
    fn note_step(&self, row: &mut Outline, delta: &Delta) {
        match self.effects.get(delta.effect as usize) {
            Some((effect, _)) if u32::from(effect.bound) < u64::BITS => {
                row.guards |= effect.guard;
                row.commutes &= effect.sleep_set.is_some();
            }
            _ => row.plain = false,
        }
    }

    fn effect(&mut self, effect: Effect, sleep_sets: &SleepSets) -> u32 {
        *self.effect_ids.entry(effect).or_insert_with(|| {
            self.effects.push((effect, effect.sleep_set.map(|set| sleep_sets.id(set)).unwrap_or_default()));
            self.effects.len() as u32 - 1
        })
    }

    pub(super) fn extra(&self, at: u32) -> &ExtraSteps {
        &self.extra[at as usize]
    }

    /// The driven steps of a row, each with its packet.
    fn driven(&self, row: Row) -> impl Iterator<Item = (u64, Delta)> {
        each_bit(self.outline(row).drives).zip(self.steps_of(row).1.iter().copied())
    }

    /// The bytes of the tables that have a row for each state.
    pub(super) fn index_bytes(&self) -> u64 {
        let rows = self.groups.iter().chain(&self.members).flatten().map(Vec::capacity).sum::<usize>();
        (rows * size_of::<Row>()) as u64
    }

    /// The approximate size in bytes.
    pub(super) fn bytes(&self) -> u64 {
        let bytes = self.outlines.capacity() * (size_of::<Outline>() + 8)
            + self.steps.capacity() * size_of::<Delta>()
            + self.effects.capacity() * 3 * size_of::<Effect>()
            + self.limits.len() * 4 * size_of::<Limit>()
            + self.sleep_masks.bytes()
            + self.extra.len() * size_of::<ExtraSteps>()
            + self.slow.len() * (2 * size_of::<SlowStep>() + size_of::<Option<Delta>>());
        self.index_bytes() + bytes as u64
    }
}

/// A row of a table by variables, node or group, and state; `None` if it is not learned.
#[inline(always)]
fn find(table: &[Vec<Vec<Row>>], vars: u32, place: usize, state: u32) -> Option<Row> {
    table.get(vars as usize)?.get(place)?.get(state as usize).copied().filter(|row| row.outline > 0)
}
