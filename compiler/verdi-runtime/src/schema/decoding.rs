//! Reads values by a stored [`Type`]. Neither the type nor the bytes are trusted: `None` means that they are
//! damaged.

use super::encoding::bytes_of;
use super::{Content, Form, Schema, Type, Value};
use crate::data::COLLECTION_MAX;
use crate::data::apart::{self, Apart, PartsRead};
use serde::Deserialize;
use std::collections::BTreeSet;
use std::rc::Rc;

/// Deeper values might overflow the stack. Each level of a recursive type takes a few levels here.
const DEPTH_MAX: usize = 6 * crate::data::nested::DEPTH_MAX;

pub(super) struct Decoder<'a> {
    schema: &'a Schema,
    /// The source of [large collections](apart). `None` where all collections are written in place.
    parts: Option<Box<dyn PartsRead>>,
    /// The large collections so far, to which later ones may refer.
    seen: Vec<Rc<[Value<'a>]>>,
    /// The types in the schema from the outermost one down to the one that is being read.
    path: Vec<&'a Type>,
    /// The number of values around the current one. Unlike the path, it grows with recursion.
    depth: usize,
    /// How many more values without bytes may follow. Their number is not limited by the size of the file.
    empty_left: usize,
}

/// Removes a value from the beginning of some bytes.
pub(super) fn take<'b, T: Deserialize<'b>>(bytes: &mut &'b [u8]) -> Option<T> {
    let (value, rest) = postcard::take_from_bytes(bytes).ok()?;
    *bytes = rest;
    Some(value)
}

impl<'a> Decoder<'a> {
    pub(super) fn new(schema: &'a Schema, parts: Option<Box<dyn PartsRead>>) -> Self {
        Self { schema, parts, seen: Vec::new(), path: Vec::new(), depth: 0, empty_left: COLLECTION_MAX }
    }

    pub(super) fn value(&mut self, ty: &'a Type, bytes: &mut &[u8]) -> Option<Value<'a>> {
        let len_before = bytes.len();
        self.path.push(ty);
        self.depth += 1;
        let content = match ty.form {
            _ if self.depth > DEPTH_MAX => return None,
            Form::Ancestor(levels) => {
                let below = self.path.split_off((self.path.len() - 1).checked_sub(levels)?);
                let inner = self.value(below[0], bytes)?;
                self.path.extend(below);
                Content::Parts([inner].into())
            }
            Form::Unknown | Form::Never => return None,
            Form::Bool | Form::Int | Form::Time | Form::Duration | Form::Caller => {
                Content::Number(take(bytes)?)
            }
            Form::Node => Content::Text(self.schema.nodes.get(take::<usize>(bytes)?)?.into()),
            Form::Text => Content::Text(take::<&str>(bytes)?.into()),
            Form::Option | Form::Set => Content::Parts(self.elements(ty.parts.first()?, bytes)?.into()),
            Form::List | Form::Map => Content::Parts(self.collection(ty, bytes)?),
            Form::Tuple | Form::Record(_) => Content::Parts(self.fields(ty, bytes)?.into()),
            Form::Enum => {
                let variant = ty.parts.get(take::<usize>(bytes)?)?;
                Content::Parts([self.value(variant, bytes)?].into())
            }
        };
        self.path.pop();
        self.depth -= 1;

        let is_empty = bytes.len() == len_before;
        self.empty_left = if is_empty { self.empty_left.checked_sub(1)? } else { self.empty_left + 1 };
        Some(Value { ty, content })
    }

    fn fields(&mut self, ty: &'a Type, bytes: &mut &[u8]) -> Option<Vec<Value<'a>>> {
        let mut fields = Vec::with_capacity(ty.parts.len());
        for field in &ty.parts {
            fields.push(self.value(field, bytes)?);
        }
        Some(fields)
    }

    /// Reads a count and that many values.
    fn elements(&mut self, ty: &'a Type, bytes: &mut &[u8]) -> Option<Vec<Value<'a>>> {
        let mut elements = Vec::new();
        for _ in 0..take::<u64>(bytes)? {
            elements.push(self.value(ty, bytes)?);
        }
        Some(elements)
    }

    fn collection(&mut self, ty: &'a Type, bytes: &mut &[u8]) -> Option<Rc<[Value<'a>]>> {
        if self.parts.is_some()
            && let apart::Form::<()>::Apart(apart) = take(bytes)?
        {
            return self.large_collection(ty, apart);
        }
        Some(self.elements(ty.parts.first()?, bytes)?.into())
    }

    fn large_collection(&mut self, ty: &'a Type, apart: Apart) -> Option<Rc<[Value<'a>]>> {
        let element = ty.parts.first()?;
        let elements = match apart.like {
            None => self.elements_in_parts(element, apart.added)?,
            Some(at) if ty.form == Form::List => return self.seen.get(at as usize).cloned(),
            Some(at) => self.changed_map(&self.seen.get(at as usize).cloned()?, element, apart)?,
        };
        self.seen.push(elements.into());
        self.seen.last().cloned()
    }

    /// The entries of a map that is stored as its differences from an earlier map, in any order.
    fn changed_map(
        &mut self,
        earlier: &[Value<'a>],
        entry: &'a Type,
        apart: Apart,
    ) -> Option<Vec<Value<'a>>> {
        let removed = self.elements_in_parts(entry.parts.first()?, apart.removed)?;
        let mut entries = self.elements_in_parts(entry, apart.added)?;

        let bytes = |key: &Value<'_>| bytes_of(self.schema, key);
        let keys = removed.iter().chain(entries.iter().filter_map(|entry| entry.parts().first()));
        let replaced: BTreeSet<Vec<u8>> = keys.map(bytes).collect::<Option<_>>()?;
        for entry in earlier {
            if !replaced.contains(&bytes(entry.parts().first()?)?) {
                entries.push(entry.clone());
            }
        }
        Some(entries)
    }

    fn elements_in_parts(&mut self, ty: &'a Type, count: u64) -> Option<Vec<Value<'a>>> {
        // The collections inside a part are written in place.
        let mut parts = self.parts.take()?;
        let mut elements = Vec::new();
        let mut part = Vec::new();
        while (elements.len() as u64) < count {
            parts.read(&mut part).ok()?;
            elements.extend(self.elements(ty, &mut part.as_slice())?);
        }

        self.parts = Some(parts);
        Some(elements)
    }
}
