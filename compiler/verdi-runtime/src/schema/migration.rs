//! Gives a node the durable fields that another program has stored for it.

use super::decoding::{Decoder, take};
use super::encoding::Encoder;
use super::{DURABLE, Schema, Value};
use crate::data::apart::PartsRead;
use crate::process::Process;
use crate::{Fault, Time, clock};
use std::collections::BTreeMap;
use std::fmt::Write;

/// What the operator has decided about stored fields. Each is named with its kind, as in `Bank.fees`.
#[derive(Debug, Default)]
pub(crate) struct FieldChanges {
    /// The fields whose values are given up. For a backup, these can also be whole nodes.
    pub(crate) discarded: Vec<String>,
    /// The new names of fields, which lack the kind.
    pub(crate) renamed: BTreeMap<String, String>,
}

/// The stored fields that a program cannot keep, each with the reason.
#[derive(Debug, Default)]
pub(crate) struct Misfits(pub(crate) BTreeMap<String, String>);

#[derive(Debug)]
pub(crate) enum MigrationError {
    /// The bytes do not match the schema that was stored with them.
    Damaged,
    Misfits(Misfits),
    /// An initial value faults.
    Fault(Fault),
}

/// Reads a snapshot with the schema `from` as the state of a node with the schema `to`. All fields but the
/// stored durable ones get their initial values, which read [`Time::now`]. Also returns the node's time.
pub(crate) fn migrate<P: Process>(
    (mut bytes, parts): (&[u8], Box<dyn PartsRead>),
    (from, to): (&Schema, &Schema),
    me: P::Node,
    changes: &FieldChanges,
) -> Result<(P, Time), MigrationError> {
    let stored =
        Decoder::new(from, Some(parts)).value(&from.state, &mut bytes).ok_or(MigrationError::Damaged)?;
    let time = if from.has_clock { take(&mut bytes) } else { Some(Time::default()) };
    let time = time.filter(|_| bytes.is_empty()).ok_or(MigrationError::Damaged)?.max(Time::now());

    let initial = clock::during(time, || P::new(me)).0.map_err(MigrationError::Fault)?;
    let initial = postcard::to_allocvec(&initial).map_err(|_| MigrationError::Damaged)?;
    let merged = merge(&stored, &initial, to, changes).ok_or(MigrationError::Damaged)?;
    drop(stored);

    let state = postcard::from_bytes(&merged.map_err(MigrationError::Misfits)?);
    Ok((state.map_err(|_| MigrationError::Damaged)?, time))
}

/// Replaces the durable fields in the bytes of an initial state. `None` if `stored` is not a node's state.
fn merge(
    stored: &Value<'_>,
    initial: &[u8],
    to: &Schema,
    changes: &FieldChanges,
) -> Option<Result<Vec<u8>, Misfits>> {
    let kind: u32 = take(&mut &*initial)?;
    let initial = Decoder::new(to, None).value(&to.state, &mut &*initial)?;
    let node = initial.parts().first()?;
    let mut kept = match kept_fields(stored.parts().first()?, node, to, changes) {
        Ok(kept) => kept,
        Err(misfits) => return Some(Err(misfits)),
    };

    let mut bytes = postcard::to_allocvec(&kind).ok()?;
    let unchanged = |field: &Value<'_>| Encoder::encode(to, field, field.ty).ok();
    for field in node.parts() {
        if field.ty.label != DURABLE {
            bytes.extend(unchanged(field)?);
            continue;
        }
        for durable in field.parts() {
            bytes.extend(kept.remove(&durable.ty.label).or_else(|| unchanged(durable))?);
        }
    }
    Some(Ok(bytes))
}

/// The bytes of the durable fields of a `stored` node, by their names in the `new` one.
fn kept_fields(
    stored: &Value<'_>,
    new: &Value<'_>,
    to: &Schema,
    changes: &FieldChanges,
) -> Result<BTreeMap<String, Vec<u8>>, Misfits> {
    let mut kept = BTreeMap::new();
    let mut misfits = Misfits::default();
    for field in stored.field(DURABLE).into_iter().flat_map(Value::parts) {
        let qualified = format!("{}.{}", stored.ty.label, field.ty.label);
        let name = changes.renamed.get(&qualified).unwrap_or(&field.ty.label);
        let bytes = match new.ty.part(DURABLE).and_then(|durable| durable.part(name)) {
            _ if changes.discarded.contains(&qualified) => continue,
            // The compiler adds such fields only to the nodes that need them.
            None if field.ty.label.contains('#') => continue,
            None => Err(format!("this program has no durable field `{name}`")),
            Some(_) if kept.contains_key(name) => Err(format!("another stored field becomes `{name}` too")),
            Some(ty) => Encoder::encode(to, field, ty),
        };

        match bytes {
            Ok(bytes) => drop(kept.insert(name.clone(), bytes)),
            Err(reason) => drop(misfits.0.insert(qualified, reason)),
        }
    }
    if misfits.0.is_empty() { Ok(kept) } else { Err(misfits) }
}

impl Misfits {
    /// Lists the fields, and says how to go on. `command` has failed with the options for `changes`.
    pub(crate) fn advice(&self, command: &str, changes: &FieldChanges) -> String {
        let mut command = command.to_owned();
        for (old, new) in changes.renamed.iter().filter(|(old, _)| !self.0.contains_key(*old)) {
            let _ = write!(command, " --rename '{old}={new}'");
        }
        for name in changes.discarded.iter().chain(self.0.keys()) {
            let _ = write!(command, " --discard '{name}'");
        }

        let reasons: Vec<String> =
            self.0.iter().map(|(name, reason)| format!("`{name}` does not fit: {reason}")).collect();
        let mut advice =
            format!("{}. Nothing was changed. To give up these values, run `{command}`", reasons.join("; "));
        if self.0.keys().any(|name| name.contains('.')) {
            advice += ". To keep a field under another name, use `--rename KIND.OLD=NEW` instead of its `--discard`";
        }
        advice
    }
}
