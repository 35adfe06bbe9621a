//! Runs an example in the interpreter, and leaves out what does not matter.

use super::instance::{argument_text, conjuncts, lowered};
use super::shown::Shown;
use crate::instance::is_of_limit;
use crate::structure::Declared;
use crate::subject::Subject;
use crate::violation::{Failure, Violation};
use smol_str::SmolStr;
use std::ops::Range;
use verdi_core::{
    FaultKind, FieldRole, ObserverId, PacketStore, Program, PropertyId, TyId, Value, VarId, show,
};
use verdi_hir::hir::Code;
use verdi_interp::Interp;
use verdi_logic::scope::Example;
use verdi_logic::transformer::Runnable;
use verdi_logic::{time_from_ints, time_to_ints};
use verdi_machine::{Choice, Fired, Machine, Model, NodeState, World};

/// So many simpler worlds are tried.
const TRIES_MAX: usize = 2_000;

/// Whether a step from a world is one that is looked for.
pub(super) type Breaks<'b> = &'b dyn Fn(&World, &Choice) -> bool;

/// The steps from worlds with some invariants.
pub(super) struct Claim<'c> {
    /// The system, as the interpreter runs it.
    pub(super) subject: Subject<'c>,
    /// Given if the system is a transformer around any subject.
    pub(super) transformer: Option<&'c Runnable<'c>>,
    pub(super) declared: &'c [Declared<'c>],
    /// Positions in `declared`.
    pub(super) assumed: &'c [usize],
    /// Whether a report shows the world, which is then simplified.
    pub(super) is_shown: bool,
}

/// A world that can be changed. Its instants and durations are numbers of units.
#[derive(Clone)]
struct Draft {
    /// For each node its fields and timers, and last the variables of the network and the monitors.
    states: Vec<Vec<Value>>,
    /// The packets and the history.
    lists: [Vec<Value>; 2],
    unit_us: i64,
}

