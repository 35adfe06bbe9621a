//! What the conditions of a quantifier say about its variables.

use crate::evaluator::statement::keys;
use crate::evaluator::{Evaluator, Needs, Result};
use crate::structure::preorder_with_calls;
use crate::value::Value;
use std::collections::BTreeMap;
use verdi_core::{FaultKind, KindId, Op};
use verdi_hir::hir::{Clauses, Expr, ExprKind, FoldKind, LocalId, Pattern, PatternKind, StmtKind, Ty};
use verdi_hir::visit::{TreeNode, preorder};

/// What has to hold of the body for an example, or for a counterexample if `all`.
fn premise(all: bool, body: &Expr) -> Option<&Expr> {
    match &body.kind {
        ExprKind::Implies(premise, _) if all => Some(premise),
        ExprKind::Op(Op::Not, args) if all => args.first(),
        _ if all => None,
        _ => Some(body),
    }
}

/// For each variable the conditions on it and those before it.
pub(super) fn by_variable<'e>(clauses: &Clauses, conditions: &[&'e Expr]) -> Vec<Vec<&'e Expr>> {
    let mut levels: BTreeMap<LocalId, usize> = BTreeMap::new();
    for (level, (pattern, _)) in clauses.binders.iter().enumerate() {
        preorder(pattern, |it| {
            if let TreeNode::Pattern(Pattern { kind: PatternKind::Bind(local), .. }) = it {
                levels.insert(*local, level);
            }
        });
    }
    let mut by_variable = vec![Vec::new(); clauses.binders.len()];
    for condition in conditions.iter().copied() {
        let (mut level, mut bound) = (0, Vec::new());
        preorder(condition, |it| match it {
            TreeNode::Expr(Expr { kind: ExprKind::Local(local), .. }) => {
                level = level.max(levels.get(local).copied().unwrap_or(0));
            }
            TreeNode::Pattern(Pattern { kind: PatternKind::Bind(local), .. }) => bound.push(*local),
            _ => {}
        });
        // What a condition binds is known to those after it.
        levels.extend(bound.into_iter().map(|local| (local, level)));
        if let Some(conditions) = by_variable.get_mut(level) {
            conditions.push(condition);
        }
    }
    by_variable
}

/// The parts of a packet that a condition fixes.
#[derive(Default)]
struct Pinned<'a> {
    /// What they are fixed to.
    values: Vec<&'a Expr>,
    /// The packet, and the variables that the conditions bind: nothing is fixed by what differs between packets.
    bound: Vec<LocalId>,
    all: bool,
    src: bool,
    dst: bool,
    /// The message, and whether its fields are fixed.
    body: Option<(Option<u32>, bool)>,
}

