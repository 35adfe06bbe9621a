//! A breadth-first search that compares an indexed model with its machine in every world.

use crate::machine::indexed::naive::{Successors, successors};
use std::collections::{HashMap, HashSet, VecDeque};
use verdi_core::{FuncId, PropertyId, RuleId};
use verdi_machine::{
    Choice, Fault, Fired, IndexedMachine, IndexedModel, IndexedWorld, Machine, Model, World,
};

/// What a predicate reads: its id, the projections of nodes' states, the variables, the packets and the
/// trace.
type Reads = (u32, Vec<u32>, Option<u32>, Option<Vec<u32>>, Option<u32>);

pub(crate) struct Walk<'m> {
    machine: &'m Machine,
    pub(crate) indexed: IndexedMachine<'m>,
    pub(crate) place: String,
    answers: HashMap<Reads, Result<bool, Fault>>,
}

impl<'m> Walk<'m> {
    pub(crate) fn new(machine: &'m Machine, place: String) -> Self {
        Self { machine, indexed: IndexedMachine::new(machine), place, answers: HashMap::new() }
    }

    /// Visits at most `max` worlds, and returns their number.
    pub(crate) fn visit(&mut self, max: usize) -> usize {
        let first = self.machine.initial();
        assert_eq!(
            self.indexed.initial(),
            first.as_ref().map(|world| self.indexed.world_to_ids(world)).map_err(Fault::clone)
        );
        let Ok(first) = first else { return 0 };
        let mut visited = HashSet::from([self.indexed.world_to_ids(&first)]);
        let mut frontier = VecDeque::from([first]);
        while let Some(world) = frontier.pop_front() {
            let indexed_world = self.indexed.world_to_ids(&world);
            let back = self.indexed.ids_to_world(&indexed_world);
            assert_eq!(self.machine.key(&back), self.machine.key(&world), "{}: a round trip", self.place);
            self.predicates(&world, &indexed_world);
            for next in self.steps(&world, &indexed_world) {
                if visited.len() < max && visited.insert(self.indexed.world_to_ids(&next)) {
                    frontier.push_back(next);
                }
            }
        }
        assert!(self.indexed.bytes() > 0);
        visited.len()
    }

    /// The rules of the firings that world rules have in at least `min` worlds, ascending.
    pub(crate) fn world_rules(&self, max: usize) -> Vec<RuleId> {
        let moves = self.reached(max).into_iter().flat_map(|world| self.indexed.world_moves(&world).moves);
        let mut rules: Vec<RuleId> = moves.map(|(choice, _)| self.indexed.choice(choice).rule).collect();
        rules.sort_unstable();
        rules
    }

    /// The worlds of the first levels. Adds levels until there are at least `min` worlds.
    pub(crate) fn reached(&self, min: usize) -> HashSet<IndexedWorld> {
        let mut level: Vec<IndexedWorld> = self.indexed.initial().into_iter().collect();
        let mut visited = HashSet::from_iter(level.iter().cloned());
        while !level.is_empty() && visited.len() < min {
            let found = level.iter().flat_map(|world| successors(&self.indexed, world).moves);
            let worlds: Vec<IndexedWorld> = found.filter_map(|(_, after)| after?.ok()).collect();
            level = worlds.into_iter().filter(|world| visited.insert(world.clone())).collect();
        }
        visited
    }

    /// Visits the worlds of [`Self::visit`], and checks that another model has the same ids.
    pub(crate) fn compare_with(&self, other: &impl IndexedModel, max: usize) {
        let first = other.initial();
        assert_eq!(first, self.indexed.initial(), "{}", self.place);
        let Ok(first) = first else { return };
        let mut visited = HashSet::from([first.clone()]);
        let mut frontier = VecDeque::from([first]);
        while let Some(world) = frontier.pop_front() {
            let found = successors(other, &world);
            assert_eq!(found, successors(&self.indexed, &world), "{}: the same ids", self.place);
            let found = found.sorted();
            for (id, predicate) in other.shape().predicates.iter().enumerate() {
                for node in &predicate.nodes {
                    let [a, b] = [
                        other.projection(id as u32, *node, world.nodes[*node as usize]),
                        self.indexed.projection(id as u32, *node, world.nodes[*node as usize]),
                    ];
                    assert_eq!(a, b, "{}: the projections of predicate {id}", self.place);
                }
            }
            for next in found.moves.into_iter().filter_map(|(_, after)| after?.ok()) {
                if visited.len() < max && visited.insert(next.clone()) {
                    frontier.push_back(next);
                }
            }
        }
    }

