//! What all runs have counted, and what a reader should know about the mapping.

use crate::lines::shape::{abbreviated, is_write};
use crate::network::{Passed, Sighting};
use crate::protocols::Answer;
use crate::rules::{NodeId, Rules, first_reading};
use crate::uncompared::{Member, Skip, Uncompared, Unread};
use std::collections::{BTreeMap, BTreeSet};
use verdi_diagnostics::Files;
use verdi_lines::Line;

/// The most kinds of unchecked lines that are told apart, and the most shapes for each rule.
const KINDS_MAX: usize = 1000;
const SHAPES_MAX: usize = 2;

#[derive(Debug, Default)]
pub(crate) struct Tally {
    pub(crate) runs: u64,
    /// Those of them that have followed the last new transition.
    pub(crate) random_runs: u64,
    pub(crate) steps: u64,
    pub(crate) lock_waits: u64,
    pub(crate) has_timed_out: bool,
    /// What runs have left out, except for `state` rules.
    pub(crate) uncompared: BTreeSet<Uncompared>,
    /// What has become of each `state` rule: why it was skipped, or `None` where it has run.
    readings: BTreeMap<Member, BTreeSet<Option<Skip>>>,
    /// The ways in which processes have reacted, and were watched for more.
    pub(crate) reactions: BTreeSet<String>,
    /// The summaries of what no rule has matched.
    pub(crate) unchecked: BTreeSet<String>,
    /// Those that may change a server.
    writes: BTreeSet<String>,
    /// The shapes of the lines that each rule has matched, by the first node of its kind and its position.
    shapes: BTreeMap<(NodeId, usize), BTreeSet<String>>,
}

impl Tally {
    pub(crate) fn pass(&mut self, rules: &Rules, passed: &Passed) {
        let protocol = rules.nodes[passed.service].protocol();
        // A transaction without a mapped statement passes whole, so its end is nothing to mention.
        if passed.rule.is_none() && first_reading(&rules.nodes[passed.service].calls, &passed.line).is_some()
        {
            return;
        }
        let summary = rules.show_summary(protocol, &passed.line.text);
        if self.unchecked.len() < KINDS_MAX && is_write(protocol, &passed.line.text) {
            self.writes.insert(summary.clone());
        }
        self.add_unchecked(summary);
    }

    /// Notes a response that is no output. That is worth a word only if others are, or if it is an error.
    pub(crate) fn leave_unchecked(&mut self, rules: &Rules, response: &Sighting) {
        let status = response.line.text.split(' ').next().unwrap_or_default();
        if status == Answer::CLOSED || status >= "400" || !rules.nodes[response.from].outputs.is_empty() {
            self.add_unchecked(format!("the response {status}"));
        }
    }

    pub(crate) fn note_reading(&mut self, field: Member, skip: Option<Skip>) {
        self.readings.entry(field).or_default().insert(skip);
    }

    /// The fields whose `state` rules were skipped.
    pub(crate) fn skipped_fields(&self) -> Vec<Uncompared> {
        let mut found = Vec::new();
        for (field, outcomes) in &self.readings {
            for &skip in outcomes.iter().flatten() {
                let unread =
                    if outcomes.contains(&None) { Unread::Sometimes(skip) } else { Unread::Never(skip) };
                found.push(Uncompared::Field(field.clone(), unread));
            }
        }
        found
    }

    fn add_unchecked(&mut self, summary: String) {
        if self.unchecked.len() < KINDS_MAX {
            self.unchecked.insert(summary);
        }
    }

    pub(crate) fn matched(&mut self, rules: &Rules, service: NodeId, rule: usize, line: &Line) {
        let node = &rules.nodes[service];
        let shapes = self.shapes.entry((rules.first_of_kind(service), rule)).or_default();
        if shapes.len() < SHAPES_MAX {
            shapes.insert(rules.show_shape(node.protocol(), &line.text));
        }
    }

    pub(crate) fn warnings(&self, rules: &Rules, files: &Files) -> Vec<String> {
        let mut warnings = Vec::new();
        if !self.writes.is_empty() {
            let writes: Vec<&str> = self.writes.iter().map(String::as_str).collect();
            warnings.push(format!(
                "no rule maps these writes, so the model does not see them: {}",
                writes.join(", ")
            ));
        }
        for ((node, rule), shapes) in self.shapes.iter().filter(|(_, shapes)| shapes.len() > 1) {
            let rule = &rules.nodes[*node].calls[*rule].source;
            let line = files.position(rule.span.file, rule.span.start).0;
            let shapes: Vec<String> =
                shapes.iter().map(|shape| format!("`{}`", abbreviated(shape, "…"))).collect();
            warnings.push(format!(
                "the rule for {} in line {line} has matched requests of several shapes: {}",
                rule.name,
                shapes.join(" and ")
            ));
        }
        warnings
    }
}
