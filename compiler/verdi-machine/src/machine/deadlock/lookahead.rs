//! Searches the runs ahead of a world, up to the first sign of progress.

use crate::{Choice, Effect, Event, Machine, NodeState, World};
use indexmap::IndexMap;
use indexmap::map::Entry;
use rustc_hash::{FxBuildHasher, FxHashMap};
use std::cell::OnceCell;
use std::sync::{Arc, PoisonError, RwLock};
use verdi_core::RuleId;
use verdi_values::{List, Value};

/// The [`StillnessCache`] is emptied when it has more worlds than this.
const CACHED_WORLDS_MAX: usize = 1 << 16;

/// The parts of a world on which the runs ahead depend. They are values and not ids, because a
/// machine [may have no ids](Machine::without_keys).
#[derive(Clone, PartialEq, Eq, Hash)]
struct Key {
    nodes: Vec<Arc<NodeState>>,
    packets: List,
    vars: Arc<Vec<Value>>,
    remaining: Arc<[u32]>,
}

impl Key {
    fn of(world: &World) -> Self {
        Self {
            nodes: world.nodes.iter().map(|node| Arc::clone(&node.value)).collect(),
            packets: world.packets(),
            vars: Arc::clone(&world.vars.value),
            remaining: Arc::clone(&world.remaining),
        }
    }
}

/// Which worlds are still. Without it, each world of a long countdown would search to its end again.
#[derive(Default)]
pub(super) struct StillnessCache(RwLock<FxHashMap<Key, bool>>);

impl StillnessCache {
    fn get(&self, key: &Key) -> Option<bool> {
        self.0.read().unwrap_or_else(PoisonError::into_inner).get(key).copied()
    }

    fn insert<'a>(&self, keys: impl Iterator<Item = &'a Key>, is_still: bool) {
        let mut known = self.0.write().unwrap_or_else(PoisonError::into_inner);
        if known.len() > CACHED_WORLDS_MAX {
            known.clear();
        }
        known.extend(keys.map(|key| (key.clone(), is_still)));
    }
}

/// A search ahead of one world.
struct Lookahead<'a> {
    machine: &'a Machine,
    /// The worlds in the order in which they were found.
    found: IndexMap<Key, Found, FxBuildHasher>,
    /// See [`Machine::idle_timers`]. They depend only on fields, which are equal in all these worlds.
    idle_timers: OnceCell<Vec<NodeTimer>>,
}

/// A node and one of its timers.
type NodeTimer = (u32, u32);

struct Found {
    world: World,
    /// The position of the world from which it was reached.
    parent: Option<usize>,
}

/// Why a search has ended early.
enum Stop {
    Progress,
    TooManyWorlds,
}

impl Machine {
    /// Whether all runs ahead change only countdowns and the ages of packets, or take background steps.
    pub(super) fn is_still(&self, world: &World) -> bool {
        let mut search = Lookahead::new(self, world.clone());
        let cache = &self.deadlock_tables().stillness;
        if let Some(known) = cache.get(search.key(0)) {
            return known;
        }
        let clocks = self.program().clocks.as_ref();
        if clocks.is_some_and(|clocks| self.is_still_with_any_countdowns(world, clocks.tick)) {
            return true;
        }

        // The search is depth first, because a change usually comes at the end of a countdown.
        let mut stack = vec![0];
        while let Some(at) = stack.pop() {
            let first_new = search.found.len();
            let result = match cache.get(search.key(at)) {
                Some(true) => Ok(()),
                Some(false) => Err(Stop::Progress),
                None => search.expand(at, &|_| false),
            };
            if let Err(stop) = result {
                match stop {
                    // One step is not worth an entry.
                    Stop::Progress if at == 0 => {}
                    Stop::Progress => cache.insert(search.path_to(at), false),
                    Stop::TooManyWorlds => cache.insert(search.found.keys(), false),
                }
                return false;
            }
            stack.extend(first_new..search.found.len());
        }

        cache.insert(search.found.keys(), true);
        true
    }

