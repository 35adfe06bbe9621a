//! The steps of a world, and what fairness promises of each.

use super::family::{Action, Event, Fairness, Room, Rule, System, Ticks};
use super::handlers::Taker;
use super::world::{Body, Number, Packet, Stream, Wait, World};

/// Something that a fair run must do again and again, if it stays enabled or is enabled again and again.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Promise {
    pub(super) fairness: Fairness,
    pub(super) creditor: Creditor,
    /// The handler that has declared the fairness. Only steps in which it runs enable or keep the promise.
    handler: Option<usize>,
}

/// That to which fairness is owed.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Creditor {
    /// One packet, or one handler that waits.
    Single(Number),
    Stream(Stream),
    /// A node and one of its inputs.
    Input(usize, usize),
    /// A node and one of its timers.
    Timer(usize, usize),
    /// A node that is down.
    Reboot(usize),
    Link,
}

/// What the bounds make of a step.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Fate {
    Possible,
    /// A bound on its rule is used up. The step is not enabled.
    HeldBack,
    /// It exceeds `bound packets`. The step is enabled, but nothing is known about what follows.
    Outside,
}

/// A firing whose guard is true.
pub(super) struct Step {
    pub(super) rule: Rule,
    pub(super) after: World,
    /// The promises that it enables and keeps.
    pub(super) promises: Vec<Promise>,
    /// The streams of the answers that leave with their waits.
    left: Vec<Stream>,
    /// Whether it is at the limit of `late` or `delay`, so that time does not pass.
    pub(super) is_urgent: bool,
    pub(super) fate: Fate,
}

impl Step {
    /// A step without fairness.
    fn new(rule: Rule, after: World) -> Self {
        Self { rule, after, promises: Vec::new(), left: Vec::new(), is_urgent: false, fate: Fate::Possible }
    }

    /// The step with the fairness of its rule, or with that which the handler of its event declares.
    fn owed_to(mut self, creditors: &[Creditor], of_rule: Fairness, taker: Option<Taker>) -> Self {
        let (fairness, handler) = match taker {
            Some(Taker { handler, fairness: Some(declared) }) => (declared, Some(handler)),
            _ => (of_rule, None),
        };
        if fairness != Fairness::Unfair {
            self.promises.extend(creditors.iter().map(|&creditor| Promise { fairness, creditor, handler }));
        }
        self
    }

    /// The promises that it keeps. An answer that leaves with its wait counts as delivered.
    pub(super) fn kept(&self, system: &System) -> Vec<Promise> {
        let fairness = system.network.deliver;
        let delivered =
            |stream: &Stream| Promise { fairness, creditor: Creditor::Stream(*stream), handler: None };
        self.promises.iter().copied().chain(self.left.iter().map(delivered)).collect()
    }

    fn apply_bounds(&mut self, system: &System) {
        let network = &system.network;
        if let Some(at) = network.bounds.iter().position(|(rule, _)| *rule == self.rule) {
            if self.after.used[at] == network.bounds[at].1 {
                self.fate = Fate::HeldBack;
                return;
            }
            self.after.used[at] += 1;
        }
        if matches!(network.room, Room::Horizon(most) if self.after.packets.len() > most) {
            self.fate = Fate::Outside;
        }
    }
}

impl Promise {
    /// Whether a handler has declared it.
    pub(super) fn is_declared(&self) -> bool {
        self.handler.is_some()
    }
}

impl World {
    /// All steps, including those that bounds exclude.
    pub(super) fn steps(&self, system: &System) -> Vec<Step> {
        let mut steps: Vec<Step> = Vec::new();
        for packet in self.packets.iter().filter(|packet| !self.is_queued(system, packet)) {
            steps.extend(self.packet_faults(system, packet));
            steps.extend(self.delivery(system, packet));
        }
        steps.extend(self.waits.iter().filter_map(|wait| self.wake_up(system, wait)));
        for node in 0..self.nodes.len() {
            steps.extend(self.node_steps(system, node));
        }
        if system.network.has(Rule::Link) {
            let fairness = if self.is_cut { Fairness::Weak } else { Fairness::Unfair };
            let after = Self { is_cut: !self.is_cut, ..self.clone() };
            steps.push(Step::new(Rule::Link, after).owed_to(&[Creditor::Link], fairness, None));
        }
        if system.clocks.is_some() && !steps.iter().any(|step| step.is_urgent) {
            steps.push(Step::new(Rule::Tick, self.after_tick(system)));
        }
        for step in &mut steps {
            step.apply_bounds(system);
        }
        steps
    }

    /// The world one tick later. An `await until` gets late only while it could go on.
    pub(super) fn after_tick(&self, system: &System) -> Self {
        let now = self.now + 1;
        let mut after = Self { now, ..self.clone() };
        for wait in after.waits.iter_mut().filter(|wait| self.is_blocked(system, wait)) {
            wait.due = Some(now);
        }
        after
    }

    /// Whether a wait is an `await until` whose condition is false.
    fn is_blocked(&self, system: &System, wait: &Wait) -> bool {
        matches!(wait.action(system), Action::Until(value) if self.nodes[wait.frame.node].x != value)
    }

    /// Whether a packet is behind another one in its queue.
    fn is_queued(&self, system: &System, packet: &Packet) -> bool {
        let ends = |it: &Packet| (it.stream.src, it.stream.dst);
        let is_ahead = |other: &Packet| other.number < packet.number && ends(other) == ends(packet);
        system.network.is_fifo && self.packets.iter().any(is_ahead)
    }

