//! What `--reduce` would gain, for searches that take long without it.

use super::reductions::Reductions;
use crate::numbers::grouped;
use crate::options::{CheckOptions, EngineKind, SearchOrder};
use std::sync::Arc;
use std::time::{Duration, Instant};
use verdi_core::{Program, Span};
use verdi_explore::{Coverage, DeadPacketUse, Go, Options, Outcome, Phase, Stats};

/// Searches that take less time need no advice.
const ADVISE_FROM: Duration = Duration::from_secs(5);

/// The time of each trial.
const TRIAL: Duration = Duration::from_millis(400);

/// How many worlds a trial without and with `--reduce` visits.
const WORLDS_MAX: [u64; 2] = [3_000_000, 100_000];

/// There is no advice if fewer than this many times fewer worlds are visited.
const WORTHWHILE_FROM: u64 = 2;

/// Tries `--reduce` once, as soon as a search has taken long.
pub(super) struct GainTrial<'a> {
    program: &'a Arc<Program>,
    options: &'a CheckOptions,
    explore_with: &'a Options,
    span: Span,
    is_open: bool,
}

impl<'a> GainTrial<'a> {
    /// `explore_with` are the options of the search that runs.
    pub(super) fn new(
        program: &'a Arc<Program>,
        options: &'a CheckOptions,
        explore_with: &'a Options,
        span: Span,
    ) -> Self {
        Self { program, options, explore_with, span, is_open: true }
    }

    /// Whether the user has left the choice of the search and its reductions to the defaults.
    fn has_default_search(&self) -> bool {
        let CheckOptions { engine, search, reduce, symmetry, collapse, por, .. } = self.options;
        let defaults = CheckOptions::default();
        !reduce
            && (engine, search) == (&EngineKind::Jit, &SearchOrder::Bfs)
            && (symmetry, collapse, por) == (&defaults.symmetry, &defaults.collapse, &defaults.por)
    }

    /// What the user of a search that has come so far should know. `stop` says whether it was interrupted.
    pub(super) fn advice(&mut self, stats: &Stats, stop: &dyn Fn() -> bool) -> Option<String> {
        let time_left = self.explore_with.until.map(|until| until.saturating_duration_since(Instant::now()));
        let is_due = stats.phase == Phase::Search && stats.sets == 0 && stats.elapsed >= ADVISE_FROM;
        if !self.is_open || !is_due || time_left.is_some_and(|left| left < 10 * TRIAL) {
            return None;
        }
        self.is_open = false;
        if !self.has_default_search() {
            return None;
        }
        let with = CheckOptions { reduce: true, ..self.options.clone() };
        let reductions = Reductions::of(self.program, &with, self.span).ok()?;
        // Trials have the memory that the search has left.
        let Options { memory_max, resident, .. } = *self.explore_with;
        let limits = || Options {
            memory_max: memory_max.map(|max| max.saturating_sub(stats.bytes)),
            resident,
            ..Options::default()
        };
        let reduced = |depth: Option<u64>, time| {
            let searched = reductions.searched(self.program);
            let options = Options {
                symmetric: reductions.symmetric(),
                dead_packets: match reductions.dead_packets() {
                    DeadPacketUse::Keep => DeadPacketUse::Keep,
                    DeadPacketUse::TakeOut | DeadPacketUse::TakeOutIfWorthwhile => DeadPacketUse::TakeOut,
                },
                skips_futile: reductions.skips_futile(),
                early_inputs: reductions.early_inputs().filter(|_| depth.is_none()),
                worlds_max: Some(WORLDS_MAX[1]),
                ..limits()
            };
            small_search(searched, options, depth, time, stop)
        };
        let visited = |outcome: &Outcome| outcome.stats.visited();
        let first = reduced(None, TRIAL)?;
        let so_far = stats.visited();
        if matches!(first.coverage, Coverage::Complete(_)) {
            let all = visited(&first);
            return (so_far >= WORTHWHILE_FROM * all)
                .then(|| format!("with `--reduce`, this search would have only {} worlds", grouped(all)));
        }
        // The last level is incomplete.
        let depth = first.stats.levels.saturating_sub(2);
        let fewer = reduced(Some(depth), 2 * TRIAL)?;
        let interchangeable = self.explore_with.interchangeable.clone();
        let options = Options { interchangeable, worlds_max: Some(WORLDS_MAX[0]), ..limits() };
        let all = small_search(self.program, options, Some(depth), TRIAL, stop)?;
        if !matches!(fewer.coverage, Coverage::Complete(_)) {
            return None;
        }
        let factor = visited(&all) / visited(&fewer).max(1);
        (factor >= WORTHWHILE_FROM).then(|| {
            format!(
                "`--reduce` would make this search smaller: {factor} times for runs of up to {depth} steps, and usually more \
                 for longer ones"
            )
        })
    }
}

/// Counts the worlds that runs of some length reach. `None` if it is interrupted.
fn small_search(
    program: &Arc<Program>,
    options: Options,
    depth: Option<u64>,
    time: Duration,
    stop: &dyn Fn() -> bool,
) -> Option<Outcome> {
    let until = Some(Instant::now() + time);
    let options = Options { count_all: true, until, ..options };
    let depth_max = depth.into_iter().chain(program.depth_max).min();
    let program = Arc::new(Program { depth_max, ..Program::clone(program) });
    let outcome = verdi_search::fast(&program, &options, &mut |_| if stop() { Go::Stop } else { Go::On });
    (!stop()).then_some(outcome)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::check::prepare::prepare;
    use crate::fs::Memory;
    use crate::session::Session;
    use verdi_hir::lower;

    /// Most packets of rounds that are over are dead.
    const ROUNDS: &str = "system Rounds {
      message Round(number: int)
      node Peer[3] {
        state round: int = 0
        timer next every 1s
        on timeout next when round < 2 { round := round + 1; broadcast Round(round) to Peer }
        on message Round(t) when t > round { round := t }
      }
      invariant few: forall p in Peer: p.round <= 2
    }
    check \"it\" Rounds { under flaky; bound drop <= 0; holds few }";

    fn advice(options: &CheckOptions, elapsed: Duration) -> Option<String> {
        let session = Session::load(&Memory::new().with("a.verdi", ROUNDS), &["a.verdi".into()]);
        assert!(session.diagnostics.is_empty(), "{:?}", session.diagnostics);
        let check = session.program.checks.last().unwrap();
        let prepared = prepare(&session, check, &lower::Options::default()).unwrap();
        let program = Arc::new(prepared.lowered.program);
        let explore_with = Options::default();
        let mut trial = GainTrial::new(&program, options, &explore_with, check.span);
        let stats = Stats { distinct: 10_000_000, elapsed, ..Stats::default() };
        let advice = trial.advice(&stats, &|| false);
        assert_eq!(trial.advice(&stats, &|| false), None, "it is given once");
        advice
    }

    #[test]
    fn long_searches_are_advised_to_reduce() {
        let text = advice(&CheckOptions::default(), Duration::from_secs(6)).unwrap();
        assert!(text.starts_with("with `--reduce`, this search would have only "), "{text}");
        assert_eq!(advice(&CheckOptions::default(), Duration::from_secs(2)), None);
        let reduced = CheckOptions { reduce: true, ..CheckOptions::default() };
        assert_eq!(advice(&reduced, Duration::from_secs(6)), None);
    }
}
