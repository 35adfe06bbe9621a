//! Runs, worlds and values in Apalache's Informal Trace Format (ADR 015).

use super::Trace;
use super::values::is_labelled;
use serde_json::{Map, Value as Json, json};
use verdi_core::{Ctor, Data, DataStyle, FieldRole, PacketStore, Program, Ty, TyId, Value, is_hidden};
use verdi_machine::World;

/// A run in the Informal Trace Format (Apalache's ADR 015). Each state has a variable `step` that describes the step
/// before it. If the network has a variable of that name, it is called `step taken`.
pub fn trace_itf(trace: &Trace, description: &str) -> Json {
    let (back, trace) = (trace.back, trace.in_full());
    let step_var = if trace.vars.iter().any(|var| var == "step") { "step taken" } else { "step" };
    let mut vars: Vec<Json> = vec![step_var.into()];
    vars.extend(trace.vars.iter().map(|var| Json::from(var.as_str())));
    let states: Vec<Json> = trace
        .states
        .iter()
        .zip(&trace.steps)
        .enumerate()
        .map(|(index, (state, step))| {
            let mut value = json!({ "#meta": { "index": index }, step_var: trace.headline(step) });
            for var in &trace.vars {
                value[var] = state[var].clone();
            }
            value
        })
        .collect();
    let mut itf = json!({
        "#meta": {
            "format": "ITF",
            "format-description": "https://apalache.informal.systems/docs/adr/015adr-trace.html",
            "description": description,
        },
        "vars": vars,
        "states": states,
    });
    if let Some(back) = back {
        itf["loop"] = back.into();
    }
    itf
}

/// The names of the variables of a world.
pub(super) fn variables(program: &Program) -> Vec<String> {
    let kinds = program.kinds.values().map(|kind| kind.name.to_string());
    let declared = program.network.vars.iter().filter(|(id, _)| !program.is_start_flag(*id));
    let network = declared.map(|(_, var)| var.name.to_string());
    kinds.chain([packets_var(program).to_owned()]).chain(network).collect()
}

/// The variable for the packets. No name in a program has a space.
fn packets_var(program: &Program) -> &'static str {
    if program.network.vars.values().any(|var| var.name == "packets") {
        "packets in flight"
    } else {
        "packets"
    }
}

/// A world in the Informal Trace Format. Its variables are the node kinds (a record, or a map from nodes to records),
/// the packets, and the variables of the network.
pub(super) fn world(program: &Program, world: &World) -> Json {
    let mut out = Map::new();
    for kind in program.kinds.values() {
        let node = |node: u32| {
            let state = world.node(node);
            let mut fields: Map<String, Json> = kind
                .fields
                .iter()
                .filter_map(|(id, field)| {
                    let mut value = value_to_itf(program, field.ty, state.field(id));
                    if field.role == FieldRole::Waits {
                        value = value["#map"].as_array()?.iter().map(|entry| entry[1].clone()).collect();
                    }
                    Some((field.shown_name()?.to_owned(), value))
                })
                .collect();
            if !kind.timers.is_empty() {
                let armed: Vec<&str> =
                    state.armed().iter().map(|timer| program.timers[*timer as usize].name.as_str()).collect();
                fields.insert("armed timers".into(), json!({ "#set": armed }));
            }
            Json::from(fields)
        };
        let value = match kind.nodes.as_slice() {
            [only] if kind.single => node(only.as_u32()),
            all => {
                let entries: Vec<Json> =
                    all.iter().map(|id| json!([program.node_name(id.as_u32()), node(id.as_u32())])).collect();
                json!({ "#map": entries })
            }
        };
        out.insert(kind.name.to_string(), value);
    }
    let packets: Vec<Json> =
        world.packets().iter().map(|packet| value_to_itf(program, program.special.packet, packet)).collect();
    let is_set = program.network.packets == PacketStore::Set;
    out.insert(packets_var(program).into(), if is_set { json!({ "#set": packets }) } else { packets.into() });
    for (id, var) in program.network.vars.iter().filter(|(id, _)| !program.is_start_flag(*id)) {
        out.insert(var.name.to_string(), value_to_itf(program, var.ty, world.var(id)));
    }
    out.into()
}

/// A value in the Informal Trace Format.
pub fn value_to_itf(program: &Program, ty: TyId, value: &Value) -> Json {
    let many = |ty: TyId, items: &[Value]| -> Json {
        items.iter().map(|item| value_to_itf(program, ty, item)).collect()
    };
    match (program.types.get(ty), value) {
        (_, Value::Bool(b)) => (*b).into(),
        (_, Value::Int(n)) => json!({ "#bigint": n.to_string() }),
        (_, Value::Str(text)) => (**text).into(),
        (_, Value::Node(node)) => program.node_name(*node).into(),
        (_, Value::Caller(caller)) => json!({ "#bigint": caller.to_string() }),
        (Ty::List(ty), Value::List(items)) => many(*ty, items),
        (Ty::Set(ty), Value::Set(items)) => json!({ "#set": many(*ty, items) }),
        (Ty::Map(key, ty), Value::Map(entries)) => {
            let entries: Vec<Json> = entries
                .iter()
                .map(|(k, v)| json!([value_to_itf(program, *key, k), value_to_itf(program, *ty, v)]))
                .collect();
            json!({ "#map": entries })
        }
        (Ty::Data(id), Value::Data(tag, fields)) => {
            let data = program.types.data(*id);
            match data.ctors.get(*tag as usize) {
                Some(ctor) => ctor_to_itf(program, data, ctor, fields),
                None => Json::Null,
            }
        }
        _ => Json::Null,
    }
}

fn ctor_to_itf(program: &Program, data: &Data, ctor: &Ctor, fields: &[Value]) -> Json {
    if matches!(data.style, DataStyle::Time | DataStyle::Duration) {
        return value_to_itf(program, program.special.int, &fields[0]);
    }
    let parts: Vec<_> = ctor.fields.iter().zip(fields).filter(|((label, _), _)| !is_hidden(label)).collect();
    let encoded =
        parts.iter().map(|((label, ty), field)| (label.to_string(), value_to_itf(program, *ty, field)));
    if data.style == DataStyle::Tuple {
        return json!({ "#tup": encoded.map(|(_, field)| field).collect::<Vec<_>>() });
    }
    let inner: Json = if parts.is_empty() || !is_labelled(ctor) {
        let mut inner: Vec<Json> = encoded.map(|(_, field)| field).collect();
        if inner.len() == 1 { inner.swap_remove(0) } else { json!({ "#tup": inner }) }
    } else {
        encoded.collect::<Map<_, _>>().into()
    };
    let is_record = data.ctors.len() == 1 && data.name.starts_with(ctor.name.as_str()) && !fields.is_empty();
    if is_record { inner } else { json!({ "tag": ctor.shown_name(), "value": inner }) }
}
