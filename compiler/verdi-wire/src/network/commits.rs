//! Which mapped writes of a run PostgreSQL has kept.
//!
//! The server answers a write before it commits it. A rollback, a savepoint, an error or the end of the
//! connection can still undo it, and the model knows that only if a rule maps the statement that does so.

use super::link::Link;
use super::servers::Query;
use super::writes::{Functions, calls, names};
use super::{LinkId, Network};
use crate::lines::shape::{is_write, summary, verb};
use crate::protocols::{Answer, CopyFailure};
use crate::rules::NodeId;
use crate::watch::Halt;
use std::collections::BTreeMap;
use verdi_hir::hir::Protocol;
use verdi_lines::sql::{Token, tokens};

/// The statements that may write without saying so.
const OPAQUE_VERBS: [&str; 7] = ["CALL", "DO", "EXECUTE", "NOTIFY", "CREATE", "ALTER", "DROP"];

/// A mapped statement that may have written.
#[derive(Clone)]
pub(crate) struct Write {
    pub(crate) sender: Sender,
    /// The position of the transition in which the server has answered it.
    pub(crate) transition: usize,
    /// The statement in a few words.
    pub(crate) summary: String,
    /// Unless it is empty, the statement writes only if one of these functions does.
    functions: Vec<String>,
}

/// The connection of a process.
#[derive(Clone, Copy)]
pub(crate) struct Sender {
    pub(crate) link: LinkId,
    pub(crate) asker: NodeId,
    pub(crate) service: NodeId,
}

/// What has become of a write that has not taken effect at once.
#[derive(Clone)]
pub(crate) enum Fate {
    /// It was committed in a later transition, at this position.
    Committed {
        transition: usize,
    },
    /// The server has answered that it changes nothing, and its rule compares no answer.
    Void,
    Undone(Undoing),
    /// Its connection has ended.
    Disconnected,
    /// Its transaction is open, and its process can still end it.
    Pending,
    /// Its transaction is open, but the driver has cut off its process, or it is prepared.
    Orphaned,
}

/// The statements that have undone some writes: an error, the end of the transaction, or both.
#[derive(Clone)]
pub(crate) struct Undoing {
    /// The first of them, in words.
    pub(crate) cause: String,
    /// The positions of the transitions of those that are mapped.
    pub(crate) transitions: Vec<usize>,
    /// Whether the last is mapped.
    pub(crate) is_end_mapped: bool,
}

#[derive(Default)]
struct OpenTransaction {
    writes: Vec<Write>,
    /// The name of each savepoint, with the number of writes before it.
    savepoints: Vec<(String, usize)>,
    /// The error that has doomed its writes.
    failure: Option<Undoing>,
}

#[derive(Default)]
pub(crate) struct Commits {
    /// The position of the transition that is being forced.
    pub(crate) transition: usize,
    open: BTreeMap<LinkId, OpenTransaction>,
    /// The writes of each prepared transaction, by its name.
    prepared: BTreeMap<String, Vec<Write>>,
    ended: Vec<(Write, Fate)>,
}

impl Commits {
    /// Follows the answer to a request with some statements.
    pub(super) fn follow(&mut self, sender: Sender, statements: &[String], is_mapped: bool, answer: &Answer) {
        let mut open = self.open.remove(&sender.link).unwrap_or_default();
        if let Some(CopyFailure { is_over }) = answer.outcome.copy_failure {
            let failure = self.undoing(None, "an error in its data".to_owned(), false);
            open.failure = Some(failure);
            if is_over {
                self.end(std::mem::take(&mut open));
            }
        }

        // The tag of a `COPY` comes only after its data.
        let succeeded =
            if answer.is_error { answer.tags.len().min(statements.len()) } else { statements.len() };
        for (at, statement) in statements[..succeeded].iter().enumerate() {
            let tag = answer.tags.get(at).map_or("", String::as_str);
            if !self.follow_control(&mut open, statement, tag, is_mapped) && is_mapped {
                open.writes.extend(self.write(sender, statement, tag));
            }
        }

        // A `COMMIT` that is answered with `ROLLBACK` is an error too, but has been followed.
        let is_followed =
            succeeded == statements.len() && answer.tags.last().is_some_and(|tag| tag == "ROLLBACK");
        if answer.is_error && !answer.is_last && !is_followed && open.failure.is_none() {
            let failed = statements.get(succeeded).or(statements.last());
            let cause = failed.map(|statement| format!("an error in {}", quoted(statement)));
            open.failure =
                Some(self.undoing(None, cause.unwrap_or_else(|| "a later error".to_owned()), is_mapped));
        }

        // Statements without a `BEGIN` are one transaction too, up to the end of their query or pipeline.
        match answer.outcome.is_open {
            Some(false) => self.end(open),
            Some(true) | None => _ = self.open.insert(sender.link, open),
        }
    }

