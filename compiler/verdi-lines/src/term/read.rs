//! Reads values of the model from the text of a program.

use super::elements::{Syntax, with_element};
use super::{Term, is_name_spelled};
use crate::Found;
use verdi_core::{Ctor, Program, Ty, TyId, Value};

/// The most levels of a value that is read.
const DEPTH_MAX: usize = 64;

/// Reads the values of a program.
#[derive(Clone, Copy, Debug)]
pub struct Reader<'p> {
    /// The program that has their types.
    pub program: &'p Program,
    /// What the real program calls each node.
    pub node_names: &'p [String],
}

impl Reader<'_> {
    /// The value of a type that a text spells, if there is one.
    pub fn read(self, ty: TyId, found: Found<'_>) -> Option<Value> {
        self.value(ty, found, DEPTH_MAX)
    }

    /// Whether a text stands for a value. A number also stands for a collection of that size.
    pub fn means(self, ty: TyId, value: &Value, found: Found<'_>) -> bool {
        // Without quotes, `none` may also be a string.
        if let Some(read) = self.read(ty, found).filter(|read| read == value || *read != Value::none()) {
            return read == *value;
        }

        let term = Term::of(self.program, ty, value);
        let size = match term.present() {
            Some(Term::List(items) | Term::Set(items)) => Some(items.len()),
            Some(Term::Map(entries)) => Some(entries.len()),
            _ => None,
        };
        match found {
            _ if size.is_some() && size == found.text().parse().ok() => true,
            Found::Quoted(text) => term.is_quoted_as(text),
            Found::Bare(text) => term.is_spelled(text),
        }
    }

    fn value(self, ty: TyId, found: Found<'_>, depth: usize) -> Option<Value> {
        let depth = depth.checked_sub(1)?;
        let text = found.text();
        let all = |ty: TyId, parts: Vec<&str>| -> Option<Vec<Value>> {
            parts.into_iter().map(|part| self.element(ty, part, depth)).collect()
        };

        match self.program.types.get(ty) {
            _ if self.program.types.is_time(ty) => None,
            Ty::Bool => {
                [true, false].into_iter().find(|it| Term::Bool(*it).is_spelled(text)).map(Value::Bool)
            }
            Ty::Int => {
                let whole = text.split_once('.').map_or(text, |(whole, _)| whole);
                whole.parse().ok().filter(|it| Term::Int(*it).is_spelled(text)).map(Value::Int)
            }
            Ty::Str => Some(Value::text(text)),
            Ty::Node => self.node_names.iter().position(|name| name == text).map(|at| Value::Node(at as u32)),
            Ty::List(item) => Some(Value::list(all(*item, parts_of(text, "")?)?)),
            Ty::Set(item) => Some(Value::set(all(*item, parts_of(text, "set")?)?)),
            Ty::Map(key, item) => {
                let mut entries = Vec::new();
                for entry in parts_of(text, "map")? {
                    let (name, value) = labelled(entry)?;
                    entries.push((self.element(*key, name, depth)?, self.element(*item, value, depth)?));
                }
                Some(Value::map(entries))
            }
            Ty::Data(id) => self.data(&self.program.types.data(*id).ctors, found, depth),
            Ty::Caller => None,
        }
    }

    fn element(self, ty: TyId, text: &str, depth: usize) -> Option<Value> {
        with_element(text, |found| self.value(ty, found, depth))
    }

    fn data(self, ctors: &[Ctor], found: Found<'_>, depth: usize) -> Option<Value> {
        let text = found.text();
        if let [none, some] = ctors
            && (none.name.as_str(), some.name.as_str()) == ("None", "Some")
        {
            let is_null = ["null", "nil", "none"].iter().any(|word| word.eq_ignore_ascii_case(text));
            let inner = match found {
                Found::Bare(_) if is_null => return Some(Value::none()),
                Found::Bare(_) if text.starts_with("Some(") => return self.fields(1, some, text, depth),
                _ => self.value(some.fields[0].1, found, depth)?,
            };
            return Some(Value::some(inner));
        }

        let name = &text[..text.find(['(', '[', '{']).unwrap_or(text.len())];
        let is_meant =
            |ctor: &Ctor| is_name_spelled(ctor.shown_name(), name) || ctors.len() == 1 && name.is_empty();
        let (tag, ctor) = (0..).zip(ctors).find(|(_, ctor)| is_meant(ctor))?;
        if ctor.fields.is_empty() && name == text {
            Some(Value::unit(tag))
        } else {
            self.fields(tag, ctor, text, depth)
        }
    }

    /// A constructor whose fields stand in brackets: in their order, or with their names as in JSON.
    fn fields(self, tag: u32, ctor: &Ctor, text: &str, depth: usize) -> Option<Value> {
        let brackets = &text[text.find(['(', '[', '{'])?..];
        let parts = parts_of(brackets, "")?;

        let mut values = Vec::new();
        for (at, (label, ty)) in ctor.fields.iter().enumerate() {
            let part = if brackets.starts_with('{') {
                let is_field = |name: &str| with_element(name, |found| is_name_spelled(label, found.text()));
                parts.iter().filter_map(|part| labelled(part)).find(|(name, _)| is_field(name))?.1
            } else {
                parts.get(at).filter(|_| parts.len() == ctor.fields.len())?
            };
            values.push(self.element(*ty, part, depth)?);
        }
        Some(Value::data(tag, values))
    }
}

/// The parts of a text in brackets, before which a word such as `set` may stand.
fn parts_of<'t>(text: &'t str, word: &str) -> Option<Vec<&'t str>> {
    let brackets = text.strip_prefix(word).unwrap_or(text);
    let inside = brackets.strip_prefix(['(', '[', '{'])?.strip_suffix([')', ']', '}'])?;
    Some(Syntax::ANY.split(inside, ','))
}

/// The two sides of `name: value`.
fn labelled(entry: &str) -> Option<(&str, &str)> {
    let name = *Syntax::ANY.split(entry, ':').first()?;
    let value = entry.strip_prefix(name)?.trim_start().strip_prefix(':')?;
    Some((name, value.trim()))
}
