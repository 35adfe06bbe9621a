//! Keeps the mapped lines, so that they can be searched again and in any order. Most of a long log is kept in
//! a temporary file that has no name.

use super::line::Captured;
use super::rules::{Evidence, Reading, Rules};
use crate::records::Place;
use anyhow::Context;
use serde::{Deserialize, Serialize};
use std::borrow::Cow;
use std::cell::RefCell;
use std::io::{Read, Seek, SeekFrom, Write};
use tempfile::SpooledTempFile;
use verdi_hir::hir::{Hole, Piece};

/// So many bytes are kept in memory, and so many are written at once.
const MEMORY_MAX: usize = 4 << 20;
const CHUNK: usize = 1 << 16;

const CANNOT: &str = "cannot keep the lines in a temporary file; set TMPDIR to a folder with room for them";

/// The position of a mapped line among all. Those of a stream are adjacent, and in its order.
pub(super) type LineId = usize;

pub(super) struct MappedLine<'r> {
    pub(super) head: Head,
    /// Never empty.
    pub(super) readings: Vec<Reading<'r>>,
}

/// What is known of a line without any rule.
#[derive(Clone, Deserialize, Serialize)]
pub(super) struct Head {
    pub(super) stream: usize,
    pub(super) place: Place,
    /// Its timestamp, or else the last one before it in its stream.
    pub(super) time_us: Option<i64>,
    /// Whether it has none of its own, although an earlier mapped line has.
    pub(super) lacks_time: bool,
    /// Whether its file ends inside it, for all that is known.
    pub(super) may_be_cut: bool,
    /// Its start, for reports.
    pub(super) shown: String,
}

pub(super) struct Spool<'r> {
    rules: &'r Rules<'r>,
    /// The holes of all rules. A stored capture has a position among them.
    holes: Vec<&'r Hole>,
    file: RefCell<SpooledTempFile>,
    /// The bytes that follow those of the file.
    unwritten: Vec<u8>,
    written: u64,
    /// Where each line begins, and where the last one ends.
    offsets: Vec<u64>,
    /// What is added to the times of each stream, which may have lacked the year or the date.
    pub(super) added_us: Vec<i64>,
}

#[derive(Deserialize, Serialize)]
struct StoredReading<'t> {
    kind: usize,
    nodes: Cow<'t, [u32]>,
    writer: Option<&'t str>,
    has_step: bool,
    /// Each with the position of its rule in the kind, and its answer.
    #[serde(borrow)]
    evidence: Vec<(usize, Option<usize>, Vec<StoredCapture<'t>>)>,
    #[serde(borrow)]
    parameters: Vec<StoredCapture<'t>>,
}

#[derive(Deserialize, Serialize)]
struct StoredCapture<'t> {
    hole: usize,
    text: &'t str,
    is_quoted: bool,
    is_null: bool,
}

impl<'r> Spool<'r> {
    pub(super) fn new(rules: &'r Rules<'r>) -> Self {
        let mut holes = Vec::new();
        for source in rules.all().map(|rule| rule.source) {
            for piece in source.line.iter().chain(source.answers.iter().flat_map(|(_, line)| line)) {
                if let Piece::Hole(hole) = piece
                    && !holes.contains(&hole)
                {
                    holes.push(hole);
                }
            }
        }

        let file = RefCell::new(SpooledTempFile::new(MEMORY_MAX));
        Self { rules, holes, file, unwritten: Vec::new(), written: 0, offsets: vec![0], added_us: Vec::new() }
    }

    pub(super) fn len(&self) -> usize {
        self.offsets.len() - 1
    }

    pub(super) fn push(&mut self, line: &MappedLine<'_>) -> anyhow::Result<()> {
        let readings = Vec::from_iter(line.readings.iter().map(|reading| self.stored(reading)));
        postcard::to_extend(&(&line.head, readings), &mut self.unwritten)?;
        self.offsets.push(self.written + self.unwritten.len() as u64);

        if self.unwritten.len() >= CHUNK {
            let file = self.file.get_mut();
            file.seek(SeekFrom::End(0)).and_then(|_| file.write_all(&self.unwritten)).context(CANNOT)?;
            self.written += self.unwritten.len() as u64;
            self.unwritten.clear();
        }
        Ok(())
    }

    pub(super) fn get(&self, id: LineId) -> anyhow::Result<MappedLine<'r>> {
        let start = self.offsets[id];
        let mut bytes = vec![0; (self.offsets[id + 1] - start) as usize];
        match start.checked_sub(self.written) {
            Some(at) => (&self.unwritten[at as usize..]).read_exact(&mut bytes)?,
            None => {
                let mut file = self.file.borrow_mut();
                file.seek(SeekFrom::Start(start))
                    .and_then(|_| file.read_exact(&mut bytes))
                    .context(CANNOT)?;
            }
        }

        let (mut head, readings): (Head, Vec<StoredReading<'_>>) = postcard::from_bytes(&bytes)?;
        head.time_us = head.time_us.map(|us| us + self.added_us[head.stream]);
        Ok(MappedLine {
            head,
            readings: readings.into_iter().map(|reading| self.restored(reading)).collect(),
        })
    }

    fn stored<'t>(&self, reading: &'t Reading<'_>) -> StoredReading<'t> {
        let capture = |Captured { hole, text, is_quoted, is_null }: &'t Captured| StoredCapture {
            hole: self.holes.iter().take_while(|known| **known != hole).count(),
            text,
            is_quoted: *is_quoted,
            is_null: *is_null,
        };
        let rules = &self.rules.kinds[reading.kind].rules;
        let evidence = |it: &'t Evidence<'_>| {
            let rule = rules.iter().take_while(|rule| !std::ptr::eq(rule.source, it.rule.source)).count();
            (rule, it.answer, it.captures.iter().map(capture).collect())
        };

        StoredReading {
            kind: reading.kind,
            nodes: Cow::Borrowed(&reading.nodes),
            writer: reading.writer.as_deref(),
            has_step: reading.step.is_some(),
            evidence: reading.evidence().map(evidence).collect(),
            parameters: reading.parameters.iter().map(capture).collect(),
        }
    }

    fn restored(&self, stored: StoredReading<'_>) -> Reading<'r> {
        let capture = |StoredCapture { hole, text, is_quoted, is_null }: StoredCapture<'_>| Captured {
            hole: self.holes[hole].clone(),
            text: text.to_owned(),
            is_quoted,
            is_null,
        };
        let rules = &self.rules.kinds[stored.kind].rules;
        let mut evidence = stored.evidence.into_iter().map(|(rule, answer, captures)| Evidence {
            rule: &rules[rule],
            answer,
            captures: captures.into_iter().map(capture).collect(),
        });

        Reading {
            kind: stored.kind,
            nodes: stored.nodes.into_owned(),
            writer: stored.writer.map(str::to_owned),
            step: stored.has_step.then(|| evidence.next()).flatten(),
            claims: evidence.collect(),
            parameters: stored.parameters.into_iter().map(capture).collect(),
        }
    }
}
