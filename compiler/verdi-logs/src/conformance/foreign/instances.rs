//! With a rule `key`: one instance of the model for each key.

use super::keys::{Group, Groups, Part};
use super::search::Searcher;
use super::verdict::{PATIENCE, Verdict};
use std::collections::BTreeSet;
use std::ops::Range;
use verdi_diagnostics::render::printable;
use verdi_driver::limits::stopped_by;
use verdi_driver::numbers::{amount, grouped};
use verdi_driver::report::Exit;
use verdi_hir::hir::LogRole;

/// Once a key has failed, the others are only counted, and get less patience.
const LATER_PATIENCE: u64 = 1_000;

/// The verdicts of the keys so far.
#[derive(Default)]
struct Tally<'k> {
    /// The sums.
    total: Verdict,
    checked: u64,
    failed: u64,
    undecided: u64,
    /// The key to report, with its lines and its verdict.
    worst: Option<(&'k str, Part, Verdict)>,
}

impl Searcher<'_> {
    /// The verdict of the earliest key that fails, with the counts of all keys, and lines about these.
    pub(super) fn verdict_by_keys(
        &mut self,
        groups: &Groups<'_>,
        keeps_run: bool,
    ) -> anyhow::Result<(Verdict, Vec<String>)> {
        let mut tally = Tally::default();
        let mut joined = vec![BTreeSet::new(); groups.keyless.len()];
        for group in groups.iter() {
            let patience = if tally.failed + tally.undecided == 0 { PATIENCE } else { LATER_PATIENCE };
            let (ranges, part, verdict) = self.verdict_of_key(groups, group, patience)?;
            for (all, range) in joined.iter_mut().zip(ranges).filter(|(_, range)| !range.is_empty()) {
                all.insert((range.start, range.end));
            }

            self.explained += group.lines.len();
            let stopped = verdict.stopped;
            tally.add(group.name, part, verdict);
            if let Some(limit) = stopped {
                let counts =
                    format!("{} of {}", grouped(tally.checked - 1), amount(groups.len() as u64, "key"));
                tally.total.report.undecided.push(format!("the check {} after {counts}", stopped_by(limit)));
                return self.summed(tally, groups, keeps_run);
            }
        }

        let unchecked = self.unchecked_keyless(groups, &joined)?;
        tally.total.report.undecided.extend(unchecked);
        self.summed(tally, groups, keeps_run)
    }

    /// Also returns the keyless lines that it has joined, and all its lines.
    fn verdict_of_key(
        &mut self,
        groups: &Groups<'_>,
        group: Group<'_>,
        patience: u64,
    ) -> anyhow::Result<(Vec<Range<usize>>, Part, Verdict)> {
        let surrounded = groups.surrounded(group);
        let part = groups.part(group, &surrounded);
        let verdict = self.verdict(&part, patience, false)?;

        // An earlier line without a key, such as a restart, may have changed what the key begins with.
        let earlier = groups.up_to(group);
        if verdict.report.exit() == Exit::AsExpected || verdict.stopped.is_some() || earlier == surrounded {
            return Ok((surrounded, part, verdict));
        }
        let longer = groups.part(group, &earlier);
        let other = self.verdict(&longer, patience, false)?;
        Ok(if other.report.exit() == Exit::AsExpected {
            (earlier, longer, other)
        } else {
            (surrounded, part, verdict)
        })
    }

    /// Says if a line without a key has joined no key, and is not explained among its like either.
    fn unchecked_keyless(
        &mut self,
        groups: &Groups<'_>,
        joined: &[BTreeSet<(usize, usize)>],
    ) -> anyhow::Result<Option<String>> {
        let mut first = None;
        for (keyless, ranges) in groups.keyless.iter().zip(joined) {
            let mut next = 0;
            for (start, end) in ranges.iter().copied().chain([(keyless.len(), keyless.len())]) {
                for id in &keyless[next.min(start)..start] {
                    let line = self.log.spool.get(*id)?;
                    // A restart or a timer between two keys concerns neither.
                    let mut evidence = line.readings.iter().flat_map(|reading| reading.evidence());
                    let matters =
                        evidence.any(|it| !matches!(it.rule.role, LogRole::Crash | LogRole::Timeout));
                    first = first.or(matters.then_some(line.head));
                }
                next = next.max(end);
            }
        }

        let Some(first) = first else { return Ok(None) };
        let alone = self.verdict(&Part::Some(groups.keyless.clone()), PATIENCE, false)?;
        Ok((alone.report.exit() != Exit::AsExpected).then(|| {
            format!(
                "{}: {}\nthis line has no key, and the lines of no key surround it\nlet a rule `key` match it, or \
                 exclude it with a rule `ignore`",
                self.log.streams.place_text(first.place),
                printable(&first.shown)
            )
        }))
    }

    fn summed(
        &mut self,
        tally: Tally<'_>,
        groups: &Groups<'_>,
        keeps_run: bool,
    ) -> anyhow::Result<(Verdict, Vec<String>)> {
        let Tally { mut total, checked, failed, undecided, worst } = tally;
        let mut lines = vec![format!(
            "{}, each checked alone: the verdict assumes that they do not affect each other",
            amount(checked, "key")
        )];
        let Some((name, part, mut verdict)) = worst else { return Ok((total, lines)) };
        let name = printable(name);

        if failed + undecided > 0 {
            let counts =
                [(failed, "failed"), (undecided, "not known")].into_iter().filter(|(count, _)| *count > 0);
            let counts =
                Vec::from_iter(counts.map(|(count, what)| format!("{}: {}", what, amount(count, "key"))));
            lines.push(format!("{}; the report is about `{name}`", counts.join(", ")));
        }
        if keeps_run {
            total.steps.choices = self.verdict(&part, PATIENCE, true)?.steps.choices;
            lines.extend((groups.len() > 1).then(|| format!("`--out` has only the run of the key `{name}`")));
        }

        verdict.report.undecided.append(&mut total.report.undecided);
        verdict.report.undecided.dedup();
        verdict.report.worlds_checked = total.report.worlds_checked;
        verdict.report.is_sampled = total.report.is_sampled;
        Ok((Verdict { report: verdict.report, ..total }, lines))
    }
}

impl<'k> Tally<'k> {
    fn add(&mut self, name: &'k str, part: Part, mut verdict: Verdict) {
        let exit = verdict.report.exit();
        self.checked += 1;
        self.failed += u64::from(exit == Exit::Failed);
        self.undecided += u64::from(exit == Exit::Inconclusive);

        let total = &mut self.total;
        total.steps.add(std::mem::take(&mut verdict.steps));
        total.shift = total.shift.max(verdict.shift);
        total.has_alternatives |= verdict.has_alternatives;
        total.report.worlds_checked += verdict.report.worlds_checked;
        total.report.is_sampled |= verdict.report.is_sampled;

        let order = |it: &Verdict| {
            (
                it.report.exit() != Exit::Failed,
                it.report.exit() == Exit::AsExpected,
                it.stopped.is_some(),
                it.failed_at,
            )
        };
        if self.worst.as_ref().is_none_or(|(.., worst)| order(&verdict) < order(worst)) {
            self.worst = Some((name, part, verdict));
        }
    }
}
