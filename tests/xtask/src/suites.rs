//! The jobs of each command.

mod costs;
pub(crate) mod long;
pub(crate) mod mutants;
pub(crate) mod selected;
pub(crate) mod soak;
