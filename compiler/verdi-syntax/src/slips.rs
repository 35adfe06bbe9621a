//! Common mistakes, recognised by where the parser stopped: habits from other languages, missing braces, keywords as
//! names, and misspelt keywords.

use verdi_diagnostics::codes::{V0101, V0117, V0121, V0122};
use verdi_diagnostics::{Diagnostic, Span};

use crate::blocks::BlockKind;
use crate::explain::Failure;
use crate::layout::soft_keyword;
use crate::lexer::ends_operand;
use crate::token::{SOFT_KEYWORDS, Spanned, Tok};

mod control;
mod functions;
mod ideas;
mod literals;
mod loops;
mod operators;
mod temporal;
mod types;
mod words;

pub(crate) use types::initial_value;

impl Failure<'_> {
    /// The first mistake that explains the error. The order matters.
    pub(crate) fn slip(&self) -> Option<Diagnostic> {
        self.function_head()
            .or_else(|| self.body_after_equals())
            .or_else(|| self.timer_arguments())
            .or_else(|| self.timed_condition())
            .or_else(|| self.thread_or_loop_as_value())
            .or_else(|| self.nested_temporal())
            .or_else(|| self.misplaced_fairness())
            .or_else(|| self.temporal_invariant())
            .or_else(|| self.fairness_clause())
            .or_else(|| self.loop_head())
            .or_else(|| self.several_results())
            .or_else(|| self.optional_operator())
            .or_else(|| self.node_arguments())
            .or_else(|| self.literal_type())
            .or_else(|| self.channel())
            .or_else(|| self.context_manager())
            .or_else(|| self.go_struct())
            .or_else(|| self.go_collection())
            .or_else(|| self.assignment_sign())
            .or_else(|| self.arrow())
            .or_else(|| self.word_operator())
            .or_else(|| self.path())
            .or_else(|| self.let_mut())
            .or_else(|| self.choice())
            .or_else(|| self.slice_of_list())
            .or_else(|| self.foreign_word())
            .or_else(|| self.definition())
            .or_else(|| self.binders())
            .or_else(|| self.union())
            .or_else(|| self.collection())
            .or_else(|| self.type_form())
            .or_else(|| self.type_body())
            .or_else(|| self.send_in_order())
            .or_else(|| self.missing_value())
            .or_else(|| self.dash_comment())
            .or_else(|| self.dangling_else())
            .or_else(|| self.misspelt())
            .or_else(|| self.unquoted_port())
            .or_else(|| self.missing_braces())
            .or_else(|| self.keyword_as_name())
            .or_else(|| self.event())
            .or_else(|| self.unknown_member())
            .or_else(|| self.nameless_field())
            .or_else(|| self.type_without_colon())
            .or_else(|| self.fraction())
            .or_else(|| self.tuple_index())
            .or_else(|| self.format_string())
            .or_else(|| self.statement_as_value())
            .or_else(|| self.two_on_a_line())
    }

    /// Whether an operand ends before the unexpected token.
    fn after_operand(&self) -> bool {
        self.tok(-1).is_some_and(ends_operand)
    }

    /// The text of the tokens `from..to`. Operators and words of other languages are replaced with their equivalents.
    fn between(&self, from: usize, to: usize) -> String {
        let mut text = String::new();
        let mut end = self.tokens.get(from).map_or(0, |t| t.0);
        for token in self.tokens.get(from..to).unwrap_or_default() {
            text.push_str(self.text.get(end as usize..token.0 as usize).unwrap_or_default());
            let meant = token.1.is_fixed() || token.1 == Tok::NotIn && self.slice(*token).starts_with('\\');
            text.push_str(if meant { token.1.text() } else { self.slice(*token) });
            end = token.2;
        }
        text
    }

    /// The span of the tokens `from..to`.
    fn span_between(&self, from: usize, to: usize) -> Span {
        self.span_of(self.tokens[from]).to(self.span_of(self.tokens[to - 1]))
    }

    /// The first token from `from` on for which `is` holds. Nested brackets are skipped, and the closing bracket ends
    /// the search.
    fn next_at_level(&self, from: usize, is: impl Fn(Spanned) -> bool) -> Option<usize> {
        let mut depth = 0_usize;
        for (at, token) in self.tokens.iter().enumerate().skip(from) {
            if depth == 0 && is(*token) {
                return Some(at);
            }
            match token.1 {
                Tok::LParen | Tok::LSquare | Tok::LBrace => depth += 1,
                Tok::RParen | Tok::RSquare | Tok::RBrace if depth == 0 => return None,
                Tok::RParen | Tok::RSquare | Tok::RBrace => depth -= 1,
                _ => {}
            }
        }
        None
    }

    /// The end of the text that begins at `from`: a line end, comma or closing bracket outside of nested brackets.
    fn end_of(&self, from: usize) -> usize {
        let ends = |t: Spanned| {
            matches!(
                t.1,
                Tok::LineEnd | Tok::Comma | Tok::AssertComma | Tok::RParen | Tok::RSquare | Tok::RBrace
            )
        };
        self.next_at_level(from, ends).unwrap_or(self.tokens.len())
    }

    /// The start of the expression that ends before `to`.
    fn start_of(&self, to: usize) -> usize {
        let mut depth = 0_usize;
        for at in (0..to).rev() {
            match self.tokens[at].1 {
                Tok::RParen | Tok::RSquare | Tok::RBrace => depth += 1,
                Tok::LParen | Tok::LSquare | Tok::LBrace if depth == 0 => return at + 1,
                Tok::LParen | Tok::LSquare | Tok::LBrace => depth -= 1,
                Tok::LineEnd
                | Tok::Comma
                | Tok::Colon
                | Tok::Assign
                | Tok::ColonEq
                | Tok::FatArrow
                | Tok::Return
                    if depth == 0 =>
                {
                    return at + 1;
                }
                _ => {}
            }
        }
        0
    }

    /// The partner of the bracket at `open`.
    fn close_of(&self, open: usize) -> Option<usize> {
        let closes = |t: Spanned| matches!(t.1, Tok::RParen | Tok::RSquare | Tok::RBrace);
        self.next_at_level(open + 1, closes)
    }

    /// A misspelt keyword: `form` for `from`.
    fn misspelt(&self) -> Option<Diagnostic> {
        if self.tok(0)? != Tok::LowerName || !self.after_operand() {
            return None;
        }
        let fits = self.expected.iter().map(|e| e.trim_matches('"'));
        let mut words: Vec<&str> = fits.filter(|e| soft_keyword(e).is_some()).collect();
        if self.innermost_block() == BlockKind::Steps {
            words.extend(["from", "to", "at"]);
        }
        let near = closest(self.word(0), &words)?;
        let message = format!("expected `{near}`, found `{}`", self.word(0));
        Some(Diagnostic::error(V0101, self.span(), message).fix(
            format!("did you mean `{near}`?"),
            self.span(),
            near,
        ))
    }

    /// `is redis 6379`.
    fn unquoted_port(&self) -> Option<Diagnostic> {
        (self.tok(0)? == Tok::Int && self.tok(-2)? == Tok::Is && self.expects("string")).then(|| {
            let quoted = format!("\"{}\"", self.word(0));
            Diagnostic::error(V0101, self.span(), "the address of a server is a string").fix(
                format!("write `{quoted}`"),
                self.span(),
                quoted,
            )
        })
    }

    /// A body without braces, or with its brace on the next line.
    fn missing_braces(&self) -> Option<Diagnostic> {
        let owner = self.owner();
        let here = self.tok(0)?;
        let colon = self.token(-1).filter(|t| t.1 == Tok::Colon && !self.expects("{"));
        if let (Some(colon), Some(owner)) = (colon, &owner)
            && self.text.get(colon.2 as usize..self.token(0)?.0 as usize)?.contains('\n')
        {
            return Some(
                Diagnostic::error(
                    V0122,
                    self.span_of(colon),
                    format!("the body of this {owner} must be in braces"),
                )
                .label("a `{` was expected here"),
            );
        }
        if !self.expects("{") || self.expects("!") {
            return None;
        }
        let owner = owner?;
        if here == Tok::LineEnd && self.tok(1) == Some(Tok::LBrace) {
            let brace = self.span_of(self.token(1)?);
            return Some(
                Diagnostic::error(V0122, brace, format!("the `{{` of this {owner} must be on the same line"))
                    .label("a `{` at the start of a line begins a separate block"),
            );
        }
        let begins =
            here.is_word() || matches!(here, Tok::LineEnd | Tok::Colon | Tok::RBrace | Tok::Int | Tok::Str);
        (begins && !self.expects("lower")).then(|| {
            Diagnostic::error(V0122, self.span(), format!("the body of this {owner} must be in braces"))
                .label("a `{` was expected before this")
        })
    }

    /// What the missing braces belong to.
    fn owner(&self) -> Option<String> {
        let before = &self.tokens[self.line.start..self.at];
        let mut depth = 0_i32;
        let mut outside_parentheses = before.iter().rev().filter(|t| {
            depth = (depth + i32::from(t.1 == Tok::RParen) - i32::from(t.1 == Tok::LParen)).max(0);
            depth == 0
        });
        let keyword = outside_parentheses.find(|t| {
            matches!(t.1, Tok::If | Tok::Else | Tok::LetElse | Tok::For | Tok::Match | Tok::Fn)
                || self.declares(t.1)
        })?;
        Some(match keyword.1 {
            Tok::KwOn => "handler".to_owned(),
            Tok::Fn => "function".to_owned(),
            tok => format!("`{}`", tok.text()),
        })
    }

    fn declares(&self, tok: Tok) -> bool {
        matches!(
            tok,
            Tok::KwOn
                | Tok::KwProc
                | Tok::KwRule
                | Tok::KwNode
                | Tok::KwSystem
                | Tok::KwNetwork
                | Tok::KwTransformer
                | Tok::KwMonitor
                | Tok::KwLift
                | Tok::KwProof
                | Tok::KwCheck
                | Tok::KwTest
                | Tok::KwProgram
        )
    }

    fn keyword_as_name(&self) -> Option<Diagnostic> {
        let tok = self.tok(0)?;
        let hard = tok.is_word() && tok.is_fixed();
        let named = matches!(
            self.tok(1),
            Some(Tok::Assign | Tok::ColonEq | Tok::Colon | Tok::Comma | Tok::RParen | Tok::In | Tok::LParen)
        );
        if !hard || !named || !self.expects("lower") {
            return None;
        }
        let word = self.word(0);
        Some(
            Diagnostic::error(V0121, self.span(), format!("`{word}` is a keyword and cannot be a name here"))
                .note(format!("choose another name, such as `{word}_` or `the_{word}`")),
        )
    }

    /// `on` without an event.
    fn event(&self) -> Option<Diagnostic> {
        if self.tok(-1) != Some(Tok::KwOn) {
            return None;
        }
        let word = self.word(0);
        let events: &[&str] = match self.innermost_block() {
            BlockKind::Monitor => &["input", "output", "step"],
            _ => &["start", "input", "message", "timeout", "reboot", "call", "down"],
        };
        let error = Diagnostic::error(V0101, self.span(), format!("`{word}` is not an event"))
            .note(format!("a handler runs on {}", list(events)));
        Some(match closest(word, events).filter(|_| self.tok(0) != Some(Tok::UpperName)) {
            Some(event) => error.fix(format!("did you mean `{event}`?"), self.span(), event),
            None if self.tok(0) == Some(Tok::UpperName) => error.fix(
                format!("write `on {} {word}`", self.kind_of_event(word)),
                Span { end: self.span().start, ..self.span() },
                format!("{} ", self.kind_of_event(word)),
            ),
            None if self.tok(0) == Some(Tok::LowerName) => {
                let fixed = format!("{} {}", self.kind_of_event(word), crate::builder::capitalised(word));
                error.fix(format!("write `on {fixed}`"), self.span(), fixed)
            }
            None => error,
        })
    }

    /// `input` if the item declares an input of this name, else `message`.
    fn kind_of_event(&self, name: &str) -> &'static str {
        let mut head = Tok::LineEnd;
        let mut begins = true;
        let declared = self.tokens.iter().any(|token| {
            if begins {
                head = token.1;
            }
            begins = matches!(token.1, Tok::LineEnd | Tok::LBrace);
            head == Tok::KwInput && self.slice(*token) == name
        });
        if declared { "input" } else { "message" }
    }

    fn innermost_block(&self) -> BlockKind {
        crate::recover::innermost_block(self.block, self.tokens, self.line.start)
    }

    /// A line of a declaration that does not begin with one of its keywords.
    fn unknown_member(&self) -> Option<Diagnostic> {
        let block = self.innermost_block();
        if self.at != self.line.start
            || matches!(block, BlockKind::Statements | BlockKind::Rules | BlockKind::Steps)
        {
            return None;
        }
        let token = self.token(0)?;
        let word = self.slice(token);
        let mut words: Vec<&str> = block.line_keywords().iter().map(|t| t.text()).collect();
        if matches!(block, BlockKind::File | BlockKind::System | BlockKind::Node | BlockKind::Network) {
            words.push("fn");
        }
        if block == BlockKind::Network {
            words.push("var");
        }
        let error = Diagnostic::error(
            V0101,
            self.span(),
            format!("expected {}, found {}", block.line_name(), self.describe(token)),
        );
        if let Some(near) = closest(word, &words) {
            return Some(error.fix(format!("did you mean `{near}`?"), self.span(), near));
        }
        let elsewhere = BlockKind::DECLARATIONS.iter().find(|other| {
            **other != block && other.line_keywords().iter().any(|t| t.text() == word) && token.1.is_word()
        });
        Some(match elsewhere {
            Some(other) => error.note(format!("`{word}` can only begin {}", other.line_name())),
            None => error.note(format!("{} begins with {}", block.line_name(), list(&words))),
        })
    }

    /// `Put(string)` without a name for the field.
    fn nameless_field(&self) -> Option<Diagnostic> {
        let before = self.token(-1)?;
        let opens = matches!(self.tok(-2)?, Tok::LParen | Tok::Comma);
        let ends = matches!(self.tok(0)?, Tok::Comma | Tok::RParen | Tok::Lt | Tok::Dot);
        if !self.expects(":") || self.expects("+") || !opens || !ends || !before.1.is_word() {
            return None;
        }
        let ty = self.slice(before);
        Some(
            Diagnostic::error(
                V0117,
                self.span_of(before),
                "every field and parameter needs a name and a type",
            )
            .note(format!("write `name: {ty}` if `{ty}` is its type, `{ty}: int` if it is its name")),
        )
    }

    /// Two statements on a line.
    fn two_on_a_line(&self) -> Option<Diagnostic> {
        let here = self.tok(0)?;
        let begins = here.is_word() || matches!(here, Tok::Int | Tok::Str | Tok::LBrace);
        let follows = self.tok(-1).is_some_and(ends_operand);
        (begins && follows && self.expects("new line")).then(|| {
            self.unexpected()
                .note("put each statement or declaration on a line of its own, or a `;` between them")
        })
    }
}

