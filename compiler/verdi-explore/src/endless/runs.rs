//! From a path of abstract worlds to a run of the model. The path only guides; the run is taken step by step.

use super::abstraction::Abstraction;
use super::piles::{Piles, copies};
use super::steps::Stepper;
use crate::Run;
use crate::cache::Tally;
use verdi_machine::IndexedWorld;

/// The most runs that are followed side by side.
const BEAM: usize = 8;

/// A run along a path that answers a property, if one is found.
pub(super) fn real_run(
    stepper: &mut Stepper<'_>,
    abstraction: &mut Abstraction<'_>,
    path: &[IndexedWorld],
    property: usize,
) -> Option<Run> {
    let mut runs = vec![(Vec::new(), stepper.initial.clone())];
    for goal in &path[1..] {
        let mut next = Vec::new();
        for (choices, world) in &mut runs {
            if let Piles::Truncated(_) = abstraction.piles {
                abstraction.piles.cut(&mut world.packets);
            }
            for (choice, after) in stepper.successors(world).worlds {
                let images = abstraction.apply(after.clone()).unwrap_or_default();
                let distance = images.iter().find_map(|image| distance(image, goal));
                if let Some(distance) =
                    distance.filter(|_| next.iter().all(|(_, (_, known))| *known != after))
                {
                    next.push((distance, ([&choices[..], &[choice]].concat(), after)));
                }
            }
        }

        next.sort_by_key(|(distance, _)| *distance);
        runs = next.into_iter().take(BEAM).map(|(_, run)| run).collect();
    }
    runs.iter().find_map(|(choices, _)| replay(stepper, choices, property))
}

/// How far the packets of a world are from those of a goal. `None` if anything else differs.
fn distance(world: &IndexedWorld, goal: &IndexedWorld) -> Option<(usize, bool)> {
    let is_alike = world.nodes == goal.nodes && world.vars == goal.vars && world.trace == goal.trace;
    let missing =
        |run: &[u32]| run.len().saturating_sub(world.packets.iter().filter(|it| **it == run[0]).count());
    is_alike
        .then(|| if world == goal { (0, false) } else { (copies(&goal.packets).map(missing).sum(), true) })
}

/// The run of some choices without any abstraction, if it answers a property.
fn replay(stepper: &mut Stepper<'_>, choices: &[u32], property: usize) -> Option<Run> {
    let mut world = stepper.initial.clone();
    for choice in choices {
        (_, world) = stepper.successors(&world).worlds.into_iter().find(|(taken, _)| taken == choice)?;
    }

    let mut tally = Tally::new(stepper.model.shape());
    stepper.check(&world, &mut tally);
    stepper.expand(&world, &mut tally);
    let finding = tally.answers[property].take()?;
    let choices = choices.iter().chain(&finding.choice).map(|choice| stepper.model.choice(*choice));
    Some(Run { choices: choices.collect(), fault: finding.fault })
}
