//! The types of values that are assigned.

use super::body::Body;
use super::signature;
use crate::*;

impl<'a> Body<'_, 'a> {
    /// Checks a value that is assigned to a local of type `dest`.
    pub(super) fn value(&mut self, dest: TyId, value: &Rvalue) {
        let special = self.special();
        match value {
            Rvalue::Use(operand) => self.operand("what is copied", *operand, dest),
            Rvalue::Op(op, args) => self.op(*op, args, dest),
            Rvalue::List(items) => match *self.program().types.get(dest) {
                Ty::List(item) => items.iter().for_each(|operand| self.operand("an element", *operand, item)),
                _ => self.error("a list is assigned to what is no list"),
            },
            Rvalue::Make(tag, fields) => self.make(dest, *tag, fields),
            Rvalue::Is(operand, tag) => {
                self.ctor(self.ty(*operand), *tag);
                self.same("a test", special.bool, dest);
            }
            Rvalue::Get(operand, tag, field) => self.get(*operand, *tag, *field, dest),
            Rvalue::Call(func, args) => self.call(*func, args, Some(dest)),
            Rvalue::NodeIs(node, kind) => {
                self.operand("the node", *node, special.node);
                self.same("a test", special.bool, dest);
                let known = self.program().kinds.is_valid(*kind);
                self.verifier.check(known, || format!("there is no {kind}"));
            }
            Rvalue::Read(ambient) => self.ambient(dest, ambient),
            Rvalue::Choose(list) => match *self.program().types.get(self.ty(*list)) {
                Ty::List(item) => self.same("a chosen element", item, dest),
                _ => self.error("an element is chosen from what is no list"),
            },
        }
    }

    fn ambient(&mut self, dest: TyId, ambient: &Ambient) {
        let special = self.special();
        match ambient {
            Ambient::SelfNode => self.same("`self`", special.node, dest),
            Ambient::Field(field) => {
                if let Some(ty) = self.own_field(*field) {
                    self.same("the field", ty, dest);
                }
            }
            Ambient::NodeField(node, kind, field) => {
                self.operand("the node", *node, special.node);
                if let Some(ty) = self.field(*kind, *field) {
                    self.same("the field", ty, dest);
                }
            }
            Ambient::Timers(node) => self.list_at(*node, special.timer, dest),
            Ambient::Inputs(node) => self.list_at(*node, special.invocation, dest),
            Ambient::Var(var) => {
                if let Some(ty) = self.var(*var) {
                    self.same("the variable", ty, dest);
                }
            }
            Ambient::Packets | Ambient::DistinctPackets | Ambient::Heads => {
                self.list_of(special.packet, dest)
            }
            Ambient::Trace => self.list_of(special.event, dest),
            Ambient::Monitor(id) => {
                let monitor = self.program().observers.get(*id).and_then(crate::Observer::monitor);
                self.verifier.check(monitor.is_some(), || format!("{id} is no monitor"));
                if let Some(monitor) = monitor {
                    self.list_of(monitor.state, dest);
                }
            }
        }
    }

    fn op(&mut self, op: Op, args: &[Operand], dest: TyId) {
        let params: Vec<TyId> = args.iter().map(|arg| self.ty(*arg)).collect();
        let program = self.program();
        self.verifier.check(signature::matches(&program.types, op, &params, dest), || {
            let params: Vec<String> = params.iter().map(|ty| program.ty_name(*ty)).collect();
            format!("{op:?} does not take ({}) to {}", params.join(", "), program.ty_name(dest))
        });
    }

    fn make(&mut self, dest: TyId, tag: u32, fields: &[Operand]) {
        let Some(ctor) = self.ctor(dest, tag) else { return };
        if ctor.fields.len() != fields.len() {
            return self.error(format!(
                "`{}` has {} fields, not {}",
                ctor.name,
                ctor.fields.len(),
                fields.len()
            ));
        }
        for (field, (_, ty)) in fields.iter().zip(&ctor.fields) {
            self.operand("a constructor's field", *field, *ty);
        }
    }

    fn get(&mut self, operand: Operand, tag: u32, field: u32, dest: TyId) {
        let Some(ctor) = self.ctor(self.ty(operand), tag) else { return };
        match ctor.fields.get(field as usize) {
            Some((_, ty)) => self.same("the field", *ty, dest),
            None => self.error(format!("`{}` has no field {field}", ctor.name)),
        }
    }

    /// The constructor of a data type at a position.
    fn ctor(&mut self, ty: TyId, tag: u32) -> Option<&'a Ctor> {
        let Some((_, data)) = self.program().types.as_data(ty) else {
            self.error(format!("{} has no constructors", self.program().ty_name(ty)));
            return None;
        };
        let ctor = data.ctors.get(tag as usize);
        self.verifier.check(ctor.is_some(), || format!("{} has no constructor {tag}", data.name));
        ctor
    }

    /// A list that a World or Rule function reads of a node.
    fn list_at(&mut self, node: Operand, item: TyId, dest: TyId) {
        self.operand("the node", node, self.special().node);
        self.list_of(item, dest);
    }

    fn list_of(&mut self, item: TyId, dest: TyId) {
        let fits = *self.program().types.get(dest) == Ty::List(item);
        self.verifier.check(fits, || "a list is assigned to a local of another type".into());
    }
}
