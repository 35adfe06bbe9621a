//! Rows as input for `psql`: those of a backup, and those that other clients may have written.
//!
//! A script must load whatever has become of the schema. So rows that may not fit their table go to a table
//! in the schema `verdic_saved`, whose columns take any text.

use super::catalog::{Catalog, LARGE_OBJECTS, OBSTACLES, Object, Relation, layout_query, stamps};
use super::client::{Client, SETTINGS, TRY_REPLICA};
use super::snapshot::{Data, Snapshot, rows};
use crate::network::backup::Salvage;
use anyhow::Result;
use postgres_protocol::escape::{escape_identifier, escape_literal};
use rustc_hash::{FxHashMap, FxHashSet};
use xxhash_rust::xxh3::{xxh3_64, xxh3_128_with_seed};

const PREAMBLE: &str = "\\set ON_ERROR_STOP on\n\\set QUIET on\n\\encoding UTF8\n";

/// How the first line of a backup begins. The digests of its relations follow.
const DIGESTS: &str = "-- A backup of `verdic drive`. Digests:";

/// A script that replaces the rows of all tables with those of a snapshot, in one transaction.
pub(super) fn rescue(snapshot: &Snapshot) -> Vec<u8> {
    let digests = digests(snapshot).join(" ");
    let creations: String = creations(snapshot).map(create_if_possible).collect();
    let mut script = format!(
        "{DIGESTS} {digests}\n{PREAMBLE}BEGIN;\n{SETTINGS};\n{TRY_REPLICA};\n\
         SET LOCAL lock_timeout = 0; SET LOCAL client_min_messages = warning; SET LOCAL check_function_bodies = off;\n\
         {creations}\
         SELECT concat(string_agg(DISTINCT suspend, '')) AS suspend, concat(string_agg(DISTINCT resume, '')) AS resume\n\
         FROM (\n{OBSTACLES}) obstacles WHERE is_allowed \\gset\n:suspend\n"
    )
    .into_bytes();

    // Views need their tables, and a rollback does not undo `setval`.
    let mut rest = String::new();
    for (name, data) in snapshot.data.iter() {
        match data {
            Data::Rows { columns, text, layout } => {
                script.extend_from_slice(choose_target(name, columns, layout).as_bytes());
                script.extend(copy(snapshot, ":target", columns, text));
            }
            Data::Script(statements) => {
                let statements = escape_literal(statements);
                let block = format!("BEGIN EXECUTE {statements}; EXCEPTION WHEN undefined_table THEN END");
                rest += &format!("DO {};\n", escape_literal(&block));
            }
        }
    }
    script.extend_from_slice(format!("SET CONSTRAINTS ALL IMMEDIATE;\n:resume\n{rest}COMMIT;\n").as_bytes());
    script
}

/// The functions and triggers of a snapshot, functions first, each with the statements that define it.
fn creations(snapshot: &Snapshot) -> impl Iterator<Item = (&Object, &str)> {
    let (triggers, functions): (Vec<_>, Vec<_>) =
        snapshot.schema.0.iter().partition(|it| it.kind == "trigger");
    functions.into_iter().chain(triggers).filter_map(|object| Some((object, object.creation.as_deref()?)))
}

/// A definition that cannot be brought back must not keep the rows from loading. An unchanged trigger is not
/// dropped, because it would lose its comment.
fn create_if_possible((object, creation): (&Object, &str)) -> String {
    let [definition, creation] = [&object.definition, creation].map(escape_literal);
    let same =
        format!("SELECT FROM pg_trigger WHERE concat(pg_get_triggerdef(oid), tgenabled) = {definition}");
    let is_needed = if object.kind == "trigger" { format!("NOT EXISTS ({same})") } else { "true".to_owned() };
    let handlers = "WHEN insufficient_privilege THEN WHEN OTHERS THEN RAISE WARNING '%', SQLERRM;";
    let block = format!("BEGIN IF {is_needed} THEN EXECUTE {creation}; END IF; EXCEPTION {handlers} END");
    format!("DO {};\n", escape_literal(&block))
}

/// Sets the variable `target` to a table, and empties it. If its layout has changed, a side table stands in.
fn choose_target(table: &str, columns: &str, layout: &str) -> String {
    let side = side_table(table);
    let warning = escape_literal(&format!("{table} has changed or is gone, so its rows are in {side}"));
    let warn = escape_literal(&format!("BEGIN RAISE WARNING '%', {warning}; END"));
    let [layout, delete, create, table_text, side_text] = [
        layout,
        &format!("DELETE FROM ONLY {table}"),
        &format!("{} DO {warn}", create_side_table(table, columns)),
        table,
        &side,
    ]
    .map(escape_literal);

    format!(
        "SELECT CASE found WHEN {layout} THEN {delete} ELSE {create} END AS prepare,\n  \
         CASE found WHEN {layout} THEN {table_text} ELSE {side_text} END AS target\n\
         FROM ({}) layout (found) \\gset\n:prepare;\n",
        layout_query(table)
    )
}

