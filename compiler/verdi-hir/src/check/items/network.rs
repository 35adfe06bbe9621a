//! Networks. `extends` copies what is inherited, and `restrict` becomes a guard.

use crate::check::Checker;
use crate::check::body::effects::EffectFree;
use crate::check::body::summaries::BodyId;
use crate::check::body::{BodyChecker, Context, Env};
use crate::check::resolve::collect::DeclaredNetwork;
use crate::check::resolve::owner::Owner;
use crate::check::resolve::suggest::did_you_mean;
use crate::hir::{Code, Expr, ExprKind, NetVar, Network, NetworkId, Rule, Stmt, StmtKind, Ty};
use crate::waits::RESUME;
use smol_str::SmolStr;
use verdi_core::{Fairness, PacketStore};
use verdi_diagnostics::{Diagnostic, Span, codes};
use verdi_syntax::ast::{self, NetworkItem};

impl<'a> Checker<'a> {
    /// Checks all networks. Those that others extend come first.
    pub(crate) fn networks(&mut self) {
        // A network with arguments has copies of these.
        self.network_params();
        self.fn_bodies(|owner| matches!(owner, Owner::Network(_)));
        for index in self.extended_first() {
            self.network(index);
        }
    }

    /// An order in which a network comes after the one that it extends. Cycles are reported and broken.
    fn extended_first(&mut self) -> Vec<usize> {
        let mut order: Vec<usize> = Vec::new();
        let mut done = vec![false; self.declared.networks.len()];
        for first in 0..self.declared.networks.len() {
            let mut path: Vec<usize> = Vec::new();
            let mut at = Some(first);
            while let Some(index) = at.filter(|&index| !done[index]) {
                if path.contains(&index) {
                    let decl = self.declared.networks[index].decl;
                    let message = format!("the network `{}` extends itself", decl.name.text);
                    self.report(Diagnostic::error(codes::V0510, decl.name.span, message));
                    break;
                }
                path.push(index);
                at = self
                    .base_of(index)
                    .and_then(|id| self.declared.networks.iter().position(|network| network.id == id));
            }
            for index in path.into_iter().rev() {
                done[index] = true;
                order.push(index);
            }
        }
        order
    }

    fn base_of(&self, index: usize) -> Option<NetworkId> {
        let network = &self.declared.networks[index];
        self.find_network(network.module, &network.decl.extends.as_ref()?.name.text)
    }

    pub(crate) fn find_network(&self, module: usize, name: &str) -> Option<NetworkId> {
        self.visible(module).find_map(|module| module.networks.get(name).copied())
    }

    /// The declaration of a network by its name; reports if there is none.
    pub(crate) fn declared_network(&mut self, module: usize, name: &ast::Name) -> Option<NetworkId> {
        self.offer_networks(name, module);
        if let Some(id) = self.find_network(module, &name.text) {
            self.refer(name.span, self.program.networks[id].span);
            return Some(id);
        }
        let known: Vec<SmolStr> =
            self.visible(module).flat_map(|module| module.networks.keys().cloned()).collect();
        let report =
            Diagnostic::error(codes::V0210, name.span, format!("there is no network `{}`", name.text));
        let mut report = did_you_mean(report, name.span, &name.text, known.iter().map(SmolStr::as_str));
        if report.fix.is_none() && !known.is_empty() {
            report = report.note(format!(
                "there are {}",
                crate::check::resolve::suggest::listed(known.iter().map(SmolStr::as_str))
            ));
        }
        self.report(report);
        None
    }

    fn network(&mut self, index: usize) {
        let DeclaredNetwork { id, decl, module } = self.declared.networks[index];
        let base = decl
            .extends
            .as_ref()
            .and_then(|base| self.used_network(module, Owner::Network(id), base))
            .filter(|base| *base != id);
        if let Some(base) = base {
            let base: Network = self.program.networks[base].clone();
            let own = &mut self.program.networks[id];
            (own.packets, own.vars, own.rules) = (base.packets, base.vars, base.rules);
            own.resume_guards = base.resume_guards;
            own.fns.extend(base.fns);
        }
        self.packet_store(id, decl);
        if let Some(base) = base {
            self.inherited_heads(base, id);
        }
        for item in &decl.items {
            if let NetworkItem::Var(var) = item {
                self.net_var(id, module, var);
            }
        }
        for item in &decl.items {
            if let NetworkItem::Rule(rule) = item {
                self.rule(id, module, rule);
            }
        }
        for item in &decl.items {
            if let NetworkItem::Restrict(restrict) = item {
                self.restrict(id, module, restrict);
            }
        }
    }

