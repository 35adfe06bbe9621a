//! Operations on instants and durations, as operations on the ints of [`Micros`].
//!
//! A value that was computed from a forgotten instant is only a bound. Arithmetic keeps track of that. Whatever would make a decision of such a
//! value first asserts that every value within the bound leads to the same one; see [`UNDECIDED`]. The keys of sets and maps are always exact.

use super::Lowering;
use super::function::FunctionBuilder;
use crate::hir;
use verdi_core::{
    Context, FuncId, Micros, Op, Operand, Rvalue, SigTy, Span, StmtKind, Ty, TyId, UNDECIDED, Value,
};
use verdi_diagnostics::{Diagnostic, codes};

/// A generated function with a `bool` as its result.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Test {
    /// Whether a value contains something that is only a bound.
    IsInexact,
    /// Whether two values certainly differ.
    Differ,
}

/// The fields of a [`Micros`].
#[derive(Clone, Copy)]
struct Parts {
    us: Operand,
    or_less: Operand,
    or_more: Operand,
}

impl Lowering<'_> {
    /// Whether values of a type may be bounds. Tickets have no instants, and are only compared with their own copies.
    fn may_be_inexact(&self, ty: TyId) -> bool {
        let types = &self.core.types;
        self.has_clocks() && !self.core.is_ticket(ty) && types.contains(ty, |part| types.is_time(part))
    }

    fn test_function(&mut self, test: Test, ty: TyId, span: Span) -> FuncId {
        if let Some(known) = self.time.tests.get(&(test, ty)) {
            return *known;
        }
        let bool = self.core.special.bool;
        let mut builder = FunctionBuilder::new(self, Context::Pure);
        let one = Operand::Local(builder.param("", ty));
        match test {
            Test::IsInexact => builder.return_if_inexact(span, one),
            Test::Differ => {
                let other = Operand::Local(builder.param("", ty));
                builder.return_if_different(span, one, other);
            }
        }
        let no = builder.bool(false);
        let func = builder.finish_with(&format!("#{test:?}"), span, no, bool);
        self.time.tests.insert((test, ty), func);
        func
    }
}

impl FunctionBuilder<'_, '_> {
    pub(super) fn duration(&mut self, span: Span, us: i64) -> Operand {
        self.lowering.time.durations.entry(us).or_insert(span);
        let ty = self.ty(&hir::Ty::Duration);
        self.constant(ty, Micros::exact(us).into())
    }

    /// The instant in `S.init` of a timed machine. It is the same after every crash, so instants cannot be shifted.
    pub(super) fn fixed_instant(&mut self, span: Span, us: i64) -> Operand {
        if let Some(clocks) = &mut self.lowering.core.clocks {
            let why = "this machine gets its time from a transformer, which may keep instants indefinitely";
            clocks.needs_all_instants.get_or_insert_with(|| (span, why.to_owned()));
            clocks.has_fixed_instant = true;
        }
        let ty = self.ty(&hir::Ty::Time);
        self.constant(ty, Micros::exact(us).into())
    }

    /// The result of an operation, if time gives it another meaning. Otherwise this only emits what has to be asserted before it.
    pub(super) fn time_op(&mut self, span: Span, ty: TyId, op: Op, args: &[Operand]) -> Option<Operand> {
        let is_time = |operand: &Operand| self.lowering.core.types.is_time(self.operand_ty(*operand));
        let result = match (op, args) {
            (Op::ListMax | Op::ListMin, [list]) if self.lowering.core.types.is_time(ty) => {
                return Some(self.extreme_time(span, ty, op, *list));
            }
            (Op::Neg, [a]) if is_time(a) => self.negated(span, *a),
            (Op::Add | Op::Sub, [a, b]) if is_time(a) => self.sum_of(span, op, *a, *b),
            (Op::Mul, [a, b]) if is_time(a) => self.times(span, *a, *b),
            (Op::Mul, [a, b]) if is_time(b) => self.times(span, *b, *a),
            (Op::Max | Op::Min, [a, b]) if is_time(a) => self.either_time(span, op, *a, *b),
            (Op::Eq | Op::Ne | Op::Lt | Op::Le | Op::Gt | Op::Ge, [a, b]) if is_time(a) => {
                return Some(self.compare(span, op, *a, *b));
            }
            _ if self.lowering.has_clocks() => return self.on_containers(span, ty, op, args),
            _ => return None,
        };
        Some(self.assign(span, ty, Rvalue::Make(0, vec![result.us, result.or_less, result.or_more])))
    }

    fn parts(&mut self, span: Span, value: Operand) -> Parts {
        let [us, or_less, or_more] = [0, 1, 2].map(|field| self.get(span, value, 0, field));
        Parts { us, or_less, or_more }
    }

