//! Field access: records, packets, the state of nodes in properties, `n.index`.

use super::build::{error, make};
use super::cond::is_capital;
use super::foreign::Correction;
use super::foreign_words::{self, Operands};
use super::infer::subst;
use super::taint::Taint;
use super::{BodyChecker, Context};
use crate::check::resolve::index::List;
use crate::check::resolve::owner::Owner;
use crate::check::resolve::signatures::index_of;
use crate::check::resolve::suggest::{did_you_mean, listed};
use crate::hir::{CtorRef, Durability, Expr, ExprKind, MachineOp, SubjectTy, Ty, TypeId};
use smol_str::SmolStr;
use verdi_core::{Op, Surface};
use verdi_diagnostics::{Diagnostic, Span, codes};
use verdi_syntax::ast;

impl BodyChecker<'_, '_> {
    #[inline(never)]
    pub(crate) fn field(&mut self, span: Span, a: &ast::Expr, name: &ast::Name, hint: Option<&Ty>) -> Expr {
        if let ast::ExprKind::Name(qualifier) = &a.kind {
            if self.offer_constructors_of(name, qualifier) {
                return error(span);
            }
            if let Some(expr) = self.subject_member(span, qualifier, name, None) {
                return expr;
            }
            if let Some(nodes) = self.specification_nodes(span, qualifier, name) {
                return nodes;
            }
            if is_capital(&qualifier.text) && is_capital(&name.text) {
                return match self.qualified(qualifier, name) {
                    Some(ctor) => self.construct(span, span, ctor, None, hint),
                    None => error(span),
                };
            }
            if let Some(expr) = self.monitor_field(span, qualifier, name) {
                return expr;
            }
            if self.is_self(qualifier) && self.env.kind.is_some() && name.text != "index" {
                return self.field_of_self(span, qualifier, name);
            }
        }
        let receiver = self.expr(a, None);
        self.field_of(span, receiver, name)
    }

    /// `self.held`, which is an error: a node's own fields are written without `self`.
    fn field_of_self(&mut self, span: Span, qualifier: &ast::Name, name: &ast::Name) -> Expr {
        let own = self.env.kind.and_then(|kind| self.checker.field_named(self.env.owner, kind, &name.text));
        if let Some((_, ty, _)) =
            own.filter(|_| matches!(self.env.context, Context::Handler | Context::Proc(_)))
        {
            self.corrections.push(Correction {
                span,
                text: name.text.to_string(),
                report: self.checker.diagnostics.len(),
            });
            self.report(
                Diagnostic::error(
                    codes::V0404,
                    span,
                    format!("a node refers to its own fields without `{}.`", qualifier.text),
                )
                .fix(format!("write `{}`", name.text), span, name.text.as_str()),
            );
            return make(span, ty, ExprKind::Error);
        }
        let receiver = self.name(qualifier, None);
        self.field_of(span, receiver, name)
    }

    /// Whether a name is `self`, or its name in another language.
    pub(crate) fn is_self(&self, name: &ast::Name) -> bool {
        name.text == "self"
            || (foreign_words::value(&name.text) == Some("self") && !self.is_declared(&name.text))
    }

    /// Whether the program may have declared a value of this name. Only in handlers and procs is it certain that it
    /// has not.
    pub(super) fn is_declared(&self, name: &str) -> bool {
        !matches!(self.env.context, Context::Handler | Context::Proc(_))
            || self.find_local(name).is_some()
            || self
                .env
                .kind
                .is_some_and(|kind| self.checker.field_named(self.env.owner, kind, name).is_some())
            || self.checker.value_params(self.env.owner).iter().any(|param| param.name == name)
    }

    pub(crate) fn field_of(&mut self, span: Span, receiver: Expr, name: &ast::Name) -> Expr {
        self.offer_members(name, &receiver.ty);
        match self.infer.shallow(&receiver.ty) {
            Ty::Error => error(span),
            Ty::Infer(_) => {
                self.error(
                    codes::V0302,
                    receiver.span,
                    format!("the type of this must be known to read `{}`", name.text),
                );
                error(span)
            }
            ty if self.reads_specification(&ty, name) => error(span),
            ty @ (Ty::Node | Ty::Kind(..) | Ty::Wrapper(..)) => self.node_member(span, receiver, &ty, name),
            Ty::Packet => self.packet_field(span, receiver, name),
            Ty::Effects => self.effects_field(span, receiver, name),
            Ty::Data(id, args) => self.record_field(span, receiver, id, &args, name),
            other => {
                self.no_field(&other, name, &[]);
                error(span)
            }
        }
    }

