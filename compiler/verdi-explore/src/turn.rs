//! How a search pauses, so that others can run.
//!
//! A search that takes turns is an `async` function, which awaits nothing but [`Turn::pause`]. So it needs
//! no thread and no runtime: its caller gives it a [`Grant`], and gets its [`Headway`] back. A search knows
//! of no other search. The driver's agenda decides which one goes on.

use crate::Coverage;
use std::cell::{Cell, Ref, RefCell};
use std::future::poll_fn;
use std::ops::ControlFlow;
use std::pin::{Pin, pin};
use std::task::{Context, Poll, Waker};
use verdi_machine::{Budget, Exhausted};

/// A search that takes turns. An `async fn` would be compiled into the crate that awaits it, which may have
/// no optimizations. So the entry of a search boxes its future, and is never inlined.
pub type InTurns<'a, T> = Pin<Box<dyn Future<Output = T> + 'a>>;

/// What a search may do until its next pause.
#[derive(Clone, Debug, Default)]
pub struct Grant {
    /// It pauses when its [work](Headway::work) has come to this.
    pub until: u64,
    /// If this is given, the search ends with what it has.
    pub end: Option<Coverage>,
    /// By property: whether another search has a run for it. The list may be shorter.
    pub answered: Vec<bool>,
}

/// How far a paused search has come. Apart from the bytes, it is the same for any number of workers.
#[derive(Clone, Debug, Default)]
pub struct Headway {
    /// All its work so far, in its own unit. Work is counted and not timed.
    pub work: u64,
    /// An estimate of its memory.
    pub bytes: u64,
    /// By property: whether it has found a run. The list may be shorter.
    pub found: Vec<bool>,
    /// The steps of the fast search since it last began again.
    pub transitions: u64,
    /// What a breadth-first search has done since its last pause.
    pub stride: Stride,
    /// The level that such a search expands next, unless it is over.
    pub next_level: Option<Level>,
    /// Given if an abstract search has come to its end.
    pub prospects: Option<Prospects>,
}

/// The amount of work for some levels.
#[derive(Clone, Copy, Debug, Default)]
pub struct Stride {
    /// The steps that were taken. They count less if symmetry has saved most of them.
    pub steps: u64,
    /// The cost of the levels in steps, as it was estimated before each of them.
    pub foreseen: u64,
    /// The number of the levels.
    pub levels: u64,
    /// The worlds of the levels that they have led to.
    pub worlds: u64,
}

impl std::ops::AddAssign for Stride {
    fn add_assign(&mut self, other: Self) {
        self.steps = self.steps.saturating_add(other.steps);
        self.foreseen = self.foreseen.saturating_add(other.foreseen);
        self.levels += other.levels;
        self.worlds = self.worlds.saturating_add(other.worlds);
    }
}

/// A level that is about to be expanded.
#[derive(Clone, Copy, Debug, Default)]
pub struct Level {
    /// The number of levels before it. It is 0 whenever the search begins again.
    pub depth: u64,
    /// An estimate of its steps.
    pub steps: u64,
    /// The number of its worlds.
    pub worlds: u64,
    /// How many states of nodes the search has met. It is known only while the search is sequential.
    pub states: Option<u64>,
}

/// What an abstract search would report.
#[derive(Clone, Debug)]
pub struct Prospects {
    /// Whether it has stopped early, because it has all the runs that the check waits for.
    pub is_decided: bool,
    /// By property.
    pub claims: Vec<Prospect>,
}

/// What an abstract search would report of a property.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Prospect {
    /// It relies on the run of another search.
    Answered,
    /// It has a run.
    Run,
    /// No world answers the property.
    Pass,
    /// It cannot tell.
    Open,
}

/// The link between one search and its caller.
#[derive(Default)]
pub struct Turn {
    grant: RefCell<Grant>,
    headway: Cell<Headway>,
}

impl Turn {
    /// The current grant.
    pub fn grant(&self) -> Ref<'_, Grant> {
        self.grant.borrow()
    }

    /// Waits for the next grant. Returns what the search has covered if it has to end.
    pub async fn pause(&self, headway: Headway) -> Option<Coverage> {
        self.headway.set(headway);
        let mut is_resumed = false;
        poll_fn(|_| if std::mem::replace(&mut is_resumed, true) { Poll::Ready(()) } else { Poll::Pending })
            .await;
        self.grant().end.clone()
    }

    /// Runs the search of this turn up to its next pause. Breaks with its result if it ends first.
    pub fn resume<T>(
        &self,
        search: Pin<&mut (impl Future<Output = T> + ?Sized)>,
        grant: Grant,
    ) -> ControlFlow<T, Headway> {
        self.grant.replace(grant);
        match search.poll(&mut Context::from_waker(Waker::noop())) {
            Poll::Ready(result) => ControlFlow::Break(result),
            Poll::Pending => ControlFlow::Continue(self.headway.take()),
        }
    }
}

/// Runs a search that has no other one to wait for.
pub fn run_alone<T>(search: impl AsyncFnOnce(&Turn) -> T) -> T {
    let turn = Turn::default();
    let mut search = pin!(search(&turn));
    loop {
        if let ControlFlow::Break(result) =
            turn.resume(search.as_mut(), Grant { until: u64::MAX, ..Grant::default() })
        {
            return result;
        }
    }
}

/// Like [`Budget::unless_exhausted`], for work that pauses.
pub(crate) async fn unless_exhausted<T>(part: impl Future<Output = T>) -> Result<T, Exhausted> {
    let mut part = pin!(part);
    poll_fn(|context| match Budget::unless_exhausted(|| part.as_mut().poll(context)) {
        Ok(polled) => polled.map(Ok),
        Err(limit) => Poll::Ready(Err(limit)),
    })
    .await
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Counts to ten, unless it has to end.
    async fn count(turn: &Turn) -> u64 {
        let mut work = 0;
        while work < 10 {
            let is_due = work >= turn.grant().until;
            if is_due && turn.pause(Headway { work, ..Headway::default() }).await.is_some() {
                break;
            }
            work += 1;
        }
        work
    }

    #[test]
    fn a_search_goes_on_where_it_has_paused() {
        let turn = Turn::default();
        let mut search = pin!(count(&turn));
        let mut resume = |until, end| {
            turn.resume(search.as_mut(), Grant { until, end, ..Grant::default() }).map_continue(|it| it.work)
        };
        assert_eq!([resume(3, None), resume(7, None)], [3, 7].map(ControlFlow::Continue));
        assert_eq!(resume(9, Some(Coverage::Decided)), ControlFlow::Break(7));
        assert_eq!(run_alone(count), 10);
    }
}
