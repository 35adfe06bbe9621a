//! Types, data types and constructors.

use super::{KindId, Span, SystemId, TransformerId, TyParamId, TypeId};
use smol_str::SmolStr;
use verdi_core::{CtorRole, DataRole};

/// A type.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Ty {
    /// `bool`.
    Bool,
    /// `int`.
    Int,
    /// `string`.
    Str,
    /// `Time`: an instant on the clock of a node.
    Time,
    /// `Duration`.
    Duration,
    /// `Node`: any node.
    Node,
    /// A kind of node of a system. A subtype of `Node`.
    Kind(SystemId, KindId),
    /// A kind of node that a transformer declares. A subtype of `Node`.
    Wrapper(TransformerId, KindId),
    /// `Caller`.
    Caller,
    /// `List<T>`.
    List(Box<Ty>),
    /// `Set<T>`.
    Set(Box<Ty>),
    /// `Map<K, V>`.
    Map(Box<Ty>, Box<Ty>),
    /// `(A, B)`; the empty tuple is the type of what has no value.
    Tuple(Vec<Ty>),
    /// A data type with its type arguments; `Option<T>` too.
    Data(TypeId, Vec<Ty>),
    /// The union of the messages of the current system. Opaque in a network.
    Message,
    /// The union of the inputs of the current system.
    Input,
    /// The union of the outputs of the current system.
    Output,
    /// The timers of the current system.
    Timer,
    /// A packet: `.src .dst .body`.
    Packet,
    /// An element of `inputs(n)`: an input with its caller.
    Invocation,
    /// An entry of the history.
    Event,
    /// In a transformer: `S.Message`, `S.State`, ….
    Subject(SubjectTy),
    /// In a transformer: `S.Effects`, with `sends: List<(S.Message, Node)>` and `outputs: List<S.Output>`.
    Effects,
    /// `fn(A, B): C`. Code that is lowered, emitted or proved has none.
    Fn(Box<FnTy>),
    /// A type parameter.
    Param(TyParamId),
    /// An inference variable. None is left after type checking.
    Infer(u32),
    /// The type of something with a reported error. Compatible with every type.
    Error,
}

/// The type of a function parameter.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct FnTy {
    /// The types of the arguments.
    pub params: Vec<Ty>,
    /// The type of the result.
    pub result: Ty,
}

impl Ty {
    pub(crate) fn is_function(&self) -> bool {
        matches!(self, Self::Fn(_))
    }

    /// The types directly inside this one: elements, keys and values, parts of a tuple, type arguments.
    pub fn parts(&self) -> impl Iterator<Item = &Self> {
        let (parts, more): (&[Self], &[Self]) = match self {
            Self::List(element) | Self::Set(element) => (std::slice::from_ref(element.as_ref()), &[]),
            Self::Map(key, value) => {
                (std::slice::from_ref(key.as_ref()), std::slice::from_ref(value.as_ref()))
            }
            Self::Tuple(parts) | Self::Data(_, parts) => (parts, &[]),
            Self::Fn(ty) => (&ty.params, std::slice::from_ref(&ty.result)),
            Self::Bool
            | Self::Int
            | Self::Str
            | Self::Time
            | Self::Duration
            | Self::Node
            | Self::Kind(..)
            | Self::Wrapper(..)
            | Self::Caller
            | Self::Message
            | Self::Input
            | Self::Output
            | Self::Timer
            | Self::Packet
            | Self::Invocation
            | Self::Event
            | Self::Subject(_)
            | Self::Effects
            | Self::Param(_)
            | Self::Infer(_)
            | Self::Error => (&[], &[]),
        };
        parts.iter().chain(more)
    }

    /// The same, to change them.
    pub fn parts_mut(&mut self) -> impl Iterator<Item = &mut Self> {
        let (parts, more): (&mut [Self], &mut [Self]) = match self {
            Self::List(element) | Self::Set(element) => (std::slice::from_mut(element.as_mut()), &mut []),
            Self::Map(key, value) => {
                (std::slice::from_mut(key.as_mut()), std::slice::from_mut(value.as_mut()))
            }
            Self::Tuple(parts) | Self::Data(_, parts) => (parts, &mut []),
            Self::Fn(ty) => (&mut ty.params, std::slice::from_mut(&mut ty.result)),
            Self::Bool
            | Self::Int
            | Self::Str
            | Self::Time
            | Self::Duration
            | Self::Node
            | Self::Kind(..)
            | Self::Wrapper(..)
            | Self::Caller
            | Self::Message
            | Self::Input
            | Self::Output
            | Self::Timer
            | Self::Packet
            | Self::Invocation
            | Self::Event
            | Self::Subject(_)
            | Self::Effects
            | Self::Param(_)
            | Self::Infer(_)
            | Self::Error => (&mut [], &mut []),
        };
        parts.iter_mut().chain(more)
    }

