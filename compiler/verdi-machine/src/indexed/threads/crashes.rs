//! The rules that crash and reboot nodes, as far as eager steps depend on them.

use super::network::{Written, definition, is_for_its_node, is_steady, is_target};
use std::collections::BTreeMap;
use verdi_core::{
    Ambient, Block, Fairness, Fire, Function, Label, LocalId, Op, Operand, Program, Rule, RuleAction, RuleId,
    Rvalue, Stmt, StmtKind, Value, VarId,
};

/// How the nodes of a network crash.
pub(super) struct Crashes {
    pub(super) rules: Vec<RuleId>,
    /// Whether a node that cannot crash now can never crash before its next reboot.
    pub(super) are_steady: bool,
    /// The set of the nodes that are down, if nothing but a reboot can happen at these, and if the rules
    /// write no other variable.
    pub(super) down: Option<VarId>,
    /// Whether no message reaches a node between a crash and the next reboot.
    pub(super) stop_messages: bool,
}

impl Crashes {
    /// `None` if one of the `rules` that can fire disrupts nodes in an unusual way.
    pub(super) fn of(program: &Program, rules: &[RuleId]) -> Option<Self> {
        let written = Written::of(program);
        let mut crashes = Self { rules: Vec::new(), are_steady: true, down: None, stop_messages: true };
        for &id in rules.iter().filter(|id| disrupts(program, **id)) {
            let rule = &program.network.rules[id];
            if rule.fairness == Fairness::None && only_fires(program, rule, |it| matches!(it, Fire::Crash(_)))
            {
                let mut conditions = rule.binders.iter().map(|binder| binder.domain).chain(rule.guard);
                crashes.are_steady = crashes.rules.is_empty()
                    && conditions.all(|func| is_steady(program, &written, rule, func));
                crashes.rules.push(id);
            } else if !is_plain_reboot(program, &written, rule) {
                return None;
            }
        }

        let is_sole = crashes.are_steady && written.by_node.len() == 1 && written.others.is_empty();
        let halts = |down: &VarId| rules.iter().all(|id| obeys(program, *id, *down));
        crashes.down = written.by_node.first().copied().filter(|down| is_sole && halts(down));

        let takes_down = |id: &RuleId| {
            let stmts = &program.functions[program.network.rules[*id].body].body.stmts;
            let has = |op: Op| {
                stmts.iter().any(|it| matches!(it.kind, StmtKind::Assign(_, Rvalue::Op(own, _)) if own == op))
            };
            crashes.down.is_some() && has(Op::SetInsert) && !has(Op::SetRemove)
        };
        crashes.stop_messages = crashes.rules.iter().all(takes_down);
        Some(crashes)
    }
}

pub(super) fn disrupts(program: &Program, rule: RuleId) -> bool {
    program.fires(rule, |fire| matches!(fire, Fire::Crash(_) | Fire::Reboot(_)))
}

/// Whether each step of a rule reboots the node that it draws, and only a disruption of that node enables it.
fn is_plain_reboot(program: &Program, written: &Written, rule: &Rule) -> bool {
    let [node] = &rule.binders[..] else { return false };
    let is_own_set = |set: VarId| !written.others.contains(&set);

    only_fires(program, rule, |fire| matches!(fire, Fire::Reboot(_)))
        && rule.guard.is_none_or(|guard| is_steady(program, written, rule, guard))
        && (is_steady(program, written, rule, node.domain)
            || drawn_set(program, rule).is_some_and(is_own_set))
}

/// Whether a rule always causes one event at the node that it draws, and changes no packet.
fn only_fires(program: &Program, rule: &Rule, is_meant: impl Fn(&Fire) -> bool) -> bool {
    let body = &program.functions[rule.body].body;
    let fires = |stmt: &Stmt| matches!(&stmt.kind, StmtKind::Rule(RuleAction::Fire(fire)) if is_meant(fire));
    let is_plain = |stmt: &Stmt| match &stmt.kind {
        StmtKind::Assign(..) | StmtKind::Rule(RuleAction::StoreVar(..)) => true,
        _ => fires(stmt),
    };

    let mut before_return = body.stmts.iter().take_while(|stmt| !matches!(stmt.kind, StmtKind::Return(_)));
    is_for_its_node(program, rule)
        && before_return.clone().filter(|stmt| fires(stmt)).count() == 1
        && before_return.all(is_plain)
}

