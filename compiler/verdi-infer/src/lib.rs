//! Proposes the invariants that a proof by induction needs. Nothing here is trusted.
//!
//! An invariant that a step can violate has a counterexample with a few nodes and packets. The search adds the simplest clause that excludes
//! this world and holds in all worlds of some random runs, and goes on with the clauses that turn out to be needed. If no clause excludes it, the
//! invariant is given up, as in Houdini (Flanagan and Leino, 2001). Clauses are made from the types of state and messages. Of the handlers,
//! only the flow of values counts, so their spelling does not matter.
//!
//! | module | job |
//! | --- | --- |
//! | `flows`, `shape` | which values belong together, and their types |
//! | `world`, `runs`, `starts` | the worlds that small instances reach |
//! | `threads` | how calls and waits look in them |
//! | `term`, `text` | clauses, their values in a world, and their text |
//! | `vocabulary`, `atoms`, `laws`, `quorums`, `time` | what clauses can say |
//! | `exclusion` | the simplest clauses that exclude a world |
//! | `search` | which of them are needed |

mod atoms;
mod exclusion;
mod flows;
mod laws;
mod quorums;
mod runs;
mod search;
mod shape;
mod starts;
mod term;
mod text;
mod threads;
mod time;
mod vocabulary;
mod world;

pub use runs::Instance;
pub use search::{Ended, Proposal, Task, propose};
pub use starts::sampled_choices;
pub use threads::all_threads;
