//! Line ends and keywords. Line ends become [`Tok::LineEnd`] if they terminate something, and words become keywords
//! if they are one. After this pass, the kind of a token does not depend on its context.
//!
//! # Line ends
//!
//! A line terminates a statement or item if
//! - the innermost open bracket is a brace, or there is none. Lines do not count in `(`, `[` and the braces of `use`,
//!   but they do in a `{` inside of a `(`.
//! - its last token can end one: a name, a literal, `self`, `_`, a closing bracket, `return`, `free`, the `node` of
//!   `per node`, and in a `type` declaration also `>`.
//! - the next line does not continue it. A line continues the one before if it begins with an infix operator, `else`,
//!   `when`, `extends`, `.`, `,`, `=`, `:=`, `:`, `=>` or `~>`, or with `from`, `to`, `at`, `per`, `every`, `after`,
//!   `as` before another word. A line that begins with `-` continues if a blank follows the sign: `- b` subtracts,
//!   `-b` is a new value. Lines that begin with `[`, `(`, `{` or `!` are new. `for` continues the head
//!   of a check, and `if` a clause.
//!
//! # Keywords
//!
//! `if else match for in is not let var fn return true false self forall exists when` are always keywords, except
//! after `.` and as the label of an argument. All other keywords are soft: they are names in most places. The rules,
//! in order (see [`Layout::word`]):
//! 1. After `.`, a word is a name.
//! 2. The first word of a line in a declaration (file, system, node, network, monitor, `lift`, check) is a keyword if
//!    it can begin such a line. The tables are in [`crate::blocks`].
//! 3. The first word of a step of a test is `expect`, `input`, `timeout`, `clocks` before a label, or the name of a rule.
//! 4. The first word of a statement (`send`, `output`, `start`, `deliver`, …) is a keyword if the rest of the line
//!    can begin an operand but cannot continue an expression that begins with a name. `output x` and `send (a, b) to
//!    n` are statements, `output := x`, `output.push(x)`, `start(x)` and `input[k] := v` are not.
//! 5. A word is a keyword after a keyword that requires it: `extern system`, `fair rule`, `durable state`, `on
//!    message`, `per node`, …
//! 6. `from to at under per as every after extends` are keywords after a token that ends an operand, since two operands
//!    never follow one another. So is `uses`, in the lines of proofs that can have it, which it also
//!    continues, `runs` in a `program`, and `by` in a check.
//! 7. `set[`, `map[`, and `count(` with an `in` among its arguments, are literals and comprehensions.
//! 8. `await`, and the words that go with it, are keywords before an operand on the same line; see [`waiting`].
//! 9. At the start of a statement, `spawn` is a keyword before a name, and `loop` and `while` are keywords if the
//!    statement has a block; see [`loops`].
//!
//! The `else` of a `let` becomes a separate token; see [`let_else`].

mod let_else;
mod loops;
mod waiting;

pub(crate) use let_else::classify_else;

use crate::blocks::BlockKind;
use crate::brackets::Brackets;
use crate::foreign;
use crate::lexer::{Lexeme, ends_operand};
use crate::token::{SOFT_KEYWORDS, Spanned, Tok};

/// How many tokens are searched for the `in` of `count(pattern in …)`. This limits the work for nested calls.
const COUNT_MAX: usize = 10_000;

/// The tokens of a file for the grammar. [`Tok::LineEnd`] occurs only between two lines of the same block.
pub(crate) fn layout(text: &str, tokens: &[Lexeme], brackets: &Brackets, block: BlockKind) -> Vec<Spanned> {
    let mut layout = Layout::new(text, tokens, block);
    layout.run(brackets, usize::MAX);
    classify_else(&mut layout.out);
    layout.out
}

