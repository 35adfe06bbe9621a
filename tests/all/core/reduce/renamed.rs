//! Whether a program behaves the same if two nodes are exchanged, found by exploring worlds and their images side by
//! side.

use std::collections::{HashMap, VecDeque};
use verdi_core::{FieldId, NodeId, Program, PropertyId, PropertyKind, Value, VarId};
use verdi_interp::Interp;
use verdi_machine::{Choice, Fired, Machine, Model, World};

/// A value with two nodes exchanged.
pub(crate) fn exchanged(value: &Value, a: u32, b: u32) -> Value {
    let of = |value: &Value| exchanged(value, a, b);
    let all = |items: &[Value]| items.iter().map(of).collect::<Vec<_>>();
    match value {
        Value::Node(node) => Value::Node(exchanged_node(*node, a, b)),
        Value::List(items) => Value::list(all(items)),
        Value::Set(items) => Value::set(all(items)),
        Value::Map(entries) => Value::map(entries.iter().map(|(k, v)| (of(k), of(v))).collect()),
        Value::Data(tag, fields) => Value::data(*tag, all(fields)),
        other => other.clone(),
    }
}

fn exchanged_node(node: u32, a: u32, b: u32) -> u32 {
    if node == a {
        b
    } else if node == b {
        a
    } else {
        node
    }
}

/// The contents of a world.
#[derive(Debug, PartialEq)]
struct Contents {
    /// The fields and armed timers of each node.
    nodes: Vec<(Vec<Value>, Vec<u32>)>,
    vars: Vec<Value>,
    /// Queued packets are in order for each pair of nodes.
    packets: Vec<Value>,
}

fn contents(program: &Program, world: &World) -> Contents {
    let node = |node: u32| {
        let fields = program.kind_of(node).fields.len() as u32;
        let state = world.node(node);
        (
            (0..fields).map(|field| state.field(FieldId::from_u32(field)).clone()).collect(),
            state.armed().to_vec(),
        )
    };
    let vars = (0..program.network.vars.len() as u32).map(|var| world.var(VarId::from_u32(var)).clone());
    Contents {
        nodes: (0..world.node_count()).map(node).collect(),
        vars: vars.collect(),
        packets: world.packets().to_vec(),
    }
}

fn image(contents: &Contents, a: u32, b: u32) -> Contents {
    let of = |value: &Value| exchanged(value, a, b);
    let node = |node: u32| {
        let (fields, armed) = &contents.nodes[exchanged_node(node, a, b) as usize];
        (fields.iter().map(of).collect(), armed.clone())
    };
    let mut packets: Vec<Value> = contents.packets.iter().map(of).collect();
    // The sort is stable, so the packets between two nodes keep their order.
    packets.sort_by_key(|packet| [packet.fields()[0].as_node(), packet.fields()[1].as_node()]);
    Contents {
        nodes: (0..contents.nodes.len() as u32).map(node).collect(),
        vars: contents.vars.iter().map(of).collect(),
        packets,
    }
}

fn in_pairs(mut contents: Contents, bag: bool) -> Contents {
    if bag {
        contents.packets.sort();
    }
    contents
}

fn chosen(choice: &Choice, a: u32, b: u32) -> Choice {
    Choice { rule: choice.rule, args: choice.args.iter().map(|arg| exchanged(arg, a, b)).collect() }
}

/// A difference between the program and its image under the exchange of `a` and `b`, within so many worlds.
pub(crate) fn difference(program: &Program, a: NodeId, b: NodeId, worlds: usize) -> Option<String> {
    let (a, b) = (a.as_u32(), b.as_u32());
    let machine = Machine::new(Interp::new(program.clone()));
    let bag = program.network.packets != verdi_core::PacketStore::Fifo;
    let expected = |world: &World| in_pairs(image(&contents(program, world), a, b), bag);
    let found = |world: &World| in_pairs(contents(program, world), bag);
    let is_image = |world: &World, other: &World| expected(world) == found(other);
    let first = machine.initial().ok()?;
    let mut known = HashMap::from([(machine.key(&first), machine.key(&first))]);
    let mut waiting = VecDeque::from([(first.clone(), first)]);
    while let Some((world, other)) = waiting.pop_front() {
        if !is_image(&world, &other) {
            return Some(format!("{:?} became {:?}", expected(&world), found(&other)));
        }
        if let Some(difference) = different_verdict(&machine, &world, &other) {
            return Some(difference);
        }
        if machine.expandable(&world) != Ok(true) || program.depth_max == Some(0) {
            continue;
        }
        let (choices, others) = (machine.choices(&world), machine.choices(&other));
        let mut enabled: Vec<Choice> = choices.enabled.iter().map(|choice| chosen(choice, a, b)).collect();
        let mut alike = others.enabled.clone();
        enabled.sort();
        alike.sort();
        if enabled != alike || choices.held_back != others.held_back {
            return Some(format!("{enabled:?} became {alike:?}"));
        }
        for choice in &choices.enabled {
            let fired = machine.fire(&world, choice);
            let twin = match &fired {
                // The start has an argument for the clock of each node, in the order of the nodes.
                Fired::World(next) if Some(choice.rule) == program.start && program.clocks.is_some() => {
                    let is_twin = |twin: &&Choice| matches!(machine.fire(&other, twin), Fired::World(it) if is_image(next, &it));
                    others.enabled.iter().find(is_twin).cloned()
                }
                _ => None,
            };
            match (fired, machine.fire(&other, &twin.unwrap_or_else(|| chosen(choice, a, b)))) {
                (Fired::World(next), Fired::World(image)) => {
                    let (key, twin) = (machine.key(&next), machine.key(&image));
                    let before = known.insert(key, twin.clone());
                    match before {
                        Some(before) if before != twin => return Some("two images of one world".into()),
                        Some(_) => {}
                        None if known.len() > worlds => return None,
                        None => waiting.push_back((next, image)),
                    }
                }
                (Fired::Fault(a), Fired::Fault(b)) if a.kind == b.kind => {}
                (Fired::TooManyPackets, Fired::TooManyPackets) => {}
                (one, two) => return Some(format!("{choice:?}: {one:?} became {two:?}")),
            }
        }
    }
    None
}

/// A property or constraint with different values in a world and its image.
fn different_verdict(machine: &Machine, world: &World, image: &World) -> Option<String> {
    let outcome = |id, world| machine.holds(id, world).map_err(|fault| fault.kind);
    for (at, kind) in machine.properties().into_iter().enumerate() {
        let id = PropertyId::from_u32(at as u32);
        let asked = matches!(kind, PropertyKind::Invariant | PropertyKind::Reach);
        if asked && outcome(id, world) != outcome(id, image) {
            return Some(format!("{} of {world:?}", machine.program().properties[id].name));
        }
    }
    let expandable = |world| machine.expandable(world).map_err(|fault| fault.kind);
    (expandable(world) != expandable(image)).then(|| "the constraint".into())
}
