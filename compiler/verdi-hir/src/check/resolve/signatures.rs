//! The second pass: types of fields, parameters, results, messages and timers.

use super::collect::{DeclaredNode, DeclaredSystem, DeclaredTransformer, no_code};
use super::index::List;
use super::owner::Owner;
use super::types::TypeScope;
use crate::check::Checker;
use crate::check::items::field_defaults::DeclaredDefault;
use crate::check::items::recursion::cycles;
use crate::hir::{
    Code, Delay, Durability, Field, FieldId, KindId, Local, Members, Param, Proc, ProcRole, Timer, Ty,
    TypeId, Variant,
};
use cranelift_entity::EntityRef;
use indexmap::IndexMap;
use smol_str::SmolStr;
use verdi_core::{CtorRole, FieldRole, TimerRole};
use verdi_diagnostics::{Diagnostic, Span, codes};
use verdi_syntax::ast::{self, NodeItem, Schedule, SystemBody, SystemItem, TypeBody};

/// Resolves the type of a field. Only those of calls can be functions.
type Resolve<'a> = fn(&mut Checker<'a>, &TypeScope, &ast::Type) -> Ty;

/// Whether a variant is an input or an output.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Direction {
    Input,
    Output,
}

impl Direction {
    pub(crate) fn noun(self) -> &'static str {
        match self {
            Self::Input => "input",
            Self::Output => "output",
        }
    }

    fn list(self, owner: Owner) -> List {
        match self {
            Self::Input => List::Inputs(owner),
            Self::Output => List::Outputs(owner),
        }
    }

    fn of(self, members: &mut Members) -> &mut Vec<Variant> {
        match self {
            Self::Input => &mut members.inputs,
            Self::Output => &mut members.outputs,
        }
    }
}

/// The names and types of a signature's parameters.
pub(crate) fn param_tys(code: &Code) -> Vec<(SmolStr, Ty)> {
    code.params.iter().map(|&id| (code.locals[id].name.clone(), code.locals[id].ty.clone())).collect()
}

impl<'a> Checker<'a> {
    /// Resolves all signatures.
    pub(crate) fn signatures(&mut self) {
        self.type_signatures();
        self.recursive_types();
        for i in 0..self.declared.systems.len() {
            let DeclaredSystem { id, decl, module } = self.declared.systems[i];
            let owner = Owner::System(id);
            self.program.systems[id].params = self.value_param_signatures(module, owner, &decl.params);
            if let SystemBody::Members(items) = &decl.body {
                self.message_signatures(module, owner, items);
            }
        }
        for i in 0..self.declared.transformers.len() {
            let DeclaredTransformer { id, decl, module } = self.declared.transformers[i];
            let owner = Owner::Transformer(id);
            self.program.transformers[id].params = self.value_param_signatures(module, owner, &decl.params);
            self.message_signatures(module, owner, &decl.items);
        }
        for i in 0..self.declared.nodes.len() {
            self.node_signature(i);
        }
        self.fn_signatures();
    }

    fn type_signatures(&mut self) {
        let types = std::mem::take(&mut self.declared.types);
        for item in &types {
            let scope = TypeScope { module: item.module, owner: item.owner, params: item.params.clone() };
            let ctors = match &item.decl.body {
                TypeBody::Alias(_) => Vec::new(),
                TypeBody::Record(fields) => vec![self.constructor_decl(&scope, &item.decl.name, fields)],
                TypeBody::Variants(variants) => self.variant_decls(&scope, variants),
            };
            self.program.types[item.id].ctors = ctors;
        }
        self.declared.types = types;
    }

    fn variant_decls(&mut self, scope: &TypeScope, variants: &'a [ast::VariantDecl]) -> Vec<Variant> {
        let mut known: IndexMap<SmolStr, Span> = IndexMap::new();
        let mut ctors = Vec::new();
        for decl in variants {
            if self.is_new(known.get(&decl.name.text).copied(), &decl.name, "constructor") {
                known.insert(decl.name.text.clone(), decl.name.span);
                ctors.push(self.variant_decl(scope, decl));
            }
        }
        ctors
    }

    fn variant_decl(&mut self, scope: &TypeScope, decl: &'a ast::VariantDecl) -> Variant {
        self.constructor_decl(scope, &decl.name, &decl.fields)
    }

