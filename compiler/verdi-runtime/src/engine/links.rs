//! Keeps packets while the link with a node comes up. Otherwise, all that `on reboot` sends would be lost.
//!
//! A replicated log repeats its own messages, and stale ones would only delay it. Its packets are not kept.

use super::{Action, Counters, Engine, PacketOf};
use crate::disk::Disk;
use crate::node::Position;
use crate::process::{Identity, Process};
use std::collections::VecDeque;
use std::time::Duration;

/// How long a packet waits for its link.
const WAIT_MAX: Duration = Duration::from_secs(10);

/// The most packets that wait for one link in one direction.
const PACKETS_MAX: usize = 16_384;

/// The packets that wait for the link with one node.
pub(super) struct Link<T> {
    /// Whether the driver can send to the node.
    is_open: bool,
    outgoing: Queue<T>,
    incoming: Queue<T>,
}

impl<T> Link<T> {
    pub(super) fn new() -> Self {
        Self { is_open: true, outgoing: Queue(VecDeque::new()), incoming: Queue(VecDeque::new()) }
    }
}

/// Packets with the times at which they were queued, the oldest first.
struct Queue<T>(VecDeque<(Duration, T)>);

impl<T> Queue<T> {
    fn push(&mut self, packet: T, now: Duration, counters: &Counters) {
        if self.0.len() < PACKETS_MAX {
            self.0.push_back((now, packet));
        } else {
            counters.messages_dropped.add(1);
        }
    }

    /// Drops the packets that have waited for too long. Then takes out the oldest, if the link `is_ready`.
    fn pop(&mut self, is_ready: bool, now: Duration, counters: &Counters) -> Option<T> {
        while self.0.front().is_some_and(|(since, _)| *since + WAIT_MAX < now) {
            self.0.pop_front();
            counters.messages_dropped.add(1);
        }
        if is_ready { self.0.pop_front().map(|(_, packet)| packet) } else { None }
    }
}

impl<P: Process, D: Disk, A> Engine<P, D, A> {
    /// Reports whether the driver can send to a node. At first, the engine assumes that it can.
    pub(crate) fn set_link_open(&mut self, node: P::Node, is_open: bool) {
        self.links[node.index()].is_open = is_open;
        if !is_open {
            self.forget_channel(node);
        }
    }

    /// Handles a packet of another node. If the two are still meeting, the packet waits.
    pub(crate) fn packet(&mut self, source: P::Node, packet: PacketOf<P>, now: Duration) {
        if !self.is_new && self.talks_to(source) {
            self.flush_incoming(source, now);
            self.handle_packet(source, packet, now);
        } else if self.keeps_packets() && self.expects_to_talk_to(source) {
            self.links[source.index()].incoming.push(packet, now, &self.counters);
        }
    }

    /// Sends a packet now, or when its link is up.
    pub(super) fn transmit(&mut self, to: P::Node, packet: PacketOf<P>, now: Duration) {
        if self.can_send_to(to) {
            self.flush_outgoing(to, now);
            self.actions.push(Action::Send(to, packet));
        } else if self.keeps_packets() {
            self.links[to.index()].outgoing.push(packet, now, &self.counters);
        } else {
            self.counters.messages_dropped.add(1);
        }
    }

    /// Drops the packets of a node that is lost, so that none of them takes effect after this. Returns the
    /// last event that must be on the disk for the state to be certain, or why the node is not lost.
    pub(crate) fn forget(&mut self, lost: P::Node) -> Result<Position, String> {
        if self.is_present(lost) {
            return Err(format!(
                "{} still talks to {lost}, which must be stopped on all hosts",
                self.node.me()
            ));
        }
        self.links[lost.index()].incoming.0.clear();
        self.node.forget_messages_of(lost);
        Ok(self.node.changed_at())
    }

    /// Passes on the packets whose links have come up.
    pub(super) fn flush_links(&mut self, now: Duration) {
        for node in self.others() {
            self.flush_outgoing(node, now);
            self.flush_incoming(node, now);
        }
    }

