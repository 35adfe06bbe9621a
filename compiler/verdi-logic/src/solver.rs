//! Shows that formulas contradict each other.

pub mod arithmetic;
pub mod bit;
pub mod certificate;
pub mod circuit;
pub mod external;
mod ground;
mod instances;
mod model;
pub mod work;

pub(crate) use instances::refutes;
