//! Deadlocks in which inputs only start more blocked handlers, as the book defines them.

use std::cell::RefCell;
use std::collections::BTreeSet;

use verdi_core::{CtorRole, FieldRole, FuncId, Program, Rule, Ty};
use verdi_machine::{Engine, Footprint};

use super::{World, is_unchanged, successors};

/// An input counts as progress if the runs after it have more worlds than this.
const WORLDS_AHEAD_MAX: usize = 20_000;

/// Whether a thread waits, only inputs change the world, and each of them starts a blocked handler.
pub(super) fn waits_in_vain(engine: &dyn Engine, world: &World) -> bool {
    let is_in_vain = |is_input: bool, after: &World| {
        is_input && (is_unchanged(world, after) || is_blocked(engine, world, after))
    };
    !places(engine.program(), world).is_empty()
        && is_still(engine, world)
        && successors(engine, world, &is_in_vain).1
}

/// Whether only inputs change a world.
fn is_still(engine: &dyn Engine, world: &World) -> bool {
    successors(engine, world, &|is_input, _| is_input).1
}

/// Whether all runs after an input only add threads to `before`, and one of them comes to a standstill.
fn is_blocked(engine: &dyn Engine, before: &World, after_input: &World) -> bool {
    let program = engine.program();
    let mut visited = BTreeSet::new();
    let mut pending = vec![after_input.clone()];

    while let Some(world) = pending.pop() {
        if !visited.insert(world.clone()) {
            continue;
        }
        if visited.len() > WORLDS_AHEAD_MAX || !only_adds_threads(program, before, &world) {
            return false;
        }

        let pending = RefCell::new(&mut pending);
        let follow = |is_input: bool, after: &World| {
            if !is_input {
                pending.borrow_mut().push(after.clone());
            }
            is_input || !overfills_network(program, &world, after)
        };
        if !successors(engine, &world, &follow).1 {
            return false;
        }
    }

    visited.iter().any(|world| is_still(engine, world))
}

/// Whether a step adds packets beyond `bound packets`, or could add them forever.
fn overfills_network(program: &Program, before: &World, after: &World) -> bool {
    let can_repeat = after.nodes == before.nodes && after.remaining == before.remaining;
    let exceeds_bound = program.packets_max.is_some_and(|most| after.packets.len() as u64 > most);
    after.packets.len() > before.packets.len() && (can_repeat || exceeds_bound)
}

fn only_adds_threads(program: &Program, before: &World, after: &World) -> bool {
    let threads = |world: &World| {
        places(program, world).into_iter().filter(|role| !matches!(role, CtorRole::PlaceInCall(_))).count()
    };
    let may_enable_rule = after.packets.len() > before.packets.len()
        && program.network.rules.values().any(|rule| reads_other_packets(program, rule));
    threads(after) > threads(before)
        && declared(program, after) == declared(program, before)
        && !may_enable_rule
}

/// Whether a rule reads packets other than the one that it binds.
fn reads_other_packets(program: &Program, rule: &Rule) -> bool {
    let reads = |func: FuncId| Footprint::of(program, func).reads_packets;
    let domains = Vec::from_iter(rule.binders.iter().map(|binder| binder.domain).filter(|func| reads(*func)));
    let is_computed = |domain: &FuncId| program.functions[*domain].sole_value().is_none();
    reads(rule.body) || rule.guard.is_some_and(reads) || domains.len() > 1 || domains.iter().any(is_computed)
}

/// For each thread, the role of the place at which it waits.
fn places<'a>(program: &'a Program, world: &World) -> Vec<&'a CtorRole> {
    let mut roles = Vec::new();
    for (node, (values, _)) in program.nodes.values().zip(&world.nodes) {
        let fields = program.kinds[node.kind].fields.values().zip(values);
        for (field, waits) in fields.filter(|(field, _)| field.role == FieldRole::Waits) {
            let Ty::Map(_, wait_ty) = *program.types.get(field.ty) else { panic!("waits are a map") };
            let (_, data) = program.types.as_data(wait_ty).expect("a wait is a constructor");
            roles.extend(waits.as_map().iter().map(|(_, wait)| &data.ctors[wait.tag() as usize].role));
        }
    }
    roles
}

/// A world without its packets, its bounds, and all that belongs to waits.
fn declared(program: &Program, world: &World) -> World {
    let nodes = program.nodes.values().zip(world.nodes.clone()).map(|(node, (fields, mut timers))| {
        let fields = program.kinds[node.kind].fields.values().zip(fields);
        let fields = fields
            .filter(|(it, _)| !matches!(it.role, FieldRole::Waits | FieldRole::Replies | FieldRole::Tickets));
        timers.retain(|timer| !program.timers[*timer as usize].ends_waits());
        (fields.map(|(_, value)| value).collect(), timers)
    });
    let (packets, remaining, trace, watch) = Default::default();
    World { nodes: nodes.collect(), vars: world.vars.clone(), packets, remaining, trace, watch }
}
