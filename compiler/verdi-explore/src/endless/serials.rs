//! Renumbers [serials](Serials): their order and their narrow gaps stay, and all wide gaps become equal.

use rustc_hash::FxHashMap;
use std::collections::BTreeMap;
use verdi_core::reduce::{Serial, SerialPlace, Serials};
use verdi_machine::{IndexedModel, IndexedWorld, Mover, WorldPart};

/// How a wide gap is stored. After a step, it is still clear how many wide gaps lie between two numbers.
const WIDE: i64 = 1 << 36;

/// The greatest constant and the greatest stride of a family that is renumbered. With these, nothing
/// overflows and no narrow gap is taken for a wide one.
const FLOOR_MAX: u64 = 1 << 60;
const STRIDE_MAX: i64 = 1 << 16;

/// The most ways to renumber one world.
const NUMBERINGS_MAX: usize = 1 << 12;

/// How much is kept of the gaps in a family.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Gaps {
    /// Nothing. That is exact while the family's [source](Serial::source) has its greatest number.
    Ignored,
    /// A gap is wide from this size on, which exceeds the family's stride.
    WideFrom(i64),
}

impl Gaps {
    /// The least that may be enough for a family. `None` if it cannot be renumbered.
    pub(super) fn least(serial: &Serial) -> Option<Self> {
        let fits = serial.floor.unsigned_abs() <= FLOOR_MAX && serial.stride <= STRIDE_MAX;
        fits.then(|| if serial.source.is_some() { Self::Ignored } else { Self::beyond_stride(serial) })
    }

    pub(super) fn beyond_stride(serial: &Serial) -> Self {
        Self::WideFrom(serial.stride + 1)
    }

    /// The stored gaps that a distance after a step stands for. There are several if it has narrowed a wide
    /// one.
    fn stored(self, distance: i64) -> impl Iterator<Item = i64> {
        let Self::WideFrom(wide_from) = self else { return (0..0).chain([WIDE]) };
        let wide_gaps = (distance + WIDE / 2) / WIDE;
        let least = distance - wide_gaps * (WIDE - wide_from);
        if wide_gaps == 0 && least < wide_from {
            (0..0).chain([least])
        } else {
            (least..wide_from).chain([WIDE])
        }
    }
}

/// The families that are renumbered, by position.
pub(super) type Families = BTreeMap<usize, Gaps>;

/// Why a world cannot be renumbered.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Obstacle {
    /// The source of this family does not have its greatest number.
    SourceBehind(usize),
    TooManyNumberings,
}

/// A number above the floor of its family.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Number {
    pub(super) family: usize,
    pub(super) value: i64,
}

/// The numbers in a part of a world.
#[derive(Default)]
struct PartNumbers {
    all: Vec<Number>,
    /// Those in the fields that are sources.
    sources: Vec<Number>,
    /// The id of the part, by new values for `all`.
    renumbered: FxHashMap<Vec<i64>, u32>,
}

/// Renumbers worlds, and caches what becomes of their parts.
pub(super) struct Renumbering<'a> {
    model: &'a dyn IndexedModel,
    serials: &'a Serials,
    pub(super) families: Families,
    parts: FxHashMap<WorldPart, PartNumbers>,
    mover: Mover,
}

impl<'a> Renumbering<'a> {
    pub(super) fn new(model: &'a dyn IndexedModel, serials: &'a Serials, families: Families) -> Self {
        Self { model, serials, families, parts: FxHashMap::default(), mover: Mover::default() }
    }

    /// Whether renumbering may add runs that the model does not have.
    pub(super) fn is_approximate(&self) -> bool {
        self.families.values().any(|gaps| *gaps != Gaps::Ignored)
    }

    fn part(&mut self, part: WorldPart) -> &mut PartNumbers {
        self.parts.entry(part).or_insert_with(|| {
            let kinds = &self.model.shape().kinds;
            let mut found = PartNumbers::default();
            self.model.inspection().map_serials(self.serials, part, &mut |place, family, value| {
                let serial = &self.serials.families[family];
                let is_source = serial.source.is_some_and(|(node, source)| {
                    matches!(place, SerialPlace::Field(kind, field) if (kind.as_u32(), field) == (kinds[node as usize], source))
                });
                if value > serial.floor {
                    found.all.push(Number { family, value });
                    found.sources.extend(is_source.then_some(Number { family, value }));
                }
                value
            });
            found
        })
    }

    fn state_of(&self, world: &IndexedWorld, node: usize) -> WorldPart {
        WorldPart::State { kind: self.model.shape().kinds[node], state: world.nodes[node] }
    }

