//! Takes the steps of a run again, without one of them or in another order, and lets the system finish.
//!
//! After the change, the later steps may have other values. So a step is followed by the most similar one
//! that is possible, and is left out if there is none. Whatever is chosen, the result is a run of the check.

use super::Case;
use super::goals::Goals;
use crate::check::replay::verdicts::fault_in;
use crate::check::rules::is_timeout;
use crate::trace::is_ignored;
use verdi_core::{FieldRole, Program, PropertyKind, TimerRole, Value};
use verdi_machine::{Choice, Fired, Model, StepClass, World};

/// The most steps in which the system may finish.
const EXTRA_STEPS_MAX: usize = 60;

/// What it costs to compare a possible step with one of the run, in statements.
const COMPARISON_WORK: u64 = 2;

/// How a run is changed. Steps are given by their numbers.
#[derive(Clone, Copy)]
pub(super) enum Change<'c> {
    /// A step does not happen.
    Omit(usize),
    /// One step happens only after a later one.
    Delay { step: usize, until: usize },
    /// One step happens before an earlier one.
    Hurry { step: usize, before: usize },
    /// Another step happens in the place of one.
    Replace { step: usize, choice: &'c Choice },
    /// One more step happens before another.
    Insert { choice: &'c Choice, before: usize },
}

/// Why a changed run does not count as one that passes.
pub(super) enum Failure {
    /// It violates the property too.
    Violated,
    /// The change is impossible.
    Impossible,
    /// The run meets a limit or a runtime error, or ends before it can be judged.
    Unknown,
}

/// A step of the original run that has not happened yet.
struct Pending {
    number: usize,
    choice: Choice,
    identity: Choice,
    outline: Choice,
}

struct Rerun<'a> {
    case: &'a Case<'a>,
    world: World,
    /// The worlds before it.
    earlier: Vec<World>,
    choices: Vec<Choice>,
    pending: Vec<Pending>,
    goals: Goals,
}

impl Case<'_> {
    /// The choices of the changed run, if it does not violate the property.
    pub(super) fn rerun(&self, change: Change<'_>) -> Result<Vec<Choice>, Failure> {
        if self.engine.is_spent() {
            return Err(Failure::Unknown);
        }

        let first = match change {
            Change::Omit(step) | Change::Delay { step, .. } | Change::Replace { step, .. } => step,
            Change::Hurry { before, .. } | Change::Insert { before, .. } => before,
        };
        let mut rerun = Rerun {
            case: self,
            world: self.worlds[first - 1].clone(),
            earlier: self.worlds[..first - 1].to_vec(),
            choices: self.trace.choices[..self.trace.position_of_choice(first)].to_vec(),
            pending: (first..=self.trace.len()).map(|number| self.pending(number)).collect(),
            goals: Goals::after(self, &self.worlds[..first]),
        };

        let result = rerun.make(change).and_then(|()| rerun.follow()).and_then(|()| rerun.finish());
        if self.engine.is_spent() || matches!(result, Err(Failure::Unknown)) {
            self.has_undecided_rerun.set(true);
            return Err(Failure::Unknown);
        }
        result.map(|()| rerun.choices)
    }

    fn pending(&self, number: usize) -> Pending {
        let choice = self.trace.choice(number).clone();
        self.engine.charge(10 * COMPARISON_WORK);
        Pending {
            number,
            identity: choice.without_tickets(self.program()),
            outline: outline(self.program(), &choice),
            choice,
        }
    }
}

