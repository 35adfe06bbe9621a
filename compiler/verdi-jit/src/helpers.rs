//! The helpers that compiled code calls: operations that are not a few instructions, lists, and values in boxes.
//!
//! Each operation means what its namesake in `verdi-values` means, on words. An operation that faults only reports that
//! it did: the reference engine then runs the call again and finds out why.
//!
//! Only the `unsafe` entries of this file lead into the module. Compiled code passes them arguments that are
//! [valid](crate::object) for their types, and all words that the helpers read are these arguments or parts of them.
#![expect(unsafe_code, reason = "compiled code calls these")]

mod collection;
mod list;
mod map;
mod order;
mod set;
mod text;

use crate::context::{Context, canonical};
use crate::layout::Kind;
use crate::measure::Measure;
use crate::object::Object;
use crate::shared::Shared;
use std::cmp::Ordering;
use std::slice;
use verdi_core::{Op, TyId};
use verdi_values::FUEL_CHUNK;

/// A call of a helper, as it was compiled.
pub(crate) struct HelperCall {
    pub(crate) helper: Helper,
    pub(crate) args: Vec<Arg>,
    /// The type of the result.
    pub(crate) result: TyId,
    pub(crate) result_words: usize,
    /// Whether the result overwrites the first argument, so that a collection may be changed in place.
    pub(crate) in_place: bool,
}

/// An argument of a helper: which of the words it gets.
#[derive(Clone, Copy)]
pub(crate) struct Arg {
    ty: TyId,
    from: usize,
    words: usize,
    is_collection: bool,
    /// The type of a list's or set's elements, or of a map's keys.
    item: TyId,
    /// The number of words of such an item, and of a whole element or entry.
    item_words: usize,
    width: usize,
}

impl Arg {
    /// An argument whose words begin at a position.
    pub(crate) fn new(shared: &Shared, ty: TyId, from: usize) -> Self {
        let (item, value_words) = match shared.layouts.get(ty).kind {
            Kind::List(item) | Kind::Set(item) => (item, 0),
            Kind::Map(key, value) => (key, shared.words(value)),
            Kind::Scalar | Kind::Str | Kind::Flat(_) | Kind::Boxed(_) => (ty, 0),
        };
        let item_words = shared.words(item);
        let is_collection = shared.layouts.is_collection(ty);
        Self {
            ty,
            from,
            words: shared.words(ty),
            is_collection,
            item,
            item_words,
            width: item_words + value_words,
        }
    }
}

/// What a helper does.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Helper {
    /// A primitive operation.
    Op(Op),
    /// [`Op::ListPush`] on one of the [`accumulators`](verdi_core::Function::accumulators).
    Accumulate,
    /// Makes a list of the arguments.
    List,
    /// Puts a value in a box: the constructor at this position with the arguments as fields. Faults if it nests too
    /// deep.
    Box(u64),
    /// Chooses an element of a list. Faults if there is none.
    Choose,
    /// Has the same result before the list is made, if it is known. It does not come to its end otherwise, which is no fault.
    RepeatChoice,
}

/// The entry from compiled code; 0 if the helper came to its end.
pub(crate) unsafe extern "C" fn run(
    ctx: *mut Context,
    call: *const HelperCall,
    args: *const u64,
    out: *mut u64,
) -> u64 {
    // SAFETY: compiled code passes its own context, a call that its engine keeps, and places of the sizes that the call
    // states; arguments and result do not overlap.
    let (ctx, call) = unsafe { (&mut *ctx, &*call) };
    let words = call.args.last().map_or(0, |arg| arg.from + arg.words);
    // SAFETY: see above.
    let args = unsafe { slice::from_raw_parts_mut(args.cast_mut(), words) };
    // SAFETY: see above.
    let out = unsafe { slice::from_raw_parts_mut(out, call.result_words) };
    let shared = ctx.shared();
    let done = Run { ctx, shared, call, args, out }.run();
    u64::from(done.is_none())
}

/// Makes a collection's word canonical.
pub(crate) unsafe extern "C" fn intern(ctx: *mut Context, word: u64) -> u64 {
    // SAFETY: compiled code passes its own context.
    let shared = unsafe { &*ctx }.shared();
    // SAFETY: compiled code passes the word of a collection.
    shared.heap.canonical(unsafe { Object::of(word) }).word()
}

/// Whether two collections are equal.
pub(crate) unsafe extern "C" fn equal(_: *mut Context, a: u64, b: u64) -> u64 {
    // SAFETY: compiled code passes the words of two collections.
    let (a, b) = unsafe { (Object::of(a), Object::of(b)) };
    let same = a.word() == b.word();
    let interned = a.is_interned() && b.is_interned();
    u64::from(same || !interned && a.len() == b.len() && a.words() == b.words())
}

