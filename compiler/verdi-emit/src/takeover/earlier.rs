//! An emitted crate that a new one takes over from.

use super::manifest::{MANIFEST_FILE, Manifest, VERSION};
use super::{Changes, inference};
use crate::extern_kinds::WITHOUT_USERS_CODE;
use crate::names::file_name;
use crate::package::format;
use crate::recursion::limit_depths;
use std::fmt::Write;
use syn::visit_mut::VisitMut;

const LIBRARY_FILE: &str = "lib.rs";

/// An emitted crate that a new one takes over from.
#[derive(Clone, Debug, PartialEq)]
pub struct Earlier {
    /// Names and texts.
    modules: Vec<(String, String)>,
    pub(crate) manifest: Manifest,
    /// What the user has said about its stored names.
    pub(super) changes: Changes,
}

impl Earlier {
    /// Reads a crate. `read` returns the text of a file in its folder `src`.
    ///
    /// # Errors
    /// The error of `read`, or what is wrong with a file.
    pub fn read(read: impl Fn(&str) -> Result<String, String>) -> Result<Self, String> {
        let read =
            |name: &str| read(name).map(|text| text.trim_start_matches('\u{feff}').replace("\r\n", "\n"));
        let library = read(LIBRARY_FILE)?;

        let mut modules = Vec::new();
        let names = library.lines().filter_map(|line| line.strip_prefix("pub mod ")?.strip_suffix(';'));
        // The interface for clients is that of the new program.
        for name in names.filter(|name| *name != "service") {
            let file = file_name(name);
            let text = read(&file)?;
            syn::parse_file(&text).map_err(|error| format!("`{file}` is not valid Rust: {error}"))?;
            modules.push((name.to_owned(), text));
        }

        let mut manifest = match library.contains(MANIFEST_FILE) {
            true => parse_manifest(&read(MANIFEST_FILE)?)?,
            false => inference::manifest(&modules),
        };

        // Reading stored data never runs the user's code for extern nodes.
        if let Some((_, text)) =
            modules.iter_mut().find(|(name, _)| Some(name) == manifest.extern_module.as_ref())
        {
            if manifest.extern_kinds.is_empty() {
                manifest.extern_kinds = inference::extern_kinds(text);
            }
            WITHOUT_USERS_CODE.clone_into(text);
        }
        Ok(Self { modules, manifest, changes: Changes::default() })
    }

    /// Adds what the user has said about its stored names.
    #[must_use]
    pub fn with_changes(self, changes: Changes) -> Self {
        Self { changes, ..self }
    }

    /// The names of the kinds whose calls the user's code answers.
    pub fn extern_kinds(&self) -> &[String] {
        &self.manifest.extern_kinds
    }

    /// Whether its `torture` would run the user's code, as in the releases up to 0.4.0.
    pub fn tortures_extern_code(&self) -> bool {
        self.manifest.outline.is_none() && !self.manifest.extern_kinds.is_empty()
    }

    /// Whether two folders have the same crate.
    pub fn is_same_crate(&self, other: &Self) -> bool {
        self.modules == other.modules
    }

    /// The names and texts of the files that [`Self::read`] needs.
    pub fn files(&self) -> Vec<(String, String)> {
        let mut files = Vec::new();
        let mut library = String::new();
        if self.manifest.version != 0 {
            let _ = writeln!(library, "//! `{MANIFEST_FILE}` describes this crate.");
            files.push((MANIFEST_FILE.to_owned(), self.manifest.to_json()));
        }

        for (name, text) in &self.modules {
            let _ = writeln!(library, "pub mod {name};");
            files.push((file_name(name), text.clone()));
        }
        files.push((LIBRARY_FILE.to_owned(), library));
        files
    }

    /// Names and texts.
    pub(super) fn modules(&self) -> &[(String, String)] {
        &self.modules
    }

    pub(super) fn module(&self, name: &str) -> Option<&str> {
        self.modules.iter().find(|(found, _)| found == name).map(|(_, text)| text.as_str())
    }

    pub(super) fn system(&self) -> &str {
        self.module("system").unwrap_or_default()
    }

    /// The text of one module that contains all its modules.
    pub(super) fn as_module(&self) -> String {
        let mut all = String::new();
        for (name, text) in &self.modules {
            let _ = writeln!(all, "pub mod {name} {{\n{}\n}}\n", self.with_newer_items(name, text));
        }
        let text = format!("//! The program that this one takes over from.\n\n{all}");
        let Ok(mut file) = syn::parse_file(&text) else { return format(&text) };
        RetiredMethods.visit_file_mut(&mut file);
        format(&prettyplease::unparse(&file))
    }

    /// Adds to the module of a crate without a manifest what the runtime now expects of it.
    fn with_newer_items(&self, name: &str, text: &str) -> String {
        const PROCESS: &str = "impl verdi_runtime::Process for Member {";
        match name {
            _ if self.manifest.version != 0 => text.to_owned(),
            "system" => {
                text.replacen(PROCESS, &format!("{PROCESS}\n{}", self.manifest.functions.constant()), 1)
            }
            _ if name == "types" || name.starts_with("before") => limit_depths(text),
            _ => text.to_owned(),
        }
    }
}

/// Removes the methods of `Process` that the releases up to 0.4.0 have emitted, and that the runtime lacks.
struct RetiredMethods;

impl VisitMut for RetiredMethods {
    fn visit_item_impl_mut(&mut self, item: &mut syn::ItemImpl) {
        let is_retired = |name: &syn::Ident| name == "tickets" || name == "has_stored_waits";
        if item.trait_.is_some() {
            item.items.retain(|it| !matches!(it, syn::ImplItem::Fn(method) if is_retired(&method.sig.ident)));
        }
    }
}

fn parse_manifest(text: &str) -> Result<Manifest, String> {
    let damaged = |error: serde_json::Error| format!("`{MANIFEST_FILE}` is damaged: {error}");
    let json: serde_json::Value = serde_json::from_str(text).map_err(damaged)?;
    if json["version"].as_u64() > Some(VERSION.into()) {
        return Err("a later version of verdic wrote it: use that version".to_owned());
    }
    serde_json::from_value(json).map_err(damaged)
}
