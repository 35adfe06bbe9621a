//! Proofs by induction: some invariants hold at the start, and no step from a world with all of them makes one false.

use crate::logic::smtlib::script;
use crate::logic::{Term, all, give_up, with_store};
use crate::solver::external::{Attempt, ExternalSolvers};
use crate::solver::refutes;
use crate::solver::work::Work;
use crate::translate::{Step, Translator, World};
use verdi_hir::hir::{Code, Network, Program, System};

/// The most work of the built-in procedure for one condition. It takes about a second.
pub(crate) const WORK_OF_CONDITION: u64 = 6_000_000;

/// A system under a network.
#[derive(Clone, Copy, Debug)]
pub struct Problem<'p> {
    /// The program that they are of.
    pub program: &'p Program,
    /// The system, with the members that transformers gave it.
    pub system: &'p System,
    /// The network.
    pub network: &'p Network,
    /// For each parameter of the system, its argument. A proof covers all values of those that have none.
    pub arguments: &'p [Option<&'p Code>],
    /// The limit of the proof.
    pub work: &'p Work<'p>,
    /// Who is asked about what the built-in procedure leaves undecided.
    pub external: &'p ExternalSolvers,
}

/// What is to be proved.
#[derive(Clone, Copy, Debug)]
pub struct Request<'r> {
    /// Those of them are proved that are inductive together.
    pub invariants: &'r [&'r Code],
    /// The positions of those that matter. The others only help.
    pub wanted: &'r [usize],
    /// All are given up as soon as fewer of these than so many are left.
    pub least: usize,
    /// Whether the verdicts have their conditions.
    pub with_conditions: bool,
}

/// What was found about an invariant.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Verdict {
    /// It holds in every world of every run without faults, for any number of nodes from 1 on. With the conditions of the proof, if they were
    /// asked for.
    Proved(Vec<Condition>),
    /// There is no proof.
    Open,
}

/// A condition of a proof.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Condition {
    /// Where the invariant holds, in words.
    pub title: String,
    /// A script in SMT-LIB. A solver that agrees answers `unsat`.
    pub script: String,
}

/// What was found about some invariants.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Proof {
    /// One for each of them.
    pub verdicts: Vec<Verdict>,
    /// The same for an invariant that is added to them: which kinds send which messages to which.
    pub routes: Verdict,
}

/// Proves invariants by induction.
///
/// # Errors
/// The system has something that cannot be translated, or no instance. The text says what.
pub fn prove(problem: Problem<'_>, request: Request<'_>) -> Result<Proof, &'static str> {
    let Request { invariants, wanted, least, with_conditions } = request;
    if problem.system.members.proof.is_some() {
        return Err("a system with a proof by hand");
    }
    with_store(|| {
        let mut translator = Translator::new(problem);
        let before = translator.any_world();
        let steps: Vec<Step> = [translator.start()].into_iter().chain(translator.steps(&before)).collect();
        let worlds = || [&before].into_iter().chain(steps.iter().map(|step| &step.after));
        let mut values: Vec<Vec<Term>> = worlds()
            .map(|world| invariants.iter().map(|code| translator.holds(code, world)).collect())
            .collect();
        if problem.work.with_at_most(WORK_OF_CONDITION, |work| refutes(&translator.requirements, work)) {
            give_up("requirements that no instance fulfils");
        }
        let (requirements, steps) = (&translator.requirements, &steps);
        let routes = routes_of(&translator, std::slice::from_ref(&before), steps);
        values.iter_mut().zip(routes).for_each(|(values, routes)| values.push(routes));
        let induction = Induction { problem, requirements, steps, values: &values };
        let open = induction.open(wanted, least);
        let verdict = |at: usize| match open[at] {
            true => Verdict::Open,
            false => {
                let script = |step: usize| script(&induction.condition(step, values[step + 1][at], &open));
                let condition =
                    |step: usize| Condition { title: steps[step].title.clone(), script: script(step) };
                Verdict::Proved((0..steps.len()).filter(|_| with_conditions).map(condition).collect())
            }
        };
        Proof { verdicts: (0..invariants.len()).map(verdict).collect(), routes: verdict(invariants.len()) }
    })
}

/// The invariant about the routes of packets, in each world that steps begin with and then after each step.
pub(crate) fn routes_of(translator: &Translator<'_>, worlds: &[World], steps: &[Step]) -> Vec<Term> {
    let worlds = worlds.iter().chain(steps.iter().map(|step| &step.after));
    let values: &Vec<Vec<Term>> = &worlds.map(|world| translator.routes(world)).collect();
    let problem = Problem { external: &ExternalSolvers::default(), ..translator.problem };
    let used = Induction { problem, requirements: &translator.requirements, steps, values }.open(&[], 0);
    values.iter().map(|routes| all(routes.iter().zip(&used).filter(|it| !*it.1).map(|it| *it.0))).collect()
}

struct Induction<'i> {
    problem: Problem<'i>,
    requirements: &'i [Term],
    /// The first is the start.
    steps: &'i [Step],
    /// The invariants in the worlds that steps begin with, and then after each step.
    values: &'i [Vec<Term>],
}

impl Induction<'_> {
    /// Which invariants are not proved. When one fails, the others are proved again without it.
    fn open(&self, wanted: &[usize], least: usize) -> Vec<bool> {
        let mut open = vec![false; self.values[0].len()];
        let order = wanted.iter().copied().chain((0..open.len()).filter(|at| !wanted.contains(at)));
        let conditions: Vec<(usize, usize)> =
            order.flat_map(|at| (0..self.steps.len()).map(move |step| (step, at))).collect();
        let mut unchecked = conditions.len();
        for (step, at) in conditions.iter().copied().cycle() {
            if unchecked == 0 {
                break;
            }
            unchecked -= 1;
            if !open[at]
                && !self.holds(step, self.values[self.values.len() - self.steps.len() + step][at], &open)
            {
                (open[at], unchecked) = (true, conditions.len());
                if wanted.iter().filter(|at| !open[**at]).count() < least {
                    open.fill(true);
                }
            }
        }
        open
    }

    /// Formulas that contradict each other if a goal holds after a step.
    fn condition(&self, step: usize, goal: Term, open: &[bool]) -> Vec<Term> {
        let before = self.steps[step].since.into_iter().flat_map(|world| &self.values[world]);
        let assumed = before.zip(open).filter(|it| !*it.1).map(|it| *it.0);
        let formulas = self.requirements.iter().copied().chain(assumed).chain([self.steps[step].given]);
        formulas.flat_map(Term::conjuncts).chain([!goal]).collect()
    }

    fn holds(&self, step: usize, goal: Term, open: &[bool]) -> bool {
        let Problem { work, external, .. } = self.problem;
        goal.conjuncts().into_iter().all(|part| {
            let formulas = self.condition(step, part, open);
            formulas.contains(&part)
                || work.with_at_most(WORK_OF_CONDITION, |work| refutes(&formulas, work))
                || !work.is_exhausted() && external.refutes_with(&formulas, Attempt::WITH_TOTALS, work)
        })
    }
}
