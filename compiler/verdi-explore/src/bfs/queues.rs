use crate::storage::checkpoint::{CheckpointError, WordReader, WordWriter};
use rustc_hash::FxHashMap;
use std::io;
use std::sync::{Arc, PoisonError, RwLock};
use verdi_machine::{IndexedModel, Mover, PacketOp, Release};

/// The contents of the queues between nodes. Each queue numbers its own; 0 is the empty one.
#[derive(Debug)]
pub(crate) struct Queues {
    nodes: usize,
    queues: Vec<RwLock<Contents>>,
}

#[derive(Debug)]
struct Contents {
    by_id: Vec<Arc<[u32]>>,
    ids: FxHashMap<Arc<[u32]>, u32>,
}

/// What a worker remembers of packets and queues, so that it takes no lock.
#[derive(Debug, Default)]
pub(crate) struct QueueCache {
    /// By the id of a content and an operation: the id after it.
    moves: FxHashMap<u64, u32>,
    /// The same by a queue, the id of its content, and a release.
    released: FxHashMap<(u32, u32, Release), u32>,
    pub(crate) mover: Mover,
}

impl QueueCache {
    /// The queue that an operation changes.
    #[inline]
    pub(crate) fn queue_of(&mut self, queues: &Queues, model: &dyn IndexedModel, op: PacketOp) -> usize {
        let (PacketOp::Add(packet) | PacketOp::Remove(packet)) = op;
        queues.between(self.mover.ends(model, packet))
    }

    /// The id of the content of a queue after an operation.
    #[inline(always)]
    pub(crate) fn after(
        &mut self,
        queues: &Queues,
        model: &dyn IndexedModel,
        (queue, id): (usize, u32),
        op: PacketOp,
    ) -> u32 {
        let (PacketOp::Add(packet) | PacketOp::Remove(packet)) = op;
        // There is no memory for 2^31 contents.
        let key = u64::from(id) << 33 | u64::from(packet) << 1 | u64::from(op == PacketOp::Add(packet));
        self.moves.get(&key).copied().unwrap_or_else(|| {
            let after = queues.changed(queue, id, &mut |content| self.mover.move_packet(model, content, op));
            *self.moves.entry(key).or_insert(after)
        })
    }

    /// The id of the content of a queue after a release.
    pub(crate) fn after_release(
        &mut self,
        queues: &Queues,
        model: &dyn IndexedModel,
        (queue, id): (u32, u32),
        release: Release,
    ) -> u32 {
        if ![queue as usize / queues.nodes, queue as usize % queues.nodes].contains(&(release.asker as usize))
        {
            return id;
        }
        let mut change = |content: &mut Vec<u32>| self.mover.release_packets(model, &[release], content, 0);
        *self
            .released
            .entry((queue, id, release))
            .or_insert_with(|| queues.changed(queue as usize, id, &mut change))
    }

    pub(crate) fn bytes(&self) -> u64 {
        self.mover.bytes() + (self.moves.capacity() * 17 + self.released.capacity() * 33) as u64
    }
}

impl Queues {
    /// One queue for each ordered pair of nodes.
    pub(crate) fn new(nodes: usize) -> Self {
        let empty = || {
            let nothing: Arc<[u32]> = Arc::default();
            RwLock::new(Contents {
                by_id: vec![Arc::clone(&nothing)],
                ids: std::iter::once((nothing, 0)).collect(),
            })
        };
        Self { nodes, queues: (0..nodes * nodes).map(|_| empty()).collect() }
    }

    /// The number of the queue from one node to another.
    pub(crate) fn between(&self, (src, dst): (u32, u32)) -> usize {
        src as usize * self.nodes + dst as usize
    }

    /// The content of an id.
    pub(crate) fn content(&self, queue: usize, id: u32) -> Arc<[u32]> {
        Arc::clone(&self.queues[queue].read().unwrap_or_else(PoisonError::into_inner).by_id[id as usize])
    }

    /// The id of a content, new or known.
    pub(crate) fn id(&self, queue: usize, content: &[u32]) -> u32 {
        if let Some(id) = self.queues[queue].read().unwrap_or_else(PoisonError::into_inner).ids.get(content) {
            return *id;
        }
        let mut contents = self.queues[queue].write().unwrap_or_else(PoisonError::into_inner);
        if let Some(id) = contents.ids.get(content) {
            return *id;
        }
        let (id, content) = (contents.by_id.len() as u32, Arc::<[u32]>::from(content));
        contents.by_id.push(Arc::clone(&content));
        contents.ids.insert(content, id);
        id
    }

    /// The id of a content after a change.
    #[cold]
    fn changed(&self, queue: usize, id: u32, change: &mut dyn FnMut(&mut Vec<u32>)) -> u32 {
        let mut content = self.content(queue, id).to_vec();
        change(&mut content);
        self.id(queue, &content)
    }

    /// Splits packets, which are ordered by queue, into the contents of the queues.
    pub(crate) fn split(&self, packets: &[u32], ends: impl Fn(u32) -> (u32, u32)) -> Vec<u32> {
        let mut contents = vec![Vec::new(); self.queues.len()];
        for packet in packets {
            contents[self.between(ends(*packet))].push(*packet);
        }
        contents.iter().enumerate().map(|(queue, content)| self.id(queue, content)).collect()
    }

    /// The packets of all queues, ordered by queue.
    pub(crate) fn join(&self, ids: &[u32]) -> Vec<u32> {
        let mut packets = Vec::new();
        for (queue, id) in ids.iter().enumerate().filter(|(_, id)| **id > 0) {
            packets.extend_from_slice(&self.content(queue, *id));
        }
        packets
    }

    /// Writes the contents of every queue in the order of their ids.
    pub(crate) fn save(&self, out: &mut WordWriter) -> io::Result<()> {
        for contents in &self.queues {
            let contents = contents.read().unwrap_or_else(PoisonError::into_inner);
            out.word(contents.by_id.len() as u64)?;
            contents.by_id.iter().try_for_each(|content| out.numbers(content))?;
        }
        Ok(())
    }

    /// Reads contents back. They get the ids that they had.
    pub(crate) fn load(&self, from: &mut WordReader) -> Result<(), CheckpointError> {
        for queue in 0..self.queues.len() {
            for id in 0..from.count(1)? {
                if self.id(queue, &from.numbers()?) as usize != id {
                    return Err(CheckpointError::Damaged);
                }
            }
        }
        Ok(())
    }

    /// The approximate size in bytes.
    pub(crate) fn bytes(&self) -> u64 {
        let of = |contents: &RwLock<Contents>| {
            let contents = contents.read().unwrap_or_else(PoisonError::into_inner);
            contents.by_id.iter().map(|content| content.len() as u64 * 4 + 64).sum::<u64>()
        };
        self.queues.iter().map(of).sum()
    }
}
