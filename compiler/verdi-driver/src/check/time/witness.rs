//! Runs with all instants, on which a memory can be tried without a search.

use super::runs::{differ_only_in_time, matching_choices, translate};
use std::cell::Cell;
use verdi_core::{Expect, Program, Property, PropertyKind, Span, UNDECIDED};
use verdi_explore::{FaultSite, Run};
use verdi_machine::{Choice, Fault, Fired, Machine, Model, World};

/// How many of the last pauses of a run are stretched.
const PAUSES_MAX: usize = 8;

/// A pause is stretched by at most so many ticks for each step of the run. So trying a memory stays cheaper
/// than the search that has found the run.
const TICKS_PER_STEP: usize = 16;

/// How many steps a stretched pause may take for each tick. Time waits for those that are at their limit.
const STEPS_PER_TICK: usize = 8;

/// About how often a run is replayed to find the memory that it needs.
const REPLAYS_PER_RUN: usize = 16;

/// How many steps of a replay cost as much as its machine.
const STEPS_PER_MACHINE: usize = 10;

/// The count of the steps that witnesses take. Runs are stretched only as far as it stays within a limit.
pub(super) struct Replays {
    steps: Cell<u128>,
    steps_max: u128,
}

impl Replays {
    pub(super) fn new(steps_max: u128) -> Self {
        Self { steps: Cell::new(0), steps_max }
    }

    pub(super) fn steps(&self) -> u128 {
        self.steps.get()
    }

    fn count(&self, steps: usize) {
        self.steps.set(self.steps() + steps as u128);
    }

    fn allow(&self, steps: usize) -> bool {
        self.steps() + steps as u128 <= self.steps_max
    }
}

/// A run of a search that ends in a result which depends on a forgotten instant.
pub(in crate::check) struct Undecided {
    /// The code that has needed the instant.
    pub(in crate::check) place: Span,
    pub(super) run: Run,
}

pub(super) fn is_undecided(fault: &Fault) -> bool {
    fault.detail == UNDECIDED
}

/// A run that a complete search has to follow, so that a memory which does not decide it is too short.
pub(super) struct Witness<'a> {
    /// The machine that forgets nothing.
    exact: &'a Machine,
    replays: &'a Replays,
    /// Of the comparisons in properties, only this one counts. A search may no longer evaluate the others.
    place: Span,
    is_stretched: bool,
    /// Each step, with the world before it.
    steps: Vec<(World, Choice)>,
    last: World,
}

impl<'a> Witness<'a> {
    /// The run of `forgetful`, up to the world in which it needs a forgotten instant.
    pub(super) fn of(
        forgetful: &Machine,
        exact: &'a Machine,
        undecided: &Undecided,
        replays: &'a Replays,
    ) -> Option<Self> {
        let Undecided { place, run } = undecided;
        let choices = match run.fault {
            Some((_, FaultSite::Step)) => run.choices.split_last()?.1,
            _ => &run.choices[..],
        };
        let last = exact.initial().ok()?;
        let mut witness =
            Self { exact, replays, place: *place, is_stretched: false, steps: Vec::new(), last };
        for choice in translate((forgetful, choices), exact, &|_| true)? {
            if !witness.take(choice) {
                return None;
            }
        }
        Some(witness)
    }

    fn program(&self) -> &Program {
        self.exact.program()
    }

    /// Where and by how many ticks to [stretch](Self::with_pause) the run, the most first. A search finds the
    /// shortest run that is undecided, and that only shows that one more tick is needed.
    pub(super) fn pauses_to_try(&self, ticks_max: i64) -> Vec<(usize, usize)> {
        let passes_time =
            |at: usize| self.steps.get(at).is_some_and(|(_, choice)| self.program().passes_time(choice.rule));
        let pauses = (1..=self.steps.len()).rev().filter(|at| passes_time(at - 1) && !passes_time(*at));
        let most = usize::try_from(ticks_max).unwrap_or(usize::MAX).min(TICKS_PER_STEP * self.steps.len());
        let lengths = std::iter::successors(Some(most), |ticks| Some(ticks / 2).filter(|it| *it > 0));
        pauses.take(PAUSES_MAX).flat_map(|at| lengths.clone().map(move |ticks| (at, ticks))).collect()
    }

    /// The run with more ticks after its first `at` steps. Later steps that are then impossible are left out.
    /// `None` if its replays would take too many steps.
    pub(super) fn with_pause(&self, at: usize, ticks: usize) -> Option<Self> {
        if !self.replays.allow(REPLAYS_PER_RUN * (self.steps.len() + ticks)) {
            return None;
        }
        let (before, after) = self.steps.split_at(at);
        let last = after.first().map_or(&self.last, |(world, _)| world).clone();
        let mut run = Self { is_stretched: true, steps: before.to_vec(), last, ..*self };
        run.wait(ticks);
        for (_, choice) in after {
            run.take_like(choice);
        }
        Some(run)
    }

