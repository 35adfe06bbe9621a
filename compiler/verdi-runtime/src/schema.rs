//! The names and types of a program's state. They are stored with the state, so that a program with other
//! fields can read it by name.
//!
//! - `reflection` derives the types from `Deserialize`, so they cannot differ from the encoding.
//! - `decoding` reads a value by the types that wrote it, and `encoding` writes it for other types.
//! - `migration` uses both for the durable fields of a node.
//! - `roles` tells the compiler's fields from declared ones, and `threads` converts those with waits and
//!   timers. `statements` converts the waits of the former `Database`.
//! - `changes` has the names that the operator has renamed or discarded, and `misfits` those that need this.
//! - `names` says which of these names need their types.
//! - `json_input` reads the inputs of clients that know fewer fields.
//! - `issued` finds the inputs that have a number which an output has given out.
//! - `origin` identifies the program that has stored a state, and `history` has the changes since then.

mod changes;
mod decoding;
mod encoding;
mod history;
#[cfg(feature = "net")]
mod issued;
#[cfg(feature = "net")]
mod json_input;
mod migration;
mod misfits;
mod names;
mod origin;
mod reflection;
mod roles;
mod statements;
mod threads;

pub(crate) use changes::Changes;
#[cfg_attr(not(feature = "net"), allow(unused_imports, reason = "only the command line has the option"))]
pub(crate) use changes::parse_renaming;
pub(crate) use history::{History, Step};
#[cfg(feature = "net")]
pub(crate) use issued::IssuedNumbers;
#[cfg(feature = "net")]
pub(crate) use json_input::read_input;
pub(crate) use migration::{Migrated, MigrationError, Reading, StoredState, migrate};
pub(crate) use misfits::{Misfit, Misfits, Remedy, counted};

use crate::node::Deadlines;
use crate::outline::{KindOutline, Outline};
use crate::process::{Identity, Process};
use crate::stored::{FieldDefault, Function};
use origin::Origin;
use serde::{Deserialize, Serialize};
use std::any::TypeId;
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};

/// The names under which the emitted type of a node has its identity and its durable fields.
const SELF: &str = "self";
const DURABLE: &str = "durable state";

/// How a program encodes its snapshots and events.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Schema {
    pub(crate) nodes: Vec<String>,
    /// An enum with a record for each kind of node.
    state: Type,
    /// Whether the time follows the state.
    has_clock: bool,
    /// A hash of the types of messages, inputs and timers.
    events: u64,
    /// It is stored after the other fields, where earlier releases have nothing and read nothing.
    #[serde(skip)]
    origin: Option<Origin>,
    /// It follows the origin. Releases up to 0.4.0 have none.
    #[serde(skip)]
    outline: Option<Outline>,
    /// Only a program's own schema has this field and the next.
    #[serde(skip)]
    defaults: &'static [FieldDefault],
    #[serde(skip)]
    declared_transformers: usize,
}

/// A type, with the types that it consists of.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
struct Type {
    /// The name of the field or variant that has this type, if there is one.
    label: String,
    form: Form,
    #[serde(deserialize_with = "crate::data::bounded::nested")]
    parts: Vec<Type>,
    /// The name in Rust of an enum or a struct, or of the enum of a variant. The [`Origin`] stores it, if
    /// there is one.
    #[serde(skip)]
    rust_type: String,
}

/// The kinds of types. Their order is part of the format of snapshots.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
enum Form {
    /// Reflection has not reached the type yet.
    #[default]
    Unknown,
    /// The type has no values.
    Never,
    Bool,
    Int,
    Text,
    Time,
    Duration,
    Node,
    Caller,
    Option,
    List,
    Set,
    /// Its part is a tuple of the key and the value.
    Map,
    Tuple,
    /// A struct or a variant with this name.
    Record(String),
    Enum,
    /// The enum that is so many levels above. An input, for example, may contain another input.
    Ancestor(usize),
}

/// A value of a type that this program need not have.
#[derive(Clone)]
struct Value<'a> {
    ty: &'a Type,
    content: Content<'a>,
}