/// Makes space for more records of what a call does.
pub(crate) unsafe extern "C" fn grow_effects(ctx: *mut Context, _: u64) -> u64 {
    // SAFETY: compiled code passes its own context.
    unsafe { &mut *ctx }.grow_effects();
    0
}

/// A running helper. Its methods return `None` to fault.
struct Run<'a> {
    ctx: &'a mut Context,
    shared: &'a Shared,
    call: &'a HelperCall,
    args: &'a mut [u64],
    out: &'a mut [u64],
}

impl<'a> Run<'a> {
    fn run(mut self) -> Option<()> {
        match self.call.helper {
            Helper::Op(op) => {
                if op.info().walks {
                    self.charge();
                }
                self.op(op)
            }
            Helper::Accumulate => self.list_push(),
            Helper::List => self.list_of(),
            Helper::Box(tag) => self.boxed(tag),
            Helper::Choose => {
                let list = self.object(0);
                self.ctx.chooser.choose(self.call.result, list, self.ctx.fuel, self.out)
            }
            Helper::RepeatChoice => {
                self.ctx.chooser.repeat(self.call.result, &mut self.ctx.fuel, self.out).then_some(())
            }
        }
    }

    /// Takes the fuel that walking the arguments costs.
    fn charge(&mut self) {
        let collections = self.call.args.iter().filter(|arg| arg.is_collection);
        // SAFETY: these arguments are collections.
        let elements: usize = collections.map(|arg| unsafe { Object::of(self.args[arg.from]) }.len()).sum();
        self.ctx.fuel -= (elements / FUEL_CHUNK) as i64;
    }

    #[inline(always)]
    fn op(&mut self, op: Op) -> Option<()> {
        match op {
            Op::Lt => self.compare(|order| order.is_lt()),
            Op::Le => self.compare(|order| order.is_le()),
            Op::Gt => self.compare(|order| order.is_gt()),
            Op::Ge => self.compare(|order| order.is_ge()),
            Op::Min => self.min(),
            Op::Max => self.max(),
            Op::OptionOr => self.option_or(),

            Op::StrLen => self.str_len(),
            Op::StrConcat => self.str_concat(),

            Op::Range => self.range(false),
            Op::RangeInclusive => self.range(true),
            Op::ListFirst => self.list_first(),
            Op::ListLast => self.list_last(),
            Op::ListGet => self.list_get(),
            Op::ListSlice => self.list_slice(),
            Op::ListTake => self.list_take(),
            Op::ListDrop => self.list_drop(),
            Op::ListTakeBytes => self.list_take_bytes(),
            Op::ListPop => self.list_pop(),
            Op::ListPopFront => self.list_pop_front(),
            Op::ListContains => self.list_contains(),
            Op::ListIndexOf => self.list_index_of(),
            Op::ListMax => self.list_max(),
            Op::ListMin => self.list_min(),
            Op::ListReverse => self.list_reverse(),
            Op::ListSorted => self.list_sorted(),
            Op::ListConcat => self.list_concat(),
            Op::ListPush => self.list_push(),
            Op::ListSet => self.list_set(),

            Op::SetContains => self.set_contains(),
            Op::SetInsert => self.set_insert(),
            Op::SetRemove => self.set_remove(),
            Op::SetSubsets => self.set_subsets(),
            Op::SetIsSubset => self.set_is_subset(),
            Op::SetUnion => self.set_union(),
            Op::SetIntersect => self.set_filter(true),
            Op::SetDifference => self.set_filter(false),
            Op::SetOf => self.set_of(),

            Op::MapIndex => self.map_index(),
            Op::MapGet => self.map_get(),
            Op::MapGetOr => self.map_get_or(),
            Op::MapContains => self.map_contains(),
            Op::MapKeys => self.map_keys(),
            Op::MapValues => self.map_values(),
            Op::MapInsert => self.map_insert(),
            Op::MapRemove => self.map_remove(),
            Op::MapOf => self.map_of(),
            Op::MapToList => self.map_to_list(),

            Op::Add | Op::Sub | Op::Mul | Op::Div | Op::Rem | Op::Neg => compiled(op),
            Op::Not | Op::Eq | Op::Ne | Op::NodeIndex | Op::StrIsEmpty => compiled(op),
            Op::ListLen | Op::ListIsEmpty | Op::ListIndex | Op::ListClear => compiled(op),
            Op::SetLen | Op::SetIsEmpty | Op::SetClear | Op::SetToList => compiled(op),
            Op::MapLen | Op::MapIsEmpty | Op::MapClear => compiled(op),
        }
    }

