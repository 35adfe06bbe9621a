//! Expressions.

use super::branch::join_conditions;
use super::rust_expr::{Ownership, Precedence, RustExpr};
use super::uses::ReadSet;
use super::{Body, Site};
use crate::data::Shape;
use crate::literal::{duration_literal, text_literal};
use crate::members::field_path;
use crate::names::labels;
use verdi_core::{KindId, Op};
use verdi_diagnostics::Span;
use verdi_hir::hir::{CtorRef, Expr, ExprKind, FieldId, FoldKind, LocalId, PlaceRoot, ProcId, ProcRole, Ty};

/// The names of parameters that the emitter adds to methods.
const PARAMETERS: &[&str] = &["fx", "me", "input", "caller", "message", "source", "timer"];

/// The name for a call of a function. If a parameter could hide it, this is its path.
fn path(module: &str, name: &str) -> String {
    if PARAMETERS.contains(&name) { format!("super::{module}::{name}") } else { name.to_owned() }
}

impl<'a> Body<'_, 'a> {
    pub(super) fn expr(&mut self, e: &'a Expr) -> RustExpr {
        self.at(e.span, |body| body.value(e))
    }

    fn value(&mut self, e: &'a Expr) -> RustExpr {
        match &e.kind {
            ExprKind::Int(value) if *value < 0 => RustExpr::unary(value.to_string()),
            ExprKind::Int(value) => RustExpr::atom(value.to_string()),
            ExprKind::Duration(us) if e.ty == Ty::Time => {
                RustExpr::atom(format!("{}::from_micros({us})", self.emitter.names.time))
            }
            ExprKind::Duration(us) => RustExpr::atom(duration_literal(*us)),
            ExprKind::Now(None) => RustExpr::atom(format!("{}::now()", self.emitter.names.time)),
            ExprKind::Bool(value) => RustExpr::atom(value.to_string()),
            ExprKind::Str(text) => RustExpr::atom(text_literal(text)),
            ExprKind::Local(local) => self.local(*local),
            ExprKind::Param(at) => self.parameter(*at),
            ExprKind::SelfNode => RustExpr::atom(self.me().to_owned()),
            ExprKind::Field(field) if self.overwritten == Some(PlaceRoot::Field(*field)) => {
                RustExpr::atom(format!("take(&mut {})", self.field(*field)))
            }
            ExprKind::Field(field) => RustExpr::place(self.field(*field)),
            ExprKind::FirstCaller => RustExpr::atom("Caller::ANYBODY".to_owned()),
            ExprKind::NodeIs(node, kind) => {
                let is = self.emitter.names.kinds[kind].is();
                RustExpr::atom(format!("{}.{is}()", self.receiver(node, &[])))
            }
            ExprKind::Nodes(kind) => RustExpr::atom(format!("List::from({})", self.nodes(*kind))),
            ExprKind::SingleNode(kind) => RustExpr::atom(self.nodes(Some(*kind))),
            ExprKind::Tuple(parts) => self.tuple(parts),
            ExprKind::List(items) => self.collection("List", items),
            ExprKind::Set(items) => self.collection("Set", items),
            ExprKind::Map(pairs) => self.map(pairs),
            ExprKind::Comprehension(element, clauses) => self.comprehension(&e.ty, element, clauses),
            ExprKind::MapComprehension(key, value, clauses) => self.map_comprehension(key, value, clauses),
            ExprKind::Count(clauses) => self.count(clauses),
            ExprKind::Fold(FoldKind::Sum, term, clauses) => self.sum(term, clauses),
            ExprKind::Fold(FoldKind::Max, term, clauses) => self.extreme("greatest", term, clauses),
            ExprKind::Fold(FoldKind::Min, term, clauses) => self.extreme("least", term, clauses),
            ExprKind::Quantifier(forall, clauses, property) => self.quantifier(*forall, clauses, property),
            ExprKind::Make(ctor, fields) => self.make(e, *ctor, fields),
            ExprKind::Copy(ctor, base, changes) => self.copy(*ctor, base, changes),
            ExprKind::Get(record, ctor, field) => self.record_field(record, *ctor, *field),
            ExprKind::Op(op, args) => self.op(e, *op, args),
            ExprKind::And(..) | ExprKind::Is(..) => self.condition_value(e),
            ExprKind::Or(a, b) => {
                let (a, b) = (self.owned(a), self.owned(b));
                RustExpr::infix(&a, "||", &b, Precedence::Or)
            }
            ExprKind::Implies(a, b) => self.implies(a, b),
            ExprKind::If(..) | ExprKind::Match(..) | ExprKind::Block(..) => self.typed_branch_value(e),
            ExprKind::Scope(label, body) => {
                RustExpr::atom(format!("({{ {} }})", self.labelled(*label, body)))
            }
            ExprKind::Call(id, type_args, args) => {
                let signature = self.emitter.callee(*id);
                let args: Vec<String> = (1..)
                    .zip(args)
                    .zip(&signature.borrows)
                    .map(|((next, arg), borrowed)| match borrowed {
                        true => self.reference_argument(arg, &args[next..]),
                        false => self.owned(arg).text(),
                    })
                    .collect();
                let name = path(&self.emitter.names.functions, &signature.name);
                let type_args = self.emitter.explicit_type_args(*id, type_args);
                let mut call = format!("{name}{type_args}({})", args.join(", "));
                if let Site::Node(_) = self.site {
                    call += &self.emitter.after_call(*id);
                }
                if signature.faults { self.fault(call) } else { RustExpr::atom(call) }
            }
            ExprKind::CallProc(id, args) => {
                let (lead, call) = self.proc(*id, args);
                if lead.is_empty() { call } else { RustExpr::block(format!("{{ {lead} {} }}", call.text())) }
            }
            ExprKind::Choose(among) => self.choice(&e.ty, among),
            ExprKind::NodeField(..)
            | ExprKind::Waiting(_)
            | ExprKind::Now(Some(_))
            | ExprKind::NetVar(_)
            | ExprKind::Packets
            | ExprKind::DistinctPackets
            | ExprKind::Heads
            | ExprKind::Queued(_)
            | ExprKind::Timers(_)
            | ExprKind::Inputs(_)
            | ExprKind::Monitor(..)
            | ExprKind::Trace => self.unsupported(e.span, "an expression that reads the world"),
            // Waits and the expressions of transformers are rewritten before, and programs with errors are never emitted.
            ExprKind::Wait(..)
            | ExprKind::Apply(..)
            | ExprKind::EffectsField(..)
            | ExprKind::InnerState(_)
            | ExprKind::InnerHandler(..)
            | ExprKind::Machine(..)
            | ExprKind::Error => self.unsupported(e.span, "an expression of a transformer"),
        }
    }

    fn choice(&mut self, ty: &Ty, among: &'a Expr) -> RustExpr {
        self.seeks_wait = self.emitter.program.is_ticket(ty) && !self.emitter.is_for_fingerprint;
        let among = self.borrowed(among);
        match self.site {
            Site::Initial => self.checked("verdi_runtime::choices::choose_first", &among),
            _ if self.emitter.program.is_ticket(ty) => self
                .checked("verdi_runtime::choices::choose_wait", &format!("{among}, |ticket| ticket.number")),
            Site::Node(_) | Site::Function => self.checked("verdi_runtime::choices::choose", &among),
        }
    }

    /// Reports an expression that cannot be emitted.
    pub(super) fn unsupported(&mut self, span: Span, what: &str) -> RustExpr {
        self.emitter.unsupported(span, what);
        RustExpr::atom("()".to_owned())
    }

    /// A call of a proc, and the statements before it that evaluate some of its arguments.
    pub(super) fn proc(&mut self, id: ProcId, args: &'a [Expr]) -> (String, RustExpr) {
        let name = self.emitter.procs.called(id);
        let args: Vec<(&Expr, &str)> = args.iter().map(|arg| (arg, "value")).collect();
        let (lead, mut args) = self.arguments(&args);
        if !self.emitter.procs.is_read_only(id) {
            args.push("fx".to_owned());
        }

        let call = format!("self.{name}({})", args.join(", "));
        if let Site::Node(kind) = self.site
            && kind.procs[id].role == ProcRole::WaitCondition
            && self.emitter.procs.is_read_only(id)
            && let Some(result) = &kind.procs[id].result
        {
            let unmet = self.unmet_condition(result);
            return (lead, RustExpr::atom(format!("verdi_runtime::choices::condition({call}, {unmet})")));
        }
        (lead, self.fault(call))
    }

    /// The result of a waiting condition that is false. Each transformer pairs it with a record of effects.
    fn unmet_condition(&mut self, result: &Ty) -> String {
        if let Ty::Tuple(parts) = result
            && let [inner, Ty::Data(effects, _)] = parts.as_slice()
        {
            let empty = self.emitter.make(CtorRef::Data(*effects, 0), vec!["List::new()".to_owned(); 2]);
            return format!("({}, {empty})", self.unmet_condition(inner));
        }
        "false".to_owned()
    }

    /// The arguments of a call that borrows the node or `fx`, and the statements before it that evaluate some of them. This is necessary
    /// for arguments that have effects, because these borrow the same, and for arguments before them if the order can be observed. Each
    /// argument comes with a name for its variable.
    pub(super) fn arguments(&mut self, args: &[(&'a Expr, &str)]) -> (String, Vec<String>) {
        let mut lead = String::new();
        let mut values = Vec::new();
        for (at, (arg, name)) in args.iter().enumerate() {
            let faults = std::mem::take(&mut self.faults);
            let value = self.owned(arg).text();
            let fallible = self.faults;
            self.faults |= faults;
            let (procs, read_set) = (&self.emitter.procs, ReadSet::of(arg));
            let is_before_effects = args[at + 1..].iter().any(|(later, _)| {
                procs.has_effects(later) && (fallible || read_set.is_changed_by(later, procs))
            });
            if !procs.has_effects(arg) && !is_before_effects {
                // Later arguments with effects are evaluated before this one.
                let later = args[at + 1..].iter().map(|(later, _)| *later);
                self.uses.keep_during(&read_set, later.filter(|later| procs.has_effects(later)));
                values.push(value);
                continue;
            }
            let variable = self.fresh(name);
            lead.push_str(&format!("let {variable} = {value};\n"));
            values.push(variable);
        }
        (lead, values)
    }

    pub(super) fn name(&self, local: LocalId) -> String {
        self.names.get(&local).cloned().unwrap_or_else(|| "()".to_owned())
    }

    pub(super) fn local(&mut self, local: LocalId) -> RustExpr {
        let is_last = self.uses.count(local);
        let name = self.name(local);
        let same_loop = self.bound_at_depth.get(&local) == Some(&self.loop_depth)
            || self.return_depth == Some(self.loop_depth);
        let movable = same_loop && !self.borrowed_by_patterns.contains(&local);
        let expr = match (self.boxes.contains(&local), self.references.contains(&local)) {
            (true, true) => RustExpr::unary(format!("**{name}")).with_ownership(Ownership::Place),
            (true, false) => RustExpr::unary(format!("*{name}")).with_ownership(Ownership::Place),
            (false, true) => RustExpr::reference(name),
            (false, false) => RustExpr::place(name),
        };
        let overwritten = self.overwritten == Some(PlaceRoot::Local(local));
        expr.of_variable(
            Some(local),
            (is_last && movable || overwritten) && !self.references.contains(&local),
        )
    }

    fn parameter(&mut self, at: u32) -> RustExpr {
        let name = &self.emitter.names.params[at as usize];
        let copy = self.emitter.is_copy(&self.emitter.system.params[at as usize].ty);
        RustExpr::atom(if copy { name.clone() } else { format!("{}()", path("system", name)) })
    }

    fn me(&self) -> &'static str {
        match self.site {
            Site::Node(_) => "self.me",
            Site::Function | Site::Initial => "me",
        }
    }

    /// A field of the node.
    pub(crate) fn field(&self, field: FieldId) -> String {
        let Site::Node(kind) = self.site else { return "()".to_owned() };
        format!("self.{}", field_path(kind, field))
    }

    /// The nodes of a kind, or all nodes. This is an array, or a `Node` if the kind has a single one.
    pub(super) fn nodes(&self, kind: Option<KindId>) -> String {
        match kind {
            Some(kind) => format!("Node::{}", self.emitter.names.kinds[&kind].nodes),
            None => "Node::ALL".to_owned(),
        }
    }

    fn tuple(&mut self, parts: &'a [Expr]) -> RustExpr {
        let parts: Vec<String> = parts.iter().map(|part| self.owned(part).text()).collect();
        RustExpr::atom(format!("({}{})", parts.join(", "), if parts.len() == 1 { "," } else { "" }))
    }

    fn collection(&mut self, ty: &str, items: &'a [Expr]) -> RustExpr {
        let items: Vec<String> = items.iter().map(|item| self.owned(item).text()).collect();
        RustExpr::atom(match items.is_empty() {
            true => format!("{ty}::new()"),
            false => format!("{ty}::from([{}])", items.join(", ")),
        })
    }

    fn map(&mut self, pairs: &'a [(Expr, Expr)]) -> RustExpr {
        let pairs: Vec<String> = pairs
            .iter()
            .map(|(key, value)| format!("({}, {})", self.owned(key).text(), self.owned(value).text()))
            .collect();
        RustExpr::atom(match pairs.is_empty() {
            true => "Map::new()".to_owned(),
            false => format!("Map::from([{}])", pairs.join(", ")),
        })
    }

    /// `C(a, b)`.
    fn make(&mut self, e: &'a Expr, ctor: CtorRef, fields: &'a [Expr]) -> RustExpr {
        let one_way_ticket = self.emitter.one_way_ticket(ctor, fields);
        let given = &fields[..fields.len() - usize::from(one_way_ticket.is_some())];
        let fields: Vec<String> =
            given.iter().map(|field| self.owned(field).text()).chain(one_way_ticket).collect();
        let has_fields = !fields.is_empty();
        let text = self.emitter.make(ctor, fields);
        match self.emitter.shape(ctor) {
            Shape::Struct(_, variant) | Shape::Variant(_, variant)
                if variant.fields.iter().any(|(_, ty)| self.emitter.recursion.is_nested(ctor, ty)) =>
            {
                self.checked(&format!("{}::check", crate::recursion::NESTED), &text)
            }
            Shape::Struct(..) | Shape::Variant(..) if has_fields => RustExpr::literal(text),
            Shape::Struct(..) | Shape::Variant(..) | Shape::Option => RustExpr::atom(text),
            Shape::Foreign => self.unsupported(e.span, "a value of a network or property"),
        }
    }

    /// `C(..base, f: e)`.
    fn copy(&mut self, ctor: CtorRef, base: &'a Expr, changes: &'a [(u32, Expr)]) -> RustExpr {
        let Shape::Struct(name, variant) = self.emitter.shape(ctor) else { return self.owned(base) };
        // Rust evaluates the base last.
        let procs = &self.emitter.procs;
        let conflicts = |(_, value): &(u32, Expr)| {
            ReadSet::of(base).is_changed_by(value, procs) || ReadSet::of(value).is_changed_by(base, procs)
        };
        let copies_fields = changes.len() < variant.fields.len();
        let early_base = (procs.has_effects(base) || changes.iter().any(conflicts))
            .then(|| (self.fresh(if copies_fields { "base" } else { "_base" }), self.owned(base).text()));
        let (mut fields, labels) = (Vec::new(), labels(&variant.fields));
        for (at, value) in changes {
            let label = &labels[*at as usize];
            let value = self.owned(value).text();
            fields.push(if *label == value { value } else { format!("{label}: {value}") });
        }
        let base = match &early_base {
            Some((variable, _)) => variable.clone(),
            None => self.owned(base).text(),
        };
        if copies_fields {
            fields.push(format!("..{base}"));
        }
        let copy = format!("{name} {{ {} }}", fields.join(", "));
        match early_base {
            Some((variable, value)) => RustExpr::block(format!("{{ let {variable} = {value}; {copy} }}")),
            None => RustExpr::literal(copy),
        }
    }

    /// `record.field`.
    fn record_field(&mut self, record: &'a Expr, ctor: CtorRef, field: u32) -> RustExpr {
        let whole = self.expr(record);
        let Shape::Struct(_, variant) = self.emitter.shape(ctor) else { return whole };
        let field_movable = whole.variable.is_some_and(|local| {
            self.uses.is_read_by_field(local)
                && self.bound_at_depth.get(&local) == Some(&self.loop_depth)
                && !self.references.contains(&local)
                && !self.borrowed_by_patterns.contains(&local)
        });
        let text = format!("{}.{}", whole.operand(Precedence::Atom), labels(&variant.fields)[field as usize]);
        let is_last = whole.movable && whole.ownership != Ownership::Reference;
        RustExpr::place(text).of_variable(whole.variable, is_last || field_movable)
    }

    /// The value of a condition.
    fn condition_value(&mut self, e: &'a Expr) -> RustExpr {
        let (all, binds) = self.in_pattern_scope(|body| body.tests(e));
        match binds {
            true => RustExpr::block(format!("if {} {{ true }} else {{ false }}", join_conditions(&all))),
            false => RustExpr::conjunction(&all),
        }
    }

    fn implies(&mut self, a: &'a Expr, b: &'a Expr) -> RustExpr {
        self.in_pattern_scope(|body| {
            let (all, _) = body.tests(a);
            let b = body.owned(b);
            RustExpr::block(format!("if {} {{ {} }} else {{ true }}", join_conditions(&all), b.text()))
        })
    }

    /// The operands of `e`, if it is the operation `op`.
    pub(super) fn operands_of(e: &'a Expr, op: Op) -> Option<&'a [Expr]> {
        if let ExprKind::Op(found, args) = &e.kind { (*found == op).then_some(args) } else { None }
    }

    pub(super) fn is_option(&self, ty: &Ty) -> bool {
        matches!(ty, Ty::Data(id, _) if self.emitter.program.builtin.option == Some(*id))
    }
}
