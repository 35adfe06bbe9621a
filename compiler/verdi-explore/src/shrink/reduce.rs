//! Delta debugging on choices (Zeller and Hildebrandt, "Simplifying and isolating failure-inducing input").

use super::causes::{Imitator, causes};
use super::evidence::Evidence;
use crate::progress::Progress;
use rustc_hash::FxHashMap;
use std::collections::BTreeSet;
use verdi_machine::{Choice, Model};

/// The maximum number of choices to try. A limit on time would make the result depend on the machine.
const TRIES_MAX: u64 = 1 << 18;

/// A choice that is imitated counts as so many.
const TRIES_PER_IMITATION: u64 = 2;

/// A run that shows the evidence, and from which no single choice can be removed; `None` if the given run
/// does not show it, or cannot be followed once within the limits.
pub(super) fn reduce<M: Model>(
    model: &M,
    evidence: &Evidence,
    choices: &[Choice],
    progress: Progress<'_>,
) -> Option<Vec<Choice>> {
    let mut reducer = Reducer::new(model, evidence, progress)?;
    if !evidence.given_by(model, &reducer.worlds[0]) {
        let tail = reducer.repeat(0, choices)?;
        reducer.splice(tail);
        reducer.leave_out_bursts();
        reducer.leave_out_rules();
        reducer.leave_out_pieces();
        while reducer.leave_out_bursts() {
            reducer.leave_out_pieces();
        }
    }
    Some(reducer.choices)
}

/// A run without loops that shows the evidence only in its last world.
struct Reducer<'a, 'p, M: Model> {
    model: &'a M,
    evidence: &'a Evidence,
    choices: Vec<Choice>,
    /// The worlds on the run: one more than choices.
    worlds: Vec<M::World>,
    /// The position of each world on the run.
    positions: FxHashMap<M::Key, usize>,
    tries: u64,
    progress: Progress<'p>,
}

/// Another end of the run.
struct Tail<M: Model> {
    from: usize,
    steps: Vec<(Choice, M::World)>,
}

impl<'a, 'p, M: Model> Reducer<'a, 'p, M> {
    fn new(model: &'a M, evidence: &'a Evidence, progress: Progress<'p>) -> Option<Self> {
        let initial = model.initial().ok()?;
        let positions = std::iter::once((model.key(&initial), 0)).collect();
        Some(Self {
            model,
            evidence,
            choices: Vec::new(),
            worlds: vec![initial],
            positions,
            tries: 0,
            progress,
        })
    }

    /// Tries to remove all steps of each rule. A run seldom needs its losses, as packets can stay in flight.
    fn leave_out_rules(&mut self) {
        for rule in BTreeSet::from_iter(self.choices.iter().map(|choice| choice.rule)) {
            let rest = Vec::from_iter(self.choices.iter().filter(|choice| choice.rule != rule).cloned());
            if let Some(tail) = self.repeat(0, &rest) {
                self.splice(tail);
            }
        }
    }

    /// Removes pieces of half the run, then of a quarter, down to single choices, each with all that it has
    /// set off. Later steps may get other data. Returns whether the run is shorter.
    fn leave_out_bursts(&mut self) -> bool {
        let length = self.choices.len();
        let mut known = causes(self.model, &self.choices, &self.worlds);
        for size in (0..length.max(1).ilog2()).rev().map(|power| 1 << power) {
            let mut end = self.choices.len();
            while end > 0 && self.tries < TRIES_MAX {
                let start = end.saturating_sub(size);
                if let Some(tail) = self.imitate(start, end, &known) {
                    self.splice(tail);
                    known = causes(self.model, &self.choices, &self.worlds);
                }
                end = start.min(self.choices.len());
            }
        }
        self.choices.len() < length
    }

    /// Removes pieces of half the run, then of a quarter, down to single choices. Single choices are tried
    /// again until none can be removed.
    fn leave_out_pieces(&mut self) {
        let mut size = self.choices.len().div_ceil(2);
        loop {
            let shortened = self.leave_out(size);
            if self.tries >= TRIES_MAX || (size <= 1 && !shortened) {
                return;
            }
            size = size.div_ceil(2).min(self.choices.len().div_ceil(2));
        }
    }

    /// Tries once to remove each piece of a size, from the end of the run: the worlds before a piece are
    /// known.
    fn leave_out(&mut self, size: usize) -> bool {
        let mut shortened = false;
        let mut end = self.choices.len();
        while end > 0 && self.tries < TRIES_MAX {
            let start = end.saturating_sub(size);
            let rest = self.choices[end..].to_vec();
            if let Some(tail) = self.repeat(start, &rest) {
                self.splice(tail);
                shortened = true;
            }
            end = start.min(self.choices.len());
        }
        shortened
    }

    /// Takes those of some choices that are enabled.
    fn repeat(&mut self, from: usize, rest: &[Choice]) -> Option<Tail<M>> {
        let model = self.model;
        self.follow(from, rest, 1, |world, choice| {
            Some((choice.clone(), crate::step(model, world, choice).ok()?))
        })
    }

    /// Takes the steps that stand for those from `end` on.
    fn imitate(&mut self, from: usize, end: usize, causes: &[Option<usize>]) -> Option<Tail<M>> {
        let model = self.model;
        let choices = self.choices.clone();
        let mut imitator = Imitator::default();
        self.follow(from, end..choices.len(), TRIES_PER_IMITATION, |world, at| {
            imitator.step(model, world, (at, &choices[at], causes[at]))
        })
    }

    /// Tries a step for each of some items, from the world at a position, up to the first world that shows
    /// the evidence. A loop is cut off.
    fn follow<T>(
        &mut self,
        from: usize,
        items: impl IntoIterator<Item = T>,
        tries_per_item: u64,
        mut step: impl FnMut(&M::World, T) -> Option<(Choice, M::World)>,
    ) -> Option<Tail<M>> {
        let mut tail = Tail { from, steps: Vec::new() };
        let mut visited: FxHashMap<M::Key, usize> = FxHashMap::default();
        let mut world = self.worlds[from].clone();
        for item in items {
            if self.progress.poll().is_break() {
                self.tries = TRIES_MAX;
                return None;
            }
            self.tries += tries_per_item;
            let Some((choice, next)) = step(&world, item) else { continue };
            let key = self.model.key(&next);
            world = next.clone();
            if let Some(&position) = self.positions.get(&key).filter(|&&position| position <= tail.from) {
                tail = Tail { from: position, steps: Vec::new() };
                visited.clear();
            } else if let Some(&length) = visited.get(&key) {
                tail.steps.truncate(length);
                visited.retain(|_, position| *position <= length);
            } else {
                tail.steps.push((choice, next));
                visited.insert(key, tail.steps.len());
                if self.evidence.given_by(self.model, &world) {
                    return Some(tail);
                }
            }
        }
        None
    }

    fn splice(&mut self, tail: Tail<M>) {
        self.choices.truncate(tail.from);
        self.worlds.truncate(tail.from + 1);
        self.positions.retain(|_, position| *position <= tail.from);
        for (choice, world) in tail.steps {
            self.choices.push(choice);
            self.positions.insert(self.model.key(&world), self.choices.len());
            self.worlds.push(world);
        }
    }
}
