//! The values of a `domain` as names, such as the numbers of requests.
//!
//! Each value gets an inert node, which has no state, handlers, timers or inputs. Rules and properties draw
//! nodes from constants, which list only the real ones, and no code takes the node out of a name. So nothing
//! acts on an inert node, and swapping two of them only swaps their values.

use super::classes::Classes;
use super::{Numbering, constants};
use crate::reduce::flow::Place;
use crate::*;
use cranelift_entity::PrimaryMap;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

/// The ints or strings that inputs bring to one class.
#[derive(Clone)]
pub(super) struct Domain {
    class: Place,
    /// The first field of an input that has them, such as `Pay.id`.
    label: String,
    /// All constants that flow to the class, in order.
    values: Vec<Value>,
    /// The positions of those that get nodes: from the least to the greatest value of the inputs.
    positions: Range<usize>,
}

impl Domain {
    /// Appends the inert nodes, as a kind that is named after the field.
    pub(super) fn add_kind(&self, program: &mut Program) {
        let kind = program.kinds.next_key();
        let mut nodes = Vec::new();
        for (index, value) in (0..).zip(&self.values[self.positions.clone()]) {
            let name = match value {
                Value::Str(text) => format!("{text:?}"),
                number => number.as_int().to_string(),
            };
            nodes.push(program.nodes.push(NodeInfo { kind, index, name: name.into() }));
        }

        let ty = program.types.intern(Ty::List(program.special.invocation));
        let empty = Operand::Const(program.consts.push(Const { ty, value: Value::list(Vec::new()) }));
        let mut inputs = program.functions[program.kind_of(0).inputs].clone();
        inputs.name = format!("#{kind}.inputs").into();
        inputs.body.stmts = vec![Stmt { span: inputs.span, kind: StmtKind::Return(Some(empty)) }];

        program.kinds.push(Kind {
            name: self.label.as_str().into(),
            nodes,
            single: false,
            is_inert: true,
            fields: PrimaryMap::new(),
            timers: Vec::new(),
            unfair_timers: Vec::new(),
            handlers: Vec::new(),
            on_start: None,
            on_input: None,
            on_message: None,
            on_timeout: None,
            on_reboot: None,
            inputs: program.functions.push(inputs),
        });
    }
}

/// A quick test that every program with [`swappable_domains`] passes.
pub fn may_swap_domains(program: &Program) -> bool {
    // The ways to set the clocks depend on the number of nodes, and on which is the last.
    let has_skew = program.clocks.as_ref().is_some_and(|clocks| clocks.skew > 0);
    // `Uses` pins the inputs of these.
    let shows_inputs = program.limits_operations()
        || program.properties.values().any(|property| property.kind.needs_graph());
    if !program.domain_limited || has_skew || shows_inputs || program.transformed.is_some() {
        return false;
    }

    let mut first = BTreeMap::new();
    inputs(program).any(|input| *first.entry(input.tag()).or_insert(input) != input)
}

/// The size of each domain whose values can become nodes. Fields whose values meet count as one domain.
pub fn swappable_domains(program: &Program) -> Vec<usize> {
    if !may_swap_domains(program) {
        return Vec::new();
    }

    let program = &constants::propagated(program);
    find(program, &Classes::of(program)).iter().map(|domain| domain.positions.len()).collect()
}

/// Turns the domains at some positions into names. Their kinds must be added in the order of the result.
pub(super) fn select(program: &Program, classes: &mut Classes, wanted: &[usize]) -> Vec<Domain> {
    if wanted.is_empty() {
        return Vec::new();
    }

    let all = find(program, classes);
    let selected: Vec<Domain> = wanted.iter().map(|at| all[*at].clone()).collect();
    let mut first_node = program.nodes.len() as u32;
    for Domain { class, values, positions, .. } in &selected {
        let numbering = Numbering {
            first_node,
            node_count: positions.len() as i64,
            offset: positions.start as i64,
            values: Some(values.as_slice().into()),
        };
        classes.encoding.numberings.insert(*class, numbering);
        first_node += positions.len() as u32;
    }
    selected
}

/// The domains, in the order in which they first occur in the inputs.
fn find(program: &Program, classes: &Classes) -> Vec<Domain> {
    let mut drawn = drawn(program, classes);
    drawn.retain(|(class, _, values)| values.len() > 1 && classes.is_opaque(*class));

    let mut possible: BTreeMap<Place, BTreeSet<Value>> =
        drawn.iter().map(|it| (it.0, BTreeSet::new())).collect();
    classes.visit_constants(|class, leaf| {
        if let Some(values) = possible.get_mut(&class) {
            values.insert(leaf.clone());
        }
    });

    let domains = drawn.into_iter().filter_map(|(class, label, own)| {
        let values = Vec::from_iter(possible.remove(&class)?);
        let first = values.binary_search(own.first()?).ok()?;
        let end = values.binary_search(own.last()?).ok()? + 1;
        Some(Domain { class, label, values, positions: first..end })
    });
    domains.collect()
}

/// The classes to which inputs bring ints or strings, each with its label and these values.
fn drawn(program: &Program, classes: &Classes) -> Vec<(Place, String, BTreeSet<Value>)> {
    let Some((_, data)) = program.types.as_data(program.special.input) else { return Vec::new() };
    let places = &classes.encoding.places;

    let mut drawn: Vec<(Place, String, BTreeSet<Value>)> = Vec::new();
    for input in inputs(program) {
        let ctor = &data.ctors[input.tag() as usize];
        for (at, (field, (label, _))) in (0..).zip(input.fields().iter().zip(&ctor.fields)) {
            let place = places.existing_part(classes.input, Part::Field(input.tag(), at));
            places.visit_leaves(place, field, |class, leaf| {
                if matches!(leaf, Value::Int(_) | Value::Str(_)) {
                    let position = drawn.iter().position(|it| it.0 == class).unwrap_or(drawn.len());
                    if position == drawn.len() {
                        drawn.push((class, format!("{}.{label}", ctor.name), BTreeSet::new()));
                    }
                    drawn[position].2.insert(leaf.clone());
                }
            });
        }
    }
    drawn
}

/// The inputs of all kinds, once for each caller.
fn inputs(program: &Program) -> impl Iterator<Item = &Value> {
    let stmts = program.kinds.values().flat_map(|kind| &program.functions[kind.inputs].body.stmts);
    let lists = stmts.filter_map(|stmt| match stmt.kind {
        StmtKind::Return(Some(Operand::Const(id))) => Some(&program.consts[id].value),
        _ => None,
    });
    lists.flat_map(|list| list.as_list().iter()).map(|invocation| &invocation.fields()[1])
}
