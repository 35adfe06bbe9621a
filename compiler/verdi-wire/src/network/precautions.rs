//! What has to happen before a request may reach a database: a backup, or else a warning.

use super::backup::{Backup, Source, redis_databases};
use super::restore::Saved;
use super::writes::{Functions, calls, names};
use super::{Hub, Network};
use crate::rules::NodeId;
use std::collections::{BTreeMap, BTreeSet};
use verdi_hir::hir::Protocol;
use verdi_lines::sql::{Token, statements, tokens};

/// The commands of Redis that reach beyond the database of their connection.
const CROSSING_COMMANDS: [&str; 4] = ["flushall", "move", "select", "swapdb"];

/// The words with which `ALTER` does more than add an object that can be dropped again.
const LASTING_ACTIONS: &str =
    "alter attach detach disable drop enable inherit owner primary rename validate value";

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Precaution {
    BackUp,
    /// Back up every database of the server.
    BackUpAll,
    /// Copy every database of the server, in case a script leaves its own.
    WatchScripts,
    /// Warn if an object of this name is older than the drive, because the request alters or drops it.
    WarnOfObject(String),
    /// Warn that the request drops this database.
    WarnOfDatabase(String),
}

/// The precautions for a call of each stored function that alters or drops something.
pub(super) type CallWarnings = BTreeMap<String, BTreeSet<Precaution>>;

impl Hub<'_> {
    /// The first precaution for a request that has not been taken.
    pub(super) fn next_precaution(&self, server: NodeId, database: &str, line: &str) -> Option<Precaution> {
        let mut needed = precautions(self.rules.nodes[server].protocol(), line);
        if let Some(warnings) = self.call_warnings.get(&(server, database.to_owned())) {
            needed.extend(calls(line).filter_map(|name| warnings.get(&name)).flatten().cloned());
        }
        needed.into_iter().find(|it| !self.precautions.contains(&(server, database.to_owned(), it.clone())))
    }
}

