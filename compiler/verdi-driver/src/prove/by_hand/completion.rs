//! Completes a proof by hand with invariants that are found, or shows the steps that break its claims.

use super::{Attempt, Progress};
use crate::prove::cache::Cache;
use crate::prove::subject::Target;
use crate::prove::text::SystemText;
use crate::prove::transformed::inner_check;
use crate::prove::{ProofReport, Prover};
use std::collections::BTreeSet;
use verdi_hir::hir::{Check, Code, Program};
use verdi_logic::{Checking, Condition, Finding, Gap, prove_by_hand};
use verdi_prove::{Arguments, Certify, Obstacle, Outcome, Proof, SearchOptions, Sketch, Subject, Work};

/// The search for what a proof lacks.
struct Completion<'c, 'w> {
    attempt: &'c Attempt<'c, 'w>,
    target: &'c Target<'c>,
    checking: Checking<'c>,
    sketch: Sketch,
    text: SystemText,
    /// The findings of the proof as it is written.
    written: &'c [Finding],
}

impl Attempt<'_, '_> {
    /// Improves on the proof as it is `written`, if that leaves something open which is `wanted`.
    pub(super) fn complete(
        &self,
        target: &Target<'_>,
        wanted: &dyn Fn(&str) -> bool,
        checking: Checking<'_>,
        written: Progress,
        report: &mut ProofReport,
    ) -> anyhow::Result<Progress> {
        let Prover { session, options, watch, .. } = self.prover;
        let proof = self.system.members.proof.as_deref().filter(|_| watch.stopped().is_none());
        let sketch = proof.and_then(|proof| Sketch::of(proof, &written.findings, wanted));
        let Some((sketch, text)) = sketch.zip(SystemText::of(session, self.system.span)) else {
            return Ok(written);
        };

        let name = target.file_name(&session.program);
        let cache = options.cache.as_ref().map(|folder| Cache::of_invariants(folder, &name));
        let cached = cache.as_ref().map(Cache::read).transpose()?.filter(|it| !it.is_empty());
        let completion =
            Completion { attempt: self, target, checking, sketch, text, written: &written.findings };
        let Some((proof, exact)) = completion.search(cached.as_ref().unwrap_or(&target.hints)) else {
            return Ok(written);
        };
        report.search = proof.search;

        let is_better = |it: &Progress| completion.is_improved_by(&it.findings);
        let better = exact.filter(is_better).or_else(|| completion.check_with(&proof).filter(is_better));
        let mut best = better.unwrap_or(written);
        if let Some(cache) = cache
            && !best.found.is_empty()
            && proof.properties.iter().all(|it| matches!(it.outcome, Outcome::Proved))
        {
            cache.write(&best.found)?;
        }

        for property in proof.properties {
            if let Outcome::Open(Some(obstacle)) = property.outcome
                && matches!(*obstacle, Obstacle::Step(_))
            {
                best.obstacles.insert(property.name, *obstacle);
            }
        }
        Ok(best)
    }
}

impl Completion<'_, '_> {
    /// Proves the sketch like any system. The result counts as progress only if the sketch is exact.
    fn search(&self, remembered: &[String]) -> Option<(Proof, Option<Progress>)> {
        let Prover { session, options, external, watch } = self.attempt.prover;
        let target = self.target;
        let sketched = |program| self.sketch.apply(program, target.system, target.network, self.text.file);
        let program = sketched(self.attempt.program.clone());
        let extend = |added: &[String]| self.text.reload(session, added).map(sketched);
        let check = self.check_in(&program)?;
        let search = SearchOptions {
            check: &check,
            network: target.network,
            extend: &extend,
            on_too_large: &|| watch.warn_of_size(),
            remembered,
            only_remembers: false,
            claimed: None,
            on_blame: &|_| {},
        };

        let stop = || watch.poll();
        let subject = Subject {
            program: &program,
            system: &program.systems[target.system],
            network: &program.networks[target.network],
            arguments: &self.arguments_in(&program),
            time: target.timing.time,
            work: &Work::new(&stop).with_parts_of_at_most(options.work_max),
            external,
        };
        let mut certificates = Vec::new();
        let certify: Certify<'_> = &mut |name: &str, conditions: &[Condition]| {
            certificates.push((name.to_owned(), conditions.to_vec()))
        };
        let certify = (self.checking.with_conditions && self.sketch.is_exact()).then_some(certify);
        let task = format!("completing the proof of {}", subject.system.name);
        let prove = || verdi_prove::prove(subject, &|name| self.sketch.wants(name), Some(search), certify);
        let proof = watch.during(task, prove).ok()?;