    /// Compares the firings and their successors. Returns the successors.
    fn steps(&self, world: &World, indexed_world: &IndexedWorld) -> Vec<World> {
        let mut choices = self.machine.choices(world);
        choices.enabled.sort();
        let mut nexts = Vec::new();
        let mut moves: Vec<(Choice, Option<Result<IndexedWorld, Fault>>)> = Vec::new();
        for choice in choices.enabled {
            let after = match self.machine.fire(world, &choice) {
                Fired::World(next) => {
                    let after = self.indexed.world_to_ids(&next);
                    nexts.push(next);
                    Some(Ok(after))
                }
                Fired::TooManyPackets => None,
                Fired::Fault(fault) => Some(Err(fault)),
            };
            moves.push((choice, after));
        }
        let held_back = choices.held_back.into_iter().map(|bound| bound as u32).collect();
        let expected = Successors { moves, held_back, faults: choices.faults }.sorted();
        assert_eq!(successors(&self.indexed, indexed_world).sorted(), expected, "{}", self.place);
        let by_values = self.indexed.world_moves_by_values(indexed_world);
        let mut by_ids = self.indexed.world_moves(indexed_world);
        if by_ids.time == verdi_machine::TimeFlow::Waits {
            assert!(!self.indexed.may_stand_still(indexed_world), "{}: time stands still", self.place);
            by_ids.time = verdi_machine::TimeFlow::MayStop;
        }
        assert_eq!(by_ids, by_values, "{}: their order", self.place);
        nexts
    }

    /// Compares the values of all predicates.
    fn predicates(&mut self, world: &World, indexed_world: &IndexedWorld) {
        let program = self.machine.program();
        let properties = program.properties.iter();
        // A property with an observer has one more predicate, which is not a function.
        let indexed = properties.flat_map(|(id, known)| {
            let watched = program.observer_of(id).map(|_| None);
            known.parts.iter().map(|part| Some(part.func)).chain(watched).map(move |func| (Some(id), func))
        });
        let constraint = program.constraint.map(|func| (None, Some(func)));
        let funcs: Vec<(Option<PropertyId>, Option<FuncId>)> = indexed.chain(constraint).collect();
        let shape = self.indexed.shape();
        // The predicates for the reads of observers and guards are never evaluated.
        let predicates = &shape.predicates[..shape.observer_reads.unwrap_or(shape.guards.start) as usize];
        assert_eq!(predicates.len(), funcs.len());
        for (id, (predicate, (property, func))) in predicates.iter().zip(funcs).enumerate() {
            assert_eq!(predicate.property, property);
            let answer = match (func, property) {
                (Some(func), _) => self.machine.evaluate(world, func, &[]).map(|value| value.as_bool()),
                (None, Some(property)) => Ok(self.machine.failure(world, property).is_none()),
                (None, None) => unreachable!("the constraint is a function"),
            };
            // The evaluation must not use what the predicate does not read.
            let mut read = IndexedWorld {
                nodes: vec![u32::MAX; indexed_world.nodes.len()],
                vars: if predicate.vars { indexed_world.vars } else { u32::MAX },
                trace: if predicate.trace { indexed_world.trace } else { u32::MAX },
                remaining: Vec::new(),
                packets: if predicate.packets { indexed_world.packets.clone() } else { vec![u32::MAX] },
            };
            let mut projections = Vec::new();
            for node in &predicate.nodes {
                let state = indexed_world.nodes[*node as usize];
                read.nodes[*node as usize] = state;
                projections.push(self.indexed.projection(id as u32, *node, state));
            }
            let found = (
                id as u32,
                projections,
                predicate.vars.then_some(indexed_world.vars),
                predicate.packets.then(|| indexed_world.packets.clone()),
                predicate.trace.then_some(indexed_world.trace),
            );
            assert_eq!(self.indexed.evaluate(id as u32, &read), answer, "{}: predicate {id}", self.place);
            let previous = self.answers.entry(found).or_insert_with(|| answer.clone());
            assert_eq!(*previous, answer, "{}: predicate {id} depends on more than it reads", self.place);
        }
    }
}
