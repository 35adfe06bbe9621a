//! The bodies of handlers. Each works on a variable `x` and on the fields `a` and `b` of its node.

use super::Writer;

/// A form of statement that does not wait.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Action {
    Read,
    Write,
    Increment,
    Procedure,
    StartTimer,
    StopTimer,
    Return,
    Send,
    Choose,
    Assert,
    Publish,
    Spawn,
}

impl Action {
    /// The forms that a system may have besides reads and writes. Some are listed repeatedly.
    pub(super) const WEIGHTED: &[Self] = &[
        Self::Increment,
        Self::Increment,
        Self::Procedure,
        Self::Procedure,
        Self::StartTimer,
        Self::StartTimer,
        Self::StartTimer,
        Self::StopTimer,
        Self::Return,
        Self::Send,
        Self::Send,
        Self::Choose,
        Self::Assert,
        Self::Assert,
        Self::Publish,
    ];
}

/// A form of statement that waits.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Wait {
    Call,
    CallWithin,
    Retry,
    /// A call after which the store sends a message to the client, or calls it.
    Callback,
    Gateway,
    Quorum,
    Sleep,
    Yield,
    Until,
    Procedure,
    Loop,
}

impl Wait {
    /// The forms that all systems may have. Some are listed repeatedly.
    pub(super) const WEIGHTED: &[Self] = &[
        Self::Call,
        Self::Call,
        Self::Call,
        Self::CallWithin,
        Self::CallWithin,
        Self::Retry,
        Self::Callback,
        Self::Callback,
        Self::Gateway,
        Self::Gateway,
        Self::Gateway,
        Self::Quorum,
        Self::Quorum,
        Self::Sleep,
        Self::Yield,
        Self::Yield,
        Self::Until,
        Self::Until,
        Self::Procedure,
    ];
}

/// Where handlers leave their results.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Sink {
    /// The log of the store, by a call.
    Call,
    /// The log of the store, by a message.
    Message,
    /// The field `result` of the client.
    Field,
    /// An output, which monitors see.
    Output,
}

impl Sink {
    /// All sinks. Some are listed repeatedly.
    pub(super) const WEIGHTED: &[Self] = &[
        Self::Call,
        Self::Call,
        Self::Call,
        Self::Message,
        Self::Field,
        Self::Field,
        Self::Field,
        Self::Output,
    ];
}

/// What the code of a handler or procedure may do. No call leads back to its own handler.
#[derive(Clone, Copy)]
pub(super) struct Place {
    /// Whether the node is a client.
    pub(super) is_client: bool,
    /// The gateway that it may call.
    pub(super) gateway: Option<&'static str>,
    /// Whether it may make the store turn to the client.
    pub(super) may_call_back: bool,
    /// Whether it may await the procedure `ask`.
    pub(super) may_ask: bool,
    /// Whether it returns `x`.
    pub(super) has_result: bool,
}

impl Writer {
    /// A body that begins with `x` as `first`, and has up to so many waits, with actions around them.
    pub(super) fn body(&mut self, place: Place, first: &str, waits: usize) -> String {
        let mut lines = vec![format!("var x = {first}")];
        let waits = waits.min(self.waits_left);
        self.waits_left -= waits;
        for at in 0..=waits {
            if waits == 0 || self.one_in(2) {
                lines.push(self.action(place));
            }
            if self.one_in(6) {
                lines.push(self.action(place));
            }
            if at < waits {
                let wait = self.wait(place);
                lines.push(self.perhaps_conditional(wait));
            }
        }
        if place.has_result {
            lines.push("x".to_owned());
        } else if !self.one_in(if waits == 0 { 2 } else { 10 }) {
            lines.push(self.publish(place));
        }
        lines.dedup();
        format!("{{\n      {}\n    }}", lines.join("\n      "))
    }

