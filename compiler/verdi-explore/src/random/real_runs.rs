//! A few random runs on the reference machine, against which an approximation tests its passes.
//!
//! They use nothing of the searches: no ids, no caches and no reductions. With clocks, they leap to deadlines
//! and to the ticks beside them, because only there does the length of a wait matter.

use super::rng::RunRng;
use std::cell::RefCell;
use verdi_core::{Clocks, Countdown, DataStyle, FieldRole, Micros, RuleId, TyId, Value};
use verdi_machine::{Choice, Fired, Machine, Model, World};

/// The runs have about so many steps together, and are at most so many.
const STEPS_IN_ALL: usize = 768;
const RUNS_MAX: u64 = 48;

/// The most steps of each run, in turn.
const RUN_LENGTHS: [usize; 3] = [24, 48, 96];

/// Each run gives each rule one of these weights, so some runs pile up packets, and others let time pass.
const WEIGHTS: [usize; 3] = [1, 4, 16];

/// A run ends after so many steps of time in a row.
const WAITS_MAX: usize = 6;

/// A run of the reference machine.
pub struct RealRun {
    /// Its first world, in which the nodes have started.
    pub first: World,
    /// Each step, with the world after it. The monitors change only in the last tick of a leap.
    pub steps: Vec<(Choice, World)>,
    /// Whether a step from its last world has a runtime error.
    pub ends_in_fault: bool,
}

impl RealRun {
    /// All its worlds.
    pub fn worlds(&self) -> impl Iterator<Item = &World> {
        std::iter::once(&self.first).chain(self.steps.iter().map(|(_, world)| world))
    }
}

/// Random runs of a machine, from a fixed seed. Their work does not depend on the number of its worlds.
pub fn real_runs(machine: &Machine) -> Vec<RealRun> {
    let durations = durations_in(machine);
    let mut runs = Vec::new();
    let mut steps = 0;
    for (number, length) in (0..RUNS_MAX).zip(RUN_LENGTHS.into_iter().cycle()) {
        if steps >= STEPS_IN_ALL {
            break;
        }
        if let Some(run) = Walker::new(machine, &durations, number).run(length) {
            steps += run.steps.len();
            runs.push(run);
        }
    }
    runs
}

/// The durations that a program mentions, in ticks.
fn durations_in(machine: &Machine) -> Vec<i64> {
    let program = machine.program();
    let Some(clocks) = &program.clocks else { return Vec::new() };

    let mut all = vec![clocks.longest, clocks.skew, clocks.delay.unwrap_or(0), clocks.late.unwrap_or(0)];
    for constant in program.consts.values() {
        if program.types.style(constant.ty) == Some(DataStyle::Duration) {
            all.push(Micros::of(&constant.value).us);
        }
    }

    all.sort_unstable();
    all.dedup();
    all.into_iter().map(|us| us / clocks.step).collect()
}

/// Makes one run.
struct Walker<'a> {
    machine: &'a Machine,
    durations: &'a [i64],
    rng: RunRng,
    weights: Vec<usize>,
    /// The ticks by which each clock was ahead at the start.
    offsets: Vec<i64>,
    /// The tick of the start, and of each step so far.
    times: Vec<i64>,
}

impl<'a> Walker<'a> {
    fn new(machine: &'a Machine, durations: &'a [i64], number: u64) -> Self {
        let mut rng = RunRng::new(0, number);
        let weights = machine.program().network.rules.keys().map(|_| *rng.pick(&WEIGHTS)).collect();
        Self { machine, durations, rng, weights, offsets: vec![0], times: vec![0] }
    }

