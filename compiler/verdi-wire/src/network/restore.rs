//! When data is put back: between runs where a server has no `reset`, and always at the end.

use super::backup::{Backup, Salvage, is_conflict};
use super::commits::Commits;
use super::link::Link;
use super::saved::Saved;
use super::servers::Query;
use super::writes::{Functions, Statements, calls, names};
use super::{Hub, LinkId, Network, TICK};
use crate::lines::shape::{is_write, summary, verb};
use crate::rules::NodeId;
use crate::watch::Halt;
use anyhow::anyhow;
use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::time::{Duration, Instant};
use verdi_hir::hir::Protocol;
use verdi_lines::sql::{Outline, qualified_statements};

/// How long a login that has begun is waited for.
const LOGIN_TIME: Duration = Duration::from_millis(500);

/// After this time, a `reset` no longer waits for the busy tables that it cannot change.
const LOCKING_TIME: Duration = Duration::from_millis(200);

/// The words of the statements that define objects or prepare transactions.
const DEFINING_WORDS: [&str; 4] = ["create", "alter", "drop", "prepare"];

/// Something to do with a backup. It gets a salvage if other clients may have written.
type Work<T> = fn(&mut dyn Backup, Option<&mut Salvage>) -> anyhow::Result<T>;

/// What the runs have done to data.
#[derive(Default)]
pub(super) struct History {
    /// How many runs have begun.
    pub(super) runs: u64,
    is_in_run: bool,
    statements: Statements,
    /// The kinds of unmapped requests with which each process may have written since its start. A kind has
    /// its first request while it has come in only one run.
    unmapped: BTreeMap<(NodeId, String), Option<Unmapped>>,
    /// Whether data was restored under a running process before the current run.
    has_rewound: bool,
    /// Whether each run gets new processes, because they may remember data that is gone.
    pub(super) needs_restarts: bool,
    /// The warnings about writes, once the network is closed.
    pub(super) warnings: Vec<String>,
    /// The warnings about data that is not as it was. They are shown even if the drive has no report.
    pub(super) data_warnings: Vec<String>,
    /// The words of all statements that may have created an object.
    defined: BTreeSet<String>,
    /// The names of the functions that statements have called.
    called: BTreeSet<String>,
}

struct Unmapped {
    run: u64,
    protocol: Protocol,
    line: String,
}

/// The words of some code, if it may define an object.
fn defining_words(code: &str) -> Vec<String> {
    let all = names(code);
    let unquoted = Vec::from_iter(code.split('\'').step_by(2).flat_map(names));
    let runs_strings = unquoted.iter().any(|word| word == "do" || word == "execute");

    let keywords = if runs_strings { &all } else { &unquoted };
    if keywords.iter().any(|word| DEFINING_WORDS.contains(&word.as_str())) { all } else { Vec::new() }
}

/// Whether PostgreSQL runs all statements of a line inside a transaction.
fn fits_transaction(line: &str) -> bool {
    qualified_statements(line, &[]).iter().all(|statement| match verb(statement).as_str() {
        "CALL" | "DISCARD" | "VACUUM" => false,
        "CREATE" | "ALTER" | "DROP" | "REINDEX" => {
            !names(statement).iter().any(|word| word == "concurrently" || word == "database")
        }
        _ => true,
    })
}

impl History {
    /// The words of the statements that may have defined an object, also those in the `functions` called.
    pub(super) fn defined(&self, functions: Option<&Functions>) -> BTreeSet<String> {
        let mut words = self.defined.clone();
        for name in &self.called {
            words.extend(functions.into_iter().flat_map(|stored| defining_words(&stored.code_of(name))));
        }
        words
    }

    /// A new process does again what its predecessor has done only once.
    pub(super) fn forget_process(&mut self, node: NodeId) {
        self.unmapped.retain(|(process, _), _| *process != node);
    }
}

impl Hub<'_> {
    /// Notes a request that goes to a database. `unmapped_from` is its process, unless it has a rule.
    pub(super) fn note_request(&mut self, server: NodeId, line: &str, unmapped_from: Option<NodeId>) {
        let node = &self.rules.nodes[server];
        let history = &mut self.history;
        history.defined.extend(defining_words(line));
        history.called.extend(calls(line));
        if !history.is_in_run {
            return;
        }

        if node.protocol() == Protocol::Postgres {
            history.statements.add(line, unmapped_from.is_none());
        }

        let Some(process) = unmapped_from.filter(|_| node.mapped.resets.is_empty()) else { return };
        let protocol = node.protocol();
        let kind = match protocol {
            Protocol::Postgres => Outline::new(line).shape(),
            _ if is_write(protocol, line) => summary(protocol, line),
            _ => return,
        };
        let run = history.runs;
        let request = || Some(Unmapped { run, protocol, line: line.to_owned() });
        history.unmapped.entry((process, kind)).or_insert_with(request).take_if(|first| first.run != run);
    }
}

