//! Operations: one match arm for each row of the table in `verdi-core`.

use super::Body;
use super::rust_expr::{Ownership, Precedence, RustExpr};
use super::uses::ReadSet;
use verdi_core::{Op, Surface};
use verdi_hir::hir::{CtorRef, Expr, ExprKind, Ty};

/// How an operand is passed to a function or method.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Passing {
    Value,
    Reference,
}
use Passing::{Reference, Value};

/// The name of a method that changes its receiver, and how its arguments are passed.
pub(super) type Method = (&'static str, Passing);

/// The method that applies an operation to its first operand in place, if there is one.
pub(super) fn in_place(op: Op) -> Option<Method> {
    match (op, op.info().surface) {
        (Op::ListConcat, _) => Some(("append", Value)),
        (Op::ListTake, _) => Some(("keep_first", Value)),
        (Op::ListDrop, _) => Some(("remove_first", Value)),
        (Op::SetRemove | Op::MapRemove, Surface::Mutator(name)) => Some((name, Reference)),
        (_, Surface::Mutator(name)) => Some((name, Value)),
        (
            _,
            Surface::Method(_)
            | Surface::Property(_)
            | Surface::Function(_)
            | Surface::Operator(_)
            | Surface::Internal,
        ) => None,
    }
}

/// The symbol of a comparison, and its meaning for ints.
type Comparison = (&'static str, fn(&i64, &i64) -> bool);

/// Comparisons and their negations.
const OPPOSITES: [(Op, Op); 6] = [
    (Op::Eq, Op::Ne),
    (Op::Ne, Op::Eq),
    (Op::Lt, Op::Ge),
    (Op::Ge, Op::Lt),
    (Op::Gt, Op::Le),
    (Op::Le, Op::Gt),
];

impl<'a> Body<'_, 'a> {
    /// An operation as a value. The type checker guarantees the number of operands.
    pub(super) fn op(&mut self, e: &'a Expr, op: Op, args: &'a [Expr]) -> RustExpr {
        use Op::*;
        if let Some(of_times) = self.time_op(op, args) {
            return of_times;
        }
        match op {
            Add => self.fallible_function("add", args),
            Sub => self.fallible_function("sub", args),
            Mul => self.fallible_function("mul", args),
            Div => self.fallible_function("div", args),
            Rem => self.fallible_function("rem", args),
            Neg => self.fallible_function("neg", args),
            Not => self.not(&args[0]),
            Eq => self.equal(true, &args[0], &args[1]),
            Ne => self.equal(false, &args[0], &args[1]),
            Lt => self.compare(("<", i64::lt), &args[0], &args[1]),
            Le => self.compare(("<=", i64::le), &args[0], &args[1]),
            Gt => self.compare((">", i64::gt), &args[0], &args[1]),
            Ge => self.compare((">=", i64::ge), &args[0], &args[1]),
            Min => self.function("min", Value, args),
            Max => self.function("max", Value, args),
            Range => {
                RustExpr::atom(format!("List::from_iter({})", self.ints("..", &args[0], &args[1]).text()))
            }
            RangeInclusive => {
                RustExpr::atom(format!("List::from_iter({})", self.ints("..=", &args[0], &args[1]).text()))
            }
            NodeIndex => self.method("position", Value, args),
            StrLen => self.function("text_len", Reference, args),
            StrConcat => self.function("concat", Reference, args),
            StrIsEmpty | ListIsEmpty | SetIsEmpty | MapIsEmpty => self.method("is_empty", Value, args),
            ListLen | SetLen | MapLen => self.method("len", Value, args),
            ListFirst => self.method("first", Value, args).with_ownership(Ownership::OptionalReference),
            ListLast => self.method("last", Value, args).with_ownership(Ownership::OptionalReference),
            ListGet => self.method("get", Value, args).with_ownership(Ownership::OptionalReference),
            ListIndex => self.index(&args[0], &args[1]),
            ListSlice => self.fallible_method("slice", Value, args),
            ListTake => self.method("take", Value, args),
            ListDrop => self.method("drop", Value, args),
            ListTakeBytes => self.method("take_bytes", Value, args),
            ListContains | SetContains | MapContains => self.method("contains", Reference, args),
            ListIndexOf => self.method("index_of", Reference, args),
            ListReverse => self.method("reverse", Value, args),
            ListSorted => self.method("sorted", Value, args),
            ListConcat => self.method("with_all", Value, args),
            ListPush => self.changed_copy("push", Value, args),
            ListPop => self.changed_copy("pop", Value, args),
            ListPopFront => self.changed_copy("pop_front", Value, args),
            ListClear | SetClear | MapClear => self.changed_copy("clear", Value, args),
            SetInsert | MapInsert => self.changed_copy("insert", Value, args),
            SetRemove | MapRemove => self.changed_copy("remove", Reference, args),
            SetSubsets => self.fallible_method("all_subsets", Value, args),
            SetIsSubset => self.method("is_subset", Reference, args),
            SetUnion => self.method("union", Reference, args),
            SetIntersect => self.method("intersection", Reference, args),
            SetDifference => self.method("difference", Reference, args),
            MapIndex => self.fallible_method("at", Reference, args).with_ownership(Ownership::Reference),
            MapGet => self.method("get", Reference, args).with_ownership(Ownership::OptionalReference),
            MapGetOr => self.get_or(e, args),
            MapKeys => self.method("keys", Value, args),
            MapValues => self.method("values", Value, args),
            OptionOr => self.or(&args[0], &args[1]),
            // A loop that waits keeps the list of the elements that are left.
            SetToList | MapToList => self.method("to_list", Value, args),
            // These have no syntax. Only lowering to Core creates them, from expressions that are emitted directly.
            ListSet | ListMax | ListMin | SetOf | MapOf => {
                self.unsupported(e.span, "an operation that only Core has")
            }
        }
    }

    /// `name(a, b)`.
    fn function(&mut self, name: &str, passing: Passing, args: &'a [Expr]) -> RustExpr {
        RustExpr::atom(format!("{name}({})", self.args(passing, args)))
    }

    /// `name(a, b)?`, with arguments by value.
    pub(super) fn fallible_function(&mut self, name: &str, args: &'a [Expr]) -> RustExpr {
        let args = self.args(Value, args);
        self.checked(name, &args)
    }

    /// `a.name(b)`, which only reads `a`.
    fn method(&mut self, name: &str, passing: Passing, args: &'a [Expr]) -> RustExpr {
        let receiver = self.receiver(&args[0], &args[1..]);
        RustExpr::atom(format!("{receiver}.{name}({})", self.args(passing, &args[1..])))
    }

    /// `a.name(b)?`.
    fn fallible_method(&mut self, name: &str, passing: Passing, args: &'a [Expr]) -> RustExpr {
        let receiver = self.receiver(&args[0], &args[1..]);
        let args = self.args(passing, &args[1..]);
        self.checked(&format!("{receiver}.{name}"), &args)
    }

    fn args(&mut self, passing: Passing, args: &'a [Expr]) -> String {
        let args: Vec<String> = args
            .iter()
            .enumerate()
            .map(|(at, arg)| match passing {
                Value => self.owned(arg).text(),
                Reference => self.borrowed_before(arg, &args[at + 1..]),
            })
            .collect();
        args.join(", ")
    }

    /// An iterator over the ints of a range. It faults if there are more than a collection may have.
    pub(super) fn ints(&mut self, symbol: &str, a: &'a Expr, b: &'a Expr) -> RustExpr {
        let is_short = self.is_short(a, symbol == "..=", b);
        let (a, b) = (self.owned(a), self.owned(b));
        if is_short {
            return RustExpr::block(format!(
                "{}{symbol}{}",
                a.operand(Precedence::Unary),
                b.operand(Precedence::Unary)
            ));
        }
        let name = if symbol == ".." { "int_range" } else { "int_range_inclusive" };
        self.checked(name, &format!("{}, {}", a.text(), b.text()))
    }

    /// Whether a range certainly has no more ints than a collection may have: its bounds are small constants, or it covers the positions
    /// of a collection.
    fn is_short(&self, a: &Expr, inclusive: bool, b: &Expr) -> bool {
        let constant = |e: &Expr| match &e.kind {
            ExprKind::Int(value) => Some(*value),
            ExprKind::Param(at) => self.emitter.int_param(*at),
            _ => None,
        };
        let Some(from) = constant(a) else { return false };
        if let Some(to) = constant(b) {
            return (-999..1_000).contains(&from) && (-999..1_000).contains(&to);
        }
        let is_len = matches!(b.kind, ExprKind::Op(Op::StrLen | Op::ListLen | Op::SetLen | Op::MapLen, _));
        is_len && from >= i64::from(inclusive)
    }

    /// `option.or(default)`.
    fn or(&mut self, option: &'a Expr, default: &'a Expr) -> RustExpr {
        let option = self.owned(option);
        RustExpr::atom(format!(
            "{}.unwrap_or({})",
            option.operand(Precedence::Atom),
            self.owned(default).text()
        ))
    }

    /// `map.get(key, default)`.
    fn get_or(&mut self, e: &'a Expr, args: &'a [Expr]) -> RustExpr {
        let found = self.method("get", Reference, &args[..2]).with_ownership(Ownership::OptionalReference);
        let found = self.own(found, self.emitter.is_copy(&e.ty));
        RustExpr::atom(format!("{}.unwrap_or({})", found.text(), self.owned(&args[2]).text()))
    }

    /// `list[at]`. For the list of all nodes and a literal, this is a constant.
    fn index(&mut self, list: &'a Expr, at: &'a Expr) -> RustExpr {
        if let (ExprKind::Nodes(kind), ExprKind::Int(number)) = (&list.kind, &at.kind) {
            let nodes = kind.map_or(self.emitter.applied.core.nodes.len(), |kind| self.emitter.nodes(kind).0);
            if (0..nodes as i64).contains(number) {
                return RustExpr::atom(format!("{}[{number}]", self.nodes(*kind)));
            }
        }
        let (list, at) = (self.receiver(list, std::slice::from_ref(at)), self.owned(at).text());
        self.checked(&format!("{list}.at"), &at).with_ownership(Ownership::Reference)
    }

    /// `xs.push(x)` as a value.
    fn changed_copy(&mut self, method: &str, passing: Passing, args: &'a [Expr]) -> RustExpr {
        let value = self.owned(&args[0]).text();
        let variable = self.fresh("changed");
        let args = self.args(passing, &args[1..]);
        RustExpr::block(format!(
            "{{ let mut {variable} = {value}; {variable}.{method}({args}); {variable} }}"
        ))
    }

    pub(super) fn not(&mut self, e: &'a Expr) -> RustExpr {
        if let ExprKind::Op(op, args) = &e.kind
            && let Some((_, opposite)) = OPPOSITES.iter().find(|(known, _)| known == op)
        {
            return self.op(e, *opposite, args);
        }
        let text = self.owned(e).operand(Precedence::Unary);
        match text.strip_suffix(".is_none()") {
            Some(option) => RustExpr::atom(format!("{option}.is_some()")),
            None => match text.strip_suffix(".is_some()") {
                Some(option) => RustExpr::atom(format!("{option}.is_none()")),
                None => RustExpr::unary(format!("!{text}")),
            },
        }
    }

    fn equal(&mut self, same: bool, a: &'a Expr, b: &'a Expr) -> RustExpr {
        for (option, other) in [(a, b), (b, a)] {
            if let ExprKind::Make(CtorRef::Data(id, 0), _) = other.kind
                && self.emitter.program.builtin.option == Some(id)
            {
                let test = if same { "is_none" } else { "is_some" };
                return RustExpr::atom(format!("{}.{test}()", self.receiver_of_option(option)));
            }
        }
        for (value, other) in [(a, b), (b, a)] {
            if let ExprKind::Bool(wanted) = other.kind {
                return if wanted == same { self.owned(value) } else { self.not(value) };
            }
        }
        if let (ExprKind::Op(Op::ListLen | Op::SetLen | Op::MapLen, collection), ExprKind::Int(0)) =
            (&a.kind, &b.kind)
        {
            let text = format!("{}.is_empty()", self.receiver(&collection[0], &[]));
            return if same { RustExpr::atom(text) } else { RustExpr::unary(format!("!{text}")) };
        }
        self.compare(if same { ("==", i64::eq) } else { ("!=", i64::ne) }, a, b)
    }

    /// A comparison, which only reads its operands.
    fn compare(&mut self, (symbol, holds): Comparison, a: &'a Expr, b: &'a Expr) -> RustExpr {
        // Rust would give two literals the type `i32`, and warn about an obvious result.
        if let (ExprKind::Int(a), ExprKind::Int(b)) = (&a.kind, &b.kind) {
            return RustExpr::atom(holds(a, b).to_string());
        }
        let mut left = self.comparison_operand(a, std::slice::from_ref(b));
        if self.must_be_copied_before(a, b) {
            left = RustExpr::atom(format!("({{ {} }})", left.text()));
        }
        RustExpr::infix(&left, symbol, &self.comparison_operand(b, &[]), Precedence::Compare)
    }

    /// Whether a comparison would borrow a place while its right side changes it. Rust copies only numbers and
    /// bools by itself.
    fn must_be_copied_before(&self, left: &Expr, right: &Expr) -> bool {
        let read_set = match left.kind {
            ExprKind::SelfNode => ReadSet::of_node(),
            ExprKind::Field(_) | ExprKind::Local(_) | ExprKind::Get(..) => ReadSet::of(left),
            _ => return false,
        };
        self.emitter.is_copy(&left.ty)
            && !matches!(left.ty, Ty::Int | Ty::Bool)
            && read_set.is_changed_by(right, &self.emitter.procs)
    }

    fn comparison_operand(&mut self, e: &'a Expr, others: &[Expr]) -> RustExpr {
        let expr = self.read_before(e, others);
        match expr.ownership {
            Ownership::Owned | Ownership::Place => expr,
            Ownership::Reference => RustExpr::unary(format!("*{}", expr.operand(Precedence::Unary))),
            Ownership::OptionalReference => self.own(expr, self.emitter.is_copy(&e.ty)),
        }
    }
}
