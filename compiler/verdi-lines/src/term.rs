//! Values of the model with their names, and how programs spell them.

mod elements;
mod read;

pub use read::Reader;

use elements::elements;
use smol_str::SmolStr;
use std::fmt::{self, Display, Formatter};
use verdi_core::{Micros, Program, Ty, TyId, Value, is_hidden, show};
use verdi_hir::known::services::{TRANSACTION, TRANSACTION_FIELDS};

/// A value that needs no program to be compared or shown. It has nothing that the compiler has added.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Term {
    /// A `bool`.
    Bool(bool),
    /// An `int`.
    Int(i64),
    /// A `string`.
    Str(String),
    /// A node, a caller, or the seconds of a duration.
    Word(String),
    /// A list.
    List(Vec<Term>),
    /// A set.
    Set(Vec<Term>),
    /// A map.
    Map(Vec<(Term, Term)>),
    /// A constructor or a tuple.
    Data(Data),
}

/// A constructor with its fields. The name of a tuple is empty.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Data {
    /// The position of the constructor in its type.
    pub tag: u32,
    /// The name of the constructor.
    pub name: SmolStr,
    /// The values of its fields.
    pub fields: Vec<Term>,
    /// Whether its type has no other constructor.
    is_record: bool,
    /// Whether it is a `Transaction` of the library, which stands for a connection.
    is_handle: bool,
}

/// A cell of a result. `None` is `NULL` or `nil`.
pub type Cell = Option<String>;

impl Term {
    /// A value of a program.
    pub fn of(program: &Program, ty: TyId, value: &Value) -> Self {
        let all =
            |ty: &TyId, items: &[Value]| items.iter().map(|item| Self::of(program, *ty, item)).collect();
        match (program.types.get(ty), value) {
            _ if program.types.is_time(ty) => Self::Word((Micros::of(value).us as f64 / 1e6).to_string()),
            (_, Value::Bool(it)) => Self::Bool(*it),
            (_, Value::Int(it)) => Self::Int(*it),
            (_, Value::Str(it)) => Self::Str(it.to_string()),
            (Ty::List(ty), Value::List(items)) => Self::List(all(ty, items)),
            (Ty::Set(ty), Value::Set(items)) => Self::Set(all(ty, items)),
            (Ty::Map(key, ty), Value::Map(entries)) => Self::Map(
                entries
                    .iter()
                    .map(|(k, v)| (Self::of(program, *key, k), Self::of(program, *ty, v)))
                    .collect(),
            ),
            (Ty::Data(id), Value::Data(tag, values)) => {
                let ctors = &program.types.data(*id).ctors;
                let ctor = &ctors[*tag as usize];
                let declared =
                    ctor.fields.iter().zip(values.iter()).filter(|((label, _), _)| !is_hidden(label));
                let fields = declared.map(|((_, ty), value)| Self::of(program, *ty, value)).collect();
                Self::Data(Data {
                    tag: *tag,
                    name: ctor.shown_name().into(),
                    fields,
                    is_record: ctors.len() == 1,
                    is_handle: ctor.name == TRANSACTION
                        && ctor.fields.iter().map(|(label, _)| label).eq(&TRANSACTION_FIELDS),
                })
            }
            _ => Self::Word(show(program, ty, value)),
        }
    }

    /// `()`.
    pub fn unit() -> Self {
        Self::Data(Data {
            tag: 0,
            name: SmolStr::default(),
            fields: Vec::new(),
            is_record: true,
            is_handle: false,
        })
    }

    /// The name of its constructor; empty if it has none.
    pub fn name(&self) -> &str {
        if let Self::Data(data) = self { &data.name } else { "" }
    }

    /// The fields of its constructor.
    pub fn fields(&self) -> &[Self] {
        if let Self::Data(data) = self { &data.fields } else { &[] }
    }

    /// The value without `Some` around it; `None` for `None`.
    pub fn present(&self) -> Option<&Self> {
        match (self.name(), self.fields()) {
            ("None", []) => None,
            ("Some", [inner]) => inner.present(),
            _ => Some(self),
        }
    }

    /// The handles of transactions that it is or contains.
    pub fn transactions(&self) -> Vec<&Self> {
        if matches!(self, Self::Data(data) if data.is_handle) {
            vec![self]
        } else {
            self.fields().iter().flat_map(Self::transactions).collect()
        }
    }

    /// The value as a program gets it, without quotes.
    pub fn text(&self) -> String {
        match self.present() {
            None => "null".to_owned(),
            Some(Self::Str(text)) => text.clone(),
            Some(term) => term.to_string(),
        }
    }

