//! Builds the graph of all worlds and steps, breadth-first.
//!
//! Most worlds have only steps that are deltas, and a successor is built only if it is new. Other worlds take their steps one by one.

mod held_back;
mod reduce;

use super::LivenessQuestion;
use super::fingerprint::Fingerprint;
use super::graph::{Edge, EvaluatedGraph, Graph, HORIZON, NOWHERE, OUTSIDE, UNKNOWN};
use super::labeller::{Labeller, Owed};
use super::numbers::Numbers;
use super::record::{Record, Records, append};
use super::reduced::reductions::Reductions;
use super::truth::{Change, Evaluator};
use crate::bfs::{Deltas, ListedWorlds, NONE, RecordLayout, WorldSteps, prefetch};
use crate::cache::{PredicateCache, WorldView};
use crate::progress::Progress;
use crate::reference::visited::WORLDS_MAX;
use crate::{Options, Sampler, Stats, StepOutcome, StopReason};
use std::ops::ControlFlow;
use verdi_core::{Fairness, UNDECIDED};
use verdi_machine::{Fault, IndexedModel, IndexedWorld, Shape, TimeFlow};

/// The memory that `fair` needs for each world, in bytes.
const SEARCHED_BYTES: u64 = 48;

/// Room is made in advance only for as many worlds as fit into the memory if each takes so many bytes.
const WORLD_BYTES: u64 = 512;

/// Whether every self-loop gets an edge; see [`Graph`].
pub(super) fn keeps_all_self_loops(model: &dyn IndexedModel) -> bool {
    model.shape().shares_promises || model.promises().are_for_singles()
}

/// Builds the graph of the worlds within the limits. Also returns what has labelled and reduced it.
pub(super) fn build<'a>(
    model: &'a dyn IndexedModel,
    question: LivenessQuestion<'_>,
    options: &Options,
    reductions: Option<Reductions<'a>>,
    progress: &mut Progress<'_>,
) -> (EvaluatedGraph, Labeller<'a>, Option<Reductions<'a>>) {
    let mut builder = begin(model, question, options, reductions);
    builder.grow(options, progress);
    (builder.evaluated, builder.labeller, builder.reductions)
}

/// A graph without worlds.
pub(super) fn begin<'a>(
    model: &'a dyn IndexedModel,
    LivenessQuestion { ticks_max, expected, keeps_worlds, horizons_from, .. }: LivenessQuestion<'_>,
    options: &Options,
    reductions: Option<Reductions<'a>>,
) -> Builder<'a> {
    let fitting = options.memory_max.unwrap_or(u64::MAX) / WORLD_BYTES;
    let room = expected.min(fitting).min(options.worlds_max.unwrap_or(WORLDS_MAX)) as usize;
    let shape = model.shape();
    let evaluator = Evaluator::new(shape);
    let properties = evaluator.properties();
    Builder {
        model,
        shape,
        labeller: Labeller::new(model, reductions.as_ref().map_or(Owed::All, Reductions::owed)),
        reductions,
        keeps_all_self_loops: keeps_all_self_loops(model),
        // A bound on depth needs the worlds in the order of their depth. It ends the search by itself.
        ticks_left: ticks_max.filter(|_| shape.depth_max.is_none()),
        ticks_max,
        horizons_from,
        after_tick: AfterTick::default(),
        numbers: Numbers::with_room(room),
        layout: RecordLayout::new(shape),
        deltas: Deltas::new(model, model.promises().has_strong_rule() || keeps_all_self_loops(model)),
        simple: Vec::new(),
        cursor: Cursor::default(),
        next: Level::default(),
        pending: Vec::new(),
        staged: Vec::new(),
        new: Vec::new(),
        predicates: PredicateCache::new(shape),
        evaluated: EvaluatedGraph {
            graph: Graph::new(room, shape.tick.is_some()),
            truth: properties.iter().map(|_| Vec::with_capacity(room)).collect(),
            everywhere: Default::default(),
            worlds: keeps_worlds.then(|| Records::new(RecordLayout::new(shape))),
            properties,
            faulted: Vec::new(),
            fault: None,
            stopped: None,
            has_faults: false,
            has_forgotten: false,
            stats: Stats::default(),
        },
        evaluator,
    }
}

