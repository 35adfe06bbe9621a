//! Makes sure that a name in a rule means the table that it means to the processes.

use super::Network;
use super::address::Account;
use super::link::Link;
use super::servers::Query;
use super::writes::words;
use crate::rules::NodeId;
use crate::watch::Halt;
use anyhow::anyhow;
use verdi_lines::sql::{Token, tokens};

/// What decides the `search_path` of a connection.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Settings {
    options: Option<String>,
    path: Option<String>,
}

/// What a connection has set since its login.
#[derive(Default)]
pub(super) struct SearchPath {
    current: Option<String>,
    /// The value after a commit.
    session: Option<String>,
    /// The value after a rollback, if the commits that were sent succeed.
    committed: Option<String>,
    /// The value after a rollback, if they fail.
    confirmed: Option<String>,
    savepoints: Vec<Savepoint>,
}

struct Savepoint {
    name: Token,
    current: Option<String>,
    session: Option<String>,
}

impl SearchPath {
    /// Follows a request that goes to the server.
    pub(super) fn follow(&mut self, line: &str) {
        let mut tokens = tokens(line);
        tokens.retain(|token| !token.is_blank());
        for statement in tokens.split(|token| *token == Token::Sign(';')) {
            let [verb, rest @ ..] = statement else { continue };
            let name = rest.last().unwrap_or(verb);
            if verb.is_among("COMMIT END") {
                self.end_with(self.session.clone());
            } else if verb.is_among("SAVEPOINT") {
                self.savepoints.push(Savepoint {
                    name: name.clone(),
                    current: self.current.clone(),
                    session: self.session.clone(),
                });
            } else if verb.is_among("RELEASE") {
                self.savepoints.truncate(self.savepoint(name).unwrap_or(usize::MAX));
            } else if verb.is_among("ROLLBACK") && rest.iter().any(|it| it.is_among("TO")) {
                let Some(at) = self.savepoint(name) else { continue };
                self.current.clone_from(&self.savepoints[at].current);
                self.session.clone_from(&self.savepoints[at].session);
                self.savepoints.truncate(at + 1);
            } else if verb.is_among("ROLLBACK ABORT") {
                self.end_with(self.committed.clone());
            } else if let Some((path, is_local)) = assignment(verb, rest) {
                if !is_local {
                    self.session.clone_from(&path);
                }
                self.current = path;
            }
        }
    }

    /// Follows the answer to a request. `is_over` says that no transaction is open afterwards.
    pub(super) fn confirm(&mut self, is_error: bool, is_over: bool) {
        if is_error {
            self.committed.clone_from(&self.confirmed);
        }
        if is_over {
            self.end_with(if is_error { self.committed.clone() } else { self.session.clone() });
        }
        self.confirmed.clone_from(&self.committed);
    }

    fn savepoint(&self, name: &Token) -> Option<usize> {
        let is_meant = |it: &Savepoint| match name {
            Token::Word(word) => it.name.is_among(word),
            quoted => it.name == *quoted,
        };
        self.savepoints.iter().rposition(is_meant)
    }

    fn end_with(&mut self, path: Option<String>) {
        self.current.clone_from(&path);
        self.session.clone_from(&path);
        self.committed = path;
        self.savepoints.clear();
    }
}

/// The path that a statement sets, which is `None` for the default, and whether it ends with the transaction.
fn assignment(verb: &Token, rest: &[Token]) -> Option<(Option<String>, bool)> {
    let first = rest.first()?;
    if verb.is_among("RESET DISCARD") {
        return first.is_among("ALL search_path").then_some((None, false));
    }
    if !verb.is_among("SET") {
        return rest.windows(7).rev().find_map(|call| match call {
            [function, _, Token::Text(name), _, Token::Text(path), _, is_local]
                if function.is_among("set_config") && name == "search_path" =>
            {
                Some((Some(path.clone()), is_local.is_among("TRUE")))
            }
            _ => None,
        });
    }

    let values = match &rest[usize::from(first.is_among("LOCAL SESSION"))..] {
        [name, _, values @ ..] if name.is_among("search_path") => values,
        [name, values @ ..] if name.is_among("SCHEMA") => values,
        _ => return None,
    };
    let schemas = values.iter().filter_map(|value| match value {
        // A line does not show whether a plain name had quotes.
        Token::Word(name) => Some(format!("\"{name}\",{name}")),
        Token::Name(name) | Token::Text(name) => Some(format!("\"{}\"", name.replace('"', "\"\""))),
        _ => None,
    });
    let is_default = values.first()?.is_among("DEFAULT");
    Some(((!is_default).then(|| schemas.collect::<Vec<_>>().join(",")), first.is_among("LOCAL")))
}

