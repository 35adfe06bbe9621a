//! Where a line leads from a state: each step that it may stand for, if the rest of the line agrees.

mod claims;
mod effects;
mod inputs;
mod receipts;

use super::hidden::PacketRules;
use super::lines::{MappedLine, Place};
use super::rules::{Evidence, Reading, Rules};
use super::state::{LastStep, State, Successor};
use super::twins::Twins;
use super::values::Values;
use crate::conformance::explain::event_text;
use std::cell::OnceCell;
use std::collections::BTreeSet;
use std::rc::Rc;
use verdi_core::{FaultKind, Program, RuleId, Value};
use verdi_driver::trace::fault_text;
use verdi_hir::hir::{Check, LogRole};
use verdi_machine::{Choice, Choices, Event, Fault, LoggedEvent, Machine, NodeEvent, World};

pub(super) struct Stepper<'a> {
    pub(super) machine: &'a Machine,
    pub(super) rules: &'a Rules<'a>,
    pub(super) values: Values<'a>,
    pub(super) packet_rules: PacketRules,
    /// The rules that may deliver a packet that is not in flight.
    indirect_deliveries: Vec<RuleId>,
    pub(super) twins: Twins,
    /// The fields of inputs that have only sample values, as positions of the input and of the field.
    pub(super) sampled: &'a [(u32, u32)],
    /// The first reason why the search may have missed a run.
    pub(super) doubt: OnceCell<String>,
}

/// What an attempt at a line has found besides its successors.
#[derive(Default)]
pub(super) struct Findings {
    /// The failure that came nearest to explaining the line.
    pub(super) nearest: Option<Miss>,
    /// The values that were searched only among samples.
    pub(super) sampled: BTreeSet<String>,
}

/// Why a line does not lead anywhere.
#[derive(Clone)]
pub(super) struct Miss {
    /// How far the line agrees with the model: the parts that do, and then the values in the next part.
    pub(super) closeness: (usize, usize),
    pub(super) place: Place,
    /// The nearest step, with its line if it has one.
    pub(super) step: Option<(String, Option<Place>)>,
    pub(super) why: Vec<String>,
    /// Whether the line waits for a message, which another log may have to send first.
    pub(super) is_waiting: bool,
}

/// One node's try at a line.
pub(super) struct Attempt<'t> {
    state: &'t State,
    node: u32,
    place: Place,
    findings: &'t mut Findings,
}

impl Attempt<'_> {
    /// Notes a failure, unless one is known that is as near. Only then are its words made.
    fn miss(
        &mut self,
        closeness: (usize, usize),
        words: impl FnOnce() -> (Option<(String, Option<Place>)>, Vec<String>),
    ) {
        self.miss_waiting(false, closeness, words);
    }

    fn miss_waiting(
        &mut self,
        is_waiting: bool,
        closeness: (usize, usize),
        words: impl FnOnce() -> (Option<(String, Option<Place>)>, Vec<String>),
    ) {
        let is_nearer = |known: &Miss| (!known.is_waiting, known.closeness) < (!is_waiting, closeness);
        if self.findings.nearest.as_ref().is_none_or(is_nearer) {
            let (step, why) = words();
            self.findings.nearest = Some(Miss { closeness, place: self.place, step, why, is_waiting });
        }
    }
}

impl<'a> Stepper<'a> {
    pub(super) fn new(machine: &'a Machine, rules: &'a Rules<'a>, check: &'a Check) -> Self {
        Self {
            machine,
            rules,
            values: Values { program: machine.program(), rules },
            packet_rules: PacketRules::of(machine, check),
            indirect_deliveries: receipts::indirect_deliveries(machine.program()),
            twins: Twins::of(machine.program()),
            sampled: &check.assumed_domains,
            doubt: OnceCell::new(),
        }
    }

