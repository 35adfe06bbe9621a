//! Small instances of a system, and the worlds that they reach.

mod likeness;

use crate::arguments::{constant, set_argument};
use crate::arithmetic::Linear;
use crate::bit::Bit;
use crate::evaluator::step::reads_caller;
use crate::evaluator::world::{Copies, NodeState, World};
use crate::evaluator::{Evaluator, Size};
use crate::structure::listed_kind;
use crate::value::{Key, List, Map, Node, OneOf, Rest, Set, Value};
use crate::work::Work;
use likeness::Likeness;
use rustc_hash::{FxHashMap, FxHashSet};
use std::collections::VecDeque;
use verdi_core::{FaultKind, FuncId, KindId, NodeId, Program, Value as CoreValue};
use verdi_hir::hir::{self, Code, Expr, ExprKind, Subject, Ty};
use verdi_hir::lower;
use verdi_interp::Interp;
use verdi_machine::{Choice, Engine, Env, Fired, Machine, Model};

/// A system with fixed numbers of nodes.
pub(crate) struct Instance {
    pub(crate) machine: Machine,
    pub(crate) counts: Vec<u32>,
    /// The arguments of the system.
    args: Vec<Option<Code>>,
}

/// The bounds of a small instance, so that it has few worlds.
const INPUTS_PER_NODE: u64 = 6;
const FAULTS: u64 = 1;
const PACKETS: u64 = 20;
/// How many numbers there are in inputs, from 0 on.
const INPUT_NUMBERS: i64 = 3;
/// The most random runs, and their lengths.
const RUNS_MAX: usize = 400;
const STEPS: usize = 40;
/// The most nodes of a kind in an instance that has different numbers of them.
const UNEVEN_MAX: u32 = 4;

impl Instance {
    /// The instance of a check's system with `count` nodes of each kind that a parameter counts, whose numbers are in one of
    /// some [`orders`]. `None` if it has no such instance.
    pub(crate) fn new(
        program: &hir::Program,
        system: &hir::System,
        check: &hir::Check,
        network: hir::NetworkId,
        count: u32,
        order: usize,
    ) -> Option<Self> {
        let check = ordered_check(program, system, check, count, order);
        let all = hir::Check { domains: numbered_inputs(system), ..check.clone() };
        // The values of some types are known only if the check names them.
        Self::of_check(program, &all, network).or_else(|| Self::of_check(program, &check, network))
    }

    /// The instance of the check itself, if it is small and has different numbers of nodes of some kinds.
    pub(crate) fn uneven(
        program: &hir::Program,
        check: &hir::Check,
        network: hir::NetworkId,
    ) -> Option<Self> {
        let instance = Self::of_check(program, &unbounded(check), network)?;
        let kinds = instance.machine.program().kinds.values();
        let mut counts: Vec<u32> =
            kinds.filter(|kind| !kind.single).map(|kind| kind.nodes.len() as u32).collect();
        let is_small = counts.iter().all(|count| (1..=UNEVEN_MAX).contains(count));
        counts.dedup();
        (is_small && counts.len() > 1).then_some(instance)
    }

    fn of_check(program: &hir::Program, check: &hir::Check, network: hir::NetworkId) -> Option<Self> {
        let input = lower::ExtraBound { rule: "input".into(), limit: INPUTS_PER_NODE, per_node: true };
        let options = lower::Options {
            without: Vec::new(),
            network: Some(network),
            bounds: vec![input],
            faults_max: Some(FAULTS),
            packets_max: Some(PACKETS),
            depth_max: None,
        };
        let lowered = lower::lower_check(program, check, &options, &evaluate).ok()?;
        let counts = lowered.program.kinds.values().map(|kind| kind.nodes.len() as u32).collect();
        let args = if let Subject::System(_, _, args) = &check.subject { args.clone() } else { Vec::new() };
        Some(Self { machine: Machine::new(Interp::new(lowered.program)), counts, args })
    }

    /// Worlds that it reaches: up to `most` of those after the fewest steps, and some of twice as many random runs, which come further.
    /// Of worlds that differ only in the names of nodes, there is one. Those of random runs have a node or packet that is like none before.
    pub(crate) fn worlds(&self, most: usize, work: &Work<'_>) -> Vec<verdi_machine::World> {
        let mut worlds = Vec::new();
        let mut seen = FxHashSet::default();
        let likeness = Likeness::new(self.machine.program());
        let mut queue = VecDeque::new();
        let Ok(first) = self.machine.initial() else { return worlds };
        seen.insert(likeness.key(&first));
        queue.push_back(first.clone());
        while let Some(world) = queue.pop_front().filter(|_| !work.is_stopped()) {
            for choice in self.machine.choices(&world).enabled {
                if let Fired::World(after) = self.machine.fire(&world, &choice)
                    && seen.len() < most
                    && seen.insert(likeness.key(&after))
                {
                    queue.push_back(after);
                }
            }
            worlds.push(world);
        }
        if seen.len() < most {
            return worlds;
        }
        let mut random = 1;
        for run in (0..RUNS_MAX.min(most * 2)).take_while(|_| !work.is_stopped()) {
            let mut world = first.clone();
            // Half of the runs prefer what has just become possible, so that they come far while old packets are still in flight.
            let mut known = (run % 2 == 1).then(Vec::new);
            for _ in 0..STEPS {
                let Some(after) = self.random_step(&world, &mut random, known.as_mut()) else { break };
                world = after;
                let nodes = likeness.nodes(&world);
                let parts = nodes.iter().copied().chain(likeness.packets(&world, &nodes));
                if parts.fold(false, |is_new, part| seen.insert(part) | is_new) {
                    worlds.push(world.clone());
                }
            }
        }
        worlds
    }

