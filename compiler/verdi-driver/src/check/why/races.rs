//! The pairs of steps at one node that do not fail in the other order.
//!
//! Many such pairs are true but beside the point. Those that change what the property has read come first.
//! To hold a step back also moves it past the steps in between, so a race names the first that suffices.

use super::Case;
use super::rerun::Change;
use crate::trace::{self, Event, Layer, Packet, Reason, ReasonKind, Step, trace_of};
use std::cmp::Reverse;
use std::collections::BTreeSet;
use verdi_core::{ColdSort, Durability, Eventuality, PropertyKind};
use verdi_interp::Interp;
use verdi_machine::{Choice, Machine, Source};

/// The most races that are shown.
const RACES_MAX: usize = 2;

/// Only the last so many steps are paired.
pub(super) const STEPS_MAX: usize = 300;

/// How much a step has to do with the failure, in ascending order.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Relevance {
    /// It changes only ghost state, or only what threads wait for.
    None,
    /// It changes the state of its node.
    Writes,
    /// It changes real state that the property has read.
    Decides,
}

/// Two steps at one node, where the second does not follow from the first.
struct Pair<'a> {
    first: &'a Step,
    second: &'a Step,
    relevance: Relevance,
}

impl Case<'_> {
    pub(super) fn races(&self) -> Vec<Reason> {
        // Reaching such a goal once shows nothing.
        let kind = self.program().properties[self.property].kind;
        if matches!(kind, PropertyKind::Eventually(Eventuality::Repeatedly | Eventuality::Forever)) {
            return Vec::new();
        }

        let mut pairs = self.concurrent_pairs();
        pairs.cold_sort_by_key(|pair| {
            (Reverse(pair.relevance), Reverse(pair.first.number), pair.second.number)
        });

        let mut races: Vec<Reason> = Vec::new();
        let mut nodes = BTreeSet::new();
        for &Pair { first, second, relevance } in &pairs {
            let is_filler = relevance == Relevance::None && !races.is_empty();
            if races.len() == RACES_MAX || is_filler || self.engine.is_spent() {
                break;
            }
            // Further races at a node mostly say the same in other words.
            if nodes.contains(&first.event.node()) {
                continue;
            }
            if let Some(race) = self.race(first, second) {
                races.push(self.narrower_race(first, second, &pairs).unwrap_or(race));
                nodes.insert(first.event.node());
            }
        }
        races
    }

    /// The race of a step with the earliest one before `second`.
    fn narrower_race(&self, first: &Step, second: &Step, pairs: &[Pair<'_>]) -> Option<Reason> {
        let of_first = pairs.iter().filter(|pair| pair.first.number == first.number);
        let between = BTreeSet::from_iter(of_first.map(|pair| pair.second.number));
        between.range(..second.number).find_map(|number| self.race(first, &self.trace.steps[*number]))
    }

    /// A fault has its own reason, so it is part of no pair.
    fn concurrent_pairs(&self) -> Vec<Pair<'_>> {
        // A change in the cycle of an infinite run would have to be made again and again.
        let end = self.trace.back.unwrap_or(self.trace.len()) + 1;
        let steps = &self.trace.steps[end.saturating_sub(STEPS_MAX).max(1)..end];
        let mut pairs = Vec::new();
        for (position, first) in steps.iter().enumerate() {
            let Some(node) = first.event.node() else { continue };
            if self.is_fault(first) || matches!(first.event, Event::Reboot { .. }) {
                continue;
            }

            let mut caused = BTreeSet::from([first.number]);
            for second in &steps[position + 1..] {
                if self.cause_of(second).is_some_and(|cause| caused.contains(&cause)) {
                    caused.insert(second.number);
                    continue;
                }
                if second.event == (Event::Crash { at: node }) {
                    break;
                }
                if second.event.node() == Some(node)
                    && !self.is_fault(second)
                    && !self.is_repetition(first, second)
                {
                    pairs.push(Pair {
                        first,
                        second,
                        relevance: self.relevance(first).max(self.relevance(second)),
                    });
                }
            }
        }
        pairs
    }

    /// Whether two steps have the same event, perhaps from two nodes of one kind. The other order of such
    /// steps only swaps their roles.
    fn is_repetition(&self, first: &Step, second: &Step) -> bool {
        let (Event::Deliver(one), Event::Deliver(other)) = (&first.event, &second.event) else {
            return first.event == second.event && first.thread == second.thread;
        };
        let kind = |packet: &Packet| &self.program().kind_of(packet.src as u32).name;
        let unsigned = |packet: &Packet| packet.body.replace(self.trace.node(packet.src), "");
        kind(one) == kind(other) && unsigned(one) == unsigned(other)
    }

    /// The number of the step that has sent the packet of a step, or has begun the wait that it ends.
    fn cause_of(&self, step: &Step) -> Option<usize> {
        match &step.event {
            Event::Deliver(packet) => Some(packet.sent_in),
            _ => Some(self.start_of_wait(step)?.number),
        }
    }

    fn relevance(&self, step: &Step) -> Relevance {
        let of_change = |change: &trace::Change| match change.source {
            Some(source @ Source::Field(_, kind, field)) => {
                match self.program().kinds[kind].fields[field].durability {
                    Durability::Ghost => Relevance::None,
                    _ if self.reads.contains(&source) => Relevance::Decides,
                    _ => Relevance::Writes,
                }
            }
            _ => Relevance::None,
        };
        step.changes.iter().map(of_change).max().unwrap_or(Relevance::None)
    }

    /// `None` if the other order does not save the run.
    fn race(&self, first: &Step, second: &Step) -> Option<Reason> {
        let other_order = self.rerun(Change::Delay { step: first.number, until: second.number }).ok()?;

        let node = self.trace.node(first.event.node().unwrap_or_default());
        let text = format!(
            "a race at {node}: {} ({}) comes before {} ({})",
            self.event_name(first),
            self.when(first, None),
            self.event_name(second),
            self.when(second, Some(first)),
        );

        let mut lines = Vec::from_iter([first, second].into_iter().filter_map(|step| self.line_of(step)));
        lines.dedup_by(|one, other| (&one.file, one.number) == (&other.file, other.number));

        let reason = Reason::new(ReasonKind::Race, text, vec![first.number, second.number], lines);
        Some(self.with_other_order(reason, &other_order))
    }

    /// A reason about the order of some steps, with the run that has them in the other one.
    pub(super) fn with_other_order(&self, reason: Reason, choices: &[Choice]) -> Reason {
        // The work may be spent before this run is recorded.
        let machine = Machine::new(Interp::new(self.program().clone()));
        Reason { other_order: Some(Box::new(trace_of(&machine, choices, Layer::All))), ..reason }
    }
}
