//! Reads all records, keeps those that the rules map, and notes each sign that something was missed.

use super::drafts::Shapes;
use super::keys::Keys;
use super::line::{LogLine, Unfit};
use super::rules::{Meaning, Reading, Rule, Rules};
use super::spool::{Head, LineId, MappedLine, Spool};
use super::streams::Streams;
use crate::records::time::Stamp;
use crate::records::{self, Damage, Record, Timeline};
use anyhow::{Context, ensure};
use indexmap::IndexSet;
use smol_str::SmolStr;
use std::collections::BTreeSet;
use std::ops::Range;
use std::rc::Rc;
use verdi_diagnostics::render::{clip, printable};
use verdi_driver::session::Session;
use verdi_hir::hir::{Hole, LogRole};
use verdi_machine::Exhausted;

/// The most columns of a line that a report shows.
const SHOWN_MAX: usize = 300;

/// The most gaps of a stream that a report names.
const GAPS_MAX: usize = 3;

/// The lines of threads may be so far out of order.
const JITTER_MAX_US: i64 = 10_000_000;

/// What the model needs from the lines.
#[derive(Clone, Copy)]
pub(super) struct Needs {
    pub(super) times: bool,
    pub(super) callers: bool,
    /// The most unmapped lines whose shapes are wanted.
    pub(super) shapes_max: u64,
}

/// All that the logs contain.
pub(super) struct Log<'r> {
    pub(super) streams: Streams,
    pub(super) spool: Spool<'r>,
    /// For each stream.
    pub(super) contents: Vec<Content>,
    pub(super) keys: Option<Keys>,
    pub(super) unmapped: Shapes,
    pub(super) ignored: u64,
    pub(super) caller_names: IndexSet<SmolStr>,
    /// The first timestamp of all, which is the time of the model's start.
    pub(super) start_us: Option<i64>,
    session: &'r Session,
    pub(super) rules: &'r Rules<'r>,
    pub(super) needs: Needs,
}

/// What a stream contains.
#[derive(Default)]
pub(super) struct Content {
    pub(super) lines: Range<LineId>,
    /// The first signs that a line was missed, and the number of all.
    pub(super) gaps: Vec<String>,
    pub(super) gap_count: usize,
    /// The first mapped line before which a step may be missing.
    pub(super) incomplete_from: Option<LineId>,
    /// The nodes that may have written a line, and those that must have.
    writers: BTreeSet<u32>,
    certain_writers: BTreeSet<u32>,
    timeline: Timeline,
    /// Whether a mapped line has had a timestamp of its own.
    has_times: bool,
    /// The latest time of a mapped line.
    latest_us: Option<i64>,
}

impl<'r> Log<'r> {
    pub(super) fn new(session: &'r Session, rules: &'r Rules<'r>, streams: Streams, needs: Needs) -> Self {
        Self {
            streams,
            spool: Spool::new(rules),
            contents: Vec::new(),
            keys: rules.all().any(|rule| rule.role == LogRole::Key).then(Keys::default),
            unmapped: Shapes::new(needs.shapes_max),
            ignored: 0,
            caller_names: IndexSet::new(),
            start_us: None,
            session,
            rules,
            needs,
        }
    }

    /// Reads the streams. `poll` is called for each record, and may stop the reading.
    pub(super) fn read(
        &mut self,
        poll: &mut dyn FnMut() -> Result<(), Exhausted>,
    ) -> anyhow::Result<Result<(), Exhausted>> {
        for stream in 0..self.streams.all.len() {
            let mut content = Content { lines: self.spool.len()..self.spool.len(), ..Content::default() };
            let unmapped_before = self.unmapped.count;
            for record in records::read(self.streams.files_of(stream)) {
                let line = LogLine::new(record?);
                let place = line.record.place();
                self.add(stream, &line, &mut content).with_context(|| self.streams.place_text(place))?;
                if let Err(limit) = poll() {
                    return Ok(Err(limit));
                }
            }

            if content.lines.is_empty() && self.unmapped.count > unmapped_before {
                let name = self.streams.name(stream);
                content
                    .add_gap(true, || format!("no rule maps any line of `{name}`; `--record` drafts rules"));
            }
            self.contents.push(content);
        }
        self.align_times();
        Ok(Ok(()))
    }

