//! When data is put back: between runs where a server has no `reset`, and always at the end.

use super::backup::{Backup, is_conflict};
use super::link::Link;
use super::writes::Statements;
use super::{Hub, Network, TICK};
use crate::lines::shape::{is_write, summary};
use crate::rules::NodeId;
use crate::watch::Halt;
use std::collections::BTreeMap;
use std::io::{self, Write};
use std::path::PathBuf;
use std::time::Instant;
use verdi_hir::hir::Protocol;
use verdi_lines::sql::Outline;

/// A database that the drive may change.
pub(super) struct Saved {
    /// The first node through which it was used.
    pub(super) server: NodeId,
    pub(super) database: String,
    /// `None` if it cannot be restored. The user has been warned then.
    pub(super) backup: Option<Box<dyn Backup>>,
    /// Whether it is restored before each run.
    pub(super) rewinds: bool,
    /// Whether it was only copied in case a script reaches it. It is not restored then.
    pub(super) is_spare: bool,
}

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
}

struct Unmapped {
    run: u64,
    protocol: Protocol,
    line: String,
}

impl History {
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
        self.hub.history.runs += 1;
        self.hub.history.is_in_run = true;
        for backup in self.saved.iter_mut().filter_map(|saved| saved.backup.as_mut()) {
            backup.begin_run();
        }
    }

    pub(super) fn end_run(&mut self) {
        self.hub.undecoded = None;
        self.hub.early_snapshot = None;
        self.follow_scripts();
        if std::mem::take(&mut self.hub.history.is_in_run) {
            for backup in self.saved.iter_mut().filter_map(|saved| saved.backup.as_mut()) {
                backup.end_run();
            }
        }
    }

    /// Undoes the last run in databases without a `reset`. If no process is left, undoes their starts too.
    pub(super) fn rewind(&mut self) -> Result<(), Halt> {
        self.hub.history.has_rewound = false;
        if !self.processes.is_empty() {
            let rewound = self.for_each_rewinding(|backup| backup.rewind())?;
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
        self.for_each_rewinding(|backup| backup.restore(false)).map(drop)
    }

    /// Makes what processes have written while they started part of the state in which runs begin.
    pub(super) fn mark_start(&mut self) -> Result<(), Halt> {
        self.follow_scripts();
        if self.hub.history.runs == 0 {
            let with_reset = self.saved.iter_mut().filter(|saved| !saved.rewinds && !saved.is_spare);
            for backup in with_reset.filter_map(|saved| saved.backup.as_mut()) {
                // With a `reset`, the start is only the fallback after a migration. If it is missing, the
                // original rows come back, and `close` warns of the altered schema.
                let _ = backup.mark_start();
            }
        }
        self.for_each_rewinding(|backup| backup.mark_start()).map(drop)
    }

    /// Works on each database that is restored between runs. One for which that fails is left to itself.
    fn for_each_rewinding<T>(
        &mut self,
        work: fn(&mut dyn Backup) -> anyhow::Result<T>,
    ) -> Result<Vec<T>, Halt> {
        let began = Instant::now();
        let mut results = Vec::new();
        let mut at = 0;
        while let Some(saved) = self.saved.get_mut(at) {
            let rewinds = saved.rewinds;
            match saved.backup.as_mut().filter(|_| rewinds).map(|backup| work(backup.as_mut())) {
                None => {}
                Some(Ok(result)) => results.push(result),
                Some(Err(error)) if is_conflict(&error) && began.elapsed() < self.options.patience => {
                    self.idle(TICK)?;
                    continue;
                }
                Some(Err(error)) => {
                    saved.rewinds = false;
                    self.watch.warn(&format!(
                        "`drive` cannot restore the database `{}` of `{}` between runs: {error:#}; add a `reset`",
                        saved.database,
                        self.hub.rules.name(saved.server)
                    ));
                }
            }
            at += 1;
        }
        Ok(results)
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
            (*run < history.runs && has_written).then(|| (*process, summary(*protocol, line)))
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
    pub(crate) fn close(&mut self) {
        self.end_writers();
        self.end_run();
        self.monitors.clear();
        self.saved.retain(|saved| !saved.is_spare);

        for Saved { server, database, backup, .. } in std::mem::take(&mut self.saved) {
            let Some(mut backup) = backup else { continue };
            let name = self.hub.rules.name(server);
            let changes = backup.changes();
            if let Some(problem) = backup.restore(true).unwrap_or_else(|error| Some(format!("{error:#}"))) {
                let (script, client) = backup.script();
                let rescue = match write_rescue_file(&script) {
                    Ok(path) => format!("is in {}, as input for `{client}`", path.display()),
                    Err(error) => format!("could not be written to a file: {error}"),
                };
                self.watch.warn(&format!(
                    "the database `{database}` of `{name}` was not fully restored: {problem}; its earlier \
                     data {rescue}"
                ));
            }

            let history = &mut self.hub.history;
            history.warnings.extend(history.statements.warnings(&changes));
            if let Some(error) = changes.error {
                history.warnings.push(format!(
                    "`drive` may have missed writes of triggers, cascades and functions, because it could \
                     not watch the database `{database}` of `{name}` in every run: {error}"
                ));
            }
        }
    }

    /// Ends all that could still write: processes, their children, and statements that are under way.
    fn end_writers(&mut self) {
        self.processes.clear();
        drop(self.orphanage.take());

        let addresses = &self.hub.addresses;
        let backend = |link: Link| Some((addresses[link.service], link.session()?.backend?));
        let backends: Vec<_> = std::mem::take(&mut self.links).into_values().filter_map(backend).collect();
        for saved in &mut self.saved {
            let own = backends.iter().filter(|(address, _)| *address == addresses[saved.server]);
            let own: Vec<i32> = own.map(|(_, backend)| *backend).collect();
            if let Some(backup) = &mut saved.backup {
                backup.end_backends(&own);
            }
        }
    }
}

/// Data is put back on every way out, also after an error or a panic.
impl Drop for Network<'_, '_> {
    fn drop(&mut self) {
        self.close();
    }
}

/// Writes a new file in the folder for temporary files, which only its owner may read.
fn write_rescue_file(content: &[u8]) -> io::Result<PathBuf> {
    let mut options = std::fs::File::options();
    options.write(true).create_new(true);
    #[cfg(unix)]
    std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);

    let mut number = 0;
    loop {
        number += 1;
        let path = std::env::temp_dir().join(format!("verdic-backup-{number}"));
        match options.open(&path) {
            Err(error) if error.kind() == io::ErrorKind::AlreadyExists => {}
            file => return file?.write_all(content).map(|()| path),
        }
    }
}
