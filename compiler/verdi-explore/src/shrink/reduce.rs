//! Delta debugging on choices (Zeller and Hildebrandt, "Simplifying and isolating failure-inducing input").

use super::evidence::Evidence;
use crate::progress::Progress;
use rustc_hash::FxHashMap;
use verdi_machine::{Choice, Model};

/// The maximum number of choices to try. A limit on time would make the result depend on the machine.
const TRIES_MAX: u64 = 1 << 18;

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
        let tail = reducer.follow(0, choices)?;
        reducer.splice(tail);
        reducer.leave_out_pieces();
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
            if let Some(tail) = self.follow(start, &rest) {
                self.splice(tail);
                shortened = true;
            }
            end = start.min(self.choices.len());
        }
        shortened
    }

    /// Takes those of the choices that are enabled, from the world at a position, up to the first world that
    /// shows the evidence. A loop is cut off.
    fn follow(&mut self, from: usize, rest: &[Choice]) -> Option<Tail<M>> {
        let mut tail = Tail { from, steps: Vec::new() };
        let mut visited: FxHashMap<M::Key, usize> = FxHashMap::default();
        let mut world = self.worlds[from].clone();
        for choice in rest {
            if self.progress.poll().is_break() {
                self.tries = TRIES_MAX;
                return None;
            }
            self.tries += 1;
            let Ok(next) = crate::step(self.model, &world, choice) else { continue };
            let key = self.model.key(&next);
            world = next.clone();
            if let Some(&position) = self.positions.get(&key).filter(|&&position| position <= tail.from) {
                tail = Tail { from: position, steps: Vec::new() };
                visited.clear();
            } else if let Some(&length) = visited.get(&key) {
                tail.steps.truncate(length);
                visited.retain(|_, position| *position <= length);
            } else {
                tail.steps.push((choice.clone(), next));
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
