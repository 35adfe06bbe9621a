//! What the search of a job gets from the agenda.

use super::target::{Search, Target};
use crate::check::entries::Report;
use std::cell::Cell;
use std::rc::Rc;
use verdi_explore::{Go, Options, Stats, Turn};

/// A turn that allows so many worlds has no limit.
const WORLDS_MAX: u64 = 1 << 31;

/// The link between the agenda and a search.
#[derive(Default)]
pub(in crate::check) struct Desk {
    pub(in crate::check) turn: Turn,
    /// What the search has found by the time of its pause.
    pub(in crate::check) report: Cell<Option<Report>>,
}

pub(in crate::check) struct Task<'a> {
    pub(in crate::check) search: Search<'a>,
    pub(in crate::check) target: Rc<Target>,
    /// See [`Job::variant`](crate::check::job::Job::variant).
    pub(in crate::check) variant: usize,
    pub(in crate::check) desk: Rc<Desk>,
    pub(in crate::check) show: Box<dyn Fn(&Stats) + 'a>,
}

impl Task<'_> {
    /// The limit on worlds of the current turn, if that is lower than the one of some options.
    pub(in crate::check) fn worlds_of_turn(&self, options: &Options) -> Option<u64> {
        let until = self.desk.turn.grant().until;
        (until < options.worlds_max.unwrap_or(u64::MAX).min(WORLDS_MAX)).then_some(until)
    }

    /// Some options within that limit.
    pub(in crate::check) fn within_turn(&self, options: &Options) -> Options {
        Options { worlds_max: self.worlds_of_turn(options).or(options.worlds_max), ..options.clone() }
    }

    /// The callback that shows the progress of the search.
    pub(in crate::check) fn progress(&self) -> impl FnMut(&Stats) -> Go {
        |stats| {
            (self.show)(stats);
            Go::On
        }
    }
}
