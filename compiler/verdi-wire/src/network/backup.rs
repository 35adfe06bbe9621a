//! A copy of one database in memory, and the way back to it.
//!
//! A backup has a blocking connection of its own. So it carries any bytes, and still works when the drive has
//! been interrupted or its links are broken.

mod postgres;
mod redis;

pub(super) use redis::{Monitor, databases as redis_databases};

use super::address::Account;
use super::writes::{Changes, Functions};
use anyhow::{Result, ensure};
use std::net::{SocketAddr, TcpStream};
use std::time::Duration;
use verdi_hir::hir::Protocol;

/// The most bytes that are copied from one database.
const SIZE_MAX: usize = 64 << 20;

/// The least patience with a login, and with any later answer. A short `--patience` must not cost data.
const LOGIN_TIME: Duration = Duration::from_secs(5);
const ANSWER_TIME: Duration = Duration::from_secs(60);

/// A backup knows two states: the *original* from before the drive, and the *start* of each run.
pub(super) trait Backup {
    /// Takes the present state as the start.
    fn mark_start(&mut self) -> Result<()>;

    /// Goes back to the start while processes run. Returns false instead if the schema has changed.
    fn rewind(&mut self) -> Result<bool>;

    /// Goes back to the original while no process runs. Returns what stays different, in words.
    fn restore(&mut self, is_final: bool) -> Result<Option<String>>;

    /// The original data as input for the server's own client, and the command of that client.
    fn script(&self) -> (Vec<u8>, &'static str);

    /// Ends the processes of the server that may still work for closed connections. If one may be left,
    /// [`Self::restore`] says so.
    fn end_backends(&mut self, _backends: &[i32]) {}

    /// Whether the original has a table, a schema or another object of this name.
    fn has_object(&self, _name: &str) -> bool {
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

/// How to reach a database.
pub(super) struct Source {
    pub(super) socket: SocketAddr,
    pub(super) account: Account,
    pub(super) database: String,
    pub(super) patience: Duration,
}

impl Source {
    /// Copies the database. Fails if the copy could not be put back.
    pub(super) fn back_up(self, protocol: Protocol) -> Result<Box<dyn Backup>> {
        if protocol == Protocol::Redis {
            Ok(Box::new(redis::RedisBackup::take(self)?))
        } else {
            Ok(Box::new(postgres::PostgresBackup::take(self)?))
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
