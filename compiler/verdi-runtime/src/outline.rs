//! What a program under `logged` says about its timers and its waiting handlers, so that another program can
//! take these over.
//!
//! `verdic emit` writes the outline, and every snapshot stores it. `verdi-emit` compiles this file too.

use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Outline {
    /// The kinds whose waits and timers survive a crash, by name. Empty without `logged`.
    pub(crate) kinds: BTreeMap<String, KindOutline>,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct KindOutline {
    pub(crate) timers: BTreeMap<String, TimerOutline>,
    /// The handlers and spawned procs that wait.
    pub(crate) handlers: Vec<Handler>,
    /// A hash of its `on reboot`, if the user has written one.
    pub(crate) reboot: Option<u64>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct TimerOutline {
    /// Of an `every` timer: its longest delay.
    pub(crate) period_us: Option<u64>,
    /// Whether some code stops it.
    pub(crate) can_stop: bool,
}

/// The order of what a handler does, with the procs that it runs. Each loop has one round.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Handler {
    /// A hash of all its source. `None` in an [inferred](KindOutline::inferred) outline.
    pub(crate) code: Option<u64>,
    pub(crate) steps: Vec<Step>,
    /// The hashes of the tests of its `if`s.
    pub(crate) tests: Vec<u64>,
}

/// A wait, a statement with an effect, or a point at which branches meet.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Step {
    /// The positions of the steps that it may follow directly. They are all before it.
    pub(crate) follows: Vec<usize>,
    /// The numbers of the loops around it, the outermost first.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) loops: Vec<usize>,
    /// What it does, such as "a change of `paid`". Empty if doing that twice or never makes no difference.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub(crate) effect: String,
    /// A hash of its source. That of a wait includes the waits for the procs that lead to it.
    pub(crate) code: u64,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) place: Option<Place>,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Place {
    /// The name of its constructor in stored data: `Shop, on input Order, in pay, after Charge 2`, or
    /// `spawn ship` before the first step of a thread.
    pub(crate) name: String,
    /// The fields of that constructor.
    pub(crate) variables: Vec<Variable>,
    /// Given for `sleep` and `within`. It is 0 if the duration is computed.
    pub(crate) timeout_us: Option<u64>,
    /// The kind whose answer it waits for, if that is known.
    pub(crate) callee: Option<String>,
    /// The branches and loops around it, the outermost first.
    pub(crate) blocks: Vec<Block>,
}

/// A branch or a loop. Some have the hash of their test, or the source of their pattern.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) enum Block {
    Then(u64),
    Else(u64),
    Arm(String),
    For(String),
    Loop,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Variable {
    /// One that another hides, or that the compiler has made, may end with `#` and its position.
    pub(crate) name: String,
    /// How many awaited procs lie between the handler and the code that declares it, if that is known.
    pub(crate) level: Option<usize>,
}

impl KindOutline {
    /// What the constructors of waits show of a program of version 0.4.0, which has no outline. They are in
    /// the order of the source, and each comes with its fields.
    pub(crate) fn inferred(kind: &str, constructors: impl Iterator<Item = (String, Vec<String>)>) -> Self {
        let mut handlers: BTreeMap<String, Handler> = BTreeMap::new();
        for (name, fields) in constructors {
            let variables = fields.into_iter().map(|name| Variable { name, level: None }).collect();
            let place = Place { name, variables, ..Place::default() };
            let handler = match place.name.split(", ").collect::<Vec<&str>>()[..] {
                [only] => only,
                [own, "thread", spawned, ..] if own == kind && spawned.starts_with("in ") => spawned,
                // Under a transformer, no request waits for its guard.
                [own, handler, ..] if own == kind && place.awaited() != "guard" => handler,
                _ => continue,
            };

            let steps = &mut handlers.entry(handler.to_owned()).or_default().steps;
            let follows = Vec::from_iter(steps.len().checked_sub(1));
            steps.push(Step { follows, effect: place.effect(), place: Some(place), ..Step::default() });
        }
        Self { handlers: handlers.into_values().collect(), ..Self::default() }
    }
}

impl Place {
    /// Whether it is the only place of a program of version 0.4.0, which is stored under the name of its
    /// type.
    pub(crate) fn is_nameless(&self) -> bool {
        !self.name.contains(' ')
    }

    /// Its name without the numbers that tell equal parts apart.
    pub(crate) fn stem(&self) -> String {
        let is_numbering = |sign: char| sign.is_ascii_digit();
        let parts = self.name.split(", ").map(|part| match part.rsplit_once([' ', '#']) {
            Some((stem, number)) if number.chars().all(is_numbering) => stem,
            _ => part,
        });
        Vec::from_iter(parts).join(", ")
    }

    /// What it waits for: the name of a call, or a word such as `sleep`.
    pub(crate) fn awaited(&self) -> String {
        let stem = self.stem();
        stem.rsplit_once(", after ").map_or("spawn", |(_, awaited)| awaited).to_owned()
    }

    /// The call whose answer it waits for. The words of other waits begin with small letters.
    pub(crate) fn call(&self) -> Option<String> {
        Some(self.awaited()).filter(|awaited| !awaited.starts_with(char::is_lowercase))
    }

    /// The timer in whose handler it is.
    pub(crate) fn timer(&self) -> Option<&str> {
        self.name.split(", ").nth(1)?.strip_prefix("on timeout ")
    }

    /// See [`Step::effect`].
    pub(crate) fn effect(&self) -> String {
        match (self.call(), self.awaited().as_str()) {
            (Some(call), _) => call_effect(&call),
            (None, "sleep") => "a `sleep`".to_owned(),
            (None, "condition") => "an `await until`".to_owned(),
            (None, _) => String::new(),
        }
    }
}

pub(crate) fn is_spawn(name: &str) -> bool {
    name.starts_with("spawn ")
}

pub(crate) fn call_effect(call: &str) -> String {
    format!("a call of `{call}`")
}
