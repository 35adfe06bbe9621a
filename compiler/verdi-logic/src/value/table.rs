//! Sets and maps.

use super::{Part, Type, Value, contains};
use crate::logic::{Family, Sort, Substitution, Term, all, exists, forall};
use std::collections::BTreeSet;
use std::rc::Rc;

/// For each shape of its keys: whether it has a key, and its value.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Table {
    pub(crate) key: Type,
    entries: Vec<Entry>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct Entry {
    shape: Shape,
    has: Term,
    value: Value,
}

/// A pattern. Each value of a type matches one of its shapes, for one combination of values of the variables.
#[derive(Clone, Debug, PartialEq, Eq)]
enum Shape {
    Bool(bool),
    Variable(Term),
    Data(u32, Vec<Shape>),
    /// A collection. The variable is of a sort that has a value for each collection of the type.
    Collection(Term, Type),
}

impl Shape {
    /// The shapes of a type, with fresh variables. Several shapes may have the same one.
    fn all(ty: &Type) -> Vec<Self> {
        match ty {
            Type::Atom(Sort::Bool) => vec![Self::Bool(false), Self::Bool(true)],
            Type::Atom(sort) => vec![Self::Variable(Term::variable(*sort))],
            Type::List(_) | Type::Table(..) => {
                vec![Self::Collection(Term::variable(Sort::named(&format!("{ty:?}"))), ty.clone())]
            }
            Type::Data(constructors) => {
                let mut shapes = Vec::new();
                for (tag, fields) in constructors {
                    let mut rows: Vec<Vec<Self>> = vec![Vec::new()];
                    for field in fields.iter().map(Self::all) {
                        let longer = |row: &Vec<Self>| {
                            field
                                .iter()
                                .map(|it| [&row[..], std::slice::from_ref(it)].concat())
                                .collect::<Vec<_>>()
                        };
                        rows = rows.iter().flat_map(longer).collect();
                    }
                    shapes.extend(rows.into_iter().map(|row| Self::Data(*tag, row)));
                }
                shapes
            }
        }
    }

    fn variables(&self) -> Vec<Term> {
        match self {
            Self::Bool(_) => Vec::new(),
            Self::Variable(variable) | Self::Collection(variable, _) => vec![*variable],
            Self::Data(_, fields) => fields.iter().flat_map(Self::variables).collect(),
        }
    }

    fn value(&self) -> Value {
        match self {
            Self::Bool(value) => Term::bool(*value).into(),
            Self::Variable(variable) => (*variable).into(),
            Self::Data(tag, fields) => Value::data(*tag, fields.iter().map(Self::value).collect()),
            Self::Collection(code, ty) => decoded(ty, *code),
        }
    }

    /// Whether a key matches. Adds the values of the variables, unless it cannot.
    fn matches(&self, key: &Value, pairs: &mut Substitution) -> Term {
        match self {
            Self::Bool(value) => key.term().equals(Term::bool(*value)),
            Self::Variable(variable) => {
                if key.term() != *variable {
                    pairs.push((*variable, key.term()));
                }
                Term::TRUE
            }
            Self::Data(tag, fields) => key.case(*tag).map_or(Term::FALSE, |case| {
                case.when & all(fields.iter().zip(&case.fields).map(|(shape, key)| shape.matches(key, pairs)))
            }),
            Self::Collection(variable, ty) => {
                let free: Vec<Term> = key.free_variables().into_iter().collect();
                let (code, family) = Type::Atom(variable.sort()).unknown("code", &free);
                let (any, is_code) = (Term::variable(variable.sort()), |code| decoded(ty, code).equals(key));
                let is_of_type =
                    if ty.join(&key.ty()) == *ty { Term::TRUE } else { exists(&[any], is_code(any)) };
                family.add_fact(is_of_type.implies(is_code(code.term())));
                pairs.push((*variable, code.term()));
                is_of_type
            }
        }
    }
}

/// The collection that a code stands for. No other code does.
fn decoded(ty: &Type, code: Term) -> Value {
    let [one, other] = [(); 2].map(|()| Term::variable(code.sort()));
    let (family, is_new) = Family::named(&format!("collection {ty:?}"), &[one]);
    let of = |code: Term| ty.arbitrary(family, "", &[code]);
    if is_new {
        family.add_fact(forall(&[other], of(one).equals(&of(other)).implies(one.equals(other))));
    }
    of(code)
}

/// `if is_key { new } else { old }`, where `old` is `replaced` at the key. The fields of a record that stay are left as they are.
fn changed(is_key: Term, new: &Value, replaced: &Value, old: &Value) -> Value {
    match [new, replaced, old] {
        _ if new == replaced => old.clone(),
        [Value::Data(a), Value::Data(b), Value::Data(c)]
            if [a, b, c].iter().all(|it| it.len() == 1 && it[0].tag == a[0].tag) =>
        {
            let field = |at: usize| changed(is_key, &new.field(at), &replaced.field(at), &old.field(at));
            Value::data(a[0].tag, (0..a[0].fields.len()).map(field).collect())
        }
        _ => Value::select(is_key, new, old),
    }
}

impl From<Table> for Value {
    fn from(table: Table) -> Self {
        Self::Table(Rc::new(table))
    }
}

