//! Proofs by induction: some invariants hold at the start, and no step from a world with all of them makes one false.

use crate::logic::{Family, Head, Term, all, forall, give_up, with_store};
use crate::solver::external::{Attempt, ExternalSolvers};
use crate::solver::work::Work;
use crate::solver::{Refutation, refutation, refutes};
use crate::time::Time;
use crate::transformer::{Refusal, VALUE};
use crate::translate::{Step, Translator, World};
use std::cell::Cell;
use std::collections::BTreeMap;
use std::rc::Rc;
use verdi_hir::hir::{Code, Kind, KindId, NetVar, Network, Program, System};

/// The most work of the built-in procedure for one condition. It takes about a second.
pub(crate) const WORK_OF_CONDITION: u64 = 6_000_000;

/// The same for all conditions of some facts about waits.
const WORK_OF_WAITS: u64 = 3 * WORK_OF_CONDITION;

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
    /// How time passes.
    pub time: Time<'p>,
    /// The limit of the proof.
    pub work: &'p Work<'p>,
    /// Who is asked about what the built-in procedure leaves undecided.
    pub external: &'p ExternalSolvers,
}

impl<'p> Problem<'p> {
    /// Whether the system is that of an [`AnySubject`](crate::transformer::AnySubject).
    pub(crate) fn has_subject(&self) -> bool {
        let Self { program, system, .. } = self;
        system.transformed.is_none()
            && program.transformers.values().any(|it| !it.machine && it.span == system.span)
    }

    /// The kinds of nodes that an invariant can name: all but the one that stands for the values of a
    /// subject.
    pub fn named_kinds(&self) -> impl Iterator<Item = (KindId, &'p Kind)> + use<'p> {
        let hidden = self.has_subject().then(|| KindId::from_u32(VALUE));
        self.system.members.kinds.iter().filter(move |it| Some(it.0) != hidden)
    }

    /// The variables of the network, and then [those of the monitors](verdi_hir::hir::Members::monitor_variables).
    pub fn variables(&self) -> Vec<NetVar> {
        [self.network.vars.clone(), self.system.members.monitor_variables()].concat()
    }
}

/// What is to be proved.
#[derive(Clone, Copy, Debug)]
pub struct Request<'r> {
    /// Those of them are proved that are inductive together.
    pub invariants: &'r [&'r Code],
    /// The positions of those that matter. The others only help.
    pub wanted: &'r [usize],
    /// The positions of those that are known to have no proof. They are neither tried nor assumed.
    pub given_up: &'r [usize],
    /// A hint for some first ones.
    pub uses: &'r [Uses],
    /// All are given up as soon as fewer of these than so many are left.
    pub least: usize,
    /// Whether a condition that fails is tried again, with more work.
    pub retries: bool,
    /// Whether the verdicts have their conditions.
    pub with_conditions: bool,
}

/// For each step, from the start on: the positions of the invariants that are likely to be enough for an invariant there.
pub type Uses = Vec<Vec<usize>>;

/// What was found about an invariant.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Verdict {
    /// It holds in every world of every run without faults, for any number of nodes from 1 on. With the conditions of the proof, if they were
    /// asked for.
    Proved(Vec<Condition>),
    /// There is no proof. With the step in which a condition has failed, in words, if one has.
    Open(Option<String>),
}

impl Verdict {
    /// Whether it is [`Verdict::Proved`].
    pub fn is_proved(&self) -> bool {
        matches!(self, Self::Proved(_))
    }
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
    /// The same for an invariant that is added to them: which kinds send which messages to which, and what holds of all waits.
    pub routes: Verdict,
    /// For a transformer around any subject: whether each step corresponds to one step of that, or to none.
    pub refines: Verdict,
}

impl Proof {
    /// All of so many invariants are open.
    pub fn of_nothing(invariants: usize) -> Self {
        Self {
            verdicts: vec![Verdict::Open(None); invariants],
            routes: Verdict::Open(None),
            refines: Verdict::Open(None),
        }
    }
}