    /// The worlds to which the network can lead from a still one by changing its variables.
    pub(super) fn with_other_variables(&self, world: &World) -> Vec<World> {
        let rules = &self.deadlock_tables().background.of_variables;
        let mut found = IndexMap::<_, _, FxBuildHasher>::from_iter([(Key::of(world), world.clone())]);
        let mut next = 0;

        // The search that has shown stillness has visited all of these worlds, so this one ends too.
        while let Some((_, world)) = found.get_index(next) {
            let world = world.clone();
            for choice in self.choices_of(&world, rules.iter().copied()).enabled {
                let after = self.after_quiet_step(&world, &choice);
                if let Some(after) = after.and_then(|it| self.after_background_step(&world, choice.rule, it))
                {
                    found.entry(Key::of(&after)).or_insert(after);
                }
            }
            self.budget().poll(next);
            next += 1;
        }
        found.into_values().skip(1).collect()
    }

    /// A sufficient test that needs no search: no step is progress even if every countdown is due.
    fn is_still_with_any_countdowns(&self, world: &World, tick: RuleId) -> bool {
        let due = self.with_countdowns_due(world);
        let choices = self.choices_of(&due, self.deadlock_tables().other_rules.iter().copied());
        !self.hides_progress(&choices)
            && choices.enabled.iter().any(|step| step.rule == tick)
            && choices.enabled.iter().enumerate().all(|(done, step)| {
                self.budget().poll(done);
                self.after_quiet_step(&due, step).is_some_and(|after| self.differ_only_in_time(&due, &after))
            })
    }

    /// Whether the input that has led from `before` to `after` is in vain, given that its own step is.
    pub(super) fn ends_blocked(&self, before: &World, after: World) -> bool {
        let mut search = Lookahead::new(self, after);
        let mut at = 0;
        while at < search.found.len() {
            if search.expand(at, &|world| self.only_adds_threads(before, world)).is_err() {
                return false;
            }
            at += 1;
        }
        if !search.found.values().rev().any(|found| self.is_still(&found.world)) {
            return false;
        }

        // Any number of such threads could take turns, so the runs ahead would have no end.
        let is_undecided = self.may_reorder_timers(before, &search);
        if is_undecided {
            self.reach_deadlock_limit();
        }
        !is_undecided
    }

    /// Whether the order of timers matters in `before`, and a thread that an input starts there restarts a
    /// declared timer after it has waited. `search` has the runs ahead of that input.
    fn may_reorder_timers(&self, before: &World, search: &Lookahead<'_>) -> bool {
        let clocks = self.program().clocks.as_ref().filter(|clocks| clocks.late.is_some());
        if clocks.is_none_or(|clocks| self.is_still_with_any_countdowns(before, clocks.tick)) {
            return false;
        }

        let rules = &self.deadlock_tables().other_rules;
        let steps = |world: &World| self.choices_of(world, rules.iter().copied()).enabled;
        let earlier_steps = steps(&self.with_countdowns_due(before));
        search.found.values().any(|Found { world, .. }| {
            steps(world)
                .iter()
                .any(|step| !earlier_steps.contains(step) && !self.started_timers(world, step).is_empty())
        })
    }

    /// The declared timers that a step starts.
    fn started_timers(&self, world: &World, step: &Choice) -> Vec<NodeTimer> {
        let (_, ran, _) = self.run_rule(&mut world.clone(), step);
        let effects = ran.iter().flat_map(|event| event.effects.iter().map(|effect| (event.node, effect)));
        let started = effects.filter_map(|(node, effect)| match effect {
            Effect::StartTimer(timer) => Some((node, *timer)),
            _ => None,
        });
        started.filter(|(_, timer)| !self.program().timers[*timer as usize].ends_waits()).collect()
    }

    /// The timers that only restart themselves and let time pass, so that it does not matter when they fire.
    fn idle_timers(&self, world: &World) -> Vec<NodeTimer> {
        let due = self.with_countdowns_due(world);
        let mut timers: FxHashMap<NodeTimer, bool> = FxHashMap::default();
        for step in self.choices_of(&due, self.deadlock_tables().other_rules.iter().copied()).enabled {
            let mut after = due.clone();
            let (_, ran, result) = self.run_rule(&mut after, &step);
            let only_counts_down = result.is_ok() && ran.len() == 1 && self.differ_only_in_time(&due, &after);

            for fired in &ran {
                let Event::Timeout(timer) = fired.event else { continue };
                *timers.entry((fired.node, timer)).or_insert(true) &= only_counts_down
                    && fired.effects == [Effect::StartTimer(timer)]
                    && !self.is_pressed(fired.node, after.node(fired.node));
            }
        }
        timers.into_iter().filter_map(|(timer, is_idle)| is_idle.then_some(timer)).collect()
    }

    fn reach_deadlock_limit(&self) {
        if let Some(milestones) = self.engine().milestones() {
            milestones.reach_deadlock_limit();
        }
    }

