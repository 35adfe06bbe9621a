//! Function literals. One is checked as a part of the body around it, and then lifted into a `fn` whose first
//! parameters are its [captures](super::captures).

use crate::build::fresh;
use crate::check::body::build::{error, make};
use crate::check::body::effects::EffectFree;
use crate::check::body::summaries::{BodyId, Effects};
use crate::check::body::taint::Taint;
use crate::check::body::usefulness::refutation;
use crate::check::body::{BodyChecker, Scope};
use crate::check::items::constants::constant_def;
use crate::check::resolve::owner::Owner;
use crate::hir::{Code, Expr, ExprKind, FnDef, FnId, FnRole, FnTy, Pattern, PatternKind, Stmt, StmtKind, Ty};
use crate::order::WrittenOrder;
use crate::visit::{TreeNode, VisitorMut, preorder};
use cranelift_entity::{EntityRef, PrimaryMap};
use smol_str::SmolStr;
use std::fmt;
use verdi_diagnostics::{Diagnostic, Span, codes};
use verdi_syntax::ast;

pub(crate) const PURE_NOTE: &str =
    "a function literal only computes a value: return it, and act on it after the call";

/// The literals of a body.
#[derive(Default)]
pub(crate) struct Literals {
    /// The innermost literal around the current code.
    current: Option<OpenLiteral>,
    /// The literals that wait for the final types of the body, inner ones first.
    pub(crate) lifted: Vec<LiftedLiteral>,
}

impl Literals {
    /// Whether the current code is the body of a literal.
    pub(crate) fn is_inside(&self) -> bool {
        self.current.is_some()
    }
}

#[derive(Clone, Copy)]
struct OpenLiteral {
    /// The number of variables before its own.
    first_local: usize,
    /// The length of [`BodyChecker::effect_free`] directly in its body.
    effect_free_depth: usize,
}

/// A literal with variables of its own.
pub(crate) struct LiftedLiteral {
    id: FnId,
    /// Its parameters are only the captures so far.
    pub(crate) code: Code,
    patterns: Vec<Pattern>,
    result: Ty,
}

impl LiftedLiteral {
    pub(crate) fn visit(&mut self, visitor: &mut impl VisitorMut) {
        visitor.visit_code(&mut self.code);
        visitor.walk_patterns(&mut self.patterns);
        visitor.visit_ty(self.code.body.span, &mut self.result);
    }
}

impl BodyChecker<'_, '_> {
    pub(crate) fn is_in_literal(&self) -> bool {
        self.literals.current.is_some()
    }

    /// Whether a `return` at this place leaves a literal.
    pub(crate) fn returns_from_literal(&self) -> bool {
        self.literals.current.is_some_and(|open| open.effect_free_depth == self.effect_free.len())
    }

    /// Reports if a literal changes anything but its own variable. Returns whether it does.
    pub(crate) fn refuse_change_in_literal(&mut self, name: &ast::Name) -> bool {
        let Some(open) = self.literals.current else { return false };
        let is_own = self.find_local(&name.text).is_some_and(|id| id.index() >= open.first_local);
        if is_own || !self.is_value(name) {
            return false;
        }

        let message = format!("a function literal cannot change `{}`", name.text);
        self.report(Diagnostic::error(codes::V0403, name.span, message).note(PURE_NOTE));
        true
    }

