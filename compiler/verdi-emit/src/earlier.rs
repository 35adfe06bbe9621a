//! What the text of an earlier crate tells a program that takes over from it.

use crate::fingerprint::fingerprint;
use crate::first_state::UNKNOWN;
use crate::names::APPLY;
use crate::package::format;
use crate::signature::Signature;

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

    pub(crate) fn module(&self, name: &str) -> Option<&str> {
        self.modules().find_map(|(found, text)| (found == name).then_some(text))
    }

    pub(crate) fn system(&self) -> &str {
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
        let known = numbers_in(self.system(), "LOGIC");
        if !known.is_empty() {
            return Ok(known);
        }
        let (_, functions) = self.functions().ok_or(NO_MACHINE)?;
        Ok(fingerprint(functions, self.system()).into_iter().collect())
    }

    /// The fingerprint of the first state for each entry of its [logic](Self::logic).
    pub(crate) fn first_states(&self) -> Vec<u64> {
        let mut known = numbers_in(self.system(), "FIRST_STATES");
        known.resize(self.logic().map_or(0, |logic| logic.len()), UNKNOWN);
        known
    }

    /// Whether a transformer runs a machine in it. An `extern` machine may have no logic.
    pub(crate) fn has_machine(&self) -> bool {
        let is_extern = constant_in(self.system(), "PROTOCOL").is_some_and(|it| it.ends_with("::VERSION"));
        is_extern || self.logic().is_ok()
    }

    /// The text of one module that contains all its modules.
    pub(crate) fn as_module(&self) -> String {
        let all: String =
            self.modules().map(|(name, text)| format!("pub mod {name} {{\n{text}\n}}\n\n")).collect();
        format(&format!("//! The program that this one takes over from.\n\n{all}"))
    }
}

/// The numbers in an associated constant that is a list. Empty if the module has no such constant.
fn numbers_in(text: &str, name: &str) -> Vec<u64> {
    let list = constant_in(text, name).unwrap_or_default();
    let numbers = list.trim_matches(['&', '[', ']', ' ']).split(',').map(str::trim);
    numbers.filter_map(|number| u64::from_str_radix(number.trim_start_matches("0x"), 16).ok()).collect()
}

/// The value of an associated constant in the text of a module.
pub(crate) fn constant_in(text: &str, name: &str) -> Option<String> {
    // A parameter may have the same name, but it is not indented.
    let (_, rest) = text.split_once(&format!("  const {name}: "))?;
    let (_, value) = rest.split_once('=')?;
    Some(value.split(';').next()?.split_whitespace().collect::<Vec<_>>().join(" "))
}

/// How to call the function with this name, or this name and a number, whose first parameter has a type.
pub(crate) fn function_of(functions: &str, name: &str, ty: &str) -> Option<Signature> {
    let numbered = std::iter::once(name.to_owned()).chain((2..).map(|number| format!("{name}_{number}")));
    let all = numbered.map_while(|name| signature(functions, &name));
    all.filter(|(_, first)| first.as_deref() == Some(ty)).map(|(signature, _)| signature).next()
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
