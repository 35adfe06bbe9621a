//! Programs that take over from an earlier one with the same types, and the same handlers around the machine.
//!
//! Replicas agree only if all of them apply an input in the same way. So a new program also contains the functions of the earlier one. It
//! applies each input as the program did that took it, which the caller of the input says. When all nodes run the new program, they
//! begin to take inputs as new ones.

use crate::Emitter;
use crate::functions::Signature;
use crate::handlers::Handlers;
use crate::names::Names;
use crate::package::{ALLOWED_IN_CODE, format, has_word, tokens};
use crate::succession::Succession;
use proc_macro2::{Delimiter, TokenTree};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write;
use verdi_hir::hir::{FnDef, MachineOp};

/// The name of the function that applies inputs, in every emitted crate.
pub(crate) const APPLY: &str = "s_apply";

/// The name of the function for the first state of a machine.
pub(crate) const INIT: &str = "s_init";

/// Why some systems cannot be replaced node by node.
pub(crate) const NO_MACHINE: &str = "it has no machine that several nodes apply inputs to";

/// The modules of an emitted crate that a new one takes over from.
#[derive(Clone, Debug, Default)]
pub struct Earlier {
    /// Names and texts.
    pub modules: Vec<(String, String)>,
}

impl Earlier {
    /// Names and texts.
    pub(crate) fn modules(&self) -> impl Iterator<Item = (&str, &str)> {
        self.modules.iter().map(|(name, text)| (name.as_str(), text.as_str()))
    }

    fn module(&self, name: &str) -> Option<&str> {
        self.modules().find_map(|(found, text)| (found == name).then_some(text))
    }

    fn system(&self) -> &str {
        self.module("system").unwrap_or_default()
    }

    /// The name and the text of the module with the function that applies inputs.
    pub(crate) fn functions(&self) -> Option<(&str, &str)> {
        let is_it = |name: &str, text: &str| {
            name.starts_with("functions") && text.contains(&format!("pub fn {APPLY}("))
        };
        self.modules().find(|(name, text)| is_it(name, text))
    }

    /// Whether its [`APPLY`] returns each output with the caller that it names.
    pub(crate) fn defers(&self) -> bool {
        let function = self.functions().and_then(|(_, text)| text.split_once(&format!("pub fn {APPLY}(")));
        let head = function.and_then(|(_, rest)| rest.split_once('{'));
        head.is_some_and(|(head, _)| head.contains("Option<Caller>"))
    }

    /// If its machine can go on from that of yet another program: the module and the name of the type for this.
    pub(crate) fn machine_on_nodes(&self) -> Option<(String, String)> {
        let mut modules = self.modules().filter(|(name, _)| name.starts_with("succession"));
        modules.find_map(|(name, text)| {
            let (before, _) = text.split_once(" = Versioned<")?;
            Some((name.to_owned(), before.rsplit_once("pub type ")?.1.to_owned()))
        })
    }

    /// Whether its types and nodes are those of a program with this protocol.
    pub(crate) fn has_protocol(&self, protocol: &str) -> bool {
        constant_in(self.system(), "PROTOCOL").as_deref() == Some(protocol)
    }

    /// The fingerprints of its logic and of those before it.
    ///
    /// # Errors
    /// If there is nothing that several nodes apply inputs to.
    pub(crate) fn logic(&self) -> Result<Vec<u64>, String> {
        let known: Vec<u64> = constant_in(self.system(), "LOGIC")
            .map(|list| {
                let numbers = list.trim_matches(['&', '[', ']', ' ']).split(',').map(str::trim);
                numbers
                    .filter_map(|number| u64::from_str_radix(number.trim_start_matches("0x"), 16).ok())
                    .collect()
            })
            .unwrap_or_default();
        if !known.is_empty() {
            return Ok(known);
        }
        let (_, functions) = self.functions().ok_or(NO_MACHINE)?;
        Ok(fingerprint(functions, self.system()).into_iter().collect())
    }
}

/// The module with the functions of an earlier program.
pub(crate) const LOGIC_BEFORE: &str = "logic_before";

/// What a new crate needs to know of an earlier one.
pub(crate) struct Upgrade {
    /// How to call its [`APPLY`].
    signature: Signature,
    /// The fingerprints of its logic and of those before it.
    logic: Vec<u64>,
    /// The text of `logic_before.rs`.
    module: String,
}

