//! Worlds that small instances reach in random runs. The choices are seeded, so they are always the same.

use crate::shape::Shapes;
use crate::starts::random_start;
use crate::world::World;
use rustc_hash::{FxBuildHasher, FxHashSet, FxHasher};
use smol_str::SmolStr;
use std::collections::BTreeSet;
use std::hash::{BuildHasher, Hash, Hasher};
use std::rc::Rc;
use verdi_core::{DataStyle, Fairness, Program, PropertyKind, TimerRole, TyId, Value};
use verdi_logic::solver::work::Work;
use verdi_logic::time_to_ints;
use verdi_machine::{Choice, Fired, Machine, Model};

/// The steps of a run. Most runs begin where an earlier one has been.
const STEPS: usize = 30;

/// Of so many worlds that are not unusual, one is kept.
const USUAL_PER_KEPT: usize = 8;

/// How likely a sort of step is in a run, compared with the others.
const WEIGHTS: [usize; 4] = [1, 8, 8, 40];

/// The work of a step, and of each choice that is listed for it.
const WORK_OF_STEP: u64 = 200;
const WORK_OF_CHOICE: u64 = 6;

/// A run ends in a world with more bytes of state and packets.
const BYTES_MAX: usize = 20_000;

/// Counts the bytes of what is hashed.
struct Bytes(usize);

impl Hasher for Bytes {
    fn write(&mut self, bytes: &[u8]) {
        self.0 += bytes.len();
    }

    fn finish(&self) -> u64 {
        self.0 as u64
    }
}

fn is_large(world: &verdi_machine::World) -> bool {
    let mut bytes = Bytes(0);
    world.packets().hash(&mut bytes);
    (0..world.node_count()).for_each(|at| world.node(at).hash(&mut bytes));
    bytes.0 > BYTES_MAX
}

/// Whether a step is a fault of the network, or a timeout of `within`, which loses an answer as a drop does.
/// With clocks, a run cannot do without such timeouts.
fn is_fault(program: &Program, choice: &Choice) -> bool {
    let rule = &program.network.rules[choice.rule];
    let gives_up = rule.binders.iter().zip(&choice.args).any(|(binder, value)| {
        binder.ty == program.special.timer && program.timers[value.tag() as usize].role == TimerRole::Within
    });
    rule.fairness == Fairness::None || gives_up && program.clocks.is_none()
}

/// A system with fixed arguments.
pub struct Instance {
    /// Its steps. Its properties are the monitors and the invariants of the system.
    pub machine: Machine,
    /// The values of its parameters, as far as they are known.
    pub params: Vec<Option<Value>>,
}

pub(crate) struct Runs<'i> {
    instances: &'i [Instance],
    shapes: &'i Shapes,
    random: u64,
    seen: FxHashSet<u64>,
    /// For each instance: where runs may begin, and whether the network has been free of faults until then.
    starts: Vec<Vec<(verdi_machine::World, bool)>>,
    /// In random order but for the unusual ones, each with whether its run has had no fault of the network.
    pub(crate) worlds: Vec<(World, bool)>,
    /// So many of them, at the front, were [unusual](Runs::is_unusual).
    unusual: usize,
    /// The names of the invariants that one of them violates.
    pub(crate) violated: BTreeSet<SmolStr>,
}

impl<'i> Runs<'i> {
    pub(crate) fn new(instances: &'i [Instance], shapes: &'i Shapes) -> Self {
        let starts =
            instances.iter().map(|it| it.machine.initial().into_iter().map(|it| (it, true)).collect());
        let (seen, worlds, violated) = Default::default();
        Self { instances, shapes, random: 1, seen, starts: starts.collect(), worlds, unusual: 0, violated }
    }

    /// A number below another one.
    fn next(&mut self, below: usize) -> usize {
        self.random =
            self.random.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (self.random >> 33) as usize % below.max(1)
    }

    /// Makes up to so many more runs of each instance. Each instance has its share of so many more worlds.
    /// It ends early once `is_enough` is true.
    pub(crate) fn extend(
        &mut self,
        runs: usize,
        worlds: usize,
        is_enough: impl Fn(&Self) -> bool,
        work: &Work<'_>,
    ) {
        let mut added = vec![0; self.instances.len()];
        for at in (0..runs).flat_map(|_| 0..self.instances.len()).take_while(|_| !work.is_exhausted()) {
            if is_enough(self) {
                return;
            }
            let known = self.worlds.len();
            if added[at] * added.len() >= worlds {
                continue;
            }
            let kinds = self.instances[at].machine.program().kinds.values();
            // Larger instances have more to show.
            (0..kinds.map(|it| it.nodes.len()).max().unwrap_or(0).div_ceil(3))
                .for_each(|_| self.run(at, work));
            added[at] += self.worlds.len() - known;
        }
    }