    fn packet_store(&mut self, id: NetworkId, decl: &'a ast::NetworkDecl) {
        let mut stated: Option<Span> = None;
        for item in &decl.items {
            let NetworkItem::Packets(name) = item else { continue };
            self.is_new(stated, name, "kind of packets");
            stated = Some(name.span);
            self.program.networks[id].packets = match name.text.as_str() {
                "bag" => PacketStore::Bag,
                "fifo" => PacketStore::Fifo,
                "set" => PacketStore::Set,
                _ => {
                    let message = format!("a network cannot store packets in a `{}`", name.text);
                    let report = Diagnostic::error(codes::V0513, name.span, message)
                        .note("`bag`: a multiset; `fifo`: a queue for each pair of nodes; `set`: everything sent stays deliverable");
                    self.report(did_you_mean(report, name.span, &name.text, ["bag", "fifo", "set"]));
                    continue;
                }
            };
        }
        if stated.is_none() && decl.extends.is_none() {
            let message = format!("the network `{}` does not say how it stores packets", decl.name.text);
            self.report(
                Diagnostic::error(codes::V0513, decl.name.span, message)
                    .note("write `packets: bag`, `packets: fifo` or `packets: set`"),
            );
        }
    }

    fn net_var(&mut self, id: NetworkId, module: usize, state: &'a ast::StateDecl) {
        self.capital(&state.name, "variable", false);
        let scope = Env::new(module, Owner::Network(id), Context::Const).types();
        let field = self.state_field(&scope, state);
        if self.net_var_named(id, &state.name.text).is_some() {
            let message = format!("the network already has a variable `{}`", state.name.text);
            self.report(Diagnostic::error(codes::V0205, state.name.span, message));
            return;
        }
        let Some(init) = &state.init else { return };
        let what = format!("the initial value of `{}`", state.name.text);
        let init =
            self.const_code(Env::new(module, Owner::Network(id), Context::Const), init, &field.ty, &what);
        self.program.networks[id].vars.push(NetVar {
            name: field.name,
            span: field.span,
            ty: field.ty,
            init,
        });
    }

    fn rule(&mut self, id: NetworkId, module: usize, decl: &'a ast::RuleDecl) {
        self.capital(&decl.name, "rule", false);
        let known =
            self.rule_position(id, &decl.name.text).map(|at| self.program.networks[id].rules[at].span);
        if let Some(known) = known {
            let message = format!("the network already has a rule `{}`", decl.name.text);
            self.report(
                Diagnostic::error(codes::V0511, decl.name.span, message)
                    .also(known, "it is declared here")
                    .note("`restrict` adds a condition to an inherited rule"),
            );
            return;
        }
        let mut binders: Vec<(SmolStr, Span, Ty)> = Vec::new();
        let mut domains = Vec::new();
        for (pattern, domain) in &decl.binders {
            let mut element = Ty::Error;
            let code = self.rule_code(id, module, &binders, |body| {
                let (expr, ty) = body.rule_domain(domain);
                element = ty;
                expr
            });
            let message =
                "a rule can only draw a value into a name; destructure the value in the body of the rule";
            let Some((name, span)) = self.drawn_name(pattern, message) else { continue };
            binders.push((name, span, element));
            domains.push(code);
        }
        let guards = decl
            .guard
            .iter()
            .map(|guard| self.rule_code(id, module, &binders, |body| body.guard(guard)))
            .collect();
        let body = self.rule_code(id, module, &binders, |body| body.rule_body(&decl.body));
        let rule = Rule {
            name: decl.name.text.clone(),
            span: decl.name.span,
            doc: decl.doc.clone(),
            fairness: fairness(decl.fairness),
            binders: binders.into_iter().map(|(name, _, ty)| (name, ty)).collect(),
            domains,
            guards,
            body,
        };
        self.program.networks[id].rules.push(rule);
    }

    /// The name of a binder; reports `message` for any other pattern. `None` after a syntax error.
    pub(crate) fn drawn_name(&mut self, pattern: &ast::Pattern, message: &str) -> Option<(SmolStr, Span)> {
        match &pattern.kind {
            ast::PatternKind::Bind(name) => return Some((name.text.clone(), name.span)),
            ast::PatternKind::Error => return None,
            ast::PatternKind::Wildcard => {}
            _ => self.report(Diagnostic::error(codes::V0311, pattern.span, message)),
        }
        Some(("_".into(), pattern.span))
    }

