//! What an emitted crate says about itself, for the programs that take over from it.

use crate::Emitter;
use crate::meanings::SentFunctions;
use crate::names::{APPLY, INIT};
use crate::outline::Outline;
use crate::signature::Signature;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use verdi_core::Durability;
use verdi_hir::Replicated;
use verdi_hir::hir::FnId;

/// The file beside `lib.rs`. It counts only if `lib.rs` names it, because earlier releases leave it in place
/// when they overwrite a crate.
pub(crate) const MANIFEST_FILE: &str = "manifest.json";

/// The version of the format.
pub(super) const VERSION: u32 = 2;

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct Manifest {
    /// 0 if the crate has no manifest, and this one was inferred.
    pub(super) version: u32,
    /// The expression for `PROTOCOL`.
    pub(super) protocol: String,
    /// `None` in the crates of the first releases.
    pub(super) handlers: Option<u64>,
    pub(super) is_durable: bool,
    pub(super) has_predecessor: bool,
    pub(super) nodes: Vec<String>,
    /// The module with the traits of extern nodes.
    pub(super) extern_module: Option<String>,
    /// The kinds of these nodes. This field and the next came with version 2.
    #[serde(default)]
    pub(super) extern_kinds: Vec<String>,
    #[serde(default)]
    pub(super) outline: Option<Outline>,
    pub(crate) functions: SentFunctions,
    pub(super) machine: Option<Machine>,
}

/// The machine that a transformer replicates.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) struct Machine {
    /// The values of `LOGIC` and `FIRST_STATES`.
    pub(super) logic: Vec<u64>,
    pub(super) first_states: Vec<u64>,
    /// From the outermost one: `sessions(KV)` has two.
    pub(super) layers: Vec<Layer>,
    /// `None` if the code is all the user's.
    pub(super) code: Option<MachineCode>,
}

/// A machine, or one of the transformers that make a machine of it.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct Layer {
    /// The type of its state in Rust.
    pub(super) state: String,
    /// The name of its system, by which options may call it as by that of its kind.
    pub(super) system: String,
    pub(super) ghost_fields: Vec<String>,
}

/// How nodes run their machine.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) struct MachineCode {
    /// The module with the functions.
    pub(super) module: String,
    /// The type of the state on nodes.
    pub(super) state: String,
    /// `None` if that type may hold the state of yet another program. Then it begins with its default.
    pub(super) init: Option<Signature>,
    pub(super) apply: Signature,
    pub(super) advance: Option<Signature>,
    pub(super) due: Option<Signature>,
    /// Whether `apply` returns each output with the caller that it names.
    pub(super) defers: bool,
}

impl Manifest {
    pub(crate) fn to_json(&self) -> String {
        serde_json::to_string_pretty(self).unwrap_or_default() + "\n"
    }

    /// The layers of the machine, or none.
    pub(super) fn layers(&self) -> &[Layer] {
        self.machine.as_ref().map_or(&[], |machine| &machine.layers)
    }

    /// The fingerprints of the logics and first states, or none.
    pub(crate) fn generations(&self) -> (&[u64], &[u64]) {
        self.machine.as_ref().map_or((&[], &[]), |machine| (&machine.logic, &machine.first_states))
    }
}

impl Emitter<'_> {
    /// The manifest of the crate, all of whose code has been emitted.
    pub(crate) fn manifest(&mut self, handlers: u64, outline: Outline) -> Manifest {
        let parameters = self.parameters();
        let machine = Replicated::outermost(self.program, self.applied.system).map(|machine| Machine {
            logic: self.logic(&parameters),
            first_states: self.first_states(&parameters),
            layers: self.layers(),
            code: self.machine_code(&machine),
        });

        Manifest {
            version: VERSION,
            protocol: self.protocol(),
            handlers: Some(handlers),
            is_durable: self.is_durable(),
            has_predecessor: self.earlier.is_some() && machine.is_none(),
            nodes: self.applied.core.nodes.values().map(|node| node.name.to_string()).collect(),
            extern_module: self.extern_kinds.as_ref().map(|kinds| kinds.module.clone()),
            extern_kinds: BTreeSet::from_iter(self.source.extern_kinds).into_iter().cloned().collect(),
            outline: Some(outline),
            functions: self.sent_functions.clone(),
            machine,
        }
    }

    pub(super) fn layers(&self) -> Vec<Layer> {
        let mut layers = Vec::new();
        for layer in Replicated::all(self.program, self.applied.system) {
            let system = &self.program.systems[layer.machine];
            let fields = system.members.kinds.values().flat_map(|kind| kind.fields.values());
            let ghosts = fields.filter(|it| it.durability == Durability::Ghost);
            layers.push(Layer {
                state: self.data_name_of(layer.state),
                system: system.name.to_string(),
                ghost_fields: ghosts.map(|field| field.name.to_string()).collect(),
            });
        }
        layers
    }

    fn machine_code(&self, machine: &Replicated) -> Option<MachineCode> {
        if let Some(succession) = self.succession() {
            return Some(succession.code());
        }

        let signatures = &self.functions.signatures;
        let named = |name: &str| signatures.values().find(|signature| signature.name == name).cloned();
        let emitted = |id: Option<FnId>| signatures.get(&id?).cloned();
        Some(MachineCode {
            module: self.names.functions.clone(),
            state: self.data_name_of(machine.state),
            init: named(INIT),
            apply: named(APPLY)?,
            advance: emitted(machine.advance),
            due: emitted(machine.due),
            defers: machine.defers,
        })
    }
}
