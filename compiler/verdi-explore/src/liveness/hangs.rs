//! Looks for threads that hang.
//!
//! A thread is a *suspect* if it is busy throughout a settled component that is reached without faults. It
//! hangs if no run without faults takes it beyond the waits that it repeats there, even with more inputs.

use super::LivenessQuestion;
use super::build::build;
use super::graph::{Edge, EvaluatedGraph, Graph};
use super::own_steps::OwnSteps;
use super::reduced::reductions::{self, Reductions};
use crate::cache::{IndexedView, PredicateCache, WorldView};
use crate::progress::{Go, Progress};
use crate::reduce::eager::{Claims, EagerRules};
use crate::reduce::symmetry_guard::SymmetryGuard;
use crate::{Options, Phase, Stats, StepOutcome, StopReason};
use indexmap::{IndexMap, IndexSet};
use rustc_hash::{FxBuildHasher, FxHashMap};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::ControlFlow::{self, Break, Continue};
use verdi_machine::{Choice, IndexedModel, IndexedWorld, StepClass, TimeFlow, WaitingThread};

/// What a search for threads that hang has to know of the program.
#[derive(Clone, Copy)]
pub struct HangQuestion<'a> {
    /// The places at which a thread is neither idle nor serves a call. Those in the handler of an input have
    /// a number for that handler. Only such a thread has to end, so that it also hangs in a loop.
    pub busy_places: &'a BTreeMap<u32, Option<usize>>,
    /// The places at which a thread is idle, such as the first wait of a `loop`.
    pub idle_places: &'a BTreeSet<u32>,
    /// The positions of the bounds on inputs.
    pub input_bounds: &'a [usize],
    /// The choices that count as faults although they are fair.
    pub is_fault: &'a (dyn Fn(&Choice) -> bool + Sync),
}

/// A thread that hangs.
#[derive(Clone, Debug)]
pub struct Hang {
    /// A run to a world in which it does.
    pub run: Vec<Choice>,
    /// Its node.
    pub node: u32,
    /// The place at which it waits in that world.
    pub place: u32,
    /// Whether no other thread of that world goes on either, and no later thread finishes.
    pub is_total: bool,
}

/// Why a thread may hang although none was found to.
#[derive(Clone, Debug)]
pub enum HangsUnknown {
    /// A limit of the search came first.
    Stopped(StopReason),
    /// The bounds at these positions keep some runs from settling.
    Bounds(BTreeSet<usize>),
}

/// The first total hang that is found, or else the first thread that hangs. The limit on worlds applies to
/// the graph, and once more to the searches with more inputs.
///
/// # Errors
/// None was found, but not all runs were followed until they settle.
pub fn find_hang(
    model: &dyn IndexedModel,
    question: HangQuestion<'_>,
    options: &Options,
    progress: &mut dyn FnMut(&Stats) -> Go,
) -> Result<Option<Hang>, HangsUnknown> {
    let Some(steps) = OwnSteps::new(model, question.is_fault) else { return Ok(None) };
    let mut progress = Progress::new(options, progress);
    progress.begin_phase(Phase::Hangs);
    let with_worlds = LivenessQuestion { keeps_worlds: true, ..LivenessQuestion::default() };
    let mut search = HangSearch::new(model, question, steps, options);

    if !options.visits_all && settles_idle(model, question, options, &mut progress) {
        return Ok(None);
    }

    let eager = EagerRules::of(model, Claims::FairRuns(Box::new(question.is_fault)));
    if let Some(eager) = Reductions::for_hangs(model, eager, &[]).filter(|_| !options.visits_all) {
        let (reduced, ..) = build(model, with_worlds, options, Some(eager), &mut progress);
        if reduced.stopped.is_none()
            && !reduced.has_faults
            && search.may_hang(&reduced, &mut progress) == Continue(false)
            && search.steps.bounds.is_empty()
        {
            return Ok(None);
        }
        search.steps.bounds.clear();
        search.worlds_left = options.worlds_max.unwrap_or(u64::MAX);
    }

    let (evaluated, ..) = build(model, with_worlds, options, None, &mut progress);
    let stopped = match search.run(&evaluated, &mut progress) {
        Continue(Some(total)) => return Ok(Some(total)),
        Continue(None) => evaluated.stopped,
        Break(reason) => Some(reason),
    };
    match (search.partial, stopped) {
        // With more time, the search might have found a total hang.
        (_, Some(reason @ (StopReason::Time | StopReason::Interrupted))) | (None, Some(reason)) => {
            Err(HangsUnknown::Stopped(reason))
        }
        (None, None) if !search.steps.bounds.is_empty() => Err(HangsUnknown::Bounds(search.steps.bounds)),
        (partial, _) => Ok(partial),
    }
}

