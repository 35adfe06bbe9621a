//! Writes a stored [`Value`] for the types of this program. Fields, constructors and nodes are matched by
//! name, and functions by meaning.
//!
//! A value that holds a discarded constructor or node is dropped, up to the innermost entry of a collection
//! or `Option` around it. A key is dropped whole. A value that does not fit is noted and then treated alike,
//! so one pass finds all misfits.

use super::changes::Fate;
use super::history::History;
use super::misfits::{ANY_NAME, Misfit, Misfits, Remedy};
use super::roles::spelled;
use super::{Content, Form, Schema, Type, Value, hash};
use crate::pairing::without_position;
use serde::Serialize;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

/// Why a value was not written.
#[derive(Debug)]
pub(super) enum Stop {
    /// It holds a constructor or a node with this name, which is discarded or does not fit. One value has
    /// been noted.
    Dropped(String),
    /// Its type differs, for this reason. The field around it has to note that.
    OtherType(String),
}

/// The two programs of a migration, and what is known about their differences.
#[derive(Clone, Copy)]
pub(super) struct Conversion<'a> {
    pub(super) from: &'a Schema,
    pub(super) to: &'a Schema,
    pub(super) history: &'a History,
}

/// The values that a migration has not kept.
#[derive(Debug, Default)]
pub(crate) struct Losses {
    /// The number of values for each name that was discarded.
    pub(crate) discarded: BTreeMap<String, u64>,
    pub(crate) misfits: Misfits,
}

pub(super) struct Encoder<'a> {
    conversion: Conversion<'a>,
    /// The types in the schema from the outermost one down to the one that is being written.
    path: Vec<&'a Type>,
    bytes: Vec<u8>,
    /// What to advise about a constructor that does not fit in the current field of the node.
    remedy: Remedy,
    place: Place,
    pub(super) losses: Losses,
}

/// What the value that is being written is part of.
#[derive(Clone, Copy, PartialEq)]
enum Place {
    Field,
    /// A key of a map, or an element of a set.
    Key,
    /// A value in a map of a transformer. It stays for as long as its key does.
    Request,
}

/// The bytes of a value for its own type, which is one of `schema`.
pub(super) fn bytes_of(schema: &Schema, value: &Value<'_>) -> Option<Vec<u8>> {
    let conversion = Conversion { from: schema, to: schema, history: &History::default() };
    Encoder::new(conversion).encode(value, value.ty, Remedy::Discard).ok()
}

impl Conversion<'_> {
    /// What an option may have before a field. `constructors` are its constructor in both programs.
    fn prefixes_of_field(&self, constructors: [&Type; 2], label: &str) -> Vec<String> {
        let mut prefixes = Vec::new();
        if self.history.is_empty() && !self.history.is_going_back {
            return prefixes;
        }

        for ty in constructors {
            prefixes.extend(constructors.map(|it| format!("{}.{}.", ty.rust_type, it.constructor_name())));
        }
        prefixes.extend(constructors.map(|it| format!("{}.", it.constructor_name())));
        prefixes.extend(constructors.map(|it| format!("{}.", it.rust_type)));
        prefixes.retain(|prefix| !self.history.names.is_of_node(&format!("{prefix}{label}")));
        prefixes
    }

    /// Whether the later program has added a field and never changed it. Then going back loses nothing.
    pub(super) fn is_untouched(&self, prefixes: &[String], value: &Value<'_>) -> bool {
        let first = self.history.first_value(prefixes, &spelled(&value.ty.label));
        first.is_some_and(|first| bytes_of(self.from, value).is_some_and(|it| hash(&it) == first))
    }
}

impl<'a> Encoder<'a> {
    pub(super) fn new(conversion: Conversion<'a>) -> Self {
        Self {
            conversion,
            path: Vec::new(),
            bytes: Vec::new(),
            remedy: Remedy::Discard,
            place: Place::Field,
            losses: Losses::default(),
        }
    }

