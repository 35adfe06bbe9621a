//! The nodes. Callers are written before those that they call, which get only the handlers that are used.

use super::Writer;
use super::statements::{Place, Sink};

/// The handlers of the store, each with the name under which it is used.
const STORE_HANDLERS: &[(&str, &str)] = &[
    ("Get", "on call Get: int { value }"),
    ("Swap", "on call Swap(n: int): int { let old = value; value := n; old }"),
    ("Next", "on call Next: int { value := (value + 1) % 3; value }"),
    ("Take", "on call Take: int when value > 0 { choose less in 0..value; value := less; less }"),
    ("Slow", "on call Slow(n: int): int { let old = value; yield; value := (old + n) % 3; old }"),
    ("Notify", "on call Notify(n: int): int from c: Client { send Hint(n) to c; value }"),
    ("Consult", "on call Consult(n: int): int from c: Client { value := await c.Peek(n); value }"),
    ("Set", "on message Set(n) { value := n }"),
];

impl Writer {
    /// The messages and nodes of the system.
    pub(super) fn nodes(&mut self) -> String {
        let mut text = "  message Note(n: int) | Set(n: int) | Hint(n: int)\n".to_owned();
        text += &self.client();
        for (name, next) in [("Front", Some("Back")), ("Back", None)] {
            if self.uses(name) {
                text += &self.gateway(name, next);
            }
        }
        if self.uses("Replica") {
            text += &self.replica();
        }
        text + &self.store()
    }

    fn client(&mut self) -> String {
        let place = Place {
            is_client: true,
            gateway: Some("Front"),
            may_call_back: true,
            may_ask: true,
            has_result: false,
        };
        let mut members = vec![
            "output Done(n: int)".to_owned(),
            format!("{}state result: int = -1", self.durability()),
            "input Go(n: int)".to_owned(),
        ];
        let waits = self.pick(&[1, 1, 2, 2, 3]);
        members.push(format!("on input Go(n){} {}", self.guard(), self.body(place, "n", waits)));
        if self.one_in(2) {
            self.used.insert("Other");
            members.push("input Other".to_owned());
            let body = self.side_body(place);
            if self.one_in(5) {
                // This input needs no bound.
                self.used.insert("spent");
                members.push("durable state spent: bool = false".to_owned());
                let body = body.replacen('{', "{\n      spent := true", 1);
                members.push(format!("on input Other when !spent {body}"));
            } else {
                members.push(format!("on input Other{} {body}", self.guard()));
            }
        }
        if self.clients < 3 && self.one_in(4) {
            members.push(format!("on start {}", self.body(place, "0", 1)));
        }
        if self.uses("crash") && !self.one_in(3) {
            members.push(format!("on reboot {}", self.side_body(place)));
        }
        let place = Place { gateway: None, may_call_back: false, ..place };
        if self.uses("work") {
            self.waits_left += 1;
            let waits = self.pick(&[0, 1, 1]);
            members.push(format!("proc work(n: int) {}", self.body(place, "n", waits)));
        }
        let waits = self.pick(&[0, 0, 1]);
        if self.uses("Notify") {
            members.push(format!("on message Hint(n){} {}", self.guard(), self.body(place, "n", waits)));
        }
        if self.uses("Consult") {
            let place = Place { has_result: true, ..place };
            members.push(format!(
                "on call Peek(n: int): int{} {}",
                self.guard(),
                self.body(place, "n", waits)
            ));
        }
        members.extend(self.common_members(place));
        node(&format!("Client[{}]", self.clients), &members)
    }

    /// A node that waits while it serves a call.
    fn gateway(&mut self, name: &str, next: Option<&'static str>) -> String {
        let place =
            Place { is_client: false, gateway: next, may_call_back: false, may_ask: true, has_result: true };
        self.waits_left = self.pick(&[1, 1, 2]);
        let mut members = vec![format!("on call Relay(n: int): int {}", self.body(place, "n", 2))];
        members.extend(self.common_members(Place { gateway: None, has_result: false, ..place }));
        node(name, &members)
    }

    /// The fields of a client or gateway, and the timer and the procedures that its handlers use.
    fn common_members(&mut self, place: Place) -> Vec<String> {
        let first = if self.one_in(15) { "in [0, 1]" } else { "= 0" };
        let mut members = vec![
            format!("{}state a: int = 0", self.durability()),
            format!("{}state b: int {first}", self.durability()),
        ];
        if self.uses("timer") || (place.is_client && self.one_in(8)) {
            let repeats = !self.uses("timer") || self.one_in(6);
            members.push(format!("timer t {} {}", if repeats { "every" } else { "after" }, self.duration()));
            members.push(format!("on timeout t{} {}", self.guard(), self.side_body(place)));
            self.used.insert("t");
        }
        if self.used.remove("ask") {
            self.waits_left += 1;
            let body = self.body(Place { may_ask: false, has_result: true, ..place }, "n", 1);
            members.push(format!("proc ask(n: int): int {body}"));
        }
        // Only the procedure uses the timer.
        if self.used.remove("timer") && !members.iter().any(|member| member.starts_with("timer")) {
            members.push("timer t after 1s".to_owned());
            members.push("on timeout t { a := 2 }".to_owned());
        }
        if self.used.remove("touch") {
            let body = self.pick(&["(n + a) % 3", "a := n; n", "let old = b; b := n; old"]);
            members.push(format!("proc touch(n: int): int {{ {body} }}"));
        }
        members
    }

    /// The short body of a handler that interferes with the main one.
    fn side_body(&mut self, place: Place) -> String {
        let first = self.pick(&["a", "a", "b", "(a + b) % 3", "(a + 2 * b) % 3", "0", "2"]);
        let waits = self.pick(&[0, 1, 1]);
        self.body(place, first, waits)
    }

    fn guard(&mut self) -> String {
        if self.one_in(6) {
            format!(" when {} != {}", self.field(), 1 + self.random.below(2))
        } else {
            String::new()
        }
    }

    fn durability(&mut self) -> &'static str {
        self.pick(&["", "durable ", "durable "])
    }

    fn replica(&mut self) -> String {
        let update = self.pick(&["n", "(value + 1) % 3", "max(value, n)"]);
        let members = [
            format!("{}state value: int = 0", self.durability()),
            format!("on call Exchange(n: int): int {{ let old = value; value := {update}; old }}"),
        ];
        node(&format!("Replica[{}]", self.replicas), &members)
    }

    fn store(&mut self) -> String {
        let mut members = vec![
            format!("{}state value: int = {}", self.durability(), self.number()),
            "durable state log: List<int> = []".to_owned(),
        ];
        let append = "{ if log.len() < 2 { log.push(n) } }";
        match self.sink {
            Sink::Call => members.push(format!("on call Log(n: int) {append}")),
            Sink::Message => members.push(format!("on message Note(n) {append}")),
            Sink::Field | Sink::Output => {}
        }
        for (name, handler) in STORE_HANDLERS {
            // A handler that nothing calls gets a note, which reductions must keep.
            if self.uses(name) || (*name == "Get" && self.one_in(4)) {
                members.push((*handler).to_owned());
            }
        }
        node("Store", &members)
    }
}

fn node(head: &str, members: &[String]) -> String {
    format!("\n  node {head} {{\n    {}\n  }}\n", members.join("\n    "))
}
