//! What a node tells operators about itself.

use super::{Action, Engine, all};
use crate::disk::Disk;
use crate::node::Crowd;
use crate::process::{Identity, Process};
use crate::status::{CHANGING, Status, WAITING};
use std::time::Duration;

/// The interval at which changes of a node's condition are looked for.
const LOOK: Duration = Duration::from_millis(50);

/// A node that has waited for this long says so. The others may just be starting.
const REPORTED_AFTER: Duration = Duration::from_secs(1);

/// A node that has had no leader, or has not come closer to it, for this long is not ready, whomever it reaches. An election takes less.
const LEADERLESS: Duration = Duration::from_secs(2);

/// What is logged whenever it changes.
#[derive(Default)]
pub(super) struct Condition {
    waits_for: String,
    role: String,
    members: String,
    /// Since when it has had no leader.
    leaderless: Option<Duration>,
    /// If it is behind its leader: its commit index, and since when it has that.
    behind: Option<(i64, Duration)>,
}

impl<P: Process, D: Disk, A> Engine<P, D, A> {
    pub(crate) fn status(&self, connected: usize) -> Status {
        let mut state = self.node.process().summary();
        state.extend(self.is_changing().then(|| (CHANGING, "true".to_owned())));
        state.extend(self.abstains().map(|reason| ("does not run for leader", format!("because {reason}"))));
        Status {
            waits_for: self.waits_for(),
            events: self.node.at(),
            connected,
            relies_on: self.relied_on(),
            state: state.into_iter().map(|(field, value)| (field.to_owned(), value)).collect(),
        }
    }

    /// The fields that [`Status::state`] has for operators, one for each place at which handlers wait.
    pub(crate) fn waiting_handlers(&self, now: Duration) -> Vec<(String, String)> {
        let mut fields = Vec::new();
        for Crowd { place, count, age } in self.node.crowds(now) {
            let handlers = if count == 1 { "handler waits" } else { "handlers wait" };
            let line = format!(
                "{count} {handlers} at {} (`{}`), the oldest for {}",
                place.source,
                place.name,
                in_words(age)
            );
            fields.push((WAITING.to_owned(), line));
        }
        fields
    }

    /// Why clients should ask another node.
    pub(crate) fn unready(&self) -> Option<String> {
        let (condition, looked_at) = &self.reported;
        let is_stuck = condition.behind.is_some_and(|(_, since)| since + LEADERLESS < *looked_at);
        let reason = self.declines_inputs(*looked_at).or(self.doubt.bound.and(self.abstains()));
        let reason = reason.or(self.is_leaderless_for(LEADERLESS).then_some("it has no leader"));
        let reason = reason.or(is_stuck.then_some("it is not catching up with its leader"));
        Some(self.waits_for()).filter(|reason| !reason.is_empty()).or(reason.map(Into::into))
    }

    pub(super) fn is_leaderless_for(&self, duration: Duration) -> bool {
        let (condition, looked_at) = &self.reported;
        condition.leaderless.is_some_and(|since| since + duration < *looked_at)
    }

    /// The members, as far as this node knows them.
    pub(super) fn relied_on(&self) -> Vec<String> {
        let is_known = |node: &P::Node| *node != self.node.me() || self.folders.joins().is_none();
        let members = all::<P>().filter(|node| self.node.process().relies_on(*node));
        members.filter(is_known).map(|node| node.name().to_owned()).collect()
    }

    /// Whether the node decides on changes. In a system without roles, each does.
    pub(super) fn leads(&self) -> bool {
        !self.is_new && self.node.process().leadership().is_leader.unwrap_or(true)
    }

    /// See [`Status::catching_up`].
    pub(super) fn catching_up(&self) -> Option<P::Node> {
        self.node.process().leadership().joining
    }

    /// Logs elections, changes of members, and why the node does not take part.
    pub(super) fn log_changes(&mut self, now: Duration) {
        if now < self.reported.1 + LOOK {
            return;
        }
        let (me, waits_for) =
            (self.node.me(), if now < REPORTED_AFTER { String::new() } else { self.waits_for() });
        let mut condition = Condition { waits_for, ..Condition::default() };
        if self.has_members() && !self.is_new {
            let leadership = self.node.process().leadership();
            let term = leadership.term.map_or_else(|| "?".to_owned(), |term| term.to_string());
            condition.role = match (leadership.is_leader, leadership.leader) {
                (None, _) => String::new(),
                (Some(true), _) => format!("{me} leads in term {term}"),
                (_, Some(leader)) => format!("{me} follows {leader} in term {term}"),
                _ => {
                    condition.leaderless = self.reported.0.leaderless.or(Some(now));
                    format!("{me} has no leader in term {term}")
                }
            };
            let commit = self.commit();
            if self.leaders_commit().is_some_and(|leaders| leaders > commit) {
                condition.behind =
                    self.reported.0.behind.filter(|(at, _)| *at == commit).or(Some((commit, now)));
            }
            if self.folders.joins().is_none() {
                condition.members = format!("the members are {}", self.relied_on().join(", "));
            }
        }
        let before = &self.reported.0;
        if condition.waits_for != before.waits_for {
            self.actions.push(match condition.waits_for.as_str() {
                "" => Action::Info(format!("{me} takes part")),
                reason => Action::Warn(format!("{me} does not take part. {reason}")),
            });
        }
        for (line, before) in [(&condition.role, &before.role), (&condition.members, &before.members)] {
            if line != before && !line.is_empty() {
                self.actions.push(Action::Info(line.clone()));
            }
        }
        self.reported = (condition, now);
    }
}

/// An age in its two largest units.
fn in_words(age: Duration) -> String {
    let seconds = age.as_secs();
    match seconds {
        0..60 => format!("{seconds}s"),
        60..3_600 => format!("{}min {}s", seconds / 60, seconds % 60),
        3_600..86_400 => format!("{}h {}min", seconds / 3_600, seconds / 60 % 60),
        _ => format!("{}d {}h", seconds / 86_400, seconds / 3_600 % 24),
    }
}