    /// The bytes of a value for a type of this program.
    pub(super) fn encode(
        &mut self,
        value: &Value<'_>,
        ty: &'a Type,
        remedy: Remedy,
    ) -> Result<Vec<u8>, Stop> {
        self.remedy = remedy;
        self.bytes.clear();
        self.value(value, ty)?;
        Ok(std::mem::take(&mut self.bytes))
    }

    pub(super) fn note_discarded(&mut self, name: String, values: u64) {
        *self.losses.discarded.entry(name).or_default() += values;
    }

    /// Notes more values that are lost with a name that was [dropped](Stop::Dropped).
    pub(super) fn note_more(&mut self, name: &str, values: u64) {
        match self.losses.discarded.get_mut(name) {
            Some(discarded) => *discarded += values,
            None => self.losses.misfits.add_values(name, values),
        }
    }

    fn put(&mut self, scalar: impl Serialize) -> Result<(), Stop> {
        postcard::to_extend(&scalar, &mut self.bytes).map_err(|error| Stop::OtherType(error.to_string()))
    }

    fn value(&mut self, value: &Value<'_>, ty: &'a Type) -> Result<(), Stop> {
        self.path.push(ty);
        let written = self.convert(value, ty);
        self.path.pop();
        written
    }

    /// Writes a value in a place, unless a key or a request is around it already.
    fn value_in(&mut self, place: Place, value: &Value<'_>, ty: &'a Type) -> Result<(), Stop> {
        let outer = self.place;
        if outer == Place::Field {
            self.place = place;
        }
        let written = self.value(value, ty);
        self.place = outer;
        written
    }

    fn convert(&mut self, value: &Value<'_>, ty: &'a Type) -> Result<(), Stop> {
        match (&value.ty.form, &ty.form, value.parts()) {
            (Form::Ancestor(_), _, [inner]) => self.convert(inner, ty),
            (_, Form::Ancestor(levels), _) => self.ancestor(value, *levels),
            (Form::Record(_), Form::Record(_), _) => self.record(value, ty),
            (Form::Record(_), Form::Enum, _) => self.constructor(value, value.ty, ty),
            (Form::Enum, Form::Enum | Form::Record(_), [variant]) => self.constructor(variant, value.ty, ty),
            (stored, wanted, _) if stored == wanted => self.content(&value.content, ty),
            (stored, wanted, _) => Err(other_form(stored, wanted)),
        }
    }

    /// Writes a value for the enum that is some levels above.
    fn ancestor(&mut self, value: &Value<'_>, levels: usize) -> Result<(), Stop> {
        let at = (self.path.len() - 1).checked_sub(levels).filter(|at| self.path[*at].form == Form::Enum);
        let below = self.path.split_off(at.ok_or_else(|| Stop::OtherType("its type is damaged".into()))?);
        let written = self.value(value, below[0]);
        self.path.extend(below);
        written
    }

    /// Writes a scalar, a tuple or a collection for a type of the same form.
    fn content(&mut self, content: &Content<'_>, ty: &'a Type) -> Result<(), Stop> {
        match content {
            Content::Number(number) => self.put(number),
            Content::Text(name) if ty.form == Form::Node => self.node(name),
            Content::Text(text) => self.put(text),
            Content::Parts(parts) if ty.form == Form::Tuple => self.in_order(parts, ty),
            Content::Parts(parts) => self.collection(parts, ty),
        }
    }

