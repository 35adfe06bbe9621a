//! Declarations and their names: ids, scopes, imports, and the types that declarations state.

mod alias;
pub(super) mod collect;
pub(super) mod holes;
mod imports;
pub(super) mod index;
pub(super) mod owner;
pub(super) mod scope;
pub(super) mod signatures;
pub(super) mod suggest;
pub(super) mod types;
