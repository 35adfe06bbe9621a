//! What reports say about SQL: its shape, its table, and whether it writes.

use super::lexer::{Token, is_negative, tokens};
use super::shown_name;

const WRITES: &str = "INSERT UPDATE DELETE MERGE TRUNCATE";

/// Stands for a value or a generated name.
const MASK: Token = Token::Parameter(0);

/// The statements of a line, without blanks, and with a mask for what varies from one run to the next.
pub struct Outline(Vec<Vec<Token>>);

impl Outline {
    /// The outline of the statements in a line.
    pub fn new(line: &str) -> Self {
        let mut tokens = tokens(line);
        tokens.retain(|token| !token.is_blank());
        Self(tokens.split(|token| *token == Token::Sign(';')).map(masked).collect())
    }

    /// The statements with `?` for each mask, in uniform spacing.
    pub fn shape(&self) -> String {
        self.0.iter().map(|statement| spaced(statement)).collect::<Vec<_>>().join("; ")
    }

    /// The first write in a few words: `DELETE FROM users`.
    pub fn write(&self) -> Option<String> {
        let write = self.0.iter().find_map(|statement| Some(&statement[first_write(statement)?..]))?;
        let length = match write {
            // The first column tells most updates of a table apart.
            [verb, ..] if verb.is_among("UPDATE") => 4,
            [_, next, ..] if next.is_among("FROM INTO TABLE") => 3,
            _ => 2,
        };
        Some(write.iter().filter(|it| is_name(it)).take(length).map(text).collect::<Vec<_>>().join(" "))
    }

    /// The first read of a table in a few words: `SELECT … FROM users`.
    pub fn read(&self) -> Option<String> {
        self.0.iter().find_map(|statement| {
            let verb = statement.iter().find(|it| is_name(it))?;
            let source =
                statement.windows(2).find(|pair| pair[0].is_among("FROM INTO") && is_name(&pair[1]))?;
            Some(format!("{} … {}", text(verb), spaced(source)))
        })
    }
}

fn is_name(token: &Token) -> bool {
    matches!(token, Token::Word(_) | Token::Name(_))
}

fn masked(statement: &[Token]) -> Vec<Token> {
    let generated = generated_name(statement);
    let mask = |(at, token): (usize, &Token)| {
        let is_value =
            matches!(token, Token::Text(_) | Token::Body(_)) || token.is_number() || token.is_among("NULL");
        if is_value || generated == Some(at) { MASK } else { token.clone() }
    };
    statement.iter().enumerate().filter(|(at, _)| !is_negative(statement, at + 1)).map(mask).collect()
}

/// The position of the name of a savepoint, a cursor or a prepared statement.
fn generated_name(statement: &[Token]) -> Option<usize> {
    let last = statement.len().checked_sub(1)?;
    match statement {
        [_, .., name] if name.is_among("ALL") => None,
        [verb, _, ..] if verb.is_among("SAVEPOINT RELEASE FETCH MOVE CLOSE DEALLOCATE") => Some(last),
        [verb, rest @ ..] if verb.is_among("ROLLBACK") => {
            rest.iter().any(|it| it.is_among("TO")).then_some(last)
        }
        [verb, ..] if verb.is_among("DECLARE") => Some(1),
        // A name that a person has chosen is all that tells one `EXECUTE` from another.
        [verb, name, ..] if verb.is_among("PREPARE EXECUTE") => {
            text(name).contains(|c: char| c.is_ascii_digit()).then_some(1)
        }
        _ => statement
            .windows(2)
            .position(|it| it[0].is_among("CURRENT") && it[1].is_among("OF"))
            .map(|at| at + 2),
    }
}