    fn clocks(&self) -> Option<&'a Clocks> {
        self.machine.program().clocks.as_ref()
    }

    fn now(&self) -> i64 {
        self.times[self.times.len() - 1]
    }

    /// `None` if its start has a runtime error.
    fn run(mut self, length: usize) -> Option<RealRun> {
        let mut run = RealRun { first: self.start()?, steps: Vec::new(), ends_in_fault: false };
        let mut world = run.first.clone();
        let mut waits = 0;
        while run.steps.len() < length && waits < WAITS_MAX && self.machine.expandable(&world) == Ok(true) {
            let Some((choice, fired)) = self.step(&world) else { break };
            let Fired::World(after) = fired else {
                run.ends_in_fault = true;
                break;
            };

            let program = self.machine.program();
            let ticks = if program.passes_time(choice.rule) { choice.tick_count(program).max(1) } else { 0 };
            waits = if ticks > 0 { waits + 1 } else { 0 };
            self.times.push(self.now() + ticks as i64);

            world = after.clone();
            run.steps.push((choice, after));
        }
        Some(run)
    }

    fn start(&mut self) -> Option<World> {
        let world = self.machine.initial().ok()?;
        let Some(rule) = self.machine.program().start.filter(|_| !self.machine.has_started(&world)) else {
            return Some(world);
        };

        // The step chooses the offsets before anything else.
        let offsets = RefCell::new(self.draw_offsets().into_iter());
        let rng = RefCell::new(&mut self.rng);
        let pick = |_: TyId, among: &[Value]| {
            let chosen = || (!among.is_empty()).then(|| rng.borrow_mut().pick(among).clone());
            offsets.borrow_mut().next().or_else(chosen)
        };
        self.machine.step_picking(&world, &Choice { rule, args: Vec::new() }, &pick).after.ok()
    }

    /// The offset of each clock, if there is skew. Most are extreme, and one is 0.
    fn draw_offsets(&mut self) -> Vec<Value> {
        let Some(clocks) = self.clocks().filter(|clocks| clocks.skew > 0) else { return Vec::new() };
        let skew = clocks.skew / clocks.step;

        self.offsets.clear();
        for _ in 0..self.machine.offset_count() {
            let any = self.rng.below(skew as usize + 1) as i64;
            self.offsets.push(*self.rng.pick(&[0, skew, any]));
        }
        let slowest = self.rng.below(self.offsets.len());
        self.offsets[slowest] = 0;
        self.offsets.iter().map(|offset| Micros::exact(offset * clocks.step).into()).collect()
    }

    /// Takes a step that no bound forbids. It mostly passes over those that change no node.
    fn step(&mut self, world: &World) -> Option<(Choice, Fired<World>)> {
        let mut firings = self.machine.allowed_firings(world);
        while !firings.is_empty() {
            let at = self.draw_firing(&firings);
            let completions = self.machine.completions(world, firings.swap_remove(at)).enabled;
            if completions.is_empty() {
                continue;
            }

            let mut choice = self.rng.pick(&completions).clone();
            if let Some(clocks) = self.clocks().filter(|it| it.tick == choice.rule && it.memory.is_none()) {
                choice = self.leap(world, clocks);
            } else if !firings.is_empty() && self.rng.below(2) == 0 && self.machine.is_idle(world, &choice) {
                continue;
            }

            match self.machine.fire(world, &choice) {
                Fired::TooManyPackets => {}
                fired => return Some((choice, fired)),
            }
        }
        None
    }

    /// The position of a firing. Its rule is drawn first.
    fn draw_firing(&mut self, firings: &[Choice]) -> usize {
        let mut rules: Vec<RuleId> = firings.iter().map(|firing| firing.rule).collect();
        rules.sort_unstable();
        rules.dedup();

        let weight = |rule: RuleId| self.weights[rule.as_u32() as usize];
        let lots = Vec::from_iter(rules.into_iter().flat_map(|rule| std::iter::repeat_n(rule, weight(rule))));
        let rule = *self.rng.pick(&lots);
        *self.rng.pick(&Vec::from_iter((0..firings.len()).filter(|at| firings[*at].rule == rule)))
    }

    /// Ticks up to a deadline, or to the tick before or after it. They end early where time has to stop, or a
    /// monitor changes.
    fn leap(&mut self, world: &World, clocks: &Clocks) -> Choice {
        let program = self.machine.program();
        let deadline = self.draw_deadline(world, clocks);
        let wanted = deadline.saturating_add(*self.rng.pick(&[-1, 0, 0, 1])).max(1).unsigned_abs();

        let tick = Choice::ticks(program, 1);
        let monitors = world.parts().observers;
        let is_end = |machine: &Machine, inside: &World| {
            inside.parts().observers != monitors
                || machine.expandable(inside) != Ok(true)
                || !machine.is_enabled(inside, &tick)
        };
        let end = self.machine.find_in_leap(world, &Choice::ticks(program, wanted + 1), &is_end);

        let leap = Choice::ticks(program, end.unwrap_or(wanted));
        if self.machine.is_enabled(world, &leap) { leap } else { tick }
    }

    /// The ticks until a countdown ends, or until a duration has passed since some step by some clock.
    fn draw_deadline(&mut self, world: &World, clocks: &Clocks) -> i64 {
        let mut ends = Vec::new();
        for node in 0..world.node_count() {
            let kind = self.machine.program().kind_of(node);
            let fields = [FieldRole::Countdowns, FieldRole::Deadlines].map(|role| kind.own_field(role));
            let maps = fields.into_iter().flatten().map(|field| world.node(node).field(field).as_map());
            for (_, countdown) in maps.flat_map(|map| map.iter()) {
                let Countdown { left, slack, .. } = Countdown::of(countdown);
                ends.extend([left, left.saturating_add(slack)].map(|us| us / clocks.step));
            }
        }
        ends.retain(|end| *end > 0);
        if !ends.is_empty() && self.rng.below(2) == 0 {
            return *self.rng.pick(&ends);
        }

        let skew = *self.rng.pick(&self.offsets) - *self.rng.pick(&self.offsets);
        let since = *self.rng.pick(&self.times) + skew - self.now();
        since.saturating_add(*self.rng.pick(self.durations))
    }
}
