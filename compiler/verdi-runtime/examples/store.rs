//! A hand-written program with the interface of an emitted one: keys and values on three servers, of which the first is always the
//! leader. A value is stored once two servers have it on their disks.
//!
//! ```sh
//! cargo run --release -p verdi-runtime --example store -- init
//! cargo run --release -p verdi-runtime --example store -- up
//! cargo run --release -p verdi-runtime --example store -- put a 1
//! ```

use serde::{Deserialize, Serialize};
use std::fmt;
use std::process::ExitCode;
use std::time::Duration;
use verdi_runtime::process::{Effects, Handled, Identity, Schedule, Timer};
use verdi_runtime::service::{Constructor, Kind, Number, Told};
use verdi_runtime::{Caller, Durable, Fault, Map, Process, Service, Text};

#[allow(dead_code, reason = "tests take this file as a module")]
fn main() -> ExitCode {
    verdi_runtime::main::<Store>()
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(crate) struct Server(u8);

pub(crate) const LEADER: Server = Server(0);

impl Identity for Server {
    const NAMES: &'static [&'static str] = &["Server[0]", "Server[1]", "Server[2]"];

    fn from_index(index: usize) -> Option<Self> {
        (index < Self::NAMES.len()).then_some(Self(index as u8))
    }

    fn index(self) -> usize {
        self.0.into()
    }
}

impl fmt::Display for Server {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(crate) enum Message {
    Keep { number: i64, key: Text, value: Text },
    Kept { number: i64 },
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(crate) enum Input {
    Put { key: Text, value: Text },
    Get { key: Text },
    Assert { holds: bool },
    BreakTimer,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(crate) enum Output {
    Stored,
    Found { value: Option<Text> },
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(crate) struct Retry;

impl Timer for Retry {
    const ALL: &'static [Self] = &[Self];

    fn name(self) -> &'static str {
        "retry"
    }

    fn schedule(self) -> Schedule {
        Schedule { every: true, from: Duration::from_millis(200), to: Duration::from_millis(200) }
    }
}

/// A value, and the number of the input that stored it.
type Version = (i64, Text);

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct Store {
    me: Server,
    values: Durable<Map<Text, Version>>,
    next: Durable<i64>,
    waiting: Map<i64, (Caller, Text, Text)>,
    #[serde(skip)]
    is_timer_broken: bool,
}

impl Store {
    fn keep(&mut self, number: i64, key: &Text, value: &Text) {
        if self.values.get(key).is_none_or(|(newest, _)| *newest < number) {
            self.values.insert(key.clone(), (number, value.clone()));
        }
    }

    fn spread(number: i64, key: &Text, value: &Text, fx: &mut Effects<Self>) {
        for server in [Server(1), Server(2)] {
            fx.send(Message::Keep { number, key: key.clone(), value: value.clone() }, server);
        }
    }
}

impl Process for Store {
    type Node = Server;
    type Message = Message;
    type Input = Input;
    type Output = Output;
    type Timer = Retry;

    const SYSTEM: &'static str = "Store";
    const PROTOCOL: u64 = 1;
    const DURABLE: bool = true;

    fn new(me: Server) -> Result<Self, Fault> {
        Ok(Self {
            me,
            values: Durable::new(Map::new()),
            next: Durable::new(1),
            waiting: Map::new(),
            is_timer_broken: false,
        })
    }

    fn timers(&self) -> &'static [Retry] {
        if self.me == LEADER { Retry::ALL } else { &[] }
    }

    fn start(&mut self, _: &mut Effects<Self>) -> Handled {
        Ok(false)
    }

    fn input(&mut self, input: Input, caller: Caller, fx: &mut Effects<Self>) -> Handled {
        if self.me != LEADER {
            return Ok(false);
        }
        match input {
            Input::Put { key, value } => {
                let number = *self.next;
                *self.next += 1;
                self.keep(number, &key, &value);
                Self::spread(number, &key, &value, fx);
                self.waiting.insert(number, (caller, key, value));
            }
            Input::Get { key } => {
                fx.output(Output::Found { value: self.values.get(&key).map(|(_, value)| value.clone()) });
            }
            Input::BreakTimer => self.is_timer_broken = true,
            Input::Assert { holds } => {
                verdi_runtime::data::check(holds, "a client says so")?;
            }
        }
        Ok(true)
    }

    fn message(&mut self, message: Message, source: Server, fx: &mut Effects<Self>) -> Handled {
        match message {
            Message::Keep { number, key, value } => {
                self.keep(number, &key, &value);
                fx.send(Message::Kept { number }, source);
            }
            Message::Kept { number } => {
                if let Some((caller, ..)) = self.waiting.get(&number) {
                    fx.output_to(Output::Stored, *caller);
                    self.waiting.remove(&number);
                }
            }
        }
        Ok(true)
    }

    fn timeout(&mut self, Retry: Retry, fx: &mut Effects<Self>) -> Handled {
        verdi_runtime::data::check(!self.is_timer_broken, "a client has broken the timer")?;
        for number in self.waiting.keys().iter() {
            if let Some((_, key, value)) = self.waiting.get(number) {
                Self::spread(*number, key, value, fx);
            }
        }
        Ok(true)
    }

    fn reboot(&mut self, _: &mut Effects<Self>) -> Handled {
        Ok(false)
    }

    fn crash(&mut self) -> Result<(), Fault> {
        self.waiting = Map::new();
        self.is_timer_broken = false;
        Ok(())
    }

    fn take_changed(&mut self) -> bool {
        // `|` calls both, so that neither stays marked as changed.
        self.values.take_changed() | self.next.take_changed()
    }

    fn may_answer(input: &Input) -> bool {
        !matches!(input, Input::Assert { .. })
    }
}

impl Service for Store {
    type Command = Input;

    const SESSIONS: bool = false;
    const COMMANDS: &'static [Constructor] = &[
        Constructor {
            name: "Put",
            doc: "Store a value under a key",
            fields: &[("key", Kind::Text), ("value", Kind::Text)],
        },
        Constructor { name: "Get", doc: "The value of a key", fields: &[("key", Kind::Text)] },
        Constructor { name: "Assert", doc: "Fail, if false", fields: &[("holds", Kind::Bool)] },
    ];

    fn is_numbered(_: &Input) -> bool {
        false
    }

    fn numbered(command: Input, _: Number) -> Input {
        command
    }

    fn register() -> Option<Input> {
        None
    }

    fn told(_: &Output) -> Option<Told> {
        None
    }
}
