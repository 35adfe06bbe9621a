//! Evaluates the facts of a template.

use super::seen::Row;
use crate::bit::Bit;
use crate::evaluator::world::World;
use crate::evaluator::{Evaluator, Result};
use crate::structure::preorder_with_calls;
use crate::subject::Subject;
use crate::value::{Key, Node, Value};
use crate::vocabulary::{Element, Fact, FieldFact, Named, Template, Term};
use rustc_hash::{FxHashMap, FxHasher};
use std::hash::{Hash, Hasher};
use verdi_hir::hir::{self, Code, Expr, ExprKind, LocalId, PropertyKind};
use verdi_hir::visit::TreeNode;

/// A template with its expressions.
pub(super) struct Probe {
    pub(super) template: Template,
    /// The variables of the expressions: for each node, and for the fields of each packet.
    pub(super) nodes: Vec<Option<LocalId>>,
    pub(super) fields: Vec<Vec<Option<LocalId>>>,
    element: Option<LocalId>,
    pub(super) expressions: Vec<Expr>,
    pub(super) groups: Vec<Group>,
    /// The whole property.
    pub(super) code: Code,
}

/// Facts that depend on the same things, and are therefore remembered together.
pub(super) struct Group {
    facts: Vec<usize>,
    named: Named,
    reads: Scope,
}

impl Group {
    /// A number that stands for all states that the facts depend on, if `states` has one for each state. `None` if they depend on more.
    pub(super) fn states(&self, binding: &Binding, states: &[Vec<u64>]) -> Option<u64> {
        let mut hasher = FxHasher::default();
        match self.reads {
            Scope::Named => {
                for node in &self.named.nodes {
                    let Node { kind, at } = binding.nodes[*node];
                    states[kind.as_u32() as usize].get(at? as usize)?.hash(&mut hasher);
                }
            }
            Scope::All => states.hash(&mut hasher),
            Scope::World => return None,
        }
        Some(hasher.finish())
    }
}

/// The expressions of all templates, as the type checker read them.
pub(super) fn probes(
    program: &hir::Program,
    subject: Subject<'_>,
    templates: Vec<Template>,
) -> Option<Vec<Probe>> {
    let extended = subject.system_in(program)?;
    let properties = &extended.members.properties;
    let added = properties.get(properties.len().checked_sub(templates.len())?..)?;
    let probe = |(template, property): (Template, &hir::Property)| {
        let PropertyKind::Invariant { code, .. } = &property.kind else { return None };
        let mut list = &code.body;
        loop {
            list = match &list.kind {
                ExprKind::Quantifier(_, _, body) => body,
                ExprKind::Implies(_, conclusion) => conclusion,
                _ => break,
            };
        }
        let ExprKind::Op(_, args) = &list.kind else { return None };
        let ExprKind::List(expressions) = &args.first()?.kind else { return None };
        let local = |name: &str| code.locals.iter().find(|(_, local)| *local.name == *name).map(|(id, _)| id);
        let nodes = template.nodes.iter().map(|(name, _)| local(name)).collect();
        let fields_of = |fields: &[String]| fields.iter().map(|field| local(field)).collect();
        let fields = template.packets.iter().map(|packet| fields_of(&packet.fields)).collect();
        let element = template.element.as_ref().and_then(|_| local(Element::NAME));
        let (expressions, code) = (expressions.clone(), code.clone());
        let nodes: Vec<Option<LocalId>> = nodes;
        let mut groups: Vec<Group> = Vec::new();
        for (position, (fact, _)) in template.facts.iter().enumerate() {
            let named = template.named(position);
            let reads = match fact {
                Fact::Holds(expression) => scope(program, &expressions[*expression], &nodes),
                Fact::InFlight { .. } | Fact::Several(_) | Fact::Same(..) => Scope::World,
            };
            match groups.iter_mut().find(|group| group.named == named && group.reads == reads) {
                Some(group) => group.facts.push(position),
                None => groups.push(Group { facts: vec![position], named, reads }),
            }
        }
        Some(Probe { template, nodes, fields, element, expressions, groups, code })
    };
    templates.into_iter().zip(added).map(probe).collect()
}

/// Whose states a fact depends on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Scope {
    /// Those of the nodes that it names.
    Named,
    /// Those of any nodes.
    All,
    /// It depends on more than that.
    World,
}

