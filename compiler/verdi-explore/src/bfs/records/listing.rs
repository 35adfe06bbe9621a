//! Lists the steps of some worlds, which are then taken in one loop.

use super::record::RecordLayout;
use super::steps::{ListKey, Source, StepBuilder, StepList, StepTable};
use std::array::from_fn;
use verdi_core::PacketStore;

/// So many steps of a list are written at once, even if it has fewer: its length cannot be predicted.
const AT_ONCE: usize = 4;

/// The steps of some worlds: by world, then by node, then by packet.
#[derive(Debug, Default)]
pub(super) struct Listing {
    /// Positions in [`StepTable::listed`]. Only the first `len` are in use.
    steps: Vec<u32>,
    len: usize,
}

/// The sums over the lists of a world.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Totals {
    /// How many steps of the listing it has.
    pub(super) len: u32,
    pub(super) transitions: u32,
    pub(super) held_back: u64,
}

impl Totals {
    /// Adds a list, and writes its steps after the others of the world. `None` if there is no room.
    #[inline(always)]
    fn add(&mut self, list: &StepList, steps: &mut [u32]) -> Option<()> {
        let (at, first, len) = (self.len as usize, list.first, list.len);
        let some: [u32; AT_ONCE] = from_fn(|step| first + step as u32);
        steps.get_mut(at..at + AT_ONCE)?.copy_from_slice(&some);
        if len as usize > AT_ONCE {
            count_from(first, steps.get_mut(at..at + len as usize)?);
        }
        self.len += len;
        self.transitions += list.transitions;
        self.held_back |= list.held_back;
        Some(())
    }
}

#[inline(never)]
fn count_from(first: u32, steps: &mut [u32]) {
    steps.iter_mut().zip(first..).for_each(|(step, at)| *step = at);
}

/// Prefetches the lists of worlds shortly before they are added.
pub(super) struct Ahead<'w> {
    /// The records whose lists are not prefetched yet. There are none if that would not help.
    words: &'w [u32],
}

impl Ahead<'_> {
    /// So many worlds.
    const DISTANCE: usize = 4;

    /// To be called once for each world.
    #[inline(always)]
    pub(super) fn prefetch(&mut self, builder: &StepBuilder<'_>, steps: &StepTable) {
        if let Some(record) = builder.layout.records(self.words).next() {
            self.words = &self.words[record.len()..];
            prefetch_lists(builder, steps, record);
        }
    }
}

impl Listing {
    /// It is full once it has so many steps.
    pub(super) const STEPS: usize = 256;

