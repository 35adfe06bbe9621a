//! `verdi-hir`: what the checker accepts, and what lowering makes of it.

mod accepted;
mod common;
mod extremes;
mod lowering;
mod machines;
