//! Proofs by hand. The invariants are inductive together, each lemma follows from them and the lemmas before it, and each `assert` and `keeps`
//! holds where it stands.

use crate::induction::{Condition, Problem, WORK_OF_CONDITION, routes_of};
use crate::logic::smtlib::script;
use crate::logic::{Family, Head, Sort, Term, all, forall, give_up, scratch, with_store};
use crate::solver::external::{Attempt, ExternalSolvers, POLL};
use crate::solver::refutes;
use crate::solver::work::Work;
use crate::translate::{ASSIGNED, Assertion, Obligations, Step, Translator, World, definitions};
use crate::value::Type;
use std::collections::{BTreeMap, BTreeSet};
use std::panic::resume_unwind;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering::Relaxed};
use std::thread;
use verdi_core::Span;
use verdi_hir::hir::{Code, Proof, ProofClaim};

/// The most threads that check a proof. Each needs the memory of the whole translation.
const THREADS_MAX: usize = 4;

/// The stack of each. The translation is recursive.
const STACK: usize = 256 << 20;

/// So many parts of a goal are tried together, if the whole is too hard.
const GROUP: usize = 8;

/// What was found about a claim, an `assert` or a `keeps`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Finding {
    /// The name of the claim, or else the expression.
    pub span: Span,
    /// Its conditions, if they were asked for and are proved.
    pub conditions: Vec<Condition>,
    /// Why it is not proved, if it is not.
    pub gap: Option<Gap>,
}

/// Why something is not proved.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Gap {
    /// No solver has proved it in this case.
    Undecided(String),
    /// Its conditions use the finding at this position, which is not proved.
    RestsOn(usize),
}

/// Checks the proof of a system. The findings for its claims come first, in their order. `progress` is told the number of a
/// finding that is begun, from 1, and how many there are.
///
/// # Errors
/// As [`prove`](crate::prove).
pub fn prove_by_hand(
    problem: Problem<'_>,
    with_conditions: bool,
    progress: &dyn Fn(usize, usize),
) -> Result<Vec<Finding>, &'static str> {
    let proof = problem.system.members.proof.as_deref().ok_or("a system without a proof")?;
    let Problem { program, system, network, arguments, time, work, external } = problem;
    let (solvers, next, is_over) = (external.chosen(), AtomicUsize::new(0), AtomicBool::new(false));
    // Terms belong to a thread, so each makes the same translation.
    let help = || {
        let (stop, external) = (|| is_over.load(Relaxed), &ExternalSolvers::new(&solvers));
        let problem =
            Problem { program, system, network, arguments, time, work: &Work::new(&stop), external };
        let checked =
            with_store(|| Checker::new(problem, proof, with_conditions).take_turns(&next, &|_, _| {}));
        (checked.unwrap_or_default(), external.trusted())
    };
    thread::scope(|scope| {
        let threads = thread::available_parallelism().map_or(1, usize::from).min(THREADS_MAX);
        let spawn = |_| thread::Builder::new().stack_size(STACK).spawn_scoped(scope, help).ok();
        let helpers: Vec<_> = (1..threads).filter_map(spawn).collect();
        let findings = with_store(|| {
            let checker = Checker::new(problem, proof, with_conditions);
            let mut checked = checker.take_turns(&next, progress);
            for helper in helpers {
                while !helper.is_finished() {
                    is_over.store(work.is_stopped(), Relaxed);
                    thread::sleep(POLL);
                }
                let (more, trusted) = helper.join().unwrap_or_else(|panic| resume_unwind(panic));
                checked.extend(more);
                external.trust(&trusted);
            }
            checker.findings(checked)
        });
        is_over.store(true, Relaxed);
        findings
    })
}

/// One condition of a proof by hand, which was tried as if all claims were true.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Sampled {
    /// See [`Finding::span`].
    pub span: Span,
    /// Where the claim has to hold, in words.
    pub title: String,
    /// Whether a solver has proved it.
    pub is_proved: bool,
}

