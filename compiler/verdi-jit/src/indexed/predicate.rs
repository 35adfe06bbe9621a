//! Native evaluation of predicates.

use super::CompiledMachine;
use super::id_table::IdTable;
use crate::Jit;
use crate::context::Context;
use crate::object::Object;
use std::cell::RefCell;
use verdi_core::{FieldId, FuncId, KindId, PacketStore};
use verdi_machine::{Guard, IndexedMachine, IndexedModel as _, IndexedWorld};

/// A predicate.
pub(super) struct CompiledPredicate {
    /// Its native function; `None` if [`IndexedMachine`] evaluates it.
    func: Option<FuncId>,
    /// The inputs of each node as lists, if the function reads them.
    inputs: Vec<u64>,
    /// The projections, by kind of node.
    kinds: Vec<Projections>,
}

/// The ids of what a predicate reads of the states of a kind of node.
struct Projections {
    /// The words that it reads, as pairs of offset and length; `None` if it reads all.
    ranges: Option<Vec<(usize, usize)>>,
    ids: IdTable,
}

impl CompiledPredicate {
    pub(super) fn new(jit: &Jit, machine: &IndexedMachine<'_>, predicate: u32) -> Self {
        let shared = &jit.shared;
        let reads_inputs = |func: &FuncId| jit.uses[*func].inputs;
        // With open operations, the available inputs of a node depend on the history. Such predicates, and those that read a
        // monitor, run through the engine.
        let func = machine.predicate_function(predicate);
        let func = func.filter(|func| !(reads_inputs(func) && shared.program.limits_operations()));
        let func = func.filter(|func| !jit.uses[*func].monitors);
        let mut inputs = Vec::new();
        if func.as_ref().is_some_and(reads_inputs) {
            for (node, info) in &shared.program.nodes {
                let kind = &shared.program.kinds[info.kind];
                let ty = shared.program.functions[kind.inputs].result;
                let value = machine.inputs(node.as_u32());
                let words = ty.zip(value).map(|(ty, value)| shared.to_words(ty, &value)[0]);
                inputs.push(words.unwrap_or(shared.heap.empty().word()));
            }
        }
        let reads = machine.predicate_reads(predicate);
        let kinds = shared.program.kinds.keys().zip(reads);
        let kinds = kinds.map(|(kind, read)| Projections::new(jit, kind, read)).collect();
        Self { func, inputs, kinds }
    }
}

impl CompiledPredicate {
    pub(super) fn bytes(&self) -> u64 {
        self.kinds.iter().map(|projections| projections.ids.bytes()).sum()
    }
}

impl Projections {
    /// `read`: the fields, and whether the timers are read; `None` if everything is read.
    fn new(jit: &Jit, kind: KindId, read: Option<(Vec<FieldId>, bool)>) -> Self {
        let shared = &jit.shared;
        let ranges = read.map(|(fields, timers)| {
            let mut ranges: Vec<(usize, usize)> =
                fields.into_iter().map(|field| shared.field(kind, field)).collect();
            if timers {
                ranges.push((shared.fields_words(kind), shared.program.timers.len().div_ceil(64)));
            }
            ranges
        });
        Self { ranges, ids: IdTable::default() }
    }
}

/// Buffers that are reused between calls.
#[derive(Default)]
struct Scratch {
    nodes: Vec<*const u64>,
    timers: Vec<u64>,
    vars: Vec<u64>,
    /// The packets with their sort keys.
    packets: Vec<(u64, u32)>,
    words: Vec<u64>,
}

thread_local! {
    static SCRATCH: RefCell<Scratch> = RefCell::default();
}

