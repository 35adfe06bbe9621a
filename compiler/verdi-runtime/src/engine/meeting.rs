//! Nodes visit each other all the time, and show their [`Standing`]. Two nodes talk only after each has accepted the other's folder and
//! program; [`folders`](crate::folders) has the rules for that.

use super::report::Heard;
use super::{Action, Engine, LOST, Report, Stop, all};
use crate::disk::Disk;
use crate::folders::{Meeting, Objection, Standing};
use crate::node::Event;
use crate::process::{Identity, Process, named};
use crate::status::WITNESS;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::time::Duration;

/// The pause between two visits of a node, at first and later. Each is twice as long as the one before.
const PAUSE: (Duration, Duration) = (Duration::from_millis(20), Duration::from_millis(300));

/// How long a node that is no member believes in a leader of which no visit shows anything.
const LOYALTY: Duration = Duration::from_secs(1);

/// How a node answers a visit.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Welcome {
    pub(crate) own: Standing,
    /// Why it does not talk to the visitor.
    pub(crate) refusal: Option<String>,
}

/// How a visit ends.
#[derive(Clone, Debug)]
pub(crate) enum Visit {
    Answered(Box<Welcome>, Report),
    /// The two programs cannot run in one cluster, for this reason. Neither node has shown its folder.
    Incompatible(String),
    /// It did not answer, for this reason.
    Absent(String),
}

/// What a node knows of another since it has started.
pub(super) struct Peer {
    /// What the other has shown last.
    standing: Option<Standing>,
    /// What it has shown in its last answer while this node was new. It had then judged this folder, which it
    /// may not have done in `standing`: a visit can arrive after a later answer.
    answer: Option<Standing>,
    /// Whether this node accepts the other, and the other this one, or why not. `None` until they have met.
    accepted: Option<Result<(), String>>,
    welcomed: Option<Result<(), String>>,
    /// Why it seems to be down.
    pub(super) absence: Option<String>,
    /// Its answer to the last visit, unless it has been absent since.
    pub(super) heard: Option<Heard>,
    /// Whether the clock of its host was last reported to differ.
    pub(super) has_other_time: bool,
    /// The mark of a start after which it was in doubt, and the term and the time in which this node first saw that as a leader.
    pub(super) repair: Option<(Option<u64>, Option<i64>, Duration)>,
    /// The marks of the newest start in which this node has met it.
    marks: Vec<u64>,
    /// A term that already had a leader when this node learnt of that start. No leader keeps its term through a restart.
    barred_term: Option<i64>,
    /// When the last visit began.
    visited_at: Duration,
    /// `None` during a visit.
    next_visit: Option<Duration>,
    pause: Duration,
}

impl Peer {
    /// Nodes that keep nothing on their disks have nothing to show, and are `trusted` without any visits.
    pub(super) fn new(trusted: bool) -> Self {
        let verdict = trusted.then_some(Ok(()));
        Self {
            standing: None,
            answer: None,
            accepted: verdict.clone(),
            welcomed: verdict,
            absence: None,
            heard: None,
            has_other_time: false,
            repair: None,
            marks: Vec::new(),
            barred_term: None,
            visited_at: Duration::ZERO,
            next_visit: (!trusted).then_some(Duration::ZERO),
            pause: PAUSE.0,
        }
    }
}

impl<P: Process, D: Disk, A> Engine<P, D, A> {
    pub(crate) fn talks_to(&self, node: P::Node) -> bool {
        let peer = &self.peers[node.index()];
        matches!((&peer.accepted, &peer.welcomed), (Some(Ok(())), Some(Ok(())))) && !self.folders.is_witness()
    }

    /// Whether this node has accepted the folder of another, and has not been refused by it.
    pub(super) fn expects_to_talk_to(&self, node: P::Node) -> bool {
        let peer = &self.peers[node.index()];
        matches!((&peer.accepted, &peer.welcomed), (Some(Ok(())), None | Some(Ok(()))))
    }

