//! Applications of systems and transformers: `LockServ(clients: 3)`, `reliable(LockServ(clients: 2))`.

use crate::check::Checker;
use crate::check::body::infer::subst;
use crate::check::body::{BodyChecker, Context, Env};
use crate::check::resolve::owner::Owner;
use crate::check::resolve::scope::{OwnerScope, TypeName};
use crate::check::resolve::suggest::did_you_mean;
use crate::elaborate;
use crate::hir::{Code, FnDef, FnId, Param, Program, Subject, SystemId, TransformerId, Ty, TyParamId};
use rustc_hash::FxHashSet;
use smol_str::SmolStr;
use verdi_diagnostics::{Diagnostic, Span, codes};
use verdi_syntax::ast;

/// The most transformers around a system.
const LAYERS_MAX: usize = 64;

impl<'a> Checker<'a> {
    /// Checks an expression that denotes a system. Its arguments may use the parameters of `owner`.
    pub(crate) fn subject(&mut self, module: usize, owner: Owner, e: &ast::Expr) -> Subject {
        let (name, args): (&ast::Name, &[ast::Arg]) = match &e.kind {
            ast::ExprKind::Name(name) => (name, &[]),
            ast::ExprKind::Call(callee, args) => match &callee.kind {
                ast::ExprKind::Name(name) => (name, args),
                _ => return self.no_system(e.span),
            },
            ast::ExprKind::Error => return Subject::Error,
            _ => return self.no_system(e.span),
        };
        self.offer_systems(name, module);
        let system = self.visible(module).find_map(|m| m.systems.get(&name.text).copied());
        if let Some(id) = system {
            self.refer(name.span, self.program.systems[id].span);
            if self.is_library_node(id) {
                let report = Diagnostic::error(
                    codes::V0211,
                    name.span,
                    format!("`{}` is a node, not a system", name.text),
                );
                self.report(report.note(format!("a system can have one: `node Name = {}(…)`", name.text)));
                return Subject::Error;
            }
            return self.applied_system(module, owner, e.span, id, args);
        }
        let declared = self.visible(module).find_map(|m| m.transformers.get(&name.text).copied());
        if let Some(id) = declared {
            self.refer(name.span, self.program.transformers[id].span);
            return self.transformed(module, owner, e.span, name, id, args);
        }
        self.unknown_system(module, name);
        Subject::Error
    }

    pub(crate) fn unknown_system(&mut self, module: usize, name: &ast::Name) {
        let mut known: Vec<SmolStr> = self.visible(module).flat_map(|m| m.systems.keys().cloned()).collect();
        known.extend(self.visible(module).flat_map(|m| m.transformers.keys().cloned()));
        let report =
            Diagnostic::error(codes::V0211, name.span, format!("there is no system `{}`", name.text));
        self.report(did_you_mean(report, name.span, &name.text, known.iter().map(SmolStr::as_str)));
    }

    fn no_system(&mut self, span: Span) -> Subject {
        self.report(
            Diagnostic::error(codes::V0211, span, "a system is expected here")
                .note("such as `LockServ(clients: 3)`, or a transformer applied to one"),
        );
        Subject::Error
    }

    fn applied_system(
        &mut self,
        module: usize,
        owner: Owner,
        span: Span,
        id: SystemId,
        args: &[ast::Arg],
    ) -> Subject {
        let system = &self.program.systems[id];
        let what = format!("the system `{}`", system.name);
        let (params, ty_params) = (system.params.clone(), system.type_params.clone());
        let declaration = system.span;
        let mut body = BodyChecker::new(self, Env::new(module, owner, Context::Const));
        let vars: Vec<Ty> = ty_params.iter().map(|_| body.infer.fresh_soft()).collect();
        let map: Vec<(TyParamId, Ty)> = ty_params.into_iter().zip(vars.iter().cloned()).collect();
        let fields: Vec<(SmolStr, Ty)> =
            params.iter().map(|p| (p.name.clone(), subst(&p.ty, &map))).collect();
        body.call_span = span;
        body.callee = declaration;
        if body.refuse_spread(args) {
            return Subject::Error;
        }
        let matched = body.match_args(&what, &fields, args);
        if matched.failed {
            return Subject::Error;
        }
        let mut tys = Vec::new();
        if !vars.is_empty() {
            for (slot, (_, ty)) in matched.slots.iter().zip(&fields) {
                if let Some(arg) = slot {
                    let value = body.expr(&arg.value, Some(ty));
                    body.infer.coerce(&value.ty, ty);
                }
            }
            tys = vars.iter().map(|var| body.infer.resolve(var)).collect();
        }
        drop(body);
        if let Some(open) = tys.iter().position(|ty| matches!(ty, Ty::Infer(_))) {
            let name = self.program.ty_params[map[open].0].clone();
            let message = format!("the arguments of {what} do not determine its type parameter `{name}`");
            self.report(Diagnostic::error(codes::V0302, span, message));
            return Subject::Error;
        }
        let known: Vec<(TyParamId, Ty)> = map.iter().map(|(p, _)| *p).zip(tys.iter().cloned()).collect();
        let codes = self.argument_codes(module, owner, span, &what, &params, &matched.slots, &known);
        Subject::System(id, tys, codes)
    }

