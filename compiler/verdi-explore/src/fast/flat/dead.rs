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
mod local_steps;

use super::context::Worker;
use super::steps::StepTable;
use crate::fast::memo::Memo;
use crate::fast::space::LevelEnd;
use crate::fast::tally::Tally;
use crate::random::scout;
use crate::{DeadPacketUse, Options};
pub(super) use cache::DeadCache;
use local_steps::LocalSteps;
use std::mem::take;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};
use verdi_machine::{PacketOp, Update};

/// What is known of dead packets. It outlives a search that begins again.
pub(in crate::fast) struct DeadPackets<'a> {
    memo: &'a Memo<'a>,
    /// For each interchangeable node, the one that stands for its group; other nodes stand for themselves.
    group_of: Vec<u32>,
    /// Renamings that swap two interchangeable nodes. They generate all others.
    swaps: Vec<Vec<u32>>,
    /// Whether a search that keeps all packets would use symmetry too. Otherwise it could use packed worlds.
    stays_symmetric: bool,
    /// See [`Options::large_from`].
    large_from: u64,
    /// Whether a search that keeps all packets is much larger, given the number of worlds after each level.
    is_worthwhile: &'a (dyn Fn(&[u64]) -> bool + Sync),
    /// Whether a node was seen to ignore a packet. It changes only between two searches.
    is_awake: AtomicBool,
    known: Mutex<Known>,
}

#[derive(Debug)]
struct Known {
    steps: LocalSteps,
    /// By node that stands for a group: how many steps are known of the group. None if these are too many: then packets to these nodes
    /// are never dead.
    counts: Vec<Option<u64>>,
    /// All variables of the network that were met.
    vars: Vec<u32>,
    /// Whether a packet was taken out of flight that was not dead.
    is_incomplete: bool,
    /// An incomplete search begins again once it has visited this many worlds, or at its end.
    begins_again_from: u64,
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
    found: Option<Tally>,
    /// What their workers had learned.
    learned: Vec<(StepTable, DeadCache)>,
}

/// What a search does after a level.
#[derive(Clone, Copy, Debug)]
pub(super) enum Sequel {
    GoOn,
    /// It goes on, and takes no packets out of flight. It has taken out none so far.
    KeepAll,
    BeginAgain,
}

/// The trial is made when a search has visited this many times as many worlds as make it large.
const TRIAL_FROM: u64 = 5;

/// The trial is lost if fewer than one in so many steps make a packet dead.
const STEPS_PER_PACKET_MAX: u64 = 64;

/// How many steps random runs may look at for each world that a search has visited, before it begins again for the first time.
const SCOUTING: u64 = 8;

/// A packet may only be dead if it has no effect whatever the variables of the network are. More of them take too long to try.
const VARS_MAX: usize = 64;

/// At least so many steps of a group of nodes may be known if others follow from them by renaming. There may be more in larger searches.
const IMAGES_MIN: u64 = 20_000;

/// After so many searches that were incomplete at their end, the next one keeps all packets.
const ENDS_MAX: u32 = 12;

impl<'a> DeadPackets<'a> {
    /// `groups` are the interchangeable nodes, if the search treats worlds that differ only by them as one.
    pub(in crate::fast) fn new(
        memo: &'a Memo<'a>,
        groups: &[Vec<u32>],
        options: &Options,
        is_worthwhile: &'a (dyn Fn(&[u64]) -> bool + Sync),
    ) -> Self {
        let mut group_of: Vec<u32> = (0..memo.model.shape().kinds.len() as u32).collect();
        let mut swaps = Vec::new();
        for (first, second) in groups.iter().flat_map(|group| group.iter().zip(&group[1..])) {
            let mut swap: Vec<u32> = (0..group_of.len() as u32).collect();
            swap.swap(*first as usize, *second as usize);
            swaps.push(swap);
            group_of[*second as usize] = group_of[*first as usize];
        }
        let known = Known {
            steps: LocalSteps::default(),
            counts: vec![Some(0); group_of.len()],
            vars: Vec::new(),
            is_incomplete: false,
            begins_again_from: 2 * options.large_from,
            may_scout: true,
            ends: 0,
            is_on_trial: options.dead_packets == DeadPacketUse::TakeOutIfWorthwhile,
            worlds: Vec::new(),
            is_useless: false,
            found: None,
            learned: Vec::new(),
        };
        Self {
            memo,
            group_of,
            stays_symmetric: !swaps.is_empty() && !options.groups().is_empty(),
            swaps,
            large_from: options.large_from,
            is_worthwhile,
            is_awake: AtomicBool::new(false),
            known: Mutex::new(known),
        }
    }

