//! What partial-order reduction needs to know of a program: which steps are independent, and which are invisible.
//!
//! Two steps at different nodes lead to the same world in either order, so a search need only take one order. The
//! theorem is that of ample sets (Clarke, Grumberg and Peled, "Model Checking", 1999, chapter 10; its second condition
//! is that of the persistent sets of Godefroid, 1996). In every world that it expands, the search takes either all
//! steps or a set of them, `ample(w)`, such that
//!
//! * **C0**: the set is not empty;
//! * **C1**: on any run from the world, a step that depends on one in the set comes after one in the set;
//! * **C2**: every step in the set is *invisible*: it changes the truth of no property;
//! * **C3**: no step is postponed for ever: every cycle of the reduced graph has a world in which all steps are taken.
//!   A breadth-first search satisfies this if at least one step of the set leads to a world that it has not visited
//!   before (Bošnački and Holzmann, "Improving Spin's partial-order reduction for breadth-first search", 2005).
//!
//! Then every invariant that is violated in some reachable world is violated in one that the search visits. The same
//! holds for worlds to be reached, for deadlocks and for faults of steps. The number of worlds and the length of the
//! shortest run are not preserved.
//!
//! The candidates are the sets of *all steps at one node `n`*, if there are any: every firing whose event happens at
//! `n`, and every firing that moves a packet to `n`. A step at a node reads and writes the state of that node only, and
//! adds packets. Adding packets commutes in a bag, in a set from which nothing is removed, and in queues, each of which
//! has one sender. So two conditions imply C1:
//!
//! * *Nothing that can still happen at other nodes reaches `n`*: no event that is pending there sends a message to `n`,
//!   directly or through the events that follow from it ([`Independence::reaches`]). Pending are packets in flight to
//!   other nodes, the inputs that other nodes may be given, and the timers that are armed there. If a rule is
//!   `guarded`, whatever it could do at any node is pending too, because its guard may come to allow it. If a rule
//!   crashes or reboots nodes, that is pending at every node.
//! * No rule that can still fire at `n` is *entangled* ([`Independence::entangled`]) with a rule that can still fire
//!   elsewhere, be it through the network's variables or through a bound that counts all nodes together. A bounded rule
//!   that has used up its bound cannot fire.
//!
//! C2 holds if both [`HandlerEffects::invisible`], for the handler, and [`RuleEffects::invisible`], for the rule
//! itself, are true. If there is any obstacle ([`Independence::obstacles`]), no step may be left out.
//!
//! A search may know more about single steps. If a property cannot distinguish the node's states before and after a
//! step, the step satisfies C2, as nothing else changes that node before. C3 holds if every step that is taken alone
//! uses something up.
//!
//! All of this also applies to the steps at several nodes together, if nothing that can still happen at the other nodes
//! reaches one of them.

mod effects;
mod events;
mod handler;
mod reached;
mod rules;
mod visible;

pub use effects::{EventKind, HandlerEffects, NodeSet};
pub use rules::{ActionAtNode, RuleEffects};
pub use visible::VisibleState;

use super::Reason;
use super::facts::facts;
use crate::*;
use cranelift_entity::PrimaryMap;
use events::Events;
use std::collections::{BTreeMap, BTreeSet};

/// What partial-order reduction needs to know of a program.
#[derive(Clone, Debug)]
pub struct Independence {
    /// The reasons why any reduction would be unsound.
    pub obstacles: Vec<Reason>,
    /// What the properties can see.
    pub visible: VisibleState,
    /// The effects of each event that can happen at a node of a kind. An event without an entry cannot happen.
    pub effects: BTreeMap<(KindId, EventKind), HandlerEffects>,
    /// What each rule does besides causing an event.
    pub rules: PrimaryMap<RuleId, RuleEffects>,
    /// The kind of each node.
    kinds: Vec<KindId>,
    /// For each timer, whether it is an `every` timer.
    every: Vec<bool>,
}

/// An event that can still happen at a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct PendingEvent {
    /// The node.
    pub node: u32,
    /// The event.
    pub event: EventKind,
    /// The node that sent the message, if the event is one.
    pub sender: Option<u32>,
}

