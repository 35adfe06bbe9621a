//! What the server sends for a request, as `SELECT 1 (balance = 10)` or `ERROR 40001 …`.

use super::domains::Domains;
use super::frames::{Fields, Frame};
use super::portions::Portion;
use super::requests::Statement;
use super::values;
use crate::protocols::{Answer, Breach, CopyFailure};
use bytes::BytesMut;
use fallible_iterator::FallibleIterator;
use postgres_protocol::message::backend::Message;
use std::cell::RefCell;
use std::collections::VecDeque;
use std::rc::Rc;

/// The line of an answer that asks for the data of a `COPY`.
const COPY_IN: &str = "COPY";

/// The command tags of statements that begin a transaction.
const BEGIN_TAGS: [&str; 2] = ["BEGIN", "START TRANSACTION"];

/// The command tags of statements that may end a transaction.
const END_TAGS: [&str; 3] = ["COMMIT", "ROLLBACK", "PREPARE TRANSACTION"];

/// The name and the type of each column.
pub(super) type Columns = Vec<(String, u32)>;

/// How to read the rows of a statement.
#[derive(Clone, Default)]
pub(super) struct Rows {
    pub(super) statement: Rc<Statement>,
    pub(super) formats: Vec<u16>,
    /// Only the `Execute` of a write has one.
    pub(super) portion: Option<Portion>,
}

/// A message that the server answers.
pub(super) enum Awaited {
    Parse(Rc<Statement>),
    Bind,
    Close,
    Describe(Rc<Statement>),
    Execute(Rows),
    /// The `Execute` with which the driver asks for the domains.
    Domains(Rc<Domains>),
    Sync,
    Query(Rows),
    /// It stands for the message that has begun the `COPY`.
    EndOfCopy,
}

/// What the server owes for one request.
pub(super) struct Due {
    pub(super) messages: VecDeque<Expected>,
    /// How many statements ask for a rollback. Any further `ROLLBACK` answers a commit that has failed.
    pub(super) rollbacks: usize,
}

pub(super) struct Expected {
    pub(super) awaited: Awaited,
    /// Whether the client has sent the message, and so gets its answer.
    pub(super) is_for_client: bool,
}

impl Expected {
    pub(super) fn of_client(awaited: Awaited) -> Self {
        Self { awaited, is_for_client: true }
    }

    pub(super) fn own(awaited: Awaited) -> Self {
        Self { awaited, is_for_client: false }
    }
}

impl Awaited {
    /// The tags of the messages that can be the last of its answer.
    fn last_tags(&self) -> &'static [u8] {
        match self {
            Self::Parse(_) => b"1",
            Self::Bind => b"2",
            Self::Close => b"3",
            Self::Describe(_) => b"Tn",
            Self::Execute(_) | Self::Domains(_) | Self::EndOfCopy => b"CIs",
            Self::Sync | Self::Query(_) => b"Z",
        }
    }
}

/// The answer that is being read.
#[derive(Default)]
pub(super) struct Answering {
    answer: Answer,
    /// `SELECT 1`, for each statement.
    tags: Vec<String>,
    rows: Vec<String>,
    undecoded: RefCell<Option<String>>,
    /// After an error, the server ignores all messages up to the next `Sync`.
    is_skipping: bool,
    /// Whether the server has ignored a part of this request for that reason.
    has_skipped: bool,
    /// The query or `Execute` whose `COPY` waits for data from the client.
    copy: Option<Awaited>,
    /// Whether the `COPY` of a query has failed between two requests, and its `ReadyForQuery` is still to come.
    owes_ready: bool,
}

impl Answering {
    pub(super) fn read(&mut self, input: &mut BytesMut, due: &mut Due) -> Result<Option<Answer>, Breach> {
        loop {
            while let Some(ignored) = due.messages.pop_front_if(|it| self.ignores(&it.awaited)) {
                if let Awaited::Parse(statement) = ignored.awaited {
                    statement.is_refused.set(true);
                }
                self.has_skipped |= self.is_skipping;
            }
            let Some(next) = due.messages.front_mut() else { return Ok(Some(self.finish(due.rollbacks))) };
            if let Some(copy) = self.copy.take_if(|_| matches!(next.awaited, Awaited::EndOfCopy)) {
                next.awaited = copy;
            }

            let Some(frame) = Frame::take(input)? else { return Ok(None) };
            if next.is_for_client || frame.tag() == b'E' || frame.is_asynchronous() {
                match &next.awaited {
                    Awaited::Execute(Rows { portion: Some(portion), .. }) => {
                        portion.relay(&frame, &mut self.answer.bytes)
                    }
                    _ => self.answer.bytes.extend_from_slice(frame.bytes()),
                }
                self.show(&frame, &mut next.awaited).ok_or_else(|| frame.garbled())?;
            } else if let Awaited::Domains(domains) = &next.awaited {
                domains.read(&frame);
            }

            let is_last = next.awaited.last_tags().contains(&frame.tag());
            match frame.tag() {
                b'E' => {
                    self.is_skipping = next.awaited.last_tags() != b"Z";
                    self.copy = None;
                }
                b'Z' => self.is_skipping = false,
                b'G' | b'W' => {
                    self.copy = due.messages.pop_front().map(|it| it.awaited);
                    self.tags = vec![COPY_IN.to_owned()];
                }
                _ => {}
            }
            due.messages.pop_front_if(|_| is_last);
        }
    }

    /// Whether the server drops a message without an answer.
    fn ignores(&self, awaited: &Awaited) -> bool {
        match awaited {
            Awaited::Sync => self.copy.is_some(),
            Awaited::EndOfCopy => self.copy.is_none(),
            _ => self.is_skipping,
        }
    }

