//! The step that stands for folded rounds: what repeats, how long it takes, and what it changes.

use crate::numbers::{amount, grouped};
use crate::trace::{Change, Event, Step, Trace};
use indexmap::IndexMap;
use std::ops::Range;
use verdi_core::{Field, Micros};

/// The most activities that a summary names.
const ACTIVITIES_MAX: usize = 3;

/// The most parts of one field that a summary lists.
const PARTS_MAX: usize = 4;

/// The summary of the steps at some positions. There must be at least one.
pub(super) fn of_rounds(trace: &Trace, positions: Range<usize>) -> Step {
    let steps = &trace.steps[positions.clone()];
    let last = steps[steps.len() - 1].number;

    let activities = trace.activities(positions);
    let mut parts = Vec::new();
    for (name, starts) in activities.iter().take(ACTIVITIES_MAX) {
        let count = starts.len() as u64;
        let rounds = if parts.is_empty() { amount(count, "more round") } else { grouped(count) };
        parts.push(format!("{rounds} of {name}"));
    }
    if activities.len() > ACTIVITIES_MAX {
        parts.push("and others".to_owned());
    }

    let passed_us: i64 = steps.iter().filter_map(|step| step.moment.as_ref()).map(|it| it.passes).sum();
    if passed_us > 0 {
        parts.push(format!("in {}", Micros::exact(passed_us)));
    }

    let text = format!("steps {} to {last}: {}", steps[0].number, parts.join(", "));
    Step { changes: net_changes(steps), ..Step::new(last, "", Event::Rounds(text)) }
}

/// The differences between the worlds before and after some steps.
fn net_changes(steps: &[Step]) -> Vec<Change> {
    let mut fields: IndexMap<_, Vec<&Change>> = IndexMap::new();
    for change in steps.iter().flat_map(|step| &step.changes).filter(|it| it.path != Field::WAITS_LABEL) {
        fields.entry((change.node, change.path.split('[').next())).or_default().push(change);
    }
    fields.values().flat_map(|changes| combined(changes).unwrap_or_else(|| last_of(changes))).collect()
}

/// One change for each part of a field that ends with another value. `None` if there are too many, or if the
/// changes do not state whole values that follow each other.
fn combined(changes: &[&Change]) -> Option<Vec<Change>> {
    let mut parts: IndexMap<&str, Change> = IndexMap::new();
    for &change in changes {
        let part = parts
            .entry(change.path.as_str())
            .or_insert_with(|| Change { after: change.before.clone(), ..change.clone() });
        // Both sides read alike if the value is hidden.
        if part.after != change.before || change.before == change.after {
            return None;
        }
        part.after.clone_from(&change.after);
    }

    let changed: Vec<Change> = parts.into_values().filter(|part| part.before != part.after).collect();
    (changed.len() <= PARTS_MAX).then_some(changed)
}

/// The last change of a field, with the number of its changes.
fn last_of(changes: &[&Change]) -> Vec<Change> {
    let Some(&last) = changes.last() else { return Vec::new() };
    let path = format!("{} (last of {})", last.path, amount(changes.len() as u64, "change"));
    vec![Change { path, ..last.clone() }]
}
