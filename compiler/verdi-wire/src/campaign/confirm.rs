//! The runs towards a violation.

use super::{Campaign, Finding, Record};
use crate::chooser::Goal;
use crate::model::{EdgeId, ROOT};
use crate::uncompared::Uncompared;
use crate::watch::Halt;
use std::collections::BTreeSet;
use verdi_core::PropertyId;

/// The most further runs for a violation that the first has not shown.
const WITNESSES_MAX: usize = 3;

impl Campaign<'_, '_> {
    /// Forces a shortest run on which a property fails.
    pub(crate) fn confirm(&mut self, property: PropertyId) -> Result<Finding, Halt> {
        self.reads_at = None;
        while let Some(way) = self.chooser.way(&mut self.graph, ROOT, &Goal::Violate(property))? {
            let record = self.run(Goal::Violate(property), false);
            if record.end.is_err() {
                return self.after_halt(record);
            }
            if let Some(doubts) = self.doubts(&record, property)? {
                return self.resolve(property, record, doubts);
            }
            // The wire does not show whether it has happened, or the run has gone elsewhere.
            self.chooser.fail(&way, record.planned.starts_with(&way));
        }
        Ok(Finding::Exhausted)
    }

    /// What a run has not shown of a violation. `None` unless every way to explain the run has the violation.
    pub(crate) fn doubts(
        &self,
        record: &Record,
        property: PropertyId,
    ) -> Result<Option<BTreeSet<Uncompared>>, Halt> {
        if record.paths.iter().any(|path| self.graph.violation(path, property).is_none()) {
            return Ok(None);
        }
        let mut doubts = BTreeSet::from_iter(record.is_pairing_cut.then_some(Uncompared::Pairings));
        for path in BTreeSet::from_iter(&record.paths) {
            doubts.extend(self.graph.doubts(property, path, &record.readings)?);
            doubts.extend(self.graph.uncommitted_fields(property, path, &record.uncommitted));
        }
        Ok(Some(doubts))
    }

    /// Looks for another run that shows a violation, if this one leaves doubts.
    fn resolve(
        &mut self,
        property: PropertyId,
        record: Record,
        doubts: BTreeSet<Uncompared>,
    ) -> Result<Finding, Halt> {
        let mut tried: Vec<Vec<EdgeId>> = Vec::new();
        while !doubts.is_empty() && !record.is_pairing_cut && tried.len() < WITNESSES_MAX {
            let witness =
                self.graph.witness(property, &record.paths[0], &doubts, &self.chooser.barred, &tried)?;
            let Some(path) = witness else { break };
            tried.push(path.clone());
            self.reads_at = Some(property);

            let other = self.run(Goal::Repeat(path), false);
            if other.end.is_err() {
                return self.after_halt(other);
            }
            if self.doubts(&other, property)?.is_some_and(|left| left.is_empty()) {
                return Ok(Finding::Violated(other, BTreeSet::new()));
            }
        }
        self.tally.uncompared.extend(doubts.iter().cloned());
        Ok(Finding::Violated(record, doubts))
    }
}
