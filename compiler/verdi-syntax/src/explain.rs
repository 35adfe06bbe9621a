//! Messages for syntax errors: which token was found, and which tokens the grammar expected. For common mistakes,
//! [`crate::slips`] finds the likely cause and a fix.

use std::ops::Range;

use verdi_diagnostics::codes::{V0101, V0124};
use verdi_diagnostics::{Diagnostic, FileId, Span};

use crate::blocks::BlockKind;
use crate::token::{Spanned, Tok};

/// A syntax error: where the parser stopped.
pub(crate) struct Failure<'a> {
    pub(crate) file: FileId,
    pub(crate) text: &'a str,
    /// The kind of the block that the tokens are a line of.
    pub(crate) block: BlockKind,
    /// The tokens of the item or line.
    pub(crate) tokens: &'a [Spanned],
    /// The index of the unexpected token. The number of tokens if the end was unexpected.
    pub(crate) at: usize,
    /// The innermost line around it.
    pub(crate) line: Range<usize>,
    /// The tokens that the grammar expected, by their names there.
    pub(crate) expected: Vec<String>,
}

impl Failure<'_> {
    /// The message for the error.
    pub(crate) fn explain(&self) -> Diagnostic {
        self.slip().unwrap_or_else(|| self.unexpected())
    }

    /// A token by its distance from the unexpected one.
    pub(crate) fn token(&self, offset: isize) -> Option<Spanned> {
        self.tokens.get(self.at.checked_add_signed(offset)?).copied()
    }

    pub(crate) fn tok(&self, offset: isize) -> Option<Tok> {
        self.token(offset).map(|t| t.1)
    }

    /// The text of a token. Empty if there is none.
    pub(crate) fn word(&self, offset: isize) -> &str {
        self.token(offset).map_or("", |t| self.slice(t))
    }

    pub(crate) fn slice(&self, token: Spanned) -> &str {
        self.text.get(token.0 as usize..token.2 as usize).unwrap_or_default()
    }

    /// The first token of the line.
    pub(crate) fn head(&self) -> Option<Spanned> {
        self.tokens.get(self.line.start).copied()
    }

    pub(crate) fn span_of(&self, token: Spanned) -> Span {
        Span::new(self.file, token.0, token.2)
    }

    /// The span of the unexpected token, or the end of the text before it.
    pub(crate) fn span(&self) -> Span {
        match self.token(0) {
            Some(_) if self.line_ended() => {
                self.token(-1).map_or_else(Span::default, |t| self.span_of(t).after())
            }
            Some(token) => self.span_of(token),
            None => {
                let end = self.tokens.last().map_or(0, |t| t.2);
                Span::new(self.file, end, end)
            }
        }
    }

    /// Whether the unexpected token is a `}` on a line of its own. Then the line before it is incomplete.
    fn line_ended(&self) -> bool {
        let (Some(before), Some(here)) = (self.token(-1), self.token(0)) else { return false };
        let between = self.text.get(before.2 as usize..here.0 as usize).unwrap_or_default();
        here.1 == Tok::RBrace && between.contains('\n')
    }

    /// Whether the grammar expected a token, by its name there.
    pub(crate) fn expects(&self, name: &str) -> bool {
        self.expected.iter().any(|e| e.trim_matches('"') == name)
    }

    pub(crate) fn unexpected(&self) -> Diagnostic {
        let code = if self.at_file_end() { V0124 } else { V0101 };
        let found = self.token(0).map_or_else(
            || (if self.at_file_end() { "the end of the file" } else { "the end of the line" }).to_owned(),
            |token| self.describe(token),
        );
        let expected = self.expected();
        let message = if expected.is_empty() {
            format!("unexpected {}", found.trim_start_matches("the ").trim_start_matches("a "))
        } else {
            format!("expected {expected}, found {found}")
        };
        let error = Diagnostic::error(code, self.span(), message);
        match self.token(0) {
            Some(token) if token.1.is_soft() => {
                error.note(format!("`{}` is a keyword here, not a name", self.slice(token)))
            }
            _ => error,
        }
    }

    fn at_file_end(&self) -> bool {
        let end = self.tokens.last().map_or(0, |t| t.2 as usize);
        self.token(0).is_none() && self.text.get(end..).is_some_and(|rest| rest.trim().is_empty())
    }

    /// A description of a token.
    pub(crate) fn describe(&self, token: Spanned) -> String {
        let text = self.slice(token);
        match token.1 {
            Tok::RBrace if self.line_ended() => "the end of the line".to_owned(),
            Tok::LineEnd if text == ";" => "`;`".to_owned(),
            Tok::LineEnd => "the end of the line".to_owned(),
            Tok::Str => "a string".to_owned(),
            tok if tok.is_soft() => format!("the keyword `{text}`"),
            _ if text.is_empty() => format!("`{}`", token.1.text()),
            _ => format!("`{text}`"),
        }
    }

    /// A short description of the expected tokens. Empty if there are too many.
    fn expected(&self) -> String {
        let groups: Vec<_> = GROUPS.iter().filter(|group| group.fits(self)).collect();
        let mut names: Vec<String> = groups.iter().map(|group| group.name.to_owned()).collect();
        for e in &self.expected {
            let e = e.trim_matches('"');
            if HIDDEN.contains(&e) || groups.iter().any(|group| group.members.contains(&e)) {
                continue;
            }
            names.push(match e {
                "new line" => "a new line".to_owned(),
                "number" | "string" | "duration" => format!("a {e}"),
                e => format!("`{e}`"),
            });
        }
        if names.len() > 1 {
            names.retain(|name| name != OPERATOR);
        }
        match names.as_slice() {
            [only] => only.clone(),
            [most @ .., last] if most.len() < 9 => format!("{} or {last}", most.join(", ")),
            _ => String::new(),
        }
    }
}

