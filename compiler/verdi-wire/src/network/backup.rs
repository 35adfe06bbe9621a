//! A copy of one database, and the way back to it.
//!
//! A backup has a blocking connection of its own. So it carries any bytes, and still works when the drive has
//! been interrupted or its links are broken.
//!
//! | module | purpose |
//! | --- | --- |
//! | `postgres`, `redis` | read the data, and put it back |
//! | `claim` | keeps other drives away, and the copy on disk in case this drive is killed |
//! | `clients` | notices other clients of a database |
//! | `salvage` | saves what those clients may have written, before it is removed |
//! | `files` | where these files are |

mod claim;
mod clients;
mod files;
mod postgres;
mod redis;
mod salvage;

pub(super) use claim::{Claim, Occupied};
pub(super) use clients::{Logins, Visitors};
pub(super) use files::SpareFile;
pub(super) use postgres::{databases as postgres_databases, has_objects};
pub(super) use redis::{Monitor, databases as redis_databases};
pub(super) use salvage::Salvage;

use super::address::Account;
use super::writes::{Changes, Functions};
use anyhow::{Result, ensure};
use std::net::{SocketAddr, TcpStream};
use std::path::Path;
use std::time::Duration;
use verdi_driver::options::quote;
use verdi_hir::hir::Protocol;

/// The most bytes that are copied from one database.
const SIZE_MAX: usize = 64 << 20;

/// The least patience with a login, and with any later answer. A short `--patience` must not cost data.
const LOGIN_TIME: Duration = Duration::from_secs(5);
const ANSWER_TIME: Duration = Duration::from_secs(60);

/// A backup knows two states: the *original* from before the drive, and the *start* of each run.
///
/// The methods get a `salvage` if other clients may be writing. They then save all that is not part of the
/// original, before they or a `reset` remove it.
pub(super) trait Backup {
    /// Takes the present state as the start.
    fn mark_start(&mut self) -> Result<()>;

    /// Goes back to the start while processes run. Returns false instead if the schema has changed.
    fn rewind(&mut self, salvage: Option<&mut Salvage>) -> Result<bool>;

    /// Prepares for the `reset` rules, which take the place of [`Self::rewind`].
    fn before_reset(&mut self, salvage: Option<&mut Salvage>) -> Result<()>;

    /// A statement that keeps all other clients from writing until its transaction ends. It fails instead of
    /// waiting. With a `reset`, it leaves out the tables that others are writing, if that cannot change them.
    fn lock_statement(&mut self, _reset: Option<&str>) -> Result<Option<String>> {
        Ok(None)
    }

    /// Goes back to the original while no process runs. Fails if rows or keys cannot be put back.
    fn restore(&mut self, is_final: bool, salvage: Option<&mut Salvage>) -> Result<Restored>;

    /// The original data as input for the server's own client.
    fn script(&self) -> Vec<u8>;

    /// Whether the original has the data of an earlier [`Self::script`], so that nobody needs that script.
    fn has_data_of(&self, script: &[u8]) -> bool;

    /// Ends the processes of the server that may still work for closed connections. If one may be left,
    /// [`Self::restore`] says so.
    fn end_backends(&mut self, _backends: &[i32]) {}

    /// Whether the original has an object of this name, in a class such as `table` or `schema`.
    fn has_object(&self, _class: &str, _name: &str) -> bool {
        false
    }

    /// Whether the original has anything but empty schemas.
    fn has_objects(&self) -> bool {
        false
    }

    /// Whether the original has a table or view of this name with rows on another server.
    fn has_foreign_table(&self, _name: &str) -> bool {
        false
    }

    /// The stored functions of the original.
    fn functions(&self) -> Option<&Functions> {
        None
    }

    /// Begins to watch which tables change.
    fn begin_run(&mut self) {}

    /// Notes which tables have changed since [`Self::begin_run`].
    fn end_run(&mut self) {}

    /// What has changed in all runs, and whether an error may have hidden a change.
    fn changes(&mut self) -> Changes {
        Changes::default()
    }
}

/// What stays different after the data is restored.
#[derive(Default)]
pub(super) struct Restored {
    /// The definitions that have changed, in words.
    pub(super) differences: Option<String>,
    /// The constraints that old rows no longer satisfy, so that they are now `NOT VALID`.
    pub(super) invalidated: Vec<String>,
}

/// How to reach a database.
#[derive(Clone)]
pub(super) struct Source {
    pub(super) protocol: Protocol,
    pub(super) socket: SocketAddr,
    pub(super) account: Account,
    pub(super) database: String,
    pub(super) patience: Duration,
    pub(super) logins: Logins,
}

impl Source {
    pub(super) fn is_redis(&self) -> bool {
        self.protocol == Protocol::Redis
    }

    /// Copies the database. Fails if the copy could not be put back.
    pub(super) fn back_up(&self) -> Result<Box<dyn Backup>> {
        if self.is_redis() {
            Ok(Box::new(redis::RedisBackup::take(self.clone())?))
        } else {
            Ok(Box::new(postgres::PostgresBackup::take(self.clone())?))
        }
    }

    pub(super) fn can_log_in(&self) -> bool {
        if self.is_redis() { redis::can_log_in(self) } else { postgres::can_log_in(self) }
    }

    /// Whether the database is known to have no rows or keys.
    pub(super) fn is_empty(&self) -> bool {
        let is_empty = if self.is_redis() { redis::is_empty(self) } else { postgres::is_empty(self) };
        is_empty.unwrap_or(false)
    }

    /// The command with which a user loads a script into the database.
    pub(super) fn load_command(&self, script: &Path) -> String {
        let server = format!("-h {} -p {}", self.socket.ip(), self.socket.port());
        let script = quote(&script.to_string_lossy());
        let user = |flag: &str| self.account.user.as_ref().map(|user| format!(" {flag} {}", quote(user)));
        if self.is_redis() {
            let password = if self.account.password.is_some() { "REDISCLI_AUTH=YOUR_PASSWORD " } else { "" };
            format!("{password}redis-cli {server}{} --pipe < {script}", user("--user").unwrap_or_default())
        } else {
            format!(
                "psql -X {server}{} -d {} -f {script}",
                user("-U").unwrap_or_default(),
                quote(&self.database)
            )
        }
    }

    fn connect(&self) -> Result<TcpStream> {
        let stream = TcpStream::connect_timeout(&self.socket, LOGIN_TIME)?;
        stream.set_nodelay(true)?;
        stream.set_read_timeout(Some(self.patience.max(LOGIN_TIME)))?;
        stream.set_write_timeout(Some(self.answer_time()))?;
        Ok(stream)
    }

    fn answer_time(&self) -> Duration {
        self.patience.max(ANSWER_TIME)
    }
}

/// Whether another try may succeed once the transactions of processes have moved on.
pub(super) fn is_conflict(error: &anyhow::Error) -> bool {
    error.downcast_ref::<postgres::ServerError>().is_some_and(postgres::ServerError::is_conflict)
}

fn check_size(bytes: usize) -> Result<()> {
    ensure!(bytes <= SIZE_MAX, "it has more than {} MiB of data", SIZE_MAX >> 20);
    Ok(())
}
