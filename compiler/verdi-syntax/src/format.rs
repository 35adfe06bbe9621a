//! The formatter.
//!
//! It works on tokens, not on the tree, so comments stay where they are. It keeps line breaks, which may terminate
//! statements, and at most one blank line in a row. It changes indentation, the spaces between tokens and the ends of
//! lines. The result is read again. If a token or line end has another meaning there, the text is returned unchanged.
//!
//! # Indentation
//!
//! The contents of a bracket are indented by two spaces, relative to the line with the bracket. If the bracket
//! belongs to a declaration, `if`, `for` or `match` at the start of a line, they are relative to that line, so that
//! its head can take several lines. A line that continues a statement is indented by two more.

mod spacing;

use verdi_diagnostics::{Diagnostic, FileId};

use crate::blocks::BlockKind;
use crate::brackets::match_brackets;
use crate::layout::layout;
use crate::lexer::{lex, raw};
use crate::parse;
use crate::token::{Spanned, Tok};
use spacing::{Spacing, has_space_before};

/// Formats a file.
///
/// # Errors
/// The syntax errors of the text, if there are any.
pub fn format(text: &str) -> Result<String, Vec<Diagnostic>> {
    let diagnostics = parse(FileId::default(), text).diagnostics;
    if !diagnostics.is_empty() {
        return Err(diagnostics);
    }
    Ok(rewrite(text).unwrap_or_else(|| text.to_owned()))
}

/// The formatted text. `None` if its meaning has changed.
fn rewrite(text: &str) -> Option<String> {
    let tokens = grammar_tokens(text);
    let formatted = Writer::new(&format_tokens(text, &tokens)).write();
    let unchanged = signature(&formatted, &grammar_tokens(&formatted)) == signature(text, &tokens);
    unchanged.then_some(formatted)
}

/// The tokens that the grammar reads.
fn grammar_tokens(text: &str) -> Vec<Spanned> {
    let lexed = lex(FileId::default(), text);
    let brackets = match_brackets(FileId::default(), text, &lexed.tokens);
    layout(text, &lexed.tokens, &brackets, BlockKind::File)
}

/// What formatting must not change: the tokens of the grammar, and the comments.
fn signature<'t>(text: &'t str, tokens: &[Spanned]) -> (Vec<(Tok, &'t str)>, Vec<&'t str>) {
    let slice = |start: u32, end: u32| text.get(start as usize..end as usize).unwrap_or_default();
    let seen = tokens.iter().map(|t| match t.1 {
        Tok::LineEnd | Tok::NotIn | Tok::Int => (t.1, ""),
        tok => (tok, slice(t.0, t.2)),
    });
    let written = raw(text).filter(|t| !matches!(t.0, Tok::Newline | Tok::Comment | Tok::Doc));
    let comments = raw(text).filter(|t| matches!(t.0, Tok::Comment | Tok::Doc));
    let texts = written.map(|t| slice(t.1, t.2)).chain(comments.map(|t| slice(t.1, t.2).trim_end()));
    (seen.collect(), texts.collect())
}

/// A token or comment of the text, with its surroundings.
#[derive(Clone, Copy, Debug)]
pub(crate) struct FormatToken<'t> {
    pub(crate) tok: Tok,
    pub(crate) text: &'t str,
    /// The number of line ends before it.
    pub(crate) newlines: usize,
    /// Whether there are blanks before it on its line.
    pub(crate) space_before: bool,
    /// Whether it begins a statement, declaration or arm.
    pub(crate) starts_line: bool,
    /// The column of a comment, in characters.
    column: usize,
}

impl FormatToken<'_> {
    fn is_comment(&self) -> bool {
        matches!(self.tok, Tok::Comment | Tok::Doc)
    }

    fn is_close(&self) -> bool {
        matches!(self.tok, Tok::RParen | Tok::RSquare | Tok::RBrace)
    }

    fn is_open(&self) -> bool {
        matches!(self.tok, Tok::LParen | Tok::LSquare | Tok::LBrace)
    }
}

