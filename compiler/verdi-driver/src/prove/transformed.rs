//! Transformed systems: what is proved of the subject holds for them, too, if the transformer is proved for any subject.

use super::bugs::{add_bugs, find_bugs};
use super::certificates::{Certified, with_certificates};
use super::clocks::is_timeless;
use super::instances::test_proofs;
use super::solvers::with_solvers;
use super::subject::{Target, inner_subject};
use super::text::SystemText;
use super::validation::validate_proofs;
use super::watch::Watch;
use super::{ProofReport, ProofRow, ProofVerdict, ProveOptions, Prover};
use crate::check::refinement::claim_name;
use crate::reporter::Reporter;
use crate::session::Session;
use anyhow::bail;
use smol_str::{SmolStr, format_smolstr};
use std::cell::OnceCell;
use verdi_hir::hir::{
    Check, Expr, ExprKind, NetworkId, Program, Property, PropertyKind, System, SystemId, Transformer,
    TransformerId,
};
use verdi_hir::visit::{TreeNode, preorder_with_calls};
use verdi_logic::transformer::{carriers_of_inputs, without_timeouts};
use verdi_prove::{
    Extend, Limits, Obstacle, Outcome, Refusal, SearchEnd, Timing, TransformerProof, TransformerTask,
    Translation, Work, is_within, prove_transformer, small_check, speaks_of_nodes,
};

/// What the proof of a transformer carries over to a transformed system.
pub(super) enum Carried {
    Proofs(Box<ProofReport>),
    /// With the reason, if the user should know it.
    Nothing(Option<String>),
}