    fn node_member(&mut self, span: Span, node: Expr, ty: &Ty, name: &ast::Name) -> Expr {
        if matches!(Op::NodeIndex.info().surface, Surface::Property(own) if own == name.text) {
            return make(span, Ty::Int, ExprKind::Op(Op::NodeIndex, vec![node]));
        }
        if name.text == "inner" && self.in_transformer() {
            if !self.reads_world(span, "the state of other nodes") {
                return error(span);
            }
            return make(span, Ty::Subject(SubjectTy::State), ExprKind::InnerState(Some(Box::new(node))));
        }
        let is_field = |checker: &Self| match checker.checker.kind_of(checker.env.owner, ty) {
            Some((owner, kind)) => checker.checker.field_named(owner, kind, "now").is_some(),
            None => checker.foreign_field("now").is_some(),
        };
        if name.text == "now" && !is_field(self) {
            return self.clock_of(span, node);
        }
        let Some((owner, kind)) = self.checker.kind_of(self.env.owner, ty) else {
            return self.field_of_any_node(span, name);
        };
        let Some((field, field_ty, durability)) = self.checker.field_named(owner, kind, &name.text) else {
            if let Some(timer) = self.timer_as_field(kind, name) {
                return make(span, Ty::Bool, ExprKind::NodeField(Box::new(node), kind, timer));
            }
            let known: Vec<SmolStr> = self
                .checker
                .members(owner)
                .map(|m| {
                    m.kinds[kind].fields.values().map(|f| f.name.clone()).chain(["index".into()]).collect()
                })
                .unwrap_or_default();
            self.no_field(ty, name, &known);
            return error(span);
        };
        let field_ty = self.env.here(field_ty);
        self.checker.used.fields.insert((owner, kind, index_of(field)));
        self.checker.refer_to_field(name.span, owner, kind, field);
        match self.env.context {
            Context::Const if self.env.initializes_monitor => {
                self.report_state_in_monitor_init(span, name, &field_ty);
                return error(span);
            }
            Context::Handler | Context::Proc(_) | Context::Const => {
                self.report(
                    Diagnostic::error(
                        codes::V0404,
                        span,
                        format!("a node cannot read the state of another: `{}`", name.text),
                    )
                    .note("nodes share no state: the other node can send it in a message"),
                );
                return error(span);
            }
            Context::Requirement => {
                self.read_by_requirement(span, "the state of a node");
                return error(span);
            }
            Context::Rule => {
                self.error(codes::V0415, span, "a network cannot read the state of nodes");
                return error(span);
            }
            Context::Fn | Context::World | Context::Monitor | Context::RefinementMapping => {}
        }
        self.reads_world(span, "the state of other nodes");
        if durability == Durability::Ghost && self.env.context == Context::Fn {
            self.taint = self.taint.or(Taint::read_at(span));
        }
        if owner != self.env.owner {
            self.error(codes::V0207, span, "this node belongs to another system");
            return error(span);
        }
        make(span, field_ty, ExprKind::NodeField(Box::new(node), kind, field))
    }

    fn field_of_any_node(&mut self, span: Span, name: &ast::Name) -> Expr {
        let members = self.checker.members(self.env.owner);
        let kinds: Vec<SmolStr> = members
            .map(|m| {
                let has =
                    |kind: &&crate::hir::Kind| kind.fields.values().any(|field| field.name == name.text);
                m.kinds.values().filter(has).map(|kind| kind.name.clone()).collect()
            })
            .unwrap_or_default();
        if self.env.context == Context::Rule {
            self.error(codes::V0415, span, "a network cannot read the state of nodes");
            return error(span);
        }
        let mut report =
            Diagnostic::error(codes::V0207, name.span, format!("not every node has a field `{}`", name.text))
                .label("this is a `Node`, of any kind");
        report = match kinds.first() {
            Some(kind) => report.note(format!(
                "`{}` has it: let the variable range over that kind, such as `n in {kind}`",
                listed(kinds.iter().map(SmolStr::as_str)).trim_matches('`')
            )),
            None => report.note("no kind of node has it"),
        };
        self.report(report);
        error(span)
    }