impl Network<'_, '_> {
    /// Checks the connections that have sent a mapped request, and have other settings than the driver.
    pub(super) fn compare_search_paths(&mut self) -> Result<(), Halt> {
        self.hub.search_paths.retain(|link, _| self.links.contains_key(link));
        let others: Vec<_> = self.links.values().filter_map(|link| self.other_settings(link)).collect();
        for (server, settings) in others {
            if let Some(database) = self.hub.database(server)
                && self.compared_settings.insert((server, settings.clone()))
            {
                self.compare_search_path(server, &database, settings)?;
            }
        }
        Ok(())
    }

    fn other_settings(&self, link: &Link) -> Option<(NodeId, Settings)> {
        let next = link.open.front().filter(|it| it.rule.is_some())?;
        let options = Account::of_session(link.login()?).options;
        let path = self.hub.search_paths.get(&next.id.link).and_then(|it| it.current.clone());
        let is_other = options != self.accounts.get(&link.service)?.options || path.is_some();
        is_other.then_some((link.service, Settings { options, path }))
    }

    fn compare_search_path(
        &mut self,
        server: NodeId,
        database: &str,
        settings: Settings,
    ) -> Result<(), Halt> {
        let names = self.unqualified_names(server);
        // Rules that set the path themselves mean the tables that they get.
        if names.is_empty() || names.iter().any(|name| name == "\"search_path\"") {
            return Ok(());
        }

        let query = Query::sql(&format!(
            "SELECT (pg_identify_object('pg_class'::regclass, to_regclass(quote_ident(name)), 0)).identity
             FROM unnest('{{{}}}'::text[]) name",
            names.join(",")
        ));
        let session = self.session(server, database)?;
        let own = self.query_on(session, &query)?.cells;

        let link = self.log_in(server, database, settings.options)?;
        if let Some(path) = settings.path {
            let sql = format!("SELECT set_config('search_path', '{}', false)", path.replace('\'', "''"));
            self.query_on(link, &Query::sql(&sql))?;
        }
        let used = self.query_on(link, &query)?.cells;
        self.links.remove(&link);

        let mut pairs = own.into_iter().zip(used).filter_map(|(own, used)| own.zip(used));
        let Some((own, used)) = pairs.find(|(own, used)| own != used) else { return Ok(()) };
        let name = self.hub.rules.name(server);
        Err(anyhow!(
            "the `search_path` of a process leads to `{used}`, but the rules of `{name}` use `{own}`; write the schema in the rules, or end the address of `{name}` with `?options=-csearch_path%3DSCHEMA`"
        )
        .into())
    }

    /// The words of `reset` and `state` rules that could be tables without a schema, in double quotes.
    fn unqualified_names(&self, server: NodeId) -> Vec<String> {
        let rules = self.hub.rules;
        let mapped = &rules.nodes[server].mapped;
        let mut names = Vec::new();
        for rule in mapped.resets.iter().chain(mapped.states.iter().map(|(_, query)| query)) {
            let sql = rules.scope(server).fill(rule).sql();
            for word in words(&sql).filter(|word| !word.contains('.')) {
                let name = if word.contains('"') { word.replace('"', "") } else { word.to_lowercase() };
                if !name.is_empty() {
                    names.push(format!("\"{name}\""));
                }
            }
        }
        names
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_failed_commit_undoes_the_path() {
        let mut path = SearchPath::default();
        path.follow("SET search_path = 'a'");
        path.confirm(false, true);
        path.follow("SET search_path = 'b'; COMMIT");
        path.confirm(true, true);
        assert_eq!(path.current.as_deref(), Some("\"a\""));
    }

    #[test]
    fn the_path_follows_the_statements() {
        let mut path = SearchPath::default();
        for (line, expected) in [
            ("SET SESSION search_path TO \"$user\", 'a'", Some("\"$user\",\"a\"")),
            ("SELECT set_config('search_path', 'b', false)", Some("b")),
            ("SET LOCAL SCHEMA 'c'; ROLLBACK TO s", Some("\"c\"")),
            ("COMMIT; SET timezone = 'UTC'", Some("b")),
            ("SET search_path = d; ROLLBACK", Some("b")),
            ("SAVEPOINT s; SET search_path = d; SAVEPOINT s; RELEASE s; ROLLBACK TO S", Some("b")),
            ("DISCARD ALL", None),
        ] {
            path.follow(line);
            assert_eq!(path.current.as_deref(), expected, "{line}");
        }
    }
}
