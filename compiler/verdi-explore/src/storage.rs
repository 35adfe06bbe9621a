//! Where the fast search keeps worlds besides the memory of its process.
//!
//! | module | job |
//! | --- | --- |
//! | `disk` | searches that are larger than the memory |
//! | `checkpoint` | searches that are saved and resumed |
//! | `hosts`, `peers` | searches that several processes share, and what they need of a network |

pub(crate) mod checkpoint;
pub(crate) mod disk;
pub(crate) mod hosts;
pub(crate) mod peers;
