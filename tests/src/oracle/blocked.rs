//! Deadlocks in which the network stays busy, or inputs only start more blocked handlers, as the book defines
//! them.

use std::cell::RefCell;
use std::collections::BTreeSet;

use verdi_core::{
    CtorRole, Fairness, FieldRole, Fire, FuncId, PacketStore, Program, Rule, RuleAction, RuleId, StmtKind,
    Ty, Value,
};
use verdi_machine::{Engine, Footprint};

use super::{World, is_unchanged, successors};

/// The runs ahead of a world count as progress if they have more worlds than this.
const WORLDS_AHEAD_MAX: usize = 20_000;

/// Whether only background steps and inputs change the world, and each input starts a blocked handler.
pub(super) fn is_stuck(engine: &dyn Engine, world: &World) -> bool {
    let program = engine.program();
    let has_threads = !places(program, world).is_empty();
    let takes_no_input = |world: &World| {
        let is_in_vain = |rule: RuleId, after: &World| {
            !is_input(program, rule)
                || is_unchanged(world, after)
                || has_threads && is_blocked(engine, world, after)
        };
        successors(engine, world, &is_in_vain).1
    };
    looks_ahead(program)
        && worlds_ahead(engine, world, &|_, _| false).is_some_and(|ahead| ahead.iter().all(takes_no_input))
}

/// Whether a program can have a deadlock in which some step changes the world or is held back.
pub(super) fn looks_ahead(program: &Program) -> bool {
    let holds_back_packets = |(id, rule): (RuleId, &Rule)| {
        rule.guard.is_some() && program.fires(id, |fire| matches!(fire, Fire::Deliver(_)))
    };
    program.chooses()
        || program.waits()
        || program.network.rules.iter().any(|it| holds_back_packets(it) || only_has_variables(program, it.0))
        || program.bounds.iter().any(|bound| bound.limit == 0 && is_fault(program, bound.rule))
}

/// Whether a bound of 0 rules out the firing of a fault.
pub(super) fn is_left_out(program: &Program, rule: RuleId, args: &[Value]) -> bool {
    let mut bounds = program.bounds.iter().filter(|bound| bound.rule == rule && bound.limit == 0);
    is_fault(program, rule) && bounds.any(|bound| bound.only.as_ref().is_none_or(|only| only.contains(args)))
}

/// Whether the steps of a rule are tried beyond its bounds.
pub(super) fn ignores_bounds(program: &Program, world: &World, rule: RuleId) -> bool {
    only_has_variables(program, rule) || is_input(program, rule) && !places(program, world).is_empty()
}

fn is_input(program: &Program, rule: RuleId) -> bool {
    program.fires(rule, |fire| matches!(fire, Fire::Input { .. }))
}

fn is_fault(program: &Program, rule: RuleId) -> bool {
    program.network.rules[rule].fairness == Fairness::None && !is_input(program, rule)
}

fn actions(program: &Program, rule: RuleId) -> Vec<&RuleAction> {
    let mut actions = Vec::new();
    for stmt in program.functions[program.network.rules[rule].body].body.walk() {
        if let StmtKind::Rule(action) = &stmt.kind {
            actions.push(action);
        }
    }
    actions
}

fn has_event(program: &Program, rule: RuleId) -> bool {
    program.start == Some(rule) || program.fires(rule, |_| true)
}

/// Whether a rule writes variables, and has no event.
fn only_has_variables(program: &Program, rule: RuleId) -> bool {
    !has_event(program, rule)
        && actions(program, rule).iter().any(|it| matches!(it, RuleAction::StoreVar(..)))
}

/// The world after a background step, without its losses and copies. `None` for another step.
fn after_background(program: &Program, before: &World, rule: RuleId, after: &World) -> Option<World> {
    let only_times_out = program.start != Some(rule)
        && actions(program, rule).iter().all(|it| matches!(it, RuleAction::Fire(Fire::Timeout { .. })));
    let are_independent = program.network.packets != PacketStore::Fifo
        && !program.network.rules.values().any(|rule| reads_other_packets(program, rule));
    if has_event(program, rule) && !only_times_out
        || after.nodes != before.nodes
        || after.packets != before.packets && !are_independent
    {
        return None;
    }

    let has_new_packet = after.packets.iter().any(|packet| !before.packets.contains(packet));
    let packets = if has_new_packet { &after.packets } else { &before.packets };
    Some(World { packets: packets.clone(), vars: after.vars.clone(), ..before.clone() })
}

/// The worlds of the runs without inputs. `None` unless each of their steps changes nothing, is harmless, or
/// is a background step.
fn worlds_ahead(
    engine: &dyn Engine,
    first: &World,
    is_harmless: &dyn Fn(&World, &World) -> bool,
) -> Option<BTreeSet<World>> {
    let program = engine.program();
    let mut visited = BTreeSet::new();
    let pending = RefCell::new(vec![first.clone()]);

    loop {
        let Some(world) = pending.borrow_mut().pop() else { return Some(visited) };
        if !visited.insert(world.clone()) {
            continue;
        }
        let follow = |rule: RuleId, after: &World| {
            if is_input(program, rule) {
                return true;
            }
            let next = match is_harmless(&world, after) {
                true => Some(after.clone()),
                false => after_background(program, &world, rule, after),
            };
            let goes_on = next.is_some();
            pending.borrow_mut().extend(next);
            goes_on
        };
        if visited.len() > WORLDS_AHEAD_MAX || !successors(engine, &world, &follow).1 {
            return None;
        }
    }
}

/// Whether all runs after an input only add threads to `before`, and one of them comes to a standstill.
fn is_blocked(engine: &dyn Engine, before: &World, after_input: &World) -> bool {
    let program = engine.program();
    if after_input.vars != before.vars || !only_adds_threads(program, before, after_input) {
        return false;
    }

    let is_harmless = |world: &World, after: &World| {
        world.vars == after.vars
            && only_adds_threads(program, before, after)
            && !overfills_network(program, world, after)
    };
    let is_still = |world: &World| worlds_ahead(engine, world, &|_, _| false).is_some();
    worlds_ahead(engine, after_input, &is_harmless).is_some_and(|ahead| ahead.iter().any(is_still))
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

/// A world without its packets, its variables, its bounds, and all that belongs to waits.
fn declared(program: &Program, world: &World) -> World {
    let nodes = program.nodes.values().zip(world.nodes.clone()).map(|(node, (fields, mut timers))| {
        let fields = program.kinds[node.kind].fields.values().zip(fields);
        let fields = fields
            .filter(|(it, _)| !matches!(it.role, FieldRole::Waits | FieldRole::Replies | FieldRole::Tickets));
        timers.retain(|timer| !program.timers[*timer as usize].ends_waits());
        (fields.map(|(_, value)| value).collect(), timers)
    });
    let (vars, packets, remaining, trace, watch) = Default::default();
    World { nodes: nodes.collect(), vars, packets, remaining, trace, watch }
}
