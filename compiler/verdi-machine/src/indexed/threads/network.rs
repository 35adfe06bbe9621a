//! The rules of a network whose steps can be quiet.

use crate::Footprint;
use crate::indexed::classes::{Class, ClassifiedRule};
use std::collections::BTreeSet;
use verdi_core::reduce::{Reason, statement_may_fault};
use verdi_core::{
    Ambient, Block, Context, Fire, FuncId, Function, LocalId, Op, Operand, PacketStore, Program, Rule,
    RuleAction, RuleId, Rvalue, Span, Stmt, StmtKind, VarId,
};

/// What the steps of a rule can be.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum RuleUse {
    /// Only a disruption of their node can disable them or change what they do, besides the steps of their own
    /// packet, timer or wait.
    MayBeQuiet,
    Loud,
    /// They change a variable for the node that is drawn first, as `crash` does with `down`.
    ChangesNode,
}

/// The variables that some rule writes.
pub(super) struct Written {
    /// Sets and maps that each such rule changes only for the node which it draws first.
    pub(super) by_node: BTreeSet<VarId>,
    pub(super) others: BTreeSet<VarId>,
}

/// Whether an operand is the first parameter, or a copy of it.
fn is_first(function: &Function, operand: Operand) -> bool {
    origin(function, operand) == Operand::Local(LocalId::from_u32(0))
}

/// The use of each rule.
///
/// # Errors
/// Through some rule, steps depend on each other in other ways than a search follows.
pub(super) fn uses_of_rules(program: &Program) -> Result<Vec<RuleUse>, Reason> {
    let rules = &program.network.rules;
    for id in rules.keys().filter(|id| program.start != Some(*id) && !program.passes_time(*id)) {
        refuse_rule(program, id)?;
    }
    let written = Written::of(program);
    Ok(rules.keys().map(|id| use_of(program, &written, id)).collect())
}

/// Checks that it matters only which steps are taken, and not when.
///
/// # Errors
/// Packets are no bag, or a bound counts the steps of a run so far.
pub(super) fn check_free_order(program: &Program) -> Result<(), Reason> {
    let refuse = |text: &str| Err(Reason { span: Span::default(), text: text.to_owned() });
    if program.network.packets != PacketStore::Bag {
        let is_set = program.network.packets == PacketStore::Set;
        return refuse(if is_set { "the network merges equal packets" } else { "packets keep their order" });
    }
    if program.depth_max.is_some() {
        return refuse("`bound depth` counts the steps of a run");
    }
    Ok(())
}

/// Refuses a rule through which a step could depend on another in more ways than a search follows.
fn refuse_rule(program: &Program, id: RuleId) -> Result<(), Reason> {
    let rule = &program.network.rules[id];
    let refuse = |what: &str| Err(Reason { span: rule.span, text: format!("`{}` {what}", rule.name) });
    let class = ClassifiedRule::of(program, id, true).class;
    if class == Class::World {
        return refuse("depends on more than one packet, one node and the network's variables");
    }
    let body = &program.functions[rule.body];
    // Such a step could depend on several that have sent or copied the packet.
    if removals(program, &body.body) > 1 {
        return refuse("may remove several packets");
    }
    for func in program.with_callees([rule.body]) {
        for fire in program.functions[func].body.fires() {
            match (fire, class) {
                (Fire::Deliver(_), _) => {}
                (_, Class::Driven { .. }) => return refuse("draws a packet, and causes another event"),
                // Only the timers that are armed, or that some handler starts, count as able to run.
                (Fire::Timeout { .. }, _) if program.own_timer(id).is_some() => {}
                (Fire::Timeout { timer, at }, _) => {
                    let armed = armed_at(program, rule, origin(body, *timer)).filter(|_| func == rule.body);
                    if armed != Some(origin(body, *at)) {
                        return refuse("may fire a timer that is not armed");
                    }
                }
                (Fire::Input { .. } | Fire::Crash(_) | Fire::Reboot(_), _) => {}
            }
        }
    }
    Ok(())
}

