//! Lets the nodes of a [torture](crate::torture) run their models instead of the user's extern code. Its
//! random inputs must not reach real services.

use crate::cluster::Cluster;

/// The environment variable by which a torture names its cluster. An option would not do: the nodes may be
/// programs with command lines of their own.
pub(crate) const VARIABLE: &str = "VERDI_TORTURED_CLUSTER";

/// Whether the user's code answers the calls of extern nodes. Otherwise their models do.
pub(super) fn runs_extern_code(cluster: &Cluster) -> bool {
    std::env::var(VARIABLE).ok().is_none_or(|tortured| tortured != cluster.name)
}
