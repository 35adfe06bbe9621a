//! The parts of a world, as JSON.

use crate::trace::Names;
use indexmap::IndexMap;
use serde_json::{Value as Json, json};
use verdi_core::{Durability, Program, Value, show};
use verdi_machine::World;

/// The parts of a world. Fields say whether they are as in the first one. A field has its `value` in full, and is
/// `shown` with the names of threads and handles if that differs.
pub(super) fn world_json(program: &Program, world: &World, first: &World, names: Option<&Names<'_>>) -> Json {
    let nodes = program.nodes.iter().map(|(node_id, node)| {
        let (kind, at) = (&program.kinds[node.kind], node_id.as_u32());
        let (state, begun) = (world.node(at), first.node(at));
        let fields = kind.fields.iter().filter_map(|(id, field)| {
            let name = field.shown_name().map(str::to_owned).or_else(|| names?.revealed(field))?;
            let durability = match field.durability {
                Durability::Volatile => "volatile",
                Durability::Durable => "durable",
                Durability::Ghost => "ghost",
            };
            let value = show(program, field.ty, state.field(id));
            let is_first = state.field(id) == begun.field(id);
            let mut json =
                json!({ "name": name, "value": value, "durability": durability, "first": is_first });
            if field.shown_name().is_none() {
                json["is_internal"] = true.into();
            }
            if let Some(shown) =
                names.map(|it| it.field(at, field, state.field(id))).filter(|it| *it != value)
            {
                json["shown"] = shown.into();
            }
            Some(json)
        });
        let timers = state.armed().iter().map(|timer| program.timers[*timer as usize].name.as_str());
        json!({
            "name": node.name.as_str(),
            "fields": fields.collect::<Vec<_>>(),
            "timers": timers.collect::<Vec<_>>(),
        })
    });
    let vars =
        program.network.vars.iter().filter(|(id, _)| !program.is_start_flag(*id)).map(
            |(id, var)| json!({ "name": var.name.as_str(), "value": show(program, var.ty, world.var(id)) }),
        );
    json!({
        "nodes": nodes.collect::<Vec<_>>(),
        "network": vars.collect::<Vec<_>>(),
        "packets": packets(program, world, names),
    })
}

/// The packets in flight, each with its number of copies.
fn packets(program: &Program, world: &World, names: Option<&Names<'_>>) -> Vec<Json> {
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
            "body": names.map_or_else(|| show(program, program.special.message, body), |it| it.message(body)),
            "copies": copies,
        }))
    });
    shown.collect()
}
