//! How many values each class may have, and how large they are. Of a value with parts, only its constructor
//! or its size counts, because the parts have classes of their own.

use super::reads::{Reads, SMALL_MAX};
use crate::reduce::flow::{Flow, Place, Places};
use crate::{Ambient, Op, Part, Rvalue, StmtKind, Value};
use std::collections::BTreeMap;

#[derive(Clone, Default, PartialEq)]
enum Spread {
    #[default]
    Empty,
    One(Value),
    /// Each int among them is a small number, or what counters have made of one.
    Small,
    Any,
}

impl Spread {
    fn of(value: &Value) -> Self {
        match value {
            Value::Int(number) if number.unsigned_abs() > SMALL_MAX => Self::Any,
            Value::Data(tag, _) => Self::One(Value::unit(*tag)),
            Value::List(_) | Value::Set(_) | Value::Map(_) => Self::One(Value::Int(value.size() as i64)),
            _ => Self::One(value.clone()),
        }
    }

    fn join(&self, other: &Self) -> Self {
        match (self, other) {
            (Self::Empty, it) | (it, Self::Empty) => it.clone(),
            (Self::Any, _) | (_, Self::Any) => Self::Any,
            _ if self == other => self.clone(),
            _ => Self::Small,
        }
    }
}

/// The spread of each class.
#[derive(Default)]
pub(super) struct Spreads {
    classes: BTreeMap<Place, Spread>,
    /// The classes whose spreads have grown, and have not been passed on yet.
    grown: Vec<Place>,
}

impl Spreads {
    pub(super) fn of(flow: &Flow<'_>, reads: &Reads) -> Self {
        let places = &flow.places;
        let mut spreads = Self::default();
        spreads.add_sources(flow, reads);

        let mut dependents: BTreeMap<Place, Vec<Place>> = BTreeMap::new();
        for (dependent, source) in &reads.dependencies {
            dependents.entry(places.class(*source)).or_default().push(*dependent);
        }
        while let Some(class) = spreads.grown.pop() {
            let spread = spreads.classes[&class].clone();
            for dependent in dependents.get(&class).into_iter().flatten() {
                spreads.add(places, *dependent, &spread);
            }
        }
        spreads
    }

    /// Whether no counter can overflow that begins with the value of a place.
    pub(super) fn is_small(&self, places: &Places, place: Place) -> bool {
        self.classes.get(&places.class(place)) != Some(&Spread::Any)
    }

    /// Whether a class may have several values.
    pub(super) fn varies(&self, class: Place) -> bool {
        matches!(self.classes.get(&class), Some(Spread::Small | Spread::Any))
    }

    fn add_sources(&mut self, flow: &Flow<'_>, reads: &Reads) {
        let places = &flow.places;
        // Among these are all values that the machine makes, and the results of other sums.
        for class in places.first_holders(reads.whole.iter().copied()).into_keys() {
            self.add(places, class, &Spread::Any);
        }
        for counter in &reads.counters {
            self.add(places, counter.result, &Spread::Small);
        }
        for (place, constant) in &flow.constants {
            self.add_constant(places, *place, constant);
        }

        for followed in &flow.statements {
            let (StmtKind::Assign(_, value), Some(place)) = (&followed.stmt.kind, followed.assigned) else {
                continue;
            };
            let spread = match value {
                Rvalue::Make(tag, _) => Spread::One(Value::unit(*tag)),
                Rvalue::List(items) => Spread::One(Value::Int(items.len() as i64)),
                Rvalue::Op(Op::Add | Op::Sub, _) => continue,
                Rvalue::Op(op, _) if op.info().result.is_variable() => continue,
                Rvalue::Op(..) | Rvalue::Is(..) | Rvalue::NodeIs(..) => Spread::Any,
                Rvalue::Read(Ambient::SelfNode | Ambient::Timers(_)) => Spread::Any,
                Rvalue::Use(_) | Rvalue::Get(..) | Rvalue::Call(..) => continue,
                Rvalue::Read(_) | Rvalue::Choose(_) => continue,
            };
            self.add(places, place, &spread);
        }
    }

    fn add_constant(&mut self, places: &Places, place: Place, value: &Value) {
        self.add(places, place, &Spread::of(value));
        let mut add_part = |part: Part, inner: &Value| {
            if let Some(place) = places.find_part(place, part) {
                self.add_constant(places, place, inner);
            }
        };

        match value {
            Value::List(items) => items.iter().for_each(|item| add_part(Part::Items, item)),
            Value::Set(items) => items.iter().for_each(|item| add_part(Part::Keys, item)),
            Value::Map(entries) => {
                for (key, item) in entries.iter() {
                    add_part(Part::Keys, key);
                    add_part(Part::Items, item);
                }
            }
            Value::Data(tag, fields) => {
                for (at, field) in (0..).zip(fields.iter()) {
                    add_part(Part::Field(*tag, at), field);
                }
            }
            Value::Bool(_) | Value::Int(_) | Value::Str(_) | Value::Node(_) | Value::Caller(_) => {}
        }
    }

    fn add(&mut self, places: &Places, place: Place, spread: &Spread) {
        let class = places.class(place);
        let known = self.classes.entry(class).or_default();
        let joined = known.join(spread);
        if joined != *known {
            *known = joined;
            self.grown.push(class);
        }
    }
}
