//! Converts the waiting handlers and the timers that `logged` has stored for a node, with their deadlines.

use super::changes::Fate;
use super::encoding::{Conversion, Encoder, Stop, bytes_of};
use super::migration::INNER;
use super::misfits::{ANY_NAME, Misfit, Remedy};
use super::roles::{Role, ends_waits, in_source};
use super::statements::interrupt;
use super::{Form, Type, Value};
use crate::Time;
use crate::clock::later;
use crate::node::Deadlines;
use crate::outline::{KindOutline, Place};
use crate::pairing::{Counterpart, Objection, Pairing};
use crate::stored::encoded;
use serde::de::DeserializeOwned;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// The fields of one node that hold waits and timers.
pub(super) struct Threads<'a, 'v> {
    pub(super) conversion: Conversion<'a>,
    pub(super) kind: &'a str,
    /// All its durable fields, in each program.
    pub(super) stored: &'v [Value<'a>],
    pub(super) wanted: &'a [Type],
    pub(super) deadlines: &'v Deadlines,
    /// The time of the migration.
    pub(super) now: Time,
    /// See [`crate::former_services`].
    pub(super) is_former_database: bool,
}

#[derive(Default)]
pub(super) struct Converted {
    /// The bytes of fields, by their labels in this program.
    pub(super) fields: BTreeMap<String, Vec<u8>>,
    pub(super) deadlines: Deadlines,
    /// The timers whose handlers wait.
    held: BTreeSet<String>,
}

/// A timer of the earlier program.
struct StoredTimer {
    is_armed: bool,
    /// `None` if that is unknown.
    period_us: Option<Option<u64>>,
    deadline: Option<Time>,
}

