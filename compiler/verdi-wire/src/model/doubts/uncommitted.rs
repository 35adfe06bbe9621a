//! A violation that rests on a write which was not committed. No other client could have seen it.

use super::mutator::Target;
use super::replay::Replay;
use crate::model::{EdgeId, Graph, fails};
use crate::rules::NodeId;
use crate::uncompared::{Uncompared, Unread};
use std::collections::BTreeSet;
use verdi_core::PropertyId;
use verdi_machine::Source;

/// A write of a run that has not taken effect at once.
pub(crate) struct Uncommitted {
    /// The position of the transition in which its server has handled it.
    pub(crate) transition: usize,
    /// The position of the transition in which it was committed, if it was.
    pub(crate) commit: Option<usize>,
    pub(crate) asker: NodeId,
    pub(crate) service: NodeId,
}

impl Graph<'_, '_> {
    /// The fields that a violated property reads, and that have their values from such writes.
    pub(crate) fn uncommitted_fields(
        &self,
        property: PropertyId,
        path: &[EdgeId],
        uncommitted: &[Uncommitted],
    ) -> BTreeSet<Uncompared> {
        let mut fields = BTreeSet::new();
        let Some(violation) = self.violating_step(path, property).filter(|_| !uncommitted.is_empty()) else {
            return fields;
        };
        let replay = Replay::new(self, property, path, &[]);
        let explanation = replay.world_after(violation).and_then(|it| replay.machine.explain(property, it));

        // A transaction may put right what it has broken before anybody sees it.
        let still_fails_at_commit = |write: &Uncommitted| {
            write.commit.is_some_and(|commit| {
                let step = self.steps_before(path, commit).max(violation);
                fails(&replay.machine, property, replay.world_after(step))
            })
        };

        for read in explanation.iter().flat_map(|it| &it.reads) {
            let Source::Field(node, _, field) = read.source else { continue };
            let changes_it = |step: &usize| {
                let writes = &replay.steps[*step].writes;
                writes
                    .iter()
                    .any(|it| it.node == node && it.target == Target::Field(field) && it.changes_field())
            };
            let Some(last) = (1..=violation).rfind(changes_it) else { continue };

            let is_cause = |write: &Uncommitted| {
                let steps =
                    self.steps_before(path, write.transition)..self.steps_before(path, write.transition + 1);
                steps.contains(&(last - 1))
                    && replay
                        .request_in(last)
                        .is_some_and(|it| it.asker == write.asker && it.service == write.service)
            };
            if uncommitted.iter().any(|write| is_cause(write) && !still_fails_at_commit(write)) {
                let member = self.translator.member(node as usize, field);
                fields.insert(Uncompared::Field(member, Unread::Uncommitted));
            }
        }
        fields
    }
}
