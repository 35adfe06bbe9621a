//! Patterns.

use super::taint::Taint;
use super::{BodyChecker, Context};
use crate::build::wildcard;
use crate::check::resolve::scope::CtorOrKind;
use crate::check::resolve::suggest::did_you_mean;
use crate::hir::{CtorRef, LocalId, Pattern, PatternKind, Ty};
use smol_str::SmolStr;
use verdi_diagnostics::{Diagnostic, Span, codes};
use verdi_syntax::ast;

/// The names that one pattern binds.
#[derive(Default)]
struct Bindings {
    bound: Vec<(SmolStr, LocalId, Span)>,
    /// In further alternatives of `p | q`: the variables of the first, which all alternatives share.
    shared: Option<Vec<(SmolStr, LocalId, Span)>>,
    ghost: Taint,
}

impl BodyChecker<'_, '_> {
    /// Checks a pattern for values of type `ty`. Its names go into the current scope. `ghost` is where the value's
    /// ghost state was read, if it depends on any.
    pub(crate) fn bind_pattern(&mut self, p: &ast::Pattern, ty: &Ty, ghost: Taint) -> Pattern {
        let mut bindings = Bindings { ghost, ..Bindings::default() };
        let pattern = self.pattern(p, ty, &mut bindings);
        for (name, id, _) in bindings.bound {
            self.name_local(&name, id);
        }
        pattern
    }

    /// The same for the pattern of a statement. `inferred`: whether the statement does not state the type.
    pub(crate) fn bind_inferred(
        &mut self,
        p: &ast::Pattern,
        ty: &Ty,
        ghost: Taint,
        inferred: bool,
    ) -> Pattern {
        let before = self.locals.len();
        let pattern = self.bind_pattern(p, ty, ghost);
        for id in self.locals.keys().skip(before) {
            self.info[id].inferred = inferred;
        }
        pattern
    }

    fn pattern(&mut self, p: &ast::Pattern, ty: &Ty, bindings: &mut Bindings) -> Pattern {
        if ty.is_function() {
            return self.function_pattern(p, bindings);
        }
        let kind = match &p.kind {
            ast::PatternKind::Wildcard => PatternKind::Wildcard,
            ast::PatternKind::Bind(name) => self.bind_name(name, ty, bindings),
            ast::PatternKind::Int(i) => self.literal(p, ty, &Ty::Int, PatternKind::Int(*i)),
            ast::PatternKind::Bool(b) => self.literal(p, ty, &Ty::Bool, PatternKind::Bool(*b)),
            ast::PatternKind::Str(s) => self.literal(p, ty, &Ty::Str, PatternKind::Str(s.clone())),
            ast::PatternKind::Constructor { qualifier, name, args, rest } => self.constructor_pattern(
                p.span,
                qualifier.as_ref(),
                name,
                args.as_deref(),
                *rest,
                ty,
                bindings,
            ),
            ast::PatternKind::Tuple(parts) => self.tuple_pattern(p.span, parts, ty, bindings),
            ast::PatternKind::List { front, rest } => {
                self.list_pattern(p.span, front, rest.as_ref(), ty, bindings)
            }
            ast::PatternKind::Or(alternatives) => self.or_pattern(alternatives, ty, bindings),
            ast::PatternKind::Error => PatternKind::Error,
        };
        Pattern { span: p.span, ty: ty.clone(), kind }
    }

    /// The pattern for a function in a request, before functions have constructors.
    fn function_pattern(&mut self, p: &ast::Pattern, bindings: &mut Bindings) -> Pattern {
        if !matches!(p.kind, ast::PatternKind::Wildcard) {
            self.refuse_function_pattern(p.span);

            // The names are still bound, so that their uses are no further errors.
            let before = self.checker.diagnostics.len();
            self.pattern(p, &Ty::Error, bindings);
            self.checker.diagnostics.truncate(before);
        }
        crate::build::wildcard(p.span, Ty::Error)
    }

