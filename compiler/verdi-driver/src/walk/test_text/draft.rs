//! The text of a test that is being written.

use crate::session::Session;
use crate::walk::step_text::Spelling;
use anyhow::Context;
use std::collections::BTreeSet;
use verdi_hir::hir;

/// A test whose steps may still change.
pub(super) struct Draft {
    pub(super) title: String,
    /// The system and its network.
    pub(super) subject: String,
    /// The line `clocks(…)`.
    pub(super) clocks: Option<String>,
    /// The lines that fire a rule.
    pub(super) lines: Vec<Line>,
    /// The expectation or the comments after them.
    pub(super) closing: Vec<String>,
}

/// A line that fires a rule.
#[derive(Clone)]
pub(super) struct Line {
    /// The current spelling, and then those that are left to try.
    spellings: Vec<Spelling>,
    /// The position of its step in the walk. `None` for a step of the test at whose end the check begins.
    pub(super) step: Option<usize>,
    /// The position of its step among those that it matches.
    position: usize,
    /// Whether it takes that step without naming it.
    is_usual: bool,
}

impl Line {
    pub(super) fn new(spellings: Vec<Spelling>, step: Option<usize>) -> Self {
        Self { spellings, step, position: 0, is_usual: true }
    }

    /// Makes the line take one of the steps that it matches.
    pub(super) fn select(&mut self, position: usize, is_usual: bool) {
        (self.position, self.is_usual) = (position, is_usual);
    }

    /// Leaves out the values after `choosing`.
    pub(super) fn forget_values(&mut self) {
        self.spellings[0].choosing.clear();
    }

    fn text(&self) -> String {
        let Spelling { firing, choosing, is_bare } = &self.spellings[0];
        if self.is_usual && !is_bare {
            return format!("{firing}{choosing}");
        }

        let joint: &str = if choosing.is_empty() { " choosing" } else { "," };
        format!("{firing}{choosing}{joint} alternative({})", self.position + 1)
    }
}

impl Draft {
    pub(super) fn text(&self) -> String {
        let steps = self.lines.iter().map(Line::text);
        let all = self.clocks.iter().cloned().chain(steps).chain(self.closing.iter().cloned());
        let body: String = all.map(|line| format!("  {line}\n")).collect();
        format!("test {:?} for {} {{\n{body}}}\n", self.title, self.subject)
    }

    /// The test in a session that has loaded this text.
    pub(super) fn test_in<'s>(&self, session: &'s Session) -> anyhow::Result<&'s hir::Test> {
        session
            .tests()
            .find(|test| test.title == self.title)
            .context("the title of the test cannot be written")
    }

    /// Gives the steps on some lines of the text, counted from 0, their next spelling. Returns whether any
    /// had one.
    pub(super) fn loosen(&mut self, wrong: &BTreeSet<usize>) -> bool {
        let first: usize = 1 + usize::from(self.clocks.is_some());
        let mut has_changed = false;
        for (number, line) in (first..).zip(&mut self.lines) {
            if wrong.contains(&number) && line.spellings.len() > 1 {
                line.spellings.remove(0);
                has_changed = true;
            }
        }
        has_changed
    }

    /// Turns the last step into a comment, which follows the reason.
    pub(super) fn comment_out_last(&mut self, reason: &str) {
        let last: Option<String> = self.lines.pop().map(|line| line.text());
        self.closing = reason.lines().chain(last.as_deref()).map(|line| format!("// {line}")).collect();
    }
}
