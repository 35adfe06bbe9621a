//! Emits whole crates, and formats their modules.

use crate::takeover::{MANIFEST_FILE, Manifest};
use crate::tokens::tokens;
use crate::{Earlier, Emitter, Layout, Source, modules};
use proc_macro2::{Delimiter, TokenStream, TokenTree};
use rustc_hash::FxHashSet;
use std::collections::BTreeMap;
use verdi_diagnostics::Diagnostic;
use verdi_diagnostics::render::printable;
use verdi_hir::hir;
use verdi_hir::lower::LoweredSystem;

/// The names and contents of the files of `verdi-runtime`.
const RUNTIME: &[(&str, &str)] = include!(concat!(env!("OUT_DIR"), "/runtime.rs"));

/// The file with the versions of the dependencies. Cargo changes it, so it is never replaced.
pub const LOCK: &str = "Cargo.lock";

const MANIFEST_PATH: &str = "Cargo.toml";
const RUNTIME_MANIFEST_PATH: &str = "runtime/Cargo.toml";

/// The Cargo workspace in the folders above a crate. No manifest suits all cases: Cargo refuses a member that
/// has a table `[workspace]`, and any other crate below a workspace that lacks the table.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Workspace {
    /// There is no workspace.
    Absent,
    /// The crate is not a member.
    Foreign,
    /// The crate is a member.
    Member {
        /// Whether the workspace has a `verdi-runtime` besides the crate's copy.
        has_runtime: bool,
    },
}

/// The location of `verdi-runtime` for an emitted crate.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Runtime {
    /// A copy in the crate.
    Vendored,
    /// This folder.
    Path(String),
}

/// An emitted crate.
#[derive(Clone, Debug)]
pub struct Package {
    /// The paths and contents of its files.
    pub files: Vec<(String, String)>,
    /// The paths of files that belong to the user. They must not be overwritten.
    pub own: Vec<String>,
    /// What changes for the data of the earlier crate, a line each.
    pub notes: Vec<String>,
    pub(crate) manifest: Manifest,
}

impl Package {
    /// Emits a crate for a system. It can take over from an earlier one.
    ///
    /// # Errors
    /// If the system uses something that cannot be emitted.
    pub fn new(
        program: &hir::Program,
        applied: &LoweredSystem,
        source: &Source<'_>,
        name: &str,
        runtime: &Runtime,
        earlier: Option<&Earlier>,
        layout: Layout,
    ) -> Result<Self, Vec<Diagnostic>> {
        let modules = modules(program, applied, source, earlier, layout)?;
        let system = &applied.core.name;
        let library = name.replace('-', "_");
        let path = if let Runtime::Path(path) = runtime { path } else { "runtime" };
        let manifest = MANIFEST.replace("{name}", name).replace("{runtime}", &toml_escaped(path));
        let manifest = manifest + PROFILE + OWN_WORKSPACE;
        let main = format!(
            "//! Runs nodes of the system `{system}`, and sends them commands. See `{name} --help`.\n\nfn main() -> std::process::ExitCode {{ verdi_runtime::main::<{library}::Member>() }}\n"
        );
        let mut readme = README.replace("{name}", name).replace("{system}", &printable(system));
        if let Some(own) = &modules.own {
            readme.push_str(&OWN.replace("{own}", own));
        }
        for (path, _) in &modules.stubs {
            readme.push_str(&STUB.replace("{path}", path));
        }

        let mut files = vec![
            (MANIFEST_PATH.to_owned(), manifest),
            (LOCK.to_owned(), lock(name)),
            ("README.md".to_owned(), readme),
            (".gitignore".to_owned(), "/target\n/data\n/secret\n/operator-secret\n".to_owned()),
            ("src/main.rs".to_owned(), layout(format(&main))),
        ];
        files.extend(modules.files.into_iter().map(|(name, text)| (format!("src/{name}"), text)));
        let mut own = vec![LOCK.to_owned()];
        if let (Some(name), Some(test)) = (modules.own, modules.test) {
            files.push((format!("tests/{name}"), layout(test.replace("{library}", &library))));
            // The user's code may need further dependencies, so the manifest belongs to the user as well.
            own.extend(["Cargo.toml".to_owned(), format!("src/{name}")]);
        }

        for (path, text) in modules.stubs {
            own.extend([MANIFEST_PATH.to_owned(), format!("src/{path}")]);
            files.push((format!("src/{path}"), text));
        }

        if *runtime == Runtime::Vendored {
            files
                .extend(RUNTIME.iter().map(|(name, text)| (format!("runtime/{name}"), vendored(name, text))));
        }
        let mut package = Self { files, own, notes: modules.notes, manifest: modules.manifest };
        package.identify_runtime(name);
        Ok(package)
    }

