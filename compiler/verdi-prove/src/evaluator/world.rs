//! Worlds: the states of the nodes that are considered, the packets between them, and the network's variables.

use super::totals::Change;
use super::{Evaluator, Result, combinations};
use crate::arithmetic::Linear;
use crate::bit::Bit;
use crate::circuit::Solution;
use crate::value::{Key, Node, Value};
use crate::work::POLL_EVERY;
use std::cell::RefCell;
use std::collections::BTreeSet;
use std::rc::Rc;
use verdi_core::{KindId, PacketStore};
use verdi_hir::hir::{Code, CtorRef, Effect, Event, EventClass, Expr, ExprKind, PatternKind, Ty, Variant};
use verdi_hir::visit::Visitor;

/// The most values of a message or input that are considered one by one.
const ROWS_MAX: usize = 10_000;

/// The state of a node.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct NodeState {
    pub(crate) fields: Vec<Value>,
    /// Whether each timer of the system is armed.
    pub(crate) armed: Vec<Bit>,
}

/// A packet between nodes that are considered.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Packet {
    pub(crate) src: Node,
    pub(crate) dst: Node,
    pub(crate) message: u32,
    pub(crate) fields: Vec<Key>,
}

/// How many copies of a packet are in flight: none, one, or more.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Copies {
    pub(crate) any: Bit,
    pub(crate) several: Bit,
}

impl Packet {
    pub(crate) fn value(&self) -> Value {
        let body = Value::data(self.message, self.fields.iter().map(Key::value).collect());
        Value::data(0, vec![Value::node(self.src), Value::node(self.dst), body])
    }
}

/// A world.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct World {
    /// By kind and position. Worlds are copied much more often than changed.
    pub(crate) nodes: Vec<Rc<[NodeState]>>,
    pub(crate) packets: Rc<Vec<Packet>>,
    /// For each packet.
    pub(crate) copies: Vec<Copies>,
    /// What was sent and taken since the start, or since the world before a step, if totals depend on it.
    pub(crate) changes: Vec<Change>,
    pub(crate) vars: Vec<Value>,
    /// The elements of each parameter that has one for each node of a kind. Empty for others.
    pub(crate) lists: Vec<Vec<Value>>,
}

/// A message that nodes of one kind send to nodes of another.
pub(crate) type Route = (u32, KindId, KindId);

impl World {
    pub(crate) fn node(&self, node: Node) -> Option<&NodeState> {
        self.nodes[node.kind.as_u32() as usize].get(node.at? as usize)
    }

    pub(crate) fn node_mut(&mut self, node: Node) -> Option<&mut NodeState> {
        Rc::make_mut(&mut self.nodes[node.kind.as_u32() as usize]).get_mut(node.at? as usize)
    }

    /// The world in a solution.
    pub(crate) fn within(&self, solution: &Solution) -> Self {
        self.map(&|bit| Bit::constant(solution.value(bit)), &|int| int.within(&solution.ints))
    }

    /// The same world where other truth values and ints take the place of its own.
    pub(crate) fn map(&self, bit: &dyn Fn(Bit) -> Bit, int: &dyn Fn(&Linear) -> Linear) -> Self {
        let state = |state: &NodeState| NodeState {
            fields: state.fields.iter().map(|field| field.map(bit, int)).collect(),
            armed: state.armed.iter().map(|it| bit(*it)).collect(),
        };
        let packet = |packet: &Packet| Packet {
            fields: packet.fields.iter().map(|field| field.map(int)).collect(),
            ..packet.clone()
        };
        Self {
            nodes: self.nodes.iter().map(|nodes| nodes.iter().map(state).collect()).collect(),
            packets: Rc::new(self.packets.iter().map(packet).collect()),
            copies: self
                .copies
                .iter()
                .map(|it| Copies { any: bit(it.any), several: bit(it.several) })
                .collect(),
            changes: Vec::new(),
            vars: self.vars.iter().map(|var| var.map(bit, int)).collect(),
            lists: self
                .lists
                .iter()
                .map(|list| list.iter().map(|element| element.map(bit, int)).collect())
                .collect(),
        }
    }

