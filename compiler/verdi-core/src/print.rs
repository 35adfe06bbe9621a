//! Prints Core as text for people.

mod function;
mod program;

use crate::{CtorRole, Program, Ty, TyId};

impl Program {
    /// The printed program without the lines that name its waits and the functions that follow them. A
    /// checkpoint identifies its program by this text.
    pub fn text_without_lines(&self) -> String {
        if !self.waits() {
            return self.to_string();
        }

        let mut program = self.clone();
        for (id, function) in program.functions.iter_mut() {
            function.name = id.as_u32().to_string().into();
        }
        for (id, data) in self.types.all_data() {
            let mut data = data.clone();
            for ctor in data.ctors.iter_mut().filter(|ctor| ctor.role.place_names().is_some()) {
                ctor.name = ctor.stored_name().into();
                ctor.role = CtorRole::Plain;
            }
            program.types.set_data(id, data);
        }
        program.to_string()
    }

    /// The name of a type, as it is written in programs.
    pub fn ty_name(&self, ty: TyId) -> String {
        match *self.types.get(ty) {
            Ty::Bool => "bool".into(),
            Ty::Int => "int".into(),
            Ty::Str => "string".into(),
            Ty::Node => "Node".into(),
            Ty::Caller => "Caller".into(),
            Ty::List(item) => format!("List<{}>", self.ty_name(item)),
            Ty::Set(item) => format!("Set<{}>", self.ty_name(item)),
            Ty::Map(key, value) => format!("Map<{}, {}>", self.ty_name(key), self.ty_name(value)),
            Ty::Data(id) => self.types.data(id).name.to_string(),
        }
    }
}
