//! Values that are assigned.

use super::{Address, Emit, Words};
use crate::context::at;
use crate::helpers::{Arg, Helper, HelperCall};
use crate::object;
use cranelift_codegen::ir::condcodes::IntCC;
use cranelift_codegen::ir::{self, InstBuilder};
use verdi_core::{Ambient, LocalId, Operand, Rvalue, TyId};

impl Emit<'_, '_> {
    pub(super) fn assign(&mut self, dest: LocalId, value: &Rvalue) {
        let ty = self.function.locals[dest].ty;
        let words = match value {
            Rvalue::Use(operand) => self.read_shared(*operand),
            Rvalue::Op(op, args) => self.op(dest, *op, args),
            Rvalue::List(items) => {
                let args = self.canonical_args(items);
                self.call_helper(Helper::List, &args, ty, false)
            }
            Rvalue::Make(tag, fields) => self.make(ty, *tag, fields),
            Rvalue::Is(operand, tag) => vec![self.is(*operand, *tag)],
            Rvalue::Get(operand, tag, field) => self.get(*operand, *tag, *field),
            Rvalue::Call(func, args) => self.call(*func, args),
            Rvalue::NodeIs(node, kind) => vec![self.node_is(*node, *kind)],
            Rvalue::Choose(list) => {
                let args = self.plain_args(&[*list]);
                self.flush();
                self.call_helper(Helper::Choose, &args, ty, false)
            }
            Rvalue::Read(ambient) => match ambient {
                Ambient::SelfNode => vec![self.load(self.ctx, at::SELF_NODE)],
                Ambient::Field(field) => self.own_field(*field),
                Ambient::NodeField(node, kind, field) => self.node_field(*node, *kind, *field),
                Ambient::Timers(node) => vec![self.list_of_node(at::TIMERS, *node)],
                Ambient::Inputs(node) => vec![self.list_of_node(at::INPUTS, *node)],
                Ambient::Var(var) => self.var(*var),
                Ambient::Packets => vec![self.packets(at::PACKETS)],
                Ambient::DistinctPackets => vec![self.packets(at::DISTINCT)],
                Ambient::Heads => vec![self.packets(at::HEADS)],
                Ambient::Trace => vec![self.load(self.ctx, at::TRACE)],
                Ambient::Monitor(observer) => {
                    let monitors = self.load(self.ctx, at::MONITORS);
                    self.load_words(monitors, observer.as_u32() as usize, 1)
                }
            },
        };
        self.write(dest, &words);
        if let Some(after) = self.after_choice.take_if(|_| matches!(value, Rvalue::Choose(_))) {
            self.b.ins().jump(after, &[]);
            self.enter(after);
        }
    }

    /// Skips the code up to the next `choose` if it is known what that assigns to a local.
    pub(super) fn repeat_choice(&mut self, chosen: LocalId) {
        let ty = self.function.locals[chosen].ty;
        self.flush();
        let (is_unknown, out) = self.try_helper(Helper::RepeatChoice, &[], ty, false);
        let [known, unknown, after] = [(); 3].map(|()| self.b.create_block());
        self.b.ins().brif(is_unknown, unknown, &[], known, &[]);
        self.enter(known);
        let words = self.load_words(out, 0, self.shared.words(ty));
        self.write(chosen, &words);
        self.b.ins().jump(after, &[]);
        self.enter(unknown);
        self.after_choice = Some(after);
    }

    fn make(&mut self, ty: TyId, tag: u32, fields: &[Operand]) -> Words {
        let Some((data, is_boxed)) = self.shared.layouts.data(ty) else { return Words::new() };
        if is_boxed {
            let args = self.canonical_args(fields);
            return self.call_helper(Helper::Box(u64::from(tag)), &args, ty, false);
        }
        let mut words = Words::with_capacity(data.words);
        if data.tagged {
            words.push(self.int(i64::from(tag)));
        }
        for field in fields {
            words.extend(self.read_canonical(*field));
        }
        if words.len() < data.words {
            let zero = self.int(0);
            words.resize(data.words, zero);
        }
        words
    }

    fn is(&mut self, operand: Operand, tag: u32) -> ir::Value {
        let Some(found) = self.tag(operand) else { return self.int(i64::from(tag == 0)) };
        let wanted = self.int(i64::from(tag));
        self.icmp(IntCC::Equal, found, wanted)
    }

    /// The position of an operand's constructor; `None` if its type has only one.
    pub(super) fn tag(&mut self, operand: Operand) -> Option<ir::Value> {
        let (data, is_boxed) = self.shared.layouts.data(self.ty(operand))?;
        if data.ctors.len() == 1 {
            return None;
        }
        let first = self.read_word(operand);
        Some(if is_boxed { self.load(first, object::DATA) } else { first })
    }

    /// A field. The words of another constructor's fields mean something else, so the code checks the constructor.
    fn get(&mut self, operand: Operand, tag: u32, field: u32) -> Words {
        if let Some(found) = self.tag(operand) {
            let wanted = self.int(i64::from(tag));
            let is = self.b.ins().icmp(IntCC::Equal, found, wanted);
            self.require(is);
        }
        let Some((data, is_boxed)) = self.shared.layouts.data(self.ty(operand)) else { return Words::new() };
        let (from, ty) = data.ctors[tag as usize].fields[field as usize];
        let words = self.shared.words(ty);
        if is_boxed {
            let base = self.read_word(operand);
            let base = self.b.ins().iadd_imm_s(base, i64::from(object::DATA));
            return self.load_words(base, from, words);
        }
        self.read_part(operand, from, words)
    }

    /// Operands as arguments that become parts of another value.
    fn canonical_args(&mut self, operands: &[Operand]) -> Vec<(TyId, Words)> {
        operands.iter().map(|operand| (self.ty(*operand), self.read_canonical(*operand))).collect()
    }

    /// Operands as arguments.
    pub(super) fn plain_args(&mut self, operands: &[Operand]) -> Vec<(TyId, Words)> {
        operands.iter().map(|operand| (self.ty(*operand), self.read(*operand))).collect()
    }

    /// Calls a helper. Returns the words of its result.
    pub(super) fn call_helper(
        &mut self,
        helper: Helper,
        args: &[(TyId, Words)],
        result: TyId,
        in_place: bool,
    ) -> Words {
        let (status, out) = self.try_helper(helper, args, result, in_place);
        self.forbid(status);
        self.load_words(out, 0, self.shared.words(result))
    }

    /// Calls a helper. Returns its status, and the address of its result.
    fn try_helper(
        &mut self,
        helper: Helper,
        args: &[(TyId, Words)],
        result: TyId,
        in_place: bool,
    ) -> (ir::Value, ir::Value) {
        let mut all = Words::new();
        let mut described = Vec::with_capacity(args.len());
        for (ty, words) in args {
            described.push(Arg::new(self.shared, *ty, all.len()));
            all.extend(words);
        }
        let result_words = self.shared.words(result);
        let call = HelperCall { helper, args: described, result, result_words, in_place };
        let call = self.links.add_helper_call(call);
        // The pending fuel need not be subtracted first: it does not matter in which order a helper and this function
        // do.
        let (args, out) = (self.place_args(&all), self.place_result(result_words));
        let (helper, call) = (self.address(Address::RunHelper), self.address(call));
        let call = self.b.ins().call_indirect(self.signatures.helper, helper, &[self.ctx, call, args, out]);
        (self.b.inst_results(call)[0], out)
    }
}
