//! The transaction of a connection, as the model sees it.
//!
//! A `BEGIN` does not tell whose transaction it is. So a transaction counts from its first mapped statement.

use crate::protocols::{Boundaries, Outcome};

#[derive(Clone, Debug, Default)]
pub(super) struct Transaction {
    /// The `BEGIN` of the open transaction, with its modes.
    begin: Option<String>,
    is_mapped: bool,
}

impl Transaction {
    pub(super) fn is_open(&self) -> bool {
        self.begin.is_some()
    }

    pub(super) fn is_mapped(&self) -> bool {
        self.is_mapped
    }

    /// Follows a request that succeeds. Returns the `BEGIN` if this is the transaction's first mapped request.
    pub(super) fn apply(&mut self, boundaries: &Boundaries, has_rule: bool) -> Option<String> {
        // Inside a transaction, the server ignores a `BEGIN`.
        if boundaries.begins.is_some() && (boundaries.ends || !self.is_open()) {
            *self = Self { begin: boundaries.begins.clone(), is_mapped: false };
        }

        let is_first = has_rule && !boundaries.is_only_end && !self.is_mapped;
        let begin = self.begin.clone().filter(|_| is_first);
        self.is_mapped |= begin.is_some();

        if boundaries.ends && boundaries.begins.is_none() {
            self.is_mapped = false;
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