/// What has to be true of a step from a world.
pub(crate) type OfStep<'f> = &'f dyn Fn(&mut Translator<'_>, &World, &Step) -> Term;

/// Proves invariants by induction. For a [sketch](verdi_hir::hir::Proof::is_sketch), verdicts only propose.
///
/// # Errors
/// The system has something that cannot be translated, or no instance.
pub fn prove(problem: Problem<'_>, request: Request<'_>) -> Result<Proof, Refusal> {
    prove_with(problem, request, None)
}

pub(crate) fn prove_with(
    problem: Problem<'_>,
    request: Request<'_>,
    refines: Option<OfStep<'_>>,
) -> Result<Proof, Refusal> {
    let Request { invariants, wanted, given_up, uses, least, retries, with_conditions } = request;
    let place = Rc::new(Cell::new(problem.system.span));
    let proof = with_store(|| {
        if problem.system.members.proof.as_ref().is_some_and(|proof| !proof.is_sketch) {
            give_up("a system with a proof by hand");
        }
        let mut translator = Translator::new(problem);
        translator.place = Rc::clone(&place);
        let before = translator.any_world();
        let steps: Vec<Step> = [translator.start()].into_iter().chain(translator.steps(&before)).collect();
        let worlds = || [&before].into_iter().chain(steps.iter().map(|step| &step.after));
        let mut values: Vec<Vec<Term>> = worlds()
            .map(|world| invariants.iter().map(|code| translator.holds(code, world)).collect())
            .collect();
        if problem.work.with_at_most(WORK_OF_CONDITION, |work| refutes(&translator.requirements, work)) {
            place.set(problem.system.span);
            give_up("requirements that no instance fulfils");
        }
        let goals =
            refines.map(|goal| Vec::from_iter(steps.iter().map(|step| goal(&mut translator, &before, step))));
        let (requirements, steps) = (&translator.requirements, &steps);
        let routes = routes_of(&translator, std::slice::from_ref(&before), steps);
        values.iter_mut().zip(routes).for_each(|(values, routes)| values.push(routes));
        let verdict = |checked: Checked| match checked {
            Ok(refuted) => {
                let conditions =
                    steps.iter().zip(refuted).filter(|_| with_conditions).flat_map(|(step, refuted)| {
                        refuted.into_iter().map(|it| Condition {
                            title: step.title.clone(),
                            script: problem
                                .work
                                .afresh()
                                .with_at_most(WORK_OF_CONDITION, |work| it.script(work)),
                        })
                    });
                Verdict::Proved(conditions.collect())
            }
            Err(step) => Verdict::Open(step.map(|at| steps[at].title.clone())),
        };
        let induction = Induction { problem, requirements, steps, values: &values, uses, retries };
        let checked = induction.proved(wanted, given_up, least);
        let proved = Vec::from_iter((0..checked.len()).filter(|at| checked[*at].is_ok()));
        let refines = goals.map_or(Err(None), |goals| induction.implies(&proved, &goals));
        let mut verdicts: Vec<Verdict> = checked.into_iter().map(verdict).collect();
        Proof { routes: verdicts.pop().unwrap_or(Verdict::Open(None)), verdicts, refines: verdict(refines) }
    });
    proof.map_err(|what| Refusal { span: place.get(), what: what.to_owned() })
}

/// The invariant about the routes of packets, about waits and about nodes from a library, in each world that
/// steps begin with and then after each step.
pub(crate) fn routes_of(translator: &Translator<'_>, worlds: &[World], steps: &[Step]) -> Vec<Term> {
    let (before, worlds) =
        (worlds.len(), Vec::from_iter(worlds.iter().chain(steps.iter().map(|step| &step.after))));
    // Those of some claims that are inductive if others are `known`, by world.
    let inductive = |claims: &dyn Fn(usize) -> Vec<Term>, known: &[Term], work: &Work<'_>| {
        let with_known =
            |at: usize| [claims(at), vec![if at < before { known[at] } else { Term::TRUE }]].concat();
        let (values, requirements) =
            (&Vec::from_iter((0..worlds.len()).map(with_known)), &translator.requirements);
        let problem = Problem { external: &ExternalSolvers::default(), work, ..translator.problem };
        let checked =
            Induction { problem, requirements, steps, values, uses: &[], retries: false }.proved(&[], &[], 0);
        let proved =
            |values: &Vec<Term>| all(values.iter().zip(&checked).filter(|it| it.1.is_ok()).map(|it| *it.0));
        Vec::from_iter(values.iter().map(proved))
    };
    let together = |a: Vec<Term>, b: Vec<Term>| Vec::from_iter(a.into_iter().zip(b).map(|(a, b)| a & b));
    let (work, mut known) = (translator.problem.work, vec![Term::TRUE; worlds.len()]);
    let of_waits = Vec::from_iter(worlds.iter().map(|world| translator.facts_of_waits(world)));
    for (stage, groups) in of_waits[0].iter().enumerate() {
        let of_group = |group: usize| {
            let claims = |at: usize| of_waits[at][stage][group].clone();
            work.afresh().with_at_most(WORK_OF_WAITS, |work| inductive(&claims, &known, work))
        };
        known = (0..groups.len()).map(of_group).fold(known.clone(), together);
    }
    let routes = inductive(&|at| translator.routes(worlds[at]), &known, work);

    let claims = translator.node_invariants(&worlds);
    let nothing = vec![Term::TRUE; worlds.len()];
    let of_nodes =
        work.afresh().with_at_most(WORK_OF_WAITS, |work| inductive(&|at| claims[at].clone(), &nothing, work));
    together(together(routes, known), of_nodes)
}