impl Table {
    /// `entry` says whether it has a key of the type, which is true of finitely many, and gives its value. It also gets the variables of the key.
    pub(crate) fn new(key: &Type, mut entry: impl FnMut(&Value, &[Term]) -> (Term, Value)) -> Self {
        let entry = |shape: Shape| {
            let (has, value) = entry(&shape.value(), &shape.variables());
            Entry { shape, has, value }
        };
        Self { key: key.clone(), entries: Shape::all(key).into_iter().map(entry).collect() }
    }

    pub(crate) fn set(key: &Type, mut has: impl FnMut(&Value) -> Term) -> Self {
        Self::new(key, |key, _| (has(key), Value::unit()))
    }

    /// The set of some elements of a type.
    pub(crate) fn set_of(ty: &Type, parts: &[Part]) -> Self {
        Self::set(&parts.iter().fold(ty.clone(), |ty, part| ty.join(&part.element.ty())), |key| {
            contains(parts, key)
        })
    }

    pub(crate) fn empty(key: &Type, value: &Type) -> Self {
        Self::new(key, |_, _| (Term::FALSE, value.filler()))
    }

    pub(super) fn arbitrary(key: &Type, value: &Type, family: Family, name: &str, args: &[Term]) -> Self {
        let mut shape = 0;
        Self::new(key, |_, variables| {
            shape += 1;
            let args = [args, variables].concat();
            let has = family.apply(&format!("{name}.has{shape}"), &args, Sort::Bool);
            (has, value.arbitrary(family, &format!("{name}.get{shape}"), &args))
        })
    }

    /// Whether it has a key, and its value.
    pub(crate) fn entry(&self, key: &Value) -> (Term, Value) {
        let mut found: Option<(Term, Value)> = None;
        for entry in &self.entries {
            let mut pairs = Substitution::new();
            let matches = entry.shape.matches(key, &mut pairs);
            if matches != Term::FALSE {
                let (has, value) = (matches & entry.has.replace(&pairs), entry.value.replace(&pairs));
                found = Some(match found {
                    Some((others, other)) => (has | others, Value::select(matches, &value, &other)),
                    None => (has, value),
                });
            }
        }
        found.unwrap_or_else(|| (Term::FALSE, self.value_type().filler()))
    }

    pub(crate) fn has(&self, key: &Value) -> Term {
        self.entry(key).0
    }

    /// Its entries, as what a function makes of a key and its value.
    pub(crate) fn parts(&self, element: impl Fn(Value, &Value) -> Value) -> Vec<Part> {
        let entries = self.entries.iter().filter(|entry| entry.has != Term::FALSE);
        let part = |Entry { shape, has, value }: &Entry| Part {
            variables: shape.variables(),
            guard: *has,
            element: element(shape.value(), value),
        };
        entries.map(part).collect()
    }

    pub(crate) fn keys(&self) -> Vec<Part> {
        self.parts(|key, _| key)
    }

    /// The same with another value for a key, or without it.
    pub(crate) fn with(&self, key: &Value, value: Option<&Value>) -> Self {
        // Only a table of the key's type has a value at the key, which `changed` relies on.
        let table = self.widened(&key.ty());
        let replaced = table.entry(key).1;
        table.revised(|other, has, old| {
            let is_key = other.equals(key);
            match value {
                Some(value) => (is_key | has, changed(is_key, value, &replaced, old)),
                None => (!is_key & has, old.clone()),
            }
        })
    }

    pub(super) fn select(condition: Term, yes: &Self, no: &Self) -> Self {
        yes.widened(&no.key).revised(|key, has, value| {
            let (has_else, value_else) = no.entry(key);
            (condition.select(has, has_else), Value::select(condition, value, &value_else))
        })
    }

    /// This table, with a type of keys that includes another.
    fn widened(&self, key: &Type) -> Self {
        let ty = self.key.join(key);
        if ty == self.key { self.clone() } else { Self::new(&ty, |other, _| self.entry(other)) }
    }

    /// A later version of this table. It keeps the variables, and so shares its terms with this one.
    fn revised(&self, entry: impl Fn(&Value, Term, &Value) -> (Term, Value)) -> Self {
        let revise = |old: &Entry| {
            let (has, value) = entry(&old.shape.value(), old.has, &old.value);
            Entry { shape: old.shape.clone(), has, value }
        };
        Self { key: self.key.clone(), entries: self.entries.iter().map(revise).collect() }
    }

    pub(super) fn equals(&self, other: &Self) -> Term {
        all(Shape::all(&self.key.join(&other.key)).iter().map(|shape| {
            let (own, other) = (self.entry(&shape.value()), other.entry(&shape.value()));
            forall(&shape.variables(), own.0.equals(other.0) & own.0.implies(own.1.equals(&other.1)))
        }))
    }

    pub(super) fn replace(&self, pairs: &[(Term, Term)]) -> Self {
        let entry = |it: &Entry| Entry {
            shape: it.shape.clone(),
            has: it.has.replace(pairs),
            value: it.value.replace(pairs),
        };
        Self { key: self.key.clone(), entries: self.entries.iter().map(entry).collect() }
    }

    pub(super) fn free_variables(&self) -> BTreeSet<Term> {
        let of_entry = |entry: &Entry| {
            let mut free = Value::tuple([entry.has.into(), entry.value.clone()]).free_variables();
            free.retain(|it| !entry.shape.variables().contains(it));
            free
        };
        self.entries.iter().flat_map(of_entry).collect()
    }

    pub(crate) fn value_type(&self) -> Type {
        self.entries
            .iter()
            .map(|entry| entry.value.ty())
            .reduce(|all, ty| all.join(&ty))
            .unwrap_or_else(Type::unit)
    }
}
