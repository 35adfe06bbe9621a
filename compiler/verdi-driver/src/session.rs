//! Loads files and checks them: from paths to a typed program.

pub mod appended;
pub mod constants;
pub mod formatting;
pub mod fs;
pub(crate) mod networks;
mod overrides;
pub mod programs;
pub(crate) mod reload;
pub mod saving;
mod select;
pub mod services;
pub mod stamps;
pub mod stdlib;

pub use overrides::{Overrides, Purpose};
pub use select::select_checks;

use constants::evaluate;
use fs::{FileSystem, Memory};
use smol_str::SmolStr;
use std::io::ErrorKind;
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::OnceLock;
use stdlib::Visibility;
use verdi_diagnostics::{Diagnostic, FileId, Files, Span, codes};
use verdi_hir::editor::{Completion, Names};
use verdi_hir::lower::Evaluate;
use verdi_hir::{Checked, Role, Source, hir};
use verdi_syntax::ast::{Item, Module, Name, UseSource};

/// The most files of one session.
const FILES_MAX: usize = 1000;

/// The files of a command, their syntax trees, the program that they form, and all diagnostics.
#[derive(Clone)]
pub struct Session {
    /// The texts of all files; those of the library come first.
    pub files: Files,
    /// What parsing and checking reported, sorted by place.
    pub diagnostics: Vec<Diagnostic>,
    /// The typed program. It may be lowered only if no diagnostic is an error.
    pub program: hir::Program,
    /// What the names of the program refer to.
    pub names: Names,
    /// The files that the command names. Others are used by them.
    pub roots: Vec<FileId>,
    units: Vec<Unit>,
    /// What the command line has changed.
    overrides: Overrides,
    /// The texts of the flags that name a system or a network. They declare nothing.
    flags: Vec<FileId>,
    /// The position of [`Self::main_check`], if `--check` does not select it.
    main_position: usize,
    /// The proofs of the library's modules that are loaded. They are read when the first proof begins.
    library_proofs: Vec<FileId>,
    with_proofs: OnceLock<Option<hir::Program>>,
}

/// A loaded file.
#[derive(Clone)]
struct Unit {
    file: FileId,
    /// The canonical path, which identifies the file; `None` for a file of the library.
    path: Option<PathBuf>,
    module: Module,
    imports: Vec<(SmolStr, FileId)>,
    root: bool,
}

impl Session {
    /// Loads files, the files that they use, and the library, and checks them all.
    pub fn load(fs: &dyn FileSystem, paths: &[PathBuf]) -> Self {
        Self::load_with(fs, paths, &[])
    }

    /// Like [`Self::load`], and also loads the modules of the library that declare the names in `needed`.
    pub fn load_with(fs: &dyn FileSystem, paths: &[PathBuf], needed: &[&str]) -> Self {
        Self::open_all(fs, paths, needed).analysed()
    }

    fn open_all(fs: &dyn FileSystem, paths: &[PathBuf], needed: &[&str]) -> Self {
        let mut session = Self {
            files: Files::new(),
            diagnostics: Vec::new(),
            program: hir::Program::default(),
            names: Names::default(),
            roots: Vec::new(),
            units: Vec::new(),
            overrides: Overrides::default(),
            flags: Vec::new(),
            main_position: 0,
            library_proofs: Vec::new(),
            with_proofs: OnceLock::new(),
        };
        let library: Vec<_> =
            stdlib::in_scope().map(|module| (module, session.files.add(module.path, module.text))).collect();
        for path in paths {
            if let Some(file) = session.open(fs, path, None, true) {
                session.roots.push(file);
            }
        }
        session.follow_uses(fs);
        session.open_in_scope(&library, needed);
        session
    }

    /// Whether a diagnostic is an error, so that the program must not be lowered.
    pub fn has_errors(&self) -> bool {
        self.diagnostics.iter().any(Diagnostic::is_error)
    }

    /// The checks of the files that the command names, in order.
    pub fn checks(&self) -> impl DoubleEndedIterator<Item = &hir::Check> {
        self.program.checks.iter().filter(|check| self.roots.contains(&check.span.file))
    }

    /// The tests of the files that the command names, in order.
    pub fn tests(&self) -> impl Iterator<Item = &hir::Test> {
        self.program.tests.iter().filter(|test| self.roots.contains(&test.span.file))
    }

    /// The files that are not of the library.
    pub(crate) fn user_files(&self) -> impl Iterator<Item = FileId> {
        self.units.iter().filter(|unit| unit.path.is_some()).map(|unit| unit.file)
    }

    /// The syntax tree of a file.
    pub fn module(&self, file: FileId) -> Option<&Module> {
        self.units.iter().find(|unit| unit.file == file).map(|unit| &unit.module)
    }

    /// The file from which another one takes a name with `use`.
    pub(crate) fn imported_from(&self, file: FileId, name: &str) -> Option<FileId> {
        let unit = self.units.iter().find(|unit| unit.file == file)?;
        let source = unit.module.items.iter().find_map(|item| match item {
            Item::Use(item) if item.names.iter().any(|known| known.text == name) => Some(&item.source),
            _ => None,
        })?;
        let written = match source {
            UseSource::File(path, _) => path.clone(),
            UseSource::Path(path) => {
                path.iter().map(|name| name.text.as_str()).collect::<Vec<_>>().join(".").into()
            }
        };
        unit.imports.iter().find(|(path, _)| *path == written).map(|(_, file)| *file)
    }

