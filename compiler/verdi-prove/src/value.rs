//! Symbolic values: what an expression is in any of the worlds that are considered at once.

use crate::arithmetic::Linear;
use crate::bit::Bit;
use crate::circuit::Circuit;
use smallvec::{SmallVec, smallvec};
use smol_str::SmolStr;
use verdi_hir::hir::KindId;

/// A node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub(crate) struct Node {
    pub(crate) kind: KindId,
    /// Its position among the nodes that are considered; `None` for any of the others.
    pub(crate) at: Option<u32>,
}

/// A value that is the same in all worlds, but for the numbers in it.
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub(crate) enum Key {
    Bool(bool),
    Int(Linear),
    Text(SmolStr),
    Node(Node),
    /// A constructor with its fields; tuples have only one.
    Data(u32, Vec<Self>),
}

/// One of several things: exactly one condition holds. In most values there is only one.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct OneOf<T>(pub(crate) SmallVec<[(T, Bit); 1]>);

/// A value.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Value {
    Bool(Bit),
    Int(OneOf<Linear>),
    Text(OneOf<SmolStr>),
    Node(OneOf<Node>),
    /// Constructors with their fields.
    Data(OneOf<(u32, Vec<Self>)>),
    Set(Set),
    Map(Map),
    List(Box<List>),
}

/// The elements that are not considered one by one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Rest {
    /// There are none.
    Empty,
    /// A set that is not known; equal numbers mean equal sets.
    Some(u32),
}

/// A set: for each element that is considered whether it is there.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Set {
    pub(crate) elements: std::rc::Rc<Vec<Key>>,
    pub(crate) has: Vec<Bit>,
    pub(crate) rest: OneOf<Rest>,
}

/// A map: for each key that is considered whether it is there, and its value if it can be.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Map {
    pub(crate) keys: std::rc::Rc<Vec<Key>>,
    pub(crate) entries: Vec<(Bit, Option<Value>)>,
    pub(crate) rest: OneOf<Rest>,
}

/// A list: its first elements, and which others may follow.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct List {
    /// The first elements. An element is there only if those before it are.
    pub(crate) first: Vec<(Bit, Option<Value>)>,
    /// Whether more follow.
    pub(crate) more: Bit,
    /// The elements that are considered, and whether each may be among those that follow.
    pub(crate) elements: std::rc::Rc<Vec<Key>>,
    pub(crate) later: Vec<Bit>,
    /// The values of those that follow and are not considered.
    pub(crate) rest: OneOf<Rest>,
    /// What follows the first elements, in order: equal numbers mean equal elements.
    pub(crate) tail: OneOf<u32>,
    /// `None` if no handler or property asks for it.
    pub(crate) positions: Option<Positions>,
}

/// How long a list is, and what it has at some positions.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Positions {
    pub(crate) length: OneOf<Linear>,
    /// For each int that is considered the element there. It is nonsense where the list is too short.
    pub(crate) at: Vec<Option<Value>>,
}

impl List {
    /// What follows the first elements if nothing does.
    pub(crate) const NO_TAIL: u32 = 0;
}

impl<T: PartialEq + Clone> OneOf<T> {
    /// No alternative yet.
    pub(crate) fn nothing() -> Self {
        Self(SmallVec::new())
    }

    pub(crate) fn only(value: T) -> Self {
        Self(SmallVec::from_buf([(value, Bit::TRUE)]))
    }

    /// The value, if there is only one.
    pub(crate) fn single(&self) -> Option<&T> {
        match self.0.as_slice() {
            [(value, _)] => Some(value),
            _ => None,
        }
    }

    /// Whether it is a certain value.
    pub(crate) fn is(&self, value: &T) -> Bit {
        self.0.iter().find(|(it, _)| it == value).map_or(Bit::FALSE, |(_, when)| *when)
    }

    /// Adds an alternative; equal ones are joined.
    pub(crate) fn add(&mut self, circuit: &mut Circuit<'_>, value: T, when: Bit) {
        if when == Bit::FALSE {
            return;
        }
        match self.0.iter_mut().find(|(it, _)| *it == value) {
            Some((_, known)) => *known = circuit.or(*known, when),
            None => self.0.push((value, when)),
        }
    }

