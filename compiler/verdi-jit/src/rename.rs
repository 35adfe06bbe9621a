//! Renaming the nodes in values, for symmetry reduction.
#![expect(unsafe_code, reason = "renaming walks through the objects of a value")]

use crate::layout::{Data, Kind, deeper};
use crate::object::Object;
use crate::shared::Shared;
use verdi_core::TyId;

impl Shared {
    /// Replaces every node `n` in a value by `to[n]`, and makes the value canonical again.
    ///
    /// # Safety
    /// `words` must be [valid](crate::object) for `ty`.
    pub(crate) unsafe fn rename(&self, ty: TyId, words: &mut [u64], to: &[u32]) {
        let layout = self.layouts.get(ty);
        if !layout.has_node {
            return;
        }
        match &layout.kind {
            // The only scalar that contains a node is a node.
            Kind::Scalar => words[0] = u64::from(to[words[0] as usize]),
            Kind::Str => {}
            Kind::List(item) => words[0] = self.rename_elements(&[*item], words[0], to, false),
            Kind::Set(item) => words[0] = self.rename_elements(&[*item], words[0], to, true),
            Kind::Map(key, value) => words[0] = self.rename_elements(&[*key, *value], words[0], to, true),
            Kind::Flat(data) => self.rename_fields(data, words, to),
            Kind::Boxed(data) => {
                // SAFETY: the valid word of a box is an object.
                let mut inside = unsafe { Object::of(words[0]) }.words().to_vec();
                deeper(|| self.rename_fields(data, &mut inside, to));
                // SAFETY: renamed contents are still valid.
                words[0] = unsafe { self.make_box(data, &inside) };
            }
        }
    }

    fn rename_fields(&self, data: &Data, words: &mut [u64], to: &[u32]) {
        let tag = if data.tagged { words[0] } else { 0 };
        for (from, ty) in &data.ctors[tag as usize].fields {
            // SAFETY: only `rename` leads here, with valid words, and these are parts of them.
            unsafe { self.rename(*ty, &mut words[*from..from + self.words(*ty)], to) };
        }
    }

    /// Renames elements that are made of values of several types. `ordered` says that they are sorted by the first.
    fn rename_elements(&self, tys: &[TyId], word: u64, to: &[u32], ordered: bool) -> u64 {
        // SAFETY: only `rename` leads here, with the valid word of a collection.
        let object = unsafe { Object::of(word) };
        let width: usize = tys.iter().map(|ty| self.words(*ty)).sum();
        let mut inside = object.words().to_vec();
        if width > 0 {
            for element in inside.chunks_mut(width) {
                let mut from = 0;
                for ty in tys {
                    // SAFETY: this is a part of that collection.
                    unsafe { self.rename(*ty, &mut element[from..from + self.words(*ty)], to) };
                    from += self.words(*ty);
                }
            }
        }
        if ordered && width > 0 {
            let key = self.words(tys[0]);
            let mut elements: Vec<&[u64]> = inside.chunks(width).collect();
            // SAFETY: renamed keys are still valid.
            elements.sort_by(|a, b| unsafe { self.cmp(tys[0], &a[..key], &b[..key]) });
            inside = elements.concat();
        }
        self.heap.intern(object.len(), &inside).word()
    }
}