    fn bind_name(&mut self, name: &ast::Name, ty: &Ty, bindings: &mut Bindings) -> PatternKind {
        self.offer_patterns(name, ty);
        if name.text == "_" {
            return PatternKind::Wildcard;
        }
        if let Some((_, _, first)) = bindings.bound.iter().find(|(known, ..)| *known == name.text) {
            let message = format!("`{}` is bound twice in one pattern", name.text);
            self.report(Diagnostic::error(codes::V0217, name.span, message).also(*first, "first bound here"));
            return PatternKind::Error;
        }
        let shared =
            bindings.shared.as_ref().and_then(|shared| shared.iter().find(|(known, ..)| *known == name.text));
        let id = match shared {
            Some(&(_, id, first)) => {
                self.checker.refer(name.span, first);
                let known = self.locals[id].ty.clone();
                match self.infer.join(&known, ty) {
                    Some(joined) => self.locals[id].ty = joined,
                    None => self.mismatch(
                        name.span,
                        ty,
                        &known,
                        format_args!("`{}`, as in the first alternative,", name.text),
                    ),
                }
                id
            }
            None => {
                let id = self.new_local(&name.text, name.span, ty.clone(), false);
                self.info[id].ghost = bindings.ghost;
                id
            }
        };
        bindings.bound.push((name.text.clone(), id, name.span));
        PatternKind::Bind(id)
    }

    fn literal(&mut self, p: &ast::Pattern, ty: &Ty, own: &Ty, kind: PatternKind) -> PatternKind {
        if self.infer.coerce(own, ty) {
            return kind;
        }
        self.wrong_pattern(p.span, ty, &format!("a literal of type `{}`", self.checker.show(own)));
        PatternKind::Error
    }

    fn wrong_pattern(&mut self, span: Span, ty: &Ty, what: &str) {
        let shown = self.show(ty);
        self.report(
            Diagnostic::error(codes::V0317, span, format!("{what} cannot match a value of type `{shown}`"))
                .label(format!("the matched value is of type `{shown}`")),
        );
    }

    fn tuple_pattern(
        &mut self,
        span: Span,
        parts: &[ast::Pattern],
        ty: &Ty,
        bindings: &mut Bindings,
    ) -> PatternKind {
        let known = self.infer.shallow(ty);
        let types: Vec<Ty> = match known {
            Ty::Tuple(types) if types.len() == parts.len() => types,
            Ty::Infer(_) => {
                let types: Vec<Ty> = parts.iter().map(|_| self.infer.fresh()).collect();
                self.infer.coerce(&Ty::Tuple(types.clone()), ty);
                types
            }
            Ty::Error => vec![Ty::Error; parts.len()],
            _ => {
                self.wrong_pattern(span, ty, &format!("a tuple of {}", parts.len()));
                vec![Ty::Error; parts.len()]
            }
        };
        PatternKind::Tuple(
            parts.iter().zip(&types).map(|(part, ty)| self.pattern(part, ty, bindings)).collect(),
        )
    }

    fn list_pattern(
        &mut self,
        span: Span,
        front: &[ast::Pattern],
        rest: Option<&Option<ast::Name>>,
        ty: &Ty,
        bindings: &mut Bindings,
    ) -> PatternKind {
        let element = match self.infer.shallow(ty) {
            Ty::List(t) => *t,
            Ty::Infer(_) => {
                let element = self.infer.fresh();
                self.infer.coerce(&Ty::List(Box::new(element.clone())), ty);
                element
            }
            Ty::Error => Ty::Error,
            _ => {
                self.wrong_pattern(span, ty, "a list");
                Ty::Error
            }
        };
        let front = front.iter().map(|part| self.pattern(part, &element, bindings)).collect();
        let rest = rest.map(|name| {
            let name = name.as_ref().filter(|name| name.text != "_")?;
            match self.bind_name(name, &Ty::List(Box::new(element.clone())), bindings) {
                PatternKind::Bind(id) => Some(id),
                _ => None,
            }
        });
        PatternKind::List(front, rest)
    }

    /// Checks alternatives, which must all bind the same names.
    fn or_pattern(&mut self, alternatives: &[ast::Pattern], ty: &Ty, bindings: &mut Bindings) -> PatternKind {
        let outer = bindings.bound.len();
        let mut first: Option<Vec<(SmolStr, LocalId, Span)>> = None;
        let mut patterns = Vec::new();
        let enclosing = bindings.shared.clone();
        for alternative in alternatives {
            bindings.bound.truncate(outer);
            if let Some(first) = &first {
                let mut shared = first.clone();
                shared.extend(enclosing.iter().flatten().cloned());
                bindings.shared = Some(shared);
            }
            patterns.push(self.pattern(alternative, ty, bindings));
            let own = &bindings.bound[outer..];
            match &first {
                None => first = Some(own.to_vec()),
                Some(first) => {
                    let missing = first.iter().find(|(name, ..)| !own.iter().any(|(n, ..)| n == name));
                    let extra = own.iter().find(|(name, ..)| !first.iter().any(|(n, ..)| n == name));
                    if let Some((name, ..)) = missing.or(extra) {
                        let message = format!("`{name}` is not bound in every alternative");
                        self.error(codes::V0216, alternative.span, message);
                    }
                }
            }
        }
        bindings.shared = enclosing;
        bindings.bound.truncate(outer);
        bindings.bound.extend(first.into_iter().flatten());
        PatternKind::Or(patterns)
    }

