//! The numbers of tickets, which tell apart the waits of a node that are at one place with the same variables.
//!
//! No program can read a number, so worlds that differ only in them have the same runs. A [`Renumberer`] makes such
//! worlds equal: it orders the waits by everything that belongs to them, and counts from 0. Whatever order it
//! takes, each ticket is replaced everywhere by one other, so a wrong order would only leave more worlds.
//!
//! `indexed/numbers/runs.rs` recovers the runs of the model from those of a renumbered search.

mod parts;
mod runs;

use super::mover::slot;
use crate::{Choice, IndexedModel, hash_words};
use rustc_hash::FxHashMap;
use std::mem::take;
use std::sync::Arc;

/// A ticket of a node: the node, and the id of the ticket's value.
type Held = (u32, u32);

/// The cache of nodes that are renumbered alone is cleared when it has so many ids.
const CACHED_IDS_MAX: usize = 1 << 18;

/// A wait, as a state has it.
#[derive(Clone, Copy, Debug)]
pub struct NumberedWait {
    ticket: Held,
    /// The id of its ticket with the number 0.
    place: u32,
    number: u32,
    /// A hash of all that its node has for it, and of the node's other fields, without numbers.
    hash: u64,
    /// The wait that it has to answer.
    asker: Option<Held>,
}

/// The numbers in the parts of worlds. Hashes do not depend on ids. In `groups`, interchangeable nodes have the
/// number of their group; hashes do not tell them apart.
pub trait Numbers {
    /// Whether nothing sees numbers. If something does, the other questions must not be asked.
    fn allows_renumbering(&self) -> bool;

    /// Whether a wait of a state has another number than 0.
    fn has_numbers(&self, node: u32, state: u32) -> bool;

    /// The waits of a state.
    fn waits(&self, node: u32, state: u32, groups: &[Option<u32>]) -> Vec<NumberedWait>;

    /// The wait that a packet belongs to, and a hash of the packet without its number.
    fn wait_of(&self, packet: u32, groups: &[Option<u32>]) -> Option<(Held, u64)>;

    /// A state in which some tickets have other numbers.
    fn renumbered_state(&self, node: u32, state: u32, numbers: &[(Held, u32)]) -> u32;

    /// A packet whose ticket has another number.
    fn renumbered_packet(&self, packet: u32, number: u32) -> u32;

    /// The run of the model that does the same as some steps, if worlds were renumbered after each list of them.
    fn real_run(&self, steps: &[Vec<Choice>], groups: &[Option<u32>]) -> Vec<Choice>;
}

/// A wait of the world that is being renumbered.
#[derive(Clone, Copy, Debug)]
struct Thread {
    wait: NumberedWait,
    /// The position of its asker, and how many askers are above it.
    parent: Option<usize>,
    depth: u32,
    /// The sum of the hashes of its packets, and of the waits that work for it.
    below: u64,
    /// A hash of the wait with all of these, and then with its askers.
    hash: u64,
    number: u32,
}

/// Renumbers the tickets of worlds whose packets are in a bag, and caches what it has to know for that.
#[derive(Debug, Default)]
pub struct Renumberer {
    groups: Vec<Option<u32>>,
    /// By node and state.
    has_numbers: Vec<Vec<Option<bool>>>,
    waits: Vec<Vec<Option<Arc<[NumberedWait]>>>>,
    /// By packet.
    wait_of: Vec<Option<Option<(Held, u64)>>>,
    /// By node, state, and the new numbers of each wait and its asker.
    states: FxHashMap<Vec<u32>, u32>,
    packets: FxHashMap<(u32, u32), u32>,
    /// By a node that is renumbered alone, its state, and the packets of its waits: these ids afterwards.
    alone: FxHashMap<Box<[u32]>, Box<[u32]>>,
    /// The number of ids in the keys of `alone`.
    cached_ids: usize,
    /// Memory to be used again.
    numbered: Vec<u32>,
    linked: Vec<u32>,
    own_ids: Vec<u32>,
    own_positions: Vec<usize>,
    threads: Vec<Thread>,
    order: Vec<usize>,
    key: Vec<u32>,
    known_waits: usize,
}

impl Renumberer {
    /// Worlds that differ only by swapping the nodes of a group still do so when they are renumbered.
    pub fn new(groups: Vec<Option<u32>>) -> Self {
        Self { groups, ..Self::default() }
    }

