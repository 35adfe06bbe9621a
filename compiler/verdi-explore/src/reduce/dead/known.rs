//! Which packets are dead, as far as the steps that were taken show, and their images under renamings.

use super::local_steps::LocalSteps;
use crate::bfs::memo::Memo;
use crate::progress::Progress;
use crate::random::scout;
use verdi_machine::{PacketOp, Update};

/// A packet may only be dead if it has no effect whatever the variables of the network are. More of them take too long to try.
const VARS_MAX: usize = 64;

/// At least so many steps of a group of nodes may be known if others follow from them by renaming. There may be more in larger searches.
const IMAGES_MIN: u64 = 20_000;

/// What is known of dead packets.
#[derive(Debug)]
pub(super) struct Known {
    /// For each interchangeable node, the one that stands for its group; other nodes stand for themselves.
    group_of: Vec<u32>,
    /// Renamings that swap two interchangeable nodes. They generate all others.
    swaps: Vec<Vec<u32>>,
    steps: LocalSteps,
    /// By node that stands for a group: how many steps are known of the group. None if these are too many: then packets to these nodes
    /// are never dead.
    counts: Vec<Option<u64>>,
    /// All variables of the network that were met.
    vars: Vec<u32>,
}

impl Known {
    pub(super) fn new(nodes: usize, groups: &[Vec<u32>]) -> Self {
        let mut group_of: Vec<u32> = (0..nodes as u32).collect();
        let mut swaps = Vec::new();
        for (first, second) in groups.iter().flat_map(|group| group.iter().zip(&group[1..])) {
            let mut swap: Vec<u32> = (0..group_of.len() as u32).collect();
            swap.swap(*first as usize, *second as usize);
            swaps.push(swap);
            group_of[*second as usize] = group_of[*first as usize];
        }
        let counts = vec![Some(0); group_of.len()];
        Self { group_of, swaps, steps: LocalSteps::default(), counts, vars: Vec::new() }
    }

    /// Whether a packet is dead if its destination has this state.
    pub(super) fn is_dead(&mut self, memo: &Memo<'_>, node: u32, state: u32, packet: u32) -> bool {
        let is_ignored = &mut |state, packet| is_ignored(memo, &self.vars, (node, state), packet);
        self.counts[self.group_of[node as usize] as usize].is_some()
            && self.steps.ask((node, state), packet, is_ignored)
    }

    /// Whether a packet has turned out not to be dead since the last call, after the search was told that it is.
    pub(super) fn take_revived(&mut self) -> bool {
        self.steps.take_revived()
    }

    pub(super) fn has_too_many_vars(&self) -> bool {
        self.vars.len() > VARS_MAX
    }

    /// Adds a step of a node from one state to another, and its images. `visited` is the number of worlds of the search.
    pub(super) fn add_step(&mut self, memo: &Memo<'_>, step: (u32, u32, u32), visited: u64) {
        let (model, mut steps) = (memo.model, vec![step]);
        while let Some((node, from, to)) = steps.pop() {
            let group = self.group_of[node as usize];
            let Some(count) = &mut self.counts[group as usize] else { return };
            let is_ignored = &mut |state, packet| is_ignored(memo, &self.vars, (node, state), packet);
            if !self.steps.add(node, (from, to), is_ignored) {
                continue;
            }
            *count += 1;
            if *count > IMAGES_MIN + 2 * visited && !self.swaps.is_empty() {
                self.counts[group as usize] = None;
                let nodes = (0..).zip(&self.group_of).filter(|(_, of)| **of == group);
                nodes.for_each(|(node, _)| self.steps.forget(node));
                return;
            }
            let kind = model.shape().kinds[node as usize];
            steps.extend(self.swaps.iter().map(|swap| {
                let renamed = |state| model.renaming().renamed_state(swap, kind, state);
                (swap[node as usize], renamed(from), renamed(to))
            }));
        }
    }

    /// Adds variables of the network to those that were met, and asks again of all packets that seemed to be dead.
    pub(super) fn meet(&mut self, memo: &Memo<'_>, vars: u32) {
        let mut images = vec![vars];
        while let Some(vars) = images.pop() {
            if !self.has_too_many_vars() && !self.vars.contains(&vars) {
                self.vars.push(vars);
                self.steps.recheck(&mut |place, packet| is_ignored(memo, &[vars], place, packet));
                images.extend(self.swaps.iter().map(|swap| memo.model.renaming().renamed_vars(swap, vars)));
            }
        }
    }

    /// Makes random runs that look at so many steps, to learn which states nodes may come to. Otherwise the search finds out too late, and
    /// has to begin again.
    pub(super) fn scout(&mut self, memo: &Memo<'_>, work: u64, progress: &mut Progress<'_>) {
        scout(memo.model, work, progress, &mut |before, after| {
            self.meet(memo, after.vars);
            for (node, (from, to)) in (0..).zip(before.nodes.iter().zip(&after.nodes)) {
                if from != to {
                    self.add_step(memo, (node, *from, *to), 0);
                }
            }
        });
        self.take_revived();
    }

    /// The approximate size in bytes.
    pub(super) fn bytes(&self) -> u64 {
        self.steps.bytes()
    }
}

/// Whether nothing that a packet drives changes anything if its destination has this state, under any of some variables.
fn is_ignored(memo: &Memo<'_>, vars: &[u32], (node, state): (u32, u32), packet: u32) -> bool {
    vars.iter().all(|vars| {
        let driven = memo.driven(*vars, packet, true);
        driven.faults.is_empty()
            && driven.firings.iter().all(|firing| {
                let stays = firing.target.is_none_or(|target| target == node) && firing.needs.are_none();
                let state = if firing.target.is_some() { state } else { 0 };
                let update = || memo.model.update(firing.id, state);
                stays && update().is_ok_and(|update| changes_nothing(&update, *vars, state, packet))
            })
    })
}

/// Whether an update leaves everything as it is, except for copies of a packet.
pub(crate) fn changes_nothing(update: &Update, vars: u32, state: u32, packet: u32) -> bool {
    let is_of_packet =
        |op: &PacketOp| matches!(op, PacketOp::Add(of) | PacketOp::Remove(of) if *of == packet);
    update.vars.is_none_or(|after| after == vars)
        && update.state.is_none_or(|after| after == state)
        && update.events.is_empty()
        && update.packets.iter().all(is_of_packet)
}
