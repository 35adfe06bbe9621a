//! Runs an event whose handler may have nothing to choose from. Such an event has not happened, and is put
//! off.

use super::agenda::ends_waits;
use super::conditions::POLL;
use super::timers::retry_time;
use super::{Event, Node};
use crate::FaultKind;
use crate::choices::Choices;
use crate::process::{Effects, Handled, Process, Purpose, Timer};
use std::time::Duration;

/// An event is put off after so many combinations of choices that lead to one without elements.
const TRIES_MAX: usize = 1 << 16;

/// How an attempt to run an event has ended.
pub(super) enum Attempt<P: Process> {
    /// It has happened or faulted. The event is the one for the journal.
    Ran(Event<P>, Handled),
    PutOff,
}

impl<P: Process> Node<P> {
    /// Runs an event with random choices, or with others if these lead to one without elements. `before` is
    /// the present state.
    pub(super) fn attempt(
        &mut self,
        event: Event<P>,
        before: &P,
        fx: &mut Effects<P>,
        now: Duration,
    ) -> Attempt<P> {
        if let Event::Timeout(timer) = event
            && ends_waits::<P>(timer)
        {
            return self.end_a_wait(timer, before, fx, now);
        }

        let (choices, handled) = self.try_choices(&event, None, before, fx);
        if !is_stuck(&handled) || event.is_restart() {
            let positions = choices.positions();
            self.chosen = Some(positions.clone());
            let event =
                if positions.is_empty() { event } else { Event::Choosing(Box::new(event), positions) };
            return Attempt::Ran(event, handled);
        }

        match event {
            Event::Timeout(timer) if timer.purpose() == Purpose::Declared && !timer.schedule().every => {
                self.agenda.timers.try_at(timer, retry_time(timer, self.agenda_time(now)));
            }
            Event::Message { .. } if !self.outside.wants_call() => {
                self.put_off.keep(event, choices.has_false_guard)
            }
            _ => {}
        }
        self.poll_if_timed(now);
        Attempt::PutOff
    }

    /// Tries the waits that a timer may end, the most urgent first, until one of them does end.
    fn end_a_wait(&mut self, timer: P::Timer, before: &P, fx: &mut Effects<P>, now: Duration) -> Attempt<P> {
        let time = self.agenda_time(now);
        while let Some(ticket) = self.agenda.waits.offer(timer, time) {
            let (choices, handled) = self.try_choices(&Event::Timeout(timer), Some(ticket), before, fx);
            if !is_stuck(&handled) {
                (self.chosen, self.offered_wait) = (Some(choices.positions()), Some(ticket));
                return Attempt::Ran(
                    Event::Ending { timer, ticket, positions: choices.positions() },
                    handled,
                );
            }

            if timer.purpose() == Purpose::EndsWaits {
                self.agenda.waits.try_at(ticket, retry_time(timer, time));
            } else if choices.has_unmet_condition {
                self.agenda.waits.put_to_sleep(ticket, self.clock.last);
            } else {
                self.agenda.waits.set_aside(ticket);
                self.poll_if_timed(now);
            }
        }
        Attempt::PutOff
    }

    /// If the result [is stuck](is_stuck), the state is `before` again.
    fn try_choices(
        &mut self,
        event: &Event<P>,
        offered: Option<i64>,
        before: &P,
        fx: &mut Effects<P>,
    ) -> (Choices, Handled) {
        self.has_read_clock = false;
        let mut choices = Choices::open(self.random.draw()).offering(offered);
        choices.can_put_off = !event.is_restart();
        choices.condition_faults.clone_from(&self.condition_faults);

        let mut tries = 1..TRIES_MAX;
        loop {
            let handled = choices.during(|| self.run(event.clone(), fx));
            self.condition_faults.clone_from(&choices.condition_faults);
            if is_stuck(&handled) {
                (self.process, *fx) = (before.clone(), Effects::new());
                if !self.outside.wants_call() && tries.next().is_some() && choices.advance() {
                    continue;
                }
            }
            return (choices, handled);
        }
    }

    /// Tries what was put off again soon, if it may only wait for the clock.
    fn poll_if_timed(&mut self, now: Duration) {
        if self.has_read_clock {
            self.poll_at = Some(self.poll_at.unwrap_or(Duration::MAX).min(now + POLL));
        }
    }
}

/// Whether a handler has come to a choice without elements.
fn is_stuck(handled: &Handled) -> bool {
    handled.as_ref().is_err_and(|fault| fault.kind == FaultKind::NothingToChoose)
}
