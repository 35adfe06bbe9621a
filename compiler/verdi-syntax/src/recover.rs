//! Error recovery. Items are parsed one by one, and line by line if they have errors.
//!
//! The generated parser stops at the first error. Brackets match (see [`crate::brackets`]) and line ends are marked,
//! so the innermost line around the error (a statement, member, clause or arm) is known. It is replaced with
//! [`Tok::ErrLine`], which the grammar accepts as any line, and the item is parsed again. Each round reports at most
//! one error and makes the item shorter, so this terminates. The contents of the braces in a replaced line are parsed
//! separately, for the errors in them.
//!
//! A line with a token that has been reported causes no further error.

use std::ops::Range;

use lalrpop_util::ParseError;
use smol_str::SmolStr;
use verdi_diagnostics::codes::{V0114, V0117};
use verdi_diagnostics::{Diagnostic, FileId, Fix, Span};

use crate::ERRORS_MAX;
use crate::ast::{Item, Module, TestStep, TestStepKind};
use crate::blocks::BlockKind;
use crate::builder::{Builder, ParsedLine};
use crate::combine;
use crate::explain::Failure;
use crate::foreign::opens_foreign_block;
use crate::grammar::StartParser;
use crate::layout::{classify_else, is_infix, soft_keyword};
use crate::lexer::raw;
use crate::token::{Spanned, Tok};

/// The most tokens that are parsed again to find further errors. Programs stay far below this. The limit keeps the
/// time linear for files full of errors.
const REPARSED_MAX: usize = 4_000_000;

/// Parses the lines of a file or script.
pub(crate) struct LineParser<'a> {
    file: FileId,
    text: &'a str,
    builder: Builder<'a>,
    parser: StartParser,
    diagnostics: Vec<Diagnostic>,
    reparsed: usize,
}

impl<'a> LineParser<'a> {
    /// `diagnostics` are the errors of the steps before.
    pub(crate) fn new(
        file: FileId,
        text: &'a str,
        docs: &'a [(u32, String)],
        diagnostics: Vec<Diagnostic>,
        too_deep: bool,
    ) -> Self {
        let mut builder = Builder::new(file, text, docs);
        builder.too_deep = too_deep;
        Self { file, text, builder, parser: StartParser::new(), diagnostics, reparsed: 0 }
    }

    /// Parses a file.
    pub(crate) fn module(&mut self, tokens: &[Spanned]) -> Module {
        let mut items = Vec::new();
        for line in lines(tokens) {
            match self.line(BlockKind::File, line) {
                Some(ParsedLine::Item(item)) => items.push(item),
                _ => items.push(Item::Error(self.span(line))),
            }
            if self.full() {
                break;
            }
        }
        Module { items }
    }

    /// Parses a script.
    pub(crate) fn steps(&mut self, tokens: &[Spanned]) -> Vec<TestStep> {
        let mut steps = Vec::new();
        for line in lines(tokens) {
            match self.line(BlockKind::Steps, line) {
                Some(ParsedLine::Step(step)) => steps.push(step),
                _ => steps.push(TestStep {
                    span: self.span(line),
                    kind: TestStepKind::Error,
                    choosing: Vec::new(),
                }),
            }
            if self.full() {
                break;
            }
        }
        steps
    }

    /// The errors, in the order of the text.
    pub(crate) fn finish(mut self) -> Vec<Diagnostic> {
        verdi_diagnostics::sort(&mut self.diagnostics);
        combine::combine_fixes(self.text, &mut self.diagnostics);
        if self.diagnostics.len() > ERRORS_MAX {
            self.diagnostics.truncate(ERRORS_MAX);
            if let Some(last) = self.diagnostics.last() {
                let after = last.primary.span.after();
                let message = format!("more than {ERRORS_MAX} errors: the rest of this file is not shown");
                self.diagnostics.push(Diagnostic::error(V0114, after, message));
            }
        }
        self.diagnostics
    }

    fn full(&self) -> bool {
        self.diagnostics.len() > ERRORS_MAX
    }

    fn span(&self, tokens: &[Spanned]) -> Span {
        let start = tokens.first().map_or(0, |t| t.0);
        let end = tokens.last().map_or(start, |t| t.2);
        Span::new(self.file, start, end)
    }

