//! What a proof knows of a world of an instance, of which it considers only a part.

use crate::arithmetic::Linear;
use crate::bit::Bit;
use crate::evaluator::Evaluator;
use crate::evaluator::world::World;
use crate::value::{Key, List, Node, OneOf, Value};
use std::collections::BTreeMap;
use verdi_core::{KindId, NodeId, Program, Value as CoreValue};
use verdi_hir::hir::Ty;

/// The first int that is chosen lies below this one.
const FIRST_INT_MAX: usize = 5;

/// The nodes and ints of an instance that a proof considers.
pub(super) struct Names<'p> {
    program: &'p Program,
    /// For each kind the positions of those that are considered.
    considered: BTreeMap<KindId, Vec<u32>>,
    /// The ints in the values that are named, and those that were chosen besides.
    named_ints: Vec<i64>,
    chosen_ints: Vec<i64>,
}

impl<'p> Names<'p> {
    /// Those in some values come first, in this order. A proof has to be right whichever others it considers, so `choose` picks them: it
    /// returns a number below the one that it is given.
    pub(super) fn new(
        program: &'p Program,
        evaluator: &Evaluator<'_>,
        named: &[CoreValue],
        choose: &mut dyn FnMut(usize) -> usize,
    ) -> Self {
        let mut names =
            Self { program, considered: BTreeMap::new(), named_ints: Vec::new(), chosen_ints: Vec::new() };
        named.iter().for_each(|value| names.add_parts_of(value));
        for (node, info) in &program.nodes {
            if evaluator.space(info.kind).closed || choose(2) == 0 {
                names.add(node.as_u32());
            }
        }
        for (kind, nodes) in &mut names.considered {
            nodes.truncate(evaluator.space(*kind).exists.len());
        }
        let others = (choose(FIRST_INT_MAX) as i64..).filter(|int| !names.named_ints.contains(int));
        names.chosen_ints = others.take(evaluator.ints().len()).collect();
        names
    }

    /// Whether the ints that are considered are the chosen ones, but for the first ones, which a firing names.
    pub(super) fn has_ints(&self, evaluator: &mut Evaluator<'_>, named: usize) -> Bit {
        let others = evaluator.ints().to_vec().into_iter().skip(named).zip(&self.chosen_ints);
        let same: Vec<Bit> =
            others.map(|(int, chosen)| evaluator.equal_ints(&int, &Linear::constant(*chosen))).collect();
        evaluator.circuit.all(same)
    }

    fn add_parts_of(&mut self, value: &CoreValue) {
        match value {
            CoreValue::Node(node) => self.add(*node),
            CoreValue::Int(int) => self.named_ints.push(*int),
            CoreValue::Caller(caller) => self.named_ints.push((*caller).into()),
            CoreValue::Data(_, fields) => fields.iter().for_each(|field| self.add_parts_of(field)),
            _ => {}
        }
    }

    fn add(&mut self, node: u32) {
        let info = &self.program.nodes[NodeId::from_u32(node)];
        let known = self.considered.entry(KindId::from_u32(info.kind.as_u32())).or_default();
        if !known.contains(&info.index) {
            known.push(info.index);
        }
    }

    fn node(&self, node: u32) -> Node {
        let info = &self.program.nodes[NodeId::from_u32(node)];
        let kind = KindId::from_u32(info.kind.as_u32());
        let at = self.considered.get(&kind).and_then(|known| known.iter().position(|it| *it == info.index));
        Node { kind, at: at.map(|at| at as u32) }
    }
}

