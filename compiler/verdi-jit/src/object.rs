//! Objects: what the word of a collection points to. An object is a header and the words of its elements, one after the
//! other.
//!
//! An object is either *interned* or *scratch*. An interned object lives in a [`crate::heap::Heap`] and is the only one
//! with its contents. A scratch object is made by a call and dropped after it. Only interned objects are parts of other
//! values, so that equal values have equal words.
//!
//! Words are *valid* for a type if they follow its layout, and each address among them is that of a live object whose
//! words are valid in turn. So the parts of a valid value are valid. Conversion from values and compiled code make only
//! valid words, and no public function of the crate takes words.
#![expect(unsafe_code, reason = "compiled code and this crate share the layout of objects")]

use std::slice;

/// Where an object's number of elements lies: 32 bits.
pub(crate) const LEN: i32 = 0;
/// Where an object's mark lies.
pub(crate) const MARK: i32 = 8;
/// Where its elements begin.
pub(crate) const DATA: i32 = 16;
/// The words of a header.
pub(crate) const HEADER: usize = 2;

/// The bit of a mark that is set for interned objects.
pub(crate) const INTERNED: u64 = 1;
/// The bit of a scratch object's mark that is set while only one local owns it, so that it may be changed in place.
pub(crate) const UNIQUE: u64 = 2;
/// The bit at which the capacity begins in a scratch object's mark.
const CAPACITY: u32 = 8;

/// The word of a collection or of a boxed value: the address of an object that outlives it. Interned objects live as
/// long as their heap, scratch objects as long as the call that made them, and no word of either outlives these.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) struct Object(u64);

impl Object {
    /// The object of a word.
    ///
    /// # Safety
    /// Whenever the result or a slice of it is used, `word` must be the address of a live object.
    pub(crate) unsafe fn of(word: u64) -> Self {
        debug_assert!(word != 0 && word.is_multiple_of(8), "{word:#x} is no object");
        Self(word)
    }

    pub(crate) fn word(self) -> u64 {
        self.0
    }

    fn at(self, offset: i32) -> *mut u64 {
        (self.0 as *mut u8).wrapping_add(offset as usize).cast()
    }

    /// The number of elements, or of bytes of a string; the measure of a boxed value.
    pub(crate) fn len(self) -> usize {
        // SAFETY: see `Object`.
        unsafe { (self.at(LEN) as *const u32).read() as usize }
    }

    pub(crate) fn word_count(self) -> usize {
        // SAFETY: see `Object`.
        unsafe { (self.at(LEN) as *const u32).add(1).read() as usize }
    }

    pub(crate) fn mark(self) -> u64 {
        // SAFETY: see `Object`.
        unsafe { self.at(MARK).read() }
    }

    pub(crate) fn is_interned(self) -> bool {
        self.mark() & INTERNED != 0
    }

    pub(crate) fn is_unique(self) -> bool {
        self.mark() & (INTERNED | UNIQUE) == UNIQUE
    }

    /// Marks a scratch object as one with several owners: no code changes it in place from then on.
    pub(crate) fn share(self) {
        let mark = self.mark();
        if mark & (INTERNED | UNIQUE) == UNIQUE {
            // SAFETY: see `Object`; scratch objects belong to one thread.
            unsafe { self.at(MARK).write(mark & !UNIQUE) }
        }
    }

    /// The number of words that fit into a scratch object.
    pub(crate) fn capacity(self) -> usize {
        (self.mark() >> CAPACITY) as usize
    }

    pub(crate) fn words<'a>(self) -> &'a [u64] {
        // SAFETY: see `Object`: `word_count` words follow the header.
        unsafe { slice::from_raw_parts(self.at(DATA), self.word_count()) }
    }

    /// All words that fit into a scratch object with one owner, used or not.
    ///
    /// # Safety
    /// The object must be unique, and no other slice of it may be used while the result is.
    pub(crate) unsafe fn buffer_mut<'a>(self) -> &'a mut [u64] {
        debug_assert!(self.is_unique());
        // SAFETY: `capacity` words follow the header, and the caller guarantees that nothing else uses them.
        unsafe { slice::from_raw_parts_mut(self.at(DATA), self.capacity()) }
    }

    /// The text of a string.
    ///
    /// # Safety
    /// The object must be that of a string.
    pub(crate) unsafe fn text<'a>(self) -> &'a str {
        // SAFETY: the caller guarantees that this is a string, whose first `len` bytes are UTF-8.
        unsafe { std::str::from_utf8_unchecked(slice::from_raw_parts(self.at(DATA).cast(), self.len())) }
    }

    /// Writes an interned object.
    ///
    /// # Safety
    /// `place` must be unused memory for [`HEADER`] words and `words`, which stays where it is while the object is used.
    pub(crate) unsafe fn write_interned(place: *mut u64, len: u32, words: &[u64]) -> Self {
        let object = Self(place as u64);
        object.write_header(len, words.len(), INTERNED);
        // SAFETY: the caller guarantees that the words fit after the header.
        unsafe { object.at(DATA).copy_from_nonoverlapping(words.as_ptr(), words.len()) };
        object
    }

    /// Writes an empty scratch object.
    ///
    /// # Safety
    /// `place` must be unused, initialized memory for [`HEADER`] and `capacity` words, which stays where it is while the
    /// object is used.
    pub(crate) unsafe fn write_scratch(place: *mut u64, capacity: usize) -> Self {
        let object = Self(place as u64);
        object.write_header(0, 0, (capacity as u64) << CAPACITY | UNIQUE);
        object
    }

    /// Sets the numbers of elements and words in use of a scratch object.
    ///
    /// # Safety
    /// The object must be unique, and `words` at most its capacity. Of a string, `len` must count the bytes of its text.
    pub(crate) unsafe fn set_len(self, len: usize, words: usize) {
        debug_assert!(words <= self.capacity());
        self.write_header(len as u32, words, self.mark());
    }

    fn write_header(self, len: u32, words: usize, mark: u64) {
        // SAFETY: the object is being made, or is a scratch object of this thread.
        unsafe {
            (self.at(LEN) as *mut u32).write(len);
            (self.at(LEN) as *mut u32).add(1).write(words as u32);
            self.at(MARK).write(mark);
        }
    }
}

/// Adds the words of a text, the last one padded with zeros.
pub(crate) fn text_words(text: &str, words: &mut Vec<u64>) {
    words.extend(text.as_bytes().chunks(8).map(|chunk| {
        let mut bytes = [0; 8];
        bytes[..chunk.len()].copy_from_slice(chunk);
        u64::from_ne_bytes(bytes)
    }));
}
