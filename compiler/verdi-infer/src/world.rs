//! Worlds in which clauses are evaluated: those of runs, and those of counterexamples.

use crate::shape::{Constructor, Form, Shape, Shapes};
use std::ops::Range;
use std::rc::Rc;
use verdi_core::Value;
use verdi_hir::hir::KindId;
use verdi_logic::finite::{Seen, Snapshot};

#[derive(Clone, Debug, Hash)]
pub(crate) struct World {
    /// Those that are known.
    pub(crate) params: Rc<[Option<Value>]>,
    /// The nodes of each kind.
    pub(crate) kinds: Rc<[Range<u32>]>,
    /// For each node: its fields, and then whether it has an armed timer. Last comes the clock, if there are clocks.
    pub(crate) states: Vec<Vec<Value>>,
    pub(crate) vars: Vec<Value>,
    /// In ascending order, with copies.
    pub(crate) packets: Vec<Value>,
}

/// The parts of a world that its counterexample depends on.
pub(crate) struct Relevance {
    /// As [`World::states`].
    pub(crate) states: Vec<Vec<bool>>,
    pub(crate) packets: Vec<Value>,
}

impl World {
    pub(crate) fn nodes(&self, kind: KindId) -> Range<u32> {
        self.kinds[kind.as_u32() as usize].clone()
    }

    pub(crate) fn of(snapshot: &Snapshot<Seen>, shapes: &Shapes) -> (Self, Relevance) {
        let mut next = 0;
        let range = |nodes: &Vec<_>| {
            next += nodes.len() as u32;
            next - nodes.len() as u32..next
        };
        let reader = Reader { kinds: snapshot.nodes.iter().map(range).collect(), shapes };
        let values = |seen: &[Seen], shapes: &[Rc<Shape>]| -> Vec<Value> {
            seen.iter().zip(shapes).map(|(it, shape)| reader.value(&it.value, shape)).collect()
        };
        let (mut states, mut relevant) = (Vec::new(), Vec::<Vec<bool>>::new());
        for (nodes, kind) in snapshot.nodes.iter().zip(&shapes.kinds) {
            for (fields, rest) in nodes.iter().map(|state| state.split_at(kind.fields.len())) {
                let (timers, clock) = rest.split_at(rest.len() - shapes.clock.iter().len());
                let is_armed = Value::Bool(timers.iter().any(|it| it.value.as_bool()));
                states.push(
                    [values(fields, &kind.fields), vec![is_armed], values(clock, shapes.clock.as_slice())]
                        .concat(),
                );
                let others = [timers, clock].map(|all| all.iter().any(|it| it.matters));
                relevant.push(fields.iter().map(|it| it.matters).chain(others).collect());
            }
        }
        let packets: Vec<Value> = snapshot.packets.iter().map(|it| reader.packet(&it.value)).collect();
        let important = Vec::from_iter(
            snapshot.packets.iter().filter(|it| it.matters).map(|it| reader.packet(&it.value)),
        );
        let params = values(&snapshot.params, &shapes.params).into_iter().map(Some).collect();
        let vars = values(&snapshot.vars, &shapes.vars);
        let world = Self { params, kinds: reader.kinds, states, vars, packets };
        let important = shapes.seen_packets(&world, &important, |node, field| relevant[node][field]);
        (shapes.seen_world(world), Relevance { states: relevant, packets: important })
    }
}

/// Gives the values of a counterexample the form that they have in runs.
struct Reader<'s> {
    kinds: Rc<[Range<u32>]>,
    shapes: &'s Shapes,
}

impl Reader<'_> {
    fn value(&self, value: &Value, shape: &Shape) -> Value {
        match &shape.form {
            Form::Bool | Form::Int | Form::Thread | Form::Other => value.clone(),
            Form::Time | Form::Duration => Value::Int(value.as_int().saturating_mul(self.shapes.unit_us)),
            Form::Text => {
                match self.shapes.texts.get(usize::try_from(value.as_int()).unwrap_or(usize::MAX)) {
                    Some(text) => Value::text(text),
                    None => Value::text(&format!("\0{}", value.as_int())),
                }
            }
            Form::Caller => Value::Caller(value.as_int() as u32),
            Form::Node(_) => self.node(value),
            Form::Data(constructors) => self.data(value, constructors),
            Form::Collection(collection) => {
                let key = |key: &Value| self.value(key, &collection.key);
                match &collection.value {
                    Some(of) if collection.is_list => {
                        Value::list(value.as_list().iter().map(|it| self.value(it, of)).collect())
                    }
                    Some(of) => Value::map(
                        value.as_map().iter().map(|it| (key(&it.0), self.value(&it.1, of))).collect(),
                    ),
                    None => Value::set(value.as_map().iter().map(|it| key(&it.0)).collect()),
                }
            }
        }
    }

    fn node(&self, node: &Value) -> Value {
        let nodes = &self.kinds[node.tag() as usize];
        Value::Node(
            (nodes.start + node.fields().first().map_or(0, |it| it.as_int() as u32)).min(nodes.end - 1),
        )
    }

    fn data(&self, value: &Value, constructors: &[Rc<Constructor>]) -> Value {
        let shapes = constructors.get(value.tag() as usize).into_iter().flat_map(|it| &it.fields);
        Value::data(
            value.tag(),
            value.fields().iter().zip(shapes).map(|(it, field)| self.value(it, &field.1)).collect(),
        )
    }

    fn packet(&self, packet: &Value) -> Value {
        let parts = packet.fields();
        Value::tuple(vec![
            self.node(&parts[0]),
            self.node(&parts[1]),
            self.data(&parts[2], &self.shapes.messages),
        ])
    }
}
