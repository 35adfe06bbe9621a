//! Constructors, messages, inputs and outputs. Names may be ambiguous; the expected type decides.

use super::args::MatchedArgs;
use super::build::{error, make};
use super::infer::subst;
use super::{BodyChecker, Context};
use crate::check::resolve::owner::Owner;
use crate::check::resolve::scope::CtorOrKind;
use crate::check::resolve::suggest::{did_you_mean, listed};
use crate::hir::{CtorRef, Expr, ExprKind, SubjectTy, Ty, TyParamId, TypeId};
use smol_str::SmolStr;
use verdi_diagnostics::{Diagnostic, Span, codes};
use verdi_syntax::ast;

/// A constructor with the type parameters of its type instantiated.
pub(crate) struct CtorInstance {
    pub(crate) ty: Ty,
    pub(crate) fields: Vec<(SmolStr, Ty)>,
    pub(crate) vars: Vec<Ty>,
}

impl BodyChecker<'_, '_> {
    /// All possible meanings of a capitalised name.
    fn candidates(&self, name: &str, hint: Option<&Ty>) -> Vec<CtorOrKind> {
        let mut found = Vec::new();
        let mut add = |candidate: CtorOrKind| {
            if !found.contains(&candidate) {
                found.push(candidate);
            }
        };
        if let Some(Ty::Data(id, _)) = hint
            && let Some(at) = self.checker.ctor_named(*id, name)
        {
            add(CtorOrKind::Ctor(CtorRef::Data(*id, at)));
        }
        let own = self.checker.owner(self.env.owner);
        for (id, at) in own.and_then(|owner| owner.ctors.get(name)).into_iter().flatten() {
            add(CtorOrKind::Ctor(CtorRef::Data(*id, *at)));
        }
        for module in self.checker.visible(self.env.module) {
            for (id, at) in module.ctors.get(name).into_iter().flatten() {
                add(CtorOrKind::Ctor(CtorRef::Data(*id, *at)));
            }
        }
        if let Some(option) = self.checker.program.builtin.option
            && let Some(at) = self.checker.ctor_named(option, name)
        {
            add(CtorOrKind::Ctor(CtorRef::Data(option, at)));
        }
        for ctor in self.checker.events_named(self.env.owner, name).into_iter().flatten() {
            add(CtorOrKind::Ctor(ctor));
        }
        if let Some(kind) = own.and_then(|owner| owner.kinds.get(name)) {
            add(CtorOrKind::Kind(*kind));
        }
        found
    }

    /// Whether a candidate is of the expected type.
    fn suits(&self, candidate: CtorOrKind, hint: &Ty) -> bool {
        match (candidate, hint) {
            (CtorOrKind::Ctor(CtorRef::Data(id, _)), Ty::Data(expected, _)) => id == *expected,
            (CtorOrKind::Ctor(CtorRef::Message(_)), Ty::Message)
            | (CtorOrKind::Ctor(CtorRef::Input(_)), Ty::Input)
            | (CtorOrKind::Ctor(CtorRef::Output(_)), Ty::Output)
            | (CtorOrKind::Kind(_), Ty::Kind(..) | Ty::Node | Ty::List(_)) => true,
            _ => false,
        }
    }

    /// The meaning of a capitalised name; reports if there is none, or more than one.
    pub(crate) fn ctor_or_kind(&mut self, name: &ast::Name, hint: Option<&Ty>) -> Option<CtorOrKind> {
        let found = self.find_ctor_or_kind(name, hint)?;
        self.checker.refer_to_ctor_or_kind(name.span, self.env.owner, found);
        Some(found)
    }