/// Translates all conditions of a proof, and tries some of them, for tests of a proof that takes minutes.
/// `choose` gets the number of conditions that need a solver, and returns positions among them.
///
/// # Errors
/// As [`prove`](crate::prove), and if a condition has no formula.
pub fn sample_by_hand(
    problem: Problem<'_>,
    choose: impl FnOnce(usize) -> Vec<usize>,
) -> Result<Vec<Sampled>, &'static str> {
    let proof = problem.system.members.proof.as_deref().ok_or("a system without a proof")?;
    with_store(|| {
        let checker = Checker::new(problem, proof, false);
        let mut open = Vec::new();
        for (at, (_, goals)) in checker.goals.of.iter().enumerate() {
            let usable = checker.usable(at).collect();
            for goal in goals {
                match scratch(|| checker.new_part(goal, checker.formula(at, goal), &usable) == Term::TRUE) {
                    Some(true) => {}
                    Some(false) => open.push((at, goal)),
                    None => give_up("a condition without a formula"),
                }
            }
        }
        let sampled = |position: usize| {
            let (at, goal) = open[position];
            let (finding, _) =
                checker.check_goals(at, std::slice::from_ref(goal), &checker.usable(at).collect());
            Sampled { span: finding.span, title: goal.title.clone(), is_proved: finding.gap.is_none() }
        };
        choose(open.len()).into_iter().map(sampled).collect()
    })
}

/// Whether the arguments of a problem are found to fulfil a requirement of its proof.
pub fn fulfils(problem: Problem<'_>, requirement: &Code) -> bool {
    with_store(|| {
        let mut translator = Translator::with_requirements(problem, &[]);
        let holds = translator.holds(requirement, &World::empty());
        refutes(&[all(translator.requirements), !holds], problem.work)
    }) == Ok(true)
}

/// Something to prove in one case.
struct Goal {
    title: String,
    /// See [`Step::since`].
    since: Option<usize>,
    given: Term,
    aim: Aim,
}

/// What a goal says.
enum Aim {
    Formula(Term),
    /// Its claim holds after the step at this position. These formulas are large together, so each is made when it is needed.
    After(usize),
}

struct Goals<'g> {
    translator: Translator<'g>,
    steps: Vec<Step>,
    /// For each world in which claims are assumed: their values, and then the routes of packets.
    values: Vec<Vec<Term>>,
    /// Those of each claim, and then of each `assert` and `keeps`.
    of: Vec<(Span, Vec<Goal>)>,
}

impl<'g> Goals<'g> {
    fn new(problem: Problem<'g>, proof: &Proof) -> Self {
        let mut translator = Translator::new(problem);
        let before = translator.any_world();
        translator.obligations.worlds.push(before.clone());
        let mut steps: Vec<Step> =
            [translator.start()].into_iter().chain(translator.steps(&before)).collect();
        let Obligations { assertions, parts, worlds } = std::mem::take(&mut translator.obligations);
        steps.extend(parts);
        let has_routes = problem.system.members.kinds.len() > 1;
        let routes = if has_routes { routes_of(&translator, &worlds, &steps) } else { Vec::new() };
        let mut values = Vec::new();
        for (at, world) in worlds.iter().enumerate() {
            let claims = proof.claims.iter().map(|it| translator.holds(&it.code, world));
            values.push(claims.chain([routes.get(at).copied().unwrap_or(Term::TRUE)]).collect());
        }
        let mut of = Vec::new();
        for claim in &proof.claims {
            let goals = match claim.is_lemma {
                true => vec![of_lemma(&mut translator, claim, &before)],
                false => {
                    Vec::from_iter(steps.iter().enumerate().map(|(at, Step { title, since, given, .. })| {
                        Goal { title: title.clone(), since: *since, given: *given, aim: Aim::After(at) }
                    }))
                }
            };
            of.push((claim.span, goals));
        }
        for Assertion { span, title, since, given, goal } in assertions {
            let known = of[proof.claims.len()..].iter().position(|it| it.0 == span);
            let at = known.map_or(of.len(), |at| at + proof.claims.len());
            of.extend(known.is_none().then_some((span, Vec::new())));
            of[at].1.push(Goal { title, since, given, aim: Aim::Formula(goal) });
        }
        Self { translator, steps, values, of }
    }
}

/// A lemma with a parameter may be assumed for the smaller values from 0 on.
fn of_lemma(translator: &mut Translator<'_>, lemma: &ProofClaim, world: &World) -> Goal {
    let [smaller, own] =
        [Term::variable(Sort::Int), Type::Atom(Sort::Int).unknown("induction", &[]).0.term()];
    let holds = translator.holds_for(&lemma.code, world, smaller);
    let hypothesis = forall(&[smaller], smaller.is_within(Term::ZERO, own).implies(holds));
    let given = if lemma.code.params.is_empty() { Term::TRUE } else { hypothesis };
    Goal {
        title: "where the invariants hold".to_owned(),
        since: Some(0),
        given,
        aim: Aim::Formula(holds.replace(&[(smaller, own)])),
    }
}

