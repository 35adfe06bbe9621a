//! Tests a complete abstract search: an abstract world must cover each world of some real runs, and
//! none of these worlds may answer a property that the search has excluded.

use super::search::AbstractSearch;
use crate::{Answer, RealRun, real_runs};
use verdi_core::PropertyKind;
use verdi_machine::{IndexedModel, IndexedWorld, Machine, Model, World};

/// `machine` is the reference machine of the program of `model`, whose worlds the search has stored.
pub(super) fn covers_real_runs(
    search: &mut AbstractSearch<'_>,
    answers: &[Answer],
    model: &dyn IndexedModel,
    machine: &Machine,
) -> bool {
    let runs = real_runs(machine);
    let mut worlds = runs.iter().flat_map(RealRun::worlds);
    worlds.all(|world| {
        is_covered(search, model.inspection().ids_of(world.parts())) && !refutes(machine, world, answers)
    })
}

/// Whether a world violates an invariant or reaches a goal, although the answer is that no world does.
fn refutes(machine: &Machine, world: &World, answers: &[Answer]) -> bool {
    let mut properties = machine.program().properties.iter().zip(answers);
    properties.any(|((id, property), answer)| {
        *answer == Answer::NotFound
            && matches!(property.kind, PropertyKind::Invariant | PropertyKind::Reach)
            && machine.holds(id, world) == Ok(property.kind.is_reach())
    })
}

fn is_covered(search: &mut AbstractSearch<'_>, world: IndexedWorld) -> bool {
    // A real world has one abstract world, but the search may have stored another of its renamings.
    let Ok(abstracted) = search.abstraction.apply(world) else { return false };
    let mut renamings = search.abstraction.symmetry.all_renamings(&abstracted[0]);
    renamings.any(|renamed| search.store.has_cover_for(&renamed))
}
