//! Finds the statements of SQL that alter or drop a definition in a way that a backup cannot undo.
//!
//! A backup can drop what is new, and bring back the bodies of functions and the triggers.

use super::precautions::Precaution;
use super::writes::{targets, words};
use std::collections::BTreeSet;
use verdi_lines::sql::{Token, qualified_statements, tokens};

/// The words that may stand between the verb of a statement and its object, besides the object's kind.
const OPTIONAL_WORDS: [&str; 6] = ["if", "exists", "only", "materialized", "concurrently", "foreign"];

/// The words with which an action of `ALTER` begins that does more than add something.
const LASTING_ACTIONS: [&str; 14] = [
    "alter", "attach", "detach", "disable", "drop", "enable", "force", "inherit", "no", "owner", "rename",
    "replica", "set", "validate",
];

const MARKS: [char; 3] = ['(', ')', ','];

/// The precautions for the statements of a line.
pub(super) fn in_statements(line: &str) -> Vec<Precaution> {
    let mut needed = Vec::from_iter(targets(line).into_iter().map(Precaution::ProtectForeignTable));
    for statement in qualified_statements(line, &[]) {
        let words = keywords(&statement);
        let words: Vec<&str> = words.iter().map(String::as_str).collect();
        needed.extend(at_start(&words));

        // The backup does not know a new function, so its calls will not be looked at.
        if let ["do", ..]
        | ["create", "function" | "procedure", ..]
        | ["create", "or", "replace", "function" | "procedure", ..] = words.as_slice()
        {
            for token in tokens(&statement) {
                let Token::Text(code) = token else { continue };
                needed.extend(in_code(&code));
            }
        }
    }
    needed
}

/// In a block or a function, a statement may follow any word, or stand in a string.
pub(super) fn in_code(code: &str) -> BTreeSet<Precaution> {
    let mut needed = BTreeSet::from_iter(targets(code).into_iter().map(Precaution::ProtectForeignTable));
    for words in code.split(';').map(keywords) {
        let words: Vec<&str> = words.iter().map(String::as_str).collect();
        needed.extend((0..words.len()).flat_map(|at| at_start(&words[at..])));
    }
    needed
}

/// The kinds of objects that one statement can name. `ALTER TABLE` also takes a view or an index.
pub(super) fn class_of(kind: &str) -> &str {
    match kind.rsplit(' ').next().unwrap_or(kind) {
        "table" | "view" | "index" | "sequence" => "table",
        "function" | "procedure" | "routine" | "aggregate" => "function",
        "type" | "domain" => "type",
        other => other,
    }
}

/// The words of a statement with their schemas, and its [`MARKS`].
fn keywords(statement: &str) -> Vec<String> {
    let mut found = Vec::new();
    for part in statement.split_inclusive(MARKS) {
        found.extend(words(part).map(|word| word.replace('"', "").to_lowercase()));
        found.extend(part.chars().next_back().filter(|sign| MARKS.contains(sign)).map(String::from));
    }
    found.retain(|word| !OPTIONAL_WORDS.contains(&word.as_str()));
    found
}

/// The precautions for the statement with which some words begin.
fn at_start(words: &[&str]) -> Vec<Precaution> {
    let protect = |kind: &str, name: &str| Precaution::ProtectObject {
        class: class_of(kind).to_owned(),
        name: name.to_owned(),
    };
    match *words {
        ["drop", "database", name, ..] => vec![Precaution::ProtectDatabase(name.to_owned())],
        ["drop", "owned", ..] => vec![Precaution::ProtectAllObjects],
        ["drop", "trigger", ..] | ["create", "or", "replace", "function" | "procedure" | "trigger", ..] => {
            Vec::new()
        }
        ["drop", kind, ..] => {
            items(&words[2..]).iter().filter_map(|item| Some(protect(kind, item.first()?))).collect()
        }
        ["refresh", kind, name, ..]
        | ["create", "or", "replace", kind, name, ..]
        | ["alter", kind, _, "attach", "partition", name, ..] => vec![protect(kind, name)],
        ["alter", kind, name, ..] if items(&words[3..]).iter().any(|action| is_lasting(kind, action)) => {
            vec![protect(kind, name)]
        }
        _ => Vec::new(),
    }
}

/// The items of a list with commas, without what they have in parentheses.
fn items<'w>(words: &[&'w str]) -> Vec<Vec<&'w str>> {
    let mut items = vec![Vec::new()];
    let mut depth = 0_usize;
    for &word in words {
        match (word, items.last_mut()) {
            ("(", _) => depth += 1,
            (")", _) if depth == 0 => break,
            (")", _) => depth -= 1,
            (",", _) if depth == 0 => items.push(Vec::new()),
            (_, Some(item)) if depth == 0 => item.push(word),
            _ => {}
        }
    }
    items
}

fn is_lasting(kind: &str, action: &[&str]) -> bool {
    match action {
        ["add", "value", ..] => kind == "type",
        ["restart", ..] => false,
        [_, ..] if kind == "sequence" || kind == "domain" => true,
        // A primary key makes its columns `NOT NULL`.
        ["add", "primary", ..] | ["add", "constraint", _, "primary", ..] => true,
        // The objects of a table, such as a policy, are altered as `name ON table …`.
        [first, ..] => LASTING_ACTIONS.contains(first) || *first == "on",
        [] => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn protected(line: &str) -> Vec<String> {
        let object = |precaution: Precaution| match precaution {
            Precaution::ProtectObject { class, name } => Some(format!("{class} {name}")),
            _ => None,
        };
        in_statements(line).into_iter().filter_map(object).collect()
    }

    #[test]
    fn lasting_changes_are_found() {
        for line in [
            "/* reset */ DROP TABLE IF EXISTS new, old CASCADE",
            "DO $$ BEGIN\nEXECUTE format('DROP TABLE old'); END $$",
            "CREATE OR REPLACE VIEW old AS SELECT 1",
            "CREATE PROCEDURE p() LANGUAGE sql AS 'DROP TABLE old'",
            "REFRESH MATERIALIZED VIEW old",
            "ALTER TABLE old ADD PRIMARY KEY (n)",
            "ALTER TABLE old REPLICA IDENTITY FULL",
            "ALTER SEQUENCE old INCREMENT BY 50",
            "ALTER TABLE old ADD m numeric(1, 2), DROP n",
            "ALTER TABLE parts ATTACH PARTITION old DEFAULT",
        ] {
            assert!(protected(line).contains(&"table old".to_owned()), "{line}");
        }
        assert_eq!(protected("DROP FUNCTION \"A\".f(int, old), g"), ["function a.f", "function g"]);
    }

    #[test]
    fn other_changes_are_not() {
        for line in [
            "SELECT 'a; DROP TABLE old'",
            "ALTER SEQUENCE old RESTART WITH 1",
            "ALTER TABLE old ADD COLUMN IF NOT EXISTS owner text, ADD value int REFERENCES b ON DELETE SET NULL",
            "DROP TRIGGER IF EXISTS t ON old; CREATE OR REPLACE FUNCTION f() RETURNS int AS 'SELECT 1'",
        ] {
            assert_eq!(protected(line), [""; 0], "{line}");
        }
    }
}
