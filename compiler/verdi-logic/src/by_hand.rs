//! Proofs by hand. The invariants are inductive together, each lemma follows from them and the lemmas before it, and each `assert` and `keeps`
//! holds where it stands.

mod goals;
mod hints;
mod search;

use crate::induction::{Condition, Problem, WORK_OF_CONDITION};
use crate::logic::smtlib::script;
use crate::logic::{Term, all, give_up, scratch, with_store};
use crate::solver::external::{ExternalSolvers, POLL};
use crate::solver::refutes;
use crate::solver::work::Work;
use crate::translate::{Translator, World, definitions};
use goals::{Aim, Goal, Goals};
use hints::{Core, Fingerprints, Hint, Key};
use search::Way;
use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::panic::resume_unwind;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering::Relaxed};
use std::thread;
use verdi_core::Span;
use verdi_hir::hir::{Code, Proof};

pub use hints::Hints;

/// The most threads that check a proof. Each needs the memory of the whole translation.
const THREADS_MAX: usize = 4;

/// The stack of each. The translation is recursive.
const STACK: usize = 256 << 20;

/// So many parts of a goal are tried together, if the whole is too hard.
const GROUP: usize = 8;

/// How a proof is checked.
#[derive(Clone, Copy, Debug)]
pub struct Checking<'c> {
    /// What earlier checks have found.
    pub hints: &'c Hints,
    /// Whether hints are made for the conditions that have none. That about doubles their time.
    pub with_hints: bool,
    /// Whether findings have their conditions.
    pub with_conditions: bool,
}

/// What was found about a proof.
#[derive(Clone, Debug, Default)]
pub struct Findings {
    /// Those for its claims come first, in their order.
    pub all: Vec<Finding>,
    /// Where the system may have a runtime error. If the `assert`s and `keeps` are proved, it has none elsewhere.
    pub errors: BTreeSet<Span>,
}

/// What was found about a claim, an `assert` or a `keeps`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Finding {
    /// The name of the claim, or else the expression.
    pub span: Span,
    /// Its conditions, if they were asked for and are proved.
    pub conditions: Vec<Condition>,
    /// Why it is not proved, if it is not.
    pub gap: Option<Gap>,
    /// The claims that it has needed and that its `uses` lacks, by position.
    pub unlisted: BTreeSet<usize>,
    /// The hints that have helped, and those that were made.
    pub hints: Hints,
}

impl Finding {
    /// Whether one of its own conditions has failed.
    pub fn is_undecided(&self) -> bool {
        matches!(self.gap, Some(Gap::Undecided(_)))
    }
}

/// Why something is not proved.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Gap {
    /// No solver has proved it in this case.
    Undecided(String),
    /// Its conditions use the finding at this position, which is not proved.
    RestsOn(usize),
}

/// Checks the proof of a system. `progress` is told the number of a finding that is begun, from 1, and how many there are.
///
/// # Errors
/// As [`prove`](crate::prove).
pub fn prove_by_hand(
    problem: Problem<'_>,
    options: Checking<'_>,
    progress: &dyn Fn(usize, usize),
) -> Result<Findings, &'static str> {
    let proof = problem.system.members.proof.as_deref().ok_or("a system without a proof")?;
    let Problem { program, system, network, arguments, time, work, external } = problem;
    let (solvers, next, is_over) = (external.chosen(), AtomicUsize::new(0), AtomicBool::new(false));
    // Terms belong to a thread, so each makes the same translation.
    let help = || {
        let (stop, external) = (|| is_over.load(Relaxed), &ExternalSolvers::new(&solvers));
        let problem =
            Problem { program, system, network, arguments, time, work: &Work::new(&stop), external };
        let checked = with_store(|| Checker::new(problem, proof, options).take_turns(&next, &|_, _| {}));
        (checked.unwrap_or_default(), external.trusted())
    };
    thread::scope(|scope| {
        let threads = thread::available_parallelism().map_or(1, usize::from).min(THREADS_MAX);
        let spawn = |_| thread::Builder::new().stack_size(STACK).spawn_scoped(scope, help).ok();
        let helpers: Vec<_> = (1..threads).filter_map(spawn).collect();
        let findings = with_store(|| {
            let checker = Checker::new(problem, proof, options);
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
            Findings { all: checker.findings(checked), errors: checker.goals.errors.clone() }
        });
        is_over.store(true, Relaxed);
        findings
    })
}

