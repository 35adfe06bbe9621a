//! A generator of small systems with time.
//!
//! Their runs branch little, so that a small search sees several ticks. Each node mixes the outcomes of its comparisons into its field `n`,
//! and the check asks for the shortest run to each value of it.

mod code;
pub mod relays;

use std::collections::BTreeSet;

use crate::mutate::Random;
use crate::systems::System;

/// The number of values of the field `n`.
const MARKS: usize = 5;

/// The system of a seed. Its check has no bound on time or depth, and a line that begins with `holds`. Its text is not formatted.
pub fn write(seed: u64) -> System {
    let mut writer = Writer {
        random: Random::new(seed),
        uses: BTreeSet::new(),
        unit_ms: 0,
        are_several: false,
        has_server: false,
        node: Node::default(),
        instants: Vec::new(),
        names: 0,
    };
    writer.unit_ms = writer.one_of(&[1_000, 1_000, 250]);
    writer.are_several = writer.one_in(4);
    let rarity = if writer.are_several { 4 } else { 2 };
    writer.has_server = writer.one_in(rarity);
    let text = writer.system() + &writer.check();
    System { text, uses: writer.uses }
}

struct Writer {
    random: Random,
    uses: BTreeSet<&'static str>,
    /// Every duration is a multiple of it.
    unit_ms: usize,
    /// Whether there are two nodes of the kind `A`, which takes inputs. No code tells them apart.
    are_several: bool,
    /// Whether there is a node `B`, which takes calls.
    has_server: bool,
    node: Node,
    /// The variables in scope that are instants.
    instants: Vec<String>,
    names: usize,
}

/// What the current node has, and what its current handler may still do.
#[derive(Default)]
struct Node {
    is_server: bool,
    store: Store,
    /// Whether it has the timer `once`, and whether that has a duration.
    timer: Option<bool>,
    may_send: bool,
    may_wait: bool,
}

/// The type of the field `kept`, which has instants in it.
#[derive(Clone, Copy, Default)]
enum Store {
    #[default]
    Plain,
    Option,
    Tuple,
    List,
    Map,
}

impl Writer {
    fn one_in(&mut self, n: usize) -> bool {
        self.random.below(n) == 0
    }

    fn one_of<T: Copy>(&mut self, all: &[T]) -> T {
        *self.random.pick(all)
    }

    /// Notes that the system has a feature, and returns its code.
    fn using(&mut self, feature: &'static str, code: impl Into<String>) -> String {
        self.uses.insert(feature);
        code.into()
    }

    /// A duration of one of some numbers of units.
    fn units(&mut self, among: &[usize]) -> String {
        format!("{}ms", self.one_of(among) * self.unit_ms)
    }

    fn system(&mut self) -> String {
        let (term, client) = (self.units(&[1, 2]), self.node(false));
        let server = if self.has_server { self.node(true) } else { String::new() };
        let (invariant, monitor) = (self.invariant(), self.monitor());
        format!(
            "system S(term: Duration = {term}) {{\nmessage Note(sent: Time)\n{client}{server}{invariant}{monitor}}}\n"
        )
    }

    fn node(&mut self, is_server: bool) -> String {
        let store = self.one_of(&[Store::Plain, Store::Option, Store::Tuple, Store::List, Store::Map]);
        let timer = self.one_of(&[None, Some(false), Some(true), Some(true)]);
        self.node = Node { is_server, store, timer, ..Node::default() };
        let mut lines = vec![self.fields()];
        if is_server {
            let guard = self.guard();
            let body = self.with_instant("sent", |it| it.body(false, 4) + "\n" + &it.instant());
            lines.push(format!("on call Ask(sent: Time): Time{guard} {{\n{body}\n}}"));
        } else {
            let (guard, body) = (self.guard(), self.body(true, 2));
            lines.push(format!("input Go\noutput Done\non input Go{guard} {{\n{body}\n}}"));
        }
        let (guard, body) = self.with_instant("sent", |it| (it.guard(), it.body(false, 6)));
        lines.push(format!("on message Note(sent){guard} {{\n{body}\n}}"));
        lines.push(self.timers());
        for event in ["start", "reboot"] {
            if self.one_in(4) {
                lines.push(format!("on {event} {{\n{}\n}}", self.body(false, 4)));
            }
        }
        let head = match (is_server, self.are_several) {
            (true, _) => "B",
            (false, true) => "A[2]",
            (false, false) => "A",
        };
        format!("node {head} {{\n{}\n}}\n", lines.join("\n"))
    }

    fn fields(&mut self) -> String {
        let kept = match self.node.store {
            Store::Plain => format!("Time = now + {}", self.units(&[1, 2])),
            Store::Option => self.using("option", "Option<Time> = None"),
            Store::Tuple => self.using("tuple", "(bool, Time) = (false, now)"),
            Store::List => self.using("list", "List<Time> = []"),
            Store::Map => self.using("map", "Map<bool, Time> = map[]"),
        };
        let [first, second] = [(); 2].map(|()| self.one_of(&["", "durable "]));
        format!("durable state n: int = 0\n{first}state t: Time = now\n{second}state kept: {kept}")
    }

