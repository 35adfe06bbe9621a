//! What a database consists of, and cheap ways to see that it has changed.

use super::client::Client;
use crate::network::backup::Salvage;
use crate::network::writes::{Changes, Functions, names};
use anyhow::Result;
use postgres_protocol::escape::escape_literal;
use std::collections::{BTreeMap, BTreeSet};

/// Its result changes when relations, columns, constraints, triggers or functions come or go, but not with
/// `TRUNCATE`.
const SCHEMA_STAMP: &str = "
    SELECT sum(hashtext((oid, relname, relnatts, relchecks, relispopulated)::text))
    FROM pg_class WHERE oid >= 16384 AND relpersistence <> 't';
    SELECT sum(hashtext((conrelid, conname, convalidated)::text)) FROM pg_constraint WHERE oid >= 16384;
    SELECT sum(hashtext((tgrelid, tgname, tgenabled)::text)) FROM pg_trigger WHERE NOT tgisinternal;
    SELECT sum(hashtext((oid, xmin)::text)) FROM pg_proc WHERE oid >= 16384";

/// What would change or refuse rows that are put back, with the fields of [`Obstacle`].
pub(super) const OBSTACLES: &str = include_str!("obstacles.sql");

/// The name of the relation that stands for all large objects.
pub(super) const LARGE_OBJECTS: &str = "large objects";

/// The names through which a statement can write to each table: its own, and those of its parents and views.
const ALIASES: &str = "
    WITH RECURSIVE aliases (relation, alias) AS (
      SELECT oid, oid FROM pg_class WHERE oid >= 16384 AND relkind IN ('r', 'f')
      UNION SELECT relation, above FROM aliases JOIN (
        SELECT inhrelid, inhparent FROM pg_inherits
        UNION SELECT refobjid, ev_class FROM pg_depend JOIN pg_rewrite r ON (classid, objid) = (r.tableoid, r.oid)
      ) edges (below, above) ON below = alias)
    SELECT (pg_identify_object(pg_class.tableoid, relation, 0)).identity, relname,
      relation IN (SELECT ftrelid FROM pg_foreign_table)
    FROM aliases JOIN pg_class ON oid = alias";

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
}

/// A trigger, a rule or a constraint that must be out of the way while the rows of a table are put back.
#[derive(Clone)]
pub(super) struct Obstacle {
    /// It is empty for the constraint of a domain, which any table may use.
    table: String,
    /// Whether the user may run the two statements.
    pub(super) is_allowed: bool,
    /// Whether it is a check that all rows have passed once. Only one such as `expires > now()` refuses them.
    pub(super) is_valid_check: bool,
    pub(super) suspend: String,
    pub(super) resume: String,
}

impl Obstacle {
    pub(super) fn affects(&self, relation: &Relation) -> bool {
        self.table == relation.name || self.table.is_empty() && relation.script_query.is_none()
    }
}

#[derive(Default)]
pub(super) struct Catalog {
    pub(super) stamp: Vec<String>,
    /// They are in the order in which they are restored.
    pub(super) relations: Vec<Relation>,
    pub(super) obstacles: Vec<Obstacle>,
}

