//! An instance that an engine runs, and what its nodes, values and steps are in the translation.
//!
//! For an ordinary system, the two differ only in their form. Around any subject, a transformer has one kind
//! of node, and only its own fields and timers. The values of the subject are numbers, and its inputs,
//! timeouts and effects are inputs.

use super::model::{Model, Numbers, all_until_false};
use crate::agreement::Sample;
use crate::logic::{Head, Sort, Substitution, Term};
use crate::solver::work::Work;
use crate::transformer::{AnySubject, Input, NODE, VALUE, reads_timers};
use crate::translate::{OF_MACHINE, Translator, World, first_caller, place, string};
use crate::value::{Type, Value};
use smol_str::SmolStr;
use verdi_core::{PacketStore, Value as Known};
use verdi_hir::hir::{KindId, Program, System, Ty};

/// A system with its nodes and arguments, as an engine runs it. Its instants and durations are microseconds.
#[derive(Clone, Copy, Debug)]
pub struct Instance<'i> {
    /// The program that it is of.
    pub program: &'i Program,
    /// The system that is translated, or the translated transformer around a subject.
    pub system: &'i System,
    /// The number of nodes of each kind.
    pub counts: &'i [usize],
    /// The value of each parameter.
    pub arguments: &'i [Known],
    /// The texts in its code.
    pub texts: &'i [Known],
}

/// A world of an instance.
#[derive(Clone, Debug)]
pub struct Observed {
    /// All but its history.
    pub sample: Sample,
    /// Its history, if the engine keeps it.
    pub trace: Option<Known>,
}

/// A step of an instance.
#[derive(Clone, Debug)]
pub struct Firing {
    /// The name of its rule. `None` if time passes.
    pub rule: Option<SmolStr>,
    /// What the rule has drawn.
    pub drawn: Vec<Known>,
    /// The node at which a timer has fired, and the timer.
    pub timeout: Option<(u32, u32)>,
    /// What the subject of a transformer has returned, if it was called once.
    pub effects: Option<Effects>,
}

/// A value of `S.Effects`.
#[derive(Clone, Debug)]
pub struct Effects {
    /// The node of the subject.
    pub node: u32,
    /// The elements of each field.
    pub fields: Vec<Vec<Known>>,
}

/// The position of a rule of the translation, or `None` if time passes, and what it draws.
pub(super) type Drawing = (Option<usize>, Vec<Known>);

/// A world with encoded values.
pub(super) struct Encoded {
    /// A value for each of the [slots](Encoding::slots). `None` if the instance has none.
    slots: Vec<Option<Known>>,
    packets: Vec<Known>,
}

pub(super) struct Encoding<'e> {
    translator: &'e Translator<'e>,
    subject: Option<&'e AnySubject>,
    instance: Instance<'e>,
    /// For each node: its kind in the instance, and its kind and index in the translation.
    nodes: Vec<(KindId, KindId, i64)>,
    numbers: Numbers,
}

impl<'e> Encoding<'e> {
    pub(super) fn new(
        translator: &'e Translator<'e>,
        subject: Option<&'e AnySubject>,
        instance: Instance<'e>,
    ) -> Self {
        let mut nodes = Vec::new();
        for (kind, count) in instance.system.members.kinds.keys().zip(instance.counts) {
            let (own, first) =
                if subject.is_some() { (KindId::from_u32(NODE), nodes.len()) } else { (kind, 0) };
            nodes.extend((first..first + count).map(|index| (kind, own, index as i64)));
        }
        Self { translator, subject, instance, nodes, numbers: Numbers::default() }
    }

    /// A model with the nodes, the arguments and the texts of the instance.
    pub(super) fn model<'w>(&self, work: &'w Work<'w>) -> Model<'w> {
        let (translator, mut model) = (self.translator, Model::new(work, self.numbers.clone()));
        let mut values = vec![(first_caller(), Known::Caller(0))];
        values.extend(self.instance.texts.iter().map(|it| (string(it.as_str()), it.clone())));
        // The parameters of a transformer follow those of its subject.
        let skipped = self.inner().map_or(0, |it| it.params.len());
        values.extend(
            translator.params.iter().cloned().zip(self.instance.arguments[skipped..].iter().cloned()),
        );
        for kind in translator.problem.system.members.kinds.keys() {
            let count = self.nodes.iter().filter(|it| it.1 == kind).count() as i64;
            let Some(node) = translator.any_node(kind).variables.pop().filter(|_| count > 0) else {
                continue;
            };
            model.sizes.insert(node.sort(), count);
            let position = Term::variable(Sort::Int);
            for index in (0..count).map(Term::int) {
                model.define_term(node.sort().index(node), index, &[(node, index)]);
                model.define_term(node.sort().nth(position), index, &[(position, index)]);
            }
            values.push((translator.nodes(kind).len().into(), Known::Int(count)));
        }
        for (value, known) in values {
            let Some(known) = self.value(&known, &value.ty()) else { continue };
            model.define(&value, &known, &[]);
            let has_value = model.is(&value, &known, &[]);
            model.require(has_value);
        }
        model.complete();
        model
    }

