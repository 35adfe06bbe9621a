//! Decides a history that can be read in several ways. A `fail` may be an answer or not, and the times of the entries
//! may contradict their order. Each reading that could change the verdict is searched.

use super::answer::Possible;
use super::calls::{Calls, Fail, RecordedCall};
use super::entry::Time;
use super::linearize::{Answers, Decision, Parts, Problem};
use super::report::{HistoryReport, HistoryVerdict};
use super::{Failure, Finding};
use std::collections::BTreeMap;
use verdi_diagnostics::Diagnostic;
use verdi_driver::numbers::amount;
use verdi_machine::Sequential;
use verdi_machine::{Exhausted, Meter};

/// The number of sets of operations that a search may remember only to find out whether the meaning of `fail` matters,
/// beyond those of the search for the verdict.
const OTHER_MEANING_MAX: u64 = 200_000;

/// The calls of a history, and what is needed to decide them.
pub(super) struct Readings<'a> {
    machine: &'a Sequential,
    calls: Calls,
    text: &'a str,
    meter: &'a Meter,
}

impl<'a> Readings<'a> {
    pub(super) fn new(machine: &'a Sequential, calls: Calls, text: &'a str, meter: &'a Meter) -> Self {
        Self { machine, calls, text, meter }
    }

    /// Publishes the report, and again whenever more is known.
    pub(super) fn decide(mut self, unread: HistoryReport, publish: &dyn Fn(Finding)) -> Result<(), Failure> {
        let parts = self.parts(None)?;
        let mut report = self.counted(unread, &parts);
        publish(Finding::Read(report.clone()));
        let Decision { verdict, remembered, unrecorded } = self.search(&parts, u64::MAX)?;
        drop(parts);
        (report.verdict, report.remembered) = (verdict, remembered);
        let Some(is_linearizable) = is_linearizable(&report.verdict) else {
            publish(Finding::Decided(report));
            return Ok(());
        };
        if is_linearizable {
            self.refuse_unrecorded(&unrecorded)?;
            report.not_compared = 0;
        }
        if let Some((times, backwards)) = self.calls.backwards.take() {
            self.compare_with_times(&times, backwards, is_linearizable, &mut report)?;
        }
        self.compare_meanings_of_fail(report, publish)
    }

    /// The calls that happened. `fail` replaces the meaning of those `fail`s that could have either.
    fn parts(&self, fail: Option<Fail>) -> Result<Parts, Exhausted> {
        let has_happened =
            |call: &RecordedCall| call.fail.is_none_or(|own| fail.unwrap_or(own) == Fail::Answer);
        self.meter.reserve(self.calls.all.len() * 4 * size_of::<usize>())?;
        Parts::of(self.machine.program(), &self.calls.all, has_happened, self.meter)
    }

    fn search(&self, parts: &Parts, remembered_max: u64) -> Result<Decision, Exhausted> {
        let Self { machine, calls, text, meter } = self;
        Problem { machine, calls, text, meter }.decide(parts, remembered_max)
    }

    fn counted(&self, unread: HistoryReport, parts: &Parts) -> HistoryReport {
        let count = |is_counted: fn(&RecordedCall) -> bool| {
            self.calls.all.iter().filter(|call| is_counted(call)).count()
        };
        HistoryReport {
            calls: count(|call| call.fail != Some(Fail::Nothing) && !call.follows),
            open: count(|call| call.returned.is_none()),
            failed: self.calls.failed + count(|call| call.fail == Some(Fail::Nothing)),
            passed_over: self.calls.passed_over,
            not_compared: count(|call| call.is_unrecorded),
            parts: parts.len().max(1),
            ..unread
        }
    }

    /// Refuses a pass if answers that were not recorded matter. If the handlers do not show the possible answers of an
    /// input, those in the order that was found decide.
    fn refuse_unrecorded(&mut self, unrecorded: &BTreeMap<u32, Answers>) -> Result<(), Failure> {
        let possible = Possible::of(self.machine.program());
        let matter =
            unrecorded.iter().filter(|(tag, answers)| possible[**tag as usize].is_known || answers.matter());
        let errors: Vec<_> = matter.filter_map(|(tag, _)| self.calls.unrecorded.remove(tag)).collect();
        if errors.is_empty() { Ok(()) } else { Err(Failure::Wrong(errors)) }
    }

