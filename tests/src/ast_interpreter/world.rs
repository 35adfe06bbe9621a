//! Worlds, and the `lift` of transformers.

use std::collections::BTreeMap;

use smol_str::SmolStr;
use verdi_syntax::ast::SystemItem;

use super::evaluator::{Access, Evaluator, Namespace};
use super::system::System;
use super::time::Deadline;
use super::value::{ConstructorType, Data, Fields, Outcome, Value, unsupported};
use super::waits::Wait;

/// A world. Equal values are the same world.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct World {
    pub(super) nodes: Vec<NodeState>,
    /// In the order in which `packets` lists them.
    pub(super) packets: Vec<Value>,
    pub(super) vars: Fields,
    /// The remaining firings of each bound: one number, or one for each node.
    pub(super) remaining: Vec<Vec<i64>>,
    /// The history of inputs and outputs. Empty if nothing reads it.
    pub(super) trace: Vec<Value>,
    /// The inputs and outputs that are operations of the machine of a `linearizable` clause.
    pub(super) operations: Vec<Value>,
    /// The state of each monitor, `None` after it has failed.
    pub(super) monitors: Vec<Option<Fields>>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct NodeState {
    /// Its fields in each layer, starting with the outermost.
    pub(super) layers: Vec<Fields>,
    /// The running timers, with their layers.
    pub(super) timers: Timers,
    pub(super) waits: Vec<Wait>,
    pub(super) clock: i64,
    /// The callers for which `on down` has yet to run, with the time since their crashes, up to the delay.
    pub(super) crashed_callers: BTreeMap<usize, i64>,
    /// Whether it watches others, and has not rebooted since its crash.
    pub(super) is_halted: bool,
}

pub(super) type Timers = BTreeMap<(usize, SmolStr), Deadline>;

/// Whether an input or output was declared by a layer or one inside it.
pub(super) fn is_within(event: &Value, layer: usize) -> bool {
    let ty = match event.field("body") {
        Some(Value::Data(body)) => &body.ty,
        _ => return false,
    };
    matches!(ty, ConstructorType::Input(at) | ConstructorType::Output(at) if *at >= layer)
}

impl System<'_> {
    /// The world of a layer that a world corresponds to, lifted once for each transformer around the layer.
    pub(super) fn lifted(&self, world: &World, layer: usize) -> Outcome<World> {
        (0..layer).try_fold(world.clone(), |world, outer| self.lift(&world, outer))
    }

    fn lift(&self, world: &World, layer: usize) -> Outcome<World> {
        let mut items = self.layers[layer].items.iter();
        let lift = items.find_map(|item| match item {
            SystemItem::Lift(lift) => Some(lift),
            _ => None,
        });
        let Some(((binder, state), lift)) = lift.and_then(|lift| Some((lift.states.first()?, lift))) else {
            return unsupported("a transformer without `lift`");
        };
        let mut lifted = World { nodes: vec![NodeState::default(); self.nodes.len()], ..world.clone() };
        for node in self.nodes_of(layer + 1) {
            let mut evaluator = Evaluator::new(self, world.clone(), Namespace::Layer(layer), Access::World);
            evaluator.locals.push((binder.name.text.clone(), Value::Node(node)));
            let Value::State(layers) = evaluator.value(state)? else {
                return unsupported("the state of a lifted node");
            };
            let mut timers = world.nodes[node].timers.clone();
            timers.retain(|(at, _), _| *at > layer);
            lifted.nodes[node] =
                NodeState { layers, timers, clock: world.nodes[node].clock, ..NodeState::default() };
        }
        lifted.packets = match &lift.packets {
            Some(packets) => Evaluator::new(self, world.clone(), Namespace::Layer(layer), Access::World)
                .value(packets)?
                .elements()?,
            None => Vec::new(),
        };
        lifted.trace.retain(|event| is_within(event, layer + 1));
        Ok(lifted)
    }
}

/// Adds a packet to a `bag`, `fifo` or `set`.
pub(super) fn add_packet(kind: &str, packets: &mut Vec<Value>, packet: Value) {
    let pair = |packet: &Value| (packet.field("src").cloned(), packet.field("dst").cloned());
    let at = match kind {
        "fifo" => packets.partition_point(|other| pair(other) <= pair(&packet)),
        "set" if packets.contains(&packet) => return,
        _ => packets.partition_point(|other| *other < packet),
    };
    packets.insert(at, packet);
}

/// The first packet of each queue.
pub(super) fn heads(packets: &[Value]) -> Vec<Value> {
    let mut heads = packets.to_vec();
    heads.dedup_by_key(|packet| (packet.field("src").cloned(), packet.field("dst").cloned()));
    heads
}

/// Each packet, with the packets before it that have its source and its destination.
pub(super) fn queued(packets: &[Value]) -> Vec<Value> {
    let mut pairs = Vec::new();
    for (at, packet) in packets.iter().enumerate() {
        let mut ahead = packets[..at].to_vec();
        ahead.retain(|other| ["src", "dst"].iter().all(|end| other.field(end) == packet.field(end)));
        pairs.push(Value::Tuple(vec![packet.clone(), Value::List(ahead)]));
    }
    pairs
}

/// An entry of the history for an input or output.
pub(super) fn event(body: Value, node: usize, caller: usize) -> Value {
    let is_input =
        matches!(&body, Value::Data(data) if matches!(&**data, Data { ty: ConstructorType::Input(_), .. }));
    let (constructor, who) = if is_input { ((0, "Input"), "from") } else { ((1, "Output"), "to") };
    let fields = vec![("at", Value::Node(node)), (who, Value::Caller(caller)), ("body", body)];
    Value::builtin("Event", constructor, fields)
}
