//! Events at nodes: which handler runs, and what it and the event change.

use super::totals::Effect;
use super::world::Copies;
use super::{Evaluator, Result};
use crate::bit::Bit;
use crate::value::{Node, Value};
use verdi_core::{Durability, PacketStore};
use verdi_hir::hir::{Event, EventClass, Expr, Handler};

impl Evaluator<'_> {
    /// Runs the handler of an event at a node that is considered. `args` are the parameters of handlers of this class.
    pub(crate) fn event(
        &mut self,
        node: Node,
        class: EventClass,
        timer: Option<u32>,
        args: Vec<Value>,
    ) -> Result<()> {
        let before = self.node.replace(node);
        self.subject.begin_event();
        let system = self.system;
        let handlers: Vec<&Handler> = system.members.kinds[node.kind]
            .handlers
            .iter()
            .filter(|handler| match handler.event {
                Event::Timeout(of) => class == EventClass::Timeout && of == timer,
                _ => handler.event.class() == class,
            })
            .collect();
        let result = self.handle(&handlers, &args);
        self.node = before;
        result
    }

    /// Runs the first handler that takes the event.
    fn handle(&mut self, handlers: &[&Handler], args: &[Value]) -> Result<()> {
        let Some((handler, others)) = handlers.split_first() else { return Ok(()) };
        let outer = std::mem::replace(&mut self.locals, vec![None; handler.code.locals.len()]);
        for (param, arg) in handler.code.params.iter().zip(args) {
            self.locals[param.as_u32() as usize] = Some(arg.clone());
        }
        let mut takes = match &handler.event {
            Event::Input(pattern) => self.matches(pattern, &args[1])?,
            Event::Message(pattern, from) => {
                let of_kind = match (from, &args[0]) {
                    (Some(kind), Value::Node(nodes)) => {
                        let of_kind = nodes.0.iter().filter(|(node, _)| node.kind == *kind);
                        let of_kind: Vec<Bit> = of_kind.map(|(_, when)| *when).collect();
                        self.circuit.any(of_kind)
                    }
                    _ => Bit::TRUE,
                };
                let matches = self.matches(pattern, &args[1])?;
                self.circuit.and(of_kind, matches)
            }
            Event::Start | Event::Timeout(_) | Event::Reboot => Bit::TRUE,
        };
        if let Some(guard) = &handler.guard
            && takes != Bit::FALSE
        {
            let holds = self.when(takes, |this| this.expr(guard))?.as_bool();
            takes = self.circuit.and(takes, holds);
        }
        if takes != Bit::FALSE {
            let returned = std::mem::replace(&mut self.returned, Bit::FALSE);
            let path = self.path;
            self.path = self.circuit.and(path, takes);
            self.expr(&handler.code.body)?;
            self.path = path;
            self.returned = returned;
        }
        self.locals = outer;
        if takes == Bit::TRUE {
            return Ok(());
        }
        let path = self.path;
        self.path = self.circuit.and(path, !takes);
        let result = self.handle(others, args);
        self.path = path;
        result
    }

    /// A timer expires.
    pub(crate) fn expire(&mut self, node: Node, timer: u32) -> Result<()> {
        if !self.system.members.timers[timer as usize].every {
            self.arm(node, timer, Bit::FALSE);
        }
        self.event(node, EventClass::Timeout, Some(timer), Vec::new())
    }

    /// Which timers of a node are armed.
    pub(crate) fn armed_timers(&mut self, node: &Expr) -> Result<Vec<(u32, Bit)>> {
        let Value::Node(nodes) = self.expr(node)? else { return self.refuse(node.span, "these timers") };
        let mut armed: Vec<(u32, Bit)> = Vec::new();
        for (node, when) in nodes.0 {
            for timer in &self.system.members.kinds[node.kind].timers {
                let here = match self.world.node(node) {
                    Some(state) => state.armed[*timer as usize],
                    None => self.circuit.fresh(),
                };
                let here = self.circuit.and(when, here);
                match armed.iter_mut().find(|(known, _)| known == timer) {
                    Some((_, known)) => *known = self.circuit.or(*known, here),
                    None => armed.push((*timer, here)),
                }
            }
        }
        Ok(armed)
    }

    /// Arms or disarms a timer.
    pub(crate) fn arm(&mut self, node: Node, timer: u32, armed: Bit) {
        let path = self.path;
        if let Some(state) = self.world.node_mut(node) {
            let before = state.armed[timer as usize];
            state.armed[timer as usize] = self.circuit.select(path, armed, before);
        }
    }

    /// A node loses its volatile state and its timers.
    pub(crate) fn crash(&mut self, node: Node) -> Result<()> {
        let system = self.system;
        let before = self.node.replace(node);
        for (field, declared) in &system.members.kinds[node.kind].fields {
            if declared.durability == Durability::Volatile {
                let value = self.code(&declared.init, Vec::new())?;
                self.write_field(node, field.as_u32() as usize, &value);
            }
        }
        self.node = before;
        for timer in 0..system.members.timers.len() as u32 {
            self.arm(node, timer, Bit::FALSE);
        }
        Ok(())
    }

    /// A node restarts: its `every` timers are armed.
    pub(crate) fn reboot(&mut self, node: Node) -> Result<()> {
        for (timer, periodic) in self.periodic(node.kind).into_iter().enumerate() {
            if periodic == Bit::TRUE {
                self.arm(node, timer as u32, Bit::TRUE);
            }
        }
        self.event(node, EventClass::Reboot, None, Vec::new())
    }

    pub(crate) fn write_field(&mut self, node: Node, field: usize, value: &Value) {
        let path = self.path;
        if let Some(state) = self.world.node_mut(node) {
            state.fields[field] = Value::select(&mut self.circuit, path, value, &state.fields[field]);
        }
    }

    /// Puts a message in flight to each of these nodes.
    pub(crate) fn send(&mut self, message: &Value, to: &[(Node, Bit)]) {
        let (Some(src), Value::Data(message)) = (self.node, message) else { return };
        if self.sent_ints {
            for field in message.0.iter().flat_map(|((_, fields), _)| fields) {
                if let Value::Int(choice) = field {
                    choice.0.iter().for_each(|(int, _)| self.consider_int(int));
                }
            }
        }
        let packets = std::rc::Rc::clone(&self.world.packets);
        let mut covered = vec![Bit::FALSE; to.len()];
        for (position, packet) in packets.iter().enumerate() {
            if packet.src != src {
                continue;
            }
            let Some(target) = to.iter().position(|(node, _)| *node == packet.dst) else { continue };
            let Some(((_, fields), when)) = message.0.iter().find(|((tag, _), _)| *tag == packet.message)
            else {
                continue;
            };
            let mut sent = self.circuit.and(*when, to[target].1);
            sent = self.circuit.and(sent, self.path);
            for (field, key) in fields.iter().zip(&packet.fields) {
                if sent == Bit::FALSE {
                    break;
                }
                let same = self.is_key(field, key);
                sent = self.circuit.and(sent, same);
            }
            if sent != Bit::FALSE {
                self.add_copy(position, sent);
                covered[target] = self.circuit.or(covered[target], sent);
            }
        }
        for ((node, when), covered) in to.iter().zip(covered) {
            let here = self.circuit.and(self.path, *when);
            let here = self.circuit.and(here, !covered);
            self.note_sent(&Value::Data(message.clone()), *node, here, Effect::Sent);
        }
    }

    /// Adds a copy of a packet where a condition holds.
    pub(crate) fn add_copy(&mut self, position: usize, when: Bit) {
        let Copies { any, several } = self.world.copies[position];
        let is_set = self.network.packets == PacketStore::Set;
        let new = if is_set { self.circuit.and(when, !any) } else { when };
        self.note_change(position, Effect::Sent, new);
        let more = if is_set {
            Bit::FALSE
        } else {
            self.subject.copy_changes(position, true, when);
            let again = self.circuit.and(any, when);
            if self.exact && self.has_totals {
                // An instance has at most two copies.
                let third = self.circuit.and(several, when);
                self.exceed_if(third);
            }
            self.circuit.or(several, again)
        };
        self.world.copies[position] = Copies { any: self.circuit.or(any, when), several: more };
    }

    /// Removes a copy. Of several, one or more are left.
    pub(crate) fn remove_copy(&mut self, position: usize, when: Bit) {
        let Copies { any, several } = self.world.copies[position];
        self.subject.copy_changes(position, false, when);
        let taken = self.circuit.and(any, when);
        self.note_change(position, Effect::Taken, taken);
        let left = self.circuit.select(when, several, any);
        let still = if self.exact && self.has_totals { Bit::FALSE } else { self.free_if(several) };
        let still = self.circuit.select(when, still, several);
        self.world.copies[position] = Copies { any: left, several: still };
    }
}
