//! Answers in the forms that the editor has offered to understand.

use super::abilities::Abilities;
use crate::actions::APPLY;
use lsp_types::{
    CodeAction, CodeActionOrCommand, Command, CompletionItem, CompletionItemKind, Diagnostic, DocumentSymbol,
    DocumentSymbolResponse, Location, SymbolInformation, SymbolKind, Uri, WorkspaceSymbol,
};
use serde_json::json;

impl Abilities {
    pub(super) fn diagnostic(self, diagnostic: &mut Diagnostic) {
        diagnostic.related_information.take_if(|_| !self.relates_diagnostics);
        diagnostic.tags.take_if(|_| !self.tags_diagnostics);
    }

    pub(super) fn completion(self, item: &mut CompletionItem) {
        item.label_details.take_if(|_| !self.details_labels);
        item.kind = item.kind.map(|kind| match kind {
            _ if self.any_completion => kind,
            CompletionItemKind::ENUM_MEMBER | CompletionItemKind::EVENT => CompletionItemKind::CONSTRUCTOR,
            CompletionItemKind::CONSTANT => CompletionItemKind::VALUE,
            CompletionItemKind::STRUCT => CompletionItemKind::CLASS,
            _ => kind,
        });
    }

    /// A correction as a command, for an editor that takes edits only that way.
    pub(super) fn action(self, mut action: CodeAction) -> CodeActionOrCommand {
        if self.applies_edits && !self.has_code_actions {
            let command = Command::new(action.title, APPLY.to_owned(), Some(vec![json!(action.edit)]));
            return CodeActionOrCommand::Command(command);
        }
        action.diagnostics.iter_mut().flatten().for_each(|diagnostic| self.diagnostic(diagnostic));
        CodeActionOrCommand::CodeAction(action)
    }

    pub(super) fn document_symbols(
        self,
        uri: &Uri,
        mut symbols: Vec<DocumentSymbol>,
    ) -> DocumentSymbolResponse {
        if !self.any_document_symbol {
            with_first_kinds(&mut symbols);
        }
        if self.nests_symbols {
            return DocumentSymbolResponse::Nested(symbols);
        }
        let mut flat = Vec::new();
        flatten(uri, symbols, None, &mut flat);
        DocumentSymbolResponse::Flat(flat)
    }

    pub(super) fn workspace_symbol(self, symbol: &mut WorkspaceSymbol) {
        if !self.any_workspace_symbol {
            symbol.kind = first_kind(symbol.kind);
        }
    }
}

/// The nearest kind that the protocol's first version has.
fn first_kind(kind: SymbolKind) -> SymbolKind {
    match kind {
        SymbolKind::ENUM_MEMBER | SymbolKind::EVENT => SymbolKind::CONSTRUCTOR,
        SymbolKind::STRUCT => SymbolKind::CLASS,
        _ => kind,
    }
}

fn with_first_kinds(symbols: &mut [DocumentSymbol]) {
    for symbol in symbols {
        symbol.kind = first_kind(symbol.kind);
        with_first_kinds(symbol.children.as_deref_mut().unwrap_or_default());
    }
}

fn flatten(
    uri: &Uri,
    symbols: Vec<DocumentSymbol>,
    container: Option<&str>,
    into: &mut Vec<SymbolInformation>,
) {
    for DocumentSymbol { name, kind, range, children, .. } in symbols {
        #[allow(deprecated, reason = "the protocol's type still has the field")]
        into.push(SymbolInformation {
            name: name.clone(),
            kind,
            tags: None,
            deprecated: None,
            location: Location { uri: uri.clone(), range },
            container_name: container.map(str::to_owned),
        });
        flatten(uri, children.unwrap_or_default(), Some(&name), into);
    }
}