impl<'a> Threads<'a, '_> {
    /// Converts the fields. The encoder notes what is lost.
    pub(super) fn convert(&self, encoder: &mut Encoder<'a>) -> Converted {
        let mut converted = Converted::default();
        self.convert_waits(encoder, &mut converted);
        self.convert_timers(encoder, &mut converted);
        converted
    }

    fn stored_field(&self, role: Role<'_>) -> Option<&Value<'a>> {
        self.stored.iter().find(|field| Role::of(&field.ty.label) == role)
    }

    fn read<T: DeserializeOwned>(&self, value: &Value<'_>) -> Option<T> {
        postcard::from_bytes(&bytes_of(self.conversion.from, value)?).ok()
    }

    /// The deadlines of version 0.4.0, which has stored durations. These begin once more.
    fn restarted(&self, is_of: impl Fn(&str) -> bool) -> BTreeMap<i64, Time> {
        let has_them =
            |field: &&Value<'_>| matches!(Role::of(&field.ty.label), Role::Durations(timer) if is_of(timer));
        let entries = self.stored.iter().filter(has_them).flat_map(Value::parts);
        let durations = entries.filter_map(|entry| self.read::<(i64, crate::Duration)>(entry));
        durations.map(|(key, duration)| (key, later(self.now, duration.to_wait()))).collect()
    }

    fn convert_waits(&self, encoder: &mut Encoder<'a>, converted: &mut Converted) {
        let Some(stored) = self.stored_field(Role::Waits) else { return };
        let Conversion { from, to, history } = self.conversion;
        let inferred = || {
            let constructors = wait_type(stored.ty).map_or(&[][..], Type::constructors).iter();
            let names =
                |it: &Type| (it.constructor_name().to_owned(), it.labels().map(str::to_owned).collect());
            KindOutline::inferred(self.kind, constructors.map(names))
        };
        let outline = from.outline_of(self.kind).cloned().unwrap_or_else(inferred);
        let renames = history.renames_of_waits();
        let pairing =
            Pairing { kind: self.kind, stored: &outline, new: to.outline_of(self.kind), renames: &renames };

        let wanted = self.wanted.iter().find(|field| Role::of(&field.label) == Role::Waits);
        let restarted = self.restarted(ends_waits);
        let endless = Place::default();
        let mut counterparts = BTreeMap::new();
        let mut entries = Vec::new();
        let mut busy = BTreeSet::new();
        for [ticket, wait] in stored.parts().iter().filter_map(|entry| entry.parts().as_array()) {
            let wait = if wait.ty.form == Form::Enum { &wait.parts()[0] } else { wait };
            let name = wait.ty.constructor_name();
            if history.discards_wait(name) {
                encoder.note_discarded(name.to_owned(), 1);
                continue;
            }

            let written = match wanted.and_then(wait_type) {
                Some(ty) if self.is_former_database => interrupt(encoder, wait, ty).map(|statement| {
                    busy.insert(statement.handle);
                    (&endless, statement.bytes)
                }),
                ty => {
                    let found =
                        counterparts.entry(name).or_insert_with(|| pairing.counterpart(name)).as_ref();
                    let found = found.map_err(Objection::clone);
                    found.and_then(|found| Ok((found.place, encode_wait(encoder, wait, found, ty)?)))
                }
            };

            let ticket: i64 = self.read(ticket).unwrap_or_default();
            match written {
                Ok((place, bytes)) => {
                    entries.push([encoded(&ticket), bytes].concat());
                    converted.held.extend(place.timer().map(str::to_owned));
                    converted.deadlines.waits.insert(ticket, self.times(ticket, place, &restarted));
                }
                Err(Objection { reason, renaming }) => {
                    let misfit = Misfit { reason, values: 1, new_name: None, remedy: Remedy::Finish };
                    encoder.losses.misfits.add_wait(name, misfit, renaming);
                }
            }
        }

        let bytes = [encoded(&entries.len()), entries.concat()].concat();
        converted.fields.extend(wanted.map(|field| (field.label.clone(), bytes)));

        let field =
            self.wanted.iter().find(|field| self.is_former_database && in_source(&field.label) == "_busy");
        let bytes = encoded(&busy.len()).into_iter().chain(busy.into_iter().flatten()).collect();
        converted.fields.extend(field.map(|field| (field.label.clone(), bytes)));
    }

    /// When a wait began, and its deadline at its new place.
    fn times(&self, ticket: i64, place: &Place, restarted: &BTreeMap<i64, Time>) -> (Time, Option<Time>) {
        let (since, deadline) = self.deadlines.waits.get(&ticket).copied().unwrap_or((self.now, None));
        // A duration that the new code computes is unknown for a wait that began without one.
        let gained = place.timeout_us.filter(|us| *us > 0).map(|us| later(since, Duration::from_micros(us)));
        let deadline = deadline.or(restarted.get(&ticket).copied()).or(gained);
        (since, deadline.filter(|_| place.timeout_us.is_some()))
    }

    fn convert_timers(&self, encoder: &mut Encoder<'a>, converted: &mut Converted) {
        let kept = self.keep_timers(encoder);
        let Some(outline) = self.conversion.to.outline_of(self.kind) else { return };

        for (name, timer) in &outline.timers {
            let stored = kept.get(name);
            let stays_stopped =
                stored.is_some_and(|it| !it.is_armed && timer.can_stop && it.period_us != Some(None));
            let is_armed =
                stored.is_some_and(|it| it.is_armed) || timer.period_us.is_some() && !stays_stopped;
            let is_held = converted.held.contains(name);
            for field in self.wanted {
                let bytes = match Role::of(&field.label) {
                    Role::Armed(of) if of == name => encoded(&(is_armed && !is_held)),
                    Role::Held(of) if of == name => encoded(&is_held.then_some(is_armed)),
                    _ => continue,
                };
                converted.fields.insert(field.label.clone(), bytes);
            }

            let Some(StoredTimer { deadline: Some(deadline), period_us, is_armed: true }) = stored else {
                continue;
            };
            let new_period = timer.period_us.filter(|_| *period_us != Some(timer.period_us));
            let latest = new_period.map_or(*deadline, |us| later(self.now, Duration::from_micros(us)));
            converted.deadlines.timers.insert(name.clone(), latest.min(*deadline));
        }
    }

    /// The stored timers that this program has, by its names for them. The encoder notes the others.
    fn keep_timers(&self, encoder: &mut Encoder<'a>) -> BTreeMap<String, StoredTimer> {
        let outline = self.conversion.to.outline_of(self.kind);
        let wanted = Vec::from_iter(outline.iter().flat_map(|kind| kind.timers.keys()).map(String::as_str));
        let prefixes = [format!("{}.", self.kind)];

        let mut kept: BTreeMap<String, StoredTimer> = BTreeMap::new();
        for field in self.stored {
            let Role::Armed(name) = Role::of(&field.ty.label) else { continue };
            let timer = self.stored_timer(name, field);
            // Version 0.4.0 has a prefix before the name of a timer that another kind has too.
            let name = name.trim_start_matches(INNER);
            let is_needed = timer.is_armed && timer.period_us.flatten().is_none();
            let target = match self.conversion.history.fate(&prefixes, name, wanted.iter().copied()) {
                Fate::Discarded(option) if !wanted.contains(&name) => {
                    is_needed.then(|| encoder.note_discarded(option, 1));
                    continue;
                }
                Fate::Renamed(new) if wanted.contains(&new.as_str()) => Some(new),
                Fate::Unknown => None,
                _ => wanted.contains(&name).then(|| name.to_owned()),
            };

            match target {
                Some(target) if kept.get(&target).is_some_and(|other| other.is_armed) => {}
                Some(target) => drop(kept.insert(target, timer)),
                None if is_needed => {
                    encoder.losses.misfits.add(format!("{}{name}", prefixes[0]), self.lost_timer(outline))
                }
                None => {}
            }
        }
        kept
    }

    fn stored_timer(&self, name: &str, armed: &Value<'_>) -> StoredTimer {
        let held = self
            .stored_field(Role::Held(name.trim_start_matches(INNER)))
            .and_then(|field| self.read::<Option<bool>>(field)?);
        let outline = self.conversion.from.outline_of(self.kind).and_then(|kind| kind.timers.get(name));
        let restarted = || self.restarted(|timer| timer == name).into_values().next();
        StoredTimer {
            is_armed: held.or(self.read(armed)) == Some(true),
            period_us: outline.map(|timer| timer.period_us),
            deadline: self.deadlines.timers.get(name).copied().or_else(restarted),
        }
    }

    /// The misfit of an armed timer that this program does not keep.
    fn lost_timer(&self, outline: Option<&KindOutline>) -> Misfit {
        let timers = outline.iter().flat_map(|kind| kind.timers.keys());
        let mut added = timers.filter(|name| self.stored_field(Role::Armed(name)).is_none());
        let new_name =
            added.next().map(|first| if added.next().is_none() { first } else { ANY_NAME }.to_owned());
        let reason = match outline {
            Some(_) => "it is an armed timer, and this program has no such timer",
            None => "it is an armed timer, and without `logged`, this program keeps no timers",
        };
        Misfit { reason: reason.to_owned(), values: 1, new_name, remedy: Remedy::Discard }
    }
}

