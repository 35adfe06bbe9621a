//! The isolation levels, queries and advisory locks of `Database`, against PostgreSQL.
//!
//! That the transactions which the model commits under `Serializable` are serializable is checked in
//! `tests/suite/lang/services_isolation.verdi`.
//!
//! At first the rows 1 and 2 have the value 0, and there is no row 3.

use crate::servers::postgres::Postgres;
use crate::services::programs::{compare_pairs, random_runs, run_script, runs_of, transaction};
use crate::services::replay::{assert_agrees, replay};
use crate::services::schedules::{Run, Scheduler, Setup, Step};
use crate::services::statement::IfLocked::{NoWait, SkipLocked, Wait};
use crate::services::statement::Isolation::{self, ReadCommitted, RepeatableRead, Serializable};
use crate::services::statement::Search::{AnyEven, Ascending, Descending, Even, Everything, LargestEven};
use crate::services::statement::Statement::{self, *};
use crate::services::statement::{Answer, Table};
use crate::services::table::Schema::Plain;

/// An order of statements, and the answers with which it is an anomaly.
struct Anomaly {
    name: &'static str,
    /// Where PostgreSQL's documentation says that it is possible.
    possible: &'static [Isolation],
    steps: Vec<(usize, Statement, Answer)>,
    table: &'static [(i64, i64)],
}

fn rows(rows: &[(i64, i64)]) -> Answer {
    Answer::Rows(Table(rows.iter().copied().collect()))
}

fn anomalies() -> Vec<Anomaly> {
    let read = |session, key, value| (session, Read(key), Answer::Value(Some(value)));
    let write = |session, key, value| (session, Write(key, value), Answer::Done);
    let insert = |session, key, value| (session, Insert(key, value), Answer::Changed(true));
    let scan = |session, found| (session, Scan, rows(found));
    let commit = |session| (session, Commit, Answer::Done);
    let anomaly = |name, possible, steps, table| Anomaly { name, possible, steps, table };
    let (weakest, not_serializable): (&[_], &[_]) = (&[ReadCommitted], &[ReadCommitted, RepeatableRead]);
    vec![
        anomaly(
            "dirty read",
            &[],
            vec![write(0, 1, 1), read(1, 1, 1), commit(0), commit(1)],
            &[(1, 1), (2, 0)],
        ),
        anomaly(
            "lost update",
            weakest,
            vec![read(0, 1, 0), read(1, 1, 0), write(0, 1, 1), commit(0), write(1, 1, 2), commit(1)],
            &[(1, 2), (2, 0)],
        ),
        anomaly(
            "read skew",
            weakest,
            vec![read(0, 1, 0), write(1, 1, 1), write(1, 2, 1), commit(1), read(0, 2, 1), commit(0)],
            &[(1, 1), (2, 1)],
        ),
        anomaly(
            "phantom",
            weakest,
            vec![
                scan(0, &[(1, 0), (2, 0)]),
                insert(1, 3, 1),
                commit(1),
                scan(0, &[(1, 0), (2, 0), (3, 1)]),
                commit(0),
            ],
            &[(1, 0), (2, 0), (3, 1)],
        ),
        anomaly(
            "write skew",
            not_serializable,
            vec![read(0, 1, 0), read(1, 2, 0), write(0, 2, 1), write(1, 1, 1), commit(0), commit(1)],
            &[(1, 1), (2, 1)],
        ),
        anomaly(
            "write skew on a phantom",
            not_serializable,
            vec![
                scan(0, &[(1, 0), (2, 0)]),
                read(1, 1, 0),
                write(0, 1, 1),
                insert(1, 3, 1),
                commit(0),
                commit(1),
            ],
            &[(1, 1), (2, 0), (3, 1)],
        ),
        // Fekete, O'Neil and O'Neil, 2004: without the session that only reads, the other two are serializable.
        anomaly(
            "read-only anomaly",
            not_serializable,
            vec![
                read(0, 1, 0),
                write(1, 1, 1),
                commit(1),
                scan(2, &[(1, 1), (2, 0)]),
                commit(2),
                write(0, 2, 1),
                commit(0),
            ],
            &[(1, 1), (2, 1)],
        ),
    ]
}

