//! `Database` against PostgreSQL.
//!
//! The model must be able to repeat every run of PostgreSQL, with the same answers and the same waits. It must not be
//! able to answer otherwise, except after a race, or by an abort under `Serializable`. That those of its transactions
//! which commit are serializable is checked in `tests/suite/lang/services_isolation.verdi`.
//!
//! At first the rows 1 and 2 have the value 0, and there is no row 3.

use crate::services::schedules::{Run, Scheduler, Step};
use crate::services::statement::IfLocked::{NoWait, SkipLocked, Wait};
use crate::services::statement::Isolation::{self, ReadCommitted, RepeatableRead, Serializable};
use crate::services::statement::Search::{AnyEven, Ascending, Descending, Even, Everything, LargestEven};
use crate::services::statement::Statement::{self, *};
use crate::services::statement::{Answer, Table};
use crate::services::{check, list};

const RUNS_PER_CHECK: usize = 500;

/// Checks claims about the replay of some runs.
fn replay(isolation: Isolation, runs: &[Run], claims: &str) -> Result<(), String> {
    let system = include_str!("replay.verdi");
    check(&format!(
        "{system}\ncheck \"replay\" Replay({isolation:?}, {}) {{ under stepwise; constraint !is_hasty(); {claims} }}\n",
        list(runs)
    ))
}

/// Panics with the first run that the model does not agree with.
fn assert_agrees(isolation: Isolation, runs: &[Run]) {
    for runs in runs.chunks(RUNS_PER_CHECK) {
        let claims = "holds no_other_answer, no_garbage; violates unfinished";
        let Err(report) = replay(isolation, runs, claims) else { continue };
        if runs.len() > 1 {
            runs.chunks(runs.len().div_ceil(2)).for_each(|half| assert_agrees(isolation, half));
        }
        let verdicts: Vec<_> =
            report.lines().filter(|line| line.contains('✗') || line.contains("it read")).collect();
        panic!("under {isolation:?}, the model differs from\n{}\n{}", list(runs), verdicts.join("\n"));
    }
}

/// The statements of a session, with values that no other session writes.
fn numbered(session: usize, program: &[Statement]) -> Vec<Statement> {
    let numbered =
        program.iter().zip(10 * (session as i64 + 1)..).map(|(&statement, value)| match statement {
            Write(key, _) => Write(key, value),
            Insert(key, _) => Insert(key, value),
            Put(key, _) => Put(key, value),
            PutIfAbsent(key, _) => PutIfAbsent(key, value),
            CompareAndSet(key, expected, _) => CompareAndSet(key, expected, value),
            other => other,
        });
    numbered.collect()
}

/// A session with one transaction, after which it gives back its advisory locks.
fn transaction(statements: &[Statement]) -> Vec<Statement> {
    let end: &[_] = if statements.ends_with(&[Rollback]) { &[] } else { &[Commit] };
    let mut program = [&[Begin], statements, end].concat();
    for statement in statements {
        if let SessionLock(key) | TrySessionLock(key) = *statement {
            program.push(SessionUnlock(key));
        }
    }
    program
}

fn runs_of(scheduler: &mut Scheduler, programs: &[&Vec<Statement>]) -> Vec<Run> {
    let programs: Vec<_> = programs.iter().enumerate().map(|(i, program)| numbered(i, program)).collect();
    scheduler.all_runs(&programs.iter().map(Vec::as_slice).collect::<Vec<_>>())
}