/// The proof of a transformed system, from those of its transformer and its subject.
pub(super) fn prove_transformed(prover: Prover<'_, '_>, target: &Target<'_>) -> anyhow::Result<Carried> {
    let program = &prover.session.program;
    let system = &program.systems[target.system];
    let Some((transformer, subject)) = system.transformed else { return Ok(Carried::Nothing(None)) };
    let (declared, inner) = (&program.transformers[transformer], &program.systems[subject]);
    let network = &program.networks[target.network];
    // A transformer from a network to itself is tried with the network of the check first.
    let keeps_network = !declared.machine && declared.to.is_some() && declared.from == declared.to;
    let both = Some(target.network).filter(|own| keeps_network && declared.to != Some(*own));
    let for_own = both.map(|own| prove_for_any(prover, transformer, Purpose::Under(own))).transpose()?;
    let for_own = for_own.filter(|(proof, _)| proof.as_ref().is_ok_and(|it| it.carries));
    if for_own.is_none()
        && !declared.to.is_some_and(|to| has_steps_within(program, system, target.network, to))
    {
        let for_others = declared.to.map(|to| {
            format!("`{}` is for `{}`, not for this network.", declared.name, program.networks[to].name)
        });
        return Ok(Carried::Nothing(for_others));
    }
    if declared.machine && verdi_hir::is_timed(&inner.members) {
        return Ok(Carried::Nothing(Some(format!(
            "The proof of `{}` covers only state machines that use no clock or timers.",
            declared.name
        ))));
    }
    if declared.machine && speaks_of_nodes(program, inner) {
        let name = &inner.name;
        return Ok(Carried::Nothing(Some(format!(
            "{name} has values that are nodes, so what holds for it alone may not hold here."
        ))));
    }
    // The nodes of a machine's transformer may use time, because each state of the machine is one that it reaches whatever they do.
    let lifted_from = if declared.machine { inner } else { system };
    if target.timing.assumed.is_some() && !is_timeless(program, lifted_from, network) {
        let name = &declared.name;
        return Ok(Carried::Nothing(Some(format!(
            "The proof of `{name}` for any system does not cover `clocks`."
        ))));
    }
    let (proof, certified) =
        for_own.map_or_else(|| prove_for_any(prover, transformer, Purpose::Transfer), Ok)?;
    let proof = match carries(proof, &declared.name, inner) {
        Ok(proof) => proof,
        Err(why) => return Ok(Carried::Nothing(prover.watch.stopped().is_none().then_some(why))),
    };
    // The transformer's properties come first, then those of the subject.
    let (own, lifted) = system.members.properties.split_at(declared.members.properties.len());
    let own: Vec<&Property> = own.iter().filter(|property| target.wants(&property.name)).collect();
    let lifted: Vec<(&Property, &Property)> =
        lifted.iter().zip(&inner.members.properties).filter(|(outer, _)| target.wants(&outer.name)).collect();
    if own.is_empty() && lifted.is_empty() && monitor_rows(system, target).next().is_some() {
        return Ok(Carried::Nothing(None));
    }
    let of_transformer = match (declared.machine, own.is_empty()) {
        (true, false) => Some(prove_own(prover, target, &own)?),
        _ => None,
    };
    if declared.machine && lifted.is_empty() {
        let Some(mut own) = of_transformer else { return Ok(Carried::Nothing(None)) };
        own.properties.extend(monitor_rows(system, target).chain(target.refused_rows()));
        return Ok(Carried::Proofs(Box::new(own)));
    }
    let check = small_check(program, inner, &inner_check(program, target.check, subject), 2);
    let names = lifted.iter().map(|(_, property)| &property.name);
    let of_subject = match lifted.is_empty() {
        true => None,
        false => Some(super::prove(
            prover,
            &Target::of(subject, proof.from, (&check, target.timing), names).within(program, target),
        )?),
    };
    // An input that the proof of the subject leaves out must not come inside another one.
    let carriers = match of_subject.as_ref().and_then(|it| it.limits.without.first()) {
        Some(left_out) => {
            let Some(carriers) = carriers_of_inputs(program, declared) else {
                return Ok(Carried::Nothing(Some(format!(
                    "The proof of {} leaves out the input `{left_out}`, which an argument of `{}` may contain.",
                    inner.name, declared.name
                ))));
            };
            carriers
        }
        None => Vec::new(),
    };
    let lifted = lifted.iter().map(|(outer, inner)| ProofRow {
        name: outer.name.clone(),
        verdict: lifted_verdict(program, of_subject.as_ref(), inner),
    });
    let lifted: Vec<ProofRow> = lifted.collect();
    // A run of the subject that violates an invariant is not one of this system.
    if lifted.iter().any(|row| matches!(row.verdict, ProofVerdict::Violated)) {
        return Ok(Carried::Nothing(Some(format!(
            "An invariant of {} is violated without the transformer.",
            inner.name
        ))));
    }
    let own = own.iter().map(|property| ProofRow {
        name: property.name.clone(),
        verdict: own_verdict(&proof, of_transformer.as_ref(), &property.name),
    });
    let properties =
        own.chain(lifted).chain(monitor_rows(system, target)).chain(target.refused_rows()).collect();
    let note = note(declared, &inner.name, &program.networks[proof.from].name);
    let report = of_subject.unwrap_or_else(|| ProofReport {
        search: SearchEnd::NotTried,
        ..ProofReport::new(&inner.name, inner.span, &network.name)
    });
    let own = of_transformer
        .unwrap_or(ProofReport { certified, ..ProofReport::new(&inner.name, inner.span, &network.name) });
    let mut report = ProofReport {
        mistranslated: own.mistranslated.or(report.mistranslated.clone()),
        unvalidated: [own.unvalidated, report.unvalidated.clone()].concat(),
        certified: together(own.certified, report.certified),
        system: system.name.clone(),
        network: network.name.clone(),
        properties,
        claims: [own.claims, report.claims.clone()].concat(),
        // One of the subject would be no run of this system.
        counterexample: own.counterexample,
        notes: own.notes.into_iter().chain(report.notes.iter().cloned()).collect(),
        assumptions: [own.assumptions, report.assumptions.clone()].concat(),
        limits: Limits {
            params: [own.limits.params, report.limits.params.clone()].concat(),
            without: [own.limits.without, report.limits.without.clone(), carriers].concat(),
        },
        ..report
    };
    if !declared.machine {
        let names = declared.members.properties.iter().map(|property| &property.name);
        let target = Target::of(target.system, proof.to, (target.check, Timing::default()), names)
            .within(program, target);
        validate_proofs(prover.session, &target, Translation::AroundAnySystem, prover.watch, &mut report);
    }
    report.notes.extend(report.mistranslated.is_none().then_some(note));
    Ok(Carried::Proofs(Box::new(report)))
}

/// Whether every step that a system has under one network is one that it has under the `other`.
fn has_steps_within(program: &Program, system: &System, network: NetworkId, other: NetworkId) -> bool {
    let [own, wider] = [network, other].map(|id| &program.networks[id]);
    network == other
        || is_within(own, wider)
        || system.members.timers.is_empty() && is_within(&without_timeouts(own), wider)
}

