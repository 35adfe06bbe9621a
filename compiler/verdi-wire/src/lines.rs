//! How values are written into requests, and how reports sum up lines. `verdi-lines` matches them.

pub(crate) mod fill;
pub(crate) mod shape;