impl Evaluator<'_> {
    /// What has to hold for an example, or for a counterexample if `all`, in the order of evaluation.
    ///
    /// If the property has to hold, a fault counts, too. Then conditions exclude nothing after a collection or condition that can fault.
    pub(super) fn necessary<'e>(&self, all: bool, clauses: &'e Clauses, body: &'e Expr) -> Vec<&'e Expr> {
        if self.is_goal && clauses.binders.iter().skip(1).any(|(_, domain)| self.collection_can_fault(domain))
        {
            return Vec::new();
        }
        self.conjuncts(clauses.filter.as_deref().into_iter().chain(premise(all, body)))
    }

    /// Whether the evaluation of a collection can fault. In a proof, a range is never too large.
    fn collection_can_fault(&self, collection: &Expr) -> bool {
        match &collection.kind {
            ExprKind::Op(Op::Range | Op::RangeInclusive, ends) => ends.iter().any(|end| self.can_fault(end)),
            _ => self.can_fault(collection),
        }
    }

    fn conjuncts<'e>(&self, conditions: impl IntoIterator<Item = &'e Expr>) -> Vec<&'e Expr> {
        let mut open: Vec<&Expr> = conditions.into_iter().collect();
        open.reverse();
        let mut found = Vec::new();
        while let Some(condition) = open.pop() {
            match &condition.kind {
                ExprKind::And(a, b) => open.extend([b.as_ref(), a.as_ref()]),
                _ if self.is_goal && self.can_fault(condition) => break,
                _ => found.push(condition),
            }
        }
        found
    }

    /// Whether the evaluation of an expression can fault. In a proof, ints never overflow.
    pub(crate) fn can_fault(&self, expr: &Expr) -> bool {
        let mut found = false;
        preorder_with_calls(self.program, [expr], |it| match it {
            TreeNode::Expr(Expr { kind: ExprKind::Op(op, args), .. }) => {
                let faults = op.info().faults.iter().any(|fault| *fault != FaultKind::Overflow);
                found |= faults && !self.is_element_of_node(*op, args);
            }
            TreeNode::Expr(Expr { kind: ExprKind::Fold(FoldKind::Min | FoldKind::Max, ..), .. }) => {
                found = true;
            }
            TreeNode::Stmt(stmt) => found |= matches!(stmt.kind, StmtKind::Assert(..)),
            TreeNode::Place(place) => found |= keys(place).next().is_some(),
            _ => {}
        });
        found
    }

    /// Whether an operation is `list[p.index]`, where the list has an element for each node of the kind of `p`.
    fn is_element_of_node(&self, op: Op, args: &[Expr]) -> bool {
        let (Op::ListIndex, [list, Expr { kind: ExprKind::Op(Op::NodeIndex, node), .. }]) = (op, args) else {
            return false;
        };
        let kind = self.kind_of_list(list);
        kind.is_some_and(|kind| matches!(node[0].ty, Ty::Kind(_, of) if of == kind))
    }

    /// Whether only a packet that is considered can be an example, or a counterexample if `all`.
    pub(super) fn pins_example(&mut self, all: bool, clauses: &Clauses, body: &Expr) -> Result<bool> {
        let [(pattern, Expr { kind: ExprKind::Packets, .. })] = clauses.binders.as_slice() else {
            return Ok(false);
        };
        self.pins_packets(pattern, &self.necessary(all, clauses, body))
    }

    /// Whether a condition on packets can hold only for packets that are considered.
    pub(super) fn pins_counted(&mut self, pattern: &Pattern, condition: &Expr) -> Result<bool> {
        self.pins_packets(pattern, &self.conjuncts([condition]))
    }

    /// Whether conditions on packets can hold only for packets between nodes that are considered, with fields that are.
    fn pins_packets(&mut self, pattern: &Pattern, conditions: &[&Expr]) -> Result<bool> {
        let PatternKind::Bind(packet) = &pattern.kind else { return Ok(false) };
        let mut pinned = Pinned { bound: vec![*packet], ..Pinned::default() };
        for condition in conditions {
            preorder(*condition, |it| {
                if let TreeNode::Pattern(Pattern { kind: PatternKind::Bind(local), .. }) = it {
                    pinned.bound.push(*local);
                }
            });
        }
        conditions.iter().for_each(|condition| pinned.conjunct(*packet, condition));
        let values = std::mem::take(&mut pinned.values);
        let values =
            self.perhaps(|this| values.into_iter().map(|value| this.expr(value)).collect::<Result<Vec<_>>>());
        if !values?.iter().all(|value| self.is_considered(value)) {
            return Ok(false);
        }
        let kinds = &self.system.members.kinds;
        let open = |kind: KindId| kinds[kind].count.is_some();
        let routes = crate::evaluator::world::routes(&self.system.members);
        Ok(pinned.all
            || routes.into_iter().all(|(message, from, to)| {
                let fields = &self.system.members.messages[message as usize].fields;
                let plain = fields.iter().all(|(_, ty)| self.needs_of(ty, 0) == Needs::default());
                let fixed = match pinned.body {
                    Some((Some(other), _)) if other != message => return true,
                    Some((_, fixed)) => fixed,
                    None => false,
                };
                (pinned.src || !open(from)) && (pinned.dst || !open(to)) && (fixed || plain)
            }))
    }

    /// Whether a value has no nodes and ints but those that are considered.
    fn is_considered(&self, value: &Value) -> bool {
        match value {
            Value::Bool(_) => true,
            Value::Int(choice) => choice.0.iter().all(|(value, _)| self.position_of_int(value).is_some()),
            Value::Node(choice) => choice.0.iter().all(|(node, _)| node.at.is_some()),
            Value::Data(constructors) => constructors
                .0
                .iter()
                .all(|((_, fields), _)| fields.iter().all(|field| self.is_considered(field))),
            Value::Text(_) | Value::Set(_) | Value::Map(_) | Value::List(_) => false,
        }
    }
}

