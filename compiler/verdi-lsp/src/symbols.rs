//! The outline of a file, the declarations of a whole folder, and the parts of a text that can be folded.

use crate::analysis::Analysis;
use crate::documents::Documents;
use crate::outline::{self, Declaration, Kind};
use crate::text::{Encoding, Lines};
use crate::uri;
use lsp_types::{
    DocumentSymbol, FoldingRange, FoldingRangeKind, Location, OneOf, SymbolKind, WorkspaceSymbol,
};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use verdi_diagnostics::FileId;
use verdi_driver::fs::FileSystem;
use verdi_syntax::editor::{TokenClass, classes};

/// The most files that are searched in the folders of the editor.
const FILES_MAX: usize = 5000;

/// The most symbols of a folder that are shown at once.
const SYMBOLS_MAX: usize = 500;

pub(crate) fn symbol_kind(kind: Kind) -> SymbolKind {
    match kind {
        Kind::Type => SymbolKind::STRUCT,
        Kind::Constructor => SymbolKind::ENUM_MEMBER,
        Kind::Field | Kind::State => SymbolKind::FIELD,
        Kind::Parameter => SymbolKind::VARIABLE,
        Kind::Function => SymbolKind::FUNCTION,
        Kind::Proc => SymbolKind::METHOD,
        Kind::System => SymbolKind::MODULE,
        Kind::Transformer => SymbolKind::INTERFACE,
        Kind::Network => SymbolKind::NAMESPACE,
        Kind::Rule => SymbolKind::METHOD,
        Kind::Node => SymbolKind::CLASS,
        Kind::Message | Kind::Call | Kind::Input | Kind::Output => SymbolKind::EVENT,
        Kind::Timer | Kind::Constant => SymbolKind::CONSTANT,
        Kind::Handler => SymbolKind::METHOD,
        Kind::Property | Kind::Monitor => SymbolKind::BOOLEAN,
        Kind::Proof | Kind::Check | Kind::Test | Kind::Program => SymbolKind::STRING,
    }
}

/// The declarations of a file as a tree.
pub(crate) fn of_file(analysis: &Analysis, file: FileId) -> Vec<DocumentSymbol> {
    analysis.outline(file).iter().map(|declaration| symbol(analysis, declaration)).collect()
}

fn symbol(analysis: &Analysis, declaration: &Declaration) -> DocumentSymbol {
    let shown = |child: &&Declaration| !matches!(child.kind, Kind::Parameter | Kind::Field);
    let children: Vec<DocumentSymbol> =
        declaration.children.iter().filter(shown).map(|child| symbol(analysis, child)).collect();
    #[allow(deprecated, reason = "the protocol's type still has the field")]
    DocumentSymbol {
        // The protocol forbids a blank name, which a title can be.
        name: if declaration.name.trim().is_empty() { "\"\"".to_owned() } else { declaration.name.clone() },
        detail: None,
        kind: symbol_kind(declaration.kind),
        tags: None,
        deprecated: None,
        range: analysis.range(declaration.whole),
        selection_range: analysis.range(declaration.place),
        children: (!children.is_empty()).then_some(children),
    }
}

/// The `.verdi` files of some folders, without those that tools generate, sorted.
pub(crate) fn files(folders: &[PathBuf]) -> Vec<PathBuf> {
    let mut found = Vec::new();
    let mut folders: Vec<PathBuf> = folders.to_vec();
    while let Some(folder) = folders.pop() {
        let mut entries: Vec<_> = std::fs::read_dir(folder).into_iter().flatten().flatten().collect();
        entries.sort_by_key(|entry| std::cmp::Reverse(entry.file_name()));
        for entry in entries {
            let (path, name) = (entry.path(), entry.file_name());
            let name = name.to_string_lossy();
            let is_folder = entry.file_type().is_ok_and(|kind| kind.is_dir());
            if is_folder && !name.starts_with('.') && name != "target" && name != "node_modules" {
                folders.push(path);
            } else if !is_folder && path.extension().is_some_and(|extension| extension == "verdi") {
                found.push(path);
            }
            if found.len() >= FILES_MAX {
                return found;
            }
        }
    }
    found.sort();
    found
}

