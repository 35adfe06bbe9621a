//! Dead packets: those that have no effect any more.
//!
//! A packet is *dead* if nothing that it drives changes anything in the present state of its destination, nor in any
//! state that this node still comes to. The search takes dead packets out of flight, so worlds that differ only by them
//! are one.
//!
//! This is sound if nothing but the rules that draw a packet sees whether it is in flight
//! (`verdi_machine::what_sees_dead_packets`). Relate each world of the full search to the same one without its dead
//! packets. What drives a live packet, a node or the network can happen in both, and what was dead stays dead. What a
//! dead packet drives leaves the second world as it is. So both searches reach the same states of nodes, and a run of the
//! second is one of the first.
//!
//! Which states a node still comes to is known only at the end of the search. So the answer for a level depends on the
//! *local steps* that were taken before it. If a later one shows that a packet was not dead after all, worlds are missing:
//! the search begins again, and keeps what it has learned. It is complete once this does not happen. Before it begins
//! again for the first time, it goes on with a few of the worlds to learn more local steps.
//!
//! Many systems ignore no packet at all. So nothing is asked or noted until a node is seen to ignore one; then the search begins again.
//!
//! With symmetry reduction, a local step stands for its images under all renamings of interchangeable nodes. So a packet is
//! dead in a world exactly if its image is dead in the image of the world.

mod cache;
mod known;
mod local_steps;
mod restarts;
mod taken;

use crate::Options;
use crate::bfs::memo::Memo;
use crate::bfs::records::steps::StepTable;
use crate::bfs::space::LevelEnd;
use crate::cache::Tally;
use crate::progress::Progress;
pub(crate) use cache::DeadCache;
use known::Known;
pub(crate) use known::changes_nothing;
pub(crate) use restarts::AfterLevel;
use restarts::Restarts;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};

/// What a worker has learned about steps and dead packets.
pub(crate) struct Learner<'w> {
    pub(crate) steps: &'w mut StepTable,
    pub(crate) dead: &'w mut DeadCache,
}

/// Whether a search that keeps all packets is much larger, given the number of worlds after each level.
type Trial<'a> = &'a (dyn Fn(&[u64], &mut Progress<'_>) -> bool + Sync);

/// What outlives a search that takes dead packets out of flight and begins again.
pub(crate) struct DeadPackets<'a> {
    memo: &'a Memo<'a>,
    is_worthwhile: Trial<'a>,
    /// Whether a node was seen to ignore a packet. It changes only between two searches.
    is_awake: AtomicBool,
    known: Mutex<Known>,
    restarts: Mutex<Restarts>,
}

impl<'a> DeadPackets<'a> {
    /// `groups` are the interchangeable nodes, if the search treats worlds that differ only by them as one.
    pub(crate) fn new(
        memo: &'a Memo<'a>,
        groups: &[Vec<u32>],
        options: &Options,
        is_worthwhile: Trial<'a>,
    ) -> Self {
        Self {
            memo,
            is_worthwhile,
            is_awake: AtomicBool::new(false),
            known: Mutex::new(Known::new(memo.model.shape().kinds.len(), groups)),
            restarts: Mutex::new(Restarts::new(options)),
        }
    }

    fn known(&self) -> MutexGuard<'_, Known> {
        self.known.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn restarts(&self) -> MutexGuard<'_, Restarts> {
        self.restarts.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Whether the search asks which packets are dead.
    pub(crate) fn is_awake(&self) -> bool {
        self.is_awake.load(Ordering::Relaxed)
    }

    /// Whether it takes too long to find out which packets are dead.
    pub(crate) fn is_hopeless(&self) -> bool {
        self.restarts().is_hopeless() || self.known().has_too_many_vars()
    }

    /// What searches had found before they began again.
    pub(crate) fn into_found(self) -> Option<Tally> {
        self.restarts().found.take()
    }

    /// Learns from the steps that workers took in a level.
    pub(crate) fn end_level(
        &self,
        workers: &mut [Learner<'_>],
        tally: &Tally,
        end: LevelEnd,
        progress: &mut Progress<'_>,
    ) -> AfterLevel {
        let mut restarts = self.restarts();
        let next = if self.is_awake() {
            restarts.after_level(self, workers, tally, end, progress)
        } else if workers.iter().any(|worker| worker.steps.has_ignored_packet) {
            self.is_awake.store(true, Ordering::Relaxed);
            AfterLevel::BeginAgain
        } else {
            restarts.after_level_asleep(end)
        };
        if next == AfterLevel::BeginAgain {
            restarts.keep(workers, tally);
        }
        next
    }

    /// What a worker had learned before the search began again.
    pub(crate) fn learned(&self) -> (StepTable, DeadCache) {
        self.restarts().learned.pop().unwrap_or_default()
    }

    /// Notes the variables of an initial world.
    pub(crate) fn begin(&self, vars: u32) {
        self.known().meet(self.memo, vars);
    }

    /// The approximate size in bytes.
    pub(crate) fn bytes(&self) -> u64 {
        self.known().bytes()
    }
}