    fn packet_field(&mut self, span: Span, packet: Expr, name: &ast::Name) -> Expr {
        let fields = self.instance(CtorRef::Packet).fields;
        match fields.iter().position(|(field, _)| *field == name.text) {
            Some(at) => {
                make(span, fields[at].1.clone(), ExprKind::Get(Box::new(packet), CtorRef::Packet, at as u32))
            }
            None => {
                let known: Vec<SmolStr> = fields.into_iter().map(|(field, _)| field).collect();
                self.no_field(&Ty::Packet, name, &known);
                error(span)
            }
        }
    }

    fn effects_field(&mut self, span: Span, effects: Expr, name: &ast::Name) -> Expr {
        let (at, ty) = match name.text.as_str() {
            "sends" => (0, Ty::Tuple(vec![Ty::Subject(SubjectTy::Message), Ty::Node])),
            "outputs" => (1, Ty::Subject(SubjectTy::Output)),
            _ => {
                self.no_field(&Ty::Effects, name, &["sends".into(), "outputs".into()]);
                return error(span);
            }
        };
        make(span, Ty::List(Box::new(ty)), ExprKind::EffectsField(Box::new(effects), at))
    }

    fn record_field(&mut self, span: Span, record: Expr, id: TypeId, args: &[Ty], name: &ast::Name) -> Expr {
        match self.record_field_at(id, args, name) {
            Some((at, ty)) => make(span, ty, ExprKind::Get(Box::new(record), CtorRef::Data(id, 0), at)),
            None => error(span),
        }
    }

    /// The position and type of a field of a record; reports if there is none.
    pub(crate) fn record_field_at(&mut self, id: TypeId, args: &[Ty], name: &ast::Name) -> Option<(u32, Ty)> {
        let def = &self.checker.program.types[id];
        if let [ctor] = def.ctors.as_slice() {
            if let Some(at) = self.checker.index.first(List::RecordFields(id), &ctor.fields, &name.text) {
                let map: Vec<_> = def.params.iter().copied().zip(args.iter().cloned()).collect();
                let (ty, of) = (self.env.here(subst(&ctor.fields[at].1, &map)), ctor.span);
                self.checker.refer_to_label(name.span, of, &name.text);
                return Some((at as u32, ty));
            }
            let known: Vec<SmolStr> = ctor
                .fields
                .iter()
                .map(|(field, _)| field.clone())
                .filter(|it| !verdi_core::is_hidden(it))
                .collect();
            self.no_field(&Ty::Data(id, args.to_vec()), name, &known);
            return None;
        }
        let shown = self.show(&Ty::Data(id, args.to_vec()));
        if Some(id) == self.checker.program.builtin.option {
            let message = format!("this `{shown}` may be `None`, which has no `{}`", name.text);
            let note = "unwrap it with `if let Some(x) = … { }`, or give a default with `.or(…)`";
            self.report(Diagnostic::error(codes::V0319, name.span, message).note(note));
            return None;
        }
        let has = self.checker.program.types[id]
            .ctors
            .iter()
            .find(|c| c.fields.iter().any(|(f, _)| *f == name.text));
        let has = has.map(|ctor| ctor.name.clone());
        let mut report = Diagnostic::error(
            codes::V0319,
            name.span,
            format!("`{shown}` has several constructors, and not all of them may have `{}`", name.text),
        );
        report = match has {
            Some(ctor) => report.note(format!(
                "destructure it: `if let {ctor}({}: x) = … {{ }}`, or `… is {ctor}(..)`",
                name.text
            )),
            None => report.note("destructure it with `match`, `if let` or `is`"),
        };
        self.report(report);
        None
    }

    pub(crate) fn no_field(&mut self, ty: &Ty, name: &ast::Name, known: &[SmolStr]) {
        let shown = self.show(ty);
        let mut report =
            Diagnostic::error(codes::V0207, name.span, format!("`{shown}` has no field `{}`", name.text));
        if self.checker.suggests_names() {
            report = did_you_mean(report, name.span, &name.text, known.iter().map(SmolStr::as_str));
        }
        let is_method =
            self.methods_of(ty).iter().any(|op| super::method::method_name(*op) == Some(name.text.as_str()));
        let operands = Operands { texts: vec![String::new()], form: self.form(ty), function: None };
        let meant =
            foreign_words::template(&name.text, &operands).and_then(|template| template.strip_prefix("$0."));
        if let Ty::List(element) = ty
            && matches!(**element, Ty::Kind(..))
            && !is_method
            && meant.is_none()
        {
            let kind = self.show(element);
            let field = &name.text;
            report = report.note(format!(
                "these are several nodes: write `{kind}[0].{field}`, `forall n in {kind}: … n.{field} …` or \
                 `sum(n.{field} for n in {kind})`"
            ));
        } else if is_method {
            report = report.fix("it is a method: call it", name.span.after(), "()");
        } else if let Some(meant) = meant {
            report = report.fix(format!("write `{meant}`"), name.span, meant);
        } else if report.fix.is_none() && !known.is_empty() {
            report = report.note(format!("it has {}", listed(known.iter().map(SmolStr::as_str))));
        }
        self.report(report);
    }

