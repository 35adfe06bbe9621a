//! Operations: the common ones as instructions, the others as calls of helpers.

use super::{Address, Emit, Words};
use crate::helpers::Helper;
use crate::layout::Kind;
use crate::object;
use cranelift_codegen::ir::condcodes::IntCC;
use cranelift_codegen::ir::{self, InstBuilder, types::I64};
use verdi_core::{LocalId, Op, Operand};
use verdi_values::FUEL_CHUNK;

/// Which element of a list is taken.
enum Position {
    First,
    Last,
    At(Operand),
}

impl Emit<'_, '_> {
    /// An operation that is assigned to `dest`; see [`crate::native()`] for what becomes of which.
    pub(super) fn op(&mut self, dest: LocalId, op: Op, args: &[Operand]) -> Words {
        use Op::*;
        match op {
            Add | Sub | Mul => self.arithmetic(op, args),
            Div => self.division(args),
            Rem => self.remainder(args),
            Neg => self.negation(args),
            Not => {
                let (word, one) = (self.read_word(args[0]), self.int(1));
                vec![self.b.ins().bxor(word, one)]
            }
            NodeIndex => {
                let table = Address::NodeIndex(self.shared.node_index.as_ptr() as usize);
                vec![self.look_up(table, args[0])]
            }
            Eq => vec![self.equality(IntCC::Equal, args[0], args[1])],
            Ne => vec![self.equality(IntCC::NotEqual, args[0], args[1])],
            Lt if self.is_scalar(args[0]) => self.comparison(IntCC::SignedLessThan, args),
            Le if self.is_scalar(args[0]) => self.comparison(IntCC::SignedLessThanOrEqual, args),
            Gt if self.is_scalar(args[0]) => self.comparison(IntCC::SignedGreaterThan, args),
            Ge if self.is_scalar(args[0]) => self.comparison(IntCC::SignedGreaterThanOrEqual, args),
            Min if self.is_scalar(args[0]) => self.extreme(IntCC::SignedLessThan, args),
            Max if self.is_scalar(args[0]) => self.extreme(IntCC::SignedGreaterThan, args),
            ListLen | SetLen | MapLen => {
                let collection = self.read_word(args[0]);
                vec![self.len(collection)]
            }
            ListIsEmpty | SetIsEmpty | MapIsEmpty | StrIsEmpty => {
                let collection = self.read_word(args[0]);
                let (len, zero) = (self.len(collection), self.int(0));
                vec![self.icmp(IntCC::Equal, len, zero)]
            }
            ListClear | SetClear | MapClear => {
                vec![self.address(Address::Object(self.shared.heap.empty().word()))]
            }
            SetToList => self.read_shared(args[0]),
            ListIndex => self.index(args),
            ListFirst if self.is_flat_result(dest) => self.element_if_any(args[0], Position::First),
            ListLast if self.is_flat_result(dest) => self.element_if_any(args[0], Position::Last),
            ListGet if self.is_flat_result(dest) => self.element_if_any(args[0], Position::At(args[1])),
            OptionOr if !self.is_boxed(args[0]) => self.option_or(args),
            Lt | Le | Gt | Ge | Min | Max | OptionOr | StrLen | StrConcat | Range | RangeInclusive
            | ListFirst | ListLast | ListGet | ListSlice | ListTake | ListDrop | ListTakeBytes
            | ListContains | ListIndexOf | ListReverse | ListSorted | ListConcat | ListPush | ListPop
            | ListPopFront | ListSet | ListMax | ListMin | SetContains | SetInsert | SetRemove
            | SetSubsets | SetIsSubset | SetUnion | SetIntersect | SetDifference | SetOf | MapIndex
            | MapGet | MapGetOr | MapKeys | MapValues | MapContains | MapInsert | MapRemove | MapOf
            | MapToList => self.helped(dest, op, args),
        }
    }

