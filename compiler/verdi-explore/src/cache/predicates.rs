//! Properties of worlds. A property is a conjunction of predicates, and the answer of each predicate is remembered by what
//! it reads of a world. Most worlds are therefore checked without running any function.

use super::answers::AnswerCache;
use super::deadlock_check::DeadlockCheck;
use super::premises::PremiseCheck;
use super::tally::{Finding, Tally};
use super::view::WorldView;
use crate::FaultSite;
use std::ops::Range;
use verdi_core::{PropertyId, PropertyKind};
use verdi_machine::{Fault, IndexedModel, Predicate, Shape};

/// Evaluates the properties of a model.
#[derive(Debug)]
pub(crate) struct PredicateCache {
    /// By predicate.
    caches: Vec<AnswerCache>,
    properties: Vec<CheckedProperty>,
    /// The kinds of all properties.
    kinds: Vec<PropertyKind>,
    /// The position of the check's constraint in `caches`.
    constraint: Option<usize>,
    /// Given as long as an unanswered property asks for deadlocks.
    deadlock_check: Option<DeadlockCheck>,
    premises: PremiseCheck,
}

/// A property that is evaluated in worlds.
#[derive(Debug)]
struct CheckedProperty {
    property: usize,
    is_invariant: bool,
    /// The positions of its predicates in `caches`.
    predicates: Range<usize>,
    /// Whether a predicate faulted in some world. A fault hides the answers of the later predicates, so from then on all of
    /// them are evaluated in every world.
    faulted: bool,
    /// Whether a predicate may fault.
    may_fault: bool,
    /// Whether the property is answered, and only evaluated because it may fault. Then a predicate whose inputs did not
    /// change may be false.
    answered: bool,
}

impl PredicateCache {
    /// Evaluates the properties of all worlds.
    pub(crate) fn new(shape: &Shape) -> Self {
        Self::of_kinds(shape, PropertyKind::Invariant, PropertyKind::Reach)
    }

    /// Evaluates the properties of settled worlds.
    pub(crate) fn for_settled_worlds(shape: &Shape) -> Self {
        Self::of_kinds(shape, PropertyKind::SettledInvariant, PropertyKind::SettledReach)
    }

    fn of_kinds(shape: &Shape, invariant: PropertyKind, reach: PropertyKind) -> Self {
        let evaluated = |kind: &PropertyKind| [invariant, reach].contains(kind);
        let properties = shape.properties.iter().enumerate().filter(|(_, kind)| evaluated(kind));
        let predicates_of = |property: usize| {
            let of =
                |predicate: &Predicate| predicate.property.map(|id| id.as_u32() as usize) == Some(property);
            let first = shape.predicates.iter().position(of).unwrap_or(0);
            first..first + shape.predicates.iter().filter(|predicate| of(predicate)).count()
        };
        let checked = |(property, kind): (usize, &PropertyKind)| {
            let predicates = predicates_of(property);
            let may_fault = shape.predicates[predicates.clone()].iter().any(|predicate| predicate.faults);
            CheckedProperty {
                property,
                is_invariant: *kind == invariant,
                predicates,
                faulted: false,
                may_fault,
                answered: false,
            }
        };
        Self {
            caches: shape.predicates.iter().map(AnswerCache::new).collect(),
            properties: properties.map(checked).collect(),
            kinds: shape.properties.clone(),
            premises: PremiseCheck::new(shape, invariant),
            constraint: shape.constraint.map(|predicate| predicate as usize),
            deadlock_check: shape
                .properties
                .contains(&PropertyKind::NoDeadlock)
                .then(|| DeadlockCheck::new(shape)),
        }
    }

    /// Sets the groups of nodes: `group_of` is the group of each node. The nodes of a group follow each other.
    pub(crate) fn set_groups(&mut self, group_of: &[usize]) {
        self.caches.iter_mut().for_each(|cache| cache.set_groups(group_of));
    }

    /// Takes over which properties are answered, or faulted, according to the tally of all workers.
    ///
    /// An answered property is not evaluated any more, unless it may fault and the search still looks for faults.
    pub(crate) fn sync_with(&mut self, tally: &Tally) {
        let answered = |property: usize| tally.answers[property].is_some();
        let is_open = |kind| self.kinds.iter().enumerate().any(|(at, of)| *of == kind && !answered(at));
        let seeks_faults = is_open(PropertyKind::NoFault)
            || !self.kinds.contains(&PropertyKind::NoFault) && tally.fault.is_none();
        if !is_open(PropertyKind::NoDeadlock) {
            self.deadlock_check = None;
        }
        self.properties.retain(|checked| !answered(checked.property) || checked.may_fault && seeks_faults);
        for checked in &mut self.properties {
            checked.answered = answered(checked.property);
            checked.faulted |= tally.undecided[checked.property];
        }

        let open = self.properties.iter().filter(|checked| !checked.answered);
        self.premises.retain(|predicate| open.clone().any(|checked| checked.predicates.contains(&predicate)));
    }