/// See [`Scope`]. The variables of the template are `nodes`.
fn scope(program: &hir::Program, expression: &Expr, nodes: &[Option<LocalId>]) -> Scope {
    let mut scope = Scope::Named;
    preorder_with_calls(program, [expression], |it| {
        let TreeNode::Expr(expr) = it else { return };
        match &expr.kind {
            ExprKind::NodeField(of, ..) | ExprKind::Timers(of) => {
                let is_named = matches!(&of.kind, ExprKind::Local(it) if nodes.contains(&Some(*it)));
                if !is_named && scope == Scope::Named {
                    scope = Scope::All;
                }
            }
            ExprKind::Packets | ExprKind::DistinctPackets | ExprKind::Heads | ExprKind::NetVar(_) => {
                scope = Scope::World;
            }
            _ => {}
        }
    });
    scope
}

/// More than the groups of a template, the nodes of a kind, and the packets in an instance need.
const GROUP_BITS: u32 = 7;
const NODE_BITS: u32 = 4;
const PACKET_BITS: u32 = 30;
const INT_BITS: u32 = 8;

/// What the variables of a template stand for.
pub(super) struct Binding {
    pub(super) nodes: Vec<Node>,
    /// The positions of the packets.
    pub(super) packets: Vec<usize>,
    /// The position of the element among the ints that are considered.
    element: Option<usize>,
}

impl Probe {
    /// All choices for the variables.
    pub(super) fn bindings(&self, evaluator: &Evaluator<'_>, world: &World) -> Vec<Binding> {
        let mut bindings = vec![Binding { nodes: Vec::new(), packets: Vec::new(), element: None }];
        for variable in &self.template.packets {
            let of_message = world.packets.iter().enumerate().filter(|(position, packet)| {
                let end = |term: Term, node: Node| match term {
                    Term::Variable(variable) => node.kind == self.template.nodes[variable].1,
                    Term::Single(kind) => node.kind == kind,
                };
                packet.message == variable.message
                    && world.copies[*position].any != Bit::FALSE
                    && end(variable.src, packet.src)
                    && end(variable.dst, packet.dst)
            });
            let of_message: Vec<(usize, &crate::evaluator::world::Packet)> = of_message.collect();
            bindings = bindings
                .iter()
                .flat_map(|binding| {
                    let others =
                        of_message.iter().filter(|(position, _)| !binding.packets.contains(position));
                    others
                        .map(|(position, packet)| {
                            let mut nodes = binding.nodes.clone();
                            nodes.extend(
                                [packet.src, packet.dst]
                                    .iter()
                                    .filter(|node| !evaluator.is_single(node.kind)),
                            );
                            let payload = packet.fields.iter().filter_map(|field| match field {
                                Key::Node(node) if !evaluator.is_single(node.kind) => Some(*node),
                                _ => None,
                            });
                            nodes.extend(payload);
                            let packets = binding.packets.iter().copied().chain([*position]).collect();
                            Binding { nodes, packets, element: None }
                        })
                        .collect::<Vec<_>>()
                })
                .collect();
        }
        let free = self.template.nodes.len() - self.template.free;
        for (_, kind) in &self.template.nodes[free..] {
            let nodes: Vec<Node> = evaluator.nodes(*kind).map(|(node, _)| node).collect();
            let distinct = self.template.packets.is_empty();
            bindings = bindings
                .iter()
                .flat_map(|binding| {
                    let others = nodes.iter().filter(|node| !distinct || !binding.nodes.contains(node));
                    others
                        .map(|node| Binding {
                            nodes: binding.nodes.iter().chain([node]).copied().collect(),
                            packets: binding.packets.clone(),
                            element: None,
                        })
                        .collect::<Vec<_>>()
                })
                .collect();
        }
        if self.template.element.is_some() {
            let with = |binding: Binding| {
                let ints = 0..evaluator.ints().len();
                ints.map(move |int| Binding {
                    nodes: binding.nodes.clone(),
                    packets: binding.packets.clone(),
                    element: Some(int),
                })
            };
            bindings = bindings.into_iter().flat_map(with).collect();
        }
        bindings
    }

