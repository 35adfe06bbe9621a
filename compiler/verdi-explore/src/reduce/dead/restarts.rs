//! When a search that takes dead packets out of flight begins again, and when it gives up.

use super::{DeadCache, DeadPackets, Learner};
use crate::bfs::records::steps::StepTable;
use crate::bfs::space::LevelEnd;
use crate::cache::Tally;
use crate::progress::Progress;
use crate::tuning::{ENDS_MAX, SCOUTING, STEPS_PER_PACKET_MAX, TRIAL_FROM};
use crate::{DeadPacketUse, Options, StopReason};
use std::mem::take;
use std::ops::ControlFlow;

/// What a search does after a level.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum AfterLevel {
    GoOn,
    /// It goes on, and takes no packets out of flight. It has taken out none so far.
    KeepAll,
    BeginAgain,
    Stop(StopReason),
}

/// How far the searches so far have come.
#[derive(Debug)]
pub(super) struct Restarts {
    /// Whether a search that keeps all packets would use symmetry too. Otherwise it could use packed worlds.
    stays_symmetric: bool,
    /// See [`Options::large_from`].
    large_from: u64,
    /// Whether a packet was taken out of flight that was not dead.
    is_incomplete: bool,
    /// An incomplete search begins again once it has visited this many worlds, or at its end.
    begins_again_from: u64,
    /// Whether the search has not begun again for a packet that was not dead. Until then, it skips most worlds once it is incomplete.
    is_first: bool,
    /// Whether random runs may still help to learn local steps.
    may_scout: bool,
    /// How often the search began again at its end.
    ends: u32,
    /// The number of worlds after each level.
    worlds: Vec<u64>,
    /// Whether it is still open if it is worthwhile to take packets out.
    is_on_trial: bool,
    /// Whether it is not.
    is_useless: bool,
    /// What searches had found before they began again.
    pub(super) found: Option<Tally>,
    /// What their workers had learned.
    pub(super) learned: Vec<(StepTable, DeadCache)>,
}

impl Restarts {
    pub(super) fn new(options: &Options) -> Self {
        Self {
            stays_symmetric: options.groups().iter().any(|group| group.len() > 1),
            large_from: options.large_from,
            is_incomplete: false,
            begins_again_from: 2 * options.large_from,
            is_first: true,
            may_scout: true,
            ends: 0,
            worlds: Vec::new(),
            is_on_trial: options.dead_packets == DeadPacketUse::TakeOutIfWorthwhile,
            is_useless: false,
            found: None,
            learned: Vec::new(),
        }
    }

    pub(super) fn is_hopeless(&self) -> bool {
        self.is_useless || self.ends > ENDS_MAX
    }

    /// Learns from the steps that workers took in a level, and decides what follows.
    pub(super) fn after_level(
        &mut self,
        dead: &DeadPackets<'_>,
        workers: &mut [Learner<'_>],
        tally: &Tally,
        LevelEnd { visited, is_over }: LevelEnd,
        progress: &mut Progress<'_>,
    ) -> AfterLevel {
        let (memo, mut known) = (dead.memo, dead.known());
        workers
            .iter_mut()
            .flat_map(|worker| worker.dead.vars.drain())
            .for_each(|vars| known.meet(memo, vars));
        for step in workers.iter_mut().flat_map(|worker| worker.dead.steps.drain()) {
            if let ControlFlow::Break(reason) = progress.poll() {
                return AfterLevel::Stop(reason);
            }
            known.add_step(memo, step, visited);
        }
        if known.take_revived() {
            self.is_incomplete = true;
            workers.iter_mut().for_each(|worker| worker.dead.forget_dead());
        }
        self.worlds.push(visited);
        if self.is_on_trial && !is_over && visited > self.large_from {
            let is_rare = u128::from(tally.dead_packets * STEPS_PER_PACKET_MAX) < tally.transitions;
            let ends = is_rare || visited > TRIAL_FROM * self.large_from;
            self.is_on_trial = !ends;
            self.is_useless = ends && (is_rare || !(dead.is_worthwhile)(&self.worlds, progress));
        }
        let begins_again = self.is_incomplete && (is_over || visited >= self.begins_again_from);
        if !begins_again && !self.is_useless && !known.has_too_many_vars() {
            if self.is_incomplete && self.is_first {
                workers[0].dead.met.get_or_insert_default();
            }
            return AfterLevel::GoOn;
        }
        (workers[0].dead.met, self.is_first) = (None, false);
        if !is_over && !self.is_useless && take(&mut self.may_scout) {
            known.scout(memo, SCOUTING * visited.min(self.large_from), progress);
            workers.iter_mut().for_each(|worker| worker.dead.forget_dead());
        }
        if let Some(reason) = progress.check_time() {
            return AfterLevel::Stop(reason);
        }
        self.worlds.clear();
        self.is_incomplete = false;
        self.begins_again_from = 2 * visited;
        self.ends += u32::from(is_over);
        AfterLevel::BeginAgain
    }

    /// The same as long as no node was seen to ignore a packet.
    pub(super) fn after_level_asleep(&mut self, end: LevelEnd) -> AfterLevel {
        self.is_useless = self.is_on_trial && !end.is_over && end.visited > self.large_from;
        match (self.is_useless, self.stays_symmetric) {
            (false, _) => AfterLevel::GoOn,
            (true, true) => AfterLevel::KeepAll,
            (true, false) => AfterLevel::BeginAgain,
        }
    }

    /// Keeps what a search has found and learned for the next one.
    pub(super) fn keep(&mut self, workers: &mut [Learner<'_>], tally: &Tally) {
        match &mut self.found {
            None => self.found = Some(tally.clone()),
            Some(found) => found.absorb(&mut tally.clone()),
        }
        let learned = workers.iter_mut().map(|worker| (take(worker.steps), take(worker.dead)));
        self.learned = learned.collect();
    }
}
