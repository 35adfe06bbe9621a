use super::{Candidate, RunRng, Schedule, Scheduler, TakenStep, draw};
use rustc_hash::FxHashSet;
use std::sync::Arc;
use verdi_machine::hash_words;

fn knob(name: &str, default: usize) -> usize {
    std::env::var(name).ok().and_then(|text| text.parse().ok()).unwrap_or(default)
}

/// Runs that go on from where an earlier one has brought a node into a new state.
pub(in crate::random) struct Novelty {
    seen: FxHashSet<u64>,
    /// The runs to new situations: the steps of a run that changed something, and how many of them.
    archive: Vec<Entry>,
    /// By the hash of what properties see: positions in `archive`.
    cells: indexmap::IndexMap<u64, Vec<u32>, rustc_hash::FxBuildHasher>,
    tail: usize,
    tournament: usize,
    mode: usize,
    select: usize,
}

struct Entry {
    steps: Arc<[u32]>,
    len: u32,
    tries: u32,
}

impl Novelty {
    pub(in crate::random) fn new() -> Self {
        Self {
            seen: FxHashSet::default(),
            archive: Vec::new(),
            cells: Default::default(),
            tail: knob("N_TAIL", 24),
            tournament: knob("N_TOUR", 4),
            mode: knob("N_MODE", 3),
            select: knob("N_SEL", 0),
        }
    }
}

impl Scheduler for Novelty {
    type Schedule = Continued;

    fn begin(&self, _steps: u64, rng: &mut RunRng) -> Continued {
        let mut run = Continued {
            from: None,
            prefix: Arc::default(),
            prefix_len: 0,
            left: usize::MAX,
            taken: Vec::new(),
            mode: self.mode,
            idle: Vec::new(),
            packets: 0,
            skips_idle: self.select & 4 != 0,
        };
        if self.archive.is_empty() || rng.below(64) == 0 {
            return run;
        }
        let one = |rng: &mut RunRng| match self.select & 1 {
            0 => rng.below(self.archive.len()),
            _ => {
                let cell = &self.cells[rng.below(self.cells.len())];
                cell[rng.below(cell.len())] as usize
            }
        };
        let drawn = (0..self.tournament).map(|_| one(rng));
        let at = drawn
            .min_by_key(|at| {
                (
                    self.archive[*at].tries,
                    if self.select & 2 == 0 { self.archive[*at].len as i64 } else { -(*at as i64) },
                )
            })
            .unwrap_or(0);
        let Entry { steps, len, .. } = &self.archive[at];
        (run.from, run.prefix, run.prefix_len, run.left) =
            (Some(at), Arc::clone(steps), *len as usize, self.tail);
        run
    }

    fn learn(&mut self, _steps: u64, run: Continued) {
        run.from.into_iter().for_each(|at| self.archive[at].tries += 1);
        let mut steps = None;
        for (len, (_, situation, view)) in (1..).zip(&run.taken).skip(run.prefix_len) {
            if situation.is_some_and(|situation| self.seen.insert(situation)) {
                let steps =
                    steps.get_or_insert_with(|| run.taken.iter().map(|step| step.0).collect::<Arc<[u32]>>());
                self.cells.entry(*view).or_default().push(self.archive.len() as u32);
                self.archive.push(Entry { steps: Arc::clone(steps), len, tries: 0 });
            }
        }
    }

    fn bytes(&self) -> u64 {
        self.archive.len() as u64 * 160
    }
}

pub(in crate::random) struct Continued {
    from: Option<usize>,
    prefix: Arc<[u32]>,
    prefix_len: usize,
    left: usize,
    taken: Vec<(u32, Option<u64>, u64)>,
    mode: usize,
    packets: usize,
    idle: Vec<u32>,
    skips_idle: bool,
}

impl Schedule for Continued {
    fn pick(&mut self, enabled: &[Candidate], rng: &mut RunRng) -> usize {
        let next = self.prefix[..self.prefix_len].get(self.taken.len());
        let found = next.and_then(|choice| enabled.iter().position(|candidate| candidate.choice == *choice));
        if found.is_none() && self.skips_idle {
            let others: Vec<usize> =
                (0..enabled.len()).filter(|at| !self.idle.contains(&enabled[*at].choice)).collect();
            if !others.is_empty() {
                let candidates: Vec<Candidate> = others.iter().map(|at| enabled[*at]).collect();
                return others[draw(&candidates, rng)];
            }
            self.left = 0;
        }
        found.unwrap_or_else(|| draw(enabled, rng))
    }

    fn note_step(&mut self, step: &TakenStep<'_>) {
        if !step.changes.any() {
            self.idle.push(step.candidate.choice);
            return;
        }
        let before = std::mem::replace(&mut self.packets, step.world.packets.len());
        let only_packets = crate::Changes { packets: true, ..Default::default() };
        if self.mode & 8 != 0 && step.changes == only_packets && self.packets < before {
            return;
        }
        if self.taken.len() < self.prefix_len {
            return self.taken.push((step.candidate.choice, None, 0));
        }
        if step.changes.node.is_some() || step.changes.all || step.changes.vars || step.changes.trace {
            self.idle.clear();
        }
        self.left = self.left.saturating_sub(1);
        let world = step.world;
        let seen = (step.view)();
        let situation = step.changes.node.map(|node| {
            let budget = world.remaining.iter().fold(0, |all, left| hash_words([all, (*left).into()]));
            let all = world.nodes.iter().fold(0, |all, state| hash_words([all, (*state).into()]));
            let own = hash_words([node.into(), world.nodes[node as usize].into(), world.vars.into()]);
            let on = |bit: usize, hash: u64| if self.mode & bit != 0 { hash } else { 0 };
            hash_words([own, on(1, seen), on(2, budget), on(4, all)])
        });
        self.taken.push((step.candidate.choice, situation, seen));
    }

    fn is_over(&self) -> bool {
        self.left == 0
    }
}