/// The position of the keyword with which a statement changes a table.
fn first_write(statement: &[Token]) -> Option<usize> {
    let has = |keywords: &str| statement.iter().any(|it| it.is_among(keywords));
    match statement {
        [verb, ..] if verb.is_among(WRITES) => Some(0),
        [verb, table, ..] if verb.is_among("COPY") && is_name(table) => has("FROM").then_some(0),
        [verb, ..] if verb.is_among("WITH COPY") || verb.is_among("EXPLAIN") && has("ANALYZE ANALYSE") => {
            // These keywords are not reserved, so they can also be the names of columns.
            let is_nested_write = |words: &[Token]| {
                let is_start = matches!(words[0], Token::Sign('(' | ')'))
                    || words[0].is_among("ANALYZE ANALYSE VERBOSE");
                is_start && words[1].is_among(WRITES) && is_name(&words[2])
            };
            statement.windows(3).position(is_nested_write).map(|at| at + 1)
        }
        _ => None,
    }
}

fn text(token: &Token) -> String {
    match token {
        Token::Word(word) => word.clone(),
        Token::Name(name) => shown_name(name),
        Token::Text(_) | Token::Body(_) | Token::Parameter(_) => "?".to_owned(),
        Token::Space | Token::Comment(_) => " ".to_owned(),
        Token::Cast => "::".to_owned(),
        Token::Sign(sign) => sign.to_string(),
    }
}

fn spaced(statement: &[Token]) -> String {
    let mut out = String::new();
    for (at, token) in statement.iter().enumerate() {
        let is_attached = match (&statement[..at], token) {
            ([] | [.., Token::Sign('(' | '[' | '.')], _) | (_, Token::Sign(')' | '[' | ']' | ',' | '.')) => {
                true
            }
            ([.., before, _], Token::Sign('(')) if before.is_among("INTO TABLE EXISTS COPY") => false,
            // The name of a function.
            ([.., Token::Word(word)], Token::Sign('(')) => word.contains(char::is_lowercase),
            ([.., last], _) => last.is_operator() && token.is_operator(),
        };
        if !is_attached {
            out.push(' ');
        }
        out.push_str(&text(token));
    }
    out
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn generated_names_have_one_shape() {
        for shape in [
            "SAVEPOINT ?",
            "ROLLBACK TO SAVEPOINT ?; RELEASE ?",
            "DECLARE ? CURSOR FOR SELECT a",
            "FETCH ALL FROM ?; CLOSE ?",
            "DELETE FROM t WHERE CURRENT OF ? RETURNING a",
            "PREPARE ? AS SELECT a; EXECUTE ?; DEALLOCATE ?; DEALLOCATE ALL",
        ] {
            for name in ["s1_x2", "\"0b7e-sp-1\""] {
                assert_eq!(Outline::new(&shape.replace('?', name)).shape(), shape);
            }
        }
    }

    #[test]
    fn a_shape_depends_on_neither_spacing_nor_values() {
        for line in ["SELECT f(n-1),a>=-1.5e-3", "SELECT f ( n - -2 ) , a >= NULL"] {
            assert_eq!(Outline::new(line).shape(), "SELECT f(n - ?), a >= ?");
        }
    }

    #[test]
    fn only_a_statement_that_changes_rows_is_a_write() {
        for (line, write) in [
            ("COPY items (a) FROM STDIN", Some("COPY items")),
            ("BEGIN; TRUNCATE items; COMMIT", Some("TRUNCATE items")),
            ("WITH a AS (SELECT 1) INSERT INTO b SELECT 1", Some("INSERT INTO b")),
            ("EXPLAIN ANALYZE DELETE FROM a", Some("DELETE FROM a")),
            ("EXPLAIN DELETE FROM a", None),
            ("COPY (SELECT a FROM items) TO STDOUT", None),
            ("LISTEN insert", None),
            ("WITH a AS (SELECT max(update) FROM b FOR UPDATE OF b) SELECT 1", None),
            ("CREATE TABLE a (b int REFERENCES c ON DELETE CASCADE)", None),
        ] {
            assert_eq!(Outline::new(line).write().as_deref(), write, "{line}");
        }
    }
}