    /// Makes random runs to learn which states nodes may come to. Otherwise the search finds out too late, and has to begin again.
    fn scout(&self, known: &mut Known, visited: u64) {
        let work = SCOUTING * visited.min(self.large_from);
        scout(self.memo.model, work, &mut |before, after| {
            self.meet(known, after.vars);
            for (node, (from, to)) in (0..).zip(before.nodes.iter().zip(&after.nodes)) {
                if from != to {
                    self.add_images(known, (node, *from, *to), IMAGES_MIN);
                }
            }
        });
        known.steps.take_revived();
    }

    fn known(&self) -> MutexGuard<'_, Known> {
        self.known.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Whether the search asks which packets are dead.
    pub(super) fn is_awake(&self) -> bool {
        self.is_awake.load(Ordering::Relaxed)
    }

    /// Whether it takes too long to find out which packets are dead.
    pub(in crate::fast) fn is_hopeless(&self) -> bool {
        let known = self.known();
        known.is_useless || known.vars.len() > VARS_MAX || known.ends > ENDS_MAX
    }

    /// What searches had found before they began again.
    pub(in crate::fast) fn into_found(self) -> Option<Tally> {
        self.known.into_inner().unwrap_or_else(PoisonError::into_inner).found
    }

    /// Whether nothing that a packet drives changes anything if its destination has this state.
    fn is_ignored(&self, vars: &[u32], node: u32, state: u32, packet: u32) -> bool {
        vars.iter().all(|vars| {
            let driven = self.memo.driven(*vars, packet, true);
            driven.faults.is_empty()
                && driven.firings.iter().all(|firing| {
                    let stays = firing.target.is_none_or(|target| target == node) && firing.waits_for == 0;
                    let state = if firing.target.is_some() { state } else { 0 };
                    stays
                        && self
                            .memo
                            .model
                            .update(firing.id, state)
                            .is_ok_and(|update| changes_nothing(&update, *vars, state, packet))
                })
        })
    }

    /// Whether a packet is dead if its destination has this state, as far as is known.
    fn is_dead(&self, node: u32, state: u32, packet: u32) -> bool {
        let known = &mut *self.known();
        if known.counts[self.group_of[node as usize] as usize].is_none() {
            return false;
        }
        let vars = &known.vars;
        known
            .steps
            .ask((node, state), packet, &mut |state, packet| self.is_ignored(vars, node, state, packet))
    }

    /// Learns from the steps that workers took in a level.
    pub(super) fn end_level(&self, workers: &mut [Worker], tally: &Tally, end: LevelEnd) -> Sequel {
        let LevelEnd { visited, is_over } = end;
        let known = &mut *self.known();
        if !self.is_awake() {
            return self.end_level_asleep(known, workers, tally, end);
        }
        for worker in &mut *workers {
            worker.dead.vars.drain().for_each(|vars| self.meet(known, vars));
        }
        for step in workers.iter_mut().flat_map(|worker| worker.dead.steps.drain()) {
            self.add_images(known, step, IMAGES_MIN + 2 * visited);
        }
        if known.steps.take_revived() {
            known.is_incomplete = true;
            workers.iter_mut().for_each(|worker| worker.dead.forget_dead());
        }
        known.worlds.push(visited);
        if known.is_on_trial && !is_over && visited > self.large_from {
            let is_rare = tally.dead_packets * STEPS_PER_PACKET_MAX < tally.transitions;
            let ends = is_rare || visited > TRIAL_FROM * self.large_from;
            known.is_on_trial = !ends;
            known.is_useless = ends && (is_rare || !(self.is_worthwhile)(&known.worlds));
        }
        let begins_again = known.is_incomplete && (is_over || visited >= known.begins_again_from);
        if !begins_again && !known.is_useless && known.vars.len() <= VARS_MAX {
            if known.is_incomplete && known.may_scout {
                workers[0].dead.met.get_or_insert_default();
            }
            return Sequel::GoOn;
        }
        workers[0].dead.met = None;
        if take(&mut known.may_scout) && !is_over && !known.is_useless {
            self.scout(known, visited);
            workers.iter_mut().for_each(|worker| worker.dead.forget_dead());
        }
        known.worlds.clear();
        known.is_incomplete = false;
        known.begins_again_from = 2 * visited;
        known.ends += u32::from(is_over);
        known.begin_again(workers, tally)
    }