impl Rerun<'_> {
    /// Makes the change. The first pending step is the one that it is about.
    fn make(&mut self, change: Change<'_>) -> Result<(), Failure> {
        match change {
            Change::Omit(_) => {
                self.pending.remove(0);
                Ok(())
            }
            Change::Delay { until, .. } => self.skip_to(until),
            Change::Hurry { step, before } => {
                let at = step - before;
                let (_, choice) = self.next_among(at..at + 1).ok_or(Failure::Impossible)?;
                self.pending.remove(at);
                self.take(choice)
            }
            Change::Replace { choice, .. } => {
                self.pending.remove(0);
                self.take(choice.clone())
            }
            Change::Insert { choice, .. } => self.take(choice.clone()),
        }
    }

    /// Takes the steps after the first pending one, up to and including the step with a number.
    fn skip_to(&mut self, until: usize) -> Result<(), Failure> {
        loop {
            let end = self.pending.partition_point(|step| step.number <= until);
            let (position, choice) = self.next_among(1..end).ok_or(Failure::Impossible)?;
            let step = self.pending.remove(position);

            // The report names both steps with their values.
            if step.number == until && choice.without_tickets(self.case.program()) != step.identity {
                return Err(Failure::Impossible);
            }
            // A step that also overtakes a tick changes more than the order of two steps.
            let passes_time =
                |it: &Pending| it.number < until && self.case.program().passes_time(it.choice.rule);
            if step.number == until && self.pending.iter().any(passes_time) {
                return Err(Failure::Impossible);
            }
            if step.number == until && self.is_ignored_input(&choice) {
                return Err(Failure::Impossible);
            }
            self.take(choice)?;
            if step.number == until {
                return Ok(());
            }
        }
    }

    /// Whether a step is an input that no handler takes.
    fn is_ignored_input(&self, choice: &Choice) -> bool {
        choice.class(self.case.program()) == StepClass::Input
            && is_ignored(&self.case.machine.step(&self.world, choice).ran)
    }

    /// Takes the pending steps as far as they are possible. Where time stands still before a pending tick, it
    /// takes the steps that are overdue.
    fn follow(&mut self) -> Result<(), Failure> {
        let machine = self.case.machine;
        let program = self.case.program();
        for _ in 0..EXTRA_STEPS_MAX {
            while let Some((position, choice)) = self.next_among(0..self.pending.len()) {
                self.pending.remove(position);
                self.take(choice)?;
            }
            if !self.pending.iter().any(|step| program.passes_time(step.choice.rule)) {
                return Ok(());
            }

            // A leap that is too long for the changed run is taken tick by tick.
            let mut own = machine.choices(&self.world).enabled;
            own.retain(|choice| choice.class(program) == StepClass::Own);
            let tick = own.iter().position(|choice| program.passes_time(choice.rule));
            let overdue = || machine.steps_at_limit(&self.world).into_iter().find(|it| own.contains(it));
            let next = tick.map(|at| own[at].clone()).or_else(overdue).or_else(|| own.first().cloned());
            let next = next.ok_or(Failure::Unknown)?;
            if tick.is_some() {
                self.shorten_first_leap();
            }
            self.take(next)?;
        }
        Err(Failure::Unknown)
    }

    /// Takes one tick out of the first pending step of time.
    fn shorten_first_leap(&mut self) {
        let program = self.case.program();
        let Some(at) = self.pending.iter().position(|step| program.passes_time(step.choice.rule)) else {
            return;
        };
        match self.pending[at].choice.tick_count(program) {
            0 | 1 => _ = self.pending.remove(at),
            count => self.pending[at].choice = Choice::ticks(program, count - 1),
        }
    }

    /// The first pending step at some positions for which a similar step is possible, and that step.
    fn next_among(&self, positions: std::ops::Range<usize>) -> Option<(usize, Choice)> {
        let machine = self.case.machine;
        let program = self.case.program();
        let first = self.pending[positions.clone()].first()?;
        if machine.is_enabled(&self.world, &first.choice) {
            return Some((positions.start, first.choice.clone()));
        }

        let enabled = machine.choices(&self.world).enabled;
        let identities: Vec<Choice> = enabled.iter().map(|it| it.without_tickets(program)).collect();
        let outlines: Vec<Choice> = enabled.iter().map(|it| outline(program, it)).collect();
        self.case.engine.charge(COMPARISON_WORK * (enabled.len() * (10 + self.pending.len())) as u64);

        // A step that is pending itself stands for no other.
        let is_free = |at: usize| self.pending.iter().all(|step| step.identity != identities[at]);
        for position in positions {
            let step = &self.pending[position];
            let is_possible = match step.choice.is_leap(program) {
                true => machine.is_enabled(&self.world, &step.choice),
                false => enabled.contains(&step.choice),
            };
            if is_possible {
                return Some((position, step.choice.clone()));
            }

            let same = Vec::from_iter((0..enabled.len()).filter(|&at| identities[at] == step.identity));
            let chooses_alike = |at: &&usize| enabled[**at].chosen(program).eq(step.choice.chosen(program));
            let similar = || (0..enabled.len()).find(|&at| outlines[at] == step.outline && is_free(at));
            if let Some(at) = same.iter().find(chooses_alike).or(same.first()).copied().or_else(similar) {
                return Some((position, enabled[at].clone()));
            }
        }
        None
    }

    /// Takes a step, and tests the property if it is about every world.
    fn take(&mut self, choice: Choice) -> Result<(), Failure> {
        let machine = self.case.machine;
        let kind = self.kind();
        if machine.expandable(&self.world) != Ok(true) || self.case.engine.is_spent() {
            return Err(Failure::Unknown);
        }

        self.earlier.push(self.world.clone());
        let is_violated = |machine: &verdi_machine::Machine, world: &World| match kind {
            PropertyKind::Invariant => machine.holds(self.case.property, world) != Ok(true),
            PropertyKind::NoFault => fault_in(machine, &self.earlier, world).is_some(),
            _ => false,
        };
        if choice.is_leap(machine.program())
            && machine.find_in_leap(&self.world, &choice, &is_violated).is_some()
        {
            return Err(Failure::Violated);
        }

        self.world = match machine.fire(&self.world, &choice) {
            Fired::World(after) if is_violated(machine, &after) => return Err(Failure::Violated),
            Fired::World(after) => after,
            Fired::Fault(_) if kind == PropertyKind::NoFault => return Err(Failure::Violated),
            Fired::Fault(_) | Fired::TooManyPackets => return Err(Failure::Unknown),
        };
        self.goals.pass(self.case, &self.world);
        self.choices.push(choice);
        Ok(())
    }

    /// Delivers what is in flight, and lets threads go on. Other timers would begin new work, so they fire
    /// only for a claim about the end of a run.
    fn finish(&mut self) -> Result<(), Failure> {
        let machine = self.case.machine;
        let program = self.case.program();
        let is_timed = |choice: &Choice| program.passes_time(choice.rule) || is_timeout(program, choice.rule);

        for round in 0..EXTRA_STEPS_MAX {
            let mut own = machine.choices(&self.world).enabled;
            own.retain(|choice| {
                choice.class(program) == StepClass::Own && !machine.is_idle(&self.world, choice)
            });
            let (mut timed, prompt): (Vec<Choice>, Vec<Choice>) = own.into_iter().partition(is_timed);
            if prompt.is_empty() && !self.needs_timers() {
                timed.retain(|choice| self.wakes_sleeper(choice));
            }

            let mut next = if prompt.is_empty() { timed } else { prompt };
            if next.is_empty() {
                break;
            }
            self.take(next.swap_remove(round % next.len()))?;
        }
        self.judge_end()
    }

    /// Whether the property can be judged only after more timers have fired.
    fn needs_timers(&self) -> bool {
        match self.kind() {
            PropertyKind::NoDeadlock => true,
            kind if kind.is_settled() => !self.is_settled(),
            kind => kind.is_live() && !self.goals.are_met(),
        }
    }

    /// Whether a step ends a `sleep`, or lets time pass for one.
    fn wakes_sleeper(&self, choice: &Choice) -> bool {
        let program = self.case.program();
        let is_sleep = |timer: u32| program.timers[timer as usize].role == TimerRole::Sleep;
        if program.passes_time(choice.rule) {
            let mut armed = (0..self.world.node_count()).flat_map(|node| self.world.node(node).armed());
            return armed.any(|timer| is_sleep(*timer));
        }
        let mut drawn = program.network.rules[choice.rule].binders.iter().zip(&choice.args);
        drawn.any(|(binder, value)| binder.ty == program.special.timer && is_sleep(value.tag()))
    }

    /// Tests a property that is about the end of a run.
    fn judge_end(&self) -> Result<(), Failure> {
        let machine = self.case.machine;
        match self.kind() {
            PropertyKind::NoDeadlock if machine.is_dead(&self.world, &machine.choices(&self.world)) => {
                Err(Failure::Violated)
            }
            PropertyKind::SettledInvariant if !self.is_settled() => Err(Failure::Unknown),
            PropertyKind::SettledInvariant if machine.holds(self.case.property, &self.world) != Ok(true) => {
                Err(Failure::Violated)
            }
            kind if kind.is_live() && !self.goals.are_met() => Err(Failure::Unknown),
            _ => Ok(()),
        }
    }

    /// Whether the world is known to be settled. With clocks no world comes back, so nothing may be left that
    /// time can wake.
    fn is_settled(&self) -> bool {
        let machine = self.case.machine;
        let program = self.case.program();
        if program.clocks.is_none() {
            return machine.is_settled(&self.world) == Some(true);
        }

        let is_idle = |node: u32| {
            let state = self.world.node(node);
            let pending =
                [FieldRole::Waits, FieldRole::Crashed].map(|role| program.kind_of(node).own_field(role));
            let is_empty = |field| match state.field(field) {
                Value::Map(waits) => waits.is_empty(),
                callers => callers.as_set().is_empty(),
            };
            state.armed().is_empty() && pending.into_iter().flatten().all(is_empty)
        };
        self.world.packet_count() == 0 && (0..self.world.node_count()).all(is_idle)
    }

    fn kind(&self) -> PropertyKind {
        self.case.program().properties[self.case.property].kind
    }
}

/// A step without what it chooses, and with only the ends and the constructor of each packet.
fn outline(program: &Program, choice: &Choice) -> Choice {
    let mut args = choice.drawn(program).to_vec();
    for (binder, arg) in program.network.rules[choice.rule].binders.iter().zip(&mut args) {
        if binder.ty == program.special.packet {
            let fields = arg.fields();
            *arg = Value::data(fields[2].tag(), fields[..2].to_vec());
        }
    }
    Choice { rule: choice.rule, args }
}