    /// Whether a node is up and takes part, as far as this one knows.
    pub(super) fn is_present(&self, node: P::Node) -> bool {
        let peer = &self.peers[node.index()];
        let has_started = peer.standing.as_ref().is_none_or(|standing| !standing.folder.is_new);
        node == self.node.me() || self.talks_to(node) && peer.absence.is_none() && has_started
    }

    /// Reports that the connection with a node has ended.
    pub(crate) fn disconnected(&mut self, node: P::Node) {
        self.forget_channel(node);
        let peer = &mut self.peers[node.index()];
        (peer.absence, peer.heard) = (Some("the connection was lost".into()), None);

        // If the peer restarts, it drops this node's packets until it has accepted its folder again.
        if P::DURABLE && self.keeps_packets() {
            self.peers[node.index()].welcomed.take_if(|verdict| verdict.is_ok());
        }
    }

    pub(super) fn others(&self) -> impl Iterator<Item = P::Node> + use<P, D, A> {
        let me = self.node.me();
        all::<P>().filter(move |node| *node != me)
    }

    /// What this node shows to others.
    pub(crate) fn standing(&self) -> Standing {
        Standing {
            relies_on: self.relied_on(),
            leads: self.leads(),
            commit: self.commit(),
            is_changing: self.is_changing(),
            term: self.term(),
            ..self.folders.standing(self.node.me().name(), self.is_new, &self.settings.logic)
        }
    }

    pub(super) fn commit(&self) -> i64 {
        self.node.process().replicated_log().map_or(0, |end| end.commit)
    }

    pub(super) fn term(&self) -> Option<i64> {
        self.node.process().leadership().term
    }

    /// The current term, if the last entry here is of it. Such a term has had a leader.
    fn led_term(&self) -> Option<i64> {
        let term = self.node.process().replicated_log()?.term;
        (self.term() == Some(term)).then_some(term)
    }

    /// Notes a start of another node that is new to this one.
    fn note_start(&mut self, node: P::Node, other: &Standing) {
        let Meeting { node: name, marks, .. } = &other.folder;
        let Some((last, earlier)) = marks.last.split_last() else { return };
        // A visit from an earlier start may come late.
        if self.peers[node.index()].marks.contains(last) {
            return;
        }
        let is_restart = self.folders.is_of_same_cluster(other)
            && self.folders.mark_of(name).is_some_and(|seen| earlier.contains(&seen));
        let barred_term = self.led_term().filter(|_| is_restart);
        let peer = &mut self.peers[node.index()];
        (peer.marks, peer.barred_term) = (marks.last.clone(), barred_term);
        if barred_term.is_some() {
            // Its visit may be old, if this node was suspended. Only an answer shows whether it leads by now.
            peer.welcomed = None;
        }
    }

    /// Whether a node is the second leader of the current term. Entries with the same index and term may then differ.
    fn leads_again(&self, node: P::Node, other: &Standing) -> bool {
        let Peer { marks, barred_term, .. } = &self.peers[node.index()];
        other.leads
            && barred_term.is_some()
            && other.folder.marks.last == *marks
            && [self.led_term(), other.term] == [*barred_term; 2]
    }

    /// Whether its log has a change of members that it does not know to be committed.
    pub(super) fn is_changing(&self) -> bool {
        self.node.process().last_change(self.commit()).is_some()
    }

    /// The commit index of a leader that this node talks to.
    pub(super) fn leaders_commit(&self) -> Option<i64> {
        self.accepted().filter(|other| other.leads).map(|leader| leader.commit).max()
    }

    /// If the node joins: the index of the entry in its log that makes it a member.
    pub(super) fn added_at(&self) -> Option<i64> {
        let (index, is_member) = self.node.process().last_change(self.folders.joins()?)?;
        is_member.then_some(index)
    }