    /// The truth values that make it up.
    pub(crate) fn bits(&self) -> BTreeSet<Bit> {
        let found = RefCell::new(BTreeSet::new());
        let note = |bit: Bit| {
            found.borrow_mut().insert(bit);
            bit
        };
        self.map(&note, &Linear::clone);
        found.into_inner()
    }
}

impl Evaluator<'_> {
    /// The packets that can be in flight between the nodes that are considered.
    pub(crate) fn packets(&mut self, routes: &BTreeSet<Route>) -> Result<Rc<Vec<Packet>>> {
        let mut packets = Vec::new();
        for (message, from, to) in routes {
            let variant = &self.system.members.messages[*message as usize];
            let rows = self.field_values(variant)?;
            for (src, _) in self.nodes(*from) {
                for (dst, _) in self.nodes(*to) {
                    self.poll()?;
                    let packet =
                        |fields: &Vec<Key>| Packet { src, dst, message: *message, fields: fields.clone() };
                    packets.extend(rows.iter().map(packet));
                }
            }
        }
        Ok(Rc::new(packets))
    }

    /// The values that the fields of a message or an input can have together.
    pub(crate) fn field_values(&mut self, variant: &Variant) -> Result<Vec<Vec<Key>>> {
        let parts = variant.fields.iter().map(|(_, ty)| self.universe(ty, variant.span));
        let parts: Vec<Rc<Vec<Key>>> = parts.collect::<Result<_>>()?;
        match combinations(parts.iter().map(|part| part.as_slice()), ROWS_MAX) {
            Some(rows) => Ok(rows),
            None => self.refuse(variant.span, "a message or input with so many values"),
        }
    }

    /// Any world.
    pub(crate) fn any_world(&mut self, routes: &BTreeSet<Route>) -> Result<World> {
        let packets = self.packets(routes)?;
        let mut world = World { packets: Rc::clone(&packets), lists: self.lists(), ..World::default() };
        for (id, kind) in &self.system.members.kinds {
            let mut states = Vec::new();
            for (_, exists) in self.nodes(id) {
                self.path = exists;
                let fields = kind.fields.values().map(|field| self.any(&field.ty, field.span, 0));
                let fields = fields.collect::<Result<_>>()?;
                let timers = 0..self.system.members.timers.len() as u32;
                let armed =
                    timers.map(
                        |timer| if kind.timers.contains(&timer) { self.circuit.fresh() } else { Bit::FALSE },
                    );
                states.push(NodeState { fields, armed: armed.collect() });
                self.path = Bit::TRUE;
            }
            world.nodes.push(states.into());
        }
        for (position, packet) in (0_u64..).zip(packets.iter()) {
            if position.is_multiple_of(POLL_EVERY) {
                self.poll()?;
            }
            let any = self.circuit.fresh();
            let mut nodes = vec![packet.src, packet.dst];
            packet.fields.iter().for_each(|field| field.nodes(&mut |node| nodes.push(node)));
            for node in nodes {
                let exists = self.exists(node);
                self.circuit.require_any(&[!any, exists]);
            }
            let several =
                if self.network.packets == PacketStore::Set { Bit::FALSE } else { self.free_if(any) };
            world.copies.push(Copies { any, several });
        }
        for var in &self.network.vars {
            let value = self.any(&var.ty, var.init.body.span, 0)?;
            world.vars.push(value);
        }
        Ok(world)
    }

    /// The initial world, after all `on start` handlers.
    pub(crate) fn initial_world(&mut self, routes: &BTreeSet<Route>) -> Result<World> {
        let packets = self.packets(routes)?;
        let copies = vec![Copies { any: Bit::FALSE, several: Bit::FALSE }; packets.len()];
        self.world = World { packets, copies, lists: self.lists(), ..World::default() };
        for (id, kind) in &self.system.members.kinds {
            let mut states = Vec::new();
            for (node, exists) in self.nodes(id) {
                self.node = Some(node);
                let fields = self.when(exists, |this| {
                    kind.fields.values().map(|field| this.code(&field.init, Vec::new())).collect()
                })?;
                states.push(NodeState { fields, armed: self.periodic(id) });
            }
            self.world.nodes.push(states.into());
        }
        self.node = None;
        let vars = self.network.vars.iter().map(|var| self.code(&var.init, Vec::new()));
        self.world.vars = vars.collect::<Result<_>>()?;
        for id in self.system.members.kinds.keys() {
            for (node, exists) in self.nodes(id) {
                self.when(exists, |this| this.event(node, EventClass::Start, None, Vec::new()))?;
            }
        }
        Ok(std::mem::take(&mut self.world))
    }

    /// For each timer whether it is armed at the start: the `every` timers of the kind are.
    pub(crate) fn periodic(&self, kind: KindId) -> Vec<Bit> {
        let members = &self.system.members;
        let timers = members.timers.iter().enumerate();
        timers
            .map(|(position, timer)| {
                Bit::constant(timer.every && members.kinds[kind].timers.contains(&(position as u32)))
            })
            .collect()
    }
}

