//! What a counterexample needs in order to fail. `check::why` finds it, and every report shows it from here.

use super::Trace;
use serde_json::{Value as Json, json};
use std::collections::BTreeSet;
use verdi_diagnostics::Span;
use verdi_machine::Choice;

/// One statement about a counterexample.
#[derive(Clone, Debug)]
pub struct Reason {
    /// What it is about.
    pub kind: ReasonKind,
    /// The statement.
    pub text: String,
    /// The numbers of the steps that it is about.
    pub steps: Vec<usize>,
    /// The user's code for those steps.
    pub lines: Vec<SourceLine>,
    /// For a race or a delay: the run in the other order, which does not fail.
    pub other_order: Option<Box<Trace>>,
}

/// What a [`Reason`] is about.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ReasonKind {
    /// A write of a value that the property has read.
    Write,
    /// An operand that was read before a wait, and has changed since.
    StaleRead,
    /// A drop, duplicate, crash, timeout or the like.
    Fault,
    /// Two steps whose order matters.
    Race,
    /// A packet or a timer that has to be late.
    Delay,
    /// What the experiments have not found, or have not tried.
    Remark,
}

/// A line of the user's code.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SourceLine {
    /// The code on the line that is meant.
    pub span: Span,
    /// The name of the file.
    pub file: String,
    /// The number of the line, from 1.
    pub number: usize,
    /// The whole line, without its indentation.
    pub text: String,
}

impl ReasonKind {
    /// Its name in JSON.
    pub fn name(self) -> &'static str {
        match self {
            Self::Write => "write",
            Self::StaleRead => "stale_read",
            Self::Fault => "fault",
            Self::Race => "race",
            Self::Delay => "delay",
            Self::Remark => "remark",
        }
    }
}

impl Reason {
    /// A statement that has no other order.
    pub(crate) fn new(kind: ReasonKind, text: String, steps: Vec<usize>, lines: Vec<SourceLine>) -> Self {
        Self { kind, text, steps, lines, other_order: None }
    }

    /// The statement as JSON. `run_json` writes the choices of the other order.
    pub(crate) fn json(&self, run_json: impl Fn(&Trace) -> Json) -> Json {
        let line = |it: &SourceLine| json!({ "file": it.file, "line": it.number, "source": it.text });
        let lines: Vec<Json> = self.lines.iter().map(line).collect();
        let mut json =
            json!({ "kind": self.kind.name(), "text": self.text, "steps": self.steps, "lines": lines });
        if let Some(run) = &self.other_order {
            json["other_order"] = run_json(run);
        }
        json
    }
}

impl Trace {
    /// The heading under which reports list the reasons of a kind.
    pub fn heading_of(&self, kind: ReasonKind) -> Option<&'static str> {
        match kind {
            ReasonKind::Write | ReasonKind::StaleRead => Some("the values that decide it"),
            ReasonKind::Fault if self.back.is_some() => Some("this run has these faults"),
            ReasonKind::Race if self.back.is_some() => Some("in the other order, this run reaches its goal"),
            ReasonKind::Fault | ReasonKind::Race | ReasonKind::Delay => Some("this run needs"),
            ReasonKind::Remark => None,
        }
    }

    /// The numbers of the steps that the reasons are about.
    pub(crate) fn steps_that_matter(&self) -> BTreeSet<usize> {
        self.reasons.iter().flat_map(|reason| &reason.steps).copied().collect()
    }

    /// The choice of the step with a number, which is at least 1.
    pub(crate) fn choice(&self, number: usize) -> &Choice {
        &self.choices[self.position_of_choice(number)]
    }

    /// The position of that choice. The choices may begin with the start.
    pub(crate) fn position_of_choice(&self, number: usize) -> usize {
        self.choices.len() + number - 1 - self.len()
    }
}
