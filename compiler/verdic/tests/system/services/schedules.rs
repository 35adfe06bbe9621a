//! Runs sessions on PostgreSQL in every order, and records what it answers and who waits.

use std::fmt;
use std::time::{Duration, Instant};

use crate::servers::PATIENCE;
use crate::servers::postgres::{Connection, Postgres};
use crate::services::list;
use crate::services::sessions::{Place, Pool, Sessions};
use crate::services::statement::{Answer, Isolation, Statement};
use crate::services::table::{Schema, parent};

pub(crate) const SESSIONS_MAX: usize = 3;

#[derive(Clone, Copy, Debug)]
pub(crate) struct Setup {
    pub(crate) isolation: Isolation,
    pub(crate) schema: Schema,
    /// The size of the pool that the sessions share. Without a pool, each has its own connection.
    pub(crate) pool: Option<usize>,
    /// Whether the model makes the calls that need lock modes. Without them, all its locks are exclusive.
    pub(crate) has_modes: bool,
}

impl Setup {
    pub(crate) fn new(isolation: Isolation, schema: Schema) -> Self {
        Self { isolation, schema, pool: None, has_modes: true }
    }

    pub(crate) fn without_modes(isolation: Isolation) -> Self {
        Self { has_modes: false, ..Self::new(isolation, Schema::Plain) }
    }
}

/// Why a statement has failed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Failure {
    Serialization,
    Deadlock,
    Locked,
    Unique,
    ForeignKey,
    Check,
    AlreadyAborted,
    Disconnected,
}

impl Failure {
    fn from_sqlstate(state: &str) -> Self {
        match state {
            "40001" => Self::Serialization,
            "40P01" => Self::Deadlock,
            "55P03" => Self::Locked,
            "23505" => Self::Unique,
            "23503" => Self::ForeignKey,
            "23514" => Self::Check,
            "25P02" => Self::AlreadyAborted,
            "08006" => Self::Disconnected,
            _ => panic!("unexpected error {state}"),
        }
    }
}

#[derive(Clone, Debug)]
pub(crate) struct Step {
    pub(crate) session: usize,
    pub(crate) statement: Statement,
    /// It may have arrived only after later steps.
    pub(crate) answer: Answer,
    pub(crate) failure: Option<Failure>,
    /// The sessions that wait for a lock or a connection after this step.
    pub(crate) blocked: Vec<usize>,
    /// How many of `blocked` wait for a connection.
    pub(crate) queued: usize,
}

impl Step {
    pub(crate) fn new(session: usize, statement: Statement, answer: Answer) -> Self {
        Self { session, statement, answer, failure: None, blocked: Vec::new(), queued: 0 }
    }

    pub(crate) fn waits(&self) -> bool {
        self.blocked.contains(&self.session)
    }
}

/// What happened in one order. `Display` prints it as a `Run` of `replay.verdi`.
#[derive(Clone, Debug, Default)]
pub(crate) struct Run {
    pub(crate) steps: Vec<Step>,
    /// Whether it could have ended otherwise: there was a deadlock, several sessions waited, or one waited
    /// in a run with a statement that locks in any order.
    pub(crate) raced: bool,
}

impl Run {
    pub(crate) fn has_wait(&self) -> bool {
        self.steps.iter().any(Step::waits)
    }

    /// The number of statements that have failed for this reason.
    pub(crate) fn failures(&self, failure: Failure) -> usize {
        self.steps.iter().filter(|step| step.failure == Some(failure)).count()
    }
}

/// Requires that the runs have a step of this kind.
#[track_caller]
pub(crate) fn assert_has_step(runs: &[Run], what: &str, is_wanted: impl Fn(&Step) -> bool) {
    let count = runs.iter().flat_map(|run| &run.steps).filter(|step| is_wanted(step)).count();
    verdi_sample::assert_reached(what, count, 1);
}

impl fmt::Display for Run {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let steps = self.steps.iter().map(|Step { session, statement, answer, failure, blocked, queued }| {
            let conflicts = *failure == Some(Failure::Serialization);
            format!("Step({session}, {statement:?}, {answer:?}, set{blocked:?}, {queued}, {conflicts})")
        });
        write!(f, "Run({}, {})", list(steps), self.raced)
    }
}

