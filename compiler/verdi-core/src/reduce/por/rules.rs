//! The effects of a network's rules, besides the event that they cause.

use super::VisibleState;
use crate::reduce::Reason;
use crate::reduce::facts::Facts;
use crate::*;
use cranelift_entity::{EntityRef, PrimaryMap, SecondaryMap};
use std::collections::BTreeSet;

/// What a rule does at the node that it acts on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ActionAtNode {
    /// It gives the node an input.
    Input,
    /// It delivers a packet to the node.
    Deliver,
    /// It fires a timer of the node.
    Timeout,
    /// It crashes the node.
    Crash,
    /// It reboots the node.
    Reboot,
    /// It moves packets to the node, and nothing happens there.
    Move,
    /// It changes variables, and nothing happens at any node.
    Nowhere,
}

/// What a rule may read and do.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RuleEffects {
    /// What it does at a node.
    pub action: ActionAtNode,
    /// The binder that is the node, or a packet to it. `None` if nothing happens at any node, or if the node is
    /// unknown, which is an obstacle.
    pub at: Option<ActsOn>,
    /// The network's variables that its domains, guard and body read.
    pub reads: BTreeSet<VarId>,
    /// The network's variables that its body may write.
    pub writes: BTreeSet<VarId>,
    /// Whether a bound on it counts firings at several nodes together.
    pub shares_bound: bool,
    /// Whether its domains or guard read variables, so that a firing that is impossible in one world may be possible
    /// later.
    pub guarded: bool,
    /// Whether no property can see what it does besides the event.
    pub invisible: bool,
    /// Why its steps at different nodes may depend on each other.
    obstacle: Option<Reason>,
}

/// Finds what a rule may read and do.
pub(super) fn effects(
    program: &Program,
    facts: &SecondaryMap<FuncId, Facts>,
    visible: &VisibleState,
    id: RuleId,
) -> RuleEffects {
    let rule = &program.network.rules[id];
    let functions = rule.binders.iter().map(|binder| binder.domain).chain(rule.guard).chain([rule.body]);
    let reads: BTreeSet<VarId> = functions.clone().flat_map(|func| facts[func].vars.clone()).collect();
    let looks = rule.binders.iter().map(|binder| binder.domain).chain(rule.guard);
    let guarded = looks.clone().any(|func| !facts[func].vars.is_empty());
    let body = RuleBody::new(program, rule);
    let (action, at) = match (body.actions.as_slice(), body.moved.as_slice()) {
        ([(action, at)], _) => (*action, *at),
        ([], [at, ..]) => (ActionAtNode::Move, *at),
        ([], []) | ([_, _, ..], _) => (ActionAtNode::Nowhere, None),
    };
    let one_place = body.moved.iter().all(|moved| *moved == at) && body.actions.len() <= 1;
    let why = |span: Span, text: &str| Some(Reason::new(span, format!("the rule `{}` {text}", rule.name)));
    let obstacle = if let Some(span) = body.forged {
        why(span, "puts a packet in flight that it has not drawn")
    } else if (action != ActionAtNode::Nowhere && at.is_none()) || !one_place {
        why(rule.span, "does not act on one node that it draws")
    } else if let Some(span) = body.out_of_order(program.network.packets) {
        why(span, "moves packets so that the order of steps counts")
    } else {
        let span = looks.chain([rule.body]).find_map(|func| reads_more(program, facts, rule, func, at));
        span.and_then(|span| why(span, "sees more of the world than its node"))
    };
    let bounds = program.bounds.iter().filter(|bound| bound.rule == id);
    RuleEffects {
        action,
        at,
        reads,
        shares_bound: bounds.clone().any(|bound| !bound.per_node || rule.acts_on != at),
        guarded,
        invisible: !visible.steps
            && body.writes.is_disjoint(&visible.vars)
            && (body.moved.is_empty() || !visible.packets),
        writes: body.writes,
        obstacle,
    }
}

/// Why steps of rules at different nodes may depend on each other. Rules that never fire do not count.
pub(super) fn obstacles(program: &Program, rules: &PrimaryMap<RuleId, RuleEffects>) -> Vec<Reason> {
    rules
        .iter()
        .filter(|(id, _)| !program.never_fires(*id))
        .filter_map(|(_, rule)| rule.obstacle.clone())
        .collect()
}

