//! What makes a search large, and what would help.
//!
//! A clause or flag is recommended only if a trial has shown that it helps. Trials are searches that are a
//! small part of the large one. Without them, notes only state facts.

mod extent;
mod growing;
mod lost;
mod multiplier;
mod remedies;

use super::unbounded::{causes_handled_event, kinds_without_bound, rules_to_bound};
use crate::check::reductions::Reductions;
use crate::check::request::Request;
use crate::notes::{Note, SizeNote};
use growing::growing_parts;
pub(in crate::check) use growing::grows_in_run;
use lost::lost_reductions;
pub(crate) use multiplier::describe_field;
use multiplier::multiplier;
use remedies::Trials;
use std::sync::Arc;
use std::time::Duration;
use verdi_core::{Program, Span};
use verdi_diagnostics::Files;
use verdi_explore::{Answer, Coverage, Options, Outcome, Phase, Stats, StopReason, Unknown, WaitReduction};
use verdi_machine::Budget;
use verdi_machine::platform::Instant;

/// A search that has taken so long may have no end.
pub(in crate::check) const HINT_FROM: Duration = Duration::from_secs(1);

/// Searches that take less time need no measurements, and none are made if less is left.
const MEASURE_FROM: Duration = Duration::from_secs(5);

/// The runs that show what grows may exceed the time limit by this much.
const OVERTIME: Duration = Duration::from_millis(250);

/// A limit of fewer worlds stops a search too early to ask what grows.
const GROWING_FROM: u64 = 1_000;

/// A search that has ended with fewer worlds needs no note on reductions that it lacks.
const LARGE_FROM: u128 = 20_000;

/// A trial has one in so many of the worlds that the search has visited, within limits. After a complete
/// search it has fewer, because it delays a verdict.
const SHARE: u64 = 32;
const SHARE_IF_COMPLETE: u64 = 1024;
const WORLDS_MIN: u64 = 2_000;
const WORLDS_MAX: u64 = 100_000;

/// The search that advice is about.
#[derive(Clone, Copy)]
pub(in crate::check) struct Subject<'a> {
    pub(in crate::check) program: &'a Arc<Program>,
    pub(in crate::check) reductions: &'a Reductions,
    pub(in crate::check) request: &'a Request,
    pub(in crate::check) files: &'a Files,
    /// Where the check is declared.
    pub(in crate::check) span: Span,
}

impl<'a> Subject<'a> {
    /// The program that is searched.
    fn searched(self) -> &'a Arc<Program> {
        self.reductions.searched(self.program)
    }

    /// Whether the search reduces the waits of the program once it is large.
    fn reduces_waits(self) -> bool {
        self.program.calls.is_some()
            && self.reductions.applied_to(Options::default()).reduces_waits != WaitReduction::Never
    }

    /// Whether the search swaps nodes that are not declared `symmetric`, where that pays. Unless it reduces
    /// waits, it has to be able to begin again for that.
    fn swaps_unasked(self) -> bool {
        let Request { storage, base, .. } = self.request;
        let may_begin_again = storage.disk.is_none() && base.worlds_max.is_none();
        may_begin_again || self.reduces_waits()
    }
}

/// Advises the user of a search that takes long, and again when it ends.
#[derive(Default)]
pub(in crate::check) struct Adviser {
    has_hinted: bool,
    /// What was measured while the search ran.
    measured: Option<Measured>,
    /// The notes on the parts of the world that keep growing, once they are known.
    growing: Option<Vec<Note>>,
}

/// Notes on what multiplies the worlds most, and on the reduction that would help most.
#[derive(Clone, Default)]
struct Measured {
    multiplier: Option<Note>,
    remedy: Option<Note>,
}

impl Adviser {
    /// What the user of a search that has come so far should know.
    pub(in crate::check) fn while_running(&mut self, subject: Subject<'_>, stats: &Stats) -> Vec<Note> {
        let searched = subject.searched();
        if stats.elapsed >= HINT_FROM
            && matches!(stats.phase, Phase::Search | Phase::Liveness)
            && subject.request.is_exhaustive()
            && !std::mem::replace(&mut self.has_hinted, true)
            && rules_to_bound(searched).iter().any(|rule| causes_handled_event(searched, *rule))
        {
            return bounds_note(searched).into_iter().collect();
        }

        if stats.elapsed >= MEASURE_FROM
            && matches!(stats.phase, Phase::Search | Phase::Liveness)
            && self.growing.is_none()
        {
            return self.find_growing(subject);
        }

        if stats.elapsed < MEASURE_FROM || stats.phase != Phase::Search || self.measured.is_some() {
            return Vec::new();
        }
        // Trials have the memory that the search has left.
        self.measured = self.measure(subject, stats, stats.bytes);
        let Some(Measured { multiplier, remedy }) = self.measured.clone() else { return Vec::new() };
        growth(stats)
            .into_iter()
            .chain(multiplier)
            .chain(lost_reductions(subject, stats))
            .chain(remedy)
            .collect()
    }

