//! Where a line leads from a state: each step that it may stand for, if the rest of the line agrees.

mod callers;
mod claims;
mod effects;
mod hidden;
mod inputs;
mod lines;
mod receipts;
mod shortcuts;
mod silence;

pub(super) use lines::{Miss, Packets, Skipped};

use super::log::Log;
use super::model::Source;
use super::rules::Rules;
use super::state::{LastStep, State, Successor};
use super::twins::Twins;
use super::values::Values;
use crate::conformance::networks::LibraryNetwork;
use crate::records::Place;
use inputs::Domains;
use std::cell::{Cell, RefCell};
use std::collections::BTreeSet;
use std::rc::Rc;
use verdi_core::{FaultKind, FieldId, KindId, Program, RuleId, Value};
use verdi_driver::session::Session;
use verdi_driver::trace::fault_text;
use verdi_hir::hir::{Check, LogRole};
use verdi_machine::{Choice, Choices, Event, Fault, LoggedEvent, Machine, NodeEvent, World};

pub(super) struct Stepper<'a> {
    pub(super) machine: &'a Machine,
    pub(super) rules: &'a Rules<'a>,
    pub(super) twins: Twins,
    /// The network, if the search takes [shortcuts] under it.
    pub(super) shortcuts: Option<LibraryNetwork>,
    /// Why the search may have missed a run.
    pub(super) doubts: RefCell<Doubts>,
    /// The number of steps that were computed.
    pub(super) tried: Cell<u64>,
    values: Values<'a>,
    source: Source<'a>,
    domains: Domains,
    /// The rules of the network that may have hidden steps.
    hiding_rules: Vec<RuleId>,
    kinds_with_clocks: Vec<KindId>,
    /// The timestamp at which the clocks of the model show 0.
    start_us: i64,
    /// Whether it matters who gives an input.
    tells_callers: bool,
}

#[derive(Default)]
pub(super) struct Doubts {
    /// The first reason that is not a sample.
    pub(super) reason: Option<String>,
    /// The fields of inputs that have had only sample values, as positions of the input and of the field.
    pub(super) sampled: BTreeSet<(u32, u32)>,
}

impl<'a> Stepper<'a> {
    pub(super) fn new(
        session: &'a Session,
        source: Source<'a>,
        check: &Check,
        machine: &'a Machine,
        log: &'a Log<'a>,
    ) -> Self {
        let program = machine.program();
        let rules = log.rules;
        let shortcuts = shortcuts::network(session, program);
        Self {
            machine,
            rules,
            twins: Twins::of(program),
            shortcuts,
            doubts: RefCell::default(),
            tried: Cell::new(0),
            values: Values { program, rules, caller_names: &log.caller_names },
            source,
            domains: Domains::of(machine, check),
            hiding_rules: hidden::hiding_rules(program, rules, shortcuts),
            kinds_with_clocks: source.kinds_with_clocks(),
            start_us: log.start_us.unwrap_or_default(),
            tells_callers: log.needs.callers,
        }
    }

