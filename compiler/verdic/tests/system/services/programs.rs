//! Makes the programs of sessions, and runs them in pairs or at random.

use crate::services::differences::is_known_to_differ;
use crate::services::replay::assert_agrees;
use crate::services::schedules::{Run, SESSIONS_MAX, Scheduler, Setup};
use crate::services::statement::Statement::{self, *};
use crate::services::table::Schema;

/// The statements of a session, with counts that no other session writes.
fn numbered(session: usize, program: &[Statement]) -> Vec<Statement> {
    let numbered =
        program.iter().zip(10 * (session as i64 + 1)..).map(|(&statement, count)| match statement {
            Write(key, value) => Write(key, value + count),
            Insert(key, value) => Insert(key, value + count),
            Put(key, value) => Put(key, value + count),
            PutIfAbsent(key, value) => PutIfAbsent(key, value + count),
            CompareAndSet(key, expected, value) => CompareAndSet(key, expected, value + count),
            other => other,
        });
    numbered.collect()
}

/// A session with one transaction, after which it gives back its advisory locks.
pub(crate) fn transaction(statements: &[Statement]) -> Vec<Statement> {
    let end: &[_] = if statements.ends_with(&[Rollback]) { &[] } else { &[Commit] };
    let mut program = [&[Begin], statements, end].concat();
    for statement in statements {
        if let SessionLock(key) | TrySessionLock(key) = *statement {
            program.push(SessionUnlock(key));
        }
    }
    program
}

pub(crate) fn runs_of(scheduler: &mut Scheduler, programs: &[&Vec<Statement>]) -> Vec<Run> {
    let programs: Vec<_> = programs.iter().enumerate().map(|(i, program)| numbered(i, program)).collect();
    scheduler.all_runs(&programs.iter().map(Vec::as_slice).collect::<Vec<_>>())
}

/// Statements in the order in which their sessions send them.
pub(crate) type Script = &'static [(usize, Statement)];

/// Runs a script, as far as waits and failures allow its order. Each session has one transaction or only
/// single statements. Transactions that the script leaves open commit after it.
pub(crate) fn run_script(scheduler: &mut Scheduler, script: &[(usize, Statement)]) -> Run {
    let mut programs = vec![Vec::new(); SESSIONS_MAX];
    for &(session, statement) in script.iter().filter(|step| step.1 != Commit) {
        programs[session].push(statement);
    }
    for program in &mut programs {
        if program.iter().any(|statement| !statement.is_single()) {
            *program = transaction(program);
        }
    }

    let mut order = script.iter().map(|step| step.0);
    let programs: Vec<_> = programs.iter().map(Vec::as_slice).collect();
    scheduler.run(&programs, |ready| order.find(|session| ready.contains(session)).unwrap_or(ready[0]))
}

/// Runs `second` while the transaction of `first` is open, which then commits or rolls back. In a third run,
/// it commits before `second`, but after the snapshot of `second`.
pub(crate) fn overlaps(scheduler: &mut Scheduler, first: Statement, second: Statement) -> [Run; 3] {
    let snapshot = if second.is_single() { Get(9) } else { Read(9) };
    [
        run_script(scheduler, &[(0, first), (1, second), (0, Commit)]),
        run_script(scheduler, &[(0, first), (1, second), (0, Rollback)]),
        run_script(scheduler, &[(1, snapshot), (0, first), (0, Commit), (1, second)]),
    ]
}

/// The overlaps for a shard of the pairs of a statement with another one or with a single statement.
pub(crate) fn all_overlaps(
    scheduler: &mut Scheduler,
    among: &[Statement],
    singles: &[Statement],
) -> Vec<Run> {
    let setup = scheduler.setup();
    let pairs =
        among.iter().flat_map(|&first| among.iter().chain(singles).map(move |&second| (first, second)));

    // The three schemas with constraints divide the pairs, differently at each isolation level.
    let stride = if setup.schema == Schema::Plain { 1 } else { 3 };
    let pairs = pairs.skip((setup.schema as usize + setup.isolation as usize) % stride).step_by(stride);
    let pairs = verdi_sample::shard_by(pairs, |pair| format!("{setup:?} {pair:?}"));
    pairs.into_iter().flat_map(|(first, second)| overlaps(scheduler, first, second)).collect()
}

/// Compares all orders for a shard of the pairs of a transaction with another one or with a single statement.
///
/// `racing` has the indices of two transactions that wait and race. That pair is in every shard.
pub(crate) fn compare_pairs(
    scheduler: &mut Scheduler,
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

    let isolation = scheduler.setup().isolation;
    let key = |pair: &[usize; 2]| format!("{isolation:?} {:?} {:?}", programs[pair[0]], programs[pair[1]]);
    let mut runs = Vec::new();
    for [first, second] in verdi_sample::shard_by(pairs, key).into_iter().chain([racing]) {
        runs.extend(runs_of(scheduler, &[&programs[first], &programs[second]]));
    }

    let waits = runs.iter().filter(|run| run.has_wait()).count();
    let races = runs.iter().filter(|run| run.raced).count();
    eprintln!("{isolation:?}: {} runs, {waits} with a wait, {races} with a race", runs.len());
    assert!(waits > 0 && races > 0);
    assert_agrees(scheduler.setup(), &runs);
}

/// The generator of Knuth's MMIX.
pub(crate) struct Random(u64);

impl Random {
    /// Each shard, isolation level and schema has its own numbers.
    pub(crate) fn new(setup: Setup) -> Self {
        let seed = verdi_sample::seeds(verdi_sample::SHARDS)[0];
        Self(16 * seed + 4 * setup.isolation as u64 + setup.schema as u64)
    }

    pub(crate) fn below(&mut self, limit: usize) -> usize {
        self.0 = self.0.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (self.0 >> 33) as usize % limit
    }

    pub(crate) fn pick<T: Copy>(&mut self, among: &[T]) -> T {
        among[self.below(among.len())]
    }

    /// Runs the programs in a random order. How PostgreSQL decides a race does not change later numbers.
    pub(crate) fn run(&mut self, scheduler: &mut Scheduler, programs: &[Vec<Statement>]) -> Run {
        let programs: Vec<_> = programs.iter().enumerate().map(|(i, program)| numbered(i, program)).collect();
        let mut order = Self(self.below(usize::MAX) as u64);
        scheduler.run(&programs.iter().map(Vec::as_slice).collect::<Vec<_>>(), |ready| order.pick(ready))
    }
}

/// Runs random orders of two or three random sessions.
pub(crate) fn random_runs(
    scheduler: &mut Scheduler,
    count: usize,
    among: &[Statement],
    singles: &[Statement],
) -> Vec<Run> {
    let mut random = Random::new(scheduler.setup());
    let mut runs = Vec::new();
    for _ in 0..count {
        let mut programs = Vec::new();
        for _ in 0..2 + random.below(2) {
            let statements: Vec<_> = (0..=random.below(3)).map(|_| random.pick(among)).collect();
            programs.push(match random.below(8) {
                0 => vec![random.pick(singles), random.pick(singles)],
                1 => transaction(&[&statements[..], &[Rollback]].concat()),
                _ => transaction(&statements),
            });
        }
        runs.push(random.run(scheduler, &programs));
    }

    runs.retain(|run| !is_known_to_differ(scheduler.setup(), run));
    verdi_sample::assert_reached("runs without a known difference", runs.len(), count * 3 / 4);
    runs
}
