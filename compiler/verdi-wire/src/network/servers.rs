//! The driver's own business with servers: commands of rules, and questions about locks.

use super::address::Account;
use super::link::{Link, Origin};
use super::{LinkId, Network};
use crate::lines::fill::Filled;
use crate::protocols::postgres::{self, Login, Postgres};
use crate::protocols::{Answer, Codec, Outgoing, http, redis};
use crate::rules::NodeId;
use crate::watch::Halt;
use anyhow::anyhow;
use bytes::BytesMut;
use std::rc::Rc;
use std::time::{Duration, Instant};
use verdi_hir::hir::Protocol;

/// The longest time between two looks at the clock and the processes.
pub(crate) const TICK: Duration = Duration::from_millis(20);

/// How long a run waits for an answer that the model neither expects nor can ask about.
const GRACE: Duration = Duration::from_millis(100);

/// The `options` of a process must not keep rules from writing, or hide the default schemas from them.
const LIFT_RESTRICTIONS: &str = r#"SET statement_timeout = 0; SET lock_timeout = 0;
    SET default_transaction_read_only = off;
    SELECT set_config('search_path', concat_ws(',', nullif(current_setting('search_path'), ''), '"$user",public'), false)"#;

/// A request that waits for a lock.
pub(crate) struct Blocked {
    pub(crate) asker: NodeId,
    pub(crate) service: NodeId,
    pub(crate) is_mapped: bool,
    pub(crate) text: String,
    pub(crate) since: Instant,
}

/// A request of the driver to PostgreSQL or Redis.
#[derive(Clone)]
pub(super) struct Query {
    bytes: BytesMut,
    /// What errors show of the request.
    shown: String,
}

impl Query {
    pub(super) fn sql(sql: &str) -> Self {
        Self { bytes: postgres::query(sql), shown: sql.to_owned() }
    }

    /// Errors show only the command's name, because an argument may be a password.
    fn redis(name: &str, arguments: impl IntoIterator<Item = String>) -> Self {
        let words: Vec<String> = std::iter::once(name.to_owned()).chain(arguments).collect();
        Self { bytes: redis::command(&words), shown: name.to_owned() }
    }
}

impl Network<'_, '_> {
    pub(super) fn encode(&self, node: NodeId, text: &Filled) -> BytesMut {
        match self.hub.rules.nodes[node].protocol() {
            Protocol::Postgres => postgres::query(&text.sql()),
            Protocol::Redis => redis::command(&text.arguments()),
            Protocol::Http => {
                let host = self.servers.get(&node).map(|server| server.name.clone());
                let host = host.or_else(|| self.hub.addresses[node].map(|address| address.to_string()));
                http::request(&text.message(2), &host.unwrap_or_else(|| "127.0.0.1".to_owned()))
            }
        }
    }

    /// Runs the command of a rule, or defers it while the database is unknown. An empty command does nothing.
    pub(crate) fn command(&mut self, node: NodeId, text: &Filled) -> Result<(), Halt> {
        let shown = text.without_headers();
        if shown.trim().is_empty() {
            return Ok(());
        }
        if self.hub.rules.nodes[node].protocol() == Protocol::Http {
            return self.request(node, text, &shown).map(drop);
        }

        self.hub.note_request(node, &shown, None);
        self.run_or_defer(node, Query { bytes: self.encode(node, text), shown })
    }

    /// Runs the query of a `state` rule. Returns `None` while the database is unknown.
    pub(crate) fn read(&mut self, node: NodeId, text: &Filled) -> Result<Option<Answer>, Halt> {
        let shown = text.without_headers();
        if shown.trim().is_empty() {
            return Ok(Some(Answer::default()));
        }
        if self.hub.rules.nodes[node].protocol() == Protocol::Http {
            return self.request(node, text, &shown).map(Some);
        }

        let Some(database) = self.hub.database(node) else {
            self.unread.insert(node);
            return Ok(None);
        };
        self.query(node, &database, &Query { bytes: self.encode(node, text), shown }).map(Some)
    }

