//! Compares the indexed models of both engines: they have the same worlds, although their ids may differ.

use crate::jit::dice::Dice;
use crate::jit::files::checks;
use std::collections::{HashMap, VecDeque};
use std::sync::Arc;
use verdi_core::*;
use verdi_interp::Interp;
use verdi_jit::{CompiledMachine, Jit};
use verdi_machine::{
    Choice, Fault, Firing, IndexedMachine, IndexedModel, IndexedWorld, Machine, Mover, Outcome, PacketOp,
    Update, World,
};
use verdi_tests::assert_reached;

/// The most worlds of a check that are visited.
const WORLDS: usize = 400;

/// The contents of a world.
#[derive(Clone, Debug, PartialEq)]
struct Seen {
    nodes: Vec<verdi_machine::NodeState>,
    vars: Vec<Value>,
    packets: Vec<Value>,
    trace: Vec<Value>,
    remaining: Vec<u32>,
}

fn seen(program: &Program, world: &World, indexed_world: &IndexedWorld) -> Seen {
    Seen {
        nodes: (0..world.node_count()).map(|node| world.node(node).clone()).collect(),
        vars: program.network.vars.keys().map(|var| world.var(var).clone()).collect(),
        packets: world.packets().to_vec(),
        trace: world.trace().to_vec(),
        remaining: indexed_world.remaining.clone(),
    }
}

/// Firings with their choices, and faults.
type Firable = (Vec<(Choice, Firing)>, Vec<(RuleId, Fault)>);

/// The firings that are possible in a world, in an order that does not depend on ids.
fn firings(model: &impl IndexedModel, world: &IndexedWorld) -> Firable {
    let mut all = model.free(world.vars);
    for (node, state) in world.nodes.iter().enumerate() {
        let at = model.anchored(world.vars, node as u32, *state);
        all.firings.extend(at.firings.iter().cloned());
        all.faults.extend(at.faults.iter().cloned());
    }
    let is_queues = model.shape().packets == PacketStore::Fifo;
    let mut known = Vec::new();
    let mut queues = Vec::new();
    for packet in &world.packets {
        let head = !is_queues || !queues.contains(&model.ends(*packet));
        queues.push(model.ends(*packet));
        if !known.contains(&(*packet, head)) {
            known.push((*packet, head));
            let driven = model.driven(world.vars, *packet, head);
            all.firings.extend(driven.firings);
            all.faults.extend(driven.faults);
        }
    }
    let open = model.open(world.trace);
    let allowed = |firing: &Firing| {
        firing.needs.waits_for & open == 0
            && firing.needs.guard.is_none_or(|guard| model.guard_holds(guard, world) == Ok(true))
            && firing.counters.iter().all(|(_, at)| world.remaining[*at as usize] > 0)
    };
    let mut firings: Vec<(Choice, Firing)> =
        all.firings.into_iter().filter(allowed).map(|firing| (model.choice(firing.choice), firing)).collect();
    firings.sort_by(|a, b| a.0.cmp(&b.0));
    all.faults.sort_by(|a, b| format!("{a:?}").cmp(&format!("{b:?}")));
    (firings, all.faults)
}

/// The ways in which a firing can happen, and the worlds that they lead to.
fn after(
    model: &impl IndexedModel,
    world: &IndexedWorld,
    firing: &Firing,
) -> Vec<(Choice, Result<IndexedWorld, Fault>)> {
    let state = firing.target.map_or(0, |node| world.nodes[node as usize]);
    let outcomes = model.outcomes(firing.id, state);
    let outcomes =
        outcomes.unwrap_or_else(|fault| vec![Outcome { choice: firing.choice, update: Err(fault) }]);
    let apply = |update: Update| {
        let mut next = world.clone();
        firing.counters.iter().for_each(|(_, at)| next.remaining[*at as usize] -= 1);
        Mover::default().apply(model, &mut next, firing.target, &update);
        next.trace = update.events.into_iter().fold(next.trace, |trace, event| model.history(trace, event));
        next
    };
    outcomes.into_iter().map(|it| (model.choice(it.choice), it.update.map(apply))).collect()
}

