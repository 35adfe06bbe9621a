//! Values, with a total order.

use std::collections::{BTreeMap, BTreeSet};

use smol_str::SmolStr;

use super::closures::Closure;

/// Named values: the state of a node in one layer, parameters, variables of a network.
pub(super) type Fields = BTreeMap<SmolStr, Value>;

/// A value of any type.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Value {
    Bool(bool),
    Int(i64),
    Str(SmolStr),
    Node(usize),
    Caller(usize),
    /// The layer and name of a timer.
    Timer(usize, SmolStr),
    Tuple(Vec<Value>),
    List(Vec<Value>),
    Set(BTreeSet<Value>),
    Map(BTreeMap<Value, Value>),
    Data(Box<Data>),
    Function(Box<Closure>),
    /// The fields of a node in each layer, starting with the outermost. Layers outside the state are empty.
    State(Vec<Fields>),
}

/// A constructor applied to arguments.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Data {
    pub(super) ty: ConstructorType,
    /// The position of the constructor in its type.
    pub(super) rank: usize,
    pub(super) name: SmolStr,
    pub(super) fields: Vec<(SmolStr, Value)>,
}

/// The type of a constructor. Each layer has its own types of messages, inputs and outputs.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum ConstructorType {
    Type(SmolStr),
    Message(usize),
    Input(usize),
    Output(usize),
    /// The messages of calls.
    Request,
    Answer,
}

/// Why an evaluation ended without a result.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Stop {
    /// A fault of the language, such as an overflow.
    Fault(String),
    /// `return`.
    Return(Value),
    /// `break`.
    Break,
    /// `continue`.
    Continue,
    /// The handler has begun to wait.
    Waits,
    /// The step is not enabled: there is nothing to choose from, or the condition of a call or wait is false.
    Disabled,
    /// The program uses a construct that is not supported here.
    Unsupported(String),
}

pub(super) type Outcome<T = Value> = Result<T, Stop>;

pub(super) fn fault<T>(why: &str) -> Outcome<T> {
    Err(Stop::Fault(why.to_owned()))
}

pub(super) fn unsupported<T>(what: impl Into<String>) -> Outcome<T> {
    Err(Stop::Unsupported(what.into()))
}

impl Value {
    /// A value of a built-in type.
    pub(super) fn builtin(ty: &str, (rank, name): (usize, &str), fields: Vec<(&str, Value)>) -> Self {
        let fields = fields.into_iter().map(|(label, value)| (label.into(), value)).collect();
        Self::Data(Box::new(Data { ty: ConstructorType::Type(ty.into()), rank, name: name.into(), fields }))
    }

    pub(super) fn option(content: Option<Value>) -> Self {
        match content {
            None => Self::builtin("Option", (0, "None"), Vec::new()),
            Some(value) => Self::builtin("Option", (1, "Some"), vec![("", value)]),
        }
    }

    pub(super) fn packet(src: usize, dst: usize, body: Value) -> Self {
        let fields = vec![("src", Self::Node(src)), ("dst", Self::Node(dst)), ("body", body)];
        Self::builtin("Packet", (0, "packet"), fields)
    }

    pub(super) fn unit() -> Self {
        Self::Tuple(Vec::new())
    }

    pub(super) fn as_bool(&self) -> Outcome<bool> {
        match self {
            Self::Bool(truth) => Ok(*truth),
            other => unsupported(format!("{other:?} as a condition")),
        }
    }

    pub(super) fn as_int(&self) -> Outcome<i64> {
        match self {
            Self::Int(int) => Ok(*int),
            other => unsupported(format!("{other:?} as a number")),
        }
    }

    pub(super) fn as_node(&self) -> Outcome<usize> {
        match self {
            Self::Node(node) => Ok(*node),
            other => unsupported(format!("{other:?} as a node")),
        }
    }

    pub(super) fn as_caller(&self) -> Outcome<usize> {
        match self {
            Self::Caller(caller) => Ok(*caller),
            other => unsupported(format!("{other:?} as a caller")),
        }
    }

    /// The elements of a collection, in the order of a loop.
    pub(super) fn elements(self) -> Outcome<Vec<Value>> {
        match self {
            Self::List(list) => Ok(list),
            Self::Set(set) => Ok(set.into_iter().collect()),
            Self::Map(map) => Ok(map.into_iter().map(|(key, value)| Self::Tuple(vec![key, value])).collect()),
            other => unsupported(format!("{other:?} as a collection")),
        }
    }

    /// A field of a constructor's value or of a node's state.
    pub(super) fn field(&self, name: &str) -> Option<&Value> {
        match self {
            Self::Data(data) => data.fields.iter().find(|(label, _)| label == name).map(|(_, value)| value),
            Self::State(layers) => layers.iter().find_map(|fields| fields.get(name)),
            _ => None,
        }
    }

    /// The types of all constructors in the value.
    pub(super) fn constructor_types(&self) -> Vec<ConstructorType> {
        match self {
            Self::Data(data) => {
                let inner = data.fields.iter().flat_map(|(_, value)| value.constructor_types());
                std::iter::once(data.ty.clone()).chain(inner).collect()
            }
            Self::Tuple(parts) | Self::List(parts) => {
                parts.iter().flat_map(Self::constructor_types).collect()
            }
            Self::Set(parts) => parts.iter().flat_map(Self::constructor_types).collect(),
            Self::Map(pairs) => pairs.keys().flat_map(|key| key.constructor_types()).collect(),
            _ => Vec::new(),
        }
    }
}
