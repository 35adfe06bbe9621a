//! Takes quiet steps only together with a step that depends on them; see [`verdi_machine::Threads`].
//!
//! The world after a quiet step is not stored, but is the end of a *chain*. Only the steps that depend on the last
//! one of a chain go on from there. A loud one leads to a world that is stored, and a quiet one to a longer chain.
//!
//! No run is lost. Go through its steps, and put off each quiet one: it can change places with all that do not
//! depend on it. The first loud step then follows one chain, or any quiet steps of its node if it is a disruption,
//! and the others come after it. What is put off beyond the end of the run is not seen. It is always right to store
//! a world instead, because all steps go on from there.

use super::listing::Listing;
use super::steps::{Class, NONE, Role, Roles};
use super::view::{CurrentWorld, RecordView};
use super::{ExpansionContext, Worker, fingerprints};
use crate::bfs::slow::SlowStep;
use crate::hash::splitmix64;
use crate::reduce::waits::Lazy;
use crate::tuning::{CHAIN_MAX, CHAINS_MAX};
use rustc_hash::FxHashSet;
use verdi_machine::{Cause, Quiet};

/// Which steps go on from the end of a chain.
#[derive(Clone, Copy, Debug)]
enum Next {
    /// Those that depend on its last step, which is given by its position among the quiet ones.
    Dependents(u32),
    /// The disruptions of a node, and all quiet steps there.
    Disruption(u32),
}

/// Some steps from a stored world.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Path {
    /// Their number.
    pub(super) length: u32,
    /// Their id in the worker's trail, if parents are recorded.
    pub(super) choices: u32,
}

/// Chains of one length.
#[derive(Debug, Default)]
struct Layer {
    chains: Vec<(Path, Next)>,
    /// The world at the end of each.
    records: Vec<u32>,
}

/// The chains from the world that is being expanded.
#[derive(Debug, Default)]
pub(super) struct Chains {
    /// The chain that is being continued.
    path: Path,
    /// Given while a quiet step is taken: its position among these, and what follows it.
    quiet: Option<(u32, Next)>,
    /// The chains that are one step longer.
    longer: Layer,
    /// The fingerprints of those with several steps, each with what follows it.
    known: FxHashSet<u64>,
    /// Memory to be used again.
    spare: Layer,
    listing: Listing,
    disrupted: Vec<u32>,
}

impl Next {
    /// Whether a step goes on from a chain.
    #[inline(always)]
    fn admits(self, roles: &Roles, step: Role) -> bool {
        match self {
            Self::Disruption(node) => {
                step.cause == Cause::Disruption(node)
                    || step.node == node && matches!(step.class, Class::Quiet(_))
            }
            Self::Dependents(last) => match roles.quiet(last) {
                // A copy is needed only to use a packet and still have it. No wait takes a second answer.
                (NONE, Quiet { sent, .. }) => {
                    sent.contains(&step.packet)
                        && step.class == Class::Loud
                        && !matches!(step.cause, Cause::Wait(_))
                }
                (node, Quiet { begins, armed, sent, .. }) => match step.cause {
                    Cause::Wait(ticket) if step.node == *node && Some(ticket) == *begins => true,
                    Cause::Timer(timer) if step.node == *node && armed.contains(&timer) => true,
                    _ => sent.contains(&step.packet),
                },
            },
        }
    }
}

