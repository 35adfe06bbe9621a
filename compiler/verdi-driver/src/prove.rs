//! `verdic prove`: invariants for any number of nodes.

mod bugs;
mod by_hand;
mod cache;
mod certificates;
mod claims;
mod clocks;
mod instances;
mod report;
mod skipped;
mod solvers;
mod subject;
mod text;
mod transformed;
mod uncovered;
mod unprovable;
mod validation;
mod watch;

use crate::reporter::Reporter;
use crate::results::Exit;
use crate::session::Session;
use crate::session::constants::evaluate;
use cache::Cache;
use certificates::with_certificates;
use instances::{LONG, QUICK, find_violations, is_violated_if_switched, search_without_nodes, test_proofs};
use smol_str::SmolStr;
use solvers::with_solvers;
use std::collections::BTreeSet;
use std::path::PathBuf;
use std::time::Duration;
use subject::{Goal, Target, goal_of, goals};
use text::{SystemText, arguments_text, one_line};
use transformed::{Carried, claim_of_parts, prove_transformed};
use validation::validate_proofs;
use verdi_core::{ColdSort, PacketStore};
use verdi_hir::hir::{Check, Members, NetworkId};
use verdi_prove::{
    ExternalSolvers, Obstacle, SearchOptions, Subject, Timing, Translation, Work, is_within, sizes,
    uses_packet_order,
};
use watch::Watch;

pub use certificates::Certified;
pub(crate) use claims::prove_claims;
pub use report::{Counterexample, NamedArguments, ProofReport, ProofRow, ProofVerdict};
pub(crate) use report::{listed, split_refusal};
pub use skipped::{SkippedClaim, skipped_claims};
pub use solvers::SolverChoice;
pub use transformed::prove_generic;
pub use uncovered::Uncovered;
pub use unprovable::Unprovable;

/// What is proved.
#[derive(Clone, Debug, Default)]
pub struct ProveOptions {
    /// The network, instead of those of the checks.
    pub under: Option<String>,
    /// Only the system of this name.
    pub system: Option<String>,
    /// Only the invariant of this name.
    pub only: Option<String>,
    /// Only this claim of a proof by hand, as if the others were true: its name, or the end of `file:line`.
    pub claim: Option<String>,
    /// Tries a proof at once, without a search for a run that violates an invariant.
    pub skips_search: bool,
    /// Whether a transformer or a proof by hand is checked as it is written, without a search for what it
    /// lacks.
    pub skips_completion: bool,
    /// Who gets the conditions that the built-in solver leaves undecided.
    pub solver: SolverChoice,
    /// The folder for certificates.
    pub certificates: Option<PathBuf>,
    /// The SMT solver that has to agree with them.
    pub check_with: Option<String>,
    /// The folder for the invariants and hints that are found, with which the next proof begins.
    pub cache: Option<PathBuf>,
    /// The most time for all proofs together.
    pub time: Option<Duration>,
    /// The most bytes of the process. By default, the limit is that of searches.
    pub memory: Option<u64>,
    /// The most [work](Work) of each part of a proof, if it is to be less than usual. Unlike `time`, it has
    /// the same effect on every machine.
    pub work_max: Option<u64>,
}

/// What all parts of one attempt at a proof share.
#[derive(Clone, Copy)]
struct Prover<'a, 'w> {
    session: &'a Session,
    options: &'a ProveOptions,
    external: &'a ExternalSolvers,
    watch: &'a Watch<'w>,
}

