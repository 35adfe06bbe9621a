//! What a client sends after its greeting, as requests of at most one statement.

use super::answers::{Awaited, Columns, Expected, Rows};
use super::frames::{Fields, Frame};
use super::{own_statement, values};
use crate::lines::shape::verb;
use crate::lines::sql::statements;
use crate::protocols::{Answer, Breach, Outgoing, Request};
use bytes::BytesMut;
use postgres_protocol::message::frontend;
use std::cell::RefCell;
use std::collections::{BTreeMap, VecDeque};
use std::rc::Rc;

/// A prepared statement. The server may tell its types and columns later.
#[derive(Default)]
pub(super) struct Statement {
    sql: String,
    pub(super) types: RefCell<Vec<u32>>,
    pub(super) columns: RefCell<Columns>,
}

#[derive(Default)]
struct Portal {
    rows: Rows,
    /// Empty once it has run: a further `Execute` only fetches more rows.
    lines: Vec<String>,
}

/// The messages of the next request, so far.
#[derive(Default)]
struct Batch {
    bytes: BytesMut,
    expected: VecDeque<Expected>,
    /// The statements that it runs, once it has an `Execute` or a query.
    lines: Option<Vec<String>>,
}

/// A transaction that has run nothing but `BEGIN` and `SET`.
struct Opening {
    sql: Vec<String>,
    /// Whether a statement has been prepared in it. That takes the snapshot of the transaction, before its values
    /// are known and it can be held. So the transaction begins again when the statement runs.
    has_snapshot: bool,
}

#[derive(Default)]
pub(super) struct Requests {
    statements: BTreeMap<String, Rc<Statement>>,
    portals: BTreeMap<String, Portal>,
    batch: Batch,
    opening: Option<Opening>,
    /// The text of the statement that the batch runs, as the client has written it.
    sql: String,
    /// Whether the server waits for the data of a `COPY`.
    is_copying: bool,
}

impl Requests {
    pub(super) fn next(
        &mut self,
        input: &mut BytesMut,
        out: &mut Outgoing,
    ) -> Result<Option<(Request, VecDeque<Expected>)>, Breach> {
        while let Some(tag) = Frame::peek(input)? {
            if self.batch.lines.is_some() && !b"SHC".contains(&tag) {
                frontend::flush(&mut self.batch.bytes);
                return Ok(Some(self.finish()));
            }
            let Some(frame) = Frame::take(input)? else { break };
            match tag {
                b'p' => out.to_server.extend_from_slice(frame.bytes()),
                // The server keeps the connection as long as the run needs it.
                b'X' => {}
                _ => {
                    self.batch.bytes.extend_from_slice(frame.bytes());
                    let awaited = self.read(tag, frame.fields()).ok_or_else(|| frame.garbled())?;
                    self.batch.expected.extend(awaited.map(Expected::of_client));
                }
            }
            // Outside a transaction, it is the `Sync` that commits.
            let is_flushed = tag == b'H' && input.first() != Some(&b'S');
            if is_flushed || b"SQFcf".contains(&tag) {
                return Ok(Some(self.finish()));
            }
        }
        Ok(None)
    }

    /// What a message makes the server send. `None` if it is not one of the protocol.
    fn read(&mut self, tag: u8, mut fields: Fields<'_>) -> Option<Option<Awaited>> {
        Some(Some(match tag {
            b'Q' => {
                self.sql = fields.text()?;
                self.batch.lines = Some(statements(&self.sql, &[]));
                Awaited::Query(Rows::default())
            }
            b'P' => {
                let (name, sql) = (fields.text()?, fields.text()?);
                let types = RefCell::new(fields.list(Fields::long)?);
                self.statements.insert(name, Rc::new(Statement { sql, types, ..Statement::default() }));
                Awaited::Parse
            }
            b'B' => {
                let name = fields.text()?;
                let portal = self.bind(fields)?;
                self.portals.insert(name, portal);
                Awaited::Bind
            }
            b'D' | b'C' => {
                let (is_statement, name) = (fields.byte()? == b'S', fields.text()?);
                let statement = match (tag, is_statement) {
                    (b'D', true) => self.statements.get(&name).cloned(),
                    (b'D', false) => self.portals.get(&name).map(|portal| Rc::clone(&portal.rows.statement)),
                    (_, true) => self.statements.remove(&name),
                    (_, false) => self.portals.remove(&name).map(|portal| portal.rows.statement),
                };
                if tag == b'D' { Awaited::Describe(statement.unwrap_or_default()) } else { Awaited::Close }
            }
            b'E' => {
                let portal = self.portals.entry(fields.text()?).or_default();
                self.batch.lines = Some(std::mem::take(&mut portal.lines));
                self.sql.clone_from(&portal.rows.statement.sql);
                Awaited::Execute(portal.rows.clone())
            }
            b'c' | b'f' if std::mem::take(&mut self.is_copying) => Awaited::EndOfCopy,
            b'S' if !self.is_copying => Awaited::Sync,
            b'F' => Awaited::Query(Rows::default()),
            b'S' | b'H' | b'd' | b'c' | b'f' => return Some(None),
            _ => return None,
        }))
    }

