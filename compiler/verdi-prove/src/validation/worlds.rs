//! Arbitrary small values and worlds. They are made from the types of HIR, because Core has one type for all
//! nodes.

use crate::arguments::without_aliases;
use crate::instance::next;
use crate::self_test::Claimed;
use std::collections::BTreeSet;
use verdi_core::{FieldId, FieldRole, KindId, Micros, Program, Value};
use verdi_hir::hir::{self, Subject, Ty, Variant};
use verdi_hir::lower::substitute;
use verdi_machine::{Machine, NodeState, World};

/// The ints that most values have, and the units of most instants and durations.
const SMALL: [i64; 8] = [0, 0, 1, 1, 2, 2, 3, -1];

/// The most elements of a collection, and the most packets and events, that a change leads to.
const ELEMENTS_MAX: usize = 4;

/// A set of ints may be a whole range, up to a constant of at most this size.
const RANGE_MAX: i64 = 100;

/// The most types around a value.
const DEPTH_MAX: usize = 12;

/// A world that can be changed.
#[derive(Clone)]
pub(super) struct Draft {
    /// For each node its fields, and its armed timers.
    states: Vec<(Vec<Value>, Vec<u32>)>,
    vars: Vec<Value>,
    /// See [`Machine::monitor_values`].
    monitors: Vec<Value>,
    packets: Value,
    trace: Value,
}

impl Draft {
    /// Its timers and waits are due, as in a proof, and it has only some first packets and events.
    pub(super) fn of(machine: &Machine, world: &World) -> Self {
        let program = machine.program();
        let state = |node: u32| {
            let (kind, state) = (program.kind_of(node), world.node(node));
            let is_countdown = |id: FieldId| kind.own_field(FieldRole::Clock).is_some_and(|now| id > now);
            let field = |id| if is_countdown(id) { Value::map(Vec::new()) } else { state.field(id).clone() };
            (kind.fields.keys().map(field).collect(), state.armed().to_vec())
        };
        Self {
            states: (0..world.node_count()).map(state).collect(),
            vars: program.network.vars.keys().map(|id| world.var(id).clone()).collect(),
            monitors: machine.monitor_values(world),
            packets: Value::list(world.packets().iter().take(2 * ELEMENTS_MAX).cloned().collect()),
            trace: Value::list(world.trace().iter().take(ELEMENTS_MAX).cloned().collect()),
        }
    }

    /// Removes all packets that are not among some values.
    pub(super) fn with_packets_among(self, values: &[Value]) -> Self {
        let kept = self.packets.as_list().iter().filter(|it| values.contains(it)).cloned().collect();
        Self { packets: Value::list(kept), ..self }
    }

    pub(super) fn world(&self, machine: &Machine) -> Option<World> {
        let states = self.states.iter().map(|(fields, armed)| NodeState::new(fields.clone(), armed.clone()));
        let world =
            machine.any_world(states.collect(), self.packets.as_list(), &self.vars, self.trace.as_list());
        Some(machine.with_monitor_values(world.ok()?, &self.monitors))
    }

    /// The ints and microseconds in it. Code often compares one with another.
    pub(super) fn numbers(&self) -> Vec<i64> {
        let mut numbers = BTreeSet::new();
        for value in self.states.iter().flat_map(|it| &it.0).chain(&self.monitors).chain([&self.packets]) {
            for_atoms(value, &mut |it| {
                numbers.extend(if let Value::Int(number) = it { Some(*number) } else { None })
            });
        }
        numbers.into_iter().collect()
    }
}

fn for_atoms(value: &Value, visit: &mut impl FnMut(&Value)) {
    match value {
        Value::List(parts) | Value::Set(parts) => parts.iter().for_each(|it| for_atoms(it, visit)),
        Value::Data(_, parts) => parts.iter().for_each(|it| for_atoms(it, visit)),
        Value::Map(entries) => {
            entries.iter().flat_map(|it| [&it.0, &it.1]).for_each(|it| for_atoms(it, visit))
        }
        Value::Bool(_) | Value::Int(_) | Value::Str(_) | Value::Node(_) | Value::Caller(_) => visit(value),
    }
}

fn pick<'i, T>(items: &'i [T], random: &mut u64) -> Option<&'i T> {
    items.get(next(random, items.len()))
}

