//! `verdi-syntax`: the parser and the formatter, and the grammar for editors.

mod data;
mod errors;
mod format;
mod formatting;
mod functions;
mod limits;
mod mutations;
mod properties;
mod shapes;
mod tree_sitter;