/// How many packets some code may remove. All numbers above 1 mean the same.
fn removals(program: &Program, block: &Block) -> usize {
    let of_stmt = |stmt: &Stmt| match &stmt.kind {
        StmtKind::Rule(RuleAction::RemovePacket(_)) => 1,
        StmtKind::If(_, then, other) => removals(program, then).max(removals(program, other)),
        StmtKind::For { body, .. } => 2 * removals(program, body),
        StmtKind::Scope(_, body) => removals(program, body),
        _ => stmt.callee().map_or(0, |callee| {
            let function = &program.functions[callee];
            if function.context == Context::Rule { removals(program, &function.body) } else { 0 }
        }),
    };
    block.stmts.iter().map(of_stmt).sum::<usize>().min(2)
}

/// The node of whose armed timers a binder draws one, if that is what it does.
pub(super) fn armed_at(program: &Program, rule: &Rule, binder: Operand) -> Option<Operand> {
    let Operand::Local(local) = binder else { return None };
    match program.functions[rule.binders.get(local.as_u32() as usize)?.domain].sole_value()? {
        Rvalue::Read(Ambient::Timers(node @ Operand::Local(_))) => Some(*node),
        _ => None,
    }
}

impl Written {
    pub(super) fn of(program: &Program) -> Self {
        let (mut all, mut others) = (BTreeSet::new(), BTreeSet::new());
        for (id, rule) in &program.network.rules {
            // Nothing else happens before the start.
            if program.never_fires(id) || program.start == Some(id) {
                continue;
            }
            let is_for_node = is_for_its_node(program, rule);
            for function in program.with_callees([rule.body]).into_iter().map(|it| &program.functions[it]) {
                for stmt in function.body.walk() {
                    let StmtKind::Rule(RuleAction::StoreVar(var, value)) = stmt.kind else { continue };
                    all.insert(var);
                    if !is_for_node || !changes_only_first(function, var, value) {
                        others.insert(var);
                    }
                }
            }
        }
        Self { by_node: &all - &others, others }
    }
}

/// Whether a rule draws a node first, and causes no event but its crash or reboot.
pub(super) fn is_for_its_node(program: &Program, rule: &Rule) -> bool {
    let body = &program.functions[rule.body];
    let disrupts = |fire: &Fire| matches!(fire, Fire::Crash(at) | Fire::Reboot(at) if is_first(body, *at));
    rule.binders.first().is_some_and(|binder| binder.ty == program.special.node)
        && calls_only_pure(program, body)
        && body.body.fires().all(disrupts)
}

/// Whether a value is that of a variable, with or without the first parameter.
fn changes_only_first(function: &Function, var: VarId, value: Operand) -> bool {
    let Some(Rvalue::Op(Op::SetInsert | Op::SetRemove | Op::MapInsert | Op::MapRemove, args)) =
        definition(function, value)
    else {
        return false;
    };
    matches!(definition(function, args[0]), Some(Rvalue::Read(Ambient::Var(read))) if *read == var)
        && is_first(function, args[1])
}

fn use_of(program: &Program, written: &Written, id: RuleId) -> RuleUse {
    let rule = &program.network.rules[id];
    let body = &program.functions[rule.body];
    let changes_node = body.body.walk().any(|stmt| {
        matches!(&stmt.kind, StmtKind::Rule(RuleAction::StoreVar(var, _)) if written.by_node.contains(var))
    });
    if changes_node && is_for_its_node(program, rule) {
        return RuleUse::ChangesNode;
    }
    let footprint = Footprint::of(program, rule.body);
    let fires = body.body.fires().count();
    if footprint.reads_vars || footprint.writes_vars || fires > 1 || !calls_only_pure(program, body) {
        return RuleUse::Loud;
    }
    let mut conditions = rule.binders.iter().map(|binder| binder.domain).chain(rule.guard);
    if conditions.all(|func| is_steady(program, written, rule, func)) {
        RuleUse::MayBeQuiet
    } else {
        RuleUse::Loud
    }
}