/// The models of both engines.
struct Pair<'m> {
    name: &'m str,
    program: &'m Program,
    naive: IndexedMachine<'m>,
    native: &'m CompiledMachine<'m>,
    /// By predicate, kind and projection of a state in the naive model: the projection in the native model, and the
    /// reverse.
    projections: HashMap<(usize, u32, u32), u32>,
    back: HashMap<(usize, u32, u32), u32>,
}

impl<'m> Pair<'m> {
    fn new(name: &'m str, machine: &'m Machine, native: &'m CompiledMachine<'m>) -> Self {
        let (naive, program) = (IndexedMachine::new(machine), machine.program());
        Self { name, program, naive, native, projections: HashMap::new(), back: HashMap::new() }
    }

    fn first(&self) -> Option<(IndexedWorld, IndexedWorld)> {
        match (self.naive.initial(), self.native.initial()) {
            (Ok(naive), Ok(native)) => Some((naive, native)),
            (naive, native) => {
                assert_eq!(naive.err(), native.err(), "{}", self.name);
                None
            }
        }
    }

    /// Compares a world in both models. Returns the worlds that it leads to.
    fn visit(&mut self, naive: &IndexedWorld, native: &IndexedWorld) -> Vec<(IndexedWorld, IndexedWorld)> {
        let name = self.name;
        let expected = seen(self.program, &self.naive.ids_to_world(naive), naive);
        let found = seen(self.program, &self.native.indexed().ids_to_world(native), native);
        assert_eq!(expected, found, "{name}");
        self.ask(naive, native);
        let moves = (self.naive.world_moves(naive), self.native.world_moves(native));
        assert_eq!(moves.0.moves.len(), moves.1.moves.len(), "{name}");
        let (expected, faults) = firings(&self.naive, naive);
        let (found, other_faults) = firings(self.native, native);
        assert_eq!(faults, other_faults, "{name}");
        assert_eq!(expected.len(), found.len(), "{name}");
        let mut next = Vec::new();
        for ((choice, firing), (other_choice, other)) in expected.iter().zip(&found) {
            assert_eq!((choice, firing.target), (other_choice, other.target), "{name}");
            assert_eq!(firing.counters, other.counters, "{name}: {choice:?}");
            assert_eq!(firing.needs.waits_for, other.needs.waits_for, "{name}: {choice:?}");
            let (expected, found) = (after(&self.naive, naive, firing), after(self.native, native, other));
            assert_eq!(expected.len(), found.len(), "{name}: {choice:?}");
            for ((choice, expected), (other_choice, found)) in expected.into_iter().zip(found) {
                assert_eq!(choice, other_choice, "{name}");
                match (expected, found) {
                    (Ok(naive), Ok(native)) => next.push((naive, native)),
                    (expected, found) => assert_eq!(expected.err(), found.err(), "{name}: {choice:?}"),
                }
            }
        }
        let results = moves.0.moves.into_iter().zip(moves.1.moves);
        next.extend(results.filter_map(|((_, naive), (_, native))| naive.ok().zip(native.ok())));
        next
    }

    fn ask(&mut self, naive: &IndexedWorld, native: &IndexedWorld) {
        let shape = self.naive.shape();
        for (at, predicate) in shape.predicates.iter().enumerate() {
            let id = at as u32;
            if shape.observer_reads == Some(id) {
                continue;
            }
            if !shape.guards.contains(&id) {
                let (expected, found) = (self.naive.evaluate(id, naive), self.native.evaluate(id, native));
                assert_eq!(expected, found, "{}, question {at}", self.name);
            }
            for node in &predicate.nodes {
                let kind = shape.kinds[*node as usize];
                let here = self.naive.projection(id, *node, naive.nodes[*node as usize]);
                let there = self.native.projection(id, *node, native.nodes[*node as usize]);
                assert_eq!(
                    *self.projections.entry((at, kind, here)).or_insert(there),
                    there,
                    "{}",
                    self.name
                );
                assert_eq!(*self.back.entry((at, kind, there)).or_insert(here), here, "{}", self.name);
            }
        }
    }