    /// A constructor, message, input or output. Its fields may have defaults.
    fn constructor_decl(
        &mut self,
        scope: &TypeScope,
        name: &ast::Name,
        fields: &'a [ast::FieldDecl],
    ) -> Variant {
        let variant = self.fielded(scope, name, fields, Self::resolve_type);
        for (label, ty) in &variant.fields {
            let field = fields.iter().find(|field| field.name.text == *label);
            if let Some(written) = field.and_then(|field| field.default.as_ref()) {
                let default = DeclaredDefault::Unchecked { scope: scope.clone(), ty: ty.clone(), written };
                self.declared.field_defaults.insert((name.span, label.clone()), default);
            }
        }
        variant
    }

    fn fielded(
        &mut self,
        scope: &TypeScope,
        name: &ast::Name,
        fields: &[ast::FieldDecl],
        resolve: Resolve<'a>,
    ) -> Variant {
        self.declare_labels(name.span, fields.iter().map(|field| &field.name));
        Variant {
            name: name.text.clone(),
            role: CtorRole::Plain,
            span: name.span,
            fields: self.field_decls(scope, fields, resolve),
        }
    }

    fn field_decls(
        &mut self,
        scope: &TypeScope,
        fields: &[ast::FieldDecl],
        resolve: Resolve<'a>,
    ) -> Vec<(SmolStr, Ty)> {
        let mut known: IndexMap<SmolStr, Span> = IndexMap::new();
        let mut result = Vec::new();
        for field in fields {
            self.capital(&field.name, "field", false);
            let ty = resolve(self, scope, &field.ty);
            if self.is_new(known.get(&field.name.text).copied(), &field.name, "field") {
                known.insert(field.name.text.clone(), field.name.span);
                result.push((field.name.text.clone(), ty));
            }
        }
        result
    }

    /// Reports types that contain themselves. Without recursion no function could traverse their values.
    fn recursive_types(&mut self) {
        let ids: Vec<TypeId> = self.declared.types.iter().map(|ty| ty.id).collect();
        let inside = |id: TypeId| {
            let mut found = Vec::new();
            for ctor in &self.program.types[id].ctors {
                ctor.fields.iter().for_each(|(_, ty)| data_types(ty, ctor.span, &mut found));
            }
            found
        };
        for (path, span) in cycles(&ids, inside) {
            let Some(&first) = path.first() else { continue };
            let message = format!("the type `{}` contains itself", self.program.types[first].name);
            self.report(
                Diagnostic::error(codes::V0318, self.program.types[first].span, message)
                    .also(span, "in this constructor")
                    .note("without recursion, no function could traverse such values: store them in a list, and \
                           refer to them by their index"),
            );
            for id in path {
                let fields = self.program.types[id].ctors.iter_mut().flat_map(|ctor| &mut ctor.fields);
                fields.for_each(|(_, ty)| *ty = Ty::Error);
            }
        }
    }

    pub(crate) fn value_param_signatures(
        &mut self,
        module: usize,
        owner: Owner,
        params: &'a [ast::Param],
    ) -> Vec<Param> {
        let scope = TypeScope { module, owner, params: Vec::new() };
        let mut known: IndexMap<SmolStr, Span> = IndexMap::new();
        let mut result = Vec::new();
        self.declare_labels(self.owner_span(owner), params.iter().map(|param| &param.name));
        for param in params {
            self.capital(&param.name, "parameter", false);
            let ty = match &param.ty {
                Some(ty) if owner.system().is_some_and(|id| self.is_library_node(id)) => {
                    self.resolve_param_type(&scope, ty)
                }
                Some(ty) => self.resolve_type(&scope, ty),
                // The parser has reported it.
                None => Ty::Error,
            };
            self.is_new(known.get(&param.name.text).copied(), &param.name, "parameter");
            known.insert(param.name.text.clone(), param.name.span);
            let default = param.default.as_ref().map(|_| no_code());
            result.push(Param { name: param.name.text.clone(), span: param.name.span, ty, default });
        }
        result
    }

