//! The code of handlers that read clocks.

use super::{MARKS, Store, Writer};

impl Writer {
    fn name(&mut self) -> String {
        self.names += 1;
        format!("x{}", self.names)
    }

    /// Writes with a further instant in scope.
    pub(super) fn with_instant<T>(&mut self, name: &str, write: impl FnOnce(&mut Self) -> T) -> T {
        self.instants.push(name.to_owned());
        let written = write(self);
        self.instants.pop();
        written
    }

    fn duration(&mut self) -> String {
        match self.random.below(8) {
            0 => "term".to_owned(),
            1 => format!("{} * 2", self.units(&[1])),
            2 => format!("(term - {})", self.units(&[1, 2])),
            _ => self.units(&[0, 1, 1, 1, 2, 2]),
        }
    }

    /// An instant that may be long ago.
    fn earlier(&mut self) -> String {
        if let Some(variable) = self.instants.last().cloned().filter(|_| !self.one_in(3)) {
            return variable;
        }
        let (part, key) = (self.name(), self.one_of(&["true", "n == 0"]));
        let store = self.node.store;
        match store {
            _ if self.one_in(2) => "t".to_owned(),
            Store::Plain => "kept".to_owned(),
            Store::Option => "kept.or(t)".to_owned(),
            Store::Tuple => format!("({{ let (_, {part}) = kept; {part} }})"),
            Store::List if self.one_in(2) => format!("max({part} for {part} in kept ++ [t])"),
            Store::List => "kept.first().or(now)".to_owned(),
            Store::Map => format!("kept.get({key}, t)"),
        }
    }

    pub(super) fn instant(&mut self) -> String {
        let (earlier, duration) = (self.earlier(), self.duration());
        match self.random.below(12) {
            0..=2 => "now".to_owned(),
            3 | 4 => format!("now + {duration}"),
            5 => format!("now - {duration}"),
            6 | 7 => {
                let other = self.earlier();
                self.using("max", format!("max({earlier}, {other})"))
            }
            8 => self.using("min", format!("min({earlier}, now + {duration})")),
            9 => format!("max({earlier} + {duration}, now)"),
            _ => earlier,
        }
    }

    /// A comparison. Few are of two earlier instants, for which no memory may be long enough.
    fn condition(&mut self) -> String {
        let (earlier, duration) = (self.earlier(), self.duration());
        let order = self.one_of(&["<", "<=", ">", ">="]);
        match self.random.below(50) {
            0 => {
                let other = self.earlier();
                self.using("two earlier instants", format!("{earlier} {order} {other}"))
            }
            1..=15 => self.using("difference", format!("now - {earlier} {order} {duration}")),
            16..=20 => format!("{earlier} - now {order} -{duration}"),
            21..=28 => {
                let sign = self.one_of(&["==", "!="]);
                self.using("equality", format!("{earlier} + {duration} {sign} now"))
            }
            29..=31 => format!("Some(now - {duration}) == Some({earlier})"),
            32..=40 => format!("now {order} {earlier} + {duration}"),
            _ => format!("{earlier} {order} now"),
        }
    }

    pub(super) fn guard(&mut self) -> String {
        if self.one_in(4) { format!(" when {}", self.condition()) } else { String::new() }
    }

    /// The body of a handler, which waits with a chance of one in `rarity`.
    pub(super) fn body(&mut self, may_send: bool, rarity: usize) -> String {
        (self.node.may_send, self.node.may_wait) = (may_send, self.one_in(rarity));
        let mut lines = vec![self.decision(), self.action()];
        if self.node.may_send && !self.one_in(4) {
            lines.push(self.send());
        }
        if self.node.may_wait {
            lines.push(self.wait());
        }
        if !self.node.is_server && self.one_in(2) {
            lines.push("output Done".to_owned());
        }
        lines.join("\n")
    }

    /// Mixes the outcome of a comparison into `n`.
    fn decision(&mut self) -> String {
        let (condition, action) = (self.condition(), self.action());
        let (then, otherwise) = self.one_of(&[(1, 0), (0, 1), (1, 2), (3, 0)]);
        format!(
            "if {condition} {{\nn := (2 * n + {then}) % {MARKS}\n{action}\n}} else {{\nn := (2 * n + {otherwise}) % {MARKS}\n}}"
        )
    }

    fn action(&mut self) -> String {
        let instant = self.instant();
        match (self.random.below(8), self.node.timer) {
            (0, Some(_)) if self.one_in(2) => "stop once".to_owned(),
            (0..=2, Some(true)) => "start once".to_owned(),
            (0..=3, Some(_)) => {
                let duration = self.time_to_wait();
                self.using("start after", format!("start once after {duration}"))
            }
            _ if self.one_in(2) => format!("t := {instant}"),
            _ => match self.node.store {
                Store::Plain => format!("kept := {instant}"),
                Store::Option => format!("kept := Some({instant})"),
                Store::Tuple => format!("kept := (true, {instant})"),
                Store::List => format!("kept.push({instant})\nif kept.len() > 2 {{ kept.pop_front() }}"),
                Store::Map => format!("kept[n == 0] := {instant}"),
            },
        }
    }

    /// A duration, or the time until an instant that may have passed.
    fn time_to_wait(&mut self) -> String {
        let duration = self.duration();
        if self.one_in(3) {
            format!("({} + {duration} - now)", self.earlier())
        } else {
            format!("({duration})")
        }
    }

    fn send(&mut self) -> String {
        let instant = self.instant();
        match (self.node.is_server, self.are_several) {
            (false, _) if self.has_server && !self.one_in(4) => format!("send Note({instant}) to B"),
            (_, true) => format!("broadcast Note({instant}) to A"),
            (_, false) => format!("send Note({instant}) to A"),
        }
    }

    /// A wait, and a decision that depends on an instant from before it or on its answer.
    fn wait(&mut self) -> String {
        let (name, instant, duration) = (self.name(), self.instant(), self.time_to_wait());
        let may_call = self.has_server && !self.node.is_server;
        let value = match self.random.below(if may_call { 10 } else { 5 }) {
            0 | 1 => self.using("sleep", format!("{instant}\nsleep {duration}")),
            2 => self.using("yield", format!("{instant}\nyield")),
            3 => self.using("await until", format!("{instant}\nawait until n % 2 == 0")),
            4 => {
                let condition = self.with_instant(&name, Self::condition);
                self.using("await until", format!("{instant}\nawait until {condition}"))
            }
            5 | 6 => self.using("call", format!("await B.Ask({instant})")),
            _ => self.using("within", format!("(await B.Ask({instant}) within {duration}).or(t)")),
        };
        format!("let {name} = {value}\n{}", self.with_instant(&name, Self::decision))
    }
}
