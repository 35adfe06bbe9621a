//! The data of a database at one time: how it is read, and how it is written back.

use super::catalog::{Catalog, Obstacle, Relation, Schema, Stamps, layout_query, stamps, truncated_with};
use super::client::Client;
use crate::network::backup::{SIZE_MAX, Salvage, check_size};
use anyhow::{Context, Result, bail, ensure};
use indexmap::IndexMap;
use rustc_hash::{FxHashMap, FxHashSet};
use std::collections::BTreeMap;
use std::rc::Rc;

/// In a table of so many bytes, only the rows that differ are replaced. A smaller one keeps its order.
/// A larger one might be too large to read together with the positions of its rows.
const PATCHED_SIZES: std::ops::Range<usize> = (1 << 16)..SIZE_MAX / 4;

const TABLE_IDS: &str = "SELECT (pg_identify_object(tableoid, oid, 0)).identity, oid
    FROM pg_class WHERE oid >= 16384 AND relkind = 'r' AND relpersistence <> 't'";

/// How the present rows of a table are removed.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Removal {
    /// The rows come back in their order, but the table must have no readers.
    Truncate,
    Delete,
}

/// What becomes of the checks that all rows have passed once.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Checks {
    Keep,
    /// They are dropped and added again, as `NOT VALID` if a row no longer passes.
    Suspend,
}

pub(super) enum Data {
    /// The text of `COPY`.
    Rows {
        columns: String,
        text: Vec<u8>,
        /// The result of [`layout_query`].
        layout: String,
    },
    Script(String),
}

#[derive(Clone)]
pub(super) struct Snapshot {
    pub(super) schema: Schema,
    pub(super) schema_stamp: Vec<String>,
    /// The stamps from the last time at which the database had this data.
    pub(super) stamps: Stamps,
    pub(super) size: usize,
    /// It is in the order in which it is restored.
    pub(super) data: Rc<IndexMap<String, Data>>,
    /// A table that is dropped and created again gets another id.
    ids: BTreeMap<String, String>,
    /// That of the server, so that no text is converted.
    pub(super) encoding: String,
}

impl Snapshot {
    pub(super) fn read(client: &mut Client) -> Result<Self> {
        client.run("BEGIN")?;
        let catalog = Catalog::read(client)?;
        let encoding = client.column("SHOW server_encoding")?.concat();

        let mut data = IndexMap::new();
        let mut size = 0;
        for relation in &catalog.relations {
            let Relation { name, columns, is_writable, script_query, .. } = relation;
            ensure!(*is_writable, "its user may not rewrite `{name}`");
            let is_stuck = |it: &&Obstacle| !it.is_allowed && !it.is_valid_check && it.affects(relation);
            if let Some(Obstacle { suspend, .. }) = catalog.obstacles.iter().find(is_stuck) {
                bail!("to rewrite `{name}`, its user would have to run `{}`", suspend.trim_end_matches(';'));
            }

            if let Some(query) = script_query {
                let script = client.column(query)?.concat();
                size += script.len();
                data.insert(name.clone(), Data::Script(script));
            } else {
                let text = client.copy_out(&format!("COPY {name} TO STDOUT (ENCODING '{encoding}')"))?;
                size += text.len();
                let layout = client.column(&layout_query(name))?.concat();
                data.insert(name.clone(), Data::Rows { columns: columns.clone(), text, layout });
            }
            check_size(size)?;
        }

        let stamps = stamps(client, &catalog.relations)?;
        let schema = Schema::read(client)?;
        let ids = client.rows::<2>(TABLE_IDS)?.into_iter().map(|[name, id]| (name, id)).collect();
        client.run("COMMIT")?;
        Ok(Self { schema, schema_stamp: catalog.stamp, stamps, size, data: Rc::new(data), ids, encoding })
    }