    fn find_ctor_or_kind(&mut self, name: &ast::Name, hint: Option<&Ty>) -> Option<CtorOrKind> {
        let hint = hint.map(|hint| self.infer.shallow(hint));
        let candidates = self.candidates(&name.text, hint.as_ref());
        if let Some(hint) = &hint
            && let Some(candidate) = candidates.iter().find(|candidate| self.suits(**candidate, hint))
        {
            return Some(*candidate);
        }
        match candidates.as_slice() {
            [] => {
                let report = self.unknown_ctor_or_kind(name, hint.as_ref());
                self.report(report);
                None
            }
            [one] => Some(*one),
            several => {
                let several = self.nearest(several);
                if let [one] = several.as_slice() {
                    return Some(*one);
                }
                self.ambiguous(name, &several);
                None
            }
        }
    }

    /// If no type is expected, a kind takes precedence over a constructor of the same name.
    fn nearest(&self, candidates: &[CtorOrKind]) -> Vec<CtorOrKind> {
        let kinds: Vec<CtorOrKind> =
            candidates.iter().copied().filter(|c| matches!(c, CtorOrKind::Kind(_))).collect();
        if kinds.is_empty() { candidates.to_vec() } else { kinds }
    }

    fn ambiguous(&mut self, name: &ast::Name, candidates: &[CtorOrKind]) {
        let mut homes: Vec<String> = Vec::new();
        let mut qualified: Option<String> = None;
        for candidate in candidates {
            homes.push(match candidate {
                CtorOrKind::Ctor(CtorRef::Data(id, _)) => {
                    let home = self.checker.program.types[*id].name.to_string();
                    qualified.get_or_insert_with(|| format!("{home}.{}", name.text));
                    format!("the type `{home}`")
                }
                CtorOrKind::Ctor(CtorRef::Message(_)) => "a message".into(),
                CtorOrKind::Ctor(CtorRef::Input(_)) => "an input".into(),
                CtorOrKind::Ctor(CtorRef::Output(_)) => "an output".into(),
                CtorOrKind::Kind(_) => "a node kind".into(),
                // A capitalised name never stands for one of these.
                CtorOrKind::Ctor(
                    CtorRef::Event(_) | CtorRef::Timer(_) | CtorRef::Packet | CtorRef::SubjectPacket,
                ) => continue,
            });
        }
        let message = format!("`{}` can mean several things here: {}", name.text, homes.join(", "));
        let mut report = Diagnostic::error(codes::V0206, name.span, message);
        if let Some(qualified) = qualified {
            report = report.note(format!("qualify it, as in `{qualified}`, or state the expected type"));
        }
        self.report(report);
    }

    /// The error for a capitalised name without a meaning.
    pub(crate) fn missing_ctor_or_kind(&self, name: &ast::Name, hint: Option<&Ty>) -> Option<Diagnostic> {
        let hint = hint.map(|hint| self.infer.shallow(hint));
        self.candidates(&name.text, hint.as_ref())
            .is_empty()
            .then(|| self.unknown_ctor_or_kind(name, hint.as_ref()))
    }

    fn unknown_ctor_or_kind(&self, name: &ast::Name, hint: Option<&Ty>) -> Diagnostic {
        let expected = match hint {
            Some(Ty::Message) => "message",
            Some(Ty::Input) => "input",
            Some(Ty::Output) => "output",
            Some(Ty::Data(..)) => "constructor",
            Some(Ty::Kind(..) | Ty::Node) => "node kind",
            _ => "constructor or node kind",
        };
        let message = format!("there is no {expected} `{}`", name.text);
        let mut report = Diagnostic::error(codes::V0204, name.span, message);
        if self.checker.suggests_names() {
            let expected = self.names_of_hint(hint);
            let known = if expected.is_empty() { self.ctor_and_kind_names(hint) } else { expected };
            report = did_you_mean(report, name.span, &name.text, known.iter().map(SmolStr::as_str));
        }
        if report.fix.is_none() && matches!(hint, Some(Ty::Message | Ty::Input | Ty::Output | Ty::Data(..))) {
            let known = self.names_of_hint(hint);
            if !known.is_empty() {
                report = report.note(format!("there is {}", listed(known.iter().map(SmolStr::as_str))));
            }
        }
        if self.checker.find_type(&self.env.types(), &name.text).is_some() {
            report = report.note(format!("`{}` is a type, not a value", name.text));
        }
        report
    }