/// The tokens and comments of the text, with the kinds that `tokens` has.
fn format_tokens<'t>(text: &'t str, tokens: &[Spanned]) -> Vec<FormatToken<'t>> {
    let mut out: Vec<FormatToken<'t>> = Vec::new();
    let mut newlines = 0;
    let mut end_before = 0;
    let mut line = 0;
    let mut next = 0;
    for (tok, start, end) in raw(text) {
        if tok == Tok::Newline {
            newlines += 1;
            line = end as usize;
            continue;
        }
        while tokens.get(next).is_some_and(|t| t.0 < start || t.1 == Tok::LineEnd) {
            next += 1;
        }
        let known = tokens.get(next).filter(|t| t.0 == start && (tok.is_word() || tok == Tok::Comma));
        let text_before = text.get(line..start as usize).unwrap_or_default();
        let comment = matches!(tok, Tok::Comment | Tok::Doc);
        out.push(FormatToken {
            tok: known.map_or(tok, |t| if t.1 == Tok::NotIn { tok } else { t.1 }),
            text: text.get(start as usize..end as usize).unwrap_or_default().trim_end(),
            newlines,
            space_before: start > end_before,
            starts_line: !comment && tok != Tok::Semicolon && begins(tokens, next, start),
            column: if comment { text_before.chars().count() } else { 0 },
        });
        newlines = 0;
        end_before = end;
    }
    out
}

/// Whether a line begins at `start`. `next` is the index of the first token from there on.
fn begins(tokens: &[Spanned], next: usize, start: u32) -> bool {
    tokens.get(next).is_some_and(|t| t.0 == start)
        && next.checked_sub(1).is_none_or(|before| matches!(tokens[before].1, Tok::LineEnd | Tok::LBrace))
}

/// An open bracket.
struct Frame {
    /// The indentation of its contents.
    contents_indent: usize,
    /// The indentation of its closing bracket, if that begins a line.
    closing_indent: usize,
    /// Whether it contains lines: it is a brace, and not that of a `use`.
    lines: bool,
    block: BlockKind,
    /// The first token of the current line.
    head: Option<Tok>,
    /// The indentation of the current line.
    line_indent: usize,
}

/// A line of the result.
#[derive(Default)]
struct Line {
    text: String,
    /// The comment at its end, with its column in the text.
    comment: Option<(String, usize)>,
}

struct Writer<'t> {
    tokens: &'t [FormatToken<'t>],
    frames: Vec<Frame>,
    lines: Vec<Line>,
    /// The indentation of the last line that is not blank.
    last_indent: usize,
    spacing: Spacing,
}

