//! The transaction of a connection, as the model sees it.
//!
//! A `BEGIN` does not tell whose transaction it is. So a transaction counts from its first mapped statement.

use crate::lines::shape::verb;
use crate::protocols::{Boundaries, Outcome};

#[derive(Clone, Debug, Default)]
pub(super) struct Transaction {
    /// The `BEGIN` of the open transaction, with its modes.
    begin: Option<String>,
    is_mapped: bool,
    /// Whether the transaction has asked for one snapshot for all its statements.
    keeps_snapshot: bool,
    /// The unmapped statement that has taken this snapshot.
    early_snapshot: Option<String>,
}

impl Transaction {
    pub(super) fn is_open(&self) -> bool {
        self.begin.is_some()
    }

    pub(super) fn is_mapped(&self) -> bool {
        self.is_mapped
    }

    pub(super) fn early_snapshot(&self) -> Option<&str> {
        self.early_snapshot.as_deref()
    }

    /// Notes a statement without a rule.
    pub(super) fn pass(&mut self, line: &str) {
        if !self.is_open() || self.is_mapped || self.early_snapshot.is_some() {
            return;
        }
        match verb(line).as_str() {
            "SET" => self.keeps_snapshot |= asks_for_snapshot(line),
            "SHOW" | "LOCK" | "SAVEPOINT" | "RELEASE" | "COMMIT" | "ROLLBACK" | "END" => {}
            _ => self.early_snapshot = self.keeps_snapshot.then(|| line.to_owned()),
        }
    }

    /// Follows a request that succeeds. Returns the `BEGIN` if this is the transaction's first mapped request.
    pub(super) fn apply(&mut self, boundaries: &Boundaries, has_rule: bool) -> Option<String> {
        // Inside a transaction, the server ignores a `BEGIN`.
        if boundaries.begins.is_some() && (boundaries.ends || !self.is_open()) {
            let keeps_snapshot = boundaries.begins.as_deref().is_some_and(asks_for_snapshot);
            *self = Self { begin: boundaries.begins.clone(), keeps_snapshot, ..Self::default() };
        }

        let is_first = has_rule && !boundaries.is_only_end && !self.is_mapped;
        let begin = self.begin.clone().filter(|_| is_first);
        self.is_mapped |= begin.is_some();

        if boundaries.ends && boundaries.begins.is_none() {
            self.is_mapped = false;
            self.early_snapshot = None;
            self.begin.take_if(|_| !boundaries.chains);
        }
        begin
    }

    /// Follows a request as far as the server says that it took effect.
    pub(super) fn confirm(&mut self, mut boundaries: Boundaries, has_rule: bool, outcome: Outcome) {
        boundaries.begins.take_if(|_| !outcome.has_begun);
        boundaries.ends &= outcome.has_ended;
        self.apply(&boundaries, has_rule);

        match outcome.is_open {
            Some(false) => *self = Self::default(),
            Some(true) if !self.is_open() => self.begin = Some("BEGIN".to_owned()),
            Some(true) | None => {}
        }
    }
}

/// Whether a statement selects an isolation level at which the first query fixes what a transaction sees.
fn asks_for_snapshot(statement: &str) -> bool {
    let statement = statement.to_uppercase();
    statement.contains("REPEATABLE READ") || statement.contains("SERIALIZABLE")
}