/// Whether the graph with symmetry shows that each settled component has a world without a busy thread. There
/// is then no suspect.
fn settles_idle(
    model: &dyn IndexedModel,
    question: HangQuestion<'_>,
    options: &Options,
    progress: &mut Progress<'_>,
) -> bool {
    let groups = reductions::groups(options);
    let guard = SymmetryGuard::new(model, groups, options);
    let model = guard.model();
    let Some(steps) = OwnSteps::new(model, question.is_fault).filter(|_| !groups.is_empty()) else {
        return false;
    };

    let eager = EagerRules::of(model, Claims::FairRuns(Box::new(question.is_fault)));
    let with_worlds = LivenessQuestion { keeps_worlds: true, ..LivenessQuestion::default() };
    let (reduced, ..) =
        build(model, with_worlds, options, Reductions::for_hangs(model, eager, groups), progress);
    if reduced.stopped.is_some() || reduced.has_faults {
        return false;
    }

    let mut search = HangSearch::new(model, question, steps, options);
    let Continue(components) = search.healthy_components(&reduced, progress) else { return false };
    let mut is_idle = |world: &u32| {
        let states = reduced.world(*world).indexed().nodes;
        (0..).zip(states).all(|(node, state)| search.busy_threads(node, state).is_empty())
    };
    components.iter().all(|component| component.iter().any(&mut is_idle))
        && search.steps.bounds.is_empty()
        && guard.asymmetry().is_none()
}

/// Some threads of a node that go through the same waits forever, unless an input helps.
#[derive(Debug)]
struct Suspect {
    node: u32,
    waits: BTreeSet<WaitingThread>,
    threads: usize,
    /// Where one of them waits in the first world of the component.
    place: u32,
}

struct HangSearch<'a> {
    model: &'a dyn IndexedModel,
    question: HangQuestion<'a>,
    steps: OwnSteps<'a>,
    predicates: PredicateCache,
    /// By node and state.
    threads: FxHashMap<(u32, u32), Vec<WaitingThread>>,
    /// The first hang that is not total.
    partial: Option<Hang>,
    worlds_left: u64,
}

impl<'a> HangSearch<'a> {
    fn new(
        model: &'a dyn IndexedModel,
        question: HangQuestion<'a>,
        steps: OwnSteps<'a>,
        options: &Options,
    ) -> Self {
        Self {
            model,
            question,
            steps,
            predicates: PredicateCache::new(model.shape()),
            threads: FxHashMap::default(),
            partial: None,
            worlds_left: options.worlds_max.unwrap_or(u64::MAX),
        }
    }

    /// The settled components of a reduced graph that are reached without faults.
    fn healthy_components(
        &mut self,
        reduced: &EvaluatedGraph,
        progress: &mut Progress<'_>,
    ) -> ControlFlow<StopReason, Vec<Vec<u32>>> {
        let parents = reached_without_faults(&reduced.graph, self.steps.classes_in(&reduced.graph));
        let healthy: Vec<u32> =
            parents.into_keys().filter(|it| (*it as usize) < reduced.graph.len()).collect();
        self.steps.settled_components(reduced, &healthy, progress)
    }

    /// Whether a graph with eager steps leaves room for a hang. Such a graph lacks some waits of a thread
    /// that goes round, so it cannot clear a thread that has to end.
    fn may_hang(
        &mut self,
        reduced: &EvaluatedGraph,
        progress: &mut Progress<'_>,
    ) -> ControlFlow<StopReason, bool> {
        for component in self.healthy_components(reduced, progress)? {
            for suspect in self.suspects(reduced, &component) {
                let has_to_end = self.question.busy_places[&suspect.place].is_some();
                if has_to_end
                    || !self.has_way_out(&suspect, reduced.world(component[0]).indexed(), progress)?
                {
                    return Continue(true);
                }
            }
        }
        Continue(false)
    }

