//! Partial-order reduction: chooses an ample set of steps for each world. The search takes these and postpones the
//! others.
//!
//! An ample set is always *all steps at some nodes* ([`ExpansionContext::ample_set`]). `verdi_core::reduce::por` states
//! the theorem; its conditions hold as follows.
//!
//! * **C0** (the set is not empty): a candidate set begins with a node that has a step.
//! * **C1** (no dependent step happens before one of the set): a candidate set is closed. If what is pending at a node
//!   may lead to a message to a node of the set, the first node is in the set too. Bounds that several nodes share make
//!   steps dependent, so such steps are not eligible.
//! * **C2** (steps of the set are invisible): no property can distinguish the node's states before and after an eligible
//!   step, and an eligible step changes neither variables nor the history.
//! * **C3** (no step is postponed forever): the usual proviso asks whether a successor is new, and depends on the order
//!   of the search. Here every eligible step makes progress that cannot be undone by eligible steps: it uses up a
//!   bounded firing, or it takes a packet out of flight and adds only packets that can never lead to one of its sort
//!   again. So the reduced graph has no cycle of such steps.
//!
//! The ample set depends on the world alone. The reduced graph is therefore the same for any number of workers.

use super::steps::{NONE, Source, StepKind, StepTable};
use super::{ExpansionContext, Worker};
use crate::fast::slow::SlowStep;
use verdi_core::{PacketStore, PropertyKind};
use verdi_machine::{Influence, Influences, PacketOp};

/// The nodes whose steps are taken, a bit for each. The others are postponed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Ample(u64);

impl Ample {
    /// The world is fully expanded.
    pub(super) const ALL: Self = Self(u64::MAX);

    #[inline]
    pub(super) fn has(self, node: u32) -> bool {
        self == Self::ALL || self.0 & 1_u64.checked_shl(node).unwrap_or(0) != 0
    }
}

/// A step because of which a world has to be fully expanded.
struct FullExpansion;

/// What partial-order reduction has to know about a step.
#[derive(Clone, Copy, Debug)]
struct StepSummary {
    influence: Influence,
    is_self_loop: bool,
    /// Whether it may be in an ample set: it is invisible, independent of other nodes, and makes progress.
    is_eligible: bool,
    /// Whether it changes more than the remaining firings of a bound.
    has_effect: bool,
}

/// Everything that can still happen at a node in the current world.
#[derive(Clone, Copy, Debug, Default)]
struct NodeSummary {
    /// The nodes that may be sent a message by what is pending here, and by what follows from it: a bit for each.
    reaches: u64,
    /// The number of enabled steps.
    steps: u32,
    has_ineligible: bool,
    has_effect: bool,
}

/// The summaries of a worker.
#[derive(Debug, Default)]
pub(super) struct StepSummaries {
    /// By the position of the step's delta.
    by_delta: Vec<Option<StepSummary>>,
    /// By node, for the current world.
    nodes: Vec<NodeSummary>,
}

impl StepSummaries {
    /// The closed set of nodes with the fewest steps, all eligible; `None` if only the set of all nodes with steps is
    /// left. With `needs_effect`, one of its steps has to have an effect.
    fn smallest_ample_set(&self, needs_effect: bool) -> Option<u64> {
        let nodes = || self.nodes.iter().enumerate();
        let members = |set: u64| nodes().filter(move |(at, _)| set >> at & 1 == 1).map(|(_, node)| node);
        let all_steps: u32 = self.nodes.iter().map(|node| node.steps).sum();
        let candidates = nodes().filter(|(_, node)| node.steps > 0).map(|(at, _)| self.closed_set(at));
        let ample = candidates
            .filter(|set| members(*set).all(|node| node.steps == 0 || !node.has_ineligible))
            .filter(|set| !needs_effect || members(*set).any(|node| node.has_effect))
            .map(|set| (members(set).map(|node| node.steps).sum::<u32>(), set));
        ample.min().filter(|(steps, _)| *steps < all_steps).map(|(_, set)| set)
    }

    /// The least set that contains a node and every node that may reach a member.
    fn closed_set(&self, node: usize) -> u64 {
        let mut set = 1 << node;
        loop {
            let reaching = self.nodes.iter().enumerate().filter(|(_, node)| node.reaches & set != 0);
            let larger = reaching.fold(set, |larger, (at, _)| larger | 1 << at);
            if larger == set {
                return set;
            }
            set = larger;
        }
    }
}

