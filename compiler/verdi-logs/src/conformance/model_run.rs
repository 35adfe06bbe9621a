//! The run of the model that repeats the events of the logs.

use super::cursor::{Cursor, Gap};
use super::explain::Obstacle;
use super::invariants::Invariants;
use super::log::{HandlerResult, LogEntry, Start};
use super::survey::Survey;
use super::{ConformanceReport, UnexplainedEvent, Violation, explain, networks};
use anyhow::bail;
use rustc_hash::FxHashSet;
use std::collections::VecDeque;
use std::time::Instant;
use verdi_core::{FaultKind, Program, PropertyKind, Span, Value};
use verdi_driver::Reporter;
use verdi_driver::limits::stopped_by;
use verdi_driver::session::Session;
use verdi_driver::trace::{Ending, fault_text};
use verdi_explore::Stats;
use verdi_machine::{Effect, Event, Fault, LoggedEvent, Machine, Meter, NodeEvent, StepFault, World};

/// The most packets in flight that never arrive. If the network can lose packets, the oldest are lost.
const UNDELIVERED_MAX: usize = 100;

/// The state of the run.
pub(super) struct ModelRun<'a> {
    session: &'a Session,
    machine: &'a Machine,
    pub(super) world: World,
    /// The events of the start, by node.
    started: Vec<NodeEvent>,
    survey: Survey,
    invariants: Invariants,
    /// For each node, whether its state is unknown.
    unknown: Vec<bool>,
    /// Packets in flight that no log receives, the oldest first.
    undelivered: VecDeque<Value>,
    /// The number of events that were repeated, undone or assumed.
    processed: u64,
    /// The places in the source whose faults have been reported.
    faults: FxHashSet<Span>,
    report: ConformanceReport,
}

/// What the model did with an event.
enum EventResult {
    Accepted,
    /// It is not possible yet.
    Postponed,
    Unexplained(Vec<String>),
    /// A rule of the network has a fault, so the run cannot go on.
    RuleFailed(Fault),
}

impl<'a> ModelRun<'a> {
    pub(super) fn new(
        session: &'a Session,
        machine: &'a Machine,
        survey: Survey,
        every: Option<u64>,
        report: ConformanceReport,
    ) -> anyhow::Result<Self> {
        let (started, world) = start(machine, &[])?;
        let unknown = vec![true; world.node_count() as usize];
        let invariants = Invariants::new(machine.program(), every);
        let undelivered = VecDeque::new();
        Ok(Self {
            session,
            machine,
            world,
            started,
            survey,
            invariants,
            unknown,
            undelivered,
            processed: 0,
            faults: FxHashSet::default(),
            report,
        })
    }