impl<'t> Writer<'t> {
    fn new(tokens: &'t [FormatToken<'t>]) -> Self {
        let file = Frame {
            contents_indent: 0,
            closing_indent: 0,
            lines: true,
            block: BlockKind::File,
            head: None,
            line_indent: 0,
        };
        Self { tokens, frames: vec![file], lines: Vec::new(), last_indent: 0, spacing: Spacing::new(tokens) }
    }

    fn write(mut self) -> String {
        let mut at = 0;
        while at < self.tokens.len() {
            let length = self.tokens[at + 1..].iter().take_while(|p| p.newlines == 0).count();
            self.line(at, at + 1 + length);
            at += 1 + length;
        }
        join(&self.lines)
    }

    /// Writes the tokens `from..to`, which are a line.
    fn line(&mut self, from: usize, to: usize) {
        let first = self.tokens[from];
        let before = from.checked_sub(1).map(|at| self.tokens[at]);
        if first.newlines > 1 && before.is_some_and(|b| !b.is_open()) && !first.is_close() {
            self.lines.push(Line::default());
        }
        // Adjacent lines of comments have the same indentation, which takes a search for the code after them.
        let follows_comment = first.is_comment() && from > 0 && self.is_comment_line(from - 1);
        let indent = if follows_comment { self.last_indent } else { self.indent(from) };
        self.last_indent = indent;
        let mut line = Line { text: " ".repeat(indent), comment: None };
        for at in from..to {
            let token = self.tokens[at];
            if token.is_comment() && at > from {
                line.comment = Some((token.text.to_owned(), token.column));
                continue;
            }
            if at > from && has_space_before(self.tokens, at, &self.spacing) {
                line.text.push(' ');
            }
            line.text.push_str(token.text);
            if !token.is_comment() {
                self.step(at, indent);
            }
        }
        self.lines.push(line);
    }

    fn is_comment_line(&self, at: usize) -> bool {
        self.tokens[at].is_comment() && (at == 0 || self.tokens[at].newlines > 0)
    }

    /// The indentation of the line that begins at `at`.
    fn indent(&self, at: usize) -> usize {
        let Some(top) = self.frames.last() else { return 0 };
        let Some(code) = self.tokens[at..].iter().position(|p| !p.is_comment()).map(|n| at + n) else {
            return top.contents_indent;
        };
        let token = self.tokens[code];
        if token.is_close() {
            return if code == at { top.closing_indent } else { top.contents_indent };
        }
        if self.starts_line(code) {
            return top.contents_indent;
        }
        if top.lines {
            return if token.tok == Tok::Else { top.line_indent } else { top.line_indent + 2 };
        }
        let before = self.tokens[..code].iter().rev().find(|p| !p.is_comment());
        let element = before.is_some_and(|b| b.is_open() || b.tok == Tok::Comma);
        if element { top.contents_indent } else { top.contents_indent + 2 }
    }

    /// Whether a statement, declaration or arm begins at `at`. Arms can also be separated by commas.
    fn starts_line(&self, at: usize) -> bool {
        let Some(top) = self.frames.last().filter(|f| f.lines) else { return false };
        let arms = matches!(top.block, BlockKind::Statements | BlockKind::Rules | BlockKind::Answers);
        let before = self.tokens[..at].iter().rev().find(|p| !p.is_comment());
        self.tokens[at].starts_line || (arms && before.is_some_and(|b| b.tok == Tok::Comma))
    }

    /// Updates the open brackets after a token.
    fn step(&mut self, at: usize, indent: usize) {
        let token = self.tokens[at];
        let starts = self.starts_line(at);
        let Some(top) = self.frames.last_mut() else { return };
        if starts && !token.is_close() {
            top.head = Some(token.tok);
            top.line_indent = indent;
        }
        if token.is_open() {
            let names = top.head == Some(Tok::KwUse) && top.block == BlockKind::File;
            let own = token.tok == Tok::LBrace && top.lines && top.head.is_some_and(starts_block);
            let closing_indent = if own { top.line_indent } else { indent };
            let block = if top.lines { top.block.nested(top.head) } else { BlockKind::Statements };
            let lines = token.tok == Tok::LBrace && !names;
            self.frames.push(Frame {
                contents_indent: closing_indent + 2,
                closing_indent,
                lines,
                block,
                head: None,
                line_indent: closing_indent + 2,
            });
        } else if token.is_close() && self.frames.len() > 1 {
            self.frames.pop();
        }
    }
}

/// Whether a line that begins with this token ends with a block of its own.
fn starts_block(tok: Tok) -> bool {
    matches!(
        tok,
        Tok::If
            | Tok::For
            | Tok::Match
            | Tok::Fn
            | Tok::KwProc
            | Tok::KwOn
            | Tok::KwFair
            | Tok::KwStrong
            | Tok::KwUnfair
            | Tok::KwRule
            | Tok::KwNode
            | Tok::KwExtern
            | Tok::KwSystem
            | Tok::KwTransformer
            | Tok::KwNetwork
            | Tok::KwMonitor
            | Tok::KwLift
            | Tok::KwRefines
            | Tok::KwViolates
            | Tok::KwProof
            | Tok::KwBefore
            | Tok::KwAfter
            | Tok::KwCheck
            | Tok::KwTest
            | Tok::KwProgram
            | Tok::KwCall
    )
}

/// The text of the lines. Comments at the ends of adjacent lines stay aligned if they were.
fn join(lines: &[Line]) -> String {
    let mut out = String::new();
    let mut at = 0;
    while at < lines.len() {
        let column = lines[at].comment.as_ref().map(|c| c.1);
        let aligned = |l: &&Line| column.is_some() && l.comment.as_ref().map(|c| c.1) == column;
        let group = &lines[at..at + lines[at..].iter().take_while(aligned).count().max(1)];
        let width = group.iter().map(|l| l.text.chars().count()).max().unwrap_or(0);
        for line in group {
            out.push_str(&line.text);
            if let Some((comment, _)) = &line.comment {
                let padding = width - line.text.chars().count() + 2;
                out.push_str(&" ".repeat(padding));
                out.push_str(comment);
            }
            out.push('\n');
        }
        at += group.len();
    }
    out
}
