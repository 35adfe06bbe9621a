//! The unique keys, foreign keys and `CHECK` of `Database` against PostgreSQL.
//!
//! At first the rows 1 and 2 have the entries 1 and 2, and row 4 is a child of row 2. `table.rs` explains the
//! digits of a row. No statement gives a row a parent with a higher key.

use crate::servers::postgres::Postgres;
use crate::services::differences::is_known_to_differ;
use crate::services::programs::{Script, all_overlaps, overlaps, random_runs, run_script};
use crate::services::replay::{assert_agrees, assert_rejects, find_difference};
use crate::services::schedules::{Failure, Run, Scheduler, Setup, Step, assert_has_step};
use crate::services::statement::Answer;
use crate::services::statement::IfLocked::{NoWait, SkipLocked, Wait};
use crate::services::statement::Isolation::{ReadCommitted, RepeatableRead, Serializable};
use crate::services::statement::LockMode::{ForKeyShare, ForNoKeyUpdate, ForShare, ForUpdate};
use crate::services::statement::Statement::{self, *};
use crate::services::table::Change::{Add, SetEntry, SetParent};
use crate::services::table::Filter::{Always, ChildOf, Family, HasEntry, HasKey};
use crate::services::table::Order::{FirstKey, LastKey};
use crate::services::table::Schema::{Cascading, Orphaning, Refusing};

const STATEMENTS: &[Statement] = &[
    ReadLocked(1, ForKeyShare),
    ReadLocked(1, ForShare),
    ReadLocked(2, ForNoKeyUpdate),
    ReadLocked(2, ForUpdate),
    ReadLocked(4, ForKeyShare),
    ReadLocked(4, ForUpdate),
    Read(1),
    SelectWhere(ChildOf(1)),
    LockWhere(Always, FirstKey, 2, ForKeyShare, SkipLocked),
    LockWhere(Family(2), LastKey, 2, ForShare, NoWait),
    LockWhere(HasEntry(1), FirstKey, 1, ForKeyShare, Wait),
    // Counts
    UpdateWhere(HasKey(1), Add(30)),
    UpdateWhere(HasKey(4), Add(1)),
    UpdateWhere(Family(2), Add(30)),
    Upsert(1, 100, Add(30)),
    Upsert(1, 160, Add(1)),
    Insert(1, 160),
    Replace(2, 200, 201),
    // Entries
    Insert(1, 100),
    Insert(3, 100),
    Insert(3, 300),
    Insert(7, 300),
    UpdateWhere(HasKey(1), SetEntry(3)),
    UpdateWhere(HasKey(1), SetEntry(1)),
    UpdateWhere(HasEntry(2), SetEntry(1)),
    Replace(1, 100, 0),
    Upsert(3, 300, Add(1)),
    Upsert(7, 1200, Add(1)),
    // Children
    Insert(5, 1000),
    Insert(5, 4000),
    Insert(6, 2000),
    Insert(6, 3000),
    Insert(6, 6000),
    Write(4, 2000),
    Write(5, 1000),
    Upsert(4, 2000, SetParent(1)),
    UpdateWhere(ChildOf(2), SetParent(1)),
    Replace(4, 2000, 0),
    // Deletions
    Delete(1),
    Delete(2),
    Delete(4),
    DeleteWhere(HasEntry(1)),
    DeleteWhere(Family(2)),
];

const SINGLES: &[Statement] = &[
    GetWhere(ChildOf(2)),
    PutIfAbsent(7, 300),
    PutIfAbsent(5, 1000),
    CompareAndSet(1, 100, 300),
    Remove(1),
    Remove(2),
    ModifyWhere(HasKey(1), Add(30)),
    ModifyWhere(HasKey(2), SetEntry(3)),
    ModifyWhere(ChildOf(2), SetParent(1)),
    RemoveWhere(Family(2)),
    PutOrModify(3, 100, Add(1)),
    PutOrModify(4, 2000, SetParent(3)),
];

