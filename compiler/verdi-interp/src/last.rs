//! Finds where a value is read for the last time. The value is moved there rather than copied, so that a collection
//! with a single owner is changed in place.
//!
//! This is live variable analysis (K. Cooper and L. Torczon, *Engineering a Compiler*, 8.6) for the locals of a
//! function and the fields of its node. A fault reads no fields, because their values do not matter after it.

use crate::code::{At, Code, Instr};
use verdi_core::{Ambient, Context, Function, LocalId, NodeAction, Program, Rvalue, Ty};

/// Restricts `code.last` to locals that are not read again, and turns reads of fields that are not read again into
/// [`Instr::TakeField`].
pub(crate) fn find(program: &Program, function: &Function, code: &mut Code) {
    let live = Live::of(program, function, code);
    let mut after = live.nothing();
    for at in 0..code.instrs.len() {
        live.after(code, at, &mut after);
        // What is read later is the new value of the local that an instruction assigns.
        if let Instr::Assign(local, _) | Instr::Call(Some(local), ..) = code.instrs[at] {
            remove(&mut after, local.as_u32());
        }
        let is_shared = |local: LocalId| match program.types.get(function.locals[local].ty) {
            Ty::Bool | Ty::Int | Ty::Node | Ty::Caller => false,
            Ty::Str | Ty::List(_) | Ty::Set(_) | Ty::Map(..) | Ty::Data(_) => true,
        };
        code.last[at].retain(|local| !has(&after, local.as_u32()) && is_shared(*local));
        if let Instr::Assign(local, Rvalue::Read(Ambient::Field(field))) = code.instrs[at]
            && !has(&after, live.locals + field.as_u32())
        {
            code.instrs[at] = Instr::TakeField(local, field);
        }
    }
}

/// A set of small numbers.
type Bits = [u64];

/// The locals and fields that may be read later.
struct Live {
    /// For each instruction, those that it or a later one may read: one row of `words` after the other.
    before: Vec<u64>,
    words: usize,
    /// The number of locals. The bits of fields follow theirs.
    locals: u32,
    /// The number of fields.
    fields: u32,
}

impl Live {
    fn of(program: &Program, function: &Function, code: &Code) -> Self {
        let fields = match function.context {
            Context::Node(kind) => program.kinds[kind].fields.len() as u32,
            Context::Pure | Context::Rule | Context::World => 0,
        };
        let locals = function.locals.len() as u32;
        let words = (locals + fields).div_ceil(u64::BITS) as usize;
        let mut live = Self { before: vec![0; code.instrs.len() * words], words, locals, fields };
        let mut before = live.nothing();
        // Only loops jump back. This takes as many rounds as they nest, and one that finds nothing new.
        let has_loops = code.instrs.iter().any(|instr| matches!(instr, Instr::LoopStart(_)));
        let mut is_new = true;
        while is_new {
            is_new = false;
            for at in (0..code.instrs.len()).rev() {
                live.before(program, code, at, &mut before);
                let known = &mut live.before[at * words..][..words];
                is_new |= has_loops && *known != *before;
                known.copy_from_slice(&before);
            }
        }
        live
    }

    /// A set without elements.
    fn nothing(&self) -> Vec<u64> {
        vec![0; self.words]
    }

    /// What was found for an instruction so far.
    fn known(&self, at: At) -> &Bits {
        &self.before[at * self.words..][..self.words]
    }

    /// Sets `bits` to what may be read by an instruction or later.
    fn before(&self, program: &Program, code: &Code, at: At, bits: &mut Bits) {
        self.after(code, at, bits);
        match &code.instrs[at] {
            Instr::Assign(local, value) => {
                remove(bits, local.as_u32());
                if let Rvalue::Read(Ambient::Field(field)) = value {
                    add(bits, self.locals + field.as_u32());
                }
            }
            Instr::Call(result, func, _) => {
                result.iter().for_each(|local| remove(bits, local.as_u32()));
                if program.functions[*func].context != Context::Pure {
                    self.read_state(bits);
                }
            }
            Instr::Node(NodeAction::StoreField(field, _)) => remove(bits, self.locals + field.as_u32()),
            // `find` introduces it after this analysis.
            Instr::TakeField(..) => {}
            // `after` handles what these assign and where they lead.
            Instr::Jump { .. } | Instr::Branch { .. } | Instr::LoopNext { .. } | Instr::Return(_) => {}
            Instr::RepeatChoice { .. } => {}
            Instr::SetFlag(_) => {}
            Instr::LoopStart(_) | Instr::Assert(..) | Instr::Node(_) | Instr::Rule(_) => {}
        }
        code.last[at].iter().for_each(|local| add(bits, local.as_u32()));
    }

    /// Sets `bits` to what may be read after an instruction.
    fn after(&self, code: &Code, at: At, bits: &mut Bits) {
        match &code.instrs[at] {
            Instr::Jump { to, .. } => bits.copy_from_slice(self.known(*to)),
            Instr::Branch { otherwise, .. } | Instr::RepeatChoice { end: otherwise, .. } => {
                bits.copy_from_slice(self.known(at + 1));
                add_all(bits, self.known(*otherwise));
            }
            Instr::LoopNext { element, end } => {
                bits.copy_from_slice(self.known(at + 1));
                remove(bits, element.as_u32());
                add_all(bits, self.known(*end));
            }
            Instr::Return(_) => {
                bits.fill(0);
                self.read_state(bits);
            }
            Instr::Assign(..)
            | Instr::TakeField(..)
            | Instr::Call(..)
            | Instr::SetFlag(_)
            | Instr::LoopStart(_)
            | Instr::Assert(..)
            | Instr::Node(_)
            | Instr::Rule(_) => bits.copy_from_slice(self.known(at + 1)),
        }
    }

    fn read_state(&self, bits: &mut Bits) {
        (0..self.fields).for_each(|field| add(bits, self.locals + field));
    }
}

fn has(bits: &Bits, at: u32) -> bool {
    bits[(at / u64::BITS) as usize] >> (at % u64::BITS) & 1 == 1
}

fn add(bits: &mut Bits, at: u32) {
    bits[(at / u64::BITS) as usize] |= 1 << (at % u64::BITS);
}

fn remove(bits: &mut Bits, at: u32) {
    bits[(at / u64::BITS) as usize] &= !(1 << (at % u64::BITS));
}

fn add_all(bits: &mut Bits, others: &Bits) {
    bits.iter_mut().zip(others).for_each(|(word, other)| *word |= other);
}