    pub(crate) fn select(circuit: &mut Circuit<'_>, condition: Bit, yes: &Self, no: &Self) -> Self {
        let mut result = Self::nothing();
        for (choice, condition) in [(yes, condition), (no, !condition)] {
            for (value, when) in &choice.0 {
                let when = circuit.and(*when, condition);
                result.add(circuit, value.clone(), when);
            }
        }
        result
    }
}

impl Value {
    /// What it can be, if it is an int or a node, and when.
    pub(crate) fn alternatives(&self) -> Vec<(Self, Bit)> {
        match self {
            Self::Int(ints) => {
                ints.0.iter().map(|(int, when)| (Self::Int(OneOf::only(int.clone())), *when)).collect()
            }
            Self::Node(nodes) => nodes.0.iter().map(|(node, when)| (Self::node(*node), *when)).collect(),
            _ => vec![(self.clone(), Bit::TRUE)],
        }
    }

    /// Whether equal values are always the same. Of nodes that are not considered, too little is known.
    pub(crate) fn is_precise(&self) -> bool {
        let are_precise = |entries: &[(Bit, Option<Self>)]| {
            entries.iter().filter_map(|(_, value)| value.as_ref()).all(Self::is_precise)
        };
        match self {
            Self::Bool(_) | Self::Int(_) | Self::Set(_) => true,
            Self::Node(choice) => {
                !choice.0.iter().any(|(node, when)| node.at.is_none() && *when == Bit::TRUE)
            }
            Self::Data(OneOf(choice)) => {
                choice.iter().all(|((_, fields), _)| fields.iter().all(Self::is_precise))
            }
            Self::Map(map) => are_precise(&map.entries),
            Self::List(list) => are_precise(&list.first),
            Self::Text(_) => false,
        }
    }

    pub(crate) fn int(value: i64) -> Self {
        Self::Int(OneOf::only(Linear::constant(value)))
    }

    pub(crate) fn node(node: Node) -> Self {
        Self::Node(OneOf::only(node))
    }

    pub(crate) fn data(tag: u32, fields: Vec<Self>) -> Self {
        Self::Data(OneOf::only((tag, fields)))
    }

    pub(crate) fn list(list: List) -> Self {
        Self::List(Box::new(list))
    }

    pub(crate) fn none() -> Self {
        Self::data(0, Vec::new())
    }

    pub(crate) fn some(value: Self) -> Self {
        Self::data(1, vec![value])
    }

    /// `None` where the condition does not hold.
    pub(crate) fn option(condition: Bit, value: Option<Self>) -> Self {
        match (condition, value) {
            (Bit::FALSE, _) | (_, None) => Self::none(),
            (Bit::TRUE, Some(value)) => Self::some(value),
            (condition, Some(value)) => {
                Self::Data(OneOf(smallvec![((0, Vec::new()), !condition), ((1, vec![value]), condition)]))
            }
        }
    }

    pub(crate) fn as_bool(&self) -> Bit {
        match self {
            Self::Bool(bit) => *bit,
            other => unreachable!("a typed program has a `bool` here, not {other:?}"),
        }
    }

