use super::view::{IndexedView, WorldView};
use crate::conditions::Conditions;
use rustc_hash::FxHashMap;
use std::sync::Arc;
use verdi_core::PacketStore;
use verdi_machine::{
    Fault, Firing, Firings, IndexedModel, IndexedWorld, Mover, Outcome, PacketOp, Shape, Update,
};

/// Decides which worlds are dead: nothing is enabled there, or only steps without effect. The remaining
/// firings of bounds are no effect. A firing that a bound holds back might have one, so its world is not
/// dead, unless the model finds it [stuck](IndexedModel::is_stuck).
#[derive(Debug)]
pub(crate) struct DeadlockCheck {
    /// By variables, node and state: the activity that the firings at the node have in every world, apart from those that packets drive.
    at_nodes: FxHashMap<(u32, u32, u32), Activity>,
    /// By variables, packet, and whether it is the first of its queue.
    driven: FxHashMap<(u32, u32, bool), Arc<Firings>>,
    /// By firing and the state of its target. `None` if it has nothing to choose from.
    effects: FxHashMap<(u32, u32), Option<Effect>>,
    conditions: Conditions,
    mover: Mover,
    /// The activity from which on a world is not dead.
    enough: Activity,
}

/// What the steps of a world do.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Activity {
    /// Nothing.
    Idle,
    /// One is held back, or changes what may be no more than a countdown, an age, one more wait, a variable
    /// or the copies of a blocked packet. The world may be stuck.
    Faint,
    /// One faults, or changes more.
    Busy,
}

/// What the outcomes of a firing do, besides using up its counters.
#[derive(Clone, Debug)]
struct Effect {
    /// In every world.
    certain: Activity,
    /// Those whose effects depend on the packets in flight and on the tickets of peers.
    updates: Arc<[Update]>,
    /// Whether there are too many, which is a fault whatever the bounds are.
    are_too_many: bool,
}

impl DeadlockCheck {
    pub(crate) fn new(shape: &Shape) -> Self {
        let (at_nodes, driven, effects, mover) = Default::default();
        let enough = if shape.may_get_stuck { Activity::Busy } else { Activity::Faint };
        Self { at_nodes, driven, effects, conditions: Conditions::new(shape), mover, enough }
    }

    pub(crate) fn is_dead(&mut self, model: &dyn IndexedModel, view: &impl WorldView) -> bool {
        let (vars, nodes) = (view.vars(), model.shape().kinds.len() as u32);
        if (0..nodes).any(|node| self.at_node(model, (vars, node, view.state(node))) >= self.enough) {
            return false;
        }
        let world = view.indexed();
        let activity = self.activity(model, &world);
        activity == Activity::Idle || activity < self.enough && model.is_stuck(&world)
    }

    /// The activity of a world, or one that is enough.
    fn activity(&mut self, model: &dyn IndexedModel, world: &IndexedWorld) -> Activity {
        let mut activity = self.of_packets(model, world);
        for node in 0..=world.nodes.len() {
            if activity >= self.enough {
                return activity;
            }
            let firings = model.undriven(world.vars, node, world.nodes.get(node).copied().unwrap_or(0));
            activity = activity.max(self.of_firings(model, world, &firings));
        }
        match activity < self.enough && model.shape().has_world_rules {
            true => activity.max(of_world_rules(model, world)),
            false => activity,
        }
    }

    fn at_node(&mut self, model: &dyn IndexedModel, at: (u32, u32, u32)) -> Activity {
        if let Some(known) = self.at_nodes.get(&at) {
            return *known;
        }
        let (vars, node, state) = at;
        let firings = model.anchored(vars, node, state);
        let of_firing = |firing: &Firing| {
            let certain = self.effect(model, firing, state).map_or(Activity::Idle, |effect| effect.certain);
            if firing.counters.is_empty() { certain } else { certain.min(Activity::Faint) }
        };
        let at_once = firings.firings.iter().filter(|firing| firing.needs.are_none()).map(of_firing);
        let activity =
            at_once.fold(if firings.faults.is_empty() { Activity::Idle } else { Activity::Busy }, Ord::max);
        self.at_nodes.insert(at, activity);
        activity
    }

