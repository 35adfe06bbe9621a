//! Emits code: expressions, statements and patterns.
//!
//! Verdi has only values, so the emitter decides who owns them in Rust. The last use of a variable moves it. Numbers are copied.
//! Everything else is borrowed if possible, and otherwise cloned, which is cheap because collections share their memory. `match` and
//! `for` borrow their operand, unless the code inside changes it.

mod annotations;
mod branch;
mod collect;
mod dispatch;
mod expr;
mod jumps;
mod ops;
mod pattern;
mod place;
mod rust_expr;
mod stmt;
mod time;
mod uses;

use crate::Emitter;
use crate::names::{NameScope, bare, snake};
use rust_expr::{Ownership, Precedence, RustExpr};
use rustc_hash::{FxHashMap, FxHashSet};
use std::collections::BTreeSet;
use uses::{ReadSet, VariableUses};
use verdi_diagnostics::Span;
use verdi_hir::hir::{Code, Expr, ExprKind, Kind, Label, LocalId, PlaceRoot};

/// The statement that tells the runtime that no handler has taken an input. It is not part of any
/// fingerprint.
pub(crate) const UNHANDLED: &str = "verdi_runtime::machine::unhandled();\n";

/// The declaration that contains the code.
#[derive(Clone, Copy)]
pub(crate) enum Site<'a> {
    /// A function.
    Function,
    /// A handler or proc of a kind.
    Node(&'a Kind),
    /// The initial value of a field.
    Initial,
}

/// How the function around a body returns.
#[derive(Clone, Copy, Default)]
pub(crate) struct ReturnForm {
    /// Whether it returns a value.
    pub(crate) has_value: bool,
    /// Whether it returns a `Result`.
    pub(crate) in_result: bool,
}

/// Emits the code of one function.
pub(crate) struct Body<'e, 'a> {
    pub(crate) emitter: &'e mut Emitter<'a>,
    code: &'a Code,
    site: Site<'a>,
    pub(crate) returns: ReturnForm,
    /// The names of variables in Rust.
    names: FxHashMap<LocalId, String>,
    /// All names that a new variable cannot have.
    scope: NameScope,
    /// Variables whose value in Rust is a reference.
    references: FxHashSet<LocalId>,
    /// Variables whose value in Rust is a box.
    boxes: FxHashSet<LocalId>,
    uses: VariableUses,
    /// The number of loops around the current code.
    loop_depth: usize,
    /// The scopes around the current code, the innermost last, each with the statement that leaves it.
    jumps: Vec<(Label, String)>,
    /// The number of loops around the binding of each variable. Code in further loops may run again, and so cannot move the variable.
    bound_at_depth: FxHashMap<LocalId, usize>,
    /// The number of loops around the current `return` statement. It runs at most once, so it can move variables from outside these loops.
    return_depth: Option<usize>,
    /// Variables that patterns around the current code borrow, so that it cannot move them.
    borrowed_by_patterns: Vec<LocalId>,
    /// A variable or field that the next statement assigns. The current one can move its value out.
    overwritten: Option<PlaceRoot>,
    /// The current expression or statement.
    span: Span,
    /// The result of code that tries handlers, which it reaches if none takes the input.
    unhandled_result: Option<&'a Expr>,
    /// Whether the next loop is the one in which a timer looks for a wait to end.
    seeks_wait: bool,
    /// Whether any emitted expression can fault.
    pub(crate) faults: bool,
    /// Parameters that some code clones because it needs to own them.
    pub(crate) cloned_params: BTreeSet<LocalId>,
}

impl<'e, 'a> Body<'e, 'a> {
    pub(crate) fn new(emitter: &'e mut Emitter<'a>, code: &'a Code, site: Site<'a>) -> Self {
        let uses = VariableUses::of(Some(&code.body), &[]);
        Self::with_uses(emitter, code, site, uses)
    }

    fn with_uses(emitter: &'e mut Emitter<'a>, code: &'a Code, site: Site<'a>, uses: VariableUses) -> Self {
        let mut scope = emitter.reserved.clone();
        if let Site::Initial = site {
            scope.extend(["me".to_owned()]);
        }
        Self {
            emitter,
            code,
            site,
            returns: ReturnForm::default(),
            names: FxHashMap::default(),
            scope,
            references: FxHashSet::default(),
            boxes: FxHashSet::default(),
            uses,
            loop_depth: 0,
            jumps: Vec::new(),
            bound_at_depth: FxHashMap::default(),
            return_depth: None,
            borrowed_by_patterns: Vec::new(),
            overwritten: None,
            span: code.body.span,
            unhandled_result: None,
            seeks_wait: false,
            faults: false,
            cloned_params: BTreeSet::new(),
        }
    }

    /// Declares a parameter.
    pub(crate) fn param(&mut self, param: LocalId, borrowed: bool) -> String {
        let ty = self.emitter.ty(&self.code.locals[param].ty);
        let name = self.bind(param);
        if borrowed {
            self.references.insert(param);
            return format!("{name}: &{ty}");
        }
        format!("{}{name}: {ty}", self.mutable(param))
    }

    /// Keeps variables from having some names.
    pub(crate) fn reserve(&mut self, names: &[&str]) {
        self.scope.extend(names.iter().map(|name| (*name).to_owned()));
    }

    /// Declares a variable that other code binds to a reference. Returns its name.
    pub(crate) fn reference(&mut self, local: LocalId) -> String {
        self.references.insert(local);
        self.bind(local)
    }

