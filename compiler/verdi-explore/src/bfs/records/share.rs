//! The worlds that this process has, if several share the search, and how the others get theirs.
//!
//! The states of the nodes of one kind, the *anchors*, determine which process has a world. So the steps of all other nodes lead to worlds of the same
//! process, and each process meets only some of the anchors' states.
//!
//! Every process numbers the parts of worlds itself. A world is sent with the numbers of its sender, which explains each of them to a receiver
//! before it uses it there.
//!
//! `bfs/levels/link.rs` keeps the processes in step. The crate `verdi-cluster` has the connections between
//! them.

use super::record::RecordLayout;
use super::{ExpansionContext, Worker};
use crate::bfs::memo::Memo;
use crate::bfs::recent_keys::RecentKeys;
use crate::bfs::space::Arrival;
use crate::hash::splitmix64;
use crate::vec_map::{entry, entry_or};
use std::sync::atomic::Ordering;
use verdi_core::PacketStore;
use verdi_machine::{Shape, WorldPart};

/// Which process has which worlds, and what the processes know of each other's ids.
#[derive(Debug)]
pub(in crate::bfs) struct Share {
    /// The number of this process.
    index: usize,
    /// The nodes whose states determine the process: all of a kind.
    anchors: Vec<u32>,
    /// By node: the number of its group, if it is interchangeable with others.
    groups: Vec<Option<u32>>,
    /// By process: the ids that were explained to it.
    explained: Vec<Ids>,
    /// By process: what its ids are here.
    translated: Vec<Ids>,
}

/// A number for each id, by its sort and the id. Ids without a number have [`UNKNOWN`].
type Ids = Vec<Vec<u32>>;

const UNKNOWN: u32 = u32::MAX;

/// The sorts of ids: first the states of each kind of node, then these, then the contents of each queue.
#[derive(Clone, Copy, Debug)]
struct Sorts {
    kinds: usize,
}

impl Sorts {
    fn of(shape: &Shape) -> Self {
        Self { kinds: shape.kinds.iter().max().map_or(0, |kind| *kind as usize + 1) }
    }

    fn vars(self) -> usize {
        self.kinds
    }

    fn packets(self) -> usize {
        self.kinds + 1
    }

    fn traces(self) -> usize {
        self.kinds + 2
    }

    fn queue(self, queue: u32) -> usize {
        self.kinds + 3 + queue as usize
    }

    /// The part with an id; `None` for the content of a queue.
    fn part(self, sort: usize, id: u32) -> Option<WorldPart> {
        match sort {
            sort if sort < self.kinds => Some(WorldPart::State { kind: sort as u32, state: id }),
            sort if sort == self.vars() => Some(WorldPart::Vars(id)),
            sort if sort == self.packets() => Some(WorldPart::Packet(id)),
            sort if sort == self.traces() => Some(WorldPart::Trace(id)),
            _ => None,
        }
    }
}

/// Calls `visit` with each id of a record and its sort.
fn each_id(shape: &Shape, layout: RecordLayout, record: &mut [u32], mut visit: impl FnMut(usize, &mut u32)) {
    let sorts = Sorts::of(shape);
    for (kind, state) in shape.kinds.iter().zip(&mut record[1..]) {
        visit(*kind as usize, state);
    }
    visit(sorts.vars(), &mut record[layout.vars()]);
    visit(sorts.traces(), &mut record[layout.trace()]);
    let packets = &mut record[layout.header_len()..];
    if layout.store == PacketStore::Fifo {
        packets.as_chunks_mut::<2>().0.iter_mut().for_each(|pair| visit(sorts.queue(pair[0]), &mut pair[1]));
    } else {
        packets.iter_mut().for_each(|packet| visit(sorts.packets(), packet));
    }
}