    /// Gives the variables of the expressions their values. Returns whether what they stand for is there.
    pub(super) fn bind(&self, evaluator: &mut Evaluator<'_>, binding: &Binding) -> Result<Bit> {
        evaluator.locals = vec![None; self.code.locals.len()];
        for (fields, packet) in self.fields.iter().zip(&binding.packets) {
            let values: Vec<Value> = evaluator.world.packets[*packet].fields.iter().map(Key::value).collect();
            for (local, value) in fields.iter().zip(values) {
                local.iter().for_each(|local| evaluator.bind(*local, value.clone()));
            }
        }
        for (local, node) in self.nodes.iter().zip(&binding.nodes) {
            local.iter().for_each(|local| evaluator.bind(*local, Value::node(*node)));
        }
        let nodes = binding.nodes.iter().map(|node| evaluator.exists(*node));
        let packets = binding.packets.iter().map(|packet| evaluator.world.copies[*packet].any);
        let all: Vec<Bit> = nodes.chain(packets).collect();
        let mut there = evaluator.circuit.all(all);
        if let (Some(element), Some(local)) = (binding.element, self.element) {
            let int = Key::Int(evaluator.ints()[element].clone());
            evaluator.bind(local, int.value());
            let is_element = evaluator.expr(&self.expressions[0])?.as_bool();
            there = evaluator.circuit.and(there, is_element);
        }
        Ok(there)
    }

    /// What a group depends on in a world: equal values mean that they are the same facts.
    pub(super) fn instance(&self, binding: &Binding, group: usize) -> u128 {
        let Named { nodes, packets, element } = &self.groups[group].named;
        let element = binding.element.filter(|_| *element).map(|int| (INT_BITS, int));
        let nodes = nodes.iter().map(|node| (NODE_BITS, binding.nodes[*node].at.unwrap_or(0) as usize));
        let packets = packets.iter().map(|packet| (PACKET_BITS, binding.packets[*packet]));
        let values =
            nodes.chain(packets).chain(element).fold(0, |key, (bits, value)| key << bits | value as u128);
        values << GROUP_BITS | group as u128
    }

    /// Which facts of a group hold in the current world, with bound variables.
    pub(super) fn row(
        &self,
        evaluator: &mut Evaluator<'_>,
        packets: &Packets,
        binding: &Binding,
        group: &Group,
    ) -> Result<Row> {
        let mut row = Row::default();
        for fact in &group.facts {
            if let Some(holds) = self.fact(evaluator, packets, binding, *fact)?.known() {
                row.known |= 1 << fact;
                row.holds |= u128::from(holds) << fact;
            }
        }
        Ok(row)
    }

    /// Whether a fact holds in the current world, with bound variables.
    pub(super) fn fact(
        &self,
        evaluator: &mut Evaluator<'_>,
        packets: &Packets,
        binding: &Binding,
        fact: usize,
    ) -> Result<Bit> {
        let node = |term: &Term| match term {
            Term::Variable(position) => binding.nodes[*position],
            Term::Single(kind) => Node { kind: *kind, at: Some(0) },
        };
        Ok(match &self.template.facts[fact].0 {
            Fact::Holds(position) => evaluator.expr(&self.expressions[*position])?.as_bool(),
            Fact::Several(packet) => evaluator.world.copies[binding.packets[*packet]].several,
            Fact::Same(one, other) => Bit::constant(binding.nodes[*one] == binding.nodes[*other]),
            Fact::InFlight { message, src, dst, fields, several } => {
                let mut found = Bit::FALSE;
                let route = (*message, node(src), node(dst));
                for position in packets.0.get(&route).into_iter().flatten() {
                    let packet = &evaluator.world.packets[*position];
                    let fits = packet.fields.iter().zip(fields).all(|(key, fact)| match fact {
                        FieldFact::Node(term) => *key == Key::Node(node(term)),
                        FieldFact::Is(value) => position_of(key) == Some(*value),
                    });
                    if fits {
                        let copies = evaluator.world.copies[*position];
                        found =
                            evaluator.circuit.or(found, if *several { copies.several } else { copies.any });
                    }
                }
                found
            }
        })
    }
}

/// The position of a value among all values of its type, which has no nodes and numbers.
fn position_of(key: &Key) -> Option<usize> {
    match key {
        Key::Bool(value) => Some((*value).into()),
        Key::Data(tag, fields) if fields.is_empty() => Some(*tag as usize),
        _ => None,
    }
}

/// The positions of packets by message, source and destination.
pub(super) struct Packets(FxHashMap<(u32, Node, Node), Vec<usize>>);

impl Packets {
    pub(super) fn of(world: &World) -> Self {
        let mut packets: FxHashMap<_, Vec<usize>> = FxHashMap::default();
        for (position, packet) in world.packets.iter().enumerate() {
            packets.entry((packet.message, packet.src, packet.dst)).or_default().push(position);
        }
        Self(packets)
    }
}
