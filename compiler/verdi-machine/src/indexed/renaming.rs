//! Permutations of nodes, for symmetry reduction.

use super::{IndexedMachine, Renaming};
use crate::world::ObserverState;
use crate::{Choice, NodeState};
use rustc_hash::FxHashMap;
use std::sync::Arc;
use verdi_core::reduce::case_arguments;
use verdi_core::{Program, Property, Value};

/// The cases of a liveness property.
pub(super) struct Cases {
    arguments: Vec<Vec<Value>>,
    /// The first case with some arguments.
    positions: FxHashMap<Vec<Value>, usize>,
}

impl Cases {
    fn of(program: &Program, property: &Property) -> Self {
        let arguments = case_arguments(program, property);
        let positions = arguments.iter().cloned().enumerate().rev().map(|(at, it)| (it, at)).collect();
        Self { arguments, positions }
    }
}

/// The value with each node `i` replaced by `renaming[i]`; `None` if that does not change it.
pub fn renamed(renaming: &[u32], value: &Value) -> Option<Value> {
    match value {
        Value::Bool(_) | Value::Int(_) | Value::Str(_) | Value::Caller(_) => None,
        Value::Node(node) => {
            let new = renaming[*node as usize];
            (new != *node).then_some(Value::Node(new))
        }
        Value::List(items) => all_renamed(renaming, items).map(Value::list),
        Value::Set(items) => all_renamed(renaming, items).map(Value::set),
        Value::Map(entries) => {
            let (keys, values): (Vec<Value>, Vec<Value>) = entries.iter().cloned().unzip();
            let (new_keys, new_values) = (all_renamed(renaming, &keys), all_renamed(renaming, &values));
            (new_keys.is_some() || new_values.is_some()).then(|| {
                let keys = new_keys.unwrap_or(keys).into_iter();
                Value::map(keys.zip(new_values.unwrap_or(values)).collect())
            })
        }
        Value::Data(tag, fields) => all_renamed(renaming, fields).map(|fields| Value::data(*tag, fields)),
    }
}

/// The same for a list of values.
pub(super) fn all_renamed(renaming: &[u32], values: &[Value]) -> Option<Vec<Value>> {
    let mut changed: Option<Vec<Value>> = None;
    for (at, value) in values.iter().enumerate() {
        if let Some(new) = renamed(renaming, value) {
            changed.get_or_insert_with(|| values.to_vec())[at] = new;
        }
    }
    changed
}

impl Renaming for IndexedMachine<'_> {
    fn renamed_state(&self, renaming: &[u32], kind: u32, state: u32) -> u32 {
        let old = self.states.get(kind, state);
        match all_renamed(renaming, &old.fields) {
            Some(fields) => self.states.id(kind, Arc::new(NodeState { fields, armed: old.armed.clone() })),
            None => state,
        }
    }

    fn renamed_packet(&self, renaming: &[u32], packet: u32) -> u32 {
        renamed(renaming, &self.packets.get(packet)).map_or(packet, |new| self.packets.id(new))
    }

    fn renamed_vars(&self, renaming: &[u32], vars: u32) -> u32 {
        all_renamed(renaming, &self.vars.get(vars)).map_or(vars, |new| self.vars.id(new))
    }

    fn renamed_history(&self, renaming: &[u32], trace_id: u32) -> u32 {
        let events = self.events_of(trace_id).into_iter();
        let events = events.map(|event| renamed(renaming, &event).unwrap_or(event));
        let trace = events.fold(0, |trace, event| self.append_event(trace, self.events.id(event)));
        let Some(observers) = self.observers_id_of(trace_id) else { return trace };
        let states = self.traces.observers.get(observers);
        let renamed = states.iter().map(|observers| {
            let observers = observers.as_ref().map_err(Clone::clone)?;
            Ok(renamed(renaming, observers).unwrap_or_else(|| observers.clone()))
        });
        self.trace_id(trace, self.traces.observers.id(renamed.collect::<Vec<_>>()))
    }

    fn renamed_event(&self, renaming: &[u32], event: u32) -> u32 {
        renamed(renaming, &self.events.get(event)).map_or(event, |new| self.events.id(new))
    }

    fn renamed_firing(&self, renaming: &[u32], firing: u32) -> u32 {
        let (vars, choice) = self.scripts.key(firing);
        let key = (vars.map(|vars| self.renamed_vars(renaming, vars)), self.renamed_choice(renaming, choice));
        self.scripts.get(&key).unwrap_or_else(|| self.scripts.insert(key, self.script_of(key))).0
    }

    fn renamed_choice(&self, renaming: &[u32], choice: u32) -> u32 {
        let old = self.choices.get(choice);
        let drawn = old.drawn(self.machine.program());
        let args =
            all_renamed(renaming, drawn).or_else(|| (drawn.len() < old.args.len()).then(|| drawn.to_vec()));
        args.map_or(choice, |args| self.choices.id(Choice { rule: old.rule, args }))
    }

    fn renamed_predicate(&self, renaming: &[u32], predicate: u32) -> u32 {
        let (program, predicates) = (self.machine.program(), &self.shape.predicates);
        // A model around this one may have more predicates.
        let Some(id) = predicates.get(predicate as usize).and_then(|it| it.property) else {
            return predicate;
        };
        let Some(each) = program.properties[id].kind.case_parts() else { return predicate };
        let part =
            predicate as usize - predicates.partition_point(|it| it.property.is_some_and(|it| it < id));
        let of_property = |property| Cases::of(program, property);
        let all = self.cases.get_or_init(|| program.properties.values().map(of_property).collect());
        let cases = &all[id.as_u32() as usize];
        let Some(arguments) = all_renamed(renaming, &cases.arguments[part / each]) else { return predicate };
        // Without such a case the nodes are not interchangeable, which the guard of a search then notices.
        let case = cases.positions.get(&arguments).copied().unwrap_or(part / each);
        predicate - part as u32 + (case * each + part % each) as u32
    }

    fn target(&self, firing: u32) -> Option<u32> {
        self.scripts.at(firing).event.as_ref().map(|(node, _)| *node)
    }

    fn traces_agree(&self, one: u32, other: u32) -> bool {
        let agree = |(one, other): (&ObserverState, &ObserverState)| one.as_ref().ok() == other.as_ref().ok();
        one == other
            || self.history_of(one) == self.history_of(other)
                && self.observers_of(one).iter().zip(self.observers_of(other).iter()).all(agree)
    }
}
