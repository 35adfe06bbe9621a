//! Checks: assumptions, bounds, and what is expected.

use super::settled::SettledClaim;
use super::table::Table;
use crate::check::Checker;
use crate::check::body::summaries::BodyId;
use crate::check::body::{BodyChecker, Context, Env};
use crate::check::resolve::index::List;
use crate::check::resolve::owner::Owner;
use crate::check::resolve::suggest::{did_you_mean, listed};
use crate::hir::{
    Beginning, Check, CheckOrigin, Claim, ClaimKind, Clocks, Expect, NetworkId, PropertyRef, Subject,
    SystemId, Ty, TyParamId, declared_name,
};
use indexmap::IndexMap;
use rustc_hash::FxHashMap;
use smol_str::SmolStr;
use std::collections::hash_map::Entry;
use verdi_diagnostics::{Diagnostic, Span, codes};
use verdi_syntax::ast::{self, ClauseKind};

/// The system and network of a check or test, which its code refers to.
pub(crate) struct CheckScope {
    pub(crate) module: usize,
    pub(crate) subject: Subject,
    /// The system after all transformers and aliases.
    pub(crate) system: Option<SystemId>,
    pub(crate) ty_args: Vec<(TyParamId, Ty)>,
    pub(crate) network: Option<NetworkId>,
    pub(crate) clocks: Option<Clocks>,
}

impl CheckScope {
    pub(crate) fn owner(&self) -> Owner {
        self.system.map_or(Owner::Module, Owner::System)
    }

    /// The environment of code that reads the world.
    pub(crate) fn world(&self) -> Env {
        let mut env = Env::new(self.module, self.owner(), Context::World);
        env.network = self.network;
        env.ty_args.clone_from(&self.ty_args);
        env
    }

    pub(crate) fn constant(&self) -> Env {
        let mut env = Env::new(self.module, self.owner(), Context::Const);
        env.ty_args.clone_from(&self.ty_args);
        env
    }
}