    /// Adapts the manifests to the workspace around the crate, whose name is `name`. `existing` is the text
    /// of the manifest that is in the crate's folder already.
    pub fn fit_into(&mut self, workspace: Workspace, name: &str, existing: Option<&str>) {
        if workspace != Workspace::Foreign {
            self.replace_in(&[MANIFEST_PATH], OWN_WORKSPACE, "");
        }
        if matches!(workspace, Workspace::Member { .. }) {
            self.replace_in(&[MANIFEST_PATH], PROFILE, "");
        }

        // Members need different names, but a manifest that is kept must find the name that it asks for.
        let renamed = format!("\"verdi-runtime-{name}\"");
        let is_users = self.own.iter().any(|path| path == MANIFEST_PATH);
        let is_renamed = match existing.filter(|_| is_users) {
            Some(kept) => kept.contains(&renamed),
            None => workspace == Workspace::Member { has_runtime: true },
        };
        if is_renamed && self.runtime_manifest().is_some() {
            self.replace_in(&[RUNTIME_MANIFEST_PATH, LOCK], "\"verdi-runtime\"", &renamed);
            let dependency = "verdi-runtime = {";
            self.replace_in(&[MANIFEST_PATH], dependency, &format!("{dependency} package = {renamed},"));
        }
    }

    /// Adds the crate's name to the version of its copy of the runtime, as build metadata. A lock file cannot
    /// hold two packages with one name and version.
    fn identify_runtime(&mut self, name: &str) {
        let mut lines = self.runtime_manifest().unwrap_or_default().lines();
        let Some(line) = lines.find(|line| line.starts_with("version = ")).map(str::to_owned) else { return };
        let tagged = format!("{}+{}\"", line.trim_end_matches('"'), name.replace('_', "-"));

        self.replace_in(&[RUNTIME_MANIFEST_PATH], &format!("\n{line}"), &format!("\n{tagged}"));
        let entry = "name = \"verdi-runtime\"\n";
        self.replace_in(&[LOCK], &format!("{entry}{line}"), &format!("{entry}{tagged}"));
    }

    /// The manifest of the copy of the runtime, if the crate has one.
    fn runtime_manifest(&self) -> Option<&str> {
        self.files.iter().find(|(path, _)| path == RUNTIME_MANIFEST_PATH).map(|(_, text)| text.as_str())
    }

    fn replace_in(&mut self, paths: &[&str], from: &str, to: &str) {
        for (_, text) in self.files.iter_mut().filter(|(path, _)| paths.contains(&path.as_str())) {
            *text = text.replace(from, to);
        }
    }
}

/// The contents of [`LOCK`]: the versions that `verdi-runtime` is tested with, and the crate itself at its place in the alphabet.
fn lock(name: &str) -> String {
    let mut entries: Vec<&str> = include_str!("dependencies.lock").split_inclusive("\n\n").collect();
    let own = format!(
        "[[package]]\nname = \"{name}\"\nversion = \"0.1.0\"\ndependencies = [\n \"serde\",\n \"verdi-runtime\",\n]\n\n"
    );
    entries.insert(entries.partition_point(|entry| *entry < own.as_str()), &own);
    entries.concat().trim_end().to_owned() + "\n"
}

/// Text for the inside of a string of TOML.
fn toml_escaped(text: &str) -> String {
    let escaped = |c: char| match c {
        '"' | '\\' => format!("\\{c}"),
        c if c.is_control() => format!("\\u{:04x}", u32::from(c)),
        c => c.to_string(),
    };
    text.chars().map(escaped).collect()
}

/// The content of a file of `verdi-runtime` for a copy, which needs no dependencies for tests.
fn vendored(name: &str, text: &str) -> String {
    let end = if name == "Cargo.toml" { text.find("[dev-dependencies]") } else { None };
    end.map_or_else(|| text.to_owned(), |end| text[..end].to_owned() + WITHOUT_TESTS)
}

/// Keeps `cargo test --workspace` from building the tests of a copy of the runtime.
const WITHOUT_TESTS: &str = "[lib]\ntest = false\ndoctest = false\nbench = false\n";

const MANIFEST: &str = r#"[package]
name = "{name}"
version = "0.1.0"
edition = "2024"
rust-version = "1.100"

[dependencies]
serde = { version = "1", features = ["derive"] }
verdi-runtime = { path = "{runtime}" }
"#;

const PROFILE: &str = r#"
[profile.release]
lto = "thin"
"#;

const OWN_WORKSPACE: &str = "
# Keeps the crate out of the workspace in a folder above. If you add it to that workspace, emit it again or
# remove this table.
[workspace]
";

const README: &str = r#"# {name}

The system `{system}`, emitted by `verdic emit`. `src/` contains the handlers that were checked, which only compute. `verdi-runtime`
provides the rest: the network, the disk, timers and clients.

