//! Reads the state of one node from a backup, which another program may have written.

use super::format::Head;
use crate::journal::{migrated_state_in, schema_in, state_in};
use crate::process::{self, Process};
use crate::schema::{FieldChanges, MigrationError, Misfits, Schema};
use crate::succession;
use crate::translation::Unreadable;
use anyhow::{Context, Result, bail, ensure};
use std::io::Cursor;
use std::sync::Arc;

pub(super) const USE_UPGRADE: &str =
    "restore it with the program that made it, or with one that was emitted with `--upgrade-from` that one";

pub(super) struct Sections<'a> {
    pub(super) head: &'a Head,
    /// The name of the file in messages.
    pub(super) name: &'a str,
    pub(super) changes: &'a FieldChanges,
    /// What does not fit in the sections so far. One error lists all of it.
    pub(super) misfits: Misfits,
    /// The nodes that this program shares with the one of the backup.
    pub(super) shared_nodes: Vec<&'static str>,
}

impl Sections<'_> {
    pub(super) fn damaged(&self) -> String {
        format!("`{}` is damaged or truncated", self.name)
    }

    /// The state in the snapshot of a node. `None` if it is discarded or does not fit.
    pub(super) fn state<P: Process>(&mut self, node: &str, bytes: Vec<u8>) -> Result<Option<P>> {
        let stored = schema_in(Cursor::new(&bytes)).ok().with_context(|| self.damaged())?.map(Arc::new);
        let stored = stored.or_else(|| (P::PREDECESSOR?.find(0, self.head.protocol)?.schema)());
        let is_own = stored.is_some() && stored == Schema::of::<P>();
        let has_changes = !self.changes.discarded.is_empty() || !self.changes.renamed.is_empty();

        if is_own && !has_changes {
            return state_in(bytes).map(Some).with_context(|| self.other_types());
        }
        if let (Some(from), Some(to)) = (stored, Schema::for_migration::<P>()) {
            self.shared_nodes.retain(|name| from.nodes.iter().any(|node| node == name));
            return self.by_name(node, bytes, (&from, &to));
        }
        ensure!(!has_changes, "`--discard` and `--rename` do not apply to `{}`: {USE_UPGRADE}", self.name);
        self.by_protocol(node, bytes).map(Some)
    }

    fn by_name<P: Process>(
        &mut self,
        node: &str,
        bytes: Vec<u8>,
        schemas: (&Schema, &Schema),
    ) -> Result<Option<P>> {
        let Ok(me) = process::named(node) else {
            if !self.changes.discarded.iter().any(|discarded| discarded == node) {
                self.misfits.0.insert(node.to_owned(), "this program has no such node".into());
            }
            return Ok(None);
        };

        match migrated_state_in(bytes, schemas, me, self.changes) {
            Ok((state, _)) => Ok(Some(state)),
            Err(MigrationError::Misfits(misfits)) => {
                self.misfits.0.extend(misfits.0);
                Ok(None)
            }
            Err(MigrationError::Damaged) => bail!(self.other_types()),
            Err(MigrationError::Fault(fault)) => bail!("{}: {fault}", self.cannot_take_over(node)),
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