    /// An operation that a helper does.
    fn helped(&mut self, dest: LocalId, op: Op, args: &[Operand]) -> Words {
        let in_place = args.first() == Some(&Operand::Local(dest)) && !args[1..].contains(&args[0]);
        let (args, ty) = (self.plain_args(args), self.function.locals[dest].ty);
        let helper = if self.accumulators.contains(&dest) { Helper::Accumulate } else { Helper::Op(op) };
        self.call_helper(helper, &args, ty, in_place)
    }

    fn is_scalar(&self, operand: Operand) -> bool {
        matches!(self.shared.layouts.get(self.ty(operand)).kind, Kind::Scalar)
    }

    fn is_boxed(&self, operand: Operand) -> bool {
        matches!(self.shared.layouts.get(self.ty(operand)).kind, Kind::Boxed(_))
    }

    fn is_flat_result(&self, dest: LocalId) -> bool {
        !matches!(self.shared.layouts.get(self.function.locals[dest].ty).kind, Kind::Boxed(_))
    }

    fn arithmetic(&mut self, op: Op, args: &[Operand]) -> Words {
        let (a, b) = (self.read_word(args[0]), self.read_word(args[1]));
        let (value, overflow) = match op {
            Op::Add => self.b.ins().sadd_overflow(a, b),
            Op::Sub => self.b.ins().ssub_overflow(a, b),
            Op::Mul => self.b.ins().smul_overflow(a, b),
            other => unreachable!("{other:?} is compiled elsewhere"),
        };
        self.forbid(overflow);
        vec![value]
    }

    fn negation(&mut self, args: &[Operand]) -> Words {
        let (a, zero) = (self.read_word(args[0]), self.int(0));
        let (value, overflow) = self.b.ins().ssub_overflow(zero, a);
        self.forbid(overflow);
        vec![value]
    }

    fn remainder(&mut self, args: &[Operand]) -> Words {
        let (a, b) = (self.read_word(args[0]), self.read_word(args[1]));
        self.require(b);
        vec![self.b.ins().srem(a, b)]
    }

    fn division(&mut self, args: &[Operand]) -> Words {
        let (a, b) = (self.read_word(args[0]), self.read_word(args[1]));
        self.require(b);
        let (least, minus_one) = (self.int(i64::MIN), self.int(-1));
        let least = self.b.ins().icmp(IntCC::Equal, a, least);
        let minus_one = self.b.ins().icmp(IntCC::Equal, b, minus_one);
        let overflow = self.b.ins().band(least, minus_one);
        self.forbid(overflow);
        vec![self.b.ins().sdiv(a, b)]
    }

    fn comparison(&mut self, wanted: IntCC, args: &[Operand]) -> Words {
        let (a, b) = (self.read_word(args[0]), self.read_word(args[1]));
        vec![self.icmp(wanted, a, b)]
    }

    /// The first operand if it compares so with the second, which is the result otherwise.
    fn extreme(&mut self, first: IntCC, args: &[Operand]) -> Words {
        let (a, b) = (self.read_word(args[0]), self.read_word(args[1]));
        let first = self.b.ins().icmp(first, a, b);
        vec![self.b.ins().select(first, a, b)]
    }

    /// A word of a table of nodes.
    pub(super) fn look_up(&mut self, table: Address, node: Operand) -> ir::Value {
        let (table, node) = (self.address(table), self.read_word(node));
        self.word_of(table, node)
    }

    /// The word at a position.
    pub(super) fn word_of(&mut self, table: ir::Value, at: ir::Value) -> ir::Value {
        let offset = self.b.ins().ishl_imm_u(at, 3);
        let place = self.b.ins().iadd(table, offset);
        self.load(place, 0)
    }

    /// Whether two values are equal, or (`wanted`) not equal.
    fn equality(&mut self, wanted: IntCC, a: Operand, b: Operand) -> ir::Value {
        if self.shared.layouts.is_collection(self.ty(a)) {
            return self.equality_of_collections(wanted, a, b);
        }
        let (a, b) = (self.read(a), self.read(b));
        if let ([a], [b]) = (a.as_slice(), b.as_slice()) {
            return self.icmp(wanted, *a, *b);
        }
        let zero = self.int(0);
        let mut difference = zero;
        for (a, b) in a.into_iter().zip(b) {
            let here = self.b.ins().bxor(a, b);
            difference = self.b.ins().bor(difference, here);
        }
        self.icmp(wanted, difference, zero)
    }

