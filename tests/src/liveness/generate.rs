//! Draws a system of the family.

use super::family::{
    Action, Atom, Check, Claim, Clocks, Condition, Event, Fairness, Form, Handler, Kind, Network, Role, Room,
    Rule, Statement, System, Ticks,
};
use crate::mutate::Random;

/// The number of liveness properties of a system.
const CLAIMS: usize = 5;

/// The system of a seed. It may have infinitely many worlds.
pub(super) fn system(seed: u64) -> System {
    let mut generator = Generator::new(seed);
    let (server, client) = match generator.flavour {
        Flavour::Beats => generator.beats(),
        Flavour::Probes => generator.probes(),
        Flavour::Haste => generator.haste(),
        Flavour::Messages | Flavour::Calls | Flavour::Threads => generator.mixture(),
    };
    System {
        server,
        client,
        clients: if generator.percent(8) { 2 } else { 1 },
        has_instants: generator.has_instants,
        network: generator.network(),
        clocks: generator.has_clocks.then(|| generator.clocks()),
        claims: (0..CLAIMS).map(|_| generator.claim()).collect(),
        invariant: (0..3).map(|_| generator.atom()).collect(),
        reduces: generator.percent(25),
        checks: generator.checks(),
    }
}

/// What a system mostly does.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Flavour {
    /// Any handlers, which never wait.
    Messages,
    /// Any handlers, which make calls.
    Calls,
    /// Any handlers, which sleep, yield and wait for each other.
    Threads,
    /// Heartbeats that overlap, and differ only in their instants.
    Beats,
    /// Equal calls that overlap, again and again.
    Probes,
    /// A timer that may be due at once again and again, so that time may stop.
    Haste,
}

/// How often a fault can happen.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Frequency {
    Never,
    Once,
    Unbounded,
}

fn always(action: Action) -> Statement {
    Statement { condition: None, action }
}

/// A handler without a guard and without a fairness of its own.
fn plain(event: Event, body: Vec<Statement>) -> Handler {
    Handler { event, guard: Vec::new(), fairness: None, body }
}

struct Generator {
    random: Random,
    flavour: Flavour,
    has_clocks: bool,
    has_instants: bool,
    /// Whether handlers may declare their fairness.
    declares_fairness: bool,
}

impl Generator {
    fn new(seed: u64) -> Self {
        use Flavour::{Beats, Calls, Haste, Messages, Probes, Threads};
        let mut random = Random::new(seed);
        let flavours =
            [Messages, Beats, Calls, Calls, Probes, Probes, Probes, Probes, Threads, Threads, Haste];
        let flavour = *random.pick(&flavours);
        let (clocks_percent, instants_percent) = match flavour {
            Messages => (30, 100),
            Beats => (100, 100),
            Calls => (70, 25),
            Probes => (75, 25),
            Threads => (35, 25),
            Haste => (100, 25),
        };
        let has_clocks = random.below(100) < clocks_percent;
        let has_instants = has_clocks && random.below(100) < instants_percent;
        let declares_fairness = random.below(100) < 35;
        Self { random, flavour, has_clocks, has_instants, declares_fairness }
    }

    fn one_of<T: Copy>(&mut self, things: &[T]) -> T {
        *self.random.pick(things)
    }

    /// True in so many of a hundred cases.
    fn percent(&mut self, cases: usize) -> bool {
        self.random.below(100) < cases
    }

    fn update(&mut self) -> Action {
        self.one_of(&[Action::Set(1), Action::Set(1), Action::Set(0), Action::Flip])
    }

    /// A call, mostly with an update that depends on how it ends.
    fn call(&mut self, tag: u8, within: Option<Ticks>) -> Vec<Statement> {
        use Condition::{Answered, Got, TimedOut};
        let mut body = vec![always(Action::Call(tag, within))];
        if self.percent(70) {
            let condition = Some(self.one_of(&[Answered, Answered, TimedOut, Got(1)]));
            body.push(Statement { condition, action: self.update() });
        }
        body
    }

