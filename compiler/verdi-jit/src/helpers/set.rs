//! Sets.

use super::collection::sort;
use super::{Run, cmp};
use std::cmp::Ordering;
use verdi_values::COLLECTION_MAX;

impl Run<'_> {
    pub(super) fn set_contains(&mut self) -> Option<()> {
        let (set, item, shared) = (self.elements(0), self.item(0), self.shared);
        let found = set.find(shared, item, self.element(1)).is_some();
        self.bool(found)
    }

    pub(super) fn set_insert(&mut self) -> Option<()> {
        let (set, item) = (self.elements(0), self.item(0));
        let shared = self.shared;
        match set.search(shared, item, self.element(1)) {
            Ok(_) => self.unchanged(),
            Err(_) if set.len >= COLLECTION_MAX => None,
            Err(at) => self.insert_at(at),
        }
    }

    pub(super) fn set_remove(&mut self) -> Option<()> {
        let (set, item, shared) = (self.elements(0), self.item(0), self.shared);
        match set.find(shared, item, self.element(1)) {
            Some(at) => self.remove_range(at, at + 1, set.width),
            None => self.unchanged(),
        }
    }

    pub(super) fn set_is_subset(&mut self) -> Option<()> {
        let (set, all, item) = (self.elements(0), self.elements(1), self.item(0));
        let inside = set.len <= all.len && set.iter().all(|x| all.find(self.shared, item, x).is_some());
        self.bool(inside)
    }

    /// The set of a list's elements.
    pub(super) fn set_of(&mut self) -> Option<()> {
        let (list, item, shared) = (self.elements(0), self.item(0), self.shared);
        if list.iter().is_sorted_by(|a, b| cmp(shared, item, a, b).is_lt()) {
            return self.unchanged();
        }
        let mut elements: Vec<&[u64]> = list.iter().collect();
        sort(shared, item, &mut elements);
        elements.dedup();
        let made = self.collect(elements.len(), list.width, elements.into_iter())?;
        self.object_out(made)
    }

    pub(super) fn set_subsets(&mut self) -> Option<()> {
        let (set, shared) = (self.elements(0), self.shared);
        let count = u32::try_from(set.len).ok().and_then(|len| 1_usize.checked_shl(len))?;
        if (count / 2).saturating_mul(set.len) > COLLECTION_MAX {
            return None;
        }
        let mut inside = Vec::new();
        let mut all: Vec<u64> = (0..count)
            .map(|mask| {
                inside.clear();
                let chosen = set.iter().enumerate().filter(|(at, _)| mask >> at & 1 == 1);
                inside.extend(chosen.flat_map(|(_, x)| x));
                shared.heap.intern(mask.count_ones() as usize, &inside).word()
            })
            .collect();
        let ty = self.call.args[0].ty;
        all.sort_by(|a, b| cmp(shared, ty, &[*a], &[*b]));
        let made = self.collect(count, 1, all.chunks(1))?;
        self.object_out(made)
    }

    pub(super) fn set_union(&mut self) -> Option<()> {
        let (a, b, item, shared) = (self.elements(0), self.elements(1), self.item(0), self.shared);
        if a.len == 0 {
            return self.one_of(1);
        }
        let width = a.width;
        let made = self.ctx.scratch.object((a.len + b.len) * width)?;
        // SAFETY: the object is new.
        let (buffer, mut len, mut next) = (unsafe { made.buffer_mut() }, 0, 0);
        let mut keep = |x: &[u64]| {
            buffer[len * width..(len + 1) * width].copy_from_slice(x);
            len += 1;
        };
        for x in a.iter() {
            while next < b.len {
                match cmp(shared, item, b.get(next), x) {
                    Ordering::Less => keep(b.get(next)),
                    Ordering::Equal => {}
                    Ordering::Greater => break,
                }
                next += 1;
            }
            keep(x);
        }
        (next..b.len).for_each(|at| keep(b.get(at)));
        if len > COLLECTION_MAX {
            return None;
        }
        // SAFETY: these words were written to the buffer of the unique object.
        unsafe { made.set_len(len, len * width) };
        self.object_out(made)
    }

    /// The elements of the first set that are in the second, or (with `common` false) those that are not.
    pub(super) fn set_filter(&mut self, common: bool) -> Option<()> {
        let (a, b, item, shared) = (self.elements(0), self.elements(1), self.item(0), self.shared);
        let mut next = 0;
        let kept = a.iter().filter(|x| {
            let mut both = false;
            while next < b.len {
                match cmp(shared, item, b.get(next), x) {
                    Ordering::Less => {}
                    Ordering::Equal => both = true,
                    Ordering::Greater => break,
                }
                next += 1;
            }
            both == common
        });
        let made = self.collect(a.len, a.width, kept)?;
        self.object_out(made)
    }
}
