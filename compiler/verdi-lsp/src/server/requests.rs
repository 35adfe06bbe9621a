//! The requests of the editor, one line for each.

use super::{Answer, Server};
use crate::analysis::Analysis;
use crate::{actions, completion, flow, hints, hover, lenses, navigation, rename, symbols, tokens, uri};
use lsp_server::{ErrorCode, Request, Response};
use lsp_types::request::{self as r, Request as _};
use lsp_types::{
    CompletionResponse, GotoDefinitionResponse, PrepareRenameResponse, SemanticTokens, SemanticTokensResult,
    TextEdit, WorkspaceSymbolResponse,
};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::rc::Rc;
use verdi_diagnostics::{FileId, Span};

impl Server {
    pub(super) fn request(&mut self, mut request: Request) {
        self.spellings.incoming(&mut request.params);
        let abilities = self.abilities;
        match request.method.as_str() {
            r::HoverRequest::METHOD => self.answer::<r::HoverRequest>(request, |server, params| {
                Ok(server
                    .place(&params.text_document_position_params)
                    .and_then(|at| hover::hover(&at.analysis, at.file, at.offset, abilities.hover_markup)))
            }),
            r::GotoDefinition::METHOD => self.answer::<r::GotoDefinition>(request, |server, params| {
                let at = server.place(&params.text_document_position_params);
                Ok(at.map(|at| {
                    GotoDefinitionResponse::Array(navigation::definition(&at.analysis, at.file, at.offset))
                }))
            }),
            r::References::METHOD => self.answer::<r::References>(request, |server, params| {
                let Some(at) = server.place(&params.text_document_position) else { return Ok(None) };
                let wide = server.everywhere(&at);
                let Some(file) = wide.root() else { return Ok(None) };
                let places = navigation::uses(&wide, file, at.offset, params.context.include_declaration);
                Ok(Some(places.into_iter().filter_map(|place| wide.location(place)).collect()))
            }),
            r::DocumentHighlightRequest::METHOD => {
                self.answer::<r::DocumentHighlightRequest>(request, |server, params| {
                    let at = server.place(&params.text_document_position_params);
                    Ok(at.map(|at| navigation::highlights(&at.analysis, at.file, at.offset)))
                });
            }
            r::PrepareRenameRequest::METHOD => {
                self.answer::<r::PrepareRenameRequest>(request, |server, params| {
                    let Some(at) = server.place(&params) else { return Ok(None) };
                    let place = rename::renamed(&at.analysis, at.file, at.offset)?;
                    Ok(Some(PrepareRenameResponse::Range(at.analysis.range(place))))
                })
            }
            r::Rename::METHOD => self.answer::<r::Rename>(request, |server, params| {
                let Some(at) = server.place(&params.text_document_position) else { return Ok(None) };
                let wide = server.everywhere(&at);
                let edits =
                    rename::rename(&server.documents, &wide, at.offset, &params.new_name, server.encoding)?;
                Ok(Some(server.workspace_edit(edits)))
            }),
            r::Completion::METHOD => self.answer::<r::Completion>(request, |server, params| {
                let Some(at) = server.place(&params.text_document_position) else { return Ok(None) };
                let form =
                    completion::Form { snippets: abilities.snippets, markup: abilities.completion_markup };
                let mut items =
                    completion::completion(&server.documents, &at.analysis, &at.path, at.offset, form);
                items.iter_mut().for_each(|item| abilities.completion(item));
                Ok(Some(CompletionResponse::Array(items)))
            }),
            r::SignatureHelpRequest::METHOD => {
                self.answer::<r::SignatureHelpRequest>(request, |server, params| {
                    let at = server.place(&params.text_document_position_params);
                    Ok(at.and_then(|at| {
                        completion::signature(&server.documents, &at.analysis, &at.path, at.offset)
                    }))
                })
            }
            r::DocumentSymbolRequest::METHOD => {
                self.answer::<r::DocumentSymbolRequest>(request, |server, params| {
                    let file = server.file(&params.text_document.uri);
                    Ok(file.map(|(analysis, file)| {
                        abilities
                            .document_symbols(&params.text_document.uri, symbols::of_file(&analysis, file))
                    }))
                })
            }
            r::WorkspaceSymbolRequest::METHOD => {
                self.answer::<r::WorkspaceSymbolRequest>(request, |server, params| {
                    let mut found = symbols::of_folders(
                        &server.documents,
                        &server.folders,
                        &params.query,
                        server.encoding,
                    );
                    found.iter_mut().for_each(|symbol| abilities.workspace_symbol(symbol));
                    Ok(Some(WorkspaceSymbolResponse::Nested(found)))
                })
            }
            r::FoldingRangeRequest::METHOD => {
                self.answer::<r::FoldingRangeRequest>(request, |server, params| {
                    Ok(server
                        .file(&params.text_document.uri)
                        .map(|(analysis, file)| symbols::folds(&analysis, file)))
                })
            }
            r::SemanticTokensFullRequest::METHOD => {
                self.answer::<r::SemanticTokensFullRequest>(request, |server, params| {
                    let file = server.file(&params.text_document.uri);
                    let tokens = |(analysis, file): (Rc<Analysis>, FileId)| SemanticTokens {
                        result_id: None,
                        data: tokens::tokens(&analysis, file),
                    };
                    Ok(file.map(tokens).map(SemanticTokensResult::Tokens))
                });
            }
            r::InlayHintRequest::METHOD => self.answer::<r::InlayHintRequest>(request, |server, params| {
                let file = server.file(&params.text_document.uri);
                Ok(file.map(|(analysis, file)| hints::hints(&analysis, file, params.range)))
            }),
            r::CodeActionRequest::METHOD => self.answer::<r::CodeActionRequest>(request, |server, params| {
                let uri = params.text_document.uri;
                let Some((analysis, _)) = server.file(&uri) else { return Ok(None) };
                let found = actions::actions(&analysis, &uri, params.range, params.context.only.as_deref());
                Ok(Some(found.into_iter().map(|action| abilities.action(action)).collect()))
            }),
            r::CodeLensRequest::METHOD => self.answer::<r::CodeLensRequest>(request, |server, params| {
                let uri = params.text_document.uri;
                let version =
                    server.documents.get(&uri::to_path(&uri)).map_or(0, |document| document.version);
                let file = server.file(&uri);
                Ok(file
                    .map(|(analysis, file)| lenses::lenses(&analysis, file, &uri, version, &server.results)))
            }),
            r::Formatting::METHOD => self.answer::<r::Formatting>(request, |server, params| {
                let uri = params.text_document.uri;
                let line_end =
                    server.documents.get(&uri::to_path(&uri)).map_or("\n", |open| line_end(&open.text));
                Ok(server.file(&uri).and_then(|(analysis, file)| formatted(&analysis, file, line_end)))
            }),
            r::CallHierarchyPrepare::METHOD => {
                self.answer::<r::CallHierarchyPrepare>(request, |server, params| {
                    let at = server.place(&params.text_document_position_params);
                    Ok(at.map(|at| flow::prepare(&at.analysis, at.file, at.offset)))
                })
            }
            r::CallHierarchyIncomingCalls::METHOD => {
                self.answer::<r::CallHierarchyIncomingCalls>(request, |server, params| {
                    Ok(server.called(&params.item).map(|(analysis, place)| flow::incoming(&analysis, place)))
                });
            }
            r::CallHierarchyOutgoingCalls::METHOD => {
                self.answer::<r::CallHierarchyOutgoingCalls>(request, |server, params| {
                    Ok(server.called(&params.item).map(|(analysis, place)| flow::outgoing(&analysis, place)))
                });
            }
            r::ExecuteCommand::METHOD => self.execute(request),
            method => {
                let message = format!("there is no request `{method}`");
                self.send(Response::new_err(request.id, ErrorCode::MethodNotFound as i32, message));
            }
        }
    }