    /// Follows a message that has come between requests: a `COPY` can fail before its data is complete.
    pub(super) fn read_unasked(&mut self, frame: &Frame) {
        if let Some(copy) = self.copy.take_if(|_| frame.tag() == b'E') {
            self.owes_ready = matches!(copy, Awaited::Query(_));
            self.is_skipping = !self.owes_ready;
            self.answer.outcome.copy_failure = Some(CopyFailure { is_over: false });
        } else if frame.tag() == b'Z' {
            if let Some(failure) = &mut self.answer.outcome.copy_failure {
                failure.is_over = frame.fields().byte() == Some(b'I');
            }
            self.owes_ready = false;
            self.is_skipping = false;
        }
    }

    /// Whether the next message of the server belongs to the next request.
    pub(super) fn is_ready(&self) -> bool {
        !self.owes_ready
    }

    /// Takes the messages of the answer that have come so far.
    pub(super) fn take_bytes(&mut self) -> BytesMut {
        self.answer.bytes.split()
    }

    /// Adds a message to the answer. Returns `None` if the message is malformed.
    fn show(&mut self, frame: &Frame, awaited: &mut Awaited) -> Option<()> {
        let mut fields = frame.fields();
        match (frame.tag(), awaited) {
            (b'E', _) => {
                self.tags = vec![error_line(frame).ok()?];
                self.rows.clear();
                self.answer.is_error = true;
            }
            (b'Z', _) => self.answer.outcome.is_open = Some(fields.byte()? != b'I'),
            (b'C', _) => {
                let tag = fields.text()?;
                self.answer.outcome.has_begun |= BEGIN_TAGS.contains(&tag.as_str());
                self.answer.outcome.has_ended |= END_TAGS.contains(&tag.as_str());
                self.tags.push(tag.replace("INSERT 0 ", "INSERT "));
                self.answer.tags.push(tag);
            }
            // The client has asked for only some rows of a query, and the server has computed no more.
            (b's', _) => {
                self.tags.push(format!("SELECT {}", self.rows.len()));
                self.answer.tags.push("SELECT".to_owned());
            }
            (b't', Awaited::Describe(statement)) => {
                statement.types.replace(fields.list(Fields::long)?);
            }
            (b'T', Awaited::Describe(statement)) => {
                statement.columns.replace(row_description(fields)?.0);
            }
            // A query gets binary rows from a binary cursor.
            (b'T', Awaited::Query(rows)) => {
                let (columns, formats) = row_description(fields)?;
                rows.statement.columns.replace(columns);
                rows.formats = formats;
                self.answer.cells.clear();
            }
            (b'D', Awaited::Execute(rows) | Awaited::Query(rows)) => {
                self.show_row(fields.list(Fields::value)?, rows);
            }
            _ => {}
        }
        Some(())
    }

    fn show_row(&mut self, row: Vec<Option<&[u8]>>, rows: &Rows) {
        let columns = rows.statement.columns.borrow();
        let mut shown = Vec::new();
        for (at, bytes) in row.into_iter().enumerate() {
            let (name, ty) = columns.get(at).map_or(("?", 0), |(name, ty)| (name, *ty));
            let is_binary = values::is_binary(&rows.formats, at);
            let cell = values::cell(bytes, is_binary, ty, &rows.statement.domains, &self.undecoded);
            shown.push(format!("{name} = {}", values::literal(&cell)));
            self.answer.cells.push(cell);
        }
        self.rows.push(format!(" ({})", shown.join(", ")));
    }

    fn finish(&mut self, rollbacks: usize) -> Answer {
        let mut tags = std::mem::take(&mut self.tags);
        // The line of the request has no `BEGIN` that stays open, either.
        let end = tags.iter().rposition(|tag| END_TAGS.contains(&tag.as_str()));
        let begin = tags.iter().rposition(|tag| BEGIN_TAGS.contains(&tag.as_str()));
        if let Some(at) = begin.filter(|_| begin > end) {
            tags.remove(at);
        }

        let mut answer = std::mem::take(&mut self.answer);
        answer.undecoded = self.undecoded.take();
        answer.is_error |= tags.iter().filter(|tag| *tag == "ROLLBACK").count() > rollbacks;
        answer.line = tags.join("; ") + &std::mem::take(&mut self.rows).concat();
        if std::mem::take(&mut self.has_skipped) && answer.line.is_empty() {
            answer.line = "ERROR skipped after an earlier error".to_owned();
            answer.is_error = true;
        }
        answer
    }
}

/// The columns of a `RowDescription`, and their formats.
fn row_description(mut fields: Fields<'_>) -> Option<(Columns, Vec<u16>)> {
    let columns = fields.list(|fields| {
        let name = fields.text()?;
        let _table_and_position = (fields.long()?, fields.short()?);
        let ty = fields.long()?;
        let _size_and_modifier = (fields.short()?, fields.long()?);
        Some(((name, ty), fields.short()?))
    })?;
    Some(columns.into_iter().unzip())
}

/// `ERROR`, the code and the message.
pub(super) fn error_line(frame: &Frame) -> Result<String, Breach> {
    let Message::ErrorResponse(body) = frame.message()? else { return Err(frame.garbled()) };
    let fields = body.fields().filter(|field| Ok(matches!(field.type_(), b'C' | b'M')));
    let texts: Vec<String> = fields
        .map(|field| Ok(String::from_utf8_lossy(field.value_bytes()).into_owned()))
        .collect()
        .map_err(|_| frame.garbled())?;
    Ok(format!("ERROR {}", texts.join(" ")))
}