pub(crate) struct Scheduler {
    setup: Setup,
    sessions: Box<dyn Sessions>,
    /// Resets the table, and asks who waits.
    monitor: Connection,
    run: Run,
    /// The steps of the run that have no answer yet.
    pending: Vec<usize>,
}

impl Scheduler {
    /// Replaces the table of the server, and opens the sessions.
    pub(crate) fn new(server: &mut Postgres, setup: Setup) -> Self {
        let mut monitor = server.connect();
        monitor.query(&setup.schema.create_sql());
        let isolation = setup.isolation.sql();
        monitor.query(&format!("ALTER ROLE verdi SET default_transaction_isolation = '{isolation}'"));
        monitor.query("SET default_transaction_isolation = 'read committed'");

        let sessions: Box<dyn Sessions> = match setup.pool {
            Some(size) => Box::new(Pool::start(server, size, SESSIONS_MAX)),
            None => Box::new((0..SESSIONS_MAX).map(|_| server.connect()).collect::<Vec<_>>()),
        };
        Self { setup, sessions, monitor, run: Run::default(), pending: Vec::new() }
    }

    pub(crate) fn setup(&self) -> Setup {
        self.setup
    }

    /// Runs exactly these steps. If a statement still waits after them, the scheduler has no further use.
    pub(crate) fn run_steps(&mut self, steps: &[(usize, Statement)]) -> Run {
        self.monitor.query(&self.setup.schema.reset_sql());
        for &(session, statement) in steps {
            assert!(self.is_ready(session), "session {session} still waits: {}", self.run);
            self.step(session, statement);
        }
        self.take_run()
    }

    /// One run for each order in which the sessions can send their statements.
    pub(crate) fn all_runs(&mut self, programs: &[&[Statement]]) -> Vec<Run> {
        self.monitor.query("VACUUM t");
        let mut runs = Vec::new();
        let mut prefixes = vec![Vec::new()];
        while let Some(prefix) = prefixes.pop() {
            let mut order = Vec::new();
            runs.push(self.run(programs, |ready| {
                if let Some(&session) = prefix.get(order.len()) {
                    order.push(session);
                    return session;
                }
                prefixes.extend(ready[1..].iter().map(|&other| [&order[..], &[other]].concat()));
                order.push(ready[0]);
                ready[0]
            }));
        }
        runs
    }

    /// Runs the programs, and then reads the table. `pick` says which of the sessions that are ready goes on.
    ///
    /// Without a pool, all transactions begin at once, and a session that has failed only unlocks.
    pub(crate) fn run(&mut self, programs: &[&[Statement]], mut pick: impl FnMut(&[usize]) -> usize) -> Run {
        self.monitor.query(&self.setup.schema.reset_sql());
        let is_direct = self.setup.pool.is_none();
        let mut rest = programs.to_vec();
        for (session, program) in rest.iter_mut().enumerate() {
            if is_direct && let [Statement::Begin, after @ ..] = program {
                self.step(session, Statement::Begin);
                *program = after;
            }
        }

        loop {
            for (session, program) in rest.iter_mut().enumerate() {
                if is_direct && self.has_failed(session) {
                    let unlock = program.iter().position(|it| matches!(it, Statement::SessionUnlock(_)));
                    *program = &program[unlock.unwrap_or(program.len())..];
                }
            }
            let ready: Vec<_> =
                (0..rest.len()).filter(|&s| !rest[s].is_empty() && self.is_ready(s)).collect();
            if ready.is_empty() {
                break;
            }
            // Who gets a lock that several wait for may differ from run to run.
            let session = Some(pick(&ready)).filter(|session| ready.contains(session)).unwrap_or(ready[0]);
            self.step(session, rest[session][0]);
            rest[session] = &rest[session][1..];
        }

        assert!(self.pending.is_empty(), "a transaction has no end: {programs:?}");
        self.step(0, Statement::GetAll);
        self.take_run()
    }

    fn take_run(&mut self) -> Run {
        // A deletion locks the children of its row in any order.
        let statements = || self.run.steps.iter().map(|step| step.statement);
        let initial = self.setup.schema.rows().iter().map(|row| parent(row.1)).filter(|&key| key != 0);
        let parents: Vec<_> = initial.chain(statements().filter_map(Statement::parent)).collect();
        let has_siblings = (0..parents.len()).any(|i| parents[..i].contains(&parents[i]));

        let is_unordered =
            statements().any(|it| it.locks_in_any_order() || (has_siblings && it.is_deletion()));
        self.run.raced |= is_unordered && self.run.has_wait();
        std::mem::take(&mut self.run)
    }

