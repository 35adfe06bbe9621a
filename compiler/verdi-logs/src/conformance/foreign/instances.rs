//! With a rule `key`: one instance of the model for each key.
//!
//! The lines without a key, such as restarts, concern all keys. One run follows them alone, and each key
//! begins where that run is at the key's first line. So a key joins only the keyless lines that its own
//! surround.

use super::keys::{Group, Groups};
use super::search::Searcher;
use super::spool::LineId;
use super::state::State;
use super::verdict::{PATIENCE, SKEW_MAX_US, Verdict};
use std::collections::{BTreeMap, BTreeSet};
use verdi_diagnostics::render::printable;
use verdi_driver::limits::stopped_by;
use verdi_driver::numbers::{amount, grouped};
use verdi_driver::report::Exit;
use verdi_hir::hir::LogRole;

/// The patience for a line without a key. It is also that for the keys after a failure, which are only
/// counted.
const LITTLE_PATIENCE: u64 = 1_000;

/// So many keyless lines may wait for one of another file, whose clock is ahead.
const WAITING_MAX: usize = 4;

/// The run of the lines without a key.
struct Background {
    /// The start of the model, and the end of the run.
    first: State,
    last: State,
    /// The number of the keyless lines that it has come past.
    passed: usize,
    /// Those that it has taken. The others need the lines of some key.
    taken: Vec<LineId>,
    skipped: BTreeMap<LineId, Skipped>,
    /// The last few of these.
    waiting: Vec<LineId>,
    /// Whether they allow other runs.
    has_alternatives: bool,
}