/// Compares all orders for a shard of the pairs of a transaction with another one or with a single statement.
///
/// `racing` has the indices of two transactions that wait and race. That pair is in every shard.
fn compare_pairs(
    scheduler: &mut Scheduler,
    isolation: Isolation,
    transactions: &[Vec<Statement>],
    singles: &[Statement],
    racing: [usize; 2],
) {
    let singles: Vec<_> = singles.iter().map(|single| vec![*single]).collect();
    let programs = [transactions, singles.as_slice()].concat();
    let mut pairs: Vec<[usize; 2]> = Vec::new();
    for first in 0..transactions.len() {
        pairs.extend((first..programs.len()).map(|second| [first, second]));
    }
    pairs.retain(|pair| *pair != racing);

    let key = |pair: &[usize; 2]| format!("{isolation:?} {:?} {:?}", programs[pair[0]], programs[pair[1]]);
    let mut runs = Vec::new();
    for [first, second] in verdi_sample::shard_by(pairs, key).into_iter().chain([racing]) {
        runs.extend(runs_of(scheduler, &[&programs[first], &programs[second]]));
    }

    let waits = runs.iter().filter(|run| run.steps.iter().any(|step| !step.blocked.is_empty())).count();
    let races = runs.iter().filter(|run| run.raced).count();
    eprintln!("{isolation:?}: {} runs, {waits} with a wait, {races} with a race", runs.len());
    assert!(waits > 0 && races > 0);
    assert_agrees(isolation, &runs);
}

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
    let begins = sessions.clone().map(|session| (session, Begin, Answer::Done));
    let all: Vec<_> = begins.chain(steps.iter().cloned()).chain([(0, GetAll, rows(table))]).collect();

    let program = |session| all[..all.len() - 1].iter().filter(|s| s.0 == session).map(|s| s.1).collect();
    let programs: Vec<Vec<_>> = sessions.map(program).collect();
    let mut order = steps.iter().map(|step| step.0);
    let programs: Vec<_> = programs.iter().map(Vec::as_slice).collect();
    let real = scheduler.run(&programs, |ready| order.find(|s| ready.contains(s)).unwrap_or(ready[0]));
    let happens = real.steps.iter().map(|step| &step.answer).eq(all.iter().map(|step| &step.2));
    assert_eq!(happens, possible.contains(&isolation), "{name} under {isolation:?}: {real}");

    let step = |(session, statement, answer)| Step { session, statement, answer, blocked: Vec::new() };
    let run = Run { steps: all.into_iter().map(step).collect(), ..Run::default() };
    let claim = if happens { "violates unfinished" } else { "holds unfinished" };
    replay(isolation, &[run], claim).unwrap_or_else(|report| panic!("{name} under {isolation:?}:\n{report}"));
}

