//! The parts of the graph in which a fair run may stay forever.

use super::graph::{Graph, UNKNOWN};
use crate::StopReason;
use crate::progress::Progress;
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
    /// The fair components among some worlds.
    pub(super) fn of(
        graph: &Graph,
        worlds: &[u32],
        progress: &mut Progress<'_>,
    ) -> ControlFlow<StopReason, Self> {
        let knows = |world: &u32| graph.edges(*world).iter().all(|edge| edge.label != UNKNOWN);
        let mut search = CycleSearch {
            graph,
            components: vec![NONE; graph.len()],
            owner: vec![0; graph.len()],
            index: vec![0; graph.len()],
            labels: LabelUses::new(graph.fairness.len()),
        };
        let mut remaining: Vec<Vec<u32>> = vec![worlds.iter().copied().filter(knows).collect()];
        let (mut owner, mut found) = (0, 0);
        while let Some(among) = remaining.pop() {
            owner += 1;
            let (worlds, ends) = search.components(&among, owner, progress)?;
            for component in ends.windows(2).map(|ends| &worlds[ends[0] as usize..ends[1] as usize]) {
                match search.judge_component(component, progress)? {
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

/// Whether a run may stay in a strongly connected component and be fair.
enum ComponentFairness {
    /// It may, and visit all of it.
    Fair,
    /// It may not: some weakly fair label is enabled everywhere and never taken, or no time passes.
    Unfair,
    /// It may only if it avoids these worlds from some point on: a strongly fair label is enabled there and
    /// never taken.
    FairWithout(std::collections::BTreeSet<u32>),
}

struct CycleSearch<'g> {
    graph: &'g Graph,
    components: Vec<u32>,
    /// The set in which each world is searched; 0 for none.
    owner: Vec<u32>,
    /// The order of the visit, counted from 1; [`DONE`] once the world's component is known.
    index: Vec<u32>,
    labels: LabelUses,
}

const DONE: u32 = u32::MAX;

impl CycleSearch<'_> {
    /// The strongly connected components among some worlds: the algorithm of Tarjan ("Depth-first search and
    /// linear graph algorithms", 1972), without recursion. Returns their worlds, and the borders between them.
    /// Single worlds that a fair run has to leave are left out: most components are such.
    fn components(
        &mut self,
        among: &[u32],
        owner: u32,
        progress: &mut Progress<'_>,
    ) -> ControlFlow<StopReason, (Vec<u32>, Vec<u32>)> {
        for &world in among {
            self.owner[world as usize] = owner;
            self.index[world as usize] = 0;
        }
        let (mut found, mut stack, mut visits) = (Vec::new(), Vec::new(), 0);
        let mut borders = vec![0];
        // A world, the position of its next edge, and the least index that it reaches.
        let mut path: Vec<(u32, usize, u32)> = Vec::new();
        for &root in among {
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
                    path.push((world, 0, visits));
                }
                let Some((world, next, low)) = path.last_mut() else { break };
                let edges = self.graph.edges(*world);
                if let Some(edge) = edges.get(*next) {
                    *next += 1;
                    if self.owner.get(edge.to as usize) == Some(&owner) {
                        match self.index[edge.to as usize] {
                            0 => enter = Some(edge.to),
                            DONE => {}
                            number => *low = number.min(*low),
                        }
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
                    if start + 1 < stack.len() || !self.graph.has_to_leave(world) {
                        found.extend_from_slice(&stack[start..]);
                        borders.push(found.len() as u32);
                    }
                    stack.truncate(start);
                }
            }
        }
        ControlFlow::Continue((found, borders))
    }

    fn judge_component(
        &mut self,
        component: &[u32],
        progress: &mut Progress<'_>,
    ) -> ControlFlow<StopReason, ComponentFairness> {
        let inside = self.components.len() as u32;
        // Any number that is no owner will do.
        component.iter().for_each(|world| self.owner[*world as usize] = u32::MAX - inside);
        for &world in component {
            progress.poll()?;
            for edge in self.graph.edges(world) {
                let stays = self.owner.get(edge.to as usize) == Some(&(u32::MAX - inside));
                self.labels.add(self.graph.promise(edge.label), world, stays);
            }
        }
        component.iter().for_each(|world| self.owner[*world as usize] = 0);
        let uses = self.labels.finish();
        let missed = |label_use: &&LabelUse| !label_use.taken;
        let unfair = |label_use: &LabelUse| {
            self.graph.promises(label_use.label) == Fairness::Weak
                && label_use.enabled as usize == component.len()
        };
        let stops_time =
            self.graph.tick.is_some_and(|tick| !uses.iter().any(|it| it.label == tick && it.taken));
        if stops_time || uses.iter().filter(missed).any(unfair) {
            return ControlFlow::Continue(ComponentFairness::Unfair);
        }
        let strong = |label_use: &&LabelUse| self.graph.promises(label_use.label) == Fairness::Strong;
        let strong: Vec<u32> =
            uses.iter().filter(missed).filter(strong).map(|label_use| label_use.label).collect();
        if strong.is_empty() {
            return ControlFlow::Continue(ComponentFairness::Fair);
        }
        let bad = |world: &u32| {
            self.graph.edges(*world).iter().any(|edge| strong.contains(&self.graph.promise(edge.label)))
        };
        ControlFlow::Continue(ComponentFairness::FairWithout(component.iter().copied().filter(bad).collect()))
    }
}

/// How the labels of a component are used.
struct LabelUses {
    uses: Vec<LabelUse>,
    /// By label: its position in `uses`, plus one.
    places: Vec<u32>,
}

struct LabelUse {
    label: u32,
    /// The last world in which it is enabled.
    last: u32,
    /// The number of worlds in which it is enabled.
    enabled: u32,
    /// Whether a step with it stays in the component.
    taken: bool,
}

impl LabelUses {
    fn new(count: usize) -> Self {
        Self { uses: Vec::new(), places: vec![0; count] }
    }

    /// Adds an edge. All edges of a world have to be added in a row.
    fn add(&mut self, label: u32, world: u32, stays: bool) {
        let place = &mut self.places[label as usize];
        if *place == 0 {
            self.uses.push(LabelUse { label, last: world, enabled: 1, taken: stays });
            *place = self.uses.len() as u32;
            return;
        }
        let label_use = &mut self.uses[*place as usize - 1];
        label_use.enabled += u32::from(label_use.last != world);
        label_use.last = world;
        label_use.taken |= stays;
    }

    fn finish(&mut self) -> Vec<LabelUse> {
        let uses = std::mem::take(&mut self.uses);
        uses.iter().for_each(|label_use| self.places[label_use.label as usize] = 0);
        uses
    }
}