/// The precautions that the text of a request calls for, in order.
fn precautions(protocol: Protocol, line: &str) -> Vec<Precaution> {
    let mut needed = vec![Precaution::BackUp];
    if protocol != Protocol::Redis {
        needed.extend(schema_warnings(line));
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

fn schema_warnings(line: &str) -> Vec<Precaution> {
    let mut warnings = Vec::new();
    for statement in statements(line, &[]) {
        let words = keywords(&statement);
        let words: Vec<&str> = words.iter().map(String::as_str).collect();
        warnings.extend(statement_warnings(&words));

        // The backup does not know a new function, so its calls will have no warning.
        if let ["do", ..]
        | ["create", "function" | "procedure", ..]
        | ["create", "or", "replace", "function" | "procedure", ..] = words.as_slice()
        {
            for token in tokens(&statement) {
                let Token::Text(code) = token else { continue };
                warnings.extend(code_warnings(&code));
            }
        }
    }
    warnings
}

/// In a block or a function, a statement may follow any word, or stand in a string.
fn code_warnings(code: &str) -> BTreeSet<Precaution> {
    let mut warnings = BTreeSet::new();
    for words in code.split(';').map(keywords) {
        let words: Vec<&str> = words.iter().map(String::as_str).collect();
        warnings.extend((0..words.len()).flat_map(|at| statement_warnings(&words[at..])));
    }
    warnings
}

fn call_warnings(functions: &Functions) -> CallWarnings {
    let all = functions.names().map(|name| (name.clone(), code_warnings(&functions.code_of(name))));
    all.filter(|(_, warnings)| !warnings.is_empty()).collect()
}

/// The words of a statement, without the optional ones that precede the name of its object.
fn keywords(statement: &str) -> Vec<String> {
    let mut words = names(statement);
    words.retain(|word| !["if", "exists", "only", "materialized", "concurrently"].contains(&word.as_str()));
    words
}

fn statement_warnings(words: &[&str]) -> Vec<Precaution> {
    let is_lasting = |word: &&str| LASTING_ACTIONS.split(' ').any(|action| action == *word);
    let objects: &[&str] = match words {
        ["drop", "database", name, ..] => return vec![Precaution::WarnOfDatabase((*name).to_owned())],
        ["drop", "table" | "schema" | "view" | "index" | "sequence" | "type", objects @ ..] => objects,
        ["drop" | "refresh", _, name, ..]
        | ["create", "or", "replace", _, name, ..]
        | ["alter", _, _, "attach", "partition", name, ..]
        | ["alter", _, name, "set", ..] => std::slice::from_ref(name),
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
                    is_spare: false,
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
            Precaution::BackUp => {
                self.back_up(server, database);
                if let Some(functions) = self.backup_of(server, database).and_then(Backup::functions) {
                    let warnings = call_warnings(functions);
                    self.hub.call_warnings.insert((server, database.to_owned()), warnings);
                }
            }
            Precaution::BackUpAll => match redis_databases(&self.source(server, database)) {
                Ok(all) => {
                    for (other, _) in all {
                        self.take_precaution(server, &other, Precaution::BackUp);
                    }
                }
                Err(error) => {
                    self.watch.warn(&format!("`drive` cannot restore the databases of `{name}`: {error:#}"));
                }
            },
            Precaution::WatchScripts => self.watch_scripts(server, database),
            Precaution::WarnOfObject(object) => {
                if self.backup_of(server, database).is_some_and(|backup| backup.has_object(&object)) {
                    self.watch.warn(&format!(
                        "a statement is about to alter or drop `{object}` in the database `{database}` of `{name}`; `drive` can restore the rows of tables, but not definitions or views"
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
            self.saved[at].is_spare = false;
            return;
        }

        let backup = self.source(server, database).back_up(rules.nodes[server].protocol());
        if let Err(error) = &backup {
            let name = rules.name(server);
            let runs = if rewinds { ", even between runs unless you add a `reset`" } else { "" };
            self.watch.warn(&format!(
                "`drive` cannot restore the database `{database}` of `{name}`: {error:#}; changes will stay{runs}"
            ));
        }
        self.saved.push(Saved {
            server,
            database: database.to_owned(),
            backup: backup.ok(),
            rewinds,
            is_spare: false,
        });
    }

    /// The position of a database among those that are saved. Nodes at one address share their databases.
    pub(super) fn saved_at(&self, server: NodeId, database: &str) -> Option<usize> {
        let addresses = &self.hub.addresses;
        self.saved.iter().position(|it| addresses[it.server] == addresses[server] && it.database == database)
    }

    fn backup_of(&self, server: NodeId, database: &str) -> Option<&dyn Backup> {
        self.saved[self.saved_at(server, database)?].backup.as_deref()
    }

    pub(super) fn source(&self, server: NodeId, database: &str) -> Source {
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
    fn a_script_may_hide_its_commands() {
        for line in ["MULTI; FCALL f 0; EXEC", "EVAL 'return 1' 0"] {
            assert!(precautions(Protocol::Redis, line).contains(&Precaution::WatchScripts), "{line}");
        }
    }

    #[test]
    fn lasting_changes_have_a_warning() {
        for line in [
            "/* reset */ DROP TABLE old",
            "DO $$ BEGIN\nDROP TABLE old; END $$",
            "CREATE OR REPLACE VIEW old AS SELECT 1",
            "CREATE PROCEDURE p() LANGUAGE sql AS 'DROP TABLE old'",
            "REFRESH MATERIALIZED VIEW old",
            "ALTER TABLE old ADD PRIMARY KEY (n)",
            "ALTER TABLE parts ATTACH PARTITION old DEFAULT",
        ] {
            assert!(schema_warnings(line).contains(&Precaution::WarnOfObject("old".to_owned())), "{line}");
        }
        assert!(schema_warnings("SELECT 'a; DROP TABLE old'; ALTER TABLE old ADD m int").is_empty());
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
