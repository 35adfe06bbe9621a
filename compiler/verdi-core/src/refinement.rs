//! The refinement mapping of a transformed system, which the language calls `lift`.

use crate::{FuncId, InnerHandler};
use std::collections::BTreeMap;

/// Maps the worlds of a transformed system to worlds of its subject, the system that was transformed (Abadi and
/// Lamport, "The existence of refinement mappings", 1991).
#[derive(Clone, Debug)]
pub struct RefinementMapping {
    /// World function of the transformed system: from a node to the state of the mapped one. Its constructor is the
    /// node's kind in the subject.
    pub state: FuncId,
    /// World function: the packets of the mapped world.
    pub packets: FuncId,
    /// For each timer of the subject, that of the transformed system.
    pub timers: Vec<u32>,
    /// For each variable of the subject's network, the variable of the same name in the transformed system's.
    pub vars: Vec<Option<u32>>,
    /// The number of inputs that are the subject's, which come first.
    pub inputs: u32,
    /// The number of outputs that are the subject's, which come first.
    pub outputs: u32,
    /// Whether the subject is a machine that is replicated. It answers an input in one step and the transformed system
    /// in several, so their inputs and outputs are not compared.
    pub machine: bool,
    /// Whether the state of each mapped node is that of the wrapped one. Only calls of the subject's handlers
    /// change it then.
    pub keeps_states: bool,
    /// The functions that run handlers of the subject, with the handler that each runs.
    pub handlers: BTreeMap<FuncId, InnerHandler>,
}
