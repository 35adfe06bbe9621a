//! What a node does by itself, and when: its timers fire, and its waits end.
//!
//! Under `logged`, times are those of the node's clock, counted from 1970. They then survive a restart, in
//! the stamps of the journal's events and in the [`Deadlines`] of snapshots. Otherwise they count from the
//! start of the process.

use super::timers::Timers;
use super::waiting::Waits;
use crate::Time;
use crate::clock::{instant, since_1970};
use crate::process::{Effects, Process, Purpose, Timer};
use crate::waits::{Changes, Place};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::time::Duration;

/// What a snapshot has besides the state of a node under `logged`.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct Deadlines {
    /// What the node's clock showed last.
    pub(crate) clock: Time,
    /// When timers are due, by their names in the source.
    pub(crate) timers: BTreeMap<String, Time>,
    /// By ticket: when each wait began, and when its `sleep` or `within` is over.
    pub(crate) waits: BTreeMap<i64, (Time, Option<Time>)>,
    /// Whether a program without `logged` has stored the state, and the node has not rebooted since.
    pub(crate) is_newly_logged: bool,
}

/// The handlers that wait at one place.
pub(crate) struct Crowd<T> {
    pub(crate) place: Place<T>,
    pub(crate) count: u64,
    /// How long the oldest has waited.
    pub(crate) age: Duration,
}

#[derive(Debug)]
pub(super) struct Agenda<P: Process> {
    pub(super) timers: Timers<P>,
    pub(super) waits: Waits<P>,
}

/// An event that has happened.
pub(super) struct Step<'s, P: Process> {
    /// The state before it. Without that, all waits count as new.
    pub(super) before: Option<&'s P>,
    pub(super) after: &'s P,
    pub(super) fx: &'s Effects<P>,
    pub(super) is_restart: bool,
}

impl<P: Process> Agenda<P> {
    /// The agenda of a node in a stored state. The delays of its timers are drawn from `seed`.
    pub(super) fn new(process: &P, deadlines: &Deadlines, seed: u64) -> Self {
        let mut agenda = Self { timers: Timers::new(seed), waits: Waits::new() };
        agenda.follow(&Step { before: None, after: process, fx: &Effects::new(), is_restart: false }, None);

        for (ticket, (since, deadline)) in &deadlines.waits {
            agenda.waits.set_times(*ticket, since_1970(*since), deadline.map(since_1970));
        }
        for (timer, name) in Self::kept_timers(process) {
            if let Some(deadline) = deadlines.timers.get(name) {
                agenda.timers.count_until(timer, since_1970(*deadline));
            }
        }
        agenda
    }

    fn kept_timers(process: &P) -> impl Iterator<Item = (P::Timer, &'static str)> {
        P::KEPT_TIMERS.iter().copied().filter(|(timer, _)| process.timers().contains(timer))
    }

    /// Follows an event. `now` is `None` if it comes from a journal that lacks its time.
    pub(super) fn follow(&mut self, step: &Step<'_, P>, now: Option<Duration>) {
        let Step { before, after, fx, is_restart } = *step;
        if !P::PLACES.is_empty() {
            let mut changes = Changes::default();
            after.note_changes(before, &mut changes);
            self.waits.follow(changes, &fx.countdowns, now);
        }

        let Some(now) = now else { return };
        if is_restart {
            self.timers.restart(after.timers(), fx, now);
            self.waits.date_unknown(now);
        }
        self.timers.follow(fx, now);
    }

    /// Lets the timer of `on down` fire. Its handler finds out whether a caller has crashed.
    pub(super) fn look_for_crashes(&mut self, process: &P, now: Duration) {
        for timer in
            process.timers().iter().filter(|it| it.purpose() == Purpose::Resumes && !ends_waits::<P>(**it))
        {
            self.timers.try_at(*timer, now);
        }
    }

    /// The timer that fires next, and when.
    pub(super) fn next(&self) -> Option<(Duration, P::Timer)> {
        self.timers.next().into_iter().chain(self.waits.next()).min()
    }

    /// The deadlines that a restart keeps.
    pub(super) fn deadlines(&self, process: &P) -> Deadlines {
        let mut deadlines = Deadlines::default();
        for (ticket, wait) in self.waits.iter() {
            deadlines
                .waits
                .extend(wait.since.map(|since| (ticket, (instant(since), wait.deadline.map(instant)))));
        }
        for (timer, name) in Self::kept_timers(process) {
            deadlines.timers.extend(self.timers.deadline_of(timer).map(|at| (name.to_owned(), instant(at))));
        }
        deadlines
    }

    /// The places at which handlers wait.
    pub(super) fn crowds(&self, now: Duration) -> Vec<Crowd<P::Timer>> {
        let mut crowds =
            Vec::from_iter(P::PLACES.iter().map(|it| Crowd { place: *it, count: 0, age: Duration::ZERO }));
        for (_, wait) in self.waits.iter() {
            let crowd = &mut crowds[wait.condition.place];
            crowd.count += 1;
            crowd.age = crowd.age.max(now.saturating_sub(wait.since.unwrap_or(now)));
        }
        crowds.retain(|crowd| crowd.count > 0);
        crowds
    }
}

/// Whether a timer ends the waits of some place.
pub(super) fn ends_waits<P: Process>(timer: P::Timer) -> bool {
    timer.purpose() != Purpose::Declared && P::PLACES.iter().any(|place| place.timer == Some(timer))
}
