//! Folds the repeated rounds of a long run, for lists, charts and the page alike.
//!
//! Activities with different periods interleave differently each time, so nothing here looks for a period.
//! Instead, [`notable`] selects the events that must be shown, and whole rounds are folded between two of
//! them. The time is linear in the text of the run, up to a logarithm.

mod notable;
mod pattern;
mod summary;

use super::{Event, Step, Trace};
use indexmap::IndexMap;
use std::collections::BTreeSet;
use std::ops::Range;
use verdi_core::ColdSort;

/// A run with at most this many events is shown in full. Ticks are not events.
const SHORT_RUN_EVENTS: usize = 60;

/// The fewest rounds in a fold.
const ROUNDS_MIN: usize = 3;

/// The fewest events in a fold.
const EVENTS_MIN: usize = 10;

/// Rounds that are shown as one row.
pub(crate) struct Fold {
    /// The positions of their steps.
    pub(crate) steps: Range<usize>,
    /// The step that stands for them. It has the number of the last one.
    pub(crate) summary: Step,
}

impl Trace {
    /// The run as lists and charts show it: the selected layer, with one step for idle time and, unless
    /// `all_steps` is set, for repeated rounds.
    pub(crate) fn condensed(&self, all_steps: bool) -> Self {
        let mut trace = self.visible().with_ticks_joined().into_owned();
        let folds = if all_steps || self.is_brief { Vec::new() } else { trace.folds(&trace.cited_steps()) };
        if folds.is_empty() {
            return trace;
        }

        let steps = std::mem::take(&mut trace.steps);
        let mut next = 0;
        for fold in folds {
            trace.steps.extend_from_slice(&steps[next..fold.steps.start]);
            trace.steps.push(fold.summary);
            next = fold.steps.end;
        }
        trace.steps.extend_from_slice(&steps[next..]);

        trace.drop_unused_handles();
        trace
    }

    /// The folds, in order. None contains a step whose number is `cited`.
    pub(crate) fn folds(&self, cited: &BTreeSet<usize>) -> Vec<Fold> {
        let events: Vec<usize> = (0..self.steps.len()).filter(|&at| !is_idle(&self.steps[at])).collect();
        if events.len() <= SHORT_RUN_EVENTS {
            return Vec::new();
        }

        let mut shown = notable::positions(self, &events);
        shown.extend(cited.iter().map(|&number| self.steps.partition_point(|step| step.number < number)));

        let gaps = shown.iter().zip(shown.iter().skip(1)).map(|(&before, &after)| before + 1..after);
        gaps.filter_map(|gap| self.fold_within(gap)).collect()
    }

    /// Folds the whole rounds of the most frequent activity among some routine steps.
    fn fold_within(&self, gap: Range<usize>) -> Option<Fold> {
        let (_, starts) = self.activities(gap).into_iter().next()?;
        let steps = *starts.first()?..*starts.last()?;
        let events = self.steps[steps.clone()].iter().filter(|step| !is_idle(step)).count();
        if starts.len() <= ROUNDS_MIN || events < EVENTS_MIN {
            return None;
        }
        Some(Fold { summary: summary::of_rounds(self, steps.clone()), steps })
    }

    /// The names of the events that begin rounds, each with its positions, the most frequent first. Timeouts
    /// and inputs begin rounds. Where there are none, every event does.
    fn activities(&self, steps: Range<usize>) -> Vec<(String, Vec<usize>)> {
        let is_trigger = |step: &Step| matches!(step.event, Event::Timeout { .. } | Event::Input { .. });
        let has_triggers = self.steps[steps.clone()].iter().any(is_trigger);

        let mut starts: IndexMap<_, Vec<usize>> = IndexMap::new();
        for at in steps {
            let step = &self.steps[at];
            if is_trigger(step) || !(has_triggers || is_idle(step)) {
                // Two waits of one node may have the same name.
                let place = step.span.map(|span| span.start);
                starts.entry((self.activity_name(step), place)).or_default().push(at);
            }
        }

        let mut activities: Vec<_> = starts.into_iter().map(|((name, _), starts)| (name, starts)).collect();
        activities.cold_sort_by_key(|(_, starts)| std::cmp::Reverse(starts.len()));
        activities
    }

