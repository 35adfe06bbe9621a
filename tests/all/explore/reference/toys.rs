//! Models whose results can be computed by hand.

use crate::explore::reference::graph::choice;
use std::collections::BTreeSet;
use verdi_core::{PropertyId, PropertyKind, Value};
use verdi_machine::{Choice, Choices, Fault, Fired, Model};

fn enabled(choices: impl Iterator<Item = Choice>) -> Choices {
    Choices { enabled: choices.collect(), ..Choices::default() }
}

fn arg(choice: &Choice) -> usize {
    match choice.args[..] {
        [Value::Int(arg)] => arg as usize,
        _ => panic!("a toy's choices have one number"),
    }
}

/// Counters that are incremented one at a time. The invariant is violated when all have reached their goals.
#[derive(Clone, Debug)]
pub(crate) struct Grid {
    pub(crate) goals: Vec<u32>,
    pub(crate) max: u32,
}

impl Model for Grid {
    type World = Vec<u32>;
    type Key = Vec<u32>;

    fn initial(&self) -> Result<Vec<u32>, Fault> {
        Ok(vec![0; self.goals.len()])
    }

    fn key(&self, world: &Vec<u32>) -> Vec<u32> {
        world.clone()
    }

    fn key_bytes(&self, key: &Vec<u32>) -> usize {
        size_of_val(key.as_slice())
    }

    fn choices(&self, world: &Vec<u32>) -> Choices {
        let below = (0..world.len()).filter(|&at| world[at] < self.max);
        enabled(below.map(|at| choice(at as u32, at as i64)))
    }

    fn fire(&self, world: &Vec<u32>, choice: &Choice) -> Fired<Vec<u32>> {
        let mut next = world.clone();
        next[arg(choice)] += 1;
        Fired::World(next)
    }

    fn expandable(&self, _world: &Vec<u32>) -> Result<bool, Fault> {
        Ok(true)
    }

    fn properties(&self) -> Vec<PropertyKind> {
        vec![PropertyKind::Invariant]
    }

    fn holds(&self, _property: PropertyId, world: &Vec<u32>) -> Result<bool, Fault> {
        Ok(world.iter().zip(&self.goals).any(|(at, goal)| at < goal))
    }

    fn depth_max(&self) -> Option<u64> {
        None
    }
}

/// Dining philosophers who take the left fork, then the right one, then put both down.
pub(crate) struct Philosophers(pub(crate) usize);

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) enum Phase {
    Thinking,
    Waiting,
    Eating,
}

impl Model for Philosophers {
    type World = Vec<Phase>;
    type Key = Vec<Phase>;

    fn initial(&self) -> Result<Vec<Phase>, Fault> {
        Ok(vec![Phase::Thinking; self.0])
    }

    fn key(&self, world: &Vec<Phase>) -> Vec<Phase> {
        world.clone()
    }

    fn key_bytes(&self, key: &Vec<Phase>) -> usize {
        key.len()
    }

    fn choices(&self, world: &Vec<Phase>) -> Choices {
        let can = |at: usize| match world[at] {
            Phase::Thinking => world[(at + self.0 - 1) % self.0] != Phase::Eating,
            Phase::Waiting => world[(at + 1) % self.0] == Phase::Thinking,
            Phase::Eating => true,
        };
        enabled((0..self.0).filter(|&at| can(at)).map(|at| choice(0, at as i64)))
    }

    fn fire(&self, world: &Vec<Phase>, choice: &Choice) -> Fired<Vec<Phase>> {
        let mut next = world.clone();
        let phase = &mut next[arg(choice)];
        *phase = match *phase {
            Phase::Thinking => Phase::Waiting,
            Phase::Waiting => Phase::Eating,
            Phase::Eating => Phase::Thinking,
        };
        Fired::World(next)
    }

    fn expandable(&self, _world: &Vec<Phase>) -> Result<bool, Fault> {
        Ok(true)
    }

    fn properties(&self) -> Vec<PropertyKind> {
        vec![PropertyKind::NoDeadlock, PropertyKind::NoFault]
    }

    fn holds(&self, _property: PropertyId, _world: &Vec<Phase>) -> Result<bool, Fault> {
        Ok(true)
    }

    fn depth_max(&self) -> Option<u64> {
        None
    }
}

/// Switches that can be turned on only while the switches that they need are on, and off at any time. The
/// invariant is violated when all of `expected` are on.
#[derive(Clone, Debug)]
pub(crate) struct Switches {
    pub(crate) needs: Vec<BTreeSet<usize>>,
    pub(crate) expected: BTreeSet<usize>,
}

impl Switches {
    /// The switches that every run to a violation turns on.
    pub(crate) fn necessary(&self) -> BTreeSet<usize> {
        let mut all = self.expected.clone();
        let mut remaining: Vec<usize> = all.iter().copied().collect();
        while let Some(at) = remaining.pop() {
            remaining.extend(self.needs[at].iter().filter(|&&need| all.insert(need)));
        }
        all
    }
}

impl Model for Switches {
    type World = BTreeSet<usize>;
    type Key = BTreeSet<usize>;

    fn initial(&self) -> Result<Self::World, Fault> {
        Ok(BTreeSet::new())
    }

    fn key(&self, world: &Self::World) -> Self::Key {
        world.clone()
    }

    fn key_bytes(&self, key: &Self::Key) -> usize {
        key.len() * size_of::<usize>()
    }

    fn choices(&self, world: &Self::World) -> Choices {
        let on = (0..self.needs.len()).filter(|at| !world.contains(at) && self.needs[*at].is_subset(world));
        let off = world.iter().copied();
        enabled(on.map(|at| choice(0, at as i64)).chain(off.map(|at| choice(1, at as i64))))
    }

    fn fire(&self, world: &Self::World, choice: &Choice) -> Fired<Self::World> {
        let mut next = world.clone();
        if !next.remove(&arg(choice)) {
            next.insert(arg(choice));
        }
        Fired::World(next)
    }

    fn expandable(&self, _world: &Self::World) -> Result<bool, Fault> {
        Ok(true)
    }

    fn properties(&self) -> Vec<PropertyKind> {
        vec![PropertyKind::Invariant]
    }

    fn holds(&self, _property: PropertyId, world: &Self::World) -> Result<bool, Fault> {
        Ok(!self.expected.is_subset(world))
    }

    fn depth_max(&self) -> Option<u64> {
        None
    }
}
