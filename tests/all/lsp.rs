//! Sessions with the language server, as an editor has them.

mod calls;
mod client;
mod features;
mod files;
mod functions;
mod mappings;
mod programs;
mod protocol;