    fn int_op<const N: usize>(&mut self, span: Span, op: Op, args: [Operand; N]) -> Operand {
        self.assign(span, self.lowering.core.special.int, Rvalue::Op(op, args.into()))
    }

    /// -1, 0 or 1. The sign of a time may only be used to compute flags and their assertions: `verdi-zones`,
    /// where nothing is forgotten, recognizes the minimum with the constant 1 and takes it for 0.
    fn sign(&mut self, span: Span, value: Operand) -> Operand {
        let (least, most) = (self.int(-1), self.int(1));
        let capped = self.int_op(span, Op::Min, [value, most]);
        self.int_op(span, Op::Max, [capped, least])
    }

    fn negated(&mut self, span: Span, value: Operand) -> Parts {
        let Parts { us, or_less, or_more } = self.parts(span, value);
        Parts { us: self.int_op(span, Op::Neg, [us]), or_less: or_more, or_more: or_less }
    }

    /// `a + b` or `a - b`.
    fn sum_of(&mut self, span: Span, op: Op, a: Operand, b: Operand) -> Parts {
        let (a, b) = (self.parts(span, a), self.parts(span, b));
        let (lowers, raises) = if op == Op::Add { (b.or_less, b.or_more) } else { (b.or_more, b.or_less) };
        Parts {
            us: self.int_op(span, op, [a.us, b.us]),
            or_less: self.int_op(span, Op::Max, [a.or_less, lowers]),
            or_more: self.int_op(span, Op::Max, [a.or_more, raises]),
        }
    }

    fn times(&mut self, span: Span, duration: Operand, factor: Operand) -> Parts {
        if let Operand::Const(known) = factor {
            let Lowering { core, time, .. } = &mut *self.lowering;
            time.factor = time.factor.max(core.consts[known].value.as_int().saturating_abs());
        }
        let (Parts { us, or_less, or_more }, sign) = (self.parts(span, duration), self.sign(span, factor));
        let opposite = self.int_op(span, Op::Neg, [sign]);
        // Each flag stays if the factor is positive, and becomes the other one if it is negative.
        let [or_less, or_more] = [[or_less, or_more], [or_more, or_less]].map(|[same, other]| {
            let terms =
                [self.int_op(span, Op::Mul, [same, sign]), self.int_op(span, Op::Mul, [other, opposite])];
            self.int_op(span, Op::Max, terms)
        });
        Parts { us: self.int_op(span, Op::Mul, [us, factor]), or_less, or_more }
    }

    /// `max(a, b)` may be more if either may, and less only if the one with the greater bound may. `min` is its mirror image.
    fn either_time(&mut self, span: Span, op: Op, a: Operand, b: Operand) -> Parts {
        let [a, b] = [a, b].map(|value| {
            let Parts { us, or_less, or_more } = self.parts(span, value);
            if op == Op::Max { (us, or_less, or_more) } else { (us, or_more, or_less) }
        });
        if !self.lowering.has_clocks() {
            return Parts {
                us: self.int_op(span, op, [a.0, b.0]),
                or_less: self.int(0),
                or_more: self.int(0),
            };
        }
        let gap = self.int_op(span, Op::Sub, if op == Op::Max { [a.0, b.0] } else { [b.0, a.0] });
        let first_wins = self.sign(span, gap);
        let second_wins = self.int_op(span, Op::Neg, [first_wins]);
        let of_winner =
            [self.int_op(span, Op::Max, [a.1, second_wins]), self.int_op(span, Op::Max, [b.1, first_wins])];
        let (inwards, outwards) =
            (self.int_op(span, Op::Min, of_winner), self.int_op(span, Op::Max, [a.2, b.2]));
        let (or_less, or_more) = if op == Op::Max { (inwards, outwards) } else { (outwards, inwards) };
        Parts { us: self.int_op(span, op, [a.0, b.0]), or_less, or_more }
    }

    /// `ListMax` or `ListMin`.
    fn extreme_time(&mut self, span: Span, ty: TyId, op: Op, list: Operand) -> Operand {
        let (result, of_two) = (self.temp(ty), if op == Op::ListMax { Op::Max } else { Op::Min });
        self.set(span, result, Rvalue::Op(op, vec![list]));
        self.for_each(span, list, |builder, element| {
            let next = builder.op(span, ty, of_two, vec![Operand::Local(result), Operand::Local(element)]);
            builder.set(span, result, Rvalue::Use(next));
        });
        Operand::Local(result)
    }

    /// Two ints with the signs of the least and the greatest value that is possible.
    fn possible_signs(&mut self, span: Span, Parts { us, or_less, or_more }: Parts) -> [Operand; 2] {
        let (sign, two) = (self.sign(span, us), self.int(2));
        [(Op::Sub, or_less), (Op::Add, or_more)].map(|(op, flag)| {
            let beyond = self.int_op(span, Op::Mul, [flag, two]);
            self.int_op(span, op, [sign, beyond])
        })
    }