    pub(super) fn program(&self) -> &'a Program {
        self.machine.program()
    }

    /// The state before any line. If the model has several first worlds, it has yet to choose one.
    pub(super) fn first_state(&self, pairing: Option<Rc<[Option<u32>]>>) -> anyhow::Result<State> {
        let fails =
            |fault: Fault| anyhow::anyhow!("the initial world cannot be computed: {}", fault_text(&fault));
        let declared = self.machine.unstarted().map_err(fails)?;
        let (ran, world) = self.machine.initial_step();
        let world = world.map_err(fails)?;

        let start = |node: u32| {
            let mut start = LastStep {
                event: Event::Start,
                place: None,
                unreported: Vec::new(),
                open_requests: Vec::new(),
                old: self.changed_fields(node, &declared, &world),
                may_report_start: self.is_logged(node, &Event::Reboot),
            };
            for own in ran.iter().filter(|it| it.node == node) {
                self.add_effects(&world, own, &mut start);
            }
            Rc::new(start)
        };
        let last = (0..world.node_count()).map(start).collect();
        Ok(State { world, last, names: Default::default(), delivered: Default::default(), pairing, steps: 0 })
    }

    /// Takes one more step, at a timestamp to which the clocks are [set](Self::set_clocks). `place` is its
    /// line.
    ///
    /// # Errors
    /// The text of its fault.
    fn step(
        &self,
        from: &Successor,
        choice: Choice,
        place: Option<Place>,
        time_us: Option<i64>,
    ) -> Result<(Successor, Vec<NodeEvent>), String> {
        self.tried.update(|count| count + 1);
        let before = &from.state.world;
        let choice = choice.at_logged_time(self.program(), self.clock_at(time_us));
        let step = self.machine.step(before, &choice);
        let world = step.after.map_err(|fault| {
            // A real program has neither the checker's limits nor the faults of the network's rules.
            if matches!(fault.kind, FaultKind::TooLarge | FaultKind::OutOfFuel) || step.ran.is_empty() {
                self.note_fault(&fault);
            }
            fault_text(&fault)
        })?;

        let mut next = from.clone();
        for ran in &step.ran {
            next.has_effect |= !ran.effects.is_empty() || world.node(ran.node) != before.node(ran.node);
            let own = &mut next.state.last[ran.node as usize];
            let is_shown = place.is_some() || ran.event == Event::Start;
            let mut last = LastStep {
                event: ran.event.clone(),
                place,
                unreported: Vec::new(),
                open_requests: own.open_requests.clone(),
                old: if is_shown { self.changed_fields(ran.node, before, &world) } else { Vec::new() },
                may_report_start: own.may_report_start && place.is_none() && ran.event != Event::Crash,
            };
            self.add_effects(before, ran, &mut last);
            *own = Rc::new(last);
            self.release_requests(ran, &mut next.state.last);
            self.keep_delivered(ran, &mut next.state);
        }

        let left = std::mem::replace(&mut next.state.world, world);
        next.passed.extend((!from.choices.is_empty()).then_some(left));
        next.state.steps += 1;
        next.choices.push(choice);
        Ok((next, step.ran))
    }

    fn clock_at(&self, time_us: Option<i64>) -> i64 {
        time_us.map_or(0, |us| us - self.start_us)
    }

    /// Lets the handlers see a timestamp, if they read `now`.
    fn set_clocks(&self, world: &mut World, time_us: Option<i64>) {
        if self.program().time_of_steps.is_some() {
            self.machine.set_all_clocks(world, self.clock_at(time_us));
        }
    }

    /// The firings of a rule that the network allows. No handler runs.
    fn firings_of(&self, world: &World, rule: RuleId) -> Vec<Choice> {
        let firings = RefCell::new(Vec::new());
        self.enabled(self.machine.rule_choices(world, rule, &|drawn| {
            firings.borrow_mut().push(Choice { rule, args: drawn.to_vec() });
            false
        }));
        firings.into_inner()
    }

    /// The firings that have an event.
    fn firings_for(&self, world: &World, event: &LoggedEvent) -> Vec<Choice> {
        self.machine.firings_for(world, event).inspect_err(|fault| self.note_fault(fault)).unwrap_or_default()
    }

    /// The event of a firing and its node, if it has one.
    fn event_of(&self, world: &World, firing: &Choice) -> Option<(u32, Event)> {
        self.machine.event_of(world, firing).inspect_err(|fault| self.note_fault(fault)).ok()?
    }

    /// The enabled choices of a firing.
    fn completions(&self, world: &World, firing: Choice) -> Vec<Choice> {
        self.enabled(self.machine.completions(world, firing))
    }

    fn enabled(&self, choices: Choices) -> Vec<Choice> {
        if let Some((_, fault)) = choices.faults.first() {
            self.note_fault(fault);
        }
        choices.enabled
    }

    fn note_fault(&self, fault: &Fault) {
        self.doubt(|| format!("a step of the model could not be computed: {}", fault_text(fault)));
    }

    fn doubt(&self, reason: impl FnOnce() -> String) {
        self.doubts.borrow_mut().reason.get_or_insert_with(reason);
    }

    /// The fields with `state` rules that differ between two worlds, with their values in the first.
    fn changed_fields(&self, node: u32, before: &World, after: &World) -> Vec<(FieldId, Value)> {
        let fields = &self.program().kind_of(node).fields;
        // Such a field has no value until the node starts.
        let is_unset = |field: FieldId| fields[field].is_chosen && !self.machine.has_started(before);

        let mut changed = Vec::new();
        for rule in self.rules.of(node).into_iter().flat_map(|kind| kind.with_role(LogRole::State)) {
            let Some(field) = self.field_named(node, &rule.source.name) else { continue };
            let old = before.node(node).field(field);
            if old != after.node(node).field(field) && !is_unset(field) {
                changed.push((field, old.clone()));
            }
        }
        changed
    }

    fn field_named(&self, node: u32, name: &str) -> Option<FieldId> {
        self.program().kind_of(node).fields.iter().find(|(_, field)| field.name == name).map(|(id, _)| id)
    }

    fn kind_id(&self, node: u32) -> KindId {
        self.program().nodes[verdi_core::NodeId::from_u32(node)].kind
    }
}