impl Share {
    pub(super) fn new(
        (index, processes): (usize, usize),
        anchors: &[u32],
        groups: &[Vec<u32>],
        nodes: usize,
    ) -> Self {
        let mut group_of = vec![None; nodes];
        for (group, nodes) in (0..).zip(groups) {
            nodes.iter().for_each(|node| group_of[*node as usize] = Some(group));
        }
        let ids = || vec![Ids::new(); processes];
        Self { index, anchors: anchors.to_vec(), groups: group_of, explained: ids(), translated: ids() }
    }

    /// The process that has a world.
    fn owner(
        &self,
        context: &ExpansionContext<'_>,
        hashes: &mut Hashes,
        state: impl Fn(u32) -> u32,
    ) -> usize {
        let hash = |node: &u32| {
            let (kind, state) = (context.shape.kinds[*node as usize], state(*node));
            let known = entry(entry(hashes, kind as usize), state as usize);
            if *known == 0 {
                *known = context.memo.model.storage().hash_without_names(kind, state, &self.groups) | 1;
            }
            *known
        };
        let sum = self.anchors.iter().map(hash).fold(0, u64::wrapping_add);
        (((splitmix64(sum) >> 32) * self.explained.len() as u64) >> 32) as usize
    }

    /// Messages with the worlds that workers found for other processes.
    pub(super) fn outgoing(&mut self, memo: &Memo<'_>, workers: &mut [Worker]) -> Vec<(usize, Vec<u8>)> {
        let shape = memo.model.shape();
        let layout = RecordLayout::new(shape);
        let mut messages = Vec::new();
        for worker in workers {
            for (to, words) in
                worker.outgoing.records.iter_mut().enumerate().filter(|(_, words)| !words.is_empty())
            {
                let mut explanations =
                    Explanations { memo, ids: &mut self.explained[to], count: 0, bytes: Vec::new() };
                let mut from = 0;
                while from < words.len() {
                    let next = from + layout.len(&words[from..]);
                    each_id(shape, layout, &mut words[from..next], |sort, id| explanations.add(sort, *id));
                    from = next;
                }
                let mut message = explanations.count.to_le_bytes().to_vec();
                message.append(&mut explanations.bytes);
                message.extend(words.iter().flat_map(|word| word.to_le_bytes()));
                words.clear();
                messages.push((to, message));
            }
        }
        messages
    }

    /// Reads what [`Self::outgoing`] of another process wrote: learns its ids, and returns its worlds, which still have them. `None` if the
    /// message is malformed.
    pub(super) fn learn(&mut self, memo: &Memo<'_>, from: usize, message: &[u8]) -> Option<Arrival> {
        let sorts = Sorts::of(memo.model.shape());
        let translated = &mut self.translated[from];
        let mut rest = message;
        for _ in 0..number(&mut rest)? {
            let (sort, id, len) = (number(&mut rest)? as usize, number(&mut rest)?, number(&mut rest)?);
            let bytes = rest.split_off(..len as usize)?;
            let own = match sorts.part(sort, 0) {
                None => {
                    let packet = |bytes: &[u8; 4]| {
                        let id = u32::from_le_bytes(*bytes);
                        translated.get(sorts.packets())?.get(id as usize).copied()
                    };
                    let packets: Vec<u32> = bytes.as_chunks().0.iter().map(packet).collect::<Option<_>>()?;
                    memo.queues.id(sort.checked_sub(sorts.queue(0))?, &packets)
                }
                Some(expected) => match (memo.model.storage().import(bytes)?, expected) {
                    (WorldPart::State { kind, state }, WorldPart::State { kind: other, .. })
                        if kind == other =>
                    {
                        state
                    }
                    (WorldPart::Vars(id), WorldPart::Vars(_))
                    | (WorldPart::Packet(id), WorldPart::Packet(_))
                    | (WorldPart::Trace(id), WorldPart::Trace(_)) => id,
                    _ => return None,
                },
            };
            *entry_or(entry(translated, sort), id as usize, || UNKNOWN) = own;
        }
        Some(Arrival {
            from,
            words: rest.as_chunks().0.iter().map(|word| u32::from_le_bytes(*word)).collect(),
        })
    }
}

