//! Which recorded requests a model needs, and what to call them.

use crate::lines::shape::verb;
use std::collections::BTreeSet;
use verdi_hir::hir::Protocol;
use verdi_lines::sql::Outline;

/// The statements with which a client sets up a connection or a transaction.
const SETUP_VERBS: [&str; 9] =
    ["", "SET", "SHOW", "RESET", "DISCARD", "DEALLOCATE", "SAVEPOINT", "RELEASE", "LISTEN"];

/// What a client reads to learn about its server.
const CATALOG: [&str; 8] = [
    "pg_catalog",
    "pg_type",
    "pg_class",
    "pg_namespace",
    "information_schema",
    "current_schema",
    "set_config",
    " version(",
];

/// What a request is to the transaction of its connection.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Part {
    Begin,
    End,
    /// It may read or change data that requests share.
    Data,
    /// It does not. Pools send such statements whenever they like.
    Setup,
}

pub(super) fn part(protocol: Protocol, line: &str) -> Part {
    let verb = verb(line);
    let lower = line.to_lowercase();
    match verb.as_str() {
        _ if protocol != Protocol::Postgres => Part::Data,
        "BEGIN" | "START" => Part::Begin,
        "COMMIT" | "END" | "ROLLBACK" if !lower.contains(" to ") => Part::End,
        "SELECT" if !lower.contains(" from ") && !line.contains('(') => Part::Setup,
        _ if SETUP_VERBS.contains(&verb.as_str()) || CATALOG.iter().any(|it| lower.contains(it)) => {
            Part::Setup
        }
        _ => Part::Data,
    }
}

/// A name for the call of a pattern, such as `SelectItemsForUpdate`. A pattern has no secrets.
pub(super) fn call_name(protocol: Protocol, pattern: &str) -> String {
    let second = pattern.split([' ', '?']).nth(1).unwrap_or_default();
    let subject = match protocol {
        Protocol::Postgres => {
            let outline = Outline::new(pattern);
            let summary = outline.write().or_else(|| outline.read()).unwrap_or_else(|| pattern.to_owned());
            let is_keyword = |word: &&str| ["FROM", "INTO", "…"].contains(&word.to_uppercase().as_str());
            let table = summary.split([' ', '(']).skip(1).find(|word| !is_keyword(word)).unwrap_or_default();
            let lock = if pattern.to_uppercase().contains(" FOR UPDATE") { " for update" } else { "" };
            let has_table = part(protocol, pattern) == Part::Data;
            if has_table {
                format!("{}{lock}", table.rsplit('.').next().unwrap_or(table))
            } else {
                String::new()
            }
        }
        Protocol::Redis if verb(pattern) == "EVAL" => "script".to_owned(),
        Protocol::Redis => words(second).next().unwrap_or_default().to_owned(),
        Protocol::Http => words(second).next_back().unwrap_or_default().to_owned(),
    };
    let verb = if part(protocol, pattern) == Part::Begin { "begin".to_owned() } else { verb(pattern) };
    camel_case(&format!("{verb} {subject}"))
}

/// A name for the input of a request, such as `Deposit` for `POST /deposit`.
pub(super) fn input_name(request: &str) -> String {
    let path = request.split([' ', '?']).nth(1).unwrap_or_default();
    camel_case(words(path).next_back().unwrap_or("request"))
}

/// A name for the output of a response.
pub(super) fn output_name(status: &str) -> String {
    let name = match status {
        "201" => "Created",
        "202" => "Accepted",
        "400" | "422" => "Invalid",
        "401" | "403" => "Denied",
        "404" | "410" => "NotFound",
        "409" | "412" => "Conflict",
        "429" => "Throttled",
        _ if status.starts_with('2') => "Done",
        _ if status.starts_with('3') => "Redirected",
        _ if status.starts_with('4') => "Rejected",
        _ => "Failed",
    };
    name.to_owned()
}

fn words(text: &str) -> impl DoubleEndedIterator<Item = &str> {
    text.split(|sign: char| !sign.is_ascii_alphabetic()).filter(|word| word.len() > 1)
}

fn camel_case(text: &str) -> String {
    let name: String = words(text).map(|word| word[..1].to_uppercase() + &word[1..].to_lowercase()).collect();
    if name.is_empty() { "Call".to_owned() } else { name }
}

/// The names that a model has.
pub(super) struct TakenNames(pub(super) BTreeSet<String>);

impl TakenNames {
    /// A name that is new, with a number if it needs one.
    pub(super) fn fresh(&mut self, stem: &str) -> String {
        let mut name = stem.to_owned();
        let mut number = 1;
        while !self.0.insert(name.clone()) {
            number += 1;
            name = format!("{stem}{number}");
        }
        name
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_call_is_named_after_what_it_touches() {
        for (protocol, pattern, name) in [
            (
                Protocol::Postgres,
                "select ... from order_items where id = 1 for update",
                "SelectOrderItemsForUpdate",
            ),
            (Protocol::Postgres, "INSERT INTO bookings (guest = 0)", "InsertBookings"),
            (Protocol::Postgres, "UPDATE items SET n = ...", "UpdateItems"),
            (Protocol::Postgres, "START TRANSACTION", "Begin"),
            (Protocol::Postgres, "COMMIT", "Commit"),
            (Protocol::Redis, "INCR hits:...", "IncrHits"),
            (Protocol::Http, "POST /v1/charges?id=... {}", "PostCharges"),
        ] {
            assert_eq!(call_name(protocol, pattern), name);
        }
    }

    #[test]
    fn what_a_pool_sends_is_no_part_of_a_model() {
        for line in ["SELECT 1", "select pg_catalog.version()", "SELECT version()", "SET TIME ZONE 'UTC'", ""]
        {
            assert!(part(Protocol::Postgres, line) == Part::Setup, "{line}");
        }
        for line in
            ["SELECT pg_advisory_lock(1)", "ROLLBACK TO a", "SELECT next_version(1)", "SELECT 1 FROM users"]
        {
            assert!(part(Protocol::Postgres, line) == Part::Data, "{line}");
        }
    }
}
