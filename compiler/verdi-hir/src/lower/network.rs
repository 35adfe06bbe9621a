//! Networks.

use super::Lowering;
use super::function::FunctionBuilder;
use crate::hir::{self, Code, Ty};
use crate::waits::DOWN;
use verdi_core::{self as core, ActsOn, Context, FuncId, Operand, Span, StmtKind, VarId};
use verdi_diagnostics::{Diagnostic, codes};

impl<'a> Lowering<'a> {
    /// Adds the variables and rules of the network. Variables come first, for rules may read them.
    pub(super) fn define_network(&mut self, ordered: &[u32]) {
        let network = &self.hir.networks[self.network];
        self.core.network.name = network.name.clone();
        self.core.network.packets = network.packets;
        if !ordered.is_empty() {
            self.core.network.packets = core::PacketStore::Fifo;
            self.core.ordered = Some(core::Ordered { messages: ordered.to_vec(), declared: network.packets });
        }
        for var in &network.vars {
            let ty = self.ty(&var.ty);
            let init = self.add_function(&var.name, Context::Pure, &var.init, Some(ty));
            self.core.network.vars.push(core::Var { name: var.name.clone(), ty, init });
        }

        let system = &self.hir.systems[self.system];
        for rule in &network.rules {
            // A test of deployed nodes may repeat any packet.
            let guards = match self.keeps_requests {
                true => Vec::from_iter(&rule.guards),
                false => Vec::from_iter(system.guards_of(rule)),
            };
            let rule = self.rule(rule, &guards);
            self.core.network.rules.push(rule);
        }

        for (added, guards) in system.added_rules(network) {
            // A deployed node learns of a crash only from the next process.
            if self.keeps_requests && system.announcing.as_ref().is_some_and(|it| it.name == added.name) {
                continue;
            }
            let mut rule = self.rule(added, &Vec::from_iter(guards));
            if rule.name == DOWN && network.rules.iter().any(|own| own.name == DOWN) {
                rule.name = "on down".into();
            }
            self.core.network.rules.push(rule);
        }
    }

    /// Reports a network in which `ordered` has no meaning.
    pub(super) fn refuse_disorder(&mut self, check: Span) {
        let Some(ordered) = &self.core.ordered else { return };
        let is_unclear =
            |rule: &&core::Rule| self.fires_unclearly(rule, |fire| matches!(fire, core::Fire::Deliver(_)));
        let error =
            |why: &str| Diagnostic::error(codes::V0419, check, format!("`ordered` needs a network {why}"));
        self.diagnostics.extend(match self.core.network.rules.values().find(is_unclear) {
            _ if ordered.declared == core::PacketStore::Set => Some(error("whose packets are not a set")),
            Some(rule) => Some(
                error("whose rules either always deliver the packet that they draw, or never deliver")
                    .also(rule.span, "this one does neither"),
            ),
            None => None,
        });
    }

    /// Whether a rule causes some events only at times, or with other values than those that it draws.
    pub(super) fn fires_unclearly(&self, rule: &core::Rule, is_meant: fn(&core::Fire) -> bool) -> bool {
        let body = &self.core.functions[rule.body].body;
        let is_drawn = |operand: &Operand| matches!(operand, Operand::Local(it) if (it.as_u32() as usize) < rule.binders.len());
        let is_clear = |stmt: &&core::Stmt| {
            matches!(&stmt.kind, StmtKind::Rule(core::RuleAction::Fire(fire)) if is_meant(fire))
                && stmt.operands().iter().all(is_drawn)
        };
        let all = body.fires().filter(|fire| is_meant(fire)).count();
        let mut nested = body.stmts.iter().flat_map(|it| it.blocks()).flat_map(|it| it.walk());
        all > body.stmts.iter().filter(is_clear).count()
            || all > 0 && nested.any(|it| matches!(it.kind, StmtKind::Return(_)))
    }