/// What a simple step does in every world that has it.
#[derive(Clone, Copy, Debug)]
struct SimpleStep {
    /// To the fingerprint.
    change: Fingerprint,
    label: u32,
    /// Whether it gets an edge where it is a self-loop.
    keeps_self_loop: bool,
}

/// Worlds, in the order of their numbers.
#[derive(Debug, Default)]
struct Level {
    /// One after the other.
    records: Vec<u32>,
    /// The fingerprint of each, and how it differs from the world that it was first reached from.
    worlds: Vec<(Fingerprint, Change)>,
}

/// A successor whose number is not known yet.
#[derive(Clone, Copy, Debug)]
struct Successor {
    fingerprint: Fingerprint,
    /// The position of the edge that leads to it.
    edge: usize,
    origin: Origin,
}

/// How to get the words of a successor.
#[derive(Clone, Copy, Debug)]
enum Origin {
    /// They are between these positions of [`Builder::staged`].
    Staged(usize, usize),
    /// From the record at a position of the level, which is that of the world with a number, by the step with an id.
    Delta { at: usize, from: u32, step: u32 },
}

/// With a horizon of ticks, the successors by a tick wait until all worlds that need fewer ticks are expanded.
#[derive(Debug, Default)]
struct AfterTick {
    /// One after the other.
    records: Vec<u32>,
    /// The fingerprint of each, and the position of the edge that leads to it.
    worlds: Vec<(Fingerprint, usize)>,
}

/// The world that is being expanded.
struct Current<'w> {
    /// Where its record is in the level.
    at: usize,
    record: Record<'w>,
    fingerprint: Fingerprint,
}

/// The level that is being expanded, and how far.
#[derive(Debug, Default)]
struct Cursor {
    level: Level,
    /// The number of its worlds that are expanded, and the position after their records.
    expanded: usize,
    at: usize,
}

pub(super) struct Builder<'a> {
    model: &'a dyn IndexedModel,
    shape: &'a Shape,
    labeller: Labeller<'a>,
    reductions: Option<Reductions<'a>>,
    keeps_all_self_loops: bool,
    /// How many more ticks a run may have than the worlds that are being expanded need.
    ticks_left: Option<u64>,
    ticks_max: Option<u64>,
    /// See [`LivenessQuestion::horizons_from`].
    horizons_from: Option<usize>,
    after_tick: AfterTick,
    numbers: Numbers,
    layout: RecordLayout,
    deltas: Deltas<'a>,
    /// By the id of a step.
    simple: Vec<Option<SimpleStep>>,
    cursor: Cursor,
    next: Level,
    pending: Vec<Successor>,
    /// The words of those pending successors that had to be built.
    staged: Vec<u32>,
    /// Memory for those that are new.
    new: Vec<Successor>,
    evaluator: Evaluator,
    predicates: PredicateCache,
    pub(super) evaluated: EvaluatedGraph,
}

