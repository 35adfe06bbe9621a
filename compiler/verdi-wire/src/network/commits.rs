//! Which mapped writes of a run PostgreSQL has kept.
//!
//! The server answers a write before it commits it. A rollback, a savepoint, an error or the end of the
//! connection can still undo it, and the model knows that only if a rule maps the statement that does so.

use super::link::Link;
use super::servers::Query;
use super::writes::{Functions, calls, names, targets};
use super::{LinkId, Network};
use crate::lines::shape::{is_write, summary, verb};
use crate::protocols::Answer;
use crate::rules::NodeId;
use crate::watch::Halt;
use std::collections::BTreeMap;
use verdi_hir::hir::Protocol;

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

/// What has become of a write that is not committed.
#[derive(Clone)]
pub(crate) enum Fate {
    /// A step of the model has undone it.
    Modelled,
    /// A statement without a rule has undone it, as these words say.
    Undone(String),
    /// Its connection has ended.
    Disconnected,
    /// Its transaction is open, and its process can still end it.
    Pending,
    /// Its transaction is open, but the driver has cut off its process, or it is prepared.
    Orphaned,
}

#[derive(Default)]
struct OpenTransaction {
    writes: Vec<Write>,
    /// The name of each savepoint, with the number of writes before it.
    savepoints: Vec<(String, usize)>,
    /// The fate of the writes that an error has doomed.
    failure: Option<Fate>,
}

#[derive(Default)]
pub(crate) struct Commits {
    /// The position of the transition that is being forced.
    pub(crate) transition: usize,
    open: BTreeMap<LinkId, OpenTransaction>,
    /// The writes of each prepared transaction, by its name.
    prepared: BTreeMap<String, Vec<Write>>,
    undone: Vec<(Write, Fate)>,
}

impl Commits {
    /// Follows the answer to a request with some statements.
    pub(super) fn follow(&mut self, sender: Sender, statements: &[String], is_mapped: bool, answer: &Answer) {
        let mut open = self.open.remove(&sender.link).unwrap_or_default();
        let fate = |cause: String| if is_mapped { Fate::Modelled } else { Fate::Undone(cause) };

        // The tag of a `COPY` comes only after its data.
        let succeeded =
            if answer.is_error { answer.tags.len().min(statements.len()) } else { statements.len() };
        for (at, statement) in statements[..succeeded].iter().enumerate() {
            let tag = answer.tags.get(at).map_or("", String::as_str);
            let undoing = match open.failure.take() {
                Some(failure) if !is_mapped => failure,
                _ => fate(format!("`{}`", summary(Protocol::Postgres, statement))),
            };
            if !self.follow_control(&mut open, statement, tag, &undoing) && is_mapped {
                open.writes.extend(self.write(sender, statement, tag));
            }
        }

        if answer.is_error && !answer.is_last && open.failure.is_none() {
            let failed = statements.get(succeeded).or(statements.last());
            let cause =
                failed.map(|statement| format!("an error in `{}`", summary(Protocol::Postgres, statement)));
            open.failure = Some(fate(cause.unwrap_or_else(|| "a later error".to_owned())));
        }

        // Statements without a `BEGIN` are one transaction too, up to the end of their query or pipeline.
        match (answer.outcome.is_open, open.failure.clone()) {
            (Some(false), Some(failure)) => self.undo(open.writes, &failure),
            (Some(false), None) => {}
            (Some(true) | None, _) => _ = self.open.insert(sender.link, open),
        }
    }

    /// Follows a statement that controls transactions, and returns whether it is one.
    fn follow_control(
        &mut self,
        open: &mut OpenTransaction,
        statement: &str,
        tag: &str,
        undoing: &Fate,
    ) -> bool {
        let words = names(statement);
        let name = words.last().cloned().unwrap_or_default();
        let savepoint = open.savepoints.iter().rposition(|(known, _)| *known == name);
        let prepared = || statement.split_once('\'').map_or("", |(_, name)| name).to_owned();

        match (tag, savepoint) {
            ("SAVEPOINT", _) => open.savepoints.push((name, open.writes.len())),
            ("RELEASE", _) => open.savepoints.truncate(savepoint.unwrap_or(usize::MAX)),
            ("ROLLBACK", Some(at)) if words.iter().any(|word| word == "to") => {
                open.savepoints.truncate(at + 1);
                self.undo(open.writes.split_off(open.savepoints[at].1), undoing);
            }
            ("ROLLBACK", _) => self.undo(std::mem::take(open).writes, undoing),
            ("COMMIT", _) => *open = OpenTransaction::default(),
            ("PREPARE TRANSACTION", _) => _ = self.prepared.insert(prepared(), std::mem::take(open).writes),
            ("COMMIT PREPARED", _) => _ = self.prepared.remove(&prepared()),
            ("ROLLBACK PREPARED", _) => {
                let writes = self.prepared.remove(&prepared()).unwrap_or_default();
                self.undo(writes, undoing);
            }
            _ => return false,
        }
        true
    }

    /// `None` if the statement has certainly written nothing.
    fn write(&self, sender: Sender, statement: &str, tag: &str) -> Option<Write> {
        let verb = verb(statement);
        let has_rows = !tag.ends_with(" 0") || verb == "WITH";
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

    fn undo(&mut self, writes: Vec<Write>, fate: &Fate) {
        self.undone.extend(writes.into_iter().map(|write| (write, fate.clone())));
    }

    /// The driver aborts the transaction of a link, because the model does.
    pub(super) fn abort(&mut self, link: LinkId) {
        let writes = self.open.remove(&link).unwrap_or_default().writes;
        self.undo(writes, &Fate::Modelled);
    }
}

impl Network<'_, '_> {
    /// The mapped writes of the current run that are not committed.
    pub(crate) fn uncommitted(&mut self) -> Result<Vec<(Write, Fate)>, Halt> {
        let commits = &self.hub.commits;
        let mut candidates = commits.undone.clone();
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
                let writes = !targets(&code).is_empty() || names(&code).iter().any(is_opaque);
                self.writers.insert((server, name.clone()), writes);
            }
        }
        Ok(functions.iter().any(|name| self.writers[&(server, name.clone())]))
    }
}
