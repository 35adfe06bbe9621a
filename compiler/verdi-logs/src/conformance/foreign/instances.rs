//! With a rule `key`: one instance of the model for each key.
//!
//! The lines without a key, such as restarts, concern all keys. One run follows them alone, and each key
//! begins where that run is at the key's first line. So a key joins only the keyless lines that its own
//! surround.

use super::keys::{Group, Groups, Part};
use super::search::Searcher;
use super::spool::LineId;
use super::state::State;
use super::verdict::{PATIENCE, Verdict};
use std::collections::BTreeSet;
use verdi_diagnostics::render::printable;
use verdi_driver::limits::stopped_by;
use verdi_driver::numbers::{amount, grouped};
use verdi_driver::report::Exit;
use verdi_hir::hir::LogRole;

/// The patience for a line without a key. It is also that for the keys after a failure, which are only
/// counted.
const LITTLE_PATIENCE: u64 = 1_000;

/// The run of the lines without a key.
struct Background {
    /// The start of the model, and the end of the run.
    first: State,
    last: State,
    /// The number of the keyless lines that it has come past.
    passed: usize,
    /// Those that it has taken. The others need the lines of some key.
    taken: Vec<LineId>,
    unchecked: BTreeSet<LineId>,
    /// Whether they allow other runs.
    has_alternatives: bool,
}

/// The verdicts of the keys so far.
#[derive(Default)]
struct Tally<'k> {
    /// The sums.
    total: Verdict,
    checked: u64,
    failed: u64,
    undecided: u64,
    /// The key to report, with the number of lines that the background had taken, and its verdict.
    worst: Option<(Group<'k>, usize, Verdict)>,
    /// The keyless lines that some key has joined.
    joined: BTreeSet<LineId>,
}

impl Searcher<'_> {
    /// The verdict of the earliest key that fails, with the counts of all keys, and lines about these.
    pub(super) fn verdict_by_keys(
        &mut self,
        groups: &Groups<'_>,
        keeps_run: bool,
    ) -> anyhow::Result<(Verdict, Vec<String>)> {
        let mut tally = Tally::default();
        let mut background = Background {
            first: self.first.clone(),
            last: self.first.clone(),
            passed: 0,
            taken: Vec::new(),
            unchecked: BTreeSet::new(),
            has_alternatives: false,
        };

        for group in groups.in_order() {
            self.follow_keyless(groups, group.start, &mut background, &mut tally.total)?;
            let patience = if tally.failed + tally.undecided == 0 { PATIENCE } else { LITTLE_PATIENCE };
            let joined = groups.joined(group);
            let verdict =
                self.verdict_of_key(groups, &[group.lines, &joined].concat(), &background, patience)?;

            self.explained += group.lines.len();
            tally.joined.extend(joined);
            tally.add(group, background.taken.len(), verdict);
            if tally.total.stopped.is_some() {
                break;
            }
        }

        self.follow_keyless(groups, groups.keyless.len(), &mut background, &mut tally.total)?;
        let doubt = match tally.total.stopped {
            Some(limit) => {
                let counts = format!("{} of {}", grouped(tally.checked), amount(groups.len() as u64, "key"));
                Some(format!("the check {} after {counts}", stopped_by(limit)))
            }
            None => self.first_unchecked(background.unchecked.difference(&tally.joined))?,
        };
        tally.total.report.undecided.extend(doubt);

        if let Some((group, taken, _)) = tally.worst.as_ref().filter(|_| keeps_run) {
            self.first = background.first;
            let lines = [&background.taken[..*taken], group.lines, &groups.joined(*group)].concat();
            tally.total.steps.choices = self.verdict(&groups.part(&lines), PATIENCE, true)?.steps.choices;
        }
        Ok(tally.summed())
    }

    /// Takes the background past so many keyless lines.
    fn follow_keyless(
        &mut self,
        groups: &Groups<'_>,
        end: usize,
        background: &mut Background,
        total: &mut Verdict,
    ) -> anyhow::Result<()> {
        while background.passed < end && total.stopped.is_none() {
            let line = groups.keyless[background.passed];
            background.passed += 1;
            self.first = background.last.clone();
            let mut verdict = self.verdict(&groups.part(&[line]), LITTLE_PATIENCE, false)?;

            total.stopped = verdict.stopped;
            match verdict.last.take().filter(|_| verdict.report.exit() == Exit::AsExpected) {
                Some(last) => {
                    background.last = last;
                    background.taken.push(line);
                    background.has_alternatives |= verdict.has_alternatives;
                    total.add_counts(&mut verdict);
                }
                None => _ = background.unchecked.insert(line),
            }
        }
        Ok(())
    }

    fn verdict_of_key(
        &mut self,
        groups: &Groups<'_>,
        lines: &[LineId],
        background: &Background,
        patience: u64,
    ) -> anyhow::Result<Verdict> {
        self.first = background.last.clone();
        let verdict = self.verdict(&groups.part(lines), patience, false)?;
        if verdict.report.exit() == Exit::AsExpected || !background.has_alternatives {
            return Ok(verdict);
        }

        // Only a search of all lines shows that no other run of the earlier ones helps.
        self.first = background.first.clone();
        let all: Part = groups.part(&[&background.taken, lines].concat());
        self.verdict(&all, patience, false)
    }

    /// Names the first of some keyless lines that no run has, unless it concerns no key.
    fn first_unchecked<'l>(&self, lines: impl Iterator<Item = &'l LineId>) -> anyhow::Result<Option<String>> {
        for id in lines {
            let line = self.log.spool.get(*id)?;
            // A timer may fire for a key after the last of its lines.
            let mut evidence = line.readings.iter().flat_map(|reading| reading.evidence());
            if evidence.any(|it| it.rule.role != LogRole::Timeout || !it.captures.is_empty()) {
                return Ok(Some(format!(
                    "{}: {}\nthis line has no key, the lines of no key surround it, and nothing explains it alone\nif \
                     it is right, let a rule `key` match it, or exclude it with a rule `ignore`",
                    self.log.streams.place_text(line.head.place),
                    printable(&line.head.shown)
                )));
            }
        }
        Ok(None)
    }
}

