//! From the addresses and positions of the editor to analysed files.

use super::Server;
use crate::analysis::Analysis;
use crate::{rename, shown, symbols, uri};
use lsp_types::{
    CallHierarchyItem, DocumentChanges, OneOf, OptionalVersionedTextDocumentIdentifier, TextDocumentEdit,
    TextDocumentPositionParams, TextEdit, Uri, WorkspaceEdit,
};
use rustc_hash::FxHashSet;
use std::path::{Path, PathBuf};
use std::rc::Rc;
use verdi_diagnostics::{FileId, Span};
use verdi_driver::fs::FileSystem;

/// A position in an open file.
pub(super) struct Place {
    pub(super) path: PathBuf,
    pub(super) analysis: Rc<Analysis>,
    pub(super) file: FileId,
    pub(super) offset: u32,
}

impl Server {
    pub(super) fn analysis(&mut self, path: &Path) -> Rc<Analysis> {
        let canonical = self.documents.canonical(path);
        if let Some(known) = self.analyses.get(&canonical) {
            return Rc::clone(known);
        }
        // The path of the editor, which may lead over links: the editor knows no other.
        let path =
            self.documents.get(path).map_or_else(|| path.to_owned(), |document| uri::to_path(&document.uri));
        let analysis = Rc::new(Analysis::new(&self.documents, &[path], self.encoding));
        self.analyses.insert(canonical, Rc::clone(&analysis));
        analysis
    }

    pub(super) fn file(&mut self, uri: &Uri) -> Option<(Rc<Analysis>, FileId)> {
        let analysis = self.analysis(&uri::to_path(uri));
        let file = analysis.root()?;
        Some((analysis, file))
    }

    pub(super) fn place(&mut self, params: &TextDocumentPositionParams) -> Option<Place> {
        let path = uri::to_path(&params.text_document.uri);
        let (analysis, file) = self.file(&params.text_document.uri)?;
        let offset = analysis.offset(file, params.position);
        Some(Place { path, analysis, file, offset })
    }

    /// The file of a place together with all other files that may use the name there: those that have the name, and
    /// are or use a file that declares it, directly or through others. Checks and tests are resolved only in these.
    pub(super) fn everywhere(&mut self, at: &Place) -> Rc<Analysis> {
        let Some(symbol) = at.analysis.symbol(at.file, at.offset) else { return Rc::clone(&at.analysis) };
        let files = &at.analysis.session.files;
        let path_of = |file: FileId| PathBuf::from(files.name(file));
        let used = files.ids().filter(|file| !at.analysis.is_library(*file)).map(path_of);
        let open = self.documents.iter().map(|(_, document)| uri::to_path(&document.uri));
        let mut seen = FxHashSet::default();
        let mut others: Vec<(PathBuf, String)> = used
            .chain(open)
            .chain(symbols::files(&self.folders))
            .filter(|path| !shown::is_library(path) && seen.insert(self.documents.canonical(path)))
            .filter_map(|path| {
                self.documents.read(&path).ok().map(|text| (path, String::from_utf8_lossy(&text).into()))
            })
            .collect();
        let own = self.documents.canonical(&at.path);
        let mut paths = vec![at.path.clone()];
        let mut reached: Vec<PathBuf> = symbol.declarations.iter().map(|place| path_of(place.file)).collect();
        while let Some(file) = reached.pop() {
            let file_name = file.file_name().unwrap_or_default().to_string_lossy();
            for (path, text) in
                others.extract_if(.., |(path, text)| *path == file || text.contains(&*file_name))
            {
                if text.contains(files.slice(symbol.place)) && self.documents.canonical(&path) != own {
                    paths.push(path.clone());
                }
                reached.push(path);
            }
        }
        if paths.len() == 1 {
            return Rc::clone(&at.analysis);
        }
        Rc::new(Analysis::new(&self.documents, &paths, self.encoding))
    }

    pub(super) fn workspace_edit(&self, edits: rename::Edits) -> WorkspaceEdit {
        let edit = |(uri, edits): (Uri, Vec<TextEdit>)| {
            let document = self.documents.get(&uri::to_path(&uri));
            (document.map_or(uri, |open| open.uri.clone()), document.map(|open| open.version), edits)
        };
        let edits = edits.into_iter().map(edit);
        if !self.abilities.versions_edits {
            return WorkspaceEdit::new(edits.map(|(uri, _, edits)| (uri, edits)).collect());
        }
        let versioned = edits.map(|(uri, version, edits)| TextDocumentEdit {
            text_document: OptionalVersionedTextDocumentIdentifier { uri, version },
            edits: edits.into_iter().map(OneOf::Left).collect(),
        });
        WorkspaceEdit {
            document_changes: Some(DocumentChanges::Edits(versioned.collect())),
            ..WorkspaceEdit::default()
        }
    }

    /// The declaration that an item of a call hierarchy stands for.
    pub(super) fn called(&mut self, item: &CallHierarchyItem) -> Option<(Rc<Analysis>, Span)> {
        let (analysis, file) = self.file(&item.uri)?;
        let range = item.selection_range;
        let place = Span::new(file, analysis.offset(file, range.start), analysis.offset(file, range.end));
        Some((analysis, place))
    }
}
