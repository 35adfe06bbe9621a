//! The verdicts and their words, from what the runs have forced and compared. Nothing here runs anything.

use crate::chooser::Coverage;
use crate::run::Obstacle;
use crate::uncompared::{Member, Uncompared};
use std::collections::BTreeSet;
use verdi_core::{Expect, PropertyKind};
use verdi_driver::numbers::grouped;
use verdi_driver::report::{Limit, Row, Verdict};

/// The most reasons of one kind that a verdict lists.
const REASONS_MAX: usize = 4;

/// The verdict on runs without a difference. `progress` counts them, and `unforced` has the steps left out.
pub(super) fn agreement(
    progress: &str,
    coverage: &Coverage,
    limits: &[Limit],
    unforced: &BTreeSet<String>,
    uncompared: &BTreeSet<Uncompared>,
) -> (Verdict, String) {
    if !unforced.is_empty() {
        let reason =
            format!("no difference in {progress}, but other steps were not tried: {}", listed(unforced));
        return (Verdict::Inconclusive, reason);
    }

    let mut reason = progress.to_owned();
    if !limits.is_empty() {
        reason += &format!(", within {}", Limit::list(limits));
    }
    let (proofs, guesses): (Vec<Obstacle>, Vec<Obstacle>) =
        coverage.obstacles.iter().copied().partition(|it| it.is_certain());
    if coverage.impossible > 0 {
        reason += &format!("; {} cannot be forced: {}", grouped(coverage.impossible), obstacles(proofs));
    }
    if coverage.given_up > 0 {
        let verb = if coverage.given_up == 1 { "was" } else { "were" };
        reason += &format!("; {} {verb} given up: {}", grouped(coverage.given_up), obstacles(guesses));
    }
    let exceptions = listed(uncompared.iter().filter(|it| it.qualifies_agreement()));
    if !exceptions.is_empty() {
        reason += &format!("; but {exceptions}");
    }

    let is_empty = coverage.forced == 0 && coverage.all > 0;
    (if is_empty { Verdict::Inconclusive } else { Verdict::Agrees }, reason)
}

/// The verdict on a property, after the program has followed a run on which the model violates it.
pub(super) fn violation(row: &Row, doubts: &BTreeSet<Uncompared>) -> (Verdict, String) {
    if !doubts.is_empty() {
        let reason = "the program followed a violating run, but did not show the violation";
        return (Verdict::Inconclusive, format!("{reason}: {}", listed(doubts.iter().map(with_advice))));
    }

    let what = match row.kind {
        Some(PropertyKind::NoFault) => {
            "the program reaches the step in which the model has a runtime error".to_owned()
        }
        _ => format!("{} fails in the program", row.property),
    };
    (Verdict::Confirmed, what)
}

/// What a confirmed violation adds about the bookkeeping fields that it relies on.
pub(super) fn trusted(fields: &BTreeSet<Member>) -> String {
    let names = Vec::from_iter(fields.iter().map(|field| format!("`{field}`")));
    if names.is_empty() {
        String::new()
    } else {
        format!("; inferred from the traffic: {}", names.join(", "))
    }
}

/// Why a property is undecided that fails on no transition that can be forced.
pub(super) fn unforceable(unforced: &BTreeSet<String>) -> String {
    let reason = "the model violates it only on runs that `drive` cannot force";
    if unforced.is_empty() {
        format!("{reason}, such as those that hold back a thread")
    } else {
        format!("{reason}: {}", listed(unforced))
    }
}

/// What a run that has halted says about a property that the model had violated earlier in it.
pub(super) fn earlier_violation(property: &str, doubts: &BTreeSet<Uncompared>) -> String {
    if doubts.is_empty() {
        format!("`{property}` had failed by then")
    } else {
        format!("the model had violated `{property}` by then, which the program did not show")
    }
}

/// The row for a claim of the check that the model leaves undecided, or refutes without a counterexample.
pub(super) fn open_claim(row: &Row) -> Option<Row> {
    if row.verdict == Verdict::Inconclusive {
        let reason = "the model was not decided; `verdic check` says why".to_owned();
        return Some(Row { reason: Some(reason), trace: None, ..row.clone() });
    }
    if row.expected || row.verdict == Verdict::Violated {
        return None;
    }
    let claim = match row.expect {
        Expect::Violates => "is violated, but its model does not violate it",
        Expect::Holds => "is reached, but its model does not reach it",
    };
    let reason = format!("the check claims that `{}` {claim}", row.property);
    Some(Row { reason: Some(reason), trace: None, ..row.clone() })
}

pub(super) fn with_advice(item: &Uncompared) -> String {
    item.advice().map_or_else(|| item.to_string(), |advice| format!("{item} ({advice})"))
}

pub(super) fn obstacles(all: impl IntoIterator<Item = Obstacle>) -> String {
    listed(all.into_iter().map(Obstacle::reason))
}

fn listed<T: ToString>(reasons: impl IntoIterator<Item = T>) -> String {
    let mut texts: Vec<String> = reasons.into_iter().map(|it| it.to_string()).collect();
    if texts.len() > REASONS_MAX {
        let more = texts.split_off(REASONS_MAX).len();
        texts.push(format!("and {more} more"));
    }
    texts.join("; ")
}
