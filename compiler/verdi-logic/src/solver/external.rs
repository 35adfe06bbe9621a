//! SMT solvers that are installed. They get the conditions that the built-in solver leaves undecided.

use crate::logic::Term;
use crate::logic::smtlib::{Script, Totals, totals_in};
use crate::solver::work::Work;
use std::cell::RefCell;
use std::io::{self, BufRead, BufReader, Write};
use std::process::{Child, Command, Stdio};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::time::{Duration, Instant};

/// What a solver prints after each answer.
const END: &str = "end of the answer";

/// The work that a question counts as, and each byte of it.
const WORK_OF_QUESTION: u64 = 1_000_000;
const WORK_OF_BYTE: u64 = 20;
/// How often a proof that waits for an answer asks whether to stop.
pub(crate) const POLL: Duration = Duration::from_millis(20);

/// A way to ask. With quantifiers, a solver that is lost in one attempt often ends at once in another.
#[derive(Clone, Copy)]
pub(crate) struct Attempt {
    /// In the units of z3, which takes about a second for two million.
    limit: u32,
    seed: u32,
    /// What it is told of sizes and sums. Most conditions are easier without.
    pub(crate) totals: Totals,
}

impl Attempt {
    pub(crate) const QUICK: Self = Self { limit: 300_000, seed: 0, totals: Totals::None };
    pub(crate) const FOCUSED: Self = Self { limit: 1_000_000, seed: 0, totals: Totals::None };
    pub(crate) const FOCUSED_AGAIN: Self = Self { limit: 4_000_000, seed: 1, totals: Totals::None };
    pub(crate) const WITH_TOTALS: Self = Self { limit: 2_000_000, seed: 0, totals: Totals::All };

    /// The limits of the attempts at an unsatisfiable core.
    pub(crate) const LIMITS_OF_CORE: [u32; 6] =
        [300_000, 500_000, 1_000_000, 2_000_000, 4_000_000, 8_000_000];

    /// The one of these at a position.
    pub(crate) fn of_core(at: usize) -> Self {
        Self { limit: Self::LIMITS_OF_CORE[at], seed: at as u32, totals: Totals::All }
    }

    /// When a solver is killed. z3 counts no work while it looks for the instances that a model needs, which can take hours. Other questions
    /// take a tenth of this at most.
    fn patience(self) -> Duration {
        Duration::from_secs(10 + u64::from(self.limit) / 250_000)
    }

    /// A few like it, with other seeds and higher limits.
    pub(crate) fn repeated(self) -> impl Iterator<Item = Self> {
        (0..4).map(move |round| Self { limit: self.limit * (2 + round), seed: self.seed + round, ..self })
    }

    /// Those for a goal that is worth some seconds, in their order.
    pub(crate) fn thorough(goal: Term) -> Vec<Self> {
        let attempt = |limit, seed, totals| Self { limit, seed, totals };
        let totals = if totals_in(goal).is_empty() { Totals::None } else { Totals::OfGoal };
        vec![
            attempt(500_000, 1, Totals::None),
            attempt(1_000_000, 2, totals),
            Self::WITH_TOTALS,
            attempt(2_000_000, 3, Totals::Majorities),
            attempt(2_000_000, 4, totals),
            attempt(8_000_000, 5, totals),
        ]
    }
}

/// An SMT solver.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SmtSolver {
    /// The program `z3`.
    Z3,
    /// The program `cvc5`.
    Cvc5,
}

impl SmtSolver {
    /// The name of its program.
    pub fn name(self) -> &'static str {
        match self {
            Self::Z3 => "z3",
            Self::Cvc5 => "cvc5",
        }
    }

    /// Whether its program is on `PATH`.
    pub fn is_installed(self) -> bool {
        self.start().is_ok()
    }

    /// Its limits count its own work and no time, so its answers do not depend on the machine.
    fn start(self) -> io::Result<Process> {
        let args: &[&str] = match self {
            Self::Z3 => &["-in", "-smt2", "rlimit=10000000"],
            Self::Cvc5 => &["--lang=smt2", "--incremental", "--rlimit-per=500000"],
        };
        let mut command = Command::new(self.name());
        command.args(args).stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::null());
        command.spawn().map(Process)
    }
}

/// A solver that runs.
#[derive(Debug)]
struct Process(Child);

impl Process {
    /// What it prints for a script. It is killed if the proof is stopped first, or the patience ends.
    fn answer(&mut self, script: &str, patience: Duration, work: &Work<'_>) -> io::Result<String> {
        let (Some(mut input), Some(mut output)) = (self.0.stdin.take(), self.0.stdout.take()) else {
            return Err(io::ErrorKind::BrokenPipe.into());
        };
        let ((sender, receiver), began) = (mpsc::channel(), Instant::now());
        let answer = std::thread::scope(|scope| {
            // It may print more than a pipe holds before it has read everything.
            scope.spawn(|| input.write_all(format!("(reset)\n{script}(echo \"{END}\")\n").as_bytes()));
            scope.spawn(|| sender.send(read_answer(&mut output)));
            loop {
                match receiver.recv_timeout(POLL) {
                    Ok(answer) => return answer,
                    Err(_) if began.elapsed() > patience => {
                        return self.0.kill().and(Err(io::ErrorKind::TimedOut.into()));
                    }
                    Err(RecvTimeoutError::Timeout) if !work.is_stopped() => {}
                    Err(_) => return self.0.kill().and(Err(io::ErrorKind::Interrupted.into())),
                }
            }
        });
        (self.0.stdin, self.0.stdout) = (Some(input), Some(output));
        answer
    }
}

