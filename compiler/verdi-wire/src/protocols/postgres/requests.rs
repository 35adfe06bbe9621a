//! What a client sends after its greeting, as requests of at most one statement.

use super::answers::{Awaited, Columns, Due, Expected, Rows};
use super::domains::{self, Domains};
use super::frames::{Fields, Frame};
use super::portions::{ALL_ROWS, Portion};
use super::transactions::{Opening, is_rollback, request_for};
use super::{own_statement, values};
use crate::lines::shape::{is_write, verb};
use crate::protocols::{Breach, Outgoing, Request};
use bytes::BytesMut;
use postgres_protocol::message::frontend;
use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, VecDeque};
use std::rc::Rc;
use verdi_hir::hir::Protocol;
use verdi_lines::sql::{qualified_statements, statements};

/// The most descriptions of statements that a connection remembers.
const DESCRIBED_MAX: usize = 1000;

/// A prepared statement. The server may tell its types and columns later.
#[derive(Default)]
pub(super) struct Statement {
    sql: String,
    /// The types of parameters that the client has given.
    declared: Vec<u32>,
    pub(super) types: RefCell<Vec<u32>>,
    pub(super) columns: RefCell<Columns>,
    pub(super) domains: Rc<Domains>,
    /// Whether its `Parse` has failed, or was skipped after an error.
    pub(super) is_refused: Cell<bool>,
}

#[derive(Default)]
struct Portal {
    rows: Rows,
    /// Empty once it has run: a further `Execute` only fetches more rows.
    lines: Vec<String>,
    /// The `lines` with the prefixes of their names.
    qualified: Vec<String>,
    undecoded: Option<String>,
}

/// The messages of the next request, so far.
#[derive(Default)]
struct Batch {
    bytes: BytesMut,
    expected: VecDeque<Expected>,
    /// The statements that it runs, once it has an `Execute` or a query.
    lines: Option<Vec<String>>,
    /// The `lines` with the prefixes of their names.
    qualified: Vec<String>,
    undecoded: Option<String>,
}

#[derive(Default)]
pub(super) struct Requests {
    statements: BTreeMap<String, Rc<Statement>>,
    /// What each name stood for before its latest `Parse`, which the server may refuse.
    replaced: BTreeMap<String, Rc<Statement>>,
    portals: BTreeMap<String, Portal>,
    batch: Batch,
    domains: Rc<Domains>,
    pub(super) opening: Opening,
    /// The text of the statement that the batch runs, as the client has written it.
    sql: String,
    /// The statements that the server has described, by their text. A client that caches descriptions prepares
    /// a statement again without asking for one.
    described: BTreeMap<String, Rc<Statement>>,
}

