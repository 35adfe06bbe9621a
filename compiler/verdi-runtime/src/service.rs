//! The interface of a system to its clients.

use crate::process::{Process, Wire};
use serde_json::{Map, Value};

/// A system that clients can use.
pub trait Service: Process {
    /// A request of a client: an input; or, if the system has sessions, an input that is sent within one.
    type Command: Wire;

    /// The constructors of [`Self::Command`].
    const COMMANDS: &'static [Constructor];

    /// Whether the system has sessions. If so, an input that arrives again with the same number takes effect only once, and gets the same
    /// output. Otherwise a client cannot know whether it may repeat an unanswered input.
    const SESSIONS: bool;

    /// Whether a command needs a session and a number. Commands that only read do not: they can simply be repeated.
    fn is_numbered(command: &Self::Command) -> bool;

    /// The input for a command. The number is ignored if the command is not [numbered](Self::is_numbered).
    fn numbered(command: Self::Command, number: Number) -> Self::Input;

    /// The input that opens a session, if the system has sessions.
    fn register() -> Option<Self::Input>;

    /// The information about a session in an output, if there is any.
    fn told(output: &Self::Output) -> Option<Told>;
}

/// Information about a session, from the system.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Told {
    /// The session is open, and its client has this number.
    Registered(i64),
    /// The session was closed, because too many others have been used more recently.
    Expired,
}

/// The number that identifies an input within a session.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Number {
    /// The number of the client.
    pub client: i64,
    /// The number of the input in the session, starting at 1.
    pub number: i64,
    /// All inputs with smaller numbers have been answered, so their outputs will not be requested again.
    pub done: i64,
}

/// A constructor, which is a command on the command line: `put KEY VALUE` for `Put { key, value }`.
#[derive(Clone, Copy, Debug)]
pub struct Constructor {
    /// Its name in the source, and in JSON.
    pub name: &'static str,
    /// Its doc comment.
    pub doc: &'static str,
    /// Its fields, in order.
    pub fields: &'static [(&'static str, Kind)],
}

/// How JSON is written on a command line.
pub(crate) const JSON: &str = "a string needs quotes, as in '\"a\"', and `null` stands for no value";

/// How a field is written on a command line.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    /// A number.
    Int,
    /// `true` or `false`.
    Bool,
    /// A string, without quotes.
    Text,
    /// A number with a unit, such as `2s`, or a number of microseconds.
    Duration,
    /// Anything else, as JSON.
    Json,
}

impl Kind {
    /// Reads a value.
    ///
    /// # Errors
    /// A message that says what was expected.
    pub fn parse(self, text: &str) -> Result<Value, String> {
        match self {
            Self::Int => {
                text.parse::<i64>().map(Value::from).map_err(|_| format!("`{text}` is not a whole number"))
            }
            Self::Bool => {
                text.parse::<bool>().map(Value::from).map_err(|_| format!("`{text}` is not true or false"))
            }
            Self::Duration => text.parse().map(|it: crate::Duration| it.as_micros().into()),
            Self::Text => Ok(text.into()),
            Self::Json => {
                serde_json::from_str(text).map_err(|error| format!("`{text}` is not JSON ({error}): {JSON}"))
            }
        }
    }
}

impl Constructor {
    /// Its name on a command line: `add-server` for `AddServer`.
    pub fn verb(&self) -> String {
        hyphenated(self.name)
    }

    /// The value with these fields, as serde writes it in JSON.
    pub fn value(&self, fields: impl IntoIterator<Item = Value>) -> Value {
        if self.fields.is_empty() {
            return self.name.into();
        }
        let fields: Map<_, _> = self.fields.iter().map(|(name, _)| (*name).to_owned()).zip(fields).collect();
        Value::Object(Map::from_iter([(self.name.to_owned(), fields.into())]))
    }
}

/// A name as on a command line.
pub(crate) fn hyphenated(name: &str) -> String {
    let mut words = String::new();
    for letter in name.chars() {
        if letter.is_uppercase() && !words.is_empty() {
            words.push('-');
        }
        words.extend(letter.to_lowercase());
    }
    words.replace('_', "-")
}