    /// Orders the entries by their times, and searches again. Threads that take the time before they append to a log
    /// cause small steps backwards, which do not change the verdict.
    fn compare_with_times(
        &mut self,
        times: &[Time],
        backwards: Diagnostic,
        was_linearizable: bool,
        report: &mut HistoryReport,
    ) -> Result<(), Failure> {
        self.meter.reserve(size_of_val(times) * 2 + size_of_val(&self.calls.all[..]))?;
        let mut sorted: Vec<usize> = (0..times.len()).collect();
        sorted.sort_by_key(|moment| times[*moment]);
        let mut moments = vec![0; times.len()];
        sorted.into_iter().zip(0..).for_each(|(old, new)| moments[old] = new);
        for call in &mut self.calls.all {
            call.invoked = moments[call.invoked as usize];
            call.returned = call.returned.map(|moment| moments[moment as usize]);
        }
        self.calls.all.sort_by_key(|call| call.invoked);
        let verdict = self.search(&self.parts(None)?, u64::MAX)?.verdict;
        match is_linearizable(&verdict) {
            None => report.verdict = verdict,
            Some(is_linearizable) if is_linearizable == was_linearizable => {
                report.notes.push(
                    "the times of the entries contradict their order; the verdict holds for both".into(),
                );
            }
            Some(_) => {
                let (file, times) = (word(was_linearizable), word(!was_linearizable));
                let note = format!(
                    "the history is {file} in the order of the file, but {times} in the order of its times"
                );
                return Err(Failure::Wrong(vec![backwards.note(note)]));
            }
        }
        Ok(())
    }

    /// Publishes the verdict, with a note if it depends on the meaning of `fail`.
    fn compare_meanings_of_fail(
        &self,
        report: HistoryReport,
        publish: &dyn Fn(Finding),
    ) -> Result<(), Failure> {
        let noted = |note: Option<String>| {
            let notes = report.notes.iter().cloned().chain(note).collect();
            publish(Finding::Decided(HistoryReport { notes, ..report.clone() }));
        };
        let was_linearizable = is_linearizable(&report.verdict);
        // An answer is one more thing to explain, so only one of the changes can change the verdict.
        let (own, other, read, flag) = match was_linearizable {
            Some(true) => (Fail::Nothing, Fail::Answer, "an operation that did not happen", "answer"),
            _ => (Fail::Answer, Fail::Nothing, "the answer `Failed`", "nothing"),
        };
        let fails = self.calls.all.iter().filter(|call| call.fail == Some(own)).count();
        let Some(was_linearizable) = was_linearizable.filter(|_| fails > 0) else {
            noted(None);
            return Ok(());
        };
        let (read, flag) = (
            format!("`fail` is read as {read} ({})", amount(fails as u64, "time")),
            format!("`--history-fail {flag}`"),
        );
        noted(Some(format!("{read}; the verdict may differ with {flag}")));
        let remembered_max = report.remembered.saturating_mul(2) + OTHER_MEANING_MAX;
        match is_linearizable(&self.search(&self.parts(Some(other))?, remembered_max)?.verdict) {
            None => {}
            Some(is_linearizable) if is_linearizable == was_linearizable => noted(None),
            Some(is_linearizable) => {
                noted(Some(format!("{read}; with {flag}, the history is {}", word(is_linearizable))));
            }
        }
        Ok(())
    }
}

/// `None` if it is unknown.
fn is_linearizable(verdict: &HistoryVerdict) -> Option<bool> {
    match verdict {
        HistoryVerdict::Linearizable => Some(true),
        HistoryVerdict::NotLinearizable(_) => Some(false),
        HistoryVerdict::Inconclusive(_) => None,
    }
}

fn word(is_linearizable: bool) -> &'static str {
    if is_linearizable { "linearizable" } else { "not linearizable" }
}
