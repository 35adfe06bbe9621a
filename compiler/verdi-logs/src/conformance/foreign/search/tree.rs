//! The states that a search has reached, and what is still to be tried from them.

use super::super::state::Successor;
use super::super::steps::Packets;
use super::course::Course;
use crate::records::Place;
use rustc_hash::FxHashMap;
use std::collections::BinaryHeap;
use std::collections::hash_map::Entry;

/// A state that has been reached.
pub(super) struct Link {
    pub(super) successor: Successor,
    /// The position of the link before it. The first link is its own parent.
    pub(super) parent: usize,
    /// The line that it explains; `None` after a hidden step.
    pub(super) place: Option<Place>,
    pub(super) course: Course,
    /// Whether it has what the search avoids, such as a violation. Nothing follows it then.
    pub(super) is_dead_end: bool,
    pub(super) bytes: usize,
}

/// The greatest comes first. Of equal gains, that is the newest, so the search goes deep.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Task {
    gain: i64,
    serial: u64,
    link: usize,
    what: Next,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Next {
    LinesInTurn,
    LinesOutOfTurn,
    /// The lines of all streams, with packets that arrive again.
    RepeatedReceipts,
    Hidden(Packets),
}

pub(super) struct Tree {
    /// A parent comes before its children. The first link is the end of the run that is certain.
    pub(super) links: Vec<Link>,
    /// The first link with the highest score. One that is no dead end comes first.
    pub(super) best: usize,
    /// The memory of the links.
    pub(super) bytes: usize,
    tasks: BinaryHeap<Task>,
    serial: u64,
    /// The fingerprint of each state, with the number of lines that it explains and its highest score.
    visited: FxHashMap<u128, (usize, i64)>,
}

impl Tree {
    pub(super) fn new(first: Link) -> Self {
        Self {
            links: vec![first],
            best: 0,
            bytes: 0,
            tasks: BinaryHeap::new(),
            serial: 0,
            visited: FxHashMap::default(),
        }
    }

    pub(super) fn plan(&mut self, link: usize, what: Next, cost: i64) {
        self.serial += 1;
        self.tasks.push(Task {
            gain: self.links[link].course.gain() - cost,
            serial: self.serial,
            link,
            what,
        });
    }

    pub(super) fn next_task(&mut self) -> Option<(usize, Next)> {
        self.tasks.pop().map(|task| (task.link, task.what))
    }

    /// Whether the search has had no choice since the first link. Then no state can come twice.
    pub(super) fn is_straight(&self) -> bool {
        self.tasks.is_empty() && self.links.len() == 1
    }

    /// Whether nothing is left to try but the lines after the best link.
    pub(super) fn has_only_best(&self) -> bool {
        self.tasks.len() == 1
            && self.tasks.iter().all(|task| (task.link, task.what) == (self.best, Next::LinesInTurn))
    }

    /// Returns whether a state is new, or was only reached with more lines out of turn.
    pub(super) fn visit(&mut self, fingerprint: u128, course: &Course) -> bool {
        match self.visited.entry(fingerprint) {
            Entry::Occupied(known) if known.get().1 >= course.score => false,
            entry => {
                entry.insert_entry((course.lines(), course.score));
                true
            }
        }
    }

    /// Returns the position of the link.
    pub(super) fn add(&mut self, link: Link) -> usize {
        let rank = |link: &Link| (link.course.score, !link.is_dead_end);
        if rank(&link) > rank(&self.links[self.best]) {
            self.best = self.links.len();
        }
        self.bytes += link.bytes;
        self.links.push(link);
        self.links.len() - 1
    }

    /// The links after the first, up to one.
    pub(super) fn path_to(&self, last: usize) -> Vec<usize> {
        let chain = std::iter::successors(Some(last), |at| Some(self.links[*at].parent));
        let mut path = Vec::from_iter(chain.take_while(|at| *at != 0));
        path.reverse();
        path
    }

    /// Makes a link on the path to the best one the first, and drops all that does not follow from it.
    /// Returns whether that has dropped a task.
    pub(super) fn restart_at(&mut self, anchor: usize) -> bool {
        let mut moved: Vec<Option<usize>> = Vec::new();
        for (at, mut link) in std::mem::take(&mut self.links).into_iter().enumerate() {
            let parent = if at == anchor { Some(0) } else { moved.get(link.parent).copied().flatten() };
            moved.push(parent.map(|_| self.links.len()));
            if let Some(parent) = parent {
                link.parent = parent;
                self.links.push(link);
            }
        }

        let count = self.tasks.len();
        self.tasks =
            self.tasks.drain().filter_map(|task| Some(Task { link: moved[task.link]?, ..task })).collect();
        self.best = moved[self.best].unwrap_or_default();
        self.bytes = self.links.iter().map(|link| link.bytes).sum();

        let lines = self.links[0].course.lines();
        self.visited.retain(|_, (explained, _)| *explained >= lines);
        self.visited.shrink_to(2 * self.visited.len());
        self.tasks.len() < count
    }
}