    /// A handler around a body: with a guard, a fairness, a limit on its threads and an answer.
    fn handler(&mut self, event: Event, body: Vec<Statement>) -> Handler {
        use Fairness::{Strong, Unfair, Weak};
        let mut handler = plain(event, body);
        if event == Event::Start {
            return handler;
        }
        let is_call = matches!(event, Event::Call(_));
        if self.percent(25) {
            handler.guard.push(Condition::Is(self.one_of(&[0, 0, 1])));
        }
        if self.has_instants && event.is_packet() && self.percent(if is_call { 20 } else { 60 }) {
            handler.guard.push(Condition::PacketIsFresh(self.one_of(&[1, 2])));
        }
        if self.declares_fairness {
            handler.fairness = self.one_of(&[None, Some(Unfair), Some(Weak), Some(Strong), Some(Strong)]);
        }
        // A timer does not fire while its handler waits, and `Threads` has a bound on inputs.
        let is_limited = match event {
            Event::Timeout(_) => true,
            Event::Input(_) => self.flavour == Flavour::Threads,
            _ => false,
        };
        if !is_limited && handler.body.iter().any(|statement| statement.action.waits()) {
            handler.guard.push(Condition::IsFree);
            handler.body.insert(0, always(Action::Enter));
            handler.body.push(always(Action::Leave));
        }
        if is_call {
            let answer = if self.percent(30) { Action::AnswerState } else { Action::AnswerZero };
            handler.body.push(always(answer));
        }
        handler
    }

    /// The server and the client of [`Flavour::Beats`].
    fn beats(&mut self) -> (Kind, Kind) {
        let client = Kind {
            timers: vec![Some(self.one_of(&[1, 1, 1, 2]))],
            handlers: vec![plain(Event::Timeout(0), vec![always(Action::SendNow(0))])],
        };
        let reaction = if self.percent(40) { Action::KeepPacket } else { self.update() };
        let mut handlers = vec![self.handler(Event::Message(0), vec![always(reaction)])];
        if self.percent(40) {
            let body = vec![always(self.update())];
            let has_guard = !handlers[0].guard.is_empty();
            let other =
                if has_guard { plain(Event::Message(0), body) } else { self.handler(Event::Input(0), body) };
            handlers.push(other);
        }
        (Kind { timers: Vec::new(), handlers }, client)
    }

    /// The server and the client of [`Flavour::Probes`].
    fn probes(&mut self) -> (Kind, Kind) {
        let mut client = Kind::default();
        let mut start = Vec::new();
        let within = self.one_of(&[None, Some(1), Some(2), Some(2), Some(3)]);
        let timers: usize = self.one_of(&[1, 2, 2]);
        for timer in 0..timers {
            let period = self.one_of(&[1, 2, 2]);
            let mut body = self.call(0, within);
            if self.percent(30) {
                client.timers.push(Some(period));
            } else {
                client.timers.push(None);
                start.push(always(Action::Start(timer, timer as Ticks)));
                if self.percent(50) {
                    body.insert(0, always(Action::Start(timer, period)));
                } else {
                    body.push(always(Action::Start(timer, self.one_of(&[0, 0, 1]))));
                }
            }
            client.handlers.push(self.handler(Event::Timeout(timer), body));
        }
        // A single call, which could starve behind the repeated ones.
        if self.percent(if timers == 1 { 60 } else { 10 }) {
            let within = self.one_of(&[None, None, Some(2)]);
            start.extend(self.call(0, within));
        }
        client.handlers.push(plain(Event::Start, start));

        let body = if self.percent(40) { vec![always(self.update())] } else { Vec::new() };
        let mut handlers = vec![self.handler(Event::Call(0), body)];
        if !handlers[0].guard.is_empty() && self.percent(60) {
            let body = vec![always(self.update())];
            handlers.push(self.handler(Event::Input(0), body));
        }
        (Kind { timers: Vec::new(), handlers }, client)
    }

    /// The server and the client of [`Flavour::Haste`].
    fn haste(&mut self) -> (Kind, Kind) {
        let start = vec![always(Action::Start(0, self.one_of(&[1, 2, 3])))];
        let condition = Some(Condition::Is(self.one_of(&[0, 1, 1])));
        let mut again =
            vec![always(Action::Start(0, 1)), Statement { condition, action: Action::Start(0, 0) }];
        if self.percent(30) {
            again.push(always(self.update()));
        }
        let mut handlers = vec![plain(Event::Start, start), self.handler(Event::Timeout(0), again)];
        let mut server = Kind::default();
        let body = vec![always(self.update())];
        if self.percent(50) {
            handlers.push(self.handler(Event::Input(0), body));
        } else {
            handlers.push(self.handler(Event::Message(0), body));
            let event = self.one_of(&[Event::Start, Event::Input(0)]);
            server.handlers.push(self.handler(event, vec![always(Action::SendNow(0))]));
        }
        (server, Kind { timers: vec![None], handlers })
    }