    /// Whether a program that writes this text means this value.
    pub fn is_spelled(&self, text: &str) -> bool {
        let is_among = |words: &[&str]| words.iter().any(|word| word.eq_ignore_ascii_case(text));
        let Some(term) = self.present() else { return is_among(&["null", "nil", "none"]) };
        match term {
            Self::List(_) | Self::Set(_) if term.to_string() == text => true,
            Self::Bool(true) => is_among(&["true", "t", "1"]),
            Self::Bool(false) => is_among(&["false", "f", "0"]),
            // PostgreSQL writes a million as `1e+06` if its type is `real`.
            Self::Int(number) if text.contains("e+") => {
                text.parse::<f64>().is_ok_and(|float| float.to_string() == number.to_string())
            }
            Self::Int(number) => {
                let (whole, fraction) = text.split_once('.').unwrap_or((text, ""));
                whole.parse() == Ok(*number) && fraction.chars().all(|digit| digit == '0')
            }
            Self::Str(own) | Self::Word(own) => own == text,
            Self::List(items) | Self::Set(items) => {
                elements(text).is_some_and(|cells| cells.len() == items.len() && term.has_rows(&cells))
            }
            Self::Data(data) if data.fields.is_empty() => {
                is_name_spelled(&data.name, text) || term.to_string() == text
            }
            Self::Map(_) | Self::Data(_) => term.to_string() == text,
        }
    }

    /// Like [`Self::is_spelled`], for the text of a string. That is never the absence of a value.
    pub fn is_quoted_as(&self, text: &str) -> bool {
        self.present().is_some_and(|term| term.is_spelled(text))
    }

    /// Whether the cells of a result, row after row, are this value. A collection has a row for each element,
    /// and a tuple or record has a cell for each field.
    pub fn is_result(&self, cells: &[Cell]) -> bool {
        // JSON has no other way to say that there is no value.
        let is_meant = |text: &str| self.present().map_or(text == "null", |term| term.is_spelled(text));
        matches!(cells, [Some(text)] if is_meant(text)) || self.has_rows(cells)
    }

    /// Like [`Self::is_result`], but the text of a cell is never the absence of a value.
    pub fn has_rows(&self, cells: &[Cell]) -> bool {
        let mut rows: Vec<Vec<&Self>> = match self.present() {
            None => Vec::new(),
            Some(Self::List(items) | Self::Set(items)) => items.iter().map(Self::columns).collect(),
            Some(Self::Map(entries)) => {
                entries.iter().map(|(key, value)| [key.columns(), value.columns()].concat()).collect()
            }
            Some(term) => vec![term.columns()],
        };
        let Some(width) = rows.first().map(Vec::len) else { return matches!(cells, [] | [None]) };
        let is_cell = |term: &Self, cell: &Cell| {
            cell.as_ref().map_or(term.present().is_none(), |text| term.is_quoted_as(text))
        };
        let is_ordered = matches!(self.present(), Some(Self::List(_)));
        cells.len() == rows.len() * width
            && cells.chunks(width).all(|real| {
                let found =
                    rows.iter().position(|row| row.iter().zip(real).all(|(term, cell)| is_cell(term, cell)));
                found.filter(|at| *at == 0 || !is_ordered).map(|at| rows.remove(at)).is_some()
            })
    }

    fn columns(&self) -> Vec<&Self> {
        match self {
            Self::Data(data) if data.is_record && !data.fields.is_empty() => {
                data.fields.iter().flat_map(Self::columns).collect()
            }
            _ => vec![self],
        }
    }
}

/// Whether a text is the name of a constructor in any case, perhaps with `_` or `-` between its words.
fn is_name_spelled(name: &str, text: &str) -> bool {
    name.replace('_', "").eq_ignore_ascii_case(&text.replace(['_', '-'], ""))
}

impl Display for Term {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        let list = |items: &[Self]| items.iter().map(Self::to_string).collect::<Vec<_>>().join(", ");
        match self {
            Self::Bool(it) => write!(f, "{it}"),
            Self::Int(it) => write!(f, "{it}"),
            Self::Str(it) => write!(f, "{it:?}"),
            Self::Word(it) => f.write_str(it),
            Self::List(items) => write!(f, "[{}]", list(items)),
            Self::Set(items) => write!(f, "set[{}]", list(items)),
            Self::Map(entries) => {
                let entries: Vec<String> =
                    entries.iter().map(|(key, value)| format!("{key}: {value}")).collect();
                write!(f, "map[{}]", entries.join(", "))
            }
            Self::Data(data) if data.is_handle => f.write_str("t"),
            Self::Data(data) if data.fields.is_empty() && !data.name.is_empty() => f.write_str(&data.name),
            Self::Data(data) => write!(f, "{}({})", data.name, list(&data.fields)),
        }
    }
}

