//! Statements of SQL as rules see them.

mod lexer;
mod outline;

use super::quoted;
pub(crate) use lexer::is_negative;
pub use lexer::{Token, located, tokens};
pub use outline::Outline;
use verdi_hir::hir::Piece;

fn is_name_sign(sign: char) -> bool {
    sign.is_alphanumeric() || matches!(sign, '_' | '$')
}

/// A name, in quotes only if it would otherwise not be read as one.
fn shown_name(name: &str) -> String {
    let is_plain =
        name.starts_with(|c: char| c.is_alphabetic() || c == '_') && name.chars().all(is_name_sign);
    if is_plain { name.to_owned() } else { format!("\"{}\"", name.replace('"', "\"\"")) }
}

/// The text of a token, and whether a space stands before it.
#[derive(Clone)]
struct Shown {
    text: String,
    is_spaced: bool,
}

/// The statements of a query with their parameters filled in, without needless quotes, table prefixes or
/// casts, and with the values of an `INSERT` beside their columns.
pub fn statements(sql: &str, parameters: &[String]) -> Vec<String> {
    normalized(sql, parameters, false)
}

/// Like [`statements`], but names keep their prefixes.
pub fn qualified_statements(sql: &str, parameters: &[String]) -> Vec<String> {
    normalized(sql, parameters, true)
}

/// The text of a pattern in the form of [`qualified_statements`]. `None` if that would lose a hole.
pub(crate) fn normalized_pattern(template: &[Piece]) -> Option<Vec<Piece>> {
    // To the lexer, these are names. They are unlike the words of any pattern.
    const HOLE: &str = "\u{10fffe}";
    const ANY: &str = "\u{10ffff}";

    let mut sql = String::new();
    let mut holes = Vec::new();
    for piece in template {
        match piece {
            Piece::Text(text) => sql += &text.replace("...", ANY),
            Piece::Hole(_) => {
                sql += HOLE;
                holes.push(piece.clone());
            }
        }
    }

    let text = qualified_statements(&sql, &[]).join("; ").replace(ANY, "...");
    // The values of an `INSERT` move behind their columns, which could change the order of holes.
    let head = &sql[..sql.to_ascii_uppercase().rfind("VALUES").unwrap_or(0)];
    let has_column_hole = head.split_once('(').is_some_and(|(_, columns)| columns.contains(HOLE));
    if text.matches(HOLE).count() != holes.len() || has_column_hole {
        return None;
    }

    let mut holes = holes.into_iter();
    let mut pieces = Vec::new();
    for words in text.split(HOLE) {
        pieces.push(Piece::Text(words.to_owned()));
        pieces.extend(holes.next());
    }
    Some(pieces)
}

fn normalized(sql: &str, parameters: &[String], keeps_prefixes: bool) -> Vec<String> {
    let tokens = tokens(sql);
    let statements = tokens.split(|token| *token == Token::Sign(';'));
    let statements = statements.map(|tokens| shown(tokens, parameters, keeps_prefixes));
    statements
        .filter(|words| !words.is_empty())
        .map(|words| paired(&words).unwrap_or_else(|| joined(&words)))
        .collect()
}

fn shown(statement: &[Token], parameters: &[String], keeps_prefixes: bool) -> Vec<Shown> {
    let (follows_blank, tokens): (Vec<bool>, Vec<Token>) = statement
        .iter()
        .enumerate()
        .filter(|(_, token)| !token.is_blank())
        .map(|(at, token)| (statement[..at].last().is_some_and(Token::is_blank), token.clone()))
        .unzip();

    let mut words = Vec::new();
    let mut is_spaced = false;
    let mut rest = tokens.as_slice();
    while let [first, after @ ..] = rest {
        let at = tokens.len() - rest.len();
        is_spaced |= follows_blank[at] && !is_negative(&tokens, at);
        rest = after;
        let text = match (first, after) {
            (Token::Space | Token::Comment(_), _) => continue,
            (Token::Cast, _) => {
                rest = after_type(after);
                continue;
            }
            (Token::Word(_) | Token::Name(_), [Token::Sign('.'), after @ ..]) if !keeps_prefixes => {
                rest = after;
                continue;
            }
            (Token::Word(text), _) => text.clone(),
            (Token::Name(name), _) => shown_name(name),
            (Token::Text(text) | Token::Body(text), _) => quoted(text),
            (Token::Parameter(number), _) => number
                .checked_sub(1)
                .and_then(|at| parameters.get(at))
                .cloned()
                .unwrap_or_else(|| format!("${number}")),
            (Token::Sign(sign), _) => sign.to_string(),
        };
        is_spaced |= words.last().is_some_and(|last: &Shown| would_merge(&last.text, &text));
        words.push(Shown { text, is_spaced: std::mem::take(&mut is_spaced) });
    }
    words
}

/// Whether two tokens need a space between them. `FROM"a"` loses its quotes, and `n-$1` can become a comment.
fn would_merge(left: &str, right: &str) -> bool {
    left.ends_with(is_name_sign) && right.starts_with(|c: char| is_name_sign(c) || matches!(c, '\'' | '"'))
        || left == "-" && right.starts_with('-')
}

/// What follows the type of a cast, such as `numeric(10, 2)[]` or `timestamp with time zone`.
fn after_type(tokens: &[Token]) -> &[Token] {
    let mut rest = tokens.get(1..).unwrap_or_default();
    loop {
        rest = match rest {
            [Token::Sign('.'), _, rest @ ..] | [Token::Sign('['), Token::Sign(']'), rest @ ..] => rest,
            [Token::Sign('('), ..] => rest.splitn(2, |it| *it == Token::Sign(')')).nth(1).unwrap_or_default(),
            [word, rest @ ..] if word.is_among("varying precision with without time zone") => rest,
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
    fn a_line_has_the_tokens_of_its_statement() {
        assert_eq!(statements("SELECT n-$1, - 2", &["-1".to_owned()]), ["SELECT n- -1, -2"]);
        assert_eq!(line("LISTEN\"a:b\" /* /* ; */ ' */"), "LISTEN \"a:b\"");
        assert_eq!(line("SELECT t . a$1, $2 :: numeric (3) [ ]"), "SELECT a$1, 10");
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
