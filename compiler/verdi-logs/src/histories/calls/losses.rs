//! Notices what would be lost when entries become calls: their own order, values without a place in the machine, and
//! differences between values that are read as the same.

use super::CallResult;
use crate::histories::edn::Term;
use crate::histories::entry::{Entry, Time};
use smol_str::SmolStr;
use std::collections::BTreeMap;
use verdi_diagnostics::{Diagnostic, Span, codes};

/// What the entries so far have said.
#[derive(Default)]
pub(super) struct Losses {
    /// The times of the entries that have one.
    pub(super) times: Vec<Time>,
    has_entry_without_time: bool,
    last_time: Option<(Time, Span)>,
    /// The first step backwards in time.
    backwards: Option<Diagnostic>,
    last_index: Option<(i64, Span)>,
    /// The first value that has no place in the machine.
    unused: Option<(Term, Span)>,
    /// How a string was first written that has two spellings, by the label of its field.
    spellings: BTreeMap<(SmolStr, SmolStr), (Term, Span)>,
}

fn runs_backwards(what: &str, entry: &Entry, before: Span) -> Diagnostic {
    Diagnostic::error(
        codes::V0744,
        entry.span,
        format!("the {what} runs backwards, so the order is in doubt"),
    )
    .label(format!("this has an earlier {what}"))
    .also(before, "than this entry before it")
    .note(format!(
        "sort the entries in the order in which they happened; if they already are, remove the {what}"
    ))
}

impl Losses {
    /// Compares the `index` and the `time` of an entry with those before it. `invoked` began the operation that it ends.
    pub(super) fn order(&mut self, entry: &Entry, invoked: Option<&Entry>) -> CallResult<()> {
        self.times.extend(entry.time);
        self.has_entry_without_time |= entry.time.is_none();
        if let Some(time) = entry.time
            && let Some((last, before)) = self.last_time.replace((time, entry.span))
            && time < last
        {
            self.backwards.get_or_insert_with(|| runs_backwards("`time`", entry, before));
            if let Some(invoked) = invoked.filter(|invoked| invoked.time > entry.time) {
                return Err(Box::new(runs_backwards("`time`", entry, invoked.span)));
            }
        }
        // Some logs give both entries of an operation its number.
        if let Some(index) =
            entry.index.filter(|_| invoked.is_none_or(|invoked| invoked.index != entry.index))
            && let Some((last, before)) = self.last_index.replace((index, entry.span))
            && index < last
        {
            return Err(Box::new(runs_backwards("`index`", entry, before)));
        }
        Ok(())
    }

    /// The times of all entries and the first step backwards, if there is one.
    ///
    /// # Errors
    /// There is one, and the entries cannot be sorted by their times.
    pub(super) fn backwards(&mut self) -> CallResult<Option<(Vec<Time>, Diagnostic)>> {
        match self.backwards.take() {
            Some(report) if self.has_entry_without_time => Err(Box::new(report)),
            report => Ok(report.map(|report| (std::mem::take(&mut self.times), report))),
        }
    }

    /// Drops a value that has no place in the machine. This is harmless as long as it is always the same one, which
    /// cannot tell two objects apart.
    pub(super) fn unused(&mut self, term: &Term, entry: &Entry) -> CallResult<()> {
        let (first, before) = self.unused.get_or_insert_with(|| (term.clone(), entry.span));
        if first == term {
            return Ok(());
        }
        let report = Diagnostic::error(codes::V0744, entry.span, "the machine has no field for this value")
            .label(format!("{} would be dropped", term.show()))
            .also(*before, format!("and so would {}", first.show()))
            .note("if these are keys of independent objects, write each `value` as `[key value]`; otherwise, remove them");
        Err(Box::new(report))
    }

    /// Notes that a term is read as this string in a field. Another term for the same string is an error: the system
    /// may distinguish the two, but the machine cannot.
    pub(super) fn spelling(
        &mut self,
        label: &SmolStr,
        text: &str,
        term: &Term,
        entry: &Entry,
    ) -> CallResult<()> {
        let first = self.spellings.entry((label.clone(), text.into()));
        let (first, before) = first.or_insert_with(|| (term.clone(), entry.span));
        if first == term {
            return Ok(());
        }
        let report = Diagnostic::error(codes::V0744, entry.span, "two different values would be read as one")
            .label(format!("{} is read as {text:?}", term.show()))
            .also(*before, format!("and so is {}", first.show()))
            .note("write both in the same way, or use a machine that distinguishes them");
        Err(Box::new(report))
    }
}
