//! The tokens of SQL, and statements as rules see them.

use super::quoted;

/// A token of PostgreSQL's dialect.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Token {
    Space,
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
    Sign(char),
}

fn is_name_sign(sign: char) -> bool {
    sign.is_alphanumeric() || sign == '_'
}

/// The tokens of any text. What is not closed ends with the text.
pub(crate) fn tokens(mut rest: &str) -> Vec<Token> {
    let mut tokens = Vec::new();
    while let Some(first) = rest.chars().next() {
        let until = |is_part: fn(char) -> bool| rest.find(|c| !is_part(c)).unwrap_or(rest.len());
        let past = |end: &str| rest[2..].find(end).map_or(rest.len(), |at| 2 + at + end.len());
        let (token, length) = match first {
            _ if first.is_whitespace() => (Token::Space, until(char::is_whitespace)),
            _ if rest.starts_with("--") => (Token::Comment(rest[..past("\n")].to_owned()), past("\n")),
            _ if rest.starts_with("/*") => (Token::Comment(rest[..past("*/")].to_owned()), past("*/")),
            _ if rest.starts_with("::") => (Token::Cast, 2),
            'E' | 'e' if rest[1..].starts_with('\'') => string(rest, 1, Token::Text),
            '\'' => string(rest, 0, Token::Text),
            '"' => string(rest, 0, Token::Name),
            '$' => dollar(rest),
            _ if is_name_sign(first) => {
                (Token::Word(rest[..until(is_name_sign)].to_owned()), until(is_name_sign))
            }
            _ => (Token::Sign(first), first.len_utf8()),
        };
        tokens.push(token);
        rest = &rest[length..];
    }
    tokens
}

/// Reads what is quoted from `open` on. After a prefix, backslashes escape.
fn string(text: &str, open: usize, token: fn(String) -> Token) -> (Token, usize) {
    let quote = char::from(text.as_bytes()[open]);
    let mut content = String::new();
    let mut signs = text.char_indices().skip(open + 1).peekable();
    while let Some((at, sign)) = signs.next() {
        match sign {
            '\\' if open > 0 => content.extend(signs.next().map(|(_, escaped)| match escaped {
                'n' => '\n',
                't' => '\t',
                'r' => '\r',
                other => other,
            })),
            _ if sign == quote && signs.next_if(|(_, next)| *next == quote).is_none() => {
                return (token(content), at + 1);
            }
            _ => content.push(sign),
        }
    }
    (token(content), text.len())
}

fn dollar(text: &str) -> (Token, usize) {
    let end = text[1..].find(|c| !is_name_sign(c)).map_or(text.len(), |at| at + 1);
    if let Ok(number) = text[1..end].parse() {
        return (Token::Parameter(number), end);
    }
    if !text[end..].starts_with('$') {
        return (Token::Sign('$'), 1);
    }
    let (tag, rest) = text.split_at(end + 1);
    let body = rest.split(tag).next().unwrap_or(rest);
    (Token::Body(body.to_owned()), text.len().min(2 * tag.len() + body.len()))
}

/// The text of a token, and whether a space stands before it.
#[derive(Clone)]
struct Shown {
    text: String,
    is_spaced: bool,
}

/// The statements of a query with their parameters filled in, without quotes around names, table prefixes or
/// casts, and with the values of an `INSERT` beside their columns.
pub(crate) fn statements(sql: &str, parameters: &[String]) -> Vec<String> {
    let tokens = tokens(sql);
    let statements = tokens.split(|token| *token == Token::Sign(';')).map(|tokens| shown(tokens, parameters));
    statements
        .filter(|words| !words.is_empty())
        .map(|words| paired(&words).unwrap_or_else(|| joined(&words)))
        .collect()
}

fn shown(mut rest: &[Token], parameters: &[String]) -> Vec<Shown> {
    let mut words = Vec::new();
    let mut is_spaced = false;
    while let [first, after @ ..] = rest {
        rest = after;
        let text = match (first, after) {
            (Token::Space | Token::Comment(_), _) => {
                is_spaced = true;
                continue;
            }
            (Token::Cast, _) => {
                rest = after_type(after);
                continue;
            }
            (Token::Word(name) | Token::Name(name), [Token::Sign('.'), after @ ..])
                if !name.starts_with(|c: char| c.is_ascii_digit()) =>
            {
                rest = after;
                continue;
            }
            (Token::Word(text) | Token::Name(text), _) => text.clone(),
            (Token::Text(text) | Token::Body(text), _) => quoted(text),
            (Token::Parameter(number), _) => number
                .checked_sub(1)
                .and_then(|at| parameters.get(at))
                .cloned()
                .unwrap_or_else(|| format!("${number}")),
            (Token::Sign(sign), _) => sign.to_string(),
        };
        // Quotes may have been all that kept two names apart.
        let follows_name = words.last().is_some_and(|last: &Shown| last.text.ends_with(is_name_sign));
        is_spaced |= follows_name && text.starts_with(is_name_sign);
        words.push(Shown { text, is_spaced: std::mem::take(&mut is_spaced) });
    }
    words
}

