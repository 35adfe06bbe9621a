//! The tokens of PostgreSQL's dialect. `squawk-lexer` finds them, and this module decodes what is quoted.

use squawk_lexer::{LiteralKind, TokenKind, tokenize};

/// A token of SQL.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Token {
    /// Spaces and line breaks.
    Space,
    /// A comment. One that begins with `--` ends with a line break.
    Comment(String),
    /// A keyword, a name or a number.
    Word(String),
    /// A name in double quotes.
    Name(String),
    /// A string, without its escapes.
    Text(String),
    /// A string in dollar quotes.
    Body(String),
    /// `$1`.
    Parameter(usize),
    /// `::`.
    Cast,
    /// A punctuation mark, or one character of an operator.
    Sign(char),
}

/// The keywords that a number can follow.
const BEFORE_NUMBERS: &str = "SELECT DISTINCT ALL WHERE HAVING ON AND OR NOT BETWEEN SYMMETRIC CASE WHEN THEN \
    ELSE LIMIT OFFSET RETURNING BY DEFAULT FROM TO FOR WITH ZONE FETCH MOVE ABSOLUTE RELATIVE FORWARD BACKWARD";

impl Token {
    /// Whether it is one of `keywords`, which are separated by spaces.
    pub fn is_among(&self, keywords: &str) -> bool {
        matches!(self, Self::Word(word) if keywords.split(' ').any(|it| it.eq_ignore_ascii_case(word)))
    }

    /// Whether it is a space or a comment.
    pub fn is_blank(&self) -> bool {
        matches!(self, Self::Space | Self::Comment(_))
    }

    pub(crate) fn is_number(&self) -> bool {
        matches!(self, Self::Word(word) if word.starts_with(|c: char| c.is_ascii_digit() || c == '.'))
    }

    pub(crate) fn is_operator(&self) -> bool {
        matches!(self, Self::Sign(sign) if "+-*/<>=~!@#%^&|`?".contains(*sign))
    }
}

/// Whether the token at a position is a number with a minus sign, as in `n = -1` but not in `n - 1`. None of
/// the tokens is blank.
pub(crate) fn is_negative(tokens: &[Token], at: usize) -> bool {
    let Some([before @ .., Token::Sign('-'), number]) = tokens.get(..=at) else { return false };
    number.is_number()
        && before.last().is_none_or(|last| match last {
            Token::Sign(sign) => !matches!(sign, ')' | ']'),
            other => other.is_among(BEFORE_NUMBERS),
        })
}

/// The tokens of any text. What is not closed ends with the text.
pub fn tokens(sql: &str) -> Vec<Token> {
    located(sql).into_iter().map(|(_, token)| token).collect()
}

/// A token as it is written.
type Lexeme<'s> = (TokenKind, &'s str);

/// Like [`tokens`], with the offset of each token.
pub fn located(sql: &str) -> Vec<(usize, Token)> {
    let mut offsets = Vec::new();
    let mut lexemes: Vec<Lexeme<'_>> = Vec::new();
    let mut offset = 0;
    for token in tokenize(sql) {
        let end = offset + token.len as usize;
        offsets.push(offset);
        lexemes.push((token.kind, &sql[offset..end]));
        offset = end;
    }

    let mut tokens = Vec::new();
    let mut rest = lexemes.as_slice();
    while let Some((&(kind, text), after)) = rest.split_first() {
        let mut offset = offsets[lexemes.len() - rest.len()];
        rest = after;
        let token = match kind {
            TokenKind::Whitespace => Token::Space,
            TokenKind::LineComment => Token::Comment(format!("{text}\n")),
            TokenKind::BlockComment { .. } => Token::Comment(text.to_owned()),
            TokenKind::Ident => Token::Word(text.to_owned()),
            TokenKind::QuotedIdent { uescape, .. } => {
                let name = inside(text, '"').replace("\"\"", "\"");
                Token::Name(if uescape { decode_unicode(&name, take_escape(&mut rest)) } else { name })
            }
            TokenKind::PositionalParam { .. } => {
                text[1..].parse().map_or_else(|_| Token::Word(text.to_owned()), Token::Parameter)
            }
            TokenKind::Literal { kind } => {
                // These prefixes give the type of a string, as `date` does in `date '2000-01-01'`.
                if text.starts_with(['b', 'B', 'x', 'X', 'n', 'N']) {
                    tokens.push((offset, Token::Word(text[..1].to_owned())));
                    offset += 1;
                }
                literal(kind, text, &mut rest)
            }
            TokenKind::Colon if matches!(rest, [(TokenKind::Colon, _), ..]) => {
                rest = &rest[1..];
                Token::Cast
            }
            _ => {
                tokens.extend(text.char_indices().map(|(at, sign)| (offset + at, Token::Sign(sign))));
                continue;
            }
        };
        tokens.push((offset, token));
    }
    tokens
}

