//! The backup of a database of PostgreSQL.
//!
//! Data is written back in one transaction, unless an altered table refuses its rows. New objects are
//! dropped, but only if all old ones are intact: otherwise a new table may be an old one with another name.

mod catalog;
mod client;
mod inspection;
mod scripts;
mod snapshot;

pub(super) use client::ServerError;
pub(super) use inspection::{Activity, can_log_in, is_empty};
pub(in crate::network) use inspection::{databases, has_objects};

use super::{Backup, Restored, Salvage, Source};
use crate::lines::shape::verb;
use crate::network::definitions::class_of;
use crate::network::writes::{Changes, Functions, is_name_of, names, words};
use anyhow::{Result, bail, ensure};
use catalog::{Catalog, Object, Schema, Stamps, stamps};
use client::Client;
use snapshot::{Checks, Removal, Snapshot};
use std::collections::BTreeSet;
use std::time::{Duration, Instant};
use verdi_lines::sql::qualified_statements;

/// Finding the changed tables reads all rows. With more bytes than this, only the first runs are watched.
const WATCHED_SIZE_MAX: usize = 1 << 20;
const WATCHED_RUNS_MIN: u64 = 20;

/// A statement for each prepared transaction, which ends it.
const ROLLBACKS: &str =
    "SELECT format('ROLLBACK PREPARED %L', gid) FROM pg_prepared_xacts WHERE database = current_database()";

/// The constraints that old rows need not satisfy.
const UNVALIDATED: &str =
    "SELECT (pg_identify_object(tableoid, oid, 0)).identity FROM pg_constraint WHERE NOT convalidated";

/// The tables that an open transaction may have written.
const BUSY_TABLES: &str =
    "SELECT (pg_identify_object('pg_class'::regclass, relation, 0)).identity FROM pg_locks
    WHERE relation >= 16384 AND mode NOT IN ('AccessShareLock', 'RowShareLock')
      AND database = (SELECT oid FROM pg_database WHERE datname = current_database())";

/// For times at which no lock can belong to a process that waits for the proxy.
const WAIT_FOR_LOCKS: &str = "lock_timeout = '5s'";

pub(super) struct PostgresBackup {
    connection: Connection,
    catalog: Catalog,
    original: Snapshot,
    start: Snapshot,
    functions: Functions,
    foreign_aliases: Vec<String>,
    /// The result of [`ROLLBACKS`] before the drive. Those transactions stay.
    prepared: Vec<String>,
    /// The result of [`UNVALIDATED`] before the drive.
    unvalidated: Vec<String>,
    /// The stamps at the beginning of the current run, if that is watched.
    before_run: Option<Stamps>,
    runs: u64,
    changed: BTreeSet<String>,
    /// The first error while watching which tables change.
    watch_error: Option<String>,
    /// Why a statement may still commit after the data is restored.
    backend_error: Option<anyhow::Error>,
}

struct Connection {
    source: Source,
    client: Option<Client>,
}

impl Connection {
    /// Does some work, after a new login if an error or a `reset` has ended the last connection.
    fn with<T>(&mut self, work: impl FnOnce(&mut Client) -> Result<T>) -> Result<T> {
        let alive = self.client.take().and_then(|mut client| client.run_alone("").is_ok().then_some(client));
        let mut client = alive.map_or_else(|| Client::connect(&self.source), Ok)?;
        let result = work(&mut client)?;
        self.client = Some(client);
        Ok(result)
    }

    /// Does some work that writes rows back, and again without checks if one of them refuses an old row.
    fn writing<T>(&mut self, mut work: impl FnMut(&mut Client, Checks) -> Result<T>) -> Result<T> {
        match self.with(|client| work(client, Checks::Keep)) {
            Err(error) if error.downcast_ref().is_some_and(ServerError::is_refusal) => {
                self.with(|client| work(client, Checks::Suspend))
            }
            result => result,
        }
    }

