//! What a database consists of, and cheap ways to see that it has changed.

use super::client::Client;
use crate::network::writes::{Changes, Functions};
use anyhow::Result;
use std::collections::{BTreeMap, BTreeSet};

/// Its result changes when relations, columns or functions come or go, but not with `TRUNCATE`.
const SCHEMA_STAMP: &str = "
    SELECT sum(hashtext((oid, relname, relnatts, relchecks, relispopulated)::text))
    FROM pg_class WHERE oid >= 16384 AND relpersistence <> 't';
    SELECT count(*) FROM pg_proc WHERE oid >= 16384";

/// The names through which a statement can write to each table: its own, and those of its parents and views.
const ALIASES: &str = "
    WITH RECURSIVE aliases (relation, alias) AS (
      SELECT oid, oid FROM pg_class WHERE oid >= 16384 AND relkind = 'r'
      UNION SELECT relation, above FROM aliases JOIN (
        SELECT inhrelid, inhparent FROM pg_inherits
        UNION SELECT refobjid, ev_class FROM pg_depend JOIN pg_rewrite r ON (classid, objid) = (r.tableoid, r.oid)
      ) edges (below, above) ON below = alias)
    SELECT (pg_identify_object(pg_class.tableoid, relation, 0)).identity, relname
    FROM aliases JOIN pg_class ON oid = alias";

/// The functions and procedures that may write, with their bodies. A body must not read as a `CREATE`.
const FUNCTIONS: &str = "
    SELECT proname, CASE prosrc WHEN '' THEN ltrim(pg_get_functiondef(oid), 'CREATE') ELSE prosrc END
    FROM pg_proc WHERE oid >= 16384 AND provolatile = 'v' AND prokind IN ('f', 'p')";

/// For each relation, a text that changes with its data. A table's has the transactions that wrote its rows.
pub(super) type Stamps = BTreeMap<String, String>;

/// A table, a sequence, a materialized view, or all large objects.
pub(super) struct Relation {
    /// It has its schema, and is quoted for SQL.
    pub(super) name: String,
    pub(super) is_writable: bool,
    /// The columns that are not generated, with commas.
    pub(super) columns: String,
    stamp_query: String,
    /// Its result is SQL that restores the present data. A table has none.
    pub(super) script_query: Option<String>,
    /// The statements before and after rows are put back.
    pub(super) suspend: String,
    pub(super) resume: String,
}

#[derive(Default)]
pub(super) struct Catalog {
    pub(super) stamp: Vec<String>,
    /// They are in the order in which they are restored.
    pub(super) relations: Vec<Relation>,
}

impl Catalog {
    pub(super) fn read(client: &mut Client) -> Result<Self> {
        let stamp = client.column(SCHEMA_STAMP)?;
        let mut relations = Vec::new();
        for row in client.rows::<7>(include_str!("relations.sql"))? {
            let [name, is_writable, columns, stamp_query, script_query, suspend, resume] = row;
            let is_writable = is_writable == "t";
            let script_query = Some(script_query).filter(|query| !query.is_empty());
            relations.push(Relation {
                name,
                is_writable,
                columns,
                stamp_query,
                script_query,
                suspend,
                resume,
            });
        }
        Ok(Self { stamp, relations })
    }

    /// Reads the catalog again if the schema has changed.
    pub(super) fn refresh(&mut self, client: &mut Client) -> Result<()> {
        if client.column(SCHEMA_STAMP)? != self.stamp {
            *self = Self::read(client)?;
        }
        Ok(())
    }
}

pub(super) fn stamps<'r>(
    client: &mut Client,
    relations: impl IntoIterator<Item = &'r Relation>,
) -> Result<Stamps> {
    let (names, queries): (Vec<String>, Vec<&str>) =
        relations.into_iter().map(|it| (it.name.clone(), it.stamp_query.as_str())).unzip();
    Ok(names.into_iter().zip(client.column(&queries.join(";"))?).collect())
}

#[derive(Clone)]
pub(super) struct Object {
    /// Such as `table public.items`.
    pub(super) name: String,
    definition: String,
    /// The statement that drops it.
    pub(super) removal: String,
}

#[derive(Clone)]
pub(super) struct Schema(pub(super) Vec<Object>);

impl Schema {
    pub(super) fn read(client: &mut Client) -> Result<Self> {
        let rows = client.rows::<3>(include_str!("objects.sql"))?.into_iter();
        Ok(Self(rows.map(|[name, definition, removal]| Object { name, definition, removal }).collect()))
    }

    /// The objects that another schema lacks, or defines differently.
    pub(super) fn without(&self, other: &Self) -> Vec<&Object> {
        let known: BTreeSet<_> = other.0.iter().map(|it| (&it.name, &it.definition)).collect();
        self.0.iter().filter(|it| !known.contains(&(&it.name, &it.definition))).collect()
    }

    pub(super) fn is_part_of(&self, other: &Self) -> bool {
        self.without(other).is_empty()
    }
}

pub(super) fn functions(client: &mut Client) -> Result<Functions> {
    client.rows::<2>(FUNCTIONS).map(Functions::new)
}

/// Describes the tables among some relations that have changed.
pub(super) fn changes(client: &mut Client, changed: &BTreeSet<String>) -> Result<Changes> {
    let mut changes = Changes { tables: BTreeMap::new(), functions: functions(client)?, error: None };
    for [table, alias] in client.rows::<2>(ALIASES)? {
        if changed.contains(&table) {
            changes.tables.entry(table).or_default().push(alias);
        }
    }
    Ok(changes)
}

/// The tables that `TRUNCATE` empties only together with these, each with whether it is partitioned.
pub(super) fn truncated_with(client: &mut Client, tables: &[&str]) -> Result<BTreeMap<String, bool>> {
    let names: Vec<String> = tables.iter().map(|name| format!("'{}'", name.replace('\'', "''"))).collect();
    let sql = format!(
        "WITH RECURSIVE partitions AS (
           SELECT inhparent, inhrelid FROM pg_inherits JOIN pg_class ON oid = inhrelid WHERE relispartition
         ), tables (id) AS (
           SELECT unnest(ARRAY[{}]::regclass[])::oid
           UNION SELECT target FROM tables JOIN (
             SELECT confrelid, conrelid FROM pg_constraint
             UNION TABLE partitions UNION SELECT inhrelid, inhparent FROM partitions
           ) edges (source, target) ON source = id)
         SELECT (pg_identify_object(pg_class.tableoid, id, 0)).identity, relkind
         FROM tables JOIN pg_class ON oid = id",
        names.join(", ")
    );
    Ok(client.rows::<2>(&sql)?.into_iter().map(|[name, kind]| (name, kind == "p")).collect())
}
