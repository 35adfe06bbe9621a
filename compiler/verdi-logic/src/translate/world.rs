//! Worlds, and what code reads of them.

use super::Translator;
use super::machine::takes_machine_inputs;
use super::queues::PartOrder;
use crate::logic::{Family, Sort, Term, all, any, exists, give_up};
use crate::value::{Case, List, Part, Table, Type, Value};
use std::cell::OnceCell;
use verdi_core::PacketStore;
use verdi_hir::hir::{ExprKind, KindId, SubjectTy, Ty};

#[derive(Clone)]
pub(crate) struct World {
    /// By kind.
    pub(super) nodes: Vec<States>,
    pub(crate) vars: Vec<Value>,
    /// An element for each copy. If the network keeps a set, the number of copies means nothing.
    pub(crate) packets: Vec<Part>,
    pub(super) order: PartOrder,
    pub(crate) trace: Value,
}

/// The states of the nodes of a kind.
#[derive(Clone)]
pub(super) struct States {
    /// The variable for the node, unless it is a single one.
    pub(super) variables: Vec<Term>,
    /// The fields, and then for each timer of the system whether it is armed. Last comes the clock, if there are clocks.
    pub(super) state: Vec<Value>,
}

impl World {
    pub(crate) fn empty() -> Self {
        Self {
            nodes: Vec::new(),
            vars: Vec::new(),
            packets: Vec::new(),
            order: PartOrder::Known,
            trace: Value::unit(),
        }
    }

    pub(super) fn replace(&self, pairs: &[(Term, Term)]) -> Self {
        let each = |values: &[Value]| values.iter().map(|it| it.replace(pairs)).collect();
        let states = |it: &States| States { variables: it.variables.clone(), state: each(&it.state) };
        Self {
            nodes: self.nodes.iter().map(states).collect(),
            vars: each(&self.vars),
            packets: self
                .packets
                .iter()
                .map(|it| it.replace(pairs))
                .filter(|it| it.guard != Term::FALSE)
                .collect(),
            order: self.order,
            trace: self.trace.replace(pairs),
        }
    }

    /// `if condition { yes } else { no }`.
    pub(super) fn select(condition: Term, yes: &Self, no: &Self) -> Self {
        let states = |(yes, no): (&States, &States)| {
            let same: Vec<_> = yes.variables.iter().copied().zip(no.variables.iter().copied()).collect();
            let fields = yes
                .state
                .iter()
                .zip(&no.state)
                .map(|(yes, no)| Value::select(condition, &yes.replace(&same), no));
            States { variables: no.variables.clone(), state: fields.collect() }
        };
        let packets = [(yes, condition), (no, !condition)]
            .map(|(of, when)| of.packets.iter().map(move |it| it.only_if(when)));
        Self {
            nodes: yes.nodes.iter().zip(&no.nodes).map(states).collect(),
            vars: yes.vars.iter().zip(&no.vars).map(|(yes, no)| Value::select(condition, yes, no)).collect(),
            packets: packets.into_iter().flatten().collect(),
            order: yes.order.min(no.order),
            trace: Value::select(condition, &yes.trace, &no.trace),
        }
    }

    /// The [states](States) of each kind, after their variables.
    pub(crate) fn states(&self) -> impl Iterator<Item = (&[Term], &[Value])> {
        self.nodes.iter().map(|it| (&it.variables[..], &it.state[..]))
    }

    /// A part of the state of a node.
    pub(crate) fn read(&self, node: &Case, at: usize) -> Option<Value> {
        let States { variables, state } = self.nodes.get(node.tag as usize)?;
        let pairs: Vec<(Term, Term)> =
            variables.iter().copied().zip(node.fields.iter().map(Value::term)).collect();
        Some(state.get(at)?.replace(&pairs))
    }
}

