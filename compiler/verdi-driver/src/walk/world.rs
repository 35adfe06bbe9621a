//! The parts of a world, as JSON.

use indexmap::IndexMap;
use serde_json::{Value as Json, json};
use verdi_core::{Durability, Program, Value, show};
use verdi_machine::World;

/// The parts of a world. Fields say whether they are as in the first one.
pub(super) fn world_json(program: &Program, world: &World, first: &World) -> Json {
    let nodes = program.nodes.iter().map(|(id, node)| {
        let kind = &program.kinds[node.kind];
        let (state, begun) = (world.node(id.as_u32()), first.node(id.as_u32()));
        let fields = kind.fields.iter().filter_map(|(id, field)| {
            let durability = match field.durability {
                Durability::Volatile => "volatile",
                Durability::Durable => "durable",
                Durability::Ghost => "ghost",
            };
            let value = show(program, field.ty, state.field(id));
            let is_first = state.field(id) == begun.field(id);
            Some(json!({ "name": verdi_core::shown_field(&field.name)?, "value": value, "durability": durability, "first": is_first }))
        });
        let timers = state.armed().iter().map(|timer| program.timers[*timer as usize].name.as_str());
        json!({
            "name": node.name.as_str(),
            "fields": fields.collect::<Vec<_>>(),
            "timers": timers.collect::<Vec<_>>(),
        })
    });
    let vars =
        program.network.vars.iter().filter(|(_, var)| !verdi_core::is_hidden(&var.name)).map(
            |(id, var)| json!({ "name": var.name.as_str(), "value": show(program, var.ty, world.var(id)) }),
        );
    json!({
        "nodes": nodes.collect::<Vec<_>>(),
        "network": vars.collect::<Vec<_>>(),
        "packets": packets(program, world),
    })
}

/// The packets in flight, each with its number of copies.
fn packets(program: &Program, world: &World) -> Vec<Json> {
    let mut found: IndexMap<&Value, u64> = IndexMap::new();
    let all = world.packets();
    for packet in all.iter() {
        *found.entry(packet).or_default() += 1;
    }
    let shown = found.into_iter().filter_map(|(packet, copies)| {
        let [src, dst, body, ..] = packet.fields() else { return None };
        Some(json!({
            "src": program.node_name(src.as_node()),
            "dst": program.node_name(dst.as_node()),
            "body": show(program, program.special.message, body),
            "copies": copies,
        }))
    });
    shown.collect()
}
