//! Renames a declaration and all its uses. The result is checked before the editor sees it: every name must still refer
//! to what it referred to before.

use crate::analysis::Analysis;
use crate::documents::Documents;
use crate::navigation::uses;
use crate::text::Encoding;
use lsp_types::{TextEdit, Uri};
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use verdi_diagnostics::{Diagnostic, FileId, Span};
use verdi_driver::Session;
use verdi_syntax::editor::{TokenClass, classes};

/// The changes of a rename, by file.
pub(crate) type Edits = Vec<(Uri, Vec<TextEdit>)>;

/// The name at a position if it can be changed.
///
/// # Errors
/// Why it cannot.
pub(crate) fn renamed(analysis: &Analysis, file: FileId, offset: u32) -> Result<Span, String> {
    let symbol = analysis.symbol(file, offset).ok_or("there is no name here that this program declares")?;
    if symbol.declarations.iter().any(|place| analysis.is_library(place.file)) {
        return Err("the standard library declares this name".to_owned());
    }
    let is_title = analysis.session.files.slice(symbol.place).starts_with('"');
    if is_title { Err("this is a title, not a name: edit it directly".to_owned()) } else { Ok(symbol.place) }
}

/// Renames what is declared by the name at a position of the root.
///
/// # Errors
/// Why it cannot be renamed.
pub(crate) fn rename(
    documents: &Documents,
    analysis: &Analysis,
    offset: u32,
    new_name: &str,
    encoding: Encoding,
) -> Result<Edits, String> {
    let file = analysis.root().ok_or("the file cannot be read")?;
    let place = renamed(analysis, file, offset)?;
    valid_name(new_name, analysis.session.files.slice(place))?;
    all_understood(analysis, [analysis.session.files.slice(place), new_name])?;
    let mut places: BTreeMap<FileId, Vec<Span>> = BTreeMap::new();
    let all = uses(analysis, file, offset, true);
    none_shared(analysis, &all)?;
    for place in all {
        places.entry(place.file).or_default().push(place);
    }
    if places.keys().any(|file| analysis.is_library(*file)) {
        return Err("the standard library uses this name".to_owned());
    }
    same_meaning(documents, analysis, &places, new_name, encoding)?;
    let edits = places.into_iter().filter_map(|(file, places)| {
        let edit = |place| TextEdit { range: analysis.range(place), new_text: new_name.to_owned() };
        Some((analysis.uri(file)?, places.into_iter().map(edit).collect()))
    });
    Ok(edits.collect())
}

/// Refuses if errors may hide what one of these names refers to somewhere. A rename would then miss a use.
fn all_understood(analysis: &Analysis, names: [&str; 2]) -> Result<(), String> {
    let Session { files, names: known, .. } = &analysis.session;
    if !analysis.session.has_errors() {
        return Ok(());
    }
    let is_known = |place: Span| {
        known.uses.binary_search_by_key(&place, |(used, _)| *used).is_ok()
            || known.operations.binary_search_by_key(&place, |(used, _)| *used).is_ok()
            || analysis.declaration(place).is_some()
            || analysis.local(place).is_some()
    };
    let is_part = |c: char| c.is_ascii_alphanumeric() || c == '_';
    for file in files.ids().filter(|file| !analysis.is_library(*file)) {
        // Words and not tokens, since a string or a comment without an end may have swallowed code.
        let text = files.text(file);
        let mut prose = classes(file, text);
        prose.retain(|(class, _)| matches!(class, TokenClass::Comment | TokenClass::String));
        for (start, name) in names.iter().flat_map(|name| text.match_indices(name)) {
            let end = start + name.len();
            let place = Span::new(file, start as u32, end as u32);
            let is_word = !text[..start].ends_with(is_part) && !text[end..].starts_with(is_part);
            let around = prose.get(prose.partition_point(|(_, span)| span.end <= place.start));
            if is_word && around.is_none_or(|(_, span)| place.start < span.start) && !is_known(place) {
                let (line, _) = files.position(file, place.start);
                return Err(format!(
                    "because of an error, it is not known what `{name}` means in line {line} of `{}`: fix the error first",
                    files.name(file)
                ));
            }
        }
    }
    Ok(())
}