    /// An event without its arguments: `Ping at Server`.
    fn activity_name(&self, step: &Step) -> String {
        let text = match &step.event {
            Event::Timeout { timer, .. } if !timer.is_empty() => timer,
            Event::Input { body, .. } => body,
            Event::Deliver(packet) => &packet.body,
            _ => &step.rule,
        };
        let name = text.split(['(', ':']).next().unwrap_or_default();
        match step.event.node() {
            Some(node) => format!("{name} at {}", self.node(node)),
            None => name.to_owned(),
        }
    }

    /// The numbers of the steps that the ending refers to, and of the step before the cycle of an infinite
    /// run.
    fn cited_steps(&self) -> BTreeSet<usize> {
        let mut cited: BTreeSet<usize> = self.back.into_iter().collect();
        cited.extend(self.steps_that_matter());
        for text in self.ending_texts() {
            let words: Vec<&str> = words(text).collect();
            let citations = words.windows(2).filter(|pair| matches!(pair[0], "step" | "steps" | "to"));
            cited.extend(citations.filter_map(|pair| pair[1].parse::<usize>().ok()));
        }
        cited
    }

    fn ending_texts(&self) -> impl Iterator<Item = &String> {
        let waiting = self.ending.waiting.iter().flat_map(|it| it.reasons.iter().chain([&it.text]));
        self.ending.details.iter().chain([&self.ending.headline]).chain(waiting)
    }

    /// Removes the handles that only folded steps have named from the legend.
    pub(super) fn drop_unused_handles(&mut self) {
        let mut texts: Vec<String> = self.ending_texts().cloned().collect();
        texts.extend(self.reasons.iter().map(|reason| reason.text.clone()));
        texts.extend(self.in_flight.iter().map(|packet| packet.body.clone()));
        for step in &self.steps {
            texts.push(self.headline(step));
            texts.extend(self.effects(step));
        }

        let used: BTreeSet<&str> = texts.iter().flat_map(|text| words(text)).collect();
        self.handles.retain(|(name, _)| words(name).all(|word| used.contains(word)));
    }
}

/// Whether a step only lets time pass, or only counts the steps of other layers.
fn is_idle(step: &Step) -> bool {
    let is_passive = step.is_tick() || matches!(step.event, Event::Folded { .. });
    is_passive && step.changes.is_empty() && step.acts.is_empty()
}

fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|c: char| !c.is_alphanumeric())
}

#[cfg(test)]
mod tests {
    use crate::trace::{Change, Event, Step, Trace};

    /// A run in which a timer counts up.
    fn polls(count: usize) -> Trace {
        let poll = |number: usize| Step {
            changes: vec![Change {
                node: Some(0),
                source: None,
                path: "tries".to_owned(),
                before: (number - 1).to_string(),
                after: number.to_string(),
            }],
            ..Step::new(number, "timeout", Event::Timeout { at: 0, timer: "poll".to_owned() })
        };
        let steps = [Step::new(0, "start", Event::Start)].into_iter().chain((1..=count).map(poll));
        Trace { nodes: vec!["A".to_owned()], steps: steps.collect(), ..Trace::default() }
    }

    fn shown(trace: &Trace) -> Vec<usize> {
        let steps = trace.condensed(false).steps.into_iter();
        steps.filter(|step| !matches!(step.event, Event::Rounds(_))).map(|step| step.number).collect()
    }

    #[test]
    fn a_short_run_is_not_folded() {
        assert_eq!(shown(&polls(50)).len(), 51);
    }

    #[test]
    fn a_very_long_run_keeps_its_ends() {
        assert_eq!(shown(&polls(100_000)), [0, 1, 99_996, 99_997, 99_998, 99_999, 100_000]);
    }

    #[test]
    fn faults_are_shown_even_if_they_repeat() {
        let mut trace = polls(400);
        for number in (40..400).step_by(40) {
            trace.steps[number] = Step::new(number, "crash", Event::Crash { at: 0 });
        }

        let shown = shown(&trace);
        assert!((40..400).step_by(40).all(|number| shown.contains(&number)), "{shown:?}");
        assert!(shown.len() < 50, "{shown:?}");
    }

    #[test]
    fn odd_and_cited_steps_are_shown() {
        let mut trace = polls(400);
        trace.steps[50].changes[0].after = "0".to_owned();
        trace.steps[100].ignored = true;
        trace.ending.details.push("`poll` is taken in step 300".to_owned());
        trace.back = Some(200);

        let shown = shown(&trace);
        assert!([50, 100, 200, 300].iter().all(|number| shown.contains(number)), "{shown:?}");
        assert!(shown.len() < 25, "{shown:?}");
    }
}