    fn run(&mut self, at: usize, work: &Work<'_>) {
        let (instance, known) = (&self.instances[at], self.starts[at].len());
        let start = if self.next(8) == 0 { 0 } else { self.next(known).max(self.next(known)) };
        let Some((mut world, mut is_faultless)) = self.starts[at].get(start).cloned() else { return };
        self.add(instance, &world, is_faultless);
        let (seed, allows_faults, machine) = (self.next(1 << 30), self.next(3) > 0, &instance.machine);
        let is_fault = |choice: &Choice| is_fault(machine.program(), choice);
        for _ in 0..STEPS {
            let mut choices = machine.allowed_firings(&world);
            work.add(WORK_OF_STEP + WORK_OF_CHOICE * choices.len() as u64);
            choices.retain(|it| allows_faults || !is_fault(it));
            let mut weights = weights(&choices, seed, &is_fault);
            // A choice that changes nothing is not a step.
            for _ in 0..4 {
                let choice = random_start(machine, &world, seed as u64)
                    .or_else(|| self.draw(machine, &world, &choices, &mut weights));
                let Some(choice) = choice else { return };
                let fired = machine.fire(&world, &choice);
                if let Fired::Fault(fault) = &fired {
                    self.violated.extend(failed_assertion(machine, fault.span));
                }
                let Fired::World(after) = fired else { continue };
                if after.packets() == world.packets()
                    && (0..world.node_count()).all(|it| after.node(it) == world.node(it))
                    && machine.program().network.vars.keys().all(|it| after.var(it) == world.var(it))
                    && machine.monitor_values(&after) == machine.monitor_values(&world)
                {
                    continue;
                }
                if is_large(&after) {
                    return;
                }
                (world, is_faultless) = (after, is_faultless && !is_fault(&choice));
                if self.add(instance, &world, is_faultless) {
                    self.starts[at].push((world.clone(), is_faultless));
                }
                break;
            }
        }
    }

    /// Draws firings by their weights until one is enabled, and then the values that its handler chooses.
    /// No firing is drawn twice.
    fn draw(
        &mut self,
        machine: &Machine,
        world: &verdi_machine::World,
        firings: &[Choice],
        weights: &mut [usize],
    ) -> Option<Choice> {
        loop {
            let mut lot = self.next(weights.iter().sum());
            let is_drawn = |weight: &usize| lot.checked_sub(*weight).map(|rest| lot = rest).is_none();
            let drawn = weights.iter().position(is_drawn)?;
            weights[drawn] = 0;

            let mut choices = machine.completions(world, firings[drawn].clone()).enabled;
            match choices.len() {
                0 => {}
                1 => return choices.pop(),
                count => return Some(choices.swap_remove(self.next(count))),
            }
        }
    }

    /// Whether a world has two parts that no other one has had together. A clause speaks of few parts, so other worlds seldom refute one.
    fn is_unusual(&mut self, world: &World, is_faultless: bool) -> bool {
        let instance = FxBuildHasher.hash_one((&world.kinds, &world.params, is_faultless));
        let outline = |values: &[Value]| {
            let mut hasher = FxHasher::default();
            values.iter().for_each(|it| self.add_outline(it, world, &mut hasher));
            hasher.finish()
        };
        let states = (0..)
            .zip(&world.states)
            .map(|(at, state)| outline(&[Value::Node(at)]).rotate_left(1) ^ outline(state));
        let packets = world.packets.chunk_by(Value::eq).map(|copies| {
            // Otherwise each further thread would be unusual, and the runs would only pile up threads.
            let anonymous = self.shapes.without_thread_number(&copies[0]);
            outline(std::slice::from_ref(&anonymous))
        });
        let mut parts = Vec::from_iter(states.chain(packets).chain([outline(&world.vars)]));
        parts.sort_unstable();
        // A third equal part makes no new pair.
        let parts = Vec::from_iter(parts.chunk_by(u64::eq).flat_map(|equal| equal.iter().take(2).copied()));
        let known = self.seen.len();
        for (at, part) in parts.iter().enumerate() {
            self.seen.extend(parts[..at].iter().map(|other| FxBuildHasher.hash_one((instance, part, other))));
        }
        self.seen.len() > known
    }

    /// Hashes a value. Nodes of a kind are all alike, unless the code reads their indices.
    fn add_outline(&self, value: &Value, world: &World, hasher: &mut FxHasher) {
        std::mem::discriminant(value).hash(hasher);
        match value {
            Value::Node(node) => {
                let kind = world.kinds.iter().position(|it| it.contains(node)).unwrap_or(0);
                (kind, self.shapes.kinds[kind].index.uses.is_used.then_some(node)).hash(hasher);
            }
            Value::Data(tag, fields) => {
                tag.hash(hasher);
                fields.iter().for_each(|it| self.add_outline(it, world, hasher));
            }
            Value::List(all) | Value::Set(all) => {
                all.iter().for_each(|it| self.add_outline(it, world, hasher))
            }
            Value::Map(all) => {
                all.iter().flat_map(|it| [&it.0, &it.1]).for_each(|it| self.add_outline(it, world, hasher))
            }
            other => other.hash(hasher),
        }
    }

