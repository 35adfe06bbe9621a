//! Reads the event log of a node of an emitted program. `verdi_runtime::events` defines its format.

use crate::decoded::decoded;
use crate::records::rotation::older_files;
use anyhow::{Context, bail, ensure};
use serde_json::Value as Json;
use std::fs::File;
use std::io::BufRead;
use std::path::{Path, PathBuf};
use verdi_core::{Program, Value};
use verdi_driver::trace::values::emitted::{Renumber, from_plain};
use verdi_machine::Event;

/// An event at a node, and what its handler did.
#[derive(Clone, Debug)]
pub(super) struct LogEntry {
    /// The file and line.
    pub(super) place: String,
    pub(super) node: u32,
    /// The position among all events of the node.
    pub(super) n: u64,
    pub(super) event: Event,
    /// The positions of the elements that the handler chose.
    pub(super) chosen: Vec<u32>,
    /// What the clock of the node showed, if the program reads it.
    pub(super) clock_us: Option<i64>,
    /// The ticket counter at a start or reboot, if the node reserves tickets in blocks.
    pub(super) tickets: Option<i64>,
    /// The number of the ticket of the wait for which a timer has fired. Logs up to version 0.4.0 have its
    /// position in `chosen` instead.
    pub(super) wait: Option<i64>,
    pub(super) result: HandlerResult,
}

/// What the clock of a node showed at its start, and the positions of what it chose.
pub(super) type Start = (i64, Vec<u32>);

/// What the program's handler did.
#[derive(Clone, Debug, PartialEq)]
pub(super) enum HandlerResult {
    /// It sent this number of messages, and gave these outputs to these callers.
    Finished { sent: usize, outputs: Vec<(u32, Value)> },
    /// It failed, with this message.
    Failed(String),
}

/// Reads the files of a log, the oldest first.
pub(super) struct Reader<'a> {
    program: &'a Program,
    files: Vec<PathBuf>,
    open: Option<(String, Box<dyn BufRead>)>,
    next_file: usize,
    line: u64,
    text: Vec<u8>,
    /// The number of bytes of the line that are read.
    at: usize,
    /// The number of events that a crash cut off while they were written.
    pub(super) torn: u64,
}

impl<'a> Reader<'a> {
    pub(super) fn new(program: &'a Program, files: &[PathBuf]) -> Self {
        let files = files.to_vec();
        Self { program, files, open: None, next_file: 0, line: 0, text: Vec::new(), at: 0, torn: 0 }
    }

    /// The next event.
    pub(super) fn next(&mut self, callers: Renumber<'_>) -> anyhow::Result<Option<LogEntry>> {
        let Some(json) = self.object()? else { return Ok(None) };
        let place = self.place();
        match entry(self.program, &json, callers) {
            Ok((node, n, event, result)) => {
                let chosen = json.get("chose").cloned().map(serde_json::from_value).transpose();
                let chosen =
                    chosen.with_context(|| format!("{place}: its `chose` is not a list of positions"))?;
                let clock_us = json.get("now").cloned().map(serde_json::from_value).transpose();
                let clock_us = clock_us
                    .with_context(|| format!("{place}: its `now` is not a number of microseconds"))?;
                Ok(Some(LogEntry {
                    place,
                    node,
                    n,
                    event,
                    chosen: chosen.unwrap_or_default(),
                    clock_us,
                    tickets: json["tickets"].as_i64(),
                    wait: json["wait"].as_i64(),
                    result,
                }))
            }
            Err(why) => bail!(
                "{place} is not an event of {}: {why}; check that the program was emitted from this system",
                self.program.name
            ),
        }
    }

    fn place(&self) -> String {
        self.open.as_ref().map_or(String::new(), |(file, _)| format!("{file}:{}", self.line))
    }

    /// The next value of JSON. If a process is killed while it writes an event, the file ends there, or the next
    /// process continues the line. Such an event has had no effect, and is skipped. Nothing else is.
    fn object(&mut self) -> anyhow::Result<Option<Json>> {
        loop {
            let rest = without_space(&self.text[self.at..]);
            self.at = self.text.len() - rest.len();
            if rest.is_empty() {
                if self.read_line()? {
                    continue;
                }
                return Ok(None);
            }
            let error = match first_value(rest) {
                Ok((json, len)) => {
                    self.at += len;
                    return Ok(Some(json));
                }
                Err(error) => error,
            };
            let is_event = |at: &usize| {
                rest[*at..].starts_with(BEGIN)
                    && first_value(&rest[*at..])
                        .is_ok_and(|(json, _)| json["n"].is_u64() && !json["event"].is_null())
            };
            let is_cut = error.is_eof() && !rest.ends_with(b"\n");
            let end = (1..rest.len()).find(is_event).or(is_cut.then_some(rest.len()));
            let Some(end) = end.filter(|_| rest.starts_with(b"{")) else {
                bail!(
                    "{} is not JSON: each line of a log must be one event; repair or remove this line",
                    self.place()
                );
            };
            (self.at, self.torn) = (self.at + end, self.torn + 1);
        }
    }

