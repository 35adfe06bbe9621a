//! A walk as a `test` block.

use super::step_text::step_text;
use super::{Path, Walkable};
use crate::numbers::amount;
use crate::report::TestOutcome;
use crate::session::Session;
use crate::session::appended::Appended;
use crate::session::reload::SessionFiles;
use crate::{SilentReporter, commands::test_all, trace::Layer};
use anyhow::{Context, bail};
use std::path::PathBuf;

/// A test has a line for each tick, so longer runs are refused.
const TICKS_MAX: u64 = 10_000;

impl Walkable {
    /// A test that takes the steps of a path. It ends with the expectation that a property is as it is in the last
    /// world. The test has been run, and passes.
    ///
    /// # Errors
    /// No test can take these steps, or expect this.
    pub fn test(&self, path: &Path, property: Option<&str>) -> anyhow::Result<String> {
        let run = self.follow(path)?;
        let choices = &run.choices;
        let world =
            run.last_world().context("the last step has a runtime error, and a test cannot expect that")?;
        let program = self.machine.program();
        let ticks: u64 = choices.iter().map(|choice| choice.tick_count(program)).sum();
        if ticks > TICKS_MAX {
            bail!("a test would need a line for each of {ticks} ticks: save the run with `--out` instead");
        }

        let taken = choices.iter().flat_map(|choice| {
            std::iter::repeat_n(step_text(program, choice), choice.tick_count(program).max(1) as usize)
        });
        let mut steps: Vec<String> = program.clocks.iter().map(ToString::to_string).chain(taken).collect();
        let mut title = format!("{} of {}", amount(choices.len() as u64, "step"), self.check.title);
        if let Some(name) = property {
            let source = self.source_of(name).with_context(|| format!("a test cannot expect `{name}`"))?;
            let found = program.properties.iter().find(|(_, property)| property.name == name);
            let (id, _) = found.with_context(|| format!("there is no property `{name}`"))?;
            let holds = verdi_machine::Model::holds(&self.machine, id, world).unwrap_or(false);
            steps.push(if holds { format!("expect {source}") } else { format!("expect !({source})") });
            title = format!("{name} {}", if holds { "holds" } else { "fails" });
        }
        let title = self.free_title(&title);
        let subject = &self.check.subject_text;
        let steps: Vec<String> = steps.iter().map(|step| format!("  {step}\n")).collect();
        let text = format!("test {title:?} for {subject} under {} {{\n{}}}\n", self.network, steps.concat());
        self.passes(&text, &title)?;
        Ok(text)
    }

    /// A title that no test has.
    fn free_title(&self, title: &str) -> String {
        let taken = |title: &str| self.session.tests().any(|test| test.title == title);
        let numbered = (2..).map(|number| format!("{title} ({number})"));
        let mut titles = std::iter::once(title.to_owned()).chain(numbered);
        titles.find(|title| !taken(title)).unwrap_or_default()
    }

    /// Runs the test at the end of the check's file.
    fn passes(&self, text: &str, title: &str) -> anyhow::Result<()> {
        let path = PathBuf::from(self.session.file_of(self.check.span));
        let loaded = SessionFiles { session: &self.session, changed: None };
        let fs = Appended { inner: &loaded, path: path.clone(), text: format!("\n{text}") };
        let session = Session::load(&fs, &[path]);
        if let Some(error) = session.diagnostics.iter().find(|diagnostic| diagnostic.is_error()) {
            bail!("no test can take these steps: {}", error.message);
        }
        let result = test_all(&session, Layer::default(), &mut SilentReporter);
        match result.report.tests.iter().find(|test| test.name == title).map(|test| &test.outcome) {
            Some(TestOutcome::Passed) => Ok(()),
            Some(TestOutcome::Failed { message, details, .. }) => {
                bail!("no test can take these steps: {message} {}", details.join(" "))
            }
            None => bail!("no test can take these steps"),
        }
    }
}