/// Checks some claims, `assert`s and `keeps` as if all others were true, which proves nothing. They are chosen by their [spans](Finding::span).
///
/// # Errors
/// As [`prove`](crate::prove).
pub fn check_alone(
    problem: Problem<'_>,
    options: Checking<'_>,
    is_chosen: &dyn Fn(Span) -> bool,
) -> Result<Vec<Finding>, &'static str> {
    let proof = problem.system.members.proof.as_deref().ok_or("a system without a proof")?;
    with_store(|| {
        let checker = Checker::new(problem, proof, options);
        let chosen = (0..checker.goals.of.len()).filter(|at| is_chosen(checker.goals.of[*at].0));
        chosen.map(|at| checker.check(at, &checker.usable(at).collect()).0).collect()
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
    /// Whether a hint has helped.
    pub is_hinted: bool,
}

/// Translates all conditions of a proof, and tries some of them, for tests of a proof that takes minutes.
/// `choose` gets the number of conditions that need a solver, and returns positions among them.
///
/// # Errors
/// As [`prove`](crate::prove), and if a condition has no formula.
pub fn sample_by_hand(
    problem: Problem<'_>,
    hints: &Hints,
    choose: impl FnOnce(usize) -> Vec<usize>,
) -> Result<Vec<Sampled>, &'static str> {
    let proof = problem.system.members.proof.as_deref().ok_or("a system without a proof")?;
    with_store(|| {
        let checker =
            Checker::new(problem, proof, Checking { hints, with_hints: false, with_conditions: false });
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
            let (is_proved, is_hinted) = (finding.gap.is_none(), finding.hints.has_core());
            Sampled { span: finding.span, title: goal.title.clone(), is_proved, is_hinted }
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

struct Checker<'c> {
    problem: Problem<'c>,
    proof: &'c Proof,
    goals: Goals<'c>,
    options: Checking<'c>,
    /// Those of the finding that is being checked.
    hints: RefCell<Hints>,
}

/// A goal, with the claims that it may assume.
#[derive(Clone, Copy)]
struct Case<'c> {
    goal: &'c Goal,
    /// Those that a solver gets first.
    listed: &'c BTreeSet<usize>,
    left: &'c BTreeSet<usize>,
}

impl Case<'_> {
    fn key(self, part: Term) -> Key {
        Fingerprints::default().of_condition(&self.goal.title, part)
    }
}

/// A finding, and the claims that its conditions have assumed.
type Checked = (Finding, BTreeSet<usize>);

impl<'c> Checker<'c> {
    fn new(problem: Problem<'c>, proof: &'c Proof, options: Checking<'c>) -> Self {
        let goals = Goals::new(problem, proof);
        if problem.work.with_at_most(WORK_OF_CONDITION, |work| refutes(&goals.translator.requirements, work))
        {
            give_up("requirements that no instance fulfils");
        }
        Self { problem, proof, goals, options, hints: RefCell::default() }
    }

    /// Checks those that no other thread has taken, as if all claims were true.
    fn take_turns(&self, next: &AtomicUsize, progress: &dyn Fn(usize, usize)) -> BTreeMap<usize, Checked> {
        let turns = std::iter::repeat_with(|| next.fetch_add(1, Relaxed));
        let turns = turns
            .take_while(|at| *at < self.goals.of.len())
            .inspect(|at| progress(at + 1, self.goals.of.len()));
        turns.map(|at| (at, self.check(at, &self.usable(at).collect()))).collect()
    }

    /// Takes back what rests on something that is not proved. Unless its `uses` lists that, it is tried again with the claims that are left.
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
                let may_retry =
                    !essential.contains(&lost) && self.listed(at).is_none_or(|it| !it.contains(&lost));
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

    /// Whether a finding is an obligation that the proof does not spell out, and so has no `uses`.
    fn is_implicit(&self, at: usize) -> bool {
        at >= self.proof.claims.len() && !self.proof.uses.contains_key(&self.goals.of[at].0)
    }