/// What a step changes.
struct StepChange<'a> {
    choice: u32,
    target: Option<u32>,
    /// The new state of the target, if it changes.
    state: Option<u32>,
    counters: Vec<u32>,
    removed: Vec<u32>,
    added: &'a [u32],
    /// Whether it changes the network's variables or the history.
    changes_shared: bool,
}

impl ExpansionContext<'_> {
    /// The nodes whose steps are an ample set of a world.
    pub(super) fn ample_set(&self, worker: &mut Worker, record: &[u32], influences: &Influences) -> Ample {
        if self.shape.has_rules_that_read_worlds()
            || self.shape.shares_promises
            || self.summarize_world(worker, record, influences).is_err()
        {
            return Ample::ALL;
        }
        // If nothing else has an effect any more, a step that only uses up a bound would hide a deadlock.
        let needs_effect = self.shape.properties.contains(&PropertyKind::NoDeadlock);
        worker.summaries.smallest_ample_set(needs_effect).map_or(Ample::ALL, Ample)
    }

    /// Summarizes every step that is enabled in the current world, or will be once a queue has moved on.
    fn summarize_world(
        &self,
        worker: &mut Worker,
        record: &[u32],
        influences: &Influences,
    ) -> Result<(), FullExpansion> {
        let nodes = self.layout.nodes;
        worker.summaries.nodes.clear();
        worker.summaries.nodes.resize(nodes, NodeSummary::default());
        let (builder, vars) = (self.step_builder(), record[self.layout.vars()]);
        for node in 0..builder.sources(&mut worker.steps, vars).nodes.len() {
            let source = builder.sources(&mut worker.steps, vars).nodes[node];
            self.summarize_sources(worker, record, influences, source, true)?;
        }
        let mut summarize = |packet: u32, is_head: bool, is_enabled: bool| {
            let source = builder.packet_source(&mut worker.steps, (vars, packet), is_head);
            self.summarize_sources(worker, record, influences, source, is_enabled)
        };
        let packets = &record[self.layout.header_len()..];
        if self.layout.store != PacketStore::Fifo {
            return packets.iter().try_for_each(|packet| summarize(*packet, true, true));
        }
        for pair in packets.chunks_exact(2) {
            for (at, packet) in self.queues.content(pair[0] as usize, pair[1]).iter().enumerate() {
                // Behind the head of its queue, a packet may drive some steps now and others once it is the head.
                summarize(*packet, true, at == 0)?;
                if at > 0 {
                    summarize(*packet, false, true)?;
                }
            }
        }
        Ok(())
    }

    /// Summarizes the steps of a node or a packet, given its first source. `is_enabled` is false for those that wait for a queue.
    fn summarize_sources(
        &self,
        worker: &mut Worker,
        record: &[u32],
        influences: &Influences,
        first: Source,
        is_enabled: bool,
    ) -> Result<(), FullExpansion> {
        let mut next = Some(first);
        while let Some(source) = next {
            for at in self.step_builder().all_steps(&mut worker.steps, source.key(record, 0), true) {
                self.summarize_step(worker, record, influences, worker.steps.all[at], is_enabled)?;
            }
            next = worker.steps.source_after(source);
        }
        Ok(())
    }

    /// Adds a step to the summary of its node.
    fn summarize_step(
        &self,
        worker: &mut Worker,
        record: &[u32],
        influences: &Influences,
        delta: u32,
        is_enabled: bool,
    ) -> Result<(), FullExpansion> {
        if self.is_exhausted(&worker.steps, record, delta) {
            return Ok(());
        }
        let at = delta as usize;
        if worker.summaries.by_delta.len() <= at {
            worker.summaries.by_delta.resize(at + 1, None);
        }
        let summary = match worker.summaries.by_delta[at] {
            Some(summary) => summary,
            None => {
                let summary = self.summary(&worker.steps, record, influences, delta)?;
                worker.summaries.by_delta[at] = Some(summary);
                summary
            }
        };
        let Some(node) = summary.influence.node else {
            return if summary.is_self_loop { Ok(()) } else { Err(FullExpansion) };
        };
        let node = &mut worker.summaries.nodes[node as usize];
        node.reaches |= summary.influence.reaches;
        if !summary.is_self_loop && is_enabled {
            node.steps += 1;
            node.has_ineligible |= !summary.is_eligible;
            node.has_effect |= summary.has_effect;
        }
        Ok(())
    }

    /// Whether a bound of the step has no firings left. Then it can never happen again.
    fn is_exhausted(&self, steps: &StepTable, record: &[u32], delta: u32) -> bool {
        let is_zero = |counter: u32| record[self.layout.counter(counter as usize)] == 0;
        let delta = &steps.deltas[delta as usize];
        match delta.kind {
            StepKind::Slow => match &steps.slow[delta.choice as usize] {
                SlowStep::Firing(firing, _) => firing.counters.iter().any(|(_, counter)| is_zero(*counter)),
                SlowStep::Fault(..) => false,
            },
            StepKind::HeldBack => true,
            StepKind::Plain | StepKind::SelfLoop => delta.counter != NONE && is_zero(delta.counter),
        }
    }

    fn summary(
        &self,
        steps: &StepTable,
        record: &[u32],
        influences: &Influences,
        delta: u32,
    ) -> Result<StepSummary, FullExpansion> {
        let delta = &steps.deltas[delta as usize];
        let id = |id: u32| (id != NONE).then_some(id);
        if delta.kind != StepKind::Slow {
            let change = StepChange {
                choice: delta.choice,
                target: id(delta.node),
                state: id(delta.node).map(|_| delta.state),
                counters: id(delta.counter).into_iter().collect(),
                removed: id(delta.removed).into_iter().collect(),
                added: &steps.added[delta.added.0 as usize..delta.added.1 as usize],
                changes_shared: delta.vars != NONE,
            };
            let is_self_loop = delta.kind == StepKind::SelfLoop;
            return Ok(StepSummary { is_self_loop, ..self.summarize_change(record, influences, &change) });
        }
        // A guard or a domain that faults is visible in every world.
        let SlowStep::Firing(firing, reaction) = &steps.slow[delta.choice as usize] else {
            return Err(FullExpansion);
        };
        let Ok(update) = &**reaction else {
            let influence = influences.of_choice(&self.memo.model.choice(firing.choice));
            return Ok(StepSummary { influence, is_self_loop: false, is_eligible: false, has_effect: true });
        };
        let (mut removed, mut added) = (Vec::new(), Vec::new());
        for op in &update.packets {
            match op {
                PacketOp::Add(packet) => added.push(*packet),
                PacketOp::Remove(packet) => removed.push(*packet),
            }
        }
        let change = StepChange {
            choice: firing.choice,
            target: firing.target,
            state: update.state,
            counters: firing.counters.iter().map(|(_, counter)| *counter).collect(),
            removed,
            added: &added,
            changes_shared: update.vars.is_some() || !update.events.is_empty(),
        };
        Ok(self.summarize_change(record, influences, &change))
    }

    /// The summary of a step that is no self-loop.
    fn summarize_change(
        &self,
        record: &[u32],
        influences: &Influences,
        change: &StepChange<'_>,
    ) -> StepSummary {
        let influence = influences.of_choice(&self.memo.model.choice(change.choice));
        let reached = influence.node.map_or(u64::MAX, |node| influence.reaches | 1 << node);
        assert!(
            change.added.iter().all(|packet| reached >> self.memo.model.ends(*packet).1 & 1 == 1),
            "a step sends to a node that partial-order reduction thought it could not reach"
        );
        // Another node could take the last firing of a shared counter.
        let owners = self.memo.model.counter_nodes();
        let is_independent = influence.node.is_some()
            && change.counters.iter().all(|counter| owners[*counter as usize] == influence.node);
        let re_adds = change.added.iter().any(|packet| change.removed.contains(packet));
        let makes_progress = !change.counters.is_empty()
            || !change.removed.is_empty() && (change.added.is_empty() || influence.descends && !re_adds);
        let is_eligible =
            is_independent && makes_progress && !change.changes_shared && self.is_invisible(record, change);
        let disappears = |packet: &u32| !change.added.contains(packet);
        let has_effect = change.state.is_some() || change.removed.iter().any(disappears);
        StepSummary { influence, is_self_loop: false, is_eligible, has_effect }
    }

    /// Whether no property can distinguish the target's states before and after a step.
    fn is_invisible(&self, record: &[u32], change: &StepChange<'_>) -> bool {
        let (Some(node), Some(after)) = (change.target, change.state) else { return true };
        let before = record[self.layout.node(node as usize)];
        let projection = |predicate: usize, state| self.memo.model.projection(predicate as u32, node, state);
        let predicates = self.shape.predicates.iter().enumerate();
        let mut reading = predicates.filter(|(_, predicate)| predicate.nodes.contains(&node));
        reading.all(|(at, _)| projection(at, before) == projection(at, after))
    }
}
