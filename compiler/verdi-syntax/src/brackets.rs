//! Matching of brackets, before anything is parsed.
//!
//! A stack matches the brackets of a balanced file. In an unbalanced one it would report the wrong bracket: the stack
//! notices a `}` that is missing in the middle only at the end of the file. There, indentation decides. If a line is
//! indented no deeper than the line of an open bracket, the closing bracket is missing before it. If a `}` is
//! indented deeper than the line of the bracket that it would close, it is one too many. After each such correction
//! the rest is matched by the stack alone if it balances, so that one missing bracket causes one error.
//!
//! The result always balances. Each unclosed bracket is closed before some token. A closing bracket without a
//! partner, and everything that is nested deeper than [`MAX_DEPTH`], becomes one error token.

use std::collections::{BTreeMap, BTreeSet};

use verdi_diagnostics::codes::{V0102, V0103};
use verdi_diagnostics::{Diagnostic, FileId, Span};

use crate::builder::too_deep;
use crate::lexer::Lexeme;
use crate::token::Tok;
use crate::{ERRORS_MAX, MAX_DEPTH};

/// How many corrections indentation can make. After that, the stack alone decides.
const CORRECTIONS_MAX: usize = 20;

/// How many unclosed brackets a `)` or `]` can close with its partner. There is no limit for `}`.
const REACH_MAX: usize = 256;

/// The exceptions to matched brackets. All positions are indices of tokens.
#[derive(Default)]
pub(crate) struct Brackets {
    /// Unclosed brackets by the token before which they are closed, innermost first. At the end of the file that is
    /// the number of tokens.
    pub(crate) closed_before: BTreeMap<usize, Vec<usize>>,
    /// Closing brackets without a partner.
    pub(crate) stray: BTreeSet<usize>,
    /// Brackets that are nested too deep, each with its partner.
    pub(crate) too_deep: BTreeMap<usize, usize>,
    pub(crate) diagnostics: Vec<Diagnostic>,
}

/// Matches the brackets of a file.
pub(crate) fn match_brackets(file: FileId, text: &str, tokens: &[Lexeme]) -> Brackets {
    let mut found = Brackets::default();
    if !balanced(&[], tokens, 0) {
        BracketMatcher {
            file,
            text,
            tokens,
            stack: Vec::new(),
            braces: 0,
            corrections: 0,
            indent: 0,
            found: &mut found,
        }
        .run();
    }
    find_too_deep(file, tokens, &mut found);
    found
}

fn closing(open: Tok) -> Tok {
    match open {
        Tok::LParen => Tok::RParen,
        Tok::LSquare => Tok::RSquare,
        _ => Tok::RBrace,
    }
}

fn is_open(tok: Tok) -> bool {
    matches!(tok, Tok::LParen | Tok::LSquare | Tok::LBrace)
}

fn is_close(tok: Tok) -> bool {
    matches!(tok, Tok::RParen | Tok::RSquare | Tok::RBrace)
}

/// Whether the tokens from `from` on close exactly the brackets in `open`.
fn balanced(open: &[Tok], tokens: &[Lexeme], from: usize) -> bool {
    let mut stack = open.to_vec();
    for lexeme in &tokens[from..] {
        if is_open(lexeme.tok) {
            stack.push(lexeme.tok);
        } else if is_close(lexeme.tok) && stack.pop().map(closing) != Some(lexeme.tok) {
            return false;
        }
    }
    stack.is_empty()
}

/// An open bracket, with the indentation of its line.
#[derive(Clone, Copy)]
struct OpenBracket {
    at: usize,
    indent: u32,
}

struct BracketMatcher<'a> {
    file: FileId,
    text: &'a str,
    tokens: &'a [Lexeme],
    stack: Vec<OpenBracket>,
    /// The number of braces on the stack.
    braces: usize,
    corrections: usize,
    /// The indentation of the current line.
    indent: u32,
    found: &'a mut Brackets,
}