    /// The subject, if a transformer was translated without it.
    fn inner(&self) -> Option<&'e System> {
        let (_, inner) = self.instance.system.transformed?;
        self.translator.problem.system.transformed.is_none().then(|| &*self.instance.program.systems[inner])
    }

    /// A value of the engine with a number for each value that can only be compared, with a kind and an index
    /// for each node, and with a map for each set. `None` if the type lacks it.
    pub(super) fn value(&self, known: &Known, ty: &Type) -> Option<Known> {
        let number = || Known::Int(self.numbers.of(known));
        let is_of_subject = || self.subject.is_some() && *ty == self.type_of_kind(VALUE);
        Some(match (ty, known) {
            (Type::Atom(Sort::Bool), Known::Bool(_)) | (Type::Atom(Sort::Int), Known::Int(_)) => {
                known.clone()
            }
            (Type::Atom(Sort::Opaque(_)), _) => number(),
            (Type::Data(_), _) if is_of_subject() => Known::data(VALUE, vec![number()]),
            (Type::Data(kinds), Known::Node(node)) => {
                let (_, kind, index) = self.nodes[*node as usize];
                Known::data(
                    kind.as_u32(),
                    kinds.get(&kind.as_u32())?.iter().map(|_| Known::Int(index)).collect(),
                )
            }
            (Type::Data(constructors), Known::Data(tag, fields)) => {
                // The last fields of a wait may be ghost variables, which are not compared.
                let types = constructors.get(tag).filter(|it| it.len() >= fields.len())?;
                Known::data(
                    *tag,
                    fields.iter().zip(types).map(|(it, ty)| self.value(it, ty)).collect::<Option<_>>()?,
                )
            }
            (Type::List(ty), Known::List(elements)) => Known::list(self.values(elements, ty)?),
            (Type::Table(key, _), Known::Set(keys)) => {
                Known::map(self.values(keys, key)?.into_iter().map(|it| (it, Known::unit(0))).collect())
            }
            (Type::Table(key, value), Known::Map(entries)) => {
                let entries = entries.iter().map(|it| self.value(&it.0, key).zip(self.value(&it.1, value)));
                Known::map(entries.collect::<Option<_>>()?)
            }
            _ => return None,
        })
    }

    fn values(&self, values: &[Known], ty: &Type) -> Option<Vec<Known>> {
        values.iter().map(|it| self.value(it, ty)).collect()
    }

    fn type_of_kind(&self, kind: u32) -> Type {
        self.translator.any_node(KindId::from_u32(kind)).element.ty()
    }

    pub(super) fn packets_of_subject(&self, packets: &[Known]) -> Option<Vec<Known>> {
        self.values(packets, &Type::tuple([NODE, NODE, VALUE].map(|it| self.type_of_kind(it))))
    }

    /// The parts of a world but its packets: the state of each node, the variables, and the history.
    fn slots<'w>(&self, world: &'w World) -> Vec<(Substitution, &'w Value)> {
        let (kinds, mut slots) = (Vec::from_iter(world.states()), Vec::new());
        for (_, kind, index) in &self.nodes {
            let (variables, state) = kinds[kind.as_u32() as usize];
            let env: Substitution = variables.iter().map(|it| (*it, Term::int(*index))).collect();
            slots.extend(state.iter().map(|value| (env.clone(), value)));
        }
        slots.extend(world.vars.iter().chain([&world.trace]).map(|value| (Vec::new(), value)));
        slots
    }

    /// `any` is an arbitrary world of the translation. `None` if that cannot be this one.
    pub(super) fn world(&self, any: &World, Observed { sample, trace }: &Observed) -> Option<Encoded> {
        let (problem, of_instance) = (self.translator.problem, &self.instance.system.members);
        let mut values: Vec<Option<&Known>> = Vec::new();
        for ((kind, translated, _), state) in self.nodes.iter().zip(&sample.states) {
            let fields = &of_instance.kinds[*kind].fields;
            let position = |name: &SmolStr| fields.values().position(|it| it.name == *name);
            let own = problem.system.members.kinds[*translated].fields.values();
            values.extend(own.map(|field| state.get(position(&field.name)?)));
            let timers = &state[fields.len()..][..of_instance.timers.len()];
            values.extend((0..problem.system.members.timers.len()).map(|at| timers.get(at)));
            values.extend(problem.time.clocks.map(|_| state.last()));
        }
        // The ghost state of a proof follows, or around a subject the monitors of that.
        let known = &sample.vars[..problem.variables().len().min(sample.vars.len())];
        values.extend((0..any.vars.len()).map(|at| known.get(at)));
        values.push(trace.as_ref().filter(|_| self.inner().is_none()));
        let slots = values.into_iter().zip(self.slots(any)).map(|(known, (_, value))| match known {
            Some(known) => self.value(known, &value.ty()).map(Some),
            None => Some(None),
        });
        let packets = self.values(&sample.packets, &self.translator.ty(&Ty::Packet))?;
        Some(Encoded { slots: slots.collect::<Option<_>>()?, packets })
    }

    /// Without slips, a clock is its first value plus the time that has elapsed.
    pub(super) fn define_first_clocks(&self, model: &mut Model<'_>, world: &Encoded) {
        let members = &self.translator.problem.system.members;
        if self.translator.problem.time.clocks.is_none_or(|it| it.slips) {
            return;
        }
        let mut slots = world.slots.iter();
        let mut clock = |kind: KindId| {
            let clock = slots.nth(members.kinds[kind].fields.len() + members.timers.len());
            clock.and_then(Option::as_ref).map_or(0, Known::as_int)
        };
        let clocks = Vec::from_iter(self.nodes.iter().map(|it| clock(it.1)));
        let least = clocks.iter().copied().min().unwrap_or(0);
        for ((_, kind, index), clock) in self.nodes.iter().zip(clocks) {
            let variables = self.translator.any_node(*kind).variables;
            let env: Substitution = variables.iter().map(|it| (*it, Term::int(*index))).collect();
            let parts = self.translator.first_clock(*kind, &variables).map(|it| it.subterms(|_| true));
            let ahead = parts.into_iter().flatten().find(|it| matches!(it.node().head, Head::Apply(_)));
            ahead.into_iter().for_each(|it| model.define_term(it, Term::int(clock - least), &env));
        }
    }

    /// Defines what is unknown of a world.
    pub(super) fn define(&self, model: &mut Model<'_>, world: &World, known: &Encoded) {
        for ((env, value), known) in self.slots(world).into_iter().zip(&known.slots) {
            known.iter().for_each(|known| model.define(value, known, &env));
        }
    }

    /// Defines the packets of an arbitrary world.
    pub(super) fn define_packets(&self, model: &mut Model<'_>, any: &World, known: &Encoded) {
        model.copies = known.packets.len() as i64;
        for part in &any.packets {
            let copy = |(at, packet): (i64, &Known)| {
                (vec![(part.variables[0], Term::int(at))], part.element.clone(), packet.clone())
            };
            model.define_part(part, &[], |_| (0..).zip(&known.packets).map(copy).collect());
            if self.translator.has_packet_order() {
                for at in (0..model.copies).map(Term::int) {
                    model.define_term(place(part.variables[0]), at, &[(part.variables[0], at)]);
                }
            }
        }
    }

    /// The ground formula that a world is a known one.
    pub(super) fn is(&self, model: &mut Model<'_>, world: &World, known: &Encoded) -> Term {
        let counted = self.translator.problem.network.packets != PacketStore::Set;
        let packets = model.has_elements(&world.packets, &known.packets, counted, &[]);
        let slots = self.slots(world).into_iter().zip(&known.slots);
        let slots = slots.filter_map(|((env, value), known)| Some(model.is(value, known.as_ref()?, &env)));
        all_until_false([packets].into_iter().chain(slots))
    }

    /// A world of a transformer around any subject. `None` if its packets are not known.
    pub(super) fn read(&self, model: &mut Model<'_>, world: &World) -> Option<Encoded> {
        let mut slots = Vec::from_iter(self.slots(world).iter().map(|(env, value)| model.read(value, env)));
        // A field is one function for all nodes, so it is defined for all or for none.
        let width = world.states().next()?.1.len();
        for field in 0..width {
            let of_nodes = || (0..self.nodes.len()).map(|node| node * width + field);
            if of_nodes().any(|at| slots[at].is_none()) {
                of_nodes().for_each(|at| slots[at] = None);
            }
        }
        let mut packets = model.read_elements(&world.packets, &[])?;
        if self.translator.problem.network.packets == PacketStore::Set {
            packets.sort();
            packets.dedup();
        }
        Some(Encoded { slots, packets })
    }

    /// The firings of the translation, of which one has to allow a step from a world. `None` if no proof
    /// covers it.
    pub(super) fn firings(&self, before: &Observed, firing: &Firing) -> Option<Vec<Drawing>> {
        let Some(name) = &firing.rule else { return Some(vec![(None, Vec::new())]) };
        let own_timers = self.translator.problem.system.members.timers.len() as u32;
        if let Some((subject, (node, timer))) =
            self.subject.zip(firing.timeout).filter(|it| it.1.1 >= own_timers)
        {
            // No run has a thread that resumes at a node which is down, but an arbitrary world may.
            let down = subject.down.and_then(|at| before.sample.vars.get(at));
            if down
                .is_some_and(|down| matches!(down, Known::Set(nodes) if nodes.contains(&Known::Node(node))))
            {
                return None;
            }
            let firings = self.inputs_like(Input::Timeout, node, &Known::unit(timer - own_timers));
            return Some(firings).filter(|it| !it.is_empty() && subject.allows_timers());
        }
        let (position, rule) = self.translator.rules().enumerate().find(|it| it.1.name == *name)?;
        if self.subject.is_some_and(|it| !it.allows_timers())
            && reads_timers(self.translator.problem.program, rule)
            && self.has_armed_timer_of_subject(before)
        {
            return None;
        }
        let input = rule.binders.iter().position(|it| it.1 == Ty::Invocation);
        let (Some(at), Some(inner)) = (input, self.inner()) else {
            return Some(vec![(Some(position), firing.drawn.clone())]);
        };
        let [caller, input] = [0, 1].map(|field| &firing.drawn[at].fields()[field]);
        let of_subject = |tag: u32| Known::data(tag, vec![input.clone()]);
        let inputs = match (input.tag().checked_sub(inner.members.inputs.len() as u32), self.subject) {
            (Some(own), _) => vec![Known::data(own, input.fields().to_vec())],
            (None, Some(subject)) => subject.tags(Input::OfSubject).map(of_subject).collect(),
            (None, None) => vec![of_subject(OF_MACHINE)],
        };
        let with = |input: Known| {
            let mut drawn = firing.drawn.clone();
            drawn[at] = Known::tuple(vec![caller.clone(), input]);
            (Some(position), drawn)
        };
        Some(Vec::from_iter(inputs.into_iter().map(with))).filter(|it| !it.is_empty())
    }

    fn has_armed_timer_of_subject(&self, world: &Observed) -> bool {
        let (members, own) =
            (&self.instance.system.members, self.translator.problem.system.members.timers.len());
        self.nodes.iter().zip(&world.sample.states).any(|((kind, ..), state)| {
            state[members.kinds[*kind].fields.len()..][own..members.timers.len()].contains(&Known::Bool(true))
        })
    }

    /// For each element of a field of the effects: the firings that may handle it.
    pub(super) fn effects(&self, effects: &Effects, field: u32) -> Vec<Vec<Drawing>> {
        let elements = effects.fields[field as usize].iter();
        elements.map(|it| self.inputs_like(Input::Effect(field), effects.node, it)).collect()
    }

    /// The firings that give a node an input which stands for something. Their rule is the last.
    fn inputs_like(&self, input: Input, node: u32, payload: &Known) -> Vec<Drawing> {
        let rule = self.translator.problem.network.rules.len().checked_sub(1);
        let drawn = |tag| {
            let invocation = Known::tuple(vec![Known::Caller(0), Known::data(tag, vec![payload.clone()])]);
            (rule, vec![Known::Node(node), invocation])
        };
        self.subject.iter().flat_map(|it| it.tags(input)).map(drawn).collect()
    }
}