impl Translator<'_> {
    pub(crate) fn any_world(&mut self) -> World {
        self.define_fields(self.unknown_world())
    }

    pub(super) fn unknown_world(&self) -> World {
        let (members, any) = (&self.problem.system.members, |ty: &Ty, name: &str, args: &[Term]| {
            self.ty(ty).unknown(name, args).0
        });
        let elapsed = OnceCell::new();
        let elapsed = || *elapsed.get_or_init(|| any(&Ty::Duration, "elapsed", &[]).term());
        let states = |(id, kind): (KindId, &verdi_hir::hir::Kind)| {
            let variables = self.any_node(id).variables;
            let fields =
                kind.fields.values().map(|it| any(&it.ty, &format!("{}.{}", kind.name, it.name), &variables));
            let timers = members
                .timers
                .iter()
                .map(|it| any(&Ty::Bool, &format!("{}.{}", kind.name, it.name), &variables));
            let clock = self.any_clock(id, &variables, &elapsed).map(Value::from);
            States { state: fields.chain(timers).chain(clock).collect(), variables }
        };
        World {
            nodes: members.kinds.iter().map(states).collect(),
            vars: self.variables.iter().map(|var| any(&var.ty, &var.name, &[])).collect(),
            packets: self.any_packets(),
            order: PartOrder::Known,
            trace: self.unknown(&self.trace_type(), "trace"),
        }
    }

    /// Each copy in flight is a value of a sort of its own.
    pub(super) fn any_packets(&self) -> Vec<Part> {
        let copy = Term::variable(Sort::named("packet"));
        let args = [&self.scope[..], &[copy]].concat();
        let guard = Type::Atom(Sort::Bool).unknown("in_flight", &args).0.term();
        let packets =
            Part { variables: vec![copy], guard, element: self.ty(&Ty::Packet).unknown("packet", &args).0 };
        if self.problem.system.members.messages.is_empty() { Vec::new() } else { vec![packets] }
    }

    /// For each message and each kind: that no such packet comes from it, and that none goes to it. Those of calls are among the
    /// [facts of waits](Self::facts_of_waits), if there are any.
    pub(crate) fn routes(&self, world: &World) -> Vec<Term> {
        let members = &self.problem.system.members;
        let packets: Vec<Part> = world.packets.iter().map(Part::opened).collect();
        let is_absent = |message: u32, end: usize, kind: u32| {
            let has = |packet: &Value, field: usize, tag: u32| {
                packet.field(field).case(tag).map_or(Term::FALSE, |it| it.when)
            };
            all(packets.iter().map(|it| {
                !exists(&it.variables, it.guard & has(&it.element, 2, message) & has(&it.element, end, kind))
            }))
        };
        let ends = || (0..members.kinds.len() as u32).flat_map(|kind| [(0, kind), (1, kind)]);
        (0..if self.wait_places().is_some() {
            members.first_request()
        } else {
            members.messages.len() as u32
        })
            .flat_map(|message| ends().map(move |(end, kind)| is_absent(message, end, kind)))
            .collect()
    }

    pub(super) fn trace_type(&self) -> Type {
        Type::List(self.ty(&Ty::Event).into())
    }

    pub(super) fn add_to_trace(&mut self, event: Value) {
        if self.has_subject() {
            return;
        }
        self.note_for_monitors(&event);
        let longer = self.world.trace.list().concat(&List::of(&event.ty(), &[event]));
        self.world.trace = Value::select(self.path, &longer.into(), &self.world.trace);
    }

    /// The packets as code reads them. Here waits have numbers, and answers that nobody waits for stay in flight. In a check they leave, and
    /// tickets are used again. A run of a check is a run here if nothing but the one packet that a rule draws tells these apart.
    /// Both have the same requests but for their tickets, unless equal packets are one. So properties see those, with any tickets.
    pub(super) fn seen_packets(&self) -> Vec<Part> {
        let members = &self.problem.system.members;
        if members.calls.is_empty() || self.sees_calls {
            return self.world.packets.clone();
        }
        let first = members.first_request();
        let sees_requests = !self.is_in_rule && self.problem.network.packets != PacketStore::Set;
        let is_hidden = |packet: &Part| {
            let is_hidden = |tag: u32| tag >= first && !(sees_requests && (tag - first).is_multiple_of(2));
            any(packet.element.field(2).cases().iter().filter(|it| is_hidden(it.tag)).map(|it| it.when))
        };
        let with_any_ticket = |packet: &Part| {
            let packet = packet.opened();
            let mut cases = packet.element.field(2).cases().to_vec();
            for case in cases.iter_mut().filter(|it| it.tag >= first) {
                let ty = members.messages[case.tag as usize].fields.last().map(|it| self.ty(&it.1));
                let any = ty.map(|ty| ty.unknown("ticket", &[&self.scope[..], &packet.variables].concat()).0);
                case.fields.last_mut().into_iter().zip(any).for_each(|(ticket, any)| *ticket = any);
            }
            let element =
                Value::tuple([packet.element.field(0), packet.element.field(1), Value::Data(cases.into())]);
            Part { element, ..packet }
        };
        let seen = self.world.packets.iter().map(with_any_ticket).map(|it| it.only_if(!is_hidden(&it)));
        seen.chain(self.any_packets().iter().map(|it| it.only_if(is_hidden(it)))).collect()
    }

    /// `packets`, the distinct ones, or the first ones of their queues.
    pub(super) fn packet_list(&self, which: &ExprKind) -> List {
        let (ty, packets) = (self.ty(&Ty::Packet), &self.seen_packets());
        let is_first = |(position, part): (usize, &Part)| {
            let part = part.opened();
            let args = [&self.scope[..], &part.variables].concat();
            let is_first = Type::Atom(Sort::Bool).unknown("is_first", &args).0.term();
            part.only_if(is_first & self.may_be_first(position, &part))
        };
        let parts = match which {
            ExprKind::Heads => packets.iter().enumerate().map(is_first).collect(),
            ExprKind::Packets if self.problem.network.packets != PacketStore::Set => packets.clone(),
            _ => Table::set_of(&ty, packets).keys(),
        };
        List::unordered(&ty, parts, &self.scope)
    }

    /// Removes one copy, if there is any.
    pub(super) fn remove_packet(&mut self, packet: &Value) {
        let mut packets: Vec<Part> = self.world.packets.iter().map(Part::opened).collect();
        let is_among =
            |part: &Part, values: &[Term]| all(part.variables.iter().zip(values).map(|(a, b)| a.equals(*b)));
        let is_copy = |part: &Part| part.guard & part.element.equals(packet);
        let drawn = self
            .cases
            .notes
            .drawn
            .iter()
            .flat_map(|values| (0..packets.len()).map(move |at| (at, values)))
            .find(|(at, values)| {
                let fits =
                    packets[*at].variables.iter().map(|it| it.sort()).eq(values.iter().map(|it| it.sort()));
                fits && self.cases.is_given(is_copy(&packets[*at].at(values)))
            });
        if self.problem.network.packets == PacketStore::Set {
            packets
                .iter_mut()
                .for_each(|part| *part = part.only_if(!(self.path & part.element.equals(packet))));
        } else if let Some((at, values)) = drawn {
            packets[at] = packets[at].only_if(!(self.path & is_among(&packets[at], values)));
        } else {
            let mut is_wanted = self.path;
            for part in &mut packets {
                let (is_there, family) =
                    (exists(&part.variables, is_copy(part)), Family::fresh("removed", &self.scope));
                let value = |(at, it): (usize, &Term)| family.apply(&at.to_string(), &self.scope, it.sort());
                let values: Vec<Term> = part.variables.iter().enumerate().map(value).collect();
                family.add_fact(is_there.implies(is_copy(&part.at(&values))));
                *part = part.only_if(!(is_wanted & is_there & is_among(part, &values)));
                is_wanted = is_wanted & !is_there;
            }
        }
        self.world.packets = packets;
    }

    pub(super) fn armed_timers(&self, node: &Value) -> List {
        let mut parts = Vec::new();
        for case in node.cases() {
            let kind = &self.problem.system.members.kinds[KindId::from_u32(case.tag)];
            for timer in &kind.timers {
                let armed = self.world.read(case, kind.fields.len() + *timer as usize);
                let armed = armed.unwrap_or_else(|| give_up("timers outside a world"));
                parts.push(Part::single(case.when & armed.term(), Value::data(*timer, Vec::new())));
            }
        }
        List::unordered(&self.ty(&Ty::Timer), parts, &self.scope)
    }

    /// Any list of inputs of a node with their callers, so that a proof covers all domains.
    pub(super) fn inputs(&self, node: &Value) -> Value {
        let members = &self.problem.system.members;
        node.by_case(|case| {
            let kind = &members.kinds[KindId::from_u32(case.tag)];
            let occurs = |tag: &&u32| self.proof().is_none_or(|proof| !proof.without.contains(tag));
            let inputs: Vec<&u32> = kind.inputs.iter().filter(occurs).collect();
            if inputs.is_empty() && !takes_machine_inputs(kind) {
                return List::of(&self.ty(&Ty::Invocation), &[]).into();
            }
            let own = inputs.into_iter().map(|tag| (*tag, &members.inputs[*tag as usize]));
            let input = self.variants_or(own, takes_machine_inputs(kind).then_some(SubjectTy::Input));
            self.unknown(&Type::List(Type::tuple([self.ty(&Ty::Caller), input]).into()), "inputs")
        })
    }
}
