//! Finds the transactions that a trace of an earlier release means.
//!
//! `Database` used to give the handle of an aborted transaction to the next one on its connection. Now that
//! one gets a spare handle, which such a trace never mentions.

use super::file::SavedStep;
use super::places::values_of;
use serde_json::Value as Json;
use verdi_hir::known::services::{TRANSACTION, TRANSACTION_FIELDS};

/// The handles in a trace.
pub(super) struct Handles {
    /// Their highest number. Spare handles have higher ones.
    highest: Option<u64>,
}

impl Handles {
    pub(super) fn of(steps: &[SavedStep]) -> Self {
        let mut args: Vec<Json> = steps.iter().flat_map(|step| step.args.clone()).collect();
        Self { highest: numbers(&mut args).into_iter().filter_map(|number| number.as_u64()).max() }
    }

    /// A step with the spare handles that the arguments of an enabled choice have in place of its own.
    pub(super) fn with_spares(&self, step: &SavedStep, mut enabled_args: Vec<Json>) -> SavedStep {
        let mut step = step.clone();
        for (saved, current) in numbers(&mut step.args).into_iter().zip(numbers(&mut enabled_args)) {
            if saved.is_u64() && current.as_u64() > self.highest {
                *saved = current.take();
            }
        }
        step
    }
}

/// The numbers of all handles in the arguments of a step, in order.
fn numbers(args: &mut [Json]) -> Vec<&mut Json> {
    let [_, number] = TRANSACTION_FIELDS;
    values_of(args, TRANSACTION).into_iter().filter_map(|handle| handle.get_mut(number)).collect()
}
