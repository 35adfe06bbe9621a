//! Decides whether another run of the model might allow the events at which the logs are stuck.
//!
//! The check follows one run: it takes the first firing that has each event, and no step between the events
//! but copies and losses. The logs determine the state of each node and the messages that it sends, so other
//! runs differ only in the packets that the network adds or keeps, and in what the conditions of rules read.

use super::explain::Obstacle;
use super::rule_shapes::{delivers_indirectly, functions_of, is_unguarded, looks_at_packets, moves_plainly};
use verdi_core::{Fire, PacketStore, Program, Rule, RuleAction, StmtKind, is_hidden};
use verdi_machine::{Footprint, NodeRef};

/// A rule whose other steps might remove one of the obstacles, of which there is one for each stuck log.
pub(super) fn untried_rule<'a>(program: &'a Program, obstacles: &[Obstacle]) -> Option<&'a Rule> {
    let rules = Vec::from_iter(program.network.rules.values().filter(|rule| !is_hidden(&rule.name)));

    let second_delivery = rules.iter().filter(|rule| delivers(program, rule)).nth(1);
    if let Some(rule) = rules.iter().find(|rule| may_supply_packets(program, rule)).or(second_delivery) {
        return Some(rule);
    }

    if !obstacles.contains(&Obstacle::Refused) {
        return None;
    }

    rules.into_iter().find(|rule| makes_order_matter(program, rule))
}

fn delivers(program: &Program, rule: &Rule) -> bool {
    program.functions[rule.body].body.fires().any(|fire| matches!(fire, Fire::Deliver(_)))
}

/// Whether a rule might let a packet arrive that the followed run does not have in flight.
fn may_supply_packets(program: &Program, rule: &Rule) -> bool {
    // A set merges equal packets, unless the first is delivered before the second is sent.
    let avoids_merge = program.network.packets == PacketStore::Set
        && delivers(program, rule)
        && Footprint::of(program, rule.body).moves_packets;

    // The run copies a packet only just before its delivery.
    let body = &program.functions[rule.body].body;
    let copies = body.walk().any(|stmt| matches!(stmt.kind, StmtKind::Rule(RuleAction::AddPacket(_))));
    let may_miss_copy = copies && (!is_unguarded(program, rule) || looks_at_packets(program, rule));

    avoids_merge || may_miss_copy || delivers_indirectly(program, rule) || !moves_plainly(program, rule)
}

/// Whether, because of this rule, the network may refuse an event in one run and allow it in another.
fn makes_order_matter(program: &Program, rule: &Rule) -> bool {
    let body = Footprint::of(program, rule.body);
    let changes_queues =
        program.network.packets == PacketStore::Fifo && body.moves_packets && body.fires.is_empty();

    let has_event_at = |node: &NodeRef| match node {
        NodeRef::Param(param) => body.fires.iter().eq([&Some(*param)]),
        NodeRef::Node(_) => false,
    };
    let reads_other_nodes = functions_of(rule)
        .any(|func| Footprint::of(program, func).states.iter().any(|(node, _)| !has_event_at(node)));

    body.writes_vars || changes_queues || reads_other_nodes || looks_at_packets(program, rule)
}
