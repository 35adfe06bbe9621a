//! Leads a search to worlds that another one has found.
//!
//! A step changes the state of one node at most. So a world is at least as many steps away from a goal as all of its nodes together need to
//! get from their states to those of the goal, each on its own. A search for the run to a goal leaves out the worlds that are too far away. It
//! still finds a shortest one, because no world on the way is too far away.

use super::memo::Memo;
use crate::cache::WorldView;
use crate::cache::{Goal, Tally};
use crate::vec_map::entry;
use rustc_hash::{FxHashMap, FxHashSet, FxHasher};
use std::hash::Hasher;
use std::sync::atomic::Ordering;
use std::sync::{Arc, Mutex, PoisonError};
use verdi_core::PropertyKind;
use verdi_machine::{IndexedModel, Shape, WorldPart};

/// How far it is to the goals. States are named by hashes that are the same for every model of the program.
#[derive(Debug)]
pub(super) struct Guide(Vec<Route>);

/// How far it is to a goal.
#[derive(Debug)]
struct Route {
    distance: u64,
    /// By node and state: how many steps the node needs; no entry if it cannot get there.
    steps: Vec<FxHashMap<u64, u8>>,
}

/// A longer way counts as one of this length.
const STEPS_MAX: u8 = u8::MAX - 2;

impl Guide {
    /// The way to everything that a search found. `None` if it did not note where that is.
    pub(super) fn new(memo: &Memo<'_>, found: &Tally) -> Option<Self> {
        let local_steps = memo.local_steps.as_ref().filter(|steps| steps.is_whole.load(Ordering::Relaxed))?;
        let Shape { kinds, properties, .. } = memo.model.shape();
        let answered = found.answers.iter().zip(&found.goals).filter(|(answer, _)| answer.is_some());
        let goals: Option<Vec<&Goal>> = answered.map(|(_, goal)| goal.as_ref()).collect();
        let goals = goals.filter(|goals| !goals.is_empty())?;
        if found.fault.is_some() && !properties.contains(&PropertyKind::NoFault) {
            return None;
        }
        let mut names: Vec<FxHashMap<u32, u64>> = vec![FxHashMap::default(); local_steps.kinds.len()];
        let ways = goals.into_iter().map(|goal| {
            let distance = goal.distance?;
            let steps = local_steps.kinds.iter().zip(&goal.known);
            let backwards: Vec<Backwards> =
                steps.map(|(steps, known)| Backwards::new(steps, *known)).collect();
            let steps = kinds.iter().zip(&goal.states).map(|(&kind, states)| {
                let names = &mut names[kind as usize];
                let mut name =
                    |state| *names.entry(state).or_insert_with(|| name_of(memo.model, kind, state));
                let mut steps = FxHashMap::default();
                for (state, distance) in backwards[kind as usize].distances(states, distance) {
                    let known = steps.entry(name(state)).or_insert(distance);
                    *known = distance.min(*known);
                }
                steps
            });
            Some(Route { distance, steps: steps.collect() })
        });
        ways.collect::<Option<_>>().map(Self)
    }
}

fn name_of(model: &dyn IndexedModel, kind: u32, state: u32) -> u64 {
    let mut hasher = FxHasher::default();
    hasher.write(&model.export(WorldPart::State { kind, state }));
    hasher.finish()
}

/// The steps of a kind of node, by the state that they lead to.
struct Backwards {
    /// Where the steps to each state begin in `before`, and where the last ones end.
    first: Vec<u32>,
    before: Vec<u32>,
}

impl Backwards {
    fn new(steps: &Mutex<Vec<(u32, u32)>>, known: usize) -> Self {
        let steps = steps.lock().unwrap_or_else(PoisonError::into_inner);
        let steps = &steps[..known];
        let states = steps.iter().map(|(before, after)| before.max(after) + 1).max().unwrap_or(0) as usize;
        let mut first = vec![0; states + 1];
        steps.iter().for_each(|(_, after)| first[*after as usize + 1] += 1);
        for state in 0..states {
            first[state + 1] += first[state];
        }
        let (mut next, mut before) = (first.clone(), vec![0; steps.len()]);
        for (from, to) in steps {
            let at = &mut next[*to as usize];
            before[*at as usize] = *from;
            *at += 1;
        }
        Self { first, before }
    }

