//! Detects a follower that has lost acknowledged entries without knowing it, because its disk went back.
//!
//! Such a follower answers every heartbeat, but its log stays behind. A follower that is cut off, waits for
//! its disk or receives a long message does not answer. This is a heuristic, and a false alarm costs an
//! election. So a node steps down only once for each place at which a follower stalls.

use crate::disk::Disk;
use crate::engine::{Engine, all};
use crate::journal::doubt::Reach;
use crate::process::{Identity, Process};
use std::time::Duration;

/// How long the log of a follower may stand still.
const STALL_MAX: Duration = Duration::from_secs(2);

/// How long the log of a follower may stand still if it needs a snapshot.
const SNAPSHOT_STALL_MAX: Duration = Duration::from_secs(10);

/// What a leader has observed of a follower.
#[derive(Default)]
pub(super) struct Follower {
    /// Whether it has sent a message since the last visit.
    has_answered: bool,
    stall: Option<Stall>,
    /// The mark of its start and the end of its log when this node last stepped down for it.
    made_way_at: Option<(Option<u64>, Reach)>,
}

/// A period in which a follower answers one leader, and makes no progress.
#[derive(Clone, Copy)]
struct Stall {
    since: Duration,
    term: Option<i64>,
    /// The end of the follower's log.
    reach: Reach,
    /// The end of the leader's log when the period began.
    target: Reach,
}

impl<P: Process, D: Disk, A> Engine<P, D, A> {
    /// Notes a message of another node. A node that asks for votes does not hear its leader.
    pub(in crate::engine) fn note_answer(&mut self, source: P::Node, message: &P::Message) {
        self.doubt.followers[source.index()].has_answered |= P::candidacy(message).is_none();
    }

    /// Notes what a visit has shown of a node's log. Returns whether this node must step down for it.
    pub(super) fn detect_stall(&mut self, node: P::Node, now: Duration) -> bool {
        let follower = &mut self.doubt.followers[node.index()];
        let has_answered = std::mem::take(&mut follower.has_answered);
        let earlier = follower.stall.take();

        let Some(reach) = self.reach_of(node) else { return false };
        let place = (self.folders.mark_of(node.name()), reach);
        let made_way_at = &mut self.doubt.followers[node.index()].made_way_at;
        made_way_at.take_if(|at| *at != place);
        if made_way_at.is_some() || !has_answered || reach >= self.reach() || !self.replicates_to(node) {
            return false;
        }

        let begun = Stall { since: now, term: self.term(), reach, target: self.reach() };
        let stall = earlier.filter(|it| it.term == begun.term && it.reach == reach).unwrap_or(begun);
        let needs_snapshot = self.node.process().term_at(reach.index + 1).is_none();
        let limit = if needs_snapshot { SNAPSHOT_STALL_MAX } else { STALL_MAX };
        // The follower would vote for a log without the lost entries, so a majority must have them first.
        let is_due = stall.since + limit < now && self.is_on_majority(stall.target);

        let follower = &mut self.doubt.followers[node.index()];
        follower.stall = Some(stall);
        follower.made_way_at = is_due.then_some(place);
        is_due
    }

    fn replicates_to(&self, node: P::Node) -> bool {
        self.leads() && self.node.process().is_member(node)
    }

    /// The end of a node's log, if the node is present and says so.
    fn reach_of(&self, node: P::Node) -> Option<Reach> {
        if node == self.node.me() {
            return Some(self.reach());
        }
        self.peers[node.index()].heard.filter(|_| self.is_present(node)).map(|heard| heard.report.reach)
    }

    fn is_on_majority(&self, entry: Reach) -> bool {
        let members = || all::<P>().filter(|node| self.node.process().is_member(*node));
        2 * members().filter(|node| self.reach_of(*node) >= Some(entry)).count() > members().count()
    }
}
