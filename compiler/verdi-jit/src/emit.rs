//! Compiles a function of Core to Cranelift's instructions.
//!
//! Compiled code fails in one way: it returns another value than 0, and the reference engine runs the call again to
//! find out what went wrong and where. So the code only has to *detect* a fault or a lack of fuel. Fuel is subtracted
//! where paths part or meet. It is checked wherever code could run for long: in each round of a loop, at the start of a
//! function and at the end of the call.

mod ambient;
mod body;
mod build;
mod links;
mod op;
mod place;
mod value;

pub(crate) use build::emit;
pub(crate) use links::{Address, Links};

use crate::context::at;
use crate::object;
use crate::shared::Shared;
use cranelift_codegen::ir::condcodes::IntCC;
use cranelift_codegen::ir::{self, Block, InstBuilder, MemFlagsData, SigRef, StackSlot, types::I64};
use cranelift_entity::{EntitySet, PrimaryMap};
use cranelift_frontend::FunctionBuilder;
use place::Place;
use std::collections::{BTreeMap, BTreeSet};
use verdi_core::{FuncId, Function, Label, LocalId, Operand, TyId};

/// The words of a value.
type Words = Vec<ir::Value>;

/// A function that is being compiled.
struct Emit<'a, 'b> {
    shared: &'a Shared,
    func: FuncId,
    function: &'a Function,
    links: &'a mut Links,
    b: FunctionBuilder<'b>,
    places: PrimaryMap<LocalId, Place>,
    /// The locals whose collections may be scratch objects.
    scratchy: EntitySet<LocalId>,
    /// See [`Function::accumulators`].
    accumulators: BTreeSet<LocalId>,
    /// See [`Function::candidate_lists`]. While the code of one is compiled, `after_choice` is the block that follows its `choose`.
    candidate_lists: BTreeMap<LocalId, LocalId>,
    after_choice: Option<Block>,
    ctx: ir::Value,
    result: ir::Value,
    /// The block that every failure jumps to.
    fail: Block,
    /// The enclosing scopes and loops, the innermost last, each with the block that follows it.
    open: Vec<(Label, Block)>,
    /// The blocks after scopes and loops that some `Leave` jumps to.
    left: Vec<Block>,
    /// The fuel that the instructions since the last [`Emit::flush`] cost.
    pending: i64,
    /// Whether any path leads to the current place.
    reachable: bool,
    /// Places for the arguments and results of calls, and the words that the largest call needs.
    args: (StackSlot, usize),
    out: (StackSlot, usize),
    signatures: Signatures,
}

/// The signatures of what compiled code calls.
struct Signatures {
    /// `(context, a) -> word`
    one: SigRef,
    /// `(context, a, b) -> word`
    two: SigRef,
    /// `(context, call, arguments, result) -> status`
    helper: SigRef,
}

impl Emit<'_, '_> {
    fn ty(&self, operand: Operand) -> TyId {
        match operand {
            Operand::Local(local) => self.function.locals[local].ty,
            Operand::Const(id) => self.shared.program.consts[id].ty,
        }
    }

    fn int(&mut self, n: i64) -> ir::Value {
        self.b.ins().iconst(I64, n)
    }

    fn load(&mut self, base: ir::Value, offset: i32) -> ir::Value {
        self.b.ins().load(I64, MemFlagsData::trusted(), base, offset)
    }

    fn store(&mut self, value: ir::Value, base: ir::Value, offset: i32) {
        self.b.ins().store(MemFlagsData::trusted(), value, base, offset);
    }

    fn load_words(&mut self, base: ir::Value, from: usize, words: usize) -> Words {
        (from..from + words).map(|at| self.load(base, 8 * at as i32)).collect()
    }

    fn store_words(&mut self, words: &[ir::Value], base: ir::Value, from: usize) {
        for (at, word) in words.iter().enumerate() {
            self.store(*word, base, 8 * (from + at) as i32);
        }
    }

    /// The number of elements of a collection.
    fn len(&mut self, collection: ir::Value) -> ir::Value {
        self.b.ins().uload32(MemFlagsData::trusted(), collection, object::LEN)
    }

    /// A comparison as a word.
    fn icmp(&mut self, cond: IntCC, a: ir::Value, b: ir::Value) -> ir::Value {
        let bit = self.b.ins().icmp(cond, a, b);
        self.b.ins().uextend(I64, bit)
    }

    /// Fails unless a condition holds. What follows is in a new block.
    fn require(&mut self, cond: ir::Value) {
        let go_on = self.b.create_block();
        self.b.ins().brif(cond, go_on, &[], self.fail, &[]);
        self.enter(go_on);
    }

    /// Fails if a condition holds. What follows is in a new block.
    fn forbid(&mut self, cond: ir::Value) {
        let go_on = self.b.create_block();
        self.b.ins().brif(cond, self.fail, &[], go_on, &[]);
        self.enter(go_on);
    }

    /// Continues in a block that no further jump leads to.
    fn enter(&mut self, block: Block) {
        self.b.switch_to_block(block);
        self.b.seal_block(block);
    }

    /// Subtracts the pending fuel.
    fn flush(&mut self) {
        if self.pending > 0 {
            let cost = self.int(self.pending);
            self.take_fuel(cost);
            self.pending = 0;
        }
    }

    fn take_fuel(&mut self, cost: ir::Value) {
        let fuel = self.load(self.ctx, at::FUEL);
        let left = self.b.ins().isub(fuel, cost);
        self.store(left, self.ctx, at::FUEL);
    }

    /// Fails if no fuel is left.
    fn require_fuel(&mut self) {
        let fuel = self.load(self.ctx, at::FUEL);
        let zero = self.int(0);
        let empty = self.b.ins().icmp(IntCC::SignedLessThan, fuel, zero);
        self.forbid(empty);
    }

    /// The address of something outside of the code.
    fn address(&mut self, address: Address) -> ir::Value {
        let at = self.links.address(address);
        self.int(at)
    }
}
