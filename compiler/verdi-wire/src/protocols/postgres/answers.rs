//! What the server sends for a request, as `SELECT 1 (balance = 10)` or `ERROR 40001 …`.

use super::frames::Frame;
use super::requests::Statement;
use super::values;
use crate::protocols::{Answer, Breach};
use bytes::BytesMut;
use fallible_iterator::FallibleIterator;
use postgres_protocol::message::backend::Message;
use std::collections::VecDeque;
use std::io;
use std::rc::Rc;

/// The line of an answer that asks for the data of a `COPY`.
pub(super) const COPY_IN: &str = "COPY";

/// The name and the type of each column.
pub(super) type Columns = Vec<(String, u32)>;

/// How to read the rows of a statement.
#[derive(Clone, Default)]
pub(super) struct Rows {
    pub(super) statement: Rc<Statement>,
    pub(super) formats: Vec<u16>,
    pub(super) verb: String,
}

/// A message that the server answers.
pub(super) enum Awaited {
    Parse,
    Bind,
    Close,
    Describe(Rc<Statement>),
    Execute(Rows),
    Sync,
    Query(Rows),
    /// It stands for the message that has begun the `COPY`.
    EndOfCopy,
}

pub(super) struct Expected {
    pub(super) awaited: Awaited,
    /// Whether the client has sent the message, and so gets its answer.
    is_for_client: bool,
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
            Self::Parse => b"1",
            Self::Bind => b"2",
            Self::Close => b"3",
            Self::Describe(_) => b"Tn",
            Self::Execute(_) | Self::EndOfCopy => b"CIs",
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
    /// After an error, the server ignores all messages up to the next `Sync`.
    is_skipping: bool,
    /// Whether the current `COPY` is a simple query.
    copies_in_query: bool,
}

impl Answering {
    pub(super) fn read(
        &mut self,
        input: &mut BytesMut,
        expected: &mut VecDeque<Expected>,
    ) -> Result<Option<Answer>, Breach> {
        loop {
            while expected
                .pop_front_if(|it| self.is_skipping && !matches!(it.awaited, Awaited::Sync))
                .is_some()
            {}
            let Some(next) = expected.front_mut() else { return Ok(Some(self.finish())) };
            if matches!(next.awaited, Awaited::EndOfCopy) && std::mem::take(&mut self.copies_in_query) {
                next.awaited = Awaited::Query(Rows::default());
            }
            let Some(frame) = Frame::take(input)? else { return Ok(None) };
            if next.is_for_client || frame.tag() == b'E' {
                self.answer.bytes.extend_from_slice(frame.bytes());
                self.show(&frame, &next.awaited)?;
            }
            let is_last = next.awaited.last_tags().contains(&frame.tag());
            match frame.tag() {
                b'E' => self.is_skipping = next.awaited.last_tags() != b"Z",
                b'Z' => self.is_skipping = false,
                b'G' => {
                    self.copies_in_query = matches!(next.awaited, Awaited::Query(_));
                    self.tags = vec![COPY_IN.to_owned()];
                    expected.clear();
                }
                _ => {}
            }
            expected.pop_front_if(|_| is_last);
        }
    }

    fn show(&mut self, frame: &Frame, awaited: &Awaited) -> Result<(), Breach> {
        match (frame.tag(), awaited) {
            (b'E', _) => {
                self.tags = vec![error_line(frame)?];
                self.rows.clear();
                self.answer.is_error = true;
            }
            // The client has asked for only some rows.
            (b's', Awaited::Execute(rows)) => {
                let verb =
                    Some(rows.verb.as_str()).filter(|verb| ["INSERT", "UPDATE", "DELETE"].contains(verb));
                self.tags.push(format!("{} {}", verb.unwrap_or("SELECT"), self.rows.len()));
            }
            (b't' | b'T' | b'D' | b'C', _) => {
                self.show_result(frame.message()?, awaited).map_err(|_| frame.garbled())?
            }
            _ => {}
        }
        Ok(())
    }

    fn show_result(&mut self, message: Message, awaited: &Awaited) -> io::Result<()> {
        match (message, awaited) {
            (Message::CommandComplete(body), _) => {
                self.tags.push(body.tag()?.replace("INSERT 0 ", "INSERT "))
            }
            (Message::ParameterDescription(body), Awaited::Describe(statement)) => {
                statement.types.replace(body.parameters().collect()?);
            }
            (
                Message::RowDescription(body),
                Awaited::Describe(statement) | Awaited::Query(Rows { statement, .. }),
            ) => {
                statement
                    .columns
                    .replace(body.fields().map(|it| Ok((it.name().to_owned(), it.type_oid()))).collect()?);
                self.answer.cells.clear();
            }
            (Message::DataRow(body), Awaited::Execute(rows) | Awaited::Query(rows)) => {
                let columns = rows.statement.columns.borrow();
                let mut shown = Vec::new();
                for (at, range) in body.ranges().collect::<Vec<_>>()?.into_iter().enumerate() {
                    let (name, ty) = columns.get(at).map_or(("?", 0), |(name, ty)| (name, *ty));
                    let cell = values::cell(
                        range.map(|range| &body.buffer()[range]),
                        values::is_binary(&rows.formats, at),
                        ty,
                    );
                    shown.push(format!("{name} = {}", values::literal(&cell)));
                    self.answer.cells.push(cell);
                }
                self.rows.push(format!(" ({})", shown.join(", ")));
            }
            _ => {}
        }
        Ok(())
    }

    fn finish(&mut self) -> Answer {
        let mut tags = std::mem::take(&mut self.tags);
        // The line of the request has no `BEGIN` that stays open, either.
        let last_boundary = tags
            .iter()
            .rposition(|tag| ["BEGIN", "START TRANSACTION", "COMMIT", "ROLLBACK"].contains(&tag.as_str()));
        if let Some(at) = last_boundary.filter(|at| tags[*at].starts_with(['B', 'S'])) {
            tags.remove(at);
        }
        let mut answer = std::mem::take(&mut self.answer);
        answer.line = tags.join("; ") + &std::mem::take(&mut self.rows).concat();
        if answer.line.is_empty() && self.is_skipping {
            answer.line = "ERROR skipped after an earlier error".to_owned();
            answer.is_error = true;
        }
        answer
    }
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
