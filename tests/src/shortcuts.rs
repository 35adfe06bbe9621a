//! Generators of programs that aim at the shortcuts of the fast search. Each program has one check, whose kind `Peer` has three nodes.

mod loops;
mod values;

pub use loops::{with_jumps_in_loops, with_loops_over_nodes};
pub use values::with_nearly_equal_values;
