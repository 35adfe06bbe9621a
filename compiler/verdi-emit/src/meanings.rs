//! The identities of the functions that requests carry.
//!
//! Such a function is a variant of an enum, and its name and position depend on the functions around it. Its
//! *meaning* is a fingerprint of its code. Variants are declared in the order of their meanings, so programs
//! that only arrange their functions differently encode them alike. The meanings are found in the emitted
//! code, so that this also works for a crate that has not recorded them.

use crate::Emitter;
use crate::canonical::{canonical, file_of, reachable_types};
use crate::fingerprint::{code_of_items, hash, reachable};
use crate::package::format;
use proc_macro2::Ident;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::fmt::Write;
use syn::visit_mut::{self, VisitMut};
use syn::{Expr, Item, ItemEnum, ItemFn, Pat, Stmt};
use verdi_core::CtorRole;

/// The variants of each enum of functions, in the order of their declaration.
pub(crate) type FunctionTypes = BTreeMap<String, Vec<Function>>;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct Function {
    /// The name of its variant in Rust, and in stored data.
    pub(crate) variant: String,
    pub(crate) label: String,
    /// Its name in snapshots, in a crate of version 0.3.0 and in those that have taken over from one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) stored_name: Option<String>,
    /// 0 for the first variant, which no value has.
    pub(crate) meaning: u64,
}

/// The functions that the messages of a program can carry, and the fingerprints that depend on them.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct SentFunctions {
    pub(crate) types: FunctionTypes,
    /// See [`wire_shape`]. This and the next field are `None` in a system with a machine.
    pub(crate) shape: Option<u64>,
    /// The value of `WIRE`.
    pub(crate) wire: Option<u64>,
    /// What the functions add to `PROTOCOL`.
    pub(crate) salt: u64,
}

impl SentFunctions {
    /// The constant `FUNCTIONS`, if there are any.
    pub(crate) fn constant(&self) -> String {
        let ty = "verdi_runtime::stored::Function";
        let mut entries = String::new();
        for (name, functions) in &self.types {
            for Function { label, meaning, stored_name, .. } in functions {
                let stored_name = stored_name.as_ref().filter(|stored| *stored != label);
                let stored_as =
                    stored_name.map(|stored| format!(".stored_as({stored:?})")).unwrap_or_default();
                let _ = write!(entries, "{ty}::new({name:?}, {label:?}, {meaning:#x}){stored_as},");
            }
        }
        if entries.is_empty() {
            entries
        } else {
            format!("const FUNCTIONS: &'static [{ty}] = &[{entries}];\n")
        }
    }

    /// A program of version 0.3.0 knows functions only by their names. So that it can take its data back,
    /// each function is stored under the name that it had there, or under one that no such program has.
    fn keep_stored_names(&mut self, earlier: &Self) {
        if earlier.types.values().flatten().all(|function| function.stored_name.is_none()) {
            return;
        }

        for (name, functions) in &mut self.types {
            let mut rest = Vec::from_iter(earlier.types.get(name).into_iter().flatten());
            for function in functions {
                let same = rest.iter().position(|it| it.meaning == function.meaning);
                let kept = same.and_then(|at| rest.remove(at).stored_name.clone());
                function.stored_name =
                    kept.or_else(|| Some(format!("{}#{:x}", function.label, function.meaning >> 32)));
            }
        }
    }

    /// Encodes the functions as an earlier program does, which has the same shape. Then the two can talk.
    fn adopt(&mut self, earlier: &Self) {
        for (name, functions) in &mut self.types {
            let mut rest = std::mem::take(functions);
            for Function { meaning, .. } in earlier.types.get(name).into_iter().flatten() {
                functions.extend(rest.iter().position(|it| it.meaning == *meaning).map(|at| rest.remove(at)));
            }
            functions.append(&mut rest);
        }
        self.wire = earlier.wire;
        self.salt = earlier.salt;
    }
}