    /// The number by which clients tell this cluster from one that was restored or founded again. `None` until the node has started.
    pub(crate) fn epoch(&self) -> Option<u64> {
        (!self.is_new).then(|| self.folders.epoch())
    }

    pub(crate) fn is_restored(&self) -> bool {
        self.folders.is_restored()
    }

    /// Whether the start of a node with this mark is the last that this one has seen.
    pub(crate) fn has_seen(&self, node: P::Node, mark: u64) -> bool {
        self.folders.mark_of(node.name()) == Some(mark)
    }

    /// Whether a node was last seen with an earlier program.
    pub(crate) fn runs_earlier(&self, node: P::Node) -> bool {
        self.folders.logics_of(node.name()) < self.settings.logic.len()
    }

    /// Begins the visits that are due. Returns the time of the next.
    pub(super) fn visit_others(&mut self, now: Duration) -> Option<Duration> {
        for node in self.others() {
            if self.peers[node.index()].next_visit.take_if(|at| *at <= now).is_some() {
                self.peers[node.index()].visited_at = now;
                self.actions.push(Action::Visit(node, Box::new(self.standing())));
            }
        }
        self.others().filter_map(|node| self.peers[node.index()].next_visit).min()
    }

    /// Lets the next visits happen now, because there is news.
    pub(super) fn hurry(&mut self, nodes: impl Iterator<Item = P::Node>, now: Duration) {
        for node in nodes {
            let peer = &mut self.peers[node.index()];
            (peer.next_visit, peer.pause) = (peer.next_visit.map(|_| now), PAUSE.0);
        }
    }

    /// Answers a visit.
    pub(crate) fn receive(&mut self, visitor: Standing, now: Duration) -> Welcome {
        let refusal = match named::<P::Node>(&visitor.folder.node) {
            Ok(node) => {
                let was_absent = self.peers[node.index()].absence.is_some();
                let refusal = self.judge(node, visitor).err();
                if was_absent || self.peers[node.index()].welcomed.is_none() {
                    self.hurry([node].into_iter(), now);
                }
                refusal
            }
            Err(error) => Some(error.to_string()),
        };
        self.reconsider(now);
        Welcome { own: self.standing(), refusal }
    }

    /// Reports how a visit has ended.
    pub(crate) fn visited(&mut self, node: P::Node, visit: Visit, now: Duration) {
        let peer = &mut self.peers[node.index()];
        (peer.next_visit, peer.pause) = (Some(now + peer.pause), (2 * peer.pause).min(PAUSE.1));
        peer.heard = match visit {
            Visit::Answered(_, report) => Some(Heard { report, asked: peer.visited_at, answered: now }),
            _ => None,
        };

        match visit {
            Visit::Absent(reason) => peer.absence = Some(reason),
            Visit::Incompatible(reason) => {
                let verdict = Some(Err(reason.clone()));
                if peer.welcomed != verdict {
                    self.actions.push(Action::Warn(format!("ignores {node}: {reason}")));
                }
                peer.standing = None;
                peer.absence = None;
                peer.welcomed = verdict;
            }
            Visit::Answered(welcome, _) => {
                let is_welcome = welcome.refusal.is_none();
                peer.answer = self.is_new.then(|| welcome.own.clone());
                // The verdict is kept for later.
                let _ = self.judge(node, welcome.own);
                self.peers[node.index()].welcomed = Some(welcome.refusal.map_or(Ok(()), Err));
                if is_welcome {
                    let written = self.folders.shown();
                    self.check(written);
                }
            }
        }
        self.report_clock_of(node);
        self.make_way_for_repair(node, now);
        self.reconsider(now);
    }