    pub(super) fn field(&mut self) -> &'static str {
        self.pick(&["a", "a", "b"])
    }

    fn value(&mut self) -> &'static str {
        self.pick(&["x", "x", "1", "2", "(x + 1) % 3"])
    }

    fn local(&mut self) -> String {
        self.locals += 1;
        format!("v{}", self.locals)
    }

    pub(super) fn duration(&mut self) -> &'static str {
        self.pick(&["1s", "2s"])
    }

    fn perhaps_conditional(&mut self, statement: String) -> String {
        if !self.one_in(7) {
            return statement;
        }
        let read = self.pick(&["x", "x", "a", "b"]);
        format!("if {read} {} {} {{ {statement} }}", self.pick(&["==", "!=", "!="]), self.number())
    }

    fn action(&mut self, place: Place) -> String {
        let field = self.field();
        let action = *self.random.pick(&self.actions);
        let statement = match action {
            Action::Read if self.one_in(2) => format!("x := {field}"),
            Action::Read => format!("x := (x + {field}) % 3"),
            Action::Write => format!("{field} := {}", self.value()),
            Action::Increment => format!("{field} := ({field} + 1) % 3"),
            Action::Procedure => {
                self.used.insert("touch");
                "x := touch(x)".to_owned()
            }
            Action::StartTimer | Action::StopTimer => {
                self.used.insert("timer");
                if action == Action::StopTimer || self.one_in(5) { "stop t" } else { "start t" }.to_owned()
            }
            Action::Return => {
                format!("if x == {} {{ return{} }}", self.number(), if place.has_result { " x" } else { "" })
            }
            Action::Send => {
                self.used.insert("Set");
                format!("send Set({}) to Store", self.value())
            }
            Action::Choose => {
                let chosen = self.local();
                let among = self.pick(&["[0, 1]", "[x, 2]", "0..a"]);
                format!("choose {chosen} in {among}; x := {chosen}")
            }
            Action::Assert => format!("assert x + {} != {}", self.pick(&["0", "a", "b"]), 1 + self.number()),
            // Only handlers that run a few times spawn threads.
            Action::Spawn if place.may_call_back => {
                self.used.insert("work");
                format!("spawn work({})", self.value())
            }
            Action::Publish | Action::Spawn => self.publish(place),
        };
        self.perhaps_conditional(statement)
    }

    fn publish(&mut self, place: Place) -> String {
        match self.sink {
            Sink::Call => "await Store.Log(x)",
            Sink::Message => "send Note(x) to Store",
            Sink::Field if place.is_client => "result := x",
            Sink::Output if place.is_client => "output Done(x)",
            Sink::Field | Sink::Output => "a := x",
        }
        .to_owned()
    }

    fn wait(&mut self, place: Place) -> String {
        match (*self.random.pick(&self.waits), place.gateway) {
            (Wait::Gateway, Some(gateway)) => {
                self.used.insert(gateway);
                let call = format!("{gateway}.Relay({})", self.value());
                let has_timeout = self.one_in(4);
                self.awaited(&call, has_timeout)
            }
            (Wait::Callback, _) if place.may_call_back => {
                let name = self.pick(&["Notify", "Notify", "Consult"]);
                self.used.insert(name);
                let has_timeout = self.one_in(4);
                self.awaited(&format!("Store.{name}(x)"), has_timeout)
            }
            (Wait::Procedure, _) if place.may_ask => {
                self.used.insert("ask");
                "x := await ask(x)".to_owned()
            }
            (
                wait @ (Wait::Call | Wait::CallWithin | Wait::Gateway | Wait::Callback | Wait::Procedure),
                _,
            ) => {
                let call = self.store_call();
                self.awaited(&call, wait == Wait::CallWithin)
            }
            (Wait::Retry, _) => {
                let call = self.store_call();
                let answer = self.local();
                let attempt = format!("if {answer} == None {{ {answer} := await {call} within 1s }}");
                format!(
                    "var {answer}: Option<int> = None; for _ in 0..2 {{ {attempt} }}; x := {answer}.or(2)"
                )
            }
            (Wait::Loop, _) => self.repetition(place),
            (Wait::Quorum, _) => self.quorum(),
            (Wait::Sleep, _) => format!("sleep {}", self.duration()),
            (Wait::Yield, _) => "yield".to_owned(),
            (Wait::Until, _) => {
                // The last two conditions fault if the field is 2.
                let condition = self.pick(&[
                    "a != 0",
                    "a != 1",
                    "a != 2",
                    "b == 0",
                    "b != x",
                    "a == b",
                    "[1, 0][a] == 1",
                    "[0, 1][a] == 1",
                ]);
                format!("await until {condition}")
            }
        }
    }

    /// A loop, which may have no end.
    fn repetition(&mut self, place: Place) -> String {
        let wait = match self.random.below(5) {
            0 => "yield".to_owned(),
            1 => format!("sleep {}", self.duration()),
            _ => {
                let (call, has_timeout) = (self.store_call(), self.one_in(8));
                self.awaited(&call, has_timeout)
            }
        };
        let (field, number) = (self.field(), self.number());
        let action = match self.action(Place { may_call_back: false, ..place }) {
            // Nothing would limit these packets.
            action if action.contains("send ") || action.contains("output ") => format!("x := {field}"),
            action => action,
        };
        match self.random.below(4) {
            0 => format!("while x != {number} {{ {wait}; {action} }}"),
            1 => format!("while {field} != {number} {{ {wait}; {action} }}"),
            2 => format!("loop {{ {wait}; if x == {number} {{ break }}; {action} }}"),
            _ => format!("loop {{ {wait}; if x == {number} {{ continue }}; {action}; break }}"),
        }
    }

    fn store_call(&mut self) -> String {
        let name = self.pick(&["Get", "Get", "Swap", "Swap", "Swap", "Next", "Next", "Take", "Slow"]);
        self.used.insert(name);
        match name {
            "Swap" | "Slow" => format!("Store.{name}({})", self.value()),
            _ => format!("Store.{name}"),
        }
    }

    fn awaited(&mut self, call: &str, has_timeout: bool) -> String {
        if has_timeout {
            format!("x := (await {call} within {}).or({})", self.duration(), self.number())
        } else if self.one_in(5) {
            format!("await {call}")
        } else {
            format!("x := await {call}")
        }
    }

    fn quorum(&mut self) -> String {
        self.used.insert("Replica");
        let answers = self.local();
        let count = self.pick(&["majority", "majority", "all", "1", "2"]);
        let call = format!("await {count} of Replica.Exchange({})", self.value());
        let summary = self.pick(&["max", "min", "sum"]);
        let result = format!("x := {summary}(each for each in {answers}.values()) % 3");
        if self.one_in(4) {
            format!("if {call} within 1s is Some({answers}) {{ {result} }}")
        } else {
            format!("let {answers} = {call}; {result}")
        }
    }
}