impl<'a> Pinned<'a> {
    fn conjunct(&mut self, packet: LocalId, expr: &'a Expr) {
        let is_packet = |expr: &Expr| matches!(&expr.kind, ExprKind::Local(local) if *local == packet);
        match &expr.kind {
            ExprKind::And(a, b) => {
                self.conjunct(packet, a);
                self.conjunct(packet, b);
            }
            ExprKind::Op(Op::Eq, sides) => {
                for (side, other) in [(&sides[0], &sides[1]), (&sides[1], &sides[0])] {
                    let mut free = false;
                    preorder(other, |it| {
                        if let TreeNode::Expr(Expr { kind: ExprKind::Local(local), .. }) = it {
                            free |= self.bound.contains(local);
                        }
                    });
                    if free || !is_part_of(side, packet) {
                        continue;
                    }
                    self.values.push(other);
                    match &side.kind {
                        _ if is_packet(side) => self.all = true,
                        ExprKind::Get(of, _, 0) if is_packet(of) => self.src = true,
                        ExprKind::Get(of, _, 1) if is_packet(of) => self.dst = true,
                        ExprKind::Get(of, _, 2) if is_packet(of) => {
                            let message = match &other.kind {
                                ExprKind::Make(ctor, _) => Some(ctor.tag()),
                                _ => None,
                            };
                            self.body = Some((message, true));
                        }
                        _ => {}
                    }
                }
            }
            ExprKind::Is(value, Pattern { kind: PatternKind::Ctor(ctor, _), .. })
                if matches!(&value.kind, ExprKind::Get(of, _, 2) if is_packet(of)) && self.body.is_none() =>
            {
                self.body = Some((Some(ctor.tag()), false));
            }
            _ => {}
        }
    }
}

/// Whether a variable for a node has to be the source or destination of a packet that is another variable.
pub(super) fn is_part_of_another(
    clauses: &Clauses,
    conditions: &[&Expr],
    (pattern, domain): &(Pattern, Expr),
) -> bool {
    let (PatternKind::Bind(node), ExprKind::Nodes(_)) = (&pattern.kind, &domain.kind) else { return false };
    let packets = clauses.binders.iter().filter(|(_, domain)| matches!(domain.kind, ExprKind::Packets));
    let packets: Vec<LocalId> = packets
        .filter_map(
            |(pattern, _)| if let PatternKind::Bind(packet) = &pattern.kind { Some(*packet) } else { None },
        )
        .collect();
    let is_node = |expr: &Expr| matches!(&expr.kind, ExprKind::Local(local) if local == node);
    let is_end = |expr: &Expr| {
        let ExprKind::Get(of, _, 0 | 1) = &expr.kind else { return false };
        matches!(&of.kind, ExprKind::Local(local) if packets.contains(local))
    };
    conditions.iter().any(|condition| match &condition.kind {
        ExprKind::Op(Op::Eq, sides) => {
            is_node(&sides[0]) && is_end(&sides[1]) || is_node(&sides[1]) && is_end(&sides[0])
        }
        _ => false,
    })
}

