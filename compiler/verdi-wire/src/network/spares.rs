//! Spare copies of the databases that only a script of Redis could reach.
//!
//! Any script can select another database, but few do, and restoring undoes the writes of other clients. So
//! the copies are put back only if the server reports that a script has left its database.

use super::Network;
use super::backup::{Monitor, SpareFile, redis_databases};
use super::precautions::{Precaution, crosses_databases};
use super::saved::Saved;
use crate::rules::NodeId;
use anyhow::Result;

impl Network<'_, '_> {
    /// Prepares for the first script in a database.
    pub(super) fn watch_scripts(&mut self, server: NodeId, database: &str) -> Result<()> {
        for (other, has_keys) in self.redis_databases(server, database)? {
            if self.saved_at(server, &other).is_some() {
                continue;
            }

            // It is not claimed, so that drives can use the databases of a server side by side.
            let mut saved = Saved::new(server, self.source(server, &other));
            let copied = saved.source.back_up().and_then(|backup| {
                let file = has_keys.then(|| SpareFile::create(&saved.source, backup.as_ref())).transpose()?;
                Ok((backup, file))
            });
            match copied {
                Ok((backup, file)) => {
                    saved.backup = Some(backup);
                    saved.spare_file = file;
                }
                Err(error) => saved.spare_error = has_keys.then_some(error),
            }
            self.saved.push(saved);
        }

        match Monitor::start(&self.source(server, database)) {
            Ok(monitor) => self.monitors.push((server, database.to_owned(), monitor)),
            Err(_) => self.stop_watching_scripts(server)?,
        }
        Ok(())
    }

    /// Stops if a database has keys but no spare copy.
    pub(super) fn protect_spares(&self, server: NodeId) -> Result<()> {
        let socket = self.servers[&server].socket;
        for saved in self.saved.iter().filter(|it| it.is_spare && it.source.socket == socket) {
            if let Some(error) = &saved.spare_error {
                let name = self.database_name(saved);
                let danger = format!("a script may change {name}, which `drive` cannot back up: {error:#}");
                self.risk(&danger, "use a server that has no other data")?;
            }
        }
        Ok(())
    }

    /// Turns the spare copies of a server into backups if a script has left its database.
    pub(super) fn follow_scripts(&mut self) -> Result<()> {
        let mut result = Ok(());
        for (server, database, mut monitor) in std::mem::take(&mut self.monitors) {
            match monitor.has_script_run(crosses_databases) {
                Ok(false) => self.monitors.push((server, database, monitor)),
                Ok(true) => {
                    for precaution in [Precaution::ProtectSpares, Precaution::BackUpAll] {
                        result = result.and(self.take_precaution(server, &database, precaution));
                    }
                }
                Err(_) => result = result.and(self.stop_watching_scripts(server)),
            }
        }
        result
    }

    /// Assumes that scripts change all databases.
    fn stop_watching_scripts(&mut self, server: NodeId) -> Result<()> {
        let socket = self.servers[&server].socket;
        let spares = self.saved.iter().filter(|it| it.is_spare && it.source.socket == socket);
        self.back_up_each(server, spares.map(|it| it.source.database.clone()).collect())
    }

    /// Goes on after an error, because a script may have changed any of the databases already.
    pub(super) fn back_up_each(&mut self, server: NodeId, databases: Vec<String>) -> Result<()> {
        let mut result = Ok(());
        for database in databases {
            let taken = self.take_precaution(server, &database, Precaution::BackUp);
            if taken.is_err()
                && let Some(file) =
                    self.saved_at(server, &database).and_then(|at| self.saved[at].spare_file.take())
            {
                file.keep();
            }
            result = result.and(taken);
        }
        result
    }

    /// The databases of a server, each with whether it may have keys.
    pub(super) fn redis_databases(&self, server: NodeId, database: &str) -> Result<Vec<(String, bool)>> {
        redis_databases(&self.source(server, database)).or_else(|error| {
            let name = self.hub.rules.name(server);
            let danger = format!("`drive` cannot back up the databases of `{name}`: {error:#}");
            self.risk(&danger, "give it a login in the server's address").map(|()| Vec::new())
        })
    }
}
