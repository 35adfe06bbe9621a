//! The parts of the graph in which a fair run may stay forever.

use super::graph::{Edge, Graph, IDENTITY, UNKNOWN};
use super::labels::{ComponentFairness, Labels};
use super::reduced::follow::Follower;
use crate::StopReason;
use crate::bfs::prefetch;
use crate::progress::Progress;
use std::collections::BTreeSet;
use std::ops::ControlFlow;
use verdi_core::Fairness;

/// No component.
const NONE: u32 = u32::MAX;

/// Strongly connected components in which a run may cycle forever and be fair.
pub(super) struct FairComponents {
    /// The component of each world.
    components: Vec<u32>,
}

impl FairComponents {
    /// The fair components among some worlds. A graph with renamings needs a follower.
    pub(super) fn of(
        graph: &Graph,
        worlds: &[u32],
        mut follower: Option<&mut Follower<'_>>,
        progress: &mut Progress<'_>,
    ) -> ControlFlow<StopReason, Self> {
        let knows = |world: &u32| graph.edges(*world).iter().all(|edge| edge.label != UNKNOWN);
        let mut search = CycleSearch::new(graph);
        let mut remaining: Vec<Vec<u32>> = vec![worlds.iter().copied().filter(knows).collect()];
        let mut found = 0;
        while let Some(among) = remaining.pop() {
            let (worlds, ends) =
                search.components(&among, |_| true, |world| graph.has_to_leave(world), progress)?;
            for component in ends.windows(2).map(|ends| &worlds[ends[0] as usize..ends[1] as usize]) {
                match search.judge_component(component, follower.as_deref_mut(), progress)? {
                    ComponentFairness::Fair => {
                        component.iter().for_each(|world| search.components[*world as usize] = found);
                        found += 1;
                    }
                    ComponentFairness::Unfair => {}
                    ComponentFairness::FairWithout(bad) => {
                        remaining
                            .push(component.iter().copied().filter(|world| !bad.contains(world)).collect());
                    }
                }
            }
        }
        ControlFlow::Continue(Self { components: search.components })
    }

    /// Whether there is none.
    pub(super) fn is_empty(&self) -> bool {
        self.components.iter().all(|component| *component == NONE)
    }

    /// The fair component of a world, if it is in one.
    pub(super) fn component_of(&self, world: u32) -> Option<u32> {
        self.components.get(world as usize).copied().filter(|component_of| *component_of != NONE)
    }
}

/// The strongly connected components of some edges, among some worlds, that none of these edges leaves. Each
/// is sorted, and so is their list.
pub(super) fn bottom_components(
    graph: &Graph,
    among: &[u32],
    follows: impl Fn(&Edge) -> bool,
    progress: &mut Progress<'_>,
) -> ControlFlow<StopReason, Vec<Vec<u32>>> {
    let targets = |world: u32| graph.edges(world).iter().filter(|edge| follows(edge)).map(|edge| edge.to);
    let is_transient = |world: u32| targets(world).any(|to| to != world);
    let (mut worlds, ends) = CycleSearch::new(graph).components(among, &follows, is_transient, progress)?;

    let mut found = Vec::new();
    for ends in ends.windows(2) {
        let component = &mut worlds[ends[0] as usize..ends[1] as usize];
        component.sort_unstable();
        if component.iter().flat_map(|world| targets(*world)).all(|to| component.binary_search(&to).is_ok()) {
            found.push(component.to_vec());
        }
    }
    found.sort_unstable();
    ControlFlow::Continue(found)
}

struct CycleSearch<'g> {
    graph: &'g Graph,
    components: Vec<u32>,
    /// Whether each world is in the component that is being judged.
    is_inside: Vec<bool>,
    /// The order of the visit, counted from 1; 0 before the visit. [`DONE`] once the world's component is
    /// known, and for all worlds that are not being searched.
    index: Vec<u32>,
    promises: PromiseUses,
}

const DONE: u32 = u32::MAX;

impl<'g> CycleSearch<'g> {
    fn new(graph: &'g Graph) -> Self {
        Self {
            graph,
            components: vec![NONE; graph.len()],
            is_inside: vec![false; graph.len()],
            index: vec![DONE; graph.len()],
            promises: PromiseUses::new(graph),
        }
    }

    /// The strongly connected components among some worlds: the algorithm of Tarjan ("Depth-first search and
    /// linear graph algorithms", 1972), without recursion. Returns their worlds, and the borders between them.
    /// It takes only the edges that it `follows`. Single worlds that are transient are left out: most
    /// components are such.
    fn components(
        &mut self,
        among: &[u32],
        follows: impl Fn(&Edge) -> bool,
        is_transient: impl Fn(u32) -> bool,
        progress: &mut Progress<'_>,
    ) -> ControlFlow<StopReason, (Vec<u32>, Vec<u32>)> {
        for &world in among {
            self.index[world as usize] = 0;
        }
        let (mut found, mut stack, mut visits) = (Vec::new(), Vec::new(), 0);
        let mut borders = vec![0];
        let graph = self.graph;
        // A world, its remaining edges, and the least index that it reaches.
        let mut path: Vec<(u32, &[Edge], u32)> = Vec::new();

        // Most edges lead to later worlds. If those are done, paths stay short and memory is read in order.
        for &root in among.iter().rev() {
            if self.index[root as usize] != 0 {
                continue;
            }
            let mut enter = Some(root);
            loop {
                if let Some(world) = enter.take() {
                    progress.poll()?;
                    visits += 1;
                    self.index[world as usize] = visits;
                    stack.push(world);
                    path.push((world, graph.edges(world), visits));
                    if world != root {
                        self.prefetch_successors(world);
                    }
                }
                let Some((world, edges, low)) = path.last_mut() else { break };
                if let Some(edge) = edges.split_off_first() {
                    match self.index.get(edge.to as usize).copied() {
                        None | Some(DONE) => {}
                        Some(_) if !follows(edge) => {}
                        Some(0) => enter = Some(edge.to),
                        Some(number) => *low = number.min(*low),
                    }
                    continue;
                }
                let (world, low) = (*world, *low);
                path.pop();
                if let Some((_, _, above)) = path.last_mut() {
                    *above = low.min(*above);
                }
                if low == self.index[world as usize] {
                    let start = stack.iter().rposition(|on| *on == world).unwrap_or(0);
                    stack[start..].iter().for_each(|world| self.index[*world as usize] = DONE);
                    if start + 1 < stack.len() || !is_transient(world) {
                        found.extend_from_slice(&stack[start..]);
                        borders.push(found.len() as u32);
                    }
                    stack.truncate(start);
                }
            }
        }
        ControlFlow::Continue((found, borders))
    }

