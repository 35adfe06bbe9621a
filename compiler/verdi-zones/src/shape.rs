//! Shapes as records of ids. The variables of a shape are the present, those of its parts in order, and with
//! `bound tick` the *horizon*: the moment after which there are no more ticks.

mod parts;
mod symmetry;

pub(crate) use parts::Site;
pub(crate) use symmetry::Renaming;

use crate::Reason;
use crate::code::Code;
use crate::zone::{NOW, Source, Var};
use cranelift_entity::{EntityRef, entity_impl};
use indexmap::IndexMap;
use parts::{Holder, PartId, Parts, Piece};
use rustc_hash::FxBuildHasher;
use std::rc::Rc;
use std::sync::Arc;
use symmetry::Symmetry;
use verdi_core::{FaultKind, Kind, Span, Value};
use verdi_machine::{Engine, Fault, NodeState, WorldParts};

/// The most variables of a shape. The size of a zone is the square of their number.
const VARS_MAX: usize = 96;

#[derive(Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub(crate) struct ShapeId(u32);
entity_impl!(ShapeId, "shape");

#[derive(PartialEq, Eq, Hash, PartialOrd, Ord)]
struct Shape {
    /// The nodes, the records, and the packets.
    parts: Vec<PartId>,
    /// The counters of the bounds.
    remaining: Vec<u32>,
}

/// A shape that is not stored yet, with the sources of its variables.
#[derive(Clone)]
struct Layout {
    pieces: Vec<Piece>,
    remaining: Vec<u32>,
}

impl Layout {
    fn shape(&self) -> Shape {
        Shape {
            parts: self.pieces.iter().map(|piece| piece.part).collect(),
            remaining: self.remaining.clone(),
        }
    }
}

/// Where a step leads.
#[derive(Clone, Debug)]
pub(crate) struct Successor {
    pub(crate) shape: ShapeId,
    pub(crate) sources: Vec<Source>,
    /// How the nodes are renamed after the step.
    pub(crate) renaming: Option<Renaming>,
}

/// The world of a shape, with terms for its times.
pub(crate) struct Instance {
    pub(crate) world: WorldParts,
    /// Its parts, each with its own variables. A step need not take apart those that it leaves unchanged.
    pieces: Vec<Piece>,
}

pub(crate) struct Shapes {
    code: Arc<Code>,
    parts: Parts,
    /// With the site of each variable.
    all: IndexMap<Shape, Rc<[Site]>, FxBuildHasher>,
    symmetry: Symmetry,
}

impl Shapes {
    pub(crate) fn new(code: Arc<Code>, groups: &[Vec<u32>], counter_nodes: Vec<Option<u32>>) -> Self {
        let symmetry = Symmetry::new(code.program().nodes.len() as u32, groups, counter_nodes);
        Self { code, parts: Parts::default(), all: IndexMap::default(), symmetry }
    }

    pub(crate) fn sites(&self, shape: ShapeId) -> &Rc<[Site]> {
        &self.all[shape.index()]
    }

    pub(crate) fn renaming_count(&self) -> usize {
        self.symmetry.order()
    }

    fn node_count(&self) -> usize {
        self.code.program().nodes.len()
    }

    /// Stores the shape of a world whose terms have the variables of `before`, or only the present.
    pub(crate) fn add(
        &mut self,
        world: WorldParts,
        before: Option<&Instance>,
        horizon: Option<Source>,
    ) -> Result<Successor, Reason> {
        let mut layout = self.layout(world, before)?;
        let renaming = self.canonicalize(&mut layout)?;

        let of_parts = layout.pieces.iter().flat_map(|piece| &piece.sources).copied();
        let sources: Vec<Source> =
            [Source::exact(NOW, 0)].into_iter().chain(of_parts).chain(horizon).collect();
        if sources.len() > VARS_MAX {
            return Err(Reason::TooManyInstants);
        }

        let entry = self.all.entry(layout.shape());
        let shape = ShapeId::new(entry.index());
        entry.or_insert_with(|| {
            let of_parts = layout.pieces.iter().flat_map(|piece| self.parts.sites(piece.part)).copied();
            [Site::OF_NOW].into_iter().chain(of_parts).chain(horizon.map(|_| Site::OF_HORIZON)).collect()
        });
        Ok(Successor { shape, sources, renaming })
    }