/// What follows the type of a cast, such as `numeric(10, 2)[]` or `timestamp with time zone`.
fn after_type(tokens: &[Token]) -> &[Token] {
    const FURTHER_WORDS: [&str; 6] = ["varying", "precision", "with", "without", "time", "zone"];
    let mut rest = match tokens {
        [Token::Space, _, rest @ ..] | [_, rest @ ..] => rest,
        [] => tokens,
    };
    loop {
        rest = match rest {
            [Token::Sign('.'), _, rest @ ..] | [Token::Sign('['), Token::Sign(']'), rest @ ..] => rest,
            [Token::Sign('('), ..] => rest.splitn(2, |it| *it == Token::Sign(')')).nth(1).unwrap_or_default(),
            [Token::Space, Token::Word(word), rest @ ..]
                if FURTHER_WORDS.iter().any(|it| it.eq_ignore_ascii_case(word)) =>
            {
                rest
            }
            _ => return rest,
        };
    }
}

fn joined(words: &[Shown]) -> String {
    let spaced = |(at, word): (usize, &Shown)| {
        if at > 0 && word.is_spaced { format!(" {}", word.text) } else { word.text.clone() }
    };
    words.iter().enumerate().map(spaced).collect()
}

/// `INSERT INTO t (a, b) VALUES (1, 2)` as `INSERT INTO t (a = 1, b = 2)`, if there is one row.
fn paired(words: &[Shown]) -> Option<String> {
    let is = |word: &Shown, text: &str| word.text.eq_ignore_ascii_case(text);
    let insert = words.windows(2).position(|pair| is(&pair[0], "INSERT") && is(&pair[1], "INTO"))?;
    let open = insert + words[insert..].iter().position(|word| word.text == "(")?;
    let (columns, rest) = listed(&words[open..])?;
    let (values, rest) = listed(rest.split_first().filter(|(word, _)| is(word, "VALUES"))?.1)?;
    if columns.len() != values.len() || rest.first().is_some_and(|word| word.text == ",") {
        return None;
    }
    let pairs: Vec<String> =
        columns.iter().zip(&values).map(|(column, value)| format!("{column} = {value}")).collect();
    Some(format!("{} ({}) {}", joined(&words[..open]), pairs.join(", "), joined(rest)).trim_end().to_owned())
}

/// The elements of the list in parentheses at the start, and what follows it.
fn listed(words: &[Shown]) -> Option<(Vec<String>, &[Shown])> {
    words.first().filter(|word| word.text == "(")?;
    let mut elements = Vec::new();
    let mut depth = 0;
    let mut start = 1;
    for (at, word) in words.iter().enumerate() {
        match word.text.as_str() {
            "(" | "[" => depth += 1,
            ")" | "]" => depth -= 1,
            _ => {}
        }
        if depth == 0 || depth == 1 && word.text == "," {
            elements.push(joined(&words[start..at]));
            start = at + 1;
        }
        if depth == 0 {
            return Some((elements, &words[start..]));
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;

    fn line(sql: &str) -> String {
        statements(sql, &["'$2'".to_owned(), "10".to_owned()]).join("; ")
    }

    #[test]
    fn what_drivers_add_is_removed() {
        let sql = "/* app */ SELECT \"w\".\"balance\", 1.5\n FROM public.wallets w WHERE w.name = $1::varchar(20)[] -- x\n;";
        assert_eq!(line(sql), "SELECT balance, 1.5 FROM wallets w WHERE name = '$2'");
        assert_eq!(line("SELECT '1'::timestamp with time zone FROM\"a\""), "SELECT '1' FROM a");
    }

    #[test]
    fn strings_stay_as_they_are() {
        assert_eq!(
            line("SELECT 'a.b::c; $1 -- \"', E'it\\'s', $x$a;'$x$"),
            "SELECT 'a.b::c; $1 -- \"', 'it''s', 'a;'''"
        );
    }

    #[test]
    fn values_stand_beside_their_columns() {
        let sql = "insert into w(\"name\",balance) values($1, least($2, 3)) on conflict do nothing";
        assert_eq!(line(sql), "insert into w (name = '$2', balance = least(10, 3)) on conflict do nothing");
        let rows = "INSERT INTO w (a) VALUES (1), (2)";
        assert_eq!(line(rows), rows);
    }

    #[test]
    fn every_part_of_a_query_is_read() {
        let sql = "INSERT INTO \"é\" (a) VALUES (E'\\'', $a$x$a$, $0::a.b(1)) /* é */ -- é";
        for (end, _) in sql.char_indices() {
            assert!(line(&sql[..end]).len() <= sql.len());
        }
    }
}