    /// Removes all steps, before those of the first records of some words are added.
    pub(super) fn begin<'w>(
        &mut self,
        layout: RecordLayout,
        steps: &StepTable,
        words: &'w [u32],
    ) -> Ahead<'w> {
        self.len = 0;
        if !steps.lists.is_large() || layout.store == PacketStore::Fifo {
            return Ahead { words: &[] };
        }
        Ahead { words: &words[layout.records(words).take(Ahead::DISTANCE).map(<[u32]>::len).sum()..] }
    }

    #[inline]
    pub(super) fn is_full(&self) -> bool {
        self.len >= Self::STEPS
    }

    /// The positions in [`StepTable::listed`] of all steps.
    #[inline]
    pub(super) fn steps(&self) -> &[u32] {
        &self.steps[..self.len]
    }

    /// Adds the steps of a world.
    #[inline(always)]
    pub(super) fn add(&mut self, builder: &StepBuilder<'_>, steps: &mut StepTable, record: &[u32]) -> Totals {
        self.add_wanted(builder, steps, record, |_, _| true)
    }

    /// Adds the steps of some sources of a world. `is_wanted` gets each source with its packet, if any.
    #[inline(always)]
    pub(super) fn add_wanted(
        &mut self,
        builder: &StepBuilder<'_>,
        steps: &mut StepTable,
        record: &[u32],
        is_wanted: impl Fn(Source, Option<u32>) -> bool + Copy,
    ) -> Totals {
        let is_usual = builder.layout.store != PacketStore::Fifo;
        let known = if is_usual {
            write_known(builder, steps, record, is_wanted, &mut self.steps[self.len..])
        } else {
            None
        };
        let totals = known.unwrap_or_else(|| self.write_any(builder, steps, record, is_wanted));
        self.len += totals.len as usize;
        totals
    }

    /// Writes the steps of any world after the others.
    #[inline(never)]
    fn write_any(
        &mut self,
        builder: &StepBuilder<'_>,
        steps: &mut StepTable,
        record: &[u32],
        is_wanted: impl Fn(Source, Option<u32>) -> bool,
    ) -> Totals {
        let (layout, mut totals) = (builder.layout, Totals::default());
        let (vars, packets) = (record[layout.vars()], &record[layout.header_len()..]);
        let exhausted = layout.exhausted(record);
        let mut add = |steps: &mut StepTable, source: Source, packet: Option<u32>| {
            if !is_wanted(source, packet) {
                return;
            }
            let key = source.key(record, exhausted);
            let list = steps.lists.get(key).copied().unwrap_or_else(|| builder.add_list(steps, key));
            while totals.add(&list, &mut self.steps[self.len..]).is_none() {
                self.steps.resize(2 * self.steps.len() + 1024, 0);
            }
        };
        for node in 0..builder.sources(steps, vars).nodes.len() {
            let source = builder.sources(steps, vars).nodes[node];
            add(steps, source, None);
        }
        let mut add_packet = |packet: u32, is_head: bool| {
            let mut next = Some(builder.packet_source(steps, (vars, packet), is_head));
            while let Some(source) = next {
                add(steps, source, Some(packet));
                next = steps.source_after(source);
            }
        };
        if layout.store == PacketStore::Fifo {
            for pair in packets.as_chunks::<2>().0 {
                let content = builder.memo.queues.content(pair[0] as usize, pair[1]);
                let distinct =
                    content.iter().enumerate().filter(|(at, packet)| !content[..*at].contains(packet));
                distinct.for_each(|(at, packet)| add_packet(*packet, at == 0));
            }
        } else {
            packets.chunk_by(u32::eq).for_each(|copies| add_packet(copies[0], true));
        }
        totals
    }
}

/// Writes the steps of a world whose packets are in a bag or set. `None` if there is something to learn, or no room.
#[inline(never)]
fn write_known(
    builder: &StepBuilder<'_>,
    steps: &StepTable,
    record: &[u32],
    is_wanted: impl Fn(Source, Option<u32>) -> bool,
    to: &mut [u32],
) -> Option<Totals> {
    let (lists, mut totals) = (steps.lists.view(), Totals::default());
    for_each_key(
        builder,
        steps,
        record,
        is_wanted,
        #[inline(always)]
        |key| totals.add(lists.get(key)?, to),
    )?;
    Some(totals)
}

/// Prefetches the lists of a world whose packets are in a bag or set.
#[inline(never)]
fn prefetch_lists(builder: &StepBuilder<'_>, steps: &StepTable, record: &[u32]) {
    let lists = steps.lists.view();
    for_each_key(
        builder,
        steps,
        record,
        |_, _| true,
        |key| {
            lists.prefetch(key);
            Some(())
        },
    );
}

/// Calls a function with the keys of such a world, until it returns `None` or a packet has not exactly one known source.
#[inline(always)]
fn for_each_key(
    builder: &StepBuilder<'_>,
    steps: &StepTable,
    record: &[u32],
    is_wanted: impl Fn(Source, Option<u32>) -> bool,
    mut take: impl FnMut(ListKey) -> Option<()>,
) -> Option<()> {
    let layout = builder.layout;
    let (sources, exhausted) = (steps.sources(record[layout.vars()])?, layout.exhausted(record));
    for source in &sources.nodes {
        if is_wanted(*source, None) {
            take(source.key(record, exhausted))?;
        }
    }
    let (of_packets, mut previous) = (sources.of_packets(true), u32::MAX);
    for &packet in &record[layout.header_len()..] {
        // Copies of a packet follow each other, and have the same steps.
        if std::mem::replace(&mut previous, packet) != packet {
            let source = of_packets.get(packet as usize)?.filter(|source| !source.has_next)?;
            if is_wanted(source, Some(packet)) {
                take(source.key(record, exhausted))?;
            }
        }
    }
    Some(())
}
