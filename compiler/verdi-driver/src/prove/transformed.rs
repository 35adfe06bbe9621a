//! Transformed systems: what is proved of the subject holds for them, too, if the transformer is proved for any subject.

use super::certificates::{Certified, with_certificates};
use super::solvers::with_solvers;
use super::subject::Target;
use super::{ProofReport, ProofRow, ProofVerdict, ProveOptions};
use crate::check::refinement::claim_name;
use crate::reporter::Reporter;
use crate::session::Session;
use anyhow::bail;
use smol_str::SmolStr;
use verdi_hir::hir::{
    Check, Program, Property, PropertyKind, Subject, System, SystemId, Transformer, TransformerId,
};
use verdi_prove::{
    ExternalSolvers, Outcome, Refusal, SearchEnd, TransformerProof, is_within, prove_transformer, small_check,
};

/// The proof of a transformed system, from those of its transformer and its subject. The inner error says why there is none, if the
/// system is transformed.
pub(super) fn prove_transformed(
    session: &Session,
    target: &Target<'_>,
    options: &ProveOptions,
    external: &ExternalSolvers,
    reporter: &mut dyn Reporter,
) -> anyhow::Result<Result<ProofReport, Option<String>>> {
    let program = &session.program;
    let system = &program.systems[target.system];
    let Some((transformer, subject)) = system.transformed else { return Ok(Err(None)) };
    let (declared, inner) = (&program.transformers[transformer], &program.systems[subject]);
    let network = &program.networks[target.network];
    if !declared.to.is_some_and(|to| to == target.network || is_within(network, &program.networks[to])) {
        let for_others = declared.to.map(|to| {
            format!("`{}` is for `{}`, not for this network.", declared.name, program.networks[to].name)
        });
        return Ok(Err(for_others));
    }
    let (proof, certified) = prove_for_any(program, transformer, options, external, reporter)?;
    let proof = match carries(proof, &declared.name, inner) {
        Ok(proof) => proof,
        Err(why) => return Ok(Err(Some(why))),
    };
    // The transformer's properties come first, then those of the subject.
    let (own, lifted) = system.members.properties.split_at(declared.members.properties.len());
    let own: Vec<&Property> = own.iter().filter(|property| target.wants(&property.name)).collect();
    let lifted: Vec<(&Property, &Property)> =
        lifted.iter().zip(&inner.members.properties).filter(|(outer, _)| target.wants(&outer.name)).collect();
    let of_transformer = match (declared.machine, own.is_empty()) {
        (true, _) if lifted.is_empty() => return Ok(Err(None)),
        (true, false) => Some(prove_own(session, target, &own, options, external, reporter)?),
        _ => None,
    };
    let check = Check { subject: inner_subject(&target.check.subject, subject), ..target.check.clone() };
    let check = small_check(program, inner, &check, 2);
    let names = lifted.iter().map(|(_, property)| &property.name);
    let of_subject = match lifted.is_empty() {
        true => None,
        false => Some(super::prove(
            session,
            &Target::of(subject, proof.from, &check, names),
            options,
            external,
            reporter,
        )?),
    };
    let lifted = lifted.iter().map(|(outer, inner)| ProofRow {
        name: outer.name.clone(),
        verdict: lifted_verdict(of_subject.as_ref(), inner),
    });
    let lifted: Vec<ProofRow> = lifted.collect();
    // A run of the subject that violates an invariant is not one of this system.
    if lifted.iter().any(|row| matches!(row.verdict, ProofVerdict::Violated)) {
        return Ok(Err(Some(format!("An invariant of {} does not hold by itself.", inner.name))));
    }
    let own = own.iter().map(|property| ProofRow {
        name: property.name.clone(),
        verdict: own_verdict(&proof, of_transformer.as_ref(), &property.name),
    });
    let others = target.others().map(|(name, span, what)| ProofRow {
        name: name.clone(),
        verdict: ProofVerdict::Refused(span, what.to_owned()),
    });
    let properties = own.chain(lifted).chain(others).collect();
    let note = note(declared, &inner.name, &program.networks[proof.from].name);
    let report = of_subject.unwrap_or_else(|| ProofReport {
        search: SearchEnd::NotTried,
        ..ProofReport::new(&inner.name, inner.span, &network.name)
    });
    let (certified_own, counterexample) = match of_transformer {
        Some(own) => (own.certified, own.counterexample),
        None => (certified, None),
    };
    Ok(Ok(ProofReport {
        certified: together(certified_own, report.certified),
        system: system.name.clone(),
        network: network.name.clone(),
        properties,
        // One of the subject would be no run of this system.
        counterexample,
        notes: report.notes.iter().cloned().chain([note]).collect(),
        ..report
    }))
}

/// Proves invariants of a transformer that takes a machine. They may depend on the machine, so they are proved for this one.
fn prove_own(
    session: &Session,
    target: &Target<'_>,
    own: &[&Property],
    options: &ProveOptions,
    external: &ExternalSolvers,
    reporter: &mut dyn Reporter,
) -> anyhow::Result<ProofReport> {
    let names = own.iter().map(|property| &property.name);
    let target = Target::of(target.system, target.network, target.check, names);
    super::prove_directly(session, &target, options, external, Vec::new(), reporter)
}

/// The verdict on an invariant of a transformer: the one for this system, if there is one.
fn own_verdict(proof: &TransformerProof, report: Option<&ProofReport>, name: &SmolStr) -> ProofVerdict {
    let found = match report {
        Some(report) => {
            let row = report.properties.iter().find(|row| row.name == *name).map(|row| row.verdict.clone());
            row.or_else(|| report.refused.clone().map(|(span, what)| ProofVerdict::Refused(span, what)))
        }
        None => proof.invariants.iter().find(|(known, _)| known == name).map(|(_, it)| it.clone().into()),
    };
    found.unwrap_or(ProofVerdict::Inconclusive(None))
}