/// The candidate with the smallest edit distance, if it is similar.
pub(crate) fn closest<'a>(word: &str, candidates: &[&'a str]) -> Option<&'a str> {
    let scored = candidates.iter().map(|c| (strsim::damerau_levenshtein(word, c), *c));
    let limit = word.len().min(8) / 3;
    scored.filter(|(distance, _)| *distance <= limit).min_by_key(|(distance, _)| *distance).map(|(_, c)| c)
}

/// `a`, `b` or `c`.
fn list(words: &[&str]) -> String {
    let quoted: Vec<String> = words.iter().map(|w| format!("`{w}`")).collect();
    match quoted.as_slice() {
        [most @ .., last] if !most.is_empty() => format!("{} or {last}", most.join(", ")),
        all => all.concat(),
    }
}

/// All keywords, sorted. Some of them are names in most places.
pub fn keywords() -> Vec<&'static str> {
    let hard = crate::token::FIXED.iter().filter(|(_, tok)| tok.is_word()).map(|(text, _)| *text);
    let mut all: Vec<_> = hard.chain(SOFT_KEYWORDS.iter().map(|(text, _)| *text)).collect();
    all.sort_unstable();
    all
}

/// The keywords that cannot be names, sorted.
pub fn reserved_words() -> Vec<&'static str> {
    let mut all: Vec<_> =
        crate::token::FIXED.iter().filter(|(_, tok)| tok.is_word()).map(|(text, _)| *text).collect();
    all.sort_unstable();
    all
}
