//! Takes the steps that a world may take before all its others, and removes its abandoned reads.
//! [`verdi_machine::EagerAnalysis`] has the argument and the conditions.
//!
//! A search does this to each successor before it stores it. A stored world takes all its steps, so none is
//! put off forever. Eager steps commute, so the worlds in which they end do not depend on their order.

mod changes;
mod rules;

pub(crate) use rules::{Claims, EagerRules};

use crate::tuning::{EAGER_BRANCHES_MAX, EAGER_STEPS_MAX};
use crate::vec_map::entry;
use changes::{Nodes, Resting};
use rules::{EagerStep, NodeSteps};
use rustc_hash::FxHashMap;
use std::ops::Range;
use verdi_machine::{IndexedWorld, Mover, Release, Ticket, Update};

/// A world on the way from one stored world to the next.
#[derive(Clone, Debug, Default)]
pub(crate) struct Branch {
    pub(crate) world: IndexedWorld,
    /// What the search calls the steps so far.
    pub(crate) label: u32,
    /// The number of eager steps so far.
    pub(crate) steps: usize,
}

/// An outcome of an eager step that is about to be taken.
pub(crate) struct Taken<'a> {
    pub(crate) choice: u32,
    pub(crate) update: &'a Update,
    /// For each competitor, the positions of its bounds with their counters. One of these is used up.
    pub(crate) competitors: &'a [Vec<(u32, u32)>],
}

/// The nodes that may have eager steps under some variables.
#[derive(Clone, Copy, Debug)]
struct Candidates {
    all: Nodes,
    /// Those that can only reboot.
    halted: Nodes,
}

/// What one worker knows of eager steps, by the parts of worlds that they depend on.
#[derive(Debug, Default)]
pub(crate) struct EagerSteps {
    /// By variables.
    candidates: Vec<Option<Candidates>>,
    /// By variables, node and state: a position in `of_nodes`.
    nodes: FxHashMap<[u32; 3], u32>,
    /// By node and state: the variables and the position of its last entry of `nodes`.
    recent: Vec<Vec<Option<(u32, u32)>>>,
    /// The steps of a node, with the positions of the eager ones in `steps`.
    of_nodes: Vec<(NodeSteps, Range<u32>)>,
    /// By such a position and an answer: a position in `steps`.
    deliveries: FxHashMap<[u32; 2], Option<u32>>,
    steps: Vec<EagerStep>,
    /// By choice.
    crashed: FxHashMap<u32, Option<u32>>,
    /// By packet.
    losable: Vec<Option<bool>>,
    abandoned: Vec<Option<bool>>,
    mover: Mover,
    resting: Resting,
}

impl EagerSteps {
    /// Prepares for the successors of a stored world, which `write` provides. It seldom has an eager step, so
    /// only the nodes at which they differ from it have to be looked at.
    pub(crate) fn begin(&mut self, rules: &EagerRules<'_>, write: impl FnOnce(&mut IndexedWorld)) {
        let mut world = std::mem::take(&mut self.resting.world);
        write(&mut world);
        let all = self.candidates(rules, &world).all;
        let mut blocked = Nodes::NONE;
        self.resting.is_known = self.find_at(rules, &world, &[], all, &mut blocked).is_none();
        self.resting.blocked = blocked;
        self.resting.world = world;
    }

