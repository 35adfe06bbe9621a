//! Which database of a PostgreSQL or Redis server gets the commands of rules.
//!
//! A command goes only to a database that the `program` names, or that a process has logged in to. While there is no
//! such database, the commands of a run are deferred. The first request of a process is then held until the commands
//! have run, so the process cannot tell that they were late.

use super::address::Account;
use super::link::{Exchange, Link};
use super::servers::{Query, Refused};
use super::{Hub, LinkId, Network};
use crate::protocols::{Session, redis};
use crate::rules::NodeId;
use crate::watch::Halt;
use anyhow::{anyhow, ensure};
use std::collections::BTreeMap;
use verdi_hir::hir::Protocol;

/// The database that the driver resets and reads on one server.
pub(super) enum Target {
    Known(String),
    Pending(Pending),
}

/// The state of a server whose processes have yet to show which database the rules are about.
///
/// An unmapped request may need the data of `reset`, but may also be for a second database, such as a cache. So its
/// database is only a *candidate*: it gets the commands until a request settles the choice.
#[derive(Default)]
pub(super) struct Pending {
    /// The database that a client uses by default, such as `PGDATABASE`. Any request there settles the choice.
    default: Option<String>,
    /// The commands of the current run, in order.
    commands: Vec<Query>,
    /// How many of `commands` have run in each candidate.
    applied: BTreeMap<String, usize>,
    /// The error of each candidate in which a command has failed. It ends the drive if that candidate is chosen.
    failures: BTreeMap<String, String>,
    /// The latest candidate without a failure. It gets new commands at once, and `state` rules read it.
    current: Option<String>,
}

impl Pending {
    fn is_settled_by(&self, exchange: &Exchange, database: &str) -> bool {
        exchange.rule.is_some() || self.default.as_deref() == Some(database)
    }

    fn is_behind(&self, database: &str) -> bool {
        !self.failures.contains_key(database) && self.applied.get(database) != Some(&self.commands.len())
    }
}

/// A database for which a request is held.
pub(super) struct Demand {
    server: NodeId,
    database: String,
    /// Whether the request settles the choice of the database.
    is_final: bool,
}

impl Hub<'_> {
    /// The database that the driver must prepare before the next request of a link may go to its server.
    pub(super) fn demand(&self, link: &Link) -> Option<Demand> {
        let Target::Pending(pending) = self.databases.get(&link.service)? else { return None };
        let exchange = link.waiting()?;
        let database = exchange.database.as_ref()?;

        let is_final = pending.is_settled_by(exchange, database);
        let is_held = link.login().is_some() && (is_final || pending.is_behind(database));
        is_held.then(|| Demand { server: link.service, database: database.clone(), is_final })
    }

    /// Refuses a mapped request for another database than the one that the driver resets and reads.
    pub(super) fn compare_databases(&self, server: NodeId, used: Option<&str>) -> anyhow::Result<()> {
        if let (Some(used), Some(Target::Known(own))) = (used, self.databases.get(&server)) {
            let service = self.rules.name(server);
            ensure!(
                used == own,
                "the program uses the database `{used}` of `{service}`, but `drive` resets `{own}`; name the right one in the address of `{service}`"
            );
        }
        Ok(())
    }

    /// The database that rules may change and read now.
    pub(super) fn database(&self, server: NodeId) -> Option<String> {
        match self.databases.get(&server)? {
            Target::Known(database) => Some(database.clone()),
            Target::Pending(pending) => pending.current.clone(),
        }
    }

    fn pending(&mut self, server: NodeId) -> Option<&mut Pending> {
        match self.databases.get_mut(&server)? {
            Target::Known(_) => None,
            Target::Pending(pending) => Some(pending),
        }
    }

    /// Drops the commands that the last run has deferred.
    pub(super) fn forget_deferred(&mut self) {
        for target in self.databases.values_mut() {
            if let Target::Pending(pending) = target {
                pending.commands.clear();
                pending.applied.clear();
            }
        }
    }
}

impl Network<'_, '_> {
    /// Decides how to log in at a server, before its first reset. Logs in at once if the database is known.
    pub(super) fn choose_database(&mut self, server: NodeId) -> Result<(), Halt> {
        let is_redis = self.hub.rules.nodes[server].protocol() == Protocol::Redis;
        let written = self.written_account(server);
        let given = if is_redis { Account::default() } else { self.account_in_env_rules() };
        let defaults = if is_redis {
            Account { database: Some(redis::DEFAULT_DATABASE.to_owned()), ..Account::default() }
        } else {
            Account::in_variables(|name| std::env::var(name).ok())
        };

        let named = written.database.clone().or_else(|| given.database.clone());
        let account = written.or(self.connected_account(server)).or(given).or(defaults);
        let likely = account.database.clone().or_else(|| account.user.clone());
        self.accounts.insert(server, account);

        let is_in_use = self.links_to(server).filter_map(Link::login).any(|login| login.database == likely);
        let target = match likely {
            Some(database) if is_in_use || named.as_ref() == Some(&database) => {
                self.session(server, &database)?;
                Target::Known(database)
            }
            default => Target::Pending(Pending { default, ..Pending::default() }),
        };
        self.hub.databases.insert(server, target);
        Ok(())
    }

