//! The table of the comparisons, and expressions over its rows. `Debug` prints these types as `replay.verdi`
//! declares them.
//!
//! The model's row is one number, `v`, whose digits are three columns. In 2130, the parent `p` is row 2, the
//! unique entry `u` is 1, and the count `n` is 30. A parent or an entry of 0 is `NULL`.

/// All schemas but `Plain` have a unique index, a `CHECK` that the count is below 60, and a foreign key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Schema {
    Plain,
    Refusing,
    Cascading,
    Orphaning,
}

impl Schema {
    /// Replaces the table and the sequence.
    pub(crate) fn create_sql(self) -> String {
        let table = "DROP TABLE IF EXISTS t; DROP SEQUENCE IF EXISTS s; CREATE SEQUENCE s;
            CREATE TABLE t (k int PRIMARY KEY, p int, u int, n int NOT NULL,
            v int GENERATED ALWAYS AS (1000 * coalesce(p, 0) + 100 * coalesce(u, 0) + n) STORED)";
        let action = match self {
            Self::Plain => return table.into(),
            Self::Refusing => "NO ACTION",
            Self::Cascading => "CASCADE",
            Self::Orphaning => "SET NULL",
        };
        format!(
            "{table}; CREATE INDEX ON t (p); ALTER TABLE t ADD UNIQUE (u), ADD CHECK (n < 60),
            ADD FOREIGN KEY (p) REFERENCES t ON DELETE {action}"
        )
    }

    /// The rows before each run, parents first.
    pub(crate) fn rows(self) -> &'static [(i64, i64)] {
        if self == Self::Plain { &[(1, 0), (2, 0)] } else { &[(1, 100), (2, 200), (4, 2000)] }
    }

    pub(crate) fn reset_sql(self) -> String {
        let inserts: Vec<_> = self.rows().iter().map(|&(key, value)| insert_sql(key, value)).collect();
        format!("DELETE FROM t; {}", inserts.join("; "))
    }
}

pub(crate) fn parent(value: i64) -> i64 {
    value / 1000
}

pub(crate) fn entry(value: i64) -> i64 {
    value / 100 % 10
}

/// The columns `p`, `u` and `n` of a row.
pub(crate) fn columns_sql(value: i64) -> String {
    format!("nullif({}, 0), nullif({}, 0), {}", parent(value), entry(value), value % 100)
}

pub(crate) fn insert_sql(key: i64, value: i64) -> String {
    format!("INSERT INTO t VALUES ({key}, {})", columns_sql(value))
}

/// A `WHERE` clause.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Filter {
    Always,
    HasKey(i64),
    HasEntry(i64),
    IsEven,
    ChildOf(i64),
    /// A row and its children.
    Family(i64),
}

impl Filter {
    /// No index serves these conditions, so PostgreSQL reads the whole table, as the model does.
    pub(crate) fn sql(self) -> String {
        match self {
            Self::Always => "true".into(),
            Self::HasKey(key) => format!("k + 0 = {key}"),
            Self::HasEntry(entry) => format!("u + 0 = {entry}"),
            Self::IsEven => "n % 2 = 0".into(),
            Self::ChildOf(key) => format!("p + 0 = {key}"),
            Self::Family(key) => format!("{key} IN (k + 0, p + 0)"),
        }
    }
}

/// A `SET` clause.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Change {
    Add(i64),
    SetEntry(i64),
    SetParent(i64),
}

impl Change {
    pub(crate) fn sql(self) -> String {
        match self {
            Self::Add(by) => format!("n = t.n + {by}"),
            Self::SetEntry(entry) => format!("u = nullif({entry}, 0)"),
            Self::SetParent(key) => format!("p = nullif({key}, 0)"),
        }
    }
}

/// An `ORDER BY` clause.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Order {
    FirstKey,
    LastKey,
    Largest,
}

impl Order {
    pub(crate) fn sql(self) -> &'static str {
        match self {
            Self::FirstKey => "k + 0",
            Self::LastKey => "-k",
            Self::Largest => "-v, k",
        }
    }
}