    fn compare(&mut self, span: Span, op: Op, a: Operand, b: Operand) -> Operand {
        if !self.lowering.has_clocks() {
            // Both are exact, and their difference might overflow.
            let both = [a, b].map(|value| self.get(span, value, 0, 0));
            return self.test(span, op, both.into());
        }
        let (gap, zero) = (self.sum_of(span, Op::Sub, a, b), self.int(0));
        let signs = self.possible_signs(span, gap);
        let needed: &[Op] = if matches!(op, Op::Eq | Op::Ne) { &[Op::Lt, Op::Gt] } else { &[op] };
        for op in needed {
            let results = signs.map(|sign| self.test(span, *op, vec![sign, zero]));
            let is_decided = self.test(span, Op::Eq, results.into());
            self.emit(span, StmtKind::Assert(is_decided, UNDECIDED.into()));
        }
        self.test(span, op, vec![gap.us, zero])
    }

    /// The microseconds until something is due that has to wait for a duration.
    pub(super) fn time_to_wait(&mut self, span: Span, duration: Operand) -> Operand {
        let (ty, zero) = (self.operand_ty(duration), self.duration(span, 0));
        let left = self.op(span, ty, Op::Max, vec![duration, zero]);
        self.assert_exact(span, left);
        self.get(span, left, 0, 0)
    }

    /// An operation that may compare values with instants or ages inside.
    fn on_containers(&mut self, span: Span, ty: TyId, op: Op, args: &[Operand]) -> Option<Operand> {
        let compared: Vec<Operand> = match op {
            Op::Eq | Op::Ne => return Some(self.equality(span, ty, op, [args[0], args[1]])),
            Op::MapOf => vec![args[0]],
            Op::ListContains | Op::ListIndexOf | Op::SetOf => args.to_vec(),
            _ if op.info().ordered => args.to_vec(),
            _ if matches!(op.info().params, [SigTy::Set(_) | SigTy::Map(..), SigTy::A, ..]) => vec![args[1]],
            _ => return None,
        };
        for value in compared {
            match op {
                Op::MapOf => self.for_each(span, value, |builder, pair| {
                    let key = builder.get(span, Operand::Local(pair), 0, 0);
                    builder.assert_comparable(span, key);
                }),
                _ => self.assert_comparable(span, value),
            }
        }
        None
    }

    fn equality(&mut self, span: Span, bool: TyId, op: Op, mut both: [Operand; 2]) -> Operand {
        let ty = self.operand_ty(both[0]);
        if ty == self.lowering.core.special.packet && self.lowering.core.has_packet_ages() {
            let zero = self.int(0);
            both = both.map(|packet| self.rebuild(span, packet, 0, &[(3, zero)]));
        } else {
            self.refuse_ages(span, ty);
        }
        if let Some(differ) = self.call_test(span, Test::Differ, &both) {
            self.unless(span, differ, |builder| {
                both.into_iter().for_each(|it| builder.assert_exact(span, it))
            });
        }
        self.assign(span, bool, Rvalue::Op(op, both.into()))
    }

    fn assert_comparable(&mut self, span: Span, value: Operand) {
        self.refuse_ages(span, self.operand_ty(value));
        self.assert_exact(span, value);
    }

    /// Reports a comparison that would tell equal packets apart by their ages.
    fn refuse_ages(&mut self, span: Span, ty: TyId) {
        let Lowering { core, diagnostics, .. } = &mut *self.lowering;
        if core.has_packet_ages()
            && core.types.contains(ty, |part| part == core.special.packet)
            && diagnostics.last().is_none_or(|last| last.primary.span != span)
        {
            let error = Diagnostic::error(
                codes::V0526,
                span,
                "with `delay`, packets can only be compared one by one",
            );
            diagnostics.push(
                error.note("write `exists q in packets: q == p`, or compare their `src`, `dst` and `body`"),
            );
        }
    }

    fn assert_exact(&mut self, span: Span, value: Operand) {
        if let Some(is_inexact) = self.call_test(span, Test::IsInexact, &[value]) {
            let is_exact = self.test(span, Op::Not, vec![is_inexact]);
            self.emit(span, StmtKind::Assert(is_exact, UNDECIDED.into()));
        }
    }

