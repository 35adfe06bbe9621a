//! `verdic history`: checks recorded histories of clients against a machine.
//!
//! A file is read into `entry`s, which become `calls` of the machine. `linearize` searches for an order of the calls,
//! for each of the `readings` that the history allows. All of this runs on a thread of its own, so that
//! the limits also hold while it waits for a pipe.
//!
//! Nothing is passed on a guess: whatever an entry says is compared with the machine, or is an error.

mod answer;
mod calls;
mod edn;
mod entry;
mod linearize;
mod load;
mod readings;
mod render;
mod report;
mod term;

pub use calls::{Fail, is_foreign_output};
pub use entry::HistoryFormat;
pub use load::{file_of, load_machine};
pub use render::{histories_exit, histories_json, histories_summary, history_text};
pub use report::{Candidate, Counterexample, HistoryReport, HistoryVerdict, Lane, OrderedOperation};

use crate::decoded::decoded;
use anyhow::{Context, anyhow};
use readings::Readings;
use std::fs::File;
use std::io::{BufRead, Read};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;
use verdi_core::Program;
use verdi_diagnostics::Diagnostic;
use verdi_driver::Reporter;
use verdi_driver::limits::budget;
use verdi_driver::session::Session;
use verdi_interp::Interp;
use verdi_machine::{Exhausted, Meter, Sequential};

/// Options for checking histories.
#[derive(Clone, Debug)]
pub struct HistoryOptions {
    /// The files. `-` is standard input.
    pub files: Vec<PathBuf>,
    /// Their format. By default, it is detected for each file.
    pub format: Option<HistoryFormat>,
    /// The meaning of `fail` without a reason. By default, it depends on the format and the operation.
    pub fail: Option<Fail>,
    /// The limit on the memory of the process, in bytes, if it is not the default.
    pub memory: Option<u64>,
    /// The limit on the time for each history.
    pub time: Option<Duration>,
}

/// The maximum size of a file. Positions of diagnostics cannot represent more.
const BYTES_MAX: usize = 1 << 30;

/// The time that a check has to end after it was stopped. Then it is left behind.
const GRACE: Duration = Duration::from_millis(300);

/// What is known about a history. Each finding replaces the one before.
enum Finding {
    /// It is read, and has no verdict yet.
    Read(HistoryReport),
    Decided(HistoryReport),
    /// The diagnostics, and the text up to the last line that they mention.
    Wrong(Vec<Diagnostic>, Arc<str>),
    Unreadable(anyhow::Error),
}

/// Why a history gets no verdict.
enum Failure {
    /// The spans of the diagnostics have no file yet.
    Wrong(Vec<Diagnostic>),
    Unreadable(anyhow::Error),
    Stopped,
}

impl From<Exhausted> for Failure {
    fn from(_: Exhausted) -> Self {
        Self::Stopped
    }
}

impl From<anyhow::Error> for Failure {
    fn from(error: anyhow::Error) -> Self {
        Self::Unreadable(error)
    }
}

/// Checks histories against a machine, in order. Also returns what is wrong with the histories.
///
/// # Errors
/// A file cannot be read, or the start handler of the machine faults.
pub fn check_histories(
    session: &mut Session,
    program: Program,
    options: &HistoryOptions,
    reporter: &dyn Reporter,
) -> anyhow::Result<(Vec<HistoryReport>, Vec<Diagnostic>)> {
    let machine = Sequential::new(Interp::new(program))
        .map_err(|fault| anyhow!("the initial state of the machine cannot be computed: {}", fault.kind))?;
    let machine = Arc::new(machine);
    let (mut all, mut wrong) = (Vec::new(), Vec::new());
    for path in &options.files {
        let unread = HistoryReport::unread(path.display().to_string(), machine.program().name.to_string());
        let check = HistoryCheck {
            path: path.clone(),
            machine: Arc::clone(&machine),
            format: options.format,
            fail: options.fail,
            unread: unread.clone(),
        };
        let work = move |meter: &Meter, publish: &dyn Fn(Finding)| check.run(meter, publish);
        let meter = Arc::new(Meter::new(budget(options.time, options.memory, 1, reporter)));
        let finding = meter.supervise(GRACE, work, &|| ()).context("cannot start a thread")?;
        let limit = meter.check().err();
        match finding {
            None => all.push(stopped(unread, limit, false)),
            Some(Finding::Read(report)) => all.push(stopped(report, limit, true)),
            Some(Finding::Decided(report)) => all.push(report),
            Some(Finding::Unreadable(error)) => return Err(error),
            Some(Finding::Wrong(diagnostics, text)) => {
                let file = session.files.add(unread.file, text);
                for mut diagnostic in diagnostics {
                    diagnostic.primary.span.file = file;
                    diagnostic.secondary.iter_mut().for_each(|label| label.span.file = file);
                    wrong.push(diagnostic);
                }
            }
        }
    }
    Ok((all, wrong))
}