/// Decodes a literal, and takes the lexemes that belong to it from `rest`.
fn literal(kind: LiteralKind, text: &str, rest: &mut &[Lexeme<'_>]) -> Token {
    match kind {
        LiteralKind::Int { .. } | LiteralKind::Numeric { .. } => Token::Word(text.to_owned()),
        LiteralKind::DollarQuotedString { .. } => {
            let (tag, body) = text.split_at(text[1..].find('$').map_or(text.len(), |at| at + 2));
            Token::Body(body.strip_suffix(tag).unwrap_or(body).to_owned())
        }
        LiteralKind::EscStr { .. } => Token::Text(decode_backslashes(&take_string(text, rest))),
        LiteralKind::UnicodeEscStr { .. } => {
            let content = take_string(text, rest).replace("''", "'");
            Token::Text(decode_unicode(&content, take_escape(rest)))
        }
        _ => Token::Text(take_string(text, rest).replace("''", "'")),
    }
}

/// A lexeme without its prefix and its quotes.
fn inside(text: &str, quote: char) -> &str {
    let content = text.split_once(quote).map_or("", |(_, content)| content);
    content.strip_suffix(quote).unwrap_or(content)
}

/// The content of a string, with its escapes. A string on the next line continues it.
fn take_string(first: &str, rest: &mut &[Lexeme<'_>]) -> String {
    let mut content = inside(first, '\'').to_owned();
    while let [(TokenKind::Whitespace, gap), (_, next), after @ ..] = *rest
        && gap.contains(['\n', '\r'])
        && next.starts_with('\'')
    {
        content.push_str(inside(next, '\''));
        *rest = after;
    }
    content
}

/// The escape character of a `U&` string. `UESCAPE '!'` after the string selects it.
fn take_escape(rest: &mut &[Lexeme<'_>]) -> char {
    let lexemes = *rest;
    let mut words = lexemes.iter().enumerate().filter(|(_, (kind, _))| *kind != TokenKind::Whitespace);
    if words.next().is_some_and(|(_, (_, word))| word.eq_ignore_ascii_case("UESCAPE"))
        && let Some((at, (_, string))) = words.next()
        && let Some(escape) = inside(string, '\'').chars().next()
    {
        *rest = &lexemes[at + 1..];
        return escape;
    }
    '\\'
}

/// Takes a number of at most `digits_max` digits from the start of a text.
fn take_number(rest: &mut &str, radix: u32, digits_max: usize) -> Option<u32> {
    let length = rest.chars().take(digits_max).take_while(|digit| digit.is_digit(radix)).count();
    let (digits, after) = rest.split_at(length);
    *rest = after;
    u32::from_str_radix(digits, radix).ok()
}

fn take_char(rest: &mut &str) -> Option<char> {
    let first = rest.chars().next()?;
    *rest = &rest[first.len_utf8()..];
    Some(first)
}

/// The part of a string that has been decoded.
#[derive(Default)]
struct Decoded {
    bytes: Vec<u8>,
    /// The first half of a UTF-16 surrogate pair.
    surrogate: Option<u32>,
}

impl Decoded {
    fn push(&mut self, sign: char) {
        self.bytes.extend_from_slice(sign.encode_utf8(&mut [0; 4]).as_bytes());
    }

    /// Takes a hexadecimal code point from the start of a text.
    fn take_code(&mut self, rest: &mut &str, digits: usize) {
        let code = match (self.surrogate.take(), take_number(rest, 16, digits)) {
            (_, Some(high @ 0xd800..=0xdbff)) => {
                self.surrogate = Some(high);
                return;
            }
            (Some(high), Some(low @ 0xdc00..=0xdfff)) => {
                Some(0x10000 + (high - 0xd800) * 0x400 + (low - 0xdc00))
            }
            (_, code) => code,
        };
        self.push(code.and_then(char::from_u32).unwrap_or(char::REPLACEMENT_CHARACTER));
    }

    fn finish(self) -> String {
        String::from_utf8_lossy(&self.bytes).into_owned()
    }
}

/// The value of `E'…'`.
fn decode_backslashes(mut rest: &str) -> String {
    let mut out = Decoded::default();
    while let Some(sign) = take_char(&mut rest) {
        // A quote escapes the quote that follows it.
        if !matches!(sign, '\\' | '\'') {
            out.push(sign);
        } else if let Some(byte) = take_number(&mut rest, 8, 3) {
            out.bytes.push(byte as u8);
        } else if let Some(escaped) = take_char(&mut rest) {
            match escaped {
                'b' => out.push('\x08'),
                'f' => out.push('\x0c'),
                'n' => out.push('\n'),
                'r' => out.push('\r'),
                't' => out.push('\t'),
                'x' => out.bytes.push(take_number(&mut rest, 16, 2).map_or(b'x', |byte| byte as u8)),
                'u' => out.take_code(&mut rest, 4),
                'U' => out.take_code(&mut rest, 8),
                other => out.push(other),
            }
        }
    }
    out.finish()
}

/// The value of `U&'…'`.
fn decode_unicode(mut rest: &str, escape: char) -> String {
    let mut out = Decoded::default();
    while let Some(sign) = take_char(&mut rest) {
        if sign != escape {
            out.push(sign);
        } else if let Some(after) = rest.strip_prefix(escape) {
            rest = after;
            out.push(escape);
        } else if let Some(after) = rest.strip_prefix('+') {
            rest = after;
            out.take_code(&mut rest, 6);
        } else {
            out.take_code(&mut rest, 4);
        }
    }
    out.finish()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_notation_of_a_string_gives_its_value() {
        for sql in [
            "'é''😀'",
            "'é'\n  '''😀'",
            r"E'\xc3\251\'\U0001F600'",
            r"e'\u00e9''\ud83d\ude00'",
            r"U&'\00e9''\+01F600'",
            "u&'!00e9''!d83d!de00' UESCAPE '!'",
        ] {
            assert_eq!(tokens(sql), [Token::Text("é'😀".into())], "{sql}");
        }
        assert_eq!(tokens(r#"U&"\0061""\\""#), [Token::Name("a\"\\".into())]);
        assert_eq!(tokens("$a$ $$ $a$"), [Token::Body(" $$ ".into())]);
    }
}
