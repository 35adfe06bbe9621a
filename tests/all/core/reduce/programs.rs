//! Programs of the repository and of these tests, as closed models.

use std::path::PathBuf;
use verdi_core::{Program, Span};
use verdi_diagnostics::{Diagnostic, FileId, Files};
use verdi_driver::session::constants::evaluate;
use verdi_hir::lower::{ExtraBound, Options, lower_check};
use verdi_hir::{Role, Source};
use verdi_tests::{root, sample};

/// A check as a model.
pub(crate) struct Case {
    pub(crate) title: String,
    pub(crate) program: Program,
    /// The sources, to show the text of spans.
    pub(crate) files: std::rc::Rc<Files>,
}

impl Case {
    /// The text of a span.
    pub(crate) fn text(&self, span: Span) -> &str {
        &self.files.text(span.file)[span.start as usize..span.end as usize]
    }
}

/// The checks of this shard of the examples and programs of the suite that use no other file.
pub(crate) fn repository() -> Vec<Case> {
    let folders = ["examples", "tests/suite/lang", "tests/suite/net", "tests/suite/peers"];
    let mut cases = Vec::new();
    for path in folders.into_iter().flat_map(sample) {
        let text = std::fs::read_to_string(&path).expect("a program is text");
        if !text.lines().any(|line| line.starts_with("use ")) {
            let name = path.file_stem().map(|stem| stem.to_string_lossy()).unwrap_or_default();
            cases.extend(checks(&name, &text).expect("a program of the repository is right"));
        }
    }
    cases
}

/// The only check of a text.
pub(crate) fn one(text: &str) -> Case {
    let mut cases = checks("text", text).unwrap_or_else(|errors| panic!("{errors:?}"));
    assert_eq!(cases.len(), 1, "the text has one check");
    cases.remove(0)
}

/// The checks of a text, or its errors.
pub(crate) fn checks(name: &str, text: &str) -> Result<Vec<Case>, Vec<Diagnostic>> {
    checks_with(name, text, "", &Options::default())
}

/// The checks of an example under a network of the library, with these bounds in place of the example's own bounds on
/// faults.
pub(crate) fn example(name: &str, network: &str, bounds: &[(&str, u64)]) -> Vec<Case> {
    let text = std::fs::read_to_string(root().join(format!("examples/{name}.verdi"))).expect("an example");
    let own = |line: &&str| {
        !["drop", "duplicate"].iter().any(|rule| line.trim().starts_with(&format!("bound {rule} ")))
    };
    let text = text.lines().filter(own).collect::<Vec<_>>().join("\n");
    let bounds = bounds.iter().map(|(rule, limit)| ExtraBound {
        rule: (*rule).into(),
        limit: *limit,
        per_node: false,
    });
    let options = Options { bounds: bounds.collect(), ..Options::default() };
    checks_with(name, &text, network, &options).unwrap_or_else(|errors| panic!("{errors:?}"))
}

/// The files of the library that are in scope everywhere.
fn library() -> Vec<PathBuf> {
    let transformers = std::fs::read_dir(root().join("stdlib/transformers")).expect("a folder");
    let mut paths: Vec<PathBuf> = transformers.map(|entry| entry.expect("an entry").path()).collect();
    paths.push(root().join("stdlib/network.verdi"));
    paths.sort();
    paths
}

fn checks_with(
    name: &str,
    text: &str,
    network: &str,
    options: &Options,
) -> Result<Vec<Case>, Vec<Diagnostic>> {
    let mut files = Files::new();
    let mut ids = vec![files.add(name, text)];
    for library in library() {
        let text = std::fs::read_to_string(&library).expect("the library is there");
        ids.push(files.add(library.display().to_string(), text));
    }
    let parsed: Vec<_> = ids.iter().map(|file| verdi_syntax::parse(*file, files.text(*file))).collect();
    let sources: Vec<Source<'_>> = ids
        .iter()
        .zip(&parsed)
        .enumerate()
        .map(|(at, (file, parsed))| Source {
            file: *file,
            module: &parsed.module,
            text: files.text(*file),
            imports: Vec::<(_, FileId)>::new(),
            role: if at == 0 { Role::User } else { Role::Library },
            root: at == 0,
        })
        .collect();
    let verdi_hir::Checked { program, diagnostics: more, .. } = verdi_hir::check(&sources, None);
    let all = parsed.iter().flat_map(|parsed| &parsed.diagnostics).chain(&more);
    let errors: Vec<_> = all.filter(|diagnostic| diagnostic.is_error()).cloned().collect();
    if !errors.is_empty() {
        return Err(errors);
    }
    let mut found = Vec::new();
    let network = program.networks.iter().find(|(_, known)| known.name == network).map(|(id, _)| id);
    let options = Options { network, ..options.clone() };
    for check in &program.checks {
        let lowered = lower_check(&program, check, &options, &evaluate)?;
        found.push((format!("{name}: {}", check.title), lowered.program));
    }
    let files = std::rc::Rc::new(files);
    Ok(found.into_iter().map(|(title, program)| Case { title, program, files: files.clone() }).collect())
}