/// Makes the values of an instance.
pub(super) struct Generator<'g> {
    pub(super) program: &'g hir::Program,
    pub(super) system: &'g hir::System,
    pub(super) network: &'g hir::Network,
    /// The texts of the instance, and one more.
    pub(super) texts: Vec<Value>,
    /// Its ints and microseconds.
    constants: Vec<i64>,
    /// The kind of each node.
    nodes: Vec<KindId>,
    type_arguments: Vec<Ty>,
    /// No world of a proof has these.
    unmade: verdi_hir::Unmade,
    left_out: &'g [smol_str::SmolStr],
    unit_us: i64,
    keeps_trace: bool,
    /// Whether any node will do for a value of the type `Node`. A transformer's own kinds become that type.
    takes_any_node: bool,
}

/// What a value is made from.
struct Source<'s> {
    /// See [`Draft::numbers`].
    numbers: &'s [i64],
    random: &'s mut u64,
    depth: usize,
}

impl Source<'_> {
    fn below(&mut self, limit: usize) -> usize {
        next(self.random, limit)
    }
}

impl<'g> Generator<'g> {
    pub(super) fn new(
        claimed: Claimed<'g>,
        system: &'g hir::System,
        subject: &Subject,
        core: &Program,
    ) -> Self {
        let mut atoms = BTreeSet::from([Value::text(""), Value::text("other")]);
        core.consts.values().for_each(|it| for_atoms(&it.value, &mut |atom| _ = atoms.insert(atom.clone())));
        let number = |it: &Value| if let Value::Int(number) = it { Some(*number) } else { None };
        Self {
            program: claimed.program,
            system,
            unmade: verdi_hir::Unmade::of(system),
            network: &claimed.program.networks[claimed.network],
            constants: atoms.iter().filter_map(number).collect(),
            texts: atoms.into_iter().filter(|it| matches!(it, Value::Str(_))).collect(),
            nodes: core.nodes.values().map(|it| it.kind).collect(),
            type_arguments: match without_aliases(claimed.program, subject) {
                Subject::System(_, types, _) => types,
                Subject::Transformed(..) | Subject::Error => Vec::new(),
            },
            left_out: &claimed.limits.without,
            unit_us: claimed.time.unit_us,
            keeps_trace: core.keeps_trace,
            takes_any_node: !stores_own_kinds(claimed.program, system),
        }
    }

    /// The inputs that the nodes of a kind may get.
    pub(super) fn inputs_of(&self, kind: KindId) -> impl Iterator<Item = u32> {
        let members = &self.system.members;
        let inputs = members.kinds[kind].inputs.iter().copied();
        inputs.filter(|it| !self.left_out.contains(&members.inputs[*it as usize].name))
    }

    /// An input with this constructor, and its caller.
    pub(super) fn invocation(&self, input: u32, numbers: &[i64], random: &mut u64) -> Option<Value> {
        let source = &mut Source { numbers, random, depth: 0 };
        Some(Value::tuple(vec![self.value(&Ty::Caller, source)?, self.data(&Ty::Input, input, source)?]))
    }

    /// Changes a part of a world. Clocks stay, because only some differences between them are allowed.
    pub(super) fn change(&self, draft: &mut Draft, numbers: &[i64], random: &mut u64) {
        let source = &mut Source { numbers, random, depth: 0 };
        let node = source.below(self.nodes.len());
        let (kind, (fields, armed)) = (&self.system.members.kinds[self.nodes[node]], &mut draft.states[node]);
        let list = |ty: Ty| Ty::List(Box::new(ty));
        let (value, ty) = match source.below(10) {
            0 if !self.network.vars.is_empty() => {
                let at = source.below(self.network.vars.len());
                (&mut draft.vars[at], self.network.vars[at].ty.clone())
            }
            1 if !kind.timers.is_empty() => {
                *armed = BTreeSet::from_iter(kind.timers.iter().copied().filter(|_| source.below(3) > 0))
                    .into_iter()
                    .collect();
                return;
            }
            2 if self.keeps_trace => (&mut draft.trace, list(Ty::Event)),
            3 | 9 if !draft.monitors.is_empty() => {
                let at = source.below(draft.monitors.len());
                (&mut draft.monitors[at], self.system.members.monitor_variables()[at].ty.clone())
            }
            0..7 if !kind.fields.is_empty() => {
                let at = source.below(kind.fields.len());
                (&mut fields[at], kind.fields[FieldId::from_u32(at as u32)].ty.clone())
            }
            _ => (&mut draft.packets, list(Ty::Packet)),
        };
        if let Some(changed) = self.changed(value, &ty, source) {
            *value = changed;
        }
    }

    /// Changes a field of a node, unless it is a clock or a countdown, which only Core has.
    pub(super) fn change_field(
        &self,
        draft: &mut Draft,
        (node, field): (u32, FieldId),
        numbers: &[i64],
        random: &mut u64,
    ) {
        let kind = &self.system.members.kinds[self.nodes[node as usize]];
        let Some(declared) = kind.fields.get(field) else { return };
        let value = &mut draft.states[node as usize].0[field.as_u32() as usize];
        if let Some(changed) = self.changed(value, &declared.ty, &mut Source { numbers, random, depth: 0 }) {
            *value = changed;
        }
    }

