//! Spare copies of the databases that only a script of Redis could reach.
//!
//! Any script can select another database, but few do, and restoring undoes the writes of other clients. So
//! the copies are put back only if the server reports that a script has left its database.

use super::Network;
use super::backup::{Monitor, redis_databases};
use super::precautions::{Precaution, crosses_databases};
use super::restore::Saved;
use crate::rules::NodeId;
use verdi_hir::hir::Protocol;

impl Network<'_, '_> {
    /// Prepares for the first script in a database.
    pub(super) fn watch_scripts(&mut self, server: NodeId, database: &str) {
        let source = self.source(server, database);
        let mut failed = Vec::new();
        let mut cause = None;
        for (other, _) in redis_databases(&source).unwrap_or_default() {
            if self.saved_at(server, &other).is_some() {
                continue;
            }
            match self.source(server, &other).back_up(Protocol::Redis) {
                Ok(backup) => {
                    let backup = Some(backup);
                    self.saved.push(Saved {
                        server,
                        database: other,
                        backup,
                        rewinds: false,
                        is_spare: true,
                    });
                }
                Err(error) => {
                    failed.push(other);
                    cause = Some(error);
                }
            }
        }
        if let Some(error) = cause {
            self.watch.warn(&format!(
                "if a script changes database {} of `{}`, `drive` cannot restore it: {error:#}",
                failed.join(", "),
                self.hub.rules.name(server)
            ));
        }

        match Monitor::start(&source) {
            Ok(monitor) => self.monitors.push((server, database.to_owned(), monitor)),
            Err(error) => self.stop_watching_scripts(server, database, &error),
        }
    }

    /// Turns the spare copies of a server into backups if a script has left its database.
    pub(super) fn follow_scripts(&mut self) {
        for (server, database, mut monitor) in std::mem::take(&mut self.monitors) {
            match monitor.has_script_run(crosses_databases) {
                Ok(false) => self.monitors.push((server, database, monitor)),
                Ok(true) => self.take_precaution(server, &database, Precaution::BackUpAll),
                Err(error) => self.stop_watching_scripts(server, &database, &error),
            }
        }
    }

    /// Assumes that scripts change all databases.
    fn stop_watching_scripts(&mut self, server: NodeId, database: &str, cause: &anyhow::Error) {
        let mut spares = redis_databases(&self.source(server, database)).unwrap_or_default();
        spares.retain(|(other, _)| self.saved_at(server, other).is_some_and(|at| self.saved[at].is_spare));
        if spares.iter().any(|(_, has_keys)| *has_keys) {
            self.watch.warn(&format!(
                "`drive` cannot watch scripts ({cause:#}), so it will restore all databases of `{}`; that undoes what other clients write there meanwhile",
                self.hub.rules.name(server)
            ));
        }

        for (other, _) in spares {
            self.take_precaution(server, &other, Precaution::BackUp);
        }
    }
}
