//! What a node tells a visitor about its log and its clocks.

use super::Engine;
use crate::Time;
use crate::disk::Disk;
use crate::journal::doubt::Reach;
use crate::process::Process;
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// What a node says of its log and its clock when it answers a visit.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Report {
    pub(super) leads: bool,
    /// How far its replicated log goes, and how far it may have gone.
    pub(super) reach: Reach,
    pub(super) doubt: Option<Reach>,
    /// Whether it stands for no election.
    pub(super) abstains: bool,
    /// What the clock of its host shows, and the later of that and its own.
    pub(super) host: Time,
    pub(super) clock: Time,
}

/// A report, which was made between two times of the visitor.
#[derive(Clone, Copy, Debug)]
pub(super) struct Heard {
    pub(super) report: Report,
    pub(super) asked: Duration,
    pub(super) answered: Duration,
}

impl<P: Process, D: Disk, A> Engine<P, D, A> {
    pub(crate) fn report(&self, now: Duration) -> Report {
        let host = self.clocks.host(now);
        Report {
            leads: self.leads(),
            reach: self.reach(),
            doubt: self.doubt.bound,
            abstains: self.abstains().is_some(),
            host,
            clock: self.node.clock_at(now).map_or(host, |own| own.max(host)),
        }
    }
}