    /// Answers a request. A panic is a bug in the server, and does not end it.
    pub(super) fn answer<R: r::Request>(
        &mut self,
        request: Request,
        answer: impl FnOnce(&mut Self, R::Params) -> Answer<R::Result>,
    ) {
        let id = request.id;
        let params = match serde_json::from_value(request.params) {
            Ok(params) => params,
            Err(error) => {
                self.send(Response::new_err(id, ErrorCode::InvalidParams as i32, error.to_string()));
                return;
            }
        };
        let response = match catch_unwind(AssertUnwindSafe(|| answer(self, params))) {
            Ok(Ok(result)) => Response::new_ok(id, result),
            Ok(Err(message)) => Response::new_err(id, ErrorCode::RequestFailed as i32, message),
            Err(_) => {
                let message = "a bug in verdic: its report is in the log of the language server";
                Response::new_err(id, ErrorCode::InternalError as i32, message.to_owned())
            }
        };
        self.send(response);
    }
}

/// How the first line of a text ends.
fn line_end(text: &str) -> &'static str {
    let rest = text.trim_start_matches(|c| c != '\r' && c != '\n');
    ["\r\n", "\r"].into_iter().find(|end| rest.starts_with(end)).unwrap_or("\n")
}

/// The changes that format a file: one edit from the first line that differs to the last. `None` if it has errors.
fn formatted(analysis: &Analysis, file: FileId, line_end: &str) -> Option<Vec<TextEdit>> {
    let text = analysis.session.files.text(file);
    let mut new = verdi_syntax::format(text).ok()?;
    // The lines of a document end as the editor wants them to.
    if line_end == "\r\n" && !new.contains('\r') {
        new = new.replace('\n', "\r\n");
    }
    if new == text {
        return Some(Vec::new());
    }
    let common = |a: &mut dyn Iterator<Item = &str>, b: &mut dyn Iterator<Item = &str>| {
        a.zip(b).take_while(|(a, b)| a == b).map(|(a, _)| a.len()).sum::<usize>()
    };
    let start = common(&mut text.split_inclusive('\n'), &mut new.split_inclusive('\n'));
    let (old_rest, new_rest) = (&text[start..], &new[start..]);
    let end = common(&mut old_rest.split_inclusive('\n').rev(), &mut new_rest.split_inclusive('\n').rev());
    let place = Span::new(file, start as u32, (text.len() - end) as u32);
    let changed = &new[start..new.len() - end];
    // In the text of an analysis, a CR that stands alone has become LF.
    let new_text = if line_end == "\r" { changed.replace('\n', "\r") } else { changed.to_owned() };
    Some(vec![TextEdit { range: analysis.range(place), new_text }])
}
