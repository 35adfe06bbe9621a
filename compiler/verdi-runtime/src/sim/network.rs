use super::asker::Asker;
use super::{Arrival, Next, World};
use crate::engine::{Answer, PacketOf};
use crate::process::{Identity, Process};
use std::time::Duration;

/// The delays of a network without failures.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Network {
    /// The least delay of a message.
    pub from: Duration,
    /// The greatest delay.
    pub to: Duration,
    /// Whether messages between two nodes arrive in the order in which they were sent.
    pub ordered: bool,
}

impl Default for Network {
    fn default() -> Self {
        Self { from: Duration::from_micros(50), to: Duration::from_millis(2), ordered: false }
    }
}

/// The current failures of the network, and when the last message on each connection arrives.
#[derive(Debug)]
pub(super) struct Links {
    /// The probabilities that a message is lost, arrives twice, or is late.
    pub(super) loss: f64,
    pub(super) repetition: f64,
    pub(super) delay: f64,
    /// Whether messages are lost, by source and destination.
    pub(super) cut: Vec<Vec<bool>>,
    last: Vec<Vec<Duration>>,
}

impl Links {
    pub(super) fn new(nodes: usize) -> Self {
        let (cut, last) = (vec![vec![false; nodes]; nodes], vec![vec![Duration::ZERO; nodes]; nodes]);
        Self { loss: 0.0, repetition: 0.0, delay: 0.0, cut, last }
    }
}

impl<P: Process> World<P> {
    /// Sends a packet.
    pub(super) fn send(&mut self, source: P::Node, to: P::Node, packet: PacketOf<P>) {
        if self.random.chance(self.links.loss) {
            return;
        }
        if self.random.chance(self.links.repetition) {
            self.call(source, to, Arrival::Packet(source, packet.clone()));
        }
        self.call(source, to, Arrival::Packet(source, packet));
    }

    /// Sends something on a connection, which only a partition can lose.
    pub(super) fn call(&mut self, source: P::Node, to: P::Node, arrival: Arrival<P>) {
        let (from, node) = (source.index(), to.index());
        if !self.links.cut[from][node] {
            let after = self.travel(from, node);
            self.arrange(after, Next::Arrive { node, arrival });
        }
    }

    /// Sends an answer to a client.
    pub(super) fn answer(&mut self, asker: Asker, answer: Answer<P::Output>) {
        let after = self.between(self.settings.network.from, self.settings.network.to);
        self.arrange(after, Next::Answer { asker, answer });
    }

    fn travel(&mut self, from: usize, to: usize) -> Duration {
        let Network { from: least, to: most, ordered } = self.settings.network;
        let late = if self.random.chance(self.links.delay) { 200 } else { 1 };
        let after = self.between(least, most * late);
        let last = &mut self.links.last[from][to];
        *last = (*last).max(self.now + after);
        if ordered { *last - self.now } else { after }
    }
}
