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
    /// The position of the transition in which it was committed or undone, if the model has one for that.
    pub(crate) end: Option<usize>,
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

        // The writes that the property reads, with the step and the field of each.
        let mut doubtful = Vec::new();
        for read in explanation.iter().flat_map(|it| &it.reads) {
            let Source::Field(node, _, field) = read.source else { continue };
            let changes_it = |step: &usize| {
                let writes = &replay.steps[*step].writes;
                writes
                    .iter()
                    .any(|it| it.node == node && it.target == Target::Field(field) && it.changes_field())
            };
            let last = (1..=violation).rfind(changes_it);

            for write in uncommitted {
                let steps = self.steps_before(path, write.transition) + 1
                    ..=self.steps_before(path, write.transition + 1);
                let is_its_step = |step: &usize| {
                    let request = replay.request_in(*step);
                    request.is_some_and(|it| it.asker == write.asker && it.service == write.service)
                };
                let Some(step) = steps.filter(is_its_step).find(changes_it) else { continue };

                let member = self.translator.member(node as usize, field);
                if Some(step) == last && write.commit.is_none() {
                    fields.insert(Uncompared::Field(member.clone(), Unread::Uncommitted));
                }
                doubtful.push((write, step, member));
            }
        }

        // A transaction may put right what it has broken before anybody sees it. So the property must also
        // fail at a moment at which all of these writes have ended.
        let end_of = |write: &Uncommitted| Some(self.steps_before(path, write.end?));
        let is_visible = |moment: usize| {
            let mut begun = doubtful.iter().filter(|(_, step, _)| *step <= moment);
            begun.all(|(write, ..)| end_of(write).is_some_and(|end| end <= moment))
                && fails(&replay.machine, property, replay.world_after(moment))
        };
        let commits = doubtful.iter().filter_map(|(write, ..)| write.commit.and(end_of(write)));
        if !commits.chain([violation]).any(|moment| is_visible(moment.max(violation))) {
            let members = doubtful.iter().map(|(.., member)| member.clone());
            fields.extend(members.map(|member| Uncompared::Field(member, Unread::Uncommitted)));
        }
        fields
    }
}
