//! Decides the conditions of an induction for a few nodes, packets and numbers. No proof uses this; the search for invariants does.
//!
//! Quantifiers and totals are unfolded, so each condition is propositional, and one that fails has a whole world as its counterexample.
//! Invariants can be added at any time, and the solvers keep what they have learned.

pub(crate) mod gates;
pub(crate) mod number;
pub(crate) mod unfold;
mod view;

pub use view::{Seen, Snapshot};

use crate::Problem;
use crate::logic::{Term, all, give_up, with_store};
use crate::solver::bit::Bit;
use crate::transformer::AnySubject;
use crate::translate::{Step, Translator, World};
use gates::{Assignment, Outcome, Sat};
use std::rc::Rc;
use unfold::Unfolder;
use verdi_hir::hir::Code;
use view::View;

/// The worlds that are considered.
#[derive(Clone, Debug)]
pub struct Scope {
    /// The most nodes of a kind whose number is open, and the most elements of a list.
    pub nodes: i64,
    /// The most packets in flight before a step.
    pub packets: i64,
    /// The ints, in ascending order. 0 is among them.
    pub numbers: Vec<i64>,
    /// The strings that have a name.
    pub texts: Vec<String>,
    /// How many strings there are besides these, and how many callers besides the first.
    pub unnamed: i64,
    /// Whether the ints of a quantifier or a function follow from what it is compared with or applied to.
    /// Then fewer counterexamples are missed or false, but the formulas are larger.
    pub is_elastic: bool,
}

/// What is to hold after each step.
#[derive(Clone)]
pub enum Goal {
    /// An invariant.
    Invariant(Code),
    /// That the step of a transformer around any subject corresponds to steps of the subject. It says nothing
    /// of a world, so it supports no other goal.
    Refinement(Rc<AnySubject>),
}

/// Whether an invariant holds after a step.
pub enum Checked {
    /// It does, because of these assumptions.
    Holds(Vec<usize>),
    /// It does not.
    Fails(Counterexample),
    /// The solver has reached a limit.
    Unknown,
}

/// A step after which an invariant is false. [`Finite::worlds`] reads it.
pub struct Counterexample {
    step: usize,
    /// That the step is possible, and that the invariant is false.
    facts: [Bit; 2],
    assignment: Assignment,
}

/// The steps of a system in a scope. Step 0 is the start.
pub struct Finite<'p> {
    translator: Translator<'p>,
    unfolder: Unfolder<'p>,
    before: World,
    view: Snapshot<View>,
    steps: Vec<Unfolded>,
    invariants: Vec<Invariant>,
    /// Which of [`Translator::routes`] hold in all worlds.
    unused_routes: Vec<bool>,
}

struct Unfolded {
    step: Step,
    view: Snapshot<View>,
    given: Bit,
    sat: Sat,
}

struct Invariant {
    goal: Goal,
    before: Bit,
    /// By step, once it was needed.
    after: Vec<Option<Bit>>,
}

/// Runs a function with the steps of a system in a scope.
///
/// # Errors
/// As [`prove`](crate::prove), and if the work is used up or the scope has no instance.
pub fn within<'p, T>(
    problem: Problem<'p>,
    scope: &Scope,
    run: impl FnOnce(&mut Finite<'p>) -> T,
) -> Result<T, &'static str> {
    with_store(|| run(&mut Finite::new(problem, scope)))
}

impl<'p> Finite<'p> {
    fn new(problem: Problem<'p>, scope: &Scope) -> Self {
        let mut places = problem.system.written.iter().flat_map(|it| &it.places.0);
        // Invariants that count a quorum for each thread are the hardest ones to check.
        let has_quorums = places.any(|it| it.answers.is_some());
        if has_quorums {
            crate::logic::total::keep_whole();
        }

        let mut translator = Translator::in_units(problem);
        let before = translator.any_world();
        let steps: Vec<Step> = [translator.start()].into_iter().chain(translator.steps(&before)).collect();
        let mut unfolder = Unfolder::new(&translator, scope, problem.work);
        translator.tickets(&before).into_iter().for_each(|(has, last)| unfolder.limit_tickets(has, last));
        if has_quorums {
            for step in &steps {
                unfolder.fix_drawn_packet(step.given);
            }
        }
        let view = Snapshot::of(&mut unfolder, &translator, &before);
        let unfolded = |step: Step| Unfolded {
            view: Snapshot::of(&mut unfolder, &translator, &step.after),
            given: unfolder.formula(step.given),
            step,
            sat: Sat::default(),
        };
        let steps = steps.into_iter().map(unfolded).collect();
        let (invariants, unused_routes) = (Vec::new(), Vec::new());
        let mut this = Self { translator, unfolder, before, view, steps, invariants, unused_routes };
        if !matches!(this.solve(0, &[]), Outcome::Satisfiable(_)) {
            give_up("a scope without an instance");
        }
        this.exclude_unused_routes();
        this
    }