impl Claim<'_> {
    /// The violation of the invariant at a position, if the interpreter finds one in an example.
    pub(super) fn refuted_by(&self, position: usize, example: &Example) -> Option<Violation> {
        let goal = self.declared[position].code;
        let parts: Vec<Code> =
            conjuncts(&goal.body).into_iter().map(|body| Code { body, ..goal.clone() }).collect();
        let (first_part, part_count) = (self.declared.len(), parts.len());
        let mut conditions = Vec::from_iter(self.declared.iter().map(|it| it.code.clone()).chain(parts));
        conditions.extend(self.subject.with_problem(|problem| problem.node_invariants()));
        let of_nodes = first_part + part_count..conditions.len();
        let lowered = lowered(self.subject, example, conditions, Vec::new())?;
        let machine = Machine::without_keys(Interp::new(lowered.program));
        let (program, initial) = (machine.program(), machine.initial().ok()?);

        let breaks = |world: &World, choice: &Choice| match machine.fire(world, choice) {
            Fired::World(after) => is_broken(&machine, position, &after),
            _ => false,
        };
        let (before, step) = match &example.before {
            Some(_) => {
                let (before, choice) = self.simplest_step(&machine, example, of_nodes, &breaks)?;
                let step = machine.step(&before, &choice);
                (before, Some(step))
            }
            None if is_broken(&machine, position, &initial) => (initial.clone(), None),
            None => return None,
        };

        let after = step.as_ref().map_or(Some(&before), |step| step.after.as_ref().ok())?;
        let explanation =
            (first_part..first_part + part_count).find_map(|at| machine.explain(property(at), after))?;
        let bindings = explanation.bindings.iter().filter(|it| !it.name.is_empty());
        let excluding = (0..first_part).filter(|at| step.is_some() && is_broken(&machine, *at, &before));
        // The monitors come first among the declared invariants, and among the observers.
        let of_monitor = (position < program.observers.len()).then(|| ObserverId::from_u32(position as u32));
        let of_monitor = of_monitor.and_then(|it| machine.observer_state(after, it).err());
        let fault =
            explanation.fault.as_ref().or(of_monitor.as_ref().filter(|it| it.kind != FaultKind::Assert));
        let failure = Failure {
            span: of_monitor.as_ref().map_or(explanation.span, |it| it.span),
            bindings: bindings.map(|it| (it.name.clone(), show(program, it.ty, &it.value))).collect(),
            fault: fault.map(|fault| fault.kind.to_string()),
            excluded_by: excluding.map(|at| self.declared[at].name.clone()).collect(),
            steps: Vec::new(),
            is_partial: false,
        };
        let reads = explanation.reads.iter().map(|it| it.source).collect();
        let shown = Shown::new(program, [&initial, &before, after], step.as_ref(), reads, self.transformer);
        Some(Violation { arguments: self.open_arguments(program, example), ..shown.violation(Some(failure)) })
    }

    /// The names and values in an example of the parameters that the proof leaves open.
    pub(super) fn open_arguments(&self, program: &Program, example: &Example) -> Vec<(SmolStr, String)> {
        let mut open = Vec::new();
        for (at, (param, value)) in self.subject.system.params.iter().zip(&example.arguments).enumerate() {
            if self.subject.arguments.get(at).is_none() {
                let text = argument_text(program, &param.ty, value, self.subject.time.unit_us);
                open.extend(text.map(|text| (param.name.clone(), text)));
            }
        }
        open
    }

    /// A world like that of an example but as simple as possible, and a step from it that `breaks` something.
    /// The world keeps those of the conditions at the positions `kept` that hold in the example.
    pub(super) fn simplest_step(
        &self,
        machine: &Machine,
        example: &Example,
        kept: Range<usize>,
        breaks: Breaks<'_>,
    ) -> Option<(World, Choice)> {
        let sample = example.before.as_ref()?;
        let unit_us = self.subject.time.unit_us;
        let firsts = states_of(machine, &machine.initial().ok()?, unit_us);
        let states = sample.states.iter().zip(&firsts).map(|(own, first)| self.laid_out(own, first));
        let states = states.chain([sample.vars.clone()]).collect();
        let trace = if machine.program().keeps_trace { example.trace.clone() } else { Vec::new() };
        let draft = Draft { states, lists: [sample.packets.clone(), trace], unit_us };
        let draft = self.in_order(machine, draft, breaks)?;
        if !self.is_shown {
            return self.breaking_step(machine, &draft, breaks);
        }

        let world = draft.world(machine)?;
        let mut assumed = self.assumed.to_vec();
        assumed.extend(kept.filter(|at| machine.holds(property(*at), &world) == Ok(true)));
        let draft = Claim { assumed: &assumed, ..*self }.simplified(machine, draft, &firsts, breaks);
        self.breaking_step(machine, &draft, breaks)
    }

    /// The state of a node of an example, as a draft has it. The clock follows the declared fields, and then come as many maps of
    /// countdowns as its `first` state has.
    fn laid_out(&self, state: &[Value], first: &[Value]) -> Vec<Value> {
        let Some((clock, state)) = state.split_last().filter(|_| self.subject.time.clocks.is_some()) else {
            return state.to_vec();
        };
        let (fields, timers) = state.split_at(state.len() - self.subject.system.members.timers.len());
        // Without a countdown, a timer is due.
        let countdowns = vec![Value::map(Vec::new()); first.len().saturating_sub(state.len() + 1)];
        [fields, std::slice::from_ref(clock), &countdowns, timers].concat()
    }

    /// The world of a draft and a step that `breaks` something, if the world has all that are assumed.
    fn breaking_step(&self, machine: &Machine, draft: &Draft, breaks: Breaks<'_>) -> Option<(World, Choice)> {
        let world = draft.world(machine)?;
        if !self.assumed.iter().all(|at| machine.holds(property(*at), &world) == Ok(true)) {
            return None;
        }
        let choice = machine.choices(&world).enabled.into_iter().find(|choice| breaks(&world, choice))?;
        Some((world, choice))
    }

    /// A draft that has such a step. An example may not say which packets are first in their queues.
    fn in_order(&self, machine: &Machine, draft: Draft, breaks: Breaks<'_>) -> Option<Draft> {
        let has_queues = machine.program().network.packets == PacketStore::Fifo;
        let rotated = |first: usize| {
            let mut rotated = draft.clone();
            rotated.lists[0].rotate_left(first);
            rotated
        };
        let orders = if has_queues { draft.lists[0].len().max(1) } else { 1 };
        (0..orders).map(rotated).find(|it| self.breaking_step(machine, it, breaks).is_some())
    }

    /// A draft that still has such a step, and is as much like the initial world as possible.
    fn simplified(
        &self,
        machine: &Machine,
        mut draft: Draft,
        initial: &[Vec<Value>],
        breaks: Breaks<'_>,
    ) -> Draft {
        let mut tries = 0..TRIES_MAX;
        loop {
            let mut simpler =
                draft.simpler(machine.program(), initial).into_iter().zip(&mut tries).map(|it| it.0);
            match simpler.find(|it| {
                !self.subject.work.is_stopped() && self.breaking_step(machine, it, breaks).is_some()
            }) {
                Some(simpler) => draft = simpler,
                None => return draft,
            }
        }
    }
}

