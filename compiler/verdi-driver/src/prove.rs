//! `verdic prove`: invariants for any number of nodes.

mod cache;
mod certificates;
mod solvers;
mod subject;
mod text;
mod transformed;

use crate::check;
use crate::options::CheckOptions;
use crate::reporter::{Reporter, SilentReporter};
use crate::results::{CheckReport, Exit, Row, Verdict};
use crate::session::Session;
use cache::Cache;
use certificates::with_certificates;
use smol_str::SmolStr;
use solvers::with_solvers;
use std::cell::Cell;
use std::collections::BTreeSet;
use std::path::PathBuf;
use subject::{Target, target_of, targets};
use text::SystemText;
use transformed::prove_transformed;
use verdi_core::{PacketStore, Span};
use verdi_hir::hir::{Check, Claim, ClaimKind, Members, NetworkId, PropertyKind, PropertyRef};
use verdi_hir::lower;
use verdi_prove::{ExternalSolvers, Outcome, Search, SearchEnd, Subject, Violation, is_within, small_check};

pub use certificates::Certified;
pub use solvers::SolverChoice;
pub use transformed::prove_generic;

/// What is proved.
#[derive(Clone, Debug, Default)]
pub struct ProveOptions {
    /// The network, instead of those of the checks.
    pub under: Option<String>,
    /// Only the system of this name.
    pub system: Option<String>,
    /// Only the invariant of this name.
    pub only: Option<String>,
    /// Tries a proof at once, without a search for a run that violates an invariant.
    pub skips_search: bool,
    /// Who gets the conditions that the built-in solver leaves undecided.
    pub solver: SolverChoice,
    /// The folder for certificates.
    pub certificates: Option<PathBuf>,
    /// The SMT solver that has to agree with them.
    pub check_with: Option<String>,
    /// The folder for invariants that are found, with which the next proof begins.
    pub cache: Option<PathBuf>,
}

/// The results for a system under a network.
#[derive(Clone, Debug)]
pub struct ProofReport {
    /// The system.
    pub system: SmolStr,
    /// Where it is declared.
    pub span: Span,
    /// The network.
    pub network: SmolStr,
    /// Its properties, in source order. If the system cannot be translated, only those of which that does not matter.
    pub properties: Vec<ProofRow>,
    /// How the search for more invariants ended.
    pub search: SearchEnd,
    /// The invariants that the proofs need besides those of the system.
    pub found: Vec<String>,
    /// What cannot be translated in the system or the network, and where it is.
    pub refused: Option<(Span, String)>,
    /// The result for an invariant that a small instance violates, with its run.
    pub counterexample: Option<Box<Row>>,
    /// What became of the certificates, if there are any.
    pub certified: Option<Certified>,
    /// Whether a step of that instance can fault. Proofs are about runs without faults.
    pub faults: bool,
    /// What the system requires of its parameters, as it is written. Proofs take it for granted.
    pub assumptions: Vec<String>,
    /// The solvers that the proofs rest on besides the built-in one.
    pub solvers: Vec<&'static str>,
    /// What else is to be known about the results.
    pub notes: Vec<String>,
}

impl ProofReport {
    /// A report without results.
    fn new(system: &SmolStr, span: Span, network: &SmolStr) -> Self {
        Self {
            system: system.clone(),
            span,
            network: network.clone(),
            properties: Vec::new(),
            search: SearchEnd::Complete,
            found: Vec::new(),
            refused: None,
            counterexample: None,
            certified: None,
            faults: false,
            assumptions: Vec::new(),
            solvers: Vec::new(),
            notes: Vec::new(),
        }
    }

    /// What its proofs cover and rest on, as the rest of a sentence about them. `None` if nothing is proved.
    pub fn basis(&self) -> Option<String> {
        self.properties.iter().find(|row| matches!(row.verdict, ProofVerdict::Proved))?;
        let assumed: String = self.assumptions.iter().map(|it| format!(", assume `{it}`")).collect();
        let solvers: String = self.solvers.iter().map(|it| format!(" and `{it}`")).collect();
        Some(format!(
            "cover runs without a fault{assumed}, and trust the translation and solver of `verdic`{solvers}"
        ))
    }
}