impl Requests {
    pub(super) fn next(
        &mut self,
        input: &mut BytesMut,
        out: &mut Outgoing,
    ) -> Result<Option<(Request, Due)>, Breach> {
        while let Some(tag) = Frame::peek(input)? {
            if self.batch.lines.is_some() && !b"SHC".contains(&tag) {
                frontend::flush(&mut self.batch.bytes);
                return Ok(Some(self.finish()));
            }

            let Some(frame) = Frame::take(input)? else { break };
            if tag == b'p' {
                out.to_server.extend_from_slice(frame.bytes());
                continue;
            }
            let awaited = self.read(tag, frame.fields()).ok_or_else(|| frame.garbled())?;
            if self.batch.lines.iter().flatten().any(|line| self.reads_held_rows(line)) {
                return Err(Breach::SharedPortal);
            }
            if let Some(Awaited::Describe(statement)) = &awaited {
                self.ask_for_domains(statement);
            }
            self.batch.bytes.extend_from_slice(frame.bytes());
            if let Some(Awaited::Execute(Rows { portion: Some(Portion { limit: Some(_), .. }), .. })) =
                &awaited
            {
                self.batch.bytes.truncate(self.batch.bytes.len() - ALL_ROWS.len());
                self.batch.bytes.extend_from_slice(&ALL_ROWS);
            }
            self.batch.expected.extend(awaited.map(Expected::of_client));

            // In the extended protocol, the server buffers the result of a `COPY`.
            if tag == b'c' {
                frontend::flush(&mut self.batch.bytes);
            }
            let is_complete = match tag {
                // Outside a transaction, it is the `Sync` that commits.
                b'H' => input.first() != Some(&b'S'),
                b'd' => self.batch.expected.is_empty() && Frame::peek(input)? != Some(b'd'),
                _ => b"SQFcfX".contains(&tag),
            };
            if is_complete {
                let (request, due) = self.finish();
                return Ok(Some((Request { is_farewell: tag == b'X', ..request }, due)));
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
                self.batch.qualified = qualified_statements(&self.sql, &[]);
                Awaited::Query(Rows::default())
            }
            b'P' => {
                let name = fields.text()?;
                let statement = Rc::new(self.prepare(fields.text()?, fields.list(Fields::long)?));
                if let Some(old) = self.statement(&name).filter(|_| !name.is_empty()) {
                    self.replaced.insert(name.clone(), old);
                }
                self.statements.insert(name, Rc::clone(&statement));
                Awaited::Parse(statement)
            }
            b'B' => {
                let name = fields.text()?;
                let portal = self.bind(fields)?;
                self.portals.insert(name, portal);
                Awaited::Bind
            }
            b'D' => Awaited::Describe(self.describe(fields.byte()? == b'S', fields.text()?)),
            b'C' => {
                if fields.byte()? == b'S' {
                    let name = fields.text()?;
                    self.statements.remove(&name);
                    self.replaced.remove(&name);
                } else {
                    self.portals.remove(&fields.text()?);
                }
                Awaited::Close
            }
            b'E' => {
                let portal = self.portals.entry(fields.text()?).or_default();
                if let Some(portion) = &mut portal.rows.portion {
                    portion.limit =
                        usize::try_from(fields.long()?.cast_signed()).ok().filter(|limit| *limit > 0);
                    portion.is_resumed = portal.lines.is_empty();
                }
                self.batch.lines = Some(std::mem::take(&mut portal.lines));
                self.batch.qualified = std::mem::take(&mut portal.qualified);
                self.batch.undecoded = portal.undecoded.take();
                self.sql.clone_from(&portal.rows.statement.sql);
                Awaited::Execute(portal.rows.clone())
            }
            b'c' | b'f' => Awaited::EndOfCopy,
            b'S' => Awaited::Sync,
            b'F' => Awaited::Query(Rows::default()),
            b'H' | b'd' | b'X' => return Some(None),
            _ => return None,
        }))
    }

    /// Whether a statement fetches from a portal, which would be empty because the codec has its rows.
    fn reads_held_rows(&self, line: &str) -> bool {
        let name = line.rsplit(' ').next().unwrap_or_default().trim_matches('"');
        let portion = || self.portals.get(name)?.rows.portion.as_ref();
        ["FETCH", "MOVE"].contains(&verb(line).as_str()) && portion().is_some_and(Portion::holds_rows)
    }

    /// Asks for the domains before the client first learns the types of parameters. The query follows a `Parse`
    /// that has taken a snapshot, so it does not affect the transaction.
    fn ask_for_domains(&mut self, statement: &Statement) {
        let follows_parse =
            self.batch.expected.back().is_some_and(|it| matches!(it.awaited, Awaited::Parse(_)));
        if self.domains.is_complete() || !follows_parse || !statement.sql.contains("$1") {
            return;
        }

        // A `CALL` may be unable to commit after another statement.
        let verb = verb(&statements(&statement.sql, &[]).concat());
        if ["SELECT", "INSERT", "UPDATE", "DELETE", "MERGE", "WITH"].contains(&verb.as_str()) {
            let mut messages = own_statement(domains::QUERY, &mut self.batch.bytes);
            let [.., execute, _close] = &mut messages;
            execute.awaited = Awaited::Domains(Rc::clone(&self.domains));
            self.batch.expected.extend(messages);
        }
    }

    /// The statement that the server knows by a name.
    fn statement(&self, name: &str) -> Option<Rc<Statement>> {
        let latest = self.statements.get(name)?;
        Some(Rc::clone(self.replaced.get(name).filter(|_| latest.is_refused.get()).unwrap_or(latest)))
    }

    /// A new statement, with what the server has said about an equal one.
    fn prepare(&self, sql: String, declared: Vec<u32>) -> Statement {
        let is_equal = |it: &&Rc<Statement>| it.declared == declared || *it.types.borrow() == declared;
        let known = self.described.get(&sql).filter(is_equal);
        let types = known.map_or_else(|| RefCell::new(declared.clone()), |it| it.types.clone());
        let columns = known.map(|it| it.columns.clone()).unwrap_or_default();
        Statement {
            sql,
            declared,
            types,
            columns,
            domains: Rc::clone(&self.domains),
            is_refused: Cell::new(false),
        }
    }

    /// The statement that a description will be about. SQL can create statements and portals too.
    fn describe(&mut self, is_statement: bool, name: String) -> Rc<Statement> {
        let statement = match is_statement {
            true => {
                self.statement(&name).unwrap_or_else(|| Rc::clone(self.statements.entry(name).or_default()))
            }
            false => Rc::clone(&self.portals.entry(name).or_default().rows.statement),
        };

        if self.described.len() >= DESCRIBED_MAX {
            self.described.clear();
        }
        self.described.insert(statement.sql.clone(), Rc::clone(&statement));
        statement
    }

    fn bind(&self, mut fields: Fields<'_>) -> Option<Portal> {
        let statement = self.statement(&fields.text()?).unwrap_or_default();
        let formats = fields.list(Fields::short)?;
        let undecoded = RefCell::default();
        let shown = |(at, bytes): (usize, Option<&[u8]>)| {
            let ty = statement.types.borrow().get(at).copied().unwrap_or_default();
            values::literal(&values::cell(
                bytes,
                values::is_binary(&formats, at),
                ty,
                &self.domains,
                &undecoded,
            ))
        };
        let parameters: Vec<String> =
            fields.list(Fields::value)?.into_iter().enumerate().map(shown).collect();
        let lines = statements(&statement.sql, &parameters);
        let qualified = qualified_statements(&statement.sql, &parameters);
        let writes = lines.iter().any(|line| is_write(Protocol::Postgres, line) && verb(line) != "EXPLAIN");
        let rows =
            Rows { statement, formats: fields.list(Fields::short)?, portion: writes.then(Portion::default) };
        Some(Portal { rows, lines, qualified, undecoded: undecoded.take() })
    }

    fn finish(&mut self) -> (Request, Due) {
        let batch = std::mem::take(&mut self.batch);
        let lines = batch.lines.unwrap_or_default();
        let qualified = request_for(&batch.qualified).line;
        let mut request = Request { qualified, undecoded: batch.undecoded, ..request_for(&lines) };

        let mut messages = VecDeque::new();
        for sql in self.opening.follow(&lines, &self.sql, &request.boundaries, &batch.expected) {
            messages.extend(own_statement(&sql, &mut request.bytes));
        }
        messages.extend(batch.expected);
        request.bytes.unsplit(batch.bytes);

        let rollbacks = lines.iter().filter(|line| is_rollback(line)).count();
        request.statements = lines;
        (request, Due { messages, rollbacks })
    }
}

