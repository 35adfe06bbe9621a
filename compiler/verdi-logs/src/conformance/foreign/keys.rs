//! Splits the mapped lines by the rule `key`. Each part is searched alone.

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
    /// The lines without a key, as the timestamps merge them.
    pub(super) keyless: Vec<LineId>,
    /// For each stream, the positions of its lines in `keyless`.
    keyless_of: Vec<Vec<usize>>,
}

/// The lines of one key.
#[derive(Clone, Copy)]
pub(super) struct Group<'k> {
    pub(super) name: &'k str,
    pub(super) lines: &'k [LineId],
    /// So many of the keyless lines come before all of them.
    pub(super) start: usize,
}

impl Keys {
    pub(super) fn add(&mut self, key: Option<&str>, time_us: Option<i64>) {
        let key = key.map(|key| self.names.insert_full(key.into()).0 as u32);
        self.of_lines.push((key, time_us));
    }

    /// Adds to the times of some lines.
    pub(super) fn shift(&mut self, lines: Range<LineId>, offset_us: i64) {
        self.of_lines[lines]
            .iter_mut()
            .filter_map(|(_, time)| time.as_mut())
            .for_each(|time| *time += offset_us);
    }

    pub(super) fn groups(&self, contents: &[Content]) -> Groups<'_> {
        let has_key = |line: &LineId| self.of_lines[*line].0.is_some();
        let mut keyed = Vec::from_iter((0..self.of_lines.len()).filter(has_key));
        keyed.sort_by_key(|line| self.of_lines[*line].0);

        let streams = Vec::from_iter(contents.iter().map(|content| content.lines.clone()));
        let mut merged = Vec::new();
        for (stream, lines) in streams.iter().enumerate() {
            // The order of a stream stands, even if its times go back.
            let mut latest = None;
            for line in lines.clone().filter(|line| !has_key(line)) {
                latest = latest.max(self.time_us(line));
                merged.push((latest, line, stream));
            }
        }
        merged.sort_unstable();

        let mut keyless_of = vec![Vec::new(); streams.len()];
        for (position, (.., stream)) in merged.iter().enumerate() {
            keyless_of[*stream].push(position);
        }
        let keyless = merged.into_iter().map(|(_, line, _)| line).collect();
        Groups { keys: self, streams, keyed, keyless, keyless_of }
    }

    fn time_us(&self, line: LineId) -> Option<i64> {
        self.of_lines[line].1
    }
}

impl Groups<'_> {
    pub(super) fn len(&self) -> usize {
        self.keys.names.len()
    }

    /// The groups, in the order of their starts.
    pub(super) fn in_order(&self) -> Vec<Group<'_>> {
        let key = |line: &LineId| self.keys.of_lines[*line].0;
        let all = self.keys.names.iter().zip(self.keyed.chunk_by(|one, other| key(one) == key(other)));
        let mut groups = Vec::from_iter(all.map(|(name, lines)| {
            let first_later =
                |stream: usize| self.keyless_of[stream].get(self.surrounded(lines, stream, 0).start).copied();
            let start = (0..self.streams.len()).filter_map(first_later).min().unwrap_or(self.keyless.len());
            Group { name, lines, start }
        }));
        groups.sort_by_key(|group| group.start);
        groups
    }

    pub(super) fn share_stream(&self, one: LineId, other: LineId) -> bool {
        self.streams.iter().any(|stream| stream.contains(&one) && stream.contains(&other))
    }

    pub(super) fn has_several_streams(&self) -> bool {
        self.streams.len() > 1
    }

    /// The keyless lines from the start of a group to its last line, if other clocks are so far ahead.
    pub(super) fn joined(&self, group: Group<'_>, skew_us: i64) -> Vec<LineId> {
        let mut joined = Vec::new();
        for (stream, positions) in self.keyless_of.iter().enumerate() {
            let first = positions.partition_point(|position| *position < group.start);
            let end = self.surrounded(group.lines, stream, skew_us).end;
            joined.extend(positions[first.min(end)..end].iter().map(|position| self.keyless[*position]));
        }
        joined
    }

    /// The keyless lines of a stream that some lines surround, as positions among those of the stream.
    fn surrounded(&self, lines: &[LineId], stream: usize, skew_us: i64) -> Range<usize> {
        let all = lines.iter().map(|line| self.positions_around(*line, stream, skew_us));
        all.reduce(|one, other| one.start.min(other.start)..one.end.max(other.end)).unwrap_or_default()
    }

    /// Where a line may stand among the keyless lines of a stream. Only timestamps compare it with those of
    /// another stream.
    fn positions_around(&self, line: LineId, stream: usize, skew_us: i64) -> Range<usize> {
        let keyless = &self.keyless_of[stream];
        if self.streams[stream].contains(&line) {
            let position = keyless.partition_point(|at| self.keyless[*at] < line);
            return position..position;
        }

        let time_at = |at: &usize| self.keys.time_us(self.keyless[*at]);
        let time_us = self.keys.time_us(line).map(|own| own + skew_us);
        if time_us.is_none() || keyless.last().and_then(time_at).is_none() {
            return 0..keyless.len();
        }
        keyless.partition_point(|at| time_at(at) < time_us)
            ..keyless.partition_point(|at| time_at(at) <= time_us)
    }

    pub(super) fn part(&self, lines: &[LineId]) -> Part {
        let of_stream = |stream: &Range<LineId>| {
            let mut own = Vec::from_iter(lines.iter().copied().filter(|line| stream.contains(line)));
            own.sort_unstable();
            own
        };
        Part::Some(self.streams.iter().map(of_stream).collect())
    }
}