    pub(super) fn program(&self) -> &'a Program {
        self.machine.program()
    }

    /// The enabled choices of a rule whose binders have values that `is_wanted` accepts.
    pub(super) fn enabled_where(
        &self,
        world: &World,
        rule: RuleId,
        is_wanted: &dyn Fn(&[Value]) -> bool,
    ) -> Vec<Choice> {
        self.enabled(self.machine.rule_choices(world, rule, is_wanted))
    }

    /// The enabled choices of a firing.
    pub(super) fn completions(&self, world: &World, firing: Choice) -> Vec<Choice> {
        self.enabled(self.machine.completions(world, firing))
    }

    /// The firings that have an event.
    pub(super) fn firings_for(&self, world: &World, event: &LoggedEvent) -> Vec<Choice> {
        self.machine.firings_for(world, event).inspect_err(|fault| self.note_fault(fault)).unwrap_or_default()
    }

    fn enabled(&self, choices: Choices) -> Vec<Choice> {
        if let Some((_, fault)) = choices.faults.first() {
            self.note_fault(fault);
        }
        choices.enabled
    }

    fn note_fault(&self, fault: &Fault) {
        self.doubt
            .get_or_init(|| format!("a step of the model could not be computed: {}", fault_text(fault)));
    }

    /// The state before any line. If the model has several first worlds, it has yet to choose one.
    pub(super) fn first_state(&self) -> anyhow::Result<State> {
        let (ran, world) = self.machine.initial_step();
        let world = world
            .map_err(|it| anyhow::anyhow!("the initial world cannot be computed: {}", fault_text(&it)))?;
        let start = |node: u32| {
            let kind = self.rules.of(node);
            let is_before_first = kind.is_some_and(|kind| kind.rules.iter().any(|rule| kind.maps_step(rule)));
            let mut start = LastStep {
                event: Event::Start,
                place: None,
                unreported: Vec::new(),
                open_requests: Vec::new(),
                old: Vec::new(),
                is_before_first,
            };
            for own in ran.iter().filter(|it| it.node == node) {
                self.add_effects(&world, own, &mut start);
            }
            Rc::new(start)
        };
        Ok(State { last: (0..world.node_count()).map(start).collect(), world, names: Default::default() })
    }

    /// The states after a line, those whose step has an effect first. The nodes in `skipped` are neither its
    /// writer nor its sender.
    pub(super) fn after_line(
        &self,
        state: &State,
        line: &MappedLine<'_>,
        skipped: &Skipped,
        findings: &mut Findings,
    ) -> Vec<Successor> {
        let mut successors = Vec::new();
        for reading in &line.readings {
            if reading.nodes.is_empty() {
                let name = reading.writer.as_deref().unwrap_or_default();
                let why = format!("no node is called `{name}`; the names stand after `is log`");
                Attempt { state, node: 0, place: line.place, findings }.miss((0, 0), || (None, vec![why]));
            }
            for node in reading.nodes.iter().copied().filter(|node| !skipped.writers.contains(node)) {
                let attempt = &mut Attempt { state, node, place: line.place, findings };
                let is_restart = reading.step.as_ref().is_some_and(|it| it.rule.role == LogRole::Crash);
                if self.awaits_restart(state, node) && !is_restart {
                    let name = self.program().node_name(node);
                    attempt.miss((0, 0), || {
                        (
                            None,
                            vec![format!("{name} must have crashed before, but no line reports its restart")],
                        )
                    });
                    continue;
                }
                successors.extend(self.after_reading(reading, skipped, attempt));
            }
        }
        successors.sort_by_key(|it| !it.has_effect);
        successors
    }

    fn after_reading(
        &self,
        reading: &Reading<'_>,
        skipped: &Skipped,
        attempt: &mut Attempt<'_>,
    ) -> Vec<Successor> {
        let unchanged = Successor { state: attempt.state.clone(), choices: Vec::new(), has_effect: false };
        let mut successors = match &reading.step {
            None => vec![unchanged],
            Some(step) => match step.rule.role {
                LogRole::Input => self.after_input(step, attempt),
                LogRole::Timeout => self.after_timeout(step, unchanged, attempt),
                LogRole::Crash => self.after_restart(unchanged, attempt),
                _ => self.after_receipt(step, skipped, attempt),
            },
        };

        for (position, claim) in reading.claims.iter().enumerate() {
            let all = std::mem::take(&mut successors).into_iter();
            successors = all.flat_map(|it| self.with_claim(it, claim, 2 + position, attempt)).collect();
        }
        successors
    }

    fn after_timeout(
        &self,
        step: &Evidence<'_>,
        from: Successor,
        attempt: &mut Attempt<'_>,
    ) -> Vec<Successor> {
        let program = self.program();
        let mut own = program.kind_of(attempt.node).timers.iter().copied();
        let Some(timer) = own.find(|it| program.timers[*it as usize].name == step.rule.source.name) else {
            return Vec::new();
        };
        self.take(from, &Event::Timeout(timer), attempt)
    }

    fn after_restart(&self, from: Successor, attempt: &mut Attempt<'_>) -> Vec<Successor> {
        let old = &attempt.state.world;
        let has_crashed = self.awaits_restart(attempt.state, attempt.node);
        let crashed = if has_crashed { vec![from] } else { self.take(from, &Event::Crash, attempt) };

        let mut successors = Vec::new();
        for down in crashed {
            successors.extend(self.take(down, &Event::Reboot, attempt));
        }
        for successor in &mut successors {
            let changed = self.changed_fields(attempt.node, old, &successor.state.world);
            Rc::make_mut(&mut successor.state.last[attempt.node as usize]).old = changed;
        }
        successors
    }

    /// Each way in which the node of an attempt takes a logged event.
    fn take(&self, from: Successor, event: &Event, attempt: &mut Attempt<'_>) -> Vec<Successor> {
        let node = attempt.node;
        let place = attempt.place;
        let program = self.program();
        let mut miss = |why: String| {
            attempt.miss((1, 0), || (Some((event_text(program, node, event), None)), vec![why]))
        };

        let world = &from.state.world;
        let firings = self.firings_for(world, &LoggedEvent::Event(node, event.clone()));
        if firings.is_empty() {
            miss(match event {
                Event::Timeout(_) => {
                    format!("the timer is not armed, or `{}` fires none", program.network.name)
                }
                _ => format!("no rule of `{}` allows this step here", program.network.name),
            });
            return Vec::new();
        }

        let needs_handler = matches!(event, Event::Input { .. } | Event::Timeout(_));
        let refusal = || format!("no handler accepts it in this state: {}", self.state_text(node, world));
        let overtakes = firings.iter().all(|firing| self.machine.overtakes(world, firing));
        let choices = Vec::from_iter(firings.into_iter().flat_map(|it| self.completions(world, it)));
        if choices.is_empty() {
            miss(if overtakes {
                "an earlier `ordered` message is still in flight".to_owned()
            } else {
                refusal()
            });
        }

        let mut successors = Vec::new();
        for choice in choices {
            match self.step(&from, choice, Some(place)) {
                Ok((_, ran)) if needs_handler && ran.iter().all(|it| it.handler.is_none()) => miss(refusal()),
                Ok((successor, _)) => successors.push(successor),
                Err(why) => miss(format!("the handler fails in the model: {why}")),
            }
        }
        successors
    }

    /// Takes one more step. `place` is its line.
    ///
    /// # Errors
    /// The text of its fault.
    pub(super) fn step(
        &self,
        from: &Successor,
        choice: Choice,
        place: Option<Place>,
    ) -> Result<(Successor, Vec<NodeEvent>), String> {
        let before = &from.state.world;
        let step = self.machine.step(before, &choice);
        let world = step.after.map_err(|fault| {
            // A real program has neither the checker's limits nor the faults of the network's rules.
            if matches!(fault.kind, FaultKind::TooLarge | FaultKind::OutOfFuel) || step.ran.is_empty() {
                self.note_fault(&fault);
            }
            fault_text(&fault)
        })?;

        let mut last = from.state.last.clone();
        let mut has_effect = from.has_effect;
        for ran in &step.ran {
            has_effect |= !ran.effects.is_empty() || world.node(ran.node) != before.node(ran.node);
            let own = &mut last[ran.node as usize];
            let mut step = LastStep {
                event: ran.event.clone(),
                place,
                unreported: Vec::new(),
                open_requests: own.open_requests.clone(),
                old: if place.is_some() { self.changed_fields(ran.node, before, &world) } else { Vec::new() },
                is_before_first: own.is_before_first && ran.event == Event::Start,
            };
            self.add_effects(before, ran, &mut step);
            *own = Rc::new(step);
            self.release_requests(ran, &mut last);
        }

        let state = State { world, last, names: from.state.names.clone() };
        let choices = from.choices.iter().cloned().chain([choice]).collect();
        Ok((Successor { state, choices, has_effect }, step.ran))
    }

    /// The fields with `state` rules that differ between two worlds, with their values in the first.
    fn changed_fields(&self, node: u32, before: &World, after: &World) -> Vec<(verdi_core::FieldId, Value)> {
        let mut changed = Vec::new();
        for rule in self.rules.of(node).into_iter().flat_map(|kind| kind.with_role(LogRole::State)) {
            let field = self.field_named(node, &rule.source.name);
            if let Some(field) =
                field.filter(|it| before.node(node).field(*it) != after.node(node).field(*it))
            {
                changed.push((field, before.node(node).field(field).clone()));
            }
        }
        changed
    }

    fn field_named(&self, node: u32, name: &str) -> Option<verdi_core::FieldId> {
        self.program().kind_of(node).fields.iter().find(|(_, field)| field.name == name).map(|(id, _)| id)
    }

    fn state_text(&self, node: u32, world: &World) -> String {
        let fields = self.program().kind_of(node).fields.iter().filter(|(_, field)| !field.role.is_hidden());
        let shown = fields
            .map(|(id, it)| format!("{}: {}", it.name, self.values.text(it.ty, world.node(node).field(id))));
        Vec::from_iter(shown).join(", ")
    }
}

/// The nodes that need not be tried for a line, because an earlier twin stands for them.
#[derive(Default)]
pub(super) struct Skipped {
    pub(super) writers: BTreeSet<u32>,
    pub(super) senders: BTreeSet<u32>,
}
