//! What has to happen before a request may reach a database: a backup, and a check that it can be undone.

use super::backup::{Backup, Claim, has_objects, postgres_databases};
use super::writes::{Functions, calls, names, targets, words};
use super::{Hub, Network};
use crate::rules::NodeId;
use anyhow::Result;
use std::collections::{BTreeMap, BTreeSet};
use verdi_hir::hir::Protocol;
use verdi_lines::sql::{Token, qualified_statements, tokens};

/// The commands of Redis that reach beyond the database of their connection.
const CROSSING_COMMANDS: [&str; 4] = ["flushall", "move", "select", "swapdb"];

/// The words with which `ALTER` does more than add an object that can be dropped again.
const LASTING_ACTIONS: &str =
    "alter attach detach disable drop enable inherit owner primary rename validate value";

/// The words that may stand between the verb of a statement and its object, besides the object's kind.
const OPTIONAL_WORDS: [&str; 6] = ["if", "exists", "only", "materialized", "concurrently", "foreign"];

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Precaution {
    BackUp,
    /// Back up every database of the server.
    BackUpAll,
    /// Copy every database of the server, in case a script leaves its own.
    WatchScripts,
    /// Stop if an object of this name is older than the drive, because the request alters or drops it.
    ProtectObject(String),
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
        needed.extend(sql_precautions(line));
    } else if crosses_databases(line) {
        needed.push(Precaution::BackUpAll);
    } else if commands(line).any(|command| ["eval", "evalsha", "fcall"].contains(&verb(command).as_str())) {
        needed.push(Precaution::WatchScripts);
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

fn sql_precautions(line: &str) -> Vec<Precaution> {
    let mut needed = Vec::from_iter(targets(line).into_iter().map(Precaution::ProtectForeignTable));
    for statement in qualified_statements(line, &[]) {
        let words = keywords(&statement);
        let words: Vec<&str> = words.iter().map(String::as_str).collect();
        needed.extend(statement_precautions(&words));

        // The backup does not know a new function, so its calls will not be looked at.
        if let ["do", ..]
        | ["create", "function" | "procedure", ..]
        | ["create", "or", "replace", "function" | "procedure", ..] = words.as_slice()
        {
            for token in tokens(&statement) {
                let Token::Text(code) = token else { continue };
                needed.extend(code_precautions(&code));
            }
        }
    }
    needed
}

/// In a block or a function, a statement may follow any word, or stand in a string.
fn code_precautions(code: &str) -> BTreeSet<Precaution> {
    let mut needed = BTreeSet::from_iter(targets(code).into_iter().map(Precaution::ProtectForeignTable));
    for words in code.split(';').map(keywords) {
        let words: Vec<&str> = words.iter().map(String::as_str).collect();
        needed.extend((0..words.len()).flat_map(|at| statement_precautions(&words[at..])));
    }
    needed
}

fn call_precautions(functions: &Functions) -> CallPrecautions {
    let all = functions.names().map(|name| (name.clone(), code_precautions(&functions.code_of(name))));
    all.filter(|(_, needed)| !needed.is_empty()).collect()
}

/// The words of a statement with their schemas, without the optional ones that precede the name of its object.
fn keywords(statement: &str) -> Vec<String> {
    let mut words: Vec<String> = words(statement).map(|word| word.replace('"', "").to_lowercase()).collect();
    words.retain(|word| !OPTIONAL_WORDS.contains(&word.as_str()));
    words
}

fn statement_precautions(words: &[&str]) -> Vec<Precaution> {
    let is_lasting = |word: &&str| LASTING_ACTIONS.split(' ').any(|action| action == *word);
    let objects: &[&str] = match words {
        ["drop", "database", name, ..] => return vec![Precaution::ProtectDatabase((*name).to_owned())],
        ["drop", "owned", ..] => return vec![Precaution::ProtectAllObjects],
        ["drop", "table" | "schema" | "view" | "index" | "sequence" | "type", objects @ ..]
        | ["drop", "function" | "procedure" | "domain" | "extension", objects @ ..] => objects,
        ["drop" | "refresh", _, name, ..]
        | ["create", "or", "replace", _, name, ..]
        | ["alter", _, _, "attach", "partition", name, ..]
        | ["alter", _, name, "set", ..] => std::slice::from_ref(name),
        ["alter", _, name, actions @ ..] if actions.iter().any(is_lasting) => std::slice::from_ref(name),
        _ => &[],
    };
    objects.iter().map(|name| Precaution::ProtectObject((*name).to_owned())).collect()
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
            Precaution::ProtectObject(object) if backup.is_some_and(|it| it.has_object(object)) => {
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
            Precaution::ProtectObject(_)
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
    fn lasting_changes_are_found() {
        for line in [
            "/* reset */ DROP TABLE old",
            "DO $$ BEGIN\nDROP TABLE old; END $$",
            "CREATE OR REPLACE VIEW old AS SELECT 1",
            "CREATE PROCEDURE p() LANGUAGE sql AS 'DROP TABLE old'",
            "REFRESH MATERIALIZED VIEW old",
            "ALTER TABLE old ADD PRIMARY KEY (n)",
            "ALTER TABLE parts ATTACH PARTITION old DEFAULT",
        ] {
            assert!(sql_precautions(line).contains(&Precaution::ProtectObject("old".to_owned())), "{line}");
        }
        assert!(sql_precautions("SELECT 'a; DROP TABLE old'; ALTER TABLE old ADD m int").is_empty());
        assert!(sql_precautions("DROP TABLE \"A\".old") == [Precaution::ProtectObject("a.old".to_owned())]);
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
