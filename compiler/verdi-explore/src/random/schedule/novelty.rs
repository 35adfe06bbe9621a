use super::{Candidate, RunRng, Schedule, Scheduler, TakenStep, draw};
use crate::Changes;
use rustc_hash::FxHashSet;
use std::sync::Arc;
use verdi_machine::hash_words;

/// The proportion of runs that begin in the initial world, and are as long as they may be: one in this number.
const FRESH_ONE_IN: usize = 64;

/// Of so many places that are drawn, a run goes on from the one that was tried least.
const TOURNAMENT: usize = 32;

/// The number of changes of the world after that place.
const TAIL: usize = 8;

/// Those are mostly steps that became possible within at most so many steps before it.
const RECENT: usize = 8;

/// One in so many is any step.
const ANY_ONE_IN: usize = 4;

/// The maximum number of places. Beyond it, a new one replaces the oldest.
const PLACES_MAX: usize = 1 << 20;

/// Runs that go on from where an earlier one has brought a node into a new state.
///
/// A state is new again with other bounds left, since a way to it that spares them leads further.
pub(crate) struct Novelty {
    /// Whether packets wait in queues, where taking one out lets the next arrive.
    has_queues: bool,
    seen: FxHashSet<u64>,
    places: Vec<Place>,
    /// The number of places that there ever were, and of the steps to the present ones.
    found: usize,
    steps: usize,
}

/// The first `len` steps of a run.
struct Place {
    steps: Arc<[u32]>,
    len: usize,
    tries: u32,
}

impl Novelty {
    pub(crate) fn new(has_queues: bool) -> Self {
        Self { has_queues, seen: FxHashSet::default(), places: Vec::new(), found: 0, steps: 0 }
    }

    fn add(&mut self, place: Place) {
        self.steps += place.len;
        match self.places.get_mut(self.found % PLACES_MAX) {
            Some(oldest) => self.steps -= std::mem::replace(oldest, place).len,
            None => self.places.push(place),
        }
        self.found += 1;
    }
}

impl Scheduler for Novelty {
    type Schedule = Continued;

    fn begin(&self, _steps: u64, rng: &mut RunRng) -> Continued {
        let fresh = Continued { has_queues: self.has_queues, left: usize::MAX, ..Continued::default() };
        if self.places.is_empty() || rng.below(FRESH_ONE_IN) == 0 {
            return fresh;
        }
        let drawn = (0..TOURNAMENT).map(|_| rng.below(self.places.len()));
        let at = drawn.min_by_key(|at| (self.places[*at].tries, self.places[*at].len)).unwrap_or(0);
        let Place { steps, len, .. } = &self.places[at];
        let recent_from = Some(len.saturating_sub(1 + rng.below(RECENT)));
        Continued {
            from: Some(at),
            prefix: Arc::clone(steps),
            prefix_len: *len,
            recent_from,
            left: TAIL,
            ..fresh
        }
    }

    fn learn(&mut self, _steps: u64, run: Continued) {
        if let Some(at) = run.from {
            self.places[at].tries += 1;
        }
        let mut steps: Option<Arc<[u32]>> = None;
        for (len, situation) in &run.situations {
            if self.seen.insert(*situation) {
                let steps = Arc::clone(steps.get_or_insert_with(|| run.taken.as_slice().into()));
                self.add(Place { steps, len: *len, tries: 0 });
            }
        }
    }

    fn bytes(&self) -> u64 {
        (self.places.len() * size_of::<Place>() + self.steps * 4 + self.seen.len() * 12) as u64
    }
}

#[derive(Default)]
pub(crate) struct Continued {
    has_queues: bool,
    /// The place where it goes on, and the steps to it.
    from: Option<usize>,
    prefix: Arc<[u32]>,
    prefix_len: usize,
    /// The number of steps after which `old` is noted: the choices that were possible then.
    recent_from: Option<usize>,
    old: FxHashSet<u32>,
    /// The choices that were seen to change nothing.
    idle: FxHashSet<u32>,
    /// How often it may still change the world.
    left: usize,
    /// The number of packets in flight.
    packets: usize,
    /// The choices that are needed to repeat it.
    taken: Vec<u32>,
    /// Where a node has changed: the number of those choices, and the hash of its state and of the bounds that were left.
    situations: Vec<(usize, u64)>,
}

