//! Keeps `reliable` and `reliable_durable` from flooding a peer.
//!
//! Their timer sends every packet again that has no acknowledgement. The model lets a timer be late and a
//! packet be lost, so the engine fires that timer only if some packet is probably lost, and drops the other
//! copies.
//!
//! As in TCP's RACK-TLP (RFC 8985), a packet counts as lost if a later one was acknowledged. The newest
//! packets have no later ones, so they are sent again as probes.

use super::{Engine, all};
use crate::disk::Disk;
use crate::process::{Identity, Numbered, Process};
use std::collections::BTreeMap;
use std::time::Duration;

/// The least pause between two copies of a packet, at first and later. Each is twice as long as the one
/// before.
const PAUSE: (Duration, Duration) = (Duration::from_millis(50), Duration::from_secs(2));

/// After this time, a packet is sent again without any sign that it was lost.
const PATIENCE: Duration = Duration::from_secs(30);

/// The number of the newest packets that serve as probes.
const PROBES: usize = 32;

/// A round looks at all packets, so each of them delays the next round by this much.
const TIME_PER_PACKET: Duration = Duration::from_micros(50);

/// The packets for one node that have left since its link came up, and have no acknowledgement.
#[derive(Default)]
pub(super) struct Channel {
    sent: BTreeMap<i64, Sent>,
    /// The number of transmissions so far.
    count: u64,
    /// The numbers that were acknowledged since the last round, each with its last transmission.
    acknowledged: Vec<(i64, u64)>,
    /// Whether `sent` has all packets that the transformer keeps.
    is_complete: bool,
    next_round: Duration,
}

struct Sent {
    at: Duration,
    /// The position of its last transmission among all.
    transmission: u64,
    pause: Duration,
    is_overtaken: bool,
    /// Whether its next copy may leave.
    is_due: bool,
}

impl Channel {
    /// Whether the packet with a number may leave now.
    fn admit(&mut self, number: i64, now: Duration) -> bool {
        let pause = match self.sent.get(&number) {
            None => PAUSE.0,
            Some(sent) if sent.is_due => PAUSE.1.min(2 * sent.pause),
            Some(_) => return false,
        };
        self.count += 1;
        self.sent.insert(
            number,
            Sent { at: now, transmission: self.count, pause, is_overtaken: false, is_due: false },
        );
        true
    }

    fn acknowledge(&mut self, number: i64) {
        self.acknowledged.extend(self.sent.remove(&number).map(|sent| (number, sent.transmission)));
    }

    /// Decides which packets are sent again. Returns whether there are any.
    fn plan_round(&mut self, now: Duration) -> bool {
        if self.is_complete && now < self.next_round {
            return false;
        }
        self.next_round = now + TIME_PER_PACKET * self.sent.len() as u32;
        // No copy of these has come, so the transformer may no longer have them.
        let known = self.sent.len();
        self.sent.retain(|_, sent| !sent.is_due);
        let mut is_needed = !std::mem::replace(&mut self.is_complete, true) || self.sent.len() < known;

        let mut acknowledged = std::mem::take(&mut self.acknowledged);
        acknowledged.sort_unstable();
        let mut latest = 0;
        for (newer, (number, sent)) in self.sent.iter_mut().rev().enumerate() {
            while let Some((_, transmission)) = acknowledged.pop_if(|(higher, _)| *higher > *number) {
                latest = latest.max(transmission);
            }
            sent.is_overtaken |= latest > sent.transmission;
            let is_suspect = sent.is_overtaken || newer < PROBES;
            sent.is_due = now >= sent.at + if is_suspect { sent.pause } else { PATIENCE };
            is_needed |= sent.is_due;
        }
        is_needed
    }
}

impl<P: Process, D: Disk, A> Engine<P, D, A> {
    fn can_reach(&self, node: P::Node) -> bool {
        node == self.node.me() || self.can_send_to(node)
    }

    /// Whether a message may leave. A numbered one does not wait for its link, because a copy will follow.
    pub(super) fn admit_message(&mut self, to: P::Node, message: &P::Message, now: Duration) -> bool {
        let Some(Numbered::Data(number)) = P::as_numbered(message) else { return true };
        if !self.can_reach(to) {
            self.forget_channel(to);
            return false;
        }
        self.channels[to.index()].admit(number, now)
    }

    pub(super) fn note_acknowledgement(&mut self, source: P::Node, message: &P::Message) {
        if let Some(Numbered::Ack(number)) = P::as_numbered(message) {
            self.channels[source.index()].acknowledge(number);
        }
    }

    /// Lets the next round send a node all its packets, because those so far may not have arrived.
    pub(super) fn forget_channel(&mut self, node: P::Node) {
        self.channels[node.index()] = Channel::default();
    }

    /// Whether the timer that resends packets has anything to do.
    pub(super) fn plan_resending(&mut self, now: Duration) -> bool {
        let mut is_needed = false;
        for node in all::<P>() {
            is_needed |= self.can_reach(node) && self.channels[node.index()].plan_round(now);
        }
        is_needed
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Sends packets over a link that is `late` by some rounds, and loses the transmissions that `is_lost`
    /// names. Returns the number of transmissions, and the time until all packets are acknowledged.
    fn transfer(packets: i64, late: usize, is_lost: impl Fn(u64) -> bool) -> (u64, Duration) {
        let mut channel = Channel::default();
        let mut kept = std::collections::BTreeSet::from_iter(0..packets);
        let mut in_flight = std::collections::VecDeque::from(vec![Vec::new(); late]);
        let mut now = Duration::ZERO;
        while !kept.is_empty() {
            let mut arrived = Vec::new();
            let is_needed = channel.plan_round(now);
            for number in kept.iter().filter(|_| is_needed) {
                if channel.admit(*number, now) && !is_lost(channel.count) {
                    arrived.push(*number);
                }
            }

            in_flight.push_back(arrived);
            for number in in_flight.pop_front().unwrap() {
                channel.acknowledge(number);
                kept.remove(&number);
            }
            now += Duration::from_millis(100);
        }
        (channel.count, now)
    }

    #[test]
    fn a_backlog_goes_to_a_slow_peer_about_once() {
        let (transmissions, _) = transfer(10_000, 50, |_| false);
        assert!(transmissions < 10_500, "{transmissions}");
    }

    #[test]
    fn lost_packets_are_sent_again_soon() {
        let losses: [fn(u64) -> bool; 3] =
            [|at| at <= 1_000, |at| at % 3 == 0, |at| (200..=1_100).contains(&at)];
        for is_lost in losses {
            let (transmissions, time) = transfer(1_000, 0, is_lost);
            assert!(transmissions < 2_200 && time < Duration::from_secs(10), "{transmissions} in {time:?}");
        }
    }
}