impl BracketMatcher<'_> {
    fn run(mut self) {
        let mut correcting = true;
        for (at, lexeme) in self.tokens.iter().enumerate() {
            if self.found.diagnostics.len() > ERRORS_MAX {
                return;
            }
            if lexeme.starts_line {
                self.indent = self.indent_of(lexeme.start);
                if correcting && self.check_indentation(at, lexeme.tok) {
                    self.corrections += 1;
                    let open: Vec<_> = self.stack.iter().map(|o| self.tokens[o.at].tok).collect();
                    let rest = if self.found.stray.contains(&at) { at + 1 } else { at };
                    correcting = self.corrections < CORRECTIONS_MAX && !balanced(&open, self.tokens, rest);
                }
            }
            if is_open(lexeme.tok) {
                self.braces += usize::from(lexeme.tok == Tok::LBrace);
                self.stack.push(OpenBracket { at, indent: self.indent });
            } else if is_close(lexeme.tok) && !self.found.stray.contains(&at) {
                self.close(at, lexeme.tok);
            }
        }
        let end = self.tokens.len();
        let open = std::mem::take(&mut self.stack);
        if let Some(innermost) = open.last() {
            let mut error = self.unclosed(*innermost, None);
            for other in open.iter().rev().skip(1).take(3) {
                error = error.also(self.span(other.at), "this is not closed either");
            }
            self.found.diagnostics.push(error);
        }
        for bracket in open.iter().rev() {
            self.found.closed_before.entry(end).or_default().push(bracket.at);
        }
    }

    fn report(&mut self, error: Diagnostic) {
        if self.found.diagnostics.len() <= ERRORS_MAX {
            self.found.diagnostics.push(error);
        }
    }

    fn span(&self, at: usize) -> Span {
        Span::new(self.file, self.tokens[at].start, self.tokens[at].end)
    }

    fn indent_of(&self, offset: u32) -> u32 {
        let line = self.text[..offset as usize].rfind('\n').map_or(0, |at| at + 1);
        offset - line as u32
    }

    fn unclosed(&self, open: OpenBracket, before: Option<usize>) -> Diagnostic {
        let bracket = self.tokens[open.at].tok;
        let message = format!("this `{}` is never closed", bracket.text());
        let error = Diagnostic::error(V0102, self.span(open.at), message)
            .label(format!("the `{}` is missing", closing(bracket).text()));
        match before {
            Some(at) => {
                error.also(self.span(at), format!("a `{}` was expected before this", closing(bracket).text()))
            }
            None => error,
        }
    }

    /// Compares the indentation of a line with those of the open brackets. `tok` is its first token. Returns whether
    /// a bracket was reported.
    fn check_indentation(&mut self, at: usize, tok: Tok) -> bool {
        let mut wrong = false;
        while let Some(&top) = self.stack.last() {
            let closes = is_close(tok) && closing(self.tokens[top.at].tok) == tok;
            let unclosed = if closes {
                self.indent < top.indent && self.stack.iter().any(|o| o.indent == self.indent)
            } else {
                !continues(tok) && self.indent <= top.indent && !is_close(tok)
            };
            if !unclosed {
                if closes && self.indent > top.indent {
                    self.stray(at, Some(top));
                    wrong = true;
                }
                break;
            }
            let error = self.unclosed(top, Some(at));
            self.report(error);
            self.found.closed_before.entry(at).or_default().push(top.at);
            self.pop();
            wrong = true;
        }
        wrong
    }

    fn stray(&mut self, at: usize, top: Option<OpenBracket>) {
        let tok = self.tokens[at].tok;
        let mut error =
            Diagnostic::error(V0103, self.span(at), format!("this `{}` closes nothing", tok.text()));
        if let Some(top) = top {
            let open = self.tokens[top.at].tok;
            error = if closing(open) == tok {
                error.also(self.span(top.at), "it is indented deeper than this line")
            } else {
                error.also(self.span(top.at), format!("this needs a `{}`", closing(open).text()))
            };
        }
        self.report(error);
        self.found.stray.insert(at);
    }

    fn close(&mut self, at: usize, tok: Tok) {
        // A `)` does not close an unclosed `{`: it is more likely to be one too many.
        let reach = if tok == Tok::RBrace && self.braces > 0 { self.stack.len() } else { REACH_MAX };
        let reach = self.stack.iter().enumerate().rev().take(reach);
        let candidate = reach
            .map(|(depth, open)| (depth, self.tokens[open.at].tok))
            .find(|(_, open)| closing(*open) == tok || *open == Tok::LBrace);
        let Some((matching, _)) = candidate.filter(|(_, open)| closing(*open) == tok) else {
            return self.close_nothing(at, tok);
        };
        let mut reported = false;
        while self.stack.len() > matching + 1 {
            let Some(open) = self.pop() else { break };
            if !reported {
                let error = self.unclosed(open, Some(at));
                self.report(error);
                reported = true;
            }
            self.found.closed_before.entry(at).or_default().push(open.at);
        }
        self.pop();
    }

    /// Reports a closing bracket without a partner. A `)` in place of a `]`, or the reverse, closes the bracket all
    /// the same.
    fn close_nothing(&mut self, at: usize, tok: Tok) {
        let top = self.stack.last().copied();
        let meant = top.map(|open| closing(self.tokens[open.at].tok)).filter(|meant| *meant != Tok::RBrace);
        let (Some(top), Some(meant), true) = (top, meant, tok != Tok::RBrace) else {
            return self.stray(at, top);
        };
        let span = self.span(at);
        let open = self.tokens[top.at].tok.text();
        self.report(
            Diagnostic::error(
                V0103,
                span,
                format!("this `{}` does not match the `{open}` before it", tok.text()),
            )
            .also(self.span(top.at), "opened here")
            .fix(format!("write `{}`", meant.text()), span, meant.text()),
        );
        self.found.stray.insert(at);
        self.found.closed_before.entry(at).or_default().push(top.at);
        self.pop();
    }

    fn pop(&mut self) -> Option<OpenBracket> {
        let open = self.stack.pop()?;
        self.braces -= usize::from(self.tokens[open.at].tok == Tok::LBrace);
        Some(open)
    }
}

