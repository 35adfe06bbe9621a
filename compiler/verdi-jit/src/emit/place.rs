//! Where locals are kept.

use super::{Emit, Words};
use crate::shared::Shared;
use cranelift_codegen::ir::{self, InstBuilder, StackSlot, StackSlotData, StackSlotKind, types::I64};
use cranelift_entity::{EntitySet, SecondaryMap};
use cranelift_frontend::{FunctionBuilder, Variable};
use verdi_core::{Ambient, ConstId, Function, LocalId, Operand, Rvalue, StmtKind};

/// Values of more words are kept in the frame.
const VARIABLES_MAX: usize = 6;
/// Elements of loops and parameters of more words are not copied, if nothing else assigns them.
const COPIED_MAX: usize = 2;

/// Where a local is kept.
#[derive(Clone, Debug)]
pub(super) enum Place {
    /// A variable for each word.
    Variables(Vec<Variable>),
    /// In the frame.
    Slot(StackSlot),
    /// In a list or among the arguments of the call, at this address.
    Borrowed(Variable),
}

/// For each local, whether an `Assign` writes it: loops and calls do not count.
pub(super) fn assigned(function: &Function) -> SecondaryMap<LocalId, bool> {
    let mut assigned = SecondaryMap::new();
    for (local, _) in assignments(function) {
        assigned[local] = true;
    }
    assigned
}

/// The local and the value of every `Assign` of a function.
fn assignments(function: &Function) -> impl Iterator<Item = (LocalId, &Rvalue)> {
    function.body.walk().filter_map(|stmt| {
        if let StmtKind::Assign(local, value) = &stmt.kind { Some((*local, value)) } else { None }
    })
}

/// The locals whose collections may be scratch objects: parameters, results of operations and calls, and copies of
/// these.
pub(super) fn scratchy(shared: &Shared, function: &Function) -> EntitySet<LocalId> {
    let mut found = EntitySet::with_capacity(function.locals.len());
    for (local, info) in function.locals.iter().take(function.params) {
        if shared.layouts.is_collection(info.ty) {
            found.insert(local);
        }
    }
    loop {
        let mut more = false;
        for (local, value) in assignments(function) {
            let is = match value {
                Rvalue::Use(Operand::Local(from)) => found.contains(*from),
                Rvalue::Op(..) | Rvalue::List(_) | Rvalue::Call(..) => true,
                Rvalue::Read(Ambient::Timers(_) | Ambient::Packets | Ambient::DistinctPackets) => true,
                Rvalue::Read(Ambient::Inputs(_) | Ambient::Heads | Ambient::Trace | Ambient::Monitor(_)) => {
                    true
                }
                // Constants and parts of values are interned.
                Rvalue::Use(Operand::Const(_)) | Rvalue::Get(..) | Rvalue::Choose(_) => false,
                Rvalue::Read(Ambient::Field(_) | Ambient::NodeField(..) | Ambient::Var(_)) => false,
                // These are no collections.
                Rvalue::Make(..) | Rvalue::Is(..) | Rvalue::NodeIs(..) => false,
                Rvalue::Read(Ambient::SelfNode) => false,
            };
            let is = is && shared.layouts.is_collection(function.locals[local].ty);
            more |= is && found.insert(local);
        }
        if !more {
            return found;
        }
    }
}

/// A place for a local of so many words. `borrowed` says that no `Assign` writes it, so that its value can stay where
/// it is.
pub(super) fn place(b: &mut FunctionBuilder<'_>, words: usize, borrowed: bool) -> Place {
    if borrowed && words > COPIED_MAX {
        Place::Borrowed(b.declare_var(I64))
    } else if words <= VARIABLES_MAX {
        Place::Variables((0..words).map(|_| b.declare_var(I64)).collect())
    } else {
        Place::Slot(slot(b, words))
    }
}

pub(super) fn slot(b: &mut FunctionBuilder<'_>, words: usize) -> StackSlot {
    b.create_sized_stack_slot(StackSlotData::new(StackSlotKind::ExplicitSlot, 8 * words as u32, 3))
}

impl Emit<'_, '_> {
    /// The words of an operand from one on.
    pub(super) fn read_part(&mut self, operand: Operand, from: usize, words: usize) -> Words {
        match operand {
            Operand::Local(local) => match self.places[local].clone() {
                Place::Variables(variables) => {
                    variables[from..from + words].iter().map(|variable| self.b.use_var(*variable)).collect()
                }
                Place::Slot(slot) => (from..from + words)
                    .map(|at| self.b.ins().stack_load(I64, I64, slot, 8 * at as i32))
                    .collect(),
                Place::Borrowed(base) => {
                    let base = self.b.use_var(base);
                    self.load_words(base, from, words)
                }
            },
            Operand::Const(id) => self.constant(id, from, words),
        }
    }

    fn constant(&mut self, id: ConstId, from: usize, words: usize) -> Words {
        let constant = &self.shared.program.consts[id];
        let all = self.shared.to_words(constant.ty, &constant.value);
        let objects = self.shared.objects_in(constant.ty, &all);
        (from..from + words)
            .map(|at| match objects[at] {
                true => self.address(super::Address::Object(all[at])),
                false => self.int(all[at] as i64),
            })
            .collect()
    }

    /// All words of an operand.
    pub(super) fn read(&mut self, operand: Operand) -> Words {
        let words = self.shared.words(self.ty(operand));
        self.read_part(operand, 0, words)
    }

    /// The first word of an operand.
    pub(super) fn read_word(&mut self, operand: Operand) -> ir::Value {
        self.read_part(operand, 0, 1)[0]
    }

    /// The canonical words of an operand, which becomes a part of another value.
    pub(super) fn read_canonical(&mut self, operand: Operand) -> Words {
        let mut words = self.read(operand);
        if self.is_scratchy(operand) {
            words[0] = self.canonical(words[0]);
        }
        words
    }

    /// The words of an operand that gets a second owner: a local, a loop or a function.
    pub(super) fn read_shared(&mut self, operand: Operand) -> Words {
        let words = self.read(operand);
        if self.is_scratchy(operand) {
            self.share(words[0]);
        }
        words
    }

    pub(super) fn is_scratchy(&self, operand: Operand) -> bool {
        matches!(operand, Operand::Local(local) if self.scratchy.contains(local))
    }

    pub(super) fn write(&mut self, local: LocalId, words: &[ir::Value]) {
        match self.places[local].clone() {
            Place::Variables(variables) => {
                for (variable, word) in variables.iter().zip(words) {
                    self.b.def_var(*variable, *word);
                }
            }
            Place::Slot(slot) => {
                for (at, word) in words.iter().enumerate() {
                    self.b.ins().stack_store(I64, *word, slot, 8 * at as i32);
                }
            }
            Place::Borrowed(_) => unreachable!("a local that is assigned is not borrowed"),
        }
    }

    /// Gives a local the words at an address, from one on.
    pub(super) fn write_from(&mut self, local: LocalId, base: ir::Value, from: usize) {
        match self.places[local] {
            Place::Borrowed(variable) => {
                let base = if from == 0 { base } else { self.b.ins().iadd_imm_s(base, 8 * from as i64) };
                self.b.def_var(variable, base);
            }
            Place::Variables(_) | Place::Slot(_) => {
                let words = self.shared.words(self.function.locals[local].ty);
                let words = self.load_words(base, from, words);
                self.write(local, &words);
            }
        }
    }
}