fn property(position: usize) -> PropertyId {
    PropertyId::from_u32(position as u32)
}

fn is_broken(machine: &Machine, invariant: usize, world: &World) -> bool {
    match machine.holds(property(invariant), world) {
        Ok(holds) => !holds,
        Err(fault) => !is_of_limit(&fault),
    }
}

/// The variables of the network with their types, without the last one that may say whether the nodes have started.
fn declared_vars(program: &Program) -> impl Iterator<Item = (VarId, TyId)> {
    let vars = &program.network.vars;
    vars.iter().take(vars.len() - usize::from(program.start.is_some())).map(|(id, it)| (id, it.ty))
}

/// See [`Draft::states`].
fn states_of(machine: &Machine, world: &World, unit_us: i64) -> Vec<Vec<Value>> {
    let program = machine.program();
    let plain = |ty: TyId, value: &Value| time_to_ints(&program.types, ty, value, &|us, _| us / unit_us);
    let state = |node: u32| {
        let fields =
            program.kind_of(node).fields.iter().map(|(id, it)| plain(it.ty, world.node(node).field(id)));
        let timers =
            (0..program.timers.len() as u32).map(|it| Value::Bool(world.node(node).armed().contains(&it)));
        fields.chain(timers).collect()
    };
    let vars = declared_vars(program).map(|(id, ty)| plain(ty, world.var(id)));
    let of_monitors = machine.monitor_types().into_iter().zip(machine.monitor_values(world));
    let vars = vars.chain(of_monitors.map(|(ty, it)| plain(ty, &it))).collect();
    (0..world.node_count()).map(state).chain([vars]).collect()
}

impl Draft {
    fn world(&self, machine: &Machine) -> Option<World> {
        let (program, (vars, states)) = (machine.program(), self.states.split_last()?);
        if states.len() != program.nodes.len() {
            return None;
        }
        let timed = |(value, ty): (&Value, TyId)| time_from_ints(&program.types, ty, value, self.unit_us);
        let state = |(node, state): (u32, &Vec<Value>)| {
            let kind = program.kind_of(node);
            let (fields, timers) = state.split_at(kind.fields.len());
            let armed = (0..).zip(timers).filter(|(timer, it)| it.as_bool() && kind.timers.contains(timer));
            let fields = fields.iter().zip(kind.fields.values().map(|it| it.ty)).map(timed);
            NodeState::new(fields.collect(), armed.map(|it| it.0).collect())
        };
        let (vars, of_monitors) = vars.split_at_checked(declared_vars(program).count())?;
        let of_monitors = Vec::from_iter(of_monitors.iter().zip(machine.monitor_types()).map(timed));
        let vars = vars.iter().zip(declared_vars(program).map(|it| it.1)).map(timed);
        let vars: Vec<Value> = vars.chain(program.start.map(|_| Value::Bool(true))).collect();
        let [packets, trace] = [(0, program.special.packet), (1, program.special.event)]
            .map(|(at, ty)| Vec::from_iter(self.lists[at].iter().map(|it| timed((it, ty)))));
        let world =
            machine.any_world((0..).zip(states).map(state).collect(), &packets, &vars, &trace).ok()?;
        Some(machine.with_monitor_values(world, &of_monitors))
    }

