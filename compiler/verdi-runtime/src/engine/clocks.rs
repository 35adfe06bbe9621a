//! Nodes compare their clocks at each visit.
//!
//! The clock of a node never goes back, and nor does that of a replicated machine. So a host that is ahead for a moment would end all
//! leases at once. In a system that elects its leaders, a node therefore follows its host only as far as a majority of the members
//! agrees. If its own clock is ahead of a majority all the same, it leaves the lead to them.
//!
//! A clock is kept as its *origin*: the microseconds that it showed when the engine started.

use super::report::Heard;
use super::{Action, Engine, all};
use crate::Time;
use crate::clock::micros;
use crate::disk::Disk;
use crate::process::{Identity, Process};
use std::time::Duration;

/// Clocks that differ by no more than this agree.
const TOLERANCE_US: i64 = 1_000_000;

/// A node whose own clock is further ahead leaves the lead to others. Following a host that agrees does not take it so far.
const AHEAD_US: i64 = 2 * TOLERANCE_US;

/// A node does not lead with a clock that may be so far behind. Stopping for less would let two hosts that drift apart stop a cluster.
const DISPUTED_US: i64 = 10 * TOLERANCE_US;

/// What a node knows of the time.
#[derive(Default)]
pub(super) struct Clocks {
    /// The origin of its host's clock: now, and at the last comparison.
    host: i64,
    compared: i64,
    /// The greatest origin that a majority of the members has reached, once so many have answered.
    agreed: Option<Origin>,
    /// A much later one that may be right, because the members that have answered differ. And whether they have not, since the start.
    disputed: Option<i64>,
    was_undisputed: bool,
    /// Whether the node's own clock was ahead of those of a majority, when a majority last said so or denied it.
    pub(super) is_ahead: bool,
}

/// The origin of another node's clock. How long its answer took leaves a range.
#[derive(Clone, Copy)]
struct Origin {
    earliest: i64,
    latest: i64,
}

fn origin(time: Time, now: Duration) -> i64 {
    time.as_micros().saturating_sub(micros(now))
}

impl Origin {
    fn of(time: Time, heard: &Heard) -> Self {
        Self { earliest: origin(time, heard.answered), latest: origin(time, heard.asked) }
    }

    /// How far it is ahead of another origin at least. This is negative if it is behind.
    fn lead(self, other: i64) -> i64 {
        other.clamp(self.earliest, self.latest.max(self.earliest)).saturating_sub(other)
    }
}

impl Clocks {
    /// Those of a node that starts when its host's clock shows this time.
    pub(super) fn new(host: Time) -> Self {
        Self { host: host.as_micros(), compared: host.as_micros(), ..Self::default() }
    }

    /// What the clock of the host shows.
    pub(super) fn host(&self, now: Duration) -> Time {
        Time::from_micros(self.host.saturating_add(micros(now)))
    }

    /// Compares the origin of the node's `own` clock with those that are `known` of so many members.
    fn compare(&mut self, own: i64, known: &[Origin], members: usize) {
        let sorted = |end: fn(&Origin) -> i64| {
            let mut ends: Vec<i64> = known.iter().map(end).collect();
            ends.sort_unstable();
            ends.into_iter()
        };
        let (mut earliest, mut latest) = (sorted(|it| it.earliest), sorted(|it| it.latest));
        // If all have answered, waiting would settle nothing.
        let highest = earliest.clone().nth(members / 2).filter(|_| known.len() < members);
        let ends = earliest.nth_back(members / 2).zip(latest.nth_back(members / 2));
        self.agreed = ends.map(|(earliest, latest)| Origin { earliest, latest });
        self.disputed =
            highest.filter(|it| self.agreed.is_some_and(|agreed| agreed.lead(*it) < -DISPUTED_US));
        self.was_undisputed |= self.agreed.is_some() && self.disputed.is_none();
        let behind = known.iter().filter(|other| other.lead(own) < -AHEAD_US).count();
        self.is_ahead = 2 * behind > members || self.is_ahead && 2 * (known.len() - behind) <= members;
    }

    /// Whether a node's `own` clock may be far behind. One that has run since a majority agreed is not, unless its host says so.
    fn may_be_behind(&self, own: i64) -> bool {
        let is_behind_host = self.host.saturating_sub(own) > TOLERANCE_US;
        match (self.agreed, self.disputed) {
            (None, _) => is_behind_host,
            (Some(_), None) => false,
            (Some(_), Some(later)) => {
                later.saturating_sub(own) > DISPUTED_US && (is_behind_host || !self.was_undisputed)
            }
        }
    }
}

/// A lead in words.
fn relative(lead_us: i64) -> String {
    format!("{:.1} s {}", lead_us.unsigned_abs() as f64 / 1e6, if lead_us > 0 { "ahead" } else { "behind" })
}

impl<P: Process, D: Disk, A> Engine<P, D, A> {
    /// Reports what the clock of the host shows.
    pub(crate) fn follow_clock(&mut self, host: Time, now: Duration) {
        self.clocks.host = origin(host, now);
        let jump = self.clocks.host.saturating_sub(self.clocks.compared);
        if jump.unsigned_abs() > TOLERANCE_US as u64 {
            self.actions
                .push(Action::Warn(format!("the clock of this host has jumped, and is {}", relative(jump))));
            // After a suspend, the others have gone on as well.
            self.peers.iter_mut().for_each(|peer| peer.heard = None);
            self.hurry(self.others(), now);
            self.compare_clocks(now);
        } else {
            self.follow_agreement(now);
        }
    }

