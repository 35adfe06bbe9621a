//! What the driver writes into lines, and what its reports say about them. `verdi-lines` matches them.

mod credentials;
mod escapes;
pub(crate) mod fill;
pub(crate) mod labels;
pub(crate) mod secrets;
pub(crate) mod shape;
pub(crate) mod shown;
mod urls;
pub(crate) mod values;