/// A transformer may drop, delay or add inputs and outputs, so the proof of a monitor does not carry over.
fn monitor_rows(system: &System, target: &Target<'_>) -> impl Iterator<Item = ProofRow> {
    system.members.monitors.iter().filter(|it| target.wants(&it.name)).map(|it| ProofRow {
        name: it.name.clone(),
        verdict: ProofVerdict::Refused(
            it.span,
            "without `--only`, a monitor of a transformed system".to_owned(),
        ),
    })
}

/// The report for `--claim` of a system without a proof by hand: that of its transformer, or else of its subject.
pub(super) fn claim_of_parts(prover: Prover<'_, '_>, target: &Target<'_>) -> anyhow::Result<ProofReport> {
    if let Some(own) =
        super::by_hand::of_machine_transformer(prover, target)?.filter(|it| !it.claims.is_empty())
    {
        return Ok(own);
    }
    let program = &prover.session.program;
    let system = &program.systems[target.system];
    let inner = system.transformed.and_then(|(id, subject)| Some((subject, program.transformers[id].from?)));
    let Some((subject, from)) = inner else {
        return Ok(ProofReport::new(&system.name, system.span, &program.networks[target.network].name));
    };
    let check =
        small_check(program, &program.systems[subject], &inner_check(program, target.check, subject), 2);
    super::prove(
        prover,
        &Target::of(subject, from, (&check, target.timing), std::iter::empty()).within(program, target),
    )
}

/// A check of a transformed system, for its subject. The inputs of that come before those of the transformer.
pub(super) fn inner_check(program: &Program, check: &Check, subject: SystemId) -> Check {
    let inputs = program.systems[subject].members.inputs.len() as u32;
    let mut check = Check { subject: inner_subject(program, &check.subject, subject), ..check.clone() };
    check.domains.retain(|domain| domain.input < inputs);
    check.only.iter_mut().for_each(|only| only.retain(|input| *input < inputs));
    check
}

/// Proves invariants of a transformer that takes a machine: by its proof for any machine if it has one, and otherwise for this one.
fn prove_own(prover: Prover<'_, '_>, target: &Target<'_>, own: &[&Property]) -> anyhow::Result<ProofReport> {
    let names = own.iter().map(|property| &property.name);
    let target = Target::of(target.system, target.network, (target.check, target.timing), names)
        .within(&prover.session.program, target);
    match super::by_hand::of_machine_transformer(prover, &target)? {
        Some(report) => Ok(report),
        None => super::prove_directly(prover, &target, Vec::new()),
    }
}

/// The verdict on an invariant of a transformer: the one for this system, if there is one.
fn own_verdict(proof: &TransformerProof, report: Option<&ProofReport>, name: &SmolStr) -> ProofVerdict {
    let found = match report {
        Some(report) => report.properties.iter().find(|row| row.name == *name).map(|row| row.verdict.clone()),
        None => proof.invariants.iter().find(|(known, _)| known == name).map(|(_, it)| it.clone().into()),
    };
    found.unwrap_or(ProofVerdict::Inconclusive(None))
}

/// The verdict on an invariant of the subject, from its proof.
fn lifted_verdict(program: &Program, report: Option<&ProofReport>, property: &Property) -> ProofVerdict {
    let mut rows = report.iter().flat_map(|report| &report.properties);
    match rows.find(|row| row.name == property.name).map(|row| row.verdict.clone()) {
        // Steps from worlds that are not reached need not be steps of the subject.
        Some(ProofVerdict::Proved) if is_inductive(property) => {
            let what = "that an invariant of the subject is `inductive` here";
            ProofVerdict::Refused(property.span, what.to_owned())
        }
        // A transformer may drop, delay or add inputs and outputs.
        Some(ProofVerdict::Proved) if reads_history(program, property) => ProofVerdict::Refused(
            property.span,
            "an invariant of the subject that reads `trace` or a monitor".to_owned(),
        ),
        verdict => verdict.unwrap_or(ProofVerdict::Inconclusive(None)),
    }
}

