//! The symbolic search: every world of an indexed model, breadth-first, many at a time.
//!
//! A *control state* is a world without its packets. Where nodes have clocks or counters, thousands of worlds have the same one, and many
//! control states have the same packets. So this search keeps a decision diagram of the bags of packets for each control state, and takes a
//! step in all of these worlds at once. Its counts are exact, and its runs are shortest ones.
//!
//! | module | job |
//! | --- | --- |
//! | `diagram` | sets of bags of packets |
//! | `controls` | numbers control states |
//! | `steps` | what firings do to control states and packets |
//! | `search` | expands one level after the other |
//! | `runs` | walks back through the levels from what was found |
//! | `paced` | runs it in turns; it earns work with each world that it finds |

mod controls;
mod diagram;
mod paced;
mod runs;
mod search;
mod steps;

pub use paced::{explore_symbolic, symbolic_gain};

/// The model faults, or does something else that is left to the fast search.
#[derive(Clone, Copy, Debug)]
struct Unsupported;