fn side_table(table: &str) -> String {
    format!("verdic_saved.{}", escape_identifier(table))
}

fn create_side_table(table: &str, columns: &str) -> String {
    let side = side_table(table);
    let mut sql = format!("CREATE SCHEMA IF NOT EXISTS verdic_saved; CREATE TABLE IF NOT EXISTS {side} ();");
    let mut is_quoted = false;
    let is_separator = |sign: char| {
        is_quoted ^= sign == '"';
        sign == ',' && !is_quoted
    };
    for column in columns.split(is_separator).filter(|column| !column.is_empty()) {
        sql += &format!(" ALTER TABLE {side} ADD IF NOT EXISTS {} text;", column.trim_start());
    }
    sql
}

fn copy(snapshot: &Snapshot, table: &str, columns: &str, text: &[u8]) -> Vec<u8> {
    [snapshot.copy_statement(table, columns).as_bytes(), b";\n", text, b"\\.\n"].concat()
}

/// A digest of each function, trigger and relation. The order of rows does not matter.
fn digests(snapshot: &Snapshot) -> Vec<String> {
    let mut digests =
        Vec::from_iter(creations(snapshot).map(|(_, sql)| format!("{:016x}", xxh3_64(sql.as_bytes()))));
    for (name, data) in snapshot.data.iter() {
        let seed = xxh3_64(name.as_bytes());
        let hash = |bytes: &[u8]| xxh3_128_with_seed(bytes, seed);
        let digest = match data {
            Data::Rows { text, layout, .. } => {
                rows(text).map(hash).fold(hash(layout.as_bytes()), u128::wrapping_add)
            }
            Data::Script(statements) => hash(statements.as_bytes()),
        };
        digests.push(format!("{digest:032x}"));
    }
    digests
}

/// Whether a snapshot has every relation of a script from [`rescue`], with the same data.
pub(super) fn has_data_of(snapshot: &Snapshot, script: &[u8]) -> bool {
    let first_line = String::from_utf8_lossy(rows(script).next().unwrap_or_default());
    let Some(saved) = first_line.strip_prefix(DIGESTS) else { return false };
    let present: FxHashSet<String> = digests(snapshot).into_iter().collect();
    saved.split_whitespace().all(|digest| present.contains(digest))
}

/// Saves the present rows that the original lacks.
pub(super) fn salvage_rows(
    client: &mut Client,
    catalog: &Catalog,
    original: &Snapshot,
    salvage: &mut Salvage,
) -> Result<()> {
    let relations: Vec<&Relation> = catalog.relations.iter().filter(|it| it.is_writable).collect();
    let present = stamps(client, relations.iter().copied())?;

    salvage.begin();
    let mut script = Vec::new();
    for Relation { name, columns, script_query, .. } in relations {
        let (query, columns) = match script_query {
            _ if present.get(name) == original.stamps.get(name) => continue,
            None => (name.as_str(), columns.as_str()),
            Some(_) if name == LARGE_OBJECTS => {
                ("(SELECT oid, lo_get(oid) FROM pg_largeobject_metadata)", "id, data")
            }
            Some(_) => continue,
        };
        let text = client.copy_out(&format!("COPY {query} TO STDOUT (ENCODING '{}')", original.encoding))?;
        let added = added_rows(name, &text, original, salvage);
        if !added.is_empty() {
            let create = create_side_table(name, columns);
            script.extend_from_slice(
                format!("BEGIN; SET LOCAL client_min_messages = warning;\n{create}\nCOMMIT;\n").as_bytes(),
            );
            script.extend(copy(original, &side_table(name), columns, &added));
        }
    }
    salvage.write(PREAMBLE.as_bytes(), &script)
}

/// Saves the code of the functions and triggers that a restore is about to replace or drop, as comments.
pub(super) fn salvage_definitions(objects: &[&Object], salvage: &mut Salvage) -> Result<()> {
    salvage.begin();
    let codes = objects.iter().filter_map(|object| object.creation.as_ref());
    let lines =
        codes.filter(|code| salvage.add(&[code.as_bytes()]).is_some()).flat_map(|it| it.split(['\n', '\r']));
    let script: String = lines.flat_map(|line| ["-- ", line, "\n"]).collect();
    salvage.write(PREAMBLE.as_bytes(), script.as_bytes())
}

/// The rows of a table that are neither in the original nor saved already. Equal rows are counted.
fn added_rows(table: &str, text: &[u8], original: &Snapshot, salvage: &mut Salvage) -> Vec<u8> {
    let mut surplus: FxHashMap<&[u8], i64> = FxHashMap::default();
    if let Some(Data::Rows { text: old, .. }) = original.data.get(table) {
        for row in rows(old) {
            *surplus.entry(row).or_default() -= 1;
        }
    }

    let mut added = Vec::new();
    for row in rows(text) {
        let count = surplus.entry(row).or_default();
        *count += 1;
        if *count > 0 && salvage.add(&[table.as_bytes(), row, &count.to_le_bytes()]).is_some() {
            added.extend_from_slice(row);
        }
    }
    added
}
