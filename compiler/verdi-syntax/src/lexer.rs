//! The lexer. It removes comments and line ends, attaches doc comments to the tokens after them, and reports errors
//! in single tokens.
//!
//! A token with an error becomes [`Tok::ErrExpr`]. The parser reports nothing else about a line with such a token.

use logos::Logos;
use verdi_diagnostics::codes::{V0104, V0105, V0106, V0107, V0108, V0109, V0119, V0123};
use verdi_diagnostics::{Diagnostic, FileId, Span};

use crate::ERRORS_MAX;
use crate::foreign;
use crate::literal::{self, BadDuration};
use crate::token::Tok;

/// A token that is neither a comment nor a line end.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Lexeme {
    pub(crate) start: u32,
    pub(crate) end: u32,
    pub(crate) tok: Tok,
    /// Whether it is the first token of its line.
    pub(crate) starts_line: bool,
}

/// The result of the lexer.
#[derive(Default)]
pub(crate) struct Lexed {
    pub(crate) tokens: Vec<Lexeme>,
    /// Doc comments, with the start of the token after each.
    pub(crate) docs: Vec<(u32, String)>,
    pub(crate) diagnostics: Vec<Diagnostic>,
}

/// All tokens with their start and end, comments and line ends included. A byte order mark is skipped.
pub(crate) fn raw(text: &str) -> impl Iterator<Item = (Tok, u32, u32)> + '_ {
    let skipped = if text.starts_with('\u{feff}') { 3 } else { 0 };
    Tok::lexer(&text[skipped..]).spanned().map(move |(tok, range)| {
        (tok.unwrap_or(Tok::Unknown), (range.start + skipped) as u32, (range.end + skipped) as u32)
    })
}

/// Reads the tokens of a file.
pub(crate) fn lex(file: FileId, text: &str) -> Lexed {
    let mut lexer = Lexer { file, text, out: Lexed::default() };
    let mut starts_line = true;
    let mut doc = String::new();
    for (tok, start, end) in raw(text) {
        match tok {
            Tok::Newline => {
                starts_line = true;
                continue;
            }
            Tok::Comment => continue,
            Tok::Doc => {
                lexer.add_doc(&mut doc, start, end);
                continue;
            }
            Tok::ForeignComment => {
                lexer.foreign_comment(start, end);
                if lexer.out.diagnostics.len() > ERRORS_MAX {
                    break;
                }
                continue;
            }
            _ => {}
        }
        if !doc.is_empty() {
            lexer.out.docs.push((start, std::mem::take(&mut doc)));
        }
        let before = lexer.out.tokens.len();
        lexer.token(Lexeme { start, end, tok, starts_line });
        if lexer.out.diagnostics.len() > ERRORS_MAX {
            break;
        }
        // A token that was dropped does not begin the line.
        starts_line &= lexer.out.tokens.len() == before;
    }
    lexer.out
}

struct Lexer<'a> {
    file: FileId,
    text: &'a str,
    out: Lexed,
}

