//! A run counts only if the server has kept its mapped writes, or the model knows that it has not.

use super::Run;
use crate::model::{ROOT, Uncommitted};
use crate::network::{Fate, TICK, Undoing, Write};
use crate::rules::NodeId;
use crate::watch::{Halt, Sides};
use smol_str::SmolStr;
use std::collections::BTreeSet;
use std::time::Instant;
use verdi_core::Durability;

impl Run<'_, '_, '_> {
    /// Waits for the commits that no rule maps. One may follow the last step of the model.
    pub(super) fn await_commits(&mut self) -> Result<(), Halt> {
        let began = Instant::now();
        while began.elapsed() < self.options.patience
            && matches!(self.lost_write()?, Some((_, Fate::Pending)))
        {
            self.linger(TICK, None)?;
        }
        Ok(())
    }

    /// Halts the run if the model counts on a write that the server has not kept.
    pub(super) fn refuse_lost_writes(&mut self) -> Result<(), Halt> {
        let Some((write, fate)) = self.lost_write()? else { return Ok(()) };
        let asker = self.rules.name(write.sender.asker);
        let shown = |text: &str| self.rules.secrets.without_variables(text);
        let program = match fate {
            Fate::Undone(Undoing { cause, is_end_mapped: true, .. }) => {
                format!("{} has undone it, but the model's call for that statement has not", shown(&cause))
            }
            Fate::Undone(Undoing { cause, .. }) => {
                format!("{} has undone it, and no rule maps how {asker} ends that transaction", shown(&cause))
            }
            Fate::Disconnected => {
                format!("the connection of {asker} has ended without a `COMMIT`, which has undone it")
            }
            Fate::Pending | Fate::Orphaned => format!("{asker} has not committed it"),
            Fate::Committed { .. } | Fate::Void => unreachable!("nothing is lost"),
        };

        let advice = "if the program is right, give `COMMIT` and `ROLLBACK` rules, and let the model's writes take \
                      effect at the commit";
        let summary = shown(&write.summary);
        Err(Halt::Undecided(Sides {
            model: format!("{} keeps the write `{summary}`", self.rules.name(write.sender.service)),
            program,
            causes: vec![advice.to_owned()],
            ..Sides::default()
        }))
    }

    /// The first write that is not committed, although the model has no reason to doubt it.
    fn lost_write(&mut self) -> Result<Option<(Write, Fate)>, Halt> {
        let writes = self.network.doubtful_writes()?;
        Ok(writes.into_iter().find(|(write, fate)| !self.accounts_for(write, fate)))
    }

    fn accounts_for(&self, write: &Write, fate: &Fate) -> bool {
        let Write { sender, transition, .. } = write;
        let commit = self.rules.nodes[sender.service].commit_calls.as_ref();
        let changed = || self.changed_fields(*transition, sender.service);
        let is_draft = |field: &SmolStr| commit.is_some_and(|it| it.fields.contains(field));

        match fate {
            Fate::Committed { .. } | Fate::Void => true,
            Fate::Undone(undoing) if self.has_handle(write) => !undoing.transitions.is_empty(),
            Fate::Undone(Undoing { transitions, is_end_mapped, .. }) => {
                let reverted = Vec::from_iter(
                    transitions.iter().flat_map(|at| self.changed_fields(*at, sender.service)),
                );
                // A rollback does not take back a sequence.
                let is_insertion = write.summary.starts_with("INSERT") && !reverted.is_empty();
                let is_sequence = |field: &SmolStr| is_insertion && self.is_int(sender.service, field);
                let is_undone = |field: &SmolStr| {
                    reverted.contains(field) || *is_end_mapped && (is_draft(field) || is_sequence(field))
                };
                changed().iter().all(is_undone) && (*is_end_mapped || !changed().is_empty())
            }
            Fate::Orphaned => commit.is_some_and(|it| {
                self.has_handle(write) || it.notices_crashes || changed().iter().all(is_draft)
            }),
            // The run has ended before the process could go on.
            Fate::Pending if self.graph.is_horizon(self.state()) => true,
            Fate::Pending if self.has_open_call(sender.asker) && !self.has_looped_since(*transition) => true,
            Fate::Pending if self.busy().contains(&sender.asker) => commit.is_some(),
            Fate::Pending | Fate::Disconnected => {
                self.has_handle(write) || commit.is_some() && changed().is_empty()
            }
        }
    }

    fn is_int(&self, node: NodeId, field: &str) -> bool {
        let program = self.graph.machine.program();
        program
            .kind_of(node as u32)
            .fields
            .values()
            .any(|it| it.name == field && it.ty == program.special.int)
    }

    /// Whether the run has come back to a state since a transition, so that it could go on like this forever.
    fn has_looped_since(&self, transition: usize) -> bool {
        let mut seen = BTreeSet::new();
        let mut later = self.beliefs[0].path.iter().skip(transition);
        later.any(|edge| !seen.insert(self.graph.edges[*edge].target))
    }

    /// Whether a write belongs to a transaction of `Database`, which keeps it from others until the commit.
    fn has_handle(&self, write: &Write) -> bool {
        self.beliefs[0].transactions.values().any(|link| *link == write.sender.link)
    }

    fn has_open_call(&self, process: NodeId) -> bool {
        self.beliefs[0].claims.iter().any(|claim| claim.call.asker == process && claim.call.ticket.is_some())
    }

    /// The fields of a node that the transition at a position of the run has changed, apart from ghost state.
    fn changed_fields(&self, transition: usize, node: NodeId) -> Vec<SmolStr> {
        let path = &self.beliefs[0].path;
        let target = |at: usize| self.graph.edges[*path.get(at)?].target;
        let source = transition.checked_sub(1).map_or(Some(ROOT), target);
        let world = |state: Option<_>| self.graph.world(state?);
        let (Some(before), Some(after)) = (world(source), world(target(transition))) else {
            return Vec::new();
        };

        let node = node as u32;
        let mut changed = Vec::new();
        for (id, field) in &self.graph.machine.program().kind_of(node).fields {
            if field.durability != Durability::Ghost
                && before.node(node).field(id) != after.node(node).field(id)
            {
                changed.push(field.name.clone());
            }
        }
        changed
    }

    /// The writes that other clients could not see at once.
    pub(crate) fn uncommitted(&mut self) -> Result<Vec<Uncommitted>, Halt> {
        let mut found = Vec::new();
        for (write, fate) in self.network.doubtful_writes()? {
            if !self.has_handle(&write) {
                let Write { sender, transition, .. } = write;
                let (commit, end) = match fate {
                    Fate::Committed { transition } => (Some(transition), Some(transition)),
                    Fate::Undone(undoing) => (None, undoing.transitions.last().copied()),
                    Fate::Void => (None, Some(transition)),
                    Fate::Disconnected | Fate::Pending | Fate::Orphaned => (None, None),
                };
                found.push(Uncommitted {
                    transition,
                    commit,
                    end,
                    asker: sender.asker,
                    service: sender.service,
                });
            }
        }
        Ok(found)
    }
}