    /// Looks for a total hang.
    fn run(
        &mut self,
        evaluated: &EvaluatedGraph,
        progress: &mut Progress<'_>,
    ) -> ControlFlow<StopReason, Option<Hang>> {
        let graph = &evaluated.graph;
        let parents = reached_without_faults(graph, self.steps.classes_in(graph));
        let healthy: Vec<u32> =
            parents.keys().copied().filter(|world| (*world as usize) < graph.len()).collect();

        for component in self.steps.settled_components(evaluated, &healthy, progress)? {
            // If time waits for a fault, a thread that sleeps is not to blame.
            let mut edges = component.iter().flat_map(|world| graph.edges(*world));
            if graph.labels.has_clocks && !edges.any(|edge| graph.labels.is_tick(edge.label)) {
                continue;
            }

            let world = evaluated.world(component[0]).indexed();
            let mut hanging = Vec::new();
            for suspect in self.suspects(evaluated, &component) {
                if !self.has_way_out(&suspect, world.clone(), progress)? {
                    hanging.push(suspect);
                }
            }
            let Some(&Suspect { node, place, .. }) = hanging.first() else { continue };

            let steps = std::iter::successors(parents[&component[0]], |(world, _)| parents[world]);
            let mut run: Vec<Choice> =
                steps.map(|(_, label)| self.model.choice(graph.labels.choice(label))).collect();
            run.reverse();
            let hang = Hang { run, node, place, is_total: false };
            self.partial.get_or_insert_with(|| hang.clone());

            // A round of a loop may end at the wait at which it began, so only its effects show it.
            let may_loop = component.len() > 1 && self.has_idle_thread(&world);
            if !may_loop && !self.can_another_thread_go_on(world, &hanging, progress)? {
                return Continue(Some(Hang { is_total: true, ..hang }));
            }
        }
        Continue(None)
    }

    fn has_idle_thread(&mut self, world: &IndexedWorld) -> bool {
        let idle = self.question.idle_places;
        (0..)
            .zip(&world.nodes)
            .any(|(node, state)| self.threads(node, *state).iter().any(|it| idle.contains(&it.place)))
    }

    /// Whether a thread of a world can leave its wait, apart from some that are known to hang, or a later
    /// thread can finish.
    fn can_another_thread_go_on(
        &mut self,
        first: IndexedWorld,
        hanging: &[Suspect],
        progress: &mut Progress<'_>,
    ) -> ControlFlow<StopReason, bool> {
        let mut others = Vec::new();
        for (node, state) in (0..).zip(first.nodes.iter()) {
            let mut threads = self.threads(node, *state).to_vec();
            threads.retain(|thread| !hanging.iter().any(|it| it.node == node && it.waits.contains(thread)));
            others.push(threads);
        }

        self.reaches_step(first, progress, &|search, before, after| {
            (0..).zip(&others).any(|(node, others)| {
                let [before, after] = [before, after].map(|world| world.nodes[node as usize]);
                search.busy_threads(node, after).len() < search.busy_threads(node, before).len()
                    || others.iter().any(|thread| !search.threads(node, after).contains(thread))
            })
        })
    }

    fn threads(&mut self, node: u32, state: u32) -> &[WaitingThread] {
        self.threads.entry((node, state)).or_insert_with(|| self.model.inspection().waiting(node, state))
    }

    fn busy_threads(&mut self, node: u32, state: u32) -> Vec<WaitingThread> {
        let mut threads = self.threads(node, state).to_vec();
        threads.retain(|thread| self.question.busy_places.contains_key(&thread.place));
        threads
    }

    /// Each thread that stays at one wait in a component, and the threads of each input's handler that go
    /// round without ever ending.
    fn suspects(&mut self, evaluated: &EvaluatedGraph, component: &[u32]) -> Vec<Suspect> {
        let handlers = self.question.busy_places;
        let mut suspects = Vec::new();
        for node in 0..self.model.shape().kinds.len() as u32 {
            let states: IndexSet<u32, FxBuildHasher> =
                component.iter().map(|world| evaluated.world(*world).state(node)).collect();
            let by_state: Vec<Vec<WaitingThread>> =
                states.iter().map(|state| self.busy_threads(node, *state)).collect();
            let stays = |thread: &WaitingThread| by_state.iter().all(|threads| threads.contains(thread));

            for thread in by_state[0].iter().filter(|it| stays(it) || handlers[&it.place].is_some()) {
                let is_alike = |other: &WaitingThread| match stays(thread) {
                    true => other == thread,
                    false => handlers[&other.place] == handlers[&thread.place],
                };
                let mut waits: BTreeSet<WaitingThread> = by_state.iter().flatten().copied().collect();
                waits.retain(is_alike);

                let threads = count_at(&waits, &by_state[0]);
                if by_state.iter().all(|others| count_at(&waits, others) == threads) {
                    suspects.push(Suspect { node, waits, threads, place: thread.place });
                }
            }
        }
        suspects
    }