impl Network<'_, '_> {
    /// Begins to watch what a run changes.
    pub(super) fn begin_run(&mut self) {
        self.hub.commits = Commits::default();
        self.hub.history.runs += 1;
        self.hub.history.is_in_run = true;
        for backup in self.saved.iter_mut().filter_map(|saved| saved.backup.as_mut()) {
            backup.begin_run();
        }
    }

    pub(super) fn end_run(&mut self) -> anyhow::Result<()> {
        self.hub.undecoded = None;
        self.hub.early_snapshot = None;
        let followed = self.follow_scripts();
        if std::mem::take(&mut self.hub.history.is_in_run) {
            for backup in self.saved.iter_mut().filter_map(|saved| saved.backup.as_mut()) {
                backup.end_run();
            }
        }
        followed
    }

    /// Undoes the last run in databases without a `reset`. If no process is left, undoes their starts too.
    pub(super) fn rewind(&mut self) -> Result<(), Halt> {
        self.hub.history.has_rewound = false;
        if !self.processes.is_empty() {
            let rewound = self.for_each_backup(true, |backup, salvage| backup.rewind(salvage))?;
            if !rewound.contains(&false) {
                self.hub.history.has_rewound = !rewound.is_empty();
                return Ok(());
            }

            // A process that has created a table may remember that.
            for node in self.processes.keys().copied().collect::<Vec<_>>() {
                self.kill(node)?;
            }
            self.close_links(|link| link.asker().is_some())?;
        }
        self.for_each_backup(true, |backup, salvage| backup.restore(false, salvage)).map(drop)
    }

    /// Prepares the other databases for their `reset` rules.
    pub(super) fn before_resets(&mut self) -> Result<(), Halt> {
        self.for_each_backup(false, |backup, salvage| backup.before_reset(salvage)).map(drop)
    }

    /// Runs the `reset` rules of a node. Other clients cannot write between the salvage and these rules.
    pub(super) fn run_resets(&mut self, node: NodeId) -> Result<(), Halt> {
        let rules = self.hub.rules;
        for reset in &rules.nodes[node].mapped.resets {
            let reset = rules.scope(node).fill(reset);
            let text = reset.plain();
            let locked = if fits_transaction(&text) { self.lock_and_salvage(node, &text)? } else { None };
            self.command(node, &reset)?;
            if let Some(session) = locked {
                self.query_on(session, &Query::sql("COMMIT"))?;
            }
        }
        Ok(())
    }

    /// If other clients may have come, locks them out of the database of a node, and saves what they have
    /// written. Returns the session whose transaction has the locks.
    ///
    /// Waiting for one lock while holding another could deadlock with those clients, so it tries again
    /// instead.
    fn lock_and_salvage(&mut self, node: NodeId, reset: &str) -> Result<Option<LinkId>, Halt> {
        let Some(database) = self.hub.database(node) else { return Ok(None) };
        let Some(at) = self.saved_at(node, &database) else { return Ok(None) };

        let began = Instant::now();
        while let Some((backup, Some(_))) = self.saved[at].parts(&mut self.visitors, &self.hub.history)
            && let Some(lock) = backup.lock_statement((began.elapsed() > LOCKING_TIME).then_some(reset))?
        {
            let session = self.session(node, &database)?;
            if self.query_on(session, &Query::sql(&format!("BEGIN; {lock}"))).is_ok() {
                self.work_on(at, false, |backup, salvage| backup.before_reset(salvage))?;
                return Ok(Some(session));
            }
            self.query_on(session, &Query::sql("ROLLBACK"))?;

            if began.elapsed() > self.options.patience + LOCKING_TIME {
                let name = self.database_name(&self.saved[at]);
                return Err(anyhow!(
                    "an open transaction has written to {name}, and the `reset` could remove its rows; end that \
                     transaction, or give `drive` a database of its own"
                )
                .into());
            }
            self.idle(TICK)?;
        }
        Ok(None)
    }

    /// Makes what processes have written while they started part of the state in which runs begin.
    pub(super) fn mark_start(&mut self) -> Result<(), Halt> {
        self.follow_scripts()?;
        if self.hub.history.runs == 0 {
            let with_reset = self.saved.iter_mut().filter(|saved| !saved.rewinds && !saved.is_spare);
            for backup in with_reset.filter_map(|saved| saved.backup.as_mut()) {
                // With a `reset`, the start is only the fallback after a migration. If it is missing, the
                // original rows come back, and `close` reports the altered schema.
                let _ = backup.mark_start();
            }
        }
        self.for_each_backup(true, |backup, _| backup.mark_start()).map(drop)
    }