    /// The states from which some others can be reached within a number of steps, with the number that it takes.
    fn distances(&self, goals: &FxHashSet<u32>, most: u64) -> Vec<(u32, u8)> {
        let mut seen: FxHashSet<u32> = goals.clone();
        let mut found: Vec<(u32, u8)> = goals.iter().map(|state| (*state, 0)).collect();
        let mut at = 0;
        while let Some(&(state, distance)) = found.get(at) {
            at += 1;
            if u64::from(distance) >= most {
                continue;
            }
            let state = state as usize;
            let Some(&[first, end]) = self.first.get(state..state + 2).and_then(|ends| ends.as_array())
            else {
                continue;
            };
            for before in &self.before[first as usize..end as usize] {
                if seen.insert(*before) {
                    found.push((*before, (distance + 1).min(STEPS_MAX)));
                }
            }
        }
        found
    }
}

/// A guide in the hands of a worker, whose model has other ids.
#[derive(Debug)]
pub(super) struct Compass {
    guide: Arc<Guide>,
    /// By goal, node and state: the steps that the node needs plus one, or [`NEVER`]; 0 if they were not looked up yet.
    steps: Vec<Vec<Vec<u8>>>,
}

const NEVER: u8 = u8::MAX;

impl Compass {
    pub(super) fn new(guide: Arc<Guide>) -> Self {
        let steps = guide.0.iter().map(|way| vec![Vec::new(); way.steps.len()]).collect();
        Self { guide, steps }
    }

    /// Whether a world that is `distance` steps from the initial one may lead to a goal.
    pub(super) fn leads_on(
        &mut self,
        distance: u64,
        model: &dyn IndexedModel,
        view: &impl WorldView,
    ) -> bool {
        let kinds = &model.shape().kinds;
        self.guide.0.iter().zip(&mut self.steps).any(|(way, steps)| {
            let Some(mut left) = way.distance.checked_sub(distance) else { return false };
            way.steps.iter().zip(steps).enumerate().all(|(node, (way, steps))| {
                let state = view.state(node as u32);
                let steps = entry(steps, state as usize);
                if *steps == 0 {
                    let known = way.get(&name_of(model, kinds[node], state));
                    *steps = known.map_or(NEVER, |steps| steps + 1);
                }
                let rest = left.checked_sub(u64::from(*steps - 1)).filter(|_| *steps != NEVER);
                left = rest.unwrap_or(0);
                rest.is_some()
            })
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn distances_are_those_of_the_shortest_ways() {
        // 0 → 1 → 2 → 3, and 0 → 4 → 3; nothing leads on from 5.
        let steps = Mutex::new(vec![(0, 1), (1, 2), (2, 3), (0, 4), (4, 3), (4, 3), (3, 5), (0, 6)]);
        let distances = |known: usize, most: u64| {
            let mut found = Backwards::new(&steps, known).distances(&FxHashSet::from_iter([3]), most);
            found.sort_unstable();
            found
        };
        assert_eq!(distances(8, 9), [(0, 2), (1, 2), (2, 1), (3, 0), (4, 1)]);
        assert_eq!(distances(8, 1), [(2, 1), (3, 0), (4, 1)]);
        assert_eq!(distances(3, 9), [(0, 3), (1, 2), (2, 1), (3, 0)]);
    }

    #[test]
    fn long_ways_have_a_lower_bound() {
        let steps = Mutex::new((0..1000).map(|state| (state, state + 1)).collect());
        let found = Backwards::new(&steps, 1000).distances(&FxHashSet::from_iter([1000]), 1000);
        assert_eq!(found.len(), 1001);
        assert_eq!(found.last(), Some(&(0, STEPS_MAX)));
    }
}
