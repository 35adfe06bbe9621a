//! What reports say about lines: their kinds, without their values.

use super::values::is_name;
use verdi_hir::hir::Protocol;
use verdi_lines::lua;
use verdi_lines::sql::Outline;

/// The commands of Redis that change nothing.
const REDIS_READS: &[&str] = &[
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
    "DUMP",
    "ECHO",
    "MONITOR",
    "RESET",
    "SUBSCRIBE",
    "PSUBSCRIBE",
    "SSUBSCRIBE",
    "UNSUBSCRIBE",
    "PUNSUBSCRIBE",
    "SUNSUBSCRIBE",
    "EVAL_RO",
];

/// The first word of a line, in capitals.
pub(crate) fn verb(line: &str) -> String {
    line.split([' ', ';']).next().unwrap_or_default().to_uppercase()
}

/// A line without its values. Lines from the same place of a program have the same shape.
pub(crate) fn shape(protocol: Protocol, line: &str) -> String {
    match protocol {
        Protocol::Postgres => Outline::new(line).shape(),
        Protocol::Redis => verb(line),
        Protocol::Http => {
            let path = line.split([' ', '?']).nth(1).unwrap_or_default();
            let parts = path.split('/').map(|part| if is_name(part) { part } else { "…" });
            format!("{} {}", verb(line), parts.collect::<Vec<_>>().join("/"))
        }
    }
}

/// A line in a few words: `SELECT … FROM users`.
pub(crate) fn summary(protocol: Protocol, line: &str) -> String {
    if protocol != Protocol::Postgres {
        return shape(protocol, line);
    }
    let outline = Outline::new(line);
    outline.write().or_else(|| outline.read()).unwrap_or_else(|| first_words(outline.shape()))
}

/// The start of a long text. No word is cut, because a part of a variable's value could not be masked.
fn first_words(text: String) -> String {
    const LENGTH_MAX: usize = 60;
    if text.len() <= LENGTH_MAX {
        return text;
    }

    let kept = &text[..text.floor_char_boundary(LENGTH_MAX)];
    format!("{} …", &kept[..kept.rfind(' ').unwrap_or(0)])
}

/// Whether a request may change its server.
pub(crate) fn is_write(protocol: Protocol, line: &str) -> bool {
    match protocol {
        Protocol::Postgres => Outline::new(line).write().is_some(),
        Protocol::Redis => !REDIS_READS.contains(&verb(line).as_str()),
        Protocol::Http => !["GET", "HEAD", "OPTIONS"].contains(&verb(line).as_str()),
    }
}

/// A line with `dots` in place of a long list of columns, or of most of a long script.
pub(crate) fn abbreviated(line: &str, dots: &str) -> String {
    const COLUMNS_MAX: usize = 30;
    const SCRIPT_MAX: usize = 40;
    let from = line
        .to_ascii_uppercase()
        .find(" FROM ")
        .filter(|at| verb(line) == "SELECT" && *at > "SELECT ".len() + COLUMNS_MAX);
    from.map_or_else(
        || lua::abridged(line, dots, SCRIPT_MAX),
        |from| format!("SELECT {dots}{}", &line[from..]),
    )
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
    fn a_long_summary_ends_between_words() {
        let statement = "create temporary table if not exists staging_for_tenant_zebra9quux7 (v text)";
        assert_eq!(summary(Protocol::Postgres, statement), "create temporary table if not exists …");
    }

    #[test]
    fn a_lock_is_no_write() {
        assert!(!is_write(Protocol::Postgres, "SELECT 'delete' FROM a FOR NO KEY UPDATE"));
        assert!(is_write(Protocol::Postgres, "WITH a AS (delete FROM b) SELECT 1"));
    }
}
