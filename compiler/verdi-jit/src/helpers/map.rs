//! Maps.

use super::collection::Elements;
use super::{Run, cmp};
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
    fn entries(&self) -> Option<Entries<'a>> {
        let shared = self.shared;
        let Kind::Map(key, value) = shared.layouts.get(self.call.args[0].ty).kind else { return None };
        let split = shared.words(key);
        let all = Elements::of(self.object(0), split + shared.words(value));
        Some(Entries { all, key, split })
    }

    /// The first argument, and where the key lies that is the second, or where it would.
    fn search(&mut self) -> Option<(Entries<'a>, Result<usize, usize>)> {
        let (map, shared) = (self.entries()?, self.shared);
        Some((map, map.all.search(shared, map.key, self.element(1))))
    }

    pub(super) fn map_index(&mut self) -> Option<()> {
        let (map, found) = self.search()?;
        self.out.copy_from_slice(map.value(found.ok()?));
        Some(())
    }

    pub(super) fn map_get(&mut self) -> Option<()> {
        let (map, found) = self.search()?;
        self.option_out(found.ok().map(|at| map.value(at)))
    }

    pub(super) fn map_get_or(&mut self) -> Option<()> {
        let (map, found) = self.search()?;
        let Ok(at) = found else { return self.one_of(2) };
        self.out.copy_from_slice(map.value(at));
        Some(())
    }

    pub(super) fn map_contains(&mut self) -> Option<()> {
        let (_, found) = self.search()?;
        self.bool(found.is_ok())
    }

    pub(super) fn map_keys(&mut self) -> Option<()> {
        let map = self.entries()?;
        let made = self.collect(map.all.len, map.split, (0..map.all.len).map(|at| map.key(at)))?;
        self.object_out(made)
    }

    pub(super) fn map_values(&mut self) -> Option<()> {
        let map = self.entries()?;
        let width = map.all.width - map.split;
        let made = self.collect(map.all.len, width, (0..map.all.len).map(|at| map.value(at)))?;
        self.object_out(made)
    }

    pub(super) fn map_insert(&mut self) -> Option<()> {
        let (map, found) = self.search()?;
        match found {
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
        let (map, found) = self.search()?;
        match found {
            Ok(at) => self.remove_range(at, at + 1, map.all.width),
            Err(_) => self.unchanged(),
        }
    }

    /// The entries as pairs. A pair lies as an entry does, unless it is boxed.
    pub(super) fn map_to_list(&mut self) -> Option<()> {
        let (map, shared) = (self.entries()?, self.shared);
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
