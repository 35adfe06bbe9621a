//! The predicates, upserts and row locks of `Database` against PostgreSQL, on a table without constraints.

use crate::servers::postgres::Postgres;
use crate::services::programs::{Script, all_overlaps, random_runs, run_script};
use crate::services::replay::assert_agrees;
use crate::services::schedules::{Failure, Run, Scheduler, Setup, assert_has_step};
use crate::services::statement::IfLocked::{NoWait, SkipLocked, Wait};
use crate::services::statement::Isolation::{ReadCommitted, RepeatableRead, Serializable};
use crate::services::statement::LockMode::{ForKeyShare, ForNoKeyUpdate, ForShare, ForUpdate};
use crate::services::statement::Statement::{self, *};
use crate::services::table::Change::Add;
use crate::services::table::Filter::{Always, HasKey, IsEven};
use crate::services::table::Order::{FirstKey, Largest, LastKey};
use crate::services::table::Schema::Plain;

const STATEMENTS: &[Statement] = &[
    ReadLocked(1, ForKeyShare),
    ReadLocked(1, ForShare),
    ReadLocked(1, ForNoKeyUpdate),
    ReadLocked(1, ForUpdate),
    ReadLocked(2, ForShare),
    ReadLocked(3, ForKeyShare),
    SelectWhere(IsEven),
    LockWhere(IsEven, FirstKey, 1, ForUpdate, Wait),
    LockWhere(IsEven, FirstKey, 2, ForKeyShare, Wait),
    LockWhere(Always, Largest, 2, ForShare, Wait),
    LockWhere(IsEven, LastKey, 2, ForNoKeyUpdate, Wait),
    LockWhere(IsEven, FirstKey, 1, ForNoKeyUpdate, SkipLocked),
    LockWhere(Always, Largest, 2, ForKeyShare, SkipLocked),
    LockWhere(Always, LastKey, 2, ForShare, NoWait),
    UpdateWhere(HasKey(1), Add(1)),
    UpdateWhere(HasKey(2), Add(2)),
    UpdateWhere(IsEven, Add(1)),
    DeleteWhere(HasKey(1)),
    DeleteWhere(IsEven),
    Upsert(1, 4, Add(1)),
    Upsert(3, 4, Add(2)),
    ReadForUpdate(2),
    Update(1, 2),
    Write(1, 0),
    Insert(1, 0),
    Insert(3, 0),
    Delete(2),
];

const SINGLES: &[Statement] = &[
    GetWhere(IsEven),
    ModifyWhere(HasKey(1), Add(1)),
    ModifyWhere(IsEven, Add(2)),
    RemoveWhere(IsEven),
    PutOrModify(1, 4, Add(1)),
    PutOrModify(3, 4, Add(1)),
    Modify(1, 1),
    Remove(1),
];

const SCRIPTS: &[Script] = &[
    // Two holders of a shared lock both want to write.
    &[(0, ReadLocked(1, ForShare)), (1, ReadLocked(1, ForShare)), (0, Update(1, 2)), (1, Update(1, 2))],
    // A writer waits for all holders, even for one that came after it.
    &[(0, ReadLocked(1, ForShare)), (1, Update(1, 2)), (2, ReadLocked(1, ForShare))],
    // Three workers share a queue of two jobs.
    &[
        (0, LockWhere(IsEven, FirstKey, 1, ForUpdate, SkipLocked)),
        (1, LockWhere(IsEven, FirstKey, 1, ForUpdate, SkipLocked)),
        (2, LockWhere(IsEven, LastKey, 1, ForKeyShare, NoWait)),
    ],
    // Write skew through a predicate.
    &[(0, SelectWhere(IsEven)), (1, SelectWhere(IsEven)), (0, Update(1, 1)), (1, Update(2, 1))],
    // `ForKeyShare` does not see an update that commits while it waits.
    &[(0, Update(1, 1)), (0, ReadForUpdate(1)), (1, ReadLocked(1, ForKeyShare))],
    &[(0, ReadForUpdate(1)), (1, LockWhere(IsEven, FirstKey, 2, ForKeyShare, Wait)), (2, Modify(2, 1))],
    // Three upserts of a new key.
    &[(0, Upsert(3, 4, Add(1))), (1, Upsert(3, 4, Add(1))), (2, PutOrModify(3, 4, Add(1)))],
];

/// The runs that every shard has.
fn fixed_runs(scheduler: &mut Scheduler) -> Vec<Run> {
    let mut runs: Vec<_> = SCRIPTS.iter().map(|script| run_script(scheduler, script)).collect();
    for failure in [Failure::Deadlock, Failure::Locked] {
        assert_has_step(&runs, &format!("{failure:?}"), |step| step.failure == Some(failure));
    }

    let locks = [ForKeyShare, ForShare, ForNoKeyUpdate, ForUpdate].map(|mode| ReadLocked(1, mode));
    for (held, first) in locks.into_iter().enumerate() {
        for (wanted, second) in locks.into_iter().enumerate() {
            let run = run_script(scheduler, &[(0, first), (1, second)]);
            assert_eq!(run.has_wait(), held + wanted >= 3, "{run}");
            runs.push(run);
        }
    }

    // Every statement meets a row that stops being even.
    for &second in STATEMENTS.iter().chain(SINGLES) {
        runs.push(run_script(scheduler, &[(0, Update(1, 1)), (1, second)]));
    }
    runs
}

#[test]
#[ignore = "needs postgresql"]
fn predicates_and_row_locks_are_those_of_postgresql() {
    let setup = Setup::new(ReadCommitted, Plain);
    let mut server = Postgres::start();
    let mut scheduler = Scheduler::new(&mut server, setup);
    let mut runs = fixed_runs(&mut scheduler);
    runs.extend(random_runs(&mut scheduler, 10, STATEMENTS, SINGLES));
    assert_agrees(setup, &runs);
}

#[test]
#[ignore = "long: needs postgresql"]
fn pairs_and_random_sessions_with_predicates_run_as_on_postgresql() {
    let mut server = Postgres::start();
    for isolation in [ReadCommitted, RepeatableRead, Serializable] {
        let mut scheduler = Scheduler::new(&mut server, Setup::new(isolation, Plain));
        let mut runs = fixed_runs(&mut scheduler);
        runs.extend(all_overlaps(&mut scheduler, STATEMENTS, SINGLES));
        runs.extend(random_runs(&mut scheduler, 300, STATEMENTS, SINGLES));
        assert_has_step(&runs, "two waiters", |step| step.blocked.len() == 2);
        assert_agrees(scheduler.setup(), &runs);
    }
}