impl Builder<'_> {
    /// Adds worlds up to the limits. A later call with higher limits goes on from there.
    pub(super) fn grow(&mut self, options: &Options, progress: &mut Progress<'_>) {
        let mut cursor = std::mem::take(&mut self.cursor);
        self.evaluated.stopped = self.run(&mut cursor, options, progress).break_value();
        self.cursor = cursor;

        self.evaluated.stats = self.stats();
        self.evaluated.forget_derived();
        if let Some(ticks_max) = self.ticks_max.filter(|_| self.shape.depth_max.is_some()) {
            self.evaluated.graph.mark_beyond(ticks_max);
        }
    }

    fn run(
        &mut self,
        cursor: &mut Cursor,
        options: &Options,
        progress: &mut Progress<'_>,
    ) -> ControlFlow<StopReason> {
        // Without an initial world there is no run. The search for faults reports it.
        let Ok(mut sampler) = Sampler::new(self.model) else { return ControlFlow::Continue(()) };
        if self.numbers.len() == 0 {
            append(sampler.world(), &mut self.next.records);
            let initial = Fingerprint::of(self.shape, Record::first_of(self.layout, &self.next.records));
            self.numbers.number(initial);
            self.next.worlds.push((initial, Change::ANY));
        }

        let mut listed = ListedWorlds::default();
        loop {
            self.expand_level(cursor, &mut sampler, &mut listed, options, progress)?;
            if self.next.worlds.is_empty() && !self.tick() {
                return ControlFlow::Continue(());
            }
            // Neither graph would be of use.
            if self.evaluated.has_forgotten && self.ticks_left.is_some()
                || self.evaluated.has_faults && self.reductions.is_some()
            {
                return ControlFlow::Continue(());
            }

            self.evaluated.stats.levels += 1;
            cursor.level.records.clear();
            cursor.level.worlds.clear();
            (cursor.expanded, cursor.at) = (0, 0);
            std::mem::swap(&mut cursor.level, &mut self.next);
        }
    }

    /// Expands the rest of a level.
    fn expand_level(
        &mut self,
        Cursor { level, expanded, at }: &mut Cursor,
        sampler: &mut Sampler<'_>,
        listed: &mut ListedWorlds,
        options: &Options,
        progress: &mut Progress<'_>,
    ) -> ControlFlow<StopReason> {
        let records = level.records.as_slice();
        let deep = self.shape.depth_max.is_some_and(|max| self.evaluated.stats.levels > max);
        while *at < records.len() {
            self.list(&records[*at..], deep, listed, progress)?;
            // Meanwhile, the slots of the pending successors have come from memory.
            self.number_pending(records);
            if self.numbers.len() as u64 > options.worlds_max.unwrap_or(WORLDS_MAX) {
                return ControlFlow::Break(StopReason::Worlds);
            }
            if self.bytes() > options.memory_max.unwrap_or(u64::MAX) {
                return ControlFlow::Break(StopReason::Memory);
            }

            for (steps, &(fingerprint, change)) in listed.worlds().zip(&level.worlds[*expanded..]) {
                progress.tick(|| self.stats())?;
                let record = Record::first_of(self.layout, &records[*at..]);
                let cache = (self.model, &mut self.predicates);
                self.evaluator.add_world(cache, &record, change, &mut self.evaluated);
                let first = self.pending.len();
                self.expand(sampler, &Current { at: *at, record, fingerprint }, steps, deep);
                if let Some(first_bound) = self.horizons_from {
                    self.add_held_back(sampler, record, first_bound);
                }
                if self.reductions.is_some() {
                    self.reduce(record, first);
                }
                if let Some(worlds) = &mut self.evaluated.worlds {
                    worlds.push(record);
                }
                self.evaluated.graph.end_world();
                *at += record.words.len();
                *expanded += 1;
            }
        }
        self.number_pending(records);
        ControlFlow::Continue(())
    }

    /// Makes the new successors by a tick the next level, if the horizon allows it. Returns whether there are any.
    fn tick(&mut self) -> bool {
        let AfterTick { records, worlds } = std::mem::take(&mut self.after_tick);
        let is_allowed = self.ticks_left != Some(0);
        self.ticks_left = self.ticks_left.map(|left| left.saturating_sub(1));
        for ((fingerprint, edge), record) in worlds.into_iter().zip(self.layout.records(&records)) {
            let (number, is_new) = match is_allowed {
                true => self.numbers.number(fingerprint),
                false => (self.numbers.find(fingerprint).unwrap_or(OUTSIDE), false),
            };
            self.evaluated.graph.set_target(edge, number);
            if is_new {
                self.next.records.extend_from_slice(record);
                self.next.worlds.push((fingerprint, Change::ANY));
            }
        }
        !self.next.worlds.is_empty()
    }

    /// Lists the steps of the first few of some records, except where a limit of the check forbids them.
    fn list(
        &mut self,
        records: &[u32],
        deep: bool,
        listed: &mut ListedWorlds,
        progress: &mut Progress<'_>,
    ) -> ControlFlow<StopReason> {
        let (model, layout) = (self.model, self.layout);
        // To learn the steps of a world may take time and memory.
        let (stats, mut flow) = (self.stats(), ControlFlow::Continue(()));
        let is_open = |words: &[u32]| {
            if flow.is_continue() {
                flow = progress.tick(|| stats);
            }
            flow.is_continue()
                && !deep
                && self.predicates.expandable(model, &Record { layout, words }) == Ok(true)
        };
        self.deltas.list(records, is_open, listed);
        self.simple.resize(self.deltas.len(), None);
        listed.ids().iter().for_each(|id| prefetch(self.simple.as_ptr().wrapping_add(*id as usize)));
        flow
    }

    /// Adds the enabled steps of a world. The worlds that they lead to are pending.
    #[inline(always)]
    fn expand(
        &mut self,
        sampler: &mut Sampler<'_>,
        current: &Current<'_>,
        steps: Option<WorldSteps<'_>>,
        deep: bool,
    ) {
        match steps {
            Some(steps) if steps.ids.iter().all(|id| self.simple[*id as usize].is_some()) => {
                self.take_simple(current, steps);
            }
            Some(steps) if steps.ids.iter().all(|id| self.is_delta(*id, current)) => {
                self.take_deltas(current, steps);
            }
            _ => return self.take_any(sampler, current, deep),
        }
        if self.deltas.has_world_moves(self.shape, current.record.words) {
            self.take_world_moves(current);
        }
    }

    /// Whether a step is a delta that tells what it ends. One that removes a packet and adds it again does not.
    fn is_delta(&mut self, step: u32, current: &Current<'_>) -> bool {
        self.deltas.is_enabled(step, current.record.words).is_some_and(|is_enabled| {
            let delta = self.deltas.get(step).0;
            !is_enabled || delta.removed != NONE || !self.labeller.may_end_packets(delta.choice)
        })
    }

    /// Takes steps all of which are known to be simple.
    #[inline(never)]
    fn take_simple(&mut self, current: &Current<'_>, steps: WorldSteps<'_>) {
        let from = self.evaluated.graph.len() as u32;
        let mut uncounted = steps.transitions;
        for &step in steps.ids {
            let Some(SimpleStep { change, label, keeps_self_loop }) = self.simple[step as usize] else {
                continue;
            };
            if self.shape.has_tickets && self.take_releasing(current, step, label) {
                uncounted -= 1;
            } else if change != Fingerprint::default() {
                self.add_pending(
                    label,
                    current.fingerprint + change,
                    Origin::Delta { at: current.at, from, step },
                );
            } else if keeps_self_loop {
                self.evaluated.graph.push_edge(Edge { label, to: from });
            }
        }
        self.evaluated.stats.transitions += u128::from(uncounted);
    }

    /// Takes steps that are deltas, and remembers the simple ones.
    fn take_deltas(&mut self, current: &Current<'_>, steps: WorldSteps<'_>) {
        let (from, mut unlisted) = (self.evaluated.graph.len() as u32, steps.transitions);
        for &step in steps.ids {
            if self.deltas.is_enabled(step, current.record.words) != Some(true) {
                continue;
            }
            let delta = self.deltas.get(step);
            let change = Fingerprint::change(self.shape, current.record, delta);
            let removed = Some(delta.0.removed).filter(|packet| *packet != NONE);
            let labels = &mut self.evaluated.graph.labels;
            let label = self.labeller.label(labels, delta.0.choice, removed, self.deltas.releases(step));
            if !self.take_releasing(current, step, label) {
                let origin = Origin::Delta { at: current.at, from, step };
                self.add_step(current, label, current.fingerprint + change, origin);
            }
            if self.deltas.is_simple(step) {
                let keeps_self_loop = self.keeps_self_loop(label);
                self.simple[step as usize] = Some(SimpleStep { change, label, keeps_self_loop });
                unlisted -= 1;
            }
        }
        self.evaluated.stats.transitions += u128::from(unlisted);
    }

    /// Takes a step whose releases make it more than its delta. Returns whether it is one.
    #[inline]
    fn take_releasing(&mut self, current: &Current<'_>, step: u32, label: u32) -> bool {
        let start = self.staged.len();
        let is_staged = self.deltas.append_if_released(step, current.record.words, &mut self.staged);
        if is_staged {
            let (labels, releases) = (&mut self.evaluated.graph.labels, self.deltas.releases(step));
            let label = self.labeller.with_answers(labels, label, releases, current.record.packets());
            self.add_staged(current, label, start);
        }
        is_staged
    }

    /// Takes the steps of world rules.
    fn take_world_moves(&mut self, current: &Current<'_>) {
        let world = current.record.indexed();
        let moves = self.model.world_moves(&world);
        self.add_unknowns(moves.faults.iter().map(|(_, fault)| fault), moves.time);
        for (choice, after) in moves.moves {
            let label = self.labeller.label_in(&mut self.evaluated.graph.labels, &world, choice, None);
            let max = self.shape.packets_max.filter(|_| !self.model.is_start(choice));
            match after {
                Err(fault) => self.add_fault(label, &fault),
                Ok(after) if max.is_some_and(|max| after.packets.len() as u64 > max) => {
                    self.add_outside(label)
                }
                Ok(after) => self.add_step_to(current, label, &after),
            }
        }
    }

    /// Takes the steps of a world one by one.
    fn take_any(&mut self, sampler: &mut Sampler<'_>, current: &Current<'_>, deep: bool) {
        let constraint = self.predicates.expandable(self.model, &current.record);
        let world = current.record.indexed();
        sampler.set_world(&world);
        sampler.find_enabled();
        let faults = sampler.faults().iter().map(|(_, fault)| fault).chain(constraint.as_ref().err());
        self.add_unknowns(faults, sampler.time_flow());
        let closed = deep || constraint != Ok(true);
        for step in 0..sampler.enabled().len() {
            let (labels, choice) = (&mut self.evaluated.graph.labels, sampler.enabled()[step].choice);
            let update = (!closed).then(|| sampler.update_of(step)).flatten();
            let label = match closed {
                true => self.labeller.label(labels, choice, None, &[]),
                false => self.labeller.label_in(labels, &world, choice, update),
            };
            match (!closed).then(|| sampler.take(step)) {
                None | Some(StepOutcome::TooManyPackets) => self.add_outside(label),
                Some(StepOutcome::Fault(fault)) => self.add_fault(label, &fault),
                Some(StepOutcome::Moved(_)) => {
                    self.add_step_to(current, label, sampler.world());
                    sampler.set_world(&world);
                }
            }
        }
    }

    /// Adds edges for what is unknown of a world: what guards that fault would allow, and what follows a horizon.
    fn add_unknowns<'f>(&mut self, faults: impl Iterator<Item = &'f Fault>, time: TimeFlow) {
        faults.for_each(|fault| self.add_fault(UNKNOWN, fault));
        if time == TimeFlow::Horizon {
            self.add_outside(HORIZON);
        }
    }

    fn add_fault(&mut self, label: u32, fault: &Fault) {
        self.evaluated.has_faults = true;
        self.evaluated.has_forgotten |= fault.detail == UNDECIDED;
        self.add_outside(label);
    }

    /// Adds a step that a limit of the check or a runtime error prevents.
    fn add_outside(&mut self, label: u32) {
        self.evaluated.graph.push_edge(Edge { label, to: OUTSIDE });
    }

    fn add_step_to(&mut self, current: &Current<'_>, label: u32, after: &IndexedWorld) {
        let start = self.staged.len();
        append(after, &mut self.staged);
        self.add_staged(current, label, start);
    }

    /// Adds a step to the last staged world, which begins at `start`.
    fn add_staged(&mut self, current: &Current<'_>, label: u32, start: usize) {
        let after = Fingerprint::of(self.shape, Record::first_of(self.layout, &self.staged[start..]));
        if after == current.fingerprint {
            self.staged.truncate(start);
        } else if self.ticks_left.is_some() && self.evaluated.graph.labels.is_tick(label) {
            self.evaluated.stats.transitions += 1;
            let edge = self.evaluated.graph.push_edge(Edge { label, to: NOWHERE });
            self.after_tick.records.extend(self.staged.drain(start..));
            return self.after_tick.worlds.push((after, edge));
        }
        self.add_step(current, label, after, Origin::Staged(start, self.staged.len()));
    }

    /// Adds a step that leads to a world. The number of another world is set later.
    #[inline(always)]
    fn add_step(&mut self, current: &Current<'_>, label: u32, fingerprint: Fingerprint, origin: Origin) {
        self.evaluated.stats.transitions += 1;
        if fingerprint != current.fingerprint {
            self.add_pending(label, fingerprint, origin);
        } else if self.keeps_self_loop(label) {
            // Worlds are expanded in the order of their numbers.
            let graph = &mut self.evaluated.graph;
            graph.push_edge(Edge { label, to: graph.len() as u32 });
        }
    }

    /// Whether a self-loop gets an edge; see [`Graph`].
    #[inline(always)]
    fn keeps_self_loop(&self, label: u32) -> bool {
        let labels = &self.evaluated.graph.labels;
        self.keeps_all_self_loops
            || labels.enabled_by(label).any(|it| labels.fairness_of(it) == Fairness::Strong)
    }

    #[inline(always)]
    fn add_pending(&mut self, label: u32, fingerprint: Fingerprint, origin: Origin) {
        self.numbers.prefetch(fingerprint);
        let edge = self.evaluated.graph.push_edge(Edge { label, to: NOWHERE });
        self.pending.push(Successor { fingerprint, edge, origin });
    }

    /// Gives the pending successors of some records their numbers. New ones belong to the next level.
    fn number_pending(&mut self, records: &[u32]) {
        for successor in self.pending.drain(..) {
            let (number, is_new) = self.numbers.number(successor.fingerprint);
            self.evaluated.graph.set_target(successor.edge, number);
            self.new.extend(is_new.then_some(successor));
        }
        self.deltas.prefetch(self.new.iter().filter_map(|successor| match successor.origin {
            Origin::Delta { step, .. } => Some(step),
            Origin::Staged(..) => None,
        }));
        for Successor { fingerprint, origin, .. } in self.new.drain(..) {
            let change = match origin {
                Origin::Staged(start, end) => {
                    self.next.records.extend_from_slice(&self.staged[start..end]);
                    Change::ANY
                }
                Origin::Delta { at, from, step } => {
                    let (record, (delta, added)) =
                        (Record::first_of(self.layout, &records[at..]), self.deltas.get(step));
                    self.layout.append_after(record.words, delta, added, &mut self.next.records);
                    Change::by(from, delta)
                }
            };
            self.next.worlds.push((fingerprint, change));
        }
        self.staged.clear();
    }

    fn stats(&self) -> Stats {
        Stats {
            distinct: self.numbers.len() as u128,
            queue: (self.numbers.len() - self.evaluated.graph.len()) as u64,
            bytes: self.bytes(),
            ..self.evaluated.stats
        }
    }

    fn bytes(&self) -> u64 {
        let worlds = self.numbers.len() as u64 * (SEARCHED_BYTES + self.evaluated.truth.len() as u64);
        let worlds = worlds + self.evaluated.worlds.as_ref().map_or(0, Records::bytes);
        // The level that is being expanded is about as large as the next one.
        let levels = 2 * (4 * self.next.records.capacity() + 24 * self.next.worlds.capacity()) as u64;
        let levels =
            levels + (4 * self.after_tick.records.capacity() + 24 * self.after_tick.worlds.capacity()) as u64;
        let steps = self.deltas.bytes() + size_of_val(self.simple.as_slice()) as u64;
        let steps = steps + self.reductions.as_ref().map_or(0, Reductions::bytes);
        self.evaluated.graph.bytes() + steps + self.numbers.bytes() + worlds + levels
    }
}