    /// Takes the eager steps of some branches, and adds a branch for each further outcome. Returns `false` if
    /// it has stopped because there are too many.
    ///
    /// A search for fair runs passes the states of the last stored world in `stored`, and others pass none.
    pub(crate) fn follow(
        &mut self,
        rules: &EagerRules<'_>,
        branches: &mut Vec<Branch>,
        stored: &[u32],
        mut on_step: impl FnMut(&mut Branch, Taken<'_>),
    ) -> bool {
        let mut at = 0;
        while at < branches.len() {
            let Some(step) = self.find(rules, &branches[at].world, stored) else {
                branches[at].world.packets.retain(|packet| !self.is_abandoned(rules, *packet));
                at += 1;
                continue;
            };
            let EagerStep { node, outcomes, competitors, .. } = &self.steps[step as usize];
            if branches[at].steps == EAGER_STEPS_MAX || branches.len() + outcomes.len() > EAGER_BRANCHES_MAX {
                return false;
            }

            branches[at].steps += 1;
            for (position, (choice, update)) in outcomes.iter().enumerate().rev() {
                let branch =
                    if position == 0 { &mut branches[at] } else { branches.push_mut(branches[at].clone()) };
                on_step(branch, Taken { choice: *choice, update, competitors });
                self.mover.apply(rules.model, &mut branch.world, Some(*node), update);
            }
        }
        true
    }

    /// The requests that a choice may lose because it is a crash, as they are afterwards. `packets` are those
    /// before it.
    pub(crate) fn losable_by(&mut self, rules: &EagerRules<'_>, choice: u32, packets: &[u32]) -> Vec<u32> {
        let mut losable = Vec::new();
        let Some(node) = *self.crashed.entry(choice).or_insert_with(|| rules.analysis.crashed_by(choice))
        else {
            return losable;
        };

        for &packet in packets {
            let known = entry(&mut self.losable, packet as usize);
            if *known.get_or_insert_with(|| rules.analysis.is_losable(packet))
                && self.mover.ends(rules.model, packet).0 == node
            {
                losable.push(packet);
            }
        }
        self.mover.release_packets(rules.model, &[Release::all_of(node)], &mut losable, 0);
        losable.retain(|packet| !self.is_abandoned(rules, *packet));
        losable
    }

    fn is_abandoned(&mut self, rules: &EagerRules<'_>, packet: u32) -> bool {
        let known = entry(&mut self.abandoned, packet as usize);
        *known.get_or_insert_with(|| rules.removes_reads && rules.analysis.is_abandoned_read(packet))
    }

    /// The position of an eager step of a world.
    fn find(&mut self, rules: &EagerRules<'_>, world: &IndexedWorld, stored: &[u32]) -> Option<u32> {
        // A reboot restores the variables, so that the other nodes need not be looked at under those of a
        // crash.
        let Candidates { all, halted } = self.candidates(rules, world);
        let blocked = &mut Nodes::default();
        let found = self.find_at(rules, world, stored, halted, blocked).or_else(|| {
            let changed = self.resting.changed_in(rules.model, &mut self.mover, world);
            self.find_at(rules, world, stored, changed.among(all), blocked)
        });
        debug_assert!(found.is_some() || self.find_at(rules, world, stored, all, blocked).is_none());
        found
    }

    #[inline]
    fn candidates(&mut self, rules: &EagerRules<'_>, world: &IndexedWorld) -> Candidates {
        *entry(&mut self.candidates, world.vars as usize).get_or_insert_with(|| {
            let nodes = 0..world.nodes.len() as u32;
            let is_halted = |node: &u32| rules.analysis.is_halted(world.vars, *node);
            let all =
                nodes.clone().filter(|node| rules.analysis.may_have_quiet_steps(*node) || is_halted(node));
            Candidates { all: Nodes::of(all), halted: Nodes::of(nodes.filter(is_halted)) }
        })
    }

    /// The position of an eager step at one of some nodes. Those at which it meets a step that is not eager
    /// in this world are added to `blocked`.
    #[inline(always)]
    fn find_at(
        &mut self,
        rules: &EagerRules<'_>,
        world: &IndexedWorld,
        stored: &[u32],
        nodes: Nodes,
        blocked: &mut Nodes,
    ) -> Option<u32> {
        if nodes == Nodes::NONE {
            return None;
        }

        for &packet in &world.packets {
            let Some(ticket) = self.mover.ticket(rules.model, packet) else { continue };
            if nodes.contains(ticket.asker)
                && self.mover.ends(rules.model, packet).1 == ticket.asker
                && let Some(step) = self.delivery(rules, world, packet, ticket)
            {
                if self.is_eager(rules, step, world, stored, true) {
                    return Some(step);
                }
                blocked.insert_if(true, ticket.asker);
            }
        }

        for node in nodes.below(world.nodes.len() as u32) {
            let own = self.steps_of(rules, world, node) as usize;
            for step in self.of_nodes[own].1.clone() {
                if self.is_eager(rules, step, world, stored, false) {
                    return Some(step);
                }
                blocked.insert_if(true, node);
            }
        }
        None
    }

    /// Whether a step meets the conditions that depend on the whole world.
    fn is_eager(
        &mut self,
        rules: &EagerRules<'_>,
        step: u32,
        world: &IndexedWorld,
        stored: &[u32],
        takes_answer: bool,
    ) -> bool {
        let step = &self.steps[step as usize];
        let is_spent = |counter: &u32| world.remaining[*counter as usize] == 0;
        let is_alone = step.rivals.iter().all(|counters| counters.iter().any(is_spent))
            && step.competitors.iter().all(|counters| counters.iter().any(|(_, it)| is_spent(it)));
        // A timer that stops and starts again between two stored worlds would seem to be enabled throughout.
        let has_moved =
            stored.get(step.node as usize).is_some_and(|it| *it != world.nodes[step.node as usize]);
        if !is_alone || step.arms_timer && has_moved {
            return false;
        }

        // Another packet with the ticket, or a node that works on the call, could lead to another answer.
        let Some(id) = step.ticket else { return true };
        let is_same = |ticket: &Ticket| ticket.asker == step.node && ticket.id == id;
        let mut others = 0;
        for &packet in &world.packets {
            others += usize::from(self.mover.ticket(rules.model, packet).as_ref().is_some_and(is_same));
        }
        for &holder in &rules.model.shape().holders {
            let held = self.mover.held(rules.model, holder, world.nodes[holder as usize]);
            others += held.iter().filter(|ticket| is_same(ticket)).count();
        }
        others == usize::from(takes_answer)
    }

    fn delivery(
        &mut self,
        rules: &EagerRules<'_>,
        world: &IndexedWorld,
        answer: u32,
        ticket: Ticket,
    ) -> Option<u32> {
        let own = self.steps_of(rules, world, ticket.asker);
        *self.deliveries.entry([own, answer]).or_insert_with(|| {
            let step =
                rules.delivery(world, (answer, ticket.id), ticket.asker, &self.of_nodes[own as usize].0)?;
            self.steps.push(step);
            Some(self.steps.len() as u32 - 1)
        })
    }

    /// The position in `of_nodes` of the steps of a node.
    #[inline(always)]
    fn steps_of(&mut self, rules: &EagerRules<'_>, world: &IndexedWorld, node: u32) -> u32 {
        let state = world.nodes[node as usize];
        match self.recent.get(node as usize).and_then(|by_state| *by_state.get(state as usize)?) {
            Some((vars, position)) if vars == world.vars => position,
            _ => self.look_up_steps(rules, world, node),
        }
    }

    #[inline(never)]
    fn look_up_steps(&mut self, rules: &EagerRules<'_>, world: &IndexedWorld, node: u32) -> u32 {
        let state = world.nodes[node as usize];
        let key = [world.vars, node, state];
        let position = *self.nodes.entry(key).or_insert_with(|| {
            let mut own = rules.steps_of(world, node).unwrap_or_default();
            let first = self.steps.len() as u32;
            self.steps.append(&mut own.eager);
            self.of_nodes.push((own, first..self.steps.len() as u32));
            self.of_nodes.len() as u32 - 1
        });
        *entry(entry(&mut self.recent, node as usize), state as usize) = Some((world.vars, position));
        position
    }

    /// The approximate size in bytes.
    pub(crate) fn bytes(&self) -> u64 {
        let entries = self.of_nodes.len() + self.steps.len();
        let recent: usize = self.recent.iter().map(|by_state| size_of_val(by_state.as_slice())).sum();
        (ENTRY_BYTES * entries + 20 * self.deliveries.capacity() + recent) as u64 + self.mover.bytes()
    }
}

/// The typical size of a step, or of those of a node, with its lists.
const ENTRY_BYTES: usize = 250;
