//! Transition systems over ids, for fast searches.
//!
//! An [`IndexedWorld`] consists of small ids: one for the state of each node, one for the network's
//! variables, and so on. An [`IndexedModel`] answers questions about these ids, and each answer depends only
//! on the ids that were passed. A search can therefore cache the answers, and takes most steps without
//! running any function of the program.
//!
//! A firing at a node depends on the network's variables, on its own arguments and on the state of that node.
//! If its handler chooses, it has an [`Outcome`] for each sequence of values. If it ends waits, its [`Update`] lists [`Release`]s, which a
//! [`Mover`] applies to the packets and states that have their tickets.
//!
//! If only the guard of a rule reads more, its firings are listed all the same, each with a [`Guard`] that is asked in each world.
//! Rules whose domains or bodies read more are *world rules*, as are those that let time pass or start all nodes: the model takes their steps
//! for one whole world at a time.
//!
//! A caller with an open operation cannot start another one. Therefore a firing lists the operations that it
//! *waits for*, and the trace of a world determines which operations are open.

mod access;
mod census;
mod classes;
mod codec;
mod dead_packets;
mod env;
mod filters;
mod firings;
mod footprint;
mod inspection;
mod machine;
mod machine_ids;
mod mover;
mod moves;
mod numbers;
mod portable;
mod predicates;
mod promises;
mod renaming;
mod saved;
mod serials;
mod spent;
mod states;
mod table;
mod threads;
mod tickets;
mod traces;
mod views;
mod worlds;

pub use census::Component;
pub use dead_packets::what_sees_dead_packets;
pub use filters::is_plain_filter;
pub use firings::Script;
pub use footprint::{Footprint, NodeRef, StatePart};
pub use inspection::{Inspection, WaitingThread};
pub use machine::IndexedMachine;
pub use mover::Mover;
pub use numbers::{NumberedWait, Numbers, Renumberer};
pub use promises::{Ending, Promise, Promises};
pub use renaming::renamed;
pub use saved::BadSave;
pub use spent::{RuleSet, WorldRuleBounds};
pub use states::States;
pub use threads::{Cause, EagerAnalysis, Quiet, Threads, what_prevents_lazy_steps};
pub use tickets::{Release, Ticket, Tickets};
pub use views::{Renaming, Storage};

use crate::{Choice, Fault, PartPremises, TimeFlow};
use std::ops::Range;
use std::sync::Arc;
use verdi_core::{PacketStore, PropertyId, PropertyKind, RuleId};

/// The static properties of a model: the parts of its worlds, its bounds and its properties.
#[derive(Clone, Debug)]
pub struct Shape {
    /// The kind of each node. Nodes of the same kind share the ids of states.
    pub kinds: Vec<u32>,
    /// How the network stores packets.
    pub packets: PacketStore,
    /// Whether the network has variables. If not, `vars` is 0 in every world.
    pub has_vars: bool,
    /// Whether the history or the states of observers are part of the world. If not, `trace` is 0 in every
    /// world.
    pub has_trace: bool,
    /// Whether updates list client events. Without a history and observers, nothing needs them.
    pub has_events: bool,
    /// The counters of the bounds in the initial world.
    pub counters: Vec<u32>,
    /// The position of the bound of each counter.
    pub counter_bounds: Vec<u32>,
    /// The maximum number of packets in flight after a step.
    pub packets_max: Option<u64>,
    /// The rule that leads to the first worlds, if there are several. Like any first world, they may have more packets.
    pub start: Option<RuleId>,
    /// The maximum length of a run.
    pub depth_max: Option<u64>,
    /// Whether there are world rules.
    pub has_world_rules: bool,
    /// Whether there are others than [`Self::start`], which is enabled only in the initial world.
    pub has_later_world_rules: bool,
    /// Tells which world rules a search need not list.
    pub world_rule_bounds: WorldRuleBounds,
    /// Whether handlers choose. Then a firing has any number of [outcomes](IndexedModel::outcomes).
    pub chooses: bool,
    /// Whether updates may have releases.
    pub has_tickets: bool,
    /// The nodes whose states may hold the tickets of others.
    pub holders: Vec<u32>,
    /// Whether a packet may join its queue elsewhere than at the end; see [`IndexedModel::place_in_queue`].
    pub sorts_queues: bool,
    /// Whether time passes. Then the states of nodes have countdowns.
    pub has_clocks: bool,
    /// Whether a world can be [stuck](IndexedModel::is_stuck).
    pub may_get_stuck: bool,
    /// The rules that send inputs, if handlers can wait. An input may then leave a world stuck.
    pub input_rules: Vec<RuleId>,
    /// Whether handlers choose, waits are released or time passes. Several choices can then keep one [`Promise`].
    pub shares_promises: bool,
    /// The rule in which time passes. A run counts only if that fires again and again.
    pub tick: Option<RuleId>,
    /// The kinds of the properties, by id.
    pub properties: Vec<PropertyKind>,
    /// Everything that is evaluated in worlds: the parts of all properties, grouped by property, then
    /// `constraint`, `observer_reads` and `guards`.
    pub predicates: Vec<Predicate>,
    /// The predicates whose premises are recorded, each with these.
    pub premises: Vec<(u32, PartPremises)>,
    /// The predicate of the check's constraint.
    pub constraint: Option<u32>,
    /// The predicate that stands for everything that observers read of worlds. It exists if observers read
    /// worlds or see the end of steps. Then [`IndexedModel::observe`] computes the trace after a step,
    /// instead of [`IndexedModel::history`]. The predicate itself is never evaluated.
    pub observer_reads: Option<u32>,
    /// The predicates that stand for what each [`Guard`] reads. They are never evaluated themselves.
    pub guards: Range<u32>,
}