    /// Parses one line of a block, again after each error. `None` if the whole line is wrong.
    fn line(&mut self, block: BlockKind, line: &[Spanned]) -> Option<ParsedLine> {
        if let [(_, Tok::KwCheck, _), (_, Tok::Str, _), brace @ (_, Tok::LBrace, _), ..] = line {
            // The parser would read the braces as a block expression for the system.
            self.diagnostics.push(no_subject(self.span(&[*brace])));
            self.errors_in_braces(block, line, &(0..line.len()));
            return None;
        }
        let mut tokens = line.to_vec();
        loop {
            let (at, expected) = match self.run(block, &tokens) {
                Ok(parsed) => return Some(parsed),
                Err(failed) => failed,
            };
            let range = wrong_line(&tokens, at);
            if !was_reported(&tokens, &range, at) {
                let line = range.clone();
                let (file, text) = (self.file, self.text);
                let failure = Failure { file, text, block, tokens: &tokens, at, line, expected };
                let error = failure.explain();
                let again = self.diagnostics.last().is_some_and(|last| {
                    (last.primary.span, &last.message) == (error.primary.span, &error.message)
                });
                let fix = error.fix.as_ref().filter(|_| !again);
                let meant = fix.and_then(|fix| apply_fix(self.text, &tokens, range.start, fix));
                self.diagnostics.push(error);
                if let Some(meant) = meant.filter(|_| !self.full() && self.reparsed <= REPARSED_MAX) {
                    self.reparsed += at + tokens.len() / 16;
                    self.builder.added.extend(meant.added);
                    tokens.splice(meant.replaced, meant.tokens);
                    classify_else(&mut tokens);
                    continue;
                }
            }
            self.errors_in_braces(block, &tokens, &range);
            self.reparsed += at + tokens.len() / 16;
            if range == (0..tokens.len()) || self.full() {
                return None;
            }
            if self.reparsed > REPARSED_MAX {
                self.diagnostics.push(unread(self.span(&tokens[range])));
                return None;
            }
            let (start, end) = (tokens[range.start].0, tokens[range.end - 1].2);
            tokens.splice(range, [(start, Tok::ErrLine, end)]);
        }
    }

    /// Runs the parser once. An error is the index of the unexpected token, and the names of the expected ones.
    fn run(&mut self, block: BlockKind, tokens: &[Spanned]) -> Result<ParsedLine, (usize, Vec<String>)> {
        let first = tokens.first().map_or(0, |t| t.0);
        let mut read = 0;
        let too_deep = self.builder.too_deep;
        let result = {
            let input = tokens.iter().inspect(|_| read += 1).copied();
            let marked = std::iter::once((first, block.start_token(), first)).chain(input);
            self.parser.parse(&mut self.builder, marked)
        };
        let found = std::mem::take(&mut self.builder.diagnostics);
        match result {
            Ok(parsed) => {
                self.diagnostics.extend(found);
                Ok(parsed)
            }
            Err(error) => {
                self.builder.too_deep = too_deep;
                Err(match error {
                    ParseError::UnrecognizedToken { expected, .. } => (read - 1, expected),
                    ParseError::UnrecognizedEof { expected, .. } => (tokens.len(), expected),
                    ParseError::ExtraToken { .. } => (read - 1, Vec::new()),
                    ParseError::InvalidToken { .. } | ParseError::User { .. } => (read, Vec::new()),
                })
            }
        }
    }

    /// Reports errors in the braces of a line that is replaced.
    fn errors_in_braces(&mut self, block: BlockKind, tokens: &[Spanned], range: &Range<usize>) {
        let head = tokens.get(range.start).map(|t| t.1);
        let block = innermost_block(block, tokens, range.start);
        let declared = head.is_some_and(|h| h == Tok::Fn || block.line_keywords().contains(&h));
        if !declared && !matches!(block, BlockKind::Statements | BlockKind::Rules) {
            return;
        }
        let mut words = tokens[range.clone()].iter().take_while(|t| t.1 != Tok::LBrace);
        if words.any(|t| self.text.get(t.0 as usize..t.2 as usize).is_some_and(opens_foreign_block)) {
            return;
        }

        let inner = block.nested(head);
        for group in brace_contents(&tokens[range.clone()]) {
            let arms = lines(group).any(|line| line.iter().any(|t| t.1 == Tok::FatArrow));
            let seen = lines(group).any(|line| matches!(line, [(_, Tok::ErrLine, _)]));
            if head == Some(Tok::KwUse) || arms || seen {
                continue;
            }
            for line in lines(group) {
                if self.full() || self.reparsed > REPARSED_MAX {
                    return;
                }
                self.reparsed += line.len();
                self.line(inner, line);
            }
        }
    }
}

/// The most tokens that an applied fix can replace.
const REPLACED_MAX: usize = 200;