impl<'a> Checker<'a> {
    /// Returns the checks that need values, and so have to wait until all else is checked.
    pub(crate) fn checks_and_tests(&mut self) -> Vec<Table<'a>> {
        let (mut titles, mut tables) = (IndexMap::new(), Vec::new());
        for (module, decl) in std::mem::take(&mut self.declared.checks) {
            // Checks of imported files are run with those files.
            if self.sources[module].root {
                if decl.origin != CheckOrigin::Implicit {
                    self.title(&mut titles, &decl.title);
                }
                // Of several files, only some may know the network.
                if let Some(network) = &decl.other_network
                    && self.find_network(module, &network.name.text).is_some()
                {
                    self.used_network(module, Owner::Module, network);
                }
                if !decl.binders.is_empty() || decl.clauses.iter().any(|clause| clause.condition.is_some()) {
                    tables.push(Table { module, decl, position: self.program.checks.len() });
                    continue;
                }
                let subject = self.subject(module, Owner::Module, &decl.subject);
                let check = self.check_decl(module, decl, subject, &Vec::from_iter(&decl.clauses));
                self.program.checks.push(check);
            }
        }
        titles.clear();
        for (module, decl) in std::mem::take(&mut self.declared.tests) {
            if self.sources[module].root {
                self.title(&mut titles, &decl.title);
                let test = self.test_decl(module, decl);
                self.program.tests.push(test);
            }
        }
        tables
    }

    pub(crate) fn title(&mut self, titles: &mut IndexMap<SmolStr, Span>, (title, span): &(SmolStr, Span)) {
        if let Some(first) = titles.get(title) {
            let warning =
                Diagnostic::warning(codes::V0609, *span, format!("the title {title:?} is used twice"));
            self.report(
                warning.also(*first, "first used here").note("reports identify checks by their titles"),
            );
        }
        titles.entry(title.clone()).or_insert(*span);
    }

    pub(crate) fn scope(
        &mut self,
        module: usize,
        subject: Subject,
        network: Option<NetworkId>,
    ) -> CheckScope {
        let bottom = self.bottom(&subject);
        let (system, tys) = bottom.map_or((None, Vec::new()), |(system, tys)| (Some(system), tys));
        let params = system.map(|id| self.program.systems[id].type_params.clone()).unwrap_or_default();
        CheckScope {
            module,
            subject,
            system,
            ty_args: params.into_iter().zip(tys).collect(),
            network,
            clocks: None,
        }
    }

    /// A check with those of its clauses that apply.
    pub(crate) fn check_decl(
        &mut self,
        module: usize,
        decl: &'a ast::CheckDecl,
        subject: Subject,
        clauses: &[&'a ast::Clause],
    ) -> Check {
        let network = self.under(module, decl, clauses);
        let mut scope = self.scope(module, subject, network);
        scope.clocks = clauses.iter().find_map(|clause| match &clause.kind {
            ClauseKind::Clocks(args) => Some(self.clocks(&scope, clause.span, args)),
            _ => None,
        });
        let mut check = Check {
            title: decl.title.0.clone(),
            row: None,
            span: decl.span,
            origin: decl.origin,
            subject: scope.subject.clone(),
            subject_text: self.text_with_values(decl.subject.span),
            network,
            bounds: Vec::new(),
            packets_max: None,
            depth_max: None,
            domains: Vec::new(),
            assumed_domains: Vec::new(),
            only: None,
            ordered: Vec::new(),
            from: None,
            clocks: scope.clocks.clone(),
            clients: None,
            constraints: Vec::new(),
            symmetric: Vec::new(),
            reduce: false,
            proves: Vec::new(),
            claims: Vec::new(),
        };
        let mut once: IndexMap<String, Span> = IndexMap::new();
        let mut of_specifications = Vec::new();
        for clause in clauses {
            self.said_once(&mut once, clause);
            match self.may_be_of_specification(&scope, clauses, clause) {
                true => of_specifications.push(*clause),
                false => self.clause(&scope, &mut check, clause),
            }
        }
        for clause in of_specifications {
            if !self.specification_domain(&scope, &mut check, clause) {
                self.clause(&scope, &mut check, clause);
            }
        }

        self.contradictions(&check);
        self.missing_domains(&scope, &mut check, decl, clauses);
        check
    }

    /// `under n`, of which there must be one.
    fn under(
        &mut self,
        module: usize,
        decl: &'a ast::CheckDecl,
        clauses: &[&ast::Clause],
    ) -> Option<NetworkId> {
        let first = clauses.iter().find_map(|clause| match &clause.kind {
            ClauseKind::Under(network) => Some(network),
            _ => None,
        });
        match first {
            Some(network) => self.used_network(module, Owner::Module, network),
            None => {
                if !decl.clauses.iter().any(|clause| matches!(clause.kind, ClauseKind::Error)) {
                    let report =
                        Diagnostic::error(codes::V0503, decl.title.1, "this check does not name a network")
                            .note("`sync`, `async`, `timed`, `flaky`, `busy` and `crash` are in the library");
                    self.report(self.with_under(report, decl));
                }
                None
            }
        }
    }

    /// Reports a second clause of a kind that may occur once.
    fn said_once(&mut self, once: &mut IndexMap<String, Span>, clause: &ast::Clause) {
        let key = match &clause.kind {
            ClauseKind::Under(_) => "under".to_string(),
            ClauseKind::Clients(_) => "clients".to_string(),
            ClauseKind::Reduce => "reduce".to_string(),
            ClauseKind::Clocks(_) => "clocks".to_string(),
            ClauseKind::DeadlockFree => "deadlock free".to_string(),
            ClauseKind::Only(_) => "only".to_string(),
            ClauseKind::Ordered(_) => "ordered".to_string(),
            ClauseKind::From { .. } => "from".to_string(),
            ClauseKind::Bound { what, only, per_node, .. } => {
                let only = only.as_ref().map(|only| format!(" {}", only.text)).unwrap_or_default();
                format!("bound {}{only}{}", what.text, if *per_node { " per node" } else { "" })
            }
            ClauseKind::Without(rules) => {
                return rules
                    .iter()
                    .for_each(|rule| self.given_once(once, format!("bound {}", rule.text), rule.span));
            }
            ClauseKind::Domain(input, field, _) => format!("domain {}.{}", input.text, field.text),
            ClauseKind::Constraint(_)
            | ClauseKind::Symmetric(_)
            | ClauseKind::Holds(_)
            | ClauseKind::Proves(_)
            | ClauseKind::Violates(_)
            | ClauseKind::Reaches(..)
            | ClauseKind::Refines { .. }
            | ClauseKind::Linearizable(_)
            | ClauseKind::Error => return,
        };
        self.given_once(once, key, clause.span);
    }

    fn given_once(&mut self, once: &mut IndexMap<String, Span>, key: String, span: Span) {
        if let Some(first) = once.get(&key) {
            let report = Diagnostic::error(codes::V0508, span, format!("`{key}` is given twice"));
            self.report(report.also(*first, "first given here"));
            return;
        }
        once.insert(key, span);
    }

    fn clause(&mut self, scope: &CheckScope, check: &mut Check, clause: &'a ast::Clause) {
        match &clause.kind {
            ClauseKind::Under(_) | ClauseKind::Clocks(_) | ClauseKind::Error => {}
            ClauseKind::Bound { what, only, limit, per_node } => {
                self.bound(scope, check, clause.span, (what, only.as_ref()), limit, *per_node)
            }
            ClauseKind::Without(rules) => rules.iter().for_each(|rule| self.without(scope, check, rule)),
            ClauseKind::Only(names) => check.only = scope.system.map(|system| self.only(system, names)),
            ClauseKind::Ordered(names) => {
                check.ordered =
                    scope.system.map(|system| self.messages_named(system, names)).unwrap_or_default();
            }
            ClauseKind::From { title: (title, span), is_quiet } => {
                check.from = Some(Beginning { title: title.clone(), span: *span, is_quiet: *is_quiet });
            }
            ClauseKind::Domain(input, field, values) => {
                check.domains.extend(self.domain_clause(scope, clause.span, input, field, values));
            }
            ClauseKind::Clients(n) => {
                check.clients = Some(self.const_code(scope.constant(), n, &Ty::Int, "the number of clients"));
            }
            // The system was not found, which is reported.
            ClauseKind::Constraint(_) | ClauseKind::Reaches(..) if scope.system.is_none() => {}
            ClauseKind::Constraint(e) => {
                check.constraints.push(self.const_code(scope.world(), e, &Ty::Bool, "a constraint"));
            }
            ClauseKind::Symmetric(names) => names.iter().for_each(|name| self.symmetric(scope, check, name)),
            ClauseKind::Reduce => check.reduce = true,
            ClauseKind::Holds(names) => {
                for name in names {
                    let kinds = self.property_refs(scope, name).into_iter().map(ClaimKind::Holds);
                    check.claims.extend(kinds.map(|kind| Claim { span: name.span, kind }));
                }
            }
            ClauseKind::Proves(names) => names.iter().for_each(|name| self.proves(scope, check, name)),
            ClauseKind::Violates(names) => {
                for name in names {
                    let kinds = self.property_refs(scope, name).into_iter().map(ClaimKind::Violates);
                    check.claims.extend(kinds.map(|kind| Claim { span: name.span, kind }));
                }
            }
            ClauseKind::Reaches(name, e) => self.reaches(scope, check, clause.span, name, e),
            ClauseKind::DeadlockFree => {
                check.claims.push(Claim { span: clause.span, kind: ClaimKind::DeadlockFree })
            }
            ClauseKind::Refines { subject, network, mapping, violates } => {
                let expect = if *violates { Expect::Violates } else { Expect::Holds };
                let kind = self.refines(scope, clause.span, (subject, network, expect), mapping.as_deref());
                check.claims.push(Claim { span: clause.span, kind });
            }
            ClauseKind::Linearizable(e) => {
                let subject = self.subject(scope.module, Owner::Module, e);
                check.claims.push(Claim { span: clause.span, kind: ClaimKind::Linearizable(subject) });
            }
        }
    }

    /// `proves p`: the check claims that `p` holds, and that there is a proof for any number of nodes.
    fn proves(&mut self, scope: &CheckScope, check: &mut Check, name: &ast::Name) {
        for property in self.property_refs(scope, name) {
            let declared =
                scope.system.into_iter().flat_map(|it| self.program.systems[it].members.safety_properties());
            let invariant = { declared }.find(|it| it.1 == property).map(|it| it.0.clone());
            match invariant {
                Some(name) => check.proves.push(name),
                None => {
                    let is_settled = matches!((scope.system, &property), (Some(system), PropertyRef::Property(at))
                        if self.program.systems[system].members.properties[*at as usize].is_settled());
                    let why = if is_settled { "says `settled`" } else { "is not an invariant or a monitor" };
                    let message = format!("`{}` {why}, so it cannot be proved", name.text);
                    let report = Diagnostic::error(codes::V0522, name.span, message);
                    self.report(report.note("to search for a violation, write `holds` instead of `proves`"));
                }
            }
            check.claims.push(Claim { span: name.span, kind: ClaimKind::Holds(property) });
        }
    }

    fn reaches(
        &mut self,
        scope: &CheckScope,
        check: &mut Check,
        span: Span,
        name: &ast::Name,
        e: &ast::Expr,
    ) {
        self.capital(name, "property", false);
        let env = scope.world();
        let id = env.network.map_or(BodyId::Other(env.context.class()), BodyId::CheckCode);
        let mut body = BodyChecker::new(self, env);
        let (expr, settled) =
            body.claimed_condition(SettledClaim::Reaches, e, format_args!("a `reaches` claim"));
        let code = body.finish(id, Vec::new(), expr);

        let taken = check
            .claims
            .iter()
            .any(|claim| matches!(&claim.kind, ClaimKind::Reaches(n, _) | ClaimKind::ReachesSettled(n, _) if *n == name.text));
        let property = scope.system.is_some_and(|id| {
            self.program.systems[id].members.properties.iter().any(|property| property.name == name.text)
        });
        if taken || property {
            let message = format!("the name `{}` is already taken", name.text);
            self.report(Diagnostic::error(codes::V0205, name.span, message));
        }
        let kind = if settled.is_empty() { ClaimKind::Reaches } else { ClaimKind::ReachesSettled };
        check.claims.push(Claim { span, kind: kind(name.text.clone(), code) });
    }

    fn symmetric(&mut self, scope: &CheckScope, check: &mut Check, name: &ast::Name) {
        let Some(system) = scope.system else { return };
        let kinds = self.owner(Owner::System(system)).map(|owner| owner.kinds.clone()).unwrap_or_default();
        self.offer_kinds(name, system);
        match kinds.get(&name.text) {
            Some(kind) => {
                self.refer(name.span, self.program.systems[system].members.kinds[*kind].span);
                check.symmetric.push((*kind, name.span));
            }
            None => {
                let message = format!(
                    "the system `{}` has no kind of node `{}`",
                    self.program.systems[system].name, name.text
                );
                let report = Diagnostic::error(codes::V0518, name.span, message);
                self.report(did_you_mean(report, name.span, &name.text, kinds.keys().map(SmolStr::as_str)));
            }
        }
    }

    // ---- properties ----

    /// The properties that a claim names; reports if there are none. In a transformed system both the transformer and
    /// the subject may have declared one of that name.
    pub(super) fn property_refs(&mut self, scope: &CheckScope, name: &ast::Name) -> Vec<PropertyRef> {
        self.offer_properties(name, scope.system);
        match name.text.as_str() {
            verdi_core::PropertyKind::NO_FAULT => return vec![PropertyRef::NoFault],
            verdi_core::PropertyKind::DEADLOCK_FREE => return vec![PropertyRef::DeadlockFree],
            "linearizable" => return vec![PropertyRef::Linearizable],
            _ => {}
        }
        let Some(system) = scope.system else { return Vec::new() };
        let members = &self.program.systems[system].members;
        let declared = |known: &str| declared_name(known) == name.text;
        let properties =
            self.index.all(List::Properties(Owner::System(system)), &members.properties, &name.text);
        let monitors = (0..).zip(&members.monitors).filter(|(_, monitor)| declared(&monitor.name));
        let found: Vec<PropertyRef> = properties
            .into_iter()
            .map(|at| PropertyRef::Property(at as u32))
            .chain(monitors.map(|(at, _)| PropertyRef::Monitor(at)))
            .collect();
        if !found.is_empty() {
            let declarations: Vec<Span> =
                found.iter().filter_map(|found| members.property_span(found)).collect();
            declarations.into_iter().for_each(|declaration| self.refer(name.span, declaration));
            return found;
        }
        let mut known: Vec<SmolStr> =
            members.properties.iter().map(|property| property.name.clone()).collect();
        known.extend(members.monitors.iter().map(|monitor| monitor.name.clone()));
        let message =
            format!("the system `{}` has no property `{}`", self.program.systems[system].name, name.text);
        let report = Diagnostic::error(codes::V0501, name.span, message);
        let mut report = did_you_mean(report, name.span, &name.text, known.iter().map(SmolStr::as_str));
        report = match known.is_empty() {
            true => report.note("it declares none; write `invariant name: …` in it"),
            false => report.note(format!("it has {}", listed(known.iter().map(SmolStr::as_str)))),
        };
        self.report(report);
        Vec::new()
    }

    /// Reports a property that is expected both to hold and to be violated, or that is named twice.
    fn contradictions(&mut self, check: &Check) {
        let mut said: FxHashMap<&PropertyRef, (bool, Span)> = FxHashMap::default();
        let mut found = Vec::new();
        for claim in &check.claims {
            let (property, holds) = match &claim.kind {
                ClaimKind::Holds(property) => (property, true),
                ClaimKind::Violates(property) => (property, false),
                ClaimKind::Reaches(..)
                | ClaimKind::ReachesSettled(..)
                | ClaimKind::DeadlockFree
                | ClaimKind::Refines(..)
                | ClaimKind::Linearizable(_) => continue,
            };
            match said.entry(property) {
                Entry::Occupied(known) => found.push((claim.span, known.get().1, known.get().0 != holds)),
                Entry::Vacant(new) => _ = new.insert((holds, claim.span)),
            }
        }
        // One name may refer to several properties.
        found.dedup();
        for (span, first, opposite) in found {
            let message = if opposite {
                "a property cannot both hold and be violated"
            } else {
                "this property is named twice"
            };
            self.report(Diagnostic::error(codes::V0507, span, message).also(first, "first named here"));
        }
    }

    /// Reports the checks that begin with a test that does not exist, or that claim a refinement as well.
    pub(crate) fn beginnings(&mut self) {
        let mut found = Vec::new();
        for check in &self.program.checks {
            let Some(from) = &check.from else { continue };
            let error = |message: String| Diagnostic::error(codes::V0525, from.span, message);
            if self.program.test_of(from).is_none() {
                let tests = self.program.tests.iter().filter(|test| test.span.file == from.span.file);
                let titles: Vec<String> = tests.map(|test| format!("{:?}", test.title)).collect();
                let (wanted, titles) = (format!("{:?}", from.title), titles.iter().map(String::as_str));
                found.push(did_you_mean(
                    error(format!("this file has no test {wanted}")),
                    from.span,
                    &wanted,
                    titles,
                ));
            } else if check.claims.iter().any(|claim| matches!(claim.kind, ClaimKind::Refines(..))) {
                found.push(error("a refinement check must begin in the initial world".to_owned()));
            }
        }
        // The rows of a table have the same clause.
        found.dedup_by_key(|error| error.primary.span);
        found.into_iter().for_each(|error| self.report(error));
    }

    /// Reports properties that read a variable which the network of the check does not have.
    pub(crate) fn net_vars_of_claims(&mut self) {
        let reads = self.net_vars_of_properties();
        let mut found = Vec::new();
        // The properties of an implicit check may never be evaluated. Lowering reports those that are.
        for check in self.program.checks.iter().filter(|check| check.origin != CheckOrigin::Implicit) {
            let (Some((system, _)), Some(network)) =
                (crate::elaborate::resolve(&self.program, &check.subject), check.network)
            else {
                continue;
            };
            // The first claim about each property.
            let claims = check.claims.iter().rev().filter_map(|claim| match &claim.kind {
                ClaimKind::Holds(property) | ClaimKind::Violates(property) => Some((property, claim.span)),
                _ => None,
            });
            let claims: FxHashMap<&PropertyRef, Span> = claims.collect();
            // A check that names no property checks all of them.
            let all = claims.is_empty().then_some(check.span);
            for (at, read) in reads.get(&Owner::System(system)).into_iter().flatten() {
                let span = claims.get(&PropertyRef::Property(*at)).copied().or(all);
                found.extend(span.map(|span| (span, network, read.clone())));
            }
        }
        for (span, network, read) in found {
            self.net_var_is_there(span, network, &read, "this property");
        }
    }
}
