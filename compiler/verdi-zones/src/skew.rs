//! Covers all offsets that `skew` allows.
//!
//! Extreme offsets are searched first. Loose clocks then show that a whole box of offsets finds no more.
//! Where they cannot, the box is halved. The slowest clock always has the offset 0.

use crate::code::Range;
use crate::graph::{Graph, Start};
use crate::report::Results;
use crate::strategy::{decide, rule_out_more};
use crate::work::{Halt, Work};
use crate::zone::Ticks;
use crate::{Reason, Request, Strategy};
use std::collections::BTreeSet;

/// A search with loose clocks may take so many times the work of the extreme offsets, and so much more.
const LOOSE_SHARE: u64 = 8;
const LOOSE_WORK: u64 = 100_000_000;

/// The offset of a clock that is compared with several others often cancels out, unless it is loose. So its
/// range is kept this many times narrower.
const SHARED_CLOCK_WEIGHT: Ticks = 256;

/// The work of setting up a graph.
const GRAPH_WORK: usize = 200_000;

pub(crate) async fn search_all_offsets(
    request: &Request,
    results: &mut Results<'_>,
    work: &Work<'_>,
) -> Result<(), Halt> {
    let mut graph = Graph::new(request, &[], work);
    let node_count = graph.program.nodes.len();
    let skew = graph.code.ticks(graph.code.clocks.skew).map_err(|reason| graph.code.obstacle(reason))?;

    let mut searched = extreme_offsets(node_count, skew);
    let starts = search_exactly(&mut graph, &Vec::from_iter(searched.clone()), results).await?;
    // The first worlds are made with numbers, so they must not depend on two clocks. Only an observer of
    // their outputs could make them.
    let is_observed = graph.program.tells_events() && starts.iter().any(|start| start.has_outputs);
    let may_be_loose = request.strategy != Strategy::Exact && !is_observed && node_count > 1;
    let work_max = LOOSE_WORK + LOOSE_SHARE * work.done();

    let mut boxes = vec![vec![Range { min: 0, max: skew }; node_count]];
    while let Some(ranges) = boxes.pop().filter(|_| !results.is_decided()) {
        if ranges.iter().all(|range| range.min > 0) {
            continue;
        }

        let mut compared = BTreeSet::new();
        if may_be_loose && widest(&ranges, |_| 1).is_some() {
            work.spend(GRAPH_WORK)?;
            let mut loose = Graph::new(request, &ranges, work);
            loose.known.clone_from(&graph.known);
            let starts = loose.starts(&vec![0; node_count])?;
            if rule_out_more(&mut loose, &starts, results, work_max).await? {
                continue;
            }
            compared = loose.code.compared_clocks();
        }

        // If the clocks that were compared are exact, any point of the box may show what was found.
        let to_halve =
            widest(&ranges, |node| match compared.iter().filter(|it| it.0 as usize == node).count() {
                0 => 0,
                1 => 1,
                _ => SHARED_CLOCK_WEIGHT,
            });
        let corner: Vec<Ticks> = ranges.iter().map(|range| range.min).collect();
        if to_halve.is_none() && searched.insert(corner.clone()) {
            search_exactly(&mut graph, &[corner], results).await?;
        }
        if let Some(node) = to_halve.or_else(|| widest(&ranges, |_| 1)) {
            boxes.extend(halves(&ranges, node));
        }
    }

    if results.has_untested_runs() {
        return Err(graph.code.obstacle(Reason::Uncovered).into());
    }
    Ok(())
}

/// Clocks that agree, and each clock alone ahead or behind.
fn extreme_offsets(node_count: usize, skew: Ticks) -> BTreeSet<Vec<Ticks>> {
    let mut all = BTreeSet::from([vec![0; node_count]]);
    for node in (0..node_count).filter(|_| node_count > 1) {
        for [own, others] in [[skew, 0], [0, skew]] {
            all.insert((0..node_count).map(|it| if it == node { own } else { others }).collect());
        }
    }
    all
}

async fn search_exactly(
    graph: &mut Graph<'_, '_>,
    settings: &[Vec<Ticks>],
    results: &mut Results<'_>,
) -> Result<Vec<Start>, Halt> {
    let mut starts = Vec::new();
    for offsets in settings {
        starts.extend(graph.starts(offsets)?);
    }
    results.real.extend(&graph.known);

    decide(graph, &starts, results).await?;
    Ok(starts)
}

/// The node whose range has the greatest weighted width, unless that is 0.
fn widest(ranges: &[Range], weight: impl Fn(usize) -> Ticks) -> Option<usize> {
    let width = |node: &usize| (ranges[*node].max - ranges[*node].min) * weight(*node);
    (0..ranges.len()).filter(|node| width(node) > 0).max_by_key(width)
}

fn halves(ranges: &[Range], node: usize) -> [Vec<Range>; 2] {
    let Range { min, max } = ranges[node];
    let middle = min.midpoint(max);
    [Range { min, max: middle }, Range { min: middle + 1, max }].map(|half| {
        let mut ranges = ranges.to_vec();
        ranges[node] = half;
        ranges
    })
}