    /// Checks a literal. `what` describes its role in messages.
    pub(super) fn function_literal(
        &mut self,
        span: Span,
        literal: &ast::FunctionLiteral,
        expected: &FnTy,
        what: fmt::Arguments<'_>,
    ) -> Expr {
        let head = Span { end: literal.body.span.start, ..span };
        let head = self.checker.trimmed(head);
        let ty = Ty::Fn(Box::new(expected.clone()));
        if literal.params.len() != expected.params.len() {
            let count = crate::check::body::args::arguments(literal.params.len());
            let message = format!("{what} must be of type `{}`, but this takes {count}", self.show(&ty));
            let note = "write `_` for a parameter that the function does not need";
            self.report(Diagnostic::error(codes::V0303, head, message).note(note));
            return error(span);
        }

        let first_call = self.effects.calls.len();
        let (mut patterns, body) = self.in_literal(|this| {
            let patterns = this.literal_params(literal, &expected.params);
            (patterns, this.body_of(&literal.body, &expected.result, head, "this function"))
        });
        let (code, captures) = self.lift(span, &mut patterns, body);

        let id = self.declare_literal(span, literal.name.as_ref());
        let world = self.first_world_read(&code.body);
        let calls = self.effects.calls[first_call..].to_vec();
        self.checker.program.fns[id].reads_world = world.is_some();
        self.checker.effects.bodies.push((BodyId::Fn(id), Effects { world, calls, ..Effects::default() }));
        self.literals.lifted.push(LiftedLiteral { id, code, patterns, result: expected.result.clone() });

        let type_args = self.env.ty_params.iter().map(|(_, param)| Ty::Param(*param)).collect();
        make(span, ty, ExprKind::Call(id, type_args, captures))
    }

    /// Runs `check` in the scope of a new literal.
    fn in_literal<R>(&mut self, check: impl FnOnce(&mut Self) -> R) -> R {
        let open =
            OpenLiteral { first_local: self.locals.len(), effect_free_depth: self.effect_free.len() + 1 };
        let outer = self.literals.current.replace(open);
        let result = self.result.take();
        let settled_words = self.settled_words.take();
        let ghost_result = self.effects.ghost_result;

        let checked = self.without_effects(EffectFree::Literal, |this| this.scoped(check));

        self.literals.current = outer;
        self.result = result;
        self.settled_words = settled_words;
        self.effects.ghost_result = ghost_result;
        checked
    }

    /// Brings the parameters of a literal into scope. `given` has the types of their arguments.
    fn literal_params(&mut self, literal: &ast::FunctionLiteral, given: &[Ty]) -> Vec<Pattern> {
        let mut names = Scope::default();
        let mut patterns = Vec::new();
        for ((pattern, written), given) in literal.params.iter().zip(given) {
            let ty = self.literal_param_ty(pattern.span, written.as_ref(), given);
            self.scopes.push(Scope::default());
            patterns.push(self.bind_inferred(pattern, &ty, Taint::default(), written.is_none()));

            for (text, id) in self.scopes.pop().unwrap_or_default() {
                self.info[id].parameter = true;
                let known = names.insert(text.clone(), id).map(|known| self.locals[known].span);
                self.name_local(&text, id);
                self.checker.is_new(known, &ast::Name { text, span: self.locals[id].span }, "parameter");
            }
        }
        patterns
    }

    fn literal_param_ty(&mut self, span: Span, written: Option<&ast::Type>, given: &Ty) -> Ty {
        // The body relies on this type, so neither its result nor a later argument may widen it.
        self.infer.harden_within(given);

        if let Some(written) = written {
            let stated = self.checker.resolve_type(&self.env.types(), written);
            if !self.infer.coerce(given, &stated) {
                self.mismatch(written.span, &stated, given, format_args!("this parameter"));
            }
            return stated;
        }

        let ty = self.infer.resolve(given);
        if !matches!(ty, Ty::Infer(_)) {
            return ty;
        }
        if !self.has_errors() {
            let message = "the other arguments do not determine the type of this parameter";
            let note = format!("state it, as in `{}: int`", self.checker.text_of(span));
            self.report(Diagnostic::error(codes::V0341, span, message).note(note));
        }
        Ty::Error
    }

