//! The lifted world: the states and packets of the subject's nodes, read from a world of the new system. The subject's
//! properties are checked there.

use super::mapper::{Context, inner_field};
use super::{Elaboration, GeneratedFn, Origin};
use crate::build::{self, either, read, variable};
use crate::hir::{
    Binders, Code, CtorRef, Expr, ExprKind, FieldId, FnId, KindId, Lifting, Monitor, MonitorEvent,
    MonitorHandler, Property, PropertyKind, Stmt, StmtKind, Ty,
};
use cranelift_entity::PrimaryMap;
use smol_str::{SmolStr, format_smolstr};
use verdi_core::TransformedSystem;

impl Elaboration<'_> {
    /// The properties and monitors of the transformer, then those of the subject if the transformer has a lifting.
    pub(super) fn properties(&mut self) {
        let mut properties = self.transformer.members.properties.clone();
        properties.iter_mut().for_each(|property| self.property(Origin::Transformer, property));
        let mut monitors = self.transformer.members.monitors.clone();
        monitors.iter_mut().for_each(|monitor| self.monitor(Origin::Transformer, monitor));
        if self.transformer.lift.is_some() {
            let mut lifted = self.subject.members.properties.clone();
            let mut watched = self.subject.members.monitors.clone();
            let own = properties.iter().map(|p| &p.name).chain(monitors.iter().map(|m| &m.name));
            let theirs =
                lifted.iter_mut().map(|p| &mut p.name).chain(watched.iter_mut().map(|m| &mut m.name));
            disambiguate(own.cloned().collect(), theirs);
            lifted.iter_mut().for_each(|property| self.property(Origin::Subject, property));
            properties.extend(lifted);
            watched.iter_mut().for_each(|monitor| self.monitor(Origin::Subject, monitor));
            monitors.extend(watched);
        }
        let lifting = self.transformer.lift.is_some().then(|| Lifting {
            state: self.generated_fn(GeneratedFn::LiftedState),
            packets: self.generated_fn(GeneratedFn::LiftedPackets),
            timers: self.timers.clone(),
        });
        let system = &mut self.program.systems[self.system];
        system.subject_types = vec![self.types.message, self.types.state];
        (system.members.properties, system.members.monitors) = (properties, monitors);
        system.lifting = lifting;
    }

    fn property(&mut self, origin: Origin, property: &mut Property) {
        match &mut property.kind {
            PropertyKind::Invariant { code, .. } | PropertyKind::Settled { code, .. } => {
                self.world_code(origin, code)
            }
            PropertyKind::Eventually(_, binders, code) => {
                self.binders(origin, binders);
                self.world_code(origin, code);
            }
            PropertyKind::LeadsTo(binders, from, to) => {
                self.binders(origin, binders);
                self.world_code(origin, from);
                self.world_code(origin, to);
            }
        }
    }

    fn binders(&mut self, origin: Origin, binders: &mut Binders) {
        for (_, ty) in &mut binders.names {
            *ty = self.ty(origin, ty);
        }
        binders.codes_mut().for_each(|code| self.world_code(origin, code));
    }

    fn monitor(&mut self, origin: Origin, monitor: &mut Monitor) {
        for field in monitor.fields.values_mut() {
            field.ty = self.ty(origin, &field.ty);
            self.code(origin, Context::World, &mut field.init);
        }
        self.world_code(origin, &mut monitor.holds);
        for handler in &mut monitor.handlers {
            let MonitorHandler { event, guard, code, .. } = &mut *handler;
            self.guarded_code(origin, Context::Monitor, event.pattern_mut(), guard.as_mut(), code);
            if let MonitorEvent::Input(_, kind) | MonitorEvent::Output(_, kind) = &mut handler.event {
                *kind = kind.and_then(|kind| match origin {
                    Origin::Transformer => self.kinds_of(kind).first().copied(),
                    Origin::Subject => self.subject_kinds.get(&kind).copied(),
                });
            }
        }
    }

    /// A field of a node of the lifted world.
    pub(super) fn lifted_field(&mut self, node: Expr, kind: KindId, field: FieldId) -> ExprKind {
        if let (true, Some(own)) = (self.transformer.lifts_inner_state(), self.subject_kinds.get(&kind)) {
            return ExprKind::NodeField(Box::new(node), *own, inner_field(field, self.first_field()));
        }
        let span = node.span;
        let state = self.call(GeneratedFn::LiftedState, vec![node]);
        let state = Expr { span, ty: self.state_ty(), kind: state };
        ExprKind::Get(Box::new(state), CtorRef::Data(self.types.state, kind.as_u32()), field.as_u32())
    }

    /// The function from a node to its lifted state.
    pub(super) fn add_lifted_state(&mut self) -> FnId {
        let Some((mut code, _)) = self.transformer.lift.clone() else {
            return self.generated_fn(GeneratedFn::InnerState);
        };
        let span = code.body.span;
        self.world_code(Origin::Transformer, &mut code);
        let result = self.state_ty();
        self.add_fn("lifted state", span, result, true, code)
    }

    /// The function that lists the packets of the lifted world.
    pub(super) fn add_lifted_packets(&mut self) -> FnId {
        let result = Ty::List(Box::new(Ty::Data(self.types.packet, Vec::new())));
        let code = match self.transformer.lift.clone().and_then(|(_, packets)| packets) {
            Some(mut code) => {
                self.world_code(Origin::Transformer, &mut code);
                code
            }
            None => {
                let span = self.transformer.span;
                build::code(Expr { span, ty: result.clone(), kind: ExprKind::List(Vec::new()) })
            }
        };
        self.add_fn("lifted packets", code.body.span, result, true, code)
    }

    /// `n.inner`, for a node of any kind that wraps one of the subject's.
    pub(super) fn add_inner_state(&mut self) -> FnId {
        let first = self.first_field();
        let subjects = self.subject.members.kinds.keys();
        let kinds: Vec<(KindId, KindId)> =
            subjects.filter_map(|kind| Some((kind, *self.subject_kinds.get(&kind)?))).collect();
        let state = self.types.state;
        let ty = self.state_ty();
        self.fn_by_kind("inner", ty, &kinds, |elaboration, node, subject, own| {
            let span = node.span;
            let fields: Vec<FieldId> = elaboration.subject.members.kinds[subject].fields.keys().collect();
            let values = fields.into_iter().map(|field| Expr {
                span,
                ty: elaboration.subject_field_ty(subject, field),
                kind: ExprKind::NodeField(Box::new(node.clone()), own, inner_field(field, first)),
            });
            ExprKind::Make(CtorRef::Data(state, subject.as_u32()), values.collect())
        })
    }

    /// A field of a node of one of the transformer's kinds, which may have become several kinds.
    pub(super) fn transformer_field(&mut self, node: Expr, kind: KindId, field: FieldId) -> ExprKind {
        let field = self.fields.get(&(kind, field)).copied().unwrap_or(field);
        let kinds = self.kinds_of(kind);
        if let ([kind], false) = (kinds.as_slice(), self.may_be_other_kind(kind)) {
            return ExprKind::NodeField(Box::new(node), *kind, field);
        }
        // The code names a kind that the transformer does not have. That is an error, and the program is not run.
        if kinds.is_empty() {
            return ExprKind::Error;
        }
        self.call(GeneratedFn::Field(kind, field), vec![node])
    }

    /// Whether code may read a field of this kind at a node of another: any `Node` counts as a wrapper.
    fn may_be_other_kind(&self, kind: KindId) -> bool {
        let kinds = &self.transformer.members.kinds;
        kinds[kind].wraps_subject && kinds.len() > 1
    }

    /// See [`GeneratedFn::Field`].
    pub(super) fn add_field_fn(&mut self, kind: KindId, field: FieldId) -> FnId {
        let declared = self.transformer.members.kinds[kind].fields[field].clone();
        let ty = self.ty(Origin::Transformer, &declared.ty);
        let pairs: Vec<_> = self.kinds_of(kind).into_iter().map(|kind| (kind, kind)).collect();
        let is_checked = self.may_be_other_kind(kind);
        let span = declared.span;
        let reason = format!("only the nodes of the subject have the field `{}`", declared.name);

        self.fn_by_kind(&declared.name, ty.clone(), &pairs, |_, node, _, own| {
            let value = ExprKind::NodeField(Box::new(node.clone()), own, field);
            if !is_checked {
                return value;
            }
            let has_field = Expr { span, ty: Ty::Bool, kind: ExprKind::NodeIs(Box::new(node), own) };
            let check = Stmt { span, kind: StmtKind::Assert(has_field, reason.as_str().into()) };
            ExprKind::Block(vec![check], Some(Box::new(Expr { span, ty: ty.clone(), kind: value })))
        })
    }

    /// `fn name(node) = if node is K1 { … } else if node is K2 { … } else { … }`. `make` is given `node` and one of
    /// `kinds`: a kind of the subject or transformer, and the kind of the new system that it became.
    fn fn_by_kind(
        &mut self,
        name: &str,
        ty: Ty,
        kinds: &[(KindId, KindId)],
        make: impl Fn(&mut Self, Expr, KindId, KindId) -> ExprKind,
    ) -> FnId {
        let span = self.transformer.span;
        let mut locals = PrimaryMap::new();
        let param = locals.push(variable("node", span, Ty::Node, false));
        let node = read(span, param, Ty::Node);
        let mut body: Option<Expr> = None;
        for (declared, own) in kinds.iter().rev() {
            let value = Expr { span, ty: ty.clone(), kind: make(self, node.clone(), *declared, *own) };
            body = Some(match body {
                None => value,
                Some(rest) => {
                    let is = ExprKind::NodeIs(Box::new(node.clone()), *own);
                    either(ty.clone(), Expr { span, ty: Ty::Bool, kind: is }, value, rest)
                }
            });
        }
        let body = body.unwrap_or(Expr { span, ty: Ty::Error, kind: ExprKind::Error });
        self.add_fn(name, span, ty, true, Code { params: vec![param], locals, body })
    }
}

/// Puts `inner.` before the names of the subject's properties that the transformer has too.
fn disambiguate<'n>(mut taken: Vec<SmolStr>, names: impl Iterator<Item = &'n mut SmolStr>) {
    for name in names {
        while taken.contains(name) {
            *name = format_smolstr!("{}{name}", TransformedSystem::INNER);
        }
        taken.push(name.clone());
    }
}