/// The verdict on an invariant of the subject, from its proof.
fn lifted_verdict(report: Option<&ProofReport>, property: &Property) -> ProofVerdict {
    let mut rows = report.iter().flat_map(|report| &report.properties);
    match rows.find(|row| row.name == property.name).map(|row| row.verdict.clone()) {
        // Steps from worlds that are not reached need not be steps of the subject.
        Some(ProofVerdict::Proved) if is_inductive(property) => {
            let what = "that an invariant of the subject is `inductive` here";
            ProofVerdict::Refused(property.span, what.to_owned())
        }
        verdict => verdict.unwrap_or(ProofVerdict::Inconclusive(None)),
    }
}

/// Why what is proved of the subject holds.
fn note(transformer: &Transformer, subject: &str, from: &str) -> String {
    match transformer.machine {
        true => format!(
            "Every state of {subject} here is one that it reaches by itself under {from}, so what is proved of it holds here."
        ),
        false => format!(
            "What is proved of {subject} under {from} holds here, because `{}` is proved for any system.",
            transformer.name
        ),
    }
}

/// The certificates of two proofs.
fn together(one: Option<Certified>, other: Option<Certified>) -> Option<Certified> {
    match (one, other) {
        (Some(one), Some(other)) => Some(Certified { files: one.files + other.files, ..one }),
        (one, other) => one.or(other),
    }
}

fn is_inductive(property: &Property) -> bool {
    matches!(property.kind, PropertyKind::Invariant { inductive: true, .. })
}

/// The proof of a transformer, if what holds for this subject holds for the transformed one. If not, the reason.
fn carries(
    proof: Result<TransformerProof, Refusal>,
    name: &str,
    subject: &System,
) -> Result<TransformerProof, String> {
    let proof = proof.ok().filter(|proof| proof.carries);
    let why = || format!("`{name}` is not proved for any system: `verdic prove --generic {name}` says why.");
    let proof = proof.ok_or_else(why)?;
    match proof.timers || subject.members.timers.is_empty() {
        true => Ok(proof),
        false => Err(format!("`{name}` is proved only for systems without timers.")),
    }
}

/// The proof of a transformer for any system.
///
/// # Errors
/// There is no such transformer in the session, or it cannot be translated.
pub fn prove_generic(
    session: &Session,
    name: &str,
    options: &ProveOptions,
    reporter: &mut dyn Reporter,
) -> anyhow::Result<ProofReport> {
    with_solvers(options.solver, |external| generic_report(session, name, options, external, reporter))
}

fn generic_report(
    session: &Session,
    name: &str,
    options: &ProveOptions,
    external: &ExternalSolvers,
    reporter: &mut dyn Reporter,
) -> anyhow::Result<ProofReport> {
    let program = &session.program;
    let found = program.transformers.iter().rfind(|(_, transformer)| transformer.name == name);
    let Some((id, transformer)) = found else { bail!("there is no transformer `{name}`") };
    let system: SmolStr = format!("{name}({})", transformer.subject).into();
    let network = transformer.to.map(|to| program.networks[to].name.clone()).unwrap_or_default();
    let mut report = ProofReport::new(&system, transformer.span, &network);
    report.search = SearchEnd::NotTried;
    report.assumptions = super::assumptions(session, &transformer.members);
    let (proof, certified) = prove_for_any(program, id, options, external, reporter)?;
    report.certified = certified;
    let proof = match proof {
        Ok(proof) => proof,
        Err(refusal) => {
            report.refused = Some((refusal.span, refusal.what));
            return Ok(report);
        }
    };
    let row = |(name, outcome): (SmolStr, Outcome)| ProofRow { name, verdict: outcome.into() };
    report.properties = proof.invariants.into_iter().map(row).collect();
    let from = &program.networks[proof.from].name;
    if proof.reached_limit {
        report.notes.push("The proof reached its limit.".to_owned());
    }
    if proof.carries {
        report.notes.push(format!(
            "So what holds in every world of a {} under {from} also holds for {system} under {}.",
            match (transformer.machine, proof.timers) {
                (true, _) => "machine",
                (false, true) => "system",
                (false, false) => "system without timers",
            },
            report.network
        ));
    }
    report.properties.push(row((claim_name(&transformer.subject, from), proof.refines)));
    Ok(report)
}

/// Proves a transformer for any system, with certificates if they are wanted.
fn prove_for_any(
    program: &Program,
    id: TransformerId,
    options: &ProveOptions,
    external: &ExternalSolvers,
    reporter: &mut dyn Reporter,
) -> anyhow::Result<(Result<TransformerProof, Refusal>, Option<Certified>)> {
    let transformer = &program.transformers[id];
    let network = transformer.to.map(|to| program.networks[to].name.as_str()).unwrap_or_default();
    reporter.working(&format!("proving {} for any system", transformer.name));
    with_certificates(options, &transformer.name, network, |certify| {
        let proof = prove_transformer(program, id, external, certify);
        reporter.done();
        let is_incomplete = proof.as_ref().is_ok_and(|proof| !proof.certified);
        (proof, !is_incomplete)
    })
}

/// The subject of a transformed one, as a check would name it.
fn inner_subject(subject: &Subject, system: SystemId) -> Subject {
    match subject {
        Subject::Transformed(_, inner, _) => (**inner).clone(),
        Subject::System(..) | Subject::Error => Subject::System(system, Vec::new(), Vec::new()),
    }
}
