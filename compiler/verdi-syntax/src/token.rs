//! Tokens of the lexer and the grammar.
//!
//! The text of a token is the part of the file that its span covers. A token is therefore one byte, and a line of 10
//! MB needs little memory. The enum has three groups: tokens that logos reads, soft keywords that [`crate::layout`]
//! makes of names, and marks that layout and recovery insert.

use logos::{Lexer, Logos};

/// A token with its start and end, as the grammar reads it.
pub(crate) type Spanned = (u32, Tok, u32);

/// Declares the enum, and the texts of tokens.
macro_rules! tokens {
    (
        lexical { $($(#[$lex_attr:meta])* $lex:ident $lex_text:literal,)* }
        fixed { $($fixed:ident $fixed_text:literal,)* }
        soft { $($soft:ident $soft_text:literal,)* }
        marks { $($mark:ident $mark_text:literal,)* }
    ) => {
        /// A token. See the documentation of the module.
        #[derive(Logos, Clone, Copy, Debug, PartialEq, Eq, Hash)]
        #[logos(skip r"[ \t\r\x0c\u{a0}\u{2007}\u{202f}]+")]
        pub(crate) enum Tok {
            $($(#[$lex_attr])* $lex,)*
            $(#[token($fixed_text)] $fixed,)*
            $($soft,)*
            $($mark,)*
        }

        impl Tok {
            /// The text of the token, or a description if the text varies.
            pub(crate) fn text(self) -> &'static str {
                match self {
                    $(Self::$lex => $lex_text,)*
                    $(Self::$fixed => $fixed_text,)*
                    $(Self::$soft => $soft_text,)*
                    $(Self::$mark => $mark_text,)*
                }
            }

            /// Whether it is a soft keyword.
            pub(crate) fn is_soft(self) -> bool {
                matches!(self, $(Self::$soft)|*)
            }

            /// Whether it always has the same text: punctuation and hard keywords.
            pub(crate) fn is_fixed(self) -> bool {
                matches!(self, $(Self::$fixed)|*)
            }

            /// Whether it is a name or keyword.
            pub(crate) fn is_word(self) -> bool {
                matches!(self, Self::LowerName | Self::UpperName)
                    || self.is_soft()
                    || (self.is_fixed() && self.text().starts_with(|c: char| c.is_ascii_alphabetic()))
            }
        }

        /// All soft keywords.
        pub(crate) const SOFT_KEYWORDS: &[(&str, Tok)] = &[$(($soft_text, Tok::$soft),)*];
        /// All tokens that always have the same text.
        pub(crate) const FIXED: &[(&str, Tok)] = &[$(($fixed_text, Tok::$fixed),)*];
    };
}

tokens! {
    lexical {
        #[token("\n")] Newline "the end of the line",
        #[regex(r"//[^\n]*", comment, allow_greedy = true)] Comment "a comment",
        Doc "a doc comment",
        #[token("/*", block_comment)]
        #[token("(*", tla_comment)]
        #[token("\"\"\"", doc_string)]
        #[regex(r"\\\*[^\n]*", allow_greedy = true)]
        ForeignComment "a comment of another language",
        #[regex(r"/\\|\\/|\\[A-Za-z]*|~|===|!==|<>|<<>>|[∧∨¬∀∃∈∉∪∩≤≥≠⇒]")]
        #[token("#", hash)]
        ForeignOperator "a symbol of another language",
        #[regex(r"[0-9][0-9_]*")] Int "a number",
        #[regex(r"[0-9][0-9_]*[a-zA-Z][a-zA-Z0-9_]*")] Duration "a duration",
        #[token("\"", string)] Str "a string",
        BadStr "a string",
        #[token("'", single_quoted)] SingleQuoted "a string",
        #[token("`", template)] Template "a string",
        Prime "'",
        #[regex(r"(\+\+?|[-*/%]|\|\|?|&&?)=")] Compound "an assignment with an operator",
        #[regex(r"[a-z][A-Za-z0-9_]*|_[A-Za-z0-9_]+")] LowerName "a name",
        #[regex(r"[A-Z][A-Za-z0-9_]*")] UpperName "a name",
    }
    fixed {
        Underscore "_",
        LParen "(", RParen ")", LSquare "[", RSquare "]", LBrace "{", RBrace "}",
        Comma ",", Semicolon ";", Colon ":", Dot ".", DotDot "..", DotDotEq "..=",
        ColonEq ":=", Assign "=", EqEq "==", NotEq "!=", Lt "<", Le "<=", Gt ">", Ge ">=",
        Question "?", Iff "<=>", FatArrow "=>", Implies "==>", LeadsTo "~>", ThinArrow "->",
        OrOr "||", AndAnd "&&", Bar "|", Amp "&",
        Plus "+", PlusPlus "++", Minus "-", Star "*", Slash "/", Percent "%", Bang "!",
        If "if", Else "else", Match "match", For "for", In "in", Is "is", Not "not",
        Let "let", Var "var", Fn "fn", Return "return", True "true", False "false", SelfKw "self",
        Forall "forall", Exists "exists", When "when",
    }
    soft {
        KwUse "use", KwType "type", KwSystem "system", KwNetwork "network", KwTransformer "transformer",
        KwExtern "extern", KwCheck "check", KwTest "test",
        KwProgram "program", KwRuns "runs", KwEnv "env", KwReset "reset",
        KwLines "lines", KwReceives "receives", KwSends "sends", KwKey "key", KwIgnore "ignore",
        KwMessage "message", KwNode "node", KwInvariant "invariant", KwInductive "inductive",
        KwLiveness "liveness", KwEventually "eventually", KwAlways "always", KwMonitor "monitor", KwLift "lift",
        KwRequires "requires",
        KwProof "proof", KwLemma "lemma", KwUses "uses", KwWithout "without", KwBefore "before", KwKeeps "keeps",
        KwEnsures "ensures",
        KwInput "input", KwOutput "output", KwState "state", KwDurable "durable", KwGhost "ghost",
        KwTimer "timer", KwEvery "every", KwAfter "after", KwOn "on", KwProc "proc",
        KwStart "start", KwStop "stop", KwTimeout "timeout", KwReboot "reboot", KwStep "step", KwInner "inner",
        KwFrom "from", KwTo "to", KwAt "at", KwUnder "under", KwExtends "extends", KwAs "as", KwPer "per", KwBy "by",
        KwPackets "packets", KwFair "fair", KwStrong "strong", KwRule "rule", KwRestrict "restrict",
        KwBound "bound", KwDomain "domain", KwClients "clients", KwConstraint "constraint",
        KwSymmetric "symmetric", KwHolds "holds", KwProves "proves", KwViolates "violates", KwReaches "reaches",
        KwDeadlock "deadlock", KwFree "free", KwRefines "refines", KwLinearizable "linearizable", KwReduce "reduce",
        KwOnly "only", KwOrdered "ordered", KwQuiet "quiet", KwUnfair "unfair", KwClocks "clocks",
        KwDown "down", KwCall "call", KwAwait "await", KwOf "of", KwWithin "within", KwUntil "until", KwSleep "sleep",
        KwChoose "choose", KwChoosing "choosing", KwAnswer "answer",
        KwSpawn "spawn", KwLoop "loop", KwWhile "while",
        KwExpect "expect", KwSend "send", KwBroadcast "broadcast", KwAssert "assert",
        KwDeliver "deliver", KwCrash "crash",
        KwSet "set", KwMap "map", KwCount "count",
    }
    marks {
        Unknown "an unknown character",
        LineEnd "the end of the line",
        NotIn "not in",
        LetElse "else",
        AssertComma ",",
        LambdaArrow "=>",
        LambdaBar "|",
        RuleName "the name of a rule",
        PacketRule "the name of a rule",
        ErrExpr "an error", ErrLine "an error",
        StartItem "", StartSystem "", StartNode "", StartNetwork "", StartMonitor "", StartLift "",
        StartProof "", StartClause "", StartStep "", StartStmt "",
        StartProgram "", StartMapping "", StartAnswer "", StartRefinement "",
    }
}

/// A doc comment has exactly three slashes.
fn comment(lexer: &mut Lexer<'_, Tok>) -> Tok {
    let text = lexer.slice();
    if text.starts_with("///") && !text.starts_with("////") { Tok::Doc } else { Tok::Comment }
}

/// Reads to the closing `*/`, or to the end of the file.
fn block_comment(lexer: &mut Lexer<'_, Tok>) -> Tok {
    comment_to(lexer, "*/")
}

fn tla_comment(lexer: &mut Lexer<'_, Tok>) -> Tok {
    comment_to(lexer, "*)")
}

fn doc_string(lexer: &mut Lexer<'_, Tok>) -> Tok {
    comment_to(lexer, "\"\"\"")
}

fn comment_to(lexer: &mut Lexer<'_, Tok>, close: &str) -> Tok {
    let rest = lexer.remainder();
    lexer.bump(rest.find(close).map_or(rest.len(), |at| at + close.len()));
    Tok::ForeignComment
}

/// `# a comment`, or `x # y` of TLA+. It is a comment at the start of a line, after two spaces, or if two words
/// follow one another.
fn hash(lexer: &mut Lexer<'_, Tok>) -> Tok {
    let before = &lexer.source()[..lexer.span().start];
    let rest = lexer.remainder().split('\n').next().unwrap_or_default();
    let code = rest.split("//").next().unwrap_or_default();
    let begins = before.trim_end_matches([' ', '\t']).ends_with('\n') || before.trim().is_empty();
    let words: Vec<&str> = code.split_whitespace().take(WORDS_MAX).collect();
    let is_word = |word: &str| word.chars().all(char::is_alphabetic);
    if begins || before.ends_with("  ") || words.windows(2).any(|pair| pair.iter().all(|w| is_word(w))) {
        lexer.bump(rest.len());
        return Tok::ForeignComment;
    }
    Tok::ForeignOperator
}

/// How many words after a `#` are compared.
const WORDS_MAX: usize = 8;

/// Reads to the closing quote, or to the end of the line.
fn string(lexer: &mut Lexer<'_, Tok>) -> Tok {
    let mut escaped = false;
    for (at, byte) in lexer.remainder().bytes().enumerate() {
        match byte {
            b'\n' => {
                lexer.bump(at);
                return Tok::BadStr;
            }
            _ if escaped => escaped = false,
            b'\\' => escaped = true,
            b'"' => {
                lexer.bump(at + 1);
                return Tok::Str;
            }
            _ => {}
        }
    }
    lexer.bump(lexer.remainder().len());
    Tok::BadStr
}

/// Reads `'text'` as one token, so that it causes one error. A quote without a partner is an unknown character. After
/// a name, it is the prime of TLA+, and includes a `=` after it.
fn single_quoted(lexer: &mut Lexer<'_, Tok>) -> Tok {
    let before = &lexer.source()[..lexer.span().start];
    let line = lexer.remainder().split('\n').next().unwrap_or_default();
    if before.ends_with(|c: char| c.is_ascii_alphanumeric() || matches!(c, '_' | ']')) {
        let rest = line.trim_start();
        if rest.starts_with('=') && !rest.starts_with("==") {
            lexer.bump(line.len() - rest.len() + 1);
        }
        return Tok::Prime;
    }
    match line.find('\'') {
        Some(at) => {
            lexer.bump(at + 1);
            Tok::SingleQuoted
        }
        None => Tok::Unknown,
    }
}

/// Reads to the closing backtick, which may be on another line.
fn template(lexer: &mut Lexer<'_, Tok>) -> Tok {
    match lexer.remainder().find('`') {
        Some(at) => {
            lexer.bump(at + 1);
            Tok::Template
        }
        None => Tok::Unknown,
    }
}
