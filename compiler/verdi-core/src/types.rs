use crate::{CtorRole, DataRole};
use cranelift_entity::{EntitySet, PrimaryMap, entity_impl};
use serde::{Deserialize, Serialize};
use smol_str::SmolStr;

/// A type of a [`crate::Program`], interned: equal types have equal ids.
#[derive(Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord, Deserialize, Serialize)]
pub struct TyId(u32);
entity_impl!(TyId, "ty");

/// A data type of a [`crate::Program`].
#[derive(Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord, Deserialize, Serialize)]
pub struct DataId(u32);
entity_impl!(DataId, "data");

/// A type.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Deserialize, Serialize)]
pub enum Ty {
    /// `true`, `false`.
    Bool,
    /// 64-bit signed.
    Int,
    /// A string.
    Str,
    /// A node of the system, of any kind.
    Node,
    /// A client that calls the system.
    Caller,
    /// A list.
    List(TyId),
    /// A set.
    Set(TyId),
    /// A map.
    Map(TyId, TyId),
    /// A data type: records, variants, tuples, `Option`, messages, timers.
    Data(DataId),
}

/// A data type, instantiated.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub struct Data {
    /// Its name as it is written, such as `Pair<int, string>`; `(int, string)` for a tuple.
    pub name: SmolStr,
    /// What its values stand for.
    pub role: DataRole,
    /// How its values are printed.
    pub style: DataStyle,
    /// Its constructors. The tag of a value is a position here.
    pub ctors: Vec<Ctor>,
}

/// How values of a data type are written.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize)]
pub enum DataStyle {
    /// `(a, b)`.
    Tuple,
    /// `Name`, `Name(label: a)`.
    Named,
    /// An instant, as the time since the start: see [`crate::Micros`].
    Time,
    /// A duration, which has the same fields.
    Duration,
}

/// A constructor.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub struct Ctor {
    /// Its name; empty for tuples.
    pub name: SmolStr,
    /// What it stands for.
    pub role: CtorRole,
    /// The labels and types of its fields. The labels of tuples and of `Some` are empty.
    pub fields: Vec<(SmolStr, TyId)>,
}

/// All types of a program.
#[derive(Clone, Debug, Default, Deserialize, Serialize)]
pub struct Types {
    tys: PrimaryMap<TyId, Ty>,
    data: PrimaryMap<DataId, Data>,
}

impl Types {
    /// The id of a type, which is added if it is new.
    pub fn intern(&mut self, ty: Ty) -> TyId {
        match self.tys.iter().find(|(_, known)| **known == ty) {
            Some((id, _)) => id,
            None => self.tys.push(ty),
        }
    }

    /// Adds a data type. Each call adds a new one, even if an equal one exists.
    pub fn add_data(&mut self, data: Data) -> DataId {
        self.data.push(data)
    }

    /// Replaces a data type, which can be added before its fields are known.
    pub fn set_data(&mut self, id: DataId, data: Data) {
        self.data[id] = data;
    }

    /// The type of an id.
    pub fn get(&self, id: TyId) -> &Ty {
        &self.tys[id]
    }

    /// A data type.
    pub fn data(&self, id: DataId) -> &Data {
        &self.data[id]
    }

    /// The data type that `ty` is, if it is one.
    pub fn as_data(&self, ty: TyId) -> Option<(DataId, &Data)> {
        if let Ty::Data(id) = self.tys[ty] { Some((id, &self.data[id])) } else { None }
    }

    /// Every type.
    pub fn all(&self) -> impl Iterator<Item = TyId> {
        self.tys.keys()
    }

    /// Every data type.
    pub fn all_data(&self) -> impl Iterator<Item = (DataId, &Data)> {
        self.data.iter()
    }

    /// Whether values of a type can contain nodes.
    pub fn holds_nodes(&self, ty: TyId) -> bool {
        let (mut seen, mut todo) = (EntitySet::<TyId>::new(), vec![ty]);
        while let Some(ty) = todo.pop() {
            if !seen.insert(ty) {
                continue;
            }
            match self.tys[ty] {
                Ty::Node => return true,
                Ty::Bool | Ty::Int | Ty::Str | Ty::Caller => {}
                Ty::List(item) | Ty::Set(item) => todo.push(item),
                Ty::Map(key, value) => todo.extend([key, value]),
                Ty::Data(id) => todo.extend(self.field_types(id)),
            }
        }
        false
    }

    /// The types of the fields of all constructors.
    fn field_types(&self, id: DataId) -> impl Iterator<Item = TyId> {
        self.data[id].ctors.iter().flat_map(|ctor| &ctor.fields).map(|(_, ty)| *ty)
    }

    /// Whether a data type contains itself, directly or through other types.
    pub fn is_recursive(&self, id: DataId) -> bool {
        let mut inside = self.data_in(id);
        let mut next = 0;
        while let Some(&part) = inside.get(next) {
            if part == id {
                return true;
            }
            next += 1;
            for found in self.data_in(part) {
                if !inside.contains(&found) {
                    inside.push(found);
                }
            }
        }
        false
    }

    /// The data types that occur in the fields of another, but not those that occur only inside these.
    fn data_in(&self, id: DataId) -> Vec<DataId> {
        let mut todo: Vec<TyId> = self.field_types(id).collect();
        let mut found = Vec::new();
        while let Some(ty) = todo.pop() {
            match self.tys[ty] {
                Ty::Bool | Ty::Int | Ty::Str | Ty::Node | Ty::Caller => {}
                Ty::List(item) | Ty::Set(item) => todo.push(item),
                Ty::Map(key, value) => todo.extend([key, value]),
                Ty::Data(id) => found.push(id),
            }
        }
        found
    }
}
