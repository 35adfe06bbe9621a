//! The first shapes. The machine makes the first worlds with numbers, and their instants then become terms.

use super::Graph;
use crate::Reason;
use crate::code::term::{Difference, Term, has_terms};
use crate::finding::Finding;
use crate::shape::Successor;
use crate::work::Halt;
use crate::zone::{NOW, Source, Ticks, Zone};
use std::cell::Cell;
use std::sync::Arc;
use verdi_core::{DataStyle, Micros, Program, Ty, TyId, Value};
use verdi_machine::{Choice, Effect, Fault, Model, NodeState, World, WorldParts};

/// A way in which runs begin.
#[derive(Clone)]
pub(crate) struct Start {
    /// The step of [`Program::start`], if there is one.
    pub(crate) choice: Option<Choice>,
    pub(crate) successor: Successor,
    /// Whether a node gives an output as it starts.
    pub(crate) has_outputs: bool,
}

impl Start {
    pub(crate) fn zone(&self) -> Zone {
        Zone::all(1).mapped(&self.successor.sources)
    }
}

impl Graph<'_, '_> {
    /// The starts in which the clocks have some offsets. One of them must be 0.
    pub(crate) fn starts(&mut self, offsets: &[Ticks]) -> Result<Vec<Start>, Halt> {
        let mut starts = Vec::new();
        for (path, result) in
            self.code.paths(self.code.clocks.span, self.work, || self.first_world(offsets))?
        {
            let (choice, world, has_outputs) =
                result.map_err(|fault| crate::Obstacle { span: fault.span, reason: Reason::FailedStart })?;
            self.known.extend(path.flags.into_iter().map(Finding::Milestone));
            self.first_fields.insert(self.machine.declared_fields(&world));

            let horizon = self.ticks_max.map(|ticks| Source::exact(NOW, ticks));
            let added = self.with_terms(world.parts()).and_then(|it| self.shapes.add(it, None, horizon));
            let successor = added.map_err(|reason| self.code.obstacle(reason))?;
            starts.push(Start { choice, successor, has_outputs });
        }
        Ok(starts)
    }

    fn first_world(&self, offsets: &[Ticks]) -> Result<(Option<Choice>, World, bool), Fault> {
        let world = self.machine.initial()?;
        let Some(rule) = self.program.start.filter(|_| !self.machine.has_started(&world)) else {
            return Ok((None, world, false));
        };

        // With skew, the step chooses the offsets before anything else.
        let unset = Cell::new(if self.code.clocks.skew > 0 { offsets } else { &[] });
        let pick = |_: TyId, among: &[Value]| {
            let [offset, rest @ ..] = unset.get() else { return self.code.pick(among) };
            unset.set(rest);
            Some(Micros::exact(offset * self.code.clocks.step).into())
        };
        let step = self.machine.step_picking(&world, &Choice { rule, args: Vec::new() }, &pick);

        let has_outputs =
            step.ran.iter().flat_map(|it| &it.effects).any(|it| matches!(it, Effect::Output { .. }));
        Ok((Some(step.choice), step.after?, has_outputs))
    }

    /// No packet has arrived yet, so each instant comes from the clock of the node that holds or has sent it.
    fn with_terms(&self, mut world: WorldParts) -> Result<WorldParts, Reason> {
        let program = self.program;
        let of_node = |node: u32| Instants { program, clock: self.is_loose().then_some(node) };
        for (node, state) in (0..).zip(&mut world.nodes) {
            let fields = program.kind_of(node).fields.iter();
            let fields = fields.map(|(id, field)| of_node(node).to_terms(field.ty, state.field(id)));
            *state = Arc::new(NodeState::new(fields.collect::<Result<_, _>>()?, state.armed().to_vec()));
        }
        for packet in &mut world.packets {
            *packet = of_node(packet.fields()[0].as_node()).to_terms(program.special.packet, packet)?;
        }

        let vars = program.network.vars.values().map(|var| var.ty).zip(&mut world.vars);
        let events = world.trace.iter_mut().map(|event| (program.special.event, event));
        let observers = program.observers.values().zip(&mut world.observers);
        let monitors = observers.filter_map(|(it, state)| Some((it.monitor()?.state, state.as_mut().ok()?)));
        for (ty, value) in vars.chain(events).chain(monitors) {
            *value = Instants { program, clock: None }.to_terms(ty, value)?;
        }
        Ok(world)
    }
}

/// The instants of one clock.
#[derive(Clone, Copy)]
struct Instants<'a> {
    program: &'a Program,
    /// Given if the clock is loose.
    clock: Option<u32>,
}

impl Instants<'_> {
    fn to_terms(self, ty: TyId, value: &Value) -> Result<Value, Reason> {
        let types = &self.program.types;
        let as_key = |ty: TyId, key: &Value| {
            Some(self.to_terms(ty, key)?).filter(|it| !has_terms(it)).ok_or(Reason::Key)
        };
        Ok(match (types.get(ty), value) {
            _ if self.program.is_ticket(ty) => value.clone(),
            _ if types.style(ty) == Some(DataStyle::Time) => {
                let clocks = Difference { plus: self.clock, minus: None };
                let term = Term { us: Micros::of(value).us, clocks, ..Term::now() };
                Value::tuple(vec![term.into(), Value::Int(0), Value::Int(0)])
            }
            (Ty::List(item), Value::List(items)) => {
                Value::list(items.iter().map(|it| self.to_terms(*item, it)).collect::<Result<_, _>>()?)
            }
            (Ty::Set(item), Value::Set(items)) => {
                Value::set(items.iter().map(|it| as_key(*item, it)).collect::<Result<_, _>>()?)
            }
            (Ty::Map(key, item), Value::Map(entries)) => {
                let entries =
                    entries.iter().map(|(at, it)| Ok((as_key(*key, at)?, self.to_terms(*item, it)?)));
                Value::map(entries.collect::<Result<_, Reason>>()?)
            }
            (Ty::Data(id), Value::Data(tag, fields)) => {
                let fields = types.data(*id).ctors[*tag as usize].fields.iter().zip(fields.iter());
                Value::data(
                    *tag,
                    fields.map(|((_, ty), it)| self.to_terms(*ty, it)).collect::<Result<_, _>>()?,
                )
            }
            _ => value.clone(),
        })
    }
}
