//! What a step of time makes of each part of a world: clocks advance, countdowns run, packets grow older, and instants recede.

use super::Machine;
use crate::packets::Packets;
use crate::world::Interned;
use crate::{Choice, Fault, NodeState, World};
use std::sync::Arc;
use verdi_core::{
    Clocks, Countdown, DataStyle, FaultKind, FieldRole, Holder, Memory, Micros, NodeId, ObserverKind, Part,
    Program, Site, Ty, TyId, UNDECIDED, Value,
};

/// A slip or some ticks. It advances the clock of each node, then lets all instants count from a later one.
pub(crate) struct Aging<'a> {
    machine: &'a Machine,
    program: &'a Program,
    clocks: &'a Clocks,
    /// `None` if nothing is forgotten.
    memory: Option<&'a Memory>,
    has_instants: &'a [bool],
    slip: Option<Slip>,
    /// The time that passes.
    pub(super) passes_us: i64,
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
    /// A slip or some ticks, given the clock of each node. `None` for a program without clocks. A countdown
    /// ages correctly only if its range does not end before the last of the ticks.
    #[inline]
    pub(crate) fn aging(
        &self,
        slip: Option<Slip>,
        ticks: u64,
        mut clock: impl FnMut(u32) -> Option<i64>,
    ) -> Option<Aging<'_>> {
        let (program, has_instants) = (self.program(), &self.tables.time.as_ref()?.has_instants);
        let clocks = program.clocks.as_ref()?;
        let memory = clocks.memory.as_ref();
        let passes_us = clocks.step.checked_mul(ticks as i64)?;
        let aging = Aging { machine: self, program, clocks, memory, has_instants, slip, passes_us, shift: 0 };
        let after =
            (0..program.nodes.len() as u32).filter_map(|node| Some(clock(node)? + aging.advance(node)));
        Some(Aging { shift: memory.and(after.min()).unwrap_or(0), ..aging })
    }
}