/// A suggested fix, applied to tokens. The line is parsed as if the user had accepted it.
struct AppliedFix {
    /// The tokens that are replaced.
    replaced: Range<usize>,
    tokens: Vec<Spanned>,
    /// New names, with the offsets where they are inserted.
    added: Vec<(u32, SmolStr)>,
}

/// Applies a fix. Names and literals that the replacement keeps have their old offsets. `None` if the tokens would
/// not change, or cannot be found.
fn apply_fix(text: &str, tokens: &[Spanned], line: usize, fix: &Fix) -> Option<AppliedFix> {
    let (start, end) = (fix.span.start, fix.span.end);
    let first = tokens.partition_point(|t| t.0 < start);
    let mut after = first + tokens[first..].partition_point(|t| t.2 <= end);
    // Keep a line end after the replaced text.
    if after > first && tokens[after - 1].1 == Tok::LineEnd && tokens[after - 1].0 == end {
        after -= 1;
    }
    let mut rest = tokens[first..after].iter();
    // A new comment would include the rest of its line.
    if raw(&fix.text).any(|(tok, ..)| tok == Tok::Comment) {
        return None;
    }
    if rest.len() > REPLACED_MAX {
        return None;
    }
    let signs = raw(&fix.text).all(|(tok, ..)| tok.is_fixed());
    let mut offset = start;
    let (mut meant, mut added): (Vec<Spanned>, Vec<(u32, SmolStr)>) = (Vec::new(), Vec::new());
    for (tok, from, to) in raw(&fix.text) {
        let word = &fix.text[from as usize..to as usize];
        // A name with another capitalisation is the same name.
        let is_name = matches!(tok, Tok::LowerName | Tok::UpperName);
        let is_word = |t: &Spanned| {
            let written = text.get(t.0 as usize..t.2 as usize).unwrap_or_default();
            written == word || is_name && t.1 == Tok::LowerName && written.eq_ignore_ascii_case(word)
        };
        let is_name_on_line =
            tokens[line.min(first)..first].iter().any(|t| t.1 == Tok::LowerName && is_word(t));
        let kept = rest.clone().position(is_word);
        let found = match (kept.and_then(|at| rest.nth(at)), tok) {
            (Some(kept), _) => *kept,
            (None, tok) if signs => (start, tok, end),
            // The first word of a line has decided which other words are keywords.
            (None, Tok::LowerName) if soft_keyword(word).is_some() && !is_name_on_line => {
                let begins = meant.is_empty() && first == line && tokens[first].1 != Tok::UpperName;
                let decided = begins || tokens[line].1 == Tok::RuleName;
                (offset, soft_keyword(word).filter(|_| !decided)?, offset)
            }
            (None, tok) if is_name && added.last().is_none_or(|(at, _)| *at != offset) => {
                added.push((offset, SmolStr::new(word)));
                (offset, tok, offset)
            }
            (None, _) if is_name => (offset, Tok::ErrExpr, offset),
            (None, tok) => (offset, tok, offset),
        };
        offset = found.2;
        meant.push(found);
    }
    if tokens[first..after] == meant[..] {
        return None;
    }
    let is_end = |at: Option<usize>| at.and_then(|at| tokens.get(at)).is_some_and(|t| t.1 == Tok::LineEnd);
    // There is no line end beside an operator, nor beside text that is removed.
    let joins = |t: Option<&Spanned>| signs && t.is_some_and(|t| is_infix(t.1) || t.1 == Tok::Else);
    let begins = first.checked_sub(1).is_none_or(|at| matches!(tokens[at].1, Tok::LineEnd | Tok::LBrace));
    let left_out = meant.is_empty() && begins;
    let before = joins(meant.first()) || left_out && tokens.get(after).is_some_and(|t| t.1 == Tok::RBrace);
    let behind = joins(meant.last()) || left_out;
    let replaced = first - usize::from(before && is_end(first.checked_sub(1)))
        ..after + usize::from(behind && is_end(Some(after)));
    Some(AppliedFix { replaced, tokens: meant, added })
}

fn no_subject(at: Span) -> Diagnostic {
    Diagnostic::error(V0117, at, "this check does not name a system")
        .label("a system was expected before this")
        .note("write `check \"…\" LockServ(clients: 3) { … }`")
}

/// The error for text that was not parsed.
fn unread(last: Span) -> Diagnostic {
    Diagnostic::error(V0114, last.after(), "the rest of this item was skipped because it has too many errors")
}