    fn names_of_hint(&self, hint: Option<&Ty>) -> Vec<SmolStr> {
        let members = self.checker.members(self.env.owner);
        let names = |list: &[crate::hir::Variant]| list.iter().map(|v| v.name.clone()).collect::<Vec<_>>();
        match hint {
            Some(Ty::Message) => members.map(|m| names(&m.messages)).unwrap_or_default(),
            Some(Ty::Input) => members.map(|m| names(&m.inputs)).unwrap_or_default(),
            Some(Ty::Output) => members.map(|m| names(&m.outputs)).unwrap_or_default(),
            Some(Ty::Data(id, _)) => names(&self.checker.program.types[*id].ctors),
            _ => Vec::new(),
        }
    }

    /// All capitalised names of values. Those of the expected type come first.
    pub(crate) fn ctor_and_kind_names(&self, hint: Option<&Ty>) -> Vec<SmolStr> {
        let mut names = self.names_of_hint(hint);
        if let Some(owner) = self.checker.owner(self.env.owner) {
            names.extend(owner.ctors.keys().chain(owner.kinds.keys()).cloned());
        }
        names.extend(self.checker.visible(self.env.module).flat_map(|module| module.ctors.keys().cloned()));
        if let Some(members) = self.checker.members(self.env.owner) {
            let all = members.messages.iter().chain(&members.inputs).chain(&members.outputs);
            names.extend(all.map(|variant| variant.name.clone()));
        }
        names.extend(["None".into(), "Some".into()]);
        names
    }

    /// `Role.Leader`: a constructor of a given type; reports if there is none.
    pub(crate) fn qualified(&mut self, qualifier: &ast::Name, name: &ast::Name) -> Option<CtorRef> {
        if let Some(system) = self.specification_named(qualifier) {
            return self.specification_ctor(system, name);
        }
        if qualifier.text == "Event" {
            return match name.text.as_str() {
                "Input" => Some(CtorRef::Event(0)),
                "Output" => Some(CtorRef::Event(1)),
                _ => {
                    let message = format!("`Event` has no constructor `{}`", name.text);
                    let report = Diagnostic::error(codes::V0204, name.span, message);
                    self.report(did_you_mean(report, name.span, &name.text, ["Input", "Output"]));
                    None
                }
            };
        }

        if let "Message" | "Input" | "Output" = qualifier.text.as_str() {
            let hint = match qualifier.text.as_str() {
                "Message" => Ty::Message,
                "Input" => Ty::Input,
                _ => Ty::Output,
            };
            let found = self.candidates(&name.text, None).into_iter().find(|c| self.suits(*c, &hint));
            let Some(CtorOrKind::Ctor(ctor)) = found else {
                let report = self.unknown_ctor_or_kind(name, Some(&hint));
                self.report(report);
                return None;
            };
            self.checker.refer_to_ctor_or_kind(name.span, self.env.owner, CtorOrKind::Ctor(ctor));
            return Some(ctor);
        }

        let Some(id) = self.type_named(&qualifier.text) else {
            let message = format!("there is no type `{}`", qualifier.text);
            let report = Diagnostic::error(codes::V0202, qualifier.span, message);
            let known: Vec<SmolStr> = self.type_names();
            let report =
                did_you_mean(report, qualifier.span, &qualifier.text, known.iter().map(SmolStr::as_str));
            let report = self.checker.with_import_hint(report, self.env.module, &qualifier.text);
            self.report(report);
            return None;
        };
        self.checker.refer(qualifier.span, self.checker.program.types[id].span);
        self.ctor_of(id, name)
    }