/// Proves the invariants of all systems that the checks of a session name, each under the networks of the checks that expect
/// no violation. If that fails for all arguments together, it is tried for those of each check.
///
/// # Errors
/// There is no such network or invariant, or no system to prove anything of.
pub fn prove_all(
    session: &Session,
    options: &ProveOptions,
    reporter: &mut dyn Reporter,
) -> anyhow::Result<Vec<ProofReport>> {
    let (networks, watch) = (&session.program.networks, Watch::of(options, reporter));
    let mut done: Vec<(Target<'_>, Vec<ProofReport>)> = Vec::new();
    for goal in goals(session, options)? {
        let Target { system, network, .. } = goal.general;
        let wider = done.iter().filter(|(other, _)| {
            other.system == system && is_within(&networks[network], &networks[other.network])
        });
        let hints = wider.flat_map(|(_, reports)| reports).map(|it| &it.found).find(|it| !it.is_empty());
        let mut reports = Vec::new();
        for (target, mut report) in
            prove_goal(session, &goal, hints.cloned().unwrap_or_default(), options, &watch)?
        {
            uncovered::withdraw(session, options, target, &mut report);
            reports.push(report);
        }
        done.push((goal.general, reports));
    }

    let mut reports =
        by_hand::with_claim(done.into_iter().flat_map(|(_, reports)| reports).collect(), options)?;
    reports.extend(skipped::violations(session, options, &watch));
    Ok(reports)
}

/// One report for all arguments, or one for those of each check if these say more. Each comes with its
/// target.
fn prove_goal<'g, 'a>(
    session: &Session,
    goal: &'g Goal<'a>,
    hints: Vec<String>,
    options: &ProveOptions,
    watch: &Watch<'_>,
) -> anyhow::Result<Vec<(&'g Target<'a>, ProofReport)>> {
    let attempt = |target: &'g Target<'a>, hints: &[String], is_searched: bool| {
        let mut with_hints = target.clone();
        with_hints.hints = hints.to_vec();
        with_hints.is_searched = is_searched;
        Ok((target, with_solvers(session, options, watch, |prover| prove(prover, &with_hints))?))
    };
    let is_searched = !options.skips_search && options.claim.is_none() && !goal.variants.is_empty();
    let is_declared =
        session.program.systems[goal.general.system].transformed.is_none() && session.with_proofs().is_none();
    if goal.is_switched
        || is_searched && is_declared && is_violated_if_switched(session, &goal.general, watch)
    {
        return goal.variants.iter().map(|variant| attempt(variant, &hints, false)).collect();
    }
    let (target, mut general) = attempt(&goal.general, &hints, false)?;
    let is_done = general.properties.iter().all(|row| row.is_proved() || !goal.general.wants(&row.name))
        && !general.claims.iter().any(ProofRow::is_open);
    if is_done || general.shows_bug() || general.stopped.is_some() {
        return Ok(vec![(target, general)]);
    }
    let hints = if general.found.is_empty() { &hints } else { &general.found };
    let mut reports = Vec::new();
    for variant in &goal.variants {
        let is_claimed = goal.general.claimed.as_ref() == Some(&variant.arguments);
        // An invariant that is false for other arguments was left out of that search.
        let is_same_search = is_claimed && general.unprovable.is_empty() && general.counterexample.is_none();
        reports.push(match general.found_for_claimed.as_ref().filter(|_| is_same_search) {
            Some(found) => {
                let (target, report) = attempt(variant, found, true)?;
                (target, ProofReport { search: general.search, ..report })
            }
            None => attempt(variant, hints, false)?,
        });
    }
    // A run that rules out a proof for all arguments says nothing of those of another check.
    if reports.iter().any(|(_, report)| report.decides_more_than(&general) || !general.unprovable.is_empty())
    {
        return Ok(reports);
    }
    general.stopped = watch.stopped();
    Ok(vec![(target, general)])
}

/// The exit code for some reports.
pub fn proofs_exit(reports: &[ProofReport]) -> Exit {
    let verdicts = || reports.iter().flat_map(ProofReport::rows).map(|row| &row.verdict);
    if verdicts().any(|verdict| matches!(verdict, ProofVerdict::Violated)) {
        Exit::Failed
    } else if verdicts().all(|verdict| matches!(verdict, ProofVerdict::Proved | ProofVerdict::Follows))
        && reports.iter().all(|report| report.refused.is_none())
    {
        Exit::AsExpected
    } else {
        Exit::Inconclusive
    }
}

/// The text of a file with the invariants that were found added to their systems.
///
/// # Errors
/// An invariant belongs to a system that has no text of its own, or holds for only some of its arguments.
pub fn with_found(session: &Session, reports: &[ProofReport]) -> anyhow::Result<Vec<(String, String)>> {
    let mut files: Vec<(String, String)> = Vec::new();
    let mut systems: Vec<(&ProofReport, Vec<String>)> = Vec::new();
    for report in reports {
        let has_other_arguments =
            |other: &ProofReport| other.span == report.span && other.arguments != report.arguments;
        if !report.found.is_empty() && !report.arguments.is_empty() && reports.iter().any(has_other_arguments)
        {
            anyhow::bail!(
                "nothing was written, because the invariants that were found for `{}` may be false with its other arguments: \
                 add them by hand, each after a condition on the parameters and `==>`",
                report.subject()
            );
        }
        let new = || report.found.iter().cloned();
        match systems.iter_mut().find(|(known, _)| known.span == report.span) {
            Some((_, found)) => found.extend(new().filter(|text| !found.contains(text)).collect::<Vec<_>>()),
            None => systems.push((report, new().collect())),
        }
    }
    // From the last system of a file to the first, so that places stay right.
    let mut texts: Vec<(SystemText, Vec<String>)> = Vec::new();
    for (system, found) in systems.into_iter().filter(|(_, found)| !found.is_empty()) {
        let text = SystemText::of(session, system.span);
        let Some(text) = text.or_else(|| SystemText::of_transformer(session, system.span)) else {
            anyhow::bail!(
                "`{}` is the result of a transformer, so no invariants can be added to it",
                system.system
            );
        };
        texts.push((text, found));
    }
    texts.cold_sort_by_key(|(text, _)| std::cmp::Reverse((text.file, text.end)));
    for (text, found) in texts {
        let path = session.files.name(text.file).to_owned();
        let before = files.iter().position(|(known, _)| *known == path);
        let whole = before.map_or_else(|| session.files.text(text.file).to_owned(), |at| files.remove(at).1);
        let new = text.with(&whole, &found);
        files.push((path, new));
    }
    Ok(files)
}

/// Proves those invariants that are `wanted` of what a check claims with `proves`, within its limits. `None` if there are none.
///
/// # Errors
/// None: only certificates can fail, and there are none.
fn prove_for_check(
    session: &Session,
    check: &Check,
    network: NetworkId,
    timing: Timing<'_>,
    wanted: &dyn Fn(&str) -> bool,
    watch: &Watch<'_>,
) -> anyhow::Result<Option<ProofReport>> {
    // The check has searched already.
    let options = ProveOptions { skips_search: true, ..ProveOptions::default() };
    let Some(goal) = goal_of(session, (check, timing), network, wanted) else { return Ok(None) };
    let mut report = prove_goal(session, &goal, Vec::new(), &options, watch)?.pop().map(|(_, report)| report);
    if let Some(report) = &mut report
        && let Some(why) = Uncovered::of(session, goal.general.system, check, report)
    {
        report.uncovered = Some(why);
        report.withdraw_proofs();
    }
    Ok(report)
}

fn prove(prover: Prover<'_, '_>, target: &Target<'_>) -> anyhow::Result<ProofReport> {
    let report = match by_hand::of_system(prover, target)? {
        Some(report) => report,
        None if prover.options.claim.is_some() => return claim_of_parts(prover, target),
        None => match prove_transformed(prover, target)? {
            Carried::Proofs(report) => *report,
            Carried::Nothing(why) => prove_directly(prover, target, why.into_iter().collect())?,
        },
    };
    Ok(described(prover, target, report))
}

/// Tests the proofs of a report, and adds what they cover.
fn described(prover: Prover<'_, '_>, target: &Target<'_>, mut report: ProofReport) -> ProofReport {
    let Prover { session, watch, .. } = prover;
    let system = &session.program.systems[target.system];
    test_proofs(session, target, watch, &mut report);
    search_without_nodes(prover, target, &mut report);
    unprovable::explain_open(prover, target, &mut report);
    if report.unexplained().next().is_some() {
        let has_timers = !system.members.timers.is_empty();
        let unused = target.timing.assumed.and_then(|it| clocks::unused_note(it, has_timers));
        report.notes.extend(unused.filter(|note| !report.notes.contains(note)));
    }
    if target.timing.assumed.is_none() {
        let stopped = verdi_hir::lower::stopped_clocks(&session.program, target.system);
        report.notes.extend(stopped.map(|note| note + ".").filter(|note| !report.notes.contains(note)));
    }

    let mut assumptions = assumptions(session, &system.members);
    let own: Vec<String> = report.assumptions.drain(..).filter(|it| !assumptions.contains(it)).collect();
    assumptions.extend(own);
    let sizes = sizes(&session.program, system);
    let is_open = |position: &usize| !sizes.contains(position) && target.arguments.get(*position).is_none();
    ProofReport {
        arguments: arguments_text(session, target.system, &target.arguments),
        open: (0..system.params.len()).filter(is_open).map(|at| system.params[at].name.clone()).collect(),
        has_any_size: !sizes.is_empty(),
        clocks: target.timing.assumed,
        assumptions,
        lenient_services: lenient_services(session, target),
        ..report
    }
}

/// The services that have `strict: false` in all instances of a target.
fn lenient_services(session: &Session, target: &Target<'_>) -> Vec<SmolStr> {
    let program = &session.program;
    if program.systems[target.system].members.kinds.values().all(|kind| kind.strict.is_none()) {
        return Vec::new();
    }
    let is_open = |position: usize| target.arguments.get(position).is_none();
    verdi_hir::lower::lenient_services(program, &target.check.subject, &is_open, &evaluate)
}

/// What a system or transformer requires of its parameters, each on one line.
fn assumptions(session: &Session, members: &Members) -> Vec<String> {
    members.requires.iter().map(|required| one_line(session, required.body.span)).collect()
}

/// Proves invariants of a system, whether or not it is transformed. There are some notes already.
fn prove_directly(
    prover: Prover<'_, '_>,
    target: &Target<'_>,
    notes: Vec<String>,
) -> anyhow::Result<ProofReport> {
    let Prover { session, options, external, watch } = prover;
    let network = &session.program.networks[target.network];
    let system = &session.program.systems[target.system];
    let empty = ProofReport::new(&system.name, system.span, &network.name);
    let mut report = ProofReport { notes, ..empty.clone() };
    let violated = if options.skips_search {
        BTreeSet::new()
    } else {
        find_violations(session, target, &QUICK, watch, &mut report)
    };
    let stop = || watch.poll();
    let work = &Work::new(&stop).with_parts_of_at_most(options.work_max);
    let (program, arguments) = (&session.program, &target.arguments);
    let subject = Subject { program, system, network, arguments, time: target.timing.time, work, external };
    let text = SystemText::of(session, system.span);
    let extend = |added: &[String]| text.as_ref()?.reload(session, added);
    let name = target.file_name(program);
    let cache = options.cache.as_ref().map(|folder| Cache::of_invariants(folder, &name));
    let mut remembered = cache.as_ref().map(Cache::read).transpose()?.unwrap_or_default();
    // The cache may be stale, so it cannot take the place of a search that will not be repeated.
    if remembered.is_empty() || target.is_searched {
        remembered.retain(|text| !target.hints.contains(text));
        remembered.extend_from_slice(&target.hints);
    }
    let on_blame = |blamed: &[(SmolStr, Obstacle)]| {
        // The attempt for all arguments has shown them.
        if !target.is_searched {
            let arguments = arguments_text(session, target.system, arguments);
            watch.blame(&session.files, ProofReport { arguments, ..empty.clone() }, blamed);
        }
    };
    let search = SearchOptions {
        only_remembers: target.is_searched,
        claimed: target.claimed.as_ref(),
        on_blame: &on_blame,
        check: target.check,
        network: target.network,
        extend: &extend,
        on_too_large: &|| watch.warn_of_size(),
        remembered: &remembered,
    };
    let wanted = |name: &str| target.wants(name) && !violated.contains(name);
    let ruled_out = unprovable::rule_out(prover, target, &wanted, &mut report);
    let wanted = |name: &str| wanted(name) && ruled_out.iter().all(|row| row.name != name);
    let (proof, certified) = with_certificates(options, &name, watch, |certify| {
        let task = format!("proving {} under {}", system.name, network.name);
        let search = text.is_some().then_some(search);
        watch.during(task, || verdi_prove::prove(subject, &wanted, search, certify))
    })?;
    report.certified = certified;
    let row = |name: &SmolStr, verdict| ProofRow { name: name.clone(), verdict };
    report.properties = violated.iter().map(|name| row(name, ProofVerdict::Violated)).collect();
    report.properties.extend(target.refused_rows().chain(ruled_out.iter().cloned()));
    match proof {
        Err(refusal) => {
            let names = system.members.safety_properties().map(|it| it.0);
            report.refuse(names.filter(|name| wanted(name)).cloned(), refusal);
        }
        Ok(proof) => {
            (report.found, report.search) = (proof.found, proof.search);
            report.found_for_claimed = proof.found_for_claimed;
            let properties = proof.properties.into_iter();
            report.properties.extend(properties.map(|property| row(&property.name, property.outcome.into())));
        }
    }
    validate_proofs(session, target, Translation::System, watch, &mut report);
    let is_open = ProofRow::is_open;
    // A program that is being changed may have a mistake for a while.
    if let Some(cache) = cache.filter(|_| !report.found.is_empty() && !report.properties.iter().any(is_open))
    {
        cache.write(&report.found)?;
    }
    let ignores_order = network.packets == PacketStore::Fifo && !uses_packet_order(program, system, network);
    if ignores_order && report.unexplained().next().is_some() {
        report.notes.push(format!(
            "A proof relies on the order in which `{}` keeps packets only if an invariant describes it with \
             `packets.queued()`.",
            network.name
        ));
    }
    if !options.skips_search && violated.is_empty() && report.properties.iter().any(is_open) {
        let violated = find_violations(session, target, &LONG, watch, &mut report);
        for row in report.properties.iter_mut().filter(|row| is_open(row) && violated.contains(&row.name)) {
            row.verdict = ProofVerdict::Violated;
        }
    }
    report.sort_rows(&system.members);
    Ok(report)
}