    /// The result is an argument.
    fn one_of(&mut self, arg: usize) -> Option<()> {
        if self.call.args[arg].is_collection {
            self.object(arg).share();
        }
        let Arg { from, words, .. } = self.call.args[arg];
        copy_words(self.out, &self.args[from..from + words]);
        Some(())
    }

    /// For options in boxes only: the others are compiled to instructions.
    fn option_or(&mut self) -> Option<()> {
        let option = self.object(0).words();
        if option[0] == 0 {
            return self.one_of(1);
        }
        let words = self.out.len();
        self.out.copy_from_slice(&option[1..1 + words]);
        Some(())
    }

    /// A list of the arguments.
    fn list_of(&mut self) -> Option<()> {
        let list = self.ctx.scratch.object(self.args.len())?;
        // SAFETY: the list is new, and has space for the arguments.
        unsafe {
            list.buffer_mut().copy_from_slice(self.args);
            list.set_len(self.call.args.len(), self.args.len());
        }
        self.object_out(list)
    }

    fn boxed(&mut self, tag: u64) -> Option<()> {
        let (data, _) = self.shared.layouts.data(self.call.result)?;
        let mut words = Vec::with_capacity(data.words);
        words.push(tag);
        words.extend_from_slice(self.args);
        words.resize(data.words, 0);
        // SAFETY: the arguments are the fields of this constructor.
        let word = unsafe { self.shared.make_box(data, &words) };
        if data.recursive {
            // SAFETY: the heap has just made this box.
            let measure = Measure::unpack(unsafe { Object::of(word) }.len());
            if !measure.is_allowed() {
                return None;
            }
            self.ctx.fuel -= measure.parts as i64;
        }
        self.out[0] = word;
        Some(())
    }

    fn arg(&self, at: usize) -> &[u64] {
        let Arg { from, words, .. } = self.call.args[at];
        &self.args[from..from + words]
    }

    fn int(&self, at: usize) -> i64 {
        self.args[self.call.args[at].from] as i64
    }

    fn object(&self, at: usize) -> Object {
        // SAFETY: operations ask only for arguments that are objects by their verified signatures.
        unsafe { Object::of(self.args[self.call.args[at].from]) }
    }

    /// An argument that becomes a part of a collection, or is compared with one.
    #[inline(always)]
    fn element(&mut self, at: usize) -> &[u64] {
        let arg = self.call.args[at];
        if arg.is_collection {
            // SAFETY: the argument is a collection.
            unsafe { canonical(self.shared, &mut self.args[arg.from]) };
        }
        self.arg(at)
    }

    fn bool(&mut self, b: bool) -> Option<()> {
        self.out[0] = u64::from(b);
        Some(())
    }

    fn object_out(&mut self, object: Object) -> Option<()> {
        self.out[0] = object.word();
        Some(())
    }

    fn option_out(&mut self, value: Option<&[u64]>) -> Option<()> {
        let (data, is_boxed) = self.shared.layouts.data(self.call.result)?;
        let write = |words: &mut [u64]| {
            words.fill(0);
            if let Some(value) = value {
                words[0] = 1;
                words[1..1 + value.len()].copy_from_slice(value);
            }
        };
        if is_boxed {
            let mut words = vec![0; data.words];
            write(&mut words);
            // SAFETY: the words are an option of a part of an argument, or of an int.
            self.out[0] = unsafe { self.shared.make_box(data, &words) };
        } else {
            write(self.out);
        }
        Some(())
    }

    /// The type of a list's or set's elements, or of a map's keys.
    fn item(&self, at: usize) -> TyId {
        self.call.args[at].item
    }
}

/// The canonical order of two values of a type, which are arguments or parts of them.
#[inline]
fn cmp(shared: &Shared, ty: TyId, a: &[u64], b: &[u64]) -> Ordering {
    // SAFETY: arguments are valid; see the module.
    unsafe { shared.cmp(ty, a, b) }
}

/// Copies a value. Most have one word, for which a call of `memcpy` would take longer than the operation.
#[inline(always)]
fn copy_words(to: &mut [u64], from: &[u64]) {
    match (to, from) {
        ([to], [from]) => *to = *from,
        (to, _) => to.copy_from_slice(from),
    }
}

/// An operation that compiled code never calls a helper for.
fn compiled(op: Op) -> ! {
    unreachable!("{op:?} is compiled to instructions")
}