/// The anomaly happens on PostgreSQL and in the model exactly where the documentation says.
fn compare_anomaly(scheduler: &mut Scheduler, isolation: Isolation, anomaly: &Anomaly) {
    let Anomaly { name, possible, steps, table } = anomaly;
    let sessions = 0..=steps.iter().map(|step| step.0).max().expect("there are steps");
    let begins = sessions.map(|session| (session, Begin, Answer::Done));
    let all: Vec<_> = begins.chain(steps.iter().cloned()).chain([(0, GetAll, rows(table))]).collect();

    let script: Vec<_> = steps.iter().map(|step| (step.0, step.1)).collect();
    let real = run_script(scheduler, &script);
    let happens = real.steps.iter().map(|step| &step.answer).eq(all.iter().map(|step| &step.2));
    assert_eq!(happens, possible.contains(&isolation), "{name} under {isolation:?}: {real}");

    let step = |(session, statement, answer)| Step::new(session, statement, answer);
    let run = Run { steps: all.into_iter().map(step).collect(), ..Run::default() };
    let claim = if happens { "violates unfinished" } else { "holds unfinished" };
    replay(scheduler.setup(), &[run], claim)
        .unwrap_or_else(|report| panic!("{name} under {isolation:?}:\n{report}"));
}

fn compare(setup: Setup) {
    let mut server = Postgres::start();
    let mut scheduler = Scheduler::new(&mut server, setup);
    let numbers = [transaction(&[Next, Rollback]), transaction(&[Next])];
    assert_agrees(setup, &runs_of(&mut scheduler, &[&numbers[0], &numbers[1]]));
    for anomaly in anomalies() {
        compare_anomaly(&mut scheduler, setup.isolation, &anomaly);
    }
    let transactions: [&[Statement]; _] = [
        &[Read(1), Write(2, 0)],
        &[Write(2, 0), ReadForUpdate(1)],
        &[ReadForUpdate(1), Delete(2)],
        &[ReadForUpdate(1), Delete(1)],
        &[Delete(1), Insert(1, 0)],
        &[Insert(3, 0), Scan],
        &[Scan, Write(1, 0)],
        &[Write(1, 0), Rollback],
    ];
    let singles =
        [Get(1), GetAll, Put(1, 0), PutIfAbsent(1, 0), PutIfAbsent(3, 0), Remove(1), CompareAndSet(1, 0, 0)];
    compare_pairs(&mut scheduler, &transactions.map(transaction), &singles, [1, 2]);
}

fn compare_queries(setup: Setup) {
    let mut server = Postgres::start();
    let mut scheduler = Scheduler::new(&mut server, setup);
    let transactions: [&[Statement]; _] = [
        &[SelectForUpdate(Even, 1, Wait), Update(2, 2)],
        &[SelectForUpdate(AnyEven, 1, SkipLocked)],
        &[Update(2, 2), SelectForUpdate(LargestEven, 2, NoWait)],
        &[Update(1, 1), Select(Descending, 1)],
        &[Select(Ascending, 1), Update(2, 1)],
        &[UpdateAll(2)],
        &[Delete(1)],
    ];
    let singles = [GetFirst(Everything, 1), Modify(1, 2)];
    compare_pairs(&mut scheduler, &transactions.map(transaction), &singles, [5, 6]);

    // Row 2 is replaced while a statement waits for row 1. A row that fails its second test stays locked.
    let waiters = [SelectForUpdate(Ascending, 2, Wait), Update(1, 2)].map(|it| transaction(&[it]));
    let holders = [transaction(&[Update(1, 1), Delete(2), Insert(2, 0)]), transaction(&[Update(1, 1)])];
    let mut runs = runs_of(&mut scheduler, &[&holders[0], &waiters[0]]);
    runs.extend(runs_of(&mut scheduler, &[&holders[1], &waiters[1], &vec![Remove(1)]]));
    assert_agrees(setup, &runs);
}

fn compare_advisory_locks(setup: Setup) {
    let mut server = Postgres::start();
    let mut scheduler = Scheduler::new(&mut server, setup);
    let transactions: [&[Statement]; _] = [
        &[AdvisoryLock(1), Update(1, 2)],
        &[Write(1, 0), SessionLock(1)],
        &[TryAdvisoryLock(1), SessionUnlock(1)],
        &[TrySessionLock(1), SessionLock(1), Rollback],
    ];
    compare_pairs(&mut scheduler, &transactions.map(transaction), &[], [0, 1]);
}