    /// The distinct numbers of all families in a world, ascending.
    pub(super) fn numbers(&mut self, world: &IndexedWorld) -> Vec<Number> {
        let mut numbers = Vec::new();
        if self.serials.families.is_empty() {
            return numbers;
        }

        for node in 0..world.nodes.len() {
            numbers.extend_from_slice(&self.part(self.state_of(world, node)).all);
        }
        let packets = world.packets.iter().copied().map(WorldPart::Packet);
        for part in packets.chain([WorldPart::Vars(world.vars), WorldPart::Trace(world.trace)]) {
            numbers.extend_from_slice(&self.part(part).all);
        }
        numbers.sort_unstable();
        numbers.dedup();
        numbers
    }

    pub(super) fn is_in_packet(&mut self, number: Number, packet: u32) -> bool {
        self.part(WorldPart::Packet(packet)).all.contains(&number)
    }

    /// The renumbered worlds that a world stands for. A world without stored wide gaps has one.
    pub(super) fn apply(&mut self, world: &IndexedWorld) -> Result<Vec<IndexedWorld>, Obstacle> {
        let old = self.numbers(world);
        let mut numberings = vec![Vec::with_capacity(old.len())];
        for numbers in old.chunk_by(|one, next| one.family == next.family) {
            let greatest = numbers[numbers.len() - 1];
            let Some(&gaps) = self.families.get(&greatest.family) else {
                numberings.iter_mut().for_each(|new| new.extend(numbers.iter().map(|it| it.value)));
                continue;
            };
            if gaps == Gaps::Ignored && !self.is_at_source(world, greatest) {
                return Err(Obstacle::SourceBehind(greatest.family));
            }
            extend(&mut numberings, self.serials.families[greatest.family].floor, numbers, gaps)?;
        }
        Ok(numberings.iter().map(|new| self.renumbered(world, &old, new)).collect())
    }

    fn is_at_source(&mut self, world: &IndexedWorld, number: Number) -> bool {
        let source = self.serials.families[number.family].source;
        source
            .is_some_and(|(node, _)| self.part(self.state_of(world, node as usize)).sources.contains(&number))
    }

    fn renumbered(&mut self, world: &IndexedWorld, old: &[Number], new: &[i64]) -> IndexedWorld {
        let mut world = world.clone();
        if old.iter().map(|it| &it.value).eq(new) {
            return world;
        }

        let change = |number: Number| old.binary_search(&number).map_or(number.value, |at| new[at]);
        for node in 0..world.nodes.len() {
            world.nodes[node] = self.renumbered_part(self.state_of(&world, node), &change);
        }
        world.vars = self.renumbered_part(WorldPart::Vars(world.vars), &change);
        world.trace = self.renumbered_part(WorldPart::Trace(world.trace), &change);
        for packet in &mut world.packets {
            *packet = self.renumbered_part(WorldPart::Packet(*packet), &change);
        }
        self.mover.restore_order(self.model, &mut world.packets, 0);
        world
    }

    fn renumbered_part(&mut self, part: WorldPart, change: &impl Fn(Number) -> i64) -> u32 {
        let Self { model, serials, .. } = *self;
        let numbers = self.part(part);
        let values = numbers.all.iter().copied().map(change).collect();
        *numbers.renumbered.entry(values).or_insert_with(|| {
            model
                .inspection()
                .map_serials(serials, part, &mut |_, family, value| change(Number { family, value }))
        })
    }

    /// The approximate size in bytes.
    pub(super) fn bytes(&self) -> u64 {
        400 * self.parts.len() as u64
    }
}

/// Appends the new values for the numbers of one family to some numberings, in every possible way.
fn extend(
    numberings: &mut Vec<Vec<i64>>,
    floor: i64,
    numbers: &[Number],
    gaps: Gaps,
) -> Result<(), Obstacle> {
    let mut previous = floor;
    for number in numbers {
        for at in 0..numberings.len() {
            let base = numberings[at].last().copied().filter(|_| previous != floor).unwrap_or(floor);
            let mut values = gaps.stored(number.value - previous).map(|gap| base + gap);
            let first = values.next();
            for value in values {
                numberings.push([&numberings[at][..], &[value]].concat());
            }
            numberings[at].extend(first);

            if numberings.len() > NUMBERINGS_MAX {
                return Err(Obstacle::TooManyNumberings);
            }
        }
        previous = number.value;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_step_into_a_wide_gap_has_several_outcomes() {
        let stored = |distance: i64| Vec::from_iter(Gaps::WideFrom(3).stored(distance));
        assert_eq!(stored(2), [2]);
        assert_eq!(stored(3), [WIDE]);
        assert_eq!(stored(WIDE - 2), [1, 2, WIDE]);
        assert_eq!(stored(2 * WIDE - 2), [WIDE]);
    }
}
