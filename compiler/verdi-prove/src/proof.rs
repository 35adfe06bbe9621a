//! The proof of a system's invariants.

use crate::certificate::Certificate;
use crate::evaluator::Refusal;
use crate::houdini::{Goal, Inductive, inductive};
use crate::options::SearchOptions;
use crate::outcome::{Proof, PropertyProof, SearchEnd};
use crate::search::Found;
use crate::subject::Subject;
use crate::support::support;
use smol_str::SmolStr;
use std::collections::BTreeSet;
use verdi_core::Span;
use verdi_hir::hir::{self, Code, PropertyKind};

/// Gets the name of each invariant with its certificates.
pub type Certify<'c> = &'c mut dyn FnMut(&str, Certificate);

/// Proves the invariants of a system that are `wanted`. Afterwards, each condition is passed to `certify`.
///
/// # Errors
/// If its handlers or the network cannot be translated.
pub fn prove(
    subject: Subject<'_>,
    wanted: &dyn Fn(&str) -> bool,
    search: Option<SearchOptions<'_>>,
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
        Some(search) => support(subject, &open, search, &mut result),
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

/// The invariants that the proofs of some need, with those that these need.
pub(crate) fn needed(result: &Inductive, of: impl Iterator<Item = usize>) -> BTreeSet<usize> {
    let mut needed = BTreeSet::new();
    let mut open: Vec<usize> = of.filter(|position| result.proved[*position]).collect();
    while let Some(position) = open.pop() {
        if needed.insert(position) {
            open.extend(result.uses[position].iter().copied());
        }
    }
    needed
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

/// A declared invariant.
#[derive(Clone, Copy)]
pub(crate) struct Declared<'s> {
    pub(crate) name: &'s SmolStr,
    pub(crate) span: Span,
    pub(crate) code: &'s Code,
    /// Whether no other invariants may help to prove it but those that are inductive, too.
    inductive: bool,
}

/// The invariants of a system or transformer.
pub(crate) fn invariants(members: &hir::Members) -> Vec<Declared<'_>> {
    let declared = members.properties.iter();
    let invariants = declared.filter_map(|property| match &property.kind {
        PropertyKind::Invariant { code, inductive } => {
            Some(Declared { name: &property.name, span: property.span, code, inductive: *inductive })
        }
        PropertyKind::LeadsTo(..) | PropertyKind::Eventually(..) => None,
    });
    invariants.collect()
}

/// Proves the first `declared` invariants with others. Returns those that are needed.
pub(crate) fn confirm(
    subject: Subject<'_>,
    found: &[Found],
    declared: usize,
    search: SearchOptions<'_>,
) -> Option<(Inductive, Vec<Found>)> {
    let prove = |subject: Subject<'_>, goals: &[Goal<'_>]| inductive(subject, goals, &mut |_| {}).ok();
    let result = extended(subject, found, declared, search, prove)??;
    let needed = needed(&result, 0..declared);
    let found = found.iter().enumerate().filter(|(position, _)| needed.contains(&(declared + position)));
    let found = found.map(|(_, found)| found.clone()).collect();
    Some((result, found))
}

pub(crate) fn texts_of(found: &[Found]) -> Vec<String> {
    found.iter().map(|found| found.text.clone()).collect()
}

/// Calls `f` with the first `declared` invariants and others, which are read from their text.
pub(crate) fn extended<T>(
    subject: Subject<'_>,
    found: &[Found],
    declared: usize,
    search: SearchOptions<'_>,
    f: impl FnOnce(Subject<'_>, &[Goal<'_>]) -> T,
) -> Option<T> {
    let texts = texts_of(found);
    let program = (search.extend)(&texts)?;
    let system = subject.system_in(&program)?;
    let extended =
        Subject { program: &program, system, network: &program.networks[search.network], ..subject };
    let goals =
        invariants(&system.members).into_iter().enumerate().map(|(position, Declared { code, .. })| {
            let needs = position.checked_sub(declared).and_then(|it| found[it].needs.as_ref()).map(|needs| {
                let others = texts.iter().enumerate().filter(|(_, text)| needs.contains(*text));
                (0..declared).chain(others.map(|(at, _)| declared + at)).collect()
            });
            Goal { code, needs, is_given: false }
        });
    Some(f(extended, &goals.collect::<Vec<_>>()))
}