impl Upgrade {
    /// Reads the modules of an earlier crate.
    ///
    /// # Errors
    /// Why its data cannot be taken over.
    pub(crate) fn new(earlier: &Earlier) -> Result<Self, String> {
        let (_, functions) = earlier.functions().ok_or(NO_MACHINE)?;
        let (signature, _) = signature(functions, APPLY).ok_or(NO_MACHINE)?;
        let logic = earlier.logic()?;
        let items = items(earlier.system());
        let constants: String = items.into_values().collect();
        let mut module = format!(
            "{ALLOWED_IN_CODE}\npub use super::types;\n\npub mod system {{\n#![allow(unused_imports, reason = \"the constants may need only some of these\")]\npub use super::super::system::Node;\nuse super::types::*;\nuse verdi_runtime::{{List, Map, Set, Text}};\n{constants}\n}}\n\npub mod functions {{\n{functions}\n}}\n"
        );
        if let Some(before) = earlier.module(LOGIC_BEFORE) {
            let _ = writeln!(module, "\npub mod logic_before {{\n{before}\n}}");
        }
        Ok(Self { signature, logic, module })
    }
}

impl Emitter<'_> {
    /// Whether nodes handle events as those of an earlier crate do, apart from the machine. If that has no fingerprint of its handlers, the
    /// parameters that both have decide.
    pub(crate) fn has_handlers_of(&self, earlier: &Earlier) -> bool {
        if let Some(known) = constant_in(earlier.system(), "HANDLERS") {
            return self.handlers().is_some_and(|own| known == format!("{own:#x}"));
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
        self.upgrade.is_some() && name == APPLY && matches!(def.machine_op, Some((MachineOp::Apply, _)))
    }

    /// The function that applies inputs, which leaves those of the earlier program to its function. `text` is the function for new ones.
    pub(crate) fn upgraded(&mut self, def: &FnDef, signature: &Signature, text: &str) -> String {
        let Some(upgrade) = &self.upgrade else { return text.to_owned() };
        let (earlier, generation) = (upgrade.signature.clone(), upgrade.logic.len());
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

    /// `logic_before.rs`, if the program takes over from an earlier one.
    pub(crate) fn before_module(&self) -> Option<String> {
        let upgrade = self.upgrade.as_ref()?;
        let doc = "//! How the program that this one takes over from applied inputs.";
        // The earlier functions call the code of an `extern` machine, too.
        let machine = self.machine_place().map(|(path, _)| format!("pub use {path};")).unwrap_or_default();
        Some(format(&format!("{doc}\n{}\n{machine}", upgrade.module)))
    }

    /// The fingerprints of the logic of this program and of those before it, as a list.
    pub(crate) fn logic(&self, parameters: &str) -> String {
        let upgrade = self.upgrade.as_ref().map(|upgrade| upgrade.logic.as_slice());
        let earlier =
            upgrade.or(self.succession.as_ref().map(Succession::logic)).unwrap_or_default().iter().copied();
        let own = fingerprint(&self.functions_text(), parameters);
        let all: Vec<String> = earlier.chain(own).map(|number| format!("{number:#x}")).collect();
        format!("&[{}]", all.join(", "))
    }
}

/// The value of an associated constant in the text of a module.
fn constant_in(text: &str, name: &str) -> Option<String> {
    // A parameter may have the same name, but it is not indented.
    let (_, rest) = text.split_once(&format!("  const {name}: "))?;
    let (_, value) = rest.split_once('=')?;
    Some(value.split(';').next()?.split_whitespace().collect::<Vec<_>>().join(" "))
}

/// How to call a function in the text of a module, and the name of its first parameter's type.
pub(crate) fn signature(functions: &str, name: &str) -> Option<(Signature, Option<String>)> {
    let file = syn::parse_file(functions).ok()?;
    file.items.iter().find_map(|item| match item {
        syn::Item::Fn(function) if function.sig.ident == name => {
            let is_borrowed = |arg: &syn::FnArg| matches!(arg, syn::FnArg::Typed(arg) if matches!(*arg.ty, syn::Type::Reference(_)));
            let faults = match &function.sig.output {
                syn::ReturnType::Type(_, ty) => matches!(&**ty, syn::Type::Path(path)
                    if path.path.segments.last().is_some_and(|last| last.ident == "Result")),
                syn::ReturnType::Default => false,
            };
            let borrows = function.sig.inputs.iter().map(is_borrowed).collect();
            let first = function.sig.inputs.first().and_then(|arg| match arg {
                syn::FnArg::Typed(arg) => type_name(&arg.ty),
                syn::FnArg::Receiver(_) => None,
            });
            Some((Signature { name: name.to_owned(), borrows, faults }, first))
        }
        _ => None,
    })
}

/// The name of a type, or of the type that it refers to.
fn type_name(ty: &syn::Type) -> Option<String> {
    match ty {
        syn::Type::Reference(reference) => type_name(&reference.elem),
        syn::Type::Path(path) => path.path.segments.last().map(|last| last.ident.to_string()),
        _ => None,
    }
}

/// A number for the functions that apply inputs, with the constants that they use. `None` if there are none.
fn fingerprint(functions: &str, system: &str) -> Option<u64> {
    let mut all = items(functions);
    all.extend(items(system));
    let (mut used, mut next) = (BTreeSet::new(), vec![APPLY.to_owned()]);
    while let Some(name) = next.pop() {
        let text = all.get(&name)?;
        if used.insert(name) {
            next.extend(all.keys().filter(|other| !used.contains(*other) && has_word(text, other)).cloned());
        }
    }
    let text: String = used.iter().map(|name| all[name].as_str()).collect();
    Some(hash(&text))
}

/// The FNV-1a hash of a text.
pub(crate) fn hash(text: &str) -> u64 {
    text.bytes()
        .fold(0xcbf2_9ce4_8422_2325, |hash, byte| (hash ^ u64::from(byte)).wrapping_mul(0x0100_0000_01b3))
}

/// The functions and constants of a module by name, without comments and attributes.
fn items(text: &str) -> BTreeMap<String, String> {
    let mut found = BTreeMap::new();
    let (mut item, mut name) = (String::new(), None);
    let mut all = tokens(text).into_iter().peekable();
    while let Some(token) = all.next() {
        match &token {
            TokenTree::Punct(mark) if mark.as_char() == '#' => {
                all.next_if(|next| matches!(next, TokenTree::Punct(mark) if mark.as_char() == '!'));
                all.next();
                continue;
            }
            TokenTree::Ident(word) if name.is_none() && (word == "fn" || word == "const") => {
                name = all.peek().map(ToString::to_string);
            }
            _ => {}
        }
        let is_end = match &token {
            TokenTree::Punct(mark) => mark.as_char() == ';',
            TokenTree::Group(group) => group.delimiter() == Delimiter::Brace,
            _ => false,
        };
        let _ = write!(item, "{token} ");
        if is_end {
            let item = std::mem::take(&mut item);
            if let Some(name) = name.take() {
                found.insert(name, item);
            }
        }
    }
    found
}

#[cfg(test)]
mod tests {
    use super::*;

    const SYSTEM: &str = "/// A limit.\npub const MAX: i64 = 3;\npub const OTHER: i64 = 4;\nimpl P for M {\n  const PROTOCOL: u64 = 0x1f;\n  const LOGIC: &'static [u64] = &[0xa, 0xb]; }";

    #[test]
    fn a_fingerprint_is_that_of_the_functions_that_apply_inputs() {
        let with = |max: &str, helper: &str, other: &str| {
            let functions = format!(
                "use x::Y;\npub fn s_apply(state: S) -> S {{ help(state) }}\nfn help(s: S) -> S {{ {helper} }}\nfn other() {{ {other} }}"
            );
            fingerprint(&functions, &SYSTEM.replace("= 3", max)).unwrap()
        };
        let first = with("= 3", "s + MAX", "1");
        assert_eq!(first, with("= 3", "s + /* a comment */ MAX", "2"));
        assert_ne!(first, with("= 3", "s - MAX", "1"));
        assert_ne!(first, with("= 5", "s + MAX", "1"));
        assert_eq!(fingerprint("pub fn other() {}", SYSTEM), None);
    }

    #[test]
    fn an_earlier_crate_is_read() {
        let functions =
            "pub fn s_apply(state: S, input: &I, _caller: Caller) -> Result<S, Fault> { Ok(state) }";
        let modules = [("system", SYSTEM), ("functions", functions)];
        let earlier = Earlier { modules: modules.map(|(name, text)| (name.into(), text.into())).into() };
        let upgrade = Upgrade::new(&earlier).unwrap();
        assert_eq!(upgrade.logic, [10, 11]);
        assert_eq!((upgrade.signature.borrows, upgrade.signature.faults), (vec![false, true, false], true));
        assert!(upgrade.module.contains("pub const MAX : i64 = 3 ;"), "{}", upgrade.module);
        assert!(earlier.has_protocol("0x1f") && !earlier.has_protocol("0x20"));
    }
}
