//! Gives a node the durable fields that another program has stored for it. This is the one rule for upgrades,
//! rollbacks, `migrate` and `restore`: a stored value is kept, or the operator has named it, or it is a
//! misfit.

use super::changes::Fate;
use super::decoding::{Decoder, take};
use super::encoding::{Conversion, Encoder, Losses, Stop, bytes_of, guess_name};
use super::history::{History, Step};
use super::misfits::{Misfit, Misfits, Remedy};
use super::roles::{Role, in_source, spelled};
use super::threads::{Converted, Threads};
use super::{DURABLE, Form, Schema, Type, Value, hash};
use crate::data::apart::PartsRead;
use crate::former_services::{is_obsolete, replaces_database};
use crate::node::{Deadlines, tickets};
use crate::process::Process;
use crate::stored::encoded;
use crate::{Fault, Time, clock};
use std::collections::{BTreeMap, BTreeSet};

/// A transformer puts this before the name of each field of its subject.
pub(super) const INNER: &str = "inner.";

/// The snapshot of another program.
pub(crate) struct StoredState<'a> {
    pub(crate) bytes: &'a [u8],
    pub(crate) parts: Box<dyn PartsRead>,
    pub(crate) deadlines: Deadlines,
}

/// How to read the snapshot of another program.
pub(crate) struct Reading<'a> {
    pub(crate) from: &'a Schema,
    pub(crate) to: &'a Schema,
    pub(crate) history: History,
}

/// The state of a node in this program.
pub(crate) struct Migrated<P> {
    pub(crate) process: P,
    pub(crate) time: Time,
    pub(crate) deadlines: Deadlines,
    /// The number of values for each name that was discarded.
    pub(crate) discarded: BTreeMap<String, u64>,
    /// The steps that the state has now gone through.
    pub(crate) lineage: Vec<Step>,
}

#[derive(Debug)]
pub(crate) enum MigrationError {
    /// The bytes do not match the schema that was stored with them.
    Damaged,
    Misfits(Misfits),
    /// An initial value faults.
    Fault(Fault),
}

/// Reads a snapshot as the state of a node. All fields but the stored durable ones get their initial values,
/// which read [`Time::now`].
pub(crate) fn migrate<P: Process>(
    StoredState { mut bytes, parts, deadlines }: StoredState<'_>,
    reading: &Reading<'_>,
    me: P::Node,
) -> Result<Migrated<P>, MigrationError> {
    let Reading { from, to, history } = reading;
    let stored =
        Decoder::new(from, Some(parts)).value(&from.state, &mut bytes).ok_or(MigrationError::Damaged)?;
    let time = if from.has_clock { take(&mut bytes) } else { Some(Time::default()) };
    let time = time.filter(|_| bytes.is_empty()).ok_or(MigrationError::Damaged)?.max(Time::now());
    let time = time.max(deadlines.clock);

    let initial = clock::during(time, || P::new(me)).0.map_err(MigrationError::Fault)?;
    let initial = postcard::to_vec(&initial).map_err(|_| MigrationError::Damaged)?;
    let conversion = Conversion { from, to, history };
    let merged = merge(&stored, &deadlines, &initial, conversion, time);
    let Merged { bytes, deadlines: kept, mut losses, added } = merged.ok_or(MigrationError::Damaged)?;
    drop(stored);

    losses.misfits.ambiguous.extend(history.ambiguous.iter().cloned());
    if !losses.misfits.is_empty() {
        return Err(MigrationError::Misfits(losses.misfits));
    }

    let is_newly_logged = P::IS_LOGGED && (deadlines.is_newly_logged || !from.is_logged_beside(to));
    Ok(Migrated {
        deadlines: Deadlines { clock: time, is_newly_logged, ..kept },
        process: postcard::from_bytes(&bytes).map_err(|_| MigrationError::Damaged)?,
        time,
        discarded: losses.discarded,
        lineage: history.lineage(from.handlers(), added),
    })
}

struct Merged {
    /// The new state, which is incomplete if there are misfits.
    bytes: Vec<u8>,
    deadlines: Deadlines,
    losses: Losses,
    /// See [`Step::added`].
    added: BTreeMap<String, u64>,
}