    /// Assumes what a proof assumes of who sends which messages to whom, of waits, and of nodes from a library.
    fn exclude_unused_routes(&mut self) {
        let worlds =
            Vec::from_iter([&self.before].into_iter().chain(self.steps.iter().map(|it| &it.step.after)));
        let mut after = Vec::new();
        for (world, of_nodes) in worlds.iter().zip(self.translator.node_invariants(&worlds)) {
            let routes = self.translator.routes(world);
            after.push([routes, self.translator.facts_of_waits(world).concat().concat(), of_nodes].concat());
        }
        let routes = after.remove(0);

        let mut unused = vec![true; routes.len()];
        let of_unused = |routes: &[Term], unused: &[bool]| {
            all(routes.iter().zip(unused).filter(|it| *it.1).map(|it| *it.0))
        };
        let (mut step, mut unchecked) = (0, after.len());
        while unchecked > 0 {
            let [assumed, goal] =
                [&routes, &after[step]].map(|it| self.unfolder.formula(of_unused(it, &unused)));
            match self.solve(step, &[self.steps[step].given, assumed, !goal]) {
                Outcome::Unsatisfiable(_) => (step, unchecked) = ((step + 1) % after.len(), unchecked - 1),
                Outcome::Unknown => give_up("so much work"),
                Outcome::Satisfiable(mut assignment) => {
                    for (unused, route) in unused.iter_mut().zip(&after[step]).filter(|it| *it.0) {
                        let route = self.unfolder.formula(*route);
                        *unused = assignment.value(&self.unfolder.gates, route);
                    }
                    unchecked = after.len();
                }
            }
        }
        let assumed = self.unfolder.formula(of_unused(&routes, &unused));
        self.unfolder.gates.require(vec![assumed]);
        self.unused_routes = unused;
    }

    /// Whether nodes of a kind may send a message that is not one of a call, and whether they may get it.
    pub fn is_routed(&self, message: usize, kind: usize) -> [bool; 2] {
        let kinds = self.translator.problem.system.members.kinds.len();
        [0, 1].map(|end| !self.unused_routes[2 * (message * kinds + kind) + end])
    }

    /// The number of steps.
    pub fn steps(&self) -> usize {
        self.steps.len()
    }

    /// Adds a goal. They are numbered from 0 on. An invariant may be from a program that has only more
    /// invariants than that of the problem.
    pub fn add(&mut self, goal: Goal) {
        let before = match &goal {
            Goal::Invariant(code) => self.unfolder.formula(self.translator.holds(code, &self.before)),
            Goal::Refinement(_) => Bit::TRUE,
        };
        self.invariants.push(Invariant { goal, before, after: vec![None; self.steps.len()] });
    }

    /// Whether an invariant holds after a step from a world with some invariants. Earlier ones are preferred as reasons.
    pub fn check(&mut self, step: usize, goal: usize, assumed: &[usize]) -> Checked {
        let Invariant { goal: claim, before, after } = &mut self.invariants[goal];
        let unfolded = &self.steps[step];
        let holds = *after[step].get_or_insert_with(|| {
            self.unfolder.formula(match claim {
                Goal::Invariant(code) => self.translator.holds(code, &unfolded.step.after),
                Goal::Refinement(any) => any.corresponds(&mut self.translator, &self.before, &unfolded.step),
            })
        });

        let assumed = if step == 0 { &[] } else { assumed };
        if holds == Bit::TRUE || holds == *before && assumed.contains(&goal) {
            return Checked::Holds(Vec::new());
        }
        let facts = [unfolded.given, !holds];
        let bits: Vec<Bit> =
            facts.into_iter().chain(assumed.iter().map(|it| self.invariants[*it].before)).collect();
        match self.solve(step, &bits) {
            Outcome::Unsatisfiable(core) => {
                Checked::Holds(assumed.iter().zip(&core[2..]).filter(|it| *it.1).map(|it| *it.0).collect())
            }
            Outcome::Satisfiable(assignment) => Checked::Fails(Counterexample { step, facts, assignment }),
            Outcome::Unknown => Checked::Unknown,
        }
    }

    fn solve(&mut self, step: usize, assumed: &[Bit]) -> Outcome {
        self.steps[step].sat.solve(&self.unfolder.gates, assumed, self.translator.problem.work)
    }

    /// The worlds before and after the step of a counterexample. That before the start means nothing.
    pub fn worlds(&self, counterexample: Counterexample) -> [Snapshot<Seen>; 2] {
        let (Counterexample { step, facts, mut assignment }, gates) = (counterexample, &self.unfolder.gates);
        facts.into_iter().for_each(|fact| assignment.justify(gates, fact));
        [&self.view, &self.steps[step].view].map(|view| view.read(gates, &mut assignment))
    }
}
