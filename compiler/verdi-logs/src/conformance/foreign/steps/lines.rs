//! The nodes that may have written a line, and the steps that it may stand for.

use super::super::rules::{Evidence, Reading};
use super::super::spool::{Head, MappedLine};
use super::super::state::{State, Successor};
use super::super::values::Parties;
use super::Stepper;
use crate::conformance::explain::event_text;
use crate::records::Place;
use std::collections::BTreeSet;
use std::rc::Rc;
use verdi_hir::hir::LogRole;
use verdi_machine::{Event, LoggedEvent, World};

/// Why a line does not lead anywhere.
#[derive(Clone)]
pub(in super::super) struct Miss {
    /// Whether the line waits for a message, which another stream may have to send first.
    is_waiting: bool,
    /// How far the line agrees with the model: the parts that do, and then the values in the next part.
    closeness: (usize, usize),
    /// The nearest step, with its line if it has one.
    pub(in super::super) step: Option<(String, Option<Place>)>,
    pub(in super::super) why: Vec<String>,
}

/// The nodes that need not be tried for a line, because an earlier twin stands for them.
#[derive(Default)]
pub(in super::super) struct Skipped {
    pub(in super::super) writers: BTreeSet<u32>,
    pub(in super::super) senders: BTreeSet<u32>,
}

/// The packets that a step may receive.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(in super::super) enum Packets {
    InFlight,
    /// Only those that [arrive again](super::super::delivered).
    Delivered,
}

/// One node's try at a line.
pub(super) struct Attempt<'t> {
    pub(super) state: &'t State,
    pub(super) node: u32,
    head: &'t Head,
    /// The failure that came nearest to explaining the line.
    nearest: &'t mut Option<Miss>,
}

type Words = (Option<(String, Option<Place>)>, Vec<String>);

impl Miss {
    /// Of two failures of one line, the greater says more.
    pub(in super::super) fn nearness(&self) -> impl Ord + use<> {
        (!self.is_waiting, self.closeness)
    }

    /// Of the failures of two lines, the greater is likelier the cause of the other. A line that only lacks
    /// a message or an output may be waiting for the other one.
    pub(in super::super) fn suspicion(&self) -> u8 {
        match self.closeness {
            (_, 0) if self.is_waiting => 0,
            (2.., 0) => 0,
            _ if self.is_waiting => 1,
            _ => 2,
        }
    }
}

impl Attempt<'_> {
    /// Notes a failure, unless one is known that is as near. Only then are its words made.
    pub(super) fn miss(&mut self, closeness: (usize, usize), words: impl FnOnce() -> Words) {
        self.miss_waiting(false, closeness, words);
    }

    pub(super) fn miss_waiting(
        &mut self,
        is_waiting: bool,
        closeness: (usize, usize),
        words: impl FnOnce() -> Words,
    ) {
        if self
            .nearest
            .as_ref()
            .is_none_or(|known| (!known.is_waiting, known.closeness) < (!is_waiting, closeness))
        {
            let (step, why) = words();
            *self.nearest = Some(Miss { is_waiting, closeness, step, why });
        }
    }

    pub(super) fn time_us(&self) -> Option<i64> {
        self.head.time_us
    }
}

/// The stream's nodes, if they decide who has written a line.
fn pairing_for<'s>(
    state: &'s State,
    line: &MappedLine<'_>,
    reading: &Reading<'_>,
) -> Option<&'s [Option<u32>]> {
    let is_open = reading.writer.is_none() && (reading.nodes.len() > 1 || line.readings.len() > 1);
    state.pairing.as_deref().filter(|_| is_open)
}