    /// Whether a table has rows here, and is empty or created anew in a later snapshot.
    pub(super) fn has_table_emptied_in(&self, later: &Self) -> bool {
        self.data.iter().any(|(name, data)| match (data, later.data.get(name)) {
            (Data::Rows { text: old, .. }, Some(Data::Rows { text: new, .. })) => {
                !old.is_empty() && (new.is_empty() || self.ids.get(name) != later.ids.get(name))
            }
            _ => false,
        })
    }

    /// Brings back the functions and triggers of the snapshot, and drops the objects that the drive has made
    /// since. Fails if an older one goes with them.
    pub(super) fn write_schema(
        &self,
        client: &mut Client,
        present: &Schema,
        salvage: Option<&Salvage>,
    ) -> Result<()> {
        // A trigger needs its function.
        let mut changed = self.schema.lost_in(present, salvage);
        changed.sort_by_key(|object| object.kind == "trigger");
        let mut made = present.made_since(&self.schema, salvage);
        made.retain(|new| changed.iter().all(|old| old.name != new.name));

        let creations = changed.iter().filter_map(|it| it.creation.as_deref());
        let statements: Vec<&str> = creations.chain(made.iter().map(|it| it.removal.as_str())).collect();
        if !statements.is_empty() {
            client.run(&format!("SET LOCAL check_function_bodies = off; {}", statements.join(";")))?;
            let written = Schema::read(client)?;
            ensure!(self.schema.lost_in(&written, salvage).is_empty(), "old objects depend on new ones");
        }
        Ok(())
    }

    /// Writes back the relations that have changed and still have their columns, and commits.
    pub(super) fn write(
        &mut self,
        client: &mut Client,
        catalog: &mut Catalog,
        removal: Removal,
        checks: Checks,
    ) -> Result<()> {
        let mut relations: Vec<&Relation> = catalog.relations.iter().filter(|it| self.fits(it)).collect();
        let present = stamps(client, relations.iter().copied())?;
        let has_changed =
            |relation: &Relation| present.get(&relation.name) != self.stamps.get(&relation.name);

        let mut truncated = BTreeMap::new();
        if removal == Removal::Truncate {
            let tables = relations.iter().filter(|it| it.script_query.is_none() && has_changed(it));
            truncated = truncated_with(client, &tables.map(|it| it.name.as_str()).collect::<Vec<_>>())?;
        }
        relations.retain(|it| has_changed(it) || truncated.contains_key(&it.name));

        let obstacles = obstacles_of(catalog, &relations, checks);
        client.run(&obstacles.iter().map(|it| it.suspend.as_str()).collect::<String>())?;
        truncate(client, &truncated, &relations)?;
        for Relation { name, .. } in relations.iter().copied() {
            match &self.data[name] {
                Data::Script(script) => client.run(script)?,
                Data::Rows { columns, text, .. } if removal == Removal::Truncate => {
                    client.copy_in(&self.copy_statement(name, columns), text)?;
                }
                Data::Rows { columns, text, .. } => self.replace_rows(client, name, columns, text)?,
            }
        }
        // A table with deferred checks cannot be altered.
        let resumes: String = obstacles.iter().map(|it| it.resume.as_str()).collect();
        client.run(&format!("SET CONSTRAINTS ALL IMMEDIATE; {resumes}"))?;

        // A materialized view that has been emptied or filled has another query for its stamp.
        let names: Vec<String> = relations.iter().map(|it| it.name.clone()).collect();
        catalog.refresh(client)?;
        let written = stamps(client, catalog.relations.iter().filter(|it| names.contains(&it.name)))?;
        client.run("COMMIT")?;
        self.stamps.extend(written);
        Ok(())
    }

    fn fits(&self, relation: &Relation) -> bool {
        match self.data.get(&relation.name) {
            Some(Data::Rows { columns, .. }) => {
                let has_column = |column: &str| relation.columns.split(", ").any(|it| it == column);
                relation.script_query.is_none() && (columns.is_empty() || columns.split(", ").all(has_column))
            }
            Some(Data::Script(_)) => relation.script_query.is_some(),
            None => false,
        }
    }

