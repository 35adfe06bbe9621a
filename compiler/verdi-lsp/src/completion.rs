//! What can be written at the cursor.
//!
//! The checker looks up the name at the cursor like any other, and offers all that it could have found. The line around
//! it is often incomplete, so it is completed first: with a name if there is none, the brackets that are missing, and
//! the rest of such a line. The first completion with which the checker gets to the name is used.

use crate::analysis::Analysis;
use crate::documents::Documents;
use crate::hover::{Markup, declaration_text};
use crate::snippets;
use lsp_types::{
    CompletionItem, CompletionItemKind, CompletionItemLabelDetails, CompletionTextEdit, Documentation,
    InsertTextFormat, ParameterInformation, ParameterLabel, Range, SignatureHelp, SignatureInformation,
    TextEdit,
};
use smol_str::SmolStr;
use std::path::Path;
use verdi_diagnostics::{FileId, Span};
use verdi_driver::Session;
use verdi_hir::editor::{Completion, Offer, OfferKind, Signature};
use verdi_syntax::editor::{TokenClass, classes, first_words};

/// The name that is written where there is none.
const PLACEHOLDER: &str = "here__";

/// The name that is written after `answer`, which is a keyword only before a capital letter.
const CALL_PLACEHOLDER: &str = "Here__";

/// What the editor can do with an item.
#[derive(Clone, Copy)]
pub(crate) struct Form {
    /// Whether it can have gaps to fill in.
    pub(crate) snippets: bool,
    pub(crate) markup: Markup,
}

/// The name at the cursor.
struct Cursor<'t> {
    text: &'t str,
    start: usize,
    end: usize,
    /// The line before the name.
    before: &'t str,
    /// The line after it.
    after: &'t str,
}

impl<'t> Cursor<'t> {
    /// `None` in a comment or string.
    fn new(text: &'t str, offset: usize) -> Option<Self> {
        let is_part = |c: char| c.is_ascii_alphanumeric() || c == '_';
        let start = offset - text[..offset].chars().rev().take_while(|c| is_part(*c)).count();
        let end = offset + text[offset..].chars().take_while(|c| is_part(*c)).count();
        let line = text[..start].rfind('\n').map_or(0, |at| at + 1);
        let after = text[end..].split('\n').next().unwrap_or_default();
        let quiet = classes(FileId::default(), text).into_iter().any(|(class, span)| {
            let inside = (span.start as usize) < offset && offset <= span.end as usize;
            match class {
                TokenClass::Comment => inside,
                TokenClass::String => inside && offset < span.end as usize,
                TokenClass::Number => inside,
                TokenClass::Keyword | TokenClass::Name => false,
            }
        });
        (!quiet).then_some(Self { text, start, end, before: &text[line..start], after })
    }

    /// How many bytes after the name belong to the brackets around it, and which of those the line does not close.
    fn enclosing(&self) -> (usize, String) {
        let mut open = Vec::new();
        let step = |open: &mut Vec<char>, c: char| match c {
            '(' => open.push(')'),
            '[' => open.push(']'),
            ')' | ']' => _ = open.pop(),
            _ => {}
        };
        self.before.chars().for_each(|c| step(&mut open, c));
        let mut closed = 0;
        for (at, c) in self.after.char_indices() {
            // The name may be that of a call.
            if open.is_empty() && (at, c) != (0, '(') {
                break;
            }
            step(&mut open, c);
            if matches!(c, ')' | ']') {
                closed = at + 1;
            }
        }
        (closed, open.into_iter().rev().collect())
    }

    /// The statement or declaration before the name, if several are on the line.
    fn statement(&self) -> &'t str {
        let start = self.before.rfind(['{', ';', '>']).map_or(0, |at| at + 1);
        self.before[start..].trim_start()
    }

    /// What may be missing after the name, the likely ones first.
    fn endings(&self) -> Vec<&'static str> {
        let first = self.statement().split_whitespace().next().unwrap_or_default();
        let likely: &[&str] = match first {
            // Without its nodes, such a step of a test would take a value, and not a pattern.
            "deliver" | "drop" | "duplicate" => return vec![" from self to self", "", " to self"],
            "send" => &[" to self"],
            "broadcast" => &[" to Node"],
            "on" | "if" | "for" | "match" | "fn" | "proc" | "restrict" => &[" {}", " = 0 {}", " in self {}"],
            "bound" => &[" <= 0"],
            "domain" => &[".x = []", " = []"],
            "check" | "test" => &[" {}", " under async {}"],
            "refines" => &[" under async"],
            "state" | "durable" | "ghost" | "let" | "var" => &[" = 0", " = \"\""],
            "input" | "timeout" => &[" at self", " = \"\""],
            "call" | "output" => &[" = \"\""],
            "program" => &[" {}"],
            "reaches" | "invariant" | "liveness" => &[": true", " ~> true"],
            "network" => &[" {}"],
            "node" => &[" {}", ">", " is http {}"],
            _ => &[" => {}", " {}", " := 0"],
        };
        std::iter::once("").chain(likely.iter().copied()).collect()
    }

    /// The text with the name and this ending, and the place of the name.
    fn completed(&self, ending: &str) -> (String, usize, usize) {
        let is_answer = self.before.split_whitespace().next_back() == Some("answer");
        let placeholder = if is_answer { CALL_PLACEHOLDER } else { PLACEHOLDER };
        let name = if self.start == self.end { placeholder } else { &self.text[self.start..self.end] };
        let (length, brackets) = self.enclosing();
        let (inside, rest) = self.text[self.end..].split_at(length);
        let text = format!("{}{name}{inside}{brackets}{ending}{rest}", &self.text[..self.start]);
        (text, self.start, self.start + name.len())
    }
}