/// Whether an operand of one of a rule's functions is the node at which the rule causes its first event.
pub(super) fn is_target(program: &Program, rule: &Rule, function: &Function, key: Operand) -> bool {
    // All functions of a rule have its binders as their first locals.
    let body = &program.functions[rule.body];
    match body.body.fires().next() {
        Some(Fire::Input { at, .. } | Fire::Timeout { at, .. } | Fire::Crash(at) | Fire::Reboot(at)) => {
            let at = origin(body, *at);
            matches!(at, Operand::Local(local) if (local.as_u32() as usize) < function.params)
                && origin(function, key) == at
        }
        Some(Fire::Deliver(_)) => {
            matches!(definition(function, key), Some(Rvalue::Get(it, 0, 1)) if is_first(function, *it))
        }
        None => false,
    }
}

/// Whether only a disruption of a rule's target can change one of its domains, or its guard.
pub(super) fn is_steady(program: &Program, written: &Written, rule: &Rule, func: FuncId) -> bool {
    let function = &program.functions[func];
    calls_only_pure(program, function)
        && function.body.walk().all(|stmt| match &stmt.kind {
            StmtKind::Assign(local, Rvalue::Read(Ambient::Var(var))) if written.by_node.contains(var) => {
                users(function, *local).all(|user| {
                    matches!(user, StmtKind::Assign(_, Rvalue::Op(Op::SetContains | Op::MapContains | Op::MapGet, args))
                        if is_target(program, rule, function, args[1]))
                })
            }
            StmtKind::Assign(_, Rvalue::Read(Ambient::Var(var))) => !written.others.contains(var),
            StmtKind::Assign(_, Rvalue::Read(Ambient::Timers(_))) => function.sole_value().is_some(),
            StmtKind::Assign(_, Rvalue::Read(Ambient::NodeField(..) | Ambient::Trace)) => false,
            _ => true,
        })
}

/// Whether a rule that draws a packet does nothing but deliver, remove or copy it.
pub(super) fn only_moves_its_packet(program: &Program, rule: &Rule) -> bool {
    let body = &program.functions[rule.body];
    body.body.walk().all(|stmt| match stmt.kind {
        StmtKind::Rule(
            RuleAction::AddPacket(packet)
            | RuleAction::RemovePacket(packet)
            | RuleAction::Fire(Fire::Deliver(packet)),
        ) => is_first(body, packet),
        StmtKind::Rule(_) => false,
        _ => !statement_may_fault(program, body, stmt),
    })
}

fn calls_only_pure(program: &Program, function: &Function) -> bool {
    let mut callees = function.body.walk().filter_map(|stmt| stmt.callee());
    callees.all(|callee| program.functions[callee].context == Context::Pure)
}

/// The statements that read a local.
pub(super) fn users(function: &Function, local: LocalId) -> impl Iterator<Item = &StmtKind> {
    let reading = function.body.walk().filter(move |stmt| stmt.operands().contains(&Operand::Local(local)));
    reading.map(|stmt| &stmt.kind)
}

/// The value of an operand, if it is a local that is assigned in one place, and no parameter.
fn assigned(function: &Function, operand: Operand) -> Option<&Rvalue> {
    let Operand::Local(local) = operand else { return None };
    let mut all = function.body.walk().filter(|stmt| stmt.assigns() == Some(local));
    match (&all.next()?.kind, all.next()) {
        (StmtKind::Assign(_, value), None) if local.as_u32() as usize >= function.params => Some(value),
        _ => None,
    }
}

/// What an operand is a copy of, or else the operand.
pub(super) fn origin(function: &Function, operand: Operand) -> Operand {
    match assigned(function, operand) {
        Some(Rvalue::Use(copied)) => origin(function, *copied),
        _ => operand,
    }
}

/// How an operand is computed, if there is only one way.
pub(super) fn definition(function: &Function, operand: Operand) -> Option<&Rvalue> {
    assigned(function, origin(function, operand))
}
