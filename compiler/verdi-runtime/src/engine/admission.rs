//! Which inputs a node takes.

use super::{Action, Answer, Engine, all};
use crate::disk::Disk;
use crate::members::Change;
use crate::node::Event;
use crate::process::{Identity, Process};
use serde::{Deserialize, Serialize};
use std::fmt;
use std::time::Duration;

/// For this long after a start, inputs wait for the other nodes instead of being refused.
const STARTING: Duration = Duration::from_secs(1);

/// What an input takes up besides its own bytes.
const OVERHEAD: usize = 128;

/// Why a node does not take an input. It had no effect.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Refusal {
    /// Another node may take it, or this one later.
    NotNow(String),
    /// No handler accepted it.
    Unhandled,
    /// An operator's command would do harm.
    Harmful(String),
    /// See [`Process::is_misplaced`].
    Misplaced,
}

impl fmt::Display for Refusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NotNow(reason) | Self::Harmful(reason) => f.write_str(reason),
            Self::Misplaced => f.write_str("a `Request` can only carry an input of the machine"),
            Self::Unhandled => f.write_str("no handler takes it"),
        }
    }
}

impl<P: Process, D: Disk, A> Engine<P, D, A> {
    /// Handles an input of about this many bytes. Unless it is refused, an [`Action::Answer`] follows, or the
    /// node stops. If `always_waits`, an input that never has an output is not acknowledged.
    pub(crate) fn input(
        &mut self,
        input: P::Input,
        bytes: usize,
        asker: A,
        always_waits: bool,
        now: Duration,
    ) -> Result<(), Refusal> {
        self.counters.inputs.add(1);
        let taken = self.take(input, bytes, asker, always_waits, now);
        taken.inspect_err(|_| self.counters.inputs_declined.add(1))
    }

    fn take(
        &mut self,
        input: P::Input,
        bytes: usize,
        asker: A,
        always_waits: bool,
        now: Duration,
    ) -> Result<(), Refusal> {
        if P::is_misplaced(&input) {
            return Err(Refusal::Misplaced);
        }
        if let Some(reason) = self.declines_inputs(now) {
            return Err(Refusal::NotNow(reason.into()));
        }
        if !self.is_known_to_all(&input) {
            return Err(Refusal::NotNow("not all members run a program with this input".into()));
        }
        let has_answer = P::may_answer(&input);
        match self.changes.iter().find(|(_, known)| *known == input).map(|(change, _)| *change) {
            Some(change) if self.withdraws(change) => {
                self.withdraw(now);
                self.actions.extend((!always_waits).then(|| Action::Answer(asker, Answer::Accepted)));
                return Ok(());
            }
            Some(change) => self.permits(change)?,
            None if self.is_full() => return Err(Refusal::NotNow("too many inputs are waiting".into())),
            None => {}
        }

        let until = now + self.settings.request_time;
        let caller = self.requests.open(asker, bytes + OVERHEAD, until, P::is_in_session(&input));
        let caller = caller.with_generation(self.folders.generation());
        match self.happen(Event::Input { caller, input }, now) {
            Some(is_taken) if !is_taken || self.node.has_ignored_input() => {
                self.requests.close(caller);
                return Err(Refusal::Unhandled);
            }
            Some(_) if !has_answer && !always_waits => {
                self.unstored.push_back((self.node.changed_at(), caller))
            }
            Some(_) | None => {}
        }
        Ok(())
    }

    /// Answers the inputs without an output whose changes have reached the disk.
    pub(super) fn acknowledge_stored(&mut self) {
        while let Some((_, caller)) = self.unstored.pop_front_if(|(needed, _)| self.node.is_stored(*needed)) {
            if let Some(asker) = self.requests.close(caller) {
                self.actions.push(Action::Answer(asker, Answer::Accepted));
            }
        }
    }

