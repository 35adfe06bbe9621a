//! What a proof by hand has to show.

use crate::induction::{Problem, routes_of};
use crate::logic::{Sort, Term, forall};
use crate::translate::{Assertion, Obligations, Step, Translator, World};
use crate::value::Type;
use std::collections::BTreeSet;
use verdi_core::Span;
use verdi_hir::hir::{Proof, ProofClaim};

/// Something to prove in one case.
pub(super) struct Goal {
    pub(super) title: String,
    /// See [`Step::since`].
    pub(super) since: Option<usize>,
    pub(super) given: Term,
    pub(super) aim: Aim,
}

/// What a goal says.
pub(super) enum Aim {
    Formula(Term),
    /// Its claim holds after the step at this position. These formulas are large together, so each is made when it is needed.
    After(usize),
}

pub(super) struct Goals<'g> {
    pub(super) translator: Translator<'g>,
    pub(super) steps: Vec<Step>,
    /// For each world in which claims are assumed: their values, and then the routes of packets.
    pub(super) values: Vec<Vec<Term>>,
    /// Those of each claim, and then of each `assert` and `keeps`.
    pub(super) of: Vec<(Span, Vec<Goal>)>,
    /// See [`Findings::errors`](super::Findings::errors).
    pub(super) errors: BTreeSet<Span>,
}

impl<'g> Goals<'g> {
    pub(super) fn new(problem: Problem<'g>, proof: &Proof) -> Self {
        let mut translator = Translator::for_proof(problem);
        let before = translator.any_world();
        translator.obligations.worlds.push(before.clone());
        translator.errors = Some(BTreeSet::new());
        let mut steps: Vec<Step> =
            [translator.start()].into_iter().chain(translator.steps(&before)).collect();
        translator.demand_contracts(&before);
        let errors = translator.errors.take().unwrap_or_default();
        let Obligations { assertions, parts, worlds } = std::mem::take(&mut translator.obligations);
        steps.extend(parts);
        let has_routes = problem.system.members.kinds.len() > 1 || problem.system.written.is_some();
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
        Self { translator, steps, values, of, errors }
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
