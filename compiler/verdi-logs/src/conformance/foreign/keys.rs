//! Splits the mapped lines by the rule `key`. Each part is searched alone, from the start of the model.

use super::log::Content;
use super::spool::LineId;
use indexmap::IndexSet;
use smol_str::SmolStr;
use std::ops::Range;

/// The lines that one search explains, for each stream and in its order.
#[derive(Clone)]
pub(super) enum Part {
    Whole(Vec<Range<LineId>>),
    Some(Vec<Vec<LineId>>),
}

impl Part {
    pub(super) fn whole(contents: &[Content]) -> Self {
        Self::Whole(contents.iter().map(|content| content.lines.clone()).collect())
    }

    pub(super) fn get(&self, stream: usize, position: usize) -> Option<LineId> {
        match self {
            Self::Whole(ranges) => ranges[stream].clone().nth(position),
            Self::Some(lines) => lines[stream].get(position).copied(),
        }
    }
}

/// The key and the time of each mapped line.
#[derive(Default)]
pub(super) struct Keys {
    names: IndexSet<SmolStr>,
    of_lines: Vec<(Option<u32>, Option<i64>)>,
}

/// The lines of each key, and those without one.
pub(super) struct Groups<'k> {
    keys: &'k Keys,
    streams: Vec<Range<LineId>>,
    /// Ordered by their keys, and then by their positions.
    keyed: Vec<LineId>,
    /// For each stream.
    pub(super) keyless: Vec<Vec<LineId>>,
}

/// The lines of one key.
#[derive(Clone, Copy)]
pub(super) struct Group<'k> {
    pub(super) name: &'k str,
    pub(super) lines: &'k [LineId],
}

impl Keys {
    pub(super) fn add(&mut self, key: Option<&str>, time_us: Option<i64>) {
        let key = key.map(|key| self.names.insert_full(key.into()).0 as u32);
        self.of_lines.push((key, time_us));
    }

    pub(super) fn groups(&self, contents: &[Content]) -> Groups<'_> {
        let has_key = |line: &LineId| self.of_lines[*line].0.is_some();
        let mut keyed = Vec::from_iter((0..self.of_lines.len()).filter(has_key));
        keyed.sort_by_key(|line| self.of_lines[*line].0);

        let streams = Vec::from_iter(contents.iter().map(|content| content.lines.clone()));
        let keyless =
            streams.iter().map(|lines| lines.clone().filter(|line| !has_key(line)).collect()).collect();
        Groups { keys: self, streams, keyed, keyless }
    }

    fn time_us(&self, line: LineId) -> Option<i64> {
        self.of_lines[line].1
    }
}

impl Groups<'_> {
    pub(super) fn len(&self) -> usize {
        self.keys.names.len()
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = Group<'_>> {
        let key = |line: &LineId| self.keys.of_lines[*line].0;
        let groups = self.keyed.chunk_by(move |one, other| key(one) == key(other));
        self.keys.names.iter().zip(groups).map(|(name, lines)| Group { name, lines })
    }

    /// The lines without a key that the lines of a group surround, as positions in each stream's `keyless`.
    pub(super) fn surrounded(&self, group: Group<'_>) -> Vec<Range<usize>> {
        let in_stream = |(lines, keyless): (&Range<LineId>, &Vec<LineId>)| {
            let mut first = keyless.len();
            let mut end = 0;
            for &line in group.lines.iter().filter(|_| !keyless.is_empty()) {
                let around = self.positions_around(line, lines, keyless);
                first = first.min(around.start);
                end = end.max(around.end);
            }
            first.min(end)..end
        };
        self.streams.iter().zip(&self.keyless).map(in_stream).collect()
    }

    /// Like [`Self::surrounded`], with all that come earlier.
    pub(super) fn up_to(&self, group: Group<'_>) -> Vec<Range<usize>> {
        self.surrounded(group).into_iter().map(|range| 0..range.end).collect()
    }

    /// Where a line may stand among the keyless lines of a stream. Only timestamps compare it with those of
    /// another stream.
    fn positions_around(&self, line: LineId, stream: &Range<LineId>, keyless: &[LineId]) -> Range<usize> {
        if stream.contains(&line) {
            let position = keyless.partition_point(|other| *other < line);
            return position..position;
        }

        let time_us = self
            .keys
            .time_us(line)
            .filter(|_| keyless.last().is_some_and(|it| self.keys.time_us(*it).is_some()));
        let Some(time_us) = time_us else { return 0..keyless.len() };
        let before = keyless.partition_point(|other| self.keys.time_us(*other) < Some(time_us));
        before..keyless.partition_point(|other| self.keys.time_us(*other) <= Some(time_us))
    }

    /// The lines of a group, with some keyless ones of each stream.
    pub(super) fn part(&self, group: Group<'_>, joined: &[Range<usize>]) -> Part {
        let mut part = Vec::new();
        for ((lines, keyless), joined) in self.streams.iter().zip(&self.keyless).zip(joined) {
            let own = group.lines.iter().filter(|line| lines.contains(line));
            let mut all = Vec::from_iter(own.chain(&keyless[joined.clone()]).copied());
            all.sort_unstable();
            part.push(all);
        }
        Part::Some(part)
    }
}
