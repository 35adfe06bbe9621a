//! Decides a graph. The exact search comes first. Timers that drift apart crowd its shapes with zones, and a
//! search that joins zones then takes turns with it. Once that is complete, nothing else is left to find.

use crate::Strategy;
use crate::finding::Finding;
use crate::graph::{Graph, Start};
use crate::report::Results;
use crate::search::{Mode, Search};
use crate::work::Halt;

/// The exact search is crowded if it has expanded so many zones, and has so many for each shape.
const CROWDED_VISITS: usize = 1_000;
const CROWDED_ZONES: usize = 4;

/// While the joined search has no finding that could not be confirmed, it gets so much more work than the
/// exact one.
const JOINED_SHARE: u64 = 8;

/// The work that a confirmation always gets.
const CONFIRMATION_WORK: u64 = 40_000_000;

/// Both searches of a graph.
struct Turns<'s> {
    starts: &'s [Start],
    strategy: Strategy,
    exact: Search,
    joined: Search,
    /// The work of the exact search since the other has begun.
    exact_work: u64,
    joined_work: u64,
    joined_share: u64,
}

impl<'s> Turns<'s> {
    fn new(starts: &'s [Start], strategy: Strategy) -> Self {
        Self {
            starts,
            strategy,
            exact: Search::new(Mode::Exact),
            joined: Search::new(Mode::Joined),
            exact_work: 0,
            joined_work: 0,
            joined_share: if strategy == Strategy::Exact { 0 } else { JOINED_SHARE },
        }
    }

    /// Advances one of the searches. Returns which, if that completes it.
    fn advance(&mut self, graph: &mut Graph<'_, '_>) -> Result<Option<Mode>, Halt> {
        let is_crowded = self.joined_work > 0
            || self.strategy == Strategy::Approximate
            || self.exact.visited >= CROWDED_VISITS && self.exact.crowding() >= CROWDED_ZONES;
        let before = graph.work.done();
        if !is_crowded || self.joined_work >= self.joined_share * (self.exact_work + CONFIRMATION_WORK) {
            let is_complete = self.exact.advance(graph, self.starts)?;
            self.exact_work += if is_crowded { graph.work.done() - before } else { 0 };
            return Ok(is_complete.then_some(Mode::Exact));
        }

        let result = self.joined.advance(graph, self.starts);
        self.joined_work += graph.work.done() - before;
        match result {
            Ok(false) => Ok(None),
            Err(stop @ Halt::Stopped(_)) => Err(stop),
            // No real run may come to an obstacle that it meets.
            Ok(true) | Err(Halt::Obstacle(_)) => {
                self.joined_share = 0;
                Ok(result.is_ok().then_some(Mode::Joined))
            }
        }
    }

    /// Tries to confirm the doubtful findings that do or do not affect verdicts.
    fn confirm(
        &self,
        graph: &mut Graph<'_, '_>,
        results: &mut Results<'_>,
        of_verdicts: bool,
    ) -> Result<(), Halt> {
        let findings: Vec<Finding> =
            self.joined.doubtful(graph).filter(|it| it.affects_verdict() == of_verdicts).collect();
        let work_max = CONFIRMATION_WORK + self.joined_work / (2 * findings.len().max(1) as u64);
        for finding in findings {
            if !results.is_decided()
                && let Some(route) = self.joined.confirm(graph, self.starts, finding, work_max)?
            {
                results.add(graph, finding, Some(route))?;
            }
        }
        Ok(())
    }
}

/// Adds all that the runs from some starts come to, or enough to answer all properties.
pub(crate) async fn decide(
    graph: &mut Graph<'_, '_>,
    starts: &[Start],
    results: &mut Results<'_>,
) -> Result<(), Halt> {
    let mut turns = Turns::new(starts, results.request.strategy);
    let mut is_joined_complete = false;
    let mut next_confirmation = 0;
    loop {
        graph.work.pause_if_due().await?;
        let completed = turns.advance(graph);
        while let Some((finding, route)) = turns.exact.found.pop_first() {
            results.add(graph, finding, route)?;
        }
        if results.is_decided() || completed? == Some(Mode::Exact) {
            results.count(graph, &turns.exact);
            return results.test_pass(graph, &mut turns.exact, starts);
        }

        // The joined search goes on after a finding, because its zones guide the way back.
        let has_just_ended = matches!(completed, Ok(Some(Mode::Joined)));
        if turns.joined.has_doubts(graph) && (has_just_ended || turns.joined_work >= next_confirmation) {
            turns.confirm(graph, results, true)?;
            next_confirmation = 2 * turns.joined_work + 1;
            if turns.joined.has_doubts(graph) && turns.joined_share > 1 {
                turns.joined_share /= 2;
            }
        }

        is_joined_complete |= has_just_ended;
        if is_joined_complete && !turns.joined.has_doubts(graph) {
            turns.confirm(graph, results, false)?;
            results.possible.extend(turns.joined.doubtful(graph));
            results.count(graph, &turns.joined);
            return results.test_pass(graph, &mut turns.joined, starts);
        }
    }
}

/// Tries to show within some work that loose clocks find nothing new that affects a verdict. Returns whether
/// it has, and then adds the new milestones.
pub(crate) async fn rule_out_more(
    graph: &mut Graph<'_, '_>,
    starts: &[Start],
    results: &mut Results<'_>,
    work_max: u64,
) -> Result<bool, Halt> {
    let end = graph.work.done() + work_max;
    let mut turns = Turns::new(starts, results.request.strategy);
    while graph.work.done() < end {
        graph.work.pause_if_due().await?;
        let completed = match turns.advance(graph) {
            Err(Halt::Obstacle(_)) => break,
            other => other?,
        };
        if turns.exact.has_doubts(graph) {
            break;
        }

        let complete = match completed {
            Some(Mode::Exact) => &mut turns.exact,
            _ if turns.joined.has_doubts(graph) => {
                turns.joined_share = 0;
                continue;
            }
            Some(Mode::Joined) => &mut turns.joined,
            None => continue,
        };
        results.possible.extend(complete.found.keys());
        results.test_pass(graph, complete, starts)?;
        return Ok(true);
    }
    Ok(false)
}