    fn add(&mut self, stream: usize, line: &LogLine, content: &mut Content) -> anyhow::Result<()> {
        let record = &line.record;
        if record.damage() == Some(Damage::CutOff) {
            let name = self.streams.file_name(record.place().file);
            content.add_gap(true, || format!("`{name}` is cut off, so its end was not checked"));
            return Ok(());
        }
        if self.rules.ignores(line)? {
            self.ignored += 1;
            return Ok(());
        }

        let meaning = self.rules.meaning(line, self.streams.all[stream].home)?;
        self.add_gaps(record, &meaning, content);
        let is_mapped = !meaning.readings.is_empty();
        // Some programs put the time on a line of its own.
        let wants_time = is_mapped || self.needs.times || !content.has_times && self.streams.all.len() > 1;
        let has_time = wants_time && record.time().is_some_and(|stamp| content.take_time(stamp, is_mapped));
        if !is_mapped {
            self.unmapped.add(record);
            return Ok(());
        }

        let time_us = content.timeline.now_ns().map(microseconds);
        ensure!(
            time_us.is_some() || !self.needs.times,
            "the model reads `now`, but this line has no timestamp; let the program log one, such as \
             `2027-01-04T10:00:00Z`"
        );
        if self.needs.times
            && content.latest_us.zip(time_us).is_some_and(|(latest, own)| latest - own > JITTER_MAX_US)
        {
            content.add_gap(true, || {
                self.gap_text(record, "the model reads `now`, but the time goes back here")
            });
            content.latest_us = None;
        }
        content.latest_us = content.latest_us.max(time_us);
        content.has_times |= has_time;
        self.count(&meaning.readings, content);
        self.keys.iter_mut().for_each(|keys| keys.add(meaning.key.as_deref(), time_us));
        content.lines.end += 1;

        let head = Head {
            stream,
            place: record.place(),
            time_us,
            lacks_time: !has_time && content.has_times,
            may_be_cut: record.damage() == Some(Damage::Unfinished),
            shown: shown(record),
        };
        self.spool.push(&MappedLine { head, readings: meaning.readings })
    }

    /// Gives the streams whose timestamps lack the year or the date those of the others.
    fn align_times(&mut self) {
        let firsts = self.contents.iter().filter_map(|content| content.timeline.first());
        let reference = firsts.min_by_key(|stamp| stamp.period).map_or(0, |stamp| stamp.ns);
        for Content { timeline, lines, .. } in &self.contents {
            let added_us = microseconds(timeline.offset_towards(reference));
            self.spool.added_us.push(added_us);
            self.keys.iter_mut().for_each(|keys| keys.shift(lines.clone(), added_us));

            let first_us = timeline.first().map(|stamp| microseconds(stamp.ns) + added_us);
            self.start_us = self.start_us.into_iter().chain(first_us).min();
        }
    }

    fn gap_text(&self, record: &Record, why: &str) -> String {
        let place = self.streams.place_text(record.place());
        let advice = "if the line does not matter, exclude it with a rule `ignore`";
        format!("{place}: {}\n{why}\n{advice}", printable(&shown(record)))
    }

    fn add_gaps(&self, record: &Record, meaning: &Meaning<'_>, content: &mut Content) {
        let gap = |why: &str| self.gap_text(record, why);
        let may_be_mapped = || meaning.readings.is_empty() && self.rules.read_field_in(record.text());

        match (record.damage(), meaning.near_miss) {
            (Some(Damage::Torn), _) => content.add_gap(true, || gap("it begins as JSON, but does not parse")),
            (Some(Damage::TornInside), _) if may_be_mapped() => {
                content.add_gap(true, || gap("its JSON does not parse"))
            }
            (Some(Damage::PartMissing), _) => {
                content.add_gap(true, || {
                    gap("a part of its text is missing; `journalctl` needs `--all` for long lines")
                });
            }
            (_, Some((rule, unfit))) => {
                let may_be_step = !matches!(rule.role, LogRole::Output | LogRole::State);
                let how = if unfit == Unfit::FurtherWords {
                    "without its last words"
                } else {
                    "with a further field"
                };
                let why = || format!("{how}, it would match {}", rule_text(self.session, rule));
                content.add_gap(may_be_step, || gap(&why()));
            }
            _ => {}
        }
    }

