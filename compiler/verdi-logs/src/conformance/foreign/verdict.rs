//! What the searches of some lines say about them.
//!
//! A failure is a verdict only if no run avoids it: the search is exhausted, and nothing leaves a doubt.

use super::keys::Part;
use super::run::Steps;
use super::search::{End, Goal, Outcome, Searcher, Shift, Stuck, WINDOW_BYTES};
use super::state::State;
use crate::conformance::{ConformanceReport, UnexplainedEvent};
use crate::records::Place;
use verdi_diagnostics::render::printable;
use verdi_driver::limits::stopped_by;
use verdi_driver::numbers::{grouped, show_size};
use verdi_driver::report::Exit;
use verdi_machine::Exhausted;

/// Clocks may differ by so much without a word about it.
pub(super) const SKEW_MAX_US: i64 = 1_000_000;

/// The most states that a search makes without a gain.
pub(super) const PATIENCE: u64 = 300_000;

/// That of a search whose failure decides nothing.
const SHORT_PATIENCE: u64 = 5_000;

#[derive(Default)]
pub(super) struct Verdict {
    pub(super) report: ConformanceReport,
    pub(super) steps: Steps,
    pub(super) shift: Shift,
    /// Whether the lines may allow other runs.
    pub(super) has_alternatives: bool,
    pub(super) stopped: Option<Exhausted>,
    /// The state at the end of its run.
    pub(super) last: Option<State>,
    /// The time and the place of its failure, as far as they are known.
    pub(super) failed_at: (Option<i64>, Option<Place>),
}