/// Two statements, and whether the second waits for the transaction of the first.
const PAIRS: &[(Statement, Statement, bool)] = &[
    (Insert(3, 300), Insert(7, 300), true),
    (Insert(3, 300), UpdateWhere(HasKey(1), SetEntry(3)), true),
    (Insert(3, 300), Write(1, 300), true),
    (Insert(3, 300), CompareAndSet(1, 100, 300), true),
    (Replace(1, 100, 0), Insert(3, 100), true),
    (Replace(1, 100, 101), Insert(3, 100), true),
    (ReadLocked(1, ForUpdate), Insert(3, 100), false),
    (Insert(3, 300), Insert(6, 3000), false),
    (Replace(1, 100, 101), Insert(5, 1000), false),
    (Delete(1), Insert(5, 1000), true),
    (Insert(5, 1000), Upsert(1, 100, SetEntry(3)), true),
    (Insert(5, 1000), Delete(1), true),
    (Insert(5, 1000), Remove(1), true),
    (Insert(6, 2000), RemoveWhere(Family(2)), true),
    (Delete(4), Delete(2), true),
    (Replace(1, 100, 130), Upsert(1, 100, Add(30)), true),
];

const SCRIPTS: &[Script] = &[
    // Two transactions add a child, and then lock its parent.
    &[(0, Insert(5, 1000)), (1, Insert(6, 1000)), (0, ReadForUpdate(1)), (1, ReadForUpdate(1))],
    // Two transactions wait for an entry that becomes free.
    &[(0, Insert(3, 300)), (1, Insert(7, 300)), (2, Replace(1, 100, 300)), (0, Rollback)],
    // Only the second write of a child locks its parent.
    &[(0, ReadForUpdate(2)), (1, Replace(4, 2000, 2001)), (1, Replace(4, 2001, 2002))],
    // Foreign keys are tested at the end of the statement.
    &[(0, DeleteWhere(Family(2)))],
    // A `CHECK` comes before the wait for a duplicate.
    &[(0, Delete(1)), (1, Insert(1, 160))],
    // A parent has changed since the snapshot. Only a lock before that write keeps a child out.
    &[(0, Read(2)), (1, Replace(1, 100, 101)), (1, ReadForUpdate(1)), (1, Commit), (0, Insert(5, 1000))],
    &[(0, Read(2)), (1, ReadForUpdate(1)), (1, Replace(1, 100, 101)), (1, Commit), (0, Insert(5, 1000))],
    // With a snapshot, these deletions are bound to fail, but still wait.
    &[(0, Insert(5, 1000)), (1, Replace(1, 100, 101)), (2, Delete(1)), (1, Commit)],
    &[(0, Read(2)), (1, PutIfAbsent(5, 1000)), (2, Delete(5)), (0, Delete(1))],
    // A single statement is in a deadlock.
    &[(0, ReadForUpdate(4)), (1, Remove(2)), (0, ReadForUpdate(2))],
    // Write skew, in which one read is the test of a foreign key.
    &[(0, Insert(5, 1000)), (1, Read(5)), (1, Replace(1, 100, 101))],
    // A deletion meets a new child and a new grandchild.
    &[(0, Insert(6, 2000)), (1, Insert(5, 4000)), (2, Delete(2))],
    // A single statement waits while it holds a row. With a snapshot it fails, and may lose that row.
    &[(0, Replace(4, 2000, 0)), (1, Remove(2)), (2, Delete(2)), (0, Commit)],
    &[(0, Replace(1, 100, 0)), (1, PutIfAbsent(5, 1000)), (2, Insert(5, 0)), (0, Commit)],
];

/// The runs that every shard has.
fn fixed_runs(scheduler: &mut Scheduler) -> Vec<Run> {
    let mut runs: Vec<_> = SCRIPTS.iter().map(|script| run_script(scheduler, script)).collect();
    for &(first, second, waits) in PAIRS {
        let overlaps = overlaps(scheduler, first, second);
        assert_eq!(overlaps[0].has_wait(), waits, "{}", overlaps[0]);
        runs.extend(overlaps);
    }

    for failure in [Failure::Unique, Failure::ForeignKey, Failure::Check, Failure::Deadlock] {
        assert_has_step(&runs, &format!("{failure:?}"), |step| step.failure == Some(failure));
    }
    assert_has_step(&runs, "a failed single", |step| step.statement.is_single() && step.failure.is_some());
    assert_has_step(&runs, "two waiters", |step| step.blocked.len() == 2);

    runs
}

fn compare(setup: Setup) {
    let mut server = Postgres::start();
    let mut scheduler = Scheduler::new(&mut server, setup);
    let mut runs = fixed_runs(&mut scheduler);
    runs.extend(random_runs(&mut scheduler, 10, STATEMENTS, SINGLES));
    assert_agrees(setup, &runs);
}

#[test]
#[ignore = "needs postgresql"]
fn constraints_with_no_action_are_those_of_postgresql() {
    compare(Setup::new(RepeatableRead, Refusing));
}