/// The result for an invariant.
#[derive(Clone, Debug)]
pub struct ProofRow {
    /// Its name.
    pub name: SmolStr,
    /// What was found.
    pub verdict: ProofVerdict,
}

/// See [`ProofRow`].
#[derive(Clone, Debug)]
pub enum ProofVerdict {
    /// It holds in every world of every run without faults, for any number of nodes.
    Proved,
    /// A small instance violates it.
    Violated,
    /// There is neither a proof nor a run that violates it. If known, a step that would violate it, from a world that may
    /// not be reachable.
    Inconclusive(Option<Box<Violation>>),
    /// It uses something that cannot be translated, at this place.
    Refused(Span, String),
}

impl ProofVerdict {
    /// The word for it in reports.
    pub fn name(&self) -> &'static str {
        match self {
            Self::Proved => "proved",
            Self::Violated => "violated",
            Self::Inconclusive(_) => "inconclusive",
            Self::Refused(..) => "refused",
        }
    }
}

impl From<Outcome> for ProofVerdict {
    fn from(outcome: Outcome) -> Self {
        match outcome {
            Outcome::Proved => Self::Proved,
            Outcome::Open(violation) => Self::Inconclusive(violation),
            Outcome::Refused(refusal) => Self::Refused(refusal.span, refusal.what),
        }
    }
}

/// How far a small instance is searched.
struct Effort {
    inputs_per_node: u64,
    worlds_max: u64,
}

/// Before a proof is tried.
const QUICK: Effort = Effort { inputs_per_node: 2, worlds_max: 50_000 };
/// If no proof was found.
const LONG: Effort = Effort { inputs_per_node: 4, worlds_max: 1_000_000 };