/// The variable from which a rule draws its node, as in `n in down`.
fn drawn_set(program: &Program, rule: &Rule) -> Option<VarId> {
    let domain = &program.functions[rule.binders.first()?.domain];
    let StmtKind::Return(Some(list)) = domain.body.stmts.last()?.kind else { return None };
    let Rvalue::Op(Op::SetToList, args) = definition(domain, list)? else { return None };
    let Rvalue::Read(Ambient::Var(set)) = definition(domain, args[0])? else { return None };
    (domain.body.stmts.len() == 3).then_some(*set)
}

/// Whether a rule reboots only nodes that are in a set, and causes other events only at those that are not.
fn obeys(program: &Program, id: RuleId, down: VarId) -> bool {
    let rule = &program.network.rules[id];
    let reboots = program.fires(id, |fire| matches!(fire, Fire::Reboot(_)));
    // A crash ends all threads, and a watcher notices nothing until it runs again.
    let needs_process = program.own_timer(id).is_some();
    if !program.fires(id, |_| true) || needs_process || reboots && drawn_set(program, rule) == Some(down) {
        return true;
    }

    let Some(function) = rule.guard.map(|guard| &program.functions[guard]) else { return false };
    let guard = Guard { program, rule, function, down, is_down: !reboots };
    guard.block(&function.body, Known::new()).is_some()
}

/// The most paths through a guard that are followed.
const PATHS_MAX: usize = 64;

/// The locals whose truth follows from an assumption.
type Known = BTreeMap<LocalId, bool>;

/// A way through a part of a guard.
#[derive(Clone)]
struct Path {
    known: Known,
    /// The scope that it is leaving.
    leaves: Option<Label>,
}

/// The guard of a rule, with an assumption about its target.
struct Guard<'a> {
    program: &'a Program,
    rule: &'a Rule,
    function: &'a Function,
    down: VarId,
    is_down: bool,
}

impl Guard<'_> {
    /// The paths that reach the end of a block, or leave it. `None` if one of them may return `true`.
    fn block(&self, block: &Block, known: Known) -> Option<Vec<Path>> {
        let mut paths = vec![Path { known, leaves: None }];
        for stmt in &block.stmts {
            for path in std::mem::take(&mut paths) {
                match path.leaves {
                    Some(_) => paths.push(path),
                    None => paths.extend(self.stmt(stmt, path.known)?),
                }
            }
            if paths.len() > PATHS_MAX {
                return None;
            }
        }
        Some(paths)
    }

    fn stmt(&self, stmt: &Stmt, mut known: Known) -> Option<Vec<Path>> {
        match &stmt.kind {
            StmtKind::Assign(local, value) => {
                match self.value(value, &known) {
                    Some(truth) => known.insert(*local, truth),
                    None => known.remove(local),
                };
                Some(vec![Path { known, leaves: None }])
            }
            StmtKind::If(test, then, other) => match self.operand(*test, &known) {
                Some(holds) => self.block(if holds { then } else { other }, known),
                None => Some([self.block(then, known.clone())?, self.block(other, known)?].concat()),
            },
            StmtKind::Scope(label, body) => {
                let mut paths = self.block(body, known)?;
                for path in &mut paths {
                    path.leaves.take_if(|left| left == label);
                }
                Some(paths)
            }
            StmtKind::Leave(label) => Some(vec![Path { known, leaves: Some(*label) }]),
            StmtKind::Return(Some(result)) => (self.operand(*result, &known) == Some(false)).then(Vec::new),
            _ => None,
        }
    }

    fn value(&self, value: &Rvalue, known: &Known) -> Option<bool> {
        match value {
            Rvalue::Use(operand) => self.operand(*operand, known),
            Rvalue::Op(Op::Not, args) => self.operand(args[0], known).map(|truth| !truth),
            Rvalue::Op(Op::SetContains, args) => {
                let set = definition(self.function, args[0]);
                let asks = matches!(set, Some(Rvalue::Read(Ambient::Var(var))) if *var == self.down)
                    && is_target(self.program, self.rule, self.function, args[1]);
                asks.then_some(self.is_down)
            }
            _ => None,
        }
    }

    fn operand(&self, operand: Operand, known: &Known) -> Option<bool> {
        match operand {
            Operand::Local(local) => known.get(&local).copied(),
            Operand::Const(id) => match self.program.consts[id].value {
                Value::Bool(truth) => Some(truth),
                _ => None,
            },
        }
    }
}
