//! The proof of a system's invariants.

use crate::certificate::Certificate;
use crate::counterexample::explained;
use crate::evaluator::Refusal;
use crate::exact::{self, Certificates, Effort};
use crate::houdini::{Goal, Inductive, inductive};
use crate::inferred;
use crate::options::SearchOptions;
use crate::outcome::{Outcome, Proof, PropertyProof, SearchEnd};
use crate::search::Found;
use crate::structure::{Declared, invariants};
use crate::subject::Subject;
use crate::support::{extended, support};
use crate::vocabulary::votes;
use verdi_hir::hir::Code;

/// The part of the work for a first attempt with only the invariants of votes.
const SHARE_OF_VOTES: f64 = 0.1;

/// Gets the name of each invariant with its certificates.
pub type Certify<'c> = &'c mut dyn FnMut(&str, Certificate);

/// Proves the invariants of a system that are `wanted`. Afterwards, each condition is passed to `certify`.
///
/// The exact translation is tried first. If the invariants are not inductive as they are, [`verdi_infer`] proposes more. If that
/// fails, the search of this crate looks for others, and at last the exact translation is tried for each of them, with all solvers.
///
/// # Errors
/// If nothing is proved, and neither the search nor the exact translation supports the system.
pub fn prove(
    subject: Subject<'_>,
    wanted: &dyn Fn(&str) -> bool,
    search: Option<SearchOptions<'_>>,
    certify: Option<Certify<'_>>,
) -> Result<Proof, Refusal> {
    let exactly = |effort| exact::prove(subject, wanted, effort, certify.is_some());
    let by_patterns = |subject: Subject<'_>, only_votes| {
        let mut certificates = Certificates::new();
        let mut keep = |name: &str, certificate| certificates.push((name.to_owned(), certificate));
        let proof = with_search(subject, wanted, search, only_votes, certify.is_some().then_some(&mut keep));
        (proof, certificates)
    };
    // Elections need counterexamples with many nodes, so their pattern is faster where it fits.
    let by_votes = || {
        votes(subject.program, subject.system, subject.network).first()?;
        let (proof, certificates) = subject
            .work
            .afresh()
            .with_share(SHARE_OF_VOTES, |work| by_patterns(Subject { work, ..subject }, true));
        Some((proof.ok().filter(is_complete)?, certificates))
    };
    let infer = || inferred::prove(subject, wanted, search?, certify.is_some());
    let quick = exactly(Effort::Quick).filter(|(proof, _)| is_complete(proof));
    let (proof, certificates) = match quick.or_else(by_votes).or_else(infer) {
        Some((proof, certificates)) if is_complete(&proof) => (Ok(proof), certificates),
        partial => {
            let (searched, certificates) = by_patterns(subject, false);
            let exact = (!searched.as_ref().is_ok_and(is_complete)).then(|| exactly(Effort::Full)).flatten();
            exact.into_iter().chain(partial).fold((searched, certificates), |best, (other, own)| {
                if_better(other, &best.0).map_or(best, |proof| (Ok(proof), own))
            })
        }
    };
    if let Some(certify) = certify {
        certificates.into_iter().for_each(|(name, certificate)| certify(&name, certificate));
    }
    explained(subject, wanted, search, proof)
}

fn is_complete(proof: &Proof) -> bool {
    proof.proved().count() == proof.properties.len()
}

/// A proof, if it has all that the search has proved, and more. It gets what the search says of the other invariants.
fn if_better(mut proof: Proof, searched: &Result<Proof, Refusal>) -> Option<Proof> {
    let before: Vec<_> = searched.iter().flat_map(Proof::proved).collect();
    if proof.proved().count() <= before.len()
        || !before.iter().all(|name| proof.proved().any(|own| own == *name))
    {
        return None;
    }
    for (at, property) in
        proof.properties.iter_mut().enumerate().filter(|(_, it)| !matches!(it.outcome, Outcome::Proved))
    {
        property.outcome = searched
            .as_ref()
            .map_or_else(|refusal| Outcome::Refused(refusal.clone()), |it| it.properties[at].outcome.clone());
    }
    Some(Proof { search: searched.as_ref().map_or(SearchEnd::NotTried, |it| it.search), ..proof })
}

