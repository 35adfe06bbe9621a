//! The most that a step adds to one number of each family: the longest path through an outline of the code.

use crate::reduce::flow::{BodyId, Effect, Exit, Place, Raise};
use cranelift_entity::PrimaryMap;
use std::collections::{BTreeMap, BTreeSet};

/// A count without a limit. All sums saturate at it.
const UNBOUNDED: i64 = i64::MAX;

/// The most that some code adds to a number of one family.
#[derive(Clone, Copy, Default)]
struct Rise {
    /// For the numbers that later code can raise again.
    carried: i64,
    /// For all numbers, including those that are only compared or sent.
    peak: i64,
}

/// Upper bounds for some paths.
#[derive(Clone, Default)]
struct Cost {
    rises: BTreeMap<Place, Rise>,
    events: i64,
}

impl Cost {
    /// The cost of these paths, followed by those of `next`.
    fn then(&self, next: &Self) -> Self {
        let mut rises = self.rises.clone();
        for (family, later) in &next.rises {
            let rise = rises.entry(*family).or_default();
            rise.peak = rise.peak.max(rise.carried.saturating_add(later.peak));
            rise.carried = rise.carried.saturating_add(later.carried);
        }
        Self { rises, events: self.events.saturating_add(next.events) }
    }

    /// Adds alternative paths.
    fn include(&mut self, other: &Self) {
        self.events = self.events.max(other.events);
        for (family, other) in &other.rises {
            let rise = self.rises.entry(*family).or_default();
            rise.peak = rise.peak.max(other.peak);
            rise.carried = rise.carried.max(other.carried);
        }
    }

    fn repeated(&self, times: i64) -> Self {
        if times == 0 {
            return Self::default();
        }

        let mut rises = self.rises.clone();
        for rise in rises.values_mut() {
            rise.peak = rise.carried.saturating_mul(times - 1).saturating_add(rise.peak);
            rise.carried = rise.carried.saturating_mul(times);
        }
        Self { rises, events: self.events.saturating_mul(times) }
    }
}

/// The cost of the paths from the beginning of some code to each of its exits.
type Exits = BTreeMap<Exit, Cost>;

struct Paths<'a> {
    family_of: &'a dyn Fn(Place) -> Option<Place>,
    carried: &'a BTreeSet<Place>,
    bodies: PrimaryMap<BodyId, Cost>,
}

/// The stride of each family that `step` raises. `carried` has the results that can be raised again.
pub(super) fn strides(
    step: &[Effect],
    bodies: &PrimaryMap<BodyId, Vec<Effect>>,
    family_of: &dyn Fn(Place) -> Option<Place>,
    carried: &BTreeSet<Place>,
) -> BTreeMap<Place, i64> {
    let mut paths = Paths { family_of, carried, bodies: PrimaryMap::new() };
    for body in bodies.values() {
        let cost = greatest(paths.block(body).values());
        paths.bodies.push(cost);
    }

    let cost = greatest(paths.block(step).values());
    cost.rises.into_iter().map(|(family, rise)| (family, rise.peak)).collect()
}

fn greatest<'c>(costs: impl Iterator<Item = &'c Cost>) -> Cost {
    let mut all = Cost::default();
    for cost in costs {
        all.include(cost);
    }
    all
}

fn merged(paths: impl Iterator<Item = (Exit, Cost)>) -> Exits {
    let mut exits = Exits::new();
    for (exit, cost) in paths {
        exits.entry(exit).or_default().include(&cost);
    }
    exits
}

impl Paths<'_> {
    fn block(&self, effects: &[Effect]) -> Exits {
        let mut exits = Exits::from([(Exit::End, Cost::default())]);
        for effect in effects {
            let Some(before) = exits.remove(&Exit::End) else { break };
            for (exit, cost) in self.effect(effect, before.events) {
                exits.entry(exit).or_default().include(&before.then(&cost));
            }
        }
        exits
    }

    fn effect(&self, effect: &Effect, events: i64) -> Exits {
        let ends = |cost: Cost| Exits::from([(Exit::End, cost)]);
        match effect {
            Effect::Raise(raise) => ends(self.raise(raise)),
            Effect::Event => ends(Cost { rises: BTreeMap::new(), events: 1 }),
            Effect::Call(body) => ends(self.bodies[*body].clone()),
            Effect::Run(bodies) => ends(self.run(bodies, 1)),
            Effect::RunAtNodes(bodies, nodes) => ends(self.run(bodies, *nodes)),
            Effect::ForEachEvent(body) => ends(self.bodies[*body].repeated(events)),
            Effect::Branch(blocks) => merged(blocks.iter().flat_map(|block| self.block(block))),
            Effect::Loop(body) => self.rounds(body),
            Effect::Scope(label, body) => {
                let outside = |exit: Exit| if exit == Exit::Leave(*label) { Exit::End } else { exit };
                merged(self.block(body).into_iter().map(|(exit, cost)| (outside(exit), cost)))
            }
            Effect::Exit(exit) => Exits::from([(*exit, Cost::default())]),
        }
    }

    fn raise(&self, raise: &Raise) -> Cost {
        let carried = if self.carried.contains(&raise.result) { raise.amount } else { 0 };
        let rise = Rise { carried, peak: raise.amount };
        let family = (self.family_of)(raise.operand);
        Cost { rises: family.into_iter().map(|family| (family, rise)).collect(), events: 0 }
    }

    fn run(&self, bodies: &[BodyId], nodes: i64) -> Cost {
        let mut cost = greatest(bodies.iter().map(|body| &self.bodies[*body]));
        cost.events = cost.events.saturating_mul(nodes);
        for rise in cost.rises.values_mut() {
            rise.carried = rise.peak;
        }
        cost
    }

    /// A loop has any number of whole rounds, and then perhaps a round that leaves it.
    fn rounds(&self, body: &[Effect]) -> Exits {
        let mut exits = self.block(body);
        let rounds = exits.insert(Exit::End, Cost::default()).unwrap_or_default().repeated(UNBOUNDED);
        exits.into_iter().map(|(exit, last)| (exit, rounds.then(&last))).collect()
    }
}