    /// Adds the function for a literal, without its code.
    fn declare_literal(&mut self, span: Span, name: Option<&ast::Name>) -> FnId {
        let owner = self.env.owner;
        if let Some(name) = name {
            // Some code is checked twice, such as that of a check with `for`.
            let first = *self.checker.functions.names.entry((owner, name.text.clone())).or_insert(name.span);
            let is_taken = first != name.span && self.checker.members(owner).is_some();
            self.checker.is_new(is_taken.then_some(first), name, "function literal");
        }
        if self.is_at_node() {
            let source = on_one_line(self.checker.source_of(span));
            self.checker.functions.sources.insert(span, source);
        }

        let id = self.checker.program.fns.push(FnDef {
            role: FnRole::Literal { is_named: name.is_some() },
            system: owner.system(),
            transformer: owner.transformer(),
            is_constant: false,
            type_params: self.env.ty_params.iter().map(|(_, param)| *param).collect(),
            ..constant_def(name.map_or("literal".into(), |name| name.text.clone()), span)
        });
        if let Owner::Network(network) = owner {
            self.checker.program.networks[network].fns.push(id);
        }
        id
    }

    /// Where the body of a literal reads the world, itself or in a function that is already known to.
    fn first_world_read(&self, body: &Expr) -> Option<Span> {
        let mut found = None;
        preorder(body, |node| {
            let TreeNode::Expr(expr) = node else { return };
            let reads_world = match &expr.kind {
                ExprKind::Call(id, ..) => self.checker.program.fns[*id].reads_world,
                ExprKind::NodeField(..)
                | ExprKind::Now(Some(_))
                | ExprKind::InnerState(Some(_))
                | ExprKind::Monitor(..)
                | ExprKind::Packets
                | ExprKind::Timers(_)
                | ExprKind::Trace
                | ExprKind::Waiting(_) => true,
                _ => false,
            };
            found = found.or(reads_world.then_some(expr.span));
        });
        found
    }

    /// Gives the functions of the body's literals their code, once all types are known.
    pub(crate) fn define_literals(&mut self) {
        for LiftedLiteral { id, mut code, patterns, result } in std::mem::take(&mut self.literals.lifted) {
            WrittenOrder { locals: &mut code.locals, procs: &PrimaryMap::new() }.visit_expr(&mut code.body);

            let mut unpacking = Vec::new();
            for pattern in patterns {
                if let Some(report) = refutation(self.checker, &pattern, "a parameter") {
                    self.report(report.note("give the parameter a name, and `match` on it in the body"));
                }
                if let PatternKind::Bind(param) = pattern.kind {
                    code.params.push(param);
                    continue;
                }
                code.params.push(code.locals.next_key());
                let (argument, _) = fresh(&mut code.locals, "#argument", pattern.span, pattern.ty.clone());
                if !matches!(pattern.kind, PatternKind::Wildcard) {
                    unpacking.push(Stmt { span: pattern.span, kind: StmtKind::Let(pattern, argument) });
                }
            }
            if let ExprKind::Block(stmts, _) = &mut code.body.kind {
                stmts.splice(0..0, unpacking);
            }

            let def = &mut self.checker.program.fns[id];
            def.code = code;
            def.result = result;
            if self.checker.foresight.is_late {
                self.checker.functions.late_literals.push(id);
            }
        }
    }
}

/// Source text without comments, and with semicolons between its statements.
fn on_one_line(source: &str) -> SmolStr {
    let mut joined = String::new();
    for line in source.lines().map(|line| without_comment(line).trim()).filter(|line| !line.is_empty()) {
        let ends_statement = joined.ends_with(|c: char| c.is_alphanumeric() || "_\")]}".contains(c));
        let is_continuation = ["else ", "for ", "if "].iter().any(|word| line.starts_with(word))
            && (line.starts_with("else ") || !line.contains('{'));
        let begins_statement = line.starts_with(|c: char| c.is_alphanumeric() || "_\"([!".contains(c));
        if ends_statement && begins_statement && !is_continuation {
            joined.push(';');
        }
        joined.push(' ');
        joined.push_str(line);
    }
    joined.trim_start().into()
}

fn without_comment(line: &str) -> &str {
    let mut is_in_string = false;
    let mut chars = line.char_indices();
    while let Some((at, c)) = chars.next() {
        match c {
            '\\' => _ = chars.next(),
            '"' => is_in_string = !is_in_string,
            '/' if !is_in_string && line[at..].starts_with("//") => return &line[..at],
            _ => {}
        }
    }
    line
}