    fn message_signatures(&mut self, module: usize, owner: Owner, items: &'a [SystemItem]) {
        let scope = TypeScope { module, owner, params: Vec::new() };
        for item in items {
            let SystemItem::Message(variants) = item else { continue };
            for decl in variants {
                let [known, ..] = self.events_named(owner, &decl.name.text);
                let known = known.and_then(|known| self.variant(owner, known)).map(|variant| variant.span);
                if self.is_new(known, &decl.name, "message") {
                    let variant = self.variant_decl(&scope, decl);
                    if let Some(members) = self.members_mut(owner) {
                        members.messages.push(variant);
                    }
                }
            }
        }
    }

    fn node_signature(&mut self, index: usize) {
        let DeclaredNode { owner, kind, decl, module } = self.declared.nodes[index];
        let scope = TypeScope { module, owner, params: Vec::new() };
        for item in &decl.items {
            match item {
                NodeItem::Input(variants) => self.union_signatures(&scope, kind, variants, Direction::Input),
                NodeItem::Output(variants) => {
                    self.union_signatures(&scope, kind, variants, Direction::Output)
                }
                NodeItem::State(state) => self.field_signature(&scope, kind, state),
                NodeItem::DurableInner(span) => self.durable_inner(owner, kind, *span),
                NodeItem::Timer(timer) => self.timer_signature(owner, kind, timer),
                NodeItem::Proc(proc) => self.proc_signature(&scope, kind, proc),
                NodeItem::Handler(handler) => self.call_signature(&scope, kind, handler),
                NodeItem::Fn(_) | NodeItem::Error(_) => {}
            }
        }
    }

    fn call_signature(&mut self, scope: &TypeScope, kind: KindId, decl: &'a ast::Handler) {
        let ast::Event::Call { call, result, from } = &decl.event else { return };
        let span = self.head_of(decl);
        if matches!(scope.owner, Owner::Transformer(_)) {
            return self.report(Diagnostic::error(
                codes::V0419,
                span,
                "the nodes of a transformer cannot have calls",
            ));
        }
        for default in call.fields.iter().filter_map(|field| field.default.as_ref()) {
            self.report(Diagnostic::error(
                codes::V0325,
                default.span,
                "a parameter of a call cannot have a default",
            ));
        }
        let request = self.fielded(scope, &call.name, &call.fields, Self::resolve_param_type);
        let result =
            result.as_ref().map(|ty| self.resolve_type(scope, ty)).filter(|ty| *ty != Ty::Tuple(Vec::new()));
        let asker = from.as_ref().and_then(|binder| binder.ty.as_ref()).and_then(|written| {
            match self.resolve_type(scope, written) {
                Ty::Kind(_, kind) => return Some(kind),
                Ty::Node | Ty::Error => {}
                _ => self.report(Diagnostic::error(codes::V0301, written.span, "a call comes from a node")),
            }
            None
        });
        let known = self.call_named(scope.owner, kind, &call.name.text);
        let known = known.and_then(|at| Some(self.members(scope.owner)?.calls[at].request.span));
        let line = self.line_of(span);
        if self.is_new(known, &call.name, "call")
            && let Some(members) = self.members_mut(scope.owner)
        {
            members.calls.push(crate::hir::Call {
                fairness: decl.fairness.map(crate::check::items::network::fairness),
                request,
                result,
                kind,
                asker,
                span,
                line,
                guard: None,
                code: no_code(),
            });
        }
    }

    /// Adds the inputs or outputs of a kind. Several kinds may declare the same one if the fields agree.
    fn union_signatures(
        &mut self,
        scope: &TypeScope,
        kind: KindId,
        variants: &'a [ast::VariantDecl],
        direction: Direction,
    ) {
        for decl in variants {
            let variant = self.variant_decl(scope, decl);
            let Some(members) = self.members(scope.owner) else { return };
            let all = if direction == Direction::Input { &members.inputs } else { &members.outputs };
            let known = self.index.first(direction.list(scope.owner), all, &variant.name);
            let is_shared = known.is_some();
            let Some(members) = self.members_mut(scope.owner) else { return };
            let at = match known {
                Some(at) => at,
                None => {
                    direction.of(members).push(variant.clone());
                    direction.of(members).len() - 1
                }
            };
            let known = direction.of(members)[at].clone();
            let kind = &mut members.kinds[kind];
            let own = if direction == Direction::Input { &mut kind.inputs } else { &mut kind.outputs };
            if is_shared && own.contains(&(at as u32)) {
                self.is_new(Some(known.span), &decl.name, direction.noun());
                continue;
            }
            own.push(at as u32);

            self.refer(variant.span, known.span);
            for field in &decl.fields {
                self.refer_to_label(field.name.span, known.span, &field.name.text);
            }
            if known.fields != variant.fields
                || self.written_defaults(&known) != self.written_defaults(&variant)
            {
                let message = format!(
                    "another kind declares the {} `{}` with different fields",
                    direction.noun(),
                    known.name
                );
                self.report(
                    Diagnostic::error(codes::V0205, variant.span, message)
                        .also(known.span, "declared here")
                        .note("kinds can share an input or output only if its fields and their defaults are the same"),
                );
            }
        }
    }