#[test]
#[ignore = "needs postgresql"]
fn constraints_with_cascade_are_those_of_postgresql() {
    compare(Setup::new(ReadCommitted, Cascading));
}

#[test]
#[ignore = "needs postgresql"]
fn constraints_with_set_null_are_those_of_postgresql() {
    compare(Setup::new(Serializable, Orphaning));
}

#[test]
#[ignore = "needs postgresql"]
fn wrong_answers_waits_and_rows_are_rejected() {
    let mut server = Postgres::start();
    let setup = Setup::new(ReadCommitted, Cascading);
    let run = run_script(&mut Scheduler::new(&mut server, setup), &[(0, Insert(5, 1000)), (1, Delete(1))]);
    let deletion = run.steps.iter().position(|step| step.statement == Delete(1)).expect("it was sent");

    // Only the final rows differ.
    assert_rejects(Setup { schema: Orphaning, ..setup }, &run);

    let mut wrong_answer = run.clone();
    wrong_answer.steps[deletion].answer = Answer::Changed(false);
    assert_rejects(setup, &wrong_answer);

    let mut no_wait = run;
    no_wait.steps[deletion].blocked.clear();
    assert_eq!(find_difference(setup, &[no_wait]).as_deref(), Some("it cannot reach the end"));
}

/// This run was recorded on PostgreSQL, where the retry can also win the race for row 2.
#[test]
fn a_single_statement_frees_its_locks_before_it_is_retried() {
    let steps = [
        (0, Begin, Answer::Done, vec![]),
        (2, Begin, Answer::Done, vec![]),
        (0, Replace(4, 2000, 0), Answer::Value(Some(0)), vec![]),
        (1, Remove(2), Answer::Changed(false), vec![1]),
        (2, Delete(2), Answer::Changed(true), vec![1, 2]),
        (0, Commit, Answer::Done, vec![1]),
        (2, Commit, Answer::Done, vec![]),
    ];
    let steps = steps.map(|(session, statement, answer, blocked)| Step {
        blocked,
        ..Step::new(session, statement, answer)
    });
    let run = Run { steps: steps.into(), raced: true };

    assert_rejects(Setup::new(ReadCommitted, Orphaning), &run);
    assert_agrees(Setup::new(RepeatableRead, Orphaning), &[run]);
}

/// This simplifies a run of PostgreSQL, where session 2 waits for session 0 before it waits for session 1.
#[test]
fn the_model_finds_a_deadlock_through_a_shared_key_earlier_with_the_same_answers() {
    let steps = [
        (0, Begin, Answer::Done, vec![]),
        (1, Begin, Answer::Done, vec![]),
        (2, Begin, Answer::Done, vec![]),
        (0, Replace(2, 200, 201), Answer::Value(Some(201)), vec![]),
        (2, Delete(1), Answer::Changed(true), vec![]),
        (2, ReadLocked(2, ForUpdate), Answer::Failed, vec![2]),
        (1, ReadLocked(2, ForKeyShare), Answer::Value(Some(200)), vec![2]),
        (1, Insert(5, 1022), Answer::Failed, vec![2, 1]),
        (0, Delete(2), Answer::Changed(true), vec![2]),
        (0, Commit, Answer::Done, vec![]),
    ];
    let steps = steps.map(|(session, statement, answer, blocked)| Step {
        blocked,
        ..Step::new(session, statement, answer)
    });
    let mut run = Run { steps: steps.into(), raced: true };
    let victim = 7;
    run.steps[victim].failure = Some(Failure::Deadlock);

    let setup = Setup::new(RepeatableRead, Cascading);
    assert_rejects(setup, &run);
    assert!(is_known_to_differ(setup, &run));

    run.steps[victim].blocked = vec![2];
    assert_agrees(setup, &[run]);
}

#[test]
#[ignore = "long: needs postgresql"]
fn pairs_and_random_sessions_with_constraints_run_as_on_postgresql() {
    let mut server = Postgres::start();
    for schema in [Refusing, Cascading, Orphaning] {
        for isolation in [ReadCommitted, RepeatableRead, Serializable] {
            let mut scheduler = Scheduler::new(&mut server, Setup::new(isolation, schema));
            let mut runs = fixed_runs(&mut scheduler);
            runs.extend(all_overlaps(&mut scheduler, STATEMENTS, SINGLES));
            runs.extend(random_runs(&mut scheduler, 150, STATEMENTS, SINGLES));
            assert_agrees(scheduler.setup(), &runs);
        }
    }
}
