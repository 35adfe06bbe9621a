//! Inputs that a search may give at the start, instead of at every moment.
//!
//! The clients of many systems only send requests, and count them in fields that nothing else reads. Such an input is independent of all other
//! steps, also of those at its own node, and no property sees it. Its packets can wait in flight. So it can be moved to the beginning of any
//! run, and be added to a run that lacks it, without changing what the run finds. Such a step is called a *left mover*.

use super::effects::{EventKind, HandlerEffects};
use super::handler::{Handler, NodeReferences};
use super::rules::{self, RuleAction};
use super::visible::{self, VisibleState};
use crate::reduce::facts::{Facts, facts};
use crate::*;
use cranelift_entity::{EntityRef, PrimaryMap, SecondaryMap};
use std::collections::BTreeSet;

/// The inputs of a program that depend on nothing but each other.
#[derive(Clone, Debug)]
pub struct EarlyInputs {
    /// By node: their constructors.
    inputs: Vec<BTreeSet<u32>>,
    /// The rules that give inputs.
    rules: Vec<InputRule>,
    /// Whether a bound counts the inputs of all nodes together.
    shares_bound: bool,
}

/// A rule that gives inputs to nodes in every world, and does nothing else.
#[derive(Clone, Copy, Debug)]
struct InputRule {
    id: RuleId,
    /// The positions of the binders that are the node and the input.
    node: usize,
    invocation: usize,
}

/// The fields that some functions read or write, and those that they write.
#[derive(Debug, Default)]
struct Access {
    used: BTreeSet<FieldId>,
    written: BTreeSet<FieldId>,
}

impl EarlyInputs {
    /// Those of a verified program, if any of them sends a message. The caller has to know that nothing sees more packets in flight.
    pub fn of(program: &Program) -> Option<Self> {
        let count = program.types.as_data(program.special.input)?.1.ctors.len();
        let references = NodeReferences::any(program);
        let of_kind = |(id, kind): (KindId, &Kind)| {
            let of_input = |tag: u32| {
                let mut handler = Handler::new(program, &references, id, EventKind::Input(tag));
                kind.on_input.map(|func| handler.run(func));
                handler.effects
            };
            (0..count as u32).map(of_input).collect()
        };
        let effects: PrimaryMap<KindId, Vec<HandlerEffects>> = program.kinds.iter().map(of_kind).collect();
        let sends = |kind: KindId, tags: &BTreeSet<u32>| {
            tags.iter().any(|tag| !effects[kind][*tag as usize].sends.is_empty())
        };
        let mut early: PrimaryMap<KindId, BTreeSet<u32>> =
            effects.iter().map(|(kind, inputs)| independent(program, kind, inputs)).collect();
        if !early.iter().any(|(kind, tags)| sends(kind, tags)) {
            return None;
        }
        let (rules, shares_bound) = input_rules(program)?;
        // An input that uses up a bound depends on all others that do.
        if program.bounds.iter().any(|bound| rules.iter().any(|rule| rule.id == bound.rule)) {
            let is_mixed = early.values().any(|tags| tags.len() < count);
            let dependent = early.values_mut().filter(|tags| tags.len() < count || shares_bound && is_mixed);
            dependent.for_each(BTreeSet::clear);
        }
        let inputs = program.nodes.values().map(|node| early[node.kind].clone()).collect();
        early.iter().any(|(kind, tags)| sends(kind, tags)).then_some(Self { inputs, rules, shares_bound })
    }

    /// If a firing gives such an input: a number that is the same for all those that it may depend on.
    pub fn group_of(&self, rule: RuleId, args: &[Value]) -> Option<u32> {
        let rule = self.rules.iter().find(|known| known.id == rule)?;
        let (node, tag) = (args[rule.node].as_node(), args[rule.invocation].fields()[1].tag());
        self.inputs[node as usize].contains(&tag).then_some(if self.shares_bound { 0 } else { node })
    }
}