impl Emitter<'_> {
    /// Decides how functions are encoded. All handlers have been emitted. `declarations` is the code for
    /// nodes and timers.
    pub(crate) fn identify_functions(&mut self, parameters: &str, declarations: &str) {
        let types_text = self.types_module();
        let is_function = |role: &CtorRole| matches!(role, CtorRole::Function(_));
        let of_functions =
            self.program.types.iter().filter(|(_, def)| def.ctors.iter().any(|it| is_function(&it.role)));
        let names: Vec<String> = of_functions.map(|(id, _)| self.data_name_of(id)).collect();

        let mut sent = SentFunctions::default();
        if !names.is_empty() {
            sent.types = find(&types_text, &format(&self.functions_text()), parameters);
            sent.types.retain(|name, _| names.contains(name));
        }
        for functions in sent.types.values_mut() {
            functions.sort_by_key(|function| function.meaning);
            let meanings = Vec::from_iter(functions.iter().map(|function| function.meaning));
            sent.salt = hash(&format!("{} {meanings:?}", sent.salt));
        }

        // The replicas of a machine must agree on all types, so its protocol decides.
        if verdi_hir::Replicated::outermost(self.program, self.applied.system).is_none() {
            let nodes = Vec::from_iter(self.applied.core.nodes.values().map(|node| node.name.to_string()));
            sent.shape = wire_shape(&[&types_text, declarations], &nodes, &sent.types);
            sent.wire = sent.shape;
        }
        if let Some(earlier) = self.earlier.map(|earlier| &earlier.manifest.functions)
            && !sent.types.is_empty()
            && sent.shape.is_some()
        {
            sent.keep_stored_names(earlier);
            if sent.shape == earlier.shape {
                sent.adopt(earlier);
            }
        }
        self.sent_functions = sent;
    }
}

/// A fingerprint of the nodes, and of the types that travel, which `modules` declare. Functions count with
/// their meanings, and not with their names or positions.
pub(crate) fn wire_shape(modules: &[&str], nodes: &[String], functions: &FunctionTypes) -> Option<u64> {
    let mut items: Vec<Item> = modules.iter().flat_map(|module| parse(module)).collect();
    for item in &mut items {
        if let Item::Enum(declared) = item
            && let Some(functions) = functions.get(&declared.ident.to_string())
        {
            name_by_meanings(declared, functions);
        }
    }

    let mut text = reachable_types(items, &["Message", "Input", "Output"])?.text;
    for node in nodes {
        let _ = write!(text, "{node};");
    }
    Some(hash(&text))
}

fn name_by_meanings(declared: &mut ItemEnum, functions: &[Function]) {
    let mut variants: Vec<syn::Variant> = std::mem::take(&mut declared.variants).into_iter().collect();
    for variant in &mut variants {
        let function = functions.iter().find(|function| variant.ident == function.variant);
        variant.ident =
            Ident::new(&format!("F{:016x}", function.map_or(0, |it| it.meaning)), variant.ident.span());
        variant.attrs.clear();
        for (position, field) in variant.fields.iter_mut().enumerate() {
            field.attrs.clear();
            field.ident = Some(Ident::new(&format!("f{position}"), variant.ident.span()));
        }
    }
    variants.sort_by_key(|variant| variant.ident.to_string());
    declared.variants = variants.into_iter().collect();
}

/// The enums of functions that messages can carry. The arguments are the texts of modules.
pub(crate) fn find(types: &str, functions: &str, system: &str) -> FunctionTypes {
    let mut code = Code { functions: BTreeMap::new(), parameters: code_of_items(system) };
    for item in parse(functions) {
        if let Item::Fn(function) = item {
            code.functions.insert(function.sig.ident.to_string(), function);
        }
    }

    let mut found = FunctionTypes::new();
    let items = parse(types);
    let sent = reachable_types(items.clone(), &["Message"]).map(|it| it.names).unwrap_or_default();
    for item in &items {
        let Item::Enum(declared) = item else { continue };
        let name = declared.ident.to_string();
        if !sent.contains(&name) || code.dispatchers(&name).next().is_none() {
            continue;
        }

        let functions = declared.variants.iter().enumerate().map(|(position, variant)| {
            let variant_name = variant.ident.to_string();
            let meaning = if position == 0 { 0 } else { code.meaning(&name, &variant_name) };
            let label =
                crate::data::serde_value(&variant.attrs, "rename").unwrap_or_else(|| variant_name.clone());
            Function { variant: variant_name, label, stored_name: None, meaning }
        });
        found.insert(name.clone(), functions.collect());
    }
    found
}