    /// A random step. Each rule is as likely as any other, except that faults are rare. If it is given what was possible before, something
    /// new is more likely.
    fn random_step(
        &self,
        world: &verdi_machine::World,
        random: &mut u64,
        known: Option<&mut Vec<Choice>>,
    ) -> Option<verdi_machine::World> {
        let mut choices = self.machine.choices(world).enabled;
        if let Some(known) = known {
            let new: Vec<Choice> = choices.iter().filter(|choice| !known.contains(choice)).cloned().collect();
            *known = std::mem::take(&mut choices);
            choices = if new.is_empty() || next(random, 4) == 0 { known.clone() } else { new };
        }
        let rules = &self.machine.program().network.rules;
        let is_fault = |choice: &&Choice| rules[choice.rule].fairness == verdi_core::Fairness::None;
        let (faults, others): (Vec<&Choice>, Vec<&Choice>) = choices.iter().partition(is_fault);
        let choices =
            if others.is_empty() || !faults.is_empty() && next(random, 10) == 0 { faults } else { others };
        let mut rules: Vec<verdi_core::RuleId> = choices.iter().map(|choice| choice.rule).collect();
        rules.dedup();
        let rule = *rules.get(next(random, rules.len()))?;
        let choices: Vec<&Choice> = choices.into_iter().filter(|choice| choice.rule == rule).collect();
        match self.machine.fire(world, choices[next(random, choices.len())]) {
            Fired::World(after) => Some(after),
            Fired::TooManyPackets | Fired::Fault(_) => None,
        }
    }

    pub(crate) fn size(&self) -> Size {
        Size::Exactly(self.counts.clone(), self.args.clone())
    }
}

/// A check of the same system with `count` nodes of each kind that a parameter counts, without claims and bounds.
pub fn small_check(
    program: &hir::Program,
    system: &hir::System,
    check: &hir::Check,
    count: u32,
) -> hir::Check {
    ordered_check(program, system, check, count, 0)
}

/// In how many orders the numbers of nodes are tried. On a ring, all others are turned versions of these.
pub(crate) fn orders(system: &hir::System, count: u32) -> usize {
    let params = 0..system.params.len() as u32;
    let has_numbers = params.into_iter().any(|param| listed_kind(&system.members, param).is_some());
    if has_numbers { (1..count as usize).product() } else { 1 }
}

/// See [`small_check`] and [`orders`].
fn ordered_check(
    program: &hir::Program,
    system: &hir::System,
    check: &hir::Check,
    count: u32,
    order: usize,
) -> hir::Check {
    let mut check = unbounded(check);
    let expr = |ty: Ty, kind| Expr { span: system.span, ty, kind };
    let int = |value: u32| expr(Ty::Int, ExprKind::Int(value.into()));
    for kind in system.members.kinds.values() {
        if let Some(ExprKind::Param(position)) = kind.count.as_ref().map(|code| &code.body.kind) {
            set_argument(program, &mut check.subject, *position as usize, int(count));
        }
    }
    for (position, param) in system.params.iter().enumerate() {
        if listed_kind(&system.members, position as u32).is_some() && param.ty == Ty::List(Box::new(Ty::Int))
        {
            let numbers = numbers(count, order).into_iter().map(int).collect();
            let list = expr(param.ty.clone(), ExprKind::List(numbers));
            set_argument(program, &mut check.subject, position, list);
        }
    }
    check
}

/// Domains for all numbers in inputs, whatever those of a check are: in a proof, all inputs are possible.
fn numbered_inputs(system: &hir::System) -> Vec<hir::Domain> {
    let ty = Ty::List(Box::new(Ty::Int));
    let expr = |ty: &Ty, kind| Expr { span: system.span, ty: ty.clone(), kind };
    let numbers = (0..INPUT_NUMBERS).map(|number| expr(&Ty::Int, ExprKind::Int(number))).collect();
    let body = expr(&ty, ExprKind::List(numbers));
    let values = constant(body);
    let inputs = (0..).zip(&system.members.inputs);
    let fields = inputs.flat_map(|(input, variant)| {
        let numbers = (0..).zip(&variant.fields).filter(|(_, (_, ty))| *ty == Ty::Int);
        numbers.map(move |(field, _)| (input, field))
    });
    fields
        .map(|(input, field)| hir::Domain { input, field, values: values.clone(), span: system.span })
        .collect()
}