    /// `S.init`, `S.apply(state, input)` and the like of a machine; `None` if `S` is not the subject.
    pub(crate) fn subject_member(
        &mut self,
        span: Span,
        qualifier: &ast::Name,
        name: &ast::Name,
        args: Option<&[ast::Arg]>,
    ) -> Option<Expr> {
        let Owner::Transformer(id) = self.env.owner else { return None };
        let transformer = &self.checker.program.transformers[id];
        if transformer.subject != qualifier.text || self.find_local(&qualifier.text).is_some() {
            return None;
        }
        if !transformer.machine {
            let message =
                format!("`{}` is a system: only a `machine` has `init` and `apply`", qualifier.text);
            self.error(codes::V0207, span, message);
            return Some(error(span));
        }
        let state = Ty::Subject(SubjectTy::State);
        let (op, params, result) = match name.text.as_str() {
            "init" => (MachineOp::Init, vec![], state),
            "apply" => {
                let outputs = Ty::List(Box::new(Ty::Subject(SubjectTy::Output)));
                let result = Ty::Tuple(vec![state.clone(), outputs]);
                let mut params =
                    vec![("state".into(), state), ("input".into(), Ty::Subject(SubjectTy::Input))];
                if args.is_some_and(|args| args.len() > 2) {
                    params.push(("caller".into(), Ty::Caller));
                }
                (MachineOp::Apply, params, result)
            }
            "deferred" => {
                let addressed = Ty::Tuple(vec![Ty::Caller, Ty::Subject(SubjectTy::Output)]);
                let input = Ty::Subject(SubjectTy::Input);
                let params =
                    vec![("state".into(), state), ("input".into(), input), ("caller".into(), Ty::Caller)];
                (MachineOp::Deferred, params, Ty::List(Box::new(addressed)))
            }
            "defers" => (MachineOp::Defers, vec![], Ty::Bool),
            "timed" => (MachineOp::Timed, vec![], Ty::Bool),
            "now" if !self.is_at_node() => {
                self.error(
                    codes::V0414,
                    span,
                    format!("there is no `{}.now` outside handlers and procs", qualifier.text),
                );
                return Some(error(span));
            }
            "now" => (MachineOp::Now, vec![], Ty::Time),
            "advance" => {
                let addressed = Ty::Tuple(vec![Ty::Caller, Ty::Subject(SubjectTy::Output)]);
                let result = Ty::Tuple(vec![state.clone(), Ty::List(Box::new(addressed))]);
                (MachineOp::Advance, vec![("state".into(), state), ("time".into(), Ty::Time)], result)
            }
            "due" => {
                let option = self.checker.program.builtin.option;
                let result = option.map_or(Ty::Error, |id| Ty::Data(id, vec![Ty::Time]));
                (MachineOp::Due, vec![("state".into(), state)], result)
            }
            "reads" => (MachineOp::Reads, vec![("input".into(), Ty::Subject(SubjectTy::Input))], Ty::Bool),
            "explains" => return Some(self.explains(span, args.unwrap_or_default())),
            _ => {
                let message = format!("a machine has no `{}`", name.text);
                let report = Diagnostic::error(codes::V0207, name.span, message).note(
                    "it has `init`, `apply(state, input)`, `apply(state, input, caller)`, `reads(input)`, `defers`, `deferred(state, input, caller)`, `timed`, `now`, `advance(state, time)` and `due(state)`",
                );
                self.report(did_you_mean(
                    report,
                    name.span,
                    &name.text,
                    ["init", "apply", "reads", "defers", "deferred", "timed", "now", "advance", "due"],
                ));
                return Some(error(span));
            }
        };
        let what = format!("`{}.{}`", qualifier.text, name.text);
        Some(match self.call_args(&what, span, &params, args.unwrap_or_default()) {
            Some(values) => make(span, result, ExprKind::Machine(op, values)),
            None => error(span),
        })
    }
}
