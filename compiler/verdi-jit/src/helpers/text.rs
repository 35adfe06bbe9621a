//! Strings.

use super::Run;
use crate::object::text_words;
use verdi_values::COLLECTION_MAX;

impl Run<'_> {
    pub(super) fn str_len(&mut self) -> Option<()> {
        // SAFETY: the argument is a string.
        self.out[0] = unsafe { self.object(0).text() }.chars().count() as u64;
        Some(())
    }

    pub(super) fn str_concat(&mut self) -> Option<()> {
        // SAFETY: both arguments are strings.
        let (text, more) = unsafe { (self.object(0).text(), self.object(1).text()) };
        if text.len() + more.len() > COLLECTION_MAX {
            return None;
        }
        let both = [text, more].concat();
        let mut words = Vec::with_capacity(both.len() / 8 + 1);
        text_words(&both, &mut words);
        let made = self.ctx.scratch.object(words.len())?;
        // SAFETY: the object is new, and has space for the words of the text.
        unsafe {
            made.buffer_mut()[..words.len()].copy_from_slice(&words);
            made.set_len(both.len(), words.len());
        }
        self.object_out(made)
    }
}
