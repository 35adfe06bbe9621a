//! A head start: the search begins in the worlds in which all [`EarlyInputs`] were given.
//!
//! Whatever a run from a world finds, a run finds too that begins with one of the early inputs of a group. So the world can be replaced by
//! these successors. Runs are longer than they need to be, so another search, without a head start, finds those to any findings.

use crate::progress::Progress;
use crate::vec_map::entry;
use crate::{Options, Sampler, StepOutcome};
use indexmap::IndexSet;
use rustc_hash::FxBuildHasher;
use verdi_core::reduce::EarlyInputs;
use verdi_machine::{Fault, IndexedModel, IndexedWorld};

/// There is no head start if it takes more worlds or steps. Inputs may have no end, and some of them given early would only widen each level.
const WORLDS_MAX: u64 = 1 << 15;
const STEPS_MAX: usize = 1 << 19;

/// Nor if it takes more than one world for every so many bytes that the search may use.
const BYTES_PER_WORLD: u64 = 4096;

/// Nor if the most worlds would have more than so many packets each. Inputs without an end make each world larger than the one before.
const PACKETS_PER_WORLD: usize = 128;

/// The worlds in which a search begins, and whether these are others than the initial world.
///
/// # Errors
/// There is no initial world.
pub(super) fn first_worlds(
    model: &dyn IndexedModel,
    options: &Options,
    progress: &mut Progress<'_>,
) -> Result<(Vec<IndexedWorld>, bool), Fault> {
    let Some(early) = &options.early_inputs else { return Ok((vec![model.initial()?], false)) };
    let worlds_max = WORLDS_MAX.min(options.memory_max.unwrap_or(u64::MAX) / BYTES_PER_WORLD) as usize;
    let mut giver = InputGiver { model, early, sampler: Sampler::new(model)?, groups: Vec::new(), steps: 0 };
    let (mut met, mut is_replaced) = (IndexSet::<_, FxBuildHasher>::default(), Vec::new());
    met.insert(giver.sampler.world().clone());
    let mut packets = 0;
    while let Some(world) = met.get_index(is_replaced.len()) {
        let is_large = met.len() > worlds_max || packets > worlds_max * PACKETS_PER_WORLD;
        if is_large || giver.steps > STEPS_MAX || progress.poll().is_break() {
            return Ok((vec![model.initial()?], false));
        }
        // If inputs could lead back to this world, nothing would stand for it.
        let is_later = |next: &IndexedWorld| met.get_index_of(next).is_none_or(|at| at > is_replaced.len());
        let next = giver.successors(world).filter(|next| next.iter().all(is_later));
        is_replaced.push(next.is_some());
        for world in next.into_iter().flatten() {
            let len = world.packets.len();
            packets += if met.insert(world) { len } else { 0 };
        }
    }
    let has_head_start = met.len() > 1;
    let kept = met.into_iter().zip(is_replaced).filter(|(_, is_replaced)| !is_replaced);
    Ok((kept.map(|(world, _)| world).collect(), has_head_start))
}

struct InputGiver<'a> {
    model: &'a dyn IndexedModel,
    early: &'a EarlyInputs,
    sampler: Sampler<'a>,
    /// By choice: what [`EarlyInputs::group_of`] has returned.
    groups: Vec<Option<Option<u32>>>,
    /// How many steps it has looked at.
    steps: usize,
}

impl InputGiver<'_> {
    /// Where the inputs lead that belong to the first group of which some change a world. `None` if there is none, or if an input faults.
    fn successors(&mut self, world: &IndexedWorld) -> Option<Vec<IndexedWorld>> {
        let Self { model, early, sampler, groups, .. } = self;
        sampler.set_world(world);
        sampler.find_enabled();
        self.steps += sampler.enabled().len();
        let with_group = |(step, choice): (usize, u32)| {
            let group = entry(groups, choice as usize).get_or_insert_with(|| {
                let choice = model.choice(choice);
                early.group_of(choice.rule, &choice.args)
            });
            Some(((*group)?, step))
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
}