fn with_search(
    subject: Subject<'_>,
    wanted: &dyn Fn(&str) -> bool,
    search: Option<SearchOptions<'_>>,
    only_votes: bool,
    certify: Option<Certify<'_>>,
) -> Result<Proof, Refusal> {
    let invariants = invariants(&subject.system.members);
    let codes: Vec<&Code> = invariants.iter().map(|declared| declared.code).collect();
    let own: Vec<Goal<'_>> = codes.iter().map(|code| Goal { code, needs: None, is_given: false }).collect();
    let mut result = inductive(subject, &own, &mut |_| {})?;
    let needs_help = |position: &usize| {
        let declared = &invariants[*position];
        wanted(declared.name) && !declared.inductive && !result.proved[*position]
    };
    let open: Vec<usize> = (0..codes.len()).filter(needs_help).collect();
    let open: Vec<usize> = open.into_iter().filter(|position| result.refusals[*position].is_none()).collect();
    let (end, found) = match search {
        Some(search) => support(subject, &open, search, only_votes, &mut result),
        None => (SearchEnd::NotTried, Vec::new()),
    };
    keep_inductive(subject, &invariants, &own, &mut result)?;
    let certified =
        certify.is_none_or(|certify| certify_again(subject, &result, &own, &found, search, certify));
    let properties = invariants.iter().zip(result.outcomes()).filter(|(declared, _)| wanted(declared.name));
    let properties = properties.map(|(declared, outcome)| PropertyProof {
        name: declared.name.clone(),
        span: declared.span,
        outcome,
    });
    let found = found.into_iter().map(|found| found.text).collect();
    Ok(Proof { properties: properties.collect(), found, search: end, certified })
}

/// Gives up the proofs of `inductive` invariants that need others.
pub(crate) fn keep_inductive(
    subject: Subject<'_>,
    invariants: &[Declared<'_>],
    own: &[Goal<'_>],
    result: &mut Inductive,
) -> Result<(), Refusal> {
    let positions: Vec<usize> = (0..own.len()).filter(|position| invariants[*position].inductive).collect();
    if positions.iter().all(|position| !result.proved[*position]) {
        return Ok(());
    }
    let work = subject.work.afresh();
    let goals: Vec<Goal<'_>> = positions.iter().map(|position| own[*position].clone()).collect();
    let alone = inductive(Subject { work: &work, ..subject }, &goals, &mut |_| {})?;
    for ((position, proved), violation) in positions.iter().zip(alone.proved).zip(alone.violations) {
        result.proved[*position] &= proved;
        result.violations[*position] = violation;
    }
    Ok(())
}

/// Repeats a proof and passes on each of its conditions. Returns whether everything was proved again.
fn certify_again(
    subject: Subject<'_>,
    result: &Inductive,
    own: &[Goal<'_>],
    found: &[Found],
    search: Option<SearchOptions<'_>>,
    certify: Certify<'_>,
) -> bool {
    let work = subject.work.afresh();
    let subject = Subject { work: &work, certifies: true, ..subject };
    let names = invariants(&subject.system.members);
    let mut certify = |certificate: Certificate| match names.get(certificate.invariant) {
        None => certify(&format!("found_{}", certificate.invariant + 1 - names.len()), certificate),
        Some(Declared { name, .. }) if result.proved[certificate.invariant] => certify(name, certificate),
        Some(_) => {}
    };
    let again = match search {
        Some(search) if !found.is_empty() => extended(subject, found, own.len(), search, |subject, goals| {
            inductive(subject, goals, &mut certify).ok()
        })
        .flatten(),
        _ => inductive(subject, own, &mut certify).ok(),
    };
    again.is_some_and(|again| {
        (0..own.len()).all(|position| again.proved[position] || !result.proved[position])
    })
}