    /// Gives each relation its own transaction, so that one which refuses its rows costs the others nothing.
    fn write_separately(&mut self, snapshot: &mut Snapshot) -> Result<()> {
        let Catalog { stamp, relations, obstacles } = self.with(Catalog::read)?;
        let mut refusals = Vec::new();
        for relation in relations {
            let name = relation.name.clone();
            let mut catalog =
                Catalog { stamp: stamp.clone(), relations: vec![relation], obstacles: obstacles.clone() };
            let written = self.writing(|client, checks| {
                client.run(&format!("BEGIN; SET LOCAL {WAIT_FOR_LOCKS}"))?;
                snapshot.write(client, &mut catalog, Removal::Delete, checks)
            });
            refusals.extend(
                written.err().map(|error| format!("the old rows of {name} cannot be restored ({error:#})")),
            );
        }
        ensure!(refusals.is_empty(), "{}", refusals.join(", "));
        Ok(())
    }
}

impl PostgresBackup {
    /// Leaves no connection open, because a process may drop and create an empty database while it starts.
    pub(super) fn take(source: Source) -> Result<Self> {
        let mut client = Client::connect(&source)?;
        client.add_setting(WAIT_FOR_LOCKS);
        let original = Snapshot::read(&mut client)?;
        Ok(Self {
            connection: Connection { source, client: None },
            catalog: Catalog::default(),
            start: original.clone(),
            functions: catalog::functions(&mut client)?,
            foreign_aliases: catalog::foreign_aliases(&mut client)?,
            prepared: client.column(ROLLBACKS)?,
            unvalidated: client.column(UNVALIDATED)?,
            before_run: Some(original.stamps.clone()),
            original,
            runs: 0,
            changed: BTreeSet::new(),
            watch_error: None,
            backend_error: None,
        })
    }

    /// Those of other clients stay.
    fn roll_back_prepared(&mut self, salvage: Option<&Salvage>) -> Result<()> {
        self.connection.with(|client| {
            for rollback in client.column(ROLLBACKS)? {
                let name = rollback.trim_start_matches("ROLLBACK PREPARED ");
                if !self.prepared.contains(&rollback) && salvage.is_none_or(|it| it.was_defined(name)) {
                    client.run_alone(&rollback)?;
                }
            }
            Ok(())
        })
    }

    /// Writes back the original, or the start, in one transaction if possible.
    fn write_back(
        &mut self,
        is_start: bool,
        present: &Schema,
        mut salvage: Option<&mut Salvage>,
    ) -> Result<()> {
        let original = self.original.clone();
        let snapshot = if is_start { &mut self.start } else { &mut self.original };
        let is_intact = snapshot.schema.survives_in(present);
        // `TRUNCATE` would also remove the rows that have come since the salvage.
        let first_removal = if salvage.is_some() { Removal::Delete } else { Removal::Truncate };

        if let Some(salvage) = &mut salvage {
            scripts::salvage_definitions(&present.made_since(&snapshot.schema, Some(salvage)), salvage)?;
        }

        let mut is_salvaged = salvage.is_none();
        let mut attempt = |writes_schema: bool, removal: Removal| {
            self.connection.writing(|client, checks| {
                client.run(&format!("BEGIN; SET LOCAL {WAIT_FOR_LOCKS}"))?;
                if let Some(salvage) = &mut salvage {
                    let catalog = Catalog::read(client)?;
                    scripts::salvage_rows(client, &catalog, &original, salvage)?;
                    is_salvaged = true;
                }
                if writes_schema {
                    snapshot.write_schema(client, present, salvage.as_deref())?;
                }
                let mut catalog = Catalog::read(client)?;
                snapshot.write(client, &mut catalog, removal, checks)
            })
        };
        // Each fallback needs fewer rights and locks.
        let written = attempt(is_intact, first_removal)
            .or_else(|_| attempt(is_intact, Removal::Delete))
            .or_else(|_| attempt(false, Removal::Delete));

        if written.is_err() && !is_intact && is_salvaged {
            return self.connection.write_separately(snapshot);
        }
        written
    }