    fn program(&self) -> &'a Program {
        self.machine.program()
    }

    /// Follows all logs to their ends, or to an event that the model cannot repeat.
    pub(super) fn follow(
        mut self,
        mut cursors: Vec<Cursor<'_>>,
        meter: &Meter,
        reporter: &mut dyn Reporter,
    ) -> anyhow::Result<ConformanceReport> {
        let started = Instant::now();
        cursors.iter().for_each(|cursor| self.unknown[cursor.node as usize] = false);
        for (node, _) in self.unknown.iter().enumerate().filter(|(_, unknown)| **unknown) {
            self.report
                .undecided
                .push(format!("there is no log of {}", self.program().node_name(node as u32)));
        }
        for cursor in &mut cursors {
            self.advance(cursor)?;
        }
        let mut starts = vec![Start::default(); self.unknown.len()];
        cursors.iter().for_each(|cursor| starts[cursor.node as usize].clone_from(&cursor.start));
        (self.started, self.world) = start(self.machine, &starts)?;
        let mut place = "the start".to_owned();
        self.check_invariants(&place);
        while self.report.unexplained.is_none() && cursors.iter().any(|cursor| cursor.next.is_some()) {
            let mut moved = false;
            cursors.sort_by_key(|cursor| cursor.next.as_ref().and_then(|entry| entry.clock_us));
            for cursor in &mut cursors {
                let Some(entry) = cursor.next.clone() else { continue };
                match self.accept(cursor, &entry) {
                    EventResult::Postponed => continue,
                    EventResult::Accepted => moved = true,
                    EventResult::Unexplained(why) => {
                        self.report.unexplained = Some(UnexplainedEvent::new(self.program(), &entry, why));
                        break;
                    }
                    EventResult::RuleFailed(fault) => {
                        let why = format!("a rule of the network fails: {}", fault_text(&fault));
                        let event = UnexplainedEvent::new(self.program(), &entry, vec![why]);
                        self.report.undecided.push(event.one_line());

                        // The step is half done, so invariants say nothing about this world.
                        return Ok(self.finish(reporter));
                    }
                }
                self.advance(cursor)?;
                (place, self.processed) = (entry.place, self.processed + 1);
                if self.invariants.is_time_to_check(self.processed) {
                    self.check_invariants(&place);
                }
                if entry.clock_us.is_some() {
                    break;
                }
            }
            if !moved && self.report.unexplained.is_none() {
                self.report_stuck(&cursors);
                break;
            }
            if self.processed.is_multiple_of(64) {
                reporter.progress(
                    "events",
                    &Stats {
                        transitions: self.processed.into(),
                        elapsed: started.elapsed(),
                        ..Stats::default()
                    },
                );
            }
            if let Err(limit) = meter.poll() {
                self.report.undecided.push(format!(
                    "the check {} after {} of {} events",
                    stopped_by(limit),
                    self.processed,
                    self.survey.events
                ));
                break;
            }
        }
        self.check_invariants(&place);
        Ok(self.finish(reporter))
    }

    /// Reports the event that all logs wait for. The logs determine what each node does, but under a
    /// user's network, another run might have other packets and variables.
    fn report_stuck(&mut self, cursors: &[Cursor<'_>]) {
        let Some((event, obstacle)) = explain::stuck_event(self.machine, &self.world, cursors) else {
            return;
        };
        let is_certain = matches!(obstacle, Obstacle::NoRule | Obstacle::NotArmed);
        if is_certain || networks::of_library(self.session, self.program()).is_some() {
            self.report.unexplained = Some(event);
        } else {
            let doubt = format!("a run with other steps of `{}` may allow it", self.report.network);
            self.report.undecided.push(format!("{}; {doubt}", event.one_line()));
        }
    }

    fn finish(mut self, reporter: &mut dyn Reporter) -> ConformanceReport {
        reporter.done();
        self.invariants.add_to(&mut self.report);
        self.report
    }

    fn check_invariants(&mut self, place: &str) {
        self.invariants.check(self.session, &self.world, &self.unknown, self.processed, &|| place.to_owned());
    }

    /// Reads the next event of a log.
    fn advance(&mut self, cursor: &mut Cursor<'_>) -> anyhow::Result<()> {
        let unknown = &mut self.unknown[cursor.node as usize];
        match cursor.advance(self.machine.program(), &self.survey)? {
            Gap::Nothing => {}
            Gap::StateReset(missing) => {
                let was_unknown = std::mem::replace(unknown, false);
                self.report.undecided.extend(missing.filter(|_| !was_unknown));
            }
            Gap::StateUnknown(what) => {
                if !std::mem::replace(unknown, true) {
                    self.report.undecided.push(what);
                }
            }
        }
        Ok(())
    }

    /// Repeats an event in the model.
    fn accept(&mut self, cursor: &mut Cursor<'_>, entry: &LogEntry) -> EventResult {
        let node = entry.node;
        if self.unknown[node as usize] || cursor.undone {
            if !self.unknown[node as usize]
                && let Some(why) = self.compare_undone(cursor, entry)
            {
                return EventResult::Unexplained(why);
            }
            self.finish_event(entry);
            *(if cursor.undone { &mut self.report.undone } else { &mut self.report.assumed }) += 1;
            return EventResult::Accepted;
        }
        if let Some(clock_us) = entry.clock_us {
            // A restart may follow events that never reached the disk, and that nobody has seen.
            if let Some(last_us) = self.machine.clock(&self.world, node).filter(|last_us| clock_us < *last_us)
                && !matches!(entry.event, Event::Start | Event::Reboot)
            {
                return EventResult::Unexplained(vec![format!(
                    "the clock goes back from {last_us} to {clock_us}"
                )]);
            }
            self.machine.set_clock(&mut self.world, node, clock_us);
        }
        // The world is changed in place, unless the one before is needed: to undo the event, or to find out what it
        // changed.
        let needs_before = !cursor.is_remembered()
            || matches!(entry.result, HandlerResult::Failed(_))
            || self.invariants.is_time_to_check(self.processed + 1);
        let before = needs_before.then(|| self.world.clone());
        let ran = match self.perform(entry) {
            Ok(Some(ran)) => ran,
            Ok(None) => return EventResult::Postponed,
            Err(StepFault::InRule(fault)) => return EventResult::RuleFailed(fault),
            Err(StepFault::InHandler(fault)) => return self.faulted(entry, &fault, before),
        };
        if let Some(why) = explain::difference(self.program(), &ran.effects, &entry.result) {
            return EventResult::Unexplained(why);
        }
        let after = self.world.node(node);
        if let Some(before) = before.as_ref().filter(|_| !cursor.is_remembered())
            && cursor.undoes(self.program(), before.node(node), after)
        {
            cursor.undone_world = Some(std::mem::replace(&mut self.world, before.clone()));
            self.finish_event(entry);
            self.report.undone += 1;
            return EventResult::Accepted;
        }
        self.invariants.changed(node, before.as_ref().map(|before| before.node(node)), after);
        self.report.events += 1;
        self.finish_event(entry);
        for effect in &ran.effects {
            if let Effect::Send { to, body } = effect {
                self.lose_later(LoggedEvent::packet(node, *to, body.clone()));
            }
        }
        EventResult::Accepted
    }

    /// Repeats an event that a crash undid, in a world of its own. Returns how the handlers differ. The network is not
    /// checked: the message may come from an event that was undone too.
    fn compare_undone(&self, cursor: &mut Cursor<'_>, entry: &LogEntry) -> Option<Vec<String>> {
        let (world, ran) = match &entry.event {
            Event::Start => {
                let mut starts = vec![Start::default(); self.unknown.len()];
                starts[entry.node as usize] = (entry.clock_us.unwrap_or(0), entry.chosen.clone());
                let (started, world) = self.machine.logged_start(&starts).ok()?;
                (world, started.into_iter().find(|ran| ran.node == entry.node))
            }
            event => {
                let mut world = cursor.undone_world.take()?;
                if let Some(clock_us) = entry.clock_us {
                    self.machine.set_clock(&mut world, entry.node, clock_us);
                }
                if let Event::Message { src, body } = event {
                    self.machine.add_packet(&mut world, LoggedEvent::packet(*src, entry.node, body.clone()));
                }
                let ran =
                    fire(self.machine, &mut world, (entry.node, event), &entry.chosen, entry.wait).ok()??;
                (world, Some(ran))
            }
        };
        cursor.undone_world = Some(world);
        explain::difference(self.program(), ran.as_ref().map_or(&[], |ran| &ran.effects), &entry.result)
    }

    /// Performs an event in the model. `None` if no rule allows it yet.
    fn perform(&mut self, entry: &LogEntry) -> Result<Option<NodeEvent>, StepFault> {
        let (node, event, chosen) = (entry.node, &entry.event, &entry.chosen[..]);
        match event {
            Event::Start => {
                let ran = self.started.iter().find(|ran| ran.node == node).cloned();
                let nothing = || NodeEvent {
                    node,
                    event: Event::Start,
                    handler: None,
                    effects: Vec::new(),
                    chosen: Vec::new(),
                };
                return Ok(Some(ran.unwrap_or_else(nothing)));
            }
            Event::Reboot => {
                let mut world = self.world.clone();
                if let Some(tickets) = entry.tickets {
                    self.machine.set_tickets(&mut world, node, tickets);
                }

                let crashed = fire(self.machine, &mut world, (node, &Event::Crash), chosen, None)?;
                let ran = match crashed {
                    Some(crashed) => {
                        let later = chosen.get(crashed.chosen.len()..).unwrap_or_default();
                        fire(self.machine, &mut world, (node, event), later, None)?
                    }
                    None => None,
                };
                if ran.is_some() {
                    self.world = world;
                }
                return Ok(ran);
            }
            Event::Message { src, body } => {
                let packet = LoggedEvent::packet(*src, node, body.clone());
                self.make_deliverable(&packet, *src).map_err(StepFault::InRule)?;
            }
            Event::Input { .. } | Event::Timeout(_) | Event::Crash => {}
        }
        fire(self.machine, &mut self.world, (node, event), chosen, entry.wait)
    }

    /// Makes sure that a packet can arrive now and as often as the logs say: duplicates it if there are too few copies,
    /// or adds it if the state of its sender is unknown.
    fn make_deliverable(&mut self, packet: &Value, source: u32) -> Result<(), Fault> {
        let copies = self.world.copies(packet);
        if copies == 0 && self.unknown[source as usize] {
            self.machine.add_packet(&mut self.world, packet.clone());
            self.report.assumed += 1;
        } else if copies > 0 && copies < u64::from(self.survey.arrivals.left(packet)) {
            let copied = self.machine.firing_for(&self.world, &LoggedEvent::Copied(packet.clone()))?;
            if let Some(choice) = copied {
                self.world = self.machine.step(&self.world, &choice).after?;
            }
        }
        Ok(())
    }

    /// Handles a fault of a handler in the model. The handler of the program must have failed too.
    fn faulted(&mut self, entry: &LogEntry, fault: &Fault, before: Option<World>) -> EventResult {
        let span = fault.span;
        let (fault, kind) = (fault_text(fault), fault.kind);
        let name = self.program().node_name(entry.node);
        match before {
            Some(before) => self.world = before,
            None => self.unknown[entry.node as usize] = true,
        }
        if kind == FaultKind::OutOfFuel {
            self.unknown[entry.node as usize] = true;
            let what = format!(
                "{}: the handler takes too long in the model, so later events of {name} cannot be checked",
                entry.place
            );
            self.report.undecided.push(what);
        } else if let HandlerResult::Failed(_) = entry.result {
            let headline = format!("the handler of {name} fails: {fault}");
            // A node that survives a fault may have it again and again.
            if self.faults.insert(span) {
                self.report.violations.push(Violation {
                    property: PropertyKind::NO_FAULT.to_owned(),
                    place: entry.place.clone(),
                    ending: Ending::new(headline, Vec::new()),
                });
            }
        } else {
            return EventResult::Unexplained(vec![format!("the handler fails in the model: {fault}")]);
        }
        self.finish_event(entry);
        EventResult::Accepted
    }

    /// Counts an event as processed. If a packet has arrived, one arrival fewer is to come.
    fn finish_event(&mut self, entry: &LogEntry) {
        if let Event::Message { src, body } = &entry.event {
            let packet = LoggedEvent::packet(*src, entry.node, body.clone());
            self.survey.arrivals.take(&packet);
            self.lose_later(packet);
        }
    }

    /// Remembers a packet that never arrives. The network loses such packets only later, because invariants may read
    /// them.
    fn lose_later(&mut self, packet: Value) {
        if self.survey.arrivals.left(&packet) > 0 || self.world.copies(&packet) == 0 {
            return;
        }
        self.undelivered.push_back(packet);
        if self.undelivered.len() <= UNDELIVERED_MAX {
            return;
        }
        let Some(event) = self.undelivered.pop_front().map(LoggedEvent::Lost) else { return };
        while let Ok(Some(choice)) = self.machine.firing_for(&self.world, &event) {
            match self.machine.step(&self.world, &choice).after {
                Ok(after) => self.world = after,
                Err(_) => break,
            }
        }
    }
}

