//! For how long each instant of a world is remembered.
//!
//! Any memory is sound: an instant that is older becomes a bound, and a result that the bound does not decide
//! is a [fault](crate::UNDECIDED). Only code compares the instants of different sites. The machine itself
//! compares packets with packets, and tickets, which have no instants.

use crate::{
    DataStyle, FieldId, FieldRole, KindId, ObserverId, ObserverKind, Program, Ty, TyId, Types, VarId,
};
use serde::{Deserialize, Serialize};

/// How far an instant may be before the slowest clock until it is forgotten, in microseconds.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub struct Memory {
    /// The memory of the sites that are not listed.
    pub us: i64,
    /// The sites that have a longer one. Each includes the sites inside it.
    pub longer: Vec<(Site, i64)>,
}

impl Memory {
    /// The memory of the instants at a site.
    pub fn at(&self, site: &Site) -> i64 {
        let includes = |outer: &Site| outer.holder == site.holder && site.path.starts_with(&outer.path);
        self.longer.iter().find(|(outer, _)| includes(outer)).map_or(self.us, |(_, us)| *us)
    }
}

/// A position in a world. The nodes of a kind share their sites, and so do the elements of a collection. So
/// forgetting is the same for interchangeable nodes.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Deserialize, Serialize)]
pub struct Site {
    holder: Holder,
    path: Vec<Part>,
}

/// A part of a world that has a type.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Deserialize, Serialize)]
pub enum Holder {
    /// A field of the nodes of a kind.
    Field(KindId, FieldId),
    /// The packets in flight.
    Packets,
    /// A variable of the network.
    Var(VarId),
    /// The events of the history.
    History,
    /// The state of a monitor.
    Monitor(ObserverId),
}

/// A step of the path from a [`Holder`] to an instant.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Deserialize, Serialize)]
pub enum Part {
    /// The elements of a list, or the values of a map.
    Items,
    /// The elements of a set, or the keys of a map.
    Keys,
    /// A field of a data type: the position of the constructor, then that of the field.
    Field(u32, u32),
}

impl Types {
    /// The types directly inside one, each with the step that leads to it.
    pub(crate) fn labelled_parts(&self, ty: TyId) -> Vec<(Part, TyId)> {
        match *self.get(ty) {
            Ty::Bool | Ty::Int | Ty::Str | Ty::Node | Ty::Caller => Vec::new(),
            Ty::List(item) => vec![(Part::Items, item)],
            Ty::Set(key) => vec![(Part::Keys, key)],
            Ty::Map(key, item) => vec![(Part::Keys, key), (Part::Items, item)],
            Ty::Data(id) => {
                let fields = (0..).zip(&self.data(id).ctors).flat_map(|(tag, ctor)| {
                    (0..).zip(&ctor.fields).map(move |(at, (_, ty))| (Part::Field(tag, at), *ty))
                });
                fields.collect()
            }
        }
    }
}

impl Site {
    /// The site of a whole holder.
    pub fn of(holder: Holder) -> Self {
        Self { holder, path: Vec::new() }
    }

    /// Calls `visit` with the site of a part.
    pub fn inside<T>(&mut self, part: Part, visit: impl FnOnce(&mut Self) -> T) -> T {
        self.path.push(part);
        let result = visit(self);
        self.path.pop();
        result
    }
}

impl Program {
    /// The sites at which a world may have instants, apart from its clocks. None is inside another: a value
    /// of a type that contains itself is one site.
    pub fn instant_sites(&self) -> Vec<Site> {
        let mut holders = vec![(Holder::Packets, self.special.packet), (Holder::History, self.special.event)];
        for (id, kind) in &self.kinds {
            let fields = kind.fields.iter().filter(|(_, field)| field.role != FieldRole::Clock);
            holders.extend(fields.map(|(at, field)| (Holder::Field(id, at), field.ty)));
        }
        holders.extend(self.network.vars.iter().map(|(id, var)| (Holder::Var(id), var.ty)));
        for (id, observer) in &self.observers {
            if let ObserverKind::Monitor(monitor) = &observer.kind {
                holders.push((Holder::Monitor(id), monitor.state));
            }
        }
        let mut found = Vec::new();
        for (holder, ty) in holders {
            self.add_sites(&mut Site::of(holder), ty, &mut found);
        }
        found
    }

    fn add_sites(&self, site: &mut Site, ty: TyId, found: &mut Vec<Site>) {
        if self.is_ticket(ty) || !self.types.has_instants(ty) {
            return;
        }
        let data = self.types.as_data(ty);
        if data.is_some_and(|(id, data)| data.style == DataStyle::Time || self.types.is_recursive(id)) {
            return found.push(site.clone());
        }
        for (part, ty) in self.types.labelled_parts(ty) {
            site.inside(part, |site| self.add_sites(site, ty, found));
        }
    }
}