    /// See [`Numbers::has_numbers`].
    #[inline]
    pub fn has_numbers(&mut self, model: &dyn IndexedModel, states: &[u32]) -> bool {
        (0..).zip(states).any(|(node, state)| {
            let known = slot(slot(&mut self.has_numbers, node, Vec::new()), *state, None);
            *known.get_or_insert_with(|| model.tickets().numbers().has_numbers(node, *state))
        })
    }

    /// Renumbers a world: the states of all nodes, and the packets, which are ascending.
    pub fn renumber(&mut self, model: &dyn IndexedModel, states: &mut [u32], packets: &mut [u32]) {
        if !self.has_numbers(model, states) {
            return;
        }
        let model = model.tickets().numbers();

        // The numbers of a node depend on another node only if a wait of one has to answer the other.
        let mut numbered = take(&mut self.numbered);
        let mut linked = take(&mut self.linked);
        numbered.clear();
        linked.clear();
        for (node, state) in (0..).zip(&*states) {
            let waits = self.waits(model, node, *state);
            if waits.iter().any(|wait| wait.number != 0) {
                numbered.push(node);
            }
            for (asker, _) in waits.iter().filter_map(|wait| wait.asker) {
                linked.extend([node, asker]);
            }
        }

        // If all waits of a node have the number 0, they are at different places, and keep it.
        for &node in numbered.iter().filter(|node| !linked.contains(node)) {
            self.renumber_alone(model, node, states, packets);
        }
        if numbered.iter().any(|node| linked.contains(node)) {
            linked.sort_unstable();
            linked.dedup();
            self.renumber_together(model, &linked, states, packets);
        }
        packets.sort_unstable();
        self.numbered = numbered;
        self.linked = linked;
    }

    /// See [`Numbers::waits`].
    #[inline]
    fn waits(&mut self, model: &dyn Numbers, node: u32, state: u32) -> &[NumberedWait] {
        let known = slot(slot(&mut self.waits, node, Vec::new()), state, None);
        &known.get_or_insert_with(|| {
            let waits = model.waits(node, state, &self.groups);
            self.known_waits += waits.len() + 1;
            Arc::from(waits)
        })[..]
    }

    /// See [`Numbers::wait_of`].
    #[inline]
    fn wait_of(&mut self, model: &dyn Numbers, packet: u32) -> Option<(Held, u64)> {
        *slot(&mut self.wait_of, packet, None).get_or_insert_with(|| model.wait_of(packet, &self.groups))
    }

    /// Renumbers a node whose waits neither answer others nor are answered by them. Many worlds agree in its
    /// state and packets, so the result is cached.
    fn renumber_alone(&mut self, model: &dyn Numbers, node: u32, states: &mut [u32], packets: &mut [u32]) {
        self.own_ids.clear();
        self.own_positions.clear();
        self.own_ids.extend([node, states[node as usize]]);
        for (at, &packet) in packets.iter().enumerate() {
            if self.wait_of(model, packet).is_some_and(|((asker, _), _)| asker == node) {
                self.own_ids.push(packet);
                self.own_positions.push(at);
            }
        }

        if let Some(after) = self.alone.get(self.own_ids.as_slice()) {
            states[node as usize] = after[1];
            for (at, packet) in self.own_positions.iter().zip(&after[2..]) {
                packets[*at] = *packet;
            }
            return;
        }

        self.renumber_together(model, &[node], states, packets);
        if self.cached_ids >= CACHED_IDS_MAX {
            self.alone.clear();
            self.cached_ids = 0;
        }
        let own_packets = self.own_positions.iter().map(|at| packets[*at]);
        let after = [node, states[node as usize]].into_iter().chain(own_packets).collect();
        self.alone.insert(self.own_ids.as_slice().into(), after);
        self.cached_ids += self.own_ids.len();
    }

