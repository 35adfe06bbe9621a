//! The semantics of worlds and steps, on Core programs written by hand.

mod bounds;
mod faults;
mod footprint;
mod in_place;
mod lock_server;
mod reports;
mod stores;
mod support;