    pub(super) fn rule(&mut self, rule: &'a hir::Rule, guards: &[&'a Code]) -> core::Rule {
        let mut binders = Vec::new();
        for ((name, ty), domain) in rule.binders.iter().zip(&rule.domains) {
            let ty = self.ty(ty);
            let domain = self.domain_function(&format!("{}.{name}", rule.name), domain, ty);
            binders.push(core::RuleBinder { name: name.clone(), ty, domain });
        }
        let body = self.add_function(&rule.name, Context::Rule, &rule.body, None);
        core::Rule {
            name: rule.name.clone(),
            span: rule.span,
            fairness: rule.fairness,
            guard: self.guard(rule, guards, &binders),
            acts_on: acts_on(rule),
            binders,
            body,
        }
    }

    fn domain_function(&mut self, name: &str, domain: &'a Code, element: core::TyId) -> FuncId {
        let result = self.list_of(element);
        self.time.packet_uses.domain(&domain.body);
        let mut builder = FunctionBuilder::new(self, Context::World);
        builder.enter_with_params(domain);
        let list = builder.iterable(&domain.body);
        builder.finish_with(name, domain.body.span, list, result)
    }

    /// One function for the guard of a rule and all restrictions of it.
    fn guard(
        &mut self,
        rule: &'a hir::Rule,
        guards: &[&'a Code],
        binders: &[core::RuleBinder],
    ) -> Option<FuncId> {
        let fired = self.time.clause.and_then(|_| super::clocks::fired_timer(rule));
        if guards.is_empty() && fired.is_none() {
            return None;
        }
        let mut builder = FunctionBuilder::new(self, Context::World);
        let params: Vec<_> = binders.iter().map(|binder| builder.param(&binder.name, binder.ty)).collect();
        let func = builder.finish_test(&format!("{}.when", rule.name), rule.span, |builder, fails| {
            if let Some(positions) = fired {
                let [node, timer] = positions.map(|at| Operand::Local(params[at]));
                builder.leave_unless_due(rule.span, (node, timer), fails);
            }
            for guard in guards {
                builder.enter(guard);
                for (variable, local) in guard.params.iter().zip(&params) {
                    builder.bind(*variable, *local);
                }
                builder.condition(&guard.body, fails);
            }
        });
        Some(func)
    }

    pub(super) fn net_var(&self, name: &str) -> Option<VarId> {
        self.core.network.vars.iter().find(|(_, var)| var.name == name).map(|(id, _)| id)
    }

    /// Reports a variable that the network does not have.
    pub(super) fn no_net_var(&mut self, span: Span, name: &str) {
        let network = &self.core.network.name;
        let error = Diagnostic::error(
            codes::V0725,
            span,
            format!("the network `{network}` has no variable `{name}`"),
        )
        .label("read here")
        .note(format!("a property that reads `{name}` can be checked only under a network that declares it"));
        self.diagnostics.push(error);
    }

    /// A World function from the binders of a rule to the `bool` that `write` computes.
    pub(super) fn binder_test(
        &mut self,
        name: &str,
        span: Span,
        rule: core::RuleId,
        write: impl FnOnce(&mut FunctionBuilder<'_, 'a>, &[Operand]) -> Operand,
    ) -> FuncId {
        let bool = self.core.special.bool;
        let binders = self.core.network.rules[rule].binders.clone();
        let mut builder = FunctionBuilder::new(self, Context::World);
        let params: Vec<_> =
            binders.iter().map(|binder| Operand::Local(builder.param(&binder.name, binder.ty))).collect();
        let result = write(&mut builder, &params);
        builder.finish_with(name, span, result, bool)
    }
}

/// The node that a firing acts on: the first binder that is a node, or the destination of the first that is a packet.
fn acts_on(rule: &hir::Rule) -> Option<ActsOn> {
    let position = |wanted: Ty| rule.binders.iter().position(|(_, ty)| *ty == wanted);
    position(Ty::Node).map(ActsOn::Node).or_else(|| position(Ty::Packet).map(ActsOn::PacketDst))
}