impl Evaluator<'_> {
    /// Whether a world is that of an instance.
    pub(super) fn is_world(&mut self, world: &World, known: &verdi_machine::World, names: &Names<'_>) -> Bit {
        let system = self.system;
        let mut same = Vec::new();
        for (id, kind) in &system.members.kinds {
            let nodes = &names.program.kinds[id].nodes;
            let considered = names.considered.get(&id).map_or(&[][..], Vec::as_slice);
            let space = self.space(id).clone();
            same.push(self.equal_ints(&space.count, &Linear::constant(nodes.len() as i64)));
            for (at, exists) in space.exists.iter().enumerate() {
                let Some(index) = considered.get(at) else {
                    same.push(!*exists);
                    continue;
                };
                same.push(*exists);
                same.push(self.equal_ints(&space.index[at], &Linear::constant((*index).into())));
                let state = known.node(nodes[*index as usize].as_u32());
                let own = &world.nodes[id.as_u32() as usize][at];
                for ((field, declared), value) in kind.fields.iter().zip(&own.fields) {
                    same.push(self.describes(value, state.field(field), &declared.ty, names));
                }
                for (timer, armed) in own.armed.iter().enumerate() {
                    same.push(if state.armed().contains(&(timer as u32)) { *armed } else { !*armed });
                }
            }
        }
        let packets = known.packets();
        for (packet, copies) in world.packets.iter().zip(&world.copies) {
            let value = packet.value();
            let copy = |packet: &CoreValue| self.describes(&value, packet, &Ty::Packet, names);
            let there: Vec<Bit> = packets.iter().map(copy).filter(|it| *it != Bit::FALSE).collect();
            let any = self.circuit.any(there.iter().copied());
            let pairs =
                there.iter().enumerate().flat_map(|(at, one)| there[..at].iter().map(move |it| (*one, *it)));
            let pairs: Vec<Bit> = pairs.map(|(one, other)| self.circuit.and(one, other)).collect();
            let several = self.circuit.any(pairs);
            same.push(self.circuit.iff(copies.any, any));
            same.push(self.circuit.iff(copies.several, several));
        }
        for ((id, _), (value, declared)) in
            names.program.network.vars.iter().zip(world.vars.iter().zip(&self.network.vars))
        {
            same.push(self.describes(value, known.var(id), &declared.ty, names));
        }
        self.circuit.all(same)
    }

    /// Whether a value can be that of an instance.
    pub(super) fn describes(&mut self, value: &Value, known: &CoreValue, ty: &Ty, names: &Names<'_>) -> Bit {
        let ty = self.resolve(ty);
        match (value, known, &ty) {
            (Value::Bool(value), CoreValue::Bool(known), _) => {
                if *known {
                    *value
                } else {
                    !*value
                }
            }
            (Value::Int(value), CoreValue::Int(known), _) => self.is_int(value, *known),
            (Value::Int(value), CoreValue::Caller(known), _) => self.is_int(value, (*known).into()),
            (Value::Text(value), CoreValue::Str(known), _) => value.is(&known.as_ref().into()),
            (Value::Node(value), CoreValue::Node(known), _) => value.is(&names.node(*known)),
            (Value::Data(value), CoreValue::Data(tag, known), ty) => {
                let Some(((_, fields), when)) = value.0.iter().find(|((it, _), _)| it == tag) else {
                    return Bit::FALSE;
                };
                let types = match ty {
                    Ty::Packet => vec![Ty::Node, Ty::Node, Ty::Message],
                    Ty::Invocation => vec![Ty::Caller, Ty::Input],
                    ty => self
                        .constructors(ty)
                        .and_then(|all| all.into_iter().nth(*tag as usize))
                        .unwrap_or_default(),
                };
                let fields = fields.iter().zip(known.iter()).zip(&types);
                let mut same: Vec<Bit> =
                    fields.map(|((field, known), ty)| self.describes(field, known, ty, names)).collect();
                same.push(*when);
                self.circuit.all(same)
            }
            (Value::Set(set), CoreValue::Set(known), Ty::Set(element)) => {
                let there = self.places_of(&set.elements, known, element, names);
                let same =
                    set.has.iter().zip(&there.considered).map(|(has, there)| self.circuit.iff(*has, *there));
                let same: Vec<Bit> = same.collect();
                let occupied = self.is_occupied(&set.rest);
                let rest = self.circuit.iff(occupied, there.elsewhere);
                self.circuit.all(same.into_iter().chain([rest]))
            }
            (Value::Map(map), CoreValue::Map(known), Ty::Map(key, of)) => {
                let keys: Vec<CoreValue> = known.iter().map(|(key, _)| key.clone()).collect();
                let there = self.places_of(&map.keys, &keys, key, names);
                let mut same = Vec::new();
                for ((at, (has, value)), there) in map.keys.iter().zip(&map.entries).zip(&there.considered) {
                    same.push(self.circuit.iff(*has, *there));
                    for (key_known, known) in known.iter() {
                        let here = self.describes(&at.value(), key_known, key, names);
                        if let (Some(value), true) = (value, here != Bit::FALSE) {
                            let equal = self.describes(value, known, of, names);
                            same.push(self.circuit.or(!here, equal));
                        }
                    }
                }
                let occupied = self.is_occupied(&map.rest);
                same.push(self.circuit.iff(occupied, there.elsewhere));
                self.circuit.all(same)
            }
            (Value::List(list), CoreValue::List(known), Ty::List(element)) => {
                self.describes_list(list, known, element, names)
            }
            _ => Bit::TRUE,
        }
    }

    fn is_int(&mut self, value: &OneOf<Linear>, known: i64) -> Bit {
        self.compare(value, &OneOf::only(Linear::constant(known)), Self::equal_ints)
    }

    fn describes_list(&mut self, list: &List, known: &[CoreValue], element: &Ty, names: &Names<'_>) -> Bit {
        let mut same = Vec::new();
        for (at, (has, value)) in list.first.iter().enumerate() {
            same.push(if at < known.len() { *has } else { !*has });
            if let (Some(value), Some(known)) = (value, known.get(at)) {
                same.push(self.describes(value, known, element, names));
            }
        }
        let later = known.get(list.first.len()..).unwrap_or_default();
        same.push(if later.is_empty() { !list.more } else { list.more });
        let there = self.places_of(&list.elements, later, element, names);
        for (later, there) in list.later.iter().zip(&there.considered) {
            same.push(self.circuit.iff(*later, *there));
        }
        let occupied = self.is_occupied(&list.rest);
        same.push(self.circuit.iff(occupied, there.elsewhere));
        if let Some(positions) = &list.positions {
            same.push(self.is_int(&positions.length, known.len() as i64));
            for (position, value) in self.ints().to_vec().iter().zip(&positions.at) {
                for (at, known) in known.iter().enumerate() {
                    let Some(value) = value else { continue };
                    let here = self.equal_ints(position, &Linear::constant(at as i64));
                    let equal = self.describes(value, known, element, names);
                    same.push(self.circuit.or(!here, equal));
                }
            }
        }
        self.circuit.all(same)
    }

    /// Which elements that are considered are among those of an instance.
    fn places_of(&mut self, elements: &[Key], known: &[CoreValue], ty: &Ty, names: &Names<'_>) -> Places {
        let mut considered = vec![Bit::FALSE; elements.len()];
        let mut elsewhere = Bit::FALSE;
        for item in known {
            let mut found = Bit::FALSE;
            for (element, there) in elements.iter().zip(&mut considered) {
                let here = self.describes(&element.value(), item, ty, names);
                *there = self.circuit.or(*there, here);
                found = self.circuit.or(found, here);
            }
            elsewhere = self.circuit.or(elsewhere, !found);
        }
        Places { considered, elsewhere }
    }
}

/// Where some elements are.
struct Places {
    /// For each one that is considered whether it is among them.
    considered: Vec<Bit>,
    /// Whether there are others.
    elsewhere: Bit,
}
