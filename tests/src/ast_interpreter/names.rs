//! The files of a program, and the declarations that names refer to.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::OnceLock;

use smol_str::SmolStr;
use verdi_diagnostics::{FileId, Span};
use verdi_driver::stdlib::{self, Visibility};
use verdi_syntax::ast::{
    FnDecl, FunctionLiteral, Item, Module, Name, NetworkDecl, SystemDecl, TransformerDecl, TypeDecl,
    UseSource,
};

/// The rule that `clocks` adds to a network that fires no timers.
const TIMEOUTS: &str = "network timeouts { rule timeout(n in nodes, t in timers(n)) { timeout t at n } }";

/// The syntax trees of a program, its imports and the library.
pub(super) struct Program {
    files: Vec<File>,
}

struct File {
    /// The path of a file, or the name of a module of the library.
    path: PathBuf,
    text: String,
    module: Module,
    /// A slot for the offset of each `fn` in the text. See [`Program::literal`].
    literals: BTreeMap<usize, OnceLock<FunctionLiteral>>,
    /// The imported names, with the files that declare them.
    imports: Vec<(SmolStr, usize)>,
    /// Whether its names are in scope in every file.
    is_global: bool,
}

impl Program {
    /// Parses a program, its imports and the modules of the library that they name.
    pub(super) fn load(path: &Path, text: &str) -> Self {
        let mut program = Self { files: Vec::new() };
        program.open(path, text.to_owned(), false);
        let names = program.files.iter().flat_map(|file| verdi_syntax::names(&file.text)).collect();
        let needed: Vec<_> = stdlib::in_scope().filter(|module| stdlib::is_needed(module, &names)).collect();
        for module in needed {
            program.open(Path::new(module.name), module.text.to_owned(), true);
        }
        program.open(Path::new("timeouts"), TIMEOUTS.to_owned(), false);
        program
    }

    fn open(&mut self, path: &Path, text: String, is_global: bool) -> usize {
        let at = self.files.len();
        let module = verdi_syntax::parse(FileId(at as u32), &text).module;
        let uses: Vec<(UseSource, Vec<Name>)> = module
            .items
            .iter()
            .filter_map(|item| match item {
                Item::Use(item) => Some((item.source.clone(), item.names.clone())),
                _ => None,
            })
            .collect();
        let literals = text.match_indices("fn").map(|(offset, _)| (offset, OnceLock::new())).collect();
        self.files.push(File {
            path: path.to_owned(),
            text,
            module,
            literals,
            imports: Vec::new(),
            is_global,
        });
        for (source, names) in uses {
            if let Some(used) = self.import(path, &source) {
                let imports = names.into_iter().map(|name| (name.text, used));
                self.files[at].imports.extend(imports);
            }
        }
        at
    }

    fn import(&mut self, by: &Path, source: &UseSource) -> Option<usize> {
        let (path, text) = match source {
            UseSource::File(written, _) => {
                let path = by.parent()?.join(written.as_str());
                let text = std::fs::read_to_string(&path).ok()?;
                (path, text)
            }
            UseSource::Path(segments) => {
                let name: Vec<&str> = segments.iter().map(|segment| segment.text.as_str()).collect();
                let module = stdlib::find(&name.join("."))
                    .filter(|module| module.visibility == Visibility::Nowhere)?;
                (PathBuf::from(module.name), stdlib::text_of(module.name))
            }
        };
        let known = self.files.iter().position(|file| file.path == path);
        Some(known.unwrap_or_else(|| self.open(&path, text, false)))
    }

    /// The items of the program's own file.
    pub(super) fn items(&self) -> &[Item] {
        &self.files[0].module.items
    }

    /// The source text of a span.
    pub(super) fn text(&self, span: Span) -> &str {
        &self.files[span.file.0 as usize].text[span.start as usize..span.end as usize]
    }

    /// The function literal at a span, once it has been evaluated. Values do not borrow the syntax tree, so a
    /// closure finds its code here.
    pub(super) fn literal(&self, span: Span) -> &OnceLock<FunctionLiteral> {
        &self.files[span.file.0 as usize].literals[&(span.start as usize)]
    }

    /// The first declaration with a name that `pick` accepts, in a file, its imports and the library.
    fn find<'a, T>(
        &'a self,
        file: usize,
        name: &str,
        pick: impl Fn(&'a Item) -> Option<(&'a Name, T)>,
    ) -> Option<(usize, T)> {
        let used = self.files[file].imports.iter().filter(|(known, _)| known == name).map(|(_, at)| *at);
        let global = (0..self.files.len()).filter(|at| self.files[*at].is_global);
        std::iter::once(file).chain(used).chain(global).find_map(|at| {
            let mut found = self.files[at].module.items.iter().filter_map(&pick);
            found.find(|(known, _)| known.text == name).map(|(_, found)| (at, found))
        })
    }

    pub(super) fn system(&self, file: usize, name: &str) -> Option<(usize, &SystemDecl)> {
        self.find(file, name, |item| match item {
            Item::System(decl) => Some((&decl.name, decl)),
            _ => None,
        })
    }

    pub(super) fn transformer(&self, file: usize, name: &str) -> Option<(usize, &TransformerDecl)> {
        self.find(file, name, |item| match item {
            Item::Transformer(decl) => Some((&decl.name, decl)),
            _ => None,
        })
    }

    pub(super) fn network(&self, file: usize, name: &str) -> Option<(usize, &NetworkDecl)> {
        self.find(file, name, |item| match item {
            Item::Network(decl) => Some((&decl.name, decl)),
            _ => None,
        })
    }

    /// The network of [`TIMEOUTS`].
    pub(super) fn timeouts(&self) -> Option<(usize, &NetworkDecl)> {
        self.network(self.files.len() - 1, "timeouts")
    }

    /// The place of the system, transformer, constant or function with a name.
    pub(super) fn declaration(&self, file: usize, name: &str) -> Option<Span> {
        let found = self.find(file, name, |item| match item {
            Item::System(decl) => Some((&decl.name, decl.span)),
            Item::Transformer(decl) => Some((&decl.name, decl.span)),
            Item::Constant(decl) => Some((&decl.name, decl.span)),
            Item::Fn(decl) => Some((&decl.name, decl.span)),
            _ => None,
        });
        found.map(|(_, span)| span)
    }

    pub(super) fn constant(&self, file: usize, name: &str) -> Option<(usize, &verdi_syntax::ast::Expr)> {
        self.find(file, name, |item| match item {
            Item::Constant(decl) => Some((&decl.name, &decl.value)),
            _ => None,
        })
    }

    pub(super) fn function(&self, file: usize, name: &str) -> Option<(usize, &FnDecl)> {
        self.find(file, name, |item| match item {
            Item::Fn(decl) => Some((&decl.name, decl)),
            _ => None,
        })
    }

    /// The types in scope in a file: its own, the imported ones, and those of the library.
    pub(super) fn types(&self, file: usize) -> impl Iterator<Item = &TypeDecl> {
        let of = |at: usize| {
            self.files[at].module.items.iter().filter_map(|item| match item {
                Item::Type(decl) => Some(decl),
                _ => None,
            })
        };
        let used = self.files[file].imports.iter();
        let used = used.flat_map(move |(name, at)| of(*at).filter(move |decl| decl.name.text == *name));
        let global = (0..self.files.len()).filter(|at| self.files[*at].is_global).flat_map(of);
        of(file).chain(used).chain(global)
    }
}