/// Whether the source and the destination of a packet that is a variable have to be those of a packet before it.
pub(super) fn ends_of_others(clauses: &Clauses, conditions: &[&Expr], packet: &Pattern) -> [bool; 2] {
    let PatternKind::Bind(packet) = &packet.kind else { return [false; 2] };
    let packets = clauses.binders.iter().filter(|(_, domain)| matches!(domain.kind, ExprKind::Packets));
    let variables = packets.filter_map(|(pattern, _)| match &pattern.kind {
        PatternKind::Bind(local) => Some(*local),
        _ => None,
    });
    let before: Vec<LocalId> = variables.take_while(|local| local != packet).collect();
    let known = nodes_of(conditions, &before);
    let end_of = |expr: &Expr| match &expr.kind {
        ExprKind::Get(of, _, end @ (0 | 1)) => match &of.kind {
            ExprKind::Local(local) => Some((*local, *end as usize)),
            _ => None,
        },
        _ => None,
    };
    let mut ends = [false; 2];
    for condition in conditions {
        let ExprKind::Op(Op::Eq, sides) = &condition.kind else { continue };
        for (side, other) in [(&sides[0], &sides[1]), (&sides[1], &sides[0])] {
            let Some((_, end)) = end_of(side).filter(|(local, _)| local == packet) else { continue };
            ends[end] |= end_of(other).is_some_and(|(local, _)| before.contains(&local))
                || matches!(&other.kind, ExprKind::Local(local) if known.contains(local));
        }
    }
    ends
}

/// The message that a packet has to be.
pub(super) fn message_of(conditions: &[&Expr], packet: &Pattern) -> Option<u32> {
    let PatternKind::Bind(packet) = &packet.kind else { return None };
    let is_packet = |expr: &Expr| matches!(&expr.kind, ExprKind::Local(local) if local == packet);
    let is_body = |expr: &Expr| matches!(&expr.kind, ExprKind::Get(of, _, 2) if is_packet(of));
    conditions.iter().find_map(|condition| match &condition.kind {
        ExprKind::Op(Op::Eq, sides) if is_body(&sides[0]) => match &sides[1].kind {
            ExprKind::Make(ctor, _) => Some(ctor.tag()),
            _ => None,
        },
        ExprKind::Is(value, Pattern { kind: PatternKind::Ctor(ctor, _), .. }) if is_body(value) => {
            Some(ctor.tag())
        }
        _ => None,
    })
}

/// The variables that stand for parts of some packets.
fn nodes_of(conditions: &[&Expr], packets: &[LocalId]) -> Vec<LocalId> {
    let mut found = Vec::new();
    for condition in conditions {
        match &condition.kind {
            ExprKind::Op(Op::Eq, sides) => {
                for (side, other) in [(&sides[0], &sides[1]), (&sides[1], &sides[0])] {
                    if let ExprKind::Local(local) = &other.kind
                        && packets.iter().any(|packet| is_part_of(side, *packet))
                    {
                        found.push(*local);
                    }
                }
            }
            ExprKind::Is(value, pattern) if packets.iter().any(|packet| is_part_of(value, *packet)) => {
                preorder(pattern, |it| {
                    if let TreeNode::Pattern(Pattern { kind: PatternKind::Bind(local), .. }) = it {
                        found.push(*local);
                    }
                });
            }
            _ => {}
        }
    }
    found
}

/// Whether an expression is a packet, or one of its parts.
fn is_part_of(expr: &Expr, packet: LocalId) -> bool {
    match &expr.kind {
        ExprKind::Local(local) => *local == packet,
        ExprKind::Get(of, _, _) => matches!(&of.kind, ExprKind::Local(local) if *local == packet),
        _ => false,
    }
}

/// The field and the value, if a condition says that a node has this value in the field.
pub(super) fn value_asked_for(pattern: &Pattern, condition: Option<&Expr>) -> Option<(usize, String)> {
    let PatternKind::Bind(node) = &pattern.kind else { return None };
    let ExprKind::Op(Op::Eq, sides) = &condition?.kind else { return None };
    let [one, other] = sides.as_slice() else { return None };
    [(one, other), (other, one)].into_iter().find_map(|(field, value)| {
        let ExprKind::NodeField(of, _, field) = &field.kind else { return None };
        let is_own = matches!(&of.kind, ExprKind::Local(local) if local == node);
        let text = match &value.kind {
            ExprKind::Make(constructor, fields) if fields.is_empty() => format!("{constructor:?}"),
            ExprKind::Int(value) => value.to_string(),
            ExprKind::Bool(value) => value.to_string(),
            _ => return None,
        };
        is_own.then(|| (field.as_u32() as usize, text))
    })
}
