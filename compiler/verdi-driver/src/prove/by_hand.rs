//! Proofs by hand, and those of transformers for any machine.

mod alone;
mod completion;
mod hints;

use super::certificates::with_certificates;
use super::clocks::name_part;
use super::instances::{QUICK, find_violations};
use super::report::lines_of;
use super::subject::Target;
use super::text::one_line;
use super::unprovable::rule_out;
use super::validation::validate_proofs;
use super::watch::Checked;
use super::{ProofReport, ProofRow, ProofVerdict, Prover};
use crate::session::Session;
use smol_str::SmolStr;
use std::collections::{BTreeMap, BTreeSet};
use verdi_core::Span;
use verdi_hir::hir::{self, Code, NetworkId, Program, ProofClaim, PropertyKind, System, TransformerId};
use verdi_hir::visit::{TreeNode, VisitorMut, preorder_with_calls};
use verdi_logic::transformer::{claim_of_linearizability, claim_of_refinement};
use verdi_logic::{Checking, Condition, Finding, Findings, Gap, Hints, Problem, fulfils, prove_by_hand};
use verdi_prove::{Arguments, Limits, Obstacle, SmtSolver, Timing, Translation, Work};

pub(super) use alone::with_claim;

/// A proof by hand, and all that is needed to check it.
struct Attempt<'a, 'w> {
    prover: Prover<'a, 'w>,
    program: &'a Program,
    system: &'a System,
    network: NetworkId,
    timing: Timing<'a>,
}

/// How far a proof has come.
#[derive(Default)]
struct Progress {
    /// The findings for its claims, in their order, and then for its assertions.
    findings: Vec<Finding>,
    /// The name and the conditions of everything that is proved.
    certificates: Vec<(String, Vec<Condition>)>,
    /// The invariants that were found for it.
    found: Vec<String>,
    /// The steps that break its open claims, by name.
    obstacles: BTreeMap<SmolStr, Obstacle>,
    /// The arguments and the program that the findings rest on, if the proof was completed.
    translated: Option<(Vec<Option<Code>>, Program)>,
}

/// The report of a system's proof by hand, if it has one.
pub(super) fn of_system(prover: Prover<'_, '_>, target: &Target<'_>) -> anyhow::Result<Option<ProofReport>> {
    let session = prover.session;
    let is_declared = session.program.systems[target.system].transformed.is_none();
    let Some(program) = is_declared.then(|| session.with_proofs()).flatten() else { return Ok(None) };
    let system = &program.systems[target.system];
    let attempt = Attempt { prover, program, system, network: target.network, timing: target.timing };
    system.members.proof.as_ref().map(|_| attempt.for_target(target, 0)).transpose()
}

/// The same for the invariants of the transformer that has made a system from a machine.
pub(super) fn of_machine_transformer(
    prover: Prover<'_, '_>,
    target: &Target<'_>,
) -> anyhow::Result<Option<ProofReport>> {
    let session = prover.session;
    let Some((id, machine)) = session.program.systems[target.system].transformed else { return Ok(None) };
    let Some((program, system)) = &with_any_machine(session, id) else { return Ok(None) };
    let attempt = Attempt { prover, program, system, network: target.network, timing: target.timing };
    attempt.for_target(target, session.program.systems[machine].params.len()).map(Some)
}

/// Whether the claims about the machine of a transformer are proved, as far as its proof makes them.
#[derive(Default)]
pub(super) struct OfMachine {
    pub(super) refines: Option<bool>,
    pub(super) is_linearizable: Option<bool>,
}

/// The report of a transformer alone, under its own network.
pub(super) fn around_any_machine(
    prover: Prover<'_, '_>,
    id: TransformerId,
) -> anyhow::Result<Option<(ProofReport, OfMachine)>> {
    let Some((program, system)) = &with_any_machine(prover.session, id) else { return Ok(None) };
    let Some(network) = program.transformers[id].to else { return Ok(None) };
    let attempt = Attempt { prover, program, system, network, timing: Timing::default() };
    if let Some(claim) = &prover.options.claim {
        return Ok(Some((attempt.check_alone(claim, &[])?, OfMachine::default())));
    }
    let mut report = attempt.empty_report(system);
    let refinement = claim_of_refinement(&program.transformers[id]);
    let linearizability = system.members.proof.as_deref().and_then(claim_of_linearizability).map(|it| it.0);
    let is_about_machine = refinement.or(linearizability).is_some();

    // If a proof has no other results, its lemmas are the results.
    let shows_lemmas = !is_about_machine && system.members.properties.is_empty();
    let lemmas =
        Vec::from_iter(attempt.claims().iter().enumerate().filter(|it| shows_lemmas && it.1.is_lemma));

    let is_needed = is_about_machine || !lemmas.is_empty();
    let findings = attempt.prove(None, &[], &|_| true, is_needed, &mut report)?.findings;
    let is_proved = |at: usize| findings.get(at).is_some_and(|it| it.gap.is_none());
    for (at, lemma) in lemmas {
        let verdict = if is_proved(at) { ProofVerdict::Proved } else { ProofVerdict::Inconclusive(None) };
        report.claims.retain(|row| row.name != lemma.name);
        report.properties.push(ProofRow { name: lemma.name.clone(), verdict });
    }

    let claims =
        OfMachine { refines: refinement.map(is_proved), is_linearizable: linearizability.map(is_proved) };
    Ok(Some((report, claims)))
}

