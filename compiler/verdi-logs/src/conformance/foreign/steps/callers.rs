//! The callers that may give an input.
//!
//! Those that the lines name have the first numbers. Of the others, one that the state does not contain is as
//! good as a new one.

use super::super::rules::Evidence;
use super::super::state::State;
use super::Stepper;
use std::collections::BTreeSet;
use verdi_core::Value;
use verdi_hir::hir::Hole;
use verdi_machine::{Choice, Event, LoggedEvent};

/// The most named callers that are tried for an input whose own line names none.
const NAMED_MAX: u32 = 16;

impl Stepper<'_> {
    /// The callers that may have given an input. `step` is its line, unless it is hidden.
    pub(super) fn callers(&self, state: &State, step: Option<&Evidence<'_>>) -> Vec<u32> {
        if !self.tells_callers {
            return vec![0];
        }

        let names = self.values.caller_names;
        let mut captures = step.into_iter().flat_map(|step| &step.captures);
        if let Some(named) = captures.find(|it| it.hole == Hole::Caller) {
            return Vec::from_iter(names.get_index_of(named.text.as_str()).map(|at| at as u32));
        }

        let named = names.len() as u32;
        if named > NAMED_MAX {
            self.doubt(|| {
                "an input names no caller, and not all were tried; let its line show `{caller}`".to_owned()
            });
        }
        let mut known = callers_in(state);
        let new = (named..).find(|caller| !known.contains(caller));
        known.extend(0..named.min(NAMED_MAX));
        known.into_iter().chain(new).collect()
    }

    /// A hidden firing, or if it gives an input, those that give it for each caller.
    pub(super) fn with_each_caller(&self, state: &State, firing: Choice) -> Vec<Choice> {
        let world = &state.world;
        let event =
            (self.tells_callers && self.machine.has_started(world)).then(|| self.event_of(world, &firing));
        let Some((node, Event::Input { body, .. })) = event.flatten() else { return vec![firing] };

        let mut firings = Vec::new();
        for caller in self.callers(state, None) {
            let event = LoggedEvent::Event(node, Event::Input { caller, body: body.clone() });
            firings.extend(self.firings_for(world, &event).into_iter().filter(|it| it.rule == firing.rule));
        }
        firings
    }
}

fn callers_in(state: &State) -> BTreeSet<u32> {
    let world = &state.world;
    let packets = world.distinct_packets();
    let mut open = Vec::from_iter((0..world.node_count()).flat_map(|node| world.node(node).fields()));
    open.extend(packets.iter().chain(state.delivered.packets()).chain(world.vars()).chain(world.trace()));
    open.extend(world.observers().flatten());

    let mut callers = BTreeSet::new();
    while let Some(value) = open.pop() {
        match value {
            Value::Caller(caller) => _ = callers.insert(*caller),
            Value::List(items) | Value::Set(items) => open.extend(items.iter()),
            Value::Map(entries) => open.extend(entries.iter().flat_map(|(key, value)| [key, value])),
            Value::Data(_, fields) => open.extend(fields.iter()),
            Value::Bool(_) | Value::Int(_) | Value::Str(_) | Value::Node(_) => {}
        }
    }
    callers
}