impl Searcher<'_> {
    pub(super) fn verdict(&mut self, part: &Part, patience: u64, keeps_run: bool) -> anyhow::Result<Verdict> {
        let goal = Goal {
            lines: None,
            avoids_violations: false,
            avoids_silence: false,
            ignores_times: false,
            patience,
            keeps_run,
        };
        let mut found = self.first_search(part, goal)?;
        let mut stopped = found.stopped();
        if !found.report.violations.is_empty() {
            let lines = (found.end != End::Explained).then_some(found.lines);
            let clean = self.search(part, Goal { lines, avoids_violations: true, ..goal })?;
            stopped = stopped.or(clean.stopped());
            self.judge_violations(part, &mut found, clean);
        }
        if found.end != End::Explained {
            self.judge_stuck(part, &mut found);
        } else if found.own_shift.us > SKEW_MAX_US {
            found.report.undecided.push(self.own_shift_text(found.own_shift));
        } else if found.has_alternatives
            && !found.steps.silent.is_empty()
            && found.report.exit() == Exit::AsExpected
        {
            // A rule may be silent because the program has never done what this run chose to do.
            let goal = Goal {
                avoids_violations: true,
                avoids_silence: true,
                patience: patience.min(SHORT_PATIENCE),
                ..goal
            };
            let other = self.search(part, goal)?;
            stopped = stopped.or(other.stopped());
            if other.end == End::Explained
                && other.shift.us <= found.shift.us.max(SKEW_MAX_US)
                && other.own_shift.us <= SKEW_MAX_US
            {
                found = other;
            }
        }

        let stuck_at = found.stuck.first().map(|it| (it.head.time_us, Some(it.head.place)));
        let failed_at =
            if found.report.violations.is_empty() { stuck_at } else { Some(found.steps.first_violation) };
        let Outcome { report, steps, shift, has_alternatives, last, .. } = found;
        Ok(Verdict {
            report,
            steps,
            shift,
            has_alternatives,
            stopped,
            last: Some(last),
            failed_at: failed_at.unwrap_or_default(),
        })
    }

    /// The timestamps lead to a run soonest. But if there is none, a search without them may show that
    /// sooner.
    fn first_search(&mut self, part: &Part, goal: Goal) -> anyhow::Result<Outcome> {
        if self.clocks.len() == 1 || self.stepper.shortcuts.is_none() || goal.patience <= SHORT_PATIENCE {
            return self.search(part, goal);
        }

        let short = self.search(part, Goal { patience: SHORT_PATIENCE, ..goal })?;
        if !matches!(short.end, End::Stalled(_)) {
            return Ok(short);
        }
        if !short.has_hidden_steps {
            let untimed = self.search(part, Goal { ignores_times: true, ..goal })?;
            if untimed.end == End::Exhausted {
                return Ok(untimed);
            }
        }

        let long = self.search(part, goal)?;
        Ok(if long.stopped().is_some() && long.stuck.is_empty() {
            Outcome { end: long.end, ..short }
        } else {
            long
        })
    }

    /// Keeps the violations of a run only if the lines force one. `clean` is the search that avoids them.
    fn judge_violations(&self, part: &Part, found: &mut Outcome, mut clean: Outcome) {
        let doubt = match clean.end {
            End::Explained if clean.shift.us <= SKEW_MAX_US => {
                found.report = clean.report;
                found.steps = clean.steps;
                found.shift = clean.shift;
                found.own_shift = clean.own_shift;
                found.last = clean.last;
                return;
            }
            End::Explained => {
                format!("it holds in another run, but only if {}", self.shift_text(clean.shift))
            }
            _ if let Some(doubt) = self.doubt(part, &clean) => format!("another run may avoid this: {doubt}"),
            _ => {
                // The first run may have broken an invariant earlier than it had to.
                if found.has_alternatives && !clean.report.violations.is_empty() {
                    found.report.violations = std::mem::take(&mut clean.report.violations);
                    found.steps.choices = clean.steps.choices;
                    found.steps.first_violation = clean.steps.first_violation;
                }
                return;
            }
        };

        for violation in found.report.violations.drain(..) {
            let head =
                format!("{} fails after {} in the run that was found", violation.property, violation.place);
            found.report.undecided.push(
                [&[head], &violation.ending.details[..], std::slice::from_ref(&doubt)].concat().join("\n"),
            );
        }
    }

    /// Says why a search has not explained all lines.
    fn judge_stuck(&self, part: &Part, found: &mut Outcome) {
        let doubt = self.doubt(part, found);
        let Some((first, others)) = found.stuck.split_first() else {
            return found.report.undecided.push(doubt.unwrap_or("the model has no first world".to_owned()));
        };

        let mut why = self.reasons(first);
        if first.head.lacks_time {
            why.push(
                "this line has no timestamp, unlike those before it; if it is a part of a stack trace, exclude it \
                 with a rule `ignore`"
                    .to_owned(),
            );
        }
        for older in (0..self.log.contents.len()).filter_map(|stream| self.log.streams.predecessor(stream)) {
            why.push(format!(
                "a log must begin at the system's start; if `{}` has earlier lines, give it too",
                older.display()
            ));
        }
        for other in others {
            why.push(format!(
                "also stuck: {}: {}",
                self.log.streams.place_text(other.head.place),
                other.head.shown
            ));
            why.extend(self.reasons(other).iter().map(|reason| format!("  {reason}")));
        }

        let why = Vec::from_iter(why.iter().map(|it| printable(it).to_string()));
        let place = self.log.streams.place_text(first.head.place);
        let event = printable(&first.head.shown).to_string();
        match doubt {
            None => found.report.unexplained = Some(UnexplainedEvent { place, event, why }),
            Some(doubt) => {
                let head = [format!("nothing was found that explains {place}: {event}")];
                found.report.undecided.push([&head[..], &why, &[doubt]].concat().join("\n"));
            }
        }
    }

    fn reasons(&self, Stuck { head, miss, .. }: &Stuck) -> Vec<String> {
        let mut why = Vec::new();
        if let Some((step, place)) = &miss.step {
            let place = place
                .filter(|it| *it != head.place)
                .map(|it| format!(" ({})", self.log.streams.place_text(it)));
            why.push(format!("the nearest step: {step}{}", place.unwrap_or_default()));
        }
        why.extend(miss.why.iter().cloned());
        why
    }

    /// Why a search that has failed may have missed a run.
    fn doubt(&self, part: &Part, outcome: &Outcome) -> Option<String> {
        let sampled =
            outcome.doubts.sampled.iter().map(|field| format!("`{}`", self.stepper.field_text(*field)));
        let sampled = Vec::from_iter(sampled).join(", ");
        let advice = match sampled.is_empty() {
            true => "let the lines name their nodes, senders and values, and add rules for the other steps"
                .to_owned(),
            false => format!("let the lines show {sampled}"),
        };

        Some(match (outcome.end, &outcome.doubts.reason) {
            (End::Stopped(limit), _) => format!("the check {}", stopped_by(limit)),
            (_, Some(reason)) => printable(reason).to_string(),
            (End::Stalled(states), _) => {
                format!("the search gave up after {} more states; {advice}", grouped(states))
            }
            _ if outcome.stuck.iter().any(|it| it.head.may_be_cut) => {
                "the log ends inside its last line, which may be cut off".to_owned()
            }
            _ if let Some(stream) = self.incomplete_stream(part, outcome) => {
                format!("a line of `{}` that was not read may be the cause", self.log.streams.name(stream))
            }
            _ if !sampled.is_empty() => {
                format!("only some values were tried, those of the check's domain; {advice}")
            }
            _ if outcome.is_cut => format!(
                "older choices were not revised, because they filled {}",
                show_size(WINDOW_BYTES as u64)
            ),
            _ => return None,
        })
    }

    /// A stream in which a step may be missing before a line that the search has come to.
    fn incomplete_stream(&self, part: &Part, outcome: &Outcome) -> Option<usize> {
        (0..self.log.contents.len()).find(|stream| {
            let content = &self.log.contents[*stream];
            let next = part.get(*stream, outcome.reached[*stream]);
            // After the last line of a stream, only other streams can lack something.
            let horizon = next.or((self.log.contents.len() > 1).then_some(content.lines.end));
            let horizon = horizon.or_else(|| part.get(*stream, outcome.reached[*stream].checked_sub(1)?));
            content.incomplete_from.zip(horizon).is_some_and(|(first, horizon)| first <= horizon)
        })
    }

    fn own_shift_text(&self, Shift { us, stream }: Shift) -> String {
        format!(
            "the run that was found takes a line of `{}` before one that the same node wrote {:.1} s earlier in \
             another file\nif these files are parts of one log, join them in their order",
            self.log.streams.name(stream),
            us as f64 / 1e6
        )
    }

    pub(super) fn shift_text(&self, Shift { us, stream }: Shift) -> String {
        format!(
            "the clock of `{}` is {:.1} s ahead of another",
            self.log.streams.name(stream),
            us as f64 / 1e6
        )
    }
}

impl Outcome {
    fn stopped(&self) -> Option<Exhausted> {
        if let End::Stopped(limit) = self.end { Some(limit) } else { None }
    }
}