    /// The login in the server's address, or else in the addresses that `runs` and `env` give to processes.
    fn written_account(&self, server: NodeId) -> Account {
        let mut account = self.servers[&server].account.clone();
        for port in self.ports.iter().filter(|port| port.service == server) {
            let launch = self.launch(port.asker);
            for text in launch.environment.iter().map(|(_, value)| value).chain([&launch.shown]) {
                account = account.or(Account::in_text(text, port.address.port()));
            }
        }
        account
    }

    /// The variables of libpq that `env` rules set.
    fn account_in_env_rules(&self) -> Account {
        let variables: Vec<_> =
            self.hub.rules.processes().flat_map(|node| self.launch(node).environment).collect();
        Account::in_variables(|name| {
            variables.iter().find(|(known, _)| known == name).map(|(_, value)| value.clone())
        })
    }

    /// The user and database of the newest connection of a process. Its login may be incomplete.
    fn connected_account(&self, server: NodeId) -> Account {
        let sessions = self.links_to(server).rev().filter_map(Link::session);
        sessions
            .filter(|session| session.refusal.is_none())
            .map(|Session { user, database, .. }| Account {
                user: user.clone(),
                password: None,
                database: database.clone(),
            })
            .fold(Account::default(), Account::or)
    }

    fn links_to(&self, server: NodeId) -> impl DoubleEndedIterator<Item = &Link> {
        self.links.values().filter(move |link| link.service == server)
    }

    /// Runs a command that may change data, or defers it until a process has logged in.
    pub(super) fn run_or_defer(&mut self, server: NodeId, command: Query) -> Result<(), Halt> {
        let database = self.hub.database(server);
        match (self.hub.pending(server), database) {
            (Some(pending), candidate) => {
                pending.commands.push(command);
                candidate.map_or(Ok(()), |candidate| self.catch_up(server, &candidate))
            }
            (None, Some(database)) => self.query(server, &database, &command).map(drop),
            (None, None) => unreachable!("a server has its target before its first command"),
        }
    }

    /// Runs the deferred commands in each database for which a request is held, and lets the requests go on.
    pub(super) fn serve_demands(&mut self) -> Result<(), Halt> {
        while let Some(demand) = self.links.values().find_map(|link| self.hub.demand(link)) {
            self.catch_up(demand.server, &demand.database)?;
            if demand.is_final {
                self.settle(demand.server, demand.database)?;
            }

            let links: Vec<LinkId> = self.links.keys().copied().collect();
            for link in links {
                self.advance(link)?;
            }
        }
        Ok(())
    }

    /// Runs the commands that a candidate has not had yet, and records the outcome.
    fn catch_up(&mut self, server: NodeId, database: &str) -> Result<(), Halt> {
        let Some(pending) = self.hub.pending(server).filter(|it| it.is_behind(database)) else {
            return Ok(());
        };
        let applied = pending.applied.get(database).copied().unwrap_or(0);
        let commands = pending.commands[applied..].to_vec();

        let outcome = self.session(server, database).and_then(|_| {
            commands.iter().try_for_each(|command| self.query(server, database, command).map(drop))
        });

        let Some(pending) = self.hub.pending(server) else { unreachable!("a query settles nothing") };
        match outcome {
            Ok(()) => {
                pending.applied.insert(database.to_owned(), pending.commands.len());
                pending.current = Some(database.to_owned());
            }
            Err(Halt::Failed(error)) if error.is::<Refused>() => {
                pending.failures.insert(database.to_owned(), error.to_string());
                pending.current.take_if(|current| current == database);
                // The failed command may have left an aborted transaction.
                self.close_session(server, database);
            }
            Err(halt) => return Err(halt),
        }
        Ok(())
    }

    /// Makes a candidate the database of its server for the rest of the drive.
    fn settle(&mut self, server: NodeId, database: String) -> anyhow::Result<()> {
        if let Some(failure) = self.hub.pending(server).and_then(|pending| pending.failures.get(&database)) {
            return Err(anyhow!("{failure}"));
        }
        self.hub.databases.insert(server, Target::Known(database));

        // The mapped requests that have come so far had no database to be compared with.
        self.links_to(server)
            .flat_map(|link| &link.open)
            .filter(|exchange| exchange.rule.is_some())
            .try_for_each(|exchange| self.hub.compare_databases(server, exchange.database.as_deref()))
    }

    /// Says which rules were left out for lack of a database.
    pub(crate) fn warnings(&self) -> Vec<String> {
        let mut warnings = Vec::new();
        for (server, target) in &self.hub.databases {
            let name = self.hub.rules.name(*server);
            let advice = format!("name the database in the address of `{name}`");

            if let Target::Pending(pending) = target {
                for (database, failure) in &pending.failures {
                    warnings.push(format!("a rule has failed in the database `{database}`: {failure}"));
                }
                if pending.current.is_none() && pending.failures.is_empty() && !pending.commands.is_empty() {
                    warnings.push(format!(
                        "no process has used a database of `{name}`, so `drive` has changed nothing there; {advice}"
                    ));
                }
            }

            if self.unread.contains(server) {
                warnings.push(format!(
                    "the state of `{name}` was not compared in runs that ended before its database was known; {advice}"
                ));
            }
        }
        warnings
    }
}