    /// The approximate size in bytes.
    pub(crate) fn bytes(&self) -> u64 {
        let deadlock_check = self.deadlock_check.as_ref().map_or(0, DeadlockCheck::bytes);
        self.caches.iter().map(AnswerCache::bytes).sum::<u64>() + deadlock_check
    }

    /// Whether no property is left to evaluate.
    pub(crate) fn is_empty(&self) -> bool {
        self.properties.is_empty()
    }

    #[inline]
    pub(crate) fn has_constraint(&self) -> bool {
        self.constraint.is_some()
    }

    /// Whether anything is asked of a world when it is expanded: the constraint, or whether it is dead.
    #[inline]
    pub(crate) fn asks_when_expanded(&self) -> bool {
        self.has_constraint() || self.deadlock_check.is_some()
    }

    /// Whether the check's constraint allows a world to be expanded.
    pub(crate) fn expandable(
        &mut self,
        model: &dyn IndexedModel,
        view: &impl WorldView,
    ) -> Result<bool, Fault> {
        self.constraint.map_or(Ok(true), |at| self.caches[at].evaluate(at, model, view))
    }

    /// The value of a predicate in a world.
    pub(crate) fn evaluate(
        &mut self,
        predicate: usize,
        model: &dyn IndexedModel,
        view: &impl WorldView,
    ) -> Result<bool, Fault> {
        self.caches[predicate].evaluate(predicate, model, view)
    }

    /// Whether a world is dead; false once no property asks for deadlocks.
    #[inline]
    pub(crate) fn is_dead(&mut self, model: &dyn IndexedModel, view: &impl WorldView) -> bool {
        self.deadlock_check.as_mut().is_some_and(|deadlock_check| deadlock_check.is_dead(model, view))
    }

    /// Evaluates the properties in a new world, and records the results in the tally. Returns whether
    /// there are any, or a premise has yet to be confirmed in worlds that properties cannot tell from this
    /// one.
    ///
    /// `same` says of a predicate whether everything it reads is as in the predecessor. There, no unanswered property was
    /// violated or reached.
    // Most new worlds are like their predecessors in all that properties read. Inlined, this would slow those down.
    #[inline(never)]
    pub(crate) fn check_world(
        &mut self,
        model: &dyn IndexedModel,
        view: &impl WorldView,
        world: u32,
        kinds: &[PropertyKind],
        same: impl Fn(usize) -> bool,
        tally: &mut Tally,
    ) -> bool {
        let mut has_found = false;
        for checked in &mut self.properties {
            if !checked.faulted && checked.predicates.clone().all(&same) && !checked.predicates.is_empty() {
                continue;
            }
            // All predicates of an invariant held in the predecessor, so those with the same inputs still do.
            let skips = checked.is_invariant && !checked.faulted && !checked.answered;
            let mut holds = Ok(true);
            for at in checked.predicates.clone().filter(|at| !(skips && same(*at))) {
                holds = self.caches[at].evaluate(at, model, view);
                if !matches!(holds, Ok(true)) {
                    break;
                }
            }
            let violates = checked.is_invariant;
            has_found |= !matches!(holds, Ok(holds) if holds == violates);
            match holds {
                Ok(holds) if holds == violates => {}
                Ok(_) => {
                    tally.answer(checked.property, || Finding { world, choice: None, fault: None });
                }
                Err(fault) => {
                    checked.faulted = true;
                    tally.undecided[checked.property] = true;
                    let property = PropertyId::from_u32(checked.property as u32);
                    let fault = Some((fault, FaultSite::Property(property)));
                    tally.fault(kinds, &Finding { world, choice: None, fault });
                }
            }
        }
        self.confirm_premises(model, view) || has_found
    }

    /// Tries the unconfirmed premises in a world. Returns whether there were any.
    #[inline]
    pub(crate) fn confirm_premises(&mut self, model: &dyn IndexedModel, view: &impl WorldView) -> bool {
        let is_pending = self.premises.is_pending();
        if is_pending {
            self.premises.confirm(model, view, &mut self.caches);
        }
        is_pending
    }
}
