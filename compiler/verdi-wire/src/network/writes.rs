//! Finds the writes that no statement shows: those of functions, triggers and cascades.
//!
//! The server says which tables have changed. The words of statements only say which changes need no warning.

use std::collections::{BTreeMap, BTreeSet};

/// What the runs have changed in one database.
#[derive(Default)]
pub(super) struct Changes {
    /// Each changed table, with the names through which a statement can write to it.
    pub(super) tables: BTreeMap<String, Vec<String>>,
    pub(super) functions: Functions,
    /// The first error that may have hidden a change.
    pub(super) error: Option<String>,
}

/// The bodies of the functions that may write, by their names in lower case.
#[derive(Default)]
pub(super) struct Functions(BTreeMap<String, String>);

/// What the SQL statements of all runs have named.
#[derive(Default)]
pub(super) struct Statements {
    /// The tables that they write to. An unmapped statement among them has a warning of its own.
    targets: BTreeSet<String>,
    mapped_calls: BTreeSet<String>,
    unmapped_calls: BTreeSet<String>,
}

impl Statements {
    pub(super) fn add(&mut self, sql: &str, is_mapped: bool) {
        let targets = targets(sql);
        let known = if is_mapped { &mut self.mapped_calls } else { &mut self.unmapped_calls };
        known.extend(calls(sql).filter(|name| !targets.contains(name)));
        self.targets.extend(targets);
    }

    pub(super) fn warnings(&self, changes: &Changes) -> Vec<String> {
        let mut warnings = Vec::new();
        let mut explained = changes.tables_among(&self.targets);
        for function in &self.unmapped_calls {
            let written = changes.tables_among(&targets(&changes.functions.code_of(function)));
            if !written.is_empty() {
                let list = written.join(", ");
                warnings.push(format!("no rule maps a call of {function}(), which writes to {list}"));
            }
            explained.extend(written);
        }

        for function in &self.mapped_calls {
            let code = changes.functions.code_of(function);
            // A statement that the function puts together may write to any table.
            if names(&code).iter().any(|word| word == "execute") {
                return warnings;
            }
            explained.extend(changes.tables_among(&targets(&code)));
        }

        let tables = changes.tables.keys().map(String::as_str);
        let others: Vec<&str> = tables.filter(|table| !explained.contains(table)).collect();
        if !others.is_empty() {
            warnings.push(format!(
                "a trigger, a cascade or another write that no rule maps has changed {}",
                others.join(", ")
            ));
        }
        warnings
    }
}

impl Changes {
    /// Whether a statement, or a function that it calls, writes to a changed table.
    pub(super) fn may_come_from(&self, sql: &str) -> bool {
        let writes = |code: &str| !self.tables_among(&targets(code)).is_empty();
        writes(sql) || calls(sql).any(|function| writes(&self.functions.code_of(&function)))
    }

    fn tables_among(&self, targets: &BTreeSet<String>) -> Vec<&str> {
        let is_target = |alias: &String| names(alias).first().is_some_and(|name| targets.contains(name));
        let tables = self.tables.iter().filter(|(_, aliases)| aliases.iter().any(is_target));
        tables.map(|(table, _)| table.as_str()).collect()
    }
}

impl Functions {
    /// The functions and procedures that may write, with their bodies. A body must not read as a `CREATE`.
    pub(super) const QUERY: &str = "
        SELECT proname, CASE prosrc WHEN '' THEN ltrim(pg_get_functiondef(oid), 'CREATE') ELSE prosrc END
        FROM pg_proc WHERE oid >= 16384 AND provolatile = 'v' AND prokind IN ('f', 'p')";

    pub(super) fn new(names_and_bodies: Vec<[String; 2]>) -> Self {
        let mut functions = Self::default();
        for [name, body] in names_and_bodies {
            functions.0.entry(name.to_lowercase()).or_default().extend([body.as_str(), ";"]);
        }
        functions
    }

    pub(super) fn names(&self) -> impl Iterator<Item = &String> {
        self.0.keys()
    }

    /// The bodies of a function and of all that it calls.
    pub(super) fn code_of(&self, function: &str) -> String {
        let mut code = String::new();
        let mut seen = BTreeSet::from([function.to_owned()]);
        let mut pending = vec![function.to_owned()];
        while let Some(next) = pending.pop() {
            if let Some(body) = self.0.get(&next) {
                code.push_str(body);
                pending.extend(calls(body).filter(|name| seen.insert(name.clone())));
            }
        }
        code
    }
}

fn is_in_name(sign: char) -> bool {
    sign.is_alphanumeric() || matches!(sign, '_' | '.' | '"')
}

/// The words of a text, with their schemas and quotes. Strings count too, since they may be code.
pub(super) fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|sign| !is_in_name(sign)).filter(|word| !word.is_empty())
}

/// The words of a text in lower case, without schemas and quotes.
pub(super) fn names(text: &str) -> Vec<String> {
    words(text).map(bare).collect()
}

/// Whether a word of a statement may stand for an object, whose name has its schema.
pub(super) fn is_name_of(word: &str, object: &str) -> bool {
    let schema = |name: &str| name.rsplit('.').nth(1).map(bare);
    bare(word) == bare(object) && schema(word).is_none_or(|own| Some(own) == schema(object))
}

fn bare(word: &str) -> String {
    word.rsplit('.').next().unwrap_or(word).trim_matches('"').to_lowercase()
}

/// The names that stand before a parenthesis.
pub(super) fn calls(sql: &str) -> impl Iterator<Item = String> {
    sql.rsplit('(')
        .skip(1)
        .filter_map(|before| before.trim_end().rsplit(|sign| !is_in_name(sign)).next())
        .map(bare)
}

/// The names that stand where statements have the tables that they write to.
pub(super) fn targets(sql: &str) -> BTreeSet<String> {
    let mut found = BTreeSet::new();
    for statement in sql.split(';') {
        let mut names = names(statement);
        names.retain(|name| !["only", "table", "from"].contains(&name.as_str()));
        for (at, name) in names.iter().enumerate() {
            match name.as_str() {
                "into" | "update" | "delete" | "copy" => found.extend(names.get(at + 1).cloned()),
                "truncate" => found.extend(names[at + 1..].iter().cloned()),
                _ => {}
            }
        }
    }
    found
}

#[cfg(test)]
mod tests {
    use super::*;

    fn warnings(sql: &str, is_mapped: bool) -> String {
        let functions = [["outer", "SELECT s.add (1)"], ["add", "INSERT INTO s.\"Items\" SELECT outer()"]];
        let changes = Changes {
            tables: BTreeMap::from([("s.part".to_owned(), vec!["part".to_owned(), "Items".to_owned()])]),
            functions: Functions::new(functions.map(|function| function.map(str::to_owned)).to_vec()),
            error: None,
        };
        let mut statements = Statements::default();
        statements.add(sql, is_mapped);
        statements.warnings(&changes).concat()
    }

    #[test]
    fn a_mapped_write_explains_a_change_and_a_mapped_read_does_not() {
        for sql in ["SELECT outer()", "DELETE FROM ONLY part", "TRUNCATE a, Items"] {
            assert_eq!(warnings(sql, true), "", "{sql}");
        }
        assert!(warnings("SELECT count(*) FROM part FOR UPDATE", true).ends_with("has changed s.part"));
        assert_eq!(
            warnings("SELECT outer()", false),
            "no rule maps a call of outer(), which writes to s.part"
        );
    }
}