impl Stepper<'_> {
    /// The nodes that may have written a line in a state, each with its reading.
    pub(in super::super) fn writers<'l, 'r>(
        &self,
        state: &'l State,
        line: &'l MappedLine<'r>,
    ) -> impl Iterator<Item = (&'l Reading<'r>, u32)> + use<'l, 'r> {
        let all =
            line.readings.iter().flat_map(|reading| reading.nodes.iter().map(move |node| (reading, *node)));
        all.filter(|(reading, node)| {
            pairing_for(state, line, reading).is_none_or(|pairing| match pairing[line.head.stream] {
                Some(own) => own == *node,
                None => !pairing.contains(&Some(*node)),
            })
        })
    }

    /// The states after a line, those whose step has an effect first.
    ///
    /// # Errors
    /// There is none.
    pub(in super::super) fn after_line(
        &self,
        state: &State,
        line: &MappedLine<'_>,
        skipped: &Skipped,
        packets: Packets,
    ) -> Result<Vec<Successor>, Miss> {
        let mut nearest = None;
        let mut successors = Vec::new();
        for (reading, node) in self.writers(state, line).filter(|(_, node)| !skipped.writers.contains(node)) {
            let attempt = &mut Attempt { state, node, head: &line.head, nearest: &mut nearest };
            let mut own = self.after_reading(reading, skipped, packets, attempt);
            if let Some(pairing) =
                pairing_for(state, line, reading).filter(|it| it[line.head.stream].is_none())
            {
                let mut pairing = pairing.to_vec();
                pairing[line.head.stream] = Some(node);
                own.iter_mut()
                    .for_each(|successor| successor.state.pairing = Some(pairing.as_slice().into()));
            }
            successors.append(&mut own);
        }

        if successors.is_empty() {
            return Err(nearest.unwrap_or_else(|| without_writer(line)));
        }
        successors.sort_by_key(|it| !it.has_effect);
        Ok(successors)
    }

    fn after_reading(
        &self,
        reading: &Reading<'_>,
        skipped: &Skipped,
        packets: Packets,
        attempt: &mut Attempt<'_>,
    ) -> Vec<Successor> {
        let state = attempt.state;
        let role = reading.step.as_ref().map(|step| step.rule.role);
        if self.awaits_restart(state, attempt.node) && role != Some(LogRole::Crash) {
            let name = self.program().node_name(attempt.node);
            let why = || format!("{name} must have crashed before, but no line reports its restart");
            attempt.miss((0, 0), || (None, vec![why()]));
            return Vec::new();
        }

        // These rules have no variables, so they can only show parameters.
        let plain =
            reading.step.iter().filter(|it| matches!(it.rule.role, LogRole::Timeout | LogRole::Crash));
        for captures in plain.map(|step| &step.captures).chain([&reading.parameters]) {
            if let Err(misfit) = self.values.compare(captures, &Vec::new(), Parties::default(), &state.names)
            {
                attempt.miss((0, 1), || (None, vec![self.values.difference(&misfit)]));
                return Vec::new();
            }
        }

        let mut successors = match &reading.step {
            Some(step) if reading.is_receipt() => self.after_receipt(step, skipped, packets, attempt),
            _ if packets == Packets::Delivered => Vec::new(),
            Some(step) if role == Some(LogRole::Input) => self.after_input(step, attempt),
            Some(step) if role == Some(LogRole::Timeout) => self.after_timeout(step, attempt),
            Some(step) => self.after_restart(step, attempt),
            None => vec![Successor::at(state.clone())],
        };
        for (position, claim) in reading.claims.iter().enumerate() {
            let all = std::mem::take(&mut successors).into_iter();
            successors = all.flat_map(|it| self.with_claim(it, claim, 2 + position, attempt)).collect();
        }
        successors
    }

    fn after_timeout(&self, step: &Evidence<'_>, attempt: &mut Attempt<'_>) -> Vec<Successor> {
        let program = self.program();
        let mut own = program.kind_of(attempt.node).timers.iter().copied();
        let Some(timer) = own.find(|it| program.timers[*it as usize].name == step.rule.source.name) else {
            return Vec::new();
        };
        self.take(Successor::at(attempt.state.clone()), step, &Event::Timeout(timer), attempt)
    }

    /// Many programs print the same line at their first start and at each restart.
    fn after_restart(&self, step: &Evidence<'_>, attempt: &mut Attempt<'_>) -> Vec<Successor> {
        let state = attempt.state;
        let node = attempt.node as usize;
        let from = Successor::at(state.clone());

        let mut successors = Vec::new();
        if state.last[node].may_report_start {
            let mut started = Successor { has_effect: true, ..from.clone() };
            Rc::make_mut(&mut started.state.last[node]).may_report_start = false;
            successors.push(started);
        }

        let has_crashed = self.awaits_restart(state, attempt.node);
        let crashed = if has_crashed { vec![from] } else { self.take(from, step, &Event::Crash, attempt) };
        for down in crashed {
            for mut up in self.take(down, step, &Event::Reboot, attempt) {
                let changed = self.changed_fields(attempt.node, &state.world, &up.state.world);
                Rc::make_mut(&mut up.state.last[node]).old = changed;
                successors.push(up);
            }
        }
        successors
    }

    /// Whether a node has crashed, and writes no line before that of its restart.
    fn awaits_restart(&self, state: &State, node: u32) -> bool {
        state.last[node as usize].event == Event::Crash && self.is_logged(node, &Event::Reboot)
    }

    /// Each way in which the node of an attempt takes the event of its line.
    pub(super) fn take(
        &self,
        mut from: Successor,
        step: &Evidence<'_>,
        event: &Event,
        attempt: &mut Attempt<'_>,
    ) -> Vec<Successor> {
        let Attempt { node, head, .. } = *attempt;
        let program = self.program();
        let mut miss = |why: &dyn Fn() -> Vec<String>| {
            attempt.miss((1, 0), || (Some((event_text(program, node, event), None)), why()));
        };

        self.set_clocks(&mut from.state.world, head.time_us);
        let world = &from.state.world;
        let firings = self.firings_for(world, &LoggedEvent::Event(node, event.clone()));
        if firings.is_empty() {
            let network = &program.network.name;
            miss(&|| match event {
                Event::Timeout(_) => vec![format!("the timer is not armed, or `{network}` fires none")],
                _ => vec![format!("no rule of `{network}` allows this step here")],
            });
            return Vec::new();
        }

        let refusal = || self.refusal(node, step, world);
        let overtakes = firings.iter().all(|firing| self.machine.overtakes(world, firing));
        let choices = Vec::from_iter(firings.into_iter().flat_map(|it| self.completions(world, it)));
        if choices.is_empty() && overtakes {
            miss(&|| vec!["an earlier `ordered` message is still in flight".to_owned()]);
        } else if choices.is_empty() {
            miss(&refusal);
        }

        let needs_handler = matches!(event, Event::Input { .. } | Event::Timeout(_));
        let mut successors = Vec::new();
        for choice in choices {
            match self.step(&from, choice, Some(head.place), head.time_us) {
                Ok((_, ran)) if needs_handler && ran.iter().all(|it| it.handler.is_none()) => miss(&refusal),
                Ok((successor, _)) => successors.push(successor),
                Err(why) => miss(&|| vec![format!("the handler fails in the model: {why}")]),
            }
        }
        successors
    }

    /// Says that no handler accepts a step, and on what that depends.
    fn refusal(&self, node: u32, step: &Evidence<'_>, world: &World) -> Vec<String> {
        let fields = self.program().kind_of(node).fields.iter().filter(|(_, field)| !field.role.is_hidden());
        let shown = fields
            .map(|(id, it)| format!("{}: {}", it.name, self.values.text(it.ty, world.node(node).field(id))));
        let mut why =
            vec![format!("no handler accepts it in this state: {}", Vec::from_iter(shown).join(", "))];

        let guards = self.source.guards(self.kind_id(node), step.rule.role, &step.rule.source.name);
        why.extend(guards.iter().map(|guard| format!("a handler needs `{guard}`")));
        why
    }
}

/// Why no node may have written a line.
fn without_writer(line: &MappedLine<'_>) -> Miss {
    let why = match line.readings.iter().find_map(|reading| reading.writer.as_ref()) {
        Some(name) => format!("no node is called `{name}`; the names stand after `is log`"),
        None => {
            "each log is taken for that of one node, and this line does not fit its node; if the logs mix \
                 nodes, join them"
                .to_owned()
        }
    };
    Miss { is_waiting: false, closeness: (0, 0), step: None, why: vec![why] }
}
