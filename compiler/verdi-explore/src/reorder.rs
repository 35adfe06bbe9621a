//! Sorts the steps of a run as far as their order does not matter, so that the order in which a search met them does not show.

use verdi_machine::{Choice, Fired, Model};

/// The rest of a run stays as it is after so many enabled steps have been listed.
const WORK_MAX: usize = 100_000;

/// Drawing and taking a step costs about as much as listing so many.
const STEP_WORK_MIN: usize = 4;

/// Moves each step ahead of those with a greater key, where it commutes with all that it passes. The run still ends in the same world. A last
/// step that faults stays in its place.
pub fn reorder<M: Model, K: Ord>(model: &M, choices: &mut [Choice], key: impl Fn(&Choice) -> K) {
    let mut work = 0;
    let mut step = |world: &M::World, choice: &Choice| {
        if work > WORK_MAX || model.expandable(world) != Ok(true) {
            return None;
        }
        let enabled = model.enabled_like(world, choice);
        work += enabled.len().max(STEP_WORK_MIN);
        match enabled.contains(choice).then(|| model.fire(world, choice))? {
            Fired::World(next) => Some(next),
            Fired::TooManyPackets | Fired::Fault(_) => None,
        }
    };
    let mut worlds = Vec::from_iter(model.initial().ok());
    for at in 0..choices.len() {
        let Some(last) = worlds.last().and_then(|world| step(world, &choices[at])) else { return };
        // The worlds after this step if it is taken here, one position earlier, and so on.
        let (mut after, mut best) = (vec![last], at);
        for passed in (0..at).rev() {
            let Some(early) = step(&worlds[passed], &choices[at]) else { break };
            let both = step(&early, &choices[passed]);
            if both.is_none_or(|both| model.key(&both) != model.key(&after[at - passed - 1])) {
                break;
            }
            after.push(early);
            if key(&choices[at]) < key(&choices[passed]) {
                best = passed;
            }
        }
        choices[best..=at].rotate_right(1);
        worlds.truncate(best + 1);
        worlds.extend(after.into_iter().take(at - best + 1).rev());
    }
}
