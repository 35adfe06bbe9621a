//! What has to happen before a request may reach a database: a backup, and a check that it can be undone.

use super::backup::{Backup, Claim, has_objects, postgres_databases};
use super::writes::{Functions, calls, names};
use super::{Hub, Network, definitions};
use crate::rules::NodeId;
use anyhow::Result;
use std::collections::{BTreeMap, BTreeSet};
use verdi_hir::hir::Protocol;
use verdi_lines::lua;

/// The commands of Redis that reach beyond the database of their connection.
const CROSSING_COMMANDS: [&str; 4] = ["flushall", "move", "select", "swapdb"];

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Precaution {
    BackUp,
    /// Back up every database of the server.
    BackUpAll,
    /// Copy every database of the server, in case a script leaves its own.
    WatchScripts,
    /// Stop unless every database of the server has been copied, because a script may leave its own.
    ProtectSpares,
    /// Stop if an object of this name is older than the drive, because the request alters or drops it.
    ProtectObject {
        class: String,
        name: String,
    },
    /// Stop if any object is older than the drive, because the request drops all objects of a user.
    ProtectAllObjects,
    /// Stop if the table of this name, to which the request writes, has its rows on another server.
    ProtectForeignTable(String),
    /// Stop unless the database of this name, which the request drops, is empty.
    ProtectDatabase(String),
}

/// The precautions for a call of each stored function.
pub(super) type CallPrecautions = BTreeMap<String, BTreeSet<Precaution>>;

const MIGRATE_FIRST: &str = "run migrations before you start `drive`, or use an empty database";

impl Hub<'_> {
    /// The first precaution for a request that has not been taken.
    pub(super) fn next_precaution(&self, server: NodeId, database: &str, line: &str) -> Option<Precaution> {
        let mut needed = precautions(self.rules.nodes[server].protocol(), line);
        if let Some(of_calls) = self.call_precautions.get(&(server, database.to_owned())) {
            needed.extend(calls(line).filter_map(|name| of_calls.get(&name)).flatten().cloned());
        }
        needed.into_iter().find(|it| !self.precautions.contains(&(server, database.to_owned(), it.clone())))
    }
}

/// The precautions that the text of a request calls for, in order.
fn precautions(protocol: Protocol, line: &str) -> Vec<Precaution> {
    let mut needed = vec![Precaution::BackUp];
    if protocol != Protocol::Redis {
        needed.extend(definitions::in_statements(line));
    } else if crosses_databases(line) {
        needed.push(Precaution::BackUpAll);
    } else if commands(line).any(is_script) {
        needed.push(Precaution::WatchScripts);
        needed.extend(may_cross(line).then_some(Precaution::ProtectSpares));
    }
    needed
}

fn verb(statement: &str) -> String {
    statement.split_whitespace().next().unwrap_or_default().to_lowercase()
}

fn commands(line: &str) -> impl Iterator<Item = &str> {
    line.splitn(if verb(line) == "multi;" { usize::MAX } else { 1 }, ';')
}

pub(super) fn crosses_databases(line: &str) -> bool {
    commands(line).any(|command| match verb(command).as_str() {
        "copy" => names(command).iter().any(|word| word == "db"),
        name => CROSSING_COMMANDS.contains(&name),
    })
}

/// Whether a script is unknown, or has the name of a command that leaves its database.
fn may_cross(line: &str) -> bool {
    let scripts = lua::scripts(line);
    let is_crossing =
        |text: &str| CROSSING_COMMANDS.iter().chain(&["copy"]).any(|it| it.eq_ignore_ascii_case(text));
    scripts.len() < commands(line).filter(|command| is_script(command)).count()
        || scripts.iter().any(|(_, code)| code.split(['\'', '"']).any(is_crossing))
}

fn is_script(command: &str) -> bool {
    ["eval", "evalsha", "fcall"].contains(&verb(command).as_str())
}

fn call_precautions(functions: &Functions) -> CallPrecautions {
    let all = functions.names().map(|name| (name.clone(), definitions::in_code(&functions.code_of(name))));
    all.filter(|(_, needed)| !needed.is_empty()).collect()
}

