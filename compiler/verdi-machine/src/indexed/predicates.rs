//! The predicates of a model: their evaluation, and the parts of worlds that they read.

use super::env::IndexedWorldEnv;
use super::footprint::{Footprint, NodeRef, StatePart};
use super::table::Table;
use super::{IndexedMachine, IndexedWorld, Predicate};
use crate::Fault;
use crate::machine::result;
use std::collections::BTreeSet;
use verdi_core::reduce::may_fault;
use verdi_core::{FieldId, FuncId, KindId, Observer, ObserverId, ObserverKind, Program, PropertyId, Value};

/// A predicate.
#[derive(Debug)]
pub(super) struct IndexedPredicate {
    pub(super) evaluator: Evaluator,
    /// The parts of the state that it may read, by kind of node.
    kinds: Vec<KindReads>,
}

/// How a predicate is evaluated.
#[derive(Clone, Copy, Debug)]
pub(super) enum Evaluator {
    /// By a World function.
    Function(FuncId),
    /// By the World function of the check's constraint.
    Constraint(FuncId),
    /// It holds unless the observer has failed.
    Observer(ObserverId),
    /// Never; see [`super::Shape::observer_reads`].
    ObserverReads,
    /// By the guard of a rule, with the values of its binders.
    Guard(FuncId),
}

/// The parts of the states of a kind of node that a predicate may read.
#[derive(Debug)]
struct KindReads {
    fields: Vec<FieldId>,
    timers: bool,
    /// Whether these are all parts of the state.
    reads_all: bool,
    /// The ids of [`super::IndexedModel::projection`].
    projections: Table<Vec<Value>>,
}

/// All predicates of a program: the parts of all properties, the constraint, the reads of
/// observers, and these guards.
pub(super) fn predicates(program: &Program, guards: &[FuncId]) -> Vec<(Predicate, IndexedPredicate)> {
    let properties = program.properties.iter();
    let of_properties = properties.flat_map(|(id, property)| {
        let parts = property.parts.iter().map(|part| Evaluator::Function(part.func));
        let all = parts.chain(program.observer_of(id).map(Evaluator::Observer));
        all.map(move |evaluator| (Some(id), evaluator))
    });
    let others = [
        program.constraint.map(Evaluator::Constraint),
        observers_read_worlds(program).then_some(Evaluator::ObserverReads),
    ];
    let others = others.into_iter().flatten().chain(guards.iter().copied().map(Evaluator::Guard));
    let all = of_properties.chain(others.map(|evaluator| (None, evaluator)));
    all.map(|(property, evaluator)| predicate(program, property, evaluator)).collect()
}

/// Whether the state of an observer depends on more than the client events.
fn observers_read_worlds(program: &Program) -> bool {
    let alone = |func| {
        let footprint = Footprint::of(program, func);
        footprint.reads_vars_only() && !footprint.reads_vars
    };
    program.observers.values().any(|observer| match &observer.kind {
        ObserverKind::Monitor(monitor) => monitor.on_step.is_some() || !monitor.on_event.is_none_or(alone),
        ObserverKind::Linearizable(_) => false,
    })
}

