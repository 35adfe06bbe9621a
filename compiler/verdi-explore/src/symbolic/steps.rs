//! The steps from a set of worlds with one control state.

use super::Unsupported;
use super::controls::{NODES, PACKETS, TRACE, VARS};
use super::diagram::{Bags, Diagram};
use crate::vec_map::entry;
use indexmap::IndexSet;
use rustc_hash::{FxBuildHasher, FxHashMap};
use verdi_machine::{Firing, Firings, IndexedModel, PacketOp, Shape};

/// A firing in a state of its target.
#[derive(Debug)]
pub(super) struct Step {
    pub(super) choice: u32,
    /// The position of its [`Move`].
    pub(super) control_move: u32,
    /// The packet that drives it. It is taken out of flight, and is among those that are `added` if it stays.
    pub(super) driver: Option<u32>,
    /// Ascending.
    pub(super) added: Box<[u32]>,
}

/// What a step does to a control state. Many steps do the same, such as all that lose a packet.
#[derive(Debug, PartialEq, Eq, Hash)]
pub(super) struct Move {
    /// See [`Firing`].
    counters: Vec<(u32, u32)>,
    waits_for: u64,
    /// Whether the step faults, or removes a packet that need not be in flight.
    is_unsupported: bool,
    /// The node whose state changes, and its new state.
    state: Option<(u32, u32)>,
    vars: Option<u32>,
    events: Vec<u32>,
    /// How many more packets are in flight afterwards.
    growth: i32,
}

/// What happens if a step is tried in a control state.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Attempt {
    /// An operation is open that it waits for.
    Disabled,
    HeldBack,
    Enabled,
}

impl Step {
    fn new(
        model: &dyn IndexedModel,
        moves: &mut Moves,
        firing: &Firing,
        state: u32,
        driver: Option<u32>,
    ) -> Self {
        let update = model.update(firing.id, state);
        let (mut is_unsupported, update) = (update.is_err(), update.unwrap_or_default());
        let mut added = Vec::from_iter(driver);
        for op in update.packets {
            match op {
                PacketOp::Add(packet) => added.push(packet),
                PacketOp::Remove(packet) => match added.iter().position(|it| *it == packet) {
                    Some(at) => drop(added.swap_remove(at)),
                    None => is_unsupported = true,
                },
            }
        }
        added.sort_unstable();
        let (control_move, _) = moves.insert_full(Move {
            counters: firing.counters.clone(),
            waits_for: firing.needs.waits_for,
            is_unsupported,
            state: firing.target.zip(update.state),
            vars: update.vars,
            events: update.events,
            growth: added.len() as i32 - i32::from(driver.is_some()),
        });
        Self { choice: firing.choice, control_move: control_move as u32, driver, added: added.into() }
    }
}

impl Move {
    /// The bounds that hold it back.
    pub(super) fn exhausted(&self, shape: &Shape, control: &[u32]) -> impl Iterator<Item = u32> {
        let remaining = &control[NODES + shape.kinds.len()..];
        let counters = self.counters.iter();
        counters.filter(|(_, counter)| remaining[*counter as usize] == 0).map(|(bound, _)| *bound)
    }

    #[inline]
    pub(super) fn attempt(&self, model: &dyn IndexedModel, shape: &Shape, control: &[u32]) -> Attempt {
        if self.waits_for != 0 && self.waits_for & model.open(control[TRACE]) != 0 {
            Attempt::Disabled
        } else if self.exhausted(shape, control).next().is_some() {
            Attempt::HeldBack
        } else {
            Attempt::Enabled
        }
    }

    /// Passes the words to `change` that are others after this step, which is enabled. `is_counted`: whether control states have the number of
    /// packets.
    #[inline]
    pub(super) fn apply(
        &self,
        model: &dyn IndexedModel,
        shape: &Shape,
        is_counted: bool,
        control: &[u32],
        mut change: impl FnMut(usize, u32),
    ) -> Result<(), Unsupported> {
        if self.is_unsupported {
            return Err(Unsupported);
        }
        if let Some((node, state)) = self.state {
            change(NODES + node as usize, state);
        }
        change(VARS, self.vars.unwrap_or(control[VARS]));
        for (_, counter) in &self.counters {
            let at = NODES + shape.kinds.len() + *counter as usize;
            change(at, control[at] - 1);
        }
        if !self.events.is_empty() {
            change(
                TRACE,
                self.events.iter().fold(control[TRACE], |trace, event| model.history(trace, *event)),
            );
        }
        if is_counted {
            change(PACKETS, control[PACKETS].wrapping_add_signed(self.growth));
        }
        Ok(())
    }
}

