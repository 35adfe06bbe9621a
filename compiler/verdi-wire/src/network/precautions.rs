//! What has to happen before a request may reach a database: a backup, or else a warning.

use super::Network;
use super::backup::{Source, redis_databases};
use super::restore::Saved;
use super::writes::names;
use crate::lines::sql::{Token, statements, tokens};
use crate::rules::NodeId;
use verdi_hir::hir::Protocol;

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
    /// Warn if that covers keys which the program may never touch.
    WarnOfOtherKeys,
    /// Warn if an object of this name is older than the drive, because the request alters or drops it.
    WarnOfObject(String),
    /// Warn that the request drops this database.
    WarnOfDatabase(String),
}

/// The precautions for a request, in order.
pub(super) fn precautions(protocol: Protocol, line: &str) -> Vec<Precaution> {
    let mut needed = vec![Precaution::BackUp];
    if protocol != Protocol::Redis {
        needed.extend(schema_warnings(line));
    } else if commands(line).any(is_unseen_script) {
        needed.extend([Precaution::WarnOfOtherKeys, Precaution::BackUpAll]);
    } else if crosses_databases(line) {
        needed.push(Precaution::BackUpAll);
    }
    needed
}

fn verb(statement: &str) -> String {
    statement.split_whitespace().next().unwrap_or_default().to_lowercase()
}

fn commands(line: &str) -> impl Iterator<Item = &str> {
    line.splitn(if verb(line) == "multi;" { usize::MAX } else { 1 }, ';')
}

/// Whether a command runs code that only the server knows.
fn is_unseen_script(command: &str) -> bool {
    let is_hash = |word: &str| word.len() == 40 && word.bytes().all(|byte| byte.is_ascii_hexdigit());
    match verb(command).as_str() {
        "eval" => command.split_whitespace().nth(1).is_some_and(is_hash),
        name => ["evalsha", "fcall"].contains(&name),
    }
}

fn crosses_databases(line: &str) -> bool {
    commands(line).any(|command| match verb(command).as_str() {
        "eval" => script_crosses_databases(&line.to_lowercase()),
        "copy" => names(command).iter().any(|word| word == "db"),
        name => CROSSING_COMMANDS.contains(&name),
    })
}

/// A script has the name of a command in a string, or gets it as an argument.
fn script_crosses_databases(line: &str) -> bool {
    let arguments = line.rsplit('\'').next().unwrap_or_default().split([' ', ';']);
    let words: Vec<&str> = line.split(['\'', '"', '\\']).chain(arguments).collect();
    CROSSING_COMMANDS.iter().any(|name| words.contains(name))
        || words.contains(&"copy") && words.contains(&"db")
}

fn schema_warnings(line: &str) -> Vec<Precaution> {
    let mut warnings = Vec::new();
    for statement in statements(line, &[]) {
        if verb(&statement) != "do" {
            warnings.extend(statement_warnings(&keywords(&statement)));
            continue;
        }

        // In a block, a statement may follow any word, or stand in a string.
        for token in tokens(&statement) {
            let Token::Text(code) = token else { continue };
            for words in code.split(';').map(keywords) {
                warnings.extend((0..words.len()).flat_map(|at| statement_warnings(&words[at..])));
            }
        }
    }
    warnings
}

/// The words of a statement, without the optional ones that precede the name of its object.
fn keywords(statement: &str) -> Vec<String> {
    let mut words = names(statement);
    words.retain(|word| !["if", "exists", "only", "materialized", "concurrently"].contains(&word.as_str()));
    words
}

fn statement_warnings(words: &[String]) -> Vec<Precaution> {
    let words: Vec<&str> = words.iter().map(String::as_str).collect();
    let is_lasting = |word: &&str| LASTING_ACTIONS.split(' ').any(|action| action == *word);
    let objects: &[&str] = match words.as_slice() {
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
                    for (other, _) in all {
                        self.take_precaution(server, &other, Precaution::BackUp);
                    }
                }
                Err(error) => {
                    self.watch.warn(&format!("`drive` cannot restore the databases of `{name}`: {error:#}"));
                }
            },
            Precaution::WarnOfOtherKeys => {
                let all = redis_databases(&self.source(server, database)).unwrap_or_default();
                if all.iter().any(|(other, has_keys)| *has_keys && self.saved_at(server, other).is_none()) {
                    self.watch.warn(&format!(
                        "`drive` cannot read a script, so it will restore all databases of `{name}`; that undoes what other clients write there meanwhile"
                    ));
                }
            }
            Precaution::WarnOfObject(object) => {
                let backup = self.saved_at(server, database).and_then(|at| self.saved[at].backup.as_ref());
                if backup.is_some_and(|backup| backup.has_object(&object)) {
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
    fn a_script_may_hide_its_commands() {
        let hash = format!("EVAL {} 0", "a".repeat(40));
        for line in [hash.as_str(), "MULTI; FCALL f 0; EXEC", "EVAL 'r(ARGV[1], 3)' 0 SELECT"] {
            assert!(precautions(Protocol::Redis, line).contains(&Precaution::BackUpAll), "{line}");
        }
    }

    #[test]
    fn lasting_changes_have_a_warning() {
        for line in [
            "/* reset */ DROP TABLE old",
            "DO $$ BEGIN\nDROP TABLE old; END $$",
            "CREATE OR REPLACE VIEW old AS SELECT 1",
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
        for line in ["flushall", "MULTI; SELECT 1; EXEC", "COPY a b DB 1", "EVAL 'redis.call(\"MOVE\")' 0"] {
            assert!(crosses_databases(line), "{line}");
        }
        for line in ["SET a 'b; select 1'", "COPY a b", "EVAL 'return select(1, 2)' 0"] {
            assert!(!crosses_databases(line), "{line}");
        }
    }
}