    /// Compares worlds breadth first. Returns their number.
    fn explore(&mut self, most: usize) -> usize {
        let Some(first) = self.first() else { return 0 };
        let mut known = HashMap::from([(first.1.clone(), first.0.clone())]);
        let mut waiting = VecDeque::from([first]);
        while let Some((naive, native)) = waiting.pop_front() {
            for (naive, native) in self.visit(&naive, &native) {
                // Worlds with equal ids in one model have equal ids in the other.
                match known.get(&native) {
                    Some(same) => assert_eq!(*same, naive, "{}", self.name),
                    None if known.len() < most => {
                        known.insert(native.clone(), naive.clone());
                        waiting.push_back((naive, native));
                    }
                    None => {}
                }
            }
        }
        known.len()
    }

    /// Compares the worlds of a random run.
    fn walk(&mut self, steps: usize, seed: u64) {
        let mut dice = Dice::new(seed);
        let Some((mut naive, mut native)) = self.first() else { return };
        for _ in 0..steps {
            let mut next = self.visit(&naive, &native);
            if next.is_empty() {
                return;
            }
            (naive, native) = next.swap_remove(dice.below(next.len()));
        }
    }
}

#[test]
fn worlds_agree() {
    let mut worlds = 0;
    for (name, program) in checks() {
        let naive = Machine::new(Interp::new(Arc::clone(&program)));
        let native = CompiledMachine::new(&naive, Jit::new(Arc::clone(&program)));
        let mut pair = Pair::new(&name, &naive, &native);
        worlds += pair.explore(WORLDS);
        pair.walk(40, 7);
    }
    assert_reached("worlds", worlds, 4_000);
}

/// Adds a property that the distinct packets are in canonical order: `distinct == set(packets).to_list()`.
fn with_ordered_packets(program: &Program) -> Program {
    let mut program = program.clone();
    let (bool, packet) = (program.special.bool, program.special.packet);
    let (list, set) = (program.types.intern(Ty::List(packet)), program.types.intern(Ty::Set(packet)));
    let mut f = FunctionBuilder::new("ordered", Context::World, &[], Some(bool), Span::default());
    let (all, distinct) =
        (f.temp(list, Rvalue::Read(Ambient::Packets)), f.temp(list, Rvalue::Read(Ambient::DistinctPackets)));
    let sorted = f.op(set, Op::SetOf, &[all]);
    let sorted = f.op(list, Op::SetToList, &[sorted]);
    let equal = f.op(bool, Op::Eq, &[distinct, sorted]);
    f.ret(equal);
    let func = f.finish(&mut program);
    program.properties.push(Property {
        name: "ordered".into(),
        span: Span::default(),
        kind: PropertyKind::Invariant,
        expect: Expect::Holds,
        parts: vec![PropertyPart { func, span: Span::default(), bindings: None }],
    });
    program
}

#[test]
fn packets_are_in_order() {
    let mut several = 0;
    for (name, program) in checks() {
        let program = Arc::new(with_ordered_packets(&program));
        let naive = Machine::new(Interp::new(Arc::clone(&program)));
        let native = CompiledMachine::new(&naive, Jit::new(Arc::clone(&program)));
        let pair = Pair::new(&name, &naive, &native);
        let property = program.properties.keys().next_back();
        let predicate = native.shape().predicates.iter().position(|predicate| predicate.property == property);
        let predicate = predicate.unwrap_or_else(|| panic!("{name}: the property is asked about")) as u32;
        let Some((mut expected, mut found)) = pair.first() else { continue };
        let mut dice = Dice::new(3);
        for _ in 0..40 {
            assert_eq!(native.evaluate(predicate, &found), Ok(true), "{name}: {found:?}");
            assert_eq!(pair.naive.evaluate(predicate, &expected), Ok(true), "{name}: {expected:?}");
            several += usize::from(found.packets.len() > 2);
            let (here, there) = (firings(&pair.naive, &expected).0, firings(&native, &found).0);
            let Some(at) = here.len().checked_sub(1).map(|last| dice.below(last + 1)) else { break };
            let last = |mut worlds: Vec<(Choice, Result<IndexedWorld, Fault>)>| worlds.pop()?.1.ok();
            let next = last(after(&pair.naive, &expected, &here[at].1)).zip(last(after(
                &native,
                &found,
                &there[at].1,
            )));
            let Some(next) = next else { break };
            (expected, found) = next;
        }
    }
    assert_reached("worlds with several packets", several, 20);
}

