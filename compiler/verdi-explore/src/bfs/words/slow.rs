//! The slow path of packed worlds, and the steps that packets in queues drive.

use super::context::{ExpansionContext, PackedView};
use super::expand::{CurrentWorld, QueueFirings, Worker};
use super::rows::Rows;
use super::sink::{Halted, Sink};
use super::sleep::SleepId;
use crate::bfs::overflow::Overflow;
use crate::bfs::slow::{SlowPath, SlowStep};
use crate::bfs::worker::{SharedState, WorkerState};
use crate::cache::WorldView;
use std::convert::Infallible;
use std::slice::from_ref;
use verdi_core::PacketStore;
use verdi_machine::{Firing, Firings, IndexedModel, IndexedWorld, PacketOp, Shape, Update};

impl SlowPath for ExpansionContext<'_> {
    type Current<'r> = CurrentWorld;
    type Successor = u64;
    type Sink = Sink;
    type Halt = Halted;

    fn model(&self) -> &dyn IndexedModel {
        self.memo.model
    }

    fn shape(&self) -> &Shape {
        self.shape
    }

    fn shared(&self) -> &SharedState {
        self.shared
    }

    fn local(sink: &mut Sink) -> &mut WorkerState {
        &mut sink.local
    }

    fn skips_successors(current: CurrentWorld) -> bool {
        current.skips_successors
    }

    fn view<'v>(&'v self, current: Self::Current<'v>) -> impl WorldView + 'v {
        PackedView { context: self, word: current.word }
    }

    fn remaining(&self, current: CurrentWorld, counter: u32) -> u32 {
        self.layout.remaining[counter as usize].get(current.word)
    }

    fn after(
        &self,
        sink: &mut Sink,
        current: CurrentWorld,
        firing: &Firing,
        update: &Update,
    ) -> Result<u64, Halted> {
        self.apply(sink, current.word, firing, update).map_err(|overflow| sink.halt_for(overflow))
    }

    fn encode(&self, sink: &mut Sink, world: &IndexedWorld) -> Result<u64, Halted> {
        self.pack(world).map_err(|overflow| sink.halt_for(overflow))
    }

    fn packet_count(&self, word: &u64) -> u64 {
        match self.shape.packets {
            PacketStore::Fifo => self.unpack(*word).packets.len() as u64,
            PacketStore::Bag | PacketStore::Set => self.layout.packet_count(*word),
        }
    }

    fn push(&self, sink: &mut Sink, current: CurrentWorld, word: u64, choice: u32) {
        self.push_successor(sink, current.word, word, (choice, SleepId::default()));
    }
}

