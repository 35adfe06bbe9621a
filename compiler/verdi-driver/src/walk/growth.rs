//! What makes a search large: the parts of the world that take many values, and the rules that lead to new worlds.

use super::Walkable;
use crate::check::advice::size::describe_field;
use rustc_hash::{FxHashMap, FxHashSet};
use serde_json::{Value as Json, json};
use std::collections::{BTreeMap, VecDeque};
use std::hash::Hash;
use verdi_core::{ColdSort, HIDDEN, Value};
use verdi_machine::{Fired, Model, World};

/// The most worlds that are visited. More would hardly change the order of the causes.
const WORLDS_MAX: usize = 3000;

/// Visits the first worlds of a check. For each part of the world it counts the values, and for each rule how often it
/// fired and led to a new world.
pub fn growth(model: &Walkable) -> Json {
    let machine = &model.machine;
    let program = machine.program();
    let Ok(first) = machine.initial() else { return json!({ "worlds": 0, "parts": [], "rules": [] }) };
    let mut visited: FxHashSet<_> = std::iter::once(machine.key(&first)).collect();
    let mut queue: VecDeque<World> = std::iter::once(first).collect();
    let mut parts: FxHashMap<String, FxHashSet<u64>> = FxHashMap::default();
    let mut rules = vec![(0_u64, 0_u64); program.network.rules.len()];
    let mut worlds = 0;
    while let Some(world) = queue.pop_front().filter(|_| worlds < WORLDS_MAX) {
        worlds += 1;
        for (part, value) in parts_of(model, &world) {
            parts.entry(part).or_default().insert(value);
        }
        for choice in machine.choices(&world).enabled {
            let rule = &mut rules[choice.rule.as_u32() as usize];
            rule.0 += 1;
            if let Fired::World(after) = machine.fire(&world, &choice)
                && visited.insert(machine.key(&after))
            {
                rule.1 += 1;
                queue.push_back(after);
            }
        }
    }
    let mut parts: Vec<(String, usize)> =
        parts.into_iter().map(|(part, values)| (part, values.len())).collect();
    parts.cold_sort_by(|a, b| (b.1, &a.0).cmp(&(a.1, &b.0)));
    let names = program.network.rules.values().map(|rule| rule.name.trim_start_matches(HIDDEN));
    let mut rules: Vec<(&str, (u64, u64))> = names.zip(rules).filter(|(_, (fired, _))| *fired > 0).collect();
    rules.cold_sort_by(|a, b| (b.1.1, a.0).cmp(&(a.1.1, b.0)));
    json!({
        "worlds": worlds,
        "complete": queue.is_empty(),
        "parts": parts.iter().map(|(part, values)| json!({ "part": part, "values": values })).collect::<Vec<_>>(),
        "rules": rules
            .iter()
            .map(|(rule, (fired, new))| json!({ "rule": rule, "fired": fired, "new": new }))
            .collect::<Vec<_>>(),
    })
}

/// The parts of a world with hashes of their values. Nodes of a kind are taken together.
fn parts_of(model: &Walkable, world: &World) -> Vec<(String, u64)> {
    let program = model.machine.program();
    let name = |kind: &str, field: &verdi_core::Field| describe_field(kind, field).replace('`', "");
    let mut found = vec![("packets in flight".to_owned(), hash(&world.packets()))];
    for (id, node) in &program.nodes {
        let kind = &program.kinds[node.kind];
        let state = world.node(id.as_u32());
        // Several fields that the compiler has added may be one part.
        let mut values: BTreeMap<String, Vec<&Value>> = BTreeMap::new();
        for (id, field) in &kind.fields {
            values.entry(name(&kind.name, field)).or_default().push(state.field(id));
        }
        found.extend(values.into_iter().map(|(part, values)| (part, hash(&values))));
        if !kind.timers.is_empty() {
            found.push((format!("the armed timers of {}", kind.name), hash(&state.armed())));
        }
    }
    let vars = program.network.vars.iter().filter(|(id, _)| !program.is_start_flag(*id));
    found.extend(vars.map(|(id, var)| (var.name.to_string(), hash(world.var(id)))));
    found
}

fn hash(value: &impl Hash) -> u64 {
    use std::hash::Hasher;
    let mut hasher = rustc_hash::FxHasher::default();
    value.hash(&mut hasher);
    hasher.finish()
}