/// Splits tokens at the line ends outside of brackets.
fn lines(tokens: &[Spanned]) -> impl Iterator<Item = &[Spanned]> {
    let mut depth = 0_usize;
    tokens
        .split(move |t| {
            match t.1 {
                Tok::LParen | Tok::LSquare | Tok::LBrace => depth += 1,
                Tok::RParen | Tok::RSquare | Tok::RBrace => depth = depth.saturating_sub(1),
                _ => {}
            }
            depth == 0 && t.1 == Tok::LineEnd
        })
        .filter(|line| !line.is_empty())
}

/// The contents of each outermost pair of braces.
fn brace_contents(tokens: &[Spanned]) -> Vec<&[Spanned]> {
    let mut found = Vec::new();
    let mut stack = Vec::new();
    for (at, token) in tokens.iter().enumerate() {
        match token.1 {
            Tok::LParen | Tok::LSquare | Tok::LBrace => stack.push(at),
            Tok::RParen | Tok::RSquare | Tok::RBrace => {
                let open = stack.pop();
                if let Some(open) = open.filter(|_| stack.is_empty() && token.1 == Tok::RBrace) {
                    found.push(&tokens[open + 1..at]);
                }
            }
            _ => {}
        }
    }
    found
}

/// An open bracket, and the start of the current line in it.
struct OpenBracket {
    brace: bool,
    line: usize,
}

/// The brackets that are open before `at`. The first represents the whole item.
fn open_brackets(tokens: &[Spanned], at: usize) -> Vec<OpenBracket> {
    let mut levels = vec![OpenBracket { brace: true, line: 0 }];
    for (index, token) in tokens[..at].iter().enumerate() {
        match token.1 {
            Tok::LParen | Tok::LSquare => levels.push(OpenBracket { brace: false, line: index + 1 }),
            Tok::LBrace => levels.push(OpenBracket { brace: true, line: index + 1 }),
            Tok::RParen | Tok::RSquare | Tok::RBrace if levels.len() > 1 => {
                levels.pop();
            }
            Tok::LineEnd => {
                if let Some(level) = levels.last_mut() {
                    level.line = index + 1;
                }
            }
            _ => {}
        }
    }
    levels
}

/// The kind of the innermost block around `at`, for tokens that are a line of `block`.
pub(crate) fn innermost_block(block: BlockKind, tokens: &[Spanned], at: usize) -> BlockKind {
    let levels = open_brackets(tokens, at);
    let mut block = block;
    for pair in levels.windows(2) {
        block = if pair[0].brace && pair[1].brace {
            block.nested(tokens.get(pair[0].line).map(|t| t.1))
        } else {
            BlockKind::Statements
        };
    }
    block
}

/// The innermost line that can be replaced for an error at `at`.
fn wrong_line(tokens: &[Spanned], at: usize) -> Range<usize> {
    let tok = tokens.get(at).map(|t| t.1);
    for level in open_brackets(tokens, at).iter().rev().filter(|l| l.brace) {
        let end = line_end(tokens, level.line);
        let empty = end == level.line || (level.line == at && tok == Some(Tok::RBrace));
        let replaced = end == level.line + 1 && tokens[level.line].1 == Tok::ErrLine;
        if !empty && !replaced {
            // A `{` on the next line belongs to the error of this one.
            let brace = at == end && tokens.get(end + 1).is_some_and(|t| t.1 == Tok::LBrace);
            return level.line..if brace { line_end(tokens, end + 1) } else { end };
        }
    }
    0..tokens.len()
}

/// The end of the line that begins at `start`.
fn line_end(tokens: &[Spanned], start: usize) -> usize {
    let mut depth = 0_usize;
    for (at, token) in tokens.iter().enumerate().skip(start) {
        match token.1 {
            Tok::LParen | Tok::LSquare | Tok::LBrace => depth += 1,
            Tok::RParen | Tok::RSquare | Tok::RBrace if depth == 0 => return at,
            Tok::RParen | Tok::RSquare | Tok::RBrace => depth -= 1,
            Tok::LineEnd if depth == 0 => return at,
            _ => {}
        }
    }
    tokens.len()
}

/// Whether the line has a token that was already reported, outside of nested braces.
fn was_reported(tokens: &[Spanned], range: &Range<usize>, at: usize) -> bool {
    if tokens.get(at).is_some_and(|t| matches!(t.1, Tok::ErrExpr | Tok::ErrLine)) {
        return true;
    }
    let mut braces = 0_usize;
    tokens[range.clone()].iter().any(|t| {
        match t.1 {
            Tok::LBrace => braces += 1,
            Tok::RBrace => braces = braces.saturating_sub(1),
            _ => {}
        }
        braces == 0 && t.1 == Tok::ErrExpr
    })
}
