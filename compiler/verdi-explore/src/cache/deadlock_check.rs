use super::view::{IndexedView, WorldView};
use crate::conditions::Conditions;
use rustc_hash::FxHashMap;
use std::sync::Arc;
use verdi_core::PacketStore;
use verdi_machine::{Firing, Firings, IndexedModel, IndexedWorld, PacketOp, Shape};

/// Decides which worlds are dead: nothing is enabled there, or only steps without effect. The remaining
/// firings of bounds are no effect. A firing that a bound holds back might have one, so its world is not
/// dead, unless the model finds it [stuck](IndexedModel::is_stuck).
#[derive(Debug)]
pub(crate) struct DeadlockCheck {
    /// By variables, node and state: whether some firing at the node, which no packet drives, is sure to have
    /// an effect or to be held back.
    acts: FxHashMap<(u32, u32, u32), bool>,
    /// By variables, packet, and whether it is the first of its queue.
    driven: FxHashMap<(u32, u32, bool), Arc<Firings>>,
    /// By firing and the state of its target.
    effect: FxHashMap<(u32, u32), FiringEffect>,
    conditions: Conditions,
}

/// What a firing does, besides using up its counters.
#[derive(Clone, Debug)]
enum FiringEffect {
    /// It has an effect in every world.
    Changes,
    /// At most these operations on packets.
    Packets(Arc<[PacketOp]>),
}

impl DeadlockCheck {
    pub(crate) fn new(shape: &Shape) -> Self {
        let (acts, driven, effect) = Default::default();
        Self { acts, driven, effect, conditions: Conditions::new(shape) }
    }

    pub(crate) fn is_dead(&mut self, model: &dyn IndexedModel, view: &impl WorldView) -> bool {
        self.all_are_idle(model, view) || model.shape().may_get_stuck && model.is_stuck(&view.indexed())
    }

    fn all_are_idle(&mut self, model: &dyn IndexedModel, view: &impl WorldView) -> bool {
        let (vars, nodes) = (view.vars(), model.shape().kinds.len() as u32);
        if (0..nodes).any(|node| self.acts(model, (vars, node, view.state(node)))) {
            return false;
        }
        let world = view.indexed();
        self.packets_are_idle(model, &world)
            && self.are_idle(model, &world, &model.free(vars))
            && (0..nodes).all(|node| {
                let firings = model.anchored(vars, node, world.nodes[node as usize]);
                self.are_idle(model, &world, &firings)
            })
            && !(model.shape().has_world_rules && world_rules_act(model, &world))
    }

    fn acts(&mut self, model: &dyn IndexedModel, at: (u32, u32, u32)) -> bool {
        if let Some(known) = self.acts.get(&at) {
            return *known;
        }
        let (vars, node, state) = at;
        let firings = model.anchored(vars, node, state);
        let effect = |firing: &Firing| match self.effect(model, firing, state) {
            FiringEffect::Changes => true,
            // Another copy of a packet makes another world, except in a set.
            FiringEffect::Packets(ops) => {
                model.shape().packets != PacketStore::Set
                    && !ops.is_empty()
                    && ops.iter().all(|op| matches!(op, PacketOp::Add(_)))
            }
        };
        let mut at_once = firings.firings.iter().filter(|firing| firing.needs.are_none());
        let acts = !firings.faults.is_empty() || at_once.any(effect);
        self.acts.insert(at, acts);
        acts
    }

    fn effect(&mut self, model: &dyn IndexedModel, firing: &Firing, state: u32) -> FiringEffect {
        let effect = || match model.update(firing.id, state) {
            Ok(update) if !update.outputs && update.vars.is_none() && update.state.is_none() => {
                FiringEffect::Packets(update.packets.into())
            }
            _ => FiringEffect::Changes,
        };
        self.effect.entry((firing.id, state)).or_insert_with(effect).clone()
    }

    fn packets_are_idle(&mut self, model: &dyn IndexedModel, world: &IndexedWorld) -> bool {
        let is_queues = model.shape().packets == PacketStore::Fifo;
        let mut queue = 0;
        for (at, packet) in world.packets.iter().enumerate() {
            if is_queues && at > 0 && model.ends(world.packets[at - 1]) != model.ends(*packet) {
                queue = at;
            }
            let key = (world.vars, *packet, !is_queues || at == queue);
            let firings =
                self.driven.entry(key).or_insert_with(|| Arc::new(model.driven(key.0, key.1, key.2)));
            let firings = Arc::clone(firings);
            if !self.are_idle(model, world, &firings) {
                return false;
            }
        }
        true
    }

    /// Whether each of these firings is disabled or without effect, and none is held back.
    fn are_idle(&mut self, model: &dyn IndexedModel, world: &IndexedWorld, firings: &Firings) -> bool {
        let is_idle = |firing: &Firing| {
            match self.conditions.are_met(model, &firing.needs, &IndexedView(world)) {
                Ok(true) => {}
                unmet => return unmet.is_ok(),
            }
            let state = firing.target.map_or(0, |node| world.nodes[node as usize]);
            firing.counters.iter().all(|(_, counter)| world.remaining[*counter as usize] > 0)
                && match self.effect(model, firing, state) {
                    FiringEffect::Changes => false,
                    FiringEffect::Packets(ops) => {
                        ops.is_empty() || packets_after(model, world, &ops) == world.packets
                    }
                }
        };
        firings.faults.is_empty() && firings.firings.iter().all(is_idle)
    }

    /// The approximate size in bytes.
    pub(crate) fn bytes(&self) -> u64 {
        (self.acts.capacity() * 18 + self.driven.capacity() * 128 + self.effect.capacity() * 34) as u64
            + self.conditions.bytes()
    }
}

fn packets_after(model: &dyn IndexedModel, world: &IndexedWorld, ops: &[PacketOp]) -> Vec<u32> {
    let mut packets = world.packets.clone();
    for op in ops {
        op.apply(&mut packets, model.shape().packets, |packet| model.ends(packet));
    }
    packets
}

/// Whether a rule that reads whole worlds has an effect, or is held back.
fn world_rules_act(model: &dyn IndexedModel, world: &IndexedWorld) -> bool {
    let moves = model.world_moves(world);
    let is_same = |after: &IndexedWorld| {
        (&after.nodes, after.vars, &after.packets) == (&world.nodes, world.vars, &world.packets)
    };
    moves.outputs
        || !moves.held_back.is_empty()
        || !moves.faults.is_empty()
        || !moves.moves.iter().all(|(_, after)| after.as_ref().is_ok_and(is_same))
}
