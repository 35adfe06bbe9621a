//! The conditions of a proof by induction that fail.

use super::{Condition, Example, Sought, find};
use crate::induction::{Problem, routes_of};
use crate::logic::{Term, all, forall, with_store};
use crate::solver::external::Attempt;
use crate::solver::refutes;
use crate::transformer::AnySubject;
use crate::translate::{Step, Translator, World};
use verdi_hir::hir::{Code, Kind, KindId};

/// The work with which the built-in procedure looks for the conditions that need no search.
const WORK_OF_GLANCE: u64 = 100_000;
/// The same for those that are undecided.
const WORK_OF_CONDITION: u64 = 2_000_000;

/// A system with some invariants, which are known by their positions.
pub struct Failures<'p> {
    translator: Translator<'p>,
    before: World,
    /// The first is the start.
    steps: Vec<Step>,
    /// The invariants before a step, and then after each of them.
    values: Vec<Vec<Term>>,
    /// What is proved of the routes of packets and of waits, before a step.
    routes: Term,
}

/// Translates a system and some invariants. If the system is that of a `subject`, its refinement is one more
/// goal after these.
///
/// # Errors
/// As [`prove`](crate::prove).
pub fn with_failures<T>(
    problem: Problem<'_>,
    invariants: &[&Code],
    subject: Option<&AnySubject>,
    run: impl FnOnce(&Failures<'_>) -> T,
) -> Result<T, &'static str> {
    with_store(|| {
        let mut translator = Translator::in_units(problem);
        let before = translator.any_world();
        let steps: Vec<Step> = [translator.start()].into_iter().chain(translator.steps(&before)).collect();
        let worlds = || [&before].into_iter().chain(steps.iter().map(|step| &step.after));
        let values = worlds().map(|world| invariants.iter().map(|it| translator.holds(it, world)).collect());
        let mut values: Vec<Vec<Term>> = values.collect();
        if let Some(subject) = subject {
            values[0].push(Term::TRUE);
            for (after, step) in values[1..].iter_mut().zip(&steps) {
                after.push(subject.corresponds(&mut translator, &before, step));
            }
        }
        let routes = routes_of(&translator, std::slice::from_ref(&before), &steps)[0];
        run(&Failures { translator, before, steps, values, routes })
    })
}

impl Failures<'_> {
    /// What `confirm` makes of examples in which an invariant is false at the start, or after a step from a
    /// world with those that are `assumed`. Each comes with its step, in words.
    pub fn counterexamples<T>(
        &self,
        goal: usize,
        assumed: &[usize],
        sought: &Sought,
        confirm: &mut dyn FnMut(&Example) -> Option<T>,
    ) -> Vec<(String, T)> {
        let condition = |step: usize| {
            let open: Vec<Term> = self.open_parts(step, goal, assumed, WORK_OF_GLANCE).collect();
            (!open.is_empty()).then(|| Condition {
                formulas: [self.formulas(step, all(open), assumed), self.one_tick_at_most(step)].concat(),
                before: (step > 0).then_some(&self.before),
                step: &self.steps[step],
            })
        };
        let conditions: Vec<Condition<'_>> = (0..self.steps.len()).filter_map(condition).collect();
        if conditions.is_empty() {
            return Vec::new();
        }

        let work = self.translator.problem.work;
        let found = work.with_share(0.5, |work| find(&self.translator, &conditions, sought, work, confirm));
        found.into_iter().map(|(at, it)| (conditions[at].step.title.clone(), it)).collect()
    }

    /// That no clock advances by more than a unit in a step, as in the engine that confirms it.
    fn one_tick_at_most(&self, step: usize) -> Vec<Term> {
        let Problem { system, time, .. } = self.translator.problem;
        let of_kind = |(id, kind): (KindId, &Kind)| {
            let (nodes, clock) =
                (self.translator.any_node(id), kind.fields.len() + system.members.timers.len());
            let [before, after] =
                [&self.before, &self.steps[step].after].map(|it| it.read(&nodes.element.cases()[0], clock));
            Some(forall(&nodes.variables, after?.term().at_most(before?.term() + Term::ONE)))
        };
        system
            .members
            .kinds
            .iter()
            .filter(|_| time.clocks.is_some() && step > 0)
            .filter_map(of_kind)
            .collect()
    }

    /// The first step after which no solver shows that an invariant holds, in words. `None` if there is none, or if the work is used up.
    pub fn undecided(&self, goal: usize, assumed: &[usize]) -> Option<&str> {
        let Problem { work, external, .. } = self.translator.problem;
        let step = (0..self.steps.len()).find(|step| {
            self.open_parts(*step, goal, assumed, WORK_OF_CONDITION).any(|part| {
                work.is_exhausted()
                    || !external.refutes_with(
                        &self.formulas(*step, part, assumed),
                        Attempt::WITH_TOTALS,
                        work,
                    )
            })
        })?;
        (!work.is_exhausted()).then_some(&self.steps[step].title)
    }

    /// The conjuncts of an invariant that the built-in procedure does not prove after a step, with so much work for each.
    fn open_parts(
        &self,
        step: usize,
        goal: usize,
        assumed: &[usize],
        most: u64,
    ) -> impl Iterator<Item = Term> {
        self.values[step + 1][goal].conjuncts().into_iter().filter(move |part| {
            let (formulas, work) = (self.formulas(step, *part, assumed), self.translator.problem.work);
            !formulas.contains(part) && !work.with_at_most(most, |work| refutes(&formulas, work))
        })
    }

    /// Formulas that hold together if a goal is false after a step.
    fn formulas(&self, step: usize, goal: Term, assumed: &[usize]) -> Vec<Term> {
        let before = assumed.iter().map(|at| &self.values[0][*at]).chain([&self.routes]).filter(|_| step > 0);
        let formulas = self.translator.requirements.iter().chain(before).chain([&self.steps[step].given]);
        formulas.copied().flat_map(Term::conjuncts).chain([!goal]).collect()
    }
}
