//! Replays a run and records it as a [`Trace`].

use super::choice::choice_args;
use super::diff::{FOLDED, differences};
use super::flight::Flight;
use super::printer::{ValuePrinter, fault_text, has_several_callers};
use super::{Act, Change, Event, Layer, Packet, Step, Trace, inner, itf};
use verdi_core::{HIDDEN, NOW, Program, TransformedSystem, TyId, is_hidden, show, shown_field};
use verdi_machine::{Choice, Effect, Event as MachineEvent, Fault, Machine, NodeEvent, PacketMove, World};

/// Builds a [`Trace`] step by step.
pub struct Builder<'a> {
    machine: &'a Machine,
    program: &'a Program,
    printer: ValuePrinter<'a>,
    flight: Flight<'a>,
    choices: Vec<Choice>,
    world: Option<World>,
    trace: Trace,
    callers: bool,
    requests: super::calls::Requests,
    stopwatch: super::time::Stopwatch,
}

/// The trace of a run, up to the first fault; with a view if `layer` selects one.
pub fn trace_of(machine: &Machine, choices: &[Choice], layer: Layer) -> Trace {
    let mut builder = Builder::new(machine);
    choices.iter().for_each(|choice| builder.step(choice));
    builder.finish(layer)
}

impl<'a> Builder<'a> {
    /// A trace with the start only.
    pub fn new(machine: &'a Machine) -> Self {
        Self::with(machine, &[])
    }

    /// Like [`Self::new`], but shows only the names of data of the types in `folds`.
    fn with(machine: &'a Machine, folds: &'a [TyId]) -> Self {
        let program = machine.program();
        let printer = ValuePrinter { program, folds };
        let mut builder = Self {
            machine,
            program,
            printer,
            flight: Flight::new(printer),
            choices: Vec::new(),
            world: None,
            trace: Trace {
                nodes: program.nodes.values().map(|info| info.name.to_string()).collect(),
                vars: itf::variables(program),
                ..Trace::default()
            },
            callers: has_several_callers(machine),
            requests: Default::default(),
            stopwatch: Default::default(),
        };
        let (ran, first) = machine.initial_step();
        // No event of the trace has sent the packets that a test has left in flight.
        let left =
            first.iter().filter(|_| program.prefix.is_some()).flat_map(|world| world.packets().to_vec());
        builder.flight.moved(0, &left.map(PacketMove::Added).collect::<Vec<_>>());
        builder.record(None, &[], &ran, first);
        builder
    }

    /// The trace so far.
    pub fn trace(&self) -> &Trace {
        &self.trace
    }

    /// The last world; `None` after a fault.
    pub fn world(&self) -> Option<&World> {
        self.world.as_ref()
    }

    /// Takes a step. After a fault, does nothing.
    pub fn step(&mut self, choice: &Choice) {
        let Some(world) = &self.world else { return };
        self.choices.push(choice.clone());
        let step = self.machine.step(world, choice);
        if self.program.start == Some(choice.rule) {
            self.trace.steps.clear();
            self.trace.states.clear();
        }
        self.record(Some(choice), &step.moved, &step.ran, step.after);
    }

    /// The finished trace, with the packets in flight.
    pub fn finish(mut self, layer: Layer) -> Trace {
        self.trace.view = self.view(layer).map(Box::new);
        self.trace.in_flight = self.flight.live();
        self.trace
    }

    /// The run as one layer of a transformed system sees it.
    fn view(&self, layer: Layer) -> Option<Trace> {
        let wrapped = self.program.transformed.as_ref()?;
        match layer {
            Layer::All => None,
            Layer::Inner => Some(inner::trace_of(self.program, wrapped, &self.choices)),
            Layer::Outer => {
                let mut outer = Builder::with(self.machine, &wrapped.carried);
                self.choices.iter().for_each(|choice| outer.step(choice));
                Some(outer.finish(Layer::All))
            }
        }
    }