/// Fires the rule that causes an event. `None` if no rule does.
fn fire(
    machine: &Machine,
    world: &mut World,
    (node, event): (u32, &Event),
    chosen: &[u32],
    wait: Option<i64>,
) -> Result<Option<NodeEvent>, StepFault> {
    let logged = LoggedEvent::Event(node, event.clone());
    let Some(choice) = machine.firing_for(world, &logged).map_err(StepFault::InRule)? else {
        return Ok(None);
    };
    Ok(machine.advance(world, &choice, chosen, wait)?.pop())
}

/// The events of the start and the first world.
fn start(machine: &Machine, starts: &[Start]) -> anyhow::Result<(Vec<NodeEvent>, World)> {
    match machine.logged_start(starts) {
        Ok(started) => Ok(started),
        Err(fault) => bail!("the initial world cannot be computed: {}", fault_text(&fault)),
    }
}

impl UnexplainedEvent {
    pub(super) fn new(program: &Program, entry: &LogEntry, why: Vec<String>) -> Self {
        Self {
            place: entry.place.clone(),
            event: explain::event_text(program, entry.node, &entry.event),
            why,
        }
    }

    pub(super) fn one_line(&self) -> String {
        format!("{}: {}: {}", self.place, self.event, self.why.join("; "))
    }
}
