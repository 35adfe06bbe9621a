//! The properties: a claim for each valuation of the few things that they read.

use super::Writer;
use super::networks::Network;
use super::statements::Sink;

/// The most valuations that get a claim.
const VALUATIONS_MAX: usize = 60;

/// No handler waits at a client, and no packet is in flight.
const AT_REST: &[&str] = &[
    "packets.is_empty() && (forall c in Client: waiting(c) == 0)",
    "packets.len() == 0 && (forall c in Client: waiting(c) == 0)",
    "packets.is_empty()",
];

/// The text of the claims.
pub(super) struct Claims {
    /// Declarations of the system.
    pub(super) properties: String,
    /// Clauses of the check.
    pub(super) clauses: String,
}

impl Writer {
    pub(super) fn claims(&mut self, network: &Network) -> Claims {
        // One property passes, so that the search is complete and reports bounds and what never happened.
        let mut properties = "\n  invariant passes: true\n".to_owned();
        let mut views = vec![self.sink_view()];
        for _ in 0..self.pick(&[0, 1, 1, 1, 2]) {
            views.push(self.view(network));
        }
        if network.name == "custom" && views.len() < 3 && self.one_in(2) {
            views.extend(network.condition.map(both_ways));
        }
        if self.sink == Sink::Output || self.one_in(20) {
            properties += &self.monitors();
        }
        let at_rest = self.one_in(5).then(|| self.pick(AT_REST));
        let mut clauses = String::new();
        for (at, valuation) in self.valuations(&views).iter().enumerate() {
            match at_rest {
                Some(at_rest) if !self.one_in(4) => {
                    properties += &format!("  invariant i{at}: {at_rest} ==> !({valuation})\n");
                }
                _ if self.one_in(4) => properties += &format!("  invariant i{at}: !({valuation})\n"),
                _ => clauses += &format!("  reaches r{at}: {valuation}\n"),
            }
        }
        Claims { properties, clauses }
    }

    /// Conjunctions of one condition from each view: all of them, or a sample.
    fn valuations(&mut self, views: &[Vec<String>]) -> Vec<String> {
        let mut all = vec![Vec::new()];
        for view in views {
            let extended = |before: &Vec<String>| -> Vec<Vec<String>> {
                view.iter()
                    .map(|condition| [before.clone(), vec![format!("({condition})")]].concat())
                    .collect()
            };
            all = all.iter().flat_map(extended).collect();
        }
        while all.len() > VALUATIONS_MAX {
            all.remove(self.random.below(all.len()));
        }
        all.iter().map(|conditions| conditions.join(" && ")).collect()
    }

    /// Conditions that tell apart the results of handlers.
    fn sink_view(&mut self) -> Vec<String> {
        match self.sink {
            Sink::Call | Sink::Message => {
                let short = (0..3).map(|only| format!("[{only}]"));
                let long = (0..9).map(|both| format!("[{}, {}]", both / 3, both % 3));
                let logs = ["[]".to_owned()].into_iter().chain(short).chain(long);
                logs.map(|log| format!("Store.log == {log}")).collect()
            }
            Sink::Field => self.client_view("#.result", -1),
            Sink::Output => equal_to("Store.value", 0),
        }
    }

    /// Conditions that tell apart the values of one more thing.
    fn view(&mut self, network: &Network) -> Vec<String> {
        match (self.random.below(20), network.condition) {
            (0..=4, Some(condition)) => both_ways(condition),
            (5 | 6, _) => self.client_view("waiting(#)", 0),
            (7, _) => self.client_view("#.a", 0),
            (8, _) => self.client_view("#.b", 0),
            (9, _) => self.client_view("timers(#).len()", 0),
            (10, _) => {
                both_ways(self.pick(&["packets.is_empty()", "packets.len() == 0", "packets.len() > 0"]))
            }
            (11, _) if self.one_in(2) => equal_to("packets.len()", 0),
            (11, _) => equal_to("trace.len()", 0),
            (12..=14, _) if self.uses("Front") => equal_to(self.pick(&["waiting(Front)", "Front.a"]), 0),
            (12..=17, _) if self.uses("Replica") => equal_to("count(r in Replica if r.value != 0)", 0),
            _ => equal_to("Store.value", 0),
        }
    }

    /// Conditions on a number of each client, which is `#` in the expression. Few name a client.
    fn client_view(&mut self, expression: &str, least: i32) -> Vec<String> {
        if self.one_in(8) {
            return equal_to(&expression.replace('#', "Client[0]"), least);
        }
        let quantifiers: &[&str] = if self.clients == 1 { &["exists"] } else { &["exists", "forall"] };
        let of_client = expression.replace('#', "c");
        quantifiers
            .iter()
            .flat_map(|word| equal_to(&format!("{word} c in Client: {of_client}"), least))
            .collect()
    }

    /// Monitors that differ only in the number at which they fail.
    fn monitors(&mut self) -> String {
        let handlers = self.pick(&[
            "on output Done(n) { assert n != # }",
            "on output Done(n) { assert count == 0 || n != #; count := 1 }",
            "on output Done(n) { assert (n + Store.value) % 3 != # }",
            "on input Go(_) { count := 1 - count }\n    on output Done(n) { assert count == 1 || n != # }",
            "on input Go(_) { assert count == 0 || Store.value != #; count := 1 }",
            "on output Done(_) { assert forall c in Client: c.a != # }",
            "on step { if Store.value == # { assert count < 2; count += 1 } }",
        ]);
        let monitor = |number: usize| {
            let handlers = handlers.replace('#', &number.to_string());
            format!("  monitor Watch{number} {{\n    state count: int = 0\n    {handlers}\n  }}\n")
        };
        (0..3).map(monitor).collect()
    }

    pub(super) fn liveness(&mut self) -> String {
        let mut text = String::new();
        for at in 0..2 {
            let number = self.number();
            let results = self.sink_view();
            let result = self.random.pick(&results).clone();
            let claim = match self.random.below(6) {
                0 | 1 => "(c in Client): waiting(c) > 0 ~> waiting(c) == 0".to_owned(),
                2 => format!(": Store.value == {number} ~> ({result})"),
                3 => format!(": eventually !({result})"),
                4 => ": eventually always (forall c in Client: waiting(c) == 0)".to_owned(),
                _ => format!(": always eventually Store.value != {number}"),
            };
            text += &format!("  liveness l{at}{claim}\n");
        }
        text
    }
}

/// That an expression has each value from `least` to 2.
fn equal_to(expression: &str, least: i32) -> Vec<String> {
    (least..3).map(|value| format!("{expression} == {value}")).collect()
}

fn both_ways(condition: &str) -> Vec<String> {
    vec![condition.to_owned(), format!("!({condition})")]
}