/// Where a function of a rule reads more of the world than the rule's node and what it drew: other packets, or the
/// state of nodes.
fn reads_more(
    program: &Program,
    facts: &SecondaryMap<FuncId, Facts>,
    rule: &Rule,
    func: FuncId,
    at: Option<ActsOn>,
) -> Option<Span> {
    let facts = &facts[func];
    let function = &program.functions[func];
    let drawn = |operand: &Operand| match operand {
        Operand::Local(local) => local.index() < function.params && Some(ActsOn::Node(local.index())) == at,
        Operand::Const(_) => false,
    };
    // A domain may be the packets, or the timers of the node that was drawn.
    let allowed = function.sole_value().is_some_and(|value| match value {
        Rvalue::Read(Ambient::Packets | Ambient::DistinctPackets | Ambient::Heads) => true,
        Rvalue::Read(Ambient::Timers(node)) => drawn(node),
        _ => false,
    });
    if allowed && rule.binders.iter().any(|binder| binder.domain == func) {
        return None;
    }
    facts.packets.or(facts.timers).or(facts.fields.values().next().copied()).or(facts.trace)
}

/// What the body of a rule may do, with all functions that it calls.
#[derive(Default)]
struct RuleBody {
    /// The events that it causes, with the binder that determines the node.
    actions: Vec<(ActionAtNode, Option<ActsOn>)>,
    writes: BTreeSet<VarId>,
    /// For each packet that it adds or removes, the binder that it is.
    moved: Vec<Option<ActsOn>>,
    /// The first place that adds a packet.
    adds: Option<Span>,
    /// The first place that removes a packet.
    removes: Option<Span>,
    /// The first place that adds a packet which was not drawn.
    forged: Option<Span>,
}

impl RuleBody {
    fn new(program: &Program, rule: &Rule) -> Self {
        let mut body = Self::default();
        let mut todo = vec![(rule.body, true)];
        let mut seen = BTreeSet::new();
        while let Some((func, own)) = todo.pop() {
            if !seen.insert(func.as_u32()) {
                continue;
            }
            let function = &program.functions[func];
            // The binders that are what was drawn throughout the function.
            let mut kept: BTreeSet<usize> =
                if own { (0..function.params).collect() } else { BTreeSet::new() };
            for local in function.body.walk().filter_map(Stmt::assigns) {
                kept.remove(&local.index());
            }
            for stmt in function.body.walk() {
                todo.extend(stmt.callee().map(|callee| (callee, false)));
                body.add(&kept, stmt);
            }
        }
        body
    }

    /// The first place that does not commute with sending. A packet that is removed from a set may be sent again, and
    /// one that is added to a queue comes between those of its sender.
    fn out_of_order(&self, packets: PacketStore) -> Option<Span> {
        match packets {
            PacketStore::Bag => None,
            PacketStore::Set => self.removes,
            PacketStore::Fifo => self.adds,
        }
    }

    fn add(&mut self, kept: &BTreeSet<usize>, stmt: &Stmt) {
        let binder = |operand: &Operand| match operand {
            Operand::Local(local) => Some(local.index()).filter(|local| kept.contains(local)),
            Operand::Const(_) => None,
        };
        let node = |operand: &Operand| binder(operand).map(ActsOn::Node);
        let to = |operand: &Operand| binder(operand).map(ActsOn::PacketDst);
        let StmtKind::Rule(action) = &stmt.kind else { return };
        match action {
            RuleAction::StoreVar(var, _) => {
                self.writes.insert(*var);
            }
            RuleAction::AddPacket(packet) => {
                self.moved.push(to(packet));
                self.adds = self.adds.or(Some(stmt.span));
                self.forged = self.forged.or(binder(packet).is_none().then_some(stmt.span));
            }
            RuleAction::RemovePacket(packet) => {
                self.moved.push(to(packet));
                self.removes = self.removes.or(Some(stmt.span));
            }
            RuleAction::Fire(fire) => self.actions.push(match fire {
                Fire::Input { at, .. } => (ActionAtNode::Input, node(at)),
                Fire::Deliver(packet) => (ActionAtNode::Deliver, to(packet)),
                Fire::Timeout { at, .. } => (ActionAtNode::Timeout, node(at)),
                Fire::Crash(at) => (ActionAtNode::Crash, node(at)),
                Fire::Reboot(at) => (ActionAtNode::Reboot, node(at)),
            }),
        }
    }
}