impl Shape {
    /// Whether a bound of 0 holds a firing back in every world.
    #[inline]
    pub fn never_allows(&self, firing: &Firing) -> bool {
        firing.counters.iter().any(|(_, counter)| self.counters[*counter as usize] == 0)
    }

    /// Whether any rule reads more of a world than its packet, its node and the network's variables.
    pub fn has_rules_that_read_worlds(&self) -> bool {
        self.has_world_rules || !self.guards.is_empty()
    }
}

/// A Boolean function of worlds, and the parts of a world that it reads.
#[derive(Clone, Debug)]
pub struct Predicate {
    /// The property that it is a part of.
    pub property: Option<PropertyId>,
    /// The nodes whose states it may read, ascending; see [`IndexedModel::projection`].
    pub nodes: Vec<u32>,
    /// Whether it may read the network's variables.
    pub vars: bool,
    /// Whether it may read the packets.
    pub packets: bool,
    /// Whether it may read more of them than their number.
    pub packet_contents: bool,
    /// Whether it may read the history or the state of an observer.
    pub trace: bool,
    /// Whether it may read the counters of the bounds.
    pub counters: bool,
    /// Whether it may fault, apart from limits on work and size.
    pub faults: bool,
}

/// A world as ids.
#[derive(Debug, Default, PartialEq, Eq, Hash)]
pub struct IndexedWorld {
    /// The state of each node.
    pub nodes: Vec<u32>,
    /// The network's variables.
    pub vars: u32,
    /// The history and the states of the observers.
    pub trace: u32,
    /// The counters of the bounds.
    pub remaining: Vec<u32>,
    /// The packets in flight, with all copies. Bag and set: ascending. Queues: sorted by source and
    /// destination, then in order.
    pub packets: Vec<u32>,
}

impl Clone for IndexedWorld {
    fn clone(&self) -> Self {
        Self {
            nodes: self.nodes.clone(),
            vars: self.vars,
            trace: self.trace,
            remaining: self.remaining.clone(),
            packets: self.packets.clone(),
        }
    }

    /// Uses the memory of `self` again, which the derived method would not do.
    fn clone_from(&mut self, other: &Self) {
        self.nodes.clone_from(&other.nodes);
        (self.vars, self.trace) = (other.vars, other.trace);
        self.remaining.clone_from(&other.remaining);
        self.packets.clone_from(&other.packets);
    }
}

/// A firing that is enabled by the network's variables and, if it is anchored, by the state of its node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Firing {
    /// The id of the firing for [`IndexedModel::update`]. Equal choices have equal ids, unless their effect
    /// depends on different variables.
    pub id: u32,
    /// The id of the choice for [`IndexedModel::choice`].
    pub choice: u32,
    /// The node at which an event happens, if any. The effect depends on the state of this node.
    pub target: Option<u32>,
    /// The counters that must not be 0 and are decremented, as pairs: the position of the bound, and that of
    /// the counter.
    pub counters: Vec<(u32, u32)>,
    /// What else a world needs for it to be enabled.
    pub needs: Needs,
}

/// The conditions of a firing that depend on more than its packet, its node and the network's variables.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Needs {
    /// The operations that must not be open, as a bit set; see [`IndexedModel::open`].
    pub waits_for: u64,
    /// What must hold if none of them is.
    pub guard: Option<Guard>,
}

impl Needs {
    /// Whether every world meets them.
    #[inline]
    pub fn are_none(&self) -> bool {
        self.waits_for == 0 && self.guard.is_none()
    }
}