    /// `if condition { yes } else { no }`.
    pub(crate) fn select(circuit: &mut Circuit<'_>, condition: Bit, yes: &Self, no: &Self) -> Self {
        match condition.known() {
            Some(true) => return yes.clone(),
            Some(false) => return no.clone(),
            None if yes == no => return yes.clone(),
            None => {}
        }
        match (yes, no) {
            (Self::Bool(yes), Self::Bool(no)) => Self::Bool(circuit.select(condition, *yes, *no)),
            (Self::Int(yes), Self::Int(no)) => Self::Int(OneOf::select(circuit, condition, yes, no)),
            (Self::Text(yes), Self::Text(no)) => Self::Text(OneOf::select(circuit, condition, yes, no)),
            (Self::Node(yes), Self::Node(no)) => Self::Node(OneOf::select(circuit, condition, yes, no)),
            (Self::Data(yes), Self::Data(no)) => Self::Data(select_data(circuit, condition, yes, no)),
            (Self::Set(yes), Self::Set(no)) => Self::Set(Set {
                elements: yes.elements.clone(),
                has: select_bits(circuit, condition, &yes.has, &no.has),
                rest: OneOf::select(circuit, condition, &yes.rest, &no.rest),
            }),
            (Self::Map(yes), Self::Map(no)) => Self::Map(Map {
                keys: yes.keys.clone(),
                entries: select_entries(circuit, condition, &yes.entries, &no.entries),
                rest: OneOf::select(circuit, condition, &yes.rest, &no.rest),
            }),
            (Self::List(yes), Self::List(no)) => Self::list(List {
                first: select_entries(circuit, condition, &yes.first, &no.first),
                more: circuit.select(condition, yes.more, no.more),
                elements: yes.elements.clone(),
                later: select_bits(circuit, condition, &yes.later, &no.later),
                rest: OneOf::select(circuit, condition, &yes.rest, &no.rest),
                tail: OneOf::select(circuit, condition, &yes.tail, &no.tail),
                positions: yes.positions.as_ref().zip(no.positions.as_ref()).map(|(yes, no)| Positions {
                    length: OneOf::select(circuit, condition, &yes.length, &no.length),
                    at: yes.at.iter().zip(&no.at).map(|it| select_some(circuit, condition, it)).collect(),
                }),
            }),
            (yes, no) => unreachable!("branches have the same type: {yes:?} and {no:?}"),
        }
    }

    /// The same value where other truth values and ints take the place of its own.
    pub(crate) fn map(&self, bit: &dyn Fn(Bit) -> Bit, int: &dyn Fn(&Linear) -> Linear) -> Self {
        let bits = |bits: &[Bit]| bits.iter().map(|it| bit(*it)).collect();
        let entries = |entries: &[(Bit, Option<Self>)]| {
            let entry = |(has, value): &(Bit, Option<Self>)| {
                let has = bit(*has);
                (has, value.as_ref().filter(|_| has != Bit::FALSE).map(|it| it.map(bit, int)))
            };
            entries.iter().map(entry).collect()
        };
        match self {
            Self::Bool(it) => Self::Bool(bit(*it)),
            Self::Int(choice) => Self::Int(map_ints(choice, bit, int)),
            Self::Text(choice) => Self::Text(choice.map(bit)),
            Self::Node(choice) => Self::Node(choice.map(bit)),
            Self::Data(choice) => {
                let OneOf(choice) = choice.map(bit);
                let fields = |fields: Vec<Self>| fields.iter().map(|it| it.map(bit, int)).collect();
                Self::Data(OneOf(
                    choice.into_iter().map(|((tag, it), when)| ((tag, fields(it)), when)).collect(),
                ))
            }
            Self::Set(set) => Self::Set(Set {
                elements: set.elements.clone(),
                has: bits(&set.has),
                rest: set.rest.map(bit),
            }),
            Self::Map(map) => Self::Map(Map {
                keys: map.keys.clone(),
                entries: entries(&map.entries),
                rest: map.rest.map(bit),
            }),
            Self::List(list) => Self::list(List {
                first: entries(&list.first),
                more: bit(list.more),
                elements: list.elements.clone(),
                later: bits(&list.later),
                rest: list.rest.map(bit),
                tail: list.tail.map(bit),
                positions: list.positions.as_ref().map(|Positions { length, at }| Positions {
                    length: map_ints(length, bit, int),
                    at: at.iter().map(|it| it.as_ref().map(|it| it.map(bit, int))).collect(),
                }),
            }),
        }
    }
}

impl<T: Clone> OneOf<T> {
    /// See [`Value::map`]. If no alternative holds, the value is nonsense, and any will do.
    fn map(&self, bit: &dyn Fn(Bit) -> Bit) -> Self {
        let mut possible = SmallVec::new();
        for (value, when) in &self.0 {
            match bit(*when) {
                Bit::TRUE => return Self(smallvec![(value.clone(), Bit::TRUE)]),
                Bit::FALSE => {}
                when => possible.push((value.clone(), when)),
            }
        }
        if possible.is_empty() {
            possible.extend(self.0.first().map(|(value, _)| (value.clone(), Bit::TRUE)));
        }
        Self(possible)
    }
}

