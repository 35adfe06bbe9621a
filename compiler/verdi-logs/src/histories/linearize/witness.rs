//! Checks an order that the search has found against the definition of linearizability. This shares nothing with the
//! search, its reductions or the analysis of the handlers.

use super::Problem;
use crate::histories::report::HistoryVerdict;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use verdi_core::Value;
use verdi_machine::Exhausted;

/// What the machine answered to the calls of an input whose answers are not recorded.
#[derive(Default)]
pub(in crate::histories) struct Answers {
    constructors: BTreeSet<u32>,
    has_fields: bool,
    has_changed_state: bool,
}

impl Answers {
    /// Whether they say more than that an update has succeeded.
    pub(in crate::histories) fn matter(&self) -> bool {
        self.has_fields || self.constructors.len() > 1 || !self.has_changed_state
    }

    fn add(&mut self, outputs: &[Value]) {
        self.constructors.extend(outputs.iter().map(Value::tag));
        self.has_fields |= outputs.iter().any(|output| !output.fields().is_empty());
    }
}

impl Problem<'_> {
    /// The verdict of a part for which the search has found an order.
    pub(super) fn confirm(
        self,
        part: &[usize],
        order: &[usize],
        unrecorded: &mut BTreeMap<u32, Answers>,
    ) -> Result<HistoryVerdict, Exhausted> {
        Ok(if self.is_in_time(part, order) && self.has_answers(order, unrecorded)? {
            HistoryVerdict::Linearizable
        } else {
            let reason =
                "the order that was found does not explain the history; please report this bug in verdic";
            HistoryVerdict::Inconclusive(reason.into())
        })
    }

    /// Whether an order has every call that returned, once, and none after a call that began later than it ended.
    fn is_in_time(self, part: &[usize], order: &[usize]) -> bool {
        let calls = &self.calls.all;
        let mut is_placed = vec![false; part.len()];
        let mut last_invoked = 0;
        let is_in_time = order.iter().all(|call| {
            let Ok(at) = part.binary_search(call) else { return false };
            last_invoked = last_invoked.max(calls[*call].invoked);
            let is_next = !calls[*call].follows || is_placed[at - 1];
            let has_not_ended = calls[*call].returned.is_none_or(|returned| last_invoked < returned);
            !std::mem::replace(&mut is_placed[at], true) && is_next && has_not_ended
        });
        is_in_time
            && part
                .iter()
                .zip(is_placed)
                .all(|(call, is_placed)| is_placed || calls[*call].returned.is_none())
    }

    /// Whether the machine gives the recorded answers in an order.
    fn has_answers(
        self,
        order: &[usize],
        unrecorded: &mut BTreeMap<u32, Answers>,
    ) -> Result<bool, Exhausted> {
        let mut state = self.machine.initial();
        for call in order.iter().map(|call| &self.calls.all[*call]) {
            self.meter.check()?;
            let answers = call.is_unrecorded.then(|| unrecorded.entry(call.input.tag()).or_default());
            let before =
                answers.as_ref().filter(|answers| !answers.has_changed_state).map(|_| Arc::clone(&state));
            let Ok(applied) = self.machine.apply(state, call.caller, call.input.clone()) else {
                return Ok(false);
            };
            if !call.answer.agrees(self.machine.program(), &applied.outputs) {
                return Ok(false);
            }
            if let Some(answers) = answers {
                answers.add(&applied.outputs);
                answers.has_changed_state |= before.is_some_and(|before| before != applied.state);
            }
            state = applied.state;
        }
        Ok(true)
    }
}
