//! The rows of a list or chart. A request and its answer are one row if nothing comes between them.

use super::{Act, Event, Fate, Packet, Step, Trace};
use std::borrow::Cow;
use std::collections::BTreeSet;

/// One step, or the two of a call.
pub(crate) struct Row<'t> {
    /// The position of its first step.
    pub(crate) at: usize,
    /// `3` or `3-4`. Empty if the row above has the same number.
    pub(crate) numbers: String,
    /// The step. For a call it is that of the answer, with all that both steps do.
    pub(crate) step: Cow<'t, Step>,
    /// The request, if the row is a whole call.
    pub(crate) request: Option<&'t Packet>,
}

impl Step {
    /// The request that it brings to a handler.
    pub(crate) fn request(&self) -> Option<&Packet> {
        let Event::Deliver(packet) = &self.event else { return None };
        self.handles_call.then_some(packet)
    }

    /// Whether it brings a request, and the next step brings the answer that it sends.
    pub(crate) fn is_answered_by(&self, next: &Self) -> bool {
        let is_own = matches!(&next.event, Event::Deliver(answer) if answer.sent_in == self.number);
        self.request().is_some() && next.call.is_some() && is_own
    }

    /// The step as charts tell it. After an answer, they leave out where its thread waits next.
    pub(crate) fn abridged(&self) -> Self {
        let mut step = self.clone();
        step.thread_changes.retain(|change| self.call.is_none() || change.fate == Fate::Spawned);
        step
    }

    fn with_answer(&self, next: &Self) -> Self {
        let is_answer = |act: &Act| matches!((act, &next.event), (Act::Send(sent), Event::Deliver(it)) if sent.id == it.id);
        Self {
            choosing: format!("{}{}", self.choosing, next.choosing),
            changes: [&self.changes[..], &next.changes].concat(),
            thread_changes: [&self.thread_changes[..], &next.thread_changes].concat(),
            acts: self.acts.iter().filter(|act| !is_answer(act)).chain(&next.acts).cloned().collect(),
            ..next.clone()
        }
    }
}

impl Trace {
    /// The rows of all steps. No row reaches into the cycle of an infinite run.
    pub(crate) fn rows(&self) -> Vec<Row<'_>> {
        let mut rows = Vec::new();
        let mut steps = self.steps.iter().enumerate().peekable();
        while let Some((at, step)) = steps.next() {
            let answer =
                steps.next_if(|(_, next)| step.is_answered_by(next) && self.back != Some(step.number));
            rows.push(match answer {
                Some((_, next)) => Row {
                    at,
                    numbers: format!("{}-{}", step.number, next.number),
                    step: Cow::Owned(step.with_answer(next)),
                    request: step.request(),
                },
                None => Row { at, numbers: self.numbers(at), step: Cow::Borrowed(step), request: None },
            });
        }

        let marked = if self.is_brief { self.steps_that_matter() } else { BTreeSet::new() };
        for row in &mut rows {
            let numbers = self.steps[row.at].number..=row.step.number;
            if !row.numbers.is_empty() && marked.range(numbers).next().is_some() {
                row.numbers.insert_str(0, "! ");
            }
        }

        // The row of a call says what was sent.
        let requests: BTreeSet<usize> = rows.iter().filter_map(|row| Some(row.request?.id)).collect();
        let is_request = |act: &Act| matches!(act, Act::Send(sent) if requests.contains(&sent.id));
        for row in rows.iter_mut().filter(|row| row.step.acts.iter().any(is_request)) {
            row.step.to_mut().acts.retain(|act| !is_request(act));
        }
        rows
    }

    /// The number of the step at a position, or the range of the ticks that it stands for.
    fn numbers(&self, at: usize) -> String {
        let step = &self.steps[at];
        if step.is_tick() && self.steps[at - 1].number + 1 < step.number {
            format!("{}-{}", self.steps[at - 1].number + 1, step.number)
        } else if self.is_numbered(at) {
            step.number.to_string()
        } else {
            String::new()
        }
    }
}