    /// Returns whether the world is worth more runs.
    fn add(
        &mut self,
        Instance { machine, params }: &Instance,
        reached: &verdi_machine::World,
        is_faultless: bool,
    ) -> bool {
        let program = machine.program();
        let range = |nodes: &[verdi_core::NodeId]| {
            nodes.first().map_or(0..0, |it| it.as_u32()..it.as_u32() + nodes.len() as u32)
        };
        // No clause tells worlds apart that differ by a shift of all instants.
        let origin = machine.clock(reached, 0).unwrap_or(0);
        let shifted = |us: i64, style| if style == DataStyle::Time { us.saturating_sub(origin) } else { us };
        let plain = |ty: TyId, value: &Value| match self.shapes.has_time {
            true => time_to_ints(&program.types, ty, value, &shifted),
            false => value.clone(),
        };
        let state = |(id, node): (verdi_core::NodeId, &verdi_core::NodeInfo)| {
            let state = reached.node(id.as_u32());
            let declared =
                program.kinds[node.kind].fields.iter().take(self.shapes.kind(node.kind).fields.len());
            let clock = machine.clock(reached, id.as_u32()).map(|us| Value::Int(us - origin));
            let fields = declared.map(|(at, field)| plain(field.ty, state.field(at)));
            fields.chain([Value::Bool(!state.armed().is_empty())]).chain(clock).collect()
        };
        let packets = reached.packets().iter().map(|it| plain(program.special.packet, it)).collect();
        let mut vars =
            Vec::from_iter(program.network.vars.iter().map(|(id, var)| plain(var.ty, reached.var(id))));
        let of_monitors = machine.monitor_types().into_iter().zip(machine.monitor_values(reached));
        vars.splice(
            self.shapes.of_network..self.shapes.of_network,
            of_monitors.map(|(ty, it)| plain(ty, &it)),
        );
        let world = self.shapes.seen_world(World {
            params: Rc::from(params.as_slice()),
            kinds: program.kinds.values().map(|it| range(&it.nodes)).collect(),
            states: program.nodes.iter().map(state).collect(),
            vars,
            packets,
        });
        if !self.seen.insert(FxBuildHasher.hash_one(&world)) {
            return false;
        }
        let is_unusual = self.is_unusual(&world, is_faultless);
        if !is_unusual && self.next(USUAL_PER_KEPT) > 0 {
            return false;
        }
        let invariants = program.properties.iter().filter(|it| it.1.kind == PropertyKind::Invariant);
        let violated = invariants.filter(|it| matches!(machine.holds(it.0, reached), Ok(false)));
        self.violated.extend(violated.map(|it| it.1.name.clone()));
        self.worlds.push((world, is_faultless));
        self.unusual += usize::from(is_unusual);
        let (last, others) = (self.worlds.len() - 1, self.worlds.len() - self.unusual);
        if is_unusual {
            let other = self.next(self.unusual);
            self.worlds.swap(last, self.unusual - 1);
            self.worlds.swap(self.unusual - 1, other);
        } else {
            let other = self.unusual + self.next(others);
            self.worlds.swap(last, other);
        }
        is_unusual
    }
}

/// The weights of choices in the run with a seed. Those with the same rule and the same message or input share one.
fn weights(choices: &[Choice], seed: usize, is_fault: &dyn Fn(&Choice) -> bool) -> Vec<usize> {
    let lottery = |key: u64| {
        WEIGHTS[(FxBuildHasher.hash_one((key, seed)).wrapping_mul(0x9e37_79b9_7f4a_7c15) >> 62) as usize]
    };
    let sort = |choice: &Choice| {
        let tag = match choice.args.last() {
            Some(Value::Data(_, fields)) if let Some(Value::Data(tag, _)) = fields.last() => *tag,
            _ => 0,
        };
        u64::from(choice.rule.as_u32()) << 16 | u64::from(tag)
    };
    let sorts: Vec<u64> = choices.iter().map(sort).collect();
    let mut sorted = sorts.clone();
    sorted.sort_unstable();
    let weight = |(choice, sort): (&Choice, u64)| {
        let (alike, pace) = match choice.args.first() {
            // Some packets stay in flight for a long time, and so do all on some links.
            Some(packet @ Value::Data(_, parts)) => {
                let link = lottery(FxBuildHasher.hash_one(&parts[..parts.len().min(2)]));
                (if link == WEIGHTS[0] { 64 } else { 1 }, lottery(FxBuildHasher.hash_one(packet)))
            }
            _ => (
                sorted.partition_point(|it| *it <= sort) - sorted.partition_point(|it| *it < sort),
                WEIGHTS[1],
            ),
        };
        1 + lottery(sort) * pace * if is_fault(choice) { 8 } else { 64 } / alike
    };
    choices.iter().zip(sorts).map(weight).collect()
}

/// The invariant that stands for the `assert` of ghost code at this place, if there is one.
fn failed_assertion(machine: &Machine, place: verdi_core::Span) -> Option<SmolStr> {
    let mut properties = machine.program().properties.values().filter(|it| it.span.file == place.file);
    properties.find(|it| place.start <= it.span.start && it.span.end <= place.end).map(|it| it.name.clone())
}