    /// Why the node takes no inputs at all. It could not answer them, and they would pile up.
    pub(super) fn declines_inputs(&self, now: Duration) -> Option<&'static str> {
        // Only the leader gives inputs their time, so a follower of a working leader needs no clock.
        let lacks_time = self.is_time_unknown(now) && (self.leads() || !self.has_working_leader());
        self.cannot_serve().or(lacks_time.then_some("no majority has confirmed its clock yet"))
    }

    /// Whether the node follows a leader that has committed an entry of its term. A leader that does not know
    /// the time commits none.
    fn has_working_leader(&self) -> bool {
        let process = self.node.process();
        let leadership = process.leadership();
        let committed_term =
            process.replicated_log().map(|end| process.term_at(end.commit).unwrap_or(end.term));
        leadership.leader.is_some() && committed_term == leadership.term
    }

    /// Why the node is not part of a majority of running members.
    pub(crate) fn cannot_serve(&self) -> Option<&'static str> {
        let process = self.node.process();
        if self.is_new {
            Some("it has not started yet")
        } else if !self.has_members() {
            None
        } else if self.folders.joins().is_some() || !process.relies_on(self.node.me()) {
            Some("it is not a member")
        } else if !self.is_majority_present(|node| process.relies_on(node)) {
            Some("it cannot reach a majority of the members")
        } else {
            None
        }
    }

    /// Whether inputs had better wait than be refused: the node stands still, has just started, or has too many.
    pub(crate) fn is_busy(&self, now: Duration) -> bool {
        let serves = || self.cannot_serve().is_none();
        self.held(now).is_some() || now < STARTING && !serves() || self.is_full() && serves()
    }

    /// This bounds what requests add to the connections and disks of all nodes, where the system's own messages wait behind it.
    fn is_full(&self) -> bool {
        self.requests.backlog() >= self.settings.pending_bytes.max(1)
    }

    /// Whether the system has members that an operator can change.
    pub(super) fn has_members(&self) -> bool {
        !self.changes.is_empty()
    }

    fn is_majority_present(&self, is_member: impl Fn(P::Node) -> bool) -> bool {
        let members = || all::<P>().filter(|node| is_member(*node));
        2 * members().filter(|node| self.is_present(*node)).count() > members().count()
    }

    /// Whether all nodes know an input: some may still run the program before this one.
    fn is_known_to_all(&self, input: &P::Input) -> bool {
        let before = P::BEFORE.filter(|_| self.folders.generation() + 1 < P::LOGIC.len());
        before.is_none_or(|before| {
            postcard::to_vec(input).is_ok_and(|input| (before.input_before)(&input).is_some())
        })
    }

    /// Checks that the cluster can go on after a change. The leader decides.
    fn permits(&self, change: Change<P::Node>) -> Result<(), Refusal> {
        if !self.leads() {
            return Err(Refusal::Unhandled);
        }
        let stays = |node| self.node.process().relies_on(node) && change != Change::Remove(node);
        match change {
            Change::Remove(node) if !self.is_majority_present(stays) => {
                let absent = all::<P>().filter(|other| stays(*other) && !self.is_present(*other));
                let absent: Vec<&str> = absent.map(Identity::name).collect();
                Err(Refusal::Harmful(match absent.as_slice() {
                    [] => format!("{node} is the last member"),
                    _ => format!(
                        "without {node}, no majority of the members would be left. Start or remove {} first",
                        absent.join(", ")
                    ),
                }))
            }
            Change::Lead(node) if !self.node.process().relies_on(node) => {
                Err(Refusal::NotNow(format!("{node} is not a member")))
            }
            Change::Add(node) | Change::Lead(node) if !self.is_present(node) => {
                Err(Refusal::NotNow(format!("{node} is down, or does not take part")))
            }
            Change::Lead(node) if !self.may_lead(node) => {
                Err(Refusal::NotNow(format!("{node} does not run for leader; `status` says why")))
            }
            _ => Ok(()),
        }
    }

    fn may_lead(&self, node: P::Node) -> bool {
        self.peers[node.index()].heard.is_none_or(|heard| !heard.report.abstains)
    }

    /// If the node leads: the input with which it hands over to the member that is most up to date, if there is one.
    pub(crate) fn hand_over(&self) -> Option<P::Input> {
        let heirs = self.others().filter(|node| self.permits(Change::Lead(*node)).is_ok());
        let heir = heirs.max_by_key(|node| self.peers[node.index()].heard.map(|heard| heard.report.reach))?;
        self.changes.iter().find(|(change, _)| *change == Change::Lead(heir)).map(|(_, input)| input.clone())
    }

    /// Whether a change ends the addition of a node that has not caught up: it removes that node, or adds another while that one is away.
    fn withdraws(&self, change: Change<P::Node>) -> bool {
        self.catching_up().is_some_and(|joining| match change {
            Change::Remove(node) => node == joining,
            Change::Add(node) => self.is_present(node) && !self.is_present(joining),
            Change::Lead(_) => false,
        })
    }

    /// A leader gives up an addition only with its role. So it reboots, which every checked system survives.
    fn withdraw(&mut self, now: Duration) {
        self.actions.push(Action::Info("steps down, to give up adding a node".into()));
        self.happen(Event::Reboot, now);
    }
}