    /// A server and a client with any handlers. Each packet that one of them sends gets a handler too.
    fn mixture(&mut self) -> (Kind, Kind) {
        let mut server = Kind::default();
        let mut client = Kind::default();
        let mut events = vec![(Role::Server, Event::Start), (Role::Client, Event::Start)];
        let (timer_percent, inputs) = match self.flavour {
            Flavour::Messages => (80, [0, 1, 1]),
            Flavour::Threads => (20, [1, 2, 2]),
            _ => (50, [0, 1, 1]),
        };
        if self.percent(timer_percent) {
            client.timers.push(self.one_of(&[None, Some(1), Some(1), Some(2)]));
            events.push((Role::Client, Event::Timeout(0)));
        }
        let inputs: usize = self.one_of(&inputs);
        for input in 0..inputs {
            events.push((self.one_of(&[Role::Server, Role::Client, Role::Client]), Event::Input(input)));
        }
        events.sort_by_key(|(role, _)| *role == Role::Client);
        let mut next = 0;
        while let Some(&(role, event)) = events.get(next) {
            let (kind, peer) = match role {
                Role::Server => (&mut server, Role::Client),
                Role::Client => (&mut client, Role::Server),
            };
            let body = self.body(role, event, kind.timers.contains(&None));
            for statement in &body {
                let caused = match statement.action {
                    Action::SendNow(tag) | Action::SendKept(tag) => (peer, Event::Message(tag)),
                    Action::Call(tag, _) => (peer, Event::Call(tag)),
                    _ => continue,
                };
                if !events.contains(&caused) {
                    events.push(caused);
                }
            }
            kind.handlers.push(self.handler(event, body));
            next += 1;
        }
        (server, client)
    }

    /// Any statements for an event.
    fn body(&mut self, role: Role, event: Event, can_start_timer: bool) -> Vec<Statement> {
        let mut body = Vec::new();
        let is_start = event == Event::Start;
        if can_start_timer && (is_start || self.percent(50)) {
            body.push(always(Action::Start(0, self.one_of(&[0, 1, 1, 2]))));
        }
        if is_start && self.percent(if role == Role::Server { 70 } else { 30 }) {
            return body;
        }
        if !is_start && self.percent(if self.flavour == Flavour::Threads { 25 } else { 55 }) {
            let reads_kept = self.has_instants && self.percent(15);
            let condition = reads_kept.then(|| Condition::KeptIsFresh(self.one_of(&[1, 2])));
            body.push(Statement { condition, action: self.update() });
        }
        if self.has_instants && self.percent(15) {
            body.push(always(if event.is_packet() { Action::KeepPacket } else { Action::KeepNow }));
        }
        let send_percent = match self.flavour {
            Flavour::Messages if event.is_packet() => 35,
            Flavour::Messages => 85,
            _ => 12,
        };
        if self.percent(send_percent) {
            let tag = self.one_of(&[0, 0, 1]);
            let sends_kept = self.has_instants && self.percent(15);
            body.push(always(if sends_kept { Action::SendKept(tag) } else { Action::SendNow(tag) }));
        }
        body.extend(self.waits(role, event));
        body
    }

    /// Statements that wait, or none.
    fn waits(&mut self, role: Role, event: Event) -> Vec<Statement> {
        use Action::{Sleep, Until, Yield};
        let (call_percent, pause_percent) = match self.flavour {
            Flavour::Calls if event.is_packet() => (8, 12),
            Flavour::Calls if role == Role::Client => (85, 12),
            Flavour::Calls => (20, 12),
            Flavour::Threads if event.is_packet() => (0, 80),
            Flavour::Threads => (25, 80),
            _ => (0, 0),
        };
        let mut body = Vec::new();
        if self.percent(call_percent) {
            let calls: usize = self.one_of(&[1, 1, 1, 2]);
            for _ in 0..calls {
                let tag = self.one_of(&[0, 0, 0, 1]);
                let within = self.one_of(&[None, None, Some(1), Some(2)]);
                body.extend(self.call(tag, within));
            }
        } else if self.percent(pause_percent) {
            let pauses: usize = self.one_of(&[1, 1, 2]);
            for _ in 0..pauses {
                let condition = self.percent(15).then(|| Condition::Is(self.one_of(&[0, 1])));
                let action = self.one_of(&[Until(0), Until(1), Until(1), Sleep(1), Yield]);
                body.push(Statement { condition, action });
                if self.percent(70) {
                    body.push(always(self.update()));
                }
            }
        }
        body
    }

