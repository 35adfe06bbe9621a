//! The calls of `Database` in SQL. `Debug` prints these types as `replay.verdi` declares them.

use std::collections::BTreeMap;
use std::fmt;

use crate::services::list;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Isolation {
    ReadCommitted,
    RepeatableRead,
    Serializable,
}

impl Isolation {
    pub(crate) fn sql(self) -> &'static str {
        match self {
            Self::ReadCommitted => "read committed",
            Self::RepeatableRead => "repeatable read",
            Self::Serializable => "serializable",
        }
    }
}

/// A call, with its key first and its values after it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Statement {
    Begin,
    Read(i64),
    ReadForUpdate(i64),
    Scan,
    Write(i64, i64),
    Insert(i64, i64),
    Delete(i64),
    Commit,
    Rollback,
    Next,
    Get(i64),
    GetAll,
    Put(i64, i64),
    PutIfAbsent(i64, i64),
    Remove(i64),
    CompareAndSet(i64, i64, i64),
}

use Statement::*;

impl Statement {
    /// Whether it is a transaction of its own.
    pub(crate) fn is_single(self) -> bool {
        matches!(self, Get(..) | GetAll | Put(..) | PutIfAbsent(..) | Remove(..) | CompareAndSet(..))
    }

    pub(crate) fn sql(self) -> String {
        // A transaction that inserts a key which was deleted after its snapshot sees two rows. The model has the later.
        let oldest_first = "ORDER BY xmin::text::bigint";
        match self {
            Begin => "BEGIN".into(),
            Read(k) | Get(k) => format!("SELECT k, v FROM t WHERE k = {k} {oldest_first}"),
            ReadForUpdate(k) => format!("SELECT k, v FROM t WHERE k = {k} FOR UPDATE"),
            Scan | GetAll => format!("SELECT k, v FROM t {oldest_first}"),
            Write(k, v) | Put(k, v) => {
                format!("INSERT INTO t VALUES ({k}, {v}) ON CONFLICT (k) DO UPDATE SET v = {v}")
            }
            Insert(k, v) | PutIfAbsent(k, v) => {
                format!("INSERT INTO t VALUES ({k}, {v}) ON CONFLICT DO NOTHING RETURNING k")
            }
            Delete(k) | Remove(k) => format!("DELETE FROM t WHERE k = {k} RETURNING k"),
            CompareAndSet(k, old, v) => {
                format!("UPDATE t SET v = {v} WHERE k = {k} AND v = {old} RETURNING k")
            }
            Commit => "COMMIT".into(),
            Rollback => "ROLLBACK".into(),
            Next => "SELECT nextval('s')".into(),
        }
    }

    /// What the rows that PostgreSQL has returned mean.
    pub(crate) fn answer(self, rows: &[Vec<i64>]) -> Answer {
        match self {
            Begin | Write(..) | Put(..) | Commit | Rollback => Answer::Done,
            Read(..) | ReadForUpdate(..) | Get(..) => Answer::Value(rows.last().map(|row| row[1])),
            Next => Answer::Value(Some(rows[0][0])),
            Scan | GetAll => Answer::Rows(Table(rows.iter().map(|row| (row[0], row[1])).collect())),
            Insert(..) | PutIfAbsent(..) | Delete(..) | Remove(..) | CompareAndSet(..) => {
                Answer::Changed(!rows.is_empty())
            }
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Answer {
    Done,
    Value(Option<i64>),
    Rows(Table),
    Changed(bool),
    Failed,
}

#[derive(Clone, PartialEq, Eq)]
pub(crate) struct Table(pub(crate) BTreeMap<i64, i64>);

impl fmt::Debug for Table {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "map{}", list(self.0.iter().map(|(key, value)| format!("{key}: {value}"))))
    }
}
