//! The loop of the reference search: take a world from the frontier, take its steps, check the worlds they
//! lead to, and add the new ones to the frontier.

use crate::progress::Progress;
use crate::reference::properties::PropertyChecker;
use crate::reference::visited::{Insertion, ParentLink, Visit, VisitedSet, WORLDS_MAX, WorldId};
use crate::replay::retrace;
use crate::{Coverage, ErrorHorizon, FaultSite, Limits, Options, Order, Outcome, Stats, StopReason};
use std::collections::{BTreeSet, VecDeque};
use std::ops::ControlFlow;
use verdi_machine::{Budget, Choice, Choices, Exhausted, Fault, Fired, Model};

/// A world that is not expanded yet.
struct Entry<W> {
    id: WorldId,
    /// The length of the run by which it was reached.
    depth: u32,
    world: W,
}

pub(crate) struct ReferenceSearch<'a, M: Model> {
    model: &'a M,
    order: Order,
    /// The worlds that are not expanded yet, oldest first. The search ends when there are none.
    frontier: VecDeque<Entry<M::World>>,
    visited: VisitedSet<M>,
    /// Worlds at this depth are checked, not expanded.
    depth_max: Option<u32>,
    worlds_max: u64,
    memory_max: u64,
    count_all: bool,
    checker: PropertyChecker,
    progress: Progress<'a>,
    stats: Stats,
    limits: Limits,
    held_back: BTreeSet<usize>,
    /// The number of worlds whose steps the bound on depth currently forbids.
    depth_cuts: u64,
}

impl<'a, M: Model> ReferenceSearch<'a, M> {
    pub(crate) fn new(model: &'a M, options: &Options, progress: Progress<'a>) -> Self {
        let depth_max = model.depth_max().map(|max| u32::try_from(max).unwrap_or(u32::MAX));
        Self {
            model,
            order: options.search.clone(),
            frontier: VecDeque::new(),
            visited: VisitedSet::new(options.search == Order::DepthFirst && depth_max.is_some()),
            depth_max,
            worlds_max: options.worlds_max.unwrap_or(WORLDS_MAX).min(WORLDS_MAX),
            memory_max: options.memory_max.unwrap_or(u64::MAX),
            count_all: options.count_all,
            checker: PropertyChecker::new(model.properties(), &options.background),
            progress,
            stats: Stats::default(),
            limits: Limits::default(),
            held_back: BTreeSet::new(),
            depth_cuts: 0,
        }
    }

    /// Searches to the end.
    pub(crate) fn run(mut self) -> Outcome {
        let stopped = |limit: Exhausted| ControlFlow::Break(Coverage::Stopped(limit.into()));
        let coverage = match Budget::unless_exhausted(|| self.search()).unwrap_or_else(stopped) {
            ControlFlow::Break(early) => early,
            ControlFlow::Continue(()) => Coverage::Complete(Limits {
                held_back: std::mem::take(&mut self.held_back).into_iter().collect(),
                depth: self.depth_cuts > 0,
                ..self.limits.clone()
            }),
        };
        let stats = snapshot(&self.stats, &self.visited, self.frontier.len(), self.worlds_max);
        let stats = Stats { elapsed: self.progress.elapsed(), ..stats };
        let (answers, fault) = self.checker.finish();
        Outcome { answers, fault, coverage, stats }
    }

    fn search(&mut self) -> ControlFlow<Coverage> {
        match self.model.initial() {
            Ok(initial) => self.insert(initial, ParentLink { parent: None.into(), ordinal: 0 }, 0)?,
            Err(fault) => {
                self.limits.error = ErrorHorizon::of(&fault, FaultSite::Step);
                self.checker.fault(fault, FaultSite::Step, Vec::new);
            }
        }
        while let Some(entry) = self.pop() {
            self.visit(&entry)?;
        }
        self.decided()
    }

    /// The next world to expand. In breadth-first order, each world is first reached by a shortest run.
    fn pop(&mut self) -> Option<Entry<M::World>> {
        match self.order {
            Order::BreadthFirst => self.frontier.pop_front(),
            Order::DepthFirst => self.frontier.pop_back(),
        }
    }