    fn needs_agreement(&self) -> bool {
        P::READS_CLOCK && self.node.process().promises().is_some()
    }

    fn follow_agreement(&mut self, now: Duration) {
        let host = self.clocks.host;
        let trusted = match self.clocks.agreed {
            _ if !self.needs_agreement() => host,
            Some(agreed) if agreed.lead(host).unsigned_abs() <= TOLERANCE_US as u64 => host,
            Some(agreed) => agreed.earliest,
            None => return,
        };
        self.node.follow_clock(Time::from_micros(trusted.saturating_add(micros(now))), now);
    }

    /// Draws the conclusions from what the members have said of their clocks.
    pub(super) fn compare_clocks(&mut self, now: Duration) {
        self.clocks.compared = self.clocks.host;
        if self.needs_agreement() {
            let members: Vec<P::Node> =
                all::<P>().filter(|node| self.node.process().is_member(*node)).collect();
            let said =
                |node: &P::Node| self.peers[node.index()].heard.map(|it| Origin::of(it.report.clock, &it));
            let host = Origin { earliest: self.clocks.host, latest: self.clocks.host };
            let known: Vec<Origin> = members
                .iter()
                .filter_map(|node| if *node == self.node.me() { Some(host) } else { said(node) })
                .collect();
            let was_ahead = self.clocks.is_ahead;
            self.clocks.compare(
                origin(self.node.clock_at(now).unwrap_or_default(), now),
                &known,
                members.len(),
            );
            if self.clocks.is_ahead && !was_ahead {
                let me = self.node.me();
                self.actions.push(Action::Warn(format!(
                    "the clock of {me} is ahead of those of a majority and cannot go back, so {me} leaves leadership to them. To fix \
                     this, replace it with an empty folder"
                )));
            }
        }
        self.follow_agreement(now);
    }

    /// Whether another clock is ahead of the node's, and no majority has said yet which is right.
    pub(super) fn is_time_unknown(&self, now: Duration) -> bool {
        self.node.clock_at(now).is_some_and(|own| self.clocks.may_be_behind(origin(own, now)))
    }

    /// How far the host of a node is ahead of this one.
    fn lead_of(&self, node: P::Node) -> Option<i64> {
        self.peers[node.index()].heard.map(|it| Origin::of(it.report.host, &it).lead(self.clocks.host))
    }

    /// Logs it when the clock of another host begins or ceases to differ.
    pub(super) fn report_clock_of(&mut self, node: P::Node) {
        let Some(lead) = self.lead_of(node) else { return };
        let differs = lead.unsigned_abs() > TOLERANCE_US as u64;
        if std::mem::replace(&mut self.peers[node.index()].has_other_time, differs) != differs {
            self.actions.push(match differs {
                true => Action::Warn(format!(
                    "compared with this host, the clock of {node}'s is {}",
                    relative(lead)
                )),
                false => Action::Info(format!("the clock of {node}'s host agrees with this one again")),
            });
        }
    }

    /// In seconds: the greatest difference between the clock of this host and that of another, and how far the node's is ahead of its host's.
    pub(crate) fn clock_offsets(&self, now: Duration) -> (f64, f64) {
        let greatest = self.others().filter_map(|node| self.lead_of(node)).map(i64::unsigned_abs).max();
        let own = self.node.clock_at(now).map_or(0, |own| origin(own, now).saturating_sub(self.clocks.host));
        (greatest.unwrap_or(0) as f64 / 1e6, own as f64 / 1e6)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const HOUR: i64 = 3_600_000_000;

    /// Lets a node of three members compare its `own` clock with that of its host, which comes first, and with those of others.
    fn compare(clocks: &mut Clocks, own: i64, known: &[i64]) {
        clocks.host = known[0];
        clocks.compare(own, &Vec::from_iter(known.iter().map(|it| Origin { earliest: *it, latest: *it })), 3);
    }

    #[test]
    fn a_node_that_is_ahead_stays_so_when_the_leader_is_gone() {
        for host in [0, HOUR] {
            let clocks = &mut Clocks::default();
            for known in [&[host, 0, 0][..], &[host, 0], &[host]] {
                compare(clocks, HOUR, known);
                assert!(clocks.is_ahead, "{known:?}");
            }
            compare(clocks, HOUR, &[HOUR, HOUR]);
            assert!(!clocks.is_ahead);
        }
    }

    #[test]
    fn two_hosts_that_differ_after_a_restart_wait_for_the_third() {
        for hosts in [[0, HOUR], [HOUR, 0]] {
            let clocks = &mut Clocks::default();
            compare(clocks, 0, &hosts);
            assert!(clocks.may_be_behind(0), "{hosts:?}");
            compare(clocks, 0, &[hosts[0], hosts[1], 0]);
            assert!(!clocks.may_be_behind(0), "{hosts:?}");
        }
    }

    #[test]
    fn two_members_that_differ_do_not_wait() {
        let mut clocks = Clocks::default();
        clocks.compare(0, &[0, HOUR].map(|it| Origin { earliest: it, latest: it }), 2);
        assert!(!clocks.may_be_behind(0));
    }

    #[test]
    fn a_clock_that_was_confirmed_or_differs_little_is_trusted() {
        let clocks = &mut Clocks::default();
        for known in [[0, 3 * TOLERANCE_US], [0, HOUR]] {
            compare(clocks, 0, &known);
            assert!(!clocks.may_be_behind(0), "{known:?}");
        }
    }
}