#[cfg(test)]
mod tests {
    use super::super::answers::Answering;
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
        let seen: Vec<_> = requests
            .iter()
            .map(|it| (it.boundaries.begins.as_deref(), it.line.as_deref(), it.boundaries.ends))
            .collect();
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
    fn a_refused_parse_leaves_the_statement_of_its_name() {
        let accepted: &[u8] = b"1\0\0\0\x04Z\0\0\0\x05I";
        let refused: &[u8] = b"E\0\0\0\x0cC42P05\0\0Z\0\0\0\x05I";
        let mut requests = Requests::default();
        for (sql, answer, expected) in
            [("a", accepted, "a"), ("b", refused, "a"), ("c", refused, "a"), ("d", accepted, "d")]
        {
            let mut input = BytesMut::new();
            frontend::parse("s", sql, [], &mut input).unwrap();
            frontend::sync(&mut input);
            let (_, mut due) = requests.next(&mut input, &mut Outgoing::default()).unwrap().unwrap();
            Answering::default().read(&mut BytesMut::from(answer), &mut due).unwrap().unwrap();
            assert_eq!(requests.statement("s").unwrap().sql, expected);
        }
    }

    #[test]
    fn a_whole_transaction_in_one_query_is_one_line() {
        let request = &all(super::super::query("BEGIN; UPDATE a SET b = 1; COMMIT;"))[0];
        assert_eq!(
            (request.boundaries.begins.as_deref(), request.line.as_deref()),
            (None, Some("BEGIN; UPDATE a SET b = 1; COMMIT"))
        );
    }
}