    /// The tables that open transactions have written, and that a `reset` cannot change.
    fn busy_tables_beyond(&mut self, reset: &str) -> Result<Vec<String>> {
        let shows_tables =
            |it: &String| ["TRUNCATE", "DELETE", "UPDATE", "INSERT"].contains(&verb(it).as_str());
        if !qualified_statements(reset, &[]).iter().all(shows_tables) {
            return Ok(Vec::new());
        }

        let tables =
            self.catalog.relations.iter().filter(|it| it.script_query.is_none()).map(|it| it.name.as_str());
        let named = Vec::from_iter(tables.filter(|table| words(reset).any(|word| is_name_of(word, table))));
        self.connection.with(|client| {
            let reached = catalog::truncated_with(client, &named)?;
            let mut busy = client.column(BUSY_TABLES)?;
            busy.retain(|table| !reached.contains_key(table));
            Ok(busy)
        })
    }

    fn read_stamps(&mut self) -> Option<Stamps> {
        let read = self.connection.with(|client| {
            self.catalog.refresh(client)?;
            stamps(client, &self.catalog.relations)
        });
        self.note_watch_error(read)
    }

    fn note_watch_error<T>(&mut self, result: Result<T>) -> Option<T> {
        if let Err(error) = &result {
            self.watch_error.get_or_insert_with(|| format!("{error:#}"));
        }
        result.ok()
    }

    fn read_schema(&mut self) -> Result<Schema> {
        self.connection.with(|client| {
            client.run(&format!("BEGIN; SET LOCAL {WAIT_FOR_LOCKS}"))?;
            let schema = Schema::read(client)?;
            client.run("COMMIT").map(|()| schema)
        })
    }

    /// Names the objects that differ from the original. The salvage learns those of other clients instead.
    fn differences(&mut self, salvage: Option<&mut Salvage>) -> Result<Option<String>> {
        const SHOWN_MAX: usize = 5;
        let present = self.read_schema()?;
        let lost = self.original.schema.lost_in(&present, salvage.as_deref());
        let verb = if lost.is_empty() { "created" } else { "altered or dropped" };
        let made = present.made_since(&self.original.schema, salvage.as_deref());
        let objects = if lost.is_empty() { made } else { lost };

        if let Some(salvage) = salvage.filter(|_| objects.is_empty()) {
            // A new table stands for its parts.
            let new = present.without(&self.original.schema);
            let is_part = |part: &Object| {
                new.iter().any(|it| it.kind == "table" && it.name != part.name && it.subject == part.subject)
            };
            salvage.kept = new.iter().filter(|it| !is_part(it)).map(|it| it.name.clone()).collect();
        }

        let shown: Vec<&str> = objects.iter().take(SHOWN_MAX).map(|it| it.name.as_str()).collect();
        let more = if objects.len() > SHOWN_MAX { ", …" } else { "" };
        Ok((!shown.is_empty()).then(|| format!("the drive has {verb} {}{more}", shown.join(", "))))
    }
}

impl Backup for PostgresBackup {
    fn mark_start(&mut self) -> Result<()> {
        self.start = self.connection.with(Snapshot::read)?;
        Ok(())
    }

    fn rewind(&mut self, mut salvage: Option<&mut Salvage>) -> Result<bool> {
        self.roll_back_prepared(salvage.as_deref())?;
        self.connection.with(|client| self.catalog.refresh(client))?;
        if self.catalog.stamp != self.start.schema_stamp {
            let present = self.connection.with(Schema::read)?;
            let made = present.made_since(&self.start.schema, salvage.as_deref());
            if !made.is_empty() || !self.start.schema.lost_in(&present, salvage.as_deref()).is_empty() {
                return Ok(false);
            }
        }

        self.connection.writing(|client, checks| {
            client.run("BEGIN; SET LOCAL synchronous_commit = off")?;
            if let Some(salvage) = &mut salvage {
                scripts::salvage_rows(client, &self.catalog, &self.original, salvage)?;
            }
            self.start.write(client, &mut self.catalog, Removal::Delete, checks).map(|()| true)
        })
    }

    fn before_reset(&mut self, salvage: Option<&mut Salvage>) -> Result<()> {
        self.roll_back_prepared(salvage.as_deref())?;
        let Some(salvage) = salvage else { return Ok(()) };
        self.connection.with(|client| {
            self.catalog.refresh(client)?;
            scripts::salvage_rows(client, &self.catalog, &self.original, salvage)
        })
    }