impl Independence {
    /// Whether an event that is pending at another node may send a message to `target`, directly or through the events
    /// that follow from it.
    pub fn reaches(&self, pending: impl IntoIterator<Item = PendingEvent>, target: u32) -> bool {
        let mut todo: Vec<PendingEvent> =
            pending.into_iter().filter(|pending| pending.node != target).collect();
        let mut known: BTreeSet<PendingEvent> = todo.iter().copied().collect();
        while let Some(pending) = todo.pop() {
            let next = self.follows(pending);
            if next.iter().any(|next| matches!(next.event, EventKind::Message(..)) && next.node == target) {
                return true;
            }
            todo.extend(next.into_iter().filter(|next| known.insert(*next)));
        }
        false
    }

    /// The events that may become pending when an event happens.
    fn follows(&self, pending: PendingEvent) -> Vec<PendingEvent> {
        let kind = self.kinds[pending.node as usize];
        let Some(effects) = self.effects.get(&(kind, pending.event)) else { return Vec::new() };
        let mut next = Vec::new();
        for (tag, receivers) in &effects.sends {
            let kinds = self.kinds.iter().enumerate().filter(|(_, kind)| receivers.kinds.contains(kind));
            let mut nodes: Vec<u32> = kinds.map(|(node, _)| node as u32).collect();
            nodes.extend(receivers.itself.then_some(pending.node));
            nodes.extend(pending.sender.filter(|_| receivers.sender));
            let event = EventKind::Message(*tag, kind);
            next.extend(nodes.into_iter().map(|node| PendingEvent {
                node,
                event,
                sender: Some(pending.node),
            }));
        }
        let here = |event| PendingEvent { node: pending.node, event, sender: None };
        next.extend(effects.starts.iter().map(|timer| here(EventKind::Timeout(*timer))));
        next.extend((pending.event == EventKind::Crash).then_some(here(EventKind::Reboot)));
        next
    }

    /// Whether firings of two rules at different nodes may depend on each other. The two may be the same rule.
    pub fn entangled(&self, a: RuleId, b: RuleId) -> bool {
        let (one, other) = (&self.rules[a], &self.rules[b]);
        let meets = |writes: &BTreeSet<VarId>, rule: &RuleEffects| {
            writes.iter().any(|var| rule.reads.contains(var) || rule.writes.contains(var))
        };
        meets(&one.writes, other) || meets(&other.writes, one) || (a == b && one.shares_bound)
    }

    /// The kinds of nodes that may send messages to nodes of a kind.
    pub fn senders(&self, kind: KindId) -> BTreeSet<KindId> {
        let events = self.effects.keys().filter(|(to, _)| *to == kind);
        events
            .filter_map(|(_, event)| if let EventKind::Message(_, from) = event { Some(*from) } else { None })
            .collect()
    }

    /// Whether no property can see an event at a node of a kind.
    fn invisible(&self, kind: KindId, event: EventKind, effects: &HandlerEffects) -> bool {
        let visible = &self.visible;
        let fields = effects.writes.iter().any(|field| visible.fields.contains(&(kind, *field)));
        let disarms = matches!(event, EventKind::Timeout(timer) if !self.every[timer as usize]);
        let timers = disarms || effects.stops || !effects.starts.is_empty();
        let history = effects.outputs || matches!(event, EventKind::Input(_));
        let packets = !effects.sends.is_empty() || matches!(event, EventKind::Message(..));
        !(visible.steps
            || fields
            || visible.timers && timers
            || visible.trace && history
            || visible.packets && packets)
    }
}

/// Finds what partial-order reduction needs to know of a verified program.
pub fn independence(program: &Program) -> Independence {
    let facts = facts(program);
    let visible = VisibleState::new(program, &facts);
    let rules = program.network.rules.keys().map(|rule| rules::effects(program, &facts, &visible, rule));
    let mut found = Independence {
        obstacles: visible::obstacles(program, &facts),
        rules: rules.collect(),
        effects: BTreeMap::new(),
        kinds: program.nodes.values().map(|node| node.kind).collect(),
        every: program.timers.iter().map(|timer| timer.every).collect(),
        visible,
    };
    for ((kind, event), mut effects) in Events::new(program).find() {
        effects.invisible = found.invisible(kind, event, &effects);
        found.effects.insert((kind, event), effects);
    }
    found.obstacles.extend(rules::obstacles(program, &found.rules));
    found
}
