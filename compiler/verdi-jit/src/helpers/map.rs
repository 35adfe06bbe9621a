//! Maps.

use super::collection::Elements;
use super::{Run, cmp, copy_words};
use crate::layout::Kind;
use crate::object::Object;
use crate::shared::Shared;
use verdi_core::TyId;
use verdi_values::COLLECTION_MAX;

/// A map that is read: its entries, each a key's words and then its value's.
#[derive(Clone, Copy)]
struct Entries<'a> {
    all: Elements<'a>,
    key: TyId,
    /// The words of a key.
    split: usize,
}

impl<'a> Entries<'a> {
    fn key(&self, at: usize) -> &'a [u64] {
        &self.all.get(at)[..self.split]
    }

    fn value(&self, at: usize) -> &'a [u64] {
        &self.all.get(at)[self.split..]
    }
}

impl<'a> Run<'a> {
    /// The first argument.
    #[inline(always)]
    fn entries(&self) -> Entries<'a> {
        Entries { all: self.elements(0), key: self.item(0), split: self.call.args[0].item_words }
    }

    /// The first argument, and the position of the key that is the second.
    #[inline(always)]
    fn find(&mut self) -> (Entries<'a>, Option<usize>) {
        let map = self.entries();
        let shared = self.shared;
        (map, map.all.find(shared, map.key, self.element(1)))
    }

    pub(super) fn map_index(&mut self) -> Option<()> {
        let (map, found) = self.find();
        copy_words(self.out, map.value(found?));
        Some(())
    }

    pub(super) fn map_get(&mut self) -> Option<()> {
        let (map, found) = self.find();
        self.option_out(found.map(|at| map.value(at)))
    }

    pub(super) fn map_get_or(&mut self) -> Option<()> {
        let (map, found) = self.find();
        let Some(at) = found else { return self.one_of(2) };
        copy_words(self.out, map.value(at));
        Some(())
    }

    pub(super) fn map_contains(&mut self) -> Option<()> {
        let (_, found) = self.find();
        self.bool(found.is_some())
    }

    pub(super) fn map_keys(&mut self) -> Option<()> {
        let map = self.entries();
        let made = self.collect(map.all.len, map.split, (0..map.all.len).map(|at| map.key(at)))?;
        self.object_out(made)
    }

    pub(super) fn map_values(&mut self) -> Option<()> {
        let map = self.entries();
        let width = map.all.width - map.split;
        let made = self.collect(map.all.len, width, (0..map.all.len).map(|at| map.value(at)))?;
        self.object_out(made)
    }

    pub(super) fn map_insert(&mut self) -> Option<()> {
        let map = self.entries();
        let shared = self.shared;
        match map.all.search(shared, map.key, self.element(1)) {
            Ok(at) => {
                let object = self.changeable(0)?;
                let value = self.element(2);
                let width = map.all.width;
                // SAFETY: `changeable` returns a unique object, and no other slice of it is used from here on.
                unsafe {
                    object.buffer_mut()[at * width + map.split..(at + 1) * width].copy_from_slice(value)
                };
                self.object_out(object)
            }
            Err(_) if map.all.len >= COLLECTION_MAX => None,
            Err(at) => self.insert_at(at),
        }
    }

    pub(super) fn map_remove(&mut self) -> Option<()> {
        let (map, found) = self.find();
        match found {
            Some(at) => self.remove_range(at, at + 1, map.all.width),
            None => self.unchanged(),
        }
    }

    /// The entries as pairs. A pair lies as an entry does, unless it is boxed.
    pub(super) fn map_to_list(&mut self) -> Option<()> {
        let map = self.entries();
        let shared = self.shared;
        let Kind::List(pair) = shared.layouts.get(self.call.result).kind else { return None };
        let Some((data, true)) = shared.layouts.data(pair) else { return self.unchanged() };
        // SAFETY: an entry has the fields of a pair, whose only constructor is at position 0.
        let boxes: Vec<u64> =
            map.all.iter().map(|entry| unsafe { shared.make_box(data, &[&[0], entry].concat()) }).collect();
        let made = self.collect(map.all.len, 1, boxes.chunks(1))?;
        self.object_out(made)
    }

    /// The map of a list of pairs; of equal keys, the last wins.
    pub(super) fn map_of(&mut self) -> Option<()> {
        let (shared, list, pair) = (self.shared, self.elements(0), self.item(0));
        let Kind::Map(key, value) = shared.layouts.get(self.call.result).kind else { return None };
        let split = shared.words(key);
        let is_flat = matches!(shared.layouts.data(pair), Some((_, false)));
        if is_flat && list.iter().is_sorted_by(|a, b| cmp(shared, key, &a[..split], &b[..split]).is_lt()) {
            return self.unchanged();
        }

        let mut entries: Vec<&[u64]> = list.iter().rev().map(|words| entry(shared, pair, words)).collect();
        entries.sort_by(|a, b| cmp(shared, key, &a[..split], &b[..split]));
        entries.dedup_by(|later, first| later[..split] == first[..split]);
        let made = self.collect(entries.len(), split + shared.words(value), entries.into_iter())?;
        self.object_out(made)
    }
}

/// The words of a pair, boxed or not.
fn entry<'a>(shared: &Shared, pair: TyId, words: &'a [u64]) -> &'a [u64] {
    match shared.layouts.data(pair) {
        // SAFETY: the pair is an element of an argument, and is boxed.
        Some((_, true)) => &unsafe { Object::of(words[0]) }.words()[1..],
        Some((_, false)) | None => words,
    }
}
