//! Pure functions. Only functions that emitted code calls are emitted.

use crate::Emitter;
use crate::body::{Body, ReturnForm, Site, UNHANDLED};
use crate::names::{NameScope, snake};
use crate::package::imported;
use crate::signature::Signature;
use std::collections::BTreeMap;
use verdi_hir::hir::{FnId, Ty};

/// The functions that emitted code calls.
pub(crate) struct Functions {
    pub(crate) signatures: BTreeMap<FnId, Signature>,
    texts: BTreeMap<FnId, String>,
    /// What is emitted in place of some of these texts. It differs only at a fault, keeps an earlier first
    /// state, or has a shortcut, so it is not part of the fingerprint.
    guarded: BTreeMap<FnId, String>,
    /// The signatures and texts of the functions that nodes call in place of `S.apply`.
    pub(crate) on_nodes: BTreeMap<FnId, (Signature, String)>,
    /// The names of these functions, and of those that return parameters of the system.
    pub(crate) names: NameScope,
}

impl Default for Functions {
    fn default() -> Self {
        Self {
            signatures: BTreeMap::new(),
            texts: BTreeMap::new(),
            guarded: BTreeMap::new(),
            on_nodes: BTreeMap::new(),
            names: imported().collect(),
        }
    }
}

impl Emitter<'_> {
    /// The signature of a function, which is emitted at the first call.
    pub(crate) fn function(&mut self, id: FnId) -> Signature {
        if let Some(signature) = self.function_on_nodes(id) {
            return signature;
        }
        if let Some(signature) = self.functions.signatures.get(&id) {
            return signature.clone();
        }
        let def = &self.program.fns[id];
        let name = self.functions.names.unique(snake(&def.name));
        let borrows =
            def.code.params.iter().map(|param| !self.is_copy(&def.code.locals[*param].ty)).collect();
        // Only the emitted code shows whether the function can fault and which parameters it must own, and both change the code. This
        // repeats until the signature is stable, which it becomes because each of these properties can change only once.
        let is_upgraded = self.is_upgraded(def, &name);
        let faults = is_upgraded || self.init_before(def, &name).is_some_and(|earlier| earlier.faults);
        let mut signature = Signature { name, borrows, faults };
        loop {
            let (text, found) = self.attempt(id, &signature);
            if found == signature {
                let text = if is_upgraded { self.upgraded(def, &found, &text) } else { text };
                let (text, guarded) = match self.shortcuts.plain_copies.get(&id) {
                    Some(&plain) => (self.attempt(plain, &found).0, Some(text)),
                    None => {
                        let guarded = self.firing(def, &found, &text).or_else(|| self.kept_init(def, &found));
                        (text, guarded)
                    }
                };
                self.functions.guarded.extend(guarded.map(|text| (id, text)));
                self.functions.texts.insert(id, text);
                self.functions.signatures.insert(id, found.clone());
                return found;
            }
            signature = found;
        }
    }

    /// `::<T>` for the call of a literal or a specialized copy. These have all type parameters of their
    /// caller, and Rust cannot infer those that their signatures lack.
    pub(crate) fn explicit_type_args(&mut self, id: FnId, type_args: &[Ty]) -> String {
        if type_args.is_empty() || !self.program.fns[id].role.is_for_argument() {
            return String::new();
        }
        let type_args: Vec<String> = type_args.iter().map(|ty| self.ty(ty)).collect();
        format!("::<{}>", type_args.join(", "))
    }

    /// Emits a function with an assumed signature. Returns the code, and the signature that it requires.
    fn attempt(&mut self, id: FnId, signature: &Signature) -> (String, Signature) {
        let def = &self.program.fns[id];
        let reports_unhandled = self.reports_unhandled(def);
        let mut body = Body::new(self, &def.code, Site::Function);
        if reports_unhandled {
            body.report_unhandled();
        }
        body.returns = ReturnForm { has_value: true, in_result: signature.faults };
        let params: Vec<String> = def
            .code
            .params
            .iter()
            .zip(&signature.borrows)
            .map(|(param, borrowed)| body.param(*param, *borrowed))
            .collect();
        let code = body.function_body();
        let mut found = signature.clone();
        found.faults |= body.faults;
        for (param, borrowed) in def.code.params.iter().zip(&mut found.borrows) {
            *borrowed &= !body.cloned_params.contains(param);
        }
        let result = self.ty(&def.result);
        let result = if signature.faults { format!("Result<{result}, Fault>") } else { result };
        let generics: Vec<String> =
            def.type_params.iter().map(|param| format!("{}: Data", self.names.generics[param])).collect();
        let generics = if generics.is_empty() { String::new() } else { format!("<{}>", generics.join(", ")) };
        let doc = self.doc(def.span, "");
        let name = &signature.name;
        (format!("{doc}pub fn {name}{generics}({}) -> {result} {{ {code} }}\n\n", params.join(", ")), found)
    }

    /// `functions.rs`, if there are any.
    pub(crate) fn functions_module(&mut self) -> Option<String> {
        let Functions { texts, guarded, .. } = &self.functions;
        let mut text: String =
            texts.iter().map(|(id, text)| guarded.get(id).unwrap_or(text).as_str()).collect();
        text.extend(self.functions.on_nodes.values().map(|(_, text)| text.as_str()));
        if text.is_empty() {
            return None;
        }
        let doc = "The functions that the handlers use.";
        Some(self.code_module(&self.names.functions.clone(), doc, &text))
    }

    /// The text of all functions of the source, for fingerprints.
    pub(crate) fn functions_text(&self) -> String {
        self.functions.texts.values().map(|text| text.replace(UNHANDLED, "")).collect()
    }

    /// The names of the emitted functions.
    pub(crate) fn function_names(&self) -> Vec<String> {
        let on_nodes = self.functions.on_nodes.values().map(|(signature, _)| signature);
        self.functions.signatures.values().chain(on_nodes).map(|signature| signature.name.clone()).collect()
    }
}