/// Whether a line that begins with this token can have the indentation of the line that it continues.
fn continues(tok: Tok) -> bool {
    matches!(tok, Tok::Else | Tok::Dot | Tok::Bar | Tok::AndAnd | Tok::OrOr | Tok::Implies | Tok::LBrace)
}

/// Finds brackets that are nested too deep. The brackets must balance.
fn find_too_deep(file: FileId, tokens: &[Lexeme], found: &mut Brackets) {
    let mut depth = 0;
    let mut outermost = None;
    let mut cut = Vec::new();
    for at in 0..=tokens.len() {
        let closed = found.closed_before.get(&at).map_or(0, Vec::len);
        for _ in 0..closed {
            leave(&mut depth, &mut outermost, at.saturating_sub(1), &mut cut);
        }
        let Some(lexeme) = tokens.get(at) else { break };
        if is_open(lexeme.tok) {
            if depth == usize::from(MAX_DEPTH) && outermost.is_none() {
                outermost = Some(at);
            }
            depth += 1;
        } else if is_close(lexeme.tok) && !found.stray.contains(&at) {
            leave(&mut depth, &mut outermost, at, &mut cut);
        }
    }
    if let Some(&(first, _)) = cut.first() {
        found.diagnostics.push(too_deep(Span::new(file, tokens[first].start, tokens[first].end)));
    }
    for &(from, to) in &cut {
        let inner: Vec<_> = found.closed_before.range(from + 1..to + 1).map(|(at, _)| *at).collect();
        for at in inner {
            found.closed_before.remove(&at);
        }
        // Unclosed brackets that were opened inside the removed part are gone too.
        if let Some(after) = found.closed_before.get_mut(&(to + 1)) {
            after.retain(|open| *open < from);
        }
    }
    found.too_deep = cut.into_iter().collect();
}

fn leave(depth: &mut usize, outermost: &mut Option<usize>, at: usize, cut: &mut Vec<(usize, usize)>) {
    *depth = depth.saturating_sub(1);
    if *depth == usize::from(MAX_DEPTH)
        && let Some(from) = outermost.take()
    {
        cut.push((from, at));
    }
}