#[derive(Clone)]
enum Content<'a> {
    /// A scalar as postcard encodes it.
    Number(u64),
    Text(crate::Text),
    /// The fields, the elements, the one variant of an enum, or the value of an ancestor.
    Parts(std::rc::Rc<[Value<'a>]>),
}

impl Schema {
    /// The schema of a program. `None` if its state has types that `verdic emit` did not write.
    pub(crate) fn of<P: Process>() -> Option<Arc<Self>> {
        static KNOWN: Mutex<BTreeMap<TypeId, Option<Arc<Schema>>>> = Mutex::new(BTreeMap::new());
        let mut known = KNOWN.lock().unwrap_or_else(PoisonError::into_inner);
        known.entry(TypeId::of::<P>()).or_insert_with(|| Self::derive::<P>().map(Arc::new)).clone()
    }

    /// The schema of a program that reads the state of other programs by name. A program with a machine does
    /// not: its state holds inputs, whose meaning depends on the code.
    pub(crate) fn for_migration<P: Process>() -> Option<Arc<Self>> {
        Self::of::<P>().filter(|_| !crate::process::has_machine::<P>() && P::HANDLERS != 0)
    }

    fn derive<P: Process>() -> Option<Self> {
        let mut state = reflection::type_of::<P>()?;
        if state.form != Form::Enum || state.parts.iter().any(|kind| kind.part(SELF).is_none()) {
            return None;
        }

        state.rename_functions(P::FUNCTIONS);

        let events = reflection::type_of::<(Option<P::Message>, Option<P::Input>, Option<P::Timer>)>()?;
        let origin = Origin::of::<P>(&state);
        let nodes = P::Node::NAMES.iter().map(ToString::to_string).collect();
        Some(Self {
            nodes,
            state,
            has_clock: P::READS_CLOCK,
            events: hash(&events),
            origin: Some(origin),
            outline: P::OUTLINE.and_then(|json| serde_json::from_str(json).ok()),
            defaults: P::DEFAULTS,
            declared_transformers: P::TRANSFORMERS.unwrap_or(0),
        })
    }

    /// The part of a snapshot that has the schema. The deadlines come last, where earlier releases read
    /// nothing.
    pub(crate) fn to_bytes(&self, deadlines: &Deadlines) -> std::io::Result<Vec<u8>> {
        let outline = serde_json::to_string(&self.outline)?;
        postcard::to_vec(&(self, &self.origin, outline, deadlines)).map_err(std::io::Error::other)
    }

    /// Reads what [`Self::to_bytes`] of this release or an earlier one has written.
    pub(crate) fn from_bytes(bytes: &[u8]) -> Option<(Self, Deadlines)> {
        let (mut schema, mut rest): (Self, &[u8]) = postcard::take_from_bytes(bytes).ok()?;
        if !rest.is_empty() {
            schema.set_origin(decoding::take(&mut rest)?);
        }

        let mut deadlines = Deadlines::default();
        if !rest.is_empty() {
            schema.outline = serde_json::from_str(&decoding::take::<String>(&mut rest)?).ok()?;
            deadlines = decoding::take(&mut rest)?;
        }
        Some((schema, deadlines))
    }

    /// The outline of a kind, if the program has one and is `logged`.
    fn outline_of(&self, kind: &str) -> Option<&KindOutline> {
        self.outline.as_ref()?.kinds.get(kind)
    }

    /// The function that encodes the default of a field of a constructor.
    fn default_of(&self, constructor: &Type, field: &Type) -> Option<fn() -> Vec<u8>> {
        let wanted = (constructor.rust_type.as_str(), constructor.constructor_name(), field.label.as_str());
        let found = self.defaults.iter().find(|it| (it.rust_type, it.constructor, it.field) == wanted);
        found.map(|default| default.bytes)
    }

    /// A number that differs between programs that encode their state or their events differently.
    pub(crate) fn fingerprint(&self) -> u64 {
        hash(self)
    }
}

/// The FNV-1a hash of the encoding of a value.
pub(crate) fn hash(value: &impl Serialize) -> u64 {
    let bytes = postcard::to_vec(value).unwrap_or_default();
    let mix = |hash: u64, byte: u8| (hash ^ u64::from(byte)).wrapping_mul(0x0100_0000_01b3);
    bytes.into_iter().fold(0xcbf2_9ce4_8422_2325, mix)
}

impl Type {
    /// The field or variant with a name.
    fn part(&self, label: &str) -> Option<&Self> {
        self.parts.iter().find(|part| part.label == label)
    }

    /// The name of a struct or a variant.
    fn constructor_name(&self) -> &str {
        if let Form::Record(name) = &self.form { name } else { &self.label }
    }

    /// The variants of an enum. A struct is its own only constructor.
    fn constructors(&self) -> &[Self] {
        if self.form == Form::Enum { &self.parts } else { std::slice::from_ref(self) }
    }

    /// Whether a name is that of one of its [constructors](Self::constructors).
    fn declares(&self, name: &str) -> bool {
        self.constructors().iter().any(|it| it.constructor_name() == name)
    }

    fn labels(&self) -> impl Iterator<Item = &str> {
        self.parts.iter().map(|part| part.label.as_str())
    }

    /// Gives the functions in this type the names under which they are stored.
    fn rename_functions(&mut self, functions: &[Function]) {
        for part in &mut self.parts {
            let is_it = |it: &&Function| (it.rust_type, it.constructor) == (&*self.rust_type, &*part.label);
            if let Some(function) = functions.iter().find(is_it).filter(|_| self.form == Form::Enum) {
                function.stored_name.clone_into(&mut part.label);
                if let Form::Record(name) = &mut part.form {
                    function.stored_name.clone_into(name);
                }
            }
            part.rename_functions(functions);
        }
    }

    /// Whether two types consist of the same scalars and collections, whatever constructors they have.
    fn is_similar(&self, other: &Self) -> bool {
        let is_data = |ty: &Self| matches!(ty.form, Form::Record(_) | Form::Enum | Form::Ancestor(_));
        let has_similar_parts =
            || self.parts.iter().zip(&other.parts).all(|(own, other)| own.is_similar(other));
        is_data(self) && is_data(other) || self.form == other.form && has_similar_parts()
    }
}

impl Value<'_> {
    fn parts(&self) -> &[Self] {
        match &self.content {
            Content::Parts(parts) => parts,
            Content::Number(_) | Content::Text(_) => &[],
        }
    }

    /// The field with a name.
    fn field(&self, label: &str) -> Option<&Self> {
        self.parts().iter().find(|part| part.ty.label == label)
    }
}
