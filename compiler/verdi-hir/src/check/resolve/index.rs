//! Finds declarations by name in the lists of HIR, in constant time.
//!
//! The lists grow while the program is checked, and elaboration makes further ones. So an index is built on demand, and
//! catches up with its list at each lookup. This relies on lists growing at the end only. Code that removes
//! declarations makes the index [forget](NameIndex::forget) their list.

use super::owner::Owner;
use crate::hir::{
    Call, Field, KindId, NetVar, NetworkId, Proc, Property, Rule, Timer, Ty, TypeId, Variant, declared_name,
};
use rustc_hash::FxHashMap;
use smol_str::SmolStr;
use std::cell::RefCell;

/// Up to this length, a list is searched without an index.
const SHORT: usize = 16;

/// Identifies a list of declarations.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) enum List {
    Ctors(TypeId),
    RecordFields(TypeId),
    Messages(Owner),
    Inputs(Owner),
    Outputs(Owner),
    Timers(Owner),
    Calls(Owner),
    Properties(Owner),
    Fields(Owner, KindId),
    Procs(Owner, KindId),
    NetVars(NetworkId),
    Rules(NetworkId),
}

/// A declaration, which code refers to by this name.
pub(crate) trait Named {
    fn name(&self) -> &str;
}

macro_rules! named {
    ($($ty:ty: $it:ident => $name:expr,)*) => {
        $(impl Named for $ty {
            fn name(&self) -> &str {
                let $it = self;
                $name
            }
        })*
    };
}

named! {
    Variant: variant => &variant.name,
    (SmolStr, Ty): field => &field.0,
    Timer: timer => &timer.name,
    Call: call => &call.request.name,
    Proc: proc => &proc.name,
    NetVar: var => &var.name,
    Rule: rule => &rule.name,
    // In a transformed system, those of the subject are found without the prefix `inner.`.
    Field: field => declared_name(&field.name),
    Property: property => declared_name(&property.name),
}

/// The indexes of all long lists.
#[derive(Default)]
pub(crate) struct NameIndex(RefCell<FxHashMap<List, Positions>>);

#[derive(Default)]
struct Positions {
    /// The length of the list at the last lookup.
    indexed: usize,
    by_name: FxHashMap<SmolStr, Vec<usize>>,
}

impl NameIndex {
    /// The positions of the declarations with a name, in order. `items` is the list that `list` identifies.
    pub(crate) fn all<T: Named>(&self, list: List, items: &[T], name: &str) -> Vec<usize> {
        if items.len() <= SHORT {
            return (0..items.len()).filter(|&at| items[at].name() == name).collect();
        }
        let mut lists = self.0.borrow_mut();
        let Positions { indexed, by_name } = lists.entry(list).or_default();
        for (item, at) in items[*indexed..].iter().zip(*indexed..) {
            by_name.entry(item.name().into()).or_default().push(at);
        }
        *indexed = items.len();
        by_name.get(name).cloned().unwrap_or_default()
    }

    /// The first of them.
    pub(crate) fn first<T: Named>(&self, list: List, items: &[T], name: &str) -> Option<usize> {
        self.all(list, items, name).first().copied()
    }

    /// Drops the index of a list that has lost declarations.
    pub(crate) fn forget(&self, list: List) {
        self.0.borrow_mut().remove(&list);
    }
}