fn predicate(
    program: &Program,
    property: Option<PropertyId>,
    evaluator: Evaluator,
) -> (Predicate, IndexedPredicate) {
    let footprint = match evaluator {
        Evaluator::Function(func) | Evaluator::Constraint(func) | Evaluator::Guard(func) => {
            Footprint::of(program, func)
        }
        Evaluator::Observer(_) => Footprint { reads_trace: true, ..Footprint::default() },
        Evaluator::ObserverReads => {
            let functions = program.observers.values().flat_map(Observer::functions);
            functions.fold(Footprint::default(), |all, func| all.and(Footprint::of(program, func)))
        }
    };
    let all_nodes = 0..program.nodes.len() as u32;
    let of_nodes = footprint.states.iter().flat_map(|&(node_ref, part)| {
        let may_be_read = move |node: &u32| match (node_ref, part) {
            (NodeRef::Param(_), StatePart::Field(kind, _)) => program.node_is(*node, kind),
            _ => true,
        };
        let candidates = if let NodeRef::Node(node) = node_ref { node..node + 1 } else { all_nodes.clone() };
        candidates.filter(may_be_read).map(move |node| (node, part))
    });
    let of_nodes: Vec<(u32, StatePart)> = of_nodes.collect();
    let nodes: BTreeSet<u32> = of_nodes.iter().map(|(node, _)| *node).collect();
    let predicate = Predicate {
        property,
        nodes: nodes.into_iter().collect(),
        vars: footprint.reads_vars,
        packets: footprint.reads_packets,
        packet_contents: footprint.reads_packet_contents,
        trace: footprint.reads_trace,
        counters: false,
        faults: matches!(evaluator, Evaluator::Function(func) if may_fault(program, func)),
    };
    let kinds = program.kinds.keys().map(|kind| of_kind(program, kind, &of_nodes)).collect();
    (predicate, IndexedPredicate { evaluator, kinds })
}

fn of_kind(program: &Program, id: KindId, of_nodes: &[(u32, StatePart)]) -> KindReads {
    let kind = &program.kinds[id];
    let has =
        |part: StatePart| of_nodes.iter().any(|(node, read)| program.node_is(*node, id) && *read == part);
    let fields: Vec<FieldId> = kind.fields.keys().filter(|field| has(StatePart::Field(id, *field))).collect();
    let timers = has(StatePart::Timers);
    let reads_all = fields.len() == kind.fields.len() && (timers || kind.timers.is_empty());
    KindReads { fields, timers, reads_all, projections: Table::default() }
}

impl IndexedPredicate {
    /// For each kind of node, the fields that it may read, and whether it may read the timers; `None` if it
    /// may read everything.
    pub(super) fn reads(&self) -> Vec<Option<(Vec<FieldId>, bool)>> {
        let kinds = self.kinds.iter();
        kinds.map(|kind| (!kind.reads_all).then(|| (kind.fields.clone(), kind.timers))).collect()
    }

    pub(super) fn bytes(&self) -> u64 {
        self.kinds.iter().map(|kind| kind.projections.bytes()).sum()
    }
}

impl IndexedMachine<'_> {
    /// The projections of all predicates that are evaluated, by predicate and kind of node.
    pub(super) fn projection_tables(&self) -> impl Iterator<Item = &Table<Vec<Value>>> {
        let answered = self.predicates.iter().filter(|predicate| {
            !matches!(predicate.evaluator, Evaluator::ObserverReads | Evaluator::Guard(_))
        });
        answered.flat_map(|predicate| &predicate.kinds).map(|kind| &kind.projections)
    }

    pub(super) fn find_projection(&self, predicate: u32, node: u32, state: u32) -> u32 {
        let kind = &self.predicates[predicate as usize].kinds[self.shape.kinds[node as usize] as usize];
        if kind.reads_all {
            return state;
        }
        let state = self.state(node, state);
        let mut projection: Vec<Value> =
            kind.fields.iter().map(|field| state.field(*field).clone()).collect();
        if kind.timers {
            projection.push(self.machine.tables.armed(state.armed()));
        }
        kind.projections.id(projection)
    }

    pub(super) fn find_answer(
        &self,
        predicate: u32,
        args: &[Value],
        world: &IndexedWorld,
    ) -> Result<bool, Fault> {
        let func = match self.predicates[predicate as usize].evaluator {
            Evaluator::Function(func) | Evaluator::Constraint(func) | Evaluator::Guard(func) => func,
            Evaluator::Observer(observer) => {
                return Ok(self.observers_of(world.trace)[observer.as_u32() as usize].is_ok());
            }
            Evaluator::ObserverReads => unreachable!("it has no answer"),
        };
        let mut env = IndexedWorldEnv::new(self, world);
        Ok(result(self.machine.engine(), func, args, &mut env)?.as_bool())
    }
}