impl Schedule for Continued {
    fn pick(&mut self, enabled: &[Candidate], rng: &mut RunRng) -> usize {
        if self.recent_from.take_if(|from| *from == self.taken.len()).is_some() {
            self.old.extend(enabled.iter().map(|candidate| candidate.choice));
        }
        let next = self.prefix[..self.prefix_len].get(self.taken.len());
        if let Some(at) = next.and_then(|next| enabled.iter().position(|it| it.choice == *next)) {
            return at;
        }
        let mut useful: Vec<usize> =
            (0..enabled.len()).filter(|at| !self.idle.contains(&enabled[*at].choice)).collect();
        if useful.is_empty() {
            self.left = 0;
            return draw(enabled, rng);
        }
        let is_recent = |at: &usize| !self.old.contains(&enabled[*at].choice);
        if rng.below(ANY_ONE_IN) != 0 && useful.iter().any(is_recent) {
            useful.retain(is_recent);
        }
        let candidates: Vec<Candidate> = useful.iter().map(|at| enabled[*at]).collect();
        useful[draw(&candidates, rng)]
    }

    fn note_step(&mut self, step: &TakenStep<'_>) {
        let TakenStep { candidate, changes, world, .. } = *step;
        if !changes.any() {
            self.idle.insert(candidate.choice);
            return;
        }
        // A run that leaves a packet in flight can still lose it later.
        let is_loss = world.packets.len() < std::mem::replace(&mut self.packets, world.packets.len())
            && changes == Changes { packets: true, ..Changes::default() };
        if is_loss && !self.has_queues {
            return;
        }
        self.taken.push(candidate.choice);
        if self.taken.len() <= self.prefix_len {
            return;
        }
        self.left = self.left.saturating_sub(1);
        if changes.node.is_some() || changes.all || changes.vars || changes.trace {
            self.idle.clear();
        }
        let changed = (0..).zip(&world.nodes).filter(|(node, _)| changes.all || changes.node == Some(*node));
        for (node, state) in changed {
            let parts = [node, *state, world.vars].into_iter().chain(world.remaining.iter().copied());
            let situation = parts.fold(0, |all, part| hash_words([all, part.into()]));
            self.situations.push((self.taken.len(), situation));
        }
    }

    fn is_over(&self) -> bool {
        self.left == 0
    }
}

#[cfg(test)]
mod tests {
    use super::super::tests::{candidate, note};
    use super::*;

    /// A lock that opens after 24 right digits of six. A wrong one jams it. Returns how many were right.
    fn try_lock(run: &mut Continued, rng: &mut RunRng) -> u32 {
        let enabled: Vec<Candidate> = (0..6).map(|hash| candidate(0, hash)).collect();
        let mut right = 0;
        while right < 24 && !run.is_over() {
            let digit = enabled[run.pick(&enabled, rng)];
            if digit.choice != right * 5 % 6 {
                note(run, &digit, Some(u32::MAX));
                break;
            }
            right += 1;
            note(run, &digit, Some(right));
        }
        right
    }

    #[test]
    fn runs_go_on_from_new_states() {
        let mut scheduler = Novelty::new(false);
        let opens = (0..2_000).any(|number| {
            let mut rng = RunRng::new(0, number);
            let mut run = scheduler.begin(100, &mut rng);
            let right = try_lock(&mut run, &mut rng);
            scheduler.learn(0, run);
            right == 24
        });
        assert!(opens);
        assert_eq!(scheduler.places.len(), 25);
    }

    #[test]
    fn a_run_ends_when_no_step_changes_anything() {
        let enabled: Vec<Candidate> = (0..3).map(|hash| candidate(0, hash)).collect();
        let mut rng = RunRng::new(0, 0);
        let mut run = Novelty::new(false).begin(100, &mut rng);
        for _ in 0..4 {
            assert!(!run.is_over());
            let at = run.pick(&enabled, &mut rng);
            note(&mut run, &enabled[at], None);
        }
        assert!(run.is_over() && run.taken.is_empty());
    }
}