/// Whether a type is `Option<string>`.
pub fn is_optional_string(program: &Program, ty: TyId) -> bool {
    let Some((_, data)) = program.types.as_data(ty) else { return false };
    let [none, some] = data.ctors.as_slice() else { return false };
    let has_string = some.fields.iter().any(|(_, field)| matches!(program.types.get(*field), Ty::Str));
    none.name == "None" && some.name == "Some" && has_string
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Dialect, Found, Line, Pattern};
    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;
    use verdi_hir::hir::{Hole, Piece};

    /// Values of any shape, except for a string alone, which each protocol quotes in its own way.
    fn compound_terms() -> impl Strategy<Value = Term> {
        let leaves = prop_oneof![
            any::<bool>().prop_map(Term::Bool),
            any::<i64>().prop_map(Term::Int),
            r#"[a1 '",;.:()\[\]{}\\é\n]{0,6}"#.prop_map(Term::Str),
            Just(variant("None", vec![])),
            Just(variant("Half_Open", vec![])),
        ];
        let terms = leaves.prop_recursive(3, 12, 3, |inner| {
            let items = || prop::collection::vec(inner.clone(), 0..3);
            prop_oneof![
                items().prop_map(Term::List),
                items().prop_map(Term::Set),
                items().prop_map(|fields| variant("Row", fields)),
                items().prop_map(|fields| variant("", fields)),
                inner.clone().prop_map(|it| variant("Some", vec![it])),
                prop::collection::vec((inner.clone(), inner.clone()), 0..3).prop_map(Term::Map),
            ]
        });
        terms.prop_filter("not a string", |term| !matches!(term.present(), Some(Term::Str(_))))
    }

    proptest! {
        #![proptest_config(ProptestConfig {
            cases: 2000, rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..ProptestConfig::default()
        })]

        #[test]
        fn a_pattern_reads_back_each_printed_value(term in compound_terms()) {
            let text = |words: &str| Piece::Text(words.to_owned());
            let pattern = Pattern::new(&[text("... is "), Piece::Hole(Hole::Index), text(" ...")], Dialect::Plain);
            let line = Line::new(format!("it is {} now", term.text()));
            let accepts = |_: &Hole, found: Found<'_>| term.is_spelled(found.text());
            prop_assert!(pattern.captures(&line, &accepts).is_some(), "{}", line.text);
        }
    }

    #[test]
    fn a_reply_of_redis_is_a_list() {
        let list =
            Term::List(vec![Term::Str("it's, ok".into()), variant("None", vec![]), Term::Str("b".into())]);
        assert!(list.is_spelled("['it''s, ok', nil, b]"));
        assert!(Term::List(vec![Term::Str("nil".into())]).is_spelled("{nil}"));
    }

    fn variant(name: &str, fields: Vec<Term>) -> Term {
        Term::Data(Data { tag: 0, name: name.into(), fields, is_record: name.is_empty(), is_handle: false })
    }

    fn cells(texts: &[&str]) -> Vec<Cell> {
        texts.iter().map(|text| Some((*text).to_owned()).filter(|text| text != "-")).collect()
    }

    #[test]
    fn an_array_can_have_quoted_and_nested_elements() {
        let row = Term::List(vec![Term::Str("a,\"}".into()), variant("None", vec![])]);
        assert!(!row.is_spelled(r#"{"a,\"}","NULL"}"#));
        let rows = Term::List(vec![row, Term::List(vec![Term::Int(1_000_000)])]);
        assert!(rows.is_spelled(r#"{{"a,\"}",NULL},{1e+06}}"#));
        assert!(rows.is_spelled(r#"[["a,\"}", null], [1000000]]"#));
    }

    #[test]
    fn scalars_have_the_spellings_of_servers() {
        assert!(Term::Int(10).is_spelled("10.00") && !Term::Int(10).is_spelled("10.5"));
        assert!(Term::Bool(true).is_spelled("t") && !Term::Bool(true).is_spelled("f"));
        assert!(!Term::Str("a".into()).is_spelled("A"));
        assert!(variant("InProgress", vec![]).is_spelled("in_progress"));
        assert!(variant("None", vec![]).is_spelled("NULL") && !variant("None", vec![]).is_spelled("0"));
        assert!(variant("Some", vec![Term::Int(1)]).is_spelled("1"));
        assert!(Term::List(vec![Term::Int(1), Term::Int(2)]).is_spelled("{1,2}"));
    }

    #[test]
    fn only_a_list_needs_its_rows_in_order() {
        let items = vec![Term::Int(1), Term::Int(2)];
        assert!(Term::Set(items.clone()).is_result(&cells(&["2", "1"])));
        assert!(!Term::Set(items.clone()).is_result(&cells(&["1", "1"])));
        assert!(!Term::List(items.clone()).is_result(&cells(&["2", "1"])));
        assert!(!Term::List(items).is_result(&cells(&["1"])));
    }

    #[test]
    fn an_entry_has_a_cell_for_each_field() {
        let value = variant("", vec![Term::Int(5), variant("None", vec![])]);
        let map = Term::Map(vec![(Term::Str("a".into()), value)]);
        assert!(map.is_result(&cells(&["a", "5", "-"])) && !map.is_result(&cells(&["a", "5", "0"])));
        assert!(Term::Map(Vec::new()).is_result(&[]) && !Term::Int(0).is_result(&[]));
    }
}