    #[expect(clippy::too_many_arguments, reason = "they are the parts of one pattern")]
    fn constructor_pattern(
        &mut self,
        span: Span,
        qualifier: Option<&ast::Name>,
        name: &ast::Name,
        args: Option<&[ast::PatternArg]>,
        rest: bool,
        ty: &Ty,
        bindings: &mut Bindings,
    ) -> PatternKind {
        let Some(ctor) = self.pattern_ctor(qualifier, name, ty) else {
            self.error_args(args.unwrap_or_default(), bindings);
            return PatternKind::Error;
        };
        let instance = self.instance(ctor);
        self.infer.harden(&instance.vars);
        if !self.infer.coerce(ty, &instance.ty) {
            self.wrong_ctor(name, ctor, ty);
            self.error_args(args.unwrap_or_default(), bindings);
            return PatternKind::Error;
        }
        if matches!(ctor, CtorRef::Input(_) | CtorRef::Output(_))
            && matches!(self.env.context, Context::Handler)
        {
            self.belongs(ctor, name.span);
        }
        let declaration = self.checker.variant(self.env.owner, ctor).map_or(Span::default(), |v| v.span);
        let mut slots: Vec<Option<Pattern>> = vec![None; instance.fields.len()];
        let given = args.unwrap_or_default();
        let mut position = 0;
        let mut failed = false;
        for arg in given {
            let at = match &arg.label {
                None => {
                    position += 1;
                    Some(position - 1)
                }
                Some(label) => {
                    self.checker.refer_to_label(label.span, declaration, &label.text);
                    self.warn_of_type_as_pattern(label, arg.pattern.span);
                    let at = instance.fields.iter().position(|(field, _)| *field == label.text);
                    if at.is_none() {
                        let message = format!("`{}` has no field `{}`", name.text, label.text);
                        let report = Diagnostic::error(codes::V0305, label.span, message);
                        let known = instance.fields.iter().map(|(field, _)| field.as_str());
                        self.report(did_you_mean(report, label.span, &label.text, known));
                        failed = true;
                    }
                    at
                }
            };
            let field_ty = at.and_then(|at| instance.fields.get(at)).map_or(Ty::Error, |(_, ty)| ty.clone());
            let pattern = self.pattern(&arg.pattern, &field_ty, bindings);
            match at.and_then(|at| slots.get_mut(at)) {
                Some(slot @ None) => *slot = Some(pattern),
                Some(Some(_)) => {
                    self.error(
                        codes::V0306,
                        arg.pattern.span,
                        format!("a field of `{}` is matched twice", name.text),
                    );
                    failed = true;
                }
                None => {}
            }
        }
        for (slot, (label, ty)) in slots.iter_mut().zip(&instance.fields) {
            if slot.is_none() && self.checker.has_default(declaration, label) {
                *slot = Some(wildcard(span, ty.clone()));
            }
        }
        // A pattern with labels may leave out any field.
        let rest = rest || given.iter().any(|arg| arg.label.is_some());
        self.pattern_arity(span, name, &instance.fields, &slots, (args.is_some(), position, rest, failed));
        let fields = slots.into_iter().zip(&instance.fields).map(|(slot, (_, ty))| {
            slot.unwrap_or_else(|| Pattern { span, ty: ty.clone(), kind: PatternKind::Wildcard })
        });
        PatternKind::Ctor(ctor, fields.collect())
    }

    /// `on input Book(seat: string)` binds a variable with the name `string`.
    fn warn_of_type_as_pattern(&mut self, label: &ast::Name, pattern: Span) {
        let written = self.checker.source_of(pattern);
        if matches!(written, "int" | "string" | "bool") {
            let message = format!("`{written}` is a type, but here it names a new variable");
            let warning = Diagnostic::warning(codes::V0601, pattern, message);
            let advice = format!("a pattern has no types: write `{0}: {0}`", label.text);
            self.report(warning.fix(advice, pattern, label.text.as_str()));
        }
    }