    /// Decides whether to talk to a node.
    fn judge(&mut self, node: P::Node, other: Standing) -> Result<(), String> {
        self.note_start(node, &other);
        if !self.folders.is_witness() && self.leads_again(node, &other) {
            self.stop = Some(Stop::Fault(self.witness_loss()));
        }
        if self.folders.is_witness() {
            return Err("it has entries that the others have lost".into());
        }
        let relies_on =
            P::keeps_state(node) && self.node.process().relies_on(node) || self.catching_up() == Some(node);
        let judged = match self.settings.forgetful {
            true => Ok(Ok(())),
            false if self.is_spare(node) => Ok(Err(Objection::Spare)),
            false => self.folders.judge(&other, self.is_new, relies_on, &self.settings.logic),
        };
        let judged = match self.check(judged) {
            Some(verdict) => verdict.map_err(|objection| objection.explain(node.name(), self.has_members())),
            None => Err("the disk of the other node has failed".into()),
        };
        let peer = &mut self.peers[node.index()];
        (peer.standing, peer.absence) = (Some(other), None);
        if peer.accepted.replace(judged.clone()).as_ref() != Some(&judged)
            && let Err(reason) = &judged
        {
            self.actions.push(Action::Warn(format!("ignores {node}: {reason}")));
        }
        judged
    }

    /// The nodes that this one talks to.
    fn partners(&self) -> impl Iterator<Item = &Peer> {
        self.others().filter(|node| self.talks_to(*node)).map(|node| &self.peers[node.index()])
    }

    /// What these nodes have shown.
    fn accepted(&self) -> impl Iterator<Item = &Standing> {
        self.partners().filter_map(|peer| peer.standing.as_ref())
    }

    /// What these nodes have answered to this one while it was new.
    fn answers(&self) -> impl Iterator<Item = &Standing> {
        self.partners().filter_map(|peer| peer.answer.as_ref())
    }

    /// Draws the conclusions from what the others have shown.
    pub(super) fn reconsider(&mut self, now: Duration) {
        let before = (self.is_new, self.folders.promised(), self.folders.generation(), self.folders.joins());
        self.compare_clocks(now);
        self.lower_bound(now);
        self.settle_doubt();
        self.agree_on_epoch();
        self.agree_on_logic();
        if self.is_new {
            self.begin(now);
        } else {
            self.finish_joining();
            self.forget_lost_leader(now);
        }
        if before != (self.is_new, self.folders.promised(), self.folders.generation(), self.folders.joins()) {
            self.hurry(self.others(), now);
        }
    }

    /// Nodes take the least epoch, and a new one that of nodes which have run. Each epoch is drawn once, so two clusters never share one.
    fn agree_on_epoch(&mut self) {
        let least =
            |is_new| self.accepted().filter(|other| other.folder.is_new == is_new).map(|it| it.epoch).min();
        let own = self.folders.epoch();
        let epoch = match (self.is_new, least(false)) {
            (true, Some(theirs)) => theirs,
            (true, None) => least(true).map_or(own, |theirs| theirs.min(own)),
            (false, theirs) => theirs.map_or(own, |theirs| theirs.min(own)),
        };
        let written = self.folders.set_epoch(epoch);
        self.check(written);
    }

    /// An upgrade has two phases. A node promises to stay with a logic once all members run it. When all have promised, inputs are applied
    /// by it. A promise is never taken back, so it does not matter how old the news of it is.
    fn agree_on_logic(&mut self) {
        self.raise_generation(self.accepted().map(|other| other.generation).max().unwrap_or(0));
        let process = self.node.process();
        // Any other node does not know who the members are.
        if self.folders.joins().is_some() || !process.relies_on(self.node.me()) {
            return;
        }
        let members = self.others().filter(|node| process.relies_on(*node));
        let is_awaited =
            |node: &P::Node| !self.is_spare(*node) || self.folders.mark_of(node.name()).is_some();
        let members: Vec<&str> = members.filter(is_awaited).map(Identity::name).collect();
        let common = members.iter().map(|name| self.folders.logics_of(name)).min().unwrap_or(usize::MAX);
        if common.min(self.settings.logic.len()) > self.folders.promised() {
            let written = self.folders.promise(&self.settings.logic[..common.min(self.settings.logic.len())]);
            self.check(written);
            self.judge_programs();
        }
        let promised = members.iter().map(|name| self.folders.promised_by(name)).min().unwrap_or(usize::MAX);
        self.raise_generation(promised.min(self.folders.promised()).saturating_sub(1));
    }

