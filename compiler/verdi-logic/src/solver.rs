//! Shows that formulas contradict each other.

pub(crate) mod arithmetic;
pub(crate) mod bit;
pub(crate) mod circuit;
pub mod external;
mod ground;
mod instances;
mod model;
mod refutation;
pub mod work;

pub(crate) use instances::{refutation, refutes};
pub(crate) use refutation::Refutation;