/// Replaces the durable fields in the bytes of an initial state. `None` if `stored` is not a node's state.
fn merge<'a>(
    stored: &Value<'a>,
    deadlines: &Deadlines,
    initial: &[u8],
    conversion: Conversion<'a>,
    now: Time,
) -> Option<Merged> {
    let to = conversion.to;
    let kind_index: u32 = take(&mut &*initial)?;
    let initial = Decoder::new(to, None).value(&to.state, &mut &*initial)?;
    let node = initial.parts().first()?;
    let stored = stored.parts().first()?;

    let mut fields = DurableFields::new(conversion, stored.ty, node.ty);
    let durable = stored.field(DURABLE).map_or(&[][..], Value::parts);
    let has = |all: &[Type], name: &str| all.iter().any(|field| in_source(&field.label) == name);
    let is_former_database = replaces_database(|it| has(fields.stored, it), |it| has(fields.wanted, it));
    for field in durable {
        let label = &field.ty.label;
        if !Role::of(label).is_of_logged() && !is_obsolete(&in_source(label), is_former_database) {
            fields.take(field);
        }
    }

    let kind = &node.ty.label;
    let wanted = fields.wanted;
    let threads = Threads { conversion, kind, stored: durable, wanted, deadlines, now, is_former_database };
    let Converted { fields: of_threads, deadlines, .. } = threads.convert(&mut fields.encoder);
    fields.kept.extend(of_threads);

    let mut added = BTreeMap::new();
    for default in to.defaults {
        added.insert(
            format!("{}.{}.{}", default.rust_type, default.constructor, default.field),
            hash(&(default.bytes)()),
        );
    }

    let mut bytes = postcard::to_vec(&kind_index).ok()?;
    for field in node.parts() {
        if field.ty.label != DURABLE {
            bytes.extend(bytes_of(to, field)?);
            continue;
        }
        for durable in field.parts() {
            if let Some(kept) = fields.kept.remove(&durable.ty.label) {
                bytes.extend(kept);
                continue;
            }
            // An earlier program may have had the counter, so a new one begins beyond all its values.
            if Role::of(&durable.ty.label) == Role::Counter {
                bytes.extend(encoded(&tickets::at_time(now)));
                continue;
            }
            let first = bytes_of(to, durable)?;
            added.insert(format!("{}.{}", node.ty.label, spelled(&durable.ty.label)), hash(&first));
            bytes.extend(first);
        }
    }
    Some(Merged { bytes, deadlines, losses: fields.encoder.losses, added })
}

/// Converts the durable fields of one node.
struct DurableFields<'a> {
    conversion: Conversion<'a>,
    encoder: Encoder<'a>,
    /// The kind of the node, and a dot.
    prefix: String,
    stored: &'a [Type],
    wanted: &'a [Type],
    /// What the labels of the innermost system's fields begin with, in each program.
    stored_inner: String,
    wanted_inner: String,
    /// The bytes of the converted fields, by their labels in this program.
    kept: BTreeMap<String, Vec<u8>>,
}

impl<'a> DurableFields<'a> {
    fn new(conversion: Conversion<'a>, stored: &'a Type, wanted: &'a Type) -> Self {
        let durable = |kind: &'a Type| kind.part(DURABLE).map_or(&[][..], |fields| &fields.parts);
        Self {
            conversion,
            encoder: Encoder::new(conversion),
            prefix: format!("{}.", stored.label),
            stored: durable(stored),
            wanted: durable(wanted),
            stored_inner: INNER.repeat(conversion.from.transformers_beside(conversion.to)),
            wanted_inner: INNER.repeat(conversion.to.transformers()),
            kept: BTreeMap::new(),
        }
    }