    /// Those of them that it `uses`, if it says so.
    fn listed(&self, at: usize) -> Option<BTreeSet<usize>> {
        if self.is_implicit(at) {
            return Some(BTreeSet::new());
        }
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
        let listed = &self.listed(at).unwrap_or_else(|| left.clone());
        let (mut conditions, mut gap, mut used) = (Vec::new(), None, BTreeSet::new());
        for goal in goals {
            let proved = scratch(|| {
                let formula = self.formula(at, goal);
                let assumed = self.assumed_for(Case { goal, listed, left }, formula)?;
                let is_kept = self.options.with_conditions && formula != Term::TRUE;
                let script = is_kept.then(|| script(&self.formulas(goal, &assumed, formula)));
                Some((assumed, script))
            });
            let Some((assumed, script)) = proved.flatten() else {
                gap = Some(Gap::Undecided(goal.title.clone()));
                break;
            };
            conditions.extend(script.map(|script| Condition { title: goal.title.clone(), script }));
            used.extend(assumed);
        }
        let unlisted = if self.is_implicit(at) { BTreeSet::new() } else { &used - listed };
        let span = self.goals.of[at].0;
        (Finding { span, conditions, gap, unlisted, hints: self.hints.take() }, used)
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

    /// The claims with which a goal is proved, if it is.
    fn assumed_for(&self, case: Case<'_>, formula: Term) -> Option<BTreeSet<usize>> {
        let mut assumed = case.listed.clone();
        let new = self.new_part(case.goal, formula, case.listed);
        let mut is_easy = |part: Term| self.at_once(case, part).map(|more| assumed.extend(more)).is_some();
        let parts = if is_easy(new) { Vec::new() } else { new.parts() };
        let is_hard = |group: &&[Term]| group.len() == parts.len() || !is_easy(all(group.iter().copied()));
        let hard = Vec::from_iter(parts.chunks(GROUP).filter(is_hard).flatten());
        for part in hard {
            assumed.extend(self.by_hint(case, *part).or_else(|| self.by_search(case, *part))?);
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

    /// The claims with which a part of a goal is proved by a hint, or with little work.
    fn at_once(&self, case: Case<'_>, part: Term) -> Option<BTreeSet<usize>> {
        if let Some(claims) = (part == Term::TRUE).then(BTreeSet::new).or_else(|| self.by_hint(case, part)) {
            return Some(claims);
        }
        let (key, formulas) = (case.key(part), self.formulas(case.goal, case.listed, part));
        let is_split = self.options.hints.of(key).any(|it| *it == Hint::Split);
        if is_split || !Way::QUICK.refutes(&formulas, self.problem) {
            self.hints.borrow_mut().insert(key, Hint::Split);
            return None;
        }
        self.record(case, part, case.listed, Way::QUICK);
        Some(case.listed.clone())
    }

    /// The same by a hint alone.
    fn by_hint(&self, case: Case<'_>, part: Term) -> Option<BTreeSet<usize>> {
        let key = case.key(part);
        self.options.hints.of(key).find_map(|hint| {
            let core = match hint {
                Hint::Split => return None,
                Hint::Core(core) => core,
                Hint::BuiltIn => {
                    let is_proved =
                        Way::BuiltIn.refutes(&self.formulas(case.goal, case.listed, part), self.problem);
                    return is_proved.then(|| {
                        self.hints.borrow_mut().insert(key, Hint::BuiltIn);
                        case.listed.clone()
                    });
                }
            };
            let named = case.left.iter().filter(|at| core.claims.contains(&self.proof.claims[**at].name));
            let claims: BTreeSet<usize> = case.listed.iter().chain(named).copied().collect();
            if claims != *case.listed
                && Way::QUICK.refutes(&self.formulas(case.goal, case.listed, part), self.problem)
            {
                return None;
            }
            core.refutes(&self.formulas(case.goal, &claims, part), self.problem).then(|| {
                self.hints.borrow_mut().insert(key, hint.clone());
                claims
            })
        })
    }

    /// The same with all the work that a part may take: with the claims that are listed, or else with few more.
    fn by_search(&self, case: Case<'_>, part: Term) -> Option<BTreeSet<usize>> {
        let with = |claims: &BTreeSet<usize>| self.formulas(case.goal, claims, part);
        let has_more = !case.left.is_subset(case.listed);
        let proved = |claims: BTreeSet<usize>| {
            Way::find(&with(&claims), has_more, self.problem).map(|way| (claims, way))
        };
        let with_more = || {
            let (all, way) = proved(case.left.clone())?;
            let likely = way.core(&with(&all), self.problem).map(|core| self.claims_in(case, &core));
            let (mut claims, way) = likely.and_then(proved).unwrap_or((all, way));
            for unlisted in &claims - case.listed {
                let fewer = &claims - &BTreeSet::from([unlisted]);
                if way.refutes(&with(&fewer), self.problem) {
                    claims = fewer;
                }
            }
            Some((claims, way))
        };
        let (claims, way) = proved(case.listed.clone()).or_else(|| has_more.then(with_more)?)?;
        self.record(case, part, &claims, way);
        Some(claims)
    }

    /// The claims that are listed, and those that seem to be in a core.
    fn claims_in(&self, case: Case<'_>, core: &Core) -> BTreeSet<usize> {
        let (values, mut fingerprints) =
            (case.goal.since.map(|it| &self.goals.values[it]), Fingerprints::default());
        let is_in_core = |at: &&usize| {
            let mut facts = values.into_iter().flat_map(|values| values[**at].conjuncts());
            facts.any(|fact| core.facts.contains(&fingerprints.of_fact(fact)))
        };
        case.left.iter().filter(is_in_core).chain(case.listed).copied().collect()
    }

    /// Makes a hint of the way in which some claims have proved a part, if hints are wanted.
    fn record(&self, case: Case<'_>, part: Term, claims: &BTreeSet<usize>, way: Way) {
        let core = || way.core(&self.formulas(case.goal, claims, part), self.problem);
        if let Some(core) = self.options.with_hints.then(core).flatten() {
            let claims =
                claims.difference(case.listed).map(|at| self.proof.claims[*at].name.clone()).collect();
            self.hints.borrow_mut().settle(case.key(part), Hint::Core(Core { claims, ..core }));
        } else if matches!(way, Way::BuiltIn) && claims == case.listed {
            self.hints.borrow_mut().settle(case.key(part), Hint::BuiltIn);
        }
    }
}
