//! A run counts only if the server has kept its mapped writes, or the model knows that it has not.

use super::Run;
use crate::model::Uncommitted;
use crate::network::{Fate, TICK, Write};
use crate::rules::first_reading;
use crate::watch::{Halt, Sides};
use std::time::Instant;
use verdi_lines::Line;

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
        let service = self.rules.name(write.sender.service);
        let statement = &write.summary;

        let (program, remedy) = match fate {
            Fate::Undone(cause) => (
                format!("{cause} has undone it, and no rule maps that statement of {asker}"),
                "give that statement a rule",
            ),
            Fate::Disconnected => (
                format!("the connection of {asker} has ended without a `COMMIT`, which has undone it"),
                "give `BEGIN` and `COMMIT` rules",
            ),
            Fate::Pending | Fate::Orphaned => {
                (format!("{asker} has not committed it"), "give `BEGIN` and `COMMIT` rules")
            }
            Fate::Modelled => unreachable!("the model has accounted for it"),
        };
        Err(Halt::Undecided(Sides {
            model: format!("{service} keeps the write `{statement}`"),
            program,
            causes: vec![format!(
                "if the program is right, {remedy}, and let the model's writes take effect at the commit"
            )],
            ..Sides::default()
        }))
    }

    /// The first write that is not committed, although the model has no reason to doubt it.
    fn lost_write(&mut self) -> Result<Option<(Write, Fate)>, Halt> {
        let uncommitted = self.network.uncommitted()?;
        Ok(uncommitted.into_iter().find(|(write, fate)| !self.accounts_for(write, fate)))
    }

    fn accounts_for(&self, write: &Write, fate: &Fate) -> bool {
        let calls = &self.rules.nodes[write.sender.service].calls;
        let maps = |statement: &str| first_reading(calls, &Line::new(statement.to_owned())).is_some();
        let maps_commit = maps("COMMIT") || maps("END") || maps("COMMIT PREPARED 'a'");
        let is_unfinished = self.graph.is_horizon(self.state()) || self.busy().contains(&write.sender.asker);

        match fate {
            Fate::Modelled => true,
            Fate::Undone(_) => false,
            Fate::Orphaned => maps_commit,
            Fate::Pending if is_unfinished => true,
            Fate::Pending | Fate::Disconnected => maps_commit && maps("BEGIN"),
        }
    }

    /// The writes that no other client has seen. `Database` keeps those of its transactions to itself anyway.
    pub(crate) fn uncommitted(&mut self) -> Result<Vec<Uncommitted>, Halt> {
        let mut found = Vec::new();
        for (Write { sender, transition, .. }, _) in self.network.uncommitted()? {
            if !self.beliefs[0].transactions.values().any(|link| *link == sender.link) {
                found.push(Uncommitted { transition, asker: sender.asker, service: sender.service });
            }
        }
        Ok(found)
    }
}