/// The report of a history whose check has reached a limit.
fn stopped(report: HistoryReport, limit: Option<Exhausted>, is_read: bool) -> HistoryReport {
    let when = if is_read { "" } else { " while the history was read" };
    let reason = match limit {
        Some(Exhausted::Memory) if is_read => {
            "there are more orders than fit into memory; see `--memory`".into()
        }
        Some(Exhausted::Memory) => format!("the memory limit was reached{when}; see `--memory`"),
        Some(Exhausted::Time) => format!("the time limit was reached{when}; see `--time`"),
        Some(Exhausted::Interrupted) | None => format!("the check was interrupted{when}"),
    };
    HistoryReport { verdict: HistoryVerdict::Inconclusive(reason), ..report }
}

/// The check of one file.
struct HistoryCheck {
    path: PathBuf,
    machine: Arc<Sequential>,
    format: Option<HistoryFormat>,
    fail: Option<Fail>,
    unread: HistoryReport,
}

impl HistoryCheck {
    fn run(self, meter: &Meter, publish: &dyn Fn(Finding)) {
        let mut text = String::new();
        let checked = read(&self.path, meter).and_then(|read| {
            text = read;
            let calls = calls::calls(self.machine.program(), &text, self.format, self.fail, meter)?;
            Readings::new(&self.machine, calls, &text, meter).decide(self.unread, publish)
        });
        match checked {
            Ok(()) | Err(Failure::Stopped) => {}
            Err(Failure::Unreadable(error)) => publish(Finding::Unreadable(error)),
            Err(Failure::Wrong(diagnostics)) => {
                let labels =
                    diagnostics.iter().flat_map(|found| found.secondary.iter().chain([&found.primary]));
                let last = labels.map(|label| label.span.end as usize).max().unwrap_or(0);
                let end = text[last..].find('\n').map_or(text.len(), |rest| last + rest);
                if meter.reserve(end).is_ok() {
                    publish(Finding::Wrong(diagnostics, text[..end].into()));
                }
            }
        }
    }
}

/// The text of a file, which may be a pipe.
fn read(path: &Path, meter: &Meter) -> Result<String, Failure> {
    let name = path.display();
    let cannot = || format!("cannot read `{name}`");
    let not_text = |bytes: &[u8], at: usize| {
        let line = bytes[..at].iter().filter(|byte| **byte == b'\n').count() + 1;
        anyhow!("line {line} of `{name}` is not text in the encoding of the file: save all of it as UTF-8")
    };
    let too_large = || anyhow!("`{name}` is larger than {BYTES_MAX} bytes").into();
    let (size, file): (usize, Box<dyn Read>) = if path == Path::new("-") {
        (0, Box::new(std::io::stdin()))
    } else {
        let file = File::open(path).with_context(cannot)?;
        (file.metadata().with_context(cannot)?.len() as usize, Box::new(file))
    };
    if size > BYTES_MAX {
        return Err(too_large());
    }
    meter.reserve(size)?;
    let (mut from, mut bytes) = (decoded(file), Vec::with_capacity(size));
    loop {
        let chunk = from.fill_buf().with_context(cannot)?;
        let (before, more) = (bytes.len(), chunk.len());
        if more == 0 {
            let wrong = |error: std::string::FromUtf8Error| {
                not_text(error.as_bytes(), error.utf8_error().valid_up_to())
            };
            return Ok(String::from_utf8(bytes).map_err(wrong)?);
        }
        if before + more > BYTES_MAX {
            return Err(too_large());
        }
        meter.reserve(if before + more > bytes.capacity() { before } else { 0 })?;
        bytes.extend_from_slice(chunk);
        // Lines of UTF-16 in a log of UTF-8 would be skipped as noise.
        if chunk.contains(&0) {
            return Err(not_text(&bytes, before + chunk.iter().take_while(|byte| **byte != 0).count()).into());
        }
        from.consume(more);
    }
}