    fn replace_rows(&self, client: &mut Client, table: &str, columns: &str, text: &[u8]) -> Result<()> {
        let copy = self.copy_statement(table, columns);
        if !PATCHED_SIZES.contains(&text.len()) || columns.is_empty() {
            return client.copy_in(&format!("DELETE FROM ONLY {table}; {copy}"), text);
        }

        let encoding = &self.encoding;
        let read =
            format!("COPY (SELECT ctid, {columns} FROM ONLY {table}) TO STDOUT (ENCODING '{encoding}')");
        let (surplus, missing) = difference(text, &client.copy_out(&read)?)?;
        let delete = format!("DELETE FROM ONLY {table} WHERE ctid = ANY ('{{{}}}')", surplus.join(","));
        client.copy_in(&format!("{delete}; {copy}"), &missing)
    }

    pub(super) fn copy_statement(&self, table: &str, columns: &str) -> String {
        let list = if columns.is_empty() { String::new() } else { format!(" ({columns})") };
        format!("COPY {table}{list} FROM STDIN (ENCODING '{}')", self.encoding)
    }
}

/// What is suspended while some relations are written, each once.
fn obstacles_of<'c>(catalog: &'c Catalog, relations: &[&Relation], checks: Checks) -> Vec<&'c Obstacle> {
    let mut seen = FxHashSet::default();
    let mut found = Vec::new();
    for obstacle in &catalog.obstacles {
        let is_needed = !obstacle.is_valid_check || checks == Checks::Suspend && obstacle.is_allowed;
        if is_needed && relations.iter().any(|it| obstacle.affects(it)) && seen.insert(&obstacle.suspend) {
            found.push(obstacle);
        }
    }
    found
}

/// Empties the result of [`truncated_with`], if all its rows are among those that will be `written`.
fn truncate(client: &mut Client, tables: &BTreeMap<String, bool>, written: &[&Relation]) -> Result<()> {
    let mut targets = Vec::new();
    for (name, is_partitioned) in tables {
        ensure!(*is_partitioned || written.iter().any(|it| it.name == *name), "`{name}` has no backup");
        targets.push(if *is_partitioned { name.clone() } else { format!("ONLY {name}") });
    }
    if targets.is_empty() { Ok(()) } else { client.run(&format!("TRUNCATE {}", targets.join(", "))) }
}

/// The quoted positions of the rows to delete, and the rows to add. `present` rows begin with a position.
fn difference(saved: &[u8], present: &[u8]) -> Result<(Vec<String>, Vec<u8>)> {
    let mut wanted: FxHashMap<&[u8], usize> = FxHashMap::default();
    for row in rows(saved) {
        *wanted.entry(row).or_default() += 1;
    }
    let mut take = |row: &[u8]| match wanted.get_mut(row) {
        Some(count) if *count > 0 => {
            *count -= 1;
            true
        }
        _ => false,
    };

    let mut surplus = Vec::new();
    for row in rows(present) {
        let tab = row.iter().position(|byte| *byte == b'\t').context("a row has no position")?;
        if !take(&row[tab + 1..]) {
            surplus.push(format!("\"{}\"", String::from_utf8_lossy(&row[..tab])));
        }
    }
    Ok((surplus, rows(saved).filter(|row| take(row)).flatten().copied().collect()))
}

pub(super) fn rows(text: &[u8]) -> impl Iterator<Item = &[u8]> {
    text.split_inclusive(|byte| *byte == b'\n')
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn equal_rows_are_counted() {
        let (surplus, missing) = difference(b"a\na\nb\n", b"(0,1)\ta\n(0,2)\tb\n(0,3)\tb\n").unwrap();
        assert_eq!(surplus, ["\"(0,3)\""]);
        assert_eq!(missing, b"a\n");
    }
}
