//! What a step of time makes of each part of a world: clocks advance, countdowns run, packets grow older, and instants recede.

use super::Machine;
use crate::packets::Packets;
use crate::world::Interned;
use crate::{Fault, NodeState, World};
use rustc_hash::FxHashMap;
use std::hash::Hash;
use std::sync::{Arc, PoisonError, RwLock};
use verdi_core::{
    COUNTDOWNS, Clocks, Countdown, DEADLINES, DataStyle, FaultKind, Micros, NOW, ObserverKind, Program, Ty,
    TyId, UNDECIDED, Value,
};

/// The tables for the passing of time.
#[derive(Debug)]
pub(crate) struct Aging {
    /// By type: whether its values may contain instants.
    has_instants: Vec<bool>,
    /// By the kind and the id of a state, the advance of its clock, and the shift.
    states: Cache<(u32, u32, i64, i64), Interned<NodeState>>,
    /// By the id of a packet, and the shift.
    packets: Cache<(u32, i64), (Value, u32)>,
}

#[derive(Debug)]
struct Cache<K, V>(RwLock<FxHashMap<K, V>>);

impl<K: Hash + Eq, V: Clone> Cache<K, V> {
    /// Without a key, nothing is kept.
    fn get_or(&self, key: Option<K>, find: impl FnOnce() -> Result<V, Fault>) -> Result<V, Fault> {
        let Some(key) = key else { return find() };
        if let Some(known) = self.0.read().unwrap_or_else(PoisonError::into_inner).get(&key) {
            return Ok(known.clone());
        }
        let found = find()?;
        self.0.write().unwrap_or_else(PoisonError::into_inner).insert(key, found.clone());
        Ok(found)
    }
}

/// Makes instants count from a later one.
struct Shift<'a> {
    program: &'a Program,
    clocks: &'a Clocks,
    has_instants: &'a [bool],
    by: i64,
}

impl Aging {
    pub(super) fn of(program: &Program) -> Option<Self> {
        program.clocks.as_ref()?;
        let has_instants = program.types.all().map(|ty| program.types.has_instants(ty)).collect();
        Some(Self { has_instants, states: Cache(RwLock::default()), packets: Cache(RwLock::default()) })
    }

    /// Advances the clock of each node, and then lets all instants count from `by`.
    pub(super) fn age(
        &self,
        machine: &Machine,
        world: &mut World,
        advance: impl Fn(u32) -> i64,
        by: i64,
    ) -> Result<(), Fault> {
        let (program, interner) = (machine.program(), &machine.tables.interner);
        let Some(clocks) = &program.clocks else { return Ok(()) };
        let shift = Shift { program, clocks, has_instants: &self.has_instants, by };
        for ((slot, info), node) in world.nodes.iter_mut().zip(program.nodes.values()).zip(0..) {
            let key = interner.has_ids().then_some((info.kind.as_u32(), slot.id, advance(node), by));
            *slot = self
                .states
                .get_or(key, || Ok(interner.state(shift.state(node, &slot.value, advance(node))?)))?;
        }
        if clocks.delay.is_some() || shift.changes(program.special.packet) {
            let mut older = Vec::with_capacity(world.packet_count() as usize);
            world.packets.each(&mut |packet, id| {
                let key = interner.has_ids().then_some((id, by));
                older.push(self.packets.get_or(key, || Ok(interner.packet(shift.packet(packet)?))));
            });
            world.packets = Packets::new(program.network.packets);
            for packet in older {
                let (packet, id) = packet?;
                if program.ordered.is_some() {
                    machine.put(world, packet)
                } else {
                    world.packets.add(packet, id)
                }
            }
        }
        if program.network.vars.values().any(|var| shift.changes(var.ty)) {
            let vars = program.network.vars.values().zip(world.vars.value.iter());
            world.vars =
                interner.vars(vars.map(|(var, value)| shift.value(var.ty, value)).collect::<Result<_, _>>()?);
        }
        if shift.changes(program.special.event) {
            for event in
                std::mem::replace(&mut world.trace, Interned { id: 0, value: Arc::default() }).value.iter()
            {
                interner.trace(&mut world.trace, shift.value(program.special.event, event)?);
            }
        }
        if by != 0 && !program.observers.is_empty() {
            let mut states = world.observers.value.to_vec();
            for (observer, state) in program.observers.values().zip(&mut states) {
                if let (ObserverKind::Monitor(monitor), Ok(state)) = (&observer.kind, state) {
                    *state = shift.value(monitor.state, state)?;
                }
            }
            world.observers = interner.observers(states);
        }
        Ok(())
    }
}