    /// Takes the steps of a world.
    fn visit(&mut self, entry: &Entry<M::World>) -> ControlFlow<Coverage> {
        self.tick()?;
        let before = match self.visited.visit(entry.id, entry.depth) {
            Visit::Stale => return ControlFlow::Continue(()),
            Visit::First => None,
            Visit::Again { was } => Some(was),
        };
        let Some(choices) = self.choices(entry) else { return self.decided() };
        self.decided()?;
        let expanded_before = before.is_some() && before != self.depth_max;
        if !choices.enabled.is_empty() {
            self.depth_cuts -= u64::from(before.is_some() && !expanded_before);
            if self.depth_max == Some(entry.depth) {
                self.depth_cuts += 1;
                return ControlFlow::Continue(());
            }
        }
        for (ordinal, choice) in choices.enabled.iter().enumerate() {
            self.tick()?;
            match self.model.fire(&entry.world, choice) {
                Fired::World(world) => {
                    self.stats.transitions += u128::from(!expanded_before);
                    let link = ParentLink { parent: entry.id.into(), ordinal: ordinal as u32 };
                    self.insert(world, link, entry.depth + 1)?;
                }
                Fired::TooManyPackets => self.limits.packets = true,
                Fired::Fault(fault) => {
                    self.fault(entry.id, fault, FaultSite::Step, Some(choice));
                    self.decided()?;
                }
            }
        }
        ControlFlow::Continue(())
    }

    /// The enabled steps of a world; `None` if the constraint excludes it.
    fn choices(&mut self, entry: &Entry<M::World>) -> Option<Choices> {
        let expandable = self.model.expandable(&entry.world).unwrap_or_else(|fault| {
            self.fault(entry.id, fault, FaultSite::Constraint, None);
            false
        });
        if !expandable {
            self.limits.constraint = self.limits.constraint || self.model.has_steps(&entry.world);
            return None;
        }

        let choices = self.model.choices(&entry.world);
        self.held_back.extend(&choices.held_back);
        self.limits.time_may_stop = self.limits.time_may_stop || self.model.may_stand_still(&entry.world);
        for (rule, fault) in &choices.faults {
            self.fault(entry.id, fault.clone(), FaultSite::Rule(*rule), None);
        }
        if self.checker.seeks_deadlocks() && self.model.is_dead(&entry.world, &choices) {
            self.checker.deadlock(|| retrace(self.model, &self.visited.path(entry.id)));
        }
        Some(choices)
    }

    /// Visits a world. If it is new, checks it and adds it to the frontier.
    fn insert(&mut self, world: M::World, link: ParentLink, depth: u32) -> ControlFlow<Coverage> {
        let id = match self.visited.insert(self.model, &world, link, depth) {
            Insertion::Known => return ControlFlow::Continue(()),
            Insertion::Closer(id) => id,
            Insertion::New(id) => {
                self.check_limits()?;
                self.checker.world(self.model, &world, || retrace(self.model, &self.visited.path(id)));
                id
            }
        };
        self.stats.levels = self.stats.levels.max(u64::from(depth) + 1);
        self.frontier.push_back(Entry { id, depth, world });
        self.decided()
    }

    fn fault(&mut self, at: WorldId, fault: Fault, site: FaultSite, step: Option<&Choice>) {
        self.limits.error = self.limits.error.max(ErrorHorizon::of(&fault, site));
        self.checker.fault(fault, site, || {
            let mut choices = retrace(self.model, &self.visited.path(at));
            choices.extend(step.cloned());
            choices
        });
    }

    /// Stops at the limits of the search.
    fn check_limits(&self) -> ControlFlow<Coverage> {
        if self.visited.len() > self.worlds_max {
            return ControlFlow::Break(Coverage::Stopped(StopReason::Worlds));
        }
        if bytes(&self.visited, self.frontier.len()) > self.memory_max {
            return ControlFlow::Break(Coverage::Stopped(StopReason::Memory));
        }
        ControlFlow::Continue(())
    }

    /// Stops if everything is decided.
    fn decided(&self) -> ControlFlow<Coverage> {
        if self.checker.done() && !self.count_all {
            return ControlFlow::Break(Coverage::Decided);
        }
        ControlFlow::Continue(())
    }

    fn tick(&mut self) -> ControlFlow<Coverage> {
        let Self { progress, stats, visited, frontier, worlds_max, .. } = self;
        progress.tick(|| snapshot(stats, visited, frontier.len(), *worlds_max)).map_break(Coverage::Stopped)
    }
}

fn snapshot<M: Model>(stats: &Stats, visited: &VisitedSet<M>, queued: usize, worlds_max: u64) -> Stats {
    Stats {
        // The world beyond the limit is in the set, but was not checked.
        distinct: visited.len().min(worlds_max).into(),
        queue: queued as u64,
        bytes: bytes(visited, queued),
        ..*stats
    }
}

fn bytes<M: Model>(visited: &VisitedSet<M>, queued: usize) -> u64 {
    // The frontier holds whole worlds: about a pointer and an id for each id in a key.
    let entry = size_of::<Entry<M::World>>() as u64 + 4 * visited.world_bytes();
    visited.bytes() + queued as u64 * entry
}
