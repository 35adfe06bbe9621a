//! Proofs by hand. The invariants are inductive together, each lemma follows from them and the lemmas before it, and each `assert` and `keeps`
//! holds where it stands.

use crate::induction::{Condition, Problem, WORK_OF_CONDITION, routes_of};
use crate::logic::smtlib::script;
use crate::logic::{Sort, Term, all, forall, give_up, with_store};
use crate::solver::external::Attempt;
use crate::solver::refutes;
use crate::translate::{Assertion, Obligations, Step, Translator, World, definitions};
use crate::value::Type;
use std::collections::BTreeSet;
use verdi_core::Span;
use verdi_hir::hir::{Code, Proof, ProofClaim};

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
    /// No solver has proved this condition.
    Undecided(Condition),
    /// Its conditions use the finding at this position, which is not proved.
    RestsOn(usize),
}

/// Checks the proof of a system. The findings for its claims come first, in their order.
///
/// # Errors
/// As [`prove`](crate::prove).
pub fn prove_by_hand(problem: Problem<'_>, with_conditions: bool) -> Result<Vec<Finding>, &'static str> {
    let proof = problem.system.members.proof.as_deref().ok_or("a system without a proof")?;
    with_store(|| {
        let work = problem.work.afresh();
        let goals = Goals::new(Problem { work: &work, ..problem }, proof);
        if work.with_at_most(WORK_OF_CONDITION, |work| refutes(&goals.requirements, work)) {
            give_up("requirements that no instance fulfils");
        }
        Checker { problem, proof, goals, with_conditions }.findings()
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
    formula: Term,
}

struct Goals {
    requirements: Vec<Term>,
    /// For each world in which claims are assumed: their values, and then the routes of packets.
    values: Vec<Vec<Term>>,
    /// Those of each claim, and then of each `assert` and `keeps`.
    of: Vec<(Span, Vec<Goal>)>,
}

impl Goals {
    fn new(problem: Problem<'_>, proof: &Proof) -> Self {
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
                false => Vec::from_iter(steps.iter().map(|Step { title, since, given, after }| Goal {
                    title: title.clone(),
                    since: *since,
                    given: *given,
                    formula: translator.holds(&claim.code, after),
                })),
            };
            of.push((claim.span, goals));
        }
        for Assertion { span, title, since, given, goal } in assertions {
            let known = of[proof.claims.len()..].iter().position(|it| it.0 == span);
            let at = known.map_or(of.len(), |at| at + proof.claims.len());
            of.extend(known.is_none().then_some((span, Vec::new())));
            of[at].1.push(Goal { title, since, given, formula: goal });
        }
        Self { requirements: translator.requirements, values, of }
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
        formula: holds.replace(&[(smaller, own)]),
    }
}

struct Checker<'c> {
    problem: Problem<'c>,
    proof: &'c Proof,
    goals: Goals,
    with_conditions: bool,
}

impl Checker<'_> {
    fn findings(&self) -> Vec<Finding> {
        let (claims, count) = (&self.proof.claims, self.goals.of.len());
        // The translation has taken these for granted.
        let essential = (0..count).filter(|at| claims.get(*at).is_none_or(|it| !definitions(it).is_empty()));
        let essential: BTreeSet<usize> = essential.collect();
        let finding = |(span, _): &(Span, _)| Finding { span: *span, conditions: Vec::new(), gap: None };
        let mut findings: Vec<Finding> = self.goals.of.iter().map(finding).collect();
        let (mut used, mut is_settled) = (vec![None::<BTreeSet<usize>>; count], false);
        while !std::mem::replace(&mut is_settled, true) {
            for at in 0..count {
                let is_open = |other: &usize| findings[*other].gap.is_some();
                let lost = used[at].as_ref().map(|used| essential.iter().chain(used).copied().find(is_open));
                match lost {
                    _ if is_open(&at) => continue,
                    Some(None) => continue,
                    Some(Some(lost)) if essential.contains(&lost) || self.listed(at).is_some() => {
                        findings[at].gap = Some(Gap::RestsOn(lost));
                    }
                    _ => {
                        let left = self.usable(at).filter(|it| !is_open(it)).collect();
                        used[at] = Some(self.check(at, &left, &mut findings[at]));
                    }
                }
                is_settled = false;
            }
        }
        findings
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

    /// Tries the conditions of a finding with the claims that it lists, and then with all that are `left`. Returns those that were assumed.
    fn check(&self, at: usize, left: &BTreeSet<usize>, finding: &mut Finding) -> BTreeSet<usize> {
        let (listed, mut used) = (self.listed(at), BTreeSet::new());
        let tiers: Vec<&BTreeSet<usize>> = listed.iter().chain([left]).collect();
        finding.conditions.clear();
        for goal in &self.goals.of[at].1 {
            let condition =
                |formulas: &[Term]| Condition { title: goal.title.clone(), script: script(formulas) };
            let (mut assumed, first) = (BTreeSet::new(), self.formulas(goal, tiers[0], Term::FALSE));
            let new = all(goal.formula.conjuncts().into_iter().filter(|it| !first.contains(it)));
            let is_quick =
                new == Term::TRUE || self.asks(&self.formulas(goal, tiers[0], new), Attempt::QUICK);
            assumed.extend(tiers[0]);
            for part in if is_quick { Vec::new() } else { new.parts() } {
                match tiers.iter().find(|claims| self.refutes(&self.formulas(goal, claims, part))) {
                    Some(claims) => assumed.extend(*claims),
                    None => {
                        finding.gap = Some(Gap::Undecided(condition(&self.formulas(goal, tiers[0], part))));
                        return used;
                    }
                }
            }
            let is_kept = self.with_conditions && goal.formula != Term::TRUE;
            finding
                .conditions
                .extend(is_kept.then(|| condition(&self.formulas(goal, &assumed, goal.formula))));
            used.extend(assumed);
        }
        used
    }

    /// Formulas that contradict each other if some claims imply a part of a goal.
    fn formulas(&self, goal: &Goal, claims: &BTreeSet<usize>, part: Term) -> Vec<Term> {
        let values = goal.since.map(|world| &self.goals.values[world]);
        let assumed =
            values.into_iter().flat_map(|it| claims.iter().map(|at| it[*at]).chain(it.last().copied()));
        let formulas = self.goals.requirements.iter().copied().chain(assumed).chain([goal.given]);
        formulas.flat_map(Term::conjuncts).chain([!part]).collect()
    }

    fn asks(&self, formulas: &[Term], attempt: Attempt) -> bool {
        self.problem.external.refutes_with(formulas, attempt, &self.problem.work.afresh())
    }

    /// Each condition has a limit of its own.
    fn refutes(&self, formulas: &[Term]) -> bool {
        let built_in =
            || self.problem.work.afresh().with_at_most(WORK_OF_CONDITION, |work| refutes(formulas, work));
        !self.problem.work.is_stopped()
            && (Attempt::THOROUGH.iter().any(|it| self.asks(formulas, *it)) || built_in())
    }
}