    /// Works on each database that is restored between runs if `rewinds`, or else on each other one.
    fn for_each_backup<T>(&mut self, rewinds: bool, work: Work<T>) -> Result<Vec<T>, Halt> {
        let began = Instant::now();
        let mut results = Vec::new();
        let mut at = 0;
        while at < self.saved.len() {
            match self.work_on(at, rewinds, work) {
                Ok(result) => results.extend(result),
                Err(error) if is_conflict(&error) && began.elapsed() < self.options.patience => {
                    self.idle(TICK)?;
                    continue;
                }
                Err(error) => {
                    let name = self.database_name(&self.saved[at]);
                    let advice = if rewinds { "; add a `reset`" } else { "" };
                    return Err(anyhow!("`drive` cannot prepare {name} for a run: {error:#}{advice}").into());
                }
            }
            at += 1;
        }
        Ok(results)
    }

    fn work_on<T>(&mut self, at: usize, rewinds: bool, work: Work<T>) -> anyhow::Result<Option<T>> {
        let saved = &mut self.saved[at];
        if saved.rewinds != rewinds || saved.is_spare {
            return Ok(None);
        }
        let Some((backup, salvage)) = saved.parts(&mut self.visitors, &self.hub.history) else {
            return Ok(None);
        };
        work(backup, salvage).map(Some)
    }

    /// Called after a run has failed. If a process may have missed data that it writes only once, such as a
    /// fixture at its first request, all later runs get new processes. Returns whether to repeat the run.
    pub(crate) fn fall_back_to_restarts(&mut self) -> bool {
        let history = &mut self.hub.history;
        if !history.has_rewound || history.needs_restarts {
            return false;
        }

        let backups = self.saved.iter_mut().filter_map(|saved| saved.backup.as_mut());
        let changes: Vec<_> = backups.map(|backup| backup.changes()).collect();
        let once = history.unmapped.iter().find_map(|((process, _), first)| {
            let Unmapped { run, protocol, line } = first.as_ref()?;
            let has_written = is_write(*protocol, line) || changes.iter().any(|it| it.may_come_from(line));
            (*run < history.runs && has_written)
                .then(|| (*process, self.hub.rules.show_summary(*protocol, line)))
        });
        let Some((process, write)) = once else { return false };

        history.needs_restarts = true;
        history.warnings.push(format!(
            "a run failed after `drive` had undone `{write}`, which {} had sent in only one run; that run was repeated, and from then on each run had fresh processes",
            self.hub.rules.name(process)
        ));
        true
    }

    /// Ends the processes, and puts all data back. [`Self::warnings`] then also covers the changed tables.
    ///
    /// # Errors
    /// Some data is not back.
    pub(crate) fn close(&mut self) -> anyhow::Result<()> {
        self.end_writers();
        let mut errors = Vec::from_iter(self.end_run().err());
        self.monitors.clear();

        for mut saved in std::mem::take(&mut self.saved) {
            self.warn_of_hidden_writes(&mut saved);
            errors.extend(self.release(saved).err());
        }
        let texts: Vec<String> = errors.iter().map(|error| format!("{error:#}")).collect();
        anyhow::ensure!(texts.is_empty(), "{}", texts.join("\n"));
        Ok(())
    }

    fn warn_of_hidden_writes(&mut self, saved: &mut Saved) {
        let name = self.database_name(saved);
        let Some(backup) = &mut saved.backup else { return };
        let changes = backup.changes();

        let history = &mut self.hub.history;
        history.warnings.extend(history.statements.warnings(&changes));
        if let Some(error) = changes.error {
            history.warnings.push(format!(
                "`drive` may have missed writes of triggers, cascades and functions, because it could not \
                 watch {name} in every run: {error}"
            ));
        }
    }

    /// Ends all that could still write: processes, their children, and statements that are under way.
    fn end_writers(&mut self) {
        self.processes.clear();
        drop(self.orphanage.take());
        if !std::thread::panicking() {
            self.await_logins();
        }

        let backends: Vec<_> = self.saved.iter().map(|saved| self.backends_at(saved.source.socket)).collect();
        self.links.clear();
        for (saved, own) in self.saved.iter_mut().zip(backends) {
            if let Some(backup) = &mut saved.backup {
                backup.end_backends(&own);
            }
        }
    }

    /// The processes with which a server of PostgreSQL serves the links.
    pub(super) fn backends_at(&self, socket: SocketAddr) -> Vec<i32> {
        let links = self.links.values().filter(|link| self.hub.addresses[link.service] == Some(socket));
        links.filter_map(|link| link.session()?.backend).collect()
    }

    /// Lets the logins finish that have begun. Otherwise, the server may count one that the driver does not.
    pub(super) fn await_logins(&mut self) {
        let began = Instant::now();
        while self.links.values().any(Link::is_logging_in) && began.elapsed() < LOGIN_TIME {
            // After an error, a login may look like that of another client, which only costs a file.
            if self.serve_events(TICK).is_err() {
                break;
            }
        }
    }
}

/// Data is put back on every way out, also after an error or a panic.
impl Drop for Network<'_, '_> {
    fn drop(&mut self) {
        let closed = self.close();
        for warning in &self.hub.history.data_warnings {
            self.watch.warn(warning);
        }
        if let Err(error) = closed {
            self.watch.warn(&format!("{error:#}"));
        }
    }
}