    fn wait(&mut self, mut ticks: usize) {
        let exact = self.exact;
        let Some(clocks) = &exact.program().clocks else { return };
        let tick = Choice { rule: clocks.tick, args: Vec::new() };
        for _ in 0..ticks * STEPS_PER_TICK {
            let next = if exact.is_enabled(&self.last, &tick) {
                ticks -= 1;
                Some(tick.clone())
            } else {
                exact.steps_at_limit(&self.last).into_iter().find(|step| exact.is_enabled(&self.last, step))
            };
            if !next.is_some_and(|step| self.take(step)) || ticks == 0 {
                return;
            }
        }
    }

    /// Takes an enabled step that differs from a choice only in time, if there is one.
    fn take_like(&mut self, choice: &Choice) {
        let exact = self.exact;
        let program = exact.program();
        let enabled = exact.rule_choices(&self.last, choice.rule, &|_| true).enabled;
        let similar = enabled.into_iter().filter(|other| differ_only_in_time(program, choice, other));
        if let Some(step) = similar.min_by_key(|other| !other.chosen(program).eq(choice.chosen(program))) {
            self.take(step);
        }
    }

    /// Takes an enabled step, unless it faults or a limit of the check forbids it. Returns whether it did.
    fn take(&mut self, choice: Choice) -> bool {
        if !self.may_go_on() {
            return false;
        }
        self.replays.count(1);
        let Fired::World(after) = self.exact.fire(&self.last, &choice) else { return false };
        let before = std::mem::replace(&mut self.last, after);
        self.steps.push((before, choice));
        true
    }

    fn may_go_on(&self) -> bool {
        self.program().depth_max.is_none_or(|depth| (self.steps.len() as u64) < depth)
            && self.exact.expandable(&self.last) == Ok(true)
    }

    /// Whether a machine decides the steps of the run, and what a search does in its last world. `None` if it
    /// cannot follow the run for another reason.
    pub(super) fn is_decided_by(&self, forgetful: &Machine) -> Option<bool> {
        self.replays.count(STEPS_PER_MACHINE);
        let mut world = forgetful.initial().ok()?;
        for (real, choice) in &self.steps {
            self.replays.count(1);
            let own = matching_choices((self.exact, real), choice, (forgetful, &world)).into_iter().max();
            let Some(Fired::World(after)) = own.map(|own| forgetful.fire(&world, &own)) else {
                return has_undecided_step(forgetful, &world).then_some(false);
            };
            world = after;
        }
        let is_open = forgetful.expandable(&world).is_err_and(|fault| is_undecided(&fault))
            || self.has_undecided_property(forgetful, &world)
            || self.may_go_on() && has_undecided_step(forgetful, &world);
        Some(!is_open)
    }

    fn has_undecided_property(&self, forgetful: &Machine, world: &World) -> bool {
        let is_meant = |fault: Fault| is_undecided(&fault) && fault.span == self.place;
        // A property that a short run answers is not evaluated on longer ones.
        let is_evaluated = |property: &Property| {
            !self.is_stretched
                || property.kind.needs_graph()
                || (property.kind == PropertyKind::Reach) != (property.expect == Expect::Holds)
        };
        let mut properties = forgetful.program().properties.iter().filter(|(_, it)| is_evaluated(it));
        forgetful.has_started(world)
            && properties.any(|(id, property)| {
                let parts = 0..property.parts.len();
                let faults = parts.filter_map(|part| forgetful.part_holds(id, part, world).err());
                faults.chain(forgetful.failure(world, id)).any(is_meant)
            })
    }
}

/// Whether a machine decides the steps of a run of another one, and the guards and the liveness properties in
/// each of its worlds.
pub(super) fn decides_liveness(forgetful: &Machine, run: (&Machine, &[Choice])) -> bool {
    let is_open = |world: &World| {
        let mut live = forgetful.program().properties.iter().filter(|(_, it)| it.kind.is_live());
        forgetful.choices(world).faults.iter().any(|(_, fault)| is_undecided(fault))
            || live.any(|(id, property)| {
                (0..property.parts.len())
                    .any(|part| forgetful.part_holds(id, part, world).is_err_and(|it| is_undecided(&it)))
            })
    };
    translate(run, forgetful, &|_| true)
        .and_then(|own| verdi_explore::replay(forgetful, &own).ok())
        .is_some_and(|worlds| !worlds.iter().filter(|it| forgetful.has_started(it)).any(is_open))
}

fn has_undecided_step(machine: &Machine, world: &World) -> bool {
    let choices = machine.choices(world);
    let faults =
        |choice: &Choice| matches!(machine.fire(world, choice), Fired::Fault(it) if is_undecided(&it));
    choices.faults.iter().any(|(_, fault)| is_undecided(fault)) || choices.enabled.iter().any(faults)
}
