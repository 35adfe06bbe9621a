//! The jobs of each command.

pub(crate) mod long;
pub(crate) mod mutants;
pub(crate) mod selected;
pub(crate) mod soak;