    /// The arguments of a node from a library, whose type arguments are known.
    pub(crate) fn instance_arguments(
        &mut self,
        module: usize,
        owner: Owner,
        (node, type_args): (SystemId, &[(TyParamId, Ty)]),
        decl: &ast::Instance,
    ) -> Option<Vec<Option<Code>>> {
        let node = &self.program.systems[node];
        let (what, params, declaration) =
            (format!("the node `{}`", node.name), node.params.clone(), node.span);
        let fields: Vec<(SmolStr, Ty)> =
            params.iter().map(|p| (p.name.clone(), subst(&p.ty, type_args))).collect();
        let mut body = BodyChecker::new(self, Env::new(module, owner, Context::Const));
        (body.call_span, body.callee) = (decl.span, declaration);
        body.refuse_spread(&decl.args);
        let matched = body.match_args(&what, &fields, &decl.args);
        (!matched.failed)
            .then(|| self.argument_codes(module, owner, decl.span, &what, &params, &matched.slots, type_args))
    }

    /// The arguments of an application; reports missing ones without a default.
    #[expect(clippy::too_many_arguments, reason = "they are the parts of one application")]
    pub(crate) fn argument_codes(
        &mut self,
        module: usize,
        owner: Owner,
        span: Span,
        what: &str,
        params: &[Param],
        slots: &[Option<&ast::Arg>],
        map: &[(TyParamId, Ty)],
    ) -> Vec<Option<Code>> {
        let mut missing: Vec<&str> = Vec::new();
        let mut codes_ = Vec::new();
        for (param, slot) in params.iter().zip(slots) {
            let Some(ast::Arg { value, .. }) = slot else {
                if param.default.is_none() {
                    missing.push(&param.name);
                }
                codes_.push(None);
                continue;
            };
            let ty = subst(&param.ty, map);
            let label = format!("`{}` of {what}", param.name);
            codes_.push(Some(self.const_code(Env::new(module, owner, Context::Const), value, &ty, &label)));
        }
        if !missing.is_empty() {
            let message = format!(
                "{what} needs {}, which {} no default",
                crate::check::resolve::suggest::listed(missing.iter().copied()),
                if missing.len() == 1 { "has" } else { "have" }
            );
            self.report(Diagnostic::error(codes::V0514, span, message));
        }
        codes_
    }

    fn transformed(
        &mut self,
        module: usize,
        owner: Owner,
        span: Span,
        name: &ast::Name,
        id: TransformerId,
        args: &[ast::Arg],
    ) -> Subject {
        let Some((first, rest)) = args.split_first() else {
            let message = format!("`{}` needs a system to transform", name.text);
            self.report(
                Diagnostic::error(codes::V0515, span, message)
                    .note(format!("such as `{}(LockServ(clients: 2))`", name.text)),
            );
            return Subject::Error;
        };
        let subject = self.subject(module, owner, &first.value);
        if let Subject::Error = subject {
            return Subject::Error;
        }
        let what = format!("`{}`", name.text);
        let params = self.program.transformers[id].params.clone();
        let fields: Vec<(SmolStr, Ty)> = params.iter().map(|p| (p.name.clone(), p.ty.clone())).collect();
        let mut body = BodyChecker::new(self, Env::new(module, owner, Context::Const));
        (body.call_span, body.callee) = (span, body.checker.program.transformers[id].span);
        if body.refuse_spread(args) {
            return Subject::Error;
        }
        let matched = body.match_args(&what, &fields, rest);
        if matched.failed {
            return Subject::Error;
        }
        let values = self.argument_codes(module, owner, span, &what, &params, &matched.slots, &[]);
        self.applications.push((id, subject.clone(), first.value.span));
        Subject::Transformed(id, Box::new(subject), values)
    }

    /// Elaborates all applications of transformers, innermost first, once all bodies are checked. A subject that a
    /// transformer cannot be applied to is reported once.
    pub(crate) fn apply_transformers(&mut self) {
        let applications = std::mem::take(&mut self.applications);
        // Each layer costs more than the one before, so the limit is tested before any is applied.
        if let Some((.., span)) = applications.iter().find(|(_, subject, _)| self.is_fully_layered(subject)) {
            let message = format!("a system can have at most {LAYERS_MAX} transformers around it");
            let error = Diagnostic::error(codes::V0515, *span, message)
                .label(format!("this has {LAYERS_MAX} already"));
            self.report(error.note("remove some of the transformers"));
        }

        for (id, subject, span) in applications {
            let Some((system, tys)) = elaborate::resolve(&self.program, &subject) else { continue };
            if tys.iter().any(mentions_param) {
                continue;
            }
            self.apply_transformer(id, system, &tys, span);
        }
    }

