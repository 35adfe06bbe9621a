//! What the properties of a program can see of a world, and what about them rules out any reduction.

use crate::reduce::Reason;
use crate::reduce::facts::Facts;
use crate::*;
use cranelift_entity::SecondaryMap;
use std::collections::BTreeSet;

/// What the properties of a program can see of a world.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct VisibleState {
    /// Fields of nodes, by kind.
    pub fields: BTreeSet<(KindId, FieldId)>,
    /// The network's variables.
    pub vars: BTreeSet<VarId>,
    /// Whether they see which timers are armed.
    pub timers: bool,
    /// Whether they see the packets in flight.
    pub packets: bool,
    /// Whether they see the history.
    pub trace: bool,
    /// Whether they see every step, because a monitor runs after each.
    pub steps: bool,
}

impl VisibleState {
    pub(super) fn new(program: &Program, facts: &SecondaryMap<FuncId, Facts>) -> Self {
        let mut visible = Self { trace: !program.observers.is_empty(), ..Self::default() };
        for observer in program.observers.values() {
            visible.steps |= match &observer.kind {
                ObserverKind::Monitor(monitor) => monitor.on_step.is_some(),
                ObserverKind::Linearizable(_) => false,
            };
        }
        let observers = program.observers.values().flat_map(Observer::functions);
        let parts = program.properties.values().flat_map(|property| &property.parts);
        for func in parts.map(|part| part.func).chain(observers) {
            let facts = &facts[func];
            visible.fields.extend(facts.fields.keys());
            visible.vars.extend(&facts.vars);
            visible.timers |= facts.timers.is_some();
            visible.packets |= facts.packets.is_some();
            visible.trace |= facts.trace.is_some();
        }
        visible
    }
}

/// What in the properties and limits of a check makes any reduction unsound.
pub(super) fn obstacles(program: &Program, facts: &SecondaryMap<FuncId, Facts>) -> Vec<Reason> {
    let mut found = Vec::new();
    let whole = program.properties.values().map(|property| property.span).next().unwrap_or_default();
    if program.packets_max.is_some() {
        found
            .push(Reason::new(whole, "`bound packets` lets what one node sends keep another from its steps"));
    }
    if program.depth_max.is_some() {
        found.push(Reason::new(whole, "`bound depth` counts the steps of all nodes together"));
    }
    if let Some(clocks) = &program.clocks {
        found.push(Reason::new(clocks.span, "a tick changes the clocks of all nodes"));
    }
    if let Some(constraint) = program.constraint {
        let span = program.functions[constraint].span;
        found.push(Reason::new(span, "the constraint keeps worlds from being expanded"));
    }
    for observer in program.observers.values() {
        let text = format!("`{}` is told of the steps of all nodes, which have an order", observer.name);
        found.push(Reason::new(observer.span, text));
    }
    for property in program.properties.values() {
        let read =
            |fact: fn(&Facts) -> Option<Span>| property.parts.iter().find_map(|part| fact(&facts[part.func]));
        if let Some(span) = read(|facts| facts.trace) {
            let text = format!("`{}` reads the history, in which steps have an order", property.name);
            found.push(Reason::new(span, text));
        }
        if let Some(span) = read(|facts| facts.packets) {
            let text = format!("`{}` reads the packets, which every step changes", property.name);
            found.push(Reason::new(span, text));
        }
    }
    found
}
