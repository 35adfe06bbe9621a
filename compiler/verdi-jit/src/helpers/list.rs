//! Lists.

use super::collection::sort;
use super::{Run, cmp};
use verdi_values::{COLLECTION_MAX, list};

impl Run<'_> {
    /// The ints between two.
    pub(super) fn range(&mut self, inclusive: bool) -> Option<()> {
        let (from, to) = (self.int(0), self.int(1));
        let len = i128::from(to) - i128::from(from) + i128::from(inclusive);
        let len = usize::try_from(len.max(0)).ok().filter(|len| *len <= COLLECTION_MAX)?;
        let list = self.ctx.scratch.object(len)?;
        // SAFETY: the object is new.
        for (at, word) in unsafe { list.buffer_mut() }[..len].iter_mut().enumerate() {
            *word = from.wrapping_add(at as i64) as u64;
        }
        // SAFETY: these words were written to the buffer of the unique object.
        unsafe { list.set_len(len, len) };
        self.object_out(list)
    }

    pub(super) fn list_slice(&mut self) -> Option<()> {
        let from = usize::try_from(self.int(1)).ok()?;
        let to = usize::try_from(self.int(2)).ok()?;
        if from > to || to > self.object(0).len() {
            return None;
        }
        self.part(from, to)
    }

    pub(super) fn list_take(&mut self) -> Option<()> {
        self.part(0, self.clamped())
    }

    pub(super) fn list_drop(&mut self) -> Option<()> {
        self.part(self.clamped(), self.object(0).len())
    }

    pub(super) fn list_take_bytes(&mut self) -> Option<()> {
        let (shared, item, elements) = (self.shared, self.item(0), self.elements(0));
        // SAFETY: these are the elements of an argument.
        let sizes = elements.iter().map(|words| unsafe { shared.to_value(item, words) }.message_bytes());
        let n = list::fitting(sizes, self.int(1)) as usize;
        self.part(0, n.min(elements.len))
    }

    pub(super) fn list_pop(&mut self) -> Option<()> {
        self.part(0, self.object(0).len().saturating_sub(1))
    }

    pub(super) fn list_pop_front(&mut self) -> Option<()> {
        let len = self.object(0).len();
        self.part(len.min(1), len)
    }

    /// The second argument as a number of elements of the first.
    fn clamped(&self) -> usize {
        usize::try_from(self.int(1).max(0)).unwrap_or(usize::MAX).min(self.object(0).len())
    }

    /// The elements from one position up to another.
    fn part(&mut self, from: usize, to: usize) -> Option<()> {
        let list = self.elements(0);
        let (len, width) = (list.len, list.width);
        if (from, to) == (0, len) {
            return self.unchanged();
        }
        if self.call.in_place && self.object(0).is_unique() {
            self.remove_range(to, len, width)?;
            return if from > 0 { self.remove_range(0, from, width) } else { Some(()) };
        }
        let part = self.collect(to - from, width, (from..to).map(|at| list.get(at)))?;
        self.object_out(part)
    }

    pub(super) fn list_first(&mut self) -> Option<()> {
        self.option_out(self.elements(0).iter().next())
    }

    pub(super) fn list_last(&mut self) -> Option<()> {
        self.option_out(self.elements(0).iter().next_back())
    }

    pub(super) fn list_get(&mut self) -> Option<()> {
        let list = self.elements(0);
        let at = usize::try_from(self.int(1)).ok().filter(|at| *at < list.len);
        self.option_out(at.map(|at| list.get(at)))
    }

    pub(super) fn list_contains(&mut self) -> Option<()> {
        let (list, x) = (self.elements(0), self.element(1));
        let found = list.iter().any(|known| known == x);
        self.bool(found)
    }

    pub(super) fn list_index_of(&mut self) -> Option<()> {
        let (list, x) = (self.elements(0), self.element(1));
        let found = list.iter().position(|known| known == x).map(|at| [at as u64]);
        self.option_out(found.as_ref().map(<[u64; 1]>::as_slice))
    }

    pub(super) fn list_max(&mut self) -> Option<()> {
        let (shared, item) = (self.shared, self.item(0));
        self.out.copy_from_slice(self.elements(0).iter().max_by(|a, b| cmp(shared, item, a, b))?);
        Some(())
    }

    pub(super) fn list_min(&mut self) -> Option<()> {
        let (shared, item) = (self.shared, self.item(0));
        self.out.copy_from_slice(self.elements(0).iter().min_by(|a, b| cmp(shared, item, a, b))?);
        Some(())
    }

    pub(super) fn list_push(&mut self) -> Option<()> {
        let len = self.object(0).len();
        if len >= COLLECTION_MAX {
            return None;
        }
        self.insert_at(len)
    }

    pub(super) fn list_set(&mut self) -> Option<()> {
        let (len, width) = (self.object(0).len(), self.elements(0).width);
        let at = usize::try_from(self.int(1)).ok().filter(|at| *at < len)?;
        let x = self.element(2).to_vec();
        let object = self.changeable(0)?;
        // SAFETY: `changeable` returns a unique object, and no other slice of it is used from here on.
        unsafe { object.buffer_mut()[at * width..(at + 1) * width].copy_from_slice(&x) };
        self.object_out(object)
    }

    pub(super) fn list_concat(&mut self) -> Option<()> {
        let (len, more) = (self.object(0).len(), self.elements(1));
        if len + more.len > COLLECTION_MAX {
            return None;
        }
        if len == 0 {
            return self.one_of(1);
        }
        if more.len == 0 {
            return self.unchanged();
        }
        let object = self.changeable(more.words.len())?;
        let words = object.word_count();
        // SAFETY: `changeable` returns a unique object with this space. `more` is another one: a call is not in place if its
        // first argument is also its second.
        unsafe {
            object.buffer_mut()[words..words + more.words.len()].copy_from_slice(more.words);
            object.set_len(len + more.len, words + more.words.len());
        }
        self.object_out(object)
    }

    pub(super) fn list_reverse(&mut self) -> Option<()> {
        let list = self.elements(0);
        let made = self.collect(list.len, list.width, list.iter().rev())?;
        self.object_out(made)
    }

    pub(super) fn list_sorted(&mut self) -> Option<()> {
        let list = self.elements(0);
        let mut elements: Vec<&[u64]> = list.iter().collect();
        sort(self.shared, self.item(0), &mut elements);
        let made = self.collect(list.len, list.width, elements.into_iter())?;
        self.object_out(made)
    }
}