/// Refuses if one of the sorted places also stands for a declaration that keeps its name. `ordered Get` does
/// so if two kinds have a call `Get`.
fn none_shared(analysis: &Analysis, places: &[Span]) -> Result<(), String> {
    let Session { files, names, .. } = &analysis.session;
    let is_renamed = |place: &Span| places.binary_search(place).is_ok();
    let shared = names.uses.iter().find(|(place, declaration)| is_renamed(place) && !is_renamed(declaration));
    let Some((place, _)) = shared else { return Ok(()) };
    let (line, _) = files.position(place.file, place.start);
    Err(format!(
        "in line {line} of `{}`, `{}` also stands for another declaration",
        files.name(place.file),
        files.slice(*place)
    ))
}

fn valid_name(new: &str, old: &str) -> Result<(), String> {
    let mut chars = new.chars();
    let first = chars.next().is_some_and(|c| c.is_ascii_alphabetic() || c == '_');
    if !first || !chars.all(|c| c.is_ascii_alphanumeric() || c == '_') {
        return Err(format!("`{new}` is not a name: names consist of letters, digits and `_`"));
    }
    if verdi_syntax::reserved_words().contains(&new) {
        return Err(format!("`{new}` is a keyword"));
    }
    let capital = |name: &str| name.trim_start_matches('_').starts_with(|c: char| c.is_ascii_uppercase());
    match (capital(old), capital(new)) {
        (true, false) => Err(format!("`{old}` starts with a capital letter, and so must its new name")),
        (false, true) => Err(format!("`{old}` starts with a lower-case letter, and so must its new name")),
        _ => Ok(()),
    }
}

/// Checks the program with the new name.
fn same_meaning(
    documents: &Documents,
    analysis: &Analysis,
    places: &BTreeMap<FileId, Vec<Span>>,
    new_name: &str,
    encoding: Encoding,
) -> Result<(), String> {
    let files = &analysis.session.files;
    let texts = places.iter().map(|(file, places)| {
        let mut text = files.text(*file).to_owned();
        for place in places.iter().rev() {
            text.replace_range(place.start as usize..place.end as usize, new_name);
        }
        (PathBuf::from(files.name(*file)), text)
    });
    let roots: Vec<PathBuf> =
        analysis.session.roots.iter().map(|file| Path::new(files.name(*file)).to_owned()).collect();
    let after = Analysis::new(&documents.with(texts), &roots, encoding);
    let errors = |analysis: &Analysis| -> Vec<Diagnostic> {
        analysis.session.diagnostics.iter().filter(|diagnostic| diagnostic.is_error()).cloned().collect()
    };
    let (before, now) = (errors(analysis), errors(&after));
    if now.len() > before.len() {
        let new = now.iter().find(|error| !before.iter().any(|known| known.message == error.message));
        let reason = new.or(now.first()).map(|error| error.message.clone()).unwrap_or_default();
        return Err(format!("with this name, {reason}"));
    }
    let moved = |span: Span| {
        let Some(places) = places.get(&span.file) else { return span };
        let shift = |offset: u32| {
            // All places have the old name.
            let growth = new_name.len() as i64 - i64::from(places[0].end - places[0].start);
            (i64::from(offset) + growth * places.partition_point(|place| place.end <= offset) as i64) as u32
        };
        Span { start: shift(span.start), end: shift(span.end), ..span }
    };
    let mut expected: Vec<(Span, Span)> =
        analysis.session.names.uses.iter().map(|(place, to)| (moved(*place), moved(*to))).collect();
    expected.sort_unstable();
    // The name may be that of a transformer, whose module of the library is then loaded too.
    let loaded: BTreeSet<FileId> = expected.iter().map(|(place, _)| place.file).collect();
    let mut uses = after.session.names.uses.iter().filter(|(place, _)| loaded.contains(&place.file));
    match uses.find(|pair| expected.binary_search(pair).is_err()) {
        Some((place, _)) => {
            let (line, _) = after.session.files.position(place.file, place.start);
            Err(format!(
                "with this name, `{}` in line {line} would mean something else",
                after.session.files.slice(*place)
            ))
        }
        None => Ok(()),
    }
}
