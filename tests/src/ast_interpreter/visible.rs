//! What the language defines of a world with waits or clocks. Two implementations may keep different things for them, and so have
//! different numbers of worlds, but they must reach the same visible states in the same numbers of steps.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use smol_str::SmolStr;
use verdi_core::{FieldRole, Micros, Program, Ty, TyId};
use verdi_interp::Interp;
use verdi_machine::{Fired, Machine, Model};
use verdi_values::Value as CoreValue;

use super::value::Value;
use super::world::World;

/// The visible part of a world.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Visible {
    /// The declared fields of each node, the number of its handlers that wait, and its clock.
    nodes: Vec<(BTreeMap<SmolStr, CoreValue>, usize, i64)>,
    /// The source and destination of each packet, sorted.
    packets: Vec<(u32, u32)>,
}

/// The length of a shortest run to each visible state.
pub(super) type Distances = BTreeMap<Visible, usize>;

impl World {
    pub(super) fn visible(&self) -> Visible {
        let nodes = self.nodes.iter().map(|node| {
            let fields = node.layers.iter().flatten().map(|(name, value)| (name.clone(), in_core(value)));
            (fields.filter(is_compared).collect(), node.waits.len(), node.clock)
        });
        Visible { nodes: nodes.collect(), packets: ends(self.packets.iter().map(in_core)) }
    }
}

/// An internal field that is empty, false, zero or a first variant such as `None` counts as absent, because
/// the compiler removes unused ones.
fn is_compared((name, value): &(SmolStr, CoreValue)) -> bool {
    let is_empty = match value {
        CoreValue::Set(items) => items.is_empty(),
        CoreValue::Map(pairs) => pairs.is_empty(),
        CoreValue::Bool(is_set) => !is_set,
        CoreValue::Int(number) => *number == 0,
        CoreValue::Data(tag, fields) => *tag == 0 && fields.is_empty(),
        _ => false,
    };
    !(is_empty && name.starts_with('_'))
}

fn ends(packets: impl Iterator<Item = CoreValue>) -> Vec<(u32, u32)> {
    let mut ends: Vec<_> = packets.map(|it| (it.fields()[0].as_node(), it.fields()[1].as_node())).collect();
    ends.sort_unstable();
    ends
}

fn in_core(value: &Value) -> CoreValue {
    match value {
        Value::Bool(truth) => CoreValue::Bool(*truth),
        Value::Int(int) => CoreValue::Int(*int),
        Value::Str(text) => CoreValue::text(text),
        Value::Node(node) => CoreValue::Node(*node as u32),
        Value::Caller(caller) => CoreValue::Caller(*caller as u32),
        Value::Tuple(parts) => CoreValue::tuple(parts.iter().map(in_core).collect()),
        Value::List(items) => CoreValue::list(items.iter().map(in_core).collect()),
        Value::Set(items) => CoreValue::set(items.iter().map(in_core).collect()),
        Value::Map(pairs) => CoreValue::map(pairs.iter().map(|(k, v)| (in_core(k), in_core(v))).collect()),
        Value::Data(data) => {
            CoreValue::data(data.rank as u32, data.fields.iter().map(|(_, it)| in_core(it)).collect())
        }
        // Only a request has a function, and its body is not visible.
        Value::Function(_) => CoreValue::tuple(Vec::new()),
        Value::Timer(..) | Value::State(_) => unreachable!("only transformers keep these in fields"),
    }
}

/// The visible states of a compiled check, in at most `worlds_max` worlds.
pub(super) fn of_compiled(program: &Program, worlds_max: usize) -> Distances {
    let machine = Machine::new(Interp::new(program.clone()));
    let (mut distances, mut visited) = (Distances::new(), BTreeSet::new());
    let mut frontier: VecDeque<_> = machine.initial().into_iter().map(|first| (first, 0)).collect();
    while let Some((world, depth)) = frontier.pop_front() {
        if visited.len() == worlds_max || !visited.insert(machine.key(&world)) {
            continue;
        }
        if machine.has_started(&world) {
            distances.entry(visible(program, &world)).or_insert_with(|| depth - program.uncounted_steps());
        }
        if program.depth_max == Some(depth as u64) || machine.expandable(&world) != Ok(true) {
            continue;
        }
        for choice in machine.choices(&world).enabled {
            if let Fired::World(next) = machine.fire(&world, &choice) {
                frontier.push_back((next, depth + 1));
            }
        }
    }
    distances
}

fn visible(program: &Program, world: &verdi_machine::World) -> Visible {
    let nodes = (0..world.node_count()).map(|node| {
        let kind = program.kind_of(node);
        let value =
            |id: verdi_core::FieldId| with_ints(program, kind.fields[id].ty, world.node(node).field(id));
        let clock = kind.own_field(FieldRole::Clock).map_or(0, |id| value(id).as_int());
        let waiting = kind.own_field(FieldRole::Waits).map_or(0, |id| value(id).as_map().len());

        let declared = kind.fields.iter().filter_map(|(id, field)| match field.role {
            FieldRole::Plain => Some((field.name.clone(), value(id))),
            FieldRole::Internal if field.depth == 0 => Some((field.declared_name()?.into(), value(id))),
            _ => None,
        });
        (declared.filter(is_compared).collect(), waiting, clock)
    });
    Visible { nodes: nodes.collect(), packets: ends(world.packets().iter().cloned()) }
}

/// A value with ints in place of instants and durations.
fn with_ints(program: &Program, ty: TyId, value: &CoreValue) -> CoreValue {
    let part = |ty: &TyId, value: &CoreValue| with_ints(program, *ty, value);
    match (program.types.get(ty), value) {
        _ if program.types.is_time(ty) => CoreValue::Int(Micros::of(value).us),
        (Ty::List(of), CoreValue::List(items)) => {
            CoreValue::list(items.iter().map(|it| part(of, it)).collect())
        }
        (Ty::Set(of), CoreValue::Set(items)) => CoreValue::set(items.iter().map(|it| part(of, it)).collect()),
        (Ty::Map(from, to), CoreValue::Map(pairs)) => {
            CoreValue::map(pairs.iter().map(|(key, it)| (part(from, key), part(to, it))).collect())
        }
        (Ty::Data(id), CoreValue::Data(tag, fields)) => {
            let declared = &program.types.data(*id).ctors[*tag as usize].fields;
            CoreValue::data(
                *tag,
                declared.iter().zip(fields.iter()).map(|((_, ty), it)| part(ty, it)).collect(),
            )
        }
        _ => value.clone(),
    }
}

/// The nearest visible state whose distances differ.
pub(super) fn difference(here: &Distances, there: &Distances) -> Option<String> {
    let differing = here.iter().chain(there).filter(|(state, _)| here.get(state) != there.get(state));
    let (state, _) = differing.min_by_key(|(_, steps)| **steps)?;
    let (here, there) = (here.get(state), there.get(state));
    Some(format!("the steps to {state:?}: {here:?} by the interpreter, {there:?} by verdic"))
}
