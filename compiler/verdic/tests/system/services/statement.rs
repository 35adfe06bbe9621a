//! The calls of `Database` in SQL. `Debug` prints these types as `replay.verdi` declares them.

use std::collections::BTreeMap;
use std::fmt;

use crate::services::list;
use crate::services::table::{Change, Filter, Order, columns_sql, entry, insert_sql, parent};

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

/// A query. Those that list their keys have 1 to 3.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Search {
    Everything,
    /// The rows with even values in the whole table, by key.
    AnyEven,
    Ascending,
    Descending,
    /// The rows with even values, by key.
    Even,
    /// The rows with even values, the largest first.
    LargestEven,
}

impl Search {
    fn sql(self, limit: i64) -> String {
        let rest = match self {
            // Without the index, PostgreSQL reads the whole table, as the model does.
            Self::Everything => "ORDER BY k + 0",
            Self::AnyEven => "WHERE v % 2 = 0 ORDER BY k + 0",
            Self::Ascending => "WHERE k IN (1, 2, 3) ORDER BY k",
            Self::Descending => "WHERE k IN (1, 2, 3) ORDER BY k DESC",
            Self::Even => "WHERE k IN (1, 2, 3) AND v % 2 = 0 ORDER BY k",
            Self::LargestEven => "WHERE k IN (1, 2, 3) AND v % 2 = 0 ORDER BY v DESC, k",
        };
        format!("SELECT k, v FROM t {rest} LIMIT {limit}")
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum IfLocked {
    Wait,
    NoWait,
    SkipLocked,
}

impl IfLocked {
    fn sql(self) -> &'static str {
        match self {
            Self::Wait => "",
            Self::NoWait => "NOWAIT",
            Self::SkipLocked => "SKIP LOCKED",
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[allow(clippy::enum_variant_names, reason = "these are the names of the library")]
pub(crate) enum LockMode {
    ForKeyShare,
    ForShare,
    ForNoKeyUpdate,
    ForUpdate,
}

impl LockMode {
    fn sql(self) -> &'static str {
        match self {
            Self::ForKeyShare => "FOR KEY SHARE",
            Self::ForShare => "FOR SHARE",
            Self::ForNoKeyUpdate => "FOR NO KEY UPDATE",
            Self::ForUpdate => "FOR UPDATE",
        }
    }
}

/// A call, with its key first and its values after it. A search is followed by its limit. `Update`,
/// `UpdateAll` and `Modify` add their last number to values that are even.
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
    GetFirst(Search, i64),
    Modify(i64, i64),
    Select(Search, i64),
    SelectForUpdate(Search, i64, IfLocked),
    Update(i64, i64),
    UpdateAll(i64),
    AdvisoryLock(i64),
    TryAdvisoryLock(i64),
    SessionLock(i64),
    TrySessionLock(i64),
    SessionUnlock(i64),
    /// An `Update` whose map has one old value and one new value.
    Replace(i64, i64, i64),
    ReadLocked(i64, LockMode),
    SelectWhere(Filter),
    LockWhere(Filter, Order, i64, LockMode, IfLocked),
    UpdateWhere(Filter, Change),
    DeleteWhere(Filter),
    Upsert(i64, i64, Change),
    GetWhere(Filter),
    ModifyWhere(Filter, Change),
    RemoveWhere(Filter),
    PutOrModify(i64, i64, Change),
    /// The server ends the connection of the session's transaction, and the client does not notice yet.
    Disconnect,
}

use Statement::*;

impl Statement {
    /// Whether it is a transaction of its own.
    pub(crate) fn is_single(self) -> bool {
        matches!(
            self,
            Get(..)
                | GetAll
                | Put(..)
                | PutIfAbsent(..)
                | Remove(..)
                | CompareAndSet(..)
                | GetFirst(..)
                | Modify(..)
                | GetWhere(..)
                | ModifyWhere(..)
                | RemoveWhere(..)
                | PutOrModify(..)
        )
    }

    /// Whether its call has no `Reply`, and so stands for a statement that is repeated until it is
    /// serialized.
    pub(crate) fn is_repeated(self) -> bool {
        self.is_single() && !matches!(self, ModifyWhere(..) | RemoveWhere(..) | PutOrModify(..))
    }

    /// The parent that it may give to a row.
    pub(crate) fn parent(self) -> Option<i64> {
        let key = match self {
            UpdateWhere(_, Change::SetParent(key))
            | ModifyWhere(_, Change::SetParent(key))
            | Upsert(.., Change::SetParent(key))
            | PutOrModify(.., Change::SetParent(key)) => key,
            Write(_, v)
            | Put(_, v)
            | Insert(_, v)
            | PutIfAbsent(_, v)
            | Upsert(_, v, _)
            | PutOrModify(_, v, _)
            | Replace(.., v)
            | CompareAndSet(.., v) => parent(v),
            _ => 0,
        };
        (key != 0).then_some(key)
    }

    pub(crate) fn is_deletion(self) -> bool {
        matches!(self, Delete(_) | Remove(_) | DeleteWhere(_) | RemoveWhere(_))
    }

    /// Whether it may lock several rows, in an order that the server chooses.
    pub(crate) fn locks_in_any_order(self) -> bool {
        match self {
            UpdateWhere(filter, _) | ModifyWhere(filter, _) | DeleteWhere(filter) | RemoveWhere(filter) => {
                !matches!(filter, Filter::HasKey(_) | Filter::HasEntry(_))
            }
            _ => matches!(self, UpdateAll(_)),
        }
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
                // Assigning `u` takes the strongest lock. Tests write no entry only to rows that have none.
                let unique = if entry(v) == 0 { "" } else { ", u = excluded.u" };
                let update = format!("UPDATE SET p = excluded.p, n = excluded.n{unique}");
                format!("{} ON CONFLICT (k) DO {update}", insert_sql(k, v))
            }
            Insert(k, v) | PutIfAbsent(k, v) => {
                format!("{} ON CONFLICT DO NOTHING RETURNING k", insert_sql(k, v))
            }
            Delete(k) | Remove(k) => format!("DELETE FROM t WHERE k = {k} RETURNING k"),
            CompareAndSet(k, old, v) | Replace(k, old, v) => {
                let new = columns_sql(v);
                format!("UPDATE t SET (p, u, n) = ({new}) WHERE k = {k} AND v = {old} RETURNING k, v")
            }
            Commit => "COMMIT".into(),
            Rollback => "ROLLBACK".into(),
            Next => "SELECT nextval('s')".into(),
            Select(search, limit) | GetFirst(search, limit) => search.sql(limit),
            SelectForUpdate(search, limit, if_locked) => {
                format!("{} FOR UPDATE {}", search.sql(limit), if_locked.sql())
            }
            Update(k, by) | Modify(k, by) => {
                format!("UPDATE t SET n = n + {by} WHERE k = {k} AND v % 2 = 0 RETURNING k, v")
            }
            UpdateAll(by) => {
                format!("UPDATE t SET n = n + {by} WHERE k IN (1, 2, 3) AND v % 2 = 0 RETURNING k, v")
            }
            AdvisoryLock(k) => format!("SELECT 1 FROM pg_advisory_xact_lock({k})"),
            TryAdvisoryLock(k) => format!("SELECT 1 WHERE pg_try_advisory_xact_lock({k})"),
            SessionLock(k) => format!("SELECT 1 FROM pg_advisory_lock({k})"),
            TrySessionLock(k) => format!("SELECT 1 WHERE pg_try_advisory_lock({k})"),
            SessionUnlock(k) => format!("SELECT 1 WHERE pg_advisory_unlock({k})"),
            ReadLocked(k, mode) => format!("SELECT k, v FROM t WHERE k = {k} {}", mode.sql()),
            SelectWhere(filter) | GetWhere(filter) => format!("SELECT k, v FROM t WHERE {}", filter.sql()),
            LockWhere(filter, order, limit, mode, if_locked) => {
                let select = SelectWhere(filter).sql();
                format!("{select} ORDER BY {} LIMIT {limit} {} {}", order.sql(), mode.sql(), if_locked.sql())
            }
            UpdateWhere(filter, change) | ModifyWhere(filter, change) => {
                format!("UPDATE t SET {} WHERE {} RETURNING k, v", change.sql(), filter.sql())
            }
            DeleteWhere(filter) | RemoveWhere(filter) => {
                format!("DELETE FROM t WHERE {} RETURNING k, v", filter.sql())
            }
            Upsert(k, v, change) | PutOrModify(k, v, change) => {
                format!("{} ON CONFLICT (k) DO UPDATE SET {} RETURNING k, v", insert_sql(k, v), change.sql())
            }
            Disconnect => unreachable!("no client sends it"),
        }
    }

