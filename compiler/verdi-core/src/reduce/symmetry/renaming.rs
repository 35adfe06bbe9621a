//! How renaming the nodes of one kind changes constants.

use super::domain::Distinct;
use crate::{ConstId, KindId, Program, TyId, Value};
use cranelift_entity::SecondaryMap;

/// How renamings of the nodes of a kind change a constant.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Renamed {
    /// They do not change it.
    Fixed,
    /// It is a list, and they change the order of its elements.
    Shuffled(Distinct),
    /// They turn it into another value, because it names this node.
    Names(u32),
}

/// The renamings of some nodes of one kind.
pub(super) struct Renaming<'a> {
    program: &'a Program,
    kind: KindId,
    nodes: &'a [u32],
    /// By type, whether its values can contain nodes.
    holds_nodes: SecondaryMap<TyId, Option<bool>>,
}

impl<'a> Renaming<'a> {
    pub(super) fn new(program: &'a Program, kind: KindId, nodes: &'a [u32]) -> Self {
        Self { program, kind, nodes, holds_nodes: SecondaryMap::new() }
    }

    /// A value under the two renamings that generate all: the exchange of the first two nodes, and the
    /// rotation of all.
    pub(super) fn images(&self, value: &Value) -> [Value; 2] {
        let (mut exchange, mut rotation) = (self.nodes.to_vec(), self.nodes.to_vec());
        exchange.swap(0, 1);
        rotation.rotate_left(1);
        [exchange, rotation].map(|to| renamed(value, self.nodes, &to))
    }

    /// How renamings change a constant.
    pub(super) fn constant(&self, id: ConstId) -> Renamed {
        let value = &self.program.consts[id].value;
        let Some(node) = self.named(value) else { return Renamed::Fixed };
        let images = self.images(value);
        if images.iter().all(|image| image == value) {
            return Renamed::Fixed;
        }
        let Value::List(items) = value else { return Renamed::Names(node) };
        let elements = sorted(items);
        if images.iter().any(|image| sorted(image.as_list()) != elements) {
            return Renamed::Names(node);
        }
        let once = elements.windows(2).all(|pair| pair[0] != pair[1]);
        Renamed::Shuffled(if once { Distinct::Elements } else { Distinct::No })
    }

    /// Whether a value contains any of the nodes that are renamed.
    pub(super) fn touches(&self, value: &Value) -> bool {
        find_node(value, &|node| self.nodes.contains(&node)).is_some()
    }

    /// A node of the kind that a value contains.
    pub(super) fn named(&self, value: &Value) -> Option<u32> {
        find_node(value, &|node| self.program.node_is(node, self.kind))
    }

    /// Whether values of a type can contain nodes.
    pub(super) fn holds_nodes(&mut self, ty: TyId) -> bool {
        *self.holds_nodes[ty].get_or_insert_with(|| self.program.types.holds_nodes(ty))
    }
}

/// Whether a value contains a node.
pub(super) fn names(value: &Value, node: u32) -> bool {
    find_node(value, &|other| other == node).is_some()
}

pub(super) fn find_node(value: &Value, is_wanted: &dyn Fn(u32) -> bool) -> Option<u32> {
    let find = |value: &Value| find_node(value, is_wanted);
    match value {
        Value::Node(node) => is_wanted(*node).then_some(*node),
        Value::List(items) | Value::Set(items) => items.iter().find_map(find),
        Value::Map(entries) => entries.iter().find_map(|(key, value)| find(key).or_else(|| find(value))),
        Value::Data(_, fields) => fields.iter().find_map(find),
        Value::Bool(_) | Value::Int(_) | Value::Str(_) | Value::Caller(_) => None,
    }
}

fn sorted(items: &[Value]) -> Vec<&Value> {
    let mut items: Vec<&Value> = items.iter().collect();
    items.sort();
    items
}

/// A value with each node `nodes[i]` replaced by `to[i]`, made canonical again.
fn renamed(value: &Value, nodes: &[u32], to: &[u32]) -> Value {
    let of = |value: &Value| renamed(value, nodes, to);
    let all = |items: &[Value]| items.iter().map(of).collect::<Vec<_>>();
    match value {
        Value::Node(node) => {
            let at = nodes.iter().position(|known| known == node);
            Value::Node(at.map_or(*node, |at| to[at]))
        }
        Value::List(items) => Value::list(all(items)),
        Value::Set(items) => Value::set(all(items)),
        Value::Map(entries) => Value::map(entries.iter().map(|(k, v)| (of(k), of(v))).collect()),
        Value::Data(tag, fields) => Value::data(*tag, all(fields)),
        Value::Bool(_) | Value::Int(_) | Value::Str(_) | Value::Caller(_) => value.clone(),
    }
}
