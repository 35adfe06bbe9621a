//! What the editor shows about a name or a keyword.

use crate::analysis::Analysis;
use crate::keywords;
use lsp_types::{Hover, HoverContents, MarkupContent, MarkupKind};
use verdi_core::{Op, SigTy, Surface};
use verdi_diagnostics::render::markdown::{code_block, doc_comment};
use verdi_diagnostics::{FileId, Span};
use verdi_syntax::editor::{TokenClass, classes};

/// The most characters of a declaration that are shown.
const DECLARATION_MAX: usize = 600;

/// The kind of text that the editor shows.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) enum Markup {
    #[default]
    Plain,
    Markdown,
}

impl Markup {
    pub(crate) fn content(self, value: String) -> MarkupContent {
        let kind = match self {
            Self::Plain => MarkupKind::PlainText,
            Self::Markdown => MarkupKind::Markdown,
        };
        MarkupContent { kind, value }
    }

    /// Some code, and what is said about it.
    fn text(self, code: &str, doc: &str) -> String {
        let (code, doc) = match self {
            Self::Plain => (code.to_owned(), doc.to_owned()),
            Self::Markdown => (code_block("verdi", code), doc_comment(doc)),
        };
        if doc.is_empty() { code } else { format!("{code}\n\n{doc}") }
    }
}

pub(crate) fn hover(analysis: &Analysis, file: FileId, offset: u32, markup: Markup) -> Option<Hover> {
    let operations = &analysis.session.names.operations;
    let operation = operations.iter().find(|(span, _)| span.file == file && span.touches(offset));
    let of_operation = || operation.and_then(|(place, op)| Some((*place, operation_text(*op, markup)?)));
    let of_name = || {
        let symbol = analysis.symbol(file, offset)?;
        let texts: Vec<String> =
            symbol.declarations.iter().filter_map(|at| declaration_text(analysis, *at, markup)).collect();
        (!texts.is_empty()).then(|| (symbol.place, texts.join("\n\n---\n\n")))
    };
    let of_keyword = || {
        let words = classes(file, analysis.session.files.text(file)).into_iter();
        let mut words = words.filter(|(class, _)| matches!(class, TokenClass::Keyword | TokenClass::Name));
        let (_, place) = words.rfind(|(_, span)| span.touches(offset))?;
        // `not in` is one token.
        let word = analysis.session.files.slice(place).split_whitespace().next()?;
        let (form, meaning) = keywords::explanation(word)?;
        Some((place, markup.text(form, meaning)))
    };
    let (place, text) = of_operation().or_else(of_name).or_else(of_keyword)?;
    Some(Hover { contents: HoverContents::Markup(markup.content(text)), range: Some(analysis.range(place)) })
}

/// The declaration with its documentation.
pub(crate) fn declaration_text(analysis: &Analysis, place: Span, markup: Markup) -> Option<String> {
    if let Some(declaration) = analysis.declaration(place) {
        let source = clipped(analysis.session.files.slice(declaration.head));
        let of = declaration.of.as_ref().map(|of| format!("\n\nin `{of}`")).unwrap_or_default();
        return Some(markup.text(&source, &declaration.doc) + &of);
    }
    let local = &analysis.local(place)?.local;
    Some(markup.text(&format!("{}: {}", local.name, analysis.session.program.show_ty(&local.ty)), ""))
}

fn clipped(source: &str) -> String {
    match source.char_indices().nth(DECLARATION_MAX) {
        Some((end, _)) => format!("{}…", &source[..end]),
        None => source.to_owned(),
    }
}

fn operation_text(op: Op, markup: Markup) -> Option<String> {
    let info = op.info();
    let (receiver, params) =
        info.params.split_first().map_or((None, info.params), |(first, rest)| (Some(first), rest));
    let listed = |params: &[SigTy]| params.iter().map(type_text).collect::<Vec<_>>().join(", ");
    let head = match info.surface {
        Surface::Method(name) | Surface::Mutator(name) => {
            let receiver = receiver.map(type_text).unwrap_or_default();
            format!("{receiver}.{name}({})", listed(params))
        }
        Surface::Function(name) => format!("{name}({})", listed(info.params)),
        Surface::Property(name) | Surface::Operator(name) => name.to_owned(),
        Surface::Internal => return None,
    };
    Some(markup.text(&format!("{head}: {}", type_text(&info.result)), info.doc))
}

/// A type of a signature. `A` and `B` stand for any types.
fn type_text(ty: &SigTy) -> String {
    match ty {
        SigTy::Bool => "bool".to_owned(),
        SigTy::Int => "int".to_owned(),
        SigTy::Str => "string".to_owned(),
        SigTy::Node => "Node".to_owned(),
        SigTy::A => "A".to_owned(),
        SigTy::B => "B".to_owned(),
        SigTy::List(t) => format!("List<{}>", type_text(t)),
        SigTy::Set(t) => format!("Set<{}>", type_text(t)),
        SigTy::Map(k, v) => format!("Map<{}, {}>", type_text(k), type_text(v)),
        SigTy::Option(t) => format!("Option<{}>", type_text(t)),
        SigTy::Pair(a, b) => format!("({}, {})", type_text(a), type_text(b)),
    }
}