    /// The same as long as no node was seen to ignore a packet.
    fn end_level_asleep(
        &self,
        known: &mut Known,
        workers: &mut [Worker],
        tally: &Tally,
        end: LevelEnd,
    ) -> Sequel {
        if workers.iter().any(|worker| worker.steps.has_ignored_packet) {
            self.is_awake.store(true, Ordering::Relaxed);
            return known.begin_again(workers, tally);
        }
        known.is_useless = known.is_on_trial && !end.is_over && end.visited > self.large_from;
        match (known.is_useless, self.stays_symmetric) {
            (false, _) => Sequel::GoOn,
            (true, true) => Sequel::KeepAll,
            (true, false) => known.begin_again(workers, tally),
        }
    }

    /// Adds a step and its images under all renamings.
    fn add_images(&self, known: &mut Known, step: (u32, u32, u32), most: u64) {
        let mut steps = vec![step];
        while let Some((node, from, to)) = steps.pop() {
            let group = self.group_of[node as usize];
            let Some(count) = &mut known.counts[group as usize] else { return };
            let is_ignored = &mut |state, packet| self.is_ignored(&known.vars, node, state, packet);
            if !known.steps.add(node, (from, to), is_ignored) {
                continue;
            }
            *count += 1;
            if *count > most && !self.swaps.is_empty() {
                known.counts[group as usize] = None;
                let nodes = (0..).zip(&self.group_of).filter(|(_, of)| **of == group);
                nodes.for_each(|(node, _)| known.steps.forget(node));
                return;
            }
            let kind = self.memo.model.shape().kinds[node as usize];
            steps.extend(self.swaps.iter().map(|swap| {
                let renamed = |state| self.memo.model.renamed_state(swap, kind, state);
                (swap[node as usize], renamed(from), renamed(to))
            }));
        }
    }

    /// What a worker had learned before the search began again.
    pub(super) fn learned(&self) -> (StepTable, DeadCache) {
        self.known().learned.pop().unwrap_or_default()
    }

    /// Notes the variables of the initial world.
    pub(super) fn begin(&self, vars: u32) {
        self.meet(&mut self.known(), vars);
    }

    /// Adds variables of the network to those that were met, and asks again of all packets that seemed to be dead.
    fn meet(&self, known: &mut Known, vars: u32) {
        let mut images = vec![vars];
        while let Some(vars) = images.pop() {
            if known.vars.len() <= VARS_MAX && !known.vars.contains(&vars) {
                known.vars.push(vars);
                let is_ignored = &mut |(node, state), packet| self.is_ignored(&[vars], node, state, packet);
                known.steps.recheck(is_ignored);
                images.extend(self.swaps.iter().map(|swap| self.memo.model.renamed_vars(swap, vars)));
            }
        }
    }

    /// The approximate size in bytes.
    pub(super) fn bytes(&self) -> u64 {
        self.known().steps.bytes()
    }
}

impl Known {
    /// Keeps what a search has found and learned for the next one.
    fn begin_again(&mut self, workers: &mut [Worker], tally: &Tally) -> Sequel {
        match &mut self.found {
            None => self.found = Some(tally.clone()),
            Some(found) => found.absorb(&mut tally.clone()),
        }
        let learned = workers.iter_mut().map(|worker| (take(&mut worker.steps), take(&mut worker.dead)));
        self.learned = learned.collect();
        Sequel::BeginAgain
    }
}

/// Whether an update leaves everything as it is, except for copies of a packet.
pub(super) fn changes_nothing(update: &Update, vars: u32, state: u32, packet: u32) -> bool {
    let is_of_packet =
        |op: &PacketOp| matches!(op, PacketOp::Add(of) | PacketOp::Remove(of) if *of == packet);
    update.vars.is_none_or(|after| after == vars)
        && update.state.is_none_or(|after| after == state)
        && update.events.is_empty()
        && update.packets.iter().all(is_of_packet)
}
