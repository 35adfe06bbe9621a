//! Whether a world is a deadlock: runs without inputs change only countdowns and ages, the link, and
//! packets that are never delivered.
//!
//! Where a handler waits, an input is no change if it is ignored or only starts handlers that end up blocked,
//! even if a bound holds it back. The judge does not know for how long a search remembers instants, so it has
//! a sufficient condition and a necessary one.

use super::family::{Room, Rule, System};
use super::steps::{Fate, Step};
use super::world::{Node, Stream, World};
use std::collections::HashSet;

/// How many inputs the judge looks ahead. A search may rely on one being enough.
const INPUTS_AHEAD: usize = 2;

/// How many worlds the judge searches for a change.
const WORLDS_AHEAD: usize = 500;

/// Whether a search must report a world: nothing changes even if all timers are due, nothing ages, and each
/// handler that an input starts is blocked at once.
pub(super) fn must_be_deadlock(system: &System, world: &World) -> bool {
    Question { system }.is_frozen(world, INPUTS_AHEAD)
}

/// Whether a search may report a world: no run shows progress, if instants are ignored.
pub(super) fn may_be_deadlock(system: &System, world: &World) -> bool {
    let question = Question { system };
    let before = Timeless::of(world);
    let changes_nothing = |from: &World, step: &Step| match step.fate {
        Fate::HeldBack => step.rule == Rule::Link || question.only_loses_or_copies(step.rule),
        Fate::Possible | Fate::Outside => question.is_idle(from, step),
    };
    let only_adds_waits = |step: &Step| {
        let after = Timeless::of(&step.after);
        after.nodes == before.nodes && after.waits.len() > before.waits.len()
    };
    let is_in_vain = |input: &Step| {
        if world.waits.is_empty() {
            return changes_nothing(world, input);
        }
        let is_harmless = |_: &World, step: &Step| step.fate != Fate::Possible || only_adds_waits(step);
        Timeless::of(&input.after) == before
            || (only_adds_waits(input) && question.all_steps_ahead(&input.after, &is_harmless))
    };

    question.all_steps_ahead(world, &changes_nothing)
        && world.steps(system).iter().filter(|step| step.rule == Rule::Input).all(is_in_vain)
}

/// A world without its instants, countdowns, numbers and bounds.
#[derive(PartialEq)]
struct Timeless {
    nodes: Vec<Node>,
    packets: Vec<Stream>,
    /// The node, handler and place of each wait.
    waits: Vec<[usize; 3]>,
    is_cut: bool,
}

impl Timeless {
    fn of(world: &World) -> Self {
        let nodes = world.nodes.iter().map(|node| Node {
            kept: 0,
            timers: node.timers.iter().map(|due| due.and(Some(0))).collect(),
            ..*node
        });
        let mut packets: Vec<Stream> = world.packets.iter().map(|packet| packet.stream).collect();
        packets.sort_unstable();
        let mut waits: Vec<[usize; 3]> =
            world.waits.iter().map(|it| [it.frame.node, it.frame.handler, it.frame.place]).collect();
        waits.sort_unstable();
        Self { nodes: nodes.collect(), packets, waits, is_cut: world.is_cut }
    }
}

struct Question<'a> {
    system: &'a System,
}

impl Question<'_> {
    /// Whether all steps of the runs without inputs are harmless, as far as the judge looks. With `late`,
    /// these runs include the inputs that only restart timers.
    fn all_steps_ahead(&self, first: &World, is_harmless: &dyn Fn(&World, &Step) -> bool) -> bool {
        let mut seen = HashSet::new();
        let mut stack = vec![first.clone()];
        while let Some(world) = stack.pop() {
            for mut step in world.steps(self.system) {
                let is_idle = self.is_idle(&world, &step);
                let may_reorder_timers =
                    is_idle && step.fate == Fate::Possible && self.system.late().is_some();
                if step.rule == Rule::Input && !may_reorder_timers {
                    continue;
                }
                if !is_harmless(&world, &step) {
                    return false;
                }
                if is_idle {
                    step.after.used.clone_from(&world.used);
                }
                let after = step.after.normalized(self.system);
                if step.fate == Fate::Possible && seen.len() < WORLDS_AHEAD && seen.insert(after.clone()) {
                    stack.push(after);
                }
            }
        }
        true
    }

    /// Whether a step changes only time, or is a background step.
    fn is_idle(&self, world: &World, step: &Step) -> bool {
        let [before, after] = [world, &step.after].map(Timeless::of);
        let network = &self.system.network;
        let are_packets_independent = !network.is_fifo && !matches!(network.room, Room::Guard(_));
        let is_background = match step.rule {
            Rule::Link => true,
            Rule::Drop | Rule::Duplicate | Rule::Timeout | Rule::Resume => are_packets_independent,
            Rule::Input | Rule::Deliver | Rule::Crash | Rule::Reboot | Rule::Tick => false,
        };
        before == after || is_background && before.nodes == after.nodes && before.waits == after.waits
    }

    /// Whether nothing changes in a world, nor after so many inputs that only start handlers.
    fn is_frozen(&self, world: &World, inputs: usize) -> bool {
        let world = self.with_timers_due(world);
        world.steps(self.system).iter().all(|step| self.is_no_change(&world, step, inputs))
            && (self.system.clocks.is_none() || self.is_same(&world, &world.after_tick(self.system)))
    }

    fn is_no_change(&self, world: &World, step: &Step, inputs: usize) -> bool {
        match (step.rule, step.fate) {
            // The timers that are due may hold time, so `is_frozen` tries the tick itself.
            (Rule::Tick, _) => true,
            (Rule::Input, _) if !world.waits.is_empty() => {
                self.is_same(world, &step.after)
                    || (self.only_starts_handler(world, step)
                        && (inputs == 0 || self.is_frozen(&step.after, inputs - 1)))
            }
            (rule, Fate::HeldBack) => self.only_loses_or_copies(rule),
            (_, Fate::Outside) => false,
            (_, Fate::Possible) => self.is_same(world, &step.after),
        }
    }

    /// Losing or copying a request that is not taken helps only what is queued behind it.
    fn only_loses_or_copies(&self, rule: Rule) -> bool {
        matches!(rule, Rule::Drop | Rule::Duplicate) && !self.system.network.is_fifo
    }

    fn only_starts_handler(&self, world: &World, input: &Step) -> bool {
        let waits_before_it_sends = input.after.waits.iter().any(|wait| wait.number == world.next);
        let counts_packets = matches!(self.system.network.room, Room::Guard(_));
        self.with_timers_due(&input.after).nodes == world.nodes
            && waits_before_it_sends
            && input.fate != Fate::Outside
            && (!counts_packets || input.after.packets.len() <= world.packets.len())
    }

    /// Whether `after` differs from a world whose timers are due only in countdowns and in the bounds.
    fn is_same(&self, world: &World, after: &World) -> bool {
        let after = World { used: world.used.clone(), ..self.with_timers_due(after) };
        after == *world
    }

    fn with_timers_due(&self, world: &World) -> World {
        let due = world.now - self.system.late().unwrap_or(0);
        let mut world = world.clone();
        for timer in world.nodes.iter_mut().flat_map(|node| node.timers.iter_mut().flatten()) {
            *timer = due;
        }
        world.normalized(self.system)
    }
}
