//! Takes quiet steps only together with a step that depends on them; see [`verdi_machine::Threads`].
//!
//! The world after a quiet step is not stored, but is the end of a *chain*. Only the steps that depend on the last
//! one of a chain go on from there. A loud one leads to a world that is stored, and a quiet one to a longer chain.
//!
//! No run is lost. Go through its steps, and put off each quiet one: it can change places with all that do not
//! depend on it. The first loud step then follows one chain, or several chains of its node if it is a crash, and the
//! others come after it. What is put off beyond the end of the run is not seen. A step that is quiet stays so after
//! those of other threads, because the analysis has allowed for all that these lead to.
//!
//! It is always right to store a world instead, because all steps go on from there. Whether that happens must not
//! depend on the order of steps, which follows their ids.

use super::listing::Listing;
use super::steps::{Class, NONE, Role, Roles, Source, StepKind, StepTable};
use super::view::{CurrentWorld, RecordView};
use super::{ExpansionContext, Worker, fingerprints};
use crate::bfs::slow::SlowStep;
use crate::hash::splitmix64;
use crate::reduce::waits::Lazy;
use crate::tuning::{BRANCHING_STEPS_MAX, CHAIN_LENGTH_MAX, CHAIN_STEPS, CRASH_STEPS, FIRST_STEPS_MAX};
use rustc_hash::FxHashSet;
use std::mem::{swap, take};
use verdi_machine::{Cause, Quiet};

/// What a chain is for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Goal {
    /// A loud step that depends on its last one.
    Dependent,
    /// The crash of its node.
    Crash,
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
    /// With the position of the last step of each among the quiet ones.
    chains: Vec<(Path, u32)>,
    /// The world at the end of each.
    records: Vec<u32>,
    /// The deltas that go on from each. `None` ends those of a chain.
    steps: Vec<Option<u32>>,
}

/// The chains from the world that is being expanded.
#[derive(Debug, Default)]
pub(super) struct Chains {
    /// The chain that is being continued.
    path: Path,
    /// Given while a quiet step is taken: its position among these, and what for.
    quiet: Option<(u32, Goal)>,
    /// The chains that are one step longer.
    longer: Layer,
    /// The fingerprints of those with several steps, each with what may follow it.
    known: FxHashSet<u64>,
    /// Memory to be used again.
    spare: Layer,
    listing: Listing,
    unchained: Vec<u32>,
    sent: Vec<u32>,
    disruptions: Vec<Cause>,
}

/// How many steps of a world are of each sort.
#[derive(Clone, Copy, Debug, Default)]
struct Census {
    quiet: usize,
    /// Quiet steps that [branch](Quiet::branches).
    branching: usize,
    futile: usize,
}

impl Census {
    /// Counts some listed steps, and collects the causes of those that disrupt a node. It stops once
    /// the world [is too wide](Self::is_too_wide), which no further step can change.
    #[inline(always)]
    fn of(table: &StepTable, steps: &[u32], disruptions: &mut Vec<Cause>) -> Self {
        let mut census = Self::default();
        for listed in steps.iter().map(|at| table.listed[*at as usize]) {
            let role = table.roles.get(listed.delta);
            if matches!(role.cause, Cause::Crash(_) | Cause::Disruption(_)) {
                disruptions.push(role.cause);
            }
            if let Class::Quiet(at) = role.class {
                census.quiet += 1;
                census.branching += usize::from(table.roles.quiet(at).1.branches);
                if census.is_too_wide() {
                    break;
                }
            }
            census.futile += usize::from(role.class == Class::Futile);
        }
        census
    }

    /// Whether there are too many quiet steps for chains to pay.
    fn is_too_wide(self) -> bool {
        self.quiet > FIRST_STEPS_MAX || self.branching > BRANCHING_STEPS_MAX
    }
}

/// Whether a step goes on from a chain, whose last step is at a position among the quiet ones.
#[inline(always)]
fn goes_on(roles: &Roles, last: u32, goal: Goal, step: Role) -> bool {
    let &(node, Quiet { begins, ref armed, ref sent, lasts, .. }) = roles.quiet(last);
    let is_in_thread = step.node == node
        && match step.cause {
            Cause::Wait(ticket) => Some(ticket) == begins,
            Cause::Timer(timer) => armed.contains(&timer),
            Cause::Other | Cause::Crash(_) | Cause::Disruption(_) => false,
        };
    let is_quiet = matches!(step.class, Class::Quiet(_));
    match goal {
        // A copy is needed only to use a packet and still have it. No wait takes a second answer.
        Goal::Dependent if node == NONE => {
            sent.contains(&step.packet) && step.class == Class::Loud && !matches!(step.cause, Cause::Wait(_))
        }
        Goal::Dependent => is_in_thread || sent.contains(&step.packet),
        Goal::Crash if lasts => step.cause == Cause::Crash(node) || is_quiet && step.node == node,
        // A step of which a crash leaves nothing is needed only for those that follow it.
        Goal::Crash => is_quiet && is_in_thread,
    }
}