    /// Applies new inputs by this generation, if it is a later one. All members must have agreed on it.
    pub(super) fn raise_generation(&mut self, generation: usize) {
        if generation > self.folders.generation()
            && let Some(logic) = self.settings.logic.get(..=generation)
        {
            let written = self.folders.switch_to(logic);
            self.check(written);
            self.judge_programs();
            if generation + 1 == self.settings.logic.len() {
                self.actions.push(Action::Info("inputs are now applied as by this program".into()));
            }
        }
    }

    /// Stops talking to nodes whose programs lack what this one has promised.
    fn judge_programs(&mut self) {
        for peer in &mut self.peers {
            match peer.standing.as_ref().map(|other| self.folders.judge_program(other, &self.settings.logic))
            {
                Some(Err(reason)) => peer.accepted = Some(Err(reason)),
                Some(Ok(())) => {}
                None => peer.accepted = None,
            }
        }
    }

    /// Whether a new cluster begins without a node. Such a node is refused: if it took part, emptied nodes
    /// could found a second cluster while it is down.
    fn is_spare(&self, node: P::Node) -> bool {
        self.settings.spare.get(node.index()) == Some(&true)
    }

    /// Starts a new node: as one that joins, if a leader and a majority do not count it as a member; or as a founder, if all nodes do.
    fn begin(&mut self, now: Duration) {
        let me = self.node.me().name();
        let excludes =
            |other: &&Standing| !other.folder.is_new && !other.relies_on.iter().any(|name| name == me);
        // A leader that was deposed may not know it. Its members do.
        let is_confirmed = |leader: &Standing| {
            let shown = self.peers.iter().filter_map(|peer| peer.standing.as_ref());
            let agreeing =
                shown.filter(excludes).filter(|other| leader.relies_on.contains(&other.folder.node));
            leader.leads && 2 * agreeing.count() > leader.relies_on.len()
        };
        let leader =
            self.accepted().filter(excludes).find(|it| self.has_members() && is_confirmed(it)).cloned();
        if let Some(leader) = leader {
            let written = self.folders.join(me, &leader);
            self.check(written);
            // It has judged them as a new node does.
            for node in self.others() {
                self.peers[node.index()].accepted = None;
            }
        } else {
            let is_settled = |node: P::Node| {
                let Peer { absence, standing, .. } = &self.peers[node.index()];
                let is_new = standing.as_ref().is_some_and(|it| it.folder.is_new);
                self.talks_to(node) || self.is_spare(node) && (absence.is_some() || is_new)
            };
            let is_agreed = !P::DURABLE || self.folders.promised() <= self.folders.generation() + 1;
            let is_excluded =
                self.has_members() && self.accepted().chain(self.answers()).any(|it| excludes(&it));
            if !self.others().all(is_settled) || !is_agreed || is_excluded {
                return;
            }

            // A later program may have added this node to a cluster that was restored.
            let backup = self.accepted().find(|it| !it.folder.is_new).map(|it| it.folder.marks.backup);
            if let Some(backup) = backup.filter(|_| !self.has_members()) {
                let written = self.folders.adopt_backup(backup);
                self.check(written);
            }
        }
        self.is_new = false;
        self.run_first_event(now);
    }

