//! What statements are about to do to a transaction. Their answers tell what they have done.

use super::answers::{Awaited, Expected};
use crate::lines::shape::verb;
use crate::protocols::{Answer, Boundaries, Request};
use std::collections::VecDeque;

fn is_begin(line: &str) -> bool {
    matches!(verb(line).as_str(), "BEGIN" | "START")
}

pub(super) fn is_rollback(line: &str) -> bool {
    matches!(verb(line).as_str(), "ROLLBACK" | "ABORT")
}

fn is_end(line: &str) -> bool {
    let has = |wanted: &str| line.split(' ').skip(1).take(2).any(|word| word.eq_ignore_ascii_case(wanted));
    match verb(line).as_str() {
        "COMMIT" | "END" | "ROLLBACK" | "ABORT" => !has("TO") && !has("PREPARED"),
        verb => verb == "PREPARE" && has("TRANSACTION") && !has("AS"),
    }
}

/// A `BEGIN` or `START TRANSACTION` as `BEGIN` with its modes.
fn plain_begin(line: &str) -> String {
    let modes =
        line.split(' ').skip(1).filter(|word| !["TRANSACTION", "WORK"].contains(&&*word.to_uppercase()));
    std::iter::once("BEGIN").chain(modes).collect::<Vec<_>>().join(" ")
}

/// A request for some statements, without its bytes. A `BEGIN` that it leaves open is not part of its line.
pub(super) fn request_for(lines: &[String]) -> Request {
    let end = lines.iter().rposition(|line| is_end(line));
    let begin = lines.iter().rposition(|line| is_begin(line)).filter(|at| Some(*at) > end);
    let mut shown: Vec<&str> = lines.iter().map(String::as_str).collect();
    let begins = begin.map(|at| plain_begin(shown.remove(at)));

    let boundaries = Boundaries {
        ends: end.is_some(),
        is_only_end: end.is_some() && shown.len() == 1,
        chains: end.is_some_and(|at| lines[at].to_uppercase().ends_with(" AND CHAIN")),
        begins,
    };
    Request { line: Some(shown.join("; ")).filter(|line| !line.is_empty()), boundaries, ..Request::default() }
}

/// Follows the start of a transaction. Preparing a statement takes the transaction's snapshot, before the
/// statement has values and can be held. So a transaction that has done nothing else begins again when the
/// statement runs.
#[derive(Default)]
pub(super) enum Opening {
    /// No transaction is open.
    #[default]
    Idle,
    /// The transaction has run nothing but `BEGIN` and `SET`. The statements of `restart` begin it again.
    Empty { restart: Vec<String>, has_snapshot: bool },
    /// A rollback could lose work.
    Working,
}

impl Opening {
    /// Follows a request, whose text is `sql`. Returns the statements that must run before it.
    pub(super) fn follow(
        &mut self,
        lines: &[String],
        sql: &str,
        boundaries: &Boundaries,
        messages: &VecDeque<Expected>,
    ) -> Vec<String> {
        if matches!(self, Self::Idle) && boundaries.begins.is_some() {
            *self = Self::restarted_by("ROLLBACK");
        }

        let has = |is_meant: fn(&Awaited) -> bool| {
            messages.iter().any(|it| it.is_for_client && is_meant(&it.awaited))
        };
        let is_setting = |line: &String| is_begin(line) || verb(line) == "SET";
        let only_sets = !lines.is_empty() && lines.iter().all(is_setting);
        // Neither a portal nor the work of a function call would survive the new beginning.
        let only_prepares = lines.is_empty() && !has(|it| matches!(it, Awaited::Bind | Awaited::Query(_)));

        let mut before = Vec::new();
        match self {
            Self::Empty { has_snapshot, .. } if only_prepares => {
                *has_snapshot |= has(|it| matches!(it, Awaited::Parse(_)));
            }
            Self::Idle if only_prepares => {}
            Self::Empty { restart, .. } if only_sets && lines.len() == 1 => restart.push(sql.to_owned()),
            // A line can be run only if nothing was left out of it.
            Self::Empty { restart, .. } if only_sets && lines.iter().all(|it| sql.contains(it.as_str())) => {
                restart.extend_from_slice(lines);
            }
            Self::Empty { restart, has_snapshot: true } if !lines.is_empty() => {
                before = std::mem::take(restart);
                *self = Self::Working;
            }
            _ => *self = Self::Working,
        }

        if boundaries.ends && lines.len() == 1 {
            *self = if boundaries.chains { Self::restarted_by("ROLLBACK AND CHAIN") } else { Self::Idle };
        }
        before
    }

    fn restarted_by(rollback: &str) -> Self {
        Self::Empty { restart: vec![rollback.to_owned()], has_snapshot: false }
    }

    /// Learns from an answer. `is_latest` says that the client has sent no further request.
    pub(super) fn note(&mut self, answer: &Answer, is_latest: bool) {
        if is_latest && answer.outcome.is_open == Some(false) {
            *self = Self::Idle;
        } else if answer.is_error {
            *self = Self::Working;
        }
    }
}
