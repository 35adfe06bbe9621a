//! The start of the run, as far as the search is sure of it. Its invariants are checked, and then it is
//! dropped.

use super::state::Successor;
use crate::conformance::ConformanceReport;
use crate::conformance::invariants::Invariants;
use std::collections::BTreeMap;
use verdi_driver::session::Session;
use verdi_driver::trace::rule_name;
use verdi_machine::{Choice, Machine, World};

/// The most steps of a run that is kept to be shown.
pub(super) const KEPT_MAX: usize = 100_000;

pub(super) struct Run<'a> {
    session: &'a Session,
    pub(super) machine: &'a Machine,
    invariants: Invariants,
    /// The last world, and the place of the last line before it.
    last: Option<(World, String)>,
    pub(super) steps: u64,
    /// The number of hidden steps, by their rule.
    pub(super) hidden: BTreeMap<String, u64>,
    /// The first steps, if they are wanted.
    pub(super) choices: Option<Vec<Choice>>,
}

impl<'a> Run<'a> {
    pub(super) fn new(
        session: &'a Session,
        machine: &'a Machine,
        every: Option<u64>,
        keeps_steps: bool,
    ) -> Self {
        Self {
            session,
            machine,
            invariants: Invariants::new(machine.program(), every),
            last: None,
            steps: 0,
            hidden: BTreeMap::new(),
            choices: keeps_steps.then(Vec::new),
        }
    }

    /// Adds the steps of a line, or a hidden step if there is no `place`.
    pub(super) fn extend(&mut self, successor: &Successor, place: Option<String>) {
        let world = &successor.state.world;
        let program = self.machine.program();
        let is_start = |choice: &&Choice| program.start == Some(choice.rule);
        if let Some(choice) = successor.choices.last().filter(|it| place.is_none() && !is_start(it)) {
            *self.hidden.entry(rule_name(program, choice.rule).to_owned()).or_default() += 1;
        }
        self.steps += u64::from(!successor.choices.is_empty());
        if let Some(kept) = self.choices.as_mut().filter(|it| it.len() < KEPT_MAX) {
            kept.extend_from_slice(&successor.choices);
        }

        let before = self.last.take();
        if let Some((before, _)) = before.as_ref().filter(|_| !successor.choices.is_empty()) {
            for node in 0..world.node_count() {
                self.invariants.changed(node, Some(before.node(node)), world.node(node));
            }
        }
        let is_new = before.is_none() || !successor.choices.is_empty();
        let place = place.or(before.map(|it| it.1)).unwrap_or_else(|| "the start".to_owned());
        self.last = Some((world.clone(), place));
        if is_new && self.invariants.is_time_to_check(self.steps) {
            self.check_invariants();
        }
    }

    fn check_invariants(&mut self) {
        if let Some((world, place)) = self.last.as_ref().filter(|it| self.machine.has_started(&it.0)) {
            let unknown = vec![false; world.node_count() as usize];
            self.invariants.check(self.session, world, &unknown, self.steps, place);
        }
    }

    /// Checks the invariants in the last world, and adds all findings to a report.
    pub(super) fn add_to(mut self, report: &mut ConformanceReport) {
        self.check_invariants();
        report.events = self.steps;
        self.invariants.add_to(report);
    }
}
