//! Turns firings into deltas.

use super::{Delta, NONE, StepKind, StepTable};
use crate::bfs::memo::Memo;
use crate::bfs::records::fingerprints;
use crate::bfs::records::record::RecordLayout;
use crate::bfs::slow::SlowStep;
use crate::bfs::steps::{Step, is_observed};
use crate::reduce::dead::changes_nothing;
use std::convert::Infallible;
use std::sync::Arc;
use verdi_core::PacketStore;
use verdi_machine::{Firing, PacketOp, Shape, Update};

/// Adds steps to a table.
pub(crate) struct StepBuilder<'a> {
    pub(crate) memo: &'a Memo<'a>,
    pub(crate) shape: &'a Shape,
    pub(crate) layout: RecordLayout,
    /// Whether lists have the steps that change nothing. Otherwise these are only counted.
    pub(crate) lists_self_loops: bool,
    /// Whether the steps are for the last level of a search with a bound on depth, and are not taken.
    pub(crate) only_counts: bool,
    /// Whether [invisible](Delta::is_invisible) steps are listed as deltas. Otherwise they are slow.
    pub(crate) lists_invisible: bool,
}

impl StepBuilder<'_> {
    /// Adds the steps of firings at one node in a state, or at none, and appends their positions to [`StepTable::all`]. `driver` is the
    /// packet that drives them.
    pub(super) fn add_firings(
        &self,
        steps: &mut StepTable,
        (vars, state): (u32, u32),
        firings: &[Firing],
        driver: Option<u32>,
    ) {
        let Ok(()) = self.memo.steps(
            firings,
            state,
            driver.is_some(),
            self.only_counts,
            #[inline(always)]
            |firing, step| {
                let role = self.memo.lazy().map(|lazy| {
                    steps.roles.role_of(self.memo.model, lazy, (vars, state), (firing, &step), driver)
                });
                let at = self.step(steps, (vars, state), firing, step, driver);
                role.into_iter().for_each(|role| steps.roles.set(at, role));
                steps.all.push(at);
                Ok::<_, Infallible>(())
            },
        );
    }

    /// Adds a step, and returns its position.
    #[inline]
    fn step(
        &self,
        steps: &mut StepTable,
        (vars, state): (u32, u32),
        firing: &Firing,
        step: Step,
        driver: Option<u32>,
    ) -> u32 {
        let reaction = match step {
            Step::SelfLoop => return steps.self_loop(firing.choice, driver.is_some()),
            Step::Futile(bound) => {
                return steps.add(Delta {
                    kind: StepKind::HeldBack,
                    bound: bound as u16,
                    is_idle: driver.is_some(),
                    ..Delta::NO_CHANGE
                });
            }
            Step::Disabled => Ok(Update::default()),
            Step::Change(update) => Ok(update),
            Step::Fault(fault) => Err(fault),
            Step::TooMany(_) | Step::Deferred(_) => {
                return steps.add_slow(SlowStep::of(self.memo.model, firing, step), None);
            }
        };
        let delta = reaction.as_ref().ok().and_then(|update| {
            let added = steps.added.len();
            let delta = self.delta(steps, vars, state, firing, update, driver);
            if delta.is_none() {
                steps.added.truncate(added);
            }
            delta
        });
        let at = delta.map(|delta| steps.add(delta));

        // Observers may read the world that the step leads to.
        let is_observed = reaction.as_ref().is_ok_and(|update| is_observed(firing, update));
        let is_invisible = self.lists_invisible
            && !is_observed
            && delta.is_some_and(|delta| self.is_invisible(&delta, state));
        let is_slow = is_observed || self.shape.observer_reads.is_some() && !is_invisible;
        let is_idle = driver
            .zip(reaction.as_ref().ok())
            .is_some_and(|(packet, update)| changes_nothing(update, vars, state, packet));
        let at = match at {
            Some(at) if !is_slow => at,
            _ => steps.add_slow(SlowStep::Firing(firing.clone(), Arc::new(reaction)), at),
        };
        steps.deltas[at as usize].is_idle = is_idle;
        steps.deltas[at as usize].is_invisible = is_invisible;
        at
    }

    /// Whether observers read the same before and after a delta, in every world in which its node is in a
    /// state. A self-loop does not count, because lists leave it out.
    fn is_invisible(&self, delta: &Delta, state: u32) -> bool {
        let Some(id) = self.shape.observer_reads else { return false };
        let reads = &self.shape.predicates[id as usize];
        let is_read = |node: &u32| reads.nodes.contains(node);
        let projection = |state: u32| self.memo.model.projection(id, delta.node, state);

        let sees_state = is_read(&delta.node) && projection(state) != projection(delta.state);
        let sees_network = reads.counters || Delta { node: NONE, ..*delta }.may_change(reads);
        let sees_releases =
            delta.releases != NONE && (reads.packets || self.shape.holders.iter().any(is_read));
        delta.kind == StepKind::Plain && !(sees_state || sees_network || sees_releases)
    }

    /// A step as a delta, apart from what it does to the trace; `None` if it needs the slow path.
    fn delta(
        &self,
        steps: &mut StepTable,
        vars: u32,
        state: u32,
        firing: &Firing,
        update: &Update,
        driver: Option<u32>,
    ) -> Option<Delta> {
        let mut delta = Delta { choice: firing.choice, kind: StepKind::Plain, ..Delta::NO_CHANGE };
        match firing.counters[..] {
            [] => {}
            [(bound, counter)] => {
                (delta.bound, delta.counter) = (bound.try_into().ok()?, counter);
                delta.fingerprint = delta.fingerprint.wrapping_sub(fingerprints::counter(counter as usize));
            }
            _ => return None,
        }
        if self.memo.is_crowded {
            return None;
        }
        if let Some(after) = update.vars.filter(|after| *after != vars) {
            delta.vars = after;
            delta.fingerprint = delta
                .fingerprint
                .wrapping_add(fingerprints::vars(after))
                .wrapping_sub(fingerprints::vars(vars));
        }
        if let (Some(node), Some(after)) = (firing.target, update.state.filter(|after| *after != state)) {
            (delta.node, delta.state) = (node, after);
            delta.makes_numbers = self.memo.renumbering().is_some()
                && self.memo.model.tickets().numbers().has_numbers(node, after);
            let fingerprint = |state| fingerprints::state(node as usize, state);
            delta.fingerprint =
                delta.fingerprint.wrapping_add(fingerprint(after)).wrapping_sub(fingerprint(state));
        }
        self.packets(&mut delta, &mut steps.added, update, driver)?;
        if !update.releases.is_empty() {
            delta.releases = steps.releases_id(&update.releases);
        }
        let ids = [delta.node, delta.vars, delta.removed, delta.counter, delta.releases];
        if ids.iter().all(|part| *part == NONE) && delta.added.0 == delta.added.1 {
            delta.kind = StepKind::SelfLoop;
        }
        Some(delta)
    }

    /// Whether packets only leave a bag before the releases of an update, and only arrive after them.
    fn releases_between(&self, update: &Update) -> bool {
        let (before, after) = update.packets.split_at(update.before_releases as usize);
        let is_added = |op: &PacketOp| matches!(op, PacketOp::Add(_));
        self.shape.packets == PacketStore::Bag && !before.iter().any(is_added) && after.iter().all(is_added)
    }

    /// Adds what a step does to the packets; `None` if that depends on the packets in flight, or if a bound may forbid it.
    fn packets(
        &self,
        delta: &mut Delta,
        added: &mut Vec<u32>,
        update: &Update,
        driver: Option<u32>,
    ) -> Option<()> {
        if !update.releases.is_empty() && !self.releases_between(update) {
            return None;
        }
        if self.shape.packets == PacketStore::Fifo {
            return update.packets.is_empty().then_some(());
        }
        let mut arriving: Vec<u32> = Vec::new();
        let mut leaving = NONE;
        for op in &update.packets {
            match *op {
                PacketOp::Add(packet) if leaving == packet && update.releases.is_empty() => leaving = NONE,
                PacketOp::Add(packet) => arriving.push(packet),
                PacketOp::Remove(packet) => match arriving.iter().position(|known| *known == packet) {
                    Some(at) if self.shape.packets == PacketStore::Bag => drop(arriving.swap_remove(at)),
                    None if driver == Some(packet) && leaving == NONE => leaving = packet,
                    _ => return None,
                },
            }
        }
        if self.shape.packets_max.is_some() && arriving.len() > usize::from(leaving != NONE) {
            return None;
        }
        arriving.sort_unstable();
        if self.shape.packets == PacketStore::Set {
            // The driver is in flight already.
            arriving.retain(|packet| Some(*packet) != driver || leaving == *packet);
            arriving.dedup();
        } else {
            for packet in &arriving {
                delta.fingerprint = delta.fingerprint.wrapping_add(fingerprints::packet(*packet));
            }
        }
        if leaving != NONE {
            delta.fingerprint = delta.fingerprint.wrapping_sub(fingerprints::packet(leaving));
        }
        delta.removed = leaving;
        delta.added.0 = added.len() as u32;
        added.extend(arriving);
        delta.added.1 = added.len() as u32;
        Some(())
    }
}
