//! What the operations on lists, sets and maps have in common. All elements of a collection have the same number of
//! words.

use super::{Run, cmp, copy_words};
use crate::layout::Kind;
use crate::object::Object;
use crate::shared::Shared;
use std::cmp::Ordering;
use verdi_core::TyId;

/// Up to so many elements, looking for equal words is faster than comparing compound keys by their order.
const SCANNED_MAX: usize = 8;

/// A collection that is read.
#[derive(Clone, Copy)]
pub(super) struct Elements<'a> {
    pub(super) words: &'a [u64],
    pub(super) len: usize,
    /// The number of words of an element.
    pub(super) width: usize,
}

impl<'a> Elements<'a> {
    pub(super) fn of(object: Object, width: usize) -> Self {
        Self { words: object.words(), len: object.len(), width }
    }

    pub(super) fn get(&self, at: usize) -> &'a [u64] {
        &self.words[at * self.width..(at + 1) * self.width]
    }

    pub(super) fn iter(self) -> impl DoubleEndedIterator<Item = &'a [u64]> + ExactSizeIterator {
        (0..self.len).map(move |at| self.get(at))
    }

    /// The position of the element whose first words are `key`, if the elements ascend by values of type
    /// `ty`.
    #[inline(always)]
    pub(super) fn find(&self, shared: &Shared, ty: TyId, key: &[u64]) -> Option<usize> {
        if self.len > SCANNED_MAX { self.bisect(shared, ty, key).ok() } else { self.scan(key) }
    }

    /// Equal values have equal words.
    #[inline(always)]
    fn scan(&self, key: &[u64]) -> Option<usize> {
        (0..self.len).find(|at| self.words[at * self.width..].iter().zip(key).all(|(a, b)| a == b))
    }

    /// Searches for the element whose first words are `key`, a value of type `ty` by which the elements ascend. `Err`
    /// is the position at which such an element would be.
    pub(super) fn search(&self, shared: &Shared, ty: TyId, key: &[u64]) -> Result<usize, usize> {
        let scanned = if self.len > SCANNED_MAX { None } else { self.scan(key) };
        scanned.map_or_else(|| self.bisect(shared, ty, key), Ok)
    }

    fn bisect(&self, shared: &Shared, ty: TyId, key: &[u64]) -> Result<usize, usize> {
        let known = |at: usize| &self.get(at)[..key.len()];
        let is_scalar = matches!(shared.layouts.get(ty).kind, Kind::Scalar);
        let (mut from, mut to) = (0, self.len);
        while from < to {
            let middle = from.midpoint(to);
            let order = if is_scalar {
                (known(middle)[0] as i64).cmp(&(key[0] as i64))
            } else {
                cmp(shared, ty, known(middle), key)
            };
            match order {
                Ordering::Less => from = middle + 1,
                Ordering::Equal => return Ok(middle),
                Ordering::Greater => to = middle,
            }
        }
        Err(from)
    }
}

impl<'a> Run<'a> {
    /// The elements of an argument. Those of a map are its entries.
    #[inline(always)]
    pub(super) fn elements(&self, at: usize) -> Elements<'a> {
        Elements::of(self.object(at), self.call.args[at].width)
    }

    /// A new collection of elements, `len_max` at most.
    pub(super) fn collect<'b>(
        &mut self,
        len_max: usize,
        width: usize,
        elements: impl Iterator<Item = &'b [u64]>,
    ) -> Option<Object> {
        let made = self.ctx.scratch.object(len_max * width)?;
        // SAFETY: the object is new.
        let (buffer, mut len, mut at) = (unsafe { made.buffer_mut() }, 0, 0);
        for element in elements {
            copy_words(&mut buffer[at..at + width], element);
            at += width;
            len += 1;
        }
        // SAFETY: these words were written to the buffer of the unique object.
        unsafe { made.set_len(len, at) };
        Some(made)
    }

    /// The collection that is the first argument, to be changed, with space for more words. This is a copy, unless the
    /// argument may be changed in place and has the space.
    pub(super) fn changeable(&mut self, more: usize) -> Option<Object> {
        let object = self.object(0);
        let words = object.words();
        if self.call.in_place && object.is_unique() && object.capacity() >= words.len() + more {
            return Some(object);
        }
        // A collection that grows in place will often grow again.
        let capacity = if self.call.in_place { (words.len() + more) * 2 } else { words.len() + more };
        let copy = self.ctx.scratch.object(capacity)?;
        // SAFETY: the copy is new, and has space for the words.
        unsafe {
            copy.buffer_mut()[..words.len()].copy_from_slice(words);
            copy.set_len(object.len(), words.len());
        }
        Some(copy)
    }

    /// The first argument as it is.
    pub(super) fn unchanged(&mut self) -> Option<()> {
        if self.call.in_place {
            self.out[0] = self.args[0];
            return Some(());
        }
        self.one_of(0)
    }

    /// Inserts the arguments after the first, as one element, before the element at a position.
    pub(super) fn insert_at(&mut self, at: usize) -> Option<()> {
        for arg in 1..self.call.args.len() {
            self.element(arg);
        }
        let from = self.call.args[1].from;
        let width = self.args.len() - from;

        let object = self.changeable(width)?;
        // SAFETY: `changeable` returns a unique object, and no other slice of it is used from here on.
        let (buffer, words) = (unsafe { object.buffer_mut() }, object.word_count());
        buffer.copy_within(at * width..words, (at + 1) * width);
        buffer[at * width..(at + 1) * width].copy_from_slice(&self.args[from..]);
        // SAFETY: these words were written to the buffer of the unique object.
        unsafe { object.set_len(object.len() + 1, words + width) };
        self.object_out(object)
    }

    /// Removes the elements from one position up to another.
    pub(super) fn remove_range(&mut self, from: usize, to: usize, width: usize) -> Option<()> {
        let object = self.changeable(0)?;
        // SAFETY: `changeable` returns a unique object, and no other slice of it is used from here on.
        let (buffer, words) = (unsafe { object.buffer_mut() }, object.word_count());
        buffer.copy_within(to * width..words, from * width);
        // SAFETY: the unique object only becomes shorter.
        unsafe { object.set_len(object.len() - (to - from), words - (to - from) * width) };
        self.object_out(object)
    }
}

/// Sorts elements by their canonical order.
pub(super) fn sort(shared: &Shared, ty: TyId, elements: &mut [&[u64]]) {
    elements.sort_by(|a, b| cmp(shared, ty, a, b));
}
