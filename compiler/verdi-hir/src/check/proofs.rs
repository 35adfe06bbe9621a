//! Proofs by hand: their declarations, ghost code and claims.

mod explains;
pub(super) mod ghost_code;
pub(super) mod proof;