    /// Sends the HTTP request of a rule, and waits for the response.
    fn request(&mut self, node: NodeId, text: &Filled, shown: &str) -> Result<Answer, Halt> {
        self.await_start(node)?;
        // What a process does for the driver is no part of the run.
        let holds = self.hub.holds.clone();
        if self.hub.rules.nodes[node].is_process() {
            self.hub.holds.fill(false);
        }
        let link = self.send_http(Origin::Driver, node, text, None)?;
        let answer = self.await_answer(link, shown);
        self.links.remove(&link);
        self.hub.holds = holds;
        answer
    }

    /// Runs the request of a rule, once the data that it may change is backed up.
    pub(super) fn query(&mut self, server: NodeId, database: &str, query: &Query) -> Result<Answer, Halt> {
        let link = self.session(server, database)?;
        while let Some(precaution) = self.hub.next_precaution(server, database, &query.shown) {
            self.take_precaution(server, database, precaution)?;
        }
        self.query_on(link, query)
    }

    pub(super) fn query_on(&mut self, link: LinkId, query: &Query) -> Result<Answer, Halt> {
        self.ask(link, query.bytes.clone(), None)?;
        self.await_answer(link, &query.shown)
    }

    /// Runs a query about the connections of processes. It touches no data, so any database serves.
    pub(super) fn inspect(&mut self, server: NodeId, query: &Query) -> Result<Answer, Halt> {
        let database = self.hub.database(server).or_else(|| self.logins.get(&server)?.database.clone());
        // Before the first login, no process can have a lock or wait for one.
        let Some(database) = database else { return Ok(Answer::default()) };
        let link = self.session(server, &database)?;
        self.query_on(link, query)
    }

    fn sql(&mut self, server: NodeId, sql: &str) -> Result<Vec<String>, Halt> {
        Ok(self.inspect(server, &Query::sql(sql))?.cells.into_iter().flatten().collect())
    }

    /// The answer to the last request on a link of the driver. An error of the server is one of the command.
    fn await_answer(&mut self, id: LinkId, shown: &str) -> Result<Answer, Halt> {
        let began = Instant::now();
        while let Some(link) = self.links.get_mut(&id) {
            let name = self.hub.rules.name(link.service);
            if let Some(refusal) = link.session().and_then(|session| session.refusal.as_ref()) {
                return Err(anyhow!("`drive` cannot use `{name}`: {refusal}; {LOGIN}").into());
            }
            match link.answer.take() {
                Some(answer) if answer.is_error => {
                    let line = self.hub.rules.secrets.scrub(&answer.line);
                    return Err(anyhow!("`{name}` answered `{shown}` with: {line}").into());
                }
                Some(answer) => return Ok(answer),
                None if began.elapsed() > self.options.patience => {
                    let seconds = self.options.patience.as_secs_f64();
                    return Err(anyhow!(
                        "`{name}` did not answer `{shown}` in {seconds}s; check its \
                        address, or raise `--patience`"
                    )
                    .into());
                }
                None if link.session().is_some() => {
                    self.move_bytes(TICK, || format!("waiting for {name}"))?
                }
                // A process may need its database before it can respond.
                None => self.pump(TICK, || format!("waiting for {name}"))?,
            }
        }
        unreachable!("only the driver closes its own links")
    }

    /// The driver's connection to a database of PostgreSQL or Redis. It logs in at the first use.
    pub(super) fn session(&mut self, server: NodeId, database: &str) -> Result<LinkId, Halt> {
        let key = (server, database.to_owned());
        if let Some(link) = self.sessions.get(&key) {
            return Ok(*link);
        }

        let options = self.accounts[&server].options.clone();
        let is_borrowed = options.is_some()
            && self.servers[&server].account.options.is_none()
            && self.hub.rules.nodes[server].protocol() == Protocol::Postgres;
        let link = self.log_in(server, database, options)?;
        if is_borrowed {
            self.query_on(link, &Query::sql(LIFT_RESTRICTIONS))?;
        }
        self.sessions.insert(key, link);
        Ok(link)
    }