/// A check without claims and bounds.
pub(crate) fn unbounded(check: &hir::Check) -> hir::Check {
    hir::Check {
        bounds: Vec::new(),
        packets_max: None,
        depth_max: None,
        constraints: Vec::new(),
        symmetric: Vec::new(),
        proves: Vec::new(),
        claims: Vec::new(),
        ..check.clone()
    }
}

/// The numbers below `count`, in one of several orders.
fn numbers(count: u32, mut order: usize) -> Vec<u32> {
    let (mut numbers, mut left): (Vec<u32>, Vec<u32>) = (0..count).partition(|number| *number == 0);
    while !left.is_empty() {
        numbers.push(left.remove(order % left.len()));
        order /= left.len() + 1;
    }
    numbers
}

/// A number below `below`, the same in every run.
pub(crate) fn next(state: &mut u64, below: usize) -> usize {
    *state = state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
    (*state >> 33) as usize % below.max(1)
}

pub(crate) fn evaluate(
    program: &Program,
    func: FuncId,
) -> Result<CoreValue, (FaultKind, verdi_core::Span, smol_str::SmolStr)> {
    struct Nothing;
    impl Env for Nothing {}
    match Interp::new(program.clone()).call(func, &[], &mut Nothing) {
        Ok(value) => Ok(value.unwrap_or(CoreValue::Bool(false))),
        Err(fault) => Err((fault.kind, fault.span, fault.detail)),
    }
}

/// Reads the worlds of an instance.
pub(crate) struct Reader<'p> {
    program: &'p Program,
    positions: FxHashMap<(Node, Node, Key), usize>,
}

impl<'p> Reader<'p> {
    /// `blank` has the packets that are considered.
    pub(crate) fn new(program: &'p Program, blank: &World) -> Self {
        let packets = blank.packets.iter().enumerate();
        let positions = packets.map(|(position, packet)| {
            ((packet.src, packet.dst, Key::Data(packet.message, packet.fields.clone())), position)
        });
        Self { program, positions: positions.collect() }
    }

    /// A number for the state of each node, by kind.
    pub(crate) fn states(&self, world: &verdi_machine::World) -> Vec<Vec<u64>> {
        let state = |node: &NodeId| likeness::hash(world.node(node.as_u32()));
        self.program.kinds.values().map(|kind| kind.nodes.iter().map(state).collect()).collect()
    }

    /// The same world as the proof sees it. `None` if it has a value that is not considered.
    pub(crate) fn world(
        &self,
        evaluator: &mut Evaluator<'_>,
        blank: &World,
        world: &verdi_machine::World,
    ) -> Option<World> {
        let system = evaluator.system;
        let (packets, lists) = (blank.packets.clone(), blank.lists.clone());
        let mut result = World { packets, lists, ..World::default() };
        for (id, kind) in &system.members.kinds {
            let mut states = Vec::new();
            for node in &self.program.kinds[id].nodes {
                let state = world.node(node.as_u32());
                let fields = kind
                    .fields
                    .iter()
                    .map(|(field, declared)| self.value(evaluator, state.field(field), &declared.ty));
                let timers = 0..system.members.timers.len() as u32;
                let armed = timers.map(|timer| Bit::constant(state.armed().contains(&timer)));
                states.push(NodeState { fields: fields.collect::<Option<_>>()?, armed: armed.collect() });
            }
            result.nodes.push(states.into());
        }
        let none = Copies { any: Bit::FALSE, several: Bit::FALSE };
        result.copies = vec![none; result.packets.len()];
        for packet in world.packets().iter() {
            let [src, dst, body] = packet.fields() else { return None };
            let body = self.key(evaluator, body, &Ty::Message)?;
            let position = self.positions.get(&(self.node(src)?, self.node(dst)?, body))?;
            let copies = &mut result.copies[*position];
            if copies.several == Bit::TRUE {
                return None;
            }
            *copies = Copies { any: Bit::TRUE, several: copies.any };
        }
        let vars = self.program.network.vars.keys().zip(&evaluator.network.vars);
        for (id, declared) in vars {
            result.vars.push(self.value(evaluator, world.var(id), &declared.ty)?);
        }
        Some(result)
    }