    /// A node that stores nothing and comes back with a new folder has merely rebooted, as far as the model
    /// goes.
    fn run_first_event(&mut self, now: Duration) {
        let me = self.node.me();
        let starts = self.answers().filter_map(|other| other.starts_after_loss(me.name())).max();
        let Some(starts) = starts.filter(|_| !P::keeps_state(me)) else {
            self.happen(Event::Start, now);
            return;
        };

        let written = self.folders.count_starts_from(starts);
        self.check(written);
        self.node.note_return(self.settings.date);
        self.happen(Event::Reboot, now);
    }

    /// A node has joined when it has committed the entry that makes it a member. Until then, it may fall back on the first members of its program,
    /// which need not be those of the cluster. If a snapshot has replaced the entry, a leader says that it is there.
    pub(super) fn finish_joining(&mut self) {
        let (Some(since), me, commit) = (self.folders.joins(), self.node.me(), self.commit()) else { return };
        let counts_it = |other: &Standing| {
            other.leads && !other.is_changing && other.relies_on.iter().any(|name| name == me.name())
        };
        let is_confirmed =
            self.accepted().any(|other| counts_it(other) && (since..=commit).contains(&other.commit));
        if self.added_at().is_some_and(|index| index <= commit)
            || is_confirmed && self.node.process().relies_on(me)
        {
            self.joined_at.get_or_insert(self.node.at());
        }
        // A crash must not take the entry away.
        if self.joined_at.is_some_and(|at| at <= self.stored || !self.is_writing && !self.node.needs_disk()) {
            let written = self.folders.joined();
            self.check(written);
        }
    }

    /// A node that does not know of its addition has no election timer, so it would stay loyal to a leader that is gone, and refuse the votes
    /// that the others need of it. A reboot makes it forget that leader.
    fn forget_lost_leader(&mut self, now: Duration) {
        let (me, process) = (self.node.me(), self.node.process());
        let present = || {
            let nodes = self.others().filter(|node| self.is_present(*node));
            nodes.filter_map(|node| self.peers[node.index()].standing.as_ref())
        };
        let is_needed = (self.folders.joins().is_some() || !process.relies_on(me))
            && present().any(|other| other.relies_on.iter().any(|name| name == me.name()))
            && !present().any(|other| other.leads)
            && process.leadership().leader.is_some();
        self.needed_since = self.needed_since.or(Some(now)).filter(|_| is_needed);
        if self.needed_since.take_if(|since| *since + LOYALTY < now).is_some() {
            self.happen(Event::Reboot, now);
        }
    }

    /// Why the node does not take part; empty if it does. Nodes that are no members have no say, and nor has a minority.
    pub(super) fn waits_for(&self) -> String {
        if self.folders.is_witness() {
            return format!("{WITNESS}: {LOST}");
        }
        let (mut reasons, mut refusals) = (Vec::new(), BTreeMap::<&str, Vec<&str>>::new());
        let counts = |node: &P::Node| self.is_new || self.node.process().relies_on(*node);
        for node in self.others().filter(counts) {
            let peer = &self.peers[node.index()];
            match (&peer.welcomed, &peer.absence) {
                (Some(Err(reason)), _) => refusals.entry(reason).or_default().push(node.name()),
                (None, Some(reason)) if self.is_new && !self.is_spare(node) => reasons.push(format!(
                    "{node} does not answer ({reason}). If it has never run, set `spare = true` for it in the \
                     cluster file to start without it"
                )),
                _ => {}
            }
        }
        let is_outvoted = match self.folders.joins() {
            _ if self.is_new || !self.has_members() => true,
            Some(_) => self.accepted().next().is_none(),
            None => {
                let members = all::<P>().filter(counts).count();
                2 * refusals.values().map(Vec::len).sum::<usize>() >= members
            }
        };
        let refusals = refusals.into_iter().filter(|_| is_outvoted);
        reasons.extend(refusals.map(|(reason, nodes)| format!("Refused by {}: {reason}", nodes.join(", "))));
        if reasons.is_empty() && self.is_new { "it is starting".into() } else { reasons.join(". ") }
    }
}
