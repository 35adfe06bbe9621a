//! What a step of time makes of each part of a world: clocks advance, countdowns run, packets grow older, and instants recede.

use super::Machine;
use crate::packets::Packets;
use crate::world::Interned;
use crate::{Choice, Fault, NodeState, World};
use std::sync::Arc;
use verdi_core::{
    COUNTDOWNS, Clocks, Countdown, DEADLINES, DataStyle, FaultKind, Micros, NOW, ObserverKind, Program, Ty,
    TyId, UNDECIDED, Value,
};

/// One tick or slip. It advances the clock of each node, and then lets all instants count from a later one.
pub(crate) struct Aging<'a> {
    machine: &'a Machine,
    program: &'a Program,
    clocks: &'a Clocks,
    has_instants: &'a [bool],
    slip: Option<Slip>,
    /// The instant from which all count afterwards.
    pub(crate) shift: i64,
}

/// In a slip, the clock of one node advances by another number of steps than one.
#[derive(Clone, Copy)]
pub(crate) struct Slip {
    node: u32,
    steps: i64,
}

impl Slip {
    /// That of a step of time. `None` for a tick.
    pub(crate) fn of(choice: &Choice) -> Option<Self> {
        let [node, steps] = &choice.args[..] else { return None };
        Some(Self { node: node.as_node(), steps: steps.as_int() })
    }
}

impl Machine {
    /// A tick or a slip, given the clock of each node. `None` for a program without clocks.
    #[inline]
    pub(crate) fn aging(
        &self,
        slip: Option<Slip>,
        mut clock: impl FnMut(u32) -> Option<i64>,
    ) -> Option<Aging<'_>> {
        let (program, has_instants) = (self.program(), &self.tables.time.as_ref()?.has_instants);
        let clocks = program.clocks.as_ref()?;
        let aging = Aging { machine: self, program, clocks, has_instants, slip, shift: 0 };
        let after =
            (0..program.nodes.len() as u32).filter_map(|node| Some(clock(node)? + aging.advance(node)));
        Some(Aging { shift: clocks.memory.and(after.min()).unwrap_or(0), ..aging })
    }
}

impl Aging<'_> {
    /// How far the clock of a node advances.
    pub(crate) fn advance(&self, node: u32) -> i64 {
        self.slip.filter(|slip| slip.node == node).map_or(1, |slip| slip.steps) * self.clocks.step
    }

    pub(super) fn world(&self, world: &mut World) -> Result<(), Fault> {
        for (slot, node) in world.nodes.iter_mut().zip(0..) {
            *slot = self.machine.tables.interner.state(self.state(node, &slot.value)?);
        }
        if self.changes_packets() {
            let before = std::mem::replace(&mut world.packets, Packets::new(self.program.network.packets));
            for packet in before.all().iter() {
                self.machine.put(world, self.packet(packet)?);
            }
        }
        self.records(world)
    }

    pub(crate) fn changes_packets(&self) -> bool {
        self.clocks.delay.is_some() || self.changes(self.program.special.packet)
    }

    /// Ages the network's variables, the history and the monitors.
    pub(crate) fn records(&self, world: &mut World) -> Result<(), Fault> {
        let (program, interner) = (self.program, &self.machine.tables.interner);
        if program.network.vars.values().any(|var| self.changes(var.ty)) {
            let vars = program.network.vars.values().zip(world.vars.value.iter());
            world.vars =
                interner.vars(vars.map(|(var, value)| self.value(var.ty, value)).collect::<Result<_, _>>()?);
        }
        if self.changes(program.special.event) {
            for event in
                std::mem::replace(&mut world.trace, Interned { id: 0, value: Arc::default() }).value.iter()
            {
                interner.trace(&mut world.trace, self.value(program.special.event, event)?);
            }
        }
        if self.shift != 0 && !program.observers.is_empty() {
            let mut states = world.observers.value.to_vec();
            for (observer, state) in program.observers.values().zip(&mut states) {
                if let (ObserverKind::Monitor(monitor), Ok(state)) = (&observer.kind, state) {
                    *state = self.value(monitor.state, state)?;
                }
            }
            world.observers = interner.observers(states);
        }
        Ok(())
    }

    fn changes(&self, ty: TyId) -> bool {
        self.shift != 0 && self.has_instants[ty.as_u32() as usize]
    }

    pub(crate) fn state(&self, node: u32, state: &NodeState) -> Result<NodeState, Fault> {
        let advance = self.advance(node);
        let fields = self.program.kind_of(node).fields.values().zip(&state.fields).map(|(field, value)| {
            let value = match &*field.name {
                NOW => return Ok(Micros::exact(Micros::of(value).us + advance - self.shift).into()),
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

    pub(crate) fn packet(&self, packet: &Value) -> Result<Value, Fault> {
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
            Aging { clocks: &Clocks { memory: None, needs_all_instants: None, ..*self.clocks }, ..*self }
                .value(ty, key)?;
        match self.value(ty, key)? == exact {
            true => Ok(exact),
            false => Err(Fault { kind: FaultKind::Assert, span: self.clocks.span, detail: UNDECIDED.into() }),
        }
    }

    fn instant(&self, instant: Micros) -> Micros {
        let us = instant.us.saturating_sub(self.shift);
        match self.clocks.memory {
            Some(memory) if us < -memory => {
                Micros { us: -memory - self.clocks.step, or_less: true, ..instant }
            }
            _ => Micros { us, ..instant },
        }
    }
}