/// Why what is proved of the subject holds.
fn note(transformer: &Transformer, subject: &str, from: &str) -> String {
    match transformer.machine {
        true => format!(
            "Every state of {subject} here is one that it also reaches alone under {from}, so what is proved of it holds here."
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

fn reads_history(program: &Program, property: &Property) -> bool {
    let PropertyKind::Invariant { code, .. } = &property.kind else { return false };
    let mut found = false;
    preorder_with_calls(program, [&code.body], |it| {
        found |= matches!(it, TreeNode::Expr(Expr { kind: ExprKind::Trace | ExprKind::Monitor(..), .. }))
    });
    found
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
    let watch = &Watch::of(options, reporter);
    let report = with_solvers(session, options, watch, |prover| generic_report(prover, name))?;
    Ok(super::by_hand::with_claim(vec![report], options)?.remove(0))
}

fn generic_report(prover: Prover<'_, '_>, name: &str) -> anyhow::Result<ProofReport> {
    let Prover { session, watch, .. } = prover;
    let program = &session.program;
    let found = program.transformers.iter().rfind(|(_, transformer)| transformer.name == name);
    let Some((id, transformer)) = found else { bail!("there is no transformer `{name}`") };
    let system: SmolStr = format!("{name}({})", transformer.subject).into();
    let network = transformer.to.map(|to| program.networks[to].name.clone()).unwrap_or_default();
    let mut report = ProofReport::new(&system, transformer.span, &network);
    report.search = SearchEnd::NotTried;
    report.assumptions = super::assumptions(session, &transformer.members);
    if prover.options.claim.is_some() {
        let own = super::by_hand::around_any_machine(prover, id)?.map(|(own, _)| own);
        return Ok(own.map_or(report, |own| ProofReport { system, ..own }));
    }
    let bugs = OnceCell::new();
    let find = || bugs.get_or_init(|| find_bugs(prover, transformer));
    let (proof, certified) = prove_for_any(prover, id, Purpose::Report(&|| !find().is_empty()))?;
    report.certified = certified;
    let proof = match proof {
        Ok(proof) => proof,
        Err(refusal) => {
            let invariants = transformer.members.properties.iter().map(|property| property.name.clone());
            let refines =
                transformer.from.map(|from| claim_name(&transformer.subject, &program.networks[from].name));
            report.refuse(invariants.chain(refines), refusal);
            add_bugs(&mut report, find());
            return Ok(report);
        }
    };
    let row = |(name, outcome): (SmolStr, Outcome)| ProofRow { name, verdict: outcome.into() };
    report.properties = proof.invariants.into_iter().map(row).collect();
    report.found = proof.found;
    report.search = proof.search;
    let (mut refines, mut linearizable) = (proof.refines, None);
    if let Some((own, claims)) = super::by_hand::around_any_machine(prover, id)? {
        let outcome = |is_proved: bool| if is_proved { Outcome::Proved } else { Outcome::Open(None) };
        if let (Some(is_proved), true, Outcome::Refused(_)) = (claims.refines, proof.carries, &refines) {
            refines = outcome(is_proved);
        }
        linearizable = claims.is_linearizable.map(outcome);
        report.assumptions.extend(own.assumptions);
        (report.properties, report.limits, report.notes) = (own.properties, own.limits, own.notes);
        (report.claims, report.certified, report.search) = (own.claims, own.certified, own.search);
    }
    let from = &program.networks[proof.from].name;
    let (of_states, of_answers) =
        (claim_name(&transformer.subject, from), format_smolstr!("linearizable as {}", transformer.subject));
    report.properties.extend(linearizable.map(|outcome| row((of_answers.clone(), outcome))));
    report.properties.push(row((of_states.clone(), refines)));
    report.states_only = transformer.machine.then(|| of_states.clone());
    if report.properties.iter().any(ProofRow::is_open) {
        add_bugs(&mut report, find());
    }
    // The first check of the session is that of the transformer around the most general system.
    if let Some(check) = session.checks().next()
        && let Some(system) = program.system_of(&check.subject)
    {
        let names = transformer.members.properties.iter().map(|property| &property.name);
        let target = &Target::of(system, proof.to, (check, Timing::default()), names);
        if let Some(translation) = translation_of(session, id) {
            validate_proofs(session, target, translation, watch, &mut report);
        }
        if super::by_hand::covers_arguments(prover, id, &check.subject) {
            test_proofs(session, target, watch, &mut report);
        }
    }
    let subjects = match (transformer.machine, proof.timers) {
        (true, _) => "state machine without a clock or timers",
        (false, true) => "system",
        (false, false) => "system without timers",
    };
    let is_stopped = watch.stopped().is_some();
    // Otherwise the last note says so.
    if (is_stopped || !proof.carries) && !proof.timers && report.properties.iter().any(ProofRow::is_proved) {
        report.notes.push(format!("What is proved holds only around a {subjects}."));
    }
    if is_stopped || report.shows_bug() {
        return Ok(report);
    }
    let is_proved = |name: &SmolStr| report.properties.iter().any(|row| row.name == *name && row.is_proved());
    if is_proved(&of_answers) {
        report.notes.push(meaning_of_linearizable(transformer));
    } else if transformer.machine && is_proved(&of_states) {
        report.notes.push(meaning_of_refines(transformer));
    }
    // Beside a `refines` that is open, this would read as if all were well.
    if proof.carries && (transformer.machine || is_proved(&of_states)) {
        report.notes.push(format!(
            "So what holds in every world of a {subjects} under {from} also holds for {system} under {}.",
            report.network
        ));
    }
    Ok(report)
}

/// What a proved `linearizable` says, and what it does not.
fn meaning_of_linearizable(transformer: &Transformer) -> String {
    let has_events = !(transformer.members.inputs.is_empty() && transformer.members.outputs.is_empty());
    let names =
        format!(" Its inputs and outputs must not have the names of those of `{}`.", transformer.name);
    format!(
        "Each input is answered at most once, as if a single {0} applied it between the request and the answer.{1} An output that {0} defers is \
         one that it gives in the same order of inputs. It is not proved that an answer arrives, or that a deferred answer arrives only once.",
        transformer.subject,
        if has_events { &names } else { "" }
    )
}

/// How a `refines` that is proved around a machine differs from that of a check.
fn meaning_of_refines(transformer: &Transformer) -> String {
    format!(
        "This `refines` is about states only: each step is any number of steps of {}. Unlike `refines` in a check, it says nothing about their inputs or outputs.",
        transformer.subject
    )
}

/// What the proof of a transformer translates. `None` for one of machines without a proof by hand.
fn translation_of(session: &Session, id: TransformerId) -> Option<Translation<'_>> {
    if !session.program.transformers[id].machine {
        return Some(Translation::AroundAnySystem);
    }
    let program = session.with_proofs().filter(|it| it.transformers[id].members.proof.is_some())?;
    Some(Translation::ByHand { program, arguments: &[] })
}

/// Why a transformer is proved for any system.
#[derive(Clone, Copy)]
enum Purpose<'p> {
    /// For a report of its own, which says why a claim is open. See [`TransformerTask::has_bug`].
    Report(&'p dyn Fn() -> bool),
    /// To carry over the proofs of a subject.
    Transfer,
    /// To carry them over under this network, which replaces both of its own.
    Under(NetworkId),
}

/// Proves a transformer for any system, with certificates if they are wanted.
fn prove_for_any(
    prover: Prover<'_, '_>,
    id: TransformerId,
    purpose: Purpose<'_>,
) -> anyhow::Result<(Result<TransformerProof, Refusal>, Option<Certified>)> {
    let Prover { session, options, external, watch } = prover;
    let program = &session.program;
    let transformer = &program.transformers[id];
    let both = if let Purpose::Under(network) = purpose { Some(network) } else { None };
    let network = both.or(transformer.to).map(|to| program.networks[to].name.as_str()).unwrap_or_default();

    let text = SystemText::of_transformer(session, transformer.span).filter(|_| !options.skips_completion);
    let extend: Extend<'_> = &|added| text.as_ref()?.reload(session, added);
    let stop = || watch.poll();
    let work = &Work::new(&stop).with_parts_of_at_most(options.work_max);
    let has_bug = if let Purpose::Report(has_bug) = purpose { Some(has_bug) } else { None };
    let on_blame = |blamed: &[(SmolStr, Obstacle)]| {
        let system = format_smolstr!("{}({})", transformer.name, transformer.subject);
        watch.blame(&session.files, ProofReport::new(&system, transformer.span, &network.into()), blamed);
    };
    let task = TransformerTask {
        on_blame: &on_blame,
        program,
        transformer: id,
        both,
        extend: text.is_some().then_some(extend),
        has_bug: has_bug.unwrap_or(&|| false),
        explains: has_bug.is_some() && !options.skips_completion,
        with_forwarding: has_bug.is_some(),
        external,
        work,
    };
    with_certificates(options, &format!("{}.{network}", transformer.name), watch, |certify| {
        let title = format!("proving {} for any system", transformer.name);
        watch.during(title, || prove_transformer(task, certify))
    })
}
