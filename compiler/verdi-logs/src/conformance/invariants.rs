//! Checks the invariants in the worlds in which the values that they read have changed.

use super::{ConformanceReport, Violation};
use std::sync::Arc;
use verdi_core::{FaultKind, FieldRole, FuncId, ObserverKind, Program, PropertyId, PropertyKind};
use verdi_driver::explain_world;
use verdi_driver::session::Session;
use verdi_driver::trace::{Ending, fault_text};
use verdi_jit::Jit;
use verdi_machine::{Footprint, Machine, Model, NodeRef, NodeState, StatePart, World};

/// The compiled functions cache the collections that they have seen. The machine is replaced when the cache has this
/// many bytes.
const CACHE_BYTES_MAX: u64 = 512 << 20;

/// An invariant and its status.
#[derive(Debug)]
struct Invariant {
    id: PropertyId,
    reads: Footprint,
    /// Whether an observer decides it, which receives every event.
    is_observed: bool,
    /// Whether a value that it reads has changed since the last check.
    is_due: bool,
    /// Whether it is not checked any more, because it failed or takes too long.
    is_done: bool,
}

impl Invariant {
    /// Whether a node's step may have changed what it reads, apart from the history.
    fn sees(&self, node: u32, before: Option<&NodeState>, after: &NodeState) -> bool {
        let has_changed = |(whose, part): &(NodeRef, StatePart)| {
            *whose == NodeRef::Node(node)
                && before.is_none_or(|before| match part {
                    StatePart::Field(_, field) => before.field(*field) != after.field(*field),
                    StatePart::Timers => before.armed() != after.armed(),
                })
        };
        let reads = &self.reads;
        self.is_observed || reads.reads_vars || reads.reads_packets || reads.states.iter().any(has_changed)
    }
}

/// The invariants of the system.
pub(super) struct Invariants {
    engine: Arc<Jit>,
    machine: Machine,
    /// The number of events between two checks.
    every: u64,
    /// The number of events after which the next check is due.
    next: u64,
    /// The number of worlds in which invariants were checked.
    worlds: u64,
    /// The number of events before the last check.
    last: u64,
    /// Whether some worlds between two checks were left out.
    is_sampled: bool,
    all: Vec<Invariant>,
    violations: Vec<Violation>,
    /// What could not be checked, and why.
    undecided: Vec<String>,
    /// The length of the history at the last check.
    history: usize,
    /// The invariants that read clocks.
    skipped_for_clocks: Vec<String>,
    /// The invariants that say `settled`.
    skipped_as_settled: Vec<String>,
    /// The library's invariants for which the history has become too long.
    skipped_for_length: Vec<String>,
}

impl Invariants {
    pub(super) fn new(program: &Program, every: Option<u64>) -> Self {
        let invariants =
            program.properties.iter().filter(|(_, property)| property.kind == PropertyKind::Invariant);
        let all: Vec<Invariant> = invariants
            .map(|(id, property)| {
                let mut reads = Footprint::default();
                for part in &property.parts {
                    let part = Footprint::of(program, part.func);
                    reads.reads_vars |= part.reads_vars;
                    reads.reads_packets |= part.reads_packets;
                    reads.reads_trace |= part.reads_trace;
                    reads.states.extend(part.states);
                }
                Invariant {
                    id,
                    reads,
                    is_observed: program.observer_of(id).is_some(),
                    is_due: true,
                    is_done: false,
                }
            })
            .collect();
        let settled = program.properties.values().filter(|it| it.kind == PropertyKind::SettledInvariant);

        let (timed, all): (Vec<_>, Vec<_>) = all.into_iter().partition(|it| reads_clocks(program, it.id));
        let engine = Arc::new(Jit::new(program.clone()));
        Self {
            machine: Machine::without_keys(Arc::clone(&engine)),
            engine,
            every: every.unwrap_or(1),
            next: 0,
            worlds: 0,
            last: 0,
            is_sampled: false,
            history: 0,
            skipped_as_settled: settled.map(|it| it.name.to_string()).collect(),
            skipped_for_clocks: timed.iter().map(|it| program.properties[it.id].name.to_string()).collect(),
            skipped_for_length: Vec::new(),
            all,
            violations: Vec::new(),
            undecided: Vec::new(),
        }
    }

    /// Adds what was checked and found to a report, and is then ready for another run.
    pub(super) fn add_to(&mut self, report: &mut ConformanceReport) {
        let properties = &self.machine.program().properties;
        report.skipped_for_length = std::mem::take(&mut self.skipped_for_length);
        report.checked = self.all.iter().map(|invariant| properties[invariant.id].name.to_string()).collect();
        report.invariants = report.checked.len() - report.skipped_for_length.len();
        report.is_sampled = std::mem::take(&mut self.is_sampled);
        report.worlds_checked = std::mem::take(&mut self.worlds);
        report.violations.append(&mut self.violations);
        report.undecided.append(&mut self.undecided);
        report.skipped_as_settled.clone_from(&self.skipped_as_settled);
        report.skipped_for_clocks.clone_from(&self.skipped_for_clocks);

        self.next = 0;
        self.last = 0;
        for invariant in &mut self.all {
            invariant.is_due = true;
            invariant.is_done = false;
        }
    }

    /// Whether a world breaks an invariant that held in the world `before`, if there is one.
    pub(super) fn are_broken(&mut self, before: Option<&World>, world: &World) -> bool {
        self.limit_cache();
        let may_differ = |invariant: &&Invariant| {
            let Some(before) = before else { return true };
            invariant.reads.reads_trace && before.trace().len() != world.trace().len()
                || (0..world.node_count()).any(|at| invariant.sees(at, Some(before.node(at)), world.node(at)))
        };
        let is_broken = |invariant: &Invariant| match self.machine.holds(invariant.id, world) {
            Ok(holds) => !holds,
            Err(fault) => fault.kind != FaultKind::OutOfFuel,
        };
        self.machine.has_started(world) && self.all.iter().filter(may_differ).any(is_broken)
    }