/// The offers of the checker at the cursor.
fn ask(documents: &Documents, path: &Path, cursor: &Cursor<'_>) -> Completion {
    let mut best = Completion::default();
    for ending in cursor.endings() {
        let (text, start, end) = cursor.completed(ending);
        let texts = documents.with([(path.to_owned(), text)]);
        let found = Session::complete(&texts, path, start as u32..end as u32);
        if !found.offers.is_empty() {
            return found;
        }
        if best.signature.is_none() {
            best = found;
        }
    }
    best
}

pub(crate) fn completion(
    documents: &Documents,
    analysis: &Analysis,
    path: &Path,
    offset: u32,
    form: Form,
) -> Vec<CompletionItem> {
    let Some(file) = analysis.root() else { return Vec::new() };
    let text = analysis.session.files.text(file);
    let Some(cursor) = Cursor::new(text, offset as usize) else { return Vec::new() };
    let range = analysis.range(Span::new(file, cursor.start as u32, cursor.end as u32));
    let required = snippets::required_words(cursor.statement());
    if !required.is_empty() {
        return required.iter().map(|word| keyword(word, range)).collect();
    }
    let mut items = words(&cursor, range, form.snippets);
    let at_start = !items.is_empty();

    let found = ask(documents, path, &cursor);
    if found.signature.is_some_and(|signature| expects_function(&cursor, &signature)) {
        items.push(if form.snippets {
            snippet("fn", snippets::LITERAL, range)
        } else {
            keyword("fn", range)
        });
    }

    let offers = found.offers;
    for (at, offer) in offers.iter().enumerate() {
        // At the start of a line of statements, a keyword is as likely as a name.
        let order = format!("{}{at:04}", if offer.fits { 'a' } else { 'c' });
        items.push(item(
            analysis,
            offer,
            range,
            order,
            Form { snippets: form.snippets && !at_start, ..form },
        ));
    }
    if offers.is_empty() && !at_start {
        let next = snippets::later_words(cursor.statement());
        items.extend(next.iter().map(|word| keyword(word, range)));
    }
    items
}

/// The keywords that can begin the line of the cursor, and the lines that they begin.
fn words(cursor: &Cursor<'_>, range: Range, with_gaps: bool) -> Vec<CompletionItem> {
    if !cursor.before.trim_end().is_empty() && !cursor.before.trim_end().ends_with(['{', ';']) {
        return Vec::new();
    }
    let (text, start, _) = cursor.completed("");
    let mut items = Vec::new();
    let words = first_words(&text, start as u32).unwrap_or_default();
    // In a `program`, these words begin other lines than those of the snippets.
    let with_gaps = with_gaps && !words.contains(&"reset") && words != ["node"];
    for word in words {
        items.push(keyword(word, range));
        if let Some(line) = snippets::of_line(word).filter(|_| with_gaps) {
            items.push(snippet(word, line, range));
        }
    }
    items
}

/// Whether the cursor begins the argument for a parameter with a function type.
fn expects_function(cursor: &Cursor<'_>, signature: &Signature) -> bool {
    let begins_argument = cursor.text[..cursor.start].trim_end().ends_with(['(', ',', ':']);
    begins_argument && signature.parameters.get(signature.active).is_some_and(|it| it.contains(": fn("))
}

fn snippet(word: &str, (shown, text): (&str, &str), range: Range) -> CompletionItem {
    CompletionItem {
        label: shown.to_owned(),
        kind: Some(CompletionItemKind::SNIPPET),
        filter_text: Some(word.to_owned()),
        sort_text: Some(format!("b{word}~")),
        insert_text_format: Some(InsertTextFormat::SNIPPET),
        text_edit: Some(edit(range, text.to_owned())),
        ..CompletionItem::default()
    }
}

