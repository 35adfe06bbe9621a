//! `verdi-explore`: the reference search, published counts, and each reduction by itself.

mod collapse;
mod counts;
mod reference;
mod shortcuts;
mod symmetry;
mod time;