/// The guard of a firing, if it reads the world; see [`IndexedModel::guard_holds`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Guard {
    /// The id of the firing's choice.
    pub choice: u32,
    /// One of [`Shape::guards`].
    pub predicate: u32,
    /// Guards with the same number have the same value in each world: their choices differ only in what they do not read.
    pub instance: u32,
}

/// Enabled firings, and the faults of their domains and guards.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Firings {
    /// The firings, sorted by rule, then in the order of the domains.
    pub firings: Vec<Firing>,
    /// The faults, without repetition.
    pub faults: Vec<(RuleId, Fault)>,
}

/// The effect of a firing on a world, apart from its counters.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Update {
    /// The new variables, if they change.
    pub vars: Option<u32>,
    /// The new state of the target, if it changes.
    pub state: Option<u32>,
    /// The changes of the packets, in order.
    pub packets: Vec<PacketOp>,
    /// The client events for [`IndexedModel::history`], in order; empty unless [`Shape::has_events`].
    pub events: Vec<u32>,
    /// Whether a client receives an output.
    pub outputs: bool,
    /// The waits that end. They do so after the change of the state, and after `before_releases` of the changes of packets.
    pub releases: Vec<Release>,
    /// It is 0 if there are no releases.
    pub before_releases: u32,
}

/// One of the ways in which a firing can happen.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Outcome {
    /// The id of the firing's choice with the values that its handler has chosen.
    pub choice: u32,
    /// The effect, or the fault of the rule or of a handler.
    pub update: Result<Update, Fault>,
}

/// A change of the packets in flight.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum PacketOp {
    /// Adds a copy, usually at the end of its queue. A set that contains the packet does not change.
    Add(u32),
    /// Removes a copy, the first of its queue, if there is one.
    Remove(u32),
}

/// A part of a world.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum WorldPart {
    /// The state of a node of a kind.
    State {
        /// The kind.
        kind: u32,
        /// The id of the state.
        state: u32,
    },
    /// The network's variables.
    Vars(u32),
    /// A packet.
    Packet(u32),
    /// The history and the states of the observers.
    Trace(u32),
}

/// How a part of a world mentions interchangeable nodes. Parts that mention them alike are renamings of each
/// other.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Mentions {
    /// A hash of the part, in which interchangeable nodes have the same name.
    pub rest: u64,
    /// By node: a hash of the places at which it is mentioned; 0 if there are none.
    pub places: Vec<u64>,
    /// The elements of its sets and the entries of its maps that tie several nodes together. `places` does not tell which nodes these are.
    /// Their order has no meaning.
    pub ties: Vec<Mentions>,
}

/// The firings of world rules in a world.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct WorldMoves {
    /// The choices that are enabled and within the bounds, and their successors.
    pub moves: Vec<(u32, Result<IndexedWorld, Fault>)>,
    /// Whether any of them sends an output to a client.
    pub outputs: bool,
    /// The positions of the bounds that hold back an enabled firing, ascending.
    pub held_back: Vec<u32>,
    /// Whether time can pass. Where it [waits](TimeFlow::Waits), this may say [`TimeFlow::MayStop`] instead.
    pub time: TimeFlow,
    /// The faults of domains and guards.
    pub faults: Vec<(RuleId, Fault)>,
}

/// A transition system over ids.
///
/// All answers are functions of their arguments and can be cached without limit. Each sort of id counts up
/// from 0. Ids depend on the order of the calls, so results must not depend on them.
pub trait IndexedModel: Sync {
    /// The static properties of the model.
    fn shape(&self) -> &Shape;

    /// The initial world.
    ///
    /// # Errors
    /// The fault of an initial value or of a start handler.
    fn initial(&self) -> Result<IndexedWorld, Fault>;

    /// The firings at a node that are not driven by a packet.
    fn anchored(&self, vars: u32, node: u32, state: u32) -> Arc<Firings>;

    /// The firings at no node that are not driven by a packet.
    fn free(&self, vars: u32) -> Firings;

    /// Those of [`Self::anchored`], or of [`Self::free`] if `node` is one past the last.
    fn undriven(&self, vars: u32, node: usize, state: u32) -> Arc<Firings> {
        match node == self.shape().kinds.len() {
            true => Arc::new(self.free(vars)),
            false => self.anchored(vars, node as u32, state),
        }
    }

    /// The firings driven by a packet in flight, at any node or none. `head`: whether the packet is the first
    /// of its queue; always true for bags and sets.
    fn driven(&self, vars: u32, packet: u32, head: bool) -> Firings;

    /// The outcomes of a firing if its target has this state, in the order of the chosen values. There are none if its handler has nothing to
    /// choose from: then it is not enabled, and no bound holds it back. The state is ignored if the firing has no target.
    ///
    /// # Errors
    /// There are too many. That is a fault of the rule, like one of its guard.
    fn outcomes(&self, firing: u32, state: u32) -> Result<Vec<Outcome>, Fault>;

