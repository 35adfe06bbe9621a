//! The base types of domains. The server describes a parameter by its domain, and the bytes of a value do not
//! tell a date from an integer.

use super::frames::{Fields, Frame};
use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;

pub(super) const QUERY: &str = "SELECT oid, typbasetype FROM pg_catalog.pg_type WHERE typtype = 'd'";

/// What one connection knows about the domains of its database.
#[derive(Default)]
pub(super) struct Domains {
    bases: RefCell<BTreeMap<u32, u32>>,
    is_complete: Cell<bool>,
}

impl Domains {
    pub(super) fn is_complete(&self) -> bool {
        self.is_complete.get()
    }

    /// The type whose binary form a type has. The base of a domain can be another domain.
    pub(super) fn base(&self, ty: u32) -> u32 {
        let bases = self.bases.borrow();
        let chain = std::iter::successors(Some(ty), |ty| bases.get(ty).copied());
        chain.take(bases.len() + 1).last().unwrap_or(ty)
    }

    /// Learns from a message of the answer to [`QUERY`].
    pub(super) fn read(&self, frame: &Frame) {
        match frame.tag() {
            b'D' => self.bases.borrow_mut().extend(domain_and_base(frame.fields())),
            b'C' => self.is_complete.set(true),
            _ => {}
        }
    }
}

fn domain_and_base(mut row: Fields<'_>) -> Option<(u32, u32)> {
    let _count = row.short()?;
    let mut number = || -> Option<u32> { str::from_utf8(row.value()??).ok()?.parse().ok() };
    Some((number()?, number()?))
}
