//! Numbers that only name nodes, such as `self.index` as the owner of a lock.
//!
//! An int is a *name* if it comes only from constants and from the `index` of the nodes of one kind, and is
//! only stored, sent, tested for equality, compared with a constant, shifted by a constant, or used as a
//! position in a constant list.
//!
//! `uses` and `classes` find these ints among the classes of [`crate::reduce::flow`]. `rewrite` gives them
//! the type `Below(int) | Of(Node) | Above(int)`. Numbers that belong to no node, such as -1 for nobody, are
//! `Below` or `Above`.
//!
//! The ints or strings of a `domain` can be names too. `domains` adds a node for each of them.
//!
//! The encoding is injective and keeps the canonical order, and each statement stays at its position. So
//! both programs have the same worlds and steps, and only the kinds and texts of their faults differ. Whether
//! the new program is symmetric is left to the analysis of symmetry.

mod classes;
mod constants;
mod domains;
mod kinds;
mod rewrite;
mod uses;

use crate::reduce::flow::Place;
use crate::{KindId, Op, Program, RuleId, Rvalue, StmtKind, TyId, Value};
use classes::{Classes, Encoding};
pub use domains::{may_swap_domains, swappable_domains};
use std::collections::BTreeMap;
use std::sync::Arc;

/// The constructors of the type of names.
const BELOW: u32 = 0;
const OF: u32 = 1;
const ABOVE: u32 = 2;

/// Which number each node of a kind has at some position of a value.
#[derive(Clone, PartialEq, Eq)]
struct Numbering {
    /// The nodes of a kind are consecutive.
    first_node: u32,
    node_count: i64,
    /// The number of the first node.
    offset: i64,
    /// For a domain, all values that can occur, in order. The number of a value is its position here.
    values: Option<Arc<[Value]>>,
}

impl Numbering {
    /// The numbering by `index`, if the kind has several nodes.
    fn of(program: &Program, kind: KindId) -> Option<Self> {
        let nodes = &program.kinds[kind].nodes;
        (nodes.len() > 1).then(|| Self {
            first_node: nodes[0].as_u32(),
            node_count: nodes.len() as i64,
            offset: 0,
            values: None,
        })
    }

    /// The name for a number. It is relative to the offset, so adding a constant does not change a name.
    fn encode(&self, number: &Value) -> Value {
        match self.index(number) {
            index if index < 0 => Value::data(BELOW, vec![Value::Int(index)]),
            index if index >= self.node_count => Value::data(ABOVE, vec![Value::Int(index)]),
            index => Value::data(OF, vec![Value::Node(self.first_node + index as u32)]),
        }
    }

    fn index(&self, value: &Value) -> i64 {
        let number = match &self.values {
            Some(values) => values.partition_point(|other| other < value) as i64,
            None => value.as_int(),
        };
        number - self.offset
    }

    fn decode(&self, name: &Value) -> Value {
        let index = match &name.fields()[0] {
            Value::Node(node) => i64::from(node - self.first_node),
            other => other.as_int(),
        };
        let number = index + self.offset;
        self.values.as_ref().map_or(Value::Int(number), |values| values[number as usize].clone())
    }
}

/// Turns the values in a run of a program [with nodes for names](with_nodes_for_names) back into numbers.
pub struct NameDecoder {
    encoding: Encoding,
    binders: BTreeMap<RuleId, Vec<Place>>,
    /// The original types and the places of the values that handlers choose, by their new types.
    chosen: BTreeMap<TyId, (TyId, Place)>,
}

impl NameDecoder {
    /// The original values of the binders of a rule.
    pub fn drawn(&self, rule: RuleId, values: &[Value]) -> Vec<Value> {
        let binders = self.binders[&rule].iter().zip(values);
        binders.map(|(place, value)| self.encoding.convert(*place, value, Numbering::decode)).collect()
    }

    /// The original type and value of something that a step has chosen. What the machine chooses by itself,
    /// such as the offset of a clock, has no names, and a type without names is the same in both programs.
    pub fn chosen(&self, ty: TyId, value: &Value) -> (TyId, Value) {
        match self.chosen.get(&ty) {
            Some(&(original, place)) => (original, self.encoding.convert(place, value, Numbering::decode)),
            None => (ty, value.clone()),
        }
    }
}

/// A verified program with nodes in place of the numbers that only name them. `None` if it has no such
/// numbers, or if its runs could not be decoded.
///
/// `domains` are positions in [`swappable_domains`]. Each gets a kind of nodes, after those of the program.
pub fn with_nodes_for_names(program: &Program, domains: &[usize]) -> Option<(Program, NameDecoder)> {
    let mut stmts = program.functions.values().flat_map(|function| function.body.walk());
    let reads_index =
        stmts.any(|stmt| matches!(stmt.kind, StmtKind::Assign(_, Rvalue::Op(Op::NodeIndex, _))));
    // A prefix has values outside of any function.
    if !reads_index && domains.is_empty() || program.prefix.is_some() {
        return None;
    }

    let program = &constants::propagated(program);
    let mut classes = Classes::of(program);
    let selected = domains::select(program, &mut classes, domains);
    if classes.encoding.numberings.is_empty() {
        return None;
    }

    let (mut rewritten, decoder) = rewrite::rewrite(program, classes)?;
    for domain in &selected {
        domain.add_kind(&mut rewritten);
    }
    Some((rewritten, decoder))
}
