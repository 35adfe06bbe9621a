//! What both sides would still do after a difference. It lets the user correct a whole handler at once.

use super::{Campaign, Record};
use crate::chooser::calls_after;
use crate::network::TICK;
use crate::rules::NodeId;
use crate::watch::{Halt, Rest};
use std::time::{Duration, Instant};

/// How long a process may take to finish its request.
const FINISH_TIME: Duration = Duration::from_secs(1);

/// The most requests that are listed. A worker never finishes.
const REQUESTS_MAX: usize = 30;

impl Campaign<'_, '_> {
    /// Lets the process of a difference finish, and adds what is left on both sides. No verdict depends on
    /// it.
    pub(super) fn add_rest(&mut self, record: &mut Record) {
        let path = record.attempted();
        let Err(Halt::Differs(sides)) = &mut record.end else { return };
        let Some(process) = sides.process else { return };

        let (Ok(calls), Ok(program)) = (calls_after(&mut self.graph, path), self.remaining_requests(process))
        else {
            return;
        };
        let own = calls.iter().filter(|call| call.asker == process);
        let model: Vec<String> = own.map(|call| call.request.name().to_owned()).collect();
        sides.rest = (model.len().max(program.len()) > 1).then(|| Box::new(Rest { model, program }));
    }

    /// The names of the rules for what a process sends if nothing is held. `…` says that it has not finished.
    fn remaining_requests(&mut self, process: NodeId) -> Result<Vec<String>, Halt> {
        self.network.hub.passed.clear();
        self.network.release_all()?;

        let began = Instant::now();
        let is_worker = !self.rules.nodes[process].listens();
        while began.elapsed() < FINISH_TIME && (is_worker || self.network.owes_response(process)) {
            self.network.pump(TICK, String::new)?;
        }

        let own = self.network.hub.passed.drain(..).filter(|it| it.asker == process);
        let names =
            own.filter_map(|it| Some(self.rules.nodes[it.service].calls[it.rule?].source.name.to_string()));
        let mut names = Vec::from_iter(names.take(REQUESTS_MAX));
        if names.len() == REQUESTS_MAX || !is_worker && self.network.owes_response(process) {
            names.push("…".to_owned());
        }
        Ok(names)
    }
}
