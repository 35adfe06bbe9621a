//! The lines at which a search is stuck, and which of them is likeliest to be wrong.

use super::super::spool::{Head, MappedLine};
use super::super::steps::Miss;
use super::course::Course;

/// A line, and its nearest failure.
#[derive(Clone)]
pub(in super::super) struct Stuck {
    pub(in super::super) head: Head,
    pub(in super::super) miss: Miss,
    position: usize,
}

pub(super) struct Blame {
    /// For each stream, the most lines that a state has explained.
    pub(super) reached: Vec<usize>,
    /// For each stream, the last line that has failed.
    furthest: Vec<Option<Stuck>>,
    /// The line that was due in the stuck state with the highest score, and that score.
    due: Option<(i64, Stuck)>,
}

impl Stuck {
    fn new(course: &Course, line: &MappedLine<'_>, miss: &Miss) -> Self {
        Self { head: line.head.clone(), miss: miss.clone(), position: course.positions[line.head.stream] }
    }
}

impl Blame {
    pub(super) fn new(streams: usize) -> Self {
        Self { reached: vec![0; streams], furthest: vec![None; streams], due: None }
    }

    pub(super) fn reach(&mut self, course: &Course) {
        for (reached, position) in self.reached.iter_mut().zip(&course.positions) {
            *reached = (*reached).max(*position);
        }
    }

    /// Notes that a line has failed in a state. `is_stuck` says that it is due, and that no due line leads
    /// on.
    pub(super) fn note(&mut self, course: &Course, line: &MappedLine<'_>, miss: &Miss, is_stuck: bool) {
        let position = course.positions[line.head.stream];
        let furthest = &mut self.furthest[line.head.stream];
        if furthest.as_ref().is_none_or(|it| (it.position, it.miss.nearness()) < (position, miss.nearness()))
        {
            *furthest = Some(Stuck::new(course, line, miss));
        }

        let is_likelier = |(score, known): &(i64, Stuck)| match known.head.place == line.head.place {
            true => (*score, known.miss.nearness()) < (course.score, miss.nearness()),
            false => (*score, known.miss.suspicion()) < (course.score, miss.suspicion()),
        };
        if is_stuck && self.due.as_ref().is_none_or(is_likelier) {
            self.due = Some((course.score, Stuck::new(course, line, miss)));
        }
    }

    /// Whether a state with a score was stuck.
    pub(super) fn is_stuck_at(&self, score: i64) -> bool {
        self.due.as_ref().is_some_and(|(own, _)| *own >= score)
    }

    /// The line to blame, and then the stuck line of each other stream. If the search `is_exhausted`, the
    /// first is one that no run gets past, if there is such a line.
    pub(super) fn lines(self, is_exhausted: bool) -> Vec<Stuck> {
        let is_impassable = |stuck: &Stuck| stuck.position == self.reached[stuck.head.stream];
        let mut lines = Vec::from_iter(self.furthest.into_iter().flatten().filter(is_impassable));
        lines.sort_by_key(|stuck| (stuck.head.time_us, std::cmp::Reverse(stuck.miss.suspicion())));

        if let Some((_, due)) =
            self.due.filter(|(_, due)| !is_exhausted || lines.is_empty() || is_impassable(due))
        {
            lines.retain(|stuck| stuck.head.stream != due.head.stream);
            lines.insert(0, due);
        }
        lines
    }
}
