//! Twists: what a race has besides its two threads, through which steps can depend on each other.
//!
//! Most twists take the conflict of the threads away. It would make their steps loud, and then no other
//! condition is needed.

use super::Race;
use super::threads::{Access, Sink, Starter};

#[derive(Clone, Copy)]
pub(super) enum Twist {
    /// Only the conflict of the threads.
    None,
    /// Some rules are enabled only before a variable of the network changes, and others only after.
    Phases(Switch),
    /// The client crashes, and reports its flag when it reboots.
    Crash,
    /// A thread sets the flag for one step only, which a crash makes last.
    TornWrite,
    Duplicate,
    /// A delivery takes two copies of a packet.
    GreedyDelivery,
    /// A thread needs several answers, each of which is sent after a wait.
    SlowQuorum,
    /// Claims ask about this condition too.
    View(&'static str),
    /// The network must not be empty at some length of the log.
    Constraint,
    /// Messages keep their order, and calls overtake them.
    Ordered,
    /// A third thread waits for a condition that faults once the flag is set.
    FaultyCondition,
    /// Both threads fault, so the shorter run decides.
    Assertions,
    /// A thread has more quiet steps in a row than a chain may have.
    LongChain,
    /// A bound of 0 holds back the end of a wait.
    ZeroBound,
    /// Bounds are reached only after a choice that random runs hardly ever make.
    RareBound,
    /// A bound on `packets` or `depth`, with its least and greatest limit.
    Limit(&'static str, usize, usize),
    /// A monitor with this handler.
    Monitor(&'static str),
}

/// What separates two phases.
#[derive(Clone, Copy)]
pub(super) enum Switch {
    /// A variable that is about no node.
    Global,
    /// Whether the node of the event, or the sender of the packet, is in a set.
    OwnNode,
    /// Whether the store is in that set.
    OtherNode,
}

impl Twist {
    /// Their number is a prime, so that each meets every other choice that a seed makes in turn.
    pub(super) const IN_TURN: &[Self] = &[
        Self::None,
        Self::Phases(Switch::Global),
        Self::Crash,
        Self::View("packets.is_empty()"),
        Self::None,
        Self::Duplicate,
        Self::SlowQuorum,
        Self::Limit("packets", 1, 1),
        Self::None,
        Self::Phases(Switch::OwnNode),
        Self::Constraint,
        Self::View("packets.len() == 2"),
        Self::None,
        Self::Ordered,
        Self::FaultyCondition,
        Self::Monitor("on step { if Store.log == [] { assert count < 2; count += 1 } }"),
        Self::None,
        Self::Phases(Switch::OtherNode),
        Self::Assertions,
        Self::View("waiting(Client) == 2"),
        Self::None,
        Self::LongChain,
        Self::ZeroBound,
        Self::Limit("depth", 2, 5),
        Self::GreedyDelivery,
        Self::TornWrite,
        Self::RareBound,
        Self::Monitor("on output Done { assert count == 0 || Store.log != []; count := 1 }"),
        Self::None,
    ];
}

impl Race {
    pub(super) fn apply(&mut self, twist: Twist) {
        if !matches!(twist, Twist::None) && !self.one_in(6) {
            self.threads[0].access = self.pick(&[Access::None, Access::Write(1)]);
            self.threads[1].access = Access::None;
        }
        match twist {
            Twist::None => {}
            Twist::Phases(switch) => self.phases(switch),
            Twist::Crash => self.crash(),
            Twist::TornWrite => {
                self.crash();
                self.threads[0].before = vec!["yield; flag := 1; yield; flag := 0; yield"];
                self.threads[0].access = Access::None;
                self.threads[1].access = Access::None;
            }
            Twist::GreedyDelivery => {
                self.bounds.insert("duplicate", 2);
                self.sink = Sink::Call;
                let twice = "packets.remove(p); packets.remove(p)";
                self.rules.push(format!("rule take(p in packets) {{ {twice}; deliver p }}"));
                self.rules.push("restrict deliver(p) when false".to_owned());
            }
            Twist::Duplicate => {
                let copies = self.pick(&[1, 1, 2]);
                self.bounds.insert("duplicate", copies);
            }
            Twist::SlowQuorum => self.any_thread().push("await all of Laggard.Get"),
            Twist::View(view) => {
                self.view = Some(view);
                let drops = self.pick(&[0, 1, 1]);
                self.bounds.insert("drop", drops);
            }
            Twist::Constraint => {
                self.sink = Sink::Message;
                self.clauses.push("constraint packets.is_empty() ==> Store.log.len() != 1".to_owned());
            }
            Twist::Ordered => {
                self.sink = Sink::Both;
                // A rule that drops ordered packets keeps all steps from being lazy.
                self.bounds.remove("drop");
                self.clauses.push("ordered Note".to_owned());
            }
            Twist::FaultyCondition => self.faulty_condition(),
            Twist::Assertions => {
                let yields = 1 + self.random.below(4);
                self.threads[0].before = [vec!["yield"; yields], vec!["assert flag == 2"]].concat();
                self.threads[1].after.push("assert false");
            }
            Twist::LongChain => {
                self.threads[0].before = vec!["for _ in 0..60 { yield }"];
                self.threads[1].before = vec!["await Store.Get"; 2];
            }
            Twist::ZeroBound => {
                self.bounds.insert("timeout", 0);
                self.any_thread().extend(["yield", "sleep 1s"]);
            }
            Twist::RareBound => self.rare_bound(),
            Twist::Limit(bound, least, most) => {
                let limit = least + self.random.below(most - least + 1);
                self.bounds.insert(bound, limit);
                self.sink = self.pick(&[Sink::Call, Sink::Message, Sink::Message]);
            }
            Twist::Monitor(handler) => {
                self.members.push("output Done; input Ping; on input Ping { output Done }".to_owned());
                self.bounds.insert("input Ping", 1);
                self.any_thread().push("output Done");
                self.declarations.push(format!("monitor Watch {{ state count: int = 0; {handler} }}"));
            }
        }
    }

    /// The statements before the access of one of the threads.
    fn any_thread(&mut self) -> &mut Vec<&'static str> {
        &mut self.threads[self.random.below(2)].before
    }

    fn phases(&mut self, switch: Switch) {
        let [of_event, of_packet] = match switch {
            Switch::Global => ["open"; 2],
            Switch::OwnNode => ["n in off", "p.src in off"],
            Switch::OtherNode => ["nodes[0] in off"; 2],
        };
        if matches!(switch, Switch::Global) {
            self.rules.push("var open: bool = false; rule switch when !open { open := true }".to_owned());
        } else {
            // No step of the client is lazy while the client itself can be switched.
            let only = if matches!(switch, Switch::OtherNode) { " && n == nodes[0]" } else { "" };
            let rule = format!("rule switch(n in nodes) when n not in off{only} {{ off.insert(n) }}");
            self.rules.push(format!("var off: Set<Node> = set[]; {rule}"));
            self.bounds.insert("switch", 2);
        }
        // A step is lost if it is put off until its packet can arrive, so mostly events come first.
        let rules = [
            ("input(n, i)", of_event, true),
            ("timeout(n, t)", of_event, true),
            ("deliver(p)", of_packet, false),
        ];
        for (rule, condition, mostly_early) in rules {
            let sign = if mostly_early == self.one_in(8) { "" } else { "!" };
            self.rules.push(format!("restrict {rule} when {sign}({condition})"));
        }
    }

    fn crash(&mut self) {
        self.bounds.insert("crash", 1);
        self.bounds.insert("crash Store", 0);
        self.bounds.entry("duplicate").or_insert(0);
        self.threads[0].before.push("yield");
        // The step that the crash follows may depend on one at another node.
        if self.one_in(2) {
            self.threads[0].access = Access::None;
            self.threads[1].starter = Starter::Message;
            self.threads[1].before.clear();
            self.threads[1].access = Access::Read;
        }
        let report = self.report(2, true);
        self.members.push(format!("on reboot {{ flag := 1 - flag; {report} }}"));
    }

    fn faulty_condition(&mut self) {
        self.start.push("await until [false][flag]".to_owned());
        for thread in self.threads.iter_mut().filter(|thread| thread.starter == Starter::Start) {
            thread.starter = Starter::Input;
        }
        let setter = self.random.below(2);
        self.threads[setter].access = Access::Write(1);
        self.threads[1 - setter].access = Access::None;
        self.threads[1 - setter].before.push("yield");
    }

    /// A drop is futile, and a timeout leads back to a world that had more of its bound left.
    fn rare_bound(&mut self) {
        let rarely = "send Noise to self; send Noise to self";
        self.start.insert(0, format!("choose luck in 0..500; if luck == 0 {{ {rarely} }}"));
        self.declarations.push("message Noise".to_owned());
        self.members.push("on message Noise { start beat }".to_owned());
        self.members.push("timer beat after 1s; on timeout beat { send Noise to self }".to_owned());
        self.bounds.remove("drop");
        self.bounds.extend([("drop Noise", 1), ("timeout beat", 1)]);
    }
}