    /// Reports too many or too few parts. A constructor with fields needs parentheses.
    fn pattern_arity(
        &mut self,
        span: Span,
        name: &ast::Name,
        fields: &[(SmolStr, Ty)],
        slots: &[Option<Pattern>],
        (parens, positions, rest, failed): (bool, usize, bool, bool),
    ) {
        if failed {
            return;
        }
        let shape = || {
            let names: Vec<&str> =
                fields.iter().map(|(n, _)| if n.is_empty() { "x" } else { n.as_str() }).collect();
            format!("{}({})", name.text, names.join(", "))
        };
        if positions > fields.len() {
            let report = Diagnostic::error(
                codes::V0303,
                span,
                format!("`{}` has {}, but {positions} are matched", name.text, count_fields(fields.len())),
            );
            self.report(if fields.is_empty() {
                report
            } else {
                report.note(format!("its form is `{}`", shape()))
            });
            return;
        }
        if rest || slots.iter().all(Option::is_some) {
            return;
        }

        let missing =
            fields.iter().zip(slots).filter(|(_, slot)| slot.is_none()).map(|((field, _), _)| field.as_str());
        let left_out = match missing.clone().next() {
            Some("") | None => "the value in".to_string(),
            Some(_) => format!("{} of", crate::check::resolve::suggest::listed(missing)),
        };
        let mut report = Diagnostic::error(
            codes::V0304,
            span,
            format!("this pattern leaves out {left_out} `{}`", name.text),
        );
        report = if parens {
            report.note("end it with `..` to ignore the other fields")
        } else {
            report.fix(
                format!("write `{}(..)` to match any value in it", name.text),
                name.span.after(),
                "(..)",
            )
        };
        self.report(report.note(format!("its form is `{}`", shape())));
    }

    fn error_args(&mut self, args: &[ast::PatternArg], bindings: &mut Bindings) {
        for arg in args {
            self.pattern(&arg.pattern, &Ty::Error, bindings);
        }
    }

    fn wrong_ctor(&mut self, name: &ast::Name, ctor: CtorRef, ty: &Ty) {
        let shown = self.show(ty);
        let own = self.instance(ctor);
        let own = self.show(&own.ty);
        let mut report = Diagnostic::error(
            codes::V0317,
            name.span,
            format!("`{}` cannot match a value of type `{shown}`", name.text),
        )
        .label(format!("this is a constructor of `{own}`"));
        if let Ty::Data(id, _) = self.infer.shallow(ty) {
            let known: Vec<SmolStr> =
                self.checker.program.types[id].ctors.iter().map(|c| c.name.clone()).collect();
            report = did_you_mean(report, name.span, &name.text, known.iter().map(SmolStr::as_str));
            report = report.note(format!(
                "`{shown}` has {}",
                crate::check::resolve::suggest::listed(known.iter().map(SmolStr::as_str))
            ));
        }
        self.report(report);
    }

    /// The constructor that a pattern for values of type `ty` names; reports if there is none.
    fn pattern_ctor(&mut self, qualifier: Option<&ast::Name>, name: &ast::Name, ty: &Ty) -> Option<CtorRef> {
        self.offer_patterns(name, ty);
        let known = self.infer.shallow(ty);
        if known == Ty::Error && qualifier.is_none() {
            return None;
        }
        if let Some(qualifier) = qualifier {
            return self.qualified(qualifier, name);
        }
        if known == Ty::Event && (name.text == "Input" || name.text == "Output") {
            return Some(CtorRef::Event(u32::from(name.text == "Output")));
        }
        if let Ty::Message | Ty::Input | Ty::Output = known
            && self.env.context == Context::Rule
        {
            self.opaque(name.span);
            return None;
        }
        if let Ty::Subject(_) = known {
            let shown = self.show(&known);
            self.report(
                Diagnostic::error(
                    codes::V0415,
                    name.span,
                    format!("a value of type `{shown}` cannot be destructured here"),
                )
                .note("a transformer does not know the declarations of its subject"),
            );
            return None;
        }
        match self.ctor_or_kind(name, Some(&known))? {
            CtorOrKind::Ctor(ctor) => Some(ctor),
            CtorOrKind::Kind(_) => {
                let message = format!("`{}` is a kind of node: it cannot be matched", name.text);
                self.report(
                    Diagnostic::error(codes::V0317, name.span, message)
                        .note("compare with `==`, or test `n in Client`"),
                );
                None
            }
        }
    }

    pub(crate) fn opaque(&mut self, span: Span) {
        self.report(
            Diagnostic::error(codes::V0415, span, "a network cannot look into messages and inputs").note(
                "a network works with every system: it can only compare, copy and move messages and inputs",
            ),
        );
    }
}

fn count_fields(count: usize) -> String {
    match count {
        0 => "no fields".into(),
        1 => "1 field".into(),
        n => format!("{n} fields"),
    }
}