#[test]
fn threads_share_the_parts() {
    for (name, program) in checks() {
        let machine = Machine::new(Interp::new(Arc::clone(&program)));
        let native = CompiledMachine::new(&machine, Jit::compiling_after(3, Arc::clone(&program)));
        std::thread::scope(|scope| {
            for seed in 0..4 {
                let (name, program, native) = (&name, &program, &native);
                scope.spawn(move || {
                    let naive = Machine::new(Interp::new(Arc::clone(program)));
                    Pair::new(name, &naive, native).walk(30, seed);
                });
            }
        });
    }
}

#[test]
fn saved_ids_come_back() {
    for (name, program) in checks() {
        let naive = Machine::new(Interp::new(Arc::clone(&program)));
        let before = CompiledMachine::new(&naive, Jit::new(Arc::clone(&program)));
        let mut pair = Pair::new(&name, &naive, &before);
        pair.explore(50);
        let again = Machine::new(Interp::new(Arc::clone(&program)));
        let jit = Jit::new(Arc::clone(&program));
        let after = CompiledMachine::load(&again, jit, &before.storage().save()).expect("it was saved");
        let mut other = Pair::new(&name, &naive, &after);
        other.explore(50);
        let Some((_, first)) = pair.first() else { continue };
        assert_eq!(first, after.initial().expect("there was one"), "{name}");
        for (expected, found) in pair
            .visit(&other.first().expect("there is one").0, &first)
            .iter()
            .zip(other.visit(&other.first().expect("there is one").0, &first))
        {
            assert_eq!(expected.1, found.1, "{name}");
        }
    }
}

#[test]
fn renamings_agree() {
    let mut renamed = 0;
    for (name, program) in checks() {
        let naive = Machine::new(Interp::new(Arc::clone(&program)));
        let native = CompiledMachine::new(&naive, Jit::new(Arc::clone(&program)));
        let mut pair = Pair::new(&name, &naive, &native);
        let Some(kind) = program.kinds.values().find(|kind| kind.nodes.len() > 1) else { continue };
        let mut renaming: Vec<u32> = (0..program.nodes.len() as u32).collect();
        renaming.swap(kind.nodes[0].as_u32() as usize, kind.nodes[1].as_u32() as usize);
        let Some(first) = pair.first() else { continue };
        for (here, there) in pair.visit(&first.0, &first.1) {
            let (here, there) = (rename(&pair.naive, &renaming, &here), rename(&native, &renaming, &there));
            let expected = seen(&program, &pair.naive.ids_to_world(&here), &here);
            assert_eq!(expected, seen(&program, &native.indexed().ids_to_world(&there), &there), "{name}");
            renamed += 1;
        }
    }
    assert_reached("renamed worlds", renamed, 40);
}

fn rename(model: &impl IndexedModel, renaming: &[u32], world: &IndexedWorld) -> IndexedWorld {
    let kinds = &model.shape().kinds;
    let mut next = world.clone();
    for (node, state) in world.nodes.iter().enumerate() {
        next.nodes[renaming[node] as usize] = model.renaming().renamed_state(renaming, kinds[node], *state);
    }
    next.vars = model.renaming().renamed_vars(renaming, world.vars);
    next.trace = model.renaming().renamed_history(renaming, world.trace);
    next.packets.clear();
    for packet in &world.packets {
        let renamed = model.renaming().renamed_packet(renaming, *packet);
        Mover::default().move_packet(model, &mut next.packets, PacketOp::Add(renamed));
    }
    next
}
