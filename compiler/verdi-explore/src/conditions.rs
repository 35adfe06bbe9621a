//! Whether a world meets what a firing [`Needs`]. Every search over an indexed model asks here.

use crate::cache::{AnswerCache, WorldView};
use crate::recent_results::RecentResults;
use verdi_core::RuleId;
use verdi_machine::{Fault, Guard, IndexedModel, Needs, Shape};

/// The open operations after recent traces, and the values of guards by what they read.
#[derive(Debug)]
pub(crate) struct Conditions {
    open: RecentResults<u32, u64>,
    /// The first of [`Shape::guards`], and the keys for each of them.
    first_guard: u32,
    keys: Vec<AnswerCache>,
    /// By instance, the format of a key, and the key.
    guards: RecentResults<(u32, u32, u64), bool>,
}

impl Conditions {
    /// Each node is a group of its own at first.
    pub(crate) fn new(shape: &Shape) -> Self {
        let keys = shape.guards.clone().map(|at| AnswerCache::new(&shape.predicates[at as usize])).collect();
        let (open, guards) = Default::default();
        Self { open, first_guard: shape.guards.start, keys, guards }
    }

    /// See [`AnswerCache::set_groups`].
    pub(crate) fn set_groups(&mut self, group_of: &[usize]) {
        self.keys.iter_mut().for_each(|keys| keys.set_groups(group_of));
    }

    /// # Errors
    /// The guard of this rule faults. The firing is not enabled then.
    #[inline]
    pub(crate) fn are_met(
        &mut self,
        model: &dyn IndexedModel,
        needs: &Needs,
        view: &impl WorldView,
    ) -> Result<bool, Box<(RuleId, Fault)>> {
        if needs.waits_for != 0
            && needs.waits_for & self.open.get_or(view.trace(), || model.open(view.trace())) != 0
        {
            return Ok(false);
        }
        needs.guard.map_or(Ok(true), |guard| self.holds(model, guard, view))
    }

    #[inline]
    fn holds(
        &mut self,
        model: &dyn IndexedModel,
        guard: Guard,
        view: &impl WorldView,
    ) -> Result<bool, Box<(RuleId, Fault)>> {
        let keys = &mut self.keys[(guard.predicate - self.first_guard) as usize];
        let key = keys.key(guard.predicate, model, view).map(|key| (guard.instance, keys.key_format(), key));
        if let Some(holds) = key.and_then(|key| self.guards.get(key)) {
            return Ok(holds);
        }
        let faulted = |fault| Box::new((model.choice(guard.choice).rule, fault));
        let holds = model.guard_holds(guard, &view.indexed()).map_err(faulted)?;
        Ok(key.map_or(holds, |key| self.guards.insert(key, holds)))
    }

    /// The approximate size in bytes.
    pub(crate) fn bytes(&self) -> u64 {
        self.keys.iter().map(AnswerCache::bytes).sum()
    }
}