/// Proves the invariants of all systems that the checks of a session name, each under the networks of the checks that expect
/// no violation.
///
/// # Errors
/// There is no such network or invariant, or no system to prove anything of.
pub fn prove_all(
    session: &Session,
    options: &ProveOptions,
    reporter: &mut dyn Reporter,
) -> anyhow::Result<Vec<ProofReport>> {
    let networks = &session.program.networks;
    let mut done: Vec<(Target<'_>, ProofReport)> = Vec::new();
    for mut target in targets(session, options)? {
        let wider = done.iter().find(|(other, report)| {
            other.system == target.system
                && !report.found.is_empty()
                && is_within(&networks[target.network], &networks[other.network])
        });
        target.hints = wider.map(|(_, report)| report.found.clone()).unwrap_or_default();
        let report =
            with_solvers(options.solver, |external| prove(session, &target, options, external, reporter))?;
        done.push((target, report));
    }
    Ok(done.into_iter().map(|(_, report)| report).collect())
}

/// The exit code for some reports.
pub fn proofs_exit(reports: &[ProofReport]) -> Exit {
    let verdicts = || reports.iter().flat_map(|report| &report.properties).map(|row| &row.verdict);
    if verdicts().any(|verdict| matches!(verdict, ProofVerdict::Violated)) {
        Exit::Failed
    } else if verdicts().all(|verdict| matches!(verdict, ProofVerdict::Proved))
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
/// An invariant belongs to a system that has no text of its own.
pub fn with_found(session: &Session, reports: &[ProofReport]) -> anyhow::Result<Vec<(String, String)>> {
    let mut files: Vec<(String, String)> = Vec::new();
    let mut systems: Vec<(&ProofReport, Vec<String>)> = Vec::new();
    for report in reports {
        let new = || report.found.iter().cloned();
        match systems.iter_mut().find(|(known, _)| known.span == report.span) {
            Some((_, found)) => found.extend(new().filter(|text| !found.contains(text)).collect::<Vec<_>>()),
            None => systems.push((report, new().collect())),
        }
    }
    // From the last system of a file to the first, so that places stay right.
    let mut texts: Vec<(SystemText, Vec<String>)> = Vec::new();
    for (system, found) in systems.into_iter().filter(|(_, found)| !found.is_empty()) {
        let Some(text) = SystemText::of(session, system.span) else {
            anyhow::bail!(
                "`{}` is made by a transformer, so no invariants can be added to it",
                system.system
            );
        };
        texts.push((text, found));
    }
    texts.sort_by_key(|(text, _)| std::cmp::Reverse((text.file, text.end)));
    for (text, found) in texts {
        let path = session.files.name(text.file).to_owned();
        let before = files.iter().position(|(known, _)| *known == path);
        let whole = before.map_or_else(|| session.files.text(text.file).to_owned(), |at| files.remove(at).1);
        let new = text.with(&whole, &found);
        files.push((path, new));
    }
    Ok(files)
}

/// Proves those invariants that are `wanted` of what a check claims with `proves`. `None` if there are none.
///
/// # Errors
/// None: only certificates can fail, and there are none.
pub(crate) fn prove_claims(
    session: &Session,
    check: &Check,
    network: NetworkId,
    wanted: &dyn Fn(&str) -> bool,
    reporter: &mut dyn Reporter,
) -> anyhow::Result<Option<ProofReport>> {
    // The check has searched already.
    let options = ProveOptions { skips_search: true, ..ProveOptions::default() };
    let target = target_of(&session.program, check, network, wanted);
    target
        .map(|target| {
            with_solvers(options.solver, |external| prove(session, &target, &options, external, reporter))
        })
        .transpose()
}

fn prove(
    session: &Session,
    target: &Target<'_>,
    options: &ProveOptions,
    external: &ExternalSolvers,
    reporter: &mut dyn Reporter,
) -> anyhow::Result<ProofReport> {
    let report = match prove_transformed(session, target, options, external, reporter)? {
        Ok(report) => report,
        Err(why) => prove_directly(session, target, options, external, why.into_iter().collect(), reporter)?,
    };
    Ok(ProofReport {
        assumptions: assumptions(session, &session.program.systems[target.system].members),
        ..report
    })
}

/// What a system or transformer requires of its parameters, each on one line.
fn assumptions(session: &Session, members: &Members) -> Vec<String> {
    let texts = members.requires.iter().map(|required| session.files.slice(required.body.span));
    texts.map(|text| text.split_whitespace().collect::<Vec<_>>().join(" ")).collect()
}

/// Proves invariants of a system, whether or not it is transformed. There are some notes already.
fn prove_directly(
    session: &Session,
    target: &Target<'_>,
    options: &ProveOptions,
    external: &ExternalSolvers,
    notes: Vec<String>,
    reporter: &mut dyn Reporter,
) -> anyhow::Result<ProofReport> {
    let network = &session.program.networks[target.network];
    let system = &session.program.systems[target.system];
    let mut report = ProofReport { notes, ..ProofReport::new(&system.name, system.span, &network.name) };
    reporter.working(&format!("proving {} under {}", system.name, network.name));
    let violated = if options.skips_search {
        BTreeSet::new()
    } else {
        find_violations(session, target, &QUICK, &mut report)
    };
    let work = Cell::new(0);
    let subject =
        Subject { program: &session.program, system, network, work: &work, certifies: false, external };
    let text = SystemText::of(session, system.span);
    let extend = |added: &[String]| text.as_ref()?.reload(session, added);
    let cache = options.cache.as_ref().map(|folder| Cache::new(folder, &system.name, &network.name));
    let remembered = cache
        .as_ref()
        .map(Cache::read)
        .transpose()?
        .filter(|known| !known.is_empty())
        .unwrap_or_else(|| target.hints.clone());
    let search =
        Search { check: target.check, network: target.network, extend: &extend, remembered: &remembered };
    let wanted = |name: &str| target.wants(name) && !violated.contains(name);
    let (proof, certified) = with_certificates(options, &system.name, &network.name, |certify| {
        let proof = verdi_prove::prove(subject, &wanted, text.is_some().then_some(search), certify);
        reporter.done();
        let is_incomplete = proof.as_ref().is_ok_and(|proof| !proof.certified);
        (proof, !is_incomplete)
    })?;
    report.certified = certified;
    let row = |name: &SmolStr, verdict| ProofRow { name: name.clone(), verdict };
    report.properties = violated.iter().map(|name| row(name, ProofVerdict::Violated)).collect();
    let others = target.others();
    report
        .properties
        .extend(others.map(|(name, span, what)| row(name, ProofVerdict::Refused(span, what.to_owned()))));
    match proof {
        Err(refusal) => report.refused = Some((refusal.span, refusal.what)),
        Ok(proof) => {
            (report.found, report.search) = (proof.found, proof.search);
            let properties = proof.properties.into_iter();
            report.properties.extend(properties.map(|property| row(&property.name, property.outcome.into())));
        }
    }
    let is_open = |row: &ProofRow| matches!(row.verdict, ProofVerdict::Inconclusive(_));
    // A program that is being changed may have a mistake for a while.
    if let Some(cache) = cache.filter(|_| !report.found.is_empty() && !report.properties.iter().any(is_open))
    {
        cache.write(&report.found)?;
    }
    if network.packets == PacketStore::Fifo && report.properties.iter().any(is_open) {
        report
            .notes
            .push(format!("A proof does not rely on the order in which `{}` keeps packets.", network.name));
    }
    if !options.skips_search && violated.is_empty() && report.properties.iter().any(is_open) {
        reporter.working(&format!("searching a small {} for a violation", system.name));
        let violated = find_violations(session, target, &LONG, &mut report);
        reporter.done();
        for row in report.properties.iter_mut().filter(|row| is_open(row) && violated.contains(&row.name)) {
            row.verdict = ProofVerdict::Violated;
        }
    }
    let declared = &system.members.properties;
    let position = |row: &ProofRow| declared.iter().position(|property| property.name == row.name);
    report.properties.sort_by_key(|row| position(row).unwrap_or(declared.len()));
    Ok(report)
}

/// The invariants that an instance with two nodes of each kind violates, or that of a check which expects a violation. Adds what
/// was found to the report.
fn find_violations(
    session: &Session,
    target: &Target<'_>,
    effort: &Effort,
    report: &mut ProofReport,
) -> BTreeSet<SmolStr> {
    let small = small_check(&session.program, &session.program.systems[target.system], target.check, 2);
    let violating = session.checks().filter(|check| {
        session.program.system_of(&check.subject) == Some(target.system)
            && check.network == Some(target.network)
            && check.claims.iter().any(|claim| matches!(claim.kind, ClaimKind::Violates(_)))
    });
    let instances = std::iter::once(small).chain(violating.cloned());
    let searched = instances.filter_map(|check| search_instance(session, target, check, effort));
    let found = searched.flat_map(|report| report.rows).filter(|row| row.verdict == Verdict::Violated);
    let (faults, violations): (Vec<Row>, Vec<Row>) =
        found.partition(|row| row.property == verdi_core::PropertyKind::NO_FAULT);
    let violated = violations.iter().map(|row| SmolStr::from(row.property.as_str())).collect();
    report.faults |= !faults.is_empty();
    if let Some(row) = violations.into_iter().chain(faults).next() {
        report.counterexample = Some(Box::new(row));
    }
    violated
}

/// Searches the instance of a check for violations. An instance that cannot be searched shows nothing; the proof does not depend
/// on it.
fn search_instance(
    session: &Session,
    target: &Target<'_>,
    mut check: Check,
    effort: &Effort,
) -> Option<CheckReport> {
    let system = &session.program.systems[target.system];
    check.network = Some(target.network);
    let invariants = system.members.properties.iter().enumerate().filter(|(_, property)| {
        matches!(property.kind, PropertyKind::Invariant { .. }) && target.wants(&property.name)
    });
    let claim = |(position, _): (usize, _)| Claim {
        span: check.span,
        kind: ClaimKind::Holds(PropertyRef::Property(position as u32)),
    };
    check.claims = invariants.map(claim).collect();
    let input = lower::ExtraBound { rule: "input".into(), limit: effort.inputs_per_node, per_node: true };
    let lowering = lower::Options {
        network: Some(target.network),
        bounds: vec![input],
        faults_max: Some(1),
        packets_max: None,
        depth_max: None,
    };
    let options = CheckOptions { worlds_max: Some(effort.worlds_max), ..CheckOptions::default() };
    let (report, _) = check::run(session, &check, &options, &lowering, &mut SilentReporter).ok()?.ok()?;
    Some(report)
}
