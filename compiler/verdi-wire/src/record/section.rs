//! Collects what passes, and pairs the requests of one round with those of the rounds before.

use super::tokens::{Class, tokens};
use crate::lines::fill::Filled;
use crate::lines::shape::{shape, verb};
use crate::model::Call;
use crate::network::{Passed, Sighting};
use crate::rules::{NodeId, Rules, first_reading};
use std::ops::Range;
use verdi_hir::hir::Protocol;
use verdi_lines::{Line, lua};

/// The most lines of one kind that a round keeps. A process that polls sends any number.
const ENTRIES_MAX: usize = 100;

/// What follows one request of the driver, however often that is sent.
pub(super) struct Section {
    /// `after POST /pay`.
    pub(super) title: String,
    /// The request of the driver, or nothing.
    pub(super) stimulus: String,
    /// That request without its headers. It has the names of variables, not their values.
    pub(super) sent: String,
    /// The calls of the model on a run without faults.
    pub(super) expected: Vec<Call>,
    /// In the order in which they were seen.
    pub(super) entries: Vec<Entry>,
    /// The places of the entries, each once, in the order of the program.
    pub(super) places: Vec<Place>,
    /// The position of the first entry of this round. `None` if the section has no rounds.
    round_start: Option<usize>,
    /// How many rounds have begun.
    rounds: usize,
    /// So many of the first rounds were the first of their processes.
    pub(super) cold_rounds: usize,
}

/// What the lines from one statement of a program have in common. Nodes are the first of their kinds.
#[derive(Clone, PartialEq, Eq)]
pub(super) struct Kind {
    pub(super) sender: NodeId,
    /// `None` for a response to the driver.
    pub(super) service: Option<NodeId>,
    pub(super) shape: String,
    /// The rule that matches the lines already.
    pub(super) rule: Option<usize>,
}

#[derive(Clone, PartialEq, Eq)]
pub(super) struct Place {
    pub(super) kind: Kind,
    /// How many lines of this kind precede it in a round.
    pub(super) occurrence: usize,
}

/// A request with its answer, or a response to the driver.
pub(super) struct Entry {
    pub(super) place: Place,
    /// The number of its round, from 1.
    pub(super) round: usize,
    pub(super) sender: NodeId,
    pub(super) line: String,
    /// The places of the headers in the line, each with its name.
    pub(super) headers: Vec<(String, Range<usize>)>,
    pub(super) answer: Option<String>,
}

impl Section {
    /// A section that lists each kind of request once.
    pub(super) fn new(title: String, request: Option<&Filled>, expected: Vec<Call>) -> Self {
        Self {
            title,
            stimulus: request.map(Filled::plain).unwrap_or_default(),
            sent: request.map(Filled::without_headers).unwrap_or_default(),
            expected,
            entries: Vec::new(),
            places: Vec::new(),
            round_start: None,
            rounds: 0,
            cold_rounds: 0,
        }
    }

    /// The section of a request.
    pub(super) fn after(request: &Filled, expected: Vec<Call>) -> Self {
        let head = Vec::from_iter(request.plain().split(' ').take(2)).join(" ");
        Self::new(format!("after {head}"), Some(request), expected)
    }

    /// From now on, requests are listed in their order. They are matched with those of earlier rounds.
    pub(super) fn begin_round(&mut self) {
        self.round_start = Some(self.entries.len());
        self.rounds += 1;
    }

    /// Returns whether the request is of a new kind.
    pub(super) fn add_exchange(&mut self, rules: &Rules, passed: &Passed) -> bool {
        let line = &passed.line.text;
        let kind = Kind {
            sender: rules.first_of_kind(passed.asker),
            service: Some(rules.first_of_kind(passed.service)),
            shape: match rules.nodes[passed.service].protocol() {
                Protocol::Redis => command_shape(line),
                protocol => shape(protocol, line),
            },
            rule: passed.rule,
        };

        let is_new = self.places.iter().all(|place| place.kind != kind);
        self.add(kind, passed.asker, &passed.line, Some(passed.answer.clone()));
        is_new
    }

    pub(super) fn add_response(&mut self, rules: &Rules, response: &Sighting) {
        let kind = Kind {
            sender: rules.first_of_kind(response.from),
            service: None,
            shape: verb(&response.line.text),
            rule: first_reading(&rules.nodes[response.from].outputs, &response.line),
        };
        self.add(kind, response.from, &response.line, None);
    }

    fn add(&mut self, kind: Kind, sender: NodeId, line: &Line, answer: Option<String>) {
        let round = &self.entries[self.round_start.unwrap_or(0)..];
        let earlier = round.iter().filter(|entry| entry.place.kind == kind).count();
        if earlier >= ENTRIES_MAX {
            return;
        }

        let place = Place { kind, occurrence: if self.round_start.is_some() { earlier } else { 0 } };
        if !self.places.contains(&place) {
            let previous = round.last().and_then(|last| self.places.iter().position(|it| *it == last.place));
            let is_ordered = self.round_start.is_some() && answer.is_some();
            let at = if is_ordered { previous.map_or(0, |at| at + 1) } else { self.places.len() };
            self.places.insert(at, place.clone());
        }

        let mut headers = Vec::new();
        let mut end = line.without_headers().len();
        for (name, field) in line.headers_in_text() {
            let start = end + " ".len();
            end = start + field.text.len();
            headers.push((name.to_owned(), start..end));
        }
        self.entries.push(Entry {
            place,
            round: self.rounds,
            sender,
            line: line.text.clone(),
            headers,
            answer,
        });
    }
}

/// A command of Redis up to its script or its first key, without the ids in that key.
fn command_shape(line: &str) -> String {
    let scripts: Vec<String> = lua::scripts(line).into_iter().map(|(_, script)| script).collect();
    if !scripts.is_empty() {
        return scripts.join("\n");
    }

    let count = if verb(line) == "MULTI" { 3 } else { 2 };
    let head = line.split(' ').take(count).collect::<Vec<_>>().join(" ");
    let fixed = tokens(&head).into_iter().filter(|token| matches!(token.class, Class::Word | Class::Mark));
    fixed.map(|token| token.text).filter(|text| !text.contains(|sign: char| sign.is_ascii_digit())).collect()
}