    /// The values of a firing's binders.
    pub(crate) fn args(&self, evaluator: &mut Evaluator<'_>, choice: &Choice) -> Option<Vec<Value>> {
        let rule = evaluator.network.rules.get(choice.rule.as_u32() as usize)?;
        let args = choice.args.iter().zip(&rule.binders);
        args.map(|(arg, (_, ty))| match ty {
            Ty::Packet | Ty::Invocation => {
                let fields = arg.fields();
                let types: &[Ty] = if *ty == Ty::Packet {
                    &[Ty::Node, Ty::Node, Ty::Message]
                } else {
                    &[Ty::Caller, Ty::Input]
                };
                let fields = fields.iter().zip(types).map(|(field, ty)| self.value(evaluator, field, ty));
                let mut fields: Vec<Value> = fields.collect::<Option<_>>()?;
                let node = choice.args.iter().find_map(|arg| self.node(arg));
                if let (Ty::Invocation, Some(node)) = (ty, node)
                    && !reads_caller(&evaluator.system.members.kinds[node.kind])
                {
                    fields[0] = Value::int(0);
                }
                Some(Value::data(0, fields))
            }
            ty => self.value(evaluator, arg, ty),
        })
        .collect()
    }

    fn node(&self, value: &CoreValue) -> Option<Node> {
        let CoreValue::Node(node) = value else { return None };
        let info = self.program.nodes.get(verdi_core::NodeId::from_u32(*node))?;
        Some(Node { kind: KindId::from_u32(info.kind.as_u32()), at: Some(info.index) })
    }

    fn key(&self, evaluator: &Evaluator<'_>, value: &CoreValue, ty: &Ty) -> Option<Key> {
        Some(match value {
            CoreValue::Bool(value) => Key::Bool(*value),
            CoreValue::Int(value) => {
                let value = Linear::constant(*value);
                evaluator.position_of_int(&value)?;
                Key::Int(value)
            }
            CoreValue::Caller(value) => Key::Int(Linear::constant((*value).into())),
            CoreValue::Str(text) => Key::Text(text.as_ref().into()),
            CoreValue::Node(_) => Key::Node(self.node(value)?),
            CoreValue::Data(tag, fields) => {
                let types = evaluator.constructors(&evaluator.resolve(ty))?.into_iter().nth(*tag as usize)?;
                let fields = fields.iter().zip(&types).map(|(field, ty)| self.key(evaluator, field, ty));
                Key::Data(*tag, fields.collect::<Option<_>>()?)
            }
            CoreValue::List(_) | CoreValue::Set(_) | CoreValue::Map(_) => return None,
        })
    }

    fn value(&self, evaluator: &mut Evaluator<'_>, value: &CoreValue, ty: &Ty) -> Option<Value> {
        let ty = evaluator.resolve(ty);
        Some(match (value, &ty) {
            (CoreValue::Data(tag, fields), ty) => {
                let types = evaluator.constructors(ty)?.into_iter().nth(*tag as usize)?;
                let fields = fields.iter().zip(&types).map(|(field, ty)| self.value(evaluator, field, ty));
                Value::data(*tag, fields.collect::<Option<_>>()?)
            }
            (CoreValue::Set(items), Ty::Set(element)) => {
                let elements = evaluator.members_of(element, Default::default()).ok()?;
                let mut has = vec![Bit::FALSE; elements.len()];
                for item in items.iter() {
                    let key = self.key(evaluator, item, element)?;
                    has[elements.iter().position(|it| *it == key)?] = Bit::TRUE;
                }
                Value::Set(Set { elements, has, rest: OneOf::only(Rest::Empty) })
            }
            (CoreValue::Map(items), Ty::Map(key_ty, value_ty)) => {
                let keys = evaluator.members_of(key_ty, Default::default()).ok()?;
                let mut entries = vec![(Bit::FALSE, None); keys.len()];
                for (key, value) in items.iter() {
                    let key = self.key(evaluator, key, key_ty)?;
                    let value = self.value(evaluator, value, value_ty)?;
                    entries[keys.iter().position(|it| *it == key)?] = (Bit::TRUE, Some(value));
                }
                Value::Map(Map { keys, entries, rest: OneOf::only(Rest::Empty) })
            }
            (CoreValue::List(items), Ty::List(element)) => {
                let elements = evaluator.members_of(element, Default::default()).ok()?;
                let mut first = vec![(Bit::FALSE, None); evaluator.window()];
                if items.len() > first.len() {
                    return None;
                }
                for (place, item) in first.iter_mut().zip(items.iter()) {
                    *place = (Bit::TRUE, Some(self.value(evaluator, item, element)?));
                }
                let later = vec![Bit::FALSE; elements.len()];
                Value::list(List {
                    first,
                    more: Bit::FALSE,
                    elements,
                    later,
                    rest: OneOf::only(Rest::Empty),
                    tail: OneOf::only(List::NO_TAIL),
                    positions: None,
                })
            }
            (value, ty) => self.key(evaluator, value, ty)?.value(),
        })
    }
}