    fn ctor_of(&mut self, id: TypeId, name: &ast::Name) -> Option<CtorRef> {
        self.checker.used.types.insert(id);
        let ctors = &self.checker.program.types[id].ctors;
        if let Some(at) = self.checker.ctor_named(id, &name.text) {
            let declaration = ctors[at as usize].span;
            self.checker.refer(name.span, declaration);
            return Some(CtorRef::Data(id, at));
        }
        let names: Vec<SmolStr> = ctors.iter().map(|ctor| ctor.name.clone()).collect();
        let message = format!("`{}` has no constructor `{}`", self.checker.program.types[id].name, name.text);
        let report = Diagnostic::error(codes::V0204, name.span, message);
        let mut report = did_you_mean(report, name.span, &name.text, names.iter().map(SmolStr::as_str));
        if report.fix.is_none() {
            report = report.note(format!("it has {}", listed(names.iter().map(SmolStr::as_str))));
        }
        self.report(report);
        None
    }

    /// The data type that a name refers to, through aliases.
    pub(crate) fn type_named(&self, name: &str) -> Option<TypeId> {
        use crate::check::resolve::scope::TypeName;
        match self.checker.find_type(&self.env.types(), name) {
            Some(TypeName::Data(id)) => Some(id),
            Some(TypeName::Alias(index)) => match &self.checker.aliases.list[index].ty {
                Some(Ty::Data(id, _)) => Some(*id),
                _ => None,
            },
            None if name == "Option" => self.checker.program.builtin.option,
            None => None,
        }
    }

    fn type_names(&self) -> Vec<SmolStr> {
        let own = self.checker.owner(self.env.owner);
        let own = own.into_iter().flat_map(|owner| owner.types.keys().cloned());
        own.chain(self.checker.visible(self.env.module).flat_map(|module| module.types.keys().cloned()))
            .collect()
    }

    /// A constructor with fresh inference variables for the parameters of its type.
    pub(crate) fn instance(&mut self, ctor: CtorRef) -> CtorInstance {
        let variant_fields = |body: &Self| {
            let fields =
                body.checker.variant(body.env.owner, ctor).map(|v| v.fields.clone()).unwrap_or_default();
            fields.into_iter().map(|(name, ty)| (name, body.env.here(ty))).collect::<Vec<_>>()
        };
        let plain = |ty: Ty, fields| CtorInstance { ty, fields, vars: Vec::new() };
        match ctor {
            CtorRef::Data(id, _) => {
                self.checker.used.types.insert(id);
                let params: Vec<TyParamId> = self.checker.program.types[id].params.clone();
                let vars: Vec<Ty> = params.iter().map(|_| self.infer.fresh_soft()).collect();
                let map: Vec<(TyParamId, Ty)> = params.into_iter().zip(vars.iter().cloned()).collect();
                let fields =
                    variant_fields(self).into_iter().map(|(name, ty)| (name, subst(&ty, &map))).collect();
                CtorInstance { ty: Ty::Data(id, vars.clone()), fields, vars }
            }
            CtorRef::Message(_) => plain(Ty::Message, variant_fields(self)),
            CtorRef::Input(_) => plain(Ty::Input, variant_fields(self)),
            CtorRef::Output(_) => plain(Ty::Output, variant_fields(self)),
            CtorRef::Event(0) => plain(
                Ty::Event,
                vec![("at".into(), Ty::Node), ("from".into(), Ty::Caller), ("body".into(), Ty::Input)],
            ),
            CtorRef::Event(_) => plain(
                Ty::Event,
                vec![("at".into(), Ty::Node), ("to".into(), Ty::Caller), ("body".into(), Ty::Output)],
            ),
            CtorRef::Timer(_) => plain(Ty::Timer, Vec::new()),
            CtorRef::Packet => plain(Ty::Packet, packet_fields(Ty::Message)),
            CtorRef::SubjectPacket => {
                plain(Ty::Subject(SubjectTy::Packet), packet_fields(Ty::Subject(SubjectTy::Message)))
            }
        }
    }

