//! Which database of a PostgreSQL or Redis server gets the commands of rules.
//!
//! A command goes only to a database that the `program` names, or that a process has logged in to. While there is no
//! such database, the commands of a run are deferred. The request that shows the database is held until the commands have run.
//!
//! An unmapped request outside the default database shows nothing, because it may be for a second database, such as a cache. It
//! passes. If its database turns out to be the right one, the run is repeated.

use super::address::Account;
use super::link::Link;
use super::precautions::Precaution;
use super::servers::Query;
use super::{Hub, LinkId, Network};
use crate::protocols::redis;
use crate::rules::NodeId;
use crate::watch::Halt;
use anyhow::{anyhow, ensure};
use std::collections::BTreeSet;
use verdi_hir::hir::Protocol;

/// The database that the driver resets and reads on one server.
pub(super) enum Target {
    Known(String),
    Pending(Pending),
}

/// The state of a server whose processes have yet to show which database the rules are about.
#[derive(Default)]
pub(super) struct Pending {
    /// The database that a client uses by default, such as `PGDATABASE`. Any request there settles the choice.
    default: Option<String>,
    /// The commands of the current run, in order.
    commands: Vec<Query>,
    /// The databases to which requests of the current run have passed without a reset.
    visited: BTreeSet<String>,
}

/// What the driver must do in a database before a request may go there.
pub(super) enum Demand {
    Precaution(Precaution),
    /// Choose it, and run the deferred commands. The process has logged in with these `options`.
    Settle {
        options: Option<String>,
    },
}

impl Hub<'_> {
    /// The database that the driver must prepare before the next request of a link may go to its server.
    pub(super) fn demand(&self, link: &Link) -> Option<(String, Demand)> {
        let login = link.login()?;
        let exchange = link.waiting()?;
        let database = exchange.database.clone()?;

        let line = exchange.line.as_ref().map_or("", |line| line.qualified().text.as_str());
        let real = link.next_database()?;
        if let Some(precaution) = self.next_precaution(link.service, real, line) {
            return Some((real.to_owned(), Demand::Precaution(precaution)));
        }

        let Target::Pending(pending) = self.databases.get(&link.service)? else { return None };
        let settles = exchange.rule.is_some() || exchange.database == pending.default;
        settles.then(|| (database, Demand::Settle { options: Account::of_session(login).options }))
    }

    /// Records that the next request of a link goes to its server.
    pub(super) fn record_visit(&mut self, link: &Link) {
        if let Some(exchange) = link.waiting().filter(|_| link.login().is_some())
            && let Some(line) = &exchange.line
        {
            self.note_request(link.service, &line.text, link.asker().filter(|_| exchange.rule.is_none()));
            if self.rules.nodes[link.service].protocol() == Protocol::Postgres {
                self.search_paths.entry(exchange.id.link).or_default().follow(&line.text);
            }
        }

        if let (Some(pending), Some(exchange), Some(_)) =
            (self.pending(link.service), link.waiting(), link.login())
        {
            pending.visited.extend(exchange.database.clone());
        }
    }

    /// The error for a run that has failed after it used a database without its reset. The failure may be no fault of the program.
    pub(crate) fn missed_reset(&self) -> Option<anyhow::Error> {
        self.databases.iter().find_map(|(server, target)| match target {
            Target::Pending(pending) if !pending.commands.is_empty() => {
                Some(self.used_too_early(*server, pending.visited.first()?))
            }
            Target::Pending(_) | Target::Known(_) => None,
        })
    }

    fn used_too_early(&self, server: NodeId, database: &str) -> anyhow::Error {
        let name = self.rules.name(server);
        anyhow!(
            "the program used the database `{database}` of `{name}` before `drive` knew which one to \
             reset; name that database in the address of `{name}`"
        )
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
            Target::Pending(_) => None,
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
        self.late_resets.clear();
        for target in self.databases.values_mut() {
            if let Target::Pending(pending) = target {
                pending.commands.clear();
                pending.visited.clear();
            }
        }
    }
}