fn keyword(word: &str, range: Range) -> CompletionItem {
    CompletionItem {
        label: word.to_owned(),
        kind: Some(CompletionItemKind::KEYWORD),
        sort_text: Some(format!("b{word}")),
        text_edit: Some(edit(range, word.to_owned())),
        ..CompletionItem::default()
    }
}

fn edit(range: Range, new_text: String) -> CompletionTextEdit {
    CompletionTextEdit::Edit(TextEdit { range, new_text })
}

fn item_kind(kind: OfferKind) -> CompletionItemKind {
    match kind {
        OfferKind::Variable | OfferKind::Parameter => CompletionItemKind::VARIABLE,
        OfferKind::Field | OfferKind::Label => CompletionItemKind::FIELD,
        OfferKind::Constructor => CompletionItemKind::ENUM_MEMBER,
        OfferKind::Message | OfferKind::Call | OfferKind::Input | OfferKind::Output => {
            CompletionItemKind::EVENT
        }
        OfferKind::Method | OfferKind::Proc | OfferKind::Rule => CompletionItemKind::METHOD,
        OfferKind::Function => CompletionItemKind::FUNCTION,
        OfferKind::NodeKind | OfferKind::System => CompletionItemKind::CLASS,
        OfferKind::Timer => CompletionItemKind::CONSTANT,
        OfferKind::Property => CompletionItemKind::VALUE,
        OfferKind::Network | OfferKind::Transformer => CompletionItemKind::MODULE,
        OfferKind::Type => CompletionItemKind::STRUCT,
        OfferKind::Word => CompletionItemKind::KEYWORD,
    }
}

fn item(analysis: &Analysis, offer: &Offer, range: Range, order: String, form: Form) -> CompletionItem {
    let name = &offer.name;
    let text = match (&offer.arguments, offer.kind) {
        (_, OfferKind::Label) => format!("{name}: "),
        (Some(arguments), _) if form.snippets => {
            let labelled = matches!(
                offer.kind,
                OfferKind::Constructor
                    | OfferKind::Message
                    | OfferKind::Call
                    | OfferKind::Input
                    | OfferKind::Output
            );
            let gap = |(at, argument): (usize, &SmolStr)| match labelled && !argument.is_empty() {
                true => format!("{argument}: ${{{}:{argument}}}", at + 1),
                false => format!("${{{}:{argument}}}", at + 1),
            };
            let gaps: Vec<String> = arguments.iter().enumerate().map(gap).collect();
            format!("{name}({})$0", gaps.join(", "))
        }
        _ => name.to_string(),
    };
    // The declaration is that of the text before it was completed, which has the same places before the cursor.
    let known = offer.declaration.filter(|span| analysis.session.files.slice(*span) == *name);
    let documentation = known
        .and_then(|span| declaration_text(analysis, span, form.markup))
        .map(|value| Documentation::MarkupContent(form.markup.content(value)));
    CompletionItem {
        label: name.to_string(),
        label_details: (!offer.detail.is_empty())
            .then(|| CompletionItemLabelDetails { detail: None, description: Some(offer.detail.clone()) }),
        detail: (!offer.detail.is_empty()).then(|| offer.detail.clone()),
        kind: Some(item_kind(offer.kind)),
        documentation,
        sort_text: Some(order),
        preselect: None,
        insert_text_format: Some(if text.contains("$0") {
            InsertTextFormat::SNIPPET
        } else {
            InsertTextFormat::PLAIN_TEXT
        }),
        text_edit: Some(edit(range, text)),
        ..CompletionItem::default()
    }
}

/// The call around the cursor.
pub(crate) fn signature(
    documents: &Documents,
    analysis: &Analysis,
    path: &Path,
    offset: u32,
) -> Option<SignatureHelp> {
    let text = analysis.session.files.text(analysis.root()?);
    let cursor = Cursor::new(text, offset as usize)?;
    let Signature { callee, parameters, result, active } = ask(documents, path, &cursor).signature?;
    let result = result.map(|result| format!(": {result}")).unwrap_or_default();
    let label = format!("{callee}({}){result}", parameters.join(", "));
    let parameter =
        |parameter| ParameterInformation { label: ParameterLabel::Simple(parameter), documentation: None };
    let information = SignatureInformation {
        label,
        documentation: None,
        parameters: Some(parameters.into_iter().map(parameter).collect()),
        active_parameter: Some(active as u32),
    };
    Some(SignatureHelp {
        signatures: vec![information],
        active_signature: Some(0),
        active_parameter: Some(active as u32),
    })
}
