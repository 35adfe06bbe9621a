//! Questions about firings that every search over an indexed model asks.

use crate::recent_results::RecentResults;
use verdi_machine::{Firings, IndexedModel};

/// The firings that no packet drives: at a node in a state, or at no node if `node` is one past the last.
pub(crate) fn undriven(model: &dyn IndexedModel, vars: u32, node: usize, state: u32) -> Firings {
    let at_no_node = node == model.shape().kinds.len();
    if at_no_node { model.free(vars) } else { model.anchored(vars, node as u32, state) }
}

/// The open operations after recent traces.
#[derive(Clone, Debug, Default)]
pub(crate) struct OpenOperations(RecentResults<u32, u64>);

impl OpenOperations {
    /// Whether one of the operations in `waits_for` is open after a history.
    #[inline]
    pub(crate) fn blocks(&mut self, model: &dyn IndexedModel, waits_for: u64, trace: u32) -> bool {
        waits_for != 0 && waits_for & self.0.get_or(trace, || model.open(trace)) != 0
    }
}