    /// Whether a step adds more packets than the check allows, or can add copies without an end.
    fn overfills_network(&self, before: &World, choice: &Choice, after: &World) -> bool {
        after.packet_count() > before.packet_count()
            && (self.has_too_many_packets(choice, after)
                || after.remaining == before.remaining && !self.program().fires(choice.rule, |_| true))
    }
}

impl<'a> Lookahead<'a> {
    fn new(machine: &'a Machine, world: World) -> Self {
        let found = IndexMap::from_iter([(Key::of(&world), Found { world, parent: None })]);
        Self { machine, found, idle_timers: OnceCell::new() }
    }

    fn key(&self, at: usize) -> &Key {
        self.found.get_index(at).map_or_else(|| unreachable!("no world is removed"), |(key, _)| key)
    }

    /// The keys of a world and of its ancestors.
    fn path_to(&self, at: usize) -> impl Iterator<Item = &Key> {
        std::iter::successors(Some(at), move |at| self.found[*at].parent).map(move |at| self.key(at))
    }

    /// Adds the successors of the world at a position. A successor that differs in more than countdowns and
    /// ages is progress, unless `is_harmless` accepts it or a background step leads to it.
    fn expand(&mut self, at: usize, is_harmless: &dyn Fn(&World) -> bool) -> Result<(), Stop> {
        let machine = self.machine;
        let world = self.found[at].world.clone();
        let choices = machine.choices_of(&world, machine.deadlock_tables().other_rules.iter().copied());
        if machine.hides_progress(&choices) {
            return Err(Stop::Progress);
        }

        // Without `late`, a timer that is due can fire at any later time, so restarting it enables nothing
        // new. Following only the tick avoids all combinations of countdowns.
        let without_late = machine.program().clocks.as_ref().filter(|clocks| clocks.late.is_none());
        let tick_suffices =
            without_late.is_some_and(|it| choices.enabled.iter().any(|step| step.rule == it.tick));

        for (done, choice) in choices.enabled.iter().enumerate() {
            machine.budget().poll(done);
            let mut after = machine.after_quiet_step(&world, choice).ok_or(Stop::Progress)?;
            if machine.differ_only_in_time(&world, &after) {
                if tick_suffices && !machine.program().passes_time(choice.rule) {
                    continue;
                }
                // An idle step must not use up its bound, which would then count as progress.
                after.remaining = Arc::clone(&world.remaining);
            } else if world.vars.value != after.vars.value
                || !is_harmless(&after)
                || machine.overfills_network(&world, choice, &after)
            {
                after = machine.after_background_step(&world, choice.rule, after).ok_or(Stop::Progress)?;
            }
            self.add(after, at)?;
        }

        if machine.program().clocks.as_ref().is_some_and(|clocks| clocks.late.is_some()) {
            self.follow_idle_inputs(&world, at)?;
        }
        Ok(())
    }

    /// Adds the worlds after inputs that change only countdowns. With `late`, such an input can let a timer
    /// fire that is otherwise always restarted in time. Threads that the input starts are left out, because
    /// they would pile up without an end.
    fn follow_idle_inputs(&mut self, world: &World, at: usize) -> Result<(), Stop> {
        let machine = self.machine;
        let inputs = machine.choices_of(world, machine.deadlock_tables().input_rules.iter().copied());
        for (done, input) in inputs.enabled.iter().enumerate() {
            machine.budget().poll(done);
            let idle = || self.idle_timers.get_or_init(|| machine.idle_timers(world));
            if machine.started_timers(world, input).iter().all(|timer| idle().contains(timer)) {
                continue;
            }
            let Some(after) = machine.after_quiet_step(world, input) else { continue };
            if machine.differ_only_in_time(world, &after) || machine.step_only_adds_threads(world, &after) {
                self.add(machine.with_timers_of(world, &after), at)?;
            }
        }
        Ok(())
    }

    fn add(&mut self, world: World, parent: usize) -> Result<(), Stop> {
        let count = self.found.len();
        let Entry::Vacant(entry) = self.found.entry(Key::of(&world)) else { return Ok(()) };
        if count == Machine::DEADLOCK_WORLDS_MAX {
            self.machine.reach_deadlock_limit();
            return Err(Stop::TooManyWorlds);
        }
        self.machine.budget().poll(count);
        entry.insert(Found { world, parent: Some(parent) });
        Ok(())
    }
}