    pub(super) fn log_in(
        &mut self,
        server: NodeId,
        database: &str,
        options: Option<String>,
    ) -> Result<LinkId, Halt> {
        let Account { user, password, .. } = self.accounts[&server].clone();
        let mut out = Outgoing::default();
        let mut greetings = Vec::new();
        let codec: Box<dyn Codec> = if self.hub.rules.nodes[server].protocol() == Protocol::Redis {
            if let Some(password) = password {
                greetings.push(Query::redis("AUTH", user.into_iter().chain([password])));
            }
            greetings.push(Query::redis("SELECT", [database.to_owned()]));
            Box::new(redis::Redis::for_driver(Rc::clone(&self.scripts[&server])))
        } else {
            let name = self.hub.rules.name(server);
            let user = user.or_else(|| self.logins.get(&server)?.user.clone()).ok_or_else(|| {
                anyhow!("`drive` does not know which user to log in as at `{name}`; {LOGIN}")
            })?;
            let options = Vec::from_iter(options.map(|options| ("options".to_owned(), options)));
            greetings.push(Query::sql("SELECT 1"));
            Box::new(Postgres::logging_in(
                Login { user, password, database: database.to_owned(), options },
                &mut out,
            ))
        };

        let link = self.add_link(Origin::Driver, server, None, codec, out)?;
        for greeting in &greetings {
            self.query_on(link, greeting)?;
        }
        Ok(link)
    }

    /// The links on which a service has a request of a node, and has not answered it.
    fn busy_links(&self, service: NodeId) -> impl Iterator<Item = (&LinkId, &Link)> {
        self.links.iter().filter(move |(_, link)| {
            link.service == service && link.asker().is_some() && link.sent().is_some()
        })
    }

    /// Those of them whose request waits at a server of PostgreSQL or Redis. The server says so.
    fn blocked_links(&mut self, server: NodeId) -> Result<Vec<LinkId>, Halt> {
        let busy: Vec<_> = self
            .busy_links(server)
            .map(|(id, link)| (*id, link.sent().map(|(sent, _)| sent.id), backend(link)))
            .collect();
        if busy.is_empty() {
            return Ok(Vec::new());
        }
        let blocked: Vec<_> = match self.hub.rules.nodes[server].protocol() {
            Protocol::Http => Vec::new(),
            Protocol::Postgres => {
                let backends: Vec<&str> =
                    busy.iter().filter_map(|(.., backend)| backend.as_deref()).collect();
                let sql = format!(
                    "SELECT pid FROM unnest('{{{}}}'::int[]) pid WHERE pg_blocking_pids(pid) <> '{{}}'",
                    backends.join(",")
                );
                let waiting = self.sql(server, &sql)?;
                busy.into_iter()
                    .filter(|(.., backend)| backend.as_ref().is_some_and(|it| waiting.contains(it)))
                    .collect()
            }
            Protocol::Redis => {
                let info = self.inspect(server, &Query::redis("INFO", ["clients".to_owned()]))?.cells;
                let mut lines = info.iter().flatten().flat_map(|text| text.lines());
                let count =
                    lines.find_map(|line| line.strip_prefix("blocked_clients:")?.parse::<usize>().ok());
                if count >= Some(busy.len()) { busy } else { Vec::new() }
            }
        };
        let is_still_sent = |sent: &Option<_>| sent.is_some_and(|sent| self.is_unanswered(sent));
        Ok(blocked.into_iter().filter(|(_, sent, _)| is_still_sent(sent)).map(|(id, ..)| id).collect())
    }

