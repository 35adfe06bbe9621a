//! Corrections that the editor can make.

use crate::analysis::Analysis;
use crate::problems::shown;
use lsp_types::{CodeAction, CodeActionKind, Range, TextEdit, Uri, WorkspaceEdit};
use verdi_diagnostics::{Diagnostic, FileId, Fix};
use verdi_driver::commands::problems;

/// The action that makes every correction of a file.
pub(crate) const FIX_ALL: CodeActionKind = CodeActionKind::SOURCE_FIX_ALL;

/// The command that makes the editor apply an edit, which is its argument.
pub(crate) const APPLY: &str = "verdic.apply";

/// The corrections of problems in a range, and the one that makes them all. The editor may want `only` some kinds.
pub(crate) fn actions(
    analysis: &Analysis,
    uri: &Uri,
    range: Range,
    only: Option<&[CodeActionKind]>,
) -> Vec<CodeAction> {
    let Some(file) = analysis.root() else { return Vec::new() };
    let (start, end) = (analysis.offset(file, range.start), analysis.offset(file, range.end));
    let diagnostics = problems(&analysis.session);
    let here = |diagnostic: &&Diagnostic| {
        let span = diagnostic.primary.span;
        span.file == file && span.start <= end && start <= span.end
    };
    let mut actions: Vec<CodeAction> = diagnostics
        .iter()
        .filter(here)
        .filter_map(|diagnostic| {
            let fix = diagnostic.fix.as_ref()?;
            Some(CodeAction {
                title: fix.help.clone(),
                kind: Some(CodeActionKind::QUICKFIX),
                diagnostics: Some(vec![shown(analysis, diagnostic)]),
                edit: Some(edit(uri, vec![text_edit(analysis, fix)])),
                is_preferred: Some(diagnostic.is_error()),
                ..CodeAction::default()
            })
        })
        .collect();
    let all = compatible(&diagnostics, file);
    // A single correction has its own action, unless the editor asks for this kind.
    if all.len() > usize::from(only.is_none()) {
        actions.push(CodeAction {
            title: "Apply all fixes in this file".to_owned(),
            kind: Some(FIX_ALL),
            edit: Some(edit(uri, all.into_iter().map(|fix| text_edit(analysis, fix)).collect())),
            ..CodeAction::default()
        });
    }
    let includes = |wanted: &CodeActionKind, kind: &CodeActionKind| {
        kind.as_str()
            .strip_prefix(wanted.as_str())
            .is_some_and(|rest| rest.is_empty() || rest.starts_with('.'))
    };
    let is_wanted =
        |kind: &CodeActionKind| only.is_none_or(|only| only.iter().any(|wanted| includes(wanted, kind)));
    actions.retain(|action| action.kind.as_ref().is_some_and(is_wanted));
    actions
}

/// The corrections of errors that do not change the same text.
fn compatible(diagnostics: &[Diagnostic], file: FileId) -> Vec<&Fix> {
    let errors = diagnostics.iter().filter(|diagnostic| diagnostic.is_error());
    let mut fixes: Vec<&Fix> = errors.filter_map(|error| error.fix.as_ref()).collect();
    fixes.retain(|fix| fix.span.file == file);
    fixes.sort_by_key(|fix| fix.span);
    let mut end = None;
    fixes.retain(|fix| {
        // Several clauses can be added at the same place.
        let adds_line = fix.span.start == fix.span.end && fix.text.starts_with(['\n', ';']);
        let free = end.is_none_or(|end| fix.span.start > end || (adds_line && fix.span.start == end));
        if free {
            end = Some(fix.span.end);
        }
        free
    });
    fixes
}

fn text_edit(analysis: &Analysis, fix: &Fix) -> TextEdit {
    TextEdit { range: analysis.range(fix.span), new_text: fix.text.clone() }
}

fn edit(uri: &Uri, edits: Vec<TextEdit>) -> WorkspaceEdit {
    #[allow(clippy::mutable_key_type, reason = "the protocol's type has addresses as keys")]
    let changes = std::iter::once((uri.clone(), edits)).collect();
    WorkspaceEdit { changes: Some(changes), ..WorkspaceEdit::default() }
}