    /// The text of the default of each field of a constructor.
    fn written_defaults(&self, variant: &Variant) -> Vec<Option<String>> {
        let text = |label: &SmolStr| match self.declared.field_defaults.get(&(variant.span, label.clone()))? {
            DeclaredDefault::Unchecked { written, .. } => Some(self.source_of(written.span).to_owned()),
            DeclaredDefault::BeingChecked | DeclaredDefault::Wrong => None,
        };
        variant.fields.iter().map(|(label, _)| text(label)).collect()
    }

    fn field_signature(&mut self, scope: &TypeScope, kind: KindId, state: &'a ast::StateDecl) {
        self.capital(&state.name, "field", false);
        let field = self.state_field(scope, state);
        let known = self.field_named(scope.owner, kind, &state.name.text);
        let known = known.and_then(|(id, ..)| Some(self.members(scope.owner)?.kinds[kind].fields[id].span));
        if self.is_new(known, &state.name, "field")
            && let Some(members) = self.members_mut(scope.owner)
        {
            members.kinds[kind].fields.push(field);
        }
    }

    /// A field without its initial value, which the third pass checks.
    pub(crate) fn state_field(&mut self, scope: &TypeScope, state: &'a ast::StateDecl) -> Field {
        let ty = match &state.ty {
            Some(ty) => self.resolve_type(scope, ty),
            None => Ty::Error,
        };
        let durability = match state.durability {
            ast::Durability::Volatile => Durability::Volatile,
            ast::Durability::Durable => Durability::Durable,
            ast::Durability::Ghost => Durability::Ghost,
        };
        Field {
            name: state.name.text.clone(),
            role: FieldRole::Plain,
            depth: 0,
            span: state.name.span,
            ty,
            durability,
            init: no_code(),
            is_chosen: state.is_chosen,
        }
    }

    fn timer_signature(&mut self, owner: Owner, kind: KindId, decl: &'a ast::TimerDecl) {
        self.capital(&decl.name, "timer", false);
        let delays = match &decl.schedule {
            Schedule::Every(period) => Some([period, period]),
            Schedule::After { from, to } => Some([from, to.as_ref().unwrap_or(from)]),
            Schedule::None => None,
        };
        let delays = delays.map(|ends| ends.map(|end| self.declared_delay(owner, kind, end)));
        if matches!(delays, Some([Delay::Fixed(from), Delay::Fixed(to)]) if from > to) {
            let message = format!("the range of the timer `{}` ends before it begins", decl.name.text);
            self.report(Diagnostic::error(codes::V0324, decl.span, message));
        }
        let every = matches!(decl.schedule, Schedule::Every(_));
        let timer = Timer { name: decl.name.text.clone(), every, delays, role: TimerRole::Declared };
        let Some(members) = self.members(owner) else { return };
        let namesakes = self.index.all(List::Timers(owner), &members.timers, &timer.name);
        let at = namesakes.into_iter().find(|&at| members.timers[at] == timer);
        let is_known = self.uses.timer(owner, kind, &timer.name).is_some();
        let Some(members) = self.members_mut(owner) else { return };
        let at = at.unwrap_or_else(|| {
            members.timers.push(timer);
            members.timers.len() - 1
        }) as u32;
        if is_known {
            let message = format!("the timer `{}` is declared twice", decl.name.text);
            self.report(
                Diagnostic::error(codes::V0205, decl.name.span, message).label("declared again here"),
            );
        } else {
            members.kinds[kind].timers.push(at);
            self.uses.declare_timer(owner, kind, &decl.name, at);
        }
    }

