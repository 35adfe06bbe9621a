//! Core programs written by hand, with their expected results.

mod control;
mod limits;
mod operations;
mod support;
mod tracer;