    pub(crate) fn ctor_name(&self, ctor: CtorRef) -> SmolStr {
        match ctor {
            CtorRef::Event(0) => "Event.Input".into(),
            CtorRef::Event(_) => "Event.Output".into(),
            CtorRef::Packet | CtorRef::SubjectPacket => "packet".into(),
            CtorRef::Data(..)
            | CtorRef::Message(_)
            | CtorRef::Input(_)
            | CtorRef::Output(_)
            | CtorRef::Timer(_) => {
                self.checker.variant(self.env.owner, ctor).map(|v| v.name.clone()).unwrap_or_default()
            }
        }
    }

    /// A constructor applied to arguments. Without parentheses (`None`), all its fields must have defaults.
    pub(crate) fn construct(
        &mut self,
        span: Span,
        name_span: Span,
        ctor: CtorRef,
        args: Option<&[ast::Arg]>,
        hint: Option<&Ty>,
    ) -> Expr {
        if let CtorRef::Event(_) = ctor {
            self.error(codes::V0213, span, "entries of the history can be matched, but not constructed");
            return error(span);
        }
        // A property or a monitor only compares with an output. Other code may give it to `output` later.
        if let CtorRef::Output(at) = ctor
            && !matches!(self.env.context, Context::World | Context::Monitor)
        {
            self.checker.used.outputs.insert((self.env.owner, at));
        }
        let instance = self.instance(ctor);
        let name = self.ctor_name(ctor);
        let what = format!("`{name}`");
        // The expected type gives hints for the arguments, but does not bind the inference variables.
        let field_hints: Vec<Ty> = self.field_hints(&instance, hint);
        let args = args.unwrap_or_default();
        let (spread, rest) = match args.split_first() {
            Some((first, rest)) if first.spread => (Some(first), rest),
            _ => (None, args),
        };
        if let Some(stray) = rest.iter().find(|arg| arg.spread) {
            self.error(codes::V0321, stray.span, "the value to copy comes first: `Entry(..e, term: 2)`");
            return error(span);
        }
        self.call_span = span;
        let declaration = self.checker.variant(self.env.owner, ctor).map_or(Span::default(), |v| v.span);
        self.callee = declaration;
        let matched = self.match_args(&what, &instance.fields, rest);
        let mut values: Vec<(u32, Expr)> = Vec::new();
        for (i, slot) in matched.slots.iter().enumerate() {
            let Some(arg) = slot else { continue };
            let value = self.expr(&arg.value, field_hints.get(i));
            let field = &instance.fields[i];
            let label = if field.0.is_empty() {
                format!("the value in `{name}`")
            } else {
                format!("`{}` of `{name}`", field.0)
            };
            self.expect(&value, &field.1.clone(), format_args!("{label}"));
            values.push((i as u32, value));
        }
        let kind = match spread {
            Some(spread) => self.copy(span, ctor, &instance, spread, values),
            None => {
                let required = self.fill_defaults(span, declaration, &instance, &mut values);
                let slots = vec![None; required.len()];
                let at = if args.is_empty() { name_span } else { span };
                self.missing_args(&what, at, &required, &MatchedArgs { slots, ..matched });
                let complete = values.len() == instance.fields.len();
                if complete {
                    ExprKind::Make(ctor, values.into_iter().map(|(_, e)| e).collect())
                } else {
                    ExprKind::Error
                }
            }
        };
        self.infer.harden(&instance.vars);
        let ty = self.infer.resolve(&instance.ty);
        make(span, ty, kind)
    }

    /// Adds the defaults of the fields that have no value. Returns the fields that are still missing.
    fn fill_defaults(
        &mut self,
        span: Span,
        declaration: Span,
        instance: &CtorInstance,
        values: &mut Vec<(u32, Expr)>,
    ) -> Vec<(SmolStr, Ty)> {
        let mut given = std::mem::take(values).into_iter().peekable();
        let mut missing = Vec::new();
        for (at, (label, ty)) in (0..).zip(&instance.fields) {
            let value = given.next_if(|(position, _)| *position == at).map(|(_, value)| value);
            match value.or_else(|| self.default_argument(span, &(declaration, label.clone()), ty)) {
                Some(value) => values.push((at, value)),
                None => missing.push((label.clone(), ty.clone())),
            }
        }
        missing
    }

