//! Parsing and formatting.
//!
//! [`parse`] and [`parse_steps`] return a syntax tree and all errors of the text. They do no I/O, never panic, and
//! take time linear in the length of the text. Names in the tree are not resolved: see [`ast`].
//!
//! The steps:
//!
//! 1. `lexer` reads tokens (`token`, with logos). It attaches doc comments to the tokens after them, and reports
//!    errors in single tokens.
//! 2. `brackets` matches brackets. If one is missing or too many, indentation shows which. After this step brackets
//!    balance, and are nested at most [`MAX_DEPTH`] deep.
//! 3. `layout` decides which line ends terminate something, and which words are keywords. Its documentation has the
//!    rules, `blocks` the tables.
//! 4. `recover` runs the LALRPOP parser (`grammar.lalrpop`, with its actions in `builder`) on one item at a time.
//!    After an error it replaces the innermost line around it and parses the item again, so that one mistake causes
//!    one message.
//! 5. `explain` and `slips` make messages of the tokens at which the parser stopped.
//!
//! [`format()`] and [`editor`] use the tokens of steps 1 to 3.

use std::borrow::Cow;
use verdi_diagnostics::codes::{V0112, V0113};
use verdi_diagnostics::{Diagnostic, FileId, Span};

pub mod ast;
pub mod editor;

mod blocks;
mod brackets;
mod builder;
mod combine;
mod divisions;
mod explain;
mod foreign;
mod format;
mod layout;
mod lexer;
mod literal;
mod names;
mod recover;
mod slips;
mod token;

pub use foreign::CHANNELS;
pub use format::format;
pub use names::{called_names, free_names, names};
pub use slips::{keywords, reserved_words};

#[allow(clippy::all, clippy::pedantic, missing_docs, unused, unreachable_pub, clippy::unwrap_used)]
mod grammar {
    include!(concat!(env!("OUT_DIR"), "/grammar.rs"));
}

/// The deepest nesting of expressions, blocks, patterns and types. The parser reports what is deeper and replaces it
/// with an `Error` node, so that recursion over a tree cannot overflow the stack.
pub const MAX_DEPTH: u16 = 200;

/// The largest size of a file, in bytes.
pub const FILE_BYTES_MAX: usize = 16 << 20;

/// The most errors that are reported for a file.
pub const ERRORS_MAX: usize = 100;

/// A parsed file.
#[derive(Clone, Debug, Default)]
pub struct Parse {
    /// The tree. Parts with errors are `Error` nodes.
    pub module: ast::Module,
    /// The errors, in the order of the text.
    pub diagnostics: Vec<Diagnostic>,
}

/// Parses a file. Errors are part of the result.
pub fn parse(file: FileId, text: &str) -> Parse {
    if let Some(error) = too_large(file, text.len()) {
        return Parse { diagnostics: vec![error], ..Parse::default() };
    }
    let (module, diagnostics) =
        read(file, text, blocks::BlockKind::File, |parser, tokens| parser.module(tokens));
    Parse { module, diagnostics }
}

/// Parses a script: steps as in a test, one on each line.
pub fn parse_steps(file: FileId, text: &str) -> (Vec<ast::TestStep>, Vec<Diagnostic>) {
    if let Some(error) = too_large(file, text.len()) {
        return (Vec::new(), vec![error]);
    }
    read(file, text, blocks::BlockKind::Steps, |parser, tokens| parser.steps(tokens))
}

/// The microseconds of a duration as programs write it, such as `150ms`.
pub fn duration(text: &str) -> Option<u64> {
    literal::duration(text).ok()
}

/// The tokens of a text, comments and line ends included. Each has its text, or a description such as `a number`.
pub fn tokens(file: FileId, text: &str) -> Vec<(&'static str, Span)> {
    lexer::raw(text).map(|(tok, start, end)| (tok.text(), Span::new(file, start, end))).collect()
}

/// Source text on one line, without its comments. Strings stay as they are.
pub fn one_line(text: &str) -> String {
    let (mut line, mut last) = (String::new(), None);
    for (tok, start, end) in lexer::raw(text) {
        let word = text[start as usize..end as usize].trim();
        if !word.is_empty() && !matches!(tok, token::Tok::Comment | token::Tok::Doc) {
            line.extend(last.replace(end).filter(|last| *last < start).map(|_| ' '));
            line.push_str(word);
        }
    }
    line
}

/// The text of a program or script, for all other functions of this crate. If it is not UTF-8, the error has the offset of
/// the first wrong byte.
///
/// A line ends with LF, CR LF or CR, as in editors. A CR that stands alone is replaced by LF, which moves no other byte,
/// so nothing after this function needs to know that it ends a line.
pub fn decode(file: FileId, bytes: &[u8]) -> Result<Cow<'_, str>, Box<Diagnostic>> {
    if let Some(error) = too_large(file, bytes.len()) {
        return Err(Box::new(error));
    }
    let valid = bytes.utf8_chunks().next().map_or("", |chunk| chunk.valid());
    let text = with_line_feeds(valid);
    let Some(byte) = bytes.get(valid.len()) else { return Ok(text) };
    let (at, line) = (valid.len(), text.matches('\n').count() + 1);
    let message = format!("this file is not UTF-8: the byte at offset {at} (line {line}) is 0x{byte:02X}");
    Err(Box::new(Diagnostic::error(V0113, Span::new(file, 0, 0), message).note("save the file as UTF-8")))
}

fn with_line_feeds(text: &str) -> Cow<'_, str> {
    if !text.contains('\r') {
        return Cow::Borrowed(text);
    }
    let parts: Vec<String> = text.split("\r\n").map(|part| part.replace('\r', "\n")).collect();
    Cow::Owned(parts.join("\r\n"))
}

fn too_large(file: FileId, bytes: usize) -> Option<Diagnostic> {
    let message =
        format!("this file has more than {FILE_BYTES_MAX} bytes, which is the most that is allowed");
    (bytes > FILE_BYTES_MAX).then(|| Diagnostic::error(V0112, Span::new(file, 0, 0), message))
}

fn read<T>(
    file: FileId,
    text: &str,
    block: blocks::BlockKind,
    run: impl FnOnce(&mut recover::LineParser<'_>, &[token::Spanned]) -> T,
) -> (T, Vec<Diagnostic>) {
    let mut lexed = lexer::lex(file, text);
    let brackets = brackets::match_brackets(file, text, &lexed.tokens);
    // A file with so many wrong characters or brackets is not a program, and more errors would not help.
    let hopeless = lexed.diagnostics.len().max(brackets.diagnostics.len()) > ERRORS_MAX;
    let tokens = if hopeless { Vec::new() } else { layout::layout(text, &lexed.tokens, &brackets, block) };
    lexed.diagnostics.extend(brackets.diagnostics);
    lexed.diagnostics.extend(foreign::report_keywords(file, text, &tokens));
    let too_deep = !brackets.too_deep.is_empty();
    let mut parser = recover::LineParser::new(file, text, &lexed.docs, lexed.diagnostics, too_deep);
    let result = run(&mut parser, &tokens);
    let errors = parser.finish();
    let divisions =
        if errors.is_empty() { Vec::new() } else { divisions::hidden_by_comments(file, text, &errors) };
    (result, if divisions.is_empty() { errors } else { divisions.into_iter().take(ERRORS_MAX).collect() })
}