```sh
cargo build --release
target/release/{name} init        # writes cluster.toml, with all nodes on this host, and two secrets
target/release/{name} up          # starts all nodes, and shows their logs
target/release/{name} --help      # lists all commands, also for clients and single nodes
```

Clients need the file `secret`, and HTTP clients send it as `Authorization: Bearer SECRET`. Give `operator-secret` only to nodes and
operators.
"#;

const OWN: &str = r#"
`src/{own}` is for your own code. `verdic emit` never overwrites it, nor `Cargo.toml`. `cargo test` compares it with its model.
"#;

const STUB: &str = "
`src/{path}` answers the calls of an extern node. `verdic emit` never overwrites it, nor `Cargo.toml`.
";

/// The lints that emitted functions can trigger. They concern the user's code, and not how it was emitted.
pub(crate) const ALLOWED_IN_CODE: &str = r#"
#![allow(clippy::all, reason = "the logic is that of the source, with its structure")]
#![allow(dead_code, unused_assignments, unused_mut, unused_variables, reason = "the source may compute values that it does not use")]
#![allow(irrefutable_let_patterns, unreachable_code, unreachable_patterns, reason = "the source may test conditions that always hold")]
#![allow(unused_braces, reason = "blocks of the source remain blocks")]
"#;

/// The lints that emitted types can trigger.
pub(crate) const ALLOWED_IN_TYPES: &str = r#"
#![allow(clippy::enum_variant_names, clippy::large_enum_variant, clippy::type_complexity, reason = "the types are those of the source")]
"#;

impl Emitter<'_> {
    /// The root module, which declares the others.
    pub(crate) fn lib_module(&self, modules: &[(String, String)]) -> String {
        let mut text = format!(
            "//! The system `{}`, emitted by `verdic emit`.\n//!\n//! `{MANIFEST_FILE}` describes this crate to `--upgrade-from`.\n\n",
            self.applied.core.name
        );
        // Inputs and outputs may then contain those of all earlier programs.
        if self.has_carriers {
            text.push_str("#![recursion_limit = \"2048\"]\n\n");
        }
        for (name, _) in modules {
            text.push_str(&format!("pub mod {name};\n"));
        }
        text.push_str("\npub use system::{Member, Node};\npub use types::{Input, Message, Output};\n");
        // A program that uses several emitted crates needs a path to the runtime of each.
        if modules.iter().all(|(name, _)| name != "verdi_runtime") {
            text.push_str("pub use verdi_runtime;\n");
        }
        format(&text)
    }

    /// A module with code from the source.
    pub(crate) fn code_module(&mut self, own: &str, doc: &str, text: &str) -> String {
        self.marked.insert(own.to_owned(), text.to_owned());
        self.module(own, doc, ALLOWED_IN_CODE, text)
    }

    /// A module with its documentation, allowed lints and imports.
    pub(crate) fn module(&self, own: &str, doc: &str, allowed: &str, text: &str) -> String {
        let mut places: BTreeMap<String, Vec<String>> = BTreeMap::new();
        let mut add = |path: &str, names: Vec<String>| {
            if path.strip_prefix("super::") != Some(own) {
                places.entry(path.to_owned()).or_default().extend(names);
            }
        };
        for (path, names) in LIBRARY.iter().chain(SYSTEM) {
            add(path, names.iter().map(|name| (*name).to_owned()).collect());
        }
        add("verdi_runtime", vec![self.names.time.to_owned()]);
        add(&format!("super::{}", self.names.functions), self.function_names());
        add("super::system", self.names.params.clone());
        add("super::types", self.data_names().map(str::to_owned).collect());
        self.machine_place().into_iter().for_each(|(path, names)| add(&path, names));
        if own == "system" {
            self.names
                .kinds
                .values()
                .for_each(|kind| add(&format!("super::{}", kind.module), vec![kind.ty.clone()]));
        }
        let mut mentioned = FxHashSet::default();
        mentions(tokens(text), false, &mut mentioned);
        let uses: String = places
            .into_iter()
            .map(|(path, names)| {
                let used: Vec<String> = names.into_iter().filter(|name| mentioned.contains(name)).collect();
                if used.is_empty() {
                    String::new()
                } else {
                    format!("use {path}::{{{}}};\n", used.join(", "))
                }
            })
            .collect();
        format(&format!("//! {doc}\n{allowed}\n{uses}\n{text}"))
    }
}