impl ExpansionContext<'_> {
    /// Takes the steps of a stored world, and those that follow its quiet ones.
    #[inline(never)]
    pub(super) fn take_lazily(&self, worker: &mut Worker, current: CurrentWorld<'_>, steps: &[u32]) {
        let mut disrupted = std::mem::take(&mut worker.chains.disrupted);
        for at in steps {
            let delta = worker.steps.listed[*at as usize].delta;
            let role = worker.steps.roles.get(delta);
            if let Cause::Disruption(node) = role.cause
                && !disrupted.contains(&node)
            {
                disrupted.push(node);
            }
            self.take_in_role(worker, current, (delta, role.class), None);
        }
        for at in steps.iter().filter(|_| !disrupted.is_empty()) {
            let delta = worker.steps.listed[*at as usize].delta;
            if let Role { class: class @ Class::Quiet(_), node, .. } = worker.steps.roles.get(delta)
                && disrupted.contains(&node)
            {
                self.take_in_role(worker, current, (delta, class), Some(node));
            }
        }
        disrupted.clear();
        worker.chains.disrupted = disrupted;
        self.continue_chains(worker);
    }

    /// Takes a step, which may lead up to the disruption of a node.
    #[inline(always)]
    fn take_in_role(
        &self,
        worker: &mut Worker,
        current: CurrentWorld<'_>,
        (delta, class): (u32, Class),
        disrupted: Option<u32>,
    ) {
        match class {
            Class::Futile => {}
            Class::Quiet(at) => {
                worker.chains.quiet = Some((at, disrupted.map_or(Next::Dependents(at), Next::Disruption)));
                self.take_step(worker, CurrentWorld { builds_successors: true, ..current }, delta);
                worker.chains.quiet = None;
            }
            Class::Loud | Class::Loss | Class::Disabled | Class::Faults => {
                self.take_step(worker, current, delta)
            }
        }
    }

    /// Goes on from all chains, the shortest first.
    fn continue_chains(&self, worker: &mut Worker) {
        let mut layer = std::mem::take(&mut worker.chains.spare);
        let mut listing = std::mem::take(&mut worker.chains.listing);
        while !worker.chains.longer.chains.is_empty() {
            std::mem::swap(&mut layer, &mut worker.chains.longer);
            let is_wide = layer.chains.len() > CHAINS_MAX;
            for (&(path, next), record) in layer.chains.iter().zip(self.layout.records(&layer.records)) {
                let is_too_long = path.length >= CHAIN_MAX || is_wide && path.length > 1;
                if is_too_long || !self.continue_chain(worker, &mut listing, (path, next), record) {
                    self.store(worker, &mut record.to_vec(), path);
                }
            }
            layer.chains.clear();
            layer.records.clear();
        }
        let chains = &mut worker.chains;
        chains.known.clear();
        (chains.path, chains.spare, chains.listing) = (Path::default(), layer, listing);
    }

    /// Takes the steps that go on from a chain. `false` if its world has to be stored instead: a fault is found only
    /// in one that is, so that its run is a shortest one.
    #[inline(always)]
    fn continue_chain(
        &self,
        worker: &mut Worker,
        listing: &mut Listing,
        (path, next): (Path, Next),
        record: &[u32],
    ) -> bool {
        listing.begin(self.layout, &worker.steps, &[]);
        let totals = listing.add(&self.step_builder(), &mut worker.steps, record);
        worker.local.note_all_held_back(totals.held_back);
        worker.chains.path = path;
        let current = CurrentWorld {
            record,
            offset: 0,
            fingerprint: 0,
            skips_successors: false,
            builds_successors: true,
        };
        let disrupted = if let Next::Disruption(node) = next { Some(node) } else { None };
        for at in listing.steps() {
            let listed = worker.steps.listed[*at as usize];
            let role = worker.steps.roles.get(listed.delta);
            if !listed.is_simple && self.faults(worker, record, listed.delta, role) {
                return false;
            }
            // A verdict names a bound of 0 if it has held a step back.
            if role.class == Class::Disabled || next.admits(&worker.steps.roles, role) {
                self.take_in_role(worker, current, (listed.delta, role.class), disrupted);
            }
        }
        true
    }

    /// Whether a step faults in a world, or its guard does.
    #[inline(never)]
    fn faults(&self, worker: &mut Worker, record: &[u32], delta: u32, role: Role) -> bool {
        let (steps, view) = (&worker.steps, RecordView { context: self, record });
        let delta = &steps.deltas[delta as usize];
        role.class == Class::Faults
            || delta.kind == super::steps::StepKind::Slow
                && matches!(&steps.slow[delta.choice as usize], SlowStep::Firing(firing, _)
                    if worker.local.conditions.are_met(self.memo.model, &firing.needs, &view).is_err())
    }

    /// Passes on a successor in the reduced search of a system that waits.
    #[inline]
    pub(super) fn push_reduced(
        &self,
        worker: &mut Worker,
        current: CurrentWorld<'_>,
        record: &mut [u32],
        choice: u32,
    ) {
        let Worker { chains, local, steps, .. } = worker;
        let Path { length, choices } = chains.path;
        let is_fused = length > 0 && local.parents.is_some();
        let path = Path {
            length: length + 1,
            choices: if is_fused { local.trail.fuse(choices, choice) } else { choice },
        };
        let (Some((at, next)), Some(lazy)) = (chains.quiet, self.memo.lazy()) else {
            return self.store(worker, record, path);
        };
        let (node, quiet) = steps.roles.quiet(at);
        let packets = &current.record[self.layout.header_len()..];
        // With two copies of a packet, a third one can be made later.
        if *node == NONE && packets.iter().filter(|packet| quiet.sent.contains(packet)).count() > 1 {
            return;
        }
        if !self.stays_quiet(lazy, quiet, packets, record) {
            // It is as loud without the quiet steps of other threads, and then a disruption follows a stored world.
            if matches!(next, Next::Dependents(_)) {
                self.store(worker, record, path);
            }
            return;
        }
        let follows = match next {
            Next::Dependents(last) => u64::from(last) << 1,
            Next::Disruption(node) => u64::from(node) << 1 | 1,
        };
        let key = || fingerprints::of_record(self.layout, record).wrapping_add(splitmix64(follows));
        if length == 0 || chains.known.insert(key()) {
            chains.longer.chains.push((path, next));
            chains.longer.records.extend_from_slice(record);
        }
    }

    /// Whether a step is quiet that leads from a world with some packets to a record.
    #[inline(always)]
    fn stays_quiet(&self, lazy: &Lazy, quiet: &Quiet, packets: &[u32], after: &[u32]) -> bool {
        let is_used_up = |counter: &u32| after[self.layout.counter(*counter as usize)] == 0;
        let is_seen = lazy.sees_emptiness && packets.is_empty() && !quiet.sent.is_empty();
        !is_seen && quiet.rivals.iter().all(|counters| counters.iter().any(is_used_up))
    }
}
