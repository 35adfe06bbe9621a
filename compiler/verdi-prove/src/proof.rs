//! The proof of a system's invariants.

use crate::Refusal;
use crate::counterexample::{Obstacles, blame, explain};
use crate::exact::{Effort, Query, ROUTES, certify_all};
use crate::inferred::{self, Supported};
use crate::options::SearchOptions;
use crate::outcome::{Obstacle, Outcome, Proof, PropertyProof, SearchEnd};
use crate::structure::{Declared, invariants};
use crate::subject::Subject;
use verdi_logic::Condition;

/// Gets the name of each invariant that is proved, with its conditions.
pub type Certify<'c> = &'c mut dyn FnMut(&str, &[Condition]);

/// Proves the invariants of a system that are `wanted`. If they are not inductive as they are, the steps that
/// violate them are found, and then [`verdi_infer`] proposes more. Afterwards, the conditions are passed to
/// `certify`.
///
/// # Errors
/// The system cannot be translated.
pub fn prove(
    subject: Subject<'_>,
    wanted: &dyn Fn(&str) -> bool,
    search: Option<SearchOptions<'_>>,
    certify: Option<Certify<'_>>,
) -> Result<Proof, Refusal> {
    let declared = invariants(&subject.system.members);
    let goals: Vec<usize> = (0..declared.len()).filter(|at| wanted(declared[*at].name)).collect();
    let end = if search.is_some() { SearchEnd::Complete } else { SearchEnd::NotTried };
    let mut proof = Proof { properties: Vec::new(), found: Vec::new(), search: end, found_for_claimed: None };
    if goals.is_empty() {
        return Ok(proof);
    }
    let with_conditions = certify.is_some();
    let query = Query { wanted, given_up: &[], effort: Effort::Quick, uses: &[], with_conditions };

    // A large system gets one attempt: each translation takes seconds, and no finite scope can hold it.
    let is_large = search.is_some() && subject.with_problem(verdi_logic::is_too_large);
    if let Some(search) = search.filter(|_| is_large) {
        (search.on_too_large)();
        proof.search = SearchEnd::TooLarge;
    }

    let mut best =
        as_written(subject, Query { effort: if is_large { Effort::Full } else { Effort::Quick }, ..query })?;
    let is_open = |best: &Supported| !is_large && best.count(&goals) < goals.len();
    if let Some(search) = search.filter(|_| is_open(&best)) {
        inferred::remember(&mut best, search.remembered, subject, query, search);
    }

    let mut blamed = Obstacles::new();
    if is_open(&best) {
        if let Some(search) = search {
            let names = Vec::from_iter(goals.iter().map(|at| declared[*at].name.as_str()));
            blamed = blame(subject, None, &names, search.on_blame);
        }
        let given_up = hopeless(&declared, &blamed);
        let rest = Query { given_up: &given_up, ..query };
        let may_gain = |best: &Supported| {
            let is_left = |at: &usize| !given_up.contains(&declared[*at].name.as_str());
            goals.iter().any(|at| is_left(at) && !best.proof.verdicts[*at].is_proved())
        };

        // The search may be stopped, so what needs none is proved first.
        if !given_up.is_empty() && may_gain(&best) {
            best.improve(as_written(subject, rest)?, &goals);
        }
        if let Some(search) = search.filter(|it| !it.only_remembers) {
            (proof.search, proof.found_for_claimed) =
                inferred::improve_by_stages(&mut best, subject, query, search);
        }
        if may_gain(&best) {
            best.improve(as_written(subject, Query { effort: Effort::Full, ..rest })?, &goals);
        }
    }

    if let Some(certify) = certify {
        let found = (1..).map(|number| format!("found_{number}"));
        let names =
            Vec::from_iter(declared.iter().map(|it| it.name.to_string()).chain(found.take(best.found.len())));
        certify_all(
            names.iter().map(String::as_str).zip(&best.proof.verdicts).chain([(ROUTES, &best.proof.routes)]),
            certify,
        );
    }
    let property = |at: &usize| {
        let (Declared { name, span, .. }, is_proved) = (declared[*at], best.proof.verdicts[*at].is_proved());
        PropertyProof {
            name: name.clone(),
            span,
            outcome: if is_proved { Outcome::Proved } else { Outcome::Open(None) },
        }
    };
    proof.properties = goals.iter().map(property).collect();
    proof.found = best.found;
    if !is_large {
        explain(subject, search, blamed, &mut proof);
    }
    Ok(proof)
}

fn as_written(subject: Subject<'_>, query: Query<'_>) -> Result<Supported, Refusal> {
    query.ask(subject).map(|proof| Supported { proof, found: Vec::new() })
}

/// The blamed invariants, unless some of them may still help: one that fails to be `inductive` may be proved
/// together with those that need not be.
fn hopeless<'d>(declared: &[Declared<'d>], blamed: &Obstacles) -> Vec<&'d str> {
    let has_step =
        |it: &&Declared<'_>| matches!(blamed.get(it.name), Some(Obstacle::Step(_) | Obstacle::RestsOn(_)));
    let broken = Vec::from_iter(declared.iter().filter(has_step));
    let may_help = broken.iter().any(|it| it.inductive) && !declared.iter().all(|it| it.inductive);
    broken.iter().filter(|_| !may_help).map(|it| it.name.as_str()).collect()
}