    /// Whether a subject has the most transformers that are allowed, counting those of its aliases.
    fn is_fully_layered(&self, subject: &Subject) -> bool {
        let layers = std::iter::successors(Some(subject), |subject| match subject {
            Subject::System(id, ..) => self.program.systems[*id].alias.as_ref(),
            Subject::Transformed(_, inner, _) => Some(inner),
            Subject::Error => None,
        });
        layers.filter(|layer| matches!(layer, Subject::Transformed(..))).nth(LAYERS_MAX - 1).is_some()
    }

    /// Reports `extern` systems that are not machines.
    pub(crate) fn externs(&mut self) {
        let systems = self.program.systems.values().filter(|system| system.external);
        let refused: Vec<_> = systems.filter_map(|system| elaborate::not_extern(system)).collect();
        self.diagnostics.extend(refused);
    }

    fn apply_transformer(&mut self, id: TransformerId, system: SystemId, tys: &[Ty], span: Span) {
        if self.program.applied.contains_key(&(id, system, tys.to_vec())) {
            return;
        }
        // A program with errors may refer to what does not exist.
        if self.refused.contains(&(id, system)) || self.diagnostics.iter().any(Diagnostic::is_error) {
            return;
        }
        if let Some(refusal) = elaborate::refusal(&self.program, id, system, span) {
            self.refused.push((id, system));
            self.report(refusal);
            return;
        }
        let before = self.program.types.len();
        let new = elaborate::apply(&mut self.program, id, system, tys);
        self.open_scope(id, system, new, before);
    }

    /// Creates the scope of a transformed system, for the code of checks and tests.
    fn open_scope(&mut self, id: TransformerId, subject: SystemId, new: SystemId, first_type: usize) {
        let mut scope = OwnerScope::default();
        for owner in [Owner::System(subject), Owner::Transformer(id)] {
            let Some(known) = self.owner(owner) else { continue };
            scope.module = known.module;
            scope.types.extend(known.types.iter().map(|(name, ty)| (name.clone(), *ty)));
        }
        for (ty, def) in self.program.types.iter().skip(first_type) {
            scope.types.insert(def.name.clone(), TypeName::Data(ty));
        }
        for (id, def) in nameable_fns(&self.program).filter(|(_, def)| def.system == Some(new)) {
            scope.fns.entry(def.name.clone()).or_insert(id);
        }
        let kinds = &self.program.systems[new].members.kinds;
        scope.kinds = kinds.iter().map(|(id, kind)| (kind.name.clone(), id)).collect();
        self.owners.insert(Owner::System(new), scope);
        self.index_constructors();
    }

    /// The system that a subject denotes, after all transformers, with its type arguments.
    pub(crate) fn bottom(&mut self, subject: &Subject) -> Option<(SystemId, Vec<Ty>)> {
        self.apply_transformers();
        self.apply_layers(subject);
        elaborate::resolve(&self.program, subject)
    }

    /// Elaborates the transformers of one subject.
    fn apply_layers(&mut self, subject: &Subject) {
        match subject {
            Subject::Error => {}
            Subject::System(id, ..) => {
                if let Some(alias) = self.program.systems[*id].alias.clone() {
                    self.apply_layers(&alias);
                }
            }
            Subject::Transformed(id, inner, _) => {
                self.apply_layers(inner);
                if let Some((system, tys)) = elaborate::resolve(&self.program, inner) {
                    let span = self.program.transformers[*id].span;
                    self.apply_transformer(*id, system, &tys, span);
                }
            }
        }
    }
}

/// The functions that checks of transformed systems and scripts can name. The function of a node does not
/// hide one at the top of the user's file.
pub(super) fn nameable_fns(program: &Program) -> impl Iterator<Item = (FnId, &FnDef)> {
    let declared = || program.fns.iter().filter(|(_, def)| !def.role.is_for_argument());
    let is_users = |def: &FnDef| !program.library_files.contains(&def.span.file);
    let at_top =
        declared().map(|(_, def)| def).filter(|def| def.system.is_none() && def.transformer.is_none());
    let at_top: FxHashSet<&str> = at_top.filter(|def| is_users(def)).map(|def| def.name.as_str()).collect();
    declared().filter(move |(_, def)| !(def.of_node && at_top.contains(def.name.as_str())))
}

fn mentions_param(ty: &Ty) -> bool {
    matches!(ty, Ty::Param(_)) || ty.parts().any(mentions_param)
}
