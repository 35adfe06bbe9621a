//! Each kind of item, from constants to checks, and the errors and warnings that span several bodies.

mod bounds;
pub(super) mod checks;
mod clocks;
pub(super) mod constants;
mod domains;
mod enumerable;
mod forwarding;
mod halting;
mod handlers;
pub(super) mod instances;
pub(super) mod lints;
mod mapping;
pub(super) mod network;
mod network_arguments;
mod node;
mod property;
pub(super) mod recursion;
mod services;
mod settled;
mod subject;
pub(super) mod table;
mod template;
mod tests;
mod transformer;
mod unused_calls;