/// A keyless line that the background could not take.
struct Skipped {
    /// Whether some key has begun before it.
    follows_key: bool,
    /// The invariant that fails after it, if it is explained.
    violated: Option<String>,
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
            skipped: BTreeMap::new(),
            waiting: Vec::new(),
            has_alternatives: false,
        };

        let mut previous: Option<(Group<'_>, State)> = None;
        for group in groups.in_order() {
            self.follow_keyless(groups, group.start, &mut background, &mut tally)?;
            let patience = if tally.failed + tally.undecided == 0 { PATIENCE } else { LITTLE_PATIENCE };
            let (verdict, joined) = self.verdict_of_key(groups, group, &background, patience)?;

            if let Some(earlier) = previous.replace((group, background.last.clone()))
                && verdict.report.exit() == Exit::AsExpected
                && tally.total.report.undecided.is_empty()
            {
                tally.total.report.undecided.extend(self.interference(
                    groups,
                    earlier,
                    group,
                    &background,
                )?);
            }

            self.explained += group.lines.len();
            tally.joined.extend(joined);
            tally.add(group, background.taken.len(), verdict);
            if tally.total.stopped.is_some() {
                break;
            }
        }

        self.follow_keyless(groups, groups.keyless.len(), &mut background, &mut tally)?;
        let doubt = match tally.total.stopped {
            Some(limit) => {
                let counts = format!("{} of {}", grouped(tally.checked), amount(groups.len() as u64, "key"));
                Some(format!("the check {} after {counts}", stopped_by(limit)))
            }
            None => self.first_unchecked(&background.skipped, &tally.joined)?,
        };
        tally.total.report.undecided.extend(doubt);

        if let Some((group, taken, _)) = tally.worst.as_ref().filter(|_| keeps_run) {
            self.first = background.first;
            let lines = [&background.taken[..*taken], group.lines, &groups.joined(*group, 0)].concat();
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
        tally: &mut Tally<'_>,
    ) -> anyhow::Result<()> {
        while background.passed < end && tally.total.stopped.is_none() {
            let line = groups.keyless[background.passed];
            background.passed += 1;

            let mut skipped = Skipped { follows_key: tally.checked > 0, violated: None };
            let mut is_taken = false;
            let counts = if groups.has_several_streams() { background.waiting.len() } else { 0 };
            for count in (0..=counts).rev() {
                let first = background.waiting.len() - count;
                let lines = [&background.waiting[first..], &[line]].concat();
                self.first = background.last.clone();
                let mut verdict = self.verdict(&groups.part(&lines), LITTLE_PATIENCE, false)?;

                tally.total.stopped = verdict.stopped;
                skipped.violated = verdict.report.violations.first().map(|it| it.property.to_string());
                if let Some(last) = verdict.last.take().filter(|_| verdict.report.exit() == Exit::AsExpected)
                {
                    background.take(groups, lines, last, verdict.has_alternatives);
                    tally.total.add_counts(&mut verdict);
                    is_taken = true;
                    break;
                }
            }
            if !is_taken {
                background.skip(line, skipped);
            }
        }
        Ok(())
    }

    /// With the keyless lines that the key has joined.
    fn verdict_of_key(
        &mut self,
        groups: &Groups<'_>,
        group: Group<'_>,
        background: &Background,
        patience: u64,
    ) -> anyhow::Result<(Verdict, Vec<LineId>)> {
        let mut search = |first: &State, others: &[LineId]| {
            self.first = first.clone();
            self.verdict(&groups.part(&[group.lines, others].concat()), patience, false)
        };
        let joined = groups.joined(group, 0);
        let mut verdict = search(&background.last, &joined)?;

        // Only a search of all lines shows that no other run of the earlier ones helps.
        if verdict.report.exit() != Exit::AsExpected && background.has_alternatives {
            verdict = search(&background.first, &[&background.taken[..], &joined].concat())?;
        }
        if verdict.report.exit() == Exit::AsExpected || !groups.has_several_streams() {
            return Ok((verdict, joined));
        }

        // The clocks of other files may be ahead, so the key may need lines that seem to be later.
        let later = groups.joined(group, SKEW_MAX_US);
        for others in [[&background.waiting[..], &later].concat(), later] {
            if others != joined {
                let skewed = search(&background.last, &others)?;
                if skewed.report.exit() == Exit::AsExpected {
                    return Ok((skewed, others));
                }
            }
        }
        Ok((verdict, joined))
    }

    /// Says so if a keyless line that needs an earlier key leaves a state in which the next key fails.
    fn interference(
        &mut self,
        groups: &Groups<'_>,
        (earlier, first): (Group<'_>, State),
        later: Group<'_>,
        background: &Background,
    ) -> anyhow::Result<Option<String>> {
        let between = &groups.keyless[earlier.start..later.start];
        let Some(line) = between.iter().find(|it| background.skipped.contains_key(it)) else {
            return Ok(None);
        };

        let mut lines = BTreeSet::from_iter(between.iter().copied());
        for (group, needed) in [(earlier, Exit::AsExpected), (later, Exit::Failed)] {
            lines.extend(groups.joined(group, 0).iter().chain(group.lines));
            self.first = first.clone();
            let part = groups.part(&Vec::from_iter(lines.iter().copied()));
            if self.verdict(&part, LITTLE_PATIENCE, false)?.report.exit() != needed {
                return Ok(None);
            }
        }

        let [earlier, later] = [earlier, later].map(|it| printable(it.name));
        let why = format!(
            "this line needs the key `{earlier}`, and after it `{later}` fails, so the keys affect each other\n\
             check these lines without the rule `key`"
        );
        self.about_line(*line, &why).map(Some)
    }

    /// Names the first keyless line that no run has, unless it may belong to an earlier key.
    fn first_unchecked(
        &self,
        skipped: &BTreeMap<LineId, Skipped>,
        joined: &BTreeSet<LineId>,
    ) -> anyhow::Result<Option<String>> {
        for (id, Skipped { follows_key, violated }) in skipped.iter().filter(|it| !joined.contains(it.0)) {
            if let Some(invariant) = violated {
                let why = format!(
                    "without the lines of any key, {invariant} fails after this line\ncheck these lines without \
                     the rule `key`"
                );
                return self.about_line(*id, &why).map(Some);
            }

            // A timer may fire for a key after the last of its lines.
            let line = self.log.spool.get(*id)?;
            let mut evidence = line.readings.iter().flat_map(|reading| reading.evidence());
            if !follows_key || evidence.any(|it| it.rule.role != LogRole::Timeout || !it.captures.is_empty())
            {
                let why = "this line has no key, the lines of no key surround it, and nothing explains it alone\n\
                           if it is right, let a rule `key` match it, or exclude it with a rule `ignore`";
                return self.about_line(*id, why).map(Some);
            }
        }
        Ok(None)
    }

    fn about_line(&self, id: LineId, why: &str) -> anyhow::Result<String> {
        let head = &self.log.spool.get(id)?.head;
        Ok(format!("{}: {}\n{why}", self.log.streams.place_text(head.place), printable(&head.shown)))
    }
}

impl Background {
    fn take(&mut self, groups: &Groups<'_>, lines: Vec<LineId>, last: State, has_alternatives: bool) {
        for line in &lines {
            self.skipped.remove(line);
        }
        // No line may come after a later one of its own file.
        self.waiting
            .retain(|line| !lines.iter().any(|taken| line <= taken && groups.share_stream(*line, *taken)));
        self.taken.extend(lines);
        self.last = last;
        self.has_alternatives |= has_alternatives;
    }

    fn skip(&mut self, line: LineId, skipped: Skipped) {
        if self.waiting.len() == WAITING_MAX {
            self.waiting.remove(0);
        }
        self.waiting.push(line);
        self.skipped.insert(line, skipped);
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
