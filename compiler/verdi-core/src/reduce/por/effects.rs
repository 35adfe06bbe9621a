//! Kinds of events at nodes, and what handling one may do.

use crate::*;
use cranelift_entity::SecondaryMap;
use std::collections::{BTreeMap, BTreeSet};

/// An event at a node, as far as the analysis distinguishes them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum EventKind {
    /// It starts.
    Start,
    /// An input of this constructor reaches it.
    Input(u32),
    /// A message of this constructor reaches it, from a node of this kind.
    Message(u32, KindId),
    /// A timer fires, by its position among the program's.
    Timeout(u32),
    /// It crashes.
    Crash,
    /// It comes back.
    Reboot,
}

/// A set of nodes, as seen by the handler of an event.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct NodeSet {
    /// The node whose message is handled.
    pub sender: bool,
    /// The node that runs the handler.
    pub itself: bool,
    /// All nodes of these kinds.
    pub kinds: BTreeSet<KindId>,
}

/// What may happen when a node handles an event.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct HandlerEffects {
    /// The fields that may be read.
    pub reads: BTreeSet<FieldId>,
    /// The fields that may be written.
    pub writes: BTreeSet<FieldId>,
    /// The timers that may be started.
    pub starts: BTreeSet<u32>,
    /// Whether timers may be stopped.
    pub stops: bool,
    /// The messages that may be sent, by constructor, with their possible receivers.
    pub sends: BTreeMap<u32, NodeSet>,
    /// Whether an output may be given.
    pub outputs: bool,
    /// Whether no property and no constraint can distinguish the worlds before and after the event.
    pub invisible: bool,
}

impl NodeSet {
    pub(super) fn join(&mut self, other: &NodeSet) {
        self.sender |= other.sender;
        self.itself |= other.itself;
        self.kinds.extend(&other.kinds);
    }

    /// The kinds of these nodes, if a node of kind `at` handles the event.
    pub(super) fn kinds(&self, at: KindId, event: EventKind) -> BTreeSet<KindId> {
        let mut kinds = self.kinds.clone();
        kinds.extend(self.itself.then_some(at));
        if let (true, EventKind::Message(_, from)) = (self.sender, event) {
            kinds.insert(from);
        }
        kinds
    }
}

/// The kinds of nodes in a value.
pub(super) fn kinds_in(program: &Program, value: &Value, found: &mut BTreeSet<KindId>) {
    match value {
        Value::Node(node) => {
            found.insert(program.nodes[NodeId::from_u32(*node)].kind);
        }
        Value::List(items) | Value::Set(items) => {
            items.iter().for_each(|item| kinds_in(program, item, found))
        }
        Value::Map(entries) => entries.iter().for_each(|(key, value)| {
            kinds_in(program, key, found);
            kinds_in(program, value, found);
        }),
        Value::Data(_, fields) => fields.iter().for_each(|field| kinds_in(program, field, found)),
        Value::Bool(_) | Value::Int(_) | Value::Str(_) | Value::Caller(_) => {}
    }
}

/// The kinds of nodes in the constants of a function and of those it calls.
pub(super) fn constant_kinds(program: &Program, func: FuncId) -> BTreeSet<KindId> {
    let mut found = BTreeSet::new();
    let mut seen: SecondaryMap<FuncId, bool> = SecondaryMap::new();
    let mut todo = vec![func];
    while let Some(func) = todo.pop() {
        if std::mem::replace(&mut seen[func], true) {
            continue;
        }
        for stmt in program.functions[func].body.walk() {
            todo.extend(stmt.callee());
            for operand in stmt.operands() {
                if let Operand::Const(id) = operand {
                    kinds_in(program, &program.consts[id].value, &mut found);
                }
            }
        }
    }
    found
}