    fn field_hints(&self, instance: &CtorInstance, hint: Option<&Ty>) -> Vec<Ty> {
        let args = match (hint.map(|hint| self.infer.shallow(hint)), &instance.ty) {
            (Some(Ty::Data(id, args)), Ty::Data(own, _)) if id == *own => args,
            _ => return instance.fields.iter().map(|(_, ty)| ty.clone()).collect(),
        };
        let bound: Vec<(&Ty, Ty)> = instance.vars.iter().zip(args).collect();
        let hint = |(_, ty): &(SmolStr, Ty)| {
            let mut ty = ty.clone();
            ty.replace(&|ty| bound.iter().find(|(var, _)| *var == ty).map(|(_, arg)| arg.clone()));
            ty
        };
        instance.fields.iter().map(hint).collect()
    }

    /// `Entry(..e, term: 2)`.
    fn copy(
        &mut self,
        span: Span,
        ctor: CtorRef,
        instance: &CtorInstance,
        spread: &ast::Arg,
        values: Vec<(u32, Expr)>,
    ) -> ExprKind {
        let base = self.check(&spread.value, &instance.ty, format_args!("the copied value"));
        let CtorRef::Data(id, _) = ctor else {
            self.error(codes::V0321, spread.span, "only a record can be copied with `..`");
            return ExprKind::Error;
        };
        if self.checker.program.types[id].ctors.len() != 1 {
            let name = self.checker.program.types[id].name.clone();
            self.report(
                Diagnostic::error(
                    codes::V0321,
                    spread.span,
                    format!("`{name}` has several constructors, so it cannot be copied with `..`"),
                )
                .note("use `match` to destructure it"),
            );
            return ExprKind::Error;
        }
        if values.is_empty() {
            self.error(codes::V0321, span, "this copy changes nothing");
        }
        ExprKind::Copy(ctor, Box::new(base), values)
    }

    /// Reports an input or output that the current kind of node does not declare.
    pub(crate) fn belongs(&mut self, ctor: CtorRef, span: Span) {
        let Some(kind) = self.env.kind else { return };
        let Some(members) = self.checker.members(self.env.owner) else { return };
        let (list, at, direction, noun): (_, _, &[crate::hir::Variant], _) = match ctor {
            CtorRef::Input(at) => (&members.kinds[kind].inputs, at, &members.inputs, "input"),
            CtorRef::Output(at) => (&members.kinds[kind].outputs, at, &members.outputs, "output"),
            CtorRef::Data(..)
            | CtorRef::Message(_)
            | CtorRef::Event(_)
            | CtorRef::Timer(_)
            | CtorRef::Packet
            | CtorRef::SubjectPacket => return,
        };
        // The list is sorted unless the kind shares some with an earlier one.
        if list.binary_search(&at).is_ok() || list.contains(&at) {
            return;
        }
        let own: Vec<SmolStr> = list.iter().map(|&at| direction[at as usize].name.clone()).collect();
        let name = direction[at as usize].name.clone();
        let kind_name = members.kinds[kind].name.clone();
        let report =
            Diagnostic::error(codes::V0405, span, format!("`{name}` is not an {noun} of `{kind_name}`"));
        let mut report = did_you_mean(report, span, &name, own.iter().map(SmolStr::as_str));
        report = match own.is_empty() {
            true => report.note(format!("declare it in the node: `{noun} {name}`")),
            false => {
                report.note(format!("`{kind_name}` declares {}", listed(own.iter().map(SmolStr::as_str))))
            }
        };
        self.report(report);
    }

    /// Whether this body belongs to a transformer.
    pub(crate) fn in_transformer(&self) -> bool {
        matches!(self.env.owner, Owner::Transformer(_))
    }
}

fn packet_fields(body: Ty) -> Vec<(SmolStr, Ty)> {
    vec![("src".into(), Ty::Node), ("dst".into(), Ty::Node), ("body".into(), body)]
}