/// Whether the arguments of a transformed subject fulfil what the transformer's proof requires, if it has one.
pub(super) fn covers_arguments(prover: Prover<'_, '_>, id: TransformerId, subject: &hir::Subject) -> bool {
    let session = prover.session;
    let Some((program, system)) = &with_any_machine(session, id) else { return true };
    let (Some(network), Some(whole)) = (program.transformers[id].to, session.program.system_of(subject))
    else {
        return true;
    };
    let others = session.program.systems[whole].params.len() - system.params.len();
    Attempt { prover, program, system, network, timing: Timing::default() }
        .unfulfilled(subject, others)
        .is_none()
}

fn with_any_machine(session: &Session, id: TransformerId) -> Option<(&Program, System)> {
    let program = session.with_proofs()?;
    let system = verdi_logic::around_any_machine(&program.transformers[id])?;
    system.members.proof.is_some().then_some((program, system))
}

impl Attempt<'_, '_> {
    fn empty_report(&self, system: &System) -> ProofReport {
        ProofReport::new(&system.name, system.span, &self.program.networks[self.network].name)
    }

    /// The parameters of the proof follow so many `others` in the system of the target.
    fn for_target(&self, target: &Target<'_>, others: usize) -> anyhow::Result<ProofReport> {
        let Prover { session, options, watch, .. } = self.prover;
        let system = &session.program.systems[target.system];
        let mut report = self.empty_report(system);
        // Around any machine, the conditions are always the same, whatever the arguments are.
        let arguments =
            &if system.transformed.is_some() { Vec::new() } else { self.literals(&target.arguments, others) };
        if let Some(claim) = &options.claim {
            return self
                .check_alone(claim, arguments)
                .map(|own| ProofReport { system: system.name.clone(), ..own });
        }
        let search = |report: &mut ProofReport| match options.skips_search {
            true => BTreeSet::new(),
            false => find_violations(session, target, &QUICK, watch, report),
        };
        // A run that the proof does not speak of is only shown if the proof fails.
        let is_limited = self.limits() != Limits::default();
        let mut violated = if is_limited { BTreeSet::new() } else { search(&mut report) };
        let wanted = |name: &str| target.wants(name) && !violated.contains(name);
        match target.written.iter().find_map(|subject| self.unfulfilled(subject, others)) {
            None => {
                let declared = system.transformed.is_none().then_some(target);
                report.limits = self.limits();
                let ruled_out =
                    declared.map_or_else(Vec::new, |it| rule_out(self.prover, it, &wanted, &mut report));
                let wanted = |name: &str| wanted(name) && ruled_out.iter().all(|row| row.name != name);
                report.properties.extend(ruled_out.iter().cloned());

                let progress = self.prove(declared, arguments, &wanted, false, &mut report)?;
                let translation = match &progress.translated {
                    Some((arguments, program)) => Translation::ByHand { program, arguments },
                    None => Translation::ByHand { program: self.program, arguments },
                };
                validate_proofs(session, target, translation, watch, &mut report);
            }
            Some(required) => {
                let (name, required) = (&self.system.name, one_line(session, required.body.span));
                report.notes.push(format!(
                    "The proof of `{name}` requires `{required}`, which is not known to hold for these arguments."
                ));
                report.properties.extend(self.rows(&wanted, |_| false));
            }
        }
        if is_limited && report.properties.iter().any(ProofRow::is_open) {
            violated = search(&mut report);
            report.properties.retain(|row| !violated.contains(&row.name));
        }
        report
            .properties
            .extend(violated.into_iter().map(|name| ProofRow { name, verdict: ProofVerdict::Violated }));
        report.properties.extend(target.refused_rows());
        report.sort_rows(&system.members);
        Ok(report)
    }