/// The block whose line begins with the token at index `at` of a file; `None` if no line begins there.
pub(crate) fn block_of_line(
    text: &str,
    tokens: &[Lexeme],
    brackets: &Brackets,
    at: usize,
) -> Option<BlockKind> {
    let mut layout = Layout::new(text, tokens, BlockKind::File);
    layout.run(brackets, at);
    match layout.frames.last() {
        Some(Frame { kind: BracketKind::Block(block), length: 0, .. }) => Some(*block),
        _ => None,
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum BracketKind {
    /// Braces that contain lines, or the whole file.
    Block(BlockKind),
    /// Parentheses.
    Parentheses,
    /// Square brackets.
    Square,
    /// The braces of `use`.
    UseNames,
}

/// An open bracket, and the current line in it.
struct Frame {
    kind: BracketKind,
    /// The first token of the line.
    head: Option<Tok>,
    /// The number of tokens in the line, without those in nested brackets.
    length: usize,
}

impl Frame {
    fn new(kind: BracketKind) -> Self {
        Self { kind, head: None, length: 0 }
    }
}

struct Layout<'a> {
    text: &'a str,
    tokens: &'a [Lexeme],
    at: usize,
    out: Vec<Spanned>,
    frames: Vec<Frame>,
}

impl<'a> Layout<'a> {
    fn new(text: &'a str, tokens: &'a [Lexeme], block: BlockKind) -> Self {
        Layout {
            text,
            tokens,
            at: 0,
            out: Vec::with_capacity(tokens.len() + tokens.len() / 8),
            frames: vec![Frame::new(BracketKind::Block(block))],
        }
    }

    /// Reads the tokens before index `end`.
    fn run(&mut self, brackets: &Brackets, end: usize) {
        while self.at <= self.tokens.len() {
            for open in brackets.closed_before.get(&self.at).into_iter().flatten() {
                self.close_unclosed(*open);
            }
            let Some(&lexeme) = self.tokens.get(self.at) else { break };
            self.line_end(lexeme);
            if self.at == end {
                return;
            }
            if let Some(&end) = brackets.too_deep.get(&self.at) {
                self.push((lexeme.start, Tok::ErrExpr, self.tokens[end].end));
                self.at = end + 1;
                continue;
            }
            let stray = brackets.stray.contains(&self.at);
            self.token(lexeme, stray);
            self.at += 1;
        }
        while self.out.last().is_some_and(|t| t.1 == Tok::LineEnd) {
            self.out.pop();
        }
    }

    fn frame(&mut self) -> &mut Frame {
        if self.frames.is_empty() {
            self.frames.push(Frame::new(BracketKind::UseNames));
        }
        let last = self.frames.len() - 1;
        &mut self.frames[last]
    }

    fn top(&self) -> BracketKind {
        self.frames.last().map_or(BracketKind::UseNames, |f| f.kind)
    }

    fn last(&self) -> Option<Tok> {
        self.out.last().map(|t| t.1)
    }

    /// The `n`th token before the last one.
    fn before_last(&self, n: usize) -> Option<Tok> {
        self.out.len().checked_sub(n + 1).map(|at| self.out[at].1)
    }

    fn slice(&self, lexeme: Lexeme) -> &str {
        &self.text[lexeme.start as usize..lexeme.end as usize]
    }

    fn push(&mut self, token: Spanned) {
        let frame = self.frame();
        frame.head.get_or_insert(token.1);
        frame.length += 1;
        self.out.push(token);
    }

    fn term(&mut self, start: u32, end: u32) {
        if !matches!(self.last(), None | Some(Tok::LineEnd | Tok::LBrace)) {
            self.out.push((start, Tok::LineEnd, end));
        }
        let frame = self.frame();
        frame.head = None;
        frame.length = 0;
    }

    /// Adds a line end before `lexeme` if the line before it is complete.
    fn line_end(&mut self, lexeme: Lexeme) {
        let BracketKind::Block(_) = self.top() else { return };
        if !lexeme.starts_line {
            return;
        }
        let Some(&(_, last, end)) = self.out.last() else { return };
        let head = self.frame().head;
        let ends = ends_operand(last)
            || matches!(
                last,
                Tok::Return | Tok::KwFree | Tok::KwReduce | Tok::KwQuiet | Tok::RuleName | Tok::PacketRule
            )
            || last == Tok::KwClocks
            || (last == Tok::KwInner && head == Some(Tok::KwDurable))
            || (last == Tok::KwNode && self.before_last(1) == Some(Tok::KwPer))
            || (last == Tok::Gt && matches!(head, Some(Tok::KwType | Tok::KwNode)))
            || self.interrupts(last, lexeme);
        if ends && !self.continues(lexeme) {
            self.term(end, end);
        }
    }

    /// Whether a declaration begins although the one before it is incomplete: after the trailing comma of a list of
    /// properties, or after a keyword that should be followed by something. A property or rule with the name of a
    /// keyword is followed by a comma or by nothing. `requires` can also be the name that an `invariant` on the line
    /// before still needs.
    fn interrupts(&self, last: Tok, lexeme: Lexeme) -> bool {
        let BracketKind::Block(block) = self.top() else { return false };
        let open = (last == Tok::Comma && block == BlockKind::Check) || last.is_soft();
        let next = self.tokens.get(self.at + 1);
        let is_followed_by_name = next.is_some_and(|it| matches!(it.tok, Tok::LowerName | Tok::UpperName));
        let begins = |word: Tok| match word {
            Tok::KwRequires => false,
            Tok::KwClocks => next.is_some_and(|it| it.tok == Tok::LParen) && block.can_begin_with(word),
            Tok::KwOnly | Tok::KwWithout | Tok::KwOrdered => {
                is_followed_by_name && block.can_begin_with(word)
            }
            Tok::KwFrom => next.is_some_and(|it| it.tok == Tok::Str) && block.can_begin_with(word),
            Tok::KwFair | Tok::KwStrong | Tok::KwUnfair if block == BlockKind::Node => is_followed_by_name,
            _ => block.can_begin_with(word),
        };
        open && soft_keyword(self.slice(lexeme)).is_some_and(begins)
            && next.is_some_and(|next| !next.starts_line && !matches!(next.tok, Tok::Comma | Tok::Bar))
    }

    fn continues(&self, lexeme: Lexeme) -> bool {
        match lexeme.tok {
            Tok::Else | Tok::When | Tok::Dot | Tok::Comma | Tok::Colon => true,
            Tok::Assign | Tok::ColonEq | Tok::FatArrow | Tok::LeadsTo | Tok::ThinArrow => true,
            Tok::For => self.frames.last().is_some_and(|f| f.head == Some(Tok::KwCheck)),
            Tok::If => self.top() == BracketKind::Block(BlockKind::Check),
            Tok::Minus => self.tokens.get(self.at + 1).is_some_and(|next| next.start > lexeme.end),
            Tok::Not => self.tokens.get(self.at + 1).is_some_and(|next| next.tok == Tok::In),
            Tok::LowerName => {
                let next = self.tokens.get(self.at + 1).filter(|next| !next.starts_line);
                let soft = matches!(
                    self.slice(lexeme),
                    "from" | "to" | "at" | "per" | "every" | "after" | "as" | "extends"
                ) || self.slice(lexeme) == "uses" && self.can_have_uses();
                if self.slice(lexeme) == "by" && self.top() == BracketKind::Block(BlockKind::Check) {
                    return next.is_some_and(|it| it.tok == Tok::LBrace);
                }
                soft && next.is_some_and(|n| {
                    matches!(
                        n.tok,
                        Tok::LowerName
                            | Tok::UpperName
                            | Tok::SelfKw
                            | Tok::Duration
                            | Tok::Int
                            | Tok::Underscore
                    )
                })
            }
            tok => is_infix(tok),
        }
    }

    /// Closes a bracket that has no partner. In parentheses and after an incomplete line, an error token follows, so
    /// that the parser does not report the line again.
    fn close_unclosed(&mut self, open: usize) {
        let at = self.out.last().map_or(0, |t| t.2);
        let close = match self.tokens[open].tok {
            Tok::LParen => Tok::RParen,
            Tok::LSquare => Tok::RSquare,
            _ => Tok::RBrace,
        };
        let complete =
            self.last().is_none_or(|last| ends_operand(last) || matches!(last, Tok::LineEnd | Tok::LBrace));
        if close != Tok::RBrace || !complete {
            self.push((at, Tok::ErrExpr, at));
        }
        self.close((at, close, at));
    }

    fn close(&mut self, token: Spanned) {
        if token.1 == Tok::RBrace {
            while self.last() == Some(Tok::LineEnd) {
                self.out.pop();
            }
        }
        if self.frames.len() > 1 {
            self.frames.pop();
        }
        self.push(token);
    }

    fn token(&mut self, lexeme: Lexeme, stray: bool) {
        let token = (lexeme.start, lexeme.tok, lexeme.end);
        match lexeme.tok {
            _ if stray => self.push((lexeme.start, Tok::ErrExpr, lexeme.end)),
            Tok::LParen | Tok::LSquare => {
                self.push(token);
                let kind =
                    if lexeme.tok == Tok::LParen { BracketKind::Parentheses } else { BracketKind::Square };
                self.frames.push(Frame::new(kind));
            }
            Tok::LBrace => {
                let inner = self.inner_block();
                self.push(token);
                self.frames.push(Frame::new(inner));
            }
            Tok::RParen | Tok::RSquare | Tok::RBrace => self.close(token),
            Tok::Semicolon => self.term(lexeme.start, lexeme.end),
            Tok::In if self.last() == Some(Tok::Not) => {
                if let Some(last) = self.out.last_mut() {
                    *last = (last.0, Tok::NotIn, lexeme.end);
                }
            }
            Tok::Comma => {
                let tok = if self.before_reason() { Tok::AssertComma } else { Tok::Comma };
                self.push((lexeme.start, tok, lexeme.end));
            }
            // Only an argument can be a lambda of another language: `xs.filter(x => x > 1)`, `xs.filter(|x| x > 1)`.
            Tok::FatArrow if self.top() == BracketKind::Parentheses => {
                self.push((lexeme.start, Tok::LambdaArrow, lexeme.end))
            }
            Tok::Bar
                if self.top() == BracketKind::Parentheses
                    && matches!(self.last(), Some(Tok::LParen | Tok::Comma)) =>
            {
                self.push((lexeme.start, Tok::LambdaBar, lexeme.end));
            }
            Tok::LowerName => {
                let tok = self.word(lexeme);
                self.push((lexeme.start, tok, lexeme.end));
            }
            tok if tok.is_word() => {
                let tok = if self.hard_word_is_name(lexeme) { Tok::LowerName } else { tok };
                let declares = matches!(tok, Tok::Let | Tok::Var) && self.begins_member();
                let tok = if declares { Tok::KwState } else { tok };
                self.push((lexeme.start, tok, lexeme.end));
            }
            _ => self.push(token),
        }
    }

    /// The kind of the braces that open at the current token.
    fn inner_block(&self) -> BracketKind {
        let Some(frame) = self.frames.last() else { return BracketKind::UseNames };
        match frame.kind {
            BracketKind::Parentheses | BracketKind::Square | BracketKind::UseNames => {
                BracketKind::Block(BlockKind::Statements)
            }
            BracketKind::Block(_) if frame.head == Some(Tok::KwUse) => BracketKind::UseNames,
            BracketKind::Block(block) => BracketKind::Block(block.nested(frame.head)),
        }
    }

    /// Whether the current comma separates an `assert` from its reason. In the arms of a `match`, a string can also
    /// be the next pattern.
    fn before_reason(&self) -> bool {
        let statement = self.out.iter().rev().take_while(|t| {
            !matches!(t.1, Tok::LineEnd | Tok::LBrace | Tok::RBrace | Tok::Comma | Tok::AssertComma)
        });
        let next = |n: usize| self.tokens.get(self.at + n).map(|t| t.tok);
        next(1) == Some(Tok::Str)
            && !matches!(next(2), Some(Tok::FatArrow | Tok::Bar))
            && matches!(self.top(), BracketKind::Block(_))
            && (self.frames.last().is_some_and(|f| f.head == Some(Tok::KwAssert))
                || statement.map(|t| t.1).any(|t| t == Tok::KwAssert))
    }

    /// Whether a hard keyword is a name, as in `.in` and `(for: x)`. In `[true: 1]` and `forall x in self: p` it is
    /// not.
    fn hard_word_is_name(&self, lexeme: Lexeme) -> bool {
        if self.last() == Some(Tok::Dot) {
            return true;
        }
        let next = self.tokens.get(self.at + 1).map(|t| t.tok);
        next == Some(Tok::Colon)
            && matches!(self.last(), Some(Tok::LParen | Tok::Comma))
            && self.top() == BracketKind::Parentheses
            && !matches!(lexeme.tok, Tok::SelfKw | Tok::True | Tok::False | Tok::UpperName)
    }

    /// Decides whether a word in lower case is a name or a keyword. See the documentation of the module.
    fn word(&self, lexeme: Lexeme) -> Tok {
        let text = self.slice(lexeme);
        let last = self.last();
        if last == Some(Tok::Dot) {
            return Tok::LowerName;
        }
        let next = self.tokens.get(self.at + 1).copied();
        let line = self.frames.last();
        let at_start = line.is_some_and(|f| f.length == 0);
        let soft = soft_keyword(text);
        if let Some(word) = soft.filter(|word| self.is_of_waiting(*word, lexeme)) {
            return word;
        }
        match line.map(|f| f.kind) {
            Some(BracketKind::Block(BlockKind::Steps)) if at_start => return self.step_word(soft),
            Some(BracketKind::Block(block @ (BlockKind::Statements | BlockKind::Rules)))
                if at_start || matches!(last, Some(Tok::FatArrow | Tok::KwGhost)) =>
            {
                return soft
                    .filter(|s| self.starts_statement(*s, block, lexeme, next))
                    .unwrap_or_else(|| self.literal_word(text, next));
            }
            Some(BracketKind::Block(block)) if at_start => {
                return soft
                    .filter(|s| block.can_begin_with(*s))
                    .or_else(|| foreign::keyword(block, text, self.has_no_result()))
                    .unwrap_or(Tok::LowerName);
            }
            _ => {}
        }
        let Some(soft) = soft else { return Tok::LowerName };
        if self.is_required(soft, last, next) || self.is_between_operands(soft, last) {
            return soft;
        }
        self.literal_word(text, next)
    }

    /// Whether the current token begins a member of a node.
    fn begins_member(&self) -> bool {
        self.frames.last().is_some_and(|f| f.length == 0 && f.kind == BracketKind::Block(BlockKind::Node))
    }

    /// Whether the function that is declared here has no result type: its body follows `name(…)`.
    fn has_no_result(&self) -> bool {
        let mut depth = 0_i32;
        let mut rest = self.tokens.iter().skip(self.at + 2).take(COUNT_MAX).skip_while(|lexeme| {
            match lexeme.tok {
                Tok::LParen => depth += 1,
                Tok::RParen => depth -= 1,
                _ => {}
            }
            depth > 0
        });
        let (colon, ty) = (rest.nth(1), rest.next());
        !colon.is_some_and(|lexeme| matches!(lexeme.tok, Tok::Colon | Tok::ThinArrow))
            || ty.is_none_or(|lexeme| lexeme.starts_line)
    }

    /// `set[`, `map[`, `count(x in …`.
    fn literal_word(&self, text: &str, next: Option<Lexeme>) -> Tok {
        match (text, next.map(|n| n.tok)) {
            ("set", Some(Tok::LSquare)) => Tok::KwSet,
            ("map", Some(Tok::LSquare)) => Tok::KwMap,
            ("count", Some(Tok::LParen)) if self.counts_elements() => Tok::KwCount,
            _ => Tok::LowerName,
        }
    }

    /// The first word of a step in a test.
    fn step_word(&self, soft: Option<Tok>) -> Tok {
        if let Some(keyword @ (Tok::KwExpect | Tok::KwInput | Tok::KwTimeout)) = soft {
            return keyword;
        }
        let ahead = |n: usize| self.tokens.get(self.at + n).map(|it| it.tok);
        if soft == Some(Tok::KwClocks) && (ahead(1), ahead(3)) == (Some(Tok::LParen), Some(Tok::Colon)) {
            return Tok::KwClocks;
        }
        let mut depth = 0_i32;
        let mut from = false;
        for lexeme in self.tokens.iter().skip(self.at + 1) {
            match lexeme.tok {
                Tok::LParen | Tok::LSquare | Tok::LBrace => depth += 1,
                Tok::RParen | Tok::RSquare | Tok::RBrace => depth -= 1,
                Tok::Semicolon if depth == 0 => break,
                Tok::LowerName if depth == 0 && self.slice(*lexeme) == "from" => from = true,
                Tok::LowerName if depth == 0 && from && self.slice(*lexeme) == "to" => {
                    return Tok::PacketRule;
                }
                _ if lexeme.starts_line && depth == 0 => break,
                _ => {}
            }
            if depth < 0 {
                break;
            }
        }
        if from { Tok::PacketRule } else { Tok::RuleName }
    }

    /// Whether the file has a word where no clause can begin: within a statement, or before what follows a parameter or an import.
    fn is_used_as_name(&self, word: &str) -> bool {
        self.tokens.windows(3).filter(|it| self.slice(it[1]) == word).any(|it| {
            let begins = it[1].starts_line || matches!(self.slice(it[0]), "{" | ";");
            !begins || matches!(self.slice(it[2]), ":" | "," | ")" | "}")
        })
    }

    /// Rule 4: whether the first word of a statement is a keyword.
    fn starts_statement(&self, word: Tok, block: BlockKind, lexeme: Lexeme, next: Option<Lexeme>) -> bool {
        let Some(next) = next.filter(|n| !n.starts_line) else { return false };
        let starter = match word {
            Tok::KwSpawn => return matches!(next.tok, Tok::LowerName | Tok::UpperName | Tok::SelfKw),
            Tok::KwLoop => return next.tok == Tok::LBrace,
            Tok::KwWhile => return self.begins_while(next),
            _ => statement_starter(word),
        };
        let Some(starter) = starter else { return false };
        let apart = next.start > lexeme.end;
        let after = self.tokens.get(self.at + 2);
        let is_in_proof = self.frames.iter().any(|f| f.kind == BracketKind::Block(BlockKind::Proof));
        let is_clause = || match word {
            Tok::KwRequires | Tok::KwEnsures => !self.is_used_as_name(self.slice(lexeme)),
            _ => is_in_proof,
        };
        match next.tok {
            Tok::LParen | Tok::LSquare | Tok::Minus if starter == Starter::OfProofs => apart && is_clause(),
            Tok::Let | Tok::Var | Tok::For => word == Tok::KwGhost,
            Tok::LParen if word == Tok::KwChoose => self.after_brackets().is_some_and(|it| it.tok == Tok::In),
            Tok::LParen if word == Tok::KwSleep => !self.declares("sleep"),
            Tok::LParen => match starter {
                Starter::Certain => true,
                Starter::Possible | Starter::OfProofs => false,
                Starter::OfRules => block == BlockKind::Rules,
            },
            Tok::LSquare => apart,
            Tok::Minus => apart && after.is_some_and(|a| a.start == next.end),
            Tok::LowerName
            | Tok::UpperName
            | Tok::Int
            | Tok::Str
            | Tok::Duration
            | Tok::SelfKw
            | Tok::ErrExpr => true,
            Tok::True | Tok::False | Tok::Forall | Tok::Exists | Tok::Bang | Tok::If | Tok::Match => true,
            Tok::Underscore => true,
            _ => false,
        }
    }

    /// Rule 5: whether the keyword before requires this one.
    fn is_required(&self, word: Tok, last: Option<Tok>, next: Option<Lexeme>) -> bool {
        let Some(last) = last else { return false };
        match word {
            Tok::KwStart
            | Tok::KwInput
            | Tok::KwMessage
            | Tok::KwTimeout
            | Tok::KwReboot
            | Tok::KwOutput
            | Tok::KwCall
            | Tok::KwDown
            | Tok::KwStep => last == Tok::KwOn,
            Tok::KwSystem => last == Tok::KwExtern,
            Tok::KwRule => last == Tok::KwFair,
            Tok::KwOn => matches!(last, Tok::KwFair | Tok::KwUnfair),
            Tok::KwQuiet => last == Tok::Str && self.before_last(1) == Some(Tok::KwFrom),
            Tok::KwFair => last == Tok::KwStrong,
            Tok::KwInvariant => last == Tok::KwInductive,
            Tok::KwState => matches!(last, Tok::KwDurable | Tok::KwGhost),
            Tok::KwFree => last == Tok::KwDeadlock,
            Tok::KwNode => last == Tok::KwPer,
            Tok::KwAs => last == Tok::KwLinearizable,
            Tok::KwRefines => {
                last == Tok::KwViolates
                    && next
                        .is_some_and(|n| matches!(n.tok, Tok::LowerName | Tok::UpperName) && !n.starts_line)
            }
            Tok::KwInner if last == Tok::KwDurable => self.top() == BracketKind::Block(BlockKind::Node),
            Tok::KwInner => {
                last == Tok::KwTimeout
                    && self.before_last(1) == Some(Tok::KwOn)
                    && next.is_some_and(|n| n.tok == Tok::LowerName && !n.starts_line)
            }
            Tok::KwEventually => last == Tok::KwAlways || self.begins_claim(),
            Tok::KwAlways if last == Tok::KwEventually => {
                self.before_last(1) != Some(Tok::KwAlways) && next.is_some_and(|n| self.follows_always(n))
            }
            Tok::KwAlways => self.begins_claim() && next.is_some_and(|n| self.slice(n) == "eventually"),
            _ => false,
        }
    }

    /// Whether the current token follows `liveness name:` or `liveness name(…):`.
    fn begins_claim(&self) -> bool {
        self.last() == Some(Tok::Colon)
            && self.frames.last().is_some_and(|f| {
                f.head == Some(Tok::KwLiveness)
                    && (f.length == 3 || f.length == 5 && self.before_last(1) == Some(Tok::RParen))
            })
    }

    /// Whether a token begins the `p` of `eventually always p`. Otherwise, `always` is a name.
    fn follows_always(&self, next: Lexeme) -> bool {
        let declares = |pair: &[Lexeme]| {
            matches!(pair[0].tok, Tok::Fn | Tok::LBrace | Tok::Comma) && self.slice(pair[1]) == "always"
        };
        let begins_line = |word: Tok| BlockKind::System.can_begin_with(word);
        match next.tok {
            Tok::LParen => !next.starts_line && !self.tokens.windows(2).any(declares),
            Tok::LowerName => !next.starts_line || !soft_keyword(self.slice(next)).is_some_and(begins_line),
            Tok::UpperName | Tok::Int | Tok::Str | Tok::True | Tok::False | Tok::Bang => true,
            Tok::Forall | Tok::Exists | Tok::If | Tok::Match | Tok::LBrace => true,
            _ => false,
        }
    }

    /// Rule 6: whether the word is a keyword between two operands.
    fn is_between_operands(&self, word: Tok, last: Option<Tok>) -> bool {
        if word == Tok::KwRuns {
            return last.is_some_and(ends_operand) && self.top() == BracketKind::Block(BlockKind::Program);
        }
        if word == Tok::KwBy {
            return last.is_some_and(ends_operand) && self.top() == BracketKind::Block(BlockKind::Check);
        }
        if word == Tok::KwUses {
            return last.is_some_and(ends_operand) && self.can_have_uses();
        }
        matches!(
            word,
            Tok::KwFrom
                | Tok::KwTo
                | Tok::KwAt
                | Tok::KwUnder
                | Tok::KwPer
                | Tok::KwAs
                | Tok::KwEvery
                | Tok::KwAfter
                | Tok::KwExtends
        ) && last.is_some_and(|l| ends_operand(l) || l == Tok::Gt && self.can_end_in_type())
    }

    /// Whether the current line is one of a proof that can say what it `uses`.
    fn can_have_uses(&self) -> bool {
        self.frames.last().is_some_and(|f| match f.head {
            Some(Tok::KwProof | Tok::KwLemma | Tok::KwKeeps | Tok::KwAssert | Tok::KwGhost) => true,
            Some(Tok::KwRequires | Tok::KwEnsures) => f.kind == BracketKind::Block(BlockKind::Statements),
            head => head == Some(Tok::KwInvariant) && f.kind == BracketKind::Block(BlockKind::Proof),
        })
    }

    /// Whether a type can end an operand in this line, as in `on input Get from c: Set<Node> at n`.
    fn can_end_in_type(&self) -> bool {
        self.frames.last().is_some_and(|f| f.head == Some(Tok::KwOn))
    }

    /// Whether the parentheses after `count` contain an `in` before any comma.
    fn counts_elements(&self) -> bool {
        let mut depth = 0_i32;
        for (n, lexeme) in self.tokens[self.at + 1..].iter().take(COUNT_MAX).enumerate() {
            match lexeme.tok {
                Tok::LParen | Tok::LSquare | Tok::LBrace => depth += 1,
                Tok::RParen | Tok::RSquare | Tok::RBrace => depth -= 1,
                Tok::Comma | Tok::If | Tok::Semicolon if depth == 1 => return false,
                Tok::In if depth == 1 => return self.tokens[self.at + n].tok != Tok::Not,
                _ => {}
            }
            if depth <= 0 {
                return false;
            }
        }
        false
    }
}

/// How a soft keyword starts a statement.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Starter {
    /// Also before a parenthesis.
    Certain,
    /// Unless a parenthesis follows: then it is the name of a proc.
    Possible,
    /// In a rule of a network. Elsewhere, it is a name before a parenthesis.
    OfRules,
    /// Outside a `proof`, it is a name before a bracket or a sign.
    OfProofs,
}

