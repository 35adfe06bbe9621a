//! A system for tests: a list of numbers on three servers, with a fixed leader. A number is acknowledged with its position once two
//! servers have it on their disks.

use crate::data::check;
use crate::process::{Effects, Handled, Identity, Schedule, Timer};
use crate::succession::Successor;
use crate::{Caller, Durable, Fault, List, Map, Process};
use serde::{Deserialize, Serialize};
use std::fmt;
use std::time::Duration;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(crate) struct Server(pub(crate) u8);

impl fmt::Display for Server {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(Self::NAMES[self.index()])
    }
}

impl Identity for Server {
    const NAMES: &'static [&'static str] = &["Server[0]", "Server[1]", "Server[2]"];

    fn from_index(index: usize) -> Option<Self> {
        (index < 3).then_some(Self(index as u8))
    }

    fn index(self) -> usize {
        self.0.into()
    }
}

/// The handler of this number faults.
pub(crate) const FORBIDDEN: i64 = i64::MIN;

const LEADER: Server = Server(0);

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(crate) struct Resend;

impl Timer for Resend {
    const ALL: &'static [Self] = &[Self];

    fn name(self) -> &'static str {
        "resend"
    }

    fn schedule(self) -> Schedule {
        Schedule { every: true, from: Duration::from_millis(40), to: Duration::from_millis(60) }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(crate) enum Message {
    /// The numbers from a position on.
    Append { from: i64, numbers: List<i64> },
    /// The number of numbers that the sender has.
    Have { count: i64 },
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(crate) struct Add(pub(crate) i64);

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(crate) enum Answer {
    Added { place: i64 },
    AskAnother,
}

/// A server. `KEEPS` is whether the numbers are durable. The system is only correct if they are. Programs with different versions refuse
/// each other.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct Numbers<const KEEPS: bool = true, const VERSION: u64 = 1> {
    me: Server,
    pub(crate) numbers: Durable<List<i64>>,
    have: Map<Server, i64>,
    waiting: Map<i64, Caller>,
}

impl<const KEEPS: bool, const VERSION: u64> Numbers<KEEPS, VERSION> {
    fn spread(&self, fx: &mut Effects<Self>) {
        for server in [Server(1), Server(2)] {
            let from = self.have.get(&server).copied().unwrap_or(0).min(self.numbers.len());
            if from < self.numbers.len() {
                fx.send(Message::Append { from, numbers: self.numbers.drop(from) }, server);
            }
        }
    }

    fn acknowledge(&mut self, count: i64, fx: &mut Effects<Self>) {
        for place in self.waiting.keys().iter().take_while(|place| **place < count) {
            if let Some(caller) = self.waiting.get(place) {
                fx.output_to(Answer::Added { place: *place }, *caller);
            }
            self.waiting.remove(place);
        }
    }
}

impl<const KEEPS: bool, const VERSION: u64> Process for Numbers<KEEPS, VERSION> {
    type Node = Server;
    type Message = Message;
    type Input = Add;
    type Output = Answer;
    type Timer = Resend;

    const SYSTEM: &'static str = "Numbers";
    const PROTOCOL: u64 = VERSION;
    const HANDLERS: u64 = VERSION;
    const DURABLE: bool = true;

    fn new(me: Server) -> Result<Self, Fault> {
        let numbers = Durable::new(List::new());
        Ok(Self { me, numbers, have: Map::new(), waiting: Map::new() })
    }

    fn timers(&self) -> &'static [Resend] {
        if self.me == LEADER { Resend::ALL } else { &[] }
    }

    fn start(&mut self, _: &mut Effects<Self>) -> Handled {
        Ok(false)
    }

    fn input(&mut self, Add(number): Add, caller: Caller, fx: &mut Effects<Self>) -> Handled {
        check(number != FORBIDDEN, "this number is forbidden")?;
        if self.me == LEADER {
            self.waiting.insert(self.numbers.len(), caller);
            self.numbers.push(number);
            self.spread(fx);
        } else {
            fx.output(Answer::AskAnother);
        }
        Ok(true)
    }

    fn message(&mut self, message: Message, source: Server, fx: &mut Effects<Self>) -> Handled {
        match message {
            Message::Append { from, numbers } => {
                if from <= self.numbers.len() && self.numbers.len() < from + numbers.len() {
                    self.numbers.keep_first(from);
                    self.numbers.append(numbers);
                }
                fx.send(Message::Have { count: self.numbers.len() }, source);
            }
            Message::Have { count } => {
                self.have.insert(source, count);
                self.acknowledge(count, fx);
            }
        }
        Ok(true)
    }

    fn timeout(&mut self, Resend: Resend, fx: &mut Effects<Self>) -> Handled {
        self.spread(fx);
        Ok(true)
    }

    fn reboot(&mut self, _: &mut Effects<Self>) -> Handled {
        Ok(false)
    }

    fn crash(&mut self) -> Result<(), Fault> {
        let numbers = if KEEPS { self.numbers.clone() } else { Durable::new(List::new()) };
        *self = Self { numbers, ..Self::new(self.me)? };
        Ok(())
    }

    fn take_changed(&mut self) -> bool {
        self.numbers.take_changed() && KEEPS
    }
}

macro_rules! succeeds {
    ($new:literal, $before:ty) => {
        impl Successor for Numbers<true, $new> {
            type Before = $before;

            fn state(before: &$before) -> Result<Option<Self>, Fault> {
                Ok(Some(Self { numbers: before.numbers.clone(), ..Self::new(before.me)? }))
            }

            fn message_now(before: &Message) -> Option<Message> {
                Some(before.clone())
            }

            fn message_before(message: &Message) -> Option<Message> {
                Some(message.clone())
            }

            fn input_now(before: &Add) -> Option<Add> {
                Some(before.clone())
            }

            fn input_before(input: &Add) -> Option<Add> {
                // The earlier program does not know negative numbers.
                Some(input.clone()).filter(|Add(number)| *number >= 0)
            }

            fn output_now(before: &Answer) -> Option<Answer> {
                Some(before.clone())
            }

            fn output_before(output: &Answer) -> Option<Answer> {
                Some(output.clone())
            }
        }
    };
}

succeeds!(2, Numbers);
succeeds!(3, Numbers<true, 2>);