    fn flush_outgoing(&mut self, to: P::Node, now: Duration) {
        let is_ready = self.can_send_to(to);
        while let Some(packet) = self.links[to.index()].outgoing.pop(is_ready, now, &self.counters) {
            self.actions.push(Action::Send(to, packet));
        }
    }

    fn flush_incoming(&mut self, source: P::Node, now: Duration) {
        if !self.expects_to_talk_to(source) {
            // The sender may belong to the cluster from before a restore.
            self.links[source.index()].incoming.0.clear();
        }

        let is_ready = !self.is_new && self.talks_to(source);
        while let Some(packet) = self.links[source.index()].incoming.pop(is_ready, now, &self.counters) {
            self.handle_packet(source, packet, now);
        }
    }

    pub(super) fn can_send_to(&self, node: P::Node) -> bool {
        self.links[node.index()].is_open && self.talks_to(node)
    }

    pub(super) fn keeps_packets(&self) -> bool {
        self.node.process().replicated_log().is_none()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Node;
    use crate::disk::Simulated;
    use crate::engine::tests::settings;
    use crate::engine::{Packet, Report, Visit, Welcome};
    use crate::folders::Folders;
    use crate::testing::{Message, Numbers, Server};

    const NOW: Duration = Duration::ZERO;
    const PEER: Server = Server(0);

    type Follower = Engine<Numbers, Simulated, ()>;

    /// How [`PEER`] answers a visit.
    fn welcome() -> Visit {
        let own = Folders::open(Simulated::new(0), 7, false).unwrap().standing(PEER.name(), false, &[]);
        Visit::Answered(Box::new(Welcome { own, refusal: None }), Report::default())
    }

    /// The engine of a node that talks to [`PEER`].
    fn connected() -> Follower {
        let node = Node::new(Server(2), 0).unwrap();
        let mut engine = Follower::start(node, false, Simulated::new(0), settings()).unwrap();
        engine.visited(PEER, welcome(), NOW);
        assert!(engine.talks_to(PEER));
        engine
    }

    fn has_sent(engine: &mut Follower) -> bool {
        engine.flush_links(NOW);
        engine.actions.iter().any(|action| matches!(action, Action::Send(..)))
    }

    #[test]
    fn packets_for_a_restarting_peer_wait_until_it_has_answered_a_visit() {
        let mut engine = connected();
        engine.disconnected(PEER);
        engine.transmit(PEER, Packet::Message(Message::Have { count: 0 }), NOW);
        assert!(!has_sent(&mut engine));

        engine.visited(PEER, welcome(), NOW);
        assert!(has_sent(&mut engine));
    }

    #[test]
    fn a_peer_with_another_first_state_is_ignored_with_one_warning() {
        let mut engine = connected();
        engine.actions.clear();
        for _ in 0..2 {
            engine.visited(PEER, Visit::Incompatible("another first state".into()), NOW);
            engine.disconnected(PEER);
            engine.transmit(PEER, Packet::Message(Message::Have { count: 0 }), NOW);
        }

        assert!(!has_sent(&mut engine) && !engine.expects_to_talk_to(PEER));
        assert_eq!(engine.actions.iter().filter(|action| matches!(action, Action::Warn(_))).count(), 1);
    }

    #[test]
    fn packets_wait_in_order_and_within_limits() {
        let counters = &Counters::default();
        let mut queue = Queue(VecDeque::new());
        queue.push(0, Duration::ZERO, counters);
        for packet in 1..2 * PACKETS_MAX {
            queue.push(packet, WAIT_MAX, counters);
        }

        assert_eq!(queue.pop(false, WAIT_MAX, counters), None);
        assert!(std::iter::from_fn(|| queue.pop(true, 2 * WAIT_MAX, counters)).eq(1..PACKETS_MAX));
    }
}
