//! Recognizes runs that may show a difference which the book lists under "What is not modelled".

use crate::services::schedules::{Failure, Run, Setup, Step};
use crate::services::statement::Answer;
use crate::services::statement::IfLocked::{NoWait, SkipLocked};
use crate::services::statement::Isolation::{ReadCommitted, Serializable};
use crate::services::statement::LockMode::{ForKeyShare, ForShare};
use crate::services::statement::Statement::{self, *};

pub(crate) fn is_known_to_differ(setup: Setup, run: &Run) -> bool {
    // PostgreSQL may also abort a transaction that only queues for a lock of the cycle.
    let has_extra_victim = run.failures(Failure::Deadlock) > 1;
    let by_modes = may_find_deadlock_late(run) || run.steps.iter().any(waits_unasked);
    let by_snapshots = may_find_two_rows(run) || may_wait_for_stale_row(run);
    let by_retry = setup.isolation == Serializable && run.steps.iter().any(may_miss_parent);
    has_extra_victim
        || by_retry
        || (setup.has_modes && by_modes)
        || (setup.isolation != ReadCommitted && by_snapshots)
}

/// PostgreSQL waits in any case for the later versions of a row that it locks with `FOR KEY SHARE`.
fn waits_unasked(step: &Step) -> bool {
    step.waits() && matches!(step.statement, LockWhere(.., ForKeyShare, NoWait | SkipLocked))
}

/// The snapshot of a single statement lacks a parent that is committed while the statement waits.
/// The model can also retry the statement without need, and then finds the parent.
fn may_miss_parent(step: &Step) -> bool {
    step.statement.is_single()
        && step.statement.parent().is_some()
        && step.waits()
        && step.failure == Some(Failure::ForeignKey)
}

/// Whether one session shares a key, a second one commits, and a third one waits and fails. If its row has
/// changed since its snapshot, the model aborts it without that wait.
fn may_wait_for_stale_row(run: &Run) -> bool {
    let mut steps = run.steps.iter();
    steps.any(|step| shares_key(step.statement))
        && steps.any(|step| step.statement == Commit || step.statement.is_single())
        && steps.any(|step| {
            step.waits() && matches!(step.failure, Some(Failure::Serialization | Failure::Deadlock))
        })
}

/// Whether a session has inserted a key that another may have deleted, and then run a query. With a snapshot
/// from before the deletion, PostgreSQL then finds two rows with that key, and the model only one.
fn may_find_two_rows(run: &Run) -> bool {
    run.steps.iter().enumerate().any(|(at, step)| {
        let (Write(key, _) | Insert(key, _) | Upsert(key, ..)) = step.statement else { return false };
        let deletes = |other: &Step| match (other.statement, &other.answer) {
            (Delete(deleted) | Remove(deleted), _) => deleted == key,
            (DeleteWhere(_) | RemoveWhere(_), Answer::Rows(deleted)) => deleted.0.contains_key(&key),
            _ => false,
        };
        run.steps.iter().any(|other| other.session != step.session && deletes(other))
            && run.steps[at..].iter().any(|later| later.session == step.session && is_query(later.statement))
    })
}

fn is_query(statement: Statement) -> bool {
    matches!(
        statement,
        Select(..)
            | SelectForUpdate(..)
            | Update(..)
            | UpdateAll(..)
            | Replace(..)
            | SelectWhere(..)
            | LockWhere(..)
            | UpdateWhere(..)
            | DeleteWhere(..)
    )
}

/// Whether a deadlock was found only after a third transaction had ended, or had joined the cycle while it
/// or a waiting one held a shared lock. PostgreSQL waits for the holders of a row's locks one at a time, and
/// the model for all at once.
fn may_find_deadlock_late(run: &Run) -> bool {
    run.steps.iter().enumerate().any(|(at, victim)| {
        let waited = run.steps[at..].iter().take_while(|step| step.blocked.contains(&victim.session)).count();
        if victim.failure != Some(Failure::Deadlock) || waited == 0 {
            return false;
        }

        let earlier = &run.steps[..at + waited];
        let third = &run.steps[at + waited];
        let waiters = &earlier[earlier.len() - 1].blocked;
        let has_ended = matches!(third.statement, Commit | Rollback) || third.failure.is_some();
        let may_share_with_third = |step: &Step| match step.session == third.session {
            true => shares_lock(step.statement),
            false => waiters.contains(&step.session) && !step.waits() && shares_key(step.statement),
        };
        let shares = !third.statement.is_single() && earlier.iter().any(may_share_with_third);
        waiters.len() > 1 && (has_ended || shares)
    })
}

fn shares_lock(statement: Statement) -> bool {
    shares_key(statement) || matches!(statement, ReadLocked(_, ForShare) | LockWhere(.., ForShare, _))
}

fn shares_key(statement: Statement) -> bool {
    statement.parent().is_some()
        || matches!(statement, ReadLocked(_, ForKeyShare) | LockWhere(.., ForKeyShare, _))
}