impl Network<'_, '_> {
    /// Decides how to log in at a server, before its first reset. Logs in at once if the database is known.
    pub(super) fn choose_database(&mut self, server: NodeId) -> Result<(), Halt> {
        let named = self.written_account(server).or(self.account_in_env_rules(server)).database;
        let account = self.likely_account(server);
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

    /// How to log in at a server, from all that is known now.
    pub(super) fn likely_account(&self, server: NodeId) -> Account {
        let defaults = if self.hub.rules.nodes[server].protocol() == Protocol::Redis {
            Account { database: Some(redis::DEFAULT_DATABASE.to_owned()), ..Account::default() }
        } else {
            // Not every client reads `PGOPTIONS`, so the shell's would be a guess.
            Account { options: None, ..Account::in_variables(|name| std::env::var(name).ok()) }
        };
        let known = self.written_account(server).or(self.connected_account(server));
        known.or(self.account_in_env_rules(server)).or(defaults)
    }

    /// The login in the server's address, or else in the addresses that `runs` and `env` give to processes.
    pub(super) fn written_account(&self, server: NodeId) -> Account {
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
    fn account_in_env_rules(&self, server: NodeId) -> Account {
        if self.hub.rules.nodes[server].protocol() != Protocol::Postgres {
            return Account::default();
        }

        let variables: Vec<_> =
            self.hub.rules.processes().flat_map(|node| self.launch(node).environment).collect();
        Account::in_variables(|name| {
            variables.iter().find(|(known, _)| known == name).map(|(_, value)| value.clone())
        })
    }

    /// The user and database of the newest login of a process, or else of its newest connection.
    fn connected_account(&self, server: NodeId) -> Account {
        let sessions = self.links_to(server).rev().filter_map(Link::session);
        let logins = self.links_to(server).rev().filter_map(Link::login);
        logins
            .chain(sessions)
            .filter(|session| session.refusal.is_none())
            .map(Account::of_session)
            .fold(Account::default(), Account::or)
    }

    fn links_to(&self, server: NodeId) -> impl DoubleEndedIterator<Item = &Link> {
        self.links.values().filter(move |link| link.service == server)
    }

    /// Runs a command that may change data, or defers it until a process has logged in.
    pub(super) fn run_or_defer(&mut self, server: NodeId, command: Query) -> Result<(), Halt> {
        let database = self.hub.database(server);
        match (self.hub.pending(server), database) {
            (Some(pending), _) => {
                pending.commands.push(command);
                Ok(())
            }
            (None, Some(database)) => self.query(server, &database, &command).map(drop),
            (None, None) => unreachable!("a server has its target before its first command"),
        }
    }

    /// Prepares each database for which a request is held, and lets the requests go on.
    pub(super) fn serve_demands(&mut self) -> Result<(), Halt> {
        while let Some((server, (database, demand))) =
            self.links.values().find_map(|link| Some((link.service, self.hub.demand(link)?)))
        {
            match demand {
                Demand::Precaution(precaution) => self.take_precaution(server, &database, precaution)?,
                Demand::Settle { options } => {
                    self.adopt_options(server, &database, options);
                    self.settle(server, database)?;
                }
            }

            let links: Vec<LinkId> = self.links.keys().copied().collect();
            for link in links {
                self.advance(link)?;
            }
        }
        Ok(())
    }

    /// Gives rules the `options` of a process, unless they have some.
    fn adopt_options(&mut self, server: NodeId, database: &str, options: Option<String>) {
        if let Some(account) = self.accounts.get_mut(&server).filter(|account| account.options.is_none()) {
            account.options = options;
            if let Some(link) = self.sessions.remove(&(server, database.to_owned())) {
                self.links.remove(&link);
            }
        }
    }

    /// Runs the deferred commands in a database, and makes it that of its server for the rest of the drive.
    fn settle(&mut self, server: NodeId, database: String) -> Result<(), Halt> {
        let Some(pending) = self.hub.pending(server) else { return Ok(()) };
        let commands = std::mem::take(&mut pending.commands);
        // A reset would now undo the requests that have passed, or wait for their locks.
        let is_too_late = std::mem::take(&mut pending.visited).contains(&database) && !commands.is_empty();

        self.session(server, &database)?;
        for command in commands.iter().filter(|_| !is_too_late) {
            self.query(server, &database, command)?;
        }
        if let Some(at) = self.saved_at(server, &database).filter(|_| !commands.is_empty())
            && let Some(backup) = &mut self.saved[at].backup
        {
            // What the reset has changed is no write of the run.
            backup.begin_run();
        }

        self.hub.databases.insert(server, Target::Known(database.clone()));
        self.hub.late_resets.insert(server);
        if is_too_late {
            self.hub.is_run_spoiled = true;
            return Err(self.hub.used_too_early(server, &database).into());
        }

        // The mapped requests that have come so far had no database to be compared with.
        for exchange in self.links_to(server).flat_map(|link| &link.open).filter(|it| it.rule.is_some()) {
            self.hub.compare_databases(server, exchange.database.as_deref())?;
        }
        Ok(())
    }

    /// Why the driver itself may be to blame for a difference, whose real side is `program`.
    pub(crate) fn own_blame(&self, program: &str) -> Option<String> {
        if let Some(value) = self.hub.undecoded.as_ref().filter(|value| program.contains(value.as_str())) {
            return Some(format!(
                "the binary value `{value}` was not decoded; cast it to `text` or to its base type in the statement"
            ));
        }
        let (server, _) = self.scripts.iter().find(|(_, scripts)| scripts.borrow().unsent().is_some())?;
        Some(format!("`drive` has told the program that `{}` lacks a script", self.hub.rules.name(*server)))
    }

    /// Says which rules were left out for lack of a database, and which tables have changed without a rule.
    pub(crate) fn warnings(&mut self) -> Vec<String> {
        let mut warnings = self.hub.history.warnings.clone();
        warnings.append(&mut self.hub.history.data_warnings);
        for (server, scripts) in &self.scripts {
            warnings.extend(scripts.borrow().warning(self.hub.rules.name(*server)));
        }

        for (server, target) in &self.hub.databases {
            let name = self.hub.rules.name(*server);
            let advice = format!("name the database in the address of `{name}`");

            if let Target::Pending(pending) = target
                && !pending.commands.is_empty()
            {
                let cause = if pending.visited.is_empty() {
                    "no process has used a database"
                } else {
                    "no mapped request has shown the database"
                };
                warnings.push(format!("{cause} of `{name}`, so `drive` has changed nothing there; {advice}"));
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
