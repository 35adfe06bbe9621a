use crate::{CtorRole, DataStyle, Program, Ty, TyId, Value};
use std::collections::BTreeMap;
use std::fmt::{self, Display, Formatter, Write};

/// A value as it is written in programs: `Client[0]`, `[1, 2]`, `set[1]`, `map["a": 1]`, `Data(seq: 1, body: Lock)`,
/// `(1, "x")`, `Some(3)`, `caller 0`.
pub fn show(program: &Program, ty: TyId, value: &Value) -> String {
    show_short(program, Shorthand::default(), ty, value)
}

/// As [`show`], but with some parts abbreviated.
pub fn show_short(program: &Program, shorthand: Shorthand<'_>, ty: TyId, value: &Value) -> String {
    DisplayValue { program, shorthand, ty, value }.to_string()
}

/// Names that stand for values, by their types.
pub type ValueNames = BTreeMap<TyId, BTreeMap<Value, String>>;

/// The parts of values that [`show_short`] abbreviates.
#[derive(Clone, Copy, Default)]
pub struct Shorthand<'a> {
    /// The types of data whose constructor alone is shown: `Data(seq: 1, body: Transfer(..))`.
    pub folds: &'a [TyId],
    /// The values that are shown by a name: `Write(t: t1)`.
    pub names: Option<&'a ValueNames>,
}

/// A value that is displayed as [`show`] does.
#[derive(Clone, Copy)]
struct DisplayValue<'a> {
    /// The program, which has the types and the names of nodes.
    program: &'a Program,
    /// What is abbreviated.
    shorthand: Shorthand<'a>,
    /// The value's type.
    ty: TyId,
    /// The value.
    value: &'a Value,
}

impl Display for DisplayValue<'_> {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        if let Some(name) = self.shorthand.names.and_then(|names| names.get(&self.ty)?.get(self.value)) {
            return f.write_str(name);
        }
        match (self.program.types.get(self.ty), self.value) {
            (Ty::Bool, Value::Bool(b)) => write!(f, "{b}"),
            (Ty::Int, Value::Int(n)) => write!(f, "{n}"),
            (Ty::Str, Value::Str(text)) => quote(f, text),
            (Ty::Node, Value::Node(node)) => f.write_str(self.program.node_name(*node)),
            (Ty::Caller, Value::Caller(caller)) => write!(f, "caller {caller}"),
            (Ty::List(ty), Value::List(items)) => self.items(f, "[", *ty, items),
            (Ty::Set(ty), Value::Set(items)) => self.items(f, "set[", *ty, items),
            (Ty::Map(key, ty), Value::Map(entries)) if self.program.is_ticket(*key) => {
                let values: Vec<Value> = entries.iter().map(|(_, value)| value.clone()).collect();
                self.items(f, "[", *ty, &values)
            }
            (Ty::Map(key, ty), Value::Map(entries)) => self.entries(f, *key, *ty, entries),
            (Ty::Data(_), value) if self.program.types.is_time(self.ty) => crate::Micros::of(value).fmt(f),
            (Ty::Data(id), Value::Data(tag, fields)) => {
                let data = self.program.types.data(*id);
                match data.ctors.get(*tag as usize) {
                    Some(ctor) if self.shorthand.folds.contains(&self.ty) && !fields.is_empty() => {
                        write!(f, "{}(..)", ctor.shown_name())
                    }
                    Some(ctor) if ctor.fields.len() == fields.len() => self.data(f, data.style, ctor, fields),
                    _ => write!(f, "{:?}", self.value),
                }
            }
            // A value of another type, which the verifier refuses: a printer shows it all the same.
            (Ty::Bool | Ty::Int | Ty::Str | Ty::Node | Ty::Caller, value) => write!(f, "{value:?}"),
            (Ty::List(_) | Ty::Set(_) | Ty::Map(..) | Ty::Data(_), value) => write!(f, "{value:?}"),
        }
    }
}

impl<'a> DisplayValue<'a> {
    fn part(&self, ty: TyId, value: &'a Value) -> DisplayValue<'a> {
        DisplayValue { ty, value, ..*self }
    }

    fn items(&self, f: &mut Formatter<'_>, open: &str, ty: TyId, items: &'a [Value]) -> fmt::Result {
        f.write_str(open)?;
        commas(f, items, |f, item| self.part(ty, item).fmt(f))?;
        f.write_str("]")
    }

    fn entries(
        &self,
        f: &mut Formatter<'_>,
        key: TyId,
        ty: TyId,
        entries: &'a [(Value, Value)],
    ) -> fmt::Result {
        f.write_str("map[")?;
        commas(f, entries, |f, (k, v)| write!(f, "{}: {}", self.part(key, k), self.part(ty, v)))?;
        f.write_str("]")
    }

    fn data(
        &self,
        f: &mut Formatter<'_>,
        style: DataStyle,
        ctor: &crate::Ctor,
        fields: &'a [Value],
    ) -> fmt::Result {
        f.write_str(ctor.shown_name())?;
        let shown = || ctor.fields.iter().zip(fields).filter(|((label, _), _)| !crate::is_hidden(label));
        if style == DataStyle::Named && shown().next().is_none() {
            return Ok(());
        }
        if let (CtorRole::Answer(_), Some(((_, ty), value))) = (&ctor.role, shown().next()) {
            return write!(f, ": {}", self.part(*ty, value));
        }
        // The place of a wait is not a name.
        let is_place =
            matches!(ctor.role, CtorRole::Place(_) | CtorRole::PlaceInCall(_) | CtorRole::Spawn(_));
        f.write_str(if is_place { " (" } else { "(" })?;
        commas(f, shown(), |f, ((label, ty), field)| {
            if !label.is_empty() {
                write!(f, "{label}: ")?;
            }
            self.part(*ty, field).fmt(f)
        })?;
        f.write_str(")")
    }
}

/// Writes items with commas between them.
pub(crate) fn commas<T>(
    f: &mut Formatter<'_>,
    items: impl IntoIterator<Item = T>,
    mut write_item: impl FnMut(&mut Formatter<'_>, T) -> fmt::Result,
) -> fmt::Result {
    for (i, item) in items.into_iter().enumerate() {
        if i > 0 {
            f.write_str(", ")?;
        }
        write_item(f, item)?;
    }
    Ok(())
}

/// Writes a string literal of the language.
pub(crate) fn quote(f: &mut Formatter<'_>, text: &str) -> fmt::Result {
    f.write_char('"')?;
    for c in text.chars() {
        match c {
            '"' => f.write_str("\\\"")?,
            '\\' => f.write_str("\\\\")?,
            '\n' => f.write_str("\\n")?,
            '\t' => f.write_str("\\t")?,
            c if c.is_control() => write!(f, "\\u{{{:x}}}", u32::from(c))?,
            c => f.write_char(c)?,
        }
    }
    f.write_char('"')
}
