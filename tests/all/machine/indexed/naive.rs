//! A naive enumeration of successors with an indexed model.

use std::collections::BTreeSet;
use verdi_core::{PacketStore, RuleId};
use verdi_machine::{
    Choice, Fault, Firing, Firings, IndexedModel, IndexedWorld, Mover, Outcome, Shape, Update, WorldMoves,
};

/// The enabled firings of a world.
#[derive(Debug, Default, PartialEq)]
pub(crate) struct Successors {
    /// The choices within the bounds, and their successors; `None` if the bound on packets forbids the
    /// successor.
    pub(crate) moves: Vec<(Choice, Option<Result<IndexedWorld, Fault>>)>,
    pub(crate) held_back: BTreeSet<u32>,
    pub(crate) faults: Vec<(RuleId, Fault)>,
}

impl Successors {
    /// Sorts everything, because an indexed model does not determine the order.
    pub(crate) fn sorted(mut self) -> Self {
        self.moves.sort_by(|(a, _), (b, _)| a.cmp(b));
        self.faults.sort_by_key(|(rule, fault)| (*rule, fault.span, format!("{fault:?}")));
        self.faults.dedup();
        self
    }
}

pub(crate) fn successors(indexed: &impl IndexedModel, world: &IndexedWorld) -> Successors {
    let mut found = Successors::default();
    let mut groups = vec![indexed.free(world.vars)];
    for (node, state) in world.nodes.iter().enumerate() {
        groups.push(Firings::clone(&indexed.anchored(world.vars, node as u32, *state)));
    }
    for packet in world.packets.iter().collect::<BTreeSet<_>>() {
        let ends = indexed.ends(*packet);
        let fifo = indexed.shape().packets == PacketStore::Fifo;
        let first = world.packets.iter().find(|other| indexed.ends(**other) == ends);
        groups.push(indexed.driven(world.vars, *packet, !fifo || first == Some(packet)));
    }
    for Firings { firings, faults } in groups {
        found.faults.extend(faults);
        for firing in firings {
            fire(indexed, world, &firing, &mut found);
        }
    }
    if indexed.shape().has_world_rules {
        add_moves(indexed, indexed.world_moves(world), &mut found);
    }
    found
}

fn add_moves(indexed: &impl IndexedModel, moves: WorldMoves, found: &mut Successors) {
    found.held_back.extend(moves.held_back);
    found.faults.extend(moves.faults);
    for (choice, after) in moves.moves {
        found
            .moves
            .push((indexed.choice(choice), after.map(|after| within(indexed.shape(), after)).transpose()));
    }
}

fn fire(indexed: &impl IndexedModel, world: &IndexedWorld, firing: &Firing, found: &mut Successors) {
    if firing.needs.waits_for & indexed.open(world.trace) != 0 {
        return;
    }
    match firing.needs.guard.map_or(Ok(true), |guard| indexed.guard_holds(guard, world)) {
        Ok(true) => {}
        Ok(false) => return,
        Err(fault) => return found.faults.push((indexed.choice(firing.choice).rule, fault)),
    }
    let state = firing.target.map_or(u32::MAX, |node| world.nodes[node as usize]);
    let outcomes = match indexed.outcomes(firing.id, state) {
        Ok(outcomes) if outcomes.is_empty() => return,
        Ok(outcomes) => outcomes,
        Err(fault) => return found.faults.push((indexed.choice(firing.choice).rule, fault)),
    };
    let exhausted = firing.counters.iter().filter(|(_, counter)| world.remaining[*counter as usize] == 0);
    let exhausted: Vec<u32> = exhausted.map(|(bound, _)| *bound).collect();
    if !exhausted.is_empty() {
        found.held_back.extend(exhausted);
        return;
    }
    for Outcome { choice, update } in outcomes {
        let after = update.map(|update| apply(indexed, world, firing, update));
        found
            .moves
            .push((indexed.choice(choice), after.map(|after| within(indexed.shape(), after)).transpose()));
    }
}

fn within(shape: &Shape, world: IndexedWorld) -> Option<IndexedWorld> {
    shape.packets_max.is_none_or(|max| world.packets.len() as u64 <= max).then_some(world)
}

fn apply(indexed: &impl IndexedModel, world: &IndexedWorld, firing: &Firing, update: Update) -> IndexedWorld {
    let mut after = world.clone();
    for (_, counter) in &firing.counters {
        after.remaining[*counter as usize] = after.remaining[*counter as usize].saturating_sub(1);
    }
    if let (Some(node), Some(state)) = (firing.target, update.state) {
        assert_ne!(state, world.nodes[node as usize], "a state that does not change is none");
    }
    Mover::default().apply(indexed, &mut after, firing.target, &update);
    after.trace = match indexed.shape().observer_reads {
        Some(_) => indexed.observe(&after, &update.events),
        None => update.events.into_iter().fold(world.trace, |trace, event| indexed.history(trace, event)),
    };
    after
}
