//! How far a run has come in each stream, and what it has cost.
//!
//! Timestamps guide the search, and never fix the order: clocks differ. The stream with the earliest next
//! line has its *turn*. A line out of turn has a cost, and is taken as a sign that its stream's clock is
//! ahead. That clock is set back for the rest of the run, so a constant skew is paid for once.

use super::super::spool::MappedLine;
use std::rc::Rc;

/// An explained line makes up for several hidden steps.
pub(super) const LINE_GAIN: i64 = 4;
pub(super) const HIDDEN_COST: i64 = 1;
/// That of a packet that arrives again, besides that of its step.
pub(super) const REPEAT_COST: i64 = 1;
pub(super) const OUT_OF_TURN_COST: i64 = 10;

#[derive(Clone)]
pub(super) struct Course {
    /// For each stream, the number of lines that are explained.
    pub(super) positions: Vec<usize>,
    /// For each stream, how far its clock seems to be ahead.
    skews_us: Rc<[i64]>,
    /// The gain of the lines, less the cost of those out of turn.
    pub(super) score: i64,
    /// The cost of the steps that no line has.
    cost: i64,
    /// The timestamp of the last line.
    pub(super) time_us: Option<i64>,
    pub(super) shift: Shift,
    /// That among the streams of one node, which have one clock.
    pub(super) own_shift: Shift,
}

/// The most by which a run has put a line before an earlier one of another stream.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(in super::super) struct Shift {
    pub(in super::super) us: i64,
    /// The stream of that line.
    pub(in super::super) stream: usize,
}

/// The next line of a stream.
pub(super) struct Turn<'a> {
    pub(super) line: Rc<MappedLine<'a>>,
    /// How much later it is than the earliest: with the skews, without, and than the earliest of its own
    /// node.
    wait_us: i64,
    shift_us: i64,
    own_shift_us: i64,
}

impl Turn<'_> {
    pub(super) fn is_due(&self) -> bool {
        self.wait_us == 0
    }
}

impl Course {
    pub(super) fn new(streams: usize) -> Self {
        let skews_us = vec![0; streams].into();
        Self {
            positions: vec![0; streams],
            skews_us,
            score: 0,
            cost: 0,
            time_us: None,
            shift: Shift::default(),
            own_shift: Shift::default(),
        }
    }

    pub(super) fn lines(&self) -> usize {
        self.positions.iter().sum()
    }

    pub(super) fn gain(&self) -> i64 {
        self.score - self.cost
    }

    /// The next lines in the order in which they are tried. One without a timestamp is always due. Of those
    /// that are due, the stream that is least advanced comes first. `clocks` is equal for the streams of one
    /// node. Without it, all lines are due.
    pub(super) fn turns<'a>(&self, next: &[Rc<MappedLine<'a>>], clocks: Option<&[usize]>) -> Vec<Turn<'a>> {
        let corrected = |line: &MappedLine<'_>| Some(line.head.time_us? - self.skews_us[line.head.stream]);
        let earliest = next.iter().filter_map(|line| corrected(line)).min();
        let earliest_written = next.iter().filter_map(|line| line.head.time_us).min();
        let after =
            |time: Option<i64>, first: Option<i64>| time.zip(first).map_or(0, |(time, first)| time - first);

        let mut turns = Vec::new();
        for line in next {
            let clock = |line: &MappedLine<'_>| clocks.map(|clocks| clocks[line.head.stream]);
            let own = next.iter().filter(|other| clocks.is_some() && clock(other) == clock(line));
            turns.push(Turn {
                line: Rc::clone(line),
                wait_us: after(corrected(line), earliest.filter(|_| clocks.is_some())),
                shift_us: after(line.head.time_us, earliest_written),
                own_shift_us: after(line.head.time_us, own.filter_map(|other| other.head.time_us).min()),
            });
        }
        turns.sort_by_key(|turn| (turn.wait_us, self.positions[turn.line.head.stream]));
        turns
    }

    pub(super) fn after_line(&self, turn: &Turn<'_>) -> Self {
        let stream = turn.line.head.stream;
        let mut next = Self { time_us: turn.line.head.time_us, ..self.clone() };
        next.positions[stream] += 1;
        next.score += LINE_GAIN;
        next.shift = next.shift.max(Shift { us: turn.shift_us, stream });
        next.own_shift = next.own_shift.max(Shift { us: turn.own_shift_us, stream });
        if !turn.is_due() {
            next.score -= OUT_OF_TURN_COST;
            Rc::make_mut(&mut next.skews_us)[stream] += turn.wait_us;
        }
        next
    }

    pub(super) fn with_cost(mut self, cost: i64) -> Self {
        self.cost += cost;
        self
    }
}