    fn layout(&mut self, world: WorldParts, before: Option<&Instance>) -> Result<Layout, Reason> {
        let program = self.code.program();
        let records_at = world.nodes.len();
        let mut pieces = Vec::with_capacity(records_at + 1 + world.packets.len());
        for (at, (state, node)) in world.nodes.iter().zip(program.nodes.values()).enumerate() {
            pieces.push(match before.filter(|it| Arc::ptr_eq(&it.world.nodes[at], state)) {
                Some(before) => before.pieces[at].clone(),
                None => {
                    let value = state_to_value(&program.kinds[node.kind], state);
                    self.parts.piece(&self.code, Holder::Node(node.kind), &value)?
                }
            });
        }

        let has_same_records = |it: &WorldParts| {
            it.vars == world.vars && it.trace == world.trace && it.observers == world.observers
        };
        pieces.push(match before.filter(|it| has_same_records(&it.world)) {
            Some(before) => before.pieces[records_at].clone(),
            None => self.parts.piece(&self.code, Holder::Records, &records_to_value(&world))?,
        });

        for packet in &world.packets {
            let mut known =
                before.iter().flat_map(|it| it.world.packets.iter().zip(&it.pieces[records_at + 1..]));
            pieces.push(match known.find(|(old, _)| std::ptr::eq(old.fields(), packet.fields())) {
                Some((_, piece)) => piece.clone(),
                None => self.parts.piece(&self.code, Holder::Packet, packet)?,
            });
        }
        Ok(self.sorted(Layout { pieces, remaining: world.remaining }))
    }

    /// Sorts the packets that keep no order. Any order of equal parts is sound; that of sending gives few
    /// zones.
    fn sorted(&self, mut layout: Layout) -> Layout {
        layout.pieces[self.node_count() + 1..].sort_by_key(|piece| {
            let packet = &self.parts.get(piece.part).1;
            let sent =
                piece.sources.last().map(|source| if source.var == NOW { Var::MAX } else { source.var });
            let rank = (!self.code.keeps_order(packet)).then_some((piece.part, sent));
            (packet.fields()[0].as_node(), packet.fields()[1].as_node(), rank)
        });
        layout
    }

    pub(crate) fn instance(&self, shape: ShapeId) -> Instance {
        let Some((shape, _)) = self.all.get_index(shape.index()) else { unreachable!("shapes stay") };
        let mut values = Vec::new();
        let mut pieces = Vec::new();
        let mut first = NOW + 1;
        for &part in &shape.parts {
            let end = first + self.parts.sites(part).len();
            values.push(self.parts.value_at(part, first));
            pieces.push(Piece { part, sources: (first..end).map(|var| Source::exact(var, 0)).collect() });
            first = end;
        }

        let packets = values.split_off(self.node_count() + 1);
        let records = values[self.node_count()].fields();
        // Only the fact matters that an observer has failed.
        let failure = || Fault { kind: FaultKind::Assert, span: Span::default(), detail: Default::default() };
        let world = WorldParts {
            nodes: values[..self.node_count()].iter().map(state_from_value).collect(),
            packets,
            vars: records[0].fields().to_vec(),
            trace: records[1].as_list().to_vec(),
            observers: records[2]
                .fields()
                .iter()
                .map(|it| it.fields().first().cloned().ok_or_else(failure))
                .collect(),
            remaining: shape.remaining.clone(),
        };
        Instance { world, pieces }
    }
}

pub(crate) fn state_to_value(kind: &Kind, state: &NodeState) -> Value {
    let fields = kind.fields.keys().map(|field| state.field(field).clone());
    let armed = Value::list(state.armed().iter().map(|timer| Value::Int(i64::from(*timer))).collect());
    Value::tuple(fields.chain([armed]).collect())
}

fn state_from_value(value: &Value) -> Arc<NodeState> {
    let [fields @ .., armed] = value.fields() else { unreachable!("a state has its timers") };
    Arc::new(NodeState::new(fields.to_vec(), armed.as_list().iter().map(|it| it.as_int() as u32).collect()))
}

pub(crate) fn records_to_value(world: &WorldParts) -> Value {
    let observers = world.observers.iter().map(|state| state.clone().map_or(Value::none(), Value::some));
    let vars = Value::tuple(world.vars.clone());
    Value::tuple(vec![vars, Value::list(world.trace.clone()), Value::tuple(observers.collect())])
}