/// Takes a number from the start of some bytes.
fn number(bytes: &mut &[u8]) -> Option<u32> {
    bytes.split_off(..4).and_then(|number| number.try_into().ok()).map(u32::from_le_bytes)
}

/// The ids that a message explains.
struct Explanations<'a> {
    memo: &'a Memo<'a>,
    /// The ids that the receiver knows.
    ids: &'a mut Ids,
    count: u32,
    bytes: Vec<u8>,
}

impl Explanations<'_> {
    fn add(&mut self, sort: usize, id: u32) {
        let known = entry_or(entry(self.ids, sort), id as usize, || UNKNOWN);
        if std::mem::replace(known, 0) != UNKNOWN {
            return;
        }
        let sorts = Sorts::of(self.memo.model.shape());
        let content = match sorts.part(sort, id) {
            Some(part) => self.memo.model.storage().export(part),
            None => {
                let packets = self.memo.queues.content(sort - sorts.queue(0), id);
                packets.iter().for_each(|packet| self.add(sorts.packets(), *packet));
                packets.iter().flat_map(|packet| packet.to_le_bytes()).collect()
            }
        };
        for number in [sort as u32, id, content.len() as u32] {
            self.bytes.extend(number.to_le_bytes());
        }
        self.bytes.extend(content);
        self.count += 1;
    }
}

/// By kind and state: [`IndexedModel::hash_without_names`]; 0 if it is unknown.
type Hashes = Vec<Vec<u64>>;

/// The worlds of other processes that a worker found.
#[derive(Debug, Default)]
pub(super) struct Outgoing {
    /// By process: the records of its worlds.
    records: Vec<Vec<u32>>,
    /// The fingerprints of worlds that were sent not long ago. Their owners know them.
    sent: Option<RecentKeys>,
    hashes: Hashes,
}

/// How many words may wait for a process.
const WAITING_MAX: usize = 1 << 18;

impl ExpansionContext<'_> {
    /// The process that has a world, if it is another one.
    pub(super) fn other_owner(&self, worker: &mut Worker, state: impl Fn(u32) -> u32) -> Option<usize> {
        let share = self.share?;
        let owner = share.owner(self, &mut worker.outgoing.hashes, state);
        (owner != share.index).then_some(owner)
    }

    /// Whether a step at this node may lead to a world of another process.
    #[inline]
    pub(super) fn may_leave(&self, node: u32) -> bool {
        self.share.is_some_and(|share| share.anchors.contains(&node))
    }

    /// Leaves a world to another process. `append` adds its record.
    pub(super) fn leave(
        &self,
        worker: &mut Worker,
        owner: usize,
        fingerprint: u64,
        append: impl FnOnce(&mut Worker, &mut Vec<u32>),
    ) {
        if worker.outgoing.sent.get_or_insert_default().slots(1).insert(fingerprint) {
            let mut records = std::mem::take(entry(&mut worker.outgoing.records, owner));
            append(worker, &mut records);
            if records.len() > WAITING_MAX {
                self.shared.halt.store(true, Ordering::Relaxed);
            }
            worker.outgoing.records[owner] = records;
        }
    }

    /// Looks up the worlds that another process sent.
    pub(super) fn insert_arrival(&self, worker: &mut Worker, Arrival { from, words }: &Arrival) {
        let Some(share) = self.share else { return };
        let (translated, mut record) = (&share.translated[*from], Vec::new());
        let mut rest = &words[..];
        while !rest.is_empty() {
            let (sent, next) = rest.split_at(self.layout.len(rest));
            rest = next;
            record.clear();
            record.extend_from_slice(sent);
            each_id(self.shape, self.layout, &mut record, |sort, id| *id = translated[sort][*id as usize]);
            if self.layout.store != PacketStore::Fifo {
                record[self.layout.header_len()..].sort_unstable();
            }
            self.insert_own_world(worker, &record, 0, 0);
        }
    }
}