    /// Notes on a search that has ended.
    pub(in crate::check) fn notes(&mut self, subject: Subject<'_>, outcome: &Outcome) -> Vec<Note> {
        let stats = &outcome.stats;
        let growing =
            if Self::may_be_endless(subject, outcome) { self.find_growing(subject) } else { Vec::new() };
        let Coverage::Stopped(reason) = outcome.coverage else {
            return [growing, Self::after_verdicts(subject, outcome)].concat();
        };

        // What was measured on the way depends on the speed of the machine.
        let again = match reason {
            StopReason::Memory | StopReason::Worlds => self.measure(subject, stats, 0),
            _ => None,
        };
        let Measured { multiplier, remedy } = again.or(self.measured.take()).unwrap_or_default();
        let mut notes: Vec<Note> = growth(stats).into_iter().chain(growing).chain(multiplier).collect();
        if !matches!(remedy, Some(Note::Size(SizeNote::ReduceWouldEnd { .. }))) {
            notes.extend(lost_reductions(subject, stats));
            notes.extend(bounds_note(subject.searched()));
        }
        notes.extend(remedy);
        notes
    }

    /// Whether a limit has stopped the search, or the one for liveness, before all worlds were known.
    fn may_be_endless(subject: Subject<'_>, outcome: &Outcome) -> bool {
        let is_stopped = |answer: &Answer| matches!(answer, Answer::Unknown(Unknown::Stopped(_)));
        subject.request.base.worlds_max.is_none_or(|max| max >= GROWING_FROM)
            && (outcome.stats.is_abstract || !matches!(outcome.coverage, Coverage::Complete(_)))
            && (outcome.is_stopped() || outcome.answers.iter().any(is_stopped))
    }

    /// Notes on the parts of the world that keep growing. They are looked for only once.
    fn find_growing(&mut self, subject: Subject<'_>) -> Vec<Note> {
        let budget = &subject.request.base.budget;
        let budget = Budget {
            until: budget.until.map(|until| until.max(Instant::now() + OVERTIME)),
            ..budget.clone()
        };
        let find =
            || if subject.request.is_exhaustive() { growing_parts(subject, &budget) } else { Vec::new() };
        self.growing.get_or_insert_with(find).clone()
    }

    /// Notes on a search that no limit has stopped. They do not depend on the clock.
    fn after_verdicts(subject: Subject<'_>, outcome: &Outcome) -> Vec<Note> {
        let stats = &outcome.stats;
        if stats.distinct < LARGE_FROM || stats.is_abstract {
            return Vec::new();
        }
        let mut notes = lost_reductions(subject, stats);
        if matches!(outcome.coverage, Coverage::Complete(_))
            && let Some(limits) = Self::limits(subject, stats, SHARE_IF_COMPLETE)
        {
            let budget = Budget { until: None, ..limits.budget.clone() };
            notes.extend(Trials::new(subject, Options { budget, ..limits }).best_reduction());
        }
        notes
    }

    /// Measures a search that has come so far, if it is large enough and has time left.
    fn measure(&self, subject: Subject<'_>, stats: &Stats, bytes_in_use: u64) -> Option<Measured> {
        let mut limits = Self::limits(subject, stats, SHARE)?;
        if limits.budget.is_late(Instant::now() + MEASURE_FROM) {
            return None;
        }
        limits.memory_max = limits.memory_max.map(|max| max.saturating_sub(bytes_in_use));

        // What multiplies the first worlds would distract from what grows without end.
        let is_growing = self.growing.as_ref().is_some_and(|notes| !notes.is_empty());
        let multiplier = if is_growing { None } else { multiplier(subject.searched(), &limits) };
        Some(Measured { multiplier, remedy: Trials::new(subject, limits).best_reduction() })
    }

    /// The limits of a trial with one in `share` of the visited worlds. `None` if it would tell nothing.
    fn limits(subject: Subject<'_>, stats: &Stats, share: u64) -> Option<Options> {
        let request = subject.request;
        let worlds = (stats.visited() / share).min(WORLDS_MAX);
        (request.is_fast() && stats.sets == 0 && worlds >= WORLDS_MIN).then(|| Options {
            budget: request.base.budget.clone(),
            memory_max: request.base.memory_max,
            worlds_max: Some(worlds),
            count_all: true,
            ..Options::default()
        })
    }
}

/// A note that names the rules without a bound.
pub(in crate::check) fn bounds_note(program: &Program) -> Option<Note> {
    let mut rules = Vec::new();
    let mut has_partial_bound = false;
    for rule in rules_to_bound(program) {
        let name = &program.network.rules[rule].name;
        if let Some(kinds) = kinds_without_bound(program, rule) {
            rules.extend(kinds.into_iter().map(|kind| format!("{name} {}", kind.name)));
        } else {
            rules.push(name.to_string());
            has_partial_bound |= program.bounds.iter().any(|bound| bound.rule == rule);
        }
    }
    (!rules.is_empty()).then_some(Note::Size(SizeNote::Unbounded { rules, has_partial_bound }))
}

/// Whether the levels still grow, if they are large enough to tell.
fn growth(stats: &Stats) -> Option<Note> {
    let [before, last] = stats.last_levels;
    (before >= WORLDS_MIN).then_some(Note::Size(SizeNote::Growth { before, last }))
}
