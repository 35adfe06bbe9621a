//! Keeps connections from using up the file descriptors that the log needs.

use crate::cluster::Cluster;
use crate::os::allow_open_files;

/// The ports of a node. Each takes as many connections as the cluster file allows.
const PORTS: usize = 3;

/// The descriptors for files, the runtime, and the spare connections of operators and health checks.
const OWN: usize = 96;

/// The descriptors for each other node: its link, and the visits in both directions, with room for their replacements.
const PER_NODE: usize = 8;

/// Raises the limit of the process on open files as far as the cluster file needs. If it cannot, lowers that on connections.
pub(super) fn reserve(cluster: &mut Cluster) {
    let (reserved, wanted) = (OWN + PER_NODE * cluster.nodes.len(), cluster.limits.connections);
    let needed = wanted.saturating_mul(PORTS).saturating_add(reserved);
    let allowed = allow_open_files(needed);
    let possible = (allowed.saturating_sub(reserved) / PORTS).max(1);
    if possible < wanted {
        tracing::warn!(
            "takes {possible} connections at each port instead of {wanted}, because it may open only {allowed} files: raise \
             `ulimit -n` or `LimitNOFILE` to {needed}"
        );
        cluster.limits.connections = possible;
    }
}