pub(crate) fn parse(module: &str) -> Vec<Item> {
    syn::parse_file(module).map(|file| file.items).unwrap_or_default()
}

/// The name of a type, or of the type that it refers to.
pub(crate) fn type_name(ty: &syn::Type) -> String {
    match ty {
        syn::Type::Reference(reference) => type_name(&reference.elem),
        syn::Type::Path(path) => {
            path.path.segments.last().map(|last| last.ident.to_string()).unwrap_or_default()
        }
        _ => String::new(),
    }
}

/// The name of the type that a function returns, unless it faults.
fn result_name(signature: &syn::Signature) -> String {
    let syn::ReturnType::Type(_, ty) = &signature.output else { return String::new() };
    if let syn::Type::Path(syn::TypePath { path, .. }) = &**ty
        && let Some(last) = path.segments.last().filter(|last| last.ident == "Result")
        && let syn::PathArguments::AngleBracketed(arguments) = &last.arguments
        && let Some(syn::GenericArgument::Type(value)) = arguments.args.first()
    {
        return type_name(value);
    }
    type_name(ty)
}

/// The pure code of a crate.
struct Code {
    functions: BTreeMap<String, ItemFn>,
    parameters: BTreeMap<String, String>,
}

/// If a function applies the values of an enum of functions, or converts them to another such enum: the name
/// of the enum, and an arm for each variant.
fn dispatch(function: &ItemFn) -> Option<(String, &[syn::Arm])> {
    let name = function.sig.ident.to_string();
    let syn::FnArg::Typed(first) = function.sig.inputs.first()? else { return None };
    let [Stmt::Expr(Expr::Match(cases), None)] = &function.block.stmts[..] else { return None };
    let (_, unused) = constructor(&cases.arms.first()?.pat)?;

    // The compiler names such a function after a type, and its parameter `function`.
    let letters = |text: &str| text.replace(|c: char| !c.is_alphabetic(), "").to_lowercase();
    let ty = type_name(&first.ty);
    let names = [format!("apply{ty}"), format!("to{}", result_name(&function.sig))];
    let is_generated = names.iter().any(|generated| letters(generated) == letters(&name))
        && matches!(&*first.pat, Pat::Ident(param) if letters(&param.ident.to_string()) == "function")
        && unused.starts_with("Unused");
    is_generated.then_some((ty, &cases.arms[..]))
}

/// The enum and the variant of a pattern.
fn constructor(pattern: &Pat) -> Option<(String, String)> {
    match pattern {
        Pat::Struct(syn::PatStruct { path, .. }) | Pat::Path(syn::PatPath { path, .. }) => variant_of(path),
        _ => None,
    }
}

fn variant_of(path: &syn::Path) -> Option<(String, String)> {
    let [ty, variant] = Vec::from_iter(&path.segments)[..] else { return None };
    Some((ty.ident.to_string(), variant.ident.to_string()))
}

impl Code {
    /// The arms of each function that [dispatches](dispatch) on an enum.
    fn dispatchers<'c>(&'c self, ty: &'c str) -> impl Iterator<Item = &'c [syn::Arm]> {
        self.functions.values().filter_map(dispatch).filter(move |(name, _)| name == ty).map(|(_, arms)| arms)
    }

    /// The meaning of a variant, which may be converted to other enums before it is applied.
    fn meaning(&self, ty: &str, variant: &str) -> u64 {
        let mut variants = vec![(ty.to_owned(), variant.to_owned())];
        let mut next = 0;
        while let Some(wanted) = variants.get(next).cloned() {
            next += 1;
            for arm in self
                .dispatchers(&wanted.0)
                .flatten()
                .filter(|arm| constructor(&arm.pat).as_ref() == Some(&wanted))
            {
                let mut paths = Paths::default();
                paths.visit_expr_mut(&mut (*arm.body).clone());

                let is_own_code =
                    |name: &&String| self.functions.get(*name).is_some_and(|it| dispatch(it).is_none());
                if let Some(function) = paths.called.iter().find(is_own_code) {
                    return self.fingerprint(function);
                }
                variants
                    .extend(Vec::from_iter(paths.variants.into_iter().filter(|it| !variants.contains(it))));
            }
        }

        // Nothing applies the function, so it has only its name.
        hash(variant).max(1)
    }

