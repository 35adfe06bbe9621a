//! Takes what a program has printed out of the entries of Docker's `json-file`, of journald and of CRI.
//!
//! Each of these splits a long line into parts. The parts of standard output and standard error, or of two
//! processes, may alternate.

use super::file::cleaned;
use super::time::{self, Stamp};
use super::{Damage, Line, Place};
use indexmap::IndexMap;
use serde_json::{Value as Json, json};
use std::collections::VecDeque;
use std::rc::Rc;

/// The fields that Docker writes. Collectors that copy its entries add others, and drop the line break.
const DOCKER_FIELDS: [&str; 4] = ["log", "stream", "time", "attrs"];

/// What a wrapper says about a line.
#[derive(Debug)]
pub(super) struct Wrapper {
    pub(super) time: Option<Stamp>,
    pub(super) fields: Json,
}

/// A program's line, or its first parts.
struct Part {
    place: Place,
    wrapper: Wrapper,
    /// The wrapper's field for the text.
    field: &'static str,
    text: String,
    /// What the parts of one line have in common.
    source: String,
    is_last: bool,
    /// What is wrong if no further part follows.
    damage: Option<Damage>,
}

/// The entries of a log, with the lines of the program in the place of each wrapper's.
pub(super) struct Unwrapped<E> {
    entries: E,
    /// The lines that lack their last parts, by their sources.
    unfinished: IndexMap<String, Part>,
    found: VecDeque<Line>,
}

impl<E: Iterator<Item = anyhow::Result<Line>>> Unwrapped<E> {
    pub(super) fn new(entries: E) -> Self {
        Self { entries, unfinished: IndexMap::new(), found: VecDeque::new() }
    }

    fn read(&mut self) -> anyhow::Result<Option<Line>> {
        while self.found.is_empty() {
            let Some(entry) = self.entries.next().transpose()? else {
                for part in std::mem::take(&mut self.unfinished).into_values() {
                    self.add_lines(part);
                }
                break;
            };
            let Some(part) = of_docker(&entry).or_else(|| of_journal(&entry)).or_else(|| of_cri(&entry))
            else {
                return Ok(Some(entry));
            };
            self.join(part);
        }
        Ok(self.found.pop_front())
    }

    fn join(&mut self, mut part: Part) {
        if let Some(mut earlier) = self.unfinished.shift_remove(&part.source) {
            earlier.text += &part.text;
            let damage = if part.is_last { part.damage } else { Some(Damage::PartMissing) };
            part = Part { is_last: part.is_last, damage, ..earlier };
        }

        if part.is_last {
            self.add_lines(part);
        } else {
            self.unfinished.insert(part.source.clone(), part);
        }
    }

    fn add_lines(&mut self, Part { place, mut wrapper, field, text, damage, .. }: Part) {
        let text = text.trim_end();
        wrapper.fields[field] = text.into();
        let wrapper = Some(Rc::new(wrapper));
        for line in text.split('\n') {
            self.found.push_back(Line {
                place,
                text: cleaned(line),
                damage,
                wrapper: wrapper.clone(),
                object: None,
            });
        }
    }
}

impl<E: Iterator<Item = anyhow::Result<Line>>> Iterator for Unwrapped<E> {
    type Item = anyhow::Result<Line>;

    fn next(&mut self) -> Option<Self::Item> {
        self.read().transpose()
    }
}

fn of_docker(entry: &Line) -> Option<Part> {
    let (object, _) = entry.object.as_ref()?;
    let text = object.get("log")?.as_str()?;
    let source = object["stream"].as_str().filter(|it| matches!(*it, "stdout" | "stderr"))?;
    let is_copy = object.as_object()?.keys().any(|name| !DOCKER_FIELDS.contains(&name.as_str()));

    let is_last = text.ends_with('\n') || is_copy;
    Some(Part {
        place: entry.place,
        wrapper: Wrapper { time: time::in_object(object), fields: object.clone() },
        field: "log",
        text: text.to_owned(),
        source: source.to_owned(),
        is_last,
        damage: (!is_last).then_some(Damage::Unfinished),
    })
}

fn of_journal(entry: &Line) -> Option<Part> {
    let (object, _) = entry.object.as_ref()?;
    let time = time::of_value(object.get("__REALTIME_TIMESTAMP")?);
    // Text with control codes is a list of bytes. Without `--all`, a long one is `null`.
    let text = match object.get("MESSAGE")? {
        Json::String(text) => Some(text.clone()),
        bytes => serde_json::from_value(bytes.clone()).ok().map(String::from_utf8_lossy_owned),
    };

    let is_last = object["_LINE_BREAK"] != "line-max" && object["CONTAINER_PARTIAL_MESSAGE"] != "true";
    let source =
        ["_STREAM_ID", "CONTAINER_ID", "PRIORITY"].map(|name| object[name].as_str().unwrap_or_default());
    Some(Part {
        place: entry.place,
        wrapper: Wrapper { time, fields: object.clone() },
        field: "MESSAGE",
        damage: (!is_last || text.is_none()).then_some(Damage::PartMissing),
        text: text.unwrap_or_default(),
        source: source.join(" "),
        is_last,
    })
}

fn of_cri(entry: &Line) -> Option<Part> {
    let [time, source, tag, text] = cri_columns(&entry.text)?;
    let is_last = tag.starts_with('F');
    Some(Part {
        place: entry.place,
        wrapper: Wrapper { time: time::in_text(time), fields: json!({ "time": time, "stream": source }) },
        field: "log",
        text: text.to_owned(),
        source: source.to_owned(),
        is_last,
        damage: if is_last { entry.damage } else { Some(Damage::PartMissing) },
    })
}

pub(super) fn is_cri(line: &str) -> bool {
    cri_columns(line).is_some()
}

/// The time, the stream, the tags and the text of a line such as `2027-01-04T10:00:00Z stdout F hello`.
fn cri_columns(line: &str) -> Option<[&str; 4]> {
    let mut columns = line.splitn(4, ' ');
    let time = columns.next().filter(|it| it.as_bytes().get(10) == Some(&b'T'))?;
    let source = columns.next().filter(|it| matches!(*it, "stdout" | "stderr"))?;
    let tags = columns.next().filter(|it| matches!(it.split(':').next(), Some("F" | "P")))?;
    Some([time, source, tags, columns.next().unwrap_or_default()])
}
