//! The proof of a system's invariants.

use crate::Refusal;
use crate::counterexample::explain;
use crate::exact::{Effort, Query, ROUTES, certify_all};
use crate::inferred::{self, Supported};
use crate::options::SearchOptions;
use crate::outcome::{Outcome, Proof, PropertyProof, SearchEnd};
use crate::structure::{Declared, invariants};
use crate::subject::Subject;
use verdi_logic::Condition;

/// Gets the name of each invariant that is proved, with its conditions.
pub type Certify<'c> = &'c mut dyn FnMut(&str, &[Condition]);

/// Proves the invariants of a system that are `wanted`. If they are not inductive as they are, [`verdi_infer`] proposes more. Afterwards, the
/// conditions are passed to `certify`.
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
    let mut end = if search.is_some() { SearchEnd::Complete } else { SearchEnd::NotTried };
    if goals.is_empty() {
        return Ok(Proof { properties: Vec::new(), found: Vec::new(), search: end });
    }
    let query = Query { wanted, effort: Effort::Quick, uses: &[], with_conditions: certify.is_some() };
    let alone =
        |effort| Query { effort, ..query }.ask(subject).map(|proof| Supported { proof, found: Vec::new() });

    // A large system gets one attempt: each translation takes seconds, and no finite scope can hold it.
    let is_large = search.is_some() && subject.with_problem(verdi_logic::is_too_large);
    if let Some(search) = search.filter(|_| is_large) {
        (search.on_too_large)();
        end = SearchEnd::TooLarge;
    }

    let mut best = alone(if is_large { Effort::Full } else { Effort::Quick })?;
    if let Some(search) = search.filter(|_| !is_large && best.count(&goals) < goals.len()) {
        end = inferred::improve(&mut best, subject, query, search);
    }
    if !is_large && best.count(&goals) < goals.len() {
        best.improve(alone(Effort::Full)?, &goals);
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
    let mut proof =
        Proof { properties: goals.iter().map(property).collect(), found: best.found, search: end };
    if !is_large {
        explain(subject, search, &mut proof);
    }
    Ok(proof)
}