    /// Whether each request that a server has is answered or waits for a lock, so that nothing more will happen.
    pub(crate) fn is_at_rest(&mut self) -> Result<bool, Halt> {
        for service in self.hub.rules.ids() {
            let node = &self.hub.rules.nodes[service];
            let is_at_work = |link: &Link| {
                link.sent().is_some_and(|(sent, since)| match node.protocol() {
                    Protocol::Http if sent.is_awaited() => false,
                    _ => sent.is_mapped && !node.is_process() || since.elapsed() < GRACE,
                })
            };
            if self.busy_links(service).any(|(_, link)| is_at_work(link)) {
                let blocked = self.blocked_links(service)?;
                if self.busy_links(service).any(|(id, link)| is_at_work(link) && !blocked.contains(id)) {
                    return Ok(false);
                }
            }
        }
        Ok(!self.links.values().any(|link| link.is_aborting() || link.is_held_up()))
    }

    /// The requests that wait for a lock of PostgreSQL.
    pub(crate) fn blocked(&mut self) -> Result<Vec<Blocked>, Halt> {
        let rules = self.hub.rules;
        let mut found = Vec::new();
        for service in rules.ids().filter(|node| rules.nodes[*node].protocol() == Protocol::Postgres) {
            for link in self.blocked_links(service)?.iter().filter_map(|id| self.links.get(id)) {
                let (Some(asker), Some((sent, since))) = (link.asker(), link.sent()) else { continue };
                let line = sent
                    .line
                    .as_ref()
                    .map_or_else(|| "statement".to_owned(), |line| rules.show_request(service, line));
                let text = format!(
                    "{} waits for a lock in {}{line}",
                    rules.name(asker),
                    if sent.is_mapped { "" } else { "the unmapped " }
                );
                found.push(Blocked { asker, service, is_mapped: sent.is_mapped, text, since });
            }
        }
        Ok(found)
    }

    /// How long PostgreSQL waits for a lock before it looks for a deadlock.
    pub(crate) fn deadlock_time(&mut self, server: NodeId) -> Result<Duration, Halt> {
        let setting = self.sql(server, "SELECT setting FROM pg_settings WHERE name = 'deadlock_timeout'")?;
        Ok(Duration::from_millis(setting.first().and_then(|ms| ms.parse().ok()).unwrap_or(1000)))
    }

    /// Makes PostgreSQL abort the transaction of a connection, and free its locks.
    pub(crate) fn abort(&mut self, id: LinkId) -> Result<(), Halt> {
        let Some(link) = self.links.get(&id) else { return Ok(()) };
        if let Some(((sent, _), backend)) = link.sent().zip(backend(link)) {
            let sent = sent.id;
            self.sql(link.service, &format!("SELECT pg_cancel_backend({backend})"))?;
            let began = Instant::now();
            while self.is_unanswered(sent) && began.elapsed() < self.options.patience {
                self.pump(TICK, String::new)?;
            }
        }
        if let Some(link) = self.links.get_mut(&id).filter(|link| link.sent().is_none()) {
            link.abort();
            self.hub.commits.abort(id);
        }
        Ok(self.advance(id)?)
    }

    /// Closes links, and waits until PostgreSQL has rolled back what they have left.
    pub(super) fn close_links(&mut self, is_meant: impl Fn(&Link) -> bool) -> Result<(), Halt> {
        self.await_logins();
        let closed: Vec<Link> =
            self.links.extract_if(.., |_, link| is_meant(link)).map(|(_, link)| link).collect();
        self.hub
            .sightings
            .retain(|it| it.exchange().is_none_or(|exchange| self.links.contains_key(&exchange.link)));
        for server in self.hub.rules.ids() {
            let backends: Vec<String> =
                closed.iter().filter(|link| link.service == server).filter_map(backend).collect();
            // One that waits for a lock would not notice that its client has gone.
            let sql = format!(
                "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE pid IN ({})",
                backends.join(",")
            );
            let began = Instant::now();
            while !backends.is_empty()
                && began.elapsed() < self.options.patience
                && !self.sql(server, &sql)?.is_empty()
            {
                self.pump(Duration::from_millis(1), String::new)?;
            }
        }
        Ok(())
    }
}

const LOGIN: &str = "give its address as `postgres://user:password@127.0.0.1:5432/database`";

/// The process of PostgreSQL that serves a link.
fn backend(link: &Link) -> Option<String> {
    Some(link.session()?.backend?.to_string())
}