impl Catalog {
    pub(super) fn read(client: &mut Client) -> Result<Self> {
        let stamp = client.column(SCHEMA_STAMP)?;
        let mut relations = Vec::new();
        for row in client.rows::<5>(include_str!("relations.sql"))? {
            let [name, is_writable, columns, stamp_query, script_query] = row;
            let is_writable = is_writable == "t";
            let script_query = Some(script_query).filter(|query| !query.is_empty());
            relations.push(Relation { name, is_writable, columns, stamp_query, script_query });
        }

        let mut obstacles = Vec::new();
        for [table, is_allowed, is_valid_check, suspend, resume] in client.rows::<5>(OBSTACLES)? {
            let is_allowed = is_allowed == "t";
            let is_valid_check = is_valid_check == "t";
            obstacles.push(Obstacle { table, is_allowed, is_valid_check, suspend, resume });
        }
        Ok(Self { stamp, relations, obstacles })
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
    pub(super) definition: String,
    /// The statement that drops it.
    pub(super) removal: String,
    /// The name of the table that it is a part of, or else its own.
    pub(super) subject: String,
    /// Such as `table` or `table column`.
    pub(super) kind: String,
    /// Its name without its kind, its table and its parameters.
    pub(super) own_name: String,
    /// For a function or a trigger: the statements that give it this definition again.
    pub(super) creation: Option<String>,
}

impl Object {
    /// Whether a statement of the drive may have defined it.
    fn is_named_in(&self, salvage: &Salvage) -> bool {
        // PostgreSQL names an index, a constraint or a sequence after its table.
        let has_derived_name = self.kind != "table column"
            && self.creation.is_none()
            && names(&self.own_name).concat().starts_with(&format!("{}_", self.subject.to_lowercase()));
        salvage.was_defined(&self.subject) && (has_derived_name || salvage.was_defined(&self.own_name))
    }
}

#[derive(Clone)]
pub(super) struct Schema(pub(super) Vec<Object>);

impl Schema {
    pub(super) fn read(client: &mut Client) -> Result<Self> {
        let mut objects = Vec::new();
        for row in client.rows::<7>(include_str!("objects.sql"))? {
            let [name, definition, removal, subject, kind, own_name, creation] = row;
            let creation = Some(creation).filter(|sql| !sql.is_empty());
            objects.push(Object { name, definition, removal, subject, kind, own_name, creation });
        }
        Ok(Self(objects))
    }

    /// Whether it has anything but empty schemas.
    pub(super) fn has_objects(&self) -> bool {
        self.0.iter().any(|object| object.kind != "schema")
    }

    /// The objects that another schema lacks, or defines differently.
    pub(super) fn without(&self, other: &Self) -> Vec<&Object> {
        let known: BTreeSet<_> = other.0.iter().map(|it| (&it.name, &it.definition)).collect();
        self.0.iter().filter(|it| !known.contains(&(&it.name, &it.definition))).collect()
    }

    /// Whether another schema has all its objects, apart from those that can be created again.
    pub(super) fn survives_in(&self, other: &Self) -> bool {
        self.without(other).iter().all(|object| object.creation.is_some())
    }

    /// The objects that an older schema lacks, and that the drive has made. `salvage` is there if other
    /// clients may have made some.
    pub(super) fn made_since(&self, older: &Self, salvage: Option<&Salvage>) -> Vec<&Object> {
        let mut made = self.without(older);
        made.retain(|it| salvage.is_none_or(|salvage| it.is_named_in(salvage)));
        made
    }

    /// The objects that a later schema lacks or defines differently, apart from the functions and triggers
    /// that only other clients can have changed.
    pub(super) fn lost_in(&self, later: &Self, salvage: Option<&Salvage>) -> Vec<&Object> {
        let mut lost = self.without(later);
        lost.retain(|it| it.creation.is_none() || salvage.is_none_or(|salvage| it.is_named_in(salvage)));
        lost
    }
}

pub(super) fn functions(client: &mut Client) -> Result<Functions> {
    client.rows::<2>(Functions::QUERY).map(Functions::new)
}

/// The names through which a statement can write to a foreign table.
pub(super) fn foreign_aliases(client: &mut Client) -> Result<Vec<String>> {
    let aliases = client.rows::<3>(ALIASES)?.into_iter();
    Ok(aliases.filter(|[_, _, is_foreign]| is_foreign == "t").map(|[_, alias, _]| alias).collect())
}

/// Describes the tables among some relations that have changed.
pub(super) fn changes(client: &mut Client, changed: &BTreeSet<String>) -> Result<Changes> {
    let mut changes = Changes { tables: BTreeMap::new(), functions: functions(client)?, error: None };
    for [table, alias, _] in client.rows::<3>(ALIASES)? {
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

/// A query for the columns and the unique indexes of a table, as one text. It is `NULL` if the table is
/// missing.
pub(super) fn layout_query(table: &str) -> String {
    format!(
        "SELECT array_agg((attname, typname, atttypmod, attgenerated) ORDER BY attname)::text
           || ARRAY(SELECT pg_get_indexdef(indexrelid) FROM pg_index
             WHERE indrelid = to_regclass({0}) AND (indisunique OR indisexclusion) ORDER BY 1)::text
         FROM pg_attribute JOIN pg_type t ON t.oid = atttypid
         WHERE attrelid = to_regclass({0}) AND NOT attisdropped",
        escape_literal(table)
    )
}
