use std::ops::Deref;

/// A value that threads write to, in a cache line of its own. Otherwise each write would take its neighbours from the other threads.
#[derive(Debug, Default)]
#[repr(align(128))]
pub(crate) struct OwnLine<T>(T);

impl<T> Deref for OwnLine<T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.0
    }
}
