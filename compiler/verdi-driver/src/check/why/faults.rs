//! The faults without which a run does not fail.

use super::Case;
use super::rerun::Change;
use super::words::sent_packets;
use crate::trace::{Act, Event, Fate, Packet, Part, Reason, ReasonKind, SourceLine, Step, part_of_call};
use verdi_core::{ColdSort, FieldRole, Timer, TimerRole, Value};
use verdi_machine::{Effect, StepClass, World};

/// The most faults that are listed. The latest ones are kept.
const FAULTS_MAX: usize = 6;

/// The most threads and fields that are named as the losses of a crash.
const LOSSES_MAX: usize = 3;

impl Case<'_> {
    pub(super) fn needed_faults(&self) -> Vec<Reason> {
        let mut needed = Vec::new();
        for step in self.faults().rev() {
            if needed.len() > FAULTS_MAX || self.engine.is_spent() {
                break;
            }
            if self.rerun(Change::Omit(step.number)).is_ok() {
                needed.push(step);
            }
        }

        needed.reverse();
        self.listed(&needed)
    }

    /// No finite experiment shows that an infinite run needs a fault, so these are all that it has.
    pub(super) fn faults_of_infinite_run(&self) -> Vec<Reason> {
        self.listed(&Vec::from_iter(self.faults()))
    }

    pub(super) fn faults(&self) -> impl DoubleEndedIterator<Item = &Step> {
        self.trace.steps[1..].iter().filter(|step| self.is_fault(step))
    }

    /// A periodic timer of the user and a `sleep` only drive a loop.
    pub(super) fn is_fault(&self, step: &Step) -> bool {
        let is_at_service = step.event.node().is_some_and(|node| self.trace.is_service[node]);
        match self.timer_of(step) {
            Some(Timer { role: TimerRole::Within, .. }) => true,
            Some(Timer { role: TimerRole::Declared, every, .. }) => is_at_service || !every,
            Some(_) => false,
            None => {
                self.trace.choice(step.number).class(self.program()) == StepClass::Fault && !step.is_tick()
            }
        }
    }

    fn timer_of(&self, step: &Step) -> Option<&Timer> {
        let (_, timer) = step.timers.first().filter(|_| matches!(step.event, Event::Timeout { .. }))?;
        self.program().timers.get(*timer as usize)
    }

    fn listed(&self, faults: &[&Step]) -> Vec<Reason> {
        let (earlier, latest) = faults.split_at(faults.len().saturating_sub(FAULTS_MAX));
        let mut reasons = Vec::new();
        if let [.., last] = earlier {
            let text = format!("one or more earlier faults, up to step {}", last.number);
            reasons.push(Reason::new(ReasonKind::Fault, text, Vec::new(), Vec::new()));
        }

        for step in latest {
            let mut reason = self.fault_reason(step);
            if self.trace.back.is_some_and(|back| step.number > back) {
                reason.text.push_str(", again and again");
            }
            reasons.push(reason);
        }
        reasons
    }

    fn fault_reason(&self, step: &Step) -> Reason {
        let number = step.number;
        let reason = |text: String, line: Option<SourceLine>| {
            Reason::new(ReasonKind::Fault, text, vec![number], Vec::from_iter(line))
        };

        match (&step.event, step.acts.as_slice()) {
            (Event::Network, [Act::Lose(packet)]) => {
                let from = self.trace.node(packet.src);
                let to = self.trace.node(packet.dst);
                let text = format!("the loss of {} from {from} to {to} (step {number})", packet.body);
                reason(text, self.sending_line(packet))
            }
            (Event::Network, [Act::Add(copy)]) => {
                let text = format!("a duplicate of {} from {} (step {number})", copy.body, self.sender(copy));
                let mut reason = reason(text, self.sending_line(copy));
                if let [.., first, second] = self.arrivals_of_copies(copy)[..] {
                    let to = self.trace.node(copy.dst);
                    reason.text +=
                        &format!(", so that {to} gets it in step {first} and again in step {second}");
                    reason.steps.extend([first, second]);
                }
                reason
            }
            (Event::Crash { at }, _) => {
                let text =
                    format!("the crash of {} (step {number}){}", self.trace.node(*at), self.losses(step));
                reason(text, self.interrupted_line(step))
            }
            (Event::Timeout { .. }, _) if step.thread.is_some() => self.timeout_of_wait(step),
            (Event::Timeout { at, timer }, _) => {
                let text = format!(
                    "the timeout `{timer}` at {}{} (step {number})",
                    self.trace.node(*at),
                    step.choosing
                );
                reason(text, self.line_of(step))
            }
            _ => reason(format!("{} (step {number})", self.trace.headline(step)), self.line_of(step)),
        }
    }

    /// The numbers of the steps that deliver a copy of a packet, or an equal one that is older.
    fn arrivals_of_copies(&self, copy: &Packet) -> Vec<usize> {
        let is_old = |step: &&Step| matches!(&step.event, Event::Deliver(it) if it.sent_in <= copy.sent_in);
        self.deliveries(copy).filter(is_old).map(|step| step.number).collect()
    }

    /// What a crash destroys: `, which ends Pay at line 7 and resets cache`.
    fn losses(&self, step: &Step) -> String {
        let mut clauses = Vec::new();
        let mut threads = Vec::new();
        for change in step.thread_changes.iter().filter(|it| it.fate == Fate::Lost) {
            let place = change.place.as_deref().and_then(|place| place.split(" (").next());
            let place = place.map_or_else(String::new, |place| format!(" at {place}"));
            threads.push(format!("`{}`{place}", change.thread));
        }
        clauses.extend(first_names(&threads).map(|names| format!("ends {names}")));

        // What the property has read comes first.
        let mut reset =
            Vec::from_iter(step.changes.iter().filter(|it| it.node.is_some() && !it.path.starts_with('_')));
        reset.cold_sort_by_key(|change| !change.source.is_some_and(|source| self.reads.contains(&source)));
        let fields = Vec::from_iter(reset.iter().map(|change| format!("`{}`", change.path)));
        clauses.extend(first_names(&fields).map(|names| format!("resets {names}")));

        if clauses.is_empty() { String::new() } else { format!(", which {}", clauses.join(" and ")) }
    }

    /// The line at which the first thread that a crash ends has waited.
    fn interrupted_line(&self, step: &Step) -> Option<SourceLine> {
        let program = self.program();
        let node = step.event.node()? as u32;
        let field = program.kind_of(node).own_field(FieldRole::Waits)?;
        step.thread_changes.iter().find(|change| change.fate == Fate::Lost)?;
        let (_, place) = self.worlds[step.number - 1].node(node).field(field).as_map().first()?;
        program.wait_spans.get(&place.tag())?.iter().find_map(|span| self.user_line(*span))
    }

    /// A wait that times out. If it is a call, its request may still take effect.
    fn timeout_of_wait(&self, step: &Step) -> Reason {
        let number = step.number;
        let line = self.line_of(step);
        let requests = self.requests_of_wait(step).unwrap_or_default();

        let mut text = match requests.as_slice() {
            [] => {
                format!("the timeout of a wait at {}", self.trace.node(step.event.node().unwrap_or_default()))
            }
            [only] => {
                format!("the timeout of {}.{} in {}", self.trace.node(only.dst), only.body, self.sender(only))
            }
            [first, ..] => format!("the timeout of the calls {} in {}", first.body, self.sender(first)),
        };
        text += &format!(" (step {number})");

        let mut steps = vec![number];
        let arrives = |it: &&Step| matches!(&it.event, Event::Deliver(packet) if requests.iter().any(|it| it.id == packet.id));
        if let Some(arrival) = self.trace.steps.iter().rfind(arrives) {
            let callee = self.trace.node(arrival.event.node().unwrap_or_default());
            let verb = if arrival.number < number { "has got" } else { "still gets" };
            text += &format!(", although {callee} {verb} the request in step {}", arrival.number);
            steps.push(arrival.number);
        }
        Reason::new(ReasonKind::Fault, text, steps, Vec::from_iter(line))
    }

    /// The requests with the ticket of the wait that a step ends. An earlier wait may have had it too.
    fn requests_of_wait(&self, step: &Step) -> Option<Vec<&Packet>> {
        let program = self.program();
        let node = step.event.node()? as u32;
        let ticket = self.trace.choice(step.number).ticket(program)?;
        let waits = program.kind_of(node).own_field(FieldRole::Waits)?;
        let is_waiting =
            |world: &World| world.node(node).field(waits).as_map().iter().any(|(key, _)| key == ticket);

        let since =
            self.trace.steps[..step.number].iter().rev().take_while(|it| is_waiting(&self.worlds[it.number]));
        let is_request = |(packet, body): &(&Packet, &Value)| {
            packet.src == node as usize && part_of_call(program, body) == Some(Part::Request(Some(ticket)))
        };
        let requests_in = |earlier: &Step| {
            let effects = self.events[earlier.number].iter().flat_map(|event| &event.effects);
            let bodies =
                effects.filter_map(|it| if let Effect::Send { body, .. } = it { Some(body) } else { None });
            let sent = sent_packets(&self.trace.steps[earlier.number]).zip(bodies);
            Vec::from_iter(sent.filter(is_request).map(|(packet, _)| packet))
        };
        since.map(requests_in).find(|requests| !requests.is_empty())
    }
}

/// The first names of a list, and the number of others. `None` if it is empty.
fn first_names(names: &[String]) -> Option<String> {
    let (first, others) = names.split_at(names.len().min(LOSSES_MAX));
    let more = if others.is_empty() { String::new() } else { format!(" and {} more", others.len()) };
    (!first.is_empty()).then(|| first.join(", ") + &more)
}