    fn effect(&mut self, model: &dyn IndexedModel, firing: &Firing, state: u32) -> Option<Effect> {
        let find = || match model.outcomes(firing.id, state) {
            Ok(outcomes) if only_starts_handler(model, firing, state, &outcomes) => {
                Some(Effect { certain: Activity::Faint, updates: Arc::default(), are_too_many: false })
            }
            Ok(outcomes) if model.shape().has_clocks && changes_field(model, firing, state, &outcomes) => {
                Some(Effect { certain: Activity::Busy, updates: Arc::default(), are_too_many: false })
            }
            Ok(outcomes) => Effect::of(model.shape(), outcomes),
            Err(_) => Some(Effect { certain: Activity::Busy, updates: Arc::default(), are_too_many: true }),
        };
        self.effects.entry((firing.id, state)).or_insert_with(find).clone()
    }

    fn of_packets(&mut self, model: &dyn IndexedModel, world: &IndexedWorld) -> Activity {
        let is_queues = model.shape().packets == PacketStore::Fifo;
        let (mut queue, mut activity) = (0, Activity::Idle);
        for (at, packet) in world.packets.iter().enumerate() {
            if is_queues && at > 0 && model.ends(world.packets[at - 1]) != model.ends(*packet) {
                queue = at;
            }
            let key = (world.vars, *packet, !is_queues || at == queue);
            let firings =
                self.driven.entry(key).or_insert_with(|| Arc::new(model.driven(key.0, key.1, key.2)));
            let firings = Arc::clone(firings);
            activity = activity.max(self.of_firings(model, world, &firings));
            if activity >= self.enough {
                break;
            }
        }
        activity
    }

    fn of_firings(&mut self, model: &dyn IndexedModel, world: &IndexedWorld, firings: &Firings) -> Activity {
        let mut activity = if firings.faults.is_empty() { Activity::Idle } else { Activity::Busy };
        for firing in &firings.firings {
            if activity >= self.enough {
                break;
            }
            activity = activity.max(self.of_firing(model, world, firing));
        }
        activity
    }

    fn of_firing(&mut self, model: &dyn IndexedModel, world: &IndexedWorld, firing: &Firing) -> Activity {
        match self.conditions.are_met(model, &firing.needs, &IndexedView(world)) {
            Ok(true) => {}
            Ok(false) => return Activity::Idle,
            Err(_) => return Activity::Busy,
        }
        let is_held_back = firing.counters.iter().any(|(_, counter)| world.remaining[*counter as usize] == 0);
        if is_held_back && !model.shape().chooses {
            return Activity::Faint;
        }
        let state = firing.target.map_or(0, |node| world.nodes[node as usize]);
        let Some(effect) = self.effect(model, firing, state) else { return Activity::Idle };
        if is_held_back && !effect.are_too_many {
            return Activity::Faint;
        }
        let of_update = |update: &Update| {
            let mut after = world.clone();
            self.mover.apply(model, &mut after, firing.target, update);
            let takes_packet =
                firing.target.is_some() && update.packets.iter().any(|op| matches!(op, PacketOp::Remove(_)));
            difference(model, world, &after, takes_packet)
        };
        match effect.certain >= self.enough {
            true => effect.certain,
            false => effect.updates.iter().map(of_update).fold(effect.certain, Ord::max),
        }
    }

    /// The approximate size in bytes.
    pub(crate) fn bytes(&self) -> u64 {
        (self.at_nodes.capacity() * 18 + self.driven.capacity() * 128 + self.effects.capacity() * 34) as u64
            + self.conditions.bytes()
            + self.mover.bytes()
    }
}

