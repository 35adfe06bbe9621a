//! Tests a complete abstract search: an abstract world must cover each world of some real runs, and
//! none of these worlds may answer a property that the search has excluded.

use super::search::AbstractSearch;
use crate::{Answer, RealRun, real_runs};
use verdi_core::PropertyKind;
use verdi_machine::{IndexedModel, IndexedWorld, Machine, Model, World};

/// The factor by which the store may grow for the test.
const GROWTH_MAX: u64 = 16;

/// `machine` is the reference machine of the program of `model`, whose worlds the search has stored.
pub(super) fn covers_real_runs(
    search: &mut AbstractSearch<'_>,
    answers: &[Answer],
    model: &dyn IndexedModel,
    machine: &Machine,
) -> bool {
    let runs = real_runs(machine);
    let mut has_smaller_worlds = false;
    for world in runs.iter().flat_map(RealRun::worlds) {
        let ids = model.inspection().ids_of(world.parts());
        let mut has_cover = is_covered(search, ids.clone());
        if !has_cover && !has_smaller_worlds {
            add_smaller_worlds(search);
            has_smaller_worlds = true;
            has_cover = is_covered(search, ids);
        }
        if !has_cover || refutes(machine, world, answers) {
            return false;
        }
    }
    true
}

/// Stores what becomes of each world without all packets that have some serial.
///
/// A stored world also stands for those with fewer packets. But a world that lacks a serial is renumbered in
/// another way, so the store does not recognize it as covered.
fn add_smaller_worlds(search: &mut AbstractSearch<'_>) {
    let AbstractSearch { abstraction, store, .. } = search;
    if !abstraction.piles.covers() || abstraction.serials.families.is_empty() {
        return;
    }

    let len_max = GROWTH_MAX * store.len();
    let mut id = 0;
    while u64::from(id) < store.len() && store.len() < len_max {
        let world = store.world(id);
        let numbers = if store.is_covered(id) { Vec::new() } else { abstraction.serials.numbers(&world) };
        for number in numbers {
            let mut smaller = world.clone();
            smaller.packets.retain(|packet| !abstraction.serials.is_in_packet(number, *packet));
            for renumbered in abstraction.apply(smaller).unwrap_or_default() {
                store.insert(&renumbered, None);
            }
        }
        id += 1;
    }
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
