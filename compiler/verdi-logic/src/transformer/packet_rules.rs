//! Recognizes the rules of a network that deliver, lose or repeat a packet.

use verdi_hir::hir::{Expr, ExprKind, Fire, Rule, Stmt, StmtKind};

/// What a rule does to a packet that it draws, if it does nothing else.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum PacketRule {
    Lose,
    Repeat,
}

pub(crate) fn packet_rule(rule: &Rule) -> Option<PacketRule> {
    let ExprKind::Block(stmts, None) = &rule.body.body.kind else { return None };
    match stmts.as_slice() {
        [Stmt { kind: StmtKind::RemovePacket(packet), .. }] if is_drawn(rule, packet) => {
            Some(PacketRule::Lose)
        }
        _ => rule.only_copies().then_some(PacketRule::Repeat),
    }
}

/// Whether a rule can repeat any packet at any time.
pub fn repeats_packets(rule: &Rule) -> bool {
    draws_any_packet(rule) && packet_rule(rule) == Some(PacketRule::Repeat)
}

/// Whether a rule can lose any packet at any time.
pub(super) fn loses_packets(rule: &Rule) -> bool {
    draws_any_packet(rule) && packet_rule(rule) == Some(PacketRule::Lose)
}

/// Whether a rule can deliver any packet at any time, or with queues the first one of any pair.
pub(super) fn delivers_any(rule: &Rule, has_queues: bool) -> bool {
    let draws_heads = matches!(&rule.domains[..], [only] if matches!(only.body.kind, ExprKind::Heads));
    (draws_any_packet(rule) || has_queues && draws_heads && rule.guards.is_empty()) && delivers(rule)
}

fn draws_any_packet(rule: &Rule) -> bool {
    let [only] = &rule.domains[..] else { return false };
    matches!(only.body.kind, ExprKind::Packets | ExprKind::DistinctPackets) && rule.guards.is_empty()
}

/// Whether a rule takes its packet out of flight, and delivers it.
pub(crate) fn delivers(rule: &Rule) -> bool {
    let ExprKind::Block(stmts, None) = &rule.body.body.kind else { return false };
    let [first, second] = stmts.as_slice() else { return false };
    matches!(&first.kind, StmtKind::RemovePacket(packet) if is_drawn(rule, packet))
        && matches!(&second.kind, StmtKind::Fire(Fire::Deliver(packet)) if is_drawn(rule, packet))
}

/// Whether an expression is the only thing that a rule draws.
fn is_drawn(rule: &Rule, expr: &Expr) -> bool {
    matches!((&expr.kind, rule.body.params.as_slice()), (ExprKind::Local(it), [drawn]) if it == drawn)
}