    /// Whether the network allows inputs, timeouts and duplicates.
    fn has_room(&self, system: &System) -> bool {
        !matches!(system.network.room, Room::Guard(most) if self.packets.len() >= most)
    }

    /// The fairness of a timeout that is due at some instant, or `None` if it cannot fire now.
    fn timeout_fairness(&self, system: &System, due: Ticks) -> Option<Fairness> {
        let of_clocks = system.clocks.map(|_| Fairness::Weak);
        system.network.timeout.or(of_clocks).filter(|_| due <= self.now && self.has_room(system))
    }

    fn is_overdue(&self, system: &System, due: Ticks) -> bool {
        system.late().is_some_and(|late| self.now - due >= late)
    }

    fn without(&self, packet: &Packet) -> Self {
        let mut after = self.clone();
        after.packets.retain(|other| other.number != packet.number);
        after
    }

    fn packet_faults(&self, system: &System, packet: &Packet) -> Vec<Step> {
        let mut steps: Vec<Step> = Vec::new();
        if system.network.has(Rule::Drop) {
            steps.push(Step::new(Rule::Drop, self.without(packet)));
        }
        if system.network.has(Rule::Duplicate) && self.has_room(system) {
            let mut after = self.clone();
            let number = after.new_number();
            after.packets.push(Packet { number, ..*packet });
            steps.push(Step::new(Rule::Duplicate, after));
        }
        steps
    }

    /// The delivery of a packet. A request that its handler does not take has none.
    fn delivery(&self, system: &System, packet: &Packet) -> Option<Step> {
        let node = packet.stream.dst;
        if self.is_cut || self.nodes[node].is_down {
            return None;
        }
        let rest = if system.network.keeps { self.clone() } else { self.without(packet) };
        let mut step = Step::new(Rule::Deliver, rest);
        step.is_urgent = system.delay().is_some_and(|delay| self.now - packet.sent >= delay);
        let taker = match packet.stream.body {
            Body::Message(tag) => step.after.handle(system, node, Event::Message(tag), Some(packet)),
            Body::Request(tag) => Some(step.after.handle(system, node, Event::Call(tag), Some(packet))?),
            Body::Answer(_, value) => {
                let wait = self.waits.iter().find(|wait| Some(wait.number) == packet.call);
                step.left =
                    step.after.resume(system, wait.expect("an answer leaves with its wait"), Some(value));
                None
            }
        };
        let creditors = [Creditor::Single(packet.number), Creditor::Stream(packet.stream)];
        Some(step.owed_to(&creditors, system.network.deliver, taker))
    }

    /// The end of a wait by its timeout or by `resume`.
    fn wake_up(&self, system: &System, wait: &Wait) -> Option<Step> {
        let due = wait.due?;
        let (rule, fairness) = match wait.action(system) {
            Action::Until(_) if self.is_blocked(system, wait) => return None,
            Action::Until(_) | Action::Yield => (Rule::Resume, Fairness::Weak),
            _ => (Rule::Timeout, self.timeout_fairness(system, due)?),
        };
        let mut step = Step::new(rule, self.clone());
        step.left = step.after.resume(system, wait, None);
        step.is_urgent = self.is_overdue(system, due);
        Some(step.owed_to(&[Creditor::Single(wait.number)], fairness, None))
    }

    /// The inputs, timers and the crash of a node, or its reboot.
    fn node_steps(&self, system: &System, node: usize) -> Vec<Step> {
        if self.nodes[node].is_down {
            let mut step = Step::new(Rule::Reboot, self.clone());
            step.after.boot(system, node);
            return vec![step.owed_to(&[Creditor::Reboot(node)], Fairness::Weak, None)];
        }
        let kind = system.kind(node);
        let mut steps: Vec<Step> = Vec::new();
        if self.has_room(system) {
            for input in kind.inputs() {
                let mut step = Step::new(Rule::Input, self.clone());
                let taker = step.after.handle(system, node, Event::Input(input), None);
                steps.push(step.owed_to(&[Creditor::Input(node, input)], Fairness::Weak, taker));
            }
        }
        steps.extend((0..kind.timers.len()).filter_map(|timer| self.timeout(system, node, timer)));
        if system.network.has(Rule::Crash) {
            let mut step = Step::new(Rule::Crash, self.clone());
            step.left = step.after.crash(node);
            steps.push(step);
        }
        steps
    }

    /// The firing of a timer. It does not fire while its own handler waits.
    fn timeout(&self, system: &System, node: usize, timer: usize) -> Option<Step> {
        let kind = system.kind(node);
        let event = Event::Timeout(timer);
        let due = self.nodes[node].timers[timer]?;
        let fairness = self.timeout_fairness(system, due)?;
        let is_own =
            |wait: &Wait| wait.frame.node == node && kind.handlers[wait.frame.handler].event == event;
        if self.waits.iter().any(is_own) {
            return None;
        }
        let mut step = Step::new(Rule::Timeout, self.clone());
        step.after.nodes[node].timers[timer] =
            kind.timers[timer].map(|period| self.due_after(system, period));
        let mut handlers = kind.handlers.iter().filter(|handler| handler.event == event).peekable();
        let is_unfair = handlers.peek().is_some() && handlers.all(|it| it.fairness == Some(Fairness::Unfair));
        step.is_urgent = !is_unfair && self.is_overdue(system, due);
        let taker = step.after.handle(system, node, event, None);
        Some(step.owed_to(&[Creditor::Timer(node, timer)], fairness, taker))
    }
}