    /// Prefetches the edges of the successors that are still to be visited. Below a root, the search jumps
    /// between distant worlds.
    #[inline]
    fn prefetch_successors(&self, world: u32) {
        for edge in self.graph.edges(world) {
            if self.index.get(edge.to as usize) == Some(&0) {
                prefetch(self.graph.edges(edge.to).as_ptr());
            }
        }
    }

    fn judge_component(
        &mut self,
        component: &[u32],
        follower: Option<&mut Follower<'_>>,
        progress: &mut Progress<'_>,
    ) -> ControlFlow<StopReason, ComponentFairness> {
        component.iter().for_each(|world| self.is_inside[*world as usize] = true);
        let (graph, labels) = (self.graph, &self.graph.labels);
        for &world in component {
            progress.poll()?;
            for edge in graph.edges(world) {
                labels.enabled_by(edge.label).for_each(|promise| self.promises.enable(promise, world));
                if self.is_inside.get(edge.to as usize) == Some(&true) {
                    self.promises.take(edge.label);
                }
            }
        }
        let uses = self.promises.finish(labels);
        let excuses_time = |it: &PromiseUse| {
            it.is_kept && labels.tick == Some(it.promise) || labels.hold_time.contains(&it.promise)
        };
        let is_inside = |world: u32| self.is_inside.get(world as usize) == Some(&true);
        let renames = |world: &u32| {
            graph.renamed_edges(*world).any(|(edge, renaming)| renaming != IDENTITY && is_inside(edge.to))
        };
        let judged = match follower {
            _ if labels.has_clocks && !uses.iter().any(excuses_time) => Some(ComponentFairness::Unfair),
            // The id of a promise then means something else in each world.
            Some(follower) if component.iter().any(renames) => {
                Some(follower.judge(graph, component, &is_inside, progress)?)
            }
            _ => None,
        };
        component.iter().for_each(|world| self.is_inside[*world as usize] = false);
        if let Some(judged) = judged {
            return ControlFlow::Continue(judged);
        }
        let missed = |fairness: Fairness| {
            uses.iter().filter(move |it| !it.is_kept && labels.fairness_of(it.promise) == fairness)
        };
        if missed(Fairness::Weak).any(|it| it.enabled as usize == component.len()) {
            return ControlFlow::Continue(ComponentFairness::Unfair);
        }
        let strong: BTreeSet<u32> = missed(Fairness::Strong).map(|it| it.promise).collect();
        if strong.is_empty() {
            return ControlFlow::Continue(ComponentFairness::Fair);
        }
        let bad = |world: &u32| graph.enabled(*world).any(|promise| strong.contains(&promise));
        ControlFlow::Continue(ComponentFairness::FairWithout(component.iter().copied().filter(bad).collect()))
    }
}

/// What becomes of the promises that are enabled in a component.
struct PromiseUses {
    uses: Vec<PromiseUse>,
    /// By promise: its position in `uses`, plus one.
    places: Vec<u32>,
    /// The labels of the steps that stay in the component, and by label whether it is among them.
    taken: Vec<u32>,
    is_taken: Vec<bool>,
}

struct PromiseUse {
    promise: u32,
    /// The last world in which it is enabled.
    last: u32,
    /// The number of worlds in which it is enabled.
    enabled: u32,
    /// Whether a step that stays in the component keeps it.
    is_kept: bool,
}

impl PromiseUses {
    fn new(graph: &Graph) -> Self {
        let (places, is_taken) = (vec![0; graph.labels.fairness.len()], vec![false; graph.labels.len()]);
        Self { uses: Vec::new(), places, taken: Vec::new(), is_taken }
    }

    /// All promises of a world have to be enabled in a row.
    fn enable(&mut self, promise: u32, world: u32) {
        let place = &mut self.places[promise as usize];
        if *place == 0 {
            self.uses.push(PromiseUse { promise, last: world, enabled: 1, is_kept: false });
            *place = self.uses.len() as u32;
            return;
        }
        let known = &mut self.uses[*place as usize - 1];
        known.enabled += u32::from(known.last != world);
        known.last = world;
    }

    fn take(&mut self, label: u32) {
        if !std::mem::replace(&mut self.is_taken[label as usize], true) {
            self.taken.push(label);
        }
    }

    fn finish(&mut self, labels: &Labels) -> Vec<PromiseUse> {
        let mut uses = std::mem::take(&mut self.uses);
        for label in self.taken.drain(..) {
            self.is_taken[label as usize] = false;
            for place in labels.kept_by(label).filter_map(|it| self.places[it as usize].checked_sub(1)) {
                uses[place as usize].is_kept = true;
            }
        }
        uses.iter().for_each(|it| self.places[it.promise as usize] = 0);
        uses
    }
}
