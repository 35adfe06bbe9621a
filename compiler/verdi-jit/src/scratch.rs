//! The memory for objects that live as long as one call.
#![expect(unsafe_code, reason = "objects lie in memory that this module hands out")]

use crate::object::{HEADER, Object};

/// The words of the first chunk.
const CHUNK: usize = 1 << 12;
/// The most words that one call may use, so that a loop over large collections does not exhaust memory.
const WORDS_MAX: usize = 1 << 25;

/// Memory for the objects of one call. All of it is free again when the next call begins.
#[derive(Default)]
pub(crate) struct Scratch {
    chunks: Vec<Box<[u64]>>,
    /// The chunk that is being filled, and its words in use.
    current: usize,
    used: usize,
    /// The words of all chunks.
    total: usize,
}

impl Scratch {
    /// Drops all objects.
    #[inline]
    pub(crate) fn reset(&mut self) {
        if self.used == 0 {
            return;
        }
        // Memory that one call needed beyond the first chunk is not kept for the next.
        let usual = self.chunks.first().is_some_and(|chunk| chunk.len() == CHUNK);
        self.chunks.truncate(usize::from(usual));
        self.total = if usual { CHUNK } else { 0 };
        (self.current, self.used) = (0, 0);
    }

    /// An empty object that `capacity` words fit into; `None` if the call has reached its limit.
    pub(crate) fn object(&mut self, capacity: usize) -> Option<Object> {
        let words = HEADER + capacity;
        let fits = self.chunks.get(self.current).is_some_and(|chunk| chunk.len() - self.used >= words);
        if !fits {
            self.add_chunk(words)?;
        }
        let place = self.chunks[self.current].as_mut_ptr().wrapping_add(self.used);
        self.used += words;
        // SAFETY: these words of the chunk were unused, and are reserved until the next call begins.
        Some(unsafe { Object::write_scratch(place, capacity) })
    }

    fn add_chunk(&mut self, words: usize) -> Option<()> {
        let size = (CHUNK << self.chunks.len().min(10)).max(words);
        if self.total + size > WORDS_MAX {
            return None;
        }
        self.chunks.push(vec![0; size].into());
        self.total += size;
        (self.current, self.used) = (self.chunks.len() - 1, 0);
        Some(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_call_has_a_limit() {
        let mut scratch = Scratch::default();
        let first = scratch.object(3).map(Object::word);
        let objects = (0..).take_while(|_| scratch.object(CHUNK).is_some()).count();
        assert!(objects * CHUNK <= WORDS_MAX && objects * CHUNK > WORDS_MAX / 2);
        scratch.reset();
        assert_eq!((scratch.object(3).map(Object::word), scratch.total), (first, CHUNK));
    }

    #[test]
    fn a_large_first_object_is_not_kept() {
        let mut scratch = Scratch::default();
        assert!(scratch.object(100 * CHUNK).is_some());
        scratch.reset();
        assert_eq!(scratch.total, 0);
        assert!(scratch.object(WORDS_MAX).is_none());
    }
}
