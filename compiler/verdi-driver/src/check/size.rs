//! What makes a search large, and what would help. Everything is measured, on searches that are a small part of the large one.

mod remedies;

use super::reductions::Reductions;
use super::request::Request;
use super::unbounded::{causes_handled_event, rules_to_bound};
use super::verdict::bound_text;
use crate::notes::{Note, Remedy};
use remedies::Trials;
use std::sync::Arc;
use std::time::{Duration, Instant};
use verdi_core::{Fire, Program, RuleId, Span};
use verdi_explore::{Coverage, Go, Options, Outcome, Phase, Stats, StopReason};
use verdi_machine::Component;
use verdi_search::Searcher;

/// A search that has taken so long may have no end.
const HINT_FROM: Duration = Duration::from_secs(1);

/// Searches that take less time need no measurements, and none are made if less is left.
const MEASURE_FROM: Duration = Duration::from_secs(5);

/// A trial has one in so many of the worlds that the search has visited, within limits.
const SHARE: u64 = 32;
const WORLDS_MIN: u64 = 2_000;
const WORLDS_MAX: u64 = 100_000;

/// A component is named if at least so many percent of the worlds differ only in it.
const PERCENT_MIN: usize = 25;

/// Advises the user of a search that takes long, and again when it gives up.
pub(super) struct Adviser<'a> {
    program: &'a Arc<Program>,
    reductions: &'a Reductions,
    request: &'a Request,
    span: Span,
    may_hint: bool,
    measured: Option<Measured>,
}

/// Notes on what multiplies the worlds most, and on the clause that would help most.
#[derive(Clone, Default)]
struct Measured {
    multiplier: Option<Note>,
    remedy: Option<Note>,
}

impl<'a> Adviser<'a> {
    /// The adviser for the search of the check at `span`.
    pub(super) fn new(
        program: &'a Arc<Program>,
        reductions: &'a Reductions,
        request: &'a Request,
        span: Span,
    ) -> Self {
        let measured = (!request.is_fast()).then(Measured::default);
        Self { program, reductions, request, span, may_hint: request.is_exhaustive(), measured }
    }

    /// What the user of a search that has come so far should know.
    pub(super) fn while_running(&mut self, stats: &Stats) -> Vec<Note> {
        let searched = self.reductions.searched(self.program);
        if stats.elapsed >= HINT_FROM
            && matches!(stats.phase, Phase::Search | Phase::Liveness)
            && std::mem::take(&mut self.may_hint)
            && rules_to_bound(searched).iter().any(|rule| causes_handled_event(searched, *rule))
        {
            return bounds_note(searched).into_iter().collect();
        }
        // Trials have the memory that the search has left.
        if stats.elapsed < MEASURE_FROM || stats.phase != Phase::Search || !self.measure(stats, stats.bytes) {
            return Vec::new();
        }
        let Measured { multiplier, remedy } = self.measured.clone().unwrap_or_default();
        [growth(stats), multiplier, remedy].into_iter().flatten().collect()
    }

    /// Notes on a search that has ended. A clause whose gain was measured replaces all other advice.
    pub(super) fn notes(&mut self, outcome: &Outcome) -> Vec<Note> {
        let stats = &outcome.stats;
        let mut advice = self.reductions.suggestions(self.program, stats);
        let Coverage::Stopped(reason) = outcome.coverage else { return advice };
        if matches!(reason, StopReason::Memory | StopReason::Worlds) {
            self.measure(stats, 0);
        }
        let Measured { multiplier, remedy } = self.measured.take().unwrap_or_default();
        advice.extend(bounds_note(self.reductions.searched(self.program)));
        let advice = remedy.map_or(advice, |remedy| vec![remedy]);
        growth(stats).into_iter().chain(multiplier).chain(advice).collect()
    }

    /// Makes the measurements, once. Returns whether it has.
    fn measure(&mut self, stats: &Stats, bytes_in_use: u64) -> bool {
        let Options { budget, memory_max, .. } = &self.request.base;
        let worlds = (stats.visited() / SHARE).min(WORLDS_MAX);
        let is_late = budget.is_late(Instant::now() + MEASURE_FROM);
        if self.measured.is_some() || stats.sets > 0 || worlds < WORLDS_MIN || is_late {
            return false;
        }
        let memory_max = memory_max.map(|max| max.saturating_sub(bytes_in_use));
        let limits = Options {
            budget: budget.clone(),
            memory_max,
            worlds_max: Some(worlds),
            count_all: true,
            ..Options::default()
        };
        let multiplier = multiplier(self.reductions.searched(self.program), &limits);
        let trials = Trials { program: self.program, limits };
        let remedy = trials.best_remedy(self.reductions, self.request, self.span, stats);
        self.measured = Some(Measured { multiplier, remedy });
        true
    }
}

/// A note that names the rules without a bound, and says how to make the search smaller.
pub(super) fn bounds_note(program: &Program) -> Option<Note> {
    let rules = rules_to_bound(program);
    let name = |rule: &RuleId| program.network.rules[*rule].name.to_string();
    let fires_timers = |rule: &RuleId| program.fires(*rule, |fire| matches!(fire, Fire::Timeout { .. }));
    let is_live = program.properties.values().any(|property| property.kind.is_live());
    // A bound on timeouts ends the retries that liveness needs, and with `late`, it stops time.
    let needs_timers = is_live || program.clocks.as_ref().is_some_and(|clocks| clocks.late.is_some());
    let remedy = match rules.iter().find(|rule| !(needs_timers && fires_timers(rule))) {
        Some(rule) if is_live => Remedy::Bound(name(rule)),
        Some(rule) => Remedy::BoundOrDepth(name(rule)),
        None if rules.is_empty() => return None,
        None if program.clocks.is_none() => Remedy::LimitDelay,
        None => Remedy::FindGrowingField,
    };
    Some(Note::Unbounded { rules: rules.iter().map(name).collect(), remedy })
}

/// Whether the levels still grow, if they are large enough to tell.
fn growth(stats: &Stats) -> Option<Note> {
    let [before, last] = stats.last_levels;
    (before >= WORLDS_MIN).then_some(Note::Growth { before, last })
}

/// The component of worlds that multiplies them most.
fn multiplier(program: &Arc<Program>, limits: &Options) -> Option<Note> {
    let (worlds, without) = Searcher::new(program).census(limits, &mut |_| Go::On)?;
    let (component, left) = without.into_iter().min_by_key(|(_, left)| *left)?;
    let component = match component {
        Component::Packets(tag) => {
            let (_, messages) = program.types.as_data(program.special.message)?;
            format!("`{}` packets", messages.ctors[tag as usize].name)
        }
        Component::Field(kind, field) => {
            format!("`{}.{}`", program.kinds[kind].name, program.kinds[kind].fields[field].name)
        }
        Component::Var(var) => format!("the network's `{}`", program.network.vars[var].name),
        Component::Bound(at) => {
            format!("what is left of `bound {}`", bound_text(program, &program.bounds[at]))
        }
        Component::Trace => "the history, or in what monitors remember of it".to_owned(),
    };
    let percent = 100 * (worlds - left) / worlds;
    (percent >= PERCENT_MIN).then_some(Note::Multiplier { percent, worlds, component })
}
