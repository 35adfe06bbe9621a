//! The two threads. Each waits a few times, touches the field `flag` or the timer `alarm`, and reports.

use super::Race;
use crate::mutate::Random;

/// The waits before a thread touches anything. Some are listed repeatedly.
const WAITS: &[&str] = &[
    "yield",
    "yield",
    "yield",
    "yield",
    "yield",
    "yield",
    "sleep 1s",
    "await Store.Get",
    "await Store.Get within 1s",
    "await 1 of Replica.Get",
];

/// The input that starts each thread, and its bound.
const INPUTS: [(&str, &str); 2] = [("First", "input First"), ("Second", "input Second")];

/// What starts a thread.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Starter {
    Start,
    Input,
    /// The timeout of `alarm`.
    Timer,
    /// A message that another node sends after a wait.
    Message,
}

/// How a thread touches what the two share.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Access {
    None,
    /// It reports the flag.
    Read,
    /// It waits until the flag has a value.
    Await(usize),
    Write(usize),
    /// It writes, reports, and then reports the flag.
    WriteThenRead(usize),
    Toggle,
    StartTimer,
    StopTimer,
}

/// The accesses of the first and the second thread that conflict on the flag.
const CONFLICTS: &[[Access; 2]] = &[
    [Access::Read, Access::Write(1)],
    [Access::Write(1), Access::Read],
    [Access::WriteThenRead(1), Access::Write(0)],
    [Access::WriteThenRead(0), Access::Write(1)],
    [Access::Write(0), Access::WriteThenRead(1)],
    [Access::Write(1), Access::Await(1)],
    [Access::Await(0), Access::Toggle],
];

/// How reports get to the store.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Sink {
    Call,
    Message,
    /// A message, and a call in the same step.
    Both,
}

pub(super) struct Thread {
    pub(super) starter: Starter,
    /// The statements before its access.
    pub(super) before: Vec<&'static str>,
    pub(super) access: Access,
    /// The statements after its reports.
    pub(super) after: Vec<&'static str>,
}

impl Thread {
    /// Two threads that conflict.
    pub(super) fn pair(random: &mut Random) -> [Self; 2] {
        let starters = *random.pick(&[
            [Starter::Input, Starter::Input],
            [Starter::Input, Starter::Start],
            [Starter::Input, Starter::Start],
            [Starter::Input, Starter::Timer],
            [Starter::Start, Starter::Input],
            [Starter::Start, Starter::Timer],
            [Starter::Start, Starter::Message],
        ]);
        let accesses = if starters[1] == Starter::Timer && random.below(3) == 0 {
            [*random.pick(&[Access::StartTimer, Access::StopTimer]), Access::None]
        } else {
            *random.pick(CONFLICTS)
        };
        [0, 1].map(|at| {
            // Nothing can come before the first step of `on start`.
            let waits = random.below(2) + usize::from(starters[at] == Starter::Start);
            let before = (0..waits).map(|_| *random.pick(WAITS)).collect();
            Self { starter: starters[at], before, access: accesses[at], after: Vec::new() }
        })
    }
}

impl Race {
    /// The members of the client.
    pub(super) fn client(&mut self) -> Vec<String> {
        let mut members = vec!["durable state flag: int = 0".to_owned(), "timer alarm after 1s".to_owned()];
        let mut start = Vec::new();
        let mut thread_of_start = None;
        for (at, (input, bound)) in INPUTS.into_iter().enumerate() {
            let body = self.body(at);
            match self.threads[at].starter {
                Starter::Start => thread_of_start = Some(body),
                Starter::Input => {
                    self.bounds.insert(bound, 1);
                    members.push(format!("input {input}"));
                    members.push(format!("on input {input} {{ {body} }}"));
                }
                Starter::Timer => {
                    if self.threads[0].access != Access::StartTimer || self.one_in(2) {
                        start.push("start alarm".to_owned());
                    }
                    members.push(format!("on timeout alarm {{ {body} }}"));
                }
                Starter::Message => members.push(format!("on message Wake {{ {body} }}")),
            }
        }
        if self.threads[1].starter != Starter::Timer {
            members.push("on timeout alarm { }".to_owned());
        }
        start.append(&mut self.start);
        start.extend(thread_of_start);
        members.push(format!("on start {{ {} }}", start.join("; ")));
        members.append(&mut self.members);
        members
    }

    fn body(&mut self, at: usize) -> String {
        let access = self.threads[at].access;
        let mut statements: Vec<String> = self.threads[at].before.iter().map(ToString::to_string).collect();
        statements.extend(match access {
            Access::None | Access::Read => None,
            Access::Await(value) => Some(format!("await until flag == {value}")),
            Access::Write(value) | Access::WriteThenRead(value) => Some(format!("flag := {value}")),
            Access::Toggle => Some("flag := 1 - flag".to_owned()),
            Access::StartTimer => Some("start alarm".to_owned()),
            Access::StopTimer => Some("stop alarm".to_owned()),
        });
        statements.push(self.report(at, access == Access::Read));
        if matches!(access, Access::WriteThenRead(_)) {
            if self.sink == Sink::Message {
                statements.push("yield".to_owned());
            }
            statements.push(self.report(at, true));
        }
        // A copy of a packet, or a timer that is started again, repeats a report.
        if self.bounds.get("duplicate") > Some(&0) || at == 1 && self.threads[0].access == Access::StartTimer
        {
            self.reports.extend(self.reports.last().cloned());
        }
        statements.extend(self.threads[at].after.iter().map(ToString::to_string));
        statements.join("; ")
    }

    /// The statements by which a thread reports twice its number, plus the flag if it reads that.
    pub(super) fn report(&mut self, thread: usize, reads: bool) -> String {
        let least = 2 * thread;
        self.reports.push((least..=least + usize::from(reads)).collect());
        let number = if reads { format!("{least} + flag") } else { least.to_string() };
        match self.sink {
            Sink::Call => format!("await Store.Put({number})"),
            Sink::Message => format!("send Note({number}) to Store"),
            Sink::Both => {
                self.reports.push(vec![10 + least]);
                format!("send Note({number}) to Store; await Store.Put({})", 10 + least)
            }
        }
    }
}