    fn proc_signature(&mut self, scope: &TypeScope, kind: KindId, decl: &'a ast::ProcDecl) {
        self.capital(&decl.name, "proc", false);
        let code = self.signature(scope, &decl.name, &decl.params, "proc");
        let result = decl.result.as_ref().map(|ty| self.resolve_type(scope, ty));
        let proc = Proc {
            name: decl.name.text.clone(),
            emitted_name: None,
            span: decl.name.span,
            result,
            role: ProcRole::Plain,
            depth: 0,
            code,
        };
        let known = self.proc_named(scope.owner, kind, &decl.name.text);
        let known = known.and_then(|id| Some(self.members(scope.owner)?.kinds[kind].procs[id].span));
        if self.is_new(known, &decl.name, "proc")
            && let Some(members) = self.members_mut(scope.owner)
        {
            members.kinds[kind].procs.push(proc);
        }
    }

    /// Code with parameters and no body yet, which is what callers need.
    fn signature(
        &mut self,
        scope: &TypeScope,
        name: &ast::Name,
        params: &'a [ast::Param],
        what: &str,
    ) -> Code {
        self.declare_labels(name.span, params.iter().map(|param| &param.name));
        let mut code = no_code();
        let mut known: IndexMap<SmolStr, Span> = IndexMap::new();
        for param in params {
            self.capital(&param.name, "parameter", false);
            let ty = match &param.ty {
                Some(ty) => self.resolve_param_type(scope, ty),
                // The parser has reported it.
                None => Ty::Error,
            };
            if let Some(default) = &param.default {
                let message = format!("a parameter of a {what} cannot have a default");
                self.report(Diagnostic::error(codes::V0325, default.span, message));
            }
            self.is_new(known.get(&param.name.text).copied(), &param.name, "parameter");
            known.insert(param.name.text.clone(), param.name.span);
            let local = Local { name: param.name.text.clone(), span: param.name.span, ty, mutable: false };
            let id = code.locals.push(local);
            code.params.push(id);
        }
        code
    }

    fn fn_signatures(&mut self) {
        let fns = std::mem::take(&mut self.declared.fns);
        for item in &fns {
            let scope = TypeScope { module: item.module, owner: item.owner, params: item.params.clone() };
            let code = self.signature(&scope, &item.decl.name, &item.decl.params, "function");
            let result = match &item.decl.result {
                Some(ty) => self.resolve_type(&scope, ty),
                None => {
                    let message =
                        format!("the function `{}` does not declare a result type", item.decl.name.text);
                    self.report(
                        Diagnostic::error(codes::V0322, item.decl.name.span, message)
                            .note(format!("write `fn {}(…): int {{ … }}`, for example", item.decl.name.text)),
                    );
                    Ty::Error
                }
            };
            let def = &mut self.program.fns[item.id];
            def.code = code;
            def.result = result;
        }
        self.declared.fns = fns;
    }

    /// The field of a kind by name.
    pub(crate) fn field_named(
        &self,
        owner: Owner,
        kind: KindId,
        name: &str,
    ) -> Option<(FieldId, Ty, Durability)> {
        let fields = self.members(owner)?.kinds[kind].fields.values().as_slice();
        // In a transformed system, fields of the wrapped node are found without the prefix `inner.`. The outermost
        // one takes precedence.
        let mut namesakes = self.index.all(List::Fields(owner, kind), fields, name);
        if name.starts_with('_') && namesakes.is_empty() {
            namesakes =
                self.index.all(List::Fields(owner, kind), fields, &format!("{}{name}", verdi_core::HIDDEN));
        }
        let at = namesakes.into_iter().min_by_key(|&at| fields[at].depth)?;
        Some((FieldId::new(at), fields[at].ty.clone(), fields[at].durability))
    }
}

/// Adds the data types that a type mentions, each with `span`.
fn data_types(ty: &Ty, span: Span, into: &mut Vec<(TypeId, Span)>) {
    if let Ty::Data(id, _) = ty {
        into.push((*id, span));
    }
    ty.parts().for_each(|part| data_types(part, span, into));
}

/// The index of an entity.
pub(crate) fn index_of<E: EntityRef>(entity: E) -> u32 {
    entity.index() as u32
}
