//! The native engine: Core compiled to machine code.
//!
//! Values lie in words (`layout`). A scalar is one word, a value of a data type its constructor's position and its
//! fields, and anything of varying size the address of an object. Interned objects (`heap`) are the only ones with
//! their contents, so that equal values have equal words. What a call makes on its way is a scratch object (`scratch`),
//! until it becomes a part of something that stays.
//!
//! Compiled code (`emit`, `compile`) only detects that something went wrong. The reference engine then runs the call
//! again and reports what and where, so that the faults of both engines agree by construction.

mod chooser;
mod cold;
mod compile;
mod context;
mod convert;
mod emit;
mod engine;
mod heap;
mod helpers;
mod indexed;
mod layout;
mod measure;
mod mentions;
mod native;
mod object;
mod own_line;
mod print;
mod rename;
mod scratch;
mod shared;
mod uses;

pub use engine::Jit;
pub use indexed::CompiledMachine;
pub use native::{Native, native};
pub use print::print_clif;