    /// Notes a mapped request of PostgreSQL or Redis whose answer no rule compares.
    pub(super) fn follow_uncompared(
        &mut self,
        sender: Sender,
        protocol: Protocol,
        request: &str,
        answer: &str,
    ) {
        if ["INSERT 0", "UPDATE 0", "DELETE 0", "nil"].contains(&answer) && is_write(protocol, request) {
            let summary = summary(protocol, request);
            self.ended.push((
                Write { sender, transition: self.transition, summary, functions: Vec::new() },
                Fate::Void,
            ));
        }
    }

    /// Follows a statement that controls transactions, and returns whether it is one.
    fn follow_control(
        &mut self,
        open: &mut OpenTransaction,
        statement: &str,
        tag: &str,
        is_mapped: bool,
    ) -> bool {
        if !["SAVEPOINT", "RELEASE", "ROLLBACK", "COMMIT", "PREPARE"].contains(&verb(tag).as_str()) {
            return false;
        }
        let tokens = tokens(statement);
        let name = match tokens.iter().rfind(|token| !token.is_blank()) {
            Some(Token::Word(word)) => word.to_lowercase(),
            Some(Token::Name(name) | Token::Text(name)) => name.clone(),
            _ => String::new(),
        };
        let savepoint = open.savepoints.iter().rposition(|(known, _)| *known == name);
        let undoing = self.undoing(open.failure.take(), quoted(statement), is_mapped);

        match (tag, savepoint) {
            ("SAVEPOINT", _) => open.savepoints.push((name, open.writes.len())),
            ("RELEASE", _) => open.savepoints.truncate(savepoint.unwrap_or(usize::MAX)),
            ("ROLLBACK", Some(at)) if tokens.iter().any(|token| token.is_among("TO")) => {
                open.savepoints.truncate(at + 1);
                self.settle(open.writes.split_off(open.savepoints[at].1), Some(undoing));
            }
            ("ROLLBACK", _) => self.settle(std::mem::take(open).writes, Some(undoing)),
            ("COMMIT", _) => self.settle(std::mem::take(open).writes, None),
            ("PREPARE TRANSACTION", _) => _ = self.prepared.insert(name, std::mem::take(open).writes),
            ("COMMIT PREPARED" | "ROLLBACK PREPARED", _) => {
                let writes = self.prepared.remove(&name).unwrap_or_default();
                self.settle(writes, (tag == "ROLLBACK PREPARED").then_some(undoing));
            }
            _ => return false,
        }
        true
    }

    /// Adds a statement to an earlier error, if there is one.
    fn undoing(&self, failure: Option<Undoing>, cause: String, is_mapped: bool) -> Undoing {
        let mut undoing = failure.unwrap_or(Undoing { cause, transitions: Vec::new(), is_end_mapped: false });
        undoing.transitions.extend(is_mapped.then_some(self.transition));
        undoing.is_end_mapped = is_mapped;
        undoing
    }

