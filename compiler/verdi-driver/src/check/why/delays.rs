//! The packet or the timer that has to be late: the run does not fail if it comes before time passes.

use super::Case;
use super::races::STEPS_MAX;
use super::rerun::Change;
use crate::trace::{Event, Moment, Reason, ReasonKind, Step};
use verdi_core::Micros;

/// Only the last so many late steps are tried.
const TRIES_MAX: usize = 8;

impl Case<'_> {
    /// The last such step. One that is part of a race has its reason already. Beside a race, a late timer
    /// mostly just lines the steps up.
    pub(super) fn needed_delay(&self, races: &[Reason]) -> Option<Reason> {
        let is_explained = |step: &Step| {
            let is_timeout = matches!(step.event, Event::Timeout { .. });
            races.iter().any(|race| is_timeout || race.steps.contains(&step.number))
        };
        let steps = self.trace.steps.iter().rev().take(STEPS_MAX).filter(|step| !is_explained(step));
        let late = steps.map(|step| (step, self.ticks_before(step))).filter(|(_, ticks)| !ticks.is_empty());
        late.take(TRIES_MAX).find_map(|(step, ticks)| self.delay(step, &ticks))
    }

    /// The ticks and slips that have begun since the packet of a step was sent, or its timer became due.
    fn ticks_before(&self, step: &Step) -> Vec<&Step> {
        let ready_at = match &step.event {
            Event::Deliver(packet) => self.trace.steps[packet.sent_in].moment.as_ref().map(|sent| sent.at),
            Event::Timeout { .. } => step.moment.as_ref().map(|now| now.at - now.late),
            _ => None,
        };
        let Some(ready_at) = ready_at else { return Vec::new() };

        let is_later = |moment: &Moment| moment.passes > 0 && moment.at - moment.passes >= ready_at;
        self.trace.steps[..step.number].iter().filter(|it| it.moment.as_ref().is_some_and(is_later)).collect()
    }

    /// `None` if the run is not saved when a step comes before some ticks.
    fn delay(&self, step: &Step, ticks: &[&Step]) -> Option<Reason> {
        let (first, last) = ticks.first().zip(ticks.last())?;
        let other_order = self.rerun(Change::Hurry { step: step.number, before: first.number }).ok()?;

        let node = self.trace.node(step.event.node()?);
        let name = self.event_name(step);
        let passed =
            Micros::exact(step.moment.as_ref()?.at - self.trace.steps[first.number - 1].moment.as_ref()?.at);
        let how = match &step.event {
            Event::Deliver(_) => format!("takes {passed} to arrive"),
            _ => format!("comes {passed} after it could have"),
        };
        let text = format!("a delay at {node}: {name} (step {}) {how}", step.number);
        let lines = Vec::from_iter(self.line_of(step));
        let reason = Reason::new(ReasonKind::Delay, text, vec![last.number, step.number], lines);
        Some(self.with_other_order(reason, &other_order))
    }
}
