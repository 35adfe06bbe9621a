//! Tests a complete abstract search: an abstract world must cover each world of some real runs.

use super::search::AbstractSearch;
use crate::{RealRun, real_runs};
use verdi_machine::{IndexedModel, IndexedWorld, Machine};

/// `machine` is the reference machine of the program of `model`, whose worlds the search has stored.
pub(super) fn covers_real_runs(
    search: &mut AbstractSearch<'_>,
    model: &dyn IndexedModel,
    machine: &Machine,
) -> bool {
    let runs = real_runs(machine);
    let mut worlds = runs.iter().flat_map(RealRun::worlds);
    worlds.all(|world| is_covered(search, model.inspection().ids_of(world.parts())))
}

fn is_covered(search: &mut AbstractSearch<'_>, world: IndexedWorld) -> bool {
    // A real world has one abstract world, but the search may have stored another of its renamings.
    let Ok(abstracted) = search.abstraction.apply(world) else { return false };
    let renamings = search.abstraction.symmetry.all_renamings(&abstracted[0]);
    renamings.iter().any(|renamed| search.store.has_cover_for(renamed))
}