/// Whether statements start with a soft keyword.
pub(crate) fn statement_starter(word: Tok) -> Option<Starter> {
    match word {
        Tok::KwSend | Tok::KwBroadcast | Tok::KwAssert | Tok::KwOutput => Some(Starter::Certain),
        Tok::KwStart | Tok::KwStop | Tok::KwSleep | Tok::KwChoose => Some(Starter::Possible),
        Tok::KwGhost | Tok::KwKeeps | Tok::KwRequires | Tok::KwEnsures => Some(Starter::OfProofs),
        Tok::KwInput | Tok::KwDeliver | Tok::KwTimeout | Tok::KwCrash | Tok::KwReboot => {
            Some(Starter::OfRules)
        }
        _ => None,
    }
}

/// The soft keyword with this text.
pub(crate) fn soft_keyword(text: &str) -> Option<Tok> {
    SOFT_KEYWORDS.iter().find(|(word, _)| *word == text).map(|(_, tok)| *tok)
}

/// Whether an operator needs a left operand. `-` does not.
pub(crate) fn is_infix(tok: Tok) -> bool {
    matches!(
        tok,
        Tok::AndAnd
            | Tok::OrOr
            | Tok::Implies
            | Tok::Bar
            | Tok::Amp
            | Tok::EqEq
            | Tok::NotEq
            | Tok::Lt
            | Tok::Le
            | Tok::Gt
            | Tok::Ge
            | Tok::DotDot
            | Tok::DotDotEq
            | Tok::Question
            | Tok::Iff
            | Tok::Plus
            | Tok::PlusPlus
            | Tok::Star
            | Tok::Slash
            | Tok::Percent
            | Tok::In
            | Tok::Is
    )
}
