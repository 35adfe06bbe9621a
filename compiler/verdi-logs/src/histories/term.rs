//! Converts terms of a log to values of the machine's types.

use super::edn::Term;
use verdi_core::{Ctor, DataStyle, Program, Ty, TyId, Value};
use verdi_diagnostics::render::clip;

/// The most characters of a term that a message shows.
const SHOWN_MAX: usize = 60;

/// Up to this size, every whole number has a double of its own.
const EXACT: u64 = 1 << 53;

impl Term {
    /// The number, if it is a whole one. Tools that store numbers as doubles write `1.0` for `1`.
    pub(super) fn whole(&self) -> Option<i64> {
        match self {
            Self::Int(n) => Some(*n),
            Self::Number(text) => {
                let (whole, _) = text
                    .split_once('.')
                    .filter(|(_, fraction)| fraction.bytes().all(|digit| digit == b'0'))?;
                whole.parse().ok().filter(|n: &i64| n.unsigned_abs() < EXACT)
            }
            _ => None,
        }
    }

    /// The term as the name of a process, a function or a key.
    pub(super) fn name(&self) -> Option<String> {
        match self {
            Self::Keyword(name) | Self::Text(name) => Some(name.clone()),
            _ => self.whole().map(|n| n.to_string()),
        }
    }

    /// The value of a field of an input or an output. Here, an int may also stand for its digits.
    ///
    /// # Errors
    /// The term does not represent a value of this type.
    pub(super) fn field(&self, program: &Program, ty: TyId) -> Result<Value, String> {
        self.value(program, ty).or_else(|wrong| match self {
            Self::Int(n) => Self::Text(n.to_string()).value(program, ty).map_err(|_| wrong),
            _ => Err(wrong),
        })
    }

    /// The value of a type that the term represents. `nil` is `None`, and any other term may also be the content of a
    /// `Some`.
    ///
    /// # Errors
    /// The term does not represent a value of this type.
    fn value(&self, program: &Program, ty: TyId) -> Result<Value, String> {
        let wrong = || format!("{} is not a value of type `{}`", self.show(), program.ty_name(ty));
        let all = |terms: &[Term], ty: TyId| -> Result<Vec<Value>, String> {
            terms.iter().map(|term| term.value(program, ty)).collect()
        };
        let distinct = |value: Value, len: usize| match &value {
            Value::Set(items) if items.len() < len => {
                Err(format!("{} has the same element twice", self.show()))
            }
            Value::Map(pairs) if pairs.len() < len => Err(format!("{} has the same key twice", self.show())),
            _ => Ok(value),
        };
        match (program.types.get(ty), self) {
            (Ty::Bool, Self::Bool(value)) => Ok(Value::Bool(*value)),
            (Ty::Int, term) => term.whole().map(Value::Int).ok_or_else(wrong),
            (Ty::Str, Self::Text(text) | Self::Keyword(text) | Self::Number(text)) => Ok(Value::text(text)),
            (Ty::List(ty), Self::List(terms)) => Ok(Value::list(all(terms, *ty)?)),
            (Ty::Set(ty), Self::List(terms) | Self::Set(terms)) => {
                distinct(Value::set(all(terms, *ty)?), terms.len())
            }
            (Ty::Map(key, ty), Self::Map(pairs)) => {
                let values = pairs.iter().map(|(k, v)| Ok((k.value(program, *key)?, v.value(program, *ty)?)));
                distinct(Value::map(values.collect::<Result<_, String>>()?), pairs.len())
            }
            (Ty::Data(id), term) => {
                let data = program.types.data(*id);
                let tag = |name: &str| data.ctors.iter().position(|ctor| ctor.name == name);
                match (tag("None"), tag("Some"), term) {
                    (Some(none), Some(_), Self::Nil) => Ok(Value::unit(none as u32)),
                    (Some(_), Some(some), term) if data.ctors[some].fields.len() == 1 => {
                        Ok(Value::data(some as u32, vec![term.value(program, data.ctors[some].fields[0].1)?]))
                    }
                    (_, _, Self::Keyword(name) | Self::Text(name)) => {
                        let is_named =
                            |ctor: &Ctor| ctor.fields.is_empty() && plain(&ctor.name) == plain(name);
                        data.ctors
                            .iter()
                            .position(is_named)
                            .map(|tag| Value::unit(tag as u32))
                            .ok_or_else(wrong)
                    }
                    _ if data.style == DataStyle::Tuple || data.ctors.len() == 1 => {
                        Ok(Value::data(0, term.fields(program, &data.ctors[0]).ok_or_else(wrong)??))
                    }
                    _ => Err(wrong()),
                }
            }
            _ => Err(wrong()),
        }
    }

    /// The fields of a constructor: the entries of a map by name, or the elements of a list in order. `None` if they do
    /// not match.
    pub(super) fn fields(&self, program: &Program, ctor: &Ctor) -> Option<Result<Vec<Value>, String>> {
        let terms: Vec<&Self> = match self {
            Self::List(terms) => terms.iter().collect(),
            Self::Map(pairs) if pairs.len() == ctor.fields.len() => {
                let get = |label: &str| {
                    pairs.iter().find(|(key, _)| matches!(key, Self::Keyword(name) | Self::Text(name) if plain(name) == plain(label)))
                };
                ctor.fields
                    .iter()
                    .map(|(label, _)| get(label).map(|(_, term)| term))
                    .collect::<Option<_>>()?
            }
            _ => return None,
        };
        let fields = terms.iter().zip(&ctor.fields).map(|(term, (_, ty))| term.value(program, *ty));
        (terms.len() == ctor.fields.len()).then(|| fields.collect())
    }

    /// The term as a short text.
    pub(super) fn show(&self) -> String {
        let all = |terms: &[Self]| terms.iter().take(SHOWN_MAX).map(Self::show).collect::<Vec<_>>().join(" ");
        let text = match self {
            Self::Nil => "nil".into(),
            Self::Bool(value) => value.to_string(),
            Self::Int(n) => n.to_string(),
            Self::Number(text) => text.clone(),
            Self::Text(text) => format!("{text:?}"),
            Self::Keyword(name) => format!(":{name}"),
            Self::List(terms) => format!("[{}]", all(terms)),
            Self::Set(terms) => format!("#{{{}}}", all(terms)),
            Self::Map(pairs) => {
                let pairs = pairs
                    .iter()
                    .take(SHOWN_MAX)
                    .map(|(key, value)| format!("{} {}", key.show(), value.show()));
                format!("{{{}}}", pairs.collect::<Vec<_>>().join(", "))
            }
        };
        clip(&text, SHOWN_MAX, false)
    }
}

/// A name without case, dashes and underscores.
pub(super) fn plain(name: &str) -> String {
    name.chars().filter(char::is_ascii_alphanumeric).collect::<String>().to_lowercase()
}
