use std::ops::{Deref, DerefMut};
use std::sync::Arc;

/// A part of a program that the program's copies share until one of them changes it.
///
/// Each check rewrites its own system in a copy of the program. Without sharing, a file with many systems and
/// checks would take quadratic time.
#[derive(Clone, Debug)]
pub struct CopyOnWrite<T>(Arc<T>);

impl<T> CopyOnWrite<T> {
    /// A part that no other program has yet.
    pub fn new(part: T) -> Self {
        Self(Arc::new(part))
    }

    /// Whether a reference points to this very part.
    pub fn is(&self, part: &T) -> bool {
        std::ptr::eq(Arc::as_ptr(&self.0), part)
    }
}

impl<T> Deref for CopyOnWrite<T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.0
    }
}

impl<T: Clone> DerefMut for CopyOnWrite<T> {
    fn deref_mut(&mut self) -> &mut T {
        Arc::make_mut(&mut self.0)
    }
}
