//! Replays a run and records it as a [`Trace`].

use super::calls::{self, EndedWait};
use super::choice::{choice_args, drawn_timers};
use super::diff::{FOLDED, differences, internal_differences};
use super::flight::Flight;
use super::names::{Followed, Names};
use super::printer::{ValuePrinter, fault_text, has_several_callers};
use super::requests::Requests;
use super::{Act, Change, Event, Fate, Layer, Packet, Step, Trace, inner, itf};
use verdi_core::{Field, FieldRole, HIDDEN, Program, Shorthand, Span, TransformedSystem, TyId, Value};
use verdi_machine::{
    Choice, Effect, Event as MachineEvent, Fault, Machine, NodeEvent, PacketMove, Source, World,
};

/// Builds a [`Trace`] step by step.
pub struct Builder<'a> {
    machine: &'a Machine,
    program: &'a Program,
    wording: Wording<'a>,
    flight: Flight<'a>,
    choices: Vec<Choice>,
    world: Option<World>,
    trace: Trace,
    callers: bool,
    requests: Requests,
    stopwatch: super::time::Stopwatch,
    /// The builder of [`Trace::full`].
    full: Option<Box<Builder<'a>>>,
}

/// How a trace writes values and waits.
enum Wording<'a> {
    /// As the worlds have them.
    Full,
    /// With only the constructors of data of these types.
    Folded(&'a [TyId]),
    /// With names for threads and handles.
    Named(Box<Names<'a>>),
}

impl Wording<'_> {
    fn printer<'p>(&'p self, program: &'p Program) -> ValuePrinter<'p> {
        match self {
            Self::Full => ValuePrinter { program, shorthand: Shorthand::default() },
            Self::Folded(folds) => ValuePrinter { program, shorthand: Shorthand { folds, names: None } },
            Self::Named(names) => names.printer(),
        }
    }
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
        let full = machine.program().waits().then(|| Box::new(Self::with(machine, Wording::Full)));
        Self { full, ..Self::for_people(machine) }
    }

    /// Like [`Self::new`], for a trace that is never written for other tools.
    pub(crate) fn for_people(machine: &'a Machine) -> Self {
        let program = machine.program();
        Self::with(
            machine,
            if program.waits() { Wording::Named(Box::new(Names::new(program))) } else { Wording::Full },
        )
    }

    fn with(machine: &'a Machine, wording: Wording<'a>) -> Self {
        let program = machine.program();
        let mut builder = Self {
            machine,
            program,
            wording,
            flight: Flight::new(program),
            full: None,
            choices: Vec::new(),
            world: None,
            trace: Trace {
                nodes: program.nodes.values().map(|info| info.name.to_string()).collect(),
                is_service: program
                    .nodes
                    .values()
                    .map(|it| calls::has_internals(&program.kinds[it.kind]))
                    .collect(),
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
        builder.flight.moved(
            builder.wording.printer(program),
            0,
            &left.map(PacketMove::Added).collect::<Vec<_>>(),
        );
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

    /// The threads and handles of the last world, if handlers can wait.
    pub(crate) fn names(&self) -> Option<&Names<'a>> {
        if let Wording::Named(names) = &self.wording { Some(names) } else { None }
    }

    /// The steps so far.
    pub(crate) fn choices(&self) -> &[Choice] {
        &self.choices
    }

    /// The packet in flight that a next step draws, if it draws one.
    pub(crate) fn drawn_packet(&self, choice: &Choice) -> Option<&Packet> {
        self.flight.find(choice.packets(self.program).next()?)
    }

    /// A message in the words of the trace.
    pub(crate) fn message(&self, body: &Value) -> String {
        self.printer().message(body)
    }

    fn printer(&self) -> ValuePrinter<'_> {
        self.wording.printer(self.program)
    }

    /// Takes a step. After a fault, does nothing.
    pub fn step(&mut self, choice: &Choice) {
        let Some(world) = &self.world else { return };
        self.choices.push(choice.clone());
        let step = self.machine.step(world, choice);
        if let Some(full) = &mut self.full {
            full.record(Some(choice), &step.moved, &step.ran, step.after.clone());
        }
        self.record(Some(choice), &step.moved, &step.ran, step.after);
    }

    /// The finished trace, with the packets in flight.
    pub fn finish(mut self, layer: Layer) -> Trace {
        self.trace.view = self.view(layer).map(Box::new);
        self.trace.in_flight = self.flight.live();
        self.trace.handles = self.names().map(|names| names.handles.legend.clone()).unwrap_or_default();
        let literals = super::handles::literals(self.program);
        if !literals.is_empty() {
            self.trace.handles.extend(literals);
            self.trace.drop_unused_handles();
        }
        self.trace.full = self.full.map(|full| Box::new(full.finish(Layer::All)));
        self.trace.choices = self.choices;
        self.trace
    }

    /// The run as one layer of a transformed system sees it.
    fn view(&self, layer: Layer) -> Option<Trace> {
        let wrapped = self.program.transformed.as_ref()?;
        match layer {
            Layer::All => None,
            Layer::Inner => Some(inner::trace_of(self.program, wrapped, &self.choices)),
            Layer::Outer => {
                let mut outer = Builder::with(self.machine, Wording::Folded(&wrapped.carried));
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
        if choice.is_some_and(|choice| self.program.start == Some(choice.rule)) {
            self.trace.steps.clear();
            self.trace.states.clear();
        }

        let number = self.trace.steps.len();
        let followed = self.follow(choice, ran, after.as_ref().ok());
        let (mut gone, added) = self.flight.moved(self.wording.printer(self.program), number, moved);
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
        if let Some(moment) = moment.as_ref().filter(|moment| moment.passes > 0) {
            self.flight.age(moment.passes);
        }

        let step = Step {
            number,
            moment,
            ticks: choice.map_or(0, |choice| choice.tick_count(self.program)),
            rule: choice
                .map_or("start", |choice| super::choice::rule_name(self.program, choice.rule))
                .to_owned(),
            choosing: choice.map_or_else(String::new, |choice| self.choosing(choice)),
            had_no_choice: false,
            call: ran.first().and_then(|ran| self.requests.after(self.wording.printer(self.program), ran)),
            thread: followed.thread,
            noticed: choice.and_then(|choice| choice.noticed(self.program)).map(|node| node as usize),
            thread_changes: followed.changes,
            args: choice.map_or_else(Vec::new, |choice| self.args(choice)),
            choice: choice.map_or_else(Vec::new, |choice| choice_args(self.program, choice)),
            timers: choice.map_or_else(Vec::new, |choice| drawn_timers(self.program, choice)),
            handlers: self.handlers(ran),
            handles_call: ran.iter().any(|ran| calls::handles_call(self.program, ran)),
            span: self.span(choice, ran),
            ignored: after.is_ok() && is_ignored(ran),
            unsent: false,
            event,
            acts,
            changes: self.changes(after.as_ref().ok()),
            fault: after.as_ref().err().map(fault_text),
        };
        self.trace.steps.push(step);
        if let Ok(world) = &after
            && matches!(self.wording, Wording::Full)
        {
            self.trace.states.push(itf::world(self.program, world));
        }
        self.world = after.ok();
    }

    /// Gives names to what the next step makes.
    fn follow(&mut self, choice: Option<&Choice>, ran: &[NodeEvent], after: Option<&World>) -> Followed {
        let Wording::Named(names) = &mut self.wording else { return Followed::default() };
        let mut followed = names.follow(self.trace.steps.len(), choice, ran, [self.world.as_ref(), after]);
        self.trace.has_threads.clone_from(&names.threads.has_threads);
        // Without a world before it, the start lists no changes.
        followed.changes.retain(|change| self.world.is_some() || change.fate == Fate::Spawned);
        followed
    }

    fn ended_wait(&self, choice: &Choice) -> Option<EndedWait<'a>> {
        calls::ended_wait(self.program, self.world.as_ref()?, choice)
    }

    /// See [`Step::span`].
    fn span(&self, choice: Option<&Choice>, ran: &[NodeEvent]) -> Option<Span> {
        let handler = |ran: &NodeEvent| Some(self.program.kind_of(ran.node).handlers.get(ran.handler?)?.span);
        choice.and_then(|choice| self.ended_wait(choice)?.span).or_else(|| ran.iter().find_map(handler))
    }

    /// What follows a step in its line: the wait that it ends, and what it chose.
    pub(crate) fn choosing(&self, choice: &Choice) -> String {
        if self.program.start == Some(choice.rule) {
            return calls::first_values(self.machine, choice);
        }
        // The name of the thread says more than a place that is no line of the user's code.
        let is_shown = |wait: &EndedWait<'_>| {
            self.names().is_none() || !wait.is_spawn && !calls::has_internals(self.program.kind_of(wait.node))
        };
        let place = self
            .ended_wait(choice)
            .filter(is_shown)
            .map_or_else(String::new, |it| format!(" ({})", it.place));
        place + &super::choice::choosing_with(self.printer().unfolded(), choice)
    }

    /// The event at a node. If it is the arrival of a packet, takes the packet from `gone`: it is not lost.
    fn event(&mut self, ran: &NodeEvent, gone: &mut Vec<Packet>, number: usize) -> Event {
        let at = ran.node as usize;
        match &ran.event {
            MachineEvent::Start => Event::Start,
            MachineEvent::Crash => Event::Crash { at },
            MachineEvent::Reboot => Event::Reboot { at },
            MachineEvent::Timeout(timer) => {
                let timer = &self.program.timers[*timer as usize];
                let name = if timer.role.has_own_rule() { "" } else { &timer.name };
                Event::Timeout { at, timer: name.to_owned() }
            }
            MachineEvent::Input { caller, body } => Event::Input {
                at,
                caller: self.callers.then_some(*caller),
                body: self.printer().unfolded().show(self.program.special.input, body),
            },
            MachineEvent::Message { src, body } => {
                let value = self.program.new_packet(*src, ran.node, body.clone());
                let arrived = self.flight.new_packet(self.wording.printer(self.program), &value, number);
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
        let is_unwritten = |effect: &Effect| calls::is_unwritten(self.program, ran, effect);
        let printer = self.wording.printer(self.program);
        let act = |effect: &Effect| {
            Some(match effect {
                Effect::Release { .. } => {
                    self.flight.change(|packet| {
                        self.machine.after_releases(ran.node, std::slice::from_ref(effect), packet)
                    });
                    return None;
                }
                _ if is_unwritten(effect) => return None,
                Effect::Send { to, body } => Act::Send(self.flight.send(
                    printer,
                    &self.program.new_packet(ran.node, *to, body.clone()),
                    number,
                )),
                Effect::Output { to, body } => Act::Output {
                    at,
                    caller: to.filter(|_| self.callers),
                    body: printer.unfolded().show(self.program.special.output, body),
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
            .map(|(binder, value)| (binder.name.to_string(), self.printer().show(binder.ty, value)))
            .collect()
    }

    fn changes(&self, after: Option<&World>) -> Vec<Change> {
        let (Some(before), Some(after)) = (&self.world, after) else { return Vec::new() };
        let mut out = Vec::new();
        for node in 0..after.node_count() {
            let mut carried = false;
            for (id, field) in &self.program.kind_of(node).fields {
                let (old, new) = (before.node(node).field(id), after.node(node).field(id));
                if self.folds_field(field) {
                    carried |= old != new;
                    continue;
                }
                if old == new
                    || field.role == FieldRole::Clock
                    || self.names().is_some() && field.role == FieldRole::Waits
                {
                    continue;
                }
                let found = match (field.shown_name(), self.names().and_then(|names| names.revealed(field))) {
                    (Some(name), _) => differences(self.printer(), field.ty, name.to_owned(), old, new),
                    (None, Some(name)) => internal_differences(self.printer(), field.ty, name, old, new),
                    (None, None) => continue,
                };
                let source = Source::field(self.program, node, id);
                out.extend(found.into_iter().map(|d| d.at(Some(node as usize), Some(source))));
            }
            if carried {
                let path = TransformedSystem::INNER.trim_end_matches('.').to_owned();
                let (before, after) = (FOLDED.to_owned(), FOLDED.to_owned());
                out.push(Change { node: Some(node as usize), source: None, path, before, after });
            }
        }
        for (id, var) in self.program.network.vars.iter().filter(|(id, _)| !self.program.is_start_flag(*id)) {
            let found =
                differences(self.printer(), var.ty, var.name.to_string(), before.var(id), after.var(id));
            out.extend(found.into_iter().map(|d| d.at(None, Some(Source::Var(id)))));
        }
        out
    }

    /// Whether a field belongs to the carried system, so that only the fact of a change is shown.
    fn folds_field(&self, field: &Field) -> bool {
        !self.printer().shorthand.folds.is_empty() && field.depth > 0
    }
}

/// Whether some node had no handler for its event.
pub(crate) fn is_ignored(ran: &[NodeEvent]) -> bool {
    let needs_none = |ran: &NodeEvent| {
        matches!(ran.event, MachineEvent::Start | MachineEvent::Crash | MachineEvent::Reboot)
    };
    ran.iter().any(|ran| ran.handler.is_none() && !needs_none(ran))
}
