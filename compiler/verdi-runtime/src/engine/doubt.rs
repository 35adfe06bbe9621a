//! A node never votes with a log that it is not sure of.
//!
//! After a crash, the last write of entries may be missing. The [journal](crate::journal) cannot tell whether the node had acknowledged
//! it, but knows how far the log went with it. Until the log goes that far again, the node stands for no election, and votes only for
//! logs that do. To the handlers, that is a network which loses some requests for votes. `examples/damaged_log.verdi` models the rule.

mod stall;

use super::report::Heard;
use super::{Action, Engine, all};
use crate::disk::Disk;
use crate::journal::JournalError;
use crate::journal::doubt::{self, Reach};
use crate::process::{Identity, Process, Promise};
use stall::Follower;
use std::time::Duration;

/// How long a leader tries to repair a log before it steps down.
const REPAIR: Duration = Duration::from_secs(1);

/// How long a node whose clock is ahead lets the others try to elect a leader.
const NEEDED: Duration = Duration::from_secs(10);

/// The timer after which a node stands for election.
pub(super) const ELECTION: &str = "election";

/// What a node knows of the end of its log, and of those of its followers.
pub(super) struct Doubt<D> {
    disk: D,
    /// How far the log may have gone, until it does again.
    pub(super) bound: Option<Reach>,
    /// When all members had first said that they do not lead. From then on, nobody counts what this node acknowledged before its start.
    leaderless_at: Option<Duration>,
    /// How far it goes on the disk, and with the batch that is being written.
    stored: Reach,
    writing: Reach,
    /// The promises and the members as of the last batch.
    promised: Option<Promised>,
    /// By node: the progress of its log while this node leads.
    followers: Vec<Follower>,
}

/// The state that no other node can repair.
#[derive(PartialEq)]
struct Promised {
    promises: [i64; 3],
    extra: Vec<Promise>,
    members: Vec<bool>,
}

impl<D: Disk> Doubt<D> {
    /// That of a node which has recovered this state from a disk.
    pub(super) fn read<P: Process>(disk: D, process: &P) -> Result<Self, JournalError> {
        let stored = reach(process);
        Ok(Self {
            bound: doubt::read(&disk)?,
            disk,
            stored,
            writing: stored,
            promised: None,
            followers: all::<P>().map(|_| Follower::default()).collect(),
            leaderless_at: None,
        })
    }

    /// Reports that the batch is in the journal.
    pub(super) fn stored(&mut self) {
        self.stored = self.writing;
    }
}

fn reach<P: Process>(process: &P) -> Reach {
    process.replicated_log().map_or_else(Reach::default, |end| Reach { term: end.term, index: end.index })
}

impl<P: Process, D: Disk, A> Engine<P, D, A> {
    pub(super) fn reach(&self) -> Reach {
        reach(self.node.process())
    }

    /// Notes that the events so far are being written. If other nodes could repair them, returns how far the log goes with them.
    pub(super) fn begin_writing(&mut self) -> Option<Reach> {
        let process = self.node.process();
        self.doubt.writing = reach(process);
        let members: Vec<bool> = all::<P>().map(|node| process.is_member(node)).collect();
        let is_alone = members.iter().filter(|is_member| **is_member).count() < 2;
        let promised =
            Some(Promised { promises: process.promises()?, extra: process.extra_promises(), members });
        let is_repairable = self.doubt.promised == promised && !is_alone;
        self.doubt.promised = promised;
        is_repairable.then_some(self.doubt.writing)
    }

    /// Why the node stands for no election.
    pub(crate) fn abstains(&self) -> Option<&'static str> {
        let doubt = self.doubt.bound.map(|_| "its last log entries may be missing");
        // A majority that elects nobody needs this node, whatever its clock shows.
        let is_needless = self.clocks.is_ahead && !self.is_leaderless_for(NEEDED);
        doubt.or(is_needless.then_some("its clock is ahead of a majority of the members"))
    }

    /// Whether a message asks for a vote for a log that may lack what this node has acknowledged.
    pub(super) fn asks_too_much(&self, message: &P::Message) -> bool {
        P::candidacy(message).is_some_and(|(term, index)| Some(Reach { term, index }) < self.doubt.bound)
    }

    pub(super) fn warn_of_doubt(&mut self) {
        if let Some(Reach { term, index }) = self.doubt.bound.filter(|bound| *bound > self.doubt.stored) {
            self.actions.push(Action::Warn(format!(
                "the last write of the log, up to entry {index} of term {term}, was interrupted or is damaged. Until a leader has \
                 repaired the log or all members have shown theirs, {} does not run for leader, and votes only for candidates whose log reaches that entry",
                self.node.me()
            )));
        }
    }

    /// Lowers the bound to the best log of any member, if none leads: there is no copy to wait for. It takes two rounds of answers, because
    /// a leader may commit the entry between those of the first.
    pub(super) fn lower_bound(&mut self, now: Duration) {
        let Some(bound) = self.doubt.bound else { return };
        // A node whose removal may not be committed may still lead.
        let (process, committed) = (self.node.process(), self.folders.committed().map_or(0, |it| it.0));
        let is_changing = process.last_change(committed.max(self.commit())).is_some();
        let members =
            self.others().filter(|node| process.is_member(*node) || is_changing && process.relies_on(*node));
        // An empty or foreign folder says nothing about what the member has stored.
        let heard = members.map(|node| {
            self.peers[node.index()].heard.filter(|heard| self.is_present(node) && !heard.report.leads)
        });
        let Some(heard) = heard.collect::<Option<Vec<Heard>>>() else { return };
        let since = *self.doubt.leaderless_at.get_or_insert(now);
        if heard.iter().all(|heard| heard.asked > since) {
            self.doubt.bound =
                Some(bound.min(heard.iter().map(|it| it.report.reach).max().unwrap_or_default()));
        }
    }

    /// Ends the doubt if the log on the disk goes far enough.
    pub(super) fn settle_doubt(&mut self) {
        let Some(bound) = self.doubt.bound else { return };
        self.doubt.bound = (bound > self.doubt.stored).then_some(bound);
        if self.doubt.bound.is_none() {
            let removed = doubt::remove(&self.doubt.disk);
            self.check(removed);
            self.actions
                .push(Action::Info(format!("{} no longer waits for missing log entries", self.node.me())));
        }
    }

    /// A leader never sends entries again that a node has acknowledged. If that node has lost them, the next leader does.
    pub(super) fn make_way_for_repair(&mut self, node: P::Node, now: Duration) {
        if self.stays_in_doubt(node, now) || self.detect_stall(node, now) {
            self.actions
                .push(Action::Warn(format!("steps down, so that the next leader repairs the log of {node}")));
            self.reboot(now);
        }
    }

    /// Whether this node leads, and has failed to end the doubt of a follower whose missing entries it has.
    fn stays_in_doubt(&mut self, node: P::Node, now: Duration) -> bool {
        let bound = self.peers[node.index()].heard.and_then(|heard| heard.report.doubt);
        if !self.leads() || bound.is_none_or(|bound| bound > self.reach()) {
            return false;
        }

        let term = self.term();
        let start = self.folders.mark_of(node.name());
        let peer = &mut self.peers[node.index()];
        peer.repair.take_if(|(of, ..)| *of != start);
        let (_, first_term, since) = *peer.repair.get_or_insert((start, term, now));
        first_term == term && since + REPAIR < now
    }
}