/// The first and the end of some positions.
type Span = (u32, u32);

type Moves = IndexSet<Move, FxBuildHasher>;

/// The steps that are known.
#[derive(Debug, Default)]
pub(super) struct Steps {
    pub(super) all: Vec<Step>,
    pub(super) moves: Moves,
    /// The positions in `all` of those that no packet drives, by variables, node (one past the last for no node) and state.
    undriven: Vec<Vec<Vec<Option<Span>>>>,
    /// The firings that packets drive: all of each, and apart from that its id and target, which are read much more often.
    firings: Vec<Firing>,
    targets: Vec<(u32, Option<u32>)>,
    /// Their positions, by variables and packet.
    by_packet: Vec<Vec<Option<Span>>>,
    /// The positions of their steps, by firing and state.
    driven: FxHashMap<(u32, u32), u32>,
    /// For each packet in some bags, those that have it, each with one copy less.
    taken: FxHashMap<Bags, Box<[(u32, Bags)]>>,
    taken_len: usize,
}

impl Steps {
    /// Lists the steps from some worlds: the position of each, and the bags in which it can happen, without its driver.
    pub(super) fn list(
        &mut self,
        model: &dyn IndexedModel,
        diagram: &mut Diagram,
        (control, bags): (&[u32], Bags),
        found: &mut Vec<(u32, Bags)>,
    ) -> Result<(), Unsupported> {
        found.clear();
        let vars = control[VARS];
        let states = control[NODES..][..model.shape().kinds.len()].iter().chain(&[0]);
        let by_node = entry(&mut self.undriven, vars as usize);
        for (node, &state) in states.enumerate() {
            let (from, to) = match entry(entry(by_node, node), state as usize) {
                Some(known) => *known,
                new => {
                    let from = self.all.len() as u32;
                    let firings = model.undriven(vars, node, state);
                    let firings = without_faults(&firings)?;
                    self.all.extend(
                        firings.iter().map(|firing| Step::new(model, &mut self.moves, firing, state, None)),
                    );
                    *new.insert((from, self.all.len() as u32))
                }
            };
            found.extend((from..to).map(|step| (step, bags)));
        }
        let taken = self.taken.entry(bags).or_insert_with(|| {
            let packets = diagram.packets(bags);
            self.taken_len += packets.len();
            packets.into_iter().map(|packet| (packet, diagram.take(bags, packet))).collect()
        });
        let by_packet = entry(&mut self.by_packet, vars as usize);
        for &(packet, rest) in &**taken {
            let (from, to) = *match entry(by_packet, packet as usize) {
                Some(known) => known,
                new => {
                    let from = self.firings.len();
                    self.firings.extend_from_slice(without_faults(&model.driven(vars, packet, true))?);
                    self.targets.extend(self.firings[from..].iter().map(|firing| (firing.id, firing.target)));
                    new.insert((from as u32, self.firings.len() as u32))
                }
            };
            for at in from as usize..to as usize {
                let (firing, target) = self.targets[at];
                let state = target.map_or(0, |node| control[NODES + node as usize]);
                let step = self.driven.entry((firing, state)).or_insert_with(|| {
                    self.all.push(Step::new(model, &mut self.moves, &self.firings[at], state, Some(packet)));
                    self.all.len() as u32 - 1
                });
                found.push((*step, rest));
            }
        }
        Ok(())
    }

    /// The approximate size in bytes.
    pub(super) fn bytes(&self) -> u64 {
        let spans: usize = self.undriven.iter().flatten().chain(&self.by_packet).map(Vec::capacity).sum();
        let entries = self.driven.capacity() + self.taken.capacity();
        (self.all.capacity() * (size_of::<Step>() + 16)
            + self.moves.capacity() * (size_of::<Move>() + 32)
            + self.firings.capacity() * 80
            + spans * 12
            + entries * 24
            + self.taken_len * 8) as u64
    }
}

fn without_faults(firings: &Firings) -> Result<&[Firing], Unsupported> {
    if firings.faults.is_empty() { Ok(&firings.firings) } else { Err(Unsupported) }
}