fn read_answer(output: impl io::Read) -> io::Result<String> {
    let mut answer = String::new();
    for line in BufReader::new(output).lines() {
        match line? {
            line if line.trim().trim_matches('"') == END => return Ok(answer),
            line => answer.extend([line.as_str(), "\n"]),
        }
    }
    Err(io::ErrorKind::UnexpectedEof.into())
}

impl Drop for Process {
    fn drop(&mut self) {
        // It may have ended by itself.
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// The solvers that a proof may ask. Each is one process, which starts with the first question.
#[derive(Debug, Default)]
pub struct ExternalSolvers {
    solvers: RefCell<Vec<Connection>>,
}

#[derive(Debug)]
struct Connection {
    solver: SmtSolver,
    process: Option<Process>,
    has_refuted: bool,
    /// How often it was killed for taking too long.
    overruns: u32,
}

impl ExternalSolvers {
    /// These are asked in order, as far as they are installed.
    pub fn new(solvers: &[SmtSolver]) -> Self {
        let connection = |solver: &SmtSolver| Connection {
            solver: *solver,
            process: None,
            has_refuted: false,
            overruns: 0,
        };
        Self { solvers: RefCell::new(solvers.iter().map(connection).collect()) }
    }

    /// Those that it asks.
    pub(crate) fn chosen(&self) -> Vec<SmtSolver> {
        self.solvers.borrow().iter().map(|it| it.solver).collect()
    }

    /// Records that the proof rests on what some solvers have answered elsewhere, such as in another thread.
    pub fn trust(&self, solvers: &[SmtSolver]) {
        self.solvers.borrow_mut().iter_mut().for_each(|it| it.has_refuted |= solvers.contains(&it.solver));
    }

    /// Those whose answers the proof may rest on.
    pub fn trusted(&self) -> Vec<SmtSolver> {
        self.solvers.borrow().iter().filter(|it| it.has_refuted).map(|it| it.solver).collect()
    }

    /// How often one was killed for taking too long.
    pub(crate) fn overruns(&self) -> u32 {
        self.solvers.borrow().iter().map(|it| it.overruns).sum()
    }

    /// Whether a solver answers that some formulas contradict each other.
    pub(crate) fn refutes_with(&self, formulas: &[Term], attempt: Attempt, work: &Work<'_>) -> bool {
        self.refutes(&|| Script::new(formulas, attempt.totals).text(), attempt, work)
    }

    /// The same for the text of a script, which is only made if a solver is installed.
    pub(crate) fn refutes(&self, script: &dyn Fn() -> String, attempt: Attempt, work: &Work<'_>) -> bool {
        for connection in self.solvers.borrow_mut().iter_mut() {
            match connection.ask(script, attempt, false, work).as_deref().map(str::trim) {
                Some("sat") => return false,
                Some("unsat") => {
                    connection.has_refuted = true;
                    return true;
                }
                _ => {}
            }
        }
        false
    }

    /// Assertions of a script that a solver says contradict each other. No proof rests on this answer.
    pub(crate) fn core(&self, script: &Script, attempt: Attempt, work: &Work<'_>) -> Option<Vec<Term>> {
        self.solvers.borrow_mut().iter_mut().find_map(|connection| {
            let answer = connection.ask(&|| script.text_for_core(), attempt, true, work)?;
            script.core(answer.strip_prefix("unsat")?)
        })
    }
}

impl Connection {
    /// What the solver prints for a script. `None` if it is not installed, or has ended.
    fn ask(
        &mut self,
        script: &dyn Fn() -> String,
        attempt @ Attempt { limit, seed, .. }: Attempt,
        has_core: bool,
        work: &Work<'_>,
    ) -> Option<String> {
        let mut process = self.process.take().or_else(|| self.solver.start().ok())?;
        let limited = match self.solver {
            // With quantifiers, it uses up its limit whenever there is a solution. After `push`, it does not rewrite them first.
            SmtSolver::Z3 => format!(
                "(set-option :rlimit {limit})\n(set-option :smt.random_seed {seed})\n{}",
                script().replacen('\n', "\n(push 1)\n", 1)
            ),
            SmtSolver::Cvc5 => script(),
        };
        work.add(WORK_OF_QUESTION + WORK_OF_BYTE * limited.len() as u64);
        let script = format!("(set-option :produce-unsat-cores {has_core})\n{limited}");
        let answer = process.answer(&script, attempt.patience(), work);
        self.overruns += u32::from(answer.as_ref().is_err_and(|it| it.kind() == io::ErrorKind::TimedOut));
        let answer = answer.ok()?;
        self.process = Some(process);
        Some(answer)
    }
}
