//! What editors need: the targets of names, completions, and corrections that add missing code.

pub(super) mod missing;
pub(super) mod offers;
pub(super) mod uses;