struct Induction<'i> {
    problem: Problem<'i>,
    requirements: &'i [Term],
    /// The first is the start.
    steps: &'i [Step],
    /// The invariants in the worlds that steps begin with, and then after each step.
    values: &'i [Vec<Term>],
    /// See [`Request::uses`].
    uses: &'i [Uses],
    retries: bool,
}

/// The conditions of an invariant in a step.
type Refuted = Vec<Refutation>;

/// Those of each step, or else the step in which a condition has failed.
type Checked = Result<Vec<Refuted>, Option<usize>>;

impl Induction<'_> {
    /// Checks each invariant. When one fails, the others are proved again without it. See [`Request`].
    fn proved(&self, wanted: &[usize], given_up: &[usize], least: usize) -> Vec<Checked> {
        let count = self.values[0].len();
        let mut left: Vec<usize> =
            wanted.iter().copied().chain((0..count).filter(|at| !wanted.contains(at))).collect();
        left.retain(|at| !given_up.contains(at));
        let (mut refuted, mut failed) = (vec![BTreeMap::new(); self.steps.len()], BTreeMap::new());
        let (mut step, mut unchecked) = (0, self.steps.len());
        while unchecked > 0 && wanted.iter().filter(|at| left.contains(at)).count() >= least {
            refuted[step] = self.preserved(step, &left, wanted, least);
            if refuted[step].len() == left.len() {
                (step, unchecked) = ((step + 1) % self.steps.len(), unchecked - 1);
            } else {
                failed.extend(left.extract_if(.., |at| !refuted[step].contains_key(at)).map(|at| (at, step)));
                unchecked = self.steps.len();
            }
        }
        let mut conditions = |at: usize| refuted.iter_mut().map(|it| it.remove(&at)).collect::<Option<_>>();
        (0..count)
            .map(|at| conditions(at).filter(|_| unchecked == 0).ok_or(failed.get(&at).copied()))
            .collect()
    }

    /// Those of some invariants that hold after a step from a world with all of them. What fails is tried again, when more is known of the
    /// world after the step. It ends early if fewer than `least` of those that are `wanted` can hold.
    fn preserved(
        &self,
        step: usize,
        invariants: &[usize],
        wanted: &[usize],
        least: usize,
    ) -> BTreeMap<usize, Refuted> {
        let (after, given) = (self.after(step), self.given(step, invariants));
        let first = |at: &usize| {
            let used = self.uses.get(*at).and_then(|it| it.get(step)).map(|uses| {
                let is_used = |it: &usize| it == at || uses.contains(it) || *it >= self.uses.len();
                self.given(step, &Vec::from_iter(invariants.iter().copied().filter(is_used)))
            });
            Some((*at, self.follows(used.as_ref().unwrap_or(&given), after[*at], false)?))
        };
        let knowing = |known: &mut dyn Iterator<Item = &usize>| -> Vec<Term> {
            let known = known.flat_map(|at| after[*at].conjuncts()).filter(|it| !given.contains(it));
            given.iter().copied().chain(known).collect()
        };
        let (mut proved, mut left) =
            (BTreeMap::new(), invariants.iter().filter(|it| wanted.contains(it)).count());
        for at in invariants {
            proved.extend(first(at));
            // The others are not worth the work if they cannot help.
            let is_hopeless = || {
                !self.retries
                    || self
                        .follows(&knowing(&mut invariants.iter().filter(|it| *it != at)), after[*at], true)
                        .is_none()
            };
            if !proved.contains_key(at) && wanted.contains(at) && left < invariants.len() && is_hopeless() {
                left -= 1;
                if left < least {
                    return proved;
                }
            }
        }
        while self.retries && proved.len() < invariants.len() {
            let given = knowing(&mut proved.keys());
            let open = invariants.iter().filter(|at| !proved.contains_key(at));
            let more: Vec<_> =
                open.filter_map(|at| Some((*at, self.follows(&given, after[*at], true)?))).collect();
            if more.is_empty() {
                break;
            }
            proved.extend(more);
        }
        proved
    }

    /// Checks a goal for each step, from a world with some invariants.
    fn implies(&self, invariants: &[usize], goals: &[Term]) -> Checked {
        let check = |(step, goal): (usize, &Term)| {
            let given = self.given(step, invariants);
            goal.parts()
                .into_iter()
                .map(|it| self.refuted(&given, it, false))
                .collect::<Option<_>>()
                .ok_or(Some(step))
        };
        goals.iter().enumerate().map(check).collect()
    }

    /// The invariants after a step.
    fn after(&self, step: usize) -> &[Term] {
        &self.values[self.values.len() - self.steps.len() + step]
    }

    /// What holds in a step from a world with some invariants.
    fn given(&self, step: usize, invariants: &[usize]) -> Vec<Term> {
        let Step { since, given, .. } = self.steps[step];
        let before =
            since.into_iter().flat_map(|world| invariants.iter().map(move |at| self.values[world][*at]));
        self.requirements.iter().copied().chain(before).chain([given]).flat_map(Term::conjuncts).collect()
    }

    fn follows(&self, given: &[Term], goal: Term, is_retry: bool) -> Option<Refuted> {
        let parts = goal.conjuncts().into_iter().filter(|part| !given.contains(part));
        parts.map(|part| self.refuted(given, part, is_retry)).collect()
    }

    /// Formulas that are found to contradict each other, and so show that a goal follows from the given ones.
    fn refuted(&self, given: &[Term], goal: Term, is_retry: bool) -> Option<Refutation> {
        let Problem { work, external, .. } = self.problem;
        let least = if is_retry { least_counterexamples(goal) } else { Vec::new() };
        let denials = if least.is_empty() { vec![!goal] } else { least };
        denials.into_iter().find_map(|denial| {
            let formulas = [given, &[denial]].concat();
            let is_refuted_by_others =
                || !work.is_exhausted() && external.refutes_with(&formulas, Attempt::WITH_TOTALS, work);
            work.with_at_most(WORK_OF_CONDITION, |work| refutation(&formulas, is_retry, work))
                .or_else(|| is_refuted_by_others().then(|| Refutation::external(formulas.clone())))
        })
    }
}

/// For each node of a claim `forall …` whose index matters: that the claim is false for some values, and for none with a lower index there.
fn least_counterexamples(claim: Term) -> Vec<Term> {
    let node = claim.node();
    let (Head::Forall, Some((body, bound))) = (&node.head, node.args.split_last()) else { return Vec::new() };
    let constants =
        Vec::from_iter(bound.iter().map(|it| Family::fresh("least", &[]).apply("", &[], it.sort())));
    let variables = Vec::from_iter(bound.iter().map(|it| Term::variable(it.sort())));
    let with =
        |values: &[Term]| body.replace(&Vec::from_iter(bound.iter().copied().zip(values.iter().copied())));
    let (index, parts) = (|it: Term| it.sort().index(it), body.subterms(|_| true));
    let ordered = (0..bound.len())
        .rev()
        .filter(|at| bound[*at].sort().size().is_some() && parts.contains(&index(bound[*at])));
    let is_lower = |at: usize| index(variables[at]).less_than(index(constants[at]));
    ordered.map(|at| !with(&constants) & forall(&variables, is_lower(at).implies(with(&variables)))).collect()
}
