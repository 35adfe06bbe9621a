//! A walk as a `test` block.
//!
//! A test has its own program, without the bounds of the check and with other tickets. So a [draft] is
//! compiled and played, to learn which [alternative](alternatives) each step has to name.

mod alternatives;
mod draft;
mod expectations;

pub use expectations::Expectation;

use super::numbering::has_many_starts;
use super::step_text::{Spelling, spellings};
use super::{Followed, Path, Walkable};
use crate::numbers::amount;
use crate::report::TestOutcome;
use crate::run::run_test;
use crate::session::Session;
use crate::session::appended::Appended;
use crate::session::reload::SessionFiles;
use crate::trace::{Layer, fault_text};
use anyhow::{Context, anyhow, bail};
use draft::{Draft, Line};
use std::path::PathBuf;
use verdi_diagnostics::Diagnostic;
use verdi_hir::hir::{self, TestStepKind};
use verdi_syntax::one_line;

/// A test has a line for each tick, so longer runs are refused.
const TICKS_MAX: u64 = 10_000;

impl Walkable {
    /// A test that takes the steps of a path. It ends with the expectation that a property is as it is in the last
    /// world. The test has been run, and passes. A last step with a runtime error is only a comment.
    ///
    /// # Errors
    /// No test can take these steps, or expect this.
    pub fn test(&self, path: &Path, property: Option<&str>) -> anyhow::Result<String> {
        let run = self.follow(path)?;
        let expectation: Option<Expectation> = match property {
            Some(name) => {
                let found = self.expectations(path)?.into_iter().find(|it| it.property == name);
                Some(found.with_context(|| format!("a test cannot expect `{name}`"))?)
            }
            None => None,
        };
        let mut draft: Draft = self.draft(&run, expectation.as_ref())?;

        let compiled: Session = self.compile(&mut draft)?;
        self.name_alternatives(&compiled, &run.choices, &mut draft)?;
        if let ([.., Some(before), None], Some(last)) = (run.worlds.as_slice(), run.choices.last())
            && let Err(fault) = self.machine.step(before, last).after
        {
            draft.comment_out_last(&format!("The next step has a runtime error: {}", fault_text(&fault)));
        }

        let compiled: Session = self.compile(&mut draft)?;
        let report = run_test(&compiled, draft.test_in(&compiled)?, Layer::All).map_err(|it| refusal(&it))?;
        match report.outcome {
            TestOutcome::Passed => Ok(draft.text()),
            TestOutcome::Failed { message, details, .. } => {
                bail!("the test would fail: {message} {}", details.join(" "))
            }
        }
    }

    /// The test that is offered first, and the property that it expects: one that the run violates, or else
    /// one that it reaches, or else none. A test lacks the bounds of the check, so it may be unable to expect
    /// a deadlock or a settled world.
    ///
    /// # Errors
    /// No test can take these steps.
    pub fn first_test(&self, path: &Path) -> anyhow::Result<(String, Option<String>)> {
        let all: Vec<Expectation> = self.expectations(path)?;
        let violated = all.iter().filter(|it| !it.is_reach && !it.holds);
        let reached = all.iter().filter(|it| it.is_reach && it.holds);

        for Expectation { property, .. } in violated.chain(reached) {
            if let Ok(text) = self.test(path, Some(property)) {
                return Ok((text, Some(property.clone())));
            }
        }
        Ok((self.test(path, None)?, None))
    }

    /// A test in which each step has its most exact spelling.
    fn draft(&self, run: &Followed, expectation: Option<&Expectation>) -> anyhow::Result<Draft> {
        let program = self.machine.program();
        let ticks: u64 = run.choices.iter().map(|choice| choice.tick_count(program)).sum();
        if ticks > TICKS_MAX {
            bail!("a test would need a line for each of {ticks} ticks: save the run with `--out` instead");
        }

        if has_many_starts(&self.machine) {
            bail!(
                "a test cannot select one of so many settings of the clocks: save the run with `--out` instead"
            );
        }

        let mut lines: Vec<Line> = self.lines_before_the_check();
        for (at, choice) in run.choices.iter().enumerate() {
            let count: usize = choice.tick_count(program).max(1) as usize;
            lines.extend(std::iter::repeat_n(Line::new(spellings(program, choice), Some(at)), count));
        }

        let steps: usize = run.choices.len().saturating_sub(program.uncounted_steps());
        let title: String = match expectation {
            Some(expectation) => expectation.title(),
            None => format!("{} of {}", amount(steps as u64, "step"), self.check.title),
        };
        Ok(Draft {
            title: self.free_title(&title),
            subject: format!("{} under {}", self.check.subject_text, self.network),
            clocks: program.clocks.as_ref().map(ToString::to_string),
            lines,
            closing: expectation.iter().map(|it| format!("expect {}", it.condition)).collect(),
        })
    }

    /// The steps of the test at whose end the check begins.
    fn lines_before_the_check(&self) -> Vec<Line> {
        let test: Option<&hir::Test> =
            self.check.from.as_ref().and_then(|it| self.session.program.test_of(it));
        let steps = test.into_iter().flat_map(|test| &test.steps);
        let fired =
            steps.filter(|it| !matches!(it.kind, TestStepKind::Expect(_) | TestStepKind::Claim { .. }));

        let line = |step: &hir::TestStep| {
            let firing: String = one_line(self.session.files.slice(step.span));
            Line::new(vec![Spelling { firing, choosing: String::new(), is_bare: false }], None)
        };
        fired.map(line).collect()
    }

    /// A title that no test has.
    fn free_title(&self, title: &str) -> String {
        let taken = |title: &str| self.session.tests().any(|test| test.title == title);
        let numbered = (2..).map(|number| format!("{title} ({number})"));
        let mut titles = std::iter::once(title.to_owned()).chain(numbered);
        titles.find(|title| !taken(title)).unwrap_or_default()
    }

    /// Loads the check's file with a draft at its end. Steps with errors get their next spelling.
    fn compile(&self, draft: &mut Draft) -> anyhow::Result<Session> {
        let path = PathBuf::from(self.session.file_of(self.check.span));
        let loaded = SessionFiles { session: &self.session, changed: None };
        // Lines count from 1, and the draft follows a line break.
        let first_line: usize = self.session.files.text(self.check.span.file).matches('\n').count() + 2;

        loop {
            let fs = Appended { inner: &loaded, path: path.clone(), text: format!("\n{}", draft.text()) };
            let session = Session::load(&fs, std::slice::from_ref(&path));
            if !session.has_errors() {
                return Ok(session);
            }

            let errors = session.diagnostics.iter().filter(|it| it.is_error()).map(|it| it.primary.span);
            let lines = errors.map(|span| session.files.position(span.file, span.start).0);
            if !draft.loosen(&lines.filter_map(|line| line.checked_sub(first_line)).collect()) {
                return Err(refusal(&session.diagnostics));
            }
        }
    }
}

/// The error for a test that does not compile.
fn refusal(diagnostics: &[Diagnostic]) -> anyhow::Error {
    let first: Option<&Diagnostic> = diagnostics.iter().find(|it| it.is_error());
    anyhow!("the test cannot be written: {}", first.map_or("", |it| &it.message))
}