struct Checker<'c> {
    problem: Problem<'c>,
    proof: &'c Proof,
    goals: Goals<'c>,
    with_conditions: bool,
}

/// A finding, and the claims that its conditions have assumed.
type Checked = (Finding, BTreeSet<usize>);

impl<'c> Checker<'c> {
    fn new(problem: Problem<'c>, proof: &'c Proof, with_conditions: bool) -> Self {
        let goals = Goals::new(problem, proof);
        if problem.work.with_at_most(WORK_OF_CONDITION, |work| refutes(&goals.translator.requirements, work))
        {
            give_up("requirements that no instance fulfils");
        }
        Self { problem, proof, goals, with_conditions }
    }

    /// Checks those that no other thread has taken, as if all claims were true.
    fn take_turns(&self, next: &AtomicUsize, progress: &dyn Fn(usize, usize)) -> BTreeMap<usize, Checked> {
        let turns = std::iter::repeat_with(|| next.fetch_add(1, Relaxed));
        let turns = turns
            .take_while(|at| *at < self.goals.of.len())
            .inspect(|at| progress(at + 1, self.goals.of.len()));
        turns.map(|at| (at, self.check(at, &self.usable(at).collect()))).collect()
    }

    /// Takes back what rests on something that is not proved. A finding without `uses` is tried again with the claims that are left.
    fn findings(&self, checked: BTreeMap<usize, Checked>) -> Vec<Finding> {
        let (claims, count) = (&self.proof.claims, self.goals.of.len());
        // The translation has taken these for granted.
        let essential = (0..count).filter(|at| claims.get(*at).is_none_or(|it| !definitions(it).is_empty()));
        let essential: BTreeSet<usize> = essential.collect();
        let (mut checked, mut is_settled) = (Vec::from_iter(checked.into_values()), false);
        if checked.len() != count {
            give_up("formulas of this size");
        }
        while !std::mem::replace(&mut is_settled, true) {
            for at in 0..count {
                let is_open = |other: &usize| checked[*other].0.gap.is_some();
                let lost = essential.iter().chain(&checked[at].1).copied().find(is_open);
                let Some(lost) = lost.filter(|_| !is_open(&at)) else { continue };
                let may_retry = !essential.contains(&lost) && self.listed(at).is_none();
                let again =
                    may_retry.then(|| self.check(at, &self.usable(at).filter(|it| !is_open(it)).collect()));
                match again.filter(|it| it.0.gap.is_none()) {
                    Some(proved) => checked[at] = proved,
                    None => checked[at].0.gap = Some(Gap::RestsOn(lost)),
                }
                is_settled = false;
            }
        }
        checked.into_iter().map(|it| it.0).collect()
    }

    /// The claims that the conditions of a finding may assume.
    fn usable(&self, at: usize) -> impl Iterator<Item = usize> {
        let claims = &self.proof.claims;
        let is_lemma = claims.get(at).is_some_and(|it| it.is_lemma);
        (0..claims.len()).filter(move |other| !(is_lemma && claims[*other].is_lemma && *other >= at))
    }

    /// Those of them that it `uses`, if it says so.
    fn listed(&self, at: usize) -> Option<BTreeSet<usize>> {
        let names = self.proof.uses.get(&self.goals.of[at].0).filter(|names| !names.is_empty())?;
        let is_named = |other: usize| {
            names.iter().chain(&self.proof.always_used).any(|it| *it == self.proof.claims[other].name)
        };
        Some(self.usable(at).filter(|other| *other == at || is_named(*other)).collect())
    }

    /// Tries the conditions of a finding with the claims that it lists, and then with all that are `left`.
    fn check(&self, at: usize, left: &BTreeSet<usize>) -> Checked {
        self.check_goals(at, &self.goals.of[at].1, left)
    }

    /// [Checks](Self::check) a finding as if it had only some of its goals.
    fn check_goals(&self, at: usize, goals: &[Goal], left: &BTreeSet<usize>) -> Checked {
        let span = self.goals.of[at].0;
        let listed = self.listed(at);
        let tiers: Vec<&BTreeSet<usize>> = listed.iter().chain([left]).collect();
        let (mut finding, mut used) = (Finding { span, conditions: Vec::new(), gap: None }, BTreeSet::new());
        for goal in goals {
            let proved = scratch(|| {
                let formula = self.formula(at, goal);
                let assumed = self.assumed_for(goal, formula, &tiers)?;
                let is_kept = self.with_conditions && formula != Term::TRUE;
                let script = is_kept.then(|| script(&self.formulas(goal, &assumed, formula)));
                Some((assumed, script))
            });
            let Some((assumed, script)) = proved.flatten() else {
                finding.gap = Some(Gap::Undecided(goal.title.clone()));
                break;
            };
            finding.conditions.extend(script.map(|script| Condition { title: goal.title.clone(), script }));
            used.extend(assumed);
        }
        (finding, used)
    }