    /// What the call answers if the statement fails.
    pub(crate) fn failure(self) -> Answer {
        match self {
            PutIfAbsent(..) | Remove(..) | CompareAndSet(..) | Modify(..) => self.answer(&[]),
            _ => Answer::Failed,
        }
    }

    /// What the rows that PostgreSQL has returned mean.
    pub(crate) fn answer(self, rows: &[Vec<i64>]) -> Answer {
        match self {
            Begin | Write(..) | Put(..) | Commit | Rollback | AdvisoryLock(..) | SessionLock(..)
            | Disconnect => Answer::Done,
            Read(..) | ReadForUpdate(..) | Get(..) | Update(..) | Modify(..) | Replace(..)
            | ReadLocked(..) | Upsert(..) | PutOrModify(..) => Answer::Value(rows.last().map(|row| row[1])),
            Next => Answer::Value(Some(rows[0][0])),
            Scan | GetAll | UpdateAll(..) | SelectWhere(..) | UpdateWhere(..) | DeleteWhere(..)
            | GetWhere(..) | ModifyWhere(..) | RemoveWhere(..) => {
                Answer::Rows(Table(rows.iter().map(|row| (row[0], row[1])).collect()))
            }
            Select(..) | SelectForUpdate(..) | GetFirst(..) | LockWhere(..) => {
                Answer::Found(rows.iter().map(|row| (row[0], row[1])).collect())
            }
            Insert(..) | PutIfAbsent(..) | Delete(..) | Remove(..) | CompareAndSet(..)
            | TryAdvisoryLock(..) | TrySessionLock(..) | SessionUnlock(..) => {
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
    Found(Vec<(i64, i64)>),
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