    /// Changes the message of each packet, or sometimes its sender.
    pub(super) fn change_packets(&self, draft: &mut Draft, numbers: &[i64], random: &mut u64) {
        let source = &mut Source { numbers, random, depth: 0 };
        let mut packets = Vec::new();
        for packet in draft.packets.as_list().iter() {
            let mut parts = packet.fields().to_vec();
            if source.below(4) == 0 {
                parts[0] = Value::Node(source.below(self.nodes.len()) as u32);
            } else if let Some(message) = self.changed(&parts[2], &Ty::Message, source) {
                parts[2] = message;
            }
            packets.push(Value::tuple(parts));
        }
        draft.packets = Value::list(packets);
    }

    /// A value that is like another one.
    fn changed(&self, value: &Value, ty: &Ty, source: &mut Source<'_>) -> Option<Value> {
        match (value, ty) {
            _ if source.below(5) == 0 => self.value(ty, source),
            (Value::Bool(truth), _) => Some(Value::Bool(!truth)),
            (Value::List(elements), Ty::List(ty)) => {
                Some(Value::list(self.changed_list(elements, ty, source)?))
            }
            (Value::Set(elements), Ty::Set(ty)) => Some(Value::set(self.changed_list(elements, ty, source)?)),
            (Value::Map(entries), Ty::Map(..)) => {
                let pairs =
                    Vec::from_iter(entries.iter().map(|it| Value::tuple(vec![it.0.clone(), it.1.clone()])));
                Some(map_of(&self.changed_list(&pairs, &Ty::Tuple(ty.parts().cloned().collect()), source)?))
            }
            (Value::Data(tag, fields), _)
                if let Some(types) = self.fields(ty, *tag).filter(|it| !it.is_empty()) =>
            {
                let (mut fields, at) = (fields.to_vec(), source.below(types.len()));
                fields[at] = self.changed(&fields[at], &types[at], source)?;
                Some(Value::data(*tag, fields))
            }
            _ => self.value(ty, source),
        }
    }

    fn changed_list(&self, elements: &[Value], ty: &Ty, source: &mut Source<'_>) -> Option<Vec<Value>> {
        let (mut elements, at) = (elements.to_vec(), source.below(elements.len()));
        match source.below(6) {
            _ if elements.is_empty() => elements.push(self.value(ty, source)?),
            0 | 1 if elements.len() < ELEMENTS_MAX => elements.push(self.value(ty, source)?),
            2 if elements.len() < ELEMENTS_MAX => elements.push(elements[at].clone()),
            0..4 => _ = elements.remove(at),
            _ => elements[at] = self.changed(&elements[at], ty, source)?,
        }
        Some(elements)
    }

    /// `None` if the type has no value, or if this one would be too deep.
    fn value(&self, ty: &Ty, source: &mut Source<'_>) -> Option<Value> {
        let source = &mut Source { depth: source.depth + 1, numbers: source.numbers, random: source.random };
        Some(match ty {
            _ if source.depth > DEPTH_MAX => return None,
            Ty::Bool => Value::Bool(source.below(2) == 0),
            Ty::Int => Value::Int(self.number(1, source)?),
            Ty::Time | Ty::Duration => Micros::exact(self.number(self.unit_us, source)?).into(),
            Ty::Str => pick(&self.texts, source.random)?.clone(),
            Ty::Caller => Value::Caller(source.below(2) as u32),
            Ty::Node if self.takes_any_node => Value::Node(source.below(self.nodes.len()) as u32),
            Ty::Kind(_, kind) => {
                let nodes = Vec::from_iter((0..).zip(&self.nodes).filter(|it| it.1 == kind).map(|it| it.0));
                Value::Node(*pick(&nodes, source.random)?)
            }
            Ty::Set(element) if **element == Ty::Int && source.below(8) == 0 => {
                let end = self.number(1, source).filter(|it| *it <= RANGE_MAX)?;
                Value::set((0..end).map(Value::Int).collect())
            }
            Ty::List(element) => Value::list(self.elements(element, source)),
            Ty::Set(element) => Value::set(self.elements(element, source)),
            Ty::Map(..) => map_of(&self.elements(&Ty::Tuple(ty.parts().cloned().collect()), source)),
            Ty::Param(param) => {
                let position = self.system.type_params.iter().position(|it| it == param)?;
                self.value(self.type_arguments.get(position)?, source)?
            }
            Ty::Packet => {
                let [src, dst] = [(); 2].map(|()| Value::Node(source.below(self.nodes.len()) as u32));
                Value::tuple(vec![src, dst, self.value(&Ty::Message, source)?])
            }
            _ => {
                let is_unmade = |tag: u32| match ty {
                    Ty::Data(id, _) => self.unmade.contains(hir::CtorRef::Data(*id, tag)),
                    _ => *ty == Ty::Message && self.unmade.contains(hir::CtorRef::Message(tag)),
                };
                let tags = (0..).take_while(|tag| self.fields(ty, *tag).is_some());
                let tags = Vec::from_iter(tags.filter(|tag| !is_unmade(*tag)));
                self.data(ty, *pick(&tags, source.random)?, source)?
            }
        })
    }

