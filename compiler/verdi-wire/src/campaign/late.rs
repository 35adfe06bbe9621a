//! Requests that come after the end of a run, where no later run would see them.

use super::{Campaign, Record};
use crate::network::{Network, Seen, Sighting, TICK};
use crate::rules::NodeId;
use crate::watch::{Halt, Sides};
use std::time::{Duration, Instant};

/// How long the processes are watched after a run that no other follows.
pub(super) const LATE_TIME: Duration = Duration::from_secs(1);

impl Campaign<'_, '_> {
    /// Halts the record of the latest run after all, if a process sends a request soon after its end.
    pub(super) fn watch_after(&mut self, record: &mut Record) {
        let state = record.paths[0].last().and_then(|id| self.graph.edges[*id].target);
        if record.end.is_ok()
            && state.is_some_and(|state| !self.graph.is_horizon(state))
            && let Err(halt) = self.refuse_late_requests()
        {
            if matches!(halt, Halt::Failed(_)) {
                record.outputs = self.network.outputs();
            }
            record.end = Err(halt);
            self.stale = self.rules.processes().collect();
        }
    }

    fn refuse_late_requests(&mut self) -> Result<(), Halt> {
        // A process that still waits would run into its own timeouts.
        for &node in &self.stale {
            self.network.kill(node)?;
        }

        let began = Instant::now();
        let is_alive =
            |network: &Network<'_, '_>, node: NodeId| network.is_running(node) && !network.has_ended(node);
        while began.elapsed() < LATE_TIME && self.rules.processes().any(|node| is_alive(&self.network, node))
        {
            self.network.pump(TICK, String::new)?;
            let is_late = |it: &&Sighting| match it.what {
                Seen::Request { exchange, is_poll, .. } => !is_poll && self.network.is_first(exchange),
                _ => false,
            };
            if let Some(late) = self.network.hub.sightings.iter().find(is_late) {
                let program = format!("{} (after the end of the run)", late.describe(self.rules));
                return Err(Halt::Differs(Sides {
                    model: "nothing more".to_owned(),
                    program,
                    ..Sides::default()
                }));
            }
        }

        for passed in self.network.hub.passed.drain(..) {
            self.tally.pass(self.rules, &passed);
        }
        Ok(())
    }
}
