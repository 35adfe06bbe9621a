//! Reads all records, keeps those that the rules map, and notes each sign that something was missed.

use super::drafts::Shapes;
use super::keys::Keys;
use super::line::LogLine;
use super::rules::{Meaning, Reading, Rule, Rules};
use super::spool::{Head, LineId, MappedLine, Spool};
use super::streams::Streams;
use crate::records::{self, Damage, Record};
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
    /// The last timestamp.
    time_ns: Option<i128>,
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
        let has_time = (is_mapped || content.time_ns.is_none()) && self.read_time(record, content);
        if !is_mapped {
            self.unmapped.add(record);
            return Ok(());
        }

        let time_us = content.time_ns.map(microseconds);
        ensure!(
            time_us.is_some() || !self.needs.times,
            "the model reads `now`, but this line has no timestamp; let the program log one, such as \
             `2027-01-04T10:00:00Z`"
        );
        self.count(&meaning.readings, content);
        self.keys.iter_mut().for_each(|keys| keys.add(meaning.key.as_deref(), time_us));
        content.lines.end += 1;

        let head = Head {
            stream,
            place: record.place(),
            time_us,
            lacks_time: !has_time && time_us.is_some(),
            may_be_cut: record.damage() == Some(Damage::Unfinished),
            shown: shown(record),
        };
        self.spool.push(&MappedLine { head, readings: meaning.readings })
    }

    /// Returns whether a record has a timestamp.
    fn read_time(&mut self, record: &Record, content: &mut Content) -> bool {
        let Some(stamp) = record.time() else { return false };
        let before_ns = content.time_ns.or(self.start_us.map(|us| i128::from(us) * 1_000));
        let time_ns = before_ns.map_or(stamp.ns, |before_ns| stamp.near(before_ns));

        content.time_ns = Some(time_ns);
        self.start_us = Some(self.start_us.unwrap_or(i64::MAX).min(microseconds(time_ns)));
        true
    }

    fn add_gaps(&self, record: &Record, meaning: &Meaning<'_>, content: &mut Content) {
        let gap = |why: &str| {
            let place = self.streams.place_text(record.place());
            format!(
                "{place}: {}\n{why}\nif the line does not matter, exclude it with a rule `ignore`",
                printable(&shown(record))
            )
        };
        let may_be_mapped = meaning.readings.is_empty() && self.rules.read_fields();

        match (record.damage(), meaning.near_miss) {
            (Some(Damage::Torn), _) => content.add_gap(true, || gap("it begins as JSON, but does not parse")),
            (Some(Damage::TornInside), _) if may_be_mapped => {
                content.add_gap(true, || gap("it ends inside its JSON"))
            }
            (Some(Damage::PartMissing), _) => {
                content.add_gap(true, || {
                    gap("a part of its text is missing; `journalctl` needs `--all` for long lines")
                });
            }
            (_, Some(rule)) => {
                let may_be_step = !matches!(rule.role, LogRole::Output | LogRole::State);
                let why =
                    || format!("without its last words, it would match {}", rule_text(self.session, rule));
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

    /// Whether a node may have lines in two streams.
    pub(super) fn share_writers(&self) -> bool {
        let mut all = BTreeSet::new();
        let mut writers = self.contents.iter().flat_map(|content| &content.writers);
        self.pairing().is_none() && !writers.all(|node| all.insert(node))
    }
}

impl Content {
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