    fn timers(&mut self) -> String {
        let mut timers = Vec::new();
        if let Some(has_duration) = self.node.timer {
            let (from, to) = (self.units(&[1]), self.units(&[2, 3]));
            let schedule = match self.random.below(4) {
                _ if !has_duration => String::new(),
                0 | 1 => self.using("range", format!("after {from}..{to}")),
                2 => "after term".to_owned(),
                _ => format!("after {}", self.units(&[1, 2])),
            };
            timers.push(("once", schedule));
        }
        if self.one_in(4) {
            let period = self.units(&[1, 2, 2, 3]);
            timers.push(("beat", self.using("periodic timer", format!("every {period}"))));
        }
        let mut all = String::new();
        for (name, schedule) in timers {
            let may_send = name == "once" && self.one_in(3);
            let (guard, body) = (self.guard(), self.body(may_send, 3));
            if ["await", "sleep", "yield"].iter().any(|word| body.contains(word)) {
                self.uses.insert("timer whose handler waits");
            }
            // The choice draws no random number, so that each seed keeps the rest of its system.
            let fairness = if body.len() % 5 == 0 { "unfair " } else { "" };
            all += &format!("timer {name} {schedule}\n{fairness}on timeout {name}{guard} {{\n{body}\n}}\n");
        }
        all
    }

    /// A claim that some node of the kind `A`, which is called `a` in it, satisfies.
    fn for_some(&self, claim: &str) -> String {
        match self.are_several {
            true => format!("(exists a in A: {claim})"),
            false => format!("({})", claim.replace("a.", "A.")),
        }
    }

    fn invariant(&mut self) -> String {
        let (mark, limit) = (self.random.below(MARKS), self.units(&[0, 1, 2, 3]));
        let claim = match self.random.below(4) {
            0 if self.has_server => format!("a.now > B.now + {limit}"),
            1 if self.has_server => format!("a.now < a.t && B.now <= B.t + {limit}"),
            2 => format!("(exists p in packets: p.body is Note(sent) && a.now - sent > {limit})"),
            _ => format!("a.n == {mark} && a.now - a.t > {limit}"),
        };
        format!("invariant timely: !{}\n", self.for_some(&claim))
    }

    fn monitor(&mut self) -> String {
        if !self.one_in(3) {
            return String::new();
        }
        let limit = self.units(&[0, 1, 2]);
        let monitor = format!(
            "monitor prompt {{
               state asked: Option<Time> = None
               on input Go at a {{ asked := Some(a.now) }}
               on output Done at a {{ if let Some(since) = asked {{ assert a.now - since <= {limit} }} }}
             }}\n"
        );
        self.using("monitor", monitor)
    }

    fn check(&mut self) -> String {
        let network = self.one_of(&["sync", "async", "async", "flaky", "busy", "crash"]);
        let inputs = if self.are_several { 1 } else { self.one_of(&[1, 2, 2]) };
        let mut lines =
            vec![format!("under {network}"), self.clocks(), format!("bound input <= {inputs} per node")];
        lines.push(match network {
            "flaky" => "bound drop <= 1".to_owned(),
            "busy" => self.using("duplicate", "bound duplicate <= 1\nwithout drop"),
            "crash" => self.using("crash", "bound crash <= 1\nwithout drop, duplicate"),
            _ => String::new(),
        });
        if self.one_in(4) {
            lines.push(self.using("slip", "bound slip <= 1"));
        }
        if self.one_in(3) {
            lines.push("bound timeout <= 2".to_owned());
        }
        let monitor = if self.uses.contains("monitor") { ", prompt" } else { "" };
        lines.push(format!("bound packets <= 3\nholds timely, no_fault{monitor}"));
        for mark in 1..MARKS {
            lines.push(format!("reaches a{mark}: {}", self.for_some(&format!("a.n == {mark}"))));
            lines.extend(self.has_server.then(|| format!("reaches b{mark}: B.n == {mark}")));
        }
        format!("check \"generated\" S {{\n{}\n}}\n", lines.join("\n"))
    }

    fn clocks(&mut self) -> String {
        let arguments: [(&str, usize, &[usize]); 4] = [
            ("tick", 2, &[1]),
            ("skew", 3, &[1, 1, 2]),
            ("delay", 2, &[1, 1, 2]),
            ("late", 2, &[0, 0, 1, 2]),
        ];
        let mut given = Vec::new();
        for (name, rarity, units) in arguments {
            if self.one_in(rarity) {
                let value = self.units(units);
                given.push(self.using(name, format!("{name}: {value}")));
            }
        }
        if given.is_empty() { "clocks".to_owned() } else { format!("clocks({})", given.join(", ")) }
    }
}