impl CompiledMachine<'_> {
    /// Evaluates a predicate; `None` if it faults or has no native function.
    pub(super) fn answer(&self, predicate: u32, args: &[u64], world: &IndexedWorld) -> Option<bool> {
        let func = self.predicates[predicate as usize].func?;
        let mut result = [0];
        self.call((predicate, func), world, args, &mut result)?;
        Some(result[0] != 0)
    }

    /// The arguments of a guard, as words.
    pub(super) fn args_of(&self, guard: Guard) -> &[u64] {
        self.guard_args.get_or(guard.choice, || {
            let (shared, choice, mut words) = (&self.jit.shared, self.choice(guard.choice), Vec::new());
            for (binder, value) in shared.program.network.rules[choice.rule].binders.iter().zip(&choice.args)
            {
                shared.push_words(binder.ty, value, &mut words);
            }
            words
        })
    }

    /// Calls a function that reads no more of a world than the predicate; `None` if it faults.
    pub(super) fn call(
        &self,
        (predicate, func): (u32, FuncId),
        world: &IndexedWorld,
        args: &[u64],
        result: &mut [u64],
    ) -> Option<()> {
        let entry = self.jit.entry(func)?;
        self.jit.with_context(|context| {
            SCRATCH.with_borrow_mut(|scratch| self.set_context((predicate, func), world, context, scratch));
            context.run(entry.code, entry.stack, args, result)
        })
    }

    /// Makes the parts of a world that the predicate may read available to native code.
    fn set_context(
        &self,
        (predicate, func): (u32, FuncId),
        world: &IndexedWorld,
        context: &mut Context,
        scratch: &mut Scratch,
    ) {
        let (predicate_data, reads) =
            (&self.predicates[predicate as usize], &self.shape().predicates[predicate as usize]);
        let (shared, uses) = (&self.jit.shared, &self.jit.uses[func]);
        scratch.nodes.clear();
        scratch.nodes.resize(world.nodes.len(), std::ptr::null());
        scratch.timers.clear();
        scratch.timers.resize(if uses.timers { world.nodes.len() } else { 0 }, shared.heap.empty().word());
        for node in &reads.nodes {
            let (at, kind) = (*node as usize, self.shape().kinds[*node as usize]);
            let words = self.states.words(kind, world.nodes[at]);
            scratch.nodes[at] = words.as_ptr();
            if uses.timers {
                scratch.timers[at] = self.timers(kind, words);
            }
        }
        if reads.vars {
            scratch.vars.clear();
            scratch.vars.extend_from_slice(self.vars_words(world.vars));
        }
        context.nodes = scratch.nodes.as_ptr();
        context.timers = scratch.timers.as_ptr();
        context.inputs = predicate_data.inputs.as_ptr();
        context.vars = scratch.vars.as_mut_ptr();
        if reads.packets {
            self.set_packets(func, world, context, scratch);
        }
        if uses.trace {
            let events = self.indexed.id_to_history(world.trace);
            scratch.words.clear();
            events.iter().for_each(|event| scratch.words.extend_from_slice(self.event_words(*event)));
            context.trace = context.list(events.len(), &scratch.words);
        }
    }

    /// The list of the armed timers of a state.
    fn timers(&self, kind: u32, words: &[u64]) -> u64 {
        let (shared, kind) = (&self.jit.shared, &self.states.kinds[kind as usize]);
        let width = shared.words(shared.program.special.timer);
        let armed: Vec<u64> = kind.armed(words).map(u64::from).collect();
        shared.heap.intern(armed.len(), if width == 0 { &[] } else { &armed }).word()
    }

    fn set_packets(&self, func: FuncId, world: &IndexedWorld, context: &mut Context, scratch: &mut Scratch) {
        let uses = &self.jit.uses[func];
        let is_queues = self.shape().packets == PacketStore::Fifo;
        scratch.packets.clear();
        scratch.packets.extend(world.packets.iter().map(|packet| (self.packet_key(*packet), *packet)));
        if uses.heads && is_queues {
            let mut heads = scratch.packets.clone();
            heads.dedup_by_key(|(_, packet)| self.packet_ends(self.packet_words(*packet)));
            context.heads = self.packet_list(&heads, context, &mut scratch.words);
        }
        if !is_queues {
            self.put_in_order(&mut scratch.packets);
        }
        if uses.packets {
            context.packets = self.packet_list(&scratch.packets, context, &mut scratch.words);
        }
        if uses.distinct || uses.heads && !is_queues {
            if is_queues {
                self.put_in_order(&mut scratch.packets);
            }
            scratch.packets.dedup();
            context.distinct = self.packet_list(&scratch.packets, context, &mut scratch.words);
            if !is_queues {
                context.heads = context.distinct;
            }
        }
    }

    fn packet_list(&self, packets: &[(u64, u32)], context: &mut Context, words: &mut Vec<u64>) -> u64 {
        words.clear();
        packets.iter().for_each(|(_, packet)| words.extend_from_slice(self.packet_words(*packet)));
        context.list(packets.len(), words)
    }

    fn put_in_order(&self, packets: &mut [(u64, u32)]) {
        let (shared, ty) = (&self.jit.shared, self.jit.shared.program.special.packet);
        packets.sort_unstable_by(|(a_key, a), (b_key, b)| {
            // SAFETY: these are the interned words of two packets.
            let later = || unsafe { shared.cmp(ty, self.packet_words(*a), self.packet_words(*b)) };
            a_key.cmp(b_key).then_with(|| if a == b { std::cmp::Ordering::Equal } else { later() })
        });
    }

    /// A sort key that is consistent with the canonical order of packets: source, destination, and the
    /// message's constructor. Packets with equal keys must still be compared.
    fn packet_key(&self, packet: u32) -> u64 {
        *self.packet_keys.get_or(packet, || {
            let (shared, special) = (&self.jit.shared, &self.jit.shared.program.special);
            let words = self.packet_words(packet);
            let (src, dst) = self.packet_ends(words);
            let tag = match (shared.layouts.data(special.packet), shared.layouts.data(special.message)) {
                (Some((_, false)), Some((message, false))) if message.tagged => words[2],
                // SAFETY: this is the word of the boxed message of a packet; see `indexed`.
                (Some((_, false)), Some((_, true))) => unsafe { Object::of(words[2]) }.words()[0],
                _ => 0,
            };
            src.min(0xffff) << 48 | dst.min(0xff_ffff) << 24 | tag.min(0xff_ffff)
        })
    }

    /// The id of what a predicate reads of a state.
    pub(super) fn project(&self, predicate: u32, node: u32, state: u32) -> u32 {
        let kind = self.shape().kinds[node as usize];
        let projections = &self.predicates[predicate as usize].kinds[kind as usize];
        let Some(ranges) = &projections.ranges else { return state };
        let words = self.states.words(kind, state);
        SCRATCH.with_borrow_mut(|scratch| {
            scratch.words.clear();
            ranges
                .iter()
                .for_each(|(from, count)| scratch.words.extend_from_slice(&words[*from..from + count]));
            projections
                .ids
                .id(&self.jit.shared, &scratch.words, || self.indexed.projection(predicate, node, state))
        })
    }
}
