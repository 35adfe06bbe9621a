//! `verdi-explore`: the reference search, published counts, each reduction by itself, and liveness.

mod collapse;
mod counts;
mod eager;
mod endless_liveness;
mod judge;
mod memory;
mod reduced_liveness;
mod reference;
mod settled;
mod shortcuts;
mod slicing;
mod symmetry;
mod time;
mod waiting;