    /// Replaces this type if `by` gives another for it, or else the types inside it in the same way.
    pub fn replace(&mut self, by: &dyn Fn(&Self) -> Option<Self>) {
        match by(self) {
            Some(ty) => *self = ty,
            None => self.parts_mut().for_each(|part| part.replace(by)),
        }
    }
}

/// A type of a transformer's subject.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum SubjectTy {
    /// `S.Message`.
    Message,
    /// `S.Input`.
    Input,
    /// `S.Output`.
    Output,
    /// `S.Timer`.
    Timer,
    /// `S.State`.
    State,
    /// `S.Node`.
    Node,
    /// A packet of the subject: an element of the list that a `lift` gives.
    Packet,
}

/// A data type.
#[derive(Clone, Debug)]
pub struct TypeDef {
    /// Its name.
    pub name: SmolStr,
    /// What its values stand for.
    pub role: DataRole,
    /// The name in its declaration.
    pub span: Span,
    /// The system that declares it, if any.
    pub system: Option<SystemId>,
    /// Its type parameters.
    pub params: Vec<TyParamId>,
    /// Its constructors. A record has one, with the name of the type.
    pub ctors: Vec<Variant>,
}

/// A constructor, message, input or output.
#[derive(Clone, Debug)]
pub struct Variant {
    /// Its name.
    pub name: SmolStr,
    /// What it stands for.
    pub role: CtorRole,
    /// The name in its declaration.
    pub span: Span,
    /// Labels and types of its fields. Only the field of `Some` has an empty label.
    pub fields: Vec<(SmolStr, Ty)>,
}

/// A reference to a constructor: the type that it constructs, and its position among that type's constructors.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum CtorRef {
    /// A constructor of a data type.
    Data(TypeId, u32),
    /// A message of the current system.
    Message(u32),
    /// An input of the current system.
    Input(u32),
    /// An output of the current system.
    Output(u32),
    /// An entry of the history: `Event.Input(at, from, body)` is 0, `Event.Output(at, to, body)` is 1.
    Event(u32),
    /// A timer of the current system. Only elaboration makes these; no source can name one.
    Timer(u32),
    /// `packet(src, dst, body)`.
    Packet,
    /// In a `lift`: a packet of the subject.
    SubjectPacket,
}

impl CtorRef {
    /// Its position among the constructors of its type.
    pub fn tag(self) -> u32 {
        match self {
            Self::Data(_, tag)
            | Self::Message(tag)
            | Self::Input(tag)
            | Self::Output(tag)
            | Self::Event(tag)
            | Self::Timer(tag) => tag,
            Self::Packet | Self::SubjectPacket => 0,
        }
    }
}

impl super::Program {
    /// Whether a type has taken the place of a function type.
    pub(crate) fn stands_for_functions(&self, ty: &Ty) -> bool {
        let Ty::Data(id, _) = ty else { return false };
        self.types[*id].ctors.first().is_some_and(|ctor| matches!(ctor.role, CtorRole::Function(_)))
    }

    /// The declaration of a constructor. `members` declare the messages, inputs and outputs.
    pub(crate) fn variant<'p>(
        &'p self,
        members: Option<&'p super::Members>,
        ctor: CtorRef,
    ) -> Option<&'p Variant> {
        match ctor {
            CtorRef::Data(id, index) => self.types[id].ctors.get(index as usize),
            CtorRef::Message(index) => members?.messages.get(index as usize),
            CtorRef::Input(index) => members?.inputs.get(index as usize),
            CtorRef::Output(index) => members?.outputs.get(index as usize),
            CtorRef::Event(_) | CtorRef::Timer(_) | CtorRef::Packet | CtorRef::SubjectPacket => None,
        }
    }
}