/// Terminals that messages do not mention.
const HIDDEN: &[&str] = &[
    "error expression",
    "error line",
    "why,",
    "?",
    "<=>",
    "compound",
    "lambda arrow",
    "lambda bar",
    "let else",
];

const OPERATOR: &str = "an operator";

/// One name for several expected tokens.
struct Group {
    name: &'static str,
    /// The name is used if all of these are expected.
    shown_by: &'static [&'static str],
    /// The name is not used if this is expected.
    unless: &'static str,
    /// The tokens that the name replaces.
    members: &'static [&'static str],
}

impl Group {
    fn fits(&self, failure: &Failure<'_>) -> bool {
        self.shown_by.iter().all(|sign| failure.expects(sign)) && !failure.expects(self.unless)
    }
}

const OPERANDS: &[&str] = &[
    "number", "duration", "string", "true", "false", "lower", "upper", "self", "(", "[", "{", "set", "map",
    "count", "if", "match", "forall", "exists", "!", "-", "await", "fn",
];

const GROUPS: &[Group] = &[
    Group {
        name: "a statement",
        shown_by: &["let", "send", "!"],
        unless: "",
        members: &[
            "let",
            "var",
            "send",
            "broadcast",
            "output",
            "start",
            "stop",
            "sleep",
            "spawn",
            "loop",
            "while",
            "choose",
            "await",
            "for",
            "assert",
            "return",
            "ghost",
            "keeps",
            "requires",
            "ensures",
            "input",
            "deliver",
            "timeout",
            "crash",
            "reboot",
            "number",
            "duration",
            "string",
            "true",
            "false",
            "lower",
            "upper",
            "self",
            "(",
            "[",
            "{",
            "set",
            "map",
            "count",
            "if",
            "match",
            "fn",
            "forall",
            "exists",
            "!",
            "-",
        ],
    },
    Group { name: "an expression", shown_by: &["number", "!", "if"], unless: "let", members: OPERANDS },
    Group {
        name: "a pattern",
        shown_by: &["_", "number"],
        unless: "!",
        members: &["_", "lower", "upper", "number", "-", "true", "false", "string", "(", "["],
    },
    Group {
        name: "a type",
        shown_by: &["lower", "upper", "("],
        unless: "number",
        members: &["lower", "upper", "(", "fn"],
    },
    Group {
        name: OPERATOR,
        shown_by: &["*", "+"],
        unless: "",
        members: &[
            "==>", "||", "&&", "==", "!=", "<", "<=", ">", ">=", "in", "not in", "is", "..", "..=", "|", "&",
            "+", "-", "++", "*", "/", "%", ".", "[", "(",
        ],
    },
    Group { name: "a name", shown_by: &["lower", "upper"], unless: "(", members: &["lower", "upper"] },
];
