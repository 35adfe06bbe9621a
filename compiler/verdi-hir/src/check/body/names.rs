//! Names of values: variables, fields, parameters, kinds of nodes, and built-in names.

use super::build::{error, make};
use super::cond::is_capital;
use super::foreign_words;
use super::summaries::NetVarRead;
use super::taint::Taint;
use super::{BodyChecker, Context};
use crate::check::resolve::index::List;
use crate::check::resolve::owner::Owner;
use crate::check::resolve::scope::CtorOrKind;
use crate::check::resolve::signatures::index_of;
use crate::check::resolve::suggest::did_you_mean;
use crate::hir::{
    Durability, Expr, ExprKind, FieldId, FnId, KindId, LocalId, NetworkId, ProcId, Ty, declared_name,
};
use cranelift_entity::EntityRef;
use smol_str::SmolStr;
use verdi_core::Op;
use verdi_diagnostics::{Diagnostic, Span, codes};
use verdi_syntax::ast;

/// Names with a built-in meaning in some contexts.
const BUILTIN_VALUES: &[&str] = &["self", "packets", "trace", "nodes", "inner", "now"];

impl BodyChecker<'_, '_> {
    #[inline(never)]
    pub(crate) fn name(&mut self, name: &ast::Name, hint: Option<&Ty>) -> Expr {
        self.offer_values(name, hint);
        self.note_read_after_until(name);
        if is_capital(&name.text) {
            return self.capitalised_name(name, hint);
        }
        let value = self.lower_case_name(name, hint);
        if value.ty.is_function() { self.misplaced_function(name.span, hint) } else { value }
    }

    /// Whether a name is that of a value that the program declares.
    pub(crate) fn names_value(&mut self, name: &ast::Name) -> bool {
        if is_capital(&name.text) {
            return self.missing_ctor_or_kind(name, None).is_none();
        }
        self.find_local(&name.text).is_some()
            || self.ghost_state(name).is_some()
            || self.checker.row_value(name).is_some()
            || [Self::own_field, Self::value_param, Self::constant, Self::net_var]
                .iter()
                .any(|find| find(self, name).is_some())
    }

    fn capitalised_name(&mut self, name: &ast::Name, hint: Option<&Ty>) -> Expr {
        if name.text == "Node" && self.checker.members(self.env.owner).is_some() {
            return make(name.span, Ty::List(Box::new(Ty::Node)), ExprKind::Nodes(None));
        }
        if let Some(report) = self.missing_ctor_or_kind(name, hint) {
            let report = self.known_elsewhere(report, name, hint);
            self.report(report);
            return error(name.span);
        }
        match self.ctor_or_kind(name, hint) {
            None => error(name.span),
            Some(CtorOrKind::Ctor(ctor)) => self.construct(name.span, name.span, ctor, None, hint),
            Some(CtorOrKind::Kind(kind)) => self.kind_value(name.span, kind),
        }
    }

    /// The name of a kind as a value: the list of its nodes, or its node if it is declared without a count.
    pub(crate) fn kind_value(&mut self, span: Span, kind: KindId) -> Expr {
        let ty = self.checker.kind_ty(self.env.owner, kind);
        if self.checker.is_single(self.env.owner, kind) {
            return make(span, ty, ExprKind::SingleNode(kind));
        }
        make(span, Ty::List(Box::new(ty)), ExprKind::Nodes(Some(kind)))
    }

    /// Adds the counterpart of a value of another language to an error.
    fn known_elsewhere(&self, report: Diagnostic, name: &ast::Name, hint: Option<&Ty>) -> Diagnostic {
        if let Some(value) = foreign_words::value(&name.text) {
            return report.fix(format!("write `{value}`"), name.span, value);
        }
        if !foreign_words::is_absent(&name.text) {
            return match foreign_words::value_note(&name.text) {
                Some(note) => Diagnostic { fix: None, ..report.note(note) },
                None => report,
            };
        }
        let optional = hint.is_some_and(|hint| self.form(&self.infer.shallow(hint)) == "Option");
        let report = Diagnostic { fix: None, ..report };
        if optional {
            report.fix("write `None`", name.span, "None")
        } else {
            report.note(foreign_words::ABSENT_NOTE)
        }
    }

    pub(crate) fn read_local(&mut self, span: Span, id: LocalId) -> Expr {
        let info = &mut self.info[id];
        info.used = true;
        info.is_read_by_proof |= self.ghost.is_current;
        info.reads.extend(self.locals[id].mutable.then_some(span));
        self.checker.refer(span, self.locals[id].span);
        self.taint = self.taint.or(self.info[id].ghost);
        make(span, self.locals[id].ty.clone(), ExprKind::Local(id))
    }