    /// `None` if the statement has certainly written nothing.
    fn write(&self, sender: Sender, statement: &str, tag: &str) -> Option<Write> {
        let verb = verb(statement);
        // The tag does not count the rows of the writes in a `WITH`.
        let has_rows = !tag.ends_with(" 0")
            || verb == "WITH" && (tag.starts_with("SELECT") || count_writes(statement) > 1);
        let is_plain =
            is_write(Protocol::Postgres, statement) && has_rows || OPAQUE_VERBS.contains(&verb.as_str());

        let functions: Vec<String> = if is_plain { Vec::new() } else { calls(statement).collect() };
        (is_plain || !functions.is_empty()).then(|| Write {
            sender,
            transition: self.transition,
            summary: summary(Protocol::Postgres, statement),
            functions,
        })
    }

    fn end(&mut self, transaction: OpenTransaction) {
        self.settle(transaction.writes, transaction.failure);
    }

    /// Notes that some writes are undone, or else committed.
    fn settle(&mut self, writes: Vec<Write>, undoing: Option<Undoing>) {
        for write in writes {
            match &undoing {
                Some(undoing) => self.ended.push((write, Fate::Undone(undoing.clone()))),
                None if write.transition == self.transition => {}
                None => self.ended.push((write, Fate::Committed { transition: self.transition })),
            }
        }
    }

    /// The driver aborts the transaction of a link, because the model does.
    pub(super) fn abort(&mut self, link: LinkId) {
        let writes = self.open.remove(&link).unwrap_or_default().writes;
        self.settle(writes, Some(self.undoing(None, "an abort".to_owned(), true)));
    }
}

fn quoted(statement: &str) -> String {
    format!("`{}`", summary(Protocol::Postgres, statement))
}

/// The number of writes in a statement, or in the code of a function.
fn count_writes(code: &str) -> usize {
    let words = names(code);
    let words: Vec<&str> = std::iter::once("").chain(words.iter().map(String::as_str)).collect();
    let is_write = |pair: &&[&str]| match pair {
        ["for" | "key" | "do", "update"] => false,
        [_, "update" | "truncate"] | ["insert" | "merge", "into"] | ["delete", "from"] => true,
        _ => false,
    };
    words.windows(2).filter(is_write).count()
}

impl Network<'_, '_> {
    /// The mapped writes of the current run that have not taken effect at once.
    pub(crate) fn doubtful_writes(&mut self) -> Result<Vec<(Write, Fate)>, Halt> {
        let commits = &self.hub.commits;
        let mut candidates = commits.ended.clone();
        for (id, open) in &commits.open {
            let fate = match self.links.get(id) {
                Some(link) if link.is_kept => Fate::Orphaned,
                link if link.is_none_or(Link::has_lost_server) => Fate::Disconnected,
                _ => Fate::Pending,
            };
            candidates.extend(open.writes.iter().map(|write| (write.clone(), fate.clone())));
        }
        candidates.extend(commits.prepared.values().flatten().map(|write| (write.clone(), Fate::Orphaned)));

        let mut found = Vec::new();
        for (write, fate) in candidates {
            if write.functions.is_empty() || self.has_writer(write.sender.service, &write.functions)? {
                found.push((write, fate));
            }
        }
        Ok(found)
    }

    /// Whether one of some functions may write. A process may have created them, so the server is asked.
    fn has_writer(&mut self, server: NodeId, functions: &[String]) -> Result<bool, Halt> {
        if functions.iter().any(|name| !self.writers.contains_key(&(server, name.clone()))) {
            let cells = self.inspect(server, &Query::sql(Functions::QUERY))?.cells;
            let text = |cell: &Option<String>| cell.clone().unwrap_or_default();
            let stored = Functions::new(cells.chunks(2).map(|row| [text(&row[0]), text(&row[1])]).collect());

            for name in functions {
                let code = format!("{name} {}", stored.code_of(name));
                let is_opaque = |word: &String| ["execute", "notify", "pg_notify"].contains(&word.as_str());
                let writes = count_writes(&code) > 0 || names(&code).iter().any(is_opaque);
                self.writers.insert((server, name.clone()), writes);
            }
        }
        Ok(functions.iter().any(|name| self.writers[&(server, name.clone())]))
    }
}
