//! The tests of all crates but `verdic`, in one executable: they are linked once, and run side by side. A crate's tests are in the module of
//! its name. Of the others,
//!
//! - `suite` requires the verdicts and errors that the programs of the repository state;
//! - `sweep` compares every search with the reference search;
//! - `ast_interpreter` compares `verdic` with a second implementation of the language;
//! - `emitted` compares emitted handlers with the interpreter.

mod ast_interpreter;
mod core;
mod diagnostics;
mod driver;
mod emitted;
mod explore;
mod hir;
mod interp;
mod jit;
mod logs;
mod lsp;
mod machine;
mod page;
mod proofs;
mod runtime;
mod suite;
mod sweep;
mod syntax;
mod values;
mod zones;

// The tests use the allocator of `verdic`.
use verdi_allocator as _;
