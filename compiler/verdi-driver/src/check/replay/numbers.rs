//! Reads a saved step whose numbers have changed since.
//!
//! The compiler numbers transactions, and the calls of one name in different nodes. Both numbers depend on
//! the rest of the program and on the release, so they do not say which step a trace means.

use super::file::SavedStep;
use crate::trace::values::is_name;
use serde_json::{Map, Value as Json};
use verdi_core::{HIDDEN, TICKET_TAG};
use verdi_hir::known::services::{TRANSACTION, TRANSACTION_FIELDS};

/// A step with the numbers that the arguments of an enabled choice have in place of its own.
pub(super) fn renumbered(step: &SavedStep, enabled_args: &[Json]) -> SavedStep {
    let mut step = step.clone();
    for (saved, current) in step.args.iter_mut().zip(enabled_args) {
        take_numbers(saved, current);
    }
    step
}

fn take_numbers(saved: &mut Json, current: &Json) {
    match (saved, current) {
        (Json::Array(saved), Json::Array(current)) => {
            saved.iter_mut().zip(current).for_each(|(saved, current)| take_numbers(saved, current));
        }
        (Json::Object(saved), Json::Object(current)) => take_numbers_of_fields(saved, current),
        _ => {}
    }
}

fn take_numbers_of_fields(saved: &mut Map<String, Json>, current: &Map<String, Json>) {
    let [_, number] = TRANSACTION_FIELDS;
    for (label, current) in current {
        if is_name(label, TICKET_TAG) {
            saved.insert(label.clone(), current.clone());
            continue;
        }

        let namesake = saved.keys().find(|other| without_number(other) == without_number(label)).cloned();
        let old_label = if saved.contains_key(label) { Some(label.clone()) } else { namesake };
        let Some(mut value) = old_label.and_then(|it| saved.remove(&it)) else { continue };
        match value.get_mut(number).zip(current.get(number)).filter(|_| label == TRANSACTION) {
            Some((saved, current)) => *saved = current.clone(),
            None => take_numbers(&mut value, current),
        }
        saved.insert(label.clone(), value);
    }
}

/// The name of a call or a label, without what tells it from its namesakes: `Get` for `Get (12)` and
/// `Get#12`.
fn without_number(name: &str) -> &str {
    let written = name.trim_start_matches([HIDDEN, '(']);
    written.split([HIDDEN, '(', ')']).next().unwrap_or_default().trim_end()
}