    /// The path of a file as given on the command line, for commands that repeat a run.
    pub fn file_of(&self, span: Span) -> &str {
        self.files.name(span.file)
    }

    /// Opens a file, unless it is already open. `used_at` is the `use` that names it.
    fn open(
        &mut self,
        fs: &dyn FileSystem,
        path: &Path,
        used_at: Option<Span>,
        root: bool,
    ) -> Option<FileId> {
        let canonical = fs.canonical(path);
        if let Some(unit) = self.units.iter_mut().find(|unit| unit.path.as_ref() == Some(&canonical)) {
            unit.root |= root;
            return Some(unit.file);
        }
        let name = path.display().to_string();
        let read = if self.units.len() < FILES_MAX { fs.read(path) } else { Err(too_many()) };
        let bytes = match read {
            Ok(bytes) => bytes,
            Err(error) => {
                let span = used_at.unwrap_or_else(|| Span::new(self.files.add(&*name, ""), 0, 0));
                let message = format!("cannot read `{name}`");
                let mut report = Diagnostic::error(codes::V0801, span, message).label(reason(&error));
                let meant = path.with_extension("verdi");
                if meant != path && fs.read(&meant).is_ok() {
                    report = report.note(format!("did you mean `{}`?", meant.display()));
                }
                self.diagnostics.push(report);
                return None;
            }
        };
        let file = self.add_text(&name, &bytes).map_err(|error| self.diagnostics.push(*error)).ok()?;
        self.parse(file, Some(canonical), root);
        Some(file)
    }

    /// Adds the text of a program or script to the files.
    pub(crate) fn add_text(&mut self, name: &str, bytes: &[u8]) -> Result<FileId, Box<Diagnostic>> {
        let text = verdi_syntax::decode(FileId(self.files.ids().count() as u32), bytes);
        let file = self.files.add(name, text.as_deref().unwrap_or(""));
        text.map(|_| file)
    }

    fn parse(&mut self, file: FileId, path: Option<PathBuf>, root: bool) {
        let parsed = verdi_syntax::parse(file, self.files.text(file));
        self.diagnostics.extend(parsed.diagnostics);
        self.units.push(Unit { file, path, module: parsed.module, imports: Vec::new(), root });
    }

    /// Opens the files that the open files use, and so on. A file that is used twice, or that uses itself through
    /// others, is opened once.
    fn follow_uses(&mut self, fs: &dyn FileSystem) {
        let mut next = 0;
        while next < self.units.len() {
            let unit = &self.units[next];
            let directory =
                Path::new(self.files.name(unit.file)).parent().unwrap_or(Path::new("")).to_owned();
            let uses: Vec<(UseSource, Span)> = unit
                .module
                .items
                .iter()
                .filter_map(|item| match item {
                    Item::Use(item) => Some((item.source.clone(), item.span)),
                    _ => None,
                })
                .collect();
            for (source, used_at) in uses {
                let opened = match source {
                    UseSource::File(path, span) => {
                        let file = self.open(fs, &directory.join(path.as_str()), Some(span), false);
                        Vec::from_iter(file.map(|file| (path, file)))
                    }
                    UseSource::Path(path) => self.open_library(&path, used_at),
                };
                self.units[next].imports.extend(opened);
            }
            next += 1;
        }
    }