impl Aging<'_> {
    /// How far the clock of a node advances.
    pub(crate) fn advance(&self, node: u32) -> i64 {
        self.slip.filter(|slip| slip.node == node).map_or(1, |slip| slip.steps) * self.passes_us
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
            let vars = program.network.vars.iter().zip(world.vars.value.iter());
            let vars = vars.map(|((id, var), value)| self.held(Holder::Var(id), var.ty, value));
            world.vars = interner.vars(vars.collect::<Result<_, _>>()?);
        }
        if self.changes(program.special.event) {
            for event in
                std::mem::replace(&mut world.trace, Interned { id: 0, value: Arc::default() }).value.iter()
            {
                interner.trace(&mut world.trace, self.held(Holder::History, program.special.event, event)?);
            }
        }
        if self.shift != 0 && !program.observers.is_empty() {
            let mut states = world.observers.value.to_vec();
            for ((id, observer), state) in program.observers.iter().zip(&mut states) {
                if let (ObserverKind::Monitor(monitor), Ok(state)) = (&observer.kind, state) {
                    *state = self.held(Holder::Monitor(id), monitor.state, state)?;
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
        let kind = self.program.nodes[NodeId::from_u32(node)].kind;
        let fields = self.program.kinds[kind].fields.iter().zip(&state.fields).map(|((id, field), value)| {
            let value = match field.role {
                FieldRole::Clock => {
                    return Ok(Micros::exact(Micros::of(value).us + advance - self.shift).into());
                }
                FieldRole::Countdowns | FieldRole::Deadlines | FieldRole::Notices => {
                    let run = |(key, countdown): &(Value, Value)| {
                        let late = self.clocks.late_in(&self.program.kinds[kind], field.role, key);
                        (key.clone(), self.run(field.role, Countdown::of(countdown), advance, late).into())
                    };
                    &Value::map(value.as_map().iter().map(run).collect())
                }
                _ => value,
            };
            self.held(Holder::Field(kind, id), field.ty, value)
        });
        Ok(NodeState::new(fields.collect::<Result<_, _>>()?, state.armed.clone()))
    }

    /// The clock of its node decides when a countdown is over. How late it is then counts in steps.
    fn run(&self, role: FieldRole, countdown: Countdown, advance: i64, late: Option<i64>) -> Countdown {
        // A notice ages like a packet.
        let advance = if role == FieldRole::Notices { self.passes_us } else { advance };
        let Countdown { left, slack, over } = countdown;
        let later = if countdown.is_over() { over + self.passes_us } else { 0 };
        Countdown {
            left: (left - advance).max(0),
            slack: (slack - (advance - left).max(0)).max(0),
            over: later.min(late.unwrap_or(0)),
        }
    }

    pub(crate) fn packet(&self, packet: &Value) -> Result<Value, Fault> {
        let mut fields = self.held(Holder::Packets, self.program.special.packet, packet)?.fields().to_vec();
        if let (Some(age), Some(delay)) = (fields.get_mut(3), self.clocks.delay) {
            *age = Value::Int(delay.min(age.as_int() + self.passes_us));
        }
        Ok(Value::data(0, fields))
    }

    fn held(&self, holder: Holder, ty: TyId, value: &Value) -> Result<Value, Fault> {
        self.value(&mut Site::of(holder), ty, value)
    }

    fn value(&self, site: &mut Site, ty: TyId, value: &Value) -> Result<Value, Fault> {
        if !self.changes(ty) {
            return Ok(value.clone());
        }
        Ok(match (self.program.types.get(ty), value) {
            (Ty::List(item), Value::List(items)) => {
                let items = items.iter().map(|it| self.part(site, Part::Items, *item, it));
                Value::list(items.collect::<Result<_, _>>()?)
            }
            (Ty::Set(item), Value::Set(items)) => {
                Value::set(items.iter().map(|it| self.key(site, *item, it)).collect::<Result<_, _>>()?)
            }
            (Ty::Map(key, item), Value::Map(entries)) => {
                let entry = |(at, it): &(Value, Value)| {
                    Ok((self.key(site, *key, at)?, self.part(site, Part::Items, *item, it)?))
                };
                Value::map(entries.iter().map(entry).collect::<Result<_, Fault>>()?)
            }
            (Ty::Data(id), _) if self.program.types.data(*id).style == DataStyle::Time => {
                self.instant(site, Micros::of(value)).into()
            }
            (Ty::Data(id), Value::Data(tag, fields)) => {
                let tys = &self.program.types.data(*id).ctors[*tag as usize].fields;
                let fields = tys.iter().zip(fields.iter()).zip(0..);
                let fields =
                    fields.map(|(((_, ty), it), at)| self.part(site, Part::Field(*tag, at), *ty, it));
                Value::data(*tag, fields.collect::<Result<_, _>>()?)
            }
            _ => value.clone(),
        })
    }

    fn part(&self, site: &mut Site, part: Part, ty: TyId, value: &Value) -> Result<Value, Fault> {
        site.inside(part, |site| self.value(site, ty, value))
    }

    /// An element of a set or a key of a map. None of its instants may be forgotten, because they tell it from the others.
    fn key(&self, site: &mut Site, ty: TyId, key: &Value) -> Result<Value, Fault> {
        let exact = Aging { memory: None, ..*self }.part(site, Part::Keys, ty, key)?;
        match self.part(site, Part::Keys, ty, key)? == exact {
            true => Ok(exact),
            false => Err(Fault { kind: FaultKind::Assert, span: self.clocks.span, detail: UNDECIDED.into() }),
        }
    }

    fn instant(&self, site: &Site, instant: Micros) -> Micros {
        let us = instant.us.saturating_sub(self.shift);
        match self.memory.map(|memory| memory.at(site)) {
            Some(memory) if us < -memory => {
                Micros { us: -memory - self.clocks.step, or_less: true, ..instant }
            }
            _ => Micros { us, ..instant },
        }
    }
}