    /// `None` if the values are always exact. So they are in a type that contains itself, because nothing is forgotten then.
    fn call_test(&mut self, span: Span, test: Test, args: &[Operand]) -> Option<Operand> {
        let ty = Some(self.operand_ty(args[0])).filter(|ty| self.lowering.may_be_inexact(*ty))?;
        let (types, lowering) = (&self.lowering.core.types, &*self.lowering);
        let is_recursive = |part: TyId| types.as_data(part).is_some_and(|(id, _)| types.is_recursive(id));
        if types.contains(ty, |part| is_recursive(part) && lowering.may_be_inexact(part)) {
            let why = "this compares values with instants, of a type that contains itself";
            self.lowering.core.clocks.as_mut()?.needs_all_instants = Some((span, why.to_owned()));
            return None;
        }
        let place = self.lowering.core.clocks.as_ref()?.span;
        let func = self.lowering.test_function(test, ty, place);
        Some(self.assign(span, self.lowering.core.special.bool, Rvalue::Call(func, args.to_vec())))
    }

    fn return_true_if(&mut self, span: Span, test: Operand) {
        let yes = self.bool(true);
        self.when(span, test, |builder| builder.emit(span, StmtKind::Return(Some(yes))));
    }

    /// Emits code for each constructor that a value may have, given its position and the number of its fields.
    fn by_constructor(&mut self, span: Span, value: Operand, mut write: impl FnMut(&mut Self, u32, u32)) {
        let data = self.lowering.core.types.as_data(self.operand_ty(value));
        let counts: Vec<u32> =
            data.iter().flat_map(|(_, data)| &data.ctors).map(|it| it.fields.len() as u32).collect();
        for (tag, count) in (0..).zip(counts) {
            let has_tag = self.assign(span, self.lowering.core.special.bool, Rvalue::Is(value, tag));
            self.when(span, has_tag, |builder| write(builder, tag, count));
        }
    }

    fn return_if_inexact(&mut self, span: Span, value: Operand) {
        let ty = self.operand_ty(value);
        let of_part = |builder: &mut Self, part: Operand| {
            if let Some(is_inexact) = builder.call_test(span, Test::IsInexact, &[part]) {
                builder.return_true_if(span, is_inexact);
            }
        };
        match *self.lowering.core.types.get(ty) {
            _ if self.lowering.core.types.is_time(ty) => {
                let (Parts { or_less, or_more, .. }, zero) = (self.parts(span, value), self.int(0));
                let either = self.int_op(span, Op::Max, [or_less, or_more]);
                let is_inexact = self.test(span, Op::Ne, vec![either, zero]);
                self.return_true_if(span, is_inexact);
            }
            Ty::List(_) => {
                self.for_each(span, value, |builder, element| of_part(builder, Operand::Local(element)))
            }
            Ty::Map(_, item) => {
                let list = self.lowering.list_of(item);
                let values = self.op(span, list, Op::MapValues, vec![value]);
                of_part(self, values);
            }
            _ => self.by_constructor(span, value, |builder, tag, fields| {
                for field in 0..fields {
                    let part = builder.get(span, value, tag, field);
                    of_part(builder, part);
                }
            }),
        }
    }

    fn return_if_different(&mut self, span: Span, one: Operand, other: Operand) {
        let (ty, bool) = (self.operand_ty(one), self.lowering.core.special.bool);
        let of_parts = |builder: &mut Self, parts: [Operand; 2]| {
            let differ = builder.call_test(span, Test::Differ, &parts);
            let differ =
                differ.unwrap_or_else(|| builder.assign(span, bool, Rvalue::Op(Op::Ne, parts.into())));
            builder.return_true_if(span, differ);
        };
        match *self.lowering.core.types.get(ty) {
            _ if self.lowering.core.types.is_time(ty) => {
                let gap = self.sum_of(span, Op::Sub, one, other);
                let signs = self.possible_signs(span, gap);
                let (product, zero) = (self.int_op(span, Op::Mul, signs), self.int(0));
                let differ = self.test(span, Op::Gt, vec![product, zero]);
                self.return_true_if(span, differ);
            }
            Ty::List(_) | Ty::Map(..) => {
                let len = if matches!(self.lowering.core.types.get(ty), Ty::List(_)) {
                    Op::ListLen
                } else {
                    Op::MapLen
                };
                let lengths = [one, other].map(|it| self.int_op(span, len, [it]));
                of_parts(self, lengths);
            }
            _ => self.by_constructor(span, one, |builder, tag, fields| {
                let is_alike = builder.assign(span, bool, Rvalue::Is(other, tag));
                let then = builder.block(|builder| {
                    for field in 0..fields {
                        let parts = [one, other].map(|it| builder.get(span, it, tag, field));
                        of_parts(builder, parts);
                    }
                });
                let yes = builder.constant(bool, Value::Bool(true));
                let otherwise = builder.block(|builder| builder.emit(span, StmtKind::Return(Some(yes))));
                builder.emit(span, StmtKind::If(is_alike, then, otherwise));
            }),
        }
    }
}
