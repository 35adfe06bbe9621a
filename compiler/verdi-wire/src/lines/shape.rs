//! What reports say about lines: their kinds, without their values.

use super::sql::{Token, tokens};
use verdi_hir::hir::Protocol;

/// The commands of Redis that change nothing.
const REDIS_READS: [&str; 32] = [
    "GET",
    "MGET",
    "EXISTS",
    "TTL",
    "PTTL",
    "TYPE",
    "KEYS",
    "SCAN",
    "STRLEN",
    "TIME",
    "WATCH",
    "UNWATCH",
    "HGET",
    "HGETALL",
    "HMGET",
    "HKEYS",
    "HVALS",
    "HLEN",
    "HEXISTS",
    "LLEN",
    "LRANGE",
    "LINDEX",
    "SMEMBERS",
    "SISMEMBER",
    "SCARD",
    "ZRANGE",
    "ZRANGEBYSCORE",
    "ZSCORE",
    "ZCARD",
    "ZCOUNT",
    "XRANGE",
    "XLEN",
];

/// The first word of a line, in capitals.
pub(crate) fn verb(line: &str) -> String {
    line.split([' ', ';']).next().unwrap_or_default().to_uppercase()
}

/// A line without its values. Lines from the same place of a program have the same shape.
pub(crate) fn shape(protocol: Protocol, line: &str) -> String {
    let without_digits =
        |word: &str| if word.contains(|c: char| c.is_ascii_digit()) { "…" } else { word }.to_owned();
    match protocol {
        Protocol::Postgres => {
            let shown = |token: Token| match token {
                Token::Word(word) if word.starts_with(|c: char| c.is_ascii_digit()) || word == "NULL" => {
                    "?".to_owned()
                }
                Token::Word(word) | Token::Name(word) => word,
                Token::Text(_) | Token::Body(_) | Token::Parameter(_) => "?".to_owned(),
                Token::Space | Token::Comment(_) => " ".to_owned(),
                Token::Cast | Token::Sign('-') => String::new(),
                Token::Sign(sign) => sign.to_string(),
            };
            tokens(line).into_iter().map(shown).collect()
        }
        Protocol::Redis => verb(line),
        Protocol::Http => {
            let path = line.split([' ', '?']).nth(1).unwrap_or_default();
            let is_version = |part: &str| part.len() == 2 && part.starts_with('v');
            let parts = path
                .split('/')
                .map(|part| if is_version(part) { part.to_owned() } else { without_digits(part) });
            format!("{} {}", verb(line), parts.collect::<Vec<_>>().join("/"))
        }
    }
}

/// A line in a few words: `SELECT … FROM users`.
pub(crate) fn summary(protocol: Protocol, line: &str) -> String {
    if protocol != Protocol::Postgres {
        return shape(protocol, line);
    }
    let words = sql_words(line);
    let from = first_write(&words).unwrap_or(0);
    let is_before_table = |word: &String| ["FROM", "INTO", "UPDATE"].contains(&word.to_uppercase().as_str());
    match words[from..].iter().position(is_before_table).map(|at| from + at).filter(|at| at + 1 < words.len())
    {
        // The first column tells most updates of a table apart.
        Some(at) if words[at].eq_ignore_ascii_case("UPDATE") && first_write(&words).is_some() => {
            words[at..words.len().min(at + 4)].join(" ")
        }
        Some(at) if first_write(&words).is_some() => words[from..at + 2].join(" "),
        Some(at) => format!("{} … {} {}", words[0], words[at], words[at + 1]),
        None => verdi_diagnostics::render::clip(&shape(protocol, line), 60, false),
    }
}

/// The position of the first word of a statement that changes a table.
fn first_write(words: &[String]) -> Option<usize> {
    let is_among = |at: usize, known: &[&str]| known.iter().any(|it| it.eq_ignore_ascii_case(&words[at]));
    let is_lock = |at: usize| at > 0 && is_among(at - 1, &["FOR", "KEY"]);
    (0..words.len())
        .find(|at| is_among(*at, &["INSERT", "UPDATE", "DELETE", "MERGE", "TRUNCATE"]) && !is_lock(*at))
}

/// Whether a request may change its server.
pub(crate) fn is_write(protocol: Protocol, line: &str) -> bool {
    match protocol {
        Protocol::Postgres => first_write(&sql_words(line)).is_some(),
        Protocol::Redis => !REDIS_READS.contains(&verb(line).as_str()),
        Protocol::Http => !["GET", "HEAD", "OPTIONS"].contains(&verb(line).as_str()),
    }
}

/// A line with `dots` in place of a long list of columns.
pub(crate) fn without_columns(line: &str, dots: &str) -> String {
    const COLUMNS_MAX: usize = 30;
    let from = line
        .to_ascii_uppercase()
        .find(" FROM ")
        .filter(|at| verb(line) == "SELECT" && *at > "SELECT ".len() + COLUMNS_MAX);
    from.map_or_else(|| line.to_owned(), |from| format!("SELECT {dots}{}", &line[from..]))
}

fn sql_words(line: &str) -> Vec<String> {
    tokens(line)
        .into_iter()
        .filter_map(|token| if let Token::Word(word) = token { Some(word) } else { None })
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_summary_names_the_table_or_the_path() {
        assert_eq!(summary(Protocol::Postgres, "SELECT a FROM users WHERE b = 1"), "SELECT … FROM users");
        assert_eq!(summary(Protocol::Postgres, "DELETE FROM users"), "DELETE FROM users");
        assert_eq!(summary(Protocol::Postgres, "UPDATE users SET a = 1"), "UPDATE users SET a");
        assert_eq!(summary(Protocol::Http, "GET /v1/users/17?a=b x: y;"), "GET /v1/users/…");
    }

    #[test]
    fn a_lock_is_no_write() {
        assert!(!is_write(Protocol::Postgres, "SELECT 'delete' FROM a FOR NO KEY UPDATE"));
        assert!(is_write(Protocol::Postgres, "WITH a AS (delete FROM b) SELECT 1"));
    }
}