    /// Reads the next line of the log.
    fn read_line(&mut self) -> anyhow::Result<bool> {
        loop {
            if let Some((name, file)) = &mut self.open {
                self.text.clear();
                (self.line, self.at) = (self.line + 1, 0);
                let read = file.read_until(b'\n', &mut self.text);
                if read.with_context(|| format!("cannot read `{name}`"))? > 0 {
                    return Ok(true);
                }
            }
            let Some(path) = self.files.get(self.next_file) else { return Ok(false) };
            let name = path.display().to_string();
            let cannot = || format!("cannot read `{name}`");
            ensure!(
                path.metadata().with_context(cannot)?.is_file(),
                "`{name}` is not a regular file: a log is read twice, so save it to a file first"
            );
            let file = File::open(path).with_context(cannot)?;
            self.open = Some((name, Box::new(decoded(file))));
            (self.next_file, self.line) = (self.next_file + 1, 0);
        }
    }
}

/// How every event begins.
const BEGIN: &[u8] = b"{\"node\":";

/// Whether a file begins with an event of an emitted program.
pub fn is_emitted_log(path: &Path) -> bool {
    let first_line = || {
        let file = path.is_file().then(|| File::open(path).ok())??;
        let mut line = Vec::new();
        decoded(file).read_until(b'\n', &mut line).ok().map(|_| line)
    };
    let is_event =
        |json: Json| json["n"].is_u64() && (json["outputs"].is_array() || json["fault"].is_string());
    first_line()
        .is_some_and(|line| line.starts_with(BEGIN) && first_value(&line).is_ok_and(|it| is_event(it.0)))
}

/// The value at the beginning of a text, and its length.
fn first_value(text: &[u8]) -> serde_json::Result<(Json, usize)> {
    let mut values = serde_json::Deserializer::from_slice(text).into_iter();
    let json = values.next().unwrap_or_else(|| serde_json::from_slice(text))?;
    Ok((json, values.byte_offset()))
}

/// A text without the space before it. Joined files have byte-order marks in between, and a power failure leaves zeros.
fn without_space(mut text: &[u8]) -> &[u8] {
    loop {
        text = match text.trim_ascii_start() {
            [0, rest @ ..] | [0xef, 0xbb, 0xbf, rest @ ..] | [0xc2, 0xa0, rest @ ..] => rest,
            rest => return rest,
        };
    }
}

fn entry(
    program: &Program,
    json: &Json,
    callers: Renumber<'_>,
) -> Result<(u32, u64, Event, HandlerResult), String> {
    let node = node(program, &json["node"])?;
    let n = json["n"].as_u64().ok_or("its `n` is not a position")?;
    let event = event(program, &json["event"], callers)?;
    if let Some(fault) = json["fault"].as_str() {
        return Ok((node, n, event, HandlerResult::Failed(fault.to_owned())));
    }
    let sent = json["sent"].as_u64().ok_or("its `sent` is not a number of messages")? as usize;
    let mut outputs = Vec::new();
    for output in json["outputs"].as_array().ok_or("its `outputs` is not a list")? {
        let caller = output[0].as_u64().ok_or("an output has no caller")?;
        let caller = callers(caller);
        outputs.push((caller, from_plain(program, program.special.output, &output[1], callers)?));
    }
    Ok((node, n, event, HandlerResult::Finished { sent, outputs }))
}

fn event(program: &Program, json: &Json, callers: Renumber<'_>) -> Result<Event, String> {
    if let Some(name) = json.as_str() {
        return match name {
            "Start" => Ok(Event::Start),
            "Reboot" => Ok(Event::Reboot),
            _ => Err(format!("there is no event `{name}`")),
        };
    }
    let (input, message, timer) = (&json["Input"], &json["Message"], &json["Timeout"]);
    if input.is_object() {
        let caller = input["caller"].as_u64().ok_or("an input has no caller")?;
        let caller = callers(caller);
        let body = from_plain(program, program.special.input, &input["input"], callers)?;
        Ok(Event::Input { caller, body })
    } else if message.is_object() {
        let src = node(program, &message["source"])?;
        let body = from_plain(program, program.special.message, &message["message"], callers)?;
        Ok(Event::Message { src, body })
    } else if let Some(name) = timer.as_str() {
        let found = (0..program.timers.len()).find(|timer| program.logged_timer(*timer) == name);
        Ok(Event::Timeout(found.ok_or_else(|| format!("there is no timer `{name}`"))? as u32))
    } else {
        Err("it does not contain a known kind of event".to_owned())
    }
}

fn node(program: &Program, json: &Json) -> Result<u32, String> {
    let name = json.as_str().ok_or("it does not name a node")?;
    let found = program.nodes.iter().find(|(_, info)| info.name == name);
    found.map(|(id, _)| id.as_u32()).ok_or_else(|| format!("there is no node `{name}`"))
}

/// The files of a log, the oldest first: `path`, and the older files beside it. `None` if `path` is such an older file
/// and the log itself is also in `named`.
pub(super) fn files_of(path: &Path, named: &[PathBuf]) -> Option<Vec<PathBuf>> {
    let is_older =
        |log: &PathBuf| *log == path.with_extension("") && older_files(log).iter().any(|it| it == path);
    if named.iter().any(is_older) {
        return None;
    }
    let mut files = older_files(path);
    files.push(path.to_owned());
    Some(files)
}