    /// The effect of the only outcome of a firing, for a model that does not [choose](Shape::chooses).
    ///
    /// # Errors
    /// The fault of the rule or of a handler.
    fn update(&self, firing: u32, state: u32) -> Result<Update, Fault>;

    /// The same for several firings whose targets have this state. Appends the results with their positions, except for firings that have
    /// no effect at all, or that the model [never allows](Shape::never_allows).
    fn updates(&self, firings: &[Firing], state: u32, found: &mut Vec<(usize, Result<Update, Fault>)>) {
        let allowed = firings.iter().enumerate().filter(|(_, firing)| !self.shape().never_allows(firing));
        let updates = allowed.map(|(at, firing)| (at, self.update(firing.id, state)));
        found.extend(updates.filter(|(_, update)| *update != Ok(Update::default())));
    }

    /// The trace after a client event.
    fn history(&self, trace: u32, event: u32) -> u32;

    /// The trace after a step with these client events. `world` is the world after the step, but has the
    /// trace from before it. The result depends on that trace, on the events, and on the parts of the world
    /// that [`Shape::observer_reads`] reads.
    fn observe(&self, world: &IndexedWorld, events: &[u32]) -> u32;

    /// The open operations after a trace, as a bit set. A firing that waits for one of them is not enabled.
    fn open(&self, trace: u32) -> u64;

    /// The firings of world rules in a world. Their successors may exceed `packets_max`.
    fn world_moves(&self, world: &IndexedWorld) -> WorldMoves {
        self.unspent_moves(world, RuleSet::default())
    }

    /// [`Self::world_moves`], which may omit the bounds that hold back [spent](WorldRuleBounds::spent) rules.
    fn unspent_moves(&self, world: &IndexedWorld, spent: RuleSet) -> WorldMoves;

    /// What becomes of ids when nodes are swapped.
    fn renaming(&self) -> &dyn Renaming;

    /// Its ids as bytes, for checkpoints and other processes.
    fn storage(&self) -> &dyn Storage;

    /// Which parts of worlds have which tickets.
    fn tickets(&self) -> &dyn Tickets;

    /// What ids stand for.
    fn inspection(&self) -> &dyn Inspection;

    /// What fairness is owed to.
    fn promises(&self) -> &dyn Promises;

    /// How many of the packets of a queue stay ahead of a new one.
    fn place_in_queue(&self, queue: &[u32], packet: u32) -> usize;

    /// See [`crate::Model::is_stuck`]. It is slow, so first rule out worlds with obvious progress.
    fn is_stuck(&self, world: &IndexedWorld) -> bool;

    /// See [`crate::Model::may_stand_still`]. It is slow, so ask only where time [may stop](TimeFlow::MayStop).
    fn may_stand_still(&self, world: &IndexedWorld) -> bool;

    /// Whether a choice is one that time waits for in a world.
    fn is_at_limit(&self, world: &IndexedWorld, choice: u32) -> bool;

    /// Whether two states of a node are equal apart from its handlers that wait, and its countdowns.
    fn differ_only_in_waits(&self, node: u32, one: u32, other: u32) -> bool;

    /// The part of a node's state that a predicate reads, as an id. States with equal ids are
    /// indistinguishable for the predicate. For each predicate and kind of node, the ids count up from 0.
    fn projection(&self, predicate: u32, node: u32, state: u32) -> u32;

    /// Evaluates a predicate. Parts of the world that it does not read may have any value.
    ///
    /// # Errors
    /// The fault of the evaluation.
    fn evaluate(&self, predicate: u32, world: &IndexedWorld) -> Result<bool, Fault>;

    /// Evaluates a guard.
    ///
    /// # Errors
    /// The fault of the evaluation.
    fn guard_holds(&self, guard: Guard, world: &IndexedWorld) -> Result<bool, Fault>;

    /// The source and the destination of a packet.
    fn ends(&self, packet: u32) -> (u32, u32);

    /// The choice with an id.
    fn choice(&self, choice: u32) -> Choice;

    /// Whether a choice leads to a first world; see [`Shape::start`].
    fn is_start(&self, choice: u32) -> bool {
        self.shape().start.is_some_and(|start| self.choice(choice).rule == start)
    }

    /// The node of each counter; `None` for a counter that all nodes share. The counters of one bound are
    /// adjacent and sorted by node.
    fn counter_nodes(&self) -> Vec<Option<u32>>;

    /// The approximate memory of the model and its caches in bytes.
    fn bytes(&self) -> u64;
}
