//! What an event does to a world: handlers run, wait and go on.

use super::family::{Action, Condition, Event, Fairness, MEMORY, System, THREADS_MAX, Ticks};
use super::world::{Body, Frame, Node, Number, Packet, Stream, Wait, World};

/// Stands for the instant of an answer, or of an event that is no packet. It is too old to age.
const NO_INSTANT: Ticks = -MEMORY;

/// The handler that has taken an event.
#[derive(Clone, Copy)]
pub(super) struct Taker {
    /// Its position in its kind.
    pub(super) handler: usize,
    pub(super) fairness: Option<Fairness>,
}

impl World {
    /// The world after all nodes have started.
    pub(super) fn first(system: &System) -> Self {
        let mut world = Self {
            now: 0,
            next: 0,
            nodes: vec![Node::default(); 1 + system.clients],
            packets: Vec::new(),
            waits: Vec::new(),
            is_cut: false,
            used: vec![0; system.network.bounds.len()],
        };
        for node in 0..=system.clients {
            world.boot(system, node);
        }
        world
    }

    /// The instant at which a duration ends. Without clocks, everything is due at once.
    pub(super) fn due_after(&self, system: &System, duration: Ticks) -> Ticks {
        if system.clocks.is_some() { self.now + duration } else { self.now }
    }

    /// Starts or reboots a node.
    pub(super) fn boot(&mut self, system: &System, node: usize) {
        let periods = system.kind(node).timers.iter();
        let timers = periods.map(|period| period.map(|period| self.due_after(system, period))).collect();
        self.nodes[node] = Node { kept: self.now, timers, ..Node::default() };
        self.handle(system, node, Event::Start, None);
    }

    /// Crashes a node. Returns the streams of the answers that leave with its waits.
    pub(super) fn crash(&mut self, node: usize) -> Vec<Stream> {
        self.nodes[node] = Node { kept: self.now, is_down: true, ..Node::default() };
        let waits = self.waits.iter().filter(|wait| wait.frame.node == node);
        let numbers: Vec<Number> = waits.map(|wait| wait.number).collect();
        numbers.into_iter().flat_map(|number| self.end_wait(number)).collect()
    }

    /// Runs the first handler that takes an event, if there is one.
    pub(super) fn handle(
        &mut self,
        system: &System,
        node: usize,
        event: Event,
        packet: Option<&Packet>,
    ) -> Option<Taker> {
        let usual_peer = usize::from(node == 0);
        let frame = Frame {
            node,
            handler: 0,
            place: 0,
            peer: packet.map_or(usual_peer, |packet| packet.stream.src),
            at: packet.map_or(NO_INSTANT, |packet| packet.at),
            got: None,
            caller: packet.and_then(|packet| packet.call),
        };
        let handlers = &system.kind(node).handlers;
        let handler = handlers.iter().position(|handler| {
            handler.event == event && handler.guard.iter().all(|condition| self.test(*condition, &frame))
        })?;
        self.run(system, Frame { handler, ..frame });
        Some(Taker { handler, fairness: handlers[handler].fairness })
    }

    /// Ends a wait, with or without an answer, and runs the rest of its handler. Returns the streams of the
    /// answers that leave with the wait.
    pub(super) fn resume(&mut self, system: &System, wait: &Wait, answer: Option<u8>) -> Vec<Stream> {
        let left = self.end_wait(wait.number);
        let frame = wait.frame;
        self.run(system, Frame { place: frame.place + 1, got: answer.or(frame.got), ..frame });
        left
    }

    /// Removes a wait and its answers. Returns their streams.
    fn end_wait(&mut self, number: Number) -> Vec<Stream> {
        let is_its_answer =
            |packet: &Packet| packet.call == Some(number) && matches!(packet.stream.body, Body::Answer(..));
        let left = self.packets.iter().copied().filter(is_its_answer).map(|packet| packet.stream).collect();
        self.packets.retain(|packet| !is_its_answer(packet));
        self.waits.retain(|wait| wait.number != number);
        left
    }

    fn test(&self, condition: Condition, frame: &Frame) -> bool {
        let node = &self.nodes[frame.node];
        match condition {
            Condition::Is(value) => node.x == value,
            Condition::PacketIsFresh(age) => self.now - frame.at < age,
            Condition::KeptIsFresh(age) => self.now - node.kept < age,
            Condition::IsFree => node.busy < THREADS_MAX,
            Condition::Answered => frame.got.is_some(),
            Condition::TimedOut => frame.got.is_none(),
            Condition::Got(value) => frame.got == Some(value),
        }
    }

    /// Runs a handler from the place of its frame, up to its end or its next wait.
    fn run(&mut self, system: &System, frame: Frame) {
        let body = &system.kind(frame.node).handlers[frame.handler].body;
        for (place, statement) in body.iter().enumerate().skip(frame.place) {
            if statement.condition.is_none_or(|condition| self.test(condition, &frame)) {
                self.perform(system, statement.action, Frame { place, ..frame });
                if statement.action.waits() {
                    return;
                }
            }
        }
    }

    fn perform(&mut self, system: &System, action: Action, frame: Frame) {
        let Node { x, kept, .. } = self.nodes[frame.node];
        let now = self.now;
        match action {
            Action::Set(value) => self.nodes[frame.node].x = value,
            Action::Flip => self.nodes[frame.node].x = 1 - x,
            Action::Enter => self.nodes[frame.node].busy += 1,
            Action::Leave => self.nodes[frame.node].busy -= 1,
            Action::KeepNow => self.nodes[frame.node].kept = now,
            Action::KeepPacket => self.nodes[frame.node].kept = kept.max(frame.at),
            Action::Start(timer, after) => {
                let due = self.due_after(system, after);
                self.nodes[frame.node].timers[timer] = Some(due);
            }
            Action::SendNow(tag) => self.send(&frame, Body::Message(tag), now, None),
            Action::SendKept(tag) => self.send(&frame, Body::Message(tag), kept, None),
            Action::Call(tag, within) => {
                let call = Some(self.next);
                self.wait(system, Frame { got: None, ..frame }, within);
                self.send(&frame, Body::Request(tag), now, call);
            }
            Action::Sleep(duration) => self.wait(system, frame, Some(duration)),
            Action::Until(_) | Action::Yield => self.wait(system, frame, Some(0)),
            Action::AnswerState => self.answer(system, &frame, x),
            Action::AnswerZero => self.answer(system, &frame, 0),
        }
    }

    fn wait(&mut self, system: &System, frame: Frame, duration: Option<Ticks>) {
        let due = duration.map(|duration| self.due_after(system, duration));
        let number = self.new_number();
        self.waits.push(Wait { number, frame, due });
    }

    /// Answers the call that a frame handles, if the caller still waits.
    fn answer(&mut self, system: &System, frame: &Frame, value: u8) {
        let Event::Call(tag) = system.kind(frame.node).handlers[frame.handler].event else {
            unreachable!("only the handler of a call answers")
        };
        if self.waits.iter().any(|wait| Some(wait.number) == frame.caller) {
            self.send(frame, Body::Answer(tag, value), NO_INSTANT, frame.caller);
        }
    }

    fn send(&mut self, frame: &Frame, body: Body, at: Ticks, call: Option<Number>) {
        let stream = Stream { src: frame.node, dst: frame.peer, body };
        let number = self.new_number();
        self.packets.push(Packet { number, stream, at, call, sent: self.now });
    }
}
