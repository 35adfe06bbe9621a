//! The mapped lines of all logs. They are read when the search needs them, and dropped when it is past them.

use super::drafts::Shapes;
use super::input::LogFile;
use super::line::LogLine;
use super::rules::{Reading, Rules};
use anyhow::{Context, ensure};
use std::collections::{BTreeSet, VecDeque};
use std::path::{Path, PathBuf};
use std::rc::Rc;
use verdi_diagnostics::render::clip;

/// The most columns of a line that a report shows.
const SHOWN_MAX: usize = 300;

/// A file, by its position, and the number of a line.
pub(super) type Place = (usize, u64);

pub(super) struct MappedLine<'r> {
    pub(super) place: Place,
    /// Its start, for reports.
    pub(super) shown: String,
    /// Whether the file ends inside it, for all that is known.
    pub(super) may_be_cut: bool,
    /// Never empty.
    pub(super) readings: Vec<Reading<'r>>,
}

pub(super) struct Lines<'r> {
    rules: &'r Rules<'r>,
    logs: Vec<Log<'r>>,
    pub(super) tally: Tally,
}

struct Log<'r> {
    file: LogFile,
    /// The position of the first of `lines` among all mapped lines.
    first: u64,
    lines: VecDeque<Rc<MappedLine<'r>>>,
    /// The nodes that may have written its lines so far.
    writers: BTreeSet<u32>,
}

/// What the lines that have been read contain.
#[derive(Default)]
pub(super) struct Tally {
    pub(super) mapped: u64,
    pub(super) unmapped: Shapes,
    /// The nodes that some line may tell from the others of their kinds.
    pub(super) named: BTreeSet<u32>,
    /// Whether a node may have lines in two logs.
    pub(super) share_writers: bool,
}

impl<'r> Lines<'r> {
    pub(super) fn open(rules: &'r Rules<'r>, paths: &[PathBuf]) -> anyhow::Result<Self> {
        let from_stdin = paths.iter().filter(|path| *path == Path::new("-")).count();
        ensure!(from_stdin < 2, "standard input can be only one of the logs");

        let mut logs = Vec::new();
        for path in paths {
            logs.push(Log {
                file: LogFile::open(path)?,
                first: 0,
                lines: VecDeque::new(),
                writers: BTreeSet::new(),
            });
        }
        Ok(Self { rules, logs, tally: Tally::default() })
    }

    pub(super) fn file_count(&self) -> usize {
        self.logs.len()
    }

    /// The names of the files whose compressed data has ended too early.
    pub(super) fn cut_files(&self) -> impl Iterator<Item = &str> {
        self.logs.iter().filter(|log| log.file.is_cut.get()).map(|log| log.file.name.as_str())
    }

    /// `name:line`.
    pub(super) fn place_text(&self, (file, number): Place) -> String {
        format!("{}:{number}", self.logs[file].file.name)
    }

    /// A mapped line of a file, by its position among these. `None` after the last.
    pub(super) fn get(&mut self, file: usize, position: u64) -> anyhow::Result<Option<Rc<MappedLine<'r>>>> {
        let at = (position - self.logs[file].first) as usize;
        while self.logs[file].lines.len() <= at {
            let Some(line) = self.read(file)? else { return Ok(None) };
            self.logs[file].lines.push_back(Rc::new(line));
        }
        Ok(Some(Rc::clone(&self.logs[file].lines[at])))
    }

    /// Forgets the lines of each file before a position.
    pub(super) fn drop_before(&mut self, positions: &[u64]) {
        for (log, position) in self.logs.iter_mut().zip(positions) {
            log.lines.drain(..(position - log.first) as usize);
            log.first = *position;
        }
    }

    /// Reads all lines for the tally.
    pub(super) fn skip_all(&mut self) -> anyhow::Result<()> {
        for file in 0..self.logs.len() {
            while self.read(file)?.is_some() {}
        }
        Ok(())
    }

    fn read(&mut self, file: usize) -> anyhow::Result<Option<MappedLine<'r>>> {
        while let Some((text, has_break)) = self.logs[file].file.next()? {
            if text.is_empty() {
                continue;
            }

            let line = LogLine::new(text);
            let place = (file, self.logs[file].file.count);
            let readings = self.rules.readings(&line).with_context(|| self.place_text(place))?;
            if readings.is_empty() {
                self.tally.unmapped.add(&line);
                continue;
            }

            self.count(file, &readings);
            let may_be_cut = !has_break && line.fields().is_none();
            let shown =
                if line.text.len() > SHOWN_MAX { clip(&line.text, SHOWN_MAX, false) } else { line.text };
            return Ok(Some(MappedLine { place, shown, may_be_cut, readings }));
        }
        Ok(None)
    }

    fn count(&mut self, file: usize, readings: &[Reading<'_>]) {
        self.tally.mapped += 1;
        for reading in readings {
            self.tally.named.extend(reading.writer.iter().flat_map(|_| &reading.nodes));
            for node in &reading.nodes {
                if self.logs[file].writers.insert(*node) {
                    self.tally.share_writers |=
                        self.logs.iter().filter(|it| it.writers.contains(node)).count() > 1;
                }
            }

            for (node, name) in (0..).zip(&self.rules.node_names) {
                let mut captures = reading.evidence().flat_map(|it| &it.captures);
                if !self.tally.named.contains(&node) && captures.any(|it| it.text.contains(name.as_str())) {
                    self.tally.named.insert(node);
                }
            }
        }
    }
}