/// The type of the values of a field with [`Role::Waits`].
fn wait_type(field: &Type) -> Option<&Type> {
    field.parts.first()?.parts.get(1)
}

/// The bytes of a stored wait at its new place, which is a constructor of `ty`.
fn encode_wait<'a>(
    encoder: &mut Encoder<'a>,
    wait: &Value<'_>,
    Counterpart { place, sources }: &Counterpart<'_>,
    ty: Option<&'a Type>,
) -> Result<Vec<u8>, Objection> {
    let mut constructors = ty.map_or(&[][..], Type::constructors).iter().enumerate();
    let found =
        constructors.find(|(_, it)| it.constructor_name() == place.name && it.parts.len() == sources.len());
    let (index, constructor) = found.ok_or_else(|| "the new program has no such wait".to_owned())?;

    let mut bytes = if ty.is_some_and(|ty| ty.form == Form::Enum) { encoded(&index) } else { Vec::new() };
    for (variable, source) in constructor.parts.iter().zip(sources) {
        let value = wait.parts().get(*source).ok_or_else(|| "its variables are damaged".to_owned())?;
        let name = value.ty.label.trim_start_matches('#');
        bytes.extend(encoder.encode(value, variable, Remedy::Discard).map_err(|stop| match stop {
            Stop::Dropped(lost) => format!("its variable `{name}` holds `{lost}`, which this program lacks"),
            Stop::OtherType(reason) => format!("its variable `{name}` has another type: {reason}"),
        })?);
    }
    Ok(bytes)
}