    /// Whether it may matter to an invariant how the steps of a node are ordered among those of others.
    pub(super) fn see_order_of(&self, node: u32) -> bool {
        self.all.iter().any(|Invariant { reads, is_observed, .. }| {
            let is_own = |(whose, _): &(NodeRef, StatePart)| *whose == NodeRef::Node(node);
            *is_observed
                || reads.reads_vars
                || reads.reads_packets
                || reads.reads_trace
                || reads.states.iter().any(is_own) && !reads.states.iter().all(is_own)
        })
    }

    fn limit_cache(&mut self) {
        if self.engine.bytes() > CACHE_BYTES_MAX {
            self.engine = Arc::new(Jit::new(self.machine.program().clone()));
            self.machine = Machine::without_keys(Arc::clone(&self.engine));
        }
    }

    /// Marks the invariants that read something which a node's event has changed. If the state before the event is
    /// unknown, everything may have changed.
    pub(super) fn changed(&mut self, node: u32, before: Option<&NodeState>, after: &NodeState) {
        for invariant in self.all.iter_mut().filter(|invariant| !invariant.is_due) {
            invariant.is_due = invariant.sees(node, before, after);
        }
    }

    /// Whether a check is due after each step.
    pub(super) fn is_exhaustive(&self) -> bool {
        self.every == 1
    }

    pub(super) fn have_failed(&self) -> bool {
        !self.violations.is_empty()
    }

    /// Whether a check is due after this number of events.
    pub(super) fn is_time_to_check(&self, events: u64) -> bool {
        events >= self.next
    }

    /// Checks the invariants that are due. `unknown` says for the first nodes whether their states are
    /// unknown.
    pub(super) fn check(
        &mut self,
        session: &Session,
        world: &World,
        unknown: &[bool],
        events: u64,
        place: &dyn Fn() -> String,
    ) {
        self.next = events + self.every;
        self.worlds += 1;
        self.is_sampled |= events > std::mem::replace(&mut self.last, events) + 1;
        self.limit_cache();
        let is_history_longer = std::mem::replace(&mut self.history, world.trace().len()) < self.history;

        let (machine, program) = (&self.machine, self.machine.program());
        let is_due = |it: &Invariant| !it.is_done && (it.is_due || it.reads.reads_trace && is_history_longer);
        for invariant in self.all.iter_mut().filter(|invariant| is_due(invariant)) {
            let name = &program.properties[invariant.id].name;
            let is_unknown = |(whose, _): &(NodeRef, StatePart)| match whose {
                NodeRef::Node(node) => unknown.get(*node as usize) == Some(&true),
                NodeRef::Param(_) => true,
            };
            let reads = &invariant.reads;
            let reads_all = invariant.is_observed || reads.reads_trace;
            if reads_all && unknown.contains(&true) || reads.states.iter().any(is_unknown) {
                invariant.is_done = true;
                self.undecided.push(format!(
                    "{name} was not checked from {} on, because it reads a state that is unknown",
                    place()
                ));
                continue;
            }
            invariant.is_due = false;
            let ending = match machine.holds(invariant.id, world) {
                Ok(true) => continue,
                Ok(false) => explain_world(machine, &session.files, invariant.id, world),
                Err(fault) if fault.kind == FaultKind::OutOfFuel => {
                    invariant.is_done = true;
                    // The user has not made this claim, and cannot make it cheaper.
                    if reads.reads_trace && session.is_library(program.properties[invariant.id].span.file) {
                        self.skipped_for_length.push(name.to_string());
                        continue;
                    }
                    self.undecided.push(format!(
                        "{name} was not checked from {} on, because its evaluation takes too long for a state of \
                         this size", place()
                    ));
                    continue;
                }
                Err(fault) => {
                    Ending::new(format!("{name} has a runtime error: {}", fault_text(&fault)), Vec::new())
                }
            };
            invariant.is_done = true;
            self.violations.push(Violation { property: name.to_string(), place: place(), ending });
        }
    }
}

/// The functions of a property, and of the monitor that decides it.
fn functions_of(program: &Program, id: PropertyId) -> Vec<FuncId> {
    let mut functions: Vec<FuncId> = program.properties[id].parts.iter().map(|part| part.func).collect();
    for observer in program.observers.values().filter(|observer| observer.property == id) {
        if let ObserverKind::Monitor(monitor) = &observer.kind {
            functions.extend(monitor.on_event.into_iter().chain(monitor.on_step));
        }
    }
    functions
}

/// Whether an invariant reads the packets in flight.
pub(super) fn read_packets(program: &Program) -> bool {
    let invariants = program.properties.iter().filter(|(_, it)| it.kind == PropertyKind::Invariant);
    let mut functions = invariants.flat_map(|(id, _)| functions_of(program, id));
    functions.any(|func| Footprint::of(program, func).reads_packets)
}

/// Whether a property, or the monitor that decides it, reads the clock of a node.
fn reads_clocks(program: &Program, id: PropertyId) -> bool {
    let mut parts =
        functions_of(program, id).into_iter().flat_map(|func| Footprint::of(program, func).states);
    parts.any(|(_, part)| match part {
        StatePart::Field(kind, field) => program.kinds[kind].fields[field].role == FieldRole::Clock,
        StatePart::Timers => false,
    })
}