    fn count(&mut self, readings: &[Reading<'_>], content: &mut Content) {
        content.writers.extend(readings.iter().flat_map(|reading| &reading.nodes));
        if let [reading] = readings
            && let [node] = reading.nodes[..]
        {
            content.certain_writers.insert(node);
        }

        if self.needs.callers {
            let captures = readings.iter().flat_map(Reading::evidence).flat_map(|it| &it.captures);
            self.caller_names
                .extend(captures.filter(|it| it.hole == Hole::Caller).map(|it| SmolStr::new(&it.text)));
        }
    }

    /// The nodes of the streams as far as they are known, if each logging node has a stream of its own.
    pub(super) fn pairing(&self) -> Option<Rc<[Option<u32>]>> {
        let nodes: usize = self.rules.kinds.iter().map(|kind| kind.nodes.len()).sum();
        if nodes != self.contents.len() || nodes < 2 {
            return None;
        }

        let mut pairing = Vec::new();
        for (stream, content) in self.streams.all.iter().zip(&self.contents) {
            let mut own = content.certain_writers.clone();
            own.extend(stream.home.map(|home| home.node));
            let node = own.pop_first();
            if !own.is_empty() || node.is_some() && pairing.contains(&node) {
                return None;
            }
            pairing.push(node);
        }
        Some(pairing.into())
    }

    /// For each stream, the first one with the same clock: the same node must have written both.
    pub(super) fn clocks(&self) -> Vec<usize> {
        let first = |(at, own): (usize, &Content)| {
            let is_same = |other: &Content| own.writers.len() == 1 && own.writers == other.writers;
            self.contents.iter().position(is_same).unwrap_or(at)
        };
        self.contents.iter().enumerate().map(first).collect()
    }

    /// Whether a node may have lines in two streams.
    pub(super) fn share_writers(&self) -> bool {
        let mut all = BTreeSet::new();
        let mut writers = self.contents.iter().flat_map(|content| &content.writers);
        self.pairing().is_none() && !writers.all(|node| all.insert(node))
    }
}

impl Content {
    /// Returns whether a timestamp counts. Those of the mapped lines decide which form they have, because a
    /// banner or a stack trace may have another.
    fn take_time(&mut self, stamp: Stamp, is_mapped: bool) -> bool {
        let differs = self.timeline.first().is_some_and(|first| first.period != stamp.period);
        match (is_mapped, self.has_times) {
            (false, true) if differs => return false,
            (true, false) if differs => self.timeline = Timeline::default(),
            _ => {}
        }
        self.timeline.advance(stamp)
    }

    fn add_gap(&mut self, may_be_step: bool, text: impl FnOnce() -> String) {
        self.gap_count += 1;
        if self.gaps.len() < GAPS_MAX {
            self.gaps.push(text());
        }
        self.incomplete_from = self.incomplete_from.or(may_be_step.then_some(self.lines.end));
    }
}

fn microseconds(ns: i128) -> i64 {
    // Differences of times must not overflow.
    const LIMIT: i128 = i64::MAX as i128 / 8;
    (ns / 1_000).clamp(-LIMIT, LIMIT) as i64
}

fn shown(record: &Record) -> String {
    let text = match record.object() {
        Some(object) if record.text().is_empty() || record.text().contains('\n') => &object.to_string(),
        _ => record.text(),
    };
    if text.len() > SHOWN_MAX { clip(text, SHOWN_MAX, false) } else { text.to_owned() }
}

/// A rule as it is written, with its place.
pub(super) fn rule_text(session: &Session, rule: &Rule<'_>) -> String {
    let span = rule.source.span;
    let (line, _) = session.files.position(span.file, span.start);
    let source = clip(&verdi_syntax::one_line(session.files.slice(span)), SHOWN_MAX, false);
    format!("`{source}` ({}:{line})", session.files.name(span.file))
}