    /// A fingerprint of a function and of all that it uses, in which the names of functions do not count.
    fn fingerprint(&self, root: &str) -> u64 {
        let mut normalizer = Normalizer { code: self, reached: vec![root.to_owned()] };
        let mut items = Vec::new();
        while let Some(name) = normalizer.reached.get(items.len()) {
            let mut function = self.functions[name].clone();
            function.sig.ident = numbered(items.len(), &function.sig.ident);
            normalizer.visit_item_fn_mut(&mut function);
            items.push(Item::Fn(function));
        }

        let text = canonical(&prettyplease::unparse(&file_of(items)), &[]);
        let used = self.parameters.keys().filter(|name| crate::tokens::has_word(&text, name));
        let parameters = reachable(&self.parameters, used.cloned().collect()).unwrap_or_default();
        hash(&(text + &canonical(&parameters, &[]))).max(1)
    }
}

fn numbered(position: usize, name: &Ident) -> Ident {
    Ident::new(&format!("__function_{position}"), name.span())
}

/// Collects the functions that code calls, and the variants that it makes.
#[derive(Default)]
struct Paths {
    called: Vec<String>,
    variants: Vec<(String, String)>,
}

impl VisitMut for Paths {
    fn visit_path_mut(&mut self, path: &mut syn::Path) {
        self.variants.extend(variant_of(path));
    }

    fn visit_expr_call_mut(&mut self, call: &mut syn::ExprCall) {
        self.called.extend(callee(call).map(|name| name.to_string()));
        visit_mut::visit_expr_call_mut(self, call);
    }
}

fn callee(call: &mut syn::ExprCall) -> Option<&mut Ident> {
    let Expr::Path(syn::ExprPath { path, .. }) = &mut *call.func else { return None };
    (path.segments.len() == 1).then(|| &mut path.segments[0].ident)
}

/// Numbers functions in the order of their first calls, hides the names of the enums of functions, and
/// undoes the braces of formatters.
struct Normalizer<'c> {
    code: &'c Code,
    reached: Vec<String>,
}

impl VisitMut for Normalizer<'_> {
    fn visit_expr_call_mut(&mut self, call: &mut syn::ExprCall) {
        if let Some(ident) = callee(call)
            && let Some((name, function)) = self.code.functions.get_key_value(&ident.to_string())
        {
            if dispatch(function).is_some() {
                // A captured function travels too, with a meaning of its own.
                *ident = Ident::new("__dispatcher", ident.span());
            } else {
                if !self.reached.contains(name) {
                    self.reached.push(name.clone());
                }
                *ident = numbered(self.reached.iter().position(|it| it == name).unwrap_or_default(), ident);
            }
        }
        visit_mut::visit_expr_call_mut(self, call);
    }

    fn visit_type_path_mut(&mut self, ty: &mut syn::TypePath) {
        if ty.path.get_ident().is_some_and(|name| self.code.dispatchers(&name.to_string()).next().is_some()) {
            *ty = syn::parse_quote!(__Function);
        }
        visit_mut::visit_type_path_mut(self, ty);
    }

    fn visit_expr_mut(&mut self, e: &mut Expr) {
        visit_mut::visit_expr_mut(self, e);
        if let Expr::Closure(closure) = e {
            remove_braces(&mut closure.body);
        }
    }

    fn visit_arm_mut(&mut self, arm: &mut syn::Arm) {
        visit_mut::visit_arm_mut(self, arm);
        remove_braces(&mut arm.body);
    }
}

fn remove_braces(body: &mut Expr) {
    while let Expr::Block(syn::ExprBlock { label: None, block, .. }) = body
        && let [Stmt::Expr(only, None)] = &block.stmts[..]
    {
        *body = only.clone();
    }
}