/// Which messages can be in flight between which kinds of nodes.
pub(crate) fn routes(members: &verdi_hir::hir::Members) -> BTreeSet<Route> {
    let mut routes = BTreeSet::new();
    loop {
        let before = routes.len();
        for (kind, declared) in &members.kinds {
            for handler in &declared.handlers {
                let sources = match &handler.event {
                    Event::Message(pattern, from) => {
                        let matched = |message: u32| match &pattern.kind {
                            PatternKind::Ctor(CtorRef::Message(it), _) => *it == message,
                            _ => true,
                        };
                        let known = routes.iter().filter(|(message, src, dst): &&Route| {
                            *dst == kind && matched(*message) && from.is_none_or(|from| from == *src)
                        });
                        known.map(|(_, src, _)| *src).collect()
                    }
                    _ => BTreeSet::new(),
                };
                let source = handler.code.params.first().copied();
                let mut found = Sends { members, kind, source, sources, routes: Vec::new() };
                found.visit_code(&handler.code);
                routes.extend(found.routes);
            }
            for procedure in declared.procs.values() {
                let mut found =
                    Sends { members, kind, source: None, sources: BTreeSet::new(), routes: Vec::new() };
                found.visit_code(&procedure.code);
                routes.extend(found.routes);
            }
        }
        if routes.len() == before {
            return routes;
        }
    }
}

/// Finds what a body sends.
struct Sends<'a> {
    members: &'a verdi_hir::hir::Members,
    kind: KindId,
    /// The variable with the source of the message that is handled, and the kinds that it can be of.
    source: Option<verdi_hir::hir::LocalId>,
    sources: BTreeSet<KindId>,
    routes: Vec<Route>,
}

impl Sends<'_> {
    fn add(&mut self, message: &Expr, to: &Expr) {
        let messages: Vec<u32> = match &message.kind {
            ExprKind::Make(CtorRef::Message(message), _) => vec![*message],
            _ => (0..self.members.messages.len() as u32).collect(),
        };
        let mut ty = &to.ty;
        while let Ty::List(element) | Ty::Set(element) = ty {
            ty = element;
        }
        let kinds: Vec<KindId> = match (&to.kind, ty) {
            (_, Ty::Kind(_, kind)) => vec![*kind],
            (ExprKind::Local(local), _) if Some(*local) == self.source => {
                self.sources.iter().copied().collect()
            }
            _ => self.members.kinds.keys().collect(),
        };
        for message in messages {
            self.routes.extend(kinds.iter().map(|to| (message, self.kind, *to)));
        }
    }
}

impl Visitor for Sends<'_> {
    fn visit_code(&mut self, code: &Code) {
        self.walk_code(code);
    }

    fn visit_stmt(&mut self, stmt: &verdi_hir::hir::Stmt) {
        if let Effect::Send(message, to) = stmt.kind.effect() {
            self.add(message, to);
        }
        self.walk_stmt(stmt);
    }
}