impl Shift<'_> {
    fn changes(&self, ty: TyId) -> bool {
        self.by != 0 && self.has_instants[ty.as_u32() as usize]
    }

    fn state(&self, node: u32, state: &NodeState, advance: i64) -> Result<NodeState, Fault> {
        let fields = self.program.kind_of(node).fields.values().zip(&state.fields).map(|(field, value)| {
            let value = match &*field.name {
                NOW => return Ok(Micros::exact(Micros::of(value).us + advance - self.by).into()),
                COUNTDOWNS | DEADLINES => {
                    let run = |(key, countdown): &(Value, Value)| {
                        (key.clone(), self.run(Countdown::of(countdown), advance).into())
                    };
                    &Value::map(value.as_map().iter().map(run).collect())
                }
                _ => value,
            };
            self.value(field.ty, value)
        });
        Ok(NodeState::new(fields.collect::<Result<_, _>>()?, state.armed.clone()))
    }

    /// The clock of its node decides when a countdown is over. How late it is then counts in steps.
    fn run(&self, countdown: Countdown, advance: i64) -> Countdown {
        let Countdown { left, slack, over } = countdown;
        let later = if countdown.is_over() { over + self.clocks.step } else { 0 };
        Countdown {
            left: (left - advance).max(0),
            slack: (slack - (advance - left).max(0)).max(0),
            over: later.min(self.clocks.late.unwrap_or(0)),
        }
    }

    fn packet(&self, packet: &Value) -> Result<Value, Fault> {
        let mut fields = self.value(self.program.special.packet, packet)?.fields().to_vec();
        if let (Some(age), Some(delay)) = (fields.get_mut(3), self.clocks.delay) {
            *age = Value::Int(delay.min(age.as_int() + self.clocks.step));
        }
        Ok(Value::data(0, fields))
    }

    fn value(&self, ty: TyId, value: &Value) -> Result<Value, Fault> {
        if !self.changes(ty) {
            return Ok(value.clone());
        }
        Ok(match (self.program.types.get(ty), value) {
            (Ty::List(item), Value::List(items)) => {
                Value::list(items.iter().map(|it| self.value(*item, it)).collect::<Result<_, _>>()?)
            }
            (Ty::Set(item), Value::Set(items)) => {
                Value::set(items.iter().map(|it| self.key(*item, it)).collect::<Result<_, _>>()?)
            }
            (Ty::Map(key, item), Value::Map(entries)) => {
                let entry = |(at, it): &(Value, Value)| Ok((self.key(*key, at)?, self.value(*item, it)?));
                Value::map(entries.iter().map(entry).collect::<Result<_, _>>()?)
            }
            (Ty::Data(id), _) if self.program.types.data(*id).style == DataStyle::Time => {
                self.instant(Micros::of(value)).into()
            }
            (Ty::Data(id), Value::Data(tag, fields)) => {
                let tys = &self.program.types.data(*id).ctors[*tag as usize].fields;
                let fields = tys.iter().zip(fields.iter()).map(|((_, ty), field)| self.value(*ty, field));
                Value::data(*tag, fields.collect::<Result<_, _>>()?)
            }
            _ => value.clone(),
        })
    }

    /// An element of a set or a key of a map. None of its instants may be forgotten, because they tell it from the others.
    fn key(&self, ty: TyId, key: &Value) -> Result<Value, Fault> {
        let exact =
            Shift { clocks: &Clocks { memory: None, needs_all_instants: None, ..*self.clocks }, ..*self }
                .value(ty, key)?;
        match self.value(ty, key)? == exact {
            true => Ok(exact),
            false => Err(Fault { kind: FaultKind::Assert, span: self.clocks.span, detail: UNDECIDED.into() }),
        }
    }

    fn instant(&self, instant: Micros) -> Micros {
        let us = instant.us.saturating_sub(self.by);
        match self.clocks.memory {
            Some(memory) if us < -memory => {
                Micros { us: -memory - self.clocks.step, or_less: true, ..instant }
            }
            _ => Micros { us, ..instant },
        }
    }
}
