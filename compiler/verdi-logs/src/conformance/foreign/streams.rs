//! The logs that the command line names. A *stream* is a file with its rotated predecessors, and is read in
//! its order.

use super::line::LogLine;
use super::rules::Rules;
use crate::records::rotation::{Age, Rotated};
use crate::records::time::Period;
use crate::records::{self, Place, Timeline, name_of};
use anyhow::{bail, ensure};
use std::path::{Path, PathBuf};

/// A line may be so much older than the last one of the file before it.
const OVERLAP_MAX_NS: i128 = 100_000_000;

/// Files that are closer than this are taken to be in the order of their timestamps, at any time of day.
const SHIFT_MIN_NS: i128 = 10_000_000_000;

const HOUR_NS: i128 = 3_600_000_000_000;

pub(super) struct Streams {
    pub(super) all: Vec<Stream>,
    /// The files of all streams.
    files: Vec<PathBuf>,
}

pub(super) struct Stream {
    /// The positions of its files, the oldest first.
    files: Vec<usize>,
    /// The name of its newest file, even if that is not given.
    base: PathBuf,
    pub(super) home: Option<Home>,
}

/// The node that has written the lines of a stream which name no writer.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) struct Home {
    pub(super) node: u32,
    /// Whether the command line says so. A mere name of a file leaves room for the lines of other kinds.
    pub(super) is_stated: bool,
}

/// The name and the file of an argument `NAME=FILE`. Any other argument is a file.
pub fn split_argument(argument: &Path) -> (Option<&str>, &Path) {
    let parts = argument.to_str().filter(|_| !argument.exists()).and_then(|text| text.split_once('='));
    parts.map_or((None, argument), |(name, file)| (Some(name), Path::new(file)))
}

impl Streams {
    pub(super) fn new(arguments: &[PathBuf], rules: &Rules<'_>) -> anyhow::Result<Self> {
        let files = Vec::from_iter(arguments.iter().map(|argument| split_argument(argument).1.to_owned()));
        let mut streams = Self { all: Vec::new(), files };
        for (position, argument) in arguments.iter().enumerate() {
            let node = split_argument(argument).0.map(|name| stated_node(name, rules)).transpose()?;
            streams.add(position, node.map(|node| Home { node, is_stated: true }))?;
        }

        for mut stream in std::mem::take(&mut streams.all) {
            stream.files.sort_by_cached_key(|at| Rotated::of(&streams.files[*at]).age);
            for files in streams.successions(&stream, rules)? {
                streams.all.push(Stream { files, base: stream.base.clone(), home: stream.home });
            }
        }
        streams.find_homes_by_names(rules);
        streams.find_homes_by_folders(rules);
        Ok(streams)
    }

    fn add(&mut self, position: usize, home: Option<Home>) -> anyhow::Result<()> {
        let path = &self.files[position];
        let real = |path: &Path| path.canonicalize().unwrap_or_else(|_| path.to_owned());
        if self.files[..position].iter().any(|earlier| real(earlier) == real(path)) {
            ensure!(path != Path::new("-"), "standard input can be only one of the logs");
            bail!("`{}` is given twice", path.display());
        }

        let rotated = Rotated::of(path);
        let is_part = rotated.is_evident() || self.files.contains(&rotated.base);
        let base = if is_part { rotated.base } else { path.clone() };
        let is_own =
            |it: &&mut Stream| it.base == base && (it.home == home || it.home.is_none() || home.is_none());
        match self.all.iter_mut().find(is_own) {
            Some(stream) => {
                stream.files.push(position);
                stream.home = stream.home.or(home);
            }
            None => self.all.push(Stream { files: vec![position], base, home }),
        }
        Ok(())
    }

    /// Orders some files whose names say that they are one log, and tells apart those that were written at
    /// the same time. Some programs give the newest file the highest number, or give each process a file.
    fn successions(&self, stream: &Stream, rules: &Rules<'_>) -> anyhow::Result<Vec<Vec<usize>>> {
        let by_names = Ok(vec![stream.files.clone()]);
        if stream.files.len() == 1 || !stream.files.iter().all(|file| self.files[*file].is_file()) {
            return by_names;
        }

        let mut spans = Vec::new();
        let mut unmapped = Vec::new();
        for &file in &stream.files {
            match mapped_times(&self.files[file], stream.home, rules)? {
                None => unmapped.push(file),
                Some(span) if span.first().is_some_and(|it| it.period != Period::Daily) => {
                    spans.push((span, file))
                }
                Some(_) => return by_names,
            }
        }
        if spans.is_empty() {
            return by_names;
        }

        let reference = spans[0].0.first().map_or(0, |stamp| stamp.ns);
        let instants = |(timeline, file): &(Timeline, usize)| {
            let ends = [timeline.first().map(|stamp| stamp.ns), timeline.now_ns()];
            (ends.map(|ns| ns.unwrap_or_default() + timeline.offset_towards(reference)), *file)
        };
        let mut spans = Vec::from_iter(spans.iter().map(instants));
        // Summer time ends at night. The file without an age may then be the newest, although it seems older.
        let seems_older = |first: i128, file: usize| {
            let others_end = spans.iter().map(|([_, last], _)| *last).max().unwrap_or(first);
            self.files[file] == stream.base
                && first.div_euclid(HOUR_NS).rem_euclid(24) < 4
                && (SHIFT_MIN_NS..HOUR_NS).contains(&(others_end - first))
        };
        let newest =
            spans.iter().find(|([first, _], file)| seems_older(*first, *file)).map(|(_, file)| *file);
        spans.sort_by_key(|([first, _], file)| (Some(*file) == newest, *first));

        let mut successions: Vec<(i128, Vec<usize>)> = Vec::new();
        for ([first, last], file) in spans {
            match successions.iter_mut().find(|(end, _)| *end - OVERLAP_MAX_NS <= first) {
                Some((end, files)) => {
                    *end = last;
                    files.push(file);
                }
                None => successions.push((last, vec![file])),
            }
        }
        successions[0].1.extend(unmapped);
        Ok(successions.into_iter().map(|(_, files)| files).collect())
    }

