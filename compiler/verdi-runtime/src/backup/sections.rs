//! Reads the state of one node from a backup, which another program may have written.

use super::format::Head;
use crate::journal::{migrated_state_in, schema_in, snapshot_in};
use crate::node::Deadlines;
use crate::process::{self, Process};
use crate::schema::{Changes, History, MigrationError, Misfit, Misfits, Reading, Remedy, Schema};
use crate::succession;
use crate::translation::Unreadable;
use anyhow::{Context, Result, bail, ensure};
use std::collections::BTreeMap;
use std::io::Cursor;

pub(super) const USE_UPGRADE: &str =
    "restore it with the program that made it, or with one that was emitted with `--upgrade-from` that one";

pub(super) struct Sections<'a> {
    pub(super) head: &'a Head,
    /// The name of the file in messages.
    pub(super) name: &'a str,
    pub(super) changes: &'a Changes,
    /// What does not fit in the sections so far. One error lists all of it.
    pub(super) misfits: Misfits,
    /// The number of values for each name that was discarded in the sections so far.
    pub(super) discarded: BTreeMap<String, u64>,
    /// The nodes that this program shares with the one of the backup.
    pub(super) shared_nodes: Vec<&'static str>,
}

impl Sections<'_> {
    pub(super) fn damaged(&self) -> String {
        format!("`{}` is damaged or truncated", self.name)
    }

    /// The state in the snapshot of a node, with its deadlines. `None` if it is discarded or does not fit.
    pub(super) fn state<P: Process>(&mut self, node: &str, bytes: Vec<u8>) -> Result<Option<(P, Deadlines)>> {
        let stored = schema_in(Cursor::new(&bytes)).ok().with_context(|| self.damaged())?;
        if let Some(me) = process::named(node).ok().filter(|me| process::is_plain_extern::<P>(*me)) {
            return Ok(Some((P::new(me)?, Deadlines::default())));
        }

        let name = self.name;
        let predecessor = P::PREDECESSOR.and_then(|last| last.find(0, self.head.protocol));
        // Equal types do not show that the fields have kept their order.
        ensure!(
            stored.is_some()
                || predecessor.is_some()
                || !P::DURABLE
                || Schema::for_migration::<P>().is_none(),
            "`{name}` does not name its fields, so this program might mix them up: {USE_UPGRADE}"
        );

        let of_predecessor = || Some(Schema::clone(&*(predecessor?.schema)()?));
        if let Some(mut from) = stored.or_else(of_predecessor) {
            let history = from.trace_history::<P>(self.changes, &[]);
            if history.is_empty() && Schema::of::<P>().is_some_and(|own| own.is_equivalent(&from)) {
                let snapshot = snapshot_in(bytes).with_context(|| self.other_types())?;
                return Ok(Some((snapshot.process, snapshot.deadlines)));
            }
            if let Some(to) = Schema::for_migration::<P>() {
                self.shared_nodes.retain(|name| from.nodes.iter().any(|node| node == name));
                return self.by_name(node, bytes, &Reading { from: &from, to: &to, history });
            }
        }

        ensure!(
            self.changes.is_empty(),
            "`--discard` and `--rename` do not apply to `{name}`: {USE_UPGRADE}"
        );
        Ok(Some((self.by_protocol(node, bytes)?, Deadlines::default())))
    }

    fn by_name<P: Process>(
        &mut self,
        node: &str,
        bytes: Vec<u8>,
        reading: &Reading<'_>,
    ) -> Result<Option<(P, Deadlines)>> {
        let Ok(me) = process::named(node) else {
            self.leave_out(node, &reading.history);
            return Ok(None);
        };

        match migrated_state_in(bytes, reading, me) {
            Ok(migrated) => {
                for (name, values) in migrated.discarded {
                    *self.discarded.entry(name).or_default() += values;
                }
                Ok(Some((migrated.process, migrated.deadlines)))
            }
            Err(MigrationError::Misfits(misfits)) => {
                self.misfits.extend(misfits);
                Ok(None)
            }
            Err(MigrationError::Damaged) => bail!(self.other_types()),
            Err(MigrationError::Fault(fault)) => bail!("{}: {fault}", self.cannot_take_over(node)),
        }
    }

    /// Notes the state of a node that this program lacks. It counts as one value.
    fn leave_out(&mut self, node: &str, history: &History) {
        if history.discards(node) {
            *self.discarded.entry(node.to_owned()).or_default() += 1;
        } else {
            let reason = "this program has no such node".to_owned();
            self.misfits
                .add(node.to_owned(), Misfit { reason, values: 1, new_name: None, remedy: Remedy::Discard });
        }
    }

    fn by_protocol<P: Process>(&self, node: &str, bytes: Vec<u8>) -> Result<P> {
        ensure!(succession::knows::<P>(self.head.protocol), self.other_types());
        match succession::read_state::<P>(self.head.protocol, bytes) {
            Ok(state) => Ok(state),
            // The checksums are right, and the protocol does not cover the fields of nodes.
            Err(Unreadable::Damaged) => bail!(self.other_types()),
            Err(Unreadable::NoPlace) => {
                bail!("this program has no place for the state of {node} in `{}`", self.name)
            }
            Err(Unreadable::Fault(fault)) => bail!("{}: {fault}", self.cannot_take_over(node)),
        }
    }

    fn other_types(&self) -> String {
        let Self { name, head: Head { system, .. }, .. } = self;
        format!(
            "`{name}` is a backup of {system}, whose types differ from those of this program: {USE_UPGRADE}"
        )
    }

    fn cannot_take_over(&self, node: &str) -> String {
        format!("cannot take over the state of {node} in `{}`", self.name)
    }
}
