//! Transition systems of Core programs: initial world, enabled firings, and steps.

pub(crate) mod aging;
mod choices;
pub(crate) mod chooser;
mod deadlock;
pub(crate) mod draw;
pub(crate) mod event;
mod first_worlds;
mod initial;
mod leap;
mod model;
mod observers;
pub(crate) mod order;
mod parts;
mod releases;
mod standstill;
pub(crate) mod starts;
mod time;

use crate::bounds::Bounds;
use crate::env::{PureEnv, RuleEnv, WorldEnv};
use crate::intern::Interner;
use crate::{Choice, Engine, Fault, NodeEvent, NodeState, PacketMove, Spending, Step, World};
use chooser::{Chooser, ListCache};
pub use first_worlds::TooManyFirstWorlds;
use observers::{LinearizableObservers, linearizable_observers};
pub use parts::{TimedSubject, WorldParts};
use std::sync::{Arc, OnceLock};
use verdi_core::{FuncId, Program};
use verdi_values::Value;

/// A program as a transition system, with its functions run by an engine.
pub struct Machine {
    engine: Arc<dyn Engine>,
    pub(crate) tables: Tables,
    budget: Arc<Spending>,
    list_cache: ListCache,
    deadlock_tables: OnceLock<deadlock::DeadlockTables>,
    /// The machine that takes the ticks of leaps. It interns nothing, so they need constant memory.
    inside_leaps: OnceLock<Box<Machine>>,
}

/// The values that are computed once for a program.
#[derive(Debug)]
pub(crate) struct Tables {
    pub(crate) interner: Interner,
    pub(crate) bounds: Bounds,
    /// The values of the timer type, by timer.
    pub(crate) timers: Vec<Value>,
    /// The invocations that each node may receive.
    pub(crate) inputs: Vec<Value>,
    /// The number of callers that send them.
    pub(crate) callers: u32,
    /// The state of each node before any handler ran; its `every` timers are armed.
    pub(crate) initial_states: Vec<Arc<NodeState>>,
    /// The initial values of the variables of the network.
    initial_vars: Vec<Value>,
    /// Whether any step chooses.
    pub(crate) chooses: bool,
    /// The checkers of linearizability, by observer.
    pub(crate) linearizable_observers: LinearizableObservers,
    /// What the passing of time needs, if the program has clocks.
    pub(crate) time: Option<time::TimeTables>,
    /// The fault of an initial value or of the inputs; then there is no initial world.
    initial_fault: Option<Fault>,
}

impl Tables {
    /// The armed timers as a list of the timer type.
    pub(crate) fn armed(&self, timers: &[u32]) -> Value {
        Value::list(timers.iter().map(|timer| self.timers[*timer as usize].clone()).collect())
    }
}

impl Machine {
    /// The transition system of the engine's program.
    pub fn new(engine: impl Engine + 'static) -> Self {
        Self::with(Arc::new(engine), Interner::new())
    }

    /// The same for runs of unlimited length. Nothing is interned, so memory does not grow, but
    /// [`crate::Model::key`] does not distinguish worlds.
    pub fn without_keys(engine: impl Engine + 'static) -> Self {
        Self::with(Arc::new(engine), Interner::without_ids())
    }

    fn with(engine: Arc<dyn Engine>, interner: Interner) -> Self {
        let program = engine.program();
        let mut tables = Tables {
            interner,
            bounds: Bounds::new(program),
            timers: (0..program.timers.len() as u32).map(Value::unit).collect(),
            inputs: Vec::new(),
            callers: 0,
            chooses: program.chooses() || program.ordered.is_some(),
            initial_states: Vec::new(),
            initial_vars: Vec::new(),
            linearizable_observers: linearizable_observers(&*engine),
            time: time::TimeTables::of(program),
            initial_fault: None,
        };
        tables.initial_fault = tables.prepare(&*engine).err();
        Self {
            engine,
            tables,
            budget: Spending::current(),
            list_cache: ListCache::default(),
            deadlock_tables: OnceLock::new(),
            inside_leaps: OnceLock::new(),
        }
    }

    /// The budget for lists of steps: that of the work which has made the machine.
    pub fn budget(&self) -> &Spending {
        &self.budget
    }

    /// The engine.
    pub fn engine(&self) -> &dyn Engine {
        &*self.engine
    }

    /// The program.
    pub fn program(&self) -> &Program {
        self.engine.program()
    }

    /// Takes a step, and records what happened for reports. Unlike [`crate::Model::fire`], it ignores the
    /// bound on packets.
    pub fn step(&self, world: &World, choice: &Choice) -> Step<World> {
        let mut after = world.clone();
        let (moved, ran, result) = self.run_rule(&mut after, choice);
        Step { choice: choice.clone(), moved, ran, after: result.map(|()| after) }
    }

