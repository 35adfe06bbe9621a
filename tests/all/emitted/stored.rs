//! Builds and runs programs that write and open stored data. They run the code in `harness/`.

pub(super) mod shared;

use super::{Batch, Modules};
use serde_json::Value;
use std::fmt::Write;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use verdi_driver::Session;
use verdi_driver::emission::{self, Changes, Earlier, PackageOptions, Runtime};
use verdi_driver::fs::Memory;
use verdi_driver::session::Overrides;
use verdi_tests::root;

/// Emits a system of a program, as `verdic emit --system` does.
pub(super) fn emit(text: &str, system: &str, earlier: Option<&Earlier>) -> Result<Modules, String> {
    emit_with(text, system, earlier, &[])
}

/// Emits a system with options, such as `--rename` and its value.
pub(super) fn emit_with(
    text: &str,
    system: &str,
    earlier: Option<&Earlier>,
    options: &[String],
) -> Result<Modules, String> {
    emit_with_notes(text, system, earlier, options).map(|(modules, _)| modules)
}

/// Like [`emit_with`], but also returns the notes that `verdic emit` prints.
pub(super) fn emit_with_notes(
    text: &str,
    system: &str,
    earlier: Option<&Earlier>,
    options: &[String],
) -> Result<(Modules, Vec<String>), String> {
    let files = Memory::new().with("program.verdi", text);
    let overrides = Overrides::deployed(Some(system));
    let session = Session::load_for(&files, &[PathBuf::from("program.verdi")], &overrides);
    if session.has_errors() {
        return Err(format!("{system}: {:?}", session.diagnostics));
    }

    let values =
        |flag: &str| Vec::from_iter(options.chunks(2).filter(|it| it[0] == flag).map(|it| it[1].clone()));
    let changes = Changes::parse(&values("--rename"), &values("--discard"))?;
    let options = PackageOptions {
        name: "program",
        runtime: Runtime::Path("runtime".into()),
        earlier: earlier.map(|earlier| earlier.clone().with_changes(changes)),
        extern_kinds: &[],
        layout: |text| text,
    };

    let package = emission::emit(&session, session.main_check().unwrap(), &options)
        .map_err(|errors| format!("{system}: {errors:?}"))?;
    let files = package.files.into_iter().filter(|(path, _)| path != "src/main.rs");
    let modules = files.filter_map(|(path, text)| Some((path.strip_prefix("src/")?.to_owned(), text)));
    Ok((modules.collect(), package.notes))
}

#[derive(Clone, Copy, PartialEq, serde::Serialize, serde::Deserialize)]
pub(super) struct ProgramId(usize);

/// Programs that are compiled together.
pub(super) struct Programs {
    batch: Batch,
    count: usize,
}

impl Programs {
    pub(super) fn new() -> Self {
        Self { batch: Batch::new(), count: 0 }
    }

    /// Adds a program. `action` names the function of the harness that it runs.
    pub(super) fn add(&mut self, modules: Modules, action: &str) -> ProgramId {
        self.add_with(modules, |number| format!("offer({number}, harness::{action}::<s{number}::Member>)"))
    }

    /// Adds a program that the nodes of a live cluster can run.
    pub(super) fn add_live(&mut self, modules: Modules) -> ProgramId {
        self.add_with(modules, |number| format!("live::register::<s{number}::Member>({number})"))
    }

    /// Adds a program. `call` makes the call of the harness from the program's number.
    pub(super) fn add_with(&mut self, modules: Modules, call: impl Fn(usize) -> String) -> ProgramId {
        let number = self.count;
        self.count += 1;

        let part = self.batch.add_modules(number, modules);
        writeln!(self.batch.parts[part].cases, "    harness::{};", call(number)).unwrap();
        ProgramId(number)
    }

    pub(super) fn build(mut self) -> Executable {
        // The last part runs when all programs are known.
        self.batch.parts.last_mut().unwrap().cases.push_str("    harness::live::serve();\n");

        let runtime = self.batch.folder.join("runtime");
        write_runtime(&runtime);

        let mut cargo = self.batch.write_crates(&runtime, "use verdi_runtime::harness;");
        let messages =
            output_of(cargo.args(["build", "--quiet", "--message-format=json-render-diagnostics"]));
        let messages = messages.unwrap_or_else(|error| panic!("the programs do not build: {error}"));
        let path = messages.lines().find_map(|line| {
            let message: Value = line.parse().ok()?;
            message["executable"].as_str().map(PathBuf::from)
        });
        Executable { path: path.expect("Cargo names the executable"), _lock: self.batch._lock }
    }
}

pub(super) struct Executable {
    path: PathBuf,
    /// Keeps other tests from replacing the file.
    _lock: fs::File,
}

impl Executable {
    /// Runs a program on a folder. Each run is a process, so that an abort is reported like any failure.
    pub(super) fn run(&self, program: ProgramId, folder: &Path) -> Result<String, String> {
        output_of(self.command().arg(program.0.to_string()).arg(folder))
    }

    pub(super) fn command(&self) -> Command {
        Command::new(&self.path)
    }
}

/// Writes a copy of the runtime that contains the harness.
fn write_runtime(folder: &Path) {
    let original = root().join("compiler/verdi-runtime");
    fs::create_dir_all(folder).unwrap();
    copy(&original.join("src"), &folder.join("src"));
    copy(&root().join("tests/all/emitted/harness"), &folder.join("src/harness"));
    copy(&original.join("Cargo.toml"), &folder.join("Cargo.toml"));

    rewrite(&folder.join("src/lib.rs"), |text| format!("{text}pub mod harness;\n"));
    // An upgrade creates segments of the default size, which take long to write and to read.
    rewrite(&folder.join("src/journal.rs"), |text| text.replace("segment: 32 << 20", "segment: 4 << 10"));
    rewrite(&folder.join("Cargo.toml"), |text| text.split_once("[dev-dependencies]").unwrap().0.to_owned());
}

/// Changes a file. Cargo compiles it again only if the original or the executable of the tests has changed.
fn rewrite(path: &Path, change: impl Fn(&str) -> String) {
    let modified = |path: &Path| fs::metadata(path).unwrap().modified().unwrap();
    let time = modified(path).max(modified(&std::env::current_exe().unwrap()));

    fs::write(path, change(&fs::read_to_string(path).unwrap())).unwrap();
    fs::File::options().write(true).open(path).unwrap().set_modified(time).unwrap();
}

/// Copies a file or a folder, with its times, to a path that does not exist yet.
pub(super) fn copy(from: &Path, to: &Path) {
    output_of(Command::new("cp").arg("-Rp").arg(from).arg(to)).unwrap();
}

/// The names and contents of the files in a folder, sorted. Empty if there is no such folder.
pub(super) fn files_in(folder: &Path) -> Vec<(String, Vec<u8>)> {
    let entries = fs::read_dir(folder).into_iter().flatten().map(Result::unwrap);
    let mut files: Vec<_> = entries
        .filter(|entry| entry.path().is_file())
        .map(|entry| (entry.file_name().into_string().unwrap(), fs::read(entry.path()).unwrap()))
        .collect();
    files.sort();
    files
}

/// What a command prints, or how it has failed.
pub(super) fn output_of(command: &mut Command) -> Result<String, String> {
    let output = command.output().unwrap();
    if !output.status.success() {
        return Err(format!("{}\n{}", output.status, String::from_utf8_lossy(&output.stderr)));
    }
    Ok(String::from_utf8(output.stdout).unwrap())
}