impl ExpansionContext<'_> {
    /// Takes the step at a position of [`Rows::slow`].
    #[inline(never)]
    pub(super) fn take_slow_step(
        &self,
        rows: &Rows,
        sink: &mut Sink,
        current: CurrentWorld,
        at: u32,
    ) -> Result<(), Halted> {
        let (step, unobserved) = &rows.slow[at as usize];
        let (SlowStep::Firing(firing, reaction), Some(delta)) = (step, unobserved) else {
            return self.take_slow(step, sink, current);
        };
        if !sink.local.meets(self.shared, self.memo.model, &firing.needs, &self.view(current)) {
            return Ok(());
        }
        let events = (**reaction).as_ref().map_or(&[][..], |update| &update.events);
        self.take_delta(rows, sink, current, delta, events)
    }

    /// A world after a firing.
    fn apply(&self, sink: &mut Sink, word: u64, firing: &Firing, update: &Update) -> Result<u64, Overflow> {
        let mut after = word;
        for (_, counter) in &firing.counters {
            let field = self.layout.remaining[*counter as usize];
            after = field.set(after, field.get(after).saturating_sub(1));
        }
        if update.releases.is_empty() {
            if let Some(vars) = update.vars {
                after = self.layout.put_vars(after, vars)?;
            }
            if let (Some(node), Some(state)) = (firing.target, update.state) {
                after = self.layout.put_state(after, node as usize, state)?;
            }
            for op in &update.packets {
                after = self.move_packet(sink, after, *op)?;
            }
        } else {
            let mut world = self.unpack(after);
            sink.local.queues.mover.apply(self.memo.model, &mut world, firing.target, update);
            after = self.pack(&world)?;
        }
        if self.shape.has_trace {
            let view = PackedView { context: self, word: after };
            let trace = sink.local.trace_after(self.memo.model, &view, &update.events);
            after = self.layout.put_trace(after, trace)?;
        }
        Ok(after)
    }

    fn move_packet(&self, sink: &mut Sink, word: u64, op: PacketOp) -> Result<u64, Overflow> {
        let (PacketOp::Add(packet) | PacketOp::Remove(packet)) = op;
        if self.shape.packets == PacketStore::Fifo {
            let queue = sink.local.queues.queue_of(self.queues, self.memo.model, op);
            let after = sink.local.queues.after(
                self.queues,
                self.memo.model,
                (queue, self.layout.queues[queue].get(word)),
                op,
            );
            return self.layout.put_queue(word, queue, after);
        }
        let copies = self.layout.copies(word, packet)?;
        let copies = match op {
            PacketOp::Add(_) => copies.saturating_add(1).min(if self.is_set { 1 } else { u32::MAX }),
            PacketOp::Remove(_) => copies.saturating_sub(1),
        };
        self.layout.put_packet(word, packet, copies)
    }

    /// Takes the steps that packets in queues drive.
    pub(super) fn take_queue_steps(
        &self,
        worker: &mut Worker,
        current: CurrentWorld,
        vars: u32,
    ) -> Result<(), Halted> {
        let Worker { rows, sink, driven, driven_steps, .. } = worker;
        for (queue, field) in self.layout.queues.iter().enumerate().filter(|(_, field)| field.bits > 0) {
            let key = (vars, queue as u32, field.get(current.word));
            if key.2 == 0 {
                continue;
            }
            let all = match driven.get(&key) {
                Some(all) => all,
                None => driven.entry(key).or_insert(self.driven_by_queue(key)),
            };
            for firings in all {
                for (rule, fault) in &firings.faults {
                    sink.local.rule_fault(&self.shared.properties, *rule, fault.clone());
                }
                for firing in &firings.firings {
                    let state =
                        firing.target.map_or(0, |node| self.layout.nodes[node as usize].get(current.word));
                    let known = driven_steps.get(&(firing.id, state)).copied();
                    let (from, to) = known.unwrap_or_else(|| {
                        *driven_steps
                            .entry((firing.id, state))
                            .or_insert(self.learn_driven(rows, firing, state))
                    });
                    for (step, _) in &rows.slow[from as usize..to as usize] {
                        self.take_slow(step, sink, current)?;
                    }
                }
            }
        }
        Ok(())
    }

    /// What the packets of a queue drive, as far as they drive anything.
    #[cold]
    fn driven_by_queue(&self, (vars, queue, id): (u32, u32, u32)) -> QueueFirings {
        let content = self.queues.content(queue as usize, id);
        let distinct = content.iter().enumerate().filter(|(at, packet)| !content[..*at].contains(packet));
        let all = distinct.map(|(at, packet)| self.memo.driven(vars, *packet, at == 0));
        all.filter(|firings| **firings != Firings::default()).collect()
    }

    /// Adds the steps of such a firing, and returns where they are in [`Rows::slow`].
    #[cold]
    fn learn_driven(&self, rows: &mut Rows, firing: &Firing, state: u32) -> (u32, u32) {
        let from = rows.slow.len() as u32;
        let Ok(()) =
            self.memo.steps(from_ref(firing), state, true, self.shared.only_counts(), |firing, step| {
                rows.add_slow(SlowStep::of(self.memo.model, firing, step), None);
                Ok::<_, Infallible>(())
            });
        (from, rows.slow.len() as u32)
    }
}