    fn is_ready(&self, session: usize) -> bool {
        self.pending.iter().all(|&step| self.run.steps[step].session != session)
    }

    fn has_failed(&self, session: usize) -> bool {
        self.run.steps.iter().any(|step| step.session == session && step.answer == Answer::Failed)
    }

    /// Sends a statement, and waits until every session is idle or blocked.
    fn step(&mut self, session: usize, statement: Statement) {
        let index = self.run.steps.len();
        self.run.steps.push(Step::new(session, statement, Answer::Done));
        if statement == Statement::Disconnect {
            self.disconnect(session);
        } else {
            self.sessions.send(session, statement);
            self.pending.push(index);
        }

        let started = Instant::now();
        for round in 1.. {
            self.collect_answers();
            if self.pending.is_empty() || (round % 8 == 0 && self.all_are_blocked()) {
                break;
            }
            assert!(started.elapsed() < PATIENCE, "PostgreSQL neither answers nor waits: {}", self.run);
            std::thread::sleep(Duration::from_micros(50));
        }

        let blocked: Vec<_> = self.pending.iter().map(|&step| self.run.steps[step].session).collect();
        let step = &mut self.run.steps[index];
        step.queued = blocked.iter().filter(|&&waiter| self.sessions.place(waiter) == Place::Queued).count();
        step.blocked = blocked;
        self.run.raced |= self.pending.len() > 1;
    }

    /// Ends the backend of a session, and waits until it has freed its locks.
    fn disconnect(&mut self, session: usize) {
        let Place::Backend(backend) = self.sessions.place(session) else { panic!("it has no connection") };
        self.monitor.query(&format!("SELECT 1 WHERE pg_terminate_backend({backend})"));

        let started = Instant::now();
        while !self.monitor.query(&format!("SELECT 1 FROM pg_stat_get_activity({backend})")).is_empty() {
            assert!(started.elapsed() < PATIENCE, "the backend does not end");
        }
    }

    fn collect_answers(&mut self) {
        for index in std::mem::take(&mut self.pending) {
            let step = &mut self.run.steps[index];
            let Some(result) = self.sessions.poll(step.session) else {
                self.pending.push(index);
                continue;
            };
            match result.map_err(|state| Failure::from_sqlstate(&state)) {
                Ok(rows) => step.answer = step.statement.answer(&rows),
                Err(Failure::Serialization) if step.statement.is_repeated() => {
                    self.sessions.send(step.session, step.statement);
                    self.pending.push(index);
                }
                Err(failure) => {
                    step.answer = step.statement.failure();
                    step.failure = Some(failure);
                    self.run.raced |= failure == Failure::Deadlock;
                }
            }
        }
    }

    /// Whether every pending statement waits, directly or not, only for sessions that are idle.
    fn all_are_blocked(&mut self) -> bool {
        // The sessions are not observed at one instant, so one may move while another is asked about.
        let waits = self.settled_waits();
        waits.is_some() && self.settled_waits() == waits
    }

    /// Pairs of a backend and one that it waits for. `None` if a statement runs, or is in a deadlock.
    fn settled_waits(&mut self) -> Option<Vec<Vec<i64>>> {
        let mut unsettled = Vec::new();
        for &step in &self.pending {
            match self.sessions.place(self.run.steps[step].session) {
                Place::Backend(backend) => unsettled.push(backend),
                Place::Queued => {}
                Place::Outside => return None,
            }
        }

        let sql = format!("SELECT p, unnest(pg_blocking_pids(p)) FROM unnest(ARRAY{unsettled:?}::int[]) p");
        let waits = self.monitor.query(&sql);
        while !unsettled.is_empty() {
            let settled = unsettled.iter().position(|&backend| {
                let mut own = waits.iter().filter(|wait| wait[0] == backend).peekable();
                own.peek().is_some() && own.all(|wait| !unsettled.contains(&wait[1]))
            })?;
            unsettled.remove(settled);
        }
        Some(waits)
    }
}