    fn record(
        &mut self,
        choice: Option<&Choice>,
        moved: &[PacketMove],
        ran: &[NodeEvent],
        after: Result<World, Fault>,
    ) {
        let number = self.trace.steps.len();
        let (mut gone, added) = self.flight.moved(number, moved);
        let event = match (choice, ran.first()) {
            _ if number == 0 => Event::Start,
            (None, _) => Event::Start,
            (Some(_), None) => Event::Network,
            (Some(_), Some(ran)) => self.event(ran, &mut gone, number),
        };
        let mut acts: Vec<Act> = ran.iter().flat_map(|ran| self.acts(ran, number)).collect();
        acts.extend(added.into_iter().map(Act::Add));
        acts.extend(gone.into_iter().map(Act::Lose));
        let world = after.as_ref().ok().or(self.world.as_ref());
        let moment = world.and_then(|world| self.stopwatch.moment(self.machine, choice, ran, world));
        if moment.as_ref().is_some_and(|moment| moment.passes > 0) {
            self.flight.age();
        }
        let step = Step {
            number,
            moment,
            rule: choice
                .map_or("start", |choice| super::choice::rule_name(self.program, choice.rule))
                .to_owned(),
            choosing: choice.map_or_else(String::new, |choice| self.choosing(choice)),
            call: ran.first().and_then(|ran| self.requests.after(self.printer, ran)),
            args: choice.map_or_else(Vec::new, |choice| self.args(choice)),
            choice: choice.map_or_else(Vec::new, |choice| choice_args(self.program, choice)),
            handlers: self.handlers(ran),
            span: ran
                .iter()
                .find_map(|ran| Some(self.program.kind_of(ran.node).handlers.get(ran.handler?)?.span)),
            ignored: after.is_ok() && is_ignored(ran),
            unsent: false,
            event,
            acts,
            changes: self.changes(after.as_ref().ok()),
            fault: after.as_ref().err().map(fault_text),
        };
        self.trace.steps.push(step);
        if let Ok(world) = &after
            && self.printer.folds.is_empty()
        {
            self.trace.states.push(itf::world(self.program, world));
        }
        self.world = after.ok();
    }

    /// What follows a step in its line: the wait that it ends, and what it chose.
    fn choosing(&self, choice: &Choice) -> String {
        if self.program.start == Some(choice.rule) {
            return super::calls::first_values(self.machine, choice);
        }
        let wait =
            self.world.as_ref().and_then(|world| super::calls::ended_wait(self.program, world, choice));
        wait.map_or_else(String::new, |place| format!(" ({place})")) + &super::choosing(self.program, choice)
    }

    /// The event at a node. If it is the arrival of a packet, takes the packet from `gone`: it is not lost.
    fn event(&mut self, ran: &NodeEvent, gone: &mut Vec<Packet>, number: usize) -> Event {
        let at = ran.node as usize;
        match &ran.event {
            MachineEvent::Start => Event::Start,
            MachineEvent::Crash => Event::Crash { at },
            MachineEvent::Reboot => Event::Reboot { at },
            MachineEvent::Timeout(timer) => {
                let name = &self.program.timers[*timer as usize].name;
                Event::Timeout { at, timer: if is_hidden(name) { String::new() } else { name.to_string() } }
            }
            MachineEvent::Input { caller, body } => Event::Input {
                at,
                caller: Some(*caller).filter(|_| self.callers),
                body: show(self.program, self.program.special.input, body),
            },
            MachineEvent::Message { src, body } => {
                let value = self.program.new_packet(*src, ran.node, body.clone());
                let arrived = self.flight.new_packet(&value, number);
                let like = |p: &Packet| (p.src, p.dst, &p.body) == (arrived.src, arrived.dst, &arrived.body);
                if let Some(found) = gone.iter().position(like) {
                    return Event::Deliver(gone.remove(found));
                }
                Event::Deliver(self.flight.find(&value).cloned().unwrap_or(arrived))
            }
        }
    }

