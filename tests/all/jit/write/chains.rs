//! Random changes of collections that have several owners, and a result that shows all locals.

use super::Writer;
use crate::jit::types::span;
use verdi_core::DataRole;
use verdi_core::*;

impl Writer<'_> {
    /// Returns a record of some locals, and of which of these are equal.
    pub(super) fn return_locals(&mut self, block: &mut Block) {
        let mut shown: Vec<LocalId> = self.assigned.clone();
        while shown.len() > 8 {
            shown.swap_remove(self.world.dice.below(shown.len() - 4));
        }
        let bool = self.world.program.special.bool;
        for (at, a) in shown.clone().into_iter().enumerate() {
            for at in at + 1..shown.len() {
                let b = shown[at];
                if self.locals[a].ty == self.locals[b].ty && shown.len() < 12 {
                    let equal = self.new_local(bool);
                    let args = vec![Operand::Local(a), Operand::Local(b)];
                    self.push(block, StmtKind::Assign(equal, Rvalue::Op(Op::Eq, args)));
                    shown.push(equal);
                }
            }
        }
        let fields: Vec<(&str, TyId)> = shown.iter().map(|local| ("f", self.locals[*local].ty)).collect();
        let ctors = vec![Ctor::new("Locals", &fields)];
        let data = Data { name: "Locals".into(), role: DataRole::Plain, style: DataStyle::Named, ctors };
        let id = self.world.program.types.add_data(data);
        let ty = self.world.program.types.intern(Ty::Data(id));
        let made = self.new_local(ty);
        let fields = shown.into_iter().map(Operand::Local).collect();
        self.push(block, StmtKind::Assign(made, Rvalue::Make(0, fields)));
        self.result = Some(ty);
        self.push(block, StmtKind::Return(Some(Operand::Local(made))));
    }

    /// Changes a collection repeatedly, and copies it in between.
    pub(super) fn chain(&mut self, block: &mut Block) {
        let int = self.world.program.special.int;
        let string = self.world.program.types.intern(Ty::Str);
        let kinds = [Ty::List(int), Ty::Set(int), Ty::Map(int, string)];
        let at = self.world.dice.below(3);
        let ty = self.world.program.types.intern(kinds[at].clone());
        let option = self.world.option(ty);
        let ops: &[Op] = match at {
            0 => &[
                Op::ListPush,
                Op::ListPush,
                Op::ListSet,
                Op::ListPop,
                Op::ListPopFront,
                Op::ListTake,
                Op::ListDrop,
                Op::ListReverse,
                Op::ListSorted,
                Op::ListConcat,
                Op::ListSlice,
            ],
            1 => &[Op::SetInsert, Op::SetInsert, Op::SetRemove, Op::SetUnion, Op::SetDifference],
            _ => &[Op::MapInsert, Op::MapInsert, Op::MapRemove],
        };
        let first = self.operand(ty);
        let changed = self.new_local(ty);
        self.push(block, StmtKind::Assign(changed, Rvalue::Use(first)));
        let it = Operand::Local(changed);
        for _ in 0..4 + self.world.dice.below(6) {
            match self.world.dice.below(10) {
                0..6 => {
                    let op = ops[self.world.dice.below(ops.len())];
                    let mut args = vec![it];
                    for sig in &op.info().params[1..] {
                        let sig = self.ty(sig, int, string);
                        let value = self.world.dice.below(3) as i64;
                        args.push(if sig == int { self.world.program.int(value) } else { self.operand(sig) });
                    }
                    self.push(block, StmtKind::Assign(changed, Rvalue::Op(op, args)));
                }
                6 | 7 => {
                    let copy = self.new_local(ty);
                    self.push(block, StmtKind::Assign(copy, Rvalue::Use(it)));
                }
                8 => {
                    let some = self.new_local(option);
                    self.push(block, StmtKind::Assign(some, Rvalue::Make(1, vec![it])));
                }
                _ => {
                    let (none, copy) = (self.new_local(option), self.new_local(ty));
                    self.push(block, StmtKind::Assign(none, Rvalue::Make(0, Vec::new())));
                    let or = Rvalue::Op(Op::OptionOr, vec![Operand::Local(none), it]);
                    self.push(block, StmtKind::Assign(copy, or));
                }
            }
        }
        if at == 0 {
            self.each_of(block, changed);
        }
    }

    /// A loop over a list that its body extends.
    fn each_of(&mut self, block: &mut Block, list: LocalId) {
        let (int, label) = (self.world.program.special.int, self.label());
        let assigned = self.assigned.len();
        let element = self.new_local(int);
        let grow = Rvalue::Op(Op::ListPush, vec![Operand::Local(list), Operand::Local(element)]);
        let stmt = Stmt { span: span(), kind: StmtKind::Assign(list, grow) };
        self.assigned.truncate(assigned);
        let body = Block { stmts: vec![stmt] };
        self.push(block, StmtKind::For { label, element, list: Operand::Local(list), body });
    }

    /// Copies a collection to a second local.
    pub(super) fn copy(&mut self, block: &mut Block) {
        let types = &self.world.program.types;
        let is_collection =
            |ty: TyId| matches!(types.get(ty), Ty::List(_) | Ty::Set(_) | Ty::Map(..) | Ty::Str);
        let found = self.assigned.iter().copied().filter(|local| is_collection(self.locals[*local].ty));
        let found: Vec<LocalId> = found.collect();
        let Some(from) = self.world.dice.pick(&found).copied() else { return };
        let copy = self.new_local(self.locals[from].ty);
        self.push(block, StmtKind::Assign(copy, Rvalue::Use(Operand::Local(from))));
    }
}
