//! Who wrote the values that a property has read.
//!
//! A write *decides* if the property would hold with the value that the field had before it. So a later write
//! to another key of the same map is passed over.

use super::Case;
use crate::trace::{Reason, ReasonKind, Step, shorten};
use verdi_core::ColdSort;
use verdi_machine::Source;

/// The most writes that are shown. The latest ones are kept.
const WRITES_MAX: usize = 2;

/// If more statements of a step write a field, only the line of the step is shown.
const LINES_MAX: usize = 3;

/// The most columns of a value. The row of its step says what has changed in it.
const VALUE_COLUMNS: usize = 60;

impl Case<'_> {
    pub(super) fn deciding_writes(&self) -> Vec<Reason> {
        let mut writes = Vec::new();
        for &source in &self.reads {
            writes.extend(self.deciding_write(source).and_then(|step| self.write_reason(source, step)));
        }
        writes.cold_sort_by_key(|reason| reason.steps[0]);
        let mut writes = writes.split_off(writes.len().saturating_sub(WRITES_MAX));

        // After a lost update, no write of the data decides: one is missing.
        for &source in &self.reads {
            if let Source::Field(node, ..) = source
                && self.trace.is_service[node as usize]
                && self.deciding_write(source).is_none()
            {
                let mut steps = self.trace.steps[1..].iter().rev();
                writes.extend(steps.find_map(|step| self.write_reason(source, step)));
            }
        }
        writes.cold_sort_by_key(|reason| reason.steps[0]);
        writes
    }

    fn deciding_write(&self, source: Source) -> Option<&Step> {
        let Source::Field(node, _, field) = source else { return None };
        let last = self.worlds.last()?;
        for step in self.trace.steps[1..].iter().rev() {
            let before = self.worlds[step.number - 1].node(node).field(field);
            if before != self.worlds[step.number].node(node).field(field)
                && self.machine.would_hold(self.property, last, node, field, before)
            {
                return Some(step);
            }
        }
        None
    }

    fn write_reason(&self, source: Source, step: &Step) -> Option<Reason> {
        let Source::Field(_, kind, field) = source else { return None };
        let changes = Vec::from_iter(step.changes.iter().filter(|change| change.source == Some(source)));
        let owner = self.trace.node(changes.first()?.node?);
        let mut parts = Vec::new();
        for change in changes {
            let outcome = if change.removes() {
                "was removed".to_owned()
            } else {
                format!("became {}", shorten(&change.after, VALUE_COLUMNS, false))
            };
            parts.push(format!("{owner}.{} {outcome}", change.path));
        }
        let text = format!("{} in step {}", parts.join(" and "), step.number);

        let sites = self.sites[step.number].writes.get(&(kind, field)).into_iter().flatten();
        let mut lines = Vec::from_iter(sites.filter_map(|span| self.user_line(*span)));
        lines.dedup_by_key(|line| line.number);
        if lines.is_empty() || lines.len() > LINES_MAX {
            lines = Vec::from_iter(self.line_of(step));
        }
        Some(Reason::new(ReasonKind::Write, text, vec![step.number], lines))
    }
}