impl Verdict {
    /// Moves the counts of another verdict here.
    fn add_counts(&mut self, other: &mut Self) {
        self.steps.add(std::mem::take(&mut other.steps));
        self.shift = self.shift.max(other.shift);
        self.has_alternatives |= other.has_alternatives;
        self.stopped = self.stopped.or(other.stopped);
        self.report.worlds_checked += other.report.worlds_checked;
        self.report.is_sampled |= other.report.is_sampled;
    }
}

impl<'k> Tally<'k> {
    fn add(&mut self, group: Group<'k>, taken: usize, mut verdict: Verdict) {
        self.total.add_counts(&mut verdict);
        let exit = verdict.report.exit();
        if verdict.stopped.is_some() && verdict.failed_at.1.is_none() {
            return;
        }
        self.checked += 1;
        self.failed += u64::from(exit == Exit::Failed);
        self.undecided += u64::from(exit == Exit::Inconclusive);

        let order = |it: &Verdict| {
            (it.report.exit() != Exit::Failed, it.report.exit() == Exit::AsExpected, it.failed_at)
        };
        if self.worst.as_ref().is_none_or(|(.., worst)| order(&verdict) < order(worst)) {
            self.worst = Some((group, taken, verdict));
        }
    }

    fn summed(self) -> (Verdict, Vec<String>) {
        let Self { mut total, checked, failed, undecided, worst, .. } = self;
        let keys = amount(checked, "key");
        let mut lines = vec![format!(
            "{keys}, each checked alone: the verdict assumes that they do not affect each other"
        )];
        let Some((group, _, mut verdict)) = worst else { return (total, lines) };

        let name = printable(group.name);
        if failed + undecided > 0 {
            let counts =
                [(failed, "failed"), (undecided, "not known")].into_iter().filter(|(count, _)| *count > 0);
            let counts =
                Vec::from_iter(counts.map(|(count, what)| format!("{what}: {}", amount(count, "key"))));
            lines.push(format!("{}; the report is about `{name}`", counts.join(", ")));
        }
        if total.steps.choices.is_some() && checked > 1 {
            lines.push(format!("`--out` has only the run of the key `{name}`"));
        }

        verdict.report.undecided.append(&mut total.report.undecided);
        verdict.report.worlds_checked = total.report.worlds_checked;
        verdict.report.is_sampled = total.report.is_sampled;
        (Verdict { report: verdict.report, ..total }, lines)
    }
}
