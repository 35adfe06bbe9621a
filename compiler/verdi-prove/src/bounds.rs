//! Sums of quantities that no step increases, such as those who may still vote and the votes that are in flight or counted.
//!
//! Each begins with one quantity. If a step that small instances take increases the sum, it gets another quantity, which this step
//! decreases. The proof shows whether no step ever increases it.

use crate::evaluator::world::routes;
use crate::evaluator::{Evaluator, Result};
use crate::instance::{Instance, Reader};
use crate::laws::{sizes, text_of_sides};
use crate::numbers::Numbers;
use crate::options::SearchOptions;
use crate::subject::Subject;
use crate::vocabulary::quantities;
use std::collections::BTreeSet;
use verdi_machine::{Fired, Model};

/// The most quantities that are necessary in a sum.
const TERMS_MAX: usize = 4;
/// The most sums that are tried.
const BOUNDS_MAX: usize = 24;
/// The worlds of an instance whose steps are looked at.
const WORLDS_MAX: usize = 100;
/// The numbers of nodes of each kind. Two say how a sum depends on that number, and the third whether it does in this way.
const NODES: [u32; 3] = [1, 2, 3];

/// Such sums, each with the value that it begins with, in Verdi.
pub(crate) fn bounds(subject: Subject<'_>, search: SearchOptions<'_>) -> Result<Vec<String>> {
    let SearchOptions { check, network, extend, .. } = search;
    let quantities = quantities(subject.program, subject.system, subject.network);
    let Some(numbers) = Numbers::read(subject, quantities.iter(), extend) else { return Ok(Vec::new()) };
    let mut changes = BTreeSet::new();
    let mut first = Vec::new();
    for count in NODES {
        let instance = Instance::new(subject.program, subject.system, check, network, count, 0);
        let Some(instance) = instance else { return Ok(Vec::new()) };
        let mut evaluator = Evaluator::new(subject, &instance.size())?;
        let blank = evaluator.initial_world(&routes(&subject.system.members))?;
        let reader = Reader::new(instance.machine.program(), &blank);
        let mut values = |world: &verdi_machine::World| {
            let world = reader.world(&mut evaluator, &blank, world);
            world.map_or(Ok(None), |world| numbers.in_world(&mut evaluator, &world))
        };
        for (position, world) in instance.worlds(WORLDS_MAX, subject.work).iter().enumerate() {
            let Some(before) = values(world)? else { continue };
            if position == 0 {
                first.push(before.clone());
            }
            for choice in instance.machine.choices(world).enabled {
                let Fired::World(after) = instance.machine.fire(world, &choice) else { continue };
                let Some(after) = values(&after)? else { continue };
                changes.insert(after.iter().zip(&before).map(|(after, before)| after - before).collect());
            }
        }
    }
    let changes: Vec<Vec<i64>> = changes.into_iter().collect();
    let size = sizes(subject.system).into_iter().next().unwrap_or_default();
    let sums = sums(&changes, quantities.len());
    let text = |sum: &Vec<i64>| {
        let values = first.iter().map(|numbers| product(sum, numbers));
        let [one, two, three] = values.collect::<Vec<i64>>().try_into().ok()?;
        let by_node = two - one;
        let is_linear = three - two == by_node && (by_node == 0 || !size.is_empty());
        let coefficients =
            [by_node - one, -by_node].into_iter().chain(sum.iter().copied()).collect::<Vec<_>>();
        is_linear.then(|| text_of_sides(&coefficients, &size, &quantities, "<="))
    };
    Ok(sums.iter().filter_map(text).collect())
}

fn product(sum: &[i64], numbers: &[i64]) -> i64 {
    sum.iter().zip(numbers).map(|(factor, number)| factor * number).sum()
}

/// Sums of some `quantities`, each given by its factors, that no change increases: the shortest first. Equations are left out.
fn sums(changes: &[Vec<i64>], quantities: usize) -> Vec<Vec<i64>> {
    let mut found = BTreeSet::new();
    for first in 0..quantities {
        for factor in [1, -1] {
            let mut sum = vec![0; quantities];
            sum[first] = factor;
            complete(changes, &mut sum, TERMS_MAX - 1, &mut found);
        }
    }
    let decreases = |sum: &&Vec<i64>| changes.iter().any(|change| product(sum, change) < 0);
    // What only says that quantities are not negative needs no proof.
    let is_bound = |sum: &&Vec<i64>| sum.iter().any(|factor| *factor > 0);
    let found = found.iter().filter(decreases).flat_map(|sum| strongest(changes, sum));
    let found: BTreeSet<Vec<i64>> = found.collect();
    let mut sums: Vec<Vec<i64>> = found.iter().filter(is_bound).cloned().collect();
    sums.sort_by_key(|sum| (sum.iter().filter(|factor| **factor != 0).count(), sum.clone()));
    sums.truncate(BOUNDS_MAX);
    sums
}

/// Adds up to `more` quantities to a sum, until no change increases it.
fn complete(changes: &[Vec<i64>], sum: &mut Vec<i64>, more: usize, found: &mut BTreeSet<Vec<i64>>) {
    let Some(change) = changes.iter().find(|change| product(sum, change) > 0) else {
        found.insert(sum.clone());
        return;
    };
    for position in (0..sum.len()).filter(|_| more > 0) {
        if sum[position] == 0 && change[position] != 0 {
            sum[position] = -change[position].signum();
            complete(changes, sum, more - 1, found);
            sum[position] = 0;
        }
    }
}

/// The same sum with all further quantities that can be added. Some exclude others, so each comes first once.
fn strongest(changes: &[Vec<i64>], sum: &[i64]) -> BTreeSet<Vec<i64>> {
    let from = |first: usize| {
        let mut sum = sum.to_vec();
        for position in (first..sum.len()).chain(0..first) {
            if sum[position] == 0 {
                sum[position] = 1;
                if changes.iter().any(|change| product(&sum, change) > 0) {
                    sum[position] = 0;
                }
            }
        }
        sum
    };
    (0..sum.len()).map(from).collect()
}

#[cfg(test)]
mod tests {
    use super::sums;

    #[test]
    fn sums_that_no_step_increases_are_found() {
        // Working, votes in flight, votes counted, refusals in flight.
        let changes = [[-1, 1, 0, 0], [0, -1, 1, 0], [0, -1, 0, 0], [-1, 0, 0, 1], [0, 0, 0, -1]];
        let changes: Vec<Vec<i64>> = changes.into_iter().map(Vec::from).collect();
        assert!(sums(&changes, 4).contains(&vec![1, 1, 1, 1]));
    }
}