impl ExpansionContext<'_> {
    /// Takes the steps of a stored world, and those that follow its quiet ones.
    #[inline(never)]
    pub(super) fn take_lazily(&self, worker: &mut Worker, current: CurrentWorld<'_>, steps: &[u32]) {
        let mut disruptions = take(&mut worker.chains.disruptions);
        let census = Census::of(&worker.steps, steps, &mut disruptions);
        let Census { quiet, futile, .. } = census;

        let needs_stability = quiet + futile > 0 && self.assumes_stability();
        let tested = CurrentWorld { is_stable: needs_stability, ..current };
        if needs_stability && self.is_unstable(worker, current.record) {
            // A monitor sees every step from here.
            for at in steps {
                let delta = worker.steps.listed[*at as usize].delta;
                self.take_step(worker, current, delta);
            }
        } else if quiet == 0 || census.is_too_wide() {
            self.take_unchained(worker, tested, steps, |_| false);
        } else {
            self.take_with_chains(worker, tested, steps, quiet, &disruptions);
        }
        self.check_packet_bound(worker, current.record);

        disruptions.clear();
        worker.chains.disruptions = disruptions;
    }

    /// Takes all steps that are neither futile nor put off, in batches like a search without lazy steps.
    fn take_unchained(
        &self,
        worker: &mut Worker,
        current: CurrentWorld<'_>,
        steps: &[u32],
        is_put_off: impl Fn(Role) -> bool,
    ) {
        let mut unchained = take(&mut worker.chains.unchained);
        for &at in steps {
            let listed = worker.steps.listed[at as usize];
            let role = worker.steps.roles.get(listed.delta);
            if role.class != Class::Futile && !is_put_off(role) {
                worker.local.transitions += u64::from(listed.is_simple);
                unchained.push(at);
            }
        }
        self.take_all(worker, current, &unchained);

        unchained.clear();
        worker.chains.unchained = unchained;
    }

    /// Takes the loud steps of a world, and the chains that begin with its `quiet` other steps.
    fn take_with_chains(
        &self,
        worker: &mut Worker,
        current: CurrentWorld<'_>,
        steps: &[u32],
        quiet: usize,
        disruptions: &[Cause],
    ) {
        let step = |worker: &Worker, at: &u32| {
            let delta = worker.steps.listed[*at as usize].delta;
            (delta, worker.steps.roles.get(delta))
        };
        // Any other disruption than a crash could follow each quiet step of its node, and its world would be stored.
        let may_wait = |role: Role| {
            matches!(role.class, Class::Quiet(_)) && !disruptions.contains(&Cause::Disruption(role.node))
        };
        self.take_unchained(worker, current, steps, may_wait);

        for at in steps {
            let (delta, role) = step(worker, at);
            if may_wait(role) {
                self.take_in_role(worker, current, delta, Goal::Dependent);
            }
        }
        let has_chains = self.continue_chains(
            worker,
            current.record,
            Goal::Dependent,
            CHAIN_STEPS.0 * quiet + CHAIN_STEPS.1,
        );
        if has_chains && !disruptions.is_empty() {
            for at in steps {
                let (delta, role) = step(worker, at);
                if may_wait(role) && disruptions.contains(&Cause::Crash(role.node)) {
                    self.take_in_role(worker, current, delta, Goal::Crash);
                }
            }
            self.continue_chains(worker, current.record, Goal::Crash, CRASH_STEPS);
        }
    }

    #[inline(always)]
    fn take_in_role(&self, worker: &mut Worker, current: CurrentWorld<'_>, delta: u32, goal: Goal) {
        match worker.steps.roles.get(delta).class {
            Class::Futile => {}
            Class::Quiet(at) => {
                worker.chains.quiet = Some((at, goal));
                self.take_step(worker, CurrentWorld { builds_successors: true, ..current }, delta);
                worker.chains.quiet = None;
            }
            Class::Loud | Class::Loss | Class::Disabled | Class::Faults => {
                self.take_step(worker, current, delta)
            }
        }
    }

    /// Goes on from all chains, the shortest first, with at most some quiet steps. Returns whether the worlds after the
    /// first steps were left unstored. `stored` is the world in which the chains begin.
    fn continue_chains(&self, worker: &mut Worker, stored: &[u32], goal: Goal, mut most: usize) -> bool {
        let (mut layer, mut has_gone_on) = (take(&mut worker.chains.spare), false);
        while !worker.chains.longer.chains.is_empty() {
            swap(&mut layer, &mut worker.chains.longer);
            let quiet = self.list_next_steps(worker, stored, &mut layer, goal, most);
            let mut steps = layer.steps.iter();
            for (&(path, _), record) in layer.chains.iter().zip(self.layout.records(&layer.records)) {
                if quiet.is_none() {
                    self.store(worker, &mut record.to_vec(), path);
                    continue;
                }
                worker.chains.path = path;
                let (offset, fingerprint, skips_successors) = Default::default();
                // Chains begin in a stable world, and change nothing that a monitor reads.
                let is_stable = self.assumes_stability();
                let current = CurrentWorld {
                    record,
                    offset,
                    fingerprint,
                    skips_successors,
                    builds_successors: true,
                    is_stable,
                };
                steps
                    .by_ref()
                    .map_while(|it| *it)
                    .for_each(|delta| self.take_in_role(worker, current, delta, goal));
            }
            (most, has_gone_on) = (most - quiet.unwrap_or(0), has_gone_on || quiet.is_some());
            layer.chains.clear();
            layer.records.clear();
            layer.steps.clear();
        }
        let chains = &mut worker.chains;
        chains.known.clear();
        (chains.path, chains.spare) = (Path::default(), layer);
        has_gone_on
    }

    /// Lists the steps that go on from some chains, and returns how many are quiet. `None` if their worlds have to be
    /// stored instead: if those are too many, or if a step faults. A fault is found only in a world that is stored, so
    /// that its run is a shortest one.
    fn list_next_steps(
        &self,
        worker: &mut Worker,
        stored: &[u32],
        layer: &mut Layer,
        goal: Goal,
        most: usize,
    ) -> Option<usize> {
        let (builder, mut quiet) = (self.step_builder(), 0);
        let Worker { steps, local, chains: Chains { listing, sent, .. }, .. } = worker;
        let stored_packets = &stored[self.layout.header_len()..];
        let mut held_back = 0;
        for (&(_, last), record) in layer.chains.iter().zip(self.layout.records(&layer.records)) {
            let (node, last_step) = steps.roles.quiet(last);
            let own_word = (*node != NONE).then(|| self.layout.node(*node as usize));
            sent.clone_from(&last_step.sent);

            // A step that goes on is at the chain's node, or draws a packet of its last step. Other steps
            // matter only for their faults and bounds, which the stored world has shown unless their source
            // has changed: a quiet step changes nothing that guards read, and counts only for reached bounds.
            let is_wanted = |source: Source, packet: Option<u32>| {
                let word = source.word as usize;
                own_word == Some(word)
                    || record[word] != stored[word]
                    || packet.is_some_and(|it| sent.contains(&it) || !stored_packets.contains(&it))
            };
            listing.begin(self.layout, steps, &[]);
            held_back |= listing.add_wanted(&builder, steps, record, is_wanted).held_back;

            for listed in listing.steps().iter().map(|at| steps.listed[*at as usize]) {
                let role = steps.roles.get(listed.delta);
                let mut guard_faults = || {
                    let (delta, view) =
                        (&steps.deltas[listed.delta as usize], RecordView { context: self, record });
                    delta.kind == StepKind::Slow
                        && matches!(&steps.slow[delta.choice as usize], SlowStep::Firing(firing, _)
                            if local.conditions.are_met(self.memo.model, &firing.needs, &view).is_err())
                };
                if !listed.is_simple && (role.class == Class::Faults || guard_faults()) {
                    return None;
                }
                // A verdict names a bound of 0 if it has held a step back.
                if role.class == Class::Disabled || goes_on(&steps.roles, last, goal, role) {
                    layer.steps.push(Some(listed.delta));
                    quiet += usize::from(matches!(role.class, Class::Quiet(_)));
                }
            }
            if quiet > most || layer.chains[0].0.length > CHAIN_LENGTH_MAX {
                return None;
            }
            layer.steps.push(None);
        }
        local.note_all_held_back(held_back);
        Some(quiet)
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
        let (Some((at, goal)), Some(lazy)) = (chains.quiet, self.memo.lazy()) else {
            self.check_stability(worker, current.record, record);
            return self.store(worker, record, path);
        };
        let (node, quiet) = steps.roles.quiet(at);
        let packets = &current.record[self.layout.header_len()..];
        // With two copies of a packet, a third one can be made later.
        if *node == NONE && packets.iter().filter(|packet| quiet.sent.contains(packet)).count() > 1 {
            return;
        }
        if !self.stays_quiet(lazy, quiet, packets, record) {
            // It is as loud without the quiet steps of other threads, and then a crash follows a stored world.
            if goal == Goal::Dependent {
                self.store(worker, record, path);
            }
            return;
        }
        let follows =
            if goal == Goal::Crash && quiet.lasts { u64::from(*node) << 1 | 1 } else { u64::from(at) << 1 };
        let key = || fingerprints::of_record(self.layout, record).wrapping_add(splitmix64(follows));
        if length == 0 || chains.known.insert(key()) {
            // No property sees a quiet step, but it may be the first one that changes a field.
            local.predicates.confirm_premises(self.memo.model, &RecordView { context: self, record });
            chains.longer.chains.push((path, at));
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
