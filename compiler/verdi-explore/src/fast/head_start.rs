//! A head start: the search begins in the worlds in which all [`EarlyInputs`] were given.
//!
//! Whatever a run from a world finds, a run finds too that begins with one of the early inputs of a group. So the world can be replaced by
//! these successors. Runs are longer than they need to be, so another search, without a head start, finds those to any findings.

use crate::{Sampler, StepOutcome};
use indexmap::IndexSet;
use rustc_hash::FxBuildHasher;
use verdi_core::reduce::EarlyInputs;
use verdi_machine::{Fault, IndexedModel, IndexedWorld};

/// No more worlds are looked at. All of them fit into a visited set that has not grown yet.
const WORLDS_MAX: usize = super::space::HOMES / 8;

/// The worlds in which a search begins, and whether these are others than the initial world.
///
/// # Errors
/// There is no initial world.
pub(super) fn first_worlds(
    model: &dyn IndexedModel,
    early: Option<&EarlyInputs>,
) -> Result<(Vec<IndexedWorld>, bool), Fault> {
    let Some(early) = early else { return Ok((vec![model.initial()?], false)) };
    let mut sampler = Sampler::new(model)?;
    let (mut met, mut first) = (IndexSet::<_, FxBuildHasher>::default(), Vec::new());
    met.insert(sampler.world().clone());
    let mut at = 0;
    while let Some(world) = met.get_index(at) {
        let mut next = successors(model, early, &mut sampler, world).unwrap_or_default();
        // Inputs could lead back to this world, and then nothing would stand for it.
        let may_return = next.iter().any(|next| met.get_index_of(next).is_some_and(|known| known <= at));
        if next.is_empty() || may_return || met.len() + next.len() > WORLDS_MAX {
            first.push(world.clone());
            next.clear();
        }
        met.extend(next);
        at += 1;
    }
    Ok((first, met.len() > 1))
}

/// Where the inputs lead that belong to the first group of which some change a world. `None` if there is none, or if an input faults.
fn successors(
    model: &dyn IndexedModel,
    early: &EarlyInputs,
    sampler: &mut Sampler<'_>,
    world: &IndexedWorld,
) -> Option<Vec<IndexedWorld>> {
    sampler.set_world(world);
    sampler.find_enabled();
    let with_group = |(step, choice): (usize, u32)| {
        let choice = model.choice(choice);
        Some((early.group_of(choice.rule, &choice.args)?, step))
    };
    let choices = sampler.enabled().iter().map(|step| step.choice);
    let mut steps: Vec<(u32, usize)> = choices.enumerate().filter_map(with_group).collect();
    steps.sort_unstable();
    let mut next = Vec::new();
    for group in steps.chunk_by(|one, other| one.0 == other.0) {
        for (_, step) in group {
            let StepOutcome::Moved(changes) = sampler.take(*step) else { return None };
            if changes.any() {
                next.push(sampler.world().clone());
                sampler.set_world(world);
            }
        }
        if !next.is_empty() {
            return Some(next);
        }
    }
    None
}