    fn formula(&self, at: usize, goal: &Goal) -> Term {
        let (Goals { translator, steps, .. }, work) = (&self.goals, self.problem.work.afresh());
        match goal.aim {
            Aim::Formula(formula) => formula,
            Aim::After(step) => translator.fork(&work).holds(&self.proof.claims[at].code, &steps[step].after),
        }
    }

    /// The conjuncts of the formula of a goal that are not among its assumptions.
    fn new_part(&self, goal: &Goal, formula: Term, claims: &BTreeSet<usize>) -> Term {
        let known = self.formulas(goal, claims, Term::FALSE);
        all(formula.conjuncts().into_iter().filter(|it| !known.contains(it)))
    }

    /// The claims with which a goal is proved, if it is. Each of its hard parts gets the first of the `tiers` that suffices.
    fn assumed_for(&self, goal: &Goal, formula: Term, tiers: &[&BTreeSet<usize>]) -> Option<BTreeSet<usize>> {
        let mut assumed = tiers[0].clone();
        let new = self.new_part(goal, formula, tiers[0]);
        let is_easy = |part: Term| {
            part == Term::TRUE || self.asks(&focused(&self.formulas(goal, tiers[0], part)), Attempt::QUICK)
        };
        let parts = if is_easy(new) { Vec::new() } else { new.parts() };
        let is_hard = |group: &&[Term]| group.len() == parts.len() || !is_easy(all(group.iter().copied()));
        for part in parts.chunks(GROUP).filter(is_hard).flatten() {
            let claims = tiers.iter().find(|claims| self.refutes(&self.formulas(goal, claims, *part)));
            assumed.extend(*claims?);
        }
        Some(assumed)
    }

    /// Formulas that contradict each other if some claims imply a part of a goal.
    fn formulas(&self, goal: &Goal, claims: &BTreeSet<usize>, part: Term) -> Vec<Term> {
        let values = goal.since.map(|world| &self.goals.values[world]);
        let assumed =
            values.into_iter().flat_map(|it| claims.iter().map(|at| it[*at]).chain(it.last().copied()));
        let formulas = self.goals.translator.requirements.iter().copied().chain(assumed).chain([goal.given]);
        formulas.flat_map(Term::conjuncts).chain([!part]).collect()
    }

    fn asks(&self, formulas: &[Term], attempt: Attempt) -> bool {
        let Problem { work, external, .. } = self.problem;
        scratch(|| external.refutes_with(formulas, attempt, &work.afresh())) == Some(true)
    }

    /// Each condition has a limit of its own.
    fn refutes(&self, formulas: &[Term]) -> bool {
        let built_in =
            || self.problem.work.afresh().with_at_most(WORK_OF_CONDITION, |work| refutes(formulas, work));
        let fewer = focused(formulas);
        let mut attempts = Attempt::thorough(formulas[formulas.len() - 1]).into_iter();
        let with_fewer = |attempt| fewer.len() < formulas.len() && self.asks(&fewer, attempt);
        !self.problem.work.is_stopped()
            && (with_fewer(Attempt::FOCUSED)
                || attempts.by_ref().take(2).any(|it| self.asks(formulas, it))
                || with_fewer(Attempt::FOCUSED_AGAIN)
                || attempts.any(|it| self.asks(formulas, it))
                || scratch(built_in) == Some(true))
    }
}

/// Leaves out what is said with quantifiers about values in loops that the last formula does not mention. That mostly distracts a solver.
fn focused(formulas: &[Term]) -> Vec<Term> {
    let of_loops = |formula: &Term| -> BTreeSet<Family> {
        let family = |it: Term| {
            if let Head::Apply(symbol) = it.node().head { Some(symbol.data().family) } else { None }
        };
        formula
            .subterms(|_| true)
            .into_iter()
            .filter_map(family)
            .filter(|it| it.is_called(ASSIGNED))
            .collect()
    };
    let mentioned = formulas.last().map(of_loops).unwrap_or_default();
    let matters =
        |it: &Term| !it.has_quantifier() || of_loops(it).last().is_none_or(|it| mentioned.contains(it));
    formulas.iter().copied().filter(matters).collect()
}
