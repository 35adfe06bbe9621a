//! What searches leave out. `verdi_core::reduce` has the analyses that say when this is sound.
//!
//! | module | job |
//! | --- | --- |
//! | `symmetry` | recognizes records that differ only by swapping interchangeable nodes |
//! | `symmetry_guard` | validates symmetry while it is used |
//! | `dead` | takes packets out of flight that have no effect any more |
//! | `eager` | takes quiet steps and reboots at once, and removes abandoned reads |
//! | `futile` | steps that only use up a packet or a bound |
//! | `waits` | lazy steps and canonical tickets, for systems that wait |

pub(crate) mod dead;
pub(crate) mod eager;
pub(crate) mod futile;
pub(crate) mod symmetry;
pub(crate) mod symmetry_guard;
pub(crate) mod waits;
