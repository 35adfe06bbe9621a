//! Runs sessions on PostgreSQL in every order, and records what it answers and who waits.

use std::fmt;
use std::time::{Duration, Instant};

use crate::servers::PATIENCE;
use crate::servers::postgres::{Connection, Postgres};
use crate::services::list;
use crate::services::statement::{Answer, Isolation, Statement};

const SERIALIZATION_FAILURE: &str = "40001";
const DEADLOCK_DETECTED: &str = "40P01";
const LOCK_NOT_AVAILABLE: &str = "55P03";
const SESSIONS_MAX: usize = 3;

/// The table before each run, as in `replay.verdi`.
const RESET: &str = "DELETE FROM t; INSERT INTO t VALUES (1, 0), (2, 0)";

#[derive(Clone, Debug)]
pub(crate) struct Step {
    pub(crate) session: usize,
    pub(crate) statement: Statement,
    /// It may have arrived only after later steps.
    pub(crate) answer: Answer,
    /// The sessions that wait for a lock after this step.
    pub(crate) blocked: Vec<usize>,
}

/// What happened in one order. `Display` prints it as a `Run` of `replay.verdi`.
#[derive(Clone, Debug, Default)]
pub(crate) struct Run {
    pub(crate) steps: Vec<Step>,
    /// Whether it could have ended otherwise: there was a deadlock, several sessions waited, or one waited
    /// in a run with `UpdateAll`, which locks in any order.
    pub(crate) raced: bool,
    /// The number of transactions that were aborted for a deadlock.
    pub(crate) victims: usize,
}

impl fmt::Display for Run {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let steps = self.steps.iter().map(|Step { session, statement, answer, blocked }| {
            format!("Step({session}, {statement:?}, {answer:?}, set{blocked:?})")
        });
        write!(f, "Run({}, {})", list(steps), self.raced)
    }
}

pub(crate) struct Scheduler {
    sessions: Vec<Connection>,
    /// Resets the table, and asks who waits.
    monitor: Connection,
    run: Run,
    /// The steps of the run that have no answer yet.
    pending: Vec<usize>,
    _server: Postgres,
}

impl Scheduler {
    /// Starts a server.
    pub(crate) fn start(isolation: Isolation) -> Self {
        let mut server = Postgres::start();
        let mut monitor = server.connect();
        monitor.query("CREATE TABLE t (k int PRIMARY KEY, v int NOT NULL); CREATE SEQUENCE s");
        let mut sessions: Vec<_> = (0..SESSIONS_MAX).map(|_| server.connect()).collect();
        for session in &mut sessions {
            session.query(&format!("SET default_transaction_isolation = '{}'", isolation.sql()));
        }
        Self { sessions, monitor, run: Run::default(), pending: Vec::new(), _server: server }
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
    /// All transactions begin at once, and a session whose transaction has failed only unlocks.
    pub(crate) fn run(&mut self, programs: &[&[Statement]], mut pick: impl FnMut(&[usize]) -> usize) -> Run {
        self.monitor.query(RESET);
        let mut rest = programs.to_vec();
        for (session, program) in rest.iter_mut().enumerate() {
            if let [Statement::Begin, after @ ..] = program {
                self.step(session, Statement::Begin);
                *program = after;
            }
        }
        loop {
            for (session, program) in rest.iter_mut().enumerate() {
                if self.has_failed(session) {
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
        let steps = &self.run.steps;
        self.run.raced |= steps.iter().any(|step| matches!(step.statement, Statement::UpdateAll(_)))
            && steps.iter().any(|step| !step.blocked.is_empty());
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
        self.run.steps.push(Step { session, statement, answer: Answer::Done, blocked: Vec::new() });
        self.send(index);
        self.pending.push(index);
        let started = Instant::now();
        for round in 1.. {
            self.collect_answers();
            if self.pending.is_empty() || (round % 8 == 0 && self.all_are_blocked()) {
                break;
            }
            assert!(started.elapsed() < PATIENCE, "PostgreSQL neither answers nor waits: {}", self.run);
            std::thread::sleep(Duration::from_micros(50));
        }
        self.run.steps[index].blocked =
            self.pending.iter().map(|&step| self.run.steps[step].session).collect();
        self.run.raced |= self.pending.len() > 1;
    }

    fn send(&mut self, step: usize) {
        let Step { session, statement, .. } = self.run.steps[step];
        self.sessions[session].send(&statement.sql());
    }

    fn collect_answers(&mut self) {
        for step in std::mem::take(&mut self.pending) {
            let Step { session, statement, .. } = self.run.steps[step];
            let connection = &mut self.sessions[session];
            if !connection.has_answer() {
                self.pending.push(step);
                continue;
            }
            match connection.receive() {
                Ok(rows) => self.run.steps[step].answer = statement.answer(&rows),
                Err(state) if state == SERIALIZATION_FAILURE && statement.is_single() => {
                    self.send(step);
                    self.pending.push(step);
                }
                Err(state) => {
                    let aborts = [SERIALIZATION_FAILURE, DEADLOCK_DETECTED, LOCK_NOT_AVAILABLE];
                    assert!(aborts.contains(&state.as_str()), "error {state}");
                    connection.query("ROLLBACK");
                    self.run.steps[step].answer = Answer::Failed;
                    self.run.raced |= state == DEADLOCK_DETECTED;
                    self.run.victims += usize::from(state == DEADLOCK_DETECTED);
                }
            }
        }
    }

    /// Whether every pending statement waits, directly or not, for a session that is idle.
    fn all_are_blocked(&mut self) -> bool {
        let backend = |&step: &usize| self.sessions[self.run.steps[step].session].backend;
        let mut unsettled: Vec<_> = self.pending.iter().map(backend).collect();
        let sql = format!("SELECT p, unnest(pg_blocking_pids(p)) FROM unnest(ARRAY{unsettled:?}) p");
        let waits = self.monitor.query(&sql);
        while let Some(wait) = waits.iter().find(|w| unsettled.contains(&w[0]) && !unsettled.contains(&w[1]))
        {
            unsettled.retain(|&backend| backend != wait[0]);
        }
        unsettled.is_empty()
    }
}
