//! Questions about a database or its server that need no backup.

use super::catalog::Schema;
use super::client::Client;
use crate::network::backup::Source;
use crate::network::backup::clients::{Census, ClientList};
use anyhow::{Context, Result};
use postgres_protocol::escape::escape_literal;
use std::collections::BTreeMap;
use std::time::Duration;

/// A query for each table that may have rows, and one for large objects. Each says whether there are any.
const ROW_QUERIES: &str = "
    SELECT format('SELECT EXISTS (SELECT FROM ONLY %s)', oid::regclass) FROM pg_class c
    WHERE oid >= 16384 AND relkind = 'r' AND relpersistence <> 't' AND pg_relation_size(oid) > 0
      AND NOT EXISTS (SELECT FROM pg_depend WHERE (classid, objid, deptype) = (c.tableoid, c.oid, 'e'))
    UNION ALL SELECT 'SELECT EXISTS (SELECT FROM pg_largeobject_metadata)'";

pub(in crate::network::backup) fn can_log_in(source: &Source) -> bool {
    Client::connect(source).is_ok()
}

pub(in crate::network::backup) fn is_empty(source: &Source) -> Result<bool> {
    let mut client = Client::connect(source)?;
    let queries = client.column(ROW_QUERIES)?;
    Ok(client.column(&queries.join(";"))?.iter().all(|has_rows| has_rows == "f"))
}

/// Whether a database has anything but empty schemas.
pub(in crate::network) fn has_objects(source: &Source) -> Result<bool> {
    Ok(Schema::read(&mut Client::connect(source)?)?.has_objects())
}

/// The names of all databases of a server.
pub(in crate::network) fn databases(source: &Source) -> Result<Vec<String>> {
    Client::connect(source)?.column("SELECT datname FROM pg_database")
}

/// A connection that asks about the other connections to a database.
pub(in crate::network::backup) struct Activity {
    client: Client,
    /// The name of the database, as a literal.
    database: String,
}

impl Activity {
    /// It logs in to `postgres` if it may. It then survives a `reset` that ends all connections to the
    /// database.
    pub(in crate::network::backup) fn connect(source: &Source) -> Result<Self> {
        let elsewhere = Source { database: "postgres".to_owned(), ..source.clone() };
        let mut client = Client::connect(&elsewhere).or_else(|_| Client::connect(source))?;
        client.run(
            "SELECT set_config(name, '0', false) FROM pg_settings WHERE name = 'idle_session_timeout'",
        )?;
        Ok(Self { client, database: escape_literal(&source.database) })
    }
}

impl ClientList for Activity {
    fn set_name(&mut self, name: &str) -> Result<()> {
        self.client.run(&format!("SET application_name = {}", escape_literal(name)))
    }

    fn count_named(&mut self, name: &str) -> Result<usize> {
        let query =
            format!("SELECT pid FROM pg_stat_activity WHERE application_name = {}", escape_literal(name));
        Ok(self.client.column(&query)?.len())
    }

    fn census(&mut self) -> Result<Census> {
        // Before version 15, the server counts a login late, or not at all.
        let logins = format!(
            "SELECT sessions FROM pg_stat_database
             WHERE datname = {} AND current_setting('server_version_num')::int >= 150000",
            self.database
        );
        let logins =
            self.client.column(&logins)?.pop().context("the server does not count logins")?.parse()?;

        // The times of another user's connections may be hidden. Autovacuum has no user. A client that
        // has written in an open transaction may commit at any moment.
        let clients = format!(
            "SELECT pid, CASE WHEN state LIKE 'idle%' AND backend_xid IS NULL
                THEN extract(epoch FROM now() - state_change) ELSE 0 END
             FROM pg_stat_get_activity(NULL) JOIN pg_database d ON d.oid = datid
             WHERE datname = {} AND usesysid IS NOT NULL AND application_name NOT LIKE 'verdic%'",
            self.database
        );
        let mut idle_times = BTreeMap::new();
        for [pid, seconds] in self.client.rows::<2>(&clients)? {
            idle_times
                .insert(pid.parse()?, Duration::try_from_secs_f64(seconds.parse()?).unwrap_or_default());
        }
        Ok(Census { logins, idle_times })
    }
}