impl Effect {
    fn of(shape: &Shape, outcomes: Vec<Outcome>) -> Option<Self> {
        let certain = outcomes
            .iter()
            .map(|it| it.update.as_ref().map_or(Activity::Busy, |it| certain(shape, it)))
            .max()?;
        let is_open =
            |it: &Update| certain < Activity::Busy && !(it.packets.is_empty() && it.releases.is_empty());
        let updates =
            outcomes.into_iter().filter_map(|outcome| outcome.update.ok()).filter(is_open).collect();
        Some(Self { certain, updates, are_too_many: false })
    }
}

/// Whether a firing is an input that has some effect, but at most starts a handler which then waits.
fn only_starts_handler(model: &dyn IndexedModel, firing: &Firing, state: u32, outcomes: &[Outcome]) -> bool {
    let Some(node) = firing.target.filter(|_| is_input(model, firing.choice)) else { return false };
    let only_starts = |update: &Update| {
        !update.outputs
            && update.vars.is_none()
            && update.state.is_none_or(|after| model.differ_only_in_waits(node, state, after))
    };
    outcomes.iter().all(|it| it.update.as_ref().is_ok_and(only_starts))
        && outcomes.iter().any(|it| it.update != Ok(Update::default()))
}

/// Whether a firing can change more of its node than waits and countdowns.
fn changes_field(model: &dyn IndexedModel, firing: &Firing, state: u32, outcomes: &[Outcome]) -> bool {
    let Some(node) = firing.target else { return false };
    let mut states = outcomes.iter().filter_map(|outcome| outcome.update.as_ref().ok()?.state);
    states.any(|after| !model.differ_only_in_waits(node, state, after))
}

/// Whether a choice is an input of a system whose handlers can wait.
fn is_input(model: &dyn IndexedModel, choice: u32) -> bool {
    let rules = &model.shape().input_rules;
    !rules.is_empty() && rules.contains(&model.choice(choice).rule)
}

/// What an update does in every world.
fn certain(shape: &Shape, update: &Update) -> Activity {
    // Another copy of a packet makes another world, except in a set.
    let adds_copies = shape.packets != PacketStore::Set
        && update.releases.is_empty()
        && !update.packets.is_empty()
        && update.packets.iter().all(|op| matches!(op, PacketOp::Add(_)));
    if update.outputs || update.state.is_some() && !shape.has_clocks {
        Activity::Busy
    } else if update.state.is_some() || update.vars.is_some() || adds_copies {
        Activity::Faint
    } else {
        Activity::Idle
    }
}

/// The activity of a step. A change of the packets is certain progress only if a node has taken one.
fn difference(
    model: &dyn IndexedModel,
    before: &IndexedWorld,
    after: &IndexedWorld,
    takes_packet: bool,
) -> Activity {
    if before.packets != after.packets {
        if takes_packet && !may_differ_only_in_ages(model, before, after) {
            Activity::Busy
        } else {
            Activity::Faint
        }
    } else if (&before.nodes, before.vars) != (&after.nodes, after.vars) {
        Activity::Faint
    } else {
        Activity::Idle
    }
}

/// Whether there are clocks, and two worlds have equally many packets between each pair of nodes.
fn may_differ_only_in_ages(model: &dyn IndexedModel, one: &IndexedWorld, other: &IndexedWorld) -> bool {
    let ends = |world: &IndexedWorld| {
        let mut ends: Vec<(u32, u32)> = world.packets.iter().map(|packet| model.ends(*packet)).collect();
        ends.sort_unstable();
        ends
    };
    model.shape().has_clocks && one.packets.len() == other.packets.len() && ends(one) == ends(other)
}

/// The activity of the rules that read whole worlds.
fn of_world_rules(model: &dyn IndexedModel, world: &IndexedWorld) -> Activity {
    let moves = model.world_moves(world);
    let besides = match moves.outputs || !moves.held_back.is_empty() || !moves.faults.is_empty() {
        true => Activity::Faint,
        false => Activity::Idle,
    };
    let of_move = |(_, after): &(u32, Result<IndexedWorld, Fault>)| match after {
        Ok(after) => difference(model, world, after, false),
        Err(_) => Activity::Busy,
    };
    moves.moves.iter().map(of_move).fold(besides, Ord::max)
}