    /// Writes the parts of a tuple, or what a function has captured.
    fn in_order(&mut self, parts: &[Value<'_>], ty: &'a Type) -> Result<(), Stop> {
        if parts.len() != ty.parts.len() {
            return Err(Stop::OtherType("it holds a tuple of another length".into()));
        }
        for (part, ty) in parts.iter().zip(&ty.parts) {
            self.value(part, ty)?;
        }
        Ok(())
    }

    fn node(&mut self, name: &str) -> Result<(), Stop> {
        if let Some(index) = self.conversion.to.nodes.iter().position(|node| node == name) {
            return self.put(index);
        }

        let fate = self.conversion.history.fate(&[String::new()], name, []);
        let reason = "this program has no such node".to_owned();
        Err(self.drop_value(
            name,
            fate,
            Misfit { reason, values: 1, new_name: None, remedy: Remedy::Discard },
        ))
    }

    /// Notes a constructor or a node that this program lacks.
    fn drop_value(&mut self, name: &str, fate: Fate, mut misfit: Misfit) -> Stop {
        if self.place == Place::Request {
            misfit.remedy = misfit.remedy.max(Remedy::Deliver);
        } else if let Fate::Discarded(name) = fate {
            self.note_discarded(name.clone(), 1);
            return Stop::Dropped(name);
        }

        self.losses.misfits.add(name.to_owned(), misfit);
        Stop::Dropped(name.to_owned())
    }

    /// Writes a list, a set, a map or an `Option`, without the elements that are dropped.
    fn collection(&mut self, elements: &[Value<'_>], ty: &'a Type) -> Result<(), Stop> {
        let start = self.bytes.len();
        let mut keys = Vec::new();
        let mut written = Vec::new();
        for (element, element_ty) in elements.iter().zip(ty.parts.iter().cycle()) {
            let before = self.bytes.len();
            let result = match ty.form {
                Form::Map => self.entry(element, element_ty).map(|key| keys.push(key)),
                Form::Set => self.value_in(Place::Key, element, element_ty),
                _ => self.value(element, element_ty),
            };
            match result {
                Ok(()) => written.push(before..self.bytes.len()),
                Err(Stop::Dropped(_)) if self.place != Place::Key => self.bytes.truncate(before),
                Err(other) => return Err(other),
            }
        }

        // After a misfit, keys may lack the fields that tell them apart.
        let distinct: BTreeSet<&[u8]> = keys.iter().map(|key| &self.bytes[key.clone()]).collect();
        if distinct.len() < keys.len() && self.losses.misfits.is_empty() {
            return Err(Stop::OtherType("it holds a map in which different keys would become equal".into()));
        }

        // Equal keys must have equal bytes.
        let mut count = written.len();
        if self.place != Place::Field && matches!(ty.form, Form::Set | Form::Map) {
            let sorted: BTreeSet<Vec<u8>> = written.into_iter().map(|at| self.bytes[at].to_vec()).collect();
            count = sorted.len();
            self.bytes.splice(start.., sorted.into_iter().flatten());
        }

        let end = self.bytes.len();
        self.put(count)?;
        self.bytes[start..].rotate_left(end - start);
        Ok(())
    }

    /// Writes an entry of a map, and returns where its key is.
    fn entry(&mut self, entry: &Value<'_>, ty: &'a Type) -> Result<Range<usize>, Stop> {
        let ([key, value], [key_ty, value_ty]) = (entry.parts(), &ty.parts[..]) else {
            return Err(other_form(&entry.ty.form, &ty.form));
        };

        self.path.push(ty);
        let start = self.bytes.len();
        let place = if self.remedy == Remedy::Deliver { Place::Request } else { Place::Field };
        let key = self.value_in(Place::Key, key, key_ty).map(|()| start..self.bytes.len());
        let written = key.and_then(|key| self.value_in(place, value, value_ty).map(|()| key));
        self.path.pop();
        written
    }

    /// Writes the `fields` of a constructor of the type `stored`. One of the two types is an enum.
    fn constructor(&mut self, fields: &Value<'_>, stored: &Type, ty: &'a Type) -> Result<(), Stop> {
        let name = fields.ty.constructor_name();
        let all = ty.constructors();
        let prefixes = [format!("{}.", stored.rust_type), format!("{}.", ty.rust_type), String::new()];
        let fate = self.conversion.history.fate(&prefixes, name, all.iter().map(Type::constructor_name));
        if self.conversion.to.has_functions_in(ty) {
            return self.function(fields, fate, ty);
        }

        let position = |name: &str| all.iter().position(|it| it.constructor_name() == name);
        let index = match &fate {
            Fate::Renamed(new) => position(new).or_else(|| position(name)),
            Fate::Kept | Fate::Discarded(_) => renumbered(fields.ty, stored, ty).or_else(|| position(name)),
            Fate::Unknown => None,
        };
        let Some(index) = index else {
            let mut added = all.iter().filter(|it| !stored.declares(it.constructor_name()));
            let new_name = match (added.next(), added.next()) {
                (Some(only), None) => only.constructor_name(),
                _ => ANY_NAME,
            };
            let reason = "its type no longer has this constructor".to_owned();
            let misfit =
                Misfit { reason, values: 1, new_name: Some(new_name.to_owned()), remedy: self.remedy };
            let name = self.conversion.history.names.in_option(&ty.rust_type, name);
            return Err(self.drop_value(&name, fate, misfit));
        };

        if ty.form != Form::Enum {
            return self.record(fields, ty);
        }
        self.put(index)?;
        self.value(fields, &all[index])
    }

    /// Writes a function with what it has captured. Its name counts only if the operator has renamed it.
    fn function(&mut self, captures: &Value<'_>, fate: Fate, ty: &'a Type) -> Result<(), Stop> {
        let Conversion { from, to, .. } = self.conversion;
        let name = captures.ty.constructor_name();
        let meaning = from.meaning(&ty.rust_type, name);
        let index = ty.parts.iter().position(|function| match &fate {
            Fate::Renamed(new) => function.label.split('#').next() == Some(new),
            Fate::Kept | Fate::Discarded(_) | Fate::Unknown => {
                meaning.is_some() && to.meaning(&ty.rust_type, &function.label) == meaning
            }
        });

        let Some(index) = index else {
            let (reason, remedy) = match meaning {
                Some(_) => ("this program has no function with the same code", self.remedy),
                None => ("it is a function whose code was not recorded", Remedy::Upgrade),
            };
            let misfit = Misfit { reason: reason.into(), values: 1, new_name: None, remedy };
            let name = self.conversion.history.names.in_option(&ty.rust_type, name);
            return Err(self.drop_value(&name, fate, misfit));
        };

        self.put(index)?;
        self.path.push(&ty.parts[index]);
        let written = self.in_order(captures.parts(), &ty.parts[index]);
        self.path.pop();
        written
    }

    fn record(&mut self, value: &Value<'_>, ty: &'a Type) -> Result<(), Stop> {
        let owner = value.ty.constructor_name();
        // Find the stored field for each field of this program.
        let mut sources: BTreeMap<&str, &Value<'_>> = BTreeMap::new();
        let mut is_complete = true;
        for stored in value.parts() {
            let label = &stored.ty.label;
            let prefixes = self.conversion.prefixes_of_field([value.ty, ty], label);
            let fate = self.conversion.history.fate(&prefixes, label, ty.labels());
            let target = match &fate {
                Fate::Renamed(new) => ty.part(new).or_else(|| ty.part(label)),
                Fate::Kept | Fate::Discarded(_) => ty.part(label),
                Fate::Unknown => None,
            };
            match (fate, target) {
                (Fate::Discarded(name), _) => self.note_discarded(name, 1),
                (_, Some(field)) if sources.insert(&field.label, stored).is_some() => {
                    return Err(Stop::OtherType(format!(
                        "two fields of `{owner}` would become `{}`",
                        field.label
                    )));
                }
                (_, Some(_)) => {}
                (_, None) if self.conversion.is_untouched(&prefixes, stored) => {}
                (_, None) => {
                    self.note_missing_field(value.ty, stored.ty, ty);
                    is_complete = false;
                }
            }
        }

        for field in &ty.parts {
            match (sources.get(field.label.as_str()), self.conversion.to.default_of(ty, field)) {
                (Some(stored), None) => self.value(stored, field)?,
                // With a default, only the field is lost when its type differs.
                (Some(stored), Some(_)) => match self.value(stored, field) {
                    Err(Stop::OtherType(reason)) => {
                        let misfit = Misfit { reason, values: 1, new_name: None, remedy: Remedy::Discard };
                        self.note_field(value.ty, stored.ty, ty, misfit);
                    }
                    written => written?,
                },
                (None, Some(default)) => self.bytes.extend(default()),
                // The misfit that was noted may be this field's earlier name.
                (None, None) if !is_complete => {}
                (None, None) => {
                    let label = &field.label;
                    let reason =
                        format!("it holds a `{owner}` without the new field `{label}`, which has no default");
                    return Err(Stop::OtherType(reason));
                }
            }
        }
        Ok(())
    }

    /// Notes that the constructor `wanted` lacks a field of the constructor `stored`.
    fn note_missing_field(&mut self, stored: &Type, field: &Type, wanted: &Type) {
        let added = wanted.parts.iter().filter(|it| stored.part(&it.label).is_none());
        let misfit = Misfit {
            reason: "this program has no such field".into(),
            values: 1,
            new_name: guess_name(field, added).map(str::to_owned),
            remedy: Remedy::Discard,
        };
        self.note_field(stored, field, wanted, misfit);
    }

    /// Notes that a field of the constructor `stored` does not fit into the constructor `wanted`.
    fn note_field(&mut self, stored: &Type, field: &Type, wanted: &Type, misfit: Misfit) {
        let name = format!("{}.{}", stored.constructor_name(), field.label);
        self.losses.misfits.add(self.conversion.history.names.in_option(&wanted.rust_type, &name), misfit);
    }
}

/// The position in `ty` of a constructor of `stored` that has namesakes. The calls of several nodes may have
/// one name. They keep their order, but their numbers depend on which other calls a system makes.
fn renumbered(constructor: &Type, stored: &Type, ty: &Type) -> Option<usize> {
    let name = without_position(constructor.constructor_name());
    let namesakes = |ty: &Type| {
        let all = ty.constructors();
        Vec::from_iter((0..all.len()).filter(|at| without_position(all[*at].constructor_name()) == name))
    };
    let old = namesakes(stored);
    let mut new = namesakes(ty);
    if old.len() == new.len() {
        let is_it =
            |at: &usize| stored.constructors()[*at].constructor_name() == constructor.constructor_name();
        return Some(new[old.iter().position(is_it)?]);
    }

    if new.len() > 1 {
        new.retain(|at| ty.constructors()[*at].parts == constructor.parts);
    }
    (old.len() > 1 && new.len() == 1).then(|| new[0])
}

/// The name that a stored field may have among the `added` ones. `None` if no type is similar.
pub(super) fn guess_name<'t>(stored: &Type, added: impl Iterator<Item = &'t Type>) -> Option<&'t str> {
    let mut similar = added.filter(|it| it.is_similar(stored));
    let first = similar.next()?;
    Some(if similar.next().is_none() { &first.label } else { ANY_NAME })
}

fn other_form(stored: &Form, wanted: &Form) -> Stop {
    Stop::OtherType(format!("it holds {} where this program has {}", described(stored), described(wanted)))
}

fn described(form: &Form) -> String {
    let words = match form {
        Form::Record(name) => return format!("a `{name}`"),
        Form::Unknown | Form::Never => "a type without values",
        Form::Bool => "a `bool`",
        Form::Int => "an `int`",
        Form::Text => "a `string`",
        Form::Time => "a `Time`",
        Form::Duration => "a `Duration`",
        Form::Node => "a node",
        Form::Caller => "a caller",
        Form::Option => "an `Option`",
        Form::List => "a list",
        Form::Set => "a set",
        Form::Map => "a map",
        Form::Tuple => "a tuple",
        Form::Enum | Form::Ancestor(_) => "a constructor",
    };
    words.to_owned()
}