#[test]
#[ignore = "needs postgresql"]
fn read_committed_is_that_of_postgresql() {
    compare(Setup::without_modes(ReadCommitted));
}

#[test]
#[ignore = "needs postgresql"]
fn repeatable_read_is_that_of_postgresql() {
    compare(Setup::without_modes(RepeatableRead));
}

#[test]
#[ignore = "needs postgresql"]
fn serializable_is_that_of_postgresql() {
    compare(Setup::without_modes(Serializable));
}

#[test]
#[ignore = "needs postgresql"]
fn queries_find_and_lock_the_rows_that_postgresql_does() {
    compare_queries(Setup::without_modes(ReadCommitted));
}

#[test]
#[ignore = "needs postgresql"]
fn advisory_locks_are_those_of_postgresql() {
    compare_advisory_locks(Setup::without_modes(ReadCommitted));
}

#[test]
#[ignore = "long: needs postgresql"]
fn queries_and_advisory_locks_are_those_of_postgresql_with_snapshots() {
    for isolation in [RepeatableRead, Serializable] {
        compare_queries(Setup::without_modes(isolation));
        compare_advisory_locks(Setup::without_modes(isolation));
    }
}

#[test]
#[ignore = "long: needs postgresql"]
fn all_calls_are_those_of_postgresql_in_an_instance_with_lock_modes() {
    for isolation in [ReadCommitted, RepeatableRead, Serializable] {
        let setup = Setup::new(isolation, Plain);
        compare(setup);
        compare_queries(setup);
        compare_advisory_locks(setup);
    }
}

/// Every statement on a row that exists and on one that does not, and enough on another row for cycles.
const STATEMENTS: [Statement; 13] = [
    Read(1),
    ReadForUpdate(1),
    Write(1, 0),
    Insert(1, 0),
    Delete(1),
    Read(2),
    Write(2, 0),
    Read(3),
    ReadForUpdate(3),
    Write(3, 0),
    Insert(3, 0),
    Delete(3),
    Scan,
];

/// Queries and advisory locks, and the writes that change what they find.
const QUERIES: [Statement; 24] = [
    Select(Everything, 2),
    SelectForUpdate(AnyEven, 1, Wait),
    Select(Even, 1),
    Select(Descending, 1),
    Select(LargestEven, 2),
    SelectForUpdate(Even, 1, Wait),
    SelectForUpdate(Descending, 2, Wait),
    SelectForUpdate(LargestEven, 2, Wait),
    SelectForUpdate(Even, 1, SkipLocked),
    SelectForUpdate(Ascending, 2, NoWait),
    Update(1, 1),
    Update(1, 2),
    Update(2, 1),
    Update(2, 2),
    UpdateAll(1),
    Write(2, 0),
    Insert(1, 0),
    Insert(3, 0),
    Delete(1),
    AdvisoryLock(1),
    TryAdvisoryLock(2),
    SessionLock(2),
    TrySessionLock(1),
    SessionUnlock(2),
];

/// Compares random orders of two or three random sessions.
fn compare_random(setup: Setup, count: usize, among: &[Statement], singles: &[Statement]) {
    let mut server = Postgres::start();
    let mut scheduler = Scheduler::new(&mut server, setup);
    let runs = random_runs(&mut scheduler, count, among, singles);
    assert_agrees(setup, &runs);
}

#[test]
#[ignore = "soak: needs postgresql"]
fn random_sessions_run_as_on_postgresql() {
    let singles = [GetAll, Put(1, 0), Put(3, 0), PutIfAbsent(1, 0), Remove(1), CompareAndSet(1, 0, 0)];
    for isolation in [ReadCommitted, RepeatableRead, Serializable] {
        compare_random(Setup::without_modes(isolation), 3_000, &STATEMENTS, &singles);
    }
}

#[test]
#[ignore = "soak: needs postgresql"]
fn random_queries_run_as_on_postgresql() {
    let singles = [GetFirst(LargestEven, 1), Modify(1, 1), Modify(2, 2), Put(1, 0), Put(3, 0), Remove(1)];
    for isolation in [ReadCommitted, RepeatableRead, Serializable] {
        compare_random(Setup::without_modes(isolation), 1_500, &QUERIES, &singles);
    }
}