impl Key {
    pub(crate) fn value(&self) -> Value {
        match self {
            Self::Bool(value) => Value::Bool(Bit::constant(*value)),
            Self::Int(value) => Value::Int(OneOf::only(value.clone())),
            Self::Text(text) => Value::Text(OneOf::only(text.clone())),
            Self::Node(node) => Value::node(*node),
            Self::Data(tag, fields) => Value::data(*tag, fields.iter().map(Self::value).collect()),
        }
    }

    /// See [`Value::map`].
    pub(crate) fn map(&self, int: &dyn Fn(&Linear) -> Linear) -> Self {
        match self {
            Self::Int(value) => Self::Int(int(value)),
            Self::Data(tag, fields) => Self::Data(*tag, fields.iter().map(|field| field.map(int)).collect()),
            other => other.clone(),
        }
    }

    /// Calls a function for every node in it.
    pub(crate) fn nodes(&self, found: &mut impl FnMut(Node)) {
        match self {
            Self::Node(node) => found(*node),
            Self::Data(_, fields) => fields.iter().for_each(|field| field.nodes(found)),
            Self::Bool(_) | Self::Int(_) | Self::Text(_) => {}
        }
    }
}

fn map_ints(
    choice: &OneOf<Linear>,
    bit: &dyn Fn(Bit) -> Bit,
    int: &dyn Fn(&Linear) -> Linear,
) -> OneOf<Linear> {
    let OneOf(choice) = choice.map(bit);
    OneOf(choice.into_iter().map(|(it, when)| (int(&it), when)).collect())
}

fn select_bits(circuit: &mut Circuit<'_>, condition: Bit, yes: &[Bit], no: &[Bit]) -> Vec<Bit> {
    yes.iter().zip(no).map(|(yes, no)| circuit.select(condition, *yes, *no)).collect()
}

fn select_entries(
    circuit: &mut Circuit<'_>,
    condition: Bit,
    yes: &[(Bit, Option<Value>)],
    no: &[(Bit, Option<Value>)],
) -> Vec<(Bit, Option<Value>)> {
    let pairs = yes.iter().zip(no);
    pairs
        .map(|((yes_has, yes), (no_has, no))| {
            let value = select_some(circuit, condition, (yes, no));
            (circuit.select(condition, *yes_has, *no_has), value)
        })
        .collect()
}

/// The value of the branch that is taken. One that has none is not taken where a value is needed.
fn select_some(
    circuit: &mut Circuit<'_>,
    condition: Bit,
    (yes, no): (&Option<Value>, &Option<Value>),
) -> Option<Value> {
    match (yes, no) {
        (Some(yes), Some(no)) => Some(Value::select(circuit, condition, yes, no)),
        (value, None) | (None, value) => value.clone(),
    }
}

type Constructors = OneOf<(u32, Vec<Value>)>;

/// Joins the fields of equal constructors, so that each stands once.
fn select_data(
    circuit: &mut Circuit<'_>,
    condition: Bit,
    yes: &Constructors,
    no: &Constructors,
) -> Constructors {
    let OneOf(mut result) = Constructors::nothing();
    for ((tag, fields), when) in &yes.0 {
        let when = circuit.and(*when, condition);
        if when != Bit::FALSE {
            result.push(((*tag, fields.clone()), when));
        }
    }
    for ((tag, fields), when) in &no.0 {
        let when = circuit.and(*when, !condition);
        if when == Bit::FALSE {
            continue;
        }
        match result.iter_mut().find(|((it, _), _)| it == tag) {
            None => result.push(((*tag, fields.clone()), when)),
            Some(((_, known), known_when)) => {
                for (known, field) in known.iter_mut().zip(fields) {
                    *known = Value::select(circuit, condition, known, field);
                }
                *known_when = circuit.or(*known_when, when);
            }
        }
    }
    OneOf(result)
}