    /// Opens the modules of the library that declare a name in `names` or one that occurs in an open file.
    fn open_in_scope(&mut self, library: &[(&'static stdlib::LibraryModule, FileId)], names: &[&str]) {
        let found = self.units.iter().flat_map(|unit| verdi_syntax::names(self.files.text(unit.file)));
        let names = found.chain(names.iter().copied()).collect();
        let needed: Vec<FileId> = library
            .iter()
            .filter(|(module, _)| stdlib::is_needed(module, &names))
            .map(|(_, file)| *file)
            .collect();
        // A user's proof takes the place of the library's.
        let mut proved = names;
        for item in self.units.iter().flat_map(|unit| &unit.module.items) {
            if let Item::Proof(proof) = item {
                proved.remove(proof.subject.text.as_str());
            }
        }
        let proofs: Vec<_> =
            stdlib::PROOFS.iter().filter(|proof| stdlib::is_needed(proof, &proved)).collect();
        let opened = std::mem::take(&mut self.units);
        needed.into_iter().for_each(|file| self.parse(file, None, false));
        self.units.extend(opened);
        self.library_proofs =
            proofs.into_iter().map(|proof| self.files.add(proof.path, proof.text)).collect();
    }

    /// Opens the files of a module of the library for a `use`, unless they are open or in scope everywhere.
    fn open_library(&mut self, path: &[Name], used_at: Span) -> Vec<(SmolStr, FileId)> {
        let segments: Vec<&str> = path.iter().map(|name| name.text.as_str()).collect();
        let written = segments.join(".");

        let mut imports = Vec::new();
        for module in stdlib::files_of(&written).filter(|module| module.visibility == Visibility::Nowhere) {
            let place = PathBuf::from(module.path);
            let known = self.units.iter().find(|unit| unit.path.as_ref() == Some(&place));
            let file = known.map(|unit| unit.file).or_else(|| {
                let memory = Memory::new().with(module.path, module.text);
                self.open(&memory, &place, Some(used_at), false)
            });
            imports.extend(file.map(|file| (SmolStr::new(&written), file)));
        }
        imports
    }

    /// What can be written at the place of a name of a file.
    pub fn complete(fs: &dyn FileSystem, path: &Path, name: Range<u32>) -> Completion {
        let with = |needed: &[&str]| {
            let session = Self::open_all(fs, &[path.to_owned()], needed);
            let name = session.roots.first().map(|file| Span::new(*file, name.start, name.end));
            name.map(|name| verdi_hir::complete(&session.sources(), session.evaluator(), name))
                .unwrap_or_default()
        };
        let found = with(&[]);
        // The library's transformers and their networks are loaded only if the text names them, which it does not yet.
        if found.names_subject { with(&stdlib::transformers().collect::<Vec<_>>()) } else { found }
    }

    /// What the checker may compute values with: nothing if a file could not be parsed.
    fn evaluator(&self) -> Option<Evaluate<'static>> {
        (!self.has_errors()).then_some(&evaluate)
    }

    /// Whether a file is of the library, in scope or imported. One that the user asks to check is the user's.
    pub fn is_library(&self, file: FileId) -> bool {
        let is_it = |module: &stdlib::LibraryModule| {
            module.path == self.files.name(file) && module.text == self.files.text(file)
        };
        (file.0 as usize) < stdlib::in_scope().count()
            || !self.roots.contains(&file) && stdlib::MODULES.iter().any(is_it)
    }

    fn sources(&self) -> Vec<Source<'_>> {
        static EMPTY: Module = Module { items: Vec::new() };
        let flags = self.flags.iter().map(|&file| Source {
            file,
            module: &EMPTY,
            text: self.files.text(file),
            imports: Vec::new(),
            role: Role::User,
            root: false,
        });

        self.units
            .iter()
            .map(|unit| Source {
                file: unit.file,
                module: &unit.module,
                text: self.files.text(unit.file),
                imports: unit.imports.clone(),
                role: match unit.path {
                    None => Role::Library,
                    Some(_) if self.is_library(unit.file) => Role::Imported,
                    Some(_) => Role::User,
                },
                root: unit.root,
            })
            .chain(flags)
            .collect()
    }

    /// The program with its proofs by hand, if it has any. See [`verdi_hir::check_proofs`].
    pub fn with_proofs(&self) -> Option<&hir::Program> {
        let of_library = || {
            let checked = (!self.library_proofs.is_empty()).then(|| self.check_proofs(&self.names))?;
            (!checked.diagnostics.iter().any(Diagnostic::is_error)).then_some(checked.program)
        };
        self.with_proofs.get_or_init(of_library).as_ref()
    }

    fn check_proofs(&self, without_proofs: &Names) -> Checked {
        let parse = |file: &FileId| (*file, verdi_syntax::parse(*file, self.files.text(*file)).module);
        let library: Vec<(FileId, Module)> = self.library_proofs.iter().map(parse).collect();
        let mut sources = self.sources();
        sources.extend(library.iter().map(|(file, module)| Source {
            file: *file,
            module,
            text: self.files.text(*file),
            imports: Vec::new(),
            role: Role::Library,
            root: false,
        }));
        verdi_hir::check_proofs(&sources, &evaluate, without_proofs)
    }

    fn analysed(mut self) -> Self {
        let Checked { program, mut diagnostics, mut names, has_proofs } =
            verdi_hir::check(&self.sources(), self.evaluator());
        if has_proofs && !self.has_errors() && !diagnostics.iter().any(Diagnostic::is_error) {
            let checked = self.check_proofs(&names);
            (diagnostics, names) = (checked.diagnostics, checked.names);
            self.with_proofs = Some(checked.program).into();
        }
        self.program = hir::Program { watched_stores: self.watched_stores(), ..program };
        self.names = names;
        // A declaration that could not be parsed may contain what a warning misses.
        let parsed = !self.has_errors();
        self.diagnostics.extend(diagnostics.into_iter().filter(|diagnostic| parsed || diagnostic.is_error()));
        verdi_diagnostics::sort(&mut self.diagnostics);
        self
    }
}

fn too_many() -> std::io::Error {
    std::io::Error::other(format!("more than {FILES_MAX} files are used"))
}

/// The message of the operating system, in lower case like all messages.
fn reason(error: &std::io::Error) -> String {
    match error.kind() {
        // Windows calls a pattern that matches no file an invalid name.
        ErrorKind::NotFound | ErrorKind::InvalidFilename => "there is no such file".to_owned(),
        ErrorKind::PermissionDenied => "permission denied".to_owned(),
        ErrorKind::IsADirectory => "it is a directory".to_owned(),
        _ => error.to_string(),
    }
}
