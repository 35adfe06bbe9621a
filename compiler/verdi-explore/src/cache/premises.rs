//! Looks for a world that has changed and in which a premise is true; see [`verdi_machine::PartPremises`].

use super::answers::AnswerCache;
use super::view::WorldView;
use rustc_hash::FxHashSet;
use verdi_core::PropertyKind;
use verdi_machine::{IndexedModel, PartPremises, PremiseStatus, Shape};

/// A set of this module is emptied when it has so many entries.
const REMEMBERED_MAX: usize = 1 << 18;

/// The predicates with premises that are not confirmed yet.
#[derive(Debug)]
pub(super) struct PremiseCheck {
    parts: Vec<Part>,
    /// The states of the nodes in worlds that have not changed.
    unchanged: FxHashSet<Vec<u32>>,
}

#[derive(Debug)]
struct Part {
    predicate: u32,
    premises: PartPremises,
    /// The predicate's keys in the changed worlds in which it was tried, each with its format.
    tried: FxHashSet<(u32, u64)>,
}

impl PremiseCheck {
    /// The check for the properties of one kind.
    pub(super) fn new(shape: &Shape, kind: PropertyKind) -> Self {
        let is_of_kind = |predicate: u32| {
            let property = shape.predicates[predicate as usize].property;
            property.is_some_and(|id| shape.properties[id.as_u32() as usize] == kind)
        };
        let parts = shape.premises.iter().filter(|(predicate, _)| is_of_kind(*predicate)).cloned();
        let parts =
            parts.map(|(predicate, premises)| Part { predicate, premises, tried: FxHashSet::default() });
        Self { parts: parts.collect(), unchanged: FxHashSet::default() }
    }

    /// Keeps only some predicates.
    pub(super) fn retain(&mut self, is_kept: impl Fn(usize) -> bool) {
        self.parts.retain(|part| {
            is_kept(part.predicate as usize) && part.premises.status() != PremiseStatus::Confirmed
        });
    }

    /// Whether a premise was true so far only in worlds that have not changed.
    #[inline]
    pub(super) fn is_pending(&self) -> bool {
        self.parts.iter().any(|part| part.premises.status() == PremiseStatus::Unconfirmed)
    }

    /// Tries the unconfirmed premises in a world. `caches` has the keys of all predicates.
    #[cold]
    pub(super) fn confirm(
        &mut self,
        model: &dyn IndexedModel,
        view: &impl WorldView,
        caches: &mut [AnswerCache],
    ) {
        for part in self.parts.iter_mut().filter(|part| part.premises.status() == PremiseStatus::Unconfirmed)
        {
            let cache = &mut caches[part.predicate as usize];
            let key = cache.key(part.predicate, model, view).map(|key| (cache.key_format(), key));
            if key.is_some_and(|key| part.tried.contains(&key)) {
                continue;
            }

            let world = view.indexed();
            if self.unchanged.contains(&world.nodes) {
                return;
            }
            if model.inspection().confirm_premises(part.predicate, &world) {
                remember(&mut part.tried, key);
            } else {
                remember(&mut self.unchanged, Some(world.nodes));
            }
        }
    }
}

fn remember<T: Eq + std::hash::Hash>(set: &mut FxHashSet<T>, entry: Option<T>) {
    if set.len() == REMEMBERED_MAX {
        set.clear();
    }
    set.extend(entry);
}