    /// A small multiple of a unit, or one that is next to a constant or to a number of the world.
    fn number(&self, unit: i64, source: &mut Source<'_>) -> Option<i64> {
        let known = match source.below(4) {
            0 => pick(&self.constants, source.random),
            1 => pick(source.numbers, source.random),
            _ => None,
        };
        match known.filter(|it| *it % unit == 0) {
            Some(known) => known.checked_add([0, 0, unit, -unit][source.below(4)]),
            None => pick(&SMALL, source.random)?.checked_mul(unit),
        }
    }

    fn elements(&self, ty: &Ty, source: &mut Source<'_>) -> Vec<Value> {
        let most = if source.depth > 2 { ELEMENTS_MAX - 1 } else { ELEMENTS_MAX };
        (0..source.below(most)).filter_map(|_| self.value(ty, source)).collect()
    }

    fn data(&self, ty: &Ty, tag: u32, source: &mut Source<'_>) -> Option<Value> {
        let fields = self.fields(ty, tag)?.into_iter().map(|ty| self.value(&ty, source));
        Some(Value::data(tag, fields.collect::<Option<_>>()?))
    }

    /// The types of the fields of a constructor. `None` if the type has no such constructor.
    fn fields(&self, ty: &Ty, tag: u32) -> Option<Vec<Ty>> {
        let members = &self.system.members;
        let of = |variants: &[Variant]| -> Option<Vec<Ty>> {
            Some(variants.get(tag as usize)?.fields.iter().map(|it| it.1.clone()).collect())
        };
        match (ty, tag) {
            (Ty::Tuple(fields), 0) => Some(fields.clone()),
            (Ty::Data(id, args), _) => {
                let declared = &self.program.types[*id];
                let args = declared.params.iter().copied().zip(args.iter().cloned()).collect();
                Some(of(&declared.ctors)?.iter().map(|it| substitute(it, &args)).collect())
            }
            (Ty::Message, _) => of(&members.messages),
            (Ty::Input, _) => of(&members.inputs),
            (Ty::Output, _) => of(&members.outputs),
            (Ty::Timer, _) => members.timers.get(tag as usize).map(|_| Vec::new()),
            (Ty::Packet, 0) => Some(vec![Ty::Node, Ty::Node, Ty::Message]),
            (Ty::Invocation, 0) => Some(vec![Ty::Caller, Ty::Input]),
            (Ty::Event, 0) => Some(vec![Ty::Node, Ty::Caller, Ty::Input]),
            (Ty::Event, 1) => Some(vec![Ty::Node, Ty::Caller, Ty::Output]),
            _ => None,
        }
    }
}

fn map_of(pairs: &[Value]) -> Value {
    Value::map(pairs.iter().map(|it| (it.fields()[0].clone(), it.fields()[1].clone())).collect())
}

/// Whether a transformer of a system has several kinds of nodes, and stores or sends the nodes of one of
/// them.
fn stores_own_kinds(program: &hir::Program, system: &hir::System) -> bool {
    let Some((id, subject)) = system.transformed else { return false };
    let members = &program.transformers[id].members;
    let types = program.types.values().flat_map(|it| &it.ctors);
    let variants = types.chain(&members.messages).chain(&members.inputs).chain(&members.outputs);
    let fields = members.kinds.values().flat_map(|kind| kind.fields.values().map(|it| &it.ty));
    let mut types = variants.flat_map(|it| it.fields.iter().map(|it| &it.1)).chain(fields);
    members.kinds.len() > 1 && types.any(|ty| is_or_has_kind(ty, id))
        || stores_own_kinds(program, &program.systems[subject])
}

fn is_or_has_kind(ty: &Ty, transformer: hir::TransformerId) -> bool {
    matches!(ty, Ty::Wrapper(of, _) if *of == transformer)
        || ty.parts().any(|it| is_or_has_kind(it, transformer))
}