    /// Checks a domain, a guard or the body of a rule, which may read these binders.
    fn rule_code(
        &mut self,
        id: NetworkId,
        module: usize,
        binders: &[(SmolStr, Span, Ty)],
        check: impl FnOnce(&mut BodyChecker<'_, 'a>) -> Expr,
    ) -> Code {
        let mut env = Env::new(module, Owner::Network(id), Context::Rule);
        env.network = Some(id);
        let mut body = BodyChecker::new(self, env);
        let params = body.binders(binders);
        let expr = check(&mut body);
        let heads = body.effects.heads;
        let code = body.finish(BodyId::Other(Context::Rule.class()), params, expr);
        if let Some(span) = heads {
            self.declared.heads.push((id, span));
            self.heads_of_queues(id, span);
        }
        code
    }

    fn heads_of_queues(&mut self, id: NetworkId, span: Span) {
        if self.program.networks[id].packets != PacketStore::Fifo {
            let message =
                format!("the network `{}` has no queues of packets", self.program.networks[id].name);
            self.report(
                Diagnostic::error(codes::V0517, span, message)
                    .note("`heads` needs `packets: fifo`; with a bag or set, draw from `packets`"),
            );
        }
    }

    /// Reports inherited rules that use the heads of queues, if this network does not keep packets in queues.
    fn inherited_heads(&mut self, base: NetworkId, id: NetworkId) {
        if let Some((_, span)) = self.declared.heads.iter().copied().find(|(network, _)| *network == base) {
            self.declared.heads.push((id, span));
            self.heads_of_queues(id, self.program.networks[id].span);
        }
    }

    fn restrict(&mut self, id: NetworkId, module: usize, decl: &'a ast::RestrictDecl) {
        self.offer_rules(&decl.rule, id, &[]);
        self.offer_resume(&decl.rule);

        let rules = &self.program.networks[id].rules;
        let position = self.rule_position(id, &decl.rule.text);
        let drawn = match position {
            Some(at) => {
                let drawn = rules[at].binders.clone();
                let declaration = rules[at].span;
                self.refer(decl.rule.span, declaration);
                drawn
            }
            None if decl.rule.text == RESUME => vec![("n".into(), Ty::Node)],
            None => {
                let known = rules.iter().map(|rule| rule.name.as_str()).chain([RESUME]);
                let message = format!("the network has no rule `{}` to restrict", decl.rule.text);
                let report = Diagnostic::error(codes::V0502, decl.rule.span, message);
                let report = did_you_mean(report, decl.rule.span, &decl.rule.text, known);
                self.report(report);
                return;
            }
        };

        if drawn.len() != decl.binders.len() {
            let names = drawn.iter().map(|(name, _)| name.as_str()).collect::<Vec<_>>().join(", ");
            let message = format!("the rule `{}` draws ({names}): name each of them", decl.rule.text);
            self.report(Diagnostic::error(codes::V0512, decl.span, message));
            return;
        }
        let binders: Vec<(SmolStr, Span, Ty)> = decl
            .binders
            .iter()
            .zip(drawn)
            .map(|(name, (_, ty))| (name.text.clone(), name.span, ty))
            .collect();
        let code = self.rule_code(id, module, &binders, |body| body.guard(&decl.guard));

        let network = &mut self.program.networks[id];
        match position {
            Some(at) => network.rules[at].guards.push(code),
            None => network.resume_guards.push(code),
        }
    }
}

/// The binder that determines the node that a rule acts on: the first node, or else the first packet.
pub(crate) fn acts_on(rule: &Rule) -> Option<usize> {
    let first = |expected: Ty| rule.binders.iter().position(|(_, ty)| *ty == expected);
    first(Ty::Node).or_else(|| first(Ty::Packet))
}

impl BodyChecker<'_, '_> {
    /// The domain of a binder, and the type of its elements.
    fn rule_domain(&mut self, domain: &ast::Expr) -> (Expr, Ty) {
        let mut expr = self.without_effects(EffectFree::Clauses, |b| b.expr(domain, None));
        if let ExprKind::Packets = expr.kind {
            expr.kind = ExprKind::DistinctPackets;
        }
        let element = self.element_ty(&expr, "draw from");
        if let Ty::Map(..) = self.infer.shallow(&expr.ty) {
            self.error(
                codes::V0316,
                expr.span,
                "a rule draws from a list or a set; for a map, use `keys()` or `values()`",
            );
        }
        let mut element = self.infer.resolve(&element);
        // `finish` reports what is not known.
        element.replace(&|ty| matches!(ty, Ty::Infer(_)).then_some(Ty::Error));
        (expr, element)
    }