    fn equality_of_collections(&mut self, wanted: IntCC, a: Operand, b: Operand) -> ir::Value {
        let needs_helper = self.is_scratchy(a) || self.is_scratchy(b);
        let (a, b) = (self.read_word(a), self.read_word(b));
        let (a_len, b_len) = (self.len(a), self.len(b));
        let elements = self.b.ins().iadd(a_len, b_len);
        self.take_fuel_for(elements);
        if !needs_helper {
            return self.icmp(wanted, a, b);
        }
        let helper = self.address(Address::Equal);
        let call = self.b.ins().call_indirect(self.signatures.two, helper, &[self.ctx, a, b]);
        let (equal, yes) = (self.b.inst_results(call)[0], self.int(1));
        self.icmp(wanted, equal, yes)
    }

    /// Takes the fuel that walking this many elements costs.
    fn take_fuel_for(&mut self, elements: ir::Value) {
        const { assert!(FUEL_CHUNK.is_power_of_two()) };
        let cost = self.b.ins().ushr_imm_u(elements, i64::from(FUEL_CHUNK.trailing_zeros()));
        self.take_fuel(cost);
    }

    /// The address of the element at a position.
    fn element(&mut self, list: ir::Value, at: ir::Value, width: usize) -> ir::Value {
        let offset = self.b.ins().imul_imm_s(at, 8 * width as i64);
        let place = self.b.ins().iadd(list, offset);
        self.b.ins().iadd_imm_s(place, i64::from(object::DATA))
    }

    /// The words of an element of a list.
    fn item_words(&self, list: Operand) -> usize {
        match self.shared.layouts.get(self.ty(list)).kind {
            Kind::List(item) => self.shared.words(item),
            Kind::Scalar | Kind::Str | Kind::Set(_) | Kind::Map(..) | Kind::Flat(_) | Kind::Boxed(_) => 0,
        }
    }

    fn index(&mut self, args: &[Operand]) -> Words {
        let width = self.item_words(args[0]);
        let (list, at) = (self.read_word(args[0]), self.read_word(args[1]));
        let len = self.len(list);
        // Without a sign, a negative position is a large one.
        let inside = self.b.ins().icmp(IntCC::UnsignedLessThan, at, len);
        self.require(inside);
        let place = self.element(list, at, width);
        self.load_words(place, 0, width)
    }

    /// An element as an option.
    fn element_if_any(&mut self, list: Operand, position: Position) -> Words {
        let width = self.item_words(list);
        let list = self.read_word(list);
        let len = self.len(list);
        let at = match position {
            Position::First => self.int(0),
            // The last position of an empty list is -1, and so out of range.
            Position::Last => self.b.ins().iadd_imm_s(len, -1),
            Position::At(at) => self.read_word(at),
        };
        let [found, done] = [(); 2].map(|()| self.b.create_block());
        let words: Words = (0..=width).map(|_| self.b.append_block_param(done, I64)).collect();
        let inside = self.b.ins().icmp(IntCC::UnsignedLessThan, at, len);
        let zero = self.int(0);
        let none = vec![zero.into(); width + 1];
        self.b.ins().brif(inside, found, &[], done, &none);
        self.enter(found);
        let place = self.element(list, at, width);
        let mut some = vec![self.int(1)];
        some.extend(self.load_words(place, 0, width));
        let some: Vec<ir::BlockArg> = some.into_iter().map(ir::BlockArg::from).collect();
        self.b.ins().jump(done, &some);
        self.enter(done);
        words
    }

    fn option_or(&mut self, args: &[Operand]) -> Words {
        if self.shared.layouts.is_collection(self.ty(args[1])) {
            let default = self.read_word(args[1]);
            let elements = self.len(default);
            self.take_fuel_for(elements);
        }
        let (option, default) = (self.read(args[0]), self.read_shared(args[1]));
        let some = option[1..].iter().zip(default);
        some.map(|(some, default)| self.b.ins().select(option[0], *some, default)).collect()
    }
}