        let exact = self.sketch.is_exact().then(|| Progress {
            findings: self.findings_of(&proof),
            certificates,
            found: proof.found.clone(),
            translated: Some((self.codes_in(&program), program)),
            ..Progress::default()
        });
        Some((proof, exact))
    }

    /// The findings for the claims, by the induction of an exact sketch.
    fn findings_of(&self, proof: &Proof) -> Vec<Finding> {
        let mut findings = self.written.to_vec();
        for (at, (claim, finding)) in self.attempt.claims().iter().zip(&mut findings).enumerate() {
            match proof.properties.iter().find(|it| it.name == claim.name).map(|it| &it.outcome) {
                Some(Outcome::Proved) => finding.gap = None,
                Some(_) => _ = finding.gap.get_or_insert(Gap::RestsOn(at)),
                None => {}
            }
        }
        findings
    }

    /// Checks the proof by hand again, with what the search proposes. `None` if that is nothing.
    fn check_with(&self, proposal: &Proof) -> Option<Progress> {
        let Prover { session, watch, .. } = self.attempt.prover;
        let is_inductive = |name: &str| {
            proposal.properties.iter().any(|it| it.name == name && matches!(it.outcome, Outcome::Proved))
        };
        let own = self.attempt.claims();
        if proposal.found.is_empty() && !own.iter().any(|it| it.is_lemma && is_inductive(&it.name)) {
            return None;
        }

        // The search has made an open lemma inductive. It need not follow from the other claims.
        let mut program = self.text.reload(session, &proposal.found)?;
        for claim in &mut program.systems[self.target.system].members.proof.as_mut()?.claims {
            claim.is_lemma &= !is_inductive(&claim.name);
        }

        let system = &program.systems[self.target.system];
        let attempt = Attempt { program: &program, system, ..*self.attempt };
        let arguments = self.codes_in(&program);
        let check =
            || attempt.with_problem(system, &arguments, |it| prove_by_hand(it, self.checking, &|_, _| {}));
        let all = watch.during(format!("checking the completed proof of {}", system.name), check).ok()?.all;

        let mut progress = Progress { certificates: attempt.certificates(&all), ..Progress::default() };
        let mut texts = proposal.found.iter();
        for (at, finding) in all.into_iter().enumerate() {
            if attempt.claims().get(at).is_some_and(|claim| own.iter().all(|it| it.name != claim.name)) {
                progress.found.extend(texts.next().filter(|_| finding.gap.is_none()).cloned());
            } else {
                progress.findings.push(Finding { unlisted: BTreeSet::new(), ..finding });
            }
        }
        Some(Progress { translated: Some((arguments, program)), ..progress })
    }

    /// Whether some findings prove all claims that the written proof does, and more.
    fn is_improved_by(&self, findings: &[Finding]) -> bool {
        let pairs = || self.written.iter().zip(findings).take(self.attempt.claims().len());
        pairs().all(|(old, new)| old.span == new.span && (old.gap.is_some() || new.gap.is_none()))
            && pairs().any(|(old, new)| old.gap.is_some() && new.gap.is_none())
    }

    /// The check of the target in a program with proofs, without the inputs that the proof leaves out.
    fn check_in(&self, program: &Program) -> Option<Check> {
        let given = self.target.check;
        let mut checks = program.checks.iter().filter(|it| it.span == given.span && it.title == given.title);
        let mut check = checks.find(|it| it.subject_text == given.subject_text)?.clone();
        while let Some((_, subject)) = program.systems[program.system_of(&check.subject)?].transformed {
            check = inner_check(program, &check, subject);
        }

        let members = &self.attempt.system.members;
        for input in members.proof.iter().flat_map(|proof| &proof.without) {
            let only = check.only.get_or_insert_with(|| (0..members.inputs.len() as u32).collect());
            only.retain(|it| it != input);
        }
        Some(check)
    }

    /// The arguments of the target in a program with proofs. If they differ there, the proof is for all.
    fn arguments_in(&self, program: &Program) -> Arguments {
        let arguments = self.check_in(program).map(|check| Arguments::of(program, &check.subject));
        arguments.filter(|it| *it == self.target.arguments).unwrap_or_default()
    }

    /// [Those arguments](Self::arguments_in), by the position of their parameters.
    fn codes_in(&self, program: &Program) -> Vec<Option<Code>> {
        let arguments = self.arguments_in(program);
        (0..self.attempt.system.params.len()).map(|at| arguments.get(at).cloned()).collect()
    }
}