    fn lower_case_name(&mut self, name: &ast::Name, hint: Option<&Ty>) -> Expr {
        let span = name.span;
        if let Some(id) = self.find_local(&name.text) {
            return self.read_local(span, id);
        }
        if name.text == "self" {
            return self.self_node(span);
        }
        if let Some((name, ty)) = self.ghost_state(name) {
            return make(span, ty, ExprKind::NetVar(name));
        }
        let declared =
            self.checker.row_value(name).or_else(|| self.own_field(name)).or_else(|| self.value_param(name));
        // In a network, its variables and the built-in names hide constants. Elsewhere, it is the other way round.
        let declared = declared.or_else(|| (!self.in_network()).then(|| self.constant(name))?);
        if let Some(expr) = declared.or_else(|| self.net_var(name)) {
            return expr;
        }
        match name.text.as_str() {
            "packets" => self.packets(span),
            "trace" => self.trace(span),
            "nodes" if self.in_network() => make(span, Ty::List(Box::new(Ty::Node)), ExprKind::Nodes(None)),
            "inner" => self.inner_state(span),
            "settled" if self.means_settled(name) => self.settled(span),
            _ => {
                self.constant(name).or_else(|| self.now(name)).unwrap_or_else(|| self.not_a_value(name, hint))
            }
        }
    }

    /// Whether `settled` is the built-in word. Where that is not allowed, the name of a field is more likely
    /// meant.
    fn means_settled(&self, name: &ast::Name) -> bool {
        let is_claim = matches!(self.env.context, Context::World | Context::Fn | Context::Monitor);
        self.find_fn(&name.text).is_none()
            && (self.settled_words.is_some() || is_claim && self.foreign_field(&name.text).is_none())
    }

    /// Whether this is a rule, or the initial value of a network's variable.
    fn in_network(&self) -> bool {
        self.env.context == Context::Rule
            || (self.env.context == Context::Const && matches!(self.env.owner, Owner::Network(_)))
    }

    fn self_node(&mut self, span: Span) -> Expr {
        if let (Some(kind), false) = (self.env.kind, matches!(self.env.context, Context::Fn | Context::World))
        {
            return make(span, self.checker.kind_ty(self.env.owner, kind), ExprKind::SelfNode);
        }
        let report = Diagnostic::error(codes::V0414, span, "there is no `self` here");
        self.report(match self.env.context {
            Context::Fn => report.note("a function only sees its parameters: pass the node to it"),
            _ => report.note("`self` is the node that runs a handler or a proc"),
        });
        error(span)
    }

    pub(crate) fn is_at_node(&self) -> bool {
        matches!(self.env.context, Context::Handler | Context::Proc(_))
    }

    fn own_field(&mut self, name: &ast::Name) -> Option<Expr> {
        if self.env.context == Context::Monitor {
            let at = self.env.monitor.iter().position(|(field, ..)| *field == name.text)?;
            let (_, declaration, ty) = self.env.monitor[at].clone();
            self.checker.refer(name.span, declaration);
            return Some(make(name.span, ty, ExprKind::Field(FieldId::new(at))));
        }
        let kind = self.env.kind.filter(|_| self.is_at_node())?;
        let (id, ty, durability) = self.checker.field_named(self.env.owner, kind, &name.text)?;
        self.checker.used.fields.insert((self.env.owner, kind, index_of(id)));
        self.checker.refer_to_field(name.span, self.env.owner, kind, id);
        if durability == Durability::Ghost {
            self.taint = self.taint.or(Taint::read_at(name.span));
        }
        Some(make(name.span, ty, ExprKind::Field(id)))
    }

    pub(crate) fn value_param(&mut self, name: &ast::Name) -> Option<Expr> {
        let params = self.checker.value_params(self.env.owner);
        let at = params.iter().take(self.env.params_seen).position(|param| param.name == name.text)?;
        let (ty, declaration) = (self.env.here(params[at].ty.clone()), params[at].span);
        self.checker.refer(name.span, declaration);
        self.checker.used.params.insert((self.env.owner, at as u32));
        Some(make(name.span, ty, ExprKind::Param(at as u32)))
    }

    fn net_var(&mut self, name: &ast::Name) -> Option<Expr> {
        let sees = matches!(
            self.env.context,
            Context::World | Context::Rule | Context::Monitor | Context::Requirement
        ) || self.env.context == Context::Fn
            && matches!(self.env.owner, Owner::System(_) | Owner::Transformer(_));
        if !sees {
            return None;
        }
        let var_of =
            |id: NetworkId| self.checker.net_var_named(id, &name.text).map(|var| (var.ty.clone(), var.span));
        let (ty, declaration) = match self.env.network {
            Some(id) => var_of(id)?,
            None => {
                let mut networks =
                    self.checker.visible(self.env.module).flat_map(|module| module.networks.values());
                networks.find_map(|id| var_of(*id))?
            }
        };
        self.checker.refer(name.span, declaration);
        if self.env.context == Context::Requirement {
            self.read_by_requirement(name.span, "a variable of the network");
            return Some(error(name.span));
        }
        if self.env.context == Context::Fn {
            self.effects.world.get_or_insert(name.span);
        }
        self.effects.net_vars.push(NetVarRead { name: name.text.clone(), ty: ty.clone(), span: name.span });
        Some(make(name.span, ty, ExprKind::NetVar(name.text.clone())))
    }