impl Lexer<'_> {
    fn slice(&self, start: u32, end: u32) -> &str {
        self.text.get(start as usize..end as usize).unwrap_or_default()
    }

    fn report(&mut self, error: Diagnostic) {
        if self.out.diagnostics.len() <= ERRORS_MAX {
            self.out.diagnostics.push(error);
        }
    }

    fn add_doc(&self, doc: &mut String, start: u32, end: u32) {
        let line = self.slice(start, end).trim_start_matches('/').trim_end();
        if !doc.is_empty() {
            doc.push('\n');
        }
        doc.push_str(line.strip_prefix(' ').unwrap_or(line));
    }

    /// Reports `/* … */`, `# …` and the like. There is no fix if code follows on the same line.
    fn foreign_comment(&mut self, start: u32, end: u32) {
        let span = Span::new(self.file, start, end);
        let text = self.slice(start, end);
        let opening = Span::new(self.file, start, start + foreign::comment_opening(text).len() as u32);
        let mut error = Diagnostic::error(
            V0108,
            opening,
            "a comment begins with `//` and continues to the end of the line",
        );
        let before = &self.text[..start as usize];
        let indent = &before[before.rfind('\n').map_or(0, |at| at + 1)..];
        let follows = self.text[end as usize..].split('\n').next().unwrap_or_default().trim_start();
        match foreign::comment(text, indent) {
            None => error = error.note("this comment is never closed, so the rest of the file was ignored"),
            Some(fixed) if follows.is_empty() || follows.starts_with("//") => {
                error = error.fix("write `//` before each line", span, fixed)
            }
            Some(_) => {}
        }
        self.report(error);
    }

    /// Reports an operator of another language, and reads it as its equivalent.
    fn foreign_operator(&mut self, lexeme: Lexeme, span: Span) {
        let text = self.slice(lexeme.start, lexeme.end).to_owned();
        if text == "<<>>" {
            let error = Diagnostic::error(V0119, span, "the empty list is written `[]`").fix(
                "write `[]`",
                span,
                "[]",
            );
            self.report(error);
            let middle = lexeme.start + 2;
            self.out.tokens.push(Lexeme { tok: Tok::LSquare, end: middle, ..lexeme });
            return self.out.tokens.push(Lexeme {
                tok: Tok::RSquare,
                start: middle,
                starts_line: false,
                ..lexeme
            });
        }
        let Some(meant) = foreign::operator(&text) else { return self.unknown(lexeme, span) };
        if meant == Tok::AndAnd && !self.out.tokens.last().is_some_and(|t| ends_operand(t.tok)) {
            // In TLA+, each condition of a list has one before it, even the first.
            let message = format!("`{text}` is written `&&`, and is only used between two conditions");
            return self.report(Diagnostic::error(V0119, span, message).fix("remove it here", span, ""));
        }
        let error = Diagnostic::error(V0119, span, format!("`{text}` is written `{}`", meant.text()));
        self.report(error.fix(format!("write `{}`", meant.text()), span, meant.text()));
        self.out.tokens.push(Lexeme { tok: meant, ..lexeme });
    }

    /// Reports the prime in `x' = e` of TLA+.
    fn prime(&mut self, lexeme: Lexeme, span: Span) {
        let error = Diagnostic::error(V0119, span, "a new value is assigned with `:=`, without a prime");
        if lexeme.end == lexeme.start + 1 {
            return self.report(error.fix("remove it", span, ""));
        }
        self.report(error.fix("write `:=`", span, " :="));
        self.out.tokens.push(Lexeme { tok: Tok::ColonEq, ..lexeme });
    }

    fn token(&mut self, lexeme: Lexeme) {
        let span = Span::new(self.file, lexeme.start, lexeme.end);
        match lexeme.tok {
            Tok::Int => return self.int(lexeme, span),
            Tok::Duration => {
                if let Err(bad) = literal::duration(self.slice(lexeme.start, lexeme.end)) {
                    let error = self.bad_duration(span, bad);
                    return self.wrong(lexeme, error);
                }
            }
            Tok::Str => {
                for bad in literal::string(self.slice(lexeme.start, lexeme.end)).1 {
                    let at =
                        Span::new(self.file, lexeme.start + bad.start as u32, lexeme.start + bad.end as u32);
                    let what = self.slice(at.start, at.end).to_owned();
                    self.report(
                        Diagnostic::error(V0107, at, format!("`{what}` is not an escape sequence")).note(
                            "the escape sequences are `\\n`, `\\t`, `\\\"`, `\\\\` and `\\u{…}`; for a \
                                   backslash, write `\\\\`",
                        ),
                    );
                }
            }
            Tok::BadStr => {
                let error = Diagnostic::error(V0104, span, "this string is never closed")
                    .label("the closing `\"` is missing on this line");
                self.report(error);
                return self.out.tokens.push(Lexeme { tok: Tok::ErrExpr, ..lexeme });
            }
            Tok::SingleQuoted => {
                let inner = self.slice(lexeme.start + 1, lexeme.end - 1).replace('"', "\\\"");
                let error = Diagnostic::error(V0109, span, "strings are written in double quotes").fix(
                    "use double quotes",
                    span,
                    format!("\"{inner}\""),
                );
                self.report(error);
                return self.out.tokens.push(Lexeme { tok: Tok::Str, ..lexeme });
            }
            Tok::Template => {
                let error = Diagnostic::error(V0109, span, "strings are written in double quotes")
                    .note(foreign::NO_FORMAT);
                return self.wrong(lexeme, error);
            }
            Tok::ForeignOperator => return self.foreign_operator(lexeme, span),
            Tok::Prime => return self.prime(lexeme, span),
            Tok::Unknown => return self.unknown(lexeme, span),
            _ => {}
        }
        self.out.tokens.push(lexeme);
    }

    fn wrong(&mut self, lexeme: Lexeme, error: Diagnostic) {
        self.report(error);
        self.out.tokens.push(Lexeme { tok: Tok::ErrExpr, ..lexeme });
    }

    /// Checks the range of an integer. The smallest `int` is only valid with its sign, so the two become one token.
    fn int(&mut self, lexeme: Lexeme, span: Span) {
        if literal::int(self.slice(lexeme.start, lexeme.end)).is_some() {
            return self.out.tokens.push(lexeme);
        }
        if let [before @ .., sign] = self.out.tokens.as_slice()
            && sign.tok == Tok::Minus
            && !before.last().is_some_and(|t| ends_operand(t.tok))
            && literal::int(&format!("-{}", self.slice(lexeme.start, lexeme.end))).is_some()
        {
            let start = *sign;
            self.out.tokens.pop();
            return self.out.tokens.push(Lexeme {
                start: start.start,
                starts_line: start.starts_line,
                ..lexeme
            });
        }
        let error = Diagnostic::error(V0106, span, "this number does not fit into an `int`")
            .note("an `int` ranges from -9223372036854775808 to 9223372036854775807");
        self.wrong(lexeme, error);
    }

    fn bad_duration(&self, span: Span, bad: BadDuration) -> Diagnostic {
        let text = self.slice(span.start, span.end);
        match bad {
            BadDuration::Range => Diagnostic::error(V0123, span, "this duration is too long"),
            BadDuration::Unit => {
                let error =
                    Diagnostic::error(V0123, span, format!("`{text}` is neither a number nor a duration"));
                if text.starts_with("0x") || text.starts_with("0b") || text.starts_with("0o") {
                    error.note("numbers are written in decimal")
                } else {
                    error.note(
                        "durations are written with `us`, `ms`, `s`, `min`, `h` or `d`, such as `150ms`",
                    )
                }
            }
        }
    }

    /// Reports characters that are no tokens. Adjacent ones become one error.
    fn unknown(&mut self, lexeme: Lexeme, span: Span) {
        if let (Some(last), Some(error)) = (self.out.tokens.last_mut(), self.out.diagnostics.last_mut())
            && last.tok == Tok::ErrExpr
            && last.end == lexeme.start
            && error.code == V0105
            && error.primary.span.end == lexeme.start
        {
            last.end = lexeme.end;
            error.primary.span.end = lexeme.end;
            return;
        }
        let c = self.slice(lexeme.start, lexeme.end).chars().next().unwrap_or('\0');
        let shown = match c {
            c if c.is_control() || c.is_whitespace() => format!("the character U+{:04X}", c as u32),
            c => format!("`{c}`"),
        };
        let mut error = Diagnostic::error(V0105, span, format!("{shown} has no meaning here"));
        error = match c {
            '\u{201c}' | '\u{201d}' | '\u{201e}' => {
                error.note("strings are written with straight quotes: \"…\"")
            }
            '\'' => error.note("strings are written in double quotes"),
            '@' | '$' | '`' | '^' | '\\' => error,
            c if c.is_alphabetic() => {
                error.note("names consist of the letters a to z and A to Z, digits and `_`")
            }
            _ => error,
        };
        self.wrong(lexeme, error);
    }
}

/// Whether a token can end an operand. An operator follows it then.
pub(crate) fn ends_operand(tok: Tok) -> bool {
    matches!(
        tok,
        Tok::LowerName
            | Tok::UpperName
            | Tok::Int
            | Tok::Duration
            | Tok::Str
            | Tok::True
            | Tok::False
            | Tok::SelfKw
            | Tok::Underscore
            | Tok::RParen
            | Tok::RSquare
            | Tok::RBrace
            | Tok::ErrExpr
    )
}
