//! Nodes that nothing tells apart yet. A line that names none of them need be tried only with the first.
//!
//! Two nodes are *twins* in a state if the model treats their kind alike, and exchanging them changes
//! nothing. Whatever follows from a step of one then follows from the same step of the other, with their
//! names exchanged. That stops being harmless once a line names either of them.

use super::rules::{Reading, Rules};
use super::spool::MappedLine;
use super::state::State;
use super::steps::Skipped;
use std::collections::BTreeSet;
use verdi_core::reduce::symmetry;
use verdi_core::{PacketStore, Program, Value};
use verdi_machine::Event;
use verdi_machine::{WorldParts, renamed};

/// The groups of interchangeable nodes.
pub(super) struct Twins(Vec<Vec<u32>>);

impl Twins {
    pub(super) fn of(program: &Program) -> Self {
        Self(symmetry(program).into_all_groups(program).into_iter().map(|group| group.nodes).collect())
    }

    /// The nodes of a group that a line may tell from the others.
    pub(super) fn named_in(&self, line: &MappedLine<'_>, rules: &Rules<'_>) -> impl Iterator<Item = u32> {
        let is_named_by = |reading: &Reading<'_>, node: u32| {
            let is_chosen =
                reading.nodes.contains(&node) && reading.nodes.len() < rules.kinds[reading.kind].nodes.len();
            let name = &rules.node_names[node as usize];
            is_chosen || reading.evidence().flat_map(|it| &it.captures).any(|it| it.text.contains(name))
        };
        self.0
            .iter()
            .flatten()
            .copied()
            .filter(move |node| line.readings.iter().any(|it| is_named_by(it, *node)))
    }

    /// The nodes that have an earlier twin, among those that no line has `named`. As a sender, the second
    /// twin is needed too, because the first may be the writer.
    pub(super) fn skipped(&self, program: &Program, state: &State, named: &BTreeSet<u32>) -> Skipped {
        let mut skipped = Skipped::default();
        let has_stream = |node: &u32| state.pairing.as_ref().is_some_and(|it| it.contains(&Some(*node)));
        let unnamed = |group: &Vec<u32>| {
            Vec::from_iter(group.iter().copied().filter(|it| !named.contains(it) && !has_stream(it)))
        };
        let groups = Vec::from_iter(self.0.iter().map(unnamed).filter(|group| group.len() > 1));
        if groups.is_empty() || !state.names.is_empty() {
            return skipped;
        }

        let parts = state.world.parts();
        for group in groups {
            // The first node of each set of twins, and how many it has.
            let mut firsts: Vec<(u32, usize)> = Vec::new();
            for node in group {
                let Some((_, count)) =
                    firsts.iter_mut().find(|it| are_twins(program, state, &parts, it.0, node))
                else {
                    firsts.push((node, 1));
                    continue;
                };
                *count += 1;
                skipped.writers.insert(node);
                skipped.senders.extend((*count > 2).then_some(node));
            }
        }
        skipped
    }
}

fn are_twins(program: &Program, state: &State, parts: &WorldParts, one: u32, other: u32) -> bool {
    let mut renaming = Vec::from_iter(0..parts.nodes.len() as u32);
    renaming.swap(one as usize, other as usize);
    let exchanged = |value: &Value| renamed(&renaming, value).unwrap_or_else(|| value.clone());
    let are_alike = |own: &Value, theirs: &Value| exchanged(own) == *theirs;

    let is_node_alike = |(node, image): (usize, &u32)| {
        let own = &parts.nodes[node];
        let theirs = &parts.nodes[*image as usize];
        let own_last = &state.last[node];
        let their_last = &state.last[*image as usize];
        own.armed() == theirs.armed()
            && program
                .kind_of(*image)
                .fields
                .keys()
                .all(|field| are_alike(own.field(field), theirs.field(field)))
            && own_last.may_report_start == their_last.may_report_start
            && own_last.unreported.is_empty()
            && own_last.open_requests.is_empty()
            && own_last.event != Event::Crash
            && own_last.old.is_empty()
    };
    let mut others = parts.vars.iter().chain(parts.observers.iter().flatten()).chain(&parts.trace);
    renaming.iter().enumerate().all(is_node_alike)
        && others.all(|value| are_alike(value, value))
        && state.delivered.packets().all(|packet| state.delivered.step_of(&exchanged(packet)).is_some())
        && in_queues(program, parts.packets.iter().map(exchanged))
            == in_queues(program, parts.packets.iter().cloned())
}

/// Packets in an order that depends only on what the network tells apart.
fn in_queues(program: &Program, packets: impl Iterator<Item = Value>) -> Vec<Value> {
    let mut packets = Vec::from_iter(packets);
    if program.network.packets == PacketStore::Fifo {
        packets.sort_by_key(|packet| [0, 1].map(|end| packet.fields()[end].as_node()));
    } else {
        packets.sort();
    }
    packets
}