    /// Whether the world may be read here; reports if not.
    pub(crate) fn reads_world(&mut self, span: Span, what: &str) -> bool {
        match self.env.context {
            Context::World | Context::Monitor | Context::RefinementMapping => true,
            Context::Rule => true,
            Context::Fn if self.checker.members(self.env.owner).is_some() => {
                self.effects.world.get_or_insert(span);
                true
            }
            Context::Handler | Context::Proc(_) => {
                self.report(Diagnostic::error(codes::V0410, span, format!("a node cannot see {what}")).note(
                    "only properties can see the whole world; a node knows only its own state and the messages that \
                     it receives",
                ));
                false
            }
            Context::Requirement => {
                self.read_by_requirement(span, what);
                false
            }
            Context::Fn | Context::Const => {
                self.error(codes::V0410, span, format!("{what} can only be read in a property or a rule"));
                false
            }
        }
    }

    fn packets(&mut self, span: Span) -> Expr {
        if !self.reads_world(span, "the packets in flight") {
            return error(span);
        }
        make(span, Ty::List(Box::new(Ty::Packet)), ExprKind::Packets)
    }

    fn trace(&mut self, span: Span) -> Expr {
        if self.env.context == Context::Rule {
            self.error(codes::V0410, span, "a network cannot see the history of inputs and outputs");
            return error(span);
        }
        if !self.ghost.is_current && !self.reads_world(span, "the history of inputs and outputs") {
            return error(span);
        }
        make(span, Ty::List(Box::new(Ty::Event)), ExprKind::Trace)
    }

    fn inner_state(&mut self, span: Span) -> Expr {
        if self.in_transformer() && self.is_at_node() {
            return make(span, Ty::Subject(crate::hir::SubjectTy::State), ExprKind::InnerState(None));
        }
        self.report(
            Diagnostic::error(codes::V0413, span, "there is no `inner` here")
                .note("`inner` is the wrapped node, in the handlers of a transformer's `node for S.Node`"),
        );
        error(span)
    }

    /// Reports a name that is not a value here, with the likely reason.
    fn not_a_value(&mut self, name: &ast::Name, hint: Option<&Ty>) -> Expr {
        let key = name.text.as_str();
        if self.find_fn(key).is_some() || self.find_proc(key).is_some() {
            self.report(
                Diagnostic::error(codes::V0213, name.span, format!("`{key}` is a function, not a value"))
                    .fix("call it", name.span.after(), "()"),
            );
            return error(name.span);
        }
        if self.is_at_node()
            && let Some((kind, field)) = self.foreign_field(key)
        {
            self.report(
                Diagnostic::error(
                    codes::V0404,
                    name.span,
                    format!("`{key}` is a field of `{kind}`, not of this node"),
                )
                .also(field, "declared here")
                .note("a node only sees its own state, and learns about other nodes from messages"),
            );
            return error(name.span);
        }
        if self.env.context == Context::World
            && let Some((kind, _)) = self.foreign_field(key)
        {
            let mut kinds = self.checker.members(self.env.owner).into_iter().flat_map(|it| it.kinds.iter());
            let is_single =
                kinds.any(|(id, it)| it.name == kind && self.checker.is_single(self.env.owner, id));
            let report = |message: String| Diagnostic::error(codes::V0201, name.span, message);
            self.report(if is_single {
                let fixed = format!("{kind}.{key}");
                report(format!("`{key}` is a field of `{kind}`: name the node")).fix(
                    format!("write `{fixed}`"),
                    name.span,
                    fixed,
                )
            } else {
                report(format!("`{key}` is a field of every `{kind}`: name the node"))
                    .note(format!("such as `forall n in {kind}: … n.{key} …`"))
            });
            return error(name.span);
        }
        if self.env.context == Context::Requirement && self.foreign_field(key).is_some() {
            self.read_by_requirement(name.span, "the state of a node");
            return error(name.span);
        }
        if self.env.context == Context::Fn
            && let Some((kind, field)) = self.foreign_field(key)
        {
            let message = format!("a function cannot see the field `{key}` of `{kind}`");
            self.report(
                Diagnostic::error(codes::V0404, name.span, message)
                    .also(field, "declared here")
                    .note(format!("a function only sees its parameters: add one, and pass `{key}` to it"))
                    .note("a `proc` sees the state, but a guard or `await until` cannot call one"),
            );
            return error(name.span);
        }
        if self.env.context == Context::Const
            && self.env.kind.is_some_and(|kind| self.checker.field_named(self.env.owner, kind, key).is_some())
        {
            self.report(
                Diagnostic::error(
                    codes::V0201,
                    name.span,
                    format!("an initial value cannot read the field `{key}`"),
                )
                .note("it may use `self` and the system's parameters"),
            );
            return error(name.span);
        }
        if self.holes {
            return error(name.span);
        }

        let mut report = Diagnostic::error(codes::V0201, name.span, format!("there is no `{key}` here"));
        if self.checker.suggests_names() {
            let known = self.lower_case_names();
            let capital = self.ctor_and_kind_names(None);
            report = did_you_mean(report, name.span, key, known.iter().chain(&capital).map(SmolStr::as_str));
        }
        let report = self.known_elsewhere(report, name, hint);
        self.report(report);
        error(name.span)
    }