/// The paths and names that modules import from other crates if they use them.
const LIBRARY: &[(&str, &[&str])] = &[
    ("serde", &["Deserialize", "Serialize"]),
    ("std::cmp", &["max", "min"]),
    ("std::mem", &["take"]),
    (
        "verdi_runtime::data",
        &[
            "Data",
            "add",
            "check",
            "concat",
            "div",
            "int_range",
            "int_range_inclusive",
            "mul",
            "neg",
            "rem",
            "sub",
            "text_len",
        ],
    ),
    ("verdi_runtime::machine", &["Shared"]),
    ("verdi_runtime::process", &["Handled", "Schedule", "Wire"]),
    ("verdi_runtime::service", &["Constructor", "Kind", "Number", "Told"]),
    ("verdi_runtime", &["Caller", "Durable", "Duration", "Fault", "List", "Map", "Set", "Text"]),
];

/// The paths and names that modules import from each other if they use them, in every emitted crate.
const SYSTEM: &[(&str, &[&str])] = &[
    ("super::system", &["Node", "Timer", "Effects", "Member"]),
    ("super::types", &["Message", "Input", "Output"]),
];

/// All names that modules may import. No declaration of a system can have them.
pub(crate) fn imported() -> impl Iterator<Item = &'static str> {
    LIBRARY.iter().chain(SYSTEM).flat_map(|(_, names)| names.iter().copied())
}

/// Collects the types and functions that code refers to. `variants` is whether the code is the body of an `enum`, whose own names do not
/// count.
fn mentions(code: TokenStream, variants: bool, into: &mut FxHashSet<String>) {
    let (mut before, mut in_enum) = (String::new(), false);
    let mut code = code.into_iter().peekable();
    while let Some(token) = code.next() {
        match token {
            TokenTree::Group(group) => {
                let braces = group.delimiter() == Delimiter::Brace;
                let mut inside = FxHashSet::default();
                mentions(group.stream(), in_enum && braces, &mut inside);
                // An attribute names nothing that the system declares.
                let is_attribute = before.ends_with('#') || before.ends_with("#!");
                inside.retain(|name| !is_attribute || imported().any(|known| known == name));
                into.extend(inside);
                in_enum &= !braces;
                before.clear();
            }
            TokenTree::Ident(name) => {
                let name = name.to_string();
                let called = matches!(code.peek(), Some(TokenTree::Group(group)) if group.delimiter() == Delimiter::Parenthesis);
                let is_type = name.starts_with(|c: char| c.is_ascii_uppercase());
                let is_member_or_declared =
                    matches!(before.trim_start_matches('?'), "." | "::" | "fn" | "type" | "const");
                in_enum |= name == "enum";
                before.clone_from(&name);
                if !is_member_or_declared && !variants && (is_type || called) {
                    into.insert(name);
                }
            }
            TokenTree::Punct(sign) => {
                if !before.chars().all(|c| c.is_ascii_punctuation()) {
                    before.clear();
                }
                before.push(sign.as_char());
            }
            TokenTree::Literal(_) => before.clear(),
        }
    }
}

/// Formats Rust code, with empty lines between items.
pub(crate) fn format(text: &str) -> String {
    let text = match syn::parse_file(text) {
        Ok(file) => prettyplease::unparse(&file),
        Err(error) => panic!("the emitted code is not valid Rust: {error}\n{text}"),
    };
    let mut spaced = String::with_capacity(text.len());
    let mut before = "";
    for line in text.lines() {
        let (start, last) = (line.trim_start(), before.trim_start());
        let ends = last == "}" || last.ends_with(';') && !last.starts_with("let ");
        let begins = ["///", "pub ", "fn ", "impl", "#[", "const ", "verdi_runtime::identity!"]
            .iter()
            .any(|item| start.starts_with(item));
        let same = start.split(' ').take(2).eq(last.split(' ').take(2)) && !start.starts_with("///");
        let after_head = last.starts_with("//!") && !start.starts_with("//!");
        let after_uses = last.starts_with("use ") && last.ends_with(';') && !start.starts_with("use ");
        // Only attributes of the module are followed by these.
        let after_attributes =
            last.ends_with(")]") && (start.starts_with("use ") || start.starts_with("///"));
        let after_code = !last.starts_with("//") && (after_attributes || ends && begins && !same);
        if after_head || after_uses || after_code {
            spaced.push('\n');
        }
        // Literals are escaped already. This is for comments, in which rustc refuses a change of direction.
        spaced.push_str(&printable(line));
        spaced.push('\n');
        before = line;
    }
    spaced
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_comment_that_ends_like_code_stays_in_one_piece() {
        let text = "/// one;\n/// two (see [three(four)]\n/// five\npub struct A;\n";
        assert_eq!(format(text), text);
    }

    #[test]
    fn a_method_needs_no_import() {
        let mut names = FxHashSet::default();
        mentions("list()?.take(1).drop(2)".parse().expect("it is Rust"), false, &mut names);
        assert_eq!(Vec::from_iter(names), ["list"]);
    }
}
