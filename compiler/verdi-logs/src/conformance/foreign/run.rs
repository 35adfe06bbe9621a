//! The start of the run, as far as the search is sure of it. Its invariants are checked, and then it is
//! dropped.

use super::log::{Log, rule_text};
use super::state::{State, Successor};
use super::steps::Stepper;
use crate::conformance::ConformanceReport;
use crate::conformance::invariants::Invariants;
use crate::records::Place;
use std::collections::BTreeMap;
use verdi_diagnostics::Span;
use verdi_diagnostics::render::printable;
use verdi_driver::session::Session;
use verdi_driver::trace::rule_name;
use verdi_machine::{Choice, World};

/// The most steps of a run that is kept to be shown.
pub(super) const KEPT_MAX: usize = 100_000;

pub(super) struct Run<'a> {
    session: &'a Session,
    stepper: &'a Stepper<'a>,
    log: &'a Log<'a>,
    last: Option<State>,
    /// The place of the last line.
    place: Option<Place>,
    may_have_silent_rules: bool,
    /// The copies that the kept steps need, each with the step that it precedes.
    copies: BTreeMap<u64, Choice>,
    steps: Steps,
}

/// What a run consists of.
#[derive(Default)]
pub(super) struct Steps {
    pub(super) count: u64,
    /// The number of hidden steps, by their rule.
    pub(super) hidden: BTreeMap<String, u64>,
    /// The number of packets that arrive again, and the line that the first of them is for.
    pub(super) duplicates: u64,
    pub(super) first_duplicate: Option<Place>,
    /// What the run has although its rule has matched no line, by the place of that rule.
    pub(super) silent: BTreeMap<Span, String>,
    /// The timestamp and the place of the last line before the first violation.
    pub(super) first_violation: (Option<i64>, Option<Place>),
    /// The first steps, if they are wanted.
    pub(super) choices: Option<Vec<Choice>>,
}

impl Steps {
    /// Adds the counts of another run.
    pub(super) fn add(&mut self, other: Self) {
        self.count += other.count;
        for (rule, count) in other.hidden {
            *self.hidden.entry(rule).or_default() += count;
        }
        self.duplicates += other.duplicates;
        self.first_duplicate = self.first_duplicate.or(other.first_duplicate);
        for (rule, text) in other.silent {
            self.silent.entry(rule).or_insert(text);
        }
    }
}

impl<'a> Run<'a> {
    pub(super) fn new(
        session: &'a Session,
        stepper: &'a Stepper<'a>,
        log: &'a Log<'a>,
        keeps_steps: bool,
    ) -> Self {
        Self {
            session,
            stepper,
            log,
            last: None,
            place: None,
            may_have_silent_rules: stepper.may_have_silent_rules(),
            copies: BTreeMap::new(),
            steps: Steps { choices: keeps_steps.then(Vec::new), ..Steps::default() },
        }
    }

    /// Adds the steps of a line, or a hidden step if there is no `place`. `time_us` is that of the last line.
    pub(super) fn extend(
        &mut self,
        successor: &Successor,
        place: Option<Place>,
        time_us: Option<i64>,
        invariants: &mut Invariants,
    ) {
        let before = self.last.replace(successor.state.clone());
        self.place = place.or(self.place);
        self.count(successor, place);
        if before.is_some() && successor.choices.is_empty() {
            return;
        }

        self.keep(successor);
        if !invariants.have_failed() {
            self.steps.first_violation = (time_us, self.place);
        }
        if self.may_have_silent_rules {
            self.note_silent_rules(before.as_ref(), &successor.state);
        }

        let mut previous = before.as_ref().map(|state| &state.world);
        for world in successor.passed.iter().chain([&successor.state.world]) {
            for node in 0..world.node_count() {
                invariants.changed(node, previous.map(|it| it.node(node)), world.node(node));
            }
            if invariants.is_time_to_check(self.steps.count) || invariants.is_exhaustive() {
                self.check(world, invariants);
            }
            previous = Some(world);
        }
    }

    fn count(&mut self, successor: &Successor, place: Option<Place>) {
        let program = self.stepper.program();
        let steps = &mut self.steps;
        steps.count += u64::from(!successor.choices.is_empty());

        let hidden = successor.choices.last().filter(|it| place.is_none() && program.start != Some(it.rule));
        let name = hidden.map(|choice| rule_name(program, choice.rule));
        if let Some(name) = name {
            *steps.hidden.entry(name.to_owned()).or_default() += 1;
        }

        // A hidden step is for the line that follows it.
        steps.duplicates += u64::from(successor.copied_before.is_some());
        steps.first_duplicate = steps.first_duplicate.or(place.filter(|_| steps.duplicates > 0));
    }

    fn keep(&mut self, successor: &Successor) {
        let Some(kept) = self.steps.choices.as_mut().filter(|kept| kept.len() < KEPT_MAX) else { return };
        kept.extend_from_slice(&successor.choices);
        if let Some(step) = successor.copied_before {
            // The packet may have changed since, if its wait has ended.
            let packet = &kept[step as usize].args[0];
            self.copies.extend(self.stepper.copying(&successor.state.world, packet).map(|copy| (step, copy)));
        }
    }

    fn note_silent_rules(&mut self, before: Option<&State>, state: &State) {
        for (rule, what) in self.stepper.silent_rules(before, state) {
            let text = || {
                let rule = rule_text(self.session, rule);
                let place = place_text(self.log, self.place);
                format!(
                    "no line matches {rule}\nbut after {place}, {}\ncorrect the rule, or remove it if the program does not log this",
                    printable(&what)
                )
            };
            self.steps.silent.entry(rule.source.span).or_insert_with(text);
        }
    }

    fn check(&self, world: &World, invariants: &mut Invariants) {
        if self.stepper.machine.has_started(world) {
            invariants
                .check(self.session, world, &[], self.steps.count, &|| place_text(self.log, self.place));
        }
    }

    /// Adds what the invariants say to a report.
    pub(super) fn finish(mut self, invariants: &mut Invariants, report: &mut ConformanceReport) -> Steps {
        if let Some(last) = self.last.as_ref().filter(|_| !invariants.is_exhaustive()) {
            self.check(&last.world, invariants);
        }
        invariants.add_to(report);

        if let Some(kept) = &mut self.steps.choices {
            let steps = (0..).zip(std::mem::take(kept));
            *kept =
                steps.flat_map(|(at, choice)| self.copies.remove(&at).into_iter().chain([choice])).collect();
        }
        self.steps
    }
}

fn place_text(log: &Log<'_>, place: Option<Place>) -> String {
    place.map_or("the start".to_owned(), |place| log.streams.place_text(place))
}
