//! What the editor can do, and what the server can.

use super::Server;
use crate::hover::Markup;
use crate::lenses::{EXPLORE, RUN, SHOW};
use crate::{actions, tokens, uri};
use lsp_types::{
    CallHierarchyServerCapability, CodeActionKind, CodeActionOptions, CodeActionProviderCapability,
    CodeLensOptions, CompletionOptions, ExecuteCommandOptions, FoldingRangeProviderCapability,
    HoverProviderCapability, OneOf, RenameOptions, SaveOptions, SemanticTokensFullOptions,
    SemanticTokensOptions, ServerCapabilities, SignatureHelpOptions, TextDocumentSyncCapability,
    TextDocumentSyncKind, TextDocumentSyncOptions, TextDocumentSyncSaveOptions,
};
use serde_json::Value;
use std::path::PathBuf;

/// What the editor can do.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Abilities {
    pub(super) snippets: bool,
    pub(super) shows_documents: bool,
    pub(super) refreshes_lenses: bool,
    pub(super) shows_progress: bool,
    pub(super) watches_files: bool,
    /// Whether it draws the reports of runs itself.
    pub(super) draws: bool,
    pub(super) versions_edits: bool,
    pub(super) applies_edits: bool,
    pub(super) prepares_renames: bool,
    pub(super) has_code_actions: bool,
    pub(super) nests_symbols: bool,
    /// Whether it copes with the kinds that the protocol's first version does not have.
    pub(super) any_document_symbol: bool,
    pub(super) any_workspace_symbol: bool,
    pub(super) any_completion: bool,
    pub(super) details_labels: bool,
    pub(super) relates_diagnostics: bool,
    pub(super) tags_diagnostics: bool,
    pub(super) hover_markup: Markup,
    pub(super) completion_markup: Markup,
}

impl Abilities {
    /// Reads the parameters of `initialize`. What is missing there or cannot be read is not offered.
    pub(super) fn of(params: &Value) -> Self {
        let at = |path: &str| params["capabilities"].pointer(path).unwrap_or(&Value::Null);
        let has = |path: &str| *at(path) == true;
        let lists = |path: &str| at(path).is_array();
        let markup = |path: &str| match at(path).as_array() {
            Some(kinds) if kinds.iter().any(|kind| kind == "markdown") => Markup::Markdown,
            _ => Markup::Plain,
        };
        Self {
            snippets: has("/textDocument/completion/completionItem/snippetSupport"),
            shows_documents: has("/window/showDocument/support"),
            refreshes_lenses: has("/workspace/codeLens/refreshSupport"),
            shows_progress: has("/window/workDoneProgress"),
            watches_files: has("/workspace/didChangeWatchedFiles/dynamicRegistration"),
            draws: params["initializationOptions"]["drawsReports"] == true,
            versions_edits: has("/workspace/workspaceEdit/documentChanges"),
            applies_edits: has("/workspace/applyEdit"),
            prepares_renames: has("/textDocument/rename/prepareSupport"),
            has_code_actions: at("/textDocument/codeAction/codeActionLiteralSupport").is_object(),
            nests_symbols: has("/textDocument/documentSymbol/hierarchicalDocumentSymbolSupport"),
            any_document_symbol: lists("/textDocument/documentSymbol/symbolKind/valueSet"),
            any_workspace_symbol: lists("/workspace/symbol/symbolKind/valueSet"),
            any_completion: lists("/textDocument/completion/completionItemKind/valueSet"),
            details_labels: has("/textDocument/completion/completionItem/labelDetailsSupport"),
            relates_diagnostics: has("/textDocument/publishDiagnostics/relatedInformation"),
            tags_diagnostics: lists("/textDocument/publishDiagnostics/tagSupport/valueSet"),
            hover_markup: markup("/textDocument/hover/contentFormat"),
            completion_markup: markup("/textDocument/completion/completionItem/documentationFormat"),
        }
    }
}

/// The folders that the editor has open.
pub(super) fn folders_of(params: &Value) -> Vec<PathBuf> {
    let path = |address: &Value| Some(uri::to_path(&uri::normal(address.as_str()?)?));
    let folders = params["workspaceFolders"].as_array().into_iter().flatten();
    let folders: Vec<PathBuf> = folders.filter_map(|folder| path(&folder["uri"])).collect();
    // Older editors send nothing else.
    let root = path(&params["rootUri"]).or_else(|| params["rootPath"].as_str().map(PathBuf::from));
    if folders.is_empty() { root.into_iter().collect() } else { folders }
}

impl Server {
    pub(super) fn capabilities(&self) -> ServerCapabilities {
        let words = |text: &[&str]| Some(text.iter().map(ToString::to_string).collect());
        ServerCapabilities {
            position_encoding: Some(self.encoding.kind()),
            text_document_sync: Some(TextDocumentSyncCapability::Options(TextDocumentSyncOptions {
                open_close: Some(true),
                change: Some(TextDocumentSyncKind::INCREMENTAL),
                save: Some(TextDocumentSyncSaveOptions::SaveOptions(SaveOptions {
                    include_text: Some(false),
                })),
                ..TextDocumentSyncOptions::default()
            })),
            hover_provider: Some(HoverProviderCapability::Simple(true)),
            completion_provider: Some(CompletionOptions {
                trigger_characters: words(&["."]),
                ..CompletionOptions::default()
            }),
            signature_help_provider: Some(SignatureHelpOptions {
                trigger_characters: words(&["(", ","]),
                ..SignatureHelpOptions::default()
            }),
            definition_provider: Some(OneOf::Left(true)),
            references_provider: Some(OneOf::Left(true)),
            document_highlight_provider: Some(OneOf::Left(true)),
            document_symbol_provider: Some(OneOf::Left(true)),
            workspace_symbol_provider: Some(OneOf::Left(true)),
            code_action_provider: Some(match self.abilities.has_code_actions {
                true => CodeActionProviderCapability::Options(CodeActionOptions {
                    code_action_kinds: Some(vec![CodeActionKind::QUICKFIX, actions::FIX_ALL]),
                    ..CodeActionOptions::default()
                }),
                false => CodeActionProviderCapability::Simple(true),
            }),
            code_lens_provider: Some(CodeLensOptions { resolve_provider: Some(false) }),
            document_formatting_provider: Some(OneOf::Left(true)),
            rename_provider: Some(match self.abilities.prepares_renames {
                true => OneOf::Right(RenameOptions {
                    prepare_provider: Some(true),
                    work_done_progress_options: Default::default(),
                }),
                false => OneOf::Left(true),
            }),
            folding_range_provider: Some(FoldingRangeProviderCapability::Simple(true)),
            execute_command_provider: Some(ExecuteCommandOptions {
                commands: [RUN, SHOW, EXPLORE, actions::APPLY].map(str::to_owned).into(),
                ..ExecuteCommandOptions::default()
            }),
            call_hierarchy_provider: Some(CallHierarchyServerCapability::Simple(true)),
            semantic_tokens_provider: Some(
                SemanticTokensOptions {
                    legend: tokens::legend(),
                    full: Some(SemanticTokensFullOptions::Bool(true)),
                    ..SemanticTokensOptions::default()
                }
                .into(),
            ),
            inlay_hint_provider: Some(OneOf::Left(true)),
            ..ServerCapabilities::default()
        }
    }
}