/// The inputs of a kind that have nothing to do with its timers, and share no changing field with other events or properties.
fn independent(program: &Program, id: KindId, inputs: &[HandlerEffects]) -> BTreeSet<u32> {
    let (kind, parts) = (&program.kinds[id], program.properties.values().flat_map(|it| &it.parts));
    let handlers = kind.on_message.into_iter().chain(kind.on_timeout);
    let mut others = Access::of(program, id, handlers.chain(parts.map(|part| part.func)));
    let mut early: BTreeSet<u32> = (0..inputs.len() as u32).collect();
    while let Some(&tag) = early.iter().find(|tag| others.conflicts_with(&inputs[**tag as usize])) {
        let HandlerEffects { reads, writes, .. } = &inputs[tag as usize];
        others.used.extend(reads.union(writes));
        others.written.extend(writes);
        early.remove(&tag);
    }
    early
}

impl Access {
    /// That of some functions and their callees to the fields of a kind. Handlers must be those of this kind.
    fn of(program: &Program, kind: KindId, funcs: impl Iterator<Item = FuncId>) -> Self {
        let (mut access, mut called, mut next) = (Self::default(), Vec::from_iter(funcs), 0);
        while let Some(&func) = called.get(next) {
            next += 1;
            for stmt in program.functions[func].body.walk() {
                called.extend(stmt.callee().filter(|callee| !called.contains(callee)));
                match stmt.kind {
                    StmtKind::Assign(_, Rvalue::Field(field)) => _ = access.used.insert(field),
                    StmtKind::Assign(_, Rvalue::NodeField(_, of, field)) if of == kind => {
                        access.used.insert(field);
                    }
                    StmtKind::StoreField(field, _) => _ = access.written.insert(field),
                    _ => {}
                }
            }
        }
        access.used.extend(&access.written);
        access
    }

    fn conflicts_with(&self, input: &HandlerEffects) -> bool {
        let has_timers = input.stops || !input.starts.is_empty();
        has_timers || !input.writes.is_disjoint(&self.used) || !input.reads.is_disjoint(&self.written)
    }
}

/// The rules that give inputs, and whether a bound counts those of all nodes together. `None` if the order of steps may matter in other ways
/// than through the fields of nodes.
fn input_rules(program: &Program) -> Option<(Vec<InputRule>, bool)> {
    let facts = facts(program);
    let visible = VisibleState::new(program, &facts);
    let ids = program.network.rules.keys();
    let effects = ids.map(|rule| rules::effects(program, &facts, &visible, rule)).collect();
    if !visible::obstacles(program, &facts).is_empty() || !rules::obstacles(program, &effects).is_empty() {
        return None;
    }
    let (mut found, mut shares_bound) = (Vec::new(), false);
    for (id, rule) in effects.iter().filter(|(id, _)| !program.never_fires(*id)) {
        match rule.action {
            RuleAction::Input => {
                found.push(InputRule::of(program, &facts, id)?);
                shares_bound |= rule.shares_bound;
            }
            RuleAction::Crash | RuleAction::Reboot => return None,
            RuleAction::Deliver | RuleAction::Timeout | RuleAction::Move | RuleAction::Nowhere => {}
        }
    }
    Some((found, shares_bound))
}

impl InputRule {
    fn of(program: &Program, facts: &SecondaryMap<FuncId, Facts>, id: RuleId) -> Option<Self> {
        let rule = &program.network.rules[id];
        let mut draws = rule.binders.iter().map(|binder| binder.domain).chain(rule.guard);
        let mut does = program.functions[rule.body].body.stmts.iter().map(|stmt| &stmt.kind);
        let Some(StmtKind::Fire(Fire::Input { invocation: Operand::Local(input), at: Operand::Local(at) })) =
            does.next()
        else {
            return None;
        };
        let is_plain = does.all(|stmt| matches!(stmt, StmtKind::Return(None)));
        (is_plain && draws.all(|func| !facts[func].reads_world())).then_some(Self {
            id,
            node: at.index(),
            invocation: input.index(),
        })
    }
}