    fn acts(&mut self, ran: &NodeEvent, number: usize) -> Vec<Act> {
        let at = ran.node as usize;
        let timer = |timer: u32| self.program.timers[timer as usize].name.to_string();
        let is_unwritten = |effect: &Effect| super::calls::is_unwritten(self.program, ran, effect);
        let act = |effect: &Effect| {
            Some(match effect {
                Effect::Release { .. } => {
                    self.flight.change(|packet| {
                        self.machine.after_releases(ran.node, std::slice::from_ref(effect), packet)
                    });
                    return None;
                }
                _ if is_unwritten(effect) => return None,
                Effect::Send { to, body } => {
                    Act::Send(self.flight.send(&self.program.new_packet(ran.node, *to, body.clone()), number))
                }
                Effect::Output { to, body } => Act::Output {
                    at,
                    caller: to.filter(|_| self.callers),
                    body: show(self.program, self.program.special.output, body),
                },
                Effect::StartTimer(which) => Act::StartTimer(at, timer(*which)),
                Effect::StopTimer(which) => Act::StopTimer(at, timer(*which)),
            })
        };
        ran.effects.iter().filter_map(act).collect()
    }

    fn handlers(&self, ran: &[NodeEvent]) -> Vec<(usize, String)> {
        ran.iter()
            .filter_map(|ran| {
                let handlers = &self.program.kind_of(ran.node).handlers;
                Some((ran.node as usize, handlers.get(ran.handler?)?.name.replace(HIDDEN, "")))
            })
            .collect()
    }

    fn args(&self, choice: &Choice) -> Vec<(String, String)> {
        let binders = &self.program.network.rules[choice.rule].binders;
        binders
            .iter()
            .zip(&choice.args)
            .map(|(binder, value)| (binder.name.to_string(), self.printer.show(binder.ty, value)))
            .collect()
    }

    fn changes(&self, after: Option<&World>) -> Vec<Change> {
        let (Some(before), Some(after)) = (&self.world, after) else { return Vec::new() };
        let mut out = Vec::new();
        for node in 0..after.node_count() {
            let mut carried = false;
            for (id, field) in &self.program.kind_of(node).fields {
                let (old, new) = (before.node(node).field(id), after.node(node).field(id));
                if self.folds_field(&field.name) {
                    carried |= old != new;
                    continue;
                }
                let Some(name) = shown_field(&field.name).filter(|_| field.name != NOW) else { continue };
                let found = differences(self.printer, field.ty, name.to_owned(), old, new);
                out.extend(found.into_iter().map(|d| d.at(Some(node as usize))));
            }
            if carried {
                let path = TransformedSystem::INNER.trim_end_matches('.').to_owned();
                let (before, after) = (FOLDED.to_owned(), FOLDED.to_owned());
                out.push(Change { node: Some(node as usize), path, before, after });
            }
        }
        for (id, var) in self.program.network.vars.iter().filter(|(_, var)| !is_hidden(&var.name)) {
            let found =
                differences(self.printer, var.ty, var.name.to_string(), before.var(id), after.var(id));
            out.extend(found.into_iter().map(|d| d.at(None)));
        }
        out
    }

    /// Whether a field belongs to the carried system, so that only the fact of a change is shown.
    fn folds_field(&self, name: &str) -> bool {
        !self.printer.folds.is_empty() && name.starts_with(TransformedSystem::INNER)
    }
}

/// Whether some node had no handler for its event.
pub(crate) fn is_ignored(ran: &[NodeEvent]) -> bool {
    let needs_none = |ran: &NodeEvent| {
        matches!(ran.event, MachineEvent::Start | MachineEvent::Crash | MachineEvent::Reboot)
    };
    ran.iter().any(|ran| ran.handler.is_none() && !needs_none(ran))
}