    /// Converts a stored field, or notes why it is lost.
    fn take(&mut self, field: &Value<'_>) {
        let label = &field.ty.label;
        let own_name = label.strip_prefix(&self.stored_inner);
        let name = format!("{}{}", self.prefix, spelled(own_name.unwrap_or(label)));
        let values = field.count();
        let remedy =
            |of_transformer: Remedy| if own_name.is_some() { Remedy::Discard } else { of_transformer };

        let fate = self.fate(label);
        let target = match &fate {
            Fate::Kept | Fate::Discarded(_) => self.target(label),
            Fate::Unknown => None,
            Fate::Renamed(new) => {
                self.wanted_field(&format!("{}{new}", self.wanted_inner)).or(self.wanted_field(new))
            }
        };

        let misfit = |reason: String, remedy: Remedy| Misfit { reason, values, new_name: None, remedy };
        let misfit = match (fate, target) {
            (Fate::Discarded(_), Some(_)) if own_name.is_none() => misfit(
                "it cannot be discarded, because a transformer needs it".into(),
                Remedy::KeepTransformer,
            ),
            (Fate::Discarded(name), _) => return self.encoder.note_discarded(name, values),
            (_, None) if Role::of(label) != Role::Declared => return,
            // A service has some internal fields only while its clients use a feature.
            (_, None) if spelled(label) != *label && values == 0 => return,
            (_, None) if self.conversion.is_untouched(std::slice::from_ref(&self.prefix), field) => return,
            (fate, None) => {
                let sought = if let Fate::Renamed(new) = &fate { new } else { own_name.unwrap_or(label) };
                let reason = format!("this program has no durable field `{}`", spelled(sought));
                let new_name = own_name.and_then(|_| self.guess_name(field.ty));
                Misfit { new_name, ..misfit(reason, remedy(Remedy::KeepTransformer)) }
            }
            (_, Some(ty)) if self.kept.contains_key(&ty.label) => misfit(
                format!("another stored field becomes `{}` too", ty.label),
                remedy(Remedy::KeepTransformer),
            ),
            (_, Some(ty)) => match self.encoder.encode(field, ty, remedy(Remedy::Deliver)) {
                Ok(bytes) => return drop(self.kept.insert(ty.label.clone(), bytes)),
                Err(Stop::Dropped(name)) => return self.encoder.note_more(&name, values.saturating_sub(1)),
                Err(Stop::OtherType(reason)) => misfit(reason, remedy(Remedy::Deliver)),
            },
        };
        self.encoder.losses.misfits.add(name, misfit);
    }

    /// Options name a field of the innermost system as the source does, or with its whole label.
    fn fate(&self, label: &str) -> Fate {
        let labels = self.wanted.iter().map(|field| field.label.as_str());
        let names = labels.clone().filter_map(|label| label.strip_prefix(&self.wanted_inner));
        let wanted: BTreeSet<String> = labels.chain(names).map(spelled).collect();

        let prefixes = std::slice::from_ref(&self.prefix);
        let fate = |name: &str| {
            self.conversion.history.fate(prefixes, &spelled(name), wanted.iter().map(String::as_str))
        };
        let is_shadowed =
            self.stored.iter().any(|other| other.label == format!("{}{label}", self.stored_inner));
        match label.strip_prefix(&self.stored_inner).map(fate) {
            Some(Fate::Kept) => fate(label),
            Some(named) => named,
            None if is_shadowed => Fate::Kept,
            None => fate(label),
        }
    }

    /// The field of this program with the name of a stored one. The programs may have different transformers.
    fn target(&self, label: &str) -> Option<&'a Type> {
        let of_subject =
            label.strip_prefix(&self.stored_inner).map(|name| format!("{}{name}", self.wanted_inner));
        match of_subject {
            Some(wanted) => self.wanted_field(&wanted),
            None => self.wanted_field(label).filter(|_| !label.starts_with(&self.wanted_inner)),
        }
    }

    fn wanted_field(&self, label: &str) -> Option<&'a Type> {
        self.wanted.iter().find(|field| spelled(&field.label) == spelled(label))
    }

    fn guess_name(&self, missing: &Type) -> Option<String> {
        let is_added = |field: &&Type| {
            let is_stored =
                |stored: &Type| self.target(&stored.label).is_some_and(|it| it.label == field.label);
            field.label.starts_with(&self.wanted_inner)
                && Role::of(&field.label) == Role::Declared
                && !self.stored.iter().any(is_stored)
        };
        let label = guess_name(missing, self.wanted.iter().filter(is_added))?;
        Some(spelled(label.strip_prefix(&self.wanted_inner).unwrap_or(label)))
    }
}

impl Value<'_> {
    /// The number of values that an operator would say a field has.
    fn count(&self) -> u64 {
        match self.ty.form {
            Form::List | Form::Set | Form::Map | Form::Option => self.parts().len() as u64,
            _ => self.parts().iter().map(Self::count).sum::<u64>().max(1),
        }
    }
}