    /// The drafts with one thing less, or with one value that is simpler or as at the start. Clocks stay: others may be too far apart.
    fn simpler(&self, program: &Program, initial: &[Vec<Value>]) -> Vec<Self> {
        let mut drafts = Vec::new();
        let mut add = |change: &dyn Fn(&mut Self)| {
            let mut draft = self.clone();
            change(&mut draft);
            drafts.push(draft);
        };
        for (at, list) in self.lists.iter().enumerate() {
            shorter(list).for_each(|list| add(&|draft| draft.lists[at].clone_from(&list)));
        }
        let is_clock = |row: usize, at: usize| {
            let kind = (row < program.nodes.len()).then(|| program.kind_of(row as u32));
            kind.and_then(|kind| kind.own_field(FieldRole::Clock))
                .is_some_and(|now| now.as_u32() as usize == at)
        };
        let slots = || {
            let all =
                self.states.iter().enumerate().flat_map(|(row, it)| (0..it.len()).map(move |at| (row, at)));
            all.filter(|(row, at)| {
                initial[*row].get(*at).is_some_and(|it| self.states[*row][*at] != *it) && !is_clock(*row, *at)
            })
        };
        for (row, at) in slots() {
            add(&|draft| draft.states[row][at] = initial[row][at].clone());
        }
        for (row, at) in slots() {
            for value in simpler(&self.states[row][at]) {
                add(&|draft| draft.states[row][at] = value.clone());
            }
        }
        for (at, list) in self.lists.iter().enumerate() {
            with_one_simpler(list).for_each(|list| add(&|draft| draft.lists[at].clone_from(&list)));
        }
        drafts
    }
}

/// Values of the same type with an element less, or with a number that is nearer to 0.
fn simpler(value: &Value) -> Vec<Value> {
    match value {
        Value::Int(0) | Value::Bool(_) | Value::Str(_) | Value::Node(_) | Value::Caller(_) => Vec::new(),
        Value::Int(number) => vec![Value::Int(0), Value::Int(number - number.signum())],
        Value::List(elements) => {
            shorter(elements).chain(with_one_simpler(elements)).map(Value::list).collect()
        }
        Value::Set(elements) => shorter(elements).chain(with_one_simpler(elements)).map(Value::set).collect(),
        Value::Data(tag, fields) => with_one_simpler(fields).map(|it| Value::data(*tag, it)).collect(),
        Value::Map(entries) => {
            let (keys, values): (Vec<Value>, Vec<Value>) = entries.iter().cloned().unzip();
            let changed = with_one_simpler(&values).map(|it| keys.iter().cloned().zip(it).collect());
            shorter(entries).chain(changed).map(Value::map).collect()
        }
    }
}

fn shorter<T: Clone>(items: &[T]) -> impl Iterator<Item = Vec<T>> {
    (0..items.len()).map(|at| [&items[..at], &items[at + 1..]].concat())
}

fn with_one_simpler(items: &[Value]) -> impl Iterator<Item = Vec<Value>> {
    let with = |at: usize, value: Value| [&items[..at], &[value], &items[at + 1..]].concat();
    (0..items.len()).flat_map(move |at| simpler(&items[at]).into_iter().map(move |it| with(at, it)))
}