/// The declarations of all files of some folders whose names contain the letters of a query in order.
pub(crate) fn of_folders(
    documents: &Documents,
    folders: &[PathBuf],
    query: &str,
    encoding: Encoding,
) -> Vec<WorkspaceSymbol> {
    let mut found = Vec::new();
    for path in files(folders) {
        found.extend(matching(documents, &path, query, encoding).unwrap_or_default());
        if found.len() >= SYMBOLS_MAX {
            break;
        }
    }
    found.truncate(SYMBOLS_MAX);
    found
}

fn matching(
    documents: &Documents,
    path: &Path,
    query: &str,
    encoding: Encoding,
) -> Option<Vec<WorkspaceSymbol>> {
    let bytes = documents.read(path).ok()?;
    let text = verdi_syntax::decode(FileId::default(), &bytes).ok()?;
    let uri = uri::from_path(path)?;
    let parsed = verdi_syntax::parse(FileId::default(), &text);
    let declarations = outline::outline(&parsed.module, &text);
    let lines = Lines::new(Arc::from(text), encoding);
    let mut found = Vec::new();
    outline::visit(&declarations, None, &mut |declaration, parent| {
        if matches!(declaration.kind, Kind::Parameter | Kind::Field) || !contains(&declaration.name, query) {
            return;
        }
        found.push(WorkspaceSymbol {
            name: declaration.name.clone(),
            kind: symbol_kind(declaration.kind),
            tags: None,
            container_name: parent.map(|parent| parent.name.clone()),
            location: OneOf::Left(Location { uri: uri.clone(), range: lines.range(declaration.place) }),
            data: None,
        });
    });
    Some(found)
}

/// Whether a name has the letters of a query in order, in upper or lower case.
fn contains(name: &str, query: &str) -> bool {
    let mut letters = name.chars().flat_map(char::to_lowercase);
    query.chars().flat_map(char::to_lowercase).all(|wanted| letters.any(|letter| letter == wanted))
}

/// The offsets of the braces that stand directly in parentheses, as those of a function literal do.
fn blocks_in_arguments(file: FileId, text: &str) -> Vec<(u32, u32)> {
    let mut open: Vec<(&str, u32)> = Vec::new();
    let mut found = Vec::new();
    for (token, span) in verdi_syntax::tokens(file, text) {
        if matches!(token, "(" | "[" | "{") {
            open.push((token, span.start));
        } else if matches!(token, ")" | "]" | "}")
            && let Some(("{", start)) = open.pop()
            && open.last().is_some_and(|(outer, _)| *outer == "(")
        {
            found.push((start, span.start));
        }
    }
    found
}

/// Declarations and function literals of several lines, and blocks of comments.
pub(crate) fn folds(analysis: &Analysis, file: FileId) -> Vec<FoldingRange> {
    let lines = analysis.lines(file);
    let mut found = Vec::new();
    outline::visit(analysis.outline(file), None, &mut |declaration, _| {
        let whole = declaration.whole;
        found.push((lines.line(whole.start), lines.line(whole.end), None));
    });
    for (start, end) in blocks_in_arguments(file, lines.text()) {
        found.push((lines.line(start), lines.line(end), None));
    }

    let comments = classes(file, lines.text()).into_iter().filter(|(class, _)| *class == TokenClass::Comment);
    let mut block: Option<(u32, u32)> = None;
    for line in comments.map(|(_, span)| lines.line(span.start)) {
        match &mut block {
            Some((_, last)) if *last + 1 == line => *last = line,
            _ => {
                found.extend(block.map(|(first, last)| (first, last, Some(FoldingRangeKind::Comment))));
                block = Some((line, line));
            }
        }
    }
    found.extend(block.map(|(first, last)| (first, last, Some(FoldingRangeKind::Comment))));
    found.retain(|(first, last, _)| first < last);
    let fold =
        |(start_line, end_line, kind)| FoldingRange { start_line, end_line, kind, ..FoldingRange::default() };
    found.into_iter().map(fold).collect()
}

#[cfg(test)]
mod tests {
    use super::contains;

    #[test]
    fn queries_match_letters_in_order() {
        assert!(contains("mutual_exclusion", "mutex"));
        assert!(contains("LockServ", "ls"));
        assert!(contains("x", ""));
        assert!(!contains("LockServ", "sl"));
    }
}
