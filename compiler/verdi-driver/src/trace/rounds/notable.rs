//! Selects the events of a long run that no fold may hide.

use super::pattern::Pattern;
use crate::trace::{Act, Event, Step, Trace};
use indexmap::IndexMap;
use std::collections::{BTreeMap, BTreeSet};

/// The number of events at the end of a run that are always shown.
const LAST_EVENTS: usize = 4;

/// What happens at least this often is routine.
const ROUTINE_MIN: usize = 4;

/// A number is regular if at most one in this many of its increments is an exception.
const EVENTS_PER_EXCEPTION: usize = 4;

/// One of several events that differ only in numbers.
struct Occurrence {
    at: usize,
    numbers: Vec<i64>,
}

/// The positions of the notable ones among `events`: faults, the last events of the run, the first and last
/// event of each pattern, and events that come in an unusual order or have unusual numbers.
pub(super) fn positions(trace: &Trace, events: &[usize]) -> BTreeSet<usize> {
    let mut notable: BTreeSet<usize> = events.iter().rev().take(LAST_EVENTS).copied().collect();
    notable.extend(events.iter().copied().filter(|&at| is_fault(&trace.steps[at])));

    // Order is compared at each node, because the order of events at different nodes has no effect.
    let in_flight: BTreeSet<usize> = trace.in_flight.iter().map(|packet| packet.id).collect();
    let mut patterns: IndexMap<String, Vec<Occurrence>> = IndexMap::new();
    let mut latest_at_node = BTreeMap::new();
    let mut successions: BTreeMap<_, Vec<usize>> = BTreeMap::new();
    for &at in events {
        let step = &trace.steps[at];
        let Pattern { text, numbers } = Pattern::of_step(trace, step, &in_flight);
        let entry = patterns.entry(text);
        let previous = latest_at_node.insert(step.event.node(), entry.index());
        successions.entry((previous, entry.index())).or_default().push(at);
        entry.or_default().push(Occurrence { at, numbers });
    }
    notable.extend(successions.into_values().filter(|positions| positions.len() < ROUTINE_MIN).flatten());

    for occurrences in patterns.values() {
        notable.extend(occurrences.first().map(|it| it.at));
        notable.extend(occurrences.last().map(|it| it.at));
        let columns = occurrences.iter().map(|it| it.numbers.len()).min().unwrap_or(0);
        notable.extend((0..columns).flat_map(|column| exceptions(occurrences, column)));
    }
    notable
}

/// Whether something goes wrong in a step: in a handler, a node, a clock or the network.
fn is_fault(step: &Step) -> bool {
    step.fault.is_some()
        || step.unsent
        || matches!(step.event, Event::Crash { .. } | Event::Reboot { .. })
        || (step.event == Event::Network && !step.is_tick())
        || step.acts.iter().any(|act| matches!(act, Act::Add(_) | Act::Lose(_)))
}

/// The positions at which a regular number has a rare increment, or a new one: a counter is reset, a term
/// rises, or a round takes longer.
fn exceptions(occurrences: &[Occurrence], column: usize) -> Vec<usize> {
    let mut increments: IndexMap<i64, Vec<usize>> = IndexMap::new();
    for pair in occurrences.windows(2) {
        let increment = pair[1].numbers[column].wrapping_sub(pair[0].numbers[column]);
        increments.entry(increment).or_default().push(pair[1].at);
    }

    let mut found = Vec::new();
    for (index, positions) in increments.into_values().enumerate() {
        if positions.len() < ROUTINE_MIN {
            found.extend(positions);
        } else if index > 0 {
            found.push(positions[0]);
        }
    }
    if found.len() * EVENTS_PER_EXCEPTION <= occurrences.len() { found } else { Vec::new() }
}