    fn rule_body(&mut self, block: &ast::Block) -> Expr {
        let expr = self.action(block);
        if let Err(event) = events(&expr, false) {
            self.report(
                Diagnostic::error(codes::V0416, event.span, event.why)
                    .note("a step consists of one event: write a rule for each event"),
            );
        }
        expr
    }

    /// Declares the binders of a rule. Code that does not use one of them is not a mistake.
    pub(crate) fn binders(&mut self, binders: &[(SmolStr, Span, Ty)]) -> Vec<crate::hir::LocalId> {
        let declare = |(name, span, ty): &(SmolStr, Span, Ty)| {
            let id = self.declare_param(name, *span, ty.clone());
            self.info[id].exempt = true;
            id
        };
        binders.iter().map(declare).collect()
    }
}

/// An event that is not allowed where it is.
struct MisplacedEvent {
    span: Span,
    why: &'static str,
}

/// The number of events on the path with the most.
#[derive(Clone, Copy, Default)]
struct Events {
    /// Among all paths through some code. It must not exceed one.
    most: usize,
    /// Among the paths that may not return.
    continuing: usize,
}

impl Events {
    /// The events of a choice between two branches.
    fn or(self, other: Self) -> Self {
        Self { most: self.most.max(other.most), continuing: self.continuing.max(other.continuing) }
    }

    /// The events of this code, followed by the code at `span`.
    fn then(self, next: Self, span: Span) -> Result<Self, MisplacedEvent> {
        let most = self.most.max(self.continuing + next.most);
        if most > 1 {
            let why = "a rule can only make one event happen, and this is a second one";
            return Err(MisplacedEvent { span, why });
        }
        Ok(Self { most, continuing: self.continuing + next.continuing })
    }
}

fn events(e: &Expr, looped: bool) -> Result<Events, MisplacedEvent> {
    match &e.kind {
        ExprKind::Block(stmts, result) => {
            let mut sum = Events::default();
            for stmt in stmts {
                sum = sum.then(events_of(stmt, looped)?, stmt.span)?;
            }
            if let Some(result) = result {
                sum = sum.then(events(result, looped)?, result.span)?;
            }

            let returns = crate::check::diverges(e) && e.leaves().is_empty();
            Ok(if returns { Events { continuing: 0, ..sum } } else { sum })
        }
        ExprKind::If(_, then, Some(other)) => Ok(events(then, looped)?.or(events(other, looped)?)),
        ExprKind::If(_, body, None) | ExprKind::Scope(_, body) => events(body, looped),
        ExprKind::Match(_, arms) => {
            arms.iter().try_fold(Events::default(), |all, arm| Ok(all.or(events(&arm.body, looped)?)))
        }
        _ => Ok(Events::default()),
    }
}

fn events_of(stmt: &Stmt, looped: bool) -> Result<Events, MisplacedEvent> {
    match &stmt.kind {
        StmtKind::Fire(_) => {
            if looped {
                return Err(MisplacedEvent {
                    span: stmt.span,
                    why: "a rule can only make one event happen, so events cannot be in a loop",
                });
            }
            Ok(Events { most: 1, continuing: 1 })
        }
        StmtKind::Let(_, e) | StmtKind::Expr(e) => events(e, looped),
        StmtKind::For(_, _, body) | StmtKind::Loop(body) => events(body, true),
        StmtKind::Assign(..)
        | StmtKind::Update(..)
        | StmtKind::Send(..)
        | StmtKind::Broadcast(..)
        | StmtKind::Output(..)
        | StmtKind::Start(_)
        | StmtKind::Stop(_)
        | StmtKind::Countdown(..)
        | StmtKind::Assert(..)
        | StmtKind::Return(_)
        | StmtKind::Leave(_)
        | StmtKind::Spawn { .. }
        | StmtKind::AddPacket(_)
        | StmtKind::RemovePacket(_) => Ok(Events::default()),
    }
}

pub(crate) fn fairness(written: ast::Fairness) -> Fairness {
    match written {
        ast::Fairness::None => Fairness::None,
        ast::Fairness::Weak => Fairness::Weak,
        ast::Fairness::Strong => Fairness::Strong,
    }
}
