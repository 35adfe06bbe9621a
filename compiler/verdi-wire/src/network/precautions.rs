//! What has to happen before a request may reach a database: a backup, or else a warning.

use super::Network;
use super::backup::{Source, redis_databases};
use super::restore::Saved;
use super::writes::names;
use crate::rules::NodeId;
use verdi_hir::hir::Protocol;

/// The commands of Redis that reach beyond the database of their connection.
const CROSSING_COMMANDS: [&str; 4] = ["flushall", "move", "select", "swapdb"];

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Precaution {
    BackUp,
    /// Back up every database of the server.
    BackUpAll,
    /// Warn if an object of this name is older than the drive, because the request alters or drops it.
    WarnOfObject(String),
    /// Warn that the request drops this database.
    WarnOfDatabase(String),
}

/// The precautions for a request, in order.
pub(super) fn precautions(protocol: Protocol, line: &str) -> Vec<Precaution> {
    let mut needed = vec![Precaution::BackUp];
    if protocol == Protocol::Redis {
        needed.extend(crosses_databases(line).then_some(Precaution::BackUpAll));
    } else {
        needed.extend(line.split(';').flat_map(schema_warnings));
    }
    needed
}

fn verb(statement: &str) -> String {
    statement.split_whitespace().next().unwrap_or_default().to_lowercase()
}

fn crosses_databases(line: &str) -> bool {
    let is_crossing_call =
        |pair: &[String]| pair[0].ends_with("call") && CROSSING_COMMANDS.contains(&pair[1].as_str());
    let parts = if verb(line) == "multi;" { usize::MAX } else { 1 };
    line.splitn(parts, ';').any(|command| match verb(command).as_str() {
        "eval" => names(line).windows(2).any(is_crossing_call),
        "copy" => names(command).iter().any(|word| word == "db"),
        name => CROSSING_COMMANDS.contains(&name),
    })
}

fn schema_warnings(statement: &str) -> Vec<Precaution> {
    if !["drop", "alter"].contains(&verb(statement).as_str()) {
        return Vec::new();
    }

    let names = names(statement);
    let mut words: Vec<&str> = names.iter().map(String::as_str).collect();
    words.retain(|word| !["if", "exists", "only", "materialized", "concurrently"].contains(word));
    let is_lasting = |word: &&str| ["drop", "alter", "rename", "value"].contains(word);
    let objects: &[&str] = match words.as_slice() {
        ["drop", "database", name, ..] => return vec![Precaution::WarnOfDatabase((*name).to_owned())],
        ["drop", "table" | "schema", objects @ ..] => objects,
        ["drop", _, name, ..] => std::slice::from_ref(name),
        ["alter", _, name, actions @ ..] if actions.iter().any(is_lasting) => std::slice::from_ref(name),
        _ => &[],
    };
    objects.iter().map(|name| Precaution::WarnOfObject((*name).to_owned())).collect()
}

impl Network<'_, '_> {
    /// Backs up the databases that the `program` names, since a process may also reach them directly.
    pub(super) fn back_up_named(&mut self) {
        for server in self.servers.keys().copied().collect::<Vec<_>>() {
            let protocol = self.hub.rules.nodes[server].protocol();
            let named = self.written_account(server).database.filter(|_| protocol != Protocol::Http);
            let Some(database) = named else { continue };

            // A process may have yet to create the database, or to show its user. The first use tries again.
            if self.saved_at(server, &database).is_none()
                && let Ok(backup) = self.source(server, &database).back_up(protocol)
            {
                self.saved.push(Saved {
                    server,
                    database: database.clone(),
                    backup: Some(backup),
                    rewinds: false,
                });
                self.take_precaution(server, &database, Precaution::BackUp);
            }
        }
    }

    /// Takes a precaution, unless it has been taken.
    pub(super) fn take_precaution(&mut self, server: NodeId, database: &str, precaution: Precaution) {
        if !self.hub.precautions.insert((server, database.to_owned(), precaution.clone())) {
            return;
        }

        let name = self.hub.rules.name(server);
        match precaution {
            Precaution::BackUp => self.back_up(server, database),
            Precaution::BackUpAll => match redis_databases(&self.source(server, database)) {
                Ok(all) => {
                    for other in all {
                        self.take_precaution(server, &other, Precaution::BackUp);
                    }
                }
                Err(error) => {
                    self.watch.warn(&format!("`drive` cannot restore the databases of `{name}`: {error:#}"));
                }
            },
            Precaution::WarnOfObject(object) => {
                let backup = self.saved_at(server, database).and_then(|at| self.saved[at].backup.as_ref());
                if backup.is_some_and(|backup| backup.has_object(&object)) {
                    self.watch.warn(&format!(
                        "a statement is about to alter or drop `{object}` in the database `{database}` of `{name}`; `drive` can restore rows, but not definitions"
                    ));
                }
            }
            Precaution::WarnOfDatabase(dropped) => self.watch.warn(&format!(
                "a statement is about to drop the database `{dropped}` of `{name}`, which `drive` cannot undo"
            )),
        }
    }

    fn back_up(&mut self, server: NodeId, database: &str) {
        let rules = self.hub.rules;
        let rewinds = rules.nodes[server].mapped.resets.is_empty();
        if let Some(at) = self.saved_at(server, database) {
            self.saved[at].rewinds |= rewinds;
            return;
        }

        let backup = self.source(server, database).back_up(rules.nodes[server].protocol());
        if let Err(error) = &backup {
            let name = rules.name(server);
            let runs = if rewinds { ", also from run to run unless you add a `reset`" } else { "" };
            self.watch.warn(&format!(
                "`drive` cannot restore the database `{database}` of `{name}`: {error:#}; changes will stay{runs}"
            ));
        }
        self.saved.push(Saved { server, database: database.to_owned(), backup: backup.ok(), rewinds });
    }

    /// The position of a database among those that are saved. Nodes at one address share their databases.
    pub(super) fn saved_at(&self, server: NodeId, database: &str) -> Option<usize> {
        let addresses = &self.hub.addresses;
        self.saved.iter().position(|it| addresses[it.server] == addresses[server] && it.database == database)
    }

    fn source(&self, server: NodeId, database: &str) -> Source {
        let mut account = self.accounts.get(&server).cloned().unwrap_or_else(|| self.likely_account(server));
        account.user = account.user.or_else(|| self.logins.get(&server)?.user.clone());
        let socket = self.servers[&server].socket;
        Source { socket, account, database: database.to_owned(), patience: self.options.patience }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_commands_cross_databases() {
        for line in ["flushall", "MULTI; SELECT 1; EXEC", "COPY a b DB 1", "EVAL 'redis.call(\"MOVE\")' 0"] {
            assert!(crosses_databases(line), "{line}");
        }
        for line in ["SET a 'b; select 1'", "COPY a b", "EVAL 'return select(1, 2)' 0"] {
            assert!(!crosses_databases(line), "{line}");
        }
    }
}