    /// Renumbers the waits of some nodes, whose tickets no other node has. Packets keep their positions.
    fn renumber_together(
        &mut self,
        model: &dyn Numbers,
        nodes: &[u32],
        states: &mut [u32],
        packets: &mut [u32],
    ) {
        self.collect(model, nodes, states, packets);
        self.assign_numbers();
        if self.threads.iter().all(|thread| thread.number == thread.wait.number) {
            return;
        }
        let Self { threads, key, .. } = self;
        for own in threads.chunk_by(|one, next| one.wait.ticket.0 == next.wait.ticket.0) {
            let named = || own.iter().chain(own.iter().filter_map(|thread| Some(&threads[thread.parent?])));
            if named().all(|thread| thread.number == thread.wait.number) {
                continue;
            }
            let node = own[0].wait.ticket.0;
            let state = &mut states[node as usize];
            key.clear();
            key.extend([node, *state].into_iter().chain(named().map(|thread| thread.number)));
            *state = self.states.get(key.as_slice()).copied().unwrap_or_else(|| {
                let numbers: Vec<(Held, u32)> = named().map(|it| (it.wait.ticket, it.number)).collect();
                *self.states.entry(key.clone()).or_insert(model.renumbered_state(node, *state, &numbers))
            });
        }
        for packet in packets {
            let ticket = self.wait_of[*packet as usize].flatten().map(|(ticket, _)| ticket);
            let thread = threads.iter().find(|thread| Some(thread.wait.ticket) == ticket);
            if let Some(&Thread { number, .. }) = thread.filter(|it| it.number != it.wait.number) {
                let known = self.packets.entry((*packet, number));
                *packet = *known.or_insert_with(|| model.renumbered_packet(*packet, number));
            }
        }
    }

    /// Lists the waits of some nodes, each with its asker and its packets.
    fn collect(&mut self, model: &dyn Numbers, nodes: &[u32], states: &[u32], packets: &[u32]) {
        let mut threads = take(&mut self.threads);
        threads.clear();
        for &node in nodes {
            let thread = |&wait| Thread { wait, parent: None, depth: 0, below: 0, hash: 0, number: 0 };
            threads.extend(self.waits(model, node, states[node as usize]).iter().map(thread));
        }

        let find = |threads: &[Thread], ticket: Held| threads.iter().position(|it| it.wait.ticket == ticket);
        for at in 0..threads.len() {
            threads[at].parent = threads[at].wait.asker.and_then(|asker| find(&threads, asker));
        }
        for at in 0..threads.len() {
            let askers = std::iter::successors(threads[at].parent, |asker| threads[*asker].parent);
            threads[at].depth = askers.count() as u32;
        }
        for packet in packets {
            let known = self.wait_of(model, *packet);
            if let Some((at, hash)) = known.and_then(|(ticket, hash)| Some((find(&threads, ticket)?, hash))) {
                threads[at].below = threads[at].below.wrapping_add(hash);
            }
        }
        self.threads = threads;
    }

    /// The waits are trees, in which each answers the one above it. Two of them can change numbers without changing
    /// the world only if the same is below both, and above them too.
    fn assign_numbers(&mut self) {
        let Self { threads, order, .. } = self;
        order.clear();
        order.extend(0..threads.len());
        order.sort_unstable_by_key(|at| threads[*at].depth);
        for &at in order.iter().rev() {
            let hash = hash_words([threads[at].wait.hash, threads[at].below]);
            threads[at].hash = hash;
            if let Some(parent) = threads[at].parent {
                threads[parent].below = threads[parent].below.wrapping_add(hash);
            }
        }
        let mut done = 0;
        while let Some(depth) = order.get(done).map(|at| threads[*at].depth) {
            let end = done + order[done..].iter().take_while(|at| threads[**at].depth == depth).count();
            for &at in &order[done..end] {
                if let Some(Thread { hash, number, .. }) = threads[at].parent.map(|parent| threads[parent]) {
                    threads[at].hash = hash_words([threads[at].hash, hash, number.into()]);
                }
            }
            // Waits that differ only in the names of interchangeable nodes keep their order.
            order[done..end].sort_unstable_by_key(|at| (threads[*at].hash, threads[*at].wait.number));
            for next in done..end {
                let place = |at: usize| (threads[at].wait.ticket.0, threads[at].wait.place);
                let twins = order[..next].iter().filter(|at| place(**at) == place(order[next])).count();
                threads[order[next]].number = twins as u32;
            }
            done = end;
        }
    }

    /// The approximate size in bytes.
    pub fn bytes(&self) -> u64 {
        let states: usize = self.has_numbers.iter().map(Vec::len).sum();
        let waits = self.known_waits * size_of::<NumberedWait>() + size_of_val(self.wait_of.as_slice());
        let alone = 33 * self.alone.capacity() + 8 * self.cached_ids;
        (17 * states + waits + alone + 80 * self.states.len() + 16 * self.packets.len()) as u64
    }
}
