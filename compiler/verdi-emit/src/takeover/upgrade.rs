//! Programs that take over from an earlier one with the same types, and the same handlers around the machine.
//!
//! Replicas agree only if all of them apply an input in the same way. So a new program also contains the functions of the earlier one. It
//! applies each input as the program did that took it, which the caller of the input says. When all nodes run the new program, they
//! begin to take inputs as new ones.

use super::manifest::{Machine, MachineCode};
use super::{Earlier, NO_MACHINE, Refusal};
use crate::Emitter;
use crate::fingerprint::{code_of_items, fingerprint, items};
use crate::handlers::Handlers;
use crate::names::{APPLY, INIT, Names};
use crate::package::{ALLOWED_IN_CODE, format};
use crate::signature::Signature;
use std::fmt::Write;
use verdi_hir::hir::{FnDef, MachineOp};

/// The module with the functions of an earlier program.
const LOGIC_BEFORE: &str = "logic_before";

/// What a new crate needs to know of an earlier one.
pub(crate) struct Upgrade {
    /// How to call its [`APPLY`].
    signature: Signature,
    /// How to call its [`INIT`].
    init: Option<Signature>,
    /// The number of logics that it has.
    generations: usize,
    /// The text of `logic_before.rs`.
    module: String,
}

impl Upgrade {
    pub(super) fn new(earlier: &Earlier, machine: &Machine) -> Result<Self, Refusal> {
        let MachineCode { module, init, apply, .. } = machine.code.clone().ok_or(NO_MACHINE)?;
        let functions = earlier.module(&module).ok_or(NO_MACHINE)?;
        let constants: String = code_of_items(earlier.system()).into_values().collect();
        let mut module = format!(
            "{ALLOWED_IN_CODE}\npub use super::types;\n\npub mod system {{\n#![allow(unused_imports, reason = \"the constants may need only some of these\")]\npub use super::super::system::Node;\nuse super::types::*;\nuse verdi_runtime::{{List, Map, Set, Text}};\n{constants}\n}}\n\npub mod functions {{\n{functions}\n}}\n"
        );
        if let Some(before) = earlier.module(LOGIC_BEFORE) {
            let _ = writeln!(module, "\npub mod logic_before {{\n{before}\n}}");
        }
        Ok(Self { signature: apply, init, generations: machine.logic.len(), module })
    }
}

impl Emitter<'_> {
    /// Whether nodes handle events as those of an earlier crate do, apart from the machine. If that has no fingerprint of its handlers, the
    /// parameters that both have decide.
    pub(super) fn has_handlers_of(&self, earlier: &Earlier) -> bool {
        if earlier.manifest.handlers.is_some() {
            return self.handlers() == earlier.manifest.handlers;
        }
        // Emitting a value names its types, and the order of that must not depend on the earlier crate.
        let mut other = Emitter::new(
            self.program,
            self.applied,
            self.source,
            Names::new(self.program, self.system),
            None,
        );
        let (now, before) = (items(&format(&other.parameters())), items(earlier.system()));
        Handlers::of(self.program, self.system).params.iter().all(|at| {
            let name = &other.names.params[*at as usize];
            before.get(name).is_none_or(|before| now.get(name) == Some(before))
        })
    }

    /// Whether a function is the one that applies inputs as the program that took them.
    pub(crate) fn is_upgraded(&self, def: &FnDef, name: &str) -> bool {
        self.upgrade().is_some() && name == APPLY && matches!(def.machine_op, Some((MachineOp::Apply, _)))
    }

    /// The function that applies inputs, which leaves those of the earlier program to its function. `text` is the function for new ones.
    pub(crate) fn upgraded(&mut self, def: &FnDef, signature: &Signature, text: &str) -> String {
        let Some(upgrade) = self.upgrade() else { return text.to_owned() };
        let (earlier, generation) = (upgrade.signature.clone(), upgrade.generations);
        let names = ["state", "input", "caller"];
        let mut params = Vec::new();
        for (at, (param, name)) in def.code.params.iter().zip(names).enumerate() {
            let borrowed = if signature.borrows.get(at) == Some(&true) { "&" } else { "" };
            params.push(format!("{name}: {borrowed}{}", self.ty(&def.code.locals[*param].ty)));
        }
        let is_borrowed = |at: usize| signature.borrows.get(at) == Some(&true);
        let args = [(names[0], is_borrowed(0)), (names[1], is_borrowed(1)), (names[2], is_borrowed(2))];
        let call = earlier.call(&format!("super::{LOGIC_BEFORE}::functions::{APPLY}"), args);
        let call = if earlier.faults { call } else { format!("Ok({call})") };
        let result = self.ty(&def.result);
        let now = text.replacen(&format!("pub fn {APPLY}("), &format!("fn {APPLY}_now("), 1);
        format!(
            "/// Applies an input as the program did that took it.\npub fn {APPLY}({}) -> Result<{}, Fault> {{ if caller.generation() < {} {{ return {call}; }} {APPLY}_now({}) }}\n\n{now}",
            params.join(", "),
            result,
            generation,
            names.join(", ")
        )
    }

    /// If a function makes the first state of the machine: the earlier program's function, which replaces it.
    pub(crate) fn init_before(&self, def: &FnDef, name: &str) -> Option<Signature> {
        let is_init = name == INIT && matches!(def.machine_op, Some((MachineOp::Init, _)));
        self.upgrade().filter(|_| is_init)?.init.clone()
    }

    /// If a function makes the first state of the machine: a text for it that keeps the earlier first state.
    pub(crate) fn kept_init(&mut self, def: &FnDef, signature: &Signature) -> Option<String> {
        let earlier = self.init_before(def, &signature.name)?;
        let call = format!("super::{LOGIC_BEFORE}::functions::{INIT}()");
        let call = if signature.faults && !earlier.faults { format!("Ok({call})") } else { call };
        let result = self.ty(&def.result);
        let result = if signature.faults { format!("Result<{result}, Fault>") } else { result };
        Some(format!(
            "/// The state that the cluster began with.\npub fn {INIT}() -> {result} {{ {call} }}\n\n"
        ))
    }

    /// The name and the text of the module with the earlier functions.
    pub(super) fn before_module(&self, upgrade: &Upgrade) -> (String, String) {
        let doc = "//! How the program that this one takes over from applied inputs.";
        // The earlier functions call the code of an `extern` machine, too.
        let machine = self.machine_place().map(|(path, _)| format!("pub use {path};")).unwrap_or_default();
        (LOGIC_BEFORE.to_owned(), format(&format!("{doc}\n{}\n{machine}", upgrade.module)))
    }

    /// The fingerprints of the logics of the programs before this one, and of its own.
    pub(crate) fn logic(&self, parameters: &str) -> Vec<u64> {
        let mut all =
            self.earlier.map(|earlier| earlier.manifest.generations().0.to_vec()).unwrap_or_default();

        // Inputs need not reach the code of timers, which is part of the handlers.
        let timers = self.succession().filter(|it| it.is_timed()).and_then(|_| self.handlers());
        all.extend(fingerprint(&self.functions_text(), parameters).map(|own| own ^ timers.unwrap_or(0)));
        all
    }
}