fn compare(isolation: Isolation) {
    let mut scheduler = Scheduler::start(isolation);
    let numbers = [transaction(&[Next, Rollback]), transaction(&[Next])];
    assert_agrees(isolation, &runs_of(&mut scheduler, &[&numbers[0], &numbers[1]]));
    for anomaly in anomalies() {
        compare_anomaly(&mut scheduler, isolation, &anomaly);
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
    compare_pairs(&mut scheduler, isolation, &transactions.map(transaction), &singles, [1, 2]);
}

fn compare_queries(isolation: Isolation) {
    let mut scheduler = Scheduler::start(isolation);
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
    compare_pairs(&mut scheduler, isolation, &transactions.map(transaction), &singles, [5, 6]);

    // Row 2 is replaced while a statement waits for row 1. A row that fails its second test stays locked.
    let waiters = [SelectForUpdate(Ascending, 2, Wait), Update(1, 2)].map(|it| transaction(&[it]));
    let holders = [transaction(&[Update(1, 1), Delete(2), Insert(2, 0)]), transaction(&[Update(1, 1)])];
    let mut runs = runs_of(&mut scheduler, &[&holders[0], &waiters[0]]);
    runs.extend(runs_of(&mut scheduler, &[&holders[1], &waiters[1], &vec![Remove(1)]]));
    assert_agrees(isolation, &runs);
}

fn compare_advisory_locks(isolation: Isolation) {
    let mut scheduler = Scheduler::start(isolation);
    let transactions: [&[Statement]; _] = [
        &[AdvisoryLock(1), Update(1, 2)],
        &[Write(1, 0), SessionLock(1)],
        &[TryAdvisoryLock(1), SessionUnlock(1)],
        &[TrySessionLock(1), SessionLock(1), Rollback],
    ];
    compare_pairs(&mut scheduler, isolation, &transactions.map(transaction), &[], [0, 1]);
}

#[test]
#[ignore = "needs postgresql"]
fn read_committed_is_that_of_postgresql() {
    compare(ReadCommitted);
}

#[test]
#[ignore = "needs postgresql"]
fn repeatable_read_is_that_of_postgresql() {
    compare(RepeatableRead);
}

#[test]
#[ignore = "needs postgresql"]
fn serializable_is_that_of_postgresql() {
    compare(Serializable);
}

#[test]
#[ignore = "needs postgresql"]
fn queries_find_and_lock_the_rows_that_postgresql_does() {
    compare_queries(ReadCommitted);
}

#[test]
#[ignore = "needs postgresql"]
fn advisory_locks_are_those_of_postgresql() {
    compare_advisory_locks(ReadCommitted);
}

#[test]
#[ignore = "long: needs postgresql"]
fn queries_and_advisory_locks_are_those_of_postgresql_with_snapshots() {
    for isolation in [RepeatableRead, Serializable] {
        compare_queries(isolation);
        compare_advisory_locks(isolation);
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

/// Whether a session may insert a key that another has deleted, and then run a query. With a snapshot from
/// before the deletion, PostgreSQL then finds two rows with that key, and the model only one.
fn may_find_two_rows(programs: &[Vec<Statement>]) -> bool {
    let is_query =
        |it: &Statement| matches!(it, Select(..) | SelectForUpdate(..) | Update(..) | UpdateAll(..));
    programs.iter().enumerate().any(|(session, program)| {
        program.iter().enumerate().any(|(at, statement)| {
            let (Write(key, _) | Insert(key, _)) = *statement else { return false };
            let mut others = programs[..session].iter().chain(&programs[session + 1..]).flatten();
            others.any(|it| [Delete(key), Remove(key)].contains(it)) && program[at..].iter().any(is_query)
        })
    })
}

/// Compares random orders of two or three random sessions.
fn compare_random(isolation: Isolation, count: usize, among: &[Statement], singles: &[Statement]) {
    let mut scheduler = Scheduler::start(isolation);
    // The generator of Knuth's MMIX.
    let mut seed = verdi_sample::seeds(verdi_sample::SHARDS)[0];
    let mut below = |limit: usize| {
        seed = seed.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (seed >> 33) as usize % limit
    };
    let mut runs = Vec::new();
    for _ in 0..count {
        let mut programs = Vec::new();
        for session in 0..2 + below(2) {
            let statements: Vec<_> = (0..=below(3)).map(|_| among[below(among.len())]).collect();
            let program = match below(8) {
                0 => vec![singles[below(singles.len())], singles[below(singles.len())]],
                1 => transaction(&[&statements[..], &[Rollback]].concat()),
                _ => transaction(&statements),
            };
            programs.push(numbered(session, &program));
        }
        if isolation != ReadCommitted && may_find_two_rows(&programs) {
            continue;
        }
        let programs: Vec<_> = programs.iter().map(Vec::as_slice).collect();
        runs.push(scheduler.run(&programs, |ready| ready[below(ready.len())]));
    }
    // PostgreSQL may also abort a transaction that only queues for a lock of the cycle. The model does not.
    runs.retain(|run| run.victims <= 1);
    assert_agrees(isolation, &runs);
}

#[test]
#[ignore = "soak: needs postgresql"]
fn random_sessions_run_as_on_postgresql() {
    let singles = [GetAll, Put(1, 0), Put(3, 0), PutIfAbsent(1, 0), Remove(1), CompareAndSet(1, 0, 0)];
    for isolation in [ReadCommitted, RepeatableRead, Serializable] {
        compare_random(isolation, 3_000, &STATEMENTS, &singles);
    }
}

#[test]
#[ignore = "soak: needs postgresql"]
fn random_queries_run_as_on_postgresql() {
    let singles = [GetFirst(LargestEven, 1), Modify(1, 1), Modify(2, 2), Put(1, 0), Put(3, 0), Remove(1)];
    for isolation in [ReadCommitted, RepeatableRead, Serializable] {
        compare_random(isolation, 1_500, &QUERIES, &singles);
    }
}