    /// Binds a variable and returns its name, which starts with `_` if the variable is unused.
    fn bind(&mut self, local: LocalId) -> String {
        if let Some(name) = self.names.get(&local) {
            // The alternatives of a pattern bind the same variables.
            return name.clone();
        }
        let name = snake(&self.code.locals[local].name);
        let name = if self.uses.is_used(local) { name } else { format!("_{}", bare(&name)) };
        let name = self.scope.unique(name);
        self.names.insert(local, name.clone());
        self.bound_at_depth.insert(local, self.loop_depth);
        name
    }

    fn mutable(&self, local: LocalId) -> &'static str {
        if self.uses.is_assigned(local) { "mut " } else { "" }
    }

    fn fresh(&mut self, name: &str) -> String {
        self.scope.unique(name.to_owned())
    }

    /// An expression that returns from the function if `result` is a fault.
    fn fault(&mut self, result: String) -> RustExpr {
        self.faults = true;
        RustExpr::atom(format!("{result}?"))
    }

    /// A call of the runtime that returns from the function if it faults. `callee` may begin with a receiver.
    fn checked(&mut self, callee: &str, args: &str) -> RustExpr {
        self.fault(format!("{callee}({}{args})", crate::lines::mark(self.span)))
    }

    /// Emits the code at a span.
    fn at<T>(&mut self, span: Span, emit: impl FnOnce(&mut Self) -> T) -> T {
        let outer = std::mem::replace(&mut self.span, span);
        let emitted = emit(self);
        self.span = outer;
        emitted
    }

    /// The code of a function, handler or proc.
    pub(crate) fn function_body(&mut self) -> String {
        self.tail(&self.code.body)
    }

    /// Makes code that tries the handlers of inputs report if none takes the input.
    pub(crate) fn report_unhandled(&mut self) {
        if let ExprKind::Block(_, result) = &self.code.body.kind {
            self.unhandled_result = result.as_deref();
        }
    }

    /// The initial value of a field.
    pub(crate) fn initial(&mut self) -> String {
        self.value_of(&self.code.body)
    }

    /// The code for a value that the surrounding code owns.
    pub(crate) fn value_of(&mut self, e: &'a Expr) -> String {
        self.owned(e).text()
    }

    /// An expression whose value the surrounding code can own.
    fn owned(&mut self, e: &'a Expr) -> RustExpr {
        let expr = self.expr(e);
        self.own(expr, self.emitter.is_copy(&e.ty))
    }

    fn own(&mut self, expr: RustExpr, copy: bool) -> RustExpr {
        match (expr.ownership, copy) {
            (Ownership::Owned, _) | (Ownership::Place, true) => expr.with_ownership(Ownership::Owned),
            (Ownership::Reference, true) => RustExpr::unary(format!("*{}", expr.operand(Precedence::Unary))),
            (Ownership::OptionalReference, true) => {
                RustExpr::atom(format!("{}.copied()", expr.operand(Precedence::Atom)))
            }
            (Ownership::OptionalReference, false) => {
                RustExpr::atom(format!("{}.cloned()", expr.operand(Precedence::Atom)))
            }
            (Ownership::Place, false) if expr.movable => expr.with_ownership(Ownership::Owned),
            (Ownership::Place | Ownership::Reference, false) => {
                self.cloned_params.extend(expr.variable);
                RustExpr::atom(format!("{}.clone()", expr.operand(Precedence::Atom)))
            }
        }
    }

    /// An expression that is evaluated before `others`. It is cloned if one of these may change what it reads.
    fn read_before(&mut self, e: &'a Expr, others: &[Expr]) -> RustExpr {
        let read_set = ReadSet::of(e);
        let changed = others.iter().any(|other| read_set.is_changed_by(other, &self.emitter.procs));
        let expr = self.typed(e);
        if expr.ownership == Ownership::Owned {
            expr
        } else if changed {
            self.own(expr, self.emitter.is_copy(&e.ty))
        } else {
            self.uses.keep_during(&read_set, others.iter());
            expr
        }
    }

    /// A reference to the value of an expression.
    pub(crate) fn borrowed(&mut self, e: &'a Expr) -> String {
        self.borrowed_before(e, &[])
    }

    /// Like [`Self::borrowed`], for an expression that is evaluated before `others`.
    fn borrowed_before(&mut self, e: &'a Expr, others: &[Expr]) -> String {
        let expr = self.read_before(e, others);
        match expr.ownership {
            Ownership::Reference => expr.operand(Precedence::Unary),
            Ownership::OptionalReference => {
                let owned = self.own(expr, self.emitter.is_copy(&e.ty));
                format!("&{}", owned.operand(Precedence::Unary))
            }
            Ownership::Owned | Ownership::Place => format!("&{}", expr.operand(Precedence::Unary)),
        }
    }

    /// Like [`Self::borrowed_before`], for a parameter whose type is known to be a reference: Rust turns `&Box<T>` into `&T` there.
    fn reference_argument(&mut self, e: &'a Expr, others: &[Expr]) -> String {
        let ExprKind::Local(local) = e.kind else { return self.borrowed_before(e, others) };
        if !self.boxes.contains(&local) {
            return self.borrowed_before(e, others);
        }
        self.uses.count(local);
        let name = self.name(local);
        if self.references.contains(&local) { name } else { format!("&{name}") }
    }

    /// The receiver of a method that takes `&self`, whose arguments are `args`.
    fn receiver(&mut self, e: &'a Expr, args: &[Expr]) -> String {
        let expr = self.read_before(e, args);
        let expr = if expr.ownership == Ownership::OptionalReference {
            self.own(expr, self.emitter.is_copy(&e.ty))
        } else {
            expr
        };
        expr.operand(Precedence::Atom)
    }
}