    /// A kind of this system with a field of this name, and the field.
    pub(crate) fn foreign_field(&self, name: &str) -> Option<(SmolStr, Span)> {
        let members = self.checker.members(self.env.owner)?;
        members.kinds.iter().find_map(|(id, kind)| {
            let list = List::Fields(self.env.owner, id);
            let fields = kind.fields.values().as_slice();
            let namesakes = self.checker.index.all(list, fields, declared_name(name));
            let field = namesakes.into_iter().map(|at| &fields[at]).find(|field| field.name == name)?;
            Some((kind.name.clone(), field.span))
        })
    }

    /// All lower-case names of values that are in scope.
    fn lower_case_names(&self) -> Vec<SmolStr> {
        let mut names: Vec<SmolStr> =
            self.scopes.iter().rev().flatten().map(|(name, _)| name.clone()).collect();
        if let Some(kind) = self.env.kind.filter(|_| self.is_at_node())
            && let Some(members) = self.checker.members(self.env.owner)
        {
            names.extend(members.kinds[kind].fields.values().map(|field| field.name.clone()));
        }
        names.extend(self.env.monitor.iter().map(|(name, ..)| name.clone()));
        names.extend(self.checker.value_params(self.env.owner).iter().map(|param| param.name.clone()));
        if let Some(id) = self.env.network {
            names.extend(self.checker.program.networks[id].vars.iter().map(|var| var.name.clone()));
        }
        names.extend(self.checker.row.names());
        names.extend(self.constants_in_scope().map(|def| def.name.clone()));
        names.extend(BUILTIN_VALUES.iter().map(|name| SmolStr::new_static(name)));
        names
    }

    // ---- functions ----

    /// The function of a name: of the node, the system, the file or the library, in this order.
    pub(crate) fn find_fn(&self, name: &str) -> Option<FnId> {
        let own = self.checker.owner(self.env.owner);
        let of_node = own.and_then(|owner| {
            let kind = self.env.kind?;
            owner.node_fns.get(&(kind, SmolStr::new(name))).copied()
        });
        of_node.or_else(|| own.and_then(|owner| owner.fns.get(name).copied())).or_else(|| {
            self.checker.visible(self.env.module).find_map(|module| module.fns.get(name).copied())
        })
    }

    /// A proc of the current kind of node.
    pub(crate) fn find_proc(&self, name: &str) -> Option<ProcId> {
        self.checker.proc_named(self.env.owner, self.env.kind?, name)
    }

    /// All names of functions and procs that are in scope.
    pub(crate) fn callable_names(&self) -> Vec<SmolStr> {
        let mut names = Vec::new();
        if let Some(owner) = self.checker.owner(self.env.owner) {
            let of_node = owner.node_fns.keys().filter(|(kind, _)| Some(*kind) == self.env.kind);
            names.extend(of_node.map(|(_, name)| name.clone()));
            names.extend(owner.fns.keys().cloned());
        }
        if let (Some(kind), Some(members)) = (self.env.kind, self.checker.members(self.env.owner)) {
            names.extend(members.kinds[kind].procs.values().map(|proc| proc.name.clone()));
        }
        names.extend(self.checker.visible(self.env.module).flat_map(|module| module.fns.keys().cloned()));
        names.extend(Op::ALL.iter().filter_map(|op| match op.info().surface {
            verdi_core::Surface::Function(name) => Some(SmolStr::new_static(name)),
            _ => None,
        }));
        if self.env.context == Context::Rule {
            names.extend(["inputs".into(), "timers".into(), "packet".into()]);
        }
        names
    }
}
