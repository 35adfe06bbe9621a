//! Checks programs together with the networks of the library.

use std::path::PathBuf;
use verdi_diagnostics::{Diagnostic, FileId, Files};
use verdi_hir::hir::Program;
use verdi_hir::{Role, Source};

/// The root of the repository.
pub(crate) fn root() -> PathBuf {
    verdi_tests::root().to_owned()
}

/// The `.verdi` files below these folders of the repository, sorted.
pub(crate) fn programs(folders: &[&str]) -> Vec<PathBuf> {
    let mut found = Vec::new();
    let mut folders: Vec<PathBuf> = folders.iter().map(|folder| root().join(folder)).collect();
    while let Some(folder) = folders.pop() {
        for entry in std::fs::read_dir(folder).into_iter().flatten().flatten() {
            let path = entry.path();
            if path.is_dir() {
                folders.push(path);
            } else if path.extension().is_some_and(|extension| extension == "verdi") {
                found.push(path);
            }
        }
    }
    found.sort();
    found
}

/// A checked program, its diagnostics, and the files to render them with.
pub(crate) struct Checked {
    pub(crate) files: Files,
    pub(crate) program: Program,
    pub(crate) diagnostics: Vec<Diagnostic>,
}

/// Checks a text.
pub(crate) fn check_text(text: &str) -> Checked {
    check_texts(&[("main.verdi", text)])
}

/// Checks the first of some texts. It can import the others by their names.
pub(crate) fn check_texts(texts: &[(&str, &str)]) -> Checked {
    let services = verdi_driver::stdlib::text_of("std.services");
    let is_used = texts.iter().any(|(_, text)| text.contains("std.services"));
    let texts = &[texts, &Vec::from_iter(is_used.then_some(("std.services", &*services)))].concat();
    let mut files = Files::new();
    let mut paths = programs(&["stdlib/transformers"]);
    paths.insert(0, root().join("stdlib/network.verdi"));
    let library: Vec<FileId> = paths
        .iter()
        .map(|path| {
            let text = std::fs::read_to_string(path).expect("the library is there");
            let name = path.strip_prefix(root()).expect("the library is below the root");
            files.add(name.display().to_string(), text)
        })
        .collect();
    let ids: Vec<FileId> = texts.iter().map(|(name, text)| files.add(*name, *text)).collect();
    let all: Vec<FileId> = library.iter().chain(&ids).copied().collect();
    let mut diagnostics = Vec::new();
    let mut modules = Vec::new();
    for &file in &all {
        let parsed = verdi_syntax::parse(file, files.text(file));
        diagnostics.extend(parsed.diagnostics);
        modules.push(parsed.module);
    }
    let imports: Vec<_> = texts.iter().zip(&ids).map(|((name, _), id)| ((*name).into(), *id)).collect();
    let sources: Vec<Source<'_>> = all
        .iter()
        .zip(&modules)
        .map(|(&file, module)| Source {
            file,
            module,
            text: files.text(file),
            imports: imports.clone(),
            role: if library.contains(&file) { Role::Library } else { Role::User },
            root: Some(&file) == ids.first(),
        })
        .collect();
    let verdi_hir::Checked { program, diagnostics: more, .. } = verdi_hir::check(&sources, None);
    diagnostics.extend(more);
    Checked { files, program, diagnostics }
}