    /// The arguments that mean the same in the program with proofs: those made of ints, bools, strings and collections.
    fn literals(&self, arguments: &Arguments, others: usize) -> Vec<Option<Code>> {
        struct IsLiteral(bool);
        impl VisitorMut for IsLiteral {
            fn visit_expr(&mut self, expr: &mut hir::Expr) {
                self.0 &= !matches!(
                    expr.kind,
                    hir::ExprKind::Call(..)
                        | hir::ExprKind::Param(_)
                        | hir::ExprKind::Make(..)
                        | hir::ExprKind::Nodes(_)
                        | hir::ExprKind::SingleNode(_)
                );
                self.walk_expr(expr);
            }
        }
        let literal = |at: usize| {
            let (mut code, mut is_literal) = (arguments.get(others + at)?.clone(), IsLiteral(true));
            is_literal.visit_code(&mut code);
            is_literal.0.then_some(code)
        };
        (0..self.system.params.len()).map(literal).collect()
    }

    fn with_problem<T>(
        &self,
        system: &System,
        arguments: &[Option<Code>],
        run: impl FnOnce(Problem<'_>) -> T,
    ) -> T {
        let Prover { options, external, watch, .. } = self.prover;
        let arguments: Vec<_> = (0..system.params.len()).map(|at| arguments.get(at)?.as_ref()).collect();
        let (stop, program) = (|| watch.poll(), self.program);
        let work = &Work::new(&stop).with_parts_of_at_most(options.work_max);
        let network = &program.networks[self.network];
        run(Problem {
            program,
            system,
            network,
            arguments: &arguments,
            time: self.timing.time,
            work,
            external,
        })
    }

    /// A requirement of the proof that the arguments of a subject are not found to fulfil.
    fn unfulfilled(&self, subject: &hir::Subject, others: usize) -> Option<&Code> {
        let arguments = self.literals(&Arguments::all(&self.prover.session.program, subject), others);
        let mut requires = self.system.members.proof.iter().flat_map(|proof| &proof.requires);
        requires.find(|it| !self.with_problem(self.system, &arguments, |problem| fulfils(problem, it)))
    }

    fn limits(&self) -> Limits {
        let (System { params, members, .. }, mut limits) = (self.system, Limits::default());
        let Some(proof) = &members.proof else { return limits };
        preorder_with_calls(self.program, proof.requires.iter().map(|it| &it.body), |node| match node {
            TreeNode::Expr(hir::Expr { kind: hir::ExprKind::Param(at), .. }) => {
                limits.params.push(params[*at as usize].name.clone())
            }
            // Any parameter may say how many there are.
            TreeNode::Expr(hir::Expr { kind: hir::ExprKind::Nodes(_), .. }) => {
                limits.params.extend(params.iter().map(|it| it.name.clone()))
            }
            _ => {}
        });
        limits.without.extend(proof.without.iter().map(|at| members.inputs[*at as usize].name.clone()));
        limits
    }

    /// The rows of the system's invariants. An `inductive` one may not rest on the claims of a proof.
    fn rows(&self, wanted: &dyn Fn(&str) -> bool, is_proved: impl Fn(&str) -> bool) -> Vec<ProofRow> {
        let rows = self.system.members.properties.iter().filter(|it| wanted(&it.name)).filter_map(|it| {
            let verdict = match it.kind {
                PropertyKind::Invariant { inductive: true, .. } => ProofVerdict::Refused(
                    it.span,
                    "that an invariant is `inductive` alongside a proof by hand".to_owned(),
                ),
                PropertyKind::Invariant { .. } if is_proved(&it.name) => ProofVerdict::Proved,
                PropertyKind::Invariant { .. } => ProofVerdict::Inconclusive(None),
                PropertyKind::Settled { .. } | PropertyKind::LeadsTo(..) | PropertyKind::Eventually(..) => {
                    return None;
                }
            };
            Some(ProofRow { name: it.name.clone(), verdict })
        });
        let monitors = self.system.members.monitors.iter().filter(|it| wanted(&it.name)).map(|it| {
            let verdict =
                if is_proved(&it.name) { ProofVerdict::Proved } else { ProofVerdict::Inconclusive(None) };
            ProofRow { name: it.name.clone(), verdict }
        });
        rows.chain(monitors).collect()
    }

    /// The proof is checked if an invariant of it is wanted, or if it `is_needed` anyway. With a `target`,
    /// the invariants that it lacks are searched for.
    fn prove(
        &self,
        target: Option<&Target<'_>>,
        arguments: &[Option<Code>],
        wanted: &dyn Fn(&str) -> bool,
        is_needed: bool,
        report: &mut ProofReport,
    ) -> anyhow::Result<Progress> {
        let Prover { options, watch, .. } = self.prover;
        let (members, name) = (&self.system.members, &self.system.name);
        let Some(proof) = members.proof.as_deref() else { return Ok(Progress::default()) };
        let is_covered = |name: &str| proof.claims.iter().any(|it| it.name == name);
        let left_out: Vec<String> = self
            .rows(wanted, |_| false)
            .iter()
            .filter(|it| !is_covered(&it.name))
            .map(|it| format!("`{}`", it.name))
            .collect();
        if !left_out.is_empty() {
            report.notes.push(format!("The proof of `{name}` leaves out {}.", left_out.join(", ")));
        }
        if !is_needed && !proof.claims.iter().any(|it| it.is_of_system && wanted(&it.name)) {
            report.properties.extend(self.rows(wanted, |_| false));
            return Ok(Progress::default());
        }

        let hints = self.hints()?;
        let mut errors = BTreeSet::new();
        let (progress, certified) = with_certificates(options, &self.title(), watch, |certify| {
            let checking = self.checking(&hints, certify.is_some());
            let checked = self.or_note(self.findings(arguments, checking), report);
            errors = checked.errors;
            let certificates = self.certificates(&checked.all);
            let mut progress = Progress { findings: checked.all, certificates, ..Progress::default() };
            if let Some(target) = target.filter(|_| !options.skips_completion) {
                progress = self.complete(target, wanted, checking, progress, report)?;
            }
            if let Some(certify) = certify {
                for (name, conditions) in &progress.certificates {
                    certify(name, conditions);
                }
            }
            anyhow::Ok(progress)
        })?;
        let progress = progress?;
        let findings = &progress.findings;
        let is_whole = arguments.iter().all(Option::is_none) && findings.iter().all(|it| it.gap.is_none());
        self.keep_hints(if is_whole { Hints::default() } else { hints }, findings)?;

        report.certified = certified;
        report.found.clone_from(&progress.found);
        self.add_rows(&progress, wanted, report);
        self.add_conditions(report);
        if self.is_around_machine() && findings.iter().any(|it| it.gap.is_none()) {
            report.notes.push(self.note_on_errors(&errors));
        }
        if watch.stopped().is_none() {
            report.notes.extend(self.advice(findings, &progress.obstacles));
        }
        Ok(progress)
    }

    /// See [`Progress::certificates`].
    fn certificates(&self, findings: &[Finding]) -> Vec<(String, Vec<Condition>)> {
        let claims = self.claims().iter().map(|it| it.name.to_string());
        let names = claims.chain((1..).map(|number| format!("assertion_{number}")));
        let proved = names.zip(findings).filter(|it| it.1.gap.is_none());
        proved.map(|(name, finding)| (name, finding.conditions.clone())).collect()
    }

    /// Adds the rows of the system's invariants, and of the other claims and the assertions that have failed.
    fn add_rows(&self, progress: &Progress, wanted: &dyn Fn(&str) -> bool, report: &mut ProofReport) {
        let Progress { findings, obstacles, .. } = progress;
        let is_proved = |name: &str| {
            self.claims().iter().zip(findings).any(|(claim, it)| claim.name == name && it.gap.is_none())
        };
        report.properties.extend(self.rows(wanted, is_proved));

        let is_of_system = |span: Span| self.claims().iter().any(|it| it.span == span && it.is_of_system);
        let failed = findings.iter().filter(|it| it.is_undecided() && !is_of_system(it.span));
        let mut names = Vec::from_iter(failed.map(|it| self.name_of(it.span)));
        names.dedup();
        report.claims.extend(
            names.into_iter().map(|name| ProofRow { name, verdict: ProofVerdict::Inconclusive(None) }),
        );

        for row in report.properties.iter_mut().chain(&mut report.claims).filter(|it| it.is_open()) {
            row.verdict = ProofVerdict::Inconclusive(obstacles.get(&row.name).cloned().map(Box::new));
        }
    }

    fn is_around_machine(&self) -> bool {
        self.program.transformers.values().any(|it| it.span == self.system.span)
    }

    /// Where a transformer may have a runtime error. Its users cannot be expected to know its code.
    fn note_on_errors(&self, errors: &BTreeSet<Span>) -> String {
        let (name, places) = (&self.system.name, Vec::from_iter(errors.iter().copied()));
        let lines = lines_of(&places, &self.prover.session.files, usize::MAX);
        format!(
            "Under {}, around a state machine that uses no clock or timers, the handlers of `{name}` have no runtime error other than an overflow or an exceeded limit{}.",
            self.program.networks[self.network].name,
            lines.map(|lines| format!(", except perhaps at {lines}")).unwrap_or_default()
        )
    }

    /// Adds what the proof requires and leaves out.
    fn add_conditions(&self, report: &mut ProofReport) {
        let requires = self.system.members.proof.iter().flat_map(|proof| &proof.requires);
        report.assumptions = requires.map(|it| one_line(self.prover.session, it.body.span)).collect();
        report.limits = self.limits();
    }

    fn claims(&self) -> &[ProofClaim] {
        self.system.members.proof.as_ref().map_or(&[], |proof| &proof.claims)
    }

    /// What the row of a finding is called. An `assert` or a `keeps` has only its place.
    fn name_of(&self, span: Span) -> SmolStr {
        let claim = self.claims().iter().find(|it| it.span == span);
        claim.map_or_else(|| line_of(self.prover.session, span).into(), |it| it.name.clone())
    }

    /// What its certificates and its hints are called.
    fn title(&self) -> String {
        let network = &self.program.networks[self.network].name;
        format!("{}.{network}{}", self.system.name, name_part(self.timing.assumed))
    }

    /// The findings, or else none and a note that says why.
    fn or_note<T: Default>(&self, findings: Result<T, &str>, report: &mut ProofReport) -> T {
        findings.unwrap_or_else(|what| {
            let note = format!("The proof of `{}` cannot be checked, because of {what}.", self.system.name);
            report.notes.extend(self.prover.watch.stopped().is_none().then_some(note));
            T::default()
        })
    }

    /// Checks the proof, unless this command has done so.
    fn findings(&self, arguments: &[Option<Code>], checking: Checking<'_>) -> Result<Findings, &'static str> {
        let Prover { external, watch, .. } = self.prover;
        let (of, is_general) =
            ((self.system.span, self.network, self.timing.assumed), arguments.iter().all(Option::is_none));
        if let Some(known) = watch.checked.borrow().iter().find(|it| is_general && it.of == of) {
            external.trust(&known.solvers);
            return Ok(known.findings.clone());
        }
        let task = format!("checking the proof of {}", self.system.name);
        let progress = |at: usize, count: usize| watch.go_on_with(format!("{task}, claim {at} of {count}"));
        let prove = || self.with_problem(self.system, arguments, |it| prove_by_hand(it, checking, &progress));
        let findings = watch.during(task.clone(), prove)?;
        let checked =
            is_general.then(|| Checked { of, findings: findings.clone(), solvers: external.trusted() });
        watch.checked.borrow_mut().extend(checked);
        Ok(findings)
    }

    /// What is not proved, and what would help. No solver helps a claim that a step breaks.
    fn advice(&self, findings: &[Finding], obstacles: &BTreeMap<SmolStr, Obstacle>) -> Vec<String> {
        let session = self.prover.session;
        let place = |span: Span| {
            let (line, column) = session.files.position(span.file, span.start);
            format!("{}:{line}:{column}: `{}`", session.file_of(span), one_line(session, span))
        };
        let undecided = findings.iter().filter_map(|it| match &it.gap {
            Some(Gap::Undecided(case)) => Some(format!("{} is not proved {case}.", place(it.span))),
            Some(Gap::RestsOn(_)) | None => None,
        });
        let mut notes: Vec<String> = undecided.collect();
        if findings.iter().any(|it| it.is_undecided() && !obstacles.contains_key(&self.name_of(it.span))) {
            notes.push(match SmtSolver::Z3.is_installed() {
                true => "Such a claim is false, or needs another invariant or a `keeps`, or is too hard: `uses` and `ghost assert` help a solver. Claims that depend on it are not proved either.",
                false => "A large proof needs `z3` on `PATH`: `pip install z3-solver` installs it.",
            }.to_owned());
        }
        for finding in findings.iter().filter(|it| it.gap.is_none() && !it.unlisted.is_empty()) {
            let names = Vec::from_iter(finding.unlisted.iter().map(|at| self.claims()[*at].name.as_str()));
            notes.push(format!(
                "{} is faster if you add `{}` to its `uses`.",
                place(finding.span),
                names.join(", ")
            ));
        }
        notes
    }
}

/// `file:line`.
fn line_of(session: &Session, span: Span) -> String {
    format!("{}:{}", session.file_of(span), session.files.position(span.file, span.start).0)
}