    fn lock_statement(&mut self, reset: Option<&str>) -> Result<Option<String>> {
        let busy = reset.map(|reset| self.busy_tables_beyond(reset)).transpose()?.unwrap_or_default();
        let tables = self.catalog.relations.iter().filter(|it| it.is_writable && it.script_query.is_none());
        let names = Vec::from_iter(
            tables.filter(|it| !busy.contains(&it.name)).map(|it| format!("ONLY {}", it.name)),
        );
        Ok((!names.is_empty())
            .then(|| format!("LOCK {} IN SHARE ROW EXCLUSIVE MODE NOWAIT", names.join(", "))))
    }

    fn restore(&mut self, _: bool, mut salvage: Option<&mut Salvage>) -> Result<Restored> {
        self.roll_back_prepared(salvage.as_deref())?;
        let present = self.read_schema()?;

        // A migration that cannot be undone keeps its rows too, such as the record that it has run. A start
        // that empties tables is no migration, and the old rows matter more.
        let is_migrated = !self.original.schema.survives_in(&present)
            && !self.original.schema.survives_in(&self.start.schema)
            && !self.original.has_table_emptied_in(&self.start);
        self.write_back(is_migrated, &present, salvage.as_deref_mut())?;
        if let Some(error) = &self.backend_error {
            bail!("a statement of the program may still change it ({error:#})");
        }

        let rest = if is_migrated {
            "the data is as it was after the processes had started"
        } else {
            "rows were restored in the tables that still have their columns"
        };
        let mut invalidated = self.connection.with(|client| client.column(UNVALIDATED))?;
        invalidated.retain(|name| !self.unvalidated.contains(name));
        Ok(Restored {
            differences: self.differences(salvage)?.map(|it| format!("{it}; {rest}")),
            invalidated,
        })
    }

    fn script(&self) -> Vec<u8> {
        scripts::rescue(&self.original)
    }

    fn has_data_of(&self, script: &[u8]) -> bool {
        scripts::has_data_of(&self.original, script)
    }

    fn end_backends(&mut self, backends: &[i32]) {
        let rows = format!(
            "pg_stat_activity WHERE pid = ANY (ARRAY{backends:?}::int[]) AND datname = current_database()"
        );
        // The server may refuse this for those of another user. They then end after their statements.
        let terminate = format!("SELECT pg_terminate_backend(pid) FROM {rows}");
        let _ = self.connection.with(|client| client.run(&terminate));

        // Restoring would not wait for their locks: it skips a table whose changes are not committed yet.
        let deadline = Instant::now() + self.connection.source.answer_time();
        let ended = self.connection.with(|client| {
            while let Some(pid) = client.column(&format!("SELECT pid FROM {rows}"))?.pop() {
                ensure!(Instant::now() < deadline, "the server's process {pid} has not ended");
                std::thread::sleep(Duration::from_millis(2));
            }
            Ok(())
        });
        self.backend_error = ended.err();
    }

    fn has_object(&self, class: &str, name: &str) -> bool {
        let is_meant = |object: &Object| {
            class_of(&object.kind) == class
                && words(&object.own_name).next().is_some_and(|it| is_name_of(name, it))
        };
        self.has_objects() && self.original.schema.0.iter().any(is_meant)
    }

    fn has_objects(&self) -> bool {
        self.original.schema.has_objects()
    }

    fn has_foreign_table(&self, name: &str) -> bool {
        self.foreign_aliases.iter().any(|alias| names(alias).first().is_some_and(|first| first == name))
    }

    fn functions(&self) -> Option<&Functions> {
        Some(&self.functions)
    }

    fn begin_run(&mut self) {
        self.before_run = None;
        self.runs += 1;
        if self.start.size <= WATCHED_SIZE_MAX || self.runs <= WATCHED_RUNS_MIN {
            self.before_run = self.read_stamps();
        }
    }

    fn end_run(&mut self) {
        let Some(before) = self.before_run.take() else { return };
        for (name, stamp) in self.read_stamps().unwrap_or_default() {
            if before.get(&name).is_some_and(|old| *old != stamp) {
                self.changed.insert(name);
            }
        }
    }

    fn changes(&mut self) -> Changes {
        let read = self.connection.with(|client| catalog::changes(client, &self.changed));
        let changes = self.note_watch_error(read).unwrap_or_default();
        Changes { error: self.watch_error.clone(), ..changes }
    }
}
