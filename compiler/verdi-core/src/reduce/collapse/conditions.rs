//! The conditions under which rules may be left out, and where a program violates them.

use super::Collapse;
use crate::reduce::Reason;
use crate::reduce::facts::Facts;
use crate::reduce::monotone::{Change, Monotonicity};
use crate::*;
use cranelift_entity::{EntityRef, SecondaryMap};

/// A rule that draws one packet and does only this with it.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum PacketRule {
    Drops,
    Copies,
}

pub(super) struct Conditions<'a> {
    program: &'a Program,
    facts: &'a SecondaryMap<FuncId, Facts>,
    which: Collapse,
    /// What stands in the way.
    pub(super) violated: Vec<Reason>,
}

impl<'a> Conditions<'a> {
    pub(super) fn new(program: &'a Program, facts: &'a SecondaryMap<FuncId, Facts>, which: Collapse) -> Self {
        Self { program, facts, which, violated: Vec::new() }
    }

    fn refuse(&mut self, span: Span, text: impl Into<String>) {
        self.violated.push(Reason::new(span, text));
    }

    /// Whether a binder is drawn from all packets in flight.
    fn draws_packets(&self, binder: &RuleBinder) -> bool {
        let drawn = self.program.functions[binder.domain].sole_value();
        matches!(drawn, Some(Rvalue::Read(Ambient::Packets | Ambient::DistinctPackets)))
    }

    /// The rules of a sort.
    pub(super) fn rules_that(&self, what: PacketRule) -> Vec<RuleId> {
        let does = |rule: &Rule| {
            let [binder] = rule.binders.as_slice() else { return false };
            let drawn = Operand::Local(LocalId::new(0));
            let (action, rest) = match self.program.functions[rule.body].body.stmts.as_slice() {
                [action] => (action, None),
                [action, rest] => (action, Some(rest)),
                _ => return false,
            };
            let StmtKind::Rule(action) = &action.kind else { return false };
            let fits = match what {
                PacketRule::Drops => matches!(action, RuleAction::RemovePacket(packet) if *packet == drawn),
                PacketRule::Copies => matches!(action, RuleAction::AddPacket(packet) if *packet == drawn),
            };
            let ends = rest.is_none_or(|rest| matches!(rest.kind, StmtKind::Return(None)));
            fits && ends && self.draws_packets(binder)
        };
        self.program.network.rules.iter().filter(|(_, rule)| does(rule)).map(|(id, _)| id).collect()
    }

    /// Checks all conditions for leaving out the rules `vanished`. `first` is the one that reports name.
    pub(super) fn check(&mut self, vanished: &[RuleId], first: RuleId) {
        let rules = &self.program.network.rules;
        for (_, rule) in rules.iter().filter(|(id, _)| !vanished.contains(id)) {
            self.remaining_rule(rule);
        }
        let rule = &rules[first];
        self.limits(rule);
        self.observers(rule);
        self.properties(rule);
        for id in vanished {
            self.vanishing_rule(*id, *id == first);
        }
    }

    /// A rule that remains may use the packets in flight only to draw from them.
    fn remaining_rule(&mut self, rule: &Rule) {
        let domains = rule.binders.iter().filter(|binder| !self.draws_packets(binder));
        let domains: Vec<FuncId> = domains.map(|binder| binder.domain).collect();
        for func in domains.into_iter().chain(rule.guard).chain([rule.body]) {
            if let Some(span) = self.facts[func].packets {
                self.refuse(span, format!("the rule `{}` sees here which packets are in flight", rule.name));
            }
        }
        if self.which == Collapse::Duplicates {
            self.removes_what_it_drew(rule);
        }
    }

    /// A rule may only remove packets that it drew, because only of those is there a copy.
    fn removes_what_it_drew(&mut self, rule: &Rule) {
        let body = &self.program.functions[rule.body];
        for stmt in body.body.walk() {
            let assigned = stmt.assigns().is_some_and(|local| local.index() < body.params);
            if assigned || self.may_remove_others(rule, stmt) {
                let text = format!("the rule `{}` may remove packets other than those it drew", rule.name);
                self.refuse(stmt.span, text);
            }
        }
    }