    fn network(&mut self) -> Network {
        use Fairness::{Strong, Weak};
        let is_fifo = self.percent(20);
        let deliver = self.one_of(&[Weak, Weak, Strong]);
        let keeps_percent = if matches!(self.flavour, Flavour::Messages | Flavour::Haste) { 15 } else { 3 };
        let keeps = !is_fifo && self.percent(keeps_percent);
        let frequencies = self.faults(keeps);
        let faults: Vec<Rule> =
            frequencies.iter().filter(|(_, it)| *it != Frequency::Never).map(|(rule, _)| *rule).collect();
        let mut bounds: Vec<(Rule, u8)> =
            frequencies.iter().filter(|(_, it)| *it == Frequency::Once).map(|(rule, _)| (*rule, 1)).collect();
        let inputs_max = match self.flavour {
            Flavour::Threads => self.one_of(&[Some(1), Some(2), Some(2)]),
            _ => self.one_of(&[None, None, None, Some(1), Some(2)]),
        };
        bounds.extend(inputs_max.map(|most| (Rule::Input, most)));
        let bounds_timeouts = self.percent(6);
        if bounds_timeouts {
            bounds.push((Rule::Timeout, 2));
        }
        let most =
            if self.flavour == Flavour::Beats { self.one_of(&[3, 4]) } else { self.one_of(&[2, 2, 3]) };
        let room = self.one_of(&[Room::Unlimited, Room::Guard(most), Room::Guard(most), Room::Horizon(most)]);
        let fairness = self.one_of(&[Weak, Weak, Weak, Strong]);
        let names_timeout =
            bounds_timeouts || faults.contains(&Rule::Crash) || matches!(room, Room::Guard(_));
        let lacks_timeout = !names_timeout && self.percent(if self.has_clocks { 50 } else { 10 });
        let timeout = if lacks_timeout { None } else { Some(fairness) };
        Network { is_fifo, deliver, keeps, timeout, faults, bounds, room }
    }

    /// How often each fault can happen in a network that `keeps` delivered packets, or does not.
    fn faults(&mut self, keeps: bool) -> [(Rule, Frequency); 4] {
        use Frequency::{Never, Once, Unbounded};
        let link = if self.percent(15) { Unbounded } else { Never };
        let drops = self.one_of(&[Never, Never, Never, Never, Once, Unbounded]);
        let copies = if self.percent(10) { self.one_of(&[Once, Unbounded]) } else { Never };
        let crashes = if self.percent(10) { self.one_of(&[Once, Unbounded]) } else { Never };
        // The judge of deadlocks relies on this: no bound keeps a packet in flight that is delivered in vain.
        let drops = if keeps && drops == Once { Unbounded } else { drops };
        let copies = if keeps { Never } else { copies };
        [(Rule::Link, link), (Rule::Drop, drops), (Rule::Duplicate, copies), (Rule::Crash, crashes)]
    }

    fn clocks(&mut self) -> Clocks {
        let delay = match self.flavour {
            Flavour::Beats => self.one_of(&[None, Some(2), Some(2), Some(2), Some(3)]),
            _ => self.one_of(&[None, Some(1), Some(1), Some(1), Some(2)]),
        };
        Clocks { delay, late: self.one_of(&[None, Some(0), Some(0), Some(0), Some(0), Some(0), Some(1)]) }
    }

    fn atom(&mut self) -> Atom {
        use Role::{Client, Server};
        let has_waits = !matches!(self.flavour, Flavour::Beats | Flavour::Messages);
        let roles =
            if has_waits { [Server, Client, Client, Client] } else { [Server, Server, Server, Client] };
        let role = self.one_of(&roles);
        let value: u8 = self.one_of(&[0, 1, 1]);
        match self.random.below(10) {
            0 => Atom::PacketsAtMost(usize::from(value)),
            1..=2 if has_waits => Atom::WaitsAtMost(role, usize::from(1 - value)),
            1..=3 if self.has_instants => Atom::KeptIsFresh(role, Ticks::from(value + 1)),
            _ => Atom::Is(role, value),
        }
    }

    fn claim(&mut self) -> Claim {
        let form = self.random.below(7);
        let trigger = self.atom();
        let form = match form {
            0 | 1 => Form::LeadsFrom(trigger),
            2 | 3 => Form::Eventually,
            4 | 5 => Form::AlwaysEventually,
            _ => Form::EventuallyAlways,
        };
        let mut goal = vec![self.atom()];
        if self.percent(30) {
            goal.push(self.atom());
        }
        Claim { form, goal }
    }

    /// A check of liveness, a check of safety, and with clocks one that has a bound on ticks.
    fn checks(&mut self) -> Vec<Check> {
        let mut checks = vec![
            Check { claims_liveness: true, claims_no_deadlock: false, ticks_max: None },
            Check { claims_liveness: false, claims_no_deadlock: true, ticks_max: None },
        ];
        if self.has_clocks {
            let claims_liveness = self.percent(80);
            let ticks_max = Some(self.one_of(&[1, 2, 3, 5, 40]));
            checks.push(Check { claims_liveness, claims_no_deadlock: false, ticks_max });
        }
        checks
    }
}