    /// Whether some run from a world takes a suspect beyond its waits, or meets a horizon.
    fn has_way_out(
        &mut self,
        suspect: &Suspect,
        first: IndexedWorld,
        progress: &mut Progress<'_>,
    ) -> ControlFlow<StopReason, bool> {
        self.reaches_step(first, progress, &|search, _, after| {
            let threads = search.threads(suspect.node, after.nodes[suspect.node as usize]);
            count_at(&suspect.waits, threads) < suspect.threads
        })
    }

    /// Whether some run from a world meets a horizon, or has a step whose two worlds `is_wanted` accepts.
    /// Each bound on inputs allows as many again, and at least one.
    fn reaches_step(
        &mut self,
        mut first: IndexedWorld,
        progress: &mut Progress<'_>,
        is_wanted: &dyn Fn(&mut Self, &IndexedWorld, &IndexedWorld) -> bool,
    ) -> ControlFlow<StopReason, bool> {
        let shape = self.model.shape();
        for (counter, remaining) in first.remaining.iter_mut().enumerate() {
            if self.question.input_bounds.contains(&(shape.counter_bounds[counter] as usize)) {
                *remaining = remaining.saturating_add(shape.counters[counter].max(1));
            }
        }

        let mut worlds: IndexSet<IndexedWorld, FxBuildHasher> = IndexSet::from_iter([first]);
        let mut next = 0;
        while let Some(world) = worlds.get_index(next) {
            progress.poll()?;
            let Some(successors) = self.successors(world) else { return Continue(true) };
            for after in successors {
                if is_wanted(self, &worlds[next], &after) {
                    return Continue(true);
                }
                self.worlds_left = self.worlds_left.saturating_sub(worlds.insert(after).into());
            }
            if self.worlds_left == 0 {
                return Break(StopReason::Worlds);
            }
            next += 1;
        }
        Continue(false)
    }

    /// The worlds after each step that is no fault. `None` at a horizon.
    fn successors(&mut self, world: &IndexedWorld) -> Option<Vec<IndexedWorld>> {
        let steps = &mut self.steps;
        if self.predicates.expandable(self.model, &IndexedView(world)) != Ok(true)
            || steps.is_held_back(world)
        {
            return None;
        }
        steps.sampler.set_world(world);
        steps.sampler.find_enabled();

        let mut successors = Vec::new();
        let mut goes_on = steps.sampler.time_flow() == TimeFlow::Passes;
        for step in 0..steps.sampler.enabled().len() {
            let class = steps.class(steps.sampler.enabled()[step].choice);
            goes_on |= class == StepClass::Own;
            if class != StepClass::Fault {
                let StepOutcome::Moved(_) = steps.sampler.take(step) else { return None };
                successors.push(steps.sampler.world().clone());
                steps.sampler.set_world(world);
            }
        }
        (goes_on && steps.sampler.faults().is_empty()).then_some(successors)
    }
}

fn count_at(waits: &BTreeSet<WaitingThread>, threads: &[WaitingThread]) -> usize {
    threads.iter().filter(|thread| waits.contains(thread)).count()
}

/// By world: its predecessor on a shortest run without faults, and the label of the step from there.
fn reached_without_faults(
    graph: &Graph,
    class: impl Fn(&Edge) -> StepClass,
) -> IndexMap<u32, Option<(u32, u32)>, FxBuildHasher> {
    let mut parents = IndexMap::from_iter([(0, None)]);
    let mut next = 0;
    while let Some((&world, _)) = parents.get_index(next) {
        for edge in graph.edges(world).iter().filter(|edge| class(edge) != StepClass::Fault) {
            parents.entry(edge.to).or_insert(Some((world, edge.label)));
        }
        next += 1;
    }
    parents
}