impl Network<'_, '_> {
    /// Takes a precaution, unless it has been taken. After an error, the request must not go on.
    pub(super) fn take_precaution(
        &mut self,
        server: NodeId,
        database: &str,
        precaution: Precaution,
    ) -> Result<()> {
        let key = (server, database.to_owned(), precaution);
        if self.hub.precautions.contains(&key) {
            return Ok(());
        }

        let place = format!("the database `{database}` of `{}`", self.hub.rules.name(server));
        let backup = self.backup_of(server, database);
        match &key.2 {
            Precaution::BackUp => {
                self.back_up(server, database)?;
                if let Some(functions) = self.backup_of(server, database).and_then(Backup::functions) {
                    let needed = call_precautions(functions);
                    self.hub.call_precautions.insert((server, database.to_owned()), needed);
                }
            }
            Precaution::BackUpAll => {
                let all = self.redis_databases(server, database)?;
                self.back_up_each(server, all.into_iter().map(|(other, _)| other).collect())?;
            }
            Precaution::WatchScripts => self.watch_scripts(server, database)?,
            Precaution::ProtectSpares => self.protect_spares(server)?,
            Precaution::ProtectObject { class, name: object }
                if backup.is_some_and(|it| it.has_object(class, object)) =>
            {
                let danger =
                    format!("a statement alters or drops `{object}` in {place}, which `drive` cannot undo");
                self.risk(&danger, MIGRATE_FIRST)?;
            }
            Precaution::ProtectAllObjects if backup.is_some_and(Backup::has_objects) => {
                let danger = format!("a statement drops the objects in {place}, which `drive` cannot undo");
                self.risk(&danger, MIGRATE_FIRST)?;
            }
            Precaution::ProtectForeignTable(table)
                if backup.is_some_and(|it| it.has_foreign_table(table)) =>
            {
                let danger = format!(
                    "a statement writes to the foreign table `{table}` in {place}, which has no backup"
                );
                self.risk(&danger, "use an ordinary table for the test")?;
            }
            Precaution::ProtectDatabase(dropped) => self.protect_database(server, database, dropped)?,
            Precaution::ProtectObject { .. }
            | Precaution::ProtectAllObjects
            | Precaution::ProtectForeignTable(_) => {}
        }
        self.hub.precautions.insert(key);
        Ok(())
    }

    /// Prepares for a `DROP DATABASE`. Of its name, only the first word is known, in lower case.
    fn protect_database(&mut self, server: NodeId, database: &str, word: &str) -> Result<()> {
        let mut dropped = postgres_databases(&self.source(server, database))?;
        dropped.retain(|name| names(name).first() == names(word).first());

        for name in dropped {
            let source = self.source(server, &name);
            let backup = self.backup_of(server, &name);
            if backup.map_or_else(|| has_objects(&source).unwrap_or(true), Backup::has_objects) {
                let server = self.hub.rules.name(server);
                let danger = format!(
                    "a statement drops the database `{name}` of `{server}`, which `drive` cannot undo"
                );
                self.risk(&danger, "drop it yourself first")?;
            } else if let Some(at) = self.saved_at(server, &name) {
                // Its successor gets a backup of its own.
                self.saved.remove(at).claim.as_mut().map_or(Ok(()), Claim::remove)?;
                self.visitors.forget(&source);
                self.hub.precautions.retain(|(_, other, _)| *other != name);
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_script_may_hide_its_commands() {
        for line in ["MULTI; FCALL f 0; EXEC", "EVAL 'return 1' 0"] {
            assert!(precautions(Protocol::Redis, line).contains(&Precaution::WatchScripts), "{line}");
        }
    }

    #[test]
    fn only_a_known_script_is_trusted_to_stay_in_its_database() {
        for line in ["FCALL f 0", "EVAL e0e1f9fa 0", "EVAL 'redis.call(''Select'', 1)' 0"] {
            assert!(may_cross(line), "{line}");
        }
        assert!(!may_cross("EVAL 'return redis.call(\"get\", select(1, KEYS))' 0"));
    }

    #[test]
    fn only_commands_cross_databases() {
        for line in ["flushall", "MULTI; SELECT 1; EXEC", "COPY a b DB 1"] {
            assert!(crosses_databases(line), "{line}");
        }
        for line in ["SET a 'b; select 1'", "COPY a b", "EVAL 'return select(1, 2)' 0"] {
            assert!(!crosses_databases(line), "{line}");
        }
    }
}