    /// What a step makes of a packet that was in flight before it, and that its rule leaves there: it ages,
    /// or its wait ends. `None` if it leaves the network with that wait.
    pub fn packet_after(&self, before: &World, step: &Step<World>, packet: &Value) -> Option<Value> {
        if self.program().passes_time(step.choice.rule) {
            let ticks = step.choice.tick_count(self.program());
            let slip = if step.choice.is_leap(self.program()) { None } else { aging::Slip::of(&step.choice) };
            let aging = self.aging(slip, ticks, |node| self.clock(before, node))?;
            return aging.packet(packet).ok();
        }
        let released = |packet, ran: &NodeEvent| self.after_releases(ran.node, &ran.effects, packet);
        step.ran.iter().try_fold(packet.clone(), released)
    }

    /// Evaluates a World function in a world.
    ///
    /// # Errors
    /// The fault that ended the function.
    pub fn evaluate(&self, world: &World, func: FuncId, args: &[Value]) -> Result<Value, Fault> {
        let mut env = WorldEnv::new(&self.tables, world);
        result(&*self.engine, func, args, &mut env)
    }

    /// Runs the body of a rule on a world, notifies the observers, and decrements the counters of its bounds.
    /// After a fault the world must not be used.
    pub(crate) fn run_rule(
        &self,
        world: &mut World,
        choice: &Choice,
    ) -> (Vec<PacketMove>, Vec<NodeEvent>, Result<(), Fault>) {
        if choice.is_leap(self.program()) {
            return (Vec::new(), Vec::new(), self.run_leap(world, choice));
        }

        let chosen = &choice.args[choice.drawn(self.program()).len()..];
        let Some(us) = choice.logged_time(self.program()) else {
            return self.run_choosing(world, choice, &mut Chooser::new(chosen));
        };

        self.set_all_clocks(world, us);
        let step = self.run_choosing(world, choice, &mut Chooser::new(&chosen[..chosen.len() - 1]));
        self.set_all_clocks(world, 0);
        step
    }

    pub(crate) fn run_choosing(
        &self,
        world: &mut World,
        choice: &Choice,
        chooser: &mut Chooser<'_>,
    ) -> (Vec<PacketMove>, Vec<NodeEvent>, Result<(), Fault>) {
        let (moved, ran, result) = self.run_body(world, choice, chooser);
        if result.is_ok() {
            self.notify_observers(world, &ran, self.program().start != Some(choice.rule));
        }
        for (_, counter) in self.tables.bounds.counters(choice.rule, &choice.args) {
            let remaining = &mut Arc::make_mut(&mut world.remaining)[counter];
            *remaining = remaining.saturating_sub(1);
        }
        (moved, ran, result)
    }

    fn run_body(
        &self,
        world: &mut World,
        choice: &Choice,
        chooser: &mut Chooser<'_>,
    ) -> (Vec<PacketMove>, Vec<NodeEvent>, Result<(), Fault>) {
        let body = self.program().network.rules[choice.rule].body;
        let mut env =
            RuleEnv::new(self, world, chooser, self.program().ordered.is_some() && !self.delivers(choice));
        let mut result = self.engine.call(body, choice.drawn(self.program()), &mut env).map(drop);
        let (moved, mut ran) = env.finish();
        if self.program().start == Some(choice.rule) {
            result = self.start_nodes(world, &mut ran, chooser);
        } else if self.program().passes_time(choice.rule) {
            result = self.pass_time(world, choice, 1, true);
        }
        (moved, ran, result)
    }

    /// Puts a packet in flight.
    pub(crate) fn put(&self, world: &mut World, packet: Value) {
        let (packet, id) = self.tables.interner.packet(packet);
        match &self.program().ordered {
            None => world.packets.add(packet, id),
            Some(ordered) => {
                let place = world
                    .packets
                    .queue(&packet)
                    .partition_point(|it| order::stays_ahead(it, &packet, ordered));
                world.packets.insert(place, packet, id);
            }
        }
    }
}

/// Runs a function that has a result.
pub(crate) fn result(
    engine: &dyn Engine,
    func: FuncId,
    args: &[Value],
    env: &mut dyn crate::Env,
) -> Result<Value, Fault> {
    let value = engine.call(func, args, env)?;
    Ok(value.unwrap_or_else(|| unreachable!("a verified function with a result returns it")))
}

/// Runs a Pure function without parameters.
pub(crate) fn pure(engine: &dyn Engine, func: FuncId) -> Result<Value, Fault> {
    result(engine, func, &[], &mut PureEnv)
}
