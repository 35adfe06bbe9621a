//! Refinement mappings (Abadi and Lamport, "The existence of refinement mappings", 1991).
//!
//! A mapping assigns a world of an abstract system, the *subject*, to each world of a concrete one.

use crate::{Conversion, FieldId, FuncId, InnerHandler, KindId, Value};
use std::collections::BTreeMap;

/// Maps the worlds of a system to worlds of its subject.
#[derive(Clone, Debug)]
pub struct RefinementMapping {
    /// For each variable of the subject's network, the variable of the same name in the concrete system's.
    pub vars: Vec<Option<u32>>,
    /// How the nodes and packets are mapped.
    pub source: MappingSource,
}

/// Where a mapping is written.
#[derive(Clone, Debug)]
pub enum MappingSource {
    /// In the `lift` of a transformer.
    Lift(Lift),
    /// In `refines … by { … }`.
    Fields(FieldMapping),
}

/// Maps a transformed system to the system that was transformed.
#[derive(Clone, Debug)]
pub struct Lift {
    /// World function of the transformed system: from a node to the state of the mapped one. Its constructor is the
    /// node's kind in the subject.
    pub state: FuncId,
    /// World function: the packets of the mapped world.
    pub packets: FuncId,
    /// For each timer of the subject, that of the transformed system.
    pub timers: Vec<u32>,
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

/// Maps a design to its specification, which has no packets in flight and no timers.
#[derive(Clone, Debug)]
pub struct FieldMapping {
    /// For each field of the specification, a World function of the design. It takes the index of the field's
    /// node, and then `nodes`.
    pub fields: BTreeMap<(KindId, FieldId), FuncId>,
    /// For each kind of the specification, its only node or the list of its nodes.
    pub nodes: Vec<Value>,
    /// The inputs that both systems declare, from the design's form to the specification's.
    pub inputs: Conversion,
    /// The outputs that both declare, in the same form.
    pub outputs: Conversion,
    /// The most steps of the specification for one step of the design.
    pub steps: usize,
}

impl RefinementMapping {
    /// The `lift`, if a transformer has written the mapping.
    pub fn lift(&self) -> Option<&Lift> {
        match &self.source {
            MappingSource::Lift(lift) => Some(lift),
            MappingSource::Fields(_) => None,
        }
    }

    /// The functions that compute a mapped world.
    pub fn functions(&self) -> Vec<FuncId> {
        match &self.source {
            MappingSource::Lift(lift) => vec![lift.state, lift.packets],
            MappingSource::Fields(mapping) => mapping.fields.values().copied().collect(),
        }
    }
}
