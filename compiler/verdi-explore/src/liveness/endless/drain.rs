//! Rules out the loops that would use up a pile.
//!
//! A fair run ends up in one fair component. If no step of the component fills a stream, the run can drain
//! that stream only finitely often, because every real pile is finite. So from some time on it takes none of
//! the draining steps, and stays in a fair component of the others.

use super::Work;
use super::piled::{Flow, PiledGraph};
use crate::liveness::fair::FairComponents;
use crate::liveness::graph::{Edge, Graph, NOWHERE};
use crate::liveness::suspects::{OBLIGATIONS_MAX, Suspects};
use crate::progress::Progress;
use rustc_hash::FxHashSet;
use verdi_core::{Eventuality, PropertyId, PropertyKind};

/// A search for components in so many bytes of a graph costs as much as a step.
const BYTES_PER_WORK: usize = 256;

/// `None` if a fair run may violate a property, or if the work or the time is used up.
pub(super) fn prove(
    piled: &PiledGraph,
    property: PropertyId,
    kind: PropertyKind,
    work: &mut Work,
    progress: &mut Progress<'_>,
) -> Option<()> {
    let graph = &piled.evaluated.graph;
    let obligations = piled.evaluated.obligations(property, kind);
    if kind == PropertyKind::Eventually(Eventuality::Forever) {
        let relapses = |world: u32| obligations.iter().any(|it| it.is_pending(world));
        return rule_out_loops(piled, (0..graph.len() as u32).collect(), relapses, work, progress);
    }

    for obligations in obligations.chunks(OBLIGATIONS_MAX) {
        let suspects = Suspects::of(graph, obligations, progress).continue_value()?;
        for at in 0..obligations.len() {
            rule_out_loops(piled, suspects.worlds(at), |_| true, work, progress)?;
        }
    }
    Some(())
}

/// Shows that no fair run stays among some worlds and passes a bad one again and again.
fn rule_out_loops(
    piled: &PiledGraph,
    mut among: Vec<u32>,
    is_bad: impl Fn(u32) -> bool,
    work: &mut Work,
    progress: &mut Progress<'_>,
) -> Option<()> {
    let mut remaining: Option<Graph> = None;
    loop {
        let graph = remaining.as_ref().unwrap_or(&piled.evaluated.graph);
        work.spend(graph.bytes() as usize / BYTES_PER_WORK)?;
        let fair = FairComponents::of(graph, &among, None, progress).continue_value()?;
        among.retain(|world| fair.component_of(*world).is_some());
        if !among.iter().any(|world| is_bad(*world)) {
            return Some(());
        }
        remaining = Some(without_draining_steps(graph, &piled.flows, &fair)?);
    }
}

/// The fair components of a graph, in which a step leads nowhere if it drains a stream that its component
/// does not fill. Such a step is still enabled. `None` if there is none.
fn without_draining_steps(graph: &Graph, flows: &[Flow], fair: &FairComponents) -> Option<Graph> {
    let mut filled: FxHashSet<(u32, u32)> = FxHashSet::default();
    for world in 0..graph.len() as u32 {
        let Some(component) = fair.component_of(world) else { continue };
        for edge in graph.edges(world).iter().filter(|edge| fair.component_of(edge.to) == Some(component)) {
            filled.extend(flows[edge.label as usize].filled.iter().map(|stream| (component, *stream)));
        }
    }

    let mut remaining = Graph::default();
    remaining.labels.clone_from(&graph.labels);
    let mut has_changed = false;
    for world in 0..graph.len() as u32 {
        if let Some(component) = fair.component_of(world) {
            let runs_dry = |stream: &u32| !filled.contains(&(component, *stream));
            for &Edge { label, to } in graph.edges(world) {
                let stays = fair.component_of(to) == Some(component);
                let drains = flows[label as usize].drained.iter().any(runs_dry);
                has_changed |= stays && drains;
                remaining.push_edge(Edge { label, to: if stays && !drains { to } else { NOWHERE } });
            }
        }
        remaining.end_world();
    }
    has_changed.then_some(remaining)
}