    fn bind(&self, mut fields: Fields<'_>) -> Option<Portal> {
        let statement = self.statements.get(&fields.text()?).cloned().unwrap_or_default();
        let formats = fields.list(Fields::short)?;
        let shown = |(at, bytes): (usize, Option<&[u8]>)| {
            let ty = statement.types.borrow().get(at).copied().unwrap_or_default();
            values::literal(&values::cell(bytes, values::is_binary(&formats, at), ty))
        };
        let parameters: Vec<String> =
            fields.list(Fields::value)?.into_iter().enumerate().map(shown).collect();
        let lines = statements(&statement.sql, &parameters);
        let verb = lines.first().map(|line| verb(line)).unwrap_or_default();
        Some(Portal { rows: Rows { statement, formats: fields.list(Fields::short)?, verb }, lines })
    }

    fn finish(&mut self) -> (Request, VecDeque<Expected>) {
        let mut batch = std::mem::take(&mut self.batch);
        let lines = batch.lines.take().unwrap_or_default();
        let mut request = transaction_request(&lines);
        let is_setting = |line: &String| is_begin(line) || verb(line) == "SET";
        if request.begins.is_some() {
            self.opening = Some(Opening { sql: Vec::new(), has_snapshot: false });
        }
        if let Some(mut opening) = self.opening.take() {
            if lines.is_empty() {
                let has =
                    |is_meant: fn(&Awaited) -> bool| batch.expected.iter().any(|it| is_meant(&it.awaited));
                opening.has_snapshot |= has(|it| matches!(it, Awaited::Parse));
                // A portal would not survive the new beginning.
                self.opening = Some(opening).filter(|_| !has(|it| matches!(it, Awaited::Bind)));
            } else if lines.iter().all(is_setting) {
                opening.sql.extend(if lines.len() == 1 { vec![self.sql.clone()] } else { lines });
                self.opening = Some(opening);
            } else if opening.has_snapshot {
                let again = std::iter::once("ROLLBACK").chain(opening.sql.iter().map(String::as_str));
                let own: Vec<Expected> =
                    again.flat_map(|sql| own_statement(sql, &mut request.bytes)).collect();
                batch.expected = own.into_iter().chain(batch.expected).collect();
            }
        }
        request.bytes.unsplit(batch.bytes);
        (request, batch.expected)
    }

    /// Learns from an answer.
    pub(super) fn note(&mut self, answer: &Answer) {
        self.is_copying = answer.line == super::answers::COPY_IN;
        self.opening.take_if(|_| answer.is_error);
    }
}

fn is_begin(line: &str) -> bool {
    matches!(verb(line).as_str(), "BEGIN" | "START")
}

fn is_end(line: &str) -> bool {
    let has = |wanted: &str| line.split(' ').skip(1).take(2).any(|word| word.eq_ignore_ascii_case(wanted));
    match verb(line).as_str() {
        "COMMIT" | "END" | "ROLLBACK" | "ABORT" => !has("TO") && !has("PREPARED"),
        verb => verb == "PREPARE" && has("TRANSACTION"),
    }
}

/// A request for some statements, without its bytes. A `BEGIN` that it leaves open is not part of its line.
fn transaction_request(lines: &[String]) -> Request {
    let last_boundary = lines.iter().rposition(|line| is_begin(line) || is_end(line));
    let begin = last_boundary.filter(|at| is_begin(&lines[*at]));
    let others: Vec<&str> = lines
        .iter()
        .enumerate()
        .filter(|(at, _)| Some(*at) != begin)
        .map(|(_, line)| line.as_str())
        .collect();
    let modes = |line: &String| {
        line.split(' ')
            .skip(1)
            .filter(|word| !["TRANSACTION", "WORK"].contains(&&*word.to_uppercase()))
            .map(|word| format!(" {word}"))
            .collect::<String>()
    };
    Request {
        line: Some(others.join("; ")).filter(|line| !line.is_empty()),
        begins: begin.map(|at| format!("BEGIN{}", modes(&lines[at]))),
        ends: last_boundary.is_some() && begin.is_none(),
        ..Request::default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn all(mut input: BytesMut) -> Vec<Request> {
        let mut requests = Requests::default();
        std::iter::from_fn(|| requests.next(&mut input, &mut Outgoing::default()).unwrap())
            .map(|(request, _)| request)
            .collect()
    }

    #[test]
    fn a_pipeline_is_cut_after_each_statement() {
        let mut input = BytesMut::new();
        for sql in ["START TRANSACTION READ ONLY", "SELECT 1", "ROLLBACK TO a", "COMMIT"] {
            own_statement(sql, &mut input);
        }
        frontend::sync(&mut input);
        let requests = all(input);
        let seen: Vec<_> =
            requests.iter().map(|it| (it.begins.as_deref(), it.line.as_deref(), it.ends)).collect();
        let expected = [
            (Some("BEGIN READ ONLY"), None, false),
            (None, Some("SELECT 1"), false),
            (None, Some("ROLLBACK TO a"), false),
            (None, Some("COMMIT"), true),
        ];
        assert_eq!(seen, expected);
        assert!(requests[..3].iter().all(|request| request.bytes.ends_with(b"H\0\0\0\x04")));
    }

    #[test]
    fn a_whole_transaction_in_one_query_is_one_line() {
        let request = &all(super::super::query("BEGIN; UPDATE a SET b = 1; COMMIT;"))[0];
        assert_eq!(
            (request.begins.as_deref(), request.line.as_deref()),
            (None, Some("BEGIN; UPDATE a SET b = 1; COMMIT"))
        );
    }
}
