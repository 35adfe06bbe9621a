//! Random runs of every system of the examples.

use std::path::{Path, PathBuf};
use verdi_diagnostics::render::human;
use verdi_driver::fs::{Disk, FileSystem};
use verdi_driver::internal::on_large_stack;
use verdi_driver::options::CheckOptions;
use verdi_driver::run::run_random;
use verdi_driver::session::{Overrides, Purpose};
use verdi_driver::{Session, SilentReporter};
use verdi_syntax::ast::Item;
use verdi_tests::{on_all_cores, programs, shown};

/// The disk, with the checks removed from each file.
struct WithoutChecks;

impl FileSystem for WithoutChecks {
    fn read(&self, path: &Path) -> std::io::Result<Vec<u8>> {
        let mut text = std::fs::read_to_string(path)?;
        for item in items(&text).iter().rev() {
            if let Item::Check(check) = item {
                let before = &text[..check.span.start as usize];
                let documentation = before.lines().rev().take_while(|line| line.starts_with("///"));
                let start = before.len() - documentation.map(|line| line.len() + 1).sum::<usize>();
                text.replace_range(start..check.span.end as usize, "");
            }
        }
        Ok(text.into_bytes())
    }

    fn canonical(&self, path: &Path) -> PathBuf {
        Disk.canonical(path)
    }
}

fn items(text: &str) -> Vec<Item> {
    verdi_syntax::parse(verdi_diagnostics::FileId(0), text).module.items
}

fn assert_runs(fs: &dyn FileSystem, path: &Path, system: Option<String>) {
    let place = format!("{} with {system:?}", shown(path));
    let overrides = Overrides { system, purpose: Purpose::RandomRun, ..Overrides::default() };
    let session = Session::load_for(fs, &[path.to_owned()], &overrides);
    assert!(!session.has_errors(), "{place}: {}", human(&session.files, &session.diagnostics, false));

    let check = session.main_check().expect("there is a system");
    let options = CheckOptions { steps: 10, ..CheckOptions::default() };
    let report = run_random(&session, check, &options, &mut SilentReporter);
    assert!(report.is_ok(), "{place}: {report:?}");
}

#[test]
#[ignore = "long"]
fn every_system_of_the_examples_runs_with_and_without_checks() {
    let run_all = |path: &PathBuf| {
        assert_runs(&Disk, path, None);
        for item in items(&std::fs::read_to_string(path).expect("the example can be read")) {
            if let Item::System(system) = item
                && !system.is_node
            {
                // In the examples, a parameter without a default selects the bug or its fix.
                let required = system.params.iter().filter(|param| param.default.is_none());
                let arguments: Vec<String> =
                    required.map(|param| format!("{}: true", param.name.text)).collect();
                let system = format!("{}({})", system.name.text, arguments.join(", "));
                assert_runs(&Disk, path, Some(system.clone()));
                assert_runs(&WithoutChecks, path, Some(system));
            }
        }
    };
    let passed = on_all_cores(&programs("examples"), |path| on_large_stack(|| run_all(path)).is_some());
    assert!(passed.len() > 60 && !passed.contains(&false));
}
