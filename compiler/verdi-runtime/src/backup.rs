//! Copies of a cluster, and new clusters that begin with them.
//!
//! For a copy, all nodes stand still at the same time, for some milliseconds. Their states at that moment are a state of the cluster that
//! it could have reached by itself: messages that were on the way are missing, as if the network had lost them. So a cluster that begins
//! with them is as right as the one before, whatever system it runs.
//!
//! If the system replicates a log, all nodes begin with the one that is most up to date. So one node is enough to restore a cluster.

pub(crate) mod beginning;
#[cfg(feature = "net")]
mod copying;
pub(crate) mod format;
#[cfg(feature = "net")]
mod restoring;
mod sections;
#[cfg(test)]
mod tests;

#[cfg(feature = "net")]
pub use copying::backup;
#[cfg(feature = "net")]
pub(crate) use copying::{copy_nodes, survivors};
#[cfg(feature = "net")]
pub use restoring::restore;
#[cfg(feature = "net")]
pub(crate) use restoring::restore_folders;