    /// Whether a statement may remove a packet that the rule has not drawn, or one packet several times.
    fn may_remove_others(&self, rule: &Rule, stmt: &Stmt) -> bool {
        match &stmt.kind {
            StmtKind::Rule(RuleAction::RemovePacket(Operand::Local(local))) => {
                !rule.binders.get(local.index()).is_some_and(|binder| self.draws_packets(binder))
            }
            StmtKind::Rule(RuleAction::RemovePacket(Operand::Const(_))) => true,
            StmtKind::For { body, .. } => {
                body.walk().any(|stmt| matches!(stmt.kind, StmtKind::Rule(RuleAction::RemovePacket(_))))
            }
            StmtKind::Assign(..) | StmtKind::Call(..) => {
                stmt.callee().is_some_and(|callee| self.program.functions[callee].context == Context::Rule)
            }
            StmtKind::If(..) | StmtKind::Scope(..) | StmtKind::Leave(_) | StmtKind::Return(_) => false,
            StmtKind::Rule(RuleAction::StoreVar(..) | RuleAction::AddPacket(_) | RuleAction::Fire(_)) => {
                false
            }
            StmtKind::Assert(..) | StmtKind::Node(_) => false,
        }
    }

    /// No limit of the check may depend on how many packets or steps there are.
    fn limits(&mut self, rule: &Rule) {
        let program = self.program;
        if program.packets_max.is_some() {
            self.refuse(rule.span, format!("`bound packets` counts what `{}` changes", rule.name));
        }
        if program.depth_max.is_some() && self.which == Collapse::Duplicates {
            self.refuse(rule.span, format!("`bound depth` counts the firings of `{}`", rule.name));
        }
        if let Some(span) = program.constraint.and_then(|constraint| self.facts[constraint].packets) {
            self.refuse(span, "the constraint reads the packets in flight");
        }
    }

    fn observers(&mut self, rule: &Rule) {
        for observer in self.program.observers.values() {
            if let ObserverKind::Monitor(Monitor { on_step: Some(func), .. }) = &observer.kind {
                let text = format!("`{}` observes the steps of `{}`", observer.name, rule.name);
                self.refuse(self.program.functions[*func].span, text);
            }
            if let Some(span) = observer.functions().find_map(|func| self.facts[func].packets) {
                self.refuse(span, format!("`{}` reads the packets in flight", observer.name));
            }
        }
    }

    /// Adding packets may only change the value of a property in the harmless direction.
    fn properties(&mut self, rule: &Rule) {
        let mut monotonicity = Monotonicity::new(self.program);
        for property in self.program.properties.values() {
            let (name, span) = (&property.name, property.span);
            let (harmless, packets) = match property.kind {
                PropertyKind::NoFault => continue,
                PropertyKind::NoDeadlock => {
                    self.refuse(
                        span,
                        format!("`{name}` asks whether a rule such as `{}` can fire", rule.name),
                    );
                    continue;
                }
                PropertyKind::LeadsTo
                | PropertyKind::Eventually(_)
                | PropertyKind::SettledInvariant
                | PropertyKind::SettledReach => {
                    self.refuse(span, format!("`{name}` is about whole runs, so it needs every step"));
                    continue;
                }
                PropertyKind::Invariant => (Change::Decreasing, "all packets"),
                PropertyKind::Reach => (Change::Increasing, "some packet"),
            };
            for part in &property.parts {
                let facts = &self.facts[part.func];
                let Some(span) = facts.packets else { continue };
                if ![Change::Equal, harmless].contains(&monotonicity.result(part.func)) {
                    let text = format!("`{name}` reads the packets other than in a claim about {packets}");
                    self.refuse(span, text);
                } else if let Some(span) = facts.fault {
                    self.refuse(
                        span,
                        format!("`{name}` reads the packets and may have a runtime error here"),
                    );
                }
            }
        }
    }

    /// A rule that is left out must not fault, and one that copies must be able to copy every packet at any time.
    fn vanishing_rule(&mut self, id: RuleId, copies: bool) {
        let rule = &self.program.network.rules[id];
        if let Some(span) = rule.guard.and_then(|guard| self.facts[guard].fault) {
            self.refuse(span, format!("the guard of `{}` may have a runtime error here", rule.name));
        }
        if self.which == Collapse::Drops || !copies {
            return;
        }
        if self.program.network.packets == PacketStore::Set {
            self.refuse(rule.span, "in a set, a copy adds nothing, and what is taken out is gone");
        }
        if let Some(guard) = rule.guard {
            let span = self.program.functions[guard].span;
            self.refuse(span, format!("`{}` cannot fire on every packet", rule.name));
        }
        for bound in self.program.bounds.iter().filter(|bound| bound.rule == id) {
            self.refuse(bound.span, format!("`{}` is bounded", rule.name));
        }
    }
}