    /// The name of a file is that of its stream's node, unless logs in other folders have that name too.
    fn find_homes_by_names(&mut self, rules: &Rules<'_>) {
        for at in 0..self.all.len() {
            let base = &self.all[at].base;
            let is_unique =
                self.all.iter().all(|it| it.base == *base || it.base.file_name() != base.file_name());
            let node =
                stems(base).into_iter().find_map(|stem| rules.logging_node(&stem)).filter(|_| is_unique);
            self.all[at].home = self.all[at].home.or(node.map(|node| Home { node, is_stated: false }));
        }
    }

    /// A folder names the node of a stream, unless other logs are in it too.
    fn find_homes_by_folders(&mut self, rules: &Rules<'_>) {
        for at in 0..self.all.len() {
            let base = &self.all[at].base;
            let others = || self.all.iter().filter(|it| it.base != *base);
            let is_own = |folder: &&Path| !others().any(|it| it.base.starts_with(folder));
            let folders = base.ancestors().skip(1).take_while(is_own);
            // All folders up to the root would be those of a single log.
            let mut folders = folders.take(if others().count() == 0 { 1 } else { usize::MAX });
            let node = folders.find_map(|folder| rules.logging_node(folder.file_name()?.to_str()?));
            self.all[at].home = self.all[at].home.or(node.map(|node| Home { node, is_stated: false }));
        }
    }

    /// The files of a stream with their positions, the oldest first.
    pub(super) fn files_of(&self, stream: usize) -> Vec<(usize, PathBuf)> {
        self.all[stream].files.iter().map(|at| (*at, self.files[*at].clone())).collect()
    }

    /// The name of a stream's newest file.
    pub(super) fn name(&self, stream: usize) -> String {
        self.all[stream].files.last().map(|at| self.file_name(*at)).unwrap_or_default()
    }

    pub(super) fn file_name(&self, file: usize) -> String {
        name_of(&self.files[file])
    }

    /// `name:line`.
    pub(super) fn place_text(&self, place: Place) -> String {
        format!("{}:{}", self.file_name(place.file), place.line)
    }

    /// The newest of the files that precede a stream in its folder, and that are not given.
    pub(super) fn predecessor(&self, stream: usize) -> Option<PathBuf> {
        let Stream { files, base, .. } = &self.all[stream];
        let oldest: Age = Rotated::of(&self.files[*files.first()?]).age;
        let folder = base.parent().filter(|it| *it != Path::new("")).unwrap_or(Path::new("."));
        let neighbours =
            folder.read_dir().ok()?.flatten().map(|entry| base.with_file_name(entry.file_name()));
        let parts = neighbours.map(|path| (Rotated::of(&path), path));
        let older = parts
            .filter(|(it, _)| it.base == *base && it.age < oldest)
            .filter(|(_, path)| !self.files.contains(path));
        older.map(|(it, path)| (it.age, path)).max().map(|(_, path)| path)
    }
}

/// The timeline of the lines of a file that the rules map. `None` if there are none.
fn mapped_times(path: &Path, home: Option<Home>, rules: &Rules<'_>) -> anyhow::Result<Option<Timeline>> {
    let mut found: Option<Timeline> = None;
    for record in records::read(vec![(0, path.to_owned())]) {
        let line = LogLine::new(record?);
        // Errors are reported with their places, when the stream is read.
        let is_mapped = rules.meaning(&line, home).is_ok_and(|it| !it.readings.is_empty());
        if is_mapped && rules.ignores(&line).is_ok_and(|is_ignored| !is_ignored) {
            let timeline = found.get_or_insert_default();
            line.record.time().into_iter().for_each(|stamp| _ = timeline.advance(stamp));
        }
    }
    Ok(found)
}

fn stated_node(name: &str, rules: &Rules<'_>) -> anyhow::Result<u32> {
    let Some(node) = rules.logging_node(name) else {
        let nodes = rules.kinds.iter().flat_map(|kind| &kind.nodes);
        let names = Vec::from_iter(nodes.map(|node| format!("`{}`", rules.node_names[*node as usize])));
        bail!(
            "there is no such file, and no node with a log is called `{name}`; there are {}",
            names.join(", ")
        );
    };
    Ok(node)
}

/// The name of a file, and that name without each of its extensions.
fn stems(path: &Path) -> Vec<String> {
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    let ends = name.rmatch_indices('.').map(|(at, _)| at);
    std::iter::once(name.len()).chain(ends).map(|end| name[..end].to_owned()).collect()
}
