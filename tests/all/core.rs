//! `verdi-core`: the intermediate form, and the analyses that make searches smaller.

mod ir;
mod reduce;
